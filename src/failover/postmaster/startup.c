/*-------------------------------------------------------------------------
 *
 * startup.c
 *		How a server with a replicated database starts: always as a standby.
 *
 * Runs in the postmaster.  What PostgreSQL needs for it is prepared when shared
 * memory is made, which happens at each start, before recovery.  If the same
 * postmaster makes it a second time, its processes have crashed or were ended on
 * purpose, and it begins anew (restart.h).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "common/file_utils.h"
#include "config.h"
#include "failover/backend/write_gate.h"
#include "failover/member_name.h"
#include "failover/origin.h"
#include "failover/postmaster/rejoin.h"
#include "failover/postmaster/restart.h"
#include "failover/postmaster/shutdown_notice.h"
#include "failover/postmaster/startup.h"
#include "failover/timelines.h"
#include "failover/walreceiver/archive_fetch.h"
#include "failover/walreceiver/stream.h"
#include "failover/worker/archive.h"
#include "miscadmin.h"
#include "replication/walsender.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "storage/shmem.h"
#include "utils/guc.h"

/* Nodes that can do without one of them. */
#define LEAST_NODES				3

#define DEFAULT_CONNINFO		"dbname=replication"

static shmem_request_hook_type previous_shmem_request_hook = NULL;
static shmem_startup_hook_type previous_shmem_startup_hook = NULL;
static bool is_installed = false;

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
			refuse(psprintf("%s is set", targets[i]),
				   "A member of the cluster follows the leader, and stops nowhere.",
				   "To restore a member, remove the setting.  To return to an earlier point, recover without pg_leader, and then make a new cluster from this server.");
	}
	if (access(RECOVERY_SIGNAL_FILE, F_OK) == 0)
		refuse("the data directory holds a file \"" RECOVERY_SIGNAL_FILE "\"",
			   "A member of the cluster follows the leader, and does not end recovery by itself.",
			   "To restore a member, remove the file: the server then recovers as a standby.  To restore the whole cluster, recover without pg_leader, and then make a new cluster from this server.");
	if (is_set("recovery_min_apply_delay"))
		refuse("recovery_min_apply_delay is set",
			   "A standby that does not know the end of its WAL cannot vote.",
			   "Remove the setting, or delay a standby that is no member of the cluster.");
	if (is_set("primary_slot_name"))
		refuse("primary_slot_name is set",
			   "The next primary would not have that replication slot.",
			   "Remove the setting, and have wal_keep_size keep WAL for standbys that were away.");
}

static void
check_server(void)
{
	if (!DataChecksumsEnabled() && !wal_log_hints)
		refuse("neither data checksums nor wal_log_hints are enabled",
			   "A former primary could not be rewound.",
			   "Set wal_log_hints to on, or enable checksums with pg_checksums.");
	if (!enableFsync)
		refuse("fsync is off",
			   "A server would confirm commits that a power cut takes from it.",
			   "Set fsync to on.");
	if (!fullPageWrites)
		refuse("full_page_writes is off",
			   "A former primary could not be rewound.",
			   "Set full_page_writes to on.");
	if (!EnableHotStandby)
		refuse("hot_standby is off",
			   "Standbys could not tell how they are.",
			   "Set hot_standby to on.");
	if (max_wal_senders < config_peers.count)
		refuse(psprintf("max_wal_senders is %d", max_wal_senders),
			   psprintf("The primary serves %d standbys, and a backup now and then.",
						config_peers.count - 1),
			   psprintf("Set max_wal_senders to at least %d.", config_peers.count));
	check_recovery_settings();
	if (config_peers.count < LEAST_NODES)
		ereport(WARNING,
				(errmsg("pg_leader.failover is on, but the cluster has fewer than %d nodes",
						LEAST_NODES),
				 errdetail("No majority is left when one of them is down, so nothing can take over.")));
}

/* ----------
 * Settings of PostgreSQL's
 * ----------
 */

/* In force whatever the configuration says: pg_settings.source is "override". */
static void
override_setting(const char *name, const char *value)
{
	SetConfigOption(name, value, PGC_POSTMASTER, PGC_S_OVERRIDE);
}

/* In force unless the configuration says something. */
static void
suggest_setting(const char *name, const char *value)
{
	SetConfigOption(name, value, PGC_POSTMASTER, PGC_S_DYNAMIC_DEFAULT);
}

/* All nodes have the same list; nobody waits for the node itself. */
void
startup_set_quorum(bool is_wanted)
{
	char		names[RAFT_MAX_NODES * 24];
	int			copies = raft_copies_needed(config_peers.count);
	int			length;

	if (!is_installed)
		return;
	if (!is_wanted || copies == 0)
	{
		override_setting("synchronous_standby_names", "");
		return;
	}
	length = snprintf(names, sizeof(names), "ANY %d (", copies);
	for (int i = 0; i < config_peers.count; i++)
		length += snprintf(names + length, sizeof(names) - length, "%s" MEMBER_NAME_PREFIX "%d",
						   i == 0 ? "" : ", ", i);
	snprintf(names + length, sizeof(names) - length, ")");
	override_setting("synchronous_standby_names", names);
}

static void
set_up_server(void)
{
	startup_set_quorum(config_commit_quorum);

	/* They were checked, but a reload could turn them off. */
	override_setting("fsync", "on");
	override_setting("full_page_writes", "on");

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

	/* What a standby lacks after its restart, as no slot keeps it. */
	suggest_setting("wal_keep_size", "1GB");
}

/* ----------
 * Each start
 * ----------
 */

/* As pg_basebackup -R does. */
static void
become_standby(void)
{
	int			fd = OpenTransientFile(STANDBY_SIGNAL_FILE, O_WRONLY | O_CREAT | PG_BINARY);

	if (fd < 0 || pg_fsync(fd) != 0 || CloseTransientFile(fd) != 0)
		ereport(FATAL,
				(errcode_for_file_access(),
				 errmsg("could not create file \"%s\": %m", STANDBY_SIGNAL_FILE)));
	fsync_fname(".", true);
}

/*
 * At the postmaster's exit.  A primary that has handed over must not come back as a
 * second one if it is started without pg_leader.  One that is stopped after its
 * standbys remains a primary, as pg_upgrade requires.
 */
static void
stay_standby(int code, Datum argument)
{
	if (MyProcPid == PostmasterPid && code == 0 &&
		pg_atomic_read_u32(&shared_state->failover.has_successor) != 0)
		become_standby();
}

static void
request_memory(void)
{
	if (previous_shmem_request_hook != NULL)
		previous_shmem_request_hook();
	RequestAddinShmemSpace(shutdown_notice_size());
}

static void
prepare_start(void)
{
	static bool has_started = false;

	/* Nobody else is to look at data that is not whole. */
	if (has_started || rejoin_carry_out())
		restart_server();
	if (previous_shmem_startup_hook != NULL)
		previous_shmem_startup_hook();
	has_started = true;
	if (origin_begin())
		restart_server();

	/* Callbacks run in reverse order, and the other nodes wait for the last. */
	on_shmem_exit(stay_standby, (Datum) 0);
	shutdown_notice_prepare();
	timelines_clean();
	timelines_complete();
	archive_fetch_prepare();
	become_standby();
}

void
startup_install(void)
{
	check_server();
	is_installed = true;
	set_up_server();
	stream_install();
	archive_install();
	write_gate_install();
	restart_prepare();
	previous_shmem_request_hook = shmem_request_hook;
	shmem_request_hook = request_memory;
	previous_shmem_startup_hook = shmem_startup_hook;
	shmem_startup_hook = prepare_start;
}
