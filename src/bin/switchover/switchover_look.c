/*-------------------------------------------------------------------------
 *
 * switchover_look.c
 *		Asks the servers during a switchover which of them is the primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/extension.h"
#include "bin/client/query.h"
#include "bin/cluster/print.h"
#include "bin/cluster/roster.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/switchover/pgbouncer.h"
#include "bin/switchover/supervisor.h"
#include "bin/switchover/switchover.h"
#include "common/logging.h"

char *
ctl_switchover_make_look_query(const Ctl *ctl)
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

bool
ctl_switchover_is_primary(const CtlNode *node)
{
	return ctl_view_find_primary(node, 1, NULL) && ctl_view_has_failover(node) &&
		ctl_view_is_leader(node);
}

CtlPoolerTarget
ctl_switchover_target_of(const CtlNode *node)
{
	CtlPoolerTarget target = {
		.node_id = (int) ctl_view_number(node, CTL_STATUS_NODE_ID, -1),
		.term = ctl_view_number(node, CTL_STATUS_TERM, 0),
	};

	strlcpy(target.host, ctl_view_text(node, "leader_host"), sizeof(target.host));
	strlcpy(target.port, ctl_view_text(node, "leader_port"), sizeof(target.port));
	return target;
}

char *
ctl_switchover_cluster_id(const Switchover *run)
{
	return unvolatize(Progress *, run->progress)->cluster_id;
}

void
ctl_switchover_look(Switchover *run, const CtlWait *wait)
{
	ctl_roster_ask(run->ctl, run->look_query, wait, NULL);
	ctl_view_exclude_foreign(run->ctl->nodes, run->ctl->count, ctl_switchover_cluster_id(run));
}

/*
 * Checks that all servers belong to the primary's cluster, and records a
 * failure if not.  "rival" is a second primary, or NULL.  Servers of a former
 * cluster that "recover" has replaced are no failure, and are only
 * excluded from further queries.
 */
static bool
is_one_cluster(Switchover *run, const CtlNode *primary, const CtlNode *rival)
{
	Ctl		   *ctl = run->ctl;
	char	   *message;

	if (rival)
		return ctl_switchover_fail(run, CTL_NO, pg_strdup("more than one server accepts writes"), NULL,
								   ctl_hint(HINT_NAME_ONE_CLUSTER));
	if ((message = ctl_view_find_second_cluster(ctl, primary)) != NULL)
		return ctl_switchover_fail(run, CTL_NO, message, NULL, ctl_hint(HINT_NAME_ONE_CLUSTER));
	ctl_view_exclude_foreign(ctl->nodes, ctl->count, ctl_switchover_cluster_id(run));
	return true;
}

/*
 * Is there no primary, and is one to be waited for?  That is so if the user has given a time for it, or if an
 * election or a promotion is probably in progress.
 */
static bool
awaits_primary(const Switchover *run)
{
	const Ctl  *ctl = run->ctl;
	const CtlNode *primary = ctl_view_find_primary(ctl->nodes, ctl->count, NULL);
	bool		has_failover = false;

	for (int i = 0; i < ctl->count; i++)
		has_failover |= ctl_view_has_failover(&ctl->nodes[i]);
	return has_failover && !primary &&
		(ctl_wait_has_timeout() || run->ticket->is_shared || run->was_withheld ||
		 ctl_view_some_leads(ctl->nodes, ctl->count, NULL));
}

bool
ctl_switchover_look_again(Switchover *run, CtlWait *wait, const char *awaited)
{
	wait->interval_us = LOOK_INTERVAL_US;
	wait->detail = ctl_view_describe_troubles(run->ctl->nodes, run->ctl->count, "No server accepts writes.");
	if (ctl_supervisor_is_interrupted() || !ctl_wait_for(wait, awaited))
		return false;
	ctl_switchover_look(run, wait);
	return true;
}

bool
ctl_switchover_has_other_collations(const Ctl *ctl, int node_id)
{
	bool		has_them = false;

	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count && !has_them; node++)
	{
		CtlNode		answer = {.server = node->server};

		if (ctl_view_number(node, CTL_STATUS_NODE_ID, -1) != node_id)
			continue;
		ctl_query_ask(ctl->servers, &answer, 1,
					  "SELECT count(*) FROM pg_leader_findings WHERE code = 'collations_differ'",
					  ctl_clock_now_us() + ctl->limit_us, NULL, NULL);
		has_them = ctl_view_number(&answer, 0, 0) > 0;
		ctl_query_end(&answer, 1);
	}
	return has_them;
}

