/*-------------------------------------------------------------------------
 *
 * setup.c
 *		Begins the setup of a node, plans its node directory and its unit, and verifies the plan.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/address.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/node/new_data.h"
#include "bin/node/secret_move.h"
#include "bin/node/setup.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/server/access.h"
#include "bin/server/changes.h"
#include "bin/server/identity.h"
#include "bin/server/local.h"
#include "bin/server/node_secrets.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/tls.h"
#include "bin/server/trial.h"
#include "bin/server/unit.h"
#include "common/certificate_digest.h"
#include "common/cluster_name.h"
#include "pqexpbuffer.h"

/*
 * Fails if the server is running as a node although its postgresql.conf no longer includes pg_leader.conf.
 * The command would otherwise take the files for those of a plain server, and the running node for a different
 * server.
 */
static void
check_lost_inclusion(const CtlLocal *local)
{
	const char *own = ctl_file_read(ctl_path(local->config_directory, OWN_CONFIG_FILE), NULL);
	int			fd;

	if (!own || !strstr(own, "pg_leader.node_id") || ctl_identity_node_id(local) >= 0 ||
		ctl_editor_has_own_file(ctl_local_editor(local)) ||
		(fd = ctl_file_open(ctl_local_node_file(local, NODE_STATE "/" STATE_LOCK_NAME), O_RDONLY)) < 0)
		return;
	if (flock(fd, LOCK_SH | LOCK_NB) != 0)
		ctl_fail("this server runs as a node, but its postgresql.conf has lost pg_leader", NULL,
				 ctl_hint(HINT_RESTORE_INCLUDE));
	close(fd);
}

CtlSetup *
ctl_setup_begin(const Ctl *ctl)
{
	CtlSetup   *setup = pg_malloc0(sizeof(CtlSetup));
	CtlLocal   *local = ctl_local_find(ctl->local);

	setup->ctl = ctl;
	setup->options = ctl->local;
	setup->local = local;
	if (ctl_new_data_is_interrupted(local))
	{
		if (ctl->dry_run)
			ctl_fail(psprintf("an interrupted run has left \"%s\" half replaced", local->data_directory), NULL,
					 ctl_hint(HINT_RETRY_WITHOUT_DRY_RUN));
		ctl_changes_lock(local);
		ctl_result_mark_changed();
		ctl_new_data_resume(local);
		ctl_local_examine(local, ctl->local);
	}
	ctl_changes_prepare(local, ctl->dry_run);
	check_lost_inclusion(local);
	setup->state_directory = ctl_local_node_file(local, NODE_STATE);
	return setup;
}

/* ----------
 * The node's identity
 * ----------
 */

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

/*
 * Checks the cluster name that --set gives.  An invalid or changed name would otherwise show only at the next
 * restart.
 */
void
ctl_setup_check_cluster_name(const CtlSetup *setup, const char *settled)
{
	const char *name = ctl_setup_given(setup, "pg_leader.cluster_name");

	if (!name)
		return;
	if (!cluster_name_is_valid(name))
		ctl_fail(psprintf("invalid value \"%s\" for pg_leader.cluster_name", name),
				 "It must have " CLUSTER_NAME_RULE ".", NULL);
	if (settled && strcmp(name, settled) != 0)
		ctl_fail(psprintf("cannot change pg_leader.cluster_name from \"%s\" to \"%s\"", settled, name),
				 "Nodes with different names cannot reach each other.", ctl_hint(HINT_RENAME_CLUSTER));
}

void
ctl_setup_choose_address(CtlSetup *setup, const char *default_host)
{
	const CtlLocalOptions *options = setup->options;
	const char *given_port = ctl_setup_given(setup, "port");
	int			present_port = ctl_postmaster_port(setup->local);

	setup->host = ctl_address_split(options->address ? options->address : default_host, &setup->udp_port);
	setup->pg_port = options->pg_port ? options->pg_port : given_port ?
		(int) strtol(given_port, NULL, 10) : setup->pg_port ? setup->pg_port : present_port;
	if (options->address && options->udp_port && setup->udp_port != 0 && setup->udp_port != options->udp_port)
		pg_fatal("options --address and --udp-port name different ports");
	if (options->udp_port)
		setup->udp_port = options->udp_port;
	if (setup->udp_port == 0)
		setup->udp_port = ctl_identity_udp_port(setup->local);
	if (setup->udp_port == 0)
		setup->udp_port = setup->pg_port % PG_UINT16_MAX + 1;

	/*
	 * The node's address has to be this host's, unless
	 * pg_leader.listen_addresses is set.  Behind address translation, a node
	 * listens at another address than the one at which it is reached.
	 */
	if (!ctl_address_is_local(setup->host) && !ctl_setup_given(setup, "pg_leader.listen_addresses") &&
		!ctl_editor_get(ctl_local_editor(setup->local), "pg_leader.listen_addresses", NULL))
		ctl_fail(psprintf("\"%s\" is not an address of this host", setup->host), NULL, ctl_hint(HINT_NAME_OWN_ADDRESS));
	if (setup->pg_port != present_port || !ctl_postmaster_is_running(setup->local))
		close(ctl_address_bind(setup->host, setup->pg_port, false));
}

