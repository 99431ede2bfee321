/*-------------------------------------------------------------------------
 *
 * server_tls.h
 *		Lets the postmaster try its settings for TLS, and change them before it loads them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_TLS_H
#define PG_LEADER_SERVER_TLS_H

/*
 * Loads the certificate and all else that the settings name, as a reload does, even if "ssl" is off.  Returns
 * whether that has worked; otherwise the reason has been logged.  It never prompts for a passphrase.
 */
extern bool server_tls_try(void);

/*
 * Has the postmaster's start use this file as its certificate and key, and none of the other files that the settings
 * name.  The settings keep their values, and a reload tries them again.  Returns whether that works; otherwise the
 * reason has been logged.  For _PG_init(), after server_tls_before_loading().
 */
extern bool server_tls_start_with(const char *path);

/*
 * Has the postmaster call "prepare" each time before it reads the files that the settings name.  If that returns
 * false, a reload or server_tls_try() fails as it does for a bad file, and the former certificate stays.  Call it once.
 */
extern void server_tls_before_loading(bool (*prepare) (void));

#endif							/* PG_LEADER_SERVER_TLS_H */
