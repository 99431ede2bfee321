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
 * The topics of findings that only one process can know, in the order in which the column "note"
 * shows them.  Each topic holds at most one finding.  code_of_topic() returns its usual code.
 */
typedef enum NoteTopic
{
	NOTE_STANDBY = 0,			/* why this standby does not follow */
	NOTE_CONFIGURATION,			/* what the configuration files have lost */
	NOTE_SHARED_CONFIG,			/* why this node lacks the shared
								 * configuration */
	NOTE_PROPOSAL,				/* an unconfirmed change of that configuration */
	NOTE_SERVICE,				/* why this server cannot serve */
	NOTE_SLOW_SERVICE,			/* why its commits or sessions are slow */
	NOTE_SLOW_VOLUMES,			/* which of its volumes are slow */
	NOTE_LOGIN,					/* why this node cannot log in at another */
	NOTE_DIFFERENCE,			/* a setting that differs between nodes */
	NOTE_SWITCHOVER,			/* what a switchover waits for */
	NOTE_RESTART,				/* what a restart waits for, or who restarts */
	NOTE_KEPT_WAL,				/* members for which no WAL is kept */
	NOTE_SLOT_COPIES,			/* why a replication slot does not fail over */
	NOTE_SLOT_WAL,				/* WAL that a copied slot lacks */
	NOTE_UNUSED_SLOTS,			/* a slot that was left here, or forgotten */
	NOTE_TABLESPACES,			/* tablespaces that are not at their locations */
	NOTE_REJOIN,				/* what would make a rejoin fail */
	NOTE_HTTP,					/* why the HTTP worker does not listen; also
								 * used without failover */
	NOTE_STATISTICS,			/* an unfinished renewal of the statistics */
	NOTE_HELD_WAL,
	NOTE_ARCHIVE
} NoteTopic;

#define NOTE_TOPICS			(NOTE_ARCHIVE + 1)

/*
 * A finding as a process posts it.  It is shown as "text", or as "text: detail".  See Finding for
 * what belongs in the detail.
 */
typedef struct PostedNote
{
	FindingCode code;
	const char *text;
	const char *detail;
	int			login_failure;	/* a LoginFailure, for the remedy; 0: none */
} PostedNote;

/* A posted finding as it is kept in shared memory, with text and detail joined in "sentence". */
typedef struct StoredNote
{
	FindingCode code;
	int			login_failure;
	int			text_length;	/* the detail follows; only clients that have
								 * logged in may see it */
	char		sentence[SHARED_NOTE_SIZE];
} StoredNote;

#define NOTE_SEPARATOR		": "

#endif							/* PG_LEADER_NOTE_STATE_H */
