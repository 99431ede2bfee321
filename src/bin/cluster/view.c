/*-------------------------------------------------------------------------
 *
 * view.c
 *		What the nodes answer about the cluster, and what follows from it.
 *
 * The answers are not simultaneous.  While the leadership changes hands, two
 * nodes may each say that they lead.  The answer with the higher term is then
 * the current one.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/extension.h"
#include "bin/cluster/search.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "common/finding.h"

#define SECONDS(column) "'" column "', extract(epoch FROM " column ")"
#define MILLISECONDS(column) "trim_scale(round(1000 * extract(epoch FROM " column "), 1)) || ' ms'"

/*
 * Reads a column that an older version of the extension lacks.  Naming the
 * column would fail there, so it is looked up in "data", the row as JSON,
 * which yields NULL instead.
 */
#define LATER(column) "data ->> '" column "'"
#define LATER_INTERVAL(column) "extract(epoch FROM (" LATER(column) ")::interval)"

#define YES_OR_NO(column) "CASE WHEN " column " THEN 'yes' WHEN NOT " column " THEN 'no' END"

#define SYSTEM_IDENTIFIER \
CTL_IF_MAY_CALL("pg_catalog.pg_control_system()", \
				"CASE WHEN NOT in_recovery THEN (SELECT system_identifier FROM pg_control_system()) END", \
				"NULL::bigint")

/*
 * An SQL expression for the longest time, in seconds, that
 * pg_leader_transfer() waits.  The node may still be using an earlier value of
 * the setting; then this limit is slightly off.
 */
#define TRANSFER_LIMIT \
"(SELECT ceil(greatest(3 * setting::numeric / 1000, 10)) FROM pg_settings" \
" WHERE name = 'pg_leader.election_timeout_max')"

/* Tests a Boolean setting, which counts as off if an older library does not have it. */
#define IS_ON(setting) "(current_setting('" setting "', true) IS NOT DISTINCT FROM 'on')"
#define IS_WITNESS		IS_ON("pg_leader.witness")
#define HAS_FAILOVER	"(" IS_ON("pg_leader.failover") " OR " IS_WITNESS ")"

/*
 * The columns of ctl_view_leader_query.  Whether the node leads, and in which
 * term, both come from one call of pg_leader_fencing_token(), so that they are
 * consistent.
 */
#define LEADER_COLUMNS \
"pg_leader_node_id(), coalesce(token, pg_leader_term())," \
" CASE WHEN token IS NULL THEN pg_leader_leader_id() ELSE pg_leader_node_id() END," \
" token IS NOT NULL, " TRANSFER_LIMIT ", " OWN_ROLE ", " HAS_FAILOVER

/*
 * An SQL expression for one column of a function's result, as text.  It is
 * NULL if the function is missing, or the user may not call it.
 */
#define WORD_OF(column, function, signature, arguments) \
CTL_IF_MAY_CALL(function signature, "(SELECT " column "::text FROM " function arguments ")", "NULL::text")

#define TAKES_WRITES WORD_OF("takes_writes", "pg_leader_get_server_state", "()", "()")
#define SERVER_STATE WORD_OF("server_state", "pg_leader_get_server_state", "()", "()")
#define OWN_ROLE WORD_OF("node_role", "pg_leader_get_membership", "()", "()")
#define DATABASE_ROLE \
WORD_OF("database_role", "pg_leader_get_database", "(integer)", "(pg_leader_node_id())")

const char *const ctl_view_leader_query =
"SELECT " LEADER_COLUMNS " FROM pg_leader_fencing_token() AS token";

/*
 * Before version 0.3, a server does not report takes_writes, so this query
 * infers it from the lease and the database role.  Version 0.1 has only the
 * lease, which a new primary holds some moments before it accepts writes.
 */
const char *const ctl_view_writable_query =
"SELECT " LEADER_COLUMNS ", takes_writes, "
CTL_PRIMARY_RULE("takes_writes", "token IS NOT NULL", "CASE WHEN " HAS_FAILOVER " THEN " SERVER_STATE " END")
" IS TRUE AS is_primary, " CTL_STARTED_AT " AS started_at"
" FROM pg_leader_fencing_token() AS token, LATERAL (SELECT CASE WHEN pg_is_in_recovery() THEN false"
" WHEN " HAS_FAILOVER " THEN coalesce((" TAKES_WRITES ")::boolean, token IS NOT NULL AND"
" coalesce(" DATABASE_ROLE ", 'primary') = 'primary') ELSE true END AS takes_writes) AS writes";

