/*-------------------------------------------------------------------------
 *
 * log_hook.c
 *		Lets pg_leader see, change and drop the server's messages.
 *
 * Runs in any process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/callback_list.h"
#include "internals/expectation.h"
#include "internals/log_hook.h"
#include "internals/setting_records.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"

static CALLBACK_LIST(LogFilter) filters;
static CALLBACK_LIST(LogObserver) observers;
static emit_log_hook_type previous_hook = NULL;

/* Runs the filters, the newest first.  Returns false as soon as one of them does. */
static bool
passes_filters(ErrorData *message)
{
	for (int i = filters.count - 1; i >= 0; i--)
	{
		if (!filters.items[i] (message))
			return false;
	}
	return true;
}

/* The emit_log_hook: runs the filters, the hooks of earlier libraries, and the observers. */
static void
handle_message(ErrorData *message)
{
	if (passes_filters(message) && previous_hook != NULL)
		previous_hook(message);
	for (int i = 0; i < observers.count; i++)
		observers.items[i] (message);
}

static void
install_once(void)
{
	static bool is_installed = false;

	if (is_installed)
		return;
	is_installed = true;
	previous_hook = emit_log_hook;
	emit_log_hook = handle_message;
}

void
log_hook_add_filter(LogFilter filter)
{
	callback_list_add(filters, filter);
	install_once();
}

void
log_hook_add_observer(LogObserver observer)
{
	callback_list_add(observers, observer);
	install_once();
}

LogHandler
log_hook_replace(LogHandler handler)
{
	LogHandler	previous = emit_log_hook;

	emit_log_hook = handler;
	return previous;
}

/* ----------
 * Seeing every warning and error
 *
 * PostgreSQL calls emit_log_hook only for a message that it is about to log, but the safety of commits rests on seeing
 * one of its warnings.  So the server's variable log_min_messages is kept at WARNING or below, and the setting of that
 * name gets another variable for the user's value.  A filter drops the messages that the user has not asked for.
 * ----------
 */

/* The value of the setting log_min_messages. */
static int	wanted_level;

/* Returns a number that orders levels as the server log does, where LOG ranks between ERROR and FATAL. */
static int
rank_of(int level)
{
	return level == LOG || level == LOG_SERVER_ONLY ? 2 * ERROR + 1 : 2 * level;
}

/*
 * The assign hook of log_min_messages: passes a new level on to the server, but no level above WARNING, so that
 * emit_log_hook sees every warning.
 */
static void
assign_level(int level, void *extra)
{
	log_min_messages = rank_of(level) > rank_of(WARNING) ? WARNING : level;
}

/* Keeps a message out of the server log if its level is below the one that the user has set. */
static bool
drop_unwanted(ErrorData *message)
{
	if (rank_of(message->elevel) >= rank_of(wanted_level))
		return true;
	message->output_to_server = false;
	return false;
}

void
log_hook_see_all_warnings(void)
{
	struct config_generic *record = setting_record_look_up("log_min_messages");
	struct config_enum *setting;

	expectation_check(record != NULL && record->vartype == PGC_ENUM, "setting log_min_messages is an enumeration");
	setting = setting_as_enum(record);
	if (setting->variable == &wanted_level)
		return;
	expectation_check(setting->assign_hook == NULL, "setting log_min_messages has no assign hook");
	wanted_level = log_min_messages;
	setting->variable = &wanted_level;
	setting->assign_hook = assign_level;
	assign_level(wanted_level, NULL);
	log_hook_add_filter(drop_unwanted);
}
