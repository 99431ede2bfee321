/*-------------------------------------------------------------------------
 *
 * logger.h
 *		Hands the events of the algorithm log to a process of its own, which
 *		writes them and may be left waiting for the disk.
 *
 * The ticker alone uses this.  It keeps events in a buffer, once a turn gives
 * the logger as much as that takes without waiting, and keeps them until the
 * logger has written them: another one may have to.  What finds no room in the
 * buffer is counted, and the next event that does tells of it (LOG_EVENT_LOST).
 *
 * The logger, a child of the ticker, is no process of the server's and has
 * nothing of its memory, so a disk that hangs keeps nothing but the logger.
 * There is one for each opening of the file: a reload ends it, once it has
 * written what it was given, and starts the next.
 *
 * Where that ends: a logger that hangs is given up at a reload, and ends when
 * the kernel lets it go.  What it has written by then is in the file twice, if
 * its successor was given the same one.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOGGER_H
#define PG_LEADER_LOGGER_H

#include "log/event_fields.h"

/* Is there anything that logger_turn() would have to do? */
extern bool logger_is_active;

/* Start of the ticker: at its end, wait a moment for the last events. */
extern void logger_begin(void);

/* Log this.  Waits for nothing, and makes no system call. */
extern void logger_put(const LogEvent *event);

/*
 * Once a turn: start a logger if need be, hand over what is new, and say in the
 * server's log if the file cannot be written.  If there will be no "more" events,
 * the logger ends with the last one.  Waits for nothing.
 */
extern void logger_turn(bool more);

/* After a reload: what was not handed over yet goes into the newly opened file. */
extern void logger_reopen(void);

/* What the logger tells the ticker, as often as there is something new. */
typedef struct LogWriterAnswer
{
	uint32		written;		/* bytes of events whose lines are written */
	int			error_number;	/* errno; else 0.  It goes on trying */
	bool		is_open;		/* the error came in writing, not in opening */
} LogWriterAnswer;

/*
 * Write events, as they come in from the socket, into pg_leader.log_file or,
 * without one, into the server log, until the socket is at its end.  Each event
 * is its size (uint32) and as many bytes of a LogEvent.
 */
extern void log_writer_run(int socket, const void *argument);

#endif							/* PG_LEADER_LOGGER_H */
