/*-------------------------------------------------------------------------
 *
 * extension.c
 *		Adapts a statement to the installed extension: its schema, its version
 *		and the user's privileges.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/extension.h"
#include "common/logging.h"
#include "pqexpbuffer.h"

#define WORD_CHARACTERS	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."

/* The extension's functions and views.  The Makefile extracts this list from the SQL scripts. */
static const struct
{
	const char *name;
	int			major;			/* the version that introduced the object */
	int			minor;
}			members[] = {PG_LEADER_MEMBERS};

/*
 * An SQL expression for CTL_EXTENSION_IDENTITY.  It is kept short because it
 * precedes each statement, and pg_stat_activity shows only the beginning of a
 * long query.
 */
#define IDENTITY \
"concat((SELECT (oid, extversion, extnamespace::regnamespace, has_schema_privilege(extnamespace, 'USAGE'))" \
" FROM pg_extension WHERE extname = 'pg_leader'))"

#define VERSION_NUMBER(major, minor)	((major) * 1000L + (minor))

#define CATALOG_PREFIX	"pg_catalog."

/*
 * The signatures of all functions that this program's statements have tested
 * with CTL_IF_MAY_CALL() so far.
 */
static char **functions;
static int	function_count;

static bool
begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/*
 * Builds the query that returns the extension's schema and version, and
 * whether the user may use that schema and call each of "functions".  It
 * reads only pg_extension and pg_namespace, because a primary without a
 * quorum lets those catalogs be read, but not pg_depend or pg_proc.
 */
char *
ctl_extension_query(void)
{
	PQExpBufferData out;

	initPQExpBuffer(&out);
	appendPQExpBufferStr(&out, "SELECT quote_ident(nspname), quote_ident(current_user),"
						 " has_schema_privilege(n.oid, 'USAGE'), extversion, " IDENTITY);
	for (int i = 0; i < function_count; i++)
	{
		if (begins_with(functions[i], CATALOG_PREFIX))
			appendPQExpBuffer(&out, ", has_function_privilege('%s', 'EXECUTE')", functions[i]);
		else
			appendPQExpBuffer(&out, ", CASE WHEN has_schema_privilege(n.oid, 'USAGE') THEN has_function_privilege("
							  "to_regprocedure(quote_ident(nspname) || '.%s')::oid, 'EXECUTE') END", functions[i]);
	}
	appendPQExpBufferStr(&out, " FROM (SELECT) AS one LEFT JOIN pg_extension ON extname = 'pg_leader'"
						 " LEFT JOIN pg_namespace AS n ON n.oid = extnamespace");
	return out.data;
}

bool
ctl_extension_may_be_named(const char *statement)
{
	return strstr(statement, "pg_leader_") || strstr(statement, "pg_stat_leader") || strstr(statement, CTL_IF_SENTINEL);
}

/*
 * Converts a version to a number that sorts correctly: "0.10" comes after
 * "0.9".  The empty version of an extension that is not installed gives 0.
 */
static long
version_number(const char *version)
{
	char	   *end;
	long		major = strtol(version, &end, 10);

	return VERSION_NUMBER(major, *end == '.' ? strtol(end + 1, NULL, 10) : 0);
}

static long
installed_version(const PGresult *extension)
{
	return version_number(PQgetvalue(extension, 0, CTL_EXTENSION_VERSION));
}

/* Is the word the name of a function or view that the installed version of the extension has? */
static bool
is_member(const PGresult *extension, const char *word, size_t length)
{
	for (int i = 0; i < lengthof(members); i++)
	{
		if (strlen(members[i].name) == length && strncmp(members[i].name, word, length) == 0 &&
			installed_version(extension) >= VERSION_NUMBER(members[i].major, members[i].minor))
			return true;
	}
	return false;
}

/*
 * Appends the text as an SQL literal.  libpq does the quoting, because it
 * knows the session's encoding, and its result does not depend on
 * standard_conforming_strings.
 */
static void
append_literal(PQExpBuffer out, PGconn *connection, const char *text)
{
	char	   *literal = PQescapeLiteral(connection, text, strlen(text));

	if (!literal)
		pg_fatal("could not quote the name of the extension's schema: %s", PQerrorMessage(connection));
	appendPQExpBufferStr(out, literal);
	PQfreemem(literal);
}

/*
 * Returns the length of the token at "text": a word, a comment, a quoted text
 * or a single character.  A doubled quote needs no special care: it ends one
 * token and begins the next.
 */
static size_t
token_length(const char *text)
{
	const char *quote = text[0] == '\'' ? "'" : text[0] == '"' ? "\"" :
	begins_with(text, "$$") ? "$$" : begins_with(text, "/*") ? "*/" : NULL;
	const char *end;

	if (!quote)
		return Max(strspn(text, WORD_CHARACTERS), 1);
	end = strstr(text + strlen(quote), quote);
	return end ? end + strlen(quote) - text : strlen(text);
}

