/*-------------------------------------------------------------------------
 *
 * member_changes.h
 *		Describes the differences between two memberships, for the server log and the history.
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
	const char *detail;			/* NULL if there is no detail */
} MemberChange;

/*
 * Returns the differences between two memberships as a List of MemberChange, allocated in the
 * current memory context.  The list is NIL if only the stamp differs.  "self" is this node's ID.
 */
extern List *member_changes_describe(const MemberList *before, const MemberList *after, int32 self);

/* Writes each MemberChange of the list to the server log. */
extern void member_changes_log(const List *changes);

#endif							/* PG_LEADER_MEMBER_CHANGES_H */
