/*-------------------------------------------------------------------------
 *
 * test_local.c
 *		Unit tests of how the commands tell whether a server runs and whose files it names, and of how they stop it.
 *
 * If this broke, a command would move the data of a running server, or change the state of another one.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/prctl.h>

#define REAL_LOCAL_SERVER

#include "bin/lib/program.h"
#include "bin/server/changes.h"
#include "bin/server/owner.h"
#include "bin/server/unit.h"
#include "bin/setup/secret_move.h"
#include "common/exposure.h"
#include "host_fixture.h"

#define OWNER		"node/" NODE_OWNER_FILE
#define INNER		"data/" INNER_NODE_DIRECTORY

static const char *const server[] = {"create data/PG_VERSION with text 15", "create data/postgresql.conf", NULL};

void
ctl_owner_become(const char *data_directory, const char *config_directory, const char *unit)
{
}

static CtlLocal *
find(void)
{
	const CtlLocalOptions options = {.directory = on_host("data")};

	setenv("PG_CLUSTER_CONF_ROOT", on_host("etc"), 1);
	setenv("HOME", on_host("home"), 1);
	return ctl_local_find_to_read(&options);
}

static CtlExit
tell_node_directory(Ctl *ctl)
{
	const CtlLocal *local;

	if (holds("configured"))
		take_step(psprintf("configure pg_leader.secret_file = '%s'", on_host("node/secret")));
	if (holds("owner"))
		take_step(psprintf("create " OWNER " with text %s", on_host(fact("owner", NULL))));
	local = find();
	printf("<%s>%s", within_host(local->node_directory), local->has_copied_configuration ? "copy" : "own");
	return CTL_YES;
}

static void
test_node_directory_of_another_server_is_not_used(void **state)
{
	static const Case cases[] = {
		CASE("row 1",
			 "done: <node>own", "configured"),
		CASE("row 2",
			 "done: <data.pg_leader>copy", "configured", "owner=source", "create source/"),
		CASE("row 3",
			 "done: <node>own", "configured", "owner=moved"),
		CASE("row 4",
			 "done: <data.pg_leader>own", "configured", "remove " OWNER),
		CASE("row 5",
			 "done: <data.pg_leader>own")
	};

	RUN_CASES(tell_node_directory, server, NULL, cases);
}

/* The fact "container" says that nothing outside the data's volume lasts. */
bool
ctl_container_lasts_like(const char *directory, const char *model)
{
	return !holds("container");
}

static void
test_new_node_directory_is_out_of_reach(void **state)
{
	static const Case cases[] = {
		CASE("row 6",
			 "done: <data.pg_leader>", "mount data"),
		CASE("row 7",
			 "done: <data.pg_leader>", "container"),
		CASE("row 8",
			 "done: <data.pg_leader>", "mount data", "container", "create data.pg_leader/"),
		CASE("row 9",
			 "done: <" INNER ">", "mount data", "container", "create home/"),
		CASE("row 10",
			 "done: <home/pg_leader.nodes/*-data>", "create home/", "link data/link to data.pg_leader"),
		CASE("row 11",
			 "done: <" INNER ">", "link data/link to data.pg_leader"),
		CASE("row 12",
			 "done: <" INNER ">", "create home/", "link data/link to data.pg_leader", "link data/other to home"),
		CASE("row 13",
			 "done: <data/pg_leader.data.pg_leader>", "mount data", "container", "remove data/PG_VERSION",
			 "create data/pg_leader.data/"),
		CASE("row 14",
			 "done: <data.pg_leader>", "create data/pg_leader.data/"),

		/* One that is in use stays so, until a move has copied all secrets. */
		CASE("row 15",
			 "done: <" INNER ">", "create " INNER "/pgpass"),
		CASE("row 16",
			 "done: <" INNER ">", "create " INNER "/pgpass", "create data.pg_leader/" NODE_OWNER_FILE),
		CASE("row 17",
			 "done: <data.pg_leader>", "create " INNER "/pgpass", "create data.pg_leader/pgpass"),
		CASE("row 18",
			 "done: <data.pg_leader>", "create " INNER "/state/")
	};

	RUN_CASES(tell_node_directory, server, NULL, cases);
}

