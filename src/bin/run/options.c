/*-------------------------------------------------------------------------
 *
 * options.c
 *		Brings the configuration into line with the options of "run", at each start.
 *
 * Only the options that have changed are applied.  So no check stands between
 * a crash and the recovery from it, and values that "config" has set since
 * then stay.  The effect of an option is undone when the option is no longer
 * given, so that a return to the previous options always brings the node back.
 *
 * RUN_OPTIONS_FILE, the "record", has an empty line, and then a line for each
 * option that is in effect.  Before any other file changes, the lines that are
 * about to be added or removed get the prefix UNSURE_LINE.  After an
 * interruption, such an option is applied if it is given, and undone if it is
 * not.  Version 0.4 ignores these lines.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>

#include "bin/lib/conninfo.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/lib/word_list.h"
#include "bin/node/http_address.h"
#include "bin/run/run.h"
#include "bin/server/installation.h"
#include "bin/server/plan.h"
#include "bin/server/trial.h"

/*
 * The prefixes of special lines in RUN_OPTIONS_FILE.  Any other line is the
 * NAME=VALUE of an option --set.
 */
#define HTTP_LINE		"--http-address "
#define TLS_LINE		"--tls "
#define UNSURE_LINE		"-? "

#define CONNINFO_LINE	"primary_conninfo="

/* ----------
 * The record of the options
 * ----------
 */

/* Returns the rest of the line if it has this beginning, ignoring case, and otherwise NULL. */
static const char *
after(const char *line, const char *beginning)
{
	return pg_strncasecmp(line, beginning, strlen(beginning)) == 0 ? line + strlen(beginning) : NULL;
}

static char *
name_of(const char *setting)
{
	return pnstrdup(setting, strcspn(setting, "="));
}

static bool
has_line(const char *text, const char *line)
{
	return strstr(text, psprintf("\n%s\n", line)) != NULL;
}

/*
 * Returns the command-line options as text, one on each line, as
 * RUN_OPTIONS_FILE records them for the next start.  If a setting is given
 * several times, only its last value is included.
 */
static char *
describe_options(const CtlLocalOptions *options)
{
	const CtlSetup setup = {.options = options};
	char	   *text = psprintf("\n" HTTP_LINE "%s\n" TLS_LINE "%s\n",
								options->http_address ? options->http_address : "", options->tls);

	for (const SimpleStringListCell *cell = options->settings.head; cell; cell = cell->next)
	{
		if (ctl_setup_given(&setup, name_of(cell->val)) == strchr(cell->val, '=') + 1)
			text = psprintf("%s%s\n", text, cell->val);
	}
	return text;
}

static const char *
read_record(const Run *run)
{
	const char *text = ctl_file_read(ctl_local_node_file(run->local, RUN_OPTIONS_FILE), NULL);

	return text ? text : "\n";
}

/*
 * Writes RUN_OPTIONS_FILE, the record of the command-line options that are in
 * effect, unless it has this text already.
 */
static void
write_record(const Run *run, const char *text)
{
	if (strcmp(read_record(run), text) != 0)
		ctl_file_write_bytes(ctl_local_node_file(run->local, RUN_OPTIONS_FILE), text, strlen(text), S_IRUSR | S_IWUSR);
}

/*
 * Returns the lines of "record" that "other" does not have.  Both texts have
 * a command-line option on each line.  The prefix UNSURE_LINE marks an option
 * that may or may not have been applied.  It is stripped from the lines of
 * "record", while a line of "other" that has it does not count.
 */
static SimpleStringList
subtract(const char *record, const char *other)
{
	SimpleStringList lines = {0};

	for (char *rest = pg_strdup(record); rest;)
	{
		const char *line = strsep(&rest, "\n");

		if (after(line, UNSURE_LINE))
			line = after(line, UNSURE_LINE);
		if (line[0] != '\0' && !has_line(other, line) && !simple_string_list_member(&lines, line))
			simple_string_list_append(&lines, line);
	}
	return lines;
}

