/*-------------------------------------------------------------------------
 *
 * server.c
 *		Connections and HTTP, by libmicrohttpd without threads.
 *
 * The only file that knows the library.  Nothing that a client does is logged: load
 * balancers reset connections all the time.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "http/server.h"

#ifndef WITHOUT_HTTP

#include <microhttpd.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <unistd.h>

#include "http/routes.h"
#include "lib/ilist.h"
#include "utils/memutils.h"

/* docs/reference/http.md states these. */
#define CONNECTIONS_MAX		512
#define CONNECTION_BYTES	(16 * 1024)
#define PARAMETERS_MAX		100
#define QUERY_URI_BYTES		(6 * 1024)
#define IDLE_S				10

/* Connections beyond the limit, which the library accepts before it closes others. */
#define CONNECTIONS_CLOSING	32

/* Descriptors that the process needs for other things. */
#define OTHER_FILES			32

#define METHODS				"GET, HEAD, OPTIONS"

/* The library's callbacks returned int before 0.9.71. */
#if MHD_VERSION >= 0x00097002
typedef enum MHD_Result CallbackResult;
#else
typedef int CallbackResult;
#endif

typedef struct Client
{
	dlist_node	link;			/* in "clients", unless it is dropped */
	int			socket;
	bool		is_dropped;
} Client;

static struct MHD_Daemon *server = NULL;

/* In the order of their last answer, or else of their arrival. */
static dlist_head clients = DLIST_STATIC_INIT(clients);
static int	client_count = 0;
static int	client_limit;

/* ----------
 * Connections
 * ----------
 */

static void
unlist(Client *client)
{
	dlist_delete(&client->link);
	client->is_dropped = true;
	client_count--;
}

/*
 * At its own limit the library would stop accepting, so that clients that say nothing,
 * or a byte now and then, could lock out a health check.
 */
static void
admit(Client *client)
{
	dlist_push_tail(&clients, &client->link);
	if (++client_count > client_limit)
	{
		Client	   *oldest = dlist_head_element(Client, link, &clients);

		unlist(oldest);
		(void) shutdown(oldest->socket, SHUT_RDWR);
	}
}

static void
note_connection(void *argument, struct MHD_Connection *connection, void **context,
				enum MHD_ConnectionNotificationCode event)
{
	Client	   *client = *context;

	if (event == MHD_CONNECTION_NOTIFY_STARTED)
	{
		*context = client = MemoryContextAllocZero(TopMemoryContext, sizeof(*client));
		client->socket = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
		admit(client);
	}
	else if (client != NULL)
	{
		if (!client->is_dropped)
			unlist(client);
		pfree(client);
	}
}

static void
note_answer(struct MHD_Connection *connection)
{
	Client	   *client = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;

	if (!client->is_dropped)
		dlist_move_tail(&clients, &client->link);
}

/* ----------
 * Requests
 * ----------
 */

/*
 * The library keeps a request and its answer's headers in CONNECTION_BYTES.  Where it runs
 * out of these and would say nothing, we answer past it.
 */
#define REFUSAL(status)		"HTTP/1.1 " status "\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"

static void
refuse_directly(struct MHD_Connection *connection, const char *refusal)
{
	int			fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;

	(void) send(fd, refusal, strlen(refusal), MSG_DONTWAIT | MSG_NOSIGNAL);
	(void) shutdown(fd, SHUT_RDWR);
}

/* Called before the parameters are parsed.  If they do not fit, version 0.9.75 forgets to answer. */
static void *
check_uri(void *argument, const char *uri, struct MHD_Connection *connection)
{
	int			count = 0;

	for (const char *place = uri != NULL ? strchr(uri, '?') : NULL; place != NULL; place = strchr(place + 1, '&'))
		count++;
	if (count > PARAMETERS_MAX || (count > 0 && strlen(uri) > QUERY_URI_BYTES))
		refuse_directly(connection, REFUSAL("414 URI Too Long"));
	return NULL;
}

/* Our answer fails if the request has left no room for it, or if the client has gone. */
static void
end_request(void *argument, struct MHD_Connection *connection, void **context, enum MHD_RequestTerminationCode code)
{
	if (*context != NULL && code == MHD_REQUEST_TERMINATED_WITH_ERROR)
		refuse_directly(connection, REFUSAL("431 Request Header Fields Too Large"));
}

static CallbackResult
send_answer(struct MHD_Connection *connection, const HttpAnswer *answer, bool names_methods)
{
	struct MHD_Response *response =
	MHD_create_response_from_buffer(answer->body.len, answer->body.data, MHD_RESPMEM_MUST_COPY);
	CallbackResult result;

	if (response == NULL)
		return MHD_NO;
	if (answer->content_type != NULL)
		(void) MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, answer->content_type);
	if (names_methods)
		(void) MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, METHODS);
	(void) MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
	result = MHD_queue_response(connection, answer->code, response);
	MHD_destroy_response(response);
	return result;
}

static CallbackResult
refuse_method(struct MHD_Connection *connection)
{
	HttpAnswer	answer = {.code = MHD_HTTP_METHOD_NOT_ALLOWED,.content_type = "text/plain"};

	initStringInfo(&answer.body);
	appendStringInfoString(&answer.body, "This endpoint is read-only.  Use pg_leaderctl to change the cluster.\n");
	return send_answer(connection, &answer, true);
}

