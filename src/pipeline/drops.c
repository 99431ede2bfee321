/*-------------------------------------------------------------------------
 *
 * drops.c
 *		Counts the datagrams that the receiver drops, and explains them in the server log.
 *
 * Runs in the receiver worker only, and takes no locks.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netdb.h>

#include "auth/auth.h"
#include "common/ip.h"
#include "common/udp_probe.h"
#include "guc_values.h"
#include "pipeline/drops.h"
#include "port/clock.h"
#include "process/worker.h"
#include "shared/shared_state.h"
#include "utils/guc.h"
#include "wire/pieces.h"
#include "wire/value_report.h"
#include "wire/wire.h"

StaticAssertDecl(UDP_MESSAGE_1_SIZE == WIRE_DATAGRAM_SIZE && UDP_MESSAGE_2_SIZE == WIRE_MAX_SIZE,
				 "pg_leaderctl knows the sizes of the messages");

/*
 * A member list is followed by a message, which may be dropped until the list
 * is stored and its host names are resolved.  For this long after a list, such
 * drops are not worth logging.
 */
#define LIST_GRACE_NS			(2 * CLOCK_NS_PER_S)

/* For how long the address of a signed datagram is kept.  A peer sends about once a second. */
#define SOURCE_VALID_NS			(3 * CLOCK_NS_PER_S)

/* What the receiver checks the datagrams against; see drops_begin(). */
static const RaftMembership *membership;
static const KnownAddresses *addresses;
static const WireConfig *wire_config;

static uint64 quiet_until_ns;	/* see LIST_GRACE_NS */
static LogLimit drop_limits[WIRE_DROP_REASONS];
static LogLimit catching_up_limit;
static LogLimit clone_limits[RAFT_MAX_NODES];

void
drops_begin(const RaftMembership *own_membership, const KnownAddresses *own_addresses, const WireConfig *own_config)
{
	membership = own_membership;
	addresses = own_addresses;
	wire_config = own_config;
}

void
drops_expect_some(void)
{
	quiet_until_ns = clock_now_ns() + LIST_GRACE_NS;
}

static bool
is_report(const Datagram *datagram)
{
	return value_report_recognize(datagram->bytes, datagram->length);
}

/*
 * Returns the peer to which a dropped datagram is attributed, or RAFT_NO_NODE.
 * That is the node that it claims to come from, if the source address agrees,
 * so that a false claim cannot put the blame on a peer.  If it names no
 * sender, it is the only node with that address.
 */
static int32
find_suspect(const Datagram *datagram, const WireHeader *header)
{
	int32		suspect = RAFT_NO_NODE;

	if (header->from != RAFT_NO_NODE)
		return peers_same_host(&datagram->source, &addresses->nodes[header->from]) ?
			header->from : RAFT_NO_NODE;

	for (int i = 0; i < membership->count; i++)
	{
		if (i == guc_node_id ||
			!peers_same_host(&datagram->source, &addresses->nodes[i]))
			continue;
		if (suspect != RAFT_NO_NODE)
			return RAFT_NO_NODE;
		suspect = i;
	}
	return suspect;
}

/*
 * Returns a palloc'd sentence that says why the datagram was dropped, or NULL
 * for WIRE_OK.  Sets *hint to a remedy, or to NULL.
 */