void
ctl_run_options_announce(const Run *run)
{
	const char *former = read_record(run);
	const char *wanted = describe_options(&run->options);
	const SimpleStringList lines = subtract(psprintf("%s%s", former, wanted), "");
	const char *text = "\n";

	for (const SimpleStringListCell *cell = lines.head; cell; cell = cell->next)
		text = psprintf("%s%s%s\n", text,
						has_line(former, cell->val) && has_line(wanted, cell->val) ? "" : UNSURE_LINE, cell->val);
	write_record(run, text);
}

/* ----------
 * Taking options back
 * ----------
 */

/* The context of remove_setting() for one configuration file. */
typedef struct Removal
{
	const CtlSetup *given;		/* the options of this start, whose settings
								 * stay */
	const SimpleStringList *lines;
	bool		is_own_file;
} Removal;

/*
 * Returns the rest of the first line that has this beginning and a non-empty
 * value after it, or NULL.
 */
static const char *
find_value(const SimpleStringList *lines, const char *beginning)
{
	for (const SimpleStringListCell *cell = lines->head; cell; cell = cell->next)
	{
		if (after(cell->val, beginning) && after(cell->val, beginning)[0] != '\0')
			return after(cell->val, beginning);
	}
	return NULL;
}

/*
 * Returns conninfo without the parameters that were set by the command-line
 * options in "lines", which are TLS options or a value for primary_conninfo.
 * The user and the password are always kept.
 */
static const char *
remove_parameters(const char *conninfo, const SimpleStringList *lines)
{
	static const char *const of_login[] = {"user", "pass*", NULL};

	for (const SimpleStringListCell *cell = lines->head; cell; cell = cell->next)
	{
		const char *given = after(cell->val, TLS_LINE) ? after(cell->val, TLS_LINE) : after(cell->val, CONNINFO_LINE);
		const PQconninfoOption *option = given ? PQconninfoParse(given, NULL) : NULL;

		for (; option && option->keyword; option++)
		{
			const char *const keyword[] = {option->keyword, NULL};

			if (option->val && !ctl_word_list_contains(option->keyword, of_login))
				conninfo = ctl_conninfo_select(conninfo, keyword, false);
		}
	}
	return conninfo;
}

/*
 * Callback for each setting of a configuration file, which removes a setting
 * that came from a command-line option that is no longer given.  Returns NULL
 * to drop the setting, or else the value to keep.  A value that was changed
 * by other means in the meantime stays, and so do the settings that identify
 * the node.
 */
static const char *
remove_setting(const char *name, const char *value, void *context)
{
	static const char *const of_identity[] = {
		"pg_leader.cluster_name", "pg_leader.failover", "pg_leader.witness", "pg_leader.node_id",
		"pg_leader.secret_file", "pg_leader.state_directory", NULL
	};

	/*
	 * This program appends its own items to these settings, so the file need
	 * not have exactly the value that the option gave.
	 */
	static const char *const extended[] = {"shared_preload_libraries", "listen_addresses", NULL};
	const Removal *removal = context;

	if (pg_strcasecmp(name, "primary_conninfo") == 0)
		return remove_parameters(value, removal->lines);
	if (ctl_word_list_contains(name, of_identity) ||
		(ctl_word_list_contains(name, extended) && ctl_setup_given(removal->given, name)))
		return value;
	for (const SimpleStringListCell *cell = removal->lines->head; cell; cell = cell->next)
	{
		const char *given = after(cell->val, psprintf("%s=", name));

		if (given && (strcmp(given, value) == 0 || (removal->is_own_file && ctl_word_list_contains(name, extended))))
			return NULL;
	}
	return value;
}

/*
 * Removes from the configuration files the settings that came from the
 * command-line options in "lines".  The edits are only planned here, and
 * written later.  pg_leader stays preloaded.
 */
