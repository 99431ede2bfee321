/*-------------------------------------------------------------------------
 *
 * write_gate.c
 *		Checks each statement of a client, so that only a primary that holds the lease accepts writes.
 *
 * Runs in the backends and walsenders of a server with data; a witness has witness.c instead.  On a primary
 * that leads, a statement costs one check of the lease (lease_cell.h), which takes no lock.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_database.h"
#include "catalog/pg_db_role_setting.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_tablespace.h"
#include "common/server_files.h"
#include "executor/executor.h"
#include "failover/commit/certainty.h"
#include "failover/commit/commits.h"
#include "failover/commit/login_refusal.h"
#include "failover/commit/node_role.h"
#include "failover/commit/standby_auth.h"
#include "failover/commit/stored_objects.h"
#include "failover/commit/unconfirmed.h"
#include "failover/commit/write_gate.h"
#include "failover/server/dismissal.h"
#include "guc_values.h"
#include "internals/client_output.h"
#include "internals/client_port.h"
#include "internals/log_hook.h"
#include "internals/process_flags.h"
#include "internals/session_hook.h"
#include "miscadmin.h"
#include "replication/walsender.h"
#include "shared/shared_state.h"
#include "storage/lockdefs.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"

/*
 * The "reach" of a statement: what its result can reveal to the client.  A statement with a later value has
 * to wait for more, and is refused in more cases; see pass_gate().
 */
typedef enum Reach
{
	REACH_SERVER,				/* the server itself; always answered */
	REACH_NAMES,				/* the catalogs that need no quorum */
	REACH_CATALOGS,
	REACH_COMMAND,				/* anything, by a utility command */
	REACH_DATA,					/* the data that clients have stored */
	REACH_OUTCOMES				/* data, or the fate of transactions */
} Reach;

/*
 * True between authentication and the end of the startup transaction, in which the settings of the role and
 * the database are applied.
 */
static bool is_starting = false;

/*
 * was_turned_away is true if this session was made read-only at its start, because the server accepted no
 * writes.  read_only_source is the source with which default_transaction_read_only was set for that.
 */
static bool was_turned_away = false;
static GucSource read_only_source;

/*
 * True if the client may take this server for the current primary, because the server has accepted writes at the
 * session's start, or at one of its statements.  Until then, the client has only been told that it is read-only.
 */
static bool expects_primary = false;

/* True if a statement of the current transaction has run while the session was still turned away. */
static bool began_turned_away = false;

/* True if the current transaction has been, or is about to be, begun by AND CHAIN, which keeps it read-only. */
static bool is_chained = false;

/*
 * True from the moment at which the client's current statement has passed the gate until it is answered.  It has then
 * seen the lease, or needs none.
 */
static bool has_passed = false;

/* ----------
 * Statements
 * ----------
 */

static bool
has_prefix(const char *name, const char *prefix)
{
	return strncmp(name, prefix, strlen(prefix)) == 0;
}

/*
 * Returns whether this is a session of pg_leaderctl or of another node.  These ask about this very server, also when it
 * has been replaced.
 */
static bool
is_own_client(void)
{
	const char *version = GetConfigOption(CLIENT_VERSION_SETTING, true, false);

	return has_prefix(application_name, "pg_leader") || strcmp(client_port_user(), NODE_ROLE) == 0 ||
		(version != NULL && version[0] != '\0');
}

/*
 * Keeps a statement from missing what a later primary has committed.  There is none while this one holds the lease,
 * and it is enough that it does so at some moment after the client has sent the statement.
 *
 * A session that expects the primary waits for the lease, and is ended if that stays away, so that its client looks
 * for another server.  Any other session reads as on a standby, unless pg_leader.stale_reads is off.
 */
