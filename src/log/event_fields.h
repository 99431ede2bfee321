/*-------------------------------------------------------------------------
 *
 * event_fields.h
 *		The events of the algorithm log: their names, and their fields in order.
 *
 * The code that writes a line (event_format.h) and the code that reads it back use the same tables.  A
 * field that is in no table appears in no line, and a test compares the tables with the structures of
 * the Raft core.
 *
 * This file uses nothing of PostgreSQL's, because the replay program (src/test/replay) is built
 * without it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_EVENT_FIELDS_H
#define PG_LEADER_EVENT_FIELDS_H

#include "raft/raft.h"

/* The values of pg_leader.enable_log. */
typedef enum LogLevel
{
	LOG_LEVEL_OFF = 0,
	LOG_LEVEL_ON,				/* log elections and changes of state */
	LOG_LEVEL_REPLAY			/* also log every input and output of the Raft
								 * core */
} LogLevel;

typedef enum LogEventType
{
	LOG_EVENT_START = 0,
	LOG_EVENT_STOP,
	LOG_EVENT_SETTINGS,
	LOG_EVENT_ROLE,
	LOG_EVENT_LEADER,
	LOG_EVENT_LEASE,
	LOG_EVENT_STANDING,
	LOG_EVENT_SILENCE,
	LOG_EVENT_VOTE,
	LOG_EVENT_INVARIANT,
	LOG_EVENT_STORAGE,
	LOG_EVENT_PERSIST,
	LOG_EVENT_SEND,
	LOG_EVENT_RECEIVE,
	LOG_EVENT_PEER,
	LOG_EVENT_CONTROL,
	LOG_EVENT_LOST,
	LOG_EVENT_MEMBERSHIP,

	/*
	 * These are logged only with LOG_LEVEL_REPLAY.  First, the inputs of the
	 * Raft core.
	 */
	LOG_EVENT_IN_INIT,
	LOG_EVENT_IN_RECEIVE,		/* from here on in the order of RaftInputType */
	LOG_EVENT_IN_TICK,
	LOG_EVENT_IN_PERSISTED,
	LOG_EVENT_IN_PERSIST_FAILED,
	LOG_EVENT_IN_STEP_DOWN,
	LOG_EVENT_IN_TRANSFER,
	LOG_EVENT_IN_FORGET_STATE,
	LOG_EVENT_IN_RECONFIGURE,
	LOG_EVENT_IN_POSITION,
	LOG_EVENT_IN_PROMOTE,
	LOG_EVENT_IN_MARK_DATA,
	LOG_EVENT_IN_RENEW,
	LOG_EVENT_IN_RENEWED,
	LOG_EVENT_IN_PROGRESS,
	LOG_EVENT_IN_SWITCHOVER,
	LOG_EVENT_IN_MEMBERSHIP,
	LOG_EVENT_IN_REQUEST,
	LOG_EVENT_IN_DEPARTURE,
	LOG_EVENT_IN_KEEP_ALIVE,

	/* Then the outputs of the Raft core. */
	LOG_EVENT_OUT_RESULT,
	LOG_EVENT_OUT_VIEW,
	LOG_EVENT_OUT_READY,
	LOG_EVENT_OUT_EVENT,
	LOG_EVENT_OUT_MESSAGE
} LogEventType;

#define LOG_EVENT_TYPES			(LOG_EVENT_OUT_MESSAGE + 1)

/* The sizes of the text fields, including the terminating zero.  Longer texts are truncated. */
#define LOG_NAME_SIZE			64
#define LOG_TEXT_SIZE			128
#define LOG_REQUESTER_SIZE		512

/* The data of LOG_EVENT_START, which is logged when the ticker starts. */
typedef struct LogStart
{
	int32_t		node_count;
	uint64_t	session;
	RaftStanding standing;
	int32_t		vote;
	uint64_t	generation;
	char		cluster_name[LOG_NAME_SIZE];
} LogStart;

