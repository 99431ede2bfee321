/*-------------------------------------------------------------------------
 *
 * sender.c
 *		Puts the ticker's messages on the network, and sends the node's exit
 *		resignation.
 *
 * Runs in the sender worker only.  Takes SharedState.lock to copy new addresses.
 *
 * Its last act, however it ends, is exit_resignation.h's; nothing is sent after it.
 *
 * Failures that pass are not fatal: to the rules of the election, a message was
 * lost.  But if the socket itself does not work any more this process ends, and
 * with it the pipeline; the launcher restarts them all.  Nothing here delays the
 * end of the server.
 *
 * What the first messages of a new session ask for would find no hearing while
 * the receiver has no socket, and be asked for again a second later.  So until
 * then nothing is sent.  Likewise the first messages between a new node and its
 * peers come before the launcher has their addresses, and wait for these.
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

/* Signals and postmaster are looked at after at most this many messages. */
#define BATCH_SIZE		64

/* While nothing can be sent, look at most this often whose fault it is. */
#define SOCKET_CHECK_NS	CLOCK_NS_PER_S

/* A PROBE measures the round trip, so one that has waited longer is given up. */
#define PROBE_WAIT_NS	(100 * CLOCK_NS_PER_MS)

/* What waits for a peer's address. */
typedef struct Postponed
{
	bool		has_list;
	uint64		probe_ns;		/* 0: no PROBE */
	RaftMessage probe;
} Postponed;

static Postponed postponed[RAFT_MAX_NODES];
static int	udp_socket = -1;
static PeerAddress source;		/* to which that is bound */
static dsm_segment *segment;
static Queue *outbox;
static WireConfig wire_config;
static KnownAddresses addresses;
static uint64 addresses_changes = 0;
static uint64 sequences[RAFT_MAX_NODES];	/* last one used or left free */
static LogLimit send_limit;
static LogLimit encode_limit;

static ExitResignation exit_resignation;

/* Async-signal-safe.  If it fails, errno says why. */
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

/* Async-signal-safe. */
static void
send_exit_resignation(void)
{
	int			count = exit_resignation_send(&exit_resignation, send_datagram, NULL);

	pg_atomic_fetch_add_u64(&shared_state->sender.exit_resignation, count);
}

/* Leave them to the postmaster, which sends them when the standbys have all. */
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

/* Whatever ends this process: its neighbours may have ended before it. */
static void
send_at_exit(int code, Datum argument)
{
	if (shutdown_has_closed())
		leave_exit_resignation();
	else
		send_exit_resignation();
}

/*
 * An orderly end: resign here, as the loop may be busy for a while.  But a primary
 * goes on leading until it has closed.
 */
static void
handle_sigterm(SIGNAL_ARGS)
{
	int			saved_errno = errno;

	if (!shutdown_is_deferred())
		send_exit_resignation();
	errno = saved_errno;
	SignalHandlerForShutdownRequest(postgres_signal_arg);
}

/* Immediate shutdown or crash restart: as every process of the server does. */
static void
handle_sigquit(SIGNAL_ARGS)
{
	send_exit_resignation();
	_exit(2);
}

/*
 * All processes of the server wake up together when the postmaster has died, and
 * between two steps of this one others may run.  So it resigns before it looks.
 */
static bool
handle_postmaster_death(int signal_number)
{
	if (getppid() != PostmasterPid)
		send_exit_resignation();
	return true;
}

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
 * Do network, firewall or memory refuse it for now?  Then a new socket would do
 * no better.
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
 * After a failure that does not look like passing: end if a new socket with the
 * same address has a way to the peer, and this one still fails.  If the address
 * is not this host's any more, say, a new one would not help.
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

/* A fault of this node's own, or memory is short: it costs this message. */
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

/* If this fails, so does the message that follows, which is reported. */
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

static bool
can_reach(int32 to)
{
	return udp_socket >= 0 && addresses.nodes[to].length > 0;
}

/* Its name is not resolved yet; the launcher tells if it cannot be. */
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
}

/*
 * Peers know this node by its address in the cluster.  Where that is not this
 * host's own, because it is translated on the way, they see it all the same when
 * datagrams come from where it leads to.  If the node has moved, they still accept
 * its member lists.  A node that knows no cluster has nothing to say, and no socket.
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

	/* A signal handler may send at any moment. */
	pg_compiler_barrier();
	if (former >= 0)
		close(former);
}

static void
follow_addresses(void)
{
	PeerAddress own = addresses.nodes[guc_node_id];

	if (!shared_state_read_addresses(&addresses_changes, &addresses))
		return;
	if (!peers_same_host(&own, &addresses.nodes[guc_node_id]))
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

/* Send what is in the outbox; true: there may be more. */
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
