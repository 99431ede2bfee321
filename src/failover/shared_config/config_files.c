/*-------------------------------------------------------------------------
 *
 * config_files.c
 *		Installs a node's files of the shared configuration, and returns to earlier ones that have
 *		worked.
 *
 * The server reads SHARED_CONFIG_FILE, and the lines between two marker comments in pg_hba.conf.  New
 * files are *on probation* for as long as the previous ones may still be restored.  The files that
 * apply only to this host are in the state directory, where no base backup copies them:
 *
 *	config.former		the settings before a change; it exists while the change is on probation
 *	config.former_hba	pg_hba.conf before that change
 *	config.started		the settings of the last start that was good
 *	config.refused		a line with a reason, and the settings of the version that has failed
 *
 * Only one process at a time writes these files: the postmaster while it has no children, or the child
 * of the failover worker.  Backends only read them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "common/atomic_file.h"
#include "common/server_files.h"
#include "common/shared_config_http.h"
#include "common/string.h"
#include "failover/guard/config_lines.h"
#include "failover/shared_config/config_files.h"
#include "failover/shared_config/config_rules.h"
#include "guc_values.h"
#include "internals/process_flags.h"
#include "miscadmin.h"
#include "internals/setting_info.h"
#include "lib/stringinfo.h"
#include "process/marker_file.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "utils/memutils.h"

#define FORMER_HBA_FILE	CONFIG_STORE_FILE("former_hba")
#define STARTED_FILE	CONFIG_STORE_FILE("started")
#define REFUSED_FILE	CONFIG_STORE_FILE("refused")

#define VERSION_SENTINEL	"# Version "
#define HEADING			VERSION_SENTINEL INT64_FORMAT " of the shared configuration.  " \
	"Change it with \"pg_leaderctl config\".\n"

#define START_REFUSAL	"the server did not start with it, and has returned to earlier values; see its log"

/*
 * The contents of SHARED_CONFIG_FILE when the postmaster started.  Its children inherit this variable.
 */
static const char *settings_at_start = "";

/* ----------
 * Settings
 * ----------
 */

/*
 * Parses the text of a settings file into a list of SharedSetting.  It understands only lines in the
 * form that config_files_set() writes, and skips all others.
 */
List *
config_files_parse(const char *settings)
{
	List	   *list = NIL;

	for (char *rest = pstrdup(settings); rest != NULL;)
	{
		char	   *line = strsep(&rest, "\n");
		const char *quoted = strchr(line, '\'');
		SharedSetting *setting;

		if (line[0] == '#' || quoted == NULL || quoted[1] == '\0' || line[strlen(line) - 1] != '\'')
			continue;
		setting = palloc(sizeof(*setting));
		setting->name = pnstrdup(line, strcspn(line, " ="));
		setting->value = DeescapeQuotedString(quoted);
		list = lappend(list, setting);
	}
	return list;
}

const char *
config_files_get(const char *settings, const char *name)
{
	ListCell   *cell;

	foreach(cell, config_files_parse(settings))
	{
		const SharedSetting *setting = lfirst(cell);

		if (pg_strcasecmp(setting->name, name) == 0)
			return setting->value;
	}
	return NULL;
}

static int
compare_names(const ListCell *one, const ListCell *other)
{
	return strcmp(((const SharedSetting *) lfirst(one))->name, ((const SharedSetting *) lfirst(other))->name);
}

/*
 * Returns the text of a settings file with "name" set to "value", or removed if the value is NULL.
 * The result is sorted and has no comments, so equal settings give equal texts.
 */
char *
config_files_set(const char *settings, const char *name, const char *value)
{
	SharedSetting changed = {name, value};
	List	   *list = lappend(config_files_parse(settings), &changed);
	StringInfoData text;
	ListCell   *cell;

	initStringInfo(&text);
	list_sort(list, compare_names);
	foreach(cell, list)
	{
		const SharedSetting *setting = lfirst(cell);

		if (setting->value == NULL || (setting != &changed && strcmp(setting->name, name) == 0))
			continue;
		appendStringInfo(&text, "%s = '", setting->name);
		for (const char *place = setting->value; *place != '\0'; place++)
			appendStringInfo(&text, SQL_STR_DOUBLE(*place, true) ? "%c%c" : "%c", *place, *place);
		appendStringInfoString(&text, "'\n");
	}
	return text.data;
}

/* Returns whether two settings files have the same values, whatever their order and comments. */
static bool
have_same_values(const char *one, const char *other)
{
	return strcmp(config_files_set(one, "", NULL), config_files_set(other, "", NULL)) == 0;
}

int64
config_files_version(const char *settings)
{
	return strncmp(settings, VERSION_SENTINEL, strlen(VERSION_SENTINEL)) == 0 ?
		strtoll(settings + strlen(VERSION_SENTINEL), NULL, 10) : 0;
}

/* ----------
 * Changing the files
 * ----------
 */

ConfigFiles
config_files_read(void)
{
	ConfigFiles files = {config_store_read(SHARED_CONFIG_FILE), config_store_read(HbaFileName)};

	return files;
}

