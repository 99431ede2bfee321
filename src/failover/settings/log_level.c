/*-------------------------------------------------------------------------
 *
 * log_level.c
 *		Lets emit_log_hook see every warning and error, whatever log_min_messages says.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/settings/log_level.h"
#include "failover/settings/setting_table.h"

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
