/*-------------------------------------------------------------------------
 *
 * config_cost.h
 *		What a change of the shared configuration costs.
 *
 * The nodes refuse values with which they could not start, log in at each other or commit.  They accept those that
 * end a service without any error, and a file of "config apply" may remove these unnoticed.  So the command warns of
 * them.  Whether a removal matters depends on each node's own files.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONFIG_COST_H
#define CTL_CONFIG_COST_H

#include "bin/ctl.h"
#include "bin/config/config_text.h"

/* The flags of what a node ceases to do. */
#define CONFIG_COST_ARCHIVE		0x01	/* to archive WAL */
#define CONFIG_COST_QUORUM		0x02	/* to let commits wait for standbys */
#define CONFIG_COST_HOOK		0x04	/* to run a command for a new leader */
#define CONFIG_COST_HTTP		0x08	/* to answer by HTTP */
#define CONFIG_COST_ADDRESS		0x10	/* to do so at its present address */
#define CONFIG_COST_SSL			0x20	/* to do so for its present clients */

/* A node's settings that are not shared. */
typedef struct CtlOwnSettings
{
	CtlSetting *yielding;		/* a shared value replaces these */
	CtlSetting *overriding;
} CtlOwnSettings;

/*
 * Returns the flags of what a node does with the shared settings "present", and no longer once "changes" are made to
 * them.  A pending restart counts as made.  This is a pure function.
 */
extern int	ctl_config_cost_judge(const CtlOwnSettings *own, CtlSetting *present, CtlSetting *changes);

/*
 * Returns those flags for all nodes together, or -1 if a node's settings cannot be read.  This needs a survey, and
 * has to precede the change.
 */
extern int	ctl_config_cost_ask(const Ctl *ctl, CtlSetting *present, CtlSetting *changes);

/* Warns of a result of ctl_config_cost_ask(). */
extern void ctl_config_cost_warn(const Ctl *ctl, int cost);

#endif							/* CTL_CONFIG_COST_H */
