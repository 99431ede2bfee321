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

/* Replaces the topic's finding.  An empty text removes it. */
extern void failover_note_post(NoteTopic topic, PostedNote note);

/* Returns a copy of the topic's finding, whose sentence is empty if there is none. */
extern StoredNote failover_note_read(NoteTopic topic);

/*
 * Replaces the topic's finding with a sentence that has the topic's usual code and no detail, so
 * the HTTP endpoint shows all of it to any client.  An empty sentence removes the finding.
 */
extern void failover_note_set(NoteTopic topic, const char *sentence);

/* Copies the sentence of the topic's finding, which is empty if there is none. */
extern void failover_note_get(NoteTopic topic, char sentence[SHARED_NOTE_SIZE]);

#endif							/* PG_LEADER_FAILOVER_NOTE_H */
