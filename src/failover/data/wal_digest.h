/*-------------------------------------------------------------------------
 *
 * wal_digest.h
 *		Digests of this server's WAL, by which the nodes of a new cluster compare
 *		their data.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_DIGEST_H
#define PG_LEADER_WAL_DIGEST_H

/*
 * Failover worker: answer the ticker's open questions (WalProbe).  Each
 * reads one WAL segment at most.  ereport(ERROR)s if a file cannot be read.
 */
extern void wal_digest_serve(void);

#endif							/* PG_LEADER_WAL_DIGEST_H */
