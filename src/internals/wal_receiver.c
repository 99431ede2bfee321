/*-------------------------------------------------------------------------
 *
 * wal_receiver.c
 *		The walreceiver's state in shared memory (WalRcv).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/wal_receiver.h"
#include "replication/walreceiver.h"
#include "storage/spin.h"

WalReceiverStatus
wal_receiver_status(void)
{
	WalReceiverStatus status;

	SpinLockAcquire(&WalRcv->mutex);
	status.pid = WalRcv->pid;
	status.is_connected = WalRcv->ready_to_display;
#if PG_VERSION_NUM >= 190000
	status.is_connected &= WalRcv->walRcvState != WALRCV_CONNECTING;
#endif
	status.is_waiting = WalRcv->walRcvState == WALRCV_WAITING;
	status.requested_lsn = WalRcv->receiveStart;
	status.sender_end = WalRcv->latestWalEnd;
	SpinLockRelease(&WalRcv->mutex);
	return status;
}

XLogRecPtr
wal_receiver_flushed(XLogRecPtr *last_chunk, TimeLineID *timeline)
{
	return GetWalRcvFlushRecPtr(last_chunk, timeline);
}

void
wal_receiver_request_report(void)
{
#if PG_VERSION_NUM >= 190000
	WalRcvRequestApplyReply();
#else
	WalRcvForceReply();
#endif
}

int
wal_receiver_timeout_ms(void)
{
	return wal_receiver_timeout;
}

/*
 * Does the walreceiver use a temporary slot?  That does not change while it
 * streams, so no spinlock is needed.
 */
bool
wal_receiver_has_temporary_slot(void)
{
	return WalRcv->is_temp_slot;
}

void
wal_receiver_show_sender(const char *conninfo, const char *host, int port)
{
	SpinLockAcquire(&WalRcv->mutex);
	strlcpy(WalRcv->conninfo, conninfo != NULL ? conninfo : "", MAXCONNINFO);
	strlcpy(WalRcv->sender_host, host != NULL ? host : "", NI_MAXHOST);
	WalRcv->sender_port = port;
	SpinLockRelease(&WalRcv->mutex);
}

/* Sets the published flush position to "start", unless WAL has been flushed since recovery asked for this stream. */
void
wal_receiver_move_start(XLogRecPtr start)
{
	SpinLockAcquire(&WalRcv->mutex);
	if (WalRcv->flushedUpto == WalRcv->latestChunkStart)
		WalRcv->flushedUpto = WalRcv->latestChunkStart = start;
	SpinLockRelease(&WalRcv->mutex);
}