const char *const ctl_view_status_query =
"SELECT node_id, term, leader_id, is_leader, " TRANSFER_LIMIT ", " LATER("node_role") ","
" " HAS_FAILOVER ", role,"
" CASE WHEN is_leader THEN round(1000 * extract(epoch FROM lease_remaining)) || ' ms' END,"
" " YES_OR_NO("in_recovery") ","
" date_trunc('second', greatest(clock_timestamp() - since, interval '0')) || ' ago',"
" concat_ws(': ', nullif(standing, 'member'), note),"
" leader_host, leader_port, cluster_name, node_count, " SYSTEM_IDENTIFIER ","
" " CTL_STARTED_AT ","
" " LATER("database_role") ", " LATER("streams_from") ", " LATER("behind_bytes") ","
" trim_scale(round(" LATER_INTERVAL("behind_time") ", 3)) || ' s',"
" " LATER("server_state") ", " LATER("takes_writes") ", " IS_WITNESS ","
" " LATER("membership_version") ", " LATER("paused") ", " LATER("min_copies") ", " CTL_CLUSTER_ID ","
" " CTL_PRIMARY_RULE("(" LATER("takes_writes") ")::boolean", "is_leader", "(" LATER("server_state") ")") ","
" jsonb_set_lax(data, '{behind_time}', to_jsonb(" LATER_INTERVAL("behind_time") "), false)"
" || jsonb_build_object("
SECONDS("lease_remaining") ", " SECONDS("recovers_in") ", "
SECONDS("heartbeat_interval") ", " SECONDS("election_timeout_min") ", "
SECONDS("election_timeout_max") ")"
" FROM pg_leader_status AS s, to_jsonb(s) AS data";

/*
 * Asks a server without pg_leader whether it is a primary, and of which
 * database.  The query returns no row if the server runs pg_leader, which is
 * recognized by the setting pg_leader.node_id.
 */
static const char *const plain_query =
"SELECT NOT in_recovery, " SYSTEM_IDENTIFIER ", " CTL_STARTED_AT " FROM pg_is_in_recovery() AS in_recovery"
" WHERE NOT EXISTS (SELECT FROM pg_settings WHERE name = 'pg_leader.node_id' AND setting <> '-1')";

typedef enum PlainColumn
{
	PLAIN_TAKES_WRITES,			/* t or f */
	PLAIN_SYSTEM_IDENTIFIER,
	PLAIN_STARTED_AT
} PlainColumn;

const char *const ctl_view_peers_query =
"SELECT pg_leader_node_id(), node_id, is_self, address, " YES_OR_NO("reachable") ","
" " MILLISECONDS("last_heard") ", " MILLISECONDS("round_trip") ","
" term, role, known_leader_id, priority, " YES_OR_NO("acknowledges") ", rank, note,"
" " LATER("database_role") ", " LATER("behind_bytes") ","
" data || jsonb_build_object("
SECONDS("last_heard") ", " SECONDS("round_trip") ", "
SECONDS("last_round_trip") ", " SECONDS("last_measured") ")"
" FROM pg_leader_peers AS p, to_jsonb(p) AS data ORDER BY node_id";

#define NODES_QUERY(source) \
"SELECT node_id, address, role, wanted_role, CASE WHEN is_leader THEN 'yes' END," \
" membership_version, note, to_jsonb(n) - 'is_self' FROM " source " AS n ORDER BY node_id"

/*
 * The substitute for pg_leader_nodes before version 0.3, where all nodes of
 * pg_leader.cluster are voters.
 */
#define FROM_PEERS \
"(SELECT node_id, concat(CASE WHEN strpos(host, ':') > 0 THEN '[' || host || ']' ELSE host END, ':'," \
" port) AS address," \
" 'voter' AS role, 'voter' AS wanted_role, coalesce(node_id = pg_leader_leader_id(), false) AS is_leader," \
" 0 AS membership_version, note FROM pg_leader_peers)"

/*
 * Builds the query that waits for a leader.  The subquery refers to the result
 * of pg_leader_wait() only to ensure that the fencing token is read after the
 * wait.
 */
char *
ctl_view_wait_query(int64 limit_us)
{
	return psprintf("SELECT " LEADER_COLUMNS
					" FROM pg_leader_wait(" INT64_FORMAT " * interval '1 us') AS waited,"
					" LATERAL (SELECT pg_leader_fencing_token() AS token, waited"
					" OFFSET 0) AS t", limit_us);
}

