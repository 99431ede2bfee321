/*-------------------------------------------------------------------------
 *
 * sql_blanket_grants.h
 *		Keeps GRANT ... ON ALL ... IN SCHEMA from giving a role the restricted functions and the views.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_BLANKET_GRANTS_H
#define PG_LEADER_SQL_BLANKET_GRANTS_H

/* For _PG_init(), however the library is being loaded. */
extern void sql_blanket_grants_install(void);

#endif							/* PG_LEADER_SQL_BLANKET_GRANTS_H */
