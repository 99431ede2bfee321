/*-------------------------------------------------------------------------
 *
 * rolling_restart.c
 *		The command "restart": restarts the nodes with data, one at a time.
 *
 * Each server restarts in place, so the command needs no access to its host.
 * All nodes test their configuration before the first one restarts.  The
 * standbys come first, and each has to be back in its role before the next one
 * restarts.  The primary restarts by a switchover, unless no other node may
 * take over.  It refuses the test if that would empty unlogged tables.
 *
 * Each node waits for the primary's permission, its "grant"
 * (failover/restart/restart_grant.c).  Concurrent runs of the command take
 * tickets (cluster/ticket.h), and a node that has started since the first of them
 * began is not restarted again.  Tickets do not exclude other clients, so any node
 * may go down for a restart at any point of the command.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <unistd.h>

#include "bin/cluster/left_behind.h"
#include "bin/cluster/survey.h"
#include "bin/cluster/ticket.h"
#include "bin/lib/clock.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/json_error.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/process/child.h"
#include "bin/restart/commands.h"
#include "bin/switchover/commands.h"
#include "common/readiness.h"
#include "pqexpbuffer.h"

/* The default time limit for one restart, which includes a checkpoint. */
#define RESTART_LIMIT_US	(300 * US_PER_S)

/*
 * The default wait for a node that has just started, or has yet to fetch the
 * last change of the configuration.
 */
#define SETTLE_LIMIT_US		(15 * US_PER_S)

/*
 * The limit for waits whose event may never come, such as the answer of a
 * missing node.
 */
#define NEWS_LIMIT_US		(8 * US_PER_S)

/*
 * How long a node may already have been down when the command learns that its
 * call for a restart has ended.
 */
#define ANSWER_DELAY_US		INT64CONST(100000)

/*
 * The request for a restart.  With client_connection_check_interval, the
 * server withdraws it if this program exits.  The test of the start time keeps
 * a server that has restarted meanwhile from restarting again.
 */
#define RESTART_STATEMENT \
"SET LOCAL client_connection_check_interval = 100;" \
"SELECT CASE WHEN " CTL_STARTED_AT " = %s THEN pg_leader_restart(false) END"

/* Why a node cannot be restarted now. */
typedef enum Objection
{
	OBJECTION_NONE,
	OBJECTION_NO_PRIMARY,
	OBJECTION_NO_ANSWER,		/* it may be restarting already */
	OBJECTION_MIN_COPIES,
	OBJECTION_MAJORITY,
	OBJECTION_STANDBYS
} Objection;

static const char *const objection_texts[] = {
	[OBJECTION_NO_PRIMARY] = "there is no primary",
	[OBJECTION_MIN_COPIES] = "commits would wait for it because of min_copies",
	[OBJECTION_MAJORITY] = "the cluster would have no majority",
	[OBJECTION_STANDBYS] = "too few standbys would confirm commits",
};

/* Measures how long the primary could not commit. */
typedef struct Pause
{
	int64		committed_us;	/* the last time at which it could commit */
	bool		is_open;
	int64		total_us;
} Pause;

/* The defects that a restart may give a node.  One that the node had before does not count. */
typedef struct Defects
{
	bool		refuses_config;
	bool		has_bad_endpoint;
} Defects;

static CtlTicket *ticket;

/*
 * The texts that the signal handler prints.  They are composed in advance,
 * since a handler cannot allocate memory.
 */
static const char *volatile parting_message = "";
static const char *volatile parting_json = "";

/* A node has been asked to restart, and is not back yet. */
static bool is_restarting = false;

/*
 * The IDs of the restarted nodes, for the output of --json, which is printed
 * however the command ends.  NULL means that no JSON is to be printed.
 */
static PQExpBuffer restarted = NULL;
static bool is_done = false;

/* ----------
 * What the nodes say
 * ----------
 */

/*
 * Has the node's server started since this command began, with no setting
 * that still awaits a restart?  If the command runs on several hosts at once,
 * the beginning of the first one counts.
 */
static bool
has_restarted(const CtlNode *node)
{
	return node->state == CTL_ANSWERED && !ctl_survey_is(node, "is_pending") &&
		ctl_survey_number(node, "uptime") < ctl_survey_asked_us() - ticket->began_us;
}

