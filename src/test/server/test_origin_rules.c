/*-------------------------------------------------------------------------
 *
 * test_origin_rules.c
 *		Unit tests of the verdict on who has written a data directory.
 *
 * If this broke, foreign data could win an election, or a crash at the wrong moment
 * would make a healthy node's data count as foreign.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlogdefs.h"
#include "failover/data/origin_rules.h"

#define JOINED		5
#define CHECKPOINT	UINT64CONST(0x3000028)
#define WAL_END		UINT64CONST(0x3008000)

static OriginRecord record;
static OriginEvidence found;

/* Nothing has changed since the record was written. */
static void
leave(OriginPhase phase, OriginState state)
{
	const struct timespec written = {1700000000, 123456789};

	record = (OriginRecord)
	{
		.joined = JOINED,.phase = phase,.checkpoint = CHECKPOINT,.state = state,
			.options_written = written
	};
	found = (OriginEvidence)
	{
		.timeline = JOINED,.checkpoint = CHECKPOINT,.state = state,
			.has_standby_signal = true,.options_written = written
	};
}

static void
run_other_server(OriginState state, int checkpoints)
{
	found.options_written.tv_nsec++;
	found.state = state;
	found.checkpoint += checkpoints;
}

#define assert_verdict(origin)	assert_int_equal(origin_rules_judge(&record, &found), origin)

static void
test_crash_at_each_step_of_a_promotion(void **state)
{
	leave(PHASE_RUNNING, ORIGIN_DB_IN_ARCHIVE_RECOVERY);
	assert_verdict(ORIGIN_OWN);
	record.granted = JOINED + 2;
	assert_verdict(ORIGIN_OWN);
	found.has_standby_signal = false;
	assert_verdict(ORIGIN_OWN);
	found.timeline = record.granted;
	assert_verdict(ORIGIN_OWN);
	found.state = ORIGIN_DB_IN_PRODUCTION;
	assert_verdict(ORIGIN_OWN);
	record.joined = record.granted;
	found.checkpoint++;
	assert_verdict(ORIGIN_OWN);

	/* Killed while it waits for the archiver, after the shutdown checkpoint. */
	record.phase = PHASE_STOPPING;
	found.state = ORIGIN_DB_SHUTDOWNED;
	assert_verdict(ORIGIN_OWN);
}

static void
test_crash_at_each_step_of_a_start(void **state)
{
	static const OriginState left[] = {ORIGIN_DB_IN_PRODUCTION, ORIGIN_DB_SHUTDOWNED, ORIGIN_DB_SHUTDOWNED_IN_RECOVERY};

	for (int i = 0; i < lengthof(left); i++)
	{
		leave(PHASE_STARTING, left[i]);
		found.options_written.tv_sec++;
		assert_verdict(ORIGIN_OWN);
		found.state = ORIGIN_DB_IN_CRASH_RECOVERY;
		assert_verdict(ORIGIN_OWN);
		found.state = ORIGIN_DB_IN_ARCHIVE_RECOVERY;
		found.checkpoint++;
		assert_verdict(ORIGIN_OWN);
	}
}

static void
test_standby_has_replayed_more_than_it_recorded(void **state)
{
	leave(PHASE_RUNNING, ORIGIN_DB_IN_ARCHIVE_RECOVERY);
	found.timeline++;
	assert_verdict(ORIGIN_OWN);
}

static void
test_manual_promotion(void **state)
{
	leave(PHASE_RUNNING, ORIGIN_DB_IN_ARCHIVE_RECOVERY);
	found.timeline++;
	found.has_standby_signal = false;
	assert_verdict(ORIGIN_PROMOTED);
	found.state = ORIGIN_DB_IN_PRODUCTION;
	found.has_standby_signal = true;
	assert_verdict(ORIGIN_PROMOTED);
	record.granted = found.timeline + 1;
	assert_verdict(ORIGIN_PROMOTED);
}

