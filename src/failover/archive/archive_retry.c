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
#include "failover/archive/archive_retry.h"
#include "failover/fetch/archive_restore.h"
#include "failover/wal/wal_files.h"
#include "internals/archiver.h"
#include "port/clock.h"
#include "postmaster/pgarch.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

/* Where restore_command puts what it finds. */
#define FOUND_FILE			XLOGDIR "/pg_leader.found"
#define RESTORE_TIMEOUT_NS	(60 * CLOCK_NS_PER_S)

/* The pause between the attempts at one file doubles. */
#define FIRST_PAUSE_NS		(5 * CLOCK_NS_PER_S)
#define LONGEST_PAUSE_NS	(60 * CLOCK_NS_PER_S)

/*
 * The archiver's three attempts take two seconds, in which later files wait.  So deferred
 * files take turns, however many they are.
 */
#define STUCK_NS			(5 * CLOCK_NS_PER_S)
#define TURN_NS				(10 * CLOCK_NS_PER_S)

/* A file that the archiver has failed on. */
typedef struct Refused
{
	struct Refused *next;
	char		name[MAXFNAMELEN];
	bool		is_own;			/* this timeline's history: nothing may pass */
	bool		is_waiting;		/* for its next attempt */
	bool		is_to_compare;	/* with the archive's */
	bool		is_different;	/* from the archive's */
	bool		is_missing;		/* restore_command has not found it */
	bool		was_passed;		/* another file was accepted since */
	uint64		since_ns;
	uint64		pause_ns;
	uint64		retry_at_ns;
} Refused;

static Refused *refused_files = NULL;
static uint64 next_turn_ns = 0;

/* Any other file of this timeline that has failed, and when first; empty: none. */
static char stuck[MAXFNAMELEN];
static uint64 stuck_since_ns;

/* The file that restore_command is asked for; empty: none. */
static char compared[MAXFNAMELEN];
static Job	call;
static uint64 call_deadline_ns;

static Refused *
find(const char *name)
{
	Refused    *file = refused_files;

	while (file != NULL && strcmp(file->name, name) != 0)
		file = file->next;
	return file;
}

/* The archiver would first finish the files that it has listed before. */
static void
notify(const char *name)
{
	XLogArchiveNotify(name);
	PgArchForceDirScan();
}

static void
mark_done(Refused *file)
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

/* Not only the file that has just failed: a checkpoint hands all of them to the archiver. */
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

static void
note_failure(const char *name, TimeLineID timeline)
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

static void
retry(Refused *file)
{
	file->pause_ns = Min(2 * file->pause_ns, LONGEST_PAUSE_NS);
	file->retry_at_ns = clock_now_ns() + file->pause_ns;

	/* The archiver is spared the attempt while the other file is there. */
	if (file->is_different && archive_restore_is_configured())
		file->is_to_compare = true;
	else
		try_again(file);
}

/* An outage may be over, so each file gets one attempt out of turn. */
static void
note_success(const char *name)
{
	for (Refused *file = refused_files; file != NULL; file = file->next)
	{
		if (!file->is_waiting)
			continue;

		/*
		 * The archiver goes on for two more attempts after a file is
		 * deferred.
		 */
		if (strcmp(name, file->name) == 0)
			mark_done(file);
		else if (!file->was_passed)
			retry(file);
		file->was_passed = true;
	}
}

static void
give_turn(void)
{
	Refused    *first = NULL;

	for (Refused *file = refused_files; file != NULL; file = file->next)
	{
		if (file->is_waiting && (first == NULL || file->retry_at_ns <= first->retry_at_ns))
			first = file;
	}
	if (first == NULL || clock_now_ns() < Max(first->retry_at_ns, next_turn_ns))
		return;
	next_turn_ns = clock_now_ns() + TURN_NS;
	retry(first);
}

/* The operator may have removed a file, or changed the commands. */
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
	next_turn_ns = 0;
}

