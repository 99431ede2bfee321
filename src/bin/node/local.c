/*-------------------------------------------------------------------------
 *
 * local.c
 *		A server of this host: finds it, runs its programs, starts and stops it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/cluster/query.h"
#include "bin/node/files.h"
#include "bin/node/local.h"
#include "bin/node/steps.h"
#include "common/string.h"
#include "pqexpbuffer.h"
#include "utils/pidfile.h"

#define DEBIAN_CONFIG_ROOT	"/etc/postgresql"
#define DEBIAN_PROGRAMS		"/usr/lib/postgresql/%d/bin"

/* For recovery at a start, and for the checkpoint at a stop. */
#define PATIENCE_S		3600

#define LOG_TAIL_BYTES	1500

/* ----------
 * Running programs, without a shell
 * ----------
 */

static bool has_root = false;

/* If we are root, continue as that user.  Only PROGRAM_AS_ROOT goes back. */
static void
become_user(uid_t user)
{
	const struct passwd *entry;

	if (geteuid() != 0)
		return;
	entry = getpwuid(user);
	if (!entry)
		pg_fatal("there is no user with ID %ld", (long) user);
	setenv("HOME", entry->pw_dir, 1);
	setenv("USER", entry->pw_name, 1);
	setenv("LOGNAME", entry->pw_name, 1);

	/* exec() does not pass the saved user ID on. */
	if (initgroups(entry->pw_name, entry->pw_gid) != 0 || setgid(entry->pw_gid) != 0 ||
		setresuid(user, user, 0) != 0)
		pg_fatal("could not become user \"%s\": %m", getenv("USER"));
	has_root = true;
}

static void
execute(const char *const *arguments, int flags, const char *input, int output_fd)
{
	/*
	 * A server would inherit these, and use them for its replication
	 * connections.
	 */
	static const char *const unwanted[] = {"PGPASSWORD", "PGUSER", "PGDATABASE", "PGAPPNAME"};

	for (size_t i = 0; i < lengthof(unwanted); i++)
		unsetenv(unwanted[i]);
	if ((flags & PROGRAM_C_LOCALE) != 0)
		setenv("LC_ALL", "C", 1);
	if (!freopen(input, "r", stdin))
		_exit(127);
	if (output_fd >= 0)
	{
		dup2(output_fd, STDOUT_FILENO);
		dup2(output_fd, STDERR_FILENO);
	}
	if ((flags & PROGRAM_AS_ROOT) == 0 || !has_root || setresuid(0, 0, 0) == 0)
	{
		(void) prctl(PR_SET_PDEATHSIG, SIGKILL);
		execvp(arguments[0], (char *const *) arguments);
	}
	fprintf(stderr, "could not execute \"%s\": %m\n", arguments[0]);
	_exit(127);
}

static bool
run(const char *const *arguments, int flags, const char *input, char **output)
{
	int			ends[2] = {-1, -1};
	int			status;
	pid_t		child;

	fflush(NULL);
	if (output && pipe2(ends, O_CLOEXEC) != 0)
		pg_fatal("could not create pipe: %m");
	child = fork();
	if (child < 0)
		pg_fatal("could not fork: %m");
	if (child == 0)
		execute(arguments, flags, input, ends[1]);
	if (output)
	{
		PQExpBufferData text;
		char		block[1024];
		ssize_t		count;

		close(ends[1]);
		initPQExpBuffer(&text);
		while ((count = read(ends[0], block, sizeof(block))) > 0)
			appendBinaryPQExpBuffer(&text, block, count);
		close(ends[0]);
		pg_strip_crlf(text.data);
		*output = text.data;
	}
	return waitpid(child, &status, 0) == child && status == 0;
}

bool
ctl_program_run(const char *const *arguments, int flags, char **output)
{
	return run(arguments, flags, DEVNULL, output);
}

bool
ctl_program_feed(const char *const *arguments, const char *input, char **output)
{
	return run(arguments, 0, input, output);
}

/* ----------
 * Directories
 * ----------
 */

