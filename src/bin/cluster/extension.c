/*-------------------------------------------------------------------------
 *
 * extension.c
 *		Puts the schema before the extension's functions and views in a statement.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/extension.h"
#include "common/logging.h"
#include "pqexpbuffer.h"

#define WORD_CHARACTERS	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."

/* The functions and views, as the Makefile finds them in the scripts. */
static const struct
{
	const char *name;
	int			major;			/* of the version that has brought it */
	int			minor;
}			members[] = {PG_LEADER_MEMBERS};

/* Short, so that pg_stat_activity still shows the statement that follows an assertion. */
#define IDENTITY \
"concat((SELECT (oid, extversion, extnamespace::regnamespace, has_schema_privilege(extnamespace, 'USAGE'))" \
" FROM pg_extension WHERE extname = 'pg_leader'))"

/* A primary without a quorum lets these two catalogs be read, but not pg_depend. */
const char *const ctl_extension_query =
"SELECT quote_ident(nspname), quote_ident(current_user), has_schema_privilege(n.oid, 'USAGE'),"
" extversion, " IDENTITY
" FROM (SELECT) AS one LEFT JOIN pg_extension ON extname = 'pg_leader'"
" LEFT JOIN pg_namespace AS n ON n.oid = extnamespace";

bool
ctl_extension_may_be_named(const char *statement)
{
	return strstr(statement, "pg_leader_") || strstr(statement, "pg_stat_leader");
}

static bool
is_member(const PGresult *extension, const char *word, size_t length)
{
	const char *version = PQgetvalue(extension, 0, CTL_EXTENSION_VERSION);
	char	   *end;
	long		major = strtol(version, &end, 10);
	long		minor = *end == '.' ? strtol(end + 1, NULL, 10) : 0;

	for (int i = 0; i < lengthof(members); i++)
	{
		if (strlen(members[i].name) == length && strncmp(members[i].name, word, length) == 0 &&
			(major != members[i].major ? major > members[i].major : minor >= members[i].minor))
			return true;
	}
	return false;
}

/* libpq knows the session's encoding, and needs no standard_conforming_strings. */
static void
append_literal(PQExpBuffer out, PGconn *connection, const char *text)
{
	char	   *literal = PQescapeLiteral(connection, text, strlen(text));

	if (!literal)
		pg_fatal("could not quote the name of the extension's schema: %s", PQerrorMessage(connection));
	appendPQExpBufferStr(out, literal);
	PQfreemem(literal);
}

/* Of the word, quoted text or single character at "text".  A doubled quote begins the next. */
static size_t
token_length(const char *text)
{
	const char *quote = text[0] == '\'' ? "'" : text[0] == '"' ? "\"" : strncmp(text, "$$", 2) == 0 ? "$$" : NULL;
	const char *end;

	if (!quote)
		return Max(strspn(text, WORD_CHARACTERS), 1);
	end = strstr(text + strlen(quote), quote);
	return end ? end + strlen(quote) - text : strlen(text);
}

char *
ctl_extension_qualify(PGconn *connection, const PGresult *extension, const char *statement)
{
	PQExpBufferData out;
	size_t		length;

	initPQExpBuffer(&out);
	for (const char *place = statement; *place != '\0'; place += length)
	{
		if (strncmp(place, CTL_NAMES_MARK "'", strlen(CTL_NAMES_MARK "'")) == 0)
		{
			char	   *text;
			char	   *qualified;

			place += strlen(CTL_NAMES_MARK);
			length = token_length(place);
			text = pnstrdup(place + 1, length - 2);
			qualified = ctl_extension_qualify(connection, extension, text);
			append_literal(&out, connection, qualified);
			pg_free(text);
			pg_free(qualified);
			continue;
		}
		length = token_length(place);
		if (is_member(extension, place, length))
			appendPQExpBuffer(&out, "%s.", PQgetvalue(extension, 0, CTL_EXTENSION_SCHEMA));
		appendBinaryPQExpBuffer(&out, place, length);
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
