/*-------------------------------------------------------------------------
 *
 * sequences.h
 *		Finds the WAL that the numbers which a transaction has drawn from sequences rest on.
 *
 * One record of a sequence reserves many numbers, and only the transaction that has written it waits for a quorum.
 * Other sessions draw from that range meanwhile, and write no WAL.  If a failover lost the record, the next primary
 * would give their numbers out again.  So their commits wait for that record too.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SEQUENCES_H
#define PG_LEADER_SEQUENCES_H

#include "access/xlogdefs.h"

/*
 * Returns a position that covers the latest record of each sequence which the current transaction has used, or 0 if
 * there is nothing to wait for.  For a transaction on a primary, just before its commit.
 */
extern XLogRecPtr sequences_end(void);

#endif							/* PG_LEADER_SEQUENCES_H */
