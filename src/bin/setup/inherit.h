/*-------------------------------------------------------------------------
 *
 * inherit.h
 *		Gives a joining node the configuration with which it can serve as the primary.
 *
 * A base backup is not enough: it may lack the files, and they name the primary's paths.
 *
 * A clone keeps the files that its host has, and gets copies of the primary's other ones,
 * without the lines that describe the primary's host.  A setting that still differs then is
 * written to the file of the same name as on the primary.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_INHERIT_H
#define CTL_INHERIT_H

#include "bin/setup/setup.h"

/* pg_leader's settings, which every node takes. */
extern void ctl_inherit_cluster_settings(const CtlSetup *setup, const CtlPrimary *primary, CtlEditor *editor);

/* For a clone: plans all others, pg_hba.conf and pg_ident.conf.  The editor is yet to be saved. */
extern CtlEditor *ctl_inherit_configuration(const CtlSetup *setup, const CtlPrimary *primary);

/* The configuration files, certificates and keys that a base backup would bring along. */
extern SimpleStringList ctl_inherit_files_of_source(const CtlLocal *local, const CtlPrimary *primary);

#endif							/* CTL_INHERIT_H */
