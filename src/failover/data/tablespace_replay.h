/*-------------------------------------------------------------------------
 *
 * tablespace_replay.h
 *		Replays CREATE TABLESPACE also on a host that lacks the location, and tells
 *		of the tablespaces that are therefore in a stand-in (tablespace_place.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TABLESPACE_REPLAY_H
#define PG_LEADER_TABLESPACE_REPLAY_H

/* Postmaster or single-user server, in _PG_init(). */
extern void tablespace_replay_install(void);

/* Failover worker, in each turn: keep "note" up to date. */
extern void tablespace_replay_watch(void);

#endif							/* PG_LEADER_TABLESPACE_REPLAY_H */
