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
 * Two tables here define the command line: "commands" and "options".  Wrong usage ends the
 * program with CTL_USAGE before anything is tried.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <limits.h>
#include <math.h>
#include <sys/resource.h>
#include <unistd.h>

#include "bin/cluster/commands.h"
#include "bin/node/address.h"
#include "bin/node/commands.h"
#include "bin/node/http_address.h"
#include "bin/node/steps.h"
#include "bin/node/tls.h"
#include "bin/switchover/pgbouncer.h"
#include "common/logging.h"
#include "common/string.h"
#include "getopt_long.h"

#define NODE_LIMIT_DEFAULT_S	3
#define WATCH_DEFAULT_S			2
#define PAUSE_DEFAULT_S			5
#define SECONDS_MAX				86400

#define SETTING_CHARACTERS		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."

/* A command has the options with which it shares one of these. */
#define TAKES_WATCH				0x000001
#define TAKES_QUIET				0x000002
#define TAKES_TIMEOUT			0x000004
#define TAKES_FOR				0x000008
#define TAKES_YES				0x000010
#define TAKES_NODE				0x000020
#define TAKES_LIMIT				0x000040
#define TAKES_DRY_RUN			0x000080
#define TAKES_PGBOUNCER			0x000100
#define TAKES_ROLE				0x000200
#define TAKES_ADDRESS			0x000400
#define TAKES_SERVER			0x000800	/* it works on a local server */
#define TAKES_CLUSTER			0x001000	/* implied for all that do not */
#define TAKES_SETUP				0x002000	/* init and join */
#define TAKES_INIT				0x004000
#define TAKES_JOIN				0x008000
#define TAKES_PRIMARY			0x010000	/* -h and -p name the primary */
#define TAKEN_BY_ALL			(TAKES_SERVER | TAKES_CLUSTER)

/* No option: a node ID may follow the command, and need not. */
#define MAY_NAME_NODE			0x020000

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
	MAY_NAME_NODE | TAKES_QUIET | TAKES_TIMEOUT | TAKES_DRY_RUN | TAKES_PGBOUNCER},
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

/* Of the options that have no letter. */
enum
{
	OPTION_ADDRESS = 1000, OPTION_ALLOW, OPTION_CLUSTER, OPTION_CONFIG, OPTION_DISCARD_UNLOGGED,
	OPTION_DRY_RUN, OPTION_FOR, OPTION_FORCE, OPTION_HELP, OPTION_HTTP_ADDRESS, OPTION_JSON,
	OPTION_LIMIT, OPTION_NODE, OPTION_NODE_DIRECTORY, OPTION_PAUSE_TIMEOUT, OPTION_PG_PORT,
	OPTION_PGBOUNCER, OPTION_PGBOUNCER_COMMAND, OPTION_PGBOUNCER_FILE, OPTION_REPLACE,
	OPTION_REPLACE_DATA, OPTION_ROLE, OPTION_SET, OPTION_TABLESPACE_MAPPING, OPTION_TIMEOUT,
	OPTION_UDP_PORT, OPTION_UNIT, OPTION_WATCH, OPTION_YES, OPTION_AUTO_RESTART, OPTION_SSLCERT,
	OPTION_SSLKEY, OPTION_SSLMODE, OPTION_SSLROOTCERT, OPTION_VERBOSE, OPTION_WALDIR
};

