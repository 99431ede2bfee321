/*-------------------------------------------------------------------------
 *
 * host_names.h
 *		Keeps the nodes' hosts as the operator has written them, and the addresses to which they resolve.
 *
 * The names follow the membership, and are resolved in a child process.  addresses.c decides which of
 * the resolved addresses are used.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HOST_NAMES_H
#define PG_LEADER_HOST_NAMES_H

#include "members/peers.h"
#include "port.h"
#include "shared/published_state.h"

/* A peer that has been silent for this long may have moved, so its name is resolved again. */
#define SILENT_INTERVAL_NS		(10 * CLOCK_NS_PER_S)

/* A key is a node ID, or LISTEN_KEY for the address on which this node listens. */
#define LISTEN_KEY				RAFT_MAX_NODES
#define ADDRESS_KEYS			(RAFT_MAX_NODES + 1)

typedef struct HostName
{
	PeerName	name;
	PeerAddress found;			/* its address; length 0 if not resolved */
	bool		is_wanted;		/* a host is configured for this key */
	bool		is_removed;		/* the node is no member: its messages are
								 * answered, but its silence is ignored */
	bool		is_name;		/* the host needs the system's resolver */
	bool		is_answered;	/* the resolver has answered for this name,
								 * even if with an error */
	bool		is_reported;	/* the log has said that the name cannot be
								 * resolved */
} HostName;

typedef enum NamesChange
{
	NAMES_SAME,
	NAMES_CHANGED,
	NAMES_OWN_CHANGED			/* this node's name has changed, and perhaps
								 * others */
} NamesChange;

/* Returns the entry of a node ID, or of LISTEN_KEY. */
extern const HostName *host_names_get(int key);

/*
 * Returns true if the names come from a stored membership, and false if they come from
 * pg_leader.cluster.
 */
extern bool host_names_are_stored(void);

/* Returns the name of the view or setting in which the operator finds the nodes' hosts, for messages. */
extern const char *host_names_list(void);

/* Returns true if this node has a host name that is not resolved. */
extern bool host_names_own_is_unknown(void);

/* Returns true if the resolver has not yet answered for the host name of some member. */
extern bool host_names_any_unasked(void);

/* Returns true if that peer was never heard, or not for SILENT_INTERVAL_NS. */
extern bool host_names_is_silent(int node_id, const PublishedState *published, uint64 now_ns);

/*
 * Takes the names from the present membership, and returns what has changed.  Unchanged names keep
 * their addresses.
 */
extern NamesChange host_names_follow_members(uint64 now_ns);

/* Returns true if the membership has changed since the last call of host_names_follow_members(). */
extern bool host_names_are_outdated(void);

/*
 * Sets the address family that all names must resolve to.  If hosts are written as address literals,
 * their family is used instead of "family".  AF_UNSPEC means that the family is not known yet.  Peers'
 * names that have resolved to another family are resolved again.
 */
extern void host_names_set_family(int family, uint64 now_ns);

/* If this node is to listen on "*", makes the wildcard address of that family its address to listen on. */
extern void host_names_resolve_wildcard(int family);

/*
 * This node's name may have several addresses, of which it should use the one from which it reaches its
 * peers.  host_names_prefer() has the name resolved again with a preference for that source address.
 * host_names_is_preferred() returns true if that address is the preferred one already, and
 * host_names_awaits_preferred() returns true until the resolver has answered.
 */
extern bool host_names_is_preferred(const PeerAddress *source);
extern void host_names_prefer(const PeerAddress *source, uint64 now_ns);
extern bool host_names_awaits_preferred(void);

/*
 * Stores the answers that the resolver has sent so far, without waiting.  Returns true if there were
 * any.
 */
extern bool host_names_take_answers(uint64 now_ns);

/*
 * Starts the resolver if names are due to be resolved.  "cannot_bind" says that this node's address
 * cannot be bound; its own name is then resolved again, because the name may have a new address.
 */
extern void host_names_ask(bool cannot_bind, uint64 now_ns);

/* Makes the next call of host_names_ask() resolve all names again. */
extern void host_names_ask_again(void);

/* Returns when host_names_ask() should be called again, or PG_UINT64_MAX if there is no need. */
extern uint64 host_names_next_deadline(void);

#endif							/* PG_LEADER_HOST_NAMES_H */
