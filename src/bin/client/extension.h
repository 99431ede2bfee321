/*-------------------------------------------------------------------------
 *
 * extension.h
 *		Fits a statement to the extension as it is installed: its schema, version and privileges.
 *
 * Other roles may create objects in the extension's schema, and a function or an operator
 * of theirs that fits its arguments better beats that of pg_catalog.  So the schema is
 * never in search_path.  A statement names the extension's objects without it, and gets it
 * here, but only for what belongs to the installed version: any other name is not found.
 *
 * The writer of a statement has one duty: to give a function of the extension all of its
 * arguments, in their exact types.  Then no overload fits better.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_EXTENSION_H
#define CTL_EXTENSION_H

#include "libpq-fe.h"

#define CTL_SEARCH_PATH		"pg_catalog,pg_temp"

/* String constants are left alone, except this kind, as for to_regclass(). */
#define CTL_NAMES_MARK		"/*names*/"
#define CTL_NAMES(text)		CTL_NAMES_MARK "'" text "'"

/* NULL if there is no function with that signature. */
#define CTL_MAY_CALL(function)	"has_function_privilege(to_regprocedure(" CTL_NAMES(function) ")::oid, 'EXECUTE')"

/*
 * The server looks a function up, and checks its privilege, even if a statement never gets to it.
 * So these choose between two pieces of SQL before the statement is sent, for each server by itself.
 * A piece may be anything from nothing to a whole statement, and may have choices of its own.
 *
 * CTL_SINCE("0.5", ...) chooses "then" if the extension is of that version or a later one.
 * CTL_IF_MAY_CALL("pg_leader_f(integer)", ...) does if that function exists, and the user may call it.
 * A function of PostgreSQL is written with "pg_catalog.".
 */
#define CTL_IF_MARK			"/*if "
#define CTL_ELSE_MARK		"/*else*/"
#define CTL_END_MARK		"/*end*/"
#define CTL_CHOICE(condition, then, otherwise) \
	CTL_IF_MARK condition "*/" then CTL_ELSE_MARK otherwise CTL_END_MARK
#define CTL_SINCE(version, then, otherwise)			CTL_CHOICE(version, then, otherwise)
#define CTL_IF_MAY_CALL(function, then, otherwise)	CTL_CHOICE(function, then, otherwise)

/* Has a row if so.  Asked first, so that no error is left in the log of an older server. */
#define CTL_FINDINGS_ARE_READABLE "SELECT true WHERE " CTL_MAY_CALL("pg_leader_get_findings()")

/*
 * Notes the functions by which the statement chooses.  Returns whether "extension", a result of the
 * next query or NULL, tells about all of them.
 */
extern bool ctl_extension_prepare(const PGresult *extension, const char *statement);

/* An allocated query of one row, which describes the extension. */
extern char *ctl_extension_query(void);

typedef enum CtlExtensionColumn
{
	CTL_EXTENSION_SCHEMA,		/* quoted where it has to be; NULL: not
								 * installed */
	CTL_EXTENSION_USER,			/* the session's, quoted likewise */
	CTL_EXTENSION_IS_USABLE,	/* t or f */
	CTL_EXTENSION_VERSION,
	CTL_EXTENSION_IDENTITY,		/* changes with schema and version */
	CTL_EXTENSION_FUNCTIONS		/* from here on: t for each noted function
								 * that may be called */
} CtlExtensionColumn;

/* If not, the statement can be sent as it is. */
extern bool ctl_extension_may_be_named(const char *statement);

/* "extension" is the result of the query above.  These return allocated strings. */
extern char *ctl_extension_qualify(PGconn *connection, const PGresult *extension, const char *statement);

/* A query of one row that fails, with the SQLSTATE below, if that result is out of date. */
extern char *ctl_extension_assertion(PGconn *connection, const PGresult *extension);

#define CTL_EXTENSION_CHANGED	"22012"

#endif							/* CTL_EXTENSION_H */
