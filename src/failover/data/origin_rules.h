/*-------------------------------------------------------------------------
 *
 * origin_rules.h
 *		Decides whether anything but pg_leader has written a data directory.
 *
 * The election rules assume that only the leader of term T writes timeline T.  So
 * pg_leader records in the data directory how it has left it, and compares that at
 * the next start with what PostgreSQL's own files say.  The record goes wherever a
 * copy of the data goes.  These functions are pure; origin.h does the I/O.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ORIGIN_RULES_H
#define PG_LEADER_ORIGIN_RULES_H

#include <time.h>

#include "catalog/pg_control.h"

/* What is known against the data.  The values are stored. */
typedef enum Origin
{
	ORIGIN_OWN = 0,

	/* The cluster's WAL, but perhaps less than this node has confirmed. */
	ORIGIN_COPY,
	ORIGIN_SHORT,

	/* pg_leader has never run on it: that is normal only in a new cluster. */
	ORIGIN_UNCLAIMED,

	/* Foreign data, which has to be replaced. */
	ORIGIN_PREDATES,
	ORIGIN_PROMOTED,
	ORIGIN_TIMELINE,
	ORIGIN_RESET,
	ORIGIN_UNMANAGED,
	ORIGIN_MISMATCH,
	ORIGIN_LAST = ORIGIN_MISMATCH
} Origin;

/* How far pg_leader's last run on the data came.  The values are stored. */
typedef enum OriginPhase
{
	PHASE_UNRECORDED = 0,		/* pg_leader 0.2 recorded the timeline only */
	PHASE_STARTING,				/* recovery has not reached the end of WAL */
	PHASE_RUNNING,
	PHASE_STOPPING,				/* a primary's shutdown has begun */
	PHASE_STOPPED,				/* cleanly */
	PHASE_LAST = PHASE_STOPPED
} OriginPhase;

typedef struct OriginRecord
{
	TimeLineID	joined;			/* see timelines.h; 0: there is no record */
	TimeLineID	granted;		/* the promotion of that run; 0: none */
	OriginPhase phase;
	Origin		origin;			/* stays until it has been dealt with */

	/* From pg_control, when the phase began. */
	XLogRecPtr	checkpoint;
	DBState		state;

	/* Each start of a postmaster rewrites postmaster.opts. */
	struct timespec options_written;

	/* Where replay has met a damaged record; 0: nowhere. */
	XLogRecPtr	damaged_at;
} OriginRecord;

/* The WAL of the joined timeline, from before "own_end" to its end. */
typedef struct OriginWal
{
	XLogRecPtr	own_end;		/* pg_leader has had it up to here */
	XLogRecPtr	shutdown_end;	/* of the first shutdown checkpoint; 0: none */
	XLogRecPtr	end;			/* 0: not all of it could be read */
} OriginWal;

/* What the data directory shows before recovery. */
typedef struct OriginEvidence
{
	TimeLineID	timeline;		/* the latest in pg_control */
	XLogRecPtr	checkpoint;
	DBState		state;
	bool		is_wal_minimal; /* as pg_resetwal leaves it */
	bool		has_backup_label;
	bool		has_standby_signal;
	bool		has_join_file;	/* "pg_leaderctl join" has verified it */
	bool		is_copy;		/* the record is not the file that was written */
	struct timespec options_written;

	/* Is standby.signal a guard?  If not, when was it written? */
	bool		has_guard;
	struct timespec signal_written;

	OriginWal	wal;			/* only if origin_rules_depends_on_wal() */
} OriginEvidence;

/* Has another server run after a crash, and only the WAL can tell what it has done? */
extern bool origin_rules_depends_on_wal(const OriginRecord *record, const OriginEvidence *found);

extern Origin origin_rules_judge(const OriginRecord *record, const OriginEvidence *found);

static inline bool
origin_rules_is_foreign(Origin origin)
{
	return origin > ORIGIN_UNCLAIMED;
}

/* The cause, as a sentence for the log and for "note". */
extern const char *origin_rules_describe(Origin origin);

/*
 * All of the record but "joined", as text of constant length: format (1), phase,
 * origin, granted, checkpoint, state, seconds and nanoseconds of options_written,
 * and damaged_at, each in hexadecimal after a space.
 */
#define ORIGIN_TEXT_SIZE	78
extern void origin_rules_format(const OriginRecord *record, char text[ORIGIN_TEXT_SIZE]);

/* Anything but that text gives PHASE_UNRECORDED. */
extern void origin_rules_parse(const char *text, OriginRecord *record);

#endif							/* PG_LEADER_ORIGIN_RULES_H */
