/*-------------------------------------------------------------------------
 *
 * switchover.c
 *		The command "switchover": a planned change of primary.
 *
 * The primary does the work, in pg_leader_transfer().  This command adds the checks before,
 * the wait for the new primary after, and the poolers in between.  change_primary() is the course:
 *
 * 1. Find the one server that accepts writes.
 * 2. Check each PgBouncer (pgbouncer.c).  To prove that it includes the given file, the file
 *    gets one more entry for a moment; a given command is run once.
 * 3. Have the primary choose and check its successor.  --dry-run ends here.
 * 4. Pause the poolers.  This is the first step that clients notice.
 * 5. Request the transfer, and ask all servers until one accepts writes.
 * 6. Point the poolers at that one, and resume them, whatever has failed since step 4.
 *
 * So whatever can be refused comes first, while clients go on.  A signal or the time limit
 * cancels the request, but that may come too late, so the command still follows it.  The
 * result is what the servers show, not what the former primary answers: that answer may be lost.
 *
 * Runs of the command take turns (cluster/turn.h).  If the primary has changed since the first of
 * them began, the others only point their own poolers at it.
 *
 * With --zone, changes of roles come before and after all that (zone_move.h).  With poolers, all of
 * it runs in a worker, which the original process supervises (supervisor.h).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/wait.h>

#include "bin/client/extension.h"
#include "bin/cluster/commands.h"
#include "bin/cluster/members.h"
#include "bin/cluster/print.h"
#include "bin/cluster/turn.h"
#include "bin/lib/clock.h"
#include "bin/output/json.h"
#include "bin/output/json_error.h"
#include "bin/output/message.h"
#include "bin/switchover/pgbouncer.h"
#include "bin/switchover/supervisor.h"
#include "bin/switchover/zone_move.h"
#include "common/logging.h"

/* Without --timeout.  The preparation includes a checkpoint. */
#define PREPARE_LIMIT_US		INT64CONST(600000000)
#define SWITCH_LIMIT_US			INT64CONST(60000000)

#define LOOK_INTERVAL_US		INT64CONST(20000)
#define RESUME_INTERVAL_US		200000

/* For a promotion that is under way, or a successor that has just started. */
#define SETTLE_LIMIT_US			INT64CONST(10000000)

/* A measured pause that is longer may include a wait during which writes went on. */
#define BRIEF_PAUSE_US			INT64CONST(1000000)

/* How long ago the former primary stopped accepting writes, as the new one knows. */
#define STOP_QUERY \
"SELECT " CTL_IF_MAY_CALL("pg_leader_get_primary_changes()", \
	"(SELECT (1000000 * extract(epoch FROM clock_timestamp() - changed_at + writes_stopped))::bigint" \
	" FROM pg_leader_get_primary_changes() WHERE term = " INT64_FORMAT " AND old_primary_id = %d)", "NULL")

/* A request whose connection broke may take so long to show at the server. */
#define IN_FLIGHT_US			INT64CONST(1000000)

/* What the supervisor has to know if the worker is killed. */
typedef struct Progress
{
	bool		finished;
	int64		requested_term; /* of the primary that was asked; 0: none yet */
	char		cluster_id[24]; /* of that primary; empty: not known */
	bool		paused[FLEXIBLE_ARRAY_MEMBER];	/* for each pooler */
} Progress;

typedef struct Failure
{
	char	   *message;
	char	   *detail;			/* these two may be NULL */
	char	   *hint;
} Failure;

typedef struct Switchover
{
	Ctl		   *ctl;
	char	   *look_query;
	volatile Progress *progress;
	CtlTurn    *turn;
	const RaftNodeRole *zone_roles; /* if any voter of a zone will do; or NULL */

	CtlPoolerTarget former;		/* node_id is -1 while unknown, as in the next */
	CtlPoolerTarget primary;	/* at the end */
	int64		former_started_at;
	int			former_index;	/* these two: among ctl->nodes */
	int			primary_index;
	int			successor_id;	/* -1: unknown */

	/* The request and its answer, which is missing while answered_us is 0. */
	int64		answered_us;
	bool		lost;
	const char *canceled;		/* why it was canceled; NULL: it was not */
	CtlNode		refusal;		/* only server and texts */

	int64		stopped_us;		/* when writes may have stopped; 0: never */
	int64		resumed_us;		/* when they were possible again; 0: unknown */
	CtlExit		status;
	Failure    *failures;
	int			failure_count;
} Switchover;

