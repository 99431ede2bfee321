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
#include "clock.h"
#include "failover/archive_files.h"
#include "failover/archive_restore.h"
#include "failover/worker/archive_retry.h"
#include "pgstat.h"
#include "postmaster/pgarch.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

/* Where restore_command puts what it finds. */
#define FOUND_FILE			XLOGDIR "/pg_leader.found"
#define RESTORE_TIMEOUT_NS	(60 * CLOCK_NS_PER_S)

/* So often the archive has to accept a segment after it has refused the file. */
#define ROUNDS				3

/* While nothing else is archived, the pause between attempts doubles. */
#define FIRST_PAUSE_NS		(5 * CLOCK_NS_PER_S)
#define LONGEST_PAUSE_NS	(60 * CLOCK_NS_PER_S)

/* The archiver's three attempts take two seconds. */
#define STUCK_NS			(5 * CLOCK_NS_PER_S)

#define TIMELINE_DIGITS		8

/* Timeline 1 has no history file. */
#define FIRST_HISTORY		2

/* A file that the archiver has failed on. */
typedef struct Refused
{
	struct Refused *next;
	char		name[MAXFNAMELEN];
	bool		is_own;			/* this timeline's history: nothing may pass */
	bool		is_waiting;		/* for its next attempt */
	bool		is_to_compare;	/* with the archive's */
	bool		is_different;	/* from the archive's */
	int			rounds;
	uint64		pause_ns;
	uint64		retry_at_ns;
} Refused;

static Refused *refused_files = NULL;

/* Any other file of this timeline that has failed, and when first; empty: none. */
static char stuck[MAXFNAMELEN];
static uint64 stuck_since_ns;

/* The history files up to this one are known to be archived. */
static TimeLineID archived_history;

/* One of these, offered again to see what the archive does; empty: none was. */
static char duplicate[MAXFNAMELEN];
static bool refuses_duplicates;

/* The file that restore_command is asked for; empty: none. */
static char compared[MAXFNAMELEN];
static RestoreCall call;
static uint64 call_deadline_ns;

static Refused *
find(const char *name)
{
	Refused    *file = refused_files;

	while (file != NULL && strcmp(file->name, name) != 0)
		file = file->next;
	return file;
}

static TimeLineID
timeline_of(const char *name)
{
	char		digits[TIMELINE_DIGITS + 1];

	strlcpy(digits, name, sizeof(digits));
	return (TimeLineID) strtoul(digits, NULL, 16);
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
 * Without restore_command
 * ----------
 */

/*
 * Is this a history file in whose place the archive may have another server's?  Once
 * that was removed, a restore would end there.
 */
static bool
may_clash(const Refused *file)
{
	return IsTLHistoryFileName(file->name) && timeline_of(file->name) > archived_history;
}

/* A refusal means a different file if the archive accepts one that it has. */
static void
offer_duplicate(void)
{
	if (duplicate[0] != '\0' || archived_history < FIRST_HISTORY)
		return;
	TLHistoryFileName(duplicate, archived_history);
	XLogArchiveCleanup(duplicate);
	notify(duplicate);
}

static bool
accepts_duplicates(void)
{
	return duplicate[0] != '\0' && !refuses_duplicates && !XLogArchiveIsBusy(duplicate);
}

static bool
may_assume_archived(const Refused *file)
{
	if (file->rounds < ROUNDS || file->is_own || file->is_different)
		return false;
	if (!may_clash(file) || refuses_duplicates)
		return true;

	/* There is no duplicate to offer.  A real file is most likely our own. */
	return archived_history < FIRST_HISTORY && !archive_files_is_comment(file->name);
}

static void
assume_archived(Refused *file)
{
	if (strcmp(file->name, duplicate) == 0)
		refuses_duplicates = true;
	else
		ereport(WARNING,
				(errmsg("assuming that the archive already has file \"%s\"", file->name),
				 errdetail("A former primary may have archived it, and the archive keeps refusing it while it accepts other files."),
				 errhint("Set restore_command to have such files compared.")));
	mark_done(file);
}

/* ----------
 * What the archiver does
 * ----------
 */

static void
note_failure(const char *name, TimeLineID timeline)
{
	Refused    *file = find(name);
	bool		is_own = timeline_of(name) >= timeline;
	char		path[MAXPGPATH];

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
		file->pause_ns = FIRST_PAUSE_NS;
		file->next = refused_files;
		refused_files = file;
	}
	file->is_own = is_own;
	file->is_waiting = true;
	file->is_to_compare = true;
	file->retry_at_ns = clock_now_ns() + file->pause_ns;
	if (is_own)
		return;
	StatusFilePath(path, name, ".ready");
	(void) unlink(path);
	PgArchWakeup();
}