static const struct
{
	struct option option;
	int			taken_by;
}			options[] = {
	{{"address", required_argument, NULL, OPTION_ADDRESS}, TAKES_SETUP | TAKES_ADDRESS},
	{{"allow", required_argument, NULL, OPTION_ALLOW}, TAKES_SETUP},
	{{"auto-restart", required_argument, NULL, OPTION_AUTO_RESTART}, TAKES_SETUP},
	{{"cluster", required_argument, NULL, OPTION_CLUSTER}, TAKES_SERVER},
	{{"config", required_argument, NULL, OPTION_CONFIG}, TAKES_CLUSTER},
	{{"dbname", required_argument, NULL, 'd'}, TAKEN_BY_ALL},
	{{"discard-unlogged", no_argument, NULL, OPTION_DISCARD_UNLOGGED}, TAKES_INIT},
	{{"dry-run", no_argument, NULL, OPTION_DRY_RUN}, TAKES_DRY_RUN},
	{{"for", required_argument, NULL, OPTION_FOR}, TAKES_FOR},
	{{"force", no_argument, NULL, OPTION_FORCE}, TAKES_INIT},
	{{"help", no_argument, NULL, OPTION_HELP}, TAKEN_BY_ALL},
	{{"host", required_argument, NULL, 'h'}, TAKEN_BY_ALL},
	{{"http-address", required_argument, NULL, OPTION_HTTP_ADDRESS}, TAKES_SETUP},
	{{"json", no_argument, NULL, OPTION_JSON}, TAKES_CLUSTER},
	{{"limit", required_argument, NULL, OPTION_LIMIT}, TAKES_LIMIT},
	{{"node", required_argument, NULL, OPTION_NODE}, TAKES_NODE},
	{{"node-directory", required_argument, NULL, OPTION_NODE_DIRECTORY}, TAKES_SETUP},
	{{"node-timeout", required_argument, NULL, 't'}, TAKES_CLUSTER},
	{{"pause-timeout", required_argument, NULL, OPTION_PAUSE_TIMEOUT}, TAKES_PGBOUNCER},
	{{"pg-port", required_argument, NULL, OPTION_PG_PORT}, TAKES_SETUP},
	{{"pgbouncer", required_argument, NULL, OPTION_PGBOUNCER}, TAKES_PGBOUNCER},
	{{"pgbouncer-command", required_argument, NULL, OPTION_PGBOUNCER_COMMAND}, TAKES_PGBOUNCER},
	{{"pgbouncer-file", required_argument, NULL, OPTION_PGBOUNCER_FILE}, TAKES_PGBOUNCER},
	{{"pgdata", required_argument, NULL, 'D'}, TAKES_SERVER},
	{{"port", required_argument, NULL, 'p'}, TAKEN_BY_ALL},
	{{"quiet", no_argument, NULL, 'q'}, TAKES_QUIET},
	{{"replace", required_argument, NULL, OPTION_REPLACE}, TAKES_JOIN},
	{{"replace-data", no_argument, NULL, OPTION_REPLACE_DATA}, TAKES_JOIN},
	{{"role", required_argument, NULL, OPTION_ROLE}, TAKES_JOIN | TAKES_ROLE},
	{{"set", required_argument, NULL, OPTION_SET}, TAKES_SETUP},
	{{"sslcert", required_argument, NULL, OPTION_SSLCERT}, TAKES_SETUP},
	{{"sslkey", required_argument, NULL, OPTION_SSLKEY}, TAKES_SETUP},
	{{"sslmode", required_argument, NULL, OPTION_SSLMODE}, TAKES_SETUP},
	{{"sslrootcert", required_argument, NULL, OPTION_SSLROOTCERT}, TAKES_SETUP},
	{{"tablespace-mapping", required_argument, NULL, OPTION_TABLESPACE_MAPPING}, TAKES_JOIN},
	{{"timeout", required_argument, NULL, OPTION_TIMEOUT}, TAKES_TIMEOUT},
	{{"udp-port", required_argument, NULL, OPTION_UDP_PORT}, TAKES_SETUP},
	{{"unit", required_argument, NULL, OPTION_UNIT}, TAKES_SERVER},
	{{"username", required_argument, NULL, 'U'}, TAKEN_BY_ALL},
	{{"verbose", no_argument, NULL, OPTION_VERBOSE}, TAKES_SERVER},
	{{"version", no_argument, NULL, 'V'}, TAKEN_BY_ALL},
	{{"waldir", required_argument, NULL, OPTION_WALDIR}, TAKES_JOIN},
	{{"watch", optional_argument, NULL, OPTION_WATCH}, TAKES_WATCH},
	{{"yes", no_argument, NULL, OPTION_YES}, TAKES_YES},
};

/* Any unique abbreviation is accepted.  These were unique in a release, and so have to stay. */
static const struct
{
	const char *name;
	int			code;
}			abbreviations[] = {
	{"c", OPTION_CONFIG}, {"d", 'd'}, {"f", OPTION_FOR}, {"fo", OPTION_FOR}, {"node-", 't'}, {"p", 'p'}, {"s", OPTION_SET},
	{"t", OPTION_TIMEOUT}, {"u", 'U'}, {"v", 'V'}, {"ve", 'V'}, {"ver", 'V'}, {"w", OPTION_WATCH}, {"wa", OPTION_WATCH}
};

