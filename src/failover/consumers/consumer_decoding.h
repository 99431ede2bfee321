/*-------------------------------------------------------------------------
 *
 * consumer_decoding.h
 *		Makes logical decoding wait until each record is committed.
 *
 * Every use of a logical slot passes here, whatever its plugin: a walsender, the SQL
 * functions, advancing the slot, and its creation.  So the snapshot of a new slot shows only
 * what is committed, too.
 *
 * To hold back only commits would not do.  A keepalive tells how far decoding has come, and
 * a client that resumed beyond the fork would skip the next primary's first transactions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONSUMER_DECODING_H
#define PG_LEADER_CONSUMER_DECODING_H

/* Postmaster, once, when all libraries have registered their resource managers. */
extern void consumer_decoding_install(void);

#endif							/* PG_LEADER_CONSUMER_DECODING_H */
