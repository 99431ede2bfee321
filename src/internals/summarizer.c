/*-------------------------------------------------------------------------
 *
 * summarizer.c
 *		The WAL summarizer, for which the end of recovery waits.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/summarizer.h"

#if PG_VERSION_NUM >= 170000
#include "postmaster/walsummarizer.h"
#endif

bool
summarizer_is_on(void)
{
#if PG_VERSION_NUM >= 170000
	return summarize_wal;
#else
	return false;
#endif
}

XLogRecPtr
summarizer_position(void)
{
#if PG_VERSION_NUM >= 170000
	TimeLineID	timeline;
	XLogRecPtr	summarized;
	XLogRecPtr	pending;
	int			pid;

	GetWalSummarizerState(&timeline, &summarized, &pending, &pid);
	return pending;
#else
	return InvalidXLogRecPtr;
#endif
}

void
summarizer_wake(void)
{
#if PG_VERSION_NUM >= 180000
	WakeupWalSummarizer();
#elif PG_VERSION_NUM >= 170000
	SetWalSummarizerLatch();
#endif
}

void
summarizer_ignore(void)
{
#if PG_VERSION_NUM >= 170000
	summarize_wal = false;
#endif
}