/* Moves the answer to plain_query into the node, if it has a row. */
static void
take_plain(CtlNode *node, CtlNode *answer)
{
	if (answer->state == CTL_ANSWERED && PQntuples(answer->result) > 0)
	{
		node->plain = answer->result;
		answer->result = NULL;
	}
	ctl_query_end(answer, 1);
}

/*
 * Sends plain_query to the servers that have not answered as the nodes that they were taken for.  One that runs
 * without pg_leader cannot, so it is asked without that condition.  If it still has the extension, as a standby that
 * has left does, the condition raises an error.
 */
static void
ask_unidentified(const CtlServers *servers, CtlNode *nodes, int count, int64 limit_us)
{
	CtlNode    *again = pg_malloc0(count * sizeof(CtlNode));
	CtlServer  *addresses = pg_malloc(count * sizeof(CtlServer));
	bool	   *chosen = pg_malloc(count * sizeof(bool));

	for (int i = 0; i < count; i++)
	{
		addresses[i] = *nodes[i].server;
		addresses[i].identity = NULL;
		again[i].server = &addresses[i];
		chosen[i] = nodes[i].server->identity && !nodes[i].plain &&
			(nodes[i].failure == LOGIN_FAILURE_OTHER_CLUSTER || nodes[i].state == CTL_REFUSED);
	}
	ctl_query_ask_some(servers, again, count, chosen, plain_query, ctl_clock_now_us() + limit_us);
	for (int i = 0; i < count; i++)
		take_plain(&nodes[i], &again[i]);
	pg_free(again);
	pg_free(addresses);
	pg_free(chosen);
}

void
ctl_view_ask_status(const CtlServers *servers, CtlNode *nodes, int count, int64 limit_us)
{
	CtlNode    *again = pg_malloc0(count * sizeof(CtlNode));
	bool	   *has_refused = pg_malloc(count * sizeof(bool));

	ctl_query_ask(servers, nodes, count, ctl_view_status_query, ctl_clock_now_us() + limit_us, NULL, NULL);
	for (int i = 0; i < count; i++)
		has_refused[i] = nodes[i].state == CTL_REFUSED;
	ctl_query_ask_aside(servers, nodes, again, count, has_refused, plain_query, ctl_clock_now_us() + limit_us);
	for (int i = 0; i < count; i++)
		take_plain(&nodes[i], &again[i]);
	ask_unidentified(servers, nodes, count, limit_us);
	pg_free(again);
	pg_free(has_refused);
}

void
ctl_view_ask_nodes(const Ctl *ctl, const CtlNode *told_by, CtlNode *answer)
{
	memset(answer, 0, sizeof(*answer));
	ctl_query_ask_aside(ctl->servers, told_by, answer, 1, NULL,
						ctl_view_field(told_by, CTL_STATUS_MEMBERSHIP_VERSION) ?
						NODES_QUERY("pg_leader_nodes") : NODES_QUERY(FROM_PEERS),
						ctl_clock_now_us() + ctl->limit_us);
}

const char *
ctl_view_field(const CtlNode *node, int column)
{
	if (node->state != CTL_ANSWERED || PQntuples(node->result) == 0 ||
		column >= PQnfields(node->result) ||
		PQgetisnull(node->result, 0, column))
		return NULL;
	return PQgetvalue(node->result, 0, column);
}

const char *
ctl_view_text(const CtlNode *node, const char *column)
{
	int			number = node ? PQfnumber(node->result, column) : -1;
	const char *text = number < 0 ? NULL : ctl_view_field(node, number);

	return text ? text : "";
}

const char *
ctl_view_describe_troubles(const CtlNode *nodes, int count, const char *otherwise)
{
	const char *text = NULL;

	for (const CtlNode *node = nodes; node < nodes + count; node++)
	{
		const char *trouble = node->state == CTL_ANSWERED ? ctl_view_text(node, "note") : node->message;

		if (trouble && trouble[0] != '\0')
			text = psprintf("%s%sServer %s %s: %s", text ? text : "", text ? "  " : "", node->server->name,
							node->state == CTL_ANSWERED ? "reports" : "gives no answer", trouble);
	}
	return text ? text : otherwise;
}

int64
ctl_view_number(const CtlNode *node, int column, int64 otherwise)
{
	const char *text = ctl_view_field(node, column);

	return text ? strtoll(text, NULL, 10) : otherwise;
}

