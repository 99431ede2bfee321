/*-------------------------------------------------------------------------
 *
 * state_preload.h
 *		Reads the stored membership in the postmaster.
 *
 * The postmaster checks settings, rewinds and clones before any ticker runs, and needs the membership
 * for that.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_PRELOAD_H
#define PG_LEADER_STATE_PRELOAD_H

#include "members/member_list.h"

/*
 * Returns the stored membership, or else that of pg_leader.cluster.  The result is valid until the next
 * call.
 */
extern const MemberList *state_preload_read(void);

/* Returns whether this node has run before, which is false only if there is certainly no state file. */
extern bool state_preload_is_member(void);

/*
 * Installs a hook that publishes the membership when shared memory is created.  To be called in
 * _PG_init(), after shared_state_install_hooks(), and before any hook is installed that reads the
 * membership (members.h).
 */
extern void state_preload_install_hook(void);

#endif							/* PG_LEADER_STATE_PRELOAD_H */
