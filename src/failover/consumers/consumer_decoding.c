/*-------------------------------------------------------------------------
 *
 * consumer_decoding.c
 *		Logical decoding waits until each record is committed.
 *
 * PostgreSQL has no hook there, but it decodes through the table RmgrTable.
 *
 * Runs in walsenders and backends that decode.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* As in standby_auth.c. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "access/xlog_internal.h"
#include "compat.h"
#include "failover/consumers/consumer_decoding.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/consumers/consumer_stream.h"
#include "failover/slots/slot_sessions.h"
#include "libpq/libpq.h"
#include "replication/decode.h"
#include "replication/walsender.h"

#if PG_VERSION_NUM >= 170000
#include "replication/slotsync.h"
#endif

typedef void (*DecodeFunction) (LogicalDecodingContext *context, XLogRecordBuffer *buffer);

static DecodeFunction server_decode[RM_MAX_ID + 1];

/* Records that end here or before need no further look. */
static XLogRecPtr known_committed = InvalidXLogRecPtr;

/*
 * A walsender reads replies, sends keepalives and applies its timeout in the callback by
 * which a plugin tells of progress within a transaction.  But it does so only when half of
 * the timeout has passed, so the timeout is off while a reply is to be read.
 */
static void
serve_client(LogicalDecodingContext *context, bool has_reply)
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
		/* Unless it was reloaded meanwhile. */
		if (wal_sender_timeout == 0)
			wal_sender_timeout = timeout;
	}
	PG_END_TRY();
}

/* Or until the client has ended the stream. */
static void
await_commit(LogicalDecodingContext *context, XLogRecPtr end)
{
	bool		has_client = am_walsender && context->update_progress != NULL;
	ConsumerWait wait = {0};

	while (!consumer_stream_is_ending())
	{
		/*
		 * The record has been replayed, so it is in the history of later
		 * timelines, too.
		 */
		TimeLineID	timeline = consumer_gate_timeline();
		bool		is_final;
		XLogRecPtr	limit = consumer_gate_limit(timeline, &is_final);
		bool		has_reply;

		if (limit >= end)
		{
			if (consumer_gate_is_on())
				known_committed = limit;
			return;
		}
		if (is_final)
			consumer_gate_refuse(timeline);
		has_reply = consumer_gate_sleep(&wait, timeline, limit, has_client);
		if (has_client)
			serve_client(context, has_reply);
	}
}

static void
decode_record(LogicalDecodingContext *context, XLogRecordBuffer *buffer)
{
	DecodeFunction decode = server_decode[XLogRecGetRmid(buffer->record)];

	slot_sessions_check_use();

	/*
	 * PostgreSQL's synchronization of slots delivers nothing, and a promotion
	 * waits for its end.
	 */
	if (buffer->endptr > known_committed && !compat_is_syncing_slots())
		await_commit(context, buffer->endptr);

	/*
	 * The record may not be committed, and is left out.  The client cannot
	 * confirm it, as nothing more is sent or read in this stream.  The next
	 * one starts from the slot's position.
	 */
	if (consumer_stream_is_ending())
		return;

	/* As LogicalDecodingProcessRecord() does. */
	if (decode != NULL)
		decode(context, buffer);
	else
		ReorderBufferProcessXid(context->reorder, XLogRecGetXid(buffer->record), buffer->origptr);
}

void
consumer_decoding_install(void)
{
	for (int id = 0; id <= RM_MAX_ID; id++)
	{
		if (!RmgrIdExists(id))
			continue;
		server_decode[id] = RmgrTable[id].rm_decode;
		RmgrTable[id].rm_decode = decode_record;
	}
}
