/*-------------------------------------------------------------------------
 *
 * setup_command.c
 *		"pg_leaderctl setup": the one command of a host, for every node and at any time.
 *
 * The command only decides whether to create a cluster (init/commands.h) or to join one (join/commands.h).  A node that
 * is set up repeats its join.  Any other host looks for a primary at which the secret lets it log in, and
 * joins that.  A server that merely runs is no sign of a cluster, as it is for "run", because most
 * hosts have a plain one.
 *
 * As long as it finds no cluster, the host takes part in the roll call (roll_call/roll_call.h):
 *
 * 1. All hosts answer, within one roll call, that they have no database, an unused one, or one in use.
 *    The creator is the one host whose database is in use, or else the first.  Plain standbys have to
 *    stream from a listed host, and be of that database.  If it is in use, each other host then shows that it could
 *    clone it (fitness.h).
 * 2. The creator makes a pledge to its own creation, and each other host makes one when it is asked.
 * 3. The creator makes its server the first node.
 *
 * Unlike "run", it makes no draft, since a database that is in use cannot be thrown away.  So the
 * pledges come first.  From step 3 on, every host knows of the cluster, and a second one can only be
 * created if all hosts are rebuilt.  A pledge is removed when its host has become a node, whose join
 * file and state then show the same.
 *
 * No host is to wait for a creation that cannot succeed.  So each checks its own --set before it waits,
 * and a host that keeps the cluster from being created for any other reason tells the others.
 *
 * without_list.h has the forms of the command that lack a list of hosts.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/init/commands.h"
#include "bin/init/recovery.h"
#include "bin/init/sync_commits.h"
#include "bin/join/commands.h"
#include "bin/join/lost_node.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/found_data.h"
#include "bin/node/held_replay.h"
#include "bin/node/host_facts.h"
#include "bin/node/lost_extension.h"
#include "bin/node/own_settings.h"
#include "bin/node/patroni.h"
#include "bin/output/hint.h"
#include "bin/output/json.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/roll_call/roll_call.h"
#include "bin/server/access.h"
#include "bin/server/changes.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/node_secrets.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "bin/setup/commands.h"
#include "bin/setup/dead_end.h"
#include "bin/setup/fitness.h"
#include "bin/setup/lost_majority.h"
#include "bin/setup/sighting.h"
#include "bin/setup/successor.h"
#include "bin/setup/without_list.h"

/* How long the command waits for a primary or for the other hosts, and how long a dry run does. */
#define LIMIT_US			(600 * US_PER_S)
#define DRY_RUN_LIMIT_US	(15 * US_PER_S)

/* How long a host goes on answering after its last roll call, so that the others can finish theirs. */
#define FAREWELL_US			(3 * ROLL_CALL_US)

#define ANSWER_INTERVAL_US	10000

static Run	this_run = {
	.list_name = "option --nodes",.secret_name = "option --secret-file",
	.takes_databases = true,.has_fixed_address = true,.socket = -1
};

/* The ID of this process while its exit would mean that the creation has failed, and otherwise 0. */
static pid_t creator = 0;

static void compare_secret(const Run *run, const CtlSetup *setup);

/* ----------
 * The roll call
 * ----------
 */

/* Processes the datagrams that arrive for some time. */
static void
answer_for(Run *run, int64 time_us)
{
	CtlWait		wait = ctl_wait_begin_fixed(time_us);

	wait.interval_us = ANSWER_INTERVAL_US;
	do
	{
		bool		has_received;

		do
		{
			has_received = ctl_roll_call_receive(run);
			ctl_fitness_answer(run);
		} while (has_received && !ctl_wait_is_over(&wait));
	} while (ctl_wait_for(&wait, NULL));
}

static RunPledge
find_pledge(const Run *run)
{
	return !run->pledge ? PLEDGE_NONE : strcmp(run->pledge, ctl_roll_call_choose_creation(run)) == 0 ?
		PLEDGE_OWN : PLEDGE_OTHER;
}

