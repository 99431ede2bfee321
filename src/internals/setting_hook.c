/*-------------------------------------------------------------------------
 *
 * setting_hook.c
 *		Changes how PostgreSQL's own settings are checked, shown, reported and applied.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "internals/expectation.h"
#include "internals/setting_hook.h"
#include "internals/setting_records.h"
#include "utils/guc.h"

/* This header declares assign_synchronous_commit(). */
#if PG_VERSION_NUM >= 160000
#include "utils/guc_hooks.h"
#else
#include "replication/syncrep.h"
#endif

static GucStringCheckHook server_name_check = NULL;
static SettingCheck own_name_check = NULL;

/* The user's wal_keep_size, and the lower bound of the value by which this process acts. */
static int	configured_keep_mb;
static volatile sig_atomic_t least_keep_mb = 0;

/* A setting whose value the server does not act on for now. */
typedef struct WithheldSetting
{
	char	   *configured;		/* where the setting keeps its value instead */
	char	  **variable;		/* that by which the server acts */
} WithheldSetting;

static WithheldSetting withheld[4];
static bool (*withholds) (void);

/* Returns PostgreSQL's record of a setting, which has to exist and to be of that type. */
static struct config_generic *
find_record(const char *name, enum config_type type)
{
	struct config_generic *record = setting_record_look_up(name);

	if (record == NULL || record->vartype != type)
		expectation_check(false, psprintf("there is a setting %s of the usual type", name));
	return record;
}

void
setting_hook_show(const char *name, SettingShower shower)
{
	setting_as_string(find_record(name, PGC_STRING))->show_hook = shower;
}

/* The check hook of application_name: runs PostgreSQL's, which may replace the value, and then pg_leader's. */
static bool
check_name(char **value, void **extra, GucSource source)
{
	if (server_name_check != NULL && !server_name_check(value, extra, source))
		return false;
	return own_name_check(*value);
}

void
setting_hook_check_application_name(SettingCheck check)
{
	struct config_string *setting = setting_as_string(find_record("application_name", PGC_STRING));

	if (own_name_check != NULL)
		elog(FATAL, "setting application_name already has a check");
	own_name_check = check;
	server_name_check = setting->check_hook;
	setting->check_hook = check_name;
}

void
setting_hook_stop_reporting(const char *name)
{
	find_record(name, PGC_BOOL)->flags &= ~GUC_REPORT;
}

void
setting_hook_divert_restore_command(char **command)
{
	static char nothing[] = "";
	struct config_string *setting = setting_as_string(find_record("restore_command", PGC_STRING));

	expectation_check(setting->variable == &recoveryRestoreCommand,
					  "setting restore_command is kept in the variable that recovery reads");
	*command = recoveryRestoreCommand;
	setting->variable = command;
	recoveryRestoreCommand = nothing;
}

/*
 * Renews the server's variables.  The setting with the index "changed", if any, is about to get "value", and its
 * present one may be freed.
 */
static void
renew_withheld(int changed, const char *value)
{
	static char nothing[] = "";
	bool		is_withheld = withholds();

	for (int i = 0; i < (int) lengthof(withheld); i++)
	{
		char	   *configured = i == changed ? unconstify(char *, value) : withheld[i].configured;

		*withheld[i].variable = is_withheld ? nothing : configured;
	}
}

static void
assign_archive_command(const char *value, void *extra)
{
	renew_withheld(0, value);
}

static void
assign_archive_library(const char *value, void *extra)
{
	renew_withheld(1, value);
}

static void
assign_cleanup_command(const char *value, void *extra)
{
	renew_withheld(2, value);
}

static void
assign_end_command(const char *value, void *extra)
{
	renew_withheld(3, value);
}

static void
assign_other(const char *value, void *extra)
{
	renew_withheld(-1, NULL);
}

static struct config_string *
add_assign_hook(const char *name, GucStringAssignHook hook)
{
	struct config_string *setting = setting_as_string(find_record(name, PGC_STRING));

	if (setting->assign_hook != NULL)
		expectation_check(false, psprintf("setting %s has no assign hook", name));
	setting->assign_hook = hook;
	return setting;
}

static void
withhold(int index, const char *name, GucStringAssignHook hook)
{
	struct config_string *setting = add_assign_hook(name, hook);

	withheld[index].variable = setting->variable;
	withheld[index].configured = *setting->variable;
	setting->variable = &withheld[index].configured;
}

void
setting_hook_withhold_archiving(bool (*is_withheld) (void))
{
	withholds = is_withheld;
	withhold(0, "archive_command", assign_archive_command);
	withhold(1, "archive_library", assign_archive_library);
	withhold(2, "archive_cleanup_command", assign_cleanup_command);
	withhold(3, "recovery_end_command", assign_end_command);

	/*
	 * A reload assigns no value that comes from the command line.  The files
	 * of every node have this setting.
	 */
	(void) add_assign_hook("primary_conninfo", assign_other);
	renew_withheld(-1, NULL);
}

static void
assign_wal_keep_size(int megabytes, void *extra)
{
	wal_keep_size_mb = Max(megabytes, least_keep_mb);
}

void
setting_hook_divert_wal_keep_size(void)
{
	struct config_int *setting = setting_as_int(find_record("wal_keep_size", PGC_INT));

	expectation_check(setting->variable == &wal_keep_size_mb && setting->assign_hook == NULL,
					  "setting wal_keep_size is only kept in the variable that checkpoints read");
	configured_keep_mb = wal_keep_size_mb;
	setting->variable = &configured_keep_mb;
	setting->assign_hook = assign_wal_keep_size;
}

void
setting_hook_raise_wal_keep_size(int megabytes)
{
	least_keep_mb = megabytes;
	assign_wal_keep_size(configured_keep_mb, NULL);
}

/*
 * Sets synchronous_commit for this process.  The assign hook has to be called
 * too, because the wait for standbys goes by a private variable of syncrep.c
 * that the hook sets.
 */
void
setting_hook_force_synchronous_commit(int level)
{
	synchronous_commit = level;
	assign_synchronous_commit(level, NULL);
}

void
setting_hook_force_client_min_messages(int level)
{
	client_min_messages = level;
}
