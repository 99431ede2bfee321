/*-------------------------------------------------------------------------
 *
 * impostor.c
 *		Records the connections that detour.c brings, or poses as their server.
 *
 *		impostor DIRECTORY
 *
 * It prints the port of 127.0.0.1 at which it listens, and ends with its
 * parent.  PgLeader::Impostor prepares the directory:
 *
 *	orders/NAME		"ACT CLIENT_TLS SERVER_TLS PATTERN", with 0 or 1 for TLS
 *	taken/NAME		an order that a connection has claimed
 *	results/NAME	"LOOT APPLICATION_NAME", when that connection has ended
 *	capture/NAME	the first line and all bytes of any other connection
 *
 * An order serves one connection whose first line matches the pattern.  It is
 * put back if the client leaves before the act has begun.  The acts are "ask"
 * for the password in clear, "admit" everybody, and "forward" the login to the
 * real server.  The loot is "nothing", "password", "login" or "query".
 *
 *-------------------------------------------------------------------------
 */
#define _GNU_SOURCE

#include <arpa/inet.h>
#include <dirent.h>
#include <err.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <regex.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define SSL_REQUEST		80877103
#define GSS_REQUEST		80877104

#define AUTH_OK			0
#define AUTH_PASSWORD	3
#define AUTH_SASL		10
#define AUTH_SASL_MORE	11

/* One end of a connection. */
struct end
{
	int			fd;
	SSL		   *tls;
};

/* A message of PostgreSQL's protocol.  Those that begin a connection have no type. */
struct message
{
	char		type;
	uint32_t	length;
	char		body[8192];
};

struct order
{
	char		name[256];
	char		act[16];
	int			client_tls;
	int			server_tls;
};

/* ----------
 * Messages
 * ----------
 */

static bool
get(struct end *from, void *bytes, size_t size)
{
	for (size_t done = 0; done < size;)
	{
		char	   *rest = (char *) bytes + done;
		ssize_t		count = from->tls ? SSL_read(from->tls, rest, size - done) : read(from->fd, rest, size - done);

		if (count <= 0)
			return false;
		done += count;
	}
	return true;
}

static bool
put(struct end *to, const void *bytes, size_t size)
{
	return (to->tls ? SSL_write(to->tls, bytes, size) : write(to->fd, bytes, size)) == (ssize_t) size;
}

static bool
get_message(struct end *from, struct message *message, bool has_type)
{
	memset(message, 0, sizeof(*message));
	if ((has_type && !get(from, &message->type, 1)) || !get(from, &message->length, 4))
		return false;
	message->length = ntohl(message->length) - 4;
	return message->length < sizeof(message->body) - 2 && get(from, message->body, message->length);
}

static void
put_message(struct end *to, char type, const void *body, uint32_t length)
{
	uint32_t	total = htonl(length + 4);

	if ((type == '\0' || put(to, &type, 1)) && put(to, &total, 4))
		put(to, body, length);
}

static void
put_code(struct end *to, char type, uint32_t code)
{
	code = htonl(code);
	put_message(to, type, &code, 4);
}

static uint32_t
code_of(const struct message *message)
{
	uint32_t	code;

	memcpy(&code, message->body, 4);
	return ntohl(code);
}

static const char *
application_name(const struct message *startup)
{
	for (const char *key = startup->body + 4; *key != '\0';)
	{
		const char *value = key + strlen(key) + 1;

		if (strcmp(key, "application_name") == 0)
			return value;
		key = value + strlen(value) + 1;
	}
	return "";
}

/* ----------
 * The acts, which return the loot, or nullptr if they could not begin
 * ----------
 */

/* libpq says goodbye only to a server at which it has logged in. */
static const char *
await_query(struct end *client, const char *otherwise)
{
	char		type;

	return !get(client, &type, 1) ? otherwise : type == 'X' ? "login" : "query";
}

static const char *
ask(struct end *client)
{
	char		type;

	put_code(client, 'R', AUTH_PASSWORD);
	return get(client, &type, 1) ? "password" : "nothing";
}