static CtlExit
tell_exposure(Ctl *ctl)
{
	const char *exposure = exposure_of(on_host(fact("path", "node/secret")), on_host("data"),
									   holds("log") ? on_host(fact("log", NULL)) : "log");

	printf("%s", exposure ? exposure : "safe");
	return CTL_YES;
}

static void
test_exposure(void **state)
{
	static const Case cases[] = {
		CASE("row 19",
			 "done: safe", "create node/secret", "create wal/", "link data/pg_wal to wal", "log=log"),
		CASE("row 20",
			 "done: safe", "path=data.pg_leader/secret"),
		CASE("row 21",
			 "done: is within the data", "path=data/new/secret"),
		CASE("row 22",
			 "done: is within the data", "create data/inner/", "link link to data/inner", "path=link/secret"),
		CASE("row 23",
			 "done: is within the data", "create data/secret", "link link to data/secret", "path=link"),
		CASE("row 24",
			 "done: is within log_directory", "log=node"),
		CASE("row 25",
			 "done: is within log_directory", "create node/", "link log to node", "log=log"),
		CASE("row 26",
			 "done: can be reached *log/link", "create node/", "create log/", "link log/link to node", "log=log"),
		CASE("row 27",
			 "done: can be reached *pg_wal", "create node/", "link data/pg_wal to node"),
		CASE("row 28",
			 "done: can be reached *pg_tblspc/1", "create node/", "create data/pg_tblspc/",
			 "link data/pg_tblspc/1 to node"),
		CASE("row 29",
			 "done: can be reached *data/link", "create node/secret", "link data/link to node/secret")
	};

	RUN_CASES(tell_exposure, server, NULL, cases);
}

static CtlExit
plan_secrets(Ctl *ctl)
{
	const CtlLocalOptions options = {.node_directory = holds("option") ? on_host(fact("option", NULL)) : NULL};
	CtlLocal   *local = find();
	const char *safe_directory;

	ctl_local_examine(local, &options);
	safe_directory = ctl_secret_move_plan(local, &options, holds("update"), ctl->dry_run);
	printf("<%s>", safe_directory ? within_host(safe_directory) : "stays");
	return CTL_YES;
}

static void
test_only_a_new_node_is_refused_an_exposed_place(void **state)
{
	static const Case cases[] = {
		CASE("row 30",
			 "done: <stays>", "option=other"),
		CASE("row 31",
			 "refused: *is within the data directory*--node-directory", "option=data/other"),
		CASE("row 32",
			 "refused: *is within the data directory*--node-directory", "mount data", "container"),
		CASE("row 33",
			 "done: <stays>", "mount data", "container", "create " INNER "/secret"),
		CASE("row 34",
			 "done: <data.pg_leader>", "mount data", "create " INNER "/secret"),
		CASE("row 35",
			 "done: <stays>", "create " INNER "/secret", "option=" INNER),
		CASE("row 36",
			 "done: <stays>", "create " INNER "/secret", "lock " INNER "/" RUN_LOCK_FILE),
		CASE("row 37",
			 "done: <other>", "create " INNER "/secret", "option=other"),
		CASE("row 38",
			 "refused: *is within the data directory", "create " INNER "/secret", "option=data/other"),
		CASE("row 39",
			 "done: <data.pg_leader>", "create " INNER "/pgpass"),
		CASE("row 40",
			 "refused: *is within the data directory", "mount data", "container", "create " INNER "/pgpass"),
		CASE("row 41",
			 "refused: *is within the data directory", "configure pg_leader.secret_file = 'by_hand'"),
		CASE("row 42",
			 "done: <stays>", "mount data", "container", "lock " INNER "/" RUN_LOCK_FILE),
		CASE("row 43",
			 "refused: *is within the data directory", "option=data/other", "lock data/other/" RUN_LOCK_FILE),
		CASE("row 44",
			 "refused: *belongs to the server in", "create " INNER "/secret", "option=node",
			 "create " OWNER " with text /"),
		CASE("row 45",
			 "done: <stays>", "create " INNER "/secret", "create data.pg_leader/" NODE_OWNER_FILE " with text /"),
		CASE("row 46",
			 "done: <data.pg_leader>", "update", "configure pg_leader.secret_file = 'by_hand'")
	};

	RUN_CASES(plan_secrets, server, NULL, cases);
}

