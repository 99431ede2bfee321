/*-------------------------------------------------------------------------
 *
 * postmaster.c
 *		Finds out whether a server of this host is running, and starts and stops it with its usual
 *		tool: systemd, pg_ctlcluster or pg_ctl.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/lib/clock.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/container.h"
#include "bin/server/installation.h"
#include "bin/server/local.h"
#include "bin/server/postmaster.h"
#include "bin/server/unit.h"
#include "common/start_lock.h"
#include "common/string.h"
#include "fe_utils/string_utils.h"
#include "pqexpbuffer.h"
#include "utils/pidfile.h"

/* How long to wait for the server to stop.  Its shutdown checkpoint may take very long. */
#define PATIENCE_S		3600
#define STOP_ATTEMPTS	2

/*
 * How long to wait for a server's locks to go.  The processes of a server that was just killed need a moment
 * to exit.
 */
#define HIDDEN_SERVER_LIMIT_US	(3 * US_PER_S)

/* How long a start waits for the server to accept connections. */
#define START_WAIT_S	10

/* The interval at which CtlLocal.while_starting is called. */
#define WHILE_STARTING_MS	200

/* How long a start waits for postmaster.pid.  A slow host may take longer than START_WAIT_S to write it. */
#define APPEAR_LIMIT_US		INT64CONST(120000000)

/* How long to wait for a postmaster that is missed although its process is alive. */
#define REAPPEAR_LIMIT_US	INT64CONST(10000000)

#define LOG_TAIL_BYTES	1500

/* The file by which this command keeps the server from starting, or -1. */
static int	start_lock = -1;

/* Whether ctl_postmaster_keep_stopped() is in effect, even if the file system has no such lock. */
static bool is_kept_stopped = false;

/* Returns the line of postmaster.pid with the given number, counted from 1; an empty string if it is missing. */
static char *
read_lock_line(const CtlLocal *local, int number)
{
	char	   *rest = ctl_file_read(ctl_local_data_file(local, "postmaster.pid"), NULL);
	char	   *line = NULL;

	while (number-- > 0)
		line = strsep(&rest, "\n");
	return line ? line : "";
}

/* Returns the process that postmaster.pid names if it works in the data directory at this instant, or else 0. */
static pid_t
look_for_postmaster(const CtlLocal *local)
{
	pid_t		pid = (pid_t) labs(strtol(read_lock_line(local, LOCK_FILE_LINE_PID), NULL, 10));
	struct stat of_process;
	struct stat of_data;

	if (pid == 0 || kill(pid, 0) != 0)
		return 0;
	if (stat(psprintf("/proc/%d/cwd", (int) pid), &of_process) != 0)
		return ctl_container_may_be_server(pid) ? pid : 0;
	if (!ctl_file_stat(local->data_directory, &of_data))
		return 0;
	return of_data.st_dev == of_process.st_dev && of_data.st_ino == of_process.st_ino ? pid : 0;
}

/*
 * Returns whether a postmaster's process exists and is not a zombie, which has no working directory.  In a
 * container, that directory may be hidden.
 */
static bool
is_alive(pid_t pid)
{
	struct stat status;

	return stat(psprintf("/proc/%d/cwd", (int) pid), &status) == 0 || ctl_container_may_be_server(pid);
}

/*
 * A postmaster that restarts in place keeps its process ID, but one look can miss it.  It replaces
 * postmaster.pid, and before PostgreSQL 16 it leaves the data directory for a moment to find its own program.
 * One that shuts down also removes the file before it exits.  So if a postmaster that we have seen is missed
 * although its process is alive, we wait until it has either reappeared or exited.
 */
pid_t
ctl_postmaster_pid(const CtlLocal *local)
{
	static pid_t seen_pid = 0;
	static char seen_directory[MAXPGPATH];
	pid_t		pid = look_for_postmaster(local);

	if (pid == 0 && seen_pid != 0 && strcmp(seen_directory, local->data_directory) == 0)
	{
		CtlWait		wait = ctl_wait_begin_fixed(REAPPEAR_LIMIT_US);

		while (pid == 0 && is_alive(seen_pid) && ctl_wait_for(&wait, NULL))
			pid = look_for_postmaster(local);
		seen_pid = 0;
	}
	if (pid != 0)
	{
		seen_pid = pid;
		strlcpy(seen_directory, local->data_directory, sizeof(seen_directory));
	}
	return pid;
}

