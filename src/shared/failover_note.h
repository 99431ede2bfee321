/*-------------------------------------------------------------------------
 *
 * failover_note.h
 *		Keeps in shared memory the findings that only one process can know.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FAILOVER_NOTE_H
#define PG_LEADER_FAILOVER_NOTE_H

#include "common/finding.h"
#include "shared/published_state.h"

/*
 * The findings that only one process can know, in the order of "note".  Each topic has room
 * for one; code_of_topic() has its usual code.
 */
typedef enum NoteTopic
{
	NOTE_STANDBY = 0,			/* why this standby does not follow */
	NOTE_CONFIGURATION,			/* what its configuration files have lost */
	NOTE_SHARED_CONFIG,			/* why it lacks the shared configuration */
	NOTE_PROPOSAL,				/* a change of it that is not confirmed */
	NOTE_SERVICE,				/* why this server cannot serve */
	NOTE_LOGIN,					/* why it cannot log in at another node */
	NOTE_DIFFERENCE,			/* a setting that differs between nodes */
	NOTE_SWITCHOVER,			/* what a switchover waits for */
	NOTE_RESTART,				/* what a restart waits for, or who restarts */
	NOTE_KEPT_WAL,				/* for whom no WAL is kept */
	NOTE_SLOT_COPIES,			/* why a replication slot does not fail over */
	NOTE_SLOT_WAL,				/* what a copy of one lacks */
	NOTE_UNUSED_SLOTS,			/* one that was left here, or forgotten */
	NOTE_TABLESPACES,			/* those that are not at their locations */
	NOTE_REJOIN,				/* what would make a rejoin fail */
	NOTE_HTTP,					/* why it does not listen; also without
								 * failover */
	NOTE_HELD_WAL,
	NOTE_ARCHIVE
} NoteTopic;

#define NOTE_TOPICS			(NOTE_ARCHIVE + 1)

/* A sentence as a process posts it: "text", or "text: detail".  See Finding for the detail. */
typedef struct PostedNote
{
	FindingCode code;
	const char *text;
	const char *detail;
	int			login_failure;	/* a LoginFailure, for the remedy; 0: none */
} PostedNote;

/* The same in shared memory. */
typedef struct StoredNote
{
	FindingCode code;
	int			login_failure;
	int			text_length;	/* the rest is for those who have logged in */
	char		sentence[SHARED_NOTE_SIZE];
} StoredNote;

#define NOTE_SEPARATOR		": "

/* Replaces the topic's finding. */
extern void failover_note_post(NoteTopic topic, PostedNote note);
extern StoredNote failover_note_read(NoteTopic topic);

/*
 * The same with the topic's usual code, and no detail: HTTP shows the whole sentence to
 * anybody.  An empty one ends the finding.
 */
extern void failover_note_set(NoteTopic topic, const char *sentence);
extern void failover_note_get(NoteTopic topic, char sentence[SHARED_NOTE_SIZE]);

#endif							/* PG_LEADER_FAILOVER_NOTE_H */
