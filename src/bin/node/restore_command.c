/*-------------------------------------------------------------------------
 *
 * restore_command.c
 *		Asks the archive what it has, before a new cluster is made without that.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "access/xlog_internal.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/presence.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/lib/word_list.h"
#include "bin/node/forked_wal.h"
#include "bin/node/restore_command.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/control_file.h"
#include "common/shared_config.h"
#include "common/string.h"
#include "common/timeline_history.h"
#include "fe_utils/string_utils.h"

#define SETTING			"restore_command"
#define ANSWER_LIMIT_US	(120 * US_PER_S)

/* The places of a fetched file, and of what the command has printed, followed by its exit status. */
#define FETCHED_FILE	XLOGDIR "/" SCRATCH_PREFIX ".fetched"
#define OUTPUT_FILE		SCRATCH_PREFIX ".output"

/* A recovery writes these when it has got the archive's last segment, and when it was about to end without that. */
#define REACHED_FILE	SCRATCH_PREFIX ".reached"
#define GAP_FILE		SCRATCH_PREFIX ".gap"

/* So many timelines in a row may lack a history file.  An earlier recovery skips about a hundred. */
#define SKIPPED_TIMELINES	128

/* The longest gap that is seen, and the number of segments after a missing one of which each is asked for. */
#define GAP_BYTES		(1024 * 1024 * 1024)
#define NEAR_SEGMENTS	64

/* What restore_command has answered. */
typedef struct Delivery
{
	char	   *contents;		/* NULL: no file; empty for a segment */
	int			status;
	char	   *output;
} Delivery;

/* An archive, and the way through it that leads to one timeline. */
typedef struct Archive
{
	const CtlLocal *local;
	const char *command;
	int64		segment_bytes;
	uint32		timeline;
	const char *history;		/* of that timeline */
	Delivery	no_segment;		/* the answers for files that no archive has */
	Delivery	no_history;
} Archive;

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
remove_files(void)
{
	(void) unlink(fetched_path);
	(void) unlink(output_path);
}

static void
refuse_delivery(const char *name, const char *detail)
{
	ctl_fail(psprintf("could not ask the archive for file \"%s\" with restore_command", name), detail,
			 ctl_hint(HINT_REPAIR_RESTORE_COMMAND));
}

static char *
describe(const Delivery *delivery)
{
	return psprintf("exited with status %d.%s%s", delivery->status, delivery->output[0] != '\0' ? "\n" : "",
					delivery->output);
}

/* Runs the command for one file.  Like PostgreSQL, fails if it cannot be executed, or is killed. */
static Delivery
fetch(const Archive *archive, const char *name)
{
	const CtlLocal *local = archive->local;
	const char *const arguments[] = {
		"/bin/sh", "-c", "cd \"$0\" && { /bin/sh -c \"$1\"; printf '\\n%d' $?; } >" OUTPUT_FILE " 2>&1",
		local->data_directory, fill_in(archive->command, name), NULL
	};
	const char *variables =
	local->cluster ? ctl_file_read(ctl_path(local->config_directory, "environment"), NULL) : NULL;
	CtlWait		wait = ctl_wait_begin(ANSWER_LIMIT_US);
	Delivery	delivery = {0};
	struct stat file;
	bool		has_ended;
	char	   *last_line;

	if (output_path == NULL)
		atexit(remove_files);
	fetched_path = ctl_local_data_file(local, FETCHED_FILE);
	output_path = ctl_local_data_file(local, OUTPUT_FILE);
	if (ctl_wait_limit_us(ANSWER_LIMIT_US) == 0)
		wait = ctl_wait_begin_fixed(ANSWER_LIMIT_US);
	wait.detail = psprintf("The restore_command for file \"%s\" is still running.", name);
	remove_files();
	(void) ctl_editor_rewrite(variables ? variables : "", set_variable, NULL);
	ctl_program_set_variable("LC_ALL", "C");
	has_ended = ctl_program_watch(arguments, US_PER_S / 10, has_time, &wait);
	if (!has_ended && ctl_wait_is_over(&wait))
		ctl_wait_give_up(&wait, "an answer of the archive");
	delivery.output = ctl_file_read(output_path, NULL);
	if (!has_ended || !delivery.output || (last_line = strrchr(delivery.output, '\n')) == NULL)
		refuse_delivery(name, delivery.output);
	else
	{
		delivery.status = (int) strtol(last_line, NULL, 10);
		*last_line = '\0';
	}
	pg_strip_crlf(delivery.output);
	if (delivery.status > 125)
		refuse_delivery(name, psprintf("It has %s", describe(&delivery)));
	if (delivery.status == 0 && ctl_file_stat(fetched_path, &file) && file.st_size > 0)
		delivery.contents = IsXLogFileName(name) ? "" : ctl_file_read(fetched_path, NULL);
	remove_files();
	return delivery;
}

