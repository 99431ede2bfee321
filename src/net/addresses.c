/*-------------------------------------------------------------------------
 *
 * addresses.c
 *		Determines the nodes' addresses from their names and from the routes to them.
 *
 * This code runs in the launcher only, and waits for nothing but SharedState.lock.  host_names.c
 * resolves the names; this file chooses the addresses, and address_notes.c reports problems with them.
 *
 * Peers believe a datagram only if it comes from the address that their own list has for the sender.
 * So a node must know by which address the others know it, and its own name does not always tell:
 * Debian's installer, for example, gives that name 127.0.1.1 in /etc/hosts.  In that case the node uses
 * the address from which the kernel would send to the peers.
 *
 * Data flows one way: HostName.found is what the operator and the resolver say, settle() derives
 * "addresses" from it, and those are published.  An address that the operator has written as a literal
 * is never replaced.
 *
 * The names follow the membership.  If pg_leader.port is set, the address to listen on does not depend
 * on them, so the workers run even while this node has no address of its own.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "members/peers.h"
#include "net/address_notes.h"
#include "net/addresses.h"
#include "net/host_names.h"
#include "net/resolver.h"
#include "net/udp.h"
#include "port/clock.h"
#include "process/worker.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "utils/memutils.h"

/*
 * The interval between checks of the routes and of this node's address; and the interval while it has
 * no address.
 */
#define LOOK_INTERVAL_NS		(10 * CLOCK_NS_PER_S)
#define LOST_INTERVAL_NS		(1 * CLOCK_NS_PER_S)

/*
 * The longest interval between checks of the sockets' addresses.  The loss of one has to be reported before the peers
 * count as unreachable, or it would look like a firewall.
 */
#define WATCH_INTERVAL_NS		(1 * CLOCK_NS_PER_S)

static PeerAddress addresses[ADDRESS_KEYS]; /* length 0 if not known */
static char note[SHARED_NOTE_SIZE]; /* the published description of problems */
static bool publish_due;		/* addresses or note have changed since they
								 * were published */

/*
 * True if this node's address was one of this host's when the workers started.  If not, the sender may
 * have bound to another address (see sender.c).
 */
static bool was_local;

static MemoryContext turn_context;	/* reset after each call */
static uint64 look_at_ns;
static uint64 watch_at_ns;

/* What the kernel's routes say about the peers. */
typedef struct Surroundings
{
	int			outside;		/* a peer on another host; RAFT_NO_NODE if
								 * none is known */
	PeerAddress source;			/* the source address for most such peers;
								 * length 0 if none has a route */
} Surroundings;

/*
 * Asks the kernel for the route to each peer.  Stores in *around one peer that is on another host, and
 * the source address from which most such peers are reached.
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

		if (id == guc_node_id || host_names_get(id)->found.length == 0 || host_names_get(id)->is_removed ||
			peers_on_loopback(&host_names_get(id)->found))
			continue;

		/*
		 * Skip a peer on this host.  A host sends to one of its own addresses
		 * from that same address.
		 */
		if (udp_find_source(&host_names_get(id)->found, &source) &&
			peers_same_host(&source, &host_names_get(id)->found))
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

/*
 * Returns the address family for all nodes: that of this node's address unless it is on loopback, or
 * else that of a peer on another host.  Returns AF_UNSPEC if neither is known yet.
 */
static int
choose_family(const Surroundings *around)
{
	const PeerAddress *own = &host_names_get(guc_node_id)->found;

	if (own->length > 0 && !peers_on_loopback(own))
		return own->address.ss_family;
	if (around->outside != RAFT_NO_NODE)
		return host_names_get(around->outside)->found.address.ss_family;
	return AF_UNSPEC;
}

/*
 * Returns true if this node should keep an address that it has used so far: the address still belongs
 * to this host, and some peer is still heard.  A route may change while the peers go on knowing this
 * node by the old address.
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
		if (id != guc_node_id && host_names_get(id)->is_wanted && !host_names_get(id)->is_removed &&
			!host_names_is_silent(id, &published, now_ns))
			return true;
	}
	return false;
}

/*
 * Returns the address by which the other nodes know this one, with length 0 if that is not known yet.
 * Normally this is what the node's name resolves to.  If the name resolves to loopback while peers are
 * on other hosts, it is the source address of the route to them.
 */
static PeerAddress
choose_own(const Surroundings *around, uint64 now_ns)
{
	PeerAddress own = host_names_get(guc_node_id)->found;
	const PeerAddress *former = &addresses[guc_node_id];

	if (own.length == 0)
		return own;
	if (!peers_on_loopback(&own))
	{
		if (host_names_get(guc_node_id)->is_name && around->source.length > 0 &&
			!peers_same_host(&around->source, &own) &&
			!host_names_is_preferred(&around->source) &&
			!is_still_good(former, now_ns))
			host_names_prefer(&around->source, now_ns);
		return host_names_awaits_preferred() ? *former : own;
	}

	if (around->outside == RAFT_NO_NODE)
	{
		/*
		 * All known nodes are on this host.  But a name that is not resolved
		 * yet may be on another host, so wait for it.
		 */
		if (host_names_get(guc_node_id)->is_name && host_names_any_unasked())
			own.length = 0;
		return own;
	}
	if (!host_names_get(guc_node_id)->is_name)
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
	peers_set_port(&own, host_names_get(guc_node_id)->name.port);
	return own;
}

/*
 * Returns the address to use for a peer, or with LISTEN_KEY the address to listen on.  If there are
 * nodes on other hosts, a name that resolves to loopback means this host, so this node's own address
 * replaces the loopback address.  But "localhost" as the address to listen on is taken literally.
 */
