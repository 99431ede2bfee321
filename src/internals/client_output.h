/*-------------------------------------------------------------------------
 *
 * client_output.h
 *		Lets pg_leader watch, hold back and discard what a process sends to its client.
 *
 * Walsenders have no hooks, but all their output goes through the table PqCommMethods, which can be replaced.
 * Callbacks are added in the process itself, after its client has logged in.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLIENT_OUTPUT_H
#define PG_LEADER_CLIENT_OUTPUT_H

/* "type" is the first byte of a message of the protocol, and "body" what follows its length. */
typedef void (*MessageCallback) (char type, const char *body);
typedef void (*TurnCallback) (void);

/*
 * Calls "callback" before each message that may block, which is any but those within a stream of WAL.  The callback may
 * wait, or raise an error.  The one that was added last runs first.
 */
extern void client_output_before_message(MessageCallback callback);

/*
 * Calls "callback" in each iteration of any loop in which a streaming
 * walsender waits.  In the main loop, that is right after the walsender has
 * read its client's replies.  Other code that asks whether output is pending
 * calls it, too.
 */
extern void client_output_on_turn(TurnCallback callback);

/*
 * Holds back all messages until the login has succeeded or failed.  After a call in session_hook_after_login(), the
 * first of them is the one that reports a successful authentication.
 */
extern void client_output_hold_login(void);
extern bool client_output_is_holding_login(void);

/* Discards what is held back, so that the next error reaches the client as the answer to its authentication. */
extern void client_output_drop_login(void);

/*
 * A "holder" consists of functions that stand between a streaming walsender
 * and its socket.  While is_holding() returns true, the walsender believes
 * that output is pending: it reads no more WAL, but goes on with replies,
 * keepalives and timeouts.
 */
typedef struct StreamHolder
{
	/* Gets each CopyData and CopyDone message of a stream. */
	void		(*put) (char type, const char *body, size_t length);

	/* Sends what can be sent.  Returns 0, or EOF if the connection is lost. */
	int			(*flush) (void);
	bool		(*is_holding) (void);
} StreamHolder;

/*
 * Installs the holder of this process's stream.  There can be only one, and it
 * has to last as long as the process.
 */
extern void client_output_hold_stream(const StreamHolder *holder);

/*
 * The holder uses these to queue a message on the socket, to flush it, and to
 * ask whether output is pending.  None of them blocks, and the flush returns 0
 * or EOF.
 */
extern void client_output_socket_put(char type, const char *body, size_t length);
extern int	client_output_socket_flush(void);
extern bool client_output_socket_is_pending(void);

/* Any process with a client: is there output that has not been sent yet? */
extern bool client_output_is_pending(void);

/* Any process: sends no more messages to the client, not even the error with which the process ends. */
extern void client_output_stop(void);

/* Returns the text of the replication command or statement that is being answered, or NULL. */
extern const char *client_output_command(void);

#endif							/* PG_LEADER_CLIENT_OUTPUT_H */