bool
ctl_view_differs(const CtlNode *one, const CtlNode *other, int column)
{
	const char *text = ctl_view_field(one, column);
	const char *compared = ctl_view_field(other, column);

	return text && compared && strcmp(text, compared) != 0;
}

bool
ctl_view_is_leader(const CtlNode *node)
{
	const char *text = ctl_view_field(node, CTL_STATUS_IS_LEADER);

	return text && text[0] == 't';
}

bool
ctl_view_is_stored(const CtlNode *node)
{
	return ctl_view_number(node, CTL_STATUS_MEMBERSHIP_VERSION, 0) > 0;
}

bool
ctl_view_has_no_vote(const CtlNode *node)
{
	const char *role = ctl_view_field(node, CTL_STATUS_NODE_ROLE);

	return role && (strcmp(role, "replica") == 0 || strcmp(role, "removed") == 0);
}

bool
ctl_view_some_leads(const CtlNode *nodes, int count, const void *about)
{
	int			i;

	for (i = 0; i < count; i++)
	{
		if (ctl_view_is_leader(&nodes[i]))
			return true;
	}
	return false;
}

CtlNode *
ctl_view_find_primary(const CtlNode *nodes, int count, const CtlNode **rival)
{
	CtlSearch	search = {0};

	for (const CtlNode *node = nodes; node < nodes + count; node++)
	{
		const CtlClaim claim = {
			.primary = unconstify(CtlNode *, node),
			.cluster_id = ctl_view_text(node, "cluster_id"),
			.instance = ctl_view_text(node, "started_at")
		};

		if (ctl_view_text(node, "is_primary")[0] == 't')
			ctl_search_add(&search, &claim);
	}
	if (rival)
		*rival = search.later.primary;
	return search.best.primary;
}

bool
ctl_view_is_foreign(const CtlNode *node, const char *cluster_id)
{
	return ctl_search_clusters_differ(ctl_view_text(node, "cluster_id"), cluster_id);
}

/* Does another node of the same cluster as the node "reporter" name the same leader as that one? */
static bool
is_seconded(const CtlNode *nodes, int count, const CtlNode *reporter)
{
	for (const CtlNode *node = nodes; node < nodes + count; node++)
	{
		if (ctl_view_differs(node, reporter, CTL_STATUS_NODE_ID) &&
			!ctl_view_is_foreign(node, ctl_view_text(reporter, "cluster_id")) &&
			ctl_view_number(node, CTL_STATUS_LEADER_ID, -1) == ctl_view_number(reporter, CTL_STATUS_LEADER_ID, -2))
			return true;
	}
	return false;
}

/*
 * Has the cluster of "node" been replaced by that of "reporter"?  That is so
 * if the node reports that its cluster was given up, because one of its
 * members has forced a new cluster, and if it lists the reporter as a member,
 * at the same address.  This uses separate connections, so that both nodes
 * keep their current answers.
 */
static bool
is_replaced_by(const Ctl *ctl, const CtlNode *node, const CtlNode *reporter)
{
	CtlNode		answers[] = {{.server = node->server}, {.server = reporter->server}};
	char	   *query = psprintf("SELECT address, EXISTS (SELECT FROM pg_leader_get_findings()"
								 " WHERE code = '%s') AS is_given_up"
								 " FROM pg_leader_nodes WHERE node_id = %d",
								 finding_kinds[FINDING_CLUSTER_GIVEN_UP].name,
								 (int) ctl_view_number(reporter, CTL_STATUS_NODE_ID, -1));
	bool		is_replaced;

	ctl_query_ask(ctl->servers, answers, lengthof(answers), query, ctl_clock_now_us() + ctl->limit_us, NULL, NULL);
	is_replaced = ctl_view_text(&answers[0], "is_given_up")[0] == 't' &&
		strcmp(ctl_view_text(&answers[0], "address"), ctl_view_text(&answers[1], "address")) == 0;
	ctl_query_end(answers, lengthof(answers));
	pg_free(query);
	return is_replaced;
}

char *
ctl_view_find_second_cluster(const Ctl *ctl, const CtlNode *reporter)
{
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (!ctl_view_is_foreign(node, ctl_view_text(reporter, "cluster_id")))
			continue;
		if (ctl_view_field(node, CTL_STATUS_LEADER_ID) ||
			!(is_seconded(ctl->nodes, ctl->count, reporter) || is_replaced_by(ctl, node, reporter)))
			return psprintf("servers %s and %s do not belong to one cluster", reporter->server->name,
							node->server->name);
	}
	return NULL;
}

