/*-------------------------------------------------------------------------
 *
 * progress.c
 *		Records how far this node's WAL has come, in a file outside of the data directory.
 *
 * Written by the walreceiver and the failover worker; also read by the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog.h"
#include "common/file_perm.h"
#include "common/server_files.h"
#include "failover/wal/progress.h"
#include "guc_values.h"
#include "port/checksum.h"

#define PROGRESS_FORMAT		1

/* Where the fields of a line begin; see format_line(). */
#define NODE_OFFSET			19
#define TIMELINE_OFFSET		22
#define LINE_LENGTH			57

typedef enum ProgressLine
{
	LINE_CONFIRMED = 0,
	LINE_COMMITTED,
	LINE_COUNT
} ProgressLine;

static const RaftPosition none = {0, 0};

/* For each line of the file, the position that this process has last read or written. */
static RaftPosition recorded[LINE_COUNT];
static bool is_loaded[LINE_COUNT];

static void
make_path(char *path)
{
	snprintf(path, MAXPGPATH, "%s/" STATE_PROGRESS_NAME, guc_state_directory);
}

/*
 * Formats one line of the file that records this node's WAL progress, with its checksum, into "text",
 * which has LINE_LENGTH + 1 bytes.
 */
static void
format_line(char *text, int node_id, const RaftPosition *position)
{
	uint64		database = GetSystemIdentifier();
	int			length;

	length = snprintf(text, LINE_LENGTH + 1, "%X %016llX %02X %08X %016llX ",
					  PROGRESS_FORMAT, (unsigned long long) database, node_id,
					  (uint32) position->timeline, (unsigned long long) position->lsn);
	snprintf(text + length, LINE_LENGTH + 1 - length, "%08X\n", checksum_of(text, length));
}

/*
 * Reads the WAL position in one line of the file that records this node's progress.  Returns false,
 * with *position zeroed, if the line is missing, damaged, or not meant for this database and node.
 * The line is verified by formatting its position again and comparing the text.
 */
static bool
read_line(ProgressLine line, RaftPosition *position)
{
	char		path[MAXPGPATH];
	char		text[LINE_LENGTH + 1] = "";
	char		expected[LINE_LENGTH + 1];
	char	   *rest;
	RaftPosition found;
	int			fd;

	memset(position, 0, sizeof(*position));
	make_path(path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 ? errno != ENOENT : pread(fd, text, LINE_LENGTH, (off_t) line * LINE_LENGTH) < 0)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	if (fd >= 0)
		close(fd);

	found.timeline = (uint32) strtou64(text + TIMELINE_OFFSET, &rest, 16);
	found.lsn = strtou64(rest, NULL, 16);

	/*
	 * The committed position is valid under any node ID, since a node that
	 * joins a cluster again may get another ID.
	 */
	format_line(expected, line == LINE_COMMITTED ? (uint8) strtou64(text + NODE_OFFSET, NULL, 16) : guc_node_id,
				&found);
	if (memcmp(text, expected, LINE_LENGTH) != 0)
		return false;
	*position = found;
	return true;
}

/*
 * Overwrites one line of the file that records this node's WAL progress, without a sync.  A failure
 * raises no error, and only the first of several in a row is logged.
 */
static void
write_line(ProgressLine line, const RaftPosition *position)
{
	static int	fd = -1;
	static bool has_failed = false;
	char		path[MAXPGPATH];
	char		text[LINE_LENGTH + 1];

	format_line(text, guc_node_id, position);
	if (fd < 0)
	{
		make_path(path);
		fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, pg_file_create_mode);
	}
	if (fd >= 0)
	{
		errno = ENOSPC;			/* a short write does not set errno */
		if (pwrite(fd, text, LINE_LENGTH, (off_t) line * LINE_LENGTH) == LINE_LENGTH)
		{
			recorded[line] = *position;
			has_failed = false;
			return;
		}
	}
	if (!has_failed)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s/%s\": %m", guc_state_directory, STATE_PROGRESS_NAME),
				 errdetail("Until a write succeeds, this node would not notice the loss of recent WAL.")));
	has_failed = true;
}

/*
 * Returns the WAL position in one line of the file that records this node's progress.  The line is
 * read from disk only on this process's first call.
 */
static const RaftPosition *
load_line(ProgressLine line)
{
	if (!is_loaded[line])
		(void) read_line(line, &recorded[line]);
	is_loaded[line] = true;
	return &recorded[line];
}

static void
raise_line(ProgressLine line, const RaftPosition *position)
{
	if (raft_compare_positions(position, load_line(line)) > 0)
		write_line(line, position);
}

bool
progress_read_confirmed(RaftPosition *confirmed)
{
	return read_line(LINE_CONFIRMED, confirmed);
}

RaftPosition
progress_read_committed(void)
{
	RaftPosition committed;

	(void) read_line(LINE_COMMITTED, &committed);
	return committed;
}

void
progress_raise_confirmed(const RaftPosition *position)
{
	raise_line(LINE_CONFIRMED, position);
}

void
progress_raise_committed(const RaftPosition *position)
{
	raise_line(LINE_COMMITTED, position);
}

void
progress_reset_confirmed(void)
{
	RaftPosition former;

	if (read_line(LINE_CONFIRMED, &former) && raft_is_known(&former))
		write_line(LINE_CONFIRMED, &none);
}

void
progress_limit_confirmed(uint64 timeline)
{
	RaftPosition former;

	if (read_line(LINE_CONFIRMED, &former) && former.timeline > timeline)
		write_line(LINE_CONFIRMED, &none);
}

void
progress_limit_committed(uint64 timeline)
{
	if (load_line(LINE_COMMITTED)->timeline > timeline)
		write_line(LINE_COMMITTED, &none);
}
