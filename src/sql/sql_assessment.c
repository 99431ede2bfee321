/*-------------------------------------------------------------------------
 *
 * sql_assessment.c
 *		Lets a check get a fresh assessment of this host from the failover worker.
 *
 * A call has a time limit, but the time for a round through all databases grows with their number.
 * A call that has seen the round advance therefore ends with the finding "still_checking", and the
 * session's next call goes on waiting for the same round.  pg_leaderctl repeats its call until it
 * has the result, and can still recognize a server that hangs.
 *
 * Runs in any backend.  Takes SharedState.lock only to copy.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "commands/dbcommands.h"
#include "failover/fit/fit_list.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/worker.h"
#include "sql/sql_assessment.h"
#include "storage/latch.h"
#include "utils/lsyscache.h"
#include "utils/wait_event.h"

#define POLL_MS				10

/*
 * How long after an unfinished call the session's next call continues the same assessment.  A later
 * call asks for a new one.
 */
#define CONTINUATION_NS		(30 * CLOCK_NS_PER_S)

/*
 * How long to wait while the assessment lacks a background worker slot.  Parallel queries may hold
 * all slots for a while.
 */
#define SLOT_WAIT_NS		(5 * CLOCK_NS_PER_S)


/*
 * When this session has asked for an assessment, and until when its next call continues to wait for
 * that one.
 */
static uint64 asked_ns = 0;
static uint64 continues_until_ns = 0;

/* When the current call began. */
static uint64 called_ns;

/*
 * Returns whether a round of checking this host's libraries and collations in all databases began
 * after this session asked for one, so that its result is fresh enough.
 */
static bool
is_answer(const FitRound *round)
{
	return round->progress.began_ns > asked_ns;
}

void
sql_assessment_ask(void)
{
	bool		continues;

	called_ns = clock_now_ns();
	continues = called_ns < continues_until_ns;
	continues_until_ns = 0;
	if (continues)
		return;
	asked_ns = called_ns;
	(void) lifecycle_lock();
	shared_state->fit.asked_ns = Max(shared_state->fit.asked_ns, asked_ns);
	shared_state_unlock();
	worker_wake(WORKER_FAILOVER);
}

/*
 * Polls until the check of this host's files, libraries and collations that this session has asked
 * for is complete, has lacked a background worker slot for too long, or the deadline has passed.
 */
static void
wait_for_answer(uint64 deadline_ns)
{
	const FitState *fit = &shared_state->fit;

	for (;;)
	{
		uint64		now_ns = clock_now_ns();
		bool		is_over;

		shared_state_lock_shared();
		is_over = fit->files_ns > asked_ns &&
			(is_answer(&fit->finished) ||
			 (fit->present.progress.lacks_slot &&
			  now_ns >= Max(called_ns, fit->present.progress.visit_ns) + SLOT_WAIT_NS));
		shared_state_unlock();

		if (is_over || now_ns >= deadline_ns)
			return;
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, POLL_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
	}
}

/*
 * Adds a finding that a check could not be made.  The finding is listed under the check that would
 * have produced the finding code "of_check".
 */
static void
add_unknown(Findings *findings, FindingCode of_check, const char *text)
{
	Finding    *finding = findings_add(findings, FINDING_NOT_CHECKED, FINDING_NO_NODE, text);

	finding->check = finding_kinds[of_check].check;
	finding->action = ACTION_ALLOW_ASSESSMENT;
}

/*
 * Returns the text of a finding about a database whose libraries and collations could not be
 * checked.
 */
static const char *
describe_miss(Oid database, const char *obstacle)
{
	const char *name = OidIsValid(database) ? get_database_name(database) : NULL;

	return psprintf("could not check the libraries and collations of %s, as %s",
					name != NULL ? psprintf("database \"%s\"", name) : "the databases", obstacle);
}

/*
 * Adds a finding for a round of checking all databases that has not finished in time.  If the check
 * of a database has begun in the second half of the current SQL function call, the round is
 * advancing, and the finding invites another call.  Otherwise it reports that the check could not
 * be made.
 */
static void
add_unfinished(Findings *findings, const FitProgress *progress)
{
	if (progress->visit_ns > called_ns + (clock_now_ns() - called_ns) / 2)
	{
		continues_until_ns = clock_now_ns() + CONTINUATION_NS;
		findings_add(findings, FINDING_STILL_CHECKING, FINDING_NO_NODE,
					 psprintf("the check of libraries and collations is not finished after %d databases",
							  progress->database_count));
	}
	else
		add_unknown(findings, FINDING_LIBRARY_MISSING,
					describe_miss(progress->is_complete ? InvalidOid : progress->database,
								  progress->lacks_slot ? "no worker slot was free" : "the time was up"));
}

void
sql_assessment_await(Findings *findings, uint64 deadline_ns)
{
	FitState   *fit = palloc(sizeof(FitState));
	const FitProgress *progress = &fit->finished.progress;

	wait_for_answer(deadline_ns);
	shared_state_lock_shared();
	*fit = shared_state->fit;
	shared_state_unlock();

	if (fit->files_ns > asked_ns)
		fit_list_report(&fit->files, findings);
	else
		add_unknown(findings, FINDING_FILE_MISSING,
					"could not check the programs and files that the settings name, as the time was up");
	if (is_answer(&fit->present))
		fit_list_report(is_answer(&fit->finished) ? &fit->finished.found : &fit->present.found, findings);
	if (!is_answer(&fit->finished))
		add_unfinished(findings, &fit->present.progress);
	else if (progress->missed_count == 1)
		add_unknown(findings, FINDING_LIBRARY_MISSING, describe_miss(progress->missed, progress->obstacle));
	else if (progress->missed_count > 1)
		add_unknown(findings, FINDING_LIBRARY_MISSING,
					psprintf("%s; %d databases in all were not checked",
							 describe_miss(progress->missed, progress->obstacle), progress->missed_count));
}
