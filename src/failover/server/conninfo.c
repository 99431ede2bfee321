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
#include "internals/compat.h"
#include "lib/stringinfo.h"

#define SESSION_ITEM(name, value) {name, value},

const ConnstrItem conninfo_session_settings[] = {
	SESSION_SETTINGS(SESSION_ITEM, " ")
	{"search_path", "pg_catalog,pg_temp"},
	{"client_encoding", "SQL_ASCII"},

	/* Where the server lacks this setting, the list ends here. */
	{COMPAT_HAS_TRANSACTION_TIMEOUT ? "transaction_timeout" : NULL, "0"},
	{NULL}
};

char *
conninfo_check(const char *conninfo)
{
	return connstr_is_valid(conninfo) ? NULL : pstrdup("primary_conninfo is not a valid connection string");
}

/*
 * The host's name is what a certificate is compared with.  Only tcp_user_timeout ends an
 * attempt to connect to a lost host: connect_timeout does not count in a walreceiver.
 */
char *
conninfo_for_stream(const char *conninfo, const char *host, const char *address, int port,
					const char *name)
{
	const ConnstrItem items[] = {
		{"tcp_user_timeout", "2000",.is_default = true},
		{"host", host},
		{"hostaddr", address},
		{"port", psprintf("%d", port)},
		{"application_name", name},
		{NULL}
	};

	return connstr_change(conninfo, items, NULL);
}

/* The user's own options come last, and so prevail. */
static char *
make_options(const char *conninfo)
{
	const char *given = connstr_value(conninfo, "options");
	StringInfoData string;

	initStringInfo(&string);
	for (const ConnstrItem *setting = conninfo_session_settings; setting->keyword != NULL; setting++)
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
	const ConnstrItem items[] = {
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

	return connstr_change(conninfo, items, password);
}
