/*-------------------------------------------------------------------------
 *
 * switchover_poolers.c
 *		Checks, pauses, repoints and resumes all poolers of a switchover.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/connection.h"
#include "bin/ctl.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/switchover/pgbouncer.h"
#include "bin/switchover/supervisor.h"
#include "bin/switchover/switchover.h"

#define RESUME_INTERVAL_US		200000

static bool
fail_at_pooler(Switchover *run, const CtlPooler *pooler, const char *action)
{
	return ctl_switchover_fail(run, CTL_NO,
							   psprintf("could not %s PgBouncer %s: %s", action, pooler->name, pooler->error),
							   NULL, pooler->hint);
}

bool
ctl_switchover_check_poolers(Switchover *run)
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
		fit = ctl_switchover_may_go_on(run) &&
			(ctl_pgbouncer_check(&ctl->poolers[i], &run->former, addresses) ||
			 fail_at_pooler(run, &ctl->poolers[i], "use"));
	while (count > 0)
		pg_free(addresses[--count]);
	pg_free(addresses);
	return fit;
}

bool
ctl_switchover_pause_poolers(Switchover *run)
{
	Ctl		   *ctl = run->ctl;
	CtlPooler  *failed = ctl_pgbouncer_pause(ctl->poolers, ctl->pooler_count,
											 ctl->pause_timeout_us, ctl_supervisor_is_interrupted,
											 &run->stopped_us);

	return failed ? fail_at_pooler(run, failed, "pause") : ctl_switchover_may_go_on(run);
}

/* Queries run->primary again, and returns whether it is still the primary, in the same term. */
static bool
is_still_primary(Switchover *run)
{
	CtlNode    *node = &run->ctl->nodes[run->primary_index];

	ctl_query_ask(run->ctl->servers, node, 1, run->look_query, ctl_clock_now_us() + run->ctl->limit_us, NULL, NULL);
	ctl_view_exclude_foreign(node, 1, ctl_switchover_cluster_id(run));
	return ctl_switchover_is_primary(node) && ctl_switchover_target_of(node).term == run->primary.term;
}

void
ctl_switchover_repoint_poolers(Switchover *run, const CtlWait *wait)
{
	Ctl		   *ctl = run->ctl;
	bool	   *done = pg_malloc0(ctl->pooler_count * sizeof(bool));

	do
	{
		for (int i = 0; i < ctl->pooler_count; i++)
			done[i] = ctl_pgbouncer_repoint(&ctl->poolers[i], &run->primary);
	} while (!is_still_primary(run) && ctl_switchover_await_primary(run, NULL, wait));

	for (int i = 0; i < ctl->pooler_count; i++)
	{
		if (!done[i])
			(void) fail_at_pooler(run, &ctl->poolers[i], "repoint");
	}
	pg_free(done);
}

void
ctl_switchover_resume_poolers(Switchover *run)
{
	Ctl		   *ctl = run->ctl;
	CtlWait		wait = ctl_wait_begin(SWITCH_LIMIT_US);
	bool		all;

	wait.interval_us = RESUME_INTERVAL_US;
	do
	{
		all = true;
		for (int i = 0; i < ctl->pooler_count; i++)
		{
			if (ctl_pgbouncer_resume(&ctl->poolers[i]))
				continue;
			all = false;
			wait.detail = ctl->poolers[i].error;
		}
	} while (!all && ctl_wait_for(&wait, "PgBouncer to resume"));

	if (ctl->pooler_count > 0 && (run->resumed_us > 0 || run->progress->requested_term == 0))
		run->resumed_us = all ? ctl_clock_now_us() : 0;
	for (int i = 0; i < ctl->pooler_count; i++)
	{
		if (!*ctl->poolers[i].paused)
			continue;
		ctl->poolers[i].hint = ctl_hint(HINT_RESUME_POOLER);
		(void) fail_at_pooler(run, &ctl->poolers[i], "resume");
	}
}
