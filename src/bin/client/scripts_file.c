/*-------------------------------------------------------------------------
 *
 * scripts_file.c
 *		Reads the list of servers from the scripts' configuration file,
 *		config/pg_leader.config.
 *
 * The rules and the error messages are those of script/lib/config.sh: the file
 * is data and is never executed, and anything that is not understood is an
 * error.  All settings are checked in the same order as there, including those
 * that do not concern servers, so that the scripts and this program accept the
 * same files, and reject the others with the same message.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/client/scripts_file.h"
#include "bin/lib/files.h"
#include "mb/pg_wchar.h"
#include "pqexpbuffer.h"

typedef enum CtlSetting
{
	CTL_SETTING_N_NODES,
	CTL_SETTING_CLUSTER,
	CTL_SETTING_NETWORK,
	CTL_SETTING_PORT_START,
	CTL_SETTING_PATHNAME_PREFIX,
	CTL_SETTING_SECRET_FILE,
	CTL_SETTING_USER,
	CTL_SETTING_FAILOVER,
	CTL_SETTING_ENABLE_LOG,
	CTL_SETTING_HEARTBEAT_INTERVAL,
	CTL_SETTING_ELECTION_TIMEOUT_MIN,
	CTL_SETTING_ELECTION_TIMEOUT_MAX,
	CTL_SETTING_ON_LEADER_CHANGE,
	CTL_SETTING_BRIDGE,
	CTL_SETTING_INTERFACE_PREFIX
} CtlSetting;

#define CTL_SETTING_COUNT (CTL_SETTING_INTERFACE_PREFIX + 1)

typedef struct CtlConfigFile
{
	const char *path;
	char	   *error;			/* the first error; NULL: none yet */
	char	   *values[CTL_SETTING_COUNT];	/* NULL: not set, so the default
											 * applies */
	int			lines[CTL_SETTING_COUNT];	/* line of each setting; 0: not
											 * set */
} CtlConfigFile;

#define NODES_MAX		128
#define PORT_MIN		1024
#define PORT_MAX		49151
#define STAND_PORT_MIN	7400

/* The maximum length of a Unix socket's path, without the terminating zero. */
#define SOCKET_PATH_MAX	107

static const struct
{
	const char *name;
	const char *value;			/* the default */
}			settings[CTL_SETTING_COUNT] =

{
	[CTL_SETTING_N_NODES] = {"N_NODES", "5"},
	[CTL_SETTING_CLUSTER] = {"IPv4_CLUSTER", ""},
	[CTL_SETTING_NETWORK] = {"NETWORK", "192.168.10"},
	[CTL_SETTING_PORT_START] = {"PGLD_PORT_START", "5440"},
	[CTL_SETTING_PATHNAME_PREFIX] = {"PGLD_DB_PATHNAME_PREFIX",
	"/var/tmp/pg_leader/node"},
	[CTL_SETTING_SECRET_FILE] = {"PGLD_SECRET_FILE", ""},
	[CTL_SETTING_USER] = {"PGLD_USER", ""},
	[CTL_SETTING_FAILOVER] = {"FAILOVER", "off"},
	[CTL_SETTING_ENABLE_LOG] = {"ENABLE_LOG", "off"},
	[CTL_SETTING_HEARTBEAT_INTERVAL] = {"PGLD_HEARTBEAT_INTERVAL", "100"},
	[CTL_SETTING_ELECTION_TIMEOUT_MIN] = {"PGLD_ELECTION_TIMEOUT_MIN", "1000"},
	[CTL_SETTING_ELECTION_TIMEOUT_MAX] = {"PGLD_ELECTION_TIMEOUT_MAX", "1500"},
	[CTL_SETTING_ON_LEADER_CHANGE] = {"PGLD_ON_LEADER_CHANGE", ""},
	[CTL_SETTING_BRIDGE] = {"PGLD_BRIDGE", "pgldbr"},
	[CTL_SETTING_INTERFACE_PREFIX] = {"PGLD_INTERFACE_PREFIX", "pgld"},
};

static const char *
setting_name(CtlSetting setting)
{
	return settings[setting].name;
}

/* Returns the setting's value in the file, or else its default. */
static const char *
setting_value(const CtlConfigFile *file, CtlSetting setting)
{
	return file->values[setting] ? file->values[setting] :
		settings[setting].value;
}

/* --- errors --------------------------------------------------------------- */

