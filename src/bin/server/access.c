/*-------------------------------------------------------------------------
 *
 * access.c
 *		The role as which the nodes log in at each other, and its lines in pg_hba.conf.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/address.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/hex.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/access.h"
#include "bin/server/plan.h"
#include "bin/server/tls.h"
#include "bin/server/trial.h"
#include "common/hba_files.h"
#include "common/open_functions.h"
#include "common/shared_config.h"
#include "pqexpbuffer.h"

#define ADMISSION		"%s  replication,postgres  " NODE_ROLE "  %s  scram-sha-256\n"

/* The rule that enforces TLS.  Without it, a later rule for all users might admit the role without TLS. */
#define REJECTION		"hostnossl  replication,all  " NODE_ROLE "  all  reject\n"

/*
 * The statements that turn off the logging of those that follow.  The server gets only the password's verifier,
 * but that should not appear in its log either.
 */
#define NO_LOGGING \
"SET log_statement = none", "SET log_min_duration_statement = -1", \
"SET log_min_duration_sample = -1", "SET log_min_error_statement = panic", \
"SET log_transaction_sample_rate = 0"

/* An expression for the options of ALTER ROLE that lift the limits which keep the role from logging in. */
#define LIFTED_LIMITS \
"(SELECT concat(CASE WHEN rolconnlimit = 0 THEN ' CONNECTION LIMIT -1' END," \
" CASE WHEN rolvaliduntil < now() THEN ' VALID UNTIL ''infinity''' END) FROM pg_authid" \
" WHERE rolname = '" NODE_ROLE "')"

/* Creates the role, or else lifts those limits, which a dump may have brought before the server became a node. */
#define CREATE_ROLE \
"DO $$BEGIN EXECUTE coalesce('ALTER ROLE " NODE_ROLE "' || " LIFTED_LIMITS ", 'CREATE ROLE " NODE_ROLE "'); END$$"

#define GRANT_REWIND \
"GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean)," \
" pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) TO " NODE_ROLE

#define ROLE_OID		"to_regrole('" NODE_ROLE "')::oid"

/*
 * Lists the privileges on the functions that pg_leaderctl calls and the views that it reads, and whether the role has
 * them.  The functions behind those views are listed too, because they run with the rights of the view's reader.
 * Those that everybody may call are listed only if PUBLIC cannot, as where default privileges withhold that right.
 */
#define JOIN_PRIVILEGES \
"(WITH e AS (SELECT extnamespace FROM pg_extension WHERE extname = 'pg_leader')," \
" v AS (SELECT c.oid FROM pg_class c, e WHERE relnamespace = extnamespace AND relname IN" \
"  ('pg_leader_status', 'pg_leader_nodes', 'pg_leader_peers', 'pg_leader_findings', 'pg_leader_config', " \
"'pg_stat_leader_drops'))" \
" SELECT 'USAGE ON SCHEMA ' || extnamespace::regnamespace::text AS privilege," \
"  has_schema_privilege(" ROLE_OID ", extnamespace, 'USAGE') AS is_held FROM e" \
" UNION SELECT 'SELECT ON ' || oid::regclass::text, has_table_privilege(" ROLE_OID ", oid, 'SELECT') FROM v" \
" UNION SELECT 'EXECUTE ON FUNCTION ' || p.oid::regprocedure::text," \
"  has_function_privilege(" ROLE_OID ", p.oid, 'EXECUTE') FROM pg_proc p, e" \
"  WHERE pronamespace = extnamespace AND (proname IN" \
"   ('pg_leader_init', 'pg_leader_add_node', 'pg_leader_alter_node', 'pg_leader_remove_node'," \
"    'pg_leader_rename_node', 'pg_leader_alter_cluster', 'pg_leader_store_membership'," \
"    'pg_leader_prepare_switchover', 'pg_leader_transfer', 'pg_leader_step_down', 'pg_leader_prepare_stop'," \
"    'pg_leader_alter_config', 'pg_leader_fetch_config', 'pg_leader_undo_config', 'pg_leader_restart'," \
"    'pg_leader_propose_config', 'pg_leader_confirm_config', 'pg_leader_note_zone_move', 'pg_leader_run_note'," \
"    'pg_leader_prepare_stop_in_turn', 'pg_leader_prepare_stop_until', 'pg_leader_get_configuration'," \
"    'pg_leader_get_layout') OR" \
"   (NOT has_function_privilege('public', p.oid, 'EXECUTE') AND proname IN " OPEN_FUNCTIONS ") OR p.oid IN" \
"   (SELECT refobjid FROM pg_depend, pg_rewrite r, v WHERE classid = 'pg_rewrite'::regclass AND" \
"    refclassid = 'pg_proc'::regclass AND objid = r.oid AND ev_class = v.oid))) AS privileges"

