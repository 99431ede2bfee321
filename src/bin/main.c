/*-------------------------------------------------------------------------
 *
 * main.c
 *		Shows, from outside, how the nodes of a cluster see it, and tells its
 *		leader to hand over.
 *
 * A program of libpq's, which knows nothing of the extension's sources: what
 * it has to go by are the extension's views and functions.  This file reads
 * the command line.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <limits.h>
#include <math.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/logging.h"
#include "common/string.h"
#include "bin/cluster/commands.h"
#include "bin/node/secret.h"
#include "bin/output/steps.h"
#include "getopt_long.h"

#define NODE_LIMIT_DEFAULT_S	3
#define WATCH_DEFAULT_S			2
#define PAUSE_DEFAULT_S			5
#define SECONDS_MAX				86400

/* Options that not every command has. */
#define TAKES_WATCH				0x01
#define TAKES_QUIET				0x02
#define TAKES_TIMEOUT			0x04
#define TAKES_FOR				0x08
#define TAKES_YES				0x10
#define TAKES_NODE				0x20
#define TAKES_LIMIT				0x40
#define TAKES_DRY_RUN			0x80
#define TAKES_PGBOUNCER			0x100
#define TAKES_PAUSE_TIMEOUT		0x200

/* No option: a node ID may follow the command, and need not. */
#define MAY_NAME_NODE			0x400

/* Asks no server. */
#define SECRET_COMMAND			"secret"

typedef struct Command
{
	const char *name;
	CtlExit		(*run) (Ctl *ctl);
	bool		takes_node;
	int			options;
} Command;

static const Command commands[] = {
	{"status", ctl_commands_status, false, TAKES_WATCH},
	{"check", ctl_commands_check, false, TAKES_QUIET},
	{"peers", ctl_commands_peers, false, TAKES_WATCH},
	{"history", ctl_commands_history, false, TAKES_NODE | TAKES_LIMIT},
	{"leader", ctl_commands_leader, false, TAKES_QUIET},
	{"is-leader", ctl_commands_is_leader, false, TAKES_QUIET | TAKES_NODE},
	{"wait", ctl_commands_wait, false, TAKES_QUIET | TAKES_TIMEOUT | TAKES_FOR},
	{"switchover", ctl_commands_switchover, false,
	MAY_NAME_NODE | TAKES_QUIET | TAKES_TIMEOUT | TAKES_DRY_RUN | TAKES_PGBOUNCER | TAKES_PAUSE_TIMEOUT},
	{"transfer", ctl_commands_transfer, true, TAKES_QUIET | TAKES_TIMEOUT},
	{"step-down", ctl_commands_step_down, false, TAKES_QUIET | TAKES_TIMEOUT},
	{"forget-state", ctl_commands_forget_state, false,
	TAKES_QUIET | TAKES_TIMEOUT | TAKES_YES},
	{"nodes", ctl_commands_nodes, false, TAKES_WATCH},
	{"store-membership", ctl_commands_store_membership, false, TAKES_QUIET | TAKES_TIMEOUT},
	{"add", ctl_commands_add, false, TAKES_QUIET | TAKES_TIMEOUT | TAKES_ROLE},
	{"alter", ctl_commands_alter, true, TAKES_QUIET | TAKES_TIMEOUT | TAKES_ROLE | TAKES_ADDRESS},
	{"remove", ctl_commands_remove, true, TAKES_QUIET | TAKES_TIMEOUT},
	{"min-copies", ctl_commands_min_copies, false, TAKES_QUIET | TAKES_TIMEOUT},
	{"pause", ctl_commands_pause, false, TAKES_QUIET | TAKES_TIMEOUT},
	{"resume", ctl_commands_resume, false, TAKES_QUIET | TAKES_TIMEOUT},
	{"reinit", ctl_commands_reinit, false,
	TAKES_SERVER | TAKES_PRIMARY | TAKES_QUIET | TAKES_TIMEOUT | TAKES_DRY_RUN | TAKES_YES},
	{"leave", ctl_commands_leave, false,
	TAKES_SERVER | TAKES_PRIMARY | TAKES_QUIET | TAKES_TIMEOUT | TAKES_DRY_RUN | TAKES_YES},
	{"init", ctl_commands_init, false,
	TAKES_SERVER | TAKES_SETUP | TAKES_INIT | TAKES_QUIET | TAKES_TIMEOUT | TAKES_DRY_RUN | TAKES_YES},
	{"join", ctl_commands_join, false,
	TAKES_SERVER | TAKES_SETUP | TAKES_JOIN | TAKES_QUIET | TAKES_TIMEOUT | TAKES_DRY_RUN},
};

