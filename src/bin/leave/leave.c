/*-------------------------------------------------------------------------
 *
 * leave.c
 *		"pg_leaderctl leave": returns a node to plain streaming replication.
 *
 * The first run, on any host, makes the primary the only voter.  After that, the nodes can leave in
 * any order.  A server leaves as the primary only if it holds the lease as the only voter, and is still
 * both when it has shut down.  Any other server with data gets standby.signal first.
 *
 * The command may run on all hosts at once, so the primary may restart, or leave, between any two
 * statements of a standby's run.  A statement that fails for that reason says nothing about the
 * cluster.  If that happens before the first change, the run looks for the primary again and starts
 * over.
 *
 * A single write takes pg_leader out of the configuration.  If a run is interrupted before that, the
 * next one starts from the beginning, and trusts nothing that the first has found.  The node's state
 * is removed last, so a failure can be undone until the server runs without pg_leader.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/client/sql.h"
#include "bin/ctl.h"
#include "bin/leave/commands.h"
#include "bin/leave/leave.h"
#include "bin/lib/clock.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/fates.h"
#include "bin/node/found_data.h"
#include "bin/node/rules.h"
#include "bin/node/setup.h"
#include "bin/node/unlogged_links.h"
#include "bin/node/unpublished.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/changes.h"
#include "bin/server/control_file.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/local.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/primary.h"
#include "bin/server/superuser.h"
#include "bin/server/trial.h"
#include "bin/server/unit.h"
#include "common/connstr.h"
#include "common/hba_sharing.h"
#include "common/needed_settings.h"
#include "common/server_files.h"
#include "common/shared_config.h"

/*
 * Settings that record the state directory and the node directory for a repeated run, because pg_leader's own
 * settings, which name them, are removed before the state is.
 */
#define FORMER_STATE	"pg_leaderctl.state_directory"
#define FORMER_NODE		"pg_leaderctl.node_directory"

static bool
is_role(const Leave *leave, const char *role)
{
	return strcmp(leave->role, role) == 0;
}

/* ----------
 * Switching pg_leader off
 * ----------
 */

/*
 * Plans to keep TLS on for a server that has it only from pg_leader (failover/peer/own_certificate.h).  Its standbys
 * go on demanding it, and rules in pg_hba.conf may do so too.  The node's own certificate moves to the usual place.
 */
static void
plan_tls(const Leave *leave)
{
	const CtlLocal *local = leave->local;
	CtlEditor  *editor = leave->editor;
	const char *own = ctl_file_read(ctl_path(ctl_identity_state_directory(local), STATE_CERTIFICATE_NAME), NULL);
	const char *key = own ? strstr(own, "-----BEGIN PRIVATE KEY") : NULL;
	const char *usual = ctl_local_data_file(local, "server.crt");

	if (!key || ctl_editor_get_boolean(editor, "ssl", false) ||
		connstr_has(ctl_editor_get(editor, "primary_conninfo", ""), "sslmode", "disable"))
		return;
	if (!ctl_editor_get(editor, "ssl_cert_file", NULL) && !ctl_plan_exists(usual))
	{
		ctl_plan_write_bytes(ctl_local_data_file(local, "server.key"), key, strlen(key), S_IRUSR | S_IWUSR);
		ctl_plan_write_bytes(usual, own, key - own, 0);
	}
	ctl_editor_set(editor, "ssl", "on");
}

/*
 * Edits the settings that replication needs once the server runs without pg_leader.  Those that pg_leader has
 * been overriding would take effect again, and are removed; wal_keep_size gets a default, since pg_leader no
 * longer keeps WAL for the standbys.  A witness, which has no data, is only made read-only.
 */
static void
plan_replication_settings(const Leave *leave)
{
	CtlEditor  *editor = leave->editor;

	if (is_role(leave, AS_WITNESS))
	{
		ctl_editor_set(editor, "default_transaction_read_only", "on");
		return;
	}
	for (const NeededSetting *setting = needed_settings; setting->name; setting++)
	{
		if (setting->is_removed)
			ctl_editor_unset(editor, setting->name);
	}
	if (!ctl_editor_get(editor, "wal_keep_size", NULL))
		ctl_editor_set(editor, "wal_keep_size", "1GB");
	plan_tls(leave);
	if (leave->primary)
		ctl_editor_set(editor, "primary_conninfo", ctl_primary_conninfo(leave->local, leave->primary));
}

/*
 * Plans to turn the settings and the rules of pg_hba.conf that the cluster shares among its nodes into this
 * server's own.
 */
static void
plan_unsharing(const CtlLocal *local, CtlEditor *editor)
{
	const char *path = ctl_local_config_file(local, "hba_file", "pg_hba.conf");
	const char *rules = ctl_plan_read(path, NULL);

	ctl_editor_unshare(editor);
	if (rules)
		ctl_plan_write(path, hba_sharing_strip(rules));
}

