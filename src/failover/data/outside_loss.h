/*-------------------------------------------------------------------------
 *
 * outside_loss.h
 *		Finds out what a rejoin would discard that the cluster has not written.
 *
 * Postmaster only, before recovery.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_OUTSIDE_LOSS_H
#define PG_LEADER_OUTSIDE_LOSS_H

#include "failover/data/origin_rules.h"
#include "failover/rejoin/rejoin_loss.h"

/* Returns that part of a loss, for data with the given record. */
extern OutsideLoss outside_loss_assess(const RejoinLoss *loss, const OriginRecord *record);

#endif							/* PG_LEADER_OUTSIDE_LOSS_H */