static void
refuse_stale_read(Reach reach)
{
	bool		must_be_current;

	/* It takes a while to tell who the client is, and usually cannot matter. */
	if (dismissal_is_enlisted() && lease_cell_valid_term(&shared_state->lease, NULL) != 0)
		return;
	must_be_current = expects_primary && (reach >= REACH_DATA || !is_own_client());
	if (must_be_current)
		dismissal_enlist();
	else if (guc_stale_reads || reach < REACH_DATA)
		return;
	if (lease_cell_valid_term(&shared_state->lease, NULL) != 0)
		return;
	if (!must_be_current)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot read data because this server does not hold the lease"),
				 errdetail("Another node may have become the primary, and pg_leader.stale_reads is off."),
				 errhint("Connect to the primary and retry the transaction.")));
	while (lease_cell_valid_term(&shared_state->lease, NULL) == 0)
	{
		if (!dismissal_lapse_is_brief())
			dismissal_end_session();
		commits_await_brief_lapse();
	}
}

/*
 * During a switchover, makes a transaction that began after the switchover did read-only, and ends its session.
 * A session may stay if it started as read-only because the server accepted no writes, or if the statement only
 * asks about the server.
 */
static void
refuse_new_transaction(Reach reach)
{
	if (GetCurrentTransactionStartTimestamp() < lifecycle_read().since)
		return;
	process_flags_set_read_only(true);
	if (reach > REACH_NAMES && !was_turned_away && MyBackendType == B_BACKEND)
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("terminating connection due to a switchover"),
				 errhint("Connect to the server that accepts writes, and repeat the transaction.")));
}

/*
 * Returns whether the statements of this process have to be checked, which is so for backends and walsenders
 * of a primary.  Walsenders count because logical subscribers send them SQL.  Parallel workers do not,
 * because their leader process has been checked already.
 */
static bool
is_gated(void)
{
	return (MyBackendType == B_BACKEND || MyBackendType == B_WAL_SENDER) && !RecoveryInProgress();
}

/* Returns whether clients that look for a server which accepts writes should pass this one over. */
static bool
turns_sessions_away(void)
{
	return lifecycle_write_status() == WRITES_REFUSED || lifecycle_has(GATE_ENDING) || certainty_is_stranded();
}

/*
 * Lets a session that was made read-only at its start write, once the server accepts writes.  That includes the
 * current transaction if this is its first statement, because no statement can have asked for it to be read-only.
 * But a serializable transaction that "has_snapshot" is known as read-only to the detection of conflicts, and has
 * to stay so.  Settings cannot be changed during a parallel query.
 */
static void
end_turning_away(bool has_snapshot)
{
	if (turns_sessions_away() || IsInParallelMode())
	{
		began_turned_away = true;
		return;
	}
	was_turned_away = false;
	expects_primary = true;
	SetConfigOption("default_transaction_read_only", "off", PGC_USERSET, read_only_source);
	if (!began_turned_away &&
		!(has_snapshot && strcmp(GetConfigOption("transaction_isolation", false, false), "serializable") == 0))
		process_flags_set_read_only(DefaultXactReadOnly);
}

/*
 * Returns whether this server's sessions have to stop writing, because it has given up being the primary, or
 * disconnects its clients.  The mere lack of the lease only delays their commits.
 */
static bool
has_given_up(void)
{
	return !(lifecycle_has(GATE_OPENING) || lifecycle_has(GATE_WRITE)) || dismissal_is_due();
}

#define STRANDED_HINT	"\"pg_leaderctl list\" shows why the standbys do not follow."

/*
 * Waits until the commits that a statement could see are safe.  That can take hours on a stranded leader, so a
 * write is refused at once there, and a query of users' data is answered or refused.
 *
 * That answer is stale, as another node may have later commits.  A client that has chosen this server as the
 * primary would not expect that, so it has to connect again.
 */
