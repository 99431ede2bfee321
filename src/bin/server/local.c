/*-------------------------------------------------------------------------
 *
 * local.c
 *		A server of this host: finds it and its programs, and starts and stops it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <pwd.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/client/query.h"
#include "bin/lib/clock.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/output/say.h"
#include "bin/server/container.h"
#include "bin/server/local.h"
#include "bin/server/unit.h"
#include "common/file_perm.h"
#include "fe_utils/string_utils.h"
#include "pqexpbuffer.h"
#include "utils/pidfile.h"

#define DEBIAN_CONFIG_ROOT	"/etc/postgresql"
#define DEBIAN_PROGRAMS		"/usr/lib/postgresql/%d/bin"

/* For recovery at a start, and for the checkpoint at a stop. */
#define PATIENCE_S		3600

/* The processes of a server that was killed just now need a moment to end. */
#define HIDDEN_SERVER_PAUSES	60

#define LOG_TAIL_BYTES	1500

/* pg_ctl gives paths to a shell, in double quotes. */
#define SHELL_CHARACTERS	"$\"`\n"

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
	return ctl_path(resolved, last_dir_separator(absolute) + 1);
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

SimpleStringList
ctl_local_list_debian(void)
{
	SimpleStringList directories = {0};

	for (char **version = ctl_directory_list(debian_root()); *version; version++)
	{
		for (char **name = ctl_directory_list(ctl_path(debian_root(), *version)); *name; name++)
		{
			if (is_debian_cluster(ctl_path(*version, *name)))
				simple_string_list_append(&directories, psprintf("%s/%s/%s", debian_root(), *version, *name));
		}
	}
	return directories;
}

/* The Debian cluster with that directory, or with NULL the only one. */
static char *
find_debian_cluster(const char *directory)
{
	char	   *found = NULL;

	for (SimpleStringListCell *cell = ctl_local_list_debian().head; cell; cell = cell->next)
	{
		char	   *config = resolve(cell->val);

		if (directory && strcmp(directory, config) != 0 && strcmp(directory, data_directory_of(config)) != 0)
			continue;
		if (found)
			return NULL;
		found = cell->val + strlen(debian_root()) + strlen("/");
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

	if (ctl_file_exists(outer) || !ctl_file_exists(local->data_directory))
		return outer;
	return ctl_file_exists(inner) || ctl_directory_is_mount_point(local->data_directory) || access(parent, W_OK) != 0 ? inner : outer;
}

/* ----------
 * The owner
 * ----------
 */

/* Whoever can write the configuration can run any command as the server's user. */
static void
check_same_owner(const char *path, uid_t owner)
{
	struct stat found;

	if (stat(path, &found) == 0 && found.st_uid != 0 && found.st_uid != owner)
		ctl_fail("The configuration must belong to the owner of the data directory, or to root.", NULL,
				 "the owners of \"%s\" and of the data directory do not match", path);
}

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
	if (geteuid() == 0)
	{
		SimpleStringList paths = ctl_editor_paths(ctl_editor_open(local->config_directory, local->config_directory));

		check_same_owner(local->config_directory, found.st_uid);
		for (const SimpleStringListCell *cell = paths.head; cell; cell = cell->next)
			check_same_owner(cell->val, found.st_uid);
		if (local->unit)
			ctl_unit_begin(local->unit);
	}
	ctl_program_become_user(found.st_uid);
	if (geteuid() != found.st_uid)
		ctl_fail(NULL, "Run the command as that user, or as root.",
				 "directory \"%s\" belongs to another user", directory);
}

/* As in the names of its unit and its log. */
static char *
debian_instance(const CtlLocal *local)
{
	char	   *instance = pg_strdup(local->cluster);

	instance[strcspn(instance, "/")] = '-';
	return instance;
}

