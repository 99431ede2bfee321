/*-------------------------------------------------------------------------
 *
 * start_trial.h
 *		Tells whether this running server could start again.
 *
 * That a server runs proves nothing, since a start reads all files again.  A reload keeps the former key, rules
 * or values if it cannot use the new ones, but a start fails.  So a trial start (bin/server/trial.h) precedes each
 * restart in place that is asked for, and each switchover except that of a primary which gives way.  The launcher
 * also makes one after a reload and at intervals, and reports its failure, since a crash asks nobody.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_START_TRIAL_H
#define PG_LEADER_START_TRIAL_H

#include "shared/published_state.h"

typedef enum TrialVerdict
{
	TRIAL_PENDING = 0,
	TRIAL_STARTS,
	TRIAL_FAILS,
	TRIAL_UNKNOWN				/* the trial itself could not be made */
} TrialVerdict;

typedef struct StartTrial
{
	TrialVerdict verdict;
	char		reason[SHARED_NOTE_SIZE];	/* may quote a configuration file */
} StartTrial;

/* Makes a trial, and raises an error unless it succeeds.  For a backend. */
extern void start_trial_demand(void);

/*
 * For the failover worker, which must not wait.  start_trial_begin() has a child make a new trial, and
 * start_trial_result() returns its outcome so far.  start_trial_cancel() ends and reaps that child.
 */
extern void start_trial_begin(void);
extern const StartTrial *start_trial_result(void);
extern void start_trial_cancel(void);

/*
 * For the launcher.  start_trial_watch() makes the trials that are due, and returns the milliseconds until it is
 * to be called again.  start_trial_end_watch() is for the launcher's exit.
 */
extern long start_trial_watch(void);
extern void start_trial_observe_reload(void);
extern void start_trial_end_watch(void);

/* Returns whether the last trial has failed.  For any process with shared memory. */
extern bool start_trial_has_failed(void);

#endif							/* PG_LEADER_START_TRIAL_H */
