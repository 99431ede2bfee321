/*-------------------------------------------------------------------------
 *
 * startup.h
 *		How a server with a replicated database starts: always as a standby.
 *
 * An election then decides whether it is promoted.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STARTUP_H
#define PG_LEADER_STARTUP_H

#include "members/member_list.h"

/*
 * A function that reads the membership from disk.  It is needed because a rejoin runs before shared memory is
 * set up.
 */
typedef const MemberList *(*MemberReader) (void);

/*
 * Prepares for failures of this start.  If it is a restart in place, an error from here on makes the
 * postmaster try again instead of exiting.  To be called in _PG_init(), before pg_leader's settings are
 * checked.
 */
extern void startup_begin(void);

/*
 * Installs the hooks of failover, including those that prepare each start of the server. ereport(FATAL)s if
 * failover could not work.  To be called in _PG_init(), once pg_leader's settings are checked.
 */
extern void startup_install(MemberReader read_members);

/* Returns when this node last resigned for a stall, if it has only been restarted in place since, or else 0. */
extern uint64 startup_stalled_ns(void);

#endif							/* PG_LEADER_STARTUP_H */