/* Returns the small letters of the last line of some output, which leaves out times and the names of segments. */
static char *
words_of(const char *output)
{
	char	   *words = pg_strdup(strrchr(output, '\n') ? strrchr(output, '\n') : output);
	char	   *end = words;

	for (const char *place = words; *place != '\0'; place++)
	{
		if (*place >= 'a' && *place <= 'z')
			*end++ = *place;
	}
	*end = '\0';
	return words;
}

/* Returns the contents of a file, or NULL if the command answers as it does for one that no archive has. */
static const char *
find_file(const Archive *archive, const char *name)
{
	static SimpleStringList missing;
	const Delivery *usual = IsXLogFileName(name) ? &archive->no_segment : &archive->no_history;
	Delivery	delivery;

	if (simple_string_list_member(&missing, name))
		return NULL;
	delivery = fetch(archive, name);
	if (delivery.contents)
		return delivery.contents;

	/* Programs such as cp and the shell exit with 1 or 2 after any error. */
	if (delivery.status != usual->status ||
		(delivery.status <= 2 && strcmp(words_of(delivery.output), words_of(usual->output)) != 0))
		refuse_delivery(name, psprintf("It has %s\nFor a missing file, it has %s", describe(&delivery),
									   describe(usual)));
	simple_string_list_append(&missing, name);
	return NULL;
}

static char *
history_name(uint32 timeline)
{
	return psprintf("%08X.history", timeline);
}

static const char *
read_own_history(const Archive *archive, uint32 timeline)
{
	return ctl_file_read(ctl_local_data_file(archive->local, ctl_path(XLOGDIR, history_name(timeline))), NULL);
}

/* Like PostgreSQL, prefers the archive's file to that in pg_wal.  Returns NULL if neither exists. */
static const char *
find_history(const Archive *archive, uint32 timeline)
{
	const char *text = find_file(archive, history_name(timeline));

	return text ? text : read_own_history(archive, timeline);
}

static char *
name_on_timeline(const Archive *archive, uint32 timeline, uint64 segment)
{
	char		name[MAXFNAMELEN];

	XLogFileName(name, timeline, segment, archive->segment_bytes);
	return pg_strdup(name);
}

/* A segment belongs to the newest timeline on the way that has begun in it, or before. */
static char *
segment_name(const Archive *archive, uint64 segment)
{
	uint32		timeline = 0;
	HistoryLine line;

	for (const char *text = archive->history; text && history_next_line(&text, &line);)
	{
		if (line.end / archive->segment_bytes <= segment)
			timeline = 0;
		else if (timeline == 0)
			timeline = line.timeline;
	}
	return name_on_timeline(archive, timeline != 0 ? timeline : archive->timeline, segment);
}

static bool
has_segment(const Archive *archive, uint64 segment)
{
	return find_file(archive, segment_name(archive, segment)) != NULL;
}

/*
 * Returns whether the archive has any file of the data's own past.  The WAL of a primary's backup has to be there.  For
 * other data, archiving may have begun recently, or lagged far behind.
 */
static bool
has_own_past(const Archive *archive, const CtlControl *control, uint64 end)
{
	const char *label = ctl_file_read(ctl_local_data_file(archive->local, "backup_label"), NULL);
	uint64		last = end / archive->segment_bytes;
	uint64		first = 1;
	uint32		timeline;

	if (label && strstr(label, "BACKUP FROM: primary"))
		XLogFromFileName(control->redo_segment, &timeline, &first, archive->segment_bytes);
	else if (archive->timeline > 1 && find_file(archive, history_name(archive->timeline)))
		return true;
	for (uint64 back = 0; first + back < last; back = Max(1, 2 * back))
	{
		if (has_segment(archive, last - back))
			return true;
	}
	return has_segment(archive, first);
}

/* PostgreSQL demands a restore_command, so users write "false" if they have no archive. */
static bool
names_archive(const char *command)
{
	static const char *const of_none[] = {"", "false", "/bin/false", "/usr/bin/false", NULL};

	return !ctl_word_list_contains(command, of_none);
}

