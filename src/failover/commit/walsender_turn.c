/*-------------------------------------------------------------------------
 *
 * walsender_turn.c
 *		What a member's walsender does in each turn of its loop.
 *
 * PostgreSQL has no hook there.  But right after it has read the standby's reports, the
 * loop asks whether output is pending, through the replaceable table PqCommMethods.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* As in standby_auth.c. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "config.h"
#include "failover/consumers/consumer_shutdown.h"
#include "failover/commit/walsender_turn.h"
#include "failover/commit/commit_queue.h"
#include "failover/settings/server_settings.h"
#include "failover/commit/walsenders.h"
#include "libpq/libpq.h"
#include "replication/syncrep.h"
#include "replication/walsender_private.h"
#include "shared/members.h"
#include "storage/ipc.h"

static const PQcommMethods *previous_methods;
static PQcommMethods methods;

static int32 served_node;
static uint64 served_incarnation;
static uint64 seen_changes = 0;

/* The last report that was acted on. */
static XLogRecPtr seen_flush = InvalidXLogRecPtr;
static XLogRecPtr seen_apply = InvalidXLogRecPtr;

static void
follow_membership(void)
{
	if (seen_changes == members_changes())
		return;
	seen_changes = members_changes();
	if (!walsenders_is_member(served_node, served_incarnation))
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("terminating replication connection because node %d was removed or replaced",
						served_node)));

	/* For sync_state in pg_stat_replication. */
	server_settings_set_quorum(config_commit_quorum);
	SyncRepInitConfig();
}

/* Only this process writes these fields, so it reads them without the spinlock. */
static void
act_on_report(void)
{
	if (MyWalSnd == NULL || (MyWalSnd->flush == seen_flush && MyWalSnd->apply == seen_apply))
		return;
	seen_flush = MyWalSnd->flush;
	seen_apply = MyWalSnd->apply;
	commit_queue_release();
}

static bool
is_send_pending(void)
{
	if (MyWalSnd != NULL && MyWalSnd->state != WALSNDSTATE_STARTUP && !proc_exit_inprogress)
	{
		act_on_report();
		follow_membership();
	}
	return previous_methods->is_send_pending();
}

/*
 * The last report may have come together with the end of the connection.  Unless it
 * is counted now, its commits wait, or are in doubt, until a standby returns.
 */
static void
act_on_last_report(int code, Datum argument)
{
	act_on_report();
	consumer_shutdown_keep_report();
}

void
walsender_turn_install(int32 node_id, uint64 incarnation)
{
	served_node = node_id;
	served_incarnation = incarnation;

	/* The postmaster's value may be from before the membership was stored. */
	server_settings_set_quorum(config_commit_quorum);

	previous_methods = PqCommMethods;
	methods = *previous_methods;
	methods.is_send_pending = is_send_pending;
	PqCommMethods = &methods;
	before_shmem_exit(act_on_last_report, (Datum) 0);
}
