/*-------------------------------------------------------------------------
 *
 * wal_digest.h
 *		Computes digests of this server's WAL, by which the nodes of a new cluster compare their data.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_DIGEST_H
#define PG_LEADER_WAL_DIGEST_H

/*
 * Answers the ticker's pending requests for a digest (WalProbe).  Each request reads at most one WAL segment.
 * ereport(ERROR)s if a file cannot be read.  For the failover worker.
 */
extern void wal_digest_serve(void);

#endif							/* PG_LEADER_WAL_DIGEST_H */
