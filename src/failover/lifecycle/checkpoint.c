/*-------------------------------------------------------------------------
 *
 * checkpoint.c
 *		Requests checkpoints on a primary, without making the failover worker wait for them.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "failover/lifecycle/checkpoint.h"
#include "internals/compat.h"
#include "internals/dirty_buffers.h"
#include "postmaster/bgwriter.h"

/* An amount of data that can be replayed, or written by a slow disk, in about a tenth of a second. */
#define LITTLE_BYTES	(16 * 1024 * 1024)

/* Returns the redo position of the last completed checkpoint. */
static XLogRecPtr
last_redo(void)
{
	XLogRecPtr	redo;
	TimeLineID	timeline;

	GetOldestRestartPoint(&redo, &timeline);
	return redo;
}

XLogRecPtr
checkpoint_request(void)
{
	XLogRecPtr	request = GetXLogInsertRecPtr();

	RequestCheckpoint(CHECKPOINT_FAST | CHECKPOINT_FORCE);
	return request;
}

bool
checkpoint_is_done(XLogRecPtr request)
{
	return last_redo() >= request;
}

bool
checkpoint_is_old(void)
{
	return last_redo() + LITTLE_BYTES < GetXLogInsertRecPtr();
}

bool
checkpoint_would_be_long(void)
{
	return dirty_buffers_reach(LITTLE_BYTES / BLCKSZ);
}
