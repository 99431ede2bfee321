/*-------------------------------------------------------------------------
 *
 * upstream.c
 *		Puts pg_leader between the walreceiver and the server from which it streams, its upstream.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dlfcn.h>

#include "internals/compat.h"
#include "internals/expectation.h"
#include "internals/upstream.h"
#include "miscadmin.h"
#include "replication/walreceiver.h"

/* The default of wal_receiver_status_interval. */
#define DEFAULT_STATUS_INTERVAL_S	10

static WalReceiverFunctionsType own_functions;
static WalReceiverFunctionsType server_functions;
static const UpstreamDriver *own_driver = NULL;
static const UpstreamSubscriber *subscriber = NULL;
static const char *(*subscription_bar) (void) = NULL;

/*
 * The walreceiver's present connection; NULL if there is none.  The walreceiver itself keeps passing its first
 * connection, which may have been closed since, so that argument is ignored in the walreceiver.  In a subscription's
 * worker, this is the connection on which it has last sent a message.
 */
static WalReceiverConn *upstream = NULL;

/* What the walreceiver has asked for, while the driver's start() runs. */
static WalRcvStreamOptions requested;

#if PG_VERSION_NUM >= 190000
/* Where the walreceiver wants the upstream's WAL position, while the driver's identify() runs; otherwise NULL. */
static XLogRecPtr *upstream_position = NULL;
#endif

/* ----------
 * From the driver to the upstream
 * ----------
 */

bool
upstream_connect(const char *conninfo, const char *name, char **problem)
{
	upstream = (server_functions.walrcv_connect) (COMPAT_CONNECT_STANDBY(conninfo, name, problem));
	return upstream != NULL;
}

void
upstream_disconnect(void)
{
	WalReceiverConn *previous = upstream;

	upstream = NULL;
	if (previous != NULL)
		(server_functions.walrcv_disconnect) (previous);
}

char *
upstream_describe(void)
{
	return (server_functions.walrcv_get_conninfo) (upstream);
}

void
upstream_get_address(char **host, int *port)
{
	(server_functions.walrcv_get_senderinfo) (upstream, host, port);
}

char *
upstream_identify(TimeLineID *timeline)
{
#if PG_VERSION_NUM >= 190000
	return (server_functions.walrcv_identify_system) (upstream, timeline, upstream_position);
#else
	return (server_functions.walrcv_identify_system) (upstream, timeline);
#endif
}

/*
 * Forgets the WAL position that the upstream server has reported in IDENTIFY_SYSTEM, so that the walreceiver
 * does not wait for that server to catch up.  Up to 18 that position is a variable of the server.  It is found by
 * name, because older minor releases have neither the variable nor the wait.
 */
void
upstream_skip_wait(void)
{
#if PG_VERSION_NUM < 190000
	XLogRecPtr *upstream_position = dlsym(RTLD_DEFAULT, "WalRcvIdentifySystemLsn");
#endif

	if (upstream_position != NULL)
		*upstream_position = InvalidXLogRecPtr;
}

bool
upstream_start(XLogRecPtr start)
{
	WalRcvStreamOptions options = requested;

	options.startpoint = start;
	return (server_functions.walrcv_startstreaming) (upstream, &options);
}

void
upstream_end(TimeLineID *next_timeline)
{
	(server_functions.walrcv_endstreaming) (upstream, next_timeline);
}

int
upstream_receive(char **buffer, pgsocket *wait_fd)
{
	return (server_functions.walrcv_receive) (upstream, buffer, wait_fd);
}

void
upstream_send(const char *message, int size)
{
	(server_functions.walrcv_send) (upstream, message, size);
}

void
upstream_ensure_reports(void)
{
	if (wal_receiver_status_interval <= 0)
		wal_receiver_status_interval = DEFAULT_STATUS_INTERVAL_S;
}

/* ----------
 * The entries of WalReceiverFunctions: in the walreceiver they call the driver, and elsewhere the server's function
 * ----------
 */

static WalReceiverConn *
route_connect(COMPAT_CONNECT_PARAMETERS)
{
	const char *bar;

	if (AmWalReceiverProcess())
		return own_driver->connect(conninfo, appname, err) ? upstream : NULL;
	if (subscription_bar == NULL || (bar = subscription_bar()) == NULL)
		return (server_functions.walrcv_connect) (COMPAT_CONNECT_ARGUMENTS(conninfo));
	*err = pstrdup(bar);
	return NULL;
}

