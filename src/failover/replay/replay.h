/*-------------------------------------------------------------------------
 *
 * replay.h
 *		Tells whether recovery advances, and wakes the processes on which its end depends.
 *
 * Those processes are the startup process and, from PostgreSQL 17 on, the WAL summarizer.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REPLAY_H
#define PG_LEADER_REPLAY_H

/* Returns a number that grows whenever replay or the WAL summarizer advances. */
extern uint64 replay_progress(void);

/* Wakes the startup process, and the WAL summarizer, for which the end of recovery may wait. */
extern void replay_wake(void);

#endif							/* PG_LEADER_REPLAY_H */
