/*-------------------------------------------------------------------------
 *
 * test_rules.c
 *		Unit tests of those facts for the rules of "join" and a recovery that the other tests cannot bring about.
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

#include "bin/setup/join_rules.h"
#include "bin/setup/rules.h"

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

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_directory_is_renamed_only_within_a_writable_parent),
		cmocka_unit_test(test_signal_is_lacking_only_if_there_is_none),
		cmocka_unit_test(test_witness_keeps_its_files),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
