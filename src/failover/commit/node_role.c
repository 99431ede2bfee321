/*-------------------------------------------------------------------------
 *
 * node_role.c
 *		Keeps the role as which the nodes log in at each other usable.
 *
 * The role is a row that is replicated like any other, but the nodes have its password in files.  A change that locks
 * the role out does not end the running streams.  It shows at the next failover, and then it cannot be undone in the
 * usual way, because no commit succeeds until a standby has logged in.
 *
 * So statements that can only lock the role out are refused.  A new password has to be accepted, since that is how
 * it is changed.  But pg_dumpall sets the password too, to that of another cluster.  Its statement is recognized
 * by naming every attribute of the role, and is skipped with a warning, so that the restore goes on.
 *
 * If the role is locked out all the same, "pg_leaderctl repair-login" sends the leader one statement, which is
 * committed without a quorum.  That weakens no guarantee.  The transaction can change nothing but that role's login,
 * and it reads no data of users, so it neither acknowledges nor reveals a write that a failover could lose.  The repair
 * itself can be lost, so the command reports success only after a further, ordinary commit.  A setting marks the
 * statement, rather than a function, because the extension cannot be updated while nothing commits.
 *
 * Runs in backends and walsenders.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_authid.h"
#include "commands/defrem.h"
#include "common/connstr.h"
#include "common/server_files.h"
#include "failover/commit/commits.h"
#include "failover/commit/node_role.h"
#include "guc_values.h"
#include "internals/process_flags.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#define SCRAM_PREFIX		"SCRAM-SHA-256$"
#define MD5_PREFIX			"md5"
#define MD5_DIGITS			32

/* Returns the option of CREATE ROLE or ALTER ROLE that has this name in the parse tree, or NULL. */
static DefElem *
find_option(const List *options, const char *name)
{
	ListCell   *cell;

	foreach(cell, options)
	{
		if (strcmp(lfirst_node(DefElem, cell)->defname, name) == 0)
			return lfirst_node(DefElem, cell);
	}
	return NULL;
}

static int
count_options(const List *options, const char *const *names)
{
	int			count = 0;

	for (; *names != NULL; names++)
		count += find_option(options, *names) != NULL;
	return count;
}

/* ----------
 * Protection
 * ----------
 */

static bool
is_scram(const char *password)
{
	return strncmp(password, SCRAM_PREFIX, strlen(SCRAM_PREFIX)) == 0;
}

static bool
is_md5(const char *password)
{
	return strlen(password) == strlen(MD5_PREFIX) + MD5_DIGITS &&
		strncmp(password, MD5_PREFIX, strlen(MD5_PREFIX)) == 0 &&
		strspn(password + strlen(MD5_PREFIX), "0123456789abcdef") == MD5_DIGITS;
}

/* Returns the password that the options set, which is empty if they remove it.  Returns NULL if they leave it. */
static const char *
new_password(const List *options)
{
	DefElem    *option = find_option(options, "password");

	return option == NULL ? NULL : option->arg == NULL ? "" : defGetString(option);
}

/*
 * Returns whether this cluster depends on the role of that name, and sets *has_scram to whether its password is stored
 * for SCRAM.  It does not while the role has yet to be set up, or if the nodes log in as a role of the user's.
 */
static bool
is_protected(const char *name, bool *has_scram)
{
	const char *user;
	HeapTuple	row;
	Datum		password;
	bool		is_null;
	bool		is_set_up;

	if (strcmp(name, NODE_ROLE) != 0 || RecoveryInProgress())
		return false;
	user = guc_witness ? NODE_ROLE : connstr_value(PrimaryConnInfo, "user");
	if (user == NULL || strcmp(user, NODE_ROLE) != 0 ||
		!HeapTupleIsValid(row = SearchSysCache1(AUTHNAME, CStringGetDatum(name))))
		return false;
	is_set_up = ((Form_pg_authid) GETSTRUCT(row))->rolcanlogin || ((Form_pg_authid) GETSTRUCT(row))->rolreplication;
	password = SysCacheGetAttr(AUTHNAME, row, Anum_pg_authid_rolpassword, &is_null);
	*has_scram = !is_null && is_scram(TextDatumGetCString(password));
	ReleaseSysCache(row);
	return is_set_up;
}

/* Returns the name of a role that a statement specifies.  That role need not exist. */
static const char *
name_of(const RoleSpec *role)
{
	return role->roletype == ROLESPEC_CSTRING ? role->rolename :
		role->roletype == ROLESPEC_PUBLIC ? "" : get_rolespec_name(role);
}

static void
refuse(const char *action)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_IN_USE),
			 errmsg("cannot %s role \"%s\"", action, NODE_ROLE),
			 errdetail("The nodes log in at each other as this role, so no standby could follow the next primary."),
			 errhint("To keep others from using the role, change its password.")));
}

static void
refuse_for_role(const char *name, const char *action)
{
	bool		has_scram;

	if (is_protected(name, &has_scram))
		refuse(action);
}

static void
refuse_for_roles(const List *roles, const char *action)
{
	for (int i = 0; i < list_length(roles); i++)
		refuse_for_role(name_of(list_nth(roles, i)), action);
}

/*
 * Returns whether these are the options with which pg_dumpall defines a role: all attributes, and no password in
 * clear text.
 */
static bool
is_from_dump(const List *options)
{
	static const char *const attributes[] = {
		"superuser", "inherit", "createrole", "createdb", "canlogin", "isreplication", "bypassrls", NULL
	};
	const char *password = new_password(options);

	return count_options(options, attributes) == lengthof(attributes) - 1 &&
		(password == NULL || is_scram(password) || is_md5(password));
}

