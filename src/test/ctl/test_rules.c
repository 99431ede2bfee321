/*-------------------------------------------------------------------------
 *
 * test_rules.c
 *		Unit tests of those facts for the rules of "setup" and a recovery that the other tests cannot bring about.
 *
 * If this broke, a command would begin a move that it cannot finish, or a witness would lose its configuration.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "bin/node/join_rules.h"
#include "bin/node/rules.h"

static void
test_directory_is_renamed_only_within_a_writable_parent(void **state)
{
	DirectoryFacts directory = {.has_writable_parent = true};

	assert_true(ctl_rules_may_rename(directory));
	directory.has_writable_parent = false;
	assert_false(ctl_rules_may_rename(directory));
}

static void
test_signal_is_lacking_only_if_there_is_none(void **state)
{
	assert_true(ctl_rules_lacks_signal(false, "in archive recovery"));
	assert_false(ctl_rules_lacks_signal(true, "in archive recovery"));
}

/* A witness has a database of its own. */
static void
test_witness_keeps_its_files(void **state)
{
	JoinFilesFacts facts = {DATA_REPLACED,.is_witness = true,.was_witness = true,.has_node_directory = true};

	assert_true(ctl_join_rules_keeps_files(&facts));
	facts.has_node_directory = false;
	assert_false(ctl_join_rules_keeps_files(&facts));
}

static void
test_unused_server_keeps_its_files(void **state)
{
	const JoinFilesFacts facts = {DATA_UNUSED};

	assert_true(ctl_join_rules_keeps_files(&facts));
}

/* The primary has skipped timeline 2, so it does not matter where that began. */
static void
test_member_may_come_from_a_side_branch(void **state)
{
	JoinNodeFacts facts = {
		.own = {2, "1\t0/800\n"},.of_primary = {3, "1\t0/1000\n"},.owner = "7",.primarys_owner = "7"
	};

	assert_int_equal(ctl_join_rules_former_node(&facts), JOIN_ONLY_AS_STANDBY);
	facts.is_member = true;
	assert_int_equal(ctl_join_rules_former_node(&facts), JOIN_ALLOWED);
}

static void
test_only_a_backup_is_not_the_member_that_runs(void **state)
{
	JoinSelfFacts facts = {
		.has_same_port = true,.has_same_host = true,.has_version = true,.has_secret = true,.is_same_database = true,
		.member_runs = true
	};

	assert_true(ctl_join_rules_is_self(&facts));
	facts.is_plain_backup = true;
	assert_false(ctl_join_rules_is_self(&facts));
}

static void
test_damaged_line_of_a_history_is_skipped(void **state)
{
	const JoinNodeFacts facts = {
		.own = {2, "1\t0/800\n"},.of_primary = {3, "1\t0/1000\n2\tdamaged\n2\t0/2000\n"},.owner = "7",
		.primarys_owner = "7"
	};

	assert_int_equal(ctl_join_rules_former_node(&facts), JOIN_FORMER_CLUSTER);
}

static void
test_history_names_only_reached_ancestors(void **state)
{
	assert_null(ctl_rules_reached_history(""));
	assert_null(ctl_rules_reached_history("1\t0/800\ta\n\n2\t0/801\tb\n"));
	assert_null(ctl_rules_reached_history("1\t0/800\ta\n\n2\tdamaged\n\n3\t0/700\tb\n"));
	assert_string_equal(ctl_rules_reached_history("1\t0/800\ta\n\n2\t0/800\tb\n"), "1\t0/800\tb\n");
	assert_string_equal(ctl_rules_reached_history("1\t0/100\ta\n\n2\t0/800\tb\n\n5\t1/0\tc\n\n7\t0/700\td\n"),
						"1\t0/100\ta\n\n2\t0/700\td\n");

	/* An ancestor's own history is in the archive, and stays as it is. */
	assert_null(ctl_rules_reached_history("1\t0/800\ta\n\n2\t0/100\tb\n\n3\t0/700\tc\n"));
}

/* The primary was recovered to 0/700, although timeline 2 begins only at 0/800. */
static void
test_history_that_conceals_the_fork_is_refused(void **state)
{
	JoinNodeFacts facts = {
		.own = {1, ""},.of_primary = {4, "1\t0/800\n2\t0/700\n3\t0/900\n"},.owner = "7",.primarys_owner = "7",
		.is_member = true
	};

	assert_int_equal(ctl_join_rules_former_node(&facts), JOIN_FORMER_CLUSTER);
	assert_int_equal(ctl_join_rules_fork(&facts.own, &facts.of_primary), 0);
	facts.own.timeline = 3;
	assert_int_equal(ctl_join_rules_fork(&facts.own, &facts.of_primary), 0x900);
	facts.own.text = "1\t0/800\n2\t0/700\n";
	assert_int_equal(ctl_join_rules_former_node(&facts), JOIN_ALLOWED);
	assert_int_equal(ctl_join_rules_fork(&facts.own, &facts.of_primary), 0x900);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_directory_is_renamed_only_within_a_writable_parent),
		cmocka_unit_test(test_signal_is_lacking_only_if_there_is_none),
		cmocka_unit_test(test_witness_keeps_its_files),
		cmocka_unit_test(test_unused_server_keeps_its_files),
		cmocka_unit_test(test_member_may_come_from_a_side_branch),
		cmocka_unit_test(test_only_a_backup_is_not_the_member_that_runs),
		cmocka_unit_test(test_damaged_line_of_a_history_is_skipped),
		cmocka_unit_test(test_history_names_only_reached_ancestors),
		cmocka_unit_test(test_history_that_conceals_the_fork_is_refused),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