/* Does the node report that its HTTP endpoint does not work as it is configured? */
static bool
has_bad_endpoint(const CtlNode *node)
{
	return ctl_survey_has_finding(node, FINDING_HTTP_NOT_LISTENING) ||
		ctl_survey_has_finding(node, FINDING_HTTP_SSL_FAILED);
}

static Defects
find_defects(const CtlNode *node)
{
	Defects		defects = {ctl_view_text(node, "refuses")[0] != '\0', has_bad_endpoint(node)};

	return defects;
}

/* Is the primary waiting for some node to return from a restart? */
static bool
is_one_restarting(const Ctl *ctl)
{
	return ctl_survey_has_finding(ctl_survey_primary(ctl), FINDING_RESTART_IN_PROGRESS);
}

/*
 * Queries the status of all nodes again, after a pause.  Returns false when
 * the time is up.  First it registers this run of the command again at all servers,
 * where runs on other hosts see it and wait, because a restarted server has
 * lost that entry.
 */
static bool
ask_again(Ctl *ctl, CtlWait *wait, const char *awaited)
{
	ctl_ticket_renew(ticket, ctl);
	return ctl_survey_again(ctl, wait, awaited);
}

/* Does the command line ask for a restart of this node? */
static bool
is_wanted(const Ctl *ctl, const CtlNode *node)
{
	return ctl_survey_has_data(ctl, node) && (ctl->node_id < 0 || ctl->node_id == ctl_survey_node_id(node)) &&
		(!ctl->only_pending || ctl_survey_is(node, "is_pending"));
}

/*
 * Counts the nodes in one of the lists of node IDs that the primary has
 * returned, such as its column "voters".
 */
static int
count_listed(const Ctl *ctl, const char *column)
{
	int			count = 0;

	for (int id = 0; id < RAFT_MAX_NODES; id++)
		count += ctl_survey_lists(ctl, column, id);
	return count;
}

/*
 * May another node take over from the primary?  That takes a second voter, and
 * a cluster that is not paused.
 */
static bool
has_successor(const Ctl *ctl)
{
	return count_listed(ctl, "voters") > 1 && !ctl_survey_is(ctl_survey_primary(ctl), "paused");
}

/*
 * Does the node stream from the primary?  If the node has not answered, we
 * assume so if the primary lists it among its possible successors.
 */
static bool
streams(const Ctl *ctl, int node_id)
{
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (node->state == CTL_ANSWERED && ctl_survey_node_id(node) == node_id)
			return strcmp(ctl_view_text(node, "server_state"), "streaming") == 0;
	}
	return ctl_survey_lists(ctl, "successors", node_id);
}

/*
 * Returns the reason why this node cannot be restarted now, if there is one.
 * This is judged here from the nodes' last answers, because a primary of an
 * older version does not itself decide whether a node may restart.
 */
static Objection
find_objection(const Ctl *ctl, const CtlNode *node)
{
	const CtlNode *primary = ctl_survey_primary(ctl);
	RaftMembership membership = {.count = RAFT_MAX_NODES};
	ReadinessFacts facts[RAFT_MAX_NODES] = {{0}};
	Verdict		verdict;

	if (!primary)
		return OBJECTION_NO_PRIMARY;
	if (node->state != CTL_ANSWERED)
		return OBJECTION_NO_ANSWER;

	/*
	 * Ignore min_copies for a primary that restarts without a switchover,
	 * since writes stop in any case.
	 */
	membership.min_copies = node == primary && !has_successor(ctl) ? 1 : (int) ctl_survey_number(primary, "min_copies");
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		bool		leads = id == ctl_survey_node_id(primary);

		if (ctl_survey_lists(ctl, "electors", id))
			membership.members[id].role = ctl_survey_lists(ctl, "voters", id) ? RAFT_NODE_VOTER : RAFT_NODE_WITNESS;
		membership.members[id].wanted = membership.members[id].role;
		facts[id].votes = leads || ctl_survey_lists(ctl, "supporters", id);
		facts[id].confirms = leads || streams(ctl, id);
		facts[id].obstacle = facts[id].confirms ? NULL : "does not stream";
	}
	verdict = readiness_verdict(&membership, ctl_survey_node_id(primary), facts, true,
								ctl_survey_node_id(node) % RAFT_MAX_NODES);
	if (verdict.is_dispensable || verdict.is_needed_anyway ||
		(node == primary && count_listed(ctl, "voters") == 1))
		return OBJECTION_NONE;
	if (count_listed(ctl, "voters") <= membership.min_copies &&
		ctl_survey_lists(ctl, "voters", ctl_survey_node_id(node)))
		return OBJECTION_MIN_COPIES;
	return verdict.lack == READINESS_LACKS_MAJORITY ? OBJECTION_MAJORITY : OBJECTION_STANDBYS;
}

