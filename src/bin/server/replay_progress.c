/*-------------------------------------------------------------------------
 *
 * replay_progress.c
 *		Tells whether a server that accepts no connections yet gets on with its recovery.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "bin/lib/directory.h"
#include "bin/server/postmaster.h"
#include "bin/server/replay_progress.h"

/* Returns the beginning of a file in /proc, which lasts until the next call.  It is empty if the process is gone. */
static const char *
read_of_process(const char *pid, const char *name)
{
	static char text[MAXPGPATH];
	int			fd;

	snprintf(text, sizeof(text), "/proc/%s/%s", pid, name);
	fd = open(text, O_RDONLY | O_CLOEXEC);
	memset(text, 0, sizeof(text));
	if (fd >= 0 && read(fd, text, sizeof(text) - 1) < 0)
		text[0] = '\0';
	if (fd >= 0)
		close(fd);
	return text;
}

ReplayProgress
ctl_replay_progress_read(const CtlLocal *local)
{
	const char *parent = psprintf("\nPPid:\t%d\n", (int) ctl_postmaster_pid(local));
	ReplayProgress progress = {"", ""};

	for (char **pid = ctl_directory_list("/proc"); *pid; pid++)
	{
		const char *title;

		if (!isdigit((unsigned char) **pid) || !strstr(read_of_process(*pid, "status"), parent))
			continue;
		title = read_of_process(*pid, "cmdline");
		if (!strstr(title, ": startup") && !strstr(title, ": checkpointer"))
			continue;
		for (const char *word = title; (word = strchr(word + 1, ' ')) != NULL;)
		{
			if (strspn(word + 1, "0123456789ABCDEF") == XLOG_FNAME_LEN)
				progress.segment = pnstrdup(word + 1, XLOG_FNAME_LEN);
		}
		progress.traffic = psprintf("%s%s", progress.traffic, read_of_process(*pid, "io"));
	}
	return progress;
}
