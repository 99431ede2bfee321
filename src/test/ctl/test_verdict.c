/*-------------------------------------------------------------------------
 *
 * test_verdict.c
 *		Whether the cluster can do without a node, by the answer of one server.
 *
 * If this broke, "reinit" or "setup" would stop a node that the primary needs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#define REAL_VERDICT
#include "host_fixture.h"

#define VOTER(id, is_self, runs) \
	"node_id=" id ",role=voter,wanted_role=voter,is_self=" is_self ",runs=" runs ",min_copies=1"
#define THIRD_RUNS(runs) \
	"answer member_roles with " VOTER("0", "f", "t") "|" VOTER("1", "t", "t") "|" VOTER("2", "f", runs)

static CtlExit
print_verdict(Ctl *ctl)
{
	puts(ctl_verdict_ask(TO_OWN, RAFT_NO_NODE).is_dispensable ? "dispensable" : "needed");
	return CTL_YES;
}

static void
test_verdict(void **state)
{
	static const char *const nothing[] = {NULL};
	static const Case cases[] = {
		CASE("one of three running voters is dispensable",
			 "done: dispensable", THIRD_RUNS("t")),
		CASE("one of two running voters is needed",
			 "done: needed", THIRD_RUNS("f")),
		CASE("a failed query gives no verdict",
			 "refused: *could not find out", "answer member_roles with an error"),
		CASE("without the views, a node is dispensable",
			 "done: dispensable", "answer member_roles with an error", NO_SUCH_VIEW),
		CASE("with views that lack a column, a node is dispensable",
			 "done: dispensable", "answer member_roles with an error", "sqlstate=42703")
	};

	RUN_CASES(print_verdict, nothing, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_verdict)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
