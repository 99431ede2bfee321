/*-------------------------------------------------------------------------
 *
 * presence.c
 *		Tells whether a file exists.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/presence.h"
#include "bin/lib/steps.h"
#include "common/logging.h"

bool
ctl_file_error_is_absence(void)
{
	return errno == ENOENT || errno == ENOTDIR;
}

CtlPresence
ctl_file_look(const char *path)
{
	struct stat found;

	if (stat(path, &found) == 0)
		return CTL_PRESENT;
	return ctl_file_error_is_absence() ? CTL_ABSENT : CTL_UNSEEN;
}

/* Returns whether a call of the kind of stat() has found the file, or fails if its result does not tell. */
static bool
is_found(int result, const char *path)
{
	if (result < 0 && !ctl_file_error_is_absence())
		ctl_fail_at_file("could not access \"%s\": %m", path);
	return result >= 0;
}

bool
ctl_file_stat(const char *path, struct stat *found)
{
	return is_found(stat(path, found), path);
}

bool
ctl_file_lstat(const char *path, struct stat *found)
{
	return is_found(lstat(path, found), path);
}

bool
ctl_file_exists(const char *path)
{
	struct stat found;

	return ctl_file_stat(path, &found);
}

bool
ctl_file_error_is_privacy(const char *path)
{
	int			error = errno;
	char	   *visible = pg_strdup(path);
	struct stat found = {.st_uid = geteuid()};

	while (error == EACCES && stat(visible, &found) != 0 && strlen(visible) > 1)
		get_parent_directory(visible);
	pg_free(visible);
	errno = error;
	return found.st_uid != geteuid();
}

bool
ctl_file_is_in_reach(const char *path)
{
	CtlPresence presence = ctl_file_look(path);

	/* Only a refusal that lasts shows a closed directory. */
	if (presence == CTL_UNSEEN && errno == EACCES)
		presence = ctl_file_look(path);
	if (presence == CTL_UNSEEN && !ctl_file_error_is_privacy(path))
		ctl_fail_at_file("could not access \"%s\": %m", path);
	return presence == CTL_PRESENT;
}

bool
ctl_file_is_readable(const char *path)
{
	if (access(path, R_OK) == 0)
		return true;
	if (!ctl_file_error_is_absence() && !ctl_file_error_is_privacy(path))
		ctl_fail_at_file("could not access \"%s\": %m", path);
	return false;
}

bool
ctl_file_is_denied(const char *path, int mode)
{
	for (int look = 0; look < 2; look++)
	{
		if (access(path, mode) == 0 || errno != EACCES)
			return false;
	}
	return true;
}
