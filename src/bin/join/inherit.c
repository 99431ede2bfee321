/*-------------------------------------------------------------------------
 *
 * inherit.c
 *		Gives a joining node the configuration with which it can serve as the primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>

#include "bin/join/inherit.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/hex.h"
#include "bin/lib/path.h"
#include "bin/lib/presence.h"
#include "bin/lib/word_list.h"
#include "bin/node/new_data.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/inherited_list.h"
#include "bin/server/plan.h"
#include "bin/server/tls.h"
#include "bin/server/trial.h"
#include "common/hba_sharing.h"
#include "common/logging.h"
#include "common/shared_config.h"
#include "common/string.h"

/* The settings that are not copied.  ctl_http_choose_address() derives this node's HTTP address from the primary's. */
static const char *const per_node[] = {PER_NODE_SETTINGS, HTTP_SETTING, NULL};

/*
 * Settings that are usually changed only temporarily, on one node, for a repair, with their usual values.  They
 * are not copied, since the copy would outlast the repair, and ALTER SYSTEM RESET would not remove it.
 */
static const struct
{
	const char *name;
	const char *usual;
}			transient[] = {
	{"pg_leader.commit_quorum", "on"}, {"pg_leader.allow_discard", ""}, {"default_transaction_read_only", "off"},
	{"allow_system_table_mods", "off"}, {"ignore_checksum_failure", "off"}, {"ignore_invalid_pages", "off"},
	{"ignore_system_indexes", "off"}, {"zero_damaged_pages", "off"}
};

/* Settings that always go to pg_leader.conf, since they are changed for pg_leader's sake. */
static const char *const of_own_file[] = {
	"shared_preload_libraries", "max_worker_processes", "primary_conninfo", "wal_log_hints", NULL
};

/* Settings that name directories without which a server does not start. */
static const char *const directories[] = {"ssl_crl_dir", "log_directory", "unix_socket_directories", NULL};

static const char *const of_cluster[] = {"pg_leader.*", NULL};

/* The state of copying the primary's configuration to this host. */
typedef struct Joiner
{
	const CtlSetup *setup;
	const CtlLocal *local;
	const CtlPrimary *primary;
	SimpleStringList declined;	/* settings that do not suit this host */
	const char *path;			/* local path of the file that is being copied */
} Joiner;

/*
 * Returns whether the setting is one of those that are changed only temporarily, for a repair, and so are not
 * copied from the primary.
 */
static bool
is_transient(const char *name)
{
	for (int i = 0; i < lengthof(transient); i++)
	{
		if (pg_strcasecmp(name, transient[i].name) == 0)
			return true;
	}
	return false;
}

/* ----------
 * The primary's files
 * ----------
 */

/*
 * Returns the primary's data directory.  A primary of version 0.3 does not report it, and then the local path
 * is used.
 */
static const char *
data_directory_of(const CtlLocal *local, const CtlPrimary *primary)
{
	const char *directory = ctl_primary_get(primary, "path", "data_directory");

	return directory ? directory : local->data_directory;
}

/*
 * Maps a path on the primary to this host.  "setting" names one of the primary's files, such as hba_file, and
 * "own" is the local file for that setting.  Returns NULL unless "path" is that file, or lies in or below its
 * directory.
 */
static char *
counterpart(const CtlPrimary *primary, const char *setting, const char *own, const char *path)
{
	const char *whole = ctl_primary_get(primary, "path", setting);
	const char *below = whole ? ctl_path_below(ctl_path_parent(whole), ctl_path("/", path)) : NULL;

	return !below ? NULL : strcmp(path, whole) == 0 ? pg_strdup(own) : ctl_path(ctl_path_parent(own), below);
}

/* Returns the local path for one of the primary's files of settings, or NULL if it has no counterpart here. */
static char *
settings_counterpart(const CtlLocal *local, const CtlPrimary *primary, const char *path)
{
	if (strcmp(path, ctl_path(data_directory_of(local, primary), "postgresql.auto.conf")) == 0)
		return ctl_local_data_file(local, "postgresql.auto.conf");
	return counterpart(primary, "config_file", ctl_path(local->config_directory, "postgresql.conf"), path);
}

/*
 * Returns the mode of a file on the primary, reduced to read access for all but its owner.  If the mode is
 * unknown, only the owner gets access.
 */
