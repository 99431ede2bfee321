/*-------------------------------------------------------------------------
 *
 * recovery.c
 *		The steps that "recover" adds for a backup that was restored for an archive recovery.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/force.h"
#include "bin/init/recovery.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/lib/word_list.h"
#include "bin/node/forked_wal.h"
#include "bin/node/found_data.h"
#include "bin/node/host_facts.h"
#include "bin/node/http_address.h"
#include "bin/node/own_settings.h"
#include "bin/node/restore_command.h"
#include "bin/node/rules.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/control_file.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/replay_progress.h"
#include "bin/server/superuser.h"
#include "common/shared_config.h"

/* How long a recovery may stand still.  An archive in cold storage can be very slow. */
#define STALL_LIMIT_US		(3600 * US_PER_S)

/* The time between two looks at its progress, and between two lines about that. */
#define LOOK_INTERVAL_US		(US_PER_S / 2)
#define PROGRESS_INTERVAL_US	(5 * US_PER_S)

#define LISTEN_SETTING		"pg_leader.listen_addresses"

void
ctl_recovery_refuse(const CtlLocal *local)
{
	CtlRecoveryStage stage = ctl_host_facts_recovery(local);

	if (stage == RECOVERY_REPLAYING || stage == RECOVERY_REPLAYED)
		ctl_fail(psprintf("\"%s\" was restored for an archive recovery", local->data_directory), NULL,
				 ctl_hint(HINT_RECOVER_BACKUP));
}

/* Returns whether the state directory has recorded the system identifier of the local data. */
static bool
has_recorded_database(const CtlSetup *setup)
{
	const char *database = ctl_file_read(ctl_path(setup->state_directory, STATE_DATABASE_NAME), NULL);

	return database && strstr(database, psprintf(" %s", ctl_control_read(setup->local).system_identifier));
}

bool
ctl_recovery_has_other_owner(const CtlSetup *setup)
{
	const char *of_state = ctl_file_read(ctl_path(setup->state_directory, STATE_DATABASE_NAME), NULL);
	const char *of_data = ctl_file_read(ctl_local_data_file(setup->local, OWNER_FILE), NULL);

	return of_state && of_data && strtou64(of_state, NULL, 10) != strtou64(of_data, NULL, 10);
}

void
ctl_recovery_refuse_other_data(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;

	/* A member writes OWNER_FILE before that record, so older data lacks it. */
	if (ctl_file_exists(ctl_path(setup->state_directory, STATE_DATABASE_NAME)) &&
		(!has_recorded_database(setup) || !ctl_file_exists(ctl_local_data_file(local, OWNER_FILE)) ||
		 ctl_recovery_has_other_owner(setup)))
		ctl_fail(psprintf("the data in \"%s\" is not from this node's cluster", local->data_directory), NULL,
				 ctl_hint(HINT_MOUNT_OR_KEEP_THAT_DATA));
}

/* ----------
 * The plan
 * ----------
 */

/*
 * Returns whether the node directory is that of a member on this host, in a cluster of the restored database.
 * A node directory that lies in the data directory comes with the backup, and may be another host's.
 */
static bool
was_member(const CtlSetup *setup, const FoundMembers *members)
{
	const CtlLocal *local = setup->local;
	int			port;

	return members->own_address && ctl_file_exists(ctl_local_node_file(local, NODE_SECRET_FILE)) &&
		has_recorded_database(setup) &&
		(ctl_address_is_local(ctl_address_split(members->own_address, &port)) ||
		 !ctl_path_within(local->data_directory, local->node_directory));
}

