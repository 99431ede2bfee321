/*-------------------------------------------------------------------------
 *
 * config.c
 *		The servers that the scripts' configuration file names.
 *
 * All settings are checked, those too that say nothing about servers, by the
 * rules of script/lib/config.sh and in its order: a file is right or wrong for
 * the scripts and for this program alike, and for the same reason.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/cluster/config.h"
#include "bin/cluster/config_file.h"
#include "pqexpbuffer.h"

#define NODES_MAX		128
#define PORT_MIN		1024
#define PORT_MAX		49151
#define STAND_PORT_MIN	7400

/* Of a Unix socket's path, without the zero at its end */
#define SOCKET_PATH_MAX	107

/* Where a node is. */
typedef struct Place
{
	char	   *address;
	int			port;			/* for datagrams */
} Place;

/* A number of at most nine digits, leading zeros too; -1: it is none. */
static int
read_number(const char *text, int minimum, int maximum)
{
	size_t		length = strspn(text, "0123456789");
	int			number;

	if (length == 0 || length > 9 || text[length] != '\0')
		return -1;
	number = (int) strtol(text, NULL, 10);
	return number >= minimum && number <= maximum ? number : -1;
}

/* The same for a setting, with an error. */
static int
number_of(CtlConfigFile *file, CtlSetting setting, int minimum, int maximum)
{
	const char *text = ctl_config_file_value(file, setting);
	int			number = read_number(text, minimum, maximum);

	if (number < 0)
		ctl_config_file_fail(file, setting,
							 "%s is \"%s\", but has to be a number from %d to %d",
							 ctl_config_file_name(setting), text, minimum, maximum);
	return number;
}

/* --- addresses ------------------------------------------------------------ */

/* Is it as many numbers with dots between them? */
static bool
is_ipv4(const char *text, int count)
{
	for (;;)
	{
		size_t		length = strspn(text, "0123456789");

		if (length < 1 || length > 3 || (length > 1 && text[0] == '0') ||
			strtol(text, NULL, 10) > 255)
			return false;
		text += length;
		if (--count == 0)
			return *text == '\0';
		if (*text++ != '.')
			return false;
	}
}

/*
 * May a host have an address that begins so?  Not so this network (0),
 * multicast and what lies above (224 to 255).
 */
static bool
is_unicast(const char *address)
{
	long		first = strtol(address, NULL, 10);

	return first >= 1 && first <= 223;
}

static void
check_network(CtlConfigFile *file)
{
	const char *network = ctl_config_file_value(file, CTL_SETTING_NETWORK);

	if (!is_ipv4(network, 3))
		ctl_config_file_fail(file, CTL_SETTING_NETWORK,
							 "NETWORK is \"%s\", but has to be the first three numbers of an IPv4 network",
							 network);
	else if (!is_unicast(network) || strncmp(network, "127.", 4) == 0)
		ctl_config_file_fail(file, CTL_SETTING_NETWORK,
							 "NETWORK is \"%s\", but no network of hosts begins so",
							 network);
}

/* One "address:port" of the list; the address remains to be freed. */
static void
read_place(CtlConfigFile *file, Place *places, int id, const char *item)
{
	const char *colon = strrchr(item, ':');
	char	   *address = colon ? pnstrdup(item, colon - item) : NULL;
	int			i;

	places[id].address = address;
	if (!address || !is_ipv4(address, 4))
	{
		ctl_config_file_fail(file, CTL_SETTING_CLUSTER,
							 "IPv4_CLUSTER has \"%s\" for node %d, but has to have an IPv4 address and a port, such as %s.%d:%d",
							 item, id, ctl_config_file_value(file, CTL_SETTING_NETWORK),
							 10 + id, STAND_PORT_MIN);
		return;
	}
	if (!is_unicast(address))
		ctl_config_file_fail(file, CTL_SETTING_CLUSTER,
							 "IPv4_CLUSTER has \"%s\" for node %d, but that is not the address of one host",
							 address, id);

	places[id].port = colon[1] == '0' ? -1 : read_number(colon + 1, PORT_MIN, PORT_MAX);
	if (places[id].port < 0)
		ctl_config_file_fail(file, CTL_SETTING_CLUSTER,
							 "IPv4_CLUSTER has \"%s\" for node %d as its port, but ports go from %d to %d",
							 colon + 1, id, PORT_MIN, PORT_MAX);
	for (i = 0; i < id; i++)
	{
		if (places[i].port == places[id].port &&
			strcmp(places[i].address, address) == 0)
			ctl_config_file_fail(file, CTL_SETTING_CLUSTER,
								 "IPv4_CLUSTER has %s twice", item);
	}
}

