/*-------------------------------------------------------------------------
 *
 * stream_source.h
 *		Whom a standby follows, how its walreceiver connects to that node, and
 *		whether it can follow.
 *
 * Walreceiver only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STREAM_SOURCE_H
#define PG_LEADER_STREAM_SOURCE_H

#include <netdb.h>

#include "access/xlogdefs.h"

typedef struct StreamSource
{
	int32		node_id;
	uint64		term;			/* in which it leads */
	uint64		incarnation;	/* as which this node connects */
	int			port;
	char		host[NI_MAXHOST];	/* an address */
} StreamSource;

/*
 * Wait until there is a leader that this node may follow.  "is_idle": this process
 * has received nothing yet, so that all that came is replayed.  Ends the process
 * if the server says so.
 */
extern void stream_source_await(StreamSource *source, bool is_idle);

/* After each attempt to connect.  The leader learns of failures, and retries slow down. */
extern void stream_source_note_attempt(const StreamSource *source, bool has_connected);

/*
 * The user's connection string, palloc'd, but to that source, to which this node
 * says who it is.
 */
extern char *stream_source_conninfo(const char *conninfo, const StreamSource *source);

/* Takes the proof out of a text that has the last such string's parameters, in place. */
extern void stream_source_hide_proof(char *text);

/*
 * Before a stream of the "wanted" timeline begins.  If the sender's timeline does not
 * continue the replayed WAL, this waits until another node leads, and then raises an
 * error.  PostgreSQL would try again every few seconds, and log the same each time.
 */
extern void divergence_check(int32 sender, TimeLineID sender_timeline, TimeLineID wanted,
							 TimeLineID replayed_timeline, XLogRecPtr replayed);

/* Does this error of the sender's say that it has removed the requested WAL? */
extern bool divergence_is_removed_wal(const char *message);

/* It does: fetch that WAL from the archive, or ask for a clone. */
extern void divergence_note_removed_wal(int32 sender, TimeLineID sender_timeline);

/* WAL has arrived, so no rejoin is needed. */
extern void divergence_clear(void);

#endif							/* PG_LEADER_STREAM_SOURCE_H */
