/*-------------------------------------------------------------------------
 *
 * rolling_restart.c
 *		The command "restart": restarts the nodes with data, one at a time.
 *
 * Each server restarts in place, so the command needs no access to its host.  All nodes try their
 * configuration before the first one restarts.  The standbys come first, and each has to be back
 * in its role before the next goes.  The primary restarts by a switchover, unless no other node may
 * take over.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <unistd.h>

#include "bin/cluster/commands.h"
#include "bin/config/commands.h"
#include "bin/config/survey.h"
#include "bin/node/steps.h"
#include "common/readiness.h"
#include "pqexpbuffer.h"

/* Without --timeout.  A restart includes a checkpoint. */
#define RESTART_LIMIT_S		300

/* For a node that has just started, or has yet to fetch the last change. */
#define SETTLE_LIMIT_S		15

/* For what may never come, whatever --timeout says. */
#define NEWS_LIMIT_US		INT64CONST(8000000)

/* For --json, which is printed however the command ends.  NULL: it is not wanted. */
static PQExpBuffer restarted = NULL;
static bool is_done = false;

/* ----------
 * What the nodes say
 * ----------
 */

static bool
is_wanted(const Ctl *ctl, const CtlNode *node)
{
	return ctl_survey_has_data(ctl, node) && (ctl->node_id < 0 || ctl->node_id == ctl_survey_node_id(node)) &&
		(!ctl->only_pending || ctl_survey_is(node, "is_pending"));
}

static int
count_listed(const Ctl *ctl, const char *column)
{
	int			count = 0;

	for (int id = 0; id < RAFT_MAX_NODES; id++)
		count += ctl_survey_lists(ctl, column, id);
	return count;
}

/* Two nodes need each other in any case, so there a short pause of writes is accepted. */
static bool
can_do_without(const Ctl *ctl, const CtlNode *node)
{
	const CtlNode *primary = ctl_survey_primary(ctl);
	int			electors = count_listed(ctl, "electors");
	int			left = 0;

	for (int id = 0; primary && id < RAFT_MAX_NODES; id++)
	{
		left += id != ctl_survey_node_id(node) && ctl_survey_lists(ctl, "electors", id) &&
			(id == ctl_survey_node_id(primary) || ctl_survey_lists(ctl, "supporters", id));
	}
	return primary && (2 * left > electors || left == electors - 1);
}

static bool
is_back(const Ctl *ctl, const CtlNode *node, const char *former_start, bool was_voter)
{
	const CtlNode *primary = ctl_survey_primary(ctl);
	int			id = ctl_survey_node_id(node);

	if (!primary || node->state != CTL_ANSWERED || strcmp(ctl_view_text(node, "started_at"), former_start) == 0 ||
		ctl_survey_number(node, "node_version") != ctl_survey_number(primary, "version"))
		return false;
	if (node == primary)
		return true;
	if (strcmp(ctl_view_text(node, "server_state"), "streaming") != 0)
		return false;
	return !was_voter || (ctl_survey_lists(ctl, "voters", id) && ctl_survey_lists(ctl, "supporters", id) &&
						  (ctl_survey_lists(ctl, "successors", id) || ctl_survey_number(node, "priority") == 0 || ctl_survey_is(primary, "paused")));
}

static bool
has_successor(const Ctl *ctl)
{
	return count_listed(ctl, "voters") > 1 && !ctl_survey_is(ctl_survey_primary(ctl), "paused");
}

/* ----------
 * One node
 * ----------
 */

static void
check_majority(Ctl *ctl, const CtlNode *node)
{
	int64		end_us = ctl_survey_deadline(ctl, SETTLE_LIMIT_S);

	while (!can_do_without(ctl, node))
	{
		if (!ctl_survey_again(ctl, end_us))
			ctl_fail(NULL, "Start the nodes that are down first; \"pg_leaderctl list\" shows them.",
					 "cannot restart %s, as the cluster would have no majority", ctl_survey_name(ctl, node));
	}
}

