/*-------------------------------------------------------------------------
 *
 * volume.c
 *		Prepares a container's volume for "run": locks it, corrects its modes,
 *		and removes stale lock files.
 *
 * PostgreSQL's lock files rely on process IDs, which mean nothing in another
 * container.  After a crash, any process can have the recorded ID, and the
 * server would then never start.  So "run" uses a lock that the kernel keeps
 * (server/container.h), and removes the files that are stale.  A server that
 * was started by other means does not hold that lock, so we look for such a
 * server first.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <ftw.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/node/new_data.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/run/run.h"
#include "bin/server/container.h"
#include "bin/server/identity.h"
#include "bin/server/lock_files.h"
#include "bin/server/node_directory.h"
#include "bin/server/node_secrets.h"
#include "bin/server/postmaster.h"
#include "common/file_perm.h"

#define OPEN_DIRECTORIES	8

/*
 * The nftw() callback of correct_modes(), which removes all permissions of the
 * group and of others.
 */
static int
make_private(const char *path, const struct stat *found, int kind, struct FTW *place)
{
	if (kind == FTW_F || kind == FTW_DP)
		(void) chmod(path, found->st_mode & (S_IRWXU | S_ISGID));
	return 0;
}

/*
 * Makes a directory tree private to its owner if it is too open for
 * PostgreSQL.  Kubernetes with fsGroup lets the group write all files.  The
 * top directory is changed last, so that an interrupted pass is repeated.
 */
static void
correct_modes(const char *directory)
{
	struct stat found;

	if (ctl_file_stat(directory, &found) && (found.st_mode & PG_MODE_MASK_GROUP) != 0 &&
		nftw(directory, make_private, OPEN_DIRECTORIES, FTW_DEPTH | FTW_PHYS) != 0)
		pg_log_warning("could not make directory \"%s\" private: %m", directory);
}

/*
 * Might the process that this lock file names be a PostgreSQL server?  A file
 * that we cannot read is missing or belongs to another user, and also gives
 * true.
 */
static bool
names_server(const char *path)
{
	const char *text;

	if (access(path, R_OK) != 0 && (ctl_file_error_is_absence() || ctl_file_error_is_privacy(path)))
		return true;
	text = ctl_file_read(path, NULL);
	return text && ctl_container_may_be_server((pid_t) labs(strtol(text, NULL, 10)));
}

static void
remove_stale(const char *path)
{
	if (unlink(path) == 0)
		ctl_say("removed stale lock file \"%s\"", path);
}

/*
 * Might a process be listening on this Unix socket?  Only a refused connection
 * or a missing file gives false.
 */
static bool
is_listened_on(const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int			fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	bool		is_vacant;

	strlcpy(address.sun_path, path, sizeof(address.sun_path));
	is_vacant = connect(fd, (struct sockaddr *) &address, sizeof(address)) != 0 &&
		(errno == ECONNREFUSED || errno == ENOENT);
	close(fd);
	return !is_vacant;
}

/*
 * Removes the stale socket lock files for our port from the directories in
 * "list", which has the format of unix_socket_directories.  Other servers may
 * use these directories too, so a lock file stays if it names a server or if
 * its socket is in use.
 */
static void
clear_socket_directories(const Run *run, const char *list)
{
	SimpleStringList sockets = ctl_lock_files_sockets(run->local, list, run->self->port);

	for (const SimpleStringListCell *cell = sockets.head; cell; cell = cell->next)
	{
		const char *lock_file = psprintf("%s.lock", cell->val);

		if (!names_server(lock_file) && !is_listened_on(cell->val))
			remove_stale(lock_file);
	}
}

/*
 * Removes stale socket lock files from all directories that the server may
 * use.  The first two lists are those of a new database during its creation,
 * and the last is that of a configured node.
 */
void
ctl_run_volume_clear_sockets(const Run *run)
{
	const CtlSetup setup = {.options = &run->options};

	clear_socket_directories(run, ctl_setup_socket_directory());
	clear_socket_directories(run, ctl_setup_given(&setup, "unix_socket_directories"));
	clear_socket_directories(run, ctl_editor_get(ctl_local_editor(run->local), "unix_socket_directories", NULL));
}

