/*-------------------------------------------------------------------------
 *
 * run_note.h
 *		What a run of a command leaves at the servers for the same command on other hosts.
 *
 * A tool that runs a command "on all hosts at once" does not start it everywhere at the same moment.
 * Ansible has five runs at a time, and each takes a login.  So a run may begin when the others
 * have ended.  It must not do their work again, but somebody who repeats a command means it.
 *
 * Such a tool runs the command once on each host, and without a terminal.  So a run is *late*, and
 * belongs to the runs before it, if all of this holds:
 *
 * - The last run that took a turn (turn.h) had the same command and arguments.
 * - That run ended at most LATE_LIMIT_MS before this one began.
 * - None of the runs that belong together was on this host.
 * - Neither they nor this run had a terminal.
 *
 * A server keeps one note in memory (sql/sql_run_note.c), and each run writes it to all servers.
 * Without a note, as before version 0.5 of the extension, a run is a new command.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RUN_NOTE_H
#define CTL_RUN_NOTE_H

#include "bin/client/extension.h"

#define CTL_MEMO_SIZE	65

/* The note as a column.  An argument that is not NULL replaces it. */
#define CTL_RUN_NOTE(argument) \
CTL_IF_MAY_CALL("pg_leader_run_note(text)", "pg_leader_run_note(" argument ")", "NULL")

/* Times are by ctl_clock_now_us(). */
typedef struct CtlRunNote
{
	int64		ended_us;		/* of the last run */
	int64		began_us;		/* of the first run */
	uint32		purpose;		/* a digest of command and arguments */
	int			leader_id;		/* when the first run began; -1: not known */
	char		memo[CTL_MEMO_SIZE];	/* letters and digits, or empty */
	char		hosts[1500];	/* of all those runs */
} CtlRunNote;

/* Does somebody watch this run at a terminal? */
extern bool ctl_run_note_is_attended(void);

/* "now_ms" is the time of that server's answer, by its clock.  Returns false if the text is no note. */
extern bool ctl_run_note_read(const char *text, int64 now_ms, CtlRunNote *note);

/* Is this run, which has the note's purpose and began at that time, late? */
extern bool ctl_run_note_is_late(const CtlRunNote *note, int64 began_us);

/* An expression in SQL for the note of a run that ends now, on this host.  It uses the column "now_ms". */
extern char *ctl_run_note_compose(const CtlRunNote *note);

#endif							/* CTL_RUN_NOTE_H */
