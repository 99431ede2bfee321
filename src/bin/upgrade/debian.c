/*-------------------------------------------------------------------------
 *
 * debian.c
 *		Renames a Debian cluster, such as 15/main, for the new version.
 *
 * Debian's tools choose a server's programs by the name of its configuration directory.  So that directory is
 * renamed, as the last step, and exactly one cluster exists at any time.  The data directory and the node
 * directory are renamed too if they have the usual names and can be, and the paths in the configuration files
 * are replaced to match.  Nothing is copied, so the node keeps trusting its state file.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>
#include <unistd.h>

#include "bin/cluster/roster.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/plan.h"
#include "bin/server/trial.h"
#include "bin/server/unit.h"
#include "bin/upgrade/upgrade.h"
#include "common/file_utils.h"
#include "common/mount_point.h"
#include "common/shared_config.h"
#include "common/string.h"
#include "pqexpbuffer.h"

#define OLDEST_VERSION	15
#define PARENT_MODE		0755

/* ----------
 * Names
 * ----------
 */

/* Returns a path that ends with VERSION/NAME, with another version in it. */
static char *
with_version(const char *path, int64 version)
{
	return psprintf("%s/" INT64_FORMAT "%s", ctl_path_parent(ctl_path_parent(path)), version, strrchr(path, '/'));
}

/* Returns the text with "to" in place of each "from" that is not merely the beginning of a longer name. */
static char *
replace_name(const char *text, const char *from, const char *to)
{
	PQExpBuffer result = createPQExpBuffer();

	for (const char *found = strstr(text, from); found; found = strstr(text, from))
	{
		char		next = found[strlen(from)];
		bool		goes_on = isalnum((unsigned char) next) || next == '_' || next == '-' || next == '.';

		appendBinaryPQExpBuffer(result, text, found - text);
		appendPQExpBufferStr(result, goes_on ? from : to);
		text = found + strlen(from);
	}
	appendPQExpBufferStr(result, text);
	return result->data;
}

/* Returns the text with the paths and names of one version replaced by those of the other. */
static const char *
translate_names(const UpgradeRecord *record, const char *text, bool is_forward)
{
	const char *const paths[] = {record->old_config, record->old_data, record->old_node};
	const char *name = strrchr(record->old_config, '/') + 1;
	int			from = is_forward ? (int) record->old_version : NEW_VERSION;
	int			to = is_forward ? NEW_VERSION : (int) record->old_version;

	for (size_t i = 0; i < lengthof(paths); i++)
	{
		if (paths[i][0] != '\0')
			text = replace_name(text, with_version(paths[i], from), with_version(paths[i], to));
	}

	/* Debian has the cluster's name in external_pid_file and cluster_name. */
	text = replace_name(text, psprintf("/%d-%s.pid", from, name), psprintf("/%d-%s.pid", to, name));
	return replace_name(text, psprintf("'%d/%s'", from, name), psprintf("'%d/%s'", to, name));
}

/* ----------
 * Finding the server
 * ----------
 */

/* Returns the name of the Debian cluster that is left of VERSION/NAME, under either version, or else NULL. */
static char *
find_successor(const char *version, const char *name)
{
	char	   *found = NULL;

	for (const SimpleStringListCell *cell = ctl_local_list_debian().head; cell; cell = cell->next)
	{
		char	   *given = psprintf("/%s/%s", version, name);
		char	   *renamed = psprintf("/%d/%s", NEW_VERSION, name);

		if (pg_str_endswith(cell->val, given))
			return given + 1;
		if (pg_str_endswith(cell->val, renamed))
			found = renamed + 1;
	}
	return found;
}

/* Changes options that name a cluster or a directory which an earlier run has renamed, so that they still apply. */
static void
follow_renaming(CtlLocalOptions *options)
{
	const char *directory = options->directory ? options->directory : getenv("PGDATA");
	const char *given = options->cluster ? options->cluster : directory;
	char	   *path = given ? ctl_path("/", given) : NULL;
	const char *successor;

	if (!path || (options->cluster && options->directory))
		return;
	if (!options->cluster && ctl_file_is_in_reach(make_absolute_path(given)))
		return;
	if (options->cluster && path[1 + strspn(path + 1, "0123456789")] == '-')
		*strchr(path, '-') = '/';
	successor = find_successor(strrchr(ctl_path_parent(path), '/') + 1, strrchr(path, '/') + 1);
	if (successor)
	{
		options->cluster = successor;
		options->directory = NULL;
	}
}

/* Returns whichever of a directory's old and new paths exists. */
static char *
present_path(const char *old_path)
{
	return ctl_file_exists(old_path) ? pg_strdup(old_path) : with_version(old_path, NEW_VERSION);
}

