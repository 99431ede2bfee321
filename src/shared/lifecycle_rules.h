/*-------------------------------------------------------------------------
 *
 * lifecycle_rules.h
 *		The life cycle of a server with pg_leader.failover: its states, and the events
 *		that lead from one to another.
 *
 * Like the core, this needs none of the server's headers.  docs/internals/lifecycle.md is generated
 * from these tables.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LIFECYCLE_RULES_H
#define PG_LEADER_LIFECYCLE_RULES_H

#include <stdbool.h>
#include <stdint.h>

typedef enum ServerState
{
	SERVER_STARTING = 0,		/* the value in newly created shared memory */
	SERVER_REWINDING,
	SERVER_CLONING,
	SERVER_RECOVERING,
	SERVER_FOREIGN,
	SERVER_AWAITING_LEADER,
	SERVER_CATCHING_UP,
	SERVER_STREAMING,
	SERVER_DIVERGED,
	SERVER_MARKING,
	SERVER_RESTARTING,
	SERVER_DRAINING,
	SERVER_PROMOTING,
	SERVER_AWAITING_QUORUM,
	SERVER_PRIMARY,
	SERVER_READ_ONLY,
	SERVER_SWITCHOVER,
	SERVER_HANDED_OVER,
	SERVER_DEMOTING,
	SERVER_STOPPING,
	SERVER_STOPPED
} ServerState;

#define SERVER_STATES		(SERVER_STOPPED + 1)

/*
 * The events that cause transitions.  Most are conditions that the failover worker checks in each
 * pass of its main loop.
 */
typedef enum ServerEvent
{
	ON_NOTHING = 0,
	ON_REWIND,
	ON_CLONE,
	ON_REJOIN_END,
	ON_WORKER_START,
	ON_DATA_SOUND,
	ON_DATA_FOREIGN,
	ON_DATA_INCOMPLETE,
	ON_LEADER,
	ON_NO_LEADER,
	ON_CONFIRMING,
	ON_NOT_CONFIRMING,
	ON_NO_PROGRESS,
	ON_DIVERGED,
	ON_NOT_DIVERGED,
	ON_MAY_REJOIN,
	ON_MARKED,
	ON_TORN_RECORD,
	ON_ABANDONED_TIMELINE,
	ON_LOW_SETTING,
	ON_FAILED_START,
	ON_STANDBY_RESTART,
	ON_PRIMARY_RESTART,
	ON_ELECTED,
	ON_NOT_ELECTED,
	ON_GRANTED,
	ON_PROMOTED,
	ON_FOREIGN_PROMOTION,
	ON_QUORUM,
	ON_LEASE,
	ON_NO_LEASE,
	ON_DEPOSED,
	ON_SWITCHOVER,
	ON_SUCCESSOR_READY,
	ON_SWITCHOVER_FAILED,
	ON_SHUTDOWN,
	ON_DATA_WRITTEN
} ServerEvent;

#define SERVER_EVENTS		(ON_DATA_WRITTEN + 1)

/* A bit set of ServerStates, or of ServerEvents. */
typedef uint64_t ServerSet;

#define SET_OF(member)		((ServerSet) 1 << (member))

/*
 * Gates are bits by which a state tells the server's other processes what they may or must do.  To
 * "mark" the data is to record in the state file that it may lack WAL that this node has confirmed.
 */

/* The data is checked, and has a WAL position. */
#define GATE_POSITION		0x01
#define GATE_RECEIVE		0x02	/* the walreceiver may connect */
#define GATE_MARK			0x04	/* the ticker has to mark the data */
#define GATE_OPENING		0x08	/* writes wait, if the lease is held */
#define GATE_OPEN			0x10	/* the timeline's first record is
									 * committed */
#define GATE_WRITE			0x20	/* writes pass, if the lease is held */
#define GATE_CLOSED			0x40	/* a stopping primary has written its data */
#define GATE_ENDING			0x80	/* no new transactions begin */

/* What the failover worker measures to tell whether a state makes progress. */
typedef enum ServerMeasure
{
	MEASURE_NONE = 0,			/* nothing, or another process measures it */
	MEASURE_REPLAY,
	MEASURE_STREAM
} ServerMeasure;

/* The properties of one state.  The strings also appear in findings and in the manual. */
typedef struct ServerStateRules
{
	const char *name;			/* for pg_leader_status.server_state */
	uint32_t	gates;
	uint32_t	kept_gates;		/* gates that stay open if the previous state
								 * had them */
	bool		is_final;		/* the server's processes exit in this state */
	const char *waits_for;
	const char *progress;		/* NULL: the wait is for a single event */
	ServerMeasure measure;
	const char *limit;			/* the longest time without progress, in
								 * words; or NULL */
	ServerEvent at_limit;		/* the event at that limit; ON_NOTHING: the
								 * state stays, and "note" says why */
} ServerStateRules;

typedef struct ServerTransition
{
	ServerSet	from;
	ServerEvent event;
	ServerState to;
} ServerTransition;

extern const ServerStateRules lifecycle_states[SERVER_STATES];

/* A sentence that describes each event, for the server log. */
extern const char *const lifecycle_events[SERVER_EVENTS];

/*
 * All transitions, in the order of precedence.  The array ends with an element whose "from" is
 * empty.
 */
extern const ServerTransition lifecycle_transitions[];

/*
 * Returns the first transition from "state" that one of the events causes, or NULL if there is
 * none.
 */
extern const ServerTransition *lifecycle_decide(ServerState state, ServerSet events);

/* Returns the gates that are open after entering "state", given those that were open before. */
extern uint32_t lifecycle_gates(ServerState state, uint32_t gates);

/*
 * Returns whether the event ON_NO_PROGRESS occurs when "state" has made no progress for "still_ns".
 */
extern bool lifecycle_is_overdue(ServerState state, uint64_t still_ns);

#endif							/* PG_LEADER_LIFECYCLE_RULES_H */
