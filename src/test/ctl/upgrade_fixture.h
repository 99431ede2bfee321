/*-------------------------------------------------------------------------
 *
 * upgrade_fixture.h
 *		What "pg_leaderctl upgrade" needs beyond the host of host_fixture.h: servers of PostgreSQL 15 and 18, the
 *		programs that convert a database, and a disk that fills up and knows what has been synced.
 *
 * The stand-ins of server_fixture.h and sql_fixture.h do not serve, as they know one server of one version, and one
 * run of a command.  Here, what outlasts a run, apart from the files, is in the shared variable "world".
 *
 * For one source file of a program only, as its first include.  A run also fails its test if it breaks one of
 * these rules:
 *
 * - The data is measured, linked and moved only while it is sealed.
 * - No server starts on a mixture of the two versions, or with the other version's programs.
 * - From UPGRADE_LEAVING on, all changes are synced before the next step that depends on them.  The folders "lib",
 *   "wal" and "space" count as three file systems.
 * - Under "run", only that starts the server, and the server stops only while the command has the hold.
 *
 *-------------------------------------------------------------------------
 */
#ifndef UPGRADE_FIXTURE_H
#define UPGRADE_FIXTURE_H

#include "postgres_fe.h"

#include <dirent.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/statvfs.h>

#include "host_cases.h"
#include "system_fixture.h"

/* The sources of the upgrade are included, so that they are built for this version, whatever the headers are for. */
#undef PG_MAJORVERSION_NUM
#define PG_MAJORVERSION_NUM 18

static bool is_broken(int fd, const char *call);
static bool is_full(void);
static bool is_read_only(const char *path, int mode);
static int	examine(const char *path, struct stat *found);
static int	measure_volume(const char *path, struct statvfs *volume);
static int	send_signal(pid_t process, int signal);
static pid_t await_temporary(pid_t process, int *status);
static bool lacks_fallocate(void);

