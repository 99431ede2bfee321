/*-------------------------------------------------------------------------
 *
 * container.c
 *		What the commands have to know of a server in a container.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/server/container.h"
#include "common/logging.h"
#include "common/server_files.h"

/* The file in the node directory whose lock keeps "run" from starting its server. */
#define HOLD_FILE	"run.hold"

/* ----------
 * Locks
 * ----------
 */

int
ctl_container_lock_volume(const char *node_directory, const char *data_directory)
{
	const char *path = ctl_path(node_directory, RUN_LOCK_FILE);
	int			fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);

	if (fd < 0)
		ctl_fail_at_file("could not open file \"%s\": %m", path);
	ctl_file_lock_open(fd, data_directory);
	return fd;
}

/*
 * Turns the exclusive lock on the container's volume into a shared one, which shows that a server runs there.
 * Linux does that in one step, so no other process gets it in between.
 */
void
ctl_container_begin_service(int lock)
{
	if (flock(lock, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		pg_fatal("lost the lock on the volume");
}

void
ctl_container_end_service(int lock)
{
	if (flock(lock, LOCK_EX) != 0)
		pg_fatal("lost the lock on the volume");
}

/* Returns whether another process holds a lock on the file that conflicts with "kind", LOCK_SH or LOCK_EX. */
static bool
conflicts(const char *path, int kind)
{
	int			fd = ctl_file_open(path, O_RDWR);
	bool		is_refused = fd >= 0 && flock(fd, kind | LOCK_NB) != 0 && errno == EWOULDBLOCK;

	if (fd >= 0)
		close(fd);
	return is_refused;
}

/*
 * Returns whether RUN_LOCK_FILE has a shared lock, which shows that "pg_leaderctl run" has started a server
 * that still runs.
 */
static bool
is_served_by_run(const char *node_directory)
{
	const char *path = ctl_path(node_directory, RUN_LOCK_FILE);

	return conflicts(path, LOCK_EX) && !conflicts(path, LOCK_SH);
}

bool
ctl_container_is_supervised(const char *node_directory)
{
	return conflicts(ctl_path(node_directory, RUN_LOCK_FILE), LOCK_EX);
}

int
ctl_container_hold(const char *node_directory)
{
	const char *path = ctl_path(node_directory, HOLD_FILE);
	int			fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);

	if (fd < 0 || flock(fd, LOCK_EX) != 0)
		ctl_fail_at_file("could not lock file \"%s\": %m", path);
	return fd;
}

bool
ctl_container_is_locked(const char *node_directory)
{
	char	   *path = ctl_path(node_directory, HOLD_FILE);
	bool		is_taken = conflicts(path, LOCK_SH);

	pg_free(path);
	return is_taken;
}

bool
ctl_container_has_server(const char *node_directory, const char *state_directory)
{
	return is_served_by_run(node_directory) ||
		(state_directory && conflicts(ctl_path(state_directory, STATE_LOCK_NAME), LOCK_SH));
}

/* ----------
 * Processes
 * ----------
 */

/*
 * Returns the value after "label" in /proc/PID/status, or NULL if it cannot be read.  That is no error, since
 * the process may exit at any moment.
 */
static char *
read_status(pid_t process, const char *label)
{
	FILE	   *file = fopen(psprintf("/proc/%d/status", (int) process), "re");
	char		line[256];
	char	   *value = NULL;

	while (file && !value && fgets(line, sizeof(line), file))
	{
		if (strncmp(line, label, strlen(label)) == 0)
			value = pnstrdup(line + strlen(label), strcspn(line + strlen(label), "\n"));
	}
	if (file)
		(void) fclose(file);
	return value;
}

bool
ctl_container_may_be_server(pid_t process)
{
	const char *name;
	const char *state;

	if (process <= 0 || (kill(process, 0) != 0 && errno == ESRCH))
		return false;
	name = read_status(process, "Name:\t");
	state = read_status(process, "State:\t");
	return !name || !state || (state[0] != 'Z' && (strcmp(name, "postgres") == 0 || strcmp(name, "postmaster") == 0));
}

/*
 * Returns whether the postmaster is itself the main command of a container, as in an image that does not use
 * "pg_leaderctl run".  Its parent is then either the runtime, which is outside the container and shows as
 * process 0, or an init process in the same session.  A server started by pg_ctl or systemd has a session of
 * its own.
 */
static bool
is_command_of_container(pid_t postmaster)
{
	const char *parent = read_status(postmaster, "PPid:\t");

	if (!parent)
		return postmaster == 1;
	return strcmp(parent, "0") == 0 || (strcmp(parent, "1") == 0 && getsid(postmaster) == getsid(1));
}

bool
ctl_container_ends_with_server(const char *node_directory, pid_t postmaster)
{
	return is_served_by_run(node_directory) || (postmaster != 0 && is_command_of_container(postmaster));
}

/* Returns whether the file system of a path is one that a reboot or a new container does not keep. */
static bool
is_transient(const char *path)
{
	struct statfs found;

	return statfs(path, &found) == 0 &&
		(found.f_type == TMPFS_MAGIC || found.f_type == RAMFS_MAGIC || found.f_type == OVERLAYFS_SUPER_MAGIC);
}

bool
ctl_container_lasts_like(const char *directory, const char *model)
{
	if (ctl_user_is_in_container())
		return false;
	return is_transient(model) ||
		!(is_transient(directory) || ctl_file_exists("/.dockerenv") || ctl_file_exists("/run/.containerenv") ||
		  getenv("KUBERNETES_SERVICE_HOST"));
}
