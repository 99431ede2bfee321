/*-------------------------------------------------------------------------
 *
 * metrics.h
 *		Writes the response to /metrics, in the text format of Prometheus.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_METRICS_H
#define PG_LEADER_METRICS_H

#include "http/node_status.h"
#include "lib/stringinfo.h"

extern void metrics_write(StringInfo out, const NodeStatus *status);

#endif							/* PG_LEADER_METRICS_H */
