/*-------------------------------------------------------------------------
 *
 * sql_config_store.c
 *		Stores the shared configuration in the database.
 *
 * The configuration is kept in the options of the user mapping for PUBLIC of the extension's
 * foreign server.  That is PostgreSQL's place for text that only an object's owner may
 * change.  A table would not do: a publication FOR ALL TABLES would send it to subscribers, and a
 * member of pg_write_all_data could set archive_command.  The mapping is written without SQL,
 * because the text of a statement reaches the log and pg_stat_statements.
 *
 * The options have the names of the fields of StoredConfig.  A proposal is stored as the version
 * that undoes it, with three more options: "proposed_settings", "proposed_hba" and "lifetime".  A
 * reader sees the proposal only during that lifetime.  So it expires without a commit or a login,
 * on whichever node is the primary by then.  Version 0.4 ignores those options, and so sees it as
 * expired.
 *
 * A member of pg_read_all_data can read any catalog, but neither pg_hba.conf nor certain settings.  So
 * from version 0.9 of the extension on, all those options are encrypted together, and stored as the one
 * option "sealed".  The key is the nonce of the control file.  It is as readable as the server's files,
 * and unlike the cluster's secret it is wherever the data is, as in a backup, and never changes.
 *
 * A server that cannot open that option, or is too old to know it, finds no configuration, as after the
 * restore of a dump.  The nodes then keep their files, and the next change begins with those.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "auth/seal.h"
#include "catalog/dependency.h"
#include "catalog/heap.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_control.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_user_mapping.h"
#include "commands/defrem.h"
#include "commands/extension.h"
#include "failover/commit/unconfirmed.h"
#include "foreign/foreign.h"
#include "internals/session_hook.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "shared/shared_state.h"
#include "sql/sql_config_store.h"
#include "sql/sql_functions.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#define EXTENSION			"pg_leader"
#define FOREIGN_SERVER		"pg_leader"
#define SEALED_OPTION		"sealed"

StaticAssertDecl(MOCK_AUTH_NONCE_LEN == SEAL_KEY_SIZE, "the nonce has to serve as a key");

static RoleSpec everybody =
{
	.type = T_RoleSpec,.roletype = ROLESPEC_PUBLIC,.location = -1
};

/* Whether the nodes have to fetch the configuration when the current transaction commits. */
static bool has_changed = false;

/* ----------
 * The user mapping
 * ----------
 */

/*
 * Returns the options of the user mapping that holds the configuration, or NIL if there is no
 * mapping.
 */
static List *
read_options(void)
{
	Oid			server = get_foreign_server_oid(FOREIGN_SERVER, false);

	if (!SearchSysCacheExists2(USERMAPPINGUSERSERVER, ObjectIdGetDatum(InvalidOid), ObjectIdGetDatum(server)))
		return NIL;
	return GetUserMapping(InvalidOid, server)->options;
}

/* Replaces the user mapping with one that has the given options.  With NIL, only removes it. */
static void
write_options(List *options)
{
	DropUserMappingStmt drop = {.type = T_DropUserMappingStmt,.user = &everybody,.servername = FOREIGN_SERVER};
	CreateUserMappingStmt create = {
		.type = T_CreateUserMappingStmt,.user = &everybody,.servername = FOREIGN_SERVER,.options = options
	};

	if (read_options() != NIL)
		(void) RemoveUserMapping(&drop);
	CommandCounterIncrement();
	if (options != NIL)
		(void) CreateUserMapping(&create);
	CommandCounterIncrement();
}

/* Returns the value of the named option, or "otherwise" if it is missing. */
static const char *
text_option(List *options, const char *name, const char *otherwise)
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

static int64
number_option(List *options, const char *name)
{
	return pg_strtoint64(text_option(options, name, "0"));
}

static void
add_text(List **options, const char *name, const char *value)
{
	if (value != NULL)
		*options = lappend(*options, makeDefElem(pstrdup(name), (Node *) makeString(pstrdup(value)), -1));
}

