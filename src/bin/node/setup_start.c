/*-------------------------------------------------------------------------
 *
 * setup_start.c
 *		Carries out what setup.c has planned, and starts the server as a node.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/word_list.h"
#include "bin/node/fates.h"
#include "bin/node/new_data.h"
#include "bin/node/setup.h"
#include "bin/node/unlogged_links.h"
#include "bin/node/unpublished.h"
#include "bin/output/say.h"
#include "bin/server/control_file.h"
#include "bin/server/local.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/unit.h"

/* A subdirectory of the state directory that keeps the node's old state until the command has succeeded. */
#define FORGOTTEN			"forgotten"

void
ctl_setup_say_change(const CtlSetup *setup, const char *what)
{
	ctl_say("%s %s", setup->ctl->dry_run ? "would change" : "changing", what);
}

/* Values are left out, as they may be secret. */
void
ctl_setup_say_update(const CtlSetup *setup)
{
	for (const SimpleStringListCell *cell = setup->changed.head; cell; cell = cell->next)
		ctl_setup_say_change(setup, psprintf("setting %s", cell->val));
	for (const SimpleStringListCell *cell = ctl_plan_list_changed().head; cell; cell = cell->next)
		ctl_setup_say_change(setup, psprintf("file \"%s\"", cell->val));
}

void
ctl_setup_apply_update(const CtlSetup *setup)
{
	ctl_setup_say_update(setup);
	ctl_postmaster_restore_on_failure(setup->local);
	ctl_plan_apply(NULL);
	ctl_unit_apply();

	/*
	 * Reload even if this run has changed nothing, since an interrupted run
	 * may have changed the files.
	 */
	ctl_postmaster_reload(setup->local);
}

/*
 * Moves a node's state file, which has its term and vote, and its stored member lists from one directory to
 * another.
 */
static void
move_state(const char *from, const char *to)
{
	static const char *const names[] = {STATE_FILE_NAME "*", "member*", NULL};

	for (char **name = ctl_directory_list(from); *name; name++)
	{
		if (!ctl_word_list_contains(*name, names))
			continue;
		ctl_directory_make(to);
		ctl_file_rename(ctl_path(from, *name), ctl_path(to, *name));
	}
}

/*
 * Undoes ctl_setup_forget_cluster(), by moving the node's old term, vote and member lists from the
 * subdirectory FORGOTTEN back into their directory.
 */
static void
remember_cluster(void *directory)
{
	move_state(ctl_path(directory, FORGOTTEN), directory);
	ctl_file_remove(ctl_path(directory, FORGOTTEN));
}

/*
 * Makes the node forget its cluster, by moving the files with its term, vote and member lists into the
 * subdirectory FORGOTTEN.  They are renamed rather than copied, because a failure of the command has to
 * restore the very same files: a node does not trust a copy of its state.
 */
void
ctl_setup_forget_cluster(const CtlSetup *setup)
{
	char	   *directory = ctl_local_data_file(setup->local, setup->state_directory);

	ctl_file_remove(ctl_path(directory, FORGOTTEN));
	ctl_steps_on_failure(remember_cluster, directory);
	move_state(directory, ctl_path(directory, FORGOTTEN));
}

/*
 * Removes a standby's copies of the primary's replication slots, which nothing would advance without
 * pg_leader.  Any other slot only loses the file in which pg_leader records whose slot it is.
 */
void
ctl_setup_remove_slot_copies(const CtlLocal *local, bool is_standby)
{
	const char *slots = ctl_local_data_file(local, "pg_replslot");

	for (char **name = ctl_directory_list(slots); *name; name++)
	{
		const char *slot = ctl_path(slots, *name);
		const char *label = ctl_file_read(ctl_path(slot, SLOT_LABEL_FILE), NULL);

		if (!label)
			continue;
		if (is_standby && strcmp(label, SLOT_COPY_LABEL) == 0)
		{
			/*
			 * Rename the slot's directory first.  The server would not start
			 * with a partly removed slot, but it removes a ".tmp" directory.
			 */
			const char *dropped = psprintf("%s.tmp", slot);

			ctl_file_rename(slot, dropped);
			ctl_file_remove(dropped);
		}
		else
			ctl_file_remove(ctl_path(slot, SLOT_LABEL_FILE));
	}
}

