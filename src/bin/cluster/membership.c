/*-------------------------------------------------------------------------
 *
 * standing.c
 *		The commands that change the membership.
 *
 * The leader makes each change, and checks it.  The program ends after one, so texts are
 * not freed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "common/logging.h"
#include "bin/cluster/requests.h"
#include "bin/output/json.h"
#include "bin/cluster/print.h"

/* The server gives up within so many times the limit of a transfer. */
#define TRANSFER_LIMITS		3

#define LOOK_INTERVAL_US	100000

#define RESUME				"SELECT pg_leader_alter_cluster(false, NULL::integer)"

typedef struct Change
{
	Ctl		   *ctl;
	const char *statement;
	CtlExit		status;
	const char *message;		/* why it was not made */
	int			node_id;		/* that it concerns; -1: none */
} Change;

/* The server's hints name SQL functions. */
static const struct
{
	const char *sign;
	const char *hint;
}			hints[] = {

	{"pg_leader_store_membership()",
	"Run \"pg_leaderctl store-membership\" first.  After that, the cluster cannot go back to pg_leader 0.2."},
	{"lower min_copies", "Add a voter, or run \"pg_leaderctl min-copies\" with a lower number, first."},
	{"paused => false", "The cluster is paused and has no leader.  Run \"pg_leaderctl resume\"."},
	{"pg_leader_nodes", "\"pg_leaderctl nodes\" shows the membership."},
};

static char *
quote(const char *text)
{
	PQExpBuffer literal;

	if (!text)
		return "NULL";
	literal = createPQExpBuffer();
	appendPQExpBufferStr(literal, "E'");
	for (; *text != '\0'; text++)
	{
		if (*text == '\'' || *text == '\\')
			appendPQExpBufferChar(literal, *text);
		appendPQExpBufferChar(literal, *text);
	}
	appendPQExpBufferChar(literal, '\'');
	return literal->data;
}

static int64
limit_of(const Ctl *ctl, const CtlNode *node)
{
	if (ctl->timeout_us >= 0)
		return ctl->timeout_us;
	return ctl->limit_us + TRANSFER_LIMITS * INT64CONST(1000000) * ctl_view_number(node, CTL_STATUS_TRANSFER_LIMIT, 10);
}

static void
fail(Change *change, CtlNode *node, bool has_failover)
{
	CtlExit		status;

	if (node->hint && strstr(node->hint, "pg_leader_transfer()"))
		node->hint = psprintf("Run \"pg_leaderctl %s\" first.", has_failover ? "switchover" : "step-down");
	for (size_t i = 0; i < lengthof(hints); i++)
	{
		if (node->hint && strstr(node->hint, hints[i].sign))
			node->hint = pg_strdup(hints[i].hint);
	}
	status = ctl_acts_explain_failure(change->ctl, node);
	change->status = Max(change->status, status);
	change->message = node->message;

	/* The one error after which the change may still take effect. */
	if (strncmp(node->message, "outcome of ", strlen("outcome of ")) == 0)
		change->status = CTL_CANNOT_TELL;
}

/* Returns the leader with its answer, or NULL if the change has failed. */
static const CtlNode *
ask_leader(Change *change)
{
	Ctl		   *ctl = change->ctl;
	CtlSummary	summary;
	CtlNode    *leader = ctl_acts_find_leader(ctl, &summary, &change->status);
	bool		has_failover;

	if (!leader)
	{
		change->message = "no leader has answered";
		return NULL;
	}
	if (!ctl_view_field(leader, CTL_STATUS_NODE_ROLE))
	{
		change->status = CTL_NO;
		change->message = "this command needs version 0.3 of the extension";
		if (!ctl->quiet)
		{
			pg_log_error("%s: %s", leader->server->name, change->message);
			pg_log_error_hint("Upgrade pg_leader on all nodes, then run ALTER EXTENSION pg_leader UPDATE.");
		}
		return NULL;
	}
	has_failover = ctl_view_has_failover(leader);
	ctl_query_act(ctl->servers, leader, change->statement, ctl_query_now_us() + limit_of(ctl, leader));
	if (leader->warning && !ctl->quiet)
		pg_log_warning("%s: %s", leader->server->name, leader->warning);
	if (leader->state == CTL_ANSWERED)
		return leader;
	fail(change, leader, has_failover);
	return NULL;
}

static CtlExit
tell(const Change *change, const char *sentence)
{
	if (change->ctl->json)
	{
		PQExpBuffer json = createPQExpBuffer();

		ctl_json_open(json, '{');
		ctl_json_key(json, "done");
		if (change->status == CTL_CANNOT_TELL)
			ctl_json_null(json);
		else
			ctl_json_bool(json, change->status == CTL_YES);
		ctl_json_key(json, "node_id");
		ctl_json_made(json, change->node_id < 0 ? "null" : psprintf("%d", change->node_id));
		ctl_json_key(json, "message");
		ctl_json_text(json, change->message);
		appendPQExpBufferChar(json, '}');
		ctl_print_json(stdout, json);
	}
	else if (change->status == CTL_YES && !change->ctl->quiet)
		printf("%s\n", sentence);
	return change->status;
}

