/*-------------------------------------------------------------------------
 *
 * stored_objects.h
 *		Tells whether a query's answer may depend on what users have stored, even if its plan reads no table.
 *
 * The rules go by what a query names, and by the signatures of functions, so they need no list of the functions that
 * read catalogs.  They err towards "yes", which only costs a wait while the lease is missing.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STORED_OBJECTS_H
#define PG_LEADER_STORED_OBJECTS_H

#include "nodes/parsenodes.h"

/* Returns whether a view is about the server, although it may show the names of roles and databases. */
extern bool stored_objects_is_monitoring_view(Oid view);

/* Returns whether the result of a function may depend on stored objects. */
extern bool stored_objects_affect_function(Oid function);

/* Returns whether that of a rewritten query may.  It must not be planned yet, as planning inlines and folds calls. */
extern bool stored_objects_affect_query(Query *query);

#endif							/* PG_LEADER_STORED_OBJECTS_H */
