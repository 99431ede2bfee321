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
#include "miscadmin.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"

#if PG_VERSION_NUM >= 190000
#include "utils/guc_hooks.h"
#endif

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
 * one of its warnings.  So the server's variable log_min_messages is kept at WARNING or below, and the user's value is
 * kept in another variable.  A filter drops the messages that the user has not asked for.
 * ----------
 */

/* Returns a number that orders levels as the server log does, where LOG ranks between ERROR and FATAL. */
static int
rank_of(int level)
{
	return level == LOG || level == LOG_SERVER_ONLY ? 2 * ERROR + 1 : 2 * level;
}

/* Returns the level that the server gets for the user's, so that emit_log_hook sees every warning. */
static int
at_most_warning(int level)
{
	return rank_of(level) > rank_of(WARNING) ? WARNING : level;
}

#if PG_VERSION_NUM >= 190000

/* The setting has a level for each type of process.  Its assign hook fills the server's array. */
static int	wanted_levels[BACKEND_NUM_TYPES];

#define WANTED_LEVEL	wanted_levels[MyBackendType]
#define SERVER_LEVEL	log_min_messages[MyBackendType]

static void
take_over_levels(void)
{
	for (int i = 0; i < BACKEND_NUM_TYPES; i++)
	{
		wanted_levels[i] = log_min_messages[i];
		log_min_messages[i] = at_most_warning(wanted_levels[i]);
	}
}

static void
assign_levels(const char *value, void *extra)
{
	assign_log_min_messages(value, extra);
	take_over_levels();
}

static void
divert_setting(struct config_generic *record)
{
	struct config_string *setting = setting_as_string(record);

	expectation_check(setting->assign_hook == assign_log_min_messages,
					  "setting log_min_messages has only its own assign hook");
	setting->assign_hook = assign_levels;
	take_over_levels();
}

#else

static int	wanted_level;

#define WANTED_LEVEL	wanted_level
#define SERVER_LEVEL	log_min_messages

static void
assign_level(int level, void *extra)
{
	log_min_messages = at_most_warning(level);
}

static void
divert_setting(struct config_generic *record)
{
	struct config_enum *setting = setting_as_enum(record);

	expectation_check(setting->assign_hook == NULL, "setting log_min_messages has no assign hook");
	wanted_level = log_min_messages;
	setting->variable = &wanted_level;
	setting->assign_hook = assign_level;
	assign_level(wanted_level, NULL);
}

#endif

/* Keeps a message out of the server log if its level is below the one that the user has set. */
static bool
drop_unwanted(ErrorData *message)
{
	if (rank_of(message->elevel) >= rank_of(WANTED_LEVEL))
		return true;
	message->output_to_server = false;
	return false;
}

void
log_hook_see_all_warnings(void)
{
	static bool is_diverted = false;
	struct config_generic *record = setting_record_look_up("log_min_messages");

	if (is_diverted)
		return;
	is_diverted = true;
	expectation_check(record != NULL, "there is a setting log_min_messages");
	divert_setting(record);
	log_hook_add_filter(drop_unwanted);
}

int
log_hook_replace_level(int level)
{
	int			previous = SERVER_LEVEL;

	SERVER_LEVEL = level;
	return previous;
}
