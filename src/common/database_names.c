/*-------------------------------------------------------------------------
 *
 * database_names.c
 *		The one list of what belongs to a database: the names that PostgreSQL or pg_leader creates.
 *
 *-------------------------------------------------------------------------
 */
#include "c.h"

#include <fnmatch.h>

#include "common/database_names.h"
#include "common/own_files.h"
#include "common/server_files.h"

/* Parts of patterns.  A range such as A-F would depend on the locale. */
#define NUMBER		"+([0123456789])"
#define HEX			"[0123456789ABCDEF]"
#define HEX4		HEX HEX HEX HEX
#define HEX8		HEX4 HEX4
#define SEGMENT		HEX8 HEX8 HEX8
#define WAL_FILE	"@(" SEGMENT "?(.partial|." HEX8 ".backup)|" HEX8 ".history?(.tmp))"
#define CACHE_FILE	"@(pg_filenode.map?(.tmp)|pg_internal.init?(." NUMBER "))"
#define UNFINISHED	"?(.tmp|.new)"

/* WAL-G's notes on what it has archived, and the segments that it or WAL-E has fetched ahead. */
#define ARCHIVER_CACHE	"@(walg_data|.wal-g|.wal-e)"

typedef struct KnownName
{
	DatabasePart parent;
	DatabasePart part;
	const char *pattern;		/* for fnmatch(), with FNM_EXTMATCH */
} KnownName;

/* The first row that matches counts.  The sources are "Database File Layout" in PostgreSQL's manual, and its code. */
static const KnownName known_names[] = {
	{PART_DATABASE, PART_FILE, CACHE_FILE},
	{PART_DATABASE, PART_FILE, "PG_VERSION"},
	{PART_GLOBAL, PART_FILE, CACHE_FILE},
	{PART_GLOBAL, PART_FILE, "@(pg_control?(.old|.pgbackrest)|config_exec_params)" UNFINISHED},
	{PART_DATABASES, PART_DATABASE, NUMBER},
	{PART_DATABASES, PART_TEMPORARY, "pgsql_tmp"},
	{PART_TEMPORARY, PART_SCRATCH, "pgsql_tmp[0123456789]*"},
	{PART_TABLESPACES, PART_LOCATION, NUMBER UNFINISHED},
	{PART_LOCATION, PART_DATABASES, "PG_" NUMBER "?(." NUMBER ")_" NUMBER},
	{PART_LOCATION, PART_SCRATCH, REJOIN_COPY},
	{PART_NUMBERED, PART_FILE, HEX4 "*(" HEX ")"},
	{PART_MULTIXACT, PART_NUMBERED, "@(members|offsets)"},
	{PART_LOGICAL, PART_DECODING, "@(mappings|snapshots)"},
	{PART_LOGICAL, PART_FILE, "replorigin_checkpoint" UNFINISHED},
	{PART_DECODING, PART_FILE, "@(map-+([[:xdigit:]_-])|+(" HEX "|-).snap?(." NUMBER "))" UNFINISHED},
	{PART_SLOTS, PART_SLOT, "+([abcdefghijklmnopqrstuvwxyz0123456789_])" UNFINISHED},
	{PART_SLOT, PART_FILE, "@(state|" SLOT_LABEL_FILE "|xid-*.spill)" UNFINISHED},
	{PART_SNAPSHOTS, PART_FILE, HEX8 "-" HEX8 "-" NUMBER UNFINISHED},

	/* Extensions such as pg_stat_statements name their files in this way too. */
	{PART_STATISTICS, PART_FILE, "@(*.stat" UNFINISHED "|pgstat.tmp)"},

	{PART_WAL, PART_FILE, WAL_FILE},
	{PART_WAL, PART_FILE, "@(xlogtemp." NUMBER "|RECOVERY@(XLOG|HISTORY)?(.*))"},
	{PART_WAL, PART_SCRATCH, REJOIN_COPY},
	{PART_WAL, PART_SCRATCH, ARCHIVER_CACHE},
	{PART_WAL, PART_ARCHIVE_STATUS, "archive_status"},
	{PART_WAL, PART_SUMMARIES, "summaries"},
	{PART_ARCHIVE_STATUS, PART_FILE, WAL_FILE ".@(ready|done)" UNFINISHED},
	{PART_SUMMARIES, PART_FILE, "@(temp|" SEGMENT HEX8 HEX8 ").summary"},

	{PART_DATA_DIRECTORY, PART_GLOBAL, "global"},
	{PART_DATA_DIRECTORY, PART_DATABASES, "base"},
	{PART_DATA_DIRECTORY, PART_WAL, "pg_wal"},
	{PART_DATA_DIRECTORY, PART_TABLESPACES, "pg_tblspc"},
	{PART_DATA_DIRECTORY, PART_NUMBERED, "pg_@(commit_ts|serial|subtrans|twophase|xact)"},
	{PART_DATA_DIRECTORY, PART_MULTIXACT, "pg_multixact"},
	{PART_DATA_DIRECTORY, PART_LOGICAL, "pg_logical"},
	{PART_DATA_DIRECTORY, PART_SLOTS, "pg_replslot"},
	{PART_DATA_DIRECTORY, PART_SNAPSHOTS, "pg_snapshots"},
	{PART_DATA_DIRECTORY, PART_STATISTICS, "pg_stat"},
	{PART_DATA_DIRECTORY, PART_FILE, "@(backup_label|tablespace_map)"},
	{PART_DATA_DIRECTORY, PART_OF_SERVER, "@(PG_VERSION|pg_@(dynshmem|notify|stat_tmp)|postmaster.@(pid|opts))"},
	{PART_DATA_DIRECTORY, PART_OF_SERVER, "@(@(backup_label|tablespace_map).old|backup_manifest?(.tmp))"},
	{PART_DATA_DIRECTORY, PART_OF_SERVER, "@(standby.signal|recovery.@(signal|conf|done)*|pg_leader?(.*))"},
	{PART_DATA_DIRECTORY, PART_OF_SERVER, "@(current_logfiles|patroni.dynamic.json|lost+found)"},
};

