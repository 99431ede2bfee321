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
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

#include "auth/tls_context.h"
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

	/* Only with TLS: */
	TlsContext *tls;			/* what "current_tls" was when it connected */
	uint32		awaited;		/* its events in "tls_epoll" */
} Client;

static struct MHD_Daemon *server = NULL;

/* What new connections get.  It is NULL without TLS. */
static TlsContext *current_tls = NULL;

/*
 * With TLS, the epoll set that server_socket() returns; otherwise -1.
 *
 * The library's own set cannot be used then.  With that, the library takes a connection for ready during all of its
 * handshake (seen in 0.9.59 to 1.0.1), so one client that stalls would make this process spin.  Without it, the library
 * tells by sets for select() what it waits for, and renew_events() copies these into this set.
 */
static int	tls_epoll = -1;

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

static Client *
client_of(struct MHD_Connection *connection)
{
	return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

static void *
tls_session_of(struct MHD_Connection *connection)
{
	return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
}

/* Adds a socket to "tls_epoll", or changes its events there.  Closing the socket removes it. */
static bool
await_events(int operation, int socket, uint32 events)
{
	struct epoll_event event = {.events = events};

	return epoll_ctl(tls_epoll, operation, socket, &event) == 0;
}

/* Prepares a new connection for its handshake, or else ends it. */
static void
begin_tls(Client *client, struct MHD_Connection *connection)
{
	if (await_events(EPOLL_CTL_ADD, client->socket, 0) && tls_context_attach(current_tls, tls_session_of(connection)))
		client->tls = current_tls;
	else
		(void) shutdown(client->socket, SHUT_RDWR);
}

/*
 * Makes "tls_epoll" wait for what the library waits for.  A dropped client needs no events, since epoll always reports
 * a socket that was shut down.
 */
static void
renew_events(void)
{
	fd_set		reading;
	fd_set		writing;
	fd_set		failing;
	dlist_iter	place;

	FD_ZERO(&reading);
	FD_ZERO(&writing);
	FD_ZERO(&failing);
	(void) MHD_get_fdset2(server, &reading, &writing, &failing, NULL, FD_SETSIZE);
	dlist_foreach(place, &clients)
	{
		Client	   *client = dlist_container(Client, link, place.cur);
		uint32		events = (FD_ISSET(client->socket, &reading) ? EPOLLIN : 0) |
		(FD_ISSET(client->socket, &writing) ? EPOLLOUT : 0);

		if (events != client->awaited && await_events(EPOLL_CTL_MOD, client->socket, events))
			client->awaited = events;
	}
}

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
		if (current_tls != NULL)
			begin_tls(client, connection);
		admit(client);
	}
	else if (client != NULL)
	{
		if (!client->is_dropped)
			unlist(client);
		tls_context_release(client->tls);
		pfree(client);
	}
}

static void
observe_answer(struct MHD_Connection *connection)
{
	Client	   *client = client_of(connection);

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

	if (current_tls != NULL)
		tls_context_send(tls_session_of(connection), refusal);
	else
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

	/*
	 * A client that never reconnects would go on with the files from before a
	 * reload, even if its certificate has been revoked.
	 */
	if (client_of(connection)->tls != current_tls)
		(void) MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close");
	result = MHD_queue_response(connection, answer->code, response);
	MHD_destroy_response(response);
	return result;
}

static CallbackResult
refuse(struct MHD_Connection *connection, int code, const char *reason)
{
	HttpAnswer	answer = {.code = code,.content_type = "text/plain"};

	initStringInfo(&answer.body);
	appendStringInfoString(&answer.body, reason);
	return send_answer(connection, &answer, code == MHD_HTTP_METHOD_NOT_ALLOWED);
}

/*
 * Returns whether the client may ask for that path.  This goes by the setting and not by what was loaded, so that
 * nobody is admitted if "verify-ca" is set, but its files could not be loaded.
 */