/* The command line, taken apart. */
typedef struct Arguments
{
	const Command *command;
	bool		is_given[lengthof(options)];
	CtlConnectionArguments connection;
	CtlLocalOptions local;
	Ctl			ctl;			/* limit_us and pause_timeout_us are 0 unless
								 * given */
} Arguments;

static const char *program;

static void
print_help(void)
{
	printf("%s sets up, shows and changes a pg_leader cluster.\n\n",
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
		   "                 make a standby the primary, and wait until it accepts writes\n");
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
		   "                             writable (a server that accepts writes)\n");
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
	printf("\nOptions of add and alter:\n");
	printf("      --role=ROLE            voter (default of add), witness or replica\n");
	printf("      --address=HOST:PORT    alter: the node's new UDP address\n");
	printf("\nOptions of commands for a server of this host:\n");
	printf("  -D, --pgdata=DIR           its data directory (default: PGDATA)\n");
	printf("      --cluster=VERSION/NAME its Debian cluster (default: the only one)\n");
	printf("      --unit=UNIT            systemd unit that runs it (default: that of the\n"
		   "                             Debian cluster)\n");
	printf("      --dry-run              only check, and show what would change\n");
	printf("      --verbose              show each change\n");
	printf("\nOptions of reinit and leave:\n");
	printf("  -h HOSTS, -p PORTS         where the primary is, if it is not found\n");
	printf("      --yes                  reinit: even if writes stop; leave: end failover\n");
	printf("\nOptions of init and join:\n");
	printf("      --address=HOST         address or name at which the other nodes reach\n"
		   "                             this host (default: its IP address)\n");
	printf("      --pg-port=PORT         PostgreSQL's port (default: unchanged)\n");
	printf("      --udp-port=PORT        pg_leader's port (default: PostgreSQL's plus 1)\n");
	printf("      --http-address=[HOST:]PORT\n"
		   "                             answer health checks and metrics there, or \"off\"\n"
		   "                             (default: off; for join, like the primary)\n");
	printf("      --node-directory=DIR   directory for secrets and state (default: the data\n"
		   "                             directory's name plus \".pg_leader\")\n");
	printf("      --set=NAME=VALUE       also write this setting; can be repeated\n");
	printf("      --allow=NETWORK        let nodes log in only from there; can be repeated\n");
	printf("      --sslmode=MODE         how nodes use TLS, as in libpq (default: prefer;\n"
		   "                             for join, like the cluster)\n");
	printf("      --sslrootcert=FILE     authority of the certificates of all nodes\n");
	printf("      --sslcert=FILE, --sslkey=FILE\n"
		   "                             client certificate of this node, and its key\n");
	printf("      --auto-restart=on|off  have systemd restart a killed server (default: on)\n");
	printf("\nOptions of init:\n");
	printf("      --discard-unlogged     accept that unlogged tables are emptied\n");
	printf("      --force                make a new cluster from this node, after the loss\n"
		   "                             of a majority; needs --yes\n");
	printf("\nOptions of join:\n");
	printf("      --role=ROLE            voter (default), witness or replica\n");
	printf("      --replace=NODE         take the place of a lost node\n");
	printf("      --replace-data         rename the data directory, and clone the primary\n");
	printf("      --tablespace-mapping=OLDDIR=NEWDIR\n"
		   "                             clone a tablespace to another directory\n");
	printf("      --waldir=DIR           put the WAL of the clone there\n");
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
wrong_usage(void)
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

static void
refuse_value(const char *option, const char *value, const char *expected)
{
	pg_log_error("invalid value \"%s\" for option %s", value, option);
	pg_log_error_detail("It must be %s.", expected);
	wrong_usage();
}

static int64
to_us(double seconds)
{
	return (int64) ceil(seconds * 1000000);
}

/* Returns microseconds. */
static int64
require_seconds(const char *option, const char *text, double minimum)
{
	double		seconds;

	if (!read_seconds(text, minimum, &seconds))
		refuse_value(option, text, psprintf("a number of seconds from %g to %d", minimum, SECONDS_MAX));
	return to_us(seconds);
}