/* The command line, taken apart. */
typedef struct Arguments
{
	const Command *command;
	CtlConnectionArguments connection;
	int			given;			/* TAKES_... of the options that were given */
	double		limit_s;		/* 0: not given */
	double		timeout_s;
	double		watch_s;
	bool		json;
	CtlGoal		goal;
	int			node_id;		/* -1: not given */
	const char *address;
	int			min_copies;
	int			row_limit;		/* 0: not given */
	double		pause_timeout_s;
	CtlPooler  *poolers;
	int			pooler_count;
	CtlLocalOptions local;
} Arguments;

static void
print_help(const char *program)
{
	printf("%s shows the status of a pg_leader cluster and changes its leader.\n\n",
		   program);
	printf("Usage:\n");
	printf("  %s [OPTION]... COMMAND [CONNECTION-STRING]\n\n", program);
	printf("Commands:\n");
	printf("  init           make a server of this host the first node of a cluster\n");
	printf("  join FILE      make it a node of the cluster that the file of init names\n");
	printf("  reinit         clone a standby of this host again\n");
	printf("  leave          return a server of this host to plain streaming replication\n");
	printf("  status         show each node's view, and whether the nodes agree\n");
	printf("  check          check whether the cluster would survive a failover now\n");
	printf("  peers          show what each node knows about the others\n");
	printf("  history        show the changes of leader and role of all nodes\n");
	printf("  leader         print a connection string for the leader\n");
	printf("  is-leader      check by exit status whether one of the servers leads\n");
	printf("  wait           wait until there is a leader\n");
	printf("  switchover [NODE]\n"
		   "                 make a standby the primary, and wait until it takes writes\n");
	printf("  transfer NODE  hand leadership over to a node\n");
	printf("  step-down      make the leader step down\n");
	printf("  nodes          show the nodes and their roles\n");
	printf("  add HOST:PORT  add a node that is set up by hand, by its UDP address\n");
	printf("  alter NODE     change the role or the address of a node\n");
	printf("  remove NODE    remove a node from the cluster\n");
	printf("  min-copies N   make commits wait for at least N voters\n");
	printf("  pause          stop automatic failover, so that the primary can restart\n");
	printf("  resume         end the pause\n");
	printf("  store-membership\n"
		   "                 replace pg_leader.cluster by a membership that can be changed;\n"
		   "                 there is no way back to pg_leader 0.2 after that\n");
	printf("  forget-state   let a node that has lost its state rejoin\n");
	printf("  secret STEP FILE\n"
		   "                 change a file of secrets: add a new one, use the newest, or\n"
		   "                 drop all but the first\n");
	printf("\nOptions:\n");
	printf("      --json                 print a JSON object on one line\n");
	printf("  -q, --quiet                print nothing but JSON; for commands that show no\n"
		   "                             table\n");
	printf("  -t, --node-timeout=SECS    time limit for each node to respond (default: %d,\n"
		   "                             or connect_timeout)\n", NODE_LIMIT_DEFAULT_S);
	printf("      --timeout=SECS         time limit for waiting (default: none), or for the\n"
		   "                             node to act\n");
	printf("      --watch[=SECS]         status, peers, nodes: repeat the output (default:\n"
		   "                             every %d seconds)\n", WATCH_DEFAULT_S);
	printf("      --for=GOAL             wait: for leader (default), no-leader, node=N, or\n"
		   "                             writable (a server that takes writes)\n");
	printf("      --node=N               history: show only what node N has recorded;\n"
		   "                             is-leader: check node N, by the answers of the\n"
		   "                             others if it does not respond\n");
	printf("      --limit=ROWS           history: show only the newest rows\n");
	printf("      --yes                  forget-state: confirm that the lost state may be\n"
		   "                             forgotten\n");
	printf("  -V, --version              output version information, then exit\n");
	printf("  -?, --help                 show this help, then exit\n");
	printf("\nOptions of switchover:\n");
	printf("      --dry-run              only check that it is possible\n");
	printf("      --pgbouncer=CONNSTR    pause, repoint and resume the PgBouncer with this\n"
		   "                             admin console; can be repeated, each followed by\n"
		   "                             one of the next two\n");
	printf("      --pgbouncer-file=FILE  file of database entries that it includes\n");
	printf("      --pgbouncer-command=COMMAND\n"
		   "                             shell command that rewrites such a file\n");
	printf("      --pause-timeout=SECS   time limit for PAUSE (default: %d)\n", PAUSE_DEFAULT_S);
	ctl_local_options_help();
	printf("\nConnection options:\n");
	printf("      --config=FILE          read the servers from a file like\n"
		   "                             config/pg_leader.config\n");
	printf("  -d, --dbname=DBNAME        database name, or connection string of all nodes:\n"
		   "                             \"host=db0,db1,db2 dbname=postgres\"\n");
	printf("  -h, --host=HOSTS           server hosts or socket directories, separated by\n"
		   "                             commas\n");
	printf("  -p, --port=PORTS           server ports, separated by commas, or one for all\n");
	printf("  -U, --username=USERNAME    user name to connect as\n");
	printf("\nOther parameters come from PGHOST, PGPORT, PGSERVICE and the other environment\n"
		   "variables of libpq.  There is no password prompt: use a password file.\n");
	printf("\nExit status:\n");
	printf("  0  yes, or done; status: all servers agree on a leader\n");
	printf("  1  no, refused, or timed out; status: no agreed leader, a server\n"
		   "     is unreachable, or there may be more than one primary\n");
	printf("     check: there is a critical finding or a warning\n");
	printf("  2  unknown: a server that had to answer did not respond\n");
	printf("  3  wrong usage: nothing was done\n");
}

