/*-------------------------------------------------------------------------
 *
 * server_slot.h
 *		The server's replication slots in shared memory, in any of its versions.
 *
 * The functions take ReplicationSlotControlLock and a slot's spinlock as they need them, and return
 * copies.  Those that create or drop a slot may raise an error.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SERVER_SLOT_H
#define PG_LEADER_SERVER_SLOT_H

#include "access/xlogdefs.h"

/*
 * The value of ServerSlot.invalidated for removed WAL.  From 16 on, the other
 * values are those of ReplicationSlotInvalidationCause.
 */
#define SLOT_WAL_REMOVED	1

/* A copy of a slot's fields. */
typedef struct ServerSlot
{
	NameData	name;
	NameData	plugin;
	XLogRecPtr	restart_lsn;
	XLogRecPtr	confirmed_flush;
	XLogRecPtr	two_phase_at;
	Oid			database;		/* invalid: the slot is physical */
	TransactionId xmin;
	TransactionId catalog_xmin;
	uint32		invalidated;	/* the cause; 0: the slot is valid */
	bool		has_two_phase;
	bool		has_failover;	/* PostgreSQL's own option, from 17 on */

	/* The functions that write a slot ignore the following fields. */
	bool		is_persistent;
	bool		is_temporary;	/* a slot that is being created is neither */
	bool		is_active;		/* a process has acquired it */
	bool		is_synced;		/* sync_replication_slots has created it */
} ServerSlot;

typedef struct ServerSlots
{
	int			count;
	ServerSlot *items;			/* palloc'd */
} ServerSlots;

/*
 * Runs "action" outside of a transaction, and returns a copy of the error that it raises, or NULL.  An error releases
 * all LWLocks of this process, and the slot that it has acquired.
 */
extern ErrorData *server_slot_attempt(void (*action) (void *argument), void *argument);

/* Returns the value of max_replication_slots. */
extern int	server_slot_capacity(void);

extern int	server_slot_count_free(void);

/*
 * Is any slot free, or a session's temporary one, which will be free when that session ends?  This takes no lock, so
 * the answer may be a moment old.
 */
extern bool server_slot_any_is_available(void);

extern ServerSlots server_slot_read_all(void);

/* Copies the slot of that name, or returns false if there is none. */
extern bool server_slot_find(const char *name, ServerSlot *copy);

extern bool server_slot_name_is_valid(const char *name);

/* Is that the slot which PostgreSQL keeps for retain_dead_tuples, from 19 on?  No user can create or drop it. */
extern bool server_slot_is_reserved(const char *name);

/* Returns the place in the server's array of the slot that this process has acquired, or -1.  It takes no lock. */
extern int	server_slot_own_index(void);

/* Copies the slot that this process has acquired, or returns false if it has none. */
extern bool server_slot_read_own(ServerSlot *copy);

/* Is this process creating a logical slot that is to become persistent?  It takes no lock. */
extern bool server_slot_is_creating_logical(void);

/* Is this process copying slots from the primary by PostgreSQL's own means, which exist from 17 on? */
extern bool server_slot_is_syncing(void);

/*
 * Creates a persistent slot with the fields of "wanted", except for restart_lsn, which the caller sets afterwards by
 * server_slot_update().  "prepare" is called when the slot's directory exists, before the slot becomes persistent.
 */
extern void server_slot_create(const ServerSlot *wanted, void (*prepare) (const char *name));

/*
 * Creates a temporary physical slot that no process owns.  A slot with an owner would be dropped when the owner
 * exits, which is before the last checkpoint of a shutdown.
 */
extern void server_slot_create_unowned(const char *name);

/* Drops a slot, or raises an error if it is missing or in use.  The process acquires the slot for a moment. */
extern void server_slot_drop(const char *name);

/*
 * Overwrites the fields of the slot with the same name, if there is one, and recomputes what all slots keep.  The
 * next checkpoint or restartpoint saves the change.  No error is raised.
 */
extern void server_slot_update(const ServerSlot *wanted);

/* Has the next checkpoint save each logical slot, with the position that its consumer has confirmed by then. */
extern void server_slot_save_logical(void);

/* Restarts the clock of idle_replication_slot_timeout for a slot that is not in use. */
extern void server_slot_touch(const char *name);

/*
 * Makes a slot from server_slot_create_unowned() keep the WAL from that position on, or none for position 0.  Returns
 * false, and changes nothing, if there is no temporary physical slot of that name.
 */
extern bool server_slot_keep_wal(const char *name, XLogRecPtr position);

/*
 * Makes the unowned slot of that name keep the catalog rows from that transaction on, or none for an invalid ID.  A
 * missing slot is created.  An error is raised if a persistent or logical slot has the name.
 */
extern void server_slot_keep_catalog(const char *name, TransactionId catalog_xmin);

/*
 * Copies all slots, and makes the unowned slot of that name also keep the catalog rows that the valid persistent ones
 * need.  No process can compute a horizon between the two steps.
 */
extern ServerSlots server_slot_read_and_keep_catalog(const char *name);

#endif							/* PG_LEADER_SERVER_SLOT_H */
