/*-------------------------------------------------------------------------
 *
 * periodic.h
 *		The scheduler of the children that a worker starts again and again.
 *
 * A feature describes its child in a static Periodic, and calls periodic_advance() in each turn of its worker.  That
 * starts the child when it is due, takes its reports, stops it at its time limit, and pauses after failures, by the
 * rules of schedule.h.  Nothing here waits.  There is never more than one child of a kind, so one that is blocked on
 * a device and cannot be stopped only delays the next.  A child must tolerate being stopped at any instruction.
 *
 * There are two sorts of children:
 *
 * - A *check* has a result that stands until the next run.  If that result goes stale, the feature forgets it, so
 *   that it is no longer shown, and the finding "result_unknown" takes its place.  Only a fault in the misfit stays.
 * - A *transfer* copies WAL as long as there is some to copy.  Its limit is on the time without progress.  It has
 *   no result that could go stale, because its feature reports what is still to be copied.
 *
 * The children that measure the disks, in room_watch.c and disk_probe.c, are not scheduled here.  They live as long
 * as their worker, and that one of them hangs is the very thing that they measure.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PERIODIC_H
#define PG_LEADER_PERIODIC_H

#include "common/finding.h"
#include "process/job.h"
#include "process/schedule.h"

/* What Periodic.take can return in place of an interval, besides SCHEDULE_NEVER. */
#define PERIODIC_RETRY		(SCHEDULE_NEVER - 1)	/* the work has failed */
#define PERIODIC_GOES_ON	(SCHEDULE_NEVER - 2)	/* more reports follow */

/* The checks.  Each has a bit in SharedState.stale_checks, and a phrase in periodic.c. */
typedef enum PeriodicCheck
{
	PERIODIC_NO_CHECK = 0,
	PERIODIC_CERTIFICATES,
	PERIODIC_FILES,
	PERIODIC_START,
	PERIODIC_REJOIN,
	PERIODIC_HISTORY,
	PERIODIC_CONFIGURATION,
	PERIODIC_NAMES,
	PERIODIC_LOGINS
} PeriodicCheck;

#define PERIODIC_CHECKS		(PERIODIC_LOGINS + 1)

/* Why a run has ended without a last report. */
typedef enum PeriodicMiss
{
	PERIODIC_NOT_STARTED,		/* errno says why */
	PERIODIC_EXITED,
	PERIODIC_OVERDUE
} PeriodicMiss;

/* A kind of child.  The callbacks run in the worker, and "context" is that of the call that has led to them. */
typedef struct Periodic
{
	ChildPlan	plan;			/* its argument has to be static */
	size_t		report_size;	/* 0: the child sends no reports */
	PeriodicCheck check;		/* PERIODIC_NO_CHECK for a transfer */
	uint64		stall_ns;		/* the time limit of a transfer */

	/* The pause after a failure doubles each time, between these bounds. */
	uint64		first_pause_ns;
	uint64		longest_pause_ns;

	/*
	 * Prepares the child's input when a run is due.  Returns false to put the
	 * run off until the next call; no result is awaited meanwhile.  If this
	 * is NULL, only periodic_start() begins a run.
	 */
	bool		(*prepare) (const void *context);

	/* Takes a report, and returns the interval until the next run. */
	uint64		(*take) (const void *report, const void *context);

	/* If not NULL, is told of a run without a result.  A retry follows. */
	void		(*miss) (PeriodicMiss how, const void *context);

	/* If not NULL, discards the last result, which has gone stale. */
	void		(*forget) (void);

	/*
	 * For a check whose runs each renew only a part of the result: returns
	 * whether some part is still awaited.  A stale result stays so meanwhile.
	 */
	bool		(*awaits_more) (void);

	/* The state, which begins as zero. */
	Job			job;
	Schedule	schedule;
} Periodic;

/*
 * Does what is due for this kind of child, and returns the milliseconds until the next call should follow.  One
 * call does not both end a run and begin the next.
 */
extern long periodic_advance(Periodic *task, const void *context);

/* Begins a run now, whether or not it is due.  The task has to be idle.  Returns whether the child has started. */
extern bool periodic_start(Periodic *task, const void *context);

/* Makes a run due at at_ns at the latest.  If one is under way, it is finished first. */
extern void periodic_ask(Periodic *task, uint64 at_ns);

/* Likewise for a run at once, because the cause of earlier failures may have gone.  The pauses begin anew. */
extern void periodic_retry_now(Periodic *task);

/*
 * These stop the run that is under way, if any, without a callback.  After periodic_restart(), the next is due as
 * after periodic_retry_now().  After periodic_give_up(), it is due as after a failure.  After periodic_cancel(), no
 * result is awaited any more, so none is reported as unknown.
 */
extern void periodic_restart(Periodic *task);
extern void periodic_give_up(Periodic *task);
extern void periodic_cancel(Periodic *task);

/* Renews the time limit of a transfer whose progress shows in another way than by reports. */
extern void periodic_renew(Periodic *task);

static inline bool
periodic_is_running(const Periodic *task)
{
	return task->job.is_running;
}

/* Returns whether there is no child, not even a stopped one. */
static inline bool
periodic_is_idle(Periodic *task)
{
	return job_is_idle(&task->job);
}

/* Returns whether a stopped child has prevented the next run for the time limit. */
extern bool periodic_is_blocked(Periodic *task);

/* Returns whether the result of that check is stale.  For any process with shared memory. */
extern bool periodic_is_stale(PeriodicCheck check);

/* Adds a finding for each result that is stale.  For any process with shared memory. */
extern void periodic_describe(Findings *findings);

#endif							/* PG_LEADER_PERIODIC_H */
