/*-------------------------------------------------------------------------
 *
 * conninfo.c
 *		Adapts the user's primary_conninfo for a connection to a server that pg_leader has chosen.
 *
 * Runs in any process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/session_settings.h"
#include "failover/server/conninfo.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "lib/stringinfo.h"

#define SESSION_ITEM(name, value) {name, value},

const ConnstrItem conninfo_session_settings[] = {
	SESSION_SETTINGS(SESSION_ITEM, " ")
	{"search_path", "pg_catalog,pg_temp"},
	{"client_encoding", "SQL_ASCII"},

	/*
	 * If this version of PostgreSQL lacks transaction_timeout, the keyword is
	 * NULL, which ends the list here.
	 */
	{COMPAT_HAS_TRANSACTION_TIMEOUT ? "transaction_timeout" : NULL, "0"},
	{NULL}
};

char *
conninfo_check(const char *conninfo)
{
	return connstr_is_valid(conninfo) ? NULL : pstrdup("primary_conninfo is not a valid connection string");
}

/*
 * Builds the connection string of a walreceiver.  The host name is given besides the address, because the
 * server's certificate is compared with the name.  tcp_user_timeout gets a default, because nothing else ends
 * an attempt to connect to a lost host: a walreceiver ignores connect_timeout.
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

	return connstr_change(connstr_of_node(conninfo, guc_state_directory), items, NULL);
}

/*
 * Returns a value for the connection parameter "options" that applies conninfo_session_settings.  The options
 * that the user has given in "conninfo" come last, and so take precedence.
 */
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

/*
 * Builds the connection string of a rewind or clone.  The defaults for keepalives detect a lost host: with
 * tcp_user_timeout set, the kernel ends a connection whose keepalives have been unanswered for that time.
 */
char *
conninfo_for_rejoin(const char *conninfo, const char *host, int port, bool is_replication)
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

	return connstr_change(connstr_of_node(conninfo, guc_state_directory), items, NULL);
}