static char *
explain_drop(WireDrop drop, const Datagram *datagram,
			 const WireHeader *header, const char **hint)
{
	char		text[NI_MAXHOST];
	bool		is_piece = pieces_recognize(datagram->bytes, datagram->length);
	bool		is_stored = is_piece || is_report(datagram) || header->version == WIRE_VERSION_STORED;

	*hint = NULL;
	switch (drop)
	{
		case WIRE_DROP_LENGTH:
			if (datagram->length > PIECE_MAX_SIZE)
				return psprintf("It is longer than %d bytes.", PIECE_MAX_SIZE);
			return psprintf("It has %zu bytes instead of %d.", datagram->length,
							is_stored ? WIRE_MAX_SIZE : WIRE_DATAGRAM_SIZE);
		case WIRE_DROP_MAGIC:
			return pstrdup("It was not sent by pg_leader.");
		case WIRE_DROP_VERSION:
			*hint = "Install the same version of pg_leader on all nodes.";
			return psprintf("It has format version %d, but this node uses version %d.",
							header->version,
							is_piece ? PIECE_VERSION : is_report(datagram) ? VALUE_REPORT_VERSION :
							membership_is_stored(membership) ? WIRE_VERSION_STORED : WIRE_VERSION);
		case WIRE_DROP_FINGERPRINT:
			if (is_stored && header->fingerprint != wire_config->name_fingerprint)
			{
				*hint = "Check that pg_leader.cluster_name is the same on all nodes.";
				return pstrdup("Its sender has another cluster name.");
			}
			if (membership->count == 0)
				return pstrdup("This node does not belong to a cluster yet.");
			if (is_stored || membership_is_stored(membership))
			{
				*hint = "If the cluster was recreated, the nodes of the former one must join it again.";
				return pstrdup("Its sender belongs to another cluster.");
			}
			*hint = "Check that pg_leader.cluster and pg_leader.cluster_name are the same on all nodes.";
			return pstrdup("Its sender has another number of nodes or another cluster name.");
		case WIRE_DROP_ADDRESSEE:
			*hint = is_stored ? "Check that pg_leader.node_id is the ID that pg_leader_nodes shows for this address." :
				"Check that pg_leader.cluster is the same on all nodes, "
				"and that pg_leader.node_id is each node's position in it.";
			return psprintf("It is addressed to node %d, but this is node %d.",
							header->to, guc_node_id);
		case WIRE_DROP_SENDER:
			*hint = "Check that pg_leader.node_id is different on all nodes.";
			return pstrdup("It claims to come from this node, or from one that is not in the cluster.");
		case WIRE_DROP_ADDRESS:
			*hint = is_stored ? "Check that nodes send from the addresses that pg_leader_nodes shows." :
				"Check that pg_leader.cluster is the same on all nodes, "
				"and that nodes send from the address that it gives them.";
			if (addresses->nodes[header->from].length == 0)
				return psprintf("It claims to come from node %d, whose address is not known yet.",
								header->from);
			return psprintf("It claims to come from node %d, whose address is \"%s\".",
							header->from,
							peers_format_address(&addresses->nodes[header->from],
												 text, sizeof(text)));
		case WIRE_DROP_TAG:
			*hint = "Check that pg_leader.secret_file holds the same secret on all nodes.";
			if (!auth_enabled() && is_piece)
				return pstrdup("This node has no secret, so it accepts only a membership that is not signed, "
							   "and only among loopback addresses unless pg_leader.allow_unauthenticated is on.");
			if (!auth_enabled())
				return pstrdup("It is signed, but this node has no secret.");
			return pstrdup("It is not signed with this node's secret.");
		case WIRE_DROP_MALFORMED:
			return pstrdup("A field is out of range.");
		case WIRE_DROP_SESSION:
			return pstrdup("It belongs to a session that has ended or has not been accepted yet.");
		case WIRE_DROP_REPLAY:
			return pstrdup("It is a duplicate, or is too old.");
		case WIRE_DROP_CLONE:
			*hint = "Stop one of them, or give it another pg_leader.node_id.  "
				"Messages from the other one are accepted again a few seconds later.";
			return psprintf("Two servers use node ID %d in this cluster, and messages from both are dropped.",
							header->from);
		case WIRE_DROP_QUEUE_FULL:
			return pstrdup("The queue to the ticker process is full.");
		case WIRE_OK:
			break;
	}
	return NULL;
}

/*
 * Was the datagram dropped only because its sender learned of a membership
 * change sooner than this process?
 */
static bool
is_catching_up(WireDrop drop, const Datagram *datagram, const WireHeader *header, uint64 now_ns)
{
	if (pieces_recognize(datagram->bytes, datagram->length))
		return drop == WIRE_DROP_QUEUE_FULL;
	if (!is_report(datagram) && header->version != WIRE_VERSION_STORED)
		return false;
	if (drop == WIRE_DROP_ADDRESS && addresses->nodes[header->from].length == 0)
		return true;
	return (drop == WIRE_DROP_ADDRESS || drop == WIRE_DROP_FINGERPRINT) && now_ns < quiet_until_ns;
}

/*
 * Logs a dropped datagram, at a limited rate for each reason.  Drops that are
 * expected go to DEBUG1.
 */
static void
report_drop(WireDrop drop, const Datagram *datagram, const WireHeader *header,
			uint64 now_ns)
{
	uint64		suppressed;
	char		text[NI_MAXHOST];
	char	   *detail;
	const char *hint;
	LogLimit   *limit = &drop_limits[drop];
	int			level = LOG;

	if (drop == WIRE_DROP_CLONE)
	{
		limit = &clone_limits[header->from];
		level = WARNING;
	}
	else if (drop == WIRE_DROP_SESSION)
	{
		/*
		 * This is expected: when a peer restarts, datagrams of its old
		 * session may still be under way.
		 */
		level = DEBUG1;
	}
	else if (is_catching_up(drop, datagram, header, now_ns))
	{
		limit = &catching_up_limit;
		level = DEBUG1;
	}
	if (!worker_may_log(limit, now_ns, &suppressed))
		return;
	detail = explain_drop(drop, datagram, header, &hint);
	peers_format_address(&datagram->source, text, sizeof(text));

	ereport(level,
			(errcode(ERRCODE_PROTOCOL_VIOLATION),
			 header->from == RAFT_NO_NODE ?
			 errmsg("pg_leader dropped a datagram from \"%s\": %s",
					text, wire_drop_name(drop)) :
			 errmsg("pg_leader dropped a datagram of node %d from \"%s\": %s",
					header->from, text, wire_drop_name(drop)),
			 suppressed == 0 ? errdetail("%s", detail) :
			 errdetail("%s  Since the last such message, %llu more were dropped for this reason.",
					   detail, (unsigned long long) suppressed),
			 hint != NULL ? errhint("%s", hint) : 0));
	pfree(detail);
}