static void
test_later_timeline_from_another_server(void **state)
{
	for (OriginPhase phase = PHASE_UNRECORDED; phase <= PHASE_LAST; phase++)
	{
		leave(phase, ORIGIN_DB_SHUTDOWNED_IN_RECOVERY);
		run_other_server(ORIGIN_DB_SHUTDOWNED_IN_RECOVERY, 0);
		found.timeline++;
		assert_verdict(ORIGIN_TIMELINE);
		found.has_backup_label = true;
		assert_verdict(ORIGIN_TIMELINE);
	}
}

static void
test_start_without_pg_leader(void **state)
{
	for (OriginPhase phase = PHASE_STARTING; phase <= PHASE_LAST; phase++)
	{
		leave(phase, ORIGIN_DB_SHUTDOWNED);
		record.granted = phase == PHASE_RUNNING || phase == PHASE_STOPPING ? JOINED : 0;
		run_other_server(ORIGIN_DB_IN_PRODUCTION, 0);
		assert_verdict(ORIGIN_UNMANAGED);
		run_other_server(ORIGIN_DB_SHUTDOWNED, 1);
		assert_verdict(ORIGIN_UNMANAGED);
	}
}

/* A crash, and then a start as a standby without pg_leader, which has changed nothing. */
static void
run_idle_standby(bool was_primary)
{
	leave(PHASE_RUNNING, ORIGIN_DB_IN_ARCHIVE_RECOVERY);
	record.granted = was_primary ? JOINED : 0;
	found.has_guard = was_primary;
	found.has_standby_signal = !was_primary;
	found.signal_written = record.options_written;
	found.wal.own_end = found.wal.end = WAL_END;
	run_other_server(ORIGIN_DB_SHUTDOWNED_IN_RECOVERY, 1);
}

static void
test_crashed_node_may_run_as_a_plain_standby(void **state)
{
	for (int was_primary = 0; was_primary <= 1; was_primary++)
	{
		run_idle_standby(was_primary);
		assert_true(origin_rules_depends_on_wal(&record, &found));
		assert_verdict(ORIGIN_OWN);

		/* The leader's last record. */
		found.wal.shutdown_end = WAL_END;
		assert_verdict(ORIGIN_OWN);

		/* A power failure has set back what it has confirmed. */
		found.wal.shutdown_end = InvalidXLogRecPtr;
		found.wal.own_end -= XLOG_BLCKSZ;
		assert_verdict(ORIGIN_OWN);
	}

	/* The start has failed before recovery. */
	found.state = ORIGIN_DB_IN_PRODUCTION;
	assert_verdict(ORIGIN_OWN);
}

static void
test_wal_betrays_another_writer(void **state)
{
	static const OriginWal cases[] = {
		{WAL_END, WAL_END + 120, WAL_END + 120},	/* a crash recovery */
		{WAL_END, WAL_END + 120, WAL_END + 999},	/* and writes */
		{WAL_END, WAL_END, WAL_END + 40},	/* writes after a clean stop */
		{WAL_END, WAL_END - 999, WAL_END},	/* on a snapshot */
		{WAL_END, InvalidXLogRecPtr, InvalidXLogRecPtr} /* WAL was removed */
	};

	for (int i = 0; i < lengthof(cases) * 2; i++)
	{
		run_idle_standby(i % 2);
		found.wal = cases[i / 2];
		assert_verdict(ORIGIN_UNMANAGED);
	}
}

/* On a snapshot that was rolled back, the other writer may have begun before what is read. */
static void
test_wal_alone_vouches_for_nothing(void **state)
{
	run_idle_standby(false);
	found.signal_written.tv_nsec++;
	assert_verdict(ORIGIN_UNMANAGED);

	run_idle_standby(true);
	found.has_guard = false;
	assert_verdict(ORIGIN_UNMANAGED);

	/* Snapshots and plain copies of a primary contain its guard. */
	run_idle_standby(true);
	found.is_copy = true;
	assert_verdict(ORIGIN_UNMANAGED);
	found.has_backup_label = true;
	assert_verdict(ORIGIN_COPY);

	/* Anybody may have begun the timeline that it was about to begin. */
	run_idle_standby(false);
	record.granted = ++found.timeline;
	assert_verdict(ORIGIN_UNMANAGED);
}