static void
await_safe_data(Reach reach, bool writes)
{
	Assert(MyBackendType == B_BACKEND || MyBackendType == B_WAL_SENDER);
	if (writes)
	{
		if (!certainty_await_writing())
			ereport(ERROR,
					(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
					 errmsg("cannot write because too few standbys follow this server"),
					 errhint(STRANDED_HINT)));
	}
	else if (reach == REACH_OUTCOMES)
		certainty_await_outcomes();
	else if (!certainty_await_reading())
	{
		if (reach == REACH_DATA)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("cannot read data because too few standbys follow this server"),
					 guc_stale_reads ? errdetail("A failover might still lose its last commits.") :
					 errdetail("Another node may have later commits, and pg_leader.stale_reads is off."),
					 errhint("Read from a standby.  " STRANDED_HINT)));
		certainty_await_outcomes();
	}
	else if (reach == REACH_DATA && expects_primary && certainty_is_stranded())
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("terminating connection because too few standbys follow this server"),
				 errdetail("It accepts no writes, and another node may have later commits."),
				 errhint("Connect again.  " STRANDED_HINT)));
}

/*
 * Checks a statement on a primary before it runs.  Depending on what the statement can reveal, this refuses
 * it, or waits until the commits that it could see are safe.  The transaction is made read-only if the server has
 * given up or is stranded, or if the session has not seen it accept writes yet.
 */
static void
pass_gate(Reach reach, bool writes)
{
	if (!is_gated())
		return;
	if (lifecycle_has(GATE_ENDING))
		refuse_new_transaction(reach);
	if (!expects_primary)
		expects_primary = lifecycle_write_status() == WRITES_TAKEN;
	if (reach >= REACH_NAMES)
		refuse_stale_read(reach);
	has_passed = true;
	if (reach >= REACH_CATALOGS)
		await_safe_data(reach, writes);
	if (was_turned_away)
		end_turning_away(true);
	if (has_given_up() || certainty_is_stranded() || (was_turned_away && lifecycle_write_status() == WRITES_REFUSED))
		process_flags_set_read_only(true);
}

/*
 * Has the commit of a statement that writes wait for the lease.  A read-only transaction does not wait, as it can
 * only write temporary tables and notify.
 */
static void
observe_write(void)
{
	if (!XactReadOnly)
		commits_observe_write();
}

/* Returns what reading a table can reveal: the catalogs, or users' data. */
static Reach
reach_of_relation(Oid relation)
{
	switch (relation)
	{
			/*
			 * These catalogs must stay readable without a quorum, for
			 * pg_stat_activity and similar views, for pg_leaderctl, and for a
			 * rejoin.
			 */
		case AuthIdRelationId:
		case DatabaseRelationId:
		case DbRoleSettingRelationId:
		case ExtensionRelationId:
		case NamespaceRelationId:
		case TableSpaceRelationId:
			return REACH_NAMES;
		default:
			return relation < FirstNormalObjectId ? REACH_CATALOGS : REACH_DATA;
	}
}

/* Returns the most that a plan's tables and views can reveal: facts about the server, the catalogs, or users' data. */
static Reach
reach_of_plan(const PlannedStmt *statement)
{
	Reach		reach = REACH_SERVER;
	ListCell   *cell;

	foreach(cell, statement->rtable)
	{
		const RangeTblEntry *entry = lfirst_node(RangeTblEntry, cell);

		if (entry->rtekind == RTE_RELATION && entry->relkind != RELKIND_VIEW)
			reach = Max(reach, reach_of_relation(entry->relid));
	}
	if (reach > REACH_NAMES)
		return reach;

	/* A user's view may have its values in its definition. */
	foreach(cell, statement->rtable)
	{
		const RangeTblEntry *entry = lfirst_node(RangeTblEntry, cell);

		if (entry->relkind == RELKIND_VIEW && stored_objects_is_monitoring_view(entry->relid))
			return REACH_SERVER;
		if (entry->relkind == RELKIND_VIEW && entry->relid >= FirstNormalObjectId)
			reach = REACH_NAMES;
	}
	return reach;
}

/* Returns whether a plan writes or locks rows. */
static bool
plan_writes(const PlannedStmt *statement)
{
	return statement->commandType != CMD_SELECT || statement->hasModifyingCTE || statement->rowMarks != NIL;
}

