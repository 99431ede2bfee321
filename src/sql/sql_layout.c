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
 * 			a part of hosts_file, or a certificate or key that it names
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

/* Returns the names in a directory, one on each line. */
static const char *
list_directory(const char *path)
{
	DIR		   *directory = AllocateDir(path);
	const struct dirent *entry;
	StringInfoData names;

	initStringInfo(&names);
	while ((entry = ReadDirExtended(directory, path, DEBUG1)) != NULL)
		appendStringInfo(&names, "%s\n", entry->d_name);
	FreeDir(directory);
	return names.data;
}

/* Adds the row with a file's mode, or returns false if there is no such regular file. */
static bool
add_mode(LayoutRows *rows, const char *path)
{
	struct stat found;

	if (stat(path, &found) != 0 || !S_ISREG(found.st_mode))
		return false;
	add_row(rows, "mode", path, psprintf("%o", (unsigned) file_modes_effective(path, found.st_mode)));
	return true;
}

static StringInfoData
read_file(const char *path)
{
	FILE	   *file = AllocateFile(path, PG_BINARY_R);
	StringInfoData text;
	char		block[BLCKSZ];
	size_t		count;

	initStringInfo(&text);
	while (file != NULL && (count = fread(block, 1, sizeof(block), file)) > 0)
		appendBinaryStringInfo(&text, block, (int) count);
	if (file == NULL || ferror(file))
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	FreeFile(file);
	return text;
}

/*
 * Adds the rows with a file's contents and its mode, and returns the contents, or NULL if there is
 * no such regular file.  Of a directory, it returns the names.  This is the callback for
 * hba_files_walk().
 */
static const char *
add_file(const char *path, bool is_directory, void *context)
{
	LayoutRows *rows = context;
	StringInfoData text;
	char	   *encoded;

	if (is_directory)
	{
		add_row(rows, rows->kind, path, NULL);
		return list_directory(path);
	}
	if (!add_mode(rows, path))
		return NULL;
	text = read_file(path);
	encoded = palloc0(2 * (size_t) text.len + 1);
	(void) hex_encode(text.data, text.len, encoded);
	add_row(rows, rows->kind, path, encoded);
	return text.data;
}

/*
 * The callback for the parts of pg_hosts.conf.  They and their certificates belong to this host, so a node that joins
 * needs only their names, to remove them from its clone.
 */
static const char *
add_hosts_file(const char *path, bool is_directory, void *context)
{
	const char *text;

	if (is_directory)
		return list_directory(path);
	if (!add_mode(context, path) || access(path, R_OK) != 0)
		return NULL;
	text = read_file(path).data;
	for (char **name = hba_files_list_certificates(text, false); *name != NULL; name++)
		(void) add_mode(context, is_absolute_path(*name) ? *name : psprintf("%s/%s", DataDir, *name));
	return text;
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
	const char *hosts_file = GetConfigOption("hosts_file", true, false);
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
	if (hosts_file != NULL)
		hba_files_walk(hosts_file, add_hosts_file, &rows);
	return (Datum) 0;
}
