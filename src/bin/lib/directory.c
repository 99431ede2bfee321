/*-------------------------------------------------------------------------
 *
 * directory.c
 *		Examines, makes and empties directories.  Changes are durable, and any error ends the program.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/word_list.h"
#include "common/file_perm.h"
#include "common/file_utils.h"
#include "common/logging.h"
#include "common/string.h"

bool
ctl_directory_exists(const char *path)
{
	struct stat found;

	return ctl_file_stat(path, &found) && S_ISDIR(found.st_mode);
}

bool
ctl_directory_is_writable(const char *path)
{
	if (access(psprintf("%s/.", path), W_OK | X_OK) == 0)
		return true;
	return errno == ENOENT && strlen(path) > 1 && ctl_directory_is_writable(ctl_path_parent(path));
}

void
ctl_directory_make(const char *path)
{
	char	   *copy = pg_strdup(path);

	if (pg_mkdir_p(copy, pg_dir_create_mode) != 0)
		ctl_fail_at_file("could not create directory \"%s\": %m", path);

	/*
	 * Sync every writable directory above the new one, since any of them may
	 * have a new entry, if only from an interrupted run.
	 */
	for (char *slash; (slash = strrchr(copy, '/')) != NULL;)
	{
		slash[1] = '\0';
		if (access(copy, W_OK) == 0)
			(void) fsync_fname(copy, true);
		slash[0] = '\0';
	}
	free(copy);
}

char	  **
ctl_directory_try_list(const char *path)
{
	struct dirent **entries = NULL;
	int			count = scandir(path, &entries, NULL, alphasort);
	char	  **names;
	int			used = 0;

	if (count < 0 && !ctl_file_error_is_absence())
		return NULL;
	names = pg_malloc0((Max(count, 0) + 1) * sizeof(char *));
	for (int i = 0; i < count; i++)
	{
		if (strcmp(entries[i]->d_name, ".") != 0 && strcmp(entries[i]->d_name, "..") != 0)
			names[used++] = pg_strdup(entries[i]->d_name);
		free(entries[i]);
	}
	free(entries);
	return names;
}

char	  **
ctl_directory_list(const char *path)
{
	char	  **names = ctl_directory_try_list(path);
	struct stat found;

	if (names && !names[0] && ctl_file_stat(path, &found) && !S_ISDIR(found.st_mode))
		errno = ENOTDIR;
	else if (names)
		return names;

	/* Only root can read this directory, which belongs to the file system. */
	if (errno != EACCES || !pg_str_endswith(path, "/lost+found"))
		ctl_fail_at_file("could not read directory \"%s\": %m", path);
	return pg_malloc0(sizeof(char *));
}

char	  **
ctl_directory_list_in_reach(const char *path)
{
	char	  **names = ctl_directory_try_list(path);

	if (names)
		return names;
	return ctl_file_error_is_privacy(path) ? pg_malloc0(sizeof(char *)) : ctl_directory_list(path);
}

void
ctl_directory_remove_listed(const char *directory, const char *const *names)
{
	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		if (ctl_word_list_contains(*name, names))
			ctl_file_remove(ctl_path(directory, *name));
	}
}
