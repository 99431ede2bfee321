/*-------------------------------------------------------------------------
 *
 * other_user.c
 *		Processes of another user's, for t/150_hook_other_user.pl.
 *
 * The test compiles this into a library of its own, which servers load by
 * LD_PRELOAD.  What is called "other_user" cannot be signalled, as the kernel
 * has it for a command that has become root by sudo.
 *
 *-------------------------------------------------------------------------
 */
#define _GNU_SOURCE

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static int
is_other_users(pid_t pid)
{
	char		path[64];
	char		name[32] = "";
	FILE	   *file;

	snprintf(path, sizeof(path), "/proc/%d/comm", (int) pid);
	file = fopen(path, "re");
	if (file == NULL)
		return 0;
	if (fgets(name, sizeof(name), file) == NULL)
		name[0] = '\0';
	fclose(file);
	return strcmp(name, "other_user\n") == 0;
}

int
kill(pid_t pid, int signal_number)
{
	if (pid > 0 && is_other_users(pid))
	{
		errno = EPERM;
		return -1;
	}
	return (int) syscall(SYS_kill, pid, signal_number);
}