/*
 * Plans all changes of the configuration that remove pg_leader, in stages that are each safe if the run is
 * interrupted.  "is_node" says that the configuration still runs pg_leader, which it may not after an
 * interrupted run.
 */
static void
plan_configuration(const Leave *leave, bool is_node)
{
	CtlEditor  *editor = leave->editor;
	const char *libraries = ctl_editor_libraries(editor, false);
	bool		is_set_up_by_hand = !ctl_editor_has_own_file(ctl_local_editor(leave->local));

	ctl_editor_set(editor, FORMER_NODE, leave->local->node_directory);
	if (is_node || !ctl_editor_get(editor, FORMER_STATE, NULL))
		ctl_editor_set(editor, FORMER_STATE, ctl_editor_get(editor, "pg_leader.state_directory", "pg_leader"));
	if (is_node)
	{
		/*
		 * Change all other settings before shared_preload_libraries.  They
		 * may be in several files, and the changes do no harm while pg_leader
		 * still runs.
		 */
		plan_replication_settings(leave);
		ctl_editor_save(editor);
		ctl_plan_next_stage();

		/*
		 * Remove the old line for shared_preload_libraries only if the node
		 * was set up by hand.  Otherwise that line is the user's own, which
		 * "setup" has merely overridden.
		 */
		if (is_set_up_by_hand)
			ctl_editor_unset(editor, "shared_preload_libraries");
		ctl_editor_set(editor, "shared_preload_libraries", libraries);
		ctl_editor_set(editor, LEAVING_SETTING, leave->role);
		ctl_editor_save(editor);
		ctl_plan_next_stage();
	}
	ctl_editor_unset(editor, "pg_leader.*");
	ctl_editor_save(editor);

	/*
	 * postgresql.conf has to be writable too, since it takes over the
	 * remaining lines of pg_leader.conf in the end.
	 */
	ctl_plan_check_writable(ctl_path(leave->local->config_directory, "postgresql.conf"));
	ctl_unit_plan_restart(false);
	ctl_unit_plan_turn(false);
	ctl_unit_plan_leave();
}

/* Fails unless the server has shut down cleanly as the primary, and was still the only voter. */
static void
check_stopped_primary(const Leave *leave)
{
	const LeavePrimaryFacts facts = {
		.is_standby = ctl_local_is_standby(leave->local),
		.state = ctl_control_read(leave->local).state,
		.is_only_voter = ctl_found_only_replicas(leave->state_directory)
	};
	LeaveRefusal refusal = ctl_rules_leave_as_primary(&facts);

	Assert(ctl_postmaster_is_kept_stopped());
	if (refusal == LEAVE_NOT_PRIMARY)
		ctl_fail("the server did not stop as the primary, so it still runs pg_leader", NULL, NULL);
	if (refusal == LEAVE_NOT_ONLY_VOTER)
		ctl_fail("the server did not stop as the only voter, so it still runs pg_leader",
				 "The membership was changed meanwhile, possibly by a \"leave\" that has failed on another host.",
				 ctl_hint(HINT_RETRY));
}

/*
 * Stops the server, writes the planned configuration, and starts the server without pg_leader.  A witness,
 * which has no data, stays stopped.  After this function, a failure of the command is no longer undone.
 */
static void
restart_without_pg_leader(const Leave *leave, bool is_node)
{
	CtlLocal   *local = leave->local;

	Assert(!leave->ctl->dry_run);
	ctl_postmaster_restore_on_failure(local);
	ctl_postmaster_keep_stopped(local);
	if (is_role(leave, AS_STANDBY) && !ctl_file_exists(ctl_local_data_file(local, "standby.signal")))
		ctl_file_write(ctl_local_data_file(local, "standby.signal"), "");
	if (is_role(leave, AS_PRIMARY) && is_node)
		check_stopped_primary(leave);
	ctl_plan_apply(NULL);

	/*
	 * A server can start from here on, as it no longer loads pg_leader.  So
	 * the slow step comes last.
	 */
	ctl_setup_remove_slot_copies(local, is_role(leave, AS_STANDBY));
	if (!is_role(leave, AS_STANDBY))
		ctl_local_remove_guard(local);
	ctl_unit_apply();
	if (!is_role(leave, AS_WITNESS))
		ctl_postmaster_start(local);
	ctl_steps_keep();
}

/* ----------
 * Cleaning up; each step can be repeated
 * ----------
 */

/*
 * Removes a node's state files, and their directory if that leaves it empty.  It may hold other files too.  A
 * directory that is locked is left alone, since it belongs to another server of which this one is a copy.
 */
