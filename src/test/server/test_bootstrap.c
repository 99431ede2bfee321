/*-------------------------------------------------------------------------
 *
 * test_bootstrap.c
 *		Unit tests of which reports the ticker of a new cluster gives to the core.
 *
 * If this broke, a new cluster would form although its nodes' data has diverged,
 * or would not form although it has not.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlog.h"
#include "error_fixture.h"
#include "pipeline/bootstrap.h"
#include "process/worker.h"
#include "shared_fixture.h"

#define DATABASE		4711

/* This server's WAL: timeline 1 up to FORK, then timeline 2 up to END. */
#define KEPT_FROM		0x2000000
#define FORK			0x3000000
#define END				0x4000000

#define DIGEST_AT(lsn)	((uint32) (lsn) + 1)

static RaftView view;
static bool is_base_backup;
static char note[CONFLICT_NOTE_SIZE];

/* What bootstrap.c needs of its neighbours. */
uint64
GetSystemIdentifier(void)
{
	return DATABASE;
}

bool
worker_may_log(LogLimit *limit, uint64 at_ns, uint64 *suppressed)
{
	return true;
}

/* As the failover worker would. */
static void
answer_probes(void)
{
	for (int id = 0; id < NODE_COUNT; id++)
	{
		WalProbe   *probe = &shared_state->failover.wal_probes[id];
		uint64		lsn = probe->position.lsn;

		if (pg_atomic_read_u32(&probe->state) != WAL_PROBE_ASKED)
			continue;
		probe->is_on_history = probe->position.timeline == 2 || lsn <= FORK;
		probe->digest = probe->is_on_history && lsn > KEPT_FROM ? DIGEST_AT(lsn) : 0;
		probe->is_base_backup = is_base_backup;
		pg_atomic_write_u32(&probe->state, WAL_PROBE_ANSWERED);
	}
}

static RaftMessage
report_of(int32 from, uint64 timeline, uint64 lsn, WalOrigin origin)
{
	return (RaftMessage)
	{
		.type = RAFT_MESSAGE_TERM_REPORT,.from = from,.database = DATABASE,
			.data_state = RAFT_DATA_STANDBY,.position =
		{
			timeline, lsn
		},
			.wal_digest = DIGEST_AT(lsn),.wal_origin = origin
	};
}

/* Does it pass when it is repeated, after the failover worker has answered? */
static bool
passes(RaftMessage report)
{
	(void) bootstrap_admit(&view, &report);
	answer_probes();
	return bootstrap_admit(&view, &report);
}

static const char *
read_note(void)
{
	bootstrap_report(&view, note);
	return note;
}

