/*-------------------------------------------------------------------------
 *
 * local.c
 *		Finds a server of this host: its directories, its owner and its programs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/cluster/commands.h"
#include "bin/node/files.h"
#include "bin/node/local.h"
#include "bin/node/program.h"
#include "bin/output/steps.h"

#define DEBIAN_CONFIG_ROOT	"/etc/postgresql"
#define DEBIAN_PROGRAMS		"/usr/lib/postgresql/%d/bin"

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
	ctl_program_become(found.st_uid);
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