static bool
is_permitted(struct MHD_Connection *connection, const char *path)
{
	return guc_http_ssl != HTTP_SSL_VERIFY_CA || routes_is_probe(path) ||
		tls_context_client_is_verified(tls_session_of(connection));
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

	if (!is_permitted(connection, path))
		return refuse(connection, MHD_HTTP_FORBIDDEN, "This endpoint requires a valid client certificate.\n");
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
		result = refuse(connection, MHD_HTTP_METHOD_NOT_ALLOWED,
						"This endpoint is read-only.  Use pg_leaderctl to change the cluster.\n");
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

/* Closes the listening socket and all connections. */
static void
stop(void)
{
	MHD_stop_daemon(server);
	server = NULL;
	if (tls_epoll >= 0)
		close(tls_epoll);
	tls_epoll = -1;
}

/*
 * Returns a new context for TLS, or NULL with *problem set.  An expired certificate does not replace a valid one.  But
 * it is better than none, since the probes of Kubernetes accept it.
 */
static TlsContext *
load_tls(const char **problem)
{
	TlsSettings settings = tls_context_settings(guc_http_ssl == HTTP_SSL_VERIFY_CA);
	TlsContext *next;

	if (MHD_is_feature_supported(MHD_FEATURE_HTTPS_CERT_CALLBACK) != MHD_YES)
	{
		*problem = "libmicrohttpd was built without TLS";
		return NULL;
	}
	next = tls_context_load(&settings, problem);
	if (next == NULL || server == NULL || !tls_context_has_expired(next) || tls_context_has_expired(current_tls))
		return next;
	*problem = psprintf("the certificate in ssl_cert_file \"%s\" has expired", settings.cert_file);
	tls_context_release(next);
	return NULL;
}

bool
server_is_built(void)
{
	return true;
}

const char *
server_configure(void)
{
	bool		wants_tls = guc_http_ssl != HTTP_SSL_OFF;
	TlsContext *next = NULL;
	const char *problem = NULL;

	if (server != NULL && wants_tls != (current_tls != NULL))
		stop();
	if (wants_tls && (next = load_tls(&problem)) == NULL)
		return problem;
	tls_context_release(current_tls);
	current_tls = next;
	return NULL;
}

bool
server_refuses_all(void)
{
	return server != NULL && guc_http_ssl == HTTP_SSL_VERIFY_CA && !tls_context_verifies_clients(current_tls);
}

bool
server_start(const PeerAddress *address)
{
	bool		uses_tls = guc_http_ssl != HTTP_SSL_OFF;
	int			listener = open_listener(address);

	if (listener < 0)
		return false;
	if (uses_tls && ((tls_epoll = epoll_create1(EPOLL_CLOEXEC)) < 0 || !await_events(EPOLL_CTL_ADD, listener, EPOLLIN)))
		elog(FATAL, "could not create an epoll set: %m");
	client_limit = find_client_limit();
	MHD_set_panic_func(give_up, NULL);

	/*
	 * The library cannot replace a certificate, so it gets none, and each
	 * connection gets one from begin_tls().  Without TLS, the list of options
	 * ends before that callback.
	 */
	server = MHD_start_daemon(uses_tls ? MHD_USE_TLS : MHD_USE_EPOLL, 0, NULL, NULL, handle_request, NULL,
							  MHD_OPTION_LISTEN_SOCKET, listener,
							  MHD_OPTION_CONNECTION_LIMIT, (unsigned int) (client_limit + CONNECTIONS_CLOSING),
							  MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t) CONNECTION_BYTES,
							  MHD_OPTION_CONNECTION_TIMEOUT, (unsigned int) IDLE_S,
							  MHD_OPTION_NOTIFY_CONNECTION, observe_connection, NULL,
							  MHD_OPTION_URI_LOG_CALLBACK, check_uri, NULL,
							  MHD_OPTION_NOTIFY_COMPLETED, end_request, NULL,
							  uses_tls ? MHD_OPTION_HTTPS_CERT_CALLBACK : MHD_OPTION_END, tls_context_refusal(),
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
	if (server == NULL)
		return PGINVALID_SOCKET;
	return tls_epoll >= 0 ? tls_epoll : MHD_get_daemon_info(server, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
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
	if (tls_epoll >= 0)
		renew_events();
}

#else							/* WITHOUT_HTTP */

bool
server_is_built(void)
{
	return false;
}

const char *
server_configure(void)
{
	return NULL;
}

bool
server_refuses_all(void)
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

void
server_log_tls_failure(const char *problem)
{
	ereport(WARNING,
			(errmsg("could not set up TLS for the HTTP endpoint: %s", problem),
			 server_refuses_all() ? errdetail("The endpoint refuses all requests except the probes.") :
			 server_socket() != PGINVALID_SOCKET ?
			 errdetail("The endpoint keeps its previous certificate and settings.") :
			 errdetail("The endpoint does not listen until this is corrected.")));
}