static void
remove_state(const char *directory)
{
	int			fd = ctl_file_open(ctl_path(directory, STATE_LOCK_NAME), O_RDONLY);
	bool		is_in_use = false;

	if (fd >= 0)
		is_in_use = flock(fd, LOCK_EX | LOCK_NB) != 0;
	if (is_in_use)
		pg_log_warning("state directory \"%s\" is in use, and is not removed", directory);
	else
	{
		ctl_fates_remove(IN_STATE_DIRECTORY, directory, LEAVE_REMOVES, NULL);
		(void) rmdir(directory);
	}
	if (fd >= 0)
		close(fd);
}

/*
 * Removes pg_leader's files from the state, data and node directories.  The password file stays, since
 * replication still needs it, and so does any WAL that pg_leader has saved before it rewound or cloned the
 * server.
 */
static void
remove_own_files(const Leave *leave)
{
	const CtlLocal *local = leave->local;

	/* The configuration no longer runs pg_leader, which would need these. */
	Assert(ctl_identity_node_id(local) < 0);
	remove_state(ctl_local_data_file(local, ctl_editor_get(leave->editor, FORMER_STATE, "pg_leader")));
	ctl_unlogged_links_remove(local);
	ctl_fates_remove(IN_DATA_DIRECTORY, local->data_directory, LEAVE_REMOVES, NULL);
	ctl_fates_remove(IN_NODE_DIRECTORY, local->node_directory, LEAVE_REMOVES, NULL);
}

/* Returns false at the first statement that fails. */
static bool
try_to_drop_extension(PGconn *own)
{
	if (!ctl_sql_try(own, CTL_SQL(hide_notices), NULL))
		return false;
	if (!ctl_sql_try(own, CTL_SQL(drop_shared_config), NULL))
		return false;
	return ctl_sql_try(own, CTL_SQL(drop_extension), NULL) != NULL;
}

/* Drops the extension on the primary, if that is possible.  Fails if the server turns out to be a standby. */
static void
drop_extension(PGconn *own)
{
	if (ctl_sql_is(ctl_sql(own, CTL_SQL(is_standby), NULL), "is_standby"))
		ctl_fail("this server was to be the primary, but is a standby", NULL, ctl_hint(HINT_PROMOTE_PLAIN_SERVER));

	/*
	 * Keep the extension if the database has logical slots.  pg_upgrade
	 * refuses a slot that has not consumed all changes, such as the removal
	 * of the extension, and the slot's consumer may be stopped by now.
	 */
	if (PQserverVersion(own) >= 170000 &&
		PQntuples(ctl_sql(own, CTL_SQL(logical_slots), NULL)) > 0)
		ctl_say("the extension stays in database \"postgres\", whose logical slots would have to consume its removal");
	else if (!try_to_drop_extension(own))
		pg_log_warning("could not drop the extension: %s", ctl_answer_error(own));
}

/*
 * Waits until the plain standby streams from the primary, or fails.  The standby first replays the WAL that it
 * has, so the deadline is extended for as long as replay advances.
 */
static void
await_stream(const Leave *leave, PGconn *own)
{
	CtlWait		wait = ctl_wait_begin(CTL_PRIMARY_LIMIT_US);

	wait.detail = "Its replay stands still, and it receives no WAL.";
	for (;;)
	{
		const PGresult *row = ctl_sql(own, CTL_SQL(stream_progress), NULL);

		if (ctl_sql_is(row, "is_streaming"))
			return;
		if (ctl_wait_observe_progress(&wait, ctl_sql_text(row, "replayed")))
			ctl_clock_pause(wait.interval_us);
		else if (!ctl_wait_for(&wait, "this server to stream from the primary"))
			ctl_fail("this server has left the cluster, but does not stream from the primary", NULL,
					 ctl_hint_with(HINT_SEE_LOG_FILE, leave->local->log_file));
	}
}

/*
 * Removes what remains of pg_leader once the server no longer loads it.  If the server is a standby, waits
 * until it streams.
 */
static void
finish_leaving(const Leave *leave)
{
	const CtlLocal *local = leave->local;
	PGconn	   *own = is_role(leave, AS_WITNESS) ? NULL : ctl_superuser_connect(local);

	remove_own_files(leave);
	if (is_role(leave, AS_PRIMARY))
		drop_extension(own);
	ctl_editor_dissolve(ctl_local_editor(local), "pg_leaderctl.*");
	ctl_plan_apply(NULL);
	ctl_file_remove(ctl_path(local->config_directory, OWN_CONFIG_FILE));
	ctl_postmaster_reload(local);
	ctl_steps_set_unfinished(NULL);

	if (is_role(leave, AS_STANDBY))
		await_stream(leave, own);
	PQfinish(own);
	if (is_role(leave, AS_PRIMARY))
		ctl_say("this server is a plain primary; other nodes receive no WAL until they have left too");
	else if (is_role(leave, AS_STANDBY))
		ctl_say("this server is a plain standby, and streams from the primary");
	else
		ctl_say("this witness is stopped; it has no data, so its directory can be deleted");
}

