/*-------------------------------------------------------------------------
 *
 * new_data.c
 *		Fills an empty data directory, by initdb or by a base backup.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/client/sql.h"
#include "access/transam.h"
#include "bin/lib/clock.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/lib/wait.h"
#include "bin/lib/word_list.h"
#include "bin/node/base_backup.h"
#include "bin/node/fates.h"
#include "bin/node/new_data.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/installation.h"
#include "bin/server/pinned_lines.h"
#include "bin/server/plan.h"
#include "bin/server/tls.h"
#include "bin/server/trial.h"
#include "common/clone_rules.h"
#include "common/file_modes.h"
#include "common/file_perm.h"
#include "common/file_utils.h"
#include "common/server_files.h"
#include "pqexpbuffer.h"

#define WORK			REJOIN_COPY
#define UNFINISHED		WORK "/unfinished"
#define COMPLETE		WORK "/complete"
#define PLACES			WORK "/tablespaces"
#define STATEMENTS		WORK "/statements"
#define SERVICE			WORK "/service"

/* The time limit for each login of pg_basebackup, unless PGCONNECT_TIMEOUT allows more. */
#define LOGIN_LIMIT_S	10

static const char *const configuration[] = {"postgresql.conf", "pg_hba.conf", "pg_ident.conf", NULL};

/* PostgreSQL writes this file again in an emptied data directory, as pg_leader does those of CLONE_CLEARS. */
#define LOG_NAMES		"current_logfiles"

bool
ctl_new_data_has_room(const CtlLocal *local)
{
	static const char *const harmless[] = {LOG_NAMES, "lost+found", NULL};
	bool		has_cloned = ctl_file_exists(ctl_local_data_file(local, PLACES));

	for (char **name = ctl_directory_list(local->data_directory); *name; name++)
	{
		bool		is_own_file = own_files_has_fate(IN_DATA_DIRECTORY, *name, CLONE_CLEARS | CLONE_TOLERATES);
		bool		is_stand_ins = strcmp(*name, TABLESPACE_STAND_INS) == 0;

		if (!ctl_word_list_contains(*name, harmless) && !is_own_file && !(has_cloned && is_stand_ins))
			return false;
	}
	return true;
}

/* ----------
 * Interrupted runs
 * ----------
 */

/*
 * Returns the directories for WAL and tablespaces that an unfinished base backup has begun to fill.  They were
 * empty before, so their contents may be removed.
 */
static SimpleStringList
read_unfinished_places(const CtlLocal *local)
{
	SimpleStringList list = {0};
	char	   *rest = ctl_new_data_is_fresh(local) ? NULL : ctl_file_read(ctl_local_data_file(local, PLACES), NULL);

	while (rest && *rest != '\0')
		simple_string_list_append(&list, strsep(&rest, "\n"));
	return list;
}

static void
remove_work_directory(const CtlLocal *local)
{
	/*
	 * First remove PLACES, the list of the directories for WAL and
	 * tablespaces.  If it outlasted COMPLETE, the sign of a finished base
	 * backup, the next run would take it for the record of an unfinished one,
	 * and clear those directories.
	 */
	ctl_file_remove(ctl_local_data_file(local, PLACES));
	ctl_file_remove(ctl_local_data_file(local, WORK));
}

/* Removes what an unfinished initdb or base backup has left.  Does nothing if the directory has complete data. */
static void
remove_unfinished_data(const CtlLocal *local)
{
	SimpleStringList own = read_unfinished_places(local);

	if (ctl_new_data_is_fresh(local) || !ctl_new_data_has_room(local))
		return;
	for (const SimpleStringListCell *cell = own.head; cell; cell = cell->next)
		ctl_former_data_clear(cell->val);
	if (own.head)
		ctl_file_remove(ctl_local_data_file(local, TABLESPACE_STAND_INS));
	ctl_fates_remove(IN_DATA_DIRECTORY, local->data_directory, CLONE_CLEARS, NULL);
	ctl_file_remove(ctl_local_data_file(local, LOG_NAMES));
	remove_work_directory(local);
}

bool
ctl_new_data_is_fresh(const CtlLocal *local)
{
	return ctl_file_exists(ctl_local_data_file(local, COMPLETE));
}

/*
 * Removes the subdirectory of the data directory in which new data is made, but only if pg_leaderctl has
 * completed an initdb or a base backup there.  A server that clones itself uses a directory of the same name.
 */