/*
 * "sentinel" is a comment in an SQL text that begins a conditional part, and
 * names the function or the version that this part needs.  Returns the
 * function's index in "functions", adding it if it is new, or -1 for a
 * version.
 */
static int
observe_function(const char *sentinel)
{
	const char *condition = sentinel + strlen(CTL_IF_SENTINEL);
	size_t		length = strcspn(condition, "*");

	if (condition[0] >= '0' && condition[0] <= '9')
		return -1;
	for (int i = 0; i < function_count; i++)
	{
		if (strlen(functions[i]) == length && begins_with(condition, functions[i]))
			return i;
	}
	functions = pg_realloc(functions, (function_count + 1) * sizeof(char *));
	functions[function_count] = pnstrdup(condition, length);
	return function_count++;
}

bool
ctl_extension_prepare(const PGresult *extension, const char *statement)
{
	bool		tells_all = extension != NULL;

	for (const char *place = statement; *place != '\0'; place += token_length(place))
	{
		if (begins_with(place, CTL_IF_SENTINEL) &&
			CTL_EXTENSION_FUNCTIONS + observe_function(place) >= PQnfields(extension))
			tells_all = false;
	}
	return tells_all;
}

/*
 * Evaluates the condition in "sentinel", a comment that begins a conditional part
 * of an SQL text: a minimum version of the extension, or the right to call a
 * function.
 */
static bool
condition_holds(const PGresult *extension, const char *sentinel)
{
	const char *condition = sentinel + strlen(CTL_IF_SENTINEL);
	int			function = observe_function(sentinel);

	if (function < 0)
		return installed_version(extension) >= version_number(condition);

	/*
	 * If the installed version of the extension lacks the function, then one
	 * of that name was created by another role, and must not be used.
	 */
	return (begins_with(condition, CATALOG_PREFIX) || is_member(extension, condition, strcspn(condition, "("))) &&
		PQgetvalue(extension, 0, CTL_EXTENSION_FUNCTIONS + function)[0] == 't';
}

/*
 * Returns the length of one branch of a conditional part of an SQL text.
 * Special comments (sentinels) stand for if, else and end.  The length goes
 * from the start of the sentinel that opens the branch to the end of the sentinel
 * that closes it.  Nested conditionals are skipped.
 */
static size_t
piece_length(const char *sentinel)
{
	const char *place = sentinel + token_length(sentinel);

	for (int depth = 0; *place != '\0'; place += token_length(place))
	{
		if (depth == 0 && (begins_with(place, CTL_ELSE_SENTINEL) || begins_with(place, CTL_END_SENTINEL)))
			return place + token_length(place) - sentinel;
		depth += begins_with(place, CTL_IF_SENTINEL) - begins_with(place, CTL_END_SENTINEL);
	}
	return place - sentinel;
}

char *
ctl_extension_qualify(PGconn *connection, const PGresult *extension, const char *statement)
{
	PQExpBufferData out;
	size_t		length;

	initPQExpBuffer(&out);
	for (const char *place = statement; *place != '\0'; place += length)
	{
		length = token_length(place);
		if (begins_with(place, CTL_ELSE_SENTINEL) ||
			(begins_with(place, CTL_IF_SENTINEL) && !condition_holds(extension, place)))
			length = piece_length(place);
		else if (begins_with(place, CTL_NAMES_SENTINEL "'"))
		{
			char	   *text;
			char	   *qualified;

			place += strlen(CTL_NAMES_SENTINEL);
			length = token_length(place);
			text = pnstrdup(place + 1, length - 2);
			qualified = ctl_extension_qualify(connection, extension, text);
			append_literal(&out, connection, qualified);
			pg_free(text);
			pg_free(qualified);
		}
		else if (!begins_with(place, CTL_IF_SENTINEL) && !begins_with(place, CTL_END_SENTINEL))
		{
			if (is_member(extension, place, length))
				appendPQExpBuffer(&out, "%s.", PQgetvalue(extension, 0, CTL_EXTENSION_SCHEMA));
			appendBinaryPQExpBuffer(&out, place, length);
		}
	}
	if (PQExpBufferDataBroken(out))
		pg_fatal("out of memory");
	return out.data;
}

char *
ctl_extension_assertion(PGconn *connection, const PGresult *extension)
{
	PQExpBufferData out;

	initPQExpBuffer(&out);
	appendPQExpBufferStr(&out, "SELECT 1 / (" IDENTITY " = ");
	append_literal(&out, connection, PQgetvalue(extension, 0, CTL_EXTENSION_IDENTITY));
	appendPQExpBufferStr(&out, ")::integer");
	return out.data;
}
