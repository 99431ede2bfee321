/*-------------------------------------------------------------------------
 *
 * rejoin_responder.c
 *		Answers HTTP requests while the postmaster runs without shared memory and workers.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>
#include <unistd.h>

#include "failover/server/restart.h"
#include "guc_values.h"
#include "http/node_status.h"
#include "http/own_address.h"
#include "http/rejoin_responder.h"
#include "http/server.h"
#include "net/resolver.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/job.h"
#include "state/state_preload.h"

#define RETRY_MS		1000

static PeerName name;
static Job	job;
static ServerState told_state;

/* ----------
 * The child
 * ----------
 */

static bool
resolve(const PeerName *host, PeerAddress *address, const char **problem)
{
	return peers_resolve(host, resolver_needed(host) ? AF_INET : AF_UNSPEC, address, problem) ||
		peers_resolve(host, AF_INET6, address, problem);
}

/* Finds the node's own address by the stored membership, as there is no launcher that would publish it. */
static bool
resolve_own(PeerAddress *address, const char **problem)
{
	const PeerName *hosts = state_preload_read()->addresses;
	PeerAddress *nodes = palloc0(RAFT_MAX_NODES * sizeof(PeerAddress));

	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (hosts[id].host[0] != '\0')
			(void) resolve(&hosts[id], &nodes[id], problem);
	}
	*problem = OWN_ADDRESS_UNKNOWN;
	return guc_node_id >= 0 && own_address_choose(&hosts[guc_node_id], nodes, guc_node_id, name.port, address);
}

/*
 * Resolves the HTTP address, and starts to listen on it; only the first failure is logged.  Unlike the
 * HTTP worker, this process may block on a name server, because SIGTERM ends it at once.
 */
static void
try_to_listen(void)
{
	static bool is_logged = false;
	PeerAddress address = {0};
	const char *problem = server_configure();

	if (problem != NULL)
	{
		if (!is_logged)
			server_log_tls_failure(problem);
		is_logged = true;
		return;
	}
	if (name.host[0] == '\0' ? resolve_own(&address, &problem) : resolve(&name, &address, &problem))
	{
		if (server_start(&address))
			return;
		problem = psprintf("%m");
	}
	if (!is_logged)
		server_log_failure(problem);
	is_logged = true;
}

/*
 * The main function of the child that answers HTTP requests while the postmaster has no workers.
 * It also receives the server's state, such as "rewinding", from the postmaster through the socket,
 * and returns when that is closed.
 */
static void
serve(int socket, const void *argument)
{
	MemoryContextSwitchTo(AllocSetContextCreate(TopMemoryContext, "pg_leader HTTP request",
												ALLOCSET_DEFAULT_SIZES));
	for (;;)
	{
		struct pollfd sources[] = {{.fd = socket,.events = POLLIN}, {.events = POLLIN}};

		node_status_set_state(told_state);
		if (server_socket() == PGINVALID_SOCKET)
			try_to_listen();
		else
			server_run();
		MemoryContextReset(CurrentMemoryContext);
		sources[1].fd = server_socket();
		(void) poll(sources, lengthof(sources), sources[1].fd != PGINVALID_SOCKET ? server_timeout_ms() : RETRY_MS);
		if (sources[0].revents != 0 && !child_process_receive(socket, &told_state, sizeof(told_state)))
			return;
	}
}

/* ----------
 * The postmaster
 * ----------
 */

/*
 * Ends the child that answers HTTP requests before the server restarts, so that its port is free
 * for the HTTP worker.
 */
static void
end_child(void)
{
	job_end(&job, clock_now_ns());
}

/*
 * Called while the postmaster waits or works without shared memory and workers, as during
 * pg_rewind.  Sends the server's state to the child that answers HTTP requests meanwhile, and
 * starts that child if none runs.
 */
static void
tell_state(ServerState state)
{
	const ChildPlan plan = {.title = "HTTP",.end = CHILD_ENDS_AT_ONCE,.output_fd = STDERR_FILENO,.run = serve};
	bool		is_news = state != told_state;
	char	   *detail;
	char		nothing;

	told_state = state;
	if (job.is_running && job_receive(&job, &nothing, 1) == JOB_HAS_ENDED)
		job_stop(&job);
	if (job.is_running && is_news)
		(void) child_process_send(job.socket, &state, sizeof(state));
	if (!job_is_idle(&job))
		return;

	/*
	 * Parse the setting here, because the server's start may have failed
	 * before guc_http_name was filled in.
	 */
	if (!peers_parse_listener(guc_http_address, &name, &detail))
		return;
	if (!job_start(&job, &plan))
		server_log_failure(psprintf("%m"));
}

void
rejoin_responder_install(void)
{
	static const RestartObserver observer = {.waits = tell_state,.restarts = end_child};

	if (guc_http_address[0] != '\0')
		restart_set_observer(&observer);
}
