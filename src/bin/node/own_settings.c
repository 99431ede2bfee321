/*-------------------------------------------------------------------------
 *
 * own_settings.c
 *		Keeps a node that was restored from a backup from taking the settings of another node.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/word_list.h"
#include "bin/node/own_settings.h"
#include "bin/output/say.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "common/shared_config.h"
#include "common/string.h"

#define AUTOMATIC_FILE	"postgresql.auto.conf"

/* The settings that say how to recover the backup, and those that the commands choose themselves. */
static const char *const untouched[] = {
	"restore_command", "recovery_*", "archive_mode", "include*", "data_directory", "port", "pg_leader.node_id",
	"pg_leader.port", "pg_leader.cluster", "pg_leader.secret_file", "pg_leader.state_directory", "pg_leader.failover",
	"pg_leader.witness", NULL
};

static const char *const never_inherited[] = {"pg_leader.tags", "pg_leader.priority", NULL};

typedef struct Replacement
{
	const CtlLocal *local;
	bool		is_complete;	/* it concerns more than "never_inherited" */
	const char *record;			/* the lines for the present file, or NULL if
								 * there is no record */
	bool		is_automatic;	/* that file is postgresql.auto.conf */
	CtlEditor  *editor;
	SimpleStringList names;		/* the settings that may have changed */
} Replacement;

/* A clone or a rewind also leaves a label, but keeps the host's files. */
static bool
has_label(const CtlLocal *local, const char *name)
{
	const char *label = ctl_file_read(ctl_local_data_file(local, name), NULL);

	return label && !strstr(label, ARCHIVE_CLONE_LABEL) && !strstr(label, "pg_rewind");
}

static bool
is_restored(const CtlLocal *local)
{
	return has_label(local, "backup_label") && ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)) &&
		!ctl_postmaster_is_running(local);
}

/*
 * Has an interrupted "recover" begun to replay a node's backup?  It changes the settings only afterwards.  Its server
 * may still run, and renames the label, and the end of the recovery removes TIMELINE_FILE.
 */
static bool
is_being_recovered(const CtlLocal *local)
{
	return ctl_file_exists(ctl_local_data_file(local, RECOVERY_FILE)) &&
		(has_label(local, "backup_label") || has_label(local, "backup_label.old")) &&
		(ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)) ||
		 ctl_file_exists(ctl_local_data_file(local, OWNER_FILE)));
}

static bool
is_concerned(const Replacement *replacement, const char *name)
{
	return replacement->is_complete || ctl_word_list_contains(name, never_inherited);
}

static void
observe_name(Replacement *replacement, const char *name)
{
	if (!simple_string_list_member(&replacement->names, name))
		simple_string_list_append(&replacement->names, name);
}

/* A CtlRewriter for a file of the backup, which comments out the settings that this node has not had there. */
static const char *
drop_foreign(const char *name, const char *value, void *context)
{
	Replacement *replacement = context;

	if (!is_concerned(replacement, name) || ctl_word_list_contains(name, untouched) ||
		(replacement->record && strcasestr(replacement->record, psprintf("\n%s = ", name))))
		return value;
	observe_name(replacement, name);
	return NULL;
}

static void
plan_drops(const char *path, Replacement *replacement)
{
	const char *text = ctl_plan_read(path, NULL);
	const char *kept = ctl_editor_rewrite(text, drop_foreign, replacement);

	if (strcmp(kept, text) != 0)
		ctl_plan_write(path, kept);
}

/* A CtlRewriter for the record, which sets each value, unless that names a file which is gone with the data. */
static const char *
set_own(const char *name, const char *value, void *context)
{
	Replacement *replacement = context;
	const CtlLocal *local = replacement->local;
	const char *present = ctl_editor_get_own(replacement->editor, name);

	if (present && (ctl_word_list_contains(name, untouched) ||
					(!replacement->is_automatic && strcmp(present, value) == 0)))
		return value;
	if (!is_concerned(replacement, name) ||
		(pg_str_endswith(name, "_file") && !ctl_file_exists(ctl_local_data_file(local, value))))
		return value;
	ctl_editor_set_in(replacement->editor, replacement->is_automatic ? ctl_local_data_file(local, AUTOMATIC_FILE) :
					  ctl_path(local->config_directory, OWN_CONFIG_FILE), name, value, 0);
	observe_name(replacement, name);
	return value;
}

