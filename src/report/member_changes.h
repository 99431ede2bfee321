/*-------------------------------------------------------------------------
 *
 * member_changes.h
 *		The differences between two memberships, in words for the server log and the history.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_CHANGES_H
#define PG_LEADER_MEMBER_CHANGES_H

#include "members/member_list.h"
#include "nodes/pg_list.h"

typedef struct MemberChange
{
	const char *message;
	const char *detail;			/* NULL: none */
} MemberChange;

/*
 * A list of MemberChange, in the current memory context; NIL if only the stamp is new.
 * "self" is this node's ID.
 */
extern List *member_changes_describe(const MemberList *before, const MemberList *after, int32 self);

extern void member_changes_log(const List *changes);

#endif							/* PG_LEADER_MEMBER_CHANGES_H */
