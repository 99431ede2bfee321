/*-------------------------------------------------------------------------
 *
 * stream_source.h
 *		Which node a standby follows, how its walreceiver connects to that node, and whether it can follow.
 *
 * For the walreceiver only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STREAM_SOURCE_H
#define PG_LEADER_STREAM_SOURCE_H

#include <netdb.h>

#include "access/xlogdefs.h"

/* The leader to which a walreceiver connects. */
typedef struct StreamSource
{
	int32		node_id;
	uint64		term;			/* the term in which that node leads */
	uint64		incarnation;	/* this node's own, when it connects */
	int			port;

	/* The leader's numeric address. */
	char		host[NI_MAXHOST];
} StreamSource;

/*
 * Waits until there is a leader that this node may follow, and describes it in *source.  "is_idle" says that
 * this process has received nothing yet, so that all received WAL is replayed; a promotion may then go ahead
 * while it waits.  Exits if the walreceiver is told to terminate.
 */
extern void stream_source_await(StreamSource *source, bool is_idle);

/* Records the outcome of an attempt to connect.  Failures are reported to the leader, and slow down the retries. */
extern void stream_source_note_attempt(const StreamSource *source, bool has_connected);

/*
 * Returns a palloc'd copy of the user's connection string that leads to "source", with the application_name
 * by which this node proves which member it is.
 */
extern char *stream_source_conninfo(const char *conninfo, const StreamSource *source);

/*
 * Removes the proof of membership, in place, from a text that has the parameters of the last connection
 * string that stream_source_conninfo() has made.
 */
extern void stream_source_hide_proof(char *text);

/*
 * Checks, before a stream of the "wanted" timeline begins, that the sender's timeline continues the WAL that
 * this server has replayed.  If it does not, this reports the problem, waits until another node leads, and
 * then raises an error.  Without the wait, PostgreSQL would try again every few seconds, and log the same
 * error each time.
 */
extern void divergence_check(int32 sender, TimeLineID sender_timeline, TimeLineID wanted,
							 TimeLineID replayed_timeline, XLogRecPtr replayed);

/* Returns whether an error message from the sender says that it has removed the requested WAL. */
extern bool divergence_is_removed_wal(const char *message);

/*
 * Reacts to the error that the sender has removed the requested WAL: fetches that WAL from the archive, or
 * asks the failover worker for a clone.
 */
extern void divergence_note_removed_wal(int32 sender, TimeLineID sender_timeline);

/* Withdraws any request for a rewind or a clone.  To be called when WAL has arrived from the leader. */
extern void divergence_clear(void);

#endif							/* PG_LEADER_STREAM_SOURCE_H */