/* Also for a directory that does not exist yet, so that its name stays the same. */
static char *
resolve(const char *path)
{
	char	   *absolute = make_absolute_path(path);
	char	   *resolved = realpath(absolute, NULL);

	if (resolved)
		return resolved;
	resolved = resolve(ctl_path_parent(absolute));
	resolved = ctl_path(resolved, last_dir_separator(absolute) + 1);
	canonicalize_path(resolved);
	return resolved;
}

static const char *
debian_root(void)
{
	const char *root = getenv("PG_CLUSTER_CONF_ROOT");

	return root ? root : DEBIAN_CONFIG_ROOT;
}

static bool
is_debian_cluster(const char *name)
{
	return isdigit((unsigned char) name[0]) &&
		ctl_file_exists(psprintf("%s/%s/postgresql.conf", debian_root(), name));
}

/* As for the server, the directory may hold only the configuration. */
static char *
data_directory_of(const char *directory)
{
	const char *named = NULL;

	if (access(ctl_path(directory, "postgresql.conf"), R_OK) == 0)
		named = ctl_editor_get(ctl_editor_open(directory, directory), "data_directory", NULL);
	return resolve(named ? ctl_path(directory, named) : directory);
}

/* The Debian cluster with that directory, or with NULL the only one. */
static char *
find_debian_cluster(const char *directory)
{
	char	   *found = NULL;

	for (char **version = ctl_directory_list(debian_root()); *version; version++)
	{
		for (char **name = ctl_directory_list(ctl_path(debian_root(), *version)); *name; name++)
		{
			char	   *cluster = ctl_path(*version, *name);
			char	   *config = resolve(ctl_path(debian_root(), cluster));

			if (!is_debian_cluster(cluster) ||
				(directory && strcmp(directory, config) != 0 && strcmp(directory, data_directory_of(config)) != 0))
				continue;
			if (found)
				return NULL;
			found = cluster;
		}
	}
	return found;
}

static void
refuse_choice(const char *message)
{
	pg_log_error("%s", message);
	pg_log_error_hint("Name a data directory with -D, or a Debian cluster with --cluster, such as %s/main.",
					  PG_MAJORVERSION);
	exit(CTL_USAGE);
}

static void
find_directories(CtlLocal *local, const CtlLocalOptions *options)
{
	const char *directory = options->directory;
	const char *cluster = options->cluster;

	if (directory && cluster)
		refuse_choice("options -D and --cluster cannot be used together");
	if (!directory && !cluster && getenv("PGDATA") && getenv("PGDATA")[0] != '\0')
		directory = getenv("PGDATA");
	if (directory && !ctl_file_exists(directory) && is_debian_cluster(directory))
		cluster = directory;
	if (cluster)
	{
		size_t		digits = strspn(cluster, "0123456789");

		/* As in the name of its unit, too. */
		local->cluster = pg_strdup(cluster);
		if (cluster[digits] == '-')
			local->cluster[digits] = '/';
		if (!is_debian_cluster(local->cluster))
			refuse_choice(psprintf("there is no Debian cluster \"%s\"", cluster));
	}
	else
		local->cluster = find_debian_cluster(directory ? resolve(directory) : NULL);
	if (local->cluster)
		directory = ctl_path(debian_root(), local->cluster);
	if (!directory)
		refuse_choice("could not tell which server is meant");
	local->config_directory = resolve(directory);
	local->data_directory = data_directory_of(local->config_directory);
}

/* NULL if the configuration names none. */
static char *
configured_node_directory(CtlLocal *local)
{
	const char *secret_file = ctl_editor_get(ctl_local_editor(local), "pg_leader.secret_file", "");
	char	   *directory = ctl_path_parent(secret_file);
	const char *owner = is_absolute_path(secret_file) ? ctl_file_read(ctl_path(directory, NODE_OWNER_FILE), NULL) : NULL;

	/* The data directory may have been moved. */
	local->has_copied_configuration = owner && strcmp(owner, local->data_directory) != 0 && ctl_file_exists(owner);
	return owner && !local->has_copied_configuration ? directory : NULL;
}

