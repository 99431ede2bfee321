/*-------------------------------------------------------------------------
 *
 * test_control_file.c
 *		Unit test of how the commands read a control file, by PostgreSQL's own pg_controldata.
 *
 * If this broke, "recover" would misjudge whether a backup has passed its target, or "setup" how far a standby is.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <setjmp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "bin/lib/files.h"
#include "bin/server/control_file.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "common/string.h"

/* Returns the directory of PostgreSQL's programs.  Skips the test if only the headers are installed. */
static char *
find_programs(void)
{
	FILE	   *output = popen("\"${PG_CONFIG:-pg_config}\" --bindir", "r");
	char	   *directory = pg_get_line(output, NULL);

	assert_int_equal(pclose(output), 0);
	(void) pg_strip_crlf(directory);
	if (access(psprintf("%s/pg_controldata", directory), X_OK) != 0)
		skip();
	return directory;
}

/* Positions have both halves, and the host's time zone is not UTC. */
static void
test_fields_are_read_as_written(void **state)
{
	ControlFileData file = {
		.system_identifier = PG_UINT64_MAX,.pg_control_version = PG_CONTROL_VERSION,.state = DB_SHUTDOWNED_IN_RECOVERY,
		.checkPoint = UINT64CONST(0xA00200028),.xlog_seg_size = 1 << 20,
		.checkPointCopy = {.redo = UINT64CONST(0xA00100028),.ThisTimeLineID = 11,.time = 1799100000},
		.minRecoveryPoint = UINT64CONST(0xB000000F0),.minRecoveryPointTLI = 12
	};
	CtlLocal	local = {.bin_directory = find_programs()};
	CtlControl	control;

	local.data_directory = mkdtemp(psprintf("%s/control_file.XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp"));
	assert_int_equal(mkdir(psprintf("%s/global", local.data_directory), 0700), 0);
	ctl_file_write(psprintf("%s/global/pg_control", local.data_directory), "");
	update_controlfile(local.data_directory, &file, false);
	setenv("TZ", "JST-9", 1);
	control = ctl_control_read(&local);
	ctl_file_remove(local.data_directory);

	assert_string_equal(control.system_identifier, "18446744073709551615");
	assert_string_equal(control.state, "shut down in recovery");
	assert_string_equal(control.redo_segment, "0000000B0000000A00000001");
	assert_int_equal(control.segment_bytes, file.xlog_seg_size);
	assert_int_equal(control.checkpoint, file.checkPoint);
	assert_int_equal(control.checkpoint_timeline, file.checkPointCopy.ThisTimeLineID);
	assert_int_equal(control.checkpoint_s, file.checkPointCopy.time);
	assert_int_equal(control.min_recovery_point, file.minRecoveryPoint);
	assert_int_equal(control.min_recovery_timeline, file.minRecoveryPointTLI);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_fields_are_read_as_written)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
