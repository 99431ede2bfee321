/*-------------------------------------------------------------------------
 *
 * sender.c
 *		Sends the ticker's messages to the network, and the node's resignation
 *		when it exits.
 *
 * Runs in the sender worker only.  Takes SharedState.lock to copy new
 * addresses.
 *
 * However the sender exits, its last act is the resignation of
 * exit_resignation.h; nothing is sent after that.
 *
 * Transient failures are not fatal: to the election rules, a message was lost.
 * But if the socket itself no longer works, this process exits, and the
 * launcher restarts the whole pipeline.  Nothing here delays the server's
 * shutdown.
 *
 * Nothing is sent until the receiver has its socket, because the answers to a
 * new session's first messages would be lost, and be asked for again only a
 * second later.  Likewise, the first messages between a new node and its peers
 * come before the launcher has resolved their addresses, and wait for that.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netdb.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "auth/auth.h"
#include "failover/server/shutdown.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/signal_hook.h"
#include "miscadmin.h"
#include "net/udp.h"
#include "pgstat.h"
#include "pipeline/exit_resignation.h"
#include "pipeline/queues.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "process/worker.h"
#include "shared/members.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/pmsignal.h"
#include "utils/guc.h"
#include "utils/wait_event.h"
#include "wire/pieces.h"
#include "wire/value_report.h"

/* Signals and the postmaster's death are checked after at most this many messages. */
#define BATCH_SIZE		64

/* While sending fails, check at most this often whether the socket is at fault. */
#define SOCKET_CHECK_NS	CLOCK_NS_PER_S

/*
 * A postponed PROBE is discarded after this time, since it would falsify the
 * round trip that it measures.
 */
#define PROBE_WAIT_NS	(100 * CLOCK_NS_PER_MS)

/* What is to be sent to a peer once its address is known. */
typedef struct Postponed
{
	bool		has_list;
	uint64		probe_ns;		/* when the PROBE was postponed; 0: there is
								 * none */
	RaftMessage probe;
} Postponed;

static Postponed postponed[RAFT_MAX_NODES];
static int	udp_socket = -1;
static PeerAddress source;		/* the address to which udp_socket is bound */
static dsm_segment *segment;
static Queue *outbox;
static WireConfig wire_config;
static KnownAddresses addresses;
static uint64 addresses_changes = 0;
static uint64 sequences[RAFT_MAX_NODES];	/* by peer: last sequence number
											 * used or reserved */
static LogLimit send_limit;
static LogLimit encode_limit;

static ExitResignation exit_resignation;

/*
 * Sends one datagram without blocking.  Returns false, with errno set, if that
 * fails.  Async-signal-safe.
 */
static bool
send_bytes(const PeerAddress *to, const uint8_t *datagram, size_t length)
{
	return sendto(udp_socket, datagram, length,
				  MSG_DONTWAIT | MSG_NOSIGNAL,
				  (const struct sockaddr *) &to->address, to->length) >= 0;
}

static bool
send_datagram(void *context, const PeerAddress *to, const uint8_t *datagram)
{
	return send_bytes(to, datagram, wire_length(datagram));
}

/*
 * Revokes the lease, and sends each peer the resignation that was prepared with its last heartbeat.
 * Async-signal-safe.
 */
static void
send_exit_resignation(void)
{
	int			count = exit_resignation_send(&exit_resignation, send_datagram, NULL);

	pg_atomic_fetch_add_u64(&shared_state->sender.exit_resignation, count);
}

/*
 * Leaves a resignation to the postmaster instead of sending it.  The
 * postmaster sends it when the standbys have received all WAL.
 */
static bool
leave_datagram(void *context, const PeerAddress *to, const uint8_t *datagram)
{
	shutdown_notice_add(to, datagram);
	return true;
}

static void
leave_exit_resignation(void)
{
	shutdown_notice_begin(&source);
	(void) exit_resignation_send(&exit_resignation, leave_datagram, NULL);
}

/*
 * Exit callback: sends the resignations, or leaves them to the postmaster if this is a primary that
 * is shutting down and has written its data.  This covers every exit, including one caused by
 * another worker's.
 */
static void
send_at_exit(int code, Datum argument)
{
	if (shutdown_has_closed())
		leave_exit_resignation();
	else
		send_exit_resignation();
}

