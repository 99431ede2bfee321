/*-------------------------------------------------------------------------
 *
 * found_data.h
 *		Whose data and state a host has, and whether a node may keep them.
 *
 * These functions only read, so "join" calls them before its first change.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FOUND_DATA_H
#define PG_LEADER_FOUND_DATA_H

#include "bin/server/primary.h"
#include "bin/setup/setup.h"

typedef enum FoundData
{
	DATA_NONE,
	DATA_FRESH,					/* made by an interrupted run */
	DATA_UNUSED,				/* as initdb has left it */
	DATA_REPLACED,				/* any, as --replace-data was given */
	DATA_STANDBY,				/* of this cluster, and can follow it */
	DATA_NODE					/* pg_leader has run on it */
} FoundData;

typedef enum FoundState
{
	FOUND_NO_STATE,
	FOUND_OWN_STATE,			/* of that node, in the primary's cluster */
	FOUND_OTHER_STATE
} FoundState;

/* Fails for any other data.  "is_member": the membership has this very server. */
extern FoundData ctl_found_data(const CtlSetup *setup, const CtlPrimary *primary, bool is_member);

/* Whether the file is sound and current, only the server can tell; it does not trust one that is not. */
extern FoundState ctl_found_state(const char *directory, const CtlPrimary *primary, int node_id);

/* By the system identifier. */
extern bool ctl_found_same_database(const CtlLocal *local, const CtlPrimary *primary);

#endif							/* PG_LEADER_FOUND_DATA_H */
