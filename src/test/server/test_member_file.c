/*-------------------------------------------------------------------------
 *
 * test_member_file.c
 *		Unit tests of the stored membership: the list's two files, and the state
 *		record that names one.
 *
 * If this broke, a crash during a change would cost a node its state, or the
 * node would start with a membership that it has never stored.
 *
 *-------------------------------------------------------------------------
 */
#include "state_file_fixture.h"

#include <sys/resource.h>

#define CLUSTER_ID		UINT64CONST(0x1122334455667788)
#define INCARNATION		UINT64CONST(0xabcdef0123456789)

/* The version whose write was confirmed last, and the last that was tried. */
static uint32 confirmed;
static uint32 tried;
static uint64 generation;

static void
assert_list(const MemberList *list, uint32 version)
{
	assert_int_equal(list->membership.stamp.version, version);
	assert_int_equal(list->membership.cluster_id, CLUSTER_ID);
	assert_int_equal(list->addresses[2].port, MEMBER_PORT + 10 * version + 2);
	assert_string_equal(list->addresses[2].host, "host");
}

static bool
store(StateFile *file, uint32 version, uint64 term)
{
	static MemberList list;
	RaftDurable durable = make_stored_state(++generation, term, CLUSTER_ID, version, &list);

	durable.incarnation = INCARNATION;
	tried = version;
	if (!state_file_write(file, &durable, list.addresses))
		return false;
	confirmed = version;
	return true;
}

/* A member by its setting that has then stored version 1. */
static StateFile *
make_stored(void)
{
	StateFile  *file = make_member();

	generation = 10;
	assert_true(store(file, 1, 7));
	reset_disk();
	return file;
}

/* Returns the version that a new process finds; the postmaster finds the same. */
static uint32
load_version(void)
{
	static MemberList list;
	StateFile  *file;

	crash();
	reset_disk();
	assert_true(state_file_peek(DIRECTORY, NODE_ID, &list));
	assert_string_equal(disk.trace, "");
	file = open_file();
	assert_int_equal(load(file), STATE_VALID);
	assert_int_equal(found.incarnation, INCARNATION);
	assert_list(&list, found.membership.stamp.version);
	assert_memory_equal(&list.membership, &found.membership, sizeof(list.membership));
	assert_memory_equal(list.addresses, state_file_addresses(file), sizeof(list.addresses));
	return found.membership.stamp.version;
}

static void
assert_lost(StateFileStatus status, int node_id)
{
	static MemberList list;

	crash();
	assert_false(state_file_peek(DIRECTORY, node_id, &list));
	assert_int_equal(load_as(open_file(), node_id, NODE_COUNT, FINGERPRINT, true), status);
	assert_int_equal(found.standing, RAFT_AMNESIAC);
	assert_int_equal(found.incarnation, 0);
	assert_false(membership_is_stored(&found.membership));
}

static void
test_list_is_durable_before_its_record(void **state)
{
	StateFile  *file = make_stored();

	state_file_mirror(file);
	reset_disk();
	assert_true(store(file, 2, 7));
	assert_string_equal(disk.trace, "pwrite members.1 96@0, fsync members.1, fsync dir(state), "
						"pwrite state 1152@0, fdatasync state");
	assert_int_equal(load_version(), 2);
}

