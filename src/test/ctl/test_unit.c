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
#define RESTARTS			"shown=Restart=always"

static const char *const debian[] = {"working directory=.", "+units/", NULL};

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
}

static CtlExit
control(Ctl *ctl)
{
	begin();
	ctl_unit_check();
	(void) ctl_unit_stop();
	(void) ctl_unit_start();
	puts(ctl_unit_may_be_starting() ? "starting" : "started");
	return CTL_YES;
}

static void
test_unit_has_to_exist(void **state)
{
	static const Case cases[] = {
		{"done: <stop a.service><reset-failed a.service><restart a.service>started", {"unit=a"}},
		{"done: <stop a.service>", {"unit=a.service"}},
		{"done: <stop a.b.service>", {"unit=a.b"}},
		{"refused: *invalid name", {"unit=../a"}},
		{"refused: *cannot use systemd unit", {"shown=LoadState=not-found", "~<stop"}},
		{"done: *starting", {"shown=LoadState=loaded Type=simple MainPID=7"}},
		{"done: *starting", {"shown=LoadState=loaded Type=exec MainPID=7"}},
		{"done: *starting", {"shown=LoadState=loaded Type=idle MainPID=7"}},
		{"done: *started", {"shown=LoadState=loaded Type=simple MainPID=0"}},
		{"done: *started", {"shown=LoadState=loaded Type=forking MainPID=7"}}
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
		take_step(psprintf("+" DROP_IN "=%s", make_cleanup("/etc/postgresql/15/main")));
	begin();
	ctl_unit_plan_restart(!holds("unwanted"));
	ctl_unit_apply();
	if (holds("fails"))
		pg_fatal("a later step has failed");
	ctl_steps_keep();
	show_drop_in(DROP_IN);
	return CTL_YES;
}

static void
test_only_the_own_drop_in_is_changed(void **state)
{
	static const Case cases[] = {
		{"done: *<daemon-reload>*<# Written*Restart=on-abnormal*ExecStartPre=-*\"/etc/postgresql/15/main\"\n>"},
		{"done: <none>", {"not root"}},
		{"done: <none>", {"unwanted"}},
		{"done: <none>", {"unwanted", "read-only"}},
		{"done: *no longer restarts*<none>", {"unwanted", "+" DROP_IN, "!" DROP_INS("15")}},
		{"done: *no longer removes*<none>", {"unwanted", RESTARTS, "+" DROP_IN}},
		{"done: *<none>", {"unwanted", "+" DROP_IN, "+" DROP_INS("15") "/own.conf", "=" DROP_INS("15") "/own.conf"}},
		{"refused: *cannot change file*--auto-restart=off", {"read-only"}},
		{"refused: *cannot change file", {"read-only", "unwanted", "+" DROP_IN}},
		{"refused: *could not change systemd unit", {"daemon-reload fails"}},
		{"refused: *undone", {"fails"}},
		{"refused: *undone", {"fails", "+" DROP_IN "=former"}},
		{"refused: *undone", {"fails", "unwanted", "+" DROP_IN "=former"}},

		/* The unit restarts its server already. */
		{"done: *<# Written*Service]\nExecStartPre=", {RESTARTS, "~Restart="}},
		{"done: *<[[]Service]\nown\nExecStartPre=", {RESTARTS, "+" DROP_IN "=[Service]\nown\n"}},
		{"done: *<[[]Unit]\nown\n[[]Service]\nExecStartPre=", {RESTARTS, "+" DROP_IN "=[Unit]\nown\n"}},
		{"done: *ExecStartPre=", {RESTARTS, "+" DROP_IN "=older " CTL_UNIT_CLEANUP_OPTION, "~older"}},
		{"done: <ExecStartPre=", {RESTARTS, "up to date"}},
		{"done: *warning: cannot change file*<none>", {RESTARTS, "read-only"}}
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
		take_step(psprintf("+" TURN("15") "=%s", make_turn_unit(60)));
	}
	ctl_unit_want_turn(seconds);
	begin();
	ctl_unit_plan_turn(seconds > 0);
	printf(ctl_unit_has_plan() ? "<changed>" : "<same>");
	ctl_unit_apply();
	if (holds("fails"))
		pg_fatal("a later step has failed");
	ctl_steps_keep();
	(void) ctl_unit_stop();
	show_drop_in(TURN("15"));
	return CTL_YES;
}

static void
test_stop_in_turn_is_a_unit_of_its_own(void **state)
{
	static const Case cases[] = {
		{
			"done: <changed><daemon-reload><start pg_leader-turn-*<stop --job-mode=ignore-requirements>*"
			"After=postgresql@15-main.service\nPartOf=postgresql@15-main.service\n*"
			"ExecStop=-* --in-turn --timeout=60 -D \"/etc/postgresql/15/main\"\nTimeoutStopSec=65\n>"
		},
		{"done: <same><stop postgresql@15-main.service><none>", {"seconds=0"}},
		{"done: *<same>", {"has turn", "+" WANTS}},
		{"done: *<changed>", {"has turn"}},
		{"done: *<changed>", {"has turn", "+" WANTS, "is-active fails"}},
		{"done: <changed>*--timeout=90 ", {"has turn", "+" WANTS, "seconds=90"}},
		{
			"done: <changed><daemon-reload><stop pg_leader-turn-*<stop postgresql@15-main.service><none>",
			{"has turn", "+" WANTS, "seconds=0", "!" DROP_INS("15")}
		},
		{"refused: *cannot change file*Leave out --stop-in-turn", {"read-only"}},
		{"refused: *could not change systemd unit", {"start fails"}},
		{"refused: *could not change systemd unit", {"daemon-reload fails", "~<start"}},
		{
			"failed: *could not change systemd unit*undone",
			{"has turn", "+" WANTS, "seconds=0", "daemon-reload fails", "~<stop", "=" TURN("15"), "=" WANTS}
		},
		{"refused: *undone", {"fails"}}
	};

	RUN_CASES(change_turn, debian, NULL, cases);
}

static CtlExit
list_turns(Ctl *ctl)
{
	name_unit("postgresql@18-main.service", "/a \"b\"/%$\xc3\xa4");
	take_step(psprintf("+%s=%s", fact("file", TURN("18")), make_turn_unit(60)));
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
		{"done: </a \"b\"/%$\xc3\xa4>end"},
		{"done: end", {"+" TURN("15")}},
		{"done: end", {"file=units/other.service"}},
		{"done: end", {"file=" TURN("18") ".new"}},
		{"done: end", {"not root"}}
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
		{"done: <daemon-reload><stop postgresql@18-main.service><none>"},
		{"done: *<none>", {"+" DROP_INS("15") "/own.conf=own", "=" DROP_INS("18") "/own.conf=own", "!" DROP_INS("15")}},
		{
			"done: *<own\n*\"/etc/postgresql/18/main\"\n>",
			{"+" DROP_IN "=own\n15/main " CTL_UNIT_CLEANUP_OPTION, "~15/"}
		},
		{
			"done: *PartOf=postgresql@18-main.service*--timeout=7 -D \"/etc/postgresql/18/main\"",
			{"shows turn", "+" TURN("15") "=" TURN_COMMAND "7", "+" WANTS, "!" TURN("15"), "!" DROP_INS("15")}
		},
		{"done: <none>", {"not root", "+" DROP_IN, "=" DROP_IN}},
		{"refused: *could not change systemd unit", {"unit=own-main", "+" DROP_IN}},
		{"refused: *could not change systemd unit", {"unit=postgresql@main"}},
		{"refused: *could not change systemd unit", {"daemon-reload fails"}}
	};

	/* If the turn unit cannot be moved, the drop-ins stay where they are. */
	static const char *const with_turn[] = {"+" TURN("15") "=" TURN_COMMAND "7", "+" WANTS, "+" DROP_IN, NULL};
	static const Case of_turn[] = {
		{"done: *<start pg_leader-turn-postgresql-18-*<stop pg_leader-turn-postgresql-15-", {"!" DROP_IN}},
		{"failed: *could not change systemd unit", {"start fails", "=" TURN("15"), "=" WANTS, "=" DROP_IN, "~<stop"}},
		{"failed: *could not change systemd unit", {"at start: daemon-reload fails", "=" DROP_IN, "~<stop"}}
	};

	RUN_CASES(move, debian, NULL, cases);
	RUN_CASES(move, debian, with_turn, of_turn);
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
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
