/*-------------------------------------------------------------------------
 *
 * unlogged_files.c
 *		Finds the files of unlogged relations, and tells whether a reset would lose anything.
 *
 * A file or directory that does not exist is no error, because a running server may drop it at any time.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fnmatch.h>
#include <sys/stat.h>

#include "common/relpath.h"
#include "failover/files/unlogged_files.h"
#include "internals/relation_buffers.h"
#include "storage/bufpage.h"
#include "storage/fd.h"

#define NUMBER		"+([0123456789])"

/* ----------
 * The files
 * ----------
 */

/* Returns the names in a directory that begin like an OID. */
static List *
list_numbered(const char *path, UnloggedFiles *files)
{
	DIR		   *directory = AllocateDir(path);
	List	   *names = NIL;

	while (directory != NULL)
	{
		const struct dirent *entry;

		errno = 0;
		/* cppcheck-suppress readdirCalled; there is one thread */
		if ((entry = readdir(directory)) == NULL)
			break;
		if (entry->d_name[0] >= '1' && entry->d_name[0] <= '9')
			names = lappend(names, pstrdup(entry->d_name));
	}
	if (errno != 0 && errno != ENOENT && errno != ENOTDIR)
		files->error = errno;
	FreeDir(directory);
	return names;
}

static bool
is_named(const char *name, const char *pattern)
{
	return fnmatch(pattern, name, FNM_EXTMATCH) == 0;
}

static int
compare_numbers(const void *one, const void *other)
{
	Oid			first = *(const Oid *) one;
	Oid			second = *(const Oid *) other;

	return (first > second) - (first < second);
}

static void
search_database(const char *directory, UnloggedFiles *files)
{
	List	   *names = list_numbered(directory, files);
	Oid		   *unlogged = palloc((list_length(names) + 1) * sizeof(Oid));
	size_t		count = 0;
	size_t		first_files = 0;
	ListCell   *cell;

	foreach(cell, names)
	{
		const char *name = lfirst(cell);

		if (strcmp(name + strspn(name, "0123456789"), "_init") == 0)
			unlogged[count++] = atooid(name);
	}
	qsort(unlogged, count, sizeof(Oid), compare_numbers);
	foreach(cell, names)
	{
		const char *name = lfirst(cell);
		Oid			number = atooid(name);

		if (bsearch(&number, unlogged, count, sizeof(Oid), compare_numbers) != NULL &&
			is_named(name, NUMBER "?(_fsm|_vm)?(." NUMBER ")"))
		{
			files->paths = lappend(files->paths, psprintf("%s/%s", directory, name));
			first_files += is_named(name, NUMBER);
		}
	}
	files->lacks_some |= first_files < count;
	pfree(unlogged);
	list_free_deep(names);
}

static void
search_tablespace(const char *directory, UnloggedFiles *files)
{
	List	   *names = list_numbered(directory, files);
	ListCell   *cell;

	foreach(cell, names)
	{
		if (is_named(lfirst(cell), NUMBER))
			search_database(psprintf("%s/%s", directory, (char *) lfirst(cell)), files);
	}
}

UnloggedFiles
unlogged_files_find(void)
{
	UnloggedFiles files = {0};
	List	   *spaces = list_numbered("pg_tblspc", &files);
	ListCell   *cell;

	search_tablespace("base", &files);
	foreach(cell, spaces)
	{
		if (is_named(lfirst(cell), NUMBER))
			search_tablespace(psprintf("pg_tblspc/%s/" TABLESPACE_VERSION_DIRECTORY, (char *) lfirst(cell)), &files);
	}
	return files;
}

/* ----------
 * Their contents
 * ----------
 */

/* Reads the first page of a file.  Returns false if there is none. */
static bool
read_page(const char *path, PGAlignedBlock *page)
{
	FILE	   *file = AllocateFile(path, PG_BINARY_R);
	bool		has_page = file != NULL && fread(page->data, BLCKSZ, 1, file) == 1;

	if (file != NULL ? ferror(file) : errno != ENOENT)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	if (file != NULL)
		FreeFile(file);
	return has_page;
}

/*
 * Compares a relation with its empty form.  That of a table has no page, and that of a sequence has one item.  The
 * first page of an empty index has no items, so an index never counts, but its table does.
 */
static bool
is_used(const char *path)
{
	char	   *empty_path = psprintf("%s_init", path);
	PGAlignedBlock present;
	PGAlignedBlock empty;
	const PageHeaderData *header = (const PageHeaderData *) empty.data;
	struct stat found;

	if (!read_page(path, &present))
		return false;
	if (!read_page(empty_path, &empty))
		return stat(empty_path, &found) == 0;
	return header->pd_upper < header->pd_special && header->pd_special <= BLCKSZ &&
		memcmp(present.data + header->pd_upper, empty.data + header->pd_upper,
			   header->pd_special - header->pd_upper) != 0;
}

static char *
first_used(const List *paths)
{
	ListCell   *cell;

	foreach(cell, paths)
	{
		char	   *path = lfirst(cell);

		if (is_named(strrchr(path, '/') + 1, NUMBER) && is_used(path))
			return path;
	}
	return NULL;
}

char *
unlogged_files_find_used(void)
{
	UnloggedFiles files = unlogged_files_find();
	char	   *used = first_used(files.paths);

	if (used != NULL)
		return used;
	if (files.error != 0)
		ereport(ERROR,
				(errcode(ERRCODE_IO_ERROR),
				 errmsg("could not search the databases for unlogged tables: %s", strerror(files.error))));

	/*
	 * A table's file grows with its first row, but the state of a sequence
	 * may be only in memory, since checkpoints pass over unlogged pages.
	 */
	relation_buffers_write(files.paths);
	return first_used(files.paths);
}