/* The restart may end the session before its answer. */
static void
call_restart(const Ctl *ctl, const CtlNode *node, bool check_only)
{
	const CtlNode *answer = ctl_survey_call(ctl, node, check_only ? "SELECT pg_leader_restart(true)" : "SELECT pg_leader_restart(false)",
											ctl_survey_deadline(ctl, RESTART_LIMIT_S));

	if (answer->state == CTL_REFUSED || (answer->state != CTL_ANSWERED && (check_only || !answer->sent)))
		exit(ctl_survey_fail(ctl, answer));
}

/* With poolers, the switchover returns in a child process too.  It catches signals. */
static void
switch_over(Ctl *ctl)
{
	static const int signals[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
	struct sigaction actions[lengthof(signals)];
	pid_t		self = getpid();
	Ctl			any_successor = *ctl;
	CtlExit		status;

	for (size_t i = 0; i < lengthof(signals); i++)
		(void) sigaction(signals[i], NULL, &actions[i]);
	any_successor.node_id = -1;
	any_successor.quiet |= ctl->json;
	any_successor.json = false;
	ctl_query_end(ctl->nodes, ctl->count);
	status = ctl_commands_switchover(&any_successor);
	if (getpid() != self)
		restarted = NULL;
	else if (status != CTL_YES)
		pg_log_error("the switchover has failed, so the primary may not have restarted");
	if (status != CTL_YES || getpid() != self)
		exit(status);
	for (size_t i = 0; i < lengthof(signals); i++)
		(void) sigaction(signals[i], &actions[i], NULL);
}

static void
restart(Ctl *ctl, const CtlNode *node)
{
	const char *former_start;
	const char *name = ctl_survey_name(ctl, node);
	bool		was_refusing = ctl_view_text(node, "refuses")[0] != '\0';
	bool		was_voter;
	bool		is_primary;
	int64		end_us;

	if (node->state != CTL_ANSWERED)
		exit(ctl_survey_fail(ctl, node));
	former_start = pg_strdup(ctl_view_text(node, "started_at"));
	was_voter = ctl_survey_lists(ctl, "voters", ctl_survey_node_id(node));
	is_primary = node == ctl_survey_primary(ctl);
	ctl_say("%s %s%s", ctl->dry_run ? "would restart" : "restarting", name,
			!is_primary ? "" : has_successor(ctl) ? ", the primary, by a switchover" : ", which stays the primary; writes stop meanwhile");
	if (is_primary && has_successor(ctl))
		switch_over(ctl);
	else if (!ctl->dry_run)
		call_restart(ctl, node, false);
	if (ctl->dry_run)
		return;

	end_us = ctl_survey_deadline(ctl, RESTART_LIMIT_S);
	ctl_survey_ask(ctl);
	while (!is_back(ctl, node, former_start, was_voter))
	{
		if (!ctl_survey_again(ctl, end_us))
			ctl_fail(node->state != CTL_ANSWERED ? node->message :
					 psprintf("Its state is \"%s\".  %s", ctl_view_text(node, "server_state"), ctl_view_text(node, "note")),
					 "See its server log.  No further node is restarted.", "%s has not returned", name);
	}
	if (!was_refusing && ctl_view_text(node, "refuses")[0] != '\0')
		ctl_fail(NULL, "Correct the value with \"pg_leaderctl config\".  No further node is restarted.",
				 "%s refuses the shared configuration: %s", name, ctl_view_text(node, "refuses"));
}

/* ----------
 * The command
 * ----------
 */

/* For each node, whether it is to restart. */
static bool *
choose_nodes(const Ctl *ctl)
{
	bool	   *is_due = pg_malloc0(ctl->count * sizeof(bool));
	bool		is_found = ctl->node_id < 0;

	for (int i = 0; i < ctl->count; i++)
	{
		const CtlNode *node = &ctl->nodes[i];

		/* The others might fail in the same way. */
		if (ctl->node_id < 0 && ctl_view_text(node, "refuses")[0] != '\0')
			ctl_fail(NULL, "Correct the value with \"pg_leaderctl config\", or name the node that is to restart.",
					 "%s refuses the shared configuration: %s", ctl_survey_name(ctl, node), ctl_view_text(node, "refuses"));
		is_found |= ctl_survey_has_data(ctl, node) && ctl_survey_node_id(node) == ctl->node_id;
		if (!is_wanted(ctl, node))
			continue;
		call_restart(ctl, node, true);
		is_due[i] = true;
	}
	if (!is_found)
		ctl_fail(NULL, "A witness, or a node that is down, has to be restarted on its host.",
				 "node %d does not answer as a node with data", ctl->node_id);
	return is_due;
}

/* The primary comes last, whichever node that is by now. */
static int
choose_next(const Ctl *ctl, const bool *is_due)
{
	int			next = -1;

	for (int i = 0; i < ctl->count; i++)
	{
		if (is_due[i] && (next < 0 || &ctl->nodes[next] == ctl_survey_primary(ctl)))
			next = i;
	}
	return next;
}

/* An interrupted run may have left one restarting. */
static void
await_missing(Ctl *ctl)
{
	int64		end_us = ctl_query_now_us() + NEWS_LIMIT_US;

	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		while (ctl_survey_is_missing(ctl, node) && ctl_survey_again(ctl, end_us))
			;
	}
}