/* A server is no process.  A temporary one ends when it is waited for. */
#define kill(process, signal)				send_signal(process, signal)
#define waitpid(process, status, options)	await_temporary(process, status)
#define posix_fallocate(fd, offset, length) (lacks_fallocate() ? ENOSPC : posix_fallocate(fd, offset, length))
#define access(path, mode)					(is_read_only(path, mode) ? -1 : access(path, mode))
#define stat(path, found)					examine(path, found)
#define statvfs(path, volume)				measure_volume(path, volume)
#define openat(directory, path, flags, ...) \
	(((flags) & O_CREAT) != 0 && is_full() ? -1 : openat(directory, path, flags, ##__VA_ARGS__))

#include "bin/lib/directory.c"
#include "bin/lib/presence.c"

/* A write may take fewer bytes than it is given. */
#define write(fd, bytes, length)	(is_broken(fd, "write") ? -1 : write(fd, bytes, Min(length, 50000)))
#define read(fd, bytes, length)		(is_broken(fd, "read") ? -1 : read(fd, bytes, length))
#define close(fd)					(is_broken(fd, "close") ? -1 : close(fd))

#include "bin/upgrade/clone.c"
#include "bin/upgrade/convert.c"
#include "bin/upgrade/debian.c"
#include "bin/upgrade/early_extension.c"
#include "bin/upgrade/exchange.c"
#include "bin/upgrade/follow.c"
#include "bin/upgrade/kit.c"
#include "bin/upgrade/lead.c"
#include "bin/upgrade/node_server.c"
#undef START_LIMIT_US
#include "bin/upgrade/private_server.c"
#include "bin/upgrade/record.c"
#include "bin/upgrade/relations.c"
#include "bin/upgrade/room.c"
#include "bin/upgrade/rules.c"
#include "bin/upgrade/shadow.c"
#include "bin/upgrade/slots.c"
#include "bin/upgrade/survey.c"
#include "bin/upgrade/tree.c"
#include "bin/upgrade/upgrade.c"
#include "bin/upgrade/verify.c"
#include "bin/upgrade/work.c"

#undef write
#undef read
#undef close

#include "common/atomic_file.c"

#undef waitpid
#undef access
#undef stat
#undef statvfs

/* The reads of the stand-ins get none of the faults of read_faults.h. */
#define SPARED(call) \
	({ __typeof__(call) spared = (read_faults_paused++, call); read_faults_paused--; spared; })
#define ctl_file_exists(path)		SPARED(ctl_file_exists(path))
#define ctl_file_read(path, length)	SPARED(ctl_file_read(path, length))
#define ctl_file_read_link(path)	SPARED(ctl_file_read_link(path))
#define ctl_path_resolve(path)		SPARED(ctl_path_resolve(path))
#define readdir(directory)			SPARED(readdir(directory))
#define stat(path, found)			SPARED(stat(path, found))

/* Paths are relative to the host's directory, which is the working directory. */
#define DATA		"lib/15/main/"
#define WORK		DATA UPGRADE_DIRECTORY "/"
#define CONF		"etc/15/main/postgresql.conf"
#define OLD_SEGMENT	"000000040000000000000003"
#define NEW_SEGMENT	"000000040000000000000005"
#define KILLED		9
#define FIRST_PORT	100
#define TEMPORARY	(-1)

/* The process IDs of the node's server and of one that an interrupted pg_upgrade has left. */
#define SERVER_PID	2
#define ORPHAN_PID	3

/* The hold is this descriptor, which is too high to be used for anything else. */
#define HOLD_FD		200

/* The node that the command runs on.  This is also its ID. */
typedef enum TestedNode
{
	PRIMARY,
	STANDBY,
	WITNESS
} TestedNode;

/* A session.  The server is that of a node, or TEMPORARY. */
struct pg_conn
{
	int			server;
	int			version;
	const char *database;
};

static struct
{
	TestedNode	self;
	bool		is_debian;
	bool		is_supervised;	/* the server belongs to "pg_leaderctl run" */
	struct
	{
		int			version;	/* 0 if it is down */
		const char *state;
	}			servers[3];
	bool		is_paused;
	bool		elects;			/* all nodes follow when this one starts the
								 * new version, and elect node 0 */
	bool		has_straggler;	/* but node 1 does not */

	/* These replace the usual results of the statements with those words. */
	struct
	{
		const char *words;
		const char *rows;		/* as for make_result() */
		int			server;
	}			answers[4];

	/* What node 0 offers; a manifest of NULL cannot be read. */
	const char *manifest;
	const char *kit;

	const char *stop_control;	/* a line that each stop adds to the control
								 * file */
	const char *stop_file;		/* a file that each stop creates */
	const char *passing_file;	/* a file that the next pause removes */
	const char *busy;			/* the end of a path that can be neither
								 * renamed nor removed */
	const char *read_only;		/* a part of a path that cannot be written */
	const char *full_while;		/* the disk is full while this file exists */
	const char *fatal_name;		/* the command is killed before it renames a
								 * file whose path ends so, */
	const char *fatal_event;	/* or at this event, */
	int			renames_left;	/* or when this has counted down to 0, */
	int			fatal_pause;	/* or at the pause with this number */
	const char *broken[2];		/* a system call, and the end of the path on
								 * which it fails */
	int64		room;
	int64		wal_room;		/* unless 0, "wal" is a volume with that room,
								 * of which the reserve takes its part */
	bool		starts_at_seal;
	bool		lacks_links;
	bool		lacks_modes;
	bool		answers_late;	/* "answers" count only after the rehearsal */
	bool		fails_program;	/* pg_upgrade or pg_basebackup */
	bool		fails_resetwal;
	bool		fails_temporary;	/* a temporary server crashes at its stop */
	bool		fails_sync;		/* that of a whole file system */
	bool		ignores_signal;
	bool		lacks_fallocate;
	bool		is_temporary_silent;	/* a temporary server never accepts
										 * connections */
	bool		has_temporary_ended;
	bool		is_orphan_stuck;
	const char *refused_database;	/* "SERVER NAME"; no session can be opened
									 * there */
	const char *read_error;		/* the SQLSTATE of each read of node 0's files */
	int			unstartable;	/* a version that "run" cannot start */
	const char *orphan;			/* the end of the directory in which a
								 * temporary server still runs */
	const char *log_file;
	const char *sqlstate;		/* that of each failed statement */
	bool		loses_sessions; /* each failed statement ends its session */

	bool		is_stopping;
	bool		is_starting;
	int			clone_rate_kb;
	char		commands[1024]; /* a line for each command and each new slot
								 * of a temporary server */
	char		requests[65536];	/* a line for each different statement and
									 * program of all runs */
	int			phase;			/* that of the record on disk */
	int64		waited_us;		/* in the last run */
	char		events[1024];
	char		violation[1024];
	uint64		synced[4096][2];	/* a hash table of inodes, with their
									 * digests at the last sync */
}		   *world;

/* The users' relations.  Some names are the beginnings of others.  The last one is unlogged. */
static const char *const tables[] = {
	"base/50/16401", "pg_tblspc/16390/PG_15_1/50/16402", "base/5/164000", "base/5/16400", "base/5/16410"
};

/* The command never frees its strings. */
const char *__asan_default_options(void);
const char *
__asan_default_options(void)
{
	return "detect_leaks=0:quarantine_size_mb=1:malloc_context_size=0";
}

static void
violate(const char *what, const char *path)
{
	if (world->violation[0] == '\0')
		snprintf(world->violation, sizeof(world->violation), "%s: \"%s\"", what, path);
}

static void
observe_event(const char *event)
{
	char	   *word = psprintf(" %s", event);

	if (world->fatal_event && strcmp(event, world->fatal_event) == 0)
		_exit(KILLED);
	if (!pg_str_endswith(world->events, word))
		strlcat(world->events, word, sizeof(world->events));
}

static void
observe_request(const char *request)
{
	char	   *line = psprintf("%s\n", request);

	if (!strstr(world->requests, line))
		strlcat(world->requests, line, sizeof(world->requests));
}

/* ----------
 * Files
 * ----------
 */

/* Returns the path of a file in the data directory, wherever that is now. */
static char *
in_data(const char *name)
{
	return psprintf("%s/lib/%d/main/%s", host, ctl_file_exists("lib/15/main") ? 15 : 18, name);
}

static void
put_link(const char *path, const char *target)
{
	ctl_upgrade_tree_make(ctl_path_parent(path));
	(void) remove(path);
	ctl_upgrade_tree_symlink(target, path);
}

static const char *
text_of(const char *path)
{
	const char *text = ctl_file_read(path, NULL);

	return text ? text : "(missing)";
}

/* Puts a line at the head of a file, where it hides any later one with the same key. */
static void
prepend(const char *path, const char *line)
{
	create_on_host(path, psprintf("%s\n%s", line, text_of(path)));
}

/* Adds lines to postgresql.conf. */
static void
configure(const char *lines)
{
	const char *text = psprintf("%s\n", expand(lines));

	write_bytes(CONF, text, strlen(text), O_APPEND);
}

/* Returns the rest of the first line that begins with "key", or NULL. */
static char *
value_in(const char *path, const char *key)
{
	const char *found = strstr(psprintf("\n%s", text_of(path)), psprintf("\n%s", key));

	return found ? pnstrdup(found + 1 + strlen(key), strcspn(found + 1 + strlen(key), "'\n")) : NULL;
}

static char *
replaced(const char *text, const char *from, const char *to)
{
	const char *found = strstr(text, from);

	return found ? psprintf("%.*s%s%s", (int) (found - text), text, to, replaced(found + strlen(from), from, to)) :
		pg_strdup(text);
}

static void
list_into(PQExpBuffer list, const char *path)
{
	const char *target = ctl_file_read_link(path);

	if (target)
		appendPQExpBuffer(list, "%s -> %s\n", path, target);
	else if (ctl_directory_exists(path))
	{
		char	  **name = ctl_directory_list(path);

		if (!*name && !pg_str_endswith(path, "/state") && strlen(path) > strlen("lib/18"))
			appendPQExpBuffer(list, "%s/\n", path);
		for (; *name; name++)
			list_into(list, psprintf("%s/%s", path, *name));
	}
	else if (pg_str_endswith(path, "/pg_control"))
		appendPQExpBuffer(list, "%s %s\n", path, value_in(path, "Version:"));
	else if (!pg_str_endswith(path, "/postmaster.opts") && !pg_str_endswith(path, "/" STATE_DATABASE_NAME) &&
			 !pg_str_endswith(path, ".new"))
		appendPQExpBuffer(list, "%s %s\n", path, replaced(text_of(path), "\n", ";"));
}

/* Returns a line for each file, link and empty directory, except for what a start or a kill may leave or alter. */
static char *
list_files(void)
{
	static const char *const folders[] = {"etc", "lib", "space", "wal"};
	PQExpBuffer list = createPQExpBuffer();

	for (size_t i = 0; i < lengthof(folders); i++)
		list_into(list, folders[i]);
	return replaced(list->data, psprintf("%s/", host), "");
}

/* ----------
 * Syncs, and faults of the disk
 * ----------
 */

static bool
need_not_last(const char *name)
{
	return name[0] == '.' || pg_str_endswith(name, ".new") || strcmp(name, WORK_SCRATCH) == 0 ||
		strcmp(name, WORK_KIT) == 0 || strcmp(name, WORK_RESERVE) == 0;
}

/* Returns what a sync would save of a file or a directory, or 0 if that is empty. */
static uint64
sync_digest_of(const char *path, const struct stat *found)
{
	DIR		   *directory = S_ISDIR(found->st_mode) ? opendir(path) : NULL;
	uint64		sum = 0;

	if (!directory)
		return S_ISREG(found->st_mode) ? found->st_size * (uint64) (found->st_mtim.tv_nsec + 1) : 0;
	for (const struct dirent *entry; (entry = readdir(directory)) != NULL;)
	{
		uint64		digest = entry->d_ino;

		for (const char *letter = entry->d_name; *letter != '\0'; letter++)
			digest = digest * 1000003 + *letter;
		sum += need_not_last(entry->d_name) ? 0 : digest;
	}
	closedir(directory);
	return sum;
}

static uint64 *
synced_digest(const struct stat *found)
{
	size_t		i = found->st_ino % lengthof(world->synced);

	while (world->synced[i][0] != 0 && world->synced[i][0] != found->st_ino)
		i = (i + 1) % lengthof(world->synced);
	world->synced[i][0] = found->st_ino;
	return &world->synced[i][1];
}

static int
observe_sync(const char *path, const struct stat *found, int type, struct FTW *place)
{
	*synced_digest(found) = sync_digest_of(path, found);
	return 0;
}

/* Debian's directories for the versions are removed when they are empty, which need not last. */
static int
check_sync(const char *path, const struct stat *found, int type, struct FTW *place)
{
	uint64		digest;

	if (place->level > 0 && need_not_last(path + place->base))
		return FTW_SKIP_SUBTREE;
	digest = strcmp(path, "./lib") == 0 || strcmp(path, "./etc") == 0 ? 0 : sync_digest_of(path, found);
	if (digest != 0 && digest != *synced_digest(found))
		violate("a step is taken before a sync", path);
	return FTW_CONTINUE;
}

static void
sync_tree(const char *path)
{
	(void) nftw(path, observe_sync, 16, FTW_PHYS);
}

static void
demand_sync(void)
{
	(void) nftw(".", check_sync, 16, FTW_PHYS | FTW_ACTIONRETVAL);
}

static void
watch_sync(int fd)
{
	struct stat found;

	assert_int_equal(fstat(fd, &found), 0);
	(void) observe_sync(psprintf("/proc/self/fd/%d", fd), &found, 0, NULL);
}

int
syncfs(int fd)
{
	const char *path = ctl_path_below(host, ctl_file_read_link(psprintf("/proc/self/fd/%d", fd)));

	errno = EIO;
	if (world->fails_sync)
		return -1;
	sync_tree(pnstrdup(path, strcspn(path, "/")));
	return 0;
}

static bool
is_full(void)
{
	bool		is_so = world->full_while && ctl_file_exists(world->full_while);

	errno = ENOSPC;
	return is_so;
}

static bool
lacks_fallocate(void)
{
	return world->lacks_fallocate;
}

static bool
is_read_only(const char *path, int mode)
{
	if ((mode & W_OK) == 0 || !world->read_only || !strstr(path, world->read_only))
		return false;
	errno = EACCES;
	return true;
}

static bool
is_broken(int fd, const char *call)
{
	if (!world->broken[0] || strcmp(call, world->broken[0]) != 0 ||
		!pg_str_endswith(ctl_file_read_link(psprintf("/proc/self/fd/%d", fd)), world->broken[1]))
		return false;
	errno = EIO;
	return true;
}

static bool
is_on_wal_volume(const char *path)
{
	return world->wal_room != 0 && path_is_prefix_of_path(on_host("wal"), ctl_path_resolve(path));
}

static int64
free_for_wal(void)
{
	struct stat reserve;

	return world->wal_room - (stat(in_data(WAL_RESERVE), &reserve) == 0 ? reserve.st_size : 0);
}

static int
measure_volume(const char *path, struct statvfs *volume)
{
	volume->f_frsize = 1024;
	volume->f_bfree = 1024 * 1024;
	volume->f_bavail = is_on_wal_volume(path) ? free_for_wal() / 1024 : is_full() ? 0 : world->room / 1024;
	return 0;
}

static int
examine(const char *path, struct stat *found)
{
	/* This is the command's own call, so it is not spared. */
	if ((stat) (path, found) != 0)
		return -1;
	found->st_mode |= world->lacks_modes ? S_IRUSR : 0;
	found->st_dev += is_on_wal_volume(path);
	return 0;
}

static bool
is_busy(const char *path)
{
	bool		is_so = world->busy && pg_str_endswith(path, world->busy) && ctl_file_exists(path);

	errno = EBUSY;
	return is_so;
}

static void
demand_seal(const char *path)
{
	if (world->servers[world->self].version != 0 || ctl_file_exists(in_data("global")))
		violate("the data is used while a server can run on it", path);
}

static void start_server(int version);

static bool
watch_rename(const char *from, const char *to)
{
	const char *name = strrchr(to, '/') + 1;
	bool		is_record = strcmp(name, "record") == 0;
	int			phase = is_record ? atoi(value_in(from, "phase=")) : world->phase;
	bool		is_base = strcmp(name, "base") == 0;

	if (strstr(from, "/" WORK_SCRATCH "/") || !ctl_file_exists(from))
		return true;
	if (--world->renames_left == 0 || (world->fatal_name && pg_str_endswith(from, world->fatal_name)))
		_exit(KILLED);
	if (is_busy(from))
	{
		/*
		 * The renames before this one are each whole, so they may be undone
		 * without a sync.
		 */
		sync_tree(".");
		errno = EBUSY;
		return false;
	}
	if (is_base)
		demand_seal(from);
	if (Max(phase, world->phase) >= UPGRADE_LEAVING && (is_record || is_base || strcmp(name, "global") == 0))
		demand_sync();
	if (world->starts_at_seal && strcmp(from, in_data("global")) == 0)
		start_server(15);
	if (phase != world->phase)
		observe_event(psprintf("%d", phase));
	world->phase = phase;
	return true;
}

int
link(const char *from, const char *to)
{
	if (!strstr(from, VOLUME_WORK))
		demand_seal(from);
	errno = EPERM;
	return world->lacks_links ? -1 : linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

static bool
watch_removal(const char *path)
{
	if (pg_str_endswith(path, WORK_OLD "/" CTL_CONTROL_FILE))
		observe_event("removal");
	if (world->orphan && strstr(path, WORK_SCRATCH))
		violate("a file is removed under a temporary server", path);
	if (pg_str_endswith(path, UPGRADE_RECORD_FILE))
		world->phase = UPGRADE_NONE;
	return !is_busy(path);
}

/* ----------
 * The node's server
 * ----------
 */

static void
put_control(const char *directory, int version)
{
	create_on_host(ctl_path(directory, CTL_CONTROL_FILE),
				   psprintf("Version:%d\nCatalog version number:%d\nDatabase system identifier:%d00\n"
							"Database cluster state:in production\nData page checksum version:1\n"
							"Bytes per WAL segment:1048576\nLatest checkpoint location:0/300028\n"
							"Latest checkpoint's TimeLineID:4\nMin recovery ending loc's timeline:0\n"
							"Minimum recovery ending location:0/0\nLatest checkpoint's NextOID:16384\n"
							"max_connections setting:100\nmax_worker_processes setting:8\nmax_wal_senders setting:10\n"
							"max_prepared_xacts setting:0\nmax_locks_per_xact setting:64\n"
							"Mock authentication nonce:0123456789abcdef0123456789abcdef"
							"0123456789abcdef0123456789abcdef\n"
							"Fake LSN counter for unlogged rels:0/3E8\nLatest checkpoint's REDO WAL file:%s\n",
							version, version == 15 ? 1 : 2, version,
							version == 15 ? OLD_SEGMENT : "000000010000000000000005"));
}

static void
elect(void)
{
	for (int id = 0; id < lengthof(world->servers); id++)
	{
		if (id == STANDBY && world->has_straggler)
			continue;
		world->servers[id].version = 18;
		world->servers[id].state = id == PRIMARY ? "primary" : "streaming";
	}
}

static void
start_server(int version)
{
	static const char *const witnesses[] = {"PG_VERSION", "global/1262", "base/5/1259", "pg_xact/0000"};
	const char *segment = version == 15 ? "wal/" OLD_SEGMENT : "wal/" NEW_SEGMENT;
	const char *other = version == 15 ? "wal/" NEW_SEGMENT : "wal/" OLD_SEGMENT;

	for (size_t i = 0; i < lengthof(witnesses); i++)
	{
		if (atoi(text_of(in_data(witnesses[i]))) != version)
			violate("a server starts without its version's file", witnesses[i]);
	}
	if (!ctl_file_exists(segment) || ctl_file_exists(other))
		violate("a server starts with the wrong WAL", segment);
	if (world->phase >= UPGRADE_LEAVING)
		demand_sync();
	observe_event(psprintf("start-%d", version));
	create_on_host(in_data("postmaster.opts"), "");
	prepend(in_data(CTL_CONTROL_FILE), "Database cluster state:in production");
	world->servers[world->self].version = version;
	world->servers[world->self].state = version == 18 ? "following" : world->self == PRIMARY ? "primary" : "streaming";
	if (world->wal_room != 0 && free_for_wal() < 1024 * 1024)
		world->servers[world->self].state = "following";
	else if (version == 18 && world->elects)
	{
		elect();
		create_on_host(in_data(TIMELINE_FILE), "5");
	}
	sync_tree(".");
}

void
ctl_postmaster_start(const CtlLocal *local)
{
	if (world->is_supervised)
		violate("the command itself starts a container's server", local->data_directory);
	if (ctl_postmaster_is_running(local))
		return;
	if (!ctl_file_exists(ctl_local_data_file(local, CTL_CONTROL_FILE)) || is_full())
		pg_fatal("could not start the server");
	start_server(atoi(local->bin_directory));
}

static void
stop_server(void)
{
	const char *control = in_data(CTL_CONTROL_FILE);
	struct stat found;

	if (world->servers[world->self].version == 0)
		return;
	observe_event("stop");
	world->servers[world->self].version = 0;
	prepend(control, world->self == STANDBY ? "Database cluster state:shut down in recovery" :
			"Database cluster state:shut down");
	if (world->stop_control)
		prepend(control, world->stop_control);
	if (world->stop_file)
		create_on_host(world->stop_file, "late");
	if (stat(control, &found) == 0)
		(void) observe_sync(control, &found, 0, NULL);
}

static bool
is_taken(void)
{
	return fcntl(HOLD_FD, F_GETFD) >= 0;
}

void
ctl_postmaster_stop(const CtlLocal *local)
{
	if (world->is_supervised && !is_taken())
		violate("the container ends with its server", local->data_directory);
	stop_server();
}

pid_t
ctl_postmaster_pid(const CtlLocal *local)
{
	if (strstr(local->data_directory, WORK_SCRATCH))
		return world->orphan && pg_str_endswith(local->data_directory, world->orphan) ? ORPHAN_PID : 0;
	return world->servers[world->self].version != 0 ? SERVER_PID : 0;
}

bool
ctl_postmaster_is_running(const CtlLocal *local)
{
	return ctl_postmaster_pid(local) != 0;
}

static int
send_signal(pid_t process, int signal)
{
	if (process == 0 || (process == SERVER_PID && (signal != SIGINT || !is_taken())))
		violate("a signal is not for a fast shutdown under the hold", strsignal(signal));
	if (process == ORPHAN_PID && !world->is_orphan_stuck)
		world->orphan = NULL;
	world->is_stopping |= process == SERVER_PID && !world->ignores_signal;
	return 0;
}

/* Without "status", this only asks whether the server has ended. */
static pid_t
await_temporary(pid_t process, int *status)
{
	if (status)
		*status = world->fails_temporary;
	return status || world->has_temporary_ended ? process : 0;
}

/* Takes one step of "run" and of its server, while the command pauses. */
static void
supervise(void)
{
	int			version = atoi(text_of(in_data("PG_VERSION")));

	world->is_starting = false;
	if (world->is_stopping)
		stop_server();
	else if (world->servers[world->self].version == 0 && !is_taken() && version != world->unstartable)
	{
		start_server(version);
		world->is_starting = true;
	}
	world->is_stopping = false;
}

static void
watch_pause(void)
{
	if (--world->fatal_pause == 0)
		_exit(KILLED);
	world->waited_us = now_us;
	if (world->passing_file)
		(void) remove(world->passing_file);
	if (world->is_supervised)
		supervise();
}

/* While a server can run on the data, the checkpoint is one that will not be the last. */
bool
ctl_installation_run_controldata(const CtlLocal *local, char **output)
{
	const char *path = ctl_local_data_file(local, CTL_CONTROL_FILE);
	const char *version = value_in(path, "Version:");

	if (!version || strcmp(version, local->bin_directory) != 0)
		pg_fatal("could not read the control file in \"%s\"", local->data_directory);
	*output = psprintf("\n%s", ctl_file_read(path, NULL));
	if (world->servers[world->self].version != 0 || ctl_file_exists(in_data("global")))
		*output = psprintf("\nLatest checkpoint location:0/28%s", *output);
	return true;
}

/* ----------
 * Its installation and its configuration.  The directory of a version's programs is the version's number.
 * ----------
 */

SimpleStringList
ctl_local_list_debian(void)
{
	SimpleStringList list = {0};

	simple_string_list_append(&list, on_host(ctl_file_exists(CONF) ? "etc/15/main" : "etc/18/main"));
	return list;
}

void
ctl_local_examine(CtlLocal *local, const CtlLocalOptions *options)
{
	local->version = atoi(text_of(ctl_local_data_file(local, "PG_VERSION")));
	local->node_directory = ctl_path_parent(ctl_editor_get(ctl_local_editor(local), "pg_leader.state_directory", ""));
}

CtlLocal *
ctl_local_find(const CtlLocalOptions *options)
{
	CtlLocal   *local = pg_malloc0(sizeof(CtlLocal));

	local->data_directory = local->config_directory = ctl_local_list_debian().head->val;
	local->data_directory = pg_strdup(ctl_editor_get(ctl_local_editor(local), "data_directory", ""));
	local->cluster = world->is_debian ? pg_strdup(ctl_path_below(on_host("etc"), local->config_directory)) : NULL;
	local->log_file = pg_strdup(world->log_file ? world->log_file : "log");
	ctl_local_examine(local, options);
	return local;
}

void
ctl_installation_find(CtlLocal *local, int version)
{
	local->bin_directory = psprintf("%d", version);
}

void
ctl_installation_find_last_used(CtlLocal *local)
{
	ctl_installation_find(local, local->version);
}

char *
ctl_installation_program(const CtlLocal *local, const char *name)
{
	return pg_strdup(name);
}

void
ctl_postmaster_start_member(const CtlLocal *local, bool is_dry)
{
}

bool
ctl_postmaster_is_starting(const CtlLocal *local)
{
	return world->is_starting;
}

void
ctl_changes_begin(CtlLocal *local, const char *command)
{
}

bool
ctl_container_is_supervised(const char *node_directory)
{
	return world->is_supervised;
}

int
ctl_container_hold(const char *node_directory)
{
	return dup2(STDERR_FILENO, HOLD_FD);
}

bool
ctl_container_has_server(const char *node_directory, const char *state_directory)
{
	return world->servers[world->self].version != 0;
}

void
ctl_unit_move_drop_ins(int from, int to)
{
}

const char *
ctl_trial_directory(void)
{
	return host;
}

void
ctl_upgrade_compare_collations(const Upgrade *upgrade)
{
}

/* These checks have their own tests.  Here it only matters that they are made in time. */
void
ctl_changes_prepare(CtlLocal *local, bool is_dry)
{
	observe_event("lock");
}

void
ctl_postmaster_check_stop(const CtlLocal *local)
{
	observe_event("may-stop");
}

void
ctl_held_wal_check(const CtlLocal *local)
{
	observe_event("held-wal");
}

void
ctl_trial_run(const CtlLocal *local, const char *control, const SimpleStringList *settings)
{
	observe_event(psprintf("trial-%s", local->bin_directory));
}

/* ----------
 * Programs
 * ----------
 */

static const char *
option_of(const char *const *arguments, const char *option)
{
	while (strcmp(*arguments, option) != 0)
		arguments++;
	return arguments[1];
}

static void
observe_program(const char *const *arguments)
{
	const char *line = *arguments;

	while (*++arguments)
		line = psprintf("%s %s", line, replaced(*arguments, psprintf("%s/" WORK, host), ""));
	observe_request(line);
}

static void
put_catalogs(const char *directory, int version)
{
	static const char *const names[] = {"global/1262", "base/5/1259", "pg_xact/0000"};

	put_control(directory, version);
	for (size_t i = 0; i < lengthof(names); i++)
		create_on_host(ctl_path(directory, names[i]), psprintf("%d", version));
	create_on_host(psprintf("%s/pg_stat/", directory), NULL);
}

/* The name of the directory of the latest temporary server. */
static const char *temporary_name;

/* This starts a temporary server, which must reach neither the real data nor another server. */
pid_t
ctl_program_begin(const char *const *arguments, int output_fd)
{
	static const char *const settings[] = {
		"listen_addresses = ''", "autovacuum = off", "wal_recycle = off", "max_worker_processes = 0",
		"max_logical_replication_workers = 0", "autovacuum_freeze_max_age = 2000000000"
	};
	const char *directory = option_of(arguments, "-D");
	struct stat links;

	temporary_name = strrchr(directory, '/') + 1;
	for (size_t i = 0; i < lengthof(settings); i++)
	{
		if (!strstr(text_of(ctl_path(directory, "postgresql.conf")), settings[i]))
			violate("a temporary server lacks a setting", settings[i]);
	}
	if (ctl_file_exists(ctl_path(directory, "backup_label")) &&
		(stat(ctl_path(directory, "pg_tblspc"), &links) != 0 || (links.st_mode & S_IWUSR) != 0))
		violate("replay could link to a real tablespace", directory);
	return 1;
}

/* This stands for initdb and pg_resetwal. */
bool
ctl_program_run(const char *const *arguments, int flags, char **output)
{
	const char *directory = option_of(arguments, "-D");

	observe_program(arguments);
	if (strcmp(arguments[0], "initdb") == 0)
		put_control(directory, 18);
	else
		create_on_host(psprintf("%s/pg_wal/%s", directory, option_of(arguments, "-l")), "18");
	*output = "";
	return !world->fails_resetwal || strcmp(arguments[0], "initdb") == 0;
}

/* This stands for pg_upgrade.  Like that, it leaves a fork of the empty table that it has replaced by a link. */
bool
ctl_program_watch(const char *const *arguments, int64 interval_us, bool (*goes_on) (void *), void *argument)
{
	static const char *const needed[] = {
		"pg_wal/" OLD_SEGMENT, "pg_xact/0000", "pg_multixact/members/0000", "pg_twophase/000002F0", "base/5/1259"
	};
	const char *shadow = option_of(arguments, "-d");
	const char *converted = option_of(arguments, "-D");
	const char *control = ctl_path(shadow, CTL_CONTROL_FILE);
	bool		is_rehearsal = ctl_file_exists(ctl_path(shadow, "backup_label"));

	observe_program(arguments);
	observe_event(is_rehearsal ? "rehearsal" : "pg_upgrade");
	if (world->fails_program)
		return false;
	for (size_t i = 0; i < lengthof(needed); i++)
	{
		if (!ctl_file_exists(ctl_path(shadow, needed[i])))
			violate("the shadow lacks a file", needed[i]);
	}
	if (!ctl_path_below(ctl_path_parent(shadow), ctl_path_resolve(ctl_path(shadow, "pg_tblspc/16390"))))
		violate("the shadow has the real tablespace", shadow);
	put_catalogs(converted, 18);
	create_on_host(psprintf("%s/pg_logical/", converted), NULL);

	/* A temporary server leaves these, which the node must not get. */
	create_on_host(ctl_path(converted, "base/5/pg_internal.init"), "18");
	create_on_host(ctl_path(converted, "postmaster.opts"), "18");
	put_link(ctl_path(converted, "pg_tblspc/16390"), ctl_file_read_link(ctl_path(shadow, "pg_tblspc/16390")));
	for (size_t i = 0; i < lengthof(tables); i++)
	{
		const char *path = ctl_path(converted, replaced(tables[i], "PG_15_1", "PG_18_2"));

		create_on_host(psprintf("%s%s", path, i == lengthof(tables) - 1 ? "_init" : "_vm"), "18");
		if (linkat(AT_FDCWD, ctl_path(shadow, tables[i]), AT_FDCWD, path, 0) != 0)
			violate("the shadow lacks a placeholder", tables[i]);
	}
	return rename(control, psprintf("%s.old", control)) == 0;
}

static CloneRequest clone_request;

CloneCommand
ctl_base_backup_prepare(CloneRequest *request, PGconn *source, int node_id)
{
	const CloneCommand command = {0};

	clone_request = *request;
	world->clone_rate_kb = request->max_rate_kb;
	observe_request(request->checks_room ? "a clone checks its room" : "a clone does not check its room");
	return command;
}

/* The primary always has tablespace 16390, even if it has not said so. */
bool
ctl_base_backup_run(const char *program, const CloneCommand *command, PGconn *source, const char **stall)
{
	const char *backup = clone_request.data.target;

	observe_event("clone");
	*stall = NULL;
	put_catalogs(backup, 18);
	create_on_host(ctl_path(backup, "base/5/16400"), "cloned");
	create_on_host(ctl_path(backup, REJOIN_PLAN_FILE), "the primary's");
	create_on_host(ctl_path(backup, "notes.txt"), "the primary's");
	create_on_host(ctl_path(clone_request.wal.target, NEW_SEGMENT), "18");
	put_link(ctl_path(backup, "pg_tblspc/16390"), "/nonexistent");
	for (int i = 0; i < clone_request.tablespace_count; i++)
	{
		put_link(psprintf("%s/pg_tblspc/%u", backup, clone_request.tablespaces[i].oid), "/nonexistent");
		create_on_host(ctl_path(clone_request.tablespaces[i].target, "PG_18_2/50/16402"), "cloned");
	}
	return !world->fails_program;
}

/* ----------
 * Sessions
 * ----------
 */

static PGconn *
make_session(int server, const char *database)
{
	PGconn	   *session = pg_malloc(sizeof(*session));

	session->server = server;
	session->version = server == TEMPORARY ? 18 : world->servers[server].version;
	session->database = database;
	if (world->refused_database && strcmp(world->refused_database, psprintf("%d %s", server, database)) == 0)
		return NULL;
	return session->version != 0 ? session : NULL;
}

ConnStatusType
PQstatus(const PGconn *session)
{
	return session && (session->server == TEMPORARY || session->version == world->servers[session->server].version) ?
		CONNECTION_OK : CONNECTION_BAD;
}

/* Makes a result of the names of its columns and then its rows, with "|" between lines and blanks between words. */
static PGresult *
make_result(const char *rows)
{
	PGresult   *result = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
	PGresAttDesc columns[8] = {{0}};
	char	   *rest = pg_strdup(rows);
	char	   *line = strsep(&rest, "|");
	int			count = 0;

	while (line)
		columns[count++].name = strsep(&line, " ");
	PQsetResultAttrs(result, count, columns);
	for (int row = 0; (line = strsep(&rest, "|")) != NULL; row++)
	{
		for (int column = 0; line; column++)
		{
			char	   *word = strsep(&line, " ");

			PQsetvalue(result, row, column, word, (int) strlen(word));
		}
	}
	return result;
}

#define POSITION	"is_ahead is_unknown has_received has_replayed|"
#define SLOTS		"slot_name plugin database two_phase failover is_invalid"

/* Returns the result of a statement that depends on the state of the world, or else NULL. */
static const char *
answer_by_state(const PGconn *session, const char *statement, const char *parameter)
{
	const char *rows = "node_id name host port wanted_role reachable is_self";

	if (strstr(statement, "pg_leader_get_servers"))
	{
		for (int id = 0; id < lengthof(world->servers); id++)
			rows = psprintf("%s|%d  host %d %s %c %c", rows, id, FIRST_PORT + id,
							id == WITNESS && world->self == WITNESS ? "witness" : "voter",
							world->servers[id].version != 0 ? 't' : 'f', id == world->self ? 't' : 'f');
		return rows;
	}
	if (strstr(statement, "SELECT server_state"))
		return psprintf("server_state is_primary|%s %c", world->servers[session->server].state,
						strcmp(world->servers[session->server].state, "primary") == 0 ? 't' : 'f');
	if (strstr(statement, "paused => "))
	{
		world->is_paused = strstr(statement, "true") != NULL;
		observe_event(world->is_paused ? "pause" : "resume");
	}
	if (strstr(statement, "paused"))
		return world->is_paused ? "paused is_unpaused|t f" : "paused is_unpaused|f t";
	if (strstr(statement, "application_name = $1"))
		return world->self == PRIMARY ? "|" : "";
	if (strstr(statement, "pg_relation_filepath"))
	{
		rows = "path";
		for (size_t i = 0; i < lengthof(tables); i++)
		{
			if ((strstr(tables[i], "/50/") != NULL) == (strcmp(session->database, "shop") == 0))
				rows = psprintf("%s|%s", rows, tables[i]);
		}
		return rows;
	}
	if (strstr(statement, "two_phase"))
		return world->self == PRIMARY ? SLOTS "|copied p shop f false f|single p shop f false f" : SLOTS;
	if (strstr(statement, "pg_create_logical_replication_slot"))
		create_on_host(in_data(psprintf(UPGRADE_DIRECTORY "/" WORK_CONVERTED "/pg_replslot/%s/state", parameter)),
					   "18");
	return NULL;
}

static void
observe_failure(PGconn *session)
{
	if (world->loses_sessions)
		session->version = -1;
}

static PGresult *
answer(PGconn *session, const char *statement, const char *parameter)
{
	static const char *const usual[][2] = {
		{"min_copies", "min_copies|2"},
		{"AS is_so", "is_so|t"},
		{"AS is_fixed", "is_fixed voters|f 3"},
		{"AS subscriptions", "subscriptions slots|0 20"},
		{"AS owner", "owner encoding|postgres UTF8"},
		{"datallowconn", "datname|shop|postgres"},
		{"probin", "probin|library"},
		{"SHOW archive_mode", "archive_mode|on"},
		{"AS is_there", "is_there|f"},
		{"AS segment", "segment labelfile|" OLD_SEGMENT " label"},
		{"AS has_replayed", POSITION "f f t t"},
		{"pg_control_system", "id|1800"},
		{"AS may_stop", "may_stop|t"},
		{"pg_tablespace_location", "oid path|16390 /elsewhere"}
	};
	const char *rows;

	if (PQstatus(session) != CONNECTION_OK)
		return NULL;
	observe_request(statement);
	for (size_t i = 0; i < lengthof(world->answers) && world->answers[i].words; i++)
	{
		if (world->answers[i].server == session->server && strstr(statement, world->answers[i].words) &&
			(!world->answers_late || strstr(world->events, "rehearsal")))
		{
			if (world->answers[i].rows)
				return make_result(world->answers[i].rows);
			observe_failure(session);
			return NULL;
		}
	}
	rows = answer_by_state(session, statement, parameter);
	for (size_t i = 0; i < lengthof(usual) && !rows; i++)
	{
		if (strstr(statement, usual[i][0]))
			rows = usual[i][1];
	}
	return make_result(rows ? rows : "");
}

PGresult *
ctl_sql_try(PGconn *session, const char *statement,...)
{
	return answer(session, statement, NULL);
}

PGresult *
ctl_sql(PGconn *session, const char *statement,...)
{
	va_list		arguments;
	PGresult   *result;

	va_start(arguments, statement);
	result = answer(session, statement, va_arg(arguments, const char *));
	if (strstr(statement, "pg_create_logical_replication_slot"))
	{
		const char *plugin = va_arg(arguments, const char *);

		strlcat(world->commands, psprintf("%s: %s %s %s\n", session->database, plugin, va_arg(arguments, const char *),
										  strrchr(statement, '$')), sizeof(world->commands));
	}
	va_end(arguments);
	if (!result)
		pg_fatal("a statement has failed");
	return result;
}

PGconn *
ctl_superuser_connect(const CtlLocal *local)
{
	if (!ctl_postmaster_is_running(local) || world->is_starting)
		pg_fatal("the server is not running");
	return make_session(world->self, "postgres");
}

/* The only statement that is sent in this way reads a file of another node.  Only node 0 has any. */
static PGresult *sent_result;

int
PQsendQueryParams(PGconn *session, const char *statement, int count, const Oid *types, const char *const *values,
				  const int *lengths, const int *formats, int format)
{
	const char *text = session->server != PRIMARY ? "" :
	pg_str_endswith(values[0], WORK_KIT) ? world->kit : world->manifest;

	if (!text)
		return false;
	if (world->read_error && session->server == PRIMARY)
	{
		observe_failure(session);
		return (sent_result = PQmakeEmptyPGresult(NULL, PGRES_FATAL_ERROR)) != NULL;
	}
	text += strnlen(text, atoi(values[1]));
	sent_result = make_result("bytes");
	return PQsetvalue(sent_result, 0, 0, unconstify(char *, text), (int) strnlen(text, FETCH_BYTES));
}

PGresult *
ctl_answer_take(PGconn *session)
{
	return sent_result;
}

char *
PQresultErrorField(const PGresult *result, int code)
{
	return pg_strdup(world->read_error);
}

char *
ctl_answer_error(const PGconn *session)
{
	return "error";
}

const char *
ctl_sql_error_field(int code)
{
	return world->sqlstate ? world->sqlstate : "";
}

PGresult *
ctl_sql_command(PGconn *session, const char *command)
{
	PGresult   *rows = answer(session, command, NULL);

	if (session->server != TEMPORARY)
		violate("a command is sent to a real server", command);
	else if (PQntuples(rows) == 0)
		strlcat(world->commands, psprintf("%s: %s\n", temporary_name, command), sizeof(world->commands));
	return rows && PQntuples(rows) == 0 ? PQmakeEmptyPGresult(NULL, PGRES_COMMAND_OK) : rows;
}

PGconn *
ctl_sql_open(const char *conninfo)
{
	return make_session(atoi(strstr(conninfo, "port=") + strlen("port=")) - FIRST_PORT, "postgres");
}

const char *
ctl_primary_login(const CtlLocal *local)
{
	return "";
}

/* The nodes of the roster are indexed by their IDs.  Those that were not added have no query. */
Ctl *
ctl_roster_make(const char *login, int64 limit_us)
{
	Ctl		   *roster = pg_malloc0(sizeof(Ctl));

	roster->node_login = login;
	roster->count = lengthof(world->servers);
	roster->nodes = pg_malloc0(roster->count * sizeof(CtlNode));
	return roster;
}

CtlNode *
ctl_roster_node(Ctl *roster, const char *host, int port)
{
	roster->nodes[port - FIRST_PORT].query = "";
	return &roster->nodes[port - FIRST_PORT];
}

void
ctl_roster_end(Ctl *roster)
{
}

void
ctl_roster_ask(Ctl *roster, const char *query, const CtlWait *wait, CtlSettled settled)
{
	for (int id = 0; id < roster->count; id++)
	{
		CtlNode    *node = &roster->nodes[id];
		PGconn	   *session = node->query ? make_session(id, "postgres") : NULL;

		node->result = answer(session, query, NULL);
		node->state = node->result ? CTL_ANSWERED : CTL_UNREACHABLE;
		node->version = node->result ? PQserverVersion(session) : 0;
	}
}

PGconn *
ctl_sql_connect(const char *host, int port, const char *database, const char *user, const char *password,
				const char *tls, char **error)
{
	*error = NULL;
	return make_session(TEMPORARY, database);
}

PGconn *
ctl_superuser_try_connect(const CtlLocal *local, const char *database, char **error)
{
	*error = NULL;
	return make_session(world->self, database);
}

void
PQfinish(PGconn *session)
{
}

int
PQserverVersion(const PGconn *session)
{
	return session->version * 10000;
}

char *
PQescapeLiteral(PGconn *session, const char *text, size_t length)
{
	return pg_strdup(text);
}

PGPing
PQpingParams(const char *const *keywords, const char *const *values, int expands)
{
	return world->is_temporary_silent ? PQPING_REJECT : PQPING_OK;
}

/* ----------
 * For the tests
 * ----------
 */

/* What the last run has printed. */
static const char *said;

static void
set_answer(int server, const char *words, const char *rows)
{
	int			i = 0;

	while (world->answers[i].words)
		i++;
	world->answers[i].server = server;
	world->answers[i].words = words;
	world->answers[i].rows = rows;
}

/* The settings of each node.  The path in "other" only begins like that of the data directory. */
#define CONFIGURATION(root, separator) \
	"data_directory='" root "lib/15/main'" separator "shared_preload_libraries=pg_leader" separator \
	"pg_leader.node_id=0" separator "pg_leader.state_directory='" root "lib/15/main.pg_leader/state'" separator \
	"include_if_exists='" root DATA SHARED_CONFIG_FILE "'" separator "other='" root "lib/15/main2'"

static void
enter_new_host(void)
{
	static const char *const base[] = {"--timeout=40", NULL};

	host_begin(base);
	assert_int_equal(chdir(host), 0);
}

/* Makes the files of a node, and a cluster in which the old version runs.  Nothing is offered yet. */
static void
make_node(TestedNode self)
{
	static const char *const files[][2] = {
		{DATA "PG_VERSION", "15\n"}, {DATA "notes.txt", "foreign"}, {DATA "postgresql.auto.conf", "work_mem = 5\n"},
		{DATA "base/5/16400.1", "more"}, {DATA "base/5/16400.10", "still more"}, {DATA "base/5/16400_fsm", "map"},
		{DATA "base/5/16400_fsm.1", "more map"}, {DATA "base/5/16410_init", "15"}, {DATA "base/5/t3_16420", "15"},
		{DATA "base/pgsql_tmp/pgsql_tmp1.0", "15"}, {DATA PRIMARY_CHANGES_FILE, "history"},
		{DATA WRITE_PAUSES_FILE, "pauses"},
		{"wal/" OLD_SEGMENT, "15"}, {"wal/00000004.history", "history"}, {"wal/dump.sql", "foreign"},
		{"wal/archive_status/00000004.history.done", ""}, {"space/dump.sql", "foreign"},
		{"space/PG_14_0/5/16402", "foreign"}, {DATA "postmaster.opts", ""},
		{DATA "pg_multixact/members/0000", "15"}, {DATA "pg_twophase/000002F0", "15"},
		{"lib/15/main.pg_leader/state/" STATE_DATABASE_NAME, "15"}
	};

	host_end();
	enter_new_host();
	memset(world, 0, sizeof(*world));
	world->self = self;
	world->elects = true;
	world->room = INT64CONST(1) << 30;
	for (int id = 0; id < lengthof(world->servers); id++)
	{
		world->servers[id].version = 15;
		world->servers[id].state = id == PRIMARY ? "primary" : "streaming";
	}
	configure(CONFIGURATION("$HOST/", "\n"));
	configure(self == WITNESS ? "pg_leader.witness=on" : "pg_leader.failover=on");
	put_catalogs(DATA, 15);
	for (size_t i = 0; i < lengthof(files); i++)
		create_on_host(files[i][0], files[i][1]);
	put_link(DATA "pg_wal", on_host("wal"));
	put_link(DATA "pg_tblspc/16390", on_host("space"));
	for (size_t i = 0; i < lengthof(tables); i++)
		create_on_host(ctl_path(DATA, tables[i]), "rows");
	if (self != WITNESS)
		create_on_host(DATA "pg_replslot/copied/state", "15");
	if (self == PRIMARY)
		create_on_host(DATA "pg_replslot/single/state", "15");
	if (self == STANDBY)
		create_on_host(DATA "pg_replslot/copied/" SLOT_LABEL_FILE, SLOT_COPY_LABEL);
}

/* cmocka would cut so long a message short. */
static void
fail_run(const char *problem)
{
	fprintf(stderr, "The last run has had the events%s, and has said:\n%s\n", world->events, said);
	fail_msg("%s", problem);
}

static CtlExit
watch_upgrade(Ctl *ctl)
{
	watchers.at_sync = watch_sync;
	watchers.before_rename = watch_rename;
	watchers.before_removal = watch_removal;
	watchers.after_pause = watch_pause;
	return ctl_commands_upgrade(ctl);
}

/* Runs the command with the options that the text names, and returns its exit status, or KILLED. */
static int
run_command(const char *options)
{
	int			lasting_steps = step_count;
	int			status;

	for (char *rest = pg_strdup(options); rest && *rest != '\0';)
		take_step(strsep(&rest, " "));
	world->events[0] = world->commands[0] = '\0';
	world->waited_us = 0;
	memset(world->synced, 0, sizeof(world->synced));
	sync_tree(".");
	said = host_execute(watch_upgrade, &status);
	step_count = lasting_steps;
	if (!WIFEXITED(status) || world->violation[0] != '\0')
		fail_run(world->violation);
	world->fatal_name = world->fatal_event = NULL;
	world->renames_left = world->fatal_pause = 0;
	return WEXITSTATUS(status);
}

/* The list of all files when the primary has been upgraded. */
static const char *const upgraded =
CONF " " CONFIGURATION("", ";") ";pg_leader.failover=on;\n"
DATA "PG_VERSION 18;\n"
DATA "base/5/1259 18\n"
DATA "base/5/16400 rows\n"
DATA "base/5/16400.1 more\n"
DATA "base/5/16400.10 still more\n"
DATA "base/5/164000 rows\n"
DATA "base/5/16400_fsm map\n"
DATA "base/5/16400_fsm.1 more map\n"
DATA "base/5/16410 rows\n"
DATA "base/5/16410_init 18\n"
DATA "base/50/16401 rows\n"
DATA "global/1262 18\n"
DATA "global/pg_control 18\n"
DATA "notes.txt foreign\n"
DATA "pg_leader.timeline 5\n"
DATA "pg_logical/pg_leader_pauses pauses\n"
DATA "pg_logical/pg_leader_primaries history\n"
DATA "pg_replslot/copied/state 18\n"
DATA "pg_replslot/single/state 18\n"
DATA "pg_stat/pg_leader_unanalyzed.stat \n"
DATA "pg_tblspc/16390 -> space\n"
DATA "pg_wal -> wal\n"
DATA "pg_xact/0000 18\n"
DATA "postgresql.auto.conf work_mem = 5;\n"
"space/PG_14_0/5/16402 foreign\n"
"space/PG_18_2/50/16402 rows\n"
"space/dump.sql foreign\n"
"wal/00000004.history history\n"
"wal/" NEW_SEGMENT " 18\n"
"wal/dump.sql foreign\n";

/* What the primary offers. */
static const char *primarys_manifest;
static const char *primarys_kit;

static inline void
expect(const char *options, int status, const char *words)
{
	if (run_command(options) != status || !strstr(said, words))
		fail_run(psprintf("expected status %d and \"%s\"", status, words));
}

/* Makes a node whose turn it is. */
static inline void
begin(TestedNode self)
{
	if (self == STANDBY && !primarys_kit)
	{
		make_node(PRIMARY);
		world->elects = false;
		expect("", 1, "gave up waiting for the new version to elect");
		primarys_manifest = text_of(WORK WORK_MANIFEST);
		primarys_kit = text_of(WORK WORK_KIT);
	}
	make_node(self);
	if (self == STANDBY)
	{
		world->servers[PRIMARY].version = 18;
		world->servers[PRIMARY].state = "following";
		world->is_paused = true;
		world->manifest = primarys_manifest;
		world->kit = primarys_kit;
	}
	if (self == WITNESS)
		world->servers[PRIMARY].version = world->servers[STANDBY].version = 18;
}

/* Makes a node that has started the new version, and has waited in vain for the election. */
static inline char *
begin_switched(TestedNode self)
{
	char	   *before;

	begin(self);
	before = list_files();
	world->elects = false;
	expect("", 1, "gave up waiting for the new version to elect");
	assert_int_equal(world->phase, UPGRADE_SWITCHED);
	assert_int_equal(world->servers[self].version, 18);
	return before;
}

/* Makes a standby that is behind, in a cluster that has the new version. */
static inline void
begin_behind(void)
{
	begin(STANDBY);
	world->servers[PRIMARY].state = "primary";
	world->is_paused = false;
	set_answer(STANDBY, "AS has_replayed", POSITION "f f f f");
}

static inline const char *
upgraded_files(void)
{
	const char *list = upgraded;

	if (world->self == STANDBY)
		list = replaced(replaced(list, DATA "pg_replslot/single/state 18\n", ""), DATA "pg_replslot/copied/",
						DATA "pg_replslot/copied/pg_leader copy;\n" DATA "pg_replslot/copied/");
	if (world->self == WITNESS)
	{
		list = replaced(list, DATA "pg_replslot/copied/state 18\n" DATA "pg_replslot/single/state 18\n", "");
		list = replaced(replaced(list, "pg_leader_unanalyzed.stat ", ""), ".failover", ".witness");
	}
	if (world->self != PRIMARY)
		list = replaced(list, DATA "base/5/16410 rows\n", world->self == WITNESS ? DATA "base/5/16410 18\n" : "");
	return world->is_debian ? replaced(replaced(list, "/15/main", "/18/main"), "/18/main2", "/15/main2") : list;
}

static inline void
assert_files(const char *expected)
{
	const char *found = list_files();

	assert_string_equal(found, expected);
}

static inline void
assert_upgraded(void)
{
	assert_files(upgraded_files());
	assert_int_equal(world->servers[world->self].version, 18);
	assert_false(world->is_paused);
}

/* A standby leaves the pause to the primary. */
static inline void
assert_unchanged(const char *before)
{
	assert_files(before);
	assert_int_equal(world->servers[world->self].version, 15);
	assert_true(!world->is_paused || world->self == STANDBY);
}

static int
begin_tests(void **state)
{
	/*
	 * The tests create and remove many thousands of files, which is faster in
	 * memory.
	 */
	snprintf(host, sizeof(host), "%s/pg_leader_host_XXXXXX",
			 ctl_path_resolve(access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp"));
	pg_logging_init("pg_leaderctl");
	unsetenv("PGDATA");
	world = mmap(NULL, sizeof(*world), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	assert_true(world != MAP_FAILED);
	enter_new_host();
	return 0;
}

static int
end_tests(void **state)
{
	host_end();
	return 0;
}

#endif							/* UPGRADE_FIXTURE_H */