/* Holds one roll call, and returns what follows from it. */
static RunStep
call_roll(Run *run)
{
	RunAnswer  *answers = pg_malloc(run->count * sizeof(RunAnswer));
	uint64	   *standby_of = pg_malloc(run->count * sizeof(uint64));
	RunStep		step;

	ctl_roll_call_send_needs(run);
	ctl_roll_call_ask(run);
	answer_for(run, ROLL_CALL_US);
	for (int i = 0; i < run->count; i++)
	{
		answers[i] = run->nodes[i].answer;
		standby_of[i] = run->nodes[i].standby_of;
	}
	step = ctl_roll_call_rules_step(answers, standby_of, run->count, (int) (run->self - run->nodes), run->database,
									find_pledge(run));
	pg_free(standby_of);
	pg_free(answers);
	return run->is_addressed ? STEP_WAIT : step;
}

/*
 * Asks the hosts whether they are still nodes of a cluster that has no leader, and returns the dead end if too few are.
 * A node's own port is its server's, so it asks from another.
 */
static const DeadEnd *
count_survivors(Run *run, Sighting *seen)
{
	bool		has_socket = run->socket >= 0;

	for (RunNode *node = run->nodes; node < run->nodes + run->count; node++)
		node->is_node = simple_string_list_member(&seen->nodes, node->name);
	run->has_draft = false;
	if (!has_socket)
	{
		run->self->answer = ANSWER_NONE;
		run->socket = ctl_address_bind(run->self->host, 0, true);
	}
	ctl_roll_call_ask(run);
	answer_for(run, ROLL_CALL_US);
	for (RunNode *node = run->nodes; node < run->nodes + run->count; node++)
		node->is_node = false;
	if (!has_socket)
	{
		close(run->socket);
		run->socket = -1;
	}
	return ctl_lost_majority_find(run, &seen->leaderless);
}

/* Returns the hosts that have answered that their databases are in use, with commas between them, or NULL. */
static const char *
list_used(const Run *run)
{
	const char *list = NULL;

	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node->answer == ANSWER_IN_USE)
			list = list ? psprintf("%s, %s", list, node->name) : node->name;
	}
	return list;
}

static void
refuse_several_databases(Run *run)
{
	const char *used = list_used(run);

	answer_for(run, FAREWELL_US);
	ctl_fail("more than one host has a database in use",
			 psprintf("These are %s.  A database also counts if its server has crashed or refuses the superuser, "
					  "and may count while it is stopped.",
					  used), ctl_hint(HINT_KEEP_ONE_DATABASE));
}

/* Ends the command at a dead end, and tells the hosts that await a creation.  A dry run only warns, and returns. */
static void
report_dead_end(Run *run, const DeadEnd *end, bool has_cluster)
{
	answer_for(run, FAREWELL_US);
	creator = run->is_dry || has_cluster ? 0 : getpid();
	if (!run->is_dry)
		ctl_fail(end->message, end->detail, end->hint);
	pg_log_warning("%s", end->message);
	pg_log_warning_detail("%s", end->detail);
	pg_log_warning_hint("%s", end->hint);
	ctl_say("nothing was changed; without --dry-run, the command would fail");
	ctl_result_set_text("step", "wait");
}

/* An exit handler.  An interruption skips it, and the others then wait for the command to be repeated. */
static void
report_failed_creation(void)
{
	if (creator == getpid() && !this_run.is_dry)
		ctl_roll_call_report_failure(&this_run);
}

/* Records the other hosts with the roles that they have answered, and fails if commits could not wait for them. */
static void
check_others(const Run *run, CtlSetup *setup)
{
	CtlListedNode *others = pg_malloc(run->count * sizeof(CtlListedNode));
	PGconn	   *connection = NULL;
	char	   *error;

	setup->others = others;
	setup->other_count = 0;
	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node != run->self)
			others[setup->other_count++] = (CtlListedNode)
		{
			node->host, node->port + 1, pg_strdup(node->role)
		};
	}
	if (ctl_postmaster_is_running(run->local))
		connection = ctl_superuser_try_connect(run->local, "postgres", &error);
	ctl_sync_commits_check(setup, connection);
	PQfinish(connection);
}

