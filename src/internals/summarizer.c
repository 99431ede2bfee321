/*-------------------------------------------------------------------------
 *
 * summarizer.c
 *		The WAL summarizer, for which the end of recovery waits.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/summarizer.h"
#include "utils/guc.h"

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

bool
summarizer_needs_each_timeline(void)
{
	/*
	 * The library may have been built for another minor version.  Those of
	 * August 2026 try later timelines.
	 */
	long		version = strtol(GetConfigOption("server_version_num", false, false), NULL, 10);

	return summarizer_is_on() && version < (version < 180000 ? 170011 : 180005);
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