/* "accepted" is the file that was archived last, if that is news; else NULL. */
static void
retry(Refused *file, const char *accepted)
{
	bool		is_due = clock_now_ns() >= file->retry_at_ns;

	/* The archiver goes on for two more attempts after a file is deferred. */
	if (accepted != NULL && strcmp(accepted, file->name) == 0)
	{
		mark_done(file);
		return;
	}

	/* Each failure costs the archiver two seconds, so the rounds are limited. */
	if (accepted != NULL && file->rounds < ROUNDS)
	{
		is_due = true;

		/* A full archive may still have room for small files. */
		if (IsXLogFileName(accepted))
			file->rounds++;
	}
	if (!archive_restore_is_configured())
	{
		/* Not in an outage.  A comment is offered only after a success. */
		if (may_clash(file) && !file->is_own &&
			(file->rounds > 0 || archive_files_is_comment(file->name)))
			offer_duplicate();
		if (may_assume_archived(file))
		{
			assume_archived(file);
			return;
		}
	}
	if (!is_due)
		return;
	file->pause_ns = Min(2 * file->pause_ns, LONGEST_PAUSE_NS);
	file->retry_at_ns = clock_now_ns() + file->pause_ns;

	/* The archiver is spared the attempt while the other file is there. */
	if (file->is_different && archive_restore_is_configured())
		file->is_to_compare = true;
	else
		try_again(file);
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
	}
	if (duplicate[0] != '\0' && !XLogArchiveIsBusy(duplicate))
	{
		duplicate[0] = '\0';
		refuses_duplicates = false;
	}
}

static void
watch_archiver(TimeLineID timeline)
{
	static PgStat_ArchiverStats seen;
	PgStat_ArchiverStats now;
	const char *accepted = NULL;
	const char *failed = "";

	pgstat_clear_snapshot();
	now = *pgstat_fetch_stat_archiver();

	/* A reset of the statistics empties the names. */
	if (now.archived_count != seen.archived_count && now.last_archived_wal[0] != '\0')
		accepted = now.last_archived_wal;
	if (now.failed_count != seen.failed_count && XLogArchiveIsReady(now.last_failed_wal))
		failed = now.last_failed_wal;
	seen = now;

	/* A success counts only for files that had failed by the previous look. */
	for (Refused *file = refused_files; file != NULL; file = file->next)
	{
		if (file->is_waiting)
			retry(file, accepted);
	}
	if (failed[0] != '\0')
		note_failure(failed, timeline);
}

/* ----------
 * What the archive has
 * ----------
 */

static void
compare(Refused *file)
{
	bool		is_equal = archive_restore_matches(FOUND_FILE, psprintf(XLOGDIR "/%s", file->name), -1);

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
		}
	}
}

static const char *
describe(const Refused *file)
{
	if (file->is_different && IsTLHistoryFileName(file->name))
		return psprintf("The archive has another server's file \"%s\": move that server's files whose names begin with %08X out of the archive.",
						file->name, timeline_of(file->name));
	if (file->is_different)
		return psprintf("The archive has a different file \"%s\": move it out of the archive.",
						file->name);
	if (file->is_own)
		return psprintf("The archive refuses file \"%s\", and WAL waits behind it: if it has another server's file of that name, move the files whose names begin with %08X out of the archive.",
						file->name, timeline_of(file->name));
	if (archive_restore_is_configured())
		return file->rounds < ROUNDS ? NULL :
			psprintf("The archive refuses file \"%s\", and restore_command does not find it: the server log says why.",
					 file->name);
	if (may_clash(file) && (accepts_duplicates() || (duplicate[0] == '\0' && file->rounds == ROUNDS)))
		return psprintf("The archive refuses file \"%s\": if it has another server's file of that name, move the files whose names begin with %08X out of the archive.",
						file->name, timeline_of(file->name));
	return NULL;
}

const char *
archive_retry_step(TimeLineID timeline, TimeLineID history_files)
{
	const char *problem = "";

	archived_history = history_files;
	notice_reload();
	forget_archived();
	watch_archiver(timeline);
	ask_archive();
	forget_archived();

	/* Some archives overwrite a history file, so a clash first shows here. */
	if (stuck[0] != '\0' && clock_now_ns() - stuck_since_ns >= STUCK_NS)
		return psprintf("The archive refuses file \"%s\", and WAL waits behind it: either the archive is down, or a restored copy has archived on this timeline; then move that copy's files whose names begin with %08X out of the archive.",
						stuck, timeline_of(stuck));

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
