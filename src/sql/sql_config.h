/*-------------------------------------------------------------------------
 *
 * sql_config.h
 *		The checks that a change of the shared configuration and a restart have in common.
 *
 * For the files of this folder.  Any backend.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_CONFIG_H
#define PG_LEADER_SQL_CONFIG_H

/* ereport(ERROR)s unless this server is a node with data in a cluster with failover. */
extern void sql_config_check_failover(void);

/* ereport(ERROR)s if this server could not start with the files that it has now. */
extern void sql_config_check_start(void);

#endif							/* PG_LEADER_SQL_CONFIG_H */
