/*-------------------------------------------------------------------------
 *
 * run_memo.h
 *		The memo that a run of a command leaves at the servers, for runs of
 *		the same command on other hosts.
 *
 * A tool that runs a command "on all hosts at once" does not start it
 * everywhere at the same moment.  Ansible, for example, handles five hosts at
 * a time, and has to log in at each.  So a run may begin when the others have
 * ended.  Such a run must not repeat their work, but a user who repeats a
 * command does want it done again.
 *
 * Such a tool runs the command once on each host, and without a terminal.  So
 * a run is called *late*, and counts as part of the runs before it, if all of
 * the following hold:
 *
 * - The last run that took a ticket (ticket.h) had the same command and arguments.
 * - That run ended at most LATE_LIMIT_MS before this one began.
 * - None of the runs that belong together was on this host.
 * - Neither those runs nor this one had a terminal.
 *
 * A server keeps one memo in memory (sql/sql_run_memo.c), and each run writes
 * its memo to all servers.  Without a memo, as before version 0.5 of the
 * extension, every run counts as a new command.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RUN_MEMO_H
#define CTL_RUN_MEMO_H

#include "bin/client/extension.h"

#define CTL_PAYLOAD_SIZE	65

/*
 * An SQL expression that returns the server's memo.  An argument other than
 * NULL replaces the memo.
 */
#define CTL_RUN_MEMO(argument) \
CTL_IF_MAY_CALL("pg_leader_run_note(text)", "pg_leader_run_note(" argument ")", "NULL")

/*
 * A parsed memo, which describes a group of runs that belong together.  Times
 * are by ctl_clock_now_us().
 */
typedef struct CtlRunMemo
{
	int64		ended_us;		/* end of the last run */
	int64		began_us;		/* start of the first run */
	uint32		purpose;		/* a digest of command and arguments */
	int			leader_id;		/* the leader when the first run began; -1:
								 * not known */
	char		payload[CTL_PAYLOAD_SIZE];	/* the command's own data for its
											 * next run: letters and digits,
											 * or empty */
	char		hosts[1500];	/* digests of the hosts of these runs */
} CtlRunMemo;

/* Does this run write to a terminal, so that a user is probably watching it? */
extern bool ctl_run_memo_is_attended(void);

/*
 * Parses a server's memo into *memo.  now_ms is the time of that server's
 * answer, by its own clock.  Returns false if the text is not a valid memo.
 */
extern bool ctl_run_memo_read(const char *text, int64 now_ms, CtlRunMemo *memo);

/*
 * Is this run, which began at began_us, a late member of the runs that left
 * the memo?  The caller has checked that the purposes match.
 */
extern bool ctl_run_memo_is_late(const CtlRunMemo *memo, int64 began_us);

/*
 * Returns an SQL expression for the memo of a run that ends now, on this host.
 * The query has to provide the server's time in a column "now_ms".
 */
extern char *ctl_run_memo_compose(const CtlRunMemo *memo);

#endif							/* CTL_RUN_MEMO_H */