void
ctl_new_data_end(const CtlLocal *local)
{
	if (ctl_new_data_is_fresh(local))
		remove_work_directory(local);
}

/*
 * Returns whether an initdb or base backup has been completed in a subdirectory of the data directory, but its
 * files have not all been moved up yet.
 */
static bool
has_complete_data_to_move(const CtlLocal *local)
{
	return ctl_file_exists(ctl_local_data_file(local, COMPLETE "/PG_VERSION"));
}

bool
ctl_new_data_is_clone(const CtlLocal *local, const char *directory)
{
	const char *work = ctl_local_data_file(local, WORK);

	return strcmp(directory, work) == 0 || ctl_path_below(work, directory) != NULL;
}

bool
ctl_new_data_is_interrupted(const CtlLocal *local)
{
	return has_complete_data_to_move(local) || ctl_former_data_read(local);
}

/*
 * If an initdb or base backup has been completed in a subdirectory, moves its files up into the data
 * directory.  Otherwise removes its remains, and restores any old data that was set aside.  PG_VERSION is
 * moved last, so that no server can start before all other files are there.
 */
void
ctl_new_data_resume(const CtlLocal *local)
{
	const char *complete = ctl_local_data_file(local, COMPLETE);
	const CtlFormerData *former = ctl_former_data_read(local);

	if (former)
		ctl_former_data_check_volumes(former);
	if (!has_complete_data_to_move(local))
	{
		remove_unfinished_data(local);
		if (former)
			ctl_former_data_put_back(former);
		return;
	}
	for (char **name = ctl_directory_list(complete); *name; name++)
	{
		if (strcmp(*name, "PG_VERSION") != 0)
			ctl_file_rename(ctl_path(complete, *name), ctl_local_data_file(local, *name));
	}
	if (former)
		ctl_former_data_give_up(former);
	ctl_file_rename(ctl_path(complete, "PG_VERSION"), ctl_local_data_file(local, "PG_VERSION"));
}

/* ----------
 * The files of the host
 * ----------
 */

/* Returns whether the new data directory will allow group access, while the present one does not. */
static bool
gains_group_access(const CtlLocal *local)
{
	struct stat found;

	return pg_dir_create_mode == PG_DIR_MODE_GROUP && ctl_file_stat(local->data_directory, &found) &&
		(found.st_mode & S_IXGRP) == 0;
}

/* Returns the permissions that a file of the old data directory gets in the new one. */
static mode_t
carried_mode(const CtlLocal *local, const struct stat *file, bool is_of_tls)
{
	mode_t		mode = file->st_mode & DEFFILEMODE;

	if (file->st_uid != geteuid())
		return S_IRUSR | S_IWUSR;
	return !is_of_tls && gains_group_access(local) ? mode | S_IRGRP : mode;
}

/*
 * Plans to recreate in the new data directory a file or directory that lies in the old one.  "named" may be
 * NULL.  A file for TLS that is a link to the outside stays a link, since a certificate is often renewed there.
 * Such a file also never gains group access with the directory, as it may be a key.
 */
static void
plan_carrying_over(const CtlLocal *local, const char *named, bool is_of_tls)
{
	const char *path = ctl_path_respell(local->data_directory, named);
	const char *target = path && is_of_tls ? ctl_file_read_link(path) : NULL;
	struct stat found;

	if (!path || !ctl_path_below(local->data_directory, path) || !ctl_file_stat(path, &found))
		return;
	if (target && !S_ISDIR(found.st_mode) && !ctl_path_within(local->data_directory, target))
		ctl_plan_link(path, target);
	else if (S_ISDIR(found.st_mode))
	{
		if (!is_of_tls)
			ctl_plan_directory(ctl_path("/", path));
		for (char **name = ctl_directory_list(path); *name && is_of_tls; name++)
			plan_carrying_over(local, ctl_path(path, *name), true);
	}
	else
	{
		size_t		length;
		char	   *bytes = ctl_file_read(path, &length);

		(void) ctl_pinned_lines_cut(bytes, &length);
		if (bytes)
			ctl_plan_write_bytes(path, bytes, length, carried_mode(local, &found, is_of_tls));
	}
}