static CtlExit
make_change(Ctl *ctl, const char *statement, const char *sentence)
{
	Change		change = {.ctl = ctl,.statement = statement,.node_id = ctl->node_id};

	(void) ask_leader(&change);
	return tell(&change, sentence);
}

CtlExit
ctl_commands_store_membership(Ctl *ctl)
{
	return make_change(ctl, "SELECT pg_leader_store_membership()",
					   "the membership is stored; the cluster cannot go back to pg_leader 0.2");
}

CtlExit
ctl_commands_add(Ctl *ctl)
{
	Change		change = {.ctl = ctl,.node_id = -1};
	const CtlNode *leader;

	change.statement = psprintf("SELECT pg_leader_add_node(%s::text, %s::text)", quote(ctl->address),
								quote(ctl->local->role ? ctl->local->role : "voter"));
	if ((leader = ask_leader(&change)) != NULL)
		change.node_id = (int) ctl_view_number(leader, 0, -1);
	return tell(&change, psprintf("node %d was added; start its server with pg_leader.node_id = %d",
								  change.node_id, change.node_id));
}

CtlExit
ctl_commands_alter(Ctl *ctl)
{
	const CtlLocalOptions *options = ctl->local;

	if (!options->address && !options->role)
	{
		pg_log_error("command \"alter\" needs --role or --address");
		return CTL_USAGE;
	}
	return make_change(ctl,
					   psprintf("SELECT pg_leader_alter_node(%d, %s::text, %s::text)", ctl->node_id,
								quote(options->address), quote(options->role)),
					   psprintf("node %d was changed%s", ctl->node_id,
								options->role && strcmp(options->role, "replica") != 0 ?
								"; \"nodes\" shows when it has its role" : ""));
}

CtlExit
ctl_commands_remove(Ctl *ctl)
{
	return make_change(ctl, psprintf("SELECT pg_leader_remove_node(%d)", ctl->node_id),
					   psprintf("node %d was removed; its server can be stopped", ctl->node_id));
}

CtlExit
ctl_commands_min_copies(Ctl *ctl)
{
	return make_change(ctl, psprintf("SELECT pg_leader_alter_cluster(NULL::boolean, %d)", ctl->min_copies),
					   psprintf("min_copies is %d", ctl->min_copies));
}

CtlExit
ctl_commands_pause(Ctl *ctl)
{
	return make_change(ctl, "SELECT pg_leader_alter_cluster(true, NULL::integer)",
					   "the cluster is paused: no other node takes over until \"resume\"");
}

/* ----------
 * Resuming
 * ----------
 */

/* Others name a leader for up to an election timeout after it has failed. */
static CtlSummary
await_verdict(Ctl *ctl)
{
	int64		start_us = ctl_query_now_us();

	for (;;)
	{
		CtlSummary	summary;

		ctl_query_ask(ctl->servers, ctl->nodes, ctl->count, ctl_view_leader_query,
					  ctl_query_now_us() + ctl->limit_us, ctl_view_some_leads, NULL);
		summary = ctl_view_judge(ctl->nodes, ctl->count);
		if (summary.leadership != CTL_LEADERSHIP_NAMED ||
			ctl_query_now_us() - start_us >= limit_of(ctl, summary.told_by) / TRANSFER_LIMITS)
			return summary;
		pg_usleep(LOOK_INTERVAL_US);
	}
}

/* A CtlSettled. */
static bool
has_voter_resumed(const CtlNode *nodes, int count, const void *about)
{
	for (int i = 0; i < count; i++)
	{
		if (ctl_view_field(&nodes[i], 0))
			return true;
	}
	return false;
}

/*
 * Only a voter that is asked campaigns, and only one with the newest data can win.  So
 * all are asked at once.  Returns false if the leader is to be asked instead.
 */
static bool
ask_voters(Change *change, const CtlNode *told_by)
{
	Ctl		   *ctl = change->ctl;

	ctl_query_ask(ctl->servers, ctl->nodes, ctl->count,
				  RESUME " FROM pg_leader_get_membership() WHERE paused AND node_role = 'voter'",
				  ctl_query_now_us() + limit_of(ctl, told_by), has_voter_resumed, NULL);
	if (has_voter_resumed(ctl->nodes, ctl->count, NULL))
		return true;
	for (int i = 0; i < ctl->count; i++)
	{
		if (ctl->nodes[i].state == CTL_REFUSED && strstr(ctl->nodes[i].message, "is not the leader"))
			return false;
	}
	for (int i = 0; i < ctl->count; i++)
	{
		if (ctl->nodes[i].state != CTL_ANSWERED && ctl->nodes[i].sent)
			fail(change, &ctl->nodes[i], false);
	}
	return change->status != CTL_YES;
}

CtlExit
ctl_commands_resume(Ctl *ctl)
{
	Change		change = {.ctl = ctl,.statement = RESUME,.node_id = -1};
	CtlSummary	summary = await_verdict(ctl);

	if (!summary.told_by || summary.leadership != CTL_LEADERSHIP_NONE || !ask_voters(&change, summary.told_by))
		(void) ask_leader(&change);
	return tell(&change, "the cluster is resumed");
}