/* Fails unless the cluster can be created from this host.  That has to show before any host makes a pledge. */
static void
check_creator(Run *run, CtlSetup *setup)
{
	creator = getpid();
	if (strcmp(run->self->role, "voter") != 0)
		ctl_fail(psprintf("this host has the database that is in use, and so cannot be a %s", run->self->role), NULL,
				 ctl_hint(HINT_OMIT_ROLE));
	if (run->volume == ANSWER_IN_USE && ctl_postmaster_port(run->local) != run->self->port)
		ctl_fail(psprintf("the database that is in use has port %d, but is listed as %s",
						  ctl_postmaster_port(run->local), run->self->name), NULL, ctl_hint(HINT_LIST_WITH_PORT));
	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (!ctl_access_may_admit(&run->options.networks, node->host))
			ctl_fail(psprintf("option --allow would lock out %s", node->name), NULL, ctl_hint(HINT_ALLOW_ALL_NODES));
	}
	check_others(run, setup);
	if (run->needs.id && !ctl_fitness_list(run, FITNESS_UNKNOWN))
		ctl_fitness_adopt_tls(run, setup);
	if (run->volume == ANSWER_IN_USE && !run->needs.id)
	{
		run->needs.text = ctl_fitness_describe_needs(run);
		run->needs.id = ctl_hex_random();
	}
	creator = 0;
}

/* Returns the step of a host that would create the cluster: "step", or STEP_WAIT with the reason in the wait. */
static RunStep
await_fitness(const Run *run, RunStep step, CtlWait *wait)
{
	const char *awaited = run->needs.id ? ctl_fitness_list(run, FITNESS_UNKNOWN) : NULL;

	if (!awaited)
		return step;
	wait->detail = psprintf("It has yet to be shown that the database can be cloned on %s.", awaited);
	return STEP_WAIT;
}

/* ----------
 * The decision
 * ----------
 */

/* Does the host only join, because it knows of a cluster? */
static bool
only_joins(const Run *run, const Sighting *seen)
{
	return run->is_addressed || seen->has_cluster;
}

/*
 * Returns whether this host knows of a database from which it can replace its data: from the last roll call, or since
 * it has agreed to a creation.  A node can be replaced only in a cluster that exists.
 */
static bool
knows_source(const Run *run)
{
	return run->options.replace_data && run->options.replaced_id < 0 && !run->options.replaced_name &&
		(find_pledge(run) == PLEDGE_OTHER || list_used(run));
}

/* Records that after a roll call.  Returns whether it is news, which changes this host's own answer. */
static bool
observe_source(Run *run)
{
	bool		has_source = knows_source(run);

	if (has_source == run->has_source)
		return false;
	run->has_source = has_source;
	ctl_roll_call_examine(run);
	return true;
}

/*
 * Returns what the host waits for if it has nothing to ask the others, and otherwise NULL.  A server would complain
 * of such a question.
 */
static const char *
find_awaited(const Run *run, const Sighting *seen)
{
	if (run->socket < 0 || only_joins(run, seen))
		return "a primary";
	if (find_pledge(run) == PLEDGE_OTHER && strchr(run->pledge, '/'))
		return psprintf("%.*s to create the cluster", (int) strcspn(run->pledge, "/"), run->pledge);
	return NULL;
}

/* Returns what the host waits for after a roll call. */
static const char *
describe_wait(const Run *run, RunStep step)
{
	if (step == STEP_FOLLOW)
		return psprintf("%s to create the cluster", list_used(run) ? list_used(run) : run->nodes->name);
	return "a primary, or for all hosts to agree on a new cluster";
}

/* Returns sentences on why that roll call has not led to a cluster. */
static const char *
describe_obstacles(const Run *run, RunStep step, const Sighting *seen)
{
	const char *obstacles = ctl_roll_call_obstacles(run);
	const char *text = step == STEP_FOLLOW ? "All hosts have answered, and that one has not begun yet." :
	obstacles[0] != '\0' ? psprintf("So far, %s.", obstacles) : "The hosts have yet to confirm the creation.";

	if (run->volume == ANSWER_BOUND && ctl_file_exists(run->local->node_directory))
		text = psprintf("%s  Node directory \"%s\" is left from a cluster.  %s", text, run->local->node_directory,
						ctl_hint(HINT_MOUNT_OR_START_OVER));
	return seen->refusal ? psprintf("%s  %s", text, seen->refusal) : text;
}

