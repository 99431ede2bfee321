/*-------------------------------------------------------------------------
 *
 * test_unit.c
 *		Unit tests of how the commands change the systemd unit of a server, with a stand-in for systemctl.
 *
 * If this broke, a unit could lose the operator's own lines, or an upgraded cluster its drop-ins.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#define UNIT_DIRECTORY	"/proc/self/cwd/units"

#include "bin/server/unit.c"
#include "host_fixture.h"

#define DROP_INS(version)	"units/postgresql@" version "-main.service.d"
#define DROP_IN				DROP_INS("15") "/pg_leader.conf"
#define TURN(version)		"units/pg_leader-turn-postgresql-" version "-main.service"
#define WANTS				DROP_INS("15") "/pg_leader_turn.conf"
#define GROUP(version)		"units/postgresql.service.d/pg_leader-postgresql@" version "-main.service.conf"
#define RESTARTS			"shown=Restart=always"

static const char *const debian[] = {"working directory=.", "create units/", NULL};

/* Plays systemctl.  Each of its commands is an event. */
bool
ctl_program_run(const char *const *arguments, int flags, char **output)
{
	*output = pg_strdup(fact("shown", "LoadState=loaded Restart=no"));
	if (strcmp(arguments[1], "show") != 0)
		fprintf(stderr, "<%s%s>", arguments[1],
				arguments[2] ? psprintf(" %s", arguments[strcmp(arguments[2], "--") == 0 ? 3 : 2]) : "");
	take_steps_at(arguments[1]);
	return !holds(psprintf("%s fails", arguments[1]));
}

bool
ctl_directory_is_writable(const char *path)
{
	return !holds("read-only");
}

static void
begin(void)
{
	setvbuf(stdout, NULL, _IONBF, 0);
	if (!holds("not root"))
		ctl_unit_begin(fact("unit", "postgresql@15-main"), "/etc/postgresql/15/main");
	if ((holds("up to date") || holds("has turn")) && !holds("written by 0.6"))
	{
		write_drop_in(group_drop_in(name), make_group_drop_in());
		write_drop_in(group_start_drop_in(), GROUP_START_DROP_IN);
	}
}

static CtlExit
control(Ctl *ctl)
{
	begin();
	ctl_unit_check();
	(void) ctl_unit_stop();
	(void) ctl_unit_start(NULL, NULL);
	puts(ctl_unit_may_be_starting() ? "starting" : "started");
	return CTL_YES;
}

static void
test_unit_has_to_exist(void **state)
{
	static const Case cases[] = {
		CASE("a unit is stopped, cleared of failures and restarted under its full name",
			 "done: <stop a.service><reset-failed a.service><restart a.service>started", "unit=a"),
		CASE("a name that ends with .service stays as it is",
			 "done: <stop a.service>", "unit=a.service"),
		CASE("a name with another dot still gets .service",
			 "done: <stop a.b.service>", "unit=a.b"),
		CASE("a name with a slash is refused",
			 "refused: *invalid name", "unit=../a"),
		CASE("an unknown unit is refused before the stop",
			 "refused: *cannot use systemd unit", "shown=LoadState=not-found", "expect no output <stop"),
		CASE("a simple unit with a process may still be starting",
			 "done: *starting", "shown=LoadState=loaded Type=simple MainPID=7"),
		CASE("a unit of type exec with a process may still be starting",
			 "done: *starting", "shown=LoadState=loaded Type=exec MainPID=7"),
		CASE("a unit of type idle with a process may still be starting",
			 "done: *starting", "shown=LoadState=loaded Type=idle MainPID=7"),
		CASE("a simple unit without a process is not starting",
			 "done: *started", "shown=LoadState=loaded Type=simple MainPID=0"),
		CASE("a forking unit has finished its start",
			 "done: *started", "shown=LoadState=loaded Type=forking MainPID=7")
	};

	RUN_CASES(control, debian, NULL, cases);
}

static void
show_drop_in(const char *path)
{
	printf("<%s>", ctl_file_exists(path) ? ctl_file_read(path, NULL) : "none");
}

static CtlExit
change(Ctl *ctl)
{
	if (holds("up to date"))
		take_step(psprintf("create " DROP_IN " with text %s", make_cleanup("/etc/postgresql/15/main")));
	begin();
	ctl_unit_plan_restart(!holds("unwanted"));
	if (holds("unwanted") && !holds("stays a node"))
		ctl_unit_plan_leave();
	ctl_unit_apply();
	if (holds("fails"))
		pg_fatal("a later step has failed");
	ctl_steps_keep();
	show_drop_in(fact("shows", DROP_IN));
	return CTL_YES;
}