#define GRANT_JOIN \
"DO $$DECLARE what text; BEGIN FOR what IN SELECT privilege FROM " JOIN_PRIVILEGES \
" LOOP EXECUTE 'GRANT ' || what || ' TO " NODE_ROLE "'; END LOOP; END$$"

/* Returns the parts of the role's SCRAM verifier, if there is one. */
#define VERIFIER_QUERY \
"SELECT m[1] AS iterations, encode(decode(m[2], 'base64'), 'hex') AS salt," \
" encode(decode(m[3], 'base64'), 'hex') AS server_key" \
" FROM pg_authid AS a, regexp_match(rolpassword, '^SCRAM-SHA-256[$]([0-9]+):(.+)[$].+:(.+)$') AS m" \
" WHERE a.oid = " ROLE_OID

/* Does the same only if ctl_access_role_statements() would give the role nothing new. */
#define ROLE_QUERY \
VERIFIER_QUERY " AND rolcanlogin AND rolreplication AND " LIFTED_LIMITS " = ''" \
" AND has_database_privilege(a.oid, 'postgres', 'CONNECT') AND pg_has_role(a.oid, 'pg_monitor', 'MEMBER')" \
" AND (SELECT bool_and(has_function_privilege(a.oid, f, 'EXECUTE')) FROM unnest(ARRAY[" \
"  'pg_ls_dir(text, boolean, boolean)', 'pg_stat_file(text, boolean)', 'pg_read_binary_file(text)'," \
"  'pg_read_binary_file(text, bigint, bigint, boolean)']) AS f)" \
" AND NOT EXISTS (SELECT FROM " JOIN_PRIVILEGES " WHERE NOT is_held)"

/* What pg_hba.conf and the files that it includes say about the nodes' role and about TLS. */
typedef struct HbaSummary
{
	int			role_lines;
	bool		admits_role_without_tls;
	bool		admits_role_by_scram;
	bool		demands_tls;	/* a line demands TLS of some other client */
} HbaSummary;

/* Returns the options that let the role log in for replication, with that password unless it is NULL. */
static char *
make_login_options(PGconn *connection, const char *password)
{
	const char *verifier = password ? PQencryptPasswordConn(connection, password, NODE_ROLE, "scram-sha-256") : NULL;

	if (password && !verifier)
		pg_fatal("could not encrypt the password: %s", PQerrorMessage(connection));
	return psprintf("REPLICATION LOGIN%s", verifier ? psprintf(" PASSWORD '%s'", verifier) : "");
}

const char **
ctl_access_role_statements(PGconn *connection, const char *password)
{
	const char *const statements[] = {
		NO_LOGGING, CREATE_ROLE, psprintf("ALTER ROLE " NODE_ROLE " %s", make_login_options(connection, password)),
		"GRANT CONNECT ON DATABASE postgres TO " NODE_ROLE, "GRANT pg_monitor TO " NODE_ROLE, GRANT_REWIND, GRANT_JOIN,
		NULL
	};

	return memcpy(pg_malloc(sizeof(statements)), statements, sizeof(statements));
}

/* Returns the ServerKey of RFC 5802, in hexadecimal, for a password that needs no normalization. */
static char *
make_server_key(const char *password, const char *hex_salt, int iterations)
{
	size_t		length;
	const char *first = ctl_hex_decode(psprintf("%s00000001", hex_salt), &length);
	char		block[CTL_HEX_TAG_BYTES];
	char		salted[CTL_HEX_TAG_BYTES] = {0};

	for (int i = 0; i < iterations; i++)
	{
		ctl_hex_make_tag(password, strlen(password), i == 0 ? first : block, i == 0 ? length : sizeof(block), block);
		for (size_t j = 0; j < sizeof(block); j++)
			salted[j] ^= block[j];
	}
	return ctl_hex_sign(salted, sizeof(salted), "Server Key");
}

/* Returns whether a result of VERIFIER_QUERY is the verifier of that password. */
static bool
is_verifier_of(const PGresult *row, const char *password)
{
	return ctl_sql_equals(row, "server_key", make_server_key(password, ctl_sql_text(row, "salt"),
															 ctl_sql_integer(row, "iterations")));
}

