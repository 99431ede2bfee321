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

#include "access/xlog_internal.h"
#include "bin/lib/program.h"
#include "bin/node/forked_wal.h"
#include "bin/node/restore_command.h"
#include "cluster_fixture.h"
#include "common/shared_config.h"

#define COMMAND(text)			"configure restore_command = '" text "'"
#define NAME(timeline, n)		"0000000" #timeline "0000000000000" n
#define SEGMENT(timeline, n)	"create archive/" NAME(timeline, n) " with text WAL"
#define HISTORY(timeline, text)	"create archive/0000000" #timeline ".history with text " text
#define NO_ANSWER				"refused: *could not ask the archive"
#define NOT_BELIEVED			"refused: *archive has none of the WAL*--set=restore_command="
#define NO_PAST					"remove archive/00000002.history"
#define BACKUP_OF(server)		"create data/backup_label with text BACKUP FROM: " server

/* The WAL ends in segment 3 of timeline 2, where its checkpoint is too. */
#define END		0x300100

static const char *const node[] = {
	A_STANDBY, "remove data/pg_wal/00000003.history", HISTORY(2, "1 0/10"), "Bytes per WAL segment=1048576",
	"Latest checkpoint's TimeLineID=2", "Latest checkpoint location=0/300028", "Min recovery ending loc's timeline=2",
	"Latest checkpoint's REDO WAL file=" NAME(2, "002"), NULL
};

/* Hundreds of real commands would take too long, so ctl_program_watch() does the work of this one. */
static const char *const archiving[] = {COMMAND("fetch %f %p"), NULL};

static int	calls;

/* The clock of the fixture is too fast for a real program, so time passes only if the fact "hangs" holds. */
bool
ctl_program_watch(const char *const *arguments, int64 interval_us, bool (*goes_on) (void *), void *argument)
{
	char		name[MAXFNAMELEN];
	char		path[MAXPGPATH];
	FILE	   *output;

	while (holds("hangs") && goes_on(argument))
		ctl_clock_pause(interval_us);
	if (sscanf(arguments[4], "fetch %s %s", name, path) != 2)
		return !holds("hangs") && ctl_program_run(arguments, 0, NULL);
	calls++;
	read_faults_paused++;
	output = fopen(psprintf("%s/" SCRATCH_PREFIX ".output", arguments[3]), "w");
	read_faults_paused--;
	fprintf(output, "\n%d", link(psprintf("%s/../archive/%s", arguments[3], name),
								 psprintf("%s/%s", arguments[3], path)) != 0);
	return fclose(output) == 0;
}

WalEnding
ctl_forked_wal_ending(const CtlLocal *local, const CtlControl *control)
{
	return (WalEnding)
	{
		.last_record = END - 0x40,.timeline = 2,.end = END
	};
}

static CtlExit
compare(Ctl *ctl)
{
	const CtlSetup *setup = ctl_setup_begin(ctl);

	if (holds("plain standby"))
		ctl_restore_command_check_timeline(setup, 2, END);
	printf("[%s]\n", ctl_restore_command_has_more(setup, 2, END) ? "more" : "nothing");
	return CTL_YES;
}

static CtlExit
check_unused(Ctl *ctl)
{
	ctl_restore_command_check_unused(ctl_setup_begin(ctl));
	return CTL_YES;
}

static void
test_timeline_must_be_unused(void **state)
{
	static const char *const recovered[] = {
		COMMAND("fetch %f %p"), "create data/pg_wal/00000003.history with text 2 0/300100",
		"create data/pg_wal/archive_status/00000003.history.ready", NULL
	};
	static const Case cases[] = {
		CASE("a timeline that the archive lacks is unused", "done: "),
		CASE("so is one that it has from this cluster", "done: ", HISTORY(3, "2 0/300100")),
		CASE("another of that number is refused", "refused: *another timeline 3*again", HISTORY(3, "2 0/500100")),
		CASE("so is one that the former cluster has skipped", "refused: *another timeline 3", HISTORY(3, "# skipped")),
		CASE("a file that will not be archived does not matter",
			 "done: ", HISTORY(3, "2 0/500100"), "remove data/pg_wal/archive_status/00000003.history.ready")
	};

	RUN_CASES(check_unused, node, recovered, cases);
}

#define MORE		"done: *more]"
#define NOTHING		"done: *nothing]"