/* ----------
 * The command
 * ----------
 */

static void
check_node(const CtlLocal *local, const CtlEditor *editor)
{
	if (!ctl_editor_get_boolean(editor, "pg_leader.failover", false) &&
		!ctl_editor_get_boolean(editor, "pg_leader.witness", false))
		ctl_fail("pg_leader.failover is off", "Without it, pg_leader does not manage replication.",
				 ctl_hint(HINT_REMOVE_BY_HAND));
	if (local->has_copied_configuration)
		ctl_fail("the configuration of this server is a copy of another node's", NULL, NULL);
}

/* Warns that clients lose their way to this server, if it leads through something that ends with pg_leader. */
static void
warn_of_proxies(const Leave *leave)
{
	const char *lose = leave->ctl->dry_run ? "would lose" : "lose";
	bool		is_primary = is_role(leave, AS_PRIMARY);
	bool		has_endpoint = !is_role(leave, AS_WITNESS) &&
	ctl_editor_get(leave->editor, "pg_leader.http_address", "")[0] != '\0';
	bool		has_hook = is_primary && ctl_editor_get(leave->editor, "pg_leader.on_leader_change", "")[0] != '\0';

	if (has_endpoint)
		pg_log_warning("proxies that check the HTTP endpoint %s %s, as the endpoint ends with pg_leader", lose,
					   is_primary ? "the primary" : "this standby");
	if (has_hook)
		pg_log_warning("clients that depend on pg_leader.on_leader_change %s the primary, as it is no longer run",
					   lose);
	if (has_endpoint || has_hook)
		pg_log_warning_hint("%s", ctl_hint(HINT_USE_OWN_ADDRESS));
}

CtlExit
ctl_commands_leave(Ctl *ctl)
{
	CtlLocal   *local = ctl_local_find(ctl->local);
	CtlEditor  *editor = ctl_local_editor(local);
	bool		is_node = ctl_identity_node_id(local) >= 0;
	Leave		leave = {.ctl = ctl,.local = local,.editor = editor};

	leave.role = ctl_editor_get(editor, LEAVING_SETTING, NULL);
	if (!ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")))
		pg_fatal("\"%s\" is not a data directory", local->data_directory);
	ctl_changes_refuse_upgrade(local);
	if (!is_node && !leave.role)
	{
		const char *own_file = ctl_path(local->config_directory, OWN_CONFIG_FILE);
		const char *left;

		if (ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)))
			ctl_fail("this data has been part of a cluster, but the configuration does not run pg_leader", NULL,
					 ctl_hint(HINT_RESTORE_SETTINGS));

		/*
		 * Remove a pg_leader.conf that is no longer included, if a run was
		 * interrupted just before it would have removed the file.
		 */
		left = ctl_editor_has_own_file(editor) ? NULL : ctl_file_read(own_file, NULL);
		if (left && strstr(left, LEAVING_SETTING))
		{
			ctl_result_mark_changed();
			if (!ctl->dry_run)
				ctl_file_remove(own_file);
		}
		ctl_say("this server does not run pg_leader; there is nothing to do");
		return CTL_YES;
	}
	if (ctl_unpublished_read(local, NULL))
		ctl_fail("this cluster is not published", "Without pg_leader, its servers would archive and subscribe.",
				 ctl_hint(HINT_PUBLISH_OR_DISCARD));
	ctl_installation_find(local, local->version);
	if (!is_node)
	{
		CtlLocalOptions options = {.node_directory = ctl_editor_get(editor, FORMER_NODE, NULL)};

		ctl_local_examine(local, &options);
	}
	ctl_changes_prepare(local, ctl->dry_run);
	ctl_postmaster_check_stop(local);
	local->start_options = local->former_options;
	if (is_node)
	{
		check_node(local, editor);
		plan_unsharing(local, editor);
		ctl_leave_choose_role(&leave);
		warn_of_proxies(&leave);
	}
	plan_configuration(&leave, is_node);
	ctl_trial_run(local, NULL, &ctl->local->settings);
	ctl_trial_end();
	if (leave.others)
		ctl_say("%s failover: node %s stays the primary, and all other nodes become replicas",
				ctl->dry_run ? "would end" : "ending", ctl_sql_text(leave.cluster, "node_id"));
	ctl_result_mark_changed();
	if (ctl->dry_run)
	{
		ctl_say("nothing was changed; without --dry-run, this %s would leave the cluster", leave.role);
		return CTL_YES;
	}

	ctl_changes_begin(local, "leave");
	if (leave.others)
		ctl_leave_end_failover(&leave);
	restart_without_pg_leader(&leave, is_node);
	finish_leaving(&leave);
	return CTL_YES;
}
