/*-------------------------------------------------------------------------
 *
 * standby_limits.c
 *		The settings that a standby needs at least as high as its primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/twophase.h"
#include "access/xlog.h"
#include "common/controldata_utils.h"
#include "failover/standby_limits.h"
#include "miscadmin.h"
#include "replication/walsender.h"
#include "storage/lock.h"
#include "utils/guc.h"

const char *const standby_limit_names[STANDBY_LIMIT_COUNT] = {
	"max_connections", "max_worker_processes", "max_wal_senders",
	"max_prepared_transactions", "max_locks_per_transaction"
};

typedef struct Limit
{
	const char *name;
	int			own;
	int			needed;
} Limit;

/* As CheckRequiredParameterValues().  False: none is too low. */
static bool
find_low_limit(Limit *low)
{
	bool		is_sound;
	const ControlFileData *control = get_controlfile(DataDir, &is_sound);
	const Limit limits[] = {
		{"max_connections", MaxConnections, control->MaxConnections},
		{"max_worker_processes", max_worker_processes, control->max_worker_processes},
		{"max_wal_senders", max_wal_senders, control->max_wal_senders},
		{"max_prepared_transactions", max_prepared_xacts, control->max_prepared_xacts},
		{"max_locks_per_transaction", max_locks_per_xact, control->max_locks_per_xact}
	};

	/* These are the values of pg_resetwal, which origin.c replaces. */
	if (control->wal_level == WAL_LEVEL_MINIMAL)
		return false;
	for (int i = 0; is_sound && i < lengthof(limits); i++)
	{
		*low = limits[i];
		if (low->own < low->needed)
			return true;
	}
	return false;
}

bool
standby_limits_are_too_low(void)
{
	Limit		low;

	return find_low_limit(&low);
}

void
standby_limits_raise(void)
{
	Limit		low;

	while (find_low_limit(&low))
	{
		ereport(WARNING,
				(errmsg("raising %s from %d to %d", low.name, low.own, low.needed),
				 errdetail("A member of the cluster needs at least the value of the last primary."),
				 errhint("Set %s to the same value on all nodes.", low.name)));
		SetConfigOption(low.name, psprintf("%d", low.needed), PGC_POSTMASTER, PGC_S_OVERRIDE);
	}
}