static mode_t
mode_on_primary(const CtlPrimary *primary, const char *path)
{
	const char *mode = path ? ctl_primary_get(primary, "mode", path) : NULL;

	return (mode ? strtol(mode, NULL, 8) & (S_IRGRP | S_IROTH) : 0) | S_IRUSR | S_IWUSR;
}

/*
 * Returns the mode for "path", the local copy of the primary's file "source"; 0 stands for the server's
 * default.  The copy gets no more readers than the original, except in a data directory that this host opens to
 * a group while the primary does not.
 */
static mode_t
mode_of_copy(const Joiner *joiner, const char *source, const char *path)
{
	bool		is_in_data = ctl_path_below(joiner->local->data_directory, path) != NULL;

	if (is_in_data && (!ctl_primary_get(joiner->primary, "mode", source) ||
					   strcmp(ctl_primary_show(joiner->primary, "data_directory_mode"), "0700") == 0))
		return 0;
	return mode_on_primary(joiner->primary,
						   source) & (is_in_data || ctl_plan_exists(path) ? ctl_plan_mode(path) : DEFFILEMODE);
}

/* Returns whether a row of primary->configuration is of the given kind, such as "setting" or "mode". */
static bool
is_of_kind(const CtlPrimary *primary, int row, const char *kind)
{
	return strcmp(PQgetvalue(primary->configuration, row, 0), kind) == 0;
}

static char *
decode(const char *encoded)
{
	size_t		length;
	char	   *text = ctl_hex_decode(encoded, &length);

	if (!text)
		pg_fatal("the primary has sent an invalid file");
	return text;
}

/* If "path" lies below "directory", appends it to "names" as a relative path.  "path" may be NULL. */
static void
add_if_below(SimpleStringList *names, const char *directory, const char *path)
{
	const char *below = path ? ctl_path_below(directory, ctl_path(directory, path)) : NULL;

	if (below)
		simple_string_list_append(names, below);
}

SimpleStringList
ctl_inherit_files_of_source(const CtlLocal *local, const CtlPrimary *primary)
{
	static const char *const of_host[] = {"ssl_cert_file", "ssl_key_file"};
	const char *directory = data_directory_of(local, primary);
	const char *conninfo = ctl_primary_get(primary, "setting", "primary_conninfo");
	const char *secret_file = ctl_primary_get(primary, "setting", "pg_leader.secret_file");
	SimpleStringList names = {0};

	for (int row = 0; row < PQntuples(primary->configuration); row++)
	{
		if (is_of_kind(primary, row, "mode"))
			add_if_below(&names, directory, PQgetvalue(primary->configuration, row, 1));
	}
	for (size_t i = 0; i < lengthof(of_host); i++)
		add_if_below(&names, directory,
					 ctl_tls_path(of_host[i], ctl_primary_get(primary, "setting", of_host[i]), directory));
	add_if_below(&names, directory, conninfo ? ctl_conninfo_get(conninfo, "sslkey") : NULL);
	add_if_below(&names, directory, conninfo ? ctl_conninfo_get(conninfo, "sslcert") : NULL);

	/* The source may still have its secrets in its data directory. */
	add_if_below(&names, directory, secret_file);
	add_if_below(&names, directory, secret_file ? psprintf("%s/../" NODE_JOIN_FILE, secret_file) : NULL);
	add_if_below(&names, directory, secret_file ? psprintf("%s/../" NODE_PASSWORD_FILE, secret_file) : NULL);
	return names;
}

/* ----------
 * Settings
 * ----------
 */

/*
 * Returns the value of the primary's setting that this node is to copy, or NULL.  That is the value in the
 * primary's own files, not any cluster-wide (shared) value that overrides it, since a copy of that would
 * outlast its reset.  A witness, a node without data, gets no shared settings, so it copies the value in
 * force, as does any node if the primary is too old to report both.
 */
static const char *
inherited_value(const CtlSetup *setup, const CtlPrimary *primary, const char *name)
{
	return ctl_primary_get(primary,
						   !setup->is_witness && ctl_primary_get(primary, "path", "config_file") ? "own" : "setting",
						   name);
}

/*
 * Returns whether the primary has a setting in a file to which its inherited values move when they give way to shared
 * ones (server/inherited_list.h).
 */
static bool
yields_on_primary(const CtlPrimary *primary, const char *name)
{
	const char *source = ctl_primary_get(primary, "source", name);

	return source && (pg_str_endswith(source, "/" INHERITED_FILE) ||
					  (pg_str_endswith(source, "/" OWN_CONFIG_FILE) && !ctl_word_list_contains(name, of_own_file) &&
					   !ctl_word_list_contains(name, of_cluster)));
}

