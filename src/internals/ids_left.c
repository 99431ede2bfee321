/*-------------------------------------------------------------------------
 *
 * ids_left.c
 *		How many transaction IDs and multixact IDs a primary has left.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/multixact.h"
#include "access/transam.h"
#include "access/xlog.h"
#include "internals/ids_left.h"
#include "storage/lwlock.h"

#if PG_VERSION_NUM < 170000
#define TransamVariables	ShmemVariableCache
#endif

/* PostgreSQL stops assigning multixact IDs this far before the wraparound, and does not export that limit. */
#define MULTIXACT_RESERVE	3000000

/* Returns how many IDs lie from "next" up to "limit", or 0 if "next" is past it.  IDs are compared modulo 2^32. */
static uint32
distance(uint32 next, uint32 limit)
{
	return (uint32) Max((int32) (limit - next), 0);
}

/* Sets "left" to the number of transaction IDs that remain, or returns false if their lock is taken. */
static bool
read_transactions(uint32 *left)
{
	if (!LWLockConditionalAcquire(XidGenLock, LW_SHARED))
		return false;
	*left = distance(XidFromFullTransactionId(TransamVariables->nextXid), TransamVariables->xidStopLimit);
	LWLockRelease(XidGenLock);
	return true;
}

/* Sets "left" to the number of multixact IDs that remain, or returns false if their lock is taken. */
static bool
read_multixacts(uint32 *left)
{
	MultiXactId oldest;
	MultiXactId next;

	/*
	 * ReadMultiXactIdRange() takes the same lock in shared mode.  It cannot
	 * block, because a process that holds the lock gets it again at once.
	 */
	if (!LWLockConditionalAcquire(MultiXactGenLock, LW_SHARED))
		return false;
	ReadMultiXactIdRange(&oldest, &next);
	LWLockRelease(MultiXactGenLock);
	*left = distance(next, oldest + (MaxMultiXactId >> 1) - MULTIXACT_RESERVE);
	return true;
}

bool
ids_left_read(IdsLeft *ids)
{
	IdsLeft		found = {.is_known = !RecoveryInProgress()};

	if (found.is_known && (!read_transactions(&found.transactions) || !read_multixacts(&found.multixacts)))
		return false;
	*ids = found;
	return true;
}