bool
ctl_postmaster_is_running(const CtlLocal *local)
{
	return ctl_postmaster_pid(local) != 0;
}

bool
ctl_postmaster_is_starting(const CtlLocal *local)
{
	const char *status = read_lock_line(local, LOCK_FILE_LINE_PM_STATUS);

	return ctl_postmaster_is_running(local) && strcmp(status, PM_STATUS_READY) != 0;
}

int
ctl_postmaster_port(const CtlLocal *local)
{
	const char *port = ctl_postmaster_is_running(local) ? read_lock_line(local, LOCK_FILE_LINE_PORT) : "";

	if (port[0] == '\0')
		port = ctl_editor_get(ctl_local_editor(local), "port", local->cluster ? NULL : getenv("PGPORT"));
	return port && port[0] != '\0' ? (int) strtol(port, NULL, 10) : DEF_PGPORT;
}

/*
 * Fails if the lock file of "pg_leaderctl run", or that in the directory of pg_leader's state, stays locked by
 * a server that is not visible otherwise, as in another container.  The state directory counts only if it lies
 * in this server's data or node directory, because a copy of a node may still name that of its source.
 */
void
ctl_postmaster_refuse_hidden_server(const CtlLocal *local)
{
	const char *configured = ctl_editor_get(ctl_local_editor(local), "pg_leader.state_directory", "pg_leader");
	const char *state = ctl_local_data_file(local, configured);
	CtlWait		wait = ctl_wait_begin_fixed(HIDDEN_SERVER_LIMIT_US);

	if (!ctl_path_within(local->node_directory, state) && !ctl_path_within(local->data_directory, state))
		state = NULL;
	while (ctl_container_has_server(local->node_directory, state))
	{
		if (!ctl_wait_for(&wait, NULL))
			ctl_fail(psprintf("data directory \"%s\" is in use by a server", local->data_directory),
					 "Its processes hold a lock, but its postmaster has ended or is in another container.",
					 ctl_hint(HINT_RUN_IN_CONTAINER));
	}
}

/* Returns the last lines of the server's log, as the detail of an error; an empty string if there is no log. */
static char *
read_log_tail(const CtlLocal *local)
{
	char	   *tail = pg_malloc0(LOG_TAIL_BYTES + 1);
	int			fd = open(local->log_file, O_RDONLY | O_CLOEXEC);
	bool		is_cut;

	if (fd < 0)
		return tail;
	is_cut = lseek(fd, -LOG_TAIL_BYTES, SEEK_END) > 0;
	if (read(fd, tail, LOG_TAIL_BYTES) > 0 && is_cut)
		tail += strcspn(tail, "\n");
	close(fd);
	return psprintf("Its log \"%s\" ends with:%s%s", local->log_file, is_cut ? "" : "\n", tail);
}

void
ctl_postmaster_check_running(const CtlLocal *local)
{
	if (!ctl_postmaster_is_running(local))
		ctl_fail("the server has ended", read_log_tail(local), ctl_hint(HINT_CORRECT_CAUSE_AND_RETRY));
}

/* Returns the server's start options, quoted for option -o of pg_ctl; NULL if there are none. */
static char *
quote_options(const CtlLocal *local)
{
	PQExpBuffer text = createPQExpBuffer();

	for (const SimpleStringListCell *cell = local->start_options.head; cell; cell = cell->next)
	{
		appendPQExpBufferChar(text, ' ');
		(void) appendShellStringNoError(text, cell->val);
	}
	if (local->is_private)
		appendPQExpBufferStr(text, " " CTL_PRIVATE_OPTIONS);
	return text->len > 0 ? text->data : NULL;
}

/*
 * Starts the server's systemd unit, and returns what systemctl has printed.  If systemd does not wait for the
 * server, this function waits as pg_ctl does, since the server may not even have written postmaster.pid yet.
 */
static char *
start_unit(const CtlLocal *local)
{
	char	   *output = ctl_unit_start(local->while_starting, local->while_starting_argument);
	CtlWait		wait = ctl_wait_begin_fixed(START_WAIT_S * US_PER_S);

	while ((!ctl_postmaster_is_running(local) || ctl_postmaster_is_starting(local)) && ctl_unit_may_be_starting() &&
		   ctl_wait_for(&wait, NULL))
		;
	return output;
}

