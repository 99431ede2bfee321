/*-------------------------------------------------------------------------
 *
 * setup_settings.c
 *		Plans the settings of a new node, and the changes to those of one that is set up already.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/address.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/word_list.h"
#include "bin/node/listening.h"
#include "bin/node/setup.h"
#include "bin/output/hint.h"
#include "bin/server/access.h"
#include "bin/server/control_file.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/local.h"
#include "bin/server/postmaster.h"
#include "bin/server/tls.h"
#include "bin/server/trial.h"
#include "common/needed_settings.h"

/*
 * The background workers that a node needs: pg_leader's own, without the one for HTTP; and PostgreSQL's
 * launcher of logical replication.
 */
#define OWN_WORKERS			6
#define OTHER_WORKERS		1

/* ----------
 * Settings
 * ----------
 */

/*
 * Copies the running server's command-line settings into the configuration.  Without a superuser's connection,
 * only those are found that were given by name, and not by a short option such as -p.
 */
void
ctl_setup_keep_command_line(const CtlLocal *local, CtlEditor *editor, PGconn *connection)
{
	const PGresult *rows = !connection ? NULL :
	ctl_sql(connection, CTL_SQL(command_line_settings), NULL);

	for (const SimpleStringListCell *cell = local->former_options.head; cell; cell = cell->next)
	{
		char	   *value = strncmp(cell->val, "--", 2) == 0 ? pg_strdup(cell->val + 2) : NULL;
		const char *name = strsep(&value, "=");

		if (value && strcmp(name, "data_directory") != 0 && strcmp(ctl_editor_get(editor, name, ""), value) != 0)
			ctl_editor_set(editor, name, value);
	}
	for (int row = 0; row < PQntuples(rows); row++)
	{
		if (strcmp(ctl_editor_get(editor, PQgetvalue(rows, row, 0), ""), PQgetvalue(rows, row, 1)) != 0)
			ctl_editor_set(editor, PQgetvalue(rows, row, 0), PQgetvalue(rows, row, 1));
	}
}

bool
ctl_setup_archives(const CtlEditor *editor)
{
	return ctl_editor_get_boolean(editor, "archive_mode", false) ||
		pg_strcasecmp(ctl_editor_get(editor, "archive_mode", ""), "always") == 0;
}

static void
set_number(CtlEditor *editor, const char *name, int value)
{
	ctl_editor_set(editor, name, psprintf("%d", value));
}

/* Sets a value that is only a default of this command, and so must not override a shared value that is in force. */
static void
set_default(const CtlSetup *setup, CtlEditor *editor, const char *name, const char *value)
{
	const char *shared = ctl_editor_get_shared(editor, name);

	if (shared && strcmp(ctl_editor_get(editor, name, ""), shared) == 0)
		ctl_editor_set_in(editor, ctl_path(setup->local->config_directory, OWN_CONFIG_FILE), name, value, 0);
	else
		ctl_editor_set(editor, name, value);
}

/* Raises a setting to "by_default" if it is lower, unless --set gives it. */
static void
raise_to_default(const CtlSetup *setup, CtlEditor *editor, const char *name, int by_default)
{
	if (ctl_editor_get_integer(editor, name, by_default) < by_default && !ctl_setup_given(setup, name))
		set_default(setup, editor, name, psprintf("%d", by_default));
}

/*
 * Returns the default socket directory if this user can write to it, which on Debian not all users can.
 * Otherwise it returns /tmp, or /dev/shm in a container whose root file system is read-only.
 */
const char *
ctl_setup_socket_directory(void)
{
	return access(DEFAULT_PGSOCKET_DIR, W_OK) == 0 ? DEFAULT_PGSOCKET_DIR : access("/tmp", W_OK) == 0 ?
		"/tmp" : "/dev/shm";
}

