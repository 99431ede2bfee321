/*-------------------------------------------------------------------------
 *
 * metrics.c
 *		The answer to /metrics, in the text format of Prometheus.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "http/metrics.h"

void
metrics_write(StringInfo out, const NodeStatus *status)
{
	appendStringInfo(out, "patroni_primary{scope=\"%s\",name=\"%s\"} %d\n",
					 status->scope, status->name, status->is_primary);
}
