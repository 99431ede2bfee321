/*-------------------------------------------------------------------------
 *
 * attacker.c
 *		Somebody in the network who has no secret.
 *
 * He hears every datagram, and sends what he has heard again: at once or much
 * later, once or many times, as it was or cut, to its addressee, back to its
 * sender or to another node, and in its sender's name, as source addresses can
 * be forged.  He rewrites datagrams to look new, which the tag shows.  And he
 * has heard another cluster with the same secret, in which the same was said:
 * that is the worst one that there can be.  Nobody stops him; no cut does.
 *
 * What he can do by that: a datagram that never came is believed when he
 * brings it, as if the network had been slow; and a captured PROBE may be
 * answered.  Invariant 17 is that nothing else of his is believed.
 *
 * He keeps some datagrams of each type from the whole run, so that there are
 * some of each session, term and handover, some PROBEs of each node to each
 * other, and the latest ones.
 *
 * When faults have ended he goes on.  Then he brings nothing that would be
 * believed, as a slow network is a fault; and of the PROBEs of one node to
 * another no more than overtake_rate in a second, but at the worst moment: just
 * before a new one arrives.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <stdlib.h>
#include <string.h>

/* Datagrams kept of each type, of each pair's PROBEs, and of the latest. */
#define SHELF_ROOM			32
#define PROBES_ROOM			4
#define RECENT_ROOM			64

/* At most, before faults end. */
#define MAX_OVERTAKING		40

/* Of a million datagrams, those that are sent as they were. */
#define REPLAYED_PPM		500000

/* Where things are in a datagram: see wire.h. */
#define ADDRESSEE			12
#define FINGERPRINT			16
#define SEQUENCE			24
#define SESSIONS_END		48

typedef struct Capture
{
	uint8_t		bytes[WIRE_MAX_SIZE];
	uint32_t	datagram;
	int16_t		from;			/* place */
	int16_t		to;				/* node */
	uint8_t		type;
} Capture;

/* What he knows of the datagrams from one place to one node. */
typedef struct Pair
{
	Capture		probes[PROBES_ROOM];
	uint32_t	probe_count;	/* that he has heard */
	uint8_t		latest[SESSIONS_END - SEQUENCE];	/* number and sessions */
	uint64_t	second_ns;		/* real time at which the present second began */
	int32_t		replayed;		/* PROBEs that he has sent in it */
} Pair;

typedef struct Attacker
{
	Capture		shelves[RAFT_MESSAGE_TYPE_LAST + 1][SHELF_ROOM];
	uint32_t	heard[RAFT_MESSAGE_TYPE_LAST + 1];
	Capture		recent[RECENT_ROOM];
	uint32_t	recent_count;	/* ever */
	Pair		pairs[];
} Attacker;

static Pair *
find_pair(const World *world, int32_t from, int32_t to)
{
	return &world->attacker->pairs[from * world->places + to];
}

void
attacker_begin(World *world)
{
	size_t		pairs = (size_t) world->places * (size_t) world->places;

	if (world->options.attack_ppm == 0 || world->count < 2)
		return;
	world->attacker = calloc(1, sizeof(Attacker) + pairs * sizeof(Pair));
	if (world->attacker == NULL)
		abort();
}

/* ----------
 * Recording
 * ----------
 */

/* Of all that were heard so far, each is kept with the same probability. */
static void
keep(World *world, Capture *places, uint32_t room, uint32_t *heard,
	 const Capture *capture)
{
	uint64_t	place = (*heard)++;

	if (place >= room)
		place = sim_below(&world->attack_random, *heard);
	if (place < room)
		places[place] = *capture;
}

static void
record(World *world, const Capture *capture)
{
	Attacker   *attacker = world->attacker;
	Pair	   *pair = find_pair(world, capture->from, capture->to);

	attacker->recent[attacker->recent_count++ % RECENT_ROOM] = *capture;
	memcpy(pair->latest, capture->bytes + SEQUENCE, sizeof(pair->latest));
	if (world->is_quiet)
		return;
	keep(world, attacker->shelves[capture->type], SHELF_ROOM,
		 &attacker->heard[capture->type], capture);
	if (capture->type == RAFT_MESSAGE_PROBE)
		keep(world, pair->probes, PROBES_ROOM, &pair->probe_count, capture);
}

