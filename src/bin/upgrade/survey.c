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

#include "bin/lib/clock.h"
#include "bin/lib/steps.h"
#include "bin/output/message.h"
#include "bin/output/say.h"
#include "bin/server/postmaster.h"
#include "bin/server/primary.h"
#include "bin/server/superuser.h"
#include "bin/server/tls.h"
#include "bin/upgrade/upgrade.h"

#define US_PER_S		INT64CONST(1000000)

/* How long a command waits without --timeout, while no other command shows that it is at work. */
#define PATIENCE_US		(600 * US_PER_S)

/* A server that has let an attempt to connect time out is left alone for a while, or it would delay each survey. */
#define SILENCE_US		US_PER_S
#define LEAVE_ALONE_US	(10 * US_PER_S)

/* The pause between two surveys grows with the length of the wait, within these bounds. */
#define SHORTEST_PAUSE_US	50000
#define LONGEST_PAUSE_US	500000

#define GREETING	"pg_leaderctl upgrade of node %d to %d"

/* Returns the latest version that a GREETING at this server names, or 0. */
#define GREETED_VERSION_QUERY \
"SELECT coalesce(max(substring(application_name, '^pg_leaderctl upgrade of node [0-9]+ to ([0-9]{2})$')::int), 0)" \
" AS version FROM pg_stat_activity JOIN pg_roles ON usesysid = oid WHERE rolreplication OR rolsuper"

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
		UpgradeMember *member = find_member(upgrade, (int) strtol(PQgetvalue(rows, i, 0), NULL, 10));
		int			port = (int) strtol(PQgetvalue(rows, i, 3), NULL, 10);

		ctl_message_set_name(member->id, PQgetvalue(rows, i, 1));
		if (port != 0 && (port != member->port || strcmp(member->host, PQgetvalue(rows, i, 2)) != 0))
		{
			member->host = pg_strdup(PQgetvalue(rows, i, 2));
			member->port = port;
			member->conninfo = NULL;
		}
		member->is_voter = strcmp(PQgetvalue(rows, i, 4), "voter") == 0;
		member->is_witness = strcmp(PQgetvalue(rows, i, 4), "witness") == 0;
		member->is_heard = PQgetvalue(rows, i, 5)[0] == 't';
		if (PQgetvalue(rows, i, 6)[0] == 't')
			upgrade->self = member;
	}
}

/* Tries to connect to another member's server as the nodes' role. */
static void
connect_to(const Upgrade *upgrade, UpgradeMember *member)
{
	const CtlLocal *local = upgrade->local;
	const CtlPrimary server = {.host = member->host,.port = member->port};
	int64		began_us = ctl_clock_now_us();

	if (member->port == 0 || began_us < member->retry_us)
		return;
	if (!member->conninfo)
		member->conninfo = psprintf("connect_timeout=3 " CTL_SQL_KEEPALIVES " %s dbname=postgres",
									ctl_tls_resolve(ctl_primary_conninfo(local, &server), local->data_directory,
													local->data_directory));
	member->connection = ctl_sql_open(member->conninfo);
	member->is_greeted = false;
	if (PQstatus(member->connection) != CONNECTION_OK && ctl_clock_now_us() - began_us >= SILENCE_US)
		member->retry_us = ctl_clock_now_us() + LEAVE_ALONE_US;
}

/* Asks a member's server for its state, and closes the connection if it gives no answer. */
static void
ask(UpgradeMember *member)
{
	PGresult   *row = PQstatus(member->connection) != CONNECTION_OK ? NULL :
	ctl_sql_try(member->connection, "SELECT server_state FROM pg_leader_status", NULL);

	member->version = row ? PQserverVersion(member->connection) / 10000 : 0;
	member->is_primary = ctl_sql_equals(row, "server_state", "primary");
	member->is_streaming = ctl_sql_equals(row, "server_state", "streaming");
	PQclear(row);
	if (member->version == 0)
	{
		PQfinish(member->connection);
		member->connection = NULL;
	}
}

/* Returns a superuser's connection to the local server, and reads the members there.  Waits while it restarts. */
static PGconn *
ask_own_server(Upgrade *upgrade)
{
	PGconn	   *own = upgrade->self ? upgrade->self->connection : NULL;
	UpgradeWait wait = {0};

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
			ctl_fail("could not read the members of the cluster", ctl_answer_error(own),
					 "The database \"postgres\" needs version 0.4 or later of the extension.  "
					 "Run \"ALTER EXTENSION pg_leader UPDATE\" there.");
		if (PQntuples(rows) > 0)
		{
			read_members(upgrade, rows);
			PQclear(rows);
			if (upgrade->self)
				return own;
		}
		if (wait.began_us == 0)
			wait.said = pg_strdup("this node to know its cluster");
		ctl_upgrade_wait(upgrade, &wait, "this node to know its cluster", "See \"pg_leaderctl list\".");
	}
}

void
ctl_upgrade_survey(Upgrade *upgrade)
{
	do
	{
		PGconn	   *own = ask_own_server(upgrade);

		upgrade->self->connection = own;
		ask(upgrade->self);
	} while (!upgrade->self->connection);

	for (UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		if (member == upgrade->self)
			continue;
		if (member->connection)
			ask(member);
		if (!member->connection)
		{
			connect_to(upgrade, member);
			ask(member);
		}
		if (upgrade->greets && member->version == upgrade->record.old_version && !member->is_greeted &&
			(member->is_primary || upgrade->self->is_primary))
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
	int			latest = 0;

	if (!own)
		return 0;
	rows = ctl_sql_try(own, GREETED_VERSION_QUERY, NULL);
	if (rows)
		latest = ctl_sql_integer(rows, "version");
	PQclear(rows);
	rows = ctl_sql_try(own, MEMBERS_QUERY, NULL);
	read_members(upgrade, rows);
	PQclear(rows);
	PQfinish(own);
	for (UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		if (member == upgrade->self)
			continue;
		if (!member->connection)
			connect_to(upgrade, member);
		ask(member);
		latest = Max(latest, member->version);
	}
	return latest > NEW_VERSION ? latest : 0;
}

void
ctl_upgrade_resume(Upgrade *upgrade, const UpgradeMember *primary)
{
	if (!upgrade->record.resumes)
		return;
	(void) ctl_sql(primary->connection, "SELECT pg_leader_alter_cluster(paused => false)", NULL);
	ctl_say("the cluster is resumed");
	upgrade->record.resumes = false;
}

int64
ctl_upgrade_deadline(const Upgrade *upgrade, int64 default_us)
{
	return ctl_clock_now_us() + (upgrade->ctl->timeout_us >= 0 ? upgrade->ctl->timeout_us : default_us);
}

void
ctl_upgrade_wait(const Upgrade *upgrade, UpgradeWait *wait, const char *what, const char *hint)
{
	int64		now_us = ctl_clock_now_us();

	if (wait->began_us == 0)
		wait->began_us = now_us;
	if (wait->end_us == 0)
		wait->end_us = ctl_upgrade_deadline(upgrade, PATIENCE_US);
	if (now_us > wait->end_us)
		ctl_fail(psprintf("gave up waiting for %s", what), ctl_upgrade_room_describe(upgrade), hint);
	if (!wait->said || strcmp(wait->said, what) != 0)
	{
		ctl_say("waiting for %s", what);
		pg_free(wait->said);
		wait->said = pg_strdup(what);
	}
	pg_usleep(Min(SHORTEST_PAUSE_US + (now_us - wait->began_us) / 200, LONGEST_PAUSE_US));
}
