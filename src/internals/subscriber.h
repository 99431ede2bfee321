/*-------------------------------------------------------------------------
 *
 * subscriber.h
 *		The state of the workers that apply a subscription.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SUBSCRIBER_H
#define PG_LEADER_SUBSCRIBER_H

/* Returns whether this process is the main worker of a subscription, within one of the publisher's transactions. */
extern bool subscriber_is_applying(void);

#endif							/* PG_LEADER_SUBSCRIBER_H */