void
ctl_new_data_plan_host_files(const CtlNewData *data, const char *tls)
{
	const CtlLocal *local = data->local;
	const CtlEditor *editor = ctl_local_editor(local);
	const SimpleStringList lists[] = {
		ctl_editor_paths(editor),
		ctl_trial_hba_paths(ctl_local_config_file(local, "hba_file", "pg_hba.conf")),
		ctl_trial_hba_paths(ctl_local_config_file(local, "ident_file", "pg_ident.conf"))
	};
	const SimpleStringList hosts_paths = ctl_trial_hosts_paths(local);
	const SimpleStringList certificates = ctl_trial_hosts_certificates(local);

	ctl_plan_empty(local->data_directory);
	for (size_t i = 0; i < lengthof(lists) && data->keeps_files; i++)
	{
		for (const SimpleStringListCell *cell = lists[i].head; cell; cell = cell->next)
			plan_carrying_over(local, cell->val, false);
	}
	for (const SimpleStringListCell *cell = hosts_paths.head; cell; cell = cell->next)
		plan_carrying_over(local, cell->val, false);
	for (const SimpleStringListCell *cell = certificates.head; cell; cell = cell->next)
		plan_carrying_over(local, cell->val, true);
	for (const char *const *name = ctl_tls_settings; *name; name++)
		plan_carrying_over(local, ctl_tls_path(*name, ctl_editor_get(editor, *name, NULL), local->data_directory),
						   true);
	for (const char *const *keyword = ctl_tls_parameters; *keyword; keyword++)
		plan_carrying_over(local, ctl_conninfo_get(tls, *keyword), true);
}

void
ctl_new_data_keep_tls_file(const CtlLocal *local, const char *path)
{
	if (path && !ctl_plan_exists(ctl_path_respell(local->data_directory, path)))
		plan_carrying_over(local, path, true);
}

const char *
ctl_new_data_plan_initdb(const CtlNewData *data)
{
	const char *model = ctl_trial_database(data->local);

	for (const char *const *name = configuration; *name; name++)
	{
		const char *path = ctl_local_data_file(data->local, *name);

		if (strcmp(data->local->config_directory, data->local->data_directory) == 0 && !ctl_plan_exists(path))
			ctl_plan_write(path, ctl_file_read(ctl_path(model, *name), NULL));
	}
	return ctl_file_read(ctl_path(model, CTL_CONTROL_FILE), NULL);
}

/* ----------
 * The places of WAL and tablespaces
 * ----------
 */

/* Returns the old directory of a mapping OLD=NEW, or with "is_new" the new one, without escapes. */
static char *
mapping_part(const char *mapping, bool is_new)
{
	char	   *part = pg_malloc0(strlen(mapping) + 1);
	bool		is_in_new = false;

	for (char *end = part; *mapping != '\0'; mapping++)
	{
		bool		is_escaped = mapping[0] == '\\' && mapping[1] == '=';

		mapping += is_escaped;
		if (*mapping == '=' && !is_escaped && !is_in_new)
			is_in_new = true;
		else if (is_in_new == is_new)
			*end++ = *mapping;
	}
	canonicalize_path(part);
	return part;
}

static bool
has_place(const SimpleStringList *places, const char *place)
{
	const SimpleStringListCell *cell = places->head;

	while (cell && !ctl_path_leads_to(place, cell->val))
		cell = cell->next;
	return cell != NULL;
}

/* Returns NULL if a base backup can fill the directory, or else a phrase that says why not. */
static const char *
find_obstacle(CtlNewData *data, const char *place)
{
	SimpleStringList own = read_unfinished_places(data->local);

	if (ctl_path_within(data->local->data_directory, place))
		return "is within the data directory";
	if (has_place(&data->places, place))
		return "would be used twice";
	if (!ctl_directory_is_writable(place))
		return "cannot be created or written";
	return ctl_directory_list(place)[0] && !has_place(&own, place) ? "is not empty" : NULL;
}

/*
 * Returns the directory in which the old data directory has its WAL or a tablespace, by way of "link", and
 * plans to make room there for a new base backup.  Returns NULL if the old data has no such link to a usable
 * directory, or if the user has named another directory in "given".
 */
static const char *
vacate_former_place(const CtlNewData *data, const char *link, const char *given)
{
	const char *target = data->former ? ctl_file_read_link(ctl_local_data_file(data->local, link)) : NULL;

	return target && (!given || ctl_path_leads_to(given, target)) ? ctl_former_data_vacate(data->former, link) : NULL;
}

