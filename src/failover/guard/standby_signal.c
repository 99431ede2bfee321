/*-------------------------------------------------------------------------
 *
 * standby_signal.c
 *		Keeps a member from accepting writes if it is started without pg_leader.
 *
 * Runs in the postmaster, the failover worker, the launcher, walsenders and the sessions of
 * backup tools, and in the processes of a server that starts without recovery; standby_signal.h
 * says which does what.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "common/atomic_file.h"
#include "common/server_files.h"
#include "failover/guard/standby_signal.h"
#include "internals/log_hook.h"
#include "internals/redo_hook.h"
#include "internals/session_hook.h"
#include "internals/shmem_hook.h"
#include "internals/wal_sender.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/worker.h"
#include "replication/walsender.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "utils/fmgroids.h"

/* The temporary name of a new signal file.  Base backups and pg_rewind skip names with this prefix. */
#define NEW_FILE			SCRATCH_PREFIX ".signal"

/*
 * The target of a guard that is a link.  PostgreSQL follows the link, so the target must exist whichever
 * volumes are mounted.
 */
#define LINK_TARGET			"/dev/null"

/* A session holds a shared flock() on this directory from pg_backup_start() until pg_backup_stop() or its end. */
#define FILE_BACKUP_LOCK	"global"

#define GUARD_TEXT			GUARD_SENTINEL \
	"# This file keeps the server from accepting writes if it is started without pg_leader.\n" \
	"# It does not mean that the server is a standby.  Remove it only from a copy.\n"

#define WATCH_MS			1000
#define RECOVERY_WATCH_MS	100

/* What is found under the name of a signal file.  is_guard() and is_hidden() rely on the order. */
typedef enum SignalForm
{
	SIGNAL_MISSING,
	SIGNAL_ORDINARY,
	SIGNAL_GUARD_FILE,
	SIGNAL_GUARD_LINK,
	SIGNAL_GUARD_SOCKET
} SignalForm;

/*
 * True if this process or its parent has removed, as standby_signal_lift() asks, the signal file that keeps
 * the server from accepting writes after a start without pg_leader.
 */
static bool is_lifted = false;

/* Returns what kind of signal file is at the path.  A file that cannot be read counts as an ordinary one. */
static SignalForm
form_of(const char *path)
{
	char		start[sizeof(GUARD_SENTINEL)] = "";
	struct stat found;
	int			fd;

	if (lstat(path, &found) != 0)
		return SIGNAL_MISSING;
	if (S_ISLNK(found.st_mode))
		return SIGNAL_GUARD_LINK;
	if (S_ISSOCK(found.st_mode))
		return SIGNAL_GUARD_SOCKET;
	if ((fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)) < 0)
		return SIGNAL_ORDINARY;
	if (read(fd, start, sizeof(start) - 1) < 0)
		start[0] = '\0';
	close(fd);
	return strcmp(start, GUARD_SENTINEL) == 0 ? SIGNAL_GUARD_FILE : SIGNAL_ORDINARY;
}

static bool
is_guard(const char *path)
{
	return form_of(path) >= SIGNAL_GUARD_FILE;
}

/* Returns whether standby.signal is a guard in one of the forms that a base backup skips. */
static bool
is_hidden(void)
{
	return form_of(STANDBY_SIGNAL_FILE) >= SIGNAL_GUARD_LINK;
}

/*
 * Atomically and durably replaces the path by a symbolic link or by a socket.  Returns false, with errno set,
 * on failure.
 */
static bool
put_special(const char *path, SignalForm form)
{
	(void) unlink(NEW_FILE);
	if ((form == SIGNAL_GUARD_LINK ? symlink(LINK_TARGET, NEW_FILE) : mknod(NEW_FILE, S_IFSOCK | S_IRUSR, 0)) != 0 ||
		rename(NEW_FILE, path) != 0)
		return false;
	fsync_fname(".", true);
	return true;
}

/*
 * Atomically and durably replaces the path by a signal file of the given form.  Returns false, with errno
 * set, on failure.
 */
static bool
put(const char *path, SignalForm form)
{
	const char *text = form == SIGNAL_GUARD_FILE ? GUARD_TEXT : "";
	AtomicFile	file;

	if (form >= SIGNAL_GUARD_LINK)
		return put_special(path, form);
	return atomic_file_begin(&file, path, NEW_FILE, 0) == NULL &&
		atomic_file_finish(&file, text, strlen(text)) == NULL;
}

/*
 * Creates a guard at the path, and returns whether that worked.  A guard is a signal file that keeps the server
 * from accepting writes if it is started without pg_leader.  A link is preferred, because it needs no disk space
 * and one fsync less.  A file is the fallback, because not every file system has links.
 */
static bool
put_guard(const char *path)
{
	return put(path, SIGNAL_GUARD_LINK) || put(path, SIGNAL_GUARD_FILE);
}

static void
report_failure(int level, const char *path)
{
	ereport(level,
			(errcode_for_file_access(),
			 errmsg("could not create file \"%s\": %m", path)));
}

