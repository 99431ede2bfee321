/*-------------------------------------------------------------------------
 *
 * base_backup.c
 *		Runs pg_basebackup, and ends it if it makes no progress.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/query.h"
#include "bin/client/sql.h"
#include "bin/lib/clock.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/setup/base_backup.h"

/*
 * Of the walsenders for this host that serve no node.  The one for WAL goes on whenever the source
 * writes, so it counts only after the files.
 */
#define PROGRESS_QUERY \
"SELECT bool_or(b.phase = 'streaming database files') AS sends_files," \
" coalesce(sum(b.backup_streamed)::text, max(r.sent_lsn)::text) AS mark" \
" FROM pg_stat_replication AS r LEFT JOIN pg_stat_progress_basebackup AS b USING (pid)" \
" WHERE r.client_addr = inet_client_addr() AND r.usename = session_user AND r.application_name !~ '^pg_leader'"

#define LOOKS_PER_LIMIT		4

/* For a checkpoint, and for the final sync, neither of which shows progress. */
#define WORK_LIMIT_US		(3600 * INT64CONST(1000000))

typedef struct Watch
{
	PGconn	   *source;
	char	   *mark;			/* changes with any progress */
	int64		marked_us;
	const char *stall;			/* why the program was ended; NULL: it was not */
} Watch;

static bool
goes_on(void *argument)
{
	Watch	   *watch = argument;
	int64		limit_us = ctl_answer_limit_us(watch->source);
	PGresult   *row;

	if (watch->stall)
		return false;
	row = ctl_sql_try(watch->source, PROGRESS_QUERY, NULL);
	if (ctl_answer_is_overdue(watch->source))
		watch->stall = psprintf("The source has not answered for %g s.", limit_us / 1e6);
	else if (!row || strcmp(ctl_sql_text(row, "mark"), watch->mark) != 0)
	{
		/* If the source is gone, pg_basebackup notices that itself. */
		if (PQstatus(watch->source) == CONNECTION_BAD)
			PQreset(watch->source);
		pg_free(watch->mark);
		watch->mark = pg_strdup(ctl_sql_text(row, "mark"));
		watch->marked_us = ctl_clock_now_us();
	}
	else
	{
		if (!ctl_sql_is(row, "sends_files"))
			limit_us = Max(limit_us, WORK_LIMIT_US);
		if (ctl_clock_now_us() - watch->marked_us >= limit_us)
			watch->stall = psprintf("The source has sent nothing for %g s.", limit_us / 1e6);
	}
	PQclear(row);
	return !watch->stall;
}

void
ctl_base_backup_run(const char *const *arguments, PGconn *source)
{
	Watch		watch = {.source = source,.mark = pg_strdup(""),.marked_us = ctl_clock_now_us()};

	if (!ctl_program_watch(arguments, ctl_answer_limit_us(source) / LOOKS_PER_LIMIT, goes_on, &watch))
		ctl_fail("could not clone the primary", watch.stall, watch.stall ? CTL_SILENCE_HINT : NULL);
	pg_free(watch.mark);
}
