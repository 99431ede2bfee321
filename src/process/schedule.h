/*-------------------------------------------------------------------------
 *
 * schedule.h
 *		The rules by which a worker's child is due, is overdue, and has a stale result.
 *
 * These functions are pure: they use no PostgreSQL, and get the time as an argument.  periodic.h applies them.
 *
 * A *run* lasts from the start of a child to its result.  It is *overdue* when it has exceeded its time limit, and
 * is then stopped.  The work may merely be slow, so each such stop doubles the limit, until a run finishes within
 * the original one again.
 *
 * The last result is *stale* once a newer one has been awaited for the time limit, be it from one run or from
 * several that have failed, or once a stopped child has blocked the next run for that long.  It stays stale until a
 * new result arrives.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SCHEDULE_H
#define PG_LEADER_SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

/* In place of a time or of an interval: no run is planned. */
#define SCHEDULE_NEVER			UINT64_MAX

/* The time limit is doubled at most this often. */
#define SCHEDULE_MOST_DOUBLINGS	4

/* The times of one kind of child.  In a zeroed structure, the first run is due at once. */
typedef struct Schedule
{
	uint64_t	due_ns;			/* when the next run may begin */
	uint64_t	began_ns;		/* when the last run began; 0: never */
	uint64_t	stepped_ns;		/* when it began, made progress, or ended */
	uint64_t	awaited_ns;		/* since when a result is awaited; 0: none is */
	uint64_t	pause_ns;		/* the pause after the last failure; 0: none */
	int			doublings;		/* of the time limit */
} Schedule;

typedef enum ScheduleChild
{
	SCHEDULE_NO_CHILD,
	SCHEDULE_CHILD_RUNS,
	SCHEDULE_CHILD_LINGERS		/* it was stopped, but has not exited */
} ScheduleChild;

typedef struct ScheduleVerdict
{
	bool		is_due;			/* a run may begin */
	bool		is_overdue;		/* the running child is to be stopped */
	bool		is_stale;		/* the last result no longer counts */
} ScheduleVerdict;

/* Returns what holds at now_ns.  "was_stale" says that the result has been found stale since it was delivered. */
extern ScheduleVerdict schedule_judge(const Schedule *schedule, ScheduleChild child, bool was_stale, uint64_t limit_ns,
									  uint64_t now_ns);

/* Returns the time limit of a check, in nanoseconds, for that value of pg_leader.stall_timeout. */
extern uint64_t schedule_limit_ns(int stall_timeout_ms);

/* Makes a run due at at_ns at the latest.  If one is under way, this asks for a further one. */
extern void schedule_ask(Schedule *schedule, uint64_t at_ns);

extern void schedule_begin(Schedule *schedule, uint64_t now_ns);

/* Notes that the run has delivered a result. */
extern void schedule_deliver(Schedule *schedule, uint64_t limit_ns, uint64_t now_ns);

/* Doubles the time limit, after a run was overdue. */
extern void schedule_allow_more(Schedule *schedule);

/* End a run, and plan the next: after an interval, or after a pause that doubles with each failure in a row. */
extern void schedule_repeat(Schedule *schedule, uint64_t interval_ns, uint64_t now_ns);
extern void schedule_back_off(Schedule *schedule, uint64_t first_pause_ns, uint64_t longest_pause_ns, uint64_t now_ns);

#endif							/* PG_LEADER_SCHEDULE_H */
