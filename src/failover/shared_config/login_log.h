/*-------------------------------------------------------------------------
 *
 * login_log.h
 *		Keeps the password of a rule out of the log entry for a failed login.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOGIN_LOG_H
#define PG_LEADER_LOGIN_LOG_H

/* In _PG_init(). */
extern void login_log_install(void);

#endif							/* PG_LEADER_LOGIN_LOG_H */
