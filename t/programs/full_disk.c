/*-------------------------------------------------------------------------
 *
 * full_disk.c
 *		Lets pg_leaderctl find its disks full until it has removed a certain file, for tests.
 *
 * The program loads this by LD_PRELOAD, and its children do not.  While the file or directory that FULL_WHILE
 * names exists, no file can be replaced, no directory created and no server started, and no file system has free
 * space.
 *
 *-------------------------------------------------------------------------
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define REAL(function)	((__typeof__(function) *) dlsym(RTLD_NEXT, #function))

__attribute__((constructor))
static void
begin(void)
{
	unsetenv("LD_PRELOAD");
}

static bool
is_full(void)
{
	if (access(getenv("FULL_WHILE"), F_OK) != 0)
		return false;
	errno = ENOSPC;
	return true;
}

int
openat(int directory, const char *path, int flags,...)
{
	va_list		arguments;
	mode_t		mode;

	va_start(arguments, flags);
	mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
	va_end(arguments);
	return (flags & O_CREAT) != 0 && is_full() ? -1 : REAL(openat) (directory, path, flags, mode);
}

int
mkdir(const char *path, mode_t mode)
{
	return access(path, F_OK) != 0 && is_full() ? -1 : mkdirat(AT_FDCWD, path, mode);
}

int
statvfs(const char *path, struct statvfs *volume)
{
	int			result = REAL(statvfs) (path, volume);

	if (result == 0 && is_full())
		volume->f_bavail = volume->f_bfree = 0;
	return result;
}

int
execvp(const char *path, char *const *arguments)
{
	bool		starts_server = arguments[1] && strcmp(arguments[1], "start") == 0;

	return starts_server && is_full() ? -1 : REAL(execvp) (path, arguments);
}