static void
test_only_the_own_drop_in_is_changed(void **state)
{
	static const Case cases[] = {
		CASE("the drop-in restarts the server, and clears its lock files",
			 "done: *<daemon-reload>*<# Written*Restart=on-abnormal*ExecStartPre=-*\"/etc/postgresql/15/main\"\n>"),
		CASE("only root writes a drop-in",
			 "done: <none>", "not root"),
		CASE("no drop-in is written unless it is wanted",
			 "done: <none>", "unwanted"),
		CASE("a read-only directory is no obstacle if nothing is to change",
			 "done: <none>", "unwanted", "read-only"),
		CASE("an unwanted drop-in is removed with its directory",
			 "done: *no longer restarts*<none>", "unwanted", "create " DROP_IN, "expect no file " DROP_INS("15")),
		CASE("a unit that restarts by itself is said to lose only the clearing of lock files",
			 "done: *no longer removes*<none>", "unwanted", RESTARTS, "create " DROP_IN),
		CASE("the operator's own drop-in stays",
			 "done: *<none>", "unwanted", "create " DROP_IN, "create " DROP_INS("15") "/own.conf",
			 "expect file " DROP_INS("15") "/own.conf"),
		CASE("a drop-in that cannot be written is refused, with a way out",
			 "refused: *cannot change file*--auto-restart=off", "read-only"),
		CASE("a drop-in that cannot be removed is refused",
			 "refused: *cannot change file", "read-only", "unwanted", "create " DROP_IN),
		CASE("a failed reload of systemd is undone",
			 "refused: *could not change systemd unit", "daemon-reload fails"),
		CASE("a later failure removes the new drop-in",
			 "refused: *undone", "fails"),
		CASE("a later failure restores a changed drop-in",
			 "refused: *undone", "fails", "create " DROP_IN " with text former"),
		CASE("a later failure restores a removed drop-in",
			 "refused: *undone", "fails", "unwanted", "create " DROP_IN " with text former"),

		/* The unit restarts its server already. */
		CASE("the drop-in only clears lock files",
			 "done: *<# Written*Service]\nExecStartPre=", RESTARTS, "expect no output Restart="),
		CASE("the operator's lines in the drop-in stay",
			 "done: *<[[]Service]\nown\nExecStartPre=", RESTARTS, "create " DROP_IN " with text [Service]\nown\n"),
		CASE("a missing section for the service is added",
			 "done: *<[[]Unit]\nown\n[[]Service]\nExecStartPre=", RESTARTS,
			 "create " DROP_IN " with text [Unit]\nown\n"),
		CASE("an older line that clears lock files is replaced",
			 "done: *ExecStartPre=", RESTARTS, "create " DROP_IN " with text older " CTL_UNIT_CLEANUP_OPTION,
			 "expect no output older"),
		CASE("a drop-in that is up to date causes no reload",
			 "done: <ExecStartPre=", RESTARTS, "up to date"),
		CASE("a drop-in that cannot be written only causes a warning",
			 "done: *warning: cannot change file*<none>", RESTARTS, "read-only")
	};

	RUN_CASES(change, debian, NULL, cases);
}

static CtlExit
change_turn(Ctl *ctl)
{
	int			seconds = (int) strtol(fact("seconds", "60"), NULL, 10);

	if (holds("has turn"))
	{
		name_unit("postgresql@15-main.service", "/etc/postgresql/15/main");
		take_step(psprintf("create " TURN("15") " with text %s", make_turn_unit(60)));
	}
	ctl_unit_want_turn(seconds);
	begin();
	ctl_unit_plan_turn(seconds > 0);
	if (seconds == 0 && !holds("stays a node"))
		ctl_unit_plan_leave();
	printf(ctl_unit_has_plan() ? "<changed>" : "<same>");
	ctl_unit_apply();
	if (holds("fails"))
		pg_fatal("a later step has failed");
	ctl_steps_keep();
	(void) ctl_unit_stop();
	show_drop_in(fact("shows", TURN("15")));
	return CTL_YES;
}

