/*-------------------------------------------------------------------------
 *
 * restart.c
 *		Restarts the server in place: the postmaster re-executes itself, and
 *		keeps its process id.
 *
 * Runs in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/server_files.h"
#include "common/string.h"
#include "failover/server/restart.h"
#include "internals/compat.h"
#include "internals/process_flags.h"
#include "internals/signal_hook.h"
#include "miscadmin.h"
#include "utils/guc.h"

#define COMMAND_LINE_FILE	"/proc/self/cmdline"
#define DESCRIPTORS			"/proc/self/fd"
#define PID_FILE			"postmaster.pid"

/* Longest command line, and most arguments, ours included. */
#define COMMAND_LINE_MAX	65536
#define ARGUMENTS_MAX		1024

#define CHILDREN_LIMIT_MS	20000

/* Standard output and error, before a logging collector took them over. */
static int	first_output = -1;
static int	first_error = -1;

static const int stop_signals[] = {SIGTERM, SIGINT, SIGQUIT};

/* The last of these signals that has arrived; 0: none. */
static volatile sig_atomic_t stop_signal = 0;
static volatile sig_atomic_t is_reload_pending = false;

static const RestartObserver *restart_observer = NULL;

/*
 * Remembers a request to stop, and passes it on.  From PostgreSQL 16 on, the postmaster's handlers only set a private
 * flag for its main loop, to which it does not return before the restart.
 */
static bool
note_stop(int signal_number)
{
	stop_signal = signal_number;
	return true;
}

void
restart_prepare(void)
{
	first_output = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
	first_error = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
	for (int i = 0; i < lengthof(stop_signals); i++)
		signal_hook_filter(stop_signals[i], note_stop);
}

/* Returns how many there are, or 0, with errno. */
static int
read_arguments(char **arguments)
{
	static char text[COMMAND_LINE_MAX];
	int			fd = open(COMMAND_LINE_FILE, O_RDONLY);
	ssize_t		length = -1;
	int			count = 0;

	if (fd >= 0)
	{
		length = read(fd, text, sizeof(text) - 1);
		close(fd);
	}
	for (ssize_t i = 0; i < length && count < ARGUMENTS_MAX; i += strlen(text + i) + 1)
		arguments[count++] = text + i;
	return count;
}

/*
 * The server has left the directory in which it was started, so that relative
 * paths lead nowhere.  Of an option that stands twice, the last counts.
 */
static int
add_option(char **arguments, int count, const char *option, const char *value)
{
	for (int i = 1; i + 1 < count; i++)
	{
		if (strcmp(arguments[i], option) == 0 && strcmp(arguments[i + 1], value) == 0)
			return count;
	}
	arguments[count++] = unconstify(char *, option);
	arguments[count++] = unconstify(char *, value);
	return count;
}

/* The server inherits it from "pg_leaderctl run", and it keeps other containers out of the volume. */
static bool
is_volume_lock(DIR *directory, const char *name)
{
	char		path[MAXPGPATH] = "";

	return readlinkat(dirfd(directory), name, path, sizeof(path) - 1) > 0 && pg_str_endswith(path, "/" RUN_LOCK_FILE);
}

/* But for that lock, and the standard ones. */
static void
visit_descriptors(void (*visit) (int fd))
{
	DIR		   *directory = opendir(DESCRIPTORS);
	struct dirent *entry;

	while (directory != NULL && (entry = readdir(directory)) != NULL)
	{
		int			fd = (int) strtol(entry->d_name, NULL, 10);

		if (fd > STDERR_FILENO && !is_volume_lock(directory, entry->d_name))
			visit(fd);
	}
	if (directory != NULL)
		closedir(directory);
}

/* Shared memory, sockets and files end with them. */
static void
close_on_exec(int fd)
{
	(void) fcntl(fd, F_SETFD, FD_CLOEXEC);
}

/* The number stays in use, as the postmaster closes it if it exits. */
static void
stop_listening(int fd)
{
	int			is_listening = 0;
	socklen_t	size = sizeof(is_listening);
	int			nowhere;

	if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &size) != 0 || !is_listening ||
		(nowhere = open("/dev/null", O_RDONLY)) < 0)
		return;
	(void) dup2(nowhere, fd);
	close(nowhere);
}

/* A program that runs is killed, and the next start goes on with the work. */
static void
exit_at_once(int signal_number)
{
	(void) unlink(PID_FILE);
	_exit(0);
}

static void
note_reload(int signal_number)
{
	is_reload_pending = true;
}

void
restart_suspend_service(void)
{
	sigset_t	blocked;

	visit_descriptors(stop_listening);
	sigfillset(&blocked);
	sigdelset(&blocked, SIGHUP);
	signal_hook_replace(SIGHUP, note_reload, SA_RESTART);
	for (int i = 0; i < lengthof(stop_signals); i++)
	{
		sigdelset(&blocked, stop_signals[i]);
		signal_hook_replace(stop_signals[i], exit_at_once, 0);
	}
	(void) sigprocmask(SIG_SETMASK, &blocked, NULL);
	if (stop_signal != 0)
		exit_at_once(stop_signal);
}

static void
restore_output(void)
{
	if (first_output >= 0)
		(void) dup2(first_output, STDOUT_FILENO);
	if (first_error >= 0)
		(void) dup2(first_error, STDERR_FILENO);
}

/* The logging collector exits last, when all processes, this one too, have closed their ends of its pipe. */
bool
restart_end_children(void)
{
	restore_output();
	process_flags_feign_postmaster_death();
	for (int waited_ms = 0; waited_ms < CHILDREN_LIMIT_MS; waited_ms++)
	{
		if (waitpid(-1, NULL, WNOHANG) < 0)
			return true;
		pg_usleep(1000);
	}
	return false;
}

void
restart_set_observer(const RestartObserver *observer)
{
	restart_observer = observer;
}

void
restart_tell_state(ServerState state)
{
	if (restart_observer != NULL)
		restart_observer->waits(state);
}

bool
restart_is_reload_pending(void)
{
	return is_reload_pending;
}

void
restart_server(void)
{
	static char *arguments[ARGUMENTS_MAX + 5];
	int			count = read_arguments(arguments);
	sigset_t	all;

	if (count == 0)
		ereport(FATAL,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", COMMAND_LINE_FILE)));
	ereport(LOG,
			(errmsg("pg_leader restarts the server in place")));
	count = add_option(arguments, count, "-D", DataDir);
	if (ConfigFileName != NULL && !path_is_prefix_of_path(DataDir, ConfigFileName))
		count = add_option(arguments, count, "-c", psprintf("config_file=%s", ConfigFileName));
	arguments[count] = NULL;

	if (restart_observer != NULL)
		restart_observer->restarts();
	visit_descriptors(close_on_exec);
	restore_output();

	/*
	 * A request to stop that comes now waits for the new program's handlers,
	 * which unblock signals.  Before them it would kill the process, and
	 * leave its PID file.  One that has come already is passed on likewise.
	 */
	sigfillset(&all);
	(void) sigprocmask(SIG_SETMASK, &all, NULL);
	if (stop_signal != 0)
		(void) kill(getpid(), stop_signal);
	(void) execv(my_exec_path, arguments);
	ereport(FATAL,
			(errcode_for_file_access(),
			 errmsg("could not execute file \"%s\": %m", my_exec_path)));
}