static void
add_number(List **options, const char *name, int64 value)
{
	add_text(options, name, psprintf(INT64_FORMAT, value));
}

/* ----------
 * Encryption
 * ----------
 */

/*
 * setting_list_keyed_digest() shows HMACs with the same key, but only of texts.  All that a seal computes here has a
 * zero byte, so none of those is a part of it.
 */
static const uint8 *
get_key(void)
{
	return (const uint8 *) GetMockAuthenticationNonce();
}

/* Returns whether the configuration is to be encrypted.  Until the extension is updated, a node may be too old. */
static bool
needs_seal(void)
{
	return !sql_functions_is_before(9);
}

/* Returns the options as they are to be stored.  The sealed bytes are the names and values, each with its zero byte. */
static List *
seal_options(List *options)
{
	List	   *sealed = NIL;
	StringInfoData bytes;
	ListCell   *cell;

	if (!needs_seal())
		return options;
	initStringInfo(&bytes);
	foreach(cell, options)
	{
		const DefElem *option = lfirst(cell);

		appendBinaryStringInfo(&bytes, option->defname, (int) strlen(option->defname) + 1);
		appendBinaryStringInfo(&bytes, strVal(option->arg), (int) strlen(strVal(option->arg)) + 1);
	}
	add_text(&sealed, SEALED_OPTION, seal_close(get_key(), bytes.data, bytes.len));
	return sealed;
}

/* Returns the stored options in plain form, or NIL if they cannot be decrypted. */
static List *
open_options(List *stored)
{
	const char *sealed = text_option(stored, SEALED_OPTION, NULL);
	List	   *options = NIL;
	size_t		length;
	const char *bytes;

	if (sealed == NULL)
		return stored;
	if ((bytes = seal_open(get_key(), sealed, &length)) == NULL)
		return NIL;
	for (const char *name = bytes; name < bytes + length;)
	{
		const char *value = name + strlen(name) + 1;

		add_text(&options, name, value);
		name = value + strlen(value) + 1;
	}
	return options;
}

/* Stores plain options in the form that suits the extension's version. */
static void
store_options(List *options)
{
	bool		was_plain = text_option(read_options(), SEALED_OPTION, NULL) == NULL;

	write_options(seal_options(options));

	/* ANALYZE copies options to pg_statistic, which that role can read too. */
	if (was_plain && needs_seal())
		RemoveStatistics(UserMappingRelationId, Anum_pg_user_mapping_umoptions);
}

/* Encrypts or decrypts what is stored, if its form does not suit the extension's version. */
static void
follow_version(void)
{
	List	   *stored;
	List	   *options;

	sql_config_store_lock();
	stored = read_options();
	options = open_options(stored);
	if (options != NIL && (options != stored) != needs_seal())
		store_options(options);
}

/* ----------
 * Versions
 * ----------
 */

/*
 * Returns whether a proposal with the given version has not expired.  A proposal is a change of the
 * configuration that lasts only for "lifetime_us" unless it is confirmed.  The primary decides by
 * its clock, which after a failover is another host's and may be behind.  A standby that has
 * fetched this or a later version from the primary goes by the fetched version instead, because its
 * replay may have stopped before the confirmation.
 */
static bool
is_in_force(int64 version, TimestampTz proposed_at, int64 lifetime_us)
{
	int64		fetched = shared_state != NULL && RecoveryInProgress() ? lifecycle_read().config_version : 0;

	return fetched >= version ? fetched == version : llabs(GetCurrentTimestamp() - proposed_at) < lifetime_us;
}

