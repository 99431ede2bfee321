/*-------------------------------------------------------------------------
 *
 * reinit.c
 *		"pg_leaderctl reinit": clones a standby again.
 *
 * The server clones itself, before recovery, so its data need not be sound.  It keeps what
 * is the node's own, refuses to discard acknowledged commits, and continues after an
 * interruption.  failover/rejoin/rejoin_plan.h has the files between the two.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/extension.h"
#include "bin/node/commands.h"
#include "bin/node/files.h"
#include "bin/node/plan.h"
#include "bin/node/primary.h"
#include "bin/node/setup.h"
#include "bin/node/steps.h"
#include "bin/node/trial.h"
#include "common/readiness.h"

#define REPORT_INTERVAL_US	INT64CONST(2000000)

/* What this node knows of each member. */
#define MEMBERS_QUERY \
"SELECT node_id, n.role, wanted_role, n.is_self, n.is_self OR reachable, min_copies" \
" FROM (SELECT min_copies FROM pg_leader_status) AS s, pg_leader_nodes AS n JOIN pg_leader_peers USING (node_id)"

enum
{
	MEMBER_ID, MEMBER_ROLE, MEMBER_WANTED_ROLE, MEMBER_IS_SELF, MEMBER_RUNS
};

#define GRANT_QUERY "SELECT " CTL_IF_MAY_CALL("pg_leader_prepare_restart()", "pg_leader_prepare_restart()", "")

#define PROGRESS_QUERY \
"SELECT concat(phase, ': ', pg_size_pretty(backup_streamed), ' of ' || pg_size_pretty(backup_total)) AS progress" \
" FROM pg_stat_progress_basebackup JOIN pg_stat_activity USING (pid)" \
" WHERE application_name = 'pg_leader rejoin' AND client_addr = inet_client_addr()"

/* Each start of a member is that of a standby. */
static void
refuse_primary(const CtlLocal *local)
{
	if (ctl_local_is_running(local) && !ctl_local_is_standby(local))
		ctl_fail(NULL, "Run \"pg_leaderctl switchover\" first.", "this server is the primary");
}

static CtlPrimary *
find_primary(const Ctl *ctl, const CtlLocal *local, PGconn *own)
{
	int64		end_us = ctl_primary_deadline(ctl);
	CtlPrimary *primary;
	char	   *problems;

	for (;;)
	{
		refuse_primary(local);
		if ((primary = ctl_primary_find_for_standby(ctl, local, own, &problems)) != NULL)
			return primary;
		if (ctl_query_now_us() >= end_us)
			ctl_fail(psprintf("This node may have the only copy of acknowledged commits.\n%s", problems),
					 "If there is one, name it with -h and -p.",
					 "could not find a primary to clone");
		ctl_steps_pause();
	}
}

/* A suspended voter counts as a witness. */
static RaftNodeRole
read_role(const char *name)
{
	return strcmp(name, "voter") == 0 ? RAFT_NODE_VOTER :
		strcmp(name, "replica") == 0 ? RAFT_NODE_REPLICA : RAFT_NODE_WITNESS;
}

/*
 * The verdict by this node's own view, as not every primary grants restarts.  A grant is also given to
 * a node that is needed anyway, but a clone takes much longer than a restart.
 */
static bool
is_dispensable(const PGresult *rows)
{
	RaftMembership membership = {.count = RAFT_MAX_NODES,.min_copies = ctl_sql_integer(rows, "min_copies")};
	ReadinessFacts facts[RAFT_MAX_NODES] = {{0}};
	int			own_id = RAFT_NO_NODE;

	for (int row = 0; row < PQntuples(rows); row++)
	{
		int			id = (int) (strtoul(PQgetvalue(rows, row, MEMBER_ID), NULL, 10) % RAFT_MAX_NODES);

		membership.members[id].role = read_role(PQgetvalue(rows, row, MEMBER_ROLE));
		membership.members[id].wanted = read_role(PQgetvalue(rows, row, MEMBER_WANTED_ROLE));
		facts[id].votes = facts[id].confirms = PQgetvalue(rows, row, MEMBER_RUNS)[0] == 't';
		if (PQgetvalue(rows, row, MEMBER_IS_SELF)[0] == 't')
			own_id = id;
	}
	return own_id == RAFT_NO_NODE || readiness_verdict(&membership, RAFT_NO_NODE, facts, true, own_id).is_dispensable;
}

static CtlPrimary *
check_primary(const Ctl *ctl, const CtlLocal *local)
{
	char	   *error;
	PGconn	   *own = ctl_local_is_running(local) ? ctl_local_try_connect(local, "postgres", &error) : NULL;
	CtlPrimary *primary = find_primary(ctl, local, own);
	const PGresult *rows = own ? ctl_sql_try(own, MEMBERS_QUERY, NULL) : NULL;

	if (rows && !is_dispensable(rows) && !ctl->is_confirmed)
		ctl_fail("Too few other nodes run, so writes would stop until the clone is complete.",
				 "Start the other nodes, or add --yes.", "the primary needs this node");
	PQfinish(own);
	PQfinish(primary->connection);
	return primary;
}

