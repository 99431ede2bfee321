/*-------------------------------------------------------------------------
 *
 * survey.c
 *		Collects the state of each node for the commands "config" and
 *		"restart".
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/members.h"
#include "bin/cluster/roster.h"
#include "bin/cluster/survey.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "common/logging.h"
#include "common/shared_config.h"

#define PAUSE_US		100000

/* The time that a server which was silent in the last survey gets, unless a wait repeats the survey. */
#define GLANCE_US		250000

/* How long we wait for a primary by default, in case a failover is in progress. */
#define ELECTION_US		(5 * US_PER_S)

/*
 * The query that each node gets.  Its last five columns are only used in the
 * primary's answer.  They are lists of nodes, with a space on both sides of
 * each ID.
 */
#define SURVEY_QUERY \
"SELECT s.node_id, s.node_role, s.server_state, " CTL_IS_PRIMARY "," \
" s.paused, s.note, c.version, c.node_version, c.refusal," \
" current_setting('pg_leader.failover')::boolean AS has_data, current_setting('is_superuser')::boolean" \
" AS is_superuser," \
" current_setting('pg_leader.priority')::integer AS priority, " CTL_STARTED_AT " AS started_at," \
" (SELECT system_identifier FROM pg_control_system()), " CTL_CLUSTER_ID " AS cluster_id," \
" (1000000 * extract(epoch FROM clock_timestamp() - pg_postmaster_start_time()))::bigint AS uptime," \
" s.min_copies, s.leader_id," \
" (SELECT string_agg(code, ' ') FROM pg_leader_findings) AS findings," \
" EXISTS (SELECT FROM pg_settings WHERE " CTL_AWAITS_RESTART ") OR" \
" EXISTS (SELECT FROM pg_leader_findings WHERE code = 'library_replaced') AS is_pending," \
" (SELECT min(detail) FROM pg_leader_config WHERE state = '" CONFIG_REFUSED "') AS refuses," \
" (SELECT string_agg(format(' %s ', node_id), '') FROM pg_leader_peers WHERE rank IS NOT NULL) AS successors," \
" (SELECT string_agg(format(' %s ', node_id), '') FROM pg_leader_peers WHERE acknowledges) AS supporters," \
" (SELECT string_agg(format(' %s ', node_id), '') FROM pg_leader_nodes WHERE role <> 'replica') AS electors," \
" (SELECT string_agg(format(' %s ', node_id), '') FROM pg_leader_nodes WHERE role = 'voter') AS voters," \
" (SELECT string_agg(format(' %s ', node_id), '') FROM pg_leader_nodes WHERE wanted_role = 'witness') AS witnesses" \
" FROM pg_leader_status AS s, pg_leader_fetch_config() AS c"

/*
 * The cluster ID of the primary that ctl_survey_begin() found.  Servers of
 * other clusters are excluded.
 */
static const char *cluster_id = "";

static int64 asked_us = 0;

int64
ctl_survey_asked_us(void)
{
	return asked_us;
}

static void
ask_during(Ctl *ctl, const CtlWait *wait)
{
	asked_us = ctl_clock_now_us();
	ctl_roster_ask(ctl, SURVEY_QUERY, wait, NULL);
	ctl_view_exclude_foreign(ctl->nodes, ctl->count, cluster_id);
}

void
ctl_survey_ask_for(Ctl *ctl, const CtlWait *wait)
{
	for (int i = 0; i < ctl->count; i++)
		ctl->nodes[i].last_chance_us = ctl_clock_now_us() + GLANCE_US;
	ask_during(ctl, wait);
}

void
ctl_survey_ask(Ctl *ctl)
{
	ctl_survey_ask_for(ctl, NULL);
}

int64
ctl_survey_number(const CtlNode *node, const char *column)
{
	return strtoll(ctl_view_text(node, column), NULL, 10);
}

bool
ctl_survey_is(const CtlNode *node, const char *column)
{
	return ctl_view_text(node, column)[0] == 't';
}

int
ctl_survey_node_id(const CtlNode *node)
{
	return ctl_view_text(node, "node_id")[0] != '\0' ? (int) ctl_survey_number(node, "node_id") : node->server->node_id;
}

const char *
ctl_survey_name(const Ctl *ctl, const CtlNode *node)
{
	return ctl_survey_node_id(node) >= 0 ? ctl_members_name(ctl, ctl_survey_node_id(node)) : node->server->name;
}

bool
ctl_survey_has_finding(const CtlNode *node, FindingCode code)
{
	return strstr(ctl_view_text(node, "findings"), finding_kinds[code].name) != NULL;
}

bool
ctl_survey_has_data(const Ctl *ctl, const CtlNode *node)
{
	for (const CtlNode *other = ctl->nodes; other < node; other++)
	{
		if (other->state == CTL_ANSWERED && ctl_survey_node_id(other) == ctl_survey_node_id(node))
			return false;
	}
	return ctl_survey_is(node, "has_data") && strcmp(ctl_view_text(node, "node_role"), "removed") != 0;
}

CtlNode *
ctl_survey_primary(const Ctl *ctl)
{
	return ctl_view_find_primary(ctl->nodes, ctl->count, NULL);
}

bool
ctl_survey_lists(const Ctl *ctl, const char *column, int node_id)
{
	char		item[16];

	snprintf(item, sizeof(item), " %d ", node_id);
	return strstr(ctl_view_text(ctl_survey_primary(ctl), column), item) != NULL;
}

bool
ctl_survey_is_missing(const Ctl *ctl, const CtlNode *node)
{
	return node->state != CTL_ANSWERED && !ctl_survey_lists(ctl, "witnesses", ctl_survey_node_id(node));
}

