/*-------------------------------------------------------------------------
 *
 * slot_repair.h
 *		The child process that completes the files of replication slots.
 *
 * It looks for the slots' WAL segments in pg_wal, fetches missing ones from other members
 * or from the archive, and rebuilds the mapping files of logical slots.  It may be killed
 * at any time, and has no shared memory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_REPAIR_H
#define PG_LEADER_SLOT_REPAIR_H

#include "failover/slots/slot_download.h"
#include "nodes/pg_list.h"

typedef struct SlotNeed
{
	XLogRecPtr	restart_lsn;
	bool		is_logical;
} SlotNeed;

typedef struct RepairJob
{
	uint64		system_identifier;
	List	   *history;		/* of this server's timeline */
	XLogRecPtr	end;			/* of its replayed or flushed WAL */
	SlotNeed   *needs;
	int			need_count;
	WalSource  *sources;
	int			source_count;
	int			first_source;	/* the one to ask first */
} RepairJob;

/* Sent whenever there is progress. */
typedef struct RepairReport
{
	bool		is_fetching;	/* a segment was missing */
	int32		source;			/* the node that it reads from, if any */
	XLogSegNo	present_from;	/* it has found no gap from here on */

	bool		is_final;
	XLogRecPtr	complete_from;	/* slots that begin here or later have all */
	char		failure[SHARED_NOTE_SIZE];	/* why others do not; or empty */
} RepairReport;

/* ChildPlan.run, for a RepairJob. */
extern void slot_repair_run(int socket, const void *argument);

/* Worker, while there is no such child: remove what one has left. */
extern void slot_repair_clean(void);

#endif							/* PG_LEADER_SLOT_REPAIR_H */
