/*-------------------------------------------------------------------------
 *
 * run.c
 *		"pg_leaderctl run": creates a cluster, joins it, or only runs the server.
 *
 * run.h describes the design.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/cluster/roster.h"
#include "bin/join/commands.h"
#include "bin/lib/address.h"
#include "bin/lib/clock.h"
#include "bin/lib/files.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/host_facts.h"
#include "bin/node/new_data.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/run/commands.h"
#include "bin/run/run.h"
#include "bin/server/container.h"
#include "bin/server/installation.h"
#include "bin/server/node_secrets.h"
#include "bin/server/postmaster.h"

#define RETRY_MAX_ROUNDS	10
#define PING_LIMIT_US		(2 * US_PER_S)

/*
 * The outcomes of a roll call: a server was found, or this node may create the
 * cluster.  The first is also the exit status of a child.
 */
#define FOUND_SERVER		10
#define MAY_FOUND			11

/* ----------
 * The volume
 * ----------
 */

/*
 * Records in a file that this node belongs to a cluster, so that it never
 * agrees to the creation of another.  The file is written only if it differs,
 * because an ordinary start must not need free disk space.
 */
static void
observe_membership(const Run *run)
{
	const char *path = ctl_local_node_file(run->local, RUN_PLEDGE_FILE);
	const char *pledge = ctl_file_read(path, NULL);

	if (!pledge || strcmp(pledge, PLEDGE_MEMBER) != 0)
		ctl_file_write(path, PLEDGE_MEMBER);
}

/* ----------
 * A node that is not set up
 * ----------
 */

/* Calls work() in a child process, and ends the program if that fails. */
static void
require(Run *run, void (*work) (Run *run))
{
	if (ctl_run_process_work(run, work) != EXIT_SUCCESS)
		exit(CTL_NO);
}

/* Begins a wait without an end, since a container that ends is only started again. */
static CtlWait
begin_wait(void)
{
	CtlWait		wait = ctl_wait_begin_fixed(CTL_WAIT_FOREVER);

	wait.interval_us = ROLL_CALL_US;
	wait.quiet_us = 0;
	return wait;
}

static void
await_own_address(Run *run)
{
	const char *awaited = psprintf("the name \"%s\" to lead to this host", run->self->host);
	CtlWait		wait = begin_wait();

	wait.detail = "It is unknown, or has the address of another.";
	while (!ctl_address_is_local(run->self->host))
		(void) ctl_wait_for(&wait, awaited);
}

static void
await_round(Run *run)
{
	ctl_clock_pause(ROLL_CALL_US);
}

/*
 * Runs in a child: one round of looking for the cluster.  Exits with
 * FOUND_SERVER if a server runs on another listed node.  Otherwise it asks
 * the other nodes by UDP whether they have data, and sleeps while the parent
 * collects the answers.  The servers are looked for first, because a running
 * server would complain of such a datagram.
 */
static void
look_around(Run *run)
{
	SimpleStringList servers = {0};
	const LoginFailure *ping;

	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node != run->self)
			simple_string_list_append(&servers, ctl_address_join(node->host, node->port));
	}
	ping = ctl_roster_ping(&servers, PING_LIMIT_US);
	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node == run->self)
			continue;
		if (CTL_ROSTER_RUNS(*ping))
		{
			ctl_say("a server runs at %s, so this node joins its cluster", node->name);
			exit(FOUND_SERVER);
		}
		ping++;
	}
	ctl_roll_call_ask(run);
	await_round(run);
}

/*
 * Called when a joining node has first logged in at the cluster.  Records
 * that this node belongs to a cluster.  Finding a server is not enough for
 * that, since an outdated address may lead to a server of any cluster.
 */
static void
observe_login(void *run)
{
	observe_membership(run);
}

static void
join(Run *run)
{
	ctl_commands_join_without_start(run->ctl, run->file, observe_login, run);
}

static void
say_obstacles(const Run *run, CtlWait *wait, const char *obstacles)
{
	char	   *awaited = psprintf("%s to create the cluster", run->nodes->name);
	char	   *reason = psprintf("So far, %s.", obstacles[0] == '\0' ? "all nodes are empty" : obstacles);

	wait->detail = reason;
	ctl_wait_announce(wait, obstacles[0] == '\0' ? awaited : "a server to join, or for all nodes to be empty");
	pg_free(awaited);
	pg_free(reason);
}

/*
 * Repeats roll calls, in which this node looks for a running server and asks
 * all nodes whether they have data, until there is something to do.  Returns
 * FOUND_SERVER if there is a server to join, or MAY_FOUND if this node may
 * take the next step of creating the cluster.
 */
static int
call_roll(Run *run)
{
	CtlWait		wait = begin_wait();
	int			outcome = 0;

	require(run, await_own_address);
	ctl_roll_call_open(run);
	while (outcome != FOUND_SERVER && outcome != MAY_FOUND)
	{
		char	   *obstacles;

		ctl_roll_call_begin(run);
		outcome = ctl_run_process_work(run, look_around);
		obstacles = ctl_roll_call_obstacles(run);
		if (outcome == EXIT_SUCCESS && obstacles[0] == '\0' && run->creation)
			outcome = MAY_FOUND;
		else if (outcome == EXIT_SUCCESS)
			say_obstacles(run, &wait, obstacles);
		pg_free(obstacles);
	}
	close(run->socket);
	run->socket = -1;
	return outcome;
}

