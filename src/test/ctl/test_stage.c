/*-------------------------------------------------------------------------
 *
 * test_stage.c
 *		Unit tests of a host's stage, and of the step that a creation and a recovery take in each stage.
 *
 * If this broke, a command could make a new cluster on a member's host, or start a node that is only half made.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/node/host_rules.h"
#include "titled_rows.h"

#define DATABASE	.has_files = true,.has_database = true
#define NODE		DATABASE,.is_configured = true,.has_secret = true,.has_join_file = true

/* A refusal begins with "no:". */
static const char *const steps[] = {
	[DO_INITDB] = "initdb",[DO_CONVERT] = "convert",[DO_RESUME] = "resume",[DO_FORCE] = "force",
	[DO_UPDATE] = "update",
	[REFUSE_FILES] = "no:files",[REFUSE_NO_DATA] = "no:data",[REFUSE_CLONE] = "no:clone",[REFUSE_MEMBER] = "no:member"
};

static void
test_each_command_in_each_stage(void **state)
{
	static const struct
	{
		const char *title;
		const char *creation;
		const char *recovery;
		bool		can_start;
	}			rows[HOST_STAGE_COUNT] = {
		[HOST_EMPTY] = {"an empty host", "initdb", "no:data"},
		[HOST_LOST] = {"a member's host without data", "no:member", "no:data"},
		[HOST_FOREIGN] = {"files that are no database", "no:files", "no:files"},
		[HOST_PLAIN] = {"a plain database", "convert", "convert"},
		[HOST_FORMER] = {"a plain database on a member's host", "no:member", "convert"},
		[HOST_INITIALIZED] = {"the new database of a creation", "resume", "resume"},
		[HOST_CONFIGURED] = {"a node's settings without the secret", "update", "force"},
		[HOST_CLONED] = {"an unfinished clone", "no:clone", "no:clone"},
		[HOST_JOINING] = {"an unfinished join", "update", "force"},
		[HOST_PREPARING] = {"half a first node", "resume", "resume"},
		[HOST_CREATING] = {"a first node without its cluster", "resume", "resume", true},
		[HOST_RECOVERED] = {"an unfinished recovery with its cluster", "update", "force", true},
		[HOST_MEMBER] = {"a whole member", "update", "force", true}
	};

	for (HostStage stage = 0; BEGIN_ROW(rows, stage); stage++)
	{
		assert_string_equal(steps[ctl_host_rules_creation(stage)], rows[stage].creation);
		assert_string_equal(steps[ctl_host_rules_recovery(stage)], rows[stage].recovery);
		assert_int_equal(HOST_CAN_START(stage), rows[stage].can_start);
	}
}

static void
test_stage_follows_from_the_markers(void **state)
{
	static const struct
	{
		const char *title;
		HostStage	stage;
		HostFacts	facts;
	}			rows[] = {
		{"a host without any sign is empty", HOST_EMPTY, {0}},
		{"an unfinished creation shows no cluster", HOST_EMPTY, {.has_join_file = true,.is_creating = true}},
		{"a member list does", HOST_LOST, {.has_member_list = true,.is_creating = true}},
		{"so does a join file", HOST_LOST, {.has_join_file = true}},
		{"so does a configuration", HOST_LOST, {.is_configured = true}},
		{"other files outweigh such signs", HOST_FOREIGN, {.has_files = true,.is_configured = true}},
		{"a user's database is plain", HOST_PLAIN, {DATABASE}},
		{"so is a standby", HOST_PLAIN, {DATABASE,.is_standby = true}},
		{"a join file shows a former member", HOST_FORMER, {DATABASE,.has_join_file = true}},
		{"a database from initdb is no user's", HOST_INITIALIZED, {DATABASE,.is_fresh = true}},
		{"nor is it a member's data", HOST_LOST, {DATABASE,.is_fresh = true,.has_member_list = true}},
		{"a new standby is a clone", HOST_CLONED, {DATABASE,.is_fresh = true,.is_standby = true}},
		{"so is new data with a node's settings", HOST_CLONED, {NODE,.is_fresh = true}},
		{"unless a creation has made it", HOST_CREATING, {NODE,.is_fresh = true,.is_creating = true}},
		{"a node needs its secret", HOST_CONFIGURED, {DATABASE,.is_configured = true}},
		{"so does the first node", HOST_PREPARING, {DATABASE,.is_configured = true,.is_creating = true}},
		{"a join may be unfinished", HOST_JOINING, {NODE,.is_joining = true}},
		{"it may be so beside a creation", HOST_PREPARING, {NODE,.is_joining = true,.is_creating = true}},
		{"a recovery may have made its cluster", HOST_RECOVERED, {NODE,.is_creating = true,.is_recovered = true}},
		{"a node with all its files is a member", HOST_MEMBER, {NODE}},
		{"it need not have been started yet", HOST_MEMBER, {NODE,.is_unstarted = true}}
	};

	for (int i = 0; BEGIN_ROW(rows, i); i++)
		assert_int_equal(ctl_host_rules_stage(&rows[i].facts), rows[i].stage);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_each_command_in_each_stage),
		TABLE_TEST(test_stage_follows_from_the_markers),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
