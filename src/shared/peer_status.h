/*-------------------------------------------------------------------------
 *
 * peer_status.h
 *		The status that the nodes report to each other about their servers, in fields of the
 *		datagrams that the core does not read.
 *
 * Each node reports its conditions, and a node at which its replication login fails.  Also, a
 * leader can ask all nodes to try their login at one node now.  Such a *check* is repeated in each
 * heartbeat, and its result in each acknowledgement.
 *
 * An acknowledgement also reports what a standby lacks to serve the replication slots, which WAL
 * segments it has archived for the leader, how much free space it has, and its *misfit*, which sums
 * up what its host lacks to be the primary.
 *
 * None of this matters to safety.  All fields are atomic.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PEER_STATUS_H
#define PG_LEADER_PEER_STATUS_H

#include "port/atomics.h"
#include "raft/raft.h"
#include "wire/value_report.h"

typedef struct PeerStatus
{
	uint8		conditions;

	/*
	 * 1 plus the ID of a node at which the replication login fails, or 0. The
	 * leader is named only if the login works at all other nodes.
	 */
	uint8		refused_by;
} PeerStatus;

/* A login check, with its term, round and target node packed into one word. 0 means no check. */
typedef uint64 LoginCheck;

/* A node's answer to a login check.  The values are part of the wire format. */
typedef enum LoginAnswer
{
	ANSWER_NONE = 0,
	ANSWER_WORKS,
	ANSWER_FAILS,
	ANSWER_NEVER				/* never sent: the node's version does not
								 * support checks */
} LoginAnswer;

/* What a standby can lack to serve the primary's replication slots after a failover. */
#define LACKS_SLOT_COPY			0x01	/* a copy of one of the primary's
										 * slots */
#define LACKS_SLOT_WAL			0x02	/* WAL or mapping files that a copy
										 * needs */

/*
 * The status of all nodes.  The arrays are indexed by node ID.  The failover worker writes this
 * node's elements, and the ticker those of the other nodes.
 */
typedef struct PeerStatusTable
{
	pg_atomic_uint32 statuses[RAFT_MAX_NODES];
	pg_atomic_uint64 answers[RAFT_MAX_NODES];	/* each a LoginCheck and the
												 * LoginAnswer to it */
	pg_atomic_uint32 lacks[RAFT_MAX_NODES];
	pg_atomic_uint64 archived[RAFT_MAX_NODES];
	pg_atomic_uint32 rooms[RAFT_MAX_NODES];
	pg_atomic_uint32 misfits[RAFT_MAX_NODES];
	pg_atomic_uint32 slow_sessions[RAFT_MAX_NODES]; /* only for this node; set
													 * by the ticker */

	/*
	 * What travels in the reports of wire/value_report.h.  The launcher
	 * writes this node's elements, and the receiver those of the other nodes.
	 */
	pg_atomic_uint32 clear_passwords[RAFT_MAX_NODES];
	pg_atomic_uint32 stale_results[RAFT_MAX_NODES]; /* only for the others */
	pg_atomic_uint64 readers[RAFT_MAX_NODES];	/* the last session that is
												 * known to read reports */

	/*
	 * Whether a node listens for HTTP.  This travels likewise, but the HTTP
	 * worker writes this node's element.  The ticker keeps a copy of the last
	 * primary's, which outlasts that server.
	 */
	pg_atomic_uint32 endpoints[RAFT_MAX_NODES];
	pg_atomic_uint32 primary_endpoint;

	/*
	 * The recovery that a node knows to be published, or 0.  This travels
	 * likewise, but the launcher writes this node's element.
	 */
	pg_atomic_uint64 publications[RAFT_MAX_NODES];

	/*
	 * Digests of the settings that applications' sessions get, or 0 if not
	 * known.  The failover worker writes this node's digest.  The ticker
	 * writes that of the last primary, unless this node is that primary.
	 */
	pg_atomic_uint64 own_settings;
	pg_atomic_uint64 leader_settings;

	/*
	 * On a leader, the number of login checks so far, and the current
	 * LoginCheck.  The failover worker writes these.
	 */
	pg_atomic_uint32 rounds;
	pg_atomic_uint64 asked;

	/*
	 * On a follower, the leader's current LoginCheck and its misfit.  The
	 * ticker writes these.
	 */
	pg_atomic_uint64 received;
	pg_atomic_uint32 leader_misfit;

	/*
	 * The term of the leader to which the walreceiver's last attempt to
	 * connect has failed, or 0 if it succeeded, and the times of the first
	 * and the last such failure.  The walreceiver writes these.
	 */
	pg_atomic_uint64 refused_term;
	pg_atomic_uint64 first_refused_ns;
	pg_atomic_uint64 last_refused_ns;

	/* The term of the last leader to which the walreceiver has connected. */
	pg_atomic_uint64 connected_term;
} PeerStatusTable;

extern void peer_status_init(PeerStatusTable *status_table);

