/*-------------------------------------------------------------------------
 *
 * origin_rules.h
 *		Decides whether anything but pg_leader has written a data directory.
 *
 * The election rules assume that only the leader of term T writes timeline T.  So
 * pg_leader records in the data directory in which state it has left the data, and compares that at
 * the next start with what PostgreSQL's own files say.  The record goes wherever a
 * copy of the data goes.  These functions are pure; origin.h does the I/O.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ORIGIN_RULES_H
#define PG_LEADER_ORIGIN_RULES_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

/* The verdict on who has written the data.  These values are stored on disk. */
typedef enum Origin
{
	/* Only pg_leader has written the data, and nothing is lost. */
	ORIGIN_OWN = 0,

	/*
	 * The data has only the cluster's WAL, but perhaps less than this node
	 * has confirmed: it is a copy, or its WAL is short.
	 */
	ORIGIN_COPY,
	ORIGIN_SHORT,

	/*
	 * pg_leader has never run on the data, which is normal only in a new
	 * cluster.
	 */
	ORIGIN_UNCLAIMED,

	/*
	 * The remaining values mean foreign data, which has to be replaced.
	 * origin_rules_describe() explains each.
	 */
	ORIGIN_PREDATES,
	ORIGIN_PROMOTED,
	ORIGIN_TIMELINE,
	ORIGIN_RESET,
	ORIGIN_UNMANAGED,
	ORIGIN_MISMATCH,
	ORIGIN_LAST = ORIGIN_MISMATCH
} Origin;

/* How far the last run of a server with pg_leader on the data has come.  These values are stored on disk. */
typedef enum OriginPhase
{
	PHASE_UNRECORDED = 0,		/* pg_leader 0.2 recorded the timeline only */
	PHASE_STARTING,				/* recovery has not reached the end of WAL */
	PHASE_RUNNING,
	PHASE_STOPPING,				/* a primary's shutdown has begun */
	PHASE_STOPPED,				/* the server has stopped cleanly */
	PHASE_LAST = PHASE_STOPPED
} OriginPhase;

/* The state in pg_control, with the values of PostgreSQL's DBState.  These values are stored on disk. */
typedef enum OriginState
{
	ORIGIN_DB_STARTUP = 0,
	ORIGIN_DB_SHUTDOWNED,
	ORIGIN_DB_SHUTDOWNED_IN_RECOVERY,
	ORIGIN_DB_SHUTDOWNING,
	ORIGIN_DB_IN_CRASH_RECOVERY,
	ORIGIN_DB_IN_ARCHIVE_RECOVERY,
	ORIGIN_DB_IN_PRODUCTION
} OriginState;

/* What pg_leader has recorded in the data directory about its last run there. */
typedef struct OriginRecord
{
	uint32_t	joined;			/* the timeline that the data has joined
								 * (timelines.h); 0: there is no record */
	uint32_t	granted;		/* the timeline to which pg_leader has
								 * promoted the server in that run; 0: none */
	OriginPhase phase;
	Origin		origin;			/* the last verdict, which stays until it has
								 * been dealt with */

	/* The checkpoint and the state in pg_control when the phase began. */
	uint64_t	checkpoint;
	OriginState state;

	/*
	 * The modification time of postmaster.opts.  Each start of a postmaster
	 * rewrites that file, so another time shows that another postmaster has
	 * run.
	 */
	struct timespec options_written;

	/* Where replay has met a damaged record; 0: nowhere. */
	uint64_t	damaged_at;

	/*
	 * Where the WAL ended when the cluster took the data over from outside;
	 * 0: not recorded.  No election vouches for a fork below this position.
	 */
	uint64_t	adopted_end;

	/*
	 * A position that precedes all foreign WAL: the last checkpoint that was
	 * recorded before a foreign verdict, or damage in WAL from the leader. 0:
	 * unknown; ORIGIN_UNTRACEABLE: foreign WAL is on several timelines.
	 */
	uint64_t	own_checkpoint;
} OriginRecord;

/* As "adopted_end": recovery has yet to find the end of that WAL. */
#define ORIGIN_ALL_WAL		UINT64_MAX

#define ORIGIN_UNTRACEABLE	UINT64_MAX

/* What a scan of the joined timeline's WAL has found, from shortly before "own_end" to its end. */
typedef struct OriginWal
{
	uint64_t	own_end;		/* the end of the WAL that the server is known
								 * to have had under pg_leader */
	uint64_t	shutdown_end;	/* the end of the first shutdown checkpoint;
								 * 0: none */
	uint64_t	end;			/* the end of the WAL; 0: not all of the WAL
								 * could be read */
} OriginWal;

/* What the data directory shows before recovery. */
typedef struct OriginEvidence
{
	uint32_t	timeline;		/* the latest timeline in pg_control */
	uint64_t	checkpoint;
	OriginState state;
	bool		is_wal_minimal; /* wal_level is minimal, as pg_resetwal leaves
								 * it */
	bool		has_backup_label;
	bool		has_standby_signal;
	bool		has_join_file;	/* "pg_leaderctl setup" has verified the data */
	bool		is_copy;		/* the record's file is a copy of the one that
								 * was written */
	struct timespec options_written;

	/*
	 * Whether standby.signal is pg_leader's guard, which keeps a primary from
	 * starting without pg_leader (standby_signal.h), and otherwise when that
	 * file was written.
	 */
	bool		has_guard;
	struct timespec signal_written;

	OriginWal	wal;			/* set only if origin_rules_depends_on_wal() */
} OriginEvidence;

/*
 * Returns whether another postmaster has run on the data after a crash, in such a way that only the WAL can
 * show whether it has written anything.  If so, the caller must fill found->wal before it asks for the
 * verdict.
 */
extern bool origin_rules_depends_on_wal(const OriginRecord *record, const OriginEvidence *found);

/* Returns the verdict on the data, from the record of the last run and the evidence found now. */
extern Origin origin_rules_judge(const OriginRecord *record, const OriginEvidence *found);

/* Returns whether a verdict means that something other than pg_leader has written the data. */
static inline bool
origin_rules_is_foreign(Origin origin)
{
	return origin > ORIGIN_UNCLAIMED;
}

/* Stores the verdict on data of that timeline, along with what is known of where foreign WAL begins. */
extern void origin_rules_set_verdict(OriginRecord *record, Origin origin, uint32_t timeline);

/* Returns whether "pg_leaderctl setup" brings data whose WAL may have come from a server outside the cluster. */
extern bool origin_rules_is_adopted(const OriginRecord *record, const OriginEvidence *found);

/* Updates the record for data that becomes the node's own, and whose WAL ends at that position. */
extern void origin_rules_accept(OriginRecord *record, uint32_t timeline, uint64_t end);

/* Returns the meaning of a verdict, as a sentence for the log and for the node's note. */
extern const char *origin_rules_describe(Origin origin);

/*
 * origin_rules_format() writes all of the record but "joined", as a text of this constant size: the format
 * (1), phase, origin, granted, checkpoint, state, the seconds and nanoseconds of options_written, and
 * damaged_at, each in hexadecimal after a space.  Then adopted_end and own_checkpoint follow, which versions up
 * to 0.6 neither write nor read.
 */
#define ORIGIN_TEXT_SIZE	112
extern void origin_rules_format(const OriginRecord *record, char text[ORIGIN_TEXT_SIZE]);

/*
 * Sets all of the record but "joined" from such a text.  Any other text gives an empty record, with
 * PHASE_UNRECORDED.
 */
extern void origin_rules_parse(const char *text, OriginRecord *record);

#endif							/* PG_LEADER_ORIGIN_RULES_H */
