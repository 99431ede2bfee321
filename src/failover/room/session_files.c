/*-------------------------------------------------------------------------
 *
 * session_files.c
 *		Counts the files that this server's sessions have created, and that no standby has.
 *
 * The files are recognized by the names in the chapter "Database File Layout" of PostgreSQL's manual.
 * A file or directory that cannot be read is assumed to have just been removed, and is left out.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dirent.h>
#include <sys/stat.h>
#include <time.h>

#include "common/relpath.h"
#include "common/string.h"
#include "datatype/timestamp.h"
#include "failover/room/session_files.h"
#include "miscadmin.h"
#include "nodes/pg_list.h"
#include "utils/guc.h"

/* The unit of st_blocks. */
#define STAT_BLOCK_SIZE		512

typedef struct FileCount
{
	dev_t		device;
	Volume	   *volume;
} FileCount;

/*
 * Further directories whose contents sessions create, by NOTIFY, subtransactions, exported snapshots
 * and so on.
 */
static const char *const other_directories[] = {
	"pg_dynshmem", "pg_notify", "pg_serial", "pg_snapshots", "pg_stat_tmp", "pg_subtrans"
};

/* Returns the names in a directory, without those that begin with a dot. */
static List *
list_names(const char *path)
{
	DIR		   *directory = opendir(path);
	struct dirent *entry;
	List	   *names = NIL;

	if (directory == NULL)
		return NIL;
	/* cppcheck-suppress readdirCalled; there is one thread */
	while ((entry = readdir(directory)) != NULL)
	{
		if (entry->d_name[0] != '.')
			names = lappend(names, pstrdup(entry->d_name));
	}
	closedir(directory);
	return names;
}

/*
 * Adds one file's allocated size and its inode to the volume's totals for "kind", if the file is on
 * the volume's device.
 */
static void
count_status(const FileCount *count, const struct stat *status, SessionFileKind kind)
{
	if (status->st_dev != count->device)
		return;
	count->volume->bytes.taken[kind] += (uint64) status->st_blocks * STAT_BLOCK_SIZE;
	count->volume->inodes.taken[kind]++;
}

/* Counts a file, or a directory with all that it holds. */
static void
count_entry(const FileCount *count, const char *directory, const char *name, SessionFileKind kind)
{
	char	   *path = psprintf("%s/%s", directory, name);
	struct stat status;
	ListCell   *cell;

	if (lstat(path, &status) != 0)
		return;
	count_status(count, &status, kind);
	if (!S_ISDIR(status.st_mode))
		return;
	foreach(cell, list_names(path))
	{
		count_entry(count, path, lfirst(cell), kind);
	}
}

static void
count_contents(const FileCount *count, const char *directory, SessionFileKind kind)
{
	ListCell   *cell;

	foreach(cell, list_names(directory))
	{
		count_entry(count, directory, lfirst(cell), kind);
	}
}

static int
compare_numbers(const void *one, const void *other)
{
	Oid			first = *(const Oid *) one;
	Oid			second = *(const Oid *) other;

	return (first > second) - (first < second);
}

/*
 * Counts the files of temporary and unlogged relations in one database's directory.  The files of a
 * temporary relation begin with "t" and a digit.  An unlogged relation is recognized by its
 * initialization fork; that fork itself is replicated, and so is not counted.
 */
static void
count_database(const FileCount *count, const char *directory)
{
	List	   *names = list_names(directory);
	Oid		   *unlogged = palloc((list_length(names) + 1) * sizeof(Oid));
	size_t		unlogged_count = 0;
	ListCell   *cell;

	foreach(cell, names)
	{
		if (pg_str_endswith(lfirst(cell), "_init"))
			unlogged[unlogged_count++] = atooid(lfirst(cell));
	}
	qsort(unlogged, unlogged_count, sizeof(Oid), compare_numbers);

	foreach(cell, names)
	{
		const char *name = lfirst(cell);
		Oid			number = atooid(name);

		if (name[0] == 't' && isdigit((unsigned char) name[1]))
			count_entry(count, directory, name, SESSION_TEMPORARY_TABLES);
		else if (!pg_str_endswith(name, "_init") &&
				 bsearch(&number, unlogged, unlogged_count, sizeof(Oid), compare_numbers) != NULL)
			count_entry(count, directory, name, SESSION_UNLOGGED_TABLES);
	}
	pfree(unlogged);
	list_free_deep(names);
}

/*
 * Counts the temporary files, and the temporary and unlogged relations of all databases, in a
 * tablespace's directory.
 */
static void
count_tablespace(const FileCount *count, const char *directory)
{
	ListCell   *cell;

	count_contents(count, psprintf("%s/pgsql_tmp", directory), SESSION_TEMPORARY_FILES);
	foreach(cell, list_names(directory))
	{
		if (atooid(lfirst(cell)) != InvalidOid)
			count_database(count, psprintf("%s/%s", directory, (char *) lfirst(cell)));
	}
}

/*
 * Counts the spill files in a replication slot's directory, into which logical decoding writes large
 * transactions.
 */
static void
count_spilled(const FileCount *count, const char *directory)
{
	ListCell   *cell;

	foreach(cell, list_names(directory))
	{
		if (pg_str_endswith(lfirst(cell), ".spill"))
			count_entry(count, directory, lfirst(cell), SESSION_OTHER_FILES);
	}
}

/*
 * Counts a file of the server log, if it was written within the last day.  Older logs are not blamed
 * on sessions, because removing them is the host's job.
 */
static void
count_log_file(const FileCount *count, const char *path)
{
	struct stat status;

	if (stat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_mtime > time(NULL) - SECS_PER_DAY)
		count_status(count, &status, SESSION_SERVER_LOG);
}

/*
 * Counts the server log as space that sessions have used, since any session can write to it at will.
 * The log is the postmaster's standard error, and the files of the logging collector.  Those are told
 * from other files in log_directory by the fixed beginning of log_filename.
 */
static void
count_log(const FileCount *count)
{
	const char *directory = GetConfigOption("log_directory", false, false);
	const char *pattern = GetConfigOption("log_filename", false, false);
	ListCell   *cell;

	count_log_file(count, psprintf("/proc/%d/fd/2", (int) PostmasterPid));
	if (strcmp(GetConfigOption("logging_collector", false, false), "on") != 0)
		return;
	foreach(cell, list_names(directory))
	{
		if (strncmp(lfirst(cell), pattern, strcspn(pattern, "%.")) == 0)
			count_log_file(count, psprintf("%s/%s", directory, (char *) lfirst(cell)));
	}
}

void
session_files_count(dev_t device, Volume *volume)
{
	FileCount	count = {.device = device,.volume = volume};
	ListCell   *cell;

	count_log(&count);
	count_tablespace(&count, "base");
	foreach(cell, list_names("pg_tblspc"))
	{
		count_tablespace(&count, psprintf("pg_tblspc/%s/%s", (char *) lfirst(cell), TABLESPACE_VERSION_DIRECTORY));
	}
	foreach(cell, list_names("pg_replslot"))
	{
		count_spilled(&count, psprintf("pg_replslot/%s", (char *) lfirst(cell)));
	}
	for (size_t i = 0; i < lengthof(other_directories); i++)
		count_contents(&count, other_directories[i], SESSION_OTHER_FILES);
}
