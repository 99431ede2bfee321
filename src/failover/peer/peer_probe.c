/*-------------------------------------------------------------------------
 *
 * peer_probe.c
 *		Tries this node's replication login at another node.
 *
 * Runs in backends, and in children of the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>

#include "access/xlogrecovery.h"
#include "common/ip.h"
#include "failover/files/file_obstacles.h"
#include "failover/peer/member_name.h"
#include "failover/peer/new_password.h"
#include "failover/peer/peer_probe.h"
#include "failover/server/conninfo.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/client.h"
#include "shared/members.h"
#include "shared/shared_state.h"

#define DEFAULT_TIMEOUT_MS		5000
#define TIMEOUT_ERROR			"the server did not answer in time"

/*
 * A probe that finds no free walsender is repeated, as the probes of other nodes may hold the last ones for a
 * moment.
 */
#define ATTEMPTS_IF_FULL		3
#define FULL_PAUSE_MS			100

void
peer_probe_prepare(PeerProbe *probe, const PublishedState *published, int32 node_id)
{
	KnownAddresses *addresses = palloc0(sizeof(*addresses));
	const PeerAddress *address = &addresses->nodes[node_id];
	uint64		changes = 0;

	memset(probe, 0, sizeof(*probe));
	probe->node_id = node_id;
	probe->port = published->peers[node_id].advertised_port;
	probe->timeout_ms = DEFAULT_TIMEOUT_MS;
	probe->wants_limits = true;
	(void) shared_state_read_addresses(&changes, addresses);
	if (address->length == 0 ||
		pg_getnameinfo_all(&address->address, address->length, probe->address,
						   sizeof(probe->address), NULL, 0, NI_NUMERICHOST) != 0)
		probe->address[0] = '\0';
	pfree(addresses);
}

/* Sets *value to an integer setting of the other server.  Returns false if the query fails. */
static bool
show_setting(Client *client, const char *name, int *value)
{
	if (!client_ask(client, psprintf("SHOW %s", name)))
		return false;
	*value = (int) strtol(client_value(client, 0), NULL, 10);
	return true;
}

/* Returns the values of a result's first column, separated by commas. */
static char *
list_values(const PGresult *result)
{
	char	   *values = pstrdup("");

	for (int row = 0; PQnfields(result) > 0 && row < PQntuples(result); row++)
		values = psprintf("%s%s%s", values, row > 0 ? ", " : "", PQgetvalue(result, row, 0));
	return values;
}

/*
 * Stores an error message in the result, with "?" for each byte that is not ASCII, since the encoding of the
 * session that will read it is not known.
 */
static void
set_error(PeerProbeResult *result, const char *error)
{
	strlcpy(result->error, error, sizeof(result->error));
	for (char *place = result->error; *place != '\0'; place++)
	{
		if (IS_HIGHBIT_SET(*place))
			*place = '?';
	}
}

/*
 * Tries the login once, reads the other node's max_connections and related limits if they are wanted, and fills
 * in *result.  The connection is made as by the walreceiver's libpqrcv_connect(), except that
 * target_session_attrs is overridden, because the other node need not be a primary yet.
 */
static void
attempt(const char *conninfo, bool wants_limits, uint64 deadline_ns, PeerProbeResult *result)
{
	const char *keywords[] = {"dbname", "replication", "dbname", "target_session_attrs", NULL};
	const char *values[] = {conninfo, "true", "replication", "any", NULL};
	Client		client = {
		.connection = PQconnectStartParams(keywords, values, true),
		.deadline_ns = deadline_ns,
		.timeout_error = TIMEOUT_ERROR
	};

	memset(result, 0, sizeof(*result));
	PG_TRY();
	{
		result->works = client_log_in(&client);
		if (!result->works)
			set_error(result, client.error);

		/* The limit for replication connections is max_wal_senders. */
		result->is_full = client.failure == LOGIN_FAILURE_FULL;
		result->failure = result->is_full ? LOGIN_FAILURE_NO_WAL_SENDER : client.failure;
		result->has_limits = result->works && wants_limits;
		for (int i = 0; i < STANDBY_LIMIT_COUNT && result->has_limits; i++)
			result->has_limits = show_setting(&client, standby_limit_names[i], &result->limits[i]);
	}
	PG_FINALLY();
	{
		(void) client_close(&client);
	}
	PG_END_TRY();
}

void
peer_probe_run(const PeerProbe *probe, const PublishedState *published, PeerProbeResult *result)
{
	uint64		deadline_ns = clock_now_ns() + probe->timeout_ms * CLOCK_NS_PER_MS;
	const char *invalid = conninfo_check(PrimaryConnInfo);
	const char *conninfo;

	memset(result, 0, sizeof(*result));
	if (probe->port == 0 || probe->address[0] == '\0')
	{
		set_error(result, "its address or port is not known");
		return;
	}
	if (invalid != NULL)
	{
		set_error(result, invalid);
		return;
	}
	conninfo = conninfo_for_stream(PrimaryConnInfo, members_address(probe->node_id)->host, probe->address,
								   probe->port, member_name_make_probe(published, probe->node_id));
	for (int i = 1;; i++)
	{
		attempt(conninfo, probe->wants_limits, deadline_ns, result);
		if (result->failure == LOGIN_FAILURE_PASSWORD && probe->node_id == published->raft.leader_id &&
			new_password_adopt(conninfo))
			attempt(conninfo, probe->wants_limits, deadline_ns, result);
		if (!result->is_full || i == ATTEMPTS_IF_FULL)
			return;
		(void) poll(NULL, 0, FULL_PAUSE_MS);
	}
}

/*
 * Tries the login of pg_rewind.  The connection is given the numeric address, so that libpq does not look up
 * the host name, which could not be interrupted.
 */
static void
attempt_rewind(const PeerProbe *probe, const char *replication, uint64 deadline_ns, PeerRewindResult *result)
{
	const ConnstrItem items[] = {
		{"hostaddr", probe->address}, {"application_name", "pg_leader check"}, {"replication", replication}, {NULL}
	};
	const char *conninfo = conninfo_for_rejoin(PrimaryConnInfo, members_address(probe->node_id)->host,
											   probe->port, false);
	Client		client = {
		.connection = PQconnectStart(connstr_change(conninfo, items, NULL)),
		.deadline_ns = deadline_ns,
		.timeout_error = TIMEOUT_ERROR
	};

	memset(result, 0, sizeof(*result));
	PG_TRY();
	{
		if (client_log_in(&client))
		{
			result->role = pstrdup(PQuser(client.connection));
			if (client_ask(&client, MISSING_PRIVILEGE_QUERY))
				result->missing = list_values(client.result);
		}
		else
			result->error = client.error;
		result->failure = client.failure;
	}
	PG_FINALLY();
	{
		(void) client_close(&client);
	}
	PG_END_TRY();
}

/* On a full server, pg_rewind takes the place of a walsender; see rewind_session.h. */
void
peer_probe_rewind(const PeerProbe *probe, PeerRewindResult *result)
{
	uint64		deadline_ns = clock_now_ns() + probe->timeout_ms * CLOCK_NS_PER_MS;

	attempt_rewind(probe, NULL, deadline_ns, result);
	if (result->failure == LOGIN_FAILURE_FULL)
		attempt_rewind(probe, "database", deadline_ns, result);
}
