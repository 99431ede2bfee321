/*-------------------------------------------------------------------------
 *
 * prepared_replay.h
 *		Keeps recovery from skipping a prepared transaction.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PREPARED_REPLAY_H
#define PG_LEADER_PREPARED_REPLAY_H

/* Postmaster, in _PG_init(). */
extern void prepared_replay_install(void);

#endif							/* PG_LEADER_PREPARED_REPLAY_H */
