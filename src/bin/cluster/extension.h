/*-------------------------------------------------------------------------
 *
 * extension.h
 *		Puts the schema before the extension's functions and views in a statement.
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
 * The rows of a query as one text.  A function is looked up, and its privilege checked, even if
 * a statement never gets to it.  In this form, a CASE can guard the call.
 */
#define CTL_AS_XML(query)		"query_to_xml(" CTL_NAMES(query) ", false, true, '')::text"

/* Has a row if so.  Asked first, so that no error is left in the log of an older server. */
#define CTL_FINDINGS_ARE_READABLE "SELECT true WHERE " CTL_MAY_CALL("pg_leader_get_findings()")

/* Has one row, which describes the extension. */
extern const char *const ctl_extension_query;

typedef enum CtlExtensionColumn
{
	CTL_EXTENSION_SCHEMA,		/* quoted where it has to be; NULL: not
								 * installed */
	CTL_EXTENSION_USER,			/* the session's, quoted likewise */
	CTL_EXTENSION_IS_USABLE,	/* t or f */
	CTL_EXTENSION_VERSION,
	CTL_EXTENSION_IDENTITY		/* changes with schema and version */
} CtlExtensionColumn;

/* If not, the statement can be sent as it is. */
extern bool ctl_extension_may_be_named(const char *statement);

/* "extension" is the result of the query above.  These return allocated strings. */
extern char *ctl_extension_qualify(PGconn *connection, const PGresult *extension, const char *statement);

/* A query of one row that fails, with the SQLSTATE below, if that result is out of date. */
extern char *ctl_extension_assertion(PGconn *connection, const PGresult *extension);

#define CTL_EXTENSION_CHANGED	"22012"

#endif							/* CTL_EXTENSION_H */
