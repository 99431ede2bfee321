/*-------------------------------------------------------------------------
 *
 * secret_move.c
 *		Keeps a node's secrets out of the reach of base backups and of the nodes' role, for "setup".
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>

#include "bin/lib/conninfo.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/lib/wait.h"
#include "bin/lib/word_list.h"
#include "bin/node/secret_move.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/container.h"
#include "bin/server/node_directory.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "pqexpbuffer.h"

#define RELOAD_LIMIT_US		INT64CONST(30000000)

#define SECRET_SETTING		"pg_leader.secret_file"

#define EXPOSURE_DETAIL \
"Role \"" NODE_ROLE "\" or a base backup could read the secret there, which allows running commands on all hosts."

/* The secrets of a node directory.  The password file is last, as server/node_directory.c relies on that. */
static const char *const secrets[] = {NODE_SECRET_FILE, NODE_JOIN_FILE, NODE_PASSWORD_FILE, NULL};

/* What else the commands keep there from one run to the next. */
static const char *const records[] = {AUTO_RESTART_FILE, "run.*", NULL};

static char *
secret_file_of(const CtlLocal *local)
{
	return ctl_local_data_file(local, ctl_editor_get(ctl_local_editor(local), SECRET_SETTING, ""));
}

/* Returns a sentence that says which secret is exposed and how, or NULL if none is. */
static const char *
find_exposure(const CtlLocal *local)
{
	const char *phrase = ctl_node_directory_exposure(ctl_local_site(local), local->node_directory);

	if (phrase)
		return psprintf("node directory \"%s\" %s", local->node_directory, phrase);
	if (strcmp(secret_file_of(local), local->data_directory) != 0)
		phrase = ctl_node_directory_exposure(ctl_local_site(local), secret_file_of(local));
	return phrase ? psprintf("secret file \"%s\" %s", secret_file_of(local), phrase) : NULL;
}

/* Returns NULL if the secrets can be moved to the directory, or else a phrase that says why not. */
static const char *
find_obstacle(const CtlLocal *local, const char *directory)
{
	const char *owner = ctl_file_read(ctl_path(directory, NODE_OWNER_FILE), NULL);

	if (ctl_node_directory_is_foreign(owner, local->data_directory))
		return psprintf("belongs to the server in \"%s\"", owner);
	if (!ctl_directory_is_writable(directory))
		return "cannot be created or written";
	return ctl_node_directory_exposure(ctl_local_site(local), directory);
}

/* Returns the directory to which exposed secrets are to be moved, or NULL if there is none. */
static const char *
choose_destination(const CtlLocal *local, const CtlLocalOptions *options)
{
	const char *given = options->node_directory ? ctl_path_resolve(options->node_directory) : NULL;
	const char *place = given ? given : ctl_node_directory_exposure(ctl_local_site(local), local->node_directory) ?
	ctl_node_directory_find_place(ctl_local_site(local)) : local->node_directory;
	const char *obstacle = place ? find_obstacle(local, place) : NULL;

	if (obstacle && given && !ctl_path_is_same(given, local->node_directory))
		ctl_fail(psprintf("node directory \"%s\" %s", given, obstacle), NULL, ctl_hint(HINT_MOVE_NODE_DIRECTORY));
	return obstacle ? NULL : place;
}

const char *
ctl_secret_move_plan(const CtlLocal *local, const CtlLocalOptions *options, bool is_update, bool dry_run)
{
	const char *safe_directory;
	const char *exposure = find_exposure(local);
	bool		is_inner = ctl_path_is_same(local->node_directory, ctl_local_data_file(local, INNER_NODE_DIRECTORY));

	if (!exposure)
		return NULL;
	safe_directory = choose_destination(local, options);

	/*
	 * A node that has its secrets there already has to go on working, and so
	 * has a container, whose volume ctl_run_volume_take() has accepted.
	 */
	if (!ctl_file_exists(ctl_local_node_file(local, NODE_SECRET_FILE)) &&
		!(safe_directory &&
		  (is_update || ctl_file_exists(ctl_local_node_file(local, NODE_PASSWORD_FILE)))) &&
		!(is_inner && ctl_container_is_supervised(local->node_directory)))
		ctl_fail(exposure, EXPOSURE_DETAIL, is_inner && ctl_user_is_in_container() ?
				 ctl_hint_with(HINT_MOVE_NODE_DIRECTORY_OR_DATA, NESTED_DATA_DIRECTORY) :
				 ctl_hint(HINT_MOVE_NODE_DIRECTORY));

	/* "run" keeps its lock in the node directory. */
	if (ctl_container_is_supervised(local->node_directory))
		safe_directory = NULL;
	if (safe_directory && dry_run)
	{
		ctl_result_mark_changed();
		ctl_say("%s, so the secrets would be moved to \"%s\"", exposure, safe_directory);
	}
	return safe_directory;
}