/*
 * Publishes the address from which a peer's datagram has come, if nothing else is wrong with the datagram.  Any other
 * datagram only removes an address that is out of date, so that it can neither hide a move nor revive a former one.
 */
static void
publish_source(const Datagram *datagram, const WireHeader *header, uint64 now_ns)
{
	static uint64 valid_until_ns[RAFT_MAX_NODES];
	ReceiverCounters *counters = &shared_state->receiver;
	char		source[DROP_SOURCE_SIZE] = "";
	RaftMessage message;

	if (wire_decode_body(wire_config, datagram->bytes, header, &message) == WIRE_OK &&
		message.cluster_id == membership->cluster_id)
	{
		peers_format_address(&datagram->source, source, sizeof(source));
		valid_until_ns[header->from] = now_ns + SOURCE_VALID_NS;
	}
	else if (now_ns < valid_until_ns[header->from])
		return;
	change_begin(&counters->source_changes);
	memcpy(counters->peer_source[header->from], source, sizeof(source));
	change_end(&counters->source_changes);
}

/*
 * Publishes the sender of a message of another cluster, unless a peer is on that host.  A cluster sends only to its
 * members, so this node may have been made on the host of one.  A cluster with the same secret is left out, as that
 * is one which a force has replaced.
 */
static void
publish_stranger(const Datagram *datagram, const WireHeader *header, uint64 now_ns)
{
	ReceiverCounters *counters = &shared_state->receiver;
	Stranger	stranger = {.at_ns = now_ns};
	const char *colon;

	if (membership->count == 0 || header->version != WIRE_VERSION_STORED || datagram->length != WIRE_MAX_SIZE ||
		pieces_recognize(datagram->bytes, datagram->length) || is_report(datagram))
		return;
	for (int i = 0; i < membership->count; i++)
	{
		if (i != guc_node_id && peers_same_host(&datagram->source, &addresses->nodes[i]))
			return;
	}
	if (wire_check_tag(wire_config, datagram->bytes, datagram->length) ||
		pg_getnameinfo_all(&datagram->source.address, datagram->source.length,
						   stranger.host, sizeof(stranger.host), NULL, 0, NI_NUMERICHOST) != 0)
		return;

	/* A socket for IPv6 shows an address of IPv4 with a prefix. */
	if (strchr(stranger.host, '.') != NULL && (colon = strrchr(stranger.host, ':')) != NULL)
		memmove(stranger.host, colon + 1, strlen(colon));
	change_begin(&counters->source_changes);
	counters->stranger = stranger;
	change_end(&counters->source_changes);
}

void
drops_count(WireDrop drop, const Datagram *datagram, const WireHeader *header)
{
	ReceiverCounters *counters = &shared_state->receiver;
	uint64		now_ns = clock_now_ns();
	int32		suspect;

	pg_atomic_fetch_add_u64(&counters->dropped[drop], 1);

	/* A test of the port is no fault, so it is only counted. */
	if (datagram->length == strlen(UDP_PROBE) && memcmp(datagram->bytes, UDP_PROBE, strlen(UDP_PROBE)) == 0)
		return;

	/* The message that a report follows tells more about its sender. */
	if (is_report(datagram))
		suspect = RAFT_NO_NODE;
	else if (drop == WIRE_DROP_ADDRESS)
		suspect = header->from;
	else
		suspect = find_suspect(datagram, header);
	if (suspect != RAFT_NO_NODE && !is_catching_up(drop, datagram, header, now_ns))
	{
		if (drop == WIRE_DROP_ADDRESS)
			publish_source(datagram, header, now_ns);
		pg_atomic_write_u64(&counters->peer_drop_ns[suspect], now_ns);
		pg_atomic_write_u32(&counters->peer_drop[suspect], drop);
	}
	publish_stranger(datagram, header, now_ns);
	report_drop(drop, datagram, header, now_ns);
}

void
drops_log_end_of_contest(int32 node_id)
{
	ereport(LOG,
			(errmsg("accepting messages from node %d again: only one server uses this node ID now",
					node_id)));
	memset(&clone_limits[node_id], 0, sizeof(LogLimit));
}
