/*-------------------------------------------------------------------------
 *
 * consumer_decoding.c
 *		Makes logical decoding wait until each record is committed.
 *
 * Runs in walsenders and backends that decode.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/consumers/consumer_decoding.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/consumers/consumer_stream.h"
#include "failover/slots/slot_sessions.h"
#include "internals/decoding_hook.h"
#include "internals/server_slot.h"

/* The last commit position that this process has seen.  Records that end at or before it need no further check. */
static XLogRecPtr known_committed = InvalidXLogRecPtr;

/* Waits until the WAL up to "end" is committed, or until the client has ended the stream. */
static void
await_commit(struct LogicalDecodingContext *context, XLogRecPtr end)
{
	bool		has_client = decoding_hook_has_client(context);
	ConsumerWait wait = {0};

	while (!consumer_stream_is_ending())
	{
		/*
		 * Ask about the server's current timeline.  The record has been
		 * written or replayed here, so it is in that timeline's history even
		 * if it belongs to an earlier one.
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
			decoding_hook_serve_client(context, has_reply);
	}
}

/* Waits until the record that ends at "end" may be decoded.  Returns false if it is to be left out. */
static bool
admit_record(struct LogicalDecodingContext *context, XLogRecPtr end)
{
	slot_sessions_check_use();

	/*
	 * PostgreSQL's own synchronization of slots does not wait here.  It
	 * delivers nothing to a consumer, and waiting would hold up a promotion,
	 * which waits for the synchronization to end.
	 */
	if (end > known_committed && !server_slot_is_syncing())
		await_commit(context, end);

	/*
	 * If the client has ended the stream, the record may not be committed,
	 * and is left out.  The client cannot confirm it, as nothing more is sent
	 * or read in this stream.  The next one starts from the slot's position.
	 */
	return !consumer_stream_is_ending();
}

void
consumer_decoding_install(void)
{
	decoding_hook_install(admit_record);
}
