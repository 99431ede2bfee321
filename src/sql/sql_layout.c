/*-------------------------------------------------------------------------
 *
 * sql_layout.c
 *		pg_leader_get_layout(): where this server has its files, for a node that joins.
 *
 * A base backup lacks the files outside the data directory, and all modes.  The rows are:
 *
 * KIND		NAME					VALUE
 * path		config_file, hba_file,	the absolute path; that of pg_wal only if it is a link
 * 			ident_file, data_directory, pg_wal
 * own		a setting				its value without the shared configuration
 * source		a setting				the file that has the last word on that
 * settings	such a file				its contents, in hexadecimal
 * hba_file,	a part of that file		likewise; NULL for a directory
 * ident_file
 * mode		any of these files		in octal, without the rights that a directory denies
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "common/file_modes.h"
#include "common/hba_files.h"
#include "failover/guard/config_lines.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "sql/sql_row.h"
#include "storage/fd.h"
#include "utils/builtins.h"
#include "utils/guc.h"

typedef struct LayoutRows
{
	SqlRow		row;
	const char *kind;			/* the kind of row for the files being added */
} LayoutRows;

PG_FUNCTION_INFO_V1(pg_leader_get_layout);

/* Adds a result row.  An empty value stays distinct from NULL. */
static void
add_row(LayoutRows *rows, const char *kind, const char *name, const char *value)
{
	sql_row_add_text(&rows->row, kind);
	sql_row_add_foreign_text(&rows->row, name);
	if (value != NULL && value[0] == '\0')
		sql_row_add_datum(&rows->row, CStringGetTextDatum(""));
	else if (value != NULL)
		sql_row_add_foreign_text(&rows->row, value);
	else
		sql_row_add_null(&rows->row);
	sql_row_put(&rows->row);
}

/* Adds the row for a directory of included files, and returns the names in it, one on each line. */
static const char *
add_directory(LayoutRows *rows, const char *path)
{
	DIR		   *directory = AllocateDir(path);
	const struct dirent *entry;
	StringInfoData names;

	initStringInfo(&names);
	while ((entry = ReadDirExtended(directory, path, DEBUG1)) != NULL)
		appendStringInfo(&names, "%s\n", entry->d_name);
	FreeDir(directory);
	add_row(rows, rows->kind, path, NULL);
	return names.data;
}

/*
 * Adds the rows with a file's contents and its mode, and returns the contents, or NULL if there is
 * no such regular file.  A directory is passed to add_directory().  This is the callback for
 * hba_files_walk().
 */
static const char *
add_file(const char *path, bool is_directory, void *context)
{
	LayoutRows *rows = context;
	StringInfoData text;
	struct stat found;
	char		block[BLCKSZ];
	size_t		count;
	FILE	   *file;
	char	   *encoded;

	if (is_directory)
		return add_directory(rows, path);
	if (stat(path, &found) != 0 || !S_ISREG(found.st_mode))
		return NULL;
	initStringInfo(&text);
	file = AllocateFile(path, PG_BINARY_R);
	while (file != NULL && (count = fread(block, 1, sizeof(block), file)) > 0)
		appendBinaryStringInfo(&text, block, (int) count);
	if (file == NULL || ferror(file))
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	FreeFile(file);
	encoded = palloc0(2 * (size_t) text.len + 1);
	(void) hex_encode(text.data, text.len, encoded);
	add_row(rows, rows->kind, path, encoded);
	add_row(rows, "mode", path, psprintf("%o", (unsigned) file_modes_effective(path, found.st_mode)));
	return text.data;
}

/*
 * Returns whether a parsed line sets a parameter, and is this node's own instead of a part of the
 * configuration that all nodes share.
 */
static bool
is_own(const ConfigVariable *item)
{
	return item->name != NULL && !config_lines_is_shared(item);
}

/*
 * Adds the rows for this node's own settings, as opposed to those that all nodes share, with the
 * last value and source of each, and for the files that hold them.
 */
static void
add_settings(LayoutRows *rows)
{
	ConfigVariable *first = NULL;
	ConfigVariable *last = NULL;

	/*
	 * Ignore errors in the configuration files, which the server has reported
	 * at its last reload.
	 */
	(void) ParseConfigFile(ConfigFileName, true, NULL, 0, 0, DEBUG1, &first, &last);
	(void) ParseConfigFile(PG_AUTOCONF_FILENAME, false, NULL, 0, 0, DEBUG1, &first, &last);
	rows->kind = "settings";
	(void) add_file(ConfigFileName, false, rows);
	for (const ConfigVariable *item = first; item != NULL; item = item->next)
	{
		bool		is_last_of_name = true;
		bool		is_last_of_file = true;

		if (!is_own(item))
			continue;
		for (const ConfigVariable *later = item->next; later != NULL; later = later->next)
		{
			is_last_of_name &= !is_own(later) || pg_strcasecmp(later->name, item->name) != 0;
			is_last_of_file &= later->name == NULL || strcmp(later->filename, item->filename) != 0;
		}
		if (is_last_of_name)
		{
			add_row(rows, "own", item->name, item->value);
			add_row(rows, "source", item->name, item->filename);
		}
		if (is_last_of_file && strcmp(item->filename, ConfigFileName) != 0)
			(void) add_file(item->filename, false, rows);
	}
}

Datum
pg_leader_get_layout(PG_FUNCTION_ARGS)
{
	LayoutRows	rows;
	char		wal[PATH_MAX];
	struct stat found;

	sql_row_begin_set(fcinfo, &rows.row);
	add_row(&rows, "path", "data_directory", DataDir);
	add_row(&rows, "path", "config_file", ConfigFileName);
	add_row(&rows, "path", "hba_file", HbaFileName);
	add_row(&rows, "path", "ident_file", IdentFileName);
	if (lstat(XLOGDIR, &found) == 0 && S_ISLNK(found.st_mode) && realpath(XLOGDIR, wal) != NULL)
		add_row(&rows, "path", XLOGDIR, wal);
	add_settings(&rows);
	rows.kind = "hba_file";
	hba_files_walk(HbaFileName, add_file, &rows);
	rows.kind = "ident_file";
	hba_files_walk(IdentFileName, add_file, &rows);
	return (Datum) 0;
}
