/*-------------------------------------------------------------------------
 *
 * upstream.h
 *		Puts pg_leader between the walreceiver and the server from which it streams, its upstream.
 *
 * The walreceiver talks to that server through the table WalReceiverFunctions, which is replaced here.  Its calls go
 * to the functions of an UpstreamDriver, and these reach the server by the other functions of this file.  The
 * connection is kept here, so the driver can move to another server without the walreceiver noticing.
 *
 * Subscriptions and the synchronization of slots use the same table.  Their calls pass through, except for what
 * an UpstreamSubscriber takes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_UPSTREAM_H
#define PG_LEADER_UPSTREAM_H

#include "access/xlogdefs.h"

/* What the walreceiver asks its upstream to stream. */
typedef struct UpstreamRequest
{
	TimeLineID	timeline;
	XLogRecPtr	start;
} UpstreamRequest;

/* Each of these is called in the walreceiver only, in place of the function of the same name below. */
typedef struct UpstreamDriver
{
	bool		(*connect) (const char *conninfo, const char *name, char **problem);
	char	   *(*describe) (void);
	char	   *(*identify) (TimeLineID *timeline);
	bool		(*start) (UpstreamRequest request);
	void		(*end) (TimeLineID *next_timeline);
	int			(*receive) (char **buffer, pgsocket *wait_fd);
	void		(*send) (const char *message, int size);
} UpstreamDriver;

/*
 * Installs the driver, which has to last as long as the process.  To be called
 * once, in the postmaster, in _PG_init().
 */
extern void upstream_install(const UpstreamDriver *driver);

/*
 * Makes each connection of a subscription fail, in its workers and in its commands, for as long as "find_bar" returns a
 * reason.  This takes effect with upstream_install().
 */
extern void upstream_bar_subscriptions(const char *(*find_bar) (void));

/*
 * Opens a physical replication connection with the application name "name".  Returns false, and sets *problem, if that
 * fails.  Any earlier connection has to be closed first.
 */
extern bool upstream_connect(const char *conninfo, const char *name, char **problem);

/* Closes the connection, if there is one. */
extern void upstream_disconnect(void);

/* Returns the connection string that is in use, without its password, or NULL. */
extern char *upstream_describe(void);

/* Gets the host, which may be NULL, and the port of the upstream. */
extern void upstream_get_address(char **host, int *port);

/* Runs IDENTIFY_SYSTEM.  Returns the upstream's system identifier, and sets *timeline to the one that it is on. */
extern char *upstream_identify(TimeLineID *timeline);

/*
 * After upstream_identify(): keeps the walreceiver from waiting until the upstream has reached the position at which
 * the stream is to start.  Only recent minor releases have that wait.
 */
extern void upstream_skip_wait(void);

/*
 * Within the driver's start(): starts the requested stream, but at "start".  Returns false if the upstream has no WAL
 * of that timeline from there on.
 */
extern bool upstream_start(XLogRecPtr start);

/* Finishes a stream that the upstream has ended.  Sets *next_timeline to the one that follows, or to 0. */
extern void upstream_end(TimeLineID *next_timeline);

/*
 * Gets the next message of the stream without waiting.  Returns its length; or 0 if there is none yet, with the socket
 * to wait for in *wait_fd; or -1 at the end of the stream.  A lost connection is an error.
 */
extern int	upstream_receive(char **buffer, pgsocket *wait_fd);

extern void upstream_send(const char *message, int size);

/*
 * Makes the walreceiver report its flushes even if wal_receiver_status_interval is 0, which would turn all reports off.
 * A reload undoes this.
 */
extern void upstream_ensure_reports(void);

/* These are called in a subscription's worker while it streams.  They may use upstream_send(), and raise an error. */
typedef struct UpstreamSubscriber
{
	void		(*send) (const char *message, int size);	/* in place of sending */
	void		(*after_receive) (bool is_idle);	/* true if no message was
													 * there */
	void		(*end) (void);	/* before the stream is ended */
} UpstreamSubscriber;

/* Sets those functions, which have to last as long as the process.  They take effect with upstream_install(). */
extern void upstream_set_subscriber(const UpstreamSubscriber *functions);

#endif							/* PG_LEADER_UPSTREAM_H */
