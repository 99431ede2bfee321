/*-------------------------------------------------------------------------
 *
 * edit_command.c
 *		"config edit": lets the user change the export in an editor, and applies the difference.
 *
 * The edit lies in a private directory, beside the *original*, which is the export that it began with.  Only what
 * differs between the two is sent to the cluster, so other settings may change meanwhile.  No place in the queue of
 * "config" is held while the editor runs.
 *
 * If somebody else has changed a setting that the edit changes too, nothing is applied.  That change is appended to
 * the edit, in lines that no parser accepts, and becomes part of the original.  So the edit can overwrite it only
 * after the user has deleted those lines.
 *
 * The directory is removed only when the cluster has the edit, or if there is none.  After any other end, including
 * a signal, "config edit FILE" continues it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>
#include <unistd.h>

#include "bin/cluster/print.h"
#include "bin/cluster/survey.h"
#include "bin/config/commands.h"
#include "bin/config/config_cost.h"
#include "bin/config/config_diff.h"
#include "bin/lib/clock.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/json.h"
#include "bin/output/result.h"
#include "common/shared_config.h"
#include "common/string.h"

#define DIRECTORY_PREFIX	"pg_leader_edit."
#define EDIT_FILE			"cluster.conf"
#define ORIGINAL_FILE		"original.conf"

#define INTRODUCTION \
"# The settings that all nodes share, as in postgresql.conf, and their rules of\n" \
"# pg_hba.conf between the lines " CONFIG_TEXT_RULES " and " CONFIG_TEXT_END ".  To stop sharing a\n" \
"# setting, delete its line.  Only the comments among the rules are stored.\n\n"

typedef struct Editing
{
	const char *directory;
	const char *path;			/* of the file that the user edits */
	const char *text;			/* what the editor has left in it */
	CtlSetting *original;
	CtlSetting *changes;
} Editing;

/* ----------
 * The files
 * ----------
 */

/* The files may hold passwords. */
static void
write_private(const Editing *editing, const char *name, const char *text)
{
	ctl_file_write_bytes(ctl_path(editing->directory, name), text, strlen(text), S_IRUSR | S_IWUSR);
}

/* Returns the settings as the parser gives them for their export, so that they can be compared with a file. */
static CtlSetting *
as_exported(CtlSetting *settings)
{
	const char *text = ctl_config_text_format(settings);
	CtlTextError error = ctl_config_text_parse(text, strlen(text), &settings);

	if (error.phrase)
		ctl_fail("cannot edit the shared configuration as a file",
				 psprintf("Line %d of its export %s.", error.line, error.phrase), ctl_hint(HINT_CORRECT_SHARED_CONFIG));
	return settings;
}

/* Exports the configuration into a new directory. */
static void
begin_edit(Ctl *ctl, Editing *editing)
{
	const char *parent = getenv("TMPDIR");
	char	   *directory = ctl_path(parent && is_absolute_path(parent) ? parent : "/tmp", DIRECTORY_PREFIX "XXXXXX");
	const char *text;

	(void) ctl_survey_begin(ctl);
	editing->original = as_exported(ctl_commands_read_config(ctl));
	text = ctl_config_text_format(editing->original);
	if (!mkdtemp(directory))
		ctl_fail(psprintf("could not create a directory in \"%s\": %m", ctl_path_parent(directory)), NULL,
				 ctl_hint(HINT_SET_TMPDIR));
	editing->directory = directory;
	editing->path = ctl_path(directory, EDIT_FILE);
	write_private(editing, ORIGINAL_FILE, text);
	write_private(editing, EDIT_FILE, psprintf(INTRODUCTION "%s", text));
}

