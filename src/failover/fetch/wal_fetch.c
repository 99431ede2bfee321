/*-------------------------------------------------------------------------
 *
 * wal_fetch.c
 *		Gets a segment that pg_wal lacks, from another member or from the archive.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "failover/fetch/wal_fetch.h"
#include "failover/server/conninfo.h"
#include "failover/wal/wal_files.h"
#include "libpq-fe.h"
#include "shared/members.h"
#include "storage/fd.h"

/*
 * Sizes in the streaming replication protocol: the header of a message with WAL, a keepalive message, and a
 * standby's status reply.
 */
#define WAL_HEADER_SIZE		25
#define KEEPALIVE_SIZE		18
#define REPLY_SIZE			34

typedef struct WalDownload
{
	PGconn	   *connection;		/* NULL: none is open */
	const WalSource *source;
	TimeLineID	timeline;
	XLogRecPtr	position;		/* of the next byte that is to be written */

	/*
	 * The last message received, its length, and how much of it has been
	 * consumed.  It is kept because its WAL may reach into the next segment.
	 */
	char	   *message;
	int			length;
	int			used;
} WalDownload;

static WalDownload stream;

void
wal_fetch_prepare(WalSource *source, const PublishedState *published, int32 node_id,
				  const char *application_name)
{
	source->application_name = application_name;
	peer_probe_prepare(&source->probe, published, node_id);
	source->host = pstrdup(members_address(node_id)->host);
	source->end = published->peers[node_id].position.lsn;
}

void
wal_fetch_close(void)
{
	PQfreemem(stream.message);
	PQfinish(stream.connection);
	memset(&stream, 0, sizeof(stream));
}

/* Returns a short reason why a result is not the expected stream of WAL, and frees the result. */
static const char *
describe(PGresult *result)
{
	const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
	const char *message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);

	/*
	 * Shorten the server's message about a removed segment to one word, since
	 * the text goes into the node's one-line status note, which has little
	 * room, and the caller names the segment anyway.
	 */
	if (state != NULL && strcmp(state, "58P01") == 0)
		message = "removed";
	else if (message == NULL)
		message = PQresultStatus(result) == PGRES_FATAL_ERROR ? PQerrorMessage(stream.connection) :
			"its timeline ends earlier";
	message = pchomp(message);
	PQclear(result);
	return message;
}

/*
 * Connects to the node from which WAL is fetched, and starts physical replication at the given
 * position, in place of any open stream.  Returns why that has failed, or NULL.
 */
static const char *
open_stream(const WalSource *source, TimeLineID timeline, XLogRecPtr position)
{
	const ConnstrItem items[] = {
		{"hostaddr", source->probe.address},
		{"application_name", source->application_name},
		{NULL}
	};
	const char *conninfo = conninfo_for_rejoin(PrimaryConnInfo, source->host, source->probe.port, true);
	PGresult   *result;

	wal_fetch_close();
	stream.source = source;
	stream.timeline = timeline;
	stream.position = position;
	stream.connection = PQconnectdb(connstr_change(conninfo, items, NULL));
	if (PQstatus(stream.connection) != CONNECTION_OK)
		return pchomp(PQerrorMessage(stream.connection));
	result = PQexec(stream.connection,
					psprintf("START_REPLICATION PHYSICAL %X/%X TIMELINE %u", LSN_FORMAT_ARGS(position), timeline));
	if (PQresultStatus(result) != PGRES_COPY_BOTH)
		return describe(result);
	PQclear(result);
	return NULL;
}

/*
 * Waits until stream.message has WAL that is not consumed yet.  Returns why the stream has ended, or NULL.  A
 * keepalive that asks for a reply gets one with all positions zero, which confirms nothing, but keeps the
 * source from running into wal_sender_timeout.
 */
static const char *
receive_wal(void)
{
	static const char reply[REPLY_SIZE] = {'r'};

	while (stream.used == stream.length)
	{
		PQfreemem(stream.message);
		stream.message = NULL;
		stream.length = PQgetCopyData(stream.connection, &stream.message, false);
		if (stream.length < 0)
			return describe(PQgetResult(stream.connection));
		stream.used = stream.message[0] == 'w' ? Min(WAL_HEADER_SIZE, stream.length) : stream.length;
		if (stream.message[0] == 'k' && stream.length >= KEEPALIVE_SIZE && stream.message[KEEPALIVE_SIZE - 1] &&
			(PQputCopyData(stream.connection, reply, sizeof(reply)) <= 0 || PQflush(stream.connection) != 0))
			return pchomp(PQerrorMessage(stream.connection));
	}
	return NULL;
}

const char *
wal_fetch_from_node(const WalSource *source, TimeLineID timeline, XLogSegNo segment,
					const char *path, void (*progress) (void))
{
	XLogRecPtr	begin = segment * wal_segment_size;
	XLogRecPtr	end = begin + wal_segment_size;
	const char *error = NULL;
	int			fd;

	/*
	 * Do not ask a source that lacks part of the segment, because its
	 * walsender would wait for the rest.
	 */
	if (source->end < end)
		return "has yet to receive it";
	if (stream.source != source || stream.timeline != timeline || stream.position != begin)
		error = open_stream(source, timeline, begin);
	if (error != NULL)
		return error;
	fd = OpenTransientFile(path, O_WRONLY | O_CREAT | O_TRUNC | PG_BINARY);
	while (fd >= 0 && stream.position < end && (error = receive_wal()) == NULL)
	{
		ssize_t		written = write(fd, stream.message + stream.used,
									Min(stream.length - stream.used, end - stream.position));

		if (written <= 0)
			break;
		stream.used += (int) written;
		stream.position += written;
		if (progress != NULL)
			progress();
	}
	if (error == NULL && stream.position < end)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s\": %m", path)));
	(void) CloseTransientFile(fd);
	return error;
}

/*
 * Returns whether the archive's timeline of that number is this cluster's, by comparing its history file with
 * the local one.  Another server may have archived a different timeline under the same number.  Such a server
 * would have archived its history file first, so a timeline without a history file in the archive is accepted.
 */
static bool
is_own_timeline(RestoreFunction restore, TimeLineID timeline, const char *path)
{
	char		name[MAXFNAMELEN];
	char		own_path[MAXPGPATH];
	RestoreResult result;

	TLHistoryFileName(name, timeline);
	TLHistoryFilePath(own_path, timeline);
	result = timeline == 1 ? RESTORE_FAILED : restore(name, path);
	if (result != RESTORE_FOUND)
		return result == RESTORE_FAILED;
	if (wal_files_match(path, own_path, -1))
		return true;
	ereport(WARNING,
			(errmsg("timeline %u in the archive is not that of this cluster", timeline),
			 errdetail("The archive's file \"%s\" differs from the leader's.", name),
			 errhint("Move the other server's files of that timeline out of the archive.")));
	return false;
}

bool
wal_fetch_from_archive(RestoreFunction restore, TimeLineID *checked, TimeLineID timeline,
					   XLogSegNo segment, const char *path)
{
	char		name[MAXFNAMELEN];

	if (timeline != *checked && !is_own_timeline(restore, timeline, path))
		return false;
	*checked = timeline;
	XLogFileName(name, timeline, segment, wal_segment_size);
	return restore(name, path) == RESTORE_FOUND;
}