static PeerAddress
choose_other(int key, const Surroundings *around, const PeerAddress *own)
{
	PeerAddress address = host_names_get(key)->found;

	if (key == LISTEN_KEY && !host_names_get(key)->is_wanted)
		return *own;
	if (host_names_get(key)->is_name && address.length > 0 && peers_on_loopback(&address) &&
		around->outside != RAFT_NO_NODE &&
		own->length > 0 && !peers_on_loopback(own) &&
		!(key == LISTEN_KEY && peers_is_loopback(&host_names_get(key)->name)))
	{
		address = *own;
		peers_set_port(&address, host_names_get(key)->name.port);
	}
	return address;
}

/*
 * Sets the address for a key, which is a node ID or LISTEN_KEY, to be published later.  Returns
 * true if the workers have to restart, because one of their sockets is bound to the previous
 * address.
 */
static bool
use_address(int key, const PeerAddress *address)
{
	PeerAddress former = addresses[key];

	if (former.length == address->length &&
		memcmp(&former.address, &address->address, former.length) == 0)
		return false;
	addresses[key] = *address;
	publish_due = true;

	/*
	 * With pg_leader.port, only the sender process binds to this node's
	 * address, and it opens a new socket by itself.
	 */
	if (key == guc_node_id && guc_port != 0)
	{
		was_local = address->length > 0 && udp_can_open(address, 0);
		return false;
	}
	return former.length > 0 && (key == guc_node_id || key == LISTEN_KEY);
}

/*
 * Chooses all addresses from the resolved names and the routes.  Returns true if the workers have to
 * restart, because this node's own address or the address to listen on has changed.
 */
static bool
settle(uint64 now_ns)
{
	Surroundings around;
	PeerAddress own;
	PeerAddress former = addresses[guc_node_id];
	bool		has_moved;

	look_around(&around);
	host_names_set_family(choose_family(&around), now_ns);

	own = choose_own(&around, now_ns);
	has_moved = use_address(guc_node_id, &own);
	if (own.length > 0 && !peers_on_loopback(&own) &&
		peers_on_loopback(&host_names_get(guc_node_id)->found) &&
		!peers_same_host(&own, &former))
		address_notes_learnt(&own);

	if (own.length > 0 || guc_port != 0)
		host_names_resolve_wildcard(guc_port != 0 ? AF_UNSPEC : own.address.ss_family);

	for (int key = 0; key < ADDRESS_KEYS; key++)
	{
		PeerAddress address;

		if (key == guc_node_id)
			continue;
		address = choose_other(key, &around, &own);
		has_moved |= use_address(key, &address);
	}

	if (own.length > 0 && !peers_on_loopback(&own))
		address_notes_end_own_trouble();
	return has_moved;
}

/* Updates the description of problems, and marks it for publication if it has changed. */
static void
update_note(void)
{
	const char *text = address_notes_describe(&addresses[guc_node_id]);

	if (strncmp(note, text, sizeof(note) - 1) != 0)
	{
		strlcpy(note, text, sizeof(note));
		publish_due = true;
	}
}

/* Copies the addresses and the description of problems to shared memory, if they have changed. */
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

	/*
	 * The sender process may hold messages for a peer whose address was not
	 * known.
	 */
	worker_wake(WORKER_SENDER);
}

/*
 * Takes the nodes' host names from the membership.  If they have changed, forgets the problems of
 * the old names, and schedules a check of the routes.
 */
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

/* Functions for the launcher */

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
	host_names_ask_again();
	look_at_ns = 0;
}

bool
addresses_ready(void)
{
	return (addresses[guc_node_id].length > 0 || guc_port != 0) &&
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

	was_local = addresses[guc_node_id].length > 0 && udp_can_open(&addresses[guc_node_id], 0);
	return can_listen;
}

/*
 * Checks, while the workers run, that the addresses to which they are bound still belong to this
 * host, and reports it if not.  Returns true if this node's address has newly become one of this
 * host's.  The sender process is bound to another address then, so the workers have to restart.
 *
 * That would depose a primary that no other node can replace, and empty its unlogged tables.  So in a cluster with one
 * voter, the sender is only told to open a new socket.
 */
static bool
watch_sockets(uint64 now_ns)
{
	const PeerAddress *own = &addresses[guc_node_id];
	const PeerAddress *listen = &addresses[LISTEN_KEY];
	bool		is_local = own->length > 0 && udp_can_open(own, 0);

	if (was_local && !is_local)
		address_notes_socket(own, now_ns);
	else if (!udp_can_open(listen, 0))
		address_notes_socket(listen, now_ns);
	else
		address_notes_end_socket_trouble(&addresses[LISTEN_KEY], now_ns);
	if (is_local && !was_local && guc_port != 0 &&
		membership_count_role(&members_current()->membership, RAFT_NODE_VOTER) == 1)
		was_local = publish_due = true;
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

	/* This restarts the workers only at a check of the routes. */
	if (is_running && !has_moved)
		has_moved = watch_sockets(now_ns) && now_ns >= look_at_ns;
	watch_at_ns = now_ns + WATCH_INTERVAL_NS;
	if (now_ns >= look_at_ns)
	{
		address_notes_look_for_misled(now_ns);
		look_at_ns = now_ns + (addresses[guc_node_id].length > 0 || !host_names_get(guc_node_id)->is_wanted ?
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
addresses_next_deadline(void)
{
	uint64		deadline_ns = host_names_next_deadline();

	return Min(deadline_ns, Min(look_at_ns, watch_at_ns));
}

pgsocket
addresses_socket(void)
{
	return resolver_socket();
}