static void fail_at(CtlConfigFile *file, CtlSetting setting, const char *format,...) pg_attribute_printf(3, 4);

/*
 * Records an error, unless the file has one already.  Line 0 means that the
 * error concerns the file as a whole.
 */
static void
fail(CtlConfigFile *file, int line, const char *reason)
{
	char		where[32] = "";

	if (file->error)
		return;
	if (line > 0)
		snprintf(where, sizeof(where), ", line %d", line);
	file->error = psprintf("configuration file \"%s\"%s: %s", file->path, where,
						   reason);
}

/* Records an error at the line of a setting, unless the file has an error already. */
static void
fail_at(CtlConfigFile *file, CtlSetting setting,
		const char *format,...)
{
	char		reason[1024];
	va_list		arguments;

	va_start(arguments, format);
	vsnprintf(reason, sizeof(reason), format, arguments);
	va_end(arguments);
	fail(file, file->lines[setting], reason);
}

/* --- text ----------------------------------------------------------------- */

/* Converts the buffer from UTF-16 to UTF-8.  Returns false if it is not valid UTF-16. */
static bool
decode_utf16(PQExpBuffer text, bool big_endian)
{
	PQExpBuffer decoded = createPQExpBuffer();
	const unsigned char *bytes = (const unsigned char *) text->data;
	pg_wchar	first = 0;		/* pending first half of a surrogate pair */
	bool		valid = text->len % 2 == 0;
	size_t		i;

	for (i = 0; valid && i < text->len; i += 2)
	{
		pg_wchar	unit = bytes[i + !big_endian] << 8 | bytes[i + big_endian];
		unsigned char utf8[MAX_MULTIBYTE_CHAR_LEN];

		if (is_utf16_surrogate_second(unit) != (first != 0))
			valid = false;
		else if (is_utf16_surrogate_first(unit))
			first = unit;
		else
		{
			unicode_to_utf8(first ? surrogate_pair_to_codepoint(first, unit) : unit,
							utf8);
			appendBinaryPQExpBuffer(decoded, (const char *) utf8,
									pg_utf_mblen(utf8));
			first = 0;
		}
	}
	valid = valid && first == 0;

	resetPQExpBuffer(text);
	appendBinaryPQExpBuffer(text, decoded->data, decoded->len);
	destroyPQExpBuffer(decoded);
	return valid;
}

/*
 * Returns the text of the buffer without a byte order mark, or NULL if the
 * buffer does not contain text.  Some editors, such as Windows Notepad, save
 * in UTF-16.  That encoding is recognized by its byte order mark or by a zero
 * byte in the first character, and is converted.  Any other encoding can stay
 * as it is, since the syntax uses only ASCII.
 */
static const char *
decode(PQExpBuffer text)
{
	const char *start = text->data;
	bool		valid = true;

	if (text->len >= 2 &&
		(memcmp(start, "\xFF\xFE", 2) == 0 || (start[0] != '\0' && start[1] == '\0')))
		valid = decode_utf16(text, false);
	else if (text->len >= 2 &&
			 (memcmp(start, "\xFE\xFF", 2) == 0 || (start[0] == '\0' && start[1] != '\0')))
		valid = decode_utf16(text, true);

	start = text->data;
	if (!valid || strlen(start) != text->len)
		return NULL;
	return strncmp(start, "\xEF\xBB\xBF", 3) == 0 ? start + 3 : start;
}

/*
 * Returns the whole file as allocated text.  Returns NULL, and records an
 * error, if the file cannot be read.
 */
static char *
read_text(CtlConfigFile *file)
{
	FILE	   *stream = fopen(file->path, "r");
	PQExpBuffer text;
	char		piece[4096];
	size_t		length;
	const char *decoded;
	char	   *result = NULL;

	if (!stream)
	{
		file->error = psprintf("could not open configuration file \"%s\": %m",
							   file->path);
		return NULL;
	}

	text = createPQExpBuffer();
	while (text->len <= CTL_INPUT_MAX_BYTES && (length = fread(piece, 1, sizeof(piece), stream)) > 0)
		appendBinaryPQExpBuffer(text, piece, length);
	if (ferror(stream))
		file->error = psprintf("could not read configuration file \"%s\": %m",
							   file->path);
	else if (text->len > CTL_INPUT_MAX_BYTES)
		fail(file, 0, "larger than 1 MB");
	else if ((decoded = decode(text)) == NULL)
		fail(file, 0, "not a text file");
	else
		result = pg_strdup(decoded);
	fclose(stream);
	destroyPQExpBuffer(text);
	return result;
}