/* --- failures ------------------------------------------------------------- */

static char *
copy_or_null(const char *text)
{
	return text ? pg_strdup(text) : NULL;
}

/*
 * Notes a failure, and takes its message.  Always returns false.  Nothing is printed
 * yet: output can block, and poolers may be paused.
 */
static bool
fail(Switchover *run, CtlExit status, char *message, const char *detail, const char *hint)
{
	run->failures = pg_realloc(run->failures, (run->failure_count + 1) * sizeof(Failure));
	run->failures[run->failure_count++] = (Failure)
	{
		message, copy_or_null(detail), copy_or_null(hint)
	};
	run->status = Max(run->status, status);
	return false;
}

static bool
fail_at_node(Switchover *run, CtlExit status, const CtlNode *node)
{
	return fail(run, status, psprintf("%s: %s", ctl_print_server(node), node->message),
				node->detail, node->hint);
}

static bool
fail_at_pooler(Switchover *run, const CtlPooler *pooler, const char *action)
{
	return fail(run, CTL_NO,
				psprintf("could not %s PgBouncer %s: %s", action, pooler->name, pooler->error),
				NULL, pooler->hint);
}

static bool
may_go_on(Switchover *run)
{
	return !ctl_supervisor_is_interrupted() ||
		fail(run, CTL_NO, pg_strdup("interrupted before the switchover began"), NULL, NULL);
}

static int64
deadline(const Ctl *ctl, int64 default_us)
{
	return ctl_clock_now_us() + (ctl->timeout_us >= 0 ? ctl->timeout_us : default_us);
}

/* --- looking at the cluster ----------------------------------------------- */

/* Only poolers need the primary's address, which not every user may read. */
static char *
make_look_query(const Ctl *ctl)
{
	return psprintf("SELECT w.*%s, " CTL_CLUSTER_ID " AS cluster_id,"
					" to_regproc(" CTL_NAMES("pg_leader_prepare_switchover") ") IS NOT NULL AS can_prepare,"
					" EXISTS (SELECT FROM pg_stat_activity WHERE state = 'active' AND"
					" strpos(query, 'pg_leader_' || 'transfer(') > 0) AS has_request"
					" FROM (%s) AS w%s",
					ctl->pooler_count > 0 ? ", s.leader_host, s.leader_port" : "",
					ctl_view_writable_query,
					ctl->pooler_count > 0 ? ", pg_leader_status AS s" : "");
}

static bool
is_primary(const CtlNode *node)
{
	return ctl_view_find_primary(node, 1, NULL) && ctl_view_has_failover(node) &&
		ctl_view_is_leader(node);
}

static CtlPoolerTarget
target_of(const CtlNode *node)
{
	CtlPoolerTarget target = {
		.node_id = (int) ctl_view_number(node, CTL_STATUS_NODE_ID, -1),
		.term = ctl_view_number(node, CTL_STATUS_TERM, 0),
	};

	strlcpy(target.host, ctl_view_text(node, "leader_host"), sizeof(target.host));
	strlcpy(target.port, ctl_view_text(node, "leader_port"), sizeof(target.port));
	return target;
}

static char *
cluster_id_of(const Switchover *run)
{
	return unvolatize(Progress *, run->progress)->cluster_id;
}

static void
look(Switchover *run, CtlNode *nodes, int count)
{
	ctl_query_ask(run->ctl->servers, nodes, count, run->look_query,
				  ctl_clock_now_us() + run->ctl->limit_us, NULL, NULL);
	ctl_view_exclude_foreign(nodes, count, cluster_id_of(run));
}

static bool
has_answered(const Ctl *ctl, int node_id)
{
	for (int i = 0; i < ctl->count; i++)
	{
		if (ctl_view_number(&ctl->nodes[i], CTL_STATUS_NODE_ID, -1) == node_id)
			return true;
	}
	return false;
}

/* Why the server of that node has not answered; NULL if no server is known to be that node's. */
static const char *
failure_of(const Ctl *ctl, int node_id)
{
	for (int i = 0; i < ctl->count; i++)
	{
		if (ctl->nodes[i].server->node_id == node_id)
			return ctl->nodes[i].message;
	}
	return NULL;
}

