/*-------------------------------------------------------------------------
 *
 * requests.h
 *		Carries out what operators ask of this node through SQL functions.
 *
 * For the ticker alone.  shared/control_slot.h brings the requests.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REQUESTS_H
#define PG_LEADER_REQUESTS_H

#include "pipeline/database.h"
#include "pipeline/drive.h"
#include "report/server_log.h"
#include "shared/control_slot.h"
#include "shared/history.h"

/* Each turn: carry out the request that waits, if there is one, and answer it. */
extern void requests_serve(Drive *drive, DatabaseCarryOut carry_out,
						   ServerLog *lines, HistoryWriter *history);

/* Within carry_out: the request that has caused what the core does; or NULL. */
extern const ControlCall *requests_current(void);

/* ----------
 * Brings an operator's change of the membership to the core, and tells its outcome
 *
 * For the ticker alone.  sql/sql_members.c makes the requests, and has checked what a
 * backend can know.
 * ----------
 */

/*
 * Until the membership is stored, each acknowledgement tells the leader whether its
 * sender is ready for that.  For each message that is sent, and each that the core
 * has accepted.
 */
extern void member_request_tell(RaftMessage *message);
extern void member_request_learn(const RaftMessage *message);

#endif							/* PG_LEADER_REQUESTS_H */
