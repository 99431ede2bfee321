/*-------------------------------------------------------------------------
 *
 * note_state.h
 *		The findings that only one process can know, as they are kept in shared memory.
 *
 * SharedState.lock guards them.  They are reached through the functions of shared_state.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NOTE_STATE_H
#define PG_LEADER_NOTE_STATE_H

#include "common/finding.h"
#include "shared/published_state.h"

/*
 * A finding as a process posts it.  It is shown as "text", or as "text: detail".  See Finding for
 * what belongs in the detail.
 */
typedef struct PostedNote
{
	FindingCode code;
	const char *text;
	const char *detail;
	LoginFailure seen;			/* why a login has failed, if that is known */
	int			other_id;		/* the node at which it has failed */
	bool		has_other;
	FindingAction action;		/* a row of action_list.h, if one replaces the
								 * usual remedy */
} PostedNote;

/* A posted finding as it is kept in shared memory, with text and detail joined in "sentence". */
typedef struct StoredNote
{
	FindingCode code;
	LoginFailure seen;
	int			other_id;		/* FINDING_NO_NODE: none */
	FindingAction action;
	int			text_length;	/* the detail follows; only clients that have
								 * logged in may see it */
	char		sentence[SHARED_NOTE_SIZE];
} StoredNote;

#define NOTE_SEPARATOR		": "

#endif							/* PG_LEADER_NOTE_STATE_H */
