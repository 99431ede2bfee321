/*-------------------------------------------------------------------------
 *
 * reinit.c
 *		"pg_leaderctl reinit": clones a standby again.
 *
 * The server clones itself at its start, before recovery, so its data need not be sound.  It keeps the
 * node's own files, refuses to discard acknowledged commits, and continues after an interruption.
 * failover/rejoin/rejoin_plan.h describes the files by which the command and the server communicate.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/connection.h"
#include "bin/cluster/members.h"
#include "bin/cluster/verdict.h"
#include "bin/lib/clock.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/room_check.h"
#include "bin/node/rules.h"
#include "bin/node/setup.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/reinit/commands.h"
#include "bin/server/changes.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/primary.h"
#include "bin/server/superuser.h"
#include "bin/server/trial.h"
#include "common/database_walk.h"

#define REPORT_INTERVAL_US	INT64CONST(2000000)
#define QUEUE_INTERVAL_US	500000

/*
 * How long to go on waiting for another node after its last visible progress.  When its clone is complete, it
 * still has to sync the files and to catch up.
 */
#define QUEUE_PATIENCE_US	INT64CONST(300000000)

/* How long to go on asking a standby that ends statements and logins for the sake of its replay. */
#define REPLAY_PATIENCE_US	INT64CONST(300000000)

/* The state of the wait for another node, which the same command on another host has taken out of service. */
typedef struct CloneQueue
{
	bool		has_others;		/* CTL_SQL(progress_of_others) has had a
								 * result */
	CtlWait		patience;		/* renewed whenever that result changes */
	CtlWait		whole;			/* ends at --timeout in any case */
} CloneQueue;

/* The state of the wait for this node's own clone. */
typedef struct CloneReport
{
	const CtlLocal *local;
	const CtlPrimary *primary;	/* NULL if an earlier run has requested the
								 * clone; no progress is shown then */
	bool		has_begun;
	PGconn	   *connection;		/* to the primary, or NULL */
	int64		reported_us;
} CloneReport;

static PGconn *
connect_to_own(const CtlLocal *local)
{
	char	   *error;

	return ctl_postmaster_is_running(local) ? ctl_superuser_try_connect(local, "postgres", &error) : NULL;
}

/* Pauses after a conflict with recovery, whose error is given, or fails if the time is up. */
static void
pause_for_replay(CtlWait *wait, const char *conflict)
{
	wait->detail = conflict;
	if (!ctl_wait_for(wait, "this node to replay its backlog of WAL"))
		ctl_fail("could not ask for permission to stop this node", conflict, ctl_hint(HINT_AWAIT_REPLAY_OR_CONFIRM));
}

/*
 * Like connect_to_own(), for a caller who concludes from NULL that the cluster does without this node already.  That
 * is not so if a standby that lags has ended the login for the sake of its replay.
 */
static PGconn *
connect_despite_replay(const CtlLocal *local)
{
	CtlWait		wait = ctl_wait_begin(REPLAY_PATIENCE_US);

	while (ctl_postmaster_is_running(local))
	{
		char	   *error;
		PGconn	   *own = ctl_superuser_try_connect(local, "postgres", &error);

		if (own != NULL || !ctl_sql_login_has_conflicted())
			return own;
		pause_for_replay(&wait, error);
	}
	return NULL;
}

/*
 * Fails if the server is running, and is not a standby.  A stopped server is accepted, as a member of the cluster
 * always starts as a standby.  The files show only what the server was, so it is asked whether it still leads.
 */
static void
refuse_primary(const CtlLocal *local)
{
	PGconn	   *own;
	const PGresult *status;

	if (!ctl_postmaster_is_running(local) || ctl_local_is_standby(local))
		return;
	own = connect_to_own(local);
	status = own ? ctl_sql_try(own, CTL_SQL(is_promoted), NULL) : NULL;
	if (!status)
		ctl_fail("this server has been the primary, and does not tell whether it still is", NULL,
				 ctl_hint_with(HINT_STOP_HANGING_PRIMARY, psprintf("%d", (int) ctl_postmaster_pid(local))));
	if (ctl_sql_equals(status, "is_promoted", "f"))
		ctl_fail("this server has been the primary, and has not become a standby yet", NULL,
				 ctl_hint(HINT_RETRY_OR_STOP_PRIMARY));
	ctl_fail("this server is the primary", NULL, ctl_hint(HINT_SWITCH_OVER_FIRST));
}

