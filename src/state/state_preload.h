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

/* The stored membership, or else the setting's; valid until the next call. */
extern const MemberList *state_preload_read(void);

/* In _PG_init(): after shared_state_install_hooks(), before hooks that read members.h. */
extern void state_preload_install_hook(void);

#endif							/* PG_LEADER_STATE_PRELOAD_H */
