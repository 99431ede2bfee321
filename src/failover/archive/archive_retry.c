/*-------------------------------------------------------------------------
 *
 * archive_retry.c
 *		Keeps a file that the archive may have already from holding up the archiver.
 *
 * Runs in the failover worker, and watches the archiver's statistics, so it works
 * alike for archive_command and archive_library.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "common/server_files.h"
#include "failover/archive/archive_command.h"
#include "failover/archive/archive_retry.h"
#include "failover/fetch/archive_restore.h"
#include "failover/wal/wal_files.h"
#include "internals/archiver.h"
#include "port/clock.h"
#include "postmaster/pgarch.h"
#include "process/job.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

/* Where the archive's version of a file is put, for comparison. */
#define FOUND_FILE			WAL_COMPARED_PREFIX
#define RESTORE_TIMEOUT_NS	(60 * CLOCK_NS_PER_S)

/* The pause between the attempts at one file doubles, within these bounds. */
#define FIRST_PAUSE_NS		(5 * CLOCK_NS_PER_S)
#define LONGEST_PAUSE_NS	(60 * CLOCK_NS_PER_S)

/*
 * A refusal is reported only when it has lasted for STUCK_NS.  And at most one deferred file is retried every
 * RETRY_SPACING_NS, however many there are, because the archiver's three attempts at a file take two seconds, in which
 * later files wait.
 */
#define STUCK_NS			(5 * CLOCK_NS_PER_S)
#define RETRY_SPACING_NS				(10 * CLOCK_NS_PER_S)

/* A file that the archiver has failed on. */
typedef struct Refused
{
	struct Refused *next;
	char		name[MAXFNAMELEN];

	/*
	 * It is the history file of this server's own timeline.  No later file
	 * may pass it, so it is never withdrawn from the archiver.
	 */
	bool		is_own;
	bool		is_waiting;		/* it waits for its next attempt */

	/* It is to be compared with the archive's file of that name. */
	bool		is_to_compare;
	bool		is_different;	/* the archive has a different file */
	bool		is_missing;		/* it could not be fetched from the archive */
	bool		was_passed;		/* the archive has since taken another */
	uint64		since_ns;
	uint64		pause_ns;
	uint64		retry_at_ns;
} Refused;

static Refused *refused_files = NULL;
static uint64 next_retry_ns = 0;

/*
 * The segment or backup file of this server's own timeline on which the archiver is failing, and when it
 * first did.  Such a file is not deferred.  The name is empty if there is none.
 */
static char stuck[MAXFNAMELEN];
static uint64 stuck_since_ns;

/* The file that is now being fetched from the archive for a comparison; empty if there is none. */
static char compared[MAXFNAMELEN];
static Job	call;
static uint64 call_deadline_ns;

/*
 * After many changes of the primary in a row, the archive can have a long run of the inherited history files, and the
 * archiver would take two seconds to fail on each.  So once one has been found there, the next is compared without
 * waiting for a refusal, and so on until one is not found.  "found_timeline" is that of the last one found, or 0 if
 * there is no such run, and "is_ahead" says that the present comparison is of this kind.
 */
static TimeLineID found_timeline = 0;
static bool is_ahead = false;

/* Returns the entry of a refused file, or NULL if the file is not in the list. */
static Refused *
find(const char *name)
{
	Refused    *file = refused_files;

	while (file != NULL && strcmp(file->name, name) != 0)
		file = file->next;
	return file;
}

/*
 * Hands a file to the archiver, and makes it scan the directory again.  Otherwise it would first finish the
 * files that it has listed before.
 */
static void
notify(const char *name)
{
	XLogArchiveNotify(name);
	PgArchForceDirScan();
}

/*
 * Marks a file that the archiver has failed on as archived, and wakes the archiver, so that it goes on with
 * later files.
 */
static void
declare_done(Refused *file)
{
	file->is_waiting = false;
	file->is_to_compare = false;
	XLogArchiveForceDone(file->name);
	PgArchWakeup();
}

static void
try_again(Refused *file)
{
	file->is_waiting = false;
	notify(file->name);
}

/* ----------
 * What the archiver does
 * ----------
 */

/*
 * Takes all files that the archive has refused, and that wait for a later attempt, away from the archiver, by
 * removing their ".ready" files.  Only the history file of this server's own timeline stays.  Withdrawing only
 * the file that has just failed is not enough, because a checkpoint hands all of them to the archiver again.
 */
