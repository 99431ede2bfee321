/*-------------------------------------------------------------------------
 *
 * consumer_shutdown.h
 *		No consumer delays a shutdown for long.
 *
 * PostgreSQL writes its shutdown checkpoint when each logical consumer has confirmed all WAL,
 * and exits when each physical one has.  A consumer may be slow or gone, or held back for want
 * of a quorum; and meanwhile the cluster has no primary.  So its walsender ends after a while.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONSUMER_SHUTDOWN_H
#define PG_LEADER_CONSUMER_SHUTDOWN_H

/* Once, in a walsender that serves no member. */
extern void consumer_shutdown_install(void);

/*
 * Before each wait: ends such a walsender if its time is over, or else has its latch set
 * when it is.  Does nothing in other processes.
 */
extern void consumer_shutdown_check(void);

/*
 * A member's walsender, at its exit.  A report counts only while its walsender lives, and in
 * a shutdown each one leaves when it has the last.  So if a commit takes several reports, this
 * waits for the others, or consumers would never get the shutdown checkpoint.
 */
extern void consumer_shutdown_keep_report(void);

/* For how long a shutdown waits for a consumer. */
extern int	consumer_shutdown_limit_ms(void);

#endif							/* PG_LEADER_CONSUMER_SHUTDOWN_H */