/* Have nodes answered, of which none holds the lease? */
static bool
is_leaderless(const Sighting *seen)
{
	return seen->leaderless.name && !seen->has_leader;
}

/* Is a node's configuration all that is left of it?  Its volume may be missing, with a package's database beneath. */
static bool
is_only_configured(const CtlLocal *local)
{
	return ctl_identity_node_id(local) >= 0 && !ctl_file_exists(ctl_local_node_file(local, NODE_SECRET_FILE)) &&
		!ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE));
}

/* Does a node's configuration lead to a database that is of another cluster, or that has never been a node's? */
static bool
has_other_data(const Run *run, const CtlSetup *setup, const Sighting *seen)
{
	const CtlLocal *local = run->local;

	if (run->options.replace_data)
		return false;
	if (run->is_member)
		return ctl_recovery_has_other_owner(setup);

	/* If there were a primary, the join would judge the data. */
	return is_leaderless(seen) && is_only_configured(local) &&
		!ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.witness", false) &&
		ctl_file_exists(ctl_local_data_file(local, "PG_VERSION"));
}

/* Fails for what would keep this host from becoming a node of any cluster. */
static void
check_own_part(const Run *run, const CtlSetup *setup)
{
	ctl_setup_check_settings(setup, run->self->host, strcmp(run->self->role, "witness") == 0);
	if (run->options.replace_data || !ctl_found_is_plain_standby(run->local))
		return;
	ctl_patroni_check_gone(run->local, NULL);
	ctl_held_replay_check_join(run->local);
}

/*
 * Waits until there is a cluster to join, or this host is to create one, and returns that step: STEP_FOLLOW or
 * STEP_CREATE.  A dry run may also return STEP_WAIT, after it has said what would happen.
 */
