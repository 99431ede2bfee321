/*-------------------------------------------------------------------------
 *
 * server_layout.c
 *		Refuses a server whose arrays are laid out otherwise than this build assumes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog_internal.h"
#include "internals/server_layout.h"
#include "internals/shmem_area.h"
#include "replication/slot.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "storage/buf_internals.h"
#include "storage/proc.h"
#include "utils/guc.h"

/* Every server has at least so many buffers, and so many individual LWLocks. */
#define NUMBERED_ELEMENTS	16

/* Refuses to start unless "is_alike", and names the structure whose size differs from the server's. */
static void
require(bool is_alike, const char *structure, size_t size)
{
	if (!is_alike)
		ereport(FATAL,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("pg_leader was built for another size of structure %s than this server has", structure),
				 errdetail("It was built with PostgreSQL %s, where the size is %zu bytes.  "
						   "The server is PostgreSQL %s.",
						   PG_VERSION, size, GetConfigOption("server_version", false, false)),
				 errhint("Build pg_leader again with the headers of this server, "
						 "or install a package that was built for it.")));
}

#define REQUIRE(is_alike, structure)	require(is_alike, #structure, sizeof(structure))

#if PG_VERSION_NUM >= 190000
/* Is the server's area of that name at that address, and of that size?  If not, the caller has to end the start. */
static bool
has_area(const char *name, const void *address, size_t size)
{
	MemoryContext context = CurrentMemoryContext;
	bool		is_child = IsUnderPostmaster;
	volatile bool is_alike = false;

	PG_TRY();
	{
		is_alike = shmem_area_find(name, size) == address;
	}
	PG_CATCH();
	{
		IsUnderPostmaster = is_child;
		MemoryContextSwitchTo(context);
		FlushErrorState();
	}
	PG_END_TRY();
	return is_alike;
}
#endif

/*
 * Compares the sizes of the elements of the server's arrays with those in this build's headers.  For slots and
 * walsenders, the server knows the size of the whole array.  For the others, the check is that a known element, or
 * the end of the array, is found at the address that this build computes for it.
 */
void
server_layout_check(void)
{
	size_t		slots_size = offsetof(ReplicationSlotCtlData, replication_slots);
	size_t		senders_size = offsetof(WalSndCtlData, walsnds) + max_wal_senders * sizeof(WalSnd);

	slots_size += max_replication_slots * sizeof(ReplicationSlot);
#if PG_VERSION_NUM >= 190000
	slots_size += max_repack_replication_slots * sizeof(ReplicationSlot);
	REQUIRE(max_replication_slots == 0 || has_area("ReplicationSlot Ctl", ReplicationSlotCtl, slots_size),
			ReplicationSlot);
	REQUIRE(has_area("Wal Sender Ctl", WalSndCtl, senders_size), WalSnd);
#else
	REQUIRE(max_replication_slots == 0 || ReplicationSlotsShmemSize() == slots_size, ReplicationSlot);
	REQUIRE(WalSndShmemSize() == senders_size, WalSnd);
#endif
	REQUIRE(PreparedXactProcs == ProcGlobal->allProcs + ProcGlobal->allProcCount, PGPROC);
	REQUIRE(RmgrTable[RM_XACT_ID].rm_identify == xact_identify, RmgrData);
	for (int i = 0; i < NUMBERED_ELEMENTS; i++)
	{
		REQUIRE(GetBufferDescriptor(i)->buf_id == i, BufferDescPadded);
		REQUIRE(MainLWLockArray[i].lock.tranche == i, LWLockPadded);
	}
}
