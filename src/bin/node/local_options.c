/*-------------------------------------------------------------------------
 *
 * local_options.c
 *		The options of the commands that work on a server of this host.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "common/logging.h"
#include "common/string.h"
#include "bin/node/address.h"
#include "bin/node/http.h"
#include "bin/node/local_options.h"
#include "getopt_long.h"

#define NAME_CHARACTERS	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_."

enum
{
	OPTION_ADDRESS = 2000, OPTION_ALLOW, OPTION_CLUSTER, OPTION_DISCARD_UNLOGGED, OPTION_FORCE,
	OPTION_NODE_DIRECTORY, OPTION_PG_PORT, OPTION_REPLACE, OPTION_REPLACE_DATA, OPTION_ROLE,
	OPTION_HTTP_ADDRESS, OPTION_SET, OPTION_TABLESPACE_MAPPING, OPTION_UDP_PORT, OPTION_UNIT
};

static const struct
{
	struct option option;
	int			taken_by;
}			known[] = {
	{{"pgdata", required_argument, NULL, 'D'}, TAKES_SERVER},
	{{"cluster", required_argument, NULL, OPTION_CLUSTER}, TAKES_SERVER},
	{{"unit", required_argument, NULL, OPTION_UNIT}, TAKES_SERVER},
	{{"address", required_argument, NULL, OPTION_ADDRESS}, TAKES_SETUP | TAKES_ADDRESS},
	{{"http-address", required_argument, NULL, OPTION_HTTP_ADDRESS}, TAKES_SETUP},
	{{"node-directory", required_argument, NULL, OPTION_NODE_DIRECTORY}, TAKES_SETUP},
	{{"pg-port", required_argument, NULL, OPTION_PG_PORT}, TAKES_SETUP},
	{{"set", required_argument, NULL, OPTION_SET}, TAKES_SETUP},
	{{"udp-port", required_argument, NULL, OPTION_UDP_PORT}, TAKES_SETUP},
	{{"allow", required_argument, NULL, OPTION_ALLOW}, TAKES_INIT},
	{{"discard-unlogged", no_argument, NULL, OPTION_DISCARD_UNLOGGED}, TAKES_INIT},
	{{"force", no_argument, NULL, OPTION_FORCE}, TAKES_INIT},
	{{"replace", required_argument, NULL, OPTION_REPLACE}, TAKES_JOIN},
	{{"replace-data", no_argument, NULL, OPTION_REPLACE_DATA}, TAKES_JOIN},
	{{"role", required_argument, NULL, OPTION_ROLE}, TAKES_JOIN | TAKES_ROLE},
	{{"tablespace-mapping", required_argument, NULL, OPTION_TABLESPACE_MAPPING}, TAKES_JOIN},
};

static bool is_given[lengthof(known)];

void
ctl_local_options_help(void)
{
	printf("\nOptions of add and alter:\n");
	printf("      --role=ROLE            voter (default of add), witness or replica\n");
	printf("      --address=HOST:PORT    alter: the node's new UDP address\n");
	printf("\nOptions of commands for a server of this host:\n");
	printf("  -D, --pgdata=DIR           its data directory (default: PGDATA)\n");
	printf("      --cluster=VERSION/NAME its Debian cluster (default: the only one)\n");
	printf("      --unit=UNIT            systemd unit that runs it (default: that of the\n"
		   "                             Debian cluster)\n");
	printf("      --dry-run              only check, and show what would change\n");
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
	printf("\nOptions of init:\n");
	printf("      --allow=NETWORK        let nodes log in only from there; can be repeated\n");
	printf("      --discard-unlogged     accept that unlogged tables are emptied\n");
	printf("      --force                make a new cluster from this node, after the loss\n"
		   "                             of a majority; needs --yes\n");
	printf("\nOptions of join:\n");
	printf("      --role=ROLE            voter (default), witness or replica\n");
	printf("      --replace=NODE         take the place of a lost node\n");
	printf("      --replace-data         rename the data directory, and clone the primary\n");
	printf("      --tablespace-mapping=OLDDIR=NEWDIR\n"
		   "                             clone a tablespace to another directory\n");
}

const struct option *
ctl_local_options_append(const struct option *others)
{
	size_t		count = 0;
	struct option *all;

	while (others[count].name)
		count++;
	all = pg_malloc0((count + lengthof(known) + 1) * sizeof(struct option));
	memcpy(all, others, count * sizeof(struct option));
	for (size_t i = 0; i < lengthof(known); i++)
		all[count + i] = known[i].option;
	return all;
}

static bool
read_number(const char *text, int minimum, int maximum, int *number)
{
	char	   *end;

	errno = 0;
	*number = strtoint(text, &end, 10);
	return *end == '\0' && errno == 0 && *number >= minimum && *number <= maximum;
}

/* Returns what the value must be, if it is not. */
static const char *
store(CtlLocalOptions *options, int code, const char *value)
{
	switch (code)
	{
		case 'D':
			options->directory = value;
			break;
		case OPTION_CLUSTER:
			options->cluster = value;
			break;
		case OPTION_UNIT:
			options->unit = value;
			break;
		case OPTION_ADDRESS:
			options->address = value;
			break;
		case OPTION_HTTP_ADDRESS:
			options->http_address = value;
			return ctl_http_is_valid(value) ? NULL : "a port from 1 to 65535, HOST:PORT, or off";
		case OPTION_NODE_DIRECTORY:
			options->node_directory = make_absolute_path(value);
			break;
		case OPTION_PG_PORT:
		case OPTION_UDP_PORT:
			return read_number(value, 1, PG_UINT16_MAX, code == OPTION_PG_PORT ? &options->pg_port : &options->udp_port) ?
				NULL : "a number from 1 to 65535";
		case OPTION_SET:
			simple_string_list_append(&options->settings, value);
			return value[0] != '=' && value[strspn(value, NAME_CHARACTERS)] == '=' ? NULL : "NAME=VALUE";
		case OPTION_ALLOW:
			simple_string_list_append(&options->networks, value);
			return ctl_address_is_network(value) ? NULL :
				"an address as in pg_hba.conf, such as 10.0.0.0/24 or samenet";
		case OPTION_REPLACE:
			return read_number(value, 0, PG_INT32_MAX, &options->replaced_id) ? NULL : "a node ID";
		case OPTION_ROLE:
			options->role = value;
			return strcmp(value, "voter") == 0 || strcmp(value, "witness") == 0 || strcmp(value, "replica") == 0 ?
				NULL : "voter, witness or replica";
		case OPTION_TABLESPACE_MAPPING:
			simple_string_list_append(&options->tablespace_mappings, value);
			return value[0] == '/' && strstr(value, "=/") ? NULL : "two absolute paths with \"=\" between them";
		default:
			break;
	}
	return NULL;
}

bool
ctl_local_options_read(CtlLocalOptions *options, int code, const char *value)
{
	size_t		i = 0;
	const char *expected;

	while (i < lengthof(known) && known[i].option.val != code)
		i++;
	if (i == lengthof(known))
		return false;
	is_given[i] = true;
	options->force |= code == OPTION_FORCE;
	options->discard_unlogged |= code == OPTION_DISCARD_UNLOGGED;
	options->replace_data |= code == OPTION_REPLACE_DATA;
	if (known[i].option.has_arg == no_argument)
		return true;
	expected = value[0] == '\0' ? "given" : store(options, code, value);
	if (expected)
	{
		pg_log_error("invalid value \"%s\" for option --%s", value, known[i].option.name);
		pg_log_error_detail("It must be %s.", expected);
	}
	return !expected;
}

const char *
ctl_local_options_surplus(int taken)
{
	for (size_t i = 0; i < lengthof(known); i++)
	{
		if (is_given[i] && (known[i].taken_by & taken) == 0)
			return known[i].option.name;
	}
	return NULL;
}
