/*-------------------------------------------------------------------------
 *
 * setting_list.c
 *		The settings of this process, in a form that can be compared between nodes.
 *
 * Every setting is compared unless it is named in host_settings, or in pg_leader.host_settings.  The
 * other lists only decide how grave a difference is.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>

#include "access/xlog.h"
#include "catalog/pg_control.h"
#include "common/hmac.h"
#include "common/server_files.h"
#include "common/string.h"
#include "failover/compare/setting_list.h"
#include "failover/guard/config_lines.h"
#include "guc_values.h"
#include "internals/setting_info.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "pgtime.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

/* ----------
 * The kind of a setting
 * ----------
 */

/*
 * The settings that may differ between hosts, by their exact names. docs/reference/findings.md has the same
 * list.
 */
static const char *const host_settings[] = {
	/* Addresses and names */
	"bonjour", "bonjour_name", "cluster_name", "cron.host", "listen_addresses", "port", "unix_socket_directories",
	"unix_socket_group", "unix_socket_permissions",

	/* Paths */
	"config_file", "data_directory", "dynamic_library_path", "extension_control_path", "extension_destdir",
	"external_pid_file", "hba_file", "hosts_file", "ident_file", "krb_server_keyfile", "promote_trigger_file",
	"ssl_ca_file", "ssl_cert_file", "ssl_crl_dir", "ssl_crl_file", "ssl_dh_params_file", "ssl_key_file",

	/* The place and the labels of the server log */
	"event_source", "log_directory", "log_filename", "log_line_prefix", "syslog_ident",

	/* What the server reports about itself */
	"data_directory_mode", "effective_wal_level", "huge_pages_status", "in_hot_standby", "num_os_semaphores",
	"shared_memory_size", "shared_memory_size_in_huge_pages", "timing_clock_source",

	/* The node's place in the cluster */
	"primary_conninfo", "synchronous_standby_names", "pg_leader.allow_discard", "pg_leader.enable_log",
	"pg_leader.initial_state", "pg_leader.listen_addresses", "pg_leader.log_file", "pg_leader.node_id",
	"pg_leader.port", "pg_leader.priority", "pg_leader.secret_file", "pg_leader.state_directory", "pg_leader.tags",
	NULL
};

/*
 * The settings on which replication, the archive or elections depend.  In this and the following lists, a
 * final asterisk stands for any text.
 */
static const char *const cluster_settings[] = {
	"archive_command", "archive_library", "archive_mode", "data_checksums", "max_connections",
	"max_locks_per_transaction", "max_logical_replication_workers", "max_prepared_transactions",
	"max_replication_slots", "max_slot_wal_keep_size", "max_wal_senders", "max_worker_processes",
	"output_plugin_libraries", "restore_command", "shared_preload_libraries", "track_commit_timestamp", "wal_level",
	"wal_log_hints", "pg_leader.*", NULL
};

/*
 * The categories of pg_settings whose settings affect applications.  All custom settings are assumed to do so
 * too.
 */
static const char *const application_categories[] = {
	"Client Connection Defaults*", "Connections and Authentication*", "Version and Platform Compatibility*", NULL
};

/* Further settings that applications notice, through errors, different results, or different guarantees. */
static const char *const application_settings[] = {
	"allow_system_table_mods", "exit_on_error", "ignore_checksum_failure", "ignore_system_indexes",
	"max_notify_queue_pages", "max_pred_locks_per_transaction", "old_snapshot_threshold", "post_auth_delay",
	"pre_auth_delay", "synchronous_commit", "temp_file_limit", "zero_damaged_pages", NULL
};

/* Settings that affect only speed or logs, although their category or prefix would give them a graver kind. */
static const char *const tuning_settings[] = {
	"allow_alter_system", "authentication_timeout", "client_connection_check_interval", "default_toast_compression",
	"gin_pending_list_limit", "jit_provider", "md5_password_warnings", "ssl_passphrase_command*",
	"ssl_prefer_server_ciphers", "synchronize_seqscans", "tcp_*", "vacuum_*", "auto_explain.*", "pg_prewarm.*",
	"pg_stat_statements.*", "timescaledb.last_tuned*", "pg_leader.on_leader_change", NULL
};

/*
 * The built-in settings whose values are not shown, because a command may contain a password.  The same is
 * assumed of all custom string settings, except those in public_custom_settings.
 */
static const char *const secret_settings[] = {
	"archive_cleanup_command", "archive_command", "recovery_end_command", "restore_command", "ssl_passphrase_command",
	NULL
};
static const char *const public_custom_settings[] = {
	"pg_leader.cluster", "pg_leader.cluster_name", "pg_leader.host_settings", "pg_leader.http_address", NULL
};