static int
set_up(void **state)
{
	shared_fixture_begin();
	view = (RaftView)
	{
		.standing = RAFT_NEW,.data =
		{
			RAFT_DATA_STANDBY,
			{
				2, END
			}
		}
	};
	is_base_backup = false;
	for (int id = 1; id < NODE_COUNT; id++)
	{
		RaftMessage unknown = {.type = RAFT_MESSAGE_TERM_REPORT,.from = id};

		assert_true(bootstrap_admit(&view, &unknown));
	}
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

static void
test_report_waits_for_comparison(void **state)
{
	RaftMessage report = report_of(1, 1, FORK, WAL_ORIGIN_UNKNOWN);

	view.data.state = RAFT_DATA_UNKNOWN;
	assert_false(passes(report));
	view.data.state = RAFT_DATA_STANDBY;
	assert_false(bootstrap_admit(&view, &report));
	answer_probes();
	assert_true(bootstrap_admit(&view, &report));

	/* The answer was about another position. */
	report.position.lsn -= 8;
	assert_false(bootstrap_admit(&view, &report));
}

static void
test_other_wal_is_refused(void **state)
{
	for (int behind = 0; behind <= 8; behind += 8)
	{
		RaftMessage report = report_of(1, 2, END - behind, WAL_ORIGIN_MEMBER);

		report.wal_digest++;
		assert_false(passes(report));
		assert_non_null(strstr(read_note(), "nodes 0 and 1 have written independently"));
		report.wal_digest--;
		assert_true(passes(report));
		assert_string_equal(read_note(), "");
	}
}

static void
test_what_is_not_compared(void **state)
{
	RaftMessage diverged = report_of(1, 2, END, WAL_ORIGIN_UNKNOWN);
	RaftMessage report;

	diverged.wal_digest++;

	/* A released version, or a member. */
	report = diverged;
	report.wal_digest = 0;
	assert_true(passes(report));

	report = diverged;
	report.database++;
	assert_true(passes(report));

	report = diverged;
	report.position.lsn += 8;
	assert_true(passes(report));

	view.standing = RAFT_AMNESIAC;
	assert_true(passes(diverged));
}

static void
test_wal_is_gone(void **state)
{
	RaftMessage old = report_of(1, 1, KEPT_FROM, WAL_ORIGIN_UNKNOWN);

	assert_true(passes(report_of(1, 1, KEPT_FROM, WAL_ORIGIN_BASE_BACKUP)));
	assert_true(passes(report_of(1, 1, KEPT_FROM, WAL_ORIGIN_MEMBER)));

	/* Node 2 may yet turn out to have more. */
	assert_false(passes(old));
	assert_string_equal(read_note(), "");

	assert_true(passes(report_of(2, 2, END, WAL_ORIGIN_UNKNOWN)));
	assert_false(passes(old));
	assert_non_null(strstr(read_note(), "node 1 may have written independently of node 0"));

	assert_true(passes(report_of(2, 2, END + 8, WAL_ORIGIN_UNKNOWN)));
	assert_true(passes(old));
}

/* Of two base backups neither may rely on the other. */
static void
test_base_backup_leaves_it_to_the_original(void **state)
{
	RaftMessage old = report_of(1, 1, KEPT_FROM, WAL_ORIGIN_UNKNOWN);

	is_base_backup = true;
	assert_true(passes(report_of(2, 2, END, WAL_ORIGIN_UNKNOWN)));
	assert_true(passes(old));
	assert_true(passes(report_of(2, 2, END, WAL_ORIGIN_BASE_BACKUP)));
	assert_false(passes(old));
}

static void
test_wal_beyond_a_fork(void **state)
{
	RaftMessage beyond = report_of(1, 1, FORK + 8, WAL_ORIGIN_MEMBER);

	/* This node was promoted by hand. */
	assert_true(passes(report_of(2, 1, FORK, WAL_ORIGIN_MEMBER)));
	assert_false(passes(beyond));
	assert_non_null(strstr(read_note(), "nodes 0 and 1 have written independently"));

	view.max_promise_ns = 1;
	assert_true(passes(beyond));

	/* It is an added node, and a former member is on its timeline. */
	view.max_promise_ns = 0;
	assert_true(passes(report_of(2, 2, END - 8, WAL_ORIGIN_MEMBER)));
	assert_true(passes(beyond));
}

static void
test_own_report(void **state)
{
	RaftMessage report = {
		.type = RAFT_MESSAGE_TERM_REPORT,.to = 2,
		.data_state = view.data.state,.position = view.data.position
	};

	/* Without its digest it would pass for that of a released version. */
	assert_false(bootstrap_complete(&view, &report));
	answer_probes();
	for (int id = 1; id < NODE_COUNT; id++)
	{
		RaftMessage diverged = report_of(id, 2, END, WAL_ORIGIN_UNKNOWN);

		diverged.wal_digest++;
		assert_false(passes(diverged));
	}
	assert_true(bootstrap_complete(&view, &report));
	assert_int_equal(report.wal_digest, DIGEST_AT(END));
	assert_int_equal(report.conflict, WAL_CONFLICT_DIVERGED);
	assert_int_equal(report.conflict_node, 2);
}

/* The peers decide by the origin whether WAL that they can no longer compare is acceptable. */
static void
test_own_report_tells_the_origin(void **state)
{
	const WalOrigin origins[] = {WAL_ORIGIN_UNKNOWN, WAL_ORIGIN_BASE_BACKUP, WAL_ORIGIN_MEMBER, WAL_ORIGIN_MEMBER};

	for (int i = 0; i < lengthof(origins); i++)
	{
		RaftMessage report = {
			.type = RAFT_MESSAGE_TERM_REPORT,.to = 2,.data_state = RAFT_DATA_STANDBY,.position = {2, END + 8 * i}
		};

		is_base_backup = (i & 1) != 0;
		view.max_promise_ns = (i & 2) != 0 ? CLOCK_NS_PER_S : 0;
		view.data.position = report.position;
		(void) bootstrap_complete(&view, &report);
		answer_probes();
		assert_true(bootstrap_complete(&view, &report));
		assert_int_equal(report.wal_origin, origins[i]);
	}
}

#define TEST(name)	cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_report_waits_for_comparison),
		TEST(test_other_wal_is_refused),
		TEST(test_what_is_not_compared),
		TEST(test_wal_is_gone),
		TEST(test_base_backup_leaves_it_to_the_original),
		TEST(test_wal_beyond_a_fork),
		TEST(test_own_report),
		TEST(test_own_report_tells_the_origin),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
