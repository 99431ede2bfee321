/*-------------------------------------------------------------------------
 *
 * former_servers.c
 *		Keeps a new cluster that is made from a backup from harming a cluster that still runs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/roster.h"
#include "bin/init/former_servers.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/found_data.h"
#include "bin/node/rules.h"
#include "bin/output/hint.h"
#include "bin/server/identity.h"
#include "bin/server/plan.h"
#include "common/server_files.h"
#include "common/shared_config.h"

#define HOOK_SETTING	"pg_leader.on_leader_change"
#define CLEANUP_SETTING	"archive_cleanup_command"
#define WORKERS_SETTING	"max_logical_replication_workers"

static void
add_server(SimpleStringList *servers, const char *host, int port)
{
	const char *server = ctl_address_join(host, port);

	if (port > 0 && !simple_string_list_member(servers, server))
		simple_string_list_append(servers, server);
}

/*
 * Adds a node whose TCP port is "port".  If that is 0, the port is guessed: most nodes have the same as this
 * server, or the one just below their UDP port, which is the default of "init".
 */
static void
add_node(const CtlSetup *setup, SimpleStringList *servers, const char *host, int udp_port, int port)
{
	add_server(servers, host, port != 0 ? port : setup->pg_port);
	add_server(servers, host, port != 0 ? port : udp_port - 1);
}

/* Returns the TCP port that the text of SERVER_LIST_FILE has for the node with that UDP address, or 0. */
static int
find_port(const char *list, const char *host, int udp_port)
{
	const char *start = psprintf("\n%s %d ", host, udp_port);
	const char *line = strstr(psprintf("\n%s", list), start);

	return line ? (int) strtol(line + strlen(start), NULL, 10) : 0;
}

CtlFormerServers
ctl_former_servers_find(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;
	const char *text = ctl_file_read(ctl_local_data_file(local, SERVER_LIST_FILE), NULL);
	const char *list = text ? text : "";
	FoundMembers members = ctl_found_members(setup->state_directory);
	const char *owner = ctl_file_read(ctl_local_data_file(local, OWNER_FILE), NULL);
	CtlFormerServers servers = {0};

	/*
	 * A node whose secrets were moved out of the data directory has left its
	 * state there.
	 */
	if (!members.addresses.head && ctl_path_within(ctl_local_data_file(local, INNER_NODE_DIRECTORY),
												   ctl_identity_state_directory(local)))
		members = ctl_found_members(ctl_identity_state_directory(local));
	servers.is_one_cluster = owner && members.addresses.head && strtou64(owner, NULL, 10) == members.cluster_id;
	for (char *rest = pg_strdup(list); rest;)
	{
		char	   *line = strsep(&rest, "\n");
		const char *host = strsep(&line, " ");
		int			udp_port = line ? (int) strtol(line, NULL, 10) : 0;

		if (udp_port > 0)
			add_node(setup, &servers.of_data, host, udp_port, find_port(list, host, udp_port));
	}
	for (const SimpleStringListCell *cell = members.addresses.head; cell; cell = cell->next)
	{
		int			udp_port;
		const char *host = ctl_address_split(cell->val, &udp_port);

		add_node(setup, &servers.of_host, host, udp_port, find_port(list, host, udp_port));
	}

	/*
	 * The join file is used only if the member list is lost, as it may name
	 * servers that have left the cluster long ago.
	 */
	if (!members.addresses.head)
		servers.of_host = setup->file->servers;
	return servers;
}

/* A CtlRewriter that changes nothing, but adds each setting to a SimpleStringList, as NAME=VALUE. */
static const char *
list_setting(const char *name, const char *value, void *list)
{
	simple_string_list_append(list, psprintf("%s=%s", name, value));
	return value;
}

/*
 * Returns whether the planned configuration has the former cluster's command for that setting.  A command of
 * option --set counts only if it repeats that of the shared configuration in the data.
 */
static bool
inherits_command(const CtlSetup *setup, const CtlEditor *editor, const char *name)
{
	const char *command = ctl_editor_get(editor, name, "");
	const char *text = ctl_plan_read(ctl_local_data_file(setup->local, SHARED_CONFIG_FILE), NULL);
	SimpleStringList shared = {0};

	(void) ctl_editor_rewrite(text ? text : "", list_setting, &shared);
	return command[0] != '\0' &&
		(!ctl_setup_given(setup, name) || simple_string_list_member(&shared, psprintf("%s=%s", name, command)));
}

static bool
inherits_archive(const CtlSetup *setup, const CtlEditor *editor)
{
	return ctl_setup_archives(editor) &&
		(inherits_command(setup, editor, "archive_command") || inherits_command(setup, editor, "archive_library"));
}

/*
 * Returns a sentence on how the planned cluster would harm the one that its data comes from, or NULL if it
 * would not.  Sets *options to the options that avoid all such harm.
 */
