/*-------------------------------------------------------------------------
 *
 * host_names.c
 *		Keeps the nodes' hosts as the operator has written them, and the addresses to which they resolve.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <netdb.h>
#include <sys/socket.h>

#include "guc_values.h"
#include "internals/compat.h"
#include "net/host_names.h"
#include "net/resolver.h"
#include "port/clock.h"
#include "process/worker.h"
#include "shared/members.h"
#include "shared/shared_state.h"

/* A name that could not be resolved is tried again at this interval. */
#define UNRESOLVED_INTERVAL_NS	(5 * CLOCK_NS_PER_S)

/* The name of a peer whose datagrams come from another address is resolved again at this interval. */
#define MOVED_INTERVAL_NS		CLOCK_NS_PER_S

static HostName hosts[ADDRESS_KEYS];
static uint64 names_changes;	/* members_changes() when the names were taken */
static bool is_stored;			/* the names are from a stored membership */
static int	name_count;			/* the number of hosts that need the resolver */
static int	literal_family = AF_UNSPEC; /* the family of the address literals */
static int	wanted_family = AF_UNSPEC;	/* the family for all addresses;
										 * AF_UNSPEC if not known yet */

static PeerAddress preferred;	/* the preferred address of this node's name;
								 * length 0 if none */
static bool is_preferred_due;	/* the resolver has yet to answer with that
								 * preference */

static uint64 resolve_at_ns;
static uint64 asked_ns;			/* when the resolver was last due */
static bool is_asked_again;		/* all names are to be resolved once more */
static LogLimit resolver_limit; /* limits the message that the resolver could
								 * not be started */

const HostName *
host_names_get(int key)
{
	return &hosts[key];
}

bool
host_names_are_stored(void)
{
	return is_stored;
}

const char *
host_names_list(void)
{
	return is_stored ? "pg_leader_nodes" : "pg_leader.cluster";
}

bool
host_names_own_is_unknown(void)
{
	return hosts[guc_node_id].is_wanted && hosts[guc_node_id].found.length == 0;
}

bool
host_names_any_unasked(void)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (hosts[id].is_name && !hosts[id].is_answered && !hosts[id].is_removed)
			return true;
	}
	return false;
}

bool
host_names_is_silent(int node_id, const PublishedState *published, uint64 now_ns)
{
	uint64		heard_ns = published->peers[node_id].last_heard_ns;

	return heard_ns == 0 || now_ns >= heard_ns + SILENT_INTERVAL_NS;
}

/* ----------
 * Names
 * ----------
 */

/*
 * Sets the host for a key, which is a node ID or LISTEN_KEY, or clears it if the host is empty, and
 * returns true if that is a change.  An address literal is converted at once; a name is left to the
 * resolver.
 */
static bool
set_name(int key, const PeerName *name)
{
	const char *problem;

	if (name->port == hosts[key].name.port && strcmp(name->host, hosts[key].name.host) == 0)
		return false;
	hosts[key].name = *name;
	hosts[key].is_wanted = name->host[0] != '\0';
	hosts[key].is_answered = hosts[key].is_reported = false;
	memset(&hosts[key].found, 0, sizeof(hosts[key].found));
	if (key == guc_node_id)
	{
		preferred.length = 0;
		is_preferred_due = false;
	}

	/*
	 * An IPv6 literal with a scope is resolved repeatedly like a name,
	 * because the number of its interface changes when the interface is
	 * created again.
	 */
	hosts[key].is_name = hosts[key].is_wanted && (resolver_needed(name) || strchr(name->host, '%') != NULL);
	if (hosts[key].is_wanted && !hosts[key].is_name && strcmp(name->host, PEER_HOST_ANY) != 0 &&
		!peers_resolve(name, AF_UNSPEC, &hosts[key].found, &problem))
		elog(ERROR, "could not resolve address \"%s\": %s", name->host, problem);
	return true;
}

/*
 * Returns the host and port to listen on, by pg_leader.listen_addresses and pg_leader.port.  An empty
 * host means this node's own address.
 */
static PeerName
choose_listen_name(void)
{
	PeerName	name = {.port = guc_port != 0 ? guc_port : hosts[guc_node_id].name.port};
	char	   *detail = NULL;

	if (guc_listen_addresses[0] != '\0')
	{
		if (!peers_parse_host(guc_listen_addresses, name.host, &detail))
			elog(ERROR, "could not parse pg_leader.listen_addresses: %s", detail);
	}
	else if (guc_port != 0)
		strlcpy(name.host, PEER_HOST_ANY, sizeof(name.host));
	return name;
}

