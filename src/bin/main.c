/*-------------------------------------------------------------------------
 *
 * main.c
 *		pg_leaderctl: reads the command line, and runs a command.
 *
 * This is a client program that uses libpq.  It shares only src/common with the extension, and
 * otherwise relies on the extension's views and functions, of whichever version is installed.
 * src/README.md describes the folders.  Each folder of commands declares them in its commands.h, which
 * also says where their design is explained.
 *
 * usage/ defines and reads the command line.  Wrong usage ends the program with CTL_USAGE before
 * anything is tried.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "bin/change/commands.h"
#include "bin/client/sql.h"
#include "bin/cluster/members.h"
#include "bin/cluster/print.h"
#include "bin/lib/clock.h"
#include "bin/lib/user.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/json_error.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/process/child.h"
#include "bin/server/local_node.h"
#include "bin/server/lock_files.h"
#include "bin/server/trial.h"
#include "bin/server/unit.h"
#include "bin/show/commands.h"
#include "bin/usage/arguments.h"
#include "common/logging.h"
#include "common/shared_config.h"

#define LOGIN_INTERVAL_US	500000

/* From OpenSSL's crypto.h.  The build needs none of its headers, and libpq may do without it. */
#define OPENSSL_INIT_NO_ATEXIT	0x00080000
typedef int (*InitCrypto) (uint64 options, const void *settings);

/*
 * Flushes the standard output, and returns the exit status.  That is "status", or CTL_CANNOT_TELL if the output
 * could not be written, so that output cut short by a full disk is not taken for a complete answer.
 */
static CtlExit
end_output(CtlExit status)
{
	if (fflush(stdout) != 0 || ferror(stdout))
	{
		pg_log_error("could not write to standard output: %m");
		return CTL_CANNOT_TELL;
	}
	if (status == CTL_YES)
		ctl_json_error_disable();
	return status;
}

/*
 * Sets ctl->node_id to the ID of the node that the user has given by name.  Returns CTL_YES, or else reports an
 * error and returns the exit status.
 */
static CtlExit
resolve_name(Ctl *ctl, const CtlCommand *command)
{
	if ((ctl->node_id = ctl_members_lookup(ctl, ctl->node_name)) >= 0)
		return CTL_YES;

	/*
	 * The name may be unknown because the same command on another host has
	 * already removed or renamed the node.
	 */
	if (ctl->member_count > 0 && command->run == ctl_commands_remove)
		ctl->node_id = ctl_members_find_removed(ctl, -1, ctl->node_name);
	if (command->run == ctl_commands_alter && ctl->local->name)
		ctl->node_id = ctl_members_find_renamed(ctl, ctl->node_name, ctl->local->name);
	if (ctl->node_id >= 0)
		return CTL_YES;
	if (ctl->member_count > 0)
	{
		pg_log_error("the cluster has no node \"%s\"", ctl->node_name);
		pg_log_error_hint("%s", ctl_hint(HINT_SEE_NAMES));
		return CTL_USAGE;
	}
	for (int i = 0; i < ctl->count; i++)
		ctl_print_failure(&ctl->nodes[i]);
	pg_log_error("could not find out which node is \"%s\"", ctl->node_name);
	pg_log_error_hint("%s", ctl_hint(HINT_NAMES_NEED_SERVER));
	return CTL_CANNOT_TELL;
}

/*
 * Returns whether the command waits until any node of the cluster is writable, rather than only the local
 * server.  That is so in a container if the user names no server, since any node may become the primary.  With
 * a timeout of 0 the command is a health check, which concerns the local server alone.
 */
static bool
waits_for_any_primary(const Ctl *ctl, const CtlCommand *command)
{
	return command->run == ctl_commands_wait && ctl->goal == CTL_GOAL_WRITABLE &&
		ctl_wait_limit_us(CTL_WAIT_FOREVER) != 0 && ctl_user_is_in_container() &&
		!ctl->servers->has_host && !ctl->servers->list->hostaddr && !ctl->local->directory;
}

/*
 * Calls ctl_local_node_find() until it finds the node of this host, or the time is up, and returns its last
 * result, the addresses of the other servers.  It waits only if PGDATA is set and at most one server was
 * named.  A node that has yet to join its cluster is not found, as it has no login for the other nodes.
 */
static SimpleStringList
await_login(Ctl *ctl)
{
	CtlWait		wait = ctl_wait_begin(CTL_WAIT_FOREVER);
	SimpleStringList others = ctl_local_node_find(ctl);

	wait.interval_us = LOGIN_INTERVAL_US;
	wait.detail = "The directory of PGDATA has no node with a login for the other nodes.";
	while (!ctl->local_node && ctl->servers->count == 1 && getenv("PGDATA") &&
		   ctl_wait_for(&wait, "this node to join its cluster"))
		others = ctl_local_node_find(ctl);
	return others;
}

/*
 * Finds the node of this host and, if the command needs them, the other members of its cluster.  Also resolves
 * a node that was given by name.  Returns CTL_YES, or the exit status of a failure.
 */