static void
configure_network(const CtlSetup *setup, CtlEditor *editor)
{
	ctl_listening_configure(setup, editor);
	if (ctl_editor_get_integer(editor, "port", 0) != setup->pg_port)
		set_number(editor, "port", setup->pg_port);
	if (!ctl_editor_get(editor, "unix_socket_directories", NULL) && access(DEFAULT_PGSOCKET_DIR, W_OK) != 0)
		ctl_editor_set(editor, "unix_socket_directories", ctl_setup_socket_directory());
}

/* Returns the connection string with its parameters for TLS replaced by the node's. */
static char *
with_tls(const CtlSetup *setup, const char *conninfo)
{
	const char *tls = setup->file->tls;

	return psprintf("%s%s%s", ctl_conninfo_select(conninfo, ctl_tls_keywords, false), tls[0] != '\0' ? " " : "", tls);
}

/*
 * Returns the node's primary_conninfo: the login of the database role that all nodes use and the options for
 * TLS, without any server.  Other parameters of the old value, such as timeouts, are kept.  Fails if --set
 * gives a server or another login.
 */
static char *
make_conninfo(const CtlSetup *setup, const char *former)
{
	static const char *const replaced[] = {
		"host*", "port", "dbname", "user", "pass*", "service", "application_name", "fallback_application_name",
		"replication", "target_session_attrs", NULL
	};
	const char *given = ctl_setup_given(setup, "primary_conninfo");

	/*
	 * The empty password is needed, or the server would use a PGPASSWORD from
	 * the environment in which it is started.
	 */
	const char *login = connstr_add("user=" NODE_ROLE " password=''", "passfile",
									ctl_local_node_file(setup->local, NODE_PASSWORD_FILE));

	if (given &&
		strcmp(ctl_conninfo_select(psprintf("%s %s", login, ctl_conninfo_select(given, replaced, true)), replaced,
								   true), login) != 0)
		ctl_fail("option --set cannot give primary_conninfo a server or a login",
				 "The nodes log in at the leader as role \"" NODE_ROLE "\".", NULL);
	return with_tls(setup, psprintf("%s %s", login, ctl_conninfo_select(former, replaced, false)));
}

/*
 * Removes synchronized_standby_slots, unless --set gives it.  The members of a cluster use no replication
 * slots, so logical decoding would wait forever for the slots that it names.  Under pg_leader it waits for a
 * majority of the nodes instead.
 */
static void
configure_slots(const CtlSetup *setup, CtlEditor *editor)
{
	const char *names = ctl_editor_get(editor, "synchronized_standby_slots", "");

	if (names[0] == '\0' || ctl_setup_given(setup, "synchronized_standby_slots"))
		return;
	pg_log_warning("synchronized_standby_slots = '%s' is removed", names);
	pg_log_warning_detail("In a cluster, logical decoding waits for a majority of the nodes instead.");
	ctl_editor_unset(editor, "synchronized_standby_slots");
}

/*
 * Gives a setting a value that suits a node, and warns if that overrules a choice of the administrator.  It does not
 * count on data checksums, which can be turned off.
 */
static void
correct_setting(const CtlSetup *setup, CtlEditor *editor, const NeededSetting *setting)
{
	const NeedFacts facts = {0};
	const char *value = ctl_editor_get(editor, setting->name, NULL);
	const char *of_default = needed_settings_judge(setting, NULL, &facts).correction;
	const char *correction = of_default ? of_default : needed_settings_judge(setting, value, &facts).correction;

	if (!correction)
		return;
	if (!of_default && !ctl_setup_given(setup, setting->name))
	{
		pg_log_warning("%s changes from \"%s\" to \"%s\"", setting->name, value, correction);
		pg_log_warning_detail("%s", setting->reason);
	}
	if (of_default)
		set_default(setup, editor, setting->name, correction);
	else
		ctl_editor_set(editor, setting->name, correction);
}

