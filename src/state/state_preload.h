/*-------------------------------------------------------------------------
 *
 * state_preload.h
 *		Puts the stored membership into shared memory when that is created.
 *
 * The postmaster checks settings, rewinds and clones before any ticker runs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_PRELOAD_H
#define PG_LEADER_STATE_PRELOAD_H

#include "member_list.h"

/* The stored membership, or else the setting's; valid until the next call. */
extern const MemberList *state_preload_read(void);

/* In _PG_init(): after shared_state_install_hooks(), before hooks that read members.h. */
extern void state_preload_install_hook(void);

#endif							/* PG_LEADER_STATE_PRELOAD_H */
