/*-------------------------------------------------------------------------
 *
 * shadow.c
 *		Makes the shadow: a copy of a database's catalogs, with placeholders for the users' relations.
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
#include "bin/server/trial.h"
#include "bin/upgrade/upgrade.h"
#include "common/file_perm.h"
#include "common/string.h"

#define SEGMENT_NAME_LENGTH		24

typedef enum ShadowMode
{
	SHADOW_MEASURE,				/* nothing is written */
	SHADOW_STOPPED,				/* a placeholder is empty, and cannot be
								 * opened */
	SHADOW_RUNNING				/* it is a sparse file of the real size, into
								 * which recovery can write */
} ShadowMode;

static const char *const copied[] = {
	"PG_VERSION", "base", "global", "pg_logical", "pg_multixact", "pg_subtrans", "pg_twophase", "pg_xact"
};

static const char *const empty[] = {
	"pg_commit_ts", "pg_dynshmem", "pg_notify", "pg_replslot", "pg_serial", "pg_snapshots", "pg_stat", "pg_stat_tmp",
	"pg_tblspc", "pg_wal/archive_status"
};

static char *
in_shadow(const Upgrade *upgrade, const char *path)
{
	return psprintf("%s/" UPGRADE_DIRECTORY "/" WORK_SHADOW "/%s", upgrade->local->data_directory, path);
}

/* Creates the placeholder for a file of the given size.  For a stopped server, only a relation's first file has one. */
static void
make_placeholder(const char *path, ShadowMode mode, off_t size)
{
	const char *name = strrchr(path, '/') + 1;
	int			fd;

	Assert(mode != SHADOW_MEASURE);
	if (mode == SHADOW_STOPPED && strspn(name, "0123456789") != strlen(name))
		return;
	fd = ctl_upgrade_tree_create(path, mode == SHADOW_STOPPED ? 0 : pg_file_create_mode);
	if (mode == SHADOW_RUNNING)
	{
		if (ftruncate(fd, size) != 0)
			ctl_fail_at_file("could not extend file \"%s\": %m", path);
	}
	ctl_upgrade_tree_close(fd, path);
}

/*
 * Copies a file or directory, given by its path in the data directory, into the shadow, and returns the bytes
 * that this takes.  A running server may remove the file meanwhile.
 */
static int64
copy_entry(const Upgrade *upgrade, const char *path, ShadowMode mode)
{
	bool		is_sealed = mode == SHADOW_STOPPED && path_is_prefix_of_path(WORK_SEALED, path);
	char	   *from = is_sealed ? ctl_upgrade_path(upgrade, path) : ctl_local_data_file(upgrade->local, path);
	char	   *to = in_shadow(upgrade, path);
	struct stat found;
	int64		bytes = 0;

	if (stat(from, &found) != 0)
	{
		if (errno != ENOENT)
			ctl_fail_at_file("could not stat file \"%s\": %m", from);
	}
	else if (S_ISDIR(found.st_mode))
	{
		if (mode != SHADOW_MEASURE)
			ctl_upgrade_tree_make(to);
		for (char **name = ctl_directory_list(from); *name; name++)
		{
			bool		is_temporary = (**name == 't' && isdigit((unsigned char) (*name)[1])) ||
			strncmp(*name, "pgsql_tmp", strlen("pgsql_tmp")) == 0 || strcmp(*name, "pg_internal.init") == 0;

			/* A slot may have the name of a temporary file. */
			if (!is_temporary || strcmp(path, "pg_replslot") == 0)
				bytes += copy_entry(upgrade, ctl_path(path, *name), mode);
		}
	}
	else if (!ctl_upgrade_is_of_relation(path, &upgrade->relations))
	{
		bytes = found.st_size;
		if (mode != SHADOW_MEASURE)
			ctl_upgrade_tree_copy(from, to);
	}
	else if (mode != SHADOW_MEASURE)
		make_placeholder(to, mode, found.st_size);
	pg_free(from);
	pg_free(to);
	return bytes;
}