/*
 * Chooses the directory for the WAL of a new base backup: "given", or that of the old data, or the primary's.
 * If the primary's is unusable here, the WAL stays in the data directory, with a warning.  Missing parents of
 * the primary's directory are not created, since their volume may just not be mounted.
 */
static void
place_wal(CtlNewData *data, const char *given, const char *of_primary)
{
	const char *place = vacate_former_place(data, "pg_wal", given);
	const char *obstacle = NULL;

	if (!place && given)
	{
		place = given;
		obstacle = find_obstacle(data, place);
	}
	else if (!place)
	{
		place = of_primary;
		if (place)
			obstacle = ctl_file_is_in_reach(ctl_path_parent(place)) ? find_obstacle(data, place) : "does not exist";
	}
	if (obstacle && given)
		pg_fatal("WAL directory \"%s\" %s", place, obstacle);
	if (obstacle)
	{
		pg_log_warning("pg_wal will be in the data directory, as the primary's \"%s\" %s on this host", place,
					   obstacle);
		pg_log_warning_hint("%s", ctl_hint(HINT_CHOOSE_WAL_DIRECTORY));
	}
	else if (place)
	{
		ctl_say_detail("put pg_wal into \"%s\"", place);
		data->layout.wal = place;
		simple_string_list_append(&data->places, place);
	}
}

/* Chooses the directory for a new base backup's copy of the tablespace that the primary has at "path", or fails. */
static void
place_tablespace(CtlNewData *data, const char *oid, const char *path, const char *given)
{
	const char *place = vacate_former_place(data, psprintf("pg_tblspc/%s", oid), given);
	const char *stand_in = strstr(path, "/" TABLESPACE_STAND_INS "/");
	const char *obstacle = NULL;

	/*
	 * If the primary keeps this tablespace inside its data directory, because
	 * the tablespace's real location is unusable on its host, and the user
	 * has named no directory, put it inside this node's data directory too.
	 */
	if (!place && !given && stand_in)
		place = ctl_local_data_file(data->local, stand_in + 1);
	if (!place)
	{
		place = given ? given : path;
		obstacle = find_obstacle(data, place);
	}
	if (obstacle)
		ctl_fail(psprintf("tablespace directory \"%s\" %s", place, obstacle), NULL,
				 ctl_hint(HINT_CORRECT_OR_MAP_TABLESPACE));
	ctl_say_detail("put tablespace %s into \"%s\"", oid, place);
	ctl_room_add_tablespace(&data->layout, oid, place);
	simple_string_list_append(&data->places, place);
}

/* Fails if a volume is too full for the clone, unless that has been checked before, or is not to be. */
static void
check_room(CtlNewData *data, const CtlPrimary *primary)
{
	if (data->must_check_room)
		ctl_room_check(primary->connection, data->local, &data->layout);
	data->must_check_room = false;
}

void
ctl_new_data_place_clone(CtlNewData *data, const CtlLocalOptions *options, const CtlCloneSource *source)
{
	const CtlTablespacePlace *tablespaces = source->places.tablespaces;
	int			count = source->places.tablespace_count;
	const char **given = pg_malloc0(count * sizeof(char *));

	for (const SimpleStringListCell *cell = options->tablespace_mappings.head; cell; cell = cell->next)
	{
		int			i = 0;

		while (i < count && strcmp(ctl_path("/", tablespaces[i].directory), mapping_part(cell->val, false)) != 0)
			i++;
		if (i == count)
			pg_fatal("server %s has no tablespace in \"%s\"", source->name, mapping_part(cell->val, false));
		given[i] = mapping_part(cell->val, true);
	}
	place_wal(data, options->wal_directory, source->places.wal);
	for (int i = 0; i < count; i++)
		place_tablespace(data, tablespaces[i].oid, tablespaces[i].directory, given[i]);
}

const char *
ctl_new_data_plan_clone(CtlNewData *data, const CtlLocalOptions *options, const CtlPrimary *primary)
{
	const PGresult *rows = ctl_sql(primary->connection, CTL_SQL(outer_tablespaces), NULL);
	CtlCloneSource source = {.name = primary->name,.places.wal = ctl_primary_get(primary, "path", "pg_wal")};
	size_t		length = 0;
	const char *control = ctl_primary_read(primary, CTL_CONTROL_FILE, &length);

	if (length < CTL_CONTROL_SIZE)
		pg_fatal("could not read the control file of server %s", primary->name);
	for (int row = 0; row < PQntuples(rows); row++)
		ctl_room_add_tablespace(&source.places, ctl_sql_value(rows, row, "oid"), ctl_sql_value(rows, row, "path"));
	ctl_new_data_place_clone(data, options, &source);

	/*
	 * If an interrupted run has left a part of its clone, the free space can
	 * only be judged when that has been removed.
	 */
	if (data->former || !ctl_file_exists(ctl_local_data_file(data->local, WORK)))
		check_room(data, primary);
	return control;
}

