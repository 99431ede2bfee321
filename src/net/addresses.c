/*-------------------------------------------------------------------------
 *
 * addresses.c
 *		Where the nodes are: what follows from their names and the ways to them.
 *
 * Runs in the launcher only.  Waits for nothing but SharedState.lock: names are
 * resolved by host_names.c, and address_notes.c tells what is wrong.
 *
 * Peers believe a datagram only if it comes from where their own list has the
 * sender.  So a node must know by which address the others know it, and its own
 * name does not always tell: Debian's installer, for one, gives it 127.0.1.1 in
 * /etc/hosts.  Then the address is that from which this host sends to its
 * peers, which the kernel knows.
 *
 * Data flows one way: "found" is what operator and resolver say, settle() makes
 * "addresses" of it, and those are published.  What an operator has written as
 * a number is never replaced.
 *
 * The names follow the membership.  With pg_leader.port, where the node listens
 * does not depend on them, so the pipeline runs even without an own address.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "clock.h"
#include "config.h"
#include "net/address_notes.h"
#include "net/addresses.h"
#include "net/host_names.h"
#include "net/resolver.h"
#include "net/udp.h"
#include "process/worker.h"
#include "shared/shared_state.h"
#include "utils/memutils.h"

/* Look at ways and own address again / while there is none. */
#define LOOK_INTERVAL_NS		(10 * CLOCK_NS_PER_S)
#define LOST_INTERVAL_NS		(1 * CLOCK_NS_PER_S)

static PeerAddress addresses[ADDRESS_KEYS]; /* length 0: not known */
static char note[SHARED_NOTE_SIZE]; /* as published */
static bool publish_due;		/* changed since last copied */

/* Was the own address this host's when the workers began?  See sender.c. */
static bool was_local;

static MemoryContext turn_context;	/* reset after each turn */
static uint64 look_at_ns;

/* What the kernel says about the ways to the peers. */
typedef struct Surroundings
{
	int			outside;		/* a peer on another host; RAFT_NO_NODE: none
								 * is known */
	PeerAddress source;			/* from which most of those are reached;
								 * length 0: none is */
} Surroundings;

/*
 * From what was found to what is published
 */

static void
look_around(Surroundings *around)
{
	PeerAddress sources[RAFT_MAX_NODES];
	int			votes[RAFT_MAX_NODES];
	int			count = 0;
	int			best = 0;

	around->outside = RAFT_NO_NODE;
	around->source.length = 0;
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		PeerAddress source;
		int			i = 0;

		if (id == config_node_id || host_name(id)->found.length == 0 || host_name(id)->is_removed ||
			peers_on_loopback(&host_name(id)->found))
			continue;

		/* To what is its own, a host sends from that same address. */
		if (udp_find_source(&host_name(id)->found, &source) &&
			peers_same_host(&source, &host_name(id)->found))
			continue;
		if (around->outside == RAFT_NO_NODE)
			around->outside = id;
		if (source.length == 0 || peers_on_loopback(&source))
			continue;

		while (i < count && !peers_same_host(&source, &sources[i]))
			i++;
		if (i == count)
		{
			sources[count] = source;
			votes[count++] = 0;
		}
		votes[i]++;
		if (votes[i] > votes[best])
			best = i;
	}
	if (count > 0)
		around->source = sources[best];
}

/* Of which kind are the addresses that matter most?  AF_UNSPEC: nobody knows yet. */
static int
choose_family(const Surroundings *around)
{
	const PeerAddress *own = &host_name(config_node_id)->found;

	if (own->length > 0 && !peers_on_loopback(own))
		return own->address.ss_family;
	if (around->outside != RAFT_NO_NODE)
		return host_name(around->outside)->found.address.ss_family;
	return AF_UNSPEC;
}

/*
 * Does the address that was learnt from the way to the peers still serve?  A
 * route may change while they go on to know this node as before.
 */
static bool
is_still_good(const PeerAddress *address, uint64 now_ns)
{
	static PublishedState published;

	if (address->length == 0 || peers_on_loopback(address) ||
		!udp_can_open(address, 0) || !shared_state_read(&published))
		return false;
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (id != config_node_id && host_name(id)->is_wanted && !host_name(id)->is_removed &&
			!host_names_is_silent(id, &published, now_ns))
			return true;
	}
	return false;
}

