/*-------------------------------------------------------------------------
 *
 * test_own_files.c
 *		Unit tests of the table of pg_leader's own files.  They have to be run at the top of the tree.
 *
 * If this broke, a command could remove a file that is the user's, or that the manual says it keeps.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/own_files.h"
#include "common/server_files.h"

static void
test_only_own_names_match(void **state)
{
	assert_non_null(own_files_find(IN_DATA_DIRECTORY, TIMELINE_FILE ".tmp"));
	assert_non_null(own_files_find(IN_STATE_DIRECTORY, "state.new"));
	assert_non_null(own_files_find(IN_STATE_DIRECTORY, "members.1"));
	assert_null(own_files_find(IN_STATE_DIRECTORY, "state.bak"));
	assert_null(own_files_find(IN_STATE_DIRECTORY, "stat"));
	assert_null(own_files_find(IN_DATA_DIRECTORY, "state"));
	assert_null(own_files_find(IN_DATA_DIRECTORY, "pg_wal/pgsql_tmp.left.archive"));
}

/* A pattern would otherwise give its fates to a file that has others. */
static void
test_no_file_has_two_rows(void **state)
{
	for (const OwnFile *one = own_files; one->path != NULL; one++)
	{
		for (const OwnFile *other = own_files; other->path != NULL; other++)
		{
			if (one != other && one->place == other->place && own_files_match(one, other->path))
				fail_msg("\"%s\" includes \"%s\"", one->path, other->path);
		}
	}
}

/* Returns the rest of the manual's row from a file's name on, in the table for its place; or NULL. */
static const char *
find_in_manual(const OwnFile *file)
{
	static const char *const heads[] = {"| In the data", "| In the state", "| In the node"};
	static char line[1024];
	char		quoted[MAXPGPATH];
	FILE	   *page = fopen("docs/reference/files.md", "r");
	bool		is_in_table = false;
	const char *found = NULL;

	assert_non_null(page);
	snprintf(quoted, sizeof(quoted), "`%s`", file->path);
	while (found == NULL && fgets(line, sizeof(line), page) != NULL)
	{
		is_in_table = line[0] == '|' && (is_in_table || strstr(line, heads[file->place]) != NULL);
		found = is_in_table ? strstr(line, quoted) : NULL;
	}
	fclose(page);
	return found;
}

static void
test_manual_has_each_file_with_its_fate(void **state)
{
	for (const OwnFile *file = own_files; file->path != NULL; file++)
	{
		const char *row = find_in_manual(file);

		if (row == NULL || (strstr(row, "| removes |") != NULL) != ((file->fates & LEAVE_REMOVES) != 0))
			fail_msg("the manual lacks \"%s\", or gives it another fate", file->path);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_own_names_match),
		cmocka_unit_test(test_no_file_has_two_rows),
		cmocka_unit_test(test_manual_has_each_file_with_its_fate),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