/* Returns whether a name matches one of a NULL-terminated list of patterns, ignoring case. */
static bool
is_among(const char *name, const char *const *patterns)
{
	for (; *patterns != NULL; patterns++)
	{
		if (pg_str_endswith(*patterns, "*") ? pg_strncasecmp(name, *patterns, strlen(*patterns) - 1) == 0 :
			pg_strcasecmp(name, *patterns) == 0)
			return true;
	}
	return false;
}

/* Returns whether a setting belongs to an extension or an application, as the dot in its name shows. */
static bool
is_custom(const SettingInfo *setting)
{
	return strchr(setting->name, GUC_QUALIFIER_SEPARATOR) != NULL;
}

/* Returns whether the user has listed the setting in pg_leader.host_settings, to allow it to differ. */
static bool
is_exempted(const char *name)
{
	List	   *names;
	ListCell   *cell;

	(void) SplitIdentifierString(pstrdup(guc_host_settings), ',', &names);
	foreach(cell, names)
	{
		if (pg_strcasecmp(lfirst(cell), name) == 0)
			return true;
	}
	return false;
}

/* Returns what it means if two nodes differ in this setting. */
static SettingKind
kind_of(const SettingInfo *setting)
{
	if (is_among(setting->name, host_settings) || is_exempted(setting->name))
		return SETTING_OF_HOST;
	if (is_among(setting->name, tuning_settings))
		return SETTING_OF_TUNING;
	if (is_among(setting->name, cluster_settings))
		return SETTING_OF_CLUSTER;
	if (is_custom(setting) || is_among(setting->name, application_settings) ||
		is_among(setting->category, application_categories))
		return SETTING_OF_APPLICATIONS;
	return SETTING_OF_TUNING;
}

/* ----------
 * One spelling for each value
 * ----------
 */

/* The years 1900 and 2100, in seconds since 1970.  Time zones are compared over this period. */
#define ZONES_FROM		INT64CONST(-2208988800)
#define ZONES_UNTIL		INT64CONST(4102444800)

/*
 * Returns a canonical spelling of a time zone, which lists its offsets from UTC and the times at which they
 * change.  The name will not do, because one zone can have several, such as "UTC" and "Etc/UTC".
 */
static const char *
spell_zone(const char *name)
{
	pg_tz	   *zone = pg_tzset(name);
	pg_time_t	time = ZONES_FROM;
	pg_time_t	boundary;
	long		before;
	long		after;
	int			is_summer;
	StringInfoData text;

	if (zone == NULL)
		return name;
	initStringInfo(&text);
	while (pg_next_dst_boundary(&time, &before, &is_summer, &boundary, &after, &is_summer, zone) == 1 &&
		   boundary > time && boundary < ZONES_UNTIL)
	{
		if (before != after)
			appendStringInfo(&text, "%ld " INT64_FORMAT " ", before, (int64) boundary);
		time = boundary;
	}
	appendStringInfo(&text, "%ld", before);
	return text.data;
}

/*
 * Returns a canonical spelling of a locale's name.  The character set is written in lower case and without
 * hyphens, because the C library takes "UTF-8" and "utf8" for the same.  "POSIX" becomes "C".
 */
static const char *
spell_locale(const char *name)
{
	char	   *text = pstrdup(name);
	char	   *end = strchr(text, '.');

	if (end == NULL)
		return strcmp(name, "POSIX") == 0 ? "C" : name;
	for (const char *place = strchr(name, '.'); *place != '\0'; place++)
	{
		if (*place != '-')
			*end++ = (char) pg_ascii_tolower((unsigned char) *place);
	}
	*end = '\0';
	return text;
}

static const char *
without_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
}

/*
 * Returns a canonical spelling of a setting whose value is a list.  Spaces and quotes are dropped, and so are
 * the directory and the suffix of a library.
 */
static const char *
spell_list(const char *name, const char *value)
{
	bool		has_libraries = pg_str_endswith(name, "_libraries");
	List	   *items = NIL;
	ListCell   *cell;
	StringInfoData text;

	if (!(has_libraries ? SplitDirectoriesString : SplitIdentifierString) (pstrdup(value), ',', &items))
		return value;
	initStringInfo(&text);
	foreach(cell, items)
	{
		char	   *item = lfirst(cell);

		if (has_libraries && last_dir_separator(item) != NULL)
			item = last_dir_separator(item) + 1;
		if (has_libraries && pg_str_endswith(item, DLSUFFIX))
			item[strlen(item) - strlen(DLSUFFIX)] = '\0';
		appendStringInfo(&text, "%s\n", item);
	}
	return text.data;
}