/* Copies all of the shadow but its WAL, and returns the bytes that this takes.  Its tablespaces lie beside it. */
static int64
copy_database(const Upgrade *upgrade, ShadowMode mode)
{
	const char *own_space = psprintf("PG_" INT64_FORMAT "_%s", upgrade->record.old_version,
									 ctl_upgrade_control(upgrade->local).catalog_version);
	int64		bytes = 0;

	for (size_t i = 0; i < lengthof(empty) && mode != SHADOW_MEASURE; i++)
		ctl_upgrade_tree_make(in_shadow(upgrade, empty[i]));
	for (size_t i = 0; i < lengthof(copied); i++)
		bytes += copy_entry(upgrade, copied[i], mode);
	for (char **name = ctl_directory_list(ctl_local_data_file(upgrade->local, "pg_tblspc")); *name; name++)
	{
		const char *place = ctl_upgrade_path(upgrade, psprintf(WORK_SCRATCH "/tablespaces/%s", *name));

		if (mode != SHADOW_MEASURE)
		{
			ctl_upgrade_tree_make(place);
			ctl_upgrade_tree_symlink(place, in_shadow(upgrade, ctl_path("pg_tblspc", *name)));
		}
		bytes += copy_entry(upgrade, psprintf("pg_tblspc/%s/%s", *name, own_space), mode);
	}
	return bytes;
}

/*
 * Copies the history files into the shadow, and the segments of one timeline from "first" to "last".  If "last"
 * is NULL, two segments are copied, as a checkpoint record may go on in the next.  With "links_earlier", all
 * earlier segments get symbolic links, by which the shadow's server can decode them, but never writes to them.
 */
static void
copy_wal(const Upgrade *upgrade, const char *first, const char *last, bool links_earlier)
{
	int			count = 0;

	for (char **name = ctl_directory_list(ctl_local_data_file(upgrade->local, "pg_wal")); *name; name++)
	{
		const char *path = ctl_path("pg_wal", *name);
		const char *from = ctl_local_data_file(upgrade->local, path);
		bool		is_segment = strlen(*name) == SEGMENT_NAME_LENGTH &&
		strspn(*name, "0123456789ABCDEF") == SEGMENT_NAME_LENGTH;

		if (is_segment && strcmp(*name, first) < 0)
		{
			if (links_earlier)
				ctl_upgrade_tree_symlink(from, in_shadow(upgrade, path));
		}
		else if (is_segment)
		{
			count++;
			if (last ? strcmp(*name, last) <= 0 : count <= 2)
				ctl_upgrade_tree_copy(from, in_shadow(upgrade, path));
		}
		else if (pg_str_endswith(*name, ".history"))
			ctl_upgrade_tree_copy(from, in_shadow(upgrade, path));
	}
}

int64
ctl_upgrade_shadow_size(const Upgrade *upgrade)
{
	return copy_database(upgrade, SHADOW_MEASURE);
}

void
ctl_upgrade_shadow_stopped(const Upgrade *upgrade)
{
	bool		has_slots = ctl_directory_list(ctl_local_data_file(upgrade->local, "pg_replslot"))[0] != NULL;

	Assert(ctl_upgrade_is_sealed(upgrade->local));
	(void) copy_database(upgrade, SHADOW_STOPPED);
	(void) copy_entry(upgrade, "pg_replslot", SHADOW_STOPPED);
	copy_wal(upgrade, ctl_upgrade_control(upgrade->local).redo_segment, NULL,
			 has_slots);
	ctl_upgrade_private_configure(upgrade, ctl_upgrade_private_server(upgrade, WORK_SHADOW));
}

/*
 * The shadow of a running server is a base backup without the users' relations.  Its recovery needs none of
 * their contents, because the WAL has a whole image of each page that it changes.
 */
void
ctl_upgrade_shadow_running(const Upgrade *upgrade)
{
	PGconn	   *own = upgrade->self->connection;
	const CtlLocal *shadow = ctl_upgrade_private_server(upgrade, WORK_SHADOW);
	const char *links = in_shadow(upgrade, "pg_tblspc");
	const PGresult *start = ctl_sql(own, "SELECT pg_walfile_name(pg_backup_start($1, true)) AS segment",
									ARCHIVE_CLONE_LABEL, NULL);
	const PGresult *stop;

	Assert(!ctl_upgrade_is_sealed(upgrade->local));
	(void) copy_database(upgrade, SHADOW_RUNNING);
	stop = ctl_sql(own, "SELECT pg_walfile_name(lsn) AS segment, labelfile FROM pg_backup_stop(false)", NULL);
	copy_wal(upgrade, ctl_sql_text(start, "segment"), ctl_sql_text(stop, "segment"), false);
	ctl_file_write(in_shadow(upgrade, "backup_label"), ctl_sql_text(stop, "labelfile"));
	ctl_upgrade_private_configure(upgrade, shadow);

	/*
	 * Keep recovery from changing the links to the tablespaces.  If one was
	 * created during the copy, replay would otherwise link to its real
	 * location, and write into the running server's files.
	 */
	if (chmod(links, S_IRUSR | S_IXUSR) != 0)
		ctl_fail_at_file("could not set permissions of \"%s\": %m", links);
	ctl_upgrade_private_stop(upgrade, ctl_upgrade_private_start(upgrade, shadow));
}
