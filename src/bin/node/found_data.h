/*-------------------------------------------------------------------------
 *
 * found_data.h
 *		Decides what "join" does with the data that it finds.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FOUND_DATA_H
#define CTL_FOUND_DATA_H

#include "bin/node/node_setup.h"
#include "bin/node/primary.h"

typedef enum CtlFoundData
{
	CTL_DATA_NONE,
	CTL_DATA_FRESH,				/* made by an interrupted run */
	CTL_DATA_EXPENDABLE,		/* an unused cluster, or --replace-data was
								 * given */
	CTL_DATA_STANDBY,			/* of this cluster, and can follow it */
	CTL_DATA_NODE				/* pg_leader has run on it */
} CtlFoundData;

/* Fails for any other data.  "is_member": the membership has this very server. */
extern CtlFoundData ctl_found_data_judge(const CtlSetup *setup, const CtlPrimary *primary, bool is_member);

#endif							/* CTL_FOUND_DATA_H */
