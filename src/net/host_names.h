/*-------------------------------------------------------------------------
 *
 * host_names.h
 *		The nodes' hosts as the operator has written them, and what they resolve to.
 *
 * For addresses.c, which decides what to use of that.  The names
 * follow the membership, and are resolved in a child process.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HOST_NAMES_H
#define PG_LEADER_HOST_NAMES_H

#include "members/peers.h"
#include "port.h"
#include "shared/published_state.h"

/* A peer that is not heard for so long may have moved. */
#define SILENT_INTERVAL_NS		(10 * CLOCK_NS_PER_S)

/* The address to listen on is kept behind those of the nodes. */
#define LISTEN_KEY				RAFT_MAX_NODES
#define ADDRESS_KEYS			(RAFT_MAX_NODES + 1)

typedef struct HostName
{
	PeerName	name;
	PeerAddress found;			/* length 0: not resolved */
	bool		is_wanted;		/* part of the configuration */
	bool		is_removed;		/* is answered, but never missed */
	bool		is_name;		/* needs the system's resolver */
	bool		is_answered;	/* a name that was asked for */
	bool		is_reported;	/* logged as not resolved */
} HostName;

typedef enum NamesChange
{
	NAMES_SAME,
	NAMES_CHANGED,
	NAMES_OWN_CHANGED			/* this node's, and perhaps others */
} NamesChange;

/* By node ID, or LISTEN_KEY. */
extern const HostName *host_names_get(int key);

/* Are they of a stored membership?  And where does the operator find them? */
extern bool host_names_are_stored(void);
extern const char *host_names_list(void);

/* Has this node a name that is not resolved? */
extern bool host_names_own_is_unknown(void);

/* Is there a name that was not even asked for yet? */
extern bool host_names_any_unasked(void);

extern bool host_names_is_silent(int node_id, const PublishedState *published, uint64 now_ns);

/* Take the names from the membership; what is known of those that stay is kept. */
extern NamesChange host_names_follow_members(uint64 now_ns);
extern bool host_names_are_outdated(void);

/*
 * All addresses have to be of one kind: that of those written as numbers, or else this
 * one, unless it is AF_UNSPEC.  Names that have another are asked for again.
 */
extern void host_names_set_family(int family, uint64 now_ns);

/* If the node is to listen on all addresses, on those of this family. */
extern void host_names_resolve_wildcard(int family);

/*
 * A name may have several addresses.  Of this node's, that one counts from which it
 * reaches its peers: ask the resolver for it, and tell whether the answer is due.
 */
extern bool host_names_is_preferred(const PeerAddress *source);
extern void host_names_prefer(const PeerAddress *source, uint64 now_ns);
extern bool host_names_awaits_preferred(void);

/* Returns whether the resolver has answered anything. */
extern bool host_names_take_answers(uint64 now_ns);

/* Ask it what is due.  The own name may have moved if its address cannot be bound. */
extern void host_names_ask(bool cannot_bind, uint64 now_ns);

/* All names are to be resolved once more. */
extern void host_names_ask_again(void);

/* When to call host_names_ask() again; PG_UINT64_MAX: there is no need. */
extern uint64 host_names_next_deadline(void);

#endif							/* PG_LEADER_HOST_NAMES_H */
