/*-------------------------------------------------------------------------
 *
 * inherit.h
 *		Gives a joining node the configuration with which it can serve as the primary.
 *
 * A base backup is not enough: it may lack the files, and they name the primary's paths.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_INHERIT_H
#define CTL_INHERIT_H

#include "bin/node/primary.h"

/* pg_leader's settings, which every node takes. */
extern void ctl_inherit_cluster_settings(const CtlPrimary *primary, CtlEditor *editor);

/* For a clone: all others that do not describe the source's host. */
extern void ctl_inherit_server_settings(const CtlPrimary *primary, CtlEditor *editor);

/* For a clone: pg_hba.conf and pg_ident.conf. */
extern void ctl_inherit_files(const CtlPrimary *primary, const CtlLocal *local, bool dry_run);

#endif							/* CTL_INHERIT_H */