/* Applies the table of needed settings.  The limits leave room for nodes and replication slots that come later. */
static void
configure_replication(const CtlSetup *setup, CtlEditor *editor)
{
	for (const NeededSetting *setting = needed_settings; setting->name; setting++)
	{
		if (setting->is_removed)
			ctl_editor_unset(editor, setting->name);
		else if (setting->rule == NEED_SENDERS || setting->rule == NEED_SLOTS)
			raise_to_default(setup, editor, setting->name, (int) strtol(setting->by_default, NULL, 10));
		else
			correct_setting(setup, editor, setting);
	}
	configure_slots(setup, editor);
}

/*
 * Sets the value that an option gives, and warns if the shared one differs.  If the node's own files have that value
 * already, the option is only being repeated, and a shared value that has replaced it since stays in force.  But
 * the shared values of a forced copy are its original's, so this does not hold for its archive and its hook.
 */
static void
set_given(const CtlSetup *setup, CtlEditor *editor, const char *name, const char *value)
{
	static const char *const commands[] = {"archive_*", "pg_leader.on_leader_change", NULL};
	const char *shared = ctl_editor_get_shared(editor, name);
	const char *own = ctl_editor_get_own(editor, name);
	const char *in_force = ctl_editor_get(editor, name, "");

	if (shared && strcmp(shared, value) != 0 && pg_strcasecmp(name, "shared_preload_libraries") != 0)
	{
		bool		is_replaced = own && strcmp(own, value) == 0 && strcmp(in_force, shared) == 0;
		bool		stays = is_replaced && !(setup->has_foreign_shared && ctl_word_list_contains(name, commands));

		if (stays)
			pg_log_warning("the shared value of %s stays in force, although an option gives another", name);
		else
			pg_log_warning("an option overrides the shared value of %s on this node", name);
		pg_log_warning_hint("%s", ctl_hint_with(stays ? HINT_OMIT_REPLACED_OPTION : HINT_END_OVERRIDE, name));
		if (stays)
			return;
	}
	ctl_editor_set(editor, name, value);
}

/* Writes the HTTP address.  An empty one would override a shared address, so it is written only if it was asked for. */
static void
configure_http(const CtlSetup *setup, CtlEditor *editor)
{
	const char *option = setup->options->http_address;
	bool		is_given = (option && option[0] != '\0') || ctl_setup_given(setup, HTTP_SETTING);

	if (strcmp(ctl_editor_get(editor, HTTP_SETTING, ""), setup->http_address) == 0)
	{
		if (is_given)
			ctl_editor_adopt_shared(editor, HTTP_SETTING);
	}
	else if (is_given)
		set_given(setup, editor, HTTP_SETTING, setup->http_address);
	else if (setup->http_address[0] != '\0')
		ctl_editor_set(editor, HTTP_SETTING, setup->http_address);
	else
		ctl_editor_unset(editor, HTTP_SETTING);
}

static char *
name_of(const SimpleStringListCell *setting)
{
	return pnstrdup(setting->val, strcspn(setting->val, "="));
}

/* Returns whether a setting still has the value that --set gives it, allowing for other spellings of on and off. */
static bool
has_given_value(const CtlSetup *setup, const CtlEditor *editor, const char *name)
{
	static const char *const on[] = {"on", "true", "yes", "1", NULL};
	static const char *const off[] = {"off", "false", "no", "0", NULL};
	const char *given = ctl_setup_given(setup, name);
	const char *value = ctl_editor_get(editor, name, "");
	const char *own = ctl_editor_get_own(editor, name);

	return strcmp(value, given) == 0 || (own && strcmp(own, given) == 0) ||
		(strcmp(value, "on") == 0 && ctl_word_list_contains(given, on)) ||
		(value[0] == '\0' && ctl_word_list_contains(given, off));
}

/*
 * Fails if a value of --set has not taken effect, because the command had to override it.  The settings that
 * the command only extends, such as shared_preload_libraries, are exempt.
 */
