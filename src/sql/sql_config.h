/*-------------------------------------------------------------------------
 *
 * sql_config.h
 *		The checks that a change of the shared configuration and a restart have in common.
 *
 * These functions are for the files of this folder, and run in any backend.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_CONFIG_H
#define PG_LEADER_SQL_CONFIG_H

/* Raises an error unless this server is a node with data in a cluster with failover. */
extern void sql_config_check_failover(void);

/* Raises an error if this server could not start with its current configuration files. */
extern void sql_config_check_start(void);

#endif							/* PG_LEADER_SQL_CONFIG_H */
