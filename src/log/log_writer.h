/*-------------------------------------------------------------------------
 *
 * log_writer.h
 *		The logger process, which turns the events of the algorithm log into lines, and writes them.
 *
 * The ticker starts that process, and sends it the events (logger.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOG_WRITER_H
#define PG_LEADER_LOG_WRITER_H

/* The report that the logger sends to the ticker after each attempt to write. */
typedef struct LogWriterAnswer
{
	uint32		written;		/* bytes of events whose lines this attempt
								 * has written */
	int			error_number;	/* errno of a failure, or 0; the logger keeps
								 * retrying */
	bool		is_open;		/* the failure was in writing the file, not in
								 * opening it */
} LogWriterAnswer;

/*
 * The main function of the logger.  It reads events from the socket until end of file, and writes
 * their lines to pg_leader.log_file, or to the server log if that is not set.  Each event is sent as
 * its size (a uint32), followed by that many bytes of a LogEvent.
 */
extern void log_writer_run(int socket, const void *argument);

#endif							/* PG_LEADER_LOG_WRITER_H */
