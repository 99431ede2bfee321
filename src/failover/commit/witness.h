/*-------------------------------------------------------------------------
 *
 * witness.h
 *		Keeps clients from taking a witness (pg_leader.witness) for the database.
 *
 * A witness is a server of its own, without the cluster's data.  To PostgreSQL it is a primary, so a client
 * that has it among its hosts could write data that no other node will ever have.  Therefore a witness refuses
 * writes, and makes libpq try the next host.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WITNESS_H
#define PG_LEADER_WITNESS_H

/* Installs the hooks that keep clients from using a witness as a database.  For _PG_init(). */
extern void witness_install(void);

#endif							/* PG_LEADER_WITNESS_H */
