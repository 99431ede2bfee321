/*-------------------------------------------------------------------------
 *
 * restore_command.c
 *		Asks the archive what it has, before a new cluster is made without that.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fnmatch.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/restore_command.h"
#include "bin/node/rules.h"
#include "bin/output/hint.h"
#include "bin/server/control_file.h"
#include "common/shared_config.h"
#include "common/string.h"
#include "common/timeline_history.h"
#include "pqexpbuffer.h"

#define SETTING			"restore_command"
#define ANSWER_LIMIT_US	(120 * US_PER_S)

/* The places of a fetched file, and of what the command has printed, followed by its exit status. */
#define FETCHED_FILE	XLOGDIR "/" SCRATCH_PREFIX ".fetched"
#define OUTPUT_FILE		SCRATCH_PREFIX ".output"

/* The exit status by which WAL-G reports a missing file.  Other tools use 1, which is that of its errors. */
#define WAL_G_MISSING	74

/* Messages that show an error, although tools such as cp exit with the status of a missing file. */
#define ERRORS \
"Permission denied|Input/output error|Stale file handle|not connected|No space left|Connection refused|timed out|" \
"No route to host"

/* A CtlRewriter that changes nothing, but stores the value of restore_command. */
static const char *
take_command(const char *name, const char *value, void *command)
{
	if (pg_strcasecmp(name, SETTING) == 0)
		*(const char **) command = pg_strdup(value);
	return value;
}

const char *
ctl_restore_command_find(const CtlSetup *setup)
{
	const char *given = ctl_setup_given(setup, SETTING);
	const char *shared = ctl_file_read(ctl_local_data_file(setup->local, SHARED_CONFIG_FILE), NULL);
	const char *command = "";

	(void) ctl_editor_rewrite(shared ? shared : "", take_command, &command);
	return given ? given : ctl_editor_get(ctl_local_editor(setup->local), SETTING, command);
}

/* Returns whether a command that has not delivered the file "name" says that the archive lacks it. */
static bool
says_missing(const char *name, int status, const char *output)
{
	char	   *errors = pg_strdup(ERRORS);
	const char *named = strstr(output, name);
	const char *path = strncmp(output, "cp: ", strlen("cp: ")) == 0 ? strchr(output, '/') : NULL;

	for (const char *error; (error = strsep(&errors, "|")) != NULL;)
	{
		if (strstr(output, error))
			return false;
	}

	/* The archive's directory is gone, as with a volume that is not mounted. */
	if (path && path[-1] == '\'' && path < named && named[-1] == '/' && !ctl_file_exists(pnstrdup(path, named - path)))
		return false;

	/* WAL-G's messages have a date.  Its early versions always exit with 1. */
	if (status == 1 && fnmatch("*ERROR: [0-9][0-9][0-9][0-9]/[0-9][0-9]/*", output, 0) == 0)
		return named && strstr(named, "does not exist");

	/* A shell's redirection, rsync and curl have statuses of their own. */
	return status <= 1 || status == WAL_G_MISSING ||
		(status <= 125 && ((named && strstr(named, "No such file")) || strstr(output, " 404")));
}

/* A CtlRewriter for Debian's file "environment", whose variables the server would pass to the command. */
static const char *
set_variable(const char *name, const char *value, void *context)
{
	ctl_program_set_variable(name, value);
	return value;
}

static bool
has_time(void *argument)
{
	CtlWait    *wait = argument;

	ctl_wait_announce(wait, "an answer of the archive");
	return !ctl_wait_is_over(wait);
}

static char *
fill_in(const char *command, const char *name)
{
	PQExpBuffer text = createPQExpBuffer();

	for (const char *place = command; *place != '\0'; place++)
	{
		if (place[0] != '%' || place[1] == '\0' || !strchr("fpr%", place[1]))
			appendPQExpBufferChar(text, *place);
		else if (*++place == 'r')
			appendPQExpBufferStr(text, "000000000000000000000000");
		else
			appendPQExpBufferStr(text, *place == 'f' ? name : *place == 'p' ? FETCHED_FILE : "%");
	}
	return text->data;
}

