/*-------------------------------------------------------------------------
 *
 * test_config_start.c
 *		When a start with new shared values is good, and when it has failed.
 *
 * If this broke, a node would stay out of its cluster for good, or would give up values while it only
 * waits for other nodes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlogrecovery.h"
#include "error_fixture.h"
#include "failover/room/volumes.h"
#include "failover/shared_config/config_files.h"
#include "failover/shared_config/config_start.h"
#include "failover/wal/position.h"
#include "miscadmin.h"
#include "shared_fixture.h"
#include "storage/ipc.h"

#define LONG_S		600

static Turn turn;
static StartLogins logins;
static XLogRecPtr replayed;
static pid_t receiver;
static bool has_workers;
static pg_on_exit_callback at_end;
static int	fallbacks;

pid_t		PostmasterPid;

void
on_shmem_exit(pg_on_exit_callback function, Datum argument)
{
	at_end = function;
}

bool
config_files_is_first_start(void)
{
	return true;
}

bool
config_files_has_fallen_back(void)
{
	return false;
}

bool
config_files_fall_back(void)
{
	fallbacks++;
	return true;
}

bool
volumes_any_is_full(void)
{
	return false;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *timeline)
{
	return replayed;
}

pid_t
position_receiver_pid(void)
{
	return receiver;
}

bool
shared_state_is_live(const PublishedState *published)
{
	return has_workers;
}

static StartVerdict
pass(int seconds)
{
	turn.now_ns += seconds * CLOCK_NS_PER_S;
	return config_start_judge(&turn, &logins);
}

static void
assert_undecided(int seconds)
{
	while (seconds-- > 0)
		assert_int_equal(pass(1), START_UNDECIDED);
}

static void
make_progress(void)
{
	turn.life.progress_ns = turn.now_ns;
	assert_undecided(1);
}

static void
assert_fails_after(int seconds)
{
	assert_undecided(seconds - 1);
	assert_int_equal(pass(2), START_FAILED);
}

static int
set_up(void **state)
{
	shared_fixture_begin();
	logins.session = logins.replication = logins.primary = PROBE_WORKS;
	replayed = 1000;
	receiver = 0;
	has_workers = true;
	turn.life.state = SERVER_AWAITING_LEADER;
	assert_undecided(1);
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

static void
test_recovery_has_to_advance(void **state)
{
	turn.life.state = SERVER_RECOVERING;
	assert_undecided(44);
	make_progress();
	assert_fails_after(45);
}

/* Before replay the files are synced, and after it the node waits for another's WAL. */
static void
test_recovery_may_wait(void **state)
{
	turn.life.state = SERVER_RECOVERING;
	replayed = InvalidXLogRecPtr;
	assert_undecided(LONG_S);
	replayed = 1000;
	receiver = 4712;
	assert_undecided(LONG_S);
}

static void
test_stream_has_to_advance(void **state)
{
	turn.life.state = SERVER_CATCHING_UP;
	assert_undecided(44);
	make_progress();
	assert_fails_after(45);
}

static void
test_other_nodes_may_take_their_time(void **state)
{
	assert_undecided(LONG_S);
	turn.life.state = SERVER_AWAITING_QUORUM;
	assert_undecided(LONG_S);
	turn.life.state = SERVER_CATCHING_UP;
	logins.primary = PROBE_FAILS;
	assert_undecided(LONG_S);
	logins.primary = PROBE_UNTRIED;
	assert_undecided(LONG_S);
}

static void
test_host_may_stand_still(void **state)
{
	turn.life.state = SERVER_CATCHING_UP;
	assert_int_equal(pass(LONG_S), START_UNDECIDED);
	assert_fails_after(43);
}

static void
test_workers_have_to_run(void **state)
{
	has_workers = false;
	assert_fails_after(15);
}

static void
test_standby_has_to_admit_others(void **state)
{
	turn.life.state = SERVER_STREAMING;
	assert_int_equal(pass(1), START_GOOD);
	logins.replication = PROBE_FAILS;
	assert_fails_after(15);
}

static void
test_primary_has_to_admit_sessions(void **state)
{
	turn.life.state = SERVER_PRIMARY;
	logins.replication = PROBE_FAILS;
	assert_int_equal(pass(1), START_GOOD);
	logins.session = PROBE_FAILS;
	assert_fails_after(15);
}

static void
test_full_disk_is_no_fault_of_values(void **state)
{
	VolumeList *volumes = &turn.published.room.volumes;

	logins.session = PROBE_FAILS;
	volumes->count = 2;
	volumes->items[1].bytes.level = RAFT_ROOM_TAKEN;
	assert_undecided(LONG_S);
	volumes->items[1].bytes.level = RAFT_ROOM_LOW;
	assert_fails_after(15);
}

/* Crashes a server with new values several times in that state, and returns how often it has fallen back. */
static int
crash(int times, ServerState state, bool has_admitted_session)
{
	shared_state->lifecycle.state = state;
	shared_state->lifecycle.has_admitted_session = has_admitted_session;
	PostmasterPid = MyProcPid;
	fallbacks = 0;
	while (times-- > 0)
	{
		config_start_begin();
		config_start_watch_crashes();
		at_end(1, (Datum) 0);
		config_start_before_restart();
	}
	return fallbacks;
}

static void
test_crashes_before_service_count(void **state)
{
	assert_int_equal(crash(5, SERVER_RECOVERING, false), 1);
	assert_int_equal(crash(5, SERVER_PROMOTING, true), 1);
	assert_int_equal(crash(5, SERVER_STREAMING, false), 1);
	assert_int_equal(crash(5, SERVER_PRIMARY, false), 1);
	assert_true(config_start_prepare_retry(true));
}

static void
test_crashes_after_service_do_not(void **state)
{
	assert_int_equal(crash(20, SERVER_PRIMARY, true), 0);
	assert_int_equal(crash(20, SERVER_READ_ONLY, true), 0);
	assert_int_equal(crash(20, SERVER_STREAMING, true), 0);

	/* Service also ends a series of crashes. */
	assert_int_equal(crash(4, SERVER_RECOVERING, false), 0);
	shared_state->lifecycle.streamed_ns = 1;
	assert_int_equal(crash(20, SERVER_AWAITING_QUORUM, true), 0);
	assert_false(config_start_prepare_retry(true));
	assert_int_equal(crash(4, SERVER_RECOVERING, false), 0);
	assert_int_equal(crash(1, SERVER_RECOVERING, false), 1);
}

#define TEST(name)	cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_recovery_has_to_advance),
		TEST(test_recovery_may_wait),
		TEST(test_stream_has_to_advance),
		TEST(test_other_nodes_may_take_their_time),
		TEST(test_host_may_stand_still),
		TEST(test_workers_have_to_run),
		TEST(test_standby_has_to_admit_others),
		TEST(test_primary_has_to_admit_sessions),
		TEST(test_full_disk_is_no_fault_of_values),
		TEST(test_crashes_before_service_count),
		TEST(test_crashes_after_service_do_not),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
