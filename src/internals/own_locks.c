/*-------------------------------------------------------------------------
 *
 * own_locks.c
 *		The locks that the calling process holds.
 *
 * The process's own table of locks can be asked about a lock, but not be listed.  So the candidates come from shared
 * memory, where a lock is either in a slot of the "fast path", or in the main table.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/own_locks.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "storage/proc.h"

#if PG_VERSION_NUM >= 180000
#define FAST_PATH_SLOTS		FastPathLockSlotsPerBackend()
#else
#define FAST_PATH_SLOTS		FP_LOCK_SLOTS_PER_BACKEND
#endif

static List *
add_if_held(List *relations, const LOCKTAG *tag)
{
#if PG_VERSION_NUM >= 170000
	bool		is_held = LockHeldByMe(tag, RowExclusiveLock, false);
#else
	bool		is_held = LockHeldByMe(tag, RowExclusiveLock);
#endif

	if (!is_held || tag->locktag_type != LOCKTAG_RELATION || tag->locktag_field1 != MyDatabaseId)
		return relations;
	return lappend_oid(relations, tag->locktag_field2);
}

/*
 * Adds the locks of one partition of the main table.  Another process may be moving a lock there from the fast path.
 * That lock keeps its OID in its slot, so it does not matter if the list seems empty.
 */
static List *
add_partition(List *relations, int partition)
{
	LWLock	   *guard = LockHashPartitionLockByIndex(partition);
#if PG_VERSION_NUM >= 160000
	dlist_head *own = &MyProc->myProcLocks[partition];
	dlist_iter	place;

	if (dlist_is_empty(own))
		return relations;
	LWLockAcquire(guard, LW_SHARED);
	dlist_foreach(place, own)
		relations = add_if_held(relations, &dlist_container(PROCLOCK, procLink, place.cur)->tag.myLock->tag);
#else
	SHM_QUEUE  *own = &MyProc->myProcLocks[partition];

	if (own->next == own)
		return relations;
	LWLockAcquire(guard, LW_SHARED);
	for (SHM_QUEUE *link = own->next; link != own; link = link->next)
	{
		PROCLOCK   *lock = (PROCLOCK *) ((char *) link - offsetof(PROCLOCK, procLink));

		relations = add_if_held(relations, &lock->tag.myLock->tag);
	}
#endif
	LWLockRelease(guard);
	return relations;
}

List *
own_locks_for_writing(void)
{
	List	   *relations = NIL;

	/* Only this process writes these OIDs.  A free slot keeps its last one. */
	for (int slot = 0; slot < FAST_PATH_SLOTS; slot++)
	{
		LOCKTAG		tag;

		if (!OidIsValid(MyProc->fpRelId[slot]))
			continue;
		SET_LOCKTAG_RELATION(tag, MyDatabaseId, MyProc->fpRelId[slot]);
		relations = add_if_held(relations, &tag);
	}
	for (int partition = 0; partition < NUM_LOCK_PARTITIONS; partition++)
		relations = add_partition(relations, partition);
	return relations;
}