static bool
sets_role(const VariableSetStmt *statement)
{
	return statement->kind == VAR_SET_VALUE &&
		(pg_strcasecmp(statement->name, "role") == 0 || pg_strcasecmp(statement->name, "session_authorization") == 0);
}

/* Returns what a utility command can reveal to its client. */
static Reach
reach_of_utility(const Node *statement)
{
	switch (nodeTag(statement))
	{
		case T_VariableSetStmt:
			return sets_role((const VariableSetStmt *) statement) ? REACH_NAMES : REACH_SERVER;
		case T_AlterSystemStmt:
		case T_CheckPointStmt:
		case T_VariableShowStmt:
			return REACH_SERVER;
		case T_CopyStmt:
			return REACH_DATA;
		default:
			return REACH_COMMAND;
	}
}

/* Returns whether this session needs the lease for an answer, and the server lacks it. */
static bool
lacks_lease(void)
{
	return expects_primary && lease_cell_valid_term(&shared_state->lease, NULL) == 0 && is_gated();
}

/*
 * Runs before a function is executed, for what no plan shows.  One that reads data or tells the outcome of
 * commits is checked like a query, so that it reveals no commit that a failover could lose.
 */
static void
check_function(Oid function)
{
	switch (function)
	{
		case F_LO_EXPORT:
		case F_LO_GET_OID:
		case F_LO_GET_OID_INT8_INT4:
		case F_LO_LSEEK:
		case F_LO_LSEEK64:
		case F_LO_OPEN:
		case F_LOREAD:
			pass_gate(REACH_DATA, false);
			break;
		case F_LO_CREAT:
		case F_LO_CREATE:
		case F_LO_FROM_BYTEA:
		case F_LO_IMPORT_TEXT:
		case F_LO_IMPORT_TEXT_OID:
		case F_LO_PUT:
		case F_LO_TRUNCATE:
		case F_LO_TRUNCATE64:
		case F_LO_UNLINK:
		case F_LOWRITE:
			pass_gate(REACH_DATA, true);
			if (is_gated())
				observe_write();
			break;
		case F_PG_LAST_COMMITTED_XACT:
		case F_PG_PREPARED_XACT:
		case F_PG_XACT_COMMIT_TIMESTAMP:
		case F_PG_XACT_COMMIT_TIMESTAMP_ORIGIN:
		case F_PG_XACT_STATUS:
		case F_TXID_STATUS:
			pass_gate(REACH_OUTCOMES, false);
			break;

			/*
			 * Sequences and notifications can be written without WAL and
			 * without a transaction ID.  A read-only transaction may notify,
			 * so no error would enlist it.
			 */
		case F_NEXTVAL:
		case F_PG_NOTIFY:
		case F_SETVAL_REGCLASS_INT8:
		case F_SETVAL_REGCLASS_INT8_BOOL:
			if (!is_gated())
				break;
			if (function == F_PG_NOTIFY)
				dismissal_check_write();
			observe_write();
			break;

			/*
			 * The next primary would grant the same advisory lock again.  A
			 * session of a standby may keep its lock through a promotion.
			 */
		case F_PG_ADVISORY_LOCK_INT8:
		case F_PG_ADVISORY_LOCK_INT4_INT4:
		case F_PG_ADVISORY_LOCK_SHARED_INT8:
		case F_PG_ADVISORY_LOCK_SHARED_INT4_INT4:
		case F_PG_ADVISORY_XACT_LOCK_INT8:
		case F_PG_ADVISORY_XACT_LOCK_INT4_INT4:
		case F_PG_ADVISORY_XACT_LOCK_SHARED_INT8:
		case F_PG_ADVISORY_XACT_LOCK_SHARED_INT4_INT4:
		case F_PG_TRY_ADVISORY_LOCK_INT8:
		case F_PG_TRY_ADVISORY_LOCK_INT4_INT4:
		case F_PG_TRY_ADVISORY_LOCK_SHARED_INT8:
		case F_PG_TRY_ADVISORY_LOCK_SHARED_INT4_INT4:
		case F_PG_TRY_ADVISORY_XACT_LOCK_INT8:
		case F_PG_TRY_ADVISORY_XACT_LOCK_INT4_INT4:
		case F_PG_TRY_ADVISORY_XACT_LOCK_SHARED_INT8:
		case F_PG_TRY_ADVISORY_XACT_LOCK_SHARED_INT4_INT4:
			dismissal_check_write();
			break;
		default:
			/* The planner calls functions too, and so does the fast path. */
			if (!has_passed && lacks_lease() && stored_objects_affect_function(function))
				refuse_stale_read(REACH_NAMES);
			break;
	}
}