static const char *
admit(struct end *client)
{
	static const char *const parameters[][2] = {
		{"server_version", "15.0"}, {"integer_datetimes", "on"}, {"in_hot_standby", "off"},
		{"default_transaction_read_only", "off"}, {"standard_conforming_strings", "on"}
	};

	put_code(client, 'R', AUTH_OK);
	for (size_t i = 0; i < sizeof(parameters) / sizeof(parameters[0]); i++)
	{
		char		body[64];

		put_message(client, 'S', body, sprintf(body, "%s%c%s", parameters[i][0], '\0', parameters[i][1]) + 1);
	}
	put_message(client, 'Z', "I", 1);
	return await_query(client, "nothing");
}

/* Without TLS of its own, the impostor is offered no channel binding, and so has none to hide from the client. */
static const char *
forward(struct end *client, struct end *server, bool uses_tls, const struct message *startup)
{
	struct message message;
	const char *loot = nullptr;

	if (uses_tls)
	{
		put_code(server, '\0', SSL_REQUEST);
		if (!get(server, &message.type, 1))
			return nullptr;
	}
	if (uses_tls && message.type == 'S')
	{
		server->tls = SSL_new(SSL_CTX_new(TLS_client_method()));
		if (!SSL_set_fd(server->tls, server->fd) || SSL_connect(server->tls) != 1)
			return nullptr;
	}
	put_message(server, '\0', startup->body, startup->length);
	while (get_message(server, &message, true))
	{
		put_message(client, message.type, message.body, message.length);
		if (message.type == 'Z')
			return await_query(client, "login");
		if (message.type != 'R')
			continue;
		loot = code_of(&message) == AUTH_OK ? "login" : "nothing";
		if (code_of(&message) != AUTH_SASL && code_of(&message) != AUTH_SASL_MORE)
			continue;
		if (!get_message(client, &message, true))
			break;
		put_message(server, message.type, message.body, message.length);
	}
	return loot;
}

/* Makes a key, and a certificate like that of a node. */
static SSL_CTX *
make_own_tls(void)
{
	SSL_CTX    *context = SSL_CTX_new(TLS_server_method());
	EVP_PKEY   *key = EVP_EC_gen("P-256");
	X509	   *certificate = X509_new();
	X509_NAME  *name = X509_NAME_new();

	if (!X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *) "pg_leader node", -1, -1, 0) ||
		!X509_set_subject_name(certificate, name) || !X509_set_issuer_name(certificate, name) ||
		!X509_gmtime_adj(X509_getm_notBefore(certificate), 0) ||
		!X509_gmtime_adj(X509_getm_notAfter(certificate), 24 * 3600) ||
		!X509_set_pubkey(certificate, key) || !X509_sign(certificate, key, EVP_sha256()) ||
		!SSL_CTX_use_certificate(context, certificate) || !SSL_CTX_use_PrivateKey(context, key))
		errx(1, "could not make a certificate");
	return context;
}

/* Leaves the client's startup message in *startup, if it has sent one. */
static const char *
pose(const struct order *order, struct end *client, struct end *server, struct message *startup)
{
	bool		has_declined = false;

	for (;;)
	{
		if (!get_message(client, startup, false))
			return has_declined ? "nothing" : nullptr;
		if (code_of(startup) == SSL_REQUEST && order->client_tls)
		{
			put(client, "S", 1);
			client->tls = SSL_new(make_own_tls());
			if (!SSL_set_fd(client->tls, client->fd) || SSL_accept(client->tls) != 1)
				return nullptr;
		}
		else if (code_of(startup) == SSL_REQUEST || code_of(startup) == GSS_REQUEST)
		{
			put(client, "N", 1);
			has_declined |= code_of(startup) == SSL_REQUEST;
		}
		else if (strcmp(order->act, "forward") == 0)
			return forward(client, server, order->server_tls, startup);
		else
			return strcmp(order->act, "ask") == 0 ? ask(client) : admit(client);
	}
}

/* ----------
 * Orders
 * ----------
 */

/* The result is valid until the next call but one. */
static const char *
path_of(const char *folder, const char *name)
{
	static char paths[2][300];
	static int	turn;

	turn = !turn;
	snprintf(paths[turn], sizeof(paths[turn]), "%s/%s", folder, name);
	return paths[turn];
}