static bool
leads_into(const char *link, const char *directory)
{
	const char *target = ctl_file_read_link(link);

	return target && ctl_path_within(directory, target);
}

void
ctl_new_data_check_places(const CtlLocal *local, const CtlLocalOptions *options)
{
	const char *links = ctl_local_data_file(local, "pg_tblspc");
	const char *hint = ctl_hint(HINT_CLONE_AGAIN);

	if (options->wal_directory && !leads_into(ctl_local_data_file(local, "pg_wal"), options->wal_directory))
		ctl_fail("option --waldir cannot take effect without a clone", NULL, hint);
	for (const SimpleStringListCell *cell = options->tablespace_mappings.head; cell; cell = cell->next)
	{
		char	  **name = ctl_directory_list(links);

		while (*name && !leads_into(ctl_path(links, *name), mapping_part(cell->val, true)))
			name++;
		if (!*name)
			ctl_fail("option --tablespace-mapping cannot take effect without a clone", NULL, hint);
	}
}

/* ----------
 * Making the files
 * ----------
 */

static void
resume_after_failure(void *argument)
{
	ctl_new_data_resume(((const CtlNewData *) argument)->local);
}

static void
remove_if_empty(void *directory)
{
	(void) rmdir(directory);
}

/*
 * Sets any old data aside, prepares an empty data directory, and returns the path in which to make the new
 * data.  The directory keeps its group, which may be that of a backup program.
 */
static char *
prepare_empty_directory(CtlNewData *data)
{
	const CtlLocal *local = data->local;
	struct stat former = {.st_gid = (gid_t) -1};

	if (!ctl_file_stat(local->data_directory, &former))
		ctl_steps_on_failure(remove_if_empty, local->data_directory);
	ctl_steps_on_failure(resume_after_failure, data);
	if (data->former)
		ctl_former_data_set_aside(data->former);
	remove_unfinished_data(local);
	ctl_directory_make(local->data_directory);
	if (chown(local->data_directory, (uid_t) -1, former.st_gid) != 0 && errno != EPERM)
		ctl_fail_at_file("could not change permissions of directory \"%s\": %m", local->data_directory);
	if (chmod(local->data_directory, pg_dir_create_mode | (former.st_mode & S_ISGID)) != 0)
		ctl_fail_at_file("could not change permissions of directory \"%s\": %m", local->data_directory);
	ctl_directory_make(ctl_local_data_file(local, WORK));
	return ctl_local_data_file(local, UNFINISHED);
}

/*
 * Gives the new data its configuration, passes the point after which a failure is no longer undone, and moves
 * the data from its subdirectory into the data directory.
 */
static void
put_data_in_place(const CtlNewData *data)
{
	const CtlLocal *local = data->local;
	const char *directory = ctl_local_data_file(local, UNFINISHED);

	ctl_directory_remove_listed(directory, configuration);
	if (!file_modes_adjust(directory))
		ctl_fail_at_file("could not change permissions in directory \"%s\": %m", directory);
	if (data->former && data->keeps_files)
		ctl_former_data_keep_files(data->former, directory, !data->takes_files);
	ctl_plan_apply_to_copy(local->data_directory, directory);
	ctl_steps_keep();
	ctl_file_rename(directory, ctl_local_data_file(local, COMPLETE));
	ctl_new_data_resume(local);
}

/* Runs SQL statements on the new data in "directory", in single-user mode, or fails. */
static void
run_statements(const CtlLocal *local, const char *directory, const char *const *statements)
{
	const char *const arguments[] = {
		ctl_installation_program(local, "postgres"), "--single", "-D", directory, "-c", "exit_on_error=on", "postgres",
		NULL
	};
	const char *path = ctl_local_data_file(local, STATEMENTS);
	PQExpBuffer text = createPQExpBuffer();
	char	   *output;

	for (; *statements; statements++)
	{
		Assert(strchr(*statements, '\n') == NULL);
		appendPQExpBuffer(text, "%s\n", *statements);
	}
	ctl_file_write(path, text->data);
	if (!ctl_program_feed(arguments, path, &output))
		ctl_fail("could not prepare the new database", output, NULL);
}

