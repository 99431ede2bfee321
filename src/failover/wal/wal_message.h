/*-------------------------------------------------------------------------
 *
 * wal_message.h
 *		The records by which a primary tells its standbys something.
 *
 * They are logical messages that belong to no database.  So no user can forge one, no
 * subscriber gets one, and a server that does not know the prefix replays it as nothing.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_MESSAGE_H
#define PG_LEADER_WAL_MESSAGE_H

#include "access/xlogreader.h"

/* Returns the end of the record, which is not flushed yet. */
extern XLogRecPtr wal_message_insert(const char *prefix, const void *bytes, size_t size);

/* The unaligned bytes in a record of RM_LOGICALMSG_ID; NULL: it is another message. */
extern const char *wal_message_payload(XLogReaderState *record, const char *prefix, size_t *size);

#endif							/* PG_LEADER_WAL_MESSAGE_H */