/*
 * SIGTERM handler.  Resigns right here, since the main loop may be busy for a
 * while.  A primary does not: it goes on leading until its sessions have ended
 * and its data is written.
 */
static void
handle_sigterm(SIGNAL_ARGS)
{
	int			saved_errno = errno;

	if (!shutdown_is_deferred())
		send_exit_resignation();
	errno = saved_errno;
	SignalHandlerForShutdownRequest(COMPAT_SIGNAL_ARGUMENTS);
}

/*
 * SIGQUIT handler, for an immediate shutdown or a crash restart.  Resigns, and
 * exits at once as every server process does.
 */
static void
handle_sigquit(SIGNAL_ARGS)
{
	send_exit_resignation();
	_exit(2);
}

/*
 * Runs first in the handler of the signal that reports the postmaster's death.
 * It resigns right here, rather than after the main loop has noticed: all
 * server processes wake up together, and others may run between any two steps
 * of this one.
 */
static bool
handle_postmaster_death(int signal_number)
{
	if (getppid() != PostmasterPid)
		send_exit_resignation();
	return true;
}

/* Counts a datagram that could not be sent, and logs that at a limited rate. */
static void
report_failure(int32 to, int send_errno)
{
	uint64		suppressed;
	char		text[NI_MAXHOST];

	pg_atomic_fetch_add_u64(&shared_state->sender.errors, 1);
	if (!worker_may_log(&send_limit, clock_now_ns(), &suppressed))
		return;
	peers_format_address(&addresses.nodes[to], text, sizeof(text));
	errno = send_errno;
	ereport(LOG,
			(errcode_for_socket_access(),
			 errmsg("could not send a datagram to node %d at \"%s\": %m",
					to, text),
			 suppressed == 0 ? 0 :
			 errdetail("Since the last such message, %llu more could not be sent.",
					   (unsigned long long) suppressed)));
}

/*
 * Is this a transient error of the network, a firewall or memory?  Then a new
 * socket would do no better.
 */
static bool
is_transient(int error)
{
	switch (error)
	{
		case EAGAIN:
#if EWOULDBLOCK != EAGAIN
		case EWOULDBLOCK:
#endif
		case EINTR:
		case ENOBUFS:
		case ENOMEM:
		case EPERM:
		case EACCES:
		case ENETDOWN:
		case ENETUNREACH:
		case EHOSTDOWN:
		case EHOSTUNREACH:
		case ECONNREFUSED:
			return true;
	}
	return false;
}

/*
 * After a failure that does not look transient, raises an error, which restarts the election
 * workers, if a new socket would help.  That is so if a new socket with the same address can reach
 * the peer while this one still fails.  It would not help if, say, the address no longer belongs to
 * this host.
 */
static void
check_socket(const PeerAddress *to, const uint8_t *datagram)
{
	static uint64 checked_ns = 0;
	uint64		now_ns = clock_now_ns();

	if (checked_ns != 0 && now_ns - checked_ns < SOCKET_CHECK_NS)
		return;
	checked_ns = now_ns;
	if (udp_has_way(&source, to) && !exit_resignation.is_sent &&
		!send_datagram(NULL, to, datagram) && !is_transient(errno))
		ereport(ERROR,
				(errcode_for_socket_access(),
				 errmsg("could not send datagrams: %m"),
				 errdetail("All workers of pg_leader restart to open a new socket.")));
}

/*
 * Counts and logs a message that could not be encoded, because of a bug or a
 * shortage of memory.  Only that message is lost.
 */
static void
report_unencodable(const RaftMessage *message)
{
	uint64		suppressed;

	pg_atomic_fetch_add_u64(&shared_state->sender.errors, 1);
	if (worker_may_log(&encode_limit, clock_now_ns(), &suppressed))
		elog(LOG, "pg_leader could not encode a \"%s\" for node %d",
			 raft_message_type_name(message->type), message->to);
}

static void
count_sent(const RaftMessage *message)
{
	SenderCounters *counters = &shared_state->sender;

	pg_atomic_fetch_add_u64(&counters->datagrams, 1);
	pg_atomic_fetch_add_u64(&counters->by_type[message->type], 1);
	pg_atomic_fetch_add_u64(&counters->by_peer[message->to], 1);
}

