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

/*
 * Carries out the waiting request, if there is one, and answers it.  To be
 * called in each iteration of the ticker's loop.
 */
extern void requests_serve(Drive *drive, DatabaseCarryOut carry_out,
						   ServerLog *lines, HistoryWriter *history);

/* While carry_out runs, returns the request that has caused the core's decision, or NULL. */
extern const ControlCall *requests_current(void);

#endif							/* PG_LEADER_REQUESTS_H */