/* --- lines ---------------------------------------------------------------- */

static bool
is_blank(char c)
{
	return c == ' ' || c == '\t';
}

static bool
is_word(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
		(c >= '0' && c <= '9') || c == '_';
}

/*
 * Stores the value of the named setting, replacing any earlier one.  An
 * unknown name is an error.
 */
static void
keep(CtlConfigFile *file, int line, const char *name, const char *value)
{
	char	   *reason;
	int			i;

	for (i = 0; i < CTL_SETTING_COUNT; i++)
	{
		if (strcmp(name, settings[i].name) == 0)
		{
			pg_free(file->values[i]);
			file->values[i] = pg_strdup(value);
			file->lines[i] = line;
			return;
		}
	}
	reason = psprintf("unrecognized setting \"%s\"", name);
	fail(file, line, reason);
	pg_free(reason);
}

/*
 * Parses a line of the form NAME=value, and sets *quote to the value's quote
 * character or zero.  Returns false if the line has another form, or has more
 * than a comment after the value.
 */
static bool
take_apart(const char *line, char **name, char **value, char *quote)
{
	const char *end = line;

	if (*end >= '0' && *end <= '9')
		return false;
	while (is_word(*end))
		end++;
	if (end == line || *end != '=')
		return false;
	*name = pnstrdup(line, end - line);

	line = end + 1;
	*quote = *line == '"' || *line == '\'' ? *line : '\0';
	if (*quote)
	{
		end = strchr(++line, *quote);
		*value = end ? pnstrdup(line, end - line) : NULL;
		if (!end)
			return false;
		end++;
	}
	else
	{
		end = line + strcspn(line, " \t#\"'");
		*value = pnstrdup(line, end - line);
	}

	while (is_blank(*end))
		end++;
	return *end == '\0' || *end == '#';
}

static void
read_line(CtlConfigFile *file, int number, const char *line)
{
	char	   *name = NULL;
	char	   *value = NULL;
	char		quote;

	while (is_blank(*line))
		line++;
	if (*line == '\0' || *line == '#')
		return;

	if (!take_apart(line, &name, &value, &quote))
		fail(file, number, "not of the form NAME=value, NAME=\"value\" or NAME='value'");
	else if (quote != '\'' && value[strcspn(value, "$`\\")] != '\0')
		fail(file, number, "\"$\", \"`\" and \"\\\" are allowed only within single quotes");
	else
		keep(file, number, name, value);
	pg_free(name);
	pg_free(value);
}

/*
 * Reads the settings into *file, in which only the path must be set.  Returns
 * false, and records an error, if the file cannot be read or parsed.
 */
static bool
read_file(CtlConfigFile *file)
{
	char	   *text = read_text(file);
	char	   *line = text;
	int			number = 0;

	while (line && *line && !file->error)
	{
		char	   *end = line + strcspn(line, "\r\n");
		char	   *next = end + (end[0] == '\r' && end[1] == '\n') + (*end != '\0');

		*end = '\0';
		read_line(file, ++number, line);
		line = next;
	}
	pg_free(text);
	return file->error == NULL;
}

static void
free_file(CtlConfigFile *file)
{
	int			i;

	for (i = 0; i < CTL_SETTING_COUNT; i++)
		pg_free(file->values[i]);
}

/* --- values --------------------------------------------------------------- */

/* The address of a node. */
typedef struct Place
{
	char	   *address;
	int			port;			/* the UDP port */
} Place;

/*
 * Parses a number of at most nine digits; leading zeros are allowed.  Returns
 * -1 if it is malformed or out of range.
 */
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

/*
 * Returns the value of a numeric setting.  If the value is invalid, records an
 * error and returns -1.
 */
static int
number_of(CtlConfigFile *file, CtlSetting setting, int minimum, int maximum)
{
	const char *text = setting_value(file, setting);
	int			number = read_number(text, minimum, maximum);

	if (number < 0)
		fail_at(file, setting,
				"%s is \"%s\", but has to be a number from %d to %d",
				setting_name(setting), text, minimum, maximum);
	return number;
}

/* --- addresses ------------------------------------------------------------ */

