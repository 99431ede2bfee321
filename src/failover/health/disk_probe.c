/*-------------------------------------------------------------------------
 *
 * disk_probe.c
 *		Finds out whether the server's volumes accept writes, without waiting for them.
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
#include "common/relpath.h"
#include "common/server_files.h"
#include "failover/health/disk_probe.h"
#include "failover/health/kernel_counters.h"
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
 * A sync passes through about this many threads.  Each is assumed to wait as long for a processor as
 * the child does, and that time is not blamed on the disk.
 */
#define THREADS_OF_SYNC		4

/* A write that has waited for this long is reported as slow without waiting for its end. */
#define LONG_WAIT_NS		(5 * CLOCK_NS_PER_S)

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

/* The ticker's request to a child. */
typedef struct ProbeRequest
{
	bool		rests;			/* close the files, instead of making a round */
	int			awaited_count;
	DiskWrite	awaited[HEALTH_TEST_WRITES];	/* what the other children are
												 * waiting for */
} ProbeRequest;

/* What a child sends to the ticker before each step that may block, and at the end of a round. */
typedef struct ProbeReport
{
	bool		ends_round;
	bool		is_partial;		/* that round may have left out a volume */
	DiskWrite	write;
	uint64		took_ns;		/* the duration of that write; 0: it has not
								 * ended, or has failed */
	bool		tells_shutdown;
	bool		is_stopping;
	DiskRound	round;			/* with ends_round */
} ProbeReport;

/*
 * The child
 */

static List *files = NIL;

/* Sends a report to the ticker, and exits if that has gone. */
static void
send_report(int socket, const ProbeReport *report)
{
	if (!child_process_send(socket, report, sizeof(*report)))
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
 * real directory is skipped, as it is part of the data directory.  The write goes to this server's own
 * directory in the tablespace, since PostgreSQL needs no right to write to the one above it.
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
		{
			strlcat(path, "/" TABLESPACE_VERSION_DIRECTORY, sizeof(path));
			want_directory(path);
		}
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

static bool
is_tablespace(const ProbeFile *file)
{
	return strncmp(file->directory, TABLESPACES "/", strlen(TABLESPACES "/")) == 0;
}

/*
 * Writes a few bytes to the file, and syncs them.  Returns 0, or the errno of a failure.  On success,
 * *took_ns is set to the time that the disk has taken, less the estimated time spent waiting for a
 * processor.
 */
static int
write_bytes(int fd, uint64 *took_ns)
{
	uint64		waited_ns = kernel_counters_processor().waited_ns;
	uint64		began_ns = clock_now_ns();
	uint64		taken_ns;

	if (pwrite(fd, &began_ns, sizeof(began_ns), 0) < 0 || fdatasync(fd) != 0)
		return errno;
	taken_ns = clock_now_ns() - began_ns;
	waited_ns = THREADS_OF_SYNC * clock_elapsed_ns(waited_ns, kernel_counters_processor().waited_ns);
	*took_ns = 1 + taken_ns - Min(taken_ns, waited_ns);
	return 0;
}

/*
 * Writes and syncs the file by which one directory's volume is tested, and first creates it if it is not
 * open.  Returns 0 or an errno, and sets *took_ns as write_bytes() does.
 */
static int
write_file(ProbeFile *file, uint64 *took_ns)
{
	char		path[MAXPGPATH + sizeof(PROBE_FILE_NAME)];
	int			error;

	if (access(file->directory, W_OK) != 0)
		return errno;
	if (file->fd < 0)
		file->fd = open(file->directory, O_WRONLY | O_TMPFILE, pg_file_create_mode);
	if (file->fd >= 0)
		return write_bytes(file->fd, took_ns);

	/*
	 * This file system may have no files without names.  Only two errors of
	 * open() show a fault of the disk.  Others may come from some other
	 * object that has the test file's name, and are ignored.
	 */
	snprintf(path, sizeof(path), "%s/%s", file->directory, PROBE_FILE_NAME);
	file->fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK, pg_file_create_mode);
	if (file->fd < 0)
		return errno == EROFS || errno == EIO ? errno : 0;
	(void) unlink(path);
	error = write_bytes(file->fd, took_ns);

	/*
	 * NFS keeps an open file under another name, which would make DROP
	 * TABLESPACE fail.
	 */
	if (is_tablespace(file))
		close_file(file);
	return error;
}

/*
 * Returns whether clients need a directory that is missing.  DROP TABLESPACE removes the link right after
 * the directory, whereas a volume that vanishes leaves the link behind.  The server reaches its data
 * directory without a path, and reports a missing state directory when it has something to store.
 */