/*
 * Runs the program that starts the server, and returns what it has printed.  Calls local->while_starting meanwhile,
 * since pg_ctlcluster waits for a minute or more if the server accepts no connections, as during a clone.
 */
static char *
start_and_watch(const CtlLocal *local, const char *const *arguments)
{
	PQExpBuffer output = createPQExpBuffer();
	struct pollfd source = {.events = POLLIN};
	char		block[1024];
	ssize_t		count;
	int			ends[2];
	pid_t		child;

	if (pipe2(ends, O_CLOEXEC) != 0)
		pg_fatal("could not create pipe: %m");
	child = ctl_program_begin(arguments, ends[1]);
	close(ends[1]);
	source.fd = ends[0];
	do
	{
		while (poll(&source, 1, WHILE_STARTING_MS) == 0)
			local->while_starting(local->while_starting_argument);
		if ((count = read(ends[0], block, sizeof(block))) > 0)
			appendBinaryPQExpBuffer(output, block, count);
	} while (count > 0);
	close(ends[0]);
	(void) waitpid(child, NULL, 0);
	pg_strip_crlf(output->data);
	return output->data;
}

/*
 * Waits for a postmaster that has not written postmaster.pid yet, if the wait for its start, which began at
 * began_us, has timed out.  That wait ends at once if the postmaster exits, so a timeout means that it is slow.
 * To take it for dead would be to undo the command's changes under a server that is about to run.
 */
static void
await_slow_start(const CtlLocal *local, int64 began_us)
{
	int64		waited_us = ctl_clock_now_us() - began_us;
	CtlWait		wait = ctl_wait_begin_fixed(APPEAR_LIMIT_US - waited_us);

	if (waited_us < START_WAIT_S * US_PER_S)
		return;
	wait.quiet_us = 0;
	wait.detail = "It was started, but has not written postmaster.pid yet.";
	while (!ctl_postmaster_is_running(local) && (!local->unit || ctl_unit_may_be_starting()) &&
		   ctl_wait_for(&wait, "the server to appear"))
		;
}

/*
 * Starts the server with its usual tool.  Success is judged by whether the postmaster is running afterwards,
 * because the tools also report a failure if recovery merely takes long.
 */
void
ctl_postmaster_start(const CtlLocal *local)
{
	const char *options = quote_options(local);
	const char *const debian[] = {"pg_ctlcluster", local->cluster, "start", options ? "-o" : NULL, options, NULL};
	const char *const plain[] = {
		ctl_installation_program(local, "pg_ctl"), "start", "-s", "-w", "-t", CppAsString2(START_WAIT_S),
		"-D", local->config_directory, "-l", local->log_file, options ? "-o" : NULL, options, NULL
	};
	int64		began_us;
	char	   *output;

	/*
	 * If the server is shutting down, as an interrupted run may have asked it
	 * to, finish that first.  One that has appeared while it was to stay
	 * stopped is either about to be refused, or has read unfinished files.
	 */
	if (ctl_postmaster_is_running(local) &&
		(start_lock >= 0 || strcmp(read_lock_line(local, LOCK_FILE_LINE_PM_STATUS), PM_STATUS_STOPPING) == 0))
		ctl_postmaster_stop(local);
	if (!local->is_outside_cluster)
		ctl_postmaster_allow_start();
	if (ctl_postmaster_is_running(local))
		return;
	ctl_result_mark_changed();
	ctl_say("starting the server, with log \"%s\"", local->log_file);
	began_us = ctl_clock_now_us();
	if (local->unit)
		output = start_unit(local);
	else if (local->while_starting)
		output = start_and_watch(local, local->cluster ? debian : plain);
	else
		(void) ctl_program_run(local->cluster ? debian : plain, 0, &output);

	/* pg_ctlcluster has a long time limit of its own. */
	if (local->unit || !local->cluster)
		await_slow_start(local, began_us);
	if (!ctl_postmaster_is_running(local))
		ctl_fail("could not start the server",
				 local->cluster && !local->unit ? output : psprintf("%s\n%s", output, read_log_tail(local)),
				 ctl_hint(HINT_CORRECT_CAUSE_AND_RETRY));
}

