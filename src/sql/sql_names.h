/*-------------------------------------------------------------------------
 *
 * sql_names.h
 *		The names of the nodes, for the files of this folder.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_NAMES_H
#define PG_LEADER_SQL_NAMES_H

/* NULL if it has been given none. */
extern const char *sql_names_get(int node_id);

#endif							/* PG_LEADER_SQL_NAMES_H */