CtlRecovery *
ctl_recovery_begin(CtlSetup *setup, StandbyRecovery of_standby)
{
	const CtlLocal *local = setup->local;
	CtlRecovery *recovery = pg_malloc0(sizeof(CtlRecovery));
	FoundMembers members = ctl_found_members(setup->state_directory);
	CtlJoinFile *file = setup->file;
	const char *address = ctl_file_read(ctl_local_node_file(local, CREATING_FILE), NULL);

	recovery->stage = of_standby != STANDBY_NOT_RECOVERED ? RECOVERY_REPLAYING : ctl_host_facts_recovery(local);
	recovery->of_standby = of_standby;
	recovery->restore_command = ctl_restore_command_find(setup);
	recovery->aim = ctl_held_replay_aim(setup);
	recovery->end_command = ctl_editor_get(ctl_local_editor(local), "recovery_end_command", "");
	recovery->stops_at_once = strcmp(ctl_editor_get(ctl_local_editor(local), "recovery_target", ""), "immediate") == 0;
	recovery->keeps_state = was_member(setup, &members);
	if (recovery->keeps_state)
	{
		recovery->is_of_other_node =
			ctl_editor_get_integer(ctl_local_editor(local), "pg_leader.node_id", -1) != members.own_id;
		setup->node_id = members.own_id;
		file->secret = ctl_file_read(ctl_local_node_file(local, NODE_SECRET_FILE), &file->secret_length);
		address = address ? address : members.own_address;
	}

	/* A node's own join file names that node's server first. */
	if (recovery->is_of_other_node && file->servers.head)
		(void) ctl_address_split(file->servers.head->val, &setup->pg_port);
	ctl_setup_choose_address(setup, address ? address : ctl_address_of_host());
	ctl_http_choose_address(setup, NULL);
	ctl_http_move_to_host(setup);
	ctl_own_settings_plan_tags(setup->local, recovery->is_of_other_node);
	recovery->servers = ctl_former_servers_find(setup);
	return recovery;
}

/* A CtlRewriter that comments out the settings which are in the list "names". */
static const char *
drop_listed(const char *name, const char *value, void *names)
{
	return ctl_word_list_contains(name, names) ? NULL : value;
}

/*
 * Plans to remove the commands that the restore has written to postgresql.auto.conf, where they would override
 * those of the cluster.  Its restore_command stays if no other file has one, unless there is also a
 * recovery_end_command, which usually removes the files that the restore_command reads.
 */
static void
plan_commands(const CtlLocal *local)
{
	static const char *commands[] = {"restore_command", "recovery_end_command", NULL};
	const char *path = ctl_local_data_file(local, "postgresql.auto.conf");
	const char *text = ctl_plan_read(path, NULL);
	bool		has_end_command = ctl_editor_get(ctl_local_editor(local), "recovery_end_command", "")[0] != '\0';

	if (!text)
		return;
	ctl_plan_write(path, ctl_editor_rewrite(text, drop_listed, commands));
	if (!has_end_command && !ctl_editor_get(ctl_local_editor(local), "restore_command", NULL))
		ctl_plan_write(path, text);
}

void
ctl_recovery_plan_settings(const CtlSetup *setup, const CtlRecovery *recovery)
{
	const char *shared = ctl_file_read(ctl_local_data_file(setup->local, SHARED_CONFIG_FILE), NULL);
	CtlEditor  *editor = ctl_local_editor(setup->local);
	const char *listening = ctl_editor_get(editor, LISTEN_SETTING, "");
	int			port;

	if (shared)
		ctl_editor_share(editor, shared);
	if (listening[0] != '\0' && strcmp(listening, "*") != 0 &&
		!ctl_address_is_local(ctl_address_split(listening, &port)))
		ctl_editor_unset(editor, LISTEN_SETTING);
	ctl_editor_save(editor);
	plan_commands(setup->local);
}

/* ----------
 * The recovery
 * ----------
 */

/*
 * Returns a copy of the local server's description with which the server is started for its recovery.  The
 * settings are options, so that none outlasts this start.  A systemd unit takes no options, and is not used.
 */
