/*-------------------------------------------------------------------------
 *
 * addresses.c
 *		Determines the nodes' addresses from their names and from the routes to them.
 *
 * This code runs in the launcher only, and waits for nothing but SharedState.lock.  host_names.c
 * resolves the names; this file chooses the addresses, and reports problems with them.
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

#include <netdb.h>

#include "guc_values.h"
#include "members/peers.h"
#include "net/addresses.h"
#include "net/host_names.h"
#include "net/resolver.h"
#include "net/udp.h"
#include "port/clock.h"
#include "process/worker.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "utils/memutils.h"

/*
 * The interval between checks of the routes and of this node's address; and the interval while it has
 * no address.
 */
#define LOOK_INTERVAL_NS		(10 * CLOCK_NS_PER_S)
#define LOST_INTERVAL_NS		(1 * CLOCK_NS_PER_S)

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

/* What the kernel's routes say about the peers. */
typedef struct Surroundings
{
	int			outside;		/* a peer on another host; RAFT_NO_NODE if
								 * none is known */
	PeerAddress source;			/* the source address for most such peers;
								 * length 0 if none has a route */
} Surroundings;

/* ----------
 * What the log and the column "note" say about the addresses
 *
 * A problem is logged when it begins, and rarely while it lasts.
 * ----------
 */

/* A problem with this node's address is logged again at this interval. */
#define TROUBLE_INTERVAL_NS		(600 * CLOCK_NS_PER_S)

/* A problem that makes this node's own address unusable. */
typedef struct Trouble
{
	uint64		since_ns;		/* when the problem began; 0 if there is none */
	uint64		told_ns;		/* when it was last logged */
	char		phrase[SHARED_NOTE_SIZE];	/* its text for the column "note" */
} Trouble;

static Trouble address_trouble; /* the own address is unreachable for others,
								 * or unknown */
static Trouble socket_trouble;	/* no socket can be bound to the address */

/* By node ID: true for a peer whose name resolves to this host, and which was never heard. */
static bool is_misled[RAFT_MAX_NODES];
static uint64 begin_ns;			/* when the nodes' names last changed */

/*
 * Records a problem with its text.  Returns true if it should be logged now: it is new, its text has
 * changed, or it was last logged TROUBLE_INTERVAL_NS ago.
 */
static bool
note_trouble(Trouble *trouble, const char *phrase, uint64 now_ns)
{
	bool		is_same = strncmp(trouble->phrase, phrase,
								  sizeof(trouble->phrase) - 1) == 0;

	if (trouble->since_ns == 0)
		trouble->since_ns = now_ns;
	else if (is_same && now_ns - trouble->told_ns < TROUBLE_INTERVAL_NS)
		return false;
	strlcpy(trouble->phrase, phrase, sizeof(trouble->phrase));
	trouble->told_ns = now_ns;
	return true;
}

/*
 * Reports that this node's address is a loopback address, although the peer "outside" is on another
 * host.
 */
static void
address_notes_loopback(int outside, uint64 now_ns)
{
	const char *host = host_names_get(guc_node_id)->name.host;
	char		text[NI_MAXHOST];

	if (!note_trouble(&address_trouble,
					  psprintf("other hosts cannot reach this node's address \"%s\" in %s",
							   host, host_names_list()), now_ns))
		return;
	ereport(WARNING,
			(errcode(ERRCODE_CONNECTION_EXCEPTION),
			 errmsg("other hosts cannot reach this node's address \"%s\"", host),
			 errdetail("It is a loopback address, and node %d is at \"%s\".",
					   outside,
					   peers_format_address(&host_names_get(outside)->found, text,
											sizeof(text))),
			 host_names_are_stored() ? errhint("Use pg_leader_alter_node() to set the address by which other hosts "
											   "reach this node.") :
			 errhint("In pg_leader.cluster, write the address by which other hosts reach this node.")));
}

/*
 * Reports that this node's name resolves to a loopback address, and that no route to a peer shows a
 * better one.
 */