/*
 * Returns whether a server that is not in recovery has been replaced as the primary without learning of it.  That is
 * so if this node has followed a later timeline, unless the server shows that it holds the lease, as after a force.
 */
static bool
is_deposed(const CtlLocal *local, const CtlPrimary *primary)
{
	const char *joined = ctl_file_read(ctl_local_data_file(local, TIMELINE_FILE), NULL);
	PGconn	   *connection;
	bool		leads;

	if (primary->node_id < 0 || !joined || strtoul(joined, NULL, 10) <= primary->timeline)
		return false;
	connection = ctl_primary_connect(local, primary);
	leads = connection &&
		ctl_sql_is(ctl_sql_try(connection, CTL_SQL(is_promoted), NULL), "is_promoted");
	PQfinish(connection);
	return !leads;
}

/* Waits until there is a primary to clone, and returns it, or fails.  "own" is a local connection, or NULL. */
static CtlPrimary *
find_primary(const Ctl *ctl, const CtlLocal *local, PGconn *own)
{
	CtlWait		wait = ctl_wait_begin(CTL_PRIMARY_LIMIT_US);
	CtlPrimary *primary;
	char	   *problems;

	for (;;)
	{
		refuse_primary(local);
		primary = ctl_primary_find_for_standby(ctl, local, own, &wait, &problems);
		if (primary && !is_deposed(local, primary))
			return primary;
		if (primary)
		{
			problems = psprintf("%s: it does not lead, and this node has followed a later primary", primary->name);
			PQfinish(primary->connection);
		}
		wait.detail = problems;
		if (!ctl_wait_for(&wait, "a primary"))
			ctl_fail("could not find a primary to clone",
					 psprintf("This node may have the only copy of acknowledged commits.\n%s", problems),
					 ctl_hint(HINT_NAME_PRIMARY));
	}
}

/*
 * Pauses and returns true if another node is restarting or being cloned, so that it is worth asking again
 * whether the cluster can do without this one.  Returns false if none has advanced for five minutes, or the
 * time is up.
 */
static bool
pause_for_other_node(const Ctl *ctl, const CtlLocal *local, const CtlPrimary *primary, CloneQueue *queue)
{
	PGconn	   *connection = ctl->dry_run ? NULL : ctl_primary_connect(local, primary);
	PGresult   *rows = connection ? ctl_sql_try(connection, CTL_SQL(progress_of_others), NULL) : NULL;
	const char *progress = rows ? ctl_sql_text(rows, "progress") : "";

	if (progress[0] != '\0')
		queue->has_others |= ctl_wait_observe_progress(&queue->patience, progress);
	PQclear(rows);
	PQfinish(connection);
	queue->patience.detail = queue->whole.detail = "It is restarting or being cloned, so the cluster needs this one.";
	if (!queue->has_others)
		return false;
	return ctl_wait_for(ctl_wait_is_over(&queue->patience) ? &queue->patience : &queue->whole,
						"another node to return");
}

/*
 * Returns the primary once the cluster can do without this node, or --yes was given; otherwise fails.  The
 * primary's permission to stop a node, which await_grant() asks for, would not suffice.  That is also given to
 * a node that is needed in any case, which is acceptable for a restart, but a clone takes much longer.
 */
static CtlPrimary *
await_dispensability(const Ctl *ctl, const CtlLocal *local, CloneQueue *queue)
{
	for (;;)
	{
		PGconn	   *own = ctl->is_confirmed ? connect_to_own(local) : connect_despite_replay(local);
		CtlPrimary *primary = find_primary(ctl, local, own);
		const ReinitFacts facts = {
			.is_answering = own != NULL,
			.is_confirmed = ctl->is_confirmed,
			.is_dispensable = own && !ctl->is_confirmed && ctl_verdict_ask(own, RAFT_NO_NODE).is_dispensable
		};

		PQfinish(own);
		PQfinish(primary->connection);
		if (ctl_rules_may_reinit(&facts))
			return primary;
		if (!pause_for_other_node(ctl, local, primary, queue))
			ctl_fail("the primary needs this node",
					 "Too few other nodes run, so writes would stop until the clone is complete.",
					 ctl_hint(HINT_START_NODES_OR_CONFIRM));
	}
}

