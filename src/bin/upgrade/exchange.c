/*-------------------------------------------------------------------------
 *
 * exchange.c
 *		Exchanges the files of the two versions within the data directory, and removes those of one.
 *
 * The data directory itself stays, since it may be a mount point, and has the node's own files: configuration,
 * certificates, logs, and perhaps the node directory.  pg_wal stays too, and only the WAL in it is exchanged.
 *
 * The database is sealed before the exchange, and the other one is sealed after it.  Its "global" leaves first and
 * arrives last, so a sealed database is always whole.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/upgrade/upgrade.h"
#include "common/database_names.h"
#include "common/database_walk.h"
#include "common/file_utils.h"

/* The two directories that have the files of one version. */
typedef struct DatabasePlace
{
	const char *data;
	const char *wal;
} DatabasePlace;

/* Returns whether a database is in place, and is not sealed. */
static bool
is_startable(const Upgrade *upgrade)
{
	return ctl_file_exists(ctl_local_data_file(upgrade->local, "global"));
}

/* Returns the directory that has the contents of pg_wal for WORK_OLD or WORK_NEW. */
static char *
wal_aside_path(const Upgrade *upgrade, const char *version)
{
	Assert(strcmp(version, WORK_OLD) == 0 || strcmp(version, WORK_NEW) == 0);
	return psprintf("%s/pg_wal/" VOLUME_WORK "/%s", upgrade->local->data_directory, version);
}

/* ----------
 * Moving
 * ----------
 */

/* Renames an entry of one directory into another, unless it is not there.  This is not durable yet. */
static void
move_entry(const char *from, const char *to, const char *name)
{
	if (rename(ctl_path(from, name), ctl_path(to, name)) != 0 && errno != ENOENT)
		ctl_fail_at_file("could not move \"%s\" from \"%s\" to \"%s\": %m", name, from, to);
}

static void
sync_both(const char *one, const char *other)
{
	if (fsync_fname(one, true) != 0 || fsync_fname(other, true) != 0)
		exit(EXIT_FAILURE);
}

/* Moves all of a database but "global" into the work directories of one version, or from there into place. */
static void
move_all_but_global(const Upgrade *upgrade, const char *version, bool is_out)
{
	const DatabasePlace in_place = {
		.data = upgrade->local->data_directory,
		.wal = ctl_local_data_file(upgrade->local, "pg_wal")
	};
	const DatabasePlace aside = {.data = ctl_upgrade_path(upgrade, version),.wal = wal_aside_path(upgrade, version)};
	const DatabasePlace *from = is_out ? &in_place : &aside;
	const DatabasePlace *to = is_out ? &aside : &in_place;

	Assert(strcmp(database_names_of_version()[0], "global") == 0);
	Assert(!is_startable(upgrade));
	for (const char *const *entry = database_names_of_version() + 1; *entry; entry++)
		move_entry(from->data, to->data, *entry);
	for (char **name = ctl_directory_list(from->wal); *name; name++)
	{
		if (ctl_upgrade_rules_moves_wal(*name, is_out))
			move_entry(from->wal, to->wal, *name);
	}
	sync_both(in_place.data, aside.data);
	sync_both(in_place.wal, aside.wal);
}

/* Moves the sealed database that is in place, or the rest of it, into the work directories of its version. */
static void
move_out(const Upgrade *upgrade, const char *version)
{
	const char *work = ctl_local_data_file(upgrade->local, UPGRADE_DIRECTORY);
	const char *aside = ctl_upgrade_path(upgrade, version);

	if (is_startable(upgrade))
		pg_fatal("cannot move the database in \"%s\" while a server can start on it", upgrade->local->data_directory);
	ctl_directory_make(aside);
	ctl_directory_make(wal_aside_path(upgrade, version));
	move_entry(work, aside, WORK_SEALED);
	sync_both(work, aside);
	move_all_but_global(upgrade, version, true);
}

/* A callback for ctl_editor_rewrite() that comments out ORIGINS_SETTING. */
static const char *
without_origins(const char *name, const char *value, void *context)
{
	return strcmp(name, ORIGINS_SETTING) == 0 ? NULL : value;
}

/*
 * Gives postgresql.auto.conf the planned limit on subscriptions for the new version, or removes it for the old
 * one.  Neither version would start otherwise, so this is done while no database is in place.
 */
static void
set_origins(const Upgrade *upgrade, bool is_new)
{
	const char *path = ctl_local_data_file(upgrade->local, "postgresql.auto.conf");
	const char *text = ctl_file_read(path, NULL);

	Assert(!is_startable(upgrade));
	text = ctl_editor_rewrite(text ? text : "", without_origins, NULL);
	if (is_new)
		text = psprintf("%s" ORIGINS_SETTING " = '" INT64_FORMAT "'\n", text, upgrade->record.origins);
	ctl_file_write(path, text);
}

