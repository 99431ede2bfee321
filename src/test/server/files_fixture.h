/*-------------------------------------------------------------------------
 *
 * files_fixture.h
 *		A data directory for unit tests that run without a server: real files in
 *		a folder of the test's own, and stand-ins for the functions by which the
 *		server works with them.
 *
 * For one source file of a program only, behind cmocka.h.  The process can be
 * made to end at any of the steps that change something on disk.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FILES_FIXTURE_H
#define FILES_FIXTURE_H

#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <setjmp.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "list_fixture.h"
#include "miscadmin.h"
#include "nodes/pg_list.h"
#include "storage/fd.h"

#define STATUS_FOLDER	XLOGDIR "/archive_status"

static char data_directory[] = "/tmp/pg_leader_data_XXXXXX";
char	   *DataDir = data_directory;
int			XLogArchiveMode = ARCHIVE_MODE_ON;
int			wal_level = WAL_LEVEL_REPLICA;

/* The process ends before the step after so many; below 0: it lives on. */
static int	steps_left = -1;
static jmp_buf crash_point;

static void
take_step(void)
{
	if (steps_left == 0)
		longjmp(crash_point, 1);
	steps_left--;
}

/* Does the action end in a crash after so many steps? */
static pg_attribute_unused()
bool
crashes_after(int steps, void (*action) (void))
{
	bool		has_crashed = setjmp(crash_point) != 0;

	if (!has_crashed)
	{
		steps_left = steps;
		action();
	}
	steps_left = -1;
	return has_crashed;
}

/* ----------
 * Files
 * ----------
 */

static pg_attribute_unused()
void
files_write(const char *path, const char *text)
{
	FILE	   *file = fopen(path, "w");

	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
}

static pg_attribute_unused()
const char *
files_read(const char *path)
{
	static char text[8192];
	FILE	   *file = fopen(path, "r");

	if (file == NULL)
		return NULL;
	text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
	fclose(file);
	return text;
}

static bool
files_exist(const char *path)
{
	return access(path, F_OK) == 0;
}

/* The file of timeline N, which has grown from others as "history" says. */
static pg_attribute_unused()
void
files_write_history(TimeLineID timeline, const char *history)
{
	char		path[MAXPGPATH];

	TLHistoryFilePath(path, timeline);
	files_write(path, history);
}

/* What the last checkpoint, or the last restart point, says. */
static pg_attribute_unused()
void
files_write_control(TimeLineID checkpoint, TimeLineID min_recovery_point)
{
	ControlFileData control = {0};

	control.pg_control_version = PG_CONTROL_VERSION;
	control.checkPointCopy.ThisTimeLineID = checkpoint;
	control.minRecoveryPointTLI = min_recovery_point;
	files_write(XLOG_CONTROL_FILE, "");
	update_controlfile(DataDir, &control, false);
}

/* ----------
 * What a power failure would keep: the names that each directory had at its last sync, and the
 * content that each file had
 * ----------
 */

static struct
{
	ino_t		inode;
	uint64		digest;
}			synced[1024];
static int	synced_count;

static uint64
digest_names(const char *path)
{
	DIR		   *directory = opendir(path);
	const struct dirent *entry;
	uint64		sum = 0;

	assert_non_null(directory);
	while ((entry = readdir(directory)) != NULL)
	{
		uint64		digest = entry->d_ino;

		for (const char *letter = entry->d_name; *letter != '\0'; letter++)
			digest = digest * 1000003 + *letter;
		if (entry->d_name[0] != '.')
			sum += digest;
	}
	closedir(directory);
	return sum;
}

static uint64
digest_content(const char *path)
{
	FILE	   *file = fopen(path, "r");
	uint64		digest = 0;
	int			byte;

	assert_non_null(file);
	while ((byte = getc_unlocked(file)) != EOF)
		digest = digest * 1000003 + byte + 1;
	fclose(file);
	return digest;
}

/* Returns where the digest of that file or directory at its last sync is kept; at first it is that of an empty one. */
static uint64 *
synced_digest(const char *path)
{
	struct stat found;
	int			i = 0;

	assert_int_equal(stat(path, &found), 0);
	while (i < synced_count && synced[i].inode != found.st_ino)
		i++;
	if (i == synced_count)
	{
		assert_true(synced_count++ < lengthof(synced));
		synced[i].inode = found.st_ino;
		synced[i].digest = 0;
	}
	return &synced[i].digest;
}

static int
observe_sync(const char *path, const struct stat *found, int type, struct FTW *place)
{
	if (type == FTW_D || type == FTW_F)
		*synced_digest(path) = type == FTW_D ? digest_names(path) : digest_content(path);
	return 0;
}

static int
check_sync(const char *path, const struct stat *found, int type, struct FTW *place)
{
	/*
	 * An empty file has no content to lose, and its inode may have been
	 * another file's.
	 */
	if ((type == FTW_D || (type == FTW_F && found->st_size > 0)) &&
		*synced_digest(path) != (type == FTW_D ? digest_names(path) : digest_content(path)))
		fail_msg("\"%s\" was not synced after its last change", path);
	return 0;
}

static pg_attribute_unused()
void
files_sync_tree(const char *path)
{
	assert_int_equal(nftw(path, observe_sync, 16, FTW_PHYS), 0);
}

static pg_attribute_unused()
void
files_assert_synced(void)
{
	assert_int_equal(nftw(".", check_sync, 16, FTW_PHYS), 0);
}

