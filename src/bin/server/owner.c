/*-------------------------------------------------------------------------
 *
 * owner.c
 *		Makes the program run as the owner of a server's files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <pwd.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/files.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/server/config_editor.h"
#include "bin/server/owner.h"
#include "bin/server/unit.h"

/*
 * Fails if a configuration file or directory belongs neither to "owner" nor to root.  The user who owns it
 * could otherwise have root start a server that runs any command as "owner".
 */
static void
check_same_owner(const char *path, uid_t owner)
{
	struct stat found;

	if (ctl_file_stat(path, &found) && found.st_uid != 0 && found.st_uid != owner)
		ctl_fail(psprintf("the owners of \"%s\" and of the data directory do not match", path),
				 "The configuration must belong to the owner of the data directory, or to root.", NULL);
}

void
ctl_owner_become(const char *data_directory, const char *config_directory, const char *unit)
{
	const char *directory = data_directory;
	const struct passwd *usual = getpwnam("postgres");
	struct stat found;

	if (!ctl_file_exists(directory))
		directory = config_directory;
	if (stat(directory, &found) != 0)
	{
		if (errno != ENOENT)
			ctl_fail_at_file("could not access directory \"%s\": %m", directory);
		found.st_uid = geteuid() == 0 && usual ? usual->pw_uid : geteuid();
	}
	if (found.st_uid == 0)
		ctl_fail(psprintf("a server cannot run as root in directory \"%s\"", directory), NULL,
				 ctl_hint(HINT_MOUNT_OR_CREATE));
	if (geteuid() == 0)
	{
		SimpleStringList paths = ctl_editor_paths(ctl_editor_open(config_directory, config_directory));

		check_same_owner(config_directory, found.st_uid);
		for (const SimpleStringListCell *cell = paths.head; cell; cell = cell->next)
			check_same_owner(cell->val, found.st_uid);
		if (unit)
			ctl_unit_begin(unit, config_directory);
	}
	ctl_program_become_user(found.st_uid);
	if (geteuid() != found.st_uid)
		ctl_fail(psprintf("directory \"%s\" belongs to another user", directory), NULL,
				 ctl_hint(HINT_RUN_AS_USER_OR_ROOT));
}
