/*-------------------------------------------------------------------------
 *
 * fuzz_servers.c
 *		Hosts, ports and a connection string, as pg_leaderctl takes them apart.
 *
 * What it makes of them for one server is read by libpq as that server, and holds no
 * password.  Nothing is connected to.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/servers.h"
#include "fuzz.h"

static const char *
value_of(const PQconninfoOption *options, const char *keyword)
{
	for (; options->keyword != NULL; options++)
	{
		if (strcmp(options->keyword, keyword) == 0)
			return options->val;
	}
	return NULL;
}

static bool
is_same(const char *one, const char *other)
{
	return one == NULL || other == NULL ? one == other : strcmp(one, other) == 0;
}

static void
check_server(const CtlServers *servers, const CtlServer *server)
{
	char	   *string = ctl_servers_connection_string(servers, server);
	PQconninfoOption *options = PQconninfoParse(string, NULL);

	FUZZ_CHECK(options != NULL);
	FUZZ_CHECK(is_same(value_of(options, "host"), server->host));
	FUZZ_CHECK(is_same(value_of(options, "hostaddr"), server->hostaddr));
	FUZZ_CHECK(is_same(value_of(options, "port"), server->port));
	FUZZ_CHECK(value_of(options, "password") == NULL);
	FUZZ_CHECK(value_of(options, "sslpassword") == NULL);
	PQconninfoFree(options);
	pg_free(string);
}

static void
free_all(CtlServers *servers)
{
	for (int i = 0; i < servers->count; i++)
	{
		pg_free(servers->list[i].host);
		pg_free(servers->list[i].hostaddr);
		pg_free(servers->list[i].port);
		pg_free(servers->list[i].name);
	}
	pg_free(servers->list);
	pg_free(servers->session_options);
	PQconninfoFree(servers->options);
	pg_free(servers);
}

/* An empty line is an option that is not given. */
static const char *
option(const char *line)
{
	return line[0] == '\0' ? NULL : line;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	char	   *host = fuzz_line(&input);
	char	   *port = fuzz_line(&input);
	char	   *dbname = fuzz_text(&input);
	CtlConnectionArguments arguments = {
		.dbname = option(dbname),.host = option(host),.port = option(port)
	};
	char	   *error = NULL;
	CtlServers *servers;

	/* It is set where a connection string names a service. */
	(void) unsetenv("PGSERVICE");
	servers = ctl_servers_read(&arguments, &error);
	FUZZ_CHECK((servers == NULL) == (error != NULL));
	if (servers != NULL)
	{
		FUZZ_CHECK(servers->count >= 1);
		for (int i = 0; i < servers->count; i++)
			check_server(servers, &servers->list[i]);
		free_all(servers);
	}
	pg_free(error);
	free(host);
	free(port);
	free(dbname);
	return 0;
}
