/*-------------------------------------------------------------------------
 *
 * server_log.h
 *		The server log's lines about elections and peers.
 *
 * The ticker alone uses this: it feeds the core's events as they come and
 * asks from time to time for the line that says what is missing.  Roles and
 * health go to LOG, dangers to WARNING, the steps of an election to DEBUG1;
 * while nothing changes, nothing is logged.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_LOG_H
#define PG_LEADER_SERVER_LOG_H

#include "members/member_list.h"
#include "raft/raft.h"
#include "report/lost_peers.h"
#include "shared/control_slot.h"

/* What must be remembered from line to line; fields are for server_log.c. */
typedef struct ServerLog
{
	int			node_id;
	uint64		start_ns;
	uint64		leaderless_since_ns;	/* 0: a leader is known */
	uint64		led_since_ns;	/* 0: this node does not lead */
	uint64		led_term;		/* in which it leads */
	uint64		followed_term;	/* of the leader that it follows, if it does */
	int32		resigned_leader;	/* whose resignation came last, or
									 * RAFT_NO_NODE */
	uint64		resigned_term;	/* that it ended */
	int32		resigned_to;	/* its successor, or RAFT_NO_NODE */
	uint64		outside_since_ns;	/* not a MEMBER since; 0: is one */
	bool		amnesiac;
	bool		forget_requested;	/* an operator has asked an amnesiac to
									 * forget its state */
	uint64		storage_failed_since_ns;	/* 0: state can be written */
	uint64		next_note_ns;	/* when to say next what is missing */
	uint64		next_rivals_ns; /* when to say next that two nodes lead */
} ServerLog;

/* Start of the ticker, right after raft_init(). */
extern void server_log_begin(ServerLog *lines, const RaftNode *node,
							 int node_id, uint64 now_ns);

/*
 * A message that is about to be fed to the core: what it says of its sender's
 * reasons, the core's events do not tell.
 */
extern void server_log_message(ServerLog *lines, const RaftMessage *message);

/* Log one event, if it is worth a line. */
extern void server_log_event(ServerLog *lines, const RaftNode *node,
							 const RaftEvent *event);

/* A peer is lost or back. */
extern void server_log_contact(const ServerLog *lines,
							   const ContactChange *change);

/*
 * What an SQL function asked for, and who; right before the events that come
 * of it.
 */
extern void server_log_call(const ServerLog *lines, const ControlCall *call);

/* An operator has asked this node, an amnesiac, to forget its state. */
extern void server_log_forget_requested(ServerLog *lines);

/*
 * How a node that has lost its state comes back; a part of ereport(), an
 * errhint().  What is better goes first: sentences with two blanks behind
 * each, or nothing.
 */
extern int	server_log_recovery_hint(const char *first, int node_id,
									 const RaftMembership *membership);

/*
 * Say what is missing, if something is and it is time to.  Allocates in the
 * current memory context.
 */
extern void server_log_note(ServerLog *lines, const RaftNode *node,
							uint64 now_ns);

/* When server_log_note() has to be called next; UINT64_MAX: not by itself. */
extern uint64 server_log_next_deadline(const ServerLog *lines);

#endif							/* PG_LEADER_SERVER_LOG_H */
