/*-------------------------------------------------------------------------
 *
 * test_restore_command.c
 *		Unit tests of how "pg_leaderctl recover" asks the archive, with real commands and files.
 *
 * If this broke, a new cluster would lack archived commits, and nothing would say so.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/wait.h>

#include "bin/lib/program.h"
#include "bin/node/restore_command.h"
#include "cluster_fixture.h"
#include "common/shared_config.h"

#define COMMAND(text)			"configure restore_command = '" text "'"
#define SEGMENT(timeline, n)	"create archive/0000000" #timeline "000000000000000" #n
#define HISTORY(timeline, text)	"create archive/0000000" #timeline ".history with text " text
#define NO_ANSWER				"refused: *could not ask the archive"

static const char *const node[] = {
	A_STANDBY, "create data/pg_wal/", "create archive/", "Bytes per WAL segment=1048576", NULL
};
static const char *const archiving[] = {COMMAND("cp $HOST/archive/%f %p"), NULL};

/* The clock of the fixture is too fast for a real program, so time passes only if the fact "hangs" holds. */
bool
ctl_program_watch(const char *const *arguments, int64 interval_us, bool (*goes_on) (void *), void *argument)
{
	while (holds("hangs") && goes_on(argument))
		ctl_clock_pause(interval_us);
	return !holds("hangs") && ctl_program_run(arguments, 0, NULL);
}

/* The WAL ends in segment 3 of timeline 2. */
static CtlExit
compare(Ctl *ctl)
{
	const CtlSetup *setup = ctl_setup_begin(ctl, COMMAND_FORCE);

	if (holds("plain standby"))
		ctl_restore_command_check_timeline(setup, 2, 0x300100);
	puts(ctl_restore_command_has_more(setup, 2, 0x300100) ? "more" : "nothing");
	return CTL_YES;
}

static void
test_archive_may_have_more(void **state)
{
	static const Case cases[] = {
		CASE("the segment in which the WAL ends has more", "done: more", SEGMENT(2, 3)),
		CASE("an earlier one has not", "done: nothing", SEGMENT(2, 2)),
		CASE("a later timeline has more", "done: more", HISTORY(3, "1 0/10\n2 0/300100"), SEGMENT(3, 3)),
		CASE("its history alone is no WAL", "done: nothing", HISTORY(3, "2 0/300100")),
		CASE("a skipped timeline hides no later one",
			 "done: more", HISTORY(3, "# skipped"), HISTORY(4, "2 0/300200"), SEGMENT(4, 3)),
		CASE("a timeline on the way to the newest counts",
			 "done: more", HISTORY(3, "2 0/300200"), HISTORY(4, "2 0/300200\n3 0/400200"), SEGMENT(3, 3)),
		CASE("a timeline that has forked off earlier is refused",
			 "refused: *timeline 3, which this data cannot follow", HISTORY(3, "2 0/200100"), SEGMENT(3, 2)),
		CASE("so is one with other ancestors",
			 "refused: *cannot follow", HISTORY(3, "1 0/100100"), SEGMENT(3, 1)),
		CASE("such a timeline without WAL is no obstacle", "done: nothing", HISTORY(3, "2 0/200100")),
		CASE("it is one for a plain standby, which would follow it",
			 "refused: *cannot follow", HISTORY(3, "2 0/200100"), "plain standby"),
		CASE("that can follow one which forks off at its end",
			 "done: nothing", HISTORY(3, "2 0/300100"), "plain standby"),
		CASE("--set does without the archive", "done: nothing", SEGMENT(2, 3), "--set=restore_command=")
	};
	static const Case of_shared[] = {
		CASE("the shared configuration in the data names the archive",
			 "done: more", "create data/" SHARED_CONFIG_FILE " with text restore_command = 'test %f = "
			 "000000020000000000000003 && touch %p'"),
		CASE("the server's own files outrank it",
			 "done: nothing", "create data/" SHARED_CONFIG_FILE " with text restore_command = 'exit 9'", COMMAND(""))
	};

	RUN_CASES(compare, node, archiving, cases);
	RUN_CASES(compare, node, NULL, of_shared);
}

