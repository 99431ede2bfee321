/*-------------------------------------------------------------------------
 *
 * addresses.c
 *		Where the nodes are: what follows from their names and the ways to them.
 *
 * Runs in the launcher only.  Waits for nothing but SharedState.lock: names are
 * resolved by host_names.c, and this file tells what is wrong.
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

/* ----------
 * What the log and the column "note" say about the addresses
 *
 * Trouble is logged when it begins, and rarely while it lasts.
 * ----------
 */

/* Say again what is wrong with the own address. */
#define TROUBLE_INTERVAL_NS		(600 * CLOCK_NS_PER_S)

/* What keeps this node's own address from being of use. */
typedef struct Trouble
{
	uint64		since_ns;		/* 0: there is none */
	uint64		told_ns;		/* when the log told of it last */
	char		phrase[SHARED_NOTE_SIZE];	/* for the status */
} Trouble;

static Trouble address_trouble; /* others cannot reach it, or it is not found */
static Trouble socket_trouble;	/* no socket can be bound to it */

/* Peers whose names lead to this host, and which were never heard. */
static bool is_misled[RAFT_MAX_NODES];
static uint64 begin_ns;			/* since when the names are as they are */

/* Returns whether the log is to tell of it now. */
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

/* The own address is on loopback, although that node is on another host. */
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

/* The own name leads to loopback, and no route tells of a better address. */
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

/* A route has told of one. */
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

/* No socket can be bound to that address; the reason is in errno. */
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

/* Which peers were never heard, and have a name that leads to this host? */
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

/* What was found out about the peers was for former names. */
static void
address_notes_forget_peers(uint64 now_ns)
{
	memset(is_misled, 0, sizeof(is_misled));
	begin_ns = now_ns;
}

/* What is wrong, in a few words; palloc'd.  "own" is the address that is in use. */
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

		/* To what is its own, a host sends from that same address. */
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

/* Of which kind are the addresses that matter most?  AF_UNSPEC: nobody knows yet. */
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
		if (id != guc_node_id && host_names_get(id)->is_wanted && !host_names_get(id)->is_removed &&
			!host_names_is_silent(id, &published, now_ns))
			return true;
	}
	return false;
}

/* By which address do the others know this node?  Length 0: not known yet. */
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
		/* All nodes are on this host, unless a name tells otherwise. */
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
 * Where is the node, or where does this one listen?  With nodes on other hosts,
 * a name that leads to loopback means this host, which others know by another
 * address; but "localhost" as the address to listen on means just that.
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
	if (key == guc_node_id && guc_port != 0)
	{
		was_local = address->length > 0 && udp_can_open(address, 0);
		return false;
	}
	return former.length > 0 && (key == guc_node_id || key == LISTEN_KEY);
}

/* Returns whether this node's own address, or where it listens, has changed. */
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
 * While the workers run: is what they have bound to still this host's?  Where
 * it is, and was not, the sender uses another one; returns whether it is so.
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
