/*-------------------------------------------------------------------------
 *
 * addresses.c
 *		Where the nodes are: names and ways, and what follows from them.
 *
 * Runs in the launcher only.  Waits for nothing but SharedState.lock: names are
 * resolved in a child process (resolver.c).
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

#include "clock.h"
#include "config.h"
#include "pipeline/addresses.h"
#include "pipeline/resolver.h"
#include "pipeline/udp.h"
#include "process/worker.h"
#include "report/diagnosis.h"
#include "shared/members.h"
#include "utils/memutils.h"

/* Ask again for a name that could not be resolved / of a silent peer. */
#define UNRESOLVED_INTERVAL_NS	(5 * CLOCK_NS_PER_S)
#define SILENT_INTERVAL_NS		(10 * CLOCK_NS_PER_S)

/* Look at ways and own address again / while there is none. */
#define LOOK_INTERVAL_NS		(10 * CLOCK_NS_PER_S)
#define LOST_INTERVAL_NS		(1 * CLOCK_NS_PER_S)

/* Say again what is wrong with the own address. */
#define TROUBLE_INTERVAL_NS		(600 * CLOCK_NS_PER_S)

/* The address to listen on is kept behind those of the nodes. */
#define LISTEN_KEY				RAFT_MAX_NODES
#define ADDRESS_KEYS			(RAFT_MAX_NODES + 1)

static PeerName names[ADDRESS_KEYS];
static bool is_wanted[ADDRESS_KEYS];	/* part of the configuration */
static bool is_removed[ADDRESS_KEYS];	/* is answered, but never missed */
static uint64 names_changes;	/* members_changes() that they are of */
static bool is_stored;			/* they are not of pg_leader.cluster */
static bool is_name[ADDRESS_KEYS];	/* needs the system's resolver */
static int	name_count;			/* how many do */
static bool is_answered[ADDRESS_KEYS];	/* a name that was asked for */
static bool is_reported[ADDRESS_KEYS];	/* logged as not resolved */
static int	literal_family = AF_UNSPEC; /* of all that is no name */
static int	wanted_family = AF_UNSPEC;	/* of all; AF_UNSPEC: not known yet */

static PeerAddress found[ADDRESS_KEYS]; /* length 0: not resolved */
static PeerAddress addresses[ADDRESS_KEYS]; /* length 0: not known */
static bool publish_due;		/* changed since last copied */

/*
 * A name may have several addresses.  Of this node's, that one counts from which
 * it reaches its peers; length 0: the resolver was not asked for one.
 */
static PeerAddress preferred;
static bool is_preferred_due;	/* it has not answered yet */

/* Was the own address this host's when the workers began?  See sender.c. */
static bool was_local;

static MemoryContext turn_context;	/* reset after each turn */
static uint64 begin_ns;			/* since when the names are as they are */
static uint64 resolve_at_ns;
static bool is_asked_anew;		/* all names are to be resolved once more */
static uint64 look_at_ns;
static LogLimit resolver_limit; /* messages that no resolver starts */

/* What the kernel says about the ways to the peers. */
typedef struct Surroundings
{
	int			outside;		/* a peer on another host; RAFT_NO_NODE: none
								 * is known */
	PeerAddress source;			/* from which most of those are reached;
								 * length 0: none is */
} Surroundings;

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

static char note[SHARED_NOTE_SIZE]; /* as published */

/*
 * Trouble with the own address: told when it begins, and rarely while it lasts
 */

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

/* Where the operator finds the nodes' addresses. */
static const char *
list_name(void)
{
	return is_stored ? "pg_leader_nodes" : "pg_leader.cluster";
}

