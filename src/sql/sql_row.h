/*-------------------------------------------------------------------------
 *
 * sql_row.h
 *		Builds the result rows of the SQL functions, column by column.
 *
 * These functions are for the files of this folder.  They run in any backend, and allocate in the
 * current memory context.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_ROW_H
#define PG_LEADER_SQL_ROW_H

#include "access/htup.h"
#include "access/tupdesc.h"
#include "datatype/timestamp.h"
#include "fmgr.h"
#include "utils/tuplestore.h"

/* The most columns that a row can have, which is more than any view has. */
#define SQL_ROW_COLUMNS_MAX		48

/* A result row under construction. */
typedef struct SqlRow
{
	TupleDesc	descriptor;
	Tuplestorestate *set;		/* where finished rows go; NULL if the
								 * function returns one row */
	int			next;			/* index of the next column to fill in */
	Datum		values[SQL_ROW_COLUMNS_MAX];
	bool		nulls[SQL_ROW_COLUMNS_MAX];
} SqlRow;

/* Begin the result of the SQL function that is being called: a single row, or a set of rows. */
extern void sql_row_begin(FunctionCallInfo fcinfo, SqlRow *row);
extern void sql_row_begin_set(FunctionCallInfo fcinfo, SqlRow *row);

/* Each of these functions fills in the next column of the row. */
extern void sql_row_add_datum(SqlRow *row, Datum value);
extern void sql_row_add_null(SqlRow *row);
extern void sql_row_add_int(SqlRow *row, int32 value);
extern void sql_row_add_timestamp(SqlRow *row, TimestampTz time);

/* Adds a count as a bigint column. */
extern void sql_row_add_count(SqlRow *row, uint64 count);

/* Adds a duration as a double precision column, in milliseconds. */
extern void sql_row_add_ms(SqlRow *row, uint64 duration_ns);

/* Adds a duration as an interval column. */
extern void sql_row_add_interval_ns(SqlRow *row, uint64 duration_ns);

/* Adds a node ID or a similar number, or NULL if it is negative, as RAFT_NO_NODE is. */
extern void sql_row_add_id(SqlRow *row, int32 id);

/* Adds a number such as a port or a process ID, or NULL if it is 0. */
extern void sql_row_add_number(SqlRow *row, uint32 number);

/* Adds a text column, which is NULL if the string is NULL or empty. */
extern void sql_row_add_text(SqlRow *row, const char *text);

/*
 * Like sql_row_add_text(), for text that may be invalid in this database's encoding.  Text that
 * another process has written may be in the encoding of another database or of a path, or be cut
 * off within a character.  If it is invalid, its non-ASCII bytes become "?".
 */
extern void sql_row_add_foreign_text(SqlRow *row, const char *text);

/* Sets all remaining columns to NULL. */
extern void sql_row_add_nulls(SqlRow *row);

/* Returns the row as a tuple.  All columns must have been filled in. */
extern HeapTuple sql_row_finish(SqlRow *row);

/* Appends the finished row to the result set, and begins the next row. */
extern void sql_row_put(SqlRow *row);

#endif							/* PG_LEADER_SQL_ROW_H */
