/*-------------------------------------------------------------------------
 *
 * sender.c
 *		What a host sends, and that it ends as the extension's exit_resignation.c says.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <string.h>

/* Hosts are known by their ids. */
static PeerAddress
address_of(int32_t id)
{
	PeerAddress address = {0};

	address.length = (socklen_t) id + 1;
	return address;
}

static void
transmit_as(World *world, Host *host, const RaftMessage *message,
			uint64_t sequence)
{
	uint32_t	index = links_new_packet(world);
	Packet	   *packet = &world->packets[index];

	packet->length = (uint16_t) wire_encode(&host->wire, message, sequence, packet->bytes);
	if (packet->length == 0)
	{
		invariants_fail(world, 12, host, "a message cannot be encoded");
		links_free_packet(world, index);
		return;
	}
	invariants_check_codec(world, host, message, packet->bytes);
	packet->from = (int16_t) host->place;
	packet->to = (int16_t) message->to;
	packet->type = (uint8_t) message->type;
	packet->is_from_elsewhere = !host->has_address;
	links_send(world, index);
}

/* Somebody with the secret, or a fault of memory, makes terms up. */
static void
forge(World *world, Host *host, const RaftMessage *message)
{
	RaftMessage forged = *message;

	forged.term += SIM_FAR_TERM;
	if (forged.subject_term != 0)
		forged.subject_term += SIM_FAR_TERM;
	transmit_as(world, host, &forged, ++host->sequences[message->to]);
}

static void
transmit(World *world, Host *host, const RaftMessage *message)
{
	/* A node that believes in one node more may speak to it: nobody is there. */
	if (message->to >= world->count)
		return;
	if (message->offers_membership)
		memberships_send(world, host, message->to);
	transmit_as(world, host, message, ++host->sequences[message->to]);
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
	{
		PeerAddress address = address_of(message->to);

		exit_resignation_prepare(host->exit_resignation, &host->wire, message,
								 ++host->sequences[message->to], &address);
	}
	if (sim_chance(&world->network_random, world->options.forge_ppm) &&
		message->term + SIM_FAR_TERM < RAFT_TERM_LIMIT)
		forge(world, host, message);
}

void
sender_send(World *world, Host *host, const RaftMessage *message)
{
	int32_t		room = (int32_t) world->options.queue_room;

	if (host->dying)
		return;
	if (host->sender_paused_ns <= world->now_ns && host->outbox_count == 0)
	{
		transmit(world, host, message);
		return;
	}
	if (host->outbox_count == room)
	{
		world_cover(world, COVER_OUTBOX_FULL);
		return;
	}
	host->outbox[(host->outbox_first + host->outbox_count) % room] = *message;
	host->outbox_count++;
}

void
sender_resume(World *world, Host *host)
{
	int32_t		room = (int32_t) world->options.queue_room;

	while (host->outbox_count > 0)
	{
		RaftMessage message = host->outbox[host->outbox_first];

		host->outbox_first = (host->outbox_first + 1) % room;
		host->outbox_count--;
		if (!host->dying)
			transmit(world, host, &message);
	}
}

/* As sendto(), of a host's sender that ends. */
static bool
send_last_word(void *context, const PeerAddress *address, const uint8_t *datagram)
{
	Host	   *host = context;
	World	   *world = host->world;
	uint32_t	index = links_new_packet(world);
	Packet	   *packet = &world->packets[index];

	cell_look(host);
	if (cell_is_valid(world, host))
		invariants_fail(world, 7, host, "it says that it has resigned, and holds a lease");
	world_cover(world, COVER_EXIT_RESIGNATION);
	packet->length = (uint16_t) wire_length(datagram);
	memcpy(packet->bytes, datagram, packet->length);
	packet->from = (int16_t) host->place;
	packet->to = (int16_t) (address->length - 1);
	packet->type = (uint8_t) RAFT_MESSAGE_RESIGN;
	packet->is_from_elsewhere = !host->has_address;
	links_send(world, index);
	return true;
}

void
sender_send_exit_resignation(World *world, Host *host)
{
	if (!host->up || host->dying)
		return;
	oracle_observe_exit_resignation(world, host);
	(void) exit_resignation_send(host->exit_resignation, send_last_word, host);
	cell_look(host);
	trace_event(world, host, "sender has revoked terms up to %llu and sent its exit resignation",
				(unsigned long long) host->cell.revoked_term);
	host->dying = true;
	host->outbox_count = 0;
}
