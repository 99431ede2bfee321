/*-------------------------------------------------------------------------
 *
 * archive_backlog.c
 *		A standby fetches from its leader the unarchived WAL that it lacks.
 *
 * A child of the failover worker runs pg_receivewal in a directory of its own.  When
 * its socket is closed, it kills that program and removes the directory.  Only the
 * worker adds files to pg_wal, so none appears during or after a promotion.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "access/xlogrecovery.h"
#include "clock.h"
#include "common/file_perm.h"
#include "config.h"
#include "failover/archive/archive_backlog.h"
#include "failover/stream/conninfo.h"
#include "failover/wal/wal_files.h"
#include "miscadmin.h"
#include "process/child_process.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/fd.h"

/* pg_rewind does not copy what has such a name, and removes it from its target. */
#define DIRECTORY			XLOGDIR "/pgsql_tmp.backlog"

/* Any clone lacks segments until it replays the primary's next report. */
#define FETCH_AFTER_NS		(1 * CLOCK_NS_PER_S)
#define NOTE_AFTER_NS		(3 * CLOCK_NS_PER_S)

/* An attempt ends when no segment has come for so long. */
#define STALL_NS			(60 * CLOCK_NS_PER_S)

/* While attempts bring nothing, the pause between them doubles. */
#define FIRST_PAUSE_NS		(5 * CLOCK_NS_PER_S)
#define LONGEST_PAUSE_NS	(60 * CLOCK_NS_PER_S)

#define CHILD_POLL_MS		20

typedef struct Fetch
{
	char		first[MAXFNAMELEN];
	XLogRecPtr	last_byte;
	char	   *conninfo;
	char	   *password;		/* or NULL */
} Fetch;

static pid_t child = 0;			/* 0: none, or it is reaped */
static int	child_socket = -1;	/* -1: no attempt is under way */
static int32 source = RAFT_NO_NODE;
static uint64 stalled_at_ns;
static uint64 retry_at_ns = 0;
static uint64 pause_ns = FIRST_PAUSE_NS;

static void
remove_directory(void)
{
	if (access(DIRECTORY, F_OK) == 0)
		(void) rmtree(DIRECTORY, true);
}

/* ----------
 * The child
 * ----------
 */

/* pg_receivewal starts at the newest segment in its directory, if that is partial. */
static void
become_receiver(const Fetch *fetch)
{
	char	   *program = pstrdup(my_exec_path);
	int			fd = -1;

	if (MakePGDirectory(DIRECTORY) == 0)
		fd = open(psprintf(DIRECTORY "/%s.partial", fetch->first), O_WRONLY | O_CREAT,
				  pg_file_create_mode);
	if (fd < 0 || close(fd) != 0)
	{
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not create directory \"%s\": %m", DIRECTORY)));
		_exit(1);
	}
	get_parent_directory(program);
	program = psprintf("%s/pg_receivewal", program);
	if (fetch->password != NULL)
		(void) setenv("PGPASSWORD", fetch->password, 1);
	(void) execl(program, program, "--no-loop", "--no-password", "--directory", DIRECTORY,
				 "--endpos", psprintf("%X/%X", LSN_FORMAT_ARGS(fetch->last_byte)),
				 "--dbname", fetch->conninfo, (char *) NULL);
	ereport(LOG,
			(errmsg("could not execute \"%s\": %m", program)));
	_exit(1);
}

/* It reaps what it kills: see child_process.h. */
static void
run_receiver(int socket, const void *fetch)
{
	struct pollfd worker = {.fd = socket,.events = POLLIN};
	pid_t		receiver;

	remove_directory();
	receiver = fork();
	if (receiver == 0)
		become_receiver(fetch);
	while (receiver > 0 && waitpid(receiver, NULL, WNOHANG) == 0)
	{
		if (poll(&worker, 1, CHILD_POLL_MS) > 0)
			(void) kill(receiver, SIGKILL);
	}

	/* The worker takes the last segments, and then closes its end. */
	(void) shutdown(socket, SHUT_WR);
	(void) poll(&worker, 1, -1);
	remove_directory();
}

/* ----------
 * The worker
 * ----------
 */