/* Takes up an edit that was kept.  Its directory will be removed, so it has to be one that begin_edit() has made. */
static void
continue_edit(Editing *editing, const char *path)
{
	const char *original;
	struct stat found;

	editing->path = make_absolute_path(path);
	editing->directory = ctl_path_parent(editing->path);
	original = ctl_path(editing->directory, ORIGINAL_FILE);
	if (!ctl_file_exists(editing->path))
		pg_fatal("file \"%s\" does not exist", path);
	if (strcmp(last_dir_separator(editing->path), "/" EDIT_FILE) != 0 ||
		strncmp(last_dir_separator(editing->directory), "/" DIRECTORY_PREFIX, strlen("/" DIRECTORY_PREFIX)) != 0 ||
		!ctl_file_exists(original))
		ctl_fail(psprintf("file \"%s\" is not an edit that \"config edit\" has kept", path), NULL,
				 ctl_hint(HINT_APPLY_FILE));
	if (lstat(editing->directory, &found) != 0 || !S_ISDIR(found.st_mode) || found.st_uid != geteuid())
		ctl_fail(psprintf("\"%s\" is not a directory of this user", editing->directory), NULL,
				 ctl_hint(HINT_CONTINUE_EDIT_AS_OWNER));
	editing->original = ctl_commands_read_file(original, NULL);
}

static void
end_edit(const Editing *editing)
{
	ctl_steps_set_unfinished(NULL);
	if (!ctl_file_try_remove(editing->directory))
		pg_log_warning("could not remove \"%s\": %m", editing->directory);
}

/* ----------
 * The user
 * ----------
 */

/* Returns the command of the user's editor, or NULL if none is named. */
static const char *
named_editor(void)
{
	static const char *const variables[] = {"VISUAL", "EDITOR"};

	for (size_t i = 0; i < lengthof(variables); i++)
	{
		const char *value = getenv(variables[i]);

		if (value && value[strspn(value, " \t")] != '\0')
			return value;
	}
	return NULL;
}

/* Has the editor left a file of its own?  That may have the user's unsaved work, as a swap file does. */
static bool
has_other_files(const Editing *editing)
{
	for (char **name = ctl_directory_list(editing->directory); *name; name++)
	{
		if (strcmp(*name, EDIT_FILE) != 0 && strcmp(*name, ORIGINAL_FILE) != 0)
			return true;
	}
	return false;
}

/* Runs the editor.  If that fails, ends the program, and keeps the directory unless it has none of the user's work. */
static void
run_editor(const Editing *editing, bool is_new, FILE *screen)
{
	const char *before = ctl_file_read_input(editing->path);
	const char *failure = ctl_program_run_editor(named_editor(), editing->path, fileno(screen));
	const char *after = ctl_file_read_input(editing->path);
	bool		has_work = after && !(is_new && before && strcmp(before, after) == 0);

	if (after && !failure)
		return;
	if (!has_work && !has_other_files(editing))
		end_edit(editing);
	if (!failure)
		pg_fatal("the editor has removed the file, so nothing was changed");
	ctl_fail(psprintf("the editor has failed (%s), so nothing was changed", failure), NULL,
			 ctl_hint(HINT_CHOOSE_EDITOR));
}

/* The user's time does not count for --timeout. */
static void
restart_clock(Ctl *ctl)
{
	ctl->began_us = ctl_clock_now_us();
	ctl_wait_note_progress();
}

/* Says what the change would end, while the user can still decline it. */
static void
warn_of_cost(Ctl *ctl, const Editing *editing)
{
	Ctl			trial;

	restart_clock(ctl);
	(void) ctl_survey_begin(ctl);
	trial = *ctl;
	trial.dry_run = true;
	ctl_config_cost_warn(&trial, ctl_config_cost_ask(ctl, editing->original, editing->changes));
	ctl_query_end(ctl->nodes, ctl->count);
}

/* Ends the program unless the user agrees. */
static void
ask(FILE *screen)
{
	char	   *answer;

	fputs("Apply this change to all nodes? [y/N] ", screen);
	fflush(screen);
	answer = pg_get_line(stdin, NULL);
	if (!answer)
		fputc('\n', screen);
	else if (pg_strip_crlf(answer) > 0 && (pg_strcasecmp(answer, "y") == 0 || pg_strcasecmp(answer, "yes") == 0))
		return;
	pg_fatal("the change was not confirmed, so nothing was changed");
}