NamesChange
host_names_follow_members(uint64 now_ns)
{
	const MemberList *list;
	PeerName	listen;
	bool		is_changed = false;
	bool		is_own_changed = false;

	/*
	 * Read the counter before the list, so that a change in between is
	 * noticed at the next call.
	 */
	names_changes = members_changes();
	list = members_current();
	is_stored = membership_is_stored(&list->membership);
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		bool		was_removed = hosts[id].is_removed;
		bool		is_new = set_name(id, &list->addresses[id]);

		hosts[id].is_removed = id != guc_node_id && membership_role(&list->membership, id) == RAFT_NODE_NONE;
		is_changed |= is_new || hosts[id].is_removed != was_removed;
		is_own_changed |= is_new && id == guc_node_id;
	}
	listen = choose_listen_name();
	if (!set_name(LISTEN_KEY, &listen) && !is_changed)
		return NAMES_SAME;

	name_count = 0;
	literal_family = AF_UNSPEC;
	for (int key = 0; key < ADDRESS_KEYS; key++)
	{
		name_count += hosts[key].is_name;

		/*
		 * The first address literal gives the family, because all literals
		 * have the same one (guc_rules.c).  IPv6's wildcard does not count,
		 * as it accepts IPv4 too.
		 */
		if (literal_family == AF_UNSPEC && !hosts[key].is_removed && strcmp(hosts[key].name.host, "::") != 0)
			literal_family = peers_literal_family(&hosts[key].name);
	}
	resolve_at_ns = now_ns;

	/*
	 * A running resolver may be working on the previous names, so discard its
	 * answers.
	 */
	resolver_stop();
	return is_own_changed ? NAMES_OWN_CHANGED : NAMES_CHANGED;
}

bool
host_names_are_outdated(void)
{
	return members_changes() != names_changes;
}

/* ----------
 * Which addresses are wanted
 * ----------
 */

void
host_names_set_family(int family, uint64 now_ns)
{
	wanted_family = literal_family != AF_UNSPEC ? literal_family : family;
	for (int key = 0; key < ADDRESS_KEYS; key++)
	{
		if (wanted_family != AF_UNSPEC && key != guc_node_id &&
			hosts[key].is_name && hosts[key].found.length > 0 &&
			hosts[key].found.address.ss_family != wanted_family)
		{
			hosts[key].found.length = 0;
			if (hosts[key].is_removed)
				hosts[key].is_answered = false;
			resolve_at_ns = now_ns;
		}
	}
}

void
host_names_resolve_wildcard(int family)
{
	HostName   *listen = &hosts[LISTEN_KEY];
	const char *problem;

	if (strcmp(listen->name.host, PEER_HOST_ANY) == 0 &&
		!peers_resolve(&listen->name, family, &listen->found, &problem))
		elog(ERROR, "could not make wildcard address: %s", problem);
}

bool
host_names_is_preferred(const PeerAddress *source)
{
	return peers_same_host(source, &preferred);
}

void
host_names_prefer(const PeerAddress *source, uint64 now_ns)
{
	preferred = *source;
	is_preferred_due = true;
	resolve_at_ns = now_ns;
}

bool
host_names_awaits_preferred(void)
{
	return is_preferred_due;
}

/* ----------
 * The resolver
 * ----------
 */

/*
 * Logs that a name could not be resolved, once until it resolves again.  For this node's own name, that
 * is a warning.
 */
static void
report_unresolved(const ResolverAnswer *answer)
{
	int			key = answer->key;

	if (hosts[key].is_reported || hosts[key].is_removed)
		return;
	hosts[key].is_reported = true;

	if (key == guc_node_id || key == LISTEN_KEY)
		ereport(WARNING,
				(errcode(ERRCODE_CONNECTION_EXCEPTION),
				 errmsg("could not resolve this node's host name \"%s\": %s",
						hosts[key].name.host, answer->problem),
				 errdetail("This node takes no part in elections until the name can be resolved."),
				 errhint("Check %s and pg_leader.listen_addresses, and this host's resolver.",
						 host_names_list())));
	else
		ereport(LOG,
				(errcode(ERRCODE_CONNECTION_EXCEPTION),
				 errmsg("could not resolve host name \"%s\" of node %d: %s",
						hosts[key].name.host, key, answer->problem)));
}

/*
 * Stores one answer of the resolver, and logs it if the name's address has changed or could not be
 * resolved before.
 */
static void
take_answer(const ResolverAnswer *answer, uint64 now_ns)
{
	int			key = answer->key;
	PeerAddress old = hosts[key].found;
	char		old_text[NI_MAXHOST];
	char		new_text[NI_MAXHOST];

	hosts[key].is_answered = true;
	if (key == guc_node_id)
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

	hosts[key].found = answer->address;
	if (hosts[key].is_reported || old.length > 0)
		ereport(LOG,
				(errmsg("host name \"%s\" has address \"%s\"",
						hosts[key].name.host,
						peers_format_address(&answer->address, new_text,
											 sizeof(new_text))),
				 old.length > 0 ?
				 errdetail("The previous address was \"%s\".",
						   peers_format_address(&old, old_text,
												sizeof(old_text))) : 0));
	hosts[key].is_reported = false;

	/*
	 * The peers' names wait until this node's own is resolved, so resolve
	 * them now.
	 */
	if (key == guc_node_id && old.length == 0)
		resolve_at_ns = now_ns;
}

