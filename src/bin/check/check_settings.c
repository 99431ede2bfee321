/*-------------------------------------------------------------------------
 *
 * check_settings.c
 *		Finds the settings that differ between the nodes.
 *
 * If the nodes differ in a setting, a failover changes its value for the
 * clients.  So all settings are compared, except for those that describe a
 * host.  Each server lists its own with pg_leader_get_settings(), and
 * failover/compare/setting_list.c decides what a difference means.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "bin/client/extension.h"
#include "bin/lib/word_list.h"
#include "common/shared_config.h"
#include "pqexpbuffer.h"

/* ----------
 * The settings as this session sees them
 *
 * Before version 0.5 of the extension, pg_settings is the only source.  It is also enough for a
 * witness, and without failover: only the settings of pg_leader count there, and no session can
 * change these.
 * ----------
 */

/*
 * The settings that may differ between nodes, and are not compared.  This and
 * the next two macros are regular expressions for whole names.
 */
#define PER_NODE \
"port|cluster_name|listen_addresses|unix_socket_.*|bonjour.*|.*_(file|dir|directory|path)|" \
"krb_server_keyfile|log_filename|log_line_prefix|syslog_ident|event_source|application_name|" \
"primary_conninfo|primary_slot_name|synchronous_standby_names|recovery_target.*|" \
"transaction_(isolation|read_only|deferrable)|default_transaction_read_only|" \
"pg_leader[.](node_id|port|priority|tags|listen_addresses|initial_state|allow_discard|enable_log)"

/*
 * The settings in which a difference is a warning.  A difference in any other
 * setting is a notice.
 */
#define IMPORTANT \
"max_(connections|worker_processes|wal_senders|prepared_transactions|locks_per_transaction)|" \
"max_(replication_slots|logical_replication_workers|slot_wal_keep_size)|" \
"wal_(level|log_hints)|archive_(mode|command|library)|restore_command|data_checksums|" \
"(shared_preload|output_plugin)_libraries|track_commit_timestamp|ssl|pg_leader[.](?!on_leader_change).*"

/*
 * The string settings whose values may be shown.  Any other string may contain
 * a password, so only its hash leaves the server.
 */
#define PUBLIC_STRINGS \
"(shared|session|local)_preload_libraries|output_plugin_libraries|archive_library|server_version|TimeZone|" \
"pg_leader[.](cluster(_name)?|http_address)"

#define IS_ONE_OF(names)	"name ~ '^(" names ")$'"

/*
 * Whether the server has chosen the value itself, and not the administrator.  So it is with an override, and with the
 * default of recovery_init_sync_method on a host or in a version where pg_leader does not change it.
 */
#define IS_OWN_CHOICE \
"name IN (SELECT name FROM pg_settings WHERE source = 'override' AND context IN ('postmaster', 'sighup')" \
" OR (name, source, setting) = ('recovery_init_sync_method', 'default', 'fsync'))"

/*
 * The query for the settings as this session sees them.  Values that the
 * client or its role has set are left out, as they are not the server's.  The
 * tcp_* settings are read from reset_val, since their current values describe
 * the session's socket.  pg_leader.http_address is compared only as on or off:
 * each node has its own address, but a load balancer misses a node that has
 * none.
 */
#define SESSION_QUERY \
"SELECT false, name, CASE WHEN " IS_ONE_OF(IMPORTANT) " THEN 'cluster' ELSE 'tuning' END, true, is_public," \
" CASE WHEN is_public THEN replace(value, ', ', ',') END," \
" CASE WHEN is_public THEN replace(value, ', ', ',')" \
" ELSE sha256(convert_to(value, getdatabaseencoding()))::text END, " IS_OWN_CHOICE \
" FROM pg_settings," \
" LATERAL (SELECT vartype <> 'string' OR " IS_ONE_OF(PUBLIC_STRINGS) " AS is_public," \
"  coalesce(CASE WHEN name = 'pg_leader.http_address' THEN CASE reset_val WHEN '' THEN 'off' ELSE 'on' END" \
"  WHEN source = 'session' OR vartype = 'string' OR name ~ '^tcp_' THEN reset_val" \
"  ELSE current_setting(name) END, '') AS value) AS s" \
" WHERE source NOT IN ('client', 'user', 'database user') AND NOT " IS_ONE_OF(PER_NODE) \
" AND (context <> 'internal' OR name IN ('data_checksums', 'server_version'))"

/* ----------
 * The comparison
 * ----------
 */

#define HAS_FAILOVER	"current_setting('pg_leader.failover')::bool"