static CtlLocal
describe_private_start(const CtlSetup *setup, const CtlRecovery *recovery)
{
	static const char *const fixed[] = {
		"--pg_leader.node_id=-1", "--recovery_target_action=promote", "--recovery_min_apply_delay=0", "--ssl=off",

		/*
		 * A hot standby would pause if one of its limits, such as
		 * max_connections, were lower than in the WAL.
		 */
		"--hot_standby=off",

		/* Subscriptions must not consume their publishers' slots yet. */
		"--max_logical_replication_workers=0",

		/* The archive may be that of a cluster which still runs. */
		"--archive_cleanup_command=", "--recovery_end_command=",

		/* A failure is reported with the end of the log file. */
		"--logging_collector=off", "--log_destination=stderr",

		/* These show progress, also while the data directory is synced. */
		"--update_process_title=on", "--log_startup_progress_interval=1s"
	};
	CtlLocal	local = *setup->local;
	const CtlEditor *planned = ctl_local_editor(&local);
	SimpleStringList options = {0};
	long		prepared = ctl_control_read(&local).max_prepared_transactions;

	simple_string_list_append(&options, psprintf("--max_prepared_transactions=%ld",
												 Max(prepared,
													 ctl_editor_get_integer(planned, "max_prepared_transactions", 0))));

	/*
	 * The checkpoints must leave the WAL that other standbys lack, and any
	 * that is not archived, which an archive recovery would not spare.
	 */
	simple_string_list_append(&options,
							  psprintf("--wal_keep_size=%s", ctl_editor_get(planned, "wal_keep_size", "1GB")));
	for (const SimpleStringListCell *cell = setup->options->settings.head; cell; cell = cell->next)
		simple_string_list_append(&options, psprintf("--%s", cell->val));
	for (size_t i = 0; i < lengthof(fixed); i++)
		simple_string_list_append(&options, fixed[i]);
	simple_string_list_append(&options, psprintf("--recovery_target_timeline=%s", recovery->aim.timeline));

	/*
	 * PostgreSQL demands this command, even if all WAL is in pg_wal.  A
	 * standby is no longer known as such once its signal file is gone.
	 */
	if (recovery->restore_command[0] != '\0')
		simple_string_list_append(&options, psprintf("--restore_command=%s", recovery->restore_command));
	else if (recovery->of_standby != STANDBY_NOT_RECOVERED || ctl_setup_given(setup, "restore_command") ||
			 !ctl_file_exists(ctl_local_data_file(&local, "recovery.signal")))
		simple_string_list_append(&options, "--restore_command=false");

	/*
	 * A private server has no archive_command, so with archive_mode it keeps
	 * the WAL of its new timeline until the cluster archives it.
	 */
	simple_string_list_append(&options, ctl_setup_archives(planned) ? "--archive_mode=on" : "--archive_mode=off");
	if (!local.cluster)
	{
		simple_string_list_append(&options, psprintf("--port=%d", setup->pg_port));
		simple_string_list_append(&options,
								  psprintf("--unix_socket_directories=%s",
										   ctl_editor_get(planned, "unix_socket_directories", DEFAULT_PGSOCKET_DIR)));
	}
	local.start_options = options;
	local.is_private = true;
	local.is_outside_cluster = true;
	local.unit = NULL;
	return local;
}

/*
 * PostgreSQL notices that it has reached target "immediate" only at a further record, and fails if there is none.  So
 * let a stopped server that has none in pg_wal recover to the end of that.  It still needs the archive's history files,
 * in order to choose a new timeline.
 */
static void
end_with_own_wal(CtlLocal *started, const CtlRecovery *recovery)
{
	CtlControl	control = ctl_control_read(started);

	if (!ctl_forked_wal_ending(started, &control).is_replayed)
		return;
	simple_string_list_append(&started->start_options, "--recovery_target=");
	simple_string_list_append(&started->start_options,
							  psprintf("--restore_command=case %%f in *.history) ;; *) exit 1;; esac; %s",
									   recovery->restore_command[0] != '\0' ? recovery->restore_command : "false"));
}

/*
 * Returns whether pg_ctl can start the server of a Debian cluster for its recovery.  pg_ctlcluster would add two
 * seconds to the outage, as it probes a server three times.  But it also makes directories, which are there only if
 * the server is running, and sets the variables of the file "environment", which a restore_command may need.
 */
static bool
can_start_directly(const CtlLocal *local, const CtlRecovery *recovery)
{
	char	   *lines = ctl_file_read(ctl_path(local->config_directory, "environment"), NULL);

	for (const char *line; (line = strsep(&lines, "\n")) != NULL;)
	{
		if (!strchr("#", line[strspn(line, " \t")]))
			return false;
	}
	return recovery->of_standby != STANDBY_NOT_RECOVERED && ctl_postmaster_is_running(local);
}

/* Renews the wait if the recovery has advanced, and returns the segment that it is at. */
static const char *
observe_replay(const CtlLocal *local, CtlWait *wait)
{
	ReplayProgress progress = ctl_replay_progress_read(local);

	/* A standby that lacks WAL reads its last page again and again. */
	if (progress.segment[0] != '\0' && ctl_file_exists(ctl_local_data_file(local, "standby.signal")))
		progress.traffic = "";
	(void) ctl_wait_observe_progress(wait, psprintf("%s%s", progress.segment, progress.traffic));
	return progress.segment;
}

