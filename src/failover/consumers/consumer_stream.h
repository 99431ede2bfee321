/*-------------------------------------------------------------------------
 *
 * consumer_stream.h
 *		Holds back what the walsender of a consumer sends.
 *
 * A physical stream gets only whole records that are committed.  Half a record is not safe even if a majority
 * has it, as the next timeline would begin before that record.  And no consumer gets the history of a
 * timeline before the timeline's first record is committed, because a client that has switched to a timeline
 * never switches back.
 *
 * Base backups and pg_leader's own tools are exempt, as a primary may need them to get its quorum back.  They
 * are recognized by name.  A client that takes such a name gives up its own protection, and gains nothing
 * else.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONSUMER_STREAM_H
#define PG_LEADER_CONSUMER_STREAM_H

/* Installs the hooks into the walsender's output.  To be called once, in a walsender that serves no member. */
extern void consumer_stream_install(void);

/* Returns whether this walsender has ended its present stream with a CopyDone message. */
extern bool consumer_stream_is_ending(void);

#endif							/* PG_LEADER_CONSUMER_STREAM_H */