/*
 * Has the node restarted and resumed its role?  It must have another start
 * time than former_start, and the primary's version of the shared
 * configuration.  A standby must also stream, and a voter must be able to
 * vote and take over again.
 */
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
						  (ctl_survey_lists(ctl, "successors", id) || ctl_survey_number(node, "priority") == 0 ||
						   ctl_survey_is(primary, "paused")));
}

/* ----------
 * The end of the program
 * ----------
 */

/* Returns the output of --json for the present progress, or "" if no JSON is to be printed. */
static char *
make_json(bool has_failed)
{
	PQExpBufferData json;

	if (!restarted)
		return "";
	initPQExpBuffer(&json);
	appendPQExpBuffer(&json, "{\"done\": %s, \"restarted\": [%s]", is_done ? "true" : "false", restarted->data);
	ctl_result_append_changed(&json, is_restarting);
	if (has_failed)
		ctl_json_error_append(&json);
	appendPQExpBufferStr(&json, "}\n");
	return json.data;
}

static void
print_json(void)
{
	printf("%s", make_json(!is_done));
	ctl_json_error_disable();
}

/*
 * Composes the texts that the signal handler prints if the rolling restart is
 * interrupted.  "name" is the node whose restart is beginning, or NULL
 * between two restarts.
 */
static void
prepare_parting(const char *name)
{
	const char *detail = name ? psprintf("pg_leaderctl: detail: If %s has begun to restart, it goes on.\n", name) : "";

	is_restarting = name != NULL;
	parting_json = make_json(false);
	parting_message = psprintf("pg_leaderctl: error: interrupted; no further node is restarted\n%s"
							   "pg_leaderctl: hint: %s\n", detail, ctl_hint(HINT_RESUME_RESTART));
}

/*
 * The handler of SIGINT and SIGTERM: prints the error message and the JSON
 * output that were composed in advance, and then ends the program by that
 * signal.
 */
static void
handle_interrupt(int number)
{
	ssize_t		written = write(STDERR_FILENO, parting_message, strlen(parting_message));

	written += write(STDOUT_FILENO, parting_json, strlen(parting_json));
	(void) written;
	ctl_child_die(number);
}

/* ----------
 * One node
 * ----------
 */

/*
 * Waits until the node answers and the cluster can do without it, or until it
 * has restarted.  Ends the program if that takes too long, or if commits would
 * need the node because of min_copies.  The wait is extended while a node is
 * restarting.
 */
static void
await_dispensable(Ctl *ctl, const CtlNode *node)
{
	const char *name = ctl_survey_name(ctl, node);
	const char *dispensable = psprintf("the cluster to be able to do without %s", name);
	const char *answer = psprintf("%s to answer", name);
	CtlWait		wait = ctl_wait_backdate(ctl_wait_begin(SETTLE_LIMIT_US));
	CtlWait		extension = ctl_wait_backdate(ctl_wait_begin(RESTART_LIMIT_US));
	Objection	objection;

	while (!has_restarted(node) && (objection = find_objection(ctl, node)) != OBJECTION_NONE)
	{
		if (is_one_restarting(ctl))
			ctl_wait_renew(&wait);
		if (objection == OBJECTION_MIN_COPIES && !is_one_restarting(ctl))
			ctl_fail(psprintf("cannot restart %s, as %s", name, objection_texts[objection]), NULL,
					 ctl_hint(HINT_ADD_VOTER_OR_LOWER_COPIES));
		wait.detail = extension.detail = objection == OBJECTION_NO_ANSWER ? NULL :
			psprintf("It cannot yet, as %s.", objection_texts[objection]);
		if (ask_again(ctl, ctl_wait_is_over(&extension) ? &extension : &wait,
					  objection == OBJECTION_NO_ANSWER ? answer : dispensable))
			continue;
		if (objection == OBJECTION_NO_ANSWER)
			exit(ctl_survey_fail(ctl, node));
		ctl_fail(psprintf("cannot restart %s, as %s", name, objection_texts[objection]), NULL,
				 ctl_hint(HINT_REPAIR_UNREADY_NODES));
	}
	ctl_wait_note_progress();
}