static void
remove_settings(const CtlSetup *given, const SimpleStringList *lines)
{
	static const char *const files[] = {"postgresql.conf", OWN_CONFIG_FILE, "postgresql.auto.conf"};
	CtlEditor  *editor;

	for (size_t i = 0; i < lengthof(files); i++)
	{
		const char *file = ctl_local_data_file(given->local, files[i]);
		Removal		removal = {.given = given,.lines = lines,.is_own_file = strcmp(files[i], OWN_CONFIG_FILE) == 0};

		if (ctl_plan_exists(file))
			ctl_plan_write(file, ctl_editor_rewrite(ctl_plan_read(file, NULL), remove_setting, &removal));
	}
	editor = ctl_local_editor(given->local);
	if (!ctl_editor_is_preloaded(editor))
		ctl_editor_set(editor, "shared_preload_libraries", ctl_editor_libraries(editor, true));
	ctl_editor_save(editor);
}

/* ----------
 * A start
 * ----------
 */

/*
 * Does unix_socket_directories have to be set?  That is so if it is not set,
 * and this user ID or image cannot use PostgreSQL's default directory.
 */
static bool
lacks_socket_directory(const Run *run)
{
	return strcmp(ctl_setup_socket_directory(), DEFAULT_PGSOCKET_DIR) != 0 &&
		!ctl_editor_get(ctl_local_editor(run->local), "unix_socket_directories", NULL);
}

static bool
concerns_tls(const SimpleStringList *lines)
{
	return find_value(lines, TLS_LINE) || find_value(lines, CONNINFO_LINE) || find_value(lines, "ssl=");
}

void
ctl_run_options_apply(Run *run)
{
	const CtlLocalOptions all = run->options;
	const char *wanted = describe_options(&all);
	const char *former = read_record(run);
	const SimpleStringList removed = subtract(former, wanted);
	const SimpleStringList added = subtract(wanted, former);
	const CtlEditor *before = ctl_local_editor(run->local);
	CtlSetup   *setup;
	CtlSetup	given;

	if (!removed.head && !added.head && !lacks_socket_directory(run))
		return;
	if (!ctl_file_exists(ctl_local_data_file(run->local, CTL_CONTROL_FILE)) &&
		ctl_file_exists(ctl_local_data_file(run->local, REJOIN_PLAN_FILE)))
	{
		pg_log_warning("the changed options take effect at the next start, as the server has to finish a rejoin");
		return;
	}
	run->options.tls = "";
	run->options.settings.head = run->options.settings.tail = NULL;
	for (const SimpleStringListCell *cell = added.head; cell; cell = cell->next)
	{
		if (cell->val[0] != '-')
			simple_string_list_append(&run->options.settings, cell->val);
	}
	setup = ctl_run_volume_begin_update(run);
	ctl_installation_find(setup->local, setup->local->version);
	given = *setup;
	given.options = &all;

	if (removed.head)
		remove_settings(&given, &removed);
	if (!all.http_address && !ctl_setup_given(&given, HTTP_SETTING) &&
		(find_value(&removed, HTTP_LINE) || find_value(&removed, HTTP_SETTING "=")))
		run->options.http_address = "";
	ctl_setup_check_cluster_name(setup, setup->file->cluster_name);
	ctl_http_choose_address(setup, NULL);

	/*
	 * Remove the TLS parameters whose options are no longer given from the
	 * join file too, in which the node keeps its secrets and login
	 * parameters.  Otherwise they would be restored from there.
	 */
	setup->file->tls = remove_parameters(setup->file->tls ? setup->file->tls : "", &removed);
	ctl_setup_update(setup);
	if (removed.head || lacks_socket_directory(run))
		ctl_setup_fill_gaps(&given, find_value(&removed, "max_worker_processes=") != NULL);
	ctl_tls_change_plan(run, setup, &all, before, concerns_tls(&removed) || concerns_tls(&added));

	run->options = all;
	ctl_run_options_announce(run);
	ctl_plan_apply(NULL);
	ctl_steps_keep();
	write_record(run, wanted);
}