/* The fact "hidden" keeps this process from seeing the working directory of any process, as in a container. */
int
stat(const char *path, struct stat *found)
{
	errno = EACCES;
	return holds("hidden") && fnmatch("/proc/*/cwd", path, 0) == 0 ? -1 : fstatat(AT_FDCWD, path, found, 0);
}

/* The command itself plays the postmaster, if it works in the data directory. */
static void
write_lock_file(void)
{
	take_step(psprintf(RUNNING " with text %s%d\n\n\n\n\n\n\n%s\n",
					   fact("process", ""), (int) getpid(), fact("status", "")));
}

/* A server that is late appears at a pause. */
static void
start_server(void)
{
	event(start_lock_is_taken(on_host("data")) ? "locked start" : "start");
	if (holds("slow"))
	{
		pg_usleep(10000000);
		take_step(psprintf("at pause: at pause: " RUNNING " with text %d", (int) getpid()));
	}
	else if (!holds("start fails"))
		write_lock_file();
}

/* Plays "pg_ctl start" and "pg_ctl stop", whose own verdict counts for nothing. */
bool
ctl_program_run(const char *const *arguments, int flags, char **output)
{
	*output = pg_strdup("");
	for (const char *const *argument = arguments; *argument && holds("arguments"); argument++)
		printf("%s ", is_absolute_path(*argument) ? within_host(*argument) : *argument);
	if (strcmp(arguments[1], "start") == 0)
	{
		start_server();
		return holds("start fails");
	}
	event(start_lock_is_taken(on_host("data")) ? "hold" : "stop");
	if (!holds("server goes on"))
		take_step(STOPPED);
	return true;
}

char *
ctl_unit_start(void)
{
	event("unit");
	start_server();
	return pg_strdup("");
}

char *
ctl_unit_stop(void)
{
	event("unit stop");
	return pg_strdup("");
}

bool
ctl_unit_may_be_starting(void)
{
	return holds("slow");
}

static void
call(CtlLocal *local, const char *name)
{
	if (strcmp(name, "keep") == 0)
		ctl_postmaster_keep_stopped(local);
	else if (strcmp(name, "stop") == 0)
		ctl_postmaster_stop(local);
	else if (strcmp(name, "allow") == 0)
		ctl_postmaster_allow_start();
	else if (strcmp(name, "start") == 0)
		ctl_postmaster_start(local);
	else if (strcmp(name, "member") == 0)
		ctl_postmaster_start_member(local, holds("--dry-run"));
	else if (strcmp(name, "restore") == 0)
		ctl_postmaster_restore_on_failure(local);
	else if (strcmp(name, "prepare") == 0)
		ctl_changes_prepare(local, holds("--dry-run"));
	else if (strcmp(name, "begin") == 0)
		ctl_changes_begin(local, "test");
	else if (strcmp(name, "check") == 0)
		ctl_postmaster_check_running(local);
	else if (strcmp(name, "look") == 0)
		puts(ctl_postmaster_is_running(local) ? "running" : "down");
	else if (strcmp(name, "appear") == 0)
		write_lock_file();
	else if (strcmp(name, "replace") == 0)
	{
		take_step(STOPPED);
		take_step(psprintf("at pause: " RUNNING " with text %d", (int) getpid()));
	}
	else
		pg_fatal("a later step has failed");
}

/* Takes the steps that the fact "calls" lists, and tells whether a server could start afterwards. */
static CtlExit
control(Ctl *ctl)
{
	CtlLocal   *local = find();
	char	   *calls = pg_strdup(fact("calls", "keep"));

	signal(SIGHUP, SIG_IGN);
	assert_int_equal(prctl(PR_SET_NAME, fact("program", "other")), 0);
	local->unit = holds("unit") ? "unit" : NULL;
	if (holds("configuration"))
		local->config_directory = on_host(fact("configuration", NULL));
	local->is_private = holds("private");
	local->is_outside_cluster = holds("outside the cluster");
	simple_string_list_append(&local->former_options, "--former");
	if (holds("process"))
		write_lock_file();
	if (holds("served by run"))
		assert_int_equal(flock(open(on_host("data.pg_leader/" RUN_LOCK_FILE), O_RDONLY), LOCK_SH), 0);
	while (calls)
		call(local, strsep(&calls, " "));
	ctl_steps_keep();
	puts(start_lock_is_taken(local->data_directory) ? "locked" : "free");
	return CTL_YES;
}

