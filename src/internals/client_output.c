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
#include "nodes/pg_list.h"
#include "tcop/tcopprot.h"
#include "utils/memutils.h"

static CALLBACK_LIST(MessageCallback) message_callbacks;
static CALLBACK_LIST(TurnCallback) turn_callbacks;
static const StreamHolder *stream_holder = NULL;

/* The server's original PqCommMethods, which is NULL until own_methods has replaced it. */
static const PQcommMethods *socket_methods = NULL;
static PQcommMethods own_methods;

/* A message that waits for the end of the login. */
typedef struct HeldMessage
{
	char		type;
	size_t		length;
	char		body[FLEXIBLE_ARRAY_MEMBER];
} HeldMessage;

static bool is_holding_login = false;
static List *held_messages = NIL;

static int
send_message(char type, const char *body, size_t length)
{
	for (int i = message_callbacks.count - 1; i >= 0; i--)
		message_callbacks.items[i] (type, body);
	return socket_methods->putmessage(type, body, length);
}

static void
hold_message(char type, const char *body, size_t length)
{
	MemoryContext former = MemoryContextSwitchTo(TopMemoryContext);
	HeldMessage *message = palloc(offsetof(HeldMessage, body) + length);

	message->type = type;
	message->length = length;
	if (length > 0)
		memcpy(message->body, body, length);
	held_messages = lappend(held_messages, message);
	MemoryContextSwitchTo(former);
}

static void
release_login(void)
{
	ListCell   *cell;

	is_holding_login = false;
	foreach(cell, held_messages)
	{
		const HeldMessage *message = lfirst(cell);

		(void) send_message(message->type, message->body, message->length);
	}
	client_output_drop_login();
}

/*
 * Replaces PqCommMethods->putmessage: runs the callbacks, and then sends the message.  A login ends with
 * ReadyForQuery or with ErrorResponse.
 */
static int
put_message(char type, const char *body, size_t length)
{
	if (is_holding_login && type != 'Z' && type != 'E')
	{
		hold_message(type, body, length);
		return 0;
	}
	if (is_holding_login)
		release_login();
	return send_message(type, body, length);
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
client_output_hold_login(void)
{
	is_holding_login = true;
	install_once();
}

bool
client_output_is_holding_login(void)
{
	return is_holding_login;
}

void
client_output_drop_login(void)
{
	list_free_deep(held_messages);
	held_messages = NIL;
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
