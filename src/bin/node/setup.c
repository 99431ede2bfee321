/*-------------------------------------------------------------------------
 *
 * setup.c
 *		Sets a server up as a node, for "init" and "join", and waits until it runs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/cluster/extension.h"
#include "bin/node/address.h"
#include "bin/node/files.h"
#include "bin/node/setup.h"
#include "bin/node/steps.h"
#include "common/cluster_name.h"
#include "common/finding.h"
#include "fe_utils/string_utils.h"
#include "pqexpbuffer.h"

/* pg_leader's without that for HTTP, and the launcher of logical replication. */
#define OWN_WORKERS			6
#define OTHER_WORKERS		1

/* PostgreSQL's defaults. */
#define DEFAULT_WORKERS		8
#define DEFAULT_SENDERS		10
#define DEFAULT_SLOTS		10

#define PASSWORD_LINE_START	"*:*:*:" NODE_ROLE ":"

#define HTTP_SETTING	"pg_leader.http_address"
#define ANY_HOST		"*"

/* How far from the primary's port another node on its host looks for one. */
#define NEARBY_PORTS	100

#ifdef WITHOUT_HTTP
#define HAS_HTTP		false
#else
#define HAS_HTTP		true
#endif

#define CREATE_ROLE \
"DO $$BEGIN IF to_regrole('" NODE_ROLE "') IS NULL THEN CREATE ROLE " NODE_ROLE "; END IF; END$$"

#define GRANT_REWIND \
"GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean)," \
" pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) TO " NODE_ROLE

/* What "join" calls and reads.  A view's functions run with the reader's rights. */
#define GRANT_JOIN \
"DO $$DECLARE what text; BEGIN FOR what IN" \
" WITH e AS (SELECT extnamespace FROM pg_extension WHERE extname = 'pg_leader')," \
" v AS (SELECT c.oid FROM pg_class c, e WHERE relnamespace = extnamespace AND relname IN" \
"  ('pg_leader_status', 'pg_leader_nodes', 'pg_leader_peers', 'pg_leader_findings', 'pg_stat_leader_drops'))" \
" SELECT 'USAGE ON SCHEMA ' || extnamespace::regnamespace::text FROM e" \
" UNION SELECT 'SELECT ON ' || oid::regclass::text FROM v" \
" UNION SELECT 'EXECUTE ON FUNCTION ' || p.oid::regprocedure::text FROM pg_proc p, e" \
"  WHERE pronamespace = extnamespace AND (proname IN" \
"   ('pg_leader_add_node', 'pg_leader_alter_node', 'pg_leader_get_configuration') OR p.oid IN" \
"   (SELECT refobjid FROM pg_depend, pg_rewrite r, v WHERE classid = 'pg_rewrite'::regclass AND" \
"    refclassid = 'pg_proc'::regclass AND objid = r.oid AND ev_class = v.oid))" \
" LOOP EXECUTE 'GRANT ' || what || ' TO " NODE_ROLE "'; END LOOP; END$$"

#define US_PER_S			INT64CONST(1000000)
#define DEFAULT_LIMIT_US	(120 * US_PER_S)

/* A server that replays WAL, or is rewound, cannot be asked for its progress. */
#define SILENCE_LIMIT_US	(3600 * US_PER_S)

/* Notes of the first seconds tell nothing. */
#define NOTE_INTERVAL_US	(5 * US_PER_S)

CtlSetup *
ctl_setup_begin(const Ctl *ctl)
{
	CtlSetup   *setup = pg_malloc0(sizeof(CtlSetup));
	const CtlLocal *local;

	setup->ctl = ctl;
	setup->options = ctl->local;
	local = setup->local = ctl_local_find(ctl->local);
	if (!ctl->dry_run)
		ctl_local_check_rights(local);
	if (ctl_file_exists(local->config_directory) && access(local->config_directory, W_OK) != 0)
		pg_fatal("cannot change directory \"%s\": %m", local->config_directory);
	return setup;
}