/* Fails unless the command reaches the archive of the data whose WAL ends at that position. */
static Archive
open_archive(const CtlLocal *local, const char *command, uint32 timeline, uint64 end)
{
	const CtlControl control = ctl_control_read(local);
	Archive		archive = {local, command, control.segment_bytes, timeline};

	archive.history = read_own_history(&archive, timeline);
	archive.no_history = fetch(&archive, history_name(PG_INT32_MAX));
	archive.no_segment = fetch(&archive, name_on_timeline(&archive, PG_INT32_MAX, 1));
	if (archive.no_history.contents || archive.no_segment.contents)
		refuse_delivery(history_name(PG_INT32_MAX), "It delivers files that do not exist.");
	if (!has_own_past(&archive, &control, end))
		ctl_fail("the archive has none of the WAL of this data",
				 psprintf("Segment %s and earlier files were asked for.  For a missing file, restore_command has %s",
						  segment_name(&archive, end / archive.segment_bytes), describe(&archive.no_segment)),
				 ctl_hint(HINT_MOUNT_ARCHIVE));
	return archive;
}

/* Aims at the newest timeline.  One that was skipped has no history, or only a comment. */
static void
follow_newest(Archive *archive)
{
	static bool has_said = false;

	if (!has_said)
		ctl_say("looking for the end of the archive");
	has_said = true;
	for (uint32 last = archive->timeline, next = last + 1; next - last <= SKIPPED_TIMELINES + 1; next++)
	{
		const char *history = find_history(archive, next);
		const char *text = history;
		HistoryLine line;

		if (!history)
			continue;
		last = next;
		if (history_next_line(&text, &line))
		{
			archive->timeline = next;
			archive->history = history;
		}
	}
}

/* Returns where the way through the archive leaves WAL that ends at "end" on that timeline; at most "end". */
static uint64
find_fork(const Archive *archive, uint32 timeline, uint64 end)
{
	uint64		fork = end;
	HistoryLine line;

	for (const char *text = archive->history; text && archive->timeline != timeline && history_next_line(&text, &line);)
	{
		if (line.timeline < timeline)
			fork = Min(line.end, end - 1);
		else if (line.timeline == timeline)
			fork = Min(line.end, end);
	}
	return fork;
}

/*
 * Returns some segment of the archive from "first" on, or 0 if none is in sight.  Each question may take a second, so
 * of the many small segments in a gigabyte, only some are asked for.
 */
static uint64
find_any_segment(const Archive *archive, uint64 first)
{
	uint64		farthest = Max(GAP_BYTES / archive->segment_bytes, NEAR_SEGMENTS);
	HistoryLine line;

	for (uint64 ahead = 0; ahead <= farthest; ahead += ahead < NEAR_SEGMENTS ? 1 : farthest / NEAR_SEGMENTS)
	{
		if (has_segment(archive, first + ahead))
			return first + ahead;
	}

	/* The history tells where later timelines begin, however far that is. */
	for (const char *text = archive->history; text && history_next_line(&text, &line);)
	{
		uint64		segment = line.end / archive->segment_bytes;

		if (segment >= first && has_segment(archive, segment))
			return segment;
	}
	return 0;
}

/* Returns the last segment in sight, or 0 if there is none from "first" on.  Most of those before it are leaped. */
static uint64
find_last_segment(const Archive *archive, uint64 first)
{
	uint64		last = 0;

	for (uint64 found = find_any_segment(archive, first); found != 0; found = find_any_segment(archive, last + 1))
	{
		last = found;
		for (uint64 step = 1; step > 0;)
		{
			if (has_segment(archive, last + step))
			{
				last += step;
				step *= 2;
			}
			else
				step /= 2;
		}
	}
	return last;
}

/*
 * An archived segment is complete, so the one in which the WAL ends has more.  If "has_more" is true already, no
 * later segment is asked for.
 */
