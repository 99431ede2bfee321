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

#include "access/xlog.h"
#include "catalog/pg_control.h"
#include "common/hmac.h"
#include "common/string.h"
#include "failover/compare/setting_list.h"
#include "guc_values.h"
#include "internals/setting_info.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "pgtime.h"
#include "utils/builtins.h"
#include "utils/varlena.h"

/* ----------
 * The kind of a setting
 * ----------
 */

/* Exact names.  docs/reference/findings.md has the same list. */
static const char *const host_settings[] = {
	/* Addresses and names */
	"bonjour", "bonjour_name", "cluster_name", "cron.host", "listen_addresses", "port", "unix_socket_directories",
	"unix_socket_group", "unix_socket_permissions",

	/* Paths */
	"config_file", "data_directory", "dynamic_library_path", "extension_control_path", "extension_destdir",
	"external_pid_file", "hba_file", "ident_file", "krb_server_keyfile", "promote_trigger_file", "ssl_ca_file",
	"ssl_cert_file", "ssl_crl_dir", "ssl_crl_file", "ssl_dh_params_file", "ssl_key_file",

	/* The place and the labels of the server log */
	"event_source", "log_directory", "log_filename", "log_line_prefix", "syslog_ident",

	/* What the server reports about itself */
	"data_directory_mode", "huge_pages_status", "in_hot_standby", "num_os_semaphores", "shared_memory_size",
	"shared_memory_size_in_huge_pages",

	/* The node's place in the cluster */
	"primary_conninfo", "synchronous_standby_names", "pg_leader.allow_discard", "pg_leader.enable_log",
	"pg_leader.initial_state", "pg_leader.listen_addresses", "pg_leader.log_file", "pg_leader.node_id",
	"pg_leader.port", "pg_leader.priority", "pg_leader.secret_file", "pg_leader.state_directory", "pg_leader.tags",
	NULL
};

/* In the following lists, a final asterisk stands for any text. */
static const char *const cluster_settings[] = {
	"archive_command", "archive_library", "archive_mode", "data_checksums", "max_connections",
	"max_locks_per_transaction", "max_logical_replication_workers", "max_prepared_transactions",
	"max_replication_slots", "max_slot_wal_keep_size", "max_wal_senders", "max_worker_processes",
	"output_plugin_libraries", "restore_command", "shared_preload_libraries", "track_commit_timestamp", "wal_level",
	"wal_log_hints", "pg_leader.*", NULL
};

/* Applications get the settings of these categories of pg_settings, and all custom ones. */
static const char *const application_categories[] = {
	"Client Connection Defaults*", "Connections and Authentication*", "Version and Platform Compatibility*", NULL
};

/* They also notice these, as errors, other results, or other guarantees. */
static const char *const application_settings[] = {
	"allow_system_table_mods", "exit_on_error", "ignore_checksum_failure", "ignore_system_indexes",
	"max_notify_queue_pages", "max_pred_locks_per_transaction", "old_snapshot_threshold", "post_auth_delay",
	"pre_auth_delay", "synchronous_commit", "temp_file_limit", "zero_damaged_pages", NULL
};

/* These are exceptions to all of the above. */
static const char *const tuning_settings[] = {
	"allow_alter_system", "authentication_timeout", "client_connection_check_interval", "default_toast_compression",
	"gin_pending_list_limit", "jit_provider", "md5_password_warnings", "ssl_passphrase_command*",
	"ssl_prefer_server_ciphers", "synchronize_seqscans", "tcp_*", "vacuum_*", "auto_explain.*", "pg_prewarm.*",
	"pg_stat_statements.*", "timescaledb.last_tuned*", "pg_leader.on_leader_change", NULL
};

