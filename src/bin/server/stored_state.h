/*-------------------------------------------------------------------------
 *
 * stored_state.h
 *		Reads a node's state file and member list, with the server's own decoders.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_STORED_STATE_H
#define CTL_STORED_STATE_H

#include "members/member_list.h"
#include "state/state_record.h"

typedef struct CtlStoredState
{
	const char *directory;
	StateRecord record;			/* the one that the server would use */
	bool		may_be_outdated;	/* the other record is damaged, and may
									 * have been newer */
} CtlStoredState;

/* Returns the state in a state directory, or NULL if there is no state file.  Fails if the file is damaged. */
extern CtlStoredState *ctl_stored_state_read(const char *directory);

/* Returns the member list that the state names, or NULL if there is none.  Fails if the list is damaged. */
extern MemberList *ctl_stored_state_members(const CtlStoredState *state);

/*
 * Returns the member list in file 0 or 1 of a state directory, or NULL if that holds no sound one.  The list may be
 * outdated, so it is good only for finding servers to ask.
 */
extern MemberList *ctl_stored_state_any_members(const char *directory, int number);

#endif							/* CTL_STORED_STATE_H */