/*
 * Runs after planning, and makes a query that reads users' data wait until the commits that it could see are
 * safe.  A wait at the start of the executor would come too late, since the snapshot has been taken by then.  In
 * READ COMMITTED, a query that waits here takes its snapshot afterwards, and so sees the commits that it has
 * waited for.
 */
static void
check_plan(const PlannedStmt *statement)
{
	if (reach_of_plan(statement) == REACH_DATA)
		pass_gate(REACH_DATA, plan_writes(statement));
}

/*
 * Runs before a plan is executed, and lets pass_gate() refuse or delay it.  A statement that writes or locks
 * rows also enlists its session as one to disconnect if this primary may have been replaced.
 *
 * A plan is marked if it depends on stored objects in any way.  That does not count for the queries that pg_leader's
 * own functions make within a statement about the server.
 */
static void
start_executor(const QueryDesc *query, int flags)
{
	const PlannedStmt *statement = query->plannedstmt;
	bool		writes = (flags & EXEC_FLAG_EXPLAIN_ONLY) == 0 && is_gated() && plan_writes(statement);
	Reach		reach = reach_of_plan(statement);

	if (reach == REACH_SERVER && !has_passed && session_hook_is_marked(statement) && lacks_lease())
		reach = REACH_NAMES;
	if (writes)
		dismissal_check_write();
	pass_gate(reach, writes);
	if (writes)
		observe_write();
}

/* Returns whether the statement is COMMIT PREPARED or ROLLBACK PREPARED. */
static bool
is_second_phase(const Node *statement)
{
	TransactionStmtKind kind;

	if (!IsA(statement, TransactionStmt))
		return false;
	kind = ((const TransactionStmt *) statement)->kind;
	return kind == TRANS_STMT_COMMIT_PREPARED || kind == TRANS_STMT_ROLLBACK_PREPARED;
}

/*
 * Returns whether a utility command is useful only on the current primary, because it writes or uses
 * notifications.
 */
static bool
needs_primary(Node *statement)
{
	if (IsA(statement, ListenStmt) || IsA(statement, NotifyStmt) || is_second_phase(statement))
		return true;

	/*
	 * PREPARE does not count, as the prepared statement writes only when it
	 * is executed.
	 */
	return reach_of_utility(statement) != REACH_SERVER && !IsA(statement, PrepareStmt) &&
		GetCommandLogLevel(statement) <= LOGSTMT_MOD;
}

/* Returns whether a utility command writes WAL, although a read-only transaction may run it. */
static bool
is_maintenance(const Node *statement)
{
	return IsA(statement, VacuumStmt) || IsA(statement, ReindexStmt) ||
		(IsA(statement, LockStmt) && ((const LockStmt *) statement)->mode > RowExclusiveLock);
}

/*
 * Returns whether no failover may take a utility command back.  The nodes' own role and functions are among the roles,
 * privileges and extensions, and a change of a subscription also acts at its publisher.
 */