static void
report_loopback(const Surroundings *around, uint64 now_ns)
{
	const char *host = names[config_node_id].host;
	char		text[NI_MAXHOST];

	if (!note_trouble(&address_trouble,
					  psprintf("other hosts cannot reach this node's address \"%s\" in %s",
							   host, list_name()), now_ns))
		return;
	ereport(WARNING,
			(errcode(ERRCODE_CONNECTION_EXCEPTION),
			 errmsg("other hosts cannot reach this node's address \"%s\"", host),
			 errdetail("It is a loopback address, and node %d is at \"%s\".",
					   around->outside,
					   peers_format_address(&found[around->outside], text,
											sizeof(text))),
			 is_stored ? errhint("Use pg_leader_alter_node() to set the address by which other hosts reach this node.") :
			 errhint("In pg_leader.cluster, write the address by which other hosts reach this node.")));
}

static void
report_no_way(uint64 now_ns)
{
	const char *host = names[config_node_id].host;
	char		text[NI_MAXHOST];

	peers_format_address(&found[config_node_id], text, sizeof(text));
	if (!note_trouble(&address_trouble,
					  psprintf("this node's host name \"%s\" resolves to loopback, and there is no route to its peers",
							   host), now_ns))
		return;
	ereport(WARNING,
			(errcode(ERRCODE_CONNECTION_EXCEPTION),
			 errmsg("could not find the address by which other hosts know node %d",
					config_node_id),
			 errdetail("On this host, its name \"%s\" resolves to \"%s\", which other hosts cannot reach, and there is no route to its peers.",
					   host, text),
			 errhint("Check this host's network.  In /etc/hosts, give \"%s\" the address by which other hosts reach it.",
					 host)));
}

/* The reason is in errno. */
static void
report_socket(const PeerAddress *address, uint64 now_ns)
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
					   config_node_id),
			 bind_errno == EADDRINUSE ?
			 errhint("Is another server with the same pg_leader.node_id running on this host?") :
			 bind_errno == EADDRNOTAVAIL ?
			 errhint("The address does not belong to this host.  Check pg_leader.node_id and %s, or set pg_leader.listen_addresses to an address of this host.",
					 list_name()) :
			 0));
}

static void
end_socket_trouble(uint64 now_ns)
{
	char		text[NI_MAXHOST];

	if (socket_trouble.since_ns == 0)
		return;
	ereport(LOG,
			(errmsg("address \"%s\" of node %d can be used, after %s",
					peers_format_address(&addresses[LISTEN_KEY], text,
										 sizeof(text)),
					config_node_id,
					diagnosis_duration(socket_trouble.since_ns, now_ns))));
	memset(&socket_trouble, 0, sizeof(socket_trouble));
}

/*
 * From what was found to what is published
 */

/* Has this node a name that is not resolved? */
static bool
is_own_unknown(void)
{
	return is_wanted[config_node_id] && found[config_node_id].length == 0;
}

/* Is there a name that was not even asked for yet? */
static bool
is_any_unasked(void)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (is_name[id] && !is_answered[id] && !is_removed[id])
			return true;
	}
	return false;
}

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

		if (id == config_node_id || found[id].length == 0 || is_removed[id] ||
			peers_on_loopback(&found[id]))
			continue;

		/* To what is its own, a host sends from that same address. */
		if (udp_find_source(&found[id], &source) &&
			peers_same_host(&source, &found[id]))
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

/* Of which kind must addresses be?  AF_UNSPEC: nobody knows yet. */
static int
choose_family(const Surroundings *around)
{
	const PeerAddress *own = &found[config_node_id];

	if (literal_family != AF_UNSPEC)
		return literal_family;
	if (own->length > 0 && !peers_on_loopback(own))
		return own->address.ss_family;
	if (around->outside != RAFT_NO_NODE)
		return found[around->outside].address.ss_family;
	return AF_UNSPEC;
}

/* Names that were resolved to another kind of address are asked for again. */
static void
drop_other_families(uint64 now_ns)
{
	for (int key = 0; key < ADDRESS_KEYS; key++)
	{
		if (wanted_family != AF_UNSPEC && key != config_node_id &&
			is_name[key] && found[key].length > 0 &&
			found[key].address.ss_family != wanted_family)
		{
			found[key].length = 0;
			if (is_removed[key])
				is_answered[key] = false;
			resolve_at_ns = now_ns;
		}
	}
}

