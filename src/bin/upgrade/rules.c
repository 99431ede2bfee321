/*-------------------------------------------------------------------------
 *
 * rules.c
 *		The decisions of an upgrade that depend on nothing but their arguments.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/upgrade/upgrade.h"
#include "common/database_names.h"

#define STOPPED_STATE	"shut down"

/* At its fullest, the work directory has the shadow, its conversion, the kit, and the unpacked kit. */
#define COPIES_OF_SHADOW	4
#define SPARE_SEGMENTS		8

/* ----------
 * Beginning, and going back
 * ----------
 */

/* During an upgrade, the server's files may be those of either version, or of none. */
UpgradeAdmission
ctl_upgrade_rules_admit(const UpgradeRecord *record, bool is_node, int version)
{
	if (record->phase != UPGRADE_NONE)
		return record->new_version == NEW_VERSION ? UPGRADE_ADMITTED : UPGRADE_OTHER_IS_UNFINISHED;
	if (!is_node)
		return UPGRADE_NOT_A_NODE;
	return version > NEW_VERSION ? UPGRADE_NODE_IS_NEWER : UPGRADE_ADMITTED;
}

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

bool
ctl_upgrade_rules_may_undo(UpgradePhase phase, int version, bool has_new_primary)
{
	if (phase == UPGRADE_NONE)
		return version != NEW_VERSION;
	return phase < UPGRADE_MOVING || (phase != UPGRADE_FINAL && !has_new_primary);
}

int
ctl_upgrade_rules_origins(int64 old_version, int subscriptions, int slots)
{
	int			limit = subscriptions > 0 ? Max(subscriptions, slots) : 0;
	bool		gets_setting = old_version < ORIGINS_VERSION && NEW_VERSION >= ORIGINS_VERSION;

	return gets_setting && limit > ORIGINS_DEFAULT ? limit : 0;
}

int64
ctl_upgrade_rules_room(int64 shadow_bytes, int64 segment_bytes)
{
	return COPIES_OF_SHADOW * shadow_bytes + SPARE_SEGMENTS * segment_bytes;
}

/* ----------
 * The cluster
 * ----------
 */

/*
 * Each node that runs has to be ready, or it would miss the primary's last checkpoint and have to be cloned.
 * Enough voters have to take part for the new version to elect a primary and to commit.  Nobody takes writes until
 * those have replayed all WAL, so they must not be far behind.
 */
char *
ctl_upgrade_rules_obstacle(const Upgrade *upgrade, int min_copies)
{
	int			voters = 0;
	int			ready = 0;
	int			lagging = 0;
	int			laggard = 0;
	int			needed;

	for (const UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		voters += member->is_voter;
		ready += member->is_voter && member->version != 0;
		if (member == upgrade->self || (member->version == 0 && !member->is_heard))
			continue;
		if (member->version == 0)
			return psprintf("node %d to accept the nodes' login", member->id);
		if (member->is_witness && member->version == NEW_VERSION)
			continue;
		if (member->version != upgrade->record.old_version)
			return psprintf("\"pg_leaderctl upgrade --undo\" on node %d, which runs PostgreSQL %d", member->id,
							member->version);
		if (!upgrade->ctl->dry_run && !member->is_ready)
			return psprintf("\"pg_leaderctl upgrade\" on node %d", member->id);
		if (!member->is_witness && !member->is_streaming)
			return psprintf("node %d to stream from the primary", member->id);
		if (!member->is_witness && member->has_checksums != upgrade->self->has_checksums)
			return psprintf("node %d to have the primary's setting of data_checksums", member->id);
		if (member->is_voter && !upgrade->ctl->dry_run && member->is_lagging)
		{
			lagging++;
			laggard = member->id;
		}
	}
	needed = Max(voters / 2 + 1, min_copies);
	if (ready < needed)
		return psprintf("%d of the %d voters to run", needed, voters);
	if (ready - lagging < needed)
		return psprintf("node %d to replay its WAL", laggard);
	return NULL;
}

