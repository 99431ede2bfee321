/*-------------------------------------------------------------------------
 *
 * test_database_names.c
 *		Unit tests of which names belong to a database.
 *
 * If this broke, a clone or an upgrade would delete a user's file, or would leave a file of the old database in
 * the new one.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/database_names.h"
#include "common/server_files.h"

#define SEGMENT		"00000002000000A1000000FF"
#define SPACE		"pg_tblspc/16385/PG_15_202209061"

/* Returns what a path in a data directory is. */
static DatabasePart
classify(const char *path)
{
	char		copy[MAXPGPATH];
	char	   *rest = copy;
	DatabasePart part = PART_DATA_DIRECTORY;

	strlcpy(copy, path, sizeof(copy));
	while (rest != NULL)
		part = database_names_classify(part, strsep(&rest, "/"));
	return part;
}

static void
test_own_files(void **state)
{
	static const char *const paths[] = {
		"base/5/1259", "base/5/16400.12", "base/5/16400_fsm", "base/5/16400_vm.1", "base/5/16400_init",
		"base/5/t3_16400", "base/5/t3_16400_fsm", "base/5/PG_VERSION", "base/5/pg_filenode.map.tmp",
		"base/5/pg_internal.init", "base/5/pg_internal.init.4711", "base/pgsql_tmp/pgsql_tmp4711.0",
		"base/pgsql_tmp/pgsql_tmp4711.0.fileset/i1of8.p0.0", "base/pg_leader.probe", "global/1262_vm",
		"global/pg_control", "global/pg_control.new", "global/pg_filenode.map", "global/config_exec_params",
		SPACE "/5/16400", SPACE "/pgsql_tmp/pgsql_tmp1.0", "pg_tblspc/16385.new",
		"pg_tblspc/16385/PG_9.6_201608131", "pg_tblspc/16385/pg_leader.copy/anything",
		"pg_xact/0A1F", "pg_subtrans/1000A", "pg_serial/0000", "pg_commit_ts/0000", "pg_twophase/000002E1",
		"pg_twophase/00000001000002E1", "pg_multixact/offsets/0000", "pg_multixact/members/000000000000001",
		"pg_logical/replorigin_checkpoint", "pg_logical/replorigin_checkpoint.tmp",
		"pg_logical/snapshots/0-1A2B3C8.snap", "pg_logical/snapshots/0-1A2B3C8.snap.4711.tmp",
		"pg_logical/mappings/map-5-4eb-0_1A2B3C8-2e1-2e2", SLOT_LIST_FILE, PRIMARY_CHANGES_FILE ".tmp",
		WRITE_PAUSES_FILE, WRITE_PAUSES_FILE ".tmp",
		SERVER_LIST_FILE, RECOVERY_FILE, "pg_replslot/app_1/state", "pg_replslot/app_1.tmp/state.tmp",
		"pg_replslot/app_1/xid-737-lsn-0-1000000.spill", "pg_replslot/app_1/" SLOT_LABEL_FILE,
		"pg_snapshots/00000003-0000001B-1", "pg_snapshots/00000003-0000001B-1.tmp", "pg_stat/pgstat.stat",
		"pg_stat/pgstat.tmp", "pg_stat/pg_stat_statements.stat.tmp", "pg_wal/" SEGMENT,
		"pg_wal/" SEGMENT ".partial", "pg_wal/" SEGMENT ".00000028.backup", "pg_wal/0000000A.history",
		"pg_wal/0000000A.history.tmp", "pg_wal/walg_data/walg_archive_status/" SEGMENT,
		"pg_wal/.wal-g/prefetch/running/" SEGMENT, "pg_wal/" SEGMENT ".pgbackrest.tmp", "base/5/1259.pgbackrest.tmp",
		"pg_wal/xlogtemp.4711", "pg_wal/RECOVERYXLOG", "pg_wal/RECOVERYHISTORY", "pg_wal/pg_leader.found_held",
		"pg_wal/pgsql_tmp.pg_leader_spare", "pg_wal/" HELD_DIRECTORY_NAME "/" SEGMENT,
		"pg_wal/archive_status/" SEGMENT ".ready", "pg_wal/archive_status/" SEGMENT ".partial.done",
		"pg_wal/archive_status/0000000A.history.done", "pg_wal/summaries/temp.summary",
		"pg_wal/summaries/0000000100000000010000280000000001A2B3C8.summary",
		"PG_VERSION", "postmaster.pid", "backup_label.old", "backup_manifest", "standby.signal", "recovery.signal",
		PROMOTION_FILE, "pg_leader", "pg_leader.conf", EMPTIED_DIRECTORIES
	};

	for (int i = 0; i < lengthof(paths); i++)
	{
		if (classify(paths[i]) == PART_FOREIGN)
			fail_msg("\"%s\" counts as foreign", paths[i]);
	}
}