/* What lies beside a mount point may not last, as in a container. */
static char *
choose_node_directory(const CtlLocal *local)
{
	char	   *outer = psprintf("%s.pg_leader", local->data_directory);
	char	   *inner = ctl_local_data_file(local, INNER_NODE_DIRECTORY);
	char	   *parent = ctl_path_parent(local->data_directory);
	struct stat of_data;
	struct stat of_parent;

	if (ctl_file_exists(outer) || stat(local->data_directory, &of_data) != 0 || stat(parent, &of_parent) != 0)
		return outer;
	return ctl_file_exists(inner) || of_data.st_dev != of_parent.st_dev || access(parent, W_OK) != 0 ? inner : outer;
}

/* ----------
 * The owner
 * ----------
 */

static void
become_owner(const CtlLocal *local)
{
	const char *directory = local->data_directory;
	const struct passwd *usual = getpwnam("postgres");
	struct stat found;

	if (!ctl_file_exists(directory))
		directory = local->config_directory;
	if (stat(directory, &found) != 0)
	{
		if (errno != ENOENT)
			pg_fatal("could not access directory \"%s\": %m", directory);
		found.st_uid = geteuid() == 0 && usual ? usual->pw_uid : geteuid();
	}
	if (found.st_uid == 0)
		ctl_fail(NULL, "Create the directory, and give it to the user that is to run the server.",
				 "a server cannot run as root in directory \"%s\"", directory);
	become_user(found.st_uid);
	if (geteuid() != found.st_uid)
		ctl_fail(NULL, "Run the command as that user, or as root.",
				 "directory \"%s\" belongs to another user", directory);
}

CtlLocal *
ctl_local_find(const CtlLocalOptions *options)
{
	/* They would send a connection elsewhere, also one of the server's. */
	static const char *const unwanted[] = {"PGHOSTADDR", "PGSERVICE", "PGTARGETSESSIONATTRS", "PGOPTIONS"};
	CtlLocal   *local = pg_malloc0(sizeof(CtlLocal));
	const char *version;

	for (size_t i = 0; i < lengthof(unwanted); i++)
		unsetenv(unwanted[i]);
	find_directories(local, options);
	become_owner(local);
	if (chdir("/") != 0)
		pg_fatal("could not change directory to \"/\": %m");
	local->superuser = options->superuser;
	local->node_directory = configured_node_directory(local);
	if (options->node_directory)
		local->node_directory = resolve(options->node_directory);
	if (!local->node_directory)
		local->node_directory = choose_node_directory(local);
	local->log_file = ctl_local_node_file(local, "server.log");
	if (options->unit)
		local->unit = pg_strdup(options->unit);
	if (local->cluster)
	{
		char	   *instance = pg_strdup(local->cluster);

		instance[strcspn(instance, "/")] = '-';
		local->log_file = ctl_path(local->config_directory, "log");
		if (!ctl_file_exists(local->log_file))
			local->log_file = psprintf("/var/log/postgresql/postgresql-%s.log", instance);
		if (!local->unit && !getenv("PG_CLUSTER_CONF_ROOT") && ctl_file_exists("/run/systemd/system"))
			local->unit = psprintf("postgresql@%s", instance);
	}
	version = local->cluster ? local->cluster : ctl_file_read(ctl_local_data_file(local, "PG_VERSION"), NULL);
	if (version)
		local->version = (int) strtol(version, NULL, 10);
	return local;
}

