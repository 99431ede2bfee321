/*-------------------------------------------------------------------------
 *
 * witness.h
 *		Keeps clients from taking a witness for the database (pg_leader.witness).
 *
 * A witness is a server of its own, without the cluster's data.  PostgreSQL sees a
 * primary in it, and a client that has it among its hosts could write what no other
 * node will ever have.  So it refuses writes, and makes libpq try the next host.
 *
 * This is the only part of src/failover that runs on a witness.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WITNESS_H
#define PG_LEADER_WITNESS_H

/* Postmaster, in _PG_init(): install the hooks. */
extern void witness_install(void);

#endif							/* PG_LEADER_WITNESS_H */
