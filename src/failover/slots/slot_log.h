/*-------------------------------------------------------------------------
 *
 * slot_log.h
 *		Writes the list of the primary's replication slots to WAL.
 *
 * The record is a non-transactional logical message that belongs to no database.  SQL cannot write
 * such a message, no decoder shows it, and a server without pg_leader ignores it in replay.
 *
 * The catalog rows that the last list needs are kept until the next list is in WAL.  So every prefix
 * of the WAL has the rows for the slots that it describes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_LOG_H
#define PG_LEADER_SLOT_LOG_H

#include "access/xlogreader.h"

/*
 * Writes the list of slots to WAL if it has changed or has to be repeated.  If
 * pg_leader.failover_slots is off, it withdraws the slots that were logged before.  Returns a sentence
 * for the node's note if that fails, and otherwise "".  "is_last" says that this server is about to
 * hand over or to stop.  For the failover worker.
 */
extern const char *slot_log_changes(bool is_last);

/*
 * Writes a complete list of slots to WAL at once, flushes it, and returns the end of its record.
 * Raises an error on failure.  For sessions.
 */
extern XLogRecPtr slot_log_now(void);

/*
 * Returns the encoded list of slots in a record of RM_LOGICALMSG_ID, and sets *size to its length.
 * Sets *is_packed to whether it needs slot_list_unpack().  Returns NULL if the record is some other message.
 */
extern const char *slot_log_payload(XLogReaderState *record, size_t *size, bool *is_packed);

#endif							/* PG_LEADER_SLOT_LOG_H */
