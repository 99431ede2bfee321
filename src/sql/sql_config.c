/*-------------------------------------------------------------------------
 *
 * sql_config.c
 *		The functions that store and show the shared configuration.
 *
 * failover/config/config_sync.c explains the design.  The configuration is kept in the options of
 * the user mapping for PUBLIC of the extension's foreign server.  That is PostgreSQL's place for
 * secret text that only an object's owner may change.  A table would not do: a publication FOR ALL
 * TABLES would send it to subscribers, and with pg_write_all_data one could set archive_command.
 *
 * Only a superuser can make a change, but may have
 * another role deliver it to the primary, with a signature by the cluster's secret.  So
 * pg_leaderctl works on any node's host, although the role of the nodes is no superuser.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "auth.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_type.h"
#include "clock.h"
#include "commands/dbcommands.h"
#include "config.h"
#include "executor/spi.h"
#include "failover/config/config_check.h"
#include "failover/config/config_rules.h"
#include "failover/config/config_sync.h"
#include "failover/settings/configuration.h"
#include "foreign/foreign.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "sql/sql_config.h"
#include "sql/sql_functions.h"
#include "sql/sql_row.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#define FOREIGN_SERVER		"pg_leader"

/* For the verdict of this node on the previous change, which the next one makes final. */
#define VERDICT_LIMIT_NS	(10 * CLOCK_NS_PER_S)
#define VERDICT_POLL_US		20000

/* The options of the mapping have the names of these fields.  Texts are in the database's encoding. */
typedef struct StoredConfig
{
	SharedConfig config;
	const char *former_settings;	/* NULL: this version cannot be undone */
	const char *former_hba;
	const char *refusal;		/* why this version undoes the one before; or
								 * NULL */
	TimestampTz changed_at;
	int64		transaction;
} StoredConfig;

PG_FUNCTION_INFO_V1(pg_leader_alter_config);
PG_FUNCTION_INFO_V1(pg_leader_fetch_config);
PG_FUNCTION_INFO_V1(pg_leader_get_config);
PG_FUNCTION_INFO_V1(pg_leader_sign_config);
PG_FUNCTION_INFO_V1(pg_leader_undo_config);

static bool has_changed = false;

/* ----------
 * Storage
 * ----------
 */

static const char *
option_of(List *options, const char *name, const char *otherwise)
{
	ListCell   *cell;

	foreach(cell, options)
	{
		const DefElem *option = lfirst(cell);

		if (strcmp(option->defname, name) == 0)
			return strVal(option->arg);
	}
	return otherwise;
}

/* The last commit's, whatever the isolation level is. */
static StoredConfig
load(void)
{
	Oid			server = get_foreign_server_oid(FOREIGN_SERVER, false);
	List	   *options = SearchSysCacheExists2(USERMAPPINGUSERSERVER, ObjectIdGetDatum(InvalidOid), ObjectIdGetDatum(server)) ?
	GetUserMapping(InvalidOid, server)->options : NIL;
	StoredConfig stored = {
		.config.version = pg_strtoint64(option_of(options, "version", "0")),
		.config.settings = option_of(options, "settings", ""),
		.config.hba = option_of(options, "hba", NULL),
		.former_settings = option_of(options, "former_settings", NULL),
		.former_hba = option_of(options, "former_hba", NULL),
		.refusal = option_of(options, "refusal", NULL),
		.changed_at = pg_strtoint64(option_of(options, "changed_at", "0")),
		.transaction = pg_strtoint64(option_of(options, "transaction", "0"))
	};

	return stored;
}

static StoredConfig
load_for_update(void)
{
	LockDatabaseObject(ForeignServerRelationId, get_foreign_server_oid(FOREIGN_SERVER, false), 0, ExclusiveLock);
	return load();
}

