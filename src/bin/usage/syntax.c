/*-------------------------------------------------------------------------
 *
 * syntax.c
 *		The commands and options of pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/change/commands.h"
#include "bin/check/commands.h"
#include "bin/config/commands.h"
#include "bin/init/commands.h"
#include "bin/leave/commands.h"
#include "bin/output/hint.h"
#include "bin/reinit/commands.h"
#include "bin/repair_login/commands.h"
#include "bin/restart/commands.h"
#include "bin/run/commands.h"
#include "bin/secret/commands.h"
#include "bin/setup/commands.h"
#include "bin/show/commands.h"
#include "bin/switchover/commands.h"
#include "bin/upgrade/commands.h"
#include "bin/usage/syntax.h"

#define OF_CONNECTIONS	"json node-timeout config dbname host port username pgdata cluster"
#define OF_CHANGES		"quiet timeout dry-run"
#define OF_SWITCHOVERS	OF_CHANGES " pgbouncer pgbouncer-file pgbouncer-command pause-timeout"
#define OF_NODES \
"name address http-address node-directory set allow sslmode sslrootcert sslcert sslkey auto-restart stop-in-turn"

/* The options of "setup" for what its list of nodes would say. */
#define OF_UNLISTED		"pg-port udp-port host port"

static const char *const of_scope[] = {
	[CTL_SCOPE_CLUSTER] = OF_CONNECTIONS,
	[CTL_SCOPE_SERVERS] = OF_CONNECTIONS,
	[CTL_SCOPE_HOST] = OF_CHANGES " json verbose pgdata cluster unit username",
	[CTL_SCOPE_CONTAINER] = "verbose pgdata",
	[CTL_SCOPE_FILE] = OF_CHANGES " json pgdata cluster username",
};

