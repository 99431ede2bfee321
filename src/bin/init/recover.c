/*-------------------------------------------------------------------------
 *
 * recover.c
 *		Makes a new cluster from a copy that has to replay its WAL first.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "access/transam.h"
#include "bin/init/creation.h"
#include "bin/init/force.h"
#include "bin/init/plain_server.h"
#include "bin/init/publish.h"
#include "bin/init/recover.h"
#include "bin/init/recovery.h"
#include "bin/init/standby_source.h"
#include "bin/init/sync_commits.h"
#include "bin/lib/address.h"
#include "bin/lib/directory.h"
#include "bin/lib/path.h"
#include "bin/lib/presence.h"
#include "bin/lib/steps.h"
#include "bin/node/forked_wal.h"
#include "bin/node/found_data.h"
#include "bin/node/held_replay.h"
#include "bin/node/host_facts.h"
#include "bin/node/new_data.h"
#include "bin/node/patroni.h"
#include "bin/node/restore_command.h"
#include "bin/node/setup.h"
#include "bin/node/udp_check.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/changes.h"
#include "bin/server/container.h"
#include "bin/server/control_file.h"
#include "bin/server/identity.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "common/timeline_history.h"

/*
 * Fails at the init fork of any unlogged relation.  "depth" is the number of directory levels between "directory" and
 * the files of the databases.
 */
static void
refuse_unlogged_files(const char *directory, int depth)
{
	for (char **name = ctl_directory_list_in_reach(directory); *name; name++)
	{
		if (depth > 0)
			refuse_unlogged_files(ctl_path(directory, *name), depth - 1);
		else if (strcmp(*name + strspn(*name, "0123456789"), "_init") == 0)
			ctl_fail(psprintf("the server has unlogged relations, such as that of file \"%s/%s\"", directory, *name),
					 "This data has to replay WAL without pg_leader, which empties them.",
					 ctl_hint(HINT_KEEP_OR_DISCARD_UNLOGGED));
	}
}

/*
 * Fails if a recovery would empty unlogged relations, unless --discard-unlogged was given.  Only the data of a primary
 * that has stopped cleanly has their contents, also while a node keeps these for its promotion.
 */
static void
check_unlogged(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;

	if (setup->options->discard_unlogged ||
		(strcmp(ctl_control_read(local).state, "shut down") != 0 &&
		 !ctl_file_exists(ctl_local_data_file(local, KEPT_UNLOGGED_FILE))))
		return;
	refuse_unlogged_files(ctl_local_data_file(local, "base"), 1);
	refuse_unlogged_files(ctl_local_data_file(local, "pg_tblspc"), 3);
}

/* Does for a standby that is to be recovered what force_server() does for one that is forced as it is. */
static void
plan_standby(const CtlSetup *setup, StandbyRecovery how, CtlFormerServers *servers)
{
	CtlLocal   *local = setup->local;
	bool		is_untouched = ctl_host_facts_recovery(local) == RECOVERY_NONE;
	CtlEditor  *editor = ctl_local_editor(local);
	PGconn	   *connection = NULL;

	if ((ctl_identity_node_id(local) < 0 || !ctl_postmaster_is_running(local)) &&
		!ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)))
	{
		int			udp_socket = ctl_address_bind(setup->host, setup->udp_port, true);
		CtlWait		listening = ctl_udp_check_begin_listening();

		ctl_udp_check_unaddressed(setup, udp_socket, &listening);
		close(udp_socket);
	}
	if (is_untouched && ctl_postmaster_is_running(local) && !ctl_postmaster_is_starting(local))
		connection = ctl_superuser_connect(local);
	ctl_standby_source_plan(setup, servers, connection);
	if (is_untouched && how == STANDBY_TO_END && ctl_identity_node_id(local) < 0 && !servers->awaits_source)
	{
		const CtlControl control = ctl_control_read(local);
		WalEnding	ending = ctl_forked_wal_ending(local, &control);

		ctl_restore_command_check_timeline(setup, ending.timeline, ending.end);
	}
	if (connection)
		ctl_setup_keep_command_line(local, editor, connection);
	if (is_untouched && how == STANDBY_TO_END)
		check_unlogged(setup);
	ctl_patroni_configure(local, editor);
	ctl_editor_save(editor);
	if (connection)
		ctl_plain_server_examine(setup, connection);
	PQfinish(connection);
	ctl_patroni_start_at_boot(local);
}

/*
 * Does a node's configuration meet data that no cluster has accepted, such as a copy from before the setup?  That may
 * lack the extension, which a node without a cluster cannot create, as it accepts no writes.  A recovery can.
 */
