/*-------------------------------------------------------------------------
 *
 * lifecycle_rules.c
 *		The tables of the states, events and transitions of a server's life cycle.
 *
 * A state's gates tell the other processes what they may do.  With GATE_POSITION the node has a WAL position
 * to vote by, with GATE_RECEIVE the walreceiver may connect, and with GATE_MARK the ticker has to mark the
 * data.  Writes wait with GATE_OPENING, pass with GATE_WRITE, and are refused otherwise; both need the lease.
 *
 *-------------------------------------------------------------------------
 */
#include <stddef.h>

#include "shared/lifecycle_rules.h"

/*
 * How long a standby may go without receiving or replaying WAL before it reconnects.  This is
 * longer than the default of wal_receiver_timeout, within which the walreceiver ends most waits by
 * itself, including the wait for restore_command.
 */
#define STREAM_LIMIT_NS		(120 * UINT64_C(1000000000))
#define STREAM_LIMIT		"2 min"

/*
 * These two limits are only text for the manual.  The ticker enforces them, because a hanging disk
 * would stop the failover worker.
 */
#define PROMOTION_LIMIT		"1 min"
#define STALL_LIMIT			"`pg_leader.stall_timeout`"

/* GATE_POSITION lets the WAL position be reported, and GATE_OPEN says that the timeline's first record is committed. */
#define FOLLOWER_GATES		(GATE_POSITION | GATE_RECEIVE)
#define PRIMARY_GATES		(GATE_POSITION | GATE_OPEN)

