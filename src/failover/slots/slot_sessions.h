/*-------------------------------------------------------------------------
 *
 * slot_sessions.h
 *		What sessions do about replication slots.
 *
 * A session that creates or drops a slot logs that, and waits for a majority, before it
 * answers.  Otherwise a failover could undo it, and a consumer that creates its slot
 * again has a gap.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_SESSIONS_H
#define PG_LEADER_SLOT_SESSIONS_H

/* Postmaster, in _PG_init(). */
extern void slot_sessions_install(void);

/*
 * Before anything is sent through this process's slot: refuse a standby's copy, and
 * refuse or warn of a slot that was left here; wait for the check of a logical copy's
 * files.  Checks once for each statement.
 */
extern void slot_sessions_check_use(void);

#endif							/* PG_LEADER_SLOT_SESSIONS_H */
