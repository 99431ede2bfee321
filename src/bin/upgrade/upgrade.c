/*-------------------------------------------------------------------------
 *
 * upgrade.c
 *		"pg_leaderctl upgrade": the order of a node's steps, forward and back.
 *
 * commands.h describes the design.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/clock.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/changes.h"
#include "bin/server/container.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/postmaster.h"
#include "bin/upgrade/commands.h"
#include "bin/upgrade/upgrade.h"

/* How long a node that is done waits for the others, before it keeps the kit for them. */
#define STRAGGLERS_US	(10 * US_PER_S)

#define BOTH_WAYS \
"Run \"pg_leaderctl upgrade\" again to finish, or \"pg_leaderctl upgrade --undo\" on each host to keep the old version."

/* ----------
 * Beginning
 * ----------
 */

/* Fails unless this program may work on the server. */
static void
verify_admission(const Upgrade *upgrade)
{
	const CtlLocal *local = upgrade->local;
	const UpgradeRecord *record = &upgrade->record;
	bool		has_failover = ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.failover", false);
	bool		is_node = ctl_identity_node_id(local) >= 0 && (upgrade->is_witness || has_failover);
	UpgradeAdmission admission = ctl_upgrade_rules_admit(record, is_node, local->version);

	if (admission == UPGRADE_OTHER_IS_UNFINISHED)
		ctl_fail(psprintf("an upgrade of this node to PostgreSQL " INT64_FORMAT " is unfinished", record->new_version),
				 NULL, ctl_hint(HINT_USE_THAT_VERSION));
	if (record->phase == UPGRADE_NONE && !ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")))
		pg_fatal("\"%s\" is not a data directory", local->data_directory);
	if (admission == UPGRADE_NOT_A_NODE)
		ctl_fail(psprintf("the server in \"%s\" is not a node with pg_leader.failover", local->data_directory), NULL,
				 ctl_hint(HINT_USE_PG_UPGRADE));
	if (admission != UPGRADE_ADMITTED)
		ctl_fail(psprintf("this node has PostgreSQL %d, and this pg_leaderctl is for %d", local->version, NEW_VERSION),
				 NULL, ctl_hint(HINT_USE_NEW_VERSION));
}

/* Finds the server and the programs of both versions, and reads how far an earlier run has come. */
static Upgrade *
find_node(const Ctl *ctl)
{
	Upgrade    *upgrade = pg_malloc0(sizeof(Upgrade));
	UpgradeRecord *record = &upgrade->record;
	CtlLocal   *local;

	upgrade->ctl = ctl;
	upgrade->hold = -1;
	ctl_upgrade_debian_find(upgrade);
	local = upgrade->local;
	upgrade->is_witness = ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.witness", false);
	verify_admission(upgrade);
	upgrade->is_supervised = ctl_container_is_supervised(local->node_directory);
	upgrade->new_programs.cluster = local->cluster;
	ctl_installation_find(&upgrade->new_programs, NEW_VERSION);
	if (record->phase == UPGRADE_NONE)
	{
		ctl_installation_find_last_used(local);
		record->old_version = local->version;
		record->new_version = NEW_VERSION;
		record->old_programs = local->bin_directory;
	}
	ctl_upgrade_exchange_examine(upgrade);
	ctl_changes_prepare(local, ctl->dry_run);

	/* Only a running server shows its log file and its options. */
	if (record->phase == UPGRADE_NONE || ctl_postmaster_is_running(local))
	{
		record->log_file = local->log_file;
		if (!local->cluster)
			record->options = local->former_options;
	}
	if (!local->cluster)
		local->log_file = pg_strdup(record->log_file);
	local->start_options = record->options;

	/* A silent node must not hold up the survey of the others for long. */
	ctl_answer_set_timeout(0);
	return upgrade;
}

/*
 * Removes the work directory, the record first.  With "keeps_rest", only the record is removed.  That is for a kit
 * which is still needed, and for files that were not to be removed with their version.
 */
static void
remove_work_directory(Upgrade *upgrade, bool keeps_rest)
{
	const char *directory = ctl_local_data_file(upgrade->local, UPGRADE_DIRECTORY);

	/* Between these phases, the record is needed to finish or to undo. */
	Assert(upgrade->record.phase <= UPGRADE_PREPARING || upgrade->record.phase == UPGRADE_FINAL);
	if (ctl_upgrade_is_sealed(upgrade->local))
		ctl_fail(psprintf("cannot remove directory \"%s\"", directory), "It has the database's directory \"global\".",
				 ctl_hint(HINT_MOVE_INTO_DATA));
	(void) ctl_upgrade_private_discard(upgrade);
	ctl_file_remove(ctl_local_data_file(upgrade->local, UPGRADE_RECORD_FILE));
	upgrade->record.phase = UPGRADE_NONE;
	if (!keeps_rest)
		(void) ctl_upgrade_discard(ctl_path_parent(directory));
}

/* Returns whether a member's server says that the cluster is paused, or gives no answer. */
static bool
may_be_paused(const UpgradeMember *member)
{
	PGresult   *row = ctl_sql_try(member->connection, "SELECT NOT paused AS is_unpaused FROM pg_leader_status", NULL);
	bool		is_unpaused = ctl_sql_is(row, "is_unpaused");

	PQclear(row);
	return !is_unpaused;
}

/* ----------
 * The way back
 * ----------
 */

static void
refuse_undo(void)
{
	ctl_fail(psprintf("cannot undo the upgrade, because PostgreSQL %d has elected a primary", NEW_VERSION), NULL,
			 ctl_hint(HINT_FINISH_UPGRADE));
}

/*
 * Ends the pause once the old version has its primary again.  Only the former primary can be elected during the
 * pause, and only by a majority.  If those are not back yet, the command of a later host ends the pause.
 */
static void
resume_old_version(Upgrade *upgrade)
{
	CtlWait		wait = ctl_upgrade_begin_wait();
	CtlWait		hearing;
	const UpgradeMember *primary;

	ctl_upgrade_survey(upgrade);
	for (hearing = ctl_wait_begin_optional(STRAGGLERS_US);; ctl_upgrade_survey(upgrade))
	{
		bool		is_unclear = false;

		primary = ctl_upgrade_primary(upgrade, (int) upgrade->record.old_version);
		if (primary)
			break;
		if (ctl_upgrade_primary(upgrade, NEW_VERSION))
			return;

		/* The port of a node is not known before it has been heard. */
		for (const UpgradeMember *member = upgrade->members; member; member = member->next)
			is_unclear |= member != upgrade->self && member->port == 0;
		if (!ctl_upgrade_rules_can_elect_old(upgrade) && (!is_unclear || ctl_wait_is_over(&hearing)))
		{
			if (may_be_paused(upgrade->self))
				ctl_say("the cluster stays paused until \"pg_leaderctl upgrade --undo\" has run on the other hosts, "
						"or until \"pg_leaderctl resume\"");
			return;
		}
		ctl_upgrade_wait(upgrade, &wait, "the old version to elect a primary", ctl_hint(HINT_SEE_LIST));
	}
	if (may_be_paused(primary))
		ctl_upgrade_resume(upgrade, primary);
}

/*
 * Returns whether the new version, whose database is in place, may have written to the files that it shares with
 * the old one.  A witness takes writes without a new timeline, so there each start counts.
 */
static bool
may_have_written(const Upgrade *upgrade)
{
	Assert(upgrade->record.phase >= UPGRADE_MOVING);
	if (upgrade->is_witness)
		return ctl_file_exists(ctl_local_data_file(upgrade->local, "postmaster.opts"));
	return ctl_upgrade_has_later_timeline(upgrade);
}

/*
 * Returns the node to the old version from any phase, or fails if the new version has written to the shared files.
 * The disk may be full, so what is no longer needed is removed before the server starts.
 */
static void
return_to_old_version(void *argument)
{
	Upgrade    *upgrade = argument;
	bool		is_removed;

	upgrade->greets = false;
	(void) ctl_upgrade_private_discard(upgrade);
	ctl_upgrade_exchange_examine(upgrade);
	if (upgrade->record.phase > UPGRADE_PREPARING)
	{
		ctl_upgrade_stop_server(upgrade);
		if (upgrade->record.phase >= UPGRADE_MOVING && may_have_written(upgrade))
		{
			ctl_upgrade_exchange(upgrade);
			ctl_upgrade_start_server(upgrade);
			refuse_undo();
		}
		ctl_upgrade_exchange_back(upgrade);
	}
	is_removed = ctl_upgrade_remove_new(upgrade);
	ctl_upgrade_start_server(upgrade);
	if (upgrade->record.resumes)
		resume_old_version(upgrade);
	remove_work_directory(upgrade, !is_removed);
}

/* Carries out option --undo. */
static CtlExit
undo_upgrade(Upgrade *upgrade)
{
	UpgradePhase phase = (UpgradePhase) upgrade->record.phase;
	bool		awaits_election = phase >= UPGRADE_MOVING && phase < UPGRADE_FINAL;

	if (awaits_election && !upgrade->is_witness && ctl_postmaster_is_running(upgrade->local))
		ctl_upgrade_survey(upgrade);
	if (!ctl_upgrade_rules_may_undo(phase, upgrade->local->version, ctl_upgrade_primary(upgrade, NEW_VERSION) != NULL))
		refuse_undo();
	if (phase != UPGRADE_NONE ||
		ctl_file_exists(ctl_path_parent(ctl_local_data_file(upgrade->local, UPGRADE_DIRECTORY))))
		ctl_result_mark_changed();
	if (upgrade->ctl->dry_run)
	{
		ctl_say("nothing was changed; without --dry-run, this node would keep PostgreSQL " INT64_FORMAT,
				upgrade->record.old_version);
		return CTL_YES;
	}
	ctl_steps_set_unfinished(BOTH_WAYS "\n");

	/*
	 * The former primary cannot end the pause if it goes back while most
	 * voters are down.  So each node that has seen the cluster without a
	 * pause ends it too, even if it has never got the kit.
	 */
	upgrade->record.resumes |= upgrade->record.was_unpaused;
	if (phase == UPGRADE_NONE)
		remove_work_directory(upgrade, !ctl_upgrade_remove_old(upgrade));
	else
		return_to_old_version(upgrade);
	ctl_steps_set_unfinished(NULL);
	ctl_say("this node has PostgreSQL " INT64_FORMAT ", and no upgrade is under way", upgrade->record.old_version);
	return CTL_YES;
}

/* ----------
 * The way forward
 * ----------
 */

/* Removes what a dry run has written.  The work directory stays if an interrupted upgrade has its record there. */
static void
end_dry_run(void *argument)
{
	Upgrade    *upgrade = argument;
	const char *directory = ctl_local_data_file(upgrade->local, UPGRADE_DIRECTORY);

	(void) ctl_upgrade_private_discard(upgrade);
	(void) rmdir(directory);
	(void) rmdir(ctl_path_parent(directory));
}

static CtlExit
dry_run(Upgrade *upgrade)
{
	const char *obstacle;

	if (upgrade->record.phase > UPGRADE_PREPARING || ctl_upgrade_is_sealed(upgrade->local))
	{
		ctl_say("nothing was changed; without --dry-run, the command would finish an interrupted upgrade");
		return CTL_YES;
	}
	ctl_upgrade_verify_layout(upgrade);
	ctl_postmaster_start_member(upgrade->local, true);
	ctl_upgrade_survey(upgrade);
	ctl_steps_set_unfinished("Run the command again, which removes its temporary files.\n");
	ctl_steps_on_failure(end_dry_run, upgrade);
	ctl_upgrade_verify_host(upgrade);
	if (upgrade->self->is_primary)
		ctl_upgrade_verify_primary(upgrade);
	if (upgrade->self->is_primary || upgrade->is_witness)
		ctl_upgrade_rehearse(upgrade);
	ctl_upgrade_survey(upgrade);
	obstacle = upgrade->self->is_primary ? ctl_upgrade_lead_obstacle(upgrade) : NULL;
	if (obstacle)
		ctl_fail(psprintf("the upgrade would wait for %s", obstacle), NULL, NULL);
	end_dry_run(upgrade);
	ctl_steps_set_unfinished(NULL);
	ctl_say("nothing was changed; this node can go from PostgreSQL " INT64_FORMAT " to %d%s",
			upgrade->record.old_version, NEW_VERSION,
			upgrade->self->is_primary || upgrade->is_witness ? "" : ", if the rehearsal on the primary succeeds");
	return CTL_YES;
}

/* Returns whether the command of any other node shows at this server that it is at work. */
static bool
is_greeted_by_any(const Upgrade *upgrade)
{
	for (const UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		if (member != upgrade->self && ctl_upgrade_is_greeted_by(upgrade, member))
			return true;
	}
	return false;
}

/* Records which other node is the old version's primary, if the cluster is not paused.  Option --undo needs both. */
static void
record_unpaused_primary(Upgrade *upgrade)
{
	UpgradeRecord *record = &upgrade->record;
	const UpgradeMember *primary = ctl_upgrade_primary(upgrade, (int) record->old_version);

	if (!primary || primary == upgrade->self)
		return;
	if (record->was_unpaused && record->maker == primary->id)
		return;
	if (may_be_paused(primary))
		return;
	record->was_unpaused = true;
	record->maker = primary->id;
	ctl_upgrade_record(upgrade, UPGRADE_PREPARING);
}

/*
 * Verifies the host, and waits until this node can go on.  Returns with the old database sealed, and the new one
 * ready to be put in place.  The node's role is examined again and again, since a failover may change it.
 */
static void
prepare_exchange(Upgrade *upgrade)
{
	CtlControl	control;
	CtlWait		wait;
	bool		has_rehearsed = false;
	bool		was_streaming = false;

	/* What an interrupted run has left may have filled the disk. */
	if (upgrade->record.phase == UPGRADE_PREPARING)
	{
		(void) ctl_upgrade_private_discard(upgrade);
		(void) ctl_upgrade_remove_new(upgrade);
		ctl_upgrade_unseal(upgrade);
	}
	ctl_upgrade_verify_layout(upgrade);
	control = ctl_control_read(upgrade->local);
	upgrade->record.system_identifier = control.system_identifier;
	upgrade->record.checksums = control.checksum_version;
	ctl_changes_begin(upgrade->local, "upgrade");
	ctl_steps_set_unfinished(BOTH_WAYS "\n");
	ctl_upgrade_record(upgrade, UPGRADE_PREPARING);
	ctl_steps_on_failure(return_to_old_version, upgrade);
	if (!ctl_upgrade_remove_new(upgrade))
		ctl_fail("cannot upgrade while files of an earlier run are left", NULL, NULL);
	ctl_upgrade_start_server(upgrade);
	ctl_upgrade_survey(upgrade);
	ctl_upgrade_verify_host(upgrade);
	ctl_upgrade_record(upgrade, UPGRADE_PREPARING);
	record_unpaused_primary(upgrade);
	ctl_upgrade_room_reserve_wal(upgrade);
	upgrade->greets = true;
	wait = ctl_upgrade_begin_wait();
	while (upgrade->record.phase == UPGRADE_PREPARING)
	{
		const char *awaited = NULL;

		ctl_upgrade_survey(upgrade);
		record_unpaused_primary(upgrade);

		/*
		 * When the primary stops, have this standby write its buffers, so
		 * that its own stop adds little to the time without writes.
		 */
		if (was_streaming && !upgrade->self->is_streaming)
			PQclear(ctl_sql_try(upgrade->self->connection, "CHECKPOINT", NULL));
		was_streaming = upgrade->self->is_streaming;
		if (upgrade->is_witness && ctl_upgrade_primary(upgrade, NEW_VERSION))
			ctl_upgrade_lead_witness(upgrade);
		else if (upgrade->is_witness)
			awaited = "the new version to elect a primary";
		else if (!upgrade->self->is_primary)
			awaited = ctl_upgrade_follow(upgrade);
		else if (!has_rehearsed)
		{
			ctl_upgrade_verify_primary(upgrade);
			ctl_upgrade_rehearse(upgrade);
			ctl_upgrade_convert_begin(upgrade);
			has_rehearsed = true;
			ctl_wait_renew(&wait);
		}
		else
		{
			awaited = ctl_upgrade_lead_obstacle(upgrade);
			if (!awaited)
				ctl_upgrade_lead(upgrade);
		}
		if (awaited && !upgrade->self->is_primary && is_greeted_by_any(upgrade))
		{
			/* The primary's command is at work, and needs this node's replay. */
			ctl_wait_renew(&wait);
			if (!upgrade->is_witness)
				ctl_upgrade_clear_way(upgrade);
		}
		if (awaited)
			ctl_upgrade_wait(upgrade, &wait, awaited, ctl_hint(HINT_UPGRADE_ALL_HOSTS));
	}
	Assert(upgrade->record.phase == UPGRADE_LEAVING && ctl_upgrade_is_sealed(upgrade->local));
}

/*
 * Waits until the new version has a primary.  During the pause, only the former primary campaigns.  If that
 * stays silent, this node asks to resume, which makes it campaign.
 */
static void
await_election(Upgrade *upgrade)
{
	CtlWait		wait = ctl_upgrade_begin_wait();
	int64		heard_us = ctl_clock_now_us();

	for (ctl_upgrade_survey(upgrade); !ctl_upgrade_primary(upgrade, NEW_VERSION); ctl_upgrade_survey(upgrade))
	{
		if (ctl_upgrade_primary(upgrade, (int) upgrade->record.old_version) && !upgrade->is_witness)
			ctl_fail("the old version has a primary again", NULL, ctl_hint(may_have_written(upgrade) ?
																		   HINT_CLONE_AFTER_UPGRADE :
																		   HINT_UNDO_AND_BEGIN_ANEW));
		for (const UpgradeMember *member = upgrade->members; member; member = member->next)
		{
			if (member->id == upgrade->record.maker && (member->version != 0 || member->is_heard))
				heard_us = ctl_clock_now_us();
		}
		if (ctl_upgrade_rules_resumes_early(upgrade, ctl_clock_now_us() - heard_us))
		{
			ctl_say("node %d is silent, so the cluster is resumed without it", (int) upgrade->record.maker);
			PQclear(ctl_sql_try(upgrade->self->connection, "SELECT pg_leader_alter_cluster(paused => false)", NULL));
			heard_us = ctl_clock_now_us();
		}
		ctl_upgrade_room_make(upgrade);
		ctl_upgrade_wait(upgrade, &wait, "the new version to elect a primary", ctl_hint(HINT_NEEDS_MAJORITY));
	}
}

#define INSUFFICIENT_PRIVILEGE	"42501"

/* Fails if the new version's primary is from another run of pg_upgrade than this node's database. */
static void
verify_same_database(Upgrade *upgrade)
{
	const char *query = "SELECT system_identifier AS id FROM pg_control_system()";
	CtlWait		wait = ctl_upgrade_begin_wait();
	const PGresult *own;
	const PGresult *other;

	for (;;)
	{
		own = ctl_sql_try(upgrade->self->connection, query, NULL);
		other = own ? ctl_sql_try(ctl_upgrade_primary(upgrade, NEW_VERSION)->connection, query, NULL) : NULL;
		if (other)
			break;

		/* An administrator may have revoked the right to call that function. */
		if (strcmp(ctl_sql_error_field(PG_DIAG_SQLSTATE), INSUFFICIENT_PRIVILEGE) == 0)
			return;
		ctl_upgrade_wait(upgrade, &wait, "the system identifiers of this server and the primary",
						 ctl_hint(HINT_READ_BOTH_LOGS));
		await_election(upgrade);
	}
	if (!ctl_sql_equals(other, "id", ctl_sql_text(own, "id")))
		ctl_fail("this node has the result of an upgrade that the other nodes have undone", NULL,
				 ctl_hint(HINT_UNDO_AND_UPGRADE));
}

/* Says how the tables of the local server, which is the primary, get their statistics. */
static void
report_statistics(const Upgrade *upgrade)
{
	PGresult   *off = ctl_sql_try(upgrade->self->connection, "SELECT name FROM pg_settings WHERE setting = 'off'"
								  " AND name IN ('autovacuum', 'track_counts', 'pg_leader.renew_statistics')", NULL);

	if (!off)
		pg_log_warning("could not find out whether the databases are analyzed: %s",
					   ctl_answer_error(upgrade->self->connection));
	else if (PQntuples(off) == 0)
		ctl_say("the primary analyzes the databases in the background");
	else
	{
		pg_log_warning("the databases are not analyzed, because \"%s\" is off", ctl_sql_text(off, "name"));
		pg_log_warning_hint("%s", ctl_hint(HINT_ANALYZE));
	}
	PQclear(off);
}

/* Returns a node with data that may still need the kit, or NULL.  Waits a little for the commands of the others. */
static const UpgradeMember *
find_straggler(Upgrade *upgrade)
{
	CtlWait		wait = ctl_wait_begin_optional(STRAGGLERS_US);

	if (upgrade->is_witness)
		return NULL;
	for (;;)
	{
		const UpgradeMember *member;

		ctl_upgrade_survey(upgrade);
		for (member = upgrade->members; member && (member->is_witness || member->version == NEW_VERSION);)
			member = member->next;
		if (!member)
			return NULL;
		if (!ctl_wait_for(&wait, NULL))
			return member;
	}
}

/* The steps after the point of no return.  The pause ends first, so that no later error can prolong it. */
static void
finish_after_election(Upgrade *upgrade)
{
	CtlWait		wait;
	const UpgradeMember *straggler;
	bool		is_removed;

	Assert(upgrade->record.phase >= UPGRADE_SWITCHED && ctl_upgrade_primary(upgrade, NEW_VERSION));
	ctl_steps_set_unfinished("Run \"pg_leaderctl upgrade\" again to finish.\n");
	ctl_say("node %d is the primary, with PostgreSQL %d", ctl_upgrade_primary(upgrade, NEW_VERSION)->id, NEW_VERSION);
	ctl_upgrade_room_make(upgrade);
	ctl_upgrade_resume(upgrade, ctl_upgrade_primary(upgrade, NEW_VERSION));
	ctl_upgrade_record(upgrade, UPGRADE_FINAL);
	ctl_say("removing the old files");
	is_removed = ctl_upgrade_remove_old(upgrade);
	ctl_upgrade_survey(upgrade);
	wait = ctl_upgrade_begin_wait();
	while (!upgrade->is_witness && !upgrade->self->is_primary && !upgrade->self->is_streaming)
	{
		ctl_upgrade_wait(upgrade, &wait, "this node to stream from the primary", ctl_hint(HINT_SEE_LIST));
		ctl_upgrade_survey(upgrade);
	}
	if (upgrade->self->is_primary)
		report_statistics(upgrade);
	straggler = find_straggler(upgrade);
	remove_work_directory(upgrade, straggler != NULL || !is_removed);
	ctl_steps_set_unfinished(NULL);
	if (upgrade->self->is_primary)
		ctl_say("take a new base backup; a tool such as pgBackRest archives no WAL until it is told of the upgrade");
	if (straggler)
		ctl_say("node %d does not run PostgreSQL %d yet: run the command there too", straggler->id, NEW_VERSION);
	if (!upgrade->local->cluster && !upgrade->is_supervised)
		ctl_say("from now on, start the server with the programs in \"%s\"", upgrade->local->bin_directory);
	ctl_say("node %d runs PostgreSQL %d", upgrade->self->id, NEW_VERSION);
}

/*
 * For a node that has the new version already: removes a kit that no other node needs any more.  Fails if the
 * user evidently means a later version, for which this host may lack the programs.
 */
static CtlExit
tidy_up_upgraded_node(Upgrade *upgrade)
{
	const char *work = ctl_path_parent(ctl_local_data_file(upgrade->local, UPGRADE_DIRECTORY));
	bool		is_running = ctl_postmaster_is_running(upgrade->local);
	int			later = is_running ? ctl_upgrade_later_version(upgrade) : 0;
	bool		may_remove = false;

	if (later != 0)
		ctl_fail(psprintf("other nodes have PostgreSQL %d or are getting it, but this pg_leaderctl is for %d",
						  later, NEW_VERSION), NULL, ctl_hint(HINT_INSTALL_NEW_VERSION));
	if (upgrade->ctl->dry_run)
		ctl_fail(psprintf("nothing to rehearse: this node has PostgreSQL %d, which this pg_leaderctl is for",
						  NEW_VERSION), NULL, ctl_hint(HINT_INSTALL_NEW_VERSION));
	if (ctl_file_exists(work) && is_running)
		may_remove = find_straggler(upgrade) == NULL;
	if (may_remove)
	{
		ctl_result_mark_changed();
		remove_work_directory(upgrade, !ctl_upgrade_remove_old(upgrade));
	}
	ctl_say("this node has PostgreSQL %d already; for a later version, run the pg_leaderctl of that version",
			NEW_VERSION);
	return CTL_YES;
}

CtlExit
ctl_commands_upgrade(Ctl *ctl)
{
	Upgrade    *upgrade = find_node(ctl);

	if (ctl->local->undo)
		return undo_upgrade(upgrade);
	if (upgrade->record.old_version == NEW_VERSION)
		return tidy_up_upgraded_node(upgrade);
	ctl_result_mark_changed();
	if (ctl->dry_run)
		return dry_run(upgrade);
	if (upgrade->record.phase <= UPGRADE_PREPARING)
		prepare_exchange(upgrade);
	else
	{
		ctl_steps_set_unfinished(BOTH_WAYS "\n");
		if (upgrade->record.phase < UPGRADE_SWITCHED)
			ctl_upgrade_stop_server(upgrade);
	}
	ctl_upgrade_exchange(upgrade);

	/* The reserve may be gone by now, and the server needs room to start. */
	if (upgrade->record.phase == UPGRADE_FINAL && !ctl_postmaster_is_running(upgrade->local))
		(void) ctl_upgrade_remove_old(upgrade);
	ctl_upgrade_start_server(upgrade);
	ctl_upgrade_survey(upgrade);

	/*
	 * Other nodes may take the kit from here on.  So an error no longer
	 * undoes anything, and the user decides for all hosts.
	 */
	ctl_steps_keep();
	await_election(upgrade);
	if (!upgrade->is_witness)
		verify_same_database(upgrade);
	finish_after_election(upgrade);
	return CTL_YES;
}