bool
host_names_take_answers(uint64 now_ns)
{
	ResolverAnswer answer;
	bool		is_any = false;

	while (resolver_next(&answer))
	{
		take_answer(&answer, now_ns);
		is_any = true;
	}
	return is_any;
}

/*
 * Returns true if, since host names were last due to be resolved, a datagram with that peer's node
 * ID has come from another address, and nothing from the known address after it.  Such a datagram
 * is not authenticated, so it is only a reason to resolve the peer's name again.
 */
static bool
seems_moved(int key)
{
	ReceiverCounters *counters = &shared_state->receiver;

	return key != LISTEN_KEY && hosts[key].is_name && !hosts[key].is_removed &&
		pg_atomic_read_u32(&counters->peer_drop[key]) == WIRE_DROP_ADDRESS &&
		pg_atomic_read_u64(&counters->peer_drop_ns[key]) > asked_ns;
}

/*
 * Returns true if the host name for that key, a node ID or LISTEN_KEY, should be resolved in this
 * run of the resolver: it has no address, a reload has asked for it, this node cannot bind its
 * address, or the peer is silent or seems to have moved.  "published" may be NULL.
 */
static bool
is_question(int key, bool cannot_bind, const PublishedState *published, uint64 now_ns)
{
	if (!hosts[key].is_name)
		return false;

	/*
	 * This node's own name is resolved first, because its address family may
	 * decide that of the others.
	 */
	if (host_names_own_is_unknown() && key != guc_node_id && !(key == LISTEN_KEY && guc_port != 0))
		return false;
	if (hosts[key].is_removed)
		return !hosts[key].is_answered || is_asked_again;
	if (hosts[key].found.length == 0 || (key == guc_node_id && is_preferred_due))
		return true;

	if (is_asked_again)
		return true;

	if (key == guc_node_id || key == LISTEN_KEY)
		return cannot_bind;
	return seems_moved(key) || (published != NULL && host_names_is_silent(key, published, now_ns));
}

/*
 * Returns the address that the resolver should choose if the name has several, or one of length 0 for
 * any.  The present address is kept as long as it works, because resolvers change the order from answer
 * to answer.
 */
static PeerAddress
choose_preferred(int key, const PublishedState *published, uint64 now_ns)
{
	static const PeerAddress any = {.length = 0};
	bool		is_own = key == guc_node_id || key == LISTEN_KEY;

	if (key == guc_node_id && is_preferred_due)
		return preferred;
	if (hosts[key].found.length == 0 || peers_on_loopback(&hosts[key].found) ||
		(!is_own && published != NULL && host_names_is_silent(key, published, now_ns)))
		return any;
	return hosts[key].found;
}

/* Starts the resolver for all names that need it (see is_question()), and schedules the next run. */
static void
start_resolver(bool cannot_bind, uint64 now_ns)
{
	static ResolverQuestion questions[ADDRESS_KEYS];
	static PublishedState published;
	int			count = 0;
	bool		is_any_unknown = host_names_own_is_unknown();
	bool		is_published = shared_state_read(&published);
	uint64		suppressed;

	for (int key = 0; key < ADDRESS_KEYS; key++)
	{
		if (!is_question(key, cannot_bind, is_published ? &published : NULL, now_ns))
			continue;
		questions[count].key = key;
		questions[count].name = hosts[key].name;
		questions[count].preferred =
			choose_preferred(key, is_published ? &published : NULL, now_ns);
		count++;
		is_any_unknown |= hosts[key].found.length == 0;
	}

	is_asked_again = false;
	asked_ns = now_ns;
	resolve_at_ns = now_ns + (is_any_unknown ? UNRESOLVED_INTERVAL_NS :
							  SILENT_INTERVAL_NS);
	if (count > 0 && !resolver_start(questions, count, wanted_family) &&
		worker_may_log(&resolver_limit, now_ns, &suppressed))
		ereport(LOG,
				(errmsg("could not start a process to resolve host names: %m")));
}

void
host_names_ask(bool cannot_bind, uint64 now_ns)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if (seems_moved(id))
			resolve_at_ns = Min(resolve_at_ns, asked_ns + MOVED_INTERVAL_NS);
	}
	if (now_ns >= host_names_next_deadline())
		start_resolver(cannot_bind, now_ns);
}

void
host_names_ask_again(void)
{
	is_asked_again = true;
	resolve_at_ns = 0;
}

uint64
host_names_next_deadline(void)
{
	return name_count > 0 && resolver_socket() == PGINVALID_SOCKET ? resolve_at_ns : PG_UINT64_MAX;
}
