/*-------------------------------------------------------------------------
 *
 * sessions.c
 *		What clients may do, and who may follow: only the leader writes, and
 *		only from it does a member take WAL.
 *
 * Runs in backends and walsenders.  On a primary that leads, a statement pays for
 * a look at the lease (lease_cell.h), which takes no lock.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/*
 * What of struct Port depends on libraries comes behind the fields that are used
 * here, or has the same size without them; so their headers are not needed.
 */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include <signal.h>

#include "access/parallel.h"
#include "access/transam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_class.h"
#include "config.h"
#include "executor/executor.h"
#include "failover/commits.h"
#include "failover/member_name.h"
#include "failover/name_guard.h"
#include "failover/sessions.h"
#include "failover/walsenders.h"
#include "libpq/auth.h"
#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "replication/walsender.h"
#include "shared/shared_state.h"
#include "storage/latch.h"
#include "tcop/utility.h"
#include "utils/guc.h"

/* A member's former walsender has so long to end. */
#define END_INTERVAL_US			1000
#define END_ATTEMPTS			2000

static ExecutorStart_hook_type previous_executor_start = NULL;
static ProcessUtility_hook_type previous_process_utility = NULL;
static ClientAuthentication_hook_type previous_client_authentication = NULL;

/* Authenticated, but the settings of role and database are still to be applied. */
static bool is_starting = false;

/* This session was made read-only because the server took no writes; and how. */
static bool was_turned_away = false;
static GucSource read_only_source;

/* ----------
 * Statements
 * ----------
 */

/*
 * Before a statement on a primary; touches_data: it reads or writes what clients
 * have stored.  Subscribers of the database send theirs to walsenders.
 */
static void
pass_gate(bool touches_data)
{
	if ((MyBackendType != B_BACKEND && MyBackendType != B_WAL_SENDER) || RecoveryInProgress())
		return;
	if (touches_data)
		commits_await_certainty();
	if (!commits_are_taken())
		XactReadOnly = true;
	else if (was_turned_away)
	{
		was_turned_away = false;
		SetConfigOption("default_transaction_read_only", "off", PGC_USERSET, read_only_source);
	}
}

/* What is said of the server itself can be asked at any time. */
static bool
touches_data(const PlannedStmt *statement)
{
	ListCell   *cell;

	foreach(cell, statement->rtable)
	{
		const RangeTblEntry *entry = lfirst_node(RangeTblEntry, cell);

		if (entry->rtekind == RTE_RELATION && entry->relkind != RELKIND_VIEW &&
			entry->relid >= FirstNormalObjectId)
			return true;
	}
	return false;
}

static void
start_executor(QueryDesc *query, int flags)
{
	if (!IsParallelWorker())
		pass_gate(touches_data(query->plannedstmt));
	if (previous_executor_start != NULL)
		previous_executor_start(query, flags);
	else
		standard_ExecutorStart(query, flags);
}

/* COMMIT PREPARED, ROLLBACK PREPARED */
static bool
is_second_phase(const Node *statement)
{
	TransactionStmtKind kind;

	if (!IsA(statement, TransactionStmt))
		return false;
	kind = ((const TransactionStmt *) statement)->kind;
	return kind == TRANS_STMT_COMMIT_PREPARED || kind == TRANS_STMT_ROLLBACK_PREPARED;
}

static void
process_utility(PlannedStmt *statement, const char *query, bool read_only_tree,
				ProcessUtilityContext context, ParamListInfo parameters,
				QueryEnvironment *environment, DestReceiver *receiver,
				QueryCompletion *completion)
{
	ProcessUtility_hook_type next = previous_process_utility != NULL ?
	previous_process_utility : standard_ProcessUtility;
	bool		ends_prepared = is_second_phase(statement->utilityStmt) && !RecoveryInProgress();

	/* Transactions must always be able to end. */
	if (!IsA(statement->utilityStmt, TransactionStmt))
		pass_gate(!IsA(statement->utilityStmt, VariableSetStmt) &&
				  !IsA(statement->utilityStmt, VariableShowStmt));
	if (ends_prepared)
		commits_begin_second_phase();
	next(statement, query, read_only_tree, context, parameters, environment,
		 receiver, completion);
	if (ends_prepared)
		commits_end_second_phase();
}

