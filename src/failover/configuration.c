/*-------------------------------------------------------------------------
 *
 * configuration.c
 *		Checks the configuration files before a restart in place.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/configuration.h"
#include "failover/program.h"
#include "miscadmin.h"
#include "utils/guc.h"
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

/* "postgres -C" loads no libraries, so it accepts any value for their settings. */
static bool
own_settings_are_valid(void)
{
	static const char prefix[] = "pg_leader.";
	ConfigVariable *first = NULL;
	ConfigVariable *last = NULL;

	if (!ParseConfigFile(ConfigFileName, true, NULL, 0, 0, DEBUG1, &first, &last) ||
		!ParseConfigFile(PG_AUTOCONF_FILENAME, false, NULL, 0, 0, DEBUG1, &first, &last))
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
