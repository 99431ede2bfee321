/*-------------------------------------------------------------------------
 *
 * clone.c
 *		Takes a base backup of the new version, for a standby that has missed the primary's last checkpoint.
 *
 * The backup goes where the kit would be unpacked, so the old data stays until the backup is complete, and the
 * node keeps its own files and the locations of its tablespaces.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/output/say.h"
#include "bin/server/installation.h"
#include "bin/setup/base_backup.h"
#include "bin/upgrade/upgrade.h"
#include "common/file_modes.h"
#include "pqexpbuffer.h"

#define MB	(1024 * 1024)

/* The directory that receives the backup, before its links to the tablespaces are replaced. */
#define WORK_BACKUP		WORK_SCRATCH "/backup"

#define TABLESPACES_QUERY \
"SELECT oid, pg_tablespace_location(oid) AS location, pg_tablespace_size(oid) AS bytes FROM pg_tablespace" \
" WHERE spcname <> 'pg_global'"

static void
verify_room(const char *directory, int64 needed)
{
	int64		room = ctl_upgrade_tree_room(directory);

	if (room < needed)
		ctl_fail(psprintf("the volume of \"%s\" has too little room for a clone", directory),
				 psprintf("It needs " INT64_FORMAT " MB, and " INT64_FORMAT " MB are free.", needed / MB, room / MB),
				 "Make room.  Or remove this node's data, and use \"pg_leaderctl join\" of the new version.");
}

/* Appends a path to an option -T of pg_basebackup, in which an equals sign has to be escaped. */
static void
append_path(PQExpBuffer option, const char *path)
{
	for (; *path != '\0'; path++)
		appendPQExpBuffer(option, *path == '=' ? "\\%c" : "%c", *path);
}

/*
 * Links a tablespace of the primary into the new database, and returns the option by which pg_basebackup writes
 * it into VOLUME_WORK there.  A tablespace that is new to this node gets a folder of the data directory.
 */
static char *
map_tablespace(const Upgrade *upgrade, const char *oid, const char *primarys_location, int64 bytes)
{
	const char *link = ctl_path("pg_tblspc", oid);
	const char *location = ctl_file_read_link(ctl_local_data_file(upgrade->local, link));
	PQExpBuffer option = createPQExpBuffer();

	if (!location && upgrade->record.old_data[0] != '\0')
		ctl_fail(psprintf("this node lacks the primary's tablespace \"%s\"", primarys_location), NULL,
				 "Remove this node's Debian cluster, and use \"pg_leaderctl join\" of the new version.");
	if (!location)
		location = ctl_local_data_file(upgrade->local, ctl_path(TABLESPACE_STAND_INS, oid));
	ctl_directory_make(location);
	verify_room(location, bytes);
	ctl_file_write_link(ctl_upgrade_new_file(upgrade, link), location);
	appendPQExpBufferStr(option, "-T");
	append_path(option, primarys_location);
	appendPQExpBufferChar(option, '=');
	append_path(option, ctl_path(location, VOLUME_WORK));
	return option->data;
}

/* Moves the database from the finished backup to where it waits to be put in place. */
static void
take_backup_apart(const Upgrade *upgrade, const char *backup)
{
	const char *links = ctl_upgrade_new_file(upgrade, "pg_tblspc");

	if (!file_modes_adjust(backup))
		pg_fatal("could not set permissions of \"%s\": %m", backup);
	for (char **oid = ctl_upgrade_tree_list(ctl_path(backup, "pg_tblspc")); *oid; oid++)
	{
		const char *location = ctl_path(links, *oid);

		if (!ctl_file_exists(location))
			ctl_fail("a tablespace was created during the clone", NULL, "Run the command again.");
		ctl_file_rename(psprintf("%s/" VOLUME_WORK "/%s", location, upgrade->record.new_space),
						ctl_path(location, upgrade->record.new_space));
		ctl_file_remove(ctl_path(location, VOLUME_WORK));
	}
	for (const char *const *entry = ctl_upgrade_entries; *entry; entry++)
	{
		if (strcmp(*entry, "pg_tblspc") != 0 && strcmp(*entry, REJOIN_PLAN_FILE) != 0 &&
			ctl_file_exists(ctl_path(backup, *entry)))
			ctl_file_rename(ctl_path(backup, *entry), ctl_upgrade_new_file(upgrade, *entry));
	}
}

void
ctl_upgrade_clone(Upgrade *upgrade, const UpgradeMember *primary)
{
	const char *backup = ctl_upgrade_path(upgrade, WORK_BACKUP);
	const PGresult *tablespaces = ctl_sql(primary->connection, TABLESPACES_QUERY, NULL);
	const PGresult *rate = ctl_sql(upgrade->self->connection, "SELECT setting FROM pg_settings"
								   " WHERE name = 'pg_leader.clone_max_rate' AND setting <> '0'", NULL);
	SimpleStringList arguments = {0};
	const char *stall;

	ctl_say("this node cannot use the result of pg_upgrade, so it clones node %d", primary->id);
	upgrade->record.timeline = 0;
	ctl_upgrade_remove_new(upgrade);
	ctl_directory_make(ctl_upgrade_new_file(upgrade, "pg_tblspc"));
	simple_string_list_append(&arguments, ctl_installation_program(&upgrade->new_programs, "pg_basebackup"));
	simple_string_list_append(&arguments, psprintf("--dbname=%s", primary->conninfo));
	simple_string_list_append(&arguments, psprintf("--pgdata=%s", backup));
	simple_string_list_append(&arguments, psprintf("--waldir=%s", ctl_upgrade_new_file(upgrade, "pg_wal")));
	simple_string_list_append(&arguments, "--label=" ARCHIVE_CLONE_LABEL);
	simple_string_list_append(&arguments, "--checkpoint=fast");
	simple_string_list_append(&arguments, "--no-password");
	simple_string_list_append(&arguments, "--no-manifest");
	simple_string_list_append(&arguments, "--no-sync");
	if (PQntuples(rate) > 0)
		simple_string_list_append(&arguments, psprintf("--max-rate=%sk", ctl_sql_text(rate, "setting")));
	if (!ctl_say_is_quiet())
		simple_string_list_append(&arguments, "--progress");
	for (int i = 0; i < PQntuples(tablespaces); i++)
	{
		const char *oid = PQgetvalue(tablespaces, i, 0);
		const char *location = PQgetvalue(tablespaces, i, 1);
		int64		bytes = strtoi64(PQgetvalue(tablespaces, i, 2), NULL, 10);

		if (location[0] == '\0')
			verify_room(upgrade->local->data_directory, bytes);
		else
			simple_string_list_append(&arguments, map_tablespace(upgrade, oid, location, bytes));
	}
	if (!ctl_base_backup_run(ctl_program_arguments(&arguments), primary->connection, &stall))
		ctl_fail("could not clone the primary", stall, stall ? CTL_SILENCE_HINT : NULL);
	take_backup_apart(upgrade, backup);
	ctl_upgrade_stop_server(upgrade);
	ctl_upgrade_exchange_begin(upgrade);
}