/* ----------
 * Connections
 * ----------
 */

static void
end_walsender(pid_t pid, int32 node_id)
{
	if (!walsenders_include(pid))
		return;
	(void) kill(pid, SIGTERM);
	for (int i = 0; i < END_ATTEMPTS && walsenders_include(pid); i++)
		pg_usleep(END_INTERVAL_US);
	if (walsenders_include(pid))
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("process %d still serves node %d", (int) pid, node_id)));
}

/*
 * A connection that has died unnoticed would count as another node, so that one
 * node could confirm a commit twice.  Until it has ended it keeps its place, for
 * whoever tries next.
 */
static void
replace_walsender(int32 node_id)
{
	pg_atomic_uint32 *follower = &shared_state->failover.followers[node_id];
	uint32		former = pg_atomic_read_u32(follower);

	do
		end_walsender((pid_t) former, node_id);
	while (!pg_atomic_compare_exchange_u32(follower, &former, MyProcPid));
}

/*
 * What a member takes WAL from has to be the leader, elected at least; and who takes
 * it as a member has to be one, as commits count by that.
 */
static void
admit_member(const char *name)
{
	int32		node_id = member_name_node(name);
	PublishedState *published = palloc(sizeof(*published));

	if (!shared_state_read(published) || published->raft.leader_id != config_node_id)
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("node %d is not the leader, so node %d cannot follow it",
						config_node_id, node_id)));
	if (!member_name_is_genuine(published, name))
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION),
				 errmsg(MEMBER_NAME_REFUSAL, node_id),
				 errhint(MEMBER_NAME_HINT, node_id)));
	pfree(published);
	replace_walsender(node_id);
}

/* What the session will be called is taken from the list later on. */
static void
cut_name(Port *port)
{
	ListCell   *cell = list_head(port->guc_options);

	member_name_cut(port->application_name);
	while (cell != NULL)
	{
		const char *option = lfirst(cell);

		cell = lnext(port->guc_options, cell);
		if (strcmp(option, "application_name") == 0)
			member_name_cut(lfirst(cell));
		cell = lnext(port->guc_options, cell);
	}
}

static void
make_read_only(GucSource source)
{
	read_only_source = source;
	SetConfigOption("default_transaction_read_only", "on", PGC_USERSET, source);
}

/*
 * libpq's target_session_attrs goes by default_transaction_read_only.  This runs at
 * the end of the startup transaction, when the session's own value is known and has
 * not been reported yet: one that is read-only by its own settings must stay so.
 */
static void
finish_startup(XactEvent event, void *arg)
{
	if (!is_starting || event != XACT_EVENT_PRE_COMMIT)
		return;
	is_starting = false;
	if (DefaultXactReadOnly || RecoveryInProgress() || commits_are_taken())
		return;
	was_turned_away = true;

	/* An override would hide later reloads, so it is the last resort. */
	make_read_only(PGC_S_DYNAMIC_DEFAULT);
	if (!DefaultXactReadOnly)
		make_read_only(PGC_S_OVERRIDE);
}

/* After authentication; nothing has been told to the client yet. */
static void
admit(Port *port, int status)
{
	if (previous_client_authentication != NULL)
		previous_client_authentication(port, status);
	if (status != STATUS_OK)
		return;
	is_starting = !am_walsender;
	if (am_walsender && member_name_node(port->application_name) != RAFT_NO_NODE)
	{
		admit_member(port->application_name);
		cut_name(port);
	}
	if (am_walsender)
		name_guard_begin(member_name_node(port->application_name));
}

void
sessions_install(void)
{
	previous_executor_start = ExecutorStart_hook;
	ExecutorStart_hook = start_executor;
	previous_process_utility = ProcessUtility_hook;
	ProcessUtility_hook = process_utility;
	previous_client_authentication = ClientAuthentication_hook;
	ClientAuthentication_hook = admit;
	RegisterXactCallback(finish_startup, NULL);
	commits_install();
}
