/*-------------------------------------------------------------------------
 *
 * bulk_writers.h
 *		Ends the sessions that keep the standbys of a primary with a trouble from catching up.
 *
 * A primary that gives way waits for standbys that lag.  A bulk load or an index build can write WAL faster
 * than they take it, and so keep that primary in office for as long as it runs.  The change of primary would
 * end such a session anyway.  give_way.h decides when to end it in advance.
 *
 * PostgreSQL does not publish how much WAL a running transaction has written: the statistics of each session, which
 * version 18 has, are updated between transactions.  So a *bulk writer* is a client's session that has written at some
 * time, and that has used the processor in a long transaction, and now runs or waits for the server's storage.  A
 * session that waits for its client, a lock or the standbys is none.  Neither are autovacuum and the workers of
 * subscriptions, which would start again by themselves.
 *
 * This runs in the ticker, because the failover worker may hang on the volume that is at fault.  It takes no lock.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_BULK_WRITERS_H
#define PG_LEADER_BULK_WRITERS_H

/*
 * Takes note of the running transactions.  With "ends", it also terminates each bulk writer whose transaction
 * an earlier call has seen at least long_ns ago.
 */
extern void bulk_writers_watch(bool ends, uint64 long_ns, uint64 now_ns);

#endif							/* PG_LEADER_BULK_WRITERS_H */