StoredConfig
sql_config_store_load(void)
{
	List	   *options = open_options(read_options());
	int64		lifetime_us = number_option(options, "lifetime");
	StoredConfig stored = {
		.config.version = number_option(options, "version"),
		.config.settings = text_option(options, "settings", ""),
		.config.hba = text_option(options, "hba", NULL),
		.former_settings = text_option(options, "former_settings", NULL),
		.former_hba = text_option(options, "former_hba", NULL),
		.refusal = text_option(options, "refusal", NULL),
		.changed_at = number_option(options, "changed_at"),
		.transaction = number_option(options, "transaction"),
		.undone_version = number_option(options, "undone_version"),
		.undone_reason = text_option(options, "undone_reason", NULL)
	};

	/*
	 * A proposal, which is a change that expires unless it is confirmed, is
	 * stored as the following version, which undoes it.  Until it expires,
	 * return the proposal itself.
	 */
	if (lifetime_us != 0 && is_in_force(stored.config.version - 1, stored.changed_at, lifetime_us))
	{
		stored.former_settings = stored.config.settings;
		stored.former_hba = stored.config.hba;
		stored.config.version--;
		stored.config.settings = text_option(options, "proposed_settings", "");
		stored.config.hba = text_option(options, "proposed_hba", NULL);
		stored.refusal = NULL;
		stored.lifetime_us = lifetime_us;
	}
	else if (stored.refusal != NULL)
	{
		stored.changed_at += lifetime_us;
		stored.undone_version = stored.config.version - 1;
		stored.undone_reason = stored.refusal;
	}
	return stored;
}

void
sql_config_store_lock(void)
{
	LockDatabaseObject(ForeignServerRelationId, get_foreign_server_oid(FOREIGN_SERVER, false), 0, ExclusiveLock);
}

void
sql_config_store_unlock(void)
{
	UnlockDatabaseObject(ForeignServerRelationId, get_foreign_server_oid(FOREIGN_SERVER, false), 0, ExclusiveLock);
}

StoredConfig
sql_config_store_undo(const StoredConfig *stored, const char *reason)
{
	StoredConfig next = *stored;

	next.config.version++;
	next.config.settings = stored->former_settings;
	next.config.hba = stored->former_hba;
	next.former_settings = next.former_hba = NULL;
	next.refusal = reason;
	next.lifetime_us = 0;
	return next;
}

/*
 * Transaction callback.  When a change of the shared configuration commits, makes the server
 * reload, upon which the nodes fetch the new configuration.  Refuses PREPARE TRANSACTION, because
 * this session would not see that commit.
 */
static void
end_transaction(XactEvent event, void *argument)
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

void
sql_config_store_announce(void)
{
	static bool has_callback = false;

	if (!has_callback)
		RegisterXactCallback(end_transaction, NULL);
	has_callback = has_changed = true;
}

/*
 * Converts a configuration to the options of the user mapping.  A proposal, which is a change that
 * expires unless it is confirmed, becomes the following version, which undoes it.  The proposed
 * contents go into extra options.
 */
static List *
make_options(StoredConfig stored)
{
	List	   *options = NIL;

	if (stored.lifetime_us != 0)
	{
		add_text(&options, "proposed_settings", stored.config.settings);
		add_text(&options, "proposed_hba", stored.config.hba);
		add_number(&options, "lifetime", stored.lifetime_us);
		stored = sql_config_store_undo(&stored, psprintf("no new login has confirmed it within %g s",
														 stored.lifetime_us / (double) USECS_PER_SEC));
	}
	add_number(&options, "version", stored.config.version);
	add_text(&options, "settings", stored.config.settings);
	add_text(&options, "hba", stored.config.hba);
	add_text(&options, "former_settings", stored.former_settings);
	add_text(&options, "former_hba", stored.former_hba);
	add_text(&options, "refusal", stored.refusal);
	add_number(&options, "changed_at", stored.changed_at);
	add_number(&options, "transaction", stored.transaction);
	add_number(&options, "undone_version", stored.undone_version);
	add_text(&options, "undone_reason", stored.undone_reason);
	return options;
}

void
sql_config_store_save(const StoredConfig *stored)
{
	Oid			caller;
	int			context;

	PreventCommandIfReadOnly("a change of the shared configuration");
	unconfirmed_forbid();

	/*
	 * Only the foreign server's owner may change the mapping, so act as the
	 * superuser.  An error restores the user.
	 */
	GetUserIdAndSecContext(&caller, &context);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, context | SECURITY_LOCAL_USERID_CHANGE);
	store_options(make_options(*stored));
	SetUserIdAndSecContext(caller, context);
	sql_config_store_announce();
}