/* Names that nobody has heard of for a while may have moved. */
static bool
is_silent(int node_id, const PublishedState *published, uint64 now_ns)
{
	uint64		heard_ns = published->peers[node_id].last_heard_ns;

	return heard_ns == 0 || now_ns >= heard_ns + SILENT_INTERVAL_NS;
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
		if (id != config_node_id && is_wanted[id] && !is_removed[id] &&
			!is_silent(id, &published, now_ns))
			return true;
	}
	return false;
}

/* By which address do the others know this node?  Length 0: not known yet. */
static PeerAddress
choose_own(const Surroundings *around, uint64 now_ns)
{
	PeerAddress own = found[config_node_id];
	const PeerAddress *former = &addresses[config_node_id];

	if (own.length == 0)
		return own;
	if (!peers_on_loopback(&own))
	{
		if (is_name[config_node_id] && around->source.length > 0 &&
			!peers_same_host(&around->source, &own) &&
			!peers_same_host(&around->source, &preferred) &&
			!is_still_good(former, now_ns))
		{
			preferred = around->source;
			is_preferred_due = true;
			resolve_at_ns = now_ns;
		}
		return is_preferred_due ? *former : own;
	}

	if (around->outside == RAFT_NO_NODE)
	{
		/* All nodes are on this host, unless a name tells otherwise. */
		if (is_name[config_node_id] && is_any_unasked())
			own.length = 0;
		return own;
	}
	if (!is_name[config_node_id])
	{
		report_loopback(around, now_ns);
		return own;
	}
	if (is_still_good(former, now_ns))
		return *former;
	if (around->source.length == 0)
	{
		if (former->length == 0)
			report_no_way(now_ns);
		return *former;
	}
	own = around->source;
	peers_set_port(&own, names[config_node_id].port);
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
	PeerAddress address = found[key];

	if (key == LISTEN_KEY && !is_wanted[key])
		return *own;
	if (is_name[key] && address.length > 0 && peers_on_loopback(&address) &&
		around->outside != RAFT_NO_NODE &&
		own->length > 0 && !peers_on_loopback(own) &&
		!(key == LISTEN_KEY && peers_is_loopback(&names[key])))
	{
		address = *own;
		peers_set_port(&address, names[key].port);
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

static void
report_learnt_address(void)
{
	char		own_text[NI_MAXHOST];
	char		found_text[NI_MAXHOST];

	ereport(LOG,
			(errmsg("node %d uses address \"%s\", from which this host reaches its peers",
					config_node_id,
					peers_format_address(&addresses[config_node_id], own_text,
										 sizeof(own_text))),
			 errdetail("On this host, its name \"%s\" resolves to \"%s\", which other hosts cannot reach.",
					   names[config_node_id].host,
					   peers_format_address(&found[config_node_id], found_text,
											sizeof(found_text))),
			 errhint("If other nodes use another address for it, give \"%s\" that address in this host's /etc/hosts.",
					 names[config_node_id].host)));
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
	wanted_family = choose_family(&around);
	drop_other_families(now_ns);

	own = choose_own(&around, now_ns);
	has_moved = use_address(config_node_id, &own);
	if (own.length > 0 && !peers_on_loopback(&own) &&
		peers_on_loopback(&found[config_node_id]) &&
		!peers_same_host(&own, &former))
		report_learnt_address();

	if ((own.length > 0 || config_port != 0) && is_wanted[LISTEN_KEY] &&
		strcmp(names[LISTEN_KEY].host, PEER_HOST_ANY) == 0)
	{
		const char *problem;

		if (!peers_resolve(&names[LISTEN_KEY],
						   config_port != 0 ? AF_UNSPEC : own.address.ss_family,
						   &found[LISTEN_KEY], &problem))
			elog(ERROR, "could not make wildcard address: %s", problem);
	}

	for (int key = 0; key < ADDRESS_KEYS; key++)
	{
		PeerAddress address;

		if (key == config_node_id)
			continue;
		address = choose_other(key, &around, &own);
		has_moved |= use_address(key, &address);
	}

	if (own.length > 0 && !peers_on_loopback(&own))
		memset(&address_trouble, 0, sizeof(address_trouble));
	return has_moved;
}

/* Which peers were never heard, and have a name that leads to this host? */
static void
look_for_misled(uint64 now_ns)
{
	static PublishedState published;
	bool		is_published;

	if (name_count == 0)
		return;
	is_published = shared_state_read(&published);
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		char		text[NI_MAXHOST];
		bool		was_misled = is_misled[id];

		is_misled[id] = id != config_node_id && is_name[id] && !is_removed[id] &&
			found[id].length > 0 && peers_on_loopback(&found[id]) &&
			!peers_is_loopback(&names[id]) &&
			pg_strcasecmp(names[id].host, names[config_node_id].host) != 0 &&
			now_ns - begin_ns >= SILENT_INTERVAL_NS &&
			(!is_published || published.peers[id].last_heard_ns == 0);
		if (is_misled[id] && !was_misled)
			ereport(WARNING,
					(errcode(ERRCODE_CONNECTION_EXCEPTION),
					 errmsg("host name \"%s\" of node %d resolves to this host, and no message has arrived from that node",
							names[id].host, id),
					 errdetail("On this host, the name has address \"%s\".",
							   peers_format_address(&found[id], text,
													sizeof(text))),
					 errhint("If node %d runs on another host, correct this host's /etc/hosts.",
							 id)));
	}
}

/* For the status: what is wrong with the addresses, in a few words. */
static void
update_note(void)
{
	StringInfoData text;
	int			own = config_node_id;

	initStringInfo(&text);
	if (is_own_unknown() || (is_name[LISTEN_KEY] && found[LISTEN_KEY].length == 0))
	{
		int			key = is_own_unknown() ? own : LISTEN_KEY;

		appendStringInfo(&text, is_reported[key] ?
						 "this node's host name \"%s\" cannot be resolved" :
						 "this node's host name \"%s\" is being resolved",
						 names[key].host);
	}
	else if (is_wanted[own] && addresses[own].length == 0 && address_trouble.since_ns == 0)
		appendStringInfoString(&text, "the host names of this node's peers are being resolved");
	if (config_port != 0 && is_wanted[own] && names[own].port != config_port)
	{
		diagnosis_separate(&text, 0);
		appendStringInfo(&text, "this node's address in the cluster has port %d, but pg_leader.port is %d",
						 names[own].port, config_port);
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
						 names[id].host, id);
	}

	if (strncmp(note, text.data, sizeof(note) - 1) != 0)
	{
		strlcpy(note, text.data, sizeof(note));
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

/*
 * Names and numbers
 */

/* Give a key that name, or none if the host is empty; returns whether it is a new one. */
static bool
set_name(int key, const PeerName *name)
{
	const char *problem;

	if (name->port == names[key].port && strcmp(name->host, names[key].host) == 0)
		return false;
	names[key] = *name;
	is_wanted[key] = name->host[0] != '\0';
	is_answered[key] = is_reported[key] = false;
	memset(&found[key], 0, sizeof(found[key]));
	if (key == config_node_id)
	{
		preferred.length = 0;
		is_preferred_due = false;
		memset(&address_trouble, 0, sizeof(address_trouble));
	}

	/* The number of an interface changes when it is created again. */
	is_name[key] = is_wanted[key] && (resolver_needed(name) || strchr(name->host, '%') != NULL);
	if (is_wanted[key] && !is_name[key] && strcmp(name->host, PEER_HOST_ANY) != 0 &&
		!peers_resolve(name, AF_UNSPEC, &found[key], &problem))
		elog(ERROR, "could not resolve address \"%s\": %s", name->host, problem);
	return true;
}

/* Where to listen; an empty host: on the own address. */
static PeerName
choose_listen_name(void)
{
	PeerName	name = {.port = config_port != 0 ? config_port : names[config_node_id].port};
	char	   *detail = NULL;

	if (config_listen_addresses[0] != '\0')
	{
		if (!peers_parse_host(config_listen_addresses, name.host, &detail))
			elog(ERROR, "could not parse pg_leader.listen_addresses: %s", detail);
	}
	else if (config_port != 0)
		strlcpy(name.host, PEER_HOST_ANY, sizeof(name.host));
	return name;
}

/* Take the names from the membership; what is known of those that stay is kept. */
static void
follow_members(uint64 now_ns)
{
	const MemberList *list;
	PeerName	listen;
	bool		is_changed = false;

	/* In this order: a change in between is noticed at the next call. */
	names_changes = members_changes();
	list = members_current();
	is_stored = roster_is_stored(&list->roster);
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		bool		was_removed = is_removed[id];

		is_removed[id] = id != config_node_id && roster_role(&list->roster, id) == RAFT_NODE_NONE;
		is_changed |= set_name(id, &list->addresses[id]) || is_removed[id] != was_removed;
	}
	listen = choose_listen_name();
	if (!set_name(LISTEN_KEY, &listen) && !is_changed)
		return;

	name_count = 0;
	literal_family = AF_UNSPEC;
	for (int key = 0; key < ADDRESS_KEYS; key++)
	{
		name_count += is_name[key];

		/* All have one kind (settings.c), but IPv6's wildcard takes IPv4 too. */
		if (literal_family == AF_UNSPEC && !is_removed[key] && strcmp(names[key].host, "::") != 0)
			literal_family = peers_literal_family(&names[key]);
	}
	memset(is_misled, 0, sizeof(is_misled));
	begin_ns = resolve_at_ns = look_at_ns = now_ns;

	/* Answers that are on their way may be for former names. */
	resolver_stop();
}

static void
report_unresolved(const ResolverAnswer *answer)
{
	int			key = answer->key;

	if (is_reported[key] || is_removed[key])
		return;
	is_reported[key] = true;

	if (key == config_node_id || key == LISTEN_KEY)
		ereport(WARNING,
				(errcode(ERRCODE_CONNECTION_EXCEPTION),
				 errmsg("could not resolve this node's host name \"%s\": %s",
						names[key].host, answer->problem),
				 errdetail("This node takes no part in elections until the name can be resolved."),
				 errhint("Check %s and pg_leader.listen_addresses, and this host's resolver.",
						 list_name())));
	else
		ereport(LOG,
				(errcode(ERRCODE_CONNECTION_EXCEPTION),
				 errmsg("could not resolve host name \"%s\" of node %d: %s",
						names[key].host, key, answer->problem)));
}

static void
take_answer(const ResolverAnswer *answer, uint64 now_ns)
{
	int			key = answer->key;
	PeerAddress old = found[key];
	char		old_text[NI_MAXHOST];
	char		new_text[NI_MAXHOST];

	is_answered[key] = true;
	if (key == config_node_id)
		is_preferred_due = false;

	/* A name that cannot be resolved now keeps the address that it had. */
	if (answer->address.length == 0)
	{
		if (old.length == 0)
			report_unresolved(answer);
		return;
	}
	if (old.length == answer->address.length &&
		memcmp(&old.address, &answer->address.address, old.length) == 0)
		return;

	found[key] = answer->address;
	if (is_reported[key] || old.length > 0)
		ereport(LOG,
				(errmsg("host name \"%s\" has address \"%s\"",
						names[key].host,
						peers_format_address(&answer->address, new_text,
											 sizeof(new_text))),
				 old.length > 0 ?
				 errdetail("The previous address was \"%s\".",
						   peers_format_address(&old, old_text,
												sizeof(old_text))) : 0));
	is_reported[key] = false;

	/* Once this is known, the others' turn comes at once. */
	if (key == config_node_id && old.length == 0)
		resolve_at_ns = now_ns;
}

/* Is there a reason to ask for this name? */
static bool
is_question(int key, const PublishedState *published, uint64 now_ns)
{
	if (!is_name[key])
		return false;

	/* The own address comes first: its kind may decide on the others'. */
	if (is_own_unknown() && key != config_node_id && !(key == LISTEN_KEY && config_port != 0))
		return false;
	if (is_removed[key])
		return !is_answered[key] || is_asked_anew;
	if (found[key].length == 0 || (key == config_node_id && is_preferred_due))
		return true;

	if (is_asked_anew)
		return true;

	/* The own name may have moved if its address cannot be bound. */
	if (key == config_node_id || key == LISTEN_KEY)
		return socket_trouble.since_ns != 0;
	return published != NULL && is_silent(key, published, now_ns);
}

/*
 * Of several addresses, which one?  The present one, if it serves: resolvers
 * change the order from answer to answer.
 */
static PeerAddress
choose_preferred(int key, const PublishedState *published, uint64 now_ns)
{
	static const PeerAddress any = {.length = 0};
	bool		is_own = key == config_node_id || key == LISTEN_KEY;

	if (key == config_node_id && is_preferred_due)
		return preferred;
	if (found[key].length == 0 || peers_on_loopback(&found[key]) ||
		(!is_own && published != NULL && is_silent(key, published, now_ns)))
		return any;
	return found[key];
}

/* Ask for all names that are not known, and for those of silent peers. */
static void
start_resolver(uint64 now_ns)
{
	static ResolverQuestion questions[ADDRESS_KEYS];
	static PublishedState published;
	int			count = 0;
	bool		is_any_unknown = is_own_unknown();
	bool		is_published = shared_state_read(&published);
	uint64		suppressed;

	for (int key = 0; key < ADDRESS_KEYS; key++)
	{
		if (!is_question(key, is_published ? &published : NULL, now_ns))
			continue;
		questions[count].key = key;
		questions[count].name = names[key];
		questions[count].preferred =
			choose_preferred(key, is_published ? &published : NULL, now_ns);
		count++;
		is_any_unknown |= found[key].length == 0;
	}

	is_asked_anew = false;
	resolve_at_ns = now_ns + (is_any_unknown ? UNRESOLVED_INTERVAL_NS :
							  SILENT_INTERVAL_NS);
	if (count > 0 && !resolver_start(questions, count, wanted_family) &&
		worker_may_log(&resolver_limit, now_ns, &suppressed))
		ereport(LOG,
				(errmsg("could not start a process to resolve host names: %m")));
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
	is_asked_anew = true;
	resolve_at_ns = 0;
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
		end_socket_trouble(now_ns);
	else
		report_socket(address, now_ns);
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
		report_socket(own, now_ns);
	else if (!udp_can_open(listen, 0))
		report_socket(listen, now_ns);
	else
		end_socket_trouble(now_ns);
	return is_local && !was_local;
}

bool
addresses_advance(uint64 now_ns, bool is_running)
{
	MemoryContext caller = MemoryContextSwitchTo(turn_context);
	ResolverAnswer answer;
	bool		is_new = false;
	bool		has_moved = false;

	if (members_changes() != names_changes)
		follow_members(now_ns);
	while (resolver_next(&answer))
	{
		take_answer(&answer, now_ns);
		is_new = true;
	}

	if (is_new || now_ns >= look_at_ns)
		has_moved = settle(now_ns);
	if (now_ns >= look_at_ns)
	{
		if (is_running && !has_moved)
			has_moved = watch_sockets(now_ns);
		look_for_misled(now_ns);
		look_at_ns = now_ns + (addresses[config_node_id].length > 0 || !is_wanted[config_node_id] ?
							   LOOK_INTERVAL_NS : LOST_INTERVAL_NS);
	}

	if (name_count > 0 && now_ns >= resolve_at_ns &&
		resolver_socket() == PGINVALID_SOCKET)
		start_resolver(now_ns);
	update_note();
	publish();
	MemoryContextSwitchTo(caller);
	MemoryContextReset(turn_context);
	return has_moved;
}

uint64
addresses_next_deadline(uint64 now_ns)
{
	uint64		deadline_ns = look_at_ns;

	if (name_count > 0 && resolver_socket() == PGINVALID_SOCKET)
		deadline_ns = Min(deadline_ns, resolve_at_ns);
	return deadline_ns;
}

pgsocket
addresses_socket(void)
{
	return resolver_socket();
}