/* PostgreSQL's entries of the data directory that make up the database, besides pg_wal. */
static const char *const entries[] = {
	"global", "base", "pg_commit_ts", "pg_logical", "pg_multixact", "pg_replslot", "pg_serial", "pg_snapshots",
	"pg_stat", "pg_subtrans", "pg_tblspc", "pg_twophase", "pg_xact", "backup_label", "tablespace_map"
};

/* Fills "list" with those entries, and with pg_leader's files of that fate.  Returns the place behind them. */
static const char **
list_entries(const char **list, int fate)
{
	for (size_t i = 0; i < lengthof(entries); i++)
		*list++ = entries[i];
	for (const OwnFile *file = own_files; file->path != NULL; file++)
	{
		if ((file->fates & fate) != 0)
			*list++ = file->path;
	}
	return list;
}

const char *const *
database_names_of_clone(void)
{
	static const char *list[lengthof(entries) + OWN_FILES_MAX];

	(void) list_entries(list, CLONE_REPLACES);
	return list;
}

const char *const *
database_names_of_version(void)
{
	static const char *list[lengthof(entries) + OWN_FILES_MAX + 1];

	*list_entries(list, UPGRADE_REPLACES) = "postmaster.opts";
	return list;
}

/* Returns whether an entry of a subdirectory of the data directory is one of pg_leader's own files. */
static bool
is_own_file(const char *directory, const char *name)
{
	char		path[MAXPGPATH];

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	return own_files_find(IN_DATA_DIRECTORY, path) != NULL;
}

/* Skips "prefix" and a number behind it.  Returns false, and skips nothing, if the name does not go on so. */
static bool
skip_number(const char **name, const char *prefix)
{
	size_t		length = strlen(prefix);
	size_t		digits = strncmp(*name, prefix, length) == 0 ? strspn(*name + length, "0123456789") : 0;

	if (digits > 0)
		*name += length + digits;
	return digits > 0;
}

/* Recognizes the file of a relation, such as t3_16400_fsm.1.  A pattern would be too slow for millions of them. */
static bool
is_relation(const char *name)
{
	static const char *const forks[] = {"_fsm", "_vm", "_init"};

	if (!skip_number(&name, skip_number(&name, "t") ? "_" : ""))
		return false;
	for (size_t i = 0; i < lengthof(forks); i++)
	{
		if (strncmp(name, forks[i], strlen(forks[i])) == 0)
		{
			name += strlen(forks[i]);
			break;
		}
	}
	(void) skip_number(&name, ".");
	return name[0] == '\0';
}

DatabasePart
database_names_classify(DatabasePart parent, const char *name)
{
	if (parent == PART_SCRATCH)
		return PART_SCRATCH;
	if (parent < PART_DATA_DIRECTORY)
		return PART_FOREIGN;
	if ((parent == PART_DATABASE || parent == PART_GLOBAL) && is_relation(name))
		return PART_FILE;
	if (parent == PART_DATA_DIRECTORY && own_files_has_fate(IN_DATA_DIRECTORY, name, CLONE_REPLACES))
		return PART_FILE;
	for (size_t i = 0; i < lengthof(known_names); i++)
	{
		if (known_names[i].parent == parent && fnmatch(known_names[i].pattern, name, FNM_EXTMATCH) == 0)
			return known_names[i].part;
	}

	/* These may appear in any directory. */
	if (parent != PART_DATA_DIRECTORY && strncmp(name, LEFT_PREFIX, strlen(LEFT_PREFIX)) == 0)
		return PART_FOREIGN;
	if (strncmp(name, "pgsql_tmp.", strlen("pgsql_tmp.")) == 0)
		return PART_SCRATCH;
	if (strcmp(name, PROBE_FILE_NAME) == 0)
		return PART_FILE;

	/* pgBackRest writes a file under such a name before it renames it. */
	if (parent != PART_DATA_DIRECTORY && fnmatch("*.pgbackrest.tmp", name, 0) == 0)
		return PART_FILE;

	if (parent == PART_LOGICAL && is_own_file("pg_logical", name))
		return PART_FILE;
	return parent == PART_WAL && is_own_file("pg_wal", name) ? PART_FILE : PART_FOREIGN;
}

bool
database_names_is_archiver_cache(const char *name)
{
	return fnmatch(ARCHIVER_CACHE, name, FNM_EXTMATCH) == 0;
}
