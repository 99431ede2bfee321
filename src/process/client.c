/*-------------------------------------------------------------------------
 *
 * client.c
 *		Queries another server through libpq, and waits no longer than until a deadline.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>

#include "internals/process_table.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/client.h"

#define INTERRUPT_INTERVAL_MS	100

/*
 * Waits until the connection's socket is ready for "events".  Returns false, with client->error set,
 * if the deadline passes first.
 */
static bool
await_socket(Client *client, short events)
{
	struct pollfd socket = {.fd = PQsocket(client->connection),.events = events};

	while (poll(&socket, 1, INTERRUPT_INTERVAL_MS) <= 0)
	{
		if (process_table_has_self())
			CHECK_FOR_INTERRUPTS();
		if (clock_now_ns() >= client->deadline_ns)
		{
			client->error = pstrdup(client->timeout_error);
			client->has_timed_out = true;
			return false;
		}
	}
	return true;
}

/* Stores libpq's error message in the client, and returns false. */
static bool
fail(Client *client)
{
	client->error = pchomp(PQerrorMessage(client->connection));
	return false;
}

/* Stores in the client why the login has failed, and returns false. */
static bool
fail_login(Client *client)
{
	client->failure = login_failure_of(client->connection);
	client->error = login_failure_text(PQerrorMessage(client->connection));
	return false;
}

bool
client_log_in(Client *client)
{
	PostgresPollingStatusType status = PGRES_POLLING_WRITING;

	(void) login_begin(client->connection);
	while (PQstatus(client->connection) != CONNECTION_BAD && status != PGRES_POLLING_FAILED)
	{
		if (status == PGRES_POLLING_OK)
		{
			login_end(client->connection);
			return true;
		}
		if (!await_socket(client, status == PGRES_POLLING_READING ? POLLIN : POLLOUT))
		{
			client->failure = PQstatus(client->connection) == CONNECTION_STARTED ?
				LOGIN_FAILURE_TIMEOUT : LOGIN_FAILURE_SLOW;
			if (client->failure == LOGIN_FAILURE_SLOW)
				client->error = psprintf("%s, although it accepted the connection", client->error);
			return false;
		}
		status = PQconnectPoll(client->connection);
	}
	return fail_login(client);
}

bool
client_connect(Client *client, const char *conninfo)
{
	client->connection = login_connect(PQconnectStart(conninfo));
	return PQstatus(client->connection) == CONNECTION_OK || fail_login(client);
}

bool
client_negotiate_tls(Client *client)
{
	PostgresPollingStatusType status = PGRES_POLLING_WRITING;
	bool		has_asked = false;

	while (PQstatus(client->connection) != CONNECTION_BAD && status != PGRES_POLLING_FAILED)
	{
		if (PQstatus(client->connection) == CONNECTION_SSL_STARTUP)
			has_asked = true;
		else if (has_asked || status == PGRES_POLLING_OK)
			return true;
		if (!await_socket(client, status == PGRES_POLLING_READING ? POLLIN : POLLOUT))
			return false;
		status = PQconnectPoll(client->connection);
	}
	return fail(client);
}

bool
client_ask(Client *client, const char *query)
{
	if (client->error == NULL && !PQsendQuery(client->connection, query))
		return fail(client);
	while (client->error == NULL)
	{
		PGresult   *result;

		while (PQisBusy(client->connection))
		{
			if (!await_socket(client, POLLIN))
				return false;
			if (!PQconsumeInput(client->connection))
				return fail(client);
		}
		if ((result = PQgetResult(client->connection)) == NULL)
			return true;
		PQclear(client->result);
		client->result = result;
		if (PQresultStatus(result) == PGRES_FATAL_ERROR)
			client->error = pchomp(PQresultErrorMessage(result));
	}
	return false;
}

const char *
client_value(const Client *client, int column)
{
	const PGresult *result = client->result;

	return PQntuples(result) > 0 && column < PQnfields(result) ? PQgetvalue(result, 0, column) : "";
}

char *
client_close(Client *client)
{
	PQclear(client->result);
	PQfinish(client->connection);
	return client->error;
}