/* ----------
 * Sending
 * ----------
 */

/* May he, when faults have ended? */
static bool
spend_probe(World *world, const Capture *capture)
{
	Pair	   *pair = find_pair(world, capture->from, capture->to);

	if (!world->is_quiet || capture->type != RAFT_MESSAGE_PROBE)
		return true;
	if (world->now_ns - pair->second_ns >= SIM_S)
	{
		pair->second_ns = world->now_ns;
		pair->replayed = 0;
	}
	return pair->replayed++ < world->options.overtake_rate;
}

/* Where that node is; one of the two places, if it runs twice. */
static int32_t
find_place(World *world, int32_t id)
{
	if (id == world->clone_of && world->present > world->count &&
		(sim_random(&world->attack_random) & 1) != 0)
		return world->count;
	return id;
}

static int32_t
draw_node(World *world)
{
	return (int32_t) sim_below(&world->attack_random, (uint64_t) world->count);
}

static void
put_number(uint8_t *field, int size, uint64_t value)
{
	for (; size > 0; size--, value >>= 8)
		*field++ = (uint8_t) value;
}

/* It claims to be the next datagram of its sender to that node. */
static void
alter(World *world, Packet *packet, int32_t to)
{
	const Pair *pair = find_pair(world, packet->from, to);
	uint64_t	ahead = 1 + sim_below(&world->attack_random, 200);

	memcpy(packet->bytes + SEQUENCE, pair->latest, sizeof(pair->latest));
	put_number(packet->bytes + ADDRESSEE, 2, (uint64_t) to);
	for (; ahead > 0; ahead--)
	{
		uint8_t    *digit = packet->bytes + SEQUENCE;

		while (++*digit == 0 && digit < packet->bytes + SEQUENCE + 7)
			digit++;
	}
}

/* Another cluster has another name, and perhaps another number of nodes. */
static void
sign_elsewhere(World *world, Packet *packet)
{
	int32_t		count = world->count + (int32_t) (sim_random(&world->attack_random) & 1);

	put_number(packet->bytes + FINGERPRINT, 8, wire_fingerprint(count, "other"));
	(void) tag_sign(NULL, packet->bytes, packet->length - WIRE_TAG_SIZE,
					packet->bytes + packet->length - WIRE_TAG_SIZE);
}

/* Returns whom it goes to. */
static int32_t
play_trick(World *world, Packet *packet, Trick trick)
{
	int32_t		from = world->hosts[packet->from].id;
	int32_t		to = packet->to;

	switch (trick)
	{
		case TRICK_CUT:
			world_cover(world, COVER_ATTACK_CUT);
			packet->length = (uint16_t) sim_below(&world->attack_random,
												  wire_length(packet->bytes) + 1);
			if (packet->length == wire_length(packet->bytes))
				packet->length++;
			break;
		case TRICK_REFLECT:
			world_cover(world, COVER_ATTACK_REFLECTED);
			return from;
		case TRICK_READDRESS:
			world_cover(world, COVER_ATTACK_READDRESSED);
			return (to + 1 + (int32_t) sim_below(&world->attack_random,
												 (uint64_t) world->count - 1)) % world->count;
		case TRICK_ALTER:
			world_cover(world, COVER_ATTACK_ALTERED);
			to = draw_node(world);
			alter(world, packet, to);
			break;
		case TRICK_OTHER_CLUSTER:
			world_cover(world, COVER_ATTACK_OTHER_CLUSTER);
			sign_elsewhere(world, packet);
			break;
		case TRICK_OWN_ADDRESS:
			world_cover(world, COVER_ATTACK_OWN_ADDRESS);
			packet->is_from_elsewhere = true;
			break;
		default:
			world_cover(world, COVER_ATTACK_REPLAYED);
			break;
	}
	return to;
}

