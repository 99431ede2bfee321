/*-------------------------------------------------------------------------
 *
 * switchover.c
 *		The command "switchover": a planned change of primary.
 *
 * The primary does the work, in pg_leader_transfer().  This command adds the checks before,
 * the wait for the new primary after, and the poolers in between.  change_primary() takes these steps:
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
 * Runs of the command take tickets (cluster/ticket.h).  If the primary has changed since the first of
 * them began, the others only point their own poolers at it.
 *
 * With --zone, changes of roles come before and after all that (zone_move.h).  With poolers, all of
 * it runs in a worker, which the original process supervises (supervisor.h).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/wait.h>

#include "bin/cluster/ticket.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/json_error.h"
#include "bin/output/result.h"
#include "bin/switchover/commands.h"
#include "bin/switchover/pgbouncer.h"
#include "bin/switchover/supervisor.h"
#include "bin/switchover/switchover.h"
#include "bin/switchover/zone_move.h"

/*
 * Has the primary that this switchover was to replace already been replaced,
 * while we waited for earlier runs of the command on other hosts?  This is
 * always false if the user has named a successor.
 */
static bool
is_replaced(const Switchover *run)
{
	int			replaced_id = run->ctl->replaced_primary_id;

	if (replaced_id < 0 && run->ticket->is_shared)
		replaced_id = run->ticket->leader_id;
	return run->ctl->node_id < 0 && replaced_id >= 0 && replaced_id != run->former.node_id;
}

/*
 * Carries out the switchover: finds the primary, checks the connection
 * poolers, has the primary choose a successor, pauses the poolers, requests
 * the transfer, and then repoints and resumes them.  If the successor is the
 * primary already, only the poolers are pointed at it.  Failures are recorded
 * in *run.
 */
static void
change_primary(Switchover *run)
{
	Ctl		   *ctl = run->ctl;

	if (!ctl_switchover_find_primary(run))
		return;
	if (is_replaced(run))
	{
		ctl_ticket_explain(run->ticket);
		ctl->node_id = run->former.node_id;
	}
	if (!ctl_switchover_check_poolers(run))
		return;
	if (ctl->node_id == run->former.node_id)
	{
		run->successor_id = ctl->node_id;
		run->primary = run->former;
		run->primary_index = run->former_index;
		run->answered_us = ctl_clock_now_us();
		for (int i = 0; i < ctl->pooler_count; i++)
		{
			if (!ctl_pgbouncer_is_pointed_at(&ctl->poolers[i], &run->primary))
				ctl_result_mark_changed();
		}
		if (ctl->pooler_count > 0 && !ctl->dry_run)
		{
			CtlWait		wait = ctl_wait_begin(SWITCH_LIMIT_US);

			ctl_switchover_repoint_poolers(run, &wait);
			if (run->primary.node_id < 0)
				ctl_wait_give_up(&wait, "a primary for PgBouncer");
		}
		ctl_switchover_judge(run);
		return;
	}

	/*
	 * The primary would take the choice that was made for a zone for the
	 * user's own.
	 */
	if (run->zone_roles && ctl_switchover_has_other_collations(ctl, ctl->node_id))
	{
		(void) ctl_switchover_fail(run, CTL_NO, psprintf("node %d has other collations than the primary", ctl->node_id),
								   "Such a node takes over only if it is named.", NULL);
		return;
	}
	if (!ctl_switchover_prepare(run))
		return;
	if (ctl->dry_run)
	{
		ctl_result_mark_changed();
		return;
	}

	if (ctl_switchover_pause_poolers(run))
	{
		CtlWait		wait = ctl_wait_begin(SWITCH_LIMIT_US);

		if (ctl_switchover_request(run, &wait) && ctl->pooler_count > 0 && run->primary.term != run->former.term)
			ctl_switchover_repoint_poolers(run, &wait);
		ctl_switchover_resume_poolers(run);
		if (ctl_wait_is_over(&wait) && (run->primary.node_id < 0 || run->primary.term == run->former.term))
			ctl_wait_give_up(&wait, "the successor to become the primary");
		if (run->primary.node_id >= 0 && run->primary.term != run->former.term)
			ctl_result_mark_changed();
		ctl_switchover_correct_pause(run);
		ctl_switchover_judge(run);
	}
	else
		ctl_switchover_resume_poolers(run);
}

static bool
fail_at_move(Switchover *run, const CtlZoneMove *move)
{
	return ctl_switchover_fail(run, move->status, pg_strdup(move->message),
							   move->detail[0] != '\0' ? move->detail : NULL, move->hint);
}

