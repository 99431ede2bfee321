/*-------------------------------------------------------------------------
 *
 * servers.c
 *		The servers that a connection string names.
 *
 * The precedence is libpq's: first the string, then the service file, then the
 * environment.  Only host, hostaddr and port have to be determined here, so
 * that their lists can be split.  libpq itself finds the other parameters when
 * it connects.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <grp.h>
#include <unistd.h>

#include "bin/client/scripts_file.h"
#include "bin/client/servers.h"
#include "bin/lib/user.h"
#include "common/connstr.h"
#include "common/logging.h"
#include "pqexpbuffer.h"

/*
 * The parameters that describe the list of servers as a whole, and so are not
 * copied to a single server.
 */
#define PER_SERVER	"host", "hostaddr", "port", "target_session_attrs", "load_balance_hosts"

static const char *const per_server[] = {PER_SERVER, NULL};

static bool
contains(const char *const *words, const char *word)
{
	for (; *words; words++)
	{
		if (strcmp(*words, word) == 0)
			return true;
	}
	return false;
}

bool
ctl_servers_is_connection_string(const char *text)
{
	return strncmp(text, "postgresql://", strlen("postgresql://")) == 0 ||
		strncmp(text, "postgres://", strlen("postgres://")) == 0 ||
		strchr(text, '=') != NULL;
}

/*
 * Sets an option unless it has a value already.  So a connection string
 * overrides the command line's options, as in psql.
 */
static void
set_unless_given(PQconninfoOption *options, const char *keyword, const char *value)
{
	for (PQconninfoOption *option = options; value && option->keyword; option++)
	{
		/* PQconninfoFree() will free the copy. */
		if (!option->val && strcmp(option->keyword, keyword) == 0)
			option->val = pg_strdup(value);
	}
}

/* Splits a comma-separated list into an allocated array, and sets *count.  Items may be empty. */
static char **
split(const char *list, int *count)
{
	char	  **items;
	const char *end;
	int			i = 0;

	*count = 0;
	if (!list)
		return NULL;
	*count = 1;
	for (end = list; *end; end++)
		*count += *end == ',';

	items = pg_malloc(*count * sizeof(char *));
	for (i = 0; i < *count; i++)
	{
		end = list + strcspn(list, ",");
		items[i] = pnstrdup(list, end - list);
		list = end + 1;
	}
	return items;
}

static void
free_items(char **items, int count)
{
	while (count > 0)
		pg_free(items[--count]);
	pg_free(items);
}

/*
 * Returns the item for server i, or NULL if it is missing or empty.  A list of
 * one item applies to all servers.
 */
static const char *
item_for(char **items, int count, int i)
{
	const char *item = count == 0 ? NULL : items[count == 1 ? 0 : i];

	return item && item[0] ? item : NULL;
}

static char *
make_name(const char *host, const char *port)
{
	/* A host with colons is an IPv6 address, and gets brackets. */
	return strchr(host, ':') && host[0] != '/' ?
		psprintf("[%s]:%s", host, port) : psprintf("%s:%s", host, port);
}

/*
 * Initializes a server from copies of the arguments, with libpq's defaults for
 * a missing host or port.
 */
static void
fill(CtlServer *server, const char *host, const char *hostaddr, const char *port)
{
	const char *shown = hostaddr;

	if (!host && !hostaddr)
		host = DEFAULT_PGSOCKET_DIR[0] ? DEFAULT_PGSOCKET_DIR : "localhost";
	if (!port)
		port = DEF_PGPORT_STR;
	server->host = host ? pg_strdup(host) : NULL;
	server->hostaddr = hostaddr ? pg_strdup(hostaddr) : NULL;
	server->port = pg_strdup(port);
	if (host)
		shown = host;
	server->node_id = -1;
	server->name = make_name(shown, port);
}

CtlServer *
ctl_servers_make(const char *host, const char *port)
{
	CtlServer  *server = pg_malloc0(sizeof(CtlServer));

	fill(server, host, NULL, port);
	return server;
}

void
ctl_servers_free(CtlServer *server)
{
	if (!server)
		return;
	pg_free(server->host);
	pg_free(server->hostaddr);
	pg_free(server->port);
	pg_free(server->name);
	pg_free(server->identity);
	pg_free(server);
}

/*
 * Makes one server for each entry of the lists of hosts, addresses and ports.
 * Returns false, with a message in *error, if the lengths of the lists do not
 * match.
 */