static bool
compare_archive(const CtlSetup *setup, uint32 timeline, uint64 end, bool has_more)
{
	const char *command = ctl_restore_command_find(setup);
	Archive		archive;
	HistoryLine line;
	uint64		fork;

	if (!names_archive(command))
		return false;
	archive = open_archive(setup->local, command, timeline, end);
	has_more = has_more || has_segment(&archive, end / archive.segment_bytes);
	follow_newest(&archive);
	fork = find_fork(&archive, timeline, end);

	/* Several timelines may begin in one segment. */
	for (const char *text = archive.history; text && !has_more && history_next_line(&text, &line);)
	{
		if (line.timeline > timeline)
			has_more = find_file(&archive, name_on_timeline(&archive, line.timeline, fork / archive.segment_bytes));
	}
	has_more = has_more || find_any_segment(&archive, fork / archive.segment_bytes) != 0;
	if (has_more && fork < end)
		ctl_fail(psprintf("the archive goes on with timeline %u, which this data cannot follow", archive.timeline),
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

void
ctl_restore_command_check_unused(const CtlSetup *setup)
{
	const Archive archive = {setup->local, ctl_restore_command_find(setup)};

	if (!names_archive(archive.command))
		return;
	for (char **name = ctl_directory_list(ctl_local_data_file(setup->local, XLOGDIR "/archive_status")); *name; name++)
	{
		uint32		timeline = (uint32) strtoul(*name, NULL, 16);
		const char *own = pg_str_endswith(*name, ".history.ready") ? read_own_history(&archive, timeline) : NULL;
		const char *rest = own;
		const char *archived;
		HistoryLine line;

		/* The many files of skipped timelines have no line. */
		if (!own || !history_next_line(&rest, &line))
			continue;
		archived = fetch(&archive, history_name(timeline)).contents;
		if (archived && strcmp(archived, own) != 0)
			ctl_fail(psprintf("the archive has got another timeline %u since this cluster was recovered", timeline),
					 "A restore could not tell the WAL of the two clusters apart.", ctl_hint(HINT_RECOVER_AGAIN));
	}
}

/* The data whose recovery has to reach a segment, and that segment's name. */
static const CtlLocal *guarded;
static const char *last_name;

/* This is an exit handler, since the end of the server can be noticed at any step. */
static void
explain_gap(void)
{
	CtlControl	control;
	WalEnding	ending;

	if (unlink(ctl_local_data_file(guarded, GAP_FILE)) != 0)
		return;
	control = ctl_control_read(guarded);
	ending = ctl_forked_wal_ending(guarded, &control);
	pg_log_error("the recovery has stopped at a gap in the archive");
	pg_log_error_detail("The WAL after %X/%X on timeline %u is missing or damaged, but the archive goes on to "
						"segment %s.", LSN_FORMAT_ARGS(ending.end), ending.timeline, last_name);
	pg_log_error_hint("%s", ctl_hint_with(HINT_CLOSE_GAP, psprintf("%X/%X", LSN_FORMAT_ARGS(ending.last_record))));
}

/*
 * Returns a command that keeps a recovery from ending before it has got that segment.  PostgreSQL asks for the history
 * of the next timeline when replay is over, but before it begins its own, and stops at a status above 125.  The ID of
 * its process tells this recovery's file from that of an earlier one.
 */
static const char *
demand_segment(const Archive *archive, uint64 segment)
{
	PQExpBuffer quoted = createPQExpBuffer();

	guarded = archive->local;
	last_name = segment_name(archive, segment);
	(void) unlink(ctl_local_data_file(guarded, GAP_FILE));
	atexit(explain_gap);
	(void) appendShellStringNoError(quoted, archive->command);
	return psprintf("if [ %%f = %s ]; then "
					"grep -qsx $PPID " REACHED_FILE " && rm " REACHED_FILE " || { touch " GAP_FILE "; exit 255; }; fi; "
					"/bin/sh -c %s || exit; [ %%f != %s ] || echo $PPID >" REACHED_FILE,
					history_name(archive->timeline + 1), quoted->data, last_name);
}

const char *
ctl_restore_command_prepare(const CtlLocal *local, const char *command, ReplayAim *aim)
{
	CtlControl	control;
	WalEnding	ending;
	Archive		archive;
	uint64		first;
	uint64		last;

	if (!names_archive(command))
		return command;
	control = ctl_control_read(local);
	ending = ctl_forked_wal_ending(local, &control);
	archive = open_archive(local, command, ending.timeline, ending.end);
	if (strcmp(aim->timeline, "latest") == 0)
	{
		follow_newest(&archive);

		/* PostgreSQL refuses a number whose history it cannot find. */
		aim->timeline = archive.history ? psprintf("%u", archive.timeline) : "current";
	}
	else
	{
		archive.timeline = strcmp(aim->timeline, "current") == 0 ?
			Max(control.checkpoint_timeline, control.min_recovery_timeline) : (uint32) strtoul(aim->timeline, NULL, 0);
		archive.history = find_history(&archive, archive.timeline);
	}

	/* PostgreSQL itself fails if the WAL ends before a target. */
	if (aim->has_target)
		return command;
	first = Max(control.checkpoint, find_fork(&archive, ending.timeline, ending.end)) / archive.segment_bytes;
	last = find_last_segment(&archive, first);
	return last != 0 ? demand_segment(&archive, last) : command;
}