/*
 * Ends the program if the primary, which has passed its own test, would still lose something in its restart.  It may
 * be restarting for another client by now, so its silence is left to the steps that follow.
 */
static void
refuse_loss(const Ctl *ctl, const CtlNode *primary, const CtlWait *wait)
{
	CtlLeftBehind refusal = ctl_left_behind_unlogged(ctl, primary, ctl_wait_end_us(wait));

	if (refusal.status == CTL_YES && has_successor(ctl))
		refusal = ctl_left_behind_slots(ctl, primary);
	if (refusal.status == CTL_NO)
		exit(ctl_left_behind_report(refusal));
}

/*
 * Has the node test whether it could restart without harm.  Ends the
 * program if the test fails.  The answer is lost if another client restarts the
 * node meanwhile.  Only the node's return shows that this was the cause, and it
 * also takes the place of the test.
 */
static void
try_start(Ctl *ctl, const CtlNode *node)
{
	const char *name = ctl_survey_name(ctl, node);
	const char *awaited = psprintf("%s to return", name);
	CtlWait		wait = ctl_wait_begin(RESTART_LIMIT_US);
	const CtlNode *answer = ctl_survey_call(ctl, node, "SELECT pg_leader_restart(true)", ctl_wait_end_us(&wait));
	CtlWait		news = ctl_wait_begin_optional(Min(NEWS_LIMIT_US, ctl_wait_left_us(&wait)));

	if (answer->has_timed_out)
		ctl_wait_give_up(&wait, psprintf("%s to test its configuration", name));
	if (answer->has_timed_out || answer->state == CTL_REFUSED)
		exit(ctl_survey_fail(ctl, answer));
	while (answer->state != CTL_ANSWERED && !has_restarted(node))
	{
		/* A node that goes on answering is not restarting. */
		if (!(node->state == CTL_ANSWERED ? ask_again(ctl, &news, NULL) : ask_again(ctl, &wait, awaited)))
			exit(ctl_survey_fail(ctl, answer));
	}
	if (answer->state == CTL_ANSWERED && node == ctl_survey_primary(ctl))
		refuse_loss(ctl, node, &wait);
	ctl_wait_conclude(&wait);
	if (answer->warning && !ctl->quiet)
		pg_log_warning("%s: %s", name, answer->warning);
}

/* Has the node, which was not the primary, been elected since? */
static bool
has_become_leader(const CtlNode *node, bool was_primary)
{
	return !was_primary && ctl_survey_number(node, "leader_id") == ctl_survey_node_id(node) &&
		ctl_view_text(node, "leader_id")[0] != '\0';
}

/*
 * Asks the node's server to restart, and ends the program if it refuses.  It
 * does return if the node has been elected or restarted meanwhile.  A lost
 * connection is no failure, since the restart may end the session before the
 * answer is sent.  Nor is a conflict with recovery, by which a standby may end
 * a long wait for the grant.
 */
static void
call_restart(Ctl *ctl, const CtlNode *node, const char *former_start, bool is_primary)
{
	CtlWait		wait = ctl_wait_begin(RESTART_LIMIT_US);
	const char *awaited = psprintf("the primary to grant the restart of %s", ctl_survey_name(ctl, node));
	const CtlNode *answer;

	do
	{
		answer = ctl_survey_call(ctl, node, psprintf(RESTART_STATEMENT, former_start), ctl_wait_end_us(&wait));
		wait.detail = answer->message;
	} while (strcmp(answer->sqlstate, CTL_RECOVERY_CONFLICT) == 0 && ctl_wait_for(&wait, awaited));
	if (answer->state == CTL_ANSWERED ||
		(answer->state == CTL_UNREACHABLE && answer->sent && !answer->has_timed_out))
		return;
	ctl_survey_ask_for(ctl, &wait);
	if (has_become_leader(node, is_primary) || has_restarted(node) ||
		(node->state == CTL_UNREACHABLE && is_one_restarting(ctl)))
		return;
	if (answer->has_timed_out)
		ctl_wait_give_up(&wait, awaited);
	if (answer->has_timed_out && answer->sent)
		ctl_fail(psprintf("the restart of %s has not begun in time", ctl_survey_name(ctl, node)),
				 ctl_view_text(node, "note"), ctl_hint(HINT_ALLOW_MORE_TIME));
	exit(ctl_survey_fail(ctl, answer));
}

