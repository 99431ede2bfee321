/*-------------------------------------------------------------------------
 *
 * patroni_metrics.h
 *		The series of Patroni's /metrics, for alerts and dashboards that were written
 *		for it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PATRONI_METRICS_H
#define PG_LEADER_PATRONI_METRICS_H

#include "http/node_status.h"
#include "http/series.h"

extern void patroni_metrics_write(SeriesWriter *out, const NodeStatus *status);

#endif							/* PG_LEADER_PATRONI_METRICS_H */
