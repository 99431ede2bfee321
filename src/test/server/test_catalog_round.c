/*-------------------------------------------------------------------------
 *
 * test_catalog_round.c
 *		Unit tests of when a node reads its catalogs again, and of what counts if it cannot read them.
 *
 * If this broke, an idle server would visit its databases over and over, or a busy one too seldom.  Or the
 * owner of one database could hide what a host lacks, or keep a repair from being noticed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/transam.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/fit/catalog_round.h"
#include "failover/fit/catalog_visit.h"
#include "failover/fit/collations.h"
#include "failover/fit/fit_list.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "utils/memutils.h"

#define SHOP	100
#define RENTED	200

static CatalogRound visits;
static XLogRecPtr wal_end;
static TransactionId next_xid;

static SharedState memory;
SharedState *shared_state = &memory;
MemoryContext TopMemoryContext;

/* What the visits to the shared catalogs, to SHOP and to RENTED report. */
static FitVisit listing;
static FitVisit shop;
static FitVisit rented;
static bool has_slot;
static bool is_hanging;

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

void *
MemoryContextAlloc(MemoryContext context, Size size)
{
	return palloc(size);
}

void
shared_state_lock_shared(void)
{
}

void
shared_state_unlock(void)
{
}

BackgroundWorkerHandle *
catalog_visit_start(VisitPlan plan)
{
	memory.fit.visit = plan.database == SHOP ? shop : plan.database == RENTED ? rented : listing;
	return has_slot ? palloc(1) : NULL;
}

BgwHandleStatus
GetBackgroundWorkerPid(BackgroundWorkerHandle *handle, pid_t *pid)
{
	return is_hanging && visits.progress.database == SHOP ? BGWH_STARTED : BGWH_STOPPED;
}

void
TerminateBackgroundWorker(BackgroundWorkerHandle *handle)
{
	is_hanging = false;
}

bool
collations_have_other_source(void)
{
	return false;
}

bool
RecoveryInProgress(void)
{
	return false;
}

XLogRecPtr
GetFlushRecPtr(TimeLineID *timeline)
{
	return wal_end;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *timeline)
{
	return wal_end;
}

FullTransactionId
ReadNextFullTransactionId(void)
{
	return FullTransactionIdFromEpochAndXid(0, next_xid);
}

/* Makes a round that has visited one database, and has seen every transaction. */
static int
set_up(void **state)
{
	wal_end = 0x1000000;
	next_xid = 1000;
	memset(&visits, 0, sizeof(visits));
	catalog_round_begin(&visits, false, CLOCK_NS_PER_S);
	visits.oldest_unseen = next_xid;
	visits.progress.database_count = 1;

	shop = rented = listing = (FitVisit)
	{
		.outcome = VISIT_DONE
	};
	listing.databases[listing.database_count++] = SHOP;
	listing.databases[listing.database_count++] = RENTED;
	has_slot = true;
	return 0;
}

static void
lack(FitVisit *visit, FitWeight weight, const char *library)
{
	fit_list_add(&visit->found, FINDING_LIBRARY_MISSING, weight, library, library);
}

/* Makes a visit end in that way from now on, with nothing found. */
static void
end_with(FitVisit *visit, VisitOutcome outcome, const char *error)
{
	visit->outcome = outcome;
	visit->collation_sources = 0;
	visit->found.count = visit->found.cause_count = 0;
	strlcpy(visit->error, error, sizeof(visit->error));
}

static const FitList *
summary_at(int second)
{
	static FitList summary;

	memset(&summary, 0, sizeof(summary));
	catalog_round_summarize(&visits, &summary, second * CLOCK_NS_PER_S);
	return &summary;
}

/* Runs a round, and returns how many missing libraries count in the misfit after it. */
static int
run_round(void)
{
	catalog_round_begin(&visits, false, CLOCK_NS_PER_S);
	for (int second = 1; !visits.progress.is_complete; second++)
		catalog_round_advance(&visits, second * CLOCK_NS_PER_S);
	return fit_list_misfit(summary_at(0)) / RAFT_MISFIT_LIBRARY;
}

static bool
has_item(const FitList *list, FindingCode code, FitWeight weight)
{
	for (int i = 0; i < list->count; i++)
	{
		if (list->items[i].cause.code == code && list->items[i].weight == weight)
			return true;
	}
	return false;
}

