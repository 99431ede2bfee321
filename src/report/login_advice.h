/*-------------------------------------------------------------------------
 *
 * login_advice.h
 *		In words: what to do if this node cannot log in at another for replication.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOGIN_ADVICE_H
#define PG_LEADER_LOGIN_ADVICE_H

#include "common/login_failure.h"

/* Whole sentences, palloc'd, in which "that node" is the other one.  Its port is 0 if that is not known. */
extern char *login_advice(LoginFailure failure, int port);

#endif							/* PG_LEADER_LOGIN_ADVICE_H */