bool
ctl_access_is_role_complete(PGconn *connection, const char *password)
{
	const PGresult *row = ctl_sql_try(connection, ROLE_QUERY, NULL);

	return PQntuples(row) > 0 && (!password || is_verifier_of(row, password));
}

bool
ctl_access_has_password(PGconn *connection, const char *password)
{
	return is_verifier_of(ctl_sql(connection, VERIFIER_QUERY, NULL), password);
}

bool
ctl_access_set_password(PGconn *connection, const char *password)
{
	const char *const statements[] = {
		NO_LOGGING, "SET lock_timeout = '10s'",
		psprintf("ALTER ROLE " NODE_ROLE " %s", make_login_options(connection, password)), NULL
	};

	for (const char *const *statement = statements; *statement; statement++)
	{
		if (!ctl_sql_try(connection, *statement, NULL))
			return false;
	}
	return true;
}

bool
ctl_access_repair_role(PGconn *connection, const char *password)
{
	static const char *const preparations[] = {
		NO_LOGGING, "SET lock_timeout = '10s'", "SET " REPAIR_LOGIN_SETTING " = on", NULL
	};
	const PGresult *limits = ctl_sql_try(connection, "SELECT " LIFTED_LIMITS " AS options", NULL);

	for (const char *const *statement = preparations; *statement; statement++)
	{
		if (!limits || !ctl_sql_try(connection, *statement, NULL))
			return false;
	}
	return ctl_sql_try(connection, psprintf("%s ROLE " NODE_ROLE " %s%s",
											PQgetisnull(limits, 0, 0) ? "CREATE" : "ALTER",
											make_login_options(connection, password), ctl_sql_text(limits, "options")),
					   NULL) &&
		ctl_sql_try(connection, "RESET " REPAIR_LOGIN_SETTING, NULL);
}

/*
 * Adds to *summary what the lines of one pg_hba.conf file say about the nodes' database role and about TLS.
 * The text is destroyed.
 */
static void
summarize(char *text, HbaSummary *summary)
{
	while (text)
	{
		const char *line = strsep(&text, "\n");
		bool		rejects = hba_files_has_word(line, "reject");

		summary->demands_tls |= !hba_files_has_word(line, NODE_ROLE) &&
			hba_files_has_word(line, rejects ? "hostnossl" : "hostssl");
		summary->role_lines += hba_files_has_word(line, NODE_ROLE);
		summary->admits_role_without_tls |= hba_files_has_word(line, NODE_ROLE) && !rejects &&
			!hba_files_has_word(line, "hostssl");
		summary->admits_role_by_scram |= hba_files_has_word(line, NODE_ROLE) &&
			(hba_files_has_word(line, "scram-sha-256") || hba_files_has_word(line, "md5"));
	}
}

/* If *text begins with "expected", advances *text past that and returns true. */
static bool
skip(const char **text, const char *expected)
{
	bool		is_there = strncmp(*text, expected, strlen(expected)) == 0;

	if (is_there)
		*text += strlen(expected);
	return is_there;
}

/*
 * Advances *text past the lines of pg_hba.conf that an earlier run of pg_leaderctl has written for the nodes'
 * logins, and stops at the first line that is different or has been edited.  Adds the networks of the skipped
 * lines to "networks", and returns the number of those lines.
 */
static int
skip_own_lines(const char **text, SimpleStringList *networks)
{
	for (int count = 0;; count++)
	{
		const char *rest = strstr(*text, NODE_ROLE);
		const char *network = rest && skip(&rest, NODE_ROLE) ? hba_files_next_word(&rest) : NULL;

		if (network &&
			(skip(text, psprintf(ADMISSION, "host", network)) || skip(text, psprintf(ADMISSION, "hostssl", network))))
			simple_string_list_append(networks, network);
		else if (!skip(text, REJECTION))
			return count;
	}
}

/*
 * Returns the lines of pg_hba.conf that admit the nodes' database role from the networks, and appends a
 * description of them to "sentence".
 */
static char *
make_lines(const SimpleStringList *networks, bool demands_tls, bool is_bound, PQExpBuffer sentence)
{
	PQExpBuffer lines = createPQExpBuffer();

	appendPQExpBufferStr(sentence, "role \"" NODE_ROLE "\" can read all data, and can log in with its password from");
	for (const SimpleStringListCell *cell = networks->head; cell; cell = cell->next)
	{
		appendPQExpBuffer(lines, ADMISSION, demands_tls ? "hostssl" : "host", cell->val);
		appendPQExpBuffer(sentence, " %s,", strcmp(cell->val, "all") == 0 ? "any address (see --allow)" : cell->val);
	}
	appendPQExpBufferStr(lines, demands_tls ? REJECTION : "");
	appendPQExpBufferStr(sentence, demands_tls ? " with TLS only" : is_bound ? " and the nodes do so with TLS" :
						 " also without TLS");
	return lines->data;
}