static bool
is_one_cluster(Switchover *run, const CtlNode *primary, const CtlNode *rival)
{
	Ctl		   *ctl = run->ctl;
	char	   *message;

	if (rival)
		return fail(run, CTL_NO, pg_strdup("more than one server accepts writes"), NULL, CTL_ONE_CLUSTER_HINT);
	if ((message = ctl_view_find_second_cluster(ctl, primary)) != NULL)
		return fail(run, CTL_NO, message, NULL, CTL_ONE_CLUSTER_HINT);
	ctl_view_exclude_foreign(ctl->nodes, ctl->count, cluster_id_of(run));
	return true;
}

/* Is there no primary only because an election or a promotion is not over? */
static bool
is_changing(const Switchover *run)
{
	const Ctl  *ctl = run->ctl;
	const CtlNode *primary = ctl_view_find_primary(ctl->nodes, ctl->count, NULL);
	bool		has_failover = false;

	for (int i = 0; i < ctl->count; i++)
		has_failover |= ctl_view_has_failover(&ctl->nodes[i]);
	return has_failover && !primary && (run->turn->is_shared || ctl_view_some_leads(ctl->nodes, ctl->count, NULL));
}

/* Returns false, without a look, if there is no time left. */
static bool
look_again(Switchover *run, int64 end_us)
{
	if (ctl_supervisor_is_interrupted() || ctl_clock_now_us() >= end_us)
		return false;
	pg_usleep(LOOK_INTERVAL_US);
	look(run, run->ctl->nodes, run->ctl->count);
	return true;
}

/* Waits for all servers, or one of another cluster could pass for the successor. */
static bool
find_primary(Switchover *run)
{
	Ctl		   *ctl = run->ctl;
	int			answered = 0;
	const CtlNode *primary;
	const CtlNode *rival;
	int64		end_us = deadline(ctl, SETTLE_LIMIT_US);

	run->former.node_id = -1;
	look(run, ctl->nodes, ctl->count);
	while (is_changing(run) && look_again(run, end_us))
		;
	for (int i = 0; i < ctl->count; i++)
	{
		const CtlNode *node = &ctl->nodes[i];

		if (node->state != CTL_ANSWERED)
			continue;
		answered++;
		if (!ctl_view_has_failover(node))
			return fail(run, CTL_NO, psprintf("%s: pg_leader.failover is off", ctl_print_server(node)),
						NULL, "Use \"transfer\" or \"step-down\" to change the leader.");
	}
	primary = ctl_view_find_primary(ctl->nodes, ctl->count, &rival);
	if (primary && is_primary(primary))
	{
		run->former = target_of(primary);
		run->former_index = (int) (primary - ctl->nodes);
		run->former_started_at = strtoll(ctl_view_text(primary, "started_at"), NULL, 10);
		strlcpy(cluster_id_of(run), ctl_view_text(primary, "cluster_id"), sizeof(run->progress->cluster_id));
		return is_one_cluster(run, primary, rival);
	}

	for (int i = 0; i < ctl->count && !ctl->quiet; i++)
		ctl_print_failure(&ctl->nodes[i]);
	return fail(run, answered == ctl->count ? CTL_NO : CTL_CANNOT_TELL,
				pg_strdup("no server has reported that it accepts writes"), NULL,
				ctl->member_count > 0 ? "\"pg_leaderctl list\" shows why there is no primary." :
				"Name the servers of all nodes.  \"status\" shows whether there is a primary.");
}

/* --- before the request --------------------------------------------------- */

/* If the primary is to stay, a pooler that was left at any member is put right. */
static bool
check_poolers(Switchover *run)
{
	Ctl		   *ctl = run->ctl;
	char	  **addresses = pg_malloc0((ctl->count + 1) * sizeof(char *));
	int			count = 0;
	bool		fit = true;

	for (int i = 0; i < ctl->count; i++)
	{
		const CtlServer *server = ctl->nodes[i].server;

		if (i == run->former_index || ctl->node_id == run->former.node_id)
			addresses[count++] = psprintf("%s:%s", server->host ? server->host : server->hostaddr,
										  server->port);
	}
	for (int i = 0; fit && i < ctl->pooler_count; i++)
		fit = may_go_on(run) &&
			(ctl_pgbouncer_check(&ctl->poolers[i], &run->former, addresses) ||
			 fail_at_pooler(run, &ctl->poolers[i], "use"));
	while (count > 0)
		pg_free(addresses[--count]);
	pg_free(addresses);
	return fit;
}