/* Makes upgrade->local name the directories where they are now, whatever the configuration says. */
static void
locate_renamed_directories(Upgrade *upgrade)
{
	const UpgradeRecord *record = &upgrade->record;
	CtlLocal   *local = upgrade->local;
	int			version;

	if (record->old_config[0] == '\0')
		return;
	local->config_directory = present_path(record->old_config);
	version = strcmp(local->config_directory, record->old_config) == 0 ? (int) record->old_version : NEW_VERSION;
	local->cluster = psprintf("%d%s", version, strrchr(record->old_config, '/'));
	if (record->old_data[0] != '\0')
		local->data_directory = present_path(record->old_data);
	if (local->unit)
	{
		local->unit = psprintf("postgresql@%d-%s", version, strrchr(record->old_config, '/') + 1);
		ctl_unit_use_version(version);
	}
	ctl_local_examine(local, upgrade->ctl->local);
	if (record->old_node[0] != '\0')
		local->node_directory = present_path(record->old_node);

	/* The roster's login has the path of the password file. */
	if (upgrade->roster)
		ctl_roster_end(upgrade->roster);
	upgrade->roster = NULL;
}

void
ctl_upgrade_debian_find(Upgrade *upgrade)
{
	CtlLocalOptions options = *upgrade->ctl->local;
	CtlLocal   *local;

	follow_renaming(&options);
	local = upgrade->local = ctl_local_find(&options);
	for (int version = OLDEST_VERSION;
		 local->cluster && !ctl_file_exists(local->data_directory) && version <= NEW_VERSION; version++)
	{
		char	   *moved = with_version(local->data_directory, version);

		if (ctl_file_exists(ctl_path(moved, UPGRADE_RECORD_FILE)))
			local->data_directory = moved;
	}
	upgrade->record = ctl_upgrade_record_parse(ctl_file_read(ctl_local_data_file(local, UPGRADE_RECORD_FILE), NULL));
	if (upgrade->record.phase >= UPGRADE_ENTERING && upgrade->record.new_version == NEW_VERSION)
		locate_renamed_directories(upgrade);
}

/* ----------
 * Planning
 * ----------
 */

/* Returns whether a directory could be renamed to the same name under the new version. */
static bool
can_move(const char *path)
{
	const char *target = with_version(path, NEW_VERSION);
	const char *old_parent = ctl_path_parent(path);
	const char *new_parent = ctl_path_parent(target);

	if (mount_point_is(path) || mount_point_is(old_parent) || mount_point_is(new_parent))
		return false;

	/* A symbolic link on the way may lead to another volume. */
	if (strcmp(ctl_path_resolve(target), target) != 0)
		return false;
	return ctl_directory_is_writable(old_parent) && ctl_directory_is_writable(new_parent);
}

/* Returns whether pg_wal or a tablespace is a symbolic link that would break if the data directory were renamed. */
static bool
has_links_into_itself(const CtlLocal *local)
{
	const char *links = ctl_local_data_file(local, "pg_tblspc");
	const char *wal = ctl_file_read_link(ctl_local_data_file(local, "pg_wal"));
	char		first = '/';
	bool		has_any;

	if (wal && readlink(ctl_local_data_file(local, "pg_wal"), &first, 1) < 0)
		ctl_fail_at_file("could not read symbolic link \"%s\": %m", ctl_local_data_file(local, "pg_wal"));
	has_any = wal && (ctl_path_within(local->data_directory, wal) || first != '/');
	for (char **name = ctl_directory_list(links); *name; name++)
		has_any |= ctl_path_within(local->data_directory, ctl_file_read_link(ctl_path(links, *name))) != NULL;
	return has_any;
}

static void
refuse_existing(const char *path, const char *cluster)
{
	if (ctl_file_exists(path))
		ctl_fail(psprintf("directory \"%s\" exists already", path), NULL,
				 ctl_hint_with(HINT_DROP_EMPTY_CLUSTER, psprintf("%d %s", NEW_VERSION, strchr(cluster, '/') + 1)));
}

/* Adds the files among "paths" that mention a renamed path to the record, and fails if one cannot be changed. */
static void
plan_translation_of_files(UpgradeRecord *record, SimpleStringList paths)
{
	for (const SimpleStringListCell *cell = paths.head; cell; cell = cell->next)
	{
		const char *text = ctl_directory_exists(cell->val) ? NULL : ctl_file_read(cell->val, NULL);
		const char *shared = !text || pg_str_endswith(cell->val, "/" SHARED_CONFIG_FILE) ? text :
		strstr(text, SHARED_HBA_BEGIN);

		if (shared && strcmp(shared, translate_names(record, shared, true)) != 0)
			ctl_fail(psprintf("the shared configuration in \"%s\" has a path that the upgrade changes", cell->val),
					 NULL, ctl_hint(HINT_USE_PATH_WITHOUT_VERSION));
		if (text && strcmp(text, translate_names(record, text, true)) != 0)
		{
			ctl_plan_check_writable(cell->val);
			simple_string_list_append(&record->files, cell->val);
		}
	}
}

