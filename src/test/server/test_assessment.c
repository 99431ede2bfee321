/*-------------------------------------------------------------------------
 *
 * test_assessment.c
 *		Unit tests of a check of the host's files that hangs, and of the verdict before a promotion.
 *
 * If this broke, an unfit node would become the preferred successor, or a repair would show only after minutes.
 *
 *-------------------------------------------------------------------------
 */
#include "failover/fit/assessment.c"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "job_fixture.h"

TimestampTz PgReloadTime;

static const FitList all_there;
static FitList one_lacking;

bool
RecoveryInProgress(void)
{
	return false;
}

bool
HotStandbyActive(void)
{
	return false;
}

void
host_files_check(FitList *found)
{
	abort();
}

RaftMisfit
compare_misfit(void)
{
	return RAFT_MISFIT_NONE;
}

/* What collations.c knows, and the sources that the next round finds in use. */
static uint32 other_sources;
static uint32 used_sources;
static uint32 sources_in_catalogs;
static uint64 named_term;
static uint64 withheld_term;
static XLogRecPtr replayed;

bool
collations_have_other_source(void)
{
	return other_sources != 0;
}

bool
collations_differ(void)
{
	return (other_sources & used_sources) != 0;
}

uint32
collations_used(void)
{
	return used_sources;
}

void
collations_set_used(uint32 sources)
{
	used_sources = sources;
}

bool
collations_is_named(uint64 term)
{
	return term == named_term;
}

void
collations_set_withheld_term(uint64 term)
{
	withheld_term = term;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *timeline)
{
	return replayed;
}

/* The catalogs lack nothing. */
void
catalog_round_begin(CatalogRound *round, bool has_templates, uint64 at_ns)
{
	round->progress = (FitProgress)
	{
		.began_ns = at_ns
	};
}

void
catalog_round_advance(CatalogRound *round, uint64 at_ns)
{
	round->progress.is_complete = true;
	round->collation_sources = sources_in_catalogs;
}

uint64
catalog_round_interval_ns(const CatalogRound *round)
{
	return LIMIT_NS;
}

void
catalog_round_summarize(const CatalogRound *round, FitList *summary, uint64 at_ns)
{
}

/* Takes a turn after that time, and returns the misfit that the other nodes are told. */
static RaftMisfit
misfit_after(uint64 duration_ns)
{
	static Turn turn;

	turn.now_ns = now_ns += duration_ns;
	(void) assessment_watch(&turn);
	return peer_status_misfit(&shared_state->failover.status_table, SELF);
}

static int
set_up(void **state)
{
	job_fixture_begin(&files_check);
	patience_ns = FIRST_PATIENCE_NS;
	reloaded_ns = 0;
	other_sources = sources_in_catalogs = 0;
	if (one_lacking.count == 0)
		fit_list_add(&one_lacking, FINDING_PROGRAM_MISSING, FIT_RANKED, "program", "it is missing");
	(void) misfit_after(0);
	return 0;
}

/* The running child reports that, and the next one hangs. */
static RaftMisfit
misfit_when_stale(const FitList *found)
{
	job_report = found;
	assert_int_equal(misfit_after(1), fit_list_misfit(found));
	assert_int_equal(shared_state->fit.summary.count, found->count);
	assert_int_equal(misfit_after(CHILD_INTERVAL_NS), fit_list_misfit(found));
	return misfit_after(LIMIT_NS);
}

static void
test_a_stale_fault_is_hidden_but_counts(void **state)
{
	assert_int_equal(misfit_when_stale(&one_lacking), RAFT_MISFIT_FILE);
	assert_int_equal(shared_state->fit.summary.count, 0);

	/* The worker restarts. */
	memset(&files_found, 0, sizeof(files_found));
	memset(&files_check.schedule, 0, sizeof(files_check.schedule));
	assert_int_equal(misfit_after(1), RAFT_MISFIT_FILE);
	assert_int_equal(misfit_after(1), RAFT_MISFIT_FILE);

	job_report = &all_there;
	assert_int_equal(misfit_after(1), RAFT_MISFIT_NONE);
}

static void
test_a_stale_result_without_faults_is_unassessed(void **state)
{
	assert_int_equal(misfit_when_stale(&all_there), RAFT_MISFIT_UNASSESSED);
}

/* Reloads, and expects the running child to be replaced when it has run that long. */
static void
expect_restart_after(uint64 duration_ns)
{
	int			before = jobs_started;

	PgReloadTime++;
	(void) misfit_after(duration_ns - 1);
	assert_int_equal(jobs_started, before);
	(void) misfit_after(1);
	assert_int_equal(jobs_started, before + 1);
}

static void
test_a_reload_restarts_the_check_without_starving_it(void **state)
{
	expect_restart_after(FIRST_PATIENCE_NS);
	expect_restart_after(2 * FIRST_PATIENCE_NS);
	expect_restart_after(4 * FIRST_PATIENCE_NS);

	/* Without a reload the child runs on. */
	(void) misfit_after(LIMIT_NS / 2);
	assert_int_equal(jobs_started, 4);

	job_report = &all_there;
	(void) misfit_after(1);
	(void) misfit_after(CHILD_INTERVAL_NS);
	expect_restart_after(FIRST_PATIENCE_NS);
}

/* Asks as the node that is elected in term 7, and has replayed the WAL up to there. */
static bool
may_promote_at(XLogRecPtr end)
{
	static Turn turn = {.published.raft.promote_to = 7};

	replayed = end;
	turn.now_ns = ++now_ns;
	return assessment_allows_promotion(&turn);
}

static void
test_equal_hosts_do_not_wait_for_the_catalogs(void **state)
{
	used_sources = ALL_COLLATION_SOURCES;
	assert_true(may_promote_at(100));
}

static void
test_another_library_needs_a_round_after_the_last_wal(void **state)
{
	other_sources = 1 << SOURCE_LIBC;
	used_sources = 0;
	sources_in_catalogs = 1 << SOURCE_ICU_ROOT;
	assert_false(may_promote_at(200));
	assert_int_equal(withheld_term, 0);
	assert_true(misfit_after(1) < RAFT_MISFIT_ORDER);
	assert_true(may_promote_at(200));

	sources_in_catalogs = 1 << SOURCE_LIBC;
	assert_false(may_promote_at(300));
	assert_true(misfit_after(1) >= RAFT_MISFIT_ORDER);
	assert_false(may_promote_at(300));
	assert_int_equal(withheld_term, 7);

	named_term = 7;
	assert_true(may_promote_at(300));
	assert_int_equal(withheld_term, 0);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_stale_fault_is_hidden_but_counts),
		TEST(test_a_stale_result_without_faults_is_unassessed),
		TEST(test_a_reload_restarts_the_check_without_starving_it),
		TEST(test_equal_hosts_do_not_wait_for_the_catalogs),
		TEST(test_another_library_needs_a_round_after_the_last_wal)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