/* ----------
 * The node's identity
 * ----------
 */

int
ctl_setup_configured_id(const CtlLocal *local)
{
	const CtlEditor *editor = ctl_local_editor(local);

	return ctl_editor_is_preloaded(editor) && !local->has_copied_configuration ?
		ctl_editor_get_integer(editor, "pg_leader.node_id", -1) : -1;
}

int
ctl_setup_configured_port(const CtlLocal *local)
{
	const CtlEditor *editor = ctl_local_editor(local);
	char	   *rest = pg_strdup(ctl_editor_get(editor, "pg_leader.cluster", ""));
	int			port = ctl_setup_configured_id(local) < 0 ? 0 : ctl_editor_get_integer(editor, "pg_leader.port", 0);

	for (int id = ctl_setup_configured_id(local); port == 0 && rest; id--)
	{
		const char *colon = strrchr(strsep(&rest, ","), ':');

		if (id == 0 && colon)
			port = (int) strtol(colon + 1, NULL, 10);
	}
	return port;
}

/* The value that --set gives it, or NULL. */
static const char *
given_setting(const CtlSetup *setup, const char *name)
{
	const char *value = NULL;

	for (const SimpleStringListCell *cell = setup->options->settings.head; cell; cell = cell->next)
	{
		if (pg_strncasecmp(cell->val, name, strlen(name)) == 0 && cell->val[strlen(name)] == '=')
			value = cell->val + strlen(name) + 1;
	}
	return value;
}

/* Either mistake would show only when the server is restarted. */
void
ctl_setup_check_cluster_name(const CtlSetup *setup, const char *settled)
{
	const char *name = given_setting(setup, "pg_leader.cluster_name");

	if (!name)
		return;
	if (!cluster_name_is_valid(name))
		ctl_fail("It must have " CLUSTER_NAME_RULE ".", NULL, "invalid value \"%s\" for pg_leader.cluster_name", name);
	if (settled && strcmp(name, settled) != 0)
		ctl_fail("Nodes with different names cannot reach each other.",
				 "For another name, run \"pg_leaderctl leave\" on all nodes, and set the cluster up again.",
				 "cannot change pg_leader.cluster_name from \"%s\" to \"%s\"", settled, name);
}

void
ctl_setup_choose_address(CtlSetup *setup, const char *default_host)
{
	const CtlLocalOptions *options = setup->options;
	const char *given_port = given_setting(setup, "port");
	int			present_port = ctl_local_port(setup->local);

	setup->host = ctl_address_split(options->address ? options->address : default_host, &setup->udp_port);
	setup->pg_port = options->pg_port ? options->pg_port : given_port ? (int) strtol(given_port, NULL, 10) : present_port;
	if (options->udp_port)
		setup->udp_port = options->udp_port;
	if (setup->udp_port == 0)
		setup->udp_port = ctl_setup_configured_port(setup->local);
	if (setup->udp_port == 0)
		setup->udp_port = setup->pg_port % PG_UINT16_MAX + 1;

	/* Behind address translation, a node listens at another address. */
	if (!ctl_address_is_local(setup->host) && !given_setting(setup, "pg_leader.listen_addresses") &&
		!ctl_editor_get(ctl_local_editor(setup->local), "pg_leader.listen_addresses", NULL))
		ctl_fail(NULL, "Name an address of this host with --address.", "\"%s\" is not an address of this host", setup->host);
	if (setup->pg_port != present_port || !ctl_local_is_running(setup->local))
		close(ctl_address_bind(setup->host, setup->pg_port, false));
}

/* ----------
 * Settings
 * ----------
 */