static void
announce_change(XactEvent event, void *argument)
{
	if (has_changed && event == XACT_EVENT_PRE_PREPARE)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot PREPARE a transaction that has changed the shared configuration")));
	if (has_changed && event == XACT_EVENT_COMMIT)
		(void) kill(PostmasterPid, SIGHUP);
	if (event == XACT_EVENT_COMMIT || event == XACT_EVENT_ABORT)
		has_changed = false;
}

static const char *
format_option(const char *name, const char *value)
{
	return value != NULL ? psprintf(", %s %s", name, quote_literal_cstr(value)) : "";
}

static int64
own_transaction(void)
{
	return (int64) U64FromFullTransactionId(GetTopFullTransactionId());
}

/* The caller is connected to SPI. */
static void
store(const StoredConfig *stored)
{
	static bool has_callback = false;

	(void) SPI_execute(psprintf(SHARED_CONFIG_DROP "; CREATE USER MAPPING FOR PUBLIC SERVER " FOREIGN_SERVER " OPTIONS"
								" (version '" INT64_FORMAT "', changed_at '" INT64_FORMAT "', transaction '" INT64_FORMAT "'%s%s%s%s%s)",
								stored->config.version, GetCurrentTimestamp(), own_transaction(),
								format_option("settings", stored->config.settings), format_option("hba", stored->config.hba),
								format_option("former_settings", stored->former_settings), format_option("former_hba", stored->former_hba),
								format_option("refusal", stored->refusal)), false, 0);
	if (!has_callback)
		RegisterXactCallback(announce_change, NULL);
	has_callback = has_changed = true;
}

/* After a failover, another host's clock judges. */
static bool
may_undo(const StoredConfig *stored)
{
	return stored->former_settings != NULL && llabs(GetCurrentTimestamp() - stored->changed_at) < CONFIG_UNDO_LIMIT_S * USECS_PER_SEC;
}

static const char *
to_utf8(const char *text)
{
	return text != NULL ? pg_server_to_any(text, (int) strlen(text), PG_UTF8) : NULL;
}

static ConfigFiles
files_of(const SharedConfig *config)
{
	SharedConfig converted = {config->version, to_utf8(config->settings), to_utf8(config->hba)};

	return config_files_compose(&converted);
}

static void
add_text(SqlRow *row, const char *text)
{
	if (text != NULL)
		sql_row_add_datum(row, CStringGetTextDatum(text));
	else
		sql_row_add_null(row);
}

Datum
pg_leader_fetch_config(PG_FUNCTION_ARGS)
{
	StoredConfig stored = load();
	SqlRow		row;

	sql_row_begin(fcinfo, &row);
	sql_row_add_count(&row, stored.config.version);
	add_text(&row, stored.config.settings);
	add_text(&row, stored.config.hba);
	sql_row_add_datum(&row, BoolGetDatum(may_undo(&stored)));
	add_text(&row, stored.refusal);
	if (stored.config.version != 0)
		sql_row_add_timestamp(&row, stored.changed_at);
	else
		sql_row_add_null(&row);
	sql_row_add_count(&row, shared_state != NULL ? lifecycle_read().config_version : 0);
	PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
}

/* ----------
 * Changes
 * ----------
 */

void
sql_config_check_failover(void)
{
	sql_functions_check_running();
	if (!config_failover || members_role(config_node_id) == RAFT_NODE_NONE)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this server is not a node with data in a cluster with failover")));
}

static void
check_place(bool needs_primary)
{
	const char *is_allowed = GetConfigOption("allow_alter_system", true, false);

	sql_config_check_failover();
	if (strcmp(get_database_name(MyDatabaseId), "postgres") != 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the shared configuration can only be changed in database \"postgres\"")));
	if (is_allowed != NULL && strcmp(is_allowed, "off") == 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("the shared configuration cannot be changed, as allow_alter_system is off")));
	if (needs_primary && RecoveryInProgress())
		ereport(ERROR,
				(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
				 errmsg("the shared configuration can only be changed on the primary"),
				 sql_functions_hint_at_leader()));
}