ConfigFiles
config_files_compose(const SharedConfig *config)
{
	ConfigFiles files = {
		psprintf(HEADING "%s", config->version, config->settings),
		config_rules_compose(config_store_read(HbaFileName), config->hba)
	};

	return files;
}

/*
 * Saves the current settings and pg_hba.conf so that the change can be reverted, and then writes the
 * new ones.  The two can depend on each other, as a rule's clientcert does on ssl_ca_file.  If the
 * server has to start between the two writes and cannot, both are restored; see
 * config_files_fall_back().
 */
void
config_files_install(const ConfigFiles *files)
{
	ConfigFiles former = config_files_read();

	config_rules_save(former.hba, files->hba);
	if (strcmp(former.hba, files->hba) != 0)
		config_store_write(FORMER_HBA_FILE, former.hba);
	else
		config_store_write(FORMER_HBA_FILE, NULL);
	config_store_write(CONFIG_FORMER_FILE, former.settings);
	config_store_write(SHARED_CONFIG_FILE, files->settings);
	config_store_write(HbaFileName, files->hba);
}

void
config_files_keep(void)
{
	config_store_write(REFUSED_FILE, NULL);
	config_store_write(CONFIG_FORMER_FILE, NULL);
}

void
config_files_take_back(void)
{
	if (access(FORMER_HBA_FILE, F_OK) == 0)
	{
		const char *former = config_store_read(FORMER_HBA_FILE);

		config_rules_save_edit(config_store_read(HbaFileName), former);
		config_store_write(HbaFileName, former);
	}
	config_store_write(SHARED_CONFIG_FILE, config_store_read(CONFIG_FORMER_FILE));
}

void
config_files_refuse(const ConfigFiles *files, const char *reason)
{
	config_store_write(REFUSED_FILE, psprintf("%s\n%s", pnstrdup(reason, strcspn(reason, "\n")), files->settings));
}

const char *
config_files_refusal(const ConfigFiles *files)
{
	char	   *settings = config_store_read(REFUSED_FILE);
	const char *reason = strsep(&settings, "\n");

	return settings != NULL && strcmp(settings, files->settings) == 0 ? reason : NULL;
}

/* ----------
 * A data directory that has been moved
 * ----------
 */

static bool
is_same_file(const char *one, const char *other)
{
	struct stat of_one;
	struct stat of_other;

	return stat(one, &of_one) == 0 && stat(other, &of_other) == 0 &&
		of_one.st_dev == of_other.st_dev && of_one.st_ino == of_other.st_ino;
}

/*
 * Returns whether the configuration, which includes the shared settings as "included", now belongs to this data
 * directory.  It does not if somebody starts a copy of the data with the configuration of the original.
 */
static bool
has_moved_here(const char *included)
{
	const ConfigVariable *line = config_lines_find_last("data_directory", false);

	if (is_same_file(included, SHARED_CONFIG_FILE))
		return false;
	return line != NULL ? is_same_file(line->value, DataDir) : access(included, F_OK) != 0;
}

/*
 * Corrects the line that ctl_editor_share() has written, and returns whether it had to.  A path that needs escapes is
 * left to the failover worker's child, which corrects it after the start.
 */
static bool
correct_inclusion(void)
{
	static const char directive[] = "\ninclude_if_exists = '";
	char	   *directory = pstrdup(ConfigFileName);
	const char *path;
	const char *text;

	get_parent_directory(directory);
	path = psprintf("%s/" OWN_CONFIG_FILE, directory);
	if (strpbrk(DataDir, "'\\\n") != NULL || access(path, R_OK) != 0)
		return false;
	text = config_store_read(path);
	for (const char *place = strstr(text, directive); place != NULL; place = strstr(place, directive))
	{
		const char *included;
		const char *failed_step;

		place += strlen(directive);
		included = pnstrdup(place, strcspn(place, "'\n"));
		if (!is_absolute_path(included) || !pg_str_endswith(included, "/" SHARED_CONFIG_FILE) ||
			!has_moved_here(included))
			continue;
		text = psprintf("%.*s%s/" SHARED_CONFIG_FILE "%s", (int) (place - text), text, DataDir,
						place + strlen(included));
		if ((failed_step = atomic_file_write(path, text, strlen(text), ATOMIC_FILE_KEEP_READERS)) != NULL)
			ereport(ERROR,
					(errcode_for_file_access(),
					 errmsg("could not %s file \"%s\": %m", failed_step, path),
					 errdetail("The data directory has been moved, so the shared settings are not in effect.")));
		ereport(LOG,
				(errmsg("the data directory has been moved"),
				 errdetail("File \"%s\" now includes the shared settings from their new place.", path)));
		return true;
	}
	return false;
}

/* ----------
 * A start that fails
 * ----------
 */

void
config_files_begin_start(void)
{
	settings_at_start = MemoryContextStrdup(TopMemoryContext, config_store_read(SHARED_CONFIG_FILE));
}

static bool
is_first_start(void)
{
	return !have_same_values(settings_at_start, config_store_read(STARTED_FILE));
}

