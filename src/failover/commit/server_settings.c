/*-------------------------------------------------------------------------
 *
 * server_settings.c
 *		Checks and enforces the settings of PostgreSQL that failover depends on.
 *
 * A member restarts in place after each leadership, with no operator present, and always starts
 * as a standby.  Its configuration must allow for that, whatever is done to it meanwhile:
 *
 * 1. Some values cannot work, such as fsync = off or a recovery target.  They are refused where
 *    an operator is present, and otherwise corrected.  Other settings, such as
 *    synchronous_standby_names, are pg_leader's own, and are always overridden.
 * 2. The files may have errors, or have lost pg_leader.  A restart in place then waits until
 *    they are corrected, and a planned one is refused (lifecycle/start_trial.h).  ALTER SYSTEM cannot
 *    remove pg_leader, and a reload that would is ignored.
 * 3. A member may be started without pg_leader all the same.  Then only PostgreSQL can keep it
 *    from accepting writes, so its data directory always has a standby.signal, also on a primary.
 * 4. PostgreSQL stops a standby whose max_connections, or a related limit, is below the
 *    primary's.  A member skips that check, and restarts with a higher value if a table in
 *    shared memory does overflow.
 *
 *	postmaster, launcher,	server_needs.c,		point 1; any process renews
 *	backends				this file			synchronous_standby_names
 *	postmaster, launcher,	start_check.c,		point 2
 *	failover worker,		essentials.c,
 *	backends				preload_keeper.c
 *	postmaster, launcher,	standby_signal.c	point 3
 *	failover worker,
 *	walsenders
 *	postmaster,				standby_limits.c	point 4
 *	startup process
 *
 * pg_leader's own settings are defined in src/guc_definitions.c.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/commit/commit_queue.h"
#include "failover/commit/server_settings.h"
#include "failover/guard/standby_limits.h"
#include "failover/peer/member_name.h"
#include "failover/retention/wal_retention.h"
#include "guc_values.h"
#include "internals/setting_hook.h"
#include "miscadmin.h"
#include "shared/members.h"
#include "utils/guc.h"

/* The smallest number of nodes of which a majority is left when one is down. */
#define LEAST_NODES				3

#define DEFAULT_CONNINFO		"dbname=replication"

/*
 * The environment variable that holds the postmaster's process ID once the settings have passed the checks.
 * exec() keeps both the environment and the ID, so a match identifies a restart in place.
 */
#define CHECKED_VARIABLE		"PG_LEADER_CHECKED_PID"

static bool is_installed = false;

bool
server_settings_is_restart(void)
{
	const char *checked = getenv(CHECKED_VARIABLE);

	return checked != NULL && strtol(checked, NULL, 10) == getpid();
}

void
server_settings_forget_start(void)
{
	(void) unsetenv(CHECKED_VARIABLE);
}

/* Forces a setting to a value, whatever the configuration says.  pg_settings shows the source "override". */
static void
override_setting(const char *name, const char *value)
{
	SetConfigOption(name, value, PGC_POSTMASTER, PGC_S_OVERRIDE);
}

/* Refuses a start that an operator has prepared as an archive recovery. */
static void
check_recovery_signal(void)
{
	if (access(RECOVERY_SIGNAL_FILE, F_OK) == 0)
		ereport(FATAL,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("pg_leader.failover is on, but the data directory holds a file \"%s\"", RECOVERY_SIGNAL_FILE),
				 errdetail("A member of the cluster follows the leader, and does not end recovery by itself."),
				 errhint("To restore a member, remove the file: the server then recovers as a standby.  "
						 "To restore the whole cluster, run \"pg_leaderctl recover\".")));
}

/* Warns if the cluster is too small to fail over. */
static void
check_for_members(const RaftMembership *membership)
{
	/*
	 * Warn only for a fixed list.  A stored membership always begins with one
	 * node, and the column "note" of pg_leader_status already reports that it
	 * is too small.
	 */
	if (!membership_is_stored(membership) && membership->count > 0 && membership->count < LEAST_NODES)
		ereport(WARNING,
				(errmsg("pg_leader.failover is on, but the cluster has fewer than %d nodes",
						LEAST_NODES),
				 errdetail("No majority is left when one of them is down, so nothing can take over.")));
}

/* ----------
 * Settings that pg_leader sets itself
 * ----------
 */

/* Changes the default of a setting, which applies only if the configuration does not set it. */
static void
suggest_setting(const char *name, const char *value)
{
	SetConfigOption(name, value, PGC_POSTMASTER, PGC_S_DYNAMIC_DEFAULT);
}

/*
 * Returns a value of synchronous_standby_names that waits for any "standbys" of the voters, in a static
 * buffer.  The list includes this node, so that it is the same on all nodes; that is harmless, as no node
 * streams from itself.
 */
static const char *
make_standby_names(int standbys)
{
	static char names[RAFT_MAX_NODES * 24];
	const RaftMembership *membership = &members_current()->membership;
	const char *separator = "";
	int			length = snprintf(names, sizeof(names), "ANY %d (", standbys);

	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		if (membership_role(membership, i) == RAFT_NODE_VOTER || (membership->count == 0 && i == guc_node_id))
		{
			length += snprintf(names + length, sizeof(names) - length, "%s" MEMBER_NAME_PREFIX "%d", separator, i);
			separator = ", ";
		}
	}
	snprintf(names + length, sizeof(names) - length, ")");
	return names;
}

/* Returns how many standbys have to confirm a commit, besides the primary's own copy. */
static int
standbys_needed(void)
{
	return members_count() == 0 ? 0 : membership_copies(&members_current()->membership).needed - 1;
}

/*
 * Returns what SHOW displays for synchronous_standby_names: the standbys that commits really wait for.  The
 * actual value may ask for more standbys than can exist, when pg_leader releases commits itself (commits.h).
 */
static const char *
show_standby_names(void)
{
	return guc_commit_quorum && standbys_needed() > 0 ? make_standby_names(standbys_needed()) : "";
}

void
server_settings_set_quorum(bool is_wanted)
{
	if (!is_installed)
		return;
	override_setting("synchronous_standby_names",
					 is_wanted ? make_standby_names(commit_queue_is_managed() ? RAFT_MAX_NODES : standbys_needed()) :
					 "");
}

/* Overrides the settings that pg_leader controls, and gives some others better defaults. */
static void
set_up_server(void)
{
	server_settings_set_quorum(guc_commit_quorum);
	setting_hook_show("synchronous_standby_names", show_standby_names);

	/*
	 * PostgreSQL starts no walreceiver without a primary_conninfo, so supply
	 * one; stream.c adds the address.  An empty value in the configuration is
	 * treated like a missing one.
	 */
	suggest_setting("primary_conninfo", DEFAULT_CONNINFO);
	if (PrimaryConnInfo[0] == '\0')
		override_setting("primary_conninfo", DEFAULT_CONNINFO);

	/*
	 * Keep some WAL for standbys that are not members, and for members in
	 * case no replication slot is free.
	 */
	suggest_setting("wal_keep_size", "1GB");
	wal_retention_install();
}

void
server_settings_install(const RaftMembership *membership)
{
	check_recovery_signal();
	check_for_members(membership);
	standby_limits_install(server_settings_is_restart());
	(void) setenv(CHECKED_VARIABLE, psprintf("%d", (int) getpid()), 1);
	is_installed = true;
	set_up_server();
}