static void
print_version(void)
{
	printf("pg_leaderctl (pg_leader) %s\n", PG_LEADER_VERSION);
}

static void
wrong_usage(const char *program)
{
	pg_log_error_hint("Try \"%s --help\" for more information.", program);
	exit(CTL_USAGE);
}

/* A number of seconds, fractions too. */
static bool
read_seconds(const char *text, double minimum, double *seconds)
{
	char	   *end;

	errno = 0;
	*seconds = strtod(text, &end);
	return end != text && *end == '\0' && errno == 0 &&
		*seconds >= minimum && *seconds <= SECONDS_MAX;
}

static double
require_seconds(const char *program, const char *option, const char *text,
				double minimum)
{
	double		seconds;

	if (!read_seconds(text, minimum, &seconds))
	{
		pg_log_error("invalid value \"%s\" for option %s", text, option);
		pg_log_error_detail("It must be a number of seconds from %g to %d.",
							minimum, SECONDS_MAX);
		wrong_usage(program);
	}
	return seconds;
}

static bool
read_number(const char *text, int *number)
{
	char	   *end;

	errno = 0;
	*number = strtoint(text, &end, 10);
	return isdigit((unsigned char) text[0]) && *end == '\0' && errno == 0;
}

static int
require_node(const char *program, const char *text)
{
	int			node_id;

	if (!read_number(text, &node_id))
	{
		pg_log_error("invalid node ID \"%s\"", text);
		wrong_usage(program);
	}
	return node_id;
}

static void
read_goal(const char *program, const char *text, Arguments *arguments)
{
	if (strcmp(text, "leader") == 0)
		arguments->goal = CTL_GOAL_LEADER;
	else if (strcmp(text, "no-leader") == 0)
		arguments->goal = CTL_GOAL_NO_LEADER;
	else if (strcmp(text, "writable") == 0)
		arguments->goal = CTL_GOAL_WRITABLE;
	else if (strncmp(text, "node=", strlen("node=")) == 0 &&
			 read_number(text + strlen("node="), &arguments->node_id))
		arguments->goal = CTL_GOAL_NODE;
	else
	{
		pg_log_error("invalid value \"%s\" for option --for", text);
		pg_log_error_detail("It must be leader, no-leader, writable, or node= followed by a node ID.");
		pg_log_error_hint("To wait for a leader, omit --for.  To wait for a server that takes writes, use --for=writable.");
		exit(CTL_USAGE);
	}
}

