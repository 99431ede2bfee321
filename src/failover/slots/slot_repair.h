/*-------------------------------------------------------------------------
 *
 * slot_repair.h
 *		The child that restores the WAL and the mapping files which replication slots lack.
 *
 * The failover worker decides in slot_wal.c when to start the child, and when to stop it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_REPAIR_H
#define PG_LEADER_SLOT_REPAIR_H

#include "access/xlogdefs.h"
#include "failover/fetch/wal_fetch.h"
#include "nodes/pg_list.h"
#include "shared/published_state.h"

/* What one slot needs: the WAL from restart_lsn on, and for a logical slot also its mapping files. */
typedef struct SlotNeed
{
	XLogRecPtr	restart_lsn;
	bool		is_logical;
} SlotNeed;

/* The input of the child that repairs slots. */
typedef struct RepairJob
{
	uint64		system_identifier;
	List	   *history;		/* of this server's current timeline */
	XLogRecPtr	end;			/* the end of this server's replayed or
								 * flushed WAL */
	SlotNeed   *needs;
	int			need_count;
	WalSource  *sources;
	int			source_count;
	int			first_source;	/* index of the source to ask first */
} RepairJob;

/* The report that the child sends to the failover worker whenever it makes progress. */
typedef struct RepairReport
{
	bool		is_fetching;	/* the child has found a segment missing */
	int32		source;			/* the node from which it is fetching, or
								 * RAFT_NO_NODE */
	XLogSegNo	present_from;	/* all segments from this one on are present */

	bool		is_final;
	XLogRecPtr	complete_from;	/* slots that begin here or later have all of
								 * their files */
	char		failure[SHARED_NOTE_SIZE];	/* why other slots do not; or
											 * empty */
} RepairReport;

/*
 * The main function of the child: restores the WAL and the mapping files that replication slots lack, and sends
 * a final report with the error, if there was one.  "argument" is a RepairJob, and the reports go to "socket".
 */
extern void slot_repair_run(int socket, const void *argument);

/* Removes the files that a child has left half fetched.  The failover worker calls this while no child exists. */
extern void slot_repair_clean(void);

#endif							/* PG_LEADER_SLOT_REPAIR_H */