const ServerStateRules lifecycle_states[SERVER_STATES] = {
	[SERVER_STARTING] = {
		.name = "starting",
		.waits_for = "the failover worker"
	},
	[SERVER_REWINDING] = {
		.name = "rewinding",
		.waits_for = "pg_rewind",
		.progress = "data is copied",
		.limit = "see [Rejoin](../reference/automatic.md#rewinds-and-clones)",
		.at_limit = ON_CLONE
	},
	[SERVER_CLONING] = {
		.name = "cloning",
		.waits_for = "pg_basebackup",
		.progress = "data is copied",
		.limit = "see [Rejoin](../reference/automatic.md#rewinds-and-clones)",
		.at_limit = ON_REJOIN_END
	},
	[SERVER_RECOVERING] = {
		.name = "recovering",
		.waits_for = "the replay of its own WAL, and the check of its data",
		.progress = "replay advances",
		.measure = MEASURE_REPLAY
	},
	[SERVER_FOREIGN] = {
		.name = "foreign data",
		.waits_for = "a primary to clone, or an operator"
	},
	[SERVER_AWAITING_LEADER] = {
		.name = "awaiting leader",
		.gates = FOLLOWER_GATES,
		.waits_for = "an election"
	},
	[SERVER_CATCHING_UP] = {
		.name = "catching up",
		.gates = FOLLOWER_GATES,
		.waits_for = "its data to catch up with the leader's timeline",
		.progress = "WAL is received or replayed",
		.measure = MEASURE_STREAM,
		.limit = STREAM_LIMIT,
		.at_limit = ON_NO_PROGRESS
	},
	[SERVER_STREAMING] = {
		.name = "streaming",
		.gates = FOLLOWER_GATES,
		.waits_for = "more WAL",
		.progress = "WAL is received or replayed, or none is missing",
		.measure = MEASURE_STREAM,
		.limit = STREAM_LIMIT,
		.at_limit = ON_NO_PROGRESS
	},
	[SERVER_DIVERGED] = {
		.name = "diverged",
		.gates = FOLLOWER_GATES,
		.waits_for = "the next attempt to rejoin, another leader, or an operator"
	},
	[SERVER_MARKING] = {
		.name = "marking",
		.gates = GATE_MARK,
		.kept_gates = FOLLOWER_GATES,
		.waits_for = "the state file to record its WAL position"
	},
	[SERVER_RESTARTING] = {
		.name = "restarting",
		.kept_gates = FOLLOWER_GATES | GATE_MARK,
		.is_final = true,
		.waits_for = "the end of all processes"
	},
	[SERVER_DRAINING] = {
		.name = "draining",
		.gates = GATE_POSITION,
		.waits_for = "the replay of all WAL that it has received",
		.progress = "replay advances",
		.measure = MEASURE_REPLAY,
		.limit = PROMOTION_LIMIT,
		.at_limit = ON_NOT_ELECTED
	},
	[SERVER_PROMOTING] = {
		.name = "promoting",
		.gates = GATE_POSITION | GATE_OPENING,
		.waits_for = "the end of recovery",
		.progress = "replay or the WAL summarizer advances",
		.measure = MEASURE_REPLAY,
		.limit = PROMOTION_LIMIT,
		.at_limit = ON_DEPOSED
	},
	[SERVER_AWAITING_QUORUM] = {
		.name = "awaiting quorum",
		.gates = GATE_POSITION | GATE_OPENING,
		.waits_for = "enough standbys to confirm its first record",
		.progress = "a standby catches up, or is being rewound or cloned",
		.limit = PROMOTION_LIMIT,
		.at_limit = ON_DEPOSED
	},
	[SERVER_PRIMARY] = {
		.name = "primary",
		.gates = PRIMARY_GATES | GATE_WRITE,
		.waits_for = "clients",
		.progress = "it accepts connections, and WAL reaches its disk and its standbys",
		.limit = STALL_LIMIT,
		.at_limit = ON_DEPOSED
	},
	[SERVER_READ_ONLY] = {
		.name = "read-only",

		/*
		 * Writes stay enabled because each one checks the lease itself.  So
		 * they resume with the lease, without waiting for the failover
		 * worker.
		 */
		.gates = PRIMARY_GATES | GATE_WRITE,
		.waits_for = "a majority to renew its lease, or news of another leader"
	},
	[SERVER_SWITCHOVER] = {
		.name = "switchover",
		.gates = PRIMARY_GATES | GATE_WRITE | GATE_ENDING,
		.waits_for = "running transactions, and its successor to receive all WAL",
		.limit = "`pg_leader.switchover_drain_timeout` + 4 s",
		.at_limit = ON_SWITCHOVER_FAILED
	},
	[SERVER_HANDED_OVER] = {
		.name = "handed over",
		.gates = PRIMARY_GATES | GATE_ENDING,
		.waits_for = "its own resignation",
		.limit = "2 s",
		.at_limit = ON_SWITCHOVER_FAILED
	},
	[SERVER_DEMOTING] = {
		.name = "demoting",
		.kept_gates = PRIMARY_GATES | GATE_CLOSED,
		.is_final = true,
		.waits_for = "the end of all processes"
	},
	[SERVER_STOPPING] = {
		.name = "stopping",
		.kept_gates = PRIMARY_GATES | GATE_WRITE,
		.waits_for = "a checkpoint, or its successor to receive all WAL"
	},
	[SERVER_STOPPED] = {
		.name = "stopped",
		.gates = GATE_CLOSED,
		.kept_gates = PRIMARY_GATES | GATE_WRITE,
		.is_final = true,
		.waits_for = "PostgreSQL to send its last WAL"
	}
};