/* Commands, and the strings of other extensions and of applications, may hold passwords. */
static const char *const secret_settings[] = {
	"archive_cleanup_command", "archive_command", "recovery_end_command", "restore_command", "ssl_passphrase_command",
	NULL
};
static const char *const public_custom_settings[] = {
	"pg_leader.cluster", "pg_leader.cluster_name", "pg_leader.host_settings", "pg_leader.http_address", NULL
};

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

static bool
is_custom(const SettingInfo *setting)
{
	return strchr(setting->name, GUC_QUALIFIER_SEPARATOR) != NULL;
}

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

/* 1900 and 2100, in seconds since 1970. */
#define ZONES_FROM		INT64CONST(-2208988800)
#define ZONES_UNTIL		INT64CONST(4102444800)

/* A zone has several names, such as "UTC" and "Etc/UTC", so it is described by its offsets. */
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

/* The C library takes "UTF-8" and "utf8" for the same character set. */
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

/* Spaces and quotes do not count, nor does the path of a library. */
static const char *
spell_list(const char *name, const char *value)
{
	bool		has_libraries = pg_str_endswith(name, "_libraries");
	List	   *items;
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

/* Is the built-in default in force?  A string may be spelled otherwise than the default. */
static bool
has_default(const SettingInfo *setting)
{
	if (!setting->is_string)
		return setting->has_boot_value;
	return strcmp(spell_string(setting, GetConfigOption(setting->name, false, false)),
				  spell_string(setting, setting->boot_string)) == 0;
}

/* As SHOW has it, except where that needs a role or shows the session's socket. */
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

	/* Each node has its own, but a load balancer misses a node that has none. */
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

/* A placeholder outlasts the line that has made it.  PostgreSQL's hidden settings belong to sessions. */
static bool
is_listed(const SettingInfo *setting)
{
	if (setting->is_placeholder)
		return setting->source != PGC_S_DEFAULT;
	return is_custom(setting) || (setting->flags & GUC_NO_SHOW_ALL) == 0;
}

static ListedSetting *
describe(const SettingInfo *setting)
{
	ListedSetting *listed = palloc0(sizeof(ListedSetting));
	const char *value;

	/* A placeholder has the spelling of its first line. */
	strlcpy(listed->name, setting->name, sizeof(listed->name));
	for (char *place = listed->name; is_custom(setting) && *place != '\0'; place++)
		*place = (char) pg_ascii_tolower((unsigned char) *place);
	listed->kind = kind_of(setting);
	if (listed->kind == SETTING_OF_HOST)
		return listed;

	value = read_value(setting);
	listed->is_default = !setting->is_placeholder && has_default(setting);
	listed->is_public = !setting->is_string ||
		(is_custom(setting) ? is_among(setting->name, public_custom_settings) :
		 !is_among(setting->name, secret_settings));
	if (listed->is_public)
		strlcpy(listed->shown, value, sizeof(listed->shown));

	/*
	 * With the name in the digest, no other setting can serve to test a
	 * guess.  A node that has not loaded an extension has strings in place of
	 * its numbers, so these need a digest too.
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
 * The parts of a digest, which nodes of different versions exchange.  While a rolling restart adds
 * a library, its settings are placeholders on some nodes, so they count only if the libraries agree.
 */
#define DIGEST_BUILT_IN		UINT64CONST(0x0000000000ffffff)
#define DIGEST_CUSTOM		UINT64CONST(0x0000ffffff000000)
#define DIGEST_LIBRARIES	UINT64CONST(0x7fff000000000000)
#define DIGEST_IS_KNOWN		UINT64CONST(0x8000000000000000)

static uint64
part_of_digest(const char *text, uint64 mask)
{
	return strtou64(pnstrdup(setting_list_keyed_digest(text), 2 * sizeof(uint64)), NULL, 16) & mask;
}

/*
 * A rolling restart has to switch over to a node with the new values, so settings that need a
 * restart are left out.  So are defaults, as a minor version of PostgreSQL may add a setting.
 */
uint64
setting_list_digest(void)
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
		if (!listed->is_default)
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
