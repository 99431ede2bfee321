/*-------------------------------------------------------------------------
 *
 * disk_probe.c
 *		Finds out whether the server's disks accept writes, without waiting for them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "common/file_perm.h"
#include "common/server_files.h"
#include "failover/health/disk_probe.h"
#include "failover/server/shutdown.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "nodes/pg_list.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/job.h"
#include "process/worker.h"
#include "storage/ipc.h"
#include "utils/memutils.h"

#define TABLESPACES			"pg_tblspc"

/*
 * The ticker's request to the child is an int.  REQUEST_REST asks the child to close its files.  Any
 * other value asks for a round, and is the number of CountedProcess structs that follow.
 */
#define REQUEST_REST		(-1)

/*
 * The most processes that a request lists, so that it always fits into the socket's buffer.  The I/O
 * of any further processes is counted only when they have exited, as part of the postmaster's.
 */
#define MOST_PROCESSES		8192

/*
 * A sync passes through about this many threads.  Each is assumed to wait as long for a processor as
 * the child does, and that time is not blamed on the disk.
 */
#define THREADS_OF_SYNC		4

/*
 * The file that the child writes in one directory.  The child keeps it open between rounds, because
 * overwriting an existing file needs no commit of the file system's journal, which would wait for
 * other processes' data.
 */
typedef struct ProbeFile
{
	char		directory[MAXPGPATH];
	int			fd;				/* -1: not open */
	bool		is_wanted;		/* the directory is to be probed in the
								 * current round */
} ProbeFile;

/*
 * The probe's state.  The ticker and the child each have a copy, and the child sends its copy to the
 * ticker whenever it has changed.
 */
static DiskProbe probe;

static Job	job;
static uint64 asked_ns;
static bool has_open_files = false;

/*
 * The child
 */

static List *files = NIL;

/*
 * Counts one step of progress in the child process that tests the disks, and sends its state to its
 * parent, the ticker process.  Exits if the ticker has gone.
 */
static void
report(int socket)
{
	probe.steps++;
	if (!child_process_send(socket, &probe, sizeof(probe)))
		_exit(0);
}

/*
 * Marks a directory to get a test write in this round of disk checks, and adds it to the list of files
 * if it is new.
 */
static void
want_directory(const char *directory)
{
	ProbeFile  *file;
	ListCell   *cell;

	foreach(cell, files)
	{
		file = lfirst(cell);
		if (strcmp(file->directory, directory) == 0)
		{
			file->is_wanted = true;
			return;
		}
	}
	file = palloc(sizeof(*file));
	strlcpy(file->directory, directory, sizeof(file->directory));
	file->fd = -1;
	file->is_wanted = true;
	files = lappend(files, file);
}

/*
 * Marks each tablespace that has a symbolic link in pg_tblspc to get a test write.  An entry that is a
 * real directory is skipped: it is part of the data directory, and a test file in it could keep it
 * from being removed.
 */
static void
want_tablespaces(void)
{
	DIR		   *directory = opendir(TABLESPACES);
	struct dirent *entry;

	if (directory == NULL)
		return;
	/* cppcheck-suppress readdirCalled; there is one thread */
	while ((entry = readdir(directory)) != NULL)
	{
		char		path[MAXPGPATH];
		struct stat status;

		snprintf(path, sizeof(path), TABLESPACES "/%s", entry->d_name);
		if (strspn(entry->d_name, "0123456789") == strlen(entry->d_name) &&
			lstat(path, &status) == 0 && S_ISLNK(status.st_mode))
			want_directory(path);
	}
	closedir(directory);
}

static void
close_file(ProbeFile *file)
{
	if (file->fd >= 0)
		(void) close(file->fd);
	file->fd = -1;
}

/*
 * Writes a few bytes to the file, and syncs them.  Returns 0, or the errno of a failure.  If sync_ns
 * is not NULL, it is set to the time that the disk has taken, less the estimated time spent waiting
 * for a processor.
 */