static void
send_capture(World *world, const Capture *capture, Trick trick, uint64_t delay_ns)
{
	const Pair *pair = find_pair(world, capture->from, capture->to);
	uint32_t	index;
	Packet	   *packet;

	if (!spend_probe(world, capture))
		return;
	if (memcmp(pair->latest + 8, capture->bytes + SEQUENCE + 8, 8) != 0)
		world_cover(world, COVER_ATTACK_FORMER_SESSION);
	if (world->is_quiet)
		world_cover(world, COVER_LIVE_ATTACKED);
	index = links_new_packet(world);
	packet = &world->packets[index];
	memcpy(packet->bytes, capture->bytes, WIRE_MAX_SIZE);
	packet->length = (uint16_t) wire_length(capture->bytes);
	packet->datagram = capture->datagram;
	packet->from = capture->from;
	packet->to = capture->to;
	packet->type = capture->type;
	packet->trick = (uint8_t) trick;
	packet->is_from_elsewhere = false;
	packet->to = (int16_t) find_place(world, play_trick(world, packet, trick));

	/*
	 * An exit resignation has a number that was reserved earlier, so one of
	 * those that follow the latest can be the datagram's own.
	 */
	if (trick == TRICK_ALTER && memcmp(packet->bytes, capture->bytes, packet->length) == 0)
		packet->trick = TRICK_REPLAY;
	world_schedule(world, world->now_ns + delay_ns, EVENT_PACKET, packet->to, index);
}

/* One of any time, each type as likely as another, or one of the latest. */
static const Capture *
choose_capture(World *world)
{
	const Attacker *attacker = world->attacker;
	uint32_t	count;

	if (sim_chance(&world->attack_random, world->options.attack_reach_ppm))
	{
		uint64_t	type = RAFT_MESSAGE_TYPE_FIRST +
		sim_below(&world->attack_random, RAFT_MESSAGE_TYPE_LAST);

		count = attacker->heard[type] < SHELF_ROOM ? attacker->heard[type] : SHELF_ROOM;
		if (count > 0)
			return &attacker->shelves[type][sim_below(&world->attack_random, count)];
	}
	count = attacker->recent_count < RECENT_ROOM ? attacker->recent_count : RECENT_ROOM;
	return &attacker->recent[sim_below(&world->attack_random, count)];
}

static void
strike(World *world)
{
	uint64_t	count = 1 + sim_below(&world->attack_random,
									  (uint64_t) world->options.attack_count);
	bool		is_burst = sim_chance(&world->attack_random, 300000);
	const Capture *capture = choose_capture(world);

	while (count-- > 0)
	{
		Trick		trick = TRICK_REPLAY;
		uint64_t	delay_ns = 0;

		if (!sim_chance(&world->attack_random, REPLAYED_PPM))
			trick = TRICK_CUT + (Trick) sim_below(&world->attack_random,
												  TRICK_OWN_ADDRESS - TRICK_CUT + 1);
		if (!is_burst)
		{
			capture = choose_capture(world);
			delay_ns = sim_below(&world->attack_random, world_timeout_ns(world) / 4);
		}
		send_capture(world, capture, trick, delay_ns);
	}
}

/* A new PROBE finds that others have just come in its sender's name. */
static void
overtake(World *world, const Capture *capture)
{
	const Pair *pair = find_pair(world, capture->from, capture->to);
	const Link *link = &world->links[capture->from * world->places + capture->to];
	uint32_t	room = pair->probe_count < PROBES_ROOM ? pair->probe_count : PROBES_ROOM;
	uint64_t	count = world->is_quiet ? (uint64_t) world->options.overtake_rate :
	1 + sim_below(&world->attack_random, MAX_OVERTAKING);

	if (room == 0 || !world->hosts[capture->to].up)
		return;
	world_cover(world, COVER_ATTACK_OVERTOOK);
	while (count-- > 0)
		send_capture(world, &pair->probes[sim_below(&world->attack_random, room)],
					 TRICK_REPLAY, link->delay_ns);
}

/* Elections, handovers and new sessions are worth more of his time. */
static bool
wants_to_strike(World *world, const Capture *capture)
{
	int64_t		chance_ppm = world->options.attack_ppm;

	if (capture->type != RAFT_MESSAGE_HEARTBEAT &&
		capture->type != RAFT_MESSAGE_HEARTBEAT_ACK)
		chance_ppm *= 4;
	if (world->is_quiet)
		chance_ppm /= 8;
	return sim_chance(&world->attack_random, chance_ppm);
}