/*
 * Requests the primary's permission to stop this node.  Returns NULL if it is given, or if the server does not answer
 * and so needs none.  Otherwise returns the connection in which the request has failed.
 *
 * The request waits for a restartpoint, and its snapshot may hold up replay until the standby cancels it.  The
 * standby then lags, and cancels without delay until it has caught up.  It may also end the session, and its reason
 * for that does not always arrive.  None of this is a refusal.
 */
static PGconn *
request_grant(const CtlLocal *local)
{
	CtlWait		wait = ctl_wait_begin(REPLAY_PATIENCE_US);
	const char *conflict = NULL;

	for (;;)
	{
		PGconn	   *own = connect_despite_replay(local);

		if (!own)
			return NULL;
		if (ctl_sql_try(own, CTL_SQL(permit_restart), NULL))
		{
			PQfinish(own);
			return NULL;
		}
		if (strcmp(ctl_sql_error_field(PG_DIAG_SQLSTATE), CTL_RECOVERY_CONFLICT) == 0)
			conflict = ctl_answer_error(own);
		else if (conflict == NULL || PQstatus(own) == CONNECTION_OK)
			return own;
		PQfinish(own);
		pause_for_replay(&wait, conflict);
	}
}

/*
 * Waits for the primary's permission to stop this node, or fails.  The primary serializes such stops, which
 * matters if the command runs on several hosts at once, and each run has found that the cluster can do without
 * its node.
 */
static void
await_grant(const Ctl *ctl, const CtlLocal *local, const CtlPrimary *primary, CloneQueue *queue)
{
	bool		was_lost = false;

	Assert(!ctl->dry_run);
	for (PGconn *own = request_grant(local); own; own = request_grant(local))
	{
		bool		is_refused = PQstatus(own) == CONNECTION_OK;

		if (!pause_for_other_node(ctl, local, primary, queue))
		{
			if (is_refused || was_lost)
				ctl_fail(is_refused ? "the primary needs this node" : "could not ask for permission to stop this node",
						 ctl_answer_error(own), ctl_hint(HINT_AWAIT_NODES_OR_CONFIRM));

			/* The next login shows whether the server is gone. */
			was_lost = true;
		}
		PQfinish(own);
	}
}

/*
 * Fails if a volume is too full for a clone beside the old data.  The server checks that too, but only after it
 * has been stopped.
 */
static void
check_room(const CtlLocal *local, PGconn *primary)
{
	const char *links = ctl_local_data_file(local, "pg_tblspc");
	CtlClonePlaces places = {.wal = ctl_local_data_file(local, "pg_wal")};

	/*
	 * If a rejoin is unfinished, leave the check to the server, which first
	 * removes what that has left.
	 */
	if (!ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.clone_check_room", true) ||
		ctl_file_exists(ctl_local_data_file(local, REJOIN_PLAN_FILE)))
		return;
	for (char **oid = ctl_directory_list(links); *oid; oid++)
		ctl_room_add_tablespace(&places, *oid, ctl_path(links, *oid));
	ctl_room_check(primary, local, &places);
}

/*
 * Fails if the primary has no replication slot left for a base backup, which would show only after the server has been
 * stopped.  A node with tags may find a standby of its zone to copy instead.
 */
static void
check_free_slot(const CtlLocal *local, PGconn *primary)
{
	if (ctl_editor_get(ctl_local_editor(local), "pg_leader.tags", "")[0] == '\0' &&
		ctl_sql_is(ctl_sql(primary, CTL_SQL(slots_are_taken), NULL), "are_taken"))
		ctl_fail("the primary has no free replication slot for a clone", NULL, ctl_hint(HINT_FREE_SLOT));
}

/* The server checks this again, but by then it has been stopped, and may be unable to start. */
static void
check_layout(const CtlLocal *local)
{
	char	   *others;
	const char *finding = database_walk_on(local->data_directory, psprintf("PG_%d_", local->version),
										   ODD_FOR_CLONE | ODD_UNREADABLE, &others);

	if (finding)
		ctl_fail(psprintf("cannot replace the data, as %s", finding), others, ctl_hint(HINT_CORRECT_AND_RETRY));
}