void
ctl_recovery_await(const CtlLocal *local)
{
	/* A timeout of 0 would leave no time in which progress could be seen. */
	CtlWait		wait = ctl_wait_limit_us(STALL_LIMIT_US) > 0 ? ctl_wait_begin(STALL_LIMIT_US) :
	ctl_wait_begin_fixed(PROGRESS_INTERVAL_US);
	CtlWait		next_look = ctl_wait_begin_fixed(LOOK_INTERVAL_US);
	CtlWait		next_line = ctl_wait_begin_fixed(PROGRESS_INTERVAL_US);
	const char *segment = observe_replay(local, &wait);
	const char *said = "";
	bool		is_stalled = false;

	while (ctl_postmaster_is_starting(local))
	{
		if (is_stalled)
		{
			wait.detail = segment[0] != '\0' ? psprintf("It stands at WAL segment %s.", segment) :
				"It has read no WAL yet.";
			ctl_wait_give_up(&wait, "the recovery to go on");
			ctl_fail("the recovery makes no progress", psprintf("%s  The server is left running.", wait.detail),
					 ctl_hint_with(HINT_SEE_LOG_FILE, local->log_file));
		}
		(void) ctl_wait_for(&wait, NULL);
		if (!ctl_wait_is_over(&wait) && !ctl_wait_is_over(&next_look))
			continue;
		ctl_wait_renew(&next_look);
		segment = observe_replay(local, &wait);
		is_stalled = ctl_wait_is_over(&wait);
		if (segment[0] != '\0' && strcmp(segment, said) != 0 && ctl_wait_is_over(&next_line))
		{
			said = segment;
			ctl_say("replaying WAL segment %s", said);
			ctl_wait_renew(&next_line);
		}
	}
}

/* Says where the recovery has ended.  The server no longer knows that if it has done so in an interrupted run. */
static void
report_end(const CtlLocal *local, PGconn *connection, bool is_repeated)
{
	const PGresult *end = ctl_sql(connection, CTL_SQL(last_replayed_commit), NULL);
	const char *lsn = ctl_sql_text(end, "lsn");
	const char *last = ctl_sql_text(end, "last");

	if (last[0] != '\0')
		ctl_say("the recovery has ended at %s, with the transaction of %s", lsn, last);
	else if (is_repeated)
		ctl_say("the recovery has ended; \"%s\" has its position and its last transaction", local->log_file);
	else
		ctl_say("the recovery has ended%s%s", lsn[0] != '\0' ? " at " : "", lsn);
}

/* A plain primary must not be rolled forward from an archive, nor must data whose recovery has ended. */
static bool
has_wal_to_replay(const CtlLocal *local, bool is_repeated)
{
	if (ctl_local_is_standby(local) || ctl_file_exists(ctl_local_data_file(local, "recovery.signal")) ||
		ctl_file_exists(ctl_local_data_file(local, "backup_label")))
		return true;
	return !is_repeated && ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE));
}

PGconn *
ctl_recovery_replay(const CtlSetup *setup, const CtlRecovery *recovery)
{
	const CtlLocal *local = setup->local;
	const char *signal_file = ctl_local_data_file(local, "recovery.signal");
	const char *record = ctl_file_read(ctl_local_data_file(local, RECOVERY_FILE), NULL);
	bool		is_repeated = record && record[0] == '\0';
	CtlLocal	started = describe_private_start(setup, recovery);
	PGconn	   *connection;
	const char *state;

	if (local->cluster && can_start_directly(local, recovery))
		started.cluster = NULL;
	ctl_steps_set_unfinished(recovery->of_standby == STANDBY_TO_END ?
							 "The server is no longer a standby.  Run the command again to go on.\n" :
							 recovery->of_standby == STANDBY_TO_TARGET ?
							 "The server is no longer a standby.  Run the command again to go on, if need be with\n"
							 "another target, which cannot lie before what has been replayed.\n" :
							 "The recovery has archived nothing, and the former cluster can still be started.\n"
							 "Run the command again to go on.  For another target, first restore the backup again.\n");

	/* The server of an interrupted run may end the recovery at any moment. */
	if (is_repeated)
		ctl_postmaster_keep_stopped(local);
	if (recovery->of_standby != STANDBY_NOT_RECOVERED && has_wal_to_replay(local, is_repeated))
		ctl_held_replay_request_recovery(local, recovery->of_standby);
	ctl_file_write(ctl_local_data_file(local, RECOVERY_FILE), "");
	ctl_postmaster_keep_stopped(local);
	state = ctl_control_read(local).state;
	if (ctl_rules_lacks_signal(ctl_file_exists(signal_file), state))
		ctl_file_write(signal_file, "");

	/* A backup of a standby has this file, with which recovery never ends. */
	ctl_file_remove(ctl_local_data_file(local, "standby.signal"));
	ctl_local_remove_guard(local);
	if (recovery->stops_at_once)
		end_with_own_wal(&started, recovery);

	ctl_say("recovering the %s", recovery->of_standby == STANDBY_TO_END ? "standby to the end of its WAL" :
			recovery->of_standby == STANDBY_TO_TARGET ? "standby to its target" : "database from the archive");
	ctl_postmaster_start(&started);
	ctl_recovery_await(&started);
	ctl_postmaster_check_running(&started);
	connection = ctl_superuser_connect(&started);
	report_end(local, connection, is_repeated);
	if (recovery->end_command[0] != '\0')
		ctl_say("recovery_end_command was not run, as it may change the archive: %s", recovery->end_command);
	return connection;
}