/*
 * Creates the cluster's first database in a child process, as a draft that no
 * client can reach yet, and records the ID of this attempt to create the
 * cluster.  If that fails, cleans up and ends the program.
 */
static void
make_draft(Run *run)
{
	ctl_say("all nodes are empty, so this node creates the cluster");
	if (ctl_run_process_work(run, ctl_draft_make) != EXIT_SUCCESS)
	{
		require(run, ctl_draft_discard);
		ctl_fail("no cluster was created", NULL, ctl_hint(HINT_CORRECT_FOR_NEXT_START));
	}
	ctl_file_write(ctl_local_node_file(run->local, RUN_PLEDGE_FILE), run->creation);
	run->has_draft = true;
}

/* Loops until this node has joined a cluster, or has created one.  run.h describes the steps. */
static void
set_up(Run *run)
{
	int			failures = 0;

	ctl_run_options_announce(run);
	ctl_new_data_share_failures();
	if (run->self == run->nodes)
		run->creation = ctl_roll_call_choose_creation(run);
	for (;;)
	{
		if (call_roll(run) == FOUND_SERVER)
		{
			require(run, ctl_draft_discard);
			run->has_draft = false;
			if (ctl_run_process_work(run, join) == EXIT_SUCCESS)
				return;
			failures = Min(failures + 1, RETRY_MAX_ROUNDS);
			ctl_say("could not join; the next attempt is in %d s", failures);
			for (int i = 0; i < failures; i++)
				require(run, await_round);
		}
		else if (!run->has_draft)
			make_draft(run);
		else
			break;
	}
	ctl_draft_publish(run);
	ctl_say("the cluster has been created");
}

/* ----------
 * Each start
 * ----------
 */

/*
 * Ends the program if the data volume belongs to another entry of
 * PG_LEADER_NODES: the server would pose as that node, at an address where no
 * other node looks for it.  Also warns if the volume's secret differs from
 * that of PG_LEADER_SECRET_FILE.
 */
static void
check_identity(const Run *run)
{
	const CtlJoinFile *own = ctl_node_secrets_read(run->local);

	if (own->servers.head && pg_strcasecmp(own->servers.head->val, run->self->name) != 0)
		ctl_fail(psprintf("the volume is that of %s, but this node is %s", own->servers.head->val, run->self->name),
				 NULL, ctl_hint(HINT_MOUNT_OWN_VOLUME));
	if (ctl_host_list_has_other_secret(run, own))
	{
		pg_log_warning("this node keeps its secret, which is not that of PG_LEADER_SECRET_FILE");
		pg_log_warning_detail("With that file, a node that has lost its volume cannot join.");
	}
}

CtlExit
ctl_commands_run(Ctl *ctl)
{
	static Run	run = {.list_name = "PG_LEADER_NODES",.secret_name = "PG_LEADER_SECRET_FILE",.socket = -1};
	HostFacts	facts;
	char	   *password = getenv("POSTGRES_PASSWORD");

	ctl_run_process_begin(&run);
	ctl_host_list_read(&run, ctl, getenv("PG_LEADER_NODES"), getenv("PG_LEADER_SECRET_FILE"),
					   getenv("PG_LEADER_ADDRESS"));
	ctl_draft_read_variables();
	ctl_volume_owner_prepare(&run);
	run.local = ctl_local_find(&run.options);
	run.options.directory = run.local->data_directory;
	ctl_program_keep_environment();
	ctl_run_volume_take(&run);

	require(&run, ctl_draft_discard);
	facts = ctl_host_facts_read(run.local, HOST_LOOK_AT_FILES);
	run.stage = ctl_host_rules_stage(&facts);
	if (!HOST_CAN_START(run.stage))
	{
		set_up(&run);
		ctl_run_volume_clear_data(&run);
	}
	ctl_local_examine(run.local, &run.options);
	if (ctl_postmaster_is_running(run.local))
		ctl_fail(psprintf("a server already runs in data directory \"%s\"", run.local->data_directory), NULL,
				 ctl_hint(HINT_STOP_IT_FIRST));
	observe_membership(&run);
	check_identity(&run);
	ctl_installation_find(run.local, run.local->version);
	if (!ctl_run_process_is_upgrading(&run))
		require(&run, ctl_run_options_apply);

	/*
	 * Hide the password from the server.  Its memory is overwritten too,
	 * since the server could read this process's original environment in
	 * /proc.
	 */
	unsetenv("POSTGRES_PASSWORD");
	if (password)
		memset(password, 0, strlen(password));
	ctl_run_volume_clear_sockets(&run);
	ctl_container_begin_service(run.lock);
	if (ctl_tls_change_is_awaited(&run))
		ctl_run_process_accompany(&run, ctl_tls_change_await);
	ctl_run_process_serve(&run);
	return CTL_NO;
}
