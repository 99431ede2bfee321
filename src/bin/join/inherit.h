/*-------------------------------------------------------------------------
 *
 * inherit.h
 *		Gives a joining node the configuration with which it can serve as the primary.
 *
 * A base backup is not enough: it may lack the configuration files, and they name the primary's paths.
 * A clone keeps the files that its host has, and gets copies of the primary's other files, without the
 * lines that describe the primary's host.  A setting that still differs then is written to the file of
 * the same name as on the primary.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_INHERIT_H
#define CTL_INHERIT_H

#include "bin/node/setup.h"

/*
 * Copies the primary's settings of pg_leader, and the shared settings, into the editor.  Every joining node
 * gets these.
 */
extern void ctl_inherit_cluster_settings(const CtlSetup *setup, const CtlPrimary *primary, CtlEditor *editor);

/*
 * Plans the configuration of a clone: all settings other than pg_leader's, pg_hba.conf and pg_ident.conf.
 * Returns an editor, which the caller has to save.
 */
extern CtlEditor *ctl_inherit_configuration(const CtlSetup *setup, const CtlPrimary *primary);

/*
 * Returns the primary's own configuration files, certificates and keys that a base backup would bring along, as
 * paths relative to the data directory.
 */
extern SimpleStringList ctl_inherit_files_of_source(const CtlLocal *local, const CtlPrimary *primary);

#endif							/* CTL_INHERIT_H */