/*
 * Locks the data directory against the other processes that change a guard (the signal file that keeps a primary
 * from accepting writes without pg_leader), and returns the descriptor to pass to unlock_guard().  The lock is
 * released automatically if its holder dies.
 */
static int
lock_guard(void)
{
	int			fd = open(".", O_RDONLY | O_CLOEXEC);

	while (fd >= 0 && flock(fd, LOCK_EX) != 0 && errno == EINTR)
		;
	return fd;
}

static void
unlock_guard(int fd)
{
	if (fd >= 0)
		close(fd);
}

static void
remove_guard(const char *path)
{
	if (is_guard(path))
		(void) durable_unlink(path, FATAL);
}

/* ----------
 * Standby and primary
 * ----------
 */

bool
standby_signal_is_set(void)
{
	return form_of(STANDBY_SIGNAL_FILE) == SIGNAL_ORDINARY;
}

bool
standby_signal_is_guard(void)
{
	return is_guard(STANDBY_SIGNAL_FILE);
}

void
standby_signal_set(void)
{
	/*
	 * If the file exists already, sync its directory, since the program that
	 * created it may not have.
	 */
	if (standby_signal_is_set())
		fsync_fname(".", true);
	else if (!put(STANDBY_SIGNAL_FILE, SIGNAL_ORDINARY))
		report_failure(FATAL, STANDBY_SIGNAL_FILE);
	remove_guard(PROMOTION_FILE);
}

void
standby_signal_begin_promotion(void)
{
	int			lock = lock_guard();

	if (!put_guard(PROMOTION_FILE))
		report_failure(ERROR, PROMOTION_FILE);
	unlock_guard(lock);
}

/*
 * Renames the guard, the file that keeps this server from accepting writes if it is started without pg_leader,
 * from recovery.conf to standby.signal.  This needs no fsync, because either name protects the server after a
 * crash.  A failure is ignored, because the launcher process tries again.
 */
void
standby_signal_end_promotion(void)
{
	int			lock = lock_guard();

	if (is_guard(PROMOTION_FILE))
		(void) rename(PROMOTION_FILE, STANDBY_SIGNAL_FILE);
	unlock_guard(lock);
}

/* ----------
 * Base backups
 * ----------
 */

/*
 * Returns whether some session is between pg_backup_start() and pg_backup_stop(), so that a backup tool may be
 * listing the data directory.  The caller must hold the lock of lock_guard().
 */
static bool
is_file_backup_running(void)
{
	int			fd = open(FILE_BACKUP_LOCK, O_RDONLY | O_CLOEXEC);
	bool		is_locked;

	if (fd < 0)
		return false;
	is_locked = flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
	close(fd);
	return is_locked;
}

/*
 * Gives a primary's protective standby.signal (the "guard") the form that suits the running backups; see
 * standby_signal.h.  "must_hide" says that a base backup has to skip it.  Returns false, with errno set, if no
 * suitable form could be created.  The caller must hold the lock of lock_guard().
 */
static bool
adapt_guard(bool must_hide)
{
	SignalForm	present = form_of(STANDBY_SIGNAL_FILE);
	SignalForm	wanted = SIGNAL_GUARD_FILE;

	if (must_hide)
		wanted = is_file_backup_running() ? SIGNAL_GUARD_SOCKET : SIGNAL_GUARD_LINK;
	if (present < SIGNAL_GUARD_FILE || present == wanted || put(STANDBY_SIGNAL_FILE, wanted))
		return true;

	/* Not every file system can have sockets. */
	return wanted == SIGNAL_GUARD_SOCKET &&
		(present == SIGNAL_GUARD_LINK || put(STANDBY_SIGNAL_FILE, SIGNAL_GUARD_LINK));
}

/*
 * Makes the base backup that this walsender is about to send leave out a primary's protective standby.signal
 * (the "guard").  The launcher does not undo that meanwhile, because wal_sender_any_sends_backup() already
 * counts the caller.
 */
void
standby_signal_hide(void)
{
	int			lock = lock_guard();

	if (!adapt_guard(true))
		report_failure(WARNING, STANDBY_SIGNAL_FILE);
	unlock_guard(lock);
}

/*
 * Runs in a session before it executes a function.  From pg_backup_start() until pg_backup_stop(), it keeps a
 * primary's protective standby.signal (the "guard") from being a link, which pgBackRest would record, and
 * would fail to restore with --link-all.
 */
static void
watch_file_backup(Oid function)
{
	static int	backup_lock = -1;

	if (function == F_PG_BACKUP_STOP && backup_lock >= 0)
	{
		close(backup_lock);
		backup_lock = -1;
	}
	else if (function == F_PG_BACKUP_START && backup_lock < 0)
	{
		int			lock = lock_guard();

		if ((backup_lock = open(FILE_BACKUP_LOCK, O_RDONLY | O_CLOEXEC)) >= 0)
			(void) flock(backup_lock, LOCK_SH | LOCK_NB);
		if (is_hidden())
			(void) adapt_guard(wal_sender_any_sends_backup());
		unlock_guard(lock);
	}
}