/* Copies one of the primary's settings, into the local counterpart of the file that has it on the primary. */
static void
set_like_primary(const CtlSetup *setup, const CtlPrimary *primary, CtlEditor *editor, const char *name)
{
	const char *source = ctl_primary_get(primary, "source", name);
	const char *path = source ? settings_counterpart(setup->local, primary, source) : NULL;

	if (ctl_word_list_contains(name, of_own_file) || (!path && ctl_word_list_contains(name, of_cluster)))
		path = ctl_path(setup->local->config_directory, OWN_CONFIG_FILE);
	if (yields_on_primary(primary, name))
		ctl_editor_set_yielding(editor, setup->local->node_directory, name, inherited_value(setup, primary, name));
	else
		ctl_editor_set_in(editor, path ? path : "", name, inherited_value(setup, primary, name),
						  mode_on_primary(primary, source));
}

/*
 * Returns the name of the setting in a row of primary->configuration if it has to be copied.  Returns NULL if
 * the row is no setting, if the setting is specific to one node or temporary, or if the local value is equal.
 */
static const char *
differing_name(const CtlSetup *setup, const CtlPrimary *primary, int row, const CtlEditor *editor)
{
	const char *name = PQgetvalue(primary->configuration, row, 1);
	const char *present = ctl_editor_get(editor, name, NULL);
	const char *value = is_of_kind(primary, row, "setting") ? inherited_value(setup, primary, name) : NULL;

	if (!value || ctl_word_list_contains(name, per_node) || is_transient(name))
		return NULL;
	return present && strcmp(present, value) == 0 ? NULL : name;
}

/*
 * Plans to copy the primary's file of the settings that apply to the whole cluster, and to include it.  The
 * server would fetch it by itself, but would then need another restart, and the test of the configuration
 * before the first start would not have covered those settings.
 */
static void
take_shared_settings(const CtlSetup *setup, const CtlPrimary *primary, CtlEditor *editor)
{
	const char *path = ctl_local_data_file(setup->local, SHARED_CONFIG_FILE);
	const char *text = setup->is_witness ? NULL : ctl_primary_read(primary, SHARED_CONFIG_FILE, NULL);

	if (!text && !ctl_plan_exists(path))
		return;
	ctl_plan_write(path, text ? text : "");
	ctl_editor_share(editor, text ? text : "");
}

/*
 * A plain standby has a postgresql.auto.conf of its own, which usually began as a copy of the primary's.  Records as
 * inherited what it still has in common with the primary's inherited values.  The rest was chosen for this host.
 */
static void
mark_common_values(const CtlPrimary *primary, CtlEditor *editor)
{
	const char *list = ctl_primary_get(primary, "own", INHERITED_SETTING);

	for (int row = 0; row < PQntuples(primary->configuration); row++)
	{
		const char *name = PQgetvalue(primary->configuration, row, 1);
		const char *value = PQgetvalue(primary->configuration, row, 2);

		if (is_of_kind(primary, row, "own") && !ctl_word_list_contains(name, per_node) &&
			(yields_on_primary(primary, name) || (list && ctl_inherited_list_has(list, name, value))))
			ctl_editor_mark_value(editor, name, value);
	}
}

void
ctl_inherit_cluster_settings(const CtlSetup *setup, const CtlPrimary *primary, CtlEditor *editor)
{
	if (!ctl_file_exists(ctl_local_data_file(setup->local, TIMELINE_FILE)))
		mark_common_values(primary, editor);
	for (int row = 0; row < PQntuples(primary->configuration); row++)
	{
		const char *name = differing_name(setup, primary, row, editor);

		if (name && ctl_word_list_contains(name, of_cluster))
			set_like_primary(setup, primary, editor, name);
	}
	take_shared_settings(setup, primary, editor);
	for (int i = 0; i < lengthof(transient); i++)
	{
		const char *value = inherited_value(setup, primary, transient[i].name);

		if (!value || pg_strcasecmp(value, transient[i].usual) == 0 || ctl_setup_given(setup, transient[i].name))
			continue;
		pg_log_warning("the primary's setting %s = '%s' is not copied, as it may be temporary",
					   transient[i].name, value);
		pg_log_warning_hint("%s", ctl_hint(HINT_KEEP_SETTING));
	}
}

