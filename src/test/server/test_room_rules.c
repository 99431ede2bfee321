/*-------------------------------------------------------------------------
 *
 * test_room_rules.c
 *		When a volume counts as short of space or as full, and what the findings say.
 *
 * If this broke, a disk would fill without a warning, a healthy one would raise an alarm, or
 * a query could depose the primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/remedy.h"
#include "port/clock.h"
#include "failover/room/room_rules.h"
#include "report/shortage.h"

#define MB			(UINT64CONST(1) << 20)
#define GB			(1024 * MB)
#define SEGMENT		(16 * MB)

static RoomReport room;
static Volume *const volume = &room.volumes.items[0];
static VolumePast past;

/* The server frees what shortage.c allocates, with the memory's context. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

static void
begin(uint8 uses, uint64 size)
{
	memset(&room, 0, sizeof(room));
	memset(&past, 0, sizeof(past));
	room.volumes.count = 1;
	volume->uses = uses;
	volume->bytes.total = volume->bytes.free = size;
	strlcpy(volume->directory, "/srv", sizeof(volume->directory));
}

static RaftRoom
sample(uint64 free_bytes, uint64 temporary_bytes)
{
	volume->bytes.free = free_bytes;
	volume->bytes.taken[SESSION_TEMPORARY_FILES] = temporary_bytes;
	room_rules_judge(volume, &past, SEGMENT);
	return room_rules_volume_level(volume);
}

/* The level after enough equal samples. */
static RaftRoom
settle(uint64 free_bytes, uint64 temporary_bytes)
{
	for (int i = 0; i < ROOM_SAMPLES_AFTER_TAKEN; i++)
		(void) sample(free_bytes, temporary_bytes);
	return sample(free_bytes, temporary_bytes);
}

static void
assert_finding(FindingCode code, const char *note)
{
	Findings	findings = {0};

	shortage_describe(&findings, &room, 1, 13 * CLOCK_NS_PER_S);
	assert_string_equal(findings_note(&findings), note);
	if (note[0] != '\0')
		assert_int_equal(findings.items[0].code, code);
}

static void
test_limits_suit_every_size(void **state)
{
	static const struct
	{
		uint8		uses;
		uint64		size;
		uint64		low;
		uint64		none;
	}			limits[] = {
		{VOLUME_DATA, 200 * MB, 20 * MB, 4 * MB},
		{VOLUME_DATA | VOLUME_WAL, 200 * MB, 2 * SEGMENT, SEGMENT},
		{VOLUME_DATA, 10 * GB, GB, 16 * MB},
		{VOLUME_DATA | VOLUME_WAL, 200 * GB, 4 * GB, 16 * MB},
		{VOLUME_TABLESPACE, 10000 * GB, 102 * GB, 16 * MB}
	};

	for (size_t i = 0; i < lengthof(limits); i++)
	{
		begin(limits[i].uses, limits[i].size);
		assert_int_equal(settle(limits[i].low, 0), RAFT_ROOM_ENOUGH);
		assert_int_equal(settle(limits[i].low - 1, 0), RAFT_ROOM_LOW);
		assert_int_equal(settle(limits[i].none, 0), RAFT_ROOM_LOW);
		assert_false(room_rules_is_short(volume, &past, SEGMENT));
		assert_int_equal(settle(limits[i].none - 1, 0), RAFT_ROOM_NONE);
		assert_true(room_rules_is_short(volume, &past, SEGMENT));
	}

	/* A file system without a size has no limit. */
	begin(VOLUME_DATA | VOLUME_WAL, 0);
	assert_int_equal(settle(0, 0), RAFT_ROOM_ENOUGH);
	assert_false(room_rules_refuses_writes(&room.volumes, &room.ids));
}

static void
test_a_level_is_left_with_a_margin(void **state)
{
	begin(VOLUME_DATA, 200 * MB);
	assert_int_equal(settle(0, 0), RAFT_ROOM_NONE);
	assert_int_equal(settle(6 * MB - 1, 0), RAFT_ROOM_NONE);
	assert_int_equal(sample(6 * MB, 0), RAFT_ROOM_LOW);
	assert_int_equal(settle(25 * MB - 1, 0), RAFT_ROOM_LOW);
	assert_int_equal(sample(25 * MB, 0), RAFT_ROOM_ENOUGH);
}

static void
test_sessions_have_to_explain_the_lack(void **state)
{
	begin(VOLUME_DATA, 200 * MB);
	assert_int_equal(settle(MB, 3 * MB), RAFT_ROOM_TAKEN);
	assert_int_equal(settle(MB, 3 * MB - 1), RAFT_ROOM_NONE);

	/* What a server always has some of has to explain more. */
	volume->bytes.taken[SESSION_UNLOGGED_TABLES] = 10 * MB;
	volume->bytes.taken[SESSION_SERVER_LOG] = 9 * MB;
	assert_int_equal(settle(MB - 1, 0), RAFT_ROOM_NONE);
	assert_int_equal(settle(MB, 0), RAFT_ROOM_TAKEN);
}