static const char *const running[] = {
	"process", "working directory=data", "create data.pg_leader/" RUN_LOCK_FILE, NULL
};

static void
test_server_is_stopped_and_stays_so(void **state)
{
	static const Case cases[] = {
		CASE("row 47",
			 "done: stopping the server\n<hold>\nlocked"),
		CASE("row 48",
			 "done: *pg_ctl stop -s -w -t 3600 -m fast -D data <hold>", "arguments"),
		CASE("row 49",
			 "done: *<hold>\nlocked", "calls=keep keep"),
		CASE("row 50",
			 "done: *<hold>\nfree", "calls=keep allow"),
		CASE("row 51",
			 "done: *<hold>\nfree", "calls=keep keep allow"),
		CASE("row 52",
			 "done: *<hold>\nlocked", "calls=keep stop"),
		CASE("row 53",
			 "done: *<hold>\nlocked", "process=-"),
		CASE("row 54",
			 "done: locked", "no process"),
		CASE("row 55",
			 "done: locked", "working directory=node", "expect file data/postmaster.pid"),
		CASE("row 56",
			 "done: locked", "working directory=node", "program=postgres"),
		CASE("row 57",
			 "refused: *<hold>*<hold>*could not stop", "server goes on"),
		CASE("row 58",
			 "done: *<hold>*<hold>\nlocked", "server goes on", "at hold: at hold: no server goes on"),
		CASE("row 59",
			 "refused: *server of a container", "served by run", "expect no output <hold"),
		CASE("row 60",
			 "refused: *server of a container", "served by run", "no process"),

		/*
		 * A unit may be about to restart the server, or may not have started
		 * it.
		 */
		CASE("row 61",
			 "done: <unit stop>\nlocked", "unit", "no process"),
		CASE("row 62",
			 "done: *<unit stop>\n<hold>\nlocked", "unit"),

		/*
		 * Only the name of a process tells whether it is a server if its
		 * working directory is hidden.
		 */
		CASE("row 63",
			 "done: *<hold>\nlocked", "hidden", "program=postgres"),
		CASE("row 64",
			 "done: *<hold>\nlocked", "hidden", "program=postmaster"),
		CASE("row 65",
			 "done: locked", "hidden"),

		/* A postmaster that restarts in place replaces its lock file. */
		CASE("row 66",
			 "done: running\nrunning", "calls=look replace look"),
		CASE("row 67",
			 "done: running\nrunning", "calls=look replace look", "hidden", "program=postgres")
	};

	RUN_CASES(control, server, running, cases);
}

static void
test_server_is_started(void **state)
{
	static const Case cases[] = {
		CASE("row 68",
			 "done: free", "calls=start"),
		CASE("row 69",
			 "done: starting*<start>\nfree", "calls=start", "no process"),
		CASE("row 70",
			 "done: *<hold>*<start>\nfree", "calls=keep start"),
		CASE("row 71",
			 "done: *<hold>*<locked start>\nlocked", "calls=keep start", "outside the cluster"),
		CASE("row 72",
			 "done: *<hold>*<hold>*<start>\nfree", "calls=keep appear start"),
		CASE("row 73",
			 "done: *<stop>*<start>\nfree", "calls=start", "status=stopping"),
		CASE("row 74",
			 "done: *<unit>\n<start>", "calls=start", "no process", "unit"),
		CASE("row 75",
			 "refused: *could not start", "calls=start", "no process", "start fails"),
		CASE("row 76",
			 "done: *to appear\nfree", "calls=start", "no process", "slow"),
		CASE("row 77",
			 "done: *<start>*free", "calls=start", "no process", "slow", "unit"),
		CASE("row 78",
			 "done: *-o  --listen_addresses= --archive_command= --archive_library= *on_leader_change= <start>",
			 "calls=start", "no process", "private", "arguments"),
		CASE("row 79",
			 "done: *<start>", "calls=member", "no process"),
		CASE("row 80",
			 "refused: *does not run", "calls=member", "no process", "--dry-run", "expect no output <start"),
		CASE("row 81",
			 "done: free", "calls=member", "status=stopping", "--dry-run"),

		/* After a failure, the server is as it was found. */
		CASE("row 82",
			 "refused: *<hold>*--former*<start>", "calls=restore keep fail", "arguments",
			 "expect file data/postmaster.pid"),
		CASE("row 83",
			 "refused: *<start>*<stop>", "calls=restore start fail", "no process",
			 "expect no file data/postmaster.pid"),
		CASE("row 84",
			 "done: free", "calls=check"),
		CASE("row 85",
			 "refused: *the server has ended", "calls=check", "no process")
	};

	RUN_CASES(control, server, running, cases);
}

