/*-------------------------------------------------------------------------
 *
 * survey.c
 *		Finds out how far the other nodes and their commands have come, and waits for them.
 *
 * A command shows that it is ready by a *greeting*: it keeps a session at the other node's server, as the
 * nodes' role, and says so in its application_name.  The primary and each other node greet each other.  So a
 * greeting proves that the login works, and it ends with the command.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/roster.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/message.h"
#include "bin/output/say.h"
#include "bin/server/postmaster.h"
#include "bin/server/primary.h"
#include "bin/server/superuser.h"
#include "bin/upgrade/upgrade.h"
#include "common/connstr.h"

/* How long a command waits without --timeout, while no other command shows that it is at work. */
#define PATIENCE_US		(600 * US_PER_S)

/*
 * The time that a server has for its answer.  One that has let it pass gets less the next time, and is left alone
 * in between, or it would delay each survey.
 */
#define ANSWER_LIMIT_US	(10 * US_PER_S)
#define RETRY_LIMIT_US	(3 * US_PER_S)
#define LEAVE_ALONE_US	(10 * US_PER_S)

#define STATE_QUERY	"SELECT server_state, " CTL_IS_PRIMARY " FROM pg_leader_status AS s"

#define GREETING	"pg_leaderctl upgrade of node %d to %d"

/* Returns the latest version that a GREETING at this server names, or 0. */
#define GREETED_VERSION_QUERY \
"SELECT coalesce(max(substring(application_name, '^pg_leaderctl upgrade of node [0-9]+ to ([0-9]{2})$')::int), 0)" \
" AS version FROM pg_stat_activity JOIN pg_roles ON usesysid = oid WHERE rolreplication OR rolsuper"

/* The error of MEMBERS_QUERY if the extension is missing or too old. */
#define UNDEFINED_FUNCTION	"42883"

#define MEMBERS_QUERY \
"SELECT node_id, s.name, s.host, s.port, n.wanted_role, p.reachable, n.is_self" \
" FROM pg_leader_get_servers() AS s JOIN pg_leader_nodes AS n USING (node_id)" \
" JOIN pg_leader_peers AS p USING (node_id) ORDER BY node_id"

/* Returns the member with that ID, which is added to the list if it is new. */
static UpgradeMember *
find_member(Upgrade *upgrade, int id)
{
	UpgradeMember **place = &upgrade->members;

	while (*place && (*place)->id != id)
		place = &(*place)->next;
	if (!*place)
	{
		*place = pg_malloc0(sizeof(UpgradeMember));
		(*place)->id = id;
	}
	return *place;
}

/* Updates the list of members from the rows of MEMBERS_QUERY.  A member that was removed counts as a silent replica. */
static void
read_members(Upgrade *upgrade, const PGresult *rows)
{
	for (UpgradeMember *member = upgrade->members; member; member = member->next)
		member->is_voter = member->is_heard = false;
	for (int i = 0; i < PQntuples(rows); i++)
	{
		UpgradeMember *member = find_member(upgrade, (int) strtol(ctl_sql_value(rows, i, "node_id"), NULL, 10));
		int			port = (int) strtol(ctl_sql_value(rows, i, "port"), NULL, 10);

		ctl_message_set_name(member->id, ctl_sql_value(rows, i, "name"));
		if (port != 0 && (port != member->port || strcmp(member->host, ctl_sql_value(rows, i, "host")) != 0))
		{
			member->host = pg_strdup(ctl_sql_value(rows, i, "host"));
			member->port = port;
		}
		member->is_voter = strcmp(ctl_sql_value(rows, i, "wanted_role"), "voter") == 0;
		member->is_witness = strcmp(ctl_sql_value(rows, i, "wanted_role"), "witness") == 0;
		member->is_heard = ctl_sql_value(rows, i, "reachable")[0] == 't';
		if (ctl_sql_value(rows, i, "is_self")[0] == 't')
			upgrade->self = member;
	}
}

/* Records the row of STATE_QUERY that a member's server has given.  Without one, this closes the connection. */
static void
observe_state(UpgradeMember *member, const PGresult *row)
{
	member->version = row ? PQserverVersion(member->connection) / 10000 : 0;
	member->is_primary = ctl_sql_is(row, "is_primary");
	member->is_streaming = ctl_sql_equals(row, "server_state", "streaming");
	if (!row)
	{
		PQfinish(member->connection);
		member->connection = NULL;
	}
}