/*
 * The query for the settings, which uses pg_leader_get_settings() where it
 * can.  This is a format string, whose argument is the timeout in
 * milliseconds.
 */
#define SETTINGS_QUERY \
SESSION_QUERY \
CTL_IF_MAY_CALL("pg_leader_get_settings(integer)", \
				" AND NOT " HAS_FAILOVER " UNION ALL SELECT true, name, kind, is_default, is_public, value," \
				" comparand, " IS_OWN_CHOICE \
				" FROM pg_leader_get_settings(%d) WHERE " HAS_FAILOVER " AND kind <> 'host' ORDER BY 2", "")

typedef enum SettingColumn
{
	SETTING_IS_OF_SERVER,		/* t: from pg_leader_get_settings(); f: as the
								 * session sees it */
	SETTING_NAME,
	SETTING_KIND,
	SETTING_IS_DEFAULT,
	SETTING_IS_PUBLIC,
	SETTING_VALUE,
	SETTING_COMPARAND,
	SETTING_IS_OWN_CHOICE
} SettingColumn;

/* The setting that is being compared. */
typedef struct Comparison
{
	CtlCheck   *check;
	int		   *rows;			/* each server's row for the setting;
								 * CTL_NONE: it has none */
} Comparison;

static const char *
field(const CtlCheck *check, int server, int row, SettingColumn column)
{
	return PQgetvalue(check->ctl->nodes[server].result, row, column);
}

static int
count_rows(const CtlCheck *check, int server)
{
	return check->ctl->nodes[server].state == CTL_ANSWERED ? PQntuples(check->ctl->nodes[server].result) : 0;
}

static int
find_row(const CtlCheck *check, int server, const char *name)
{
	for (int row = 0; row < count_rows(check, server); row++)
	{
		if (strcmp(field(check, server, row, SETTING_NAME), name) == 0)
			return row;
	}
	return CTL_NONE;
}

static bool
begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Does this server have to agree with the others on the named setting? */
static bool
has_to_agree(const CtlCheck *check, int server, const char *name)
{
	int			row = find_row(check, server, name);

	if (row != CTL_NONE && field(check, server, row, SETTING_IS_OWN_CHOICE)[0] == 't')
		return false;
	if (count_rows(check, server) == 0 || (check->is_stored && strcmp(name, "pg_leader.cluster") == 0))
		return false;
	if (check->servers[server].is_witness)
		return begins_with(name, "pg_leader.election_timeout_") || begins_with(name, "pg_leader.heartbeat_interval") ||
			begins_with(name, "pg_leader.max_clock_drift");

	/*
	 * Without failover, the servers need to agree only on pg_leader's
	 * settings.
	 */
	return check->has_failover || begins_with(name, "pg_leader.");
}

/*
 * Returns a column of the server's row for the setting that is being compared,
 * or "" if the server lacks the setting.
 */
static const char *
value_at(const Comparison *comparison, int server, SettingColumn column)
{
	int			row = comparison->rows[server];

	return row != CTL_NONE ? field(comparison->check, server, row, column) : "";
}

static bool
do_agree(const Comparison *comparison, int one, int other)
{
	return strcmp(value_at(comparison, one, SETTING_COMPARAND), value_at(comparison, other, SETTING_COMPARAND)) == 0;
}

/*
 * Appends the server's value of the setting, as in: "100" on node 2.  A value
 * that may contain a password is only described as equal to that of the
 * server "first", or as different.
 */
static void
append_value(PQExpBuffer text, const Comparison *comparison, int server, int first)
{
	const char *name = value_at(comparison, server, SETTING_NAME);

	if (comparison->rows[server] == CTL_NONE)
		appendPQExpBufferStr(text, "not set");
	else if (value_at(comparison, server, SETTING_IS_PUBLIC)[0] == 't')
		appendPQExpBuffer(text, "\"%s\"", value_at(comparison, server, SETTING_VALUE));
	else
		appendPQExpBufferStr(text, server == first ? "one value" :
							 do_agree(comparison, server, first) ? "that one" : "another");
	appendPQExpBuffer(text, " on node %d", comparison->check->servers[server].node_id);

	/*
	 * Time zones are compared by their offsets, so one name can differ
	 * between hosts with different time zone data.
	 */
	if ((strcmp(name, "TimeZone") == 0 || strcmp(name, "log_timezone") == 0) && !do_agree(comparison, server, first) &&
		strcmp(value_at(comparison, server, SETTING_VALUE), value_at(comparison, first, SETTING_VALUE)) == 0)
		appendPQExpBufferStr(text, " (with other time zone data)");
}

