/*-------------------------------------------------------------------------
 *
 * test_wal_digest.c
 *		Unit tests of which bytes of the WAL a digest depends on.
 *
 * If this broke, a new cluster would refuse copies whose files differ only where
 * there is no WAL, or accept copies whose WAL differs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "error_fixture.h"
#include "failover/wal/position.h"
#include "failover/wal/timelines.h"
#include "failover/data/wal_digest.h"
#include "shared_fixture.h"
#include "storage/fd.h"

#define SEGMENT_SIZE	(1024 * 1024)
#define BEGIN			(3 * SEGMENT_SIZE)
#define FORK			(BEGIN + XLOG_BLCKSZ + 104)

/* The only file in pg_wal: the segment at BEGIN, of this timeline. */
static FILE *file;
static TimeLineID file_timeline;

/* If not 0, the error with which any file fails to open. */
static int	open_errno;

/* What wal_digest.c needs of the server and of its neighbours. */
int			wal_segment_size = SEGMENT_SIZE;

int
OpenTransientFile(const char *path, int flags)
{
	char		present[MAXPGPATH];

	XLogFilePath(present, file_timeline, BEGIN / SEGMENT_SIZE, SEGMENT_SIZE);
	errno = open_errno != 0 ? open_errno : ENOENT;
	return strcmp(path, present) == 0 && open_errno == 0 ? fileno(file) : -1;
}

int
CloseTransientFile(int fd)
{
	return 0;
}

static char label[] = "START WAL LOCATION: 0/300028 (file 000000020000000000000003)\n";
static XLogRecPtr checkpoint_redo;
static TimeLineID checkpoint_timeline;

FILE *
AllocateFile(const char *name, const char *mode)
{
	return fmemopen(label, strlen(label), mode);
}

int
FreeFile(FILE *stream)
{
	return fclose(stream);
}

void
GetOldestRestartPoint(XLogRecPtr *redo, TimeLineID *timeline)
{
	*redo = checkpoint_redo;
	*timeline = checkpoint_timeline;
}

/* The server is on timeline 2. */
XLogRecPtr
position_received(XLogRecPtr *replayed, TimeLineID *timeline)
{
	*timeline = 2;
	return *replayed = BEGIN + 2 * SEGMENT_SIZE;
}

List *
readTimeLineHistory(TimeLineID timeline)
{
	static TimeLineHistoryEntry entries[] = {{2, FORK, 0}, {1, 0, FORK}};
	static ListCell cells[] = {{.ptr_value = &entries[0]}, {.ptr_value = &entries[1]}};
	static List history = {.type = T_List,.length = 2,.elements = cells};

	return &history;
}

void
list_free_deep(List *list)
{
}

/* A digest reads only pages, of one timeline at a time. */
TimeLineID
tliOfPointInHistory(XLogRecPtr position, List *history)
{
	fail();
	return 0;
}

void
XLogReaderFree(XLogReaderState *state)
{
	fail();
}

bool
timelines_include(TimeLineID timeline, TimeLineID of_position, XLogRecPtr position,
				  XLogRecPtr *begin)
{
	return of_position == 2 || position <= FORK;
}

static void
write_at(XLogRecPtr position, const void *data, size_t size)
{
	assert_int_equal(pwrite(fileno(file), data, size, position - BEGIN), size);
}

static void
write_header(XLogRecPtr position, XLogRecPtr address)
{
	XLogPageHeaderData header = {.xlp_magic = XLOG_PAGE_MAGIC,.xlp_pageaddr = address};

	write_at(position, &header, sizeof(header));
}

static const WalProbe *
ask(TimeLineID timeline, XLogRecPtr lsn)
{
	WalProbe   *probe = &shared_state->failover.wal_probes[1];

	probe->position.timeline = timeline;
	probe->position.lsn = lsn;
	pg_atomic_write_u32(&probe->state, WAL_PROBE_ASKED);
	wal_digest_serve();
	assert_int_equal(pg_atomic_read_u32(&probe->state), WAL_PROBE_ANSWERED);
	return probe;
}

/* The segment has three pages of WAL, and then zeros. */
static int
set_up(void **state)
{
	shared_fixture_begin();
	file = tmpfile();
	file_timeline = 2;
	assert_int_equal(ftruncate(fileno(file), SEGMENT_SIZE), 0);
	for (int i = 0; i < 3; i++)
		write_header(BEGIN + i * XLOG_BLCKSZ, BEGIN + i * XLOG_BLCKSZ);
	return 0;
}

static int
tear_down(void **state)
{
	fclose(file);
	shared_fixture_end();
	return 0;
}

/* Within a page, and at its end. */
static void
test_digest_ends_at_the_position(void **state)
{
	const XLogRecPtr positions[] = {BEGIN + 2 * XLOG_BLCKSZ + 104, BEGIN + 2 * XLOG_BLCKSZ};

	for (int i = 0; i < lengthof(positions); i++)
	{
		XLogRecPtr	end = positions[i];
		uint32		digest = ask(2, end)->digest;

		write_at(end, "x", 1);
		assert_int_equal(ask(2, end)->digest, digest);
		write_at(end - 1, "x", 1);
		assert_int_not_equal(ask(2, end)->digest, digest);
		digest = ask(2, end)->digest;
		write_at(BEGIN + 100 + i, "x", 1);
		assert_int_not_equal(ask(2, end)->digest, digest);
	}
}

static void
test_digest_after_a_switch(void **state)
{
	uint32		digest = ask(2, BEGIN + SEGMENT_SIZE)->digest;

	/* A page of a recycled file. */
	write_header(BEGIN + 3 * XLOG_BLCKSZ, 3 * XLOG_BLCKSZ);
	assert_int_equal(ask(2, BEGIN + SEGMENT_SIZE)->digest, digest);
	write_at(BEGIN + 2 * XLOG_BLCKSZ + 100, "x", 1);
	assert_int_not_equal(ask(2, BEGIN + SEGMENT_SIZE)->digest, digest);
}

static void
test_files_of_two_timelines(void **state)
{
	uint32		digest = ask(1, FORK)->digest;

	assert_int_not_equal(digest, 0);
	file_timeline = 1;
	assert_int_equal(ask(1, FORK)->digest, digest);
	assert_int_equal(ask(2, FORK + 8)->digest, 0);
	assert_false(ask(1, FORK + 8)->is_on_history);
	assert_int_equal(ask(1, BEGIN)->digest, 0);
}

static void
test_failure_is_not_the_end(void **state)
{
	open_errno = EMFILE;
	ASSERT_ERROR(ask(2, FORK + 8), "could not read file");
	open_errno = 0;

	/* A file that is open only for writing fails in read(). */
	fclose(file);
	file = fopen("/dev/null", "w");
	ASSERT_ERROR(ask(2, FORK + 8), "could not read file");
}

static void
test_base_backup(void **state)
{
	checkpoint_redo = 0x300028;
	checkpoint_timeline = 2;
	assert_true(ask(2, FORK + 8)->is_base_backup);

	/* It was promoted, and has not made a checkpoint since. */
	checkpoint_timeline = 1;
	assert_false(ask(2, FORK + 8)->is_base_backup);

	/* It was started as an ordinary server. */
	checkpoint_redo += 8;
	checkpoint_timeline = 2;
	assert_false(ask(2, FORK + 8)->is_base_backup);
}

#define TEST(name)	cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_digest_ends_at_the_position),
		TEST(test_digest_after_a_switch),
		TEST(test_files_of_two_timelines),
		TEST(test_failure_is_not_the_end),
		TEST(test_base_backup),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
