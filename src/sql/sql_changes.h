/*-------------------------------------------------------------------------
 *
 * sql_changes.h
 *		The argument that changes the shared configuration.  It may hold passwords, which no log must show.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_CHANGES_H
#define PG_LEADER_SQL_CHANGES_H

#include "nodes/pg_list.h"

/* The pairs of a value of type json, in their order, as SharedSettings. */
extern List *sql_changes_parse(Datum changes);

/* Keeps the statement out of all messages, until the caller restores error_context_stack to callback->previous. */
extern void sql_changes_hide_statement(ErrorContextCallback *callback);

#endif							/* PG_LEADER_SQL_CHANGES_H */
