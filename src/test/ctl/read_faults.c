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
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/hashfn.h"
#include "fe_utils/simple_list.h"
#include "read_faults.h"

/* How many frames of the stack make a place in the code, and the callers.  The first is the wrapper. */
#define PLACE_FRAMES	5
#define CALLER_FRAMES	3

/* Before these come that of fails(), and one of a sanitizer if there is any. */
#define SKIPPED_FRAMES	2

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

/* ----------
 * The choice of the faults
 * ----------
 */

static const int errors[] = {EIO, EACCES};
static SimpleOidList strict_callers[lengthof(errors)];
static ReadFaults planned;
static bool repeats_callers;

/* The present fault, as an index into all pairs of a planned read and an error. */
static int	present;

int
read_faults_stride(void)
{
	return getenv("FAULT_STRIDE") ? (int) strtol(getenv("FAULT_STRIDE"), NULL, 10) : 0;
}

void
read_faults_plan(const char *title, bool takes_each_file)
{
	repeats_callers = takes_each_file;
	planned = *read_faults();
	present = (int) (string_hash(title, MAXPGPATH) % read_faults_stride()) - read_faults_stride();
}

static bool
is_worth_trying(int index, SimpleOidList *strict)
{
	for (int earlier = 0; earlier < index && !repeats_callers; earlier++)
	{
		if (planned.callers[earlier] == planned.callers[index])
			return false;
	}
	return !simple_oid_list_member(strict, planned.callers[index]);
}

bool
read_faults_next(void)
{
	while ((present += read_faults_stride()) < planned.count * lengthof(errors))
	{
		read_faults()->failing = 1 + present / lengthof(errors);
		read_faults()->error = errors[present % lengthof(errors)];
		if (is_worth_trying(present / lengthof(errors), &strict_callers[present % lengthof(errors)]))
			return true;
	}
	read_faults()->failing = 0;
	return false;
}

static int	tried_count;
static pid_t tester;

static void
report_count(void)
{
	if (getpid() == tester)
		printf("# %d failed reads were tried\n", tried_count);
}

void
read_faults_observe(const char *output)
{
	const char *error = strstr(output, "error: ");

	tester = getpid();
	if (tried_count++ == 0)
		atexit(report_count);
	if (error && strstr(error, strerror(read_faults()->error)))
		simple_oid_list_append(&strict_callers[present % lengthof(errors)],
							   planned.callers[present / lengthof(errors)]);
}

/* ----------
 * The wrappers
 * ----------
 */

/* Numbers a read, and returns whether it is to fail, in which case errno is set. */
static bool
fails(const char *call, const char *path)
{
	ReadFaults *faults = read_faults();
	void	   *stack[SKIPPED_FRAMES + PLACE_FRAMES] = {0};
	const uint8 *frames;
	uint64		key;

	if (!watched || read_faults_paused > 0 || strncmp(path, watched, strlen(watched)) != 0)
		return false;
	(void) backtrace(stack, lengthof(stack));
	frames = (const uint8 *) &stack[stack[1] == __builtin_return_address(0) ? 1 : SKIPPED_FRAMES];
	key = hash_bytes_extended((const uint8 *) path, strlen(path), hash_bytes(frames, PLACE_FRAMES * sizeof(void *)));
	for (int i = 0; i < faults->count; i++)
	{
		if (numbered[i] == key)
			return false;
	}
	if (faults->count == MOST_READS)
		abort();
	faults->callers[faults->count] = hash_bytes(frames, CALLER_FRAMES * sizeof(void *));
	numbered[faults->count++] = key;
	if (faults->count != faults->failing)
		return false;
	snprintf(faults->failed, sizeof(faults->failed), "%s() of \".%s\"", call, path + strlen(watched));
	watched = NULL;
	errno = faults->error;
	return true;
}

/* Returns the path of an open file.  It is empty if no read can fail. */
static const char *
path_of(int fd)
{
	static char path[MAXPGPATH];
	char		link[32];
	int			error = errno;

	memset(path, 0, sizeof(path));
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	if (watched && read_faults_paused == 0 && readlinkat(AT_FDCWD, link, path, sizeof(path) - 1) < 0)
		errno = error;
	return path;
}

/* Defines the wrapper of a call that reads "path".  It returns "failure" instead of reading. */
#define WRAP(type, name, path, failure, parameters, ...) \
	extern type __real_##name parameters; \
	type __wrap_##name parameters \
	{ \
		return fails(#name, path) ? failure : __real_##name(__VA_ARGS__); \
	} \
	extern type __wrap_##name parameters

WRAP(int, stat, path, -1, (const char *path, struct stat *found), path, found);
WRAP(int, lstat, path, -1, (const char *path, struct stat *found), path, found);
WRAP(ssize_t, readlink, path, -1, (const char *path, char *target, size_t size), path, target, size);
WRAP(char *, realpath, path, NULL, (const char *path, char *resolved), path, resolved);
WRAP(int, statvfs, path, -1, (const char *path, struct statvfs *found), path, found);
WRAP(DIR *, opendir, path, NULL, (const char *path), path);
WRAP(int, scandir, path, -1, (const char *path, void *list, void *filter, void *order), path, list, filter, order);
WRAP(ssize_t, read, path_of(fd), -1, (int fd, void *bytes, size_t size), fd, bytes, size);
WRAP(ssize_t, pread, path_of(fd), -1, (int fd, void *bytes, size_t size, off_t offset), fd, bytes, size, offset);
WRAP(struct dirent *, readdir, path_of(dirfd(entries)), NULL, (DIR *entries), entries);
WRAP(int, nftw, path, -1, (const char *path, void *visit, int most_open, int flags), path, visit, most_open, flags);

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
extern FILE *__real_fopen(const char *path, const char *mode);

static ssize_t
fail_to_read(void *cookie, char *bytes, size_t size)
{
	errno = read_faults()->error;
	return -1;
}

/* The linker cannot reach the reads within the C library, so the stream itself is one that cannot be read. */
FILE *
__wrap_fopen(const char *path, const char *mode)
{
	const cookie_io_functions_t unreadable = {.read = fail_to_read};
	FILE	   *stream = fails("fopen", path) ? NULL : __real_fopen(path, mode);

	if (!stream || mode[0] != 'r' || !fails("fread", path))
		return stream;
	fclose(stream);
	return fopencookie(NULL, mode, unreadable);
}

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
