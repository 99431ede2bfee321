/*-------------------------------------------------------------------------
 *
 * config_diff.h
 *		Compares versions of the shared configuration, for "config edit".
 *
 * These functions are pure.  A list of *changes* has the new value of each setting that differs, or NULL for one
 * that is removed.  All rules of pg_hba.conf count as one setting, since the order of the rules is part of their
 * meaning.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONFIG_DIFF_H
#define CTL_CONFIG_DIFF_H

#include "bin/config/config_text.h"

/* Returns the changes that turn "former" into "future". */
extern CtlSetting *ctl_config_diff_find(CtlSetting *former, CtlSetting *future);

/* Returns a copy of "former" with the changes made. */
extern CtlSetting *ctl_config_diff_apply(CtlSetting *former, CtlSetting *changes);

/*
 * Returns those of the changes from "original" to "present" that "changes" would overwrite.  A change that both have
 * is no conflict.
 */
extern CtlSetting *ctl_config_diff_conflicts(CtlSetting *original, CtlSetting *changes, CtlSetting *present);

/*
 * Returns the lines of the export that the changes remove and add, after "-" and "+", and the rules next to those.
 * If is_for_screen is true, passwords in rules are left out, and control characters are escaped.
 */
extern char *ctl_config_diff_format(CtlSetting *former, CtlSetting *changes, bool is_for_screen);

#endif							/* CTL_CONFIG_DIFF_H */
