/*-------------------------------------------------------------------------
 *
 * publish.h
 *		The steps by which "recover" leaves a cluster unpublished (process/publication.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_PUBLISH_H
#define CTL_PUBLISH_H

#include "bin/init/former_servers.h"

/* Would the server obey the mark, with the configuration that it has?  Call this before any change is planned. */
extern bool ctl_publish_is_obeyed(const CtlLocal *local);

/* Marks the data, as the command's first step.  "is_obeyed" is the result of the function above. */
extern void ctl_publish_withhold(const CtlSetup *setup, const CtlFormerServers *servers, bool is_obeyed);

/* Says how to keep the former servers from starting.  This is for a new cluster that they cannot recognize. */
extern void ctl_publish_name_former_servers(const CtlSetup *setup, const CtlFormerServers *servers);

/* Says how to publish the cluster, if that has yet to be done. */
extern void ctl_publish_advise(const CtlLocal *local);

#endif							/* CTL_PUBLISH_H */
