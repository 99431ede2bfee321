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
 * For how long a shutdown waits for a consumer.
 *
 * After that time, the other nodes no longer wait for this one.
 */
extern int	consumer_shutdown_limit_ms(void);

/* Once, in a walsender that serves no member. */
extern void consumer_shutdown_install(void);

/*
 * Before each wait: ends such a walsender if its time is over, or else has its latch set
 * when it is.  Does nothing in other processes.
 */
extern void consumer_shutdown_check(void);

#endif							/* PG_LEADER_CONSUMER_SHUTDOWN_H */
