/*-------------------------------------------------------------------------
 *
 * members.c
 *		Finds the members of a cluster, and their names.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/statement.h"
#include "bin/cluster/members.h"
#include "bin/cluster/search.h"
#include "bin/cluster/view.h"
#include "bin/lib/address.h"
#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/message.h"
#include "common/node_name.h"

/*
 * The name of a node that has no other.  "node%d" would mislead, since a host
 * called node1 is likely to have an ID other than 1.
 */
#define NAME_BY_ID		"id%d"

#define CLUSTER_NAME	"current_setting('pg_leader.cluster_name', true)"

#define HAS_NODE_ID		"current_setting('pg_leader.node_id', true) = '%d' AND " CLUSTER_NAME " = '%s'"
#define HAS_CLUSTER_ID	" AND (" CTL_CLUSTER_ID " = '%llu') IS NOT FALSE"

/* The columns of the query "members". */
enum
{
	REPORTER_ID, REPORTER_LEADER_ID, REPORTER_IS_WITNESS, REPORTER_CLUSTER_NAME,
	MEMBER_ID, MEMBER_HOST, MEMBER_UDP_PORT, MEMBER_PORT, MEMBER_CLUSTER_ID, MEMBER_NAME
};

/*
 * How reliable a server's list of the members is, in ascending order.
 * OF_NOBODY means that there is no list, and OF_LOST_NODE that the node knows
 * no leader.
 */
enum
{
	OF_NOBODY, OF_WITNESS, OF_LOST_NODE, OF_FOLLOWER, OF_LEADER
};

/* ----------
 * Names
 * ----------
 */

static const CtlMember *
find_member(const Ctl *ctl, int node_id)
{
	for (int i = 0; i < ctl->member_count; i++)
	{
		if (ctl->members[i].node_id == node_id)
			return &ctl->members[i];
	}
	return NULL;
}

const char *
ctl_members_name(const Ctl *ctl, int node_id)
{
	const CtlMember *member = find_member(ctl, node_id);

	return member ? member->name : psprintf(NAME_BY_ID, node_id);
}

int
ctl_members_lookup(const Ctl *ctl, const char *name)
{
	for (int i = 0; i < ctl->member_count; i++)
	{
		if (ctl->members[i].name && pg_strcasecmp(ctl->members[i].name, name) == 0)
			return ctl->members[i].node_id;
	}
	return -1;
}

/*
 * Searches the node names that the servers have stored (sql/sql_names.c), of
 * the kind "node" for current names or "former" for earlier ones, and returns
 * the ID of a matching node, or -1.  of_member selects whether that node must
 * be a member, or must have been removed.  A node_id of -1 and a name of NULL
 * match any node.
 */
static int
find_stored_name(const Ctl *ctl, const char *kind, bool of_member, int node_id, const char *name)
{
	CtlNode    *nodes = pg_malloc0(ctl->count * sizeof(CtlNode));
	int			found = -1;

	ctl_query_ask_aside(ctl->servers, ctl->nodes, nodes, ctl->count, NULL,
						psprintf("SELECT split_part(option_name, '_', 2), option_value"
								 " FROM pg_foreign_server, pg_options_to_table(srvoptions)"
								 " WHERE srvname = 'pg_leader' AND split_part(option_name, '_', 1) = '%s'", kind),
						ctl_clock_now_us() + ctl->limit_us);
	for (const CtlNode *node = nodes; node < nodes + ctl->count; node++)
	{
		for (int row = 0; row < PQntuples(node->result); row++)
		{
			int			id = (int) strtol(PQgetvalue(node->result, row, 0), NULL, 10);

			if ((find_member(ctl, id) != NULL) == of_member && (node_id < 0 || id == node_id) &&
				(!name || pg_strcasecmp(PQgetvalue(node->result, row, 1), name) == 0))
				found = id;
		}
	}
	ctl_query_end(nodes, ctl->count);
	pg_free(nodes);
	return found;
}

int
ctl_members_find_removed(const Ctl *ctl, int node_id, const char *name)
{
	return find_stored_name(ctl, "node", false, node_id, name);
}

