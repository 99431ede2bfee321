/*-------------------------------------------------------------------------
 *
 * name_guard.h
 *		Keeps a walsender from taking a member's name after it was admitted.
 *
 * A connection proves the name that it brings (member_name.h).  But commits count by
 * the setting application_name, which can also come from the connection's options,
 * from its role, or from SQL.  All these ways lead through the setting's check hook.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NAME_GUARD_H
#define PG_LEADER_NAME_GUARD_H

/*
 * Walsender, once, before the session's settings are applied: from now on refuse the
 * name of each member but this one, which may be RAFT_NO_NODE.
 */
extern void name_guard_begin(int32 proved_node);

#endif							/* PG_LEADER_NAME_GUARD_H */
