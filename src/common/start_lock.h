/*-------------------------------------------------------------------------
 *
 * start_lock.h
 *		The lock by which pg_leaderctl keeps a node from starting while it works on the data directory.
 *
 * The lock is on the file PG_VERSION, and ends with the process that has it, so that a command that is killed leaves
 * nothing to clean up.  A command takes it before it looks for a server, and a server tests it after it has written
 * postmaster.pid.  So at least one of the two notices the other.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_START_LOCK_H
#define PG_LEADER_START_LOCK_H

/* Takes the lock, and returns a file that has to be closed to release it.  Returns -1 if that fails, with errno. */
extern int	start_lock_take(const char *data_directory);

extern bool start_lock_is_taken(const char *data_directory);

#endif							/* PG_LEADER_START_LOCK_H */