/* Asks the statement once, and cancels it at a signal or at end_us; then looks. */
static CtlRepetition
make_repetition(const Switchover *run, const char *statement, int64 end_us)
{
	return (CtlRepetition)
	{
		.first_query = statement ? statement : run->look_query,
			.query = run->look_query,
			.limit_us = end_us - ctl_clock_now_us() + run->ctl->limit_us,
			.interval_us = LOOK_INTERVAL_US,
			.end_us = end_us,
			.is_interrupted = statement ? ctl_supervisor_is_interrupted : NULL,
			.grace_us = run->ctl->limit_us,
	};
}

/* A CtlSettled. */
static bool
is_any_answer(const CtlNode *nodes, int count, const void *about)
{
	return true;
}

/* Before version 0.3 the server has no check of its own to call. */
static char *
make_prepare_query(const Ctl *ctl, bool can_prepare)
{
	if (can_prepare)
		return psprintf("SELECT pg_leader_prepare_switchover(nullif(%d, -1), %s)",
						ctl->node_id, ctl->dry_run ? "true" : "false");
	return ctl->node_id < 0 ?
		pg_strdup("SELECT node_id FROM pg_leader_peers WHERE rank IS NOT NULL ORDER BY rank LIMIT 1") :
		psprintf("SELECT %d", ctl->node_id);
}

/* Has the primary choose and check its successor. */
static bool
prepare(Switchover *run)
{
	Ctl		   *ctl = run->ctl;
	CtlNode    *former = &ctl->nodes[run->former_index];
	bool		can_prepare = ctl_view_text(former, "can_prepare")[0] == 't';
	int64		end_us = deadline(ctl, PREPARE_LIMIT_US);
	CtlRepetition repetition;
	char	   *query;

	if (!can_prepare && ctl->dry_run)
		return fail(run, CTL_CANNOT_TELL,
					pg_strdup("--dry-run needs version 0.3 of the extension in this database"),
					NULL, "Run ALTER EXTENSION pg_leader UPDATE.");
	if (!may_go_on(run))
		return false;
	query = make_prepare_query(ctl, can_prepare);
	repetition = make_repetition(run, query, end_us);
	ctl_query_end(former, 1);
	(void) ctl_query_repeat(ctl->servers, former, 1, &repetition, is_any_answer, NULL);
	pg_free(query);
	if (!may_go_on(run))
		return false;
	if (former->state != CTL_UNREACHABLE && ctl_clock_now_us() >= end_us)
		return fail(run, CTL_NO, pg_strdup("timed out before the switchover began"), NULL,
					"Allow more time with --timeout.");
	if (former->state != CTL_ANSWERED)
		return fail_at_node(run, former->state == CTL_REFUSED ? CTL_NO : CTL_CANNOT_TELL, former);
	run->successor_id = (int) ctl_view_number(former, 0, -1);
	if (run->successor_id < 0)
		return fail(run, CTL_NO, pg_strdup("no node can take over"), NULL,
					"\"peers\" shows what the primary knows about the others.");

	/* The primary warns of a successor that is only a last resort. */
	if (former->warning && !ctl->quiet)
		pg_log_warning("%s", former->warning);

	/* It may have come up while the primary waited for it. */
	ctl_query_end(former, 1);
	if (!has_answered(ctl, run->successor_id))
		look(run, ctl->nodes, ctl->count);

	/* A server that has just restarted streams before it accepts sessions. */
	end_us = deadline(ctl, SETTLE_LIMIT_US);
	while (!has_answered(ctl, run->successor_id) && failure_of(ctl, run->successor_id) && look_again(run, end_us))
		;
	return has_answered(ctl, run->successor_id) ||
		fail(run, CTL_NO,
			 psprintf("node %d is not among the servers that answer", run->successor_id),
			 failure_of(ctl, run->successor_id),
			 failure_of(ctl, run->successor_id) ? "Try again when it accepts this login." :
			 "Name the servers of all nodes.");
}

static bool
pause_poolers(Switchover *run)
{
	Ctl		   *ctl = run->ctl;
	CtlPooler  *failed = ctl_pgbouncer_pause(ctl->poolers, ctl->pooler_count,
											 ctl->pause_timeout_us, ctl_supervisor_is_interrupted,
											 &run->stopped_us);

	return failed ? fail_at_pooler(run, failed, "pause") : may_go_on(run);
}