static bool
must_be_confirmed(const Node *statement)
{
	switch (nodeTag(statement))
	{
		case T_AlterDefaultPrivilegesStmt:
		case T_AlterExtensionContentsStmt:
		case T_AlterExtensionStmt:
		case T_AlterRoleSetStmt:
		case T_AlterRoleStmt:
		case T_AlterSubscriptionStmt:
		case T_CreateExtensionStmt:
		case T_CreateRoleStmt:
		case T_CreateSubscriptionStmt:
		case T_DropOwnedStmt:
		case T_DropRoleStmt:
		case T_DropSubscriptionStmt:
		case T_GrantRoleStmt:
		case T_GrantStmt:
		case T_ReassignOwnedStmt:
			return true;
		case T_AlterObjectSchemaStmt:
			return ((const AlterObjectSchemaStmt *) statement)->objectType == OBJECT_EXTENSION;
		case T_DropStmt:
			return ((const DropStmt *) statement)->removeType == OBJECT_EXTENSION;
		case T_RenameStmt:
			return ((const RenameStmt *) statement)->renameType == OBJECT_ROLE;
		default:
			return false;
	}
}

/*
 * Runs a utility command, once pass_gate() has had the chance to refuse or delay it.  COMMIT PREPARED and
 * ROLLBACK PREPARED also wait for a quorum here.
 */
static void
process_utility(Node *statement, const UtilityCall *call)
{
	bool		ends_prepared = is_second_phase(statement) && !RecoveryInProgress();
	bool		writes = is_gated() && needs_primary(statement);

	if (writes && node_role_is_repair(statement))
	{
		node_role_repair(call);
		return;
	}
	if (writes)
		dismissal_check_write();
	else if (is_gated() && is_maintenance(statement))
		dismissal_enlist();

	/*
	 * Transaction control is not checked, because a transaction must always
	 * be able to end.
	 */
	if (!IsA(statement, TransactionStmt))
		pass_gate(reach_of_utility(statement), writes || is_maintenance(statement));
	else if (was_turned_away && is_gated())
	{
		is_chained = castNode(TransactionStmt, statement)->chain;
		if (!IsAbortedTransactionBlockState())
			end_turning_away(IsTransactionBlock());
	}
	if (writes && must_be_confirmed(statement))
		unconfirmed_forbid();
	if (writes && !ends_prepared)
		observe_write();
	if (ends_prepared)
		commits_begin_second_phase();
	session_hook_run_utility(call);
	if (ends_prepared)
		commits_end_second_phase();
}

/* ----------
 * Answers
 * ----------
 */

/* Sees each message to the client.  CommandComplete, PortalSuspended and ReadyForQuery end an answer. */
static void
observe_answer(char type, const char *body)
{
	if (type == 'C' || type == 's' || type == 'Z')
		has_passed = false;
}

/* Returns whether an error is about the state of this server or session, so that the primary need not agree. */
static bool
is_local_error(int code)
{
	switch (ERRCODE_TO_CATEGORY(code))
	{
		case ERRCODE_CONNECTION_EXCEPTION:
		case ERRCODE_INVALID_TRANSACTION_STATE:
		case ERRCODE_TRANSACTION_ROLLBACK:
		case ERRCODE_INSUFFICIENT_RESOURCES:
		case ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE:
		case ERRCODE_OPERATOR_INTERVENTION:
		case ERRCODE_SYSTEM_ERROR:
		case ERRCODE_INTERNAL_ERROR:
			return true;
		default:
			return false;
	}
}

/*
 * A filter of log messages, for a statement that fails before it reaches the gate, as in the parser.  Its error is an
 * answer too, and a later primary may have the table that it misses.  So the error waits for the lease, or gives way
 * to the end of the session.  The errors that may be raised under an LWLock are all local ones.
 */
static bool
hold_stale_error(ErrorData *message)
{
	if (message->elevel == ERROR && message->output_to_client && !has_passed && MyBackendType == B_BACKEND &&
		!is_local_error(message->sqlerrcode) && lacks_lease())
		refuse_stale_read(REACH_NAMES);
	return true;
}

/* ----------
 * Connections
 * ----------
 */