static void
withdraw_waiting(void)
{
	for (const Refused *file = refused_files; file != NULL; file = file->next)
	{
		char		path[MAXPGPATH];

		StatusFilePath(path, file->name, ".ready");
		if (file->is_waiting && !file->is_own)
			(void) unlink(path);
	}
	PgArchWakeup();
}

/*
 * Records that the archiver has failed on a file.  A file of an earlier timeline is withdrawn from the archiver
 * until a later attempt.  One of this server's own "timeline" stays with the archiver, and is only remembered,
 * for the node's status note or for a comparison with the archive's version.
 */
static void
observe_failure(const char *name, TimeLineID timeline)
{
	Refused    *file = find(name);
	bool		is_own = wal_files_timeline_of(name) >= timeline;

	if (!XLogArchiveIsReady(name))
		return;
	if (is_own && !IsTLHistoryFileName(name))
	{
		if (strcmp(stuck, name) != 0)
			stuck_since_ns = clock_now_ns();
		strlcpy(stuck, name, sizeof(stuck));
		return;
	}
	if (file == NULL)
	{
		file = MemoryContextAllocZero(TopMemoryContext, sizeof(*file));
		strlcpy(file->name, name, sizeof(file->name));
		file->since_ns = clock_now_ns();
		file->pause_ns = FIRST_PAUSE_NS;
		file->next = refused_files;
		refused_files = file;
	}
	file->is_own = is_own;
	file->is_waiting = true;
	file->is_to_compare = true;
	file->retry_at_ns = clock_now_ns() + file->pause_ns;
	if (!is_own)
		withdraw_waiting();
}

/*
 * Makes the next attempt at archiving a file that the archive has refused, and doubles the pause before the one
 * after it.
 */
static void
retry(Refused *file)
{
	file->pause_ns = Min(2 * file->pause_ns, LONGEST_PAUSE_NS);
	file->retry_at_ns = clock_now_ns() + file->pause_ns;

	/*
	 * If the archive is known to have a different file, only compare again.
	 * The archiver's attempt would fail as long as that file is there.
	 */
	if (file->is_different && archive_command_for_comparison() != NULL)
		file->is_to_compare = true;
	else
		try_again(file);
}

/*
 * Reacts to the archiver's success with the file "name".  An outage of the archive may be over, so each file
 * that waits after a failure is retried at once, but only the first time that another file is archived ahead of
 * it.
 */
static void
observe_success(const char *name)
{
	for (Refused *file = refused_files; file != NULL; file = file->next)
	{
		if (!file->is_waiting)
			continue;

		/*
		 * The accepted file may be one of those that wait, because the
		 * archiver makes two more attempts after a file has been withdrawn
		 * from it.
		 */
		if (strcmp(name, file->name) == 0)
			declare_done(file);
		else if (!file->was_passed)
			retry(file);
		file->was_passed = true;
	}
}

/*
 * Of the files that the archive has refused, retries the one whose attempt is the most overdue, but at most one
 * file every RETRY_SPACING_NS.
 */
static void
retry_one(void)
{
	Refused    *first = NULL;

	for (Refused *file = refused_files; file != NULL; file = file->next)
	{
		if (file->is_waiting && (first == NULL || file->retry_at_ns <= first->retry_at_ns))
			first = file;
	}
	if (first == NULL || clock_now_ns() < Max(first->retry_at_ns, next_retry_ns))
		return;
	next_retry_ns = clock_now_ns() + RETRY_SPACING_NS;
	retry(first);
}

/*
 * After a reload, makes all files that the archive has refused due for another attempt, and for another
 * comparison with the archive's version.  The operator may have removed a file from the archive, or changed the
 * commands.
 */
static void
notice_reload(void)
{
	static TimestampTz seen = 0;

	if (PgReloadTime == seen)
		return;
	seen = PgReloadTime;
	for (Refused *file = refused_files; file != NULL; file = file->next)
	{
		file->retry_at_ns = 0;
		file->pause_ns = FIRST_PAUSE_NS;
		file->is_to_compare = true;
	}
	next_retry_ns = 0;
}

/*
 * Reacts to the successes and failures that the archiver's statistics show since the last call, and retries a
 * refused file if one is due.
 */