static void
test_foreign_files(void **state)
{
	static const char *const paths[] = {
		"base/dump.sql", "base/5.old", "base/lost+found", "base/5/1259.bak", "base/5/1259_old", "base/5/2024-01-01",
		"base/5/t3", "base/5/t_1259", "base/5/1259.", "base/5/1259_vm_vm", "base/5/_vm", "base/5/1259.1.2",
		"base/5/1259/1259", "base/5/core", "base/pgsql_tmp/lost+found", "base/PG_15_202209061", "global/PG_VERSION",
		"global/pg_control.bak", "pg_tblspc/notes", "pg_tblspc/16385/PG_BACKUP", "pg_tblspc/16385/PG_15_old",
		SPACE ".old", SPACE "/notes", "pg_xact/0000.bak", "pg_xact/BAK", "pg_xact/face", "pg_multixact/0000",
		"pg_xact/pg_leader_slots", "pg_xact/pg_leader.found", "pg_logical/pg_leader_slots.bak",
		"pg_logical/notes", "pg_logical/snapshots/old.snap", "pg_replslot/Notes", "pg_replslot/app_1/state.bak",
		"pg_snapshots/notes", "pg_stat/notes", "pg_wal/lost+found", "pg_wal/" SEGMENT ".gz", "pg_wal/" SEGMENT "0",
		"pg_wal/walg_data.bak", "base/walg_data", "pg_wal/pgbackrest",
		"pg_wal/000_backup", "pg_wal/archive_status.bak", "pg_wal/summaries_2024", "pg_wal/RECOVERY.txt",
		"pg_wal/pg_leader.dump", "pg_wal/PG_15_202209061", "pg_wal/archive_status/" SEGMENT,
		"pg_wal/archive/" SEGMENT, "postgresql.conf", "log", "backup_scripts", "recovery.md", "pg_leader_notes",
		"base/pgsql_tmp_keep", "base/pgsql_tmp/pgsql_tmp_keep", "pgsql_tmp_keep", "backup_label.saved",
		"backup_manifests"
	};

	for (int i = 0; i < lengthof(paths); i++)
	{
		if (classify(paths[i]) != PART_FOREIGN)
			fail_msg("\"%s\" counts as the database's", paths[i]);
	}
}

/* The walk would otherwise take all that is in such a directory for foreign. */
static void
test_replaced_entries_are_parts_of_the_database(void **state)
{
	for (const char *const *name = database_names_of_clone(); *name != NULL; name++)
	{
		assert_int_not_equal(classify(*name), PART_FOREIGN);
		assert_int_not_equal(classify(*name), PART_OF_SERVER);
	}
	assert_int_equal(classify(ARCHIVED_FILE), PART_OF_SERVER);
	assert_int_equal(classify("base/" TIMELINE_FILE), PART_FOREIGN);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_own_files),
		cmocka_unit_test(test_foreign_files),
		cmocka_unit_test(test_replaced_entries_are_parts_of_the_database),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
