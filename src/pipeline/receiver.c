/*-------------------------------------------------------------------------
 *
 * receiver.c
 *		Receives datagrams from the network, checks them, and passes the valid
 *		ones to the ticker.
 *
 * Runs in the receiver worker only.  Takes SharedState.lock to copy new
 * addresses or to judge a member list, and otherwise waits only for the
 * network and its latch; a message that finds the inbox full is dropped and
 * counted.  Therefore it also keeps the watch of failover/server/dismissal.c,
 * which has to work when a disk hangs.
 *
 * Every message passes the same checks, in this order: header, source address,
 * tag and ranges (wire.h), cluster ID, session, socket and sequence number
 * (session.h).  A member list (pieces.h) may come from any address, as it is
 * how a node learns of its peers, but waits for a member to confirm it
 * (offers.h).  The values of a report (value_report.h) go straight to shared
 * memory.  No input can make the receiver fail.  drops.c counts and logs what
 * is dropped.
 *
 * The receiver exits if the ticker has gone or the socket no longer works.
 * The launcher then restarts the whole pipeline.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netdb.h>
#include <sys/socket.h>

#include "auth/auth.h"
#include "failover/server/dismissal.h"
#include "failover/server/shutdown.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "miscadmin.h"
#include "net/udp.h"
#include "pgstat.h"
#include "pipeline/drops.h"
#include "pipeline/former_cluster.h"
#include "pipeline/queues.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "process/worker.h"
#include "shared/members.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"
#include "wire/offers.h"
#include "wire/pieces.h"
#include "wire/session.h"
#include "wire/value_report.h"
#include "wire/wire.h"

/* Signals are checked after at most this many datagrams. */
#define BATCH_SIZE			64

/* The receiver exits when more than this many calls of recvfrom() in a row have failed. */
#define MAX_SOCKET_ERRORS	100

/* Random numbers are fetched in batches of this size, since a system call is expensive. */
#define DRAWS				64

/*
 * While two servers contest one node ID, that peer gets a new challenge at
 * most this often.  The interval is below the second after which a node that
 * hears nothing probes again, so that the last server left is accepted within
 * SESSION_CONTEST_ANSWERS seconds.  It is also long enough for a second server
 * to be heard a few times meanwhile.
 */
#define CONTEST_INTERVAL_NS		(800 * CLOCK_NS_PER_MS)

StaticAssertDecl(MEMBER_LIST_MAX_SIZE <= PIECES_MAX_LENGTH, "every member list can be sent");
StaticAssertDecl(VALUE_REPORT_MAX_SIZE <= PIECE_MAX_SIZE, "every report can be received");

#define STATUS_TABLE	(&shared_state->failover.status_table)

static int	udp_socket;
static dsm_segment *segment;
static Queue *inbox;
static Queue *lists;
static PieceTable pieces;
static OfferTable offers;
static uint8 pending_list[MEMBER_LIST_MAX_SIZE];	/* the encoded member list
													 * that awaits
													 * confirmation in
													 * "offers" */
static size_t pending_length;
static RaftMembership membership;	/* the membership as the ticker has
									 * published it */
static WireConfig wire_config;
static uint64 opening_end_ns;	/* see SESSION_OPENING_NS */
static SessionTable sessions;
static ValuesHeard values_heard[RAFT_MAX_NODES];
static KnownAddresses addresses;
static uint64 addresses_changes = 0;
static uint64 contest_ns[RAFT_MAX_NODES];	/* by peer: when a challenge was
											 * last renewed in a contest */

/* Returns a cryptographically strong random number. */
static uint64
draw_number(void)
{
	static uint64 draws[DRAWS];
	static int	left = 0;

	if (left == 0)
	{
		if (!pg_strong_random(draws, sizeof(draws)))
			ereport(ERROR,
					(errcode(ERRCODE_INTERNAL_ERROR),
					 errmsg("could not generate random numbers")));
		left = DRAWS;
	}
	return draws[--left];
}

/*
 * Returns the random number that a sender with that node ID has to echo before its messages are
 * accepted.  While two servers contest the ID, this challenge is renewed now and then.
 */
static uint64
next_challenge(int32 id)
{
	uint64		now_ns = clock_now_ns();

	if (now_ns - contest_ns[id] >= CONTEST_INTERVAL_NS &&
		session_renew_challenge(&sessions, id, draw_number()))
		contest_ns[id] = now_ns;
	return session_challenge(&sessions, id);
}

/*
 * Makes this node send a challenge, a number that has to be echoed, to the node that a dropped
 * message claims to come from.  This is done by queuing a PROBE in that node's name for the Raft
 * core, which answers it.  The sender may already accept this node's messages, and then has no
 * reason to send a PROBE by itself.
 */
