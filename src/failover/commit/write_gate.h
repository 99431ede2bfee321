/*-------------------------------------------------------------------------
 *
 * write_gate.h
 *		What clients may do: only the leader writes.
 *
 * On a standby PostgreSQL itself refuses writes.  A primary that has no lease
 * refuses them the same way, in sessions that were there before as well, and lets
 * clients know that look for a server which accepts writes
 * (target_session_attrs=read-write).  With pg_leader.stale_reads off it refuses
 * reads as well.  If that lasts, it ends the sessions that write; see dismissal.c.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WRITE_GATE_H
#define PG_LEADER_WRITE_GATE_H

/* Postmaster, in _PG_init(): install the hooks. */
extern void write_gate_install(void);

/* Postmaster, in _PG_init(): install the hooks. */
extern void witness_install(void);

#endif							/* PG_LEADER_WRITE_GATE_H */
