/*-------------------------------------------------------------------------
 *
 * sql_config.c
 *		The functions that change the shared configuration.
 *
 * failover/shared_config/config_sync.c explains the design, and sql_config_store.c how it is stored.
 *
 * Only a superuser can make or confirm a change.  But the superuser may sign it with the cluster's
 * secret, and have another role deliver it to the primary.  So pg_leaderctl works on any node's
 * host, although the nodes' role is no superuser.
 *
 * A proposal is a change that is undone automatically unless it is confirmed within its lifetime.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "auth/auth.h"
#include "catalog/pg_authid.h"
#include "commands/dbcommands.h"
#include "common/refusal.h"
#include "executor/spi.h"
#include "failover/server/walsenders.h"
#include "failover/shared_config/config_check.h"
#include "failover/shared_config/config_fetch.h"
#include "failover/shared_config/config_rules.h"
#include "failover/shared_config/config_session.h"
#include "failover/shared_config/config_sync.h"
#include "failover/wal/wal_message.h"
#include "guc_values.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "sql/sql_changes.h"
#include "sql/sql_config.h"
#include "sql/sql_config_store.h"
#include "sql/sql_functions.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

/*
 * How long a change waits for this node to apply or refuse the previous change, which can no longer
 * be undone once the next one is made.
 */
#define VERDICT_LIMIT_NS	(10 * CLOCK_NS_PER_S)
#define POLL_US				20000

#define PROBE_PREFIX		"pg_leader probe"

/* The arguments of a call of pg_leader_alter_config() or pg_leader_propose_config(). */
typedef struct ConfigRequest
{
	Datum		changes;		/* a JSON object */
	const char *signature;
	bool		check_only;
	int64		lifetime_us;	/* 0: the change needs no confirmation */
	bool		is_forced;		/* make a new version even if nothing differs */
} ConfigRequest;

PG_FUNCTION_INFO_V1(pg_leader_alter_config);
PG_FUNCTION_INFO_V1(pg_leader_confirm_config);
PG_FUNCTION_INFO_V1(pg_leader_propose_config);
PG_FUNCTION_INFO_V1(pg_leader_sign_config);
PG_FUNCTION_INFO_V1(pg_leader_undo_config);

bool
sql_config_may_undo(const StoredConfig *stored)
{
	return stored->former_settings != NULL &&
		llabs(GetCurrentTimestamp() - stored->changed_at) < CONFIG_UNDO_LIMIT_S * USECS_PER_SEC;
}

static const char *
to_utf8(const char *text)
{
	return text != NULL ? pg_server_to_any(text, (int) strlen(text), PG_UTF8) : NULL;
}

ConfigFiles
sql_config_files_of(const SharedConfig *config)
{
	SharedConfig converted = {config->version, to_utf8(config->settings), to_utf8(config->hba)};

	return config_files_compose(&converted);
}

void
sql_config_check_failover(void)
{
	sql_functions_check_running();
	if (!guc_failover || members_role(guc_node_id) == RAFT_NODE_NONE)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this server is not a node with data in a cluster with failover")));
}

/*
 * Raises an error unless the shared configuration can be changed in this database and on this
 * server.
 */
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

/*
 * Returns the text that is signed to authorize a change of the cluster-wide configuration.  It
 * includes the version to be changed, so a signature is good for only one commit.  Raises an error
 * if the cluster has no secret.
 */
static const char *
signed_statement(const char *changes, int64 version)
{
	auth_reload(guc_secret_file, DEBUG1);
	if (!auth_enabled())
		deny();
	return psprintf("change version " INT64_FORMAT " of the configuration by %s", version, to_utf8(changes));
}

/*
 * SQL function by which a superuser signs a change of the cluster-wide configuration with the
 * cluster's secret, so that another role can submit it to the primary.  Returns "version:proof".
 */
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

/*
 * Raises an error unless the caller is a superuser, or has a valid signature for the changes.
 * Returns the version of the cluster-wide configuration that the signature allows to be changed, or
 * -1 for a superuser, who may change any.
 */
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

/*
 * Raises an error unless the caller may execute pg_leader_alter_config().  This is for a database whose
 * extension is at version 0.5, in which the functions that propose and confirm a change have no grants of their own.
 */