static void
test_stop_in_turn_is_a_unit_of_its_own(void **state)
{
	static const Case cases[] = {
		CASE("the turn unit is bound to the server's unit, and a command's own stop passes it by",
			 "done: <changed><daemon-reload><start pg_leader-turn-*<stop --job-mode=ignore-requirements>*"
			 "After=postgresql@15-main.service\nPartOf=postgresql@15-main.service\n*"
			 "ExecStop=-* --in-turn --timeout=60 -D \"/etc/postgresql/15/main\"\nTimeoutStopSec=65\n>"),
		CASE("without the option, there is no turn unit",
			 "done: <same><stop postgresql@15-main.service><none>", "seconds=0"),
		CASE("a turn unit that is up to date stays",
			 "done: *<same>", "has turn", "create " WANTS),
		CASE("a turn unit that the server's unit does not want is repaired",
			 "done: *<changed>", "has turn"),
		CASE("a turn unit that is not active is repaired",
			 "done: *<changed>", "has turn", "create " WANTS, "is-active fails"),
		CASE("another time limit rewrites the turn unit",
			 "done: <changed>*--timeout=90 ", "has turn", "create " WANTS, "seconds=90"),
		CASE("a limit of 0 stops and removes the turn unit",
			 "done: <changed><daemon-reload><stop pg_leader-turn-*<stop postgresql@15-main.service><none>", "has turn",
			 "create " WANTS, "seconds=0", "expect no file " DROP_INS("15")),
		CASE("a turn unit that cannot be written is refused, with a way out",
			 "refused: *cannot change file*Leave out --stop-in-turn", "read-only"),
		CASE("a turn unit that does not start is removed again",
			 "refused: *could not change systemd unit", "start fails"),
		CASE("the turn unit is not started after a failed reload",
			 "refused: *could not change systemd unit", "daemon-reload fails", "expect no output <start"),
		CASE("a removal whose reload fails is undone, and stops nothing",
			 "failed: *could not change systemd unit*undone", "has turn", "create " WANTS, "seconds=0",
			 "daemon-reload fails", "expect no output <stop", "expect file " TURN("15"), "expect file " WANTS),
		CASE("a removal is also undone if only its own reload fails",
			 "failed: *could not change systemd unit*undone", "has turn", "create " WANTS, "seconds=0",
			 "daemon-reload fails", "at daemon-reload: at daemon-reload: no daemon-reload fails",
			 "expect file " TURN("15"), "expect file " WANTS),
		CASE("a later failure removes the new turn unit",
			 "refused: *undone", "fails")
	};

	RUN_CASES(change_turn, debian, NULL, cases);
}

static CtlExit
list_turns(Ctl *ctl)
{
	name_unit("postgresql@18-main.service", "/a \"b\"/%$\xc3\xa4");
	take_step(psprintf("create %s with text %s", fact("file", TURN("18")), make_turn_unit(60)));
	begin();
	for (const SimpleStringListCell *cell = ctl_unit_list_other_turns().head; cell; cell = cell->next)
		printf("<%s>", cell->val);
	puts("end");
	return CTL_YES;
}

static void
test_turn_units_of_other_servers_are_found(void **state)
{
	static const Case cases[] = {
		CASE("another server's directory is read back with all special characters",
			 "done: </a \"b\"/%$\xc3\xa4>end"),
		CASE("a server that has its turn unit already looks for no others",
			 "done: end", "create " TURN("15")),
		CASE("a unit with another name is not listed",
			 "done: end", "file=units/other.service"),
		CASE("a temporary file is not listed",
			 "done: end", "file=" TURN("18") ".new"),
		CASE("only root lists the turn units",
			 "done: end", "not root")
	};

	RUN_CASES(list_turns, debian, NULL, cases);
}

static CtlExit
move(Ctl *ctl)
{
	begin();
	ctl_unit_move_drop_ins(15, 18);
	if (ctl_unit_is_controlled())
		(void) ctl_unit_stop();
	show_drop_in(holds("shows turn") ? TURN("18") : DROP_INS("18") "/pg_leader.conf");
	return CTL_YES;
}

