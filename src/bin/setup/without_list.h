/*-------------------------------------------------------------------------
 *
 * without_list.h
 *		"pg_leaderctl setup" without a list of other hosts, which acts on this host alone.
 *
 * With a join file, it makes or repairs a node of that file's cluster.  With no file either, it repairs the
 * node of this host, and applies the options to it.  It holds no roll call, and so begins a cluster only if option
 * --nodes says that this host is the only one.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_WITHOUT_LIST_H
#define CTL_WITHOUT_LIST_H

#include "bin/ctl.h"

extern CtlExit ctl_without_list_set_up(Ctl *ctl);

#endif							/* CTL_WITHOUT_LIST_H */