/*
 * Drops the names of the former nodes, except that of the node with the ID "kept".  The nodes that join may get
 * each other's IDs, and would find their names taken.
 */
static void
drop_names(PGconn *connection, int kept)
{
	const PGresult *drops = ctl_sql(connection, CTL_SQL(stale_names), psprintf("node_%d", kept), NULL);

	if (ctl_sql_text(drops, "list")[0] != '\0')
		ctl_sql(connection, ctl_statement_fill(CTL_SQL(drop_names), ctl_sql_text(drops, "list"), NULL), NULL);
}

/*
 * Takes the shared settings as they were at the target, which may be newer than the backup's file, and plans
 * the node's configuration again with them.
 */
static void
renew_shared_settings(CtlSetup *setup, const CtlRecovery *recovery)
{
	const char *shared = ctl_force_shared_settings(setup->local);
	CtlEditor  *editor;

	if (!shared)
		return;
	ctl_file_write(ctl_local_data_file(setup->local, SHARED_CONFIG_FILE), shared);
	ctl_recovery_plan_settings(setup, recovery);
	ctl_http_choose_address(setup, NULL);
	ctl_http_move_to_host(setup);
	editor = ctl_local_editor(setup->local);
	ctl_setup_configure(setup, editor);
	ctl_editor_save(editor);
}

/*
 * PostgreSQL names the timeline at which a recovery has aimed as the parent of the new one, even if the recovery has
 * ended before that began.  The history would claim the WAL up to that fork, so that neither a former node nor
 * pg_rewind would see that it has been given up.
 */
static void
correct_history(const CtlLocal *local)
{
	const char *name = psprintf("%08X.history", ctl_control_read(local).checkpoint_timeline);
	const char *path = ctl_local_data_file(local, psprintf("pg_wal/%s", name));
	const char *history = ctl_file_read(path, NULL);
	const char *reached = history ? ctl_rules_reached_history(history) : NULL;

	/* A plain primary keeps its timeline, whose history may be archived. */
	if (reached && !ctl_file_exists(ctl_local_data_file(local, psprintf("pg_wal/archive_status/%s.done", name))))
		ctl_file_write(path, reached);
}

void
ctl_recovery_end(CtlSetup *setup, CtlRecovery *recovery, PGconn *connection)
{
	const CtlLocal *local = setup->local;

	drop_names(connection, recovery->keeps_state ? setup->node_id : -1);
	renew_shared_settings(setup, recovery);
	PQfinish(connection);
	ctl_postmaster_keep_stopped(local);
	correct_history(local);

	/*
	 * The recovery may have taken hours.  A node that keeps its state must
	 * not start among the former ones.
	 */
	(void) ctl_former_servers_check(setup, &recovery->servers);

	/*
	 * Remove pg_leader's records of the data and of the archive, which are as
	 * old as the backup.  The server would take all WAL since for a gap in
	 * the archive.  Without them, it goes by PostgreSQL's own status files,
	 * as on any primary that becomes a node.
	 */
	Assert(ctl_postmaster_is_kept_stopped());
	ctl_file_remove(ctl_local_data_file(local, ARCHIVED_FILE));
	ctl_file_remove(ctl_local_data_file(local, TIMELINE_FILE));
	ctl_file_write(ctl_local_data_file(local, RECOVERY_FILE),
				   psprintf("%u\n", ctl_control_read(local).checkpoint_timeline));
}