/* It does not touch postmaster.opts. */
static void
test_single_user_mode(void **state)
{
	leave(PHASE_RUNNING, ORIGIN_DB_IN_ARCHIVE_RECOVERY);
	found.state = ORIGIN_DB_SHUTDOWNED;
	assert_verdict(ORIGIN_UNMANAGED);
	record.granted = JOINED;
	assert_verdict(ORIGIN_UNMANAGED);
	leave(PHASE_STOPPED, ORIGIN_DB_SHUTDOWNED);
	found.checkpoint++;
	assert_verdict(ORIGIN_UNMANAGED);
}

static void
test_stopped_node_may_run_as_a_plain_standby(void **state)
{
	leave(PHASE_STOPPED, ORIGIN_DB_SHUTDOWNED);
	run_other_server(ORIGIN_DB_SHUTDOWNED_IN_RECOVERY, 0);
	assert_verdict(ORIGIN_OWN);
}

static void
test_pg_resetwal(void **state)
{
	leave(PHASE_RUNNING, ORIGIN_DB_SHUTDOWNED);
	record.granted = JOINED;
	found.is_wal_minimal = true;
	assert_verdict(ORIGIN_RESET);
}

static void
test_copies(void **state)
{
	leave(PHASE_RUNNING, ORIGIN_DB_IN_ARCHIVE_RECOVERY);
	found.is_copy = true;
	found.options_written.tv_nsec = 0;
	assert_verdict(ORIGIN_COPY);

	leave(PHASE_RUNNING, ORIGIN_DB_IN_PRODUCTION);
	found.has_backup_label = true;
	found.options_written.tv_sec = 0;
	found.checkpoint++;
	assert_verdict(ORIGIN_COPY);

	/* Its source ran without pg_leader. */
	record.phase = PHASE_STOPPED;
	assert_verdict(ORIGIN_UNMANAGED);
}

static void
test_verdict_outlasts_its_evidence(void **state)
{
	for (Origin origin = ORIGIN_OWN; origin <= ORIGIN_LAST; origin++)
	{
		leave(PHASE_STARTING, ORIGIN_DB_IN_ARCHIVE_RECOVERY);
		record.origin = origin;
		assert_verdict(origin);
		found.is_copy = true;
		assert_verdict(origin_rules_is_foreign(origin) ? origin : ORIGIN_COPY);
	}
}

static void
test_data_of_earlier_versions(void **state)
{
	leave(PHASE_RUNNING, ORIGIN_DB_IN_PRODUCTION);
	origin_rules_parse("", &record);
	assert_int_equal(record.phase, PHASE_UNRECORDED);
	assert_verdict(ORIGIN_OWN);
	record.joined = 0;
	assert_verdict(ORIGIN_UNCLAIMED);
}

static void
test_stored_format(void **state)
{
	static const char stored[] =
	" 1 2 8 00000007 0000000003000028 6 000000006553F100 075BCD15 00000001000000A0 0000000000000B00 0000000000000C00";
	const int	length_in_0_6 = 77;
	char		text[ORIGIN_TEXT_SIZE];

	leave(PHASE_RUNNING, ORIGIN_DB_IN_PRODUCTION);
	record.origin = ORIGIN_UNMANAGED;
	record.granted = 7;
	record.damaged_at = UINT64CONST(0x1000000A0);
	record.adopted_end = 0xB00;
	record.own_checkpoint = 0xC00;
	origin_rules_format(&record, text);
	assert_string_equal(text, stored);

	memset(&record, 0, sizeof(record));
	origin_rules_parse(stored, &record);
	origin_rules_format(&record, text);
	assert_string_equal(text, stored);

	for (int length = sizeof(stored) - 2; length >= 0; length--)
	{
		text[length] = '\0';
		origin_rules_parse(text, &record);
		assert_int_equal(record.phase, length < length_in_0_6 ? PHASE_UNRECORDED : PHASE_RUNNING);
		assert_true(record.adopted_end == 0 && record.own_checkpoint == 0);
	}
}