const char *const lifecycle_events[SERVER_EVENTS] = {
	[ON_NOTHING] = "",
	[ON_REWIND] = "A rewind is planned.",
	[ON_CLONE] = "A rewind is not possible.",
	[ON_REJOIN_END] = "The rejoin has ended.",
	[ON_WORKER_START] = "The failover worker has started.",
	[ON_DATA_SOUND] = "Its data has passed the check.",
	[ON_DATA_FOREIGN] = "Its data was not written by the cluster.",
	[ON_DATA_INCOMPLETE] = "It has to fetch damaged or missing WAL again.",
	[ON_LEADER] = "Another node leads.",
	[ON_NO_LEADER] = "No other node leads.",
	[ON_CONFIRMING] = "It confirms WAL to the leader.",
	[ON_NOT_CONFIRMING] = "It no longer confirms WAL to the leader.",
	[ON_NO_PROGRESS] = "No WAL has arrived for too long, so it connects again.",
	[ON_DIVERGED] = "Its WAL does not continue with the leader's.",
	[ON_NOT_DIVERGED] = "Its WAL continues with the leader's again.",
	[ON_MAY_REJOIN] = "A rejoin may begin.",
	[ON_MARKED] = "Its data is marked.",
	[ON_TORN_RECORD] = "Its recovery waits for the rest of a record that the former primary did not finish.",
	[ON_ABANDONED_TIMELINE] = "Its recovery waits for a timeline that no leader continues.",
	[ON_LOW_SETTING] = "A setting is too low to replay the WAL.",
	[ON_FAILED_START] = "It has not taken part in the cluster with the shared values of this start.",
	[ON_STANDBY_RESTART] = "A restart of this standby was requested.",
	[ON_PRIMARY_RESTART] = "A restart of this primary was requested, and no other node may take over.",
	[ON_ELECTED] = "It is elected.",
	[ON_NOT_ELECTED] = "It no longer holds the lease.",
	[ON_GRANTED] = "All WAL is replayed, and it still holds the lease.",
	[ON_PROMOTED] = "Recovery has ended.",
	[ON_FOREIGN_PROMOTION] = "It was promoted, and not by pg_leader.",
	[ON_QUORUM] = "Its first record is committed.",
	[ON_LEASE] = "Its lease is renewed.",
	[ON_NO_LEASE] = "Its lease has expired.",
	[ON_DEPOSED] = "It is no longer the leader.",
	[ON_SWITCHOVER] = "Another node is to take over.",
	[ON_SUCCESSOR_READY] = "Its successor has all WAL.",
	[ON_SWITCHOVER_FAILED] = "The switchover was canceled, or has timed out.",
	[ON_SHUTDOWN] = "The server shuts down.",
	[ON_DATA_WRITTEN] = "Its data is written."
};

#define IN(state)	SET_OF(SERVER_##state)
#define FOLLOWING	(IN(AWAITING_LEADER) | IN(CATCHING_UP) | IN(STREAMING))
#define ELIGIBLE	(FOLLOWING | IN(DIVERGED))
#define STANDBY		(IN(RECOVERING) | IN(FOREIGN) | ELIGIBLE | IN(MARKING) | IN(DRAINING))
#define SERVING		(IN(PRIMARY) | IN(READ_ONLY))
#define CLOSING		(IN(SWITCHOVER) | IN(HANDED_OVER))
#define GRANTED		(IN(PROMOTING) | IN(AWAITING_QUORUM) | SERVING | CLOSING | IN(STOPPING) | IN(STOPPED))

