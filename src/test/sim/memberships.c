/*-------------------------------------------------------------------------
 *
 * memberships.c
 *		How memberships travel, and which addresses they let a node reach.
 *
 * A membership is one packet, which needs no session and is taken from any address.  The
 * links lose, delay and duplicate it as they do a datagram.  Any membership that has ever
 * been sent may come again, to any node.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <stdlib.h>

#include "wire/offers.h"

/* What the host has on disk, or else the setting's. */
const RaftMembership *
memberships_of(const World *world, const Host *host)
{
	const RaftMembership *membership = &host->disk.confirmed.membership;

	return membership_is_stored(membership) ? membership : &world->membership_oracle.revisions[0].membership;
}

/* A node sends datagrams to the addresses of its membership, and takes them from these. */
bool
memberships_knows_address(const World *world, const Host *host, int32_t other)
{
	return !world->options.membership ||
		raft_membership(host->raft)->members[other].address == world->hosts[other].address;
}

/* Returns its place among those sent. */
static uint32_t
keep(MembershipOracle *oracle, const RaftMembership *membership)
{
	for (uint32_t i = oracle->sent_count; i-- > 0;)
	{
		const RaftMembership *sent = &oracle->sent[i];

		if (sent->cluster_id == membership->cluster_id && sent->stamp.term == membership->stamp.term &&
			membership_same_contents(&sent->stamp, &membership->stamp))
			return i;
	}
	if (oracle->sent_count % 64 == 0)
	{
		oracle->sent = realloc(oracle->sent, (oracle->sent_count + 64) * sizeof(RaftMembership));
		if (oracle->sent == NULL)
			abort();
	}
	oracle->sent[oracle->sent_count] = *membership;
	return oracle->sent_count++;
}

static void
send_membership(World *world, const Host *host, int32_t to, uint32_t place, bool is_echo)
{
	uint32_t	index = links_new_packet(world);
	Packet	   *packet = &world->packets[index];

	packet->membership = place + 1;
	packet->from = (int16_t) host->place;
	packet->to = (int16_t) to;
	packet->type = UINT8_MAX;
	packet->is_from_elsewhere = false;
	packet->is_echo = is_echo;
	links_send(world, index);
}

void
memberships_send(World *world, const Host *host, int32_t to)
{
	MembershipOracle *oracle = &world->membership_oracle;
	uint32_t	place = keep(oracle, raft_membership(host->raft));

	if (!sim_chance(&oracle->random, world->options.membership_loss_ppm))
		send_membership(world, host, to, place, false);
	if (!sim_chance(&oracle->random, world->options.membership_replay_ppm))
		return;
	world_cover(world, COVER_MEMBERSHIP_REPLAYED);
	to = (int32_t) sim_below(&oracle->random, (uint64_t) world->count);
	send_membership(world, host, to, (uint32_t) sim_below(&oracle->random, oracle->sent_count), false);
}

/* As in pipeline/former_cluster.c, except that a host keeps no file on the clusters that it has left. */
static bool
needs_echo(const World *world, const Host *host, const RaftMembership *list)
{
	const RaftMembership *own = memberships_of(world, host);
	const RaftMembership *next = &host->record.membership;

	return offers_needs_echo(own, list, false) ||
		(host->writing && list->cluster_id == own->cluster_id && next->cluster_id != own->cluster_id &&
		 next->stamp.author == host->id && next->stamp.version == 1);
}

void
memberships_receive(World *world, Host *host, const Packet *packet)
{
	uint32_t	place = packet->membership - 1;
	const RaftMembership *list = &world->membership_oracle.sent[place];
	bool		is_of_own_cluster = list->cluster_id == raft_membership(host->raft)->cluster_id;

	if (packet->damaged)
		return;
	if (packet->is_echo)
	{
		if (is_of_own_cluster)
			host->departed_peer = 1 + world->hosts[packet->from].id;
	}
	else if (needs_echo(world, host, list))
		send_membership(world, host, packet->from, place, true);
	else if (host->offer_count < SIM_OFFERS && (is_of_own_cluster || !membership_is_given_up(list)))
		host->offers[host->offer_count++] = place;
	ticker_reschedule(world, host);
}

static void
cover_offer(World *world, const RaftView *before, const RaftMembership *membership, RaftResult result)
{
	if (result != RAFT_OK)
	{
		if (membership->cluster_id != before->cluster_id)
			world_cover(world, COVER_MEMBERSHIP_OLD_CLUSTER_REFUSED);
		else if (membership_compare_stamps(&membership->stamp, &before->stamp) < 0)
			world_cover(world, COVER_MEMBERSHIP_OLDER_REFUSED);
		return;
	}
	world_cover(world, COVER_MEMBERSHIP_TAKEN);
	if (membership->stamp.term > before->term)
		world_cover(world, COVER_MEMBERSHIP_TAKEN_TERM);
	if (before->role == RAFT_PRE_CANDIDATE || before->role == RAFT_CANDIDATE)
		world_cover(world, COVER_MEMBERSHIP_TAKEN_BY_CANDIDATE);
	if (world->leader == RAFT_NO_NODE || !cell_is_valid(world, &world->hosts[world->leader]))
		world_cover(world, COVER_MEMBERSHIP_TAKEN_WITHOUT_LEADER);
}

/* In the ticker's turn, before the datagrams. */
void
memberships_feed(World *world, Host *host)
{
	if (host->departed_peer != 0 && ticker_is_free(world, host))
	{
		RaftInput	input = {.type = RAFT_INPUT_DEPARTURE,.of.departed = host->departed_peer - 1};

		trace_event(world, host, "hears node %d from a new cluster", input.of.departed);
		host->departed_peer = 0;
		server_enter(world, host);
		(void) drive_feed(&host->drive, &input);
		ticker_carry_out(world, host);
	}
	while (host->offer_count > 0 && ticker_is_free(world, host))
	{
		RaftMembership membership = world->membership_oracle.sent[host->offers[--host->offer_count]];
		RaftInput	input = {.type = RAFT_INPUT_MEMBERSHIP,.of.membership = &membership};
		RaftResult	result;

		server_enter(world, host);
		result = drive_feed(&host->drive, &input);
		trace_event(world, host, "%s membership %llu/%u of cluster %04x", result == RAFT_OK ? "takes" : "refuses",
					(unsigned long long) membership.stamp.term, membership.stamp.version,
					(uint16_t) membership.cluster_id);
		if (result == RAFT_INVALID)
			invariants_fail(world, 0, host, "the core refuses a membership that a leader has made");
		cover_offer(world, &host->view, &membership, result);
		ticker_carry_out(world, host);
	}
}