static void
files_begin(void)
{
	strcpy(data_directory + strlen(data_directory) - 6, "XXXXXX");
	assert_non_null(mkdtemp(data_directory));
	assert_int_equal(chdir(data_directory), 0);
	assert_int_equal(mkdir(XLOGDIR, 0700), 0);
	assert_int_equal(mkdir(STATUS_FOLDER, 0700), 0);
	assert_int_equal(mkdir("global", 0700), 0);
	XLogArchiveMode = ARCHIVE_MODE_ON;
	steps_left = -1;
	synced_count = 0;
}

static int
remove_file(const char *path, const struct stat *found, int type, struct FTW *place)
{
	return remove(path);
}

static void
files_end(void)
{
	steps_left = -1;
	assert_int_equal(chdir("/"), 0);
	assert_int_equal(nftw(data_directory, remove_file, 16, FTW_DEPTH | FTW_PHYS), 0);
}

/* ----------
 * What the server does with them
 * ----------
 */

/* For the whole program. */
int
unlink(const char *path)
{
	take_step();
	return (int) syscall(SYS_unlinkat, AT_FDCWD, path, 0);
}

/* The path of a file that cannot be opened, even by root; NULL: there is none. */
static const char *files_unreadable = NULL;

int
OpenTransientFile(const char *fileName, int fileFlags)
{
	if (files_unreadable != NULL && strcmp(fileName, files_unreadable) == 0)
	{
		errno = ENFILE;
		return -1;
	}
	if ((fileFlags & O_CREAT) != 0)
		take_step();
	return open(fileName, fileFlags, 0600);
}

int
CloseTransientFile(int fd)
{
	return close(fd);
}

int
durable_rename(const char *oldfile, const char *newfile, int elevel)
{
	take_step();
	assert_int_equal(rename(oldfile, newfile), 0);
	take_step();
	return 0;
}

int
durable_unlink(const char *fname, int elevel)
{
	assert_int_equal(unlink(fname), 0);
	take_step();
	return 0;
}

void
fsync_fname(const char *fname, bool isdir)
{
	take_step();
	assert_true(files_exist(fname));
	*synced_digest(fname) = isdir ? digest_names(fname) : digest_content(fname);
}

int
pg_fsync(int fd)
{
	char		path[64];
	struct stat found;

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	assert_int_equal(fstat(fd, &found), 0);
	fsync_fname(path, S_ISDIR(found.st_mode));
	return 0;
}

DIR *
AllocateDir(const char *dirname)
{
	return opendir(dirname);
}

struct dirent *
ReadDir(DIR *dir, const char *dirname)
{
	assert_non_null(dir);
	return readdir(dir);
}

int
FreeDir(DIR *dir)
{
	return closedir(dir);
}

/* ----------
 * Histories of timelines, and the archive
 * ----------
 */

bool
existsTimeLineHistory(TimeLineID probeTLI)
{
	char		path[MAXPGPATH];

	TLHistoryFilePath(path, probeTLI);
	return files_exist(path);
}

void
writeTimeLineHistoryFile(TimeLineID tli, char *content, int size)
{
	char		text[1024];

	take_step();
	assert_in_range(size, 1, Min(strlen(content), sizeof(text) - 1));
	strlcpy(text, content, size + 1);
	files_write_history(tli, text);
}

/*
 * As the server reads it: a line for each former timeline, with the position at
 * which the next one begins.  Newest first.
 */
List *
readTimeLineHistory(TimeLineID targetTLI)
{
	enum
	{
		MAX_ENTRIES = 16
	};
	TimeLineHistoryEntry entries[MAX_ENTRIES] = {{0}};
	List	   *list = calloc(1, sizeof(List));
	char		path[MAXPGPATH];
	char		line[256];
	int			count = 0;
	FILE	   *file;

	TLHistoryFilePath(path, targetTLI);
	file = fopen(path, "r");
	while (file != NULL && fgets(line, sizeof(line), file) != NULL)
	{
		uint32		high;
		uint32		low;

		assert_true(count + 1 < MAX_ENTRIES);
		if (sscanf(line, "%u\t%X/%X", &entries[count].tli, &high, &low) != 3)
			continue;
		entries[count].end = (uint64) high << 32 | low;
		entries[count + 1].begin = entries[count].end;
		count++;
	}
	if (file != NULL)
		fclose(file);
	entries[count++].tli = targetTLI;

	list->type = T_List;
	list->length = count;
	list->elements = calloc(count, sizeof(ListCell));
	for (int i = 0; i < count; i++)
	{
		TimeLineHistoryEntry *entry = malloc(sizeof(*entry));

		*entry = entries[count - 1 - i];
		list->elements[i].ptr_value = entry;
	}
	return list;
}

static const char *
status_path(const char *name, const char *status)
{
	static char path[MAXPGPATH];

	snprintf(path, sizeof(path), STATUS_FOLDER "/%s%s", name, status);
	return path;
}

void
XLogArchiveNotify(const char *xlog)
{
	take_step();
	files_write(status_path(xlog, ".ready"), "");
}

void
XLogArchiveForceDone(const char *xlog)
{
	(void) remove(status_path(xlog, ".ready"));
	files_write(status_path(xlog, ".done"), "");
}

bool
XLogArchiveIsReady(const char *xlog)
{
	return files_exist(status_path(xlog, ".ready"));
}

void
XLogArchiveCleanup(const char *xlog)
{
	take_step();
	(void) remove(status_path(xlog, ".ready"));
	(void) remove(status_path(xlog, ".done"));
}

#endif							/* FILES_FIXTURE_H */