static bool
reports_miss(void)
{
	return has_item(summary_at(0), FINDING_DATABASE_NOT_CHECKED, FIT_REPORTED);
}

static uint64
interval_s(void)
{
	return catalog_round_interval_ns(&visits) / CLOCK_NS_PER_S;
}

/* A visit can write WAL itself, by setting hint bits. */
static void
test_only_a_transaction_shortens_the_interval(void **state)
{
	assert_int_equal(interval_s(), 600);
	wal_end += XLOG_BLCKSZ;
	assert_int_equal(interval_s(), 600);
	next_xid++;
	assert_int_equal(interval_s(), 60);
}

static void
test_what_is_lacking_or_unknown_is_looked_for_soon(void **state)
{
	visits.found.count = 1;
	assert_int_equal(interval_s(), 10);
	visits.found.count = 0;
	visits.progress.missed_count = 1;
	assert_int_equal(interval_s(), 10);
}

static void
test_interval_grows_beyond_five_databases(void **state)
{
	visits.progress.database_count = 5;
	assert_int_equal(interval_s(), 600);
	visits.progress.database_count = 6;
	assert_int_equal(interval_s(), 720);
}

static void
test_reported_items_neither_count_nor_crowd_out(void **state)
{
	for (int i = 0; i < 2 * FIT_ITEMS_MAX; i++)
		lack(&shop, FIT_REPORTED, psprintf("library %d", i));
	assert_int_equal(run_round(), 0);
	assert_true(has_item(summary_at(0), FINDING_LIBRARY_MISSING, FIT_REPORTED));

	lack(&rented, FIT_RANKED, "library 1");
	lack(&rented, FIT_RANKED, "other");
	assert_int_equal(run_round(), 2);
	assert_string_equal(visits.found.items[visits.found.count - 1].text, "other");
}

static void
test_a_cause_counts_once_however_many_objects_have_it(void **state)
{
	for (int i = 0; i < 2 * FIT_ITEMS_MAX; i++)
		lack(&shop, FIT_RANKED, psprintf("library %d", i % 6));
	lack(&rented, FIT_RANKED, "library 5");
	assert_int_equal(run_round(), 6);
	lack(&rented, FIT_RANKED, "seventh");
	lack(&rented, FIT_RANKED, "eighth");
	assert_int_equal(run_round(), RAFT_MISFIT_MOST);
}

static void
test_a_missed_database_keeps_only_its_own_ranked_items(void **state)
{
	lack(&shop, FIT_RANKED, "one");
	lack(&shop, FIT_REPORTED, "two");
	lack(&rented, FIT_RANKED, "three");
	assert_int_equal(run_round(), 2);
	assert_false(reports_miss());

	end_with(&shop, VISIT_BAD_SETTING, "bad");
	assert_int_equal(run_round(), 2);
	assert_true(reports_miss());
	assert_false(has_item(summary_at(0), FINDING_LIBRARY_MISSING, FIT_REPORTED));

	end_with(&rented, VISIT_DONE, "");
	assert_int_equal(run_round(), 1);

	end_with(&shop, VISIT_NO_DATABASE, "");
	assert_int_equal(run_round(), 0);
	assert_false(reports_miss());
}

static void
test_a_late_visit_counts_with_what_it_has_found(void **state)
{
	lack(&shop, FIT_RANKED, "one");
	assert_int_equal(run_round(), 1);
	end_with(&shop, VISIT_DISTURBED, "terminated");
	lack(&shop, FIT_RANKED, "two");
	is_hanging = true;
	assert_int_equal(run_round(), 2);
	assert_int_equal(visits.progress.missed_count, 1);
	assert_string_equal(visits.progress.obstacle, "the time was up");
}

static void
test_a_missed_list_keeps_all_databases(void **state)
{
	lack(&listing, FIT_RANKED, "one");
	lack(&shop, FIT_RANKED, "two");
	lack(&rented, FIT_RANKED, "three");
	assert_int_equal(run_round(), 3);
	end_with(&listing, VISIT_DISTURBED, "canceled");
	assert_int_equal(run_round(), 3);
	assert_int_equal(run_round(), 3);
	assert_true(reports_miss());
}

