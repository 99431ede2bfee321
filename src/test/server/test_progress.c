/*-------------------------------------------------------------------------
 *
 * test_progress.c
 *		Unit tests of the file that records how far this node's WAL has come.
 *
 * If this broke, a node would miss the loss of WAL, or take another node's
 * position for its own and never vote.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "guc_values.h"
#include "error_fixture.h"
#include "failover/wal/progress.h"
#include "files_fixture.h"

#define DATABASE	UINT64CONST(0x68F1E2D3C4B5A697)

static char here[] = ".";
char	   *guc_state_directory = here;
int			guc_node_id = 2;
static uint64 database = DATABASE;

uint64
GetSystemIdentifier(void)
{
	return database;
}

static void
assert_confirmed(bool is_there, uint64 timeline, uint64 lsn)
{
	RaftPosition position;

	assert_int_equal(progress_read_confirmed(&position), is_there);
	assert_int_equal(position.timeline, timeline);
	assert_int_equal(position.lsn, lsn);
}

/* One test, as a process keeps the file open. */
static void
test_life_of_the_file(void **state)
{
	const RaftPosition earlier = {6, UINT64CONST(0x200000000)};
	const RaftPosition later = {7, UINT64CONST(0x1000000A0)};
	char		text[256];

	files_begin();
	assert_confirmed(false, 0, 0);
	progress_raise_committed(&earlier);
	assert_confirmed(false, 0, 0);
	progress_raise_confirmed(&later);
	progress_raise_confirmed(&earlier);
	assert_confirmed(true, later.timeline, later.lsn);
	assert_int_equal(progress_read_committed().lsn, earlier.lsn);
	strlcpy(text, files_read("progress"), sizeof(text));
	assert_string_equal(text,
						"1 68F1E2D3C4B5A697 02 00000007 00000001000000A0 1BA42A4F\n"
						"1 68F1E2D3C4B5A697 02 00000006 0000000200000000 094B088F\n");

	/* A copy of another node's, and what pg_upgrade leaves. */
	guc_node_id++;
	assert_confirmed(false, 0, 0);
	assert_int_equal(progress_read_committed().lsn, earlier.lsn);
	guc_node_id--;
	database++;
	assert_confirmed(false, 0, 0);
	database--;

	for (char *place = text; *place != '\n'; place++)
	{
		*place ^= 1;
		files_write("progress", text);
		assert_confirmed(false, 0, 0);
		*place ^= 1;
	}
	files_write("progress", text);

	progress_reset_confirmed();
	assert_confirmed(true, 0, 0);
	assert_int_equal(progress_read_committed().lsn, earlier.lsn);

	/* Only what is beyond the present cluster's timelines is dropped. */
	progress_raise_confirmed(&later);
	progress_limit_confirmed(later.timeline);
	progress_limit_committed(earlier.timeline);
	assert_confirmed(true, later.timeline, later.lsn);
	assert_int_equal(progress_read_committed().lsn, earlier.lsn);
	progress_limit_confirmed(later.timeline - 1);
	progress_limit_committed(earlier.timeline - 1);
	assert_confirmed(true, 0, 0);
	assert_int_equal(progress_read_committed().lsn, 0);
	files_end();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_life_of_the_file),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
