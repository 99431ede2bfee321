/*-------------------------------------------------------------------------
 *
 * decoding_hook.c
 *		Calls pg_leader before logical decoding looks at a WAL record.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* No field of struct Port is used here, so the headers of the libraries behind those fields are not needed. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "access/xlog_internal.h"
#include "internals/decoding_hook.h"
#include "internals/expectation.h"
#include "libpq/libpq.h"
#include "replication/decode.h"
#include "replication/walsender.h"

typedef void (*DecodeFunction) (LogicalDecodingContext *context, XLogRecordBuffer *buffer);

/* The original decode function of each resource manager; NULL if its records are not decoded. */
static DecodeFunction server_decode[RM_MAX_ID + 1];
static DecodingGate record_gate = NULL;

/*
 * Replaces the decode function of every resource manager: asks the callback record_gate whether the record may
 * be decoded, and if so decodes the record as usual.
 */
static void
decode_record(LogicalDecodingContext *context, XLogRecordBuffer *buffer)
{
	DecodeFunction decode = server_decode[XLogRecGetRmid(buffer->record)];

	if (!record_gate(context, buffer->endptr))
		return;

	/* The rest is what LogicalDecodingProcessRecord() would have done. */
	if (decode != NULL)
		decode(context, buffer);
	else
		ReorderBufferProcessXid(context->reorder, XLogRecGetXid(buffer->record), buffer->origptr);
}

void
decoding_hook_install(DecodingGate gate)
{
	if (record_gate != NULL)
		elog(FATAL, "logical decoding already has a gate");
	expectation_check(RmgrTable[RM_XACT_ID].rm_decode != NULL, "commits are decoded through RmgrTable");
	record_gate = gate;
	for (int id = 0; id <= RM_MAX_ID; id++)
	{
		if (!RmgrIdExists(id))
			continue;
		server_decode[id] = RmgrTable[id].rm_decode;
		RmgrTable[id].rm_decode = decode_record;
	}
}

bool
decoding_hook_has_client(const LogicalDecodingContext *context)
{
	return am_walsender && context->update_progress != NULL;
}

/*
 * Lets a waiting walsender serve its client, by calling update_progress, the
 * callback by which a plugin reports progress within a transaction.  The
 * walsender reads replies there only when half of wal_sender_timeout has
 * passed since the last one.  So the timeout is set to 0 for this call if a
 * reply is waiting to be read.
 */
void
decoding_hook_serve_client(LogicalDecodingContext *context, bool has_reply)
{
	int			timeout = wal_sender_timeout;

	/*
	 * A keepalive may have been queued just before this record was read.  If
	 * the connection is lost, the next check for interrupts ends the process.
	 */
	(void) pq_flush_if_writable();

	context->end_xact = false;
	if (has_reply && !pq_is_send_pending())
		wal_sender_timeout = 0;
	PG_TRY();
	{
		context->update_progress(context, InvalidXLogRecPtr, InvalidTransactionId, false);
	}
	PG_FINALLY();
	{
		/* Restore the timeout, unless a reload has set it meanwhile. */
		if (wal_sender_timeout == 0)
			wal_sender_timeout = timeout;
	}
	PG_END_TRY();
}
