/*-------------------------------------------------------------------------
 *
 * sequences.c
 *		Finds the WAL that the numbers which a transaction has drawn from sequences rest on.
 *
 * No hook tells which sequence a call of nextval() uses.  But each use locks it until the end of the transaction, also
 * that of an identity column, of a cached number, or of a subtransaction that is rolled back.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "failover/commit/sequences.h"
#include "failover/wal/wal_end.h"
#include "internals/own_locks.h"
#include "shared/shared_state.h"
#include "storage/bufmgr.h"
#include "utils/rel.h"

/* Returns the end of the latest record of a locked relation if that is a logged sequence, and otherwise 0. */
static XLogRecPtr
end_of_sequence(Oid oid)
{
	Relation	relation = RelationIdGetRelation(oid);
	XLogRecPtr	end = InvalidXLogRecPtr;

	if (relation == NULL)
		return end;
	if (relation->rd_rel->relkind == RELKIND_SEQUENCE && RelationIsPermanent(relation))
	{
		Buffer		buffer = ReadBuffer(relation, 0);

		LockBuffer(buffer, BUFFER_LOCK_SHARE);
		end = BufferGetLSNAtomic(buffer);
		UnlockReleaseBuffer(buffer);
	}
	RelationClose(relation);
	return end;
}

XLogRecPtr
sequences_end(void)
{
	XLogRecPtr	end = InvalidXLogRecPtr;
	List	   *relations;
	ListCell   *cell;

	/* Unless others are writing, the quorum has all WAL. */
	if (pg_atomic_read_u64(&shared_state->failover.committed) >= wal_end())
		return end;
	relations = own_locks_for_writing();
	foreach(cell, relations)
	{
		XLogRecPtr	record_end = end_of_sequence(lfirst_oid(cell));

		end = Max(end, record_end);
	}
	list_free(relations);
	return end;
}