/* Replaces "copy", which may be a link to "original", by a file of its own. */
static void
copy_file(const char *original, const char *copy)
{
	size_t		length;
	const char *bytes = ctl_file_read(original, &length);
	const char *temporary = psprintf("%s.copy", copy);

	if (!bytes)
		return;
	ctl_file_write_bytes(temporary, bytes, length, S_IRUSR | S_IWUSR);
	ctl_file_rename(temporary, copy);
}

/* Appends the paths of the files that are to be removed from a former node directory. */
static void
list_directory(PQExpBuffer list, const char *directory)
{
	for (const char *const *name = secrets; *name; name++)
		appendPQExpBuffer(list, "%s\n", ctl_path(directory, *name));
	appendPQExpBuffer(list, "%s\n", ctl_path(directory, NODE_OWNER_FILE));
}

/* Copies the secrets to "destination", which may be the present node directory, and makes it the node directory. */
static void
copy_secrets(CtlLocal *local, const char *destination)
{
	const char *source = local->node_directory;
	const char *secret_file = secret_file_of(local);
	const char *earlier = ctl_file_read(ctl_path(destination, ORIGINALS_FILE), NULL);
	bool		is_other = !ctl_path_is_same(source, destination);
	PQExpBuffer list = createPQExpBuffer();

	appendPQExpBufferStr(list, earlier ? earlier : "");
	if (is_other)
	{
		ctl_directory_make(destination);
		ctl_file_lock(destination);
		(void) chmod(destination, S_IRWXU);
		ctl_file_write(ctl_path(destination, NODE_OWNER_FILE), local->data_directory);
		list_directory(list, source);
	}
	appendPQExpBuffer(list, "%s\n%s\n", secret_file, ctl_path_resolve(secret_file));
	ctl_file_write(ctl_path(destination, ORIGINALS_FILE), list->data);
	copy_file(secret_file, ctl_path(destination, NODE_SECRET_FILE));
	for (char **name = ctl_directory_list(source); *name && is_other; name++)
	{
		if (ctl_word_list_contains(*name, records))
			copy_file(ctl_path(source, *name), ctl_path(destination, *name));
	}
	for (const char *const *name = secrets + 1; *name && is_other; name++)
		copy_file(ctl_path(source, *name), ctl_path(destination, *name));
	local->node_directory = pg_strdup(destination);
}

/*
 * Returns the files that are to be removed: those that a move has listed, and the secrets of an
 * INNER_NODE_DIRECTORY that is not in use, which has come with a backup.
 */
static SimpleStringList
list_originals(const CtlLocal *local)
{
	const char *inner = ctl_local_data_file(local, INNER_NODE_DIRECTORY);
	const char *listed = ctl_file_read(ctl_local_node_file(local, ORIGINALS_FILE), NULL);
	PQExpBuffer list = createPQExpBuffer();
	SimpleStringList paths = {0};

	for (const char *const *name = secrets; *name && list->len == 0; name++)
	{
		if (ctl_file_exists(ctl_path(inner, *name)))
			list_directory(list, inner);
	}
	appendPQExpBufferStr(list, listed ? listed : "");
	for (char *rest = list->data; rest && *rest != '\0';)
		simple_string_list_append(&paths, strsep(&rest, "\n"));
	return paths;
}

static bool
names_original(const CtlLocal *local, SimpleStringList *originals, const char *path)
{
	return path[0] != '\0' && simple_string_list_member(originals, ctl_local_data_file(local, path));
}