const CtlCommand ctl_syntax_commands[] = {
	{
		"list", ctl_commands_list, CTL_SCOPE_CLUSTER, CTL_OPERAND_NONE, "", "watch verbose",
		"show the nodes, and what is wrong with them",
		"The exit status is 0 if the nodes could be listed, whatever their state.  For a verdict, use \"check\"."
	},
	{
		"check", ctl_commands_check, CTL_SCOPE_CLUSTER, CTL_OPERAND_NONE, "", "quiet verbose",
		"check whether the cluster would survive a failover now",
		"The exit status is 1 if there is a critical finding or a warning."
	},
	{
		"history", ctl_commands_history, CTL_SCOPE_CLUSTER, CTL_OPERAND_NONE, "", "node limit verbose",
		"show when and why the primary has changed",
		"With --verbose, or without failover, it shows each node's changes of leader and role since its start; with "
		"--node, those of one node."
	},
	{
		"switchover", ctl_commands_switchover, CTL_SCOPE_CLUSTER, CTL_OPERAND_OPTIONAL_NODE, "[NODE]",
		OF_SWITCHOVERS " zone yes",
		"make a standby the primary, and wait until it accepts writes",
		"With --zone, a voter of that zone becomes the primary.  "
		"If it has none, its nodes become the voters, and the other voters become replicas.  "
		"That needs --yes if the cluster would survive fewer failures."
	},
	{
		"config", ctl_commands_config, CTL_SCOPE_CLUSTER, CTL_OPERAND_WORDS,
		"set NAME=VALUE...\nreset NAME...\nshow [NAME]...\nedit [FILE]\nhba [FILE]\napply FILE\nexport",
		OF_CHANGES " yes",
		"change or show the settings and pg_hba.conf of all nodes",
		"\"edit\" runs VISUAL or EDITOR on the export, shows the difference, and asks whether to apply it, unless you "
		"give --yes.  An edit that is not applied is kept in a FILE, with which you can continue it.  "
		"\"hba\" replaces all rules by those of FILE, or of the standard input if that is \"-\".  "
		"Without FILE, it prints them.  "
		"The first time, it needs --yes if a node would lose or reorder rules, or does not answer.  "
		"\"apply\" makes all shared settings and rules equal to FILE, which has the form that \"export\" prints.  "
		"It needs --yes to remove all rules, or everything."
	},
	{
		"restart", ctl_commands_restart, CTL_SCOPE_CLUSTER, CTL_OPERAND_OPTIONAL_NODE, "[NODE]",
		OF_SWITCHOVERS " pending",
		"restart the standbys one at a time, then switch over",
		"It stops at the first node that does not return."
	},
	{
		"prepare-stop", ctl_commands_prepare_stop, CTL_SCOPE_SERVERS, CTL_OPERAND_NONE, "", OF_CHANGES " in-turn",
		"wait until the cluster can do without one server",
		"It stops nothing.  If the exit status is 0, you have a minute to stop that server."
	},
	{
		"pause", ctl_commands_pause, CTL_SCOPE_CLUSTER, CTL_OPERAND_NONE, "", OF_CHANGES,
		"stop automatic failover, so that the primary can restart"
	},
	{
		"resume", ctl_commands_resume, CTL_SCOPE_CLUSTER, CTL_OPERAND_NONE, "", OF_CHANGES,
		"end the pause"
	},
	{
		"secret", ctl_commands_secret, CTL_SCOPE_FILE, CTL_OPERAND_WORDS, "add [FILE]\nuse [FILE]\ndrop [FILE]",
		"secret-file yes",
		"change the secret and the password of the nodes",
		"The steps add the secret of --secret-file or else a random one, use it, and drop the old one.  "
		"Take each step on all nodes before the next.  FILE is a file of secrets, by default that of this host's node."
	},
	{
		"setup", ctl_commands_setup, CTL_SCOPE_HOST, CTL_OPERAND_NONE, "",
		OF_NODES " nodes secret-file role replace replace-data tablespace-mapping waldir " OF_UNLISTED,
		"create a cluster, or add, change or repair a node",
		"With --nodes and --secret-file, the command is the same on each host.  It creates a cluster only when all "
		"listed hosts have answered, from the database that is in use, if there is one.  "
		"If --nodes lists only this host, and no secret is given, it creates a cluster of one node.  "
		"Without --nodes, it makes this host a node of the cluster whose join file --secret-file names.  "
		"Without both, it repairs the node of this host, applies the options, and renews its join file."
	},
	{
		"recover", ctl_commands_recover, CTL_SCOPE_HOST, CTL_OPERAND_NONE, "",
		OF_NODES " pg-port udp-port discard-unlogged yes",
		"make a new cluster from a survivor, a standby or a backup",
		"This is for a cluster whose majority, or whose primary without pg_leader, is permanently lost, "
		"and for point-in-time recovery.  It says what may be lost, and then needs --yes.  "
		"A cluster that is made from a backup or a plain standby has yet to be published."
	},
	{
		"publish", ctl_commands_publish, CTL_SCOPE_HOST, CTL_OPERAND_NONE, "", "yes",
		"let a recovered cluster archive, run its hook and subscribe",
		"Run it on the primary's host.  It refuses while a server of the former cluster runs, and needs --yes if it "
		"cannot find that out."
	},
	{
		"run", ctl_commands_run, CTL_SCOPE_CONTAINER, CTL_OPERAND_NONE, "",
		"role http-address set sslmode sslrootcert sslcert sslkey",
		"in a container: found or join a cluster, and run the server",
		"PG_LEADER_NODES lists the host names of all nodes, and PG_LEADER_SECRET_FILE names a file with their secret.  "
		"The first node creates the cluster, with POSTGRES_PASSWORD, once all others have answered that they are empty."
	},
	{
		"reinit", ctl_commands_reinit, CTL_SCOPE_HOST, CTL_OPERAND_NONE, "", "yes host port",
		"clone a standby of this host again",
		"It needs --yes if writes would stop.  If the primary is not found, name it with -h and -p."
	},
	{
		"repair-login", ctl_commands_repair_login, CTL_SCOPE_HOST, CTL_OPERAND_NONE, "", "",
		"let the nodes log in at each other again",
		"Run it on the host of the leader.  It gives role \"pgleader\" the password of that node's password file, "
		"even while no commit is possible."
	},
	{
		"leave", ctl_commands_leave, CTL_SCOPE_HOST, CTL_OPERAND_NONE, "", "yes host port",
		"return a server of this host to plain streaming replication",
		"It needs --yes to end failover.  If the primary is not found, name it with -h and -p."
	},
	{
		"upgrade", ctl_commands_upgrade, CTL_SCOPE_HOST, CTL_OPERAND_NONE, "", "undo",
		"take a node of this host to a new major version of PostgreSQL",
		"Run the pg_leaderctl of the new version on all hosts at the same time.  "
		"With --dry-run, the primary rehearses pg_upgrade while it serves."
	},
	{
		"nodes", ctl_commands_nodes, CTL_SCOPE_CLUSTER, CTL_OPERAND_NONE, "", "watch",
		"show the membership"
	},
	{
		"alter", ctl_commands_alter, CTL_SCOPE_CLUSTER, CTL_OPERAND_NODE, "NODE", OF_CHANGES " name role address",
		"change the name, the role or the address of a node",
		"A new address must include the UDP port."
	},
	{
		"remove", ctl_commands_remove, CTL_SCOPE_CLUSTER, CTL_OPERAND_NODE, "NODE", OF_CHANGES,
		"remove a node from the cluster"
	},
	{
		"add", ctl_commands_add, CTL_SCOPE_CLUSTER, CTL_OPERAND_ADDRESS, "HOST:PORT", OF_CHANGES " role",
		"add a node that is set up by hand, by its UDP address"
	},
	{
		"min-copies", ctl_commands_min_copies, CTL_SCOPE_CLUSTER, CTL_OPERAND_COPIES, "N", OF_CHANGES,
		"make commits wait for at least N voters"
	},
	{
		"status", ctl_commands_status, CTL_SCOPE_SERVERS, CTL_OPERAND_NONE, "", "watch",
		"show each server's view, and whether they agree",
		"The exit status is 1 if they agree on no leader, one is unreachable, or there may be more than one primary."
	},
	{
		"peers", ctl_commands_peers, CTL_SCOPE_SERVERS, CTL_OPERAND_NONE, "", "watch",
		"show what each server knows about the other nodes"
	},
	{
		"leader", ctl_commands_leader, CTL_SCOPE_SERVERS, CTL_OPERAND_NONE, "", "quiet",
		"print a connection string for the leader"
	},
	{
		"is-leader", ctl_commands_is_leader, CTL_SCOPE_SERVERS, CTL_OPERAND_NONE, "", "quiet node",
		"check by exit status whether one of the servers leads",
		"With --node, it checks that node, by the answers of the others if it does not respond."
	},
	{
		"wait", ctl_commands_wait, CTL_SCOPE_SERVERS, CTL_OPERAND_NONE, "", "quiet timeout for",
		"wait until there is a leader",
		"Without --timeout, there is no time limit."
	},
	{
		"transfer", ctl_commands_transfer, CTL_SCOPE_CLUSTER, CTL_OPERAND_NODE, "NODE", OF_CHANGES,
		"hand leadership over to a node"
	},
	{
		"step-down", ctl_commands_step_down, CTL_SCOPE_SERVERS, CTL_OPERAND_NONE, "", OF_CHANGES,
		"make the leader step down, if it is one of the servers"
	},
	{
		"store-membership", ctl_commands_store_membership, CTL_SCOPE_CLUSTER, CTL_OPERAND_NONE, "", OF_CHANGES,
		"replace pg_leader.cluster by a membership that can be changed",
		"After that, the cluster cannot go back to pg_leader 0.2."
	},
	{
		"forget-state", ctl_commands_forget_state, CTL_SCOPE_SERVERS, CTL_OPERAND_NONE, "", OF_CHANGES " yes",
		"readmit a node that has lost its state file",
		"It acts on one server, and needs --yes, as the node may vote a second time in a term."
	},
	{NULL}
};