/* Moves a version's database, or the rest of it, into place. */
static void
move_in(const Upgrade *upgrade, const char *version, int64 number)
{
	const CtlLocal *local = upgrade->local;
	const char *work = ctl_local_data_file(local, UPGRADE_DIRECTORY);
	const char *aside = ctl_upgrade_path(upgrade, version);

	move_all_but_global(upgrade, version, false);
	if (ctl_upgrade_rules_forgets_database(&upgrade->record, number))
		ctl_file_remove(ctl_path(ctl_local_data_file(local, ctl_editor_get(ctl_local_editor(local),
																		   "pg_leader.state_directory", "pg_leader")),
								 STATE_DATABASE_NAME));
	if (upgrade->record.origins != 0)
		set_origins(upgrade, number == NEW_VERSION);
	ctl_file_write(ctl_local_data_file(local, "PG_VERSION"), psprintf(INT64_FORMAT "\n", number));
	move_entry(aside, work, WORK_SEALED);
	sync_both(work, aside);
}

void
ctl_upgrade_exchange_begin(Upgrade *upgrade)
{
	const char *links = ctl_upgrade_new_file(upgrade, "pg_tblspc");

	Assert(upgrade->record.phase == UPGRADE_PREPARING);
	Assert(ctl_upgrade_is_sealed(upgrade->local));

	/* Remove the scratch files first, which spares writing them to disk. */
	(void) ctl_upgrade_private_discard(upgrade);
	ctl_upgrade_room_reserve(upgrade);
	ctl_upgrade_tree_sync(links);
	ctl_upgrade_tree_sync(wal_aside_path(upgrade, WORK_NEW));
	for (char **name = ctl_directory_list(links); *name; name++)
		ctl_upgrade_tree_sync(ctl_path(links, *name));
	ctl_upgrade_record(upgrade, UPGRADE_LEAVING);
}

void
ctl_upgrade_exchange(Upgrade *upgrade)
{
	Assert(upgrade->record.phase >= UPGRADE_LEAVING);
	ctl_upgrade_room_make(upgrade);
	if (upgrade->record.phase == UPGRADE_LEAVING)
	{
		move_out(upgrade, WORK_OLD);
		ctl_upgrade_record(upgrade, UPGRADE_ENTERING);
	}
	if (upgrade->record.phase == UPGRADE_ENTERING)
	{
		move_in(upgrade, WORK_NEW, NEW_VERSION);
		ctl_upgrade_record(upgrade, UPGRADE_MOVING);
	}
	if (upgrade->record.phase == UPGRADE_MOVING)
	{
		ctl_upgrade_debian_move(upgrade, true);
		ctl_upgrade_record(upgrade, UPGRADE_SWITCHED);
	}

	/* Whichever node is elected has to make the planner's statistics. */
	if (upgrade->record.phase == UPGRADE_SWITCHED && !upgrade->is_witness &&
		!ctl_file_exists(ctl_local_data_file(upgrade->local, UNANALYZED_FILE)))
		ctl_file_write(ctl_local_data_file(upgrade->local, UNANALYZED_FILE), "");
	ctl_upgrade_exchange_examine(upgrade);
}

void
ctl_upgrade_exchange_back(Upgrade *upgrade)
{
	Assert(upgrade->record.phase >= UPGRADE_LEAVING && upgrade->record.phase < UPGRADE_FINAL);
	Assert(!is_startable(upgrade));
	ctl_upgrade_room_make(upgrade);
	if (upgrade->record.phase >= UPGRADE_MOVING)
	{
		/* That file has the paths of the new version. */
		ctl_file_remove(ctl_local_data_file(upgrade->local, "postmaster.opts"));
		ctl_upgrade_record(upgrade, UPGRADE_MOVING);
		ctl_upgrade_debian_move(upgrade, false);
		ctl_upgrade_record(upgrade, UPGRADE_ENTERING);
	}
	if (upgrade->record.phase == UPGRADE_ENTERING)
	{
		move_out(upgrade, WORK_NEW);
		ctl_upgrade_record(upgrade, UPGRADE_LEAVING);
	}
	if (upgrade->record.phase == UPGRADE_LEAVING)
	{
		ctl_directory_make(ctl_upgrade_path(upgrade, WORK_OLD));
		ctl_directory_make(wal_aside_path(upgrade, WORK_OLD));
		move_in(upgrade, WORK_OLD, upgrade->record.old_version);
		ctl_upgrade_record(upgrade, UPGRADE_PREPARING);
	}
	ctl_upgrade_exchange_examine(upgrade);
}

