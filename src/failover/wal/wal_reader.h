/*-------------------------------------------------------------------------
 *
 * wal_reader.h
 *		Reads pages and records from the files in pg_wal, and reports why a read has stopped.
 *
 * PostgreSQL's XLogReadRecord() returns NULL alike at the end of WAL and when a file could not be
 * read, and the server's own callbacks do not read beyond what has been replayed.  Decisions on
 * acknowledged commits rest on where WAL ends, so all of pg_leader reads WAL through this file,
 * which keeps those cases apart.  A caller must never take WAL_READ_FAILED for the end of WAL.
 *
 * Any process whose working directory is the data directory.  It needs no shared memory and takes no
 * locks.  A file that cannot be read raises no error here, since that would end a postmaster.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_READER_H
#define PG_LEADER_WAL_READER_H

#include "access/xlogreader.h"
#include "nodes/pg_list.h"

/* The result of a read. */
typedef enum WalReadResult
{
	WAL_READ_OK = 0,
	WAL_READ_AT_LIMIT,			/* the record reaches beyond WalReader.limit */
	WAL_READ_MISSING,			/* the file does not exist, or is too short */
	WAL_READ_INVALID,			/* the bytes are no valid record: WAL ends
								 * there, or is damaged */
	WAL_READ_FAILED				/* open() or read() has failed, so it is
								 * unknown what the WAL has there */
} WalReadResult;

/* Writes the path of a segment's file into "path", which has MAXPGPATH bytes. */
typedef void (*WalSegmentPath) (char *path, XLogSegNo segment);

/* The caller zeroes this structure, and sets exactly one of its first three fields. */
typedef struct WalReader
{
	/* Read each segment under the timeline that this history has for it. */
	List	   *history;

	/* Read all segments under this timeline. */
	TimeLineID	timeline;

	/* Read the files that this function names. */
	WalSegmentPath segment_path;

	/* WAL from this position on counts as absent; 0: there is no limit. */
	XLogRecPtr	limit;

	/* The result of the last read. */
	WalReadResult result;

	/* A message about the last read, unless its result was WAL_READ_OK. */
	const char *problem;

	/* With WAL_READ_FAILED: the errno of the call that has failed. */
	int			error_number;

	/* The record that was read last, for XLogRecGetData() and the like. */
	XLogReaderState *record;

	/* The address of the highest page that any read has asked for. */
	XLogRecPtr	last_page;

	/* Private: the file that is open, if any. */
	bool		is_open;
	int			fd;
	XLogSegNo	segment;
	char		path[MAXPGPATH];
} WalReader;

/* Makes wal_reader_next() read the record that begins exactly at the given position. */
extern void wal_reader_begin(WalReader *reader, XLogRecPtr position);

/*
 * Makes wal_reader_next() read the first record that begins at or after the given position.  Returns
 * false, with the reason in reader->result, if no such record can be read.
 */
extern bool wal_reader_find(WalReader *reader, XLogRecPtr position);

/* Reads the next record.  Returns false, with the reason in reader->result, if it cannot. */
extern bool wal_reader_next(WalReader *reader);

/*
 * Reads the page at the given address into "buffer", without checking its content or the limit.  Returns
 * false, with WAL_READ_MISSING or WAL_READ_FAILED in reader->result, if it cannot.
 */
extern bool wal_reader_page(WalReader *reader, XLogRecPtr address, char *buffer);

/* Closes the reader's file and frees its record.  The result of the last read stays available. */
extern void wal_reader_close(WalReader *reader);

/* Reports the last read, which has ended with WAL_READ_FAILED, by ereport() at the given level. */
extern void wal_reader_report_failure(const WalReader *reader, int elevel);

#endif							/* PG_LEADER_WAL_READER_H */
