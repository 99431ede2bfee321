/*-------------------------------------------------------------------------
 *
 * consumer_decoding.h
 *		Makes logical decoding wait until each record is committed.
 *
 * Every use of a logical slot passes through here, whatever its plugin: a walsender, the SQL functions,
 * advancing the slot, and its creation.  So the snapshot of a new slot also shows only what is committed.
 *
 * It would not be enough to hold back only commit records.  A keepalive reports how far decoding has come,
 * and a client that resumed beyond the point where the next timeline forks would skip the next primary's
 * first transactions.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONSUMER_DECODING_H
#define PG_LEADER_CONSUMER_DECODING_H

/*
 * Installs the hook into logical decoding.  The postmaster calls this once, when all libraries have
 * registered their resource managers.
 */
extern void consumer_decoding_install(void);

#endif							/* PG_LEADER_CONSUMER_DECODING_H */