/* This also gives upgrade->local the programs of the version that is in place. */
void
ctl_upgrade_exchange_examine(Upgrade *upgrade)
{
	UpgradeRecord *record = &upgrade->record;
	CtlLocal   *local = upgrade->local;
	bool		is_whole = is_startable(upgrade) || ctl_upgrade_is_sealed(local);

	record->phase = ctl_upgrade_rules_phase((UpgradePhase) record->phase, is_whole);
	local->version = record->phase >= UPGRADE_ENTERING ? NEW_VERSION : (int) record->old_version;
	local->bin_directory = local->version == NEW_VERSION ?
		upgrade->new_programs.bin_directory : pg_strdup(record->old_programs);
}

/* ----------
 * Removing
 * ----------
 */

/*
 * Like ctl_upgrade_discard() for a part of a database, but leaves it if it has something else in it.  The first checks
 * have refused that, but it may have appeared since, and version 0.5 of this program has moved all that was in pg_wal.
 */
static bool
discard_part(const char *path, DatabasePart part)
{
	const char *finding = database_walk_part(path, part, ODD_FOR_MOVE | ODD_UNREADABLE);

	if (!finding)
		return ctl_upgrade_discard(path);
	pg_log_warning("not removing \"%s\", as %s", path, finding);
	pg_log_warning_hint("%s", ctl_hint(HINT_MOVE_AND_REMOVE));
	return false;
}

/*
 * Removes VOLUME_WORK from each tablespace that a directory of links leads to, and a version's directory, unless
 * its name "space" is empty.
 */
static bool
remove_from_tablespaces(const char *links, const char *space)
{
	bool		is_done = true;

	for (char **name = ctl_directory_list(links); *name; name++)
	{
		/* A warning has to name this, since the link may be removed next. */
		const char *location = ctl_path_resolve(ctl_path(links, *name));

		if (space[0] != '\0')
			is_done &= discard_part(ctl_path(location, space), PART_DATABASES);
		is_done &= ctl_upgrade_discard(ctl_path(location, VOLUME_WORK));
	}
	return is_done;
}

/*
 * Removes the work directories of both versions, which must not hold the only files of the database any more.  Those
 * of the old version may be what an earlier upgrade has had to leave.
 */
static bool
remove_both_versions(const Upgrade *upgrade)
{
	const char *aside = ctl_upgrade_path(upgrade, WORK_OLD);
	bool		is_done = true;

	Assert(upgrade->record.phase <= UPGRADE_PREPARING || upgrade->record.phase == UPGRADE_FINAL);
	for (const char *const *entry = database_names_of_version(); *entry; entry++)
	{
		DatabasePart part = database_names_classify(PART_DATA_DIRECTORY, *entry);

		if (part != PART_OF_SERVER)
			is_done &= discard_part(ctl_path(aside, *entry), part);
	}
	if (is_done)
		is_done = ctl_upgrade_discard(aside);
	is_done &= ctl_upgrade_discard(ctl_local_data_file(upgrade->local, WAL_RESERVE));
	if (discard_part(wal_aside_path(upgrade, WORK_OLD), PART_WAL))
		is_done &= ctl_upgrade_discard(ctl_local_data_file(upgrade->local, "pg_wal/" VOLUME_WORK));
	else
		is_done = false;
	is_done &= ctl_upgrade_discard(ctl_upgrade_path(upgrade, WORK_NEW));
	is_done &= ctl_upgrade_discard(ctl_upgrade_path(upgrade, WORK_RESERVE));
	return is_done;
}

/* The old directories in the tablespaces go first, because they would turn a rewind into a clone. */
bool
ctl_upgrade_remove_old(const Upgrade *upgrade)
{
	bool		is_done;

	Assert(upgrade->record.phase == UPGRADE_FINAL || upgrade->record.phase == UPGRADE_NONE);
	is_done = remove_from_tablespaces(ctl_upgrade_path(upgrade, WORK_OLD "/pg_tblspc"), upgrade->record.old_space);
	is_done &= remove_both_versions(upgrade);
	return is_done;
}

bool
ctl_upgrade_remove_new(const Upgrade *upgrade)
{
	bool		is_done;

	Assert(upgrade->record.phase == UPGRADE_PREPARING);
	is_done = ctl_upgrade_discard(ctl_upgrade_path(upgrade, WORK_MANIFEST));
	is_done &= ctl_upgrade_discard(ctl_upgrade_path(upgrade, WORK_KIT));
	is_done &= remove_from_tablespaces(ctl_upgrade_new_file(upgrade, "pg_tblspc"), upgrade->record.new_space);
	is_done &= remove_from_tablespaces(ctl_local_data_file(upgrade->local, "pg_tblspc"), "");
	is_done &= remove_both_versions(upgrade);
	return is_done;
}
