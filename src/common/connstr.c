/*-------------------------------------------------------------------------
 *
 * connstr.c
 *		Reads and edits the connection strings of libpq, for the server and for pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include <ctype.h>
#include <fnmatch.h>
#include <unistd.h>

#include "common/connstr.h"
#include "common/server_files.h"

/*
 * What connstr_change() returns for a string that cannot be parsed.  libpq rejects this one too, but
 * its message then names the setting instead of quoting a part of the string, which might be the password.
 */
#define INVALID_CONNSTR		"invalid_primary_conninfo=''"

#define PLAIN_CHARACTERS	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."

bool
connstr_is_valid(const char *connstr)
{
	PQconninfoOption *options = PQconninfoParse(connstr, NULL);
	bool		is_valid = options != NULL;

	PQconninfoFree(options);
	return is_valid;
}

/* Returns the value of a parameter in a parsed string, which may be empty, or NULL if it is missing. */
static const char *
given_value(const PQconninfoOption *options, const char *keyword)
{
	for (; options->keyword != NULL; options++)
	{
		if (strcmp(options->keyword, keyword) == 0)
			return options->val;
	}
	return NULL;
}

const char *
connstr_option(const PQconninfoOption *options, const char *keyword)
{
	const char *value = given_value(options, keyword);

	return value != NULL && value[0] != '\0' ? value : NULL;
}

char *
connstr_value(const char *connstr, const char *keyword)
{
	PQconninfoOption *options = PQconninfoParse(connstr, NULL);
	const char *given = options != NULL ? connstr_option(options, keyword) : NULL;
	char	   *value = given != NULL ? pstrdup(given) : NULL;

	PQconninfoFree(options);
	return value;
}

/* Returns whether a value has to be quoted in the given style.  An empty value always has to be. */
static bool
needs_quotes(const char *value, ConnstrQuoting quoting)
{
	if (value[0] == '\0')
		return true;
	if (quoting == CONNSTR_QUOTE_AS_BASEBACKUP)
		return value[strspn(value, PLAIN_CHARACTERS)] != '\0';
	for (; *value != '\0'; value++)
	{
		if (*value == '\'' || *value == '\\' || isspace((unsigned char) *value))
			return true;
	}
	return false;
}

void
connstr_append(StringInfo string, const char *keyword, const char *value, ConnstrQuoting quoting)
{
	const char *quote = needs_quotes(value, quoting) ? "'" : "";

	appendStringInfo(string, "%s%s=%s", string->len == 0 ? "" : " ", keyword, quote);
	for (const char *place = value; *place != '\0'; place++)
	{
		if (*place == '\'' || *place == '\\')
			appendStringInfoChar(string, '\\');
		appendStringInfoChar(string, *place);
	}
	appendStringInfoString(string, quote);
}

char *
connstr_add(const char *connstr, const char *keyword, const char *value)
{
	StringInfoData string;

	initStringInfo(&string);
	appendStringInfoString(&string, connstr);
	connstr_append(&string, keyword, value, CONNSTR_QUOTE_AS_BASEBACKUP);
	return string.data;
}

/* Returns whether the keyword matches any of the shell patterns in a NULL-terminated list. */
static bool
is_listed(const char *keyword, const char *const *patterns)
{
	for (; *patterns != NULL; patterns++)
	{
		if (fnmatch(*patterns, keyword, 0) == 0)
			return true;
	}
	return false;
}

void
connstr_append_selected(StringInfo string, const PQconninfoOption *options, const char *const *keywords,
						bool are_listed, ConnstrQuoting quoting)
{
	for (; options->keyword != NULL; options++)
	{
		if (options->val != NULL && is_listed(options->keyword, keywords) == are_listed)
			connstr_append(string, options->keyword, options->val, quoting);
	}
}

char *
connstr_select(const char *connstr, const char *const *keywords, bool are_listed)
{
	PQconninfoOption *options = PQconninfoParse(connstr, NULL);
	StringInfoData string;

	if (options == NULL)
		return NULL;
	initStringInfo(&string);
	connstr_append_selected(&string, options, keywords, are_listed, CONNSTR_QUOTE_AS_BASEBACKUP);
	PQconninfoFree(options);
	return string.data;
}

/* Returns whether "items" sets or removes the parameter regardless of the value that the string has. */
static bool
is_overridden(const ConnstrItem *items, const char *keyword)
{
	for (; items->keyword != NULL; items++)
	{
		if (!items->is_default && strcmp(items->keyword, keyword) == 0)
			return true;
	}
	return false;
}

