/*-------------------------------------------------------------------------
 *
 * wal_sender.c
 *		The walsenders' state in shared memory (WalSndCtl and MyWalSnd).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xact.h"
#include "internals/wal_sender.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"

/* Returns the entry of the walsender with that process ID, or NULL.  No lock keeps the walsender from exiting. */
static WalSnd *
find_sender(pid_t pid)
{
	for (int i = 0; pid != 0 && i < max_wal_senders; i++)
	{
		if (WalSndCtl->walsnds[i].pid == pid)
			return &WalSndCtl->walsnds[i];
	}
	return NULL;
}

bool
wal_sender_exists(pid_t pid)
{
	return find_sender(pid) != NULL;
}

/* Copies a walsender's positions under its spinlock, provided that the entry still belongs to that process. */
bool
wal_sender_read(pid_t pid, WalSenderProgress *progress)
{
	WalSnd	   *sender = find_sender(pid);

	memset(progress, 0, sizeof(*progress));
	if (sender == NULL)
		return false;
	SpinLockAcquire(&sender->mutex);
	if (sender->pid == pid)
	{
		progress->sent = sender->sentPtr;
		progress->flushed = sender->flush;
		progress->applied = sender->apply;
		progress->is_catching_up = sender->state == WALSNDSTATE_CATCHUP;
	}
	SpinLockRelease(&sender->mutex);
	return true;
}

pid_t
wal_sender_pid_at(int index)
{
	return WalSndCtl->walsnds[index].pid;
}

bool
wal_sender_any_sends_backup(void)
{
	for (int i = 0; i < max_wal_senders; i++)
	{
		if (WalSndCtl->walsnds[i].pid != 0 && WalSndCtl->walsnds[i].state == WALSNDSTATE_BACKUP)
			return true;
	}
	return false;
}

/* Only a walsender itself writes its state, so it can read the state without the spinlock. */
WalSenderPhase
wal_sender_own_phase(void)
{
	if (MyWalSnd == NULL)
		return WAL_SENDER_NONE;
	switch (MyWalSnd->state)
	{
		case WALSNDSTATE_STARTUP:
			return WAL_SENDER_IDLE;
		case WALSNDSTATE_BACKUP:
			return WAL_SENDER_BACKUP;
		case WALSNDSTATE_STOPPING:
			return WAL_SENDER_STOPPING;
		case WALSNDSTATE_CATCHUP:
		case WALSNDSTATE_STREAMING:
			break;
	}
	return WAL_SENDER_STREAMING;
}

/* Only a walsender itself writes its client's flush position, so it can read it without the spinlock. */
XLogRecPtr
wal_sender_own_flushed(void)
{
	return MyWalSnd->flush;
}

/* Only a walsender itself writes its client's replay position, so it can read it without the spinlock. */
XLogRecPtr
wal_sender_own_applied(void)
{
	return MyWalSnd->apply;
}

/* The first commit of a process follows the checks of its login, and precedes InitWalSender(). */
static void
cease_to_be_walsender(XactEvent event, void *argument)
{
	if (event == XACT_EVENT_COMMIT)
		am_walsender = am_db_walsender = false;
}

void
wal_sender_become_session(void)
{
	if (am_db_walsender)
		RegisterXactCallback(cease_to_be_walsender, NULL);
}

void
wal_sender_wake_all(void)
{
#if PG_VERSION_NUM >= 160000
	WalSndWakeup(true, false);
#else
	WalSndWakeup();
#endif
}

ConditionVariable *
wal_sender_flush_event(ConditionVariable *otherwise)
{
#if PG_VERSION_NUM >= 160000
	return &WalSndCtl->wal_flush_cv;
#else
	return otherwise;
#endif
}