/* The data of LOG_EVENT_SETTINGS: the settings that are in force from this event on. */
typedef struct LogSettings
{
	RaftTimings timings;
	LogLevel	level;
} LogSettings;

/*
 * The events ROLE, LEADER, STANDING, VOTE and INVARIANT need no struct here; their data is the core's
 * RaftEvent.
 */

/*
 * The data of the events LEASE, SILENCE, STORAGE and PEER, each of which says that a condition has
 * begun or ended.
 */
typedef struct LogState
{
	bool		begun;			/* the lease or silence has begun, the storage
								 * has failed, or the peer is lost */
	uint64_t	until_ns;		/* LEASE, SILENCE: when it will end; 0: it has
								 * ended */
	int32_t		peer;			/* PEER: the peer's node ID */
	uint64_t	silent_ns;		/* PEER: for how long the peer was not heard */
} LogState;

/* The data of LOG_EVENT_PERSIST, which is logged when the state file has been written. */
typedef struct LogPersist
{
	uint64_t	took_ns;
	int32_t		vote;
	uint64_t	generation;
} LogPersist;

/* The requests of an operator that are logged as LOG_EVENT_CONTROL. */
typedef enum LogRequest
{
	LOG_REQUEST_STEP_DOWN = 0,
	LOG_REQUEST_TRANSFER,
	LOG_REQUEST_FORGET_STATE
} LogRequest;

/* The data of LOG_EVENT_CONTROL: an operator's request, and the Raft core's result for it. */
typedef struct LogControl
{
	LogRequest	request;
	int32_t		argument;		/* the target node of a transfer; otherwise
								 * RAFT_NO_NODE */
	RaftResult	result;
	char		requested_by[LOG_REQUESTER_SIZE];	/* empty if it is not
													 * known */
} LogControl;

/* The data of LOG_EVENT_IN_INIT: the arguments of raft_init(). */
typedef struct LogInit
{
	uint64_t	now_ns;
	uint64_t	draw;
	bool		confirmed;
	RaftConfig	config;
	RaftDurable durable;
} LogInit;

/*
 * The data of LOG_EVENT_IN_MEMBERSHIP.  The membership is copied, because the input holds only a
 * pointer to it.
 */
typedef struct LogOffer
{
	RaftInput	input;
	RaftMembership membership;
} LogOffer;

/*
 * The data of LOG_EVENT_OUT_VIEW: the core's view, and which of its fields have changed since the last
 * such event.
 */
typedef struct LogView
{
	uint64_t	shown;			/* a bit for each field to be written, by its
								 * index in the table */
	RaftView	view;
} LogView;

/*
 * Convert between the type of an input of the Raft core and the type of the event that logs it.  The
 * input's type is not logged as a field, because the event's type implies it.
 */
#define LOG_EVENT_OF_INPUT(type) \
	((LogEventType) (LOG_EVENT_IN_RECEIVE + ((type) - RAFT_INPUT_MESSAGE)))
#define LOG_INPUT_OF_EVENT(type) \
	((RaftInputType) (RAFT_INPUT_MESSAGE + ((type) - LOG_EVENT_IN_RECEIVE)))

/* One event of the algorithm log.  Its type determines the valid member of the union. */
typedef struct LogEvent
{
	LogEventType type;
	int64_t		wall_us;		/* Unix time in microseconds */
	uint64_t	clock_ns;		/* the time of clock_now_ns() */
	int32_t		node;			/* the node that logs the event */
	uint64_t	term;			/* the node's durable term */
	RaftRole	role;
	int32_t		leader;			/* the known leader, or RAFT_NO_NODE */
	union
	{
		LogStart	start;
		LogSettings settings;
		char		reason[LOG_TEXT_SIZE];	/* STOP */
		RaftEvent	event;		/* ROLE, LEADER, STANDING, VOTE, INVARIANT,
								 * OUT_EVENT */
		LogState	state;
		LogPersist	persist;
		RaftMessage message;	/* SEND, RECEIVE, OUT_MESSAGE */
		LogControl	control;
		uint64_t	lost_count; /* LOST */
		LogInit		init;
		RaftMembership membership;	/* MEMBERSHIP */
		LogOffer	offer;
		RaftInput	input;		/* the other IN_ events */
		RaftResult	result;		/* OUT_RESULT */
		LogView		view;		/* OUT_VIEW */
		RaftDurable durable;	/* OUT_READY */
	}			of;
} LogEvent;

