/*-------------------------------------------------------------------------
 *
 * test_catalog_round.c
 *		Unit tests of the interval at which a node reads its catalogs again.
 *
 * If this broke, an idle server would visit its databases over and over, or a busy one too seldom.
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
#include "port/clock.h"

static CatalogRound visits;
static XLogRecPtr wal_end;
static TransactionId next_xid;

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
	return 0;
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

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_only_a_transaction_shortens_the_interval, set_up),
		cmocka_unit_test_setup(test_what_is_lacking_or_unknown_is_looked_for_soon, set_up),
		cmocka_unit_test_setup(test_interval_grows_beyond_five_databases, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
