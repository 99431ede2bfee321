/*-------------------------------------------------------------------------
 *
 * found_data.h
 *		Judges the data that "join" finds in the data directory.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FOUND_DATA_H
#define CTL_FOUND_DATA_H

#include "bin/node/setup.h"

typedef enum FoundData
{
	DATA_NONE,
	DATA_FRESH,					/* made by an interrupted run */
	DATA_UNUSED,				/* as initdb has left it */
	DATA_REPLACED,				/* any, as --replace-data was given */
	DATA_STANDBY,				/* of this cluster, and can follow it */
	DATA_NODE					/* pg_leader has run on it */
} FoundData;

/* Fails for any other data.  "is_member": the membership has this very server. */
extern FoundData ctl_found_data_judge(const CtlSetup *setup, const CtlPrimary *primary, bool is_member);

/* By the system identifier. */
extern bool ctl_found_data_is_same_database(const CtlLocal *local, const CtlPrimary *primary);

typedef enum FoundState
{
	FOUND_NO_STATE,
	FOUND_OWN_STATE,			/* of that node, in the primary's cluster */
	FOUND_OTHER_STATE
} FoundState;

extern FoundState ctl_found_state_judge(const char *directory, const CtlPrimary *primary, int node_id);

#endif							/* CTL_FOUND_DATA_H */