static void
add_pooler(const char *program, const char *string, Arguments *arguments)
{
	CtlPooler	pooler = {0};
	const char *problem = ctl_pgbouncer_define(&pooler, string);

	if (problem)
	{
		pg_log_error("invalid value for option --pgbouncer");
		pg_log_error_detail("%s", problem);
		wrong_usage(program);
	}
	arguments->poolers = pg_realloc(arguments->poolers,
									(arguments->pooler_count + 1) * sizeof(CtlPooler));
	arguments->poolers[arguments->pooler_count++] = pooler;
}

/* The pooler that an option with this value says how to repoint. */
static CtlPooler *
require_pooler(const char *program, const char *option, const char *value,
			   const Arguments *arguments)
{
	CtlPooler  *pooler = arguments->pooler_count > 0 ?
	&arguments->poolers[arguments->pooler_count - 1] : NULL;

	if (!pooler || pooler->file || pooler->command)
		pg_log_error("option %s must follow a --pgbouncer of its own", option);
	else if (value[0] == '\0')
		pg_log_error("option %s must not be empty", option);
	else
		return pooler;
	wrong_usage(program);
	return NULL;
}

static void
read_options(int argc, char **argv, const char *program, Arguments *arguments)
{
	enum
	{
		OPTION_JSON = 1000, OPTION_TIMEOUT, OPTION_WATCH, OPTION_FOR, OPTION_YES,
		OPTION_NODE, OPTION_LIMIT, OPTION_CONFIG, OPTION_HELP,
		OPTION_DRY_RUN, OPTION_PAUSE_TIMEOUT, OPTION_PGBOUNCER,
		OPTION_PGBOUNCER_COMMAND, OPTION_PGBOUNCER_FILE
	};
	static const struct option options[] = {
		{"config", required_argument, NULL, OPTION_CONFIG},
		{"dbname", required_argument, NULL, 'd'},
		{"dry-run", no_argument, NULL, OPTION_DRY_RUN},
		{"for", required_argument, NULL, OPTION_FOR},
		{"help", no_argument, NULL, OPTION_HELP},
		{"host", required_argument, NULL, 'h'},
		{"json", no_argument, NULL, OPTION_JSON},
		{"limit", required_argument, NULL, OPTION_LIMIT},
		{"node", required_argument, NULL, OPTION_NODE},
		{"node-timeout", required_argument, NULL, 't'},
		{"pause-timeout", required_argument, NULL, OPTION_PAUSE_TIMEOUT},
		{"pgbouncer", required_argument, NULL, OPTION_PGBOUNCER},
		{"pgbouncer-command", required_argument, NULL, OPTION_PGBOUNCER_COMMAND},
		{"pgbouncer-file", required_argument, NULL, OPTION_PGBOUNCER_FILE},
		{"port", required_argument, NULL, 'p'},
		{"quiet", no_argument, NULL, 'q'},
		{"timeout", required_argument, NULL, OPTION_TIMEOUT},
		{"username", required_argument, NULL, 'U'},
		{"version", no_argument, NULL, 'V'},
		{"watch", optional_argument, NULL, OPTION_WATCH},
		{"yes", no_argument, NULL, OPTION_YES},
		{NULL, 0, NULL, 0}
	};
	const struct option *all = ctl_local_options_append(options);
	int			option;

	while ((option = getopt_long(argc, argv, "D:d:h:p:qt:U:V", all, NULL)) != -1)
	{
		switch (option)
		{
			case 'd':
				arguments->connection.dbname = optarg;
				break;
			case 'h':
				arguments->connection.host = optarg;
				break;
			case 'p':
				arguments->connection.port = optarg;
				break;
			case 'U':
				arguments->connection.user = optarg;
				break;
			case 'q':
				arguments->given |= TAKES_QUIET;
				break;
			case 't':
				arguments->limit_s = require_seconds(program, "-t/--node-timeout",
													 optarg, 0.01);
				break;
			case OPTION_CONFIG:
				arguments->connection.config = optarg;
				break;
			case OPTION_JSON:
				arguments->json = true;
				break;
			case OPTION_TIMEOUT:
				arguments->given |= TAKES_TIMEOUT;
				arguments->timeout_s = require_seconds(program, "--timeout", optarg, 0);
				break;
			case OPTION_WATCH:
				arguments->given |= TAKES_WATCH;
				arguments->watch_s = WATCH_DEFAULT_S;
				if (optarg)
					arguments->watch_s = require_seconds(program, "--watch", optarg, 0.1);
				else if (optind < argc &&
						 read_seconds(argv[optind], 0.1, &arguments->watch_s))
					optind++;	/* no command is a number */
				break;
			case OPTION_FOR:
				arguments->given |= TAKES_FOR;
				read_goal(program, optarg, arguments);
				break;
			case OPTION_NODE:
				arguments->given |= TAKES_NODE;
				arguments->node_id = require_node(program, optarg);
				break;
			case OPTION_LIMIT:
				arguments->given |= TAKES_LIMIT;
				if (!read_number(optarg, &arguments->row_limit) ||
					arguments->row_limit == 0)
				{
					pg_log_error("invalid value \"%s\" for option --limit", optarg);
					pg_log_error_detail("It must be a number of rows.");
					wrong_usage(program);
				}
				break;
			case OPTION_YES:
				arguments->given |= TAKES_YES;
				break;
			case OPTION_DRY_RUN:
				arguments->given |= TAKES_DRY_RUN;
				break;
			case OPTION_PAUSE_TIMEOUT:
				arguments->given |= TAKES_PAUSE_TIMEOUT;
				arguments->pause_timeout_s = require_seconds(program, "--pause-timeout",
															 optarg, 0.01);
				break;
			case OPTION_PGBOUNCER:
				arguments->given |= TAKES_PGBOUNCER;
				add_pooler(program, optarg, arguments);
				break;
			case OPTION_PGBOUNCER_COMMAND:
				require_pooler(program, "--pgbouncer-command", optarg, arguments)->command = optarg;
				break;
			case OPTION_PGBOUNCER_FILE:
				require_pooler(program, "--pgbouncer-file", optarg, arguments)->file = optarg;
				break;
			case OPTION_HELP:
				print_help(program);
				exit(CTL_YES);
			case 'V':
				print_version();
				exit(CTL_YES);
			default:
				/* that function or getopt_long has said what is wrong */
				if (!ctl_local_options_read(&arguments->local, option, optarg))
					wrong_usage(program);
		}
	}
}