/*
 * Plans the lines of pg_hba.conf that admit the database role with which the nodes log in at each other; see
 * access.h.  They replace those of an earlier run, or else go to the top of the file, because the first line
 * that matches a login decides.
 */
char *
ctl_access_plan(const CtlLocal *local, const CtlJoinFile *file, const CtlLocalOptions *options)
{
	bool		replaces_networks = options->networks.head != NULL;
	bool		replaces_tls = ctl_conninfo_get(options->tls, "sslmode")[0] != '\0';
	const char *path = ctl_local_config_file(local, "hba_file", "pg_hba.conf");
	const char *former = ctl_plan_exists(path) ? ctl_plan_read(path, NULL) : "";
	const char *heading = strstr(former, NODE_RULES_HEADING);
	const char *rest = heading ? heading + strlen(NODE_RULES_HEADING) : psprintf("\n%s", former);
	bool		is_bound = ctl_tls_is_bound(file->tls);
	bool		has_tls = is_bound || ctl_editor_get_boolean(ctl_local_editor(local), "ssl", false);
	SimpleStringList networks = {0};
	int			own_lines = skip_own_lines(&rest, &networks);
	PQExpBuffer sentence = createPQExpBuffer();
	HbaSummary	summary = {0};
	bool		keeps_tls;
	char	   *lines;
	const char *text;

	for (const SimpleStringListCell *cell = ctl_trial_hba_paths(path).head; cell; cell = cell->next)
	{
		if (cell->val[strlen(cell->val) - 1] != '/')
			summarize(ctl_plan_read(cell->val, NULL), &summary);
	}
	keeps_tls = summary.role_lines > 0 && !summary.admits_role_without_tls &&
		(!replaces_tls || summary.role_lines > own_lines);
	summary.demands_tls |= keeps_tls;
	if (keeps_tls && !has_tls)
		ctl_fail(psprintf("\"%s\" admits other nodes only with TLS, which this server would not have", path), NULL,
				 ctl_hint(HINT_GIVE_CERTIFICATE));
	if (summary.role_lines > own_lines && replaces_networks)
		ctl_fail(psprintf("option --allow cannot take effect, as \"%s\" has other lines for role \"%s\"", path,
						  NODE_ROLE), NULL, ctl_hint(HINT_CHANGE_LINES));
	if (summary.role_lines > own_lines && is_bound && !summary.admits_role_by_scram)
		ctl_fail(psprintf("\"%s\" has lines for role \"%s\", but none with method scram-sha-256", path, NODE_ROLE),
				 "The nodes verify each other by the channel binding of that method.",
				 ctl_hint(HINT_USE_SCRAM_OR_DECLINE));
	if (summary.role_lines > own_lines)
		return NULL;
	if (has_tls && summary.demands_tls && !ctl_tls_demands(file->tls, "allow"))
		ctl_fail(psprintf("sslmode is \"disable\", but \"%s\" demands TLS", path), NULL, ctl_hint(HINT_REQUIRE_TLS));

	if (!networks.head || replaces_networks)
		networks = file->networks;
	if (!networks.head)
		simple_string_list_append(&networks, "all");
	lines = make_lines(&networks, has_tls && (summary.demands_tls || ctl_tls_demands(file->tls, "require")),
					   is_bound, sentence);
	text = psprintf("%.*s" NODE_RULES_HEADING "%s%s", heading ? (int) (heading - former) : 0, former, lines, rest);
	if (strcmp(text, former) == 0)
		return sentence->data;
	ctl_plan_write(path, text);
	ctl_say_detail("changes in \"%s\":", path);
	while (*lines != '\0')
		ctl_say_detail("    %s %s", heading ? "set" : "add", strsep(&lines, "\n"));
	return sentence->data;
}

bool
ctl_access_may_admit(const SimpleStringList *networks, const char *host)
{
	for (const SimpleStringListCell *cell = networks->head; cell; cell = cell->next)
	{
		if (ctl_address_may_be_in(cell->val, host))
			return true;
	}
	return networks->head == NULL;
}
