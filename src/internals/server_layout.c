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

/*
 * Compares the sizes of the elements of the server's arrays with those in this build's headers.  For slots and
 * walsenders, the server reports the size of the whole array.  For the others, the check is that a known element, or
 * the end of the array, is found at the address that this build computes for it.
 */
void
server_layout_check(void)
{
	REQUIRE(max_replication_slots == 0 || ReplicationSlotsShmemSize() ==
			offsetof(ReplicationSlotCtlData, replication_slots) + max_replication_slots * sizeof(ReplicationSlot),
			ReplicationSlot);
	REQUIRE(WalSndShmemSize() == offsetof(WalSndCtlData, walsnds) + max_wal_senders * sizeof(WalSnd), WalSnd);
	REQUIRE(PreparedXactProcs == ProcGlobal->allProcs + ProcGlobal->allProcCount, PGPROC);
	REQUIRE(RmgrTable[RM_XACT_ID].rm_identify == xact_identify, RmgrData);
	for (int i = 0; i < NUMBERED_ELEMENTS; i++)
	{
		REQUIRE(GetBufferDescriptor(i)->buf_id == i, BufferDescPadded);
		REQUIRE(MainLWLockArray[i].lock.tranche == i, LWLockPadded);
	}
}
