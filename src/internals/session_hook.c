/*-------------------------------------------------------------------------
 *
 * session_hook.c
 *		Calls pg_leader when a client logs in, and for each statement.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* Only a pointer to struct Port is used here, so the headers of the libraries behind its fields are not needed. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "catalog/objectaccess.h"
#include "catalog/pg_proc.h"
#include "executor/executor.h"
#include "internals/callback_list.h"
#include "internals/session_hook.h"
#include "libpq/auth.h"
#include "optimizer/planner.h"
#include "tcop/utility.h"

/* ----------
 * Logins
 * ----------
 */

static CALLBACK_LIST(LoginCallback) login_callbacks;
static ClientAuthentication_hook_type previous_authentication = NULL;

static void
end_authentication(Port *port, int status)
{
	if (previous_authentication != NULL)
		previous_authentication(port, status);
	if (status != STATUS_OK)
		return;
	for (int i = 0; i < login_callbacks.count; i++)
		login_callbacks.items[i] ();
}

void
session_hook_after_login(LoginCallback callback)
{
	if (login_callbacks.count == 0)
	{
		previous_authentication = ClientAuthentication_hook;
		ClientAuthentication_hook = end_authentication;
	}
	callback_list_add(login_callbacks, callback);
}

/* ----------
 * Queries
 * ----------
 */

static CALLBACK_LIST(PlanCallback) plan_callbacks;
static planner_hook_type next_planner = NULL;
static QueryTest marking_test = NULL;

/* The mark is a dependency on pg_proc, which can at most cause the query to be planned again. */
static PlannedStmt *
announce_plan(PlannedStmt *plan, bool is_marked)
{
	if (is_marked)
		plan->relationOids = lappend_oid(plan->relationOids, ProcedureRelationId);
	for (int i = 0; i < plan_callbacks.count; i++)
		plan_callbacks.items[i] (plan);
	return plan;
}

#if PG_VERSION_NUM >= 190000
static PlannedStmt *
plan_query(Query *query, const char *text, int options, ParamListInfo parameters, struct ExplainState *explain)
{
	bool		is_marked = marking_test != NULL && marking_test(query);

	return announce_plan(next_planner(query, text, options, parameters, explain), is_marked);
}
#else
static PlannedStmt *
plan_query(Query *query, const char *text, int options, ParamListInfo parameters)
{
	bool		is_marked = marking_test != NULL && marking_test(query);

	return announce_plan(next_planner(query, text, options, parameters), is_marked);
}
#endif

static void
install_planner_once(void)
{
	if (next_planner != NULL)
		return;
	next_planner = planner_hook != NULL ? planner_hook : standard_planner;
	planner_hook = plan_query;
}

void
session_hook_after_planning(PlanCallback callback)
{
	install_planner_once();
	callback_list_add(plan_callbacks, callback);
}

void
session_hook_mark_plans(QueryTest test)
{
	Assert(marking_test == NULL);
	install_planner_once();
	marking_test = test;
}

bool
session_hook_is_marked(const PlannedStmt *plan)
{
	return list_member_oid(plan->relationOids, ProcedureRelationId);
}

static CALLBACK_LIST(ExecutorCallback) executor_callbacks;
static ExecutorStart_hook_type next_executor_start;

static void
start_executor(QueryDesc *query, int flags)
{
	for (int i = 0; i < executor_callbacks.count; i++)
		executor_callbacks.items[i] (query, flags);
	next_executor_start(query, flags);
}

void
session_hook_before_execution(ExecutorCallback callback)
{
	if (executor_callbacks.count == 0)
	{
		next_executor_start = ExecutorStart_hook != NULL ? ExecutorStart_hook : standard_ExecutorStart;
		ExecutorStart_hook = start_executor;
	}
	callback_list_add(executor_callbacks, callback);
}

/* ----------
 * Functions
 * ----------
 */

static CALLBACK_LIST(FunctionCallback) function_callbacks;
static object_access_hook_type previous_object_access = NULL;

static void
access_object(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *argument)
{
	if (previous_object_access != NULL)
		previous_object_access(access, class_id, object_id, sub_id, argument);
	if (access != OAT_FUNCTION_EXECUTE)
		return;
	for (int i = 0; i < function_callbacks.count; i++)
		function_callbacks.items[i] (object_id);
}

void
session_hook_before_function(FunctionCallback callback)
{
	if (function_callbacks.count == 0)
	{
		previous_object_access = object_access_hook;
		object_access_hook = access_object;
	}
	callback_list_add(function_callbacks, callback);
}

/* ----------
 * Utility commands
 * ----------
 */

struct UtilityCall
{
	int			wrappers_left;	/* number of wrappers not entered yet */

	/* The arguments of ProcessUtility(). */
	PlannedStmt *statement;
	const char *text;
	bool		read_only_tree;
	ProcessUtilityContext context;
	ParamListInfo parameters;
	QueryEnvironment *environment;
	DestReceiver *receiver;
	QueryCompletion *completion;
};

static CALLBACK_LIST(UtilityWrapper) utility_wrappers;
static ProcessUtility_hook_type next_process_utility;

/*
 * Enters the next of pg_leader's wrappers around a utility command; after the last one, hands the command to
 * earlier libraries and to the server.
 */
void
session_hook_run_utility(const UtilityCall *call)
{
	if (call->wrappers_left > 0)
	{
		UtilityCall inner = *call;

		inner.wrappers_left--;
		utility_wrappers.items[inner.wrappers_left] (call->statement->utilityStmt, &inner);
	}
	else
		next_process_utility(call->statement, call->text, call->read_only_tree, call->context, call->parameters,
							 call->environment, call->receiver, call->completion);
}

bool
session_hook_is_top_level(const UtilityCall *call)
{
	return call->context == PROCESS_UTILITY_TOPLEVEL;
}

static void
process_utility(PlannedStmt *statement, const char *text, bool read_only_tree, ProcessUtilityContext context,
				ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *receiver,
				QueryCompletion *completion)
{
	const UtilityCall call = {
		utility_wrappers.count, statement, text, read_only_tree, context, parameters, environment, receiver, completion
	};

	session_hook_run_utility(&call);
}

void
session_hook_around_utility(UtilityWrapper wrapper)
{
	if (utility_wrappers.count == 0)
	{
		next_process_utility = ProcessUtility_hook != NULL ? ProcessUtility_hook : standard_ProcessUtility;
		ProcessUtility_hook = process_utility;
	}
	callback_list_add(utility_wrappers, wrapper);
}