static void
check_given_settings(const CtlSetup *setup, const CtlEditor *editor)
{
	static const char *const extended[] = {
		"shared_preload_libraries", "primary_conninfo", "listen_addresses", HTTP_SETTING, NULL
	};
	static const char *const of_files[] = {"data_directory", "config_file", "include*", NULL};

	for (const SimpleStringListCell *cell = setup->options->settings.head; cell; cell = cell->next)
	{
		const char *name = name_of(cell);

		if (ctl_word_list_contains(name, of_files) ||
			(!ctl_word_list_contains(name, extended) && !has_given_value(setup, editor, name)))
			ctl_fail(psprintf("option --set cannot change %s", name),
					 "The cluster depends on that setting, or another option gives it.", NULL);
	}
}

/*
 * Returns how many background workers to allow besides pg_leader's: "present", the old max_worker_processes, or
 * enough for parallel queries and logical replication if that is more.
 */
static int
count_other_workers(const CtlEditor *editor, int present)
{
	return Max(present, OTHER_WORKERS + ctl_editor_get_integer(editor, "max_parallel_workers", DEFAULT_WORKERS));
}

void
ctl_setup_configure(const CtlSetup *setup, CtlEditor *editor)
{
	bool		was_preloaded = ctl_editor_is_preloaded(editor);
	bool		has_workers = was_preloaded || ctl_editor_get(editor, "pg_leader.port", NULL);
	int			workers = ctl_editor_get_integer(editor, "max_worker_processes", DEFAULT_WORKERS);

	/*
	 * Count the background worker for HTTP only on the first node.  A node
	 * that joins has to arrive at the primary's max_worker_processes.
	 */
	int			own_workers = OWN_WORKERS + (setup->http_address[0] != '\0' && !setup->primary_host);

	for (const SimpleStringListCell *cell = setup->options->settings.head; cell; cell = cell->next)
		set_given(setup, editor, name_of(cell), strchr(cell->val, '=') + 1);
	configure_network(setup, editor);
	if (!has_workers && !ctl_setup_given(setup, "max_worker_processes"))
		set_number(editor, "max_worker_processes", own_workers + count_other_workers(editor, workers));
	ctl_editor_set(editor, "shared_preload_libraries", ctl_editor_libraries(editor, true));
	if (!was_preloaded || ctl_setup_given(setup, "shared_preload_libraries"))
		ctl_editor_record_replaced_libraries(editor);
	if (!setup->is_witness)
		configure_replication(setup, editor);

	/*
	 * A witness, which replicates no data, needs primary_conninfo too, since
	 * it logs in to fetch the names of the nodes.
	 */
	ctl_editor_set(editor, "primary_conninfo", make_conninfo(setup, ctl_editor_get(editor, "primary_conninfo", "")));

	ctl_editor_unset(editor, "pg_leader.cluster");
	ctl_editor_unset(editor, "pg_leader.initial_state");
	ctl_editor_unset(editor, setup->is_witness ? "pg_leader.failover" : "pg_leader.witness");
	ctl_editor_set(editor, setup->is_witness ? "pg_leader.witness" : "pg_leader.failover", "on");
	set_number(editor, "pg_leader.node_id", setup->node_id);
	set_number(editor, "pg_leader.port", setup->udp_port);
	configure_http(setup, editor);
	ctl_editor_set(editor, "pg_leader.secret_file", ctl_local_node_file(setup->local, NODE_SECRET_FILE));
	ctl_editor_set(editor, "pg_leader.state_directory", setup->state_directory);
	ctl_editor_prepare_backups(editor);
	check_given_settings(setup, editor);
}

/* Fails if ctl_setup_configure() would refuse a value of --set.  It runs on an empty configuration. */
static void
rehearse_configuration(const CtlSetup *setup, const char *host, bool is_witness)
{
	CtlEditor  *editor = ctl_editor_open(ctl_trial_directory(), ctl_trial_directory());
	CtlSetup	draft = *setup;

	draft.host = host;
	draft.http_address = "";
	draft.is_witness = is_witness;

	/* The other nodes are not known yet, on which that choice may depend. */
	ctl_editor_set(editor, "listen_addresses", "*");
	ctl_setup_configure(&draft, editor);
}