int
ctl_members_find_renamed(const Ctl *ctl, const char *former_name, const char *name)
{
	int			node_id = ctl_members_lookup(ctl, name);

	return node_id >= 0 ? find_stored_name(ctl, "former", true, node_id, former_name) : -1;
}

char *
ctl_members_name_of_host(const char *host)
{
	char	   *name = pnstrdup(host, strcspn(host, "."));

	if (node_name_is_valid(name) && strcmp(name, "localhost") != 0)
		return name;
	pg_free(name);
	return NULL;
}

char *
ctl_members_free_name(const Ctl *ctl, const char *name, int node_id)
{
	char	   *candidate = pg_strdup(name);
	int			holder;

	for (int number = node_id; (holder = ctl_members_lookup(ctl, candidate)) >= 0 && holder != node_id; number++)
	{
		pg_free(candidate);
		candidate = psprintf("%.*s-%d", CLUSTER_NAME_MAX - (int) strlen("-999"), name, number);
	}
	return candidate;
}

/* ----------
 * The answer
 * ----------
 */

static int
number_in(const PGresult *rows, int row, int column)
{
	return (int) strtol(PQgetvalue(rows, row, column), NULL, 10);
}

/*
 * Guesses a node's PostgreSQL port from its UDP port and the two ports of
 * another node, or returns 0.  Either both nodes have the same UDP port, and
 * so probably the same PostgreSQL port, or they follow the default of
 * "pg_leaderctl setup", by which the UDP port is the PostgreSQL port plus one.
 */
int
ctl_members_infer_port(int udp_port, int other_udp_port, int other_port)
{
	return udp_port == other_udp_port ? other_port : other_udp_port == other_port + 1 ? udp_port - 1 : 0;
}

/*
 * Returns the PostgreSQL port of the member in this row, guessing it from the
 * other rows if necessary, or 0.
 */
static int
port_in(const PGresult *rows, int row)
{
	int			port = number_in(rows, row, MEMBER_PORT);

	for (int other = 0; port == 0 && other < PQntuples(rows); other++)
		port = ctl_members_infer_port(number_in(rows, row, MEMBER_UDP_PORT), number_in(rows, other, MEMBER_UDP_PORT),
									  number_in(rows, other, MEMBER_PORT));
	return port;
}

void
ctl_members_take(Ctl *ctl, const PGresult *rows)
{
	for (int i = 0; i < ctl->member_count; i++)
	{
		pg_free(ctl->members[i].name);
		pg_free(ctl->members[i].host);
	}
	ctl->member_count = PQntuples(rows) > 0 && !PQgetisnull(rows, 0, MEMBER_ID) ? PQntuples(rows) : 0;
	ctl->members = pg_realloc(ctl->members, (ctl->member_count + 1) * sizeof(CtlMember));
	for (int row = 0; row < ctl->member_count; row++)
	{
		const char *name = PQgetvalue(rows, row, MEMBER_NAME);

		ctl->members[row].node_id = number_in(rows, row, MEMBER_ID);
		ctl->members[row].name = node_name_is_valid(name) ? pg_strdup(name) : NULL;
		ctl->members[row].host = pg_strdup(PQgetvalue(rows, row, MEMBER_HOST));
		ctl->members[row].port = port_in(rows, row);
		ctl->members[row].udp_port = number_in(rows, row, MEMBER_UDP_PORT);
		ctl_message_set_name(ctl->members[row].node_id, name);
	}
	for (CtlMember *member = ctl->members; member < ctl->members + ctl->member_count; member++)
	{
		char	   *name;

		if (member->name)
			continue;
		if (!(name = ctl_members_name_of_host(member->host)))
			name = psprintf(NAME_BY_ID, member->node_id);
		member->name = ctl_members_free_name(ctl, name, member->node_id);
		pg_free(name);
	}
}

static const char *
text_of(const CtlNode *node, int column)
{
	return ctl_view_field(node, column) ? ctl_view_field(node, column) : "";
}

