/*-------------------------------------------------------------------------
 *
 * test_held_replay.c
 *		Unit tests of what "setup" and "recover" do with a standby that holds WAL back.
 *
 * If this broke, a command would replay the mistake that a standby was kept for.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/standby_source.h"
#include "bin/lib/iso_time.h"
#include "bin/node/forked_wal.h"
#include "bin/node/held_replay.h"
#include "bin/node/restore_command.h"
#include "cluster_fixture.h"

/* Of two columns with one name, the first counts. */
#define SERVER_SAYS(column) \
	RUNNING, "answer held_replay with " column ",is_paused=f,is_delayed=f,has_target=f," \
	"connections=0,workers=0,senders=0,prepared=0,locks=0"

#define PAUSED					SERVER_SAYS("is_paused=t")
#define DELAYED					"configure recovery_min_apply_delay = '0.5h'"
#define TARGET					"configure recovery_target_time = '2026-01-01'"
#define AS_NODE					"configure shared_preload_libraries = pg_leader", "configure pg_leader.node_id = 1"
#define ARCHIVE					"configure restore_command = fetch"
#define TIMELINE				"configure recovery_target_timeline = 2"

static const char *const standby[] = {
	A_STANDBY, "create data/pg_wal/", "Database cluster state=shut down in recovery", "Bytes per WAL segment=1048576",
	NULL
};

/* The fact "last transaction" is in seconds since 1970. */
WalEnding
ctl_forked_wal_ending(const CtlLocal *local, const CtlControl *control)
{
	WalEnding	ending = {strtol(fact("last transaction", "0"), NULL, 10) * US_PER_S, holds("shutdown")};

	ending.end = 99;
	return ending;
}

/* The fact "place" says where the WAL has the target.  By default, it has only a time. */
TargetPlace
ctl_forked_wal_find_target(const CtlLocal *local, const CtlControl *control, const WalTarget *target)
{
	const char *place = fact("place", target->time_us != 0 ? "ahead" : "nowhere");

	if (holds("show target"))
		printf("%s " INT64_FORMAT ", replayed " UINT64_FORMAT "\n", target->is_exclusive ? "before" : "time",
			   target->time_us, control->min_recovery_point);
	return strcmp(place, "ahead") == 0 ? TARGET_AHEAD : strcmp(place, "passed") == 0 ? TARGET_PASSED :
		strcmp(place, "unknown") == 0 ? TARGET_MAYBE_PASSED : TARGET_NOT_FOUND;
}

bool
ctl_restore_command_has_more(const CtlSetup *setup, uint32 timeline, uint64 end)
{
	return holds("archive has more");
}

static CtlExit
force(Ctl *ctl)
{
	static const char *const ways[] = {"as usual", "to the end", "to the target"};
	CtlSetup   *setup = ctl_setup_begin(ctl);
	CtlLocal   *local = setup->local;

	if (holds("server option"))
		simple_string_list_append(&local->last_options, fact("server option", NULL));
	puts(ways[ctl_held_replay_check_force(setup)]);
	if (holds("passes meanwhile"))
	{
		take_step("place=passed");
		ctl_held_replay_check_again(local);
	}
	return CTL_YES;
}

static void
test_force_needs_a_target(void **state)
{
	static const Case cases[] = {
		CASE("a standby that holds nothing back is recovered", "done: to the end", SERVER_SAYS("is_paused=f")),
		CASE("a node is forced as it is", "done: as usual", AS_NODE),
		CASE("a delay in the files is refused", "refused: *is delayed", DELAYED),
		CASE("a loaded delay is refused", "refused: *is delayed", SERVER_SAYS("is_delayed=t")),
		CASE("a delay of the last start is refused",
			 "refused: *is delayed", "server option=--recovery_min_apply_delay=1h"),
		CASE("a delay of zero is none", "done: to the end", "configure recovery_min_apply_delay = '0s'"),
		CASE("a primary's delay has no effect", "done: as usual", DELAYED, "remove data/standby.signal"),
		CASE("a backup's delay has no effect", "done: as usual", DELAYED, "create data/recovery.signal"),
		CASE("a pause is refused", "refused: *is paused", PAUSED),
		CASE("a server that accepts no connections is not asked", "done: to the end", PAUSED, "starting"),
		CASE("a timeline is no substitute for a delay", "refused: *is delayed", DELAYED, TIMELINE),
		CASE("an empty target is none", "refused: *is delayed", DELAYED, "configure recovery_target = ''")
	};

	RUN_CASES(force, standby, NULL, cases);
}

