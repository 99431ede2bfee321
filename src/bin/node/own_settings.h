/*-------------------------------------------------------------------------
 *
 * own_settings.h
 *		Keeps a node that was restored from a backup from taking the settings of another node.
 *
 * A backup brings the postgresql.auto.conf of its source, and in some layouts all other configuration files.  Nothing
 * in the former tells whose it is.  So its settings are replaced by those that this host's server has last recorded
 * (failover/guard/settings_record.h).  Without such a record, the node keeps what a clone would inherit, and loses the
 * tags and the priority.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_OWN_SETTINGS_H
#define CTL_OWN_SETTINGS_H

#include "bin/node/setup.h"

/*
 * Plans these changes, and names the settings, if the data is a backup of a node on which no server has run yet, or
 * is known to be the copy of another node.  Returns whether the settings are now those of the record.
 */
extern bool ctl_own_settings_plan(CtlLocal *local, bool is_of_other_node);

/*
 * Does the same only for the tags and the priority.  This is for a recovery, before which the other settings may have
 * been edited on purpose, as to spare an archive.
 */
extern void ctl_own_settings_plan_tags(CtlLocal *local, bool is_of_other_node);

/* Gives a node that is set up its settings back at once, and calls ctl_postmaster_start_member(). */
extern void ctl_own_settings_start_member(CtlLocal *local, bool dry_run);

#endif							/* CTL_OWN_SETTINGS_H */