bool
ctl_unit_is_controlled(void)
{
	return holds("root");
}

void
ctl_unit_check(void)
{
	event("unit check");
}

static void
test_command_has_the_server_to_itself(void **state)
{
	static const char *const stopped[] = {"calls=prepare", "create data.pg_leader/" RUN_LOCK_FILE, NULL};
	static const Case cases[] = {
		CASE("row 86",
			 "done: "),
		CASE("row 87",
			 "refused: *in use by a server", "served by run"),
		CASE("row 88",
			 "refused: *in use by a server", "served by run", "--dry-run"),
		CASE("row 89",
			 "refused: *in use by a server", "lock data/pg_leader/" STATE_LOCK_NAME),
		CASE("row 90",
			 "done: ", "lock data/pg_leader/" STATE_LOCK_NAME, "process", "working directory=data"),
		CASE("row 91",
			 "done: ", "lock node/state/" STATE_LOCK_NAME, "configure pg_leader.state_directory = '../node/state'"),
		CASE("row 92",
			 "done: ", "lock data/pg_leader/" STATE_LOCK_NAME, "at pause: remove data/pg_leader/" STATE_LOCK_NAME),
		CASE("row 93",
			 "refused: *only root can", "unit"),
		CASE("row 94",
			 "done: *needs root", "unit", "--dry-run"),
		CASE("row 95",
			 "refused: *another pg_leaderctl", "lock data.pg_leader/"),
		CASE("row 96",
			 "refused: *another pg_leaderctl", "lock data.pg_leader/", "calls=begin"),
		CASE("row 97",
			 "refused: *later step", "remove data.pg_leader", "calls=begin fail"),
		CASE("row 98",
			 "failed: *later step", "calls=begin fail", "expect file data.pg_leader/" NODE_OWNER_FILE),
		CASE("row 99",
			 "done: <unit check>", "unit", "root"),
		CASE("row 100",
			 "done: ", "create data.pg_leader/" NODE_OWNER_FILE " with text $HOST/moved"),
		CASE("row 101",
			 "refused: *pg_ctl cannot start", "configuration=a$b"),
		CASE("row 102",
			 "refused: *pg_ctl cannot start", "configuration=a\\\\b"),
		CASE("row 103",
			 "done: ", "configuration=a$b", "unit", "root")
	};

	RUN_CASES(control, server, stopped, cases);
}

static void
tell_locks(void)
{
	const char *node = on_host("node");

	printf("<%s%s%s>", ctl_container_is_supervised(node) ? "run" : "",
		   ctl_container_has_server(node, NULL) ? " server" : "", ctl_container_is_locked(node) ? " hold" : "");
}

static CtlExit
lock_volume(Ctl *ctl)
{
	int			lock;

	tell_locks();
	lock = ctl_container_lock_volume(on_host("node"), on_host("data"));
	tell_locks();
	ctl_container_begin_service(lock);
	tell_locks();
	ctl_container_end_service(lock);
	(void) ctl_container_hold(on_host("node"));
	tell_locks();
	return CTL_YES;
}

