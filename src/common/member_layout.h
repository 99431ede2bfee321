/*-------------------------------------------------------------------------
 *
 * member_layout.h
 *		Where a stored member list has its addresses; member_list.h has the whole layout.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_LAYOUT_H
#define PG_LEADER_MEMBER_LAYOUT_H

#define MEMBER_LIST_AT_COUNT	9
#define MEMBER_LIST_HEADER_SIZE	41

/* Within a member.  Its host follows the fixed part. */
#define MEMBER_AT_ROLE			8
#define MEMBER_AT_PORT			10
#define MEMBER_AT_HOST_LENGTH	12
#define MEMBER_FIXED_SIZE		13

#endif							/* PG_LEADER_MEMBER_LAYOUT_H */
