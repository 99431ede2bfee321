/*-------------------------------------------------------------------------
 *
 * test_origin.c
 *		Unit tests of the WAL by which a start judges who has written the data.
 *
 * If this broke, what another server has written would go unnoticed in a file that cannot
 * be read.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/data/origin.c"
#include "wal_fixture.h"

bool
progress_read_confirmed(RaftPosition *confirmed)
{
	confirmed->timeline = 1;
	confirmed->lsn = PAGE(6);
	return true;
}

bool
standby_signal_is_set(void)
{
	return false;
}

bool
standby_signal_is_guard(void)
{
	return false;
}

static Lifecycle life;
static RaftPosition vouched;

Lifecycle *
lifecycle_lock(void)
{
	return &life;
}

void
shared_state_unlock(void)
{
}

FILE *
AllocateFile(const char *name, const char *mode)
{
	return fopen(name, mode);
}

int
FreeFile(FILE *file)
{
	return fclose(file);
}

bool
rejoin_plan_read_vouched(RaftPosition *position)
{
	if (vouched.timeline != 0)
		*position = vouched;
	return vouched.timeline != 0;
}

/* Returns the LSN from which a node may vote whose data is a clone of that kind of server; 0: none. */
static uint64
start_of_clone(const char *source)
{
	files_write(BACKUP_LABEL_FILE,
				psprintf("START WAL LOCATION: 0/1000 (file 1)\nBACKUP FROM: %s\nLABEL: " ARCHIVE_CLONE_LABEL
						 "\nSTART TIMELINE: 3\n", source));
	memset(&life, 0, sizeof(life));
	publish_start_of_clone();
	return life.cloned_at.lsn;
}

static void
test_start_of_a_standbys_clone_proves_nothing(void **state)
{
	assert_int_equal(start_of_clone("primary"), 0x1000);
	assert_int_equal(start_of_clone("standby"), 0);
	vouched.timeline = 3;
	vouched.lsn = 0x2000;
	assert_int_equal(start_of_clone("standby"), 0x2000);
}

static void
test_failure_is_not_the_end(void **state)
{
	ControlFileData control = {.checkPoint = PAGE(4)};

	assert_int_equal(examine_wal(&control, 1).end, PAGE(10));
	for (int fault = 0; fault < WAL_FAULTS; fault++)
	{
		wal_break(8, fault);
		assert_int_equal(examine_wal(&control, 1).end, InvalidXLogRecPtr);
		wal_repair(8);
	}
}

static void
test_minimal_wal_level_is_raised_only_after_a_clean_shutdown(void **state)
{
	ControlFileData control = {.pg_control_version = PG_CONTROL_VERSION,.state = DB_IN_PRODUCTION};
	bool		is_sound;

	files_write_control(1, 0);
	control.wal_level = WAL_LEVEL_MINIMAL;
	assert_false(allow_standby(&control));
	assert_int_equal(get_controlfile(DataDir, &is_sound)->wal_level, WAL_LEVEL_MINIMAL);
	control.state = DB_SHUTDOWNED;
	assert_true(allow_standby(&control));
	assert_int_equal(get_controlfile(DataDir, &is_sound)->wal_level, WAL_LEVEL_REPLICA);
	control.wal_level = WAL_LEVEL_LOGICAL;
	assert_false(allow_standby(&control));
}

/* While the rejoin was interrupted, a server without pg_leader has made a commit, which no record shows. */
static void
test_resumed_rejoin_judges_the_data_afresh(void **state)
{
	ControlFileData control = {
		.pg_control_version = PG_CONTROL_VERSION,.state = DB_SHUTDOWNED,.checkPoint = PAGE(4),
		.checkPointCopy.ThisTimeLineID = 1,.wal_level = WAL_LEVEL_REPLICA
	};
	const OriginRecord record = {
		.joined = 1,.origin = ORIGIN_OWN,.phase = PHASE_STOPPED,.checkpoint = PAGE(4),.state = ORIGIN_DB_SHUTDOWNED
	};
	const RejoinLoss loss = {.history = wal_history_parse(1, ""),.fork = PAGE(4)};

	files_write_control(1, 0);
	update_controlfile(DataDir, &control, false);
	write_record(&record);
	for (int page = 4; page < 10; page++)
		wal_write(page, RM_XLOG_ID, page == 4 ? XLOG_CHECKPOINT_SHUTDOWN : XLOG_NOOP, 1);
	assert_int_equal(origin_assess_loss(&loss).commits, 0);

	wal_write(8, RM_XACT_ID, XLOG_XACT_COMMIT, 1);
	wal_write(9, RM_XLOG_ID, XLOG_CHECKPOINT_SHUTDOWN, 1);
	control.checkPoint = PAGE(9);
	update_controlfile(DataDir, &control, false);
	assert_int_equal(outside_loss_assess(&loss, &record).commits, 0);
	assert_int_equal(origin_assess_loss(&loss).commits, 1);
}

/* Only if the WAL that was fetched again is damaged at the same place, the data is given up. */
static void
test_repeated_damage_is_recognized(void **state)
{
	OriginRecord record = {.joined = 1};

	files_write_control(1, 0);
	write_record(&record);
	assert_true(origin_observe_damage(PAGE(5), false));
	assert_false(origin_observe_damage(PAGE(5), true));
	(void) read_record(&record);
	assert_int_equal(record.own_checkpoint, InvalidXLogRecPtr);
	assert_true(origin_observe_damage(PAGE(6), true));
	(void) read_record(&record);
	assert_int_equal(record.own_checkpoint, PAGE(6));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_failure_is_not_the_end),
		TEST(test_start_of_a_standbys_clone_proves_nothing),
		TEST(test_minimal_wal_level_is_raised_only_after_a_clean_shutdown),
		TEST(test_resumed_rejoin_judges_the_data_afresh),
		TEST(test_repeated_damage_is_recognized),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