static void
send_challenge(const RaftMessage *dropped, uint64 challenge)
{
	RaftMessage probe = session_make_probe(dropped, challenge);

	if (session_admit_stranger(&sessions, &probe, clock_now_ns()) && queues_send(inbox, &probe) == QUEUE_DETACHED)
		proc_exit(0);
}

/* Gives one of two servers with the same node ID the chance to prove that it is the only one left. */
static void
challenge_clone(const RaftMessage *dropped)
{
	uint64		challenge = next_challenge(dropped->from);

	if (session_awaits_proof(&sessions, dropped->from))
		send_challenge(dropped, challenge);
}

static uint64
digest_source(const Datagram *datagram)
{
	return session_digest_source(&datagram->source.address, datagram->source.length);
}

/* Tells the sender whether a believed message comes from a reader of reports.  Any other node reports nothing. */
static void
observe_reader(const RaftMessage *message)
{
	const ValueReport nothing = {.from = message->from};

	if (value_report_observe(&values_heard[message->from], message))
		peer_status_learn_values(STATUS_TABLE, &nothing);
	else if (message->reads_reports)
		pg_atomic_write_u64(&STATUS_TABLE->readers[message->from], message->from_session);
}

/*
 * Runs all checks on a datagram.  Returns WIRE_OK and fills in the message, or returns the reason
 * to drop it.  A PROBE from a sender that has not yet proved to be alive passes, marked as a
 * stranger's.
 */
static WireDrop
check_datagram(const Datagram *datagram, WireHeader *header,
			   RaftMessage *message)
{
	bool		was_contested;
	WireDrop	drop;

	drop = wire_decode_header(&wire_config, datagram->bytes, datagram->length,
							  header);
	if (drop != WIRE_OK)
		return drop;
	if (!peers_same_host(&datagram->source, &addresses.nodes[header->from]))
		return WIRE_DROP_ADDRESS;
	drop = wire_decode_body(&wire_config, datagram->bytes, header, message);
	if (drop != WIRE_OK)
		return drop;
	if (message->cluster_id != membership.cluster_id)
		return WIRE_DROP_FINGERPRINT;

	message->stranger = false;
	message->challenge = 0;
	was_contested = session_is_contested(&sessions, message->from);
	if (clock_now_ns() >= opening_end_ns)
		session_require_proofs(&sessions);
	switch (session_check(&sessions, message, digest_source(datagram), header->sequence, draw_number()))
	{
		case SESSION_ACCEPTED:
			offers_observe_peer(&offers, &membership, message, clock_now_ns());
			observe_reader(message);
			if (was_contested)
				drops_log_end_of_contest(message->from);
			return WIRE_OK;
		case SESSION_STRANGER:
			if (!session_admit_stranger(&sessions, message, clock_now_ns()))
				return was_contested ? WIRE_DROP_CLONE : WIRE_DROP_SESSION;
			message->stranger = true;
			message->challenge = next_challenge(message->from);
			return WIRE_OK;
		case SESSION_UNPROVEN:
			send_challenge(message, next_challenge(message->from));
			return WIRE_DROP_SESSION;
		case SESSION_DROP_SESSION:
			return WIRE_DROP_SESSION;
		case SESSION_DROP_REPLAY:
			return WIRE_DROP_REPLAY;
		case SESSION_DROP_CLONE:
			challenge_clone(message);
			return WIRE_DROP_CLONE;
	}
	return WIRE_DROP_SESSION;
}

/*
 * Must member lists come from a loopback address, and name only such
 * addresses?  That is so without a secret, unless
 * pg_leader.allow_unauthenticated is on.
 */
static bool
needs_loopback(void)
{
	return !auth_enabled() && !guc_allow_unauthenticated;
}

/* Queues an encoded member list for the ticker. */
static WireDrop
hand_over_list(const uint8 *bytes, size_t length, uint64 cluster_id)
{
	QueueResult result = queues_send_list(lists, bytes, length);

	if (result == QUEUE_DETACHED)
		proc_exit(0);

	/*
	 * Datagrams may be dropped until a new list is in force, which is not
	 * worth logging.  Expect that only if the ticker may take the list.  It
	 * never takes another cluster's list if this node has a cluster of its
	 * own.
	 */
	if (cluster_id == membership.cluster_id || membership.count == 0)
		drops_expect_some();
	return result == QUEUE_FULL ? WIRE_DROP_QUEUE_FULL : WIRE_OK;
}