/* How the value of a field is written in a line of the log. */
typedef enum EventFieldKind
{
	FIELD_UINT64,
	FIELD_SESSION,				/* a uint64 as 16 hexadecimal digits */
	FIELD_UINT32,
	FIELD_INT32,
	FIELD_UINT16,
	FIELD_UINT8,
	FIELD_MISFIT,				/* by raft_misfit_to_external() */
	FIELD_BOOL,					/* 0 or 1 */
	FIELD_GRANTED,				/* RAFT_FLAG_GRANTED of a message's flags, as
								 * 0 or 1 */
	FIELD_WORD,					/* the name of an enum or bool value, with "_"
								 * for spaces */
	FIELD_PHRASE,				/* the name of an enum value, in quotes */
	FIELD_TEXT,					/* a string, in quotes */
	FIELD_POSITION,				/* timeline and LSN, as 32 hexadecimal digits */
	FIELD_GENERATIONS,			/* "id:generation,..." or "none", without
								 * those that are 0 */
	FIELD_STAMP,				/* "term:changed_term:version:author" */
	FIELD_MEMBERS,				/* "id:role:wanted:incarnation:address,..." or
								 * "none", without unused IDs */
	FIELD_UNTOLD				/* not written, because it follows from the
								 * other fields, and the first logs of this
								 * format lack it */
} EventFieldKind;

typedef struct EventField
{
	const char *key;
	size_t		offset;			/* within the structure that its table
								 * describes */
	size_t		size;
	EventFieldKind kind;
	const char *(*word) (int value);	/* for FIELD_WORD and FIELD_PHRASE:
										 * returns the name of a value, or
										 * "invalid" */
} EventField;

/* Which of a structure's fields are written to the log. */
typedef enum EventPartForm
{
	PART_WHOLE = 0,				/* all fields */
	PART_SPARSE,				/* those that are not 0, or for FIELD_INT32
								 * not -1 */
	PART_STORED,				/* like PART_SPARSE, but none unless the node
								 * has a stored membership, since older logs
								 * lack these fields */
	PART_SHOWN					/* those whose bits are set in LogView.shown */
} EventPartForm;

/*
 * One part of an event's line: the table of a structure's fields, and the offset of that structure
 * within LogEvent.
 */
typedef struct EventPart
{
	const EventField *fields;
	size_t		count;
	size_t		offset;
	EventPartForm form;
	size_t		stamp_offset;	/* for PART_STORED: the offset of the
								 * membership's stamp in LogEvent */
} EventPart;

/* The most parts that one event has. */
#define EVENT_PARTS				6

/* The layout of one type of event: its name in the log, and the parts that make up its line. */
typedef struct EventShape
{
	const char *name;
	EventPart	parts[EVENT_PARTS]; /* unused parts have a count of 0 */
	size_t		size;			/* bytes of a LogEvent that this type uses */
} EventShape;

/*
 * Returns whether a field has the value that PART_SPARSE omits: -1 for FIELD_INT32, and otherwise all
 * zero.
 */
extern bool event_field_is_none(const EventField *field, const void *value);

/*
 * Returns a mask for LogView.shown of the fields that differ between two views, or 0 if nothing that
 * is logged has changed.  If "old" is NULL, all fields count as changed.
 */
extern uint64_t event_fields_changed(const RaftView *old, const RaftView *new_view);

/* The layout of each type of event, indexed by LogEventType. */
extern const EventShape event_shapes[LOG_EVENT_TYPES];

#endif							/* PG_LEADER_EVENT_FIELDS_H */