/* By which address do the others know this node?  Length 0: not known yet. */
static PeerAddress
choose_own(const Surroundings *around, uint64 now_ns)
{
	PeerAddress own = host_name(config_node_id)->found;
	const PeerAddress *former = &addresses[config_node_id];

	if (own.length == 0)
		return own;
	if (!peers_on_loopback(&own))
	{
		if (host_name(config_node_id)->is_name && around->source.length > 0 &&
			!peers_same_host(&around->source, &own) &&
			!host_names_is_preferred(&around->source) &&
			!is_still_good(former, now_ns))
			host_names_prefer(&around->source, now_ns);
		return host_names_awaits_preferred() ? *former : own;
	}

	if (around->outside == RAFT_NO_NODE)
	{
		/* All nodes are on this host, unless a name tells otherwise. */
		if (host_name(config_node_id)->is_name && host_names_any_unasked())
			own.length = 0;
		return own;
	}
	if (!host_name(config_node_id)->is_name)
	{
		address_notes_loopback(around->outside, now_ns);
		return own;
	}
	if (is_still_good(former, now_ns))
		return *former;
	if (around->source.length == 0)
	{
		if (former->length == 0)
			address_notes_no_way(now_ns);
		return *former;
	}
	own = around->source;
	peers_set_port(&own, host_name(config_node_id)->name.port);
	return own;
}

/*
 * Where is the node, or where does this one listen?  With nodes on other hosts,
 * a name that leads to loopback means this host, which others know by another
 * address; but "localhost" as the address to listen on means just that.
 */
static PeerAddress
choose_other(int key, const Surroundings *around, const PeerAddress *own)
{
	PeerAddress address = host_name(key)->found;

	if (key == LISTEN_KEY && !host_name(key)->is_wanted)
		return *own;
	if (host_name(key)->is_name && address.length > 0 && peers_on_loopback(&address) &&
		around->outside != RAFT_NO_NODE &&
		own->length > 0 && !peers_on_loopback(own) &&
		!(key == LISTEN_KEY && peers_is_loopback(&host_name(key)->name)))
	{
		address = *own;
		peers_set_port(&address, host_name(key)->name.port);
	}
	return address;
}

/* Returns whether a socket that is bound to the former address is void. */
static bool
use_address(int key, const PeerAddress *address)
{
	PeerAddress former = addresses[key];

	if (former.length == address->length &&
		memcmp(&former.address, &address->address, former.length) == 0)
		return false;
	addresses[key] = *address;
	publish_due = true;

	/* The sender follows by itself. */
	if (key == config_node_id && config_port != 0)
	{
		was_local = address->length > 0 && udp_can_open(address, 0);
		return false;
	}
	return former.length > 0 && (key == config_node_id || key == LISTEN_KEY);
}

/* Returns whether this node's own address, or where it listens, has changed. */
static bool
settle(uint64 now_ns)
{
	Surroundings around;
	PeerAddress own;
	PeerAddress former = addresses[config_node_id];
	bool		has_moved;

	look_around(&around);
	host_names_set_family(choose_family(&around), now_ns);

	own = choose_own(&around, now_ns);
	has_moved = use_address(config_node_id, &own);
	if (own.length > 0 && !peers_on_loopback(&own) &&
		peers_on_loopback(&host_name(config_node_id)->found) &&
		!peers_same_host(&own, &former))
		address_notes_learnt(&own);

	if (own.length > 0 || config_port != 0)
		host_names_resolve_wildcard(config_port != 0 ? AF_UNSPEC : own.address.ss_family);

	for (int key = 0; key < ADDRESS_KEYS; key++)
	{
		PeerAddress address;

		if (key == config_node_id)
			continue;
		address = choose_other(key, &around, &own);
		has_moved |= use_address(key, &address);
	}

	if (own.length > 0 && !peers_on_loopback(&own))
		address_notes_end_own_trouble();
	return has_moved;
}

static void
update_note(void)
{
	const char *text = address_notes_describe(&addresses[config_node_id]);

	if (strncmp(note, text, sizeof(note) - 1) != 0)
	{
		strlcpy(note, text, sizeof(note));
		publish_due = true;
	}
}