static void
begin_attempt(List *history, SegmentRange missing, int port)
{
	const ConninfoItem items[] = {
		{"host", members_address(source)->host},
		{"hostaddr", NULL},
		{"port", psprintf("%d", port)},
		{"dbname", NULL},
		{"replication", NULL},
		{"application_name", "pg_leader backlog"},
		{"target_session_attrs", "primary"},
		{"connect_timeout", "10",.is_default = true},
		{NULL}
	};
	Fetch		fetch = {.last_byte = missing.end * wal_segment_size - 1};
	const ChildPlan plan = {
		.title = "backlog",
		.end = CHILD_ENDS_WHEN_DONE,
		.output_fd = STDERR_FILENO,
		.run = run_receiver,
		.argument = &fetch
	};

	retry_at_ns = clock_now_ns() + pause_ns;
	pause_ns = Min(2 * pause_ns, LONGEST_PAUSE_NS);
	stalled_at_ns = clock_now_ns() + STALL_NS;
	XLogFileName(fetch.first, wal_files_timeline(history, missing.begin), missing.begin,
				 wal_segment_size);
	fetch.conninfo = conninfo_change(PrimaryConnInfo, items, &fetch.password);
	ereport(LOG,
			(errmsg("fetching the WAL from %X/%X to %X/%X from node %d",
					LSN_FORMAT_ARGS((XLogRecPtr) missing.begin * wal_segment_size),
					LSN_FORMAT_ARGS(fetch.last_byte + 1), source),
			 errdetail("It is not known to be archived, and this standby does not have it.")));
	child = child_process_start(&plan, &child_socket);
	if (child > 0)
		return;
	child = 0;
	ereport(LOG,
			(errmsg("could not start a process for pg_receivewal: %m")));
}

/*
 * pg_receivewal gives a segment its name once it is complete and synced.  Unlike
 * rename(), link() overwrites nothing.
 */
static void
take_segments(List *history, SegmentRange missing)
{
	for (XLogSegNo segment = missing.begin; segment < missing.end; segment++)
	{
		char		name[MAXFNAMELEN];
		char		fetched[MAXPGPATH];
		char		path[MAXPGPATH];

		XLogFileName(name, wal_files_timeline(history, segment), segment, wal_segment_size);
		snprintf(fetched, sizeof(fetched), DIRECTORY "/%s", name);
		snprintf(path, sizeof(path), XLOGDIR "/%s", name);
		if (!wal_files_is_segment(fetched, segment))
			continue;
		stalled_at_ns = clock_now_ns() + STALL_NS;
		if (link(fetched, path) == 0)
		{
			pause_ns = FIRST_PAUSE_NS;
			if (XLogArchivingAlways())
				XLogArchiveNotify(name);
			else
				XLogArchiveForceDone(name);
		}
		else if (errno != EEXIST)
			ereport(LOG,
					(errcode_for_file_access(),
					 errmsg("could not link file \"%s\" to \"%s\": %m", fetched, path)));
		(void) unlink(fetched);
	}
}

static void
watch_attempt(List *history, SegmentRange missing)
{
	char		nothing;
	bool		has_ended = recv(child_socket, &nothing, 1, MSG_DONTWAIT) == 0;

	take_segments(history, missing);
	if (has_ended || clock_now_ns() >= stalled_at_ns)
		archive_backlog_cancel();
}

static void
fetch_missing(List *history, SegmentRange missing)
{
	PublishedState *published = palloc(sizeof(*published));
	int32		leader;

	if (!shared_state_read(published))
		return;
	leader = published->raft.leader_id;
	if (child_socket >= 0)
		watch_attempt(history, missing);
	else if (child == 0 && clock_now_ns() >= retry_at_ns && leader != RAFT_NO_NODE &&
			 leader != config_node_id && published->peers[leader].advertised_port != 0)
	{
		source = leader;
		begin_attempt(history, missing, published->peers[leader].advertised_port);
	}

	/* A former leader may be gone, or wait for this stream in its shutdown. */
	if (child_socket < 0 || leader != source)
		archive_backlog_cancel();
}

const char *
archive_backlog_step(List *history, SegmentRange wanted)
{
	static SegmentRange present;	/* these need no second look */
	static uint64 missing_since_ns = 0;
	SegmentRange missing = wanted;

	/* A power failure may have left it. */
	if (child == 0)
		remove_directory();
	if (wanted.begin >= present.begin)
		missing.begin = Max(wanted.begin, present.end);
	if (wal_files_find_missing(history, &missing) && missing_since_ns == 0)
		missing_since_ns = clock_now_ns();
	if (missing.begin < missing.end && clock_now_ns() - missing_since_ns >= FETCH_AFTER_NS)
	{
		fetch_missing(history, missing);
		(void) wal_files_find_missing(history, &missing);
	}
	present.begin = wanted.begin;
	present.end = missing.begin;
	if (missing.begin >= missing.end)
	{
		missing_since_ns = 0;
		archive_backlog_cancel();
		return "";
	}
	if (clock_now_ns() - missing_since_ns < NOTE_AFTER_NS)
		return "";
	return psprintf("It has yet to fetch the WAL from %X/%X to %X/%X, which is not archived: a switchover to it would leave a gap in the archive.",
					LSN_FORMAT_ARGS((XLogRecPtr) missing.begin * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) missing.end * wal_segment_size));
}

/* A child that has not ended yet is reaped by a later call. */
void
archive_backlog_cancel(void)
{
	if (child_socket >= 0)
		close(child_socket);
	child_socket = -1;
	if (child != 0 && waitpid(child, NULL, WNOHANG) != 0)
		child = 0;
}
