/*-------------------------------------------------------------------------
 *
 * configuration.c
 *		Checks the configuration files before a restart in place.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "compat.h"
#include "failover/configuration.h"
#include "failover/program.h"
#include "libpq/hba.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"
#include "utils/memutils.h"

#define CHECK_TIMEOUT_S		60

static void
ignore_line(Program *program, const char *line)
{
}

/* Only a new process can tell: a reload skips a file with errors, and some settings. */
static bool
postgres_accepts_configuration(void)
{
	Program		postgres;

	program_begin(&postgres, "postgres");
	program_add(&postgres, "-C");
	program_add(&postgres, "port");
	program_add(&postgres, "-D");
	program_add(&postgres, DataDir);
	program_add(&postgres, psprintf("--config_file=%s", ConfigFileName));
	postgres.timeout_s = CHECK_TIMEOUT_S;
	postgres.take_line = ignore_line;
	return program_run(&postgres);
}

static bool
is_overridden(const ConfigVariable *item)
{
	for (const ConfigVariable *later = item->next; later != NULL; later = later->next)
	{
		if (pg_strcasecmp(later->name, item->name) == 0)
			return true;
	}
	return false;
}

static bool
read_files(ConfigVariable **first)
{
	ConfigVariable *last = NULL;

	*first = NULL;
	return ParseConfigFile(ConfigFileName, true, NULL, 0, 0, DEBUG1, first, &last) &&
		ParseConfigFile(PG_AUTOCONF_FILENAME, false, NULL, 0, 0, DEBUG1, first, &last);
}

/* "postgres -C" loads no libraries, so it accepts any value for their settings. */
static bool
own_settings_are_valid(void)
{
	static const char prefix[] = "pg_leader.";
	ConfigVariable *first;

	if (!read_files(&first))
		return false;
	for (const ConfigVariable *item = first; item != NULL; item = item->next)
	{
		/* An unknown name only causes a warning. */
		if (pg_strncasecmp(item->name, prefix, strlen(prefix)) != 0 ||
			GetConfigOption(item->name, true, false) == NULL || is_overridden(item))
			continue;
		if (set_config_option(item->name, item->value, PGC_POSTMASTER, PGC_S_FILE, GUC_ACTION_SET,
							  false, DEBUG1, false) == 0)
			return false;
	}
	return true;
}

bool
configuration_is_valid(void)
{
	/* The postmaster may ask every second, for days. */
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader configuration check",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext previous = MemoryContextSwitchTo(context);
	bool		is_valid = postgres_accepts_configuration() && own_settings_are_valid();

	MemoryContextSwitchTo(previous);
	MemoryContextDelete(context);
	return is_valid;
}

/* As by the command line, or by pg_leader itself. */
static bool
outranks_files(const char *name)
{
	int			count;
	struct config_generic **settings = compat_get_guc_variables(&count);

	for (int i = 0; i < count; i++)
	{
		if (pg_strcasecmp(settings[i]->name, name) == 0)
			return settings[i]->source > PGC_S_FILE;
	}
	return false;
}

/* By the rules of load_hba(), which only the postmaster can call. */
static bool
hba_lines_are_valid(List *lines)
{
	ListCell   *cell;

	foreach(cell, lines)
	{
		TokenizedAuthLine *line = lfirst(cell);

		if (line->err_msg != NULL || parse_hba_line(line, DEBUG1) == NULL)
			return false;
	}
	return lines != NIL;
}

/* A running server ignores such a file, but a start fails.  Not so for pg_ident.conf. */
static bool
hba_file_is_valid(void)
{
	List	   *lines = NIL;
	bool		is_valid;

#if PG_VERSION_NUM >= 160000
	FILE	   *file = open_auth_file(HbaFileName, DEBUG1, 0, NULL);

	if (file == NULL)
		return false;
	tokenize_auth_file(HbaFileName, file, &lines, DEBUG1, 0);
	is_valid = hba_lines_are_valid(lines);
	free_auth_file(file, 0);
#else
	FILE	   *file = AllocateFile(HbaFileName, "r");
	MemoryContext tokens;

	if (file == NULL)
		return false;
	tokens = tokenize_auth_file(HbaFileName, file, &lines, DEBUG1);
	(void) FreeFile(file);
	is_valid = hba_lines_are_valid(lines);
	MemoryContextDelete(tokens);
#endif
	return is_valid;
}

const char *
configuration_find_risk(void)
{
	ConfigVariable *first;

	if (!read_files(&first))
		return "its configuration contains errors";
	if (!hba_file_is_valid())
		return "its pg_hba.conf contains errors";
	for (const ConfigVariable *item = first; item != NULL; item = item->next)
	{
		if (!is_overridden(item) && !outranks_files(item->name) &&
			set_config_option(item->name, item->value, PGC_SIGHUP, PGC_S_FILE, GUC_ACTION_SET,
							  false, DEBUG1, false) == 0)
			return psprintf("parameter \"%s\" is invalid, or would change", item->name);
	}
	return NULL;
}