char *
ctl_upgrade_conninfo(const Upgrade *upgrade, const UpgradeMember *member)
{
	return psprintf("connect_timeout=3 " CTL_SQL_KEEPALIVES " %s port=%d %s dbname=postgres",
					connstr_add("", "host", member->host), member->port, ctl_primary_login(upgrade->local));
}

/* Returns whether a session works.  It may be left from before a restart of its server. */
static bool
session_works(PGconn *connection)
{
	PGresult   *row = PQstatus(connection) == CONNECTION_OK ? ctl_sql_try(connection, "SELECT", NULL) : NULL;
	bool		has_answered = row != NULL;

	PQclear(row);
	return has_answered;
}

/* Sees that the command has a session of its own at a server that has just answered.  Returns false if it fails. */
static bool
keep_session(const Upgrade *upgrade, UpgradeMember *member)
{
	if (session_works(member->connection))
		return true;
	PQfinish(member->connection);
	member->is_greeted = false;
	member->connection = ctl_sql_open(ctl_upgrade_conninfo(upgrade, member));
	return PQstatus(member->connection) == CONNECTION_OK;
}

/* Asks the servers of all other members for their states, as the nodes' role. */
static void
ask_others(Upgrade *upgrade)
{
	bool		is_retry_due = ctl_clock_now_us() >= upgrade->retry_us;
	const CtlWait retry = ctl_wait_begin_fixed(is_retry_due ? RETRY_LIMIT_US : 0);

	if (!upgrade->roster)
		upgrade->roster = ctl_roster_make(psprintf("%s dbname=postgres", ctl_primary_login(upgrade->local)),
										  ANSWER_LIMIT_US);
	for (const UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		if (member != upgrade->self && member->port != 0)
			(void) ctl_roster_node(upgrade->roster, member->host, member->port);
	}
	ctl_roster_ask(upgrade->roster, STATE_QUERY, &retry, NULL);
	for (int i = 0; is_retry_due && i < upgrade->roster->count; i++)
	{
		if (upgrade->roster->nodes[i].has_timed_out)
			upgrade->retry_us = ctl_clock_now_us() + LEAVE_ALONE_US;
	}
	for (UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		const CtlNode *node;
		bool		has_session = false;

		if (member == upgrade->self || member->port == 0)
			continue;
		node = ctl_roster_node(upgrade->roster, member->host, member->port);
		if (node->state == CTL_ANSWERED)
			has_session = keep_session(upgrade, member);

		/*
		 * The two sessions have different versions if the server has just
		 * been upgraded.
		 */
		observe_state(member,
					  has_session && PQserverVersion(member->connection) == node->version ? node->result : NULL);
	}
}

/* Returns a superuser's connection to the local server, and reads the members there.  Waits while it restarts. */
static PGconn *
ask_own_server(Upgrade *upgrade)
{
	PGconn	   *own = upgrade->self ? upgrade->self->connection : NULL;
	CtlWait		wait = ctl_wait_begin(PATIENCE_US);

	for (;;)
	{
		PGresult   *rows;

		if (PQstatus(own) != CONNECTION_OK)
		{
			PQfinish(own);
			if (upgrade->self)
				upgrade->self->connection = NULL;
			own = ctl_superuser_connect(upgrade->local);
		}
		rows = ctl_sql_try(own, MEMBERS_QUERY, NULL);
		if (!rows && strncmp(ctl_sql_error_field(PG_DIAG_SQLSTATE), "42", 2) == 0 && PQstatus(own) == CONNECTION_OK)
			ctl_fail("could not read the members of the cluster", ctl_answer_error(own), ctl_hint(HINT_UPDATE_TO_0_4));
		if (PQntuples(rows) > 0)
		{
			read_members(upgrade, rows);
			PQclear(rows);
			if (upgrade->self)
				return own;
		}
		ctl_upgrade_wait(upgrade, &wait, "this node to know its cluster", ctl_hint(HINT_SEE_LIST));
	}
}

