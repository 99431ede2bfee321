/*-------------------------------------------------------------------------
 *
 * node_directory.c
 *		Chooses the node directory, which holds a node's secrets and state.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <netdb.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/server/config_editor.h"
#include "bin/server/container.h"
#include "bin/server/node_directory.h"
#include "common/exposure.h"
#include "common/mount_point.h"
#include "common/server_files.h"

/* The directory in the user's home for the node directories that cannot lie beside their data. */
#define HOME_NODES		"pg_leader.nodes"

const char *
ctl_node_directory_exposure(CtlNodeSite site, const char *path)
{
	const CtlEditor *editor = ctl_editor_open(site.config_directory, site.data_directory);

	return exposure_of(path, site.data_directory, ctl_editor_get(editor, "log_directory", ""));
}

bool
ctl_node_directory_is_foreign(const char *owner, const char *data_directory)
{
	return owner && ctl_file_exists(owner) && !ctl_path_is_same(owner, data_directory);
}

/* Returns the node directory beside the link by which the user has named moved data, or NULL if there is none. */
static char *
place_before_move(CtlNodeSite site)
{
	char	   *place;
	const char *owner;

	if (!site.named_directory)
		return NULL;
	place = psprintf("%s.pg_leader", site.named_directory);
	owner = ctl_file_read(ctl_path(place, NODE_OWNER_FILE), NULL);
	return owner && ctl_path_is_same(owner, site.data_directory) ? ctl_path_resolve(place) : NULL;
}

static char *
place_beside(CtlNodeSite site)
{
	return psprintf("%s.pg_leader", site.data_directory);
}

/*
 * Returns the place in the user's home directory, or NULL if the user has none.  Its name includes that of the
 * host, because several hosts may share a home directory.
 */
static char *
place_at_home(CtlNodeSite site)
{
	char		home[MAXPGPATH];
	char		host_name[NI_MAXHOST] = "";
	struct stat found;
	char	   *name;

	if (!get_home_path(home) || !is_absolute_path(home) || !ctl_file_is_in_reach(home) ||
		!ctl_file_stat(home, &found) || found.st_uid != geteuid())
		return NULL;
	(void) gethostname(host_name, sizeof(host_name) - 1);
	name = psprintf("%s%s", host_name, site.data_directory);
	for (char *slash = name; (slash = strchr(slash, '/')) != NULL;)
		*slash = '-';
	return psprintf("%s/" HOME_NODES "/%s", ctl_path_resolve(home), name);
}

char *
ctl_node_directory_find_place(CtlNodeSite site)
{
	char	   *beside = place_beside(site);
	char	   *at_home = place_at_home(site);
	const char *data = site.data_directory;

	if (!ctl_node_directory_exposure(site, beside) &&
		(ctl_file_exists(beside) || !ctl_file_exists(data) ||
		 (access(ctl_path_parent(data), W_OK) == 0 &&
		  (!mount_point_is(data) || ctl_container_lasts_like(ctl_path_parent(data), data)))))
		return beside;
	return at_home && ctl_directory_is_writable(at_home) && !ctl_node_directory_exposure(site, at_home) &&
		ctl_container_lasts_like(ctl_path_parent(ctl_path_parent(at_home)), data) ? at_home : NULL;
}

static bool
has_file(const char *directory, const char *name)
{
	return directory && ctl_file_exists(ctl_path(directory, name));
}

/*
 * Returns the default node directory that is in use, if the configuration names none; or NULL.  A move of the
 * secrets copies the password file last, so that shows which directory is complete.
 */
static char *
find_existing(CtlNodeSite site)
{
	char	   *inner = ctl_path(site.data_directory, INNER_NODE_DIRECTORY);
	char	   *outer[] = {place_beside(site), place_at_home(site), place_before_move(site)};
	bool		uses_inner = has_file(inner, NODE_PASSWORD_FILE) || has_file(inner, NODE_SECRET_FILE);

	for (size_t i = 0; i < lengthof(outer); i++)
	{
		if (has_file(outer[i], NODE_PASSWORD_FILE) || (!uses_inner && has_file(outer[i], NODE_OWNER_FILE)))
			return outer[i];
	}
	return uses_inner ? inner : NULL;
}

/*
 * Returns whether the option --node-directory names the place to which the secrets of a node are to be moved from
 * "present", and not a directory that is to be used at once, as for a backup or for new data.
 */
static bool
names_destination(CtlNodeSite site, const CtlLocalOptions *options, const char *present)
{
	return has_file(present, NODE_SECRET_FILE) && !options->is_new_node_directory && !options->replace_data &&
		!site.has_copied_configuration && !has_file(site.data_directory, "backup_label") &&
		(site.configured_node_directory || !has_file(options->node_directory, NODE_PASSWORD_FILE)) &&
		ctl_node_directory_exposure(site, present) != NULL;
}

char *
ctl_node_directory_choose(CtlNodeSite site, const CtlLocalOptions *options)
{
	char	   *chosen = site.configured_node_directory ? site.configured_node_directory : find_existing(site);

	if (options->node_directory && !names_destination(site, options, chosen))
		return ctl_path_resolve(options->node_directory);
	if (!chosen)
		chosen = ctl_node_directory_find_place(site);
	return chosen ? chosen : ctl_path(site.data_directory, INNER_NODE_DIRECTORY);
}

char *
ctl_node_directory_unnest(const char *directory)
{
	return ctl_file_is_in_reach(ctl_path(directory, NESTED_DATA_DIRECTORY)) && !has_file(directory, "PG_VERSION") ?
		ctl_path(directory, NESTED_DATA_DIRECTORY) : pg_strdup(directory);
}
