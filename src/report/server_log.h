/*-------------------------------------------------------------------------
 *
 * server_log.h
 *		Writes the server log's messages about elections and peers.
 *
 * The ticker passes the core's events to these functions as they occur, and periodically has them
 * log why there is no leader.  Changes of role and health are logged at LOG, dangers at WARNING,
 * and the steps of an election at DEBUG1.  A healthy cluster in which nothing changes logs nothing.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_LOG_H
#define PG_LEADER_SERVER_LOG_H

#include "members/member_list.h"
#include "raft/raft.h"
#include "report/lost_peers.h"
#include "shared/control_slot.h"

/* The state that is kept between log messages.  Only server_log.c uses the fields. */
typedef struct ServerLog
{
	int			node_id;
	uint64		start_ns;
	uint64		leaderless_since_ns;	/* 0: a leader is known */
	uint64		led_since_ns;	/* 0: this node does not lead */
	uint64		led_term;		/* the term in which this node leads */
	uint64		followed_term;	/* the term of the leader that this node
								 * follows */
	int32		resigned_leader;	/* sender of the last resignation, or
									 * RAFT_NO_NODE */
	uint64		resigned_term;	/* the term that this resignation ended */
	int32		resigned_to;	/* the successor that it named, or
								 * RAFT_NO_NODE */
	uint64		outside_since_ns;	/* since when this node is not a member;
									 * 0: it is one */
	bool		amnesiac;
	bool		forget_requested;	/* an operator has asked this node to
									 * forget its lost state */
	uint64		storage_failed_since_ns;	/* 0: the state file can be
											 * written */
	uint64		next_reminder_ns;	/* when to log next why there is no leader
									 * or no vote */
	uint64		next_rivals_ns; /* earliest time for the next warning of two
								 * leaders */
} ServerLog;

/* Initializes the state.  The ticker calls this right after raft_init(). */
extern void server_log_begin(ServerLog *lines, const RaftNode *node,
							 int node_id, uint64 now_ns);

/*
 * Notes the successor that a leader's resignation names, for the log line about the loss of that
 * leader.  The core's events do not carry it, so call this with each message before the core gets
 * it.
 */
extern void server_log_message(ServerLog *lines, const RaftMessage *message);

/* Logs an event of the core, at a level that depends on its kind. */
extern void server_log_event(ServerLog *lines, const RaftNode *node,
							 const RaftEvent *event);

/* Logs that a peer was lost or is back, unless the rate limit has suppressed that line. */
extern void server_log_contact(const ServerLog *lines,
							   const ContactChange *change);

/*
 * Logs a request of an SQL function, with its requester and any reason for a refusal.  Call this
 * right before logging the events that the request has caused.
 */
extern void server_log_call(const ServerLog *lines, const ControlCall *call);

/*
 * Notes that an operator has asked this node to forget its lost state, for the log line about its
 * readmission.
 */
extern void server_log_forget_requested(ServerLog *lines);

/*
 * Adds an errhint() to the enclosing ereport() that says how a node that has lost its state file is
 * readmitted.  "first" is put in front, for a better remedy.  It is empty, or consists of sentences
 * that are each followed by two spaces.
 */
extern int	server_log_recovery_hint(const char *first, int node_id,
									 const RaftMembership *membership);

/*
 * If it is time to, logs why there is no leader, or why this node, which has lost its state file,
 * takes no part in elections.  Allocates in the current memory context.
 */
extern void server_log_observe(ServerLog *lines, const RaftNode *node,
							   uint64 now_ns);

/* Returns when server_log_observe() has to be called next, or UINT64_MAX if no call is scheduled. */
extern uint64 server_log_next_deadline(const ServerLog *lines);

#endif							/* PG_LEADER_SERVER_LOG_H */