/*
 * Returns the options for TLS that a plain server brings into the cluster.  What it demands stays, but that its own
 * replication did without TLS or channel binding is no choice for the nodes.
 */
static const char *
adopted_tls(const CtlLocal *local, const char *conninfo)
{
	static const char *const binding[] = {"channel_binding", NULL};
	static const char *const mode[] = {"sslmode", NULL};
	const char *verification = ctl_tls_verification(conninfo, local->data_directory);
	const char *tls = ctl_conninfo_select(ctl_tls_override(verification, conninfo), binding, false);

	return connstr_has(tls, "sslmode", "disable") ? ctl_conninfo_select(tls, mode, false) : tls;
}

const char *
ctl_setup_given_tls(const CtlSetup *setup)
{
	const char *given = ctl_setup_given(setup, "primary_conninfo");

	return ctl_tls_override(given ? given : "", setup->options->tls);
}

const char *
ctl_setup_verification(const CtlSetup *setup)
{
	static const char *const overridden[] = {"sslmode", "sslrootcert", NULL};
	const CtlLocal *local = setup->local;
	const char *given = ctl_setup_given_tls(setup);
	const char *own;

	if (ctl_identity_node_id(local) >= 0 || ctl_tls_names_lax_mode(given))
		return "";
	own = ctl_tls_verification(ctl_editor_get(ctl_local_editor(local), "primary_conninfo", ""), local->data_directory);
	return own[0] != '\0' ? ctl_tls_override(own, ctl_conninfo_select(given, overridden, true)) : "";
}

void
ctl_setup_choose_tls(CtlSetup *setup, const char *of_cluster)
{
	const CtlLocal *local = setup->local;
	const char *given = ctl_setup_given(setup, "primary_conninfo");
	const char *own = ctl_editor_get(ctl_local_editor(local), "primary_conninfo", "");
	bool		is_new = ctl_identity_node_id(local) < 0;
	const char *tls = ctl_tls_merge(of_cluster ? of_cluster : "", is_new ? adopted_tls(local, own) : own);
	bool		wants_binding = is_new;

	/*
	 * A node without that parameter begins to bind by itself, when all
	 * members are ready.  It is written down only along with other options.
	 */
	if (!is_new && ctl_setup_has_given_tls(setup))
		wants_binding = connstr_is_bound(own, ctl_identity_state_directory(local));
	if (connstr_has(given ? given : own, "gssencmode", "require"))
		wants_binding = false;
	if (setup->tls_of_standbys)
		tls = ctl_tls_merge(setup->tls_of_standbys, tls);
	tls = ctl_tls_override(tls, ctl_setup_given_tls(setup));
	setup->file->tls = ctl_tls_settle_binding(tls, wants_binding);
	if (ctl_tls_is_bound(setup->file->tls) && !ctl_tls_is_supported())
		ctl_fail("this PostgreSQL was built without TLS, so the nodes could not verify each other", NULL,
				 ctl_hint(HINT_DO_WITHOUT_TLS));
}

void
ctl_setup_check_service(const CtlSetup *setup)
{
	const char *own = ctl_editor_get(ctl_local_editor(setup->local), "primary_conninfo", "");
	const char *service = ctl_conninfo_get(own, "service");
	const char *lost = ctl_tls_only_in_service(own);

	if (service[0] == '\0' || ctl_identity_node_id(setup->local) >= 0)
		return;
	if (lost && !connstr_value(ctl_setup_given_tls(setup), lost))
		ctl_fail(psprintf("connection service \"%s\" of primary_conninfo sets %s", service, lost),
				 "A node uses no service, and so would log in without that.", ctl_hint(HINT_SPELL_OUT_SERVICE));
	if (ctl_conninfo_get(setup->file->tls, "sslmode")[0] != '\0' || ctl_tls_of_service(service))
		return;
	ctl_fail(psprintf("could not find connection service \"%s\" of primary_conninfo", service),
			 "It may demand verified certificates, which the nodes would have to demand too.",
			 ctl_hint(HINT_NAME_SERVICE_OR_MODE));
}

const char *
ctl_setup_tls(const CtlSetup *setup)
{
	return ctl_tls_login(setup->local, setup->file->tls);
}

/* ----------
 * The node directory
 * ----------
 */

/*
 * Plans to write a file in the node directory, which holds the node's secrets.  A new file is readable only by
 * its owner; an old one keeps its mode.
 */