/* Marks a setting as not to be copied, since it needs files that this host lacks.  Warns unless --set gives it. */
static void
decline_with_warning(Joiner *joiner, const char *name)
{
	simple_string_list_append(&joiner->declined, name);
	if (!ctl_setup_given(joiner->setup, name))
		pg_log_warning("the primary's setting %s = '%s' is not copied, as it needs files that this host lacks",
					   name, ctl_primary_get(joiner->primary, "setting", name));
}

/*
 * Marks as not to be copied, with a warning, those of the primary's settings that name a directory which this
 * host lacks.  Relative paths are not checked, since such a directory comes with the base backup or is created
 * by the server.
 */
static void
check_directories(Joiner *joiner)
{
	for (const char *const *name = directories; *name; name++)
	{
		const char *value = ctl_primary_get(joiner->primary, "setting", *name);

		if (value && is_absolute_path(value) && !ctl_file_is_readable(pnstrdup(value, strcspn(value, ","))))
			decline_with_warning(joiner, *name);
	}
}

/* Returns whether a setting for TLS names the server's certificate or its key, which never leave their host. */
static bool
is_identity(const char *name)
{
	return strcmp(name, "ssl_cert_file") == 0 || strcmp(name, "ssl_key_file") == 0;
}

/*
 * Chooses the file for one of the TLS settings of a server that joins, and returns whether this host will have
 * one.  The host's own file is preferred, then a local file at the primary's path, then a copy of the
 * primary's file, if that is a public one.  Debian's self-signed default comes last.
 */
static bool
choose_tls_file(Joiner *joiner, const char *name, bool uses_tls)
{
	const CtlLocal *local = joiner->local;
	const char *given = ctl_setup_given(joiner->setup, name);
	const char *own = ctl_tls_path(name, given ? given : ctl_editor_get(ctl_local_editor(local), name, NULL),
								   local->data_directory);
	const char *path = ctl_tls_path(name, ctl_primary_get(joiner->primary, "setting", name), local->data_directory);
	const char *below = path ? ctl_path_below(local->data_directory, path) : NULL;
	const char *bytes;
	size_t		length;

	ctl_new_data_keep_tls_file(local, own);
	ctl_new_data_keep_tls_file(local, path);
	if (path && !given &&
		(!own || !ctl_plan_exists(own) ||
		 (strstr(own, "snakeoil") && ctl_primary_get(joiner->primary, "setting", name))))
	{
		if (below ? ctl_plan_exists(path) : ctl_file_is_readable(path))
			return true;
		if (below && uses_tls && !is_identity(name) &&
			(bytes = ctl_primary_read(joiner->primary, below, &length)) != NULL)
		{
			ctl_plan_write_bytes(path, bytes, length, 0);
			return true;
		}
		if (uses_tls && ctl_primary_get(joiner->primary, "setting", name))
			decline_with_warning(joiner, name);
	}
	simple_string_list_append(&joiner->declined, name);
	return given || (own && ctl_plan_exists(own));
}

/*
 * Chooses all files for TLS.  If this host will have no certificate, the primary's "ssl = on" is not copied, and
 * the node makes one itself.  Neither is "ssl_sni = on", unless this host has certificates in a pg_hosts.conf.
 */
static void
choose_tls_files(Joiner *joiner)
{
	/* Without this setting, the primary has a certificate of its own making. */
	bool		uses_tls = ctl_primary_get(joiner->primary, "setting", "ssl") &&
	strcmp(ctl_primary_show(joiner->primary, "ssl"), "on") == 0;
	bool		has_certificate = true;

	for (const char *const *name = ctl_tls_settings; *name; name++)
	{
		if (!ctl_word_list_contains(*name, directories) && !choose_tls_file(joiner, *name, uses_tls) &&
			is_identity(*name))
			has_certificate = false;
	}
	if (uses_tls && !has_certificate)
	{
		simple_string_list_append(&joiner->declined, "ssl");
		pg_log_warning("unlike the primary, this host has no certificate, so clients cannot verify it");
		pg_log_warning_hint("%s", ctl_hint(HINT_NAME_OWN_CERTIFICATE));
	}
	if (ctl_primary_get(joiner->primary, "setting", "ssl_sni") &&
		strcmp(ctl_primary_show(joiner->primary, "ssl_sni"), "on") == 0 &&
		!ctl_trial_hosts_certificates(joiner->local).head)
		decline_with_warning(joiner, "ssl_sni");
}