static void
check_may_alter(FunctionCallInfo fcinfo)
{
	const char *schema = quote_identifier(get_namespace_name(get_func_namespace(fcinfo->flinfo->fn_oid)));
	const char *function = psprintf("%s.pg_leader_alter_config(pg_catalog.json, boolean, pg_catalog.text)", schema);

	if (!DatumGetBool(DirectFunctionCall2(has_function_privilege_name, CStringGetTextDatum(function),
										  CStringGetTextDatum("EXECUTE"))))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for function %s", get_func_name(fcinfo->flinfo->fn_oid))));
}

/* Sleeps between two polls, and then takes note of other sessions' changes of the catalogs. */
static void
pause_briefly(void)
{
	CHECK_FOR_INTERRUPTS();
	pg_usleep(POLL_US);
	AcceptInvalidationMessages();
}

/* Returns whether the current transaction has made the stored version of the configuration. */
static bool
is_own(const StoredConfig *stored)
{
	return stored->transaction != 0 &&
		stored->transaction == (int64) U64FromFullTransactionId(GetTopFullTransactionIdIfAny());
}

/*
 * Waits, for a limited time, until this node has applied or refused the stored version of the
 * cluster-wide configuration, as long as a refusal could still undo that version.  It does not wait
 * for a version that this transaction has made, or that awaits a confirmation.
 */
static void
await_verdict(void)
{
	uint64		end_ns = clock_now_ns() + VERDICT_LIMIT_NS;
	StoredConfig stored = sql_config_store_load();

	while (!is_own(&stored) && sql_config_may_undo(&stored) && stored.lifetime_us == 0 &&
		   lifecycle_read().config_version < stored.config.version && clock_now_ns() < end_ns)
		pause_briefly();
}

/*
 * Warns that a setting to be reset is not in the shared configuration, and raises an error if
 * PostgreSQL has no such setting.  Neither a mistyped name nor a second run of the same command
 * should look like a change.
 */
static void
warn_of_needless_reset(const char *name)
{
	if (strchr(name, '.') == NULL)
		(void) GetConfigOption(name, false, false);
	ereport(WARNING, (errmsg("\"%s\" is not in the shared configuration", name)));
}

/*
 * Checks each change of the request, and applies it to *config.  Returns the list of the changed
 * names.
 */
static List *
apply_changes(SharedConfig *config, const ConfigRequest *request)
{
	MemoryContext context = CurrentMemoryContext;
	List	   *changes = sql_changes_parse(request->changes);
	List	   *names = NIL;
	ListCell   *cell;

	SPI_connect();
	foreach(cell, changes)
	{
		const char *name = ((const SharedSetting *) lfirst(cell))->name;
		const char *value = ((const SharedSetting *) lfirst(cell))->value;
		bool		is_hba = strcmp(name, SHARED_HBA_NAME) == 0;

		MemoryContextSwitchTo(context);
		if (value == NULL && (is_hba ? config->hba : config_files_get(config->settings, name)) == NULL)
			warn_of_needless_reset(name);
		else if (value == NULL)
			config_check_reset(name);
		if (is_hba)
			value = config_rules_check(value, request->check_only);
		else if (value != NULL)
			value = config_check_setting(name, value);

		/* The checks may have run queries, which leave SPI's context current. */
		MemoryContextSwitchTo(context);
		if (is_hba)
			config->hba = value != NULL ? pstrdup(value) : NULL;
		else
			config->settings = config_files_set(config->settings, name, value);
		names = lappend(names, pstrdup(name));
	}
	SPI_finish();
	return names;
}

static const char *
join_names(List *names)
{
	const char *text = "";
	ListCell   *cell;

	foreach(cell, names)
		text = psprintf("%s%s%s", text, text[0] != '\0' ? ", " : "", (const char *) lfirst(cell));
	return text;
}

static bool
have_same_contents(const SharedConfig *one, const SharedConfig *other)
{
	return strcmp(one->settings, other->settings) == 0 &&
		(one->hba != NULL && other->hba != NULL ? strcmp(one->hba, other->hba) == 0 : one->hba == other->hba);
}

/*
 * Returns whether the request would have produced exactly the stored proposal, which is a change of
 * the configuration that is not confirmed yet.  That happens when one command runs on several
 * hosts.
 */
static bool
repeats_proposal(const ConfigRequest *request, const StoredConfig *stored)
{
	SharedConfig config = {.settings = stored->former_settings,.hba = stored->former_hba};

	if (request->lifetime_us == 0)
		return false;
	(void) apply_changes(&config, request);
	return have_same_contents(&config, &stored->config);
}