/* Makes the configuration name the copies, and waits until the server does. */
static void
use_copies(const CtlLocal *local, SimpleStringList *originals, PGconn *connection)
{
	CtlEditor  *editor = ctl_local_editor(local);
	const char *conninfo = ctl_editor_get(editor, "primary_conninfo", "");
	const ConnstrItem items[] = {{"passfile", ctl_local_node_file(local, NODE_PASSWORD_FILE)}, {NULL}};
	const char *secret_file = ctl_local_node_file(local, NODE_SECRET_FILE);
	CtlWait		wait = ctl_wait_begin_fixed(RELOAD_LIMIT_US);

	if (names_original(local, originals, ctl_conninfo_get(conninfo, "passfile")))
		ctl_editor_set(editor, "primary_conninfo", connstr_change(conninfo, items, NULL));
	if (names_original(local, originals, secret_file_of(local)))
		ctl_editor_set(editor, SECRET_SETTING, secret_file);
	ctl_editor_save(editor);
	ctl_plan_apply(NULL);
	ctl_steps_keep();
	ctl_postmaster_reload(local);
	wait.detail = "It still uses the secrets in their former place.";
	for (;;)
	{
		const PGresult *row = ctl_sql(connection, CTL_SQL(secrets_in_use), NULL);

		if ((strcmp(ctl_sql_text(row, "secret_file"), secret_file) == 0 ||
			 !names_original(local, originals, ctl_sql_text(row, "secret_file"))) &&
			!names_original(local, originals, ctl_conninfo_get(ctl_sql_text(row, "conninfo"), "passfile")))
			return;
		if (!ctl_wait_for(&wait, "the server to reload its configuration"))
			ctl_fail(psprintf("the server does not use the secrets in \"%s\" yet", local->node_directory),
					 "Its configuration may have an error, or its command line may override it.",
					 ctl_hint(HINT_CORRECT_AND_RESTART));
	}
}

static void
warn_of_exposure(const char *exposure, const char *hint)
{
	pg_log_warning("%s", exposure);
	pg_log_warning_detail("%s", EXPOSURE_DETAIL);
	pg_log_warning_hint("%s", hint);
}

/* Returns whether the server takes another secret file at a reload, which it does from version 0.6 on. */
static bool
can_reload_secret(PGconn *connection)
{
	return PQntuples(ctl_sql(connection, CTL_SQL(can_reload_secret), NULL)) > 0;
}

void
ctl_secret_move(CtlLocal *local, const char *safe_directory, PGconn *connection)
{
	const char *exposure = find_exposure(local);
	SimpleStringList originals;

	if (exposure && (!safe_directory || !can_reload_secret(connection)))
	{
		warn_of_exposure(exposure,
						 ctl_hint(safe_directory ? HINT_RESTART_AND_RETRY : ctl_user_is_in_container() ?
								  HINT_START_WITH_EMPTY_VOLUME : HINT_MOVE_NODE_DIRECTORY));
		return;
	}
	if (!exposure && !list_originals(local).head)
		return;
	ctl_result_mark_changed();
	ctl_steps_set_unfinished("Run the command again to finish moving the secrets.\n");
	if (exposure)
		copy_secrets(local, safe_directory);
	originals = list_originals(local);
	use_copies(local, &originals, connection);

	/*
	 * A file that was exposed only by a link, which is gone now, is the
	 * operator's.
	 */
	for (const SimpleStringListCell *cell = originals.head; cell; cell = cell->next)
	{
		if (!ctl_path_within(local->node_directory, ctl_path_parent(cell->val)) &&
			ctl_node_directory_exposure(ctl_local_site(local), cell->val) &&
			!ctl_directory_exists(cell->val) && !ctl_file_try_remove(cell->val))
			pg_log_warning("could not remove file \"%s\": %m", cell->val);
	}
	if ((exposure = find_exposure(local)) != NULL)
		warn_of_exposure(exposure, ctl_hint(HINT_REMOVE_LINK));
	ctl_say("the secrets are now in \"%s\"", local->node_directory);
	pg_log_warning("earlier base backups may contain the secret, and role \"%s\" may have read it", NODE_ROLE);
	pg_log_warning_hint("%s", ctl_hint(HINT_CHANGE_EXPOSED_SECRET));
	ctl_file_remove(ctl_local_node_file(local, ORIGINALS_FILE));
	ctl_steps_set_unfinished(NULL);
}