/* --- the request and its outcome ------------------------------------------ */

static void
take_answer(Switchover *run, const CtlNode *former)
{
	run->answered_us = ctl_clock_now_us();
	run->lost = former->state == CTL_UNREACHABLE;
	run->refusal.server = former->server;
	run->refusal.message = copy_or_null(former->message);
	run->refusal.detail = copy_or_null(former->detail);
	run->refusal.hint = copy_or_null(former->hint);
}

/* May the primary that was asked still hand over? */
static bool
is_request_pending(const Switchover *run, const CtlNode *former)
{
	return run->answered_us == 0 ||
		(run->lost && (ctl_view_text(former, "has_request")[0] == 't' ||
					   ctl_clock_now_us() < run->answered_us + IN_FLIGHT_US));
}

/* A CtlSettled about a Switchover: is there a primary that is to stay? */
static bool
has_settled(const CtlNode *nodes, int count, const void *about)
{
	Switchover *run = *(Switchover *const *) about;

	if (run->answered_us == 0 && nodes[run->former_index].state != CTL_IDLE)
		take_answer(run, &nodes[run->former_index]);
	for (int i = 0; i < count; i++)
	{
		CtlPoolerTarget target = target_of(&nodes[i]);

		if (!is_primary(&nodes[i]) || ctl_view_is_foreign(&nodes[i], cluster_id_of(run)) ||
			target.term < run->primary.term ||
			(target.term <= run->progress->requested_term && is_request_pending(run, &nodes[i])))
			continue;
		run->primary = target;
		run->primary_index = i;
		run->resumed_us = ctl_clock_now_us();
	}
	return run->primary.node_id >= 0;
}

/*
 * Asks all servers until one accepts writes, beginning with the statement, if any.  So a
 * former primary that hangs, or answers late, delays nothing.
 */
static bool
await_primary(Switchover *run, const char *statement, int64 end_us)
{
	Ctl		   *ctl = run->ctl;
	CtlNode    *nodes = pg_malloc0(ctl->count * sizeof(CtlNode));
	CtlRepetition repetition = make_repetition(run, statement, end_us);
	bool		found;

	for (int i = 0; i < ctl->count; i++)
		nodes[i].server = ctl->nodes[i].server;
	run->primary.node_id = -1;
	run->resumed_us = 0;
	found = ctl_query_repeat(ctl->servers, nodes, ctl->count, &repetition, has_settled, &run);
	ctl_query_end(nodes, ctl->count);
	pg_free(nodes);
	return found;
}

/* Every server gets the statement, but only the primary that was found acts on it, and only in that term. */
static bool
request(Switchover *run, int64 end_us)
{
	char	   *statement;
	bool		found;

	statement = psprintf("SELECT CASE WHEN pg_leader_node_id() = %d AND pg_leader_term() = "
						 INT64_FORMAT " AND " CTL_STARTED_AT " = " INT64_FORMAT " THEN pg_leader_transfer(%d) END",
						 run->former.node_id, run->former.term, run->former_started_at, run->successor_id);
	run->progress->requested_term = run->former.term;
	found = await_primary(run, statement, end_us);
	pg_free(statement);
	if (ctl_supervisor_is_interrupted())
		run->canceled = "interrupted";
	else if (ctl_clock_now_us() >= end_us)
		run->canceled = "timed out";

	/* Poolers need a primary, so a signal does not shorten the wait for one. */
	if (!found && run->ctl->pooler_count > 0)
	{
		run->lost = run->lost || run->answered_us == 0;
		run->answered_us = ctl_clock_now_us();
		found = await_primary(run, NULL, end_us);
	}
	return found;
}

static bool
is_still_primary(Switchover *run)
{
	CtlNode    *node = &run->ctl->nodes[run->primary_index];

	look(run, node, 1);
	return is_primary(node) && target_of(node).term == run->primary.term;
}

/* Points the poolers at the primary, and again if a failover has come between. */
static void
repoint_poolers(Switchover *run, int64 end_us)
{
	Ctl		   *ctl = run->ctl;
	bool	   *done = pg_malloc0(ctl->pooler_count * sizeof(bool));

	do
	{
		for (int i = 0; i < ctl->pooler_count; i++)
			done[i] = ctl_pgbouncer_repoint(&ctl->poolers[i], &run->primary);
	} while (!is_still_primary(run) && await_primary(run, NULL, end_us));

	for (int i = 0; i < ctl->pooler_count; i++)
	{
		if (!done[i])
			(void) fail_at_pooler(run, &ctl->poolers[i], "repoint");
	}
	pg_free(done);
}