static bool
read_in_range(const char *text, int minimum, int maximum, int *number)
{
	char	   *end;

	errno = 0;
	*number = strtoint(text, &end, 10);
	return *end == '\0' && errno == 0 && *number >= minimum && *number <= maximum;
}

/* Nothing but digits. */
static bool
read_number(const char *text, int *number)
{
	return isdigit((unsigned char) text[0]) && read_in_range(text, 0, PG_INT32_MAX, number);
}

static int
require_node(const char *text)
{
	int			node_id;

	if (!read_number(text, &node_id))
	{
		pg_log_error("invalid node ID \"%s\"", text);
		wrong_usage();
	}
	return node_id;
}

static void
read_goal(const char *text, Ctl *ctl)
{
	if (strcmp(text, "leader") == 0)
		ctl->goal = CTL_GOAL_LEADER;
	else if (strcmp(text, "no-leader") == 0)
		ctl->goal = CTL_GOAL_NO_LEADER;
	else if (strcmp(text, "writable") == 0)
		ctl->goal = CTL_GOAL_WRITABLE;
	else if (strncmp(text, "node=", strlen("node=")) == 0 &&
			 read_number(text + strlen("node="), &ctl->node_id))
		ctl->goal = CTL_GOAL_NODE;
	else
	{
		pg_log_error("invalid value \"%s\" for option --for", text);
		pg_log_error_detail("It must be leader, no-leader, writable, or node= followed by a node ID.");
		pg_log_error_hint("To wait for a leader, omit --for.  To wait for a server that accepts writes, use --for=writable.");
		exit(CTL_USAGE);
	}
}

static void
add_pooler(const char *string, Ctl *ctl)
{
	CtlPooler	pooler = {0};
	const char *problem = ctl_pgbouncer_define(&pooler, string);

	if (problem)
	{
		pg_log_error("invalid value for option --pgbouncer");
		pg_log_error_detail("%s", problem);
		wrong_usage();
	}
	ctl->poolers = pg_realloc(ctl->poolers,
							  (ctl->pooler_count + 1) * sizeof(CtlPooler));
	ctl->poolers[ctl->pooler_count++] = pooler;
}

/* The pooler that an option with this value says how to repoint. */
static CtlPooler *
require_pooler(const char *option, const char *value,
			   const Ctl *ctl)
{
	CtlPooler  *pooler = ctl->pooler_count > 0 ?
	&ctl->poolers[ctl->pooler_count - 1] : NULL;

	if (!pooler || pooler->file || pooler->command)
		pg_log_error("option %s must follow a --pgbouncer of its own", option);
	else if (value[0] == '\0')
		pg_log_error("option %s must not be empty", option);
	else
		return pooler;
	wrong_usage();
	return NULL;
}

/* For the options that go into CtlLocalOptions.  Returns what the value must be, if it is not. */
static const char *
take_local_option(int code, const char *value, CtlLocalOptions *local)
{
	if (value[0] == '\0')
		return "given";
	switch (code)
	{
		case 'D':
			local->directory = value;
			break;
		case OPTION_CLUSTER:
			local->cluster = value;
			break;
		case OPTION_UNIT:
			local->unit = value;
			break;
		case OPTION_ADDRESS:
			local->address = value;
			break;
		case OPTION_NODE_DIRECTORY:
			local->node_directory = make_absolute_path(value);
			break;
		case OPTION_WALDIR:
			local->wal_directory = make_absolute_path(value);
			break;
		case OPTION_SSLMODE:
			local->tls = ctl_conninfo_add(local->tls, "sslmode", value);
			return ctl_tls_strictness(value) >= 0 ? NULL : "disable, allow, prefer, require, verify-ca or verify-full";
		case OPTION_SSLROOTCERT:
			local->tls = ctl_conninfo_add(local->tls, "sslrootcert", strcmp(value, "system") == 0 ? value : make_absolute_path(value));
			break;
		case OPTION_SSLCERT:
		case OPTION_SSLKEY:
			local->tls = ctl_conninfo_add(local->tls, code == OPTION_SSLCERT ? "sslcert" : "sslkey", make_absolute_path(value));
			break;
		case OPTION_AUTO_RESTART:
			local->auto_restart = value;
			return strcmp(value, "on") == 0 || strcmp(value, "off") == 0 ? NULL : "on or off";
		case OPTION_HTTP_ADDRESS:
			local->http_address = value;
			return ctl_http_is_address(value) ? NULL : "a port from 1 to 65535, HOST:PORT, or off";
		case OPTION_PG_PORT:
		case OPTION_UDP_PORT:
			return read_in_range(value, 1, PG_UINT16_MAX, code == OPTION_PG_PORT ? &local->pg_port : &local->udp_port) ?
				NULL : "a number from 1 to 65535";
		case OPTION_SET:
			simple_string_list_append(&local->settings, value);
			return value[0] != '=' && value[strspn(value, SETTING_CHARACTERS)] == '=' ? NULL : "NAME=VALUE";
		case OPTION_ALLOW:
			simple_string_list_append(&local->networks, value);
			return ctl_address_is_network(value) ? NULL :
				"an address as in pg_hba.conf, such as 10.0.0.0/24 or samenet";
		case OPTION_REPLACE:
			return read_in_range(value, 0, PG_INT32_MAX, &local->replaced_id) ? NULL : "a node ID";
		case OPTION_ROLE:
			local->role = value;
			return strcmp(value, "voter") == 0 || strcmp(value, "witness") == 0 || strcmp(value, "replica") == 0 ?
				NULL : "voter, witness or replica";
		case OPTION_TABLESPACE_MAPPING:
			simple_string_list_append(&local->tablespace_mappings, value);
			return value[0] == '/' && strstr(value, "=/") ? NULL : "two absolute paths with \"=\" between them";
	}
	return NULL;
}

