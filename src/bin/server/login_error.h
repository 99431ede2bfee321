/*-------------------------------------------------------------------------
 *
 * login_error.h
 *		Explains to the user why a login as the nodes' role has failed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LOGIN_ERROR_H
#define CTL_LOGIN_ERROR_H

#include "common/login_failure.h"

/* Reports why a login of NODE_ROLE has failed with that message of libpq's. */
extern void ctl_login_error_report(const char *server, LoginFailure failure, const char *error);

#endif							/* CTL_LOGIN_ERROR_H */
