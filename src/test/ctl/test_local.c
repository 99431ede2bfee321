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

static const char *const server[] = {"+data/PG_VERSION=15", "+data/postgresql.conf", NULL};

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
		take_step(psprintf("%%pg_leader.secret_file = '%s'", on_host("node/secret")));
	if (holds("owner"))
		take_step(psprintf("+" OWNER "=%s", on_host(fact("owner", NULL))));
	local = find();
	printf("<%s>%s", within_host(local->node_directory), local->has_copied_configuration ? "copy" : "own");
	return CTL_YES;
}

static void
test_node_directory_of_another_server_is_not_used(void **state)
{
	static const Case cases[] = {
		{"done: <node>own", {"configured"}},
		{"done: <data.pg_leader>copy", {"configured", "owner=source", "+source/"}},
		{"done: <node>own", {"configured", "owner=moved"}},
		{"done: <data.pg_leader>own", {"configured", "-" OWNER}},
		{"done: <data.pg_leader>own"}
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
		{"done: <data.pg_leader>", {"^data"}},
		{"done: <data.pg_leader>", {"container"}},
		{"done: <data.pg_leader>", {"^data", "container", "+data.pg_leader/"}},
		{"done: <" INNER ">", {"^data", "container", "+home/"}},
		{"done: <home/pg_leader.nodes/*-data>", {"+home/", "@data/link=data.pg_leader"}},
		{"done: <" INNER ">", {"@data/link=data.pg_leader"}},
		{"done: <" INNER ">", {"+home/", "@data/link=data.pg_leader", "@data/other=home"}},
		{"done: <data/pg_leader.data.pg_leader>", {"^data", "container", "-data/PG_VERSION", "+data/pg_leader.data/"}},
		{"done: <data.pg_leader>", {"+data/pg_leader.data/"}},

		/* One that is in use stays so, until a move has copied all secrets. */
		{"done: <" INNER ">", {"+" INNER "/pgpass"}},
		{"done: <" INNER ">", {"+" INNER "/pgpass", "+data.pg_leader/" NODE_OWNER_FILE}},
		{"done: <data.pg_leader>", {"+" INNER "/pgpass", "+data.pg_leader/pgpass"}},
		{"done: <data.pg_leader>", {"+" INNER "/state/"}}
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
		{"done: safe", {"+node/secret", "+wal/", "@data/pg_wal=wal", "log=log"}},
		{"done: safe", {"path=data.pg_leader/secret"}},
		{"done: is within the data", {"path=data/new/secret"}},
		{"done: is within the data", {"+data/inner/", "@link=data/inner", "path=link/secret"}},
		{"done: is within the data", {"+data/secret", "@link=data/secret", "path=link"}},
		{"done: is within log_directory", {"log=node"}},
		{"done: is within log_directory", {"+node/", "@log=node", "log=log"}},
		{"done: can be reached *log/link", {"+node/", "+log/", "@log/link=node", "log=log"}},
		{"done: can be reached *pg_wal", {"+node/", "@data/pg_wal=node"}},
		{"done: can be reached *pg_tblspc/1", {"+node/", "+data/pg_tblspc/", "@data/pg_tblspc/1=node"}},
		{"done: can be reached *data/link", {"+node/secret", "@data/link=node/secret"}}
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
		{"done: <stays>", {"option=other"}},
		{"refused: *is within the data directory*--node-directory", {"option=data/other"}},
		{"refused: *is within the data directory*--node-directory", {"^data", "container"}},
		{"done: <stays>", {"^data", "container", "+" INNER "/secret"}},
		{"done: <data.pg_leader>", {"^data", "+" INNER "/secret"}},
		{"done: <stays>", {"+" INNER "/secret", "option=" INNER}},
		{"done: <stays>", {"+" INNER "/secret", "#" INNER "/" RUN_LOCK_FILE}},
		{"done: <other>", {"+" INNER "/secret", "option=other"}},
		{"refused: *is within the data directory", {"+" INNER "/secret", "option=data/other"}},
		{"done: <data.pg_leader>", {"+" INNER "/pgpass"}},
		{"refused: *is within the data directory", {"^data", "container", "+" INNER "/pgpass"}},
		{"refused: *is within the data directory", {"%pg_leader.secret_file = 'by_hand'"}},
		{"done: <stays>", {"^data", "container", "#" INNER "/" RUN_LOCK_FILE}},
		{"refused: *is within the data directory", {"option=data/other", "#data/other/" RUN_LOCK_FILE}},
		{"refused: *belongs to the server in", {"+" INNER "/secret", "option=node", "+" OWNER "=/"}},
		{"done: <stays>", {"+" INNER "/secret", "+data.pg_leader/" NODE_OWNER_FILE "=/"}},
		{"done: <data.pg_leader>", {"update", "%pg_leader.secret_file = 'by_hand'"}}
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
	take_step(psprintf(RUNNING "=%s%d\n\n\n\n\n\n\n%s\n", fact("process", ""), (int) getpid(), fact("status", "")));
}

/* A server that is late appears at a pause. */
static void
start_server(void)
{
	event(start_lock_is_taken(on_host("data")) ? "locked start" : "start");
	if (holds("slow"))
	{
		pg_usleep(10000000);
		take_step(psprintf("at pause: at pause: " RUNNING "=%d", (int) getpid()));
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
		take_step(psprintf("at pause: " RUNNING "=%d", (int) getpid()));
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

static const char *const running[] = {"process", "working directory=data", "+data.pg_leader/" RUN_LOCK_FILE, NULL};

static void
test_server_is_stopped_and_stays_so(void **state)
{
	static const Case cases[] = {
		{"done: stopping the server\n<hold>\nlocked"},
		{"done: *pg_ctl stop -s -w -t 3600 -m fast -D data <hold>", {"arguments"}},
		{"done: *<hold>\nlocked", {"calls=keep keep"}},
		{"done: *<hold>\nfree", {"calls=keep allow"}},
		{"done: *<hold>\nfree", {"calls=keep keep allow"}},
		{"done: *<hold>\nlocked", {"calls=keep stop"}},
		{"done: *<hold>\nlocked", {"process=-"}},
		{"done: locked", {"no process"}},
		{"done: locked", {"working directory=node", "=data/postmaster.pid"}},
		{"done: locked", {"working directory=node", "program=postgres"}},
		{"refused: *<hold>*<hold>*could not stop", {"server goes on"}},
		{"done: *<hold>*<hold>\nlocked", {"server goes on", "at hold: at hold: no server goes on"}},
		{"refused: *server of a container", {"served by run", "~<hold"}},
		{"refused: *server of a container", {"served by run", "no process"}},

		/*
		 * A unit may be about to restart the server, or may not have started
		 * it.
		 */
		{"done: <unit stop>\nlocked", {"unit", "no process"}},
		{"done: *<unit stop>\n<hold>\nlocked", {"unit"}},

		/*
		 * Only the name of a process tells whether it is a server if its
		 * working directory is hidden.
		 */
		{"done: *<hold>\nlocked", {"hidden", "program=postgres"}},
		{"done: *<hold>\nlocked", {"hidden", "program=postmaster"}},
		{"done: locked", {"hidden"}},

		/* A postmaster that restarts in place replaces its lock file. */
		{"done: running\nrunning", {"calls=look replace look"}},
		{"done: running\nrunning", {"calls=look replace look", "hidden", "program=postgres"}}
	};

	RUN_CASES(control, server, running, cases);
}

static void
test_server_is_started(void **state)
{
	static const Case cases[] = {
		{"done: free", {"calls=start"}},
		{"done: starting*<start>\nfree", {"calls=start", "no process"}},
		{"done: *<hold>*<start>\nfree", {"calls=keep start"}},
		{"done: *<hold>*<locked start>\nlocked", {"calls=keep start", "outside the cluster"}},
		{"done: *<hold>*<hold>*<start>\nfree", {"calls=keep appear start"}},
		{"done: *<stop>*<start>\nfree", {"calls=start", "status=stopping"}},
		{"done: *<unit>\n<start>", {"calls=start", "no process", "unit"}},
		{"refused: *could not start", {"calls=start", "no process", "start fails"}},
		{"done: *to appear\nfree", {"calls=start", "no process", "slow"}},
		{"done: *<start>*free", {"calls=start", "no process", "slow", "unit"}},
		{
			"done: *-o  --listen_addresses= --archive_command= --archive_library= *on_leader_change= <start>",
			{"calls=start", "no process", "private", "arguments"}
		},
		{"done: *<start>", {"calls=member", "no process"}},
		{"refused: *does not run", {"calls=member", "no process", "--dry-run", "~<start"}},
		{"done: free", {"calls=member", "status=stopping", "--dry-run"}},

		/* After a failure, the server is as it was found. */
		{"refused: *<hold>*--former*<start>", {"calls=restore keep fail", "arguments", "=data/postmaster.pid"}},
		{"refused: *<start>*<stop>", {"calls=restore start fail", "no process", "!data/postmaster.pid"}},
		{"done: free", {"calls=check"}},
		{"refused: *the server has ended", {"calls=check", "no process"}}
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
	static const char *const stopped[] = {"calls=prepare", "+data.pg_leader/" RUN_LOCK_FILE, NULL};
	static const Case cases[] = {
		{"done: "},
		{"refused: *in use by a server", {"served by run"}},
		{"refused: *in use by a server", {"served by run", "--dry-run"}},
		{"refused: *in use by a server", {"#data/pg_leader/" STATE_LOCK_NAME}},
		{"done: ", {"#data/pg_leader/" STATE_LOCK_NAME, "process", "working directory=data"}},
		{"done: ", {"#node/state/" STATE_LOCK_NAME, "%pg_leader.state_directory = '../node/state'"}},
		{"done: ", {"#data/pg_leader/" STATE_LOCK_NAME, "at pause: -data/pg_leader/" STATE_LOCK_NAME}},
		{"refused: *only root can", {"unit"}},
		{"done: *needs root", {"unit", "--dry-run"}},
		{"refused: *another pg_leaderctl", {"#data.pg_leader/"}},
		{"refused: *another pg_leaderctl", {"#data.pg_leader/", "calls=begin"}},
		{"refused: *later step", {"-data.pg_leader", "calls=begin fail"}},
		{"failed: *later step", {"calls=begin fail", "=data.pg_leader/" NODE_OWNER_FILE}},
		{"done: <unit check>", {"unit", "root"}},
		{"done: ", {"+data.pg_leader/" NODE_OWNER_FILE "=$HOST/moved"}},
		{"refused: *pg_ctl cannot start", {"configuration=a$b"}},
		{"refused: *pg_ctl cannot start", {"configuration=a\\\\b"}},
		{"done: ", {"configuration=a$b", "unit", "root"}}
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
		{"done: <><run><run server><run hold>"},
		{"refused: *another pg_leaderctl", {"#node/" RUN_LOCK_FILE}}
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
		{"done: no standby"},
		{"done: standby", {"+data/standby.signal", "=data/standby.signal"}},
		{"done: standby", {"+data/standby.signal=own", "=data/standby.signal"}},
		{"done: no standby", {"+data/standby.signal=" GUARD_SENTINEL, "!data/standby.signal"}},
		{"done: no standby", {"socket", "!data/standby.signal"}},
		{"done: no standby", {"+other", "@data/standby.signal=other", "!data/standby.signal", "=other"}},
		{"done: ", {"+data/" PROMOTION_FILE "=" GUARD_SENTINEL, "!data/" PROMOTION_FILE}}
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
		"+etc/15/main/postgresql.conf=data_directory = '$HOST/main'", "+main/PG_VERSION=15", "working directory=.", NULL
	};
	static const Case cases[] = {
		{"done: <15/main><main>"},
		{"done: <><data>", {"directory=data"}},
		{"done: <15/main><main>", {"directory=main"}},
		{"done: <15/main><main>", {"directory=15/main"}},
		{"done: <15/main><main>", {"--cluster=15-main", "+etc/15/other/postgresql.conf"}},
		{"refused: *could not tell which", {"+etc/15/other/postgresql.conf"}},
		{"refused: *cannot be used together", {"--cluster=15/main", "directory=main"}},
		{"refused: *no Debian cluster", {"--cluster=15/other", "+etc/15/other/"}},
		{"refused: *no Debian cluster", {"--cluster=old/main", "+etc/old/main/postgresql.conf"}}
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
#define KEPT		"=" INNER "/secret=hush", "=" INNER "/pgpass=word"

static void
test_secrets_are_removed_only_when_their_copies_are_in_use(void **state)
{
	static const char *const exposed[] = {
		"+" INNER "/secret=hush", "+" INNER "/pgpass=word", "+" INNER "/" NODE_OWNER_FILE "=$HOST/data",
		"%pg_leader.secret_file = '$HOST/" INNER "/secret'", "?context = 'sighup' => row=",
		IN_USE(BESIDE "/secret", ""), NULL
	};
	static const Case cases[] = {
		{MOVED "*<*/" BESIDE "/secret>", {"=" BESIDE "/secret=hush", "=" BESIDE "/pgpass=word", "!" INNER "/*"}},
		{MOVED, {"!" BESIDE "/" NODE_JOIN_FILE, "!" BESIDE "/moved_from"}},
		{MOVED, {"+" INNER "/state/state=vote", "=" INNER "/state/state=vote"}},
		{MOVED "*<*" BESIDE "/pgpass*>", {"name=primary_conninfo", "%primary_conninfo = '" OLD_LOGIN "'"}},
		{MOVED "*<passfile=/own>", {"name=primary_conninfo", "%primary_conninfo = 'passfile=/own'"}},
		{MOVED, {IN_USE("other", "")}},
		{MOVED, {IN_USE(INNER "/secret", ""), "at pause: " IN_USE(BESIDE "/secret", "")}},
		{NOT_YET, {IN_USE(INNER "/secret", ""), KEPT}},
		{NOT_YET, {IN_USE(BESIDE "/secret", OLD_LOGIN), KEPT}},
		{"done: *Restart the server", {"?context = 'sighup' =>", KEPT, "!" BESIDE}},
		{"done: *is within the data directory", {"^data", "container", KEPT, "~are now in"}}
	};
	static const char *const safe[] = {
		"+node/secret=hush", "%pg_leader.secret_file = '$HOST/node/secret'", IN_USE("node/secret", ""),
		"?context = 'sighup' => row=", NULL
	};
	static const Case of_safe[] = {
		{"done: <*/node/secret>", {"~are now in"}},
		{MOVED, {"%pg_leader.secret_file = own", "+data/own=a", "+" BESIDE "/", "!data/own", "=" BESIDE "/secret=a"}},
		{MOVED, {"+" INNER "/secret", "!" INNER "/secret", "=node/secret=hush"}},

		/* An interrupted run has listed these. */
		{MOVED, {"+node/moved_from=$HOST/node/secret\n", "=node/secret=hush"}},
		{MOVED, {"+node/moved_from=$HOST/own\n", "+own", "=own"}},
		{MOVED, {"+node/moved_from=$HOST/data\n", "=data/PG_VERSION"}}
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
