/*-------------------------------------------------------------------------
 *
 * slot_store.c
 *		The stored list: the last complete list of replication slots that this server has logged or replayed.
 *
 * Each process keeps a decoded copy of the file, and reads the file again when slot_store->writes has changed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/server_files.h"
#include "failover/slots/slot_list.h"
#include "failover/slots/slot_store.h"
#include "process/whole_file.h"
#include "storage/shmem.h"
#include "utils/memutils.h"

#define STORE_NAME			"pg_leader slots"

SlotStore  *slot_store = NULL;

void
slot_store_request(void)
{
	RequestAddinShmemSpace(sizeof(SlotStore));
	RequestNamedLWLockTranche(STORE_NAME, 1);
}

void
slot_store_prepare(void)
{
	bool		found;

	slot_store = ShmemInitStruct(STORE_NAME, sizeof(SlotStore), &found);
	memset(slot_store, 0, sizeof(SlotStore));
	slot_store->lock = &GetNamedLWLockTranche(STORE_NAME)->lock;
	pg_atomic_init_u64(&slot_store->mapped_from, PG_UINT64_MAX);
}

/*
 * Reads the stored list of the primary's replication slots into *list, which is empty if the file is missing or
 * invalid.  An invalid file is only logged: a base backup can copy the file while it is being replaced, and
 * replay then brings the next list.
 */
void
slot_store_load(SlotList *list)
{
	size_t		size;
	const char *bytes = whole_file_read(SLOT_LIST_FILE, &size);
	const char *problem;

	memset(list, 0, sizeof(*list));
	if (bytes != NULL && (problem = slot_list_decode(bytes, size, list)) != NULL)
		ereport(LOG, (errmsg("ignoring file \"%s\" because %s", SLOT_LIST_FILE, problem)));
}

SlotList *
slot_store_read(void)
{
	static MemoryContext context = NULL;
	static uint64 loaded_writes = PG_UINT64_MAX;
	static SlotList list;
	MemoryContext former;

	if (loaded_writes == slot_store->writes)
		return &list;
	if (context == NULL)
		context = AllocSetContextCreate(TopMemoryContext, "pg_leader list of slots", ALLOCSET_SMALL_SIZES);
	MemoryContextReset(context);
	former = MemoryContextSwitchTo(context);
	slot_store_load(&list);
	MemoryContextSwitchTo(former);
	loaded_writes = slot_store->writes;
	return &list;
}

void
slot_store_write(const SlotList *list)
{
	StringInfoData bytes;

	initStringInfo(&bytes);
	slot_list_encode(list, &bytes);
	slot_store->writes++;
	whole_file_write(SLOT_LIST_FILE, bytes.data, bytes.len);
}
