/*-------------------------------------------------------------------------
 *
 * member_request.h
 *		Brings an operator's change of the membership to the core, and tells its outcome.
 *
 * For the ticker alone.  sql/sql_members.c makes the requests, and has checked what a
 * backend can know.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBER_REQUEST_H
#define PG_LEADER_MEMBER_REQUEST_H

#include "pipeline/drive.h"
#include "shared/control_slot.h"

/*
 * Sets the call's result, and the slot's detail and hint.  After RAFT_OK the caller
 * carries out what the core has decided, and then has the ticket issued.
 */
extern void member_request_feed(Drive *drive, ControlCall *call);
extern void member_request_issue_ticket(const Drive *drive, const ControlCall *call);

/* Each turn, before a request is taken. */
extern void member_request_watch(const Drive *drive);

/*
 * Until the membership is stored, each acknowledgement tells the leader whether its
 * sender is ready for that.  For each message that is sent, and each that the core
 * has accepted.
 */
extern void member_request_tell(RaftMessage *message);
extern void member_request_learn(const RaftMessage *message);

#endif							/* PG_LEADER_MEMBER_REQUEST_H */
