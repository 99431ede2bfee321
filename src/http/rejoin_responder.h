/*-------------------------------------------------------------------------
 *
 * rejoin_responder.h
 *		Answers HTTP while the postmaster works alone.
 *
 * A rewind or clone runs before there is shared memory, or any worker, and can take
 * hours.  So can the wait for a valid configuration.  If nobody answered a liveness
 * probe meanwhile, the server would be killed again and again.  So a child of the
 * postmaster listens until the restart in place.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_RESPONDER_H
#define PG_LEADER_REJOIN_RESPONDER_H

/* Postmaster, in _PG_init(), before the settings are checked. */
extern void rejoin_responder_install(void);

#endif							/* PG_LEADER_REJOIN_RESPONDER_H */