CtlLocal *
ctl_local_find(const CtlLocalOptions *options)
{
	/* They would send a connection elsewhere, also one of the server's. */
	static const char *const unwanted[] = {"PGHOSTADDR", "PGSERVICE", "PGTARGETSESSIONATTRS", "PGOPTIONS"};
	CtlLocal   *local = pg_malloc0(sizeof(CtlLocal));

	for (size_t i = 0; i < lengthof(unwanted); i++)
		unsetenv(unwanted[i]);
	find_directories(local, options);
	if (options->unit)
		local->unit = pg_strdup(options->unit);
	else if (local->cluster && !getenv("PG_CLUSTER_CONF_ROOT") && ctl_file_exists("/run/systemd/system"))
		local->unit = psprintf("postgresql@%s", debian_instance(local));
	become_owner(local);
	if (chdir("/") != 0)
		pg_fatal("could not change directory to \"/\": %m");
	umask(PG_MODE_MASK_GROUP);
	local->superuser = options->superuser;
	ctl_local_examine(local, options);
	return local;
}

CtlLocal *
ctl_local_find_to_read(const CtlLocalOptions *options)
{
	CtlLocal   *local = pg_malloc0(sizeof(CtlLocal));

	find_directories(local, options);
	become_owner(local);
	ctl_local_examine(local, options);
	return local;
}

void
ctl_local_examine(CtlLocal *local, const CtlLocalOptions *options)
{
	const char *version = local->cluster ? local->cluster : ctl_file_read(ctl_local_data_file(local, "PG_VERSION"), NULL);
	struct stat found;

	local->version = version ? (int) strtol(version, NULL, 10) : 0;
	if (stat(local->data_directory, &found) == 0 && (found.st_mode & PG_MODE_MASK_GROUP) == 0)
		SetDataDirectoryCreatePerm(found.st_mode);
	local->node_directory = local->configured_node_directory = configured_node_directory(local);
	if (options->node_directory)
		local->node_directory = resolve(options->node_directory);
	if (!local->node_directory)
		local->node_directory = choose_node_directory(local);
	local->log_file = local->cluster ? ctl_path(local->config_directory, "log") : ctl_local_node_file(local, "server.log");
	if (local->cluster && !ctl_file_exists(local->log_file))
		local->log_file = psprintf("/var/log/postgresql/postgresql-%s.log", debian_instance(local));
}

void
ctl_local_lock(CtlLocal *local)
{
	if (local->is_locked || !ctl_file_exists(local->node_directory))
		return;
	ctl_file_lock(local->node_directory);
	local->is_locked = true;
}

/* It stays if it has the server's log. */
static void
remove_node_directory(void *argument)
{
	const CtlLocal *local = argument;

	ctl_file_remove(ctl_local_node_file(local, NODE_OWNER_FILE));
	(void) rmdir(local->node_directory);
}