/*
 * Checks the room for a clone, and plans to write the file that asks the server for one.  The file has the ports
 * of the other nodes, so that the server can find a standby of its zone.
 */
static void
plan_clone_request(const CtlLocal *local, const CtlPrimary *primary)
{
	PGconn	   *connection = ctl_primary_connect(local, primary);
	char	   *text = psprintf("%d %u %d", Max(primary->node_id, 0), primary->timeline, primary->port);
	Ctl			cluster = {0};

	if (connection)
	{
		check_free_slot(local, connection);
		check_room(local, connection);
	}
	if (connection && primary->node_id >= 0)
		ctl_members_take(&cluster, ctl_sql_try(connection, CTL_SQL(members), NULL));
	for (int m = 0; m < cluster.member_count; m++)
	{
		if (cluster.members[m].node_id != primary->node_id && cluster.members[m].port != 0)
			text = psprintf("%s %d %d", text, cluster.members[m].node_id, cluster.members[m].port);
	}
	PQfinish(connection);
	ctl_plan_write(ctl_local_data_file(local, REINIT_REQUEST_FILE), psprintf("%s\n", text));
}

/* Prints the progress of this host's clone, or says once that a standby is being copied, which "list" shows. */
static void
report_progress(PGconn *primary)
{
	static bool has_named_standby = false;
	PGresult   *rows = ctl_sql_try(primary, CTL_SQL(own_clone_progress), NULL);

	if (PQntuples(rows) > 0)
		ctl_say("%s", ctl_sql_text(rows, "progress"));
	else if (!has_named_standby)
	{
		PQclear(rows);
		rows = ctl_sql_try(primary, CTL_SQL(own_clone_watch), NULL);
		has_named_standby = PQntuples(rows) > 0;
		if (has_named_standby)
			ctl_say("a standby of this zone is copied instead; \"pg_leaderctl list\" shows the progress");
	}
	PQclear(rows);
}

static bool
is_clone_requested(const CtlLocal *local)
{
	return ctl_file_exists(ctl_local_data_file(local, REINIT_REQUEST_FILE));
}

/*
 * Prints the progress of the clone from time to time, once the server runs.  This is also called during the start,
 * which systemd or pg_ctlcluster may not regard as complete before the clone is.
 */
static void
follow_clone(void *argument)
{
	CloneReport *report = argument;

	if (!report->has_begun)
	{
		if (!ctl_postmaster_is_running(report->local))
			return;
		ctl_steps_set_interrupted("The server goes on with the clone.  \"pg_leaderctl list\" shows its progress.\n");
		report->has_begun = true;
		report->connection = report->primary ? ctl_primary_connect(report->local, report->primary) : NULL;
		report->reported_us = ctl_clock_now_us();
	}
	if (report->connection && ctl_clock_now_us() - report->reported_us >= REPORT_INTERVAL_US &&
		is_clone_requested(report->local))
	{
		report_progress(report->connection);
		report->reported_us = ctl_clock_now_us();
	}
}

/* Waits until the server has cloned itself, prints the progress, and fails if the clone has failed. */
static void
await_clone(const CtlLocal *local, CloneReport *report)
{
	CtlWait		wait = ctl_wait_begin_fixed(CTL_WAIT_FOREVER);
	const char *failure;

	while (is_clone_requested(local))
	{
		ctl_postmaster_check_running(local);
		follow_clone(report);
		(void) ctl_wait_for(&wait, NULL);
	}
	PQfinish(report->connection);
	ctl_steps_set_unfinished(NULL);
	failure = ctl_file_read(ctl_local_data_file(local, REINIT_FAILURE_FILE), NULL);
	if (!failure)
		return;
	ctl_file_remove(ctl_local_data_file(local, REINIT_FAILURE_FILE));
	ctl_fail("could not clone the primary", failure, ctl_hint_with(HINT_DATA_KEPT, local->log_file));
}

static bool
is_streaming(const PGresult *status, void *about)
{
	return strcmp(ctl_sql_text(status, "server_state"), "streaming") == 0 || ctl_sql_is(status, "is_primary") ||
		strcmp(ctl_sql_text(status, "node_role"), "removed") == 0;
}

/*
 * Waits until the cloned node streams from the primary.  If pg_leader_status cannot be read, it does not wait;
 * that is no failure, since the clone is complete.
 */
