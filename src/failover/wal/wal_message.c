/*-------------------------------------------------------------------------
 *
 * wal_message.c
 *		Writes and reads the WAL records by which a primary sends information to its standbys.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xloginsert.h"
#include "failover/wal/wal_message.h"
#include "replication/message.h"

XLogRecPtr
wal_message_insert(const char *prefix, const void *bytes, size_t size)
{
	xl_logical_message header;

	memset(&header, 0, sizeof(header));
	header.prefix_size = strlen(prefix) + 1;
	header.message_size = size;

	XLogBeginInsert();
	XLogRegisterData((char *) &header, SizeOfLogicalMessage);
	XLogRegisterData(unconstify(char *, prefix), header.prefix_size);
	XLogRegisterData(unconstify(void *, bytes), size);

	/*
	 * Mark the record as unimportant.  Otherwise pg_leader's messages to its
	 * standbys alone would make an idle server write checkpoints and switch
	 * segments for ever.
	 */
	XLogSetRecordFlags(XLOG_MARK_UNIMPORTANT);
	return XLogInsert(RM_LOGICALMSG_ID, XLOG_LOGICAL_MESSAGE);
}

const char *
wal_message_payload(XLogReaderState *record, const char *prefix, size_t *size)
{
	const xl_logical_message *message = (const xl_logical_message *) XLogRecGetData(record);
	size_t		before = SizeOfLogicalMessage + strlen(prefix) + 1;

	if (XLogRecGetDataLen(record) < before || OidIsValid(message->dbId) ||
		memcmp(message->message, prefix, strlen(prefix) + 1) != 0)
		return NULL;
	*size = XLogRecGetDataLen(record) - before;
	return XLogRecGetData(record) + before;
}
