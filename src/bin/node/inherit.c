/*-------------------------------------------------------------------------
 *
 * inherit.c
 *		Gives a joining node the configuration with which it can serve as the primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/node/files.h"
#include "bin/node/inherit.h"
#include "bin/node/steps.h"

static const char *const per_node[] = {
	"data_directory", "config_file", "hba_file", "ident_file", "external_pid_file", "cluster_name", "port",
	"listen_addresses", "primary_slot_name", "recovery_target*", "recovery_min_apply_delay",
	"synchronous_standby_names", "pg_leader.node_id", "pg_leader.port", "pg_leader.cluster",
	"pg_leader.listen_addresses", "pg_leader.secret_file", "pg_leader.state_directory", "pg_leader.initial_state",
	"pg_leader.priority", "pg_leader.failover", "pg_leader.witness", "pg_leader.log_file",
	"pg_leader.http_address", NULL
};

/*
 * These are changed for the time of a repair, on one node.  A copy would outlast that, out
 * of the reach of ALTER SYSTEM RESET.
 */
static const struct
{
	const char *name;
	const char *usual;
}			passing[] = {
	{"pg_leader.commit_quorum", "on"}, {"pg_leader.allow_discard", ""}, {"default_transaction_read_only", "off"},
	{"allow_system_table_mods", "off"}, {"ignore_checksum_failure", "off"}, {"ignore_invalid_pages", "off"},
	{"ignore_system_indexes", "off"}, {"zero_damaged_pages", "off"}
};

/* These belong in pg_leader.conf, as they are changed for pg_leader's sake. */
static const char *const of_own_file[] = {"shared_preload_libraries", "max_worker_processes", "primary_conninfo", "wal_log_hints", NULL};

/* A server does not start if what they name is missing. */
static const char *const paths[] = {
	"ssl_ca_file", "ssl_cert_file", "ssl_crl_dir", "ssl_crl_file", "ssl_dh_params_file", "ssl_key_file",
	"log_directory", "unix_socket_directories", NULL
};

static const char *const of_cluster[] = {"pg_leader.*", NULL};

static bool
is_passing(const char *name)
{
	for (int i = 0; i < lengthof(passing); i++)
	{
		if (strcmp(name, passing[i].name) == 0)
			return true;
	}
	return false;
}

/* NULL if the row is not to be taken. */
static const char *
differing_name(const CtlPrimary *primary, int row, const CtlEditor *editor)
{
	const char *name = PQgetvalue(primary->configuration, row, 1);
	const char *present = ctl_editor_get(editor, name, NULL);

	if (strcmp(PQgetvalue(primary->configuration, row, 0), "setting") != 0 || ctl_is_listed(name, per_node) || is_passing(name))
		return NULL;
	return present && strcmp(present, PQgetvalue(primary->configuration, row, 2)) == 0 ? NULL : name;
}

void
ctl_inherit_cluster_settings(const CtlPrimary *primary, CtlEditor *editor)
{
	for (int row = 0; row < PQntuples(primary->configuration); row++)
	{
		const char *name = differing_name(primary, row, editor);

		if (name && ctl_is_listed(name, of_cluster))
			ctl_editor_set(editor, name, PQgetvalue(primary->configuration, row, 2));
	}
	for (int i = 0; i < lengthof(passing); i++)
	{
		const char *value = ctl_primary_get(primary, "setting", passing[i].name);

		if (!value || pg_strcasecmp(value, passing[i].usual) == 0)
			continue;
		pg_log_warning("the primary's setting %s = '%s' is not copied, as it may be temporary", passing[i].name, value);
		pg_log_warning_hint("If it is meant to last, give it with --set, or set it on this node later.");
	}
}

/* What is relative to the data directory comes with the base backup, or is created. */
static bool
is_path_usable(const char *name, const char *value)
{
	return !value || !ctl_is_listed(name, paths) || !is_absolute_path(value) ||
		access(pnstrdup(value, strcspn(value, ",")), R_OK) == 0;
}

static bool
has_certificate(const CtlPrimary *primary)
{
	return is_path_usable("ssl_cert_file", ctl_primary_get(primary, "setting", "ssl_cert_file")) &&
		is_path_usable("ssl_key_file", ctl_primary_get(primary, "setting", "ssl_key_file"));
}

void
ctl_inherit_server_settings(const CtlPrimary *primary, CtlEditor *editor)
{
	static const char *const of_certificate[] = {"ssl", "ssl_cert_file", "ssl_key_file", NULL};
	bool		uses_tls = ctl_primary_get(primary, "setting", "ssl") && pg_strcasecmp(ctl_primary_get(primary, "setting", "ssl"), "off") != 0;

	/* The base backup may have brought them along. */
	for (int i = 0; i < lengthof(passing); i++)
	{
		if (ctl_primary_get(primary, "setting", passing[i].name))
			ctl_editor_unset(editor, passing[i].name);
	}
	for (int row = 0; row < PQntuples(primary->configuration); row++)
	{
		const char *name = differing_name(primary, row, editor);
		const char *value = PQgetvalue(primary->configuration, row, 2);

		if (!name || ctl_is_listed(name, of_cluster))
			continue;
		if (!is_path_usable(name, value) || (ctl_is_listed(name, of_certificate) && !has_certificate(primary)))
		{
			if (strncmp(name, "ssl", strlen("ssl")) != 0 || uses_tls)
				pg_log_warning("the primary's setting %s = '%s' is not copied, as it needs files that this host lacks", name, value);
			continue;
		}
		if (ctl_is_listed(name, of_own_file))
			ctl_editor_set(editor, name, value);
		else
			ctl_editor_set_main(editor, name, value);
	}
}

static void
copy_file(const CtlPrimary *primary, const CtlLocal *local, const char *setting, const char *name, bool dry_run)
{
	const char *path = ctl_local_config_file(local, setting, name);
	const char *original = psprintf("%s.orig", path);
	const char *encoded = ctl_primary_get(primary, "file", name);
	size_t		length;
	const char *text = ctl_hex_decode(encoded ? encoded : "", &length);
	const char *former = ctl_file_read(path, NULL);

	if (!text || (former && strcmp(former, text) == 0))
		return;
	ctl_say("%s the primary's %s to \"%s\"", dry_run ? "would copy" : "copying", name, path);
	if (dry_run)
		return;
	if (former && !ctl_file_exists(original))
		ctl_file_write(original, former);
	ctl_file_write_bytes(path, text, length);
}

void
ctl_inherit_files(const CtlPrimary *primary, const CtlLocal *local, bool dry_run)
{
	copy_file(primary, local, "hba_file", "pg_hba.conf", dry_run);
	copy_file(primary, local, "ident_file", "pg_ident.conf", dry_run);
}