/* ----------
 * DROP EXTENSION and ALTER EXTENSION
 *
 * A user mapping cannot belong to an extension, so it would be in the way of "pg_restore --clean",
 * which drops the extension and creates it again.  The mapping is therefore dropped first.  No dump has
 * its options, or those of the server, which are the names of the nodes.  So the session keeps both, and
 * puts them back if it creates the extension again.
 * ----------
 */

/*
 * The options of the foreign server and of its user mapping, as this session has saved them at DROP
 * EXTENSION.
 */
static List *kept_names = NIL;
static List *kept_options = NIL;

/*
 * Returns the extension's foreign server, or NULL if the extension is not installed, or is too old
 * to have one.
 */
static ForeignServer *
find_server(void)
{
	ForeignServer *server = GetForeignServerByName(FOREIGN_SERVER, true);
	Oid			extension = get_extension_oid(EXTENSION, true);

	if (server == NULL || !OidIsValid(extension))
		return NULL;
	return getExtensionOfObject(ForeignServerRelationId, server->serverid) == extension ? server : NULL;
}

static bool
drops_extension(const Node *statement)
{
	return IsA(statement, DropStmt) && ((const DropStmt *) statement)->removeType == OBJECT_EXTENSION &&
		list_member(((const DropStmt *) statement)->objects, makeString(EXTENSION));
}

static bool
creates_extension(const Node *statement)
{
	return IsA(statement, CreateExtensionStmt) &&
		strcmp(((const CreateExtensionStmt *) statement)->extname, EXTENSION) == 0 &&
		!OidIsValid(get_extension_oid(EXTENSION, true));
}

static bool
updates_extension(const Node *statement)
{
	return IsA(statement, AlterExtensionStmt) &&
		strcmp(((const AlterExtensionStmt *) statement)->extname, EXTENSION) == 0;
}

/*
 * Before DROP EXTENSION, saves the nodes' names and the shared configuration in this session's
 * memory, and drops the user mapping that stores that configuration, which would keep the extension
 * from being dropped.
 */
static void
set_aside(void)
{
	List	   *names;
	List	   *options;
	MemoryContext context;

	sql_config_store_lock();
	names = GetForeignServerByName(FOREIGN_SERVER, false)->options;
	options = read_options();
	context = MemoryContextSwitchTo(TopMemoryContext);
	kept_names = copyObjectImpl(names);
	kept_options = copyObjectImpl(options);
	MemoryContextSwitchTo(context);
	write_options(NIL);
}

/*
 * After CREATE EXTENSION, restores the nodes' names and the cluster-wide configuration, if this
 * session has saved them at DROP EXTENSION.
 */
static void
put_back(void)
{
	AlterForeignServerStmt names = {
		.type = T_AlterForeignServerStmt,.servername = FOREIGN_SERVER,.options = kept_names
	};

	if (kept_names != NIL)
		(void) AlterForeignServer(&names);
	if (kept_options == NIL)
		return;
	write_options(kept_options);
	follow_version();
	sql_config_store_announce();
}

/*
 * Utility hook that carries the nodes' names and the shared configuration from DROP EXTENSION to
 * CREATE EXTENSION, and converts the latter at an update or a downgrade.  A DROP by another user than a
 * superuser, or in a read-only transaction, is left to PostgreSQL to refuse.
 */
static void
process_utility(Node *statement, const UtilityCall *call)
{
	bool		creates = creates_extension(statement);
	bool		updates = updates_extension(statement);

	if (drops_extension(statement) && !XactReadOnly && superuser() && find_server() != NULL)
		set_aside();
	session_hook_run_utility(call);
	if (creates && find_server() != NULL)
		put_back();
	if (!updates)
		return;
	CommandCounterIncrement();
	if (find_server() != NULL)
		follow_version();
}

void
sql_config_store_install(void)
{
	session_hook_around_utility(process_utility);
}
