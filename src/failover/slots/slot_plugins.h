/*-------------------------------------------------------------------------
 *
 * slot_plugins.h
 *		Checks whether this server can use the output plugin of a logical replication slot.
 *
 * The library is searched for, but not loaded, because its code must not run in the failover worker.
 *
 * The check uses the server's settings, although a consumer's role or database may have others.  Those are the
 * same on all nodes, so a fault counts only if the primary does not have it too.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_PLUGINS_H
#define PG_LEADER_SLOT_PLUGINS_H

#include "failover/slots/slot_list.h"

/* Returns whether this process would find that library.  It need not be an output plugin. */
extern bool slot_plugins_is_installed(const char *library);

/*
 * Returns those of the flags SLOT_PLUGIN_BARRED and SLOT_PLUGIN_MISSING that apply to the slot's
 * plugin on this server.
 */
extern uint32 slot_plugins_faults(const SlotEntry *entry);

/*
 * Returns a phrase that says why the plugin of a slot that the primary has listed works there but not
 * on this server, or NULL if there is no such difference.
 */
extern const char *slot_plugins_compare(const SlotEntry *listed);

#endif							/* PG_LEADER_SLOT_PLUGINS_H */
