/*-------------------------------------------------------------------------
 *
 * open_functions.h
 *		The functions of the extension that are meant for every role.
 *
 * All other functions, and all views, are restricted.  The catalogs cannot tell the two kinds apart, because default
 * privileges or an administrator may have taken these from PUBLIC, or have given it the others.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_OPEN_FUNCTIONS_H
#define PG_LEADER_OPEN_FUNCTIONS_H

/* Their names, as a list for SQL's IN. */
#define OPEN_FUNCTIONS \
"('pg_leader_node_id', 'pg_leader_term', 'pg_leader_leader_id', 'pg_leader_is_leader', 'pg_leader_wait'," \
" 'pg_leader_fencing_token', 'pg_leader_commit_outcome', 'pg_leader_version', 'pg_leader_get_database'," \
" 'pg_leader_get_server_state', 'pg_leader_get_membership', 'pg_leader_get_proposal')"

#endif							/* PG_LEADER_OPEN_FUNCTIONS_H */