void
ctl_setup_keep_command_line(CtlEditor *editor, PGconn *connection)
{
	PGresult   *rows = ctl_sql(connection,
							   "SELECT name, current_setting(name) FROM pg_settings WHERE source = 'command line'", NULL);

	for (int row = 0; row < PQntuples(rows); row++)
	{
		if (strcmp(ctl_editor_get(editor, PQgetvalue(rows, row, 0), ""), PQgetvalue(rows, row, 1)) != 0)
			ctl_editor_set(editor, PQgetvalue(rows, row, 0), PQgetvalue(rows, row, 1));
	}
}

static void
set_number(CtlEditor *editor, const char *name, int value)
{
	ctl_editor_set(editor, name, psprintf("%d", value));
}

static void
raise_number(CtlEditor *editor, const char *name, int by_default, int least)
{
	if (ctl_editor_get_integer(editor, name, by_default) < least)
		set_number(editor, name, least);
}

static void
configure_network(const CtlSetup *setup, CtlEditor *editor)
{
	const char *listening = ctl_editor_get(editor, "listen_addresses", NULL);

	/* A server that does not find a listed address at boot stays deaf there. */
	if (!ctl_address_is_loopback(setup->host) && !ctl_address_is_covered(listening ? listening : "", setup->host))
		ctl_editor_set(editor, "listen_addresses", "*");
	else if (!listening || listening[0] == '\0')
		ctl_editor_set(editor, "listen_addresses", setup->host);
	else if (!ctl_address_is_covered(listening, setup->host))
		ctl_editor_set(editor, "listen_addresses", psprintf("%s,%s", listening, setup->host));
	if (ctl_editor_get_integer(editor, "port", 0) != setup->pg_port)
		set_number(editor, "port", setup->pg_port);

	/* Debian's default is not for every user. */
	if (!ctl_editor_get(editor, "unix_socket_directories", NULL) && access(DEFAULT_PGSOCKET_DIR, W_OK) != 0)
		ctl_editor_set(editor, "unix_socket_directories", "/tmp");
}

/* Options of TLS and the like are kept. */
static char *
make_conninfo(const CtlSetup *setup, const char *former)
{
	static const char *const replaced[] = {
		"host*", "port", "dbname", "user", "pass*", "service", "application_name", "fallback_application_name",
		"replication", "target_session_attrs", NULL
	};
	PQconninfoOption *options = PQconninfoParse(former, NULL);
	PQExpBuffer text = createPQExpBuffer();

	/*
	 * Without the empty password, a PGPASSWORD of whoever starts the server
	 * would be used.
	 */
	appendPQExpBufferStr(text, "user=" NODE_ROLE " password='' passfile=");
	appendConnStrVal(text, ctl_local_node_file(setup->local, NODE_PASSWORD_FILE));
	for (const PQconninfoOption *option = options; option && option->keyword; option++)
	{
		if (!option->val || ctl_is_listed(option->keyword, replaced))
			continue;
		appendPQExpBuffer(text, " %s=", option->keyword);
		appendConnStrVal(text, option->val);
	}
	PQconninfoFree(options);
	return text->data;
}

/* What a server with pg_leader.failover would refuse to start with. */
static void
configure_replication(const CtlSetup *setup, CtlEditor *editor)
{
	static const char *const needed[] = {"fsync", "full_page_writes", "hot_standby"};

	/*
	 * pg_leader overrides the last, which would hold up commits once it is
	 * gone.
	 */
	static const char *const unwanted[] = {
		"primary_slot_name", "recovery_target*", "recovery_min_apply_delay", "synchronous_standby_names"
	};

	for (size_t i = 0; i < lengthof(needed); i++)
	{
		if (!ctl_editor_get_boolean(editor, needed[i], true))
			ctl_editor_set(editor, needed[i], "on");
	}
	for (size_t i = 0; i < lengthof(unwanted); i++)
		ctl_editor_unset(editor, unwanted[i]);
	if (pg_strcasecmp(ctl_editor_get(editor, "wal_level", ""), "minimal") == 0)
		ctl_editor_set(editor, "wal_level", "replica");
	raise_number(editor, "max_wal_senders", DEFAULT_SENDERS, DEFAULT_SENDERS);
	raise_number(editor, "max_replication_slots", DEFAULT_SLOTS, DEFAULT_SLOTS);
	ctl_editor_set(editor, "wal_log_hints", "on");
	ctl_editor_set(editor, "primary_conninfo", make_conninfo(setup, ctl_editor_get(editor, "primary_conninfo", "")));
}

