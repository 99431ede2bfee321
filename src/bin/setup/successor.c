/*-------------------------------------------------------------------------
 *
 * successor.c
 *		Keeps "setup" from starting a former member beside the cluster that has replaced its own.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/roster.h"
#include "bin/lib/address.h"
#include "bin/lib/steps.h"
#include "bin/node/found_data.h"
#include "bin/output/hint.h"
#include "bin/server/identity.h"
#include "bin/setup/successor.h"
#include "common/connstr.h"

/* The cluster may need this member's vote, so a silent host delays its start only this long. */
#define LIMIT_US	(5 * US_PER_S)

static const CtlNode *
find_primary(const CtlNode *servers, int count)
{
	for (const CtlNode *server = servers; server < servers + count; server++)
	{
		if (server->state == CTL_ANSWERED && ctl_sql_is(server->result, "is_promoted"))
			return server;
	}
	return NULL;
}

static bool
has_member_of(const Ctl *roster, uint64 cluster_id)
{
	for (const CtlNode *server = roster->nodes; server < roster->nodes + roster->count; server++)
	{
		if (server->state == CTL_ANSWERED && PQntuples(server->result) > 0 &&
			strtou64(ctl_sql_text(server->result, "cluster_id"), NULL, 10) == cluster_id)
			return true;
	}
	return false;
}

/* A CtlSettled. */
static bool
has_primary(const CtlNode *servers, int count, const void *about)
{
	return find_primary(servers, count) != NULL;
}

static const Ctl *
try_login(const CtlSetup *setup, const SimpleStringList *servers, CtlJoinFile file)
{
	CtlSetup	trial = *setup;
	Ctl		   *roster;

	trial.file = &file;
	ctl_setup_choose_tls(&trial, file.tls);
	roster = ctl_roster_make(connstr_add(psprintf("%s user=" NODE_ROLE " dbname=postgres", ctl_setup_tls(&trial)),
										 "password", file.password), LIMIT_US);
	for (const SimpleStringListCell *cell = servers->head; cell; cell = cell->next)
	{
		int			port;
		const char *host = ctl_address_split(cell->val, &port);

		(void) ctl_roster_node(roster, host, port);
	}
	ctl_roster_ask(roster, CTL_SQL(status_for_setup), NULL, has_primary);
	ctl_roster_end(roster);
	return roster;
}

bool
ctl_successor_answers(const CtlSetup *setup, const CtlJoinFile *own, const CtlJoinFile *given)
{
	FoundMembers members = ctl_found_members(ctl_identity_state_directory(setup->local));
	const Ctl  *roster;
	const CtlNode *primary;

	/* A node that knows no members helps to elect nobody. */
	if (!members.addresses.head || !own->servers.head || !own->password)
		return false;
	roster = try_login(setup, &own->servers, *own);
	primary = find_primary(roster->nodes, roster->count);
	if (!primary && given && strcmp(given->password, own->password) != 0)
	{
		const Ctl  *with_given = try_login(setup, &own->servers, *given);

		primary = find_primary(with_given->nodes, with_given->count);

		/* The cluster has changed its password, and may need this vote. */
		if (!primary && has_member_of(with_given, members.cluster_id))
			return false;
	}
	if (primary)
	{
		const char *cluster_id = ctl_sql_text(primary->result, "cluster_id");

		return cluster_id[0] != '\0' && strtou64(cluster_id, NULL, 10) != members.cluster_id;
	}
	for (const CtlNode *server = roster->nodes; server < roster->nodes + roster->count; server++)
	{
		if (ctl_roster_failure(server) == LOGIN_FAILURE_PASSWORD)
			ctl_fail(psprintf("the server at %s refuses the password of this node",
							  ctl_address_join(server->server->host, (int) strtol(server->server->port, NULL, 10))),
					 "It may belong to a cluster that has replaced this node's, so this node was not started.",
					 ctl_hint(HINT_JOIN_SUCCESSOR_OR_START));
	}
	return false;
}