/*
 * A filter of log messages that suppresses a base backup's warning about skipping standby.signal.  A primary's
 * protective standby.signal is made a link or a socket precisely in order to be skipped.
 */
static bool
drop_warning(ErrorData *message)
{
	if (am_walsender && message->elevel == WARNING && message->message_id != NULL &&
		strcmp(message->message_id, "skipping special file \"%s\"") == 0 &&
		strstr(message->message, "./" STANDBY_SIGNAL_FILE) != NULL)
	{
		message->output_to_server = message->output_to_client = false;
		return false;
	}
	return true;
}

/*
 * Turns a protective standby.signal (a "guard") that is a link or a socket back into a file when the postmaster
 * exits.  Users run commands such as cp and chown on the directory of a stopped server, and those may follow a
 * link, or skip a socket.
 */
static void
leave_no_link(int code, Datum postmaster)
{
	if (MyProcPid == DatumGetInt32(postmaster) && is_hidden())
		(void) put(STANDBY_SIGNAL_FILE, SIGNAL_GUARD_FILE);
}

void
standby_signal_install(void)
{
	on_proc_exit(leave_no_link, Int32GetDatum(MyProcPid));
	log_hook_add_filter(drop_warning);
	session_hook_before_function(watch_file_backup);
}

/*
 * Keeps the guard of a primary or a witness in place: the standby.signal that keeps it from accepting writes if
 * it is started without pg_leader.  The guard may be missing because an operator has taken a standby.signal on a
 * primary for a mistake, and has removed it.
 */
long
standby_signal_watch(void)
{
	static LogLimit limit;
	uint64		suppressed;
	int			lock;

	if (RecoveryInProgress())
		return is_lifted ? RECOVERY_WATCH_MS : WATCH_MS;
	if (form_of(STANDBY_SIGNAL_FILE) == SIGNAL_GUARD_FILE && !is_guard(PROMOTION_FILE))
		return WATCH_MS;

	standby_signal_end_promotion();
	lock = lock_guard();
	if (form_of(STANDBY_SIGNAL_FILE) == SIGNAL_MISSING && !put_guard(STANDBY_SIGNAL_FILE) &&
		worker_may_log(&limit, clock_now_ns(), &suppressed))
		report_failure(WARNING, STANDBY_SIGNAL_FILE);
	if (is_hidden())
		(void) adapt_guard(wal_sender_any_sends_backup());
	unlock_guard(lock);
	return WATCH_MS;
}

/* ----------
 * Servers that start without recovery
 * ----------
 */

/*
 * Puts back the protective standby.signal (the "guard") that was removed for this start, if any.  A server that
 * starts without recovery, as in single-user mode, is often run because the disk is full, so a link is created
 * if a file cannot be.
 */
static void
restore_guard(void)
{
	int			lock;

	if (!is_lifted)
		return;
	lock = lock_guard();
	if (form_of(STANDBY_SIGNAL_FILE) == SIGNAL_MISSING && !put(STANDBY_SIGNAL_FILE, SIGNAL_GUARD_FILE) &&
		!put(STANDBY_SIGNAL_FILE, SIGNAL_GUARD_LINK))
		report_failure(WARNING, STANDBY_SIGNAL_FILE);
	unlock_guard(lock);
}

/*
 * Puts the protective standby.signal (the "guard") back before the first commit of this process, by when
 * PostgreSQL has looked for standby.signal.
 */
static void
restore_in_session(XactEvent event, void *argument)
{
	static bool is_done = false;

	if (event != XACT_EVENT_PRE_COMMIT || is_done)
		return;
	is_done = true;
	restore_guard();
}

/*
 * Puts the protective standby.signal (the "guard") back when the process that removed it exits, in case the
 * start has failed before doing so.
 */
static void
restore_at_exit(int code, Datum argument)
{
	if (MyProcPid == DatumGetInt32(argument))
		restore_guard();
}

/*
 * Removes any signal file that pg_leader has left as a protection (a "guard"), so that the server does not start
 * as a standby.  Runs right before recovery, both at the start and after a crash of one of the server's
 * processes.
 */
static void
lift_guard(void)
{
	if (!is_lifted && (is_guard(STANDBY_SIGNAL_FILE) || is_guard(PROMOTION_FILE)))
	{
		on_proc_exit(restore_at_exit, Int32GetDatum(MyProcPid));
		is_lifted = true;
	}
	remove_guard(STANDBY_SIGNAL_FILE);
	remove_guard(PROMOTION_FILE);
}

void
standby_signal_lift(void)
{
	shmem_hook_on_startup(lift_guard);
	redo_hook_at_start(restore_guard);

	/*
	 * Only pg_upgrade and single-user mode need a session to put the
	 * protective standby.signal back.  On a witness the launcher process does
	 * it, so that no session has to wait for the disk.
	 */
	if (IsBinaryUpgrade || !IsPostmasterEnvironment)
		RegisterXactCallback(restore_in_session, NULL);
}