/* Returns whether it changes. */
static bool
configure_http(const CtlSetup *setup, CtlEditor *editor)
{
	if (strcmp(ctl_editor_get(editor, HTTP_SETTING, ""), setup->http_address) == 0)
		return false;
	ctl_editor_set(editor, HTTP_SETTING, setup->http_address);
	return true;
}

void
ctl_setup_configure(const CtlSetup *setup, CtlEditor *editor)
{
	bool		was_preloaded = ctl_editor_is_preloaded(editor);
	int			workers = ctl_editor_get_integer(editor, "max_worker_processes", DEFAULT_WORKERS);

	/* A node that joins has to agree with the primary. */
	int			own_workers = OWN_WORKERS + (setup->http_address[0] != '\0' && !setup->options->join_file);

	for (const SimpleStringListCell *cell = setup->options->settings.head; cell; cell = cell->next)
		ctl_editor_set(editor, pnstrdup(cell->val, strcspn(cell->val, "=")), strchr(cell->val, '=') + 1);
	configure_network(setup, editor);
	if (!was_preloaded && !given_setting(setup, "max_worker_processes"))
		set_number(editor, "max_worker_processes",
				   own_workers + Max(workers, OTHER_WORKERS + ctl_editor_get_integer(editor, "max_parallel_workers", DEFAULT_WORKERS)));
	ctl_editor_set(editor, "shared_preload_libraries", ctl_editor_libraries(editor, true));
	if (!setup->is_witness)
		configure_replication(setup, editor);

	ctl_editor_unset(editor, "pg_leader.cluster");
	ctl_editor_unset(editor, "pg_leader.initial_state");
	ctl_editor_unset(editor, setup->is_witness ? "pg_leader.failover" : "pg_leader.witness");
	ctl_editor_set(editor, setup->is_witness ? "pg_leader.witness" : "pg_leader.failover", "on");
	ctl_editor_set(editor, "pg_leader.node_id", setup->node_id < 0 ? "(a free one)" : psprintf("%d", setup->node_id));
	set_number(editor, "pg_leader.port", setup->udp_port);
	(void) configure_http(setup, editor);
	ctl_editor_set(editor, "pg_leader.secret_file", ctl_local_node_file(setup->local, NODE_SECRET_FILE));
	if (!setup->keeps_state_directory)
		ctl_editor_set(editor, "pg_leader.state_directory", ctl_local_node_file(setup->local, NODE_STATE));
}

void
ctl_setup_update_settings(const CtlSetup *setup)
{
	CtlEditor  *editor = ctl_local_editor(setup->local);

	for (const SimpleStringListCell *cell = setup->options->settings.head; cell; cell = cell->next)
	{
		const char *name = pnstrdup(cell->val, strcspn(cell->val, "="));
		const char *value = strchr(cell->val, '=') + 1;

		/* These are not written as they were given. */
		if (strcmp(ctl_editor_get(editor, name, ""), value) != 0 && pg_strcasecmp(name, HTTP_SETTING) != 0 &&
			pg_strcasecmp(name, "primary_conninfo") != 0 && pg_strcasecmp(name, "shared_preload_libraries") != 0)
			ctl_editor_set(editor, name, value);
	}
	if (configure_http(setup, editor) && ctl_local_is_running(setup->local))
		pg_log_warning("the new value of %s takes effect when the server is restarted", HTTP_SETTING);
	ctl_editor_show(editor);
	if (ctl_editor_save(editor))
		ctl_local_reload(setup->local);
}