static const char *
find_harm(const CtlSetup *setup, const CtlFormerServers *servers, const char **options)
{
	const CtlEditor *editor = ctl_local_editor(setup->local);
	const RecoveryHarmFacts facts = {
		.archives = inherits_archive(setup, editor),
		.cleans_up = inherits_command(setup, editor, CLEANUP_SETTING),
		.runs_hook = inherits_command(setup, editor, HOOK_SETTING),
		.subscribes = servers->has_subscriptions && ctl_editor_get_integer(editor, WORKERS_SETTING, 1) > 0
	};

	*options = psprintf("%s%s%s%s", facts.archives ? " --set=archive_mode=off" : "",
						facts.cleans_up ? " --set=" CLEANUP_SETTING "=" : "",
						facts.runs_hook ? " --set=" HOOK_SETTING "=" : "",
						facts.subscribes ? " --set=" WORKERS_SETTING "=0" : "");
	return ctl_rules_recovery_harm(&facts);
}

static bool
is_own(const CtlSetup *setup, const char *server)
{
	int			port;
	const char *host = ctl_address_split(server, &port);

	return port == setup->pg_port && (ctl_address_is_same(host, setup->host) || ctl_address_is_of_interface(host));
}

const LoginFailure *
ctl_former_servers_ping(const SimpleStringList *servers, int64 limit_us)
{
	CtlWait		wait = ctl_wait_backdate(ctl_wait_begin(limit_us));
	bool		is_short = ctl_wait_limit_us(limit_us) > 0 && ctl_wait_limit_us(limit_us) < limit_us;
	int64		ping_us = is_short ? ctl_wait_shortened_us(limit_us) : limit_us;
	CtlWait		ping_wait = ctl_wait_begin_fixed(ping_us);
	const LoginFailure *ping = ctl_roster_ping(servers, ping_us);
	const LoginFailure *outcome = ping;
	const char *silent = NULL;

	for (const SimpleStringListCell *cell = servers->head; cell; cell = cell->next, outcome++)
	{
		if (!CTL_ROSTER_RUNS(*outcome) && *outcome != LOGIN_FAILURE_NOT_LISTENING)
			silent = silent ? psprintf("%s, %s", silent, cell->val) : cell->val;
	}

	/*
	 * A ping may also have given up one address of a host too early, and then
	 * have been refused at the next.
	 */
	if (is_short && ctl_wait_is_over(silent ? &wait : &ping_wait))
	{
		ctl_wait_give_up(&wait, psprintf("an answer from %s", silent ? silent : "all addresses"));
		ctl_fail("could not find out in time whether the other servers are running",
				 psprintf("A server counts as silent only after %g s.", limit_us / 1e6),
				 ctl_hint(HINT_ALLOW_TIME_TO_LISTEN));
	}
	return ping;
}

/*
 * Judges the outcome of a ping, and fails with the given detail and hint if the server runs.  Any answer counts,
 * also a refused login.  Returns true if its host reports that nothing listens at its port, and false if the host
 * is silent.
 */
static bool
is_stopped(const char *server, LoginFailure ping, const char *detail, const char *hint)
{
	if (CTL_ROSTER_RUNS(ping))
		ctl_fail(psprintf("server %s of the former cluster is still running", server), detail, hint);
	return ping == LOGIN_FAILURE_NOT_LISTENING;
}

const char *
ctl_former_servers_check(const CtlSetup *setup, const CtlFormerServers *servers)
{
	const char *options;
	const char *harm = find_harm(setup, servers, &options);
	const char *hint = ctl_hint_with(HINT_STOP_OR_SEPARATE, options);
	SimpleStringList of_host = servers->of_host;
	SimpleStringList others = {0};
	const LoginFailure *ping;
	const char *silent = NULL;

	for (const SimpleStringListCell *cell = of_host.head; cell; cell = cell->next)
	{
		if (!is_own(setup, cell->val))
			simple_string_list_append(&others, cell->val);
	}
	for (const SimpleStringListCell *cell = servers->of_data.head; cell; cell = cell->next)
	{
		if (harm && !simple_string_list_member(&of_host, cell->val) && !is_own(setup, cell->val))
			simple_string_list_append(&others, cell->val);
	}
	ping = ctl_former_servers_ping(&others, ctl_roster_default_limit_us());
	for (const SimpleStringListCell *cell = others.head; cell; cell = cell->next, ping++)
	{
		bool		is_of_host = simple_string_list_member(&of_host, cell->val);

		if (!is_stopped(cell->val, *ping, is_of_host ? "The new cluster would take the place of that one." : harm,
						is_of_host ? ctl_hint(HINT_STOP_FORMER_CLUSTER) : hint))
			silent = silent ? psprintf("%s, %s", silent, cell->val) : cell->val;
	}
	if (silent)
		return psprintf("There is no answer from %s.", silent);
	return harm && !servers->is_one_cluster && !servers->of_data.head ?
		"The backup does not name the servers of its cluster." : NULL;
}

void
ctl_former_servers_check_source(const CtlSetup *setup)
{
	CtlFormerServers servers = {.of_data = ctl_former_servers_find(setup).of_data};

	(void) ctl_former_servers_check(setup, &servers);
}
