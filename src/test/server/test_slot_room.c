/*-------------------------------------------------------------------------
 *
 * test_slot_room.c
 *		Unit tests of which copies of slots a standby gives up on a full disk.
 *
 * If this broke, a consumer would lose its slot although that frees no WAL, or a forgotten
 * slot would fill the disk.  t/511_slot_room.pl has the rest.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/statvfs.h>

#include <cmocka.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "error_fixture.h"
#include "failover/slots/slot_label.h"
#include "failover/slots/slot_room.h"
#include "failover/slots/slot_store.h"
#include "failover/slots/slot_table.h"
#include "internals/server_slot.h"
#include "storage/fd.h"

#define SEGMENT		((uint64) 1024 * 1024)

/* The copy needs the segments from the first to the second, all of which are in pg_wal. */
#define OLDEST		100
#define REPLAYED	200

static ListedSlot copy = {.entry.restart_lsn = OLDEST * SEGMENT + 8};
static ServerSlot wal_slot;
static bool has_wal_slot;
static XLogSegNo next_file;

static SlotStore store;
SlotStore  *slot_store = &store;

/* ----------
 * The server, whose disk is full
 * ----------
 */

int			wal_segment_size = SEGMENT;
int			max_wal_size_mb = 10;
int			wal_keep_size_mb = 0;

int
statvfs(const char *path, struct statvfs *space)
{
	*space = (struct statvfs)
	{
		.f_frsize = SEGMENT,.f_blocks = 1000
	};
	return 0;
}

bool
RecoveryInProgress(void)
{
	return true;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *timeline)
{
	return REPLAYED * SEGMENT;
}

XLogRecPtr
GetRedoRecPtr(void)
{
	return REPLAYED * SEGMENT;
}

DIR *
AllocateDir(const char *path)
{
	next_file = OLDEST;
	return NULL;
}

struct dirent *
ReadDir(DIR *directory, const char *path)
{
	static struct dirent entry;

	XLogFileName(entry.d_name, 1, next_file, wal_segment_size);
	return next_file++ <= REPLAYED ? &entry : NULL;
}

int
FreeDir(DIR *directory)
{
	return 0;
}

bool
LWLockAcquire(LWLock *lock, LWLockMode mode)
{
	return true;
}

void
LWLockRelease(LWLock *lock)
{
}

/* ----------
 * The slots
 * ----------
 */

ErrorData *
server_slot_attempt(void (*action) (void *argument), void *argument)
{
	action(argument);
	return NULL;
}

bool
server_slot_find(const char *name, ServerSlot *slot)
{
	assert_string_equal(name, WAL_SLOT_NAME);
	*slot = wal_slot;
	return has_wal_slot;
}

SlotList
slot_table_read(void)
{
	SlotList	list = {.count = 1,.slots = &copy};

	return list;
}

bool
slot_table_find(const char *name, SlotEntry *entry)
{
	*entry = copy.entry;
	return true;
}

void
slot_table_invalidate(const char *name)
{
	copy.entry.invalidated = SLOT_WAL_REMOVED;
}

SlotLabel
slot_label_get(const char *name)
{
	return SLOT_COPY;
}

/* ----------
 * The tests
 * ----------
 */

/* Returns whether the copy is given up while the slot for the members and the archive is at that position. */
static bool
is_given_up_with(XLogRecPtr position)
{
	copy.entry.invalidated = 0;
	wal_slot.restart_lsn = position;
	(void) slot_room_give_up();
	return copy.entry.invalidated != 0;
}

static void
test_a_copy_stays_while_its_wal_is_kept_for_others(void **state)
{
	has_wal_slot = wal_slot.is_temporary = true;
	assert_false(is_given_up_with(OLDEST * SEGMENT));
	assert_true(is_given_up_with((OLDEST + 1) * SEGMENT));
	assert_true(is_given_up_with(InvalidXLogRecPtr));
}

static void
test_only_the_slot_of_pg_leader_counts(void **state)
{
	has_wal_slot = false;
	wal_slot.is_temporary = true;
	assert_true(is_given_up_with(OLDEST * SEGMENT));

	/* A user's slot has the name. */
	has_wal_slot = true;
	wal_slot.is_temporary = false;
	assert_true(is_given_up_with(OLDEST * SEGMENT));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_copy_stays_while_its_wal_is_kept_for_others),
		cmocka_unit_test(test_only_the_slot_of_pg_leader_counts),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
