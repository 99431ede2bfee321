/*-------------------------------------------------------------------------
 *
 * login_advice.h
 *		Advises what to do if this node cannot log in at another for replication.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOGIN_ADVICE_H
#define PG_LEADER_LOGIN_ADVICE_H

#include "common/login_failure.h"

/*
 * Returns a clause that names the cause of a failed login at a node whose datagrams arrive, or NULL if the error
 * has to speak for itself.  libpq asks whether such a server is running, as it cannot know that its host is up.
 */
extern const char *login_cause(LoginFailure failure);

/*
 * Returns the remedy for a failed login, as palloc'd sentences in which "that node" is the node
 * that was contacted.  "port" is that node's TCP port, or 0 if it is not known.
 * pg_leaderctl replaces such words by names (bin/check/check_remedies.c), so keep to those that it knows.
 */
extern char *login_advice(LoginFailure failure, int port);

#endif							/* PG_LEADER_LOGIN_ADVICE_H */
