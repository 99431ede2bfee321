/*-------------------------------------------------------------------------
 *
 * sql_default_privileges.h
 *		Keeps default privileges from giving roles more than the extension's scripts grant.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_DEFAULT_PRIVILEGES_H
#define PG_LEADER_SQL_DEFAULT_PRIVILEGES_H

/* For _PG_init(), however the library is being loaded. */
extern void sql_default_privileges_install(void);

#endif							/* PG_LEADER_SQL_DEFAULT_PRIVILEGES_H */