/* The same command may run on the other hosts, each of which has found that the primary can do without it. */
static void
await_grant(const CtlLocal *local)
{
	char	   *error;
	PGconn	   *own = ctl_local_is_running(local) ? ctl_local_try_connect(local, "postgres", &error) : NULL;

	if (own && !ctl_sql_try(own, GRANT_QUERY, NULL) && PQstatus(own) == CONNECTION_OK)
		ctl_fail(ctl_answer_error(own), "Run the command again when the other nodes are ready, or add --yes.",
				 "the primary needs this node");
	PQfinish(own);
}

/* "primary" is NULL if an earlier run has chosen it. */
static void
await_clone(const CtlLocal *local, const CtlPrimary *primary)
{
	PGconn	   *connection = primary ? ctl_primary_connect(local, primary) : NULL;
	int64		reported_us = ctl_query_now_us();
	const char *failure;

	while (ctl_file_exists(ctl_local_data_file(local, REINIT_REQUEST_FILE)))
	{
		ctl_local_check_running(local);
		if (ctl_query_now_us() - reported_us >= REPORT_INTERVAL_US)
		{
			PGresult   *rows = connection ? ctl_sql_try(connection, PROGRESS_QUERY, NULL) : NULL;

			if (PQntuples(rows) > 0)
				ctl_say("%s", ctl_sql_text(rows, "progress"));
			PQclear(rows);
			reported_us = ctl_query_now_us();
		}
		ctl_steps_pause();
	}
	PQfinish(connection);
	ctl_steps_set_unfinished(NULL);
	if ((failure = ctl_file_read(ctl_local_data_file(local, REINIT_FAILURE_FILE), NULL)) == NULL)
		return;
	ctl_file_remove(ctl_local_data_file(local, REINIT_FAILURE_FILE));
	ctl_fail(failure, psprintf("The server keeps its data.  See \"%s\".", local->log_file), "could not clone the primary");
}

static bool
is_streaming(const PGresult *status, void *about)
{
	return strcmp(ctl_sql_text(status, "server_state"), "streaming") == 0 || ctl_sql_is(status, "is_primary") ||
		strcmp(ctl_sql_text(status, "node_role"), "removed") == 0;
}

/* The clone is complete, so a missing view is no failure. */
static void
await_stream(const Ctl *ctl, CtlLocal *local, const CtlPrimary *primary)
{
	CtlSetup	setup = {.ctl = ctl,.options = ctl->local,.local = local,.host = "localhost"};
	PGconn	   *own;

	ctl_say("the data is replaced; waiting for the server");
	own = ctl_local_connect(local);
	if (primary && primary->node_id < 0)
		ctl_say("the primary does not run pg_leader: run \"pg_leaderctl leave\" here to follow it");
	else if (ctl_sql_try(own, "SELECT server_state FROM pg_leader_status", NULL))
		ctl_setup_await_peers(ctl_setup_await(&setup, false, "stream from the primary", is_streaming, NULL));
	PQfinish(own);
	ctl_say("this node is cloned");
}

/* A server that dies in its clone looks like one that could not start. */
static void
undo_start(void *local)
{
	ctl_setup_refuse_undo_in_rejoin(local);
}

CtlExit
ctl_commands_reinit(Ctl *ctl)
{
	CtlLocal   *local = ctl_local_find(ctl->local);
	const char *request = ctl_local_data_file(local, REINIT_REQUEST_FILE);
	const CtlPrimary *primary = NULL;

	if (ctl_setup_configured_id(local) < 0 || !ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.failover", false))
		ctl_fail(NULL, "To make a new node, use \"pg_leaderctl join\".",
				 "the server in \"%s\" is not a node with pg_leader.failover", local->data_directory);
	ctl_local_find_programs(local, local->version);
	ctl_local_check(local, ctl->dry_run);
	local->start_options = local->former_options;
	if (!ctl_file_exists(request))
	{
		ctl_local_check_stop(local);
		primary = check_primary(ctl, local);
		ctl_plan_write(request, psprintf("%d %u %d\n", Max(primary->node_id, 0), primary->timeline, primary->port));
	}
	ctl_trial_run(local, NULL, &ctl->local->settings);
	ctl_trial_end();
	if (ctl->dry_run)
	{
		ctl_say("nothing was changed; without --dry-run, the command would %s",
				primary ? psprintf("replace the data by a clone of server %s", primary->name) : "finish an interrupted clone");
		return CTL_YES;
	}

	if (primary && !ctl->is_confirmed)
		await_grant(local);
	ctl_local_begin_changes(local, "reinit");
	ctl_local_restore_on_failure(local);
	ctl_say("cloning %s; the old data stays until the clone is complete", primary ? primary->name : "again");

	/*
	 * A server that runs would carry the request out at any restart,
	 * unattended.
	 */
	if (primary)
	{
		refuse_primary(local);
		ctl_local_stop(local);
		ctl_file_remove(ctl_local_data_file(local, REINIT_FAILURE_FILE));
		ctl_plan_apply(NULL);
	}
	ctl_steps_on_failure(undo_start, local);
	ctl_local_start(local);

	/*
	 * From here on it is the server that returns to its old data after a
	 * failure.
	 */
	ctl_steps_keep();
	await_clone(local, primary);
	await_stream(ctl, local, primary);
	return CTL_YES;
}
