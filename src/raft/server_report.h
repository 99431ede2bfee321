/*-------------------------------------------------------------------------
 *
 * server_report.h
 *		The fields in which a message describes its sender's PostgreSQL server.
 *
 * The core carries these fields, but sends them as zero, and reads only a
 * follower's misfit.  The ticker fills them in before a message is sent, in
 * any order, and wire/wire.c alone decides which bits they take.  Zero always
 * means "not reported", since that is what a version that does not know a
 * field sends.  None of the fields matters to safety.
 *
 * The values of all enums and bits here are part of the wire format.
 *
 *-------------------------------------------------------------------------
 */
#ifndef RAFT_SERVER_REPORT_H
#define RAFT_SERVER_REPORT_H

#include <stdbool.h>
#include <stdint.h>

/* Bits of RaftMessage.conditions. */
#define CONDITION_REPORTED		0x01	/* older versions send no bit at all */
#define CONDITION_ACCEPTING		0x02	/* recovery is consistent, or over */
#define CONDITION_STOPPING		0x04	/* any kind of shutdown has begun */
#define CONDITION_READ_ONLY		0x08	/* default_transaction_read_only */
#define CONDITION_NO_STREAM		0x10	/* the walreceiver could not connect
										 * to the present leader */
#define CONDITION_LOGS_IN		0x20	/* the sender can log in at some node
										 * other than the leader */
#define CONDITION_RELOADS		0xc0	/* counts reloads, and wraps around */
#define CONDITION_ONE_RELOAD	0x40

/* What a leader asks the other nodes to find out about their own servers. */
typedef enum RaftQuestion
{
	RAFT_QUESTION_NONE = 0,
	RAFT_QUESTION_TIMES,		/* how long a sync and a round trip take; only
								 * version 0.5 asks and answers this */
	RAFT_QUESTION_FAULTS		/* whether the server could serve clients */
} RaftQuestion;

/* The state of a follower's answer to the leader's RaftQuestion. */
typedef enum RaftAnswer
{
	RAFT_ANSWER_NEVER = 0,		/* the follower's version does not know
								 * questions */
	RAFT_ANSWER_PENDING,
	RAFT_ANSWER_GIVEN
} RaftAnswer;

/* The free space of a node's fullest volume, from the best to the worst. */
typedef enum RaftRoom
{
	RAFT_ROOM_UNTOLD = 0,
	RAFT_ROOM_ENOUGH,
	RAFT_ROOM_LOW,
	RAFT_ROOM_TAKEN,			/* full, but only with files of the server's
								 * sessions, which no standby has */
	RAFT_ROOM_NONE
} RaftRoom;

/*
 * The ways in which a node would serve differently from the primary if it took over.  A misfit is the
 * sum of the node's faults, each of which outweighs all milder ones together.  So a greater number is
 * worse, and what two nodes have in common does not hide how they differ.  Only a value above
 * RAFT_MISFIT_NONE is a fault; those below it say nothing about the host.
 */
typedef enum RaftMisfit
{
	RAFT_MISFIT_UNTOLD = 0,
	RAFT_MISFIT_UNASSESSED,		/* the node has not assessed its host yet, or
								 * a result without faults is stale */
	RAFT_MISFIT_NONE,

	/* Added for each missing program or file that a setting names. */
	RAFT_MISFIT_FILE = 1 << 2,

	/* The node's sessions get other settings than the primary's. */
	RAFT_MISFIT_SETTINGS = 1 << 5,

	/* The node serves a certificate that has expired. */
	RAFT_MISFIT_CERTIFICATE = 1 << 6,

	/* The primary's HTTP endpoint listens, and the node's does not. */
	RAFT_MISFIT_ENDPOINT = 1 << 7,

	/* The node's sessions start slowly, or not at all. */
	RAFT_MISFIT_SESSIONS = 1 << 8,

	/* Added for each missing library, locale or tablespace of a database. */
	RAFT_MISFIT_LIBRARY = 1 << 9,

	/* Added for each missing collation version that indexes need. */
	RAFT_MISFIT_COLLATION = 1 << 12,

	/*
	 * The node's collations differ from the last primary's, so it is promoted
	 * only if it is named.  No later version can add a kind above this.
	 */
	RAFT_MISFIT_ORDER = 1 << 15
} RaftMisfit;

/*
 * In datagrams of version 2 and in the algorithm log, RAFT_MISFIT_ENDPOINT has a bit that was left for later versions,
 * and the graver kinds lie one bit lower instead.
 */
#define RAFT_EXTERNAL_ENDPOINT	(RAFT_MISFIT_ORDER >> 1)
#define RAFT_GRAVER_MISFITS		(RAFT_MISFIT_ORDER - RAFT_MISFIT_SESSIONS)
#define RAFT_UNMOVED_MISFITS	(RAFT_MISFIT_ORDER + RAFT_MISFIT_ENDPOINT - 1)

static inline uint16_t
raft_misfit_to_external(uint64_t misfit)
{
	return (uint16_t) ((misfit & RAFT_UNMOVED_MISFITS) | (misfit & RAFT_GRAVER_MISFITS) >> 1 |
					   ((misfit & RAFT_MISFIT_ENDPOINT) != 0 ? RAFT_EXTERNAL_ENDPOINT : 0));
}