/*
 * Advances the OID counter to the range of the users' objects, which single-user mode does not do by itself.
 * pg_upgrade takes an object with a lower OID for a part of PostgreSQL, and leaves it out.
 */
static void
skip_system_oids(const CtlLocal *local, const char *directory)
{
	const char *const arguments[] = {
		ctl_installation_program(local, "pg_resetwal"), "-o", CppAsString2(FirstNormalObjectId), "-D", directory, NULL
	};
	char	   *output;

	if (!ctl_program_run(arguments, 0, &output))
		ctl_fail("could not prepare the new database", output, NULL);

	/* pg_resetwal syncs its new WAL segment, but not that file's name. */
	(void) fsync_fname(ctl_path(directory, "pg_wal"), true);
}

void
ctl_new_data_initdb(CtlNewData *data, const char *const *statements)
{
	const CtlLocal *local = data->local;
	const char *directory = prepare_empty_directory(data);
	const char *role = ctl_user_is_in_container() ? ctl_user_chosen_role() : NULL;

	/*
	 * In a container, use the same superuser and local trust authentication
	 * as on the other nodes, so that logins still work after a change of the
	 * user ID.
	 */
	const char *const arguments[] = {
		ctl_installation_program(local, "initdb"), CTL_INITDB_OPTIONS, "-D", directory,
		role ? "--auth-local=trust" : NULL, "-U", role, NULL
	};
	char	   *output;

	ctl_say("creating a database in \"%s\"", local->data_directory);
	if (!ctl_program_run(arguments, PROGRAM_HAS_CHILDREN, &output))
		ctl_fail("initdb failed", output, NULL);
	if (data->is_for_users)
		skip_system_oids(local, directory);
	run_statements(local, directory, statements);
	put_data_in_place(data);
}

/* Returns the connection string for pg_basebackup. */
static char *
make_conninfo(const CtlNewData *data, const CtlPrimary *source, const char *tls)
{
	const CtlLocal *local = data->local;
	char	   *conninfo = psprintf("user=" NODE_ROLE " port=%d connect_timeout=%ld " CTL_SQL_KEEPALIVES " %s",
									source->port, Max(LOGIN_LIMIT_S, ctl_sql_connect_timeout()), tls);

	conninfo = connstr_add(connstr_add(conninfo, "host", source->host), "passfile",
						   ctl_local_node_file(local, NODE_PASSWORD_FILE));
	return data->former ?
		ctl_tls_resolve(conninfo, local->data_directory, ctl_former_data_path(data->former)) : conninfo;
}

/* Adds the tablespaces to a request for a clone, with the paths that the source has for them. */
static void
add_tablespaces(CloneRequest *request, const CtlClonePlaces *layout, const CtlPrimary *source)
{
	for (int i = 0; i < layout->tablespace_count; i++)
	{
		const CtlTablespacePlace *own = &layout->tablespaces[i];
		const char *path = ctl_sql_text(ctl_sql(source->connection, CTL_SQL(tablespace_path), own->oid, NULL), "path");

		if (path[0] != '\0')
			clone_command_add_tablespace(request, atooid(own->oid), path, own->directory, own->directory);
	}
}

/*
 * Runs pg_basebackup into the working directory, which has to be empty, and returns whether it has succeeded.
 * *stall is set as by ctl_base_backup_run().  The room has been checked already, by check_room().
 */
static bool
copy_server(const CtlNewData *data, const CtlPrimary *source, const char *tls, const char **stall)
{
	const CtlLocal *local = data->local;
	CloneRequest request = {
		.source = {.conninfo = make_conninfo(data, source, tls),.service_file = ctl_local_data_file(local, SERVICE)},
		.data.target = ctl_local_data_file(local, UNFINISHED),
		.wal.target = data->layout.wal,
		.max_rate_kb = data->max_rate_kb
	};
	CloneCommand command;
	PQExpBuffer list = createPQExpBuffer();

	Assert(!data->must_check_room);

	/*
	 * Record the directories for WAL and tablespaces, and check again that
	 * they are empty.  After an interruption, their contents will be removed
	 * as part of this backup.
	 */
	for (const SimpleStringListCell *cell = data->places.head; cell; cell = cell->next)
	{
		if (ctl_directory_list(cell->val)[0])
			pg_fatal("directory \"%s\" is not empty", cell->val);
		appendPQExpBuffer(list, "%s\n", cell->val);
	}
	ctl_file_write(ctl_local_data_file(local, PLACES), list->data);

	add_tablespaces(&request, &data->layout, source);
	command = ctl_base_backup_prepare(&request, source->connection, data->node_id);
	ctl_say("cloning server %s into \"%s\"", source->name, local->data_directory);
	return ctl_base_backup_run(ctl_installation_program(local, "pg_basebackup"), &command, source->connection, stall);
}