static void
watch_archiver(TimeLineID timeline)
{
	static ArchiverCounts seen;
	ArchiverCounts now = archiver_read_counts();
	const char *accepted = NULL;
	const char *failed = "";

	/*
	 * The name is empty if the count has changed only because the statistics
	 * were reset.
	 */
	if (now.archived != seen.archived && now.last_archived[0] != '\0')
		accepted = now.last_archived;
	if (now.failed != seen.failed && XLogArchiveIsReady(now.last_failed))
		failed = now.last_failed;
	seen = now;

	/*
	 * Handle the success before the failure.  Their order is not known, so
	 * the success must count only for files that had already failed at the
	 * previous call.
	 */
	if (accepted != NULL)
		observe_success(accepted);
	if (failed[0] != '\0')
		observe_failure(failed, timeline);
	retry_one();
}

/* ----------
 * What the archive has
 * ----------
 */

/* Logs that a file need not be archived.  If it is a history file, the archive may have the next ones too. */
static void
observe_duplicate(const char *name)
{
	ereport(LOG,
			(errmsg("the archive already has file \"%s\"", name)));
	if (IsTLHistoryFileName(name))
		found_timeline = wal_files_timeline_of(name);
}

/*
 * Compares a refused file with the archive's version, which has been fetched to FOUND_FILE.  Marks the file
 * as archived if they are equal, and otherwise warns, once.
 */
static void
compare(Refused *file)
{
	bool		is_equal = wal_files_match(FOUND_FILE, psprintf(XLOGDIR "/%s", file->name), -1);

	/*
	 * A ".partial" file counts as archived even if it differs, because
	 * recovery never needs one.
	 */
	if (is_equal || IsPartialXLogFileName(file->name))
	{
		observe_duplicate(file->name);
		declare_done(file);
	}
	else if (!file->is_different)
	{
		ereport(WARNING,
				(errmsg("the archive has a different file \"%s\"", file->name),
				 errhint("Move that file out of the archive. If another server has archived it, "
						 "move all of that server's files.")));
		file->is_different = true;
	}
}

/* Starts the command that fetches a file from the archive to FOUND_FILE.  Returns whether it runs. */
static bool
begin_fetch(const char *command, const char *name)
{
	(void) unlink(FOUND_FILE);
	if (!archive_restore_begin_other(&call, command, name, FOUND_FILE))
		return false;
	strlcpy(compared, name, sizeof(compared));
	call_deadline_ns = clock_now_ns() + RESTORE_TIMEOUT_NS;
	return true;
}

/*
 * Starts to fetch the next inherited history file that waits for the archiver, if the archive had the last one.  A
 * file that has only a comment is included even before it is handed to the archiver (archive_inherit.h).
 */
static void
fetch_ahead(TimeLineID timeline)
{
	TimeLineID	next = found_timeline;
	const char *command;

	found_timeline = 0;
	if (next == 0 || (command = archive_command_for_comparison()) == NULL)
		return;
	while (++next < timeline)
	{
		char		name[MAXFNAMELEN];

		TLHistoryFileName(name, next);
		if (XLogArchiveIsReady(name) || (XLogArchiveIsBusy(name) && wal_files_is_comment(name)))
		{
			is_ahead = begin_fetch(command, name);
			return;
		}
	}
}

/*
 * Marks the file of fetch_ahead() as archived if the archive has an equal one.  Any other is left to the archiver.
 * Comments are archived last, so one that is missing does not end the run.
 */
static void
compare_ahead(RestoreResult result)
{
	is_ahead = false;
	if (result == RESTORE_FOUND && wal_files_match(FOUND_FILE, psprintf(XLOGDIR "/%s", compared), -1))
	{
		observe_duplicate(compared);
		XLogArchiveForceDone(compared);
		PgArchWakeup();
	}
	else if (result == RESTORE_FAILED && wal_files_is_comment(compared))
		found_timeline = wal_files_timeline_of(compared);
}

/*
 * Collects the result of the command that fetches from the archive, if any, and starts the next one for a file
 * that is to be compared with the archive's version.  Refused files come first.  Does not wait.
 */
