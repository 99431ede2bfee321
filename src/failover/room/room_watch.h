/*-------------------------------------------------------------------------
 *
 * room_watch.h
 *		Watches what a server's writes use up: the space of its volumes, and transaction and multixact
 *		IDs.
 *
 * room_watch.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ROOM_WATCH_H
#define PG_LEADER_ROOM_WATCH_H

#include "shared/published_state.h"

/*
 * Updates next->room with the latest measurements, and the level that this node reports to its leader.
 * The ticker calls this in each iteration of its loop.  It never waits.
 */
extern void room_watch(PublishedState *next);

/*
 * Returns until when PostgreSQL had the space and the IDs to accept writes: PG_UINT64_MAX if it still
 * has, and 0 if it is not known that it ever had.  For the ticker.
 */
extern uint64 room_watch_accepted_until_ns(void);

/*
 * Returns whether PostgreSQL refuses writes on this primary, for lack of space or of IDs.  Any process
 * may call this.
 */
extern bool room_watch_refuses_writes(void);

#endif							/* PG_LEADER_ROOM_WATCH_H */
