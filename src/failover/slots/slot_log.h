/*-------------------------------------------------------------------------
 *
 * slot_log.h
 *		The primary writes its replication slots to WAL.
 *
 * The record is a non-transactional logical message of no database.  SQL cannot write
 * one, no decoder shows it, and a server without pg_leader replays it as nothing.
 *
 * The catalog rows that the last list needs are kept until the next list is in WAL.  So
 * every prefix of the WAL has the rows for the slots that it describes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_LOG_H
#define PG_LEADER_SLOT_LOG_H

#include "access/xlogreader.h"

/*
 * Failover worker: log the slots if that is due.  With pg_leader.failover_slots off,
 * withdraw what was logged.  Returns a sentence for "note".
 */
extern const char *slot_log_changes(void);

/* Session: log them now, and return the end of the flushed record.  Or ereport(ERROR)s. */
extern XLogRecPtr slot_log_now(void);

/* The bytes of the list in a record of RM_LOGICALMSG_ID; NULL: it is another message. */
extern const char *slot_log_payload(XLogReaderState *record, size_t *size);

#endif							/* PG_LEADER_SLOT_LOG_H */
