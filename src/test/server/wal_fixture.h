/*-------------------------------------------------------------------------
 *
 * wal_fixture.h
 *		Segments of simple WAL in pg_wal, ways to make them unreadable, and a small
 *		substitute for xlogreader.c, which exists only in the server.
 *
 * Each record begins a page, and fills one or more whole pages.  Like PostgreSQL's reader, the
 * substitute returns NULL both for an invalid record and for a page that it does not get.
 *
 * For one source file of a program only, behind cmocka.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef WAL_FIXTURE_H
#define WAL_FIXTURE_H

#include "access/xact.h"
#include "access/xlogreader.h"
#include "catalog/pg_control.h"
#include "error_fixture.h"
#include "failover/wal/wal_history.h"
#include "files_fixture.h"

#define PAGES_PER_SEGMENT	4

/* The address of a page.  Segment 1 has pages 4 to 7. */
#define PAGE(number)		((XLogRecPtr) (number) * XLOG_BLCKSZ)

/* Where a page has its record's header. */
#define RECORD_OFFSET		SizeOfXLogLongPHD

int			wal_segment_size = PAGES_PER_SEGMENT * XLOG_BLCKSZ;

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* ----------
 * The files, all of timeline 1
 * ----------
 */

static const char *
wal_path(XLogRecPtr position)
{
	static char path[MAXPGPATH];

	XLogFilePath(path, 1, position / wal_segment_size, wal_segment_size);
	return path;
}

/* Writes a page with the header of a record that takes so many pages, and creates its segment if need be. */
static void
wal_write(int number, RmgrId manager, uint8 info, int pages)
{
	PGAlignedXLogBlock page = {{0}};
	XLogRecord *record = (XLogRecord *) (page.data + RECORD_OFFSET);
	int			fd = open(wal_path(PAGE(number)), O_WRONLY | O_CREAT, 0600);

	((XLogPageHeader) page.data)->xlp_pageaddr = PAGE(number);
	record->xl_tot_len = pages * XLOG_BLCKSZ;
	record->xl_rmid = manager;
	record->xl_info = info;
	assert_int_equal(ftruncate(fd, wal_segment_size), 0);
	assert_int_equal(pwrite(fd, page.data, XLOG_BLCKSZ, PAGE(number) % wal_segment_size), XLOG_BLCKSZ);
	close(fd);
}

/* ----------
 * Faults
 * ----------
 */

typedef enum WalFault
{
	WAL_FAULT_OPEN,				/* open() fails */
	WAL_FAULT_READ,				/* read() fails for lack of memory */
	WAL_FAULT_SECTOR,			/* the page's second half gives EIO */
	WAL_FAULTS
} WalFault;

/* In the file with this inode, the bytes from the offset on give that error. */
static ino_t failing_inode;
static off_t failing_offset;
static int	failing_errno;

/* For the whole program.  Like the kernel, it first returns the bytes that precede an error. */
ssize_t
pread(int fd, void *buffer, size_t size, off_t offset)
{
	struct stat found;

	if (fstat(fd, &found) == 0 && found.st_ino == failing_inode && offset + size > failing_offset)
	{
		errno = failing_errno;
		if (offset >= failing_offset)
			return -1;
		size = failing_offset - offset;
	}
	return syscall(SYS_pread64, fd, buffer, size, offset);
}

/* Makes a page unreadable.  WAL_FAULT_OPEN, a link that leads to itself, does so for its whole segment. */
static void
wal_break(int number, WalFault fault)
{
	const char *path = wal_path(PAGE(number));
	struct stat found;

	assert_int_equal(stat(path, &found), 0);
	assert_int_equal(rename(path, "intact"), 0);
	assert_int_equal(fault == WAL_FAULT_OPEN ? symlink(last_dir_separator(path) + 1, path) : link("intact", path), 0);
	failing_inode = found.st_ino;
	failing_offset = PAGE(number) % wal_segment_size + (fault == WAL_FAULT_SECTOR ? XLOG_BLCKSZ / 2 : 0);
	failing_errno = fault == WAL_FAULT_SECTOR ? EIO : ENOMEM;
}

/* Undoes wal_break(). */
static void
wal_repair(int number)
{
	assert_int_equal(remove(wal_path(PAGE(number))), 0);
	assert_int_equal(rename("intact", wal_path(PAGE(number))), 0);
	failing_inode = 0;
}

/* ----------
 * In place of xlogreader.c
 * ----------
 */

XLogReaderState *
XLogReaderAllocate(int segment_size, const char *directory, XLogReaderRoutine *routine, void *private_data)
{
	XLogReaderState *state = calloc(1, sizeof(*state));

	state->routine = *routine;
	state->private_data = private_data;
	state->record = calloc(1, sizeof(DecodedXLogRecord));
	return state;
}

void
XLogReaderFree(XLogReaderState *state)
{
	free(state->record);
	free(state);
}

void
XLogBeginRead(XLogReaderState *state, XLogRecPtr position)
{
	state->EndRecPtr = position - position % XLOG_BLCKSZ;
}

struct XLogRecord *
XLogReadRecord(XLogReaderState *state, char **message)
{
	static CheckPoint checkpoint = {.ThisTimeLineID = 1};
	XLogRecord *header = &state->record->header;
	XLogRecPtr	address = state->EndRecPtr;
	PGAlignedXLogBlock page;

	*message = NULL;
	do
	{
		if (state->routine.page_read(state, address, XLOG_BLCKSZ, state->EndRecPtr, page.data) < 0)
			return NULL;
		if (((XLogPageHeader) page.data)->xlp_pageaddr != address)
		{
			*message = "unexpected pageaddr";
			return NULL;
		}
		if (address == state->EndRecPtr)
			memcpy(header, page.data + RECORD_OFFSET, sizeof(*header));
		address += XLOG_BLCKSZ;
	} while (address < state->EndRecPtr + header->xl_tot_len);
	if (header->xl_rmid == RM_XLOG_ID)
		state->record->main_data = (char *) &checkpoint;
	state->EndRecPtr = address;
	return header;
}

XLogRecPtr
XLogFindNextRecord(XLogReaderState *state, XLogRecPtr position)
{
	XLogRecPtr	begin = TYPEALIGN64(XLOG_BLCKSZ, position);
	char	   *message;

	XLogBeginRead(state, begin);
	if (XLogReadRecord(state, &message) == NULL)
		return InvalidXLogRecPtr;
	XLogBeginRead(state, begin);
	return begin;
}

/* ----------
 * Each test
 * ----------
 */

/* Page 4 has a checkpoint, pages 5 to 9 have a commit each, and pages 10 and 11 are zeros. */
static int
wal_set_up(void **state)
{
	files_begin();
	failing_inode = 0;
	wal_write(4, RM_XLOG_ID, XLOG_CHECKPOINT_ONLINE, 1);
	for (int number = 5; number <= 9; number++)
		wal_write(number, RM_XACT_ID, XLOG_XACT_COMMIT, 1);
	return 0;
}

static int
wal_tear_down(void **state)
{
	files_end();
	return 0;
}

#define TEST(function)	cmocka_unit_test_setup_teardown(function, wal_set_up, wal_tear_down)

#endif							/* WAL_FIXTURE_H */