static void
ask_archive(TimeLineID timeline)
{
	if (compared[0] != '\0')
	{
		RestoreResult result = archive_restore_poll(&call);
		Refused    *file = is_ahead ? NULL : find(compared);

		if (result == RESTORE_RUNNING && clock_now_ns() < call_deadline_ns)
			return;
		if (result == RESTORE_RUNNING)
			archive_restore_cancel(&call);
		else if (result == RESTORE_FOUND && file != NULL)
			compare(file);
		else if (file != NULL && file->is_different)
			try_again(file);
		if (file != NULL && result != RESTORE_FOUND)
		{
			file->is_missing = true;
			file->is_different &= result == RESTORE_RUNNING;
		}
		if (is_ahead)
			compare_ahead(result);
		(void) unlink(FOUND_FILE);
		compared[0] = '\0';
	}
	for (Refused *file = refused_files; file != NULL; file = file->next)
	{
		const char *command;

		if (!file->is_to_compare)
			continue;
		if ((command = archive_command_for_refused(file->name, psprintf(XLOGDIR "/%s", file->name))) == NULL)
			break;
		file->is_to_compare = false;
		(void) begin_fetch(command, file->name);
		return;
	}
	fetch_ahead(timeline);
}

/* ----------
 * The list of refused files
 * ----------
 */

/* Forgets the files that the archiver had failed on, but that have been archived or removed since. */
static void
forget_archived(void)
{
	Refused   **link = &refused_files;

	if (stuck[0] != '\0' && !XLogArchiveIsReady(stuck))
		stuck[0] = '\0';
	while (*link != NULL)
	{
		Refused    *file = *link;

		if (XLogArchiveIsBusy(file->name))
			link = &file->next;
		else
		{
			*link = file->next;
			pfree(file);
			next_retry_ns = 0;
		}
	}
}

/*
 * Parts of the sentences about refused files.  They do not advise moving files out of the archive, because
 * most refusals come from an archive that is down or not set up.  That advice is given only after a
 * comparison has shown a different file.
 */
#define WAL_WAITS			"The archive refuses file \"%s\", and WAL waits behind it: the server log has the error"
#define ASK_FOR_COMPARISON	"; set restore_command, which shows whether the archive has that file already"

/*
 * Returns a sentence for the node's status note about a file that the archive has refused, or NULL if there is
 * nothing to report yet.  "can_compare" says that there is a command to fetch the archive's version.
 */
static const char *
describe(const Refused *file, bool can_compare)
{
	if (file->is_different && IsTLHistoryFileName(file->name))
		return psprintf("The archive has another server's file \"%s\": "
						"move that server's files whose names begin with %08X out of the archive.",
						file->name, wal_files_timeline_of(file->name));
	if (file->is_different)
		return psprintf("The archive has a different file \"%s\": move it out of the archive.",
						file->name);
	if (file->is_own)
		return psprintf(WAL_WAITS "%s.", file->name, can_compare ? "" : ASK_FOR_COMPARISON);
	if (clock_now_ns() - file->since_ns < STUCK_NS)
		return NULL;
	if (can_compare && !file->is_missing)
		return NULL;
	if (can_compare)
		return psprintf("The archive refuses file \"%s\", and %s: the server log says why.", file->name,
						archive_restore_is_configured() ? "restore_command does not find it" :
						"has no readable file of that name");
	if (IsTLHistoryFileName(file->name))
		return psprintf("The archive refuses file \"%s\": the server log has the error" ASK_FOR_COMPARISON ".",
						file->name);
	return psprintf("The archive refuses file \"%s\", and all nodes keep WAL for it: see whether the archive is "
					"full or down, or set restore_command, which shows whether it has that file already.",
					file->name);
}

const char *
archive_retry_step(TimeLineID timeline)
{
	const char *problem = "";
	bool		can_compare;

	notice_reload();
	forget_archived();
	watch_archiver(timeline);
	ask_archive(timeline);
	forget_archived();

	/*
	 * A failure on a file of this timeline is reported first.  Some archives
	 * overwrite a history file, so a clash with another server's timeline may
	 * show only on such a file.
	 */
	if (stuck[0] != '\0' && clock_now_ns() - stuck_since_ns >= STUCK_NS)
		return psprintf(WAL_WAITS ".", stuck);

	/*
	 * Otherwise report the file that has failed first, which is the last one
	 * of the list.
	 */
	can_compare = refused_files != NULL && archive_command_for_comparison() != NULL;
	for (const Refused *file = refused_files; file != NULL; file = file->next)
	{
		const char *sentence = describe(file, can_compare);

		if (sentence != NULL)
			problem = sentence;
	}
	return problem;
}

bool
archive_retry_is_in_run(void)
{
	return is_ahead || found_timeline != 0;
}

void
archive_retry_offer(const char *name)
{
	if (find(name) == NULL && !XLogArchiveIsReadyOrDone(name))
		notify(name);
}

bool
archive_retry_is_deferred(const char *name)
{
	return find(name) != NULL;
}