static void
deny(void)
{
	ereport(ERROR,
			(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			 errmsg("must be superuser to change the shared configuration")));
}

/* With the version in it, a signature is good for one commit. */
static const char *
signed_statement(const char *changes, int64 version)
{
	auth_reload(config_secret_file, DEBUG1);
	if (!auth_enabled())
		deny();
	return psprintf("change version " INT64_FORMAT " of the configuration by %s", version, to_utf8(changes));
}

Datum
pg_leader_sign_config(PG_FUNCTION_ARGS)
{
	char		proof[AUTH_PROOF_LENGTH + 1];

	sql_functions_check_running();
	if (!superuser())
		deny();
	if (!auth_prove(signed_statement(TextDatumGetCString(PG_GETARG_DATUM(0)), PG_GETARG_INT64(1)), proof))
		elog(ERROR, "could not sign the change");
	PG_RETURN_TEXT_P(cstring_to_text(psprintf(INT64_FORMAT ":%s", PG_GETARG_INT64(1), proof)));
}

/* Returns the version that the caller may change, or -1 for any. */
static int64
check_rights(const char *changes, const char *signature)
{
	char	   *proof;
	int64		version = strtoll(signature, &proof, 10);

	if (superuser())
		return -1;
	if (version < 0 || strlen(proof) != 1 + AUTH_PROOF_LENGTH ||
		!auth_is_proof(signed_statement(changes, version), proof + 1, AUTH_PROOF_LENGTH))
		deny();
	return version;
}

static void
await_verdict(void)
{
	uint64		end_ns = clock_now_ns() + VERDICT_LIMIT_NS;
	StoredConfig stored = load();

	while (!has_changed && may_undo(&stored) && lifecycle_read().config_version < stored.config.version && clock_now_ns() < end_ns)
	{
		CHECK_FOR_INTERRUPTS();
		pg_usleep(VERDICT_POLL_US);
	}
}

/* Neither a mistyped name nor a second run of the same command should look like a change. */
static void
warn_of_needless_reset(const char *name)
{
	if (strchr(name, '.') == NULL)
		(void) GetConfigOption(name, false, false);
	ereport(WARNING, (errmsg("\"%s\" is not in the shared configuration", name)));
}

/* Returns the names, for the log. */
static const char *
apply_changes(SharedConfig *config, Datum changes)
{
	Oid			type = JSONOID;
	const SPITupleTable *rows;
	const char *names = "";

	(void) SPI_execute_with_args("SELECT lower(key COLLATE \"C\"), value FROM json_each_text($1)", 1, &type, &changes, NULL, true, 0);
	rows = SPI_tuptable;
	for (uint64 i = 0; i < rows->numvals; i++)
	{
		const char *name = SPI_getvalue(rows->vals[i], rows->tupdesc, 1);
		const char *value = SPI_getvalue(rows->vals[i], rows->tupdesc, 2);
		bool		is_hba = strcmp(name, SHARED_HBA_NAME) == 0;

		if (value == NULL && (is_hba ? config->hba : config_files_get(config->settings, name)) == NULL)
			warn_of_needless_reset(name);
		else if (value == NULL)
			config_check_reset(name);
		if (is_hba)
			config->hba = value != NULL ? config_rules_check(value) : NULL;
		else
			config->settings = config_files_set(config->settings, name, value != NULL ? config_check_setting(name, value) : NULL);
		names = psprintf("%s%s%s", names, i > 0 ? ", " : "", name);
	}
	return names;
}

static int
hint_at_lines(const char *hba, const char *reason)
{
	const char *begin = strstr(hba, SHARED_HBA_BEGIN);
	int			lines = 1;

	if (begin == NULL || strstr(reason, HbaFileName) == NULL)
		return 0;
	for (; hba < begin; hba++)
		lines += *hba == '\n';
	return errhint("The shared rules would begin after line %d of that file.", lines);
}

