/*-------------------------------------------------------------------------
 *
 * lock_file.c
 *		Lets a postmaster that restarts in place create its lock files atomically.
 *
 * PostgreSQL creates postmaster.pid, and the lock file of each socket, and then
 * writes them.  If the power fails in between, an empty file remains, with which
 * neither pg_ctl nor the server starts.  All that happens before an extension is
 * loaded.  So this is a library of its own, which restart_server() names last in
 * LD_PRELOAD.  It needs nothing but the C library, and the server runs without it.
 *
 *-------------------------------------------------------------------------
 */
/* For large files: open() has to get the name by which the server calls it. */
#include "pg_config.h"

/* It would define open(), too. */
#undef _FORTIFY_SOURCE

#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "preload/lock_file.h"

/* The programs that the server runs get the environment that it was started with. */
static void
__attribute__((constructor))
leave_environment(void)
{
	char	   *libraries = getenv("LD_PRELOAD");
	char	   *separator = libraries != NULL ? strrchr(libraries, ':') : NULL;

	if (libraries == NULL || fnmatch("*/" LOCK_FILE_LIBRARY, libraries, 0) != 0)
		return;
	if (separator != NULL)
		*separator = '\0';
	else
		(void) unsetenv("LD_PRELOAD");
}

static bool
is_lock_file(const char *path)
{
	return strcmp(path, "postmaster.pid") == 0 || fnmatch("*/.s.PGSQL.*.lock", path, 0) == 0;
}

/*
 * The file gets its name when its first line is on disk.  The server then writes the
 * same line over it.  Like O_EXCL, link() fails if another server was faster.
 */
static bool
create_with_first_line(const char *path, mode_t mode)
{
	char		temporary[PATH_MAX];
	int			fd;
	bool		is_created;

	if (access(path, F_OK) == 0 ||
		snprintf(temporary, sizeof(temporary), "%s.%d", path, (int) getpid()) >= (int) sizeof(temporary))
		return false;
	(void) unlink(temporary);
	if ((fd = openat(AT_FDCWD, temporary, O_WRONLY | O_CREAT | O_EXCL, mode)) < 0)
		return false;
	is_created = dprintf(fd, "%d\n", (int) getpid()) > 0 && fsync(fd) == 0 && link(temporary, path) == 0;
	close(fd);
	(void) unlink(temporary);
	return is_created;
}

/* Whatever goes wrong above, the server's own call follows, and meets its own error. */
int
open(const char *path, int flags,...)
{
	mode_t		mode = 0;

	if ((flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE)
	{
		va_list		arguments;

		va_start(arguments, flags);
		mode = va_arg(arguments, mode_t);
		va_end(arguments);
	}
	if (flags == (O_RDWR | O_CREAT | O_EXCL) && is_lock_file(path) && create_with_first_line(path, mode))
		flags = O_RDWR | O_NOFOLLOW;
	return openat(AT_FDCWD, path, flags, mode);
}
