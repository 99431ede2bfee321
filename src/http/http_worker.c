/*-------------------------------------------------------------------------
 *
 * http_worker.c
 *		The background worker that serves the HTTP endpoint.
 *
 * The worker only reads what other processes publish, and none of them waits for it.  The postmaster
 * restarts it after an error.  The launcher does not manage it, so its exit restarts no other worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "http/node_status.h"
#include "http/own_address.h"
#include "http/server.h"
#include "miscadmin.h"
#include "net/resolver.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "process/worker.h"
#include "shared/members.h"
#include "storage/ipc.h"
#include "utils/guc.h"
#include "utils/wait_event.h"

#define RETRY_NS		CLOCK_NS_PER_S

/* For this long after its start, the worker expects the node's address at any moment, and looks more often. */
#define EARLY_NS		(5 * CLOCK_NS_PER_S)
#define EARLY_RETRY_NS	(20 * CLOCK_NS_PER_MS)

static uint64 attempt_due_ns = 0;
static uint64 quiet_until_ns = 0;

/*
 * Publishes the reason why this worker cannot listen for HTTP, so that the status views show it,
 * and logs it at most once a minute.
 */
static void
report_failure(const char *problem)
{
	static LogLimit limit;
	uint64		suppressed;

	failover_note_set(NOTE_HTTP, psprintf("It does not listen for HTTP on %s: %s.", guc_http_address, problem));
	peer_status_set_endpoint(&shared_state->failover.status_table, guc_node_id, false);
	if (worker_may_log(&limit, clock_now_ns(), &suppressed))
		server_log_failure(problem);
}

/*
 * Puts the settings for TLS in force, and returns whether that has worked.  If not, publishes the reason.  A failure at
 * a reload is always logged, and one of the attempts to listen at most once a minute.
 */
static bool
configure(void)
{
	static LogLimit limit;
	uint64		suppressed;
	PostedNote	note = {.code = FINDING_HTTP_SSL_FAILED,.detail = server_configure()};
	bool		is_listening = server_socket() != PGINVALID_SOCKET;

	if (note.detail == NULL)
		return true;
	note.text = is_listening ? "Its HTTP endpoint keeps its previous certificate and settings for TLS" :
		"It does not listen for HTTP, as it cannot set up TLS";
	if (server_refuses_all())
		note.text = "Its HTTP endpoint refuses all requests except the probes, as it cannot verify clients";
	failover_note_post(NOTE_HTTP, note);
	peer_status_set_endpoint(&shared_state->failover.status_table, guc_node_id,
							 guc_failover && is_listening && !server_refuses_all());
	if (is_listening || worker_may_log(&limit, clock_now_ns(), &suppressed))
		server_log_tls_failure(note.detail);
	return false;
}

static void
report_success(void)
{
	failover_note_set(NOTE_HTTP, "");
	peer_status_set_endpoint(&shared_state->failover.status_table, guc_node_id, guc_failover);
}

static void
listen_at(const PeerAddress *address)
{
	char		text[PEER_HOST_MAX + 16];

	if (!configure())
		return;
	if (!server_start(address))
	{
		report_failure(psprintf("%m"));
		return;
	}
	report_success();
	ereport(LOG,
			(errmsg("node %d listens for %s on \"%s\"", guc_node_id, guc_http_ssl != HTTP_SSL_OFF ? "HTTPS" : "HTTP",
					peers_format_address(address, text, sizeof(text)))));
}

/* Listens at the node's own address.  The launcher resolves those of all nodes soon after the start. */
static void
listen_at_own_address(void)
{
	KnownAddresses *known = palloc0(sizeof(KnownAddresses));
	uint64		changes = 0;
	PeerAddress address;

	(void) shared_state_read_addresses(&changes, known);
	if (own_address_choose(members_address(guc_node_id), known->nodes, guc_node_id, guc_http_name.port, &address))
		listen_at(&address);
	else if (clock_now_ns() < quiet_until_ns)
		attempt_due_ns = clock_now_ns() + EARLY_RETRY_NS;
	else
		report_failure(OWN_ADDRESS_UNKNOWN);
}

/*
 * Begins an attempt to listen on pg_leader.http_address.  A numeric address is used at once.  A host
 * name is resolved by a child process, because a slow name server would otherwise delay a shutdown.
 */
static void
begin_attempt(void)
{
	ResolverQuestion question = {.name = guc_http_name};
	PeerAddress address = {0};
	const char *problem;

	if (question.name.host[0] == '\0')
		listen_at_own_address();
	else if (resolver_needed(&question.name))
	{
		if (!resolver_start(&question, 1, AF_UNSPEC))
			report_failure(psprintf("%m"));
	}
	else if (peers_resolve(&question.name, AF_UNSPEC, &address, &problem))
		listen_at(&address);
	else
		report_failure(problem);
}

/*
 * Listens on pg_leader.http_address if the child process that resolves its host name has answered,
 * or else begins a new attempt to listen if one is due.
 */
static void
try_to_listen(void)
{
	ResolverAnswer answer;

	if (resolver_next(&answer))
	{
		resolver_stop();
		if (answer.address.length != 0)
			listen_at(&answer.address);
		else
			report_failure(answer.problem);
	}
	else if (resolver_socket() == PGINVALID_SOCKET && clock_now_ns() >= attempt_due_ns)
	{
		attempt_due_ns = clock_now_ns() + RETRY_NS;
		begin_attempt();
	}
}

/*
 * Sleeps until there is a request, an answer of the child process that resolves the host name, a
 * timeout or a signal.
 */
static void
wait_for_work(void)
{
	bool		is_listening = server_socket() != PGINVALID_SOCKET;
	pgsocket	source = is_listening ? server_socket() : resolver_socket();
	long		wait_ms = -1;

	if (is_listening)
		wait_ms = server_timeout_ms();
	else if (source == PGINVALID_SOCKET)
		wait_ms = worker_timeout_ms(clock_now_ns(), attempt_due_ns);
	(void) WaitLatchOrSocket(MyLatch, WL_LATCH_SET | WL_EXIT_ON_PM_DEATH | (wait_ms >= 0 ? WL_TIMEOUT : 0) |
							 (source != PGINVALID_SOCKET ? WL_SOCKET_READABLE : 0),
							 source, wait_ms, PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
}

void
pg_leader_http_main(Datum main_arg)
{
	worker_begin(WORKER_HTTP);
	shared_state_serve_clients();
	MemoryContextSwitchTo(AllocSetContextCreate(TopMemoryContext, "pg_leader HTTP request",
												ALLOCSET_DEFAULT_SIZES));
	node_status_observe_settings();
	quiet_until_ns = clock_now_ns() + EARLY_NS;
	while (!ShutdownRequestPending)
	{
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
			node_status_observe_settings();
			attempt_due_ns = 0;
			if (server_socket() != PGINVALID_SOCKET && configure())
				report_success();
		}
		if (server_socket() == PGINVALID_SOCKET)
			try_to_listen();
		else
			server_run();
		MemoryContextReset(CurrentMemoryContext);
		wait_for_work();
	}
	resolver_stop();

	/*
	 * Exit with status 1, because the postmaster would not restart a worker
	 * that exits with 0.
	 */
	proc_exit(1);
}