/*
 * Removes postmaster.pid if it is stale.
 *
 * A server that this container can see keeps its file: if it is left from an
 * interrupted creation of the cluster, it is stopped next, and beside any
 * other, this program refuses to start.  A node in another container is
 * detected by the lock on its state directory.  PostgreSQL finds surviving
 * backends by their shared memory, for which it does not need the file.
 *
 * A database without pg_leader keeps its file too.  Its server, in another
 * container, would hold neither that lock nor the one on the volume, and
 * would shut down if it lost the file.
 */
void
ctl_run_volume_clear_data(const Run *run)
{
	const CtlLocal *local = run->local;
	const char *path = ctl_local_data_file(local, "postmaster.pid");

	if (names_server(path) && (!ctl_file_exists(path) || ctl_postmaster_is_running(local)))
		return;
	ctl_postmaster_refuse_hidden_server(local);
	if (!ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")) || ctl_identity_node_id(local) >= 0)
		remove_stale(path);
}

/*
 * If there is no place for a new node's secrets but the data directory, makes a subdirectory of it the data
 * directory, and returns true.  Ends the program if there is data already.
 */
static bool
nest_data(const CtlLocal *local)
{
	const char *inner = ctl_local_data_file(local, INNER_NODE_DIRECTORY);

	if (strcmp(local->node_directory, inner) != 0 || ctl_file_exists(inner) || !ctl_file_exists(local->data_directory))
		return false;
	if (!ctl_new_data_has_room(local))
		ctl_fail(psprintf("the volume has files in \"%s\", and no place for the secret outside of that",
						  local->data_directory), "In the data directory, a base backup would contain the secret.",
				 ctl_hint_with(HINT_NEST_DATA, NESTED_DATA_DIRECTORY));
	ctl_directory_make(ctl_local_data_file(local, NESTED_DATA_DIRECTORY));
	return true;
}

/*
 * If the data lies in a subdirectory of PGDATA, writes a postgresql.conf above it that names it, so that pg_ctl
 * finds the server.  The server and its children get the real PGDATA.
 */
static void
point_to_nested_data(const CtlLocal *local)
{
	const char *volume = ctl_path_parent(local->data_directory);
	const char *path = ctl_path(volume, "postgresql.conf");

	if (strcmp(ctl_node_directory_unnest(volume), local->data_directory) != 0)
		return;
	setenv("PGDATA", local->data_directory, 1);
	if (!ctl_file_exists(path) && !strpbrk(volume, "'\\"))
		ctl_file_write(path, psprintf("# This file is only for pg_ctl.  The server's own is in this directory:\n"
									  "data_directory = '%s'\n", local->data_directory));
}

void
ctl_run_volume_take(Run *run)
{
	const CtlLocal *local = run->local;

	if (strcmp(local->config_directory, local->data_directory) != 0)
	{
		pg_log_error("command \"run\" needs the configuration in the data directory");
		pg_log_error_hint("%s", ctl_hint(HINT_SET_PGDATA));
		exit(CTL_USAGE);
	}
	if (access(psprintf("%s/.", local->data_directory), R_OK | W_OK) != 0 && errno != ENOENT)
		pg_fatal("cannot use data directory \"%s\": %m", local->data_directory);
	if (nest_data(local))
	{
		local = run->local = ctl_local_find(&run->options);
		run->options.directory = local->data_directory;
	}
	ctl_directory_make(local->node_directory);
	run->lock = ctl_container_lock_volume(local->node_directory, local->data_directory);
	correct_modes(local->node_directory);
	correct_modes(local->data_directory);
	point_to_nested_data(local);
	ctl_run_volume_clear_data(run);
	ctl_run_volume_clear_sockets(run);
}

CtlSetup *
ctl_run_volume_begin_update(const Run *run)
{
	CtlSetup   *setup = ctl_setup_begin(run->ctl);

	setup->has_transient_host = true;
	setup->file = ctl_node_secrets_read(setup->local);
	if (!setup->file->secret || !setup->file->password)
		pg_fatal("node directory \"%s\" lacks the secret or the password", setup->local->node_directory);
	setup->host = run->self->host;
	setup->pg_port = run->self->port;
	setup->udp_port = ctl_identity_udp_port(setup->local);
	setup->is_witness = ctl_editor_get_boolean(ctl_local_editor(setup->local), "pg_leader.witness", false);
	setup->is_update = true;
	return setup;
}
