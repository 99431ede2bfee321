/*-------------------------------------------------------------------------
 *
 * slot_sessions.h
 *		Checks the use of replication slots by sessions, and has a majority confirm their changes of slots.
 *
 * A session that creates or drops a slot logs that change, and waits for a majority, before it answers.
 * Otherwise a failover could undo the change, and a consumer that had to create its slot again would miss
 * changes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_SESSIONS_H
#define PG_LEADER_SLOT_SESSIONS_H

/* Installs the hooks by which sessions check and confirm their use of slots.  Called from _PG_init(). */
extern void slot_sessions_install(void);

/*
 * Checks that this process may use the slot that it has acquired; to be called before anything is sent
 * through the slot.  On a standby it refuses a copy, and a new permanent logical slot.  It refuses, or
 * warns of, a slot that was left here when another node became the primary.  For the copy of a logical
 * slot, it waits until the slot's files have been checked.  The check is made only once in each
 * statement.
 */
extern void slot_sessions_check_use(void);

#endif							/* PG_LEADER_SLOT_SESSIONS_H */
