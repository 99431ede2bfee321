/*-------------------------------------------------------------------------
 *
 * consumer_shutdown.h
 *		Keeps a consumer from delaying a shutdown for long.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONSUMER_SHUTDOWN_H
#define PG_LEADER_CONSUMER_SHUTDOWN_H

/*
 * Returns for how long a shutdown waits for a consumer.  That is the least election timeout, but at least a
 * second, because after that time the other nodes no longer wait for this one.
 */
extern int	consumer_shutdown_limit_ms(void);

/*
 * Installs the timer and the signal filter that consumer_shutdown_check() needs.  To be called once, in a
 * walsender that serves no member.
 */
extern void consumer_shutdown_install(void);

/*
 * Ends a consumer's walsender with FATAL if it has delayed a shutdown for too long.  If it has only begun to
 * delay one, starts a timer that sets its latch when the time is over.  To be called before each wait; does
 * nothing in other processes.
 */
extern void consumer_shutdown_check(void);

#endif							/* PG_LEADER_CONSUMER_SHUTDOWN_H */
