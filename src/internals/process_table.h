/*-------------------------------------------------------------------------
 *
 * process_table.h
 *		The server's processes, as shared memory describes them (PGPROC).
 *
 * Each process with shared memory has a place in the table, which it keeps until it exits.  The places
 * of clients' backends come first, from 0 to MaxConnections - 1.
 *
 * Entries are read without a lock, so a value may be a moment old, and the values of one copy need not
 * be of the same moment.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROCESS_TABLE_H
#define PG_LEADER_PROCESS_TABLE_H

/*
 * A copy of the fields that pg_leader reads.  All are zero if "pid" is.  In older versions of PostgreSQL, the place of
 * a backend that has exited keeps its process ID and its database; process_table_find_backend() tells the difference.
 */
typedef struct ServerProcess
{
	pid_t		pid;
	Oid			database;		/* invalid if the process is connected to no
								 * database */
	LocalTransactionId transaction; /* 0 outside of a transaction */
	TransactionId xmin;			/* of its oldest snapshot; invalid: none */
	uint32		wait_event;		/* as in utils/wait_event.h; 0: none */
	bool		is_autovacuum;
} ServerProcess;

/* Returns the class of a wait event, such as PG_WAIT_LOCK. */
static inline uint32
wait_event_class(uint32 wait_event)
{
	return wait_event & 0xFF000000U;
}

/* Returns the number of places, which does not change while the server runs. */
extern int	process_table_size(void);

/* Returns a copy of the entry at that place.  A signal handler may call this. */
extern ServerProcess process_table_read(int index);

/*
 * Returns the place of the backend with that process ID, or -1.  This looks in the ProcArray, under its
 * lock, so it finds no auxiliary process, and no backend that has ended but is still in the table.
 */
extern int	process_table_find_backend(pid_t pid);

/* Does the calling process have a place?  The postmaster, a new backend and a worker's child have none. */
extern bool process_table_has_self(void);

/* Returns the place of the calling process, which must have one. */
extern int	process_table_own_index(void);

/* Has the WAL writer started? */
extern bool process_table_has_wal_writer(void);

/* Returns the process ID of the checkpointer, or 0 if it has not started. */
extern pid_t process_table_checkpointer(void);

#endif							/* PG_LEADER_PROCESS_TABLE_H */
