/*-------------------------------------------------------------------------
 *
 * check_settings.c
 *		Finds what differs between the nodes: settings, and who can log in.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/check/check.h"
#include "pqexpbuffer.h"

/* ----------
 * Settings
 *
 * Any setting changes with a failover if the nodes differ in it, so all are compared,
 * except for those that describe a host.
 * ----------
 */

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

/* ----------
 * Logins: could the clients of the primary log in at the other nodes too?
 *
 * Compares the answers of pg_leader_get_access(), which sql/sql_access.c describes.  A replica
 * may serve other clients, and does not become the primary, so its differences are notices.
 * ----------
 */

static const char *const access_query = "SELECT kind, place, value FROM pg_leader_get_access()";

typedef enum AccessColumn
{
	ACCESS_KIND,
	ACCESS_PLACE,
	ACCESS_VALUE
} AccessColumn;

static const char *
field(const CtlCheck *check, int server, int row, AccessColumn column)
{
	return PQgetvalue(check->ctl->nodes[server].result, row, column);
}

/* The first row of that kind from this one on, with that value unless it is NULL; or CTL_NONE. */
static int
find_row(const CtlCheck *check, int server, int row, const char *kind, const char *value)
{
	const CtlNode *node = &check->ctl->nodes[server];

	for (; node->state == CTL_ANSWERED && row < PQntuples(node->result); row++)
	{
		if (strcmp(field(check, server, row, ACCESS_KIND), kind) == 0 &&
			(!value || strcmp(field(check, server, row, ACCESS_VALUE), value) == 0))
			return row;
	}
	return CTL_NONE;
}

static bool
may_become_primary(const CtlCheck *check, int server)
{
	return check->servers[server].is_member &&
		check->membership.members[check->servers[server].node_id].wanted == RAFT_NODE_VOTER;
}

/* ----------
 * Rules
 * ----------
 */

/* A rule that repeats an earlier one has no effect. */
static int
next_rule(const CtlCheck *check, int server, int row, const char *kind)
{
	do
		row = find_row(check, server, row + 1, kind, NULL);
	while (row != CTL_NONE && find_row(check, server, 0, kind, field(check, server, row, ACCESS_VALUE)) != row);
	return row;
}

/* Describes the first difference; NULL: there is none. */
static const char *
find_difference(CtlCheck *check, int server, int model, const char *kind)
{
	int			own = CTL_NONE;
	int			wanted = CTL_NONE;

	for (;;)
	{
		own = next_rule(check, server, own, kind);
		wanted = next_rule(check, model, wanted, kind);
		if (wanted != CTL_NONE && find_row(check, server, 0, kind, field(check, model, wanted, ACCESS_VALUE)) == CTL_NONE)
			return ctl_check_text(check, "it lacks the rule in %s there", field(check, model, wanted, ACCESS_PLACE));
		if (own == CTL_NONE)
			return NULL;
		if (find_row(check, model, 0, kind, field(check, server, own, ACCESS_VALUE)) == CTL_NONE)
			return ctl_check_text(check, "it has an additional rule in %s", field(check, server, own, ACCESS_PLACE));
		if (find_row(check, model, 0, kind, field(check, server, own, ACCESS_VALUE)) != wanted)
			return ctl_check_text(check, "the order of the rules differs from %s on", field(check, server, own, ACCESS_PLACE));
	}
}

static void
compare_rules(CtlCheck *check, int server, int model, const char *kind, FindingCode code)
{
	const char *difference = find_difference(check, server, model, kind);
	Finding    *finding;

	if (!difference)
		return;
	finding = ctl_check_add(check, code, server, CTL_NONE,
							ctl_check_text(check, "its pg_%s.conf differs from that of node %d: %s",
										   kind, check->servers[model].node_id, difference), NULL);
	if (!may_become_primary(check, server))
		finding->severity = SEVERITY_NOTICE;
}

/* In both cases, the server goes by other rules than those that are compared. */
static void
check_files(CtlCheck *check, int server)
{
	int			row;

	if ((row = find_row(check, server, 0, "error", NULL)) != CTL_NONE)
		ctl_check_add(check, FINDING_HBA_ERROR, server, CTL_NONE,
					  ctl_check_text(check, "%s has an error, so the file cannot be loaded", field(check, server, row, ACCESS_PLACE)), NULL);
	else if ((row = find_row(check, server, 0, "changed", NULL)) != CTL_NONE)
		ctl_check_add(check, FINDING_HBA_NOT_LOADED, server, CTL_NONE,
					  ctl_check_text(check, "\"%s\" has changed since it was loaded", field(check, server, row, ACCESS_PLACE)), NULL);
}

/* ----------
 * Certificates
 * ----------
 */

static bool
does_voter_have(const CtlCheck *check, const char *verdict)
{
	for (int server = 0; server < check->ctl->count; server++)
	{
		if (may_become_primary(check, server) && find_row(check, server, 0, "certificate", verdict) != CTL_NONE)
			return true;
	}
	return false;
}

/*
 * What clients verify is not known.  If no node has a certificate for its own name, they use
 * a common name, or verify none.  So a warning needs a voter with a better certificate.
 */
static void
check_certificate(CtlCheck *check, int server, const char *path, const char *verdict)
{
	bool		is_default = strcmp(verdict, "default") == 0;
	bool		is_worse = does_voter_have(check, "own") || (is_default && does_voter_have(check, "other"));
	Finding    *finding;

	if (strcmp(verdict, "own") == 0 || (is_default && !is_worse))
		return;
	if (is_default || strcmp(verdict, "other") == 0)
	{
		finding = ctl_check_add(check, FINDING_CERTIFICATE_NAME, server, CTL_NONE,
								ctl_check_text(check, "its certificate \"%s\" is %s", path, is_default ? "Debian's self-signed default" :
											   "neither for its address nor for its host's name"), NULL);
		if (!is_worse || !may_become_primary(check, server))
			finding->severity = SEVERITY_NOTICE;
	}
	else if (verdict[0] != '\0')
		ctl_check_add(check, FINDING_CERTIFICATE_INVALID, server, CTL_NONE,
					  ctl_check_text(check, "its certificate \"%s\" is %s", path, verdict), NULL);
	else
		ctl_check_add(check, FINDING_NOT_CHECKED, server, CTL_NONE, "could not check its certificate",
					  "Use a server that is linked dynamically with OpenSSL 1.1 or later.")->check = "certificate";
}

/* If the leader does not answer, the first server that does is the model. */
void
ctl_check_access(CtlCheck *check)
{
	int			model = ctl_check_leader_server(check);

	ctl_check_ask_probed(check, "hba", access_query);
	for (int server = 0; server < check->ctl->count; server++)
	{
		int			row = find_row(check, server, 0, "certificate", NULL);

		if (check->ctl->nodes[server].state != CTL_ANSWERED)
			continue;
		if (model == CTL_NONE || check->ctl->nodes[model].state != CTL_ANSWERED)
			model = server;
		check_files(check, server);
		compare_rules(check, server, model, "hba", FINDING_HBA_DIFFERS);
		compare_rules(check, server, model, "ident", FINDING_IDENT_DIFFERS);
		if (row != CTL_NONE)
			check_certificate(check, server, field(check, server, row, ACCESS_PLACE), field(check, server, row, ACCESS_VALUE));
	}
}