/*
 * Returns the status that a node has last reported, however long ago.  It is all zero if the node
 * has reported none.
 */
extern PeerStatus peer_status_read(PeerStatusTable *status_table, int32 node_id);
extern void peer_status_write(PeerStatusTable *status_table, int32 node_id, PeerStatus status);

/*
 * Returns a node's LACKS_ bits: this node's own, or those that a standby has last sent to this
 * leader.
 */
extern uint8 peer_status_lacks(PeerStatusTable *status_table, int32 node_id);

/* Sets or clears one of this node's LACKS_ bits.  Any process may call this. */
extern void peer_status_set_lack(PeerStatusTable *status_table, int32 node_id, uint8 lack, bool is_lacking);

/*
 * Returns the first of the WAL segments that a node has archived by itself, and stores their number
 * in *count.
 */
extern uint64 peer_status_archived(PeerStatusTable *status_table, int32 node_id, uint64 *count);
extern void peer_status_set_archived(PeerStatusTable *status_table, int32 node_id, uint64 first, uint64 count);

/*
 * Returns a node's level of free space: this node's own, or the one that a follower has last sent
 * to this leader.
 */
extern RaftRoom peer_status_room(PeerStatusTable *status_table, int32 node_id);
extern void peer_status_set_room(PeerStatusTable *status_table, int32 node_id, RaftRoom room);

/*
 * Returns a node's misfit, which sums up what its host lacks to be the primary: this node's own, or
 * the one that a follower has last sent to this leader.  Any process may set this node's.
 */
extern RaftMisfit peer_status_misfit(PeerStatusTable *status_table, int32 node_id);
extern void peer_status_set_misfit(PeerStatusTable *status_table, int32 node_id, RaftMisfit misfit);

/*
 * Adds RAFT_MISFIT_SESSIONS to this node's misfit if its sessions start slowly, and otherwise
 * removes it.  Returns whether that is a change.  Ticker only.
 */
extern bool peer_status_set_slow_sessions(PeerStatusTable *status_table, int32 node_id, bool are_slow);

/*
 * Returns the misfit that the last leader has sent to this follower.  It is kept during an
 * election.
 */
extern RaftMisfit peer_status_leader_misfit(PeerStatusTable *status_table);

/* Returns whether a node may ask for the nodes' password in clear, by its last report, if there was one. */
extern ClearPassword peer_status_clear_password(PeerStatusTable *status_table, int32 node_id);
extern void peer_status_set_clear_password(PeerStatusTable *status_table, int32 node_id, ClearPassword report);

/* Returns whether a periodic check of another node has no current result, by that node's last report. */
extern bool peer_status_has_stale_result(PeerStatusTable *status_table, int32 node_id);

/*
 * Records whether this node's last attempt to listen for HTTP has succeeded.  The worker's exit changes nothing, as a
 * primary that shuts down has yet to choose its successor.
 */
extern void peer_status_set_endpoint(PeerStatusTable *status_table, int32 node_id, bool listens);

/*
 * Returns whether this node does not listen for HTTP, although the last primary did.  If it has seen no primary since
 * its start, any other node with data counts instead.
 */
extern bool peer_status_lacks_endpoint(PeerStatusTable *status_table, int32 node_id);

/* The first fills in the values of an outgoing report, for the sender.  The second stores them, for the receiver. */
extern void peer_status_tell_values(PeerStatusTable *status_table, ValueReport *report, bool is_signed,
									bool has_stale_result);
extern void peer_status_learn_values(PeerStatusTable *status_table, const ValueReport *report);

/* Fills in the status fields of an outgoing message.  Ticker only. */
extern void peer_status_tell(PeerStatusTable *status_table, RaftMessage *message);

/*
 * Stores the status fields of a message that the core has accepted.  Returns whether the sender's
 * status, the leader's login check or an answer to it has changed.  Ticker only.
 */
extern bool peer_status_learn(PeerStatusTable *status_table, const RaftMessage *message);

/*
 * On the leader of "term", begins a check in which all nodes try to log in at node "target".
 * RAFT_NO_NODE ends the current check.
 */
extern void peer_status_ask(PeerStatusTable *status_table, uint64 term, int32 target);

/* On the leader, returns a node's answer to the current login check. */
extern LoginAnswer peer_status_answer_of(PeerStatusTable *status_table, int32 node_id);

/* Returns the login check that this node has to answer, which is its own or its leader's, or 0. */
extern LoginCheck peer_status_check(PeerStatusTable *status_table);

/*
 * Returns the node at which a check tries to log in.  The value comes from a datagram, so it may be
 * out of range.
 */
extern int32 peer_status_target(LoginCheck check);

/* Records this node's answer to a login check. */
extern void peer_status_answer(PeerStatusTable *status_table, int32 node_id, LoginCheck check,
							   LoginAnswer answer);

#endif							/* PG_LEADER_PEER_STATUS_H */
