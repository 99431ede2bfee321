/*-------------------------------------------------------------------------
 *
 * lifecycle_rules.h
 *		The life cycle of a server with pg_leader.failover: its states, and the events
 *		that lead from one to another.
 *
 * Pure, like the core.  docs/internals/lifecycle.md is generated from these tables.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LIFECYCLE_RULES_H
#define PG_LEADER_LIFECYCLE_RULES_H

#include <stdbool.h>
#include <stdint.h>

typedef enum ServerState
{
	SERVER_STARTING = 0,		/* as in new shared memory */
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

/* Most are facts that the failover worker observes in each turn. */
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

/* Sets of states, and of events. */
typedef uint64_t ServerSet;

#define SET_OF(member)		((ServerSet) 1 << (member))

/* What a state means to the server's other processes. */
#define GATE_POSITION		0x01	/* the data is checked, and has a position */
#define GATE_RECEIVE		0x02	/* the walreceiver may connect */
#define GATE_MARK			0x04	/* the ticker marks the data */
#define GATE_OPENING		0x08	/* with the lease, writes wait */
#define GATE_OPEN			0x10	/* the timeline's first record is
									 * committed */
#define GATE_WRITE			0x20	/* with the lease, writes are taken */
#define GATE_CLOSED			0x40	/* a stopping primary has written its data */
#define GATE_ENDING			0x80	/* no new transactions begin */

/* What the failover worker watches to see that a state makes progress. */
typedef enum ServerMeasure
{
	MEASURE_NONE = 0,			/* nothing, or another process does */
	MEASURE_REPLAY,
	MEASURE_STREAM
} ServerMeasure;

typedef struct ServerStateRules
{
	const char *name;			/* for pg_leader_status.server_state */
	uint32_t	gates;
	uint32_t	kept_gates;		/* of those of the previous state */
	bool		is_final;		/* the server's processes end in it */
	const char *waits_for;
	const char *progress;		/* NULL: the wait is for a single event */
	ServerMeasure measure;
	const char *limit;			/* of the time without progress; or NULL */
	ServerEvent at_limit;		/* ON_NOTHING: it stays, and "note" says why */
} ServerStateRules;

typedef struct ServerTransition
{
	ServerSet	from;
	ServerEvent event;
	ServerState to;
} ServerTransition;

extern const ServerStateRules lifecycle_states[SERVER_STATES];

/* For the log: a sentence for each event. */
extern const char *const lifecycle_events[SERVER_EVENTS];

/* In the order of precedence; the last has no "from". */
extern const ServerTransition lifecycle_transitions[];

/* The transition that these events bring about; NULL: none. */
extern const ServerTransition *lifecycle_decide(ServerState state, ServerSet events);

/* The gates after entering that state with these. */
extern uint32_t lifecycle_gates(ServerState state, uint32_t gates);

/* Does ON_NO_PROGRESS hold after so long in that state without any? */
extern bool lifecycle_is_overdue(ServerState state, uint64_t still_ns);

#endif							/* PG_LEADER_LIFECYCLE_RULES_H */
