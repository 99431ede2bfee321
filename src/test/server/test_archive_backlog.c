/*-------------------------------------------------------------------------
 *
 * test_archive_backlog.c
 *		Unit test of the pauses between attempts to fetch the unarchived WAL that a clone lacks.
 *
 * If this broke, a standby whose attempts are cancelled would repeat them without a pause.
 *
 *-------------------------------------------------------------------------
 */
#include "failover/archive/archive_backlog.c"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "job_fixture.h"

int			wal_segment_size;

/* No test calls these, but the description of the child needs them. */
int
MakePGDirectory(const char *directoryName)
{
	abort();
}

TimeLineID
wal_files_timeline(List *history, XLogSegNo segment)
{
	abort();
}

void
wal_fetch_prepare(WalSource *from, const PublishedState *published, int32 node_id, const char *application_name)
{
	abort();
}

const char *
wal_fetch_from_node(const WalSource *from, TimeLineID timeline, XLogSegNo segment, const char *path,
					void (*progress) (void))
{
	abort();
}

void
wal_fetch_close(void)
{
	abort();
}

static void
test_the_pause_grows_after_a_cancel(void **state)
{
	job_fixture_begin(&attempt);
	may_have_directory = false;
	for (uint64 pause_ns = FIRST_PAUSE_NS; pause_ns <= 2 * FIRST_PAUSE_NS; pause_ns *= 2)
	{
		assert_true(periodic_start(&attempt, NULL));

		/* The second call finds no attempt, and changes nothing. */
		archive_backlog_cancel();
		archive_backlog_cancel();
		assert_int_equal(attempt.schedule.due_ns, now_ns + pause_ns);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(test_the_pause_grows_after_a_cancel, tear_down)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
