/*-------------------------------------------------------------------------
 *
 * volume_owner.c
 *		Makes the volume usable by the user ID under which "run" has been started.
 *
 * With fsGroup, Kubernetes opens all files to a group, but does not change their owner.  That suffices for
 * most files.  But the server has to own its data directory, its state directory and its secrets, and only root
 * can change an owner.  So each of these directories is replaced by a new one, into which its entries move,
 * and the secrets are copied.  No other file is copied, as a node does not trust a copy of its state.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <ftw.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/run/run.h"
#include "bin/server/node_directory.h"
#include "common/mount_point.h"

/*
 * The suffix of the new directory that is to replace another.  While that
 * directory exists, a replacement is in progress, and the entries are divided
 * between the two.
 */
#define SUCCESSOR_SUFFIX	".new_owner"

#define OPEN_DIRECTORIES	8

/* The ID of the user "postgres" in the container image, for a system that has no such user. */
#define USUAL_USER_ID		999

/* ----------
 * Root
 * ----------
 */

/*
 * Is the directory missing, or an empty one of root's?  An entry "lost+found" does not count.  An error only causes a
 * warning, since NFS may deny to root what it allows to the server's user.
 */
static bool
is_unused(const char *directory)
{
	char	  **names = NULL;
	struct stat found;

	if (lstat(directory, &found) == 0)
	{
		if (!S_ISDIR(found.st_mode) || found.st_uid != 0)
			return false;
		names = ctl_directory_try_list(directory);
	}
	else if (errno == ENOENT)
		return true;
	if (!names)
	{
		pg_log_warning("could not read directory \"%s\", which keeps its owner: %m", directory);
		return false;
	}
	return !names[0] || (strcmp(names[0], "lost+found") == 0 && !names[1]);
}

/* Creates the directory if necessary, and gives it to the user "postgres". */
static void
hand_over(char *directory)
{
	const struct passwd *usual = getpwnam("postgres");

	if (pg_mkdir_p(directory, S_IRWXU | S_IRGRP | S_IXGRP | S_IROTH | S_IXOTH) != 0 || chmod(directory, S_IRWXU) != 0 ||
		lchown(directory, usual ? usual->pw_uid : USUAL_USER_ID, usual ? usual->pw_gid : (gid_t) -1) != 0)
		ctl_fail(psprintf("could not give directory \"%s\" to an ordinary user: %m", directory),
				 "PostgreSQL does not run as root.", ctl_hint(HINT_USE_OTHER_USER));
}

/*
 * Gives the directories of a new volume to the user "postgres", if they are
 * still unused.  This program later drops root's privileges, and continues as
 * the owner of the data directory, who might otherwise be unable to write to
 * the volume.
 */
static void
prepare_as_root(char *data_directory, char *node_directory)
{
	if (!is_unused(data_directory))
		return;
	if (is_unused(node_directory) &&
		(!ctl_file_exists(data_directory) || !mount_point_is(data_directory)))
		hand_over(node_directory);
	hand_over(data_directory);
}

/* ----------
 * The files of another user
 * ----------
 */

static char *
successor_of(const char *directory)
{
	return psprintf("%s" SUCCESSOR_SUFFIX, directory);
}

/* Does the file exist, and belong to another user?  A symbolic link never counts. */
static bool
is_foreign(const char *path)
{
	struct stat found;

	/* What lies in another user's closed directory shares the fate of that. */
	if (!ctl_file_is_in_reach(psprintf("%s/.", ctl_path_parent(path))) || !ctl_file_lstat(path, &found))
		return false;
	return !S_ISLNK(found.st_mode) && found.st_uid != geteuid();
}

/*
 * Does the directory belong to another user, or was an attempt to replace it
 * by a directory of our own interrupted?
 */
static bool
needs_replacing(const char *directory)
{
	return is_foreign(directory) || ctl_file_exists(successor_of(directory));
}

/*
 * The nftw() callback of check_replaceable(), which ends the program at a file
 * that this user cannot use.
 */
static int
check_access(const char *path, const struct stat *found, int kind, struct FTW *place)
{
	if (kind != FTW_SL && !strstr(path, "/lost+found") && access(path, R_OK | W_OK | (kind == FTW_F ? 0 : X_OK)) != 0)
		ctl_fail(psprintf("user ID %ld cannot use \"%s\", which belongs to user ID %ld", (long) geteuid(), path,
						  (long) found->st_uid), NULL, ctl_hint(HINT_RESTORE_OWNER));
	return 0;
}

/*
 * Ends the program if the directory belongs to another user, and so has to be
 * replaced by one of our own, but this user could not do that, or could not
 * use its files.
 */
