/*-------------------------------------------------------------------------
 *
 * local.c
 *		Finds a server of this host: its directories and its files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/output/hint.h"
#include "bin/server/local.h"
#include "bin/server/node_directory.h"
#include "bin/server/owner.h"
#include "common/file_perm.h"
#include "common/logging.h"

#define DEBIAN_CONFIG_ROOT	"/etc/postgresql"

/* ----------
 * Directories
 * ----------
 */

static const char *
debian_root(void)
{
	const char *root = getenv("PG_CLUSTER_CONF_ROOT");

	return root ? root : DEBIAN_CONFIG_ROOT;
}

/* Returns whether a Debian cluster of that name, such as "15/main", exists. */
static bool
is_debian_cluster(const char *name)
{
	return isdigit((unsigned char) name[0]) &&
		ctl_file_is_in_reach(psprintf("%s/%s/postgresql.conf", debian_root(), name));
}

char *
ctl_local_data_directory_of(const char *directory)
{
	const char *path = ctl_path(directory, "postgresql.conf");
	const char *named = NULL;

	if (access(path, R_OK) == 0 || !(ctl_file_error_is_absence() || ctl_file_error_is_privacy(path)))
		named = ctl_editor_get(ctl_editor_open(directory, directory), "data_directory", NULL);
	return ctl_path_resolve(named ? ctl_path(directory, named) : directory);
}

SimpleStringList
ctl_local_list_debian(void)
{
	SimpleStringList directories = {0};

	for (char **version = ctl_directory_list_in_reach(debian_root()); *version; version++)
	{
		for (char **name = ctl_directory_list_in_reach(ctl_path(debian_root(), *version)); *name; name++)
		{
			if (is_debian_cluster(ctl_path(*version, *name)))
				simple_string_list_append(&directories, psprintf("%s/%s/%s", debian_root(), *version, *name));
		}
	}
	return directories;
}

/*
 * Returns the name of the Debian cluster that has "directory" as its configuration or data directory, or with
 * NULL, of the only Debian cluster.  Returns NULL unless exactly one cluster matches.
 */
static char *
find_debian_cluster(const char *directory)
{
	char	   *found = NULL;

	for (SimpleStringListCell *cell = ctl_local_list_debian().head; cell; cell = cell->next)
	{
		char	   *config = ctl_path_resolve(cell->val);

		if (directory && !ctl_path_leads_to(config, directory) &&
			!ctl_path_leads_to(ctl_local_data_directory_of(config), directory))
			continue;
		if (found)
			return NULL;
		found = cell->val + strlen(debian_root()) + strlen("/");
	}
	return found;
}

/* Reports that the options do not identify a server, and exits with CTL_USAGE. */
static void
refuse_choice(const char *message)
{
	pg_log_error("%s", message);
	pg_log_error_hint("%s", ctl_hint(HINT_NAME_LOCAL_SERVER));
	exit(CTL_USAGE);
}

/*
 * Sets the server's configuration directory, data directory and Debian cluster, from -D, --cluster or PGDATA.
 * Without any of these, the host's only Debian cluster is meant.
 */
static void
find_directories(CtlLocal *local, const CtlLocalOptions *options)
{
	const char *directory = options->directory;
	const char *cluster = options->cluster;

	if (directory && cluster)
		refuse_choice("options -D and --cluster cannot be used together");
	if (!directory && !cluster && getenv("PGDATA") && getenv("PGDATA")[0] != '\0')
		directory = getenv("PGDATA");
	if (directory && is_debian_cluster(directory) && !ctl_file_is_in_reach(make_absolute_path(directory)))
		cluster = directory;
	if (cluster)
	{
		size_t		digits = strspn(cluster, "0123456789");

		/*
		 * Also accept "15-main", the spelling in the name of the cluster's
		 * systemd unit.
		 */
		local->cluster = pg_strdup(cluster);
		if (cluster[digits] == '-')
			local->cluster[digits] = '/';
		if (!is_debian_cluster(local->cluster))
			refuse_choice(psprintf("there is no Debian cluster \"%s\"", cluster));
	}
	else
		local->cluster = find_debian_cluster(directory ? ctl_path_resolve(directory) : NULL);
	if (local->cluster)
		directory = ctl_path(debian_root(), local->cluster);
	if (!directory)
		refuse_choice("could not tell which server is meant");
	local->named_directory = make_absolute_path(directory);
	local->config_directory = ctl_node_directory_unnest(ctl_path_resolve(directory));
	local->data_directory = ctl_local_data_directory_of(local->config_directory);
}