static void
address_notes_no_way(uint64 now_ns)
{
	const char *host = host_names_get(guc_node_id)->name.host;
	char		text[NI_MAXHOST];

	peers_format_address(&host_names_get(guc_node_id)->found, text, sizeof(text));
	if (!note_trouble(&address_trouble,
					  psprintf("this node's host name \"%s\" resolves to loopback, and there is no route to its peers",
							   host), now_ns))
		return;
	ereport(WARNING,
			(errcode(ERRCODE_CONNECTION_EXCEPTION),
			 errmsg("could not find the address by which other hosts know node %d",
					guc_node_id),
			 errdetail("On this host, its name \"%s\" resolves to \"%s\", which other hosts cannot reach, "
					   "and there is no route to its peers.",
					   host, text),
			 errhint("Check this host's network.  In /etc/hosts, "
					 "give \"%s\" the address by which other hosts reach it.",
					 host)));
}

/*
 * Logs that this node uses the source address of the route to its peers, because its name resolves to
 * loopback.
 */
static void
address_notes_learnt(const PeerAddress *own)
{
	char		own_text[NI_MAXHOST];
	char		found_text[NI_MAXHOST];

	ereport(LOG,
			(errmsg("node %d uses address \"%s\", from which this host reaches its peers",
					guc_node_id,
					peers_format_address(own, own_text,
										 sizeof(own_text))),
			 errdetail("On this host, its name \"%s\" resolves to \"%s\", which other hosts cannot reach.",
					   host_names_get(guc_node_id)->name.host,
					   peers_format_address(&host_names_get(guc_node_id)->found, found_text,
											sizeof(found_text))),
			 errhint("If other nodes use another address for it, give \"%s\" that address in this host's /etc/hosts.",
					 host_names_get(guc_node_id)->name.host)));
}

static void
address_notes_end_own_trouble(void)
{
	memset(&address_trouble, 0, sizeof(address_trouble));
}

/* Reports that no socket can be bound to that address.  The caller leaves the reason in errno. */
static void
address_notes_socket(const PeerAddress *address, uint64 now_ns)
{
	int			bind_errno = errno;
	char		text[NI_MAXHOST];
	const char *phrase;

	peers_format_address(address, text, sizeof(text));
	if (bind_errno == EADDRNOTAVAIL)
		phrase = psprintf("this host does not have the node's address \"%s\"",
						  text);
	else if (bind_errno == EADDRINUSE)
		phrase = psprintf("another process uses the node's address \"%s\"",
						  text);
	else
		phrase = psprintf("the node's address \"%s\" cannot be used: %s",
						  text, strerror(bind_errno));
	if (!note_trouble(&socket_trouble, phrase, now_ns))
		return;
	errno = bind_errno;
	ereport(WARNING,
			(errcode_for_socket_access(),
			 errmsg("could not bind UDP address \"%s\": %m", text),
			 errdetail("Node %d takes no part in elections until the address can be used.",
					   guc_node_id),
			 bind_errno == EADDRINUSE ?
			 errhint("Is another server with the same pg_leader.node_id running on this host?") :
			 bind_errno == EADDRNOTAVAIL ?
			 errhint("The address does not belong to this host.  Check pg_leader.node_id and %s, "
					 "or set pg_leader.listen_addresses to an address of this host.",
					 host_names_list()) :
			 0));
}

/*
 * Clears the problem that the address could not be bound, and logs its end.  Does nothing if there was
 * no such problem.
 */
static void
address_notes_end_socket_trouble(const PeerAddress *listen, uint64 now_ns)
{
	char		text[NI_MAXHOST];

	if (socket_trouble.since_ns == 0)
		return;
	ereport(LOG,
			(errmsg("address \"%s\" of node %d can be used, after %s",
					peers_format_address(listen, text,
										 sizeof(text)),
					guc_node_id,
					diagnosis_duration(socket_trouble.since_ns, now_ns))));
	memset(&socket_trouble, 0, sizeof(socket_trouble));
}

