/*-------------------------------------------------------------------------
 *
 * test_layouts.c
 *		Runs the table of layouts against "pg_leaderctl setup", "reinit" and "upgrade".
 *
 * If this broke, a command would delete a file that is not the database's, or begin a clone that cannot fit.  The
 * WAL and the tablespaces lie outside the data directory here.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "access/xlog_internal.h"
#include "bin/upgrade/upgrade.h"
#include "cluster_fixture.h"
#include "test/server/layout_fixture.h"

#define NEW_SPACE	"PG_99_1"

#define SIZE(oid, bytes) "oid=" #oid ",bytes=" CppAsString2(bytes) ",segment=" CppAsString2(SEGMENT_BYTES)

static const char *const server[] = {
	A_NODE, NODE(1, IS_DOWN), "remove data/pg_wal", "create wal/000000010000000000000001 with text old",
	"create wal/archive_status/", "link data/pg_wal to wal", "create " IN_SPACE "/5/2619 with text old",
	"link data/pg_tblspc/9 to " SPACE, "Bytes per WAL segment=1", "answer tablespaces with oid=9,path=$HOST/far9",
	"answer outer_tablespaces with oid=9,path=$HOST/far9", NULL
};

/* Returns where the host has a path of the table. */
static const char *
place_of(const char *path)
{
	if (after(path, XLOGDIR))
		return psprintf("wal%s", after(path, XLOGDIR));
	return after(path, SPACE) || after(path, "second") ? path : psprintf("data/%s", path);
}

/* Makes a server with that layout.  Returns the path of a foreign file. */
static const char *
make_layout(const Layout *layout)
{
	const char *path = place_of(layout->path);
	const char *kept = "data/notes";

	present_layout = layout;
	host_begin(server);
	if (layout->thing == A_FILE)
		kept = path;
	if (layout->thing == A_MOUNT)
	{
		take_step(psprintf("mount %s", path));
		if (layout->refused_by[0] != '\0')
			kept = psprintf("%s/1259", path);
	}
	if (layout->thing == A_LINK)
	{
		take_step(psprintf("link %s to elsewhere", path));
		kept = "elsewhere/1259";
	}
	if (layout->thing == AN_UNLOGGED_TABLE)
	{
		take_step(psprintf("create %s with text old", path));
		take_step(psprintf("create %s_init with text old", path));
	}
	if (has_second_tablespace(layout))
	{
		take_step(psprintf("create %s/" TABLESPACE_VERSION_DIRECTORY "/5/7 with text old", path));
		take_step(psprintf("link data/pg_tblspc/7 to %s", path));
		take_step("answer tablespaces with oid=9,path=$HOST/far9|oid=7,path=$HOST/far7");
		take_step("answer outer_tablespaces with oid=9,path=$HOST/far9|oid=7,path=$HOST/far7");
	}
	take_step("answer tablespace_path(7) with path=$HOST/far7");
	take_step("answer tablespace_path(9) with path=$HOST/far9");
	take_step("answer clone_sizes with " SIZE(0, DATA_BYTES) "|" SIZE(9, SPACE_BYTES) "|" SIZE(7, SECOND_BYTES));
	take_step(psprintf("create %s with text foreign", kept));
	return kept;
}

static void
test_join(void **state)
{
	for (const Layout *layout = layouts; layout < layouts + lengthof(layouts); layout++)
	{
		const char *kept = make_layout(layout);

		/* A directory that each start empties goes with the old data. */
		take_step(psprintf("expect file %s with text foreign",
						   after(kept, "data/pg_notify") ? "data.old.*/pg_notify/notes" : kept));
		take_step("--replace-data");
		if (!is_refused_by(layout, "join"))
		{
			take_step("expect file data/base/1/1259 with text new");
			take_step("expect file data/pg_tblspc/9/" TABLESPACE_VERSION_DIRECTORY "/5/2619 with text new");
			take_step("expect file data.old.*/pg_tblspc/9/" TABLESPACE_VERSION_DIRECTORY "/5/2619 with text old");
			take_step("expect file data.old.*/pg_wal/000000010000000000000001 with text old");
		}
		host_check(layout->path, host_run(ctl_commands_join),
				   !is_refused_by(layout, "join") ? "done: " :
				   layout->thing == A_FULL_VOLUME ? "refused: *no room" :
				   strstr(kept, "/PG_14_") ? "refused: *several versions" : "refused: *cannot replace the data");
	}
}

