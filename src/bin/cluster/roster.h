/*-------------------------------------------------------------------------
 *
 * roster.h
 *		The one way in which a command asks the servers of a cluster.
 *
 * A roster is a Ctl with a list of servers, all of which are asked at the same time, so that several silent ones
 * cost no more time than one.  main.c makes the roster of a command whose user names servers.  The commands that
 * work on the server of this host make their own, from what its files say and with any login.  Such a command then
 * opens a session (client/sql.h) only at a server that has just answered.
 *
 * search.h decides which of the servers is the primary.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_ROSTER_H
#define CTL_ROSTER_H

#include "bin/ctl.h"
#include "bin/lib/wait.h"

/*
 * Returns an empty roster.  "login" is a connection string without a host or a port.  Each server has the time of
 * its connect_timeout for an answer, or else limit_us.  As with libpq, that counts for each address of its host, and
 * not for the lookup, so that a server that libpq would reach is not taken for absent.
 */
extern Ctl *ctl_roster_make(const char *login, int64 limit_us);

/*
 * Returns the roster's node for a server, after adding one if there is none.  An addition moves the other nodes in
 * memory.
 */
extern CtlNode *ctl_roster_node(Ctl *roster, const char *host, int port);

/*
 * Sends the query to all servers, as ctl_query_ask() does.  "wait" is the wait for which the servers are asked, or
 * NULL.  The servers then have the time of ctl_wait_answer_limit_us(), and one that was silent the last time is not
 * waited for beyond the end of the wait.  "settled" may be NULL.
 */
extern void ctl_roster_ask(Ctl *roster, const char *query, const CtlWait *wait, CtlSettled settled);

/* Closes the sessions of a roster.  Its nodes keep their answers, and can be asked again. */
extern void ctl_roster_end(Ctl *roster);

/*
 * Returns why a node has given no answer.  That is LOGIN_FAILURE_TIMEOUT only if its server fell silent after the
 * login.  The result is LOGIN_FAILURE_NONE if the server has answered, if only with an error.
 */
extern LoginFailure ctl_roster_failure(const CtlNode *node);

/* Returns the message for a node that has no rows.  That of a failed login is libpq's whole message. */
extern const char *ctl_roster_error(const CtlNode *node);

/*
 * Tries to reach the servers of the list, which has items of the form HOST:PORT, without any credentials.  Returns
 * an array with the outcome for each, in that order.
 */
extern LoginFailure *ctl_roster_ping(const SimpleStringList *servers, int64 limit_us);

/* Does an outcome of ctl_roster_ping() show that a server runs?  One that refuses the login does. */
#define CTL_ROSTER_RUNS(outcome)	((outcome) == LOGIN_FAILURE_NONE || !LOGIN_FAILURE_IS_ABSENCE(outcome))

/* The time that a server has for its answer, unless the user has set PGCONNECT_TIMEOUT. */
extern int64 ctl_roster_default_limit_us(void);

#endif							/* CTL_ROSTER_H */