const ServerTransition lifecycle_transitions[] = {
	/* The postmaster makes these transitions, before recovery begins. */
	{IN(STARTING), ON_REWIND, SERVER_REWINDING},
	{IN(STARTING) | IN(REWINDING), ON_CLONE, SERVER_CLONING},
	{IN(STARTING) | IN(REWINDING) | IN(CLONING), ON_REJOIN_END, SERVER_RESTARTING},
	{IN(STARTING), ON_WORKER_START, SERVER_RECOVERING},

	/*
	 * Once a promotion is granted, only a restart turns the server into a
	 * standby again.
	 */
	{IN(DRAINING), ON_GRANTED, SERVER_PROMOTING},
	{GRANTED, ON_DEPOSED, SERVER_DEMOTING},
	{STANDBY | IN(PROMOTING), ON_FOREIGN_PROMOTION, SERVER_DEMOTING},
	{IN(PROMOTING), ON_LOW_SETTING, SERVER_DEMOTING},
	{IN(PROMOTING) | IN(AWAITING_QUORUM) | SERVING, ON_FAILED_START, SERVER_DEMOTING},
	{IN(PROMOTING), ON_PROMOTED, SERVER_AWAITING_QUORUM},
	{IN(AWAITING_QUORUM), ON_QUORUM, SERVER_PRIMARY},
	{IN(PRIMARY), ON_NO_LEASE, SERVER_READ_ONLY},
	{IN(READ_ONLY), ON_LEASE, SERVER_PRIMARY},

	/* A primary hands over, shuts down or restarts on request. */
	{SERVING, ON_SWITCHOVER, SERVER_SWITCHOVER},
	{IN(SWITCHOVER), ON_SUCCESSOR_READY, SERVER_HANDED_OVER},
	{CLOSING, ON_SWITCHOVER_FAILED, SERVER_PRIMARY},
	{SERVING | IN(SWITCHOVER) | IN(DEMOTING), ON_SHUTDOWN, SERVER_STOPPING},
	{IN(STOPPING), ON_DATA_WRITTEN, SERVER_STOPPED},
	{SERVING, ON_PRIMARY_RESTART, SERVER_DEMOTING},

	/*
	 * A new failover worker finds that the previous one has failed in the
	 * middle of a switchover or shutdown.
	 */
	{CLOSING, ON_WORKER_START, SERVER_PRIMARY},
	{IN(STOPPING) | IN(STOPPED), ON_WORKER_START, SERVER_DEMOTING},

	/* Problems with a standby's data take precedence over its election. */
	{IN(RECOVERING) | ELIGIBLE, ON_DATA_FOREIGN, SERVER_FOREIGN},
	{IN(RECOVERING) | IN(FOREIGN) | ELIGIBLE | IN(DRAINING), ON_DATA_INCOMPLETE, SERVER_MARKING},
	{IN(RECOVERING) | IN(FOREIGN), ON_DATA_SOUND, SERVER_AWAITING_LEADER},
	{ELIGIBLE | IN(DRAINING), ON_TORN_RECORD, SERVER_RESTARTING},
	{IN(RECOVERING) | IN(FOREIGN) | ELIGIBLE | IN(DRAINING), ON_LOW_SETTING, SERVER_RESTARTING},
	{IN(RECOVERING) | IN(FOREIGN) | ELIGIBLE | IN(DRAINING), ON_FAILED_START, SERVER_RESTARTING},
	{ELIGIBLE, ON_ELECTED, SERVER_DRAINING},
	{IN(DRAINING), ON_NOT_ELECTED, SERVER_AWAITING_LEADER},

	/* A standby cannot follow the leader, or has to restart. */
	{FOLLOWING, ON_DIVERGED, SERVER_DIVERGED},
	{IN(DIVERGED), ON_NOT_DIVERGED, SERVER_AWAITING_LEADER},
	{IN(FOREIGN) | IN(DIVERGED), ON_MAY_REJOIN, SERVER_MARKING},
	{IN(MARKING), ON_MARKED, SERVER_RESTARTING},
	{ELIGIBLE, ON_ABANDONED_TIMELINE, SERVER_RESTARTING},
	{IN(RECOVERING) | IN(FOREIGN) | ELIGIBLE, ON_STANDBY_RESTART, SERVER_RESTARTING},

	/* A standby follows the leader. */
	{IN(AWAITING_LEADER), ON_LEADER, SERVER_CATCHING_UP},
	{IN(CATCHING_UP) | IN(STREAMING), ON_NO_LEADER, SERVER_AWAITING_LEADER},
	{IN(CATCHING_UP) | IN(STREAMING), ON_NO_PROGRESS, SERVER_CATCHING_UP},
	{IN(CATCHING_UP), ON_CONFIRMING, SERVER_STREAMING},
	{IN(STREAMING), ON_NOT_CONFIRMING, SERVER_CATCHING_UP},
	{0, ON_NOTHING, SERVER_STARTING}
};

const ServerTransition *
lifecycle_decide(ServerState state, ServerSet events)
{
	for (const ServerTransition *row = lifecycle_transitions; row->from != 0; row++)
	{
		if ((row->from & SET_OF(state)) != 0 && (events & SET_OF(row->event)) != 0)
			return row;
	}
	return NULL;
}

uint32_t
lifecycle_gates(ServerState state, uint32_t gates)
{
	return lifecycle_states[state].gates | (gates & lifecycle_states[state].kept_gates);
}

bool
lifecycle_is_overdue(ServerState state, uint64_t still_ns)
{
	return lifecycle_states[state].at_limit == ON_NO_PROGRESS && still_ns >= STREAM_LIMIT_NS;
}