static void
plan_private(const CtlLocal *local, const char *name, const char *bytes, size_t length)
{
	const char *path = ctl_local_node_file(local, name);

	ctl_plan_write_bytes(path, bytes, length, ctl_plan_exists(path) ? 0 : S_IRUSR | S_IWUSR);
}

/*
 * Plans to write the file with the cluster's secret.  A node that was set up by hand has that file elsewhere
 * than in the node directory, its usual place.  It gets a link in the
 * node directory instead of a copy, since with a copy an operator might rotate the wrong file.
 */
static void
plan_secret(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;
	const char *usual = ctl_local_node_file(local, NODE_SECRET_FILE);
	const char *used = ctl_local_data_file(local, ctl_editor_get(ctl_local_editor(local), "pg_leader.secret_file", ""));
	struct stat of_usual = {0};
	struct stat of_used = {0};

	(void) ctl_file_stat(usual, &of_usual);
	(void) ctl_file_stat(used, &of_used);
	if (setup->is_update && (of_used.st_ino != of_usual.st_ino || of_used.st_dev != of_usual.st_dev))
		ctl_plan_link(usual, used);
	if (!setup->is_update && ctl_file_read_link(usual))
		ctl_plan_unlink(usual);
	plan_private(local, setup->is_update ? used : usual, setup->file->secret, setup->file->secret_length);
}

void
ctl_setup_plan_secrets(const CtlSetup *setup)
{
	static const char *const of_host[] = {"sslpassword", NULL};
	const char *text;
	const CtlLocal *local = setup->local;
	CtlJoinFile copy = *setup->file;
	PQExpBuffer line = createPQExpBuffer();

	appendPQExpBufferStr(line, PASSWORD_LINE_START);
	for (const char *place = copy.password; *place != '\0'; place++)
		appendPQExpBuffer(line, "%s%c", *place == ':' || *place == '\\' ? "\\" : "", *place);
	appendPQExpBufferChar(line, '\n');
	plan_private(local, NODE_PASSWORD_FILE, line->data, line->len);
	plan_secret(setup);

	/*
	 * List this server first in the node's copy of the join file, which tells
	 * new nodes where to find the cluster.  A host that can fetch the file
	 * from here can probably reach this server too.
	 */
	copy.servers.head = copy.servers.tail = NULL;
	simple_string_list_append(&copy.servers, ctl_address_join(setup->host, setup->pg_port));
	for (const SimpleStringListCell *cell = setup->file->servers.head; cell; cell = cell->next)
	{
		if (!simple_string_list_member(&copy.servers, cell->val))
			simple_string_list_append(&copy.servers, cell->val);
	}
	copy.tls = ctl_conninfo_select(copy.tls, of_host, false);
	text = ctl_join_file_format(&copy);
	plan_private(local, NODE_JOIN_FILE, text, strlen(text));
}

/* ----------
 * Verifying the plan
 * ----------
 */

/*
 * Plans the systemd drop-in that restarts a killed server, or its removal, according to --auto-restart or the
 * value that an earlier run has recorded.
 */
static void
plan_auto_restart(const CtlSetup *setup)
{
	const char *path = ctl_local_node_file(setup->local, AUTO_RESTART_FILE);
	const char *given = setup->options->auto_restart;
	const char *value = given ? given : ctl_plan_read(path, NULL);

	if (!setup->local->unit && given && strcmp(given, "on") == 0)
		ctl_fail("option --auto-restart needs a systemd unit", NULL, ctl_hint(HINT_NAME_UNIT));
	if (setup->local->unit && given)
		ctl_plan_write(path, given);
	ctl_unit_plan_restart(!value || strcmp(value, "off") != 0);
}

/*
 * Returns whether the server whose configuration is in "directory" is a node of another cluster, as its secret or the
 * name of its cluster shows.  The files of another user cannot be read, so such a server is taken for one.
 */
static bool
is_of_other_cluster(const CtlSetup *setup, const char *directory)
{
	CtlJoinFile other = {0};
	const CtlEditor *editor;
	const char *data;
	const char *secret_file;
	struct stat found;

	if (stat(directory, &found) != 0)
		return errno != ENOENT;
	if (found.st_uid != geteuid())
		return true;
	data = ctl_local_data_directory_of(directory);
	editor = ctl_editor_open(directory, data);
	secret_file = ctl_editor_get(editor, "pg_leader.secret_file", NULL);
	other.secret = secret_file ? ctl_file_read(ctl_path(data, secret_file), &other.secret_length) : NULL;
	return other.secret &&
		(strcmp(ctl_join_file_checksum(&other), ctl_join_file_checksum(setup->file)) != 0 ||
		 strcmp(ctl_editor_get(editor, "pg_leader.cluster_name", "pg_leader"), setup->file->cluster_name) != 0);
}

