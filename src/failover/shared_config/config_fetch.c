/*-------------------------------------------------------------------------
 *
 * config_fetch.c
 *		Fetches the shared configuration from a server, by SQL.
 *
 * Runs in the failover worker's child (config_apply.c), and in backends.  config_sync.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "common/connstr.h"
#include "failover/server/conninfo.h"
#include "failover/shared_config/config_fetch.h"
#include "guc_values.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "process/client.h"
#include "shared/members.h"
#include "utils/timestamp.h"

#define APPLICATION_NAME	"pg_leader config"

/*
 * Returns the extension's schema, whether a shared configuration is stored, the name of the bootstrap
 * superuser, and whether the extension knows proposals.  Any role may run this query, so a cluster
 * that shares nothing needs no privileges for it.
 */
#define SCHEMA_QUERY \
"SET search_path = pg_catalog, pg_temp;" \
"SELECT extnamespace::regnamespace, EXISTS (SELECT FROM pg_user_mappings" \
" WHERE srvname = 'pg_leader' AND umuser = 0)," \
" pg_get_userbyid(10), to_regprocedure(extnamespace::regnamespace || '.pg_leader_get_proposal()') IS NOT NULL" \
" FROM pg_extension WHERE extname = 'pg_leader'"

/* Makes one attempt to log in, which replaces the connection in *client. */
static bool
try_to_enter(Client *client, const char *conninfo)
{
	const ConnstrItem items[] = {{"application_name", APPLICATION_NAME}, {"client_encoding", "UTF8"}, {NULL}};

	(void) client_close(client);
	memset(client, 0, sizeof(*client));
	client->connection = PQconnectStart(connstr_change(conninfo, items, NULL));
	client->deadline_ns = clock_now_ns() + CONFIG_FETCH_LIMIT_NS;
	client->timeout_error = "the server did not answer in time";
	return client_log_in(client);
}

static char *
as_walsender(const char *conninfo)
{
	return psprintf("%s replication=database", conninfo);
}

bool
config_fetch_enter(Client *client, const char *conninfo)
{
	memset(client, 0, sizeof(*client));
	for (int attempt = 1;; attempt++)
	{
		char	   *error;

		if (try_to_enter(client, conninfo) || client->failure != LOGIN_FAILURE_FULL)
			break;
		error = client->error;
		if (connstr_value(conninfo, "replication") == NULL &&
			(try_to_enter(client, as_walsender(conninfo)) || LOGIN_FAILURE_REJECTS_CLIENT(client->failure)))
			break;
		client->error = error;
		client->failure = LOGIN_FAILURE_FULL;
		if (attempt == LOGIN_ATTEMPTS_IF_FULL)
			break;
		pg_usleep(LOGIN_PAUSE_IF_FULL_US);
	}
	return client->error == NULL;
}

char *
config_fetch_node_login(const char *host, int port, bool is_replication)
{
	return conninfo_for_rejoin(PrimaryConnInfo, host, port, is_replication);
}

bool
config_fetch_log_in(Client *client, const char *host, int port)
{
	const char *conninfo = config_fetch_node_login(host, port, false);

	if (config_fetch_enter(client, conninfo) || client->failure == LOGIN_FAILURE_NO_RULE ||
		client->failure == LOGIN_FAILURE_FULL)
		return client->error == NULL;
	return try_to_enter(client, as_walsender(conninfo));
}

/*
 * Sets fetched->expires_at_ns if the fetched version of the shared configuration is a change that
 * expires unless its author confirms it in time.  Returns false on an error, or if the primary has
 * another version by now.
 */
static bool
fetch_expiry(Client *client, Fetched *fetched)
{
	/*
	 * The primary's library may still be of version 0.4, which has no
	 * unconfirmed changes, even if the extension's SQL is newer.
	 */
	if (!client_ask(client, psprintf("SELECT %s.pg_leader_version()", fetched->schema)))
		return false;
	if (strcmp(client_value(client, 0), "0.4") == 0)
		return true;
	if (!client_ask(client, psprintf("SELECT version, extract(epoch FROM expires_in) * 1000"
									 " FROM %s.pg_leader_get_proposal()", fetched->schema)))
		return false;
	if (client_value(client, 1)[0] != '\0')
		fetched->expires_at_ns = clock_now_ns() + (strtoll(client_value(client, 1), NULL, 10) + 1) * CLOCK_NS_PER_MS;
	return strtoll(client_value(client, 0), NULL, 10) == fetched->config.version;
}

/*
 * Fetches the current version of the shared configuration into *fetched.  Returns whether that version
 * can still be undone, which is true of every change that its author has yet to confirm.  Returns
 * false on an error.
 */
static bool
fetch_version(Client *client, Fetched *fetched)
{
	bool		may_undo;

	(void) client_ask(client, psprintf("SELECT version, settings, hba, may_undo,"
									   " extract(epoch FROM clock_timestamp() - changed_at) * 1000, refusal IS NOT NULL"
									   " FROM %s.pg_leader_fetch_config()", fetched->schema));
	if (client->error != NULL)
		return false;
	may_undo = client_value(client, 3)[0] == 't';
	fetched->config.version = strtoll(client_value(client, 0), NULL, 10);
	fetched->config.settings = pstrdup(client_value(client, 1));
	fetched->config.hba = PQgetisnull(client->result, 0, 2) ? NULL : pstrdup(client_value(client, 2));
	fetched->is_new = may_undo &&
		TimestampDifferenceExceeds(PgStartTime, GetCurrentTimestamp(), (int) strtol(client_value(client, 4), NULL, 10));
	fetched->is_undoing = client_value(client, 5)[0] == 't';
	fetched->expires_at_ns = 0;
	return may_undo;
}

bool
config_fetch_read(Client *client, bool insists, Fetched *fetched)
{
	bool		has_proposals;

	memset(fetched, 0, sizeof(*fetched));
	if (!client_ask(client, SCHEMA_QUERY))
		return false;
	fetched->schema = pstrdup(client_value(client, 0));
	fetched->superuser = pstrdup(client_value(client, 2));
	has_proposals = client_value(client, 3)[0] == 't';
	if (!insists && client_value(client, 1)[0] != 't')
		return true;
	while (fetch_version(client, fetched) && has_proposals && !fetch_expiry(client, fetched))
		;
	return client->error == NULL;
}

const char *
config_fetch_find_obstacle(bool *is_full)
{
	Client	   *client = palloc0(sizeof(Client));
	Fetched		fetched;

	PG_TRY();
	{
		if (config_fetch_log_in(client, members_address(guc_node_id)->host, PostPortNumber))
			(void) config_fetch_read(client, true, &fetched);
	}
	PG_FINALLY();
	{
		(void) client_close(client);
	}
	PG_END_TRY();
	*is_full = client->failure == LOGIN_FAILURE_FULL;
	return client->error;
}
