/*-------------------------------------------------------------------------
 *
 * login_advice.c
 *		Names the cause if this node cannot log in at another for replication.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "report/login_advice.h"

const char *
login_cause(LoginFailure failure)
{
	return failure == LOGIN_FAILURE_UNREACHED || failure == LOGIN_FAILURE_NOT_LISTENING ||
		failure == LOGIN_FAILURE_TIMEOUT ? ", as its TCP port is blocked or closed" : NULL;
}
