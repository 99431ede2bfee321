/*-------------------------------------------------------------------------
 *
 * test_named_text.c
 *		Names go beside or in place of the IDs of nodes, and nowhere else.
 *
 *-------------------------------------------------------------------------
 */
#define FRONTEND
#include "common/named_text.c"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* Node 2 has no name, and that of node 3 is not valid. */
static const NodeNames names = {{"anna", "bert", "", "a\nb"}};

static void
test_names(void **state)
{
	/*
	 * The text, with names beside the IDs, and with names alone; NULL:
	 * unchanged.
	 */
	static const char *const cases[][3] = {
		{"node 0 hears node 1", "node 0 (anna) hears node 1 (bert)", "anna hears bert"},
		{"Node 1 follows leader 0.", "Node 1 (bert) follows leader 0 (anna).", "bert follows leader anna."},
		{"nodes 0, 2 and 1 more", "nodes 0 (anna), 2 and 1 more", "nodes anna, 2 and 1 more"},
		{"nodes 0 and 1 lead", "nodes 0 (anna) and 1 (bert) lead", "nodes anna and bert lead"},
		{"node 0, 1 s ago", "node 0 (anna), 1 s ago", "anna, 1 s ago"},
		{"node 1 (bert) silent", NULL, "bert silent"},
		{"node 1 is named \"carl\"", NULL, "bert is named \"carl\""},
		{"slot \"node 1\" of node 1", "slot \"node 1\" of node 1 (bert)", "slot \"node 1\" of bert"},
		{"node 2, node 3, node 999, node 99999999999"},
		{"inode 1, node 1.2.3.4, node 1st, node -1, node "},
		{""}
	};

	for (size_t i = 0; i < lengthof(cases); i++)
	{
		for (NameStyle style = NAME_BESIDE_ID; style <= NAME_ALONE; style++)
		{
			char	   *named = named_text(cases[i][0], &names, style);

			assert_string_equal(named, cases[i][1 + style] != NULL ? cases[i][1 + style] : cases[i][0]);
			pfree(named);
		}
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_names)};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests_name("named_text", tests, NULL, NULL);
}