/*
 * Compares the setting in this row of the server "first" among all servers,
 * and adds a finding if it differs.  Does nothing if an earlier server has the
 * setting too, since it was compared then.  A server may lack a setting
 * because it has another version or other libraries, which counts as a
 * difference only if another server has changed the setting from its default.
 */
static void
compare_setting(Comparison *comparison, int first, int row)
{
	CtlCheck   *check = comparison->check;
	const char *name = field(check, first, row, SETTING_NAME);
	const char *kind = field(check, first, row, SETTING_KIND);
	int			first_voter = CTL_NONE;
	bool		is_changed = false;
	bool		differs = false;
	bool		do_voters_differ = false;
	PQExpBuffer text;

	for (int server = 0; server < check->ctl->count; server++)
	{
		comparison->rows[server] = has_to_agree(check, server, name) ? find_row(check, server, name) : CTL_NONE;
		if (server < first && comparison->rows[server] != CTL_NONE)
			return;
		is_changed |= value_at(comparison, server, SETTING_IS_DEFAULT)[0] == 'f';
	}

	/* An extension may compute another default on each host. */
	if (!is_changed && field(check, first, row, SETTING_IS_OF_SERVER)[0] == 't' && strchr(name, '.') != NULL &&
		!begins_with(name, "pg_leader."))
		return;
	text = createPQExpBuffer();
	for (int server = 0; server < check->ctl->count; server++)
	{
		if (!has_to_agree(check, server, name) || (comparison->rows[server] == CTL_NONE && !is_changed))
			continue;
		if (text->len > 0)
			appendPQExpBufferStr(text, ", ");
		append_value(text, comparison, server, first);
		differs |= !do_agree(comparison, server, first);
		if (!ctl_check_may_become_primary(check, server))
			continue;
		if (first_voter == CTL_NONE)
			first_voter = server;
		do_voters_differ |= !do_agree(comparison, server, first_voter);
	}
	if (differs)
	{
		static const char *const unshared[] = {PER_NODE_SETTINGS, NULL};
		Finding    *finding = ctl_check_add(check, FINDING_SETTING_DIFFERS, CTL_NONE, CTL_NONE,
											ctl_check_text(check, "%s differs: %s", name, text->data));

		if (ctl_word_list_contains(name, unshared))
			finding->action = ACTION_SET_ON_EACH_NODE;

		/*
		 * A difference is only a notice for a setting that merely tunes
		 * performance.  The same holds for a setting that affects
		 * applications, if all nodes that may become the primary agree, as
		 * the other nodes may serve other applications.
		 */
		if (strcmp(kind, "tuning") == 0 || (strcmp(kind, "applications") == 0 && !do_voters_differ))
			finding->severity = SEVERITY_NOTICE;
	}
	destroyPQExpBuffer(text);
}

/*
 * Have some servers listed their settings by pg_leader_get_settings(), and
 * others from pg_settings, as our session sees them?  That happens while a
 * standby lags behind an update of the extension.  The two kinds of lists
 * cannot be compared, because they spell strings differently.
 */
static bool
are_lists_mixed(const CtlCheck *check)
{
	bool		has_kind[2] = {false, false};

	for (int server = 0; server < check->ctl->count; server++)
	{
		if (count_rows(check, server) > 0 && !check->servers[server].is_witness)
			has_kind[field(check, server, 0, SETTING_IS_OF_SERVER)[0] == 't'] = true;
	}
	return has_kind[0] && has_kind[1];
}

void
ctl_check_settings(CtlCheck *check)
{
	Comparison	comparison = {.check = check,.rows = pg_malloc(check->ctl->count * sizeof(int))};
	int			timeout_ms = (int) Min(check->ctl->limit_us / 1000 + 1, PG_INT32_MAX);

	ctl_check_ask(check, "settings", ctl_check_text(check, SETTINGS_QUERY, timeout_ms));
	if (are_lists_mixed(check))
		ctl_check_ask(check, "settings", SESSION_QUERY);
	for (int server = 0; server < check->ctl->count; server++)
	{
		/*
		 * pg_settings silently omits the settings that the user may not see,
		 * so test for one of those.
		 */
		if (count_rows(check, server) > 0 && find_row(check, server, "shared_preload_libraries") == CTL_NONE)
			ctl_check_add(check, FINDING_NOT_CHECKED, server, CTL_NONE,
						  "could not check all settings: permission denied")->check = "settings";
		for (int row = 0; row < count_rows(check, server); row++)
		{
			if (has_to_agree(check, server, field(check, server, row, SETTING_NAME)))
				compare_setting(&comparison, server, row);
		}
	}
	pg_free(comparison.rows);
}