/* Its value may also be the next word, as no command is a number. */
static int64
read_watch(const char *value, const char *next_word)
{
	double		seconds;

	if (value)
		return require_seconds("--watch", value, 0.1);
	if (!next_word || !read_seconds(next_word, 0.1, &seconds))
		return to_us(WATCH_DEFAULT_S);
	optind++;
	return to_us(seconds);
}

/* Returns what the value must be, if it is not. */
static const char *
take_option(int code, const char *value, const char *next_word, Arguments *arguments)
{
	Ctl		   *ctl = &arguments->ctl;

	switch (code)
	{
		case 'd':
			arguments->connection.dbname = value;
			break;
		case 'h':
			arguments->connection.host = arguments->local.hosts = value;
			break;
		case 'p':
			arguments->connection.port = arguments->local.ports = value;
			break;
		case 'U':
			arguments->connection.user = arguments->local.superuser = value;
			break;
		case OPTION_CONFIG:
			arguments->connection.config = value;
			break;
		case 'q':
			ctl->quiet = true;
			break;
		case 't':
			ctl->limit_us = require_seconds("-t/--node-timeout", value, 0.01);
			break;
		case OPTION_JSON:
			ctl->json = true;
			break;
		case OPTION_TIMEOUT:
			ctl->timeout_us = require_seconds("--timeout", value, 0);
			break;
		case OPTION_WATCH:
			ctl->watch_us = read_watch(value, next_word);
			break;
		case OPTION_FOR:
			read_goal(value, ctl);
			break;
		case OPTION_NODE:
			ctl->node_id = require_node(value);
			break;
		case OPTION_LIMIT:
			return read_number(value, &ctl->row_limit) && ctl->row_limit > 0 ? NULL : "a number of rows";
		case OPTION_YES:
			ctl->is_confirmed = true;
			break;
		case OPTION_DRY_RUN:
			ctl->dry_run = true;
			break;
		case OPTION_VERBOSE:
			ctl->verbose = true;
			break;
		case OPTION_FORCE:
			arguments->local.force = true;
			break;
		case OPTION_DISCARD_UNLOGGED:
			arguments->local.discard_unlogged = true;
			break;
		case OPTION_REPLACE_DATA:
			arguments->local.replace_data = true;
			break;
		case OPTION_PAUSE_TIMEOUT:
			ctl->pause_timeout_us = require_seconds("--pause-timeout", value, 0.01);
			break;
		case OPTION_PGBOUNCER:
			add_pooler(value, ctl);
			break;
		case OPTION_PGBOUNCER_COMMAND:
			require_pooler("--pgbouncer-command", value, ctl)->command = value;
			break;
		case OPTION_PGBOUNCER_FILE:
			require_pooler("--pgbouncer-file", value, ctl)->file = value;
			break;
		case OPTION_HELP:
			print_help();
			exit(CTL_YES);
		case 'V':
			print_version();
			exit(CTL_YES);
		default:
			return take_local_option(code, value, &arguments->local);
	}
	return NULL;
}