/* Tell the other processes. */
static void
publish(void)
{
	KnownAddresses *known = &shared_state->addresses;

	if (!publish_due)
		return;
	publish_due = false;
	(void) shared_state_lock_exclusive(WORKER_LAUNCHER, true);
	memcpy(known->nodes, addresses, sizeof(known->nodes));
	known->listen = addresses[LISTEN_KEY];
	strlcpy(known->note, note, SHARED_NOTE_SIZE);
	pg_atomic_fetch_add_u64(&shared_state->addresses_changes, 1);
	shared_state_unlock();

	/* Messages may wait for an address. */
	worker_wake(WORKER_SENDER);
}

static void
follow_members(uint64 now_ns)
{
	NamesChange change = host_names_follow_members(now_ns);

	if (change == NAMES_SAME)
		return;
	if (change == NAMES_OWN_CHANGED)
		address_notes_end_own_trouble();
	address_notes_forget_peers(now_ns);
	look_at_ns = now_ns;
}

/*
 * What the launcher calls
 */

void
addresses_begin(void)
{
	turn_context = AllocSetContextCreate(TopMemoryContext,
										 "pg_leader addresses' turn",
										 ALLOCSET_SMALL_SIZES);
	follow_members(clock_now_ns());
}

void
addresses_end(void)
{
	resolver_stop();
}

void
addresses_look_again(void)
{
	host_names_ask_anew();
	look_at_ns = 0;
}

bool
addresses_ready(void)
{
	return (addresses[config_node_id].length > 0 || config_port != 0) &&
		addresses[LISTEN_KEY].length > 0;
}

bool
addresses_can_listen(uint64 now_ns)
{
	const PeerAddress *address = &addresses[LISTEN_KEY];
	MemoryContext caller = MemoryContextSwitchTo(turn_context);
	bool		can_listen = udp_can_open(address, peers_port(address));

	if (can_listen)
		address_notes_end_socket_trouble(&addresses[LISTEN_KEY], now_ns);
	else
		address_notes_socket(address, now_ns);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(turn_context);

	was_local = addresses[config_node_id].length > 0 && udp_can_open(&addresses[config_node_id], 0);
	return can_listen;
}

/*
 * While the workers run: is what they have bound to still this host's?  Where
 * it is, and was not, the sender uses another one; returns whether it is so.
 */
static bool
watch_sockets(uint64 now_ns)
{
	const PeerAddress *own = &addresses[config_node_id];
	const PeerAddress *listen = &addresses[LISTEN_KEY];
	bool		is_local = own->length > 0 && udp_can_open(own, 0);

	if (was_local && !is_local)
		address_notes_socket(own, now_ns);
	else if (!udp_can_open(listen, 0))
		address_notes_socket(listen, now_ns);
	else
		address_notes_end_socket_trouble(&addresses[LISTEN_KEY], now_ns);
	return is_local && !was_local;
}

bool
addresses_advance(uint64 now_ns, bool is_running)
{
	MemoryContext caller = MemoryContextSwitchTo(turn_context);
	bool		has_moved = false;

	if (host_names_are_outdated())
		follow_members(now_ns);
	if (host_names_take_answers(now_ns) || now_ns >= look_at_ns)
		has_moved = settle(now_ns);
	if (now_ns >= look_at_ns)
	{
		if (is_running && !has_moved)
			has_moved = watch_sockets(now_ns);
		address_notes_look_for_misled(now_ns);
		look_at_ns = now_ns + (addresses[config_node_id].length > 0 || !host_name(config_node_id)->is_wanted ?
							   LOOK_INTERVAL_NS : LOST_INTERVAL_NS);
	}

	host_names_ask(address_notes_has_socket_trouble(), now_ns);
	update_note();
	publish();
	MemoryContextSwitchTo(caller);
	MemoryContextReset(turn_context);
	return has_moved;
}

uint64
addresses_next_deadline(uint64 now_ns)
{
	uint64		deadline_ns = host_names_next_deadline();

	return Min(deadline_ns, look_at_ns);
}

pgsocket
addresses_socket(void)
{
	return resolver_socket();
}