static void
test_force_obeys_a_target(void **state)
{
	static const Case cases[] = {
		CASE("a time outranks a delay and a pause", "done: to the target", TARGET, DELAYED, PAUSED),
		CASE("a loaded target is obeyed", "done: to the target", TARGET, SERVER_SAYS("has_target=t")),
		CASE("a missing position is refused", "refused: *not in the WAL", "configure recovery_target_lsn = '0/100'"),
		CASE("a time that cannot be checked is refused",
			 "refused: *could not check*offset from UTC", "configure recovery_target_time = 'Jan 1 2026'"),
		CASE("a time after the last transaction is refused",
			 "refused: *not in the WAL*has received is of 1970-01-02 00:00:00.000000+00*start the source", TARGET,
			 "place=nowhere", "last transaction=86400"),
		CASE("so is any time if no transaction is left",
			 "refused: *not in the WAL*no transaction since*source is lost", TARGET, "place=nowhere"),
		CASE("a target that has passed is refused", "refused: *has passed*cannot undo", TARGET, "place=passed"),
		CASE("an archive does not change that",
			 "refused: *has passed", TARGET, "place=passed", ARCHIVE, "archive has more"),
		CASE("nor does the signal file of a backup",
			 "refused: *may have passed*WAL is gone", TARGET, "place=unknown", "create data/recovery.signal"),
		CASE("a backup may have its target in the archive",
			 "done: as usual", TARGET, "place=nowhere", "create data/recovery.signal"),
		CASE("a time that may have passed is refused, and the first safe one is named",
			 "refused: *may have passed*safe target is 2026-01-01 00:00:01.000000+00", TARGET, "place=unknown",
			 "Time of latest checkpoint=Thu Jan  1 00:00:00 2026"),
		CASE("a target may pass after the check", "refused: to the target*has passed", TARGET, "passes meanwhile"),
		CASE("a running server tells how far it has replayed, and reads any form of a time",
			 "done: time 5, replayed 77", RUNNING, "answer replay_and_time with replayed=77,time_us=5",
			 "configure recovery_target_time = 'Jan 1 2026'", "show target"),
		CASE("the snapshot of a primary counts as having replayed all its WAL",
			 "done: *replayed 99", TARGET, "show target", "create data/recovery.signal",
			 "Database cluster state=in production"),
		CASE("its backup does not",
			 "done: *replayed 0", TARGET, "show target", "create data/recovery.signal", "create data/backup_label",
			 "Database cluster state=in production"),
		CASE("a target need not be inclusive",
			 "done: before 86400000000,", "configure recovery_target_time = '1970-01-02'", "show target",
			 "configure recovery_target_inclusive = off"),
		CASE("a backup without a signal file stops at its target too",
			 "done: to the target", TARGET, "remove data/standby.signal", "create data/backup_label", ARCHIVE),
		CASE("without an archive, it ignores that, as PostgreSQL does",
			 "done: as usual", TARGET, "remove data/standby.signal", "create data/backup_label"),
		CASE("consistency is a target", "done: to the target", "configure recovery_target = immediate"),
		CASE("a timeline is obeyed", "done: to the target", TIMELINE),
		CASE("a node ignores a timeline", "done: as usual", AS_NODE, TIMELINE),
		CASE("a missing restore point is refused", "refused: *not in the WAL", "configure recovery_target_name = a"),
		CASE("a missing transaction is refused", "refused: *not in the WAL", "configure recovery_target_xid = 9"),
		CASE("the archive may have the target",
			 "done: *not in the WAL*to the target", "configure recovery_target_xid = 9", ARCHIVE, "archive has more"),
		CASE("not if it ends with the standby's WAL",
			 "refused: *not in the WAL", "configure recovery_target_xid = 9", ARCHIVE),
		CASE("a target that is only loaded is refused", "refused: *not from its", SERVER_SAYS("has_target=t")),
		CASE("a target on the command line is refused",
			 "refused: *not from its", RUNNING, TARGET, "server option=--recovery_target_time=2025-01-01"),
		CASE("so is that of a stopped server", "refused: *not from its", "server option=--recovery_target_xid=9"),
		CASE("the files outrank a stopped server's options",
			 "done: to the target", TARGET, "server option=--recovery_target_xid=9"),
		CASE("an action on the command line is no target",
			 "done: to the target", RUNNING, TARGET, "server option=--recovery_target_action=pause"),
		CASE("a running node has passed its target",
			 "refused: *has a recovery target", AS_NODE, TARGET, SERVER_SAYS("is_paused=f")),
		CASE("a former primary has passed its target",
			 "refused: *has a recovery target", TARGET, "Database cluster state=shut down"),
		CASE("a primary's backup has not passed its target",
			 "done: to the target", TARGET, "Database cluster state=in production", "create data/backup_label")
	};

	RUN_CASES(force, standby, NULL, cases);
}

