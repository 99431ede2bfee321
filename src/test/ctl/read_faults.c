/*-------------------------------------------------------------------------
 *
 * read_faults.c
 *		Lets one read of a command fail.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <dirent.h>
#include <execinfo.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/hashfn.h"
#include "read_faults.h"

/* How many frames of the stack make a place in the code, and the callers.  The first two are of this file. */
#define PLACE_FRAMES	6
#define CALLER_FRAMES	4

int			read_faults_paused;

static const char *watched;
static uint64 numbered[MOST_READS];

ReadFaults *
read_faults(void)
{
	static ReadFaults *shared;

	if (!shared)
		shared = mmap(NULL, sizeof(ReadFaults), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	return shared;
}

void
read_faults_begin(const char *directory)
{
	watched = directory;
	read_faults()->count = 0;
}

/* Numbers a read, and returns whether it is to fail, in which case errno is set. */
static bool
fails(const char *call, const char *path)
{
	ReadFaults *faults = read_faults();
	void	   *frames[PLACE_FRAMES] = {0};
	uint64		key;

	if (!watched || read_faults_paused > 0 || strncmp(path, watched, strlen(watched)) != 0)
		return false;
	(void) backtrace(frames, PLACE_FRAMES);
	key = hash_bytes_extended((const uint8 *) path, strlen(path), hash_bytes((const uint8 *) frames, sizeof(frames)));
	for (int i = 0; i < faults->count; i++)
	{
		if (numbered[i] == key)
			return false;
	}
	if (faults->count == MOST_READS)
		abort();
	faults->callers[faults->count] = hash_bytes((const uint8 *) frames, CALLER_FRAMES * sizeof(void *));
	numbered[faults->count++] = key;
	if (faults->count != faults->failing)
		return false;
	snprintf(faults->failed, sizeof(faults->failed), "%s() of \".%s\"", call, path + strlen(watched));
	watched = NULL;
	errno = faults->error;
	return true;
}

/* Defines the wrapper of a call that has a parameter "path".  It returns "failure" instead of reading. */
#define WRAP(type, name, failure, parameters, ...) \
	extern type __real_##name parameters; \
	type __wrap_##name parameters \
	{ \
		return fails(#name, path) ? failure : __real_##name(__VA_ARGS__); \
	} \
	extern type __wrap_##name parameters

WRAP(int, stat, -1, (const char *path, struct stat *found), path, found);
WRAP(int, lstat, -1, (const char *path, struct stat *found), path, found);
WRAP(ssize_t, readlink, -1, (const char *path, char *target, size_t size), path, target, size);
WRAP(char *, realpath, NULL, (const char *path, char *resolved), path, resolved);
WRAP(FILE *, fopen, NULL, (const char *path, const char *mode), path, mode);
WRAP(DIR *, opendir, NULL, (const char *path), path);
WRAP(int, scandir, -1, (const char *path, void *list, void *filter, void *order), path, list, filter, order);

/* Defines the wrapper of a function of PostgreSQL's that reads only in order to write, and decides nothing. */
#define SPARE(type, name, parameters, ...) \
	extern type __real_##name parameters; \
	type __wrap_##name parameters \
	{ \
		type		result; \
		read_faults_paused++; \
		result = __real_##name(__VA_ARGS__); \
		read_faults_paused--; \
		return result; \
	} \
	extern type __wrap_##name parameters

SPARE(bool, rmtree, (const char *path, bool with_top), path, with_top);
SPARE(int, pg_mkdir_p, (char *path, int mode), path, mode);
SPARE(int, fsync_fname, (const char *path, bool is_directory), path, is_directory);
SPARE(int, fsync_parent_path, (const char *path), path);

extern int	__real_access(const char *path, int mode);
extern int	__real_open(const char *path, int flags,...);

/* To the question whether a file can be written or run, an error is the answer. */
int
__wrap_access(const char *path, int mode)
{
	return (mode & (W_OK | X_OK)) == 0 && fails("access", path) ? -1 : __real_access(path, mode);
}

/* To create a file is no read. */
int
__wrap_open(const char *path, int flags,...)
{
	va_list		rest;
	int			mode;

	if ((flags & O_CREAT) == 0)
		return fails("open", path) ? -1 : __real_open(path, flags);
	va_start(rest, flags);
	mode = va_arg(rest, int);
	va_end(rest);
	return __real_open(path, flags, mode);
}
