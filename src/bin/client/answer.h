/*-------------------------------------------------------------------------
 *
 * answer.h
 *		Waits for the answer of one server, with a time limit.
 *
 * TCP keepalives do not end such a wait: the kernel of a frozen server still
 * answers them, and they get through on a path that loses larger packets.  So
 * a connection is abandoned when its server has sent nothing for too long.
 * The connection then behaves like one that was lost, and ctl_answer_error()
 * reports the timeout.  A --timeout below that limit ends the program instead,
 * unless the command has begun to change something.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ANSWER_H
#define CTL_ANSWER_H

#include "libpq-fe.h"

/*
 * Sets the time limit from the value of --timeout, which is negative if the
 * option was not given.
 */
extern void ctl_answer_set_timeout(int64 timeout_us);

/*
 * Returns how long the server on this connection may send nothing before the
 * connection is abandoned.
 */
extern int64 ctl_answer_limit_us(const PGconn *connection);

/*
 * Must be called for each new connection, which may have the address of one that has timed out.  However short
 * --timeout is, an answer gets a part of the time that a login may take.
 */
extern void ctl_answer_begin(const PGconn *connection, int64 login_limit_us);

/* Says whether a healthy server may take long for the next statements, so that its silence must not end the program. */
extern void ctl_answer_expect_work(bool is_expected);

/*
 * Waits until the server has sent more data, and reads the data.  Returns
 * false if the connection is lost, or was abandoned after the time limit.
 */
extern bool ctl_answer_await(PGconn *connection);

/* Waits for the results of the query that was sent, and returns the last one, as PQexec() would. */
extern PGresult *ctl_answer_take(PGconn *connection);

/* Was the connection abandoned because its server exceeded the time limit? */
extern bool ctl_answer_is_overdue(const PGconn *connection);

/*
 * Returns the connection's error message, allocated.  Unlike PQerrorMessage(),
 * this also explains a timeout.
 */
extern char *ctl_answer_error(const PGconn *connection);

#endif							/* CTL_ANSWER_H */