static CtlExit
force_again(Ctl *ctl)
{
	ctl_held_replay_request_recovery(ctl_local_find(ctl->local),
									 holds("had no target") ? STANDBY_TO_END : STANDBY_TO_TARGET);
	take_step("remove data/standby.signal");
	event("repetition");
	return force(ctl);
}

static void
test_repeated_force_needs_the_target_too(void **state)
{
	static const Case cases[] = {
		CASE("the recovery goes on", "done: *to the target", TARGET),
		CASE("so does one without a target", "done: *to the end", "had no target"),
		CASE("it does not if the target was removed",
			 "failed: *no longer has a target", TARGET, "at repetition: configure recovery_target_time = ''")
	};

	RUN_CASES(force_again, standby, NULL, cases);
}

static CtlExit
say_loss(Ctl *ctl)
{
	ctl_standby_source_say_loss(ctl_local_find(ctl->local));
	return CTL_YES;
}

static void
test_loss_is_told(void **state)
{
	static const Case cases[] = {
		CASE("a clean shutdown loses nothing", "done: *no commit is lost", "shutdown", "last transaction=86400"),
		CASE("otherwise the last transaction is named",
			 "done: *commits after 1970-01-02 00:00:00+00 may be lost", "last transaction=86400"),
		CASE("there may be none", "done: *the latest commits may be lost", "no shutdown")
	};

	RUN_CASES(say_loss, standby, NULL, cases);
}

static CtlExit
join(Ctl *ctl)
{
	ctl_held_replay_check_join(ctl_local_find(ctl->local));
	return CTL_YES;
}

static void
test_join_drops_nothing(void **state)
{
	static const Case cases[] = {
		CASE("a standby that holds nothing back joins", "done: ", SERVER_SAYS("is_paused=f")),
		CASE("a delay is refused", "refused: *is delayed", DELAYED),
		CASE("a former primary's delay has no effect", "done: ", DELAYED, "remove data/standby.signal"),
		CASE("a target in the files is refused", "refused: *has a recovery target", TARGET),
		CASE("a loaded target is refused", "refused: *has a recovery target", SERVER_SAYS("has_target=t")),
		CASE("a user's pause is refused", "refused: *is paused", PAUSED),
		CASE("a pause for more connections ends", "done: ", PAUSED, "max_connections setting=1"),
		CASE("a pause for more workers ends", "done: ", PAUSED, "max_worker_processes setting=1"),
		CASE("a pause for more senders ends", "done: ", PAUSED, "max_wal_senders setting=1"),
		CASE("a pause for more prepared transactions ends", "done: ", PAUSED, "max_prepared_xacts setting=1"),
		CASE("a pause for more locks ends", "done: ", PAUSED, "max_locks_per_xact setting=1")
	};

	RUN_CASES(join, standby, NULL, cases);
}

static void
test_forms_of_a_time(void **state)
{
	static const struct
	{
		const char *title;
		const char *text;
		int64		ms;			/* since 1970; 0 if it is not understood */
	}			rows[] = {
		ROW("a date means midnight in the server's zone", "1970-01-02", 79200000),
		ROW("seconds may be left out", "1970-01-02 02:00", 86400000),
		ROW("an offset outranks that zone", "1970-01-02 01:00:01.25+01", 86401250),
		ROW("an offset may have minutes", "1970-01-01T23:30:00-00:30", 86400000),
		ROW("UTC is known by name", "1970-01-02 00:00:00 UTC", 86400000),
		ROW("another name is not guessed", "1970-01-02 00:00:00 CET", 0),
		ROW("nor is the order of a short date", "01-02-03", 0)
	};

	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		int64		time_us;

		assert_int_equal(ctl_iso_time_parse(rows[i].text, "EET-2", &time_us) ? time_us / 1000 : 0, rows[i].ms);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_force_needs_a_target),
		TEST(test_force_obeys_a_target),
		TEST(test_repeated_force_needs_the_target_too),
		TEST(test_loss_is_told),
		TEST(test_join_drops_nothing),
		TEST(test_forms_of_a_time),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
