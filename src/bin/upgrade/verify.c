/*-------------------------------------------------------------------------
 *
 * verify.c
 *		Refuses, before anything is changed, what an upgrade could not handle or would lose.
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
#include "bin/lib/wait.h"
#include "bin/node/held_wal.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/postmaster.h"
#include "bin/server/trial.h"
#include "bin/upgrade/upgrade.h"
#include "common/database_names.h"
#include "common/database_walk.h"
#include "common/mount_point.h"
#include "common/string.h"

/* How long the archiver may take for the segments that are waiting. */
#define ARCHIVE_LIMIT_US	INT64CONST(60000000)

/* The first version from which pg_upgrade keeps the state of subscriptions. */
#define SUBSCRIPTIONS_VERSION	17

/* ----------
 * The layout
 * ----------
 */

/* Fails if an entry of the data directory could not be renamed, or its files could not be linked, within that. */
static void
refuse_other_volume(const char *path)
{
	/*
	 * On an overlay file system, a plain file has another device number than
	 * its directory.
	 */
	if (ctl_file_read_link(path) || (ctl_directory_exists(path) && mount_point_is(path)))
		ctl_fail(psprintf("cannot upgrade a database in which \"%s\" is a symbolic link or a mount point", path), NULL,
				 ctl_hint(HINT_MOVE_CONTENTS_INTO_DATA));
}

/* Fails if a directory cannot be written.  It could not be moved into another one either. */
static void
refuse_read_only(const char *path)
{
	if (ctl_file_exists(path) && !ctl_directory_is_writable(path) && errno != ENOTDIR)
		pg_fatal("cannot write to directory \"%s\": %m", path);
}

static void
verify_tablespace(const CtlLocal *local, const char *path)
{
	char		first = '\0';

	if (readlink(path, &first, 1) != 1 || first != '/')
		ctl_fail(psprintf("cannot upgrade tablespace \"%s\"", path), "It is not a symbolic link to an absolute path.",
				 NULL);
	if (!ctl_directory_exists(path) || !ctl_directory_is_writable(path))
		pg_fatal("cannot write to tablespace \"%s\": %m", path);

	/* The work directories of the two would have the same name. */
	if (ctl_path_is_same(path, ctl_local_data_file(local, "pg_wal")))
		ctl_fail(psprintf("cannot upgrade tablespace \"%s\"", path), "Its location is the directory of the WAL.", NULL);
	for (const char *const *entry = database_names_of_version(); *entry; entry++)
	{
		if (ctl_path_within(ctl_local_data_file(local, *entry), ctl_path_resolve(path)))
			ctl_fail(psprintf("cannot upgrade tablespace \"%s\"", path),
					 psprintf("It lies within \"%s\" of the data directory.", *entry), NULL);
	}
}

void
ctl_upgrade_verify_layout(Upgrade *upgrade)
{
	static const char *const unfinished[] = {REINIT_REQUEST_FILE, "backup_label"};
	const CtlLocal *local = upgrade->local;
	const char *links = ctl_local_data_file(local, "pg_tblspc");
	const char *finding;
	char	   *others;

	if (upgrade->ctl->local->unit)
		ctl_fail("cannot upgrade a server under a systemd unit of your own", "The unit names the old programs.",
				 ctl_hint(HINT_UPGRADE_WITHOUT_UNIT));
	if (!upgrade->is_supervised)
		ctl_postmaster_check_stop(local);
	for (size_t i = 0; i < lengthof(unfinished); i++)
	{
		if (ctl_file_exists(ctl_local_data_file(local, unfinished[i])))
			ctl_fail("this node is being rewound or cloned", NULL, ctl_hint(HINT_AWAIT_OR_CLONE));
	}
	for (const char *const *entry = database_names_of_version(); *entry; entry++)
	{
		refuse_other_volume(ctl_local_data_file(local, *entry));
		refuse_read_only(ctl_local_data_file(local, *entry));
	}
	refuse_read_only(ctl_local_data_file(local, "pg_wal"));
	refuse_read_only(ctl_local_data_file(local, "pg_wal/archive_status"));
	for (char **name = ctl_directory_list(links); *name; name++)
		verify_tablespace(local, ctl_path(links, *name));

	/* The directories of the old version are moved and deleted as a whole. */
	finding = database_walk_on(local->data_directory, psprintf("PG_%d_", local->version), ODD_FOR_UPGRADE, &others);
	if (finding)
		ctl_fail(psprintf("cannot upgrade, as %s", finding), others, ctl_hint(HINT_MOVE_OUT_OF_DATABASE));
	ctl_upgrade_debian_plan(upgrade);
}

/* ----------
 * The host
 * ----------
 */

/* Returns the name of the directory that a server has in each tablespace. */
static char *
version_directory_of(const CtlLocal *server)
{
	return psprintf("PG_%d_%s", server->version, ctl_control_read(server).catalog_version);
}