void
ctl_setup_check_tls_files(const CtlSetup *setup)
{
	for (const char *const *keyword = ctl_tls_parameters; *keyword; keyword++)
	{
		const char *path = ctl_conninfo_get(setup->options->tls, *keyword);

		/* libpq would silently go on without a file that is missing. */
		if (is_absolute_path(path) && access(path, R_OK) != 0)
			pg_fatal("cannot read file \"%s\" of option --%s: %m", path, *keyword);
	}
}

void
ctl_setup_check_settings(const CtlSetup *setup, const char *host, bool is_witness)
{
	CtlLocal	local = *setup->local;

	ctl_setup_check_tls_files(setup);
	if (!setup->options->settings.head)
		return;
	ctl_setup_check_cluster_name(setup, NULL);
	if (ctl_identity_node_id(&local) < 0)
		rehearse_configuration(setup, host, is_witness);
	ctl_installation_find(&local, local.version);
	ctl_trial_settings(&local, &setup->options->settings);
}

bool
ctl_setup_raise_limits(CtlLocal *local, const CtlPrimary *primary, CtlEditor *editor, const char *path)
{
	const CtlControl control = ctl_control_read(local);
	const struct
	{
		const char *name;
		long		of_wal;
		int			by_default;
	}			limits[] = {
		{"max_connections", control.max_connections, 100},
		{"max_worker_processes", control.max_worker_processes, DEFAULT_WORKERS},
		{"max_wal_senders", control.max_wal_senders, DEFAULT_SENDERS},
		{"max_prepared_transactions", control.max_prepared_transactions, 0},
		{"max_locks_per_transaction", control.max_locks_per_transaction, local->version >= 19 ? 128 : 64}
	};
	bool		is_raised = false;

	for (size_t i = 0; i < lengthof(limits); i++)
	{
		long		of_primary = primary ? strtol(ctl_primary_show(primary, limits[i].name), NULL, 10) : 0;
		long		of_wal = limits[i].of_wal;
		const char *needed = psprintf("%ld", Max(of_primary, of_wal));

		if (ctl_editor_get_integer(editor, limits[i].name, limits[i].by_default) >= Max(of_primary, of_wal))
			continue;
		ctl_editor_set_in(editor, path, limits[i].name, needed, 0);

		/*
		 * Also add the value to the server's start options, if it has any.
		 * Patroni gives these limits on the command line, which overrides the
		 * files, and there the last value counts.
		 */
		if (local->former_options.head)
			simple_string_list_append(&local->former_options, psprintf("--%s=%s", limits[i].name, needed));
		is_raised = true;
	}
	return is_raised;
}

/* ----------
 * A node that is set up already
 * ----------
 */

static void
refuse_change(const char *what)
{
	ctl_fail(psprintf("cannot change the %s of a node that is set up", what), NULL, ctl_hint(HINT_CHANGE_PORT_BY_HAND));
}

bool
ctl_setup_has_given_tls(const CtlSetup *setup)
{
	return setup->options->tls[0] != '\0' || ctl_setup_given(setup, "primary_conninfo");
}

/*
 * Adds a setting to setup->changed if "editor" has another value for it than the configuration had, and the
 * server is running.  The user is told later if such a setting needs a restart.
 */
static void
observe_change(CtlSetup *setup, const CtlEditor *editor, const char *name)
{
	if (strcmp(ctl_editor_get(ctl_local_editor(setup->local), name, ""), ctl_editor_get(editor, name, "")) != 0 &&
		ctl_postmaster_is_running(setup->local) && !simple_string_list_member(&setup->changed, name))
		simple_string_list_append(&setup->changed, name);
}

