/*-------------------------------------------------------------------------
 *
 * room_watch.h
 *		Watches what a server's writes use up: the space of its volumes, and IDs.
 *
 * room_watch.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ROOM_WATCH_H
#define PG_LEADER_ROOM_WATCH_H

#include "shared/published_state.h"

/* Ticker, at each turn: updates next->room, and what this node tells its leader.  It never waits. */
extern void room_watch(PublishedState *next);

/*
 * Ticker: until when PostgreSQL has accepted writes, as far as room goes.  PG_UINT64_MAX: it still
 * does; 0: it is not known that it ever has.
 */
extern uint64 room_watch_accepted_until_ns(void);

/* Any process: does PostgreSQL refuse writes on this primary, for lack of space or of IDs? */
extern bool room_watch_refuses_writes(void);

#endif							/* PG_LEADER_ROOM_WATCH_H */