/* The files that the data directory and the state directory had before the server's first start as a node. */
typedef struct FirstStart
{
	const CtlLocal *local;
	const char *state_directory;
	SimpleStringList of_data;
	SimpleStringList of_state;
	bool		had_links;		/* to the files of unlogged relations */
	char	   *control;		/* the bytes of pg_control, or NULL */
} FirstStart;

void
ctl_setup_refuse_undo_in_rejoin(const CtlLocal *local)
{
	if (ctl_file_exists(ctl_local_data_file(local, REJOIN_PLAN_FILE)))
		pg_fatal("cannot undo the changes, as the server has begun to replace its data");
}

/*
 * Undoes the first start as a node: stops the server, and removes the files that pg_leader has created.  That
 * includes standby.signal, since a node always starts as a standby, and a former primary must not remain one.
 * Unlogged relations get their contents back, unless the data remains a node's, whose next start still finds them.
 */
static void
undo_first_start(void *argument)
{
	FirstStart *start = argument;
	const CtlLocal *local = start->local;

	ctl_setup_refuse_undo_in_rejoin(local);
	ctl_postmaster_stop(local);
	ctl_setup_refuse_undo_in_rejoin(local);
	ctl_fates_remove(IN_DATA_DIRECTORY, local->data_directory, UNDO_REMOVES, &start->of_data);
	if (!simple_string_list_member(&start->of_state, ctl_path(start->state_directory, STATE_FILE_NAME)))
		ctl_fates_remove(IN_STATE_DIRECTORY, start->state_directory, UNDO_REMOVES, &start->of_state);
	(void) rmdir(start->state_directory);
	if (!ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)))
	{
		ctl_setup_remove_slot_copies(local, ctl_local_is_standby(local));
		ctl_fates_remove(IN_DATA_DIRECTORY, local->data_directory, UNDO_FORGETS, NULL);
		if (!start->had_links)
			ctl_unlogged_links_give_back(local, start->control);
	}
}

void
ctl_setup_restart(const CtlSetup *setup)
{
	CtlLocal   *local = setup->local;
	FirstStart *start = pg_malloc(sizeof(FirstStart));
	const char *list_of_links = ctl_local_data_file(local, KEPT_UNLOGGED_FILE);
	size_t		length = 0;

	ctl_plan_apply(NULL);
	ctl_unit_apply();
	ctl_postmaster_stop(local);
	ctl_unpublished_unpin(local);
	ctl_new_data_end(local);
	start->local = local;
	start->state_directory = ctl_local_data_file(local, setup->state_directory);
	start->of_data = ctl_fates_list(IN_DATA_DIRECTORY, local->data_directory, UNDO_REMOVES);
	start->of_state = ctl_fates_list(IN_STATE_DIRECTORY, start->state_directory, UNDO_REMOVES);
	start->had_links = simple_string_list_member(&start->of_data, list_of_links);
	simple_string_list_append(&start->of_data, list_of_links);
	start->control = ctl_file_read(ctl_local_data_file(local, CTL_CONTROL_FILE), &length);
	if (length != CTL_CONTROL_SIZE)
		start->control = NULL;
	ctl_steps_on_failure(undo_first_start, start);

	/*
	 * Start without the old command-line options, which have been written to
	 * the configuration.
	 */
	local->start_options.head = local->start_options.tail = NULL;
	ctl_postmaster_start(local);
}

void
ctl_setup_end(const CtlSetup *setup, PGconn *connection)
{
	ctl_steps_keep();
	ctl_file_remove(ctl_path(ctl_local_data_file(setup->local, setup->state_directory), FORGOTTEN));
	ctl_steps_set_unfinished(NULL);
	for (const SimpleStringListCell *cell = setup->changed.head; cell; cell = cell->next)
	{
		const PGresult *row = ctl_sql_try(connection,
										  "SELECT context = 'postmaster' AS needs_restart,"
										  " source = 'command line' AS is_overridden"
										  " FROM pg_settings WHERE lower(name) = lower($1)", cell->val, NULL);

		/*
		 * A setting without a row in pg_settings gets a vaguer warning, since
		 * this session's role may be unable to see all settings.
		 */
		if (PQntuples(row) == 0 || ctl_sql_is(row, "needs_restart") || ctl_sql_is(row, "is_overridden"))
			pg_log_warning("the new value of %s %s when the server is restarted%s", cell->val,
						   PQntuples(row) == 0 ? "may take effect only" : "takes effect",
						   ctl_sql_is(row, "is_overridden") ? " without it on the command line" : "");
	}
}
