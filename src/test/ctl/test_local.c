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
#include "bin/node/secret_move.h"
#include "bin/server/changes.h"
#include "bin/server/owner.h"
#include "bin/server/unit.h"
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
		CASE("a server uses the configured node directory that names it",
			 "done: <node>own", "configured"),
		CASE("a copy does not use the node directory of its source",
			 "done: <data.pg_leader>copy", "configured", "owner=source", "create source/"),
		CASE("a data directory that has moved keeps its node directory",
			 "done: <node>own", "configured", "owner=moved"),
		CASE("data that was moved behind a link keeps its node directory",
			 "done: <node>own", "configured", "owner=former", "link former to data"),
		CASE("a copy of such data is still a copy",
			 "done: <data.pg_leader>copy", "configured", "owner=former", "create source/", "link former to source"),
		CASE("without a configuration, the node directory is found beside the link",
			 "done: <data.pg_leader>", "remove data", "create volume/", "link data to volume",
			 "create data.pg_leader/" NODE_OWNER_FILE " with text $HOST/data"),
		CASE("the one beside the link is not used if it belongs to other data",
			 "done: <volume.pg_leader>", "remove data", "create volume/", "link data to volume", "create source/",
			 "create data.pg_leader/" NODE_OWNER_FILE " with text $HOST/source"),
		CASE("a directory that names no owner is no node directory",
			 "done: <data.pg_leader>own", "configured", "remove " OWNER),
		CASE("by default, the node directory is beside the data directory",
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
		CASE("on a host, the node directory is beside a data directory that is a mount point",
			 "done: <data.pg_leader>", "mount data"),
		CASE("in a container, the node directory is beside a data directory within a volume",
			 "done: <data.pg_leader>", "container"),
		CASE("in a container, an existing directory beside the volume is used",
			 "done: <data.pg_leader>", "mount data", "container", "create data.pg_leader/"),
		CASE("in a container, the node directory is within a data directory that is the whole volume",
			 "done: <" INNER ">", "mount data", "container", "create home/"),
		CASE("the node directory is in the home directory if a link exposes the usual place",
			 "done: <home/pg_leader.nodes/*-data>", "create home/", "link data/link to data.pg_leader"),
		CASE("the node directory is within the data directory if the usual place is exposed, and there is no home",
			 "done: <" INNER ">", "link data/link to data.pg_leader"),
		CASE("the node directory is within the data directory if links expose both other places",
			 "done: <" INNER ">", "create home/", "link data/link to data.pg_leader", "link data/other to home"),
		CASE("the node directory is beside a data directory that is nested in its volume",
			 "done: <data/pg_leader.data.pg_leader>", "mount data", "container", "remove data/PG_VERSION",
			 "create data/pg_leader.data/"),
		CASE("a nested directory does not count within a database",
			 "done: <data.pg_leader>", "create data/pg_leader.data/"),

		/* One that is in use stays so, until a move has copied all secrets. */
		CASE("an inner node directory with a password stays in use",
			 "done: <" INNER ">", "create " INNER "/pgpass"),
		CASE("an inner node directory stays in use when a move has only begun",
			 "done: <" INNER ">", "create " INNER "/pgpass", "create data.pg_leader/" NODE_OWNER_FILE),
		CASE("the outer node directory takes over once it has the password",
			 "done: <data.pg_leader>", "create " INNER "/pgpass", "create data.pg_leader/pgpass"),
		CASE("an inner directory that has only state is not used",
			 "done: <data.pg_leader>", "create " INNER "/state/")
	};

	RUN_CASES(tell_node_directory, server, NULL, cases);
}

/*
 * With the fact "bind mount=A of B", A has the identity of B.  The fact "hidden" keeps this process from seeing the
 * working directory of any process, as in a container.
 */
