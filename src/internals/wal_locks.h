/*-------------------------------------------------------------------------
 *
 * wal_locks.h
 *		Two of the server's own LWLocks, by which a process keeps the others away from WAL.
 *
 * As with any LWLock, interrupts are held meanwhile, and an error releases the lock.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_LOCKS_H
#define PG_LEADER_WAL_LOCKS_H

/*
 * Between these calls no other process writes WAL to disk, and so none writes a page that depends on unwritten
 * WAL.  The caller holds WALWriteLock, and must not flush WAL itself.
 */
extern void wal_locks_block_writes(void);
extern void wal_locks_unblock_writes(void);

/* Is that the wait event of a process that waits for WALWriteLock? */
extern bool wal_locks_is_write_wait(uint32 wait_event);

/*
 * Between these calls no other process gives a file in pg_wal the name of a new segment, as a checkpoint does
 * when it recycles an old one.  The caller holds ControlFileLock exclusively.
 */
extern void wal_locks_block_new_segments(void);
extern void wal_locks_unblock_new_segments(void);

#endif							/* PG_LEADER_WAL_LOCKS_H */