static CtlExit
prepare(Ctl *ctl, const CtlCommand *command)
{
	bool		is_for_cluster = waits_for_any_primary(ctl, command);
	CtlScope	scope = is_for_cluster ? CTL_SCOPE_CLUSTER : command->scope;
	SimpleStringList others = is_for_cluster ? await_login(ctl) : ctl_local_node_find(ctl);
	CtlExit		status = CTL_YES;

	if (scope == CTL_SCOPE_CLUSTER || ctl->node_name)
		ctl_local_node_find_members(ctl, others);
	if (ctl->node_name)
		status = resolve_name(ctl, command);
	while (scope == CTL_SCOPE_SERVERS && ctl->count > ctl->servers->count)
		ctl_query_end(&ctl->nodes[--ctl->count], 1);
	return status;
}

/*
 * Runs a command that asks servers, after completing its context from the connection options.  Returns the exit
 * status.
 */
static CtlExit
run_with_servers(const CtlArguments *arguments)
{
	char	   *error = NULL;
	CtlServers *servers = ctl_servers_read(&arguments->connection, &error);
	Ctl			ctl = arguments->ctl;
	CtlExit		status;
	int			i;

	if (!servers)
	{
		pg_log_error("%s", error);
		ctl_arguments_refuse();
	}
	if ((arguments->command->run == ctl_commands_forget_state ||
		 arguments->command->run == ctl_commands_prepare_stop) && servers->count != 1)
	{
		pg_log_error("\"%s\" acts on one server, not on %d",
					 arguments->command->name, servers->count);
		ctl_arguments_refuse();
	}

	ctl_wait_set_voice(ctl.quiet || ctl.json ? CTL_WAIT_SILENT : CTL_WAIT_AS_NOTICE);
	ctl.command = arguments->command->name;
	ctl.began_us = ctl_clock_now_us();
	ctl.replaced_primary_id = -1;
	ctl.servers = servers;
	ctl.count = servers->count;
	ctl.nodes = pg_malloc0(servers->count * sizeof(CtlNode));
	for (i = 0; i < servers->count; i++)
		ctl.nodes[i].server = &servers->list[i];

	if (ctl.limit_us == 0)
		ctl.limit_us = INT64CONST(1000000) * (servers->connect_timeout_s > 0 ?
											  Min(servers->connect_timeout_s, SECONDS_MAX) : NODE_LIMIT_DEFAULT_S);

	status = prepare(&ctl, arguments->command);
	if (status == CTL_YES)
		status = end_output(arguments->command->run(&ctl));
	ctl_query_end(ctl.nodes, ctl.count);
	return status;
}

/* Runs a command that works on a server or a file of this host.  Returns the exit status. */
static CtlExit
run_on_host(const CtlCommand *command, Ctl *ctl)
{
	CtlExit		status;

	ctl->command = command->name;
	ctl_answer_set_timeout(ctl->timeout_us);
	ctl_say_set_output(ctl->quiet || ctl->json, ctl->verbose || ctl->dry_run);
	if (ctl->local->stop_in_turn)
		ctl_unit_want_turn((int) strtol(ctl->local->stop_in_turn, NULL, 10));
	status = command->run(ctl);
	if (status == CTL_YES && ctl->json)
		ctl_result_print();
	return end_output(status);
}

/*
 * Opens /dev/null, read-only, in place of each standard stream that is closed.  Otherwise the first connections
 * would get those descriptors, and the program's output and errors would be sent to a server.
 */
static void
occupy_standard_streams(void)
{
	int			fd;

	do
		fd = open("/dev/null", O_RDONLY);
	while (fd >= 0 && fd <= STDERR_FILENO);
	if (fd >= 0)
		close(fd);
}

/*
 * Raises the limit on open files as far as is allowed.  Each server takes a socket, and more descriptors while
 * its host name is looked up.
 */
static void
allow_open_files(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
	{
		limit.rlim_cur = limit.rlim_max;
		(void) setrlimit(RLIMIT_NOFILE, &limit);
	}
}

/*
 * Keeps OpenSSL usable until the program has ended.  Our exit handlers talk to servers, in order to undo changes
 * or to leave a queue.  OpenSSL would free its state in an exit handler that it registers at its first use, and
 * which therefore may run before ours.
 */
static void
keep_openssl_at_exit(void)
{
	InitCrypto	init_crypto = (InitCrypto) dlsym(RTLD_DEFAULT, "OPENSSL_init_crypto");

	if (init_crypto)
		(void) init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

int
main(int argc, char **argv)
{
	CtlArguments *arguments;

	occupy_standard_streams();
	keep_openssl_at_exit();
	ctl_child_prepare();
	pg_logging_init(argv[0]);
	setlocale(LC_CTYPE, "");
	if (argc == 2 + TRY_CONFIG_ARGUMENTS && strcmp(argv[1], TRY_CONFIG_OPTION) == 0)
		return ctl_trial_for_server(argv[0], argv + 2);
	if (argc == 3 && strcmp(argv[1], CTL_UNIT_CLEANUP_OPTION) == 0)
		return ctl_lock_files_remove_empty(argv[2]);
	arguments = ctl_arguments_read(argc, argv);
	ctl_wait_set_timeout(arguments->ctl.timeout_us);
	ctl_user_choose_role();
	if (arguments->command->scope != CTL_SCOPE_CONTAINER)
		allow_open_files();
	if (arguments->command->scope == CTL_SCOPE_CLUSTER || arguments->command->scope == CTL_SCOPE_SERVERS)
		return run_with_servers(arguments);
	return run_on_host(arguments->command, &arguments->ctl);
}