/*
 * Is this piece of a member list the answer of a node of version 0.4 to a list that this node has
 * offered?  Later versions mark an answer by echoing the offer's token, but 0.4 sends no tokens.
 * Its answers, and nothing else, are sent from its listening socket, which has a member's address
 * and port.
 */
static bool
is_answer_without_token(const Datagram *datagram, const WireHeader *header, const Piece *piece)
{
	const PeerAddress *member = &addresses.nodes[header->from];

	return piece->token == 0 && peers_same_host(&datagram->source, member) &&
		peers_port(&datagram->source) == peers_port(member);
}

/*
 * Judges the member list that this piece has completed: passes it to the election worker (ticker),
 * holds it until a member confirms it, or ignores it.
 */
static WireDrop
judge_list(const Datagram *datagram, const WireHeader *header, const Piece *piece, const uint8 *bytes)
{
	static MemberList list;
	size_t		length = piece->length;
	OfferVerdict verdict;

	if (!member_list_decode(bytes, length, &list))
		return WIRE_DROP_MALFORMED;
	for (int i = 0; i < list.membership.count && needs_loopback(); i++)
	{
		if (list.membership.members[i].role != RAFT_NODE_NONE && !peers_is_loopback(&list.addresses[i]))
			return WIRE_DROP_TAG;
	}
	verdict = offers_judge(&offers, &membership, &list.membership, piece->token, digest_source(datagram),
						   clock_now_ns(), draw_number());
	queues_set_offer_token(segment, offers_token(&offers));
	switch (verdict)
	{
		case OFFER_TAKEN:
			return hand_over_list(bytes, length, list.membership.cluster_id);
		case OFFER_PENDING:
			memcpy(pending_list, bytes, length);
			pending_length = length;
			if (is_answer_without_token(datagram, header, piece))
				return hand_over_list(bytes, length, list.membership.cluster_id);
			break;
		case OFFER_ECHOED:
			pg_atomic_write_u32(&shared_state->departed_peer, 1 + header->from);
			worker_wake(WORKER_TICKER);
			break;
		case OFFER_IGNORED:
			break;
	}
	return WIRE_OK;
}

/*
 * Logs that an offered member list stays unconfirmed, as its sender has not shown that it is a real
 * member rather than a copy.  Nothing is logged at first, since even a genuine list can be
 * unconfirmed for some seconds; see rule 3 of offers.h.
 */
static void
report_unconfirmed(const Datagram *datagram, const RaftMessage *message, uint64 now_ns)
{
	static LogLimit limit;
	static uint64 first_ns;
	static uint64 last_ns;
	uint64		suppressed;
	char		text[NI_MAXHOST];

	if (last_ns == 0 || now_ns - last_ns > RAFT_LISTENING_NS)
		first_ns = now_ns;
	last_ns = now_ns;
	if (now_ns - first_ns > 2 * RAFT_LISTENING_NS && worker_may_log(&limit, now_ns, &suppressed))
		ereport(LOG,
				(errmsg("ignoring the membership that a server at \"%s\" offers as node %d",
						peers_format_address(&datagram->source, text, sizeof(text)), message->from),
				 errdetail("That server does not receive this node's messages, so it may be a copy of a node."),
				 errhint("If the other nodes were all replaced while this one was away, "
						 "remove it from the cluster, and let it join again.")));
}

/*
 * Passes the offered member list that awaits confirmation to the election worker, if this datagram
 * confirms it, which one from any address may do.  Otherwise asks its sender, if necessary, to echo
 * a random number.  "is_accepted" says that the message has passed all checks, and that its sender
 * has proved to be alive.
 */
static void
confirm_list(const Datagram *datagram, bool is_accepted)
{
	static PublishedState published;
	uint64		now_ns = clock_now_ns();
	uint64		source = digest_source(datagram);
	uint64		challenge;
	WireHeader	header;
	RaftMessage message;

	if (wire_decode_header(&wire_config, datagram->bytes, datagram->length, &header) != WIRE_OK ||
		(needs_loopback() && !peers_on_loopback(&datagram->source)) ||
		wire_decode_body(&wire_config, datagram->bytes, &header, &message) != WIRE_OK ||
		message.cluster_id != membership.cluster_id ||
		membership_compare_stamps(&message.stamp, &membership.stamp) <= 0)
		return;
	if (!shared_state_read(&published))
		return;

	/*
	 * A full queue can be ignored here, since the peer will offer the list
	 * again.
	 */
	if (offers_confirm(&offers, &membership, &published.raft, &message, is_accepted, source, now_ns))
	{
		(void) hand_over_list(pending_list, pending_length, membership.cluster_id);
		return;
	}
	if (is_accepted)
		return;
	report_unconfirmed(datagram, &message, now_ns);

	/*
	 * A sender on the host that the membership has for this node ID gets its
	 * challenge from check_datagram() instead.
	 */
	if (!peers_same_host(&datagram->source, &addresses.nodes[message.from]) &&
		(challenge = offers_challenge(&offers, &message, source, now_ns, draw_number())) != 0)
		send_challenge(&message, challenge);
}