/* Does the text consist of exactly "count" parts of an IPv4 address, separated by dots? */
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
 * Can a host have this address, judging by its first number?  That excludes 0
 * ("this network"), and 224 to 255 (multicast and reserved).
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
	const char *network = setting_value(file, CTL_SETTING_NETWORK);

	if (!is_ipv4(network, 3))
		fail_at(file, CTL_SETTING_NETWORK,
				"NETWORK is \"%s\", but has to be the first three numbers of an IPv4 network",
				network);
	else if (!is_unicast(network) || strncmp(network, "127.", 4) == 0)
		fail_at(file, CTL_SETTING_NETWORK,
				"NETWORK is \"%s\", but no network of hosts begins so",
				network);
}

/*
 * Parses one "address:port" of IPv4_CLUSTER into places[id], and checks it.
 * The caller frees the address.
 */
static void
read_place(CtlConfigFile *file, Place *places, int id, const char *item)
{
	const char *colon = strrchr(item, ':');
	char	   *address = colon ? pnstrdup(item, colon - item) : NULL;
	int			i;

	places[id].address = address;
	if (!address || !is_ipv4(address, 4))
	{
		fail_at(file, CTL_SETTING_CLUSTER,
				"IPv4_CLUSTER has \"%s\" for node %d, but has to have an IPv4 address and a port, such as %s.%d:%d",
				item, id, setting_value(file, CTL_SETTING_NETWORK),
				10 + id, STAND_PORT_MIN);
		return;
	}
	if (!is_unicast(address))
		fail_at(file, CTL_SETTING_CLUSTER,
				"IPv4_CLUSTER has \"%s\" for node %d, but that is not the address of one host",
				address, id);

	places[id].port = colon[1] == '0' ? -1 : read_number(colon + 1, PORT_MIN, PORT_MAX);
	if (places[id].port < 0)
		fail_at(file, CTL_SETTING_CLUSTER,
				"IPv4_CLUSTER has \"%s\" for node %d as its port, but ports go from %d to %d",
				colon + 1, id, PORT_MIN, PORT_MAX);
	for (i = 0; i < id; i++)
	{
		if (places[i].port == places[id].port &&
			strcmp(places[i].address, address) == 0)
			fail_at(file, CTL_SETTING_CLUSTER,
					"IPv4_CLUSTER has %s twice", item);
	}
}

/*
 * Fills in each node's address and UDP port from the setting IPv4_CLUSTER.
 * If that is empty, the nodes get the addresses of the test stand, the local
 * cluster that pg_leader's shell scripts set up in network namespaces.
 */