int
stat(const char *path, struct stat *found)
{
	const char *mount = fact("bind mount", NULL);

	if (mount && strcmp(path, on_host(up_to(mount, " of "))) == 0)
		path = on_host(behind(mount, " of "));
	errno = EACCES;
	return holds("hidden") && fnmatch("/proc/*/cwd", path, 0) == 0 ? -1 : fstatat(AT_FDCWD, path, found, 0);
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
		CASE("a secret apart from data, WAL and logs is safe",
			 "done: safe", "create node/secret", "create wal/", "link data/pg_wal to wal", "log=log"),
		CASE("a directory whose name only begins like the data directory's is safe",
			 "done: safe", "path=data.pg_leader/secret"),
		CASE("a path in the data directory is exposed before it exists",
			 "done: is within the data", "path=data/new/secret"),
		CASE("a path through a link into the data directory is exposed",
			 "done: is within the data", "create data/inner/", "link link to data/inner", "path=link/secret"),
		CASE("a link to a file in the data directory is exposed",
			 "done: is within the data", "create data/secret", "link link to data/secret", "path=link"),
		CASE("a second mount of the data directory is exposed",
			 "done: is within the data", "bind mount=node of data"),
		CASE("a second mount of a directory within it is exposed",
			 "done: can be reached through \"*data/inner", "create data/inner/", "bind mount=node of data/inner"),
		CASE("a volume that is also mounted in the data directory is exposed",
			 "done: can be reached through \"*data/pg_wal", "create data/pg_wal/", "bind mount=data/pg_wal of node"),
		CASE("the mount of another volume exposes nothing",
			 "done: safe", "create data/pg_wal/", "create wal/", "bind mount=data/pg_wal of wal"),
		CASE("a second mount of a file in the data directory is exposed",
			 "done: can be reached through \"*data/key", "create data/key", "bind mount=node/secret of data/key"),
		CASE("a second mount of log_directory is exposed",
			 "done: is within log_directory", "log=log", "bind mount=log of node"),
		CASE("a secret in log_directory is exposed",
			 "done: is within log_directory", "log=node"),
		CASE("a secret in a linked log_directory is exposed",
			 "done: is within log_directory", "create node/", "link log to node", "log=log"),
		CASE("a link in log_directory exposes its target",
			 "done: can be reached *log/link", "create node/", "create log/", "link log/link to node", "log=log"),
		CASE("a secret in the linked WAL directory is exposed",
			 "done: can be reached *pg_wal", "create node/", "link data/pg_wal to node"),
		CASE("a secret in a tablespace is exposed",
			 "done: can be reached *pg_tblspc/1", "create node/", "create data/pg_tblspc/",
			 "link data/pg_tblspc/1 to node"),
		CASE("a link in the data directory exposes the secret itself",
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
		CASE("a new node may choose a directory outside the data",
			 "done: <stays>", "option=other"),
		CASE("a new node may not choose a directory within the data",
			 "refused: *is within the data directory*--node-directory", "option=data/other"),
		CASE("a new node without a safe place has to be given one",
			 "refused: *is within the data directory*--node-directory", "mount data", "container"),
		CASE("an existing secret stays if there is no safe place",
			 "done: <stays>", "mount data", "container", "create " INNER "/secret"),
		CASE("an exposed secret moves beside the data directory",
			 "done: <data.pg_leader>", "mount data", "create " INNER "/secret"),
		CASE("an exposed secret stays if the option names its present place",
			 "done: <stays>", "create " INNER "/secret", "option=" INNER),
		CASE("an exposed secret stays while run uses it",
			 "done: <stays>", "create " INNER "/secret", "lock " INNER "/" RUN_LOCK_FILE),
		CASE("an exposed secret moves where the option says",
			 "done: <other>", "create " INNER "/secret", "option=other"),
		CASE("an exposed secret does not move to another exposed place",
			 "refused: *is within the data directory", "create " INNER "/secret", "option=data/other"),
		CASE("an exposed password moves even without a secret",
			 "done: <data.pg_leader>", "create " INNER "/pgpass"),
		CASE("a password alone does not entitle a node to an exposed place",
			 "refused: *is within the data directory", "mount data", "container", "create " INNER "/pgpass"),
		CASE("a new node may not have a configured secret within the data",
			 "refused: *is within the data directory", "configure pg_leader.secret_file = 'by_hand'"),
		CASE("a new node keeps the exposed place that run has chosen",
			 "done: <stays>", "mount data", "container", "lock " INNER "/" RUN_LOCK_FILE),
		CASE("the lock of run does not excuse an exposed place that the option names",
			 "refused: *is within the data directory", "option=data/other", "lock data/other/" RUN_LOCK_FILE),
		CASE("secrets do not move into another server's node directory",
			 "refused: *belongs to the server in", "create " INNER "/secret", "option=node",
			 "create " OWNER " with text /"),
		CASE("secrets stay if another server has the usual place",
			 "done: <stays>", "create " INNER "/secret", "create data.pg_leader/" NODE_OWNER_FILE " with text /"),
		CASE("an existing node's configured secret moves out of the data",
			 "done: <data.pg_leader>", "update", "configure pg_leader.secret_file = 'by_hand'")
	};

	RUN_CASES(plan_secrets, server, NULL, cases);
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
	read_faults_paused++;
	event(start_lock_is_taken(on_host("data")) ? "locked start" : "start");
	read_faults_paused--;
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
	read_faults_paused++;
	event(start_lock_is_taken(on_host("data")) ? "hold" : "stop");
	read_faults_paused--;
	if (!holds("server goes on"))
		take_step(STOPPED);
	return true;
}