/*
 * Returns the node directory, in which pg_leaderctl keeps a node's secrets and state, as the configuration has
 * it: the directory of its secret file.  Returns NULL if there is none, or if it belongs to another server; in
 * that case local->has_copied_configuration is set.
 */
static char *
configured_node_directory(CtlLocal *local)
{
	const char *secret_file = ctl_editor_get(ctl_local_editor(local), "pg_leader.secret_file", "");
	char	   *directory = ctl_path_parent(secret_file);
	const char *owner = is_absolute_path(secret_file) ?
	ctl_file_read(ctl_path(directory, NODE_OWNER_FILE), NULL) : NULL;

	local->has_copied_configuration = ctl_node_directory_is_foreign(owner, local->data_directory);
	return owner && !local->has_copied_configuration ? directory : NULL;
}

/* ----------
 * Finding the server
 * ----------
 */

/*
 * Returns the name of the Debian cluster in the form "15-main", as used in the names of its systemd unit and
 * its log.
 */
static char *
debian_instance(const CtlLocal *local)
{
	char	   *instance = pg_strdup(local->cluster);

	instance[strcspn(instance, "/")] = '-';
	return instance;
}

char *
ctl_local_debian_unit(const CtlLocal *local)
{
	return local->cluster && !getenv("PG_CLUSTER_CONF_ROOT") && ctl_file_exists("/run/systemd/system") ?
		psprintf("postgresql@%s", debian_instance(local)) : NULL;
}

CtlLocal *
ctl_local_find(const CtlLocalOptions *options)
{
	/*
	 * These variables would redirect or change the connections of this
	 * command, and of a server that it starts.
	 */
	static const char *const unwanted[] = {"PGHOSTADDR", "PGSERVICE", "PGTARGETSESSIONATTRS", "PGOPTIONS"};
	CtlLocal   *local = pg_malloc0(sizeof(CtlLocal));

	for (size_t i = 0; i < lengthof(unwanted); i++)
		unsetenv(unwanted[i]);
	find_directories(local, options);
	local->unit = options->unit ? pg_strdup(options->unit) : ctl_local_debian_unit(local);
	ctl_owner_become(local->data_directory, local->config_directory, local->unit);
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
	ctl_owner_become(local->data_directory, local->config_directory, local->unit);
	ctl_local_examine(local, options);
	return local;
}

void
ctl_local_examine(CtlLocal *local, const CtlLocalOptions *options)
{
	const char *version = local->cluster ?
	local->cluster : ctl_file_read(ctl_local_data_file(local, "PG_VERSION"), NULL);
	struct stat found;

	local->version = version ? (int) strtol(version, NULL, 10) : 0;
	if (ctl_file_stat(local->data_directory, &found) && (found.st_mode & PG_MODE_MASK_GROUP) == 0)
		SetDataDirectoryCreatePerm(found.st_mode);
	local->configured_node_directory = configured_node_directory(local);
	local->node_directory = ctl_node_directory_choose(ctl_local_site(local), options);
	local->log_file = local->cluster ?
		ctl_path(local->config_directory, "log") : ctl_local_node_file(local, NODE_LOG_FILE);
	if (local->cluster && !ctl_file_is_in_reach(local->log_file))
		local->log_file = psprintf("/var/log/postgresql/postgresql-%s.log", debian_instance(local));
}

/* ----------
 * The server's files
 * ----------
 */

/*
 * Returns whether the signal file, such as standby.signal, is only a guard: pg_leader writes and ignores such
 * a file, so that a server which is started without pg_leader accepts no writes.
 */
static bool
is_guard(const char *path)
{
	struct stat found;
	const char *text;

	if (!ctl_file_lstat(path, &found))
		return false;
	return S_ISLNK(found.st_mode) || S_ISSOCK(found.st_mode) ||
		((text = ctl_file_read(path, NULL)) != NULL && strncmp(text, GUARD_SENTINEL, strlen(GUARD_SENTINEL)) == 0);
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

CtlNodeSite
ctl_local_site(const CtlLocal *local)
{
	CtlNodeSite site = {
		local->data_directory, local->config_directory, local->configured_node_directory,
		local->has_copied_configuration, local->named_directory
	};

	return site;
}
