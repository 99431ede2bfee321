/*-------------------------------------------------------------------------
 *
 * kept_unlogged.h
 *		Keeps unlogged relations across a clean stop of the primary, unless another node leads meanwhile.
 *
 * Every start is a recovery, which removes the files of unlogged relations when it begins, and creates empty ones
 * when it ends.  But the files are still right if the server is promoted without having replayed anything after its
 * own shutdown checkpoint.  No other node has then admitted a client: a leader does that only when a majority has its
 * first record, and a node that lacks this record cannot be elected.  With pg_leader.commit_quorum off it can, but all
 * of that leader's commits are then lost too, so the files still match the other tables.
 *
 * 1. If pg_control says "shut down", the postmaster writes KEPT_UNLOGGED_FILE, and then makes a hard link beside each
 *    of the files.  That list has a line that names the checkpoint, and a line with the path of each file.
 * 2. Before the startup process replays its first record, it removes the links.
 * 3. If it ends recovery without having replayed any, it renames them back, before any session can use them.
 *
 * A later start goes on with the links only if pg_control still shows a recovery from that checkpoint, and all of
 * them exist.  Each step is synced before the next begins, and the list is removed last.  So after a power failure
 * at any point, the relations are either all kept or all empty, and no link is forgotten.
 *
 * Base backups and pg_rewind do not copy the links.  A server without the list does no work in steps 2 and 3, so a
 * failover takes no longer.
 *
 * If a server ends before a cluster has accepted its data, it may be started as a plain server next, as after a failed
 * "pg_leaderctl setup".  So it takes step 3 at its exit, and lets pg_control say "shut down" again.  If it is killed,
 * or ends later, the command that undoes the setup does that (bin/node/unlogged_links.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_KEPT_UNLOGGED_H
#define PG_LEADER_KEPT_UNLOGGED_H

/* Arranges for steps 2 and 3.  For the postmaster, in _PG_init(). */
extern void kept_unlogged_install(void);

/* Takes step 1, or judges the links of an earlier start.  The postmaster calls this at each start, before recovery. */
extern void kept_unlogged_prepare(void);

#endif							/* PG_LEADER_KEPT_UNLOGGED_H */
