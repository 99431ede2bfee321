/*-------------------------------------------------------------------------
 *
 * essentials.c
 *		Finds out whether the configuration files have lost an "essential", which is a setting without which
 *		the server would not be a member of its cluster.
 *
 * Runs in any process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/guard/config_lines.h"
#include "failover/guard/essentials.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

/*
 * The environment variable that lists the essential settings that were in force at the last start.  The
 * environment survives a restart in place.
 */
#define ESSENTIALS_VARIABLE	"PG_LEADER_ESSENTIALS"

/* Looks for pg_leader in a list of libraries, where it may be named with a directory, and with its suffix. */
bool
essentials_has_library(const char *value)
{
	List	   *paths;
	ListCell   *cell;

	if (!SplitDirectoriesString(pstrdup(value), ',', &paths))
		return false;
	foreach(cell, paths)
	{
		const char *slash = last_dir_separator(lfirst(cell));
		const char *name = slash != NULL ? slash + 1 : lfirst(cell);

		if (strcmp(name, "pg_leader") == 0 || strcmp(name, "pg_leader" DLSUFFIX) == 0)
			return true;
	}
	return false;
}

/*
 * Returns false if a value of pg_leader.node_id is negative, which means that the server is not a node of a
 * cluster.  A value that cannot be parsed passes, since that is an error of another kind, which makes a start
 * fail.
 */
static bool
is_node_id(const char *value)
{
	int			id;

	return !parse_int(value, &id, 0, NULL) || id >= 0;
}

/* Returns false if a Boolean value is "off".  As in is_node_id(), a value that cannot be parsed passes. */
static bool
is_not_off(const char *value)
{
	bool		is_on;

	return !parse_bool(value, &is_on) || is_on;
}

static bool
is_not_empty(const char *value)
{
	return value[0] != '\0';
}

/*
 * Returns whether a value of pg_leader.state_directory is not the default.  A node that has another directory
 * would not find its stored vote if the setting fell back to the default.
 */
static bool
is_own_directory(const char *value)
{
	return strcmp(value, "pg_leader") != 0;
}

/*
 * The essential settings, each with a function that tests a value.  A server needs such a setting only if its
 * current value passes the test.  The default value never passes, so a needed setting must be in the files.
 */
static const struct
{
	const char *name;
	bool		(*is_in_order) (const char *value);
}			essentials[] = {
	{ESSENTIALS_LIBRARIES, essentials_has_library},
	{"pg_leader.node_id", is_node_id},
	{"pg_leader.failover", is_not_off},
	{"pg_leader.witness", is_not_off},
	{"pg_leader.secret_file", is_not_empty},
	{"pg_leader.state_directory", is_own_directory}
};

/* Returns whether the current value of the setting with that index in essentials[] passes its test. */
static bool
is_in_force(int essential)
{
	return essentials[essential].is_in_order(GetConfigOption(essentials[essential].name, false, false));
}

void
essentials_remember(void)
{
	const char *names = "";

	for (int i = 0; i < lengthof(essentials); i++)
	{
		if (is_in_force(i))
			names = psprintf("%s %s", names, essentials[i].name);
	}
	(void) setenv(ESSENTIALS_VARIABLE, names, 1);
}

/*
 * Returns whether this server depends on one of the settings that make it a member, so that the configuration
 * files must keep it.
 *
 * After a failed restart in place (a re-execution of the postmaster, in which PgStartTime is still 0), the
 * current values are the very ones that made it fail, and removing such a value corrects the configuration.  So
 * a setting is then needed only if it was also in force at the previous start.
 */
static bool
is_needed(int essential)
{
	const char *former = PgStartTime == 0 ? getenv(ESSENTIALS_VARIABLE) : NULL;

	return is_in_force(essential) && (former == NULL || strstr(former, essentials[essential].name) != NULL);
}

/*
 * Returns whether the server would lose a setting that it needs as a member if the configuration files gave it
 * "value"; NULL means no value.
 */
static bool
is_lost(int essential, const char *value)
{
	return is_needed(essential) && !config_lines_are_outranked(essentials[essential].name) &&
		(value == NULL || !essentials[essential].is_in_order(value));
}

/*
 * Returns whether the list has all lines of the files that could be opened, although the parser has reported
 * errors.  The parser goes on after a file that it cannot open, but stops at a syntax error.
 */
static bool
is_read_to_end(const ConfigVariable *first)
{
	static const char missing[] = "could not open ";

	for (const ConfigVariable *item = first; item != NULL; item = item->next)
	{
		if (item->errmsg != NULL && strncmp(item->errmsg, missing, strlen(missing)) != 0)
			return false;
	}
	return true;
}

const char *
essentials_find_loss(void)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader configuration check",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext previous = MemoryContextSwitchTo(context);
	ConfigVariable *first;
	const char *lost = NULL;
	bool		is_read = config_lines_read(&first, NULL) || is_read_to_end(first);

	for (int i = 0; is_read && lost == NULL && i < lengthof(essentials); i++)
	{
		if (is_lost(i, config_lines_find_value(first, NULL, essentials[i].name)))
			lost = essentials[i].name;
	}
	MemoryContextSwitchTo(previous);
	MemoryContextDelete(context);
	return lost;
}

/*
 * Returns the name of a setting that this server needs as a member and would lose by an ALTER SYSTEM, or NULL.
 * After a RESET, the value from the files other than postgresql.auto.conf applies.  Resetting a parameter that
 * is not in postgresql.auto.conf changes nothing, and so loses nothing.
 */
const char *
essentials_find_loss_by(const char *name, const char *value)
{
	ConfigVariable *first;
	ConfigVariable *automatic;

	(void) config_lines_read(&first, &automatic);
	for (int i = 0; i < lengthof(essentials); i++)
	{
		const char *essential = essentials[i].name;

		if ((name != NULL && pg_strcasecmp(name, essential) != 0) ||
			(value == NULL && config_lines_find_value(automatic, NULL, essential) == NULL))
			continue;
		if (is_lost(i, value != NULL ? value : config_lines_find_value(first, automatic, essential)))
			return essential;
	}
	return NULL;
}
