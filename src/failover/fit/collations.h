/*-------------------------------------------------------------------------
 *
 * collations.h
 *		Tells whether this host may sort text differently from the last primary.
 *
 * collations.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COLLATIONS_H
#define PG_LEADER_COLLATIONS_H

#include "common/finding.h"

/* What the order of a collation may depend on.  Each has one version on a host. */
typedef enum CollationSource
{
	SOURCE_LIBC,
	SOURCE_ICU_ROOT,			/* ICU's order for all languages */
	SOURCE_ICU_TAILORINGS		/* its changes for particular ones */
} CollationSource;

#define COLLATION_SOURCES		(SOURCE_ICU_TAILORINGS + 1)

/* A set of sources has the bit 1 << source for each. */
#define ALL_COLLATION_SOURCES	((1U << COLLATION_SOURCES) - 1)

/* For the postmaster: the size of the shared memory, and its preparation at each start. */
extern Size collations_size(void);
extern void collations_prepare(void);

/* Returns the set of sources on which any collation of that provider may depend. */
extern uint32 collations_sources_of_provider(char provider);

/*
 * Returns the set of sources on which a collation depends.  "recorded" is its version in the catalog, and "actual"
 * that on this host.  Either may be NULL.
 */
extern uint32 collations_sources_of(char provider, const char *recorded, const char *actual);

/* Returns whether any source has another version than on the last primary, be it used or not. */
extern bool collations_have_other_source(void);

/*
 * Returns whether a source that the databases use, or might use, has another version than on the last primary.  Any
 * process may call this.
 */
extern bool collations_differ(void);

/* Appends a finding if they do. */
extern void collations_describe(Findings *findings);

/* For the failover worker: these get and set the sources that the databases use.  At first, all count as used. */
extern uint32 collations_used(void);
extern void collations_set_used(uint32 sources);

/*
 * For the failover worker of a node whose promotion is granted.  collations_adopt() makes this host's versions those of
 * the last primary, durably.  collations_log() then writes them into the WAL, before the first write of a client.  It
 * is called again to name the successor of a switchover, or with RAFT_NO_NODE to withdraw that.
 */
extern void collations_adopt(uint64 cluster_id);
extern void collations_log(uint64 cluster_id, int32 named_id);

/* For a session: names this node, which is elected in that term, as the next primary. */
extern void collations_name_self(uint64 term);

/* Returns whether this node was named in either way.  It has to be elected in that term, with all WAL replayed. */
extern bool collations_is_named(uint64 term);

/* The term in which the failover worker withholds the promotion of this node, or 0.  The ticker reads it. */
extern uint64 collations_withheld_term(void);
extern void collations_set_withheld_term(uint64 term);

#endif							/* PG_LEADER_COLLATIONS_H */
