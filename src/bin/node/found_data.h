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
	DATA_EXPENDABLE,			/* an unused cluster, or --replace-data was
								 * given */
	DATA_STANDBY,				/* of this cluster, and can follow it */
	DATA_NODE					/* pg_leader has run on it */
} FoundData;

/* Fails for any other data.  "is_member": the membership has this very server. */
extern FoundData ctl_found_data_judge(const CtlSetup *setup, const CtlPrimary *primary, bool is_member);

#endif							/* CTL_FOUND_DATA_H */
