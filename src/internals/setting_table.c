/*-------------------------------------------------------------------------
 *
 * setting_table.c
 *		Changes to PostgreSQL's records of its own settings: a hook, a flag, a variable.
 *
 * Runs in any process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/compat.h"
#include "internals/setting_table.h"
#include "utils/guc_tables.h"

struct config_generic *
setting_table_look_up(const char *name)
{
	int			count;
	struct config_generic **settings = compat_get_guc_variables(&count);

	for (int i = 0; i < count; i++)
	{
		if (pg_strcasecmp(settings[i]->name, name) == 0)
			return settings[i];
	}
	return NULL;
}

struct config_generic *
setting_table_find(const char *name)
{
	struct config_generic *setting = setting_table_look_up(name);

	if (setting == NULL)
		elog(FATAL, "could not find setting %s", name);
	return setting;
}

/* ----------
 * emit_log_hook sees every warning and error, whatever log_min_messages says
 *
 * PostgreSQL calls that hook only for what it is about to log, and pg_leader acts on some
 * messages.  So the server runs with a level of WARNING at most, while the setting keeps
 * the user's value in a variable of its own.  The last of pg_leader's hooks drops what the
 * user has not asked for.
 * ----------
 */

static int	wanted_level;
static emit_log_hook_type previous_emit_log = NULL;

/* For the log, LOG ranks between ERROR and FATAL. */
static int
rank_of(int level)
{
	return level == LOG || level == LOG_SERVER_ONLY ? 2 * ERROR + 1 : 2 * level;
}

static void
assign_level(int level, void *extra)
{
	log_min_messages = rank_of(level) > rank_of(WARNING) ? WARNING : level;
}

static void
drop_unwanted(ErrorData *message)
{
	if (rank_of(message->elevel) < rank_of(wanted_level))
		message->output_to_server = false;
	else if (previous_emit_log != NULL)
		previous_emit_log(message);
}

void
log_level_install(void)
{
	struct config_enum *setting = (struct config_enum *) setting_table_find("log_min_messages");

	if (setting->variable == &wanted_level)
		return;
	if (setting->gen.vartype != PGC_ENUM || setting->assign_hook != NULL)
		elog(FATAL, "setting log_min_messages is not defined as expected");
	wanted_level = log_min_messages;
	setting->variable = &wanted_level;
	setting->assign_hook = assign_level;
	assign_level(wanted_level, NULL);

	previous_emit_log = emit_log_hook;
	emit_log_hook = drop_unwanted;
}