/* The options, in the order in which the help lists them. */
const CtlOption ctl_syntax_options[] = {
	{"watch", OPTION_WATCH, "[=SECS]", "repeat the output (default: every " CppAsString2(WATCH_DEFAULT_S) " seconds)"},
	{"for", OPTION_FOR, "=GOAL",
	"wait for leader (default), no-leader, node=NODE, or writable (a server that accepts writes)"},
	{"node", OPTION_NODE, "=NODE", "consider only this node"},
	{"limit", OPTION_LIMIT, "=ROWS", "show only the newest rows"},
	{"pending", OPTION_PENDING, "", "restart only the nodes that need it"},
	{"in-turn", OPTION_IN_TURN, "", "wait for the other nodes even if all are to stop"},
	{"zone", OPTION_ZONE, "=NAME", "move the primary to this zone, with the voters if it has none; can be repeated"},
	{"pgbouncer", OPTION_PGBOUNCER, "=CONNSTR",
		"pause, repoint and resume the PgBouncer with this admin console; can be repeated, each followed by one of the "
	"next two"},
	{"pgbouncer-file", OPTION_PGBOUNCER_FILE, "=FILE", "file of database entries that it includes"},
	{"pgbouncer-command", OPTION_PGBOUNCER_COMMAND, "=COMMAND", "shell command that rewrites such a file"},
	{"pause-timeout", OPTION_PAUSE_TIMEOUT, "=SECS",
	"time limit for PAUSE (default: " CppAsString2(PAUSE_DEFAULT_S) ")"},
	{"nodes", OPTION_NODES, "=HOSTS", "all nodes, as HOST or HOST:PORT, separated by commas"},
	{"secret-file", OPTION_SECRET_FILE, "=FILE", "file with the secret of all nodes, or the join file of one"},
	{"name", OPTION_NAME, "=NAME", "name of the node (default for a new one: that of its host)"},
	{"role", OPTION_ROLE, "=voter|witness|replica", "role of the node (default for a new one: voter)"},
	{"address", OPTION_ADDRESS, "=HOST[:PORT]",
	"where the other nodes reach the node (default for a new one: its IP address)"},
	{"pg-port", OPTION_PG_PORT, "=PORT", "PostgreSQL's port (default: unchanged)"},
	{"udp-port", OPTION_UDP_PORT, "=PORT", "pg_leader's port (default: PostgreSQL's plus 1)"},
	{"http-address", OPTION_HTTP_ADDRESS, "=[HOST:]PORT",
	"answer health checks and metrics there, or \"off\" (default: like the primary, or else off)"},
	{"node-directory", OPTION_NODE_DIRECTORY, "=DIR",
	"directory for secrets and the state file (default: the data directory's name plus \".pg_leader\")"},
	{"set", OPTION_SET, "=NAME=VALUE", "also write this setting; can be repeated"},
	{"allow", OPTION_ALLOW, "=NETWORK", "let nodes log in only from there; can be repeated"},
	{"sslmode", OPTION_SSLMODE, "=MODE", "how nodes use TLS, as in libpq (default: like the cluster, or else require)"},
	{"sslrootcert", OPTION_SSLROOTCERT, "=FILE", "authority of the certificates of all nodes"},
	{"sslcert", OPTION_SSLCERT, "=FILE", "client certificate of this node"},
	{"sslkey", OPTION_SSLKEY, "=FILE", "key of that certificate"},
	{"auto-restart", OPTION_AUTO_RESTART, "=on|off", "have systemd restart a killed server (default: on)"},
	{"stop-in-turn", OPTION_STOP_IN_TURN, "=SECS",
	"let a stop by systemd wait this long for its turn (default: 0, which is off)"},
	{"discard-unlogged", OPTION_DISCARD_UNLOGGED, "", "accept that a recovery empties unlogged tables"},
	{"replace", OPTION_REPLACE, "=NODE", "take the place of a lost node"},
	{"replace-data", OPTION_REPLACE_DATA, "", "rename the data directory, and clone the primary"},
	{"tablespace-mapping", OPTION_TABLESPACE_MAPPING, "=OLDDIR=NEWDIR", "clone a tablespace to another directory"},
	{"waldir", OPTION_WALDIR, "=DIR", "put the WAL of the clone there"},
	{"undo", OPTION_UNDO, "", "return to the old version, unless the new one has elected a primary"},
	{"yes", OPTION_YES, "", "confirm a step that has a risk"},
	{"dry-run", OPTION_DRY_RUN, "", "only check, and change nothing"},
	{"timeout", OPTION_TIMEOUT, "=SECS", "time limit for waiting, or for a node to act"},
	{"json", OPTION_JSON, "", "print a JSON object on one line"},
	{"quiet", 'q', "", "print no messages of progress or result"},
	{"verbose", OPTION_VERBOSE, "", "show each change, or each finding"},
	{"pgdata", 'D', "=DIR", "data directory of this host's server (default: PGDATA)"},
	{"cluster", OPTION_CLUSTER, "=VERSION/NAME", "its Debian cluster (default: the only one)"},
	{"unit", OPTION_UNIT, "=UNIT", "systemd unit that runs it (default: that of the Debian cluster)"},
	{"dbname", 'd', "=DBNAME", "database name, or connection string"},
	{"host", 'h', "=HOSTS", "server hosts or socket directories, separated by commas"},
	{"port", 'p', "=PORTS", "server ports, separated by commas, or one for all"},
	{"username", 'U', "=USERNAME", "user name to connect as"},
	{"config", OPTION_CONFIG, "=FILE", "read the servers from a file like config/pg_leader.config"},
	{"node-timeout", 't', "=SECS",
	"time limit for each node to respond (default: " CppAsString2(NODE_LIMIT_DEFAULT_S) ", or connect_timeout)"},
	{"version", 'V', "", "output version information, then exit"},
	{"help", OPTION_HELP, "[=all]", "show help, then exit; without a command, \"all\" lists every command and option"},
	{NULL}
};

