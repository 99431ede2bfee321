/*-------------------------------------------------------------------------
 *
 * stored_objects.c
 *		Tells whether a query's answer may depend on what users have stored, even if its plan reads no table.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_class.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "failover/commit/stored_objects.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

static bool
has_prefix(const char *name, const char *prefix)
{
	return strncmp(name, prefix, strlen(prefix)) == 0;
}

bool
stored_objects_is_monitoring_view(Oid view)
{
	const char *name = get_rel_name(view);

	return name != NULL &&
		(has_prefix(name, "pg_leader_") || has_prefix(name, "pg_stat_") || has_prefix(name, "pg_replication_"));
}

/* ----------
 * Types and functions
 * ----------
 */

/* Returns whether a type is a user's, or one such as regclass, whose values are the names of objects. */
static bool
is_type_of_objects(Oid type)
{
	HeapTuple	tuple = type < FirstNormalObjectId ? SearchSysCache1(TYPEOID, ObjectIdGetDatum(type)) : NULL;
	const char *name;
	bool		result;

	if (!HeapTupleIsValid(tuple))
		return true;
	name = NameStr(((Form_pg_type) GETSTRUCT(tuple))->typname);
	result = has_prefix(name, "reg") || has_prefix(name, "_reg");
	ReleaseSysCache(tuple);
	return result;
}

/*
 * Returns whether a built-in function that is not immutable could look up an object.  For that it has to take or return
 * an OID or a name.  A text is taken for a name if the function is stable, and has no value such as a time or a
 * document that the text could be about.  Volatile functions with a text, such as pg_ls_dir(), act on the server.
 */
static bool
may_look_up(const FormData_pg_proc *function)
{
	const Oid  *types = function->proargtypes.values;
	bool		has_text = false;
	bool		has_value = false;

	/* An input function gets the OID of its own type. */
	if (function->pronargs > 0 && types[0] == CSTRINGOID)
		return false;
	for (int i = 0; i < function->pronargs; i++)
	{
		if (types[i] == OIDOID || is_type_of_objects(types[i]))
			return true;
		if (types[i] == TEXTOID || types[i] == NAMEOID || types[i] == TEXTARRAYOID)
			has_text = true;
		else if (types[i] != BOOLOID && types[i] != INT2OID)
			has_value = true;
	}
	return function->provolatile == PROVOLATILE_STABLE &&
		((has_text && !has_value) || function->prorettype == NAMEOID || function->prorettype == NAMEARRAYOID ||
		 is_type_of_objects(function->prorettype));
}

/* Of users' functions nothing is known, and their very bodies may have been replaced. */
static bool
judge_function(Oid function)
{
	HeapTuple	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	const FormData_pg_proc *form;
	const char *name;
	bool		result;

	if (!HeapTupleIsValid(tuple))
		return true;
	form = (const FormData_pg_proc *) GETSTRUCT(tuple);
	name = NameStr(form->proname);
	if (function >= FirstNormalObjectId)
		result = !has_prefix(name, "pg_leader_");
	else
		result = form->provolatile != PROVOLATILE_IMMUTABLE && !has_prefix(name, "pg_stat_") &&
			strcmp(name, "current_setting") != 0 && strcmp(name, "current_database") != 0 && may_look_up(form);
	ReleaseSysCache(tuple);
	return result;
}

/* The signatures of built-in functions do not change, so each is judged only once. */
bool
stored_objects_affect_function(Oid function)
{
	static bool is_judged[FirstUnpinnedObjectId];
	static bool verdicts[FirstUnpinnedObjectId];

	if (function >= FirstUnpinnedObjectId)
		return judge_function(function);
	if (!is_judged[function])
	{
		verdicts[function] = judge_function(function);
		is_judged[function] = true;
	}
	return verdicts[function];
}

/* ----------
 * Queries
 * ----------
 */

/* Returns the view that the rewriter has replaced by this subquery, or InvalidOid.  Version 15 has it inside. */
static Oid
view_behind(const RangeTblEntry *entry)
{
	if (entry->relkind != RELKIND_VIEW && entry->subquery->rtable != NIL)
	{
		entry = linitial_node(RangeTblEntry, entry->subquery->rtable);
		if (entry->rtekind != RTE_RELATION)
			return InvalidOid;
	}
	return entry->relkind == RELKIND_VIEW ? entry->relid : InvalidOid;
}

static bool
check_function(Oid function, void *context)
{
	return stored_objects_affect_function(function);
}

static bool walk(Node *node, void *context);

/* Version 15 declares a walker without parameters, which C23 takes to mean that it has none. */
#define WALKER		((void *) walk)

/* The definition of a built-in view is no part of the query, nor is that of one for monitoring. */
static bool
affects_entry(RangeTblEntry *entry)
{
	Oid			view;

	if (entry->rtekind != RTE_SUBQUERY)
		return entry->rtekind == RTE_RELATION && entry->relid >= FirstNormalObjectId;
	view = view_behind(entry);
	if (OidIsValid(view))
		return view >= FirstNormalObjectId && !stored_objects_is_monitoring_view(view);
	return walk((Node *) entry->subquery, NULL);
}

static bool
walk(Node *node, void *context)
{
	ListCell   *cell;

	if (node == NULL)
		return false;
	switch (nodeTag(node))
	{
		case T_Query:
			/* Most queries have a table, and so cost next to nothing. */
			foreach(cell, ((Query *) node)->rtable)
			{
				if (affects_entry(lfirst(cell)))
					return true;
			}
			return query_tree_walker((Query *) node, WALKER, NULL, QTW_IGNORE_RT_SUBQUERIES);
		case T_ArrayCoerceExpr:
		case T_ArrayExpr:
		case T_CoerceToDomain:
		case T_CoerceViaIO:
		case T_Const:
		case T_Param:
		case T_RelabelType:
		case T_RowExpr:
			if (is_type_of_objects(exprType(node)))
				return true;
			break;
		case T_CollateExpr:
			if (((CollateExpr *) node)->collOid >= FirstNormalObjectId)
				return true;
			break;
		case T_SQLValueFunction:
			return ((SQLValueFunction *) node)->op == SVFOP_CURRENT_SCHEMA;
		default:
			break;
	}
	return check_functions_in_node(node, check_function, NULL) || expression_tree_walker(node, WALKER, NULL);
}

bool
stored_objects_affect_query(Query *query)
{
	return walk((Node *) query, NULL);
}