/* The files of the latest question, which an error must not leave behind. */
static const char *fetched_path;
static const char *output_path;

static void
remove_files_at_exit(void)
{
	(void) unlink(fetched_path);
	(void) unlink(output_path);
}

/* Returns the contents of a file of the archive, or NULL if that lacks it.  Sets *status to the command's. */
static char *
fetch(const CtlLocal *local, const char *command, const char *name, int *status)
{
	const char *const arguments[] = {
		"/bin/sh", "-c",
		"cd \"$0\" && { LC_ALL=C /bin/sh -c \"$1\"; printf '\\n%d' $?; } >" OUTPUT_FILE " 2>&1",
		local->data_directory, fill_in(command, name), NULL
	};
	const char *variables =
	local->cluster ? ctl_file_read(ctl_path(local->config_directory, "environment"), NULL) : NULL;
	CtlWait		wait = ctl_wait_begin(ANSWER_LIMIT_US);
	bool		has_ended;
	char	   *contents;
	char	   *output;
	char	   *last_line;

	if (output_path == NULL)
		atexit(remove_files_at_exit);
	fetched_path = ctl_local_data_file(local, FETCHED_FILE);
	output_path = ctl_local_data_file(local, OUTPUT_FILE);
	if (ctl_wait_limit_us(ANSWER_LIMIT_US) == 0)
		wait = ctl_wait_begin_fixed(ANSWER_LIMIT_US);
	wait.detail = psprintf("The restore_command for file \"%s\" is still running.", name);
	ctl_file_remove(fetched_path);
	(void) ctl_editor_rewrite(variables ? variables : "", set_variable, NULL);
	has_ended = ctl_program_watch(arguments, US_PER_S / 10, has_time, &wait);
	contents = ctl_file_read(fetched_path, NULL);
	output = ctl_file_read(output_path, NULL);
	ctl_file_remove(fetched_path);
	ctl_file_remove(output_path);
	if (has_ended && output && (last_line = strrchr(output, '\n')) != NULL)
	{
		*status = (int) strtol(last_line, NULL, 10);
		*last_line = '\0';
		pg_strip_crlf(output);
		if (*status == 0 || says_missing(name, *status, output))
			return *status == 0 ? contents : NULL;
		output = psprintf("It has exited with status %d.%s%s", *status, output[0] != '\0' ? "\n" : "", output);
	}
	else if (ctl_wait_is_over(&wait))
		ctl_wait_give_up(&wait, "an answer of the archive");
	ctl_fail(psprintf("could not ask the archive for file \"%s\" with restore_command", name),
			 output && output[0] != '\0' ? output : NULL, ctl_hint(HINT_REPAIR_RESTORE_COMMAND));
}

/*
 * No archive has the file that is asked for, so the answer shows how this command reports a missing one.  PostgreSQL
 * stops at a status above 125, by which it also recognizes its own shutdown.
 */
const char *
ctl_restore_command_make_strict(const CtlLocal *local, const char *command)
{
	int			missing;

	(void) fetch(local, command, "7FFFFFFF.history", &missing);
	return psprintf("errors=$PWD/" SCRATCH_PREFIX ".errors; trap 's=$?; cat <\"$errors\" >&9; "
					"[ $s = 0 -o $s -gt 125 ] || { [ $s = %d -o $s = %d ] && ! grep -qE \"" ERRORS "\" <\"$errors\"; } "
					"|| s=255; rm \"$errors\"; exit $s' EXIT; exec 9>&2 2>\"$errors\"; export LC_ALL=C; %s",
					missing, missing == WAL_G_MISSING ? missing : 1, command);
}