/* Finds each node's place; without a list, those on the test stand. */
static void
read_cluster(CtlConfigFile *file, Place *places, int count)
{
	const char *item = ctl_config_file_value(file, CTL_SETTING_CLUSTER);
	int			listed = 0;

	if (*item == '\0')
	{
		for (; listed < count; listed++)
			places[listed].address = psprintf("%s.%d",
											  ctl_config_file_value(file, CTL_SETTING_NETWORK),
											  10 + listed);
		return;
	}

	for (;; item++)
	{
		const char *end = item + strcspn(item, ",");
		const char *last = end;
		char	   *copy;

		while (item < last && (*item == ' ' || *item == '\t'))
			item++;
		while (item < last && (last[-1] == ' ' || last[-1] == '\t'))
			last--;
		copy = pnstrdup(item, last - item);
		if (listed < count && !file->error)
			read_place(file, places, listed, copy);
		pg_free(copy);
		listed++;
		item = end;
		if (*item == '\0')
			break;
	}
	if (listed != count)
		ctl_config_file_fail(file, CTL_SETTING_CLUSTER,
							 "IPv4_CLUSTER has %d addresses, but N_NODES is %d",
							 listed, count);
}

/* --- everything else ------------------------------------------------------ */

static void
check_path(CtlConfigFile *file, CtlSetting setting, const char *path)
{
	const char *name = ctl_config_file_name(setting);
	const char *c;

	if (path[0] != '/')
		ctl_config_file_fail(file, setting,
							 "%s is \"%s\", but has to be an absolute path", name, path);
	for (c = path; *c; c++)
	{
		if (*c == '\'' || (unsigned char) *c < ' ' || *c == 0x7F)
			ctl_config_file_fail(file, setting,
								 "%s is \"%s\", but may not hold quotes or control characters",
								 name, path);
	}
}

static void
check_paths(CtlConfigFile *file, int count, int first_port)
{
	const char *prefix = ctl_config_file_value(file, CTL_SETTING_PATHNAME_PREFIX);
	const char *secret = ctl_config_file_value(file, CTL_SETTING_SECRET_FILE);
	char	   *socket = psprintf("%s%d.socket/.s.PGSQL.%d", prefix, count - 1,
								  first_port + count - 1);

	check_path(file, CTL_SETTING_PATHNAME_PREFIX, prefix);
	if (strchr(prefix, ','))
		ctl_config_file_fail(file, CTL_SETTING_PATHNAME_PREFIX,
							 "PGLD_DB_PATHNAME_PREFIX is \"%s\", but may not hold commas, which separate hosts",
							 prefix);
	if (*secret)
		check_path(file, CTL_SETTING_SECRET_FILE, secret);
	if (strlen(socket) > SOCKET_PATH_MAX)
		ctl_config_file_fail(file, CTL_SETTING_PATHNAME_PREFIX,
							 "PGLD_DB_PATHNAME_PREFIX is too long: the path of a Unix socket, \"%s\", may have %d characters",
							 socket, SOCKET_PATH_MAX);
	pg_free(socket);
}

static void
check_algorithm(CtlConfigFile *file)
{
	const char *failover = ctl_config_file_value(file, CTL_SETTING_FAILOVER);
	const char *log = ctl_config_file_value(file, CTL_SETTING_ENABLE_LOG);
	int			heartbeat;
	int			timeout_min;

	if (strcmp(failover, "off") != 0 && strcmp(failover, "on") != 0)
		ctl_config_file_fail(file, CTL_SETTING_FAILOVER,
							 "FAILOVER is \"%s\", but has to be off or on", failover);
	if (strcmp(log, "off") != 0 && strcmp(log, "on") != 0 &&
		strcmp(log, "replay") != 0)
		ctl_config_file_fail(file, CTL_SETTING_ENABLE_LOG,
							 "ENABLE_LOG is \"%s\", but has to be off, on or replay", log);
	heartbeat = number_of(file, CTL_SETTING_HEARTBEAT_INTERVAL, 10, 10000);
	timeout_min = number_of(file, CTL_SETTING_ELECTION_TIMEOUT_MIN, 5 * heartbeat, 599999);
	(void) number_of(file, CTL_SETTING_ELECTION_TIMEOUT_MAX, timeout_min + 1, 600000);
}

