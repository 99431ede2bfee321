/*-------------------------------------------------------------------------
 *
 * stream_source.h
 *		Which node a standby follows, and how its walreceiver connects to that node.
 *
 * For the walreceiver only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STREAM_SOURCE_H
#define PG_LEADER_STREAM_SOURCE_H

#include <netdb.h>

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

/*
 * Waits, as an idle walreceiver, until there is a leader to follow that is not "node_id", or until "node_id"
 * leads in a term after "last_term".
 */
extern void stream_source_await_other(int32 node_id, uint64 last_term);

/* Records the outcome of an attempt to connect.  Failures are reported to the leader, and slow down the retries. */
extern void stream_source_observe_attempt(const StreamSource *source, bool has_connected);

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

#endif							/* PG_LEADER_STREAM_SOURCE_H */