static bool
has_segment(const CtlLocal *local, const char *command, uint32 timeline, uint64 position)
{
	int64		segment_bytes = ctl_control_read(local).segment_bytes;
	char		name[MAXFNAMELEN];
	int			status;

	XLogFileName(name, timeline, position / segment_bytes, segment_bytes);
	return fetch(local, command, name, &status) != NULL;
}

/*
 * An archived segment is complete, so the one in which the WAL ends has more.  If "has_more" is true already, no
 * segment is asked for.
 */
static bool
compare_archive(const CtlSetup *setup, uint32 timeline, uint64 end, bool has_more)
{
	const CtlLocal *local = setup->local;
	const char *command = ctl_restore_command_find(setup);
	const char *history = "";
	const char *text;
	uint32		newest = timeline;
	uint64		fork = end;
	HistoryLine line;
	int			status;

	if (command[0] == '\0')
		return false;

	/* The history of a timeline that was skipped has only a comment. */
	for (uint32 next = timeline + 1; (text = fetch(local, command, psprintf("%08X.history", next), &status)); next++)
	{
		const char *rest = text;

		if (history_next_line(&rest, &line))
		{
			history = text;
			newest = next;
		}
	}
	has_more = has_more || has_segment(local, command, timeline, end);

	/* The data has what the newest timeline lacks, unless this is its end. */
	while (history_next_line(&history, &line))
	{
		if (line.timeline > timeline)
			has_more = has_more || has_segment(local, command, line.timeline, Min(fork, end));
		else if (line.timeline < timeline)
			fork = Min(line.end, end - 1);
		else
			fork = line.end;
	}
	if (newest != timeline)
		has_more = has_more || has_segment(local, command, newest, Min(fork, end));
	if (has_more && fork < end)
		ctl_fail(psprintf("the archive goes on with timeline %u, which this data cannot follow", newest),
				 psprintf("That timeline has forked off at %X/%X, and this WAL ends at %X/%X on timeline %u.",
						  LSN_FORMAT_ARGS(fork), LSN_FORMAT_ARGS(end), timeline),
				 ctl_hint(HINT_RESTORE_BACKUP_OR_FORGO_ARCHIVE));
	return has_more;
}

bool
ctl_restore_command_has_more(const CtlSetup *setup, uint32 timeline, uint64 end)
{
	return compare_archive(setup, timeline, end, false);
}

void
ctl_restore_command_check_timeline(const CtlSetup *setup, uint32 timeline, uint64 end)
{
	(void) compare_archive(setup, timeline, end, true);
}

/*
 * The last line of the new timeline's history tells where the recovery has ended, and why.  That is the end of the last
 * whole record, which lies before a missing segment if the next record continues there.
 */
void
ctl_restore_command_warn_of_gap(const CtlLocal *local, const char *command)
{
	const CtlControl control = ctl_control_read(local);
	const char *history =
	ctl_file_read(ctl_local_data_file(local, psprintf(XLOGDIR "/%08X.history", control.checkpoint_timeline)), NULL);
	const char *reached = history ? ctl_rules_reached_history(history) : NULL;
	HistoryLine last = {0};
	char		name[MAXFNAMELEN];
	uint64		missing;

	for (const char *text = reached ? reached : history; text && history_next_line(&text, &last);)
		;
	if (!last.is_valid)
		return;
	missing = last.end + control.segment_bytes;
	if (has_segment(local, command, last.timeline, missing))
	{
		missing = last.end;
		if (has_segment(local, command, last.timeline, missing))
			return;
	}
	else if (!strstr(last.rest, "no recovery target") ||
			 !has_segment(local, command, last.timeline, missing + control.segment_bytes))
		return;
	XLogFileName(name, last.timeline, missing / control.segment_bytes, control.segment_bytes);
	pg_log_warning("the recovery has ended at a gap in the archive");
	pg_log_warning_detail("The archive lacks segment %s, but has the next, whose commits are lost.", name);
}
