/*-------------------------------------------------------------------------
 *
 * switchover_transfer.c
 *		Has the primary check its successor and hand over, and waits for the new primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/connection.h"
#include "bin/client/query.h"
#include "bin/cluster/left_behind.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/switchover/pgbouncer.h"
#include "bin/switchover/supervisor.h"
#include "bin/switchover/switchover.h"
#include "common/logging.h"

/* How long a request may still take to appear at the server after its connection has broken. */
#define IN_FLIGHT_US			INT64CONST(1000000)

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

/*
 * Returns the error of this node's server, or NULL if it has none, or no
 * server is known to be this node's.
 */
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

/*
 * Returns the parameters for polling the servers' status during the wait.  If
 * "statement" is not NULL, each server gets that statement first, and it is
 * canceled at a signal or when the time is up.
 */
static CtlRepetition
make_repetition(const Switchover *run, const char *statement, const CtlWait *wait)
{
	return (CtlRepetition)
	{
		.first_query = statement ? statement : run->look_query,
			.query = run->look_query,
			.limit_us = ctl_wait_left_us(wait) + run->ctl->limit_us,
			.interval_us = LOOK_INTERVAL_US,
			.end_us = ctl_wait_end_us(wait),
			.is_interrupted = statement ? ctl_supervisor_is_interrupted : NULL,
			.grace_us = run->ctl->limit_us,
	};
}

/* Callback that ends the polling at the first answer or failure. */
static bool
is_any_answer(const CtlNode *nodes, int count, const void *about)
{
	return true;
}

/*
 * Returns the query that makes the primary choose and check its successor.
 * Before version 0.3 (can_prepare is false) the server has no such check, so
 * the query only returns the named or the best-ranked node.
 */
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

/* Has this node's server neither answered nor failed in any other way than by its silence? */
static bool
is_silent(const Ctl *ctl, int node_id)
{
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (node->server->node_id == node_id)
			return node->has_timed_out || node->state == CTL_IDLE;
	}
	return false;
}

/*
 * Waits until the successor has answered, or else records a failure and returns false.  A server that has just
 * restarted streams before it accepts sessions.
 */
static bool
await_successor(Switchover *run, int node_id, bool is_backdated)
{
	const Ctl  *ctl = run->ctl;
	CtlWait		wait = ctl_wait_begin(SETTLE_LIMIT_US);

	if (is_backdated)
		wait = ctl_wait_backdate(wait);
	if (!has_answered(ctl, node_id))
		ctl_switchover_look(run, &wait);
	while (!has_answered(ctl, node_id) && failure_of(ctl, node_id) &&
		   ctl_switchover_look_again(run, &wait, "the successor to answer"))
		;
	return has_answered(ctl, node_id) ||
		ctl_switchover_fail(run, CTL_NO, psprintf("node %d is not among the servers that answer", node_id),
							failure_of(ctl, node_id),
							ctl_hint(failure_of(ctl, node_id) ? HINT_RETRY_WHEN_ADMITTED :
									 HINT_NAME_ALL_SERVERS));
}

/* Returns the note of a primary that has withdrawn its check, in which a lasting obstacle shows, or NULL. */
static const char *
ask_for_obstacle(const Ctl *ctl, CtlNode *primary)
{
	if (primary->state != CTL_REFUSED)
		return NULL;
	ctl_query_ask(ctl->servers, primary, 1, "SELECT note FROM pg_leader_status",
				  ctl_clock_now_us() + ctl_wait_least_answer_us(ctl->limit_us), NULL, NULL);
	return primary->state == CTL_ANSWERED ? ctl_view_describe_troubles(primary, 1, NULL) : NULL;
}