/* The output of the program that starts the server, which is held open until the start has been watched. */
static int	start_output = -1;

pid_t
ctl_program_begin(const char *const *arguments, int output_fd)
{
	start_output = dup(output_fd);
	return PG_INT32_MAX;
}

static void
watch_start(void *argument)
{
	puts("watched");
	start_server();
	dprintf(start_output, "its last words\n");
	close(start_output);
}

char *
ctl_unit_start(void (*meanwhile) (void *), void *argument)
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
	else if (strcmp(name, "watch") == 0)
		local->while_starting = watch_start;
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
		assert_int_equal(flock(openat(AT_FDCWD, on_host("data.pg_leader/" RUN_LOCK_FILE), O_RDONLY), LOCK_SH), 0);
	while (calls)
		call(local, strsep(&calls, " "));
	ctl_steps_keep();
	read_faults_paused++;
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
		CASE("the server is stopped under the start lock",
			 "done: stopping the server\n<hold>\nlocked"),
		CASE("the stop is a fast shutdown, and is awaited",
			 "done: *pg_ctl stop -s -w -t 3600 -m fast -D data <hold>", "arguments"),
		CASE("the lock can be taken twice",
			 "done: *<hold>\nlocked", "calls=keep keep"),
		CASE("allowing a start releases the lock",
			 "done: *<hold>\nfree", "calls=keep allow"),
		CASE("one release suffices after the lock was taken twice",
			 "done: *<hold>\nfree", "calls=keep keep allow"),
		CASE("a further stop keeps the lock",
			 "done: *<hold>\nlocked", "calls=keep stop"),
		CASE("a server in single-user mode is stopped too",
			 "done: *<hold>\nlocked", "process=-"),
		CASE("a stopped server is only locked",
			 "done: locked", "no process"),
		CASE("a process that works elsewhere is not stopped, and the lock file stays",
			 "done: locked", "working directory=node", "expect file data/postmaster.pid"),
		CASE("the server of another data directory is not stopped",
			 "done: locked", "working directory=node", "program=postgres"),
		CASE("a server that goes on is a failure, whatever pg_ctl says",
			 "refused: *<hold>*<hold>*could not stop", "server goes on"),
		CASE("the stop is repeated until the server has gone",
			 "done: *<hold>*<hold>\nlocked", "server goes on", "at hold: at hold: no server goes on"),
		CASE("the server of a container is not stopped",
			 "refused: *server of a container", "served by run", "expect no output <hold"),
		CASE("the server of a container is refused even between two starts",
			 "refused: *server of a container", "served by run", "no process"),

		/*
		 * A unit may be about to restart the server, or may not have started
		 * it.
		 */
		CASE("the unit is stopped even if no server runs",
			 "done: <unit stop>\nlocked", "unit", "no process"),
		CASE("a server that outlasts the stop of its unit is stopped directly",
			 "done: *<unit stop>\n<hold>\nlocked", "unit"),

		/*
		 * Only the name of a process tells whether it is a server if its
		 * working directory is hidden.
		 */
		CASE("a hidden process that is called postgres is stopped",
			 "done: *<hold>\nlocked", "hidden", "program=postgres"),
		CASE("a hidden process that is called postmaster is stopped",
			 "done: *<hold>\nlocked", "hidden", "program=postmaster"),
		CASE("a hidden process with another name is left alone",
			 "done: locked", "hidden"),

		/* A postmaster that restarts in place replaces its lock file. */
		CASE("a server counts as running while it replaces its lock file",
			 "done: running\nrunning", "calls=look replace look"),
		CASE("a hidden server counts as running while it replaces its lock file",
			 "done: running\nrunning", "calls=look replace look", "hidden", "program=postgres")
	};

	RUN_CASES(control, server, running, cases);
}

