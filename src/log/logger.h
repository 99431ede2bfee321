/*-------------------------------------------------------------------------
 *
 * logger.h
 *		Hands the events of the algorithm log to a separate process, the logger, which writes them and
 *		may block on the disk.
 *
 * Only the ticker calls these functions.  It collects events in a buffer.  Once in each iteration of
 * its loop, it sends the logger as much as the socket takes without waiting.  It keeps the events
 * until the logger has confirmed them as written, because another logger may have to write them.
 * Events that do not fit into the buffer are counted, and a LOG_EVENT_LOST before the next event that
 * does fit reports their number.
 *
 * The logger is a child of the ticker.  It is not a server process and has no shared memory, so a disk
 * that hangs blocks only the logger.  There is one logger for each opening of the file: a reload ends
 * it, once it has written what it was given, and starts the next.
 *
 * One limitation: a logger that hangs is abandoned at a reload, and exits when the kernel lets it.
 * What it has written by then is in the file twice, if its successor writes to the same file.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOGGER_H
#define PG_LEADER_LOGGER_H

#include "log/event_fields.h"

/* True if logger_turn() may have work to do. */
extern bool logger_is_active;

/*
 * To be called at the ticker's start.  It registers an exit callback that waits briefly for the last
 * events to be written.
 */
extern void logger_begin(void);

/*
 * Appends an event to the buffer, or counts it as lost if there is no room.  It never waits, and makes
 * no system call.
 */
extern void logger_put(const LogEvent *event);

/*
 * Starts a logger if necessary, sends it the new events, and reports in the server log if the file
 * cannot be written.  If "more" is false, no further events will come, and the logger exits after the
 * last one.  To be called once in each iteration of the ticker's loop.  It never waits.
 */
extern void logger_turn(bool more);

/*
 * Has the log file reopened after a reload.  Events that have not been sent to the logger yet go into
 * the newly opened file.
 */
extern void logger_reopen(void);

#endif							/* PG_LEADER_LOGGER_H */