static void
test_files_that_escape_the_count_do_not_blame_the_host(void **state)
{
	begin(VOLUME_DATA, 200 * MB);
	for (int round = 0; round < 5; round++)
	{
		for (int i = 1; i < ROOM_SAMPLES_FOR_NONE; i++)
			assert_int_equal(sample(0, 0), RAFT_ROOM_TAKEN);
		assert_int_equal(sample(100 * MB, 0), RAFT_ROOM_ENOUGH);
	}
	for (int round = 0; round < 5; round++)
	{
		assert_int_equal(sample(0, 100 * MB), RAFT_ROOM_TAKEN);
		for (int i = 1; i < ROOM_SAMPLES_AFTER_TAKEN; i++)
			assert_int_equal(sample(0, 0), RAFT_ROOM_TAKEN);
	}
	assert_finding(FINDING_DISK_FULL, "the disk of the data directory is full, with 0 bytes free: \"/srv\"");
	assert_int_equal(sample(0, 0), RAFT_ROOM_NONE);
}

/* Returns the remedy for a full volume that has this directory. */
static const char *
remedy_for(const char *directory)
{
	Findings	findings = {0};

	begin(VOLUME_DATA, 200 * MB);
	strlcpy(volume->directory, directory, sizeof(volume->directory));
	assert_int_equal(settle(0, 0), RAFT_ROOM_NONE);
	shortage_describe(&findings, &room, 1, 0);
	return remedy_text(&findings.items[0], NULL);
}

static void
test_remedy_names_only_a_plain_path(void **state)
{
	static const char *const unfit[] = {"data", "/a b", "/a;b", "/$(a)", "/a'b", "/a\"b", "/a\nb", "/\xe4"};

	assert_non_null(strstr(remedy_for("/srv/pg-15/main_1.a"), "$(sudo stat -c %m /srv/pg-15/main_1.a)\""));
	for (size_t i = 0; i < lengthof(unfit); i++)
		assert_string_equal(remedy_for(unfit[i]), remedy_of_action(ACTION_OF(FINDING_DISK_FULL)));
	assert_string_equal(remedy_for(psprintf("/%0200d", 0)), remedy_of_action(ACTION_OF(FINDING_DISK_FULL)));
}

static void
test_inodes_count_like_bytes(void **state)
{
	begin(VOLUME_DATA, 200 * MB);
	volume->inodes.total = 5000;
	volume->inodes.free = 500;
	assert_int_equal(settle(100 * MB, 0), RAFT_ROOM_ENOUGH);
	volume->inodes.free = 15;
	assert_int_equal(settle(100 * MB, 0), RAFT_ROOM_NONE);
	assert_finding(FINDING_DISK_FULL, "the disk of the data directory is full, with 15 inodes free: \"/srv\"");
	assert_false(room_rules_refuses_writes(&room.volumes, &room.ids));

	volume->inodes.free = 0;
	volume->inodes.taken[SESSION_TEMPORARY_TABLES] = 4000;
	assert_int_equal(settle(100 * MB, 0), RAFT_ROOM_TAKEN);
	assert_true(room_rules_refuses_writes(&room.volumes, &room.ids));
}

static void
test_state_directory_lives_on_its_reserve(void **state)
{
	begin(VOLUME_STATE, MB);
	assert_int_equal(settle(0, 0), RAFT_ROOM_NONE);
	assert_int_equal(room_rules_node_level(&room.volumes, true), RAFT_ROOM_LOW);
	assert_int_equal(room_rules_node_level(&room.volumes, false), RAFT_ROOM_NONE);
	assert_finding(FINDING_DISK_SPACE_LOW, "the disk of the state directory is full, with 0 bytes free: \"/srv\"");

	volume->uses |= VOLUME_WAL;
	assert_int_equal(room_rules_node_level(&room.volumes, true), RAFT_ROOM_NONE);
	room.volumes.count = 0;
	assert_int_equal(room_rules_node_level(&room.volumes, true), RAFT_ROOM_UNTOLD);
}

static void
test_volumes_may_share_their_space(void **state)
{
	begin(VOLUME_WAL, GB);
	(void) settle(0, 0);
	room.volumes.items[room.volumes.count++] = *volume;
	assert_int_equal(room_rules_node_level(&room.volumes, true), RAFT_ROOM_NONE);
	(void) settle(0, GB);
	assert_int_equal(room_rules_node_level(&room.volumes, true), RAFT_ROOM_TAKEN);
}