static bool
most_voters_run(const Upgrade *upgrade, int64 version)
{
	int			balance = 0;

	for (const UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		if (member->is_voter)
			balance += member->version == version ? 1 : -1;
	}
	return balance > 0;
}

bool
ctl_upgrade_rules_can_elect_old(const Upgrade *upgrade)
{
	for (const UpgradeMember *member = upgrade->members; member; member = member->next)
	{
		if (member->id == upgrade->record.maker && member->version == upgrade->record.old_version)
			return most_voters_run(upgrade, upgrade->record.old_version);
	}
	return false;
}

/* Unless most voters have the new version, it would be the old one that elects a primary. */
bool
ctl_upgrade_rules_resumes_early(const Upgrade *upgrade, int64 silence_us)
{
	return upgrade->record.resumes && upgrade->self->is_voter && most_voters_run(upgrade, NEW_VERSION) &&
		silence_us > MAKER_LOST_US;
}

/* ----------
 * A standby
 * ----------
 */

/* Before the election, the manifest may be of an upgrade that is being undone, so it is no reason to refuse. */
UpgradeWay
ctl_upgrade_rules_way(const UpgradeRecord *record, const UpgradeRecord *manifest, const UpgradeStanding *standing,
					  bool has_new_primary)
{
	if (manifest->new_version != NEW_VERSION)
		return WAY_NONE;

	/* The wrong volume may be mounted, so a clone must not replace it. */
	if (strcmp(manifest->system_identifier, record->system_identifier) != 0)
		return has_new_primary && manifest->old_version == record->old_version ? WAY_OTHER_DATABASE : WAY_NONE;
	if (standing->is_ahead && has_new_primary)
		return WAY_LATER_DATA;

	/*
	 * The kit has the primary's control file, which says whether the pages
	 * have checksums.
	 */
	if (standing->has_answered && manifest->checksums != record->checksums)
		return WAY_CLONE_FOR_CHECKSUMS;
	if (standing->has_replayed)
		return strcmp(manifest->new_space, record->new_space) == 0 ? WAY_KIT : WAY_OTHER_BUILD;
	if (!standing->has_answered || standing->is_unknown || standing->has_received)
		return WAY_REPLAY;
	return standing->is_ahead ? WAY_NONE : WAY_CLONE_AS_BEHIND;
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

/* ----------
 * Files
 * ----------
 */

/*
 * Only the primary links an unlogged relation.  A standby has only its empty form, which is in the kit, and a
 * promotion resets it to that.  A witness is never promoted.
 */
UpgradePacking
ctl_upgrade_rules_packing(const char *fork, bool is_of_placeholder, bool is_unlogged, bool is_witness)
{
	if (!is_of_placeholder || strcmp(fork, "_init") == 0)
		return PACK_CONTENTS;
	if (fork[0] != '\0')
		return PACK_NOTHING;
	if (!is_unlogged)
		return PACK_LINK;
	return is_witness ? PACK_EMPTY_FORM : PACK_OWN_LINK;
}

bool
ctl_upgrade_rules_may_unpack(const char *path, const char *new_space)
{
	const char *prefix = "pg_tblspc/";
	const char *within = strncmp(path, prefix, strlen(prefix)) == 0 ? strchr(path + strlen(prefix), '/') : NULL;

	return path_is_relative_and_below_cwd(path) && !strstr(path, "..") &&
		(!within || path_is_prefix_of_path(new_space, within + 1));
}

/* Version 0.5 of this program has moved foreign files out too, and these have to come back. */
bool
ctl_upgrade_rules_moves_wal(const char *name, bool is_out)
{
	return strcmp(name, VOLUME_WORK) != 0 && (!is_out || database_names_classify(PART_WAL, name) != PART_FOREIGN);
}

/*
 * The only voter forgets it, because no other voter could confirm that the change is intended.  So does a node that
 * goes back, or it would not accept its old data unless most voters went back too, and could never take the kit again.
 */
bool
ctl_upgrade_rules_forgets_database(const UpgradeRecord *record, int64 version)
{
	return record->is_only_voter || version != NEW_VERSION;
}