static int
count_notes(const Ctl *ctl)
{
	int			count = 0;

	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
		count += ctl_view_text(node, "note")[0] != '\0';
	return count;
}

/* Standbys learn of each other later than the primary does, and "check" would repeat their old news. */
static void
await_news(Ctl *ctl, int former_notes)
{
	int64		end_us = ctl_query_now_us() + NEWS_LIMIT_US;

	while (count_notes(ctl) > former_notes && ctl_survey_again(ctl, end_us))
		;
}

static void
print_json(void)
{
	if (restarted)
		printf("{\"done\": %s, \"restarted\": [%s]}\n", is_done ? "true" : "false", restarted->data);
}

CtlExit
ctl_commands_restart(Ctl *ctl)
{
	CtlExit		status = CTL_YES;
	bool	   *is_due;
	int			count = 0;
	int			notes;

	ctl_steps_set_output(ctl->quiet || ctl->json, false);
	restarted = ctl->json ? createPQExpBuffer() : NULL;
	atexit(print_json);
	(void) ctl_survey_begin(ctl);
	await_missing(ctl);
	if (!ctl_survey_await_verdicts(ctl, ctl_survey_deadline(ctl, SETTLE_LIMIT_S)) && ctl->node_id < 0)
		ctl_fail(NULL, "See \"pg_leaderctl config show\".", "not all nodes have fetched the shared configuration");
	is_due = choose_nodes(ctl);
	notes = count_notes(ctl);
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count && ctl->node_id < 0; node++)
	{
		if (ctl_survey_is_missing(ctl, node))
		{
			pg_log_warning("%s is left out: %s", ctl_survey_name(ctl, node), node->message);
			status = CTL_NO;
		}
		else if (!ctl_survey_is(node, "has_data") && (!ctl->only_pending || ctl_survey_is(node, "is_pending")))
			ctl_say("%s is a witness, which can only be restarted on its host", ctl_survey_name(ctl, node));
	}
	for (int next; (next = choose_next(ctl, is_due)) >= 0;)
	{
		/* A failover can come between. */
		ctl_survey_ask(ctl);
		check_majority(ctl, &ctl->nodes[next]);
		if (choose_next(ctl, is_due) != next)
			continue;
		restart(ctl, &ctl->nodes[next]);
		is_due[next] = false;
		if (restarted && !ctl->dry_run)
			appendPQExpBuffer(restarted, "%s%d", count > 0 ? ", " : "", ctl_survey_node_id(&ctl->nodes[next]));
		count++;
	}
	if (count > 0 && !ctl->dry_run)
		await_news(ctl, notes);
	if (count == 0)
		ctl_say(status == CTL_YES ? "no node waits for a restart" : "none of the nodes that answer waits for a restart");
	else if (!ctl->dry_run)
		ctl_say(count == 1 ? "%d node has restarted" : "%d nodes have restarted", count);
	is_done = status == CTL_YES;
	return status;
}