static bool
is_still_needed(const ProbeFile *file)
{
	char		link[MAXPGPATH];
	struct stat status;

	if (!is_tablespace(file))
		return strcmp(file->directory, XLOGDIR) == 0;
	strlcpy(link, file->directory, sizeof(link));
	get_parent_directory(link);
	return lstat(link, &status) == 0 || errno != ENOENT;
}

/*
 * Returns whether an errno of a test write shows a fault of the disk.  A lack of space does not: free
 * space is measured separately (failover/room), because it matters what has used it up.  Nor does a
 * lack of memory, which sessions can cause.
 */
static bool
is_fault(const ProbeFile *file, int error)
{
	if (error == ENOENT)
		return is_still_needed(file);
	return error != 0 && error != ENOSPC && error != EDQUOT && error != ENOMEM;
}

/* Returns whether another child is waiting for that directory, or for its volume if that is known. */
static bool
is_awaited(const ProbeRequest *request, const DiskWrite *write)
{
	for (int i = 0; i < request->awaited_count; i++)
	{
		if (strcmp(request->awaited[i].directory, write->directory) == 0 ||
			(write->device != 0 && request->awaited[i].device == write->device))
			return true;
	}
	return false;
}

/*
 * Makes the test write in one directory, unless another child is waiting for its volume, and returns 0 or an
 * errno.  It reports before each step that may block, so that the ticker knows which directory hangs.
 */
static int
probe_directory(int socket, const ProbeRequest *request, ProbeFile *file)
{
	ProbeReport report;
	struct stat status;
	int			error;

	memset(&report, 0, sizeof(report));
	strlcpy(report.write.directory, file->directory, sizeof(report.write.directory));
	report.write.is_in_tablespace = is_tablespace(file);
	if (is_awaited(request, &report.write))
		return 0;
	send_report(socket, &report);
	if (stat(file->directory, &status) == 0)
		report.write.device = status.st_dev;
	if (is_awaited(request, &report.write))
		return 0;
	send_report(socket, &report);

	report.tells_shutdown = strcmp(file->directory, DataDir) == 0;
	report.is_stopping = report.tells_shutdown && shutdown_has_begun();
	error = write_file(file, &report.took_ns);
	if (error != 0)
		close_file(file);
	send_report(socket, &report);
	return error;
}

/* Runs one round of test writes in a child. */
static void
probe_disks(int socket, const ProbeRequest *request)
{
	ProbeReport report;
	DiskRound  *round = &report.round;
	ListCell   *cell;

	memset(&report, 0, sizeof(report));
	round->began_ns = clock_now_ns();
	want_directory(XLOGDIR);
	want_directory(DataDir);
	want_directory(guc_state_directory);
	want_tablespaces();
	foreach(cell, files)
	{
		ProbeFile  *file = lfirst(cell);
		int			error;

		if (!file->is_wanted)
		{
			close_file(file);
			pfree(file);
			files = foreach_delete_current(files, cell);
			continue;
		}
		file->is_wanted = false;
		error = probe_directory(socket, request, file);
		if (!is_fault(file, error))
			continue;

		/*
		 * Tablespaces come last in the list, so if the first failure was in a
		 * tablespace, all failures are.
		 */
		if (is_tablespace(file) && (round->error == 0 || round->failed_tablespaces > 0))
			round->failed_tablespaces++;
		if (round->error == 0)
		{
			round->error = error;
			strlcpy(round->failed_directory, file->directory, sizeof(round->failed_directory));
		}
	}
	report.ends_round = true;
	report.is_partial = request->awaited_count > 0;
	send_report(socket, &report);
}

/* The main function of a child: serves the ticker's requests until the socket is closed. */
static void
run_child(int socket, const void *argument)
{
	ProbeRequest request;

	MemoryContextSwitchTo(TopMemoryContext);
	while (child_process_receive(socket, &request, sizeof(request)))
	{
		ListCell   *cell;

		if (!request.rests)
			probe_disks(socket, &request);
		else
		{
			foreach(cell, files)
				close_file(lfirst(cell));
		}
	}
}

/*
 * The ticker
 */

static DiskProbe probe;
static Job	jobs[HEALTH_TEST_WRITES];
static bool has_open_files[HEALTH_TEST_WRITES];

/* Ends and reaps a child, without waiting for one that hangs, and forgets the last error. */
static void
end_child(int index)
{
	DiskProgress *child = &probe.children[index];

	job_end(&jobs[index], child->is_under_way ? child->stepped_ns : clock_now_ns());
	child->is_under_way = false;
	probe.round.error = 0;
	probe.is_wal_quick = false;
}