/* Turns default_transaction_read_only on, and remembers the source, so that pass_gate() can undo that. */
static void
make_read_only(GucSource source)
{
	read_only_source = source;
	SetConfigOption("default_transaction_read_only", "on", PGC_USERSET, source);
}

/*
 * Makes a new session read-only if the server accepts no writes, because libpq's target_session_attrs goes by
 * default_transaction_read_only.
 *
 * This runs at the end of the startup transaction, when the session's own value of that setting is known, and
 * has not been reported to the client yet.  A session that is read-only by its own settings is left alone, so
 * that it stays read-only when the lease returns.
 *
 * The end of any later transaction only resets began_turned_away.
 */
static void
finish_startup(XactEvent event, void *arg)
{
	began_turned_away &= is_chained;
	if (!is_starting || event != XACT_EVENT_PRE_COMMIT)
		return;
	is_starting = false;
	if (RecoveryInProgress())
		return;
	expects_primary = !turns_sessions_away();
	if (expects_primary || DefaultXactReadOnly)
		return;
	was_turned_away = true;

	/*
	 * Try changing only the default first.  An override would hide later
	 * reloads from this session, so it is the last resort.
	 */
	make_read_only(PGC_S_DYNAMIC_DEFAULT);
	if (!DefaultXactReadOnly)
		make_read_only(PGC_S_OVERRIDE);
}

/*
 * Turns event triggers off for the sessions that bring standbys back: those of the nodes' role, and a superuser's
 * pg_leaderctl while the server accepts no writes.  A login trigger that writes would wait for those standbys, or fail.
 */
static void
skip_login_triggers(void)
{
	const char *application = client_port_application_name();

	if (GetConfigOption("event_triggers", true, false) == NULL || RecoveryInProgress())
		return;
	if (strcmp(client_port_user(), NODE_ROLE) == 0 ||
		(application != NULL && strcmp(application, "pg_leaderctl") == 0 &&
		 (turns_sessions_away() || !lifecycle_has(GATE_OPEN)) && superuser_arg(get_role_oid(client_port_user(), true))))
		SetConfigOption("event_triggers", "off", PGC_SUSET, PGC_S_OVERRIDE);
}

/*
 * Returns which refusals of this client's login the primary would make too.  A standby that streams has the same roles
 * and databases, and a wrong password should not be tried at each host.  pg_leader's own clients and pg_isready want
 * this very server, so they are not sent on.
 */
static FinalRefusals
final_refusals(void)
{
	const volatile Lifecycle *life = &shared_state->lifecycle;
	const char *application = client_port_application_name();

	if (!turns_sessions_away() || strcmp(client_port_user(), NODE_ROLE) == 0)
		return FINAL_ALL;
	if (application != NULL && (has_prefix(application, "pg_leader") || strcmp(application, "pg_isready") == 0))
		return FINAL_ALL;
	return life->state == SERVER_STREAMING ? FINAL_SHARED : FINAL_RULES;
}

/* Sets up a new backend or walsender.  Runs after authentication, before anything has been sent to the client. */
static void
admit(void)
{
	dismissal_admit();
	skip_login_triggers();

	/*
	 * A walsender reports itself as read-only only while this primary
	 * disconnects its clients for lack of the lease, so that a disconnected
	 * reader of WAL goes on to the node that may have replaced it.
	 */
	is_starting = !am_walsender || dismissal_is_due();
	if (am_walsender)
		standby_auth_admit();
	client_output_before_message(observe_answer);
}

void
write_gate_install(void)
{
	session_hook_mark_plans(stored_objects_affect_query);
	session_hook_after_planning(check_plan);
	session_hook_before_function(check_function);
	session_hook_before_execution(start_executor);
	session_hook_around_utility(process_utility);
	session_hook_after_login(admit);
	RegisterXactCallback(finish_startup, NULL);
	commits_install();
	dismissal_install();
	log_hook_add_filter(hold_stale_error);
	login_refusal_install(final_refusals);
}
