/*-------------------------------------------------------------------------
 *
 * main.c
 *		pg_leaderctl: reads the command line, and runs a command.
 *
 * A program of libpq's.  Of the extension's sources it has only src/common; what it goes by
 * are the extension's views and functions, of whichever version.  Each folder explains its
 * design in one place:
 *
 * 	cluster/commands.h		commands that ask the servers of a cluster, from any host
 * 	node/commands.h			init, join, reinit, leave and secret, on a server of this host
 * 	switchover/switchover.c	a planned change of primary, with PgBouncer
 * 	check/check.h			whether the cluster would survive a failover
 *
 * output/ has two independent writers, of JSON and of tables.
 *
 * usage/ defines and reads the command line.  Wrong usage ends the program with CTL_USAGE
 * before anything is tried.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "bin/cluster/commands.h"
#include "bin/node/steps.h"
#include "bin/usage/arguments.h"
#include "common/logging.h"

/* A full disk must not look like an answer. */
static CtlExit
end_output(CtlExit status)
{
	if (fflush(stdout) == 0 && !ferror(stdout))
		return status;
	pg_log_error("could not write to standard output: %m");
	return CTL_CANNOT_TELL;
}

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
	if (arguments->command->run == ctl_commands_forget_state && servers->count != 1)
	{
		pg_log_error("\"%s\" acts on one server, not on %d",
					 arguments->command->name, servers->count);
		ctl_arguments_refuse();
	}

	ctl.servers = servers;
	ctl.count = servers->count;
	ctl.nodes = pg_malloc0(servers->count * sizeof(CtlNode));
	for (i = 0; i < servers->count; i++)
		ctl.nodes[i].server = &servers->list[i];

	if (ctl.limit_us == 0)
		ctl.limit_us = INT64CONST(1000000) * (servers->connect_timeout_s > 0 ? Min(servers->connect_timeout_s, SECONDS_MAX) : NODE_LIMIT_DEFAULT_S);

	status = end_output(arguments->command->run(&ctl));
	ctl_query_end(ctl.nodes, ctl.count);
	return status;
}

/*
 * Standard streams that are closed get a file that cannot be written, or the
 * first connections would take their place, and what is printed or complained
 * of would go to a server.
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

/* Each server takes a socket, and more while its name is looked up. */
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

int
main(int argc, char **argv)
{
	CtlArguments *arguments;

	occupy_standard_streams();
	allow_open_files();
	pg_logging_init(argv[0]);
	setlocale(LC_CTYPE, "");
	arguments = ctl_arguments_read(argc, argv);
	if (arguments->command->scope != CTL_SCOPE_HOST && arguments->command->scope != CTL_SCOPE_FILE)
		return run_with_servers(arguments);
	ctl_steps_set_output(arguments->ctl.quiet, arguments->ctl.verbose || arguments->ctl.dry_run);
	return end_output(arguments->command->run(&arguments->ctl));
}
