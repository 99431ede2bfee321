/*-------------------------------------------------------------------------
 *
 * extension.h
 *		Adapts a statement to the installed extension: its schema, its version
 *		and the user's privileges.
 *
 * Other roles may create objects in the extension's schema, and a function or
 * an operator of theirs is preferred to that of pg_catalog if it matches the
 * arguments better.  So that schema is never in search_path.  A statement
 * names the extension's objects unqualified, and this module adds the schema,
 * but only to the names that belong to the installed version.  The server does
 * not find any other name.
 *
 * The author of a statement must pass all arguments to a function of the
 * extension, in their exact types, so that no overloaded function can match
 * better.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_EXTENSION_H
#define CTL_EXTENSION_H

#include "libpq-fe.h"

#define CTL_SEARCH_PATH		"pg_catalog,pg_temp"

/*
 * Names inside string constants are not qualified, unless the constant is
 * written with CTL_NAMES(), as is needed for the argument of to_regclass().
 */
#define CTL_NAMES_SENTINEL		"/*names*/"
#define CTL_NAMES(text)		CTL_NAMES_SENTINEL "'" text "'"

/*
 * An SQL expression: may the user call the function with this signature?  It
 * is NULL if there is no such function.
 */
#define CTL_MAY_CALL(function)	"has_function_privilege(to_regprocedure(" CTL_NAMES(function) ")::oid, 'EXECUTE')"

/*
 * These macros choose between two pieces of SQL before the statement is sent,
 * for each server separately.  A CASE would not do, because the server looks
 * up a function and checks its privilege even if the statement never evaluates
 * the call.  A piece may be anything from nothing to a whole statement, and
 * may contain further choices.
 *
 * CTL_SINCE("0.5", ...) chooses "then" if the extension has that version or a
 * later one.  CTL_IF_MAY_CALL("pg_leader_f(integer)", ...) chooses "then" if
 * that function exists and the user may call it.  A function of PostgreSQL is
 * written with the prefix "pg_catalog.".
 */
#define CTL_IF_SENTINEL			"/*if "
#define CTL_ELSE_SENTINEL		"/*else*/"
#define CTL_END_SENTINEL		"/*end*/"
#define CTL_CHOICE(condition, then, otherwise) \
	CTL_IF_SENTINEL condition "*/" then CTL_ELSE_SENTINEL otherwise CTL_END_SENTINEL
#define CTL_SINCE(version, then, otherwise)			CTL_CHOICE(version, then, otherwise)
#define CTL_IF_MAY_CALL(function, then, otherwise)	CTL_CHOICE(function, then, otherwise)

/*
 * A query that returns a row if the user may call pg_leader_get_findings().
 * It is sent before that call, so that an older server does not log an error.
 */
#define CTL_FINDINGS_ARE_READABLE "SELECT true WHERE " CTL_MAY_CALL("pg_leader_get_findings()")

/*
 * Registers the functions that the statement tests with CTL_IF_MAY_CALL(), so
 * that ctl_extension_query() covers them.  "extension" is an earlier result of
 * that query, or NULL.  Returns true if this result covers all of them, and
 * false if the extension has to be looked up again.
 */
extern bool ctl_extension_prepare(const PGresult *extension, const char *statement);

/* Returns an allocated query whose one row describes the extension, with the columns below. */
extern char *ctl_extension_query(void);

typedef enum CtlExtensionColumn
{
	CTL_EXTENSION_SCHEMA,		/* quoted if necessary; NULL: not installed */
	CTL_EXTENSION_USER,			/* the session's user, quoted likewise */
	CTL_EXTENSION_IS_USABLE,	/* has the user USAGE on the schema?  t or f */
	CTL_EXTENSION_VERSION,
	CTL_EXTENSION_IDENTITY,		/* a text that changes whenever the schema or
								 * the version does */
	CTL_EXTENSION_FUNCTIONS		/* first of the columns that are t for each
								 * registered function that may be called */
} CtlExtensionColumn;

/*
 * Might the statement name an object of the extension, or contain a choice?
 * If not, it can be sent as it is.
 */
extern bool ctl_extension_may_be_named(const char *statement);

/*
 * Returns an allocated copy of the statement in which the choices are resolved
 * and the extension's names are qualified.  "extension" is a result of
 * ctl_extension_query().
 */
extern char *ctl_extension_qualify(PGconn *connection, const PGresult *extension, const char *statement);

/*
 * Returns an allocated query of one row that fails with CTL_EXTENSION_CHANGED
 * (division by zero) if "extension", a result of ctl_extension_query(), is out
 * of date.
 */
extern char *ctl_extension_assertion(PGconn *connection, const PGresult *extension);

#define CTL_EXTENSION_CHANGED	"22012"

#endif							/* CTL_EXTENSION_H */