static void
test_refusals_of_join(void **state)
{
	static const Case cases[] = {
		CASE("one refusal names all obstacles",
			 "refused: *\"*/base/one\" is not*Also, \"*/pg_xact/two\" is not*Also, \"*/dumps\" is a mount point",
			 "--replace-data", "create data/base/one", "create data/pg_xact/two", "mount data/dumps")
	};

	present_layout = NULL;
	RUN_CASES(ctl_commands_join, server, NULL, cases);
	for (int count = 29; count <= 30; count++)
	{
		(void) make_layout(&layouts[0]);
		take_step("--replace-data");
		for (int i = 0; i < count; i++)
			take_step(psprintf("create data/base/dump%d", i));
		host_check("many files", strstr(host_run(ctl_commands_join), "There may be more") ? "cut" : "whole",
				   count == 30 ? "cut" : "whole");
	}
}

static void
test_join_has_to_move_a_tablespace(void **state)
{
	const char *outcome;

	/* Root can write anywhere. */
	if (geteuid() == 0)
		skip();
	(void) make_layout(&layouts[0]);
	take_step("--replace-data");
	assert_int_equal(chmod(on_host(IN_SPACE), S_IRUSR | S_IXUSR), 0);
	outcome = host_run(ctl_commands_join);
	assert_int_equal(chmod(on_host(IN_SPACE), S_IRWXU), 0);
	host_check("read-only", outcome, "refused: *cannot write to directory");

	(void) make_layout(&layouts[0]);
	take_step("--replace-data");
	assert_int_equal(chmod(on_host(IN_SPACE), S_IRUSR), 0);
	outcome = host_run(ctl_commands_join);
	assert_int_equal(chmod(on_host(IN_SPACE), S_IRWXU), 0);
	host_check("closed", outcome, "refused: *cannot be read");
}

/* A failed clone is removed, and the old data is put back. */
static void
test_failed_join(void **state)
{
	for (const Layout *layout = layouts; layout < layouts + lengthof(layouts); layout++)
	{
		if (is_refused_by(layout, "join"))
			continue;
		(void) make_layout(layout);
		take_step("--replace-data");
		take_step("clone fails");
		host_check(layout->path, host_run(ctl_commands_join), "refused: *could not clone");
	}
}

/* The command only checks the layout and the room.  The rest is the server's work. */
static void
test_reinit(void **state)
{
	for (const Layout *layout = layouts; layout < layouts + lengthof(layouts); layout++)
	{
		(void) make_layout(layout);
		take_step("--dry-run");
		host_check(layout->path, host_run(ctl_commands_reinit),
				   !is_refused_by(layout, "clone") ? "done: " :
				   layout->thing == A_FULL_VOLUME ? "refused: *no room" :
				   "refused: *cannot replace the data");
		if (!has_second_tablespace(layout))
			continue;

		(void) make_layout(layout);
		take_step("--dry-run");
		take_step("configure pg_leader.clone_check_room = off");
		host_check(layout->path, host_run(ctl_commands_reinit), "done: ");
	}
}

char *
ctl_upgrade_conninfo(const Upgrade *upgrade, const UpgradeMember *member)
{
	return pg_strdup("");
}