/* ----------
 * The node directory
 * ----------
 */

void
ctl_setup_write_secrets(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;
	CtlJoinFile copy = *setup->file;
	PQExpBuffer line = createPQExpBuffer();

	appendPQExpBufferStr(line, PASSWORD_LINE_START);
	for (const char *place = copy.password; *place != '\0'; place++)
		appendPQExpBuffer(line, "%s%c", *place == ':' || *place == '\\' ? "\\" : "", *place);
	appendPQExpBufferChar(line, '\n');
	ctl_file_write(ctl_local_node_file(local, NODE_PASSWORD_FILE), line->data);
	ctl_file_write_bytes(ctl_local_node_file(local, NODE_SECRET_FILE), copy.secret, copy.secret_length);

	/*
	 * Whoever can fetch the file from this host can probably reach its
	 * server.
	 */
	copy.servers.head = copy.servers.tail = NULL;
	simple_string_list_append(&copy.servers, ctl_address_join(setup->host, setup->pg_port));
	for (const SimpleStringListCell *cell = setup->file->servers.head; cell; cell = cell->next)
	{
		if (!simple_string_list_member(&copy.servers, cell->val))
			simple_string_list_append(&copy.servers, cell->val);
	}
	ctl_join_file_write(&copy, ctl_local_node_file(local, NODE_JOIN_FILE));
}

static char *
read_password(const CtlLocal *local)
{
	const char *text = ctl_file_read(ctl_local_node_file(local, NODE_PASSWORD_FILE), NULL);
	const char *place = text ? strstr(text, PASSWORD_LINE_START) : NULL;
	PQExpBuffer password = createPQExpBuffer();

	if (!place)
		return NULL;
	for (place += strlen(PASSWORD_LINE_START); !strchr(":\r\n", *place); place++)
	{
		if (*place == '\\' && place[1] != '\0')
			place++;
		appendPQExpBufferChar(password, *place);
	}
	return password->data;
}

CtlJoinFile *
ctl_setup_read_secrets(const CtlLocal *local)
{
	const CtlEditor *editor = ctl_local_editor(local);
	const char *path = ctl_local_node_file(local, NODE_JOIN_FILE);
	const char *secret_file = ctl_editor_get(editor, "pg_leader.secret_file", "");
	CtlJoinFile *file = ctl_file_exists(path) ? ctl_join_file_read(path) : pg_malloc0(sizeof(CtlJoinFile));

	file->cluster_name = ctl_editor_get(editor, "pg_leader.cluster_name", "pg_leader");
	file->password = read_password(local);
	file->secret = secret_file[0] != '\0' ? ctl_file_read(ctl_local_data_file(local, secret_file), &file->secret_length) : NULL;
	return file;
}

static void
remove_state(const char *directory)
{
	static const char *const forgotten[] = {STATE_FILE_NAME "*", "member*", NULL};

	ctl_directory_remove_listed(directory, forgotten);
}

void
ctl_setup_forget_cluster(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;

	if (setup->keeps_state_directory)
		remove_state(ctl_local_data_file(local, ctl_editor_get(ctl_local_editor(local), "pg_leader.state_directory", "pg_leader")));
	remove_state(ctl_local_node_file(local, NODE_STATE));
	ctl_file_remove(ctl_local_node_file(local, CREATING_FILE));
}

/* ----------
 * Where it listens for HTTP
 * ----------
 */

/* "HOST:PORT" or "PORT".  Returns the host, or NULL for none; *port is 0 if it is invalid. */
static const char *
split_http_address(const char *text, int *port)
{
	const char *host;

	text += strspn(text, " \t");
	if (text[strspn(text, "0123456789")] == '\0')
	{
		(void) ctl_address_split(psprintf(":%s", text), port);
		return NULL;
	}
	host = ctl_address_split(text, port);
	return host[0] != '\0' ? host : ANY_HOST;
}