/*
 * If the user has named a successor, and the elected node is not promoted because of its collations, asks that node
 * to transfer the leadership to the successor.  If it is the successor itself, that allows its promotion.  The caller
 * repeats this until there is a primary, so a refusal needs no handling.
 */
static void
name_to_withheld_leader(Switchover *run, CtlWait *wait)
{
	Ctl		   *ctl = run->ctl;

	if (ctl->node_id < 0 || ctl->dry_run || ctl->zones.head || ctl_supervisor_is_interrupted())
		return;
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		CtlNode		answer = {.server = node->server};
		char	   *statement;

		if (!ctl_view_is_leader(node) ||
			!ctl_switchover_has_other_collations(ctl, (int) ctl_view_number(node, CTL_STATUS_NODE_ID, -1)))
			continue;
		statement = psprintf("SELECT pg_leader_transfer(%d)", ctl->node_id);
		ctl_query_act(ctl->servers, &answer, statement, ctl_clock_now_us() + ctl->limit_us);
		if (answer.state == CTL_ANSWERED && !run->was_withheld)
		{
			run->was_withheld = true;
			ctl_result_mark_changed();
			ctl_wait_set_default(wait, SWITCH_LIMIT_US);
			ctl_wait_renew(wait);
			if (answer.warning && !ctl->quiet)
				pg_log_warning("%s", answer.warning);
		}
		ctl_query_end(&answer, 1);
		pg_free(statement);
	}
}

bool
ctl_switchover_find_primary(Switchover *run)
{
	Ctl		   *ctl = run->ctl;
	int			answered = 0;
	bool		lacked_leader;
	const CtlNode *primary;
	const CtlNode *rival;
	CtlWait		wait = ctl_wait_begin(SETTLE_LIMIT_US);

	/* In a move between zones, earlier steps have had a primary already. */
	if (!ctl->zones.head)
		wait = ctl_wait_backdate(wait);
	run->former.node_id = -1;
	ctl_switchover_look(run, &wait);
	lacked_leader = awaits_primary(run) && !run->ticket->is_shared &&
		!ctl_view_some_leads(ctl->nodes, ctl->count, NULL);
	while (awaits_primary(run))
	{
		name_to_withheld_leader(run, &wait);
		if (!ctl_switchover_look_again(run, &wait, "a primary"))
			break;
	}
	for (int i = 0; i < ctl->count; i++)
	{
		const CtlNode *node = &ctl->nodes[i];

		if (node->state != CTL_ANSWERED)
			continue;
		answered++;
		if (!ctl_view_has_failover(node))
			return ctl_switchover_fail(run, CTL_NO, psprintf("%s: pg_leader.failover is off", ctl_print_server(node)),
									   NULL, ctl_hint(HINT_CHANGE_LEADER));
	}
	primary = ctl_view_find_primary(ctl->nodes, ctl->count, &rival);
	if (primary && ctl_switchover_is_primary(primary))
	{
		/* The user wanted to leave the failed primary, and not its successor. */
		if (lacked_leader && ctl->node_id < 0 && !ctl->zones.head)
			return ctl_switchover_fail(run, CTL_NO,
									   pg_strdup("no switchover was made, as there was no leader at first"),
									   psprintf("Server %s is the primary now.", ctl_print_server(primary)),
									   ctl_hint(HINT_RETRY_HANDOVER));
		run->former = ctl_switchover_target_of(primary);
		run->former_index = (int) (primary - ctl->nodes);
		run->former_started_at = strtoll(ctl_view_text(primary, "started_at"), NULL, 10);
		strlcpy(ctl_switchover_cluster_id(run), ctl_view_text(primary, "cluster_id"),
				sizeof(run->progress->cluster_id));
		return is_one_cluster(run, primary, rival);
	}

	for (int i = 0; i < ctl->count && !ctl->quiet; i++)
		ctl_print_failure(&ctl->nodes[i]);
	return ctl_switchover_fail(run, answered == ctl->count ? CTL_NO : CTL_CANNOT_TELL,
							   pg_strdup("no server has reported that it accepts writes"), NULL,
							   ctl_hint(ctl->member_count > 0 ? HINT_SEE_WHY_NO_PRIMARY :
										HINT_NAME_ALL_SERVERS_FOR_PRIMARY));
}
