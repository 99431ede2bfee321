/*-------------------------------------------------------------------------
 *
 * shortage.h
 *		In words: which volume of this node is short of room, and which IDs run out.
 *
 * Functions of their arguments alone.  Phrases are as those of diagnosis.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHORTAGE_H
#define PG_LEADER_SHORTAGE_H

#include "common/finding.h"
#include "shared/room_report.h"

/* A node that has enough of everything adds no finding. */
extern void shortage_describe(Findings *findings, const RoomReport *room, int node_id, uint64 now_ns);

/* The part of that which concerns volumes: one finding at most for each. */
extern void shortage_describe_volumes(Findings *findings, const VolumeList *volumes, int node_id);

/* The volume's name in the metrics. */
extern const char *shortage_volume_label(const Volume *volume);

#endif							/* PG_LEADER_SHORTAGE_H */