/*
 * Takes the lock for a change of the cluster-wide configuration, and returns the stored one.  A
 * change must not build on another transaction's proposal (a change that expires unless it is
 * confirmed), because it would make that final.  So this waits until such a proposal is confirmed
 * or has expired, unless the request merely repeats it.
 */
static StoredConfig
await_go_ahead(const ConfigRequest *request)
{
	int64		compared = 0;

	for (;;)
	{
		StoredConfig stored;

		await_verdict();
		sql_config_store_lock();
		stored = sql_config_store_load();
		if (stored.lifetime_us == 0 || is_own(&stored) ||
			(stored.config.version != compared && repeats_proposal(request, &stored)))
			return stored;
		compared = stored.config.version;
		sql_config_store_unlock();
		pause_briefly();
	}
}

/*
 * Raises an error if this server could not start with the given contents of its configuration
 * files.
 */
static void
check_start(const ConfigFiles *files)
{
	const char *reason = config_check_files(files, false);

	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("node %d could not start with this configuration", guc_node_id),
				 errdetail_internal("%s", reason)));
}

/*
 * Reports at "level" if this node's own files override a changed cluster-wide setting, and the
 * server could not start without the override.  The shared value would otherwise take effect
 * untried when the override is removed.  But the override may exist because the value does not suit
 * this host.  Only the client can ask the other nodes, so for a change that the client has yet to
 * confirm, "level" is only a warning.
 */
static void
check_overridden(const ConfigFiles *files, List *names, int level)
{
	const char *reason = config_check_overridden(files, names);

	if (reason != NULL)
		ereport(level,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("node %d overrides this change, and could not start with it otherwise", guc_node_id),
				 errdetail_internal("%s", reason),
				 err_generic_string(PG_DIAG_CONSTRAINT_NAME, REFUSAL_OVERRIDDEN)));
}

/*
 * Raises an error if clients' sessions would not work with the given contents of the configuration
 * files.
 */
static void
check_session(const ConfigFiles *files)
{
	const char *reason = config_session_find_problem(files);

	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("node %d could not serve clients with this configuration", guc_node_id),
				 errdetail_internal("%s", reason),
				 errhint("To give only some sessions such a value, set it for a role or a database.")));
}

/* Raises an error if a change of pg_leader.http_ssl or of its files would leave this node without its HTTP endpoint. */
static void
check_http_ssl(const ConfigFiles *files, List *names)
{
	const char *reason = config_check_http_ssl(files, names);

	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("node %d could not set up TLS for its HTTP endpoint", guc_node_id),
				 errdetail_internal("%s", reason)));
}

/*
 * Raises an error if the nodes could not fetch the new configuration, or if this server could not
 * start or serve clients with it.
 */
static void
verify(const ConfigRequest *request, const SharedConfig *config, List *names)
{
	ConfigFiles files = sql_config_files_of(config);
	bool		is_full;
	const char *obstacle = config_fetch_find_obstacle(&is_full);

	if (is_full)
		ereport(ERROR,
				(errcode(ERRCODE_TOO_MANY_CONNECTIONS),
				 errmsg("node %d has neither a connection nor a walsender free to distribute the change", guc_node_id),
				 errhint("End a session or a replication connection there, and try again.")));
	if (obstacle != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the role of primary_conninfo cannot fetch the shared configuration from node %d", guc_node_id),
				 errdetail_internal("%s", obstacle),
				 errhint("If rights are missing, run \"pg_leaderctl setup\" on the primary.  "
						 "Otherwise repair the login in that node's own files.")));
	check_start(&files);
	check_session(&files);
	check_http_ssl(&files, names);
	config_check_archive(&files, names);
	check_overridden(&files, names, request->lifetime_us != 0 ? WARNING : ERROR);
}

void
sql_config_adopt_files(SharedConfig *config)
{
	ConfigFiles files = config_files_read();
	const char *settings = config_files_set(files.settings, "", NULL);	/* this drops the file's
																		 * heading */
	const char *hba = config_rules_find_shared(files.hba);

	config->settings = pg_any_to_server(settings, (int) strlen(settings), PG_UTF8);
	config->hba = hba != NULL ? pg_any_to_server(hba, (int) strlen(hba), PG_UTF8) : NULL;
}