static void
test_archive_may_have_more(void **state)
{
	static const Case cases[] = {
		CASE("the segment in which the WAL ends has more", MORE, SEGMENT(2, "003")),
		CASE("an earlier one has not", NOTHING, SEGMENT(2, "002")),
		CASE("one after a gap has", MORE, SEGMENT(2, "009")),
		CASE("a later timeline has more", MORE, HISTORY(3, "1 0/10\n2 0/300100"), SEGMENT(3, "003")),
		CASE("its history alone is no WAL", NOTHING, HISTORY(3, "2 0/300100")),
		CASE("a skipped timeline hides no later one",
			 MORE, HISTORY(3, "# skipped"), HISTORY(4, "2 0/300200"), SEGMENT(4, "003")),
		CASE("nor does one without a history file", MORE, HISTORY(4, "2 0/300200"), SEGMENT(4, "003")),
		CASE("a timeline on the way to the newest counts",
			 MORE, HISTORY(3, "2 0/300200"), HISTORY(4, "2 0/300200\n3 0/400200"), SEGMENT(3, "003")),
		CASE("also if the newest begins in the same segment",
			 MORE, HISTORY(3, "2 0/300200"), HISTORY(4, "2 0/300200\n3 0/300300"), SEGMENT(3, "003")),
		CASE("a timeline that has forked off earlier is refused",
			 "refused: *timeline 3, which this data cannot follow", HISTORY(3, "2 0/200100"), SEGMENT(3, "002")),
		CASE("so is one with other ancestors", "refused: *cannot follow", HISTORY(3, "1 0/100100"), SEGMENT(3, "001")),
		CASE("such a timeline without WAL is no obstacle", NOTHING, HISTORY(3, "2 0/200100")),
		CASE("it is one for a plain standby, which would follow it",
			 "refused: *cannot follow", HISTORY(3, "2 0/200100"), "plain standby"),
		CASE("that can follow one which forks off at its end", NOTHING, HISTORY(3, "2 0/300100"), "plain standby"),
		CASE("--set does without the archive", NOTHING, SEGMENT(2, "003"), "--set=restore_command="),
		CASE("so does the command \"false\"", NOTHING, NO_PAST, COMMAND("false"))
	};
	static const Case of_shared[] = {
		CASE("the shared configuration in the data names the archive",
			 MORE, SEGMENT(2, "003"), "create data/" SHARED_CONFIG_FILE " with text restore_command = 'fetch %f %p'"),
		CASE("the server's own files outrank it",
			 NOTHING, "create data/" SHARED_CONFIG_FILE " with text restore_command = 'exit 9'", COMMAND(""))
	};

	RUN_CASES(compare, node, archiving, cases);
	RUN_CASES(compare, node, NULL, of_shared);
}

static void
test_archive_has_to_prove_itself(void **state)
{
	static const Case cases[] = {
		CASE("an empty archive is refused", NOT_BELIEVED, NO_PAST),
		CASE("the history of the data's timeline is a proof", NOTHING),
		CASE("so is an earlier segment", NOTHING, NO_PAST, SEGMENT(2, "001")),
		CASE("that may be of an ancestor",
			 NOTHING, NO_PAST, SEGMENT(1, "001"), "create data/pg_wal/00000002.history with text 1 0/200100"),
		CASE("an empty file is none", NO_ANSWER, NO_PAST, "create archive/" NAME(2, "002")),
		CASE("a primary's backup needs its own WAL", NOT_BELIEVED, BACKUP_OF("primary"), SEGMENT(2, "001")),
		CASE("its first segment will do", NOTHING, BACKUP_OF("primary"), SEGMENT(2, "002")),
		CASE("that of a standby's backup may not be archived yet", NOTHING, BACKUP_OF("standby")),
		CASE("a missing directory is refused", NOT_BELIEVED, COMMAND("cp $HOST/unmounted/%f %p")),
		CASE("so is a tool that always fails, whose words are shown",
			 "refused: *status 103*no repository", COMMAND("echo no repository; exit 103")),
		CASE("so is one that always delivers", NO_ANSWER "*do not exist", COMMAND("echo 1 0/10 >%p"))
	};

	RUN_CASES(compare, node, archiving, cases);
}

/* The command answers with "usual", except for the history of the data's own timeline. */
#define ANSWERS(usual, other)	COMMAND("case %f in 00000002.history) " other ";; *) " usual ";; esac")

