/*-------------------------------------------------------------------------
 *
 * work.c
 *		Names the files of the work directory, and removes those that are no longer needed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/files.h"
#include "bin/output/hint.h"
#include "bin/upgrade/upgrade.h"
#include "common/logging.h"

char *
ctl_upgrade_path(const Upgrade *upgrade, const char *name)
{
	return psprintf("%s/" UPGRADE_DIRECTORY "/%s", upgrade->local->data_directory, name);
}

char *
ctl_upgrade_new_file(const Upgrade *upgrade, const char *path)
{
	const char *data = upgrade->local->data_directory;

	if (path_is_prefix_of_path("pg_wal", path))
		return psprintf("%s/pg_wal/" VOLUME_WORK "/" WORK_NEW "%s", data, path + strlen("pg_wal"));
	return psprintf("%s/" UPGRADE_DIRECTORY "/" WORK_NEW "/%s", data, path);
}

bool
ctl_upgrade_discard(const char *path)
{
	if (ctl_file_try_remove(path))
		return true;
	pg_log_warning("could not remove \"%s\": %m", path);
	pg_log_warning_hint("%s", ctl_hint(HINT_REMOVE_LEFTOVER));
	return false;
}