void
ctl_upgrade_debian_plan(Upgrade *upgrade)
{
	UpgradeRecord *record = &upgrade->record;
	const CtlLocal *local = upgrade->local;
	const CtlEditor *editor = ctl_local_editor(local);
	const char *data = local->data_directory;
	const char *usual_end = psprintf("/%s", local->cluster ? local->cluster : "");
	bool		has_usual_name = pg_str_endswith(data, usual_end);
	bool		is_configured_so = strcmp(data, ctl_editor_get(editor, "data_directory", "")) == 0;
	SimpleStringList clusters = ctl_local_list_debian();
	SimpleStringList others = {0};

	record->old_config = record->old_data = record->old_node = "";
	record->files = others;
	if (!local->cluster)
		return;
	if (!simple_string_list_member(&clusters, local->config_directory) || !can_move(local->config_directory))
		ctl_fail(psprintf("cannot rename directory \"%s\" for the new version", local->config_directory), NULL,
				 ctl_hint(HINT_FREE_DEBIAN_DIRECTORY));
	record->old_config = local->config_directory;
	refuse_existing(with_version(record->old_config, NEW_VERSION), local->cluster);
	if (has_usual_name && is_configured_so && can_move(data) && !has_links_into_itself(local))
	{
		bool		is_node_beside_data = strcmp(local->node_directory, psprintf("%s.pg_leader", data)) == 0;

		record->old_data = data;
		refuse_existing(with_version(data, NEW_VERSION), local->cluster);
		if (is_node_beside_data && can_move(local->node_directory))
		{
			record->old_node = local->node_directory;
			refuse_existing(with_version(record->old_node, NEW_VERSION), local->cluster);
		}
	}
	else if (has_usual_name)
		pg_log_warning("data directory \"%s\" cannot be renamed, and keeps the old version in its path", data);

	simple_string_list_append(&others, ctl_local_node_file(local, NODE_OWNER_FILE));
	simple_string_list_append(&others, ctl_path(local->config_directory, "environment"));
	simple_string_list_append(&others, ctl_path(local->config_directory, "pg_ctl.conf"));
	plan_translation_of_files(record, ctl_editor_paths(editor));
	plan_translation_of_files(record, ctl_trial_hba_paths(ctl_local_config_file(local, "hba_file", "pg_hba.conf")));
	plan_translation_of_files(record, ctl_trial_hba_paths(ctl_local_config_file(local, "ident_file", "pg_ident.conf")));
	plan_translation_of_files(record, ctl_trial_hosts_paths(local));
	plan_translation_of_files(record, others);
}

/* ----------
 * Renaming
 * ----------
 */

/* Gives a directory its name under one of the versions, unless it has that already or is not to be renamed. */
static void
move_directory(const char *old_path, bool is_forward)
{
	const char *new_path = old_path[0] != '\0' ? with_version(old_path, NEW_VERSION) : NULL;
	const char *from = is_forward ? old_path : new_path;
	const char *to = is_forward ? new_path : old_path;

	if (!new_path || !ctl_file_exists(from))
		return;
	if (mkdir(ctl_path_parent(to), PARENT_MODE) == 0 || errno == EEXIST)
		(void) fsync_parent_path(ctl_path_parent(to));
	ctl_file_rename(from, to);
	(void) rmdir(ctl_path_parent(from));
}

/* Replaces the paths in the recorded files.  The configuration directory has its old name, the others their new. */
static void
translate_files(const UpgradeRecord *record, bool is_forward)
{
	for (const SimpleStringListCell *cell = record->files.head; cell; cell = cell->next)
	{
		const char *path = ctl_file_exists(cell->val) ? cell->val : translate_names(record, cell->val, true);
		const char *text = ctl_file_read(path, NULL);

		if (text && strcmp(text, translate_names(record, text, is_forward)) != 0)
			ctl_file_write(path, translate_names(record, text, is_forward));
	}
}

void
ctl_upgrade_debian_move(Upgrade *upgrade, bool is_forward)
{
	const UpgradeRecord *record = &upgrade->record;
	mode_t		mask;

	Assert(record->phase == UPGRADE_MOVING);
	if (record->old_config[0] == '\0')
		return;

	/* All users can enter the directories of the versions. */
	mask = umask(ACCESSPERMS & ~PARENT_MODE);
	if (is_forward)
	{
		move_directory(record->old_data, true);
		locate_renamed_directories(upgrade);
		move_directory(record->old_node, true);
		translate_files(record, true);
		move_directory(record->old_config, true);
	}
	else
	{
		move_directory(record->old_config, false);
		locate_renamed_directories(upgrade);
		translate_files(record, false);
		move_directory(record->old_node, false);
		move_directory(record->old_data, false);
	}
	umask(mask);
	locate_renamed_directories(upgrade);
	if (is_forward)
		ctl_unit_move_drop_ins((int) record->old_version, NEW_VERSION);
	else
		ctl_unit_move_drop_ins(NEW_VERSION, (int) record->old_version);
	ctl_say("the Debian cluster is now %s, with data directory \"%s\"", upgrade->local->cluster,
			upgrade->local->data_directory);
}
