/*-------------------------------------------------------------------------
 *
 * peer_probe.c
 *		Tries this node's replication login at another node.
 *
 * A worker's child has no latch, so all waiting is done with poll().
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>

#include "access/xlogrecovery.h"
#include "clock.h"
#include "common/ip.h"
#include "config.h"
#include "failover/stream/conninfo.h"
#include "failover/commit/member_name.h"
#include "failover/stream/peer_probe.h"
#include "failover/rejoin/rejoin_checks.h"
#include "libpq-fe.h"
#include "miscadmin.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/proc.h"

#define DEFAULT_TIMEOUT_MS		5000
#define INTERRUPT_INTERVAL_MS	100

/* The probes of other nodes may hold the last walsenders for a moment. */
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

/* Returns false at the deadline. */
static bool
await_socket(PGconn *connection, short events, uint64 deadline_ns)
{
	struct pollfd socket = {.fd = PQsocket(connection),.events = events};

	while (poll(&socket, 1, INTERRUPT_INTERVAL_MS) <= 0)
	{
		if (MyProc != NULL)
			CHECK_FOR_INTERRUPTS();
		if (clock_now_ns() >= deadline_ns)
			return false;
	}
	return true;
}

/* Returns what went wrong, or NULL. */
static const char *
log_in(PGconn *connection, uint64 deadline_ns)
{
	PostgresPollingStatusType status = PGRES_POLLING_WRITING;

	while (PQstatus(connection) != CONNECTION_BAD && status != PGRES_POLLING_FAILED)
	{
		if (status == PGRES_POLLING_OK)
			return NULL;
		if (!await_socket(connection, status == PGRES_POLLING_READING ? POLLIN : POLLOUT, deadline_ns))
			return "the server did not answer in time";
		status = PQconnectPoll(connection);
	}
	return pchomp(PQerrorMessage(connection));
}

/* The first column of the last result, as a list with commas; NULL: the query has failed. */
static char *
ask(PGconn *connection, const char *query, uint64 deadline_ns)
{
	char	   *values = NULL;

	if (!PQsendQuery(connection, query))
		return NULL;
	for (;;)
	{
		PGresult   *result;

		while (PQisBusy(connection))
		{
			if (!await_socket(connection, POLLIN, deadline_ns) || !PQconsumeInput(connection))
				return NULL;
		}
		if ((result = PQgetResult(connection)) == NULL)
			return values;
		values = PQresultStatus(result) == PGRES_TUPLES_OK && PQnfields(result) > 0 ? pstrdup("") : NULL;
		for (int row = 0; values != NULL && row < PQntuples(result); row++)
			values = psprintf("%s%s%s", values, row > 0 ? ", " : "", PQgetvalue(result, row, 0));
		PQclear(result);
	}
}

static bool
show_setting(PGconn *connection, const char *name, uint64 deadline_ns, int *value)
{
	const char *shown = ask(connection, psprintf("SHOW %s", name), deadline_ns);

	if (shown != NULL)
		*value = (int) strtol(shown, NULL, 10);
	return shown != NULL;
}

/* The reader's encoding is not known. */
static void
set_error(PeerProbeResult *result, const char *error)
{
	strlcpy(result->error, error, sizeof(result->error));
	for (char *place = result->error; *place != '\0'; place++)
	{
		if (IS_HIGHBIT_SET(*place))
			*place = '?';
	}

	/* libpq gives no SQLSTATE for a connection, but this is never translated. */
	result->is_full = strstr(error, "max_wal_senders") != NULL;
}

/* As libpqrcv_connect(), but the other node need not be a primary yet. */
static void
attempt(const char *conninfo, bool wants_limits, uint64 deadline_ns, PeerProbeResult *result)
{
	const char *keywords[] = {"dbname", "replication", "dbname", "target_session_attrs", NULL};
	const char *values[] = {conninfo, "true", "replication", "any", NULL};
	PGconn	   *connection = PQconnectStartParams(keywords, values, true);

	memset(result, 0, sizeof(*result));
	PG_TRY();
	{
		const char *error = log_in(connection, deadline_ns);

		result->works = error == NULL;
		if (error != NULL)
			set_error(result, error);
		result->has_limits = result->works && wants_limits;
		for (int i = 0; i < STANDBY_LIMIT_COUNT && result->has_limits; i++)
			result->has_limits = show_setting(connection, standby_limit_names[i], deadline_ns,
											  &result->limits[i]);
	}
	PG_FINALLY();
	{
		PQfinish(connection);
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
		if (!result->is_full || i == ATTEMPTS_IF_FULL)
			return;
		(void) poll(NULL, 0, FULL_PAUSE_MS);
	}
}

/* With the address, libpq looks up no name, which could not be interrupted. */
void
peer_probe_rewind(const PeerProbe *probe, PeerRewindResult *result)
{
	uint64		deadline_ns = clock_now_ns() + probe->timeout_ms * CLOCK_NS_PER_MS;
	const ConninfoItem items[] = {{"hostaddr", probe->address}, {"application_name", "pg_leader check"}, {NULL}};
	const char *conninfo = conninfo_for_rejoin(PrimaryConnInfo, members_address(probe->node_id)->host,
											   probe->port, false, NULL);
	PGconn	   *connection = PQconnectStart(conninfo_change(conninfo, items, NULL));

	memset(result, 0, sizeof(*result));
	PG_TRY();
	{
		result->error = log_in(connection, deadline_ns);
		if (result->error == NULL)
		{
			result->role = pstrdup(PQuser(connection));
			result->missing = ask(connection, MISSING_PRIVILEGE_QUERY, deadline_ns);
		}
	}
	PG_FINALLY();
	{
		PQfinish(connection);
	}
	PG_END_TRY();
}