/*
 * Applies the request to the stored configuration, verifies the result, and saves it unless the
 * request only checks.  Returns the number of the version that has the change, which is the current
 * one if nothing differs and no new version is forced.  Raises an error if the configuration has
 * been changed since the request was signed.
 */
static int64
make_version(const ConfigRequest *request, StoredConfig stored, int64 signed_version)
{
	SharedConfig former;
	List	   *names;

	if (stored.config.version == 0)
		sql_config_adopt_files(&stored.config);
	former = stored.config;
	names = apply_changes(&stored.config, request);
	if (!request->is_forced && former.version != 0 && stored.refusal == NULL &&
		have_same_contents(&former, &stored.config))
	{
		sql_config_store_announce();
		return former.version;
	}
	if (signed_version >= 0 &&
		(request->check_only ? signed_version < former.version : signed_version != former.version))
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("the shared configuration has been changed meanwhile"),
				 errhint("Try again.")));

	/*
	 * Begin a new version of the configuration unless this transaction has
	 * already made one that can be undone, so that all changes of a
	 * transaction are undone together.
	 */
	if (request->check_only || !is_own(&stored) || stored.former_settings == NULL)
	{
		stored.config.version++;
		stored.former_settings = former.settings;
		stored.former_hba = former.hba;
		stored.refusal = NULL;
	}
	verify(request, &stored.config, names);
	if (request->check_only)
		return stored.config.version;

	stored.changed_at = GetCurrentTimestamp();
	stored.transaction = (int64) U64FromFullTransactionId(GetTopFullTransactionId());
	stored.lifetime_us = Max(stored.lifetime_us, request->lifetime_us);
	sql_config_store_save(&stored);
	ereport(LOG,
			(errmsg("version %lld of the shared configuration changes %s",
					(long long) stored.config.version, join_names(names)),
			 stored.lifetime_us != 0 ? errdetail("It expires unless a new login confirms it.") : 0));
	return stored.config.version;
}

/*
 * Carries out a call that changes the cluster-wide configuration, either finally or subject to a
 * later confirmation, and returns the version that has the change.
 */
static int64
change(const ConfigRequest *request)
{
	int64		signed_version;
	StoredConfig stored;
	Oid			caller;
	int			context;
	ErrorContextCallback hiding;

	sql_changes_hide_statement(&hiding);
	check_place(!request->check_only);
	signed_version = check_rights(TextDatumGetCString(request->changes), request->signature);

	/*
	 * Continue as the superuser.  SECURITY DEFINER would not do, because it
	 * would hide the caller from the check of rights above.  An error
	 * restores the user.
	 */
	GetUserIdAndSecContext(&caller, &context);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, context | SECURITY_LOCAL_USERID_CHANGE);
	stored = request->check_only ? sql_config_store_load() : await_go_ahead(request);
	if (!request->check_only && stored.lifetime_us != 0 && !is_own(&stored))
	{
		/*
		 * The request repeats another session's change, which expires unless
		 * it is confirmed.  Restart its lifetime, because this caller needs
		 * as much time to confirm it as the first.
		 */
		stored.changed_at = GetCurrentTimestamp();
		stored.lifetime_us = Max(stored.lifetime_us, request->lifetime_us);
		sql_config_store_save(&stored);
	}
	else
		stored.config.version = make_version(request, stored, signed_version);
	SetUserIdAndSecContext(caller, context);
	error_context_stack = hiding.previous;
	return stored.config.version;
}

/*
 * SQL function that changes the shared configuration without a confirmation.  Even a change to the
 * same values makes a new version, so that a node that has refused them tries again.
 */
Datum
pg_leader_alter_config(PG_FUNCTION_ARGS)
{
	ConfigRequest request = {
		.changes = PG_GETARG_DATUM(0),
		.check_only = PG_GETARG_BOOL(1),
		.signature = TextDatumGetCString(PG_GETARG_DATUM(2)),
		.is_forced = true
	};

	PG_RETURN_INT64(change(&request));
}

/*
 * SQL function that makes a change of the shared configuration that expires unless it is confirmed
 * within a given lifetime.
 */