void
ctl_local_lock(const CtlLocal *local)
{
	const char *path = ctl_local_node_file(local, NODE_OWNER_FILE);
	const char *owner = ctl_file_read(path, NULL);
	int			fd;

	if (owner && strcmp(owner, local->data_directory) != 0 && ctl_file_exists(owner))
		pg_fatal("node directory \"%s\" belongs to the server in \"%s\"", local->node_directory, owner);
	ctl_directory_make(local->node_directory);
	fd = open(local->node_directory, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		pg_fatal("could not open directory \"%s\": %m", local->node_directory);
	if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		pg_fatal("another pg_leaderctl is working on \"%s\"", local->data_directory);
	ctl_file_write(path, local->data_directory);
}

/* ----------
 * Programs and files
 * ----------
 */

static bool
is_guard(const char *path)
{
	struct stat found;
	const char *text;

	if (lstat(path, &found) != 0)
		return false;
	return S_ISLNK(found.st_mode) ||
		((text = ctl_file_read(path, NULL)) != NULL && strncmp(text, GUARD_MARK, strlen(GUARD_MARK)) == 0);
}

bool
ctl_local_is_standby(const CtlLocal *local)
{
	const char *path = ctl_local_data_file(local, "standby.signal");

	return ctl_file_exists(path) && !is_guard(path);
}

void
ctl_local_remove_guard(const CtlLocal *local)
{
	static const char *const names[] = {"standby.signal", PROMOTION_FILE};

	for (size_t i = 0; i < lengthof(names); i++)
	{
		if (is_guard(ctl_local_data_file(local, names[i])))
			ctl_file_remove(ctl_local_data_file(local, names[i]));
	}
}

static bool
has_programs(const char *directory, int version)
{
	const char *const arguments[] = {ctl_path(directory, "postgres"), "-V", NULL};
	char	   *output;

	return is_absolute_path(directory) && access(arguments[0], X_OK) == 0 &&
		ctl_program_run(arguments, PROGRAM_C_LOCALE, &output) &&
		(version == 0 || strtol(output + strcspn(output, "0123456789"), NULL, 10) == version);
}

void
ctl_local_find_programs(CtlLocal *local, int version)
{
	const char *self = realpath("/proc/self/exe", NULL);
	char	   *places = psprintf(DEBIAN_PROGRAMS, version);

	if (!local->cluster)
		places = psprintf("%s:%s:%s", self ? ctl_path_parent(self) : "", getenv("PATH") ? getenv("PATH") : "", places);
	do
	{
		if (!places)
			ctl_fail(NULL, "Install them, or add their directory to PATH.",
					 "could not find the programs of PostgreSQL%s", version ? psprintf(" %d", version) : "");
		local->bin_directory = strsep(&places, ":");
	} while (!has_programs(local->bin_directory, version));

	/* It is installed with the library. */
	if (!ctl_file_exists(ctl_local_program(local, "pg_leaderctl")))
		pg_fatal("pg_leader is not installed for the PostgreSQL in \"%s\"", local->bin_directory);
}

char *
ctl_local_program(const CtlLocal *local, const char *name)
{
	return ctl_path(local->bin_directory, name);
}

char *
ctl_local_data_file(const CtlLocal *local, const char *name)
{
	return ctl_path(local->data_directory, name);
}

char *
ctl_local_node_file(const CtlLocal *local, const char *name)
{
	return ctl_path(local->node_directory, name);
}

CtlEditor *
ctl_local_editor(const CtlLocal *local)
{
	return ctl_editor_open(local->config_directory, local->data_directory);
}

char *
ctl_local_config_file(const CtlLocal *local, const char *setting, const char *name)
{
	return ctl_path(local->config_directory, ctl_editor_get(ctl_local_editor(local), setting, name));
}

char *
ctl_local_control(const CtlLocal *local, const char *label)
{
	const char *const arguments[] = {ctl_local_program(local, "pg_controldata"), "-D", local->data_directory, NULL};
	const char *wanted = psprintf("\n%s:", label);
	char	   *output;
	const char *value = ctl_program_run(arguments, PROGRAM_C_LOCALE, &output) ? strstr(output, wanted) : NULL;

	if (!value)
		ctl_fail(output, NULL, "could not read the control file in \"%s\"", local->data_directory);
	value += strlen(wanted);
	value += strspn(value, " ");
	return pnstrdup(value, strcspn(value, "\n"));
}

/* ----------
 * Starting and stopping, by the means that usually run the server
 * ----------
 */

/* A line of postmaster.pid; empty if it is missing. */
static char *
read_lock_line(const CtlLocal *local, int number)
{
	char	   *rest = ctl_file_read(ctl_local_data_file(local, "postmaster.pid"), NULL);
	char	   *line = NULL;

	while (number-- > 0)
		line = strsep(&rest, "\n");
	return line ? line : "";
}

/* 0 if there is none.  After a crash, another process may have the ID, or a zombie. */
static pid_t
find_postmaster(const CtlLocal *local)
{
	pid_t		pid = (pid_t) labs(strtol(read_lock_line(local, LOCK_FILE_LINE_PID), NULL, 10));
	struct stat of_process;
	struct stat of_data;

	if (pid == 0 || kill(pid, 0) != 0)
		return 0;
	if (stat(psprintf("/proc/%d/cwd", (int) pid), &of_process) != 0)
		return errno == ENOENT && ctl_file_exists("/proc/self") ? 0 : pid;
	return stat(local->data_directory, &of_data) == 0 && of_data.st_ino == of_process.st_ino ? pid : 0;
}

bool
ctl_local_is_running(const CtlLocal *local)
{
	return find_postmaster(local) != 0;
}

bool
ctl_local_is_starting(const CtlLocal *local)
{
	const char *status = read_lock_line(local, LOCK_FILE_LINE_PM_STATUS);

	return ctl_local_is_running(local) && strcmp(status, PM_STATUS_READY) != 0;
}

int
ctl_local_port(const CtlLocal *local)
{
	const char *port = ctl_local_is_running(local) ? read_lock_line(local, LOCK_FILE_LINE_PORT) : "";

	if (port[0] == '\0')
		port = ctl_editor_get(ctl_local_editor(local), "port", local->cluster ? NULL : getenv("PGPORT"));
	return port && port[0] != '\0' ? (int) strtol(port, NULL, 10) : DEF_PGPORT;
}

void
ctl_local_check_rights(const CtlLocal *local)
{
	if (local->unit && !has_root)
		ctl_fail(NULL, "Run the command as root.  It changes files as the server's user.",
				 "only root can start and stop systemd unit \"%s\"", local->unit);
}

void
ctl_local_check_files(const CtlLocal *local)
{
	const char *const arguments[] = {
		ctl_local_program(local, "postgres"), "-D", local->config_directory, "-C", "port", NULL
	};
	char	   *output;

	if (!ctl_program_run(arguments, 0, &output))
		ctl_fail(output, "Correct that, and run the command again.", "the server's configuration contains errors");
}

static char *
read_log_tail(const CtlLocal *local)
{
	char	   *tail = pg_malloc0(LOG_TAIL_BYTES + 1);
	int			fd = open(local->log_file, O_RDONLY | O_CLOEXEC);
	bool		is_cut;

	if (fd < 0)
		return tail;
	is_cut = lseek(fd, -LOG_TAIL_BYTES, SEEK_END) > 0;
	if (read(fd, tail, LOG_TAIL_BYTES) > 0 && is_cut)
		tail += strcspn(tail, "\n");
	close(fd);
	return psprintf("Its log \"%s\" ends with:%s%s", local->log_file, is_cut ? "" : "\n", tail);
}

void
ctl_local_check_running(const CtlLocal *local)
{
	if (!ctl_local_is_running(local))
		ctl_fail(read_log_tail(local), "Correct the cause, and run the command again.", "the server has ended");
}

static bool
run_systemctl(const CtlLocal *local, const char *action, char **output)
{
	const char *const arguments[] = {"systemctl", action, "--", local->unit, NULL};

	return ctl_program_run(arguments, PROGRAM_AS_ROOT, output);
}

/* The tools also report a failure if recovery takes long, so only the process counts. */
void
ctl_local_start(const CtlLocal *local)
{
	const char *const debian[] = {"pg_ctlcluster", local->cluster, "start", NULL};
	const char *const plain[] = {
		ctl_local_program(local, "pg_ctl"), "start", "-s", "-w", "-t", "10", "-D", local->config_directory,
		"-l", local->log_file, local->start_options ? "-o" : NULL, local->start_options, NULL
	};
	char	   *output;

	if (ctl_local_is_running(local))
		return;
	ctl_say("starting the server, with log \"%s\"", local->log_file);
	if (local->unit)
		(void) run_systemctl(local, "restart", &output);
	else
		(void) ctl_program_run(local->cluster ? debian : plain, 0, &output);
	if (!ctl_local_is_running(local))
		ctl_fail(local->cluster && !local->unit ? output : psprintf("%s\n%s", output, read_log_tail(local)),
				 "Correct the cause, and run the command again.", "could not start the server");
}

static void
remember_log_file(CtlLocal *local, pid_t postmaster)
{
	char	   *path = realpath(psprintf("/proc/%d/fd/2", (int) postmaster), NULL);
	struct stat found;

	if (path && stat(path, &found) == 0 && S_ISREG(found.st_mode) && access(path, W_OK) == 0)
		local->log_file = path;
	else
		free(path);
}

void
ctl_local_stop(CtlLocal *local)
{
	const char *const arguments[] = {
		ctl_local_program(local, "pg_ctl"), "stop", "-s", "-w", "-t", CppAsString2(PATIENCE_S), "-m", "fast",
		"-D", local->data_directory, NULL
	};
	pid_t		postmaster = find_postmaster(local);
	char	   *output;

	if (postmaster == 0)
		return;
	ctl_say("stopping the server");
	if (!local->cluster)
		remember_log_file(local, postmaster);

	/* Something else than the unit may have started it. */
	if (local->unit)
		(void) run_systemctl(local, "stop", &output);
	if (ctl_local_is_running(local) && !ctl_program_run(arguments, 0, &output) && ctl_local_is_running(local))
		ctl_fail(output, NULL, "could not stop the server");
}

void
ctl_local_reload(const CtlLocal *local)
{
	pid_t		postmaster = find_postmaster(local);

	if (postmaster != 0)
		(void) kill(postmaster, SIGHUP);
}

static const char *
find_host(const CtlLocal *local)
{
	const char *directory = read_lock_line(local, LOCK_FILE_LINE_SOCKET_DIR);
	const char *address = read_lock_line(local, LOCK_FILE_LINE_LISTEN_ADDR);

	if (directory[0] != '\0')
		return directory[0] == '@' ? directory : ctl_local_data_file(local, directory);
	return address[0] == '\0' || strcmp(address, "*") == 0 ? "localhost" : address;
}

PGconn *
ctl_local_try_connect(const CtlLocal *local, const char *database, char **error)
{
	return ctl_sql_connect(find_host(local), ctl_local_port(local), database, local->superuser, NULL, error);
}

PGconn *
ctl_local_connect(const CtlLocal *local)
{
	const char *const keywords[] = {"host", "port", "dbname", "user", "connect_timeout", NULL};
	int64		end_us = ctl_query_now_us() + PATIENCE_S * INT64CONST(1000000);
	int			refusals = 0;
	PGconn	   *connection;
	char	   *error;

	while (!(connection = ctl_local_try_connect(local, "postgres", &error)))
	{
		const char *const values[] = {
			find_host(local), psprintf("%d", ctl_local_port(local)), "postgres", local->superuser, "10", NULL
		};

		/* It may have become ready just now. */
		ctl_local_check_running(local);
		refusals = PQpingParams(keywords, values, false) == PQPING_OK ? refusals + 1 : 0;
		if (refusals == 2 || ctl_query_now_us() >= end_us)
			ctl_fail(error, "The command needs a superuser in the database \"postgres\".  Name one with -U, and put any password in a password file.",
					 "could not connect to the local server");
		ctl_steps_pause();
	}
	if (!PQparameterStatus(connection, "is_superuser") || strcmp(PQparameterStatus(connection, "is_superuser"), "on") != 0)
		ctl_fail(NULL, "Name one with -U.", "role \"%s\" is not a superuser", PQuser(connection));
	return connection;
}
