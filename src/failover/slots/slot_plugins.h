/*-------------------------------------------------------------------------
 *
 * slot_plugins.h
 *		Can this server use the output plugin of a logical slot?
 *
 * The library is looked for, but not loaded: its code must not run in the failover worker.
 *
 * This goes by the server's settings, though a consumer's role or database may have others.
 * Those are the same on all nodes, so a fault counts only if the primary does not have it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOT_PLUGINS_H
#define PG_LEADER_SLOT_PLUGINS_H

#include "failover/slots/slot_list.h"

/* Would this session find that library, be it a plugin or not? */
extern bool slot_plugins_is_installed(const char *library);

/* SLOT_PLUGIN_BARRED and SLOT_PLUGIN_MISSING, as they apply to this server. */
extern uint32 slot_plugins_faults(const SlotEntry *entry);

/* Why a slot that the primary has listed would work worse here; or NULL. */
extern const char *slot_plugins_compare(const SlotEntry *listed);

#endif							/* PG_LEADER_SLOT_PLUGINS_H */