static void
check_start(const ConfigFiles *files)
{
	const char *reason = config_check_files(files, false);

	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("node %d could not start with this configuration", config_node_id),
				 errdetail_internal("%s", reason),
				 hint_at_lines(files->hba, reason)));
}

void
sql_config_check_start(void)
{
	ConfigFiles files = config_files_read();

	check_start(&files);
}

static void
verify(const SharedConfig *config)
{
	ConfigFiles files = files_of(config);
	const char *obstacle = config_sync_find_obstacle();

	if (obstacle != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the role of primary_conninfo cannot fetch the shared configuration from node %d", config_node_id),
				 errdetail_internal("%s", obstacle),
				 errhint("If rights are missing, run \"pg_leaderctl init\" on the primary.  Otherwise repair the login in that node's own files.")));
	check_start(&files);
}

/* The nodes keep their files if the extension is dropped or taken back to 0.3.  The next change builds on these. */
static void
adopt_files(SharedConfig *config)
{
	ConfigFiles files = config_files_read();
	const char *settings = config_files_set(files.settings, "", NULL);	/* without the heading */
	const char *begin = strstr(files.hba, SHARED_HBA_BEGIN);
	const char *end = begin != NULL ? strstr(begin, SHARED_HBA_END) : NULL;

	config->settings = pg_any_to_server(settings, (int) strlen(settings), PG_UTF8);
	if (end == NULL)
		return;
	begin += strlen(SHARED_HBA_BEGIN);
	config->hba = pg_any_to_server(pnstrdup(begin, end - begin), (int) (end - begin), PG_UTF8);
}

/* Even a change to the same values makes a version, so that a node that has refused them tries again. */
Datum
pg_leader_alter_config(PG_FUNCTION_ARGS)
{
	bool		check_only = PG_GETARG_BOOL(1);
	int64		signed_version;
	StoredConfig stored;
	const char *names;
	Oid			caller;
	int			context;

	check_place(!check_only);
	signed_version = check_rights(TextDatumGetCString(PG_GETARG_DATUM(0)), TextDatumGetCString(PG_GETARG_DATUM(2)));
	if (!check_only)
		await_verdict();
	stored = check_only ? load() : load_for_update();
	if (signed_version >= 0 && (check_only ? signed_version < stored.config.version : signed_version != stored.config.version))
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("the shared configuration has been changed meanwhile"),
				 errhint("Try again.")));

	if (stored.config.version == 0)
		adopt_files(&stored.config);

	/* All changes of a transaction are undone together. */
	if (check_only || stored.transaction != own_transaction())
	{
		stored.config.version++;
		stored.former_settings = stored.config.settings;
		stored.former_hba = stored.config.hba;
		stored.refusal = NULL;
	}

	/* SECURITY DEFINER would hide who calls.  An error restores the user. */
	GetUserIdAndSecContext(&caller, &context);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, context | SECURITY_LOCAL_USERID_CHANGE);
	SPI_connect();
	names = apply_changes(&stored.config, PG_GETARG_DATUM(0));
	verify(&stored.config);
	if (!check_only)
	{
		store(&stored);
		ereport(LOG,
				(errmsg("version %lld of the shared configuration changes %s", (long long) stored.config.version, names),
				 errhidestmt(true), errhidecontext(true)));
	}
	SPI_finish();
	SetUserIdAndSecContext(caller, context);
	PG_RETURN_INT64(stored.config.version);
}

Datum
pg_leader_undo_config(PG_FUNCTION_ARGS)
{
	StoredConfig stored;
	StoredConfig next = {.refusal = TextDatumGetCString(PG_GETARG_DATUM(1))};

	check_place(true);
	stored = load_for_update();
	if (stored.config.version != PG_GETARG_INT64(0) || !may_undo(&stored))
		PG_RETURN_BOOL(false);
	next.config.version = stored.config.version + 1;
	next.config.settings = stored.former_settings;
	next.config.hba = stored.former_hba;
	SPI_connect();
	store(&next);
	SPI_finish();
	ereport(LOG,
			(errmsg("undoing version %lld of the shared configuration, as %s", (long long) stored.config.version, next.refusal),
			 errhidestmt(true)));
	PG_RETURN_BOOL(true);
}