/*
 * Abbreviations that were unique in an earlier release, and are ambiguous now.
 * getopt_long() accepts any unique abbreviation, so scripts may use these, and
 * they have to keep working.
 */
static const struct
{
	const char *name;
	int			code;
}			abbreviations[] = {
	{"c", OPTION_CONFIG}, {"d", 'd'}, {"node-", 't'}, {"p", 'p'}, {"s", OPTION_SET}, {"se", OPTION_SET},
	{"t", OPTION_TIMEOUT}, {"u", 'U'}, {"un", OPTION_UNIT}, {"v", 'V'}, {"ve", 'V'}, {"ver", 'V'},
	{"w", OPTION_WATCH}, {"wa", OPTION_WATCH}
};

/* The commands of patronictl that have no namesake here, and what to use instead. */
static const struct
{
	const char *name;
	FindingAction hint;
}			of_patroni[] = {

	{"demote-cluster", HINT_FOR_DEMOTE_CLUSTER},
	{"dsn", HINT_FOR_DSN},
	{"edit-config", HINT_FOR_EDIT_CONFIG},
	{"failover", HINT_FOR_FAILOVER},
	{"flush", HINT_FOR_FLUSH},
	{"promote-cluster", HINT_FOR_PROMOTE_CLUSTER},
	{"query", HINT_FOR_QUERY},
	{"reload", HINT_FOR_RELOAD},
	{"show-config", HINT_FOR_SHOW_CONFIG},
	{"topology", HINT_FOR_TOPOLOGY},
	{"version", HINT_FOR_VERSION}
};