/*
 * Sends the stored member list to a peer, in pieces.  A failure is not logged
 * here, since the message that follows will fail too, and is logged.
 */
static void
send_member_list(int32 to)
{
	static uint8 bytes[MEMBER_LIST_MAX_SIZE];
	const MemberList *list = members_current();
	size_t		length;

	if (!membership_is_stored(&list->membership))
		return;
	length = member_list_encode(list, bytes);
	wire_config.piece_token = queues_offer_token(segment);
	for (int i = 0; i < pieces_count(length) && !exit_resignation.is_sent; i++)
	{
		uint8_t		datagram[PIECE_MAX_SIZE];
		size_t		size = pieces_encode(&wire_config, to, bytes, length, i, datagram);

		if (size != 0 && send_bytes(&addresses.nodes[to], datagram, size))
			pg_atomic_fetch_add_u64(&shared_state->sender.datagrams, 1);
		else
			pg_atomic_fetch_add_u64(&shared_state->sender.errors, 1);
	}
}

/*
 * Sends this node's report after a message, if one is due.  Only the members of a replicated database have something
 * to report.  A failure is not logged, since the next message will fail too.
 */
static void
send_report(const RaftMessage *message)
{
	static ValuesSent sent[RAFT_MAX_NODES];
	PeerStatusTable *table = &shared_state->failover.status_table;
	int32		to = message->to;
	ValueReport report = {
		.from = message->from,.to = to,.from_session = message->from_session,.to_session = message->to_session
	};
	uint8_t		datagram[VALUE_REPORT_MAX_SIZE];
	size_t		size;

	if (!(guc_failover || guc_witness) || exit_resignation.is_sent)
		return;
	peer_status_tell_values(table, &report, auth_enabled(), pg_atomic_read_u32(&shared_state->stale_checks) != 0);
	if (!value_report_is_due(&sent[to], &report, pg_atomic_read_u64(&table->readers[to]), clock_now_ns()))
		return;
	report.sequence = ++sequences[to];
	size = value_report_encode(&wire_config, &report, datagram);
	if (size != 0 && send_bytes(&addresses.nodes[to], datagram, size))
		pg_atomic_fetch_add_u64(&shared_state->sender.datagrams, 1);
	else
		pg_atomic_fetch_add_u64(&shared_state->sender.errors, 1);
}

static bool
can_reach(int32 to)
{
	return udp_socket >= 0 && addresses.nodes[to].length > 0;
}

/*
 * Handles a message for a peer whose host name is not resolved yet.  An offer
 * of the member list, and the latest PROBE of a stored membership, are kept
 * until it is; anything else is dropped.  The launcher logs a name that cannot
 * be resolved.
 */
static void
postpone(const RaftMessage *message)
{
	Postponed  *place = &postponed[message->to];
	bool		keeps_probe = message->type == RAFT_MESSAGE_PROBE && message->stamp.version != 0;

	if (!keeps_probe || place->probe_ns != 0)
		pg_atomic_fetch_add_u64(&shared_state->sender.errors, 1);
	place->has_list |= message->offers_membership;
	if (keeps_probe)
	{
		place->probe = *message;
		place->probe.offers_membership = false;
		place->probe_ns = clock_now_ns();
	}
}

/*
 * Encodes and sends a message, after the member list if the message is flagged to offer that.  For
 * a heartbeat, also prepares the resignation to be sent at exit.
 */
static void
send_message(const RaftMessage *message)
{
	int32		to = message->to;
	uint8_t		datagram[WIRE_MAX_SIZE];

	if (to < 0 || to >= RAFT_MAX_NODES ||
		!wire_encode(&wire_config, message, ++sequences[to], datagram))
	{
		report_unencodable(message);
		return;
	}

	if (!can_reach(to))
	{
		postpone(message);
		return;
	}

	if (message->offers_membership)
		send_member_list(to);
	if (exit_resignation.is_sent)
		return;
	if (send_datagram(NULL, &addresses.nodes[to], datagram))
		count_sent(message);
	else
	{
		int			send_errno = errno;

		report_failure(to, send_errno);
		if (!is_transient(send_errno))
			check_socket(&addresses.nodes[to], datagram);
	}

	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		exit_resignation_prepare(&exit_resignation, &wire_config, message, ++sequences[to],
								 &addresses.nodes[to]);
	send_report(message);
}