/*
 * Rates how reliable the list of the cluster's members in this node's answer
 * is, from OF_NOBODY (useless) to OF_LEADER (most reliable).
 */
static int
worth_of(const CtlNode *node)
{
	if (!ctl_view_field(node, MEMBER_ID) || !cluster_name_is_valid(text_of(node, REPORTER_CLUSTER_NAME)))
		return OF_NOBODY;
	if (strcmp(text_of(node, REPORTER_IS_WITNESS), "on") == 0)
		return OF_WITNESS;
	if (!ctl_view_field(node, REPORTER_LEADER_ID))
		return OF_LOST_NODE;
	return strcmp(text_of(node, REPORTER_ID), text_of(node, REPORTER_LEADER_ID)) == 0 ? OF_LEADER : OF_FOLLOWER;
}

/* Returns the node with the most reliable list of the members. */
static const CtlNode *
find_reporter(const CtlNode *nodes, int count)
{
	const CtlNode *best = nodes;

	for (int i = 1; i < count; i++)
	{
		if (worth_of(&nodes[i]) > worth_of(best))
			best = &nodes[i];
	}
	return best;
}

/* ----------
 * The servers
 * ----------
 */

CtlServer *
ctl_members_add_server(Ctl *ctl, const char *host, int port)
{
	char		port_text[16];
	CtlServer  *server;

	snprintf(port_text, sizeof(port_text), "%d", port);
	server = ctl_servers_make(host, port_text);
	server->is_found = true;
	server->login = ctl->node_login;
	server->user = ctl->node_user;
	ctl->nodes = pg_realloc(ctl->nodes, (ctl->count + 1) * sizeof(CtlNode));
	memset(&ctl->nodes[ctl->count], 0, sizeof(CtlNode));
	ctl->nodes[ctl->count++].server = server;
	if (ctl->local_node)
		ctl->local_node = ctl->nodes;
	return server;
}

/*
 * Does the server have the member's host, and its port if that is known?  The
 * member may be NULL.
 */
static bool
is_at(const CtlMember *member, const CtlServer *server)
{
	return member && pg_strcasecmp(member->host, server->host ? server->host : server->hostaddr) == 0 &&
		(member->port == 0 || member->port == strtol(server->port, NULL, 10));
}

/* Is one of the first "count" servers known to be this node? */
static bool
has_server(const Ctl *ctl, int count, int node_id)
{
	for (int i = 0; i < count; i++)
	{
		if (ctl->nodes[i].server->node_id == node_id && !ctl->nodes[i].server->may_be_replaced)
			return true;
	}
	return false;
}

/* Returns the UDP address that an answer has for a node, allocated, or NULL. */
static char *
address_in(const CtlNode *node, int node_id)
{
	for (int row = 0; ctl_view_field(node, MEMBER_ID) && row < PQntuples(node->result); row++)
	{
		if (number_in(node->result, row, MEMBER_ID) == node_id)
			return psprintf("%s:%s", PQgetvalue(node->result, row, MEMBER_HOST),
							PQgetvalue(node->result, row, MEMBER_UDP_PORT));
	}
	return NULL;
}

/*
 * Is this the local server, which knows no leader, and whose node has the address of another host?  It may have moved,
 * or be a copy, so that another server may be at that address.
 */
static bool
is_displaced(const Ctl *ctl, const CtlServer *server)
{
	const CtlMember *member = find_member(ctl, server->node_id);

	return ctl->local_node && server == ctl->servers->list && server->own_address && member &&
		!ctl_address_is_local(member->host);
}

/*
 * Finds out whether another server may have taken the place of this one, which
 * nobody would have told it.  It may also have moved.  Its answer need not be
 * of the same round as the reporter's.
 */