/* A failover must not need a new file or block. */
static void
test_room_is_reserved_and_kept(void **state)
{
	StateFile  *file = make_stored();
	struct stat reserved;
	struct stat used;

	state_file_mirror(file);
	plan_fault(FAULT_FAIL, 0, ENOSPC, 0);
	assert_int_equal(state_file_reserve(file), ENOSPC);
	assert_int_equal(state_file_reserve(file), 0);
	assert_int_equal(link(DIRECTORY "/members.1", "reserved"), 0);
	assert_int_equal(stat("reserved", &reserved), 0);
	reset_disk();
	assert_int_equal(state_file_reserve(file), 0);
	assert_string_equal(disk.trace, "");

	assert_true(store(file, 2, 7));
	assert_int_equal(stat(DIRECTORY "/members.1", &used), 0);
	assert_int_equal(used.st_ino, reserved.st_ino);
	assert_int_equal(used.st_size, reserved.st_size);
	assert_int_equal(unlink("reserved"), 0);

	/* The older slot still names the other file. */
	assert_int_equal(truncate(DIRECTORY "/members.0", 10), 0);
	reset_disk();
	assert_int_equal(state_file_reserve(file), 0);
	assert_string_equal(disk.trace, "");

	/* A list that is shorter than its file was. */
	assert_int_equal(truncate(DIRECTORY "/members.0", 500), 0);
	assert_true(store(file, 3, 7));
	assert_int_equal(load_version(), 3);
}

static void
test_new_leader_costs_one_write(void **state)
{
	assert_true(store(make_stored(), 1, 9));
	assert_string_equal(disk.trace, "pwrite state 1152@0, fdatasync state");
	assert_int_equal(load_version(), 1);
	assert_int_equal(found.membership.stamp.term, 9);
	assert_int_equal(found.membership.stamp.author, 9 % 3);
	assert_int_equal(found.membership.stamp.changed_term, 1);
}

/* False if the process was killed. */
static bool
store_with_fault(StateFile *file, uint32 version, FaultKind fault, int call, size_t torn_at)
{
	plan_fault(fault, call, EIO, torn_at);
	if (setjmp(disk.crash_point) != 0)
		return false;
	(void) store(file, version, 7);
	return true;
}

/* One change fails at any call, and the next fails or is killed at any call. */
static void
test_faults_never_lose_the_state(void **state)
{
	const int	calls = 8;		/* of a change after a mirror write, and none */

	for (int variant = 0; variant < calls * calls * 8; variant++)
	{
		size_t		torn_at = (variant & 1) != 0 ? 40 : STATE_RECORD_SIZE;
		StateFile  *file;
		uint32		version;

		assert_int_equal(begin_test(NULL), 0);
		file = make_stored();
		disk.lucky_sectors = ~0u;
		assert_true(store_with_fault(file, 2, FAULT_FAIL, variant / 8 % calls, torn_at));
		(void) store_with_fault(file, 3, (variant & 2) != 0 ? FAULT_CRASH : FAULT_FAIL,
								variant / 8 / calls, torn_at);
		if ((variant & 4) != 0)
		{
			disk.lucky_sectors = 0;
			lose_power();
		}
		version = load_version();
		assert_in_range(version, confirmed, tried);
	}
}

/* The core goes back to the setting if the first list cannot be written. */
static void
test_failed_store_is_taken_back(void **state)
{
	StateFile  *file = make_member();
	RaftDurable durable = make_state(12, 7, 2);

	generation = 10;
	disk.lucky_sectors = ~0u;
	plan_fault(FAULT_FAIL, 4, EIO, 0);
	assert_false(store(file, 1, 7));
	assert_true(state_file_write(file, &durable, NULL));
	assert_int_equal(load_afresh(), STATE_VALID);
	assert_state(&found, &durable);
	assert_false(membership_is_stored(&found.membership));
}

static void
test_setting_does_not_matter(void **state)
{
	const int	counts[] = {0, 2, NODE_COUNT};

	(void) make_stored();
	for (size_t i = 0; i < lengthof(counts); i++)
	{
		crash();
		assert_int_equal(load_as(open_file(), NODE_ID, counts[i], FINGERPRINT + i, true), STATE_VALID);
		assert_int_equal(found.standing, RAFT_MEMBER);
		assert_int_equal(found.membership.count, 3);
	}
}

