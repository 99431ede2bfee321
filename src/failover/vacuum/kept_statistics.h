/*-------------------------------------------------------------------------
 *
 * kept_statistics.h
 *		Finds out at a start whether this server still has the statistics that it had as a primary.
 *
 * PostgreSQL keeps its cumulative statistics across a clean shutdown.  A primary that is stopped and then
 * promoted again, with no other primary in between, has therefore lost nothing.  That is also how a plain
 * server becomes the first node of a cluster.
 *
 * Those statistics are incomplete, however, if the primary was stopped before it had renewed them.  So an
 * empty file in the state directory records that a renewal is owed.  Each start creates that file, and only
 * the clean stop of a primary that has nothing left to renew removes it.  The postmaster does both, so that
 * no promotion waits for that disk.  Nothing is synced, and if the file cannot be created, nothing is owed.
 *
 * The result of a major upgrade looks like a clean shutdown too, but has lost even the planner's statistics.
 * The command marks it with UNANALYZED_FILE, which stays until this server has finished a renewal.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_KEPT_STATISTICS_H
#define PG_LEADER_KEPT_STATISTICS_H

/* Sets RenewalState.kept_timeline and is_upgraded.  The postmaster calls this at each start, before recovery. */
extern void kept_statistics_prepare(void);

#endif							/* PG_LEADER_KEPT_STATISTICS_H */