void
ctl_setup_update(CtlSetup *setup)
{
	static const char *const fixed[] = {
		"pg_leader.node_id", "pg_leader.port", "pg_leader.cluster", "pg_leader.initial_state", "pg_leader.failover",
		"pg_leader.witness", "pg_leader.secret_file", "pg_leader.state_directory", "synchronous_standby_names",
		"sync_replication_slots", NULL
	};
	CtlLocal   *local = setup->local;
	CtlEditor  *editor = ctl_local_editor(local);

	if (setup->pg_port != ctl_postmaster_port(local) && setup->pg_port != ctl_editor_get_integer(editor, "port", 0))
		refuse_change("TCP port");
	if (setup->udp_port != ctl_identity_udp_port(local))
		refuse_change("UDP port");
	if (local->configured_node_directory && !ctl_path_is_same(local->configured_node_directory, local->node_directory))
		refuse_change("node directory");
	setup->is_update = true;
	local->start_options = local->former_options;
	ctl_setup_choose_tls(setup, setup->is_witness ? setup->file->tls : NULL);

	for (const SimpleStringListCell *cell = setup->options->settings.head; cell; cell = cell->next)
	{
		const char *name = name_of(cell);
		const char *present = ctl_editor_get(editor, name, NULL);

		if (ctl_word_list_contains(name, fixed))
			continue;

		/* set_given() knows a repeated option by the node's own value. */
		if (present && strcmp(present, ctl_setup_given(setup, name)) == 0)
			ctl_editor_adopt_shared(editor, name);
		else
			set_given(setup, editor, name, ctl_setup_given(setup, name));
	}
	if (ctl_setup_given(setup, "listen_addresses"))
		ctl_listening_configure(setup, editor);
	if (ctl_setup_given(setup, "shared_preload_libraries"))
	{
		ctl_editor_set(editor, "shared_preload_libraries", ctl_editor_libraries(editor, true));
		ctl_editor_record_replaced_libraries(editor);
	}
	if (ctl_setup_has_given_tls(setup) || setup->is_witness)
		ctl_editor_set(editor, "primary_conninfo",
					   (ctl_setup_given(setup, "primary_conninfo") || setup->is_witness ?
						make_conninfo : with_tls) (setup, ctl_editor_get(editor, "primary_conninfo", "")));
	configure_http(setup, editor);
	ctl_editor_prepare_backups(editor);
	check_given_settings(setup, editor);

	observe_change(setup, editor, HTTP_SETTING);
	for (const SimpleStringListCell *cell = setup->options->settings.head; cell; cell = cell->next)
		observe_change(setup, editor, name_of(cell));
	ctl_setup_plan_secrets(setup);
	ctl_editor_save(editor);
}

void
ctl_setup_fill_gaps(const CtlSetup *setup, bool lacks_workers)
{
	CtlEditor  *editor = ctl_local_editor(setup->local);
	int			workers = OWN_WORKERS + (ctl_editor_get(editor, HTTP_SETTING, "")[0] != '\0') +
	count_other_workers(editor, DEFAULT_WORKERS);

	configure_network(setup, editor);
	if (lacks_workers && !ctl_setup_given(setup, "max_worker_processes") &&
		ctl_editor_get_integer(editor, "max_worker_processes", DEFAULT_WORKERS) < workers)
		ctl_editor_set_in(editor, ctl_path(setup->local->config_directory, OWN_CONFIG_FILE),
						  "max_worker_processes", psprintf("%d", workers), 0);
	if (!setup->is_witness)
		configure_replication(setup, editor);
	ctl_editor_save(editor);
}

void
ctl_setup_check_networks(const CtlSetup *setup, PGconn *connection)
{
	const PGresult *others = ctl_sql(connection, CTL_SQL(members_with_data), NULL);
	int			port;

	for (int row = 0; row < PQntuples(others); row++)
	{
		if (strtol(PQgetvalue(others, row, 0), NULL, 10) != setup->node_id &&
			!ctl_access_may_admit(&setup->options->networks, ctl_address_split(PQgetvalue(others, row, 1), &port)))
			pg_fatal("option --allow would lock out node %s at %s", PQgetvalue(others, row, 0),
					 PQgetvalue(others, row, 1));
	}
}
