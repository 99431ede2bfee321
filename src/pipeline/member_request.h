/*-------------------------------------------------------------------------
 *
 * member_request.h
 *		Brings an operator's change of the membership to the core, and reports its outcome.
 *
 * For the ticker alone.  sql/sql_members.c makes the requests, and has checked what a backend can know.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_REQUEST_H
#define PG_LEADER_MEMBER_REQUEST_H

#include "pipeline/drive.h"
#include "shared/control_slot.h"

/*
 * Checks the requested change, and feeds it to the core.  Sets the call's result, and the detail and
 * hint of the control slot.  After RAFT_OK the caller carries out what the core has decided, and then
 * calls member_request_issue_ticket().
 */
extern void member_request_feed(Drive *drive, ControlCall *call);

/* Issues the ticket, a number under which the requesting session will find the outcome of the change. */
extern void member_request_issue_ticket(const Drive *drive, const ControlCall *call);

/*
 * Records the outcome of a pending change once it is known.  To be called in
 * each iteration of the ticker's loop, before a request is taken.
 */
extern void member_request_watch(const Drive *drive);

/*
 * Until the membership is stored, each acknowledgement tells the leader
 * whether its sender is ready for that.  The first function fills this in, for
 * each outgoing message; the second reads it, from each message that the core
 * has accepted.
 */
extern void member_request_tell(RaftMessage *message);
extern void member_request_learn(const RaftMessage *message);

#endif							/* PG_LEADER_MEMBER_REQUEST_H */
