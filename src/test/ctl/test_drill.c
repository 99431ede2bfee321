/*-------------------------------------------------------------------------
 *
 * test_drill.c
 *		Unit tests of the settings that a node gets when it joins a copy of a cluster.
 *
 * If this broke, a switchover in a drill would write into the archive of production.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/join/inherit.h"
#include "host_fixture.h"

/* The fact "shared" is the shared value of archive_mode. */
char *
ctl_primary_read(const CtlPrimary *primary, const char *name, size_t *length)
{
	return fact("shared", NULL) ? psprintf("archive_mode = '%s'\n", fact("shared", NULL)) : NULL;
}

/* A standby with files of its own joins a primary that has archive_mode, or the setting "name", in its own files. */
static CtlExit
join_drill(Ctl *ctl)
{
	const char *name = fact("name", "archive_mode");
	CtlSetup	setup = {.ctl = ctl,.options = ctl->local,.local = ctl_local_find(ctl->local)};
	CtlPrimary	primary = {.connection = TO_PRIMARY};
	CtlEditor  *editor = ctl_local_editor(setup.local);

	primary.configuration = make_rows(psprintf("kind=setting,name=%s,value=%s", name, fact("value", "off")));
	ctl_inherit_cluster_settings(&setup, &primary, editor);
	printf("<%s>", ctl_editor_get(editor, name, "unset"));
	return CTL_YES;
}

static void
test_node_of_a_drill_keeps_away_from_production(void **state)
{
	static const char *const standby[] = {"configure archive_mode = on", NULL};
	static const Case cases[] = {
		CASE("a standby's own choice stays",
			 "done: <on>"),
		CASE("a backup does not archive if the primary has turned that off",
			 "done: *gets the primary's setting*<off>", "create data/backup_label"),
		CASE("nor does it run subscriptions",
			 "done: *<0>", "create data/backup_label", "name=max_logical_replication_workers", "value=0"),
		CASE("other values of the primary are not forced on a backup",
			 "done: <on>", "create data/backup_label", "value=always"),
		CASE("a standby does not archive if the primary overrides the shared value",
			 "done: *<off>", "shared=on"),
		CASE("nor if it has itself overridden the value that the primary shares",
			 "done: *<off>", "shared=off", "create data/postgresql.auto.conf with text archive_mode = on\n"),
		CASE("a shared value that the primary has too needs no copy",
			 "done: <off>", "shared=off")
	};

	RUN_CASES(join_drill, standby, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_node_of_a_drill_keeps_away_from_production)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
