/*-------------------------------------------------------------------------
 *
 * wal_message.h
 *		Writes and reads the WAL records by which a primary sends information to its standbys.
 *
 * The records are logical messages that belong to no database.  So no user can forge one, no subscriber
 * receives one, and a server that does not know the prefix ignores the record.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_MESSAGE_H
#define PG_LEADER_WAL_MESSAGE_H

#include "access/xlogreader.h"

/*
 * Inserts a message with the given prefix and content into the WAL.  Returns the end of the record, which is
 * not flushed yet.
 */
extern XLogRecPtr wal_message_insert(const char *prefix, const void *bytes, size_t size);

/*
 * Returns the content of a record of RM_LOGICALMSG_ID, which is not aligned, and sets *size.  Returns NULL if
 * the record is not a message of wal_message_insert() with that prefix.
 */
extern const char *wal_message_payload(XLogReaderState *record, const char *prefix, size_t *size);

#endif							/* PG_LEADER_WAL_MESSAGE_H */
