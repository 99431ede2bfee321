/*-------------------------------------------------------------------------
 *
 * switchover.h
 *		A primary hands over to another node while its server runs.
 *
 * It writes nothing more, and resigns only when its successor has all WAL, so nothing has
 * to be rewound.  It then restarts as a standby.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SWITCHOVER_H
#define PG_LEADER_SWITCHOVER_H

/*
 * On an open primary: if another node is to take over, end all sessions but the one
 * that asks, and have the ticker resign; does not return if it has.  False: no node is.
 * True: it has not come to that, and the latch was reset meanwhile, so look again
 * without sleeping.
 */
extern bool switchover_carry_out(void);

/*
 * How many processes could write: sessions, autovacuum and other extensions'
 * workers.  A signal other than 0 is sent to each.
 */
extern int	switchover_count_sessions(int signal_number);

#endif							/* PG_LEADER_SWITCHOVER_H */