static void
check_replaceable(const char *directory)
{
	const char *parent = ctl_path_parent(directory);
	struct stat of_parent;

	if (!needs_replacing(directory))
		return;
	if (nftw(directory, check_access, OPEN_DIRECTORIES, FTW_PHYS) != 0 && !ctl_file_error_is_absence())
		pg_fatal("could not read directory \"%s\": %m", directory);
	if (mount_point_is(directory) || access(parent, W_OK) != 0 || stat(parent, &of_parent) != 0 ||
		((of_parent.st_mode & S_ISVTX) != 0 && is_foreign(parent)))
		ctl_fail(psprintf("directory \"%s\" belongs to another user, and cannot be replaced", directory), NULL,
				 ctl_hint(HINT_GIVE_TO_USER));
}

/*
 * Creates the directory that is to replace "directory".  Ends the program if
 * the new one does not belong to this user, as on NFS with all_squash, which
 * gives all files to one user.  No replacement could help there.
 */
static void
make_successor(const char *directory)
{
	const char *successor = successor_of(directory);

	if (mkdir(successor, S_IRWXU | S_IRWXG) != 0)
	{
		if (errno != EEXIST)
			pg_fatal("could not create directory \"%s\": %m", successor);
	}
	else if (is_foreign(successor))
	{
		(void) rmdir(successor);
		ctl_fail(psprintf("directory \"%s\" belongs to another user, and cannot be replaced", directory),
				 "Its file system does not give new files to the user who creates them.", ctl_hint(HINT_USE_OWNER));
	}
}

/*
 * Replaces a directory of another user by one of our own with the same
 * entries.  The group keeps its rights for now, so that either user can finish
 * the work after an interruption.
 */
static void
replace_directory(const char *directory)
{
	const char *successor = successor_of(directory);

	while (needs_replacing(directory))
	{
		make_successor(directory);
		for (char **name = ctl_directory_list(directory); *name; name++)
			ctl_file_rename(ctl_path(directory, *name), ctl_path(successor, *name));
		ctl_file_rename(successor, directory);
	}
}

/* Replaces a file of another user by a private copy of our own. */
static void
copy_secret(const char *path)
{
	size_t		length;
	const char *bytes = is_foreign(path) ? ctl_file_read(path, &length) : NULL;

	if (bytes)
		ctl_file_write_bytes(path, bytes, length, S_IRUSR | S_IWUSR);
}

/*
 * Takes the volume's lock, if its file exists, so that we do not change a
 * volume on which another container still runs.  Returns the descriptor, which
 * the caller closes, or -1.
 */
static int
lock_volume(const char *data_directory, const char *node_directory)
{
	int			fd = ctl_file_open(ctl_path(node_directory, RUN_LOCK_FILE), O_RDWR);

	if (fd >= 0)
		ctl_file_lock_open(fd, data_directory);
	return fd;
}

/*
 * Takes over a volume from another user ID.  Each step can be repeated after
 * an interruption.  The data directory is replaced last, after the secrets are
 * copied, because its owner is what shows that work is left.
 */
static void
take_over(const char *data_directory, const char *node_directory)
{
	static const char *const secrets[] = {NODE_SECRET_FILE, NODE_PASSWORD_FILE, NODE_JOIN_FILE};
	const char *state_directory = ctl_path(node_directory, NODE_STATE);
	mode_t		mask;
	int			lock;

	check_replaceable(data_directory);
	check_replaceable(node_directory);
	check_replaceable(state_directory);
	lock = lock_volume(data_directory, node_directory);
	ctl_say("taking over the volume from another user ID");
	mask = umask(S_IRWXO);
	replace_directory(node_directory);
	replace_directory(state_directory);
	for (size_t i = 0; i < lengthof(secrets); i++)
		copy_secret(ctl_path(node_directory, secrets[i]));
	copy_secret(ctl_path(data_directory, "server.key"));
	replace_directory(data_directory);
	umask(mask);
	if (lock >= 0)
		close(lock);
}

void
ctl_volume_owner_prepare(const Run *run)
{
	const char *given = run->options.directory ? run->options.directory : getenv("PGDATA");
	char	   *data_directory = given && given[0] != '\0' ? make_absolute_path(given) : NULL;
	char	   *beside;

	if (!data_directory)
		return;
	data_directory = ctl_node_directory_unnest(data_directory);
	beside = psprintf("%s.pg_leader", data_directory);
	if (geteuid() == 0)
	{
		prepare_as_root(data_directory, beside);
		return;
	}

	/*
	 * An image may have put an empty data directory of another user into a
	 * new volume.  Just remove that.
	 */
	if (is_foreign(data_directory) && !ctl_file_exists(successor_of(data_directory)))
		(void) rmdir(data_directory);
	if (needs_replacing(data_directory) || needs_replacing(beside) || needs_replacing(ctl_path(beside, NODE_STATE)))
		take_over(data_directory, ctl_file_exists(beside) ? beside : ctl_path(data_directory, INNER_NODE_DIRECTORY));
}
