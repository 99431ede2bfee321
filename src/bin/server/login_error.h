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

/* Reports why a login as NODE_ROLE has failed, with a hint, and exits.  "error" is libpq's message. */
extern void ctl_login_error_report(const char *server, LoginFailure failure, const char *error);

#endif							/* CTL_LOGIN_ERROR_H */