/* What the failed copies of this process and of its children count for; see clone_rules_add_waste(). */
static int64 own_wasted_s = 0;
static int64 *wasted_s = &own_wasted_s;

void
ctl_new_data_share_failures(void)
{
	/* cppcheck-suppress invalidFunctionArg; anonymous memory has no file */
	wasted_s = mmap(NULL, sizeof(*wasted_s), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (wasted_s == MAP_FAILED)
		pg_fatal("could not map shared memory: %m");
}

/*
 * Takes a base backup of the primary, or fails.  If the command would be repeated automatically, costly
 * failures are followed by a pause, unless the primary has stalled or is lost.
 */
static void
copy_primary(const CtlNewData *data, const CtlPrimary *primary, const char *tls)
{
	int64		began_us = ctl_clock_now_us();
	const char *stall;

	if (copy_server(data, primary, tls, &stall))
		return;
	if (data->is_unattended && !stall && ctl_sql_try(primary->connection, CTL_SQL(ping), NULL))
	{
		int64		failed_us = ctl_clock_now_us();
		int			pause_s;
		CtlWait		wait;

		*wasted_s = clone_rules_add_waste(*wasted_s, (failed_us - began_us) / 1000000);
		pause_s = *wasted_s >= CLONE_COSTLY_S ? clone_rules_pause_s(*wasted_s) : 0;
		if (pause_s > 0)
			pg_log_warning("the clone has failed; waiting for %d s to spare the primary", pause_s);
		wait = ctl_wait_begin_fixed(pause_s * US_PER_S);
		while (ctl_wait_for(&wait, NULL))
			;
	}
	ctl_fail("could not clone the primary", stall, stall ? ctl_hint(HINT_CHECK_MTU) : NULL);
}

void
ctl_new_data_clone(CtlNewData *data, const CtlPrimary *primary, const CtlPrimary *standby, const char *tls)
{
	/*
	 * The files that belong to the server that is being cloned, besides
	 * pg_leader's own.  They are removed from the clone.
	 */
	static const char *const of_source[] = {
		"postgresql.auto.conf", "postgresql.base.conf*", "patroni.dynamic.json", "lost+found", NULL
	};
	const CtlLocal *local = data->local;
	const char *directory = prepare_empty_directory(data);
	const char *stall;
	bool		is_copied = false;

	check_room(data, primary);
	if (standby)
		is_copied = copy_server(data, standby, tls, &stall);
	if (standby && !is_copied)
	{
		pg_log_warning("could not clone the standby at %s, so the primary is cloned instead", standby->name);
		remove_unfinished_data(local);
		ctl_directory_make(ctl_local_data_file(local, WORK));
	}
	if (!is_copied)
		copy_primary(data, primary, tls);

	/*
	 * Sync the parents of the directories for WAL and tablespaces.
	 * pg_basebackup syncs what is in the directories that it creates, but not
	 * their own entries.
	 */
	for (const SimpleStringListCell *cell = data->places.head; cell; cell = cell->next)
	{
		if (ctl_file_exists(cell->val))
			ctl_directory_make(cell->val);
	}
	ctl_fates_remove(IN_DATA_DIRECTORY, directory, CLONE_OMITS, NULL);
	ctl_directory_remove_listed(directory, of_source);
	for (const SimpleStringListCell *cell = data->of_source.head; cell; cell = cell->next)
		ctl_file_remove(ctl_path(directory, cell->val));
	ctl_file_write(ctl_path(directory, "postgresql.auto.conf"), "");
	ctl_file_write(ctl_path(directory, "standby.signal"), "");
	ctl_file_write(ctl_path(directory, JOIN_VERIFIED_FILE), "");
	put_data_in_place(data);
}