char *
connstr_change(const char *connstr, const ConnstrItem *items, char **password)
{
	PQconninfoOption *options = PQconninfoParse(connstr, NULL);
	StringInfoData string;

	if (password != NULL)
		*password = NULL;
	if (options == NULL)
		return pstrdup(INVALID_CONNSTR);

	initStringInfo(&string);
	for (const PQconninfoOption *option = options; option->keyword != NULL; option++)
	{
		if (option->val == NULL || is_overridden(items, option->keyword))
			continue;
		if (password != NULL && strcmp(option->keyword, "password") == 0)
			*password = pstrdup(option->val);
		else
			connstr_append(&string, option->keyword, option->val, CONNSTR_QUOTE_AS_BASEBACKUP);
	}
	for (; items->keyword != NULL; items++)
	{
		if (items->value != NULL && !(items->is_default && given_value(options, items->keyword) != NULL))
			connstr_append(&string, items->keyword, items->value, CONNSTR_QUOTE_AS_BASEBACKUP);
	}
	PQconninfoFree(options);
	return string.data;
}

bool
connstr_has(const char *connstr, const char *keyword, const char *value)
{
	const char *given = connstr_value(connstr, keyword);

	return given != NULL && strcmp(given, value) == 0;
}

/* ----------
 * The logins of the nodes at each other
 * ----------
 */

bool
connstr_declines_binding(const char *connstr)
{
	return connstr_has(connstr, "sslmode", "disable") || connstr_has(connstr, "channel_binding", "disable") ||
		connstr_has(connstr, "gssencmode", "require");
}

/* Returns the value that libpq takes for a parameter, from the string or else from that environment variable. */
static const char *
effective_value(const char *connstr, const char *keyword, const char *variable)
{
	const char *value = connstr_value(connstr, keyword);

	if (value == NULL)
		value = getenv(variable);
	return value != NULL ? value : "";
}

/* Returns whether libpq would demand TLS with this string, or might take such a demand from a service. */
static bool
may_demand_tls(const char *connstr)
{
	static const char *const demanding[] = {"require", "verify-*", NULL};

	if (is_listed(effective_value(connstr, "sslmode", "PGSSLMODE"), demanding))
		return true;
	if (connstr_value(connstr, "sslmode") != NULL)
		return false;
	return strcmp(effective_value(connstr, "sslrootcert", "PGSSLROOTCERT"), "system") == 0 ||
		effective_value(connstr, "service", "PGSERVICE")[0] != '\0';
}

char *
connstr_bind(const char *connstr)
{
	const ConnstrItem binding[] = {{"channel_binding", "require"}, {"gssencmode", "disable"}, {NULL}};

	/*
	 * In mode "require", libpq verifies the certificate if it finds a
	 * root.crt in the home directory, which is meant for other servers.
	 */
	const ConnstrItem tls[] = {{"sslmode", "require"}, {"sslrootcert", CONNSTR_NO_FILE,.is_default = true}, {NULL}};

	if (connstr_declines_binding(connstr))
		return pstrdup(connstr);
	return connstr_change(may_demand_tls(connstr) ? connstr : connstr_change(connstr, tls, NULL), binding, NULL);
}

/* Returns whether the state directory has that file.  An error of the disk must not take a demand back. */
static bool
has_sign(const char *state_directory, const char *name)
{
	return access(psprintf("%s/%s", state_directory, name), F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

bool
connstr_is_bound(const char *connstr, const char *state_directory)
{
	if (connstr_declines_binding(connstr))
		return false;
	return connstr_has(connstr, "channel_binding", "require") || has_sign(state_directory, STATE_BINDING_NAME);
}

bool
connstr_knows_require_auth(void)
{
	return PQlibVersion() >= 160000;
}

/* Returns whether the user has given require_auth, or a service that may have it. */
static bool
may_require_auth(const char *connstr)
{
	return effective_value(connstr, "require_auth", "PGREQUIREAUTH")[0] != '\0' ||
		effective_value(connstr, "service", "PGSERVICE")[0] != '\0';
}

const char *
connstr_of_node(const char *connstr, const char *state_directory)
{
	const ConnstrItem never_in_clear[] = {{"require_auth", "!password"}, {NULL}};

	if (connstr_is_bound(connstr, state_directory))
		return connstr_bind(connstr);
	if (connstr_knows_require_auth() && !may_require_auth(connstr) &&
		has_sign(state_directory, STATE_REQUIRE_AUTH_NAME))
		return connstr_change(connstr, never_in_clear, NULL);
	return connstr;
}