/* Names the settings that have changed.  Values are left out, as they may be secret. */
static void
report(const Replacement *replacement, const CtlEditor *before, bool has_record)
{
	const CtlEditor *after = ctl_local_editor(replacement->local);
	const char *names = NULL;

	for (const SimpleStringListCell *cell = replacement->names.head; cell; cell = cell->next)
	{
		if (strcmp(ctl_editor_get(before, cell->val, ""), ctl_editor_get(after, cell->val, "")) != 0)
			names = names ? psprintf("%s, %s", names, cell->val) : cell->val;
	}
	if (names && has_record)
		ctl_say("this node keeps its own settings, and not those of the backup: %s", names);
	else if (names)
		ctl_say("this node does not take over these settings of the backup, and has no record of its own: %s", names);
}

static bool
plan(CtlLocal *local, bool is_of_other_node, bool is_for_all)
{
	const char *automatic = ctl_local_data_file(local, AUTOMATIC_FILE);
	Replacement replacement = {.local = local};
	const CtlEditor *before;
	const char *record;
	const char *divider;
	const char *parts[2] = {NULL, NULL};	/* by "is_automatic" */
	bool		is_resumed = !is_for_all && is_being_recovered(local);
	bool		has_foreign_files;

	if (!is_of_other_node && !is_resumed && !is_restored(local))
		return false;
	before = ctl_local_editor(local);
	has_foreign_files = is_of_other_node && ctl_editor_get(before, "pg_leader.node_id", NULL);

	/*
	 * A standby that runs has been configured since the record was made, and
	 * a record in the data directory has come with the backup.
	 */
	record = (ctl_postmaster_is_running(local) && !is_resumed) ||
		(is_of_other_node && ctl_path_within(local->data_directory, local->node_directory)) ? NULL :
		ctl_file_read(ctl_local_node_file(local, NODE_STATE "/" STATE_OWN_SETTINGS_NAME), NULL);
	if ((divider = record ? strstr(record, OWN_SETTINGS_DIVIDER) : NULL) != NULL)
	{
		parts[false] = psprintf("\n%.*s", (int) (divider - record), record);
		parts[true] = divider;
		replacement.is_complete = is_for_all;
	}

	for (const SimpleStringListCell *cell = ctl_editor_paths(before).head; cell; cell = cell->next)
	{
		const char *path = cell->val;
		bool		is_automatic = strcmp(path, automatic) == 0;
		bool		is_foreign = has_foreign_files && !pg_str_endswith(path, "/" SHARED_CONFIG_FILE) &&
		!pg_str_endswith(path, "/") && ctl_path_below(local->config_directory, path);

		replacement.record = parts[is_automatic];
		if (is_automatic || is_foreign)
			plan_drops(path, &replacement);
	}
	if (divider)
	{
		replacement.editor = ctl_local_editor(local);
		if (has_foreign_files)
			(void) ctl_editor_rewrite(parts[false], set_own, &replacement);
		replacement.is_automatic = true;
		(void) ctl_editor_rewrite(parts[true], set_own, &replacement);
		if (is_for_all)
			(void) ctl_setup_raise_limits(local, NULL, replacement.editor, automatic);
		ctl_editor_save(replacement.editor);
	}
	report(&replacement, before, divider != NULL);
	return divider != NULL;
}

bool
ctl_own_settings_plan(CtlLocal *local, bool is_of_other_node)
{
	return plan(local, is_of_other_node, true);
}

void
ctl_own_settings_plan_tags(CtlLocal *local, bool is_of_other_node)
{
	/* A rebuilt host cannot tell whose files the backup has brought. */
	bool		may_be_of_other = (is_restored(local) || is_being_recovered(local)) &&
	strcmp(local->config_directory, local->data_directory) == 0 &&
	!ctl_file_exists(ctl_local_node_file(local, NODE_STATE "/" STATE_FILE_NAME));

	(void) plan(local, is_of_other_node || may_be_of_other, false);
}

void
ctl_own_settings_start_member(CtlLocal *local, bool dry_run)
{
	if (!dry_run && is_restored(local))
	{
		(void) ctl_own_settings_plan(local, false);
		ctl_plan_apply(NULL);
		ctl_steps_keep();
	}
	ctl_postmaster_start_member(local, dry_run);
}
