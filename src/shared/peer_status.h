/*-------------------------------------------------------------------------
 *
 * peer_status.h
 *		What the nodes tell each other about their servers, in fields of the
 *		datagrams that the core does not read.
 *
 * Each node reports its conditions, and a node at which its replication login fails.
 * Also, a leader can ask all nodes to try their login at one node now.  Such a *check*
 * is repeated in each heartbeat, and its result in each acknowledgement.
 *
 * An acknowledgement also tells what a standby lacks to serve the replication slots, which WAL
 * segments it has archived for the leader, how much room it has, and how well it would fit as
 * the primary.
 *
 * None of this matters to safety.  All fields are atomic.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PEER_STATUS_H
#define PG_LEADER_PEER_STATUS_H

#include "port/atomics.h"
#include "raft/raft.h"

typedef struct PeerStatus
{
	uint8		conditions;
	uint8		refused_by;		/* 1 + a node at which it cannot log in, the
								 * leader only if there is no other; 0: none */
} PeerStatus;

/* A login check: term, round and target in one word; 0: none. */
typedef uint64 LoginCheck;

/* Values are part of the wire format. */
typedef enum LoginAnswer
{
	ANSWER_NONE = 0,
	ANSWER_WORKS,
	ANSWER_FAILS,
	ANSWER_NEVER				/* not sent: that version knows no checks */
} LoginAnswer;

/* What a standby can lack. */
#define LACKS_SLOT_COPY			0x01	/* a copy of one of the primary's
										 * slots */
#define LACKS_SLOT_WAL			0x02	/* WAL or mapping files that a copy
										 * needs */

/* In the arrays, the failover worker writes the own node, and the ticker all others. */
typedef struct PeerStatusTable
{
	pg_atomic_uint32 statuses[RAFT_MAX_NODES];
	pg_atomic_uint64 answers[RAFT_MAX_NODES];	/* with their checks */
	pg_atomic_uint32 lacks[RAFT_MAX_NODES];
	pg_atomic_uint64 archived[RAFT_MAX_NODES];
	pg_atomic_uint32 rooms[RAFT_MAX_NODES];
	pg_atomic_uint32 misfits[RAFT_MAX_NODES];
	pg_atomic_uint32 slow_sessions[RAFT_MAX_NODES]; /* the ticker's, of the
													 * own node */

	/*
	 * Digests of the settings that applications get; 0: not known.  The
	 * failover worker writes this node's, and the ticker that of the last
	 * primary, unless that is this node.
	 */
	pg_atomic_uint64 own_settings;
	pg_atomic_uint64 leader_settings;

	/* The failover worker's, on a leader. */
	pg_atomic_uint32 rounds;
	pg_atomic_uint64 asked;

	/* The ticker's, on a follower. */
	pg_atomic_uint64 received;
	pg_atomic_uint32 leader_misfit;

	/*
	 * The walreceiver's: the term of the leader to which its last attempt to
	 * connect failed (0: it succeeded), and the first and last such failure.
	 */
	pg_atomic_uint64 refused_term;
	pg_atomic_uint64 first_refused_ns;
	pg_atomic_uint64 last_refused_ns;

	/* The term of the last leader to which the walreceiver has connected. */
	pg_atomic_uint64 connected_term;
} PeerStatusTable;

extern void peer_status_init(PeerStatusTable *status_table);

/* What that node said last, however long ago; all zero: nothing. */
extern PeerStatus peer_status_read(PeerStatusTable *status_table, int32 node_id);
extern void peer_status_write(PeerStatusTable *status_table, int32 node_id, PeerStatus status);

/* The LACKS_ bits: this node's own, or those that a standby last sent to this leader. */
extern uint8 peer_status_lacks(PeerStatusTable *status_table, int32 node_id);

/* Any process: set or clear one of them for this node. */
extern void peer_status_set_lack(PeerStatusTable *status_table, int32 node_id, uint8 lack, bool is_lacking);

/* The first of the segments which that node has archived by itself, and their number. */
extern uint64 peer_status_archived(PeerStatusTable *status_table, int32 node_id, uint64 *count);
extern void peer_status_set_archived(PeerStatusTable *status_table, int32 node_id, uint64 first, uint64 count);

/* How much room that node has: this node itself, or a follower as it last told this leader. */
extern RaftRoom peer_status_room(PeerStatusTable *status_table, int32 node_id);
extern void peer_status_set_room(PeerStatusTable *status_table, int32 node_id, RaftRoom room);

/* The same for how well it would fit as the primary.  Any process may set this node's. */
extern RaftMisfit peer_status_misfit(PeerStatusTable *status_table, int32 node_id);
extern void peer_status_set_misfit(PeerStatusTable *status_table, int32 node_id, RaftMisfit misfit);

/* Ticker: adds RAFT_MISFIT_SESSIONS to this node's misfit, or takes it away.  Returns whether that is a change. */
extern bool peer_status_set_slow_sessions(PeerStatusTable *status_table, int32 node_id, bool are_slow);

/* What the last leader has told this follower of itself.  It outlasts an election. */
extern RaftMisfit peer_status_leader_misfit(PeerStatusTable *status_table);

/* Ticker: fill in an outgoing message. */
extern void peer_status_tell(PeerStatusTable *status_table, RaftMessage *message);

/* Ticker: read a message that the core has accepted.  Returns whether it had news. */
extern bool peer_status_learn(PeerStatusTable *status_table, const RaftMessage *message);

/* Leader of that term: begin a check, or with RAFT_NO_NODE end it. */
extern void peer_status_ask(PeerStatusTable *status_table, uint64 term, int32 target);

/* Leader: that node's answer to the present check. */
extern LoginAnswer peer_status_answer_of(PeerStatusTable *status_table, int32 node_id);

/* The check that this node is to answer, its own or its leader's. */
extern LoginCheck peer_status_check(PeerStatusTable *status_table);

/* As received, so it may be out of range. */
extern int32 peer_status_target(LoginCheck check);

extern void peer_status_answer(PeerStatusTable *status_table, int32 node_id, LoginCheck check,
							   LoginAnswer answer);

#endif							/* PG_LEADER_PEER_STATUS_H */