/*
 * Handles a datagram that carries a piece of a member list, and judges the
 * list once it is complete.
 */
static void
handle_piece(const Datagram *datagram)
{
	WireHeader	header;
	Piece		piece;
	const uint8 *bytes;
	WireDrop	drop = pieces_decode(&wire_config, datagram->bytes, datagram->length, &header, &piece);

	if (!needs_loopback() || peers_on_loopback(&datagram->source))
		former_cluster_answer(&wire_config, udp_socket, &datagram->source, datagram->bytes, datagram->length);
	if (drop == WIRE_OK && needs_loopback() && !peers_on_loopback(&datagram->source))
		drop = WIRE_DROP_TAG;
	if (drop == WIRE_OK && (bytes = pieces_add(&pieces, &piece)) != NULL)
		drop = judge_list(datagram, &header, &piece, bytes);
	if (drop != WIRE_OK)
		drops_count(drop, datagram, &header);
}

/* Runs all checks on a report.  Returns WIRE_OK and fills in the report, or returns the reason to drop it. */
static WireDrop
check_report(const Datagram *datagram, WireHeader *header, ValueReport *report)
{
	WireDrop	drop = value_report_decode(&wire_config, datagram->bytes, datagram->length, header, report);
	SessionResult result;

	if (drop != WIRE_OK)
		return drop;
	if (!peers_same_host(&datagram->source, &addresses.nodes[report->from]))
		return WIRE_DROP_ADDRESS;
	result = session_check_report(&sessions, report, digest_source(datagram));
	return result == SESSION_ACCEPTED ? WIRE_OK : result == SESSION_DROP_REPLAY ? WIRE_DROP_REPLAY : WIRE_DROP_SESSION;
}

/*
 * Takes the values of a report, or counts it as dropped.  One of a session that is not accepted is ignored instead.
 * Its sender cannot know that, and the message before it was either a stranger's PROBE, or has been counted.
 */
static void
handle_report(const Datagram *datagram)
{
	WireHeader	header;
	ValueReport report;
	WireDrop	drop = check_report(datagram, &header, &report);

	if (drop == WIRE_DROP_SESSION)
		return;
	if (drop != WIRE_OK)
		drops_count(drop, datagram, &header);
	else if (value_report_take(&values_heard[report.from], &report))
	{
		pg_atomic_write_u64(&STATUS_TABLE->readers[report.from], report.from_session);
		peer_status_learn_values(STATUS_TABLE, &report);
	}
}

/*
 * Checks a datagram that carries a message, and queues it for the election worker (ticker), or
 * counts it as dropped.
 */
static void
handle_message(const Datagram *datagram)
{
	ReceiverCounters *counters = &shared_state->receiver;
	WireHeader	header;
	RaftMessage message;
	WireDrop	drop;

	drop = check_datagram(datagram, &header, &message);

	/*
	 * First see whether this message confirms an offered member list, as the
	 * election worker has to get the list before the message that follows it.
	 */
	if (offers_is_holding(&offers, &membership))
		confirm_list(datagram, drop == WIRE_OK && !message.stranger);
	if (drop == WIRE_OK)
	{
		switch (queues_send(inbox, &message))
		{
			case QUEUE_FULL:
				drop = WIRE_DROP_QUEUE_FULL;
				break;
			case QUEUE_DETACHED:
				proc_exit(0);
			default:
				break;
		}
	}

	if (drop != WIRE_OK)
	{
		drops_count(drop, datagram, &header);
		return;
	}
	pg_atomic_fetch_add_u64(&counters->by_type[message.type], 1);
	pg_atomic_fetch_add_u64(&counters->by_peer[message.from], 1);
	counters_raise(&counters->inbox_max, queues_depth(inbox));
	if (!message.stranger &&
		pg_atomic_read_u32(&counters->peer_drop[header.from]) != WIRE_OK)
		pg_atomic_write_u32(&counters->peer_drop[header.from], WIRE_OK);
}