static CtlExit
report_no_change(const Ctl *ctl)
{
	PQExpBuffer json = createPQExpBuffer();

	ctl_json_open(json, '{');
	ctl_result_append_changed(json, false);
	appendPQExpBufferChar(json, '}');
	if (ctl->json)
		ctl_print_json(stdout, json);
	else if (!ctl->quiet)
		puts("nothing was changed, as the edit changes no setting and no rule");
	return CTL_YES;
}

/* ----------
 * The command
 * ----------
 */

/* Ends the program if the edit would overwrite somebody else's change.  This is the "check" of a CtlConfigEdit. */
static void
check_conflicts(CtlSetting *present, const void *argument)
{
	const Editing *editing = argument;
	CtlSetting *conflicts = ctl_config_diff_conflicts(editing->original, editing->changes, as_exported(present));
	const char *names = NULL;

	if (!conflicts)
		return;

	/*
	 * In this order, no interruption lets the edit overwrite the change
	 * unnoticed.
	 */
	write_private(editing, EDIT_FILE,
				  psprintf("%s\n<<<<<<< Somebody else has made this change.  Merge it, and delete these lines.\n"
						   "%s>>>>>>>\n", editing->text, ctl_config_diff_format(editing->original, conflicts, false)));
	write_private(editing, ORIGINAL_FILE, ctl_config_text_format(ctl_config_diff_apply(editing->original, conflicts)));
	for (const CtlSetting *conflict = conflicts; conflict; conflict = conflict->next)
		names = names ? psprintf("%s, %s", names, conflict->name) : conflict->name;
	ctl_fail(psprintf("somebody else has changed %s meanwhile, so nothing was changed", names), NULL,
			 ctl_hint(HINT_MERGE_EDIT));
}

CtlExit
ctl_commands_edit_config(Ctl *ctl, const char *kept_path)
{
	/* With --json, the standard output has nothing but the result. */
	FILE	   *screen = ctl->json ? stderr : stdout;
	bool		asks = !ctl->is_confirmed && !ctl->dry_run;
	Editing		editing = {0};
	CtlConfigEdit edit = {.check = check_conflicts,.argument = &editing};
	CtlSetting *wanted;
	CtlExit		status;

	if ((asks || !named_editor()) && !(isatty(STDIN_FILENO) && isatty(fileno(screen))))
	{
		pg_log_error("\"config edit\" needs a terminal");
		pg_log_error_hint("%s", ctl_hint(HINT_EDIT_IN_SCRIPT));
		return CTL_USAGE;
	}
	if (kept_path)
		continue_edit(&editing, kept_path);
	else
		begin_edit(ctl, &editing);
	ctl_steps_set_unfinished(psprintf("The edit is kept in \"%s\".\n"
									  "To continue it, run \"pg_leaderctl config edit\" with that file.\n",
									  editing.path));

	/* The user may take hours, which an idle connection need not survive. */
	ctl_query_end(ctl->nodes, ctl->count);
	run_editor(&editing, !kept_path, screen);
	wanted = ctl_commands_read_file(editing.path, &editing.text);
	edit.settings = editing.changes = ctl_config_diff_find(editing.original, wanted);
	if (!editing.changes)
	{
		if (!kept_path || !has_other_files(&editing))
			end_edit(&editing);
		return report_no_change(ctl);
	}
	ctl_commands_check_removals(ctl, wanted, editing.original);
	if (asks || !(ctl->quiet || ctl->json))
		fputs(ctl_config_diff_format(editing.original, editing.changes, true), screen);
	fflush(screen);
	if (asks)
	{
		warn_of_cost(ctl, &editing);
		ask(screen);
	}
	restart_clock(ctl);
	ctl_commands_await_turn(ctl);
	status = ctl_commands_change_any(ctl, &edit);
	if (status == CTL_YES && !ctl->dry_run)
		end_edit(&editing);
	return status;
}
