/*-------------------------------------------------------------------------
 *
 * rosters.c
 *		How rosters travel, and which addresses they let a node reach.
 *
 * A roster is one packet, which needs no session and is taken from any address.  The
 * links lose, delay and duplicate it as they do a datagram.  Any roster that has ever
 * been sent may come again, to any node.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <stdlib.h>

/* What the host has on disk, or else the setting's. */
const RaftRoster *
rosters_of(const World *world, const Host *host)
{
	const RaftRoster *roster = &host->disk.confirmed.roster;

	return roster_is_stored(roster) ? roster : &world->membership.editions[0].roster;
}

/* A node sends datagrams to the addresses of its roster, and takes them from these. */
bool
rosters_knows_address(const World *world, const Host *host, int32_t other)
{
	return !world->options.membership ||
		raft_roster(host->raft)->members[other].address == world->hosts[other].address;
}

/* Returns its place among those sent. */
static uint32_t
keep(Membership *membership, const RaftRoster *roster)
{
	for (uint32_t i = membership->sent_count; i-- > 0;)
	{
		const RaftRoster *sent = &membership->sent[i];

		if (sent->cluster_id == roster->cluster_id && sent->stamp.term == roster->stamp.term &&
			roster_same_contents(&sent->stamp, &roster->stamp))
			return i;
	}
	if (membership->sent_count % 64 == 0)
	{
		membership->sent = realloc(membership->sent, (membership->sent_count + 64) * sizeof(RaftRoster));
		if (membership->sent == NULL)
			abort();
	}
	membership->sent[membership->sent_count] = *roster;
	return membership->sent_count++;
}

static void
send_roster(World *world, const Host *host, int32_t to, uint32_t place)
{
	uint32_t	index = links_new_packet(world);
	Packet	   *packet = &world->packets[index];

	packet->roster = place + 1;
	packet->from = (int16_t) host->place;
	packet->to = (int16_t) to;
	packet->type = UINT8_MAX;
	packet->is_from_elsewhere = false;
	links_send(world, index);
}

void
rosters_send(World *world, const Host *host, int32_t to)
{
	Membership *membership = &world->membership;
	uint32_t	place = keep(membership, raft_roster(host->raft));

	if (!sim_chance(&membership->random, world->options.roster_loss_ppm))
		send_roster(world, host, to, place);
	if (!sim_chance(&membership->random, world->options.roster_replay_ppm))
		return;
	world_cover(world, COVER_ROSTER_REPLAYED);
	to = (int32_t) sim_below(&membership->random, (uint64_t) world->count);
	send_roster(world, host, to, (uint32_t) sim_below(&membership->random, membership->sent_count));
}

void
rosters_receive(World *world, Host *host, const Packet *packet)
{
	if (packet->damaged || host->offer_count == SIM_OFFERS)
		return;
	host->offers[host->offer_count++] = packet->roster - 1;
	ticker_reschedule(world, host);
}

static void
cover_offer(World *world, const RaftView *before, const RaftRoster *roster, RaftResult result)
{
	if (result != RAFT_OK)
	{
		if (roster->cluster_id != before->cluster_id)
			world_cover(world, COVER_ROSTER_OLD_CLUSTER_REFUSED);
		else if (roster_compare_stamps(&roster->stamp, &before->stamp) < 0)
			world_cover(world, COVER_ROSTER_OLDER_REFUSED);
		return;
	}
	world_cover(world, COVER_ROSTER_TAKEN);
	if (roster->stamp.term > before->term)
		world_cover(world, COVER_ROSTER_TAKEN_TERM);
	if (before->role == RAFT_PRE_CANDIDATE || before->role == RAFT_CANDIDATE)
		world_cover(world, COVER_ROSTER_TAKEN_BY_CANDIDATE);
	if (world->leader == RAFT_NO_NODE || !cell_is_valid(world, &world->hosts[world->leader]))
		world_cover(world, COVER_ROSTER_TAKEN_WITHOUT_LEADER);
}

/* In the ticker's turn, before the datagrams. */
void
rosters_feed(World *world, Host *host)
{
	while (host->offer_count > 0 && ticker_is_free(world, host))
	{
		RaftRoster	roster = world->membership.sent[host->offers[--host->offer_count]];
		RaftInput	input = {.type = RAFT_INPUT_ROSTER,.of.roster = &roster};
		RaftResult	result;

		server_enter(world, host);
		result = drive_feed(&host->drive, &input);
		trace_event(world, host, "%s roster %llu/%u of cluster %04x", result == RAFT_OK ? "takes" : "refuses",
					(unsigned long long) roster.stamp.term, roster.stamp.version,
					(uint16_t) roster.cluster_id);
		if (result == RAFT_INVALID)
			invariants_fail(world, 0, host, "the core refuses a roster that a leader has made");
		cover_offer(world, &host->view, &roster, result);
		ticker_carry_out(world, host);
	}
}