static void
check_options(const char *program, const Arguments *arguments)
{
	static const struct
	{
		int			option;
		const char *name;
	}			names[] = {
		{TAKES_WATCH, "--watch"},
		{TAKES_QUIET, "-q/--quiet"},
		{TAKES_TIMEOUT, "--timeout"},
		{TAKES_FOR, "--for"},
		{TAKES_YES, "--yes"},
		{TAKES_NODE, "--node"},
		{TAKES_LIMIT, "--limit"},
		{TAKES_DRY_RUN, "--dry-run"},
		{TAKES_PGBOUNCER, "--pgbouncer"},
		{TAKES_PAUSE_TIMEOUT, "--pause-timeout"},
	};
	const char *surplus = ctl_local_options_surplus(arguments->command->options);
	size_t		i;

	if (surplus)
	{
		pg_log_error("command \"%s\" has no option --%s", arguments->command->name, surplus);
		wrong_usage(program);
	}
	for (i = 0; i < lengthof(names); i++)
	{
		if ((arguments->given & names[i].option) != 0 &&
			(arguments->command->options & names[i].option) == 0)
		{
			pg_log_error("command \"%s\" has no option %s",
						 arguments->command->name, names[i].name);
			wrong_usage(program);
		}
	}
	if (arguments->command->run == ctl_commands_forget_state &&
		(arguments->given & TAKES_YES) == 0)
	{
		pg_log_error("a node that forgets its state may vote a second time in a term");
		pg_log_error_detail("Usually the node rejoins by itself: \"status\" shows what it is waiting for.");
		pg_log_error_hint("To confirm that the lost state may be forgotten, add --yes.");
		exit(CTL_USAGE);
	}
}