/*
 * Fails if a server of another cluster on this host stops in turn.  A host starts none of its servers until all have
 * stopped.  So each of two hosts could hold the turn of one cluster while it waits for that of the other.
 */
static void
check_other_turns(const CtlSetup *setup)
{
	for (const SimpleStringListCell *cell = ctl_unit_list_other_turns().head; cell; cell = cell->next)
	{
		if (is_of_other_cluster(setup, cell->val))
			ctl_fail("option --stop-in-turn can be used for only one cluster on a host",
					 psprintf("The server in \"%s\" has it.  When hosts stop all their servers, two clusters could "
							  "wait for each other.", cell->val), ctl_hint(HINT_STOP_ONE_IN_TURN));
	}
}

/* Plans the change that --stop-in-turn asks for.  The unit files are its only record. */
static void
plan_stop_in_turn(const CtlSetup *setup)
{
	const char *given = setup->options->stop_in_turn;

	if (!setup->local->unit && given && strtol(given, NULL, 10) > 0)
		ctl_fail("option --stop-in-turn needs a systemd unit", NULL, ctl_hint(HINT_NAME_UNIT));
	if (given && strtol(given, NULL, 10) > 0)
		check_other_turns(setup);
	if (given)
		ctl_unit_plan_turn(strtol(given, NULL, 10) > 0);
}

/*
 * Fails if an option names an address or a file that this host lacks.  A test of the configuration with the
 * server's own program would not find these mistakes, as the server starts in spite of them.
 */
static void
check_given_places(const CtlSetup *setup)
{
	const char *listening = ctl_setup_given(setup, "pg_leader.listen_addresses");
	const char *ident_file = ctl_setup_given(setup, "ident_file");
	int			port;

	if (listening && listening[0] != '\0' && strcmp(listening, "*") != 0 &&
		!ctl_address_is_local(ctl_address_split(listening, &port)))
		pg_fatal("\"%s\" of pg_leader.listen_addresses is not an address of this host", listening);
	if (ident_file && !ctl_plan_exists(ident_file))
		pg_fatal("ident_file \"%s\" does not exist", ident_file);
	ctl_setup_check_tls_files(setup);
}

/* Fails if the server's certificate would keep all other nodes from logging in. */
static void
check_signature(const CtlLocal *local)
{
	const char *path = ctl_tls_path("ssl_cert_file", ctl_editor_get(ctl_local_editor(local), "ssl_cert_file", NULL),
									local->data_directory);

	if (path && certificate_lacks_digest(path))
		ctl_fail(psprintf("certificate \"%s\" cannot serve for channel binding", path), CERTIFICATE_DIGEST_DETAIL,
				 ctl_hint(HINT_GIVE_CERTIFICATE));
}

void
ctl_setup_verify(CtlSetup *setup, const char *control)
{
	const CtlLocal *local = setup->local;
	bool		checks_tls = !setup->is_witness &&
	(!setup->is_update || ctl_setup_has_given_tls(setup) || setup->options->settings.head);
	const char *tls = setup->file->tls;
	bool		has_certificate = ctl_editor_get_boolean(ctl_local_editor(local), "ssl", false);
	bool		needs_certificate = ctl_tls_is_bound(tls) ? ctl_tls_verifies(tls) : ctl_tls_demands(tls, "require");

	if (!ctl_access_may_admit(&setup->options->networks, setup->host))
		ctl_fail(psprintf("option --allow does not include %s, the address of this node", setup->host),
				 "It could not log in at the other nodes after a failover.", NULL);
	if (checks_tls && needs_certificate && !has_certificate)
		ctl_fail("the nodes demand TLS of each other, but ssl is off on this server", NULL,
				 ctl_hint(HINT_GIVE_CERTIFICATE));
	if (setup->is_witness && needs_certificate && !has_certificate)
		pg_log_warning("the nodes demand TLS, so pg_leaderctl on their hosts cannot log in at this witness until it "
					   "has a certificate");
	if (checks_tls && ctl_tls_is_bound(tls))
		check_signature(local);
	check_given_places(setup);
	setup->safe_directory = ctl_secret_move_plan(local, setup->options, setup->is_update, setup->ctl->dry_run);
	setup->admission = ctl_access_plan(local, setup->file, setup->options);
	plan_auto_restart(setup);
	plan_stop_in_turn(setup);
	ctl_trial_run(local, control, &setup->options->settings);
	if (checks_tls && has_certificate && (needs_certificate || ctl_tls_demands(tls, "require")))
		ctl_trial_tls(local, setup->host, ctl_setup_tls(setup));
	ctl_trial_end();
	if (setup->is_update && setup->ctl->dry_run)
		ctl_setup_say_update(setup);
	if (!setup->is_update || !ctl_plan_is_idle() || ctl_unit_has_plan() || !ctl_postmaster_is_running(local))
		ctl_result_mark_changed();
}