const char *
ctl_syntax_find_pointer(const char *name)
{
	for (size_t i = 0; i < lengthof(of_patroni); i++)
	{
		if (strcmp(of_patroni[i].name, name) == 0)
			return ctl_hint(of_patroni[i].hint);
	}
	return NULL;
}

const CtlCommand *
ctl_syntax_find_command(const char *name)
{
	for (const CtlCommand *command = ctl_syntax_commands; command->name; command++)
	{
		if (strcmp(command->name, name) == 0)
			return command;
	}
	return NULL;
}

const CtlOption *
ctl_syntax_find_option(int code)
{
	for (const CtlOption *option = ctl_syntax_options; option->name; option++)
	{
		if (option->code == code)
			return option;
	}
	return NULL;
}

static bool
is_among(const char *name, const char *words)
{
	return strstr(psprintf(" %s ", words), psprintf(" %s ", name)) != NULL;
}

bool
ctl_syntax_takes(const CtlCommand *command, const CtlOption *option)
{
	return is_among(option->name, psprintf("%s %s version help", command->options, of_scope[command->scope]));
}

bool
ctl_syntax_fits_list(const CtlOption *option, bool has_list)
{
	return !is_among(option->name, has_list ? OF_UNLISTED : "nodes");
}

static struct option
long_option(const char *name, int code)
{
	char		first = ctl_syntax_find_option(code)->value[0];
	struct option option = {name, first == '=' ? required_argument : first == '[' ? optional_argument : no_argument,
	NULL, code};

	return option;
}

struct option *
ctl_syntax_long_options(void)
{
	struct option *all = pg_malloc0((lengthof(ctl_syntax_options) + lengthof(abbreviations)) * sizeof(struct option));
	int			count = 0;

	for (const CtlOption *option = ctl_syntax_options; option->name; option++)
		all[count++] = long_option(option->name, option->code);
	for (size_t i = 0; i < lengthof(abbreviations); i++)
		all[count++] = long_option(abbreviations[i].name, abbreviations[i].code);
	return all;
}