static void
test_drop_ins_follow_an_upgrade(void **state)
{
	static const Case cases[] = {
		CASE("the command controls the new version's unit afterwards",
			 "done: <daemon-reload><stop postgresql@18-main.service><none>"),
		CASE("the operator's drop-in moves to the new unit",
			 "done: *<none>", "create " DROP_INS("15") "/own.conf with text own",
			 "expect file " DROP_INS("18") "/own.conf with text own", "expect no file " DROP_INS("15")),
		CASE("pg_leader's drop-in names the new directory, and keeps the operator's lines",
			 "done: *<own\n*\"/etc/postgresql/18/main\"\n>",
			 "create " DROP_IN " with text own\n15/main " CTL_UNIT_CLEANUP_OPTION, "expect no output 15/"),
		CASE("the turn unit moves, and keeps its time limit",
			 "done: *PartOf=postgresql@18-main.service*--timeout=7 -D \"/etc/postgresql/18/main\"", "shows turn",
			 "create " TURN("15") " with text " TURN_COMMAND "7", "create " WANTS, "expect no file " TURN("15"),
			 "expect no file " DROP_INS("15")),
		CASE("only root moves drop-ins",
			 "done: <none>", "not root", "create " DROP_IN, "expect file " DROP_IN),
		CASE("a unit that is not Debian's is refused",
			 "refused: *could not change systemd unit", "unit=own-main", "create " DROP_IN),
		CASE("a unit without a version in its name is refused",
			 "refused: *could not change systemd unit", "unit=postgresql@main"),
		CASE("a failed reload of systemd is reported",
			 "refused: *could not change systemd unit", "daemon-reload fails")
	};

	/* If the turn unit cannot be moved, the drop-ins stay where they are. */
	static const char *const with_turn[] = {
		"create " TURN("15") " with text " TURN_COMMAND "7", "create " WANTS, "create " DROP_IN, NULL
	};
	static const Case of_turn[] = {
		CASE("the new turn unit starts before the old one stops",
			 "done: *<start pg_leader-turn-postgresql-18-*<stop pg_leader-turn-postgresql-15-",
			 "expect no file " DROP_IN),
		CASE("all old files stay if the new turn unit does not start",
			 "failed: *could not change systemd unit", "start fails", "expect file " TURN("15"), "expect file " WANTS,
			 "expect file " DROP_IN, "expect no output <stop"),
		CASE("the drop-ins stay if the reload after that start fails",
			 "failed: *could not change systemd unit", "at start: daemon-reload fails", "expect file " DROP_IN,
			 "expect no output <stop")
	};

	RUN_CASES(move, debian, NULL, cases);
	RUN_CASES(move, debian, with_turn, of_turn);
}

static void
test_stop_of_all_clusters_waits_for_the_server(void **state)
{
	static const char *const of_group[] = {"shows=" GROUP("15"), NULL};
	static const Case without_turn[] = {
		CASE("postgresql.service gets a drop-in along with the server's unit",
			 "done: *ExecStop=*' \"postgresql@15-main.service\"\n>", "expect no output Before="),
		CASE("a node of version 0.6 gets it, and is told so",
			 "done: *waits for the server*ExecStop=", RESTARTS, "up to date", "written by 0.6"),
		CASE("read-only unit files are no reason to fail",
			 "done: <none>", RESTARTS, "up to date", "written by 0.6", "read-only"),
		CASE("a node with --auto-restart=off gets it too",
			 "done: *waits for the server*ExecStop=", "unwanted", "stays a node", "expect no file " DROP_IN),
		CASE("leave removes it",
			 "done: *<none>", "up to date", "unwanted", "expect no file units/postgresql.service.d"),
		CASE("a unit that is not Debian's gets none",
			 "done: *<none>", "unit=own", "expect no file units/postgresql.service.d")
	};
	static const Case with_turn[] = {
		CASE("postgresql.service stops after the turn unit",
			 "done: *Before=pg_leader-turn-postgresql-15-main.service\n*ExecStop="),
		CASE("a turn unit of version 0.6 is completed",
			 "done: *<changed>*Before=pg_leader-turn-", "has turn", "create " WANTS, "written by 0.6"),
		CASE("the drop-in outlasts the turn unit",
			 "done: *ExecStop=", "has turn", "create " WANTS, "stays a node", "seconds=0",
			 "expect no output Before="),
		CASE("leave removes it with the turn unit",
			 "done: *<none>", "has turn", "create " WANTS, "seconds=0")
	};
	static const Case of_upgrade[] = {
		CASE("the drop-in follows an upgrade",
			 "done: ", "create " DROP_IN, "create " GROUP("15"), "expect no file " GROUP("15"),
			 "expect file " GROUP("18"))
	};

	RUN_CASES(change, debian, of_group, without_turn);
	RUN_CASES(change_turn, debian, of_group, with_turn);
	RUN_CASES(move, debian, NULL, of_upgrade);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_unit_has_to_exist),
		TEST(test_only_the_own_drop_in_is_changed),
		TEST(test_stop_in_turn_is_a_unit_of_its_own),
		TEST(test_turn_units_of_other_servers_are_found),
		TEST(test_drop_ins_follow_an_upgrade),
		TEST(test_stop_of_all_clusters_waits_for_the_server),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