static void
check_poolers(const char *program, const Arguments *arguments)
{
	if ((arguments->given & TAKES_PAUSE_TIMEOUT) != 0 && arguments->pooler_count == 0)
	{
		pg_log_error("option --pause-timeout needs --pgbouncer");
		wrong_usage(program);
	}
	for (int i = 0; i < arguments->pooler_count; i++)
	{
		if (!arguments->poolers[i].file && !arguments->poolers[i].command)
		{
			pg_log_error("PgBouncer %s needs --pgbouncer-file or --pgbouncer-command",
						 arguments->poolers[i].name);
			wrong_usage(program);
		}
	}
}

/* Its words are others, and it runs here. */
static void
run_secret(int argc, char **argv, const char *program)
{
	if (argc != optind + 3)
	{
		pg_log_error("command \"%s\" needs a step and a file", SECRET_COMMAND);
		wrong_usage(program);
	}
	exit(ctl_secret_change(argv[optind + 1], argv[optind + 2]));
}

/* The word after "add" or "min-copies"; NULL if there is none. */
static void
read_operand(const char *program, const char *word, Arguments *arguments)
{
	if (arguments->command->run == ctl_commands_add)
	{
		arguments->address = word;
		if (word && !ctl_servers_is_connection_string(word))
			return;
		pg_log_error("command \"add\" needs an address, as HOST:PORT");
	}
	else
	{
		if (word && read_number(word, &arguments->min_copies) && arguments->min_copies > 0)
			return;
		pg_log_error("command \"min-copies\" needs a number of at least 1");
	}
	wrong_usage(program);
}

/* The words that are no options: command, perhaps a node, a connection string. */
static void
read_words(int argc, char **argv, const char *program, Arguments *arguments)
{
	int			next = optind;
	size_t		i;

	if (next >= argc)
	{
		pg_log_error("no command given");
		wrong_usage(program);
	}
	for (i = 0; i < lengthof(commands); i++)
	{
		if (strcmp(argv[next], commands[i].name) == 0)
			arguments->command = &commands[i];
	}
	if (!arguments->command)
	{
		pg_log_error("there is no command \"%s\"", argv[next]);
		wrong_usage(program);
	}
	next++;

	if (arguments->command->takes_node)
	{
		if (next >= argc)
		{
			pg_log_error("command \"%s\" needs a node ID", arguments->command->name);
			wrong_usage(program);
		}
		arguments->node_id = require_node(program, argv[next++]);
	}
	else if ((arguments->command->options & MAY_NAME_NODE) != 0 && next < argc &&
			 !ctl_servers_is_connection_string(argv[next]))
		arguments->node_id = require_node(program, argv[next++]);
	if (arguments->command->run == ctl_commands_add || arguments->command->run == ctl_commands_min_copies)
		read_operand(program, argv[next++], arguments);
	if ((arguments->command->options & TAKES_JOIN) != 0)
	{
		if (next >= argc)
		{
			pg_log_error("command \"%s\" needs the file that \"init\" has written", arguments->command->name);
			wrong_usage(program);
		}
		arguments->local.join_file = argv[next++];
	}
	if (next < argc && !arguments->connection.dbname &&
		ctl_servers_is_connection_string(argv[next]))
		arguments->connection.dbname = argv[next++];
	if (next < argc)
	{
		pg_log_error("too many command-line arguments (first is \"%s\")", argv[next]);
		wrong_usage(program);
	}
}

static int64
to_us(double seconds)
{
	return (int64) ceil(seconds * 1000000);
}

/* A full disk must not look like an answer. */
static CtlExit
end_output(CtlExit status)
{
	if (fflush(stdout) == 0 && !ferror(stdout))
		return status;
	pg_log_error("could not write to standard output: %m");
	return CTL_CANNOT_TELL;
}

