/*-------------------------------------------------------------------------
 *
 * rules.c
 *		The decisions of an upgrade that depend on nothing but their arguments.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/upgrade/upgrade.h"

#define STOPPED_STATE	"shut down"

/*
 * A server may have run on a whole database, even on one that is sealed now.  On the old one, it has made the
 * files that wait to be put in place useless.  On the new one, it may have written to the shared files.
 */
UpgradePhase
ctl_upgrade_rules_phase(UpgradePhase recorded, bool is_whole)
{
	if (is_whole && recorded == UPGRADE_LEAVING)
		return UPGRADE_PREPARING;
	if (is_whole && recorded == UPGRADE_ENTERING)
		return UPGRADE_MOVING;
	return recorded;
}

UpgradeMatch
ctl_upgrade_rules_match(const UpgradeRecord *record, const UpgradePosition *position)
{
	if (strncmp(position->state, STOPPED_STATE, strlen(STOPPED_STATE)) != 0)
		return UPGRADE_NOT_STOPPED_CLEANLY;
	if (position->checksums != record->checksums)
		return UPGRADE_OTHER_CHECKSUMS;
	if (strcmp(position->checkpoint, record->checkpoint) != 0 || position->timeline != record->timeline ||
		position->has_later_timeline)
		return UPGRADE_OTHER_DATA;
	return UPGRADE_MATCHES;
}