void
ctl_view_exclude_foreign(CtlNode *nodes, int count, const char *cluster_id)
{
	for (int i = 0; i < count; i++)
	{
		if (ctl_view_is_foreign(&nodes[i], cluster_id))
			ctl_query_exclude(&nodes[i], "it belongs to another cluster");
	}
}

static int64
term_of(const CtlNode *node)
{
	return ctl_view_number(node, CTL_STATUS_TERM, 0);
}

static int
leader_of(const CtlNode *node)
{
	return (int) ctl_view_number(node, CTL_STATUS_LEADER_ID, -1);
}

bool
ctl_view_same_cluster(const CtlNode *node, const CtlSummary *summary)
{
	const char *name = ctl_view_field(node, CTL_STATUS_CLUSTER_NAME);
	const char *told;

	if (!summary->told_by || node->state != CTL_ANSWERED)
		return true;
	if (ctl_search_clusters_differ(ctl_view_field(node, CTL_STATUS_CLUSTER_ID),
								   ctl_view_field(summary->told_by, CTL_STATUS_CLUSTER_ID)))
		return false;
	told = ctl_view_field(summary->told_by, CTL_STATUS_CLUSTER_NAME);

	/*
	 * The cluster names must match.  The numbers of nodes must match only if
	 * both servers have the same version of the membership, since one may not
	 * have heard of an added or removed node yet.
	 */
	return strcmp(name ? name : "", told ? told : "") == 0 &&
		(ctl_view_number(node, CTL_STATUS_NODE_COUNT, 0) == summary->cluster_size ||
		 ctl_view_number(node, CTL_STATUS_MEMBERSHIP_VERSION, 0) !=
		 ctl_view_number(summary->told_by, CTL_STATUS_MEMBERSHIP_VERSION, 0));
}

bool
ctl_view_agrees(const CtlNode *node, const CtlSummary *summary)
{
	if (node->state != CTL_ANSWERED || !ctl_view_same_cluster(node, summary))
		return false;
	return leader_of(node) == summary->leader_id &&
		(summary->leader_id < 0 || term_of(node) == summary->term);
}

/*
 * Is the answer of "node" more authoritative than that of "than", which may be
 * NULL?  What counts, in this order, is holding the lease, knowing a leader,
 * the term, and the membership version.
 */
static bool
is_better_reporter(const CtlNode *node, const CtlNode *than)
{
	if (!than)
		return true;
	if (ctl_view_is_leader(node) != ctl_view_is_leader(than))
		return ctl_view_is_leader(node);
	if ((leader_of(node) >= 0) != (leader_of(than) >= 0))
		return leader_of(node) >= 0;
	if (term_of(node) != term_of(than))
		return term_of(node) > term_of(than);
	return ctl_view_number(node, CTL_STATUS_MEMBERSHIP_VERSION, 0) >
		ctl_view_number(than, CTL_STATUS_MEMBERSHIP_VERSION, 0);
}

CtlSummary
ctl_view_judge(CtlNode *nodes, int count)
{
	CtlSummary	summary = {.leader_id = -1};
	int			i;

	for (i = 0; i < count; i++)
	{
		summary.answered_count += nodes[i].state == CTL_ANSWERED;
		summary.refused_count += nodes[i].state == CTL_REFUSED;
		summary.unreachable_count += nodes[i].state == CTL_UNREACHABLE;
		if (nodes[i].state == CTL_ANSWERED &&
			is_better_reporter(&nodes[i], summary.told_by))
			summary.told_by = &nodes[i];
	}
	if (!summary.told_by)
		return summary;

	summary.cluster_size = (int) ctl_view_number(summary.told_by, CTL_STATUS_NODE_COUNT, 0);
	summary.leader_id = leader_of(summary.told_by);
	if (summary.leader_id >= 0)
	{
		summary.term = term_of(summary.told_by);
		summary.leadership = CTL_LEADERSHIP_NAMED;
	}
	for (i = 0; i < count; i++)
	{
		if (summary.leader_id >= 0 && nodes[i].state == CTL_ANSWERED &&
			ctl_view_same_cluster(&nodes[i], &summary) &&
			ctl_view_number(&nodes[i], CTL_STATUS_NODE_ID, -1) == summary.leader_id)
		{
			summary.leader = &nodes[i];
			summary.leadership = ctl_view_is_leader(&nodes[i]) ?
				CTL_LEADERSHIP_WITH_LEASE : CTL_LEADERSHIP_WITHOUT_LEASE;
		}
		summary.agreeing_count += ctl_view_agrees(&nodes[i], &summary);
	}
	return summary;
}