static void
test_locks_of_a_container(void **state)
{
	static const Case cases[] = {
		CASE("row 104",
			 "done: <><run><run server><run hold>"),
		CASE("row 105",
			 "refused: *another pg_leaderctl", "lock node/" RUN_LOCK_FILE)
	};

	RUN_CASES(lock_volume, server, NULL, cases);
}

static CtlExit
remove_guard(Ctl *ctl)
{
	if (holds("socket"))
		assert_int_equal(mknod(on_host("data/standby.signal"), S_IFSOCK | S_IRUSR, 0), 0);
	puts(ctl_local_is_standby(find()) ? "standby" : "no standby");
	ctl_local_remove_guard(find());
	return CTL_YES;
}

static void
test_only_a_guard_is_removed(void **state)
{
	static const Case cases[] = {
		CASE("row 106",
			 "done: no standby"),
		CASE("row 107",
			 "done: standby", "create data/standby.signal", "expect file data/standby.signal"),
		CASE("row 108",
			 "done: standby", "create data/standby.signal with text own", "expect file data/standby.signal"),
		CASE("row 109",
			 "done: no standby", "create data/standby.signal with text " GUARD_SENTINEL,
			 "expect no file data/standby.signal"),
		CASE("row 110",
			 "done: no standby", "socket", "expect no file data/standby.signal"),
		CASE("row 111",
			 "done: no standby", "create other", "link data/standby.signal to other",
			 "expect no file data/standby.signal", "expect file other"),
		CASE("row 112",
			 "done: ", "create data/" PROMOTION_FILE " with text " GUARD_SENTINEL,
			 "expect no file data/" PROMOTION_FILE)
	};

	RUN_CASES(remove_guard, server, NULL, cases);
}

static CtlExit
choose_server(Ctl *ctl)
{
	const CtlLocalOptions options = {.directory = fact("directory", NULL),.cluster = fact("--cluster", NULL)};
	const CtlLocal *local;

	unsetenv("PGDATA");
	setenv("PG_CLUSTER_CONF_ROOT", on_host("etc"), 1);
	setenv("HOME", on_host("home"), 1);
	local = ctl_local_find_to_read(&options);
	printf("<%s><%s>", local->cluster ? local->cluster : "", within_host(local->data_directory));
	return CTL_YES;
}

static void
test_server_has_to_be_named_clearly(void **state)
{
	static const char *const debian[] = {
		"create etc/15/main/postgresql.conf with text data_directory = '$HOST/main'",
		"create main/PG_VERSION with text 15", "working directory=.", NULL
	};
	static const Case cases[] = {
		CASE("row 113",
			 "done: <15/main><main>"),
		CASE("row 114",
			 "done: <><data>", "directory=data"),
		CASE("row 115",
			 "done: <15/main><main>", "directory=main"),
		CASE("row 116",
			 "done: <15/main><main>", "directory=15/main"),
		CASE("row 117",
			 "done: <15/main><main>", "--cluster=15-main", "create etc/15/other/postgresql.conf"),
		CASE("row 118",
			 "refused: *could not tell which", "create etc/15/other/postgresql.conf"),
		CASE("row 119",
			 "refused: *cannot be used together", "--cluster=15/main", "directory=main"),
		CASE("row 120",
			 "refused: *no Debian cluster", "--cluster=15/other", "create etc/15/other/"),
		CASE("row 121",
			 "refused: *no Debian cluster", "--cluster=old/main", "create etc/old/main/postgresql.conf")
	};

	RUN_CASES(choose_server, server, debian, cases);
}

static CtlExit
move_secrets(Ctl *ctl)
{
	CtlLocal   *local = find();

	ctl_secret_move(local, ctl_secret_move_plan(local, ctl->local, true, ctl->dry_run), TO_OWN);
	printf("<%s>", ctl_editor_get(ctl_local_editor(local), fact("name", "pg_leader.secret_file"), "unset"));
	return CTL_YES;
}

#define BESIDE		"data.pg_leader"
#define IN_USE(secret_file, conninfo)	"?AS secret_file => secret_file=$HOST/" secret_file ",conninfo=" conninfo
#define OLD_LOGIN	"passfile=$HOST/" INNER "/pgpass"
#define MOVED		"done: *the secrets are now in"
#define NOT_YET		"failed: *does not use the secrets"
#define KEPT		"expect file " INNER "/secret with text hush", "expect file " INNER "/pgpass with text word"

