/*-------------------------------------------------------------------------
 *
 * node_setup.c
 *		What "init" and "join" write for a node: its settings and its secrets.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/node/address.h"
#include "bin/node/files.h"
#include "bin/node/http.h"
#include "bin/node/node_setup.h"
#include "bin/output/steps.h"
#include "common/cluster_name.h"
#include "fe_utils/string_utils.h"

/* pg_leader's without that for HTTP, and the launcher of logical replication. */
#define OWN_WORKERS			6
#define OTHER_WORKERS		1

/* PostgreSQL's defaults. */
#define DEFAULT_WORKERS		8
#define DEFAULT_SENDERS		10
#define DEFAULT_SLOTS		10

#define PASSWORD_LINE_START	"*:*:*:" NODE_ROLE ":"

CtlSetup *
ctl_setup_begin(const Ctl *ctl)
{
	CtlSetup   *setup = pg_malloc0(sizeof(CtlSetup));
	const CtlLocal *local;

	setup->ctl = ctl;
	setup->options = ctl->local;
	local = setup->local = ctl_local_find(ctl->local);
	if (!ctl->dry_run)
		ctl_server_check_rights(local);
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

const char *
ctl_setup_given(const CtlSetup *setup, const char *name)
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
	const char *name = ctl_setup_given(setup, "pg_leader.cluster_name");

	if (!name)
		return;
	if (!cluster_name_is_valid(name))
		ctl_fail("It must have " CLUSTER_NAME_RULE ".", NULL, "invalid value \"%s\" for pg_leader.cluster_name", name);
	if (settled && strcmp(name, settled) != 0)
		ctl_fail("Nodes with different names do not hear each other.",
				 "For another name, run \"pg_leaderctl leave\" on all nodes, and set the cluster up again.",
				 "cannot change pg_leader.cluster_name from \"%s\" to \"%s\"", settled, name);
}

void
ctl_setup_choose_address(CtlSetup *setup, const char *default_host)
{
	const CtlLocalOptions *options = setup->options;
	const char *given_port = ctl_setup_given(setup, "port");
	int			present_port = ctl_server_port(setup->local);

	setup->host = ctl_address_split(options->address ? options->address : default_host, &setup->udp_port);
	setup->pg_port = options->pg_port ? options->pg_port : given_port ? (int) strtol(given_port, NULL, 10) : present_port;
	if (options->udp_port)
		setup->udp_port = options->udp_port;
	if (setup->udp_port == 0)
		setup->udp_port = ctl_setup_configured_port(setup->local);
	if (setup->udp_port == 0)
		setup->udp_port = setup->pg_port % PG_UINT16_MAX + 1;

	/* Behind address translation, a node listens at another address. */
	if (!ctl_address_is_local(setup->host) && !ctl_setup_given(setup, "pg_leader.listen_addresses") &&
		!ctl_editor_get(ctl_local_editor(setup->local), "pg_leader.listen_addresses", NULL))
		ctl_fail(NULL, "Name an address of this host with --address.", "\"%s\" is not an address of this host", setup->host);
	if (setup->pg_port != present_port || !ctl_server_is_running(setup->local))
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
	if (!was_preloaded && !ctl_setup_given(setup, "max_worker_processes"))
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
	if (configure_http(setup, editor) && ctl_server_is_running(setup->local))
		pg_log_warning("the new value of %s takes effect when the server is restarted", HTTP_SETTING);
	ctl_editor_show(editor);
	if (ctl_editor_save(editor))
		ctl_server_reload(setup->local);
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

	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		if (ctl_is_listed(*name, forgotten))
			ctl_file_remove(ctl_path(directory, *name));
	}
}

void
ctl_setup_forget_cluster(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;

	if (setup->keeps_state_directory)
		remove_state(ctl_local_data_file(local, ctl_editor_get(ctl_local_editor(local), "pg_leader.state_directory", "pg_leader")));
	remove_state(ctl_local_node_file(local, NODE_STATE));
	ctl_file_remove(ctl_local_node_file(local, FOUNDING_FILE));
}
