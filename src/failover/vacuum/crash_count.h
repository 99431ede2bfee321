/*-------------------------------------------------------------------------
 *
 * crash_count.h
 *		Counts how often this server has crashed while the statistics of a table were being renewed.
 *
 * If ANALYZE or VACUUM of a table crashes the server, each new primary would run into that table, and the
 * cluster would fail over without end.  So a worker counts a crash before it begins a table, and takes that
 * back if it survives.  The count is the size of a file in the state directory, which outlasts a rewind or a
 * clone.  Nothing is synced, and if the file cannot be written, nothing is counted.
 *
 * Runs in the renewing worker.  All tables are those of its database.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CRASH_COUNT_H
#define PG_LEADER_CRASH_COUNT_H

/*
 * Counts a crash in advance, and returns true.  Returns false instead if the table has had too many crashes to
 * be tried again.
 */
extern bool crash_count_begin(Oid table);

/* Forgets all crashes of a table. */
extern void crash_count_clear(Oid table);

/* Takes back the crash that was counted in advance, if any.  To be called when the worker exits. */
extern void crash_count_withdraw(void);

#endif							/* PG_LEADER_CRASH_COUNT_H */