static void
test_missing_or_wrong_list(void **state)
{
	StateFile  *file = make_stored();

	assert_true(store(file, 2, 7));
	assert_int_equal(rename(DIRECTORY "/members.1", "list"), 0);
	assert_lost(STATE_DAMAGED, NODE_ID);
	assert_non_null(strstr(note, "members.1\" does not exist"));
	assert_int_equal(found.term, 7);

	assert_int_equal(link(DIRECTORY "/members.0", DIRECTORY "/members.1"), 0);
	assert_lost(STATE_DAMAGED, NODE_ID);

	assert_int_equal(rename("list", DIRECTORY "/members.1"), 0);
	assert_int_equal(load_version(), 2);
	assert_int_equal(truncate(DIRECTORY "/members.1", 95), 0);
	assert_lost(STATE_DAMAGED, NODE_ID);
}

/* All of this with initial_state = new. */
static void
test_copied_or_deleted_record(void **state)
{
	(void) make_stored();
	assert_lost(STATE_FOREIGN, 3);
	replace_by_copy();
	assert_lost(STATE_COPIED, NODE_ID);
	assert_int_equal(unlink(STATE_PATH), 0);
	assert_lost(STATE_MISSING, NODE_ID);
}

static void
test_copy_keeps_only_the_list(void **state)
{
	StateFile  *file;

	(void) make_stored();
	crash();
	replace_by_copy();
	file = open_file();
	assert_int_equal(load_as(file, NODE_ID, 0, 0, false), STATE_COPIED);
	assert_true(membership_is_stored(&found.membership));
	assert_int_equal(found.standing, RAFT_AMNESIAC);
	assert_int_equal(found.incarnation, 0);

	assert_true(state_file_write(file, &found, NULL));
	assert_int_equal(load_as(file, NODE_ID, 0, 0, false), STATE_VALID);
	assert_true(membership_is_stored(&found.membership));
	assert_int_equal(found.standing, RAFT_AMNESIAC);
}

static void
test_unattached_node_writes_nothing(void **state)
{
	StateFile  *file;

	(void) make_member();
	crash();
	file = open_file();
	assert_int_equal(load_as(file, NODE_ID, 0, 0, true), STATE_FOREIGN);
	assert_amnesiac(11, 7);
	assert_true(state_file_write(file, &found, NULL));
	assert_string_equal(disk.trace, "");

	generation = 11;
	assert_true(store(file, 1, 7));
	assert_int_equal(load_version(), 1);
}

static void
test_list_must_be_a_regular_file(void **state)
{
	(void) make_stored();
	assert_int_equal(rename(DIRECTORY "/members.0", "list"), 0);
	assert_int_equal(symlink("../list", DIRECTORY "/members.0"), 0);
	assert_lost(STATE_DAMAGED, NODE_ID);
	assert_int_equal(rename("list", DIRECTORY "/members.0"), 0);
	assert_int_equal(load_version(), 1);
}

/* A list that cannot be opened now may be intact, so the node must not give up its state. */
static void
test_unreadable_list_is_no_loss(void **state)
{
	struct rlimit usual;
	struct rlimit scarce;
	StateFile  *file;
	int			next_fd;

	(void) make_stored();
	crash();
	file = open_file();

	/* Leave one descriptor, which the state file takes. */
	next_fd = dup(STDERR_FILENO);
	assert_int_equal(close(next_fd), 0);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
	scarce = usual;
	scarce.rlim_cur = next_fd + 1;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &scarce), 0);
	ASSERT_ERROR(load(file), "/members.0\": ");
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
	assert_int_equal(load_version(), 1);
}

#define TEST(function) cmocka_unit_test_setup(function, begin_test)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_list_is_durable_before_its_record),
		TEST(test_room_is_reserved_and_kept),
		TEST(test_new_leader_costs_one_write),
		TEST(test_faults_never_lose_the_state),
		TEST(test_failed_store_is_taken_back),
		TEST(test_setting_does_not_matter),
		TEST(test_missing_or_wrong_list),
		TEST(test_copied_or_deleted_record),
		TEST(test_copy_keeps_only_the_list),
		TEST(test_unattached_node_writes_nothing),
		TEST(test_list_must_be_a_regular_file),
		TEST(test_unreadable_list_is_no_loss),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin_group, end_group);
}