void
ctl_local_begin_changes(CtlLocal *local, const char *command)
{
	bool		is_new = !ctl_file_exists(local->node_directory);

	ctl_steps_set_unfinished(psprintf("Run \"pg_leaderctl %s\" again to finish.\n", command));
	ctl_directory_make(local->node_directory);
	ctl_local_lock(local);
	if (is_new)
	{
		ctl_steps_on_failure(remove_node_directory, local);
		(void) chmod(local->node_directory, S_IRWXU);
	}
	ctl_file_write(ctl_local_node_file(local, NODE_OWNER_FILE), local->data_directory);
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

/* 0 if it has none. */
static int
version_of_programs(const char *directory)
{
	const char *const arguments[] = {ctl_path(directory, "postgres"), "-V", NULL};
	char	   *output;

	if (!is_absolute_path(directory) || access(arguments[0], X_OK) != 0 || !ctl_program_run(arguments, PROGRAM_C_LOCALE, &output))
		return 0;
	return (int) strtol(output + strcspn(output, "0123456789"), NULL, 10);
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
		local->version = version_of_programs(local->bin_directory);
	} while (local->version == 0 || (version != 0 && local->version != version));

	/* It is installed with the library. */
	if (!ctl_file_exists(ctl_local_program(local, "pg_leaderctl")))
		pg_fatal("pg_leader is not installed for the PostgreSQL in \"%s\"", local->bin_directory);
	ctl_user_lend_name(ctl_local_program(local, "postgres"));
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
		return ctl_container_may_be_server(pid) ? pid : 0;
	if (stat(local->data_directory, &of_data) != 0)
		return 0;
	return of_data.st_dev == of_process.st_dev && of_data.st_ino == of_process.st_ino ? pid : 0;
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

static void
refuse_other_file(const char *setting, const char *used, const char *expected)
{
	if (strcmp(resolve(used), resolve(expected)) != 0)
		ctl_fail(psprintf("The command would edit \"%s\", and start the server with that.", expected),
				 strcmp(setting, "config_file") == 0 ?
				 "Name the directory of that file with -D, if it is a postgresql.conf that sets data_directory.  Otherwise make it the only content of postgresql.conf, by \"include\", and start the server once without the option." :
				 "Put that setting into postgresql.conf.",
				 "the server was started with %s \"%s\"", setting, used);
}

/* Returns whether the setting names one of the files that these commands edit. */
static bool
check_file_setting(const CtlLocal *local, const char *name, const char *value)
{
	const char *expected = strcmp(name, "config_file") == 0 ? ctl_path(local->config_directory, "postgresql.conf") :
	strcmp(name, "hba_file") == 0 ? ctl_local_config_file(local, name, "pg_hba.conf") :
	strcmp(name, "ident_file") == 0 ? ctl_local_config_file(local, name, "pg_ident.conf") : NULL;

	/* Nobody knows any more what a relative path was relative to. */
	if (expected && (is_absolute_path(value) || !strstr(expected, ctl_path("", value))))
		refuse_other_file(name, value, expected);
	return expected != NULL;
}

void
ctl_local_check_config_file(const CtlLocal *local, const char *used)
{
	(void) check_file_setting(local, "config_file", used);
}

/* The words of postmaster.opts are in double quotes, with no escapes. */
static char *
next_option(char **rest)
{
	char	   *word = *rest;
	char	   *end;

	if (!word)
		return NULL;
	end = strstr(word, "\" \"");
	*rest = end ? end + strlen("\" \"") : NULL;
	if (end || (end = strrchr(word, '"')) != NULL)
		*end = '\0';
	return word;
}

/* Fails if the last start has named other configuration files, and collects its other options. */
static void
check_command_line(CtlLocal *local)
{
	char	   *text = ctl_file_read(ctl_local_data_file(local, "postmaster.opts"), NULL);
	char	   *rest = text && strchr(text, '"') ? strchr(text, '"') + 1 : NULL;
	bool		is_running = ctl_local_is_running(local);
	char	   *word;

	while ((word = next_option(&rest)) != NULL)
	{
		bool		has_value = word[0] == '-' && word[1] != '\0' && strchr("-cD", word[1]);
		char	   *value = !has_value ? NULL : word[2] != '\0' ? word + 2 : next_option(&rest);

		if (value && word[1] == 'D')
		{
			if (!is_absolute_path(value) || strcmp(resolve(value), local->data_directory) == 0)
				continue;

			/* A copy of the data has the file of its source. */
			if (strcmp(data_directory_of(value), local->data_directory) != 0)
				return;
			ctl_local_check_config_file(local, ctl_path(value, "postgresql.conf"));
			continue;
		}
		if (value && strchr(value, '='))
		{
			char	   *name = strsep(&value, "=");

			for (char *place = name; *place != '\0'; place++)
				*place = *place == '-' ? '_' : (char) pg_tolower(*place);
			if (check_file_setting(local, name, value))
				continue;
			word = psprintf("--%s=%s", name, value);
		}
		if (is_running)
			simple_string_list_append(&local->former_options, word);
	}
}

static void
check_path(const CtlLocal *local, const char *path)
{
	if (!local->unit && (strpbrk(path, SHELL_CHARACTERS) || strstr(path, "\\\\")))
		ctl_fail("It passes the path to a shell.", "Use a path without dollar signs, double quotes, backquotes and double backslashes.",
				 "pg_ctl cannot start a server with \"%s\"", path);
}

/* The next start continues the log of a server that runs. */
static void
find_log_file(CtlLocal *local)
{
	char	   *path = realpath(psprintf("/proc/%d/fd/2", (int) find_postmaster(local)), NULL);
	struct stat found;

	if (path && stat(path, &found) == 0 && S_ISREG(found.st_mode) && access(path, W_OK) == 0 && !strpbrk(path, SHELL_CHARACTERS))
		local->log_file = path;
	else
		free(path);
}

/* A copy of a node may name the state directory of its source, so only one within its own directories counts. */
void
ctl_local_refuse_hidden_server(const CtlLocal *local)
{
	const char *configured = ctl_editor_get(ctl_local_editor(local), "pg_leader.state_directory", "pg_leader");
	const char *state = ctl_local_data_file(local, configured);

	if (!ctl_path_below(local->node_directory, state) && !ctl_path_below(local->data_directory, state))
		state = NULL;
	for (int pauses = 0; ctl_container_has_server(local->node_directory, state); pauses++)
	{
		if (pauses == HIDDEN_SERVER_PAUSES)
			ctl_fail("Its processes hold a lock, but its postmaster has ended or is in another container.",
					 "Run the command in the server's container, or stop that server.",
					 "data directory \"%s\" is in use by a server", local->data_directory);
		ctl_steps_pause();
	}
}

void
ctl_local_check(CtlLocal *local, bool dry_run)
{
	const char *owner = ctl_file_read(ctl_local_node_file(local, NODE_OWNER_FILE), NULL);

	if (ctl_unit_is_controlled())
		ctl_unit_check();
	else if (local->unit && dry_run)
		pg_log_warning("without --dry-run, the command needs root, for systemd unit \"%s\"", local->unit);
	else if (local->unit)
		ctl_fail(NULL, "Run the command as root.  It changes files as the server's user.",
				 "only root can start and stop systemd unit \"%s\"", local->unit);
	if (owner && strcmp(owner, local->data_directory) != 0 && ctl_file_exists(owner))
		pg_fatal("node directory \"%s\" belongs to the server in \"%s\"", local->node_directory, owner);
	if (!ctl_directory_is_writable(local->node_directory))
		pg_fatal("cannot use node directory \"%s\": %m", local->node_directory);
	if (!ctl_directory_is_writable(local->data_directory))
		pg_fatal("cannot use data directory \"%s\": %m", local->data_directory);
	if (!local->cluster)
		find_log_file(local);
	if (!local->unit && access(local->log_file, W_OK) != 0 && errno != ENOENT)
		pg_fatal("cannot write log file \"%s\": %m", local->log_file);
	check_path(local, local->data_directory);
	check_path(local, local->config_directory);
	check_path(local, local->log_file);
	check_command_line(local);
	if (!ctl_local_is_running(local))
		ctl_local_refuse_hidden_server(local);
	ctl_local_lock(local);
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

/* For the option -o of pg_ctl; NULL if there are none. */
static char *
quote_options(const CtlLocal *local)
{
	PQExpBuffer text = createPQExpBuffer();

	for (const SimpleStringListCell *cell = local->start_options.head; cell; cell = cell->next)
	{
		appendPQExpBufferChar(text, ' ');
		(void) appendShellStringNoError(text, cell->val);
	}
	if (local->is_private)
		appendPQExpBufferStr(text, " " CTL_PRIVATE_OPTIONS);
	return text->len > 0 ? text->data : NULL;
}

/* The tools also report a failure if recovery takes long, so only the process counts. */
void
ctl_local_start(const CtlLocal *local)
{
	const char *options = quote_options(local);
	const char *const debian[] = {"pg_ctlcluster", local->cluster, "start", options ? "-o" : NULL, options, NULL};
	const char *const plain[] = {
		ctl_local_program(local, "pg_ctl"), "start", "-s", "-w", "-t", "10", "-D", local->config_directory,
		"-l", local->log_file, options ? "-o" : NULL, options, NULL
	};
	char	   *output;

	/* An interrupted run may have asked it to stop. */
	if (ctl_local_is_running(local) && strcmp(read_lock_line(local, LOCK_FILE_LINE_PM_STATUS), PM_STATUS_STOPPING) == 0)
		ctl_local_stop(local);
	if (ctl_local_is_running(local))
		return;
	ctl_say("starting the server, with log \"%s\"", local->log_file);
	if (local->unit)
		output = ctl_unit_start();
	else
		(void) ctl_program_run(local->cluster ? debian : plain, 0, &output);
	if (!ctl_local_is_running(local))
		ctl_fail(local->cluster && !local->unit ? output : psprintf("%s\n%s", output, read_log_tail(local)),
				 "Correct the cause, and run the command again.", "could not start the server");
}

void
ctl_local_start_member(const CtlLocal *local, bool dry_run)
{
	if (dry_run && !ctl_local_is_running(local))
		ctl_fail(NULL, "Start it, or leave out --dry-run.", "the server does not run, so its cluster cannot be checked");
	if (dry_run)
		return;
	if (!ctl_local_is_running(local))
		ctl_directory_make(local->node_directory);
	ctl_local_start(local);
}

void
ctl_local_check_stop(const CtlLocal *local)
{
	if (ctl_container_ends_with_server(local->node_directory, find_postmaster(local)))
		ctl_fail("The container would end, and this command with it.",
				 "To clone a node of \"pg_leaderctl run\" again, start it with an empty volume.",
				 "cannot stop the server of a container");
}

void
ctl_local_stop(const CtlLocal *local)
{
	const char *const arguments[] = {
		ctl_local_program(local, "pg_ctl"), "stop", "-s", "-w", "-t", CppAsString2(PATIENCE_S), "-m", "fast",
		"-D", local->data_directory, NULL
	};
	char	   *output;

	ctl_local_check_stop(local);
	if (ctl_local_is_running(local))
		ctl_say("stopping the server");

	/*
	 * The unit may be about to restart it, or something else may have started
	 * it.
	 */
	if (local->unit)
		(void) ctl_unit_stop();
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

static void
run_as_before(void *argument)
{
	CtlLocal   *local = argument;

	local->start_options = local->former_options;
	ctl_local_reload(local);
	ctl_local_start(local);
}

static void
stop_again(void *argument)
{
	ctl_local_stop(argument);
}

void
ctl_local_restore_on_failure(CtlLocal *local)
{
	ctl_steps_on_failure(ctl_local_is_running(local) ? run_as_before : stop_again, local);
}

const char *
ctl_local_host(const CtlLocal *local)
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
	return ctl_sql_connect(ctl_local_host(local), ctl_local_port(local), database, local->superuser, NULL, "", error);
}

PGconn *
ctl_local_connect(const CtlLocal *local)
{
	const char *const keywords[] = {"host", "port", "dbname", "user", "connect_timeout", NULL};
	int64		end_us = ctl_clock_now_us() + PATIENCE_S * INT64CONST(1000000);
	int			refusals = 0;
	PGconn	   *connection;
	char	   *error;

	while (!(connection = ctl_local_try_connect(local, "postgres", &error)))
	{
		const char *const values[] = {
			ctl_local_host(local), psprintf("%d", ctl_local_port(local)), "postgres", local->superuser, "10", NULL
		};

		/* It may have become ready just now. */
		ctl_local_check_running(local);
		refusals = PQpingParams(keywords, values, false) == PQPING_OK ? refusals + 1 : 0;
		if (refusals == 2 || ctl_clock_now_us() >= end_us)
			ctl_fail(error, "The command needs a superuser in the database \"postgres\".  Name one with -U, and put any password in a password file.",
					 "could not connect to the local server");
		ctl_steps_pause();
	}
	if (!PQparameterStatus(connection, "is_superuser") || strcmp(PQparameterStatus(connection, "is_superuser"), "on") != 0)
		ctl_fail(NULL, "Name one with -U.", "role \"%s\" is not a superuser", PQuser(connection));
	return connection;
}