static void
watch_archiver(TimeLineID timeline)
{
	static ArchiverCounts seen;
	ArchiverCounts now = archiver_read_counts();
	const char *accepted = NULL;
	const char *failed = "";

	/* A reset of the statistics empties the names. */
	if (now.archived != seen.archived && now.last_archived[0] != '\0')
		accepted = now.last_archived;
	if (now.failed != seen.failed && XLogArchiveIsReady(now.last_failed))
		failed = now.last_failed;
	seen = now;

	/* A success counts only for files that had failed by the previous look. */
	if (accepted != NULL)
		note_success(accepted);
	if (failed[0] != '\0')
		note_failure(failed, timeline);
	give_turn();
}

/* ----------
 * What the archive has
 * ----------
 */

static void
compare(Refused *file)
{
	bool		is_equal = wal_files_match(FOUND_FILE, psprintf(XLOGDIR "/%s", file->name), -1);

	/* Recovery needs no ".partial". */
	if (is_equal || IsPartialXLogFileName(file->name))
	{
		ereport(LOG,
				(errmsg("the archive already has file \"%s\"", file->name)));
		mark_done(file);
	}
	else if (!file->is_different)
	{
		ereport(WARNING,
				(errmsg("the archive has a different file \"%s\"", file->name),
				 errhint("Move that file out of the archive. If another server has archived it, move all of that server's files.")));
		file->is_different = true;
	}
}

static void
ask_archive(void)
{
	if (compared[0] != '\0')
	{
		RestoreResult result = archive_restore_poll(&call);
		Refused    *file = find(compared);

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
		(void) unlink(FOUND_FILE);
		compared[0] = '\0';
	}
	for (Refused *file = refused_files; file != NULL; file = file->next)
	{
		if (!file->is_to_compare || !archive_restore_is_configured())
			continue;
		file->is_to_compare = false;
		if (archive_restore_begin(&call, file->name, FOUND_FILE))
			strlcpy(compared, file->name, sizeof(compared));
		call_deadline_ns = clock_now_ns() + RESTORE_TIMEOUT_NS;
		return;
	}
}

/* ----------
 * The list
 * ----------
 */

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
			next_turn_ns = 0;
		}
	}
}

/*
 * Most refusals come from an archive that is down or not set up.  So only a comparison
 * can be the reason for the advice to move files out of it.
 */
#define WAL_WAITS			"The archive refuses file \"%s\", and WAL waits behind it: the server log has the error"
#define ASK_FOR_COMPARISON	"; set restore_command, which shows whether the archive has that file already"

static const char *
describe(const Refused *file)
{
	if (file->is_different && IsTLHistoryFileName(file->name))
		return psprintf("The archive has another server's file \"%s\": move that server's files whose names begin with %08X out of the archive.",
						file->name, wal_files_timeline_of(file->name));
	if (file->is_different)
		return psprintf("The archive has a different file \"%s\": move it out of the archive.",
						file->name);
	if (file->is_own)
		return psprintf(WAL_WAITS "%s.", file->name, archive_restore_is_configured() ? "" : ASK_FOR_COMPARISON);
	if (clock_now_ns() - file->since_ns < STUCK_NS)
		return NULL;
	if (archive_restore_is_configured())
		return !file->is_missing ? NULL :
			psprintf("The archive refuses file \"%s\", and restore_command does not find it: the server log says why.",
					 file->name);
	if (IsTLHistoryFileName(file->name))
		return psprintf("The archive refuses file \"%s\": the server log has the error" ASK_FOR_COMPARISON ".", file->name);
	return psprintf("The archive refuses file \"%s\", and all nodes keep WAL for it: see whether the archive is full or down, or set restore_command, which shows whether it has that file already.",
					file->name);
}

const char *
archive_retry_step(TimeLineID timeline)
{
	const char *problem = "";

	notice_reload();
	forget_archived();
	watch_archiver(timeline);
	ask_archive();
	forget_archived();

	/* Some archives overwrite a history file, so a clash first shows here. */
	if (stuck[0] != '\0' && clock_now_ns() - stuck_since_ns >= STUCK_NS)
		return psprintf(WAL_WAITS ".", stuck);

	/* The file that has failed first is the last of the list. */
	for (const Refused *file = refused_files; file != NULL; file = file->next)
	{
		const char *sentence = describe(file);

		if (sentence != NULL)
			problem = sentence;
	}
	return problem;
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
