/*-------------------------------------------------------------------------
 *
 * restart.c
 *		Restarts the server in place: the postmaster executes itself anew, and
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
#include <unistd.h>

#include "compat.h"
#include "failover/postmaster/restart.h"
#include "miscadmin.h"
#include "utils/guc.h"

#define COMMAND_LINE_FILE	"/proc/self/cmdline"
#define DESCRIPTORS			"/proc/self/fd"

/* Longest command line, and most arguments, ours included. */
#define COMMAND_LINE_MAX	65536
#define ARGUMENTS_MAX		1024

/* Standard output and error, before a logging collector took them over. */
static int	first_output = -1;
static int	first_error = -1;

void
restart_prepare(void)
{
	first_output = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
	first_error = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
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

/* Shared memory, sockets and files end with them. */
static void
close_descriptors_on_exec(void)
{
	DIR		   *directory = opendir(DESCRIPTORS);
	struct dirent *entry;

	while (directory != NULL && (entry = readdir(directory)) != NULL)
	{
		int			fd = (int) strtol(entry->d_name, NULL, 10);

		if (fd > STDERR_FILENO)
			(void) fcntl(fd, F_SETFD, FD_CLOEXEC);
	}
	if (directory != NULL)
		closedir(directory);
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

	close_descriptors_on_exec();
	if (first_output >= 0)
		(void) dup2(first_output, STDOUT_FILENO);
	if (first_error >= 0)
		(void) dup2(first_error, STDERR_FILENO);

	/*
	 * A request to stop that comes now waits for the new program's handlers,
	 * which unblock signals.  Before them it would kill the process, and
	 * leave its PID file.
	 */
	sigfillset(&all);
	(void) sigprocmask(SIG_SETMASK, &all, NULL);
	(void) execv(my_exec_path, arguments);
	ereport(FATAL,
			(errcode_for_file_access(),
			 errmsg("could not execute file \"%s\": %m", my_exec_path)));
}