bool
ctl_view_has_failover(const CtlNode *node)
{
	const char *text = ctl_view_field(node, CTL_STATUS_HAS_FAILOVER);

	return text && text[0] == 't';
}

/*
 * Returns whether the node's server is a primary that is open for writes.  A
 * server before version 0.3 does not report this, so it is inferred: with
 * failover, a former primary refuses writes until it is a standby, and a new
 * one until it has the database role "primary".
 */
bool
ctl_view_is_open_primary(const CtlNode *node)
{
	const char *role = ctl_view_field(node, CTL_STATUS_DATABASE_ROLE);
	const char *in_recovery = ctl_view_field(node, CTL_STATUS_IN_RECOVERY);
	const char *told = ctl_view_field(node, CTL_STATUS_IS_PRIMARY);

	if (node->plain)
		return PQgetvalue(node->plain, 0, PLAIN_TAKES_WRITES)[0] == 't';
	if (ctl_view_field(node, CTL_STATUS_TAKES_WRITES))
		return told && told[0] == 't';
	return in_recovery && strcmp(in_recovery, "no") == 0 && (!role || strcmp(role, "primary") == 0) &&
		(!ctl_view_has_failover(node) || ctl_view_is_leader(node));
}

/*
 * Returns a field of the node's status, or NULL.  A server that does not run
 * pg_leader has answered a simpler query instead, whose result is
 * node->plain; then plain_column of that is returned.
 */
static const char *
either_field(const CtlNode *node, CtlStatusColumn column, PlainColumn plain_column)
{
	if (!node->plain)
		return ctl_view_field(node, column);
	return PQgetisnull(node->plain, 0, plain_column) ? NULL : PQgetvalue(node->plain, 0, plain_column);
}

CtlPrimaries
ctl_view_compare_primaries(const CtlNode *one, const CtlNode *other)
{
	const char *identifier = either_field(one, CTL_STATUS_SYSTEM_IDENTIFIER, PLAIN_SYSTEM_IDENTIFIER);
	const char *compared = either_field(other, CTL_STATUS_SYSTEM_IDENTIFIER, PLAIN_SYSTEM_IDENTIFIER);

	/*
	 * If the start times agree to the microsecond, this is one server with
	 * two addresses.
	 */
	if (!ctl_view_is_open_primary(one) || !ctl_view_is_open_primary(other) ||
		strcmp(either_field(one, CTL_STATUS_STARTED_AT, PLAIN_STARTED_AT),
			   either_field(other, CTL_STATUS_STARTED_AT, PLAIN_STARTED_AT)) == 0)
		return CTL_PRIMARIES_SINGLE;
	if (!identifier || !compared)
		return CTL_PRIMARIES_UNKNOWN;
	return strcmp(identifier, compared) == 0 ? CTL_PRIMARIES_RIVAL :
		CTL_PRIMARIES_SINGLE;
}

bool
ctl_view_shares_database(const CtlServers *servers, const CtlNode *nodes, int count, int primary, int64 limit_us)
{
	const char *identifier = either_field(&nodes[primary], CTL_STATUS_SYSTEM_IDENTIFIER, PLAIN_SYSTEM_IDENTIFIER);
	CtlNode    *again = pg_malloc0(count * sizeof(CtlNode));
	bool	   *chosen = pg_malloc(count * sizeof(bool));
	bool		is_shared = false;

	for (int i = 0; i < count; i++)
		chosen[i] = identifier && i != primary && nodes[i].state == CTL_ANSWERED;
	ctl_query_ask_aside(servers, nodes, again, count, chosen, "SELECT system_identifier FROM pg_control_system()",
						ctl_clock_now_us() + limit_us);
	for (int i = 0; identifier && i < count; i++)
		is_shared |= chosen[i] && again[i].state == CTL_ANSWERED &&
			strcmp(PQgetvalue(again[i].result, 0, 0), identifier) == 0;
	ctl_query_end(again, count);
	pg_free(again);
	pg_free(chosen);
	return is_shared;
}

CtlPrimaries
ctl_view_judge_split_brain(const CtlNode *nodes, int count)
{
	CtlPrimaries worst = CTL_PRIMARIES_SINGLE;
	int			i,
				j;

	for (i = 0; i < count; i++)
	{
		for (j = 0; j < i; j++)
			worst = Max(worst, ctl_view_compare_primaries(&nodes[i], &nodes[j]));
	}
	return worst;
}