/*
 * Opens the socket for sending, in place of any previous one.
 *
 * The socket is bound to this node's address in the membership, since peers
 * know the node by that address.  If this host does not have that address,
 * because of address translation, the listening address is used, and the peers
 * still see the right one.  If the node has moved, they still accept its
 * member lists.  A node that knows no cluster has nothing to send, and gets no
 * socket.
 */
static void
open_socket(void)
{
	PeerAddress wanted = addresses.nodes[guc_node_id];
	int			former = udp_socket;

	if (wanted.length == 0)
		return;
	if ((guc_listen_addresses[0] != '\0' || guc_port != 0) && !udp_can_open(&wanted, 0))
		wanted = addresses.listen;
	udp_socket = udp_open(&wanted, 0);
	source = wanted;

	/*
	 * Switch to the new socket before closing the old one, since a signal
	 * handler may send at any moment.
	 */
	pg_compiler_barrier();
	if (former >= 0)
		close(former);
}

/*
 * Adopts newly published addresses: reopens the socket if this node's own has
 * changed or could not be used so far, and sends what was postponed.
 */
static void
follow_addresses(void)
{
	PeerAddress own = addresses.nodes[guc_node_id];

	if (!shared_state_read_addresses(&addresses_changes, &addresses))
		return;
	if (!peers_same_host(&own, &addresses.nodes[guc_node_id]) ||
		(guc_port != 0 && !peers_same_host(&source, &own)))
		open_socket();

	for (int32 to = 0; to < RAFT_MAX_NODES; to++)
	{
		Postponed  *place = &postponed[to];

		if (!can_reach(to))
			continue;
		if (place->has_list)
			send_member_list(to);
		if (place->probe_ns != 0 && clock_now_ns() - place->probe_ns < PROBE_WAIT_NS)
			send_message(&place->probe);
		place->has_list = false;
		place->probe_ns = 0;
	}
}

/*
 * Sends a batch of messages from the queue that the election worker fills.  Returns true if more
 * may be waiting.
 */
static bool
drain_outbox(void)
{
	follow_addresses();
	for (int i = 0; i < BATCH_SIZE && !exit_resignation.is_sent; i++)
	{
		RaftMessage message;

		switch (queues_receive(outbox, &message))
		{
			case QUEUE_OK:
				send_message(&message);
				break;
			case QUEUE_DETACHED:
				proc_exit(0);
			default:
				return false;
		}
	}
	return true;
}

static void
set_up(void)
{
	worker_set_up_wire(&wire_config);
	outbox = queues_attach_reader(segment, QUEUE_OUTBOX);
	follow_addresses();
}

/* Main function of the sender.  The argument is the handle of the segment with the queues. */
void
pg_leader_sender_main(Datum main_arg)
{
	bool		is_hearing = false;

	worker_begin(WORKER_SENDER);
	exit_resignation_begin(&exit_resignation, &shared_state->lease);
	before_shmem_exit(send_at_exit, (Datum) 0);
	pqsignal(SIGTERM, handle_sigterm);
	pqsignal(SIGQUIT, handle_sigquit);
	signal_hook_filter_postmaster_death(handle_postmaster_death);
	segment = queues_attach(DatumGetUInt32(main_arg));
	set_up();

	while (!ShutdownRequestPending || !shutdown_may_exit())
	{
		int			events = WL_LATCH_SET | WL_POSTMASTER_DEATH;
		bool		is_more;

		if (!is_hearing)
			is_hearing = queues_is_hearing(segment);
		is_more = is_hearing && drain_outbox();
		if (is_more)
			events |= WL_TIMEOUT;
		events = WaitLatch(MyLatch, events, is_more ? 0 : -1,
						   PG_WAIT_EXTENSION);
		if (events & WL_POSTMASTER_DEATH)
			proc_exit(1);
		ResetLatch(MyLatch);

		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
			auth_reload(guc_secret_file, DEBUG1);
		}
	}
	proc_exit(0);
}
