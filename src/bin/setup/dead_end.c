/*-------------------------------------------------------------------------
 *
 * dead_end.c
 *		Recognizes from a roll call that "pg_leaderctl setup" would wait in vain.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/files.h"
#include "bin/output/hint.h"
#include "bin/setup/dead_end.h"
#include "bin/setup/fitness.h"

#define NO_CLUSTER	"no listed host has a cluster to join, and this host cannot take part in a new one"

static const DeadEnd *
dead_end(const char *message, const char *detail, const char *hint)
{
	const DeadEnd end = {message, detail, hint};

	return memcpy(pg_malloc(sizeof(end)), &end, sizeof(end));
}

/* Returns the hosts that have standbys of another database than the given one, with commas between them. */
static const char *
list_standbys(const Run *run, uint64 except)
{
	const char *list = NULL;

	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node->standby_of != 0 && node->standby_of != except)
			list = list ? psprintf("%s, %s", list, node->name) : node->name;
	}
	return list;
}

/*
 * Returns whether all listed hosts are waiting as this one is, or one of them has given up.  None of them has a
 * primary to join then.
 */
static bool
is_nobody_else_awaited(const Run *run)
{
	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node->answer < ANSWER_HAS_DATA)
			return run->failed_creator != NULL;
	}
	return true;
}

const DeadEnd *
ctl_dead_end_find(const Run *run, RunStep step)
{
	const CtlLocal *local = run->local;
	const char *unfit = ctl_fitness_list(run, FITNESS_LACKING);

	if (unfit)
		return dead_end(psprintf("%s could not clone the database, or join with it", unfit),
						"The server has not been restarted.", ctl_hint(HINT_CORRECT_CREATOR));
	if (step == STEP_LACK_PRIMARY)
		return dead_end("no listed host has the primary of the standbys",
						psprintf("There are standbys on %s, and this command never promotes one.",
								 list_standbys(run, 0)), ctl_hint(HINT_LIST_PRIMARY_OR_RECOVER));
	if (step == STEP_REFUSE_STANDBY)
		return dead_end("a listed host has a standby of another database",
						psprintf("The database that is in use is this host's, and not that of %s.",
								 list_standbys(run, run->database)), ctl_hint(HINT_CORRECT_LIST_OF_STANDBYS));
	if (step == STEP_FOLLOW && run->pledge && strcmp(run->pledge, ctl_roll_call_choose_creation(run)) == 0)
		return dead_end("another host would now create the cluster, but an earlier run has chosen this one",
						"No host changes its choice by itself, since two clusters could then be created.",
						ctl_hint_with(HINT_REMOVE_PLEDGES, ctl_local_node_file(local, RUN_PLEDGE_FILE)));
	if (run->is_addressed || !is_nobody_else_awaited(run))
		return NULL;
	if (run->is_stray_standby)
		return dead_end("this standby does not stream from a listed host",
						"It may have commits that the listed hosts lack, and this command never promotes a standby.",
						ctl_hint(HINT_LIST_SOURCE_OR_RECOVER));
	if (run->self->answer == ANSWER_HAS_DATA)
		return dead_end(NO_CLUSTER,
						psprintf("Directory \"%s\" has the data of a former node, or files that are not a database.",
								 local->data_directory), ctl_hint(HINT_RECOVER_OR_MOVE_AWAY));
	if (run->needs_source && !run->has_source)
	{
		bool		replaces_node = run->options.replaced_id >= 0 || run->options.replaced_name;
		const char *option = replaces_node ? "--replace" : "--replace-data";

		return dead_end(NO_CLUSTER,
						psprintf("Option %s needs a cluster%s.", option,
								 replaces_node ? "" : ", or a database that is in use on another host"),
						ctl_hint_with(HINT_CREATE_WITHOUT_OPTION, option));
	}
	if (run->self->answer == ANSWER_BOUND && ctl_file_exists(local->node_directory))
		return dead_end(NO_CLUSTER,
						psprintf("Node directory \"%s\" is left from a former cluster.", local->node_directory),
						ctl_hint(HINT_MOUNT_OR_START_OVER));
	return NULL;
}
