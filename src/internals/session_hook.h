/*-------------------------------------------------------------------------
 *
 * session_hook.h
 *		Calls pg_leader when a client logs in, and for each statement.
 *
 * Callbacks are added in _PG_init(), and run in backends, walsenders and background workers.  Each may refuse
 * with an error.  Those of one kind run in the order in which they were added, unless their function says otherwise.
 * A hook of the server is set only if it has a callback.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_HOOK_H
#define PG_LEADER_SESSION_HOOK_H

#include "executor/execdesc.h"
#include "nodes/parsenodes.h"

/* A utility command on its way to the server's own code. */
typedef struct UtilityCall UtilityCall;

typedef void (*LoginCallback) (void);
typedef bool (*QueryTest) (Query *query);
typedef void (*PlanCallback) (const PlannedStmt *plan);
typedef void (*ExecutorCallback) (const QueryDesc *query, int flags);
typedef void (*FunctionCallback) (Oid function);
typedef void (*UtilityWrapper) (Node *statement, const UtilityCall *call);

/*
 * Calls "callback" after a successful authentication, before the client is
 * told of it.  The hooks of earlier libraries have run by then, and
 * client_port.h identifies the client.
 */
extern void session_hook_after_login(LoginCallback callback);

/*
 * Calls "callback" when a query has been planned, before the snapshot for its
 * execution is taken.
 */
extern void session_hook_after_planning(PlanCallback callback);

/*
 * Has "test" see each query before it is planned, and marks the plan if it returns true.  The mark stays with a cached
 * plan.  A plan that reads pg_proc counts as marked too.  There can be only one such test.
 */
extern void session_hook_mark_plans(QueryTest test);
extern bool session_hook_is_marked(const PlannedStmt *plan);

/* Calls "callback" before the executor starts a plan, and before the hooks of earlier libraries. */
extern void session_hook_before_execution(ExecutorCallback callback);

/*
 * Calls "callback" before a function is executed, when the privilege to call
 * it has been checked.  This includes fast-path calls and PL/pgSQL's simple
 * expressions, which need no executor.  The hooks of earlier libraries have
 * run by then.
 */
extern void session_hook_before_function(FunctionCallback callback);

/*
 * Calls "wrapper" in place of each utility command.  The wrapper has the command executed by passing "call" to
 * session_hook_run_utility().  The wrapper that was added last is the outermost.
 */
extern void session_hook_around_utility(UtilityWrapper wrapper);
extern void session_hook_run_utility(const UtilityCall *call);

/* Has the client sent this command itself, rather than a function or another command? */
extern bool session_hook_is_top_level(const UtilityCall *call);

#endif							/* PG_LEADER_SESSION_HOOK_H */