/*
 * Restarts the primary by a switchover, and ends the program if that fails.
 * The switchover installs its own signal handlers, so ours are restored
 * afterwards.  If it has to pause connection poolers, it forks, and returns
 * in the child process too, which exits here.
 */
static void
switch_over(Ctl *ctl, const CtlNode *primary)
{
	static const int signals[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
	struct sigaction actions[lengthof(signals)];
	pid_t		self = getpid();
	Ctl			any_successor = *ctl;
	CtlExit		status;

	for (size_t i = 0; i < lengthof(signals); i++)
		(void) sigaction(signals[i], NULL, &actions[i]);
	any_successor.node_id = -1;
	any_successor.replaced_primary_id = ctl_survey_node_id(primary);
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

/*
 * Updates *pause, the total time for which the primary could not commit, from
 * the nodes' latest answers.  The result is an upper bound, like the time
 * that a switchover reports.
 */
static void
measure_pause(const Ctl *ctl, Pause *pause)
{
	const CtlNode *primary = ctl_survey_primary(ctl);

	if (!primary || ctl_survey_has_finding(primary, FINDING_COMMITS_WAITING) ||
		ctl_survey_has_finding(primary, FINDING_NO_LEASE))
	{
		pause->is_open = true;
		return;
	}
	if (pause->is_open)
		pause->total_us += ctl_clock_now_us() - pause->committed_us;
	pause->is_open = false;
	pause->committed_us = ctl_survey_asked_us();
}

/*
 * Waits until the node has restarted and resumed its role, and the primary
 * can commit, and ends the program at the time limit.  Returns false if the
 * node was elected instead, and so has not restarted.
 */
static bool
await_return(Ctl *ctl, const CtlNode *node, const char *former_start, bool was_voter, bool was_primary)
{
	const char *name = ctl_survey_name(ctl, node);
	const char *awaited = psprintf("%s to return", name);
	CtlWait		wait = ctl_wait_begin(RESTART_LIMIT_US);
	Pause		pause = {ctl_clock_now_us() - ANSWER_DELAY_US};

	ctl_survey_ask_for(ctl, &wait);
	measure_pause(ctl, &pause);
	while (pause.is_open || !is_back(ctl, node, former_start, was_voter))
	{
		if (has_become_leader(node, was_primary) && strcmp(ctl_view_text(node, "started_at"), former_start) == 0)
		{
			ctl_wait_note_progress();
			return false;
		}
		if (!ask_again(ctl, &wait, awaited))
			ctl_fail(psprintf("%s has not returned", name),
					 node->state != CTL_ANSWERED ? node->message :
					 psprintf("Its state is \"%s\".  %s", ctl_view_text(node, "server_state"),
							  ctl_view_text(node, "note")), ctl_hint(HINT_RESTART_ENDS_AT_NODE));
		measure_pause(ctl, &pause);
	}
	ctl_wait_note_progress();
	if (pause.total_us > 0)
		ctl_say("%s is back; writes stopped for at most %.3f s", name, pause.total_us / 1e6);
	return true;
}

/*
 * Ends the program if a node has returned without its HTTP endpoint.  The others might lose theirs in the same way,
 * and the proxies would then find no primary.  A port may be in use for a moment, so the node gets some time.
 */
static void
await_endpoint(Ctl *ctl, const CtlNode *node)
{
	CtlWait		wait = ctl_wait_begin_optional(NEWS_LIMIT_US);

	while (has_bad_endpoint(node))
	{
		if (!ask_again(ctl, &wait, NULL) && has_bad_endpoint(node))
			ctl_fail(psprintf("%s has returned without its HTTP endpoint", ctl_survey_name(ctl, node)),
					 ctl_view_text(node, "note"), ctl_hint(HINT_RESTART_ENDS_AT_NODE));
	}
}

/* Ends the program if a node has returned with a new defect, whoever has restarted it. */
static void
check_defects(Ctl *ctl, const CtlNode *node, Defects former)
{
	if (!former.refuses_config && find_defects(node).refuses_config)
		ctl_fail(psprintf("%s refuses the shared configuration: %s", ctl_survey_name(ctl, node),
						  ctl_view_text(node, "refuses")), NULL, ctl_hint(HINT_RESTART_ENDS_AT_VALUE));
	if (!former.has_bad_endpoint)
		await_endpoint(ctl, node);
}

/*
 * Restarts one node, and waits for its return.  Returns false if the node
 * became the primary before it could restart, so that it still has to be
 * restarted.
 */
static bool
restart(Ctl *ctl, const CtlNode *node)
{
	const char *former_start = pg_strdup(ctl_view_text(node, "started_at"));
	const char *name = ctl_survey_name(ctl, node);
	Defects		former_defects = find_defects(node);
	bool		was_voter = ctl_survey_lists(ctl, "voters", ctl_survey_node_id(node));
	bool		is_primary = node == ctl_survey_primary(ctl);

	ctl_say("%s %s%s", ctl->dry_run ? "would restart" : "restarting", name,
			!is_primary ? "" : has_successor(ctl) ?
			", the primary, by a switchover" : ", which stays the primary; writes stop meanwhile");
	if (!ctl->dry_run)
		prepare_parting(name);
	if (is_primary && has_successor(ctl))
		switch_over(ctl, node);
	else if (!ctl->dry_run)
		call_restart(ctl, node, former_start, is_primary);
	if (ctl->dry_run)
		return true;
	if (!await_return(ctl, node, former_start, was_voter, is_primary))
		return false;
	check_defects(ctl, node, former_defects);
	return true;
}

/* ----------
 * The command
 * ----------
 */

/*
 * Returns an array that is true for each of ctl->nodes that is to restart.
 * Ends the program if a node reports that it is not fit for a restart.
 */
static bool *
choose_nodes(const Ctl *ctl)
{
	bool	   *is_due = pg_malloc0(ctl->count * sizeof(bool));
	bool		is_found = ctl->node_id < 0;

	for (int i = 0; i < ctl->count; i++)
	{
		const CtlNode *node = &ctl->nodes[i];

		/*
		 * If one node refuses the configuration that all nodes share, restart
		 * none, since the others might fail in the same way.
		 */
		if (ctl->node_id < 0 && ctl_view_text(node, "refuses")[0] != '\0')
			ctl_fail(psprintf("%s refuses the shared configuration: %s", ctl_survey_name(ctl, node),
							  ctl_view_text(node, "refuses")), NULL, ctl_hint(HINT_CORRECT_VALUE_OR_NAME_NODE));
		is_found |= ctl_survey_has_data(ctl, node) && ctl_survey_node_id(node) == ctl->node_id;
		if (!is_wanted(ctl, node))
			continue;

		/* An endpoint keeps its previous certificate only until a restart. */
		if (ctl_survey_has_finding(node, FINDING_HTTP_SSL_FAILED))
		{
			if (ctl->node_id < 0)
				ctl_fail(psprintf("%s would have no HTTP endpoint after a restart", ctl_survey_name(ctl, node)),
						 ctl_view_text(node, "note"), ctl_hint(HINT_CORRECT_TLS_OR_NAME_NODE));
			pg_log_warning("%s will have no HTTP endpoint after the restart", ctl_survey_name(ctl, node));
			pg_log_warning_detail("%s", ctl_view_text(node, "note"));
		}
		is_due[i] = true;
	}
	if (!is_found)
		ctl_fail(psprintf("node %d does not answer as a node with data", ctl->node_id), NULL,
				 ctl_hint(HINT_RESTART_ON_HOST));
	return is_due;
}

/*
 * Returns the index of the next node to restart, or -1 if none is left.  The
 * current primary comes last.
 */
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

/*
 * Waits a while for the nodes that do not answer, since an interrupted run may
 * have left one restarting.  Sets is_given_up[] for each of ctl->nodes.  The
 * command can go on without any node but the one that the user has named.
 */
static void
await_missing(Ctl *ctl, bool *is_given_up)
{
	CtlWait		news = ctl_wait_backdate(ctl_wait_begin_optional(NEWS_LIMIT_US));
	CtlWait		named = ctl_wait_backdate(ctl_wait_begin(NEWS_LIMIT_US));
	CtlWait		restarting = ctl_wait_backdate(ctl_wait_begin(RESTART_LIMIT_US));

	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		bool		is_named = ctl->node_id >= 0 && ctl->node_id == ctl_survey_node_id(node);
		const char *name = ctl_survey_name(ctl, node);
		const char *awaited = is_named || ctl->node_id < 0 ? psprintf("%s to answer", name) : NULL;

		while (ctl_survey_is_missing(ctl, node) &&
			   (is_one_restarting(ctl) ? ask_again(ctl, &restarting, "a node that is restarting") :
				ask_again(ctl, is_named ? &named : &news, awaited)))
		{
			if (!ctl_survey_is_missing(ctl, node))
				ctl_wait_note_progress();
		}
		is_given_up[node - ctl->nodes] = ctl_survey_is_missing(ctl, node);
	}
}

/*
 * Waits until the nodes answer and have fetched the shared configuration, and
 * begins again if a further node has gone down meanwhile.  Returns false if a
 * wait was in vain.
 */
static bool
await_nodes(Ctl *ctl)
{
	CtlWait		wait = ctl_wait_begin_optional(RESTART_LIMIT_US);
	bool	   *is_given_up = pg_malloc0(ctl->count * sizeof(bool));
	bool		have_verdicts;
	bool		is_one_missing;
	bool		is_another_missing;

	do
	{
		await_missing(ctl, is_given_up);
		have_verdicts = ctl_survey_await_verdicts(ctl, SETTLE_LIMIT_US);
		if (!have_verdicts && ctl->node_id < 0)
			ctl_fail("not all nodes have fetched the shared configuration", NULL, ctl_hint(HINT_SEE_SHARED_CONFIG));
		is_one_missing = is_another_missing = false;
		for (int i = 0; i < ctl->count; i++)
		{
			is_one_missing |= is_given_up[i];
			is_another_missing |= !is_given_up[i] && ctl_survey_is_missing(ctl, &ctl->nodes[i]);
		}
	} while (have_verdicts && is_another_missing && ctl_wait_for(&wait, NULL));
	pg_free(is_given_up);
	return have_verdicts && !is_one_missing;
}

/*
 * Names the nodes that a restart of all nodes leaves out, and returns CTL_NO if
 * one of them has data.  This needs the survey by which the nodes were chosen,
 * or a node could be neither restarted nor named.  After an earlier run of the
 * command, this one goes on only where that one would have, so it ends the
 * program if a node is missing.
 */
static CtlExit
report_left_out(const Ctl *ctl, const bool *is_due)
{
	CtlExit		status = CTL_YES;

	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (ctl_survey_is_missing(ctl, node))
		{
			if (ticket->is_shared && choose_next(ctl, is_due) >= 0)
				ctl_fail(psprintf("%s does not answer, and another run of the command may have restarted it",
								  ctl_survey_name(ctl, node)), node->message, ctl_hint(HINT_READ_LOG_AND_RETRY));
			pg_log_warning("%s is left out: %s", ctl_survey_name(ctl, node), node->message);
			pg_log_warning_hint("%s", ctl_hint(HINT_CHECK_LEFT_OUT));
			status = CTL_NO;
		}
		else if (!ctl_survey_is(node, "has_data") && (!ctl->only_pending || ctl_survey_is(node, "is_pending")))
			ctl_say("%s is a witness, which can only be restarted on its host", ctl_survey_name(ctl, node));
	}
	return status;
}