static void
test_only_outside_wal_is_adopted(void **state)
{
	OriginRecord data = {0};
	OriginEvidence backup = {.has_join_file = true,.has_backup_label = true};
	OriginEvidence standby = {.has_join_file = true};
	OriginEvidence member = {0};

	assert_true(origin_rules_is_adopted(&data, &backup));
	origin_rules_accept(&data, 1, 0x100);
	origin_rules_accept(&data, 2, 0x200);
	assert_int_equal(data.adopted_end, 0x100);
	assert_false(origin_rules_is_adopted(&data, &backup));
	assert_false(origin_rules_is_adopted(&data, &member));
	assert_true(origin_rules_is_adopted(&data, &standby));

	data.adopted_end = ORIGIN_ALL_WAL;
	origin_rules_accept(&data, 2, 0x300);
	assert_int_equal(data.adopted_end, 0x300);
	data.origin = ORIGIN_UNMANAGED;
	origin_rules_accept(&data, 2, 0x400);
	assert_int_equal(data.adopted_end, 0x400);
}

static void
test_own_checkpoint_outlasts_later_starts(void **state)
{
	OriginRecord data = {.joined = 1,.checkpoint = 0x100};

	origin_rules_set_verdict(&data, ORIGIN_UNMANAGED, 1);
	data.checkpoint = 0x200;
	origin_rules_set_verdict(&data, ORIGIN_UNMANAGED, 1);
	assert_int_equal(data.own_checkpoint, 0x100);
	origin_rules_set_verdict(&data, ORIGIN_UNMANAGED, 2);
	assert_int_equal(data.own_checkpoint, ORIGIN_UNTRACEABLE);

	/* The position of damage stays only while replay is stuck there. */
	data.own_checkpoint = 0x300;
	origin_rules_accept(&data, 2, 0x300);
	assert_int_equal(data.own_checkpoint, 0x300);
	origin_rules_accept(&data, 2, 0x400);
	assert_int_equal(data.own_checkpoint, 0);
}

static void
test_join_file_vouches_for_a_standby_only(void **state)
{
	leave(PHASE_RUNNING, ORIGIN_DB_IN_ARCHIVE_RECOVERY);
	run_other_server(ORIGIN_DB_SHUTDOWNED_IN_RECOVERY, 1);
	assert_verdict(ORIGIN_UNMANAGED);
	found.has_join_file = true;
	assert_verdict(ORIGIN_COPY);
	record.origin = ORIGIN_PROMOTED;
	assert_verdict(ORIGIN_PROMOTED);

	memset(&record, 0, sizeof(record));
	assert_verdict(ORIGIN_COPY);
	found.state = ORIGIN_DB_IN_PRODUCTION;
	assert_verdict(ORIGIN_UNCLAIMED);
	found.has_backup_label = true;
	assert_verdict(ORIGIN_COPY);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_crash_at_each_step_of_a_promotion),
		cmocka_unit_test(test_crash_at_each_step_of_a_start),
		cmocka_unit_test(test_standby_has_replayed_more_than_it_recorded),
		cmocka_unit_test(test_manual_promotion),
		cmocka_unit_test(test_later_timeline_from_another_server),
		cmocka_unit_test(test_start_without_pg_leader),
		cmocka_unit_test(test_crashed_node_may_run_as_a_plain_standby),
		cmocka_unit_test(test_wal_betrays_another_writer),
		cmocka_unit_test(test_wal_alone_vouches_for_nothing),
		cmocka_unit_test(test_single_user_mode),
		cmocka_unit_test(test_stopped_node_may_run_as_a_plain_standby),
		cmocka_unit_test(test_pg_resetwal),
		cmocka_unit_test(test_copies),
		cmocka_unit_test(test_join_file_vouches_for_a_standby_only),
		cmocka_unit_test(test_verdict_outlasts_its_evidence),
		cmocka_unit_test(test_data_of_earlier_versions),
		cmocka_unit_test(test_stored_format),
		cmocka_unit_test(test_only_outside_wal_is_adopted),
		cmocka_unit_test(test_own_checkpoint_outlasts_later_starts),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
