/*-------------------------------------------------------------------------
 *
 * creation_gate.h
 *		Keeps clients out of a new cluster until its commits wait for standbys, as those of the plain server did.
 *
 * bin/init/sync_commits.h describes the steps of "pg_leaderctl setup", which writes and removes COPIES_FILE.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CREATION_GATE_H
#define PG_LEADER_CREATION_GATE_H

/* The postmaster calls this in _PG_init().  A server that starts without the file never looks for it again. */
extern void creation_gate_install(void);

#endif							/* PG_LEADER_CREATION_GATE_H */