/* Returns a canonical spelling of a string setting's value, so that values with the same meaning compare equal. */
static const char *
spell_string(const SettingInfo *setting, const char *value)
{
	const char *name = setting->name;

	if (value == NULL)
		value = "";
	if (strcmp(name, "TimeZone") == 0 || strcmp(name, "log_timezone") == 0)
		return spell_zone(value);
	if (!is_custom(setting) && strncmp(name, "lc_", strlen("lc_")) == 0)
		return spell_locale(value);
	if (strcmp(name, "default_text_search_config") == 0)
		return without_prefix(value, "pg_catalog.");
	if (!is_custom(setting) && (setting->flags & GUC_LIST_INPUT) != 0)
		return spell_list(name, value);
	return value;
}

/*
 * Returns whether a setting has its built-in default value.  Strings are compared in their canonical
 * spelling, since the same value may be written differently.
 */
static bool
has_default(const SettingInfo *setting)
{
	if (!setting->is_string)
		return setting->has_boot_value;
	return strcmp(spell_string(setting, GetConfigOption(setting->name, false, false)),
				  spell_string(setting, setting->boot_string)) == 0;
}

/*
 * Returns whether the line from which a setting has its value merely spells out the default, such as -1 or "auto".  The
 * server keeps only what the extension has made of that, so this reads the file, unless that is newer than the value.
 */
static bool
is_set_to_default(const SettingInfo *setting)
{
	const ConfigVariable *line;
	struct stat file;
	int			number;

	if (setting->source_file == NULL || setting->is_restart_pending || stat(setting->source_file, &file) != 0 ||
		time_t_to_timestamptz(file.st_ctim.tv_sec) + file.st_ctim.tv_nsec / 1000 > PgReloadTime)
		return false;
	line = config_lines_find_last(setting->name, true);
	if (line == NULL || strcmp(line->filename, setting->source_file) != 0)
		return false;
	if (setting->is_integer)
		return parse_int(line->value, &number, setting->flags, NULL) && number == setting->boot_integer;
	return setting->boot_string != NULL && strcmp(line->value, setting->boot_string) == 0;
}

/* Returns whether the administrator has left the value of a setting to its extension, which may compute one. */
static bool
is_left_to_extension(const SettingInfo *setting)
{
	if (!is_custom(setting) || setting->is_placeholder || is_among(setting->name, cluster_settings) ||
		setting->source == PGC_S_ARGV)
		return false;
	return setting->source != PGC_S_FILE || is_set_to_default(setting);
}

/*
 * Returns a setting's value as SHOW displays it.  The raw value is used for strings, and where SHOW would not
 * work: for a setting that only a privileged role may see, and for the tcp_ settings, where it shows the
 * session's socket.
 */
static const char *
read_value(const SettingInfo *setting)
{
	const char *value;

	if (!setting->is_string && (setting->flags & GUC_SUPERUSER_ONLY) == 0 &&
		strncmp(setting->name, "tcp_", strlen("tcp_")) != 0)
		return GetConfigOptionByName(setting->name, NULL, false);
	value = GetConfigOption(setting->name, false, false);
	if (value == NULL)
		return "";

	/*
	 * Compare only whether an HTTP address is set.  Each node has its own,
	 * but a load balancer cannot check a node that has none.
	 */
	if (strcmp(setting->name, "pg_leader.http_address") == 0)
		return value[0] != '\0' ? "on" : "off";
	return pstrdup(value);
}

/* ----------
 * The list and its digest
 * ----------
 */

char *
setting_list_keyed_digest(const char *text)
{
	pg_hmac_ctx *hmac = pg_hmac_create(PG_SHA256);
	uint8		digest[PG_SHA256_DIGEST_LENGTH];
	char	   *hex = palloc0(KEYED_DIGEST_SIZE);

	if (hmac == NULL ||
		pg_hmac_init(hmac, (const uint8 *) GetMockAuthenticationNonce(), MOCK_AUTH_NONCE_LEN) < 0 ||
		pg_hmac_update(hmac, (const uint8 *) text, strlen(text)) < 0 ||
		pg_hmac_final(hmac, digest, sizeof(digest)) < 0)
		elog(ERROR, "could not compute a digest: %s", pg_hmac_error(hmac));
	pg_hmac_free(hmac);
	(void) hex_encode((const char *) digest, sizeof(digest), hex);
	return hex;
}

/*
 * Returns whether a setting is to be compared at all.  A placeholder, the setting of a library that is not
 * loaded, is left out if nothing sets it any more, as it outlasts the line that created it.  PostgreSQL's hidden
 * settings are left out because they belong to sessions, and two of pg_leaderctl as they only describe files.
 */
static bool
is_listed(const SettingInfo *setting)
{
	if (strcmp(setting->name, INHERITED_SETTING) == 0 || strcmp(setting->name, REPLACED_LIBRARIES_SETTING) == 0)
		return false;
	if (setting->is_placeholder)
		return setting->source != PGC_S_DEFAULT;
	return is_custom(setting) || (setting->flags & GUC_NO_SHOW_ALL) == 0;
}

