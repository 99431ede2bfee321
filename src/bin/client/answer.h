/*-------------------------------------------------------------------------
 *
 * answer.h
 *		Waits for the answer of one server, but not for ever.
 *
 * Keepalives do not end such a wait: the kernel of a frozen server answers them, and they pass
 * where larger packets are lost.  So a connection is given up when its server has sent nothing
 * for too long.  It then behaves like one that was lost, and ctl_answer_error() tells why.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ANSWER_H
#define CTL_ANSWER_H

#include "libpq-fe.h"

#define CTL_SILENCE_HINT \
"The server may hang, or the network may lose large packets.  Check the MTU of the path to that host."

/* Takes the value of --timeout, which is negative if it was not given. */
extern void ctl_answer_set_timeout(int64 timeout_us);

/* How long a server may be silent on that connection. */
extern int64 ctl_answer_limit_us(const PGconn *connection);

/* To be called for each new connection. */
extern void ctl_answer_begin(const PGconn *connection);

/* Waits until the server has sent more, and reads that.  False: the connection is lost, or given up. */
extern bool ctl_answer_await(PGconn *connection);

/* The last result of what was sent, as PQexec() would return it. */
extern PGresult *ctl_answer_take(PGconn *connection);

/* Was it given up? */
extern bool ctl_answer_is_overdue(const PGconn *connection);

/* Instead of PQerrorMessage(); allocated. */
extern char *ctl_answer_error(const PGconn *connection);

#endif							/* CTL_ANSWER_H */
