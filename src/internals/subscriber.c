/*-------------------------------------------------------------------------
 *
 * subscriber.c
 *		The state of the workers that apply a subscription.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/subscriber.h"
#include "replication/walreceiver.h"
#include "replication/worker_internal.h"

bool
subscriber_is_applying(void)
{
	if (MyLogicalRepWorker == NULL || am_tablesync_worker())
		return false;
#if PG_VERSION_NUM >= 160000
	if (am_parallel_apply_worker())
		return false;
#endif
	return in_remote_transaction;
}