static bool
is_plain_data_of_node(const CtlLocal *local)
{
	const HostFacts facts = ctl_host_facts_read(local, HOST_LOOK_AT_FILES);
	bool		is_from_command = facts.is_fresh || facts.is_joining;

	return facts.is_configured && facts.has_failover && !is_from_command &&
		!ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)) &&
		!ctl_file_exists(ctl_local_data_file(local, "backup_label"));
}

static bool
will_read_archive(const CtlLocal *local, const CtlRecovery *recovery)
{
	/* The archive has nothing that a source which still streams lacks. */
	if (recovery->restore_command[0] == '\0' || recovery->servers.awaits_source)
		return false;
	if (ctl_local_is_standby(local) || ctl_file_exists(ctl_local_data_file(local, "recovery.signal")))
		return true;
	return recovery->of_standby != STANDBY_NOT_RECOVERED && !is_plain_data_of_node(local);
}

void
ctl_recover_by_replay(CtlSetup *setup, StandbyRecovery of_standby, bool has_new_password)
{
	CtlLocal   *local = setup->local;
	CtlRecovery *recovery = ctl_recovery_begin(setup, of_standby);
	bool		is_plain = ctl_host_facts_recovery(local) == RECOVERY_NONE && ctl_identity_node_id(local) < 0;
	bool		is_node = ctl_publish_is_obeyed(local);
	bool		is_move;
	const char *silent;
	CtlEditor  *editor;
	PGconn	   *connection;

	if (!ctl_postmaster_is_running(local))
		close(ctl_address_bind(setup->host, setup->udp_port, true));
	if (ctl_container_ends_with_server(local->node_directory, ctl_postmaster_pid(local)))
		ctl_fail("cannot stop the server of a container", "This data has to be recovered without pg_leader first.",
				 ctl_hint(HINT_RECOVER_IN_IDLE_CONTAINER));
	ctl_patroni_check_gone(local, NULL);
	if (of_standby != STANDBY_NOT_RECOVERED)
		plan_standby(setup, of_standby, &recovery->servers);
	ctl_recovery_plan_settings(setup, recovery);

	/* The join file must not lead a new node to the former cluster. */
	setup->file->servers.head = setup->file->servers.tail = NULL;
	editor = ctl_local_editor(local);
	ctl_setup_configure(setup, editor);
	ctl_creation_plan_files(setup, editor, recovery->keeps_state);
	silent = ctl_former_servers_check(setup, &recovery->servers);
	if (of_standby != STANDBY_NOT_RECOVERED)
	{
		if (is_plain && of_standby == STANDBY_TO_END && !recovery->servers.awaits_source)
			ctl_standby_source_say_loss(local);
		ctl_force_confirm_standby(setup);
	}
	else
		ctl_force_confirm_backup(setup, silent);
	ctl_setup_verify(setup, NULL);

	if (will_read_archive(local, recovery))
		recovery->restore_command = ctl_restore_command_prepare(local, recovery->restore_command, &recovery->aim);
	if (setup->ctl->dry_run)
	{
		ctl_say("nothing was changed; without --dry-run, the command would recover the database, "
				"and make a new cluster from it");
		return;
	}
	is_move = recovery->servers.awaits_source;
	if (is_move)
		ctl_standby_source_await(setup, &recovery->servers, of_standby == STANDBY_TO_END);
	if (of_standby == STANDBY_TO_TARGET && ctl_postmaster_is_running(local))
		ctl_held_replay_check_again(local);

	/* A recovery cannot be undone, so this is the point of no return. */
	ctl_changes_begin(local, "recover");
	ctl_publish_withhold(setup, &recovery->servers, is_node);
	ctl_steps_keep();
	if (recovery->stage == RECOVERY_REPLAYING)
	{
		connection = ctl_recovery_replay(setup, recovery);
		ctl_plain_server_create_extension(setup, connection, true);
		ctl_recovery_end(setup, recovery, connection);
	}
	ctl_postmaster_keep_stopped(local);
	if (local->cluster && is_move && !recovery->keeps_state)
	{
		local->while_starting = ctl_creation_create_cluster_early;
		local->while_starting_argument = setup;
	}
	ctl_creation_make_node(setup, NULL, recovery->keeps_state);
	local->while_starting = NULL;
	connection = ctl_setup_await_node(setup);
	if (!ctl_sql_is(ctl_sql(connection, CTL_SQL(own_standing), NULL), "is_alone"))
	{
		(void) ctl_former_servers_check(setup, &recovery->servers);
		ctl_creation_create_cluster(setup, connection, PQntuples(ctl_sql(connection, CTL_SQL(any_member), NULL)) > 0);
	}
	connection = ctl_setup_await(setup, false, "accept writes", ctl_setup_is_primary, NULL);
	ctl_creation_end(local);
	ctl_sync_commits_forget(setup);
	ctl_creation_finish(setup, connection, has_new_password, true);
	if (!recovery->keeps_state)
		ctl_publish_name_former_servers(setup, &recovery->servers);
}

