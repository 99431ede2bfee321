/*-------------------------------------------------------------------------
 *
 * sql_functions.h
 *		What the SQL functions and those behind the views have in common.
 *
 * These functions are for the files of this folder, and run in any backend.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_FUNCTIONS_H
#define PG_LEADER_SQL_FUNCTIONS_H

#include "datatype/timestamp.h"
#include "fmgr.h"
#include "shared/published_state.h"

/*
 * Raises an error, with a hint at the remedy, unless pg_leader is running: the library was
 * preloaded, and is enabled.
 */
extern void sql_functions_check_running(void);

/*
 * Returns whether the extension in this database has a version before 0."minor", or is missing.  The library
 * also serves the databases that have not been updated yet.
 */
extern bool sql_functions_is_before(int minor);

/*
 * Calls sql_functions_check_running(), and returns a palloc'd copy of the published state.  Sets
 * *live to whether a ticker keeps that state up to date.
 */
extern PublishedState *sql_functions_read_state(bool *live);

/* Converts nanoseconds to a palloc'd Interval, rounding down to microseconds. */
extern Interval *sql_functions_make_interval(uint64 duration_ns);

/*
 * Returns the milliseconds that are left until the deadline, but at most an hour's.  Returns 0 if
 * it has passed.
 */
extern long sql_functions_remaining_ms(uint64 deadline_ns);

/*
 * Waits until there is an acting leader with a term above "above_term", and returns its ID.
 * Returns RAFT_NO_NODE at the deadline.
 */
extern int	sql_functions_await_leader(uint64 above_term, uint64 deadline_ns);

/* Adds an errhint() to the enclosing ereport() that says where the leader is. */
extern int	sql_functions_hint_at_leader(void);

#endif							/* PG_LEADER_SQL_FUNCTIONS_H */
