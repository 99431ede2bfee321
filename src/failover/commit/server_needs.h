/*-------------------------------------------------------------------------
 *
 * server_needs.h
 *		Applies the table of needed settings (common/needed_settings.h) to a server with failover, or a witness.
 *
 * An unsuitable value is refused wherever somebody is there to be told: by ALTER SYSTEM, by the trial start of the
 * command that sets it, and at the first start of a node.  Nobody attends a boot or a restart in place, so a member
 * then starts with a corrected value.  It has a finding while its configuration has the unsuitable one.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_NEEDS_H
#define PG_LEADER_SERVER_NEEDS_H

#include "raft/raft.h"

/*
 * Corrects the unsuitable values, or without "is_member" raises FATAL for them.  Also keeps reloads and ALTER SYSTEM
 * from bringing any.  The postmaster calls this in _PG_init(), before server_settings_install().
 */
extern void server_needs_install(const RaftMembership *membership, bool is_member);

/* Makes a trial start demand a worker slot for pg_leader.on_leader_change even if that setting is empty. */
extern void server_needs_demand_all_workers(void);

/*
 * Returns whether the configuration has an unsuitable value that no start could correct, because PostgreSQL refuses it
 * before it loads any library.
 */
extern bool server_needs_prevent_start(void);

/*
 * Returns a clause if wal_level is too low for this server's replication slots, and no start would correct that;
 * otherwise NULL.  A trial start cannot find this, as it does not get as far as recovery.
 */
extern const char *server_needs_find_slot_obstacle(void);

/*
 * Updates the finding about the configuration, after a reload and at intervals.  The launcher calls this whenever it
 * wakes up.  Returns the milliseconds until the next call is due.
 */
extern long server_needs_watch(void);

#endif							/* PG_LEADER_SERVER_NEEDS_H */
