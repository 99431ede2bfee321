/*-------------------------------------------------------------------------
 *
 * sql_changes.h
 *		Handles the argument that lists changes of the shared configuration.  It may hold passwords,
 *		which no log must show.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_CHANGES_H
#define PG_LEADER_SQL_CHANGES_H

#include "nodes/pg_list.h"

/*
 * Returns the pairs of a JSON object as a List of SharedSetting, in their order, with lower-case
 * names.
 */
extern List *sql_changes_parse(Datum changes);

/*
 * Keeps the current statement out of all log messages, until the caller restores
 * error_context_stack to callback->previous.
 */
extern void sql_changes_hide_statement(ErrorContextCallback *callback);

#endif							/* PG_LEADER_SQL_CHANGES_H */
