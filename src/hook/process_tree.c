/*-------------------------------------------------------------------------
 *
 * process_tree.c
 *		Finds and signals the descendants of a process, as /proc shows them.
 *
 * Runs in the hook runner and in its child, the hook's supervisor.  The supervisor has detached
 * from the server, so this file uses only the C library, and takes no locks.
 *
 * A process may exit, and its ID be reused, between the listing and the signal.  That cannot happen
 * to a child of the caller, whose ID is reserved until the caller has reaped it.  For other
 * processes it would take as many forks as there are process IDs, within a few microseconds.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "hook/process_tree.h"

typedef struct Process
{
	pid_t		pid;
	pid_t		parent;			/* 0 if the process is gone, or the kernel
								 * started it */
	char		name[PROCESS_NAME_SIZE];
	char		state;			/* 'R', 'S', 'D', 'Z' ..., as ps shows it */
	bool		is_descendant;
} Process;

/*
 * Copies a process name, and replaces all but printable ASCII with "?".  Users can give their
 * processes any name, and this one may be written to the log.
 */
static void
copy_name(char *name, const char *begin, const char *end)
{
	int			length = (int) Min(end - begin, PROCESS_NAME_SIZE - 1);

	for (int i = 0; i < length; i++)
		name[i] = (begin[i] >= ' ' && begin[i] < 0x7f) ? begin[i] : '?';
	name[length] = '\0';
}

/* Fills *process from /proc/PID/stat.  If the process is gone, only its ID is set. */
static void
read_process(const char *pid_text, Process *process)
{
	char		path[64];
	char		stat[512];
	const char *begin;
	const char *end;
	ssize_t		length;
	int			fd;

	memset(process, 0, sizeof(*process));
	process->pid = (pid_t) strtol(pid_text, NULL, 10);
	snprintf(path, sizeof(path), "/proc/%s/stat", pid_text);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return;
	length = read(fd, stat, sizeof(stat) - 1);
	close(fd);
	if (length <= 0)
		return;
	stat[length] = '\0';

	/*
	 * The format is "pid (name) state parent ...".  The name may itself
	 * contain parentheses, so look for the last one.
	 */
	begin = strchr(stat, '(');
	end = strrchr(stat, ')');
	if (begin == NULL || end == NULL || strlen(end) < 5)
		return;
	copy_name(process->name, begin + 1, end);
	process->state = end[2];
	process->parent = (pid_t) strtol(end + 4, NULL, 10);
}

/*
 * Returns a malloc'd array of all processes, and sets *count.  Returns NULL if they cannot be
 * listed.
 */
static Process *
list_processes(int *count)
{
	DIR		   *directory = opendir("/proc");
	Process    *processes = NULL;
	int			room = 0;
	struct dirent *entry;

	*count = 0;
	if (directory == NULL)
		return NULL;
	/* cppcheck-suppress readdirCalled; there is one thread */
	while ((entry = readdir(directory)) != NULL)
	{
		if (entry->d_name[0] < '1' || entry->d_name[0] > '9')
			continue;
		if (*count == room)
		{
			Process    *larger;

			room = room * 2 + 256;
			larger = realloc(processes, room * sizeof(Process));
			if (larger == NULL)
			{
				free(processes);
				closedir(directory);
				*count = 0;
				return NULL;
			}
			processes = larger;
		}
		read_process(entry->d_name, &processes[*count]);
		(*count)++;
	}
	closedir(directory);
	return processes;
}

/* Returns whether "parent" is the root, or a process that is already marked as its descendant. */
static bool
is_below(const Process *processes, int count, pid_t parent, pid_t root)
{
	if (parent == root)
		return true;
	for (int i = 0; i < count; i++)
	{
		if (processes[i].pid == parent)
			return processes[i].is_descendant;
	}
	return false;
}

/* Returns all processes as list_processes() does, with the descendants of "root" marked. */
static Process *
list_descendants(pid_t root, int *count)
{
	Process    *processes = list_processes(count);
	bool		is_any_new = (processes != NULL);

	/*
	 * A child may be listed before its parent, so repeat until a pass marks
	 * no more processes.
	 */
	while (is_any_new)
	{
		is_any_new = false;
		for (int i = 0; i < *count; i++)
		{
			if (processes[i].is_descendant || processes[i].pid == root ||
				!is_below(processes, *count, processes[i].parent, root))
				continue;
			processes[i].is_descendant = true;
			is_any_new = true;
		}
	}
	return processes;
}

bool
process_tree_signal(pid_t root, int signal_number)
{
	int			count;
	Process    *processes = list_descendants(root, &count);

	if (processes == NULL)
		return false;
	for (int i = 0; i < count; i++)
	{
		if (processes[i].is_descendant)
			(void) kill(processes[i].pid, signal_number);
	}
	free(processes);
	return true;
}

/* Returns whether a process is still running.  A zombie has exited, and only waits to be reaped. */
static bool
is_alive(const Process *process)
{
	return process->state != '\0' && strchr("ZX", process->state) == NULL;
}

/* Returns what would keep a signal from ending the process. */
static ProcessHold
hold_of(const Process *process)
{
	if (kill(process->pid, 0) < 0 && errno == EPERM)
		return PROCESS_NOT_OURS;
	return process->state == 'D' ? PROCESS_WAITS_FOR_DEVICE : PROCESS_FREE;
}

bool
process_tree_survivor(pid_t root, ProcessSurvivor *survivor)
{
	int			count;
	Process    *processes = list_descendants(root, &count);

	survivor->pid = 0;
	for (int i = 0; i < count; i++)
	{
		ProcessHold hold;

		if (!processes[i].is_descendant || !is_alive(&processes[i]))
			continue;
		hold = hold_of(&processes[i]);
		if (survivor->pid != 0 && hold <= survivor->hold)
			continue;
		survivor->pid = processes[i].pid;
		survivor->hold = hold;
		strlcpy(survivor->name, processes[i].name, PROCESS_NAME_SIZE);
	}
	free(processes);
	return survivor->pid != 0;
}

/*
 * Returns whether a process has the given working directory.  The kernel shows that only for this
 * user's processes, so the result is false for all others.
 */
static bool
works_in(pid_t pid, const struct stat *directory)
{
	char		path[64];
	struct stat its;

	snprintf(path, sizeof(path), "/proc/%d/cwd", (int) pid);
	return stat(path, &its) == 0 && its.st_dev == directory->st_dev &&
		its.st_ino == directory->st_ino;
}

pid_t
process_tree_find(const char *name, const char *directory)
{
	struct stat wanted;
	int			count;
	Process    *processes;
	pid_t		found = 0;

	if (stat(directory, &wanted) < 0)
		return 0;
	processes = list_processes(&count);
	for (int i = 0; i < count && found == 0; i++)
	{
		if (is_alive(&processes[i]) && strcmp(processes[i].name, name) == 0 &&
			works_in(processes[i].pid, &wanted))
			found = processes[i].pid;
	}
	free(processes);
	return found;
}
