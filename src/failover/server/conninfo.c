/*-------------------------------------------------------------------------
 *
 * conninfo.c
 *		The user's primary_conninfo, for a connection to a server that pg_leader
 *		has chosen.
 *
 * Any process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/session_settings.h"
#include "failover/server/conninfo.h"
#include "lib/stringinfo.h"
#include "libpq-fe.h"

/*
 * Stands in for a string that cannot be parsed, of which libpq's error message would
 * quote a part, perhaps of the password.  libpq rejects this one, too.
 */
#define INVALID_CONNINFO	"invalid_primary_conninfo=''"

#define SESSION_ITEM(name, value) {name, value},

const ConninfoItem conninfo_session_settings[] = {
	SESSION_SETTINGS(SESSION_ITEM, " ")
	{"search_path", "pg_catalog,pg_temp"},
	{"client_encoding", "SQL_ASCII"},
#if PG_VERSION_NUM >= 170000
	{"transaction_timeout", "0"},
#endif
	{NULL}
};

static void
append_item(StringInfo string, const char *keyword, const char *value)
{
	appendStringInfo(string, "%s%s='", string->len == 0 ? "" : " ", keyword);
	for (const char *place = value; *place != '\0'; place++)
	{
		if (*place == '\'' || *place == '\\')
			appendStringInfoChar(string, '\\');
		appendStringInfoChar(string, *place);
	}
	appendStringInfoChar(string, '\'');
}

/* Does the list decide on that parameter, whatever the user has said? */
static bool
is_decided(const ConninfoItem *items, const char *keyword)
{
	for (; items->keyword != NULL; items++)
	{
		if (!items->is_default && strcmp(items->keyword, keyword) == 0)
			return true;
	}
	return false;
}

static const char *
given_value(const PQconninfoOption *options, const char *keyword)
{
	for (; options->keyword != NULL; options++)
	{
		if (options->val != NULL && strcmp(options->keyword, keyword) == 0)
			return options->val;
	}
	return NULL;
}

char *
conninfo_value(const char *conninfo, const char *keyword)
{
	PQconninfoOption *options = PQconninfoParse(conninfo, NULL);
	const char *given = options != NULL ? given_value(options, keyword) : NULL;
	char	   *value = given != NULL && given[0] != '\0' ? pstrdup(given) : NULL;

	PQconninfoFree(options);
	return value;
}

char *
conninfo_check(const char *conninfo)
{
	PQconninfoOption *options = PQconninfoParse(conninfo, NULL);

	if (options == NULL)
		return pstrdup("primary_conninfo is not a valid connection string");
	PQconninfoFree(options);
	return NULL;
}

char *
conninfo_change(const char *conninfo, const ConninfoItem *items, char **password)
{
	PQconninfoOption *options = PQconninfoParse(conninfo, NULL);
	StringInfoData string;

	if (password != NULL)
		*password = NULL;
	if (options == NULL)
		return pstrdup(INVALID_CONNINFO);

	initStringInfo(&string);
	for (const PQconninfoOption *option = options; option->keyword != NULL; option++)
	{
		if (option->val == NULL || is_decided(items, option->keyword))
			continue;
		if (password != NULL && strcmp(option->keyword, "password") == 0)
			*password = pstrdup(option->val);
		else
			append_item(&string, option->keyword, option->val);
	}
	for (; items->keyword != NULL; items++)
	{
		if (items->value != NULL &&
			!(items->is_default && given_value(options, items->keyword) != NULL))
			append_item(&string, items->keyword, items->value);
	}
	PQconninfoFree(options);
	return string.data;
}

/*
 * The host's name is what a certificate is compared with.  Only tcp_user_timeout ends an
 * attempt to connect to a lost host: connect_timeout does not count in a walreceiver.
 */
char *
conninfo_for_stream(const char *conninfo, const char *host, const char *address, int port,
					const char *name)
{
	const ConninfoItem items[] = {
		{"tcp_user_timeout", "2000",.is_default = true},
		{"host", host},
		{"hostaddr", address},
		{"port", psprintf("%d", port)},
		{"application_name", name},
		{NULL}
	};

	return conninfo_change(conninfo, items, NULL);
}

/* The user's own options come last, and so prevail. */
static char *
make_options(const char *conninfo)
{
	const char *given = conninfo_value(conninfo, "options");
	StringInfoData string;

	initStringInfo(&string);
	for (const ConninfoItem *setting = conninfo_session_settings; setting->keyword != NULL; setting++)
	{
		appendStringInfo(&string, "--%s=", setting->keyword);
		for (const char *place = setting->value; *place != '\0'; place++)
			appendStringInfo(&string, "%s%c", *place == ' ' ? "\\" : "", *place);
		appendStringInfoChar(&string, ' ');
	}
	if (given != NULL)
		appendStringInfoString(&string, given);
	return string.data;
}

/* With tcp_user_timeout, unanswered keepalives end a connection after that time. */
char *
conninfo_for_rejoin(const char *conninfo, const char *host, int port, bool is_replication,
					char **password)
{
	const ConninfoItem items[] = {
		{"host", host},
		{"hostaddr", NULL},
		{"port", psprintf("%d", port)},
		{"dbname", is_replication ? "replication" : "postgres"},
		{"replication", is_replication ? "true" : NULL},
		{"application_name", REJOIN_APPLICATION_NAME},
		{"options", make_options(conninfo)},
		{"target_session_attrs", "any"},
		{"connect_timeout", "5",.is_default = true},
		{"keepalives_idle", "2",.is_default = true},
		{"keepalives_interval", "1",.is_default = true},
		{"keepalives_count", "8",.is_default = true},
		{"tcp_user_timeout", "10000",.is_default = true},
		{NULL}
	};

	return conninfo_change(conninfo, items, password);
}