static void
resume_poolers(Switchover *run)
{
	Ctl		   *ctl = run->ctl;
	int64		end_us = deadline(ctl, SWITCH_LIMIT_US);
	bool		all;

	do
	{
		all = true;
		for (int i = 0; i < ctl->pooler_count; i++)
			all = ctl_pgbouncer_resume(&ctl->poolers[i]) && all;
		if (!all)
			pg_usleep(RESUME_INTERVAL_US);
	} while (!all && ctl_clock_now_us() < end_us);

	if (ctl->pooler_count > 0 && (run->resumed_us > 0 || run->progress->requested_term == 0))
		run->resumed_us = all ? ctl_clock_now_us() : 0;
	for (int i = 0; i < ctl->pooler_count; i++)
	{
		if (!*ctl->poolers[i].paused)
			continue;
		ctl->poolers[i].hint = "It may still be paused.  Run RESUME on its console.";
		(void) fail_at_pooler(run, &ctl->poolers[i], "resume");
	}
}

/* Says what is wrong if the successor has not become the primary. */
static void
judge(Switchover *run)
{
	int			primary_id = run->primary.node_id;
	bool		unchanged = primary_id == run->former.node_id && run->primary.term == run->former.term;

	if (run->canceled && unchanged)
	{
		(void) fail(run, CTL_NO, psprintf("%s: the switchover was withdrawn, and node %d is still the primary",
										  run->canceled, primary_id), NULL, NULL);
		return;
	}
	if (run->canceled && primary_id >= 0 && !run->ctl->quiet)
		pg_log_warning("%s, but too late to withdraw the switchover", run->canceled);
	if (primary_id == run->successor_id)
		return;
	if (run->refusal.message && !run->canceled && (!run->lost || unchanged))
		(void) fail_at_node(run, CTL_NO, &run->refusal);

	if (primary_id < 0)
		(void) fail(run, CTL_CANNOT_TELL,
					psprintf("%s: no server has reported that it accepts writes",
							 run->canceled ? run->canceled : "timed out"),
					"The switchover may be carried out nevertheless.",
					run->ctl->pooler_count > 0 ? "Check \"status\", and where PgBouncer points." : NULL);
	else if (primary_id == run->former.node_id)
		(void) fail(run, CTL_NO, psprintf(unchanged ? "node %d is still the primary" :
										  "node %d was elected again", primary_id), NULL, NULL);
	else if (run->zone_roles ? run->zone_roles[primary_id % RAFT_MAX_NODES] != RAFT_NODE_VOTER : run->ctl->node_id >= 0)
		(void) fail(run, CTL_NO, psprintf("node %d became the primary, not node %d",
										  primary_id, run->successor_id), NULL, NULL);
	else if (!run->ctl->quiet)
		pg_log_warning("node %d became the primary, not node %d", primary_id, run->successor_id);
}

/* The primary may have waited for transactions, for replay or for a restart, while writes went on. */
static void
correct_pause(Switchover *run)
{
	CtlNode    *node = &run->ctl->nodes[run->primary_index];
	int64		asked_us = ctl_clock_now_us();
	char	   *query;

	if (run->ctl->pooler_count > 0 || run->primary.node_id < 0 || run->primary.term == run->former.term ||
		run->resumed_us - run->stopped_us < BRIEF_PAUSE_US)
		return;
	query = psprintf(STOP_QUERY, run->primary.term, run->former.node_id);
	ctl_query_ask(run->ctl->servers, node, 1, query, asked_us + run->ctl->limit_us, NULL, NULL);
	pg_free(query);
	if (ctl_view_field(node, 0))
		run->stopped_us = Min(Max(run->stopped_us, asked_us - ctl_view_number(node, 0, 0)), run->resumed_us);
}

/* Has the primary that was to go been replaced while this run waited? */
static bool
is_replaced(const Switchover *run)
{
	int			replaced_id = run->ctl->replaced_primary_id;

	if (replaced_id < 0 && run->turn->is_shared)
		replaced_id = run->turn->leader_id;
	return run->ctl->node_id < 0 && replaced_id >= 0 && replaced_id != run->former.node_id;
}