static bool
make_list(CtlServers *servers, const char *host, const char *hostaddr,
		  const char *port, char **error)
{
	int			host_count,
				hostaddr_count,
				port_count;
	char	  **hosts = split(host, &host_count);
	char	  **hostaddrs = split(hostaddr, &hostaddr_count);
	char	  **ports = split(port, &port_count);
	int			count = Max(1, hostaddr_count > 0 ? hostaddr_count : host_count);
	int			i;

	if (hostaddr_count > 0 && host_count > 0 && host_count != count)
		*error = psprintf("could not match %d host names to %d hostaddr values",
						  host_count, count);
	else if (port_count > 1 && port_count != count)
		*error = psprintf("could not match %d port numbers to %d hosts",
						  port_count, count);
	else
	{
		servers->count = count;
		servers->list = pg_malloc0(count * sizeof(CtlServer));
		for (i = 0; i < count; i++)
			fill(&servers->list[i],
				 host_count > 0 && hosts[i][0] ? hosts[i] : NULL,
				 hostaddr_count > 0 && hostaddrs[i][0] ? hostaddrs[i] : NULL,
				 item_for(ports, port_count, i));
	}

	free_items(hosts, host_count);
	free_items(hostaddrs, hostaddr_count);
	free_items(ports, port_count);
	return servers->list != NULL;
}

/*
 * Sets the hosts and ports in "options" from the file of option --config,
 * which describes a cluster for pg_leader's shell scripts.  Returns false,
 * with a message in *error, if that fails.
 */
static bool
add_config(PQconninfoOption *options, const char *path, char **error)
{
	CtlScriptsServers servers;

	if (connstr_option(options, "host") || connstr_option(options, "hostaddr") ||
		connstr_option(options, "port"))
	{
		*error = pg_strdup("a configuration file names all servers, so hosts and ports cannot be given");
		return false;
	}
	if (!ctl_scripts_file_read(path, &servers, error))
		return false;
	set_unless_given(options, "host", servers.hosts);
	set_unless_given(options, "port", servers.ports);

	/*
	 * Default to the superuser of the shell scripts that set up such a
	 * cluster, and to the database in which they create the extension.
	 */
	if (!connstr_option(options, "service") && !getenv("PGSERVICE"))
	{
		if (!getenv("PGDATABASE"))
			set_unless_given(options, "dbname", "postgres");
		if (!getenv("PGUSER"))
			set_unless_given(options, "user", "postgres");
	}
	pg_free(servers.hosts);
	pg_free(servers.ports);
	return true;
}

/*
 * Returns the connection parameters that the command line gives, or NULL, with
 * a message in *error, if they are invalid.
 */
static PQconninfoOption *
read_explicit(const CtlConnectionArguments *arguments, char **error)
{
	bool		is_string = arguments->dbname &&
	ctl_servers_is_connection_string(arguments->dbname);
	char	   *message = NULL;
	PQconninfoOption *options;

	options = PQconninfoParse(is_string ? arguments->dbname : "", &message);
	if (!options)
	{
		*error = pg_strdup(message ? message : "out of memory");
		(*error)[strcspn(*error, "\n")] = '\0';
		PQfreemem(message);
		return NULL;
	}

	if (!is_string)
		set_unless_given(options, "dbname", arguments->dbname);
	set_unless_given(options, "host", arguments->host);
	set_unless_given(options, "port", arguments->port);
	set_unless_given(options, "user", arguments->user);
	if (arguments->is_local &&
		(arguments->config || connstr_option(options, "host") || connstr_option(options, "hostaddr") ||
		 connstr_option(options, "port")))
		*error = pg_strdup("options -D and --cluster name the server, so hosts and ports cannot be given");
	if (*error || (arguments->config && !add_config(options, arguments->config, error)))
	{
		PQconninfoFree(options);
		return NULL;
	}
	return options;
}

/*
 * Returns libpq's error message if it cannot find the service, or NULL.  libpq
 * reports that only when it connects, so we start a connection with an invalid
 * sslmode, which fails before any server is contacted.
 */
static char *
find_service_error(const char *service)
{
	const char *const keywords[] = {"service", "sslmode", NULL};
	const char *const values[] = {service, "none of these", NULL};
	PGconn	   *connection = PQconnectStartParams(keywords, values, 0);
	const char *message = connection ? PQerrorMessage(connection) : "out of memory";
	char	   *error = NULL;

	if (!connection || strstr(message, "service"))
		error = pnstrdup(message, strcspn(message, "\n"));
	PQfinish(connection);
	return error;
}

