/*-------------------------------------------------------------------------
 *
 * former_cluster.c
 *		Tells a cluster that it was given up, when it comes back.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/atomic_file.h"
#include "common/server_files.h"
#include "guc_values.h"
#include "pipeline/former_cluster.h"
#include "port/clock.h"
#include "process/worker.h"
#include "shared/shared_state.h"
#include "wire/offers.h"
#include "wire/pieces.h"

static const char *
path_of(uint64 cluster_id)
{
	static char path[MAXPGPATH];

	snprintf(path, sizeof(path), "%s/" STATE_GIVEN_UP_PREFIX UINT64_FORMAT, guc_state_directory, cluster_id);
	return path;
}

/*
 * If "next" ends the present cluster, because a new one is being forced, records that in a file, so
 * that nodes of the old cluster can be told when they come back.  A failure is only a warning,
 * since forcing a cluster is the last resort and must not be held up.
 */
void
former_cluster_remember(const RaftMembership *next)
{
	const RaftMembership *present = &members_current()->membership;
	int32		author = next->stamp.author;
	bool		creates = next->cluster_id != present->cluster_id && author == guc_node_id && next->stamp.version == 1;
	const char *line;
	const char *failed;

	pg_atomic_write_u64(&shared_state->leaving_cluster, creates ? present->cluster_id : 0);

	/*
	 * Return unless "recover" is ending a cluster in which this node counts.
	 * Either "next" is that cluster's last membership, or it is the first of
	 * a new cluster that this node has created, which it can only have done
	 * by forcing it.
	 */
	if (!membership_is_stored(present) || membership_is_given_up(present) ||
		shared_state->published.raft.node_role == RAFT_NODE_NONE ||
		(next->cluster_id == present->cluster_id ? !membership_is_given_up(next) : !creates))
		return;
	line = psprintf("%d " UINT64_FORMAT " " UINT64_FORMAT "\n",
					author, present->members[author].incarnation, next->stamp.term);
	failed = atomic_file_write(path_of(present->cluster_id), line, strlen(line), ATOMIC_FILE_ALWAYS_SYNC);
	if (failed != NULL)
		ereport(WARNING,
				(errcode_for_file_access(),
				 errmsg("could not %s file \"%s\": %m", failed, path_of(present->cluster_id)),
				 errdetail("If the former cluster comes back, this node cannot tell it that it was given up.")));
}

/*
 * Reads the file that records that a forced new cluster has replaced the one with this ID.  Returns
 * false if it is missing or incomplete.
 */
static bool
recall(uint64 cluster_id, FormerCluster *former)
{
	FILE	   *file = fopen(path_of(cluster_id), "r");
	char		line[64];
	char	   *at;

	if (file == NULL)
		return false;
	at = fgets(line, sizeof(line), file);
	fclose(file);
	if (at == NULL)
		return false;
	former->forced_id = (int32) strtol(at, &at, 10);
	former->incarnation = strtou64(at, &at, 10);
	former->term = strtou64(at, &at, 10);
	return *at == '\n';
}

/*
 * Sends a member list, in pieces, to the listening port of node "to".  Errors are ignored, because
 * the list is sent again when that node next offers its own.
 */
static void
send_list(const WireConfig *wire, int udp_socket, PeerAddress address, int32 to, const MemberList *list)
{
	static uint8 bytes[MEMBER_LIST_MAX_SIZE];
	size_t		length = member_list_encode(list, bytes);

	peers_set_port(&address, list->addresses[to].port);
	for (int i = 0; i < pieces_count(length); i++)
	{
		uint8		datagram[PIECE_MAX_SIZE];
		size_t		size = pieces_encode(wire, to, bytes, length, i, datagram);

		if (size != 0)
			(void) sendto(udp_socket, datagram, size, MSG_DONTWAIT,
						  (const struct sockaddr *) &address.address, address.length);
	}
}

void
former_cluster_answer(const WireConfig *own, int udp_socket, const PeerAddress *source,
					  const uint8 *datagram, size_t length)
{
	static PieceTable pieces;
	static MemberList list;
	static LogLimit limit;
	WireConfig	wire = *own;
	WireHeader	header;
	Piece		piece;
	FormerCluster former;
	const uint8 *bytes;
	uint64		suppressed;
	bool		has_left;
	WireDrop	drop = pieces_decode(&wire, datagram, length, &header, &piece);

	/*
	 * This node may have had another ID in the old cluster, so accept any
	 * addressee.
	 */
	if (drop == WIRE_DROP_ADDRESSEE)
	{
		wire.node_id = header.to;
		drop = pieces_decode(&wire, datagram, length, &header, &piece);
	}
	if (drop != WIRE_OK || (bytes = pieces_add(&pieces, &piece)) == NULL ||
		!member_list_decode(bytes, piece.length, &list))
		return;
	wire.piece_token = offers_answer_token(piece.token);
	has_left = list.membership.cluster_id != own->cluster_id && recall(list.membership.cluster_id, &former);
	if (!has_left || shared_state_acting_leader(0) == RAFT_NO_NODE || !offers_make_answer(&list.membership, &former))
	{
		if (offers_is_offer_token(piece.token) &&
			(list.membership.cluster_id == pg_atomic_read_u64(&shared_state->leaving_cluster) ||
			 offers_needs_echo(&members_current()->membership, &list.membership, has_left)))
			send_list(&wire, udp_socket, *source, header.from, &list);
		return;
	}

	send_list(&wire, udp_socket, *source, header.from, &list);
	if (worker_may_log(&limit, clock_now_ns(), &suppressed))
		ereport(LOG,
				(errmsg("telling node %d of the former cluster, at \"%s\", that its cluster was given up",
						header.from, list.addresses[header.from].host),
				 errdetail("That cluster may have commits that this one lacks.")));
}