static void
test_error_is_no_answer(void **state)
{
	static const Case cases[] = {
		CASE("another status than that for a missing file is an error",
			 NO_ANSWER "*status 1.*missing file*status 74", ANSWERS("exit 74", "exit 1")),
		CASE("so is status 1 with other words, in any language",
			 NO_ANSWER "*Keine Berechtigung", ANSWERS("echo %f fehlt; false", "echo Keine Berechtigung; false")),
		CASE("names and times may differ",
			 NOT_BELIEVED, ANSWERS("echo 10:01 %f fehlt; false", "echo Start; echo 10:02 %f fehlt; false")),
		CASE("so may any words with a status of their own", NOT_BELIEVED, ANSWERS("exit 74", "echo noise; exit 74")),
		CASE("a missing program is an error", NO_ANSWER "*status 127", COMMAND("$HOST/fetch %f")),
		CASE("a command that hangs is given up at --timeout",
			 "refused: *waited 3.0 s for an answer of the archive*could not ask", COMMAND("exit 1"),
			 "hangs", "--timeout=3")
	};

	RUN_CASES(compare, node, NULL, cases);
}

/* The fact "segments" adds those from 3 to that number. */
static CtlExit
prepare(Ctl *ctl)
{
	const CtlSetup *setup = ctl_setup_begin(ctl);
	ReplayAim	aim = {holds("target"), fact("timeline", "latest")};
	const char *command;

	for (int i = 3; i <= atoi(fact("segments", "0")); i++)
		create_on_host(psprintf("archive/00000002%016X", i), "WAL");
	command = ctl_restore_command_prepare(setup->local, ctl_restore_command_find(setup), &aim);
	printf("timeline %s: %s; %s calls\n", aim.timeline, command, calls < 400 ? "few" : "many");
	return CTL_YES;
}

#define DEMANDS(timeline, name)	"done: *timeline " timeline ": *!= " name "*few calls"
#define AS_IT_IS(timeline)		"done: *timeline " timeline ": fetch %f %p; few calls"
#define OF_16_MB				"Bytes per WAL segment=16777216", SEGMENT(2, "001")

static void
test_recovery_has_to_reach_the_end(void **state)
{
	static const Case cases[] = {
		CASE("an archive without more demands nothing", AS_IT_IS("current")),
		CASE("a timeline with a history is named", AS_IT_IS("2"), "create data/pg_wal/00000002.history"),
		CASE("the last segment is demanded", DEMANDS("current", NAME(2, "003")), SEGMENT(2, "003")),
		CASE("most of a long archive is not fetched", DEMANDS("current", NAME(2, "0C8")), "segments=200"),
		CASE("a gap does not end the search", DEMANDS("current", NAME(2, "009")), SEGMENT(2, "003"), SEGMENT(2, "009")),
		CASE("a gigabyte of small segments may be missing", DEMANDS("current", NAME(2, "403")), SEGMENT(2, "403")),
		CASE("so may one of usual segments", DEMANDS("current", NAME(2, "042")), OF_16_MB, SEGMENT(2, "042")),
		CASE("a longer gap is not seen", DEMANDS("current", NAME(2, "001")), OF_16_MB, SEGMENT(2, "043")),
		CASE("unless a timeline begins after it",
			 DEMANDS("3", NAME(3, "0F0")), OF_16_MB, HISTORY(3, "2 0/F0000100"), SEGMENT(3, "0F0")),
		CASE("a gap does not matter to a target", AS_IT_IS("current"), SEGMENT(2, "009"), "target"),
		CASE("the newest timeline is followed across skipped ones",
			 "done: *timeline 131: *00000084.history", "create archive/00000083.history with text 2 0/400100",
			 SEGMENT(2, "003")),
		CASE("also to a target", AS_IT_IS("5"), HISTORY(5, "2 0/400100"), "target"),
		CASE("its history may be in pg_wal", AS_IT_IS("5"), "create data/pg_wal/00000005.history with text 2 0/400100"),
		CASE("a skipped timeline is never the newest", AS_IT_IS("3"), HISTORY(3, "2 0/400100"), HISTORY(4, "# none")),
		CASE("what an ancestor has after the fork is not demanded",
			 DEMANDS("3", NAME(3, "004")), HISTORY(3, "2 0/400100"), "segments=6", SEGMENT(3, "004")),
		CASE("the user's timeline is obeyed",
			 DEMANDS("0x3", NAME(3, "004")), "timeline=0x3", HISTORY(3, "2 0/400100"), HISTORY(4, "2 0/400100"),
			 SEGMENT(3, "004"), SEGMENT(4, "005")),
		CASE("so is \"current\"",
			 DEMANDS("current", NAME(2, "006")), "timeline=current", HISTORY(3, "2 0/400100"), "segments=6"),
		CASE("a target needs a proven archive too", NOT_BELIEVED, NO_PAST, "target")
	};

	RUN_CASES(prepare, node, archiving, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_archive_may_have_more),
		TEST(test_timeline_must_be_unused),
		TEST(test_archive_has_to_prove_itself),
		TEST(test_error_is_no_answer),
		TEST(test_recovery_has_to_reach_the_end),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