/*
 * Fails unless the file system of a directory has hard links.  The files of the test are removed again.  They lie
 * in VOLUME_WORK, where either way out of an interrupted upgrade finds them.
 */
static void
verify_hard_links(const char *directory)
{
	const char *work = ctl_path(directory, VOLUME_WORK);
	const char *first = ctl_path(work, "file");
	int			error;

	ctl_file_remove(work);
	ctl_upgrade_tree_make(work);
	ctl_upgrade_tree_close(ctl_upgrade_tree_create(first, S_IRUSR), first);
	error = link(first, ctl_path(work, "link")) == 0 ? 0 : errno;
	ctl_file_remove(work);
	if (error != 0)
		pg_fatal("could not make a hard link in \"%s\": %s", directory, strerror(error));
}

/*
 * Fails unless the file system of a directory can store that a file has no permissions.  That is how kit.c
 * recognizes a placeholder, which it would otherwise take for an empty table.
 */
static void
verify_placeholders(const char *directory)
{
	const char *path = ctl_path(directory, "placeholder");
	struct stat found;

	ctl_upgrade_tree_close(ctl_upgrade_tree_create(path, 0), path);
	if (stat(path, &found) != 0 || (found.st_mode & ACCESSPERMS) != 0)
		ctl_fail(psprintf("the file system of \"%s\" does not keep the permissions of files", directory), NULL,
				 ctl_hint(HINT_MOVE_DATA_DIRECTORY));
}

/*
 * Fails if the new version's directory in a tablespace exists already.  Only then may its name be recorded,
 * because undoing the upgrade removes it.
 */
static void
verify_version_directories(Upgrade *upgrade, const CtlLocal *converted)
{
	const char *links = ctl_local_data_file(upgrade->local, "pg_tblspc");
	const char *new_space = version_directory_of(converted);

	verify_hard_links(ctl_upgrade_path(upgrade, WORK_SCRATCH));
	for (char **name = ctl_directory_list(links); *name; name++)
	{
		const char *place = ctl_file_read_link(ctl_path(links, *name));

		if (ctl_file_exists(ctl_path(place, new_space)))
			ctl_fail(psprintf("directory \"%s\" exists already", ctl_path(place, new_space)), NULL,
					 ctl_hint(HINT_REMOVE_UNLESS_USED));
		verify_hard_links(place);
	}
	upgrade->record.old_space = version_directory_of(upgrade->local);
	upgrade->record.new_space = new_space;
}

/* Fails unless the new version can load each library that the server loads only on demand. */
static void
verify_libraries(const Upgrade *upgrade, const CtlLocal *converted)
{
	pid_t		postmaster = ctl_upgrade_private_start(upgrade, converted);
	PGconn	   *connection = ctl_upgrade_private_connect(upgrade, "postgres");

	for (const SimpleStringListCell *cell = upgrade->libraries.head; cell; cell = cell->next)
	{
		const char *literal = PQescapeLiteral(connection, cell->val, strlen(cell->val));
		PGresult   *result = ctl_sql_command(connection, psprintf("LOAD %s", literal));

		if (PQresultStatus(result) != PGRES_COMMAND_OK)
			ctl_fail(psprintf("PostgreSQL %d cannot load library \"%s\"", NEW_VERSION, cell->val),
					 ctl_answer_error(connection), ctl_hint(HINT_INSTALL_OR_DROP));
		PQclear(result);
	}
	PQfinish(connection);
	ctl_upgrade_private_stop(upgrade, postmaster);
}

/* Fails if a logical slot was created on this standby.  Only the primary's slots can be made again. */
static void
refuse_own_slots(const Upgrade *upgrade)
{
	PGresult   *rows = ctl_sql(upgrade->self->connection, "SELECT slot_name FROM pg_replication_slots"
							   " WHERE slot_type = 'logical' AND NOT temporary AND pg_is_in_recovery()", NULL);

	for (int i = 0; i < PQntuples(rows); i++)
	{
		if (!ctl_file_exists(ctl_local_data_file(upgrade->local,
												 psprintf("pg_replslot/%s/" SLOT_LABEL_FILE, PQgetvalue(rows, i, 0)))))
			ctl_fail(psprintf("logical slot \"%s\" of this standby would be lost", PQgetvalue(rows, i, 0)), NULL,
					 ctl_hint(HINT_DROP_FOR_UPGRADE));
	}
	PQclear(rows);
}