static void
test_error_is_no_answer(void **state)
{
	static const Case cases[] = {
		CASE("status 1 means a missing file", "done: nothing", COMMAND("false")),
		CASE("so does that of WAL-G", "done: nothing", COMMAND("exit 74")),
		CASE("its early versions say so in words",
			 "done: nothing", COMMAND("echo ERROR: 2027/01/05 Archive %f does not exist.; false")),
		CASE("its status 1 is an error otherwise",
			 NO_ANSWER, COMMAND("echo ERROR: 2027/01/05 Failed to find any configured storage; false")),
		CASE("a shell says so in words", "done: nothing", COMMAND("cat < $HOST/archive/%f > %p")),
		CASE("a web server says 404", "done: nothing", COMMAND("echo error: 404; exit 22")),
		CASE("another status is an error",
			 NO_ANSWER "*status 103*no repository", COMMAND("echo no repository; exit 103")),
		CASE("so is another missing file", NO_ANSWER, COMMAND("cat < $HOST/key")),
		CASE("so is a missing program", NO_ANSWER "*status 127", COMMAND("$HOST/fetch %f")),
		CASE("so is a missing directory", NO_ANSWER, COMMAND("cp $HOST/unmounted/%f %p")),
		CASE("so is status 1 with a reason", NO_ANSWER, COMMAND("echo Permission denied >&2; false")),
		CASE("a command that hangs is given up at --timeout",
			 "refused: *waited 3.0 s for an answer of the archive*could not ask", COMMAND("false"),
			 "hangs", "--timeout=3")
	};

	RUN_CASES(compare, node, NULL, cases);
}

/* The command says "missing" with the status of the fact "missing" at first, and then exits with that of "status". */
static CtlExit
run_strictly(Ctl *ctl)
{
	const CtlLocal *local = ctl_local_find(ctl->local);
	const char *strict;

	setenv("STATUS", fact("missing", "1"), 1);
	setenv("WORDS", "7FFFFFFF.history: No such file", 1);
	strict = ctl_restore_command_make_strict(local, "echo $WORDS >&2; exit $STATUS # comment");
	setenv("STATUS", fact("status", NULL), 1);
	setenv("WORDS", fact("words", ""), 1);
	fflush(stdout);
	printf("status %d.\n", WEXITSTATUS(system(psprintf("cd %s; %s", local->data_directory, strict))));
	return CTL_YES;
}

static void
test_error_stops_a_recovery(void **state)
{
	static const Case cases[] = {
		CASE("a success stays one", "done: *status 0.", "status=0"),
		CASE("so does a missing file", "done: *status 1.", "status=1"),
		CASE("also in the command's own words", "done: *status 23.", "status=23", "missing=23"),
		CASE("status 1 is accepted beside those", "done: *status 1.", "status=1", "missing=23"),
		CASE("WAL-G has its own", "done: *status 74.", "status=74", "missing=74"),
		CASE("its status 1 becomes fatal", "done: *status 255.", "status=1", "missing=74"),
		CASE("another status becomes fatal", "done: *status 255.", "status=2"),
		CASE("so does status 1 with a reason, which is logged",
			 "done: *Input/output error*status 255.", "status=1", "words=Input/output error"),
		CASE("that of a shutdown is kept", "done: *status 143.", "status=143")
	};

	RUN_CASES(run_strictly, node, NULL, cases);
}

static CtlExit
look_for_gap(Ctl *ctl)
{
	const CtlSetup *setup = ctl_setup_begin(ctl, COMMAND_FORCE);

	ctl_restore_command_warn_of_gap(setup->local, ctl_restore_command_find(setup));
	return CTL_YES;
}

#define ENDED \
	"Latest checkpoint's TimeLineID=3", "create data/pg_wal/00000003.history with text 1 0/10\n\n2 0/300000\n"
#define ENDED_WITH(text)	ENDED, "create data/pg_wal/00000003.history with text " text
#define NO_TARGET			" no recovery target specified\n"

static void
test_gap_is_reported(void **state)
{
	static const Case cases[] = {
		CASE("a segment after a missing one shows a gap",
			 "done: *gap in the archive*000000020000000000000003", ENDED, SEGMENT(2, 4)),
		CASE("the last record may continue in the missing one",
			 "done: *gap in the archive*000000020000000000000004", ENDED_WITH("2 0/3FFF00" NO_TARGET), SEGMENT(2, 3),
			 SEGMENT(2, 5)),
		CASE("a gap beyond a target does not matter",
			 "done: ", ENDED_WITH("2 0/3FFF00 before 2026\n"), SEGMENT(2, 3), SEGMENT(2, 5), "expect no output gap"),
		CASE("a gap is sought on the timeline that replay has reached",
			 "done: *gap in the archive*000000010000000000000003", ENDED_WITH("1 0/900000 a\n\n2 0/300000" NO_TARGET),
			 SEGMENT(1, 4)),
		CASE("the end of the archive is none", "done: ", ENDED, SEGMENT(2, 2), "expect no output gap"),
		CASE("nor is a target", "done: ", ENDED, SEGMENT(2, 3), SEGMENT(2, 4), "expect no output gap")
	};

	RUN_CASES(look_for_gap, node, archiving, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_archive_may_have_more),
		TEST(test_error_is_no_answer),
		TEST(test_error_stops_a_recovery),
		TEST(test_gap_is_reported),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