static int
write_bytes(int fd, uint64 *sync_ns)
{
	uint64		waited_ns = sync_ns != NULL ? kernel_counters_processor().waited_ns : 0;
	uint64		began_ns = clock_now_ns();
	uint64		taken_ns;

	if (pwrite(fd, &probe.steps, sizeof(probe.steps), 0) < 0 || fdatasync(fd) != 0)
		return errno;
	if (sync_ns == NULL)
		return 0;
	taken_ns = clock_now_ns() - began_ns;
	waited_ns = THREADS_OF_SYNC * clock_elapsed_ns(waited_ns, kernel_counters_processor().waited_ns);
	*sync_ns = 1 + taken_ns - Min(taken_ns, waited_ns);
	return 0;
}

/*
 * Writes and syncs the file by which one directory's disk is tested, and first creates it if it is not
 * open.  Returns 0 or an errno, and sets *sync_ns, unless that is NULL, to the time that the disk has
 * taken.
 */
static int
write_file(ProbeFile *file, uint64 *sync_ns)
{
	char		path[MAXPGPATH + sizeof(PROBE_FILE_NAME)];

	if (access(file->directory, W_OK) != 0)
		return errno;
	if (file->fd < 0)
	{
		snprintf(path, sizeof(path), "%s/%s", file->directory, PROBE_FILE_NAME);
		file->fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK, pg_file_create_mode);

		/*
		 * Only these two errors of open() show a fault of the disk.  Others
		 * may come from some other object that has the test file's name, and
		 * are ignored.
		 */
		if (file->fd < 0)
			return errno == EROFS || errno == EIO ? errno : 0;
		(void) unlink(path);
	}
	return write_bytes(file->fd, sync_ns);
}

/*
 * Returns whether an errno of a test write shows a fault of the disk.  A lack of space does not: free
 * space is measured separately (failover/room), because it matters what has used it up.  Nor does a
 * lack of memory, which sessions can cause, or a missing directory, since a tablespace may have been
 * dropped.
 */
static bool
is_fault(int error)
{
	return error != 0 && error != ENOSPC && error != EDQUOT && error != ENOMEM && error != ENOENT;
}

static bool
is_on_wal_disk(const char *directory)
{
	struct stat own;
	struct stat wal;

	return stat(directory, &own) == 0 && stat(XLOGDIR, &wal) == 0 && own.st_dev == wal.st_dev;
}

static bool
is_tablespace(const ProbeFile *file)
{
	return strncmp(file->directory, TABLESPACES "/", strlen(TABLESPACES "/")) == 0;
}

/*
 * Runs one round of disk checks in a child process: writes a test file in each directory, and reads
 * the kernel's I/O counters of the given processes.  It reports to its parent, the ticker process,
 * before each step that may block, so that the ticker knows which directory hangs.
 */
static void
probe_disks(int socket, const CountedProcess *processes, int process_count)
{
	uint64		sync_ns = 0;
	const ProbeFile *failed = NULL;
	int			first_error = 0;
	int			failures = 0;
	ListCell   *cell;

	probe.is_under_way = true;
	probe.is_stopping = shutdown_has_begun();
	want_directory(XLOGDIR);
	want_directory(DataDir);
	want_directory(guc_state_directory);
	want_tablespaces();
	foreach(cell, files)
	{
		ProbeFile  *file = lfirst(cell);
		int			error;

		strlcpy(probe.directory, file->directory, sizeof(probe.directory));
		probe.is_wal_disk = false;
		probe.is_tablespace = is_tablespace(file);
		report(socket);
		if (!file->is_wanted)
		{
			close_file(file);
			pfree(file);
			files = foreach_delete_current(files, cell);
			continue;
		}
		file->is_wanted = false;
		probe.is_wal_disk = is_on_wal_disk(file->directory);
		report(socket);
		error = write_file(file, strcmp(file->directory, XLOGDIR) == 0 ? &sync_ns : NULL);
		if (error != 0)
			close_file(file);
		failures += is_fault(error);
		if (is_fault(error) && failed == NULL)
		{
			failed = file;
			first_error = error;
		}
	}
	probe.rounds++;
	probe.error = first_error;
	probe.sync_ns = sync_ns;
	probe.counters = kernel_counters_load(processes, process_count);

	/*
	 * Tablespaces come last in the list, so if the first failure was in a
	 * tablespace, all failures were.
	 */
	probe.failed_tablespaces = failed != NULL && is_tablespace(failed) ? failures : 0;
	if (failed != NULL)
		strlcpy(probe.failed_directory, failed->directory, sizeof(probe.failed_directory));
	probe.is_under_way = false;
	report(socket);
}