static CallbackResult
add_parameter(void *request, enum MHD_ValueKind kind, const char *name, const char *value)
{
	routes_add_parameter(request, name, value);
	return MHD_YES;
}

static CallbackResult
answer_request(struct MHD_Connection *connection, const char *path, bool is_options)
{
	HttpRequest request = {.path = path,.wants_body = !is_options};
	HttpAnswer	answer;

	(void) MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, add_parameter, &request);
	routes_answer(&request, &answer);
	note_answer(connection);
	return send_answer(connection, &answer, is_options);
}

static bool
has_body(struct MHD_Connection *connection)
{
	const char *length = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_CONTENT_LENGTH);

	return (length != NULL && strcmp(length, "0") != 0) ||
		MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_TRANSFER_ENCODING) != NULL;
}

/*
 * Called after a request's headers, and again after its body.  An answer to the first
 * call makes the library close the connection without reading more.
 */
static CallbackResult
handle_request(void *argument, struct MHD_Connection *connection, const char *path, const char *method,
			   const char *version, const char *upload, size_t *upload_size, void **context)
{
	bool		is_options = strcmp(method, MHD_HTTP_METHOD_OPTIONS) == 0;
	CallbackResult result = MHD_YES;

	if (!is_options && strcmp(method, MHD_HTTP_METHOD_GET) != 0 && strcmp(method, MHD_HTTP_METHOD_HEAD) != 0)
		result = refuse_method(connection);
	else if (*context != NULL || has_body(connection))
		result = answer_request(connection, path, is_options);
	*context = connection;
	MemoryContextReset(CurrentMemoryContext);
	return result;
}

/* ----------
 * The server
 * ----------
 */

/* The library would abort(), and the postmaster would restart the whole server. */
static void
give_up(void *argument, const char *file, unsigned int line, const char *reason)
{
	elog(FATAL, "libmicrohttpd has failed: %s", reason != NULL ? reason : "no reason given");
}

static int
open_listener(const PeerAddress *address)
{
	int			listener = socket(address->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int			on = 1;
	int			off = 0;
	int			saved_errno;

	if (listener < 0)
		return -1;
	(void) setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));

	/* Let the wildcard address take IPv4 too, whatever the system's default. */
	if (address->address.ss_family == AF_INET6)
		(void) setsockopt(listener, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
	if (bind(listener, (const struct sockaddr *) &address->address, address->length) == 0 &&
		listen(listener, 2 * CONNECTIONS_MAX) == 0)
		return listener;
	saved_errno = errno;
	close(listener);
	errno = saved_errno;
	return -1;
}

static int
find_client_limit(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0 ||
		files.rlim_cur >= CONNECTIONS_MAX + CONNECTIONS_CLOSING + OTHER_FILES)
		return CONNECTIONS_MAX;
	return Max((int) files.rlim_cur - CONNECTIONS_CLOSING - OTHER_FILES, CONNECTIONS_CLOSING / 2);
}

bool
server_is_built(void)
{
	return true;
}

bool
server_start(const PeerAddress *address)
{
	int			listener = open_listener(address);

	if (listener < 0)
		return false;
	client_limit = find_client_limit();
	MHD_set_panic_func(give_up, NULL);
	server = MHD_start_daemon(MHD_USE_EPOLL, 0, NULL, NULL, handle_request, NULL,
							  MHD_OPTION_LISTEN_SOCKET, listener,
							  MHD_OPTION_CONNECTION_LIMIT, (unsigned int) (client_limit + CONNECTIONS_CLOSING),
							  MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t) CONNECTION_BYTES,
							  MHD_OPTION_CONNECTION_TIMEOUT, (unsigned int) IDLE_S,
							  MHD_OPTION_NOTIFY_CONNECTION, note_connection, NULL,
							  MHD_OPTION_URI_LOG_CALLBACK, check_uri, NULL,
							  MHD_OPTION_NOTIFY_COMPLETED, end_request, NULL,
							  MHD_OPTION_END);

	/* Whether it has closed the socket depends on how far it has come. */
	if (server == NULL)
		elog(FATAL, "could not start libmicrohttpd: %m");
	return true;
}

pgsocket
server_socket(void)
{
	return server == NULL ? PGINVALID_SOCKET : MHD_get_daemon_info(server, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
}

long
server_timeout_ms(void)
{
	MHD_UNSIGNED_LONG_LONG timeout_ms;

	return MHD_get_timeout(server, &timeout_ms) == MHD_YES ? (long) Min(timeout_ms, IDLE_S * 1000) : -1;
}

void
server_run(void)
{
	(void) MHD_run(server);
}

#else							/* WITHOUT_HTTP */

bool
server_is_built(void)
{
	return false;
}

bool
server_start(const PeerAddress *address)
{
	errno = ENOTSUP;
	return false;
}

pgsocket
server_socket(void)
{
	return PGINVALID_SOCKET;
}

long
server_timeout_ms(void)
{
	return -1;
}

void
server_run(void)
{
}

#endif							/* WITHOUT_HTTP */

void
server_log_failure(const char *problem)
{
	ereport(WARNING,
			(errmsg("could not listen for HTTP on \"%s\": %s", guc_http_address, problem),
			 errhint("Check pg_leader.http_address, and whether another program uses that port.  The server keeps trying.")));
}