CtlServers *
ctl_servers_read(const CtlConnectionArguments *arguments, char **error)
{
	CtlServers *servers = pg_malloc0(sizeof(CtlServers));
	PQconninfoOption *options = read_explicit(arguments, error);
	PQconninfoOption *defaults = NULL;
	const char *service;
	const char *timeout;

	if (!options)
	{
		pg_free(servers);
		return NULL;
	}
	servers->options = options;

	/*
	 * PQconndefaults() reads the service file only if PGSERVICE names the
	 * service.
	 */
	service = connstr_option(options, "service");
	if (service && setenv("PGSERVICE", service, 1) != 0)
		*error = psprintf("could not set an environment variable: %m");
	else if (getenv("PGSERVICE"))
		*error = find_service_error(getenv("PGSERVICE"));
	if (!*error)
		defaults = PQconndefaults();
	if (!defaults)
	{
		if (!*error)
			*error = pg_strdup("out of memory");
	}
	else
	{
#define VALUE(keyword) \
	(connstr_option(options, keyword) ? connstr_option(options, keyword) : \
	 connstr_option(defaults, keyword))

		timeout = VALUE("connect_timeout");
		servers->connect_timeout_s = timeout ? Max(0, strtol(timeout, NULL, 10)) : 0;
		servers->hostaddr_elsewhere = connstr_option(defaults, "hostaddr") != NULL;
		servers->has_application_name = VALUE("application_name") != NULL;
		servers->session_options = pg_strdup(VALUE("options") ? VALUE("options") : "");
		servers->has_host = VALUE("host") != NULL;
		servers->has_port = connstr_option(options, "port") || getenv("PGPORT") || getenv("PGSERVICE");
		servers->has_user = connstr_option(options, "user") || (getenv("PGUSER") && !ctl_user_chosen_role()) ||
			getenv("PGSERVICE");
		servers->has_database = VALUE("dbname") != NULL;
		(void) make_list(servers, VALUE("host"), VALUE("hostaddr"),
						 VALUE("port"), error);
#undef VALUE

		/*
		 * libpq would otherwise apply PGHOSTADDR to each server that has no
		 * hostaddr of its own.
		 */
		(void) unsetenv("PGHOSTADDR");
		PQconninfoFree(defaults);
	}

	if (servers->list)
		return servers;
	PQconninfoFree(options);
	pg_free(servers->session_options);
	pg_free(servers);
	return NULL;
}

CtlServers *
ctl_servers_parse(const char *conninfo, char **error)
{
	const CtlConnectionArguments arguments = {.dbname = conninfo};
	const char *service = getenv("PGSERVICE");
	CtlServers *servers;

	*error = NULL;
	servers = ctl_servers_read(&arguments, error);
	(void) (service ? setenv("PGSERVICE", service, 1) : unsetenv("PGSERVICE"));
	return servers;
}

/*
 * Root's home directory and groups, which are saved while root acts as the
 * owner of a server.  Root does so only while libpq connects, for peer
 * authentication and to read the owner's files.  Files and commands that the
 * command line names are still used as root.
 */
#define ROOT_GROUPS_MAX		1024

static struct
{
	char	   *home;
	gid_t		groups[ROOT_GROUPS_MAX];
	int			group_count;
}			of_root;

/* Takes on the effective IDs, the groups and the HOME of server->user, unless that is 0. */
static void
begin_as_user(const CtlServer *server)
{
	const struct passwd *entry;

	if (server->user == 0)
		return;
	of_root.home = pg_strdup(getenv("HOME") ? getenv("HOME") : "");
	of_root.group_count = getgroups(ROOT_GROUPS_MAX, of_root.groups);
	entry = ctl_user_find(server->user);
	if (setenv("HOME", entry->pw_dir, 1) != 0 || setegid(entry->pw_gid) != 0 ||
		!ctl_user_take_groups(entry) || seteuid(server->user) != 0)
		pg_fatal("could not become the user with ID %ld: %m", (long) server->user);
}

/* Becomes root again, with root's groups and HOME, after begin_as_user() has switched to server->user. */
static void
end_as_user(const CtlServer *server)
{
	if (server->user == 0)
		return;
	if (seteuid(0) != 0 || setegid(getgid()) != 0 || setgroups(Max(of_root.group_count, 0), of_root.groups) != 0 ||
		(of_root.home[0] != '\0' ? setenv("HOME", of_root.home, 1) : unsetenv("HOME")) != 0)
		pg_fatal("could not become root again: %m");
	pg_free(of_root.home);
}