static void
read_options(int argc, char **argv, Arguments *arguments)
{
	struct option long_options[lengthof(options) + lengthof(abbreviations) + 1] = {0};
	int			code;

	for (size_t i = 0; i < lengthof(options); i++)
	{
		long_options[i] = options[i].option;
		for (size_t j = 0; j < lengthof(abbreviations); j++)
		{
			if (abbreviations[j].code != options[i].option.val)
				continue;
			long_options[lengthof(options) + j] = options[i].option;
			long_options[lengthof(options) + j].name = abbreviations[j].name;
		}
	}
	while ((code = getopt_long(argc, argv, "D:d:h:p:qt:U:V", long_options, NULL)) != -1)
	{
		size_t		i = 0;
		const char *expected;

		while (i < lengthof(options) && options[i].option.val != code)
			i++;
		if (i == lengthof(options))
			wrong_usage();		/* getopt_long() has said why */
		arguments->is_given[i] = true;
		expected = take_option(code, optarg, argv[optind], arguments);
		if (expected)
			refuse_value(psprintf("--%s", options[i].option.name), optarg, expected);
	}
}

static void
check_options(const Arguments *arguments)
{
	int			taken = arguments->command->options;

	if ((taken & TAKES_SERVER) == 0)
		taken |= TAKES_CLUSTER;
	for (size_t i = 0; i < lengthof(options); i++)
	{
		if (arguments->is_given[i] && (options[i].taken_by & taken) == 0)
		{
			pg_log_error("command \"%s\" has no option %s--%s", arguments->command->name,
						 options[i].option.val == 'q' ? "-q/" : "", options[i].option.name);
			wrong_usage();
		}
	}
	if (arguments->command->run == ctl_commands_forget_state && !arguments->ctl.is_confirmed)
	{
		pg_log_error("a node that forgets its state may vote a second time in a term");
		pg_log_error_detail("Usually the node rejoins by itself: \"status\" shows what it is waiting for.");
		pg_log_error_hint("To confirm that the lost state may be forgotten, add --yes.");
		exit(CTL_USAGE);
	}
}

static void
check_poolers(const Ctl *ctl)
{
	if (ctl->pause_timeout_us > 0 && ctl->pooler_count == 0)
	{
		pg_log_error("option --pause-timeout needs --pgbouncer");
		wrong_usage();
	}
	for (int i = 0; i < ctl->pooler_count; i++)
	{
		if (!ctl->poolers[i].file && !ctl->poolers[i].command)
		{
			pg_log_error("PgBouncer %s needs --pgbouncer-file or --pgbouncer-command",
						 ctl->poolers[i].name);
			wrong_usage();
		}
	}
}

/* Its words are others, and it runs here. */
static void
run_secret(int argc, char **argv)
{
	if (argc != optind + 3)
	{
		pg_log_error("command \"%s\" needs a step and a file", SECRET_COMMAND);
		wrong_usage();
	}
	exit(ctl_secret_change(argv[optind + 1], argv[optind + 2]));
}

/* The word after "add" or "min-copies"; NULL if there is none. */
static void
read_operand(const char *word, Arguments *arguments)
{
	if (arguments->command->run == ctl_commands_add)
	{
		arguments->ctl.address = word;
		if (word && !ctl_servers_is_connection_string(word))
			return;
		pg_log_error("command \"add\" needs an address, as HOST:PORT");
	}
	else
	{
		if (word && read_number(word, &arguments->ctl.min_copies) && arguments->ctl.min_copies > 0)
			return;
		pg_log_error("command \"min-copies\" needs a number of at least 1");
	}
	wrong_usage();
}