static void
await_stream(const Ctl *ctl, CtlLocal *local, const CtlPrimary *primary)
{
	CtlSetup	setup = {.ctl = ctl,.options = ctl->local,.local = local,.host = "localhost"};
	PGconn	   *own;

	ctl_say("the data is replaced, and the server starts");
	own = ctl_superuser_connect(local);
	if (primary && primary->node_id < 0)
		ctl_say("the primary does not run pg_leader: run \"pg_leaderctl leave\" here to follow it");
	else if (ctl_sql_try(own, CTL_SQL(server_state), NULL) || !ctl_sql_lacks_extension())
		ctl_setup_await_peers(ctl_setup_await(&setup, false, "stream from the primary", is_streaming, NULL));
	PQfinish(own);
	ctl_say("this node is cloned");
}

/*
 * Called when the command fails and undoes its changes.  Stops that undoing if the server has begun to replace
 * its data by a clone of the primary.  A server that dies during the clone looks like one that could not
 * start, but it has to finish the clone.
 */
static void
refuse_undo_in_clone(void *argument)
{
	CtlLocal   *local = argument;

	/* A later start is no longer that of a clone. */
	local->while_starting = NULL;
	ctl_steps_set_interrupted(NULL);
	ctl_setup_refuse_undo_in_rejoin(local);
}

CtlExit
ctl_commands_reinit(Ctl *ctl)
{
	CtlLocal   *local = ctl_local_find(ctl->local);
	const char *request = ctl_local_data_file(local, REINIT_REQUEST_FILE);
	const CtlPrimary *primary = NULL;
	CloneQueue	queue = {.patience = ctl_wait_begin(QUEUE_PATIENCE_US),.whole = ctl_wait_begin(CTL_WAIT_FOREVER)};
	CloneReport report = {.local = local};

	queue.whole.interval_us = QUEUE_INTERVAL_US;
	queue.whole.quiet_us = 0;
	ctl_changes_refuse_upgrade(local);
	if (ctl_identity_node_id(local) < 0 ||
		!ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.failover", false))
		ctl_fail(psprintf("the server in \"%s\" is not a node with pg_leader.failover", local->data_directory), NULL,
				 ctl_hint(HINT_MAKE_NEW_NODE));
	ctl_installation_find(local, local->version);
	ctl_changes_prepare(local, ctl->dry_run);
	local->start_options = local->former_options;
	local->control_hint = ctl_hint(HINT_REPLACE_DAMAGED_DATA);
	if (!ctl_file_exists(request))
	{
		ctl_postmaster_check_stop(local);
		check_layout(local);
		primary = await_dispensability(ctl, local, &queue);
		plan_clone_request(local, primary);
	}
	ctl_trial_run(local, NULL, &ctl->local->settings);
	ctl_trial_end();
	ctl_result_mark_changed();
	if (ctl->dry_run)
	{
		ctl_say("nothing was changed; without --dry-run, the command would %s",
				primary ?
				psprintf("replace the data by a clone of server %s", primary->name) : "finish an interrupted clone");
		return CTL_YES;
	}

	if (primary && !ctl->is_confirmed)
		await_grant(ctl, local, primary, &queue);
	ctl_changes_begin(local, "reinit");
	ctl_postmaster_restore_on_failure(local);
	ctl_say("cloning %s; the old data stays until the clone is complete", primary ? primary->name : "again");

	/*
	 * Stop the server before writing the file that asks it to clone the
	 * primary.  A running server would carry out a leftover request at any
	 * later restart, unattended.
	 */
	if (primary)
	{
		refuse_primary(local);
		ctl_postmaster_keep_stopped(local);
		ctl_file_remove(ctl_local_data_file(local, REINIT_FAILURE_FILE));
		ctl_plan_apply(NULL);
	}
	ctl_steps_on_failure(refuse_undo_in_clone, local);
	report.primary = primary;
	local->while_starting = follow_clone;
	local->while_starting_argument = &report;
	ctl_postmaster_start(local);
	local->while_starting = NULL;

	/*
	 * This is the command's point of no return.  From here on, the server
	 * itself returns to its old data after a failure.
	 */
	ctl_steps_keep();
	await_clone(local, &report);
	await_stream(ctl, local, primary);
	return CTL_YES;
}