bool
ctl_setup_is_http_address(const char *text)
{
	int			port;

	(void) split_http_address(text, &port);
	return port != 0 || strcmp(text, "off") == 0;
}

static bool
is_wildcard(const char *host)
{
	return strcmp(host, ANY_HOST) == 0 || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

/* A server that runs may hold the port itself. */
static bool
is_http_port_usable(const CtlSetup *setup, const char *host, int port)
{
	int			own_port;

	(void) split_http_address(ctl_editor_get(ctl_local_editor(setup->local), HTTP_SETTING, ""), &own_port);
	if (port == own_port && ctl_setup_configured_id(setup->local) >= 0 && ctl_local_is_running(setup->local))
		return true;
	errno = EADDRINUSE;
	return port != setup->pg_port && ctl_address_can_listen(host, port);
}

/* The primary's own address stands for this node's; a wildcard or loopback means the same here. */
static const char *
inherit_http_host(const CtlSetup *setup, const char *host)
{
	if (is_wildcard(host) || (ctl_address_is_loopback(host) && !ctl_address_is_loopback(setup->host)))
		return host;
	return ctl_address_is_reached(setup->host) ? setup->host : ANY_HOST;
}

/* Nodes on one host keep the distance of their PostgreSQL ports, if that is small. */
static int
inherit_http_port(const CtlSetup *setup, const CtlPrimary *primary, const char *host, int port)
{
	int			distance = setup->pg_port - primary->port;

	if (is_http_port_usable(setup, host, port) || !ctl_address_is_local(primary->host))
		return port;
	for (int step = distance > 0 && distance < NEARBY_PORTS ? distance : 1; step <= NEARBY_PORTS; step++)
	{
		if (port + step <= PG_UINT16_MAX && is_http_port_usable(setup, host, port + step))
			return port + step;
	}
	return port;
}

void
ctl_setup_choose_http(CtlSetup *setup, const CtlPrimary *primary)
{
	const char *given = setup->options->http_address ? setup->options->http_address : given_setting(setup, HTTP_SETTING);
	const char *value = given;
	bool		is_inherited;
	const char *host;
	int			port;

	/* A copy of the primary's files has the primary's address. */
	if (!value && (!primary || ctl_setup_configured_id(setup->local) >= 0))
		value = ctl_editor_get(ctl_local_editor(setup->local), HTTP_SETTING, NULL);
	is_inherited = !value && primary;
	if (is_inherited)
		value = ctl_primary_get(primary, "setting", HTTP_SETTING);
	setup->http_address = value && strcmp(value, "off") != 0 ? value : "";
	if (setup->http_address[0] == '\0' || (!given && !is_inherited))
		return;

	if (!HAS_HTTP)
		ctl_fail("It was made without libmicrohttpd.", "Build it again with that library, or use --http-address=off.",
				 "this build of pg_leader has no HTTP endpoint");
	host = split_http_address(value, &port);
	if (port == 0)
		ctl_fail(NULL, "Write it as HOST:PORT.", "invalid value \"%s\" for setting %s", value, HTTP_SETTING);
	if (is_inherited && host)
	{
		host = inherit_http_host(setup, host);
		port = inherit_http_port(setup, primary, host, port);
	}

	/* As for PostgreSQL's own listen_addresses. */
	if (!host)
		host = ctl_address_is_loopback(setup->host) ? setup->host : ANY_HOST;
	if (!is_wildcard(host) && !ctl_address_is_local(host))
		ctl_fail(NULL, "Name an address of this host, or \"*\", with --http-address.", "\"%s\" is not an address of this host", host);
	if (!is_http_port_usable(setup, host, port))
		ctl_fail(NULL, "Choose another one with --http-address.", "cannot use TCP port %d of %s for HTTP: %m", port, host);
	setup->http_address = ctl_address_join(host, port);
}

/* ----------
 * The role as which the nodes log in at each other
 * ----------
 */

const char **
ctl_setup_role_statements(PGconn *connection, const char *password)
{
	const char *verifier = password ? PQencryptPasswordConn(connection, password, NODE_ROLE, "scram-sha-256") : NULL;
	const char *const statements[] = {
		/* The server sees only the verifier, and need not log that either. */
		"SET log_statement = none", "SET log_min_duration_statement = -1",
		"SET log_min_duration_sample = -1", "SET log_min_error_statement = panic",
		CREATE_ROLE,
		psprintf("ALTER ROLE " NODE_ROLE " REPLICATION LOGIN%s", verifier ? psprintf(" PASSWORD '%s'", verifier) : ""),
		"GRANT CONNECT ON DATABASE postgres TO " NODE_ROLE, GRANT_REWIND, GRANT_JOIN, NULL
	};

	if (password && !verifier)
		pg_fatal("could not encrypt the password: %s", PQerrorMessage(connection));
	return memcpy(pg_malloc(sizeof(statements)), statements, sizeof(statements));
}

static bool
has_line_for_role(const char *text)
{
	char	   *rest = pg_strdup(text);

	while (rest)
	{
		char	   *line = strsep(&rest, "\n");

		line[strcspn(line, "#")] = '\0';
		while (line)
		{
			if (strcmp(strsep(&line, " \t,\""), NODE_ROLE) == 0)
				return true;
		}
	}
	return false;
}

/* The first line that matches counts, so ours come first. */
bool
ctl_setup_admit_role(const CtlLocal *local, const CtlJoinFile *file, bool dry_run)
{
	const char *path = ctl_local_config_file(local, "hba_file", "pg_hba.conf");
	const char *former = ctl_file_read(path, NULL);
	const SimpleStringListCell *network = file->networks.head;
	PQExpBuffer text = createPQExpBuffer();

	if (former && has_line_for_role(former))
		return false;
	ctl_say("changes in \"%s\":", path);
	appendPQExpBufferStr(text, "# The nodes of pg_leader log in at each other.\n");
	do
	{
		char	   *line = psprintf("host  replication,postgres  " NODE_ROLE "  %s  scram-sha-256",
									network ? network->val : "all");

		ctl_say("    add %s", line);
		appendPQExpBuffer(text, "%s\n", line);
	} while (network && (network = network->next) != NULL);
	appendPQExpBuffer(text, "\n%s", former ? former : "");
	if (!dry_run)
		ctl_file_write(path, text->data);
	return true;
}

/* ----------
 * Waiting for the node
 * ----------
 */

typedef struct Progress
{
	int64		at_us;
	char	   *lsn;
	int64		least_behind;
	int64		noted_us;
	char	   *note;
	char	   *shown;
} Progress;

static PGconn *
try_to_connect(const CtlSetup *setup, bool as_node, char **error)
{
	const char *host = ctl_address_is_local(setup->host) ? setup->host : "localhost";

	if (!as_node)
		return ctl_local_connect(setup->local);
	ctl_local_check_running(setup->local);
	return ctl_sql_connect(host, setup->pg_port, "postgres", NODE_ROLE, setup->file->password, error);
}

/* A standby that streams receives WAL for ever, so there only a smaller lag counts. */
static void
observe(Progress *progress, const PGresult *status)
{
	const char *state = ctl_sql_text(status, "server_state");
	const char *note = ctl_sql_text(status, "note");
	int64		behind = strtoi64(ctl_sql_text(status, "behind_bytes"), NULL, 10);

	if (strcmp(state, "streaming") == 0 ? behind > 0 && behind < progress->least_behind :
		strcmp(progress->lsn, ctl_sql_text(status, "lsn")) != 0)
	{
		progress->at_us = ctl_query_now_us();
		progress->lsn = pg_strdup(ctl_sql_text(status, "lsn"));
		progress->least_behind = behind > 0 ? behind : PG_INT64_MAX;
	}
	progress->note = state[0] == '\0' ? pg_strdup(note) :
		psprintf("The server's state is \"%s\".%s%s", state, note[0] != '\0' ? "  Its note: " : "", note);
}

/*
 * A database whose extension is older than 0.4 has no findings, and a role that an older
 * "init" has made may not read them.  There, only the note tells.
 */
static bool
refuses_to_rejoin(PGconn *connection, const char *note)
{
	PGresult   *rows = ctl_sql_try(connection, CTL_FINDINGS_ARE_READABLE, NULL);
	bool		may_read = PQntuples(rows) > 0;
	bool		refuses;

	PQclear(rows);
	if (!may_read)
		return strstr(note, "pg_leader.allow_discard") != NULL;
	rows = ctl_sql_try(connection, "SELECT FROM pg_leader_get_findings() WHERE code = $1",
					   finding_kinds[FINDING_REJOIN_REFUSED].name, NULL);
	refuses = PQntuples(rows) > 0;
	PQclear(rows);
	return refuses;
}

/* Only an operator can end that wait.  The finding outlasts the permission for a moment. */
static void
check_refusal(const CtlLocal *local, PGconn *connection, const char *note)
{
	const PGresult *status;

	if (note[0] == '\0' || !refuses_to_rejoin(connection, note) ||
		ctl_editor_get(ctl_local_editor(local), "pg_leader.allow_discard", "")[0] != '\0')
		return;

	/* The finding may be newer than that note. */
	status = ctl_sql_try(connection, "SELECT note FROM pg_leader_status", NULL);
	ctl_fail(status ? ctl_sql_text(status, "note") : note,
			 "Save what you need of them.  Then run the command with --set for that setting, or with --replace-data.",
			 "this server has acknowledged commits that the cluster lacks");
}

PGconn *
ctl_setup_await(const CtlSetup *setup, bool as_node, const char *goal, CtlReached reached, void *about)
{
	int64		given_us = setup->ctl->timeout_us;
	Progress	progress = {ctl_query_now_us(), "", PG_INT64_MAX, ctl_query_now_us(), "", ""};
	PGconn	   *connection = NULL;

	for (;;)
	{
		PGresult   *status = NULL;
		int64		limit_us;

		/* A standby may have yet to replay the role, or its password. */
		if (!connection && !(connection = try_to_connect(setup, as_node, &progress.note)) &&
			ctl_join_file_is_refusal(progress.note) && (setup->is_witness || strstr(progress.note, "pg_hba.conf")))
			ctl_join_file_fail_login(ctl_address_join(setup->host, setup->pg_port), progress.note);
		if (connection)
			status = ctl_sql_try(connection, "SELECT * FROM pg_leader_status", NULL);
		if (status && reached(status, about))
			return connection;
		if (status)
		{
			check_refusal(setup->local, connection, ctl_sql_text(status, "note"));
			observe(&progress, status);
		}
		else if (connection)
		{
			progress.note = pg_strdup(PQerrorMessage(connection));
			PQfinish(connection);
			connection = NULL;
		}
		limit_us = given_us >= 0 ? given_us : !status && ctl_local_is_starting(setup->local) ?
			SILENCE_LIMIT_US : DEFAULT_LIMIT_US;
		PQclear(status);

		if (ctl_query_now_us() - progress.at_us >= limit_us)
			ctl_fail(progress.note, psprintf("The server keeps trying; see \"%s\".  Run the command again to wait for it.", setup->local->log_file),
					 "the node does not %s", goal);
		if (ctl_query_now_us() - progress.noted_us >= NOTE_INTERVAL_US && strcmp(progress.note, progress.shown) != 0)
		{
			ctl_say("waiting for the node to %s.  %s", goal, progress.note);
			progress.shown = progress.note;
			progress.noted_us = ctl_query_now_us();
		}
		ctl_steps_pause();
	}
}
