/*-------------------------------------------------------------------------
 *
 * server_log.h
 *		The server log's lines about elections, peers and the membership.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_LOG_H
#define PG_LEADER_SERVER_LOG_H

#include "members/member_list.h"
#include "nodes/pg_list.h"
#include "raft/raft.h"
#include "shared/control_slot.h"

/* ----------
 * Which peers this node hears: when it loses one, and when that is back
 *
 * The ticker alone uses this.  A peer is lost when diagnosis_reachable() says
 * so, as in the views.  Nobody is woken for it: the ticker looks when it wakes
 * anyway, at most twice a second, or when something comes from a lost peer.
 *
 * Each change is returned to the caller.  Whether it is worth a
 * line in the log is another question: a link that flaps may have a few lines
 * a minute, then the losses that are over soon are only counted.  The line
 * that comes last always tells what is.
 * ----------
 */

/* Losses of one peer that the log may tell of within CONTACT_LINES_NS. */
#define CONTACT_LINES			3
#define CONTACT_LINES_NS		(UINT64CONST(60) * 1000000000)

typedef enum ContactEvent
{
	CONTACT_LOST = 1,
	CONTACT_BACK,
	CONTACT_STILL_LOST			/* no change: the line about the loss, which
								 * was put off */
} ContactEvent;

typedef struct ContactChange
{
	ContactEvent event;
	int32		peer_id;
	bool		is_first;		/* it was never heard since the ticker's
								 * start, before this */
	uint64		silent_ns;		/* for how long it is, or was, silent */
	bool		is_worth_line;
	uint64		untold;			/* losses since the last line that none has
								 * told of */
} ContactChange;

/* What is known of one peer. */
typedef struct ContactPeer
{
	uint64		start_ns;		/* since when it is a peer; 0: it is none */
	bool		is_lost;
	bool		is_told;		/* the log has told of that */
	bool		was_heard;		/* ever */
	uint64		silent_since_ns;	/* lost: last heard, or the start */
	uint64		told_ns[CONTACT_LINES]; /* when the log told of the last
										 * losses; 0: of fewer */
	int			next_told;		/* place of the oldest one */
	uint64		untold;
} ContactPeer;

/* Fields are for server_log.c. */
typedef struct Contact
{
	int32		node_id;
	uint64		next_look_ns;
	int32		next_peer;		/* a look that is under way goes on here */
	ContactPeer peers[RAFT_MAX_NODES];
} Contact;

/* Start of the ticker. */
extern void contact_begin(Contact *contact, int32 node_id, uint64 now_ns);

/* A message of that peer has come in. */
extern void contact_heard(Contact *contact, int32 peer_id);

/* The next change; false: there are no more now. */
extern bool contact_next_change(Contact *contact, const RaftNode *node,
								uint64 now_ns, ContactChange *change);

/* ----------
 * The server log's lines about elections
 *
 * The ticker alone uses this: it feeds the core's events as they come and
 * asks from time to time for the line that says what is missing.  Roles and
 * health go to LOG, dangers to WARNING, the steps of an election to DEBUG1;
 * while nothing changes, nothing is logged.
 * ----------
 */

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

/* ----------
 * The differences between two memberships, in words for the server log and the history
 * ----------
 */

typedef struct MemberChange
{
	const char *message;
	const char *detail;			/* NULL: none */
} MemberChange;

/*
 * A list of MemberChange, in the current memory context; NIL if only the stamp is new.
 * "self" is this node's ID.
 */
extern List *member_changes(const MemberList *before, const MemberList *after, int32 self);

extern void member_changes_log(const List *changes);

#endif							/* PG_LEADER_SERVER_LOG_H */