static void
test_writes_are_refused_only_when_all_is_used(void **state)
{
	begin(VOLUME_DATA, GB);
	volume->bytes.free = MB + 1;
	assert_false(room_rules_refuses_writes(&room.volumes, &room.ids));
	volume->bytes.free = MB;
	assert_true(room_rules_refuses_writes(&room.volumes, &room.ids));
	volume->uses = VOLUME_WAL | VOLUME_STATE;
	assert_false(room_rules_refuses_writes(&room.volumes, &room.ids));

	room.ids = (IdsLeft)
	{
		true, 1, 1
	};
	assert_false(room_rules_refuses_writes(&room.volumes, &room.ids));
	room.ids = (IdsLeft)
	{
		true, 0, 1
	};
	assert_true(room_rules_refuses_writes(&room.volumes, &room.ids));
	room.ids = (IdsLeft)
	{
		true, 1, 0
	};
	assert_true(room_rules_refuses_writes(&room.volumes, &room.ids));
}

static void
test_findings(void **state)
{
	begin(VOLUME_WAL, 200 * GB);
	(void) settle(20 * GB, 0);
	room.ids = (IdsLeft)
	{
		true, 37000001, 37000001
	};
	assert_finding(0, "");

	(void) settle(GB, 0);
	assert_finding(FINDING_DISK_SPACE_LOW, "the disk of the WAL is short of space, with 1024 MB free: \"/srv\"");
	(void) settle(0, 20 * GB);
	assert_finding(FINDING_DISK_FILLED_BY_SESSIONS,
				   "the disk of the WAL is full, with 0 bytes free, because temporary files take 20 GB: \"/srv\"");

	room.volumes.count = 0;
	room.ids.transactions--;
	assert_finding(FINDING_WRAPAROUND_NEAR,
				   "PostgreSQL will refuse writes after 37000000 more transaction IDs, to prevent a wraparound");

	room.ids.is_known = false;
	room.unanswered_ns = CLOCK_NS_PER_S;
	assert_finding(FINDING_DISK_SPACE_UNKNOWN, "the free disk space could not be measured for 12.0 s");
}

/* On a volume of 100 GB, which is low below 3 GB, with a max_wal_size of 1 GB. */
static bool
has_room_for_copy(uint64 free_bytes, const SlotWal *wal, bool is_given_up)
{
	begin(VOLUME_WAL, 100 * GB);
	volume->bytes.free = free_bytes;
	return room_rules_can_keep_copy(volume, wal, SEGMENT, GB, is_given_up);
}

static bool
keeps_copy(uint64 free_bytes, uint64 present, uint64 older)
{
	SlotWal		wal = {.present = present,.older = older,.missing = 10 * GB};

	return has_room_for_copy(free_bytes, &wal, false);
}

static bool
takes_copy_back(uint64 free_bytes, uint64 present, uint64 missing)
{
	SlotWal		wal = {.present = present,.missing = missing};

	return has_room_for_copy(free_bytes, &wal, true);
}

static void
test_copy_of_a_slot_is_given_up_before_the_volume_is_low(void **state)
{
	SlotWal		forgotten = {.present = 80 * GB};

	assert_true(keeps_copy(4 * GB, 80 * GB, 0));
	assert_false(keeps_copy(4 * GB - 1, 80 * GB, 0));

	/* The size of this volume is unknown. */
	begin(VOLUME_WAL, 0);
	assert_true(room_rules_can_keep_copy(volume, &forgotten, SEGMENT, GB, false));
}

static void
test_copy_of_a_slot_stays_unless_it_is_the_cause(void **state)
{
	assert_true(keeps_copy(2 * GB, 2 * GB - 1, 0));
	assert_false(keeps_copy(2 * GB, 2 * GB, 0));
	assert_true(keeps_copy(0, GB - 1, 0));
	assert_false(keeps_copy(0, GB, 0));
	assert_true(keeps_copy(2 * GB, 5 * GB, 75 * GB));
}

static void
test_copy_of_a_slot_comes_back_with_a_margin(void **state)
{
	assert_false(takes_copy_back(7 * GB, 80 * GB, 0));
	assert_false(takes_copy_back(87 * GB, 0, 80 * GB));
	assert_true(takes_copy_back(88 * GB, 0, 80 * GB));
	assert_false(takes_copy_back(90 * GB, 0, 200 * GB));
	assert_true(takes_copy_back(0, 0, 0));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_limits_suit_every_size),
		cmocka_unit_test(test_a_level_is_left_with_a_margin),
		cmocka_unit_test(test_sessions_have_to_explain_the_lack),
		cmocka_unit_test(test_files_that_escape_the_count_do_not_blame_the_host),
		cmocka_unit_test(test_remedy_names_only_a_plain_path),
		cmocka_unit_test(test_inodes_count_like_bytes),
		cmocka_unit_test(test_state_directory_lives_on_its_reserve),
		cmocka_unit_test(test_volumes_may_share_their_space),
		cmocka_unit_test(test_writes_are_refused_only_when_all_is_used),
		cmocka_unit_test(test_findings),
		cmocka_unit_test(test_copy_of_a_slot_is_given_up_before_the_volume_is_low),
		cmocka_unit_test(test_copy_of_a_slot_stays_unless_it_is_the_cause),
		cmocka_unit_test(test_copy_of_a_slot_comes_back_with_a_margin),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
