/*-------------------------------------------------------------------------
 *
 * login_log.h
 *		Keeps a password in a pg_hba.conf rule out of the log entry for a failed login.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOGIN_LOG_H
#define PG_LEADER_LOGIN_LOG_H

/* Installs the log filter that removes such passwords.  To be called from _PG_init(). */
extern void login_log_install(void);

#endif							/* PG_LEADER_LOGIN_LOG_H */