bool
ctl_recover_is_standby_without_extension(const CtlSetup *setup)
{
	PGconn	   *connection = ctl_superuser_connect(setup->local);
	bool		is_so = !ctl_sql_is(ctl_sql(connection, CTL_SQL(has_recent_extension), NULL), "is_there") &&
	ctl_sql_is(ctl_sql(connection, CTL_SQL(is_standby), NULL), "is_standby");

	PQfinish(connection);
	return is_so;
}

/* Is the data as initdb has left it, like that which a package has made beneath the mount point of a missing volume? */
static bool
is_unused(const CtlLocal *local)
{
	const CtlControl control = ctl_control_read(local);

	/* After a crash, a node's start changes the state without a checkpoint. */
	return control.next_oid <= FirstNormalObjectId && strcmp(control.state, "in production") != 0 &&
		ctl_forked_wal_ending(local, &control).last_transaction_us == 0;
}

/* Is the data that of a plain primary, and not the new database of an interrupted creation? */
static bool
is_found_database(const CtlLocal *local)
{
	return ctl_found_is_plain_primary(local) && !ctl_new_data_is_fresh(local);
}

static bool
say_if_behind(bool is_behind)
{
	if (is_behind)
		ctl_say("the archive goes on after the end of this WAL");
	return is_behind;
}

/* A copy of a node's files has no label, but is known by the lack of the secret. */
static bool
is_restored_backup(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;

	if (ctl_file_exists(ctl_local_data_file(local, "backup_label")))
		return true;
	return ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)) && ctl_identity_node_id(local) >= 0 &&
		!setup->file->secret && !ctl_postmaster_is_running(local);
}

/* Returns whether the data needs WAL that it does not have, or could get more from the archive. */
static bool
lacks_wal(const CtlSetup *setup)
{
	const CtlControl control = ctl_control_read(setup->local);
	WalEnding	ending = ctl_forked_wal_ending(setup->local, &control);

	return ending.end == control.checkpoint ||
		say_if_behind(ctl_restore_command_has_more(setup, ending.timeline, ending.end));
}

bool
ctl_recover_is_behind_archive(const CtlSetup *setup, PGconn *connection)
{
	const PGresult *node = ctl_sql(connection, CTL_SQL(wal_position), NULL);
	const char *lsn = ctl_sql_text(node, "lsn");
	uint64		end;

	return history_take_lsn(&lsn, &end) &&
		say_if_behind(ctl_restore_command_has_more(setup, ctl_sql_integer(node, "timeline"), end));
}

StandbyRecovery
ctl_recover_choose_replay(const CtlSetup *setup, CtlRecoveryStage stage, bool is_set_up)
{
	const CtlLocal *local = setup->local;
	StandbyRecovery how = ctl_held_replay_check_force(setup);
	bool		is_of_node;

	if (stage != RECOVERY_NONE || how != STANDBY_NOT_RECOVERED)
		return how;

	/*
	 * A node's recovery does not read the archive, and would wait forever for
	 * the WAL of a backup.  One that is set up would also archive at once.
	 */
	if (is_restored_backup(setup) && (lacks_wal(setup) || is_set_up))
	{
		ctl_held_replay_check_again(local);
		return ctl_held_replay_has_target(local) ? STANDBY_TO_TARGET : STANDBY_TO_END;
	}
	if (ctl_held_replay_has_target(local))
	{
		pg_log_warning("the recovery target in the configuration is ignored");
		pg_log_warning_detail("There is no file recovery.signal, so all WAL in pg_wal is replayed.");
	}
	is_of_node = is_plain_data_of_node(local);
	if ((is_of_node && is_unused(local)) ||
		((is_of_node || is_found_database(local)) && ctl_found_is_unused(local)))
		ctl_fail(psprintf("the database in \"%s\" has never been used", local->data_directory), NULL,
				 ctl_hint(HINT_MOUNT_OR_RESTORE));
	return is_of_node ? STANDBY_TO_END : how;
}
