/*-------------------------------------------------------------------------
 *
 * rejoin_responder.h
 *		Answers HTTP requests while the postmaster runs without shared memory and workers.
 *
 * A rewind or clone runs before there is shared memory, or any worker, and can take hours.  So can the
 * wait for a valid configuration.  If a liveness probe got no response meanwhile, the server would be
 * killed again and again.  So a child of the postmaster listens until the restart in place.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_RESPONDER_H
#define PG_LEADER_REJOIN_RESPONDER_H

/*
 * Arranges for that child to be started when it is needed.  To be called from _PG_init(), before the
 * settings are checked.
 */
extern void rejoin_responder_install(void);

#endif							/* PG_LEADER_REJOIN_RESPONDER_H */