/*
 * Returns a palloc'd description of a setting for comparison.  Of a setting that may differ between hosts, the
 * description has only the name and the kind.
 */
static ListedSetting *
describe(const SettingInfo *setting)
{
	ListedSetting *listed = palloc0(sizeof(ListedSetting));
	const char *value;

	/*
	 * Convert the name of a custom setting to lower case, because a
	 * placeholder keeps the spelling of the line that first set it.
	 */
	strlcpy(listed->name, setting->name, sizeof(listed->name));
	for (char *place = listed->name; is_custom(setting) && *place != '\0'; place++)
		*place = (char) pg_ascii_tolower((unsigned char) *place);
	listed->kind = kind_of(setting);
	if (listed->kind == SETTING_OF_HOST)
		return listed;

	value = read_value(setting);
	listed->is_default = !setting->is_placeholder && (has_default(setting) || is_left_to_extension(setting));
	listed->is_public = !setting->is_string ||
		(is_custom(setting) ? is_among(setting->name, public_custom_settings) :
		 !is_among(setting->name, secret_settings));
	if (listed->is_public)
		strlcpy(listed->shown, value, sizeof(listed->shown));

	/*
	 * Compare strings by a keyed digest, as they may be secret.  The name is
	 * part of the digest, so that no other setting can be used to test a
	 * guess.  Custom settings of other types need a digest too, because on a
	 * node that has not loaded their extension they are strings.
	 */
	if (setting->is_string)
		value = spell_string(setting, value);
	if (setting->is_string || (is_custom(setting) && listed->kind != SETTING_OF_CLUSTER))
		value = setting_list_keyed_digest(psprintf("%s=%s", listed->name, value));
	strlcpy(listed->comparand, value[0] != '\0' ? value : "empty", sizeof(listed->comparand));
	return listed;
}

List *
setting_list_read(void)
{
	int			count;
	const SettingInfo *settings = setting_info_list(&count);
	List	   *list = NIL;

	for (int i = 0; i < count; i++)
	{
		if (is_listed(&settings[i]))
			list = lappend(list, describe(&settings[i]));
	}
	return list;
}

/*
 * The bit fields of the digest of all settings, which nodes of different versions exchange.  While a rolling
 * restart adds a library, its settings are placeholders on some nodes.  So the custom settings have a field
 * of their own, which counts only if the field of the libraries is equal.
 */
#define DIGEST_BUILT_IN		UINT64CONST(0x0000000000ffffff)
#define DIGEST_CUSTOM		UINT64CONST(0x0000ffffff000000)
#define DIGEST_LIBRARIES	UINT64CONST(0x7fff000000000000)
#define DIGEST_IS_KNOWN		UINT64CONST(0x8000000000000000)

/* Returns the bits that "mask" selects from the first 64 bits of the text's keyed digest. */
static uint64
part_of_digest(const char *text, uint64 mask)
{
	return strtou64(pnstrdup(setting_list_keyed_digest(text), 2 * sizeof(uint64)), NULL, 16) & mask;
}

/*
 * Computes the digest of the settings that affect applications.  Settings that need a restart are left out,
 * because a rolling restart has to switch over to a node that already has the new values.  Settings at their
 * default are left out too, because a minor version of PostgreSQL may add a setting.
 */
uint64
setting_list_digest(bool with_computed)
{
	int			count;
	const SettingInfo *settings = setting_info_list(&count);
	uint64		digest = DIGEST_IS_KNOWN |
	part_of_digest(spell_list("shared_preload_libraries", shared_preload_libraries_string), DIGEST_LIBRARIES);

	for (int i = 0; i < count; i++)
	{
		const SettingInfo *setting = &settings[i];
		const ListedSetting *listed;

		if ((setting->context != PGC_SIGHUP && setting->context < PGC_SUSET) || !is_listed(setting) ||
			kind_of(setting) != SETTING_OF_APPLICATIONS)
			continue;
		listed = describe(setting);
		if (!listed->is_default || (with_computed && !has_default(setting)))
			digest ^= part_of_digest(psprintf("%s=%s", listed->name, listed->comparand),
									 is_custom(setting) ? DIGEST_CUSTOM : DIGEST_BUILT_IN);
	}
	return digest;
}

bool
setting_list_digests_differ(uint64 one, uint64 other)
{
	uint64		difference = one ^ other;

	if (one == 0 || other == 0)
		return false;
	return (difference & DIGEST_BUILT_IN) != 0 ||
		((difference & DIGEST_CUSTOM) != 0 && (difference & DIGEST_LIBRARIES) == 0);
}