static RunStep
decide(Run *run, CtlSetup *setup)
{
	bool		holds_port = ctl_identity_node_id(run->local) >= 0 && ctl_postmaster_is_running(run->local);
	CtlWait		wait = ctl_wait_begin(run->is_dry ? DRY_RUN_LIMIT_US : LIMIT_US);
	const char *awaited = NULL;
	bool		is_other_data;
	Sighting	seen;

	do
	{
		RunStep		step = STEP_WAIT;
		const DeadEnd *end = NULL;

		/*
		 * No primary is found without the extension, and this server may be
		 * elected at any time.
		 */
		if (run->is_member && !run->options.replace_data && !ctl_lost_extension_restore(setup))
		{
			ctl_result_set_text("step", "join");
			return STEP_WAIT;
		}

		/* If a cluster refuses the login, the join explains that. */
		seen = ctl_sighting_look(run, setup, &wait);
		setup->listed_primary = seen.primary;
		if (seen.primary || (run->is_addressed && seen.refusal && !seen.has_cluster && !seen.has_busy_server))
			return STEP_FOLLOW;
		if (run->is_member && seen.refuses_self && !seen.has_cluster && !seen.has_busy_server)
		{
			ctl_recovery_refuse_other_data(setup);
			ctl_fail("no node accepts the nodes' login, not even that of this host", seen.refusal,
					 ctl_hint(HINT_FINISH_OR_REPAIR_LOGIN));
		}
		if (run->failed_creator)
			ctl_fail(psprintf("%s could not create the cluster", run->failed_creator), NULL,
					 ctl_hint(HINT_CORRECT_CREATOR));

		/* Once, before the first wait. */
		if (!awaited)
			check_own_part(run, setup);
		if (!run->is_member)
			ctl_host_facts_check_port(setup, run->self->host, run->self->port);
		if (run->socket < 0 && !run->is_member && !holds_port)
			ctl_roll_call_open(run);
		if (only_joins(run, &seen))
			run->volume = Min(run->volume, ANSWER_BOUND);
		ctl_roll_call_begin(run);
		awaited = find_awaited(run, &seen);
		wait.detail = ctl_sighting_describe(&seen);
		is_other_data = has_other_data(run, setup, &seen);
		if (is_other_data)
			wait.detail = psprintf("The data in \"%s\" is not from this node's cluster.  %s",
								   run->local->data_directory, wait.detail);
		if (is_leaderless(&seen))
			end = count_survivors(run, &seen);
		else if (awaited)
			answer_for(run, ROLL_CALL_US);
		else
		{
			step = call_roll(run);
			if (observe_source(run))
				step = STEP_WAIT;
			else
				end = ctl_dead_end_find(run, step);
			awaited = describe_wait(run, step);
			wait.detail = describe_obstacles(run, step, &seen);
		}

		if (end)
		{
			report_dead_end(run, end, seen.has_cluster);
			return STEP_WAIT;
		}
		if (step == STEP_REFUSE)
			refuse_several_databases(run);
		if (step >= STEP_PLEDGE)
		{
			check_creator(run, setup);
			step = await_fitness(run, step, &wait);
		}

		/* A dry run stays until it has been asked about the database. */
		if (run->is_dry && step == STEP_FOLLOW && list_used(run) && !run->heard.is_met)
			step = STEP_WAIT;
		if (run->is_dry && step != STEP_WAIT)
		{
			answer_for(run, FAREWELL_US);
			if (step != STEP_FOLLOW)
				return STEP_CREATE;
			break;
		}
		if (step == STEP_CREATE)
			return step;
		if (step == STEP_PLEDGE)
			ctl_roll_call_pledge(run, ctl_roll_call_choose_creation(run));
		run->has_draft = step >= STEP_PLEDGE;
		ctl_wait_announce(&wait, awaited);
	} while (!ctl_wait_is_over(&wait));

	compare_secret(run, setup);
	if (run->is_dry)
	{
		ctl_say("nothing was changed; without --dry-run, the command would wait for %s.  %s", awaited, wait.detail);
		ctl_result_set_text("step", "wait");
		return STEP_WAIT;
	}
	ctl_wait_give_up(&wait, awaited);
	if (!run->is_member && !only_joins(run, &seen) && find_pledge(run) == PLEDGE_OTHER)
	{
		const char *path = ctl_local_node_file(run->local, RUN_PLEDGE_FILE);

		ctl_fail(psprintf("gave up waiting for %s", awaited),
				 psprintf("This host has agreed to that in file \"%s\".", path),
				 ctl_hint_with(HINT_REPEAT_WITH_FORMER_LIST, path));
	}
	ctl_fail(psprintf("gave up waiting for %s", awaited), wait.detail,
			 ctl_hint(is_other_data && !run->is_member && !ctl_found_is_unused(run->local) ? HINT_MOUNT_START_OR_KEEP :
					  is_other_data ? HINT_MOUNT_OR_START_NODES :
					  is_leaderless(&seen) && seen.refusal ? HINT_START_NODES_OR_NAME_JOIN_FILE :
					  is_leaderless(&seen) ? HINT_START_NODES_OR_RECOVER :
					  seen.unlisted && !seen.has_leader ? HINT_LIST_OWN_PRIMARY :
					  seen.refusal ? HINT_RUN_ON_ALL_HOSTS_OR_NAME_JOIN_FILE :
					  seen.removed && !seen.has_leader ? HINT_LIST_MEMBERS_OR_RECOVER :
					  is_only_configured(run->local) ? HINT_MOUNT_OR_RUN_ON_ALL_HOSTS : HINT_RUN_ON_ALL_HOSTS));
}

/* ----------
 * What the command leaves as it is
 * ----------
 */

