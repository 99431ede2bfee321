/*-------------------------------------------------------------------------
 *
 * clone.c
 *		Takes a base backup of the new version, for a standby that has missed the primary's last checkpoint.
 *
 * The backup goes where the kit would be unpacked, so the old data stays until the backup is complete, and the
 * node keeps its own files and the locations of its tablespaces.  Like any member that keeps its vote, the node
 * clones the primary, and never a standby; see make_clone() in join/join.c.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/node/base_backup.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/installation.h"
#include "bin/upgrade/upgrade.h"
#include "common/database_names.h"
#include "common/file_modes.h"

/* The directory that receives the backup, before its links to the tablespaces are replaced. */
#define WORK_BACKUP		WORK_SCRATCH "/backup"

/* The service file of pg_basebackup's login, if it needs one. */
#define WORK_SERVICE	WORK_SCRATCH "/service"

/*
 * Adds a tablespace of the primary to the request, so that it is written into VOLUME_WORK at this node's location.
 * A tablespace that is new to this node gets a folder of the data directory.
 */
static void
place_tablespace(const Upgrade *upgrade, CloneRequest *request, const char *oid, const char *primarys_location)
{
	const char *location = ctl_file_read_link(ctl_local_data_file(upgrade->local, ctl_path("pg_tblspc", oid)));

	if (!location && upgrade->record.old_data[0] != '\0')
		ctl_fail(psprintf("this node lacks the primary's tablespace \"%s\"", primarys_location), NULL,
				 ctl_hint(HINT_DROP_CLUSTER_AND_CLONE));
	if (!location)
		location = ctl_local_data_file(upgrade->local, ctl_path(TABLESPACE_STAND_INS, oid));
	clone_command_add_tablespace(request, atooid(oid), primarys_location, location, ctl_path(location, VOLUME_WORK));
}

/* Returns the request for a clone of the primary, with this node's places and settings. */
static CloneRequest
make_clone_request(const Upgrade *upgrade, const UpgradeMember *primary)
{
	const CtlLocal *local = upgrade->local;
	const PGresult *tablespaces = ctl_sql(primary->connection, CTL_SQL(tablespaces), NULL);
	const PGresult *settings = ctl_sql(upgrade->self->connection, CTL_SQL(clone_settings), NULL);
	CloneRequest request = {
		.source.conninfo = ctl_upgrade_conninfo(upgrade, primary),
		.source.service_file = ctl_upgrade_path(upgrade, WORK_SERVICE),
		.source.has_default_service = getenv("PGSERVICE") != NULL,
		.data.target = ctl_upgrade_path(upgrade, WORK_BACKUP),
		.data.place.directory = local->data_directory,
		.wal.target = ctl_upgrade_new_file(upgrade, "pg_wal"),
		.wal.place.directory = ctl_local_data_file(local, "pg_wal"),
		.checks_room = !ctl_sql_is(settings, "is_off"),
		.max_rate_kb = ctl_sql_integer(settings, "rate"),
		.is_synced_later = true
	};

	for (int i = 0; i < PQntuples(tablespaces); i++)
		place_tablespace(upgrade, &request, ctl_sql_value(tablespaces, i, "oid"),
						 ctl_sql_value(tablespaces, i, "path"));
	return request;
}

/* Links the locations of the tablespaces into the new database, and creates those that are missing. */
static void
link_tablespaces(const Upgrade *upgrade, const CloneRequest *request)
{
	ctl_directory_make(ctl_upgrade_new_file(upgrade, "pg_tblspc"));
	for (int i = 0; i < request->tablespace_count; i++)
	{
		const ClonePart *tablespace = &request->tablespaces[i];

		ctl_directory_make(tablespace->place.directory);
		ctl_file_write_link(ctl_upgrade_new_file(upgrade, psprintf("pg_tblspc/%u", tablespace->oid)),
							tablespace->place.directory);
	}
}

/* Moves the database from the finished backup to where it waits to be put in place. */
static void
move_backup_to_new_files(const Upgrade *upgrade, const char *backup)
{
	const char *links = ctl_upgrade_new_file(upgrade, "pg_tblspc");

	if (!file_modes_adjust(backup))
		ctl_fail_at_file("could not set permissions of \"%s\": %m", backup);
	for (char **oid = ctl_directory_list(ctl_path(backup, "pg_tblspc")); *oid; oid++)
	{
		const char *location = ctl_path(links, *oid);

		if (!ctl_file_exists(location))
			ctl_fail("a tablespace was created during the clone", NULL, ctl_hint(HINT_RETRY));
		ctl_file_rename(psprintf("%s/" VOLUME_WORK "/%s", location, upgrade->record.new_space),
						ctl_path(location, upgrade->record.new_space));
		ctl_file_remove(ctl_path(location, VOLUME_WORK));
	}
	for (const char *const *entry = database_names_of_version(); *entry; entry++)
	{
		if (strcmp(*entry, "pg_tblspc") == 0 || strcmp(*entry, REJOIN_PLAN_FILE) == 0)
			continue;
		if (ctl_file_exists(ctl_path(backup, *entry)))
			ctl_file_rename(ctl_path(backup, *entry), ctl_upgrade_new_file(upgrade, *entry));
	}
}

void
ctl_upgrade_clone(Upgrade *upgrade, const UpgradeMember *primary)
{
	const char *program = ctl_installation_program(&upgrade->new_programs, "pg_basebackup");
	CloneRequest request = make_clone_request(upgrade, primary);
	CloneCommand command;
	const char *stall;

	Assert(primary->is_primary && primary->version == NEW_VERSION);
	ctl_say("this node cannot use the result of pg_upgrade, so it clones node %d", primary->id);
	upgrade->record.timeline = 0;
	ctl_upgrade_remove_new(upgrade);
	command = ctl_base_backup_prepare(&request, primary->connection, upgrade->self->id);
	link_tablespaces(upgrade, &request);
	ctl_directory_make(ctl_upgrade_path(upgrade, WORK_SCRATCH));
	if (!ctl_base_backup_run(program, &command, primary->connection, &stall))
		ctl_fail("could not clone the primary", stall, stall ? ctl_hint(HINT_CHECK_MTU) : NULL);
	move_backup_to_new_files(upgrade, request.data.target);
	ctl_upgrade_stop_server(upgrade);
	ctl_upgrade_exchange_begin(upgrade);
}