void
ctl_upgrade_survey(Upgrade *upgrade)
{
	do
	{
		PGconn	   *own = ask_own_server(upgrade);
		PGresult   *row = ctl_sql_try(own, STATE_QUERY, NULL);

		upgrade->self->connection = own;
		observe_state(upgrade->self, row);
		PQclear(row);
	} while (!upgrade->self->connection);

	ask_others(upgrade);
	for (UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		bool		has_old_version = member->version == upgrade->record.old_version;
		bool		is_either_primary = member->is_primary || upgrade->self->is_primary;

		if (member == upgrade->self || member->is_greeted)
			continue;
		if (upgrade->greets && has_old_version && is_either_primary)
			member->is_greeted = ctl_sql_try(member->connection, "SELECT set_config('application_name', $1, false)",
											 psprintf(GREETING, upgrade->self->id, NEW_VERSION), NULL) != NULL;
	}
}

UpgradeMember *
ctl_upgrade_primary(const Upgrade *upgrade, int version)
{
	for (UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		if (member->is_primary && member->version == version)
			return member;
	}
	return NULL;
}

bool
ctl_upgrade_is_greeted_by(const Upgrade *upgrade, const UpgradeMember *member)
{
	char	   *greeting = psprintf(GREETING, member->id, NEW_VERSION);
	PGresult   *rows = ctl_sql_try(upgrade->self->connection,
								   "SELECT FROM pg_stat_activity JOIN pg_roles ON usesysid = oid"
								   " WHERE application_name = $1 AND (rolreplication OR rolsuper)", greeting, NULL);
	bool		is_greeted = PQntuples(rows) > 0;

	PQclear(rows);
	pg_free(greeting);
	return is_greeted;
}

int
ctl_upgrade_later_version(Upgrade *upgrade)
{
	char	   *error;
	PGconn	   *own = ctl_superuser_try_connect(upgrade->local, "postgres", &error);
	PGresult   *rows;
	int			latest;

	if (!own)
		return 0;
	rows = ctl_sql(own, GREETED_VERSION_QUERY, NULL);
	latest = ctl_sql_integer(rows, "version");
	PQclear(rows);
	rows = ctl_sql_try(own, MEMBERS_QUERY, NULL);
	if (!rows && strcmp(ctl_sql_error_field(PG_DIAG_SQLSTATE), UNDEFINED_FUNCTION) != 0)
		ctl_fail("could not read the members of the cluster", ctl_answer_error(own), NULL);
	read_members(upgrade, rows);
	PQclear(rows);
	PQfinish(own);
	ask_others(upgrade);
	for (const UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		if (member != upgrade->self)
			latest = Max(latest, member->version);
	}
	return latest > NEW_VERSION ? latest : 0;
}

void
ctl_upgrade_resume(Upgrade *upgrade, const UpgradeMember *primary)
{
	Assert(primary->is_primary);
	if (!upgrade->record.resumes)
		return;
	(void) ctl_sql(primary->connection, "SELECT pg_leader_alter_cluster(paused => false)", NULL);
	ctl_say("the cluster is resumed");
	upgrade->record.resumes = false;
}

CtlWait
ctl_upgrade_begin_wait(void)
{
	CtlWait		wait = ctl_wait_begin(PATIENCE_US);

	wait.quiet_us = 0;
	return wait;
}

/* Returns a sentence on each member, after one on a full volume. */
static const char *
describe_members(const Upgrade *upgrade)
{
	const char *text = ctl_upgrade_room_describe(upgrade);

	for (const UpgradeMember *member = upgrade->members; member; member = member->next)
		text = psprintf("%s%sNode %d %s.", text ? text : "", text ? "  " : "", member->id,
						member->version == 0 ? "does not answer" :
						psprintf("%s PostgreSQL %d", member->is_primary ? "is the primary with" :
								 member->is_streaming ? "streams with" : "only runs", member->version));
	return text ? text : "The server has not listed any members.";
}

void
ctl_upgrade_wait(const Upgrade *upgrade, CtlWait *wait, const char *what, const char *hint)
{
	wait->detail = describe_members(upgrade);
	if (!ctl_wait_for(wait, what))
		ctl_fail(psprintf("gave up waiting for %s", what), ctl_upgrade_room_describe(upgrade), hint);
}