void
ctl_postmaster_start_member(const CtlLocal *local, bool dry_run)
{
	if (dry_run && !ctl_postmaster_is_running(local))
		ctl_fail("the server does not run, so its cluster cannot be checked", NULL,
				 ctl_hint(HINT_START_OR_RUN_FOR_REAL));
	if (dry_run)
		return;
	if (!ctl_postmaster_is_running(local))
		ctl_directory_make(local->node_directory);
	ctl_postmaster_start(local);
}

void
ctl_postmaster_check_stop(const CtlLocal *local)
{
	if (ctl_container_ends_with_server(local->node_directory, ctl_postmaster_pid(local)))
		ctl_fail("cannot stop the server of a container", "The container would end, and this command with it.",
				 ctl_hint(HINT_CLONE_CONTAINER));
}

void
ctl_postmaster_stop(const CtlLocal *local)
{
	const char *const arguments[] = {
		ctl_installation_program(local, "pg_ctl"), "stop", "-s", "-w", "-t", CppAsString2(PATIENCE_S), "-m", "fast",
		"-D", local->data_directory, NULL
	};
	char	   *output = NULL;

	ctl_postmaster_check_stop(local);
	if (ctl_postmaster_is_running(local))
		ctl_say("stopping the server");

	/*
	 * Stop the systemd unit even if no server is running, since it may be
	 * about to restart one.  Then use pg_ctl if a server remains, as one that
	 * was not started by the unit does.
	 */
	if (local->unit)
		(void) ctl_unit_stop();

	/*
	 * A restart in place can mislead pg_ctl into reporting a failure or a
	 * success, so judge by the postmaster, and try once more.
	 */
	for (int attempts = 0; ctl_postmaster_is_running(local); attempts++)
	{
		if (attempts == STOP_ATTEMPTS)
			ctl_fail("could not stop the server", output, NULL);
		(void) ctl_program_run(arguments, 0, &output);
	}
}

void
ctl_postmaster_keep_stopped(const CtlLocal *local)
{
	int			fd = start_lock_take(local->data_directory);

	if (fd < 0 && (errno == EACCES || errno == EIO))
		ctl_fail_at_file("could not keep a server from starting in \"%s\": %m", local->data_directory);

	/* Some file systems have no such locks. */
	if (fd < 0 && errno != ENOENT)
		pg_log_warning("could not keep a server from starting in \"%s\": %m", local->data_directory);
	ctl_postmaster_allow_start();
	start_lock = fd;
	ctl_postmaster_stop(local);
	is_kept_stopped = true;
}

bool
ctl_postmaster_is_kept_stopped(void)
{
	return is_kept_stopped;
}

void
ctl_postmaster_allow_start(void)
{
	if (start_lock >= 0)
		close(start_lock);
	start_lock = -1;
	is_kept_stopped = false;
}

void
ctl_postmaster_reload(const CtlLocal *local)
{
	pid_t		postmaster = ctl_postmaster_pid(local);

	if (postmaster != 0)
		(void) kill(postmaster, SIGHUP);
}

/*
 * Called when a command fails, for a server that was running before the command: reloads it, or starts it with
 * the options that it had.
 */
static void
run_as_before(void *argument)
{
	CtlLocal   *local = argument;

	local->start_options = local->former_options;
	ctl_postmaster_reload(local);
	ctl_postmaster_start(local);
}

static void
stop_again(void *argument)
{
	ctl_postmaster_stop(argument);
}

void
ctl_postmaster_restore_on_failure(CtlLocal *local)
{
	ctl_steps_on_failure(ctl_postmaster_is_running(local) ? run_as_before : stop_again, local);
}

const char *
ctl_postmaster_host(const CtlLocal *local)
{
	const char *directory = read_lock_line(local, LOCK_FILE_LINE_SOCKET_DIR);
	const char *address = read_lock_line(local, LOCK_FILE_LINE_LISTEN_ADDR);

	if (directory[0] != '\0')
		return directory[0] == '@' ? directory : ctl_local_data_file(local, directory);
	return address[0] == '\0' || strcmp(address, "*") == 0 ? "localhost" : address;
}