static void
change_primary(Switchover *run)
{
	Ctl		   *ctl = run->ctl;

	if (!find_primary(run))
		return;
	if (is_replaced(run))
	{
		ctl_turn_explain(run->turn);
		ctl->node_id = run->former.node_id;
	}
	if (!check_poolers(run))
		return;
	if (ctl->node_id == run->former.node_id)
	{
		run->successor_id = ctl->node_id;
		run->primary = run->former;
		run->primary_index = run->former_index;
		run->answered_us = ctl_clock_now_us();
		if (ctl->pooler_count > 0 && !ctl->dry_run)
			repoint_poolers(run, deadline(ctl, SWITCH_LIMIT_US));
		judge(run);
		return;
	}
	if (!prepare(run) || ctl->dry_run)
		return;

	if (pause_poolers(run))
	{
		int64		end_us = deadline(ctl, SWITCH_LIMIT_US);

		if (request(run, end_us) && ctl->pooler_count > 0 && run->primary.term != run->former.term)
			repoint_poolers(run, end_us);
		resume_poolers(run);
		correct_pause(run);
		judge(run);
	}
	else
		resume_poolers(run);
}

static bool
fail_at_move(Switchover *run, const CtlZoneMove *move)
{
	return fail(run, move->status, pg_strdup(move->message), move->detail[0] != '\0' ? move->detail : NULL, move->hint);
}

/* While both zones vote, each is needed.  So the votes end up where the primary is, if that can be done. */
static void
change_zone(Switchover *run)
{
	static CtlZoneMove move;
	Ctl		   *ctl = run->ctl;
	bool		has_arrived;
	bool		is_settled;

	move.ctl = ctl;
	move.is_interrupted = ctl_supervisor_is_interrupted;
	if (!ctl_zone_move_plan(&move))
	{
		(void) fail_at_move(run, &move);
		return;
	}
	run->zone_roles = ctl->node_id < 0 ? move.of_zone : NULL;
	run->successor_id = ctl->node_id = move.successor_id;
	if (!find_primary(run) || !check_poolers(run))
		return;
	if (ctl->dry_run || !move.moves_votes)
	{
		ctl_zone_move_show(&move);
		if (!move.has_new_voters)
			change_primary(run);
		return;
	}

	if (ctl_zone_move_raise(&move, deadline(ctl, SWITCH_LIMIT_US)) || fail_at_move(run, &move))
		change_primary(run);
	has_arrived = run->primary.node_id >= 0 && move.after[run->primary.node_id % RAFT_MAX_NODES] == RAFT_NODE_VOTER;
	if (has_arrived)
		is_settled = ctl_zone_move_lower(&move, deadline(ctl, SWITCH_LIMIT_US)) || fail_at_move(run, &move);
	else
		is_settled = ctl_zone_move_undo(&move, ctl_clock_now_us() + SWITCH_LIMIT_US);
	if (is_settled && (has_arrived || !move.is_resumed))
		ctl_zone_move_forget(&move);
	if (!is_settled)
		(void) fail(run, CTL_NO, pg_strdup("the move of the voters is not finished"),
					"While nodes of both zones vote, commits may wait for both, and the loss of either may stop the cluster.",
					move.can_note ? "Run the command again, with the same zone or the former one." :
					"Run the command again with --yes, and with the same zone or the former one.");
}

static void
switch_over(Switchover *run)
{
	run->turn = ctl_turn_take(run->ctl, "switchover", deadline(run->ctl, PREPARE_LIMIT_US) - ctl_clock_now_us(),
							  ctl_supervisor_is_interrupted);
	if (run->ctl->zones.head)
		change_zone(run);
	else
		change_primary(run);
	(void) ctl_turn_end(run->turn);
}

/* Finishes for a worker that has died, whose connections have gone with it. */
static void
clean_up(Switchover *run)
{
	int64		end_us = deadline(run->ctl, SWITCH_LIMIT_US);

	run->answered_us = ctl_clock_now_us();
	run->lost = true;
	if (run->progress->requested_term > 0 && await_primary(run, NULL, end_us) &&
		run->primary.term != run->progress->requested_term)
		repoint_poolers(run, end_us);
	resume_poolers(run);
	(void) fail(run, CTL_CANNOT_TELL, pg_strdup("the process that ran the switchover has died"),
				NULL, "Check \"status\".");
}

