/*-------------------------------------------------------------------------
 *
 * switchover_request.h
 *		The ticker's part in a planned change of primary.
 *
 * The ticker names the successor, and asks the failover worker (failover/lifecycle/switchover.h) to
 * check and to close the primary.  Only then does the node resign.  What is under way is in
 * Lifecycle.switchover, so the next ticker continues it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SWITCHOVER_REQUEST_H
#define PG_LEADER_SWITCHOVER_REQUEST_H

#include "pipeline/database.h"
#include "pipeline/drive.h"
#include "shared/control_slot.h"

/* Returns true if the call is one for switchover_request_serve(), rather than for the core alone. */
extern bool switchover_request_applies(const Drive *drive, const ControlCall *call);

/*
 * Advances the switchover that the call asks for.  To be called in each
 * iteration of the ticker's loop, until it returns true.  Then call->result is
 * set, and "detail" if that is RAFT_NOT_ELIGIBLE, and the caller has to carry
 * out what the core has decided.
 */
extern bool switchover_request_serve(Drive *drive, ControlCall *call, DatabaseCarryOut carry_out,
									 int32 *successor, char detail[SHARED_NOTE_SIZE]);

/*
 * Withdraws a switchover for which no session waits any more, and hands over
 * if this node has priority 0, gives way or is stopping.  To be called in each
 * iteration of the ticker's loop that serves no such call.
 */
extern void switchover_request_watch(Drive *drive, DatabaseCarryOut carry_out);

#endif							/* PG_LEADER_SWITCHOVER_REQUEST_H */
