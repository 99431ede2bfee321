/*-------------------------------------------------------------------------
 *
 * test_data_facts.c
 *		Unit tests of the facts by which a node judges its data: marker files, standby.signal and the membership.
 *
 * If this broke, a node would accept data that its cluster has not written, or refuse its own.  test_data_check.c
 * and test_origin.c have the decisions, with stand-ins for these facts.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/server_files.h"
#include "error_fixture.h"
#include "failover/data/data_owner.h"
#include "failover/guard/standby_signal.h"
#include "files_fixture.h"
#include "process/marker_file.h"
#include "shared/members.h"
#include "shared_fixture.h"

#define CLUSTER		7
#define DATABASE	42

static const RaftView member = {
	.standing = RAFT_MEMBER,.node_role = RAFT_NODE_VOTER,.cluster_id = CLUSTER,.stamp.version = 1
};
static uint64 system_identifier;

uint64
GetSystemIdentifier(void)
{
	return system_identifier;
}

static int
set_up(void **state)
{
	files_begin();
	shared_fixture_begin();
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	shared_fixture_end();
	return 0;
}

static void
test_markers_name_cluster_and_database(void **state)
{
	RaftView	forced = member;

	guc_state_directory = "global";
	system_identifier = DATABASE;
	assert_int_equal(data_owner_judge(&member), OWNER_UNDISPUTED);
	marker_file_write("global/" STATE_DATABASE_NAME, CLUSTER, " " CppAsString2(DATABASE));
	marker_file_write(OWNER_FILE, CLUSTER, "");
	assert_int_equal(data_owner_judge(&member), OWNER_UNDISPUTED);
	marker_file_write(OWNER_FILE, CLUSTER - 1, "");
	assert_int_equal(data_owner_judge(&member), OWNER_OTHER_CLUSTER);

	/* Neither marker is of a cluster that has just been forced. */
	forced.cluster_id++;
	assert_int_equal(data_owner_judge(&forced), OWNER_UNDISPUTED);

	/* A backup may be older than the cluster, but not of another database. */
	files_write("copy", files_read(OWNER_FILE));
	assert_int_equal(rename("copy", OWNER_FILE), 0);
	assert_int_equal(data_owner_judge(&member), OWNER_UNDISPUTED);
	system_identifier++;
	assert_int_equal(data_owner_judge(&member), OWNER_OTHER_DATABASE);
}

static const char *
take_signal_file(void)
{
	const char *found = psprintf("%s%s", standby_signal_is_set() ? "standby" : "",
								 standby_signal_is_guard() ? "guard" : "");

	(void) unlink(STANDBY_SIGNAL_FILE);
	return found;
}

static void
test_guard_is_told_from_a_signal_file(void **state)
{
	assert_string_equal(take_signal_file(), "");
	files_write(STANDBY_SIGNAL_FILE, "");
	assert_string_equal(take_signal_file(), "standby");
	files_write(STANDBY_SIGNAL_FILE, "# The administrator has written this.\n");
	assert_string_equal(take_signal_file(), "standby");
	files_write(STANDBY_SIGNAL_FILE, GUARD_SENTINEL);
	assert_string_equal(take_signal_file(), "guard");
	assert_int_equal(symlink("/dev/null", STANDBY_SIGNAL_FILE), 0);
	assert_string_equal(take_signal_file(), "guard");
	assert_int_equal(mknod(STANDBY_SIGNAL_FILE, S_IFSOCK | S_IRUSR, 0), 0);
	assert_string_equal(take_signal_file(), "guard");
}

/* The only member accepts any data.  The ticker publishes its view and the members at different moments. */
static void
test_node_is_alone_only_by_the_members_of_its_view(void **state)
{
	MemberList	list = {.membership = {.cluster_id = CLUSTER,.stamp = member.stamp,.count = 2}};
	RaftView	later = member;
	RaftView	forced = member;

	later.stamp.version++;
	forced.cluster_id++;
	list.membership.members[SELF].role = RAFT_NODE_VOTER;
	members_publish(&list);
	assert_true(members_are_of_view(&member));
	assert_true(members_is_alone(&member));
	assert_false(members_are_of_view(&later));
	assert_false(members_is_alone(&later));
	assert_false(members_are_of_view(&forced));
	assert_false(members_is_alone(&forced));

	list.membership.members[1].role = RAFT_NODE_REPLICA;
	members_publish(&list);
	assert_false(members_is_alone(&member));
}

/* The ticker ends its write during that many pauses of the reader, or never if this is 0. */
static int	pauses_left;

void
pg_usleep(long microsec)
{
	if (--pauses_left == 0)
		change_end(&shared_state->members.changes);
}

static void
test_reader_can_await_a_list_that_is_being_written(void **state)
{
	MemberList	list = {.membership = {.stamp = member.stamp,.count = 1}};

	members_publish(&list);
	change_begin(&shared_state->members.changes);
	shared_state->members.list.membership.count = 3;
	assert_false(members_await_current());
	assert_int_equal(members_count(), 1);

	pauses_left = 2;
	assert_true(members_await_current());
	assert_int_equal(members_count(), 3);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_markers_name_cluster_and_database, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_guard_is_told_from_a_signal_file, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_node_is_alone_only_by_the_members_of_its_view, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_reader_can_await_a_list_that_is_being_written, set_up, tear_down)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
