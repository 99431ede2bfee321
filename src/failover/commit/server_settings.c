/*-------------------------------------------------------------------------
 *
 * server_settings.c
 *		The settings of PostgreSQL's that failover depends on.
 *
 * A member restarts in place after each leadership, with nobody attending, and always starts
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
 *	postmaster, launcher,	start_guard.c		point 2
 *	failover worker,
 *	backends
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
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/setting_hook.h"
#include "miscadmin.h"
#include "replication/walsender.h"
#include "shared/members.h"
#include "utils/guc.h"

/* Nodes that can do without one of them. */
#define LEAST_NODES				3

#define DEFAULT_CONNINFO		"dbname=replication"

/* The postmaster's process ID, once it has passed the checks; exec() keeps both. */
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

/* In force whatever the configuration says: pg_settings.source is "override". */
static void
override_setting(const char *name, const char *value)
{
	SetConfigOption(name, value, PGC_POSTMASTER, PGC_S_OVERRIDE);
}

/* ----------
 * What cannot work
 * ----------
 */

static void
refuse(const char *problem, const char *reason, const char *hint)
{
	ereport(FATAL,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("pg_leader.failover is on, but %s", problem),
			 errdetail("%s", reason),
			 errhint("%s", hint)));
}

/* For a setting whose value is not the one that is "needed". */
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

static bool
is_set(const char *name)
{
	const char *value = GetConfigOption(name, true, false);

	return value != NULL && value[0] != '\0' && strcmp(value, "0") != 0;
}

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
				   "To restore a member, remove the setting.  To return to an earlier point, recover without pg_leader, and then make a new cluster from this server.");
	}
	if (access(RECOVERY_SIGNAL_FILE, F_OK) == 0)
		refuse("the data directory holds a file \"" RECOVERY_SIGNAL_FILE "\"",
			   "A member of the cluster follows the leader, and does not end recovery by itself.",
			   "To restore a member, remove the file: the server then recovers as a standby.  To restore the whole cluster, recover without pg_leader, and then make a new cluster from this server.");
	if (is_set("recovery_min_apply_delay"))
		reject("recovery_min_apply_delay", "0", "recovery_min_apply_delay is set",
			   "A standby that does not know the end of its WAL cannot vote.",
			   "Remove the setting, or delay a standby that is not a member of the cluster.");
	if (is_set("primary_slot_name"))
		reject("primary_slot_name", "", "primary_slot_name is set",
			   "The next primary would not have that replication slot.",
			   "Remove the setting, as pg_leader keeps WAL for its members.");
}

/* Without a stored membership, it is that of pg_leader.cluster, with voters only. */
static void
check_for_members(const RaftMembership *membership)
{
	int			with_data = membership_count_wanted(membership, RAFT_NODE_VOTER) + membership_count_wanted(membership, RAFT_NODE_REPLICA);

	if (max_wal_senders < with_data)
		reject("max_wal_senders", psprintf("%d", with_data),
			   psprintf("max_wal_senders is %d", max_wal_senders),
			   psprintf("The primary serves %d standbys, and base backups.", with_data - 1),
			   psprintf("Set max_wal_senders to at least %d.", with_data));

	/* A stored membership begins with one node, and its note says the same. */
	if (!membership_is_stored(membership) && membership->count > 0 && membership->count < LEAST_NODES)
		ereport(WARNING,
				(errmsg("pg_leader.failover is on, but the cluster has fewer than %d nodes",
						LEAST_NODES),
				 errdetail("No majority is left when one of them is down, so nothing can take over.")));
}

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
 * Settings of PostgreSQL's
 * ----------
 */

/* In force unless the configuration says something. */
static void
suggest_setting(const char *name, const char *value)
{
	SetConfigOption(name, value, PGC_POSTMASTER, PGC_S_DYNAMIC_DEFAULT);
}

/* So many of the voters.  All nodes have the same list; nobody waits for the node itself. */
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

static int
standbys_needed(void)
{
	return members_count() == 0 ? 0 : membership_copies(&members_current()->membership).needed - 1;
}

/* What commits wait for, also where the real value is that of commits.h. */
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
					 is_wanted ? make_standby_names(commit_queue_is_managed() ? RAFT_MAX_NODES : standbys_needed()) : "");
}

static void
set_up_server(void)
{
	server_settings_set_quorum(guc_commit_quorum);
	setting_hook_show("synchronous_standby_names", show_standby_names);

	/* They were checked, but a reload could change them. */
	override_setting("fsync", "on");
	override_setting("full_page_writes", "on");
	override_setting("recovery_min_apply_delay", "0");
	override_setting("primary_slot_name", "");

	/* Syncing cannot work without primary_slot_name, and would log that. */
	if (COMPAT_HAS_SLOT_SYNC)
		override_setting("sync_replication_slots", "off");

	/* A restore may have left another target, and each leader has a timeline. */
	override_setting("recovery_target_timeline", "latest");

	/* How a primary that has lost its leadership becomes a standby. */
	override_setting("restart_after_crash", "on");

	/*
	 * Without one no walreceiver is started; stream.c adds what is missing.
	 * An empty one in the configuration says no more than none.
	 */
	suggest_setting("primary_conninfo", DEFAULT_CONNINFO);
	if (PrimaryConnInfo[0] == '\0')
		override_setting("primary_conninfo", DEFAULT_CONNINFO);

	/* For standbys that are no members, and in case no slot is free. */
	suggest_setting("wal_keep_size", "1GB");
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