/* Warns that a member differs from what an option declares, and adds that to the key "differences" of --json. */
static void
report_difference(const char *option, const char *warning, const char *hint)
{
	static PQExpBuffer json = NULL;

	pg_log_warning("%s", warning);
	pg_log_warning_hint("%s", hint);
	if (!json)
	{
		json = createPQExpBuffer();
		ctl_json_open(json, '[');
	}
	ctl_json_open(json, '{');
	ctl_json_key(json, "option");
	ctl_json_text(json, option);
	ctl_json_key(json, "warning");
	ctl_json_text(json, warning);
	ctl_json_key(json, "hint");
	ctl_json_text(json, hint);
	appendPQExpBufferChar(json, '}');
	ctl_result_set_json("differences", psprintf("%s]", json->data));
}

static void
compare_secret(const Run *run, const CtlSetup *setup)
{
	if (ctl_host_list_has_other_secret(run, setup->file))
		report_difference("--secret-file", "this node keeps its secret, which is not that of option --secret-file",
						  ctl_hint_with(HINT_NAME_OR_CHANGE_SECRET, ctl_local_node_file(run->local, NODE_JOIN_FILE)));
	else if (strcmp(setup->file->password, run->file->password) != 0)
		report_difference("--secret-file", "this node keeps its password, which is not that of option --secret-file",
						  ctl_hint_with(HINT_NAME_JOIN_FILE, ctl_local_node_file(run->local, NODE_JOIN_FILE)));
}

/* Reports where the node that the join has found or made is not as declared.  "role" is NULL if none was given. */
static void
compare_identity(const Run *run, const CtlSetup *setup, const char *role)
{
	const RunNode *self = run->self;
	int			id = setup->node_id;

	if (role && strcmp(role, setup->role) != 0)
		report_difference("--role", psprintf("node %d stays a %s, although option --role says %s", id, setup->role,
											 role),
						  setup->is_witness || strcmp(role, "witness") == 0 ?
						  ctl_hint_with(HINT_CHANGE_ROLE_AND_DATA, role) :
						  ctl_hint_with(HINT_ALTER_AS_DECLARED, psprintf("%d --role=%s", id, role)));
	if (!ctl_lost_node_has_address(setup, self->host))
		report_difference("--nodes", psprintf("node %d keeps its address %s, although it is listed as %s", id,
											  setup->host, self->name),
						  ctl_hint_with(HINT_ALTER_AS_DECLARED,
										psprintf("%d --address=%s", id,
												 ctl_address_join(self->host, setup->udp_port))));
	if (setup->pg_port != self->port)
		report_difference("--nodes", psprintf("node %d keeps its port %d, although it is listed as %s", id,
											  setup->pg_port, self->name),
						  ctl_hint_with(HINT_CHANGE_PORT, psprintf("%d", self->port)));
}

/* ----------
 * The command
 * ----------
 */

/*
 * Makes the command use the address, the role and the secrets that a member has.  Other commands change these, and
 * a repeated setup must not take that back.  Only the primary can tell whether the node is still a member, so the
 * given options are kept for the case that it is not.
 */
static void
keep_identity(Run *run, CtlSetup *setup)
{
	CtlJoinFile *own = ctl_node_secrets_read(run->local);
	CtlLocalOptions *given = pg_malloc(sizeof(CtlLocalOptions));

	*given = run->options;
	setup->options_if_removed = given;
	run->options.address = run->options.role = NULL;
	run->options.pg_port = 0;
	if (!own->secret || !own->password)
		return;
	own->servers = run->file->servers;
	own->has_own_secret = true;
	setup->file = own;
}

