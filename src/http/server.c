/*-------------------------------------------------------------------------
 *
 * server.c
 *		Handles connections and the HTTP protocol, with libmicrohttpd and without threads.
 *
 * This is the only file that uses the library.  Nothing that a client does is logged, because load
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

/* The limits on clients.  They are documented in docs/reference/http.md. */
#define CONNECTIONS_MAX		512
#define CONNECTION_BYTES	(16 * 1024)
#define PARAMETERS_MAX		100
#define QUERY_URI_BYTES		(6 * 1024)
#define IDLE_S				10

/*
 * The library may hold this many connections beyond our limit, so that it can accept new ones while
 * the dropped ones are still being closed.
 */
#define CONNECTIONS_CLOSING	32

/* The number of file descriptors that are left for the process's other needs. */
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
	dlist_node	link;			/* in the list "clients", unless is_dropped */
	int			socket;
	bool		is_dropped;
} Client;

static struct MHD_Daemon *server = NULL;

/*
 * The open connections, ordered by the time of their last response, or of their arrival if they have
 * had none.
 */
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
 * Adds a new connection to the list, and drops the least recently served one if there are too many.
 * At its own limit the library would stop accepting instead.  Clients that send nothing, or a byte now
 * and then, could then lock out a health check.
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

/*
 * The library's callback for a connection that has been opened or closed: keeps the list of clients
 * current.
 */
static void
observe_connection(void *argument, struct MHD_Connection *connection, void **context,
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
observe_answer(struct MHD_Connection *connection)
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
 * A complete HTTP response for refuse_directly().  The library keeps a request and the headers of its
 * response in CONNECTION_BYTES.  Where it runs out of that memory and would send nothing, we write
 * such a response to the socket ourselves.
 */
#define REFUSAL(status)		"HTTP/1.1 " status "\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"

/*
 * Sends a ready-made response on the connection's socket, bypassing the library, and shuts the socket
 * down.
 */
static void
refuse_directly(struct MHD_Connection *connection, const char *refusal)
{
	int			fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;

	(void) send(fd, refusal, strlen(refusal), MSG_DONTWAIT | MSG_NOSIGNAL);
	(void) shutdown(fd, SHUT_RDWR);
}

/*
 * The library's callback for a request's URI, before it parses the parameters: refuses a query string
 * that is too long, or has too many parameters.  If these do not fit into its memory, version 0.9.75
 * of the library sends no response at all.
 */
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

/*
 * The library's callback for the end of a request: sends status 431 if our response has failed.  That
 * happens if the request has left no memory for the response, or if the client has gone, in which case
 * this does no harm.
 */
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
	observe_answer(connection);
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
 * The library's callback for a request, called after its headers, and again after its body.  Normally
 * we respond in the second call, which lets the client keep the connection.  A request with a wrong
 * method or a body is answered in the first call, which makes the library close the connection without
 * reading more.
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

/*
 * The library's handler for its own fatal errors: exits with a FATAL error.  By default it would call
 * abort(), and the postmaster would then restart the whole server.
 */
static void
give_up(void *argument, const char *file, unsigned int line, const char *reason)
{
	elog(FATAL, "libmicrohttpd has failed: %s", reason != NULL ? reason : "no reason given");
}

/* Returns a nonblocking socket that listens at the address, or -1 with errno set. */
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

	/*
	 * Let the IPv6 wildcard address accept IPv4 connections too, whatever the
	 * system's default is.
	 */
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

/*
 * Returns how many connections to keep open: CONNECTIONS_MAX, or fewer if the limit on open files is
 * too low for that.
 */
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
							  MHD_OPTION_NOTIFY_CONNECTION, observe_connection, NULL,
							  MHD_OPTION_URI_LOG_CALLBACK, check_uri, NULL,
							  MHD_OPTION_NOTIFY_COMPLETED, end_request, NULL,
							  MHD_OPTION_END);

	/*
	 * Exit, rather than retry: whether the library has closed the listening
	 * socket depends on where it has failed.
	 */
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
			 errhint("Check pg_leader.http_address, and whether another program uses that port."
					 "  The server keeps trying.")));
}