static bool
is_letter(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static void
check_names(CtlConfigFile *file)
{
	static const char letters[] =
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
	const char *bridge = ctl_config_file_value(file, CTL_SETTING_BRIDGE);
	const char *prefix = ctl_config_file_value(file, CTL_SETTING_INTERFACE_PREFIX);
	size_t		length = strlen(prefix);

	if (!is_letter(bridge[0]) || strlen(bridge) > 15 ||
		bridge[strspn(bridge, letters)] != '\0')
		ctl_config_file_fail(file, CTL_SETTING_BRIDGE,
							 "PGLD_BRIDGE is \"%s\", but has to be a letter and up to 14 letters, digits or \"_\"",
							 bridge);
	if (!is_letter(prefix[0]) || length > 12 ||
		prefix[strspn(prefix, letters)] != '\0' ||
		isdigit((unsigned char) prefix[length - 1]))
		ctl_config_file_fail(file, CTL_SETTING_INTERFACE_PREFIX,
							 "PGLD_INTERFACE_PREFIX is \"%s\", but has to be a letter and up to 11 letters, digits or \"_\", without a digit at its end",
							 prefix);
	if (strncmp(bridge, prefix, length) == 0 && bridge[length] != '\0' &&
		bridge[length + strspn(bridge + length, "0123456789")] == '\0')
		ctl_config_file_fail(file, CTL_SETTING_BRIDGE,
							 "PGLD_BRIDGE is \"%s\", but that is a name for the interface of a node",
							 bridge);
}

/* --- servers -------------------------------------------------------------- */

/* The test stand's addresses are those of NETWORK, in turn. */
static bool
is_stand(const CtlConfigFile *file, const Place *places, int count)
{
	const char *network = ctl_config_file_value(file, CTL_SETTING_NETWORK);
	bool		same = true;
	int			i;

	for (i = 0; i < count && same; i++)
	{
		char	   *address = psprintf("%s.%d", network, 10 + i);

		same = strcmp(address, places[i].address) == 0;
		pg_free(address);
	}
	return same;
}

/*
 * A node on this host is asked by its Unix socket, for which nobody needs a
 * password.  Nothing else leads to a node of the test stand.
 */
static void
append_host(PQExpBuffer hosts, const char *prefix, int id, const char *address,
			bool on_stand)
{
	char	   *directory = psprintf("%s%d.socket", prefix, id);

	if (id > 0)
		appendPQExpBufferChar(hosts, ',');
	appendPQExpBufferStr(hosts, on_stand || access(directory, X_OK) == 0 ?
						 directory : address);
	pg_free(directory);
}

/* Checks what the file says, and finds the servers. */
static void
list_servers(CtlConfigFile *file, PQExpBuffer hosts, PQExpBuffer ports)
{
	Place		places[NODES_MAX] = {{NULL}};
	int			count = number_of(file, CTL_SETTING_N_NODES, 1, NODES_MAX);
	int			first_port;
	bool		on_stand;
	int			i;

	if (file->error)
		return;
	first_port = number_of(file, CTL_SETTING_PORT_START, PORT_MIN,
						   PORT_MAX - count + 1);
	check_network(file);
	if (!file->error)
		read_cluster(file, places, count);
	if (!file->error)
	{
		check_paths(file, count, first_port);
		check_algorithm(file);
		check_names(file);
	}

	on_stand = !file->error && is_stand(file, places, count);
	for (i = 0; i < count && !file->error; i++)
	{
		append_host(hosts, ctl_config_file_value(file, CTL_SETTING_PATHNAME_PREFIX),
					i, places[i].address, on_stand);
		appendPQExpBuffer(ports, "%s%d", i > 0 ? "," : "", first_port + i);
	}
	for (i = 0; i < count; i++)
		pg_free(places[i].address);
}

bool
ctl_config_read(const char *path, CtlConfigServers *servers, char **error)
{
	CtlConfigFile file = {.path = path};
	PQExpBuffer hosts = createPQExpBuffer();
	PQExpBuffer ports = createPQExpBuffer();

	if (ctl_config_file_read(&file))
		list_servers(&file, hosts, ports);
	if (file.error)
		*error = file.error;
	else
	{
		servers->hosts = pg_strdup(hosts->data);
		servers->ports = pg_strdup(ports->data);
	}

	ctl_config_file_free(&file);
	destroyPQExpBuffer(hosts);
	destroyPQExpBuffer(ports);
	return file.error == NULL;
}
