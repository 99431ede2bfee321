/*-------------------------------------------------------------------------
 *
 * stalled_clients.h
 *		Ends the sessions of a standby that hold up replay while they wait for their clients.
 *
 * The replay of some records waits until each process has accepted a barrier, which a session cannot do while it waits
 * for its client.  But a healthy dump spends most of its time in that wait too, and only the session itself knows
 * whether it has accepted the barrier.  So the failover worker asks it with a signal, whose handler answers.  The
 * signal also makes a session use whatever room its slow client has made, and so helps it to reach the barrier.
 *
 * A session that gives no answer counts as holding up replay.  That is so before its login is complete.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STALLED_CLIENTS_H
#define PG_LEADER_STALLED_CLIENTS_H

/* Installs the hooks for shared memory and for new sessions.  To be called in _PG_init(). */
extern void stalled_clients_install(void);

/*
 * Asks the sessions that wait for their clients, and terminates those that have held up the barrier for limit_ns.  The
 * failover worker calls this many times within that limit, while replay waits for a barrier, as it has since
 * barrier_since_ns.
 */
extern void stalled_clients_watch(uint64 barrier_since_ns, uint64 limit_ns, uint64 now_ns);

#endif							/* PG_LEADER_STALLED_CLIENTS_H */