static bool
address_notes_has_socket_trouble(void)
{
	return socket_trouble.since_ns != 0;
}

/*
 * Finds the peers that were never heard and whose names resolve to a loopback address, and warns once
 * about each.  That usually means a wrong entry in /etc/hosts.
 */
static void
address_notes_look_for_misled(uint64 now_ns)
{
	static PublishedState published;
	bool		is_published = shared_state_read(&published);

	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		char		text[NI_MAXHOST];
		bool		was_misled = is_misled[id];

		is_misled[id] = id != guc_node_id && host_names_get(id)->is_name && !host_names_get(id)->is_removed &&
			host_names_get(id)->found.length > 0 && peers_on_loopback(&host_names_get(id)->found) &&
			!peers_is_loopback(&host_names_get(id)->name) &&
			pg_strcasecmp(host_names_get(id)->name.host, host_names_get(guc_node_id)->name.host) != 0 &&
			now_ns - begin_ns >= SILENT_INTERVAL_NS &&
			(!is_published || published.peers[id].last_heard_ns == 0);
		if (is_misled[id] && !was_misled)
			ereport(WARNING,
					(errcode(ERRCODE_CONNECTION_EXCEPTION),
					 errmsg("host name \"%s\" of node %d resolves to this host, "
							"and no message has arrived from that node",
							host_names_get(id)->name.host, id),
					 errdetail("On this host, the name has address \"%s\".",
							   peers_format_address(&host_names_get(id)->found, text,
													sizeof(text))),
					 errhint("If node %d runs on another host, correct this host's /etc/hosts.",
							 id)));
	}
}

/* Forgets which peers' names resolve to this host.  To be called when the names have changed. */
static void
address_notes_forget_peers(uint64 now_ns)
{
	memset(is_misled, 0, sizeof(is_misled));
	begin_ns = now_ns;
}

/*
 * Returns a palloc'd description of all problems with addresses, for the column "note"; it is empty if
 * there are none.  "own" is the address that this node uses.
 */
static char *
address_notes_describe(const PeerAddress *own)
{
	StringInfoData text;
	int			self = guc_node_id;

	initStringInfo(&text);
	if (host_names_own_is_unknown() ||
		(host_names_get(LISTEN_KEY)->is_name && host_names_get(LISTEN_KEY)->found.length == 0))
	{
		int			key = host_names_own_is_unknown() ? self : LISTEN_KEY;

		appendStringInfo(&text, host_names_get(key)->is_reported ?
						 "this node's host name \"%s\" cannot be resolved" :
						 "this node's host name \"%s\" is being resolved",
						 host_names_get(key)->name.host);
	}
	else if (host_names_get(self)->is_wanted && own->length == 0 && address_trouble.since_ns == 0)
		appendStringInfoString(&text, "the host names of this node's peers are being resolved");
	if (guc_port != 0 && host_names_get(self)->is_wanted && host_names_get(self)->name.port != guc_port)
	{
		diagnosis_separate(&text, 0);
		appendStringInfo(&text, "this node's address in the cluster has port %d, but pg_leader.port is %d",
						 host_names_get(self)->name.port, guc_port);
	}
	if (address_trouble.since_ns != 0)
	{
		diagnosis_separate(&text, 0);
		appendStringInfoString(&text, address_trouble.phrase);
	}
	if (socket_trouble.since_ns != 0)
	{
		diagnosis_separate(&text, 0);
		appendStringInfoString(&text, socket_trouble.phrase);
	}
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (!is_misled[id])
			continue;
		diagnosis_separate(&text, 0);
		appendStringInfo(&text, "host name \"%s\" of node %d resolves to this host",
						 host_names_get(id)->name.host, id);
	}
	return text.data;
}

/* ----------
 * The addresses
 * ----------
 */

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

	return Min(deadline_ns, look_at_ns);
}

pgsocket
addresses_socket(void)
{
	return resolver_socket();
}