/* Returns what is to be done with this host, as decide() does. */
static RunStep
choose_step(Run *run, CtlSetup *setup)
{
	CtlLocal   *local = run->local;
	const HostFacts facts = ctl_host_facts_read(local, HOST_LOOK_AT_FILES);

	run->stage = ctl_host_rules_stage(&facts);
	run->is_member = HOST_CAN_START(run->stage);

	/* A wait would keep the UDP port from the server when its data is back. */
	ctl_host_facts_check_loss(setup, &facts);
	if (facts.has_database)
		ctl_installation_find(local, local->version);
	run->pledge = ctl_file_read(ctl_local_node_file(local, RUN_PLEDGE_FILE), NULL);
	run->needs_source = run->options.replace_data || run->options.replaced_id >= 0 || run->options.replaced_name;
	run->has_source = knows_source(run);
	if (run->is_member)
	{
		bool		starts = !run->options.replace_data;

		keep_identity(run, setup);
		if (starts && run->stage == HOST_MEMBER && !ctl_postmaster_is_running(local))
			starts = !ctl_successor_answers(setup, setup->file, run->file);
		if (starts && run->is_dry && !ctl_postmaster_is_running(local))
		{
			ctl_say("nothing was changed; without --dry-run, the command would start the server");
			ctl_result_set_text("step", "start");
			return STEP_WAIT;
		}

		/* An interrupted creator goes on.  It began only with all pledges. */
		if (find_pledge(run) == PLEDGE_OWN)
			return STEP_CREATE;
		if (run->stage != HOST_MEMBER)
			ctl_fail("an earlier command has not finished making a cluster here", NULL, ctl_hint(HINT_FINISH_SETUP));
		if (starts)
			ctl_own_settings_start_member(local, run->is_dry);
	}
	ctl_setup_choose_tls(setup, setup->file->tls);
	return decide(run, setup);
}

/* Does for a list what ctl_without_list_decide() does without one. */
static SetupStep
decide_by_list(Run *run, CtlSetup *setup)
{
	RunStep		step = choose_step(run, setup);

	if (run->socket >= 0)
		close(run->socket);
	if (step == STEP_WAIT)
		return SETUP_WAIT;
	compare_secret(run, setup);

	/* The hosts that create a cluster together get their IDs by the list. */
	if (step == STEP_CREATE || (run->pledge && strchr(run->pledge, '/')))
		setup->listed_id = (int) (run->self - run->nodes);
	return step == STEP_CREATE ? SETUP_CREATE : SETUP_JOIN;
}

CtlExit
ctl_commands_setup(Ctl *ctl)
{
	Run		   *run = &this_run;
	const char *role = ctl->local->role;
	bool		is_lone = ctl_host_list_is_lone(ctl->local);
	bool		has_list = ctl->local->nodes && !is_lone;
	CtlSetup   *setup;
	SetupStep	step;

	/* Read the secrets before the program changes its user and directory. */
	if (has_list)
		ctl_host_list_read(run, ctl, ctl->local->nodes, ctl->local->secret_file, ctl->local->address);
	else
	{
		run->options = *ctl->local;
		run->file = ctl_without_list_read(&run->options);
		ctl->local = &run->options;
	}

	/* Find the server, and leave data alone that awaits another command. */
	run->setup = setup = ctl_setup_begin(ctl);
	run->local = setup->local;
	run->is_dry = ctl->dry_run;
	setup->file = run->file;
	ctl_changes_refuse_upgrade(run->local);
	if (!run->options.replace_data)
		ctl_recovery_refuse(run->local);

	/* Decide what this host is to do.  With a list, that may take a wait. */
	ctl_result_set_json("differences", "[]");
	atexit(report_failed_creation);
	step = has_list ? decide_by_list(run, setup) : ctl_without_list_decide(setup, &run->options, is_lone);
	if (step != SETUP_WAIT)
		ctl_result_set_text("step", step == SETUP_CREATE ? "create" : "join");

	switch (step)
	{
		case SETUP_WAIT:
			ctl_result_mark_changed();
			break;
		case SETUP_CREATE:
			creator = has_list ? getpid() : 0;
			ctl_commands_init_with(setup);
			creator = 0;
			break;
		case SETUP_UPDATE:
			ctl_commands_init_with(setup);
			if (!ctl->dry_run)
				ctl_without_list_check_password(setup);
			break;
		case SETUP_JOIN:
			ctl_commands_join_with(setup, setup->file);
			if (has_list)
				compare_identity(run, setup, role);
			break;
	}

	/* The node's own files now show its cluster, as the pledge has done. */
	if (run->pledge)
		ctl_result_mark_changed();
	if (run->pledge && !run->is_dry)
		ctl_file_remove(ctl_local_node_file(run->local, RUN_PLEDGE_FILE));
	return CTL_YES;
}
