/*-------------------------------------------------------------------------
 *
 * consumer_stream.h
 *		Holds back what the walsender of a consumer sends.
 *
 * A physical stream gets whole records that are committed.  Half a record is not safe even
 * if a majority has it, as the next timeline would begin before it.  And nobody gets the
 * history of a timeline before its first record is committed: a client that has turned to a
 * timeline never turns back.
 *
 * Base backups and pg_leader's own tools are exempt, as a primary may need them to get its
 * quorum back.  They are known by name.  A client that takes such a name gives up its own
 * protection, and gains nothing else.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONSUMER_STREAM_H
#define PG_LEADER_CONSUMER_STREAM_H

/* Once, in a walsender that serves no member. */
extern void consumer_stream_install(void);

/* Has the present stream been closed by CopyDone? */
extern bool consumer_stream_is_ending(void);

#endif							/* PG_LEADER_CONSUMER_STREAM_H */
