/*-------------------------------------------------------------------------
 *
 * restart.c
 *		Restarts the server in place: the postmaster re-executes itself, and keeps its process ID.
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

/* The greatest length of the command line, and number of arguments, including those that a restart has added. */
#define COMMAND_LINE_MAX	65536
#define ARGUMENTS_MAX		1024

/* The postmaster's options that take no value, and so may precede another one in the same argument. */
#define SWITCHES			"bEeFijlnOPsT"

/* How long restart_end_children() waits. */
#define CHILDREN_LIMIT_MS	20000

/* Copies of the standard output and error from before a logging collector took them over, or -1. */
static int	first_output = -1;
static int	first_error = -1;

static const int stop_signals[] = {SIGTERM, SIGINT, SIGQUIT};

/* The signal of the last request to stop that has arrived, or 0 if none has. */
static volatile sig_atomic_t stop_signal = 0;
static volatile sig_atomic_t is_reload_pending = false;

static const RestartObserver *restart_observer = NULL;

/*
 * Records a request to stop, and lets PostgreSQL's handler run too.  The record is needed because, from
 * PostgreSQL 16 on, that handler only sets a private flag for the postmaster's main loop, to which the
 * postmaster does not return before the restart.
 */
static bool
observe_stop(int signal_number)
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
		signal_hook_filter(stop_signals[i], observe_stop);
}

/* Reads this process's command line into "arguments".  Returns the number of arguments, or 0 with errno set. */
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

/* Returns the value of the last -D, or else of PGDATA, or NULL. */
static const char *
find_directory(char **arguments, int count)
{
	const char *directory = getenv("PGDATA");

	for (int i = 1; i < count; i++)
	{
		const char *letter = arguments[i][0] == '-' ? arguments[i] + strspn(arguments[i], "-" SWITCHES) : "";

		if (letter[0] == 'D' && arguments[i][1] != '-')
			directory = letter[1] != '\0' || i + 1 == count ? letter + 1 : arguments[++i];
	}
	return directory;
}

/* Returns the last value that the arguments give to config_file, or NULL. */
static const char *
find_config_file(char **arguments, int count)
{
	const char *file = NULL;

	for (int i = 1; i < count; i++)
	{
		const char *setting = arguments[i] + (arguments[i][0] == '-' && arguments[i][1] != '\0' ? 2 : 0);

		if (pg_strncasecmp(setting, "config_file=", strlen("config_file=")) == 0 ||
			pg_strncasecmp(setting, "config-file=", strlen("config-file=")) == 0)
			file = strchr(setting, '=') + 1;
	}
	return file;
}

/*
 * Appends absolute paths for a relative -D, PGDATA or config_file, and returns the new count.  The server has left the
 * directory in which it was started, so those no longer work.  The original option can stay, as the last one counts.
 *
 * -D must go on naming the same directory, which need not be that of the data, because pg_hba.conf and pg_ident.conf
 * are by default looked for there.  It has postgresql.conf too, unless config_file is given.
 */
static int
add_directories(char **arguments, int count)
{
	const char *directory = find_directory(arguments, count);
	const char *file = find_config_file(arguments, count);

	if (directory == NULL || !is_absolute_path(directory))
	{
		char	   *parent = pstrdup(ConfigFileName);

		get_parent_directory(parent);
		arguments[count++] = "-D";
		arguments[count++] = file == NULL ? parent : DataDir;
	}
	if (file != NULL && !is_absolute_path(file))
	{
		arguments[count++] = "-c";
		arguments[count++] = psprintf("config_file=%s", ConfigFileName);
	}
	return count;
}

/*
 * Returns whether the entry "name" of /proc/self/fd is the lock on the data volume.  The server inherits that
 * lock from "pg_leaderctl run", and it keeps other containers from using the volume.
 */
static bool
is_volume_lock(DIR *directory, const char *name)
{
	char		path[MAXPGPATH] = "";

	return readlinkat(dirfd(directory), name, path, sizeof(path) - 1) > 0 && pg_str_endswith(path, "/" RUN_LOCK_FILE);
}

/* Calls "visit" for each open file descriptor, except the three standard ones and the lock on the data volume. */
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

/* Has exec() close the descriptor, which releases the shared memory, socket or file behind it. */
static void
close_on_exec(int fd)
{
	(void) fcntl(fd, F_SETFD, FD_CLOEXEC);
}

/*
 * If the descriptor is a listening socket, closes the socket, so that clients are refused. /dev/null takes
 * its place, because the postmaster closes that descriptor number if it exits.
 */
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

/*
 * Handles a request to stop while the postmaster works alone, without its usual children: removes the PID file,
 * and exits.  A program that the postmaster is running, such as pg_rewind, is killed, and the next start resumes
 * the work.
 */
static void
exit_at_once(int signal_number)
{
	(void) unlink(PID_FILE);
	_exit(0);
}

static void
observe_reload(int signal_number)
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
	signal_hook_replace(SIGHUP, observe_reload, SA_RESTART);
	for (int i = 0; i < lengthof(stop_signals); i++)
	{
		sigdelset(&blocked, stop_signals[i]);
		signal_hook_replace(stop_signals[i], exit_at_once, 0);
	}
	(void) sigprocmask(SIG_SETMASK, &blocked, NULL);
	if (stop_signal != 0)
		exit_at_once(stop_signal);
}

/* Points the standard output and error back to where they went before a logging collector took them over. */
static void
restore_output(void)
{
	if (first_output >= 0)
		(void) dup2(first_output, STDOUT_FILENO);
	if (first_error >= 0)
		(void) dup2(first_error, STDERR_FILENO);
}

/*
 * Makes the remaining children believe that the postmaster has died, and reaps them.  The output is restored
 * first, because the logging collector exits only when all processes, including this one, have closed their
 * ends of its pipe.
 */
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
	count = add_directories(arguments, count);
	arguments[count] = NULL;

	if (restart_observer != NULL)
		restart_observer->restarts();
	visit_descriptors(close_on_exec);
	restore_output();

	/*
	 * Block all signals across exec().  A request to stop then stays pending
	 * until the new postmaster has installed its handlers and unblocks
	 * signals.  If it were delivered earlier, it would kill the process and
	 * leave the PID file behind.  A request that has already arrived is
	 * raised again, so that it is pending too.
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
