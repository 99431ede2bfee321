/*-------------------------------------------------------------------------
 *
 * connection_probe.c
 *		Finds out whether this node's server accepts connections, without waiting.
 *
 * Runs in the ticker, except for hide_probe(), which runs in the backend that is forked for the probe.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>

#include "failover/health/connection_probe.h"
#include "guc_values.h"
#include "internals/client_port.h"
#include "internals/log_hook.h"
#include "miscadmin.h"
#include "postmaster/postmaster.h"
#include "shared/shared_state.h"

static int	probe_socket = -1;
static bool is_connected;
static HealthConnection result = HEALTH_CONNECTION_UNTRIED;

static uint16
port_of(const struct sockaddr_storage *address)
{
	if (address->ss_family == AF_INET)
		return ntohs(((const struct sockaddr_in *) address)->sin_port);
	if (address->ss_family == AF_INET6)
		return ntohs(((const struct sockaddr_in6 *) address)->sin6_port);
	return 0;
}

/*
 * Returns whether this backend's client is the test connection, or probe, that pg_leader makes to its
 * own server: it comes from this host, and from the port that the probe has published.  No other
 * client can have that port while the probe is bound to it.
 */
static bool
is_probe(void)
{
	SockAddr	server = client_port_local_address();
	SockAddr	client = client_port_remote_address();
	PeerAddress local = {server.addr, server.salen};
	PeerAddress remote = {client.addr, client.salen};

	return port_of(&remote.address) != 0 && peers_same_host(&local, &remote) &&
		port_of(&remote.address) == pg_atomic_read_u32(&shared_state->failover.probe_port);
}

/*
 * A log filter that suppresses the LOG messages of a backend whose client is pg_leader's test
 * connection to its own server (the probe), and returns false for them.  Only backends that have not
 * received a startup packet are examined, since a probe never sends one.
 */
static bool
hide_probe(ErrorData *error)
{
	if (error->elevel == LOG && client_port_exists() && client_port_user() == NULL &&
		shared_state != NULL && is_probe())
	{
		error->output_to_server = false;
		return false;
	}
	return true;
}

void
connection_probe_install(void)
{
	log_hook_add_filter(hide_probe);
}

/*
 * Closes the socket of the test connection to this node's own server, if it is open, and records
 * "outcome" as the result.
 */
static void
end_attempt(HealthConnection outcome)
{
	pg_atomic_write_u32(&shared_state->failover.probe_port, 0);
	if (probe_socket >= 0)
		(void) close(probe_socket);
	probe_socket = -1;
	result = outcome;
}

static void
fail_attempt(int error)
{
	end_attempt(error == ECONNREFUSED ? HEALTH_CONNECTION_REFUSED : HEALTH_CONNECTION_UNREACHED);
}

/*
 * Opens a socket, publishes its port for is_probe(), and begins a nonblocking connection to this
 * node's server.
 */
static void
begin_attempt(void)
{
	static KnownAddresses addresses;
	static uint64 address_changes = 0;
	PeerAddress own;

	(void) shared_state_read_addresses(&address_changes, &addresses);
	own = addresses.nodes[guc_node_id];
	if (own.length != 0)
	{
		peers_set_port(&own, 0);
		probe_socket = socket(own.address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	}

	/*
	 * A failure to set up the socket says nothing about the postmaster, so it
	 * counts as if no test connection had been tried.
	 */
	if (probe_socket < 0 ||
		bind(probe_socket, (struct sockaddr *) &own.address, own.length) != 0 ||
		getsockname(probe_socket, (struct sockaddr *) &own.address, &own.length) != 0)
	{
		end_attempt(HEALTH_CONNECTION_UNTRIED);
		return;
	}
	pg_atomic_write_u32(&shared_state->failover.probe_port, port_of(&own.address));
	peers_set_port(&own, (uint16) PostPortNumber);
	is_connected = false;
	if (connect(probe_socket, (struct sockaddr *) &own.address, own.length) != 0 &&
		errno != EINPROGRESS)
		fail_attempt(errno);
}

/*
 * Checks, without waiting, whether the test connection to this node's own server is established.  If
 * so, shuts down the sending half, upon which a backend exits.
 */
static void
await_connection(void)
{
	struct pollfd writable = {.fd = probe_socket,.events = POLLOUT};
	int			error = 0;
	socklen_t	length = sizeof(error);

	if (poll(&writable, 1, 0) <= 0)
	{
		result = HEALTH_CONNECTION_UNREACHED;
		return;
	}
	(void) getsockopt(probe_socket, SOL_SOCKET, SO_ERROR, &error, &length);
	if (error != 0)
	{
		fail_attempt(error);
		return;
	}
	(void) shutdown(probe_socket, SHUT_WR);
	is_connected = true;
	if (result != HEALTH_CONNECTION_NO_PROCESS)
		result = HEALTH_CONNECTION_IGNORED;
}

/*
 * Checks, without waiting, how the server has reacted to a test connection that has sent nothing and
 * has shut down its sending half.  End of file means that a backend has started and exited.  Any data
 * is the postmaster's message that it could not fork.
 */
static void
await_answer(void)
{
	char		byte;
	ssize_t		length = recv(probe_socket, &byte, 1, 0);

	if (length == 0)
		end_attempt(HEALTH_CONNECTION_ACCEPTED);
	else if (length > 0)
		end_attempt(HEALTH_CONNECTION_NO_PROCESS);
	else if (errno != EAGAIN && errno != EINTR)
		fail_attempt(errno);
}

HealthConnection
connection_probe_poll(bool begin)
{
	/*
	 * Start no new test connection in the call that may finish the current
	 * one, so that each result is returned at least once.
	 */
	if (probe_socket >= 0 && is_connected)
	{
		await_answer();
		return result;
	}
	if (probe_socket >= 0)
		await_connection();
	if (!begin || (probe_socket >= 0 && is_connected))
		return result;

	/*
	 * If the last test connection is not established yet, replace it, because
	 * TCP retransmits a dropped request less and less often.
	 */
	end_attempt(result);
	begin_attempt();
	if (probe_socket >= 0)
		await_connection();
	return result;
}

void
connection_probe_end(void)
{
	end_attempt(HEALTH_CONNECTION_UNTRIED);
}
