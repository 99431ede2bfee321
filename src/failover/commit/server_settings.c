/*-------------------------------------------------------------------------
 *
 * server_settings.c
 *		Checks and enforces the settings of PostgreSQL that failover depends on.
 *
 * A member restarts in place after each leadership, with no operator present, and always starts
 * as a standby.  Its configuration must allow for that, whatever is done to it meanwhile:
 *
 * 1. Some settings cannot work, such as fsync = off or a recovery target.  An operator who
 *    starts a server with one is told so, and it does not start.  In a restart in place the
 *    cluster may need the node, so there the setting is overridden, with a warning.  Others,
 *    such as synchronous_standby_names, are pg_leader's own, and are always overridden.
 * 2. The files may have errors, or have lost pg_leader.  A restart in place then waits until
 *    they are corrected, and a switchover that needs this node is refused.  ALTER SYSTEM cannot
 *    remove pg_leader, and a reload that would is ignored.
 * 3. A member may be started without pg_leader all the same.  Then only PostgreSQL can keep it
 *    from accepting writes, so its data directory always has a standby.signal, also on a primary.
 * 4. PostgreSQL stops a standby whose max_connections, or a related limit, is below the
 *    primary's.  A member skips that check, and restarts with a higher value if a table in
 *    shared memory does overflow.
 *
 *	postmaster				this file			point 1; any process renews
 *												synchronous_standby_names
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
#include "failover/commit/commits.h"
#include "failover/commit/server_settings.h"
#include "failover/guard/standby_limits.h"
#include "failover/peer/member_name.h"
#include "failover/retention/wal_retention.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/setting_hook.h"
#include "miscadmin.h"
#include "replication/walsender.h"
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

/* ----------
 * Settings with which failover cannot work
 * ----------
 */

/* Ends the start of the server, because the described problem keeps failover from working. */
static void
refuse(const char *problem, const char *reason, const char *hint)
{
	ereport(FATAL,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("pg_leader.failover is on, but %s", problem),
			 errdetail("%s", reason),
			 errhint("%s", hint)));
}

/*
 * Deals with a setting whose value keeps failover from working.  A start by an operator is refused.  In a
 * restart in place, which pg_leader makes by itself, and after which the cluster may need this node, the setting
 * is forced to the value "needed", with a warning.
 */
static void
reject(const char *name, const char *needed, const char *problem, const char *reason,
	   const char *hint)
{
	if (!server_settings_is_restart())
		refuse(problem, reason, hint);
	ereport(WARNING,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("ignoring setting \"%s\" because pg_leader.failover is on", name),
			 errdetail("%s  The next start of the server will fail.", reason),
			 errhint("%s", hint)));
	override_setting(name, needed);
}

/* Returns whether a setting exists, and is neither empty nor 0. */
static bool
is_set(const char *name)
{
	const char *value = GetConfigOption(name, true, false);

	return value != NULL && value[0] != '\0' && strcmp(value, "0") != 0;
}

/*
 * Rejects the recovery settings that would keep this server from following each leader promptly and
 * indefinitely.
 */
static void
check_recovery_settings(void)
{
	static const char *const targets[] = {
		"recovery_target", "recovery_target_lsn", "recovery_target_name",
		"recovery_target_time", "recovery_target_xid"
	};

	for (int i = 0; i < lengthof(targets); i++)
	{
		if (is_set(targets[i]))
			reject(targets[i], "", psprintf("%s is set", targets[i]),
				   "A member of the cluster follows the leader, and cannot have a recovery target.",
				   "To restore a member, remove the setting.  To take the whole cluster back to that point, "
				   "run \"pg_leaderctl init --force\".");
	}
	if (access(RECOVERY_SIGNAL_FILE, F_OK) == 0)
		refuse("the data directory holds a file \"" RECOVERY_SIGNAL_FILE "\"",
			   "A member of the cluster follows the leader, and does not end recovery by itself.",
			   "To restore a member, remove the file: the server then recovers as a standby.  To restore the whole "
			   "cluster, run \"pg_leaderctl init --force\".");
	if (is_set("recovery_min_apply_delay"))
		reject("recovery_min_apply_delay", "0", "recovery_min_apply_delay is set",
			   "A standby that does not know the end of its WAL cannot vote.",
			   "Remove the setting, or delay a standby that is not a member of the cluster.");
	if (is_set("primary_slot_name"))
		reject("primary_slot_name", "", "primary_slot_name is set",
			   "The next primary would not have that replication slot.",
			   "Remove the setting, as pg_leader keeps WAL for its members.");
}

/*
 * Checks that max_wal_senders is enough for the nodes that have data, and warns if the cluster is too small
 * to fail over.  If no membership is stored, "membership" is the list in pg_leader.cluster, which has only
 * voters.
 */
static void
check_for_members(const RaftMembership *membership)
{
	int			with_data = membership_count_wanted(membership, RAFT_NODE_VOTER) +
	membership_count_wanted(membership, RAFT_NODE_REPLICA);

	if (max_wal_senders < with_data)
		reject("max_wal_senders", psprintf("%d", with_data),
			   psprintf("max_wal_senders is %d", max_wal_senders),
			   psprintf("The primary serves %d standbys, and base backups.", with_data - 1),
			   psprintf("Set max_wal_senders to at least %d.", with_data));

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

/* Rejects the settings with which this server could lose confirmed WAL, or could not be rewound or be a standby. */
static void
check_server(void)
{
	if (!DataChecksumsEnabled() && !wal_log_hints)
		reject("wal_log_hints", "on", "neither data checksums nor wal_log_hints are enabled",
			   "A former primary could not be rewound.",
			   "Set wal_log_hints to on, or enable checksums with pg_checksums.");
	if (!enableFsync)
		reject("fsync", "on", "fsync is off",
			   "A server would confirm commits that a power failure would lose.",
			   "Set fsync to on.");
	if (!fullPageWrites)
		reject("full_page_writes", "on", "full_page_writes is off",
			   "A former primary could not be rewound.",
			   "Set full_page_writes to on.");
	if (wal_level == WAL_LEVEL_MINIMAL)
		reject("wal_level", "replica", "wal_level is minimal",
			   "No standby could replay the WAL of this server.",
			   "Set wal_level to replica or logical, and max_wal_senders to at least the number of nodes with data.");
	if (!EnableHotStandby)
		reject("hot_standby", "on", "hot_standby is off",
			   "Standbys could not report their status.",
			   "Set hot_standby to on.");
	check_recovery_settings();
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
	 * These four were checked at the start.  Pin them, or a reload could
	 * change them.
	 */
	override_setting("fsync", "on");
	override_setting("full_page_writes", "on");
	override_setting("recovery_min_apply_delay", "0");
	override_setting("primary_slot_name", "");

	/*
	 * PostgreSQL's synchronization of slots cannot work without
	 * primary_slot_name, and would log errors about that.
	 */
	if (COMPAT_HAS_SLOT_SYNC)
		override_setting("sync_replication_slots", "off");

	/*
	 * A standby has to follow each leader's new timeline, even if a restore
	 * has left another target in the configuration.
	 */
	override_setting("recovery_target_timeline", "latest");

	/*
	 * A primary that has lost its leadership becomes a standby by feigning a
	 * crash, so the postmaster must restart after one.
	 */
	override_setting("restart_after_crash", "on");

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
	check_server();
	check_for_members(membership);
	standby_limits_install(server_settings_is_restart());
	(void) setenv(CHECKED_VARIABLE, psprintf("%d", (int) getpid()), 1);
	is_installed = true;
	set_up_server();
}