/*
 * Returns the path for an include directive in the copy of a primary's file, or NULL to comment the directive
 * out.  A path outside the configuration directory belongs to the host, and is kept only if this host has it.
 * A missing file or directory inside is created empty, since the primary does not send files that have no
 * settings.
 */
static const char *
copy_directive(const Joiner *joiner, const char *name, const char *value)
{
	const char *moved = is_absolute_path(value) ? settings_counterpart(joiner->local, joiner->primary, value) : NULL;
	const char *path = moved ? moved : ctl_path(ctl_path_parent(joiner->path), value);

	if (!ctl_path_below(joiner->local->config_directory, path))
		return ctl_file_is_readable(path) ? value : NULL;
	if (pg_strcasecmp(name, "include_dir") == 0)
		ctl_plan_directory(path);
	else if (pg_strcasecmp(name, "include") == 0 && !ctl_plan_exists(path))
		ctl_plan_write(path, "");
	return moved ? moved : value;
}

/*
 * A callback for each line in the copy of a primary's configuration file.  Returns the value to write, or NULL
 * to comment out a setting that is specific to the primary, is meant only for a repair, or does not suit this
 * host.
 */
static const char *
copy_line(const char *name, const char *value, void *context)
{
	Joiner	   *joiner = context;

	if (ctl_editor_is_directive(name))
		return copy_directive(joiner, name, value);
	return ctl_word_list_contains(name, per_node) || is_transient(name) ||
		simple_string_list_member(&joiner->declined, name) ? NULL : value;
}

/*
 * Returns whether one of the primary's files of settings is to be copied to "path", which may be NULL.  It is
 * not if the file exists here, or is pg_leader.conf.  Patroni's postgresql.base.conf is the primary's old
 * postgresql.conf, so a host with a postgresql.conf of its own does not get that either.
 */
static bool
is_wanted(const CtlLocal *local, const char *path)
{
	const char *name = path ? strrchr(path, '/') + 1 : NULL;

	return name && !ctl_plan_exists(path) && strcmp(name, OWN_CONFIG_FILE) != 0 &&
		(strcmp(name, "postgresql.base.conf") != 0 ||
		 !ctl_plan_exists(ctl_path(local->config_directory, "postgresql.conf")));
}

/*
 * Plans to copy the primary's files of settings that this host lacks, and returns an editor in which they are
 * all included.  Debian's tools have to read all of the configuration as any user.  So in a Debian cluster,
 * the copy of a file that not all users can read on the primary is created empty, and the caller places its
 * settings one by one.
 */
static CtlEditor *
copy_settings_files(Joiner *joiner)
{
	const CtlLocal *local = joiner->local;
	const CtlPrimary *primary = joiner->primary;
	mode_t		usual = ctl_plan_mode(ctl_path(local->config_directory, "postgresql.conf"));
	SimpleStringList sources = {0};
	SimpleStringList new_directories = {0};
	CtlEditor  *editor;

	for (int row = 0; row < PQntuples(primary->configuration); row++)
	{
		const char *source = PQgetvalue(primary->configuration, row, 1);
		const char *path = is_of_kind(primary, row, "settings") ? settings_counterpart(local, primary, source) : NULL;

		if (!is_wanted(local, path))
			continue;
		simple_string_list_append(&sources, source);
		if (!ctl_plan_exists(ctl_path_parent(path)))
			simple_string_list_append(&new_directories, ctl_path_parent(path));
	}
	for (const SimpleStringListCell *cell = sources.head; cell; cell = cell->next)
	{
		const char *path = joiner->path = settings_counterpart(local, primary, cell->val);
		bool		is_in_data = ctl_path_below(local->data_directory, path) != NULL;
		bool		is_private = !is_in_data && local->cluster &&
		(usual & ~mode_on_primary(primary, cell->val) & S_IROTH) != 0;
		const char *text = is_private ?
		"" : ctl_editor_rewrite(decode(ctl_primary_get(primary, "settings", cell->val)), copy_line, joiner);

		ctl_say_detail("copy the primary's \"%s\" to \"%s\"", cell->val, path);
		ctl_plan_write_bytes(path, text, strlen(text), is_private ? usual : mode_of_copy(joiner, cell->val, path));
	}

	editor = ctl_local_editor(local);
	for (const SimpleStringListCell *cell = sources.head; cell; cell = cell->next)
	{
		const char *path = settings_counterpart(local, primary, cell->val);
		SimpleStringList included = ctl_editor_paths(editor);
		const char *directory = ctl_path_below(local->config_directory, ctl_path_parent(path));

		if (simple_string_list_member(&included, path))
			continue;
		if (directory && simple_string_list_member(&new_directories, ctl_path_parent(path)))
			ctl_editor_include(editor, "include_dir", directory);
		else
			ctl_editor_include(editor, "include", ctl_path_below(local->config_directory, path));
	}
	return editor;
}