/* Counts the nodes that report a problem in the column "note" of their status. */
static int
count_notes(const Ctl *ctl)
{
	int			count = 0;

	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
		count += ctl_view_text(node, "note")[0] != '\0';
	return count;
}

/*
 * Waits briefly until at most former_notes nodes report a problem, which is
 * how many did before the restarts.  Standbys learn of each other's return
 * later than the primary does, and a "check" right after this command would
 * otherwise show their outdated findings.
 */
static void
await_news(Ctl *ctl, int former_notes)
{
	CtlWait		wait = ctl_wait_begin_optional(NEWS_LIMIT_US);

	while (count_notes(ctl) > former_notes && ctl_survey_again(ctl, &wait, NULL))
		;
}

/*
 * Continues after an earlier run of the command, which has ended or was
 * killed: waits for the nodes that have restarted, as that run would have.
 */
static void
take_over(Ctl *ctl, const bool *is_due)
{
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count && choose_next(ctl, is_due) >= 0; node++)
	{
		if (ctl_survey_has_data(ctl, node) && has_restarted(node))
			(void) await_return(ctl, node, "", false, true);
	}
}

CtlExit
ctl_commands_restart(Ctl *ctl)
{
	CtlExit		status = CTL_YES;
	bool		are_all_ready;
	bool	   *is_due;
	Defects    *first_defects = pg_malloc(ctl->count * sizeof(Defects));
	int			count = 0;
	int			notes;
	int			others_count = 0;

	ctl_say_set_output(ctl->quiet || ctl->json, false);
	restarted = ctl->json ? createPQExpBuffer() : NULL;
	atexit(print_json);
	prepare_parting(NULL);
	if (signal(SIGINT, handle_interrupt) == SIG_IGN)
		(void) signal(SIGINT, SIG_IGN);
	(void) signal(SIGTERM, handle_interrupt);
	ticket = ctl_ticket_take(ctl, "restart", (ctl->count + 1) * ctl_wait_limit_us(RESTART_LIMIT_US), NULL);
	(void) ctl_survey_begin(ctl);
	are_all_ready = await_nodes(ctl);
	is_due = choose_nodes(ctl);
	for (int i = 0; i < ctl->count; i++)
		first_defects[i] = find_defects(&ctl->nodes[i]);
	if (ctl->node_id < 0)
		status = report_left_out(ctl, is_due);
	for (int i = 0; i < ctl->count; i++)
	{
		if (is_due[i] && !has_restarted(&ctl->nodes[i]))
			try_start(ctl, &ctl->nodes[i]);
	}

	/*
	 * If a wait was in vain, the next one is likely to be for the same node,
	 * which does not get the time again.
	 */
	if (are_all_ready)
		ctl_wait_note_progress();
	if (ticket->is_shared)
		take_over(ctl, is_due);
	notes = count_notes(ctl);
	for (int next; (next = choose_next(ctl, is_due)) >= 0;)
	{
		/*
		 * Query the status of all nodes again before each restart, since a
		 * failover may have changed the primary.
		 */
		ctl_survey_ask(ctl);
		await_dispensable(ctl, &ctl->nodes[next]);
		if (choose_next(ctl, is_due) != next)
			continue;

		/* Unlogged tables may have got rows since the primary's first test. */
		if (count > 0 && !ctl->dry_run && &ctl->nodes[next] == ctl_survey_primary(ctl) && has_successor(ctl) &&
			!has_restarted(&ctl->nodes[next]))
			try_start(ctl, &ctl->nodes[next]);
		if (has_restarted(&ctl->nodes[next]))
		{
			(void) await_return(ctl, &ctl->nodes[next], "", false, true);
			ctl_say("%s has restarted meanwhile", ctl_survey_name(ctl, &ctl->nodes[next]));
			check_defects(ctl, &ctl->nodes[next], first_defects[next]);
			is_due[next] = false;
			others_count++;
			continue;
		}
		if (!restart(ctl, &ctl->nodes[next]))
			continue;
		is_due[next] = false;
		if (restarted && !ctl->dry_run)
			appendPQExpBuffer(restarted, "%s%d", count > 0 ? ", " : "", ctl_survey_node_id(&ctl->nodes[next]));
		count++;
		ctl_result_mark_changed();
		prepare_parting(NULL);
	}
	if (count > 0 && !ctl->dry_run)
		await_news(ctl, notes);
	if (others_count > 0)
		ctl_ticket_explain(ticket);
	count += others_count;
	if (count == 0)
		ctl_say(status == CTL_YES ?
				"no node waits for a restart" : "none of the nodes that answer waits for a restart");
	else if (!ctl->dry_run)
		ctl_say(count == 1 ? "%d node has restarted" : "%d nodes have restarted", count);
	is_done = status == CTL_YES;
	pg_free(first_defects);
	return status;
}