static void
compare_address(const Ctl *ctl, CtlServer *server, const CtlNode *node, const CtlNode *reporter)
{
	char	   *address = worth_of(reporter) >= OF_FOLLOWER ? address_in(reporter, server->node_id) : NULL;

	if (node->state == CTL_ANSWERED)
	{
		pg_free(server->own_address);
		server->own_address = ctl_view_field(node, REPORTER_LEADER_ID) ? NULL : address_in(node, server->node_id);
	}
	server->may_be_replaced = address && server->own_address &&
		(strcmp(address, server->own_address) != 0 || is_displaced(ctl, server));
	pg_free(address);
}

/*
 * Sets the node ID of each server that the user has named, from its answer or
 * else from its address.  Returns false if one of these servers belongs to
 * another cluster than "reporter", the node that has reported the members.
 */
static bool
identify_given(const Ctl *ctl, const CtlNode *reporter)
{
	bool		is_one_cluster = true;

	for (int i = 0; i < ctl->servers->count; i++)
	{
		CtlServer  *server = &ctl->servers->list[i];

		if (ctl_view_differs(&ctl->nodes[i], reporter, REPORTER_CLUSTER_NAME) ||
			ctl_search_clusters_differ(text_of(&ctl->nodes[i], MEMBER_CLUSTER_ID),
									   text_of(reporter, MEMBER_CLUSTER_ID)))
		{
			is_one_cluster = false;
			continue;
		}
		server->node_id = (int) ctl_view_number(&ctl->nodes[i], REPORTER_ID, server->node_id);
		for (int m = 0; server->node_id < 0 && m < ctl->member_count; m++)
		{
			if (ctl->members[m].port != 0 && is_at(&ctl->members[m], server))
				server->node_id = ctl->members[m].node_id;
		}
		compare_address(ctl, server, &ctl->nodes[i], reporter);
	}
	return is_one_cluster;
}

/*
 * Makes the local node's server appear under the node's address in the
 * membership instead of its Unix socket, which would be useless to others
 * such as PgBouncer.
 */
static void
show_local_address(const Ctl *ctl)
{
	CtlServer  *server = ctl->servers->list;
	const CtlMember *member = find_member(ctl, server->node_id);

	if (ctl->local_node && member && !is_at(member, server) && !server->may_be_replaced && !is_displaced(ctl, server))
	{
		CtlServer  *shown = ctl_servers_make(member->host, server->port);

		server->host = pg_strdup(shown->host);
		server->name = pg_strdup(shown->name);
		ctl_servers_free(shown);
	}
}

/*
 * Removes from ctl->nodes each server that this program has added to those
 * that the user gave, if it is no longer at its member's address, or
 * duplicates another server.
 */
static void
drop_outdated(Ctl *ctl)
{
	int			kept = ctl->servers->count;

	for (int i = kept; i < ctl->count; i++)
	{
		CtlServer  *server = unconstify(CtlServer *, ctl->nodes[i].server);

		if (is_at(find_member(ctl, server->node_id), server) && !has_server(ctl, kept, server->node_id))
			ctl->nodes[kept++] = ctl->nodes[i];
		else
		{
			ctl_query_end(&ctl->nodes[i], 1);
			ctl_servers_free(server);
		}
	}
	ctl->count = kept;
}

/*
 * Adds a server to ctl->nodes for each member that has none and whose port is
 * known.  Returns true if it added any.
 */
static bool
add_missing(Ctl *ctl, const CtlNode *reporter)
{
	char	   *cluster_name = pg_strdup(text_of(reporter, REPORTER_CLUSTER_NAME));
	unsigned long long cluster_id = strtoull(text_of(reporter, MEMBER_CLUSTER_ID), NULL, 10);
	bool		has_added = false;

	drop_outdated(ctl);
	for (const CtlMember *member = ctl->members; member < ctl->members + ctl->member_count; member++)
	{
		CtlServer  *server;

		if (member->port == 0 || has_server(ctl, ctl->count, member->node_id))
			continue;
		server = ctl_members_add_server(ctl, member->host, member->port);
		server->node_id = member->node_id;
		server->identity = cluster_id == 0 ? psprintf(HAS_NODE_ID, member->node_id, cluster_name) :
			psprintf(HAS_NODE_ID HAS_CLUSTER_ID, member->node_id, cluster_name, cluster_id);
		has_added = true;
	}
	pg_free(cluster_name);
	return has_added;
}