/* The server is found by its directory. */
static CtlExit
run_local(const char *program, Arguments *arguments)
{
	const CtlConnectionArguments *connection = &arguments->connection;
	bool		names_host = connection->host || connection->port;
	const char *surplus = connection->dbname ? "connection string" : connection->config ? "option --config" :
	arguments->json ? "option --json" : arguments->limit_s > 0 ? "option --node-timeout" :
	names_host && (arguments->command->options & (TAKES_JOIN | TAKES_PRIMARY)) == 0 ? "option -h or -p" : NULL;
	Ctl			ctl = {0};

	if (surplus)
	{
		pg_log_error("command \"%s\" has no %s", arguments->command->name, surplus);
		wrong_usage(program);
	}
	arguments->local.superuser = connection->user;
	arguments->local.hosts = connection->host;
	arguments->local.ports = connection->port;
	ctl.local = &arguments->local;
	ctl.timeout_us = (arguments->given & TAKES_TIMEOUT) != 0 ? to_us(arguments->timeout_s) : -1;
	ctl.quiet = (arguments->given & TAKES_QUIET) != 0;
	ctl.dry_run = (arguments->given & TAKES_DRY_RUN) != 0;
	ctl.is_confirmed = (arguments->given & TAKES_YES) != 0;
	ctl_steps_set_quiet(ctl.quiet);
	return end_output(arguments->command->run(&ctl));
}

static CtlExit
run(const char *program, const Arguments *arguments)
{
	char	   *error = NULL;
	CtlServers *servers = ctl_servers_read(&arguments->connection, &error);
	Ctl			ctl = {0};
	CtlExit		status;
	int			i;

	if (!servers)
	{
		pg_log_error("%s", error);
		wrong_usage(program);
	}
	if (arguments->command->run == ctl_commands_forget_state && servers->count != 1)
	{
		pg_log_error("\"%s\" acts on one server, not on %d",
					 arguments->command->name, servers->count);
		wrong_usage(program);
	}

	ctl.servers = servers;
	ctl.count = servers->count;
	ctl.nodes = pg_malloc0(servers->count * sizeof(CtlNode));
	for (i = 0; i < servers->count; i++)
		ctl.nodes[i].server = &servers->list[i];

	ctl.limit_us = to_us(NODE_LIMIT_DEFAULT_S);
	if (arguments->limit_s > 0)
		ctl.limit_us = to_us(arguments->limit_s);
	else if (servers->connect_timeout_s > 0)
		ctl.limit_us = to_us(Min(servers->connect_timeout_s, SECONDS_MAX));
	ctl.timeout_us = (arguments->given & TAKES_TIMEOUT) != 0 ?
		to_us(arguments->timeout_s) : -1;
	ctl.watch_us = to_us(arguments->watch_s);
	ctl.json = arguments->json;
	ctl.quiet = (arguments->given & TAKES_QUIET) != 0;
	ctl.goal = arguments->goal;
	ctl.node_id = arguments->node_id;
	ctl.address = arguments->address;
	ctl.min_copies = arguments->min_copies;
	ctl.row_limit = arguments->row_limit;
	ctl.dry_run = (arguments->given & TAKES_DRY_RUN) != 0;
	ctl.pause_timeout_us = to_us(arguments->pause_timeout_s);
	ctl.poolers = arguments->poolers;
	ctl.pooler_count = arguments->pooler_count;
	ctl.local = &arguments->local;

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
	const char *program = get_progname(argv[0]);
	Arguments	arguments = {.goal = CTL_GOAL_LEADER,.node_id = -1,.pause_timeout_s = PAUSE_DEFAULT_S};

	arguments.local.replaced_id = -1;
	occupy_standard_streams();
	allow_open_files();
	pg_logging_init(argv[0]);
	setlocale(LC_CTYPE, "");
	if (argc > 1)
	{
		if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-?") == 0)
		{
			print_help(program);
			exit(CTL_YES);
		}
		if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-V") == 0)
		{
			print_version();
			exit(CTL_YES);
		}
	}

	read_options(argc, argv, program, &arguments);
	if (optind < argc && strcmp(argv[optind], SECRET_COMMAND) == 0)
		run_secret(argc, argv, program);
	read_words(argc, argv, program, &arguments);
	check_options(program, &arguments);
	check_poolers(program, &arguments);
	if ((arguments.command->options & TAKES_SERVER) != 0)
		return run_local(program, &arguments);
	return run(program, &arguments);
}
