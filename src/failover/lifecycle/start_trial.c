/*-------------------------------------------------------------------------
 *
 * start_trial.c
 *		Tells whether this running server could start again.
 *
 * Runs in a backend, the failover worker, the launcher, and the children of these workers.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/commit/server_needs.h"
#include "failover/guard/essentials.h"
#include "failover/guard/start_check.h"
#include "failover/lifecycle/start_trial.h"
#include "failover/server/note_text.h"
#include "failover/shared_config/config_check.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/periodic.h"
#include "shared/shared_state.h"
#include "utils/guc.h"

/* The launcher's intervals, after a trial that has not failed and after one that has. */
#define INTERVAL_NS			(60 * CLOCK_NS_PER_S)
#define RETRY_NS			(10 * CLOCK_NS_PER_S)

/* Reloads within this time share one trial. */
#define RELOAD_DELAY_NS		CLOCK_NS_PER_S

/* ----------
 * The trial
 * ----------
 */

/* Makes the trial, and sets *reason unless it succeeds.  This waits for programs, and needs no shared memory. */
static TrialVerdict
try_start(const char **reason)
{
	bool		is_certain;

	*reason = config_check_restart(&is_certain);
	if (*reason == NULL)
		return TRIAL_STARTS;
	if (is_certain)
		return TRIAL_FAILS;

	/*
	 * The test that a restart in place itself makes needs no copy of the
	 * files.
	 */
	if (start_check_is_valid())
		return TRIAL_UNKNOWN;
	*reason = "its configuration contains errors; see pg_file_settings";
	return TRIAL_FAILS;
}

static StartTrial
make_outcome(TrialVerdict verdict, const char *reason)
{
	StartTrial	trial = {.verdict = verdict};

	note_text_copy(trial.reason, reason != NULL ? reason : "", sizeof(trial.reason));
	return trial;
}

/* The main function of a worker's child. */
static void
run_child(int socket, const void *argument)
{
	const char *reason;
	TrialVerdict verdict = try_start(&reason);
	StartTrial	trial = make_outcome(verdict, reason);

	(void) child_process_send(socket, &trial, sizeof(trial));
}

bool
start_trial_has_failed(void)
{
	return failover_note_read(NOTE_START).sentence[0] != '\0';
}

static void
forget_outcome(void)
{
	failover_note_set(NOTE_START, "");
}

/* Makes the finding agree with the outcome of a trial, whoever has made that. */
static void
update_finding(const StartTrial *trial)
{
	bool		had_failed = start_trial_has_failed();
	PostedNote	note = {FINDING_START_PREVENTED, "This node would not survive a restart", trial->reason};

	/* Files that have lost pg_leader have a finding of their own. */
	if (trial->verdict != TRIAL_FAILS || essentials_find_loss() != NULL)
	{
		forget_outcome();
		if (had_failed && trial->verdict == TRIAL_STARTS)
			ereport(LOG,
					(errmsg("node %d would survive a restart again", guc_node_id),
					 errhidestmt(true)));
		return;
	}
	failover_note_post(NOTE_START, note);
	if (!had_failed)
		ereport(LOG,
				(errmsg("node %d would not survive a restart", guc_node_id),
				 errdetail_internal("%s", trial->reason),
				 errhidestmt(true)));
}

void
start_trial_demand(void)
{
	const char *reason = server_needs_find_slot_obstacle();
	TrialVerdict verdict = TRIAL_FAILS;

	/* That obstacle has a finding already. */
	if (reason == NULL)
	{
		StartTrial	trial;

		verdict = try_start(&reason);
		trial = make_outcome(verdict, reason);
		update_finding(&trial);
	}
	if (verdict != TRIAL_STARTS)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 verdict == TRIAL_FAILS ? errmsg("node %d could not start with this configuration", guc_node_id) :
				 errmsg("could not test whether node %d would start again", guc_node_id),
				 errdetail_internal("%s", reason)));
}

/* ----------
 * Before a switchover
 * ----------
 */

static Job	job;
static StartTrial result;

void
start_trial_begin(void)
{
	const char *obstacle = server_needs_find_slot_obstacle();

	job_stop(&job);
	result = make_outcome(obstacle != NULL ? TRIAL_FAILS : TRIAL_PENDING, obstacle);
	(void) start_trial_result();
}

const StartTrial *
start_trial_result(void)
{
	static const ChildPlan plan = {.title = "trial start",.end = CHILD_ENDS_AT_ONCE,.run = run_child};

	if (result.verdict != TRIAL_PENDING)
		return &result;
	if (job.is_running)
	{
		StartTrial	report;
		JobStatus	status = job_receive(&job, &report, sizeof(report));

		if (status == JOB_IS_SILENT)
			return &result;
		result = status == JOB_HAS_REPORTED ? report : make_outcome(TRIAL_UNKNOWN, "its process has ended");
		job_stop(&job);
		if (status == JOB_HAS_REPORTED)
			update_finding(&result);
	}
	else if (job_is_idle(&job) && !job_start(&job, &plan))
		result = make_outcome(TRIAL_UNKNOWN, psprintf("could not fork: %m"));
	return &result;
}

void
start_trial_cancel(void)
{
	job_stop(&job);
	(void) job_is_idle(&job);
}

/* ----------
 * The launcher
 * ----------
 */

/* Returns whether a trial would run ssl_passphrase_command, which may ask a service that counts its requests. */
static bool
is_costly(void)
{
	const char *command = GetConfigOption("ssl_passphrase_command", true, false);

	return command != NULL && command[0] != '\0';
}

static uint64
take_outcome(const void *report, const void *context)
{
	update_finding(report);
	return is_costly() ? SCHEDULE_NEVER : INTERVAL_NS;
}

static bool
is_always_ready(const void *context)
{
	return true;
}

static Periodic task = {
	.plan = {.title = "trial start",.end = CHILD_ENDS_AT_ONCE,.run = run_child},
	.report_size = sizeof(StartTrial),
	.check = PERIODIC_START,
	.first_pause_ns = RETRY_NS,
	.longest_pause_ns = INTERVAL_NS,
	.prepare = is_always_ready,
	.take = take_outcome,
	.forget = forget_outcome
};

/* Schedules the first trial.  It can wait, since the server has just shown that it starts. */
static void
begin_watch(void)
{
	static bool has_begun = false;

	if (!has_begun)
		task.schedule.due_ns = is_costly() ? SCHEDULE_NEVER : clock_now_ns() + INTERVAL_NS;
	has_begun = true;
}

long
start_trial_watch(void)
{
	begin_watch();
	if (start_trial_has_failed() && !periodic_is_running(&task))
		periodic_ask(&task, clock_now_ns() + (is_costly() ? INTERVAL_NS : RETRY_NS));
	return periodic_advance(&task, NULL);
}

void
start_trial_observe_reload(void)
{
	/* Let the operator see at once that a repair has worked. */
	begin_watch();
	periodic_ask(&task, start_trial_has_failed() ? 0 : clock_now_ns() + RELOAD_DELAY_NS);
}

void
start_trial_end_watch(void)
{
	job_end(&task.job, clock_now_ns());
}