/* Takes the first order for a connection with this first line, and returns whether there is one. */
static bool
take_order(const char *line, struct order *order)
{
	struct dirent **entries;
	int			count = scandir("orders", &entries, nullptr, alphasort);

	for (int i = 0; i < count; i++)
	{
		FILE	   *file = fopen(path_of("orders", strcpy(order->name, entries[i]->d_name)), "r");
		char		text[256];
		regex_t		pattern;

		if (file == nullptr)
			continue;
		if (fscanf(file, "%15s %d %d %255[^\n]", order->act, &order->client_tls, &order->server_tls, text) == 4)
		{
			if (regcomp(&pattern, text, REG_EXTENDED | REG_NOSUB) != 0)
				errx(1, "invalid pattern \"%s\"", text);
			if (regexec(&pattern, line, 0, nullptr, 0) == 0 &&
				rename(path_of("orders", order->name), path_of("taken", order->name)) == 0)
				return true;
		}
		fclose(file);
	}
	return false;
}

static void
carry_out(const struct order *order, struct end *client, struct end *server)
{
	struct message startup;
	const char *loot = pose(order, client, server, &startup);
	FILE	   *file;

	if (loot != nullptr && ((file = fopen(path_of("taken", order->name), "w")) == nullptr ||
							fprintf(file, "%s %s", loot, application_name(&startup)) < 0 || fclose(file) != 0))
		err(1, "could not write the result of %s", order->name);
	if (rename(path_of("taken", order->name), path_of(loot != nullptr ? "results" : "orders", order->name)) != 0)
		err(1, "could not move order %s", order->name);
}

/* ----------
 * Connections
 * ----------
 */

/* Copies one direction until it ends.  The bytes are in the capture before their receiver has them. */
static void
copy(struct end *from, struct end *to, const char *line, const char *direction)
{
	static char bytes[65536];
	char		path[] = "capture/XXXXXX";
	struct end	capture = {.fd = mkstemp(path)};
	ssize_t		count;

	dprintf(capture.fd, "%s %s\n", direction, line);
	while ((count = read(from->fd, bytes, sizeof(bytes))) > 0)
	{
		if (!put(&capture, bytes, count))
			err(1, "could not write \"%s\"", path);
		if (!put(to, bytes, count))
			break;
	}
	shutdown(to->fd, SHUT_WR);
	shutdown(from->fd, SHUT_RD);
}

static struct sockaddr_in
loopback(int port)
{
	struct sockaddr_in address = {.sin_family = AF_INET,.sin_port = htons(port)};

	address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	return address;
}

static void
serve(struct end *client)
{
	struct end	server = {.fd = socket(AF_INET, SOCK_STREAM, 0)};
	struct sockaddr_in address;
	struct order order;
	char		line[2048] = "";
	int			on = 1;

	for (size_t i = 0; strchr(line, '\n') == nullptr; i++)
	{
		if (i == sizeof(line) - 1 || !get(client, &line[i], 1))
			return;
	}
	*strchr(line, '\n') = '\0';
	address = loopback(atoi(line));
	if (connect(server.fd, (struct sockaddr *) &address, sizeof(address)) != 0)
		return;
	setsockopt(client->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	setsockopt(server.fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	put(client, "y", 1);
	if (take_order(line, &order))
		carry_out(&order, client, &server);
	else if (fork() == 0)
		copy(client, &server, line, "sent");
	else
		copy(&server, client, line, "received");
}

int
main(int argc, char **argv)
{
	struct sockaddr_in address = loopback(0);
	socklen_t	size = sizeof(address);
	int			listener = socket(AF_INET, SOCK_STREAM, 0);

	if (argc != 2)
		errx(2, "usage: impostor DIRECTORY");
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || chdir(argv[1]) != 0 ||
		bind(listener, (struct sockaddr *) &address, size) != 0 || listen(listener, SOMAXCONN) != 0 ||
		getsockname(listener, (struct sockaddr *) &address, &size) != 0)
		err(1, "could not start");
	signal(SIGPIPE, SIG_IGN);
	signal(SIGCHLD, SIG_IGN);
	printf("%d\n", ntohs(address.sin_port));
	fclose(stdout);
	for (;;)
	{
		struct end	client = {.fd = accept(listener, nullptr, nullptr)};

		if (client.fd >= 0 && fork() == 0)
		{
			close(listener);
			serve(&client);
			_exit(0);
		}
		close(client.fd);
	}
}