/*
 * Carries out "switchover --zone", which moves the primary to another zone,
 * such as a data center.  Gives votes to the zone's nodes, changes the
 * primary, and then takes the votes of the other nodes.  If the primary has
 * not moved, the new votes are taken back instead.  Either way the votes
 * should end up where the primary is, because the cluster depends on both
 * zones while both vote.
 */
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
	if (!ctl_switchover_find_primary(run) || !ctl_switchover_check_poolers(run))
		return;
	if (ctl->dry_run || !move.moves_votes)
	{
		if (move.moves_votes)
			ctl_result_mark_changed();
		ctl_zone_move_show(&move);
		if (!move.has_new_voters)
			change_primary(run);
		return;
	}

	if (ctl_zone_move_raise(&move, SWITCH_LIMIT_US) || fail_at_move(run, &move))
		change_primary(run);
	has_arrived = run->primary.node_id >= 0 && move.after[run->primary.node_id % RAFT_MAX_NODES] == RAFT_NODE_VOTER;
	if (has_arrived)
		is_settled = ctl_zone_move_lower(&move, SWITCH_LIMIT_US) || fail_at_move(run, &move);
	else
		is_settled = ctl_zone_move_undo(&move, SWITCH_LIMIT_US);
	if (has_arrived || !is_settled)
		ctl_result_mark_changed();
	if (is_settled && (has_arrived || !move.is_resumed))
		ctl_zone_move_forget(&move);
	if (!is_settled)
		(void) ctl_switchover_fail(run, CTL_NO, pg_strdup("the move of the voters is not finished"),
								   "While nodes of both zones vote, commits may wait for both, and the loss of either "
								   "may stop the cluster.",
								   ctl_hint(move.can_store_memo ? HINT_FINISH_ZONE_MOVE :
											HINT_CONFIRM_ZONE_MOVE));
}

/*
 * Waits for earlier runs of the command, on any host, and then carries out
 * the switchover, with or without --zone.
 */
static void
switch_over(Switchover *run)
{
	run->ticket = ctl_ticket_take(run->ctl, "switchover", ctl_wait_limit_us(PREPARE_LIMIT_US),
								  ctl_supervisor_is_interrupted);
	if (run->ctl->zones.head)
		change_zone(run);
	else
		change_primary(run);
	ctl_ticket_end(run->ticket);
}

/*
 * Runs in the parent process after the child that carried out the switchover
 * has died.  If the child had asked the primary to hand over, waits for a
 * primary, and points the connection poolers at it if it is a new one.  Then
 * resumes the poolers.  The answer to that request was lost with the child's
 * connections.
 */
static void
clean_up(Switchover *run)
{
	CtlWait		wait = ctl_wait_begin(SWITCH_LIMIT_US);

	run->answered_us = ctl_clock_now_us();
	run->lost = true;
	if (run->progress->requested_term > 0 && ctl_switchover_await_primary(run, NULL, &wait) &&
		run->primary.term != run->progress->requested_term)
		ctl_switchover_repoint_poolers(run, &wait);
	if (ctl_wait_is_over(&wait))
		ctl_wait_give_up(&wait, "the outcome of the switchover");
	ctl_switchover_resume_poolers(run);
	(void) ctl_switchover_fail(run, CTL_CANNOT_TELL, pg_strdup("the process that ran the switchover has died"),
							   NULL, ctl_hint(HINT_SEE_STATUS));
}

/*
 * Carries out the switchover in a child process, the worker, so that the
 * parent can resume the connection poolers if the worker dies (supervisor.h).
 * Returns in both processes.  Returns true if this process has to print the
 * result, which the parent does only if the worker has not finished.
 */
static bool
switch_over_supervised(Switchover *run)
{
	int			wait_status = 0;

	switch (ctl_supervisor_fork(&wait_status))
	{
		case FORK_FAILED:
			(void) ctl_switchover_fail(run, CTL_NO, psprintf("could not fork: %m"), NULL, NULL);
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
		.look_query = ctl_switchover_make_look_query(ctl),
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
		(void) ctl_switchover_fail(&run, CTL_NO, psprintf("could not map shared memory: %m"), NULL, NULL);
	else if (ctl->pooler_count > 0)
		has_result = switch_over_supervised(&run);
	else
	{
		ctl_supervisor_catch_signals();
		switch_over(&run);
	}
	if (has_result)
		ctl_switchover_print_result(&run);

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