static void
end_children(int code, Datum argument)
{
	for (int i = 0; i < HEALTH_TEST_WRITES; i++)
		end_child(i);
}

/* Starts a child, and returns whether that has succeeded.  A failure is logged at most once a minute. */
static bool
start_child(int index)
{
	static const ChildPlan plan = {.title = "probe",.end = CHILD_ENDS_AT_ONCE,.run = run_child};
	static LogLimit limit;
	static bool ends_at_exit = false;
	uint64		suppressed;
	int			start_errno;

	if (!ends_at_exit)
		on_proc_exit(end_children, (Datum) 0);
	ends_at_exit = true;
	if (job_start(&jobs[index], &plan))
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

static void
take_report(DiskProgress *child, const ProbeReport *report, uint64 now_ns)
{
	const DiskWrite *write = &report->write;

	child->steps++;
	child->stepped_ns = now_ns;
	if (report->ends_round)
	{
		child->is_under_way = false;
		probe.rounds++;

		/* A write that is slow to fail is missing from the other rounds. */
		if (!report->is_partial || report->round.error != 0)
			probe.round = report->round;
		return;
	}
	child->write = *write;
	if (write->device != 0 && strcmp(write->directory, XLOGDIR) == 0)
		probe.wal_device = write->device;
	if (report->took_ns != 0 && strcmp(write->directory, XLOGDIR) == 0)
		probe.is_wal_quick = report->took_ns < SLOWNESS_NS;
	if (report->tells_shutdown)
		probe.is_stopping = report->is_stopping;
	if (report->took_ns != 0)
		slowness_observe_write(&probe.slow, write->directory, write->device, report->took_ns, now_ns);
}

/* Takes the reports of a child.  A write that it has long been waiting for counts as slow before it has ended. */
static void
watch_child(int index, uint64 now_ns)
{
	DiskProgress *child = &probe.children[index];
	ProbeReport report;
	JobStatus	job_status;

	while (jobs[index].is_running && (job_status = job_receive(&jobs[index], &report, sizeof(report))) != JOB_IS_SILENT)
	{
		if (job_status == JOB_HAS_REPORTED)
			take_report(child, &report, now_ns);
		else
		{
			child->is_under_way = false;
			end_child(index);
		}
	}
	if (child->is_under_way && now_ns - child->stepped_ns >= SLOWNESS_NS &&
		(child->write.device == 0 || child->write.device == probe.wal_device))
		probe.is_wal_quick = false;
	if (child->is_under_way && now_ns - child->stepped_ns >= LONG_WAIT_NS)
		slowness_observe_write(&probe.slow, child->write.directory, child->write.device, now_ns - child->stepped_ns,
							   now_ns);
}

/* Has the first child that is free make a round, if there is one. */
static void
begin_round(uint64 now_ns)
{
	ProbeRequest request;
	DiskProgress *child;
	int			index = -1;

	memset(&request, 0, sizeof(request));
	for (int i = HEALTH_TEST_WRITES - 1; i >= 0; i--)
	{
		if (probe.children[i].is_under_way)
			request.awaited[request.awaited_count++] = probe.children[i].write;
		else
			index = i;
	}
	if (index < 0 || (!jobs[index].is_running && !start_child(index)))
		return;

	/* A round begins by listing the tablespaces in the data directory. */
	child = &probe.children[index];
	memset(&child->write, 0, sizeof(child->write));
	strlcpy(child->write.directory, TABLESPACES, sizeof(child->write.directory));
	child->steps++;
	child->stepped_ns = now_ns;
	child->is_under_way = child_process_send(jobs[index].socket, &request, sizeof(request));
	has_open_files[index] = true;
}

const DiskProbe *
disk_probe_poll(bool begin)
{
	uint64		now_ns = clock_now_ns();

	for (int i = 0; i < HEALTH_TEST_WRITES; i++)
		watch_child(i, now_ns);
	if (begin)
		begin_round(now_ns);
	return &probe;
}

void
disk_probe_rest(void)
{
	static const ProbeRequest request = {.rests = true};

	memset(&probe.slow, 0, sizeof(probe.slow));
	for (int i = 0; i < HEALTH_TEST_WRITES; i++)
	{
		if (has_open_files[i] && jobs[i].is_running)
			(void) child_process_send(jobs[i].socket, &request, sizeof(request));
		has_open_files[i] = false;
	}
}
