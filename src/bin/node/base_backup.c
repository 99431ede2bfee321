/*-------------------------------------------------------------------------
 *
 * base_backup.c
 *		Runs pg_basebackup, and terminates it if it makes no progress.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>

#include "bin/client/query.h"
#include "bin/client/session.h"
#include "bin/client/sql.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/files.h"
#include "bin/lib/program.h"
#include "bin/lib/wait.h"
#include "bin/node/base_backup.h"
#include "bin/node/room_check.h"
#include "bin/output/say.h"

/*
 * Asks the source for the progress of the walsenders that serve this host and are not a node's.  The walsender
 * that streams WAL advances whenever the source writes, so its position counts only after the files have been
 * sent.
 */
#define PROGRESS_QUERY \
"SELECT bool_or(b.phase = 'streaming database files') AS sends_files," \
" coalesce(sum(b.backup_streamed)::text, max(r.sent_lsn)::text) AS mark" \
" FROM pg_stat_replication AS r LEFT JOIN pg_stat_progress_basebackup AS b USING (pid)" \
" WHERE r.client_addr = inet_client_addr() AND r.usename = session_user AND r.application_name !~ '^pg_leader'"

#define LOOKS_PER_LIMIT		4

/* The time allowed for the initial checkpoint and for the final sync, neither of which shows any progress. */
#define WORK_LIMIT_US		(3600 * US_PER_S)

typedef struct Watch
{
	PGconn	   *source;
	CtlWait		files;			/* applies while the source sends files */
	CtlWait		work;			/* applies at other times */
	const char *stall;			/* why pg_basebackup was terminated, or NULL */
} Watch;

/*
 * Called periodically while pg_basebackup runs.  Asks the source server for the backup's progress, and returns
 * false, with watch->stall set, if the source does not answer or has sent nothing for too long.
 */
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
	else if (!row || ctl_wait_observe_progress(&watch->files, ctl_sql_text(row, "mark")))
	{
		/*
		 * Reconnect if this monitoring connection is lost.  That does not
		 * mean that the backup has stalled: if the source is really gone,
		 * pg_basebackup notices it by itself.
		 */
		if (PQstatus(watch->source) == CONNECTION_BAD)
			PQreset(watch->source);
		ctl_wait_renew(&watch->files);
		ctl_wait_renew(&watch->work);
	}
	else if (ctl_wait_is_over(ctl_sql_is(row, "sends_files") ? &watch->files : &watch->work))
		watch->stall = psprintf("The source has sent nothing for %g s.",
								(ctl_sql_is(row, "sends_files") ? limit_us : Max(limit_us, WORK_LIMIT_US)) / 1e6);
	PQclear(row);
	return !watch->stall;
}

CloneCommand
ctl_base_backup_prepare(CloneRequest *request, PGconn *source, int node_id)
{
	const char *conninfo = request->source.conninfo;
	const char *options = PQserverVersion(source) < CTL_TRANSACTION_TIMEOUT_VERSION ?
	CTL_SESSION_OPTIONS : CTL_SESSION_OPTIONS CTL_NO_TRANSACTION_TIMEOUT;
	CloneCommand command;
	CloneShortage shortage;

	conninfo = connstr_add(conninfo, "options", psprintf("%s %s", options, ctl_conninfo_get(conninfo, "options")));
	request->source.conninfo = connstr_add(conninfo, "application_name",
										   psprintf("pg_basebackup" CLONE_NAME_SUFFIX "%d", node_id));
	request->is_quiet = ctl_say_is_quiet();
	ctl_room_measure(source, request);
	if (!clone_command_make(request, &command, &shortage))
		ctl_room_refuse(&shortage);
	return command;
}

bool
ctl_base_backup_run(const char *program, const CloneCommand *command, PGconn *source, const char **stall)
{
	const CloneLogin *login = &command->login;
	int64		limit_us = ctl_answer_limit_us(source);
	Watch		watch = {source, ctl_wait_begin_fixed(limit_us), ctl_wait_begin_fixed(Max(limit_us, WORK_LIMIT_US))};
	SimpleStringList arguments = {0};
	bool		has_succeeded;

	simple_string_list_append(&arguments, program);
	for (const char *const *argument = command->arguments; *argument; argument++)
		simple_string_list_append(&arguments, *argument);
	if (login->service)
		ctl_file_write_bytes(login->service_file, login->service, strlen(login->service), S_IRUSR | S_IWUSR);
	for (const char *const *variable = login->environment; *variable; variable++)
	{
		size_t		length = strcspn(*variable, "=");

		ctl_program_set_variable(pnstrdup(*variable, length), *variable + length + 1);
	}
	has_succeeded = ctl_program_watch(ctl_program_arguments(&arguments), limit_us / LOOKS_PER_LIMIT, goes_on, &watch);
	if (login->service)
		ctl_file_remove(login->service_file);
	*stall = watch.stall;
	return has_succeeded;
}