void
config_files_confirm_start(void)
{
	if (is_first_start())
		config_store_write(STARTED_FILE, settings_at_start);
}

/*
 * Returns whether a setting may be the reason for a failed start: it is read only at a start, or like
 * the log's destination is put to use only then.  Unknown settings count too, because a library that
 * has failed to load has defined none of its own.
 */
static bool
is_for_start(const char *name)
{
	SettingInfo setting = setting_info_find(name);

	return !setting.exists || setting.is_placeholder || setting.context == PGC_POSTMASTER ||
		setting.is_about_log_destination;
}

/* Returns "settings" with each setting that may make a start fail reset to its value in "started". */
static const char *
with_values_for_start(const char *settings, const char *started)
{
	ListCell   *cell;

	foreach(cell, list_concat(config_files_parse(settings), config_files_parse(started)))
	{
		const char *name = ((const SharedSetting *) lfirst(cell))->name;

		if (is_for_start(name))
			settings = config_files_set(settings, name, config_files_get(started, name));
	}
	return settings;
}

/*
 * If earlier values of the cluster's shared settings are in place because a start has failed, returns
 * the settings of that failed start.  Otherwise returns NULL.
 */
static const char *
read_failed_settings(void)
{
	char	   *refused = config_store_read(REFUSED_FILE);

	return strcmp(strsep(&refused, "\n"), START_REFUSAL) == 0 ? refused : NULL;
}

static bool
are_as_at_start(void)
{
	return have_same_values(config_store_read(SHARED_CONFIG_FILE), settings_at_start);
}

static bool
has_fallen_back(void)
{
	return read_failed_settings() != NULL;
}

/*
 * After a failed start, puts the next earlier values of the cluster's shared settings in place.
 * Returns false if none are left to try.
 *
 * A change that is on probation, that is, not yet accepted for good, is reverted first.  Otherwise
 * there are two attempts.  The first resets only the settings that are read at a start to their values
 * at the last good start.  That start may be months ago, so it keeps what reloads have changed since.
 * The second resets all settings.  If that fails too, the shared configuration is not the cause, and
 * the settings that first failed are put back.
 *
 * pg_leader.http_ssl keeps its value.  It prevents no start, and an earlier one could admit anybody.
 */
static bool
fall_back(void)
{
	ConfigFiles present = {.settings = config_store_read(SHARED_CONFIG_FILE)};
	const char *started = config_files_set(config_store_read(STARTED_FILE), SHARED_HTTP_SSL_SETTING,
										   config_files_get(present.settings, SHARED_HTTP_SSL_SETTING));
	const char *next = with_values_for_start(present.settings, started);
	const char *failed = read_failed_settings();

	if (config_store_is_on_probation())
	{
		config_files_take_back();
		config_files_keep();
		return true;
	}
	if (have_same_values(present.settings, started))
	{
		if (failed != NULL)
		{
			config_store_write(SHARED_CONFIG_FILE, failed);
			config_store_write(REFUSED_FILE, NULL);
		}
		return false;
	}

	/*
	 * Record the failure only for the original settings.  Those that an
	 * earlier attempt has written have no version.
	 */
	if (config_files_version(present.settings) != 0)
		config_files_refuse(&present, START_REFUSAL);
	config_store_write(SHARED_CONFIG_FILE, have_same_values(next, present.settings) ? started : next);
	return true;
}

/*
 * Handles a server start with new shared settings that has been judged a failure, and returns whether
 * the server has to restart.  If other values have arrived since the start, they are tried as they
 * are: they have not failed, and may be the correction.  Otherwise it falls back to earlier values.
 */
bool
config_files_give_up_start(void)
{
	return !are_as_at_start() || fall_back();
}

/*
 * Calls "function" and returns its result.  Returns false if there is no shared configuration, or if
 * the function raises an error, which is then only logged.  An uncaught error would end the
 * postmaster, which may have other ways to go on.
 */
static bool
call_without_error(bool (*function) (void))
{
	MemoryContext context = CurrentMemoryContext;
	bool		was_exiting = process_flags_set_exiting(false);
	volatile bool result = false;

	PG_TRY();
	{
		result = access(SHARED_CONFIG_FILE, F_OK) == 0 && function();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		EmitErrorReport();
		FlushErrorState();
	}
	PG_END_TRY();
	(void) process_flags_set_exiting(was_exiting);
	return result;
}

bool
config_files_follow_move(void)
{
	return call_without_error(correct_inclusion);
}

bool
config_files_fall_back(void)
{
	if (!call_without_error(fall_back))
		return false;
	ereport(WARNING,
			(errcode(ERRCODE_CONFIG_FILE_ERROR),
			 errmsg("the server cannot start, so it tries earlier values of the shared configuration")));
	return true;
}

bool
config_files_is_first_start(void)
{
	return call_without_error(is_first_start);
}

bool
config_files_has_fallen_back(void)
{
	return call_without_error(has_fallen_back);
}

bool
config_files_are_as_at_start(void)
{
	return call_without_error(are_as_at_start);
}