/* --- the result ----------------------------------------------------------- */

static void
tell(const Switchover *run)
{
	char		seconds[32] = "null";
	bool		measured = run->stopped_us > 0 && run->resumed_us > 0;

	for (int i = 0; i < run->failure_count && !run->ctl->quiet; i++)
	{
		pg_log_error("%s", run->failures[i].message);
		if (run->failures[i].detail)
			pg_log_error_detail("%s", run->failures[i].detail);
		if (run->failures[i].hint)
			pg_log_error_hint("%s", run->failures[i].hint);
	}
	if (measured)
		snprintf(seconds, sizeof(seconds), "%.3f", (run->resumed_us - run->stopped_us) / 1e6);

	if (run->ctl->json)
	{
		PQExpBuffer json = createPQExpBuffer();

		ctl_json_open(json, '{');
		ctl_print_verdict_json(json, "done", run->status);
		ctl_json_node_id(json, "former_primary", run->former.node_id);
		ctl_json_node_id(json, "successor", run->successor_id);
		ctl_json_node_id(json, "primary", run->primary.node_id);
		ctl_json_key(json, "writes_stopped");
		ctl_json_made(json, seconds);
		ctl_json_key(json, "message");
		ctl_json_text(json, run->failures ? run->failures->message : NULL);
		ctl_json_key(json, "detail");
		ctl_json_text(json, run->failures ? run->failures->detail : NULL);
		appendPQExpBufferChar(json, '}');
		ctl_print_json(stdout, json);
	}
	else if (run->ctl->quiet)
		return;
	else if (measured && run->primary.node_id >= 0 && run->primary.term != run->former.term)
		ctl_message_print("node %d is the primary; writes stopped for at most %s s\n", run->primary.node_id, seconds);
	else if (run->status == CTL_YES && run->primary.node_id >= 0)
		ctl_message_print("node %d is already the primary%s\n", run->primary.node_id,
						  run->ctl->pooler_count == 0 ? "" :
						  run->ctl->dry_run ? "; PgBouncer would be pointed at it" : "; PgBouncer was pointed at it");
	else if (run->status == CTL_YES)
		ctl_message_print("node %d can take over from node %d\n", run->successor_id, run->former.node_id);
}

/* False in the supervisor if the worker has told the result. */
static bool
switch_over_supervised(Switchover *run)
{
	int			wait_status = 0;

	switch (ctl_supervisor_fork(&wait_status))
	{
		case FORK_FAILED:
			(void) fail(run, CTL_NO, psprintf("could not fork: %m"), NULL, NULL);
			break;
		case FORK_IN_WORKER:
			switch_over(run);
			run->progress->finished = true;
			break;
		case FORK_WORKER_ENDED:
			if (run->progress->finished)
			{
				run->status = WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : CTL_CANNOT_TELL;
				if (run->ctl->json)
					ctl_json_error_disable();
				return false;
			}
			clean_up(run);
			break;
	}
	return true;
}

CtlExit
ctl_commands_switchover(Ctl *ctl)
{
	Switchover	run = {
		.ctl = ctl,
		.look_query = make_look_query(ctl),
		.progress = ctl_supervisor_share(sizeof(Progress) + ctl->pooler_count * sizeof(bool)),
		.former.node_id = -1,
		.primary.node_id = -1,
		.successor_id = -1,
	};
	bool		has_result = true;

	for (int i = 0; run.progress && i < ctl->pooler_count; i++)
	{
		ctl->poolers[i].limit_us = ctl->limit_us;
		ctl->poolers[i].paused = &run.progress->paused[i];
	}

	if (!run.progress)
		(void) fail(&run, CTL_NO, psprintf("could not map shared memory: %m"), NULL, NULL);
	else if (ctl->pooler_count > 0)
		has_result = switch_over_supervised(&run);
	else
	{
		ctl_supervisor_catch_signals();
		switch_over(&run);
	}
	if (has_result)
		tell(&run);

	for (int i = 0; i < ctl->pooler_count; i++)
		ctl_pgbouncer_end(&ctl->poolers[i]);
	ctl_query_end(&run.refusal, 1);
	pg_free(run.look_query);
	for (int i = 0; i < run.failure_count; i++)
	{
		pg_free(run.failures[i].message);
		pg_free(run.failures[i].detail);
		pg_free(run.failures[i].hint);
	}
	pg_free(run.failures);
	return run.status;
}