/* Plans to keep the present limit on subscriptions, if there are any, and the new version's default is lower. */
static void
plan_origins(Upgrade *upgrade)
{
	PGresult   *row = ctl_sql(upgrade->self->connection, "SELECT count(*) AS subscriptions,"
							  " current_setting('max_replication_slots') AS slots FROM pg_subscription", NULL);

	upgrade->record.origins = ctl_upgrade_rules_origins(upgrade->record.old_version,
														ctl_sql_integer(row, "subscriptions"),
														ctl_sql_integer(row, "slots"));
	PQclear(row);
}

void
ctl_upgrade_verify_host(Upgrade *upgrade)
{
	const CtlLocal *converted = ctl_upgrade_private_server(upgrade, WORK_CONVERTED);
	CtlLocal	future = *upgrade->local;
	PGresult   *row = ctl_sql(upgrade->self->connection, "SELECT membership_version = 0 AS is_fixed,"
							  " (SELECT count(*) FROM pg_leader_nodes WHERE wanted_role = 'voter') AS voters"
							  " FROM pg_leader_status", NULL);

	if (ctl_sql_is(row, "is_fixed"))
		ctl_fail("cannot upgrade a cluster with a fixed list of nodes", NULL, ctl_hint(HINT_STORE_MEMBERSHIP));
	upgrade->record.is_only_voter = upgrade->self->is_voter && ctl_sql_integer(row, "voters") == 1;
	plan_origins(upgrade);
	refuse_own_slots(upgrade);
	ctl_held_wal_check(upgrade->local);
	ctl_upgrade_read_catalogs(upgrade);
	ctl_upgrade_room_verify_wal(upgrade);

	/*
	 * A standby that comes after the election may be cloned.  Its room is
	 * checked when it knows its way; see follow.c.
	 */
	if (upgrade->is_witness || !ctl_upgrade_primary(upgrade, NEW_VERSION))
		ctl_upgrade_room_verify_data(upgrade);

	ctl_say("checking the configuration and the libraries with PostgreSQL %d", NEW_VERSION);
	ctl_upgrade_convert_begin(upgrade);
	future.version = NEW_VERSION;
	future.bin_directory = converted->bin_directory;
	ctl_trial_run(&future, ctl_file_read(ctl_local_data_file(converted, CTL_CONTROL_FILE), NULL),
				  &upgrade->ctl->local->settings);
	verify_libraries(upgrade, converted);
	verify_placeholders(ctl_upgrade_path(upgrade, WORK_SCRATCH));
	verify_version_directories(upgrade, converted);
}

/* ----------
 * The primary
 * ----------
 */

/* Fails unless all WAL that is complete now gets into the archive, since the old pg_wal will be removed. */
static void
verify_archive(const Upgrade *upgrade)
{
	const CtlLocal *local = upgrade->local;
	const char *statuses = ctl_local_data_file(local, "pg_wal/archive_status");
	CtlWait		wait = ctl_wait_begin(ARCHIVE_LIMIT_US);
	const char *hint = ctl_hint(HINT_REPAIR_ARCHIVE_BY_CHECK);

	if (ctl_sql_equals(ctl_sql(upgrade->self->connection, "SHOW archive_mode", NULL), "archive_mode", "off"))
		return;
	for (char **name = ctl_directory_list(statuses); *name; name++)
	{
		const char *path = ctl_path(statuses, *name);

		while (pg_str_endswith(*name, ".ready") && ctl_file_exists(path))
		{
			wait.detail = psprintf("The archiver has not dealt with \"%s\".", *name);
			if (!ctl_wait_for(&wait, "the WAL to be archived"))
				ctl_fail(psprintf("file \"%.*s\" is not archived", (int) (strlen(*name) - strlen(".ready")), *name),
						 NULL, hint);
		}
	}
}

void
ctl_upgrade_verify_primary(const Upgrade *upgrade)
{
	PGconn	   *own = upgrade->self->connection;
	PGresult   *rows = ctl_sql(own, "SELECT subname FROM pg_subscription", NULL);

	if (PQntuples(rows) > 0 && upgrade->record.old_version < SUBSCRIPTIONS_VERSION)
		ctl_fail(psprintf("subscription \"%s\" would lose its position", ctl_sql_text(rows, "subname")),
				 psprintf("pg_upgrade keeps it only from PostgreSQL %d on.", SUBSCRIPTIONS_VERSION),
				 ctl_hint(HINT_DETACH_SUBSCRIPTION));
	PQclear(rows);
	rows = ctl_sql(own, "SELECT roname FROM pg_replication_origin WHERE roname !~ '^pg_[0-9]'", NULL);
	if (PQntuples(rows) > 0)
		ctl_fail(psprintf("replication origin \"%s\" would be lost", ctl_sql_text(rows, "roname")),
				 "pg_upgrade keeps only the origins of subscriptions.", ctl_hint(HINT_RECREATE_SLOT));
	PQclear(rows);
	verify_archive(upgrade);
	ctl_upgrade_slots_await(upgrade, ctl_upgrade_slots_list(own));
}
