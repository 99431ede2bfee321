/*-------------------------------------------------------------------------
 *
 * small_cluster.h
 *		A few whole cores with a model database, on one clock and without chance.
 *
 * For what takes several nodes to see, such as a change of membership.  Messages arrive at
 * once and in order, or never.  A standby copies its leader's WAL in one step, and each
 * primary with a lease writes a record now and then.  Node i has the address i + 1.
 *
 * After each step these must hold, or "broken" says which does not: raft_check(); one
 * leader in a term, and one lease at a time; every later leader has every commit.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SMALL_CLUSTER_H
#define PG_LEADER_SMALL_CLUSTER_H

#include "raft/raft.h"

#define SMALL_NODES			5
#define SMALL_RECORDS		1024
#define SMALL_TERMS			256
#define SMALL_QUEUE			128

#define SMALL_MS			UINT64_C(1000000)
#define SMALL_BIT(id)		(1U << (id))
#define SMALL_ALL			(SMALL_BIT(SMALL_NODES) - 1)

/* A record is its timeline; its LSN is its place, from 1. */
typedef struct SmallWal
{
	uint32_t	length;
	uint8_t		records[SMALL_RECORDS];
} SmallWal;

typedef struct SmallNode
{
	RaftNode   *raft;
	RaftConfig	config;
	RaftDurable disk;
	RaftView	view;
	bool		is_up;
	SmallWal	wal;
	RaftDataState state;

	/* Of a primary. */
	RaftCommitRule rule;
	uint32_t	commit_epoch;
	uint64_t	own_lsn;
	RaftReport	reports[SMALL_NODES];
} SmallNode;

typedef struct SmallCluster
{
	SmallNode	nodes[SMALL_NODES];
	uint64_t	now_ns;
	uint64_t	draws;
	uint64_t	write_ns;		/* when primaries write next */
	RaftMessage queue[SMALL_QUEUE];
	uint32_t	sent;
	uint32_t	delivered;

	/* Faults: sets of node IDs, which a test may change at any time. */
	unsigned	deaf_to[SMALL_NODES];	/* whose datagrams that node loses */
	unsigned	cut_from[SMALL_NODES];	/* whose WAL it does not get */
	unsigned	loses_memberships;
	unsigned	is_not_promoted;

	uint32_t	decisions;		/* counts writes, and changes of commit rules */
	SmallWal	committed;
	uint8_t		committed_in[SMALL_RECORDS];	/* in which term */
	uint8_t		leader_of[SMALL_TERMS]; /* 1 + ID; 0: none */
	const char *broken;
} SmallCluster;

/*
 * The first "members" nodes run as members by their setting, of which node 0 is the
 * primary.  The others are down, and know no cluster; "witnesses" have no data.
 */
extern SmallCluster *small_create(int32_t members, unsigned witnesses);
extern SmallCluster *small_copy(const SmallCluster *cluster);
extern void small_free(SmallCluster *cluster);

extern void small_start(SmallCluster *cluster, int32_t id);
extern void small_crash(SmallCluster *cluster, int32_t id);

/* A node that is down loses its state, but not its data. */
extern void small_lose_state(SmallCluster *cluster, int32_t id);

/* A node that is down gets a copy of its state, as state_file_load() finds it, or of its data alone. */
extern void small_copy_state(SmallCluster *cluster, int32_t id);
extern void small_copy_data(SmallCluster *cluster, int32_t id);

/* Cut all links between these nodes and the rest; end all faults, but start no node. */
extern void small_partition(SmallCluster *cluster, unsigned nodes);
extern void small_heal(SmallCluster *cluster);

extern RaftResult small_feed(SmallCluster *cluster, int32_t id, RaftInput *input);

/* "subject" is the node that it is about, or min_copies. */
extern RaftResult small_request(SmallCluster *cluster, int32_t id, RaftRequestKind kind, int32_t subject,
								RaftNodeRole role);

/* One message, one step of a database, or one tick. */
extern void small_step(SmallCluster *cluster);
extern void small_run(SmallCluster *cluster, uint64_t ms);

/* The node that has a lease and accepts writes, or RAFT_NO_NODE. */
extern int32_t small_primary(const SmallCluster *cluster);

/* Run until one more record is committed; false: not within that time. */
extern bool small_commits(SmallCluster *cluster, uint64_t ms);

/* Ask the primary, and run until the outcome is known. */
extern RaftOutcome small_change(SmallCluster *cluster, RaftRequestKind kind, int32_t subject, RaftNodeRole role);

/*
 * A cluster with a stored membership and node 0 as its primary, from a letter for each
 * node: v for a voter, w for a witness without data, l for a replica, c for a second
 * node that is to be a voter and waits for a third.
 */
extern SmallCluster *small_create_stored(const char *roles);

/* The roles on that node's disk in these letters, with - for none; a static string. */
extern const char *small_roles(const SmallCluster *cluster, int32_t id);

#endif							/* PG_LEADER_SMALL_CLUSTER_H */