static void
route_disconnect(WalReceiverConn *connection)
{
	if (!AmWalReceiverProcess())
		(server_functions.walrcv_disconnect) (connection);
	else
		upstream_disconnect();
}

static char *
route_describe(WalReceiverConn *connection)
{
	if (!AmWalReceiverProcess())
		return (server_functions.walrcv_get_conninfo) (connection);
	return own_driver->describe();
}

#if PG_VERSION_NUM >= 190000
static char *
route_identify(WalReceiverConn *connection, TimeLineID *timeline, XLogRecPtr *position)
{
	char	   *identifier;

	if (!AmWalReceiverProcess())
		return (server_functions.walrcv_identify_system) (connection, timeline, position);
	upstream_position = position;
	identifier = own_driver->identify(timeline);
	upstream_position = NULL;
	return identifier;
}
#else
static char *
route_identify(WalReceiverConn *connection, TimeLineID *timeline)
{
	if (!AmWalReceiverProcess())
		return (server_functions.walrcv_identify_system) (connection, timeline);
	return own_driver->identify(timeline);
}
#endif

static void
route_read_history(WalReceiverConn *connection, TimeLineID timeline, char **name, char **content, int *size)
{
	(server_functions.walrcv_readtimelinehistoryfile) (AmWalReceiverProcess() ? upstream : connection,
													   timeline, name, content, size);
}

static bool
route_start(WalReceiverConn *connection, const WalRcvStreamOptions *options)
{
	UpstreamRequest request;

	if (!AmWalReceiverProcess())
		return (server_functions.walrcv_startstreaming) (connection, options);
	requested = *options;
	request.timeline = options->proto.physical.startpointTLI;
	request.start = options->startpoint;
	return own_driver->start(request);
}

static void
route_end(WalReceiverConn *connection, TimeLineID *next_timeline)
{
	if (AmWalReceiverProcess())
	{
		own_driver->end(next_timeline);
		return;
	}
	if (connection == upstream)
		subscriber->end();
	(server_functions.walrcv_endstreaming) (connection, next_timeline);
}

static int
route_receive(WalReceiverConn *connection, char **buffer, pgsocket *wait_fd)
{
	int			length;

	if (AmWalReceiverProcess())
		return own_driver->receive(buffer, wait_fd);
	length = (server_functions.walrcv_receive) (connection, buffer, wait_fd);
	if (connection == upstream && length >= 0)
		subscriber->after_receive(length == 0);
	return length;
}

static void
route_send(WalReceiverConn *connection, const char *message, int size)
{
	if (AmWalReceiverProcess())
		own_driver->send(message, size);
	else if (subscriber == NULL)
		(server_functions.walrcv_send) (connection, message, size);
	else
	{
		upstream = connection;
		subscriber->send(message, size);
	}
}

void
upstream_set_subscriber(const UpstreamSubscriber *functions)
{
	subscriber = functions;
}

/*
 * Replaces WalReceiverFunctions by a table that routes the walreceiver's calls to the functions in "driver".
 * The library libpqwalreceiver sets that table when it is loaded.  So it is loaded here first; a walreceiver
 * that asks for it later finds it loaded, and the table stays as it is.
 */
void
upstream_install(const UpstreamDriver *driver)
{
	if (own_driver != NULL)
		elog(FATAL, "the walreceiver already has a driver");
	load_file("libpqwalreceiver", false);
	expectation_check(WalReceiverFunctions != NULL, "library libpqwalreceiver sets WalReceiverFunctions");
	own_driver = driver;
	server_functions = *WalReceiverFunctions;
	own_functions = server_functions;
	own_functions.walrcv_connect = route_connect;
	own_functions.walrcv_disconnect = route_disconnect;
	own_functions.walrcv_get_conninfo = route_describe;
	own_functions.walrcv_identify_system = route_identify;
	own_functions.walrcv_readtimelinehistoryfile = route_read_history;
	own_functions.walrcv_startstreaming = route_start;
	own_functions.walrcv_endstreaming = route_end;
	own_functions.walrcv_receive = route_receive;
	own_functions.walrcv_send = route_send;
	WalReceiverFunctions = &own_functions;
}

void
upstream_bar_subscriptions(const char *(*find_bar) (void))
{
	subscription_bar = find_bar;
}