/*
 * Returns an upper bound for the number of distinct nodes among the servers.
 * Two servers count as one if they have the same host and port, or answer with
 * the same node ID.  One that may have been replaced does not count.
 */
static int
count_distinct(const CtlNode *nodes, int count)
{
	int			distinct = 0;

	for (int i = 0; i < count; i++)
	{
		int			first = 0;

		while (strcmp(nodes[first].server->name, nodes[i].server->name) != 0 &&
			   ctl_view_number(&nodes[first], REPORTER_ID, -1) != ctl_view_number(&nodes[i], REPORTER_ID, -2))
			first++;
		distinct += first == i && !nodes[i].server->may_be_replaced;
	}
	return distinct;
}

/*
 * Is this node's list of the members reliable enough for the command?  If the
 * command line has a node's name, the names must be current, which only the
 * leader can guarantee.
 */
static bool
is_good_enough(const Ctl *ctl, const CtlNode *reporter)
{
	return worth_of(reporter) >= (ctl->node_name || ctl->local->name ? OF_LEADER : OF_LOST_NODE);
}

/*
 * Callback that returns true if the answers so far give a good enough list of
 * the members, so that the rest need not be awaited; "about" is the Ctl.  If
 * some members are not among the servers that the user gave, we wait for all
 * of these servers, since we must first know which nodes those are.  If a
 * server knows a leader but shows no members, the user's role lacks the
 * privilege, and there is no point in waiting for the other servers.
 */
static bool
is_settled(const CtlNode *nodes, int count, const void *about)
{
	const Ctl  *ctl = about;
	const CtlNode *reporter = find_reporter(nodes, count);

	for (int i = 0; i < count && worth_of(reporter) == OF_NOBODY; i++)
	{
		if (ctl_view_field(&nodes[i], REPORTER_LEADER_ID))
			return true;
	}
	if (count > ctl->servers->count)
		return worth_of(reporter) == OF_LEADER;
	return is_good_enough(ctl, reporter) && PQntuples(reporter->result) <= count_distinct(nodes, count);
}

/* A CtlSettled: has any node with data named the members? */
static bool
has_reporter(const CtlNode *nodes, int count, const void *about)
{
	return worth_of(find_reporter(nodes, count)) >= OF_LOST_NODE;
}

bool
ctl_members_find(Ctl *ctl)
{
	const CtlWait wait = ctl_wait_remainder();

	for (int round = 0; round < 2; round++)
	{
		const CtlNode *reporter;
		bool		is_final;
		int64		short_us = ctl_wait_shortened_us(ctl->limit_us);
		int64		limit_us = round > 0 ? short_us : ctl_wait_answer_limit_us(&wait, ctl->limit_us);

		/*
		 * If a silent local server has used up --timeout, any list will do at
		 * first.  The second round asks the leader, and is short.
		 */
		bool		is_late = ctl_wait_is_over(&wait) && short_us < ctl->limit_us && ctl->count > ctl->servers->count;

		for (int i = 0; i < ctl->count; i++)
			ctl->nodes[i].last_chance_us = ctl_wait_end_us(&wait);
		ctl_query_ask(ctl->servers, ctl->nodes, ctl->count, CTL_SQL(members), ctl_clock_now_us() + limit_us,
					  round == 0 && is_late ? has_reporter : is_settled, ctl);
		reporter = find_reporter(ctl->nodes, ctl->count);
		if (worth_of(reporter) == OF_NOBODY)
			return round > 0;
		is_final = worth_of(reporter) == OF_LEADER;
		ctl_members_take(ctl, reporter->result);
		if (!identify_given(ctl, reporter) ||
			(ctl->count == ctl->servers->count && count_distinct(ctl->nodes, ctl->count) >= ctl->member_count &&
			 !ctl->local_node))
			break;
		show_local_address(ctl);
		if (!add_missing(ctl, reporter) || is_final)
			break;
	}
	return true;
}