/* Returns a sentence on what the last survey has shown, for the case that no server reports any trouble. */
static const char *
describe_progress(const Ctl *ctl)
{
	const CtlNode *primary = ctl_survey_primary(ctl);

	for (const CtlNode *node = ctl->nodes; primary && node < ctl->nodes + ctl->count; node++)
	{
		if (ctl_survey_has_data(ctl, node) &&
			ctl_survey_number(node, "node_version") != ctl_survey_number(primary, "version"))
			return psprintf("Server %s lacks the latest shared configuration.", node->server->name);
	}
	return primary ? "All servers answer, and none reports a problem." : "No server is the primary.";
}

bool
ctl_survey_again(Ctl *ctl, CtlWait *wait, const char *awaited)
{
	const char *given = wait->detail;
	bool		has_time;

	wait->interval_us = PAUSE_US;
	wait->detail = given ? given : ctl_view_describe_troubles(ctl->nodes, ctl->count, describe_progress(ctl));
	has_time = ctl_wait_for(wait, awaited);
	wait->detail = given;
	if (has_time)
		ask_during(ctl, wait);
	return has_time;
}

static bool
has_any_data(const Ctl *ctl)
{
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (ctl_survey_has_data(ctl, node))
			return true;
	}
	return false;
}

CtlNode *
ctl_survey_begin(Ctl *ctl)
{
	CtlWait		wait = ctl_wait_backdate(ctl_wait_begin(ELECTION_US));
	CtlExit		status = CTL_NO;
	CtlNode    *primary;
	const CtlNode *rival;

	ctl_survey_ask_for(ctl, &wait);
	while ((primary = ctl_view_find_primary(ctl->nodes, ctl->count, &rival)) == NULL &&
		   has_any_data(ctl) && ctl_survey_again(ctl, &wait, "a primary"))
		;
	ctl_wait_conclude(&wait);
	cluster_id = pg_strdup(ctl_view_text(primary, "cluster_id"));
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (!primary && node->state != CTL_ANSWERED && ctl_survey_fail(ctl, node) == CTL_CANNOT_TELL)
			status = CTL_CANNOT_TELL;
		if (primary && ctl_survey_is(node, "has_data") &&
			(strcmp(ctl_view_text(node, "system_identifier"), ctl_view_text(primary, "system_identifier")) != 0 ||
			 ctl_view_is_foreign(node, cluster_id) || node == rival))
			pg_fatal("servers %s and %s do not belong to one cluster", primary->server->name, node->server->name);
	}
	for (int i = 0; primary && i < ctl->member_count; i++)
	{
		const CtlNode *node = ctl->nodes;

		while (node < ctl->nodes + ctl->count && ctl_survey_node_id(node) != ctl->members[i].node_id)
			node++;
		if (node == ctl->nodes + ctl->count)
			pg_log_warning("the server of %s was not found, so the command cannot speak for it", ctl->members[i].name);
	}
	if (primary)
		return primary;
	pg_log_error("no server has reported that it is the primary");
	pg_log_error_hint("%s", ctl_hint(status == CTL_NO && !has_any_data(ctl) ?
									 HINT_NEEDS_FAILOVER : HINT_SEE_WHY_NO_PRIMARY));
	exit(status);
}

/*
 * Is there a primary, and has each node with data applied or refused its
 * version of the shared configuration?
 */
static bool
have_verdicts(const Ctl *ctl)
{
	const CtlNode *primary = ctl_survey_primary(ctl);

	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (ctl_survey_has_data(ctl, node) &&
			ctl_survey_number(node, "node_version") != ctl_survey_number(primary, "version"))
			return false;
	}
	return primary != NULL;
}

/*
 * Waits until two consecutive surveys (status queries of all nodes) show that
 * all nodes have applied or refused the primary's version of the shared
 * configuration.  Returns false when the time is up.  One survey is not enough, because
 * its answers are not simultaneous: the primary may have undone a change of
 * the configuration after it answered.
 */
bool
ctl_survey_await_verdicts(Ctl *ctl, int64 default_us)
{
	CtlWait		wait = ctl_wait_backdate(ctl_wait_begin(default_us));

	ctl_survey_ask_for(ctl, &wait);
	do
	{
		if (!have_verdicts(ctl))
			continue;
		ctl_survey_ask_for(ctl, &wait);
		if (have_verdicts(ctl))
		{
			ctl_wait_conclude(&wait);
			return true;
		}
	} while (ctl_survey_again(ctl, &wait, "all nodes to fetch the shared configuration"));
	return false;
}

CtlNode *
ctl_survey_read(const Ctl *ctl, const CtlNode *node, const char *query)
{
	CtlNode    *answer = pg_malloc0(sizeof(CtlNode));

	ctl_query_ask_aside(ctl->servers, node, answer, 1, NULL, query, ctl_clock_now_us() + ctl->limit_us);
	return answer;
}

CtlNode *
ctl_survey_call(const Ctl *ctl, const CtlNode *node, const char *statement, int64 end_us)
{
	CtlNode    *call = pg_malloc0(sizeof(CtlNode));

	call->server = node->server;
	ctl_query_act(ctl->servers, call, statement, Max(end_us, ctl_clock_now_us() + ctl->limit_us));
	ctl_connection_end(call);
	return call;
}

CtlExit
ctl_survey_fail(const Ctl *ctl, const CtlNode *node)
{
	pg_log_error("%s: %s", ctl_survey_name(ctl, node), node->message);
	if (node->detail)
		pg_log_error_detail("%s", node->detail);
	if (node->hint)
		pg_log_error_hint("%s", node->hint);
	return node->state == CTL_REFUSED ? CTL_NO : CTL_CANNOT_TELL;
}
