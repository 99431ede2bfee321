/*-------------------------------------------------------------------------
 *
 * check_settings.c
 *		Finds the settings that differ between the nodes.
 *
 * Any setting changes with a failover if the nodes differ in it, so all are compared,
 * except for those that describe a host.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "pqexpbuffer.h"

/* Regular expressions for whole names. */
#define PER_NODE \
"port|cluster_name|listen_addresses|unix_socket_.*|bonjour.*|.*_(file|dir|directory|path)|" \
"krb_server_keyfile|log_filename|log_line_prefix|syslog_ident|event_source|application_name|" \
"primary_conninfo|primary_slot_name|synchronous_standby_names|recovery_target.*|" \
"transaction_(isolation|read_only|deferrable)|default_transaction_read_only|" \
"pg_leader[.](node_id|port|priority|tags|listen_addresses|initial_state|allow_discard|enable_log)"

/* A difference in the others is a notice. */
#define IMPORTANT \
"max_(connections|worker_processes|wal_senders|prepared_transactions|locks_per_transaction)|" \
"max_(replication_slots|logical_replication_workers|slot_wal_keep_size)|" \
"wal_(level|log_hints)|archive_(mode|command|library)|restore_command|data_checksums|" \
"(shared_preload|output_plugin)_libraries|track_commit_timestamp|ssl|pg_leader[.](?!on_leader_change).*"

/* Any other string may contain a password, so only its hash leaves the server. */
#define PUBLIC_STRINGS \
"(shared|session|local)_preload_libraries|output_plugin_libraries|archive_library|server_version|TimeZone|" \
"pg_leader[.](cluster(_name)?|http_address)"

#define IS_ONE_OF(names)	"name ~ '^(" names ")$'"

/*
 * What this session or its role has set is not the server's value, and the settings of TCP
 * show the session's socket.  Each node has its own HTTP address, but a load balancer misses
 * a node that has none.
 */
static const char *const settings_query =
"SELECT name, " IS_ONE_OF(IMPORTANT) ", is_public,"
" CASE WHEN is_public THEN replace(value, ', ', ',')"
" ELSE sha256(convert_to(value, getdatabaseencoding()))::text END"
" FROM pg_settings,"
" LATERAL (SELECT vartype <> 'string' OR " IS_ONE_OF(PUBLIC_STRINGS) " AS is_public,"
"  coalesce(CASE WHEN name = 'pg_leader.http_address' THEN CASE reset_val WHEN '' THEN 'off' ELSE 'on' END"
"  WHEN source = 'session' OR vartype = 'string' OR name ~ '^tcp_' THEN reset_val"
"  ELSE current_setting(name) END, '') AS value) AS s"
" WHERE source NOT IN ('client', 'user', 'database user') AND NOT " IS_ONE_OF(PER_NODE)
" AND (context <> 'internal' OR name IN ('data_checksums', 'server_version'))";

typedef enum SettingColumn
{
	SETTING_NAME,
	SETTING_IS_IMPORTANT,
	SETTING_IS_PUBLIC,
	SETTING_VALUE
} SettingColumn;

/* NULL if that server has not told, as one of another version may not. */
static const char *
find_value(const CtlNode *node, const char *name)
{
	for (int row = 0; node->state == CTL_ANSWERED && row < PQntuples(node->result); row++)
	{
		if (strcmp(PQgetvalue(node->result, row, SETTING_NAME), name) == 0)
			return PQgetvalue(node->result, row, SETTING_VALUE);
	}
	return NULL;
}

static bool
begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* The same, but NULL also if that server need not agree with the others in it. */
static const char *
find_shared_value(const CtlCheck *check, int server, const char *name)
{
	if (check->is_stored && strcmp(name, "pg_leader.cluster") == 0)
		return NULL;
	if (check->servers[server].is_witness && !begins_with(name, "pg_leader.election_timeout_") &&
		!begins_with(name, "pg_leader.heartbeat_interval") && !begins_with(name, "pg_leader.max_clock_drift"))
		return NULL;

	/* Without failover, the servers need not have more in common. */
	if (!check->has_failover && !begins_with(name, "pg_leader."))
		return NULL;
	return find_value(&check->ctl->nodes[server], name);
}

/* Compares one row of a server's answer with the servers that follow it. */
static void
compare_setting(CtlCheck *check, int first, int row)
{
	const Ctl  *ctl = check->ctl;
	const PGresult *rows = ctl->nodes[first].result;
	const char *name = PQgetvalue(rows, row, SETTING_NAME);
	const char *value = PQgetvalue(rows, row, SETTING_VALUE);
	bool		is_public = PQgetvalue(rows, row, SETTING_IS_PUBLIC)[0] == 't';
	bool		differs = false;
	PQExpBuffer text = createPQExpBuffer();

	appendPQExpBuffer(text, "%s differs: ", name);
	if (is_public)
		appendPQExpBuffer(text, "\"%s\" on node %d", value, check->servers[first].node_id);
	else
		appendPQExpBuffer(text, "one value on node %d", check->servers[first].node_id);
	for (int server = first + 1; server < ctl->count; server++)
	{
		const char *other = find_shared_value(check, server, name);
		bool		is_same;

		if (!other)
			continue;
		is_same = strcmp(other, value) == 0;
		differs |= !is_same;
		if (is_public)
			appendPQExpBuffer(text, ", \"%s\"", other);
		else
			appendPQExpBufferStr(text, is_same ? ", that one" : ", another");
		appendPQExpBuffer(text, " on node %d", check->servers[server].node_id);
	}
	if (differs)
	{
		Finding    *finding = ctl_check_add(check, FINDING_SETTING_DIFFERS, CTL_NONE, CTL_NONE,
											ctl_check_text(check, "%s", text->data), NULL);

		if (PQgetvalue(rows, row, SETTING_IS_IMPORTANT)[0] != 't')
			finding->severity = SEVERITY_NOTICE;
	}
	destroyPQExpBuffer(text);
}

static bool
is_compared(const CtlCheck *check, int server, const char *name)
{
	for (int earlier = 0; earlier < server; earlier++)
	{
		if (find_shared_value(check, earlier, name))
			return true;
	}
	return false;
}

void
ctl_check_settings(CtlCheck *check)
{
	ctl_check_ask(check, "settings", settings_query);
	for (int server = 0; server < check->ctl->count; server++)
	{
		const CtlNode *node = &check->ctl->nodes[server];

		if (node->state != CTL_ANSWERED)
			continue;

		/* pg_settings silently leaves out what the user may not see. */
		if (!find_value(node, "shared_preload_libraries"))
			ctl_check_add(check, FINDING_NOT_CHECKED, server, CTL_NONE,
						  "could not check all settings: permission denied", NULL)->check = "settings";
		for (int row = 0; row < PQntuples(node->result); row++)
		{
			const char *name = PQgetvalue(node->result, row, SETTING_NAME);

			if (find_shared_value(check, server, name) && !is_compared(check, server, name))
				compare_setting(check, server, row);
		}
	}
}