static uint32
sources_of_round(void)
{
	(void) run_round();
	return visits.collation_sources;
}

static void
test_a_missed_database_keeps_its_sources_of_collations(void **state)
{
	shop.collation_sources = 1U << SOURCE_LIBC;
	assert_int_equal(sources_of_round(), 1U << SOURCE_LIBC);
	end_with(&shop, VISIT_BAD_SETTING, "bad");
	end_with(&rented, VISIT_DISTURBED, "canceled");
	assert_int_equal(sources_of_round(), 1U << SOURCE_LIBC);

	/* What the visit has seen before its failure counts too. */
	rented.collation_sources = 1U << SOURCE_ICU_ROOT;
	assert_int_equal(sources_of_round(), 1U << SOURCE_LIBC | 1U << SOURCE_ICU_ROOT);
	end_with(&listing, VISIT_DISTURBED, "canceled");
	assert_int_equal(sources_of_round(), 1U << SOURCE_LIBC | 1U << SOURCE_ICU_ROOT);
}

static void
test_a_database_that_was_never_seen_may_use_any_source(void **state)
{
	end_with(&shop, VISIT_BAD_SETTING, "bad");
	assert_int_equal(sources_of_round(), ALL_COLLATION_SOURCES);
	assert_int_equal(sources_of_round(), ALL_COLLATION_SOURCES);
	end_with(&shop, VISIT_DONE, "");
	assert_int_equal(sources_of_round(), 0);
}

static void
test_an_error_counts_besides_the_former_items(void **state)
{
	lack(&shop, FIT_RANKED, "one");
	assert_int_equal(run_round(), 1);
	end_with(&shop, VISIT_FAILED, "first error");
	assert_int_equal(run_round(), 2);
	assert_false(reports_miss());
	end_with(&shop, VISIT_FAILED, "second error");
	assert_int_equal(run_round(), 2);
	end_with(&rented, VISIT_FAILED, "third error");
	assert_int_equal(run_round(), 3);
}

static void
test_errors_cannot_hide_a_library(void **state)
{
	for (int i = 0; i < RAFT_MISFIT_MOST; i++)
		fit_list_add(&shop.found, FINDING_DATABASE_UNUSABLE, FIT_RANKED, psprintf("error %d", i), "");
	assert_int_equal(run_round(), 3);
	lack(&rented, FIT_RANKED, "one");
	assert_int_equal(run_round(), 4);
}

static void
test_a_lasting_lack_of_worker_slots_is_reported(void **state)
{
	has_slot = false;
	catalog_round_advance(&visits, CLOCK_NS_PER_S);
	assert_int_equal(summary_at(60)->count, 0);
	assert_true(has_item(summary_at(61), FINDING_DATABASE_NOT_CHECKED, FIT_REPORTED));
	has_slot = true;
	catalog_round_advance(&visits, 62 * CLOCK_NS_PER_S);
	assert_int_equal(summary_at(62)->count, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_only_a_transaction_shortens_the_interval, set_up),
		cmocka_unit_test_setup(test_what_is_lacking_or_unknown_is_looked_for_soon, set_up),
		cmocka_unit_test_setup(test_interval_grows_beyond_five_databases, set_up),
		cmocka_unit_test_setup(test_reported_items_neither_count_nor_crowd_out, set_up),
		cmocka_unit_test_setup(test_a_cause_counts_once_however_many_objects_have_it, set_up),
		cmocka_unit_test_setup(test_a_missed_database_keeps_only_its_own_ranked_items, set_up),
		cmocka_unit_test_setup(test_a_late_visit_counts_with_what_it_has_found, set_up),
		cmocka_unit_test_setup(test_a_missed_list_keeps_all_databases, set_up),
		cmocka_unit_test_setup(test_a_missed_database_keeps_its_sources_of_collations, set_up),
		cmocka_unit_test_setup(test_a_database_that_was_never_seen_may_use_any_source, set_up),
		cmocka_unit_test_setup(test_an_error_counts_besides_the_former_items, set_up),
		cmocka_unit_test_setup(test_errors_cannot_hide_a_library, set_up),
		cmocka_unit_test_setup(test_a_lasting_lack_of_worker_slots_is_reported, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