/*
 * The main function of the child process that tests the disks: serves the requests of its parent, the
 * ticker process, until the socket is closed.
 */
static void
run_child(int socket, const void *argument)
{
	static CountedProcess processes[MOST_PROCESSES];
	int			request;

	MemoryContextSwitchTo(TopMemoryContext);
	while (child_process_receive(socket, &request, sizeof(request)))
	{
		ListCell   *cell;

		if (request == REQUEST_REST)
		{
			foreach(cell, files)
				close_file(lfirst(cell));
		}
		else if (child_process_receive(socket, processes, request * sizeof(CountedProcess)))
			probe_disks(socket, processes, request);
	}
}

/*
 * The ticker
 */

/*
 * Ends and reaps the child process that tests the disks, and forgets its unfinished round of test
 * writes and its last error.  It is also the exit callback of the parent.
 */
static void
end_child(int code, Datum argument)
{
	job_end(&job, probe.is_under_way ? asked_ns : clock_now_ns());
	probe.is_under_way = false;
	probe.error = 0;
}

/*
 * Starts the child process that tests the disks, and returns whether that has succeeded.  A failure is
 * logged at most once a minute.
 */
static bool
start_child(void)
{
	static const ChildPlan plan = {.title = "probe",.end = CHILD_ENDS_AT_ONCE,.run = run_child};
	static LogLimit limit;
	static bool ends_at_exit = false;
	uint64		suppressed;
	int			start_errno;

	if (!ends_at_exit)
		on_proc_exit(end_child, (Datum) 0);
	ends_at_exit = true;
	if (job_start(&job, &plan))
		return true;
	start_errno = errno;
	if (worker_may_log(&limit, clock_now_ns(), &suppressed))
	{
		errno = start_errno;
		ereport(LOG,
				(errcode(ERRCODE_INSUFFICIENT_RESOURCES),
				 errmsg("could not start the process that checks the disks: %m")));
	}
	return false;
}

const DiskProbe *
disk_probe_poll(bool begin, const CountedProcess *processes, int process_count)
{
	DiskProbe	received;
	JobStatus	job_status;

	while (job.is_running && (job_status = job_receive(&job, &received, sizeof(received))) != JOB_IS_SILENT)
	{
		if (job_status == JOB_HAS_REPORTED)
			probe = received;
		else
		{
			probe.is_under_way = false;
			end_child(0, (Datum) 0);
		}
	}
	if (begin && !probe.is_under_way && (job.is_running || start_child()))
	{
		int			request = Min(process_count, MOST_PROCESSES);

		asked_ns = clock_now_ns();
		probe.is_under_way = child_process_send(job.socket, &request, sizeof(request)) &&
			child_process_send(job.socket, processes, request * sizeof(CountedProcess));
		has_open_files = true;
		probe.is_wal_disk = probe.is_tablespace = false;
		strlcpy(probe.directory, DataDir, sizeof(probe.directory));
	}
	return &probe;
}

void
disk_probe_rest(void)
{
	int			request = REQUEST_REST;

	if (has_open_files && job.is_running)
		(void) child_process_send(job.socket, &request, sizeof(request));
	has_open_files = false;
}