/* Receives one datagram without blocking.  Returns false if there is none. */
static bool
receive_datagram(Datagram *datagram)
{
	static int	errors = 0;
	ssize_t		length;

	datagram->source.length = sizeof(datagram->source.address);
	length = recvfrom(udp_socket, datagram->bytes, sizeof(datagram->bytes),
					  MSG_DONTWAIT,
					  (struct sockaddr *) &datagram->source.address,
					  &datagram->source.length);
	if (length >= 0)
	{
		errors = 0;
		datagram->length = length;
		return true;
	}
	if (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)
		return false;

	/*
	 * Tolerate occasional errors.  They may be the network's reports on
	 * datagrams that were sent earlier, or a transient shortage of memory.
	 */
	if (++errors > MAX_SOCKET_ERRORS)
		ereport(ERROR,
				(errcode_for_socket_access(),
				 errmsg("could not receive datagrams: %m")));
	return false;
}

/*
 * Adopts the published membership if it has changed, and forgets what was
 * known about node IDs whose address has changed.
 */
static void
follow_members(void)
{
	const RaftMembership *current = &members_current()->membership;

	if (current->cluster_id == membership.cluster_id && current->count == membership.count &&
		membership_compare_stamps(&current->stamp, &membership.stamp) == 0)
		return;
	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		if (current->members[i].address == membership.members[i].address)
			continue;
		session_forget_former(&sessions, i);
		pg_atomic_write_u32(&shared_state->receiver.peer_drop[i], WIRE_OK);
	}
	membership = *current;
	wire_config.cluster_id = membership_is_stored(&membership) ? membership.cluster_id : 0;
}

static void
receive_batch(void)
{
	Datagram	datagram;

	for (int i = 0; i < BATCH_SIZE && receive_datagram(&datagram); i++)
	{
		/*
		 * Refresh membership and addresses for each datagram, since it may be
		 * the answer to a message that was sent just after a change.
		 */
		follow_members();
		(void) shared_state_read_addresses(&addresses_changes, &addresses);

		pg_atomic_fetch_add_u64(&shared_state->receiver.datagrams, 1);
		if (pieces_recognize(datagram.bytes, datagram.length))
			handle_piece(&datagram);
		else if (value_report_recognize(datagram.bytes, datagram.length))
			handle_report(&datagram);
		else
			handle_message(&datagram);
	}
}

static WaitEventSet *
create_wait_set(void)
{
	WaitEventSet *set = compat_create_wait_event_set(3);

	AddWaitEventToSet(set, WL_LATCH_SET, PGINVALID_SOCKET, MyLatch, NULL);
	AddWaitEventToSet(set, WL_EXIT_ON_PM_DEATH, PGINVALID_SOCKET, NULL, NULL);
	AddWaitEventToSet(set, WL_SOCKET_READABLE, udp_socket, NULL, NULL);
	return set;
}

static void
set_up(void)
{
	worker_set_up_wire(&wire_config);
	drops_begin(&membership, &addresses, &wire_config);
	if (!session_table_init(&sessions, queues_session(segment),
							RAFT_MAX_NODES, draw_number()))
		elog(ERROR, "could not set up table of sessions");
	opening_end_ns = clock_now_ns() + SESSION_OPENING_NS;
	offers_init(&offers, guc_node_id, queues_session(segment), clock_now_ns());
	queues_set_offer_token(segment, offers_token(&offers));

	inbox = queues_attach_writer(segment, QUEUE_INBOX);
	lists = queues_attach_writer(segment, QUEUE_LISTS);
	membership = members_current()->membership;
	wire_config.cluster_id = membership_is_stored(&membership) ? membership.cluster_id : 0;
	(void) shared_state_read_addresses(&addresses_changes, &addresses);
	udp_socket = udp_open(&addresses.listen, peers_port(&addresses.listen));
	queues_begin_hearing(segment);
}

/* Main function of the receiver.  The argument is the handle of the segment with the queues. */
void
pg_leader_receiver_main(Datum main_arg)
{
	WaitEventSet *set;

	worker_begin(WORKER_RECEIVER);
	if (guc_failover)
		dismissal_watch();
	segment = queues_attach(DatumGetUInt32(main_arg));
	set_up();
	set = create_wait_set();

	while (!ShutdownRequestPending || !shutdown_may_exit())
	{
		WaitEvent	event;

		(void) WaitEventSetWait(set, -1, &event, 1, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);

		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
			auth_reload(guc_secret_file, LOG);
			if (!auth_enabled() && guc_secret_file[0] != '\0')
				ereport(LOG,
						(errmsg("pg_leader.secret_file takes effect only after a restart"),
						 errdetail("This server has started without a secret.")));
		}
		if (queues_flush(inbox) == QUEUE_DETACHED || queues_flush(lists) == QUEUE_DETACHED)
			proc_exit(0);
		receive_batch();
	}
	proc_exit(0);
}