static bool
turns_off(const List *options, const char *name)
{
	DefElem    *option = find_option(options, name);

	return option != NULL && !defGetBoolean(option);
}

/*
 * Raises an error if ALTER ROLE with these options would lock the role out, whatever the password files say.  An
 * expiry causes only a warning, since it is the way to revoke a password, and any date passes some day.
 */
static void
check_options(const List *options, bool has_scram)
{
	const char *password = new_password(options);
	DefElem    *limit = find_option(options, "connectionlimit");
	DefElem    *end = find_option(options, "validUntil");

	if (turns_off(options, "canlogin"))
		refuse("set NOLOGIN for");
	if (turns_off(options, "isreplication"))
		refuse("set NOREPLICATION for");
	if (limit != NULL && defGetInt32(limit) == 0)
		refuse("set CONNECTION LIMIT 0 for");
	if (end != NULL &&
		DatumGetTimestampTz(DirectFunctionCall3(timestamptz_in, CStringGetDatum(defGetString(end)),
												ObjectIdGetDatum(InvalidOid), Int32GetDatum(-1))) <=
		GetCurrentTimestamp())
		ereport(WARNING,
				(errmsg("the password of role \"%s\" has now expired", NODE_ROLE),
				 errdetail("The nodes log in at each other as this role, so no standby can follow the next primary."),
				 errhint("\"pg_leaderctl repair-login\" lifts the expiry.")));
	if (password != NULL && password[0] == '\0')
		refuse("remove the password of");
	if (password != NULL && has_scram && is_md5(password))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("cannot give role \"%s\" an MD5 password", NODE_ROLE),
				 errdetail("The nodes log in at each other as this role, by SCRAM."),
				 errhint("Set password_encryption to \"scram-sha-256\" in this session, and try again.")));
}

/* Runs, skips or refuses ALTER ROLE for the protected role. */
static void
alter_role(const List *options, bool has_scram, const UtilityCall *call)
{
	int			level;

	if (is_from_dump(options))
	{
		ereport(WARNING,
				(errmsg("skipping the definition of role \"%s\", which seems to come from a dump", NODE_ROLE),
				 errdetail("The nodes log in at each other as this role, so it keeps its attributes and its password."),
				 errhint("To change the role, name only what is to change.")));
		return;
	}
	check_options(options, has_scram);

	/* The role's lines in pg_hba.conf would not accept an MD5 password. */
	level = NewGUCNestLevel();
	if (has_scram)
		(void) set_config_option("password_encryption", "scram-sha-256", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE,
								 true, 0, false);
	session_hook_run_utility(call);
	AtEOXact_GUC(true, level);
}

static void
protect_role(Node *statement, const UtilityCall *call)
{
	bool		has_scram;

	if (IsA(statement, DropRoleStmt))
		refuse_for_roles(castNode(DropRoleStmt, statement)->roles, "drop");
	else if (IsA(statement, DropOwnedStmt))
		refuse_for_roles(castNode(DropOwnedStmt, statement)->roles, "drop the privileges of");
	else if (IsA(statement, RenameStmt) && castNode(RenameStmt, statement)->renameType == OBJECT_ROLE)
		refuse_for_role(castNode(RenameStmt, statement)->subname, "rename");

	if (IsA(statement, AlterRoleStmt) && is_protected(name_of(castNode(AlterRoleStmt, statement)->role), &has_scram))
		alter_role(castNode(AlterRoleStmt, statement)->options, has_scram, call);
	else
		session_hook_run_utility(call);
}

void
node_role_install(void)
{
	session_hook_around_utility(protect_role);
}

/* ----------
 * Repair
 * ----------
 */

bool
node_role_is_repair(const Node *statement)
{
	static const char *const of_login[] = {
		"canlogin", "isreplication", "password", "connectionlimit", "validUntil", NULL
	};
	const char *name;
	const List *options;
	const char *flag;

	if (IsA(statement, CreateRoleStmt))
	{
		name = ((const CreateRoleStmt *) statement)->role;
		options = ((const CreateRoleStmt *) statement)->options;
	}
	else if (IsA(statement, AlterRoleStmt))
	{
		name = ((const AlterRoleStmt *) statement)->role->rolename;
		options = ((const AlterRoleStmt *) statement)->options;
	}
	else
		return false;
	flag = GetConfigOption(REPAIR_LOGIN_SETTING, true, false);
	return flag != NULL && strcmp(flag, "on") == 0 && name != NULL && strcmp(name, NODE_ROLE) == 0 &&
		count_options(options, of_login) == list_length(options);
}

void
node_role_repair(const UtilityCall *call)
{
	WriteStatus status = lifecycle_write_status();

	if (!superuser())
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("must be superuser to repair the login of the nodes")));

	/* This also has PostgreSQL commit right after the statement. */
	PreventInTransactionBlock(session_hook_is_top_level(call), "a repair of the nodes' login");
	if (status != WRITES_TAKEN && status != WRITES_DEFERRED)
		ereport(ERROR,
				(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
				 errmsg("cannot repair the login of the nodes because this server does not hold the lease")));
	if (!commits_exempt_transaction())
		ereport(ERROR,
				(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				 errmsg("a repair of the nodes' login must be the only statement of its transaction")));
	process_flags_set_read_only(false);
	session_hook_run_utility(call);
	ereport(LOG, (errmsg("repairing the login of role \"%s\" without waiting for a quorum", NODE_ROLE),
				  errhidestmt(true)));
}