/* Before it is on its way. */
void
attacker_hear(World *world, uint32_t index)
{
	const Packet *packet = &world->packets[index];
	Capture		capture;

	if (world->attacker == NULL)
		return;
	memcpy(capture.bytes, packet->bytes, WIRE_MAX_SIZE);
	capture.datagram = packet->datagram;
	capture.from = packet->from;
	capture.to = packet->to;
	capture.type = packet->type;

	if (capture.type == RAFT_MESSAGE_PROBE &&
		sim_chance(&world->attack_random, world->options.overtake_ppm))
		overtake(world, &capture);
	record(world, &capture);
	if (wants_to_strike(world, &capture))
		strike(world);
}

/* ----------
 * What becomes of it
 * ----------
 */

/* Would the host believe it? */
static bool
would_be_believed(const Host *host, const Packet *packet)
{
	static SessionTable table;
	WireHeader	header;
	RaftMessage message;

	if (packet->is_from_elsewhere ||
		wire_decode_header(&host->wire, packet->bytes, packet->length, &header) != WIRE_OK ||
		wire_decode_body(&host->wire, packet->bytes, &header, &message) != WIRE_OK)
		return false;
	table.own_session = host->sessions.own_session;
	table.node_count = host->sessions.node_count;
	table.peers[message.from] = host->sessions.peers[message.from];
	return session_check(&table, &message, 0, header.sequence, 0) == SESSION_ACCEPTED;
}

void
attacker_arrive(World *world, uint32_t index)
{
	const Packet *packet = &world->packets[index];
	Host	   *host = &world->hosts[packet->to];

	world->attacks++;
	if (!host->up || (world->is_quiet && would_be_believed(host, packet)))
		links_free_packet(world, index);
	else
		receiver_take_packet(world, host, index);
}

/* The gates before that of the sessions have said that of it. */
void
attacker_observe_drop(World *world, const Host *host, const Packet *packet,
					  WireDrop drop)
{
	switch (drop)
	{
		case WIRE_DROP_LENGTH:
			world_cover(world, COVER_ATTACK_STOPPED_LENGTH);
			break;
		case WIRE_DROP_FINGERPRINT:
			world_cover(world, COVER_ATTACK_STOPPED_FINGERPRINT);
			break;
		case WIRE_DROP_ADDRESSEE:
			world_cover(world, COVER_ATTACK_STOPPED_ADDRESSEE);
			break;
		case WIRE_DROP_SENDER:
			world_cover(world, COVER_ATTACK_STOPPED_SENDER);
			break;
		case WIRE_DROP_ADDRESS:
			world_cover(world, COVER_ATTACK_STOPPED_ADDRESS);
			break;
		case WIRE_DROP_TAG:
			world_cover(world, COVER_ATTACK_STOPPED_TAG);
			break;
		default:
			break;
	}
	if (drop == WIRE_OK && packet->trick != TRICK_REPLAY)
		invariants_fail(world, 17, host, "what nobody has sent to it passes the gates");
	if (drop != WIRE_OK && drop != WIRE_DROP_FINGERPRINT && !packet->damaged &&
		packet->trick == TRICK_REPLAY)
		invariants_fail(world, 12, host, "a datagram is refused when it comes again");
}

void
attacker_observe_result(World *world, SessionResult result, bool is_admitted)
{
	switch (result)
	{
		case SESSION_ACCEPTED:
			world_cover(world, COVER_ATTACK_BELIEVED);
			break;
		case SESSION_STRANGER:
			world_cover(world, is_admitted ? COVER_ATTACK_ANSWERED :
						COVER_ATTACK_STOPPED_LIMIT);
			break;
		case SESSION_UNPROVEN:
		case SESSION_DROP_SESSION:
			world_cover(world, COVER_ATTACK_STOPPED_SESSION);
			break;
		case SESSION_DROP_REPLAY:
			world_cover(world, COVER_ATTACK_STOPPED_REPLAY);
			break;
		case SESSION_DROP_CLONE:
			world_cover(world, COVER_ATTACK_STOPPED_CLONE);
			break;
	}
}
