/*-------------------------------------------------------------------------
 *
 * publication.h
 *		Keeps a recovered cluster from acting outside its own hosts until it is published.
 *
 * A backup has the settings of its original, and so would write into that cluster's archive, take changes away from
 * its subscriptions, and run its hook.  Every later restore would follow the new timeline, even if the recovery was a
 * drill or a mistake.  So "pg_leaderctl recover" writes UNPUBLISHED_FILE into the data directory before its first step,
 * and each node that joins gets a copy (bin/node/unpublished.h).  A server that starts with that mark *withholds* these
 * things, whatever its configuration says:
 *
 *	- archive_command and archive_library, also for held segments.  archive_mode stays on, so that WAL and history
 *	  files wait as they do in an outage of the archive (failover/archive/archive.h).
 *	- archive_cleanup_command and recovery_end_command, which may remove files from the archive.
 *	- pg_leader.on_leader_change.  The hook runner keeps the newest change for later.
 *	- All connections of subscriptions, including that by which DROP SUBSCRIPTION drops the publisher's slot.
 *
 * "pg_leaderctl publish" renames the primary's mark to PUBLISHED_FILE, which is its only step.  A node with that file
 * reports the number in it to its peers, and one whose mark has the same number renames that too.  So a node that was
 * down learns it when it returns, and neither a lost report nor a node without a mark can publish anything.  The
 * server then reloads, and needs no restart.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PUBLICATION_H
#define PG_LEADER_PUBLICATION_H

/* Looks for the mark.  The postmaster of a node with failover, or of a witness, calls this in _PG_init(). */
extern void publication_install(void);

/* Returns whether this server withholds.  Any process may call this.  Only a marked server looks at the disk. */
extern bool publication_is_withheld(void);

/* Returns whether this node has a mark by either name, which shows that a recovery has made its cluster. */
extern bool publication_follows_recovery(void);

/*
 * Learns of a publication, tells the other nodes of it, and has the server reload.  The launcher calls this whenever it
 * wakes up.  Returns the milliseconds until the next call is due.
 */
extern long publication_watch(void);

#endif							/* PG_LEADER_PUBLICATION_H */