/* The words that are no options: command, perhaps a node, a connection string. */
static void
read_words(int argc, char **argv, Arguments *arguments)
{
	int			next = optind;
	size_t		i;

	if (next >= argc)
	{
		pg_log_error("no command given");
		wrong_usage();
	}
	for (i = 0; i < lengthof(commands); i++)
	{
		if (strcmp(argv[next], commands[i].name) == 0)
			arguments->command = &commands[i];
	}
	if (!arguments->command)
	{
		pg_log_error("there is no command \"%s\"", argv[next]);
		wrong_usage();
	}
	next++;

	if (arguments->command->takes_node)
	{
		if (next >= argc)
		{
			pg_log_error("command \"%s\" needs a node ID", arguments->command->name);
			wrong_usage();
		}
		arguments->ctl.node_id = require_node(argv[next++]);
	}
	else if ((arguments->command->options & MAY_NAME_NODE) != 0 && next < argc &&
			 !ctl_servers_is_connection_string(argv[next]))
		arguments->ctl.node_id = require_node(argv[next++]);
	if (arguments->command->run == ctl_commands_add || arguments->command->run == ctl_commands_min_copies)
		read_operand(argv[next++], arguments);
	if ((arguments->command->options & TAKES_JOIN) != 0)
	{
		if (next >= argc)
		{
			pg_log_error("command \"%s\" needs the file that \"init\" has written", arguments->command->name);
			wrong_usage();
		}
		arguments->local.join_file = argv[next++];
	}
	if (next < argc && !arguments->connection.dbname &&
		ctl_servers_is_connection_string(argv[next]))
		arguments->connection.dbname = argv[next++];
	if (next < argc)
	{
		pg_log_error("too many command-line arguments (first is \"%s\")", argv[next]);
		wrong_usage();
	}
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
run_local(Arguments *arguments)
{
	const CtlConnectionArguments *connection = &arguments->connection;

	if (connection->dbname ||
		((connection->host || connection->port) && (arguments->command->options & (TAKES_JOIN | TAKES_PRIMARY)) == 0))
	{
		pg_log_error("command \"%s\" has no %s", arguments->command->name,
					 connection->dbname ? "connection string" : "option -h or -p");
		wrong_usage();
	}
	ctl_steps_set_output(arguments->ctl.quiet, arguments->ctl.verbose || arguments->ctl.dry_run);
	return end_output(arguments->command->run(&arguments->ctl));
}

static CtlExit
run(const Arguments *arguments)
{
	char	   *error = NULL;
	CtlServers *servers = ctl_servers_read(&arguments->connection, &error);
	Ctl			ctl = arguments->ctl;
	CtlExit		status;
	int			i;

	if (!servers)
	{
		pg_log_error("%s", error);
		wrong_usage();
	}
	if (arguments->command->run == ctl_commands_forget_state && servers->count != 1)
	{
		pg_log_error("\"%s\" acts on one server, not on %d",
					 arguments->command->name, servers->count);
		wrong_usage();
	}

	ctl.servers = servers;
	ctl.count = servers->count;
	ctl.nodes = pg_malloc0(servers->count * sizeof(CtlNode));
	for (i = 0; i < servers->count; i++)
		ctl.nodes[i].server = &servers->list[i];

	if (ctl.limit_us == 0)
		ctl.limit_us = to_us(servers->connect_timeout_s > 0 ? Min(servers->connect_timeout_s, SECONDS_MAX) : NODE_LIMIT_DEFAULT_S);
	if (ctl.pause_timeout_us == 0)
		ctl.pause_timeout_us = to_us(PAUSE_DEFAULT_S);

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
	Arguments	arguments = {
		.local = {.replaced_id = -1,.tls = ""},
		.ctl = {.local = &arguments.local,.timeout_us = -1,.goal = CTL_GOAL_LEADER,.node_id = -1},
	};

	program = get_progname(argv[0]);
	occupy_standard_streams();
	allow_open_files();
	pg_logging_init(argv[0]);
	setlocale(LC_CTYPE, "");
	if (argc > 1)
	{
		if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-?") == 0)
		{
			print_help();
			exit(CTL_YES);
		}
		if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-V") == 0)
		{
			print_version();
			exit(CTL_YES);
		}
	}

	read_options(argc, argv, &arguments);
	if (optind < argc && strcmp(argv[optind], SECRET_COMMAND) == 0)
		run_secret(argc, argv);
	read_words(argc, argv, &arguments);
	check_options(&arguments);
	check_poolers(&arguments.ctl);
	if ((arguments.command->options & TAKES_SERVER) != 0)
		return run_local(&arguments);
	return run(&arguments);
}
