/*-------------------------------------------------------------------------
 *
 * startup.h
 *		How a server with a replicated database starts: always as a standby.
 *
 * Whether it is to be the primary, an election says.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STARTUP_H
#define PG_LEADER_STARTUP_H

#include "members/member_list.h"

/* Reads the membership from disk, as a rejoin comes before shared memory is set up. */
typedef const MemberList *(*MemberReader) (void);

/*
 * Postmaster, in _PG_init(), before the settings are checked.  If this is a restart in
 * place, an error from here on makes the server try again instead of exiting.
 */
extern void startup_begin(void);

/*
 * Postmaster, in _PG_init(), once the settings are checked: install the hooks of
 * failover, and prepare each start of the server.
 * ereport(FATAL)s if something could not work.
 */
extern void startup_install(MemberReader read_members);

#endif							/* PG_LEADER_STARTUP_H */