bool
ctl_switchover_prepare(Switchover *run)
{
	Ctl		   *ctl = run->ctl;
	CtlNode    *former = &ctl->nodes[run->former_index];
	bool		can_prepare = ctl_view_text(former, "can_prepare")[0] == 't';
	CtlWait		wait;
	CtlRepetition repetition;
	CtlLeftBehind slots;
	char	   *query;

	if (!can_prepare && ctl->dry_run)
		return ctl_switchover_fail(run, CTL_CANNOT_TELL,
								   pg_strdup("--dry-run needs version 0.3 of the extension in this database"),
								   NULL, ctl_hint(HINT_ALTER_EXTENSION));
	if (!ctl_switchover_may_go_on(run))
		return false;

	/* The primary would spend the time of --timeout again on a silent node. */
	if (ctl_wait_has_timeout() && ctl->node_id >= 0 && is_silent(ctl, ctl->node_id) &&
		!await_successor(run, ctl->node_id, true))
		return false;
	slots = ctl_left_behind_slots(ctl, former);
	if (slots.status != CTL_YES)
		return ctl_switchover_fail(run, slots.status, slots.message, slots.detail, slots.hint);
	wait = ctl_wait_begin(PREPARE_LIMIT_US);
	query = make_prepare_query(ctl, can_prepare);
	repetition = make_repetition(run, query, &wait);

	/* A check that is withdrawn has no outcome that would be worth a wait. */
	repetition.grace_us = ctl_wait_least_answer_us(ctl->limit_us);
	ctl_query_end(former, 1);
	(void) ctl_query_repeat(ctl->servers, former, 1, &repetition, is_any_answer, NULL);
	pg_free(query);
	if (!ctl_switchover_may_go_on(run))
		return false;
	if (ctl_wait_is_over(&wait))
		ctl_wait_give_up(&wait, "the primary to check its successor");
	if (former->state != CTL_UNREACHABLE && ctl_wait_is_over(&wait))
		return ctl_switchover_fail(run, CTL_NO, pg_strdup("timed out before the switchover began"),
								   ask_for_obstacle(ctl, former), ctl_hint(HINT_ALLOW_MORE_TIME));
	if (former->state != CTL_ANSWERED)
		return ctl_switchover_fail_at_node(run, former->state == CTL_REFUSED ? CTL_NO : CTL_CANNOT_TELL, former);
	run->successor_id = (int) ctl_view_number(former, 0, -1);
	if (run->successor_id < 0)
		return ctl_switchover_fail(run, CTL_NO, pg_strdup("no node can take over"), NULL, ctl_hint(HINT_SEE_PEERS));

	/*
	 * Pass on the primary's warning, such as that the successor takes over
	 * only because no better node can.
	 */
	if (former->warning && !ctl->quiet)
		pg_log_warning("%s", former->warning);

	/* The successor may have come up while the primary waited for it. */
	ctl_query_end(former, 1);
	return await_successor(run, run->successor_id, false);
}

/*
 * Records the former primary's answer to our request to hand over to the
 * successor, or the loss of its connection.
 */
static void
take_answer(Switchover *run, const CtlNode *former)
{
	run->answered_us = ctl_clock_now_us();
	run->lost = former->state == CTL_UNREACHABLE;
	run->refusal.server = former->server;
	run->refusal.message = ctl_switchover_copy_text(former->message);
	run->refusal.detail = ctl_switchover_copy_text(former->detail);
	run->refusal.hint = ctl_switchover_copy_text(former->hint);
}

/*
 * Might the former primary still carry out our request to hand over to the
 * successor?  That is so until it has answered.  If the connection was lost,
 * it is so for IN_FLIGHT_US, and as long as the request is seen running
 * there.
 */
static bool
is_request_pending(const Switchover *run, const CtlNode *former)
{
	return run->answered_us == 0 ||
		(run->lost && (ctl_view_text(former, "has_request")[0] == 't' ||
					   ctl_clock_now_us() < run->answered_us + IN_FLIGHT_US));
}

/*
 * Callback that ends the polling for a primary during a switchover; "about"
 * points to a pointer to the Switchover.  Sets run->primary and returns true
 * if there is a primary that is going to stay.  The former primary does not
 * count while our request that it hand over may still be pending.
 */
static bool
has_settled(const CtlNode *nodes, int count, const void *about)
{
	Switchover *run = *(Switchover *const *) about;

	if (run->answered_us == 0 && nodes[run->former_index].state != CTL_IDLE)
		take_answer(run, &nodes[run->former_index]);
	for (int i = 0; i < count; i++)
	{
		CtlPoolerTarget target = ctl_switchover_target_of(&nodes[i]);

		if (!ctl_switchover_is_primary(&nodes[i]) || ctl_view_is_foreign(&nodes[i], ctl_switchover_cluster_id(run)) ||
			target.term < run->primary.term ||
			(target.term <= run->progress->requested_term && is_request_pending(run, &nodes[i])))
			continue;
		run->primary = target;
		run->primary_index = i;
		run->resumed_us = ctl_clock_now_us();
	}
	return run->primary.node_id >= 0;
}

bool
ctl_switchover_await_primary(Switchover *run, const char *statement, const CtlWait *wait)
{
	Ctl		   *ctl = run->ctl;
	CtlNode    *nodes = pg_malloc0(ctl->count * sizeof(CtlNode));
	CtlRepetition repetition = make_repetition(run, statement, wait);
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

bool
ctl_switchover_request(Switchover *run, const CtlWait *wait)
{
	char	   *statement;
	bool		found;

	statement = psprintf("SELECT CASE WHEN pg_leader_node_id() = %d AND pg_leader_term() = "
						 INT64_FORMAT " AND " CTL_STARTED_AT " = " INT64_FORMAT " THEN pg_leader_transfer(%d) END",
						 run->former.node_id, run->former.term, run->former_started_at, run->successor_id);
	run->progress->requested_term = run->former.term;
	found = ctl_switchover_await_primary(run, statement, wait);
	pg_free(statement);
	if (ctl_supervisor_is_interrupted())
		run->canceled = "interrupted";
	else if (ctl_wait_is_over(wait))
		run->canceled = "timed out";

	/*
	 * Paused connection poolers need a primary to point at, so keep waiting
	 * for one even after a signal.
	 */
	if (!found && run->ctl->pooler_count > 0)
	{
		run->lost = run->lost || run->answered_us == 0;
		run->answered_us = ctl_clock_now_us();
		found = ctl_switchover_await_primary(run, NULL, wait);
	}
	return found;
}
