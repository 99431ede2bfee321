/*-------------------------------------------------------------------------
 *
 * renewal_state.h
 *		The shared state of the renewal of autovacuum's statistics on a new primary.
 *
 * failover/vacuum/renewal.c explains the design.  SharedState.lock guards all of this state.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RENEWAL_STATE_H
#define PG_LEADER_RENEWAL_STATE_H

#include "access/transam.h"
#include "access/xlogdefs.h"
#include "datatype/timestamp.h"

/* How a background worker that renews the statistics in one database has ended. */
typedef enum RenewalOutcome
{
	RENEWAL_INTERRUPTED = 0,	/* by an error or a signal */
	RENEWAL_TO_BE_CONTINUED,	/* the worker has used up its time */
	RENEWAL_DATABASE_DONE
} RenewalOutcome;

/* What such a worker has achieved. */
typedef struct RenewalReport
{
	RenewalOutcome outcome;
	Oid			done_through;	/* the tables up to this OID were dealt with */
	Oid			table;			/* the one being processed, or InvalidOid */
	int			renewed_count;	/* tables that were analyzed or vacuumed */
	int			skipped_count;	/* tables that are locked, or cause crashes */
	Oid			next_database;	/* with RENEWAL_DATABASE_DONE; InvalidOid:
								 * there is none */
} RenewalReport;

typedef struct RenewalState
{
	/*
	 * The timeline of the primary whose complete statistics this server has
	 * started with, or 0.  The postmaster sets it before any process starts.
	 */
	TimeLineID	kept_timeline;

	/* The postmaster also sets this, if it finds UNANALYZED_FILE. */
	bool		is_upgraded;

	/* The failover worker writes these fields. */
	TimestampTz since;			/* when the server was promoted, or 0 */
	FullTransactionId first_xid;	/* the next transaction ID at that time */
	bool		is_finished;
	uint64		worker_number;	/* only the worker with this number may run */

	/* That worker writes these. */
	pid_t		worker_pid;		/* 0: none runs */
	RenewalReport report;
} RenewalState;

#endif							/* PG_LEADER_RENEWAL_STATE_H */
