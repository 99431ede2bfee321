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

#endif							/* PG_LEADER_REQUESTS_H */