static void
test_secrets_are_removed_only_when_their_copies_are_in_use(void **state)
{
	static const char *const exposed[] = {
		"create " INNER "/secret with text hush", "create " INNER "/pgpass with text word",
		"create " INNER "/" NODE_OWNER_FILE " with text $HOST/data",
		"configure pg_leader.secret_file = '$HOST/" INNER "/secret'", "?context = 'sighup' => row=",
		IN_USE(BESIDE "/secret", ""), NULL
	};
	static const Case cases[] = {
		CASE("row 122",
			 MOVED "*<*/" BESIDE "/secret>", "expect file " BESIDE "/secret with text hush",
			 "expect file " BESIDE "/pgpass with text word", "expect no file " INNER "/*"),
		CASE("row 123",
			 MOVED, "expect no file " BESIDE "/" NODE_JOIN_FILE, "expect no file " BESIDE "/moved_from"),
		CASE("row 124",
			 MOVED, "create " INNER "/state/state with text vote", "expect file " INNER "/state/state with text vote"),
		CASE("row 125",
			 MOVED "*<*" BESIDE "/pgpass*>", "name=primary_conninfo", "configure primary_conninfo = '" OLD_LOGIN "'"),
		CASE("row 126",
			 MOVED "*<passfile=/own>", "name=primary_conninfo", "configure primary_conninfo = 'passfile=/own'"),
		CASE("row 127",
			 MOVED, IN_USE("other", "")),
		CASE("row 128",
			 MOVED, IN_USE(INNER "/secret", ""), "at pause: " IN_USE(BESIDE "/secret", "")),
		CASE("row 129",
			 NOT_YET, IN_USE(INNER "/secret", ""), KEPT),
		CASE("row 130",
			 NOT_YET, IN_USE(BESIDE "/secret", OLD_LOGIN), KEPT),
		CASE("row 131",
			 "done: *Restart the server", "?context = 'sighup' =>", KEPT, "expect no file " BESIDE),
		CASE("row 132",
			 "done: *is within the data directory", "mount data", "container", KEPT, "expect no output are now in")
	};
	static const char *const safe[] = {
		"create node/secret with text hush", "configure pg_leader.secret_file = '$HOST/node/secret'",
		IN_USE("node/secret", ""), "?context = 'sighup' => row=", NULL
	};
	static const Case of_safe[] = {
		CASE("row 133",
			 "done: <*/node/secret>", "expect no output are now in"),
		CASE("row 134",
			 MOVED, "configure pg_leader.secret_file = own", "create data/own with text a", "create " BESIDE "/",
			 "expect no file data/own", "expect file " BESIDE "/secret with text a"),
		CASE("row 135",
			 MOVED, "create " INNER "/secret", "expect no file " INNER "/secret",
			 "expect file node/secret with text hush"),

		/* An interrupted run has listed these. */
		CASE("row 136",
			 MOVED, "create node/moved_from with text $HOST/node/secret\n", "expect file node/secret with text hush"),
		CASE("row 137",
			 MOVED, "create node/moved_from with text $HOST/own\n", "create own", "expect file own"),
		CASE("row 138",
			 MOVED, "create node/moved_from with text $HOST/data\n", "expect file data/PG_VERSION")
	};

	RUN_CASES(move_secrets, server, exposed, cases);
	RUN_CASES(move_secrets, server, safe, of_safe);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_node_directory_of_another_server_is_not_used),
		TEST(test_new_node_directory_is_out_of_reach),
		TEST(test_exposure),
		TEST(test_only_a_new_node_is_refused_an_exposed_place),
		TEST(test_server_is_stopped_and_stays_so),
		TEST(test_server_is_started),
		TEST(test_command_has_the_server_to_itself),
		TEST(test_locks_of_a_container),
		TEST(test_only_a_guard_is_removed),
		TEST(test_server_has_to_be_named_clearly),
		TEST(test_secrets_are_removed_only_when_their_copies_are_in_use),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