static void
read_cluster(CtlConfigFile *file, Place *places, int count)
{
	const char *item = setting_value(file, CTL_SETTING_CLUSTER);
	int			listed = 0;

	if (*item == '\0')
	{
		for (; listed < count; listed++)
			places[listed].address = psprintf("%s.%d",
											  setting_value(file, CTL_SETTING_NETWORK),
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
		fail_at(file, CTL_SETTING_CLUSTER,
				"IPv4_CLUSTER has %d addresses, but N_NODES is %d",
				listed, count);
}

/* --- everything else ------------------------------------------------------ */

static void
check_path(CtlConfigFile *file, CtlSetting setting, const char *path)
{
	const char *name = setting_name(setting);
	const char *c;

	if (path[0] != '/')
		fail_at(file, setting,
				"%s is \"%s\", but has to be an absolute path", name, path);
	for (c = path; *c; c++)
	{
		if (*c == '\'' || (unsigned char) *c < ' ' || *c == 0x7F)
			fail_at(file, setting,
					"%s is \"%s\", but may not hold quotes or control characters",
					name, path);
	}
}

static void
check_paths(CtlConfigFile *file, int count, int first_port)
{
	const char *prefix = setting_value(file, CTL_SETTING_PATHNAME_PREFIX);
	const char *secret = setting_value(file, CTL_SETTING_SECRET_FILE);
	char	   *socket = psprintf("%s%d.socket/.s.PGSQL.%d", prefix, count - 1,
								  first_port + count - 1);

	check_path(file, CTL_SETTING_PATHNAME_PREFIX, prefix);
	if (strchr(prefix, ','))
		fail_at(file, CTL_SETTING_PATHNAME_PREFIX,
				"PGLD_DB_PATHNAME_PREFIX is \"%s\", but may not hold commas, which separate hosts",
				prefix);
	if (*secret)
		check_path(file, CTL_SETTING_SECRET_FILE, secret);
	if (strlen(socket) > SOCKET_PATH_MAX)
		fail_at(file, CTL_SETTING_PATHNAME_PREFIX,
				"PGLD_DB_PATHNAME_PREFIX is too long: the path of a Unix socket, \"%s\", may have %d characters",
				socket, SOCKET_PATH_MAX);
	pg_free(socket);
}

/* Checks the settings for failover, logging, the heartbeat and the election timeouts. */
static void
check_algorithm(CtlConfigFile *file)
{
	const char *failover = setting_value(file, CTL_SETTING_FAILOVER);
	const char *log = setting_value(file, CTL_SETTING_ENABLE_LOG);
	int			heartbeat;
	int			timeout_min;

	if (strcmp(failover, "off") != 0 && strcmp(failover, "on") != 0)
		fail_at(file, CTL_SETTING_FAILOVER,
				"FAILOVER is \"%s\", but has to be off or on", failover);
	if (strcmp(log, "off") != 0 && strcmp(log, "on") != 0 &&
		strcmp(log, "replay") != 0)
		fail_at(file, CTL_SETTING_ENABLE_LOG,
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

/*
 * Checks the names of the bridge and the network interfaces with which
 * pg_leader's shell scripts set up a local test cluster.
 */
static void
check_names(CtlConfigFile *file)
{
	static const char letters[] =
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
	const char *bridge = setting_value(file, CTL_SETTING_BRIDGE);
	const char *prefix = setting_value(file, CTL_SETTING_INTERFACE_PREFIX);
	size_t		length = strlen(prefix);

	if (!is_letter(bridge[0]) || strlen(bridge) > 15 ||
		bridge[strspn(bridge, letters)] != '\0')
		fail_at(file, CTL_SETTING_BRIDGE,
				"PGLD_BRIDGE is \"%s\", but has to be a letter and up to 14 letters, digits or \"_\"",
				bridge);
	if (!is_letter(prefix[0]) || length > 12 ||
		prefix[strspn(prefix, letters)] != '\0' ||
		isdigit((unsigned char) prefix[length - 1]))
		fail_at(file, CTL_SETTING_INTERFACE_PREFIX,
				"PGLD_INTERFACE_PREFIX is \"%s\", but has to be a letter and up to 11 letters, digits or \"_\", "
				"without a digit at its end",
				prefix);
	if (strncmp(bridge, prefix, length) == 0 && bridge[length] != '\0' &&
		bridge[length + strspn(bridge + length, "0123456789")] == '\0')
		fail_at(file, CTL_SETTING_BRIDGE,
				"PGLD_BRIDGE is \"%s\", but that is a name for the interface of a node",
				bridge);
}

/* --- servers -------------------------------------------------------------- */

/*
 * Do the nodes have the addresses of the local test cluster that pg_leader's
 * shell scripts set up (the "stand")?  These are NETWORK.10, NETWORK.11 and
 * so on.
 */
static bool
is_stand(const CtlConfigFile *file, const Place *places, int count)
{
	const char *network = setting_value(file, CTL_SETTING_NETWORK);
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
 * Appends the host of one node to the list.  A node on this host is reached
 * through its Unix socket, which needs no password.  If on_stand is true, the
 * node belongs to a local test cluster in network namespaces, where the
 * socket is the only way in.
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

/* Validates all settings, and appends each node's host and port to the two lists. */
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
		append_host(hosts, setting_value(file, CTL_SETTING_PATHNAME_PREFIX),
					i, places[i].address, on_stand);
		appendPQExpBuffer(ports, "%s%d", i > 0 ? "," : "", first_port + i);
	}
	for (i = 0; i < count; i++)
		pg_free(places[i].address);
}

bool
ctl_scripts_file_read(const char *path, CtlScriptsServers *servers, char **error)
{
	CtlConfigFile file = {.path = path};
	PQExpBuffer hosts = createPQExpBuffer();
	PQExpBuffer ports = createPQExpBuffer();

	if (read_file(&file))
		list_servers(&file, hosts, ports);
	if (file.error)
		*error = file.error;
	else
	{
		servers->hosts = pg_strdup(hosts->data);
		servers->ports = pg_strdup(ports->data);
	}

	free_file(&file);
	destroyPQExpBuffer(hosts);
	destroyPQExpBuffer(ports);
	return file.error == NULL;
}
