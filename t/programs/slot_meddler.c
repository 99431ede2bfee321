/*-------------------------------------------------------------------------
 *
 * slot_meddler.c
 *		A server module for tests, which keeps a primary from logging its
 *		replication slots, logs a list that it would never write, or delays
 *		the dropping of slots.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "fmgr.h"
#include "miscadmin.h"
#include "storage/lwlock.h"
#include "utils/builtins.h"

PG_MODULE_MAGIC;

PG_FUNCTION_INFO_V1(stop_logging_slots);
PG_FUNCTION_INFO_V1(stop_dropping_slots);
PG_FUNCTION_INFO_V1(log_slot_list);

/* The lock outlasts the statement: only an abort releases LWLocks. */
Datum
stop_logging_slots(PG_FUNCTION_ARGS)
{
	LWLockAcquire(&GetNamedLWLockTranche("pg_leader slots")[0].lock, LW_EXCLUSIVE);
	PG_RETURN_VOID();
}

/* Likewise.  A checkpoint can still save the slots. */
Datum
stop_dropping_slots(PG_FUNCTION_ARGS)
{
	LWLockAcquire(ReplicationSlotAllocationLock, LW_SHARED);
	PG_RETURN_VOID();
}

Datum
log_slot_list(PG_FUNCTION_ARGS)
{
	Oid			database = MyDatabaseId;

	MyDatabaseId = InvalidOid;
	DirectFunctionCall4(pg_logical_emit_message_bytea, BoolGetDatum(false),
						CStringGetTextDatum("pg_leader slots"), PG_GETARG_DATUM(0), BoolGetDatum(false));
	MyDatabaseId = database;
	PG_RETURN_VOID();
}
