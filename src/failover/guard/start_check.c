/*-------------------------------------------------------------------------
 *
 * start_check.c
 *		Checks whether the server would start with its present configuration files.
 *
 * Runs in the postmaster, and in the failover worker and its children.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/server_files.h"
#include "common/shared_config.h"
#include "common/string.h"
#include "failover/guard/config_lines.h"
#include "failover/guard/essentials.h"
#include "failover/guard/start_check.h"
#include "internals/auth_files.h"
#include "internals/setting_info.h"
#include "miscadmin.h"
#include "process/program.h"
#include "utils/guc.h"
#include "utils/memutils.h"

#define CHECK_TIMEOUT_S		60

/* Discards a line of the program's output, as only its exit status matters. */
static void
ignore_line(Program *program, const char *line)
{
}

/*
 * Runs "postgres -C", and returns whether it accepts the configuration files.  Only a new process can tell,
 * because a reload skips a file with errors, and does not check all settings.
 */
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

/*
 * Returns whether the files give pg_leader's own settings valid values.  These need a separate check, because
 * "postgres -C" loads no libraries, and so accepts any value for their settings.
 */
static bool
own_settings_are_valid(void)
{
	static const char prefix[] = "pg_leader.";
	ConfigVariable *first;

	if (!config_lines_read(&first, NULL))
		return false;
	for (const ConfigVariable *item = first; item != NULL; item = item->next)
	{
		/*
		 * Skip the settings of other modules, overridden lines, and unknown
		 * names, which cause only a warning at a start.
		 */
		if (pg_strncasecmp(item->name, prefix, strlen(prefix)) != 0 ||
			GetConfigOption(item->name, true, false) == NULL || config_lines_is_overridden(item))
			continue;
		if (set_config_option(item->name, item->value, PGC_POSTMASTER, PGC_S_FILE, GUC_ACTION_SET,
							  false, DEBUG1, false) == 0)
			return false;
	}
	return true;
}

bool
start_check_is_valid(void)
{
	/*
	 * Use a temporary context, as the postmaster may call this every second
	 * for days.
	 */
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader configuration check",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext previous = MemoryContextSwitchTo(context);
	bool		is_valid = postgres_accepts_configuration() && own_settings_are_valid();

	MemoryContextSwitchTo(previous);
	MemoryContextDelete(context);
	return is_valid;
}

void
start_check_trial(void)
{
	char	   *names = getenv(TRIAL_VARIABLE);
	const char *libraries_in_use = getenv(RESTART_TRIAL_VARIABLE);
	bool		is_loaded;

	if (names == NULL)
		return;
	for (names = pstrdup(names); names != NULL;)
	{
		const char *name = strsep(&names, " ");

		if (name[0] != '\0' && GetConfigOption(name, true, false) == NULL)
			ereport(FATAL,
					(errcode(ERRCODE_UNDEFINED_OBJECT),
					 errmsg("unrecognized configuration parameter \"%s\"", name)));
	}

	/*
	 * Load session_preload_libraries.  If one of them is missing, the server
	 * would start, but no session could.  A restart is not to blame if that
	 * is so already.
	 */
	if (libraries_in_use == NULL ||
		strcmp(libraries_in_use, GetConfigOption("session_preload_libraries", false, false)) != 0)
		process_session_preload_libraries();

	/*
	 * Check pg_hba.conf.  "postgres -C" has silenced the log messages that
	 * name a faulty line, so enable them meanwhile.  They have to be off at
	 * the exit, which would report that the database system is shut down.
	 */
	SetConfigOption("log_min_messages", "log", PGC_POSTMASTER, PGC_S_OVERRIDE);
	is_loaded = auth_files_load_hba();
	SetConfigOption("log_min_messages", "fatal", PGC_POSTMASTER, PGC_S_OVERRIDE);
	if (!is_loaded)
		ereport(FATAL,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("could not load \"%s\"", HbaFileName)));
}

/*
 * Returns whether a line belongs to the configuration that all nodes share, or comes into effect because a
 * shared value was removed.  Such a change is no risk for a restart: it has been tried beforehand, and a start
 * that fails falls back to the previous settings.
 */
static bool
is_or_was_shared(const ConfigVariable *item)
{
	SettingInfo setting = setting_info_find(item->name);

	return config_lines_is_shared(item) ||
		(setting.source_file != NULL && pg_str_endswith(setting.source_file, "/" SHARED_CONFIG_FILE) &&
		 !pg_str_endswith(item->filename, "/" PG_AUTOCONF_FILENAME));
}

const char *
start_check_find_risk(void)
{
	ConfigVariable *first;

	if (!config_lines_read(&first, NULL))
		return "its configuration contains errors";
	if (essentials_find_loss() != NULL)
		return "its configuration would disable pg_leader";

	/* A running server ignores an invalid pg_hba.conf, but a start fails. */
	if (!auth_files_hba_is_valid())
		return "its pg_hba.conf contains errors";
	for (const ConfigVariable *item = first; item != NULL; item = item->next)
	{
		if (!config_lines_is_overridden(item) && !is_or_was_shared(item) && !config_lines_are_outranked(item->name) &&
			set_config_option(item->name, item->value, PGC_SIGHUP, PGC_S_FILE, GUC_ACTION_SET,
							  false, DEBUG1, false) == 0)
			return psprintf("parameter \"%s\" is invalid, or would change", item->name);
	}
	return NULL;
}
