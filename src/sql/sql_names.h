/*-------------------------------------------------------------------------
 *
 * sql_names.h
 *		Gives the other files of this folder access to the nodes' names.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_NAMES_H
#define PG_LEADER_SQL_NAMES_H

/* Returns a node's name as the database stores it, or NULL if the node has not been given one. */
extern const char *sql_names_get(int node_id);

#endif							/* PG_LEADER_SQL_NAMES_H */