/* ----------
 * Authentication
 * ----------
 */

/*
 * Warns of the rules that this host's pg_hba.conf loses or has reordered when the primary's file, which has
 * rules that are shared by the whole cluster, replaces it.  The same warnings are given when rules are first
 * shared in a running cluster.
 */
static void
warn_of_lost_rules(const char *path, const char *former, const char *text)
{
	HbaNode		node = {.present = former,.last = "",.role = NODE_ROLE};
	bool		has_warned = false;

	for (const HbaChange *change = hba_sharing_compare(&node, text, ""); change; change = change->next)
	{
		if (change->kind == HBA_GAINED)
			continue;
		pg_log_warning("with the shared rules, \"%s\" %s", path, hba_sharing_describe(change));
		has_warned = true;
	}
	if (has_warned)
		pg_log_warning_hint("%s", ctl_hint_with(HINT_FORMER_FILE_KEPT, path));
}

/*
 * Plans to write one of the primary's files for authentication to "path".  A local file is first saved as
 * ".orig".
 */
static void
copy_rules(const Joiner *joiner, const char *source, const char *path, const char *text)
{
	const char *original = psprintf("%s.orig", path);
	const char *former = ctl_plan_read(path, NULL);

	if (former && strcmp(former, text) == 0)
		return;
	ctl_say_detail("copy the primary's \"%s\" to \"%s\"", source, path);
	if (former && !ctl_plan_exists(original) && hba_sharing_has_sentinel(text))
		warn_of_lost_rules(path, former, text);
	if (former && !ctl_plan_exists(original))
		ctl_plan_write(original, former);
	ctl_plan_write_bytes(path, text, strlen(text), mode_of_copy(joiner, source, path));
}

/* Plans to copy the primary's pg_hba.conf or pg_ident.conf, with the files that it includes. */
static void
copy_authentication(const Joiner *joiner, const char *setting, const char *name)
{
	const CtlPrimary *primary = joiner->primary;
	const char *own = ctl_local_config_file(joiner->local, setting, name);

	if (!ctl_primary_get(primary, "path", setting) && ctl_primary_get(primary, "file", name))
		copy_rules(joiner, name, own, decode(ctl_primary_get(primary, "file", name)));

	/*
	 * Go backward, so that the included files are written first, and no
	 * interruption leaves the main file without them.
	 */
	for (int row = PQntuples(primary->configuration) - 1; row >= 0; row--)
	{
		const char *source = PQgetvalue(primary->configuration, row, 1);
		const char *path = is_of_kind(primary, row, setting) ? counterpart(primary, setting, own, source) : NULL;

		if (path && PQgetisnull(primary->configuration, row, 2))
			ctl_plan_directory(path);
		else if (path)
			copy_rules(joiner, source, path, decode(PQgetvalue(primary->configuration, row, 2)));
	}
}

CtlEditor *
ctl_inherit_configuration(const CtlSetup *setup, const CtlPrimary *primary)
{
	Joiner		joiner = {.setup = setup,.local = setup->local,.primary = primary};
	CtlEditor  *editor;

	if (!ctl_primary_get(primary, "path", "config_file"))
	{
		pg_log_warning("the primary does not tell where it has its files, so only its settings and rules are copied");
		pg_log_warning_hint("%s", ctl_hint(HINT_UPDATE_AND_SET_UP));
	}
	check_directories(&joiner);
	choose_tls_files(&joiner);
	editor = copy_settings_files(&joiner);
	copy_authentication(&joiner, "hba_file", "pg_hba.conf");
	copy_authentication(&joiner, "ident_file", "pg_ident.conf");
	for (int row = 0; row < PQntuples(primary->configuration); row++)
	{
		const char *name = differing_name(setup, primary, row, editor);

		if (name && !ctl_word_list_contains(name, of_cluster) && !simple_string_list_member(&joiner.declined, name))
			set_like_primary(setup, primary, editor, name);
	}
	return editor;
}
