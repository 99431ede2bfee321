/*-------------------------------------------------------------------------
 *
 * sql_changes.c
 *		Handles the argument that lists changes of the shared configuration.  It may hold passwords,
 *		which no log must show.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "executor/executor.h"
#include "failover/shared_config/config_files.h"
#include "sql/sql_changes.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/formatting.h"
#include "utils/tuplestore.h"

/*
 * Converts a JSON object of settings to a list of SharedSetting, with the names in lower case.  It
 * calls json_each_text() directly.  A query is avoided because auto_explain would log its plan and
 * parameters, which may hold passwords.
 */
List *
sql_changes_parse(Datum changes)
{
	LOCAL_FCINFO(call, 1);
	ReturnSetInfo rows = {.type = T_ReturnSetInfo,.allowedModes = SFRM_Materialize};
	FmgrInfo	function;
	TupleTableSlot *slot;
	List	   *pairs = NIL;

	rows.econtext = CreateStandaloneExprContext();
	fmgr_info(F_JSON_EACH_TEXT, &function);
	InitFunctionCallInfoData(*call, &function, 1, InvalidOid, NULL, (Node *) &rows);
	call->args[0].value = changes;
	call->args[0].isnull = false;
	(void) FunctionCallInvoke(call);

	slot = MakeSingleTupleTableSlot(rows.setDesc, &TTSOpsMinimalTuple);
	while (tuplestore_gettupleslot(rows.setResult, true, false, slot))
	{
		SharedSetting *pair = palloc(sizeof(*pair));
		bool		is_null;
		const char *name = TextDatumGetCString(slot_getattr(slot, 1, &is_null));
		Datum		value = slot_getattr(slot, 2, &is_null);

		pair->name = asc_tolower(name, strlen(name));
		pair->value = is_null ? NULL : TextDatumGetCString(value);
		pairs = lappend(pairs, pair);
	}
	ExecDropSingleTupleTableSlot(slot);
	tuplestore_end(rows.setResult);
	return pairs;
}

/*
 * Error context callback that hides the statement from the log.  It hides the context too, because
 * that of an outer function may quote a statement.
 */
static void
hide_statement(void *argument)
{
	(void) errhidestmt(true);
	(void) errhidecontext(true);
}

void
sql_changes_hide_statement(ErrorContextCallback *callback)
{
	callback->callback = hide_statement;
	callback->arg = NULL;
	callback->previous = error_context_stack;
	error_context_stack = callback;
}