static inline uint16_t
raft_misfit_from_external(uint64_t external)
{
	return (uint16_t) ((external & RAFT_UNMOVED_MISFITS) | (external << 1 & RAFT_GRAVER_MISFITS) |
					   ((external & RAFT_EXTERNAL_ENDPOINT) != 0 ? RAFT_MISFIT_ENDPOINT : 0));
}

/* At most this many faults of one kind are counted. */
#define RAFT_MISFIT_MOST		7

/* Returns the combination of two misfits, which must have no kind of fault in common. */
static inline RaftMisfit
raft_misfit_sum(RaftMisfit one, RaftMisfit other)
{
	if (one > RAFT_MISFIT_NONE && other > RAFT_MISFIT_NONE)
		return (RaftMisfit) (one + other);
	return one > other ? one : other;
}

/* A datagram has no room for the two highest bits of a role's OID. */
#define RAFT_ROLE_OID_BITS		30

/* What a leader says in a HEARTBEAT, RESIGN or TIMEOUT_NOW. */
typedef struct RaftLeaderReport
{
	bool		hurries_replay; /* a switchover is being prepared, so queries
								 * must not hold up replay */
	uint8_t		question;		/* a RaftQuestion */
	uint8_t		login_target;	/* HEARTBEAT with a login_round: the node at
								 * which to log in */
	uint64_t	settings_digest;	/* HEARTBEAT of a stored membership: of
									 * the settings that applications get */

	/*
	 * With RAFT_QUESTION_FAULTS only: the database and role whose sessions
	 * fail on the leader.
	 */
	uint32_t	failing_database;	/* 0: none in particular */
	uint32_t	failing_role;

	/*
	 * The remaining fields are not sent with RAFT_QUESTION_FAULTS, because
	 * the two above take their place in the datagram.
	 */
	bool		cancels_queries;	/* the addressee is to cancel queries that
									 * hold up its replay */
	uint8_t		trouble;		/* the HealthTrouble because of which the
								 * leader resigns */
	uint8_t		end_cause;		/* why the leader resigns, or would if it
								 * exited now; see primary_end.c */
	uint16_t	misfit;			/* HEARTBEAT: the leader's own RaftMisfit */
	bool		tells_refusal;
	uint64_t	refused_ms;		/* with tells_refusal: for how long the leader
								 * has refused writes */
} RaftLeaderReport;

/* What a follower says in a HEARTBEAT_ACK. */
typedef struct RaftFollowerReport
{
	/* These two are sent only while the membership is not stored yet. */
	bool		can_store;		/* the follower's version can store a
								 * membership */
	bool		says_new;		/* pg_leader.initial_state is "new" */

	uint8_t		login_answer;	/* with a login_round: a LoginAnswer */
	bool		lacks_slot_copy;	/* lacks a copy of one of the primary's
									 * replication slots */
	bool		lacks_slot_wal; /* lacks WAL or mapping files that such a copy
								 * needs */
	uint8_t		room;			/* a RaftRoom */
	uint16_t	misfit;			/* a RaftMisfit */

	uint8_t		replay_state;	/* a ReplayState, up to 7 */
	uint64_t	replay_rate;	/* bytes per second, rounded down to whole
								 * kilobytes; 0: not known */

	/*
	 * The range of WAL segments that the follower has archived for the
	 * leader.
	 */
	uint64_t	archived_first;
	uint32_t	archived_count;

	/*
	 * The follower's answer to the leader's question.  Only version 0.5 sends
	 * the times, which are limited to 4095 ms.
	 */
	uint8_t		answer;			/* a RaftAnswer */
	uint16_t	sync_ms;		/* time of a write to the WAL's disk; 0: not
								 * known */
	uint16_t	link_ms;		/* round trip to the voters that would confirm
								 * its commits; 0: not known */
	uint32_t	severity;		/* with RAFT_ANSWER_GIVEN: see health.h */
} RaftFollowerReport;

/* The leader's answer to a node that asks to restart. */
typedef enum RaftRestartAnswer
{
	RAFT_RESTART_UNANSWERED = 0,
	RAFT_RESTART_GRANTED,
	RAFT_RESTART_AFTER_OTHER,	/* another node has the grant */
	RAFT_RESTART_AFTER_CHANGE,	/* a change of the primary is under way */
	RAFT_RESTART_LACKS_MAJORITY,
	RAFT_RESTART_LACKS_STANDBYS,
	RAFT_RESTART_LACKS_COPIES	/* min_copies needs all voters */
} RaftRestartAnswer;

/* Values of RaftRestartReport.holder. */
#define RAFT_HOLDER_UNTOLD		0
#define RAFT_HOLDER_NONE		1
#define RAFT_HOLDER_FIRST		2	/* plus the node's ID */

/* Only with a stored membership.  See failover/restart/restart_grant.c. */
typedef struct RaftRestartReport
{
	uint8_t		holder;			/* from a leader: the node that has the grant,
								 * as RAFT_HOLDER_... */
	uint8_t		request;		/* ACK: number of the sender's request, or 0;
								 * HEARTBEAT: the request answered */
	uint8_t		answer;			/* HEARTBEAT: a RaftRestartAnswer */
	bool		is_for_stop;	/* ACK: the request is for a stop */

	/* See failover/restart/contact.c. */
	uint8_t		others_heard;	/* HEARTBEAT: nodes with a vote that the
								 * leader hears, without the addressee */
	bool		misses_peer;	/* ACK: the sender is in touch with fewer
								 * nodes than others_heard */
} RaftRestartReport;

#endif							/* RAFT_SERVER_REPORT_H */