/* Exchanges the database for an empty one of a later version, and removes the old one, or goes back. */
static CtlExit
upgrade_files(Ctl *ctl)
{
	UpgradeMember member = {.connection = TO_PRIMARY,.version = NEW_VERSION,.is_primary = true};
	Upgrade		upgrade = {
		.ctl = ctl,.local = ctl_local_find(ctl->local),.self = &member,.record = ctl_upgrade_record_parse(NULL)
	};

	upgrade.record.phase = UPGRADE_PREPARING;
	upgrade.record.old_version = PG_MAJORVERSION_NUM;
	upgrade.record.old_space = TABLESPACE_VERSION_DIRECTORY;
	upgrade.record.new_space = NEW_SPACE;
	if (!holds("unverified"))
		ctl_upgrade_verify_layout(&upgrade);
	if (holds("clone fails"))
		ctl_upgrade_clone(&upgrade, &member);
	take_step(psprintf("create %s with text new", ctl_upgrade_new_file(&upgrade, "global/1262")));
	take_step(psprintf("create %s with text new", ctl_upgrade_new_file(&upgrade, "base/1/1259")));
	take_step(psprintf("create %s with text new", ctl_upgrade_new_file(&upgrade, "pg_wal/000000030000000000000009")));
	ctl_upgrade_tree_make(ctl_upgrade_new_file(&upgrade, "pg_stat"));
	ctl_file_rename(on_host("data/global"), ctl_upgrade_path(&upgrade, WORK_SEALED));
	ctl_upgrade_record(&upgrade, UPGRADE_LEAVING);
	ctl_upgrade_exchange(&upgrade);
	if (holds("--undo"))
		ctl_upgrade_exchange_back(&upgrade);
	else
		ctl_upgrade_record(&upgrade, UPGRADE_FINAL);
	ctl_upgrade_unseal(&upgrade);
	(void) (holds("--undo") ? ctl_upgrade_remove_new(&upgrade) : ctl_upgrade_remove_old(&upgrade));
	return CTL_YES;
}

static void
test_upgrade(void **state)
{
	for (const Layout *layout = layouts; layout < layouts + lengthof(layouts); layout++)
	{
		const char *expected = "done: ";

		take_step(psprintf("expect file %s with text foreign", make_layout(layout)));
		if (layout->thing == A_FULL_VOLUME || layout->thing == A_TIGHT_VOLUME)
		{
			take_step("clone fails");
			expected = is_refused_by(layout, "upgrade") ? "refused: *no room" : "failed: *<clone";
		}
		else if (is_refused_by(layout, "upgrade"))
			expected = "refused: *cannot upgrade";
		else
		{
			take_step("expect file data/base/1/1259 with text new");
			take_step("expect no file " IN_SPACE);
			take_step("expect no file wal/000000010000000000000001");
			take_step("expect no file data/" UPGRADE_DIRECTORY "/" WORK_OLD);
		}
		host_check(layout->path, host_run(upgrade_files), expected);
	}
}

static int
is_foreign_file(const char *path, const struct stat *found, int type, struct FTW *place)
{
	return type == FTW_F && strcmp(ctl_file_read(path, NULL), "foreign") == 0;
}

/* The layout has come about after the check.  The file may be moved then, but is not lost. */
static void
test_upgrade_without_its_check(void **state)
{
	for (int i = 0; i < 2 * lengthof(layouts); i++)
	{
		const Layout *layout = &layouts[i / 2];
		const char *kept = make_layout(layout);
		const char *outcome;

		take_step("unverified");
		if (i % 2 == 1)
		{
			take_step("--undo");
			take_step(psprintf("expect file %s with text foreign", kept));
			take_step("expect file data/pg_tblspc/9/" TABLESPACE_VERSION_DIRECTORY "/5/2619 with text old");
		}
		outcome = host_run(upgrade_files);
		host_check(layout->path, nftw(host, is_foreign_file, 16, FTW_PHYS) == 1 ? outcome : "lost", "done: ");
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_join),
		TEST(test_refusals_of_join),
		TEST(test_join_has_to_move_a_tablespace),
		TEST(test_failed_join),
		TEST(test_reinit),
		TEST(test_upgrade),
		TEST(test_upgrade_without_its_check),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
