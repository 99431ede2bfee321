/*-------------------------------------------------------------------------
 *
 * client_output.c
 *		Lets pg_leader watch, hold back and discard what a process sends to its client.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* No field of struct Port is used here, so the headers of the libraries behind those fields are not needed. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "internals/callback_list.h"
#include "internals/client_output.h"
#include "libpq/libpq.h"
#include "tcop/tcopprot.h"

static CALLBACK_LIST(MessageCallback) message_callbacks;
static CALLBACK_LIST(TurnCallback) turn_callbacks;
static const StreamHolder *stream_holder = NULL;

/* The server's original PqCommMethods, which is NULL until own_methods has replaced it. */
static const PQcommMethods *socket_methods = NULL;
static PQcommMethods own_methods;

/* Replaces PqCommMethods->putmessage: runs the callbacks, and then sends the message. */
static int
put_message(char type, const char *body, size_t length)
{
	for (int i = message_callbacks.count - 1; i >= 0; i--)
		message_callbacks.items[i] (type, body);
	return socket_methods->putmessage(type, body, length);
}

/*
 * Replaces PqCommMethods->is_send_pending, which a walsender calls in each iteration of its loops.  Runs the
 * callbacks, and counts output that pg_leader holds back from the client as pending.
 */
static bool
is_send_pending(void)
{
	for (int i = turn_callbacks.count - 1; i >= 0; i--)
		turn_callbacks.items[i] ();
	return (stream_holder != NULL && stream_holder->is_holding()) || socket_methods->is_send_pending();
}

static void
install_once(void)
{
	if (socket_methods != NULL)
		return;
	socket_methods = PqCommMethods;
	own_methods = *socket_methods;
	own_methods.putmessage = put_message;
	own_methods.is_send_pending = is_send_pending;
	PqCommMethods = &own_methods;
}

void
client_output_before_message(MessageCallback callback)
{
	callback_list_add(message_callbacks, callback);
	install_once();
}

void
client_output_on_turn(TurnCallback callback)
{
	callback_list_add(turn_callbacks, callback);
	install_once();
}

void
client_output_hold_stream(const StreamHolder *holder)
{
	if (stream_holder != NULL)
		elog(FATAL, "the stream of this process already has a holder");
	install_once();
	stream_holder = holder;
	own_methods.putmessage_noblock = holder->put;
	own_methods.flush_if_writable = holder->flush;
}

void
client_output_socket_put(char type, const char *body, size_t length)
{
	socket_methods->putmessage_noblock(type, body, length);
}

int
client_output_socket_flush(void)
{
	return socket_methods->flush_if_writable();
}

bool
client_output_socket_is_pending(void)
{
	return socket_methods->is_send_pending();
}

bool
client_output_is_pending(void)
{
	return pq_is_send_pending();
}

void
client_output_stop(void)
{
	whereToSendOutput = DestNone;
}

const char *
client_output_command(void)
{
	return debug_query_string;
}
