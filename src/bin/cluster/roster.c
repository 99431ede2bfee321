/*-------------------------------------------------------------------------
 *
 * roster.c
 *		The one way in which a command asks the servers of a cluster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/sql.h"
#include "bin/cluster/members.h"
#include "bin/cluster/roster.h"
#include "bin/lib/address.h"
#include "bin/lib/clock.h"
#include "bin/lib/conninfo.h"
#include "common/server_files.h"

int64
ctl_roster_default_limit_us(void)
{
	return ctl_sql_connect_timeout() * US_PER_S;
}

Ctl *
ctl_roster_make(const char *login, int64 limit_us)
{
	Ctl		   *roster = pg_malloc0(sizeof(Ctl));
	long		own_s = strtol(ctl_conninfo_get(login, "connect_timeout"), NULL, 10);

	roster->servers = pg_malloc0(sizeof(CtlServers));
	roster->servers->options = PQconninfoParse("", NULL);
	roster->servers->session_options = pg_strdup("");
	roster->servers->limits_each_address = true;

	/*
	 * A primary without a quorum recognizes this program by its name, and
	 * does not make the session wait.
	 */
	roster->node_login = psprintf("%s application_name=pg_leaderctl", login);
	roster->limit_us = own_s > 0 ? own_s * US_PER_S : limit_us;
	return roster;
}

CtlNode *
ctl_roster_node(Ctl *roster, const char *host, int port)
{
	for (CtlNode *node = roster->nodes; node < roster->nodes + roster->count; node++)
	{
		if (strcmp(node->server->host, host) == 0 && strtol(node->server->port, NULL, 10) == port)
			return node;
	}
	(void) ctl_members_add_server(roster, host, port);
	return &roster->nodes[roster->count - 1];
}

/* Asks all servers once, and returns whether any is silent. */
static bool
ask_once(Ctl *roster, const char *query, const CtlWait *wait, CtlSettled settled)
{
	int64		limit_us = wait ? ctl_wait_answer_limit_us(wait, roster->limit_us) : roster->limit_us;
	bool		has_silent = false;

	for (CtlNode *node = roster->nodes; wait && node < roster->nodes + roster->count; node++)
	{
		if (node->last_chance_us == 0 || node->last_chance_us > ctl_wait_end_us(wait))
			node->last_chance_us = ctl_wait_end_us(wait);
	}
	ctl_query_ask(roster->servers, roster->nodes, roster->count, query, ctl_clock_now_us() + limit_us, settled, NULL);
	for (int i = 0; i < roster->count; i++)
		has_silent |= roster->nodes[i].has_timed_out;
	return has_silent;
}

void
ctl_roster_ask(Ctl *roster, const char *query, const CtlWait *wait, CtlSettled settled)
{
	bool		has_time = wait && !ctl_wait_is_over(wait);

	/*
	 * If a silent server has used up the wait, the answers of the others are
	 * old by now.  The wait's last look must see the present.
	 */
	if (ask_once(roster, query, wait, settled) && has_time && ctl_wait_is_over(wait) &&
		!(settled && settled(roster->nodes, roster->count, NULL)))
		(void) ask_once(roster, query, wait, settled);
}

void
ctl_roster_end(Ctl *roster)
{
	for (int i = 0; i < roster->count; i++)
		ctl_connection_end(&roster->nodes[i]);
}

LoginFailure
ctl_roster_failure(const CtlNode *node)
{
	if (node->state != CTL_UNREACHABLE)
		return LOGIN_FAILURE_NONE;
	if (node->has_timed_out)
		return node->timeout_cause;

	/* If the host's name leads nowhere, no login has failed. */
	return node->failure != LOGIN_FAILURE_NONE ? node->failure : LOGIN_FAILURE_NETWORK;
}

const char *
ctl_roster_error(const CtlNode *node)
{
	return node->state == CTL_UNREACHABLE && !node->has_timed_out && node->first_failure ?
		node->first_failure : node->message;
}

LoginFailure *
ctl_roster_ping(const SimpleStringList *servers, int64 limit_us)
{
	Ctl		   *roster = ctl_roster_make("user=" NODE_ROLE " dbname=postgres", limit_us);
	LoginFailure *outcomes;

	for (const SimpleStringListCell *cell = servers->head; cell; cell = cell->next)
	{
		int			port;
		const char *host = ctl_address_split(cell->val, &port);

		(void) ctl_members_add_server(roster, host, port);
	}
	ctl_roster_ask(roster, NULL, NULL, NULL);
	outcomes = pg_malloc0((roster->count + 1) * sizeof(LoginFailure));
	for (int i = 0; i < roster->count; i++)
		outcomes[i] = ctl_roster_failure(&roster->nodes[i]);
	ctl_roster_end(roster);
	return outcomes;
}