Datum
pg_leader_propose_config(PG_FUNCTION_ARGS)
{
	const Interval *lifetime = PG_GETARG_INTERVAL_P(1);
	ConfigRequest request = {
		.changes = PG_GETARG_DATUM(0),
		.lifetime_us = lifetime->time,
		.is_forced = PG_GETARG_BOOL(2),
		.signature = TextDatumGetCString(PG_GETARG_DATUM(3))
	};

	if (sql_functions_is_before(6))
		check_may_alter(fcinfo);
	if (lifetime->month != 0 || lifetime->day != 0 ||
		lifetime->time < USECS_PER_SEC || lifetime->time > CONFIG_UNDO_LIMIT_S * USECS_PER_SEC)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("lifetime must be between 1 and %d seconds", CONFIG_UNDO_LIMIT_S)));
	PG_RETURN_INT64(change(&request));
}

/*
 * Writes a WAL record, and waits until a quorum has confirmed it.  "version" is a proposal, a
 * change of the configuration that expires unless it is confirmed.  Returns false if it expires
 * first.  A true result shows that commits still work under the proposal.  If they do not, the
 * commit of its confirmation would wait until the nodes have undone the proposal, and would then
 * make it final.
 */
static bool
await_quorum(int64 version)
{
	XLogRecPtr	end = wal_message_insert(PROBE_PREFIX, "", 0);

	XLogFlush(end);
	while (guc_commit_quorum && !walsenders_have_committed(end))
	{
		if (sql_config_store_load().config.version != version)
			return false;
		pause_briefly();
	}
	return true;
}

/*
 * SQL function that confirms a proposal, a change of the cluster-wide configuration that would
 * otherwise expire, and so makes it final.  This server must have applied it, and commits must
 * reach a quorum with it.  Raises an error if the proposal was undone.
 */
Datum
pg_leader_confirm_config(PG_FUNCTION_ARGS)
{
	int64		version = PG_GETARG_INT64(0);
	bool		can_commit = false;
	int64		signed_version;
	StoredConfig stored;

	if (sql_functions_is_before(6))
		check_may_alter(fcinfo);
	check_place(true);
	signed_version = check_rights(SHARED_CONFIRMATION, TextDatumGetCString(PG_GETARG_DATUM(1)));
	if (signed_version >= 0 && signed_version != version)
		deny();
	stored = sql_config_store_load();
	if (stored.config.version == version && stored.lifetime_us != 0)
	{
		if (lifecycle_read().config_version != version)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("this server has not applied version %lld of the shared configuration yet",
							(long long) version),
					 errhint("Log in again when it has, and confirm it then.")));
		can_commit = await_quorum(version);
	}

	sql_config_store_lock();
	stored = sql_config_store_load();
	if (version == stored.undone_version && stored.undone_reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the change was undone, as %s", stored.undone_reason),
				 err_generic_string(PG_DIAG_CONSTRAINT_NAME, REFUSAL_UNDONE)));
	if (version <= stored.undone_version || version > stored.config.version)
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_OBJECT),
				 errmsg("nothing is known of version %lld of the shared configuration", (long long) version)));
	if (version < stored.config.version || stored.lifetime_us == 0)
		PG_RETURN_VOID();
	if (!can_commit)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("no commit has reached a quorum with version %lld of the shared configuration",
						(long long) version)));

	stored.lifetime_us = 0;
	stored.former_settings = stored.former_hba = NULL;
	sql_config_store_save(&stored);
	ereport(LOG,
			(errmsg("version %lld of the shared configuration is confirmed", (long long) version),
			 errhidestmt(true)));
	PG_RETURN_VOID();
}

/*
 * SQL function that undoes the given version of the cluster-wide configuration, for a given reason.
 * Returns false if that is not the current version, or can no longer be undone.
 */
Datum
pg_leader_undo_config(PG_FUNCTION_ARGS)
{
	int64		version = PG_GETARG_INT64(0);
	StoredConfig stored;

	check_place(true);
	sql_config_store_lock();
	stored = sql_config_store_load();
	if (stored.config.version != version || !sql_config_may_undo(&stored))
		PG_RETURN_BOOL(false);
	stored = sql_config_store_undo(&stored, TextDatumGetCString(PG_GETARG_DATUM(1)));
	stored.changed_at = GetCurrentTimestamp();
	sql_config_store_save(&stored);
	ereport(LOG,
			(errmsg("undoing version %lld of the shared configuration, as %s", (long long) version, stored.refusal),
			 errhidestmt(true)));
	PG_RETURN_BOOL(true);
}