/* ----------
 * pg_leader_config
 * ----------
 */

static void
add_row(SqlRow *row, const char *name, const char *value, const char *state, const char *detail)
{
	add_text(row, name);
	add_text(row, value != NULL ? pg_any_to_server(value, (int) strlen(value), PG_UTF8) : NULL);
	add_text(row, state);
	sql_row_add_foreign_text(row, detail);
	sql_row_put(row);
}

static void
add_missing(SqlRow *row, const char *name, const char *value)
{
	StoredNote	note = failover_note_read(NOTE_SHARED_CONFIG);
	bool		has_detail = strlen(note.sentence) > note.text_length + strlen(NOTE_SEPARATOR);

	add_row(row, name, value, has_detail && note.code == FINDING_CONFIG_REFUSED ? CONFIG_REFUSED : CONFIG_WAITING,
			has_detail ? note.sentence + note.text_length + strlen(NOTE_SEPARATOR) : "");
}

static void
add_settings(SqlRow *row, const char *wanted, const char *present)
{
	ListCell   *cell;

	foreach(cell, config_files_parse(wanted))
	{
		const SharedSetting *setting = lfirst(cell);
		const char *own = config_files_get(present, setting->name);
		const char *source;

		if (own == NULL || strcmp(own, setting->value) != 0)
			add_missing(row, setting->name, setting->value);
		else if ((source = configuration_find_override(setting->name, setting->value)) != NULL)
			add_row(row, setting->name, setting->value, CONFIG_OVERRIDDEN, source);
		else
			add_row(row, setting->name, setting->value,
					configuration_awaits_restart(setting->name) ? CONFIG_PENDING_RESTART : CONFIG_APPLIED, "");
	}
}

/* A reset is a change too, and is not over until the value is gone. */
static void
add_other_settings(SqlRow *row, const char *wanted, const char *present)
{
	ListCell   *cell;

	foreach(cell, config_files_parse(present))
	{
		const SharedSetting *setting = lfirst(cell);

		if (config_files_get(wanted, setting->name) == NULL)
			add_missing(row, setting->name, NULL);
	}
	foreach(cell, configuration_list_pending())
	{
		const char *name = lfirst(cell);

		if (config_files_get(wanted, name) == NULL && config_files_get(present, name) == NULL)
			add_row(row, name, NULL, CONFIG_PENDING_RESTART, "");
	}
}

Datum
pg_leader_get_config(PG_FUNCTION_ARGS)
{
	StoredConfig stored = load();
	ConfigFiles wanted;
	ConfigFiles present;
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin_set(fcinfo, &row);

	/*
	 * A node that has never fetched it does not know that its failures
	 * matter.
	 */
	if (stored.config.version != 0 && !lifecycle_read().has_shared_config)
		LIFECYCLE_SET(has_shared_config, true);
	wanted = files_of(&stored.config);
	present = config_files_read();

	/* Replay may be behind, and other databases have no copy. */
	if (stored.config.version == 0 || (RecoveryInProgress() && config_files_version(present.settings) > stored.config.version))
		wanted = present;
	add_settings(&row, wanted.settings, present.settings);
	add_other_settings(&row, wanted.settings, present.settings);
	if (strcmp(wanted.hba, present.hba) != 0)
		add_missing(&row, SHARED_HBA_NAME, NULL);
	else if (config_rules_has_own(present.hba))
		add_row(&row, SHARED_HBA_NAME, NULL, CONFIG_OVERRIDDEN, "by rules of this node that come first");
	else if (strstr(present.hba, SHARED_HBA_BEGIN) != NULL)
		add_row(&row, SHARED_HBA_NAME, NULL, CONFIG_APPLIED, "");
	return (Datum) 0;
}