static void
test_server_is_started(void **state)
{
	static const Case cases[] = {
		CASE("a running server is not started again",
			 "done: free", "calls=start"),
		CASE("a stopped server is started, whatever pg_ctl says",
			 "done: starting*<start>\nfree", "calls=start", "no process"),
		CASE("the start lock is released before the start",
			 "done: *<hold>*<start>\nfree", "calls=keep start"),
		CASE("a start outside the cluster keeps the lock",
			 "done: *<hold>*<locked start>\nlocked", "calls=keep start", "outside the cluster"),
		CASE("a server that somebody has started too early is restarted",
			 "done: *<hold>*<hold>*<start>\nfree", "calls=keep appear start"),
		CASE("a server that is stopping is stopped, and then started",
			 "done: *<stop>*<start>\nfree", "calls=start", "status=stopping"),
		CASE("a server with a unit is started through it",
			 "done: *<unit>\n<start>", "calls=start", "no process", "unit"),
		CASE("a server that does not appear is a failure, whatever pg_ctl says",
			 "refused: *could not start", "calls=start", "no process", "start fails"),
		CASE("a start is watched while its program runs",
			 "done: *watched\n<start>\nfree", "calls=watch start", "no process"),
		CASE("a watched start that fails shows the program's output",
			 "refused: *could not start*its last words", "calls=watch start", "no process", "start fails"),
		CASE("a server that appears late is awaited",
			 "done: *to appear.  It was started*\nfree", "calls=start", "no process", "slow"),
		CASE("a server that its unit starts late is awaited",
			 "done: *<start>*free", "calls=start", "no process", "slow", "unit"),
		CASE("a private server has no TCP, no archiving and no hook",
			 "done: *-o  --listen_addresses= --archive_command= --archive_library= *on_leader_change= <start>",
			 "calls=start", "no process", "private", "arguments"),
		CASE("a stopped member is started",
			 "done: *<start>", "calls=member", "no process"),
		CASE("a dry run does not start a stopped member",
			 "refused: *does not run", "calls=member", "no process", "--dry-run", "expect no output <start"),
		CASE("a dry run leaves a stopping member alone",
			 "done: free", "calls=member", "status=stopping", "--dry-run"),

		/* After a failure, the server is as it was found. */
		CASE("a server that was running is started with its former options",
			 "refused: *<hold>*--former*<start>", "calls=restore keep fail", "arguments",
			 "expect file data/postmaster.pid"),
		CASE("a server that was stopped is stopped again",
			 "refused: *<start>*<stop>", "calls=restore start fail", "no process",
			 "expect no file data/postmaster.pid"),
		CASE("a running server passes the check",
			 "done: free", "calls=check"),
		CASE("a server that has ended fails the check",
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
		CASE("a stopped server that nobody uses is accepted",
			 "done: "),
		CASE("a volume that run serves is refused",
			 "refused: *in use by a server", "served by run"),
		CASE("a volume that run serves is refused in a dry run too",
			 "refused: *in use by a server", "served by run", "--dry-run"),
		CASE("state that an unseen server has locked is refused",
			 "refused: *in use by a server", "lock data/pg_leader/" STATE_LOCK_NAME),
		CASE("the running server may have its own state locked",
			 "done: ", "lock data/pg_leader/" STATE_LOCK_NAME, "process", "working directory=data"),
		CASE("a lock on the state in a directory that is not this server's does not count",
			 "done: ", "lock node/state/" STATE_LOCK_NAME, "configure pg_leader.state_directory = '../node/state'"),
		CASE("a lock that is about to be released is awaited",
			 "done: ", "lock data/pg_leader/" STATE_LOCK_NAME, "at pause: remove data/pg_leader/" STATE_LOCK_NAME),
		CASE("a server with a unit needs root",
			 "refused: *only root can", "unit"),
		CASE("a dry run only says that it needs root",
			 "done: *needs root", "unit", "--dry-run"),
		CASE("another command is noticed during the preparation",
			 "refused: *another pg_leaderctl", "lock data.pg_leader/"),
		CASE("another command is noticed before the first change",
			 "refused: *another pg_leaderctl", "lock data.pg_leader/", "calls=begin"),
		CASE("a failure removes a node directory that the command has made",
			 "refused: *later step", "remove data.pg_leader", "calls=begin fail"),
		CASE("a failure keeps an existing node directory, which names its owner",
			 "failed: *later step", "calls=begin fail", "expect file data.pg_leader/" NODE_OWNER_FILE),
		CASE("root checks the unit",
			 "done: <unit check>", "unit", "root"),
		CASE("a node directory whose former data directory is gone is accepted",
			 "done: ", "create data.pg_leader/" NODE_OWNER_FILE " with text $HOST/moved"),
		CASE("a node directory may name its data by a link",
			 "done: ", "create data.pg_leader/" NODE_OWNER_FILE " with text $HOST/former", "link former to data"),
		CASE("a hidden server is noticed in a state directory that is named by a link",
			 "refused: *in use by a server", "lock data/pg_leader/" STATE_LOCK_NAME, "link former to data",
			 "configure pg_leader.state_directory = '../former/pg_leader'"),
		CASE("pg_ctl is not given a path with a dollar sign",
			 "refused: *pg_ctl cannot start", "configuration=a$b"),
		CASE("pg_ctl is not given a path with two backslashes",
			 "refused: *pg_ctl cannot start", "configuration=a\\\\b"),
		CASE("a unit can have a path that pg_ctl cannot take",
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
		CASE("the locks tell whether run is there, has a server, or is held back",
			 "done: <><run><run server><run hold>"),
		CASE("a volume is not locked twice",
			 "refused: *another pg_leaderctl", "lock node/" RUN_LOCK_FILE)
	};

	RUN_CASES(lock_volume, server, NULL, cases);
}

static CtlExit
remove_guard(Ctl *ctl)
{
	puts(ctl_local_is_standby(find()) ? "standby" : "no standby");
	ctl_local_remove_guard(find());
	return CTL_YES;
}

static void
test_only_a_guard_is_removed(void **state)
{
	static const Case cases[] = {
		CASE("a server without a signal file is no standby",
			 "done: no standby"),
		CASE("an empty signal file stays",
			 "done: standby", "create data/standby.signal", "expect file data/standby.signal"),
		CASE("a signal file with the user's text stays",
			 "done: standby", "create data/standby.signal with text own", "expect file data/standby.signal"),
		CASE("a signal file with the guard's text is removed",
			 "done: no standby", "create data/standby.signal with text " GUARD_SENTINEL,
			 "expect no file data/standby.signal"),
		CASE("a guard that is a socket is removed",
			 "done: no standby", "make socket data/standby.signal", "expect no file data/standby.signal"),
		CASE("a guard that is a link is removed, but not its target",
			 "done: no standby", "create other", "link data/standby.signal to other",
			 "expect no file data/standby.signal", "expect file other"),
		CASE("the file of an unfinished promotion is removed",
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
		CASE("the only Debian cluster is the default",
			 "done: <15/main><main>"),
		CASE("a directory outside Debian's clusters is taken as it is",
			 "done: <><data>", "directory=data"),
		CASE("a Debian cluster is recognized by its data directory",
			 "done: <15/main><main>", "directory=main"),
		CASE("a Debian cluster can be named in place of a directory",
			 "done: <15/main><main>", "directory=15/main"),
		CASE("--cluster chooses among several, also with a hyphen",
			 "done: <15/main><main>", "--cluster=15-main", "create etc/15/other/postgresql.conf"),
		CASE("there is no default among two clusters",
			 "refused: *could not tell which", "create etc/15/other/postgresql.conf"),
		CASE("--cluster and a directory exclude each other",
			 "refused: *cannot be used together", "--cluster=15/main", "directory=main"),
		CASE("a directory without postgresql.conf is no Debian cluster",
			 "refused: *no Debian cluster", "--cluster=15/other", "create etc/15/other/"),
		CASE("the version of a Debian cluster has to be a number",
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
#define IN_USE(secret_file, conninfo) \
	"answer secrets_in_use with secret_file=$HOST/" secret_file ",conninfo=" conninfo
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
		"configure pg_leader.secret_file = '$HOST/" INNER "/secret'", "answer can_reload_secret with a row",
		IN_USE(BESIDE "/secret", ""), NULL
	};
	static const Case cases[] = {
		CASE("the secret and the password move, and the setting follows",
			 MOVED "*<*/" BESIDE "/secret>", "expect file " BESIDE "/secret with text hush",
			 "expect file " BESIDE "/pgpass with text word", "expect no file " INNER "/*"),
		CASE("a move invents no join file, and leaves no record",
			 MOVED, "expect no file " BESIDE "/" NODE_JOIN_FILE, "expect no file " BESIDE "/moved_from"),
		CASE("the state stays where it is",
			 MOVED, "create " INNER "/state/state with text vote", "expect file " INNER "/state/state with text vote"),
		CASE("primary_conninfo follows the password file",
			 MOVED "*<*" BESIDE "/pgpass*>", "name=primary_conninfo", "configure primary_conninfo = '" OLD_LOGIN "'"),
		CASE("the user's own password file stays in primary_conninfo",
			 MOVED "*<passfile=/own>", "name=primary_conninfo", "configure primary_conninfo = 'passfile=/own'"),
		CASE("the move ends if the server uses any other secret than the old one",
			 MOVED, IN_USE("other", "")),
		CASE("the move waits until the server uses the new secret",
			 MOVED, IN_USE(INNER "/secret", ""), "at pause: " IN_USE(BESIDE "/secret", "")),
		CASE("the old files stay while the server uses the old secret",
			 NOT_YET, IN_USE(INNER "/secret", ""), KEPT),
		CASE("the old files stay while the server uses the old password file",
			 NOT_YET, IN_USE(BESIDE "/secret", OLD_LOGIN), KEPT),
		CASE("nothing moves if the server cannot reload the setting",
			 "done: *Restart the server", "answer can_reload_secret with no rows", KEPT, "expect no file " BESIDE),
		CASE("without a safe place, the exposure is only reported",
			 "done: *is within the data directory", "mount data", "container", KEPT, "expect no output are now in")
	};
	static const char *const safe[] = {
		"create node/secret with text hush", "configure pg_leader.secret_file = '$HOST/node/secret'",
		IN_USE("node/secret", ""), "answer can_reload_secret with a row", NULL
	};
	static const Case of_safe[] = {
		CASE("a safe secret stays",
			 "done: <*/node/secret>", "expect no output are now in"),
		CASE("a secret that was configured by hand moves out of the data",
			 MOVED, "configure pg_leader.secret_file = own", "create data/own with text a", "create " BESIDE "/",
			 "expect no file data/own", "expect file " BESIDE "/secret with text a"),
		CASE("a leftover secret within the data is removed",
			 MOVED, "create " INNER "/secret", "expect no file " INNER "/secret",
			 "expect file node/secret with text hush"),

		/* An interrupted run has listed these. */
		CASE("a listed file that is the secret in use stays",
			 MOVED, "create node/moved_from with text $HOST/node/secret\n", "expect file node/secret with text hush"),
		CASE("a listed file that is not exposed stays",
			 MOVED, "create node/moved_from with text $HOST/own\n", "create own", "expect file own"),
		CASE("a listed directory stays",
			 MOVED, "create node/moved_from with text $HOST/data\n", "expect file data/PG_VERSION")
	};

	RUN_CASES(move_secrets, server, exposed, cases);
	RUN_CASES(move_secrets, server, safe, of_safe);
}

static CtlExit
fail_at_file(Ctl *ctl)
{
	errno = holds("full") ? ENOSPC : holds("damaged") ? EIO : holds("denied") ? EACCES : EISDIR;
	ctl_fail_at_file("could not write file \"%s\": %m", "a");
}

static void
test_each_error_of_a_file_has_a_hint(void **state)
{
	static const Case cases[] = {
		CASE("a full volume needs space", "refused: *hint: Free space", "full"),
		CASE("a damaged one needs a repair", "refused: *hint: See the kernel's log", "damaged"),
		CASE("a closed directory needs access", "refused: *hint: Give the server's user access", "denied"),
		CASE("any other cause is named by the error", "refused: *hint: Correct the cause", "no denied")
	};

	RUN_CASES(fail_at_file, server, NULL, cases);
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
		TEST(test_each_error_of_a_file_has_a_hint),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
