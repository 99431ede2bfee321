/*-------------------------------------------------------------------------
 *
 * dirty_buffers.c
 *		How much of shared_buffers the next checkpoint has to write.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/dirty_buffers.h"
#include "miscadmin.h"
#include "storage/buf_internals.h"

bool
dirty_buffers_reach(int count)
{
	int			left = count;

	for (int i = 0; i < NBuffers && left > 0; i++)
	{
#if PG_VERSION_NUM >= 190000
		uint64		state = pg_atomic_read_u64(&GetBufferDescriptor(i)->state);
#else
		uint32		state = pg_atomic_read_u32(&GetBufferDescriptor(i)->state);
#endif

		if ((state & BM_DIRTY) != 0)
			left--;
	}
	return left == 0;
}