PostgresPollingStatusType
ctl_servers_poll(const CtlServer *server, PGconn *connection)
{
	PostgresPollingStatusType status;

	begin_as_user(server);
	status = PQconnectPoll(connection);
	end_as_user(server);
	return status;
}

/* Do these parameters, which may be NULL, give a password that is empty? */
static bool
has_empty_password(const PQconninfoOption *options)
{
	for (; options && options->keyword; options++)
	{
		if (strcmp(options->keyword, "password") == 0)
			return options->val && options->val[0] == '\0';
	}
	return false;
}

PGconn *
ctl_servers_connect(const CtlServers *servers, const CtlServer *server,
					const char *hostaddr, const char *options, bool as_walsender)
{
	PQconninfoOption *login = server->login ? PQconninfoParse(server->login, NULL) : NULL;
	char	   *all_options = options ? psprintf("%s %s", options, servers->session_options) : NULL;
	const PQconninfoOption *option;
	const char **keywords;
	const char **values;
	char	   *hosts = NULL;
	int			count = 0;
	bool		hostaddr_hidden = !hostaddr && !server->hostaddr &&
	servers->hostaddr_elsewhere;
	bool		password_hidden = has_empty_password(servers->options) || has_empty_password(login);
	char	   *hidden = psprintf("%s %s", hostaddr_hidden ? "hostaddr=''" : "", password_hidden ? "password=''" : "");
	PGconn	   *connection;

	for (option = servers->options; option->keyword; option++)
		count++;
	keywords = pg_malloc0((2 * count + 9) * sizeof(char *));
	values = pg_malloc0((2 * count + 9) * sizeof(char *));
	count = 0;

#define ADD(keyword, value) \
	(keywords[count] = (keyword), values[count] = (value), count++)

	/*
	 * Override the hostaddr list of the service file, which does not apply to
	 * a single server.  Also let an empty password, which the nodes' login
	 * has, override PGPASSWORD.  libpq ignores an empty value in the array of
	 * parameters, but honors one in a connection string, and the first
	 * "dbname" may be such a string.
	 */
	if (hostaddr_hidden || password_hidden)
		ADD("dbname", hidden);
	for (option = servers->options; option->keyword; option++)
	{
		if (option->val && !contains(per_server, option->keyword))
			ADD(option->keyword, option->val);
	}
	ADD("target_session_attrs", "any");
	ADD("client_encoding", "UTF8");
	if (as_walsender && !connstr_option(servers->options, "replication"))
		ADD("replication", "database");
	for (option = login; option && option->keyword; option++)
		ADD(option->keyword, option->val);
	ADD("options", all_options);

	if (hostaddr && server->host)
	{
		/* libpq needs one host name for each address, so repeat the name. */
		PQExpBuffer list = createPQExpBuffer();
		const char *comma = hostaddr;

		appendPQExpBufferStr(list, server->host);
		while ((comma = strchr(comma, ',')) != NULL)
		{
			appendPQExpBuffer(list, ",%s", server->host);
			comma++;
		}
		hosts = pg_strdup(list->data);
		destroyPQExpBuffer(list);
	}
	ADD("host", hosts ? hosts : server->host);
	ADD("hostaddr", hostaddr ? hostaddr : server->hostaddr);
	ADD("port", server->port);
#undef ADD

	begin_as_user(server);
	connection = PQconnectStartParams(keywords, values, hostaddr_hidden || password_hidden);
	end_as_user(server);
	PQconninfoFree(login);
	pg_free(all_options);
	pg_free(hidden);
	pg_free(hosts);
	pg_free(keywords);
	pg_free(values);
	return connection;
}

char *
ctl_servers_connection_string(const CtlServers *servers, const CtlServer *server)
{
	static const char *const left_out[] = {PER_SERVER, "password", "sslpassword", NULL};
	StringInfoData string;

	initStringInfo(&string);
	if (server->host)
		connstr_append(&string, "host", server->host, CONNSTR_QUOTE_IF_NEEDED);

	/* An empty hostaddr overrides the environment's or the service file's. */
	if (server->hostaddr || servers->hostaddr_elsewhere)
		connstr_append(&string, "hostaddr", server->hostaddr ? server->hostaddr : "", CONNSTR_QUOTE_IF_NEEDED);
	connstr_append(&string, "port", server->port, CONNSTR_QUOTE_IF_NEEDED);
	connstr_append_selected(&string, servers->options, left_out, false, CONNSTR_QUOTE_IF_NEEDED);
	return string.data;
}
