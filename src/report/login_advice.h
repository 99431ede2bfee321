/*-------------------------------------------------------------------------
 *
 * login_advice.h
 *		Names the cause if this node cannot log in at another for replication.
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

#endif							/* PG_LEADER_LOGIN_ADVICE_H */
