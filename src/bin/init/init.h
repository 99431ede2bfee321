/*-------------------------------------------------------------------------
 *
 * init.h
 *		The steps that a creation and a recovery share.  commands.h has their order.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_INIT_H
#define CTL_INIT_H

#include "bin/lib/wait.h"
#include "bin/node/setup.h"

typedef struct Init
{
	CtlSetup   *setup;
	HostFacts	host;			/* before the first change */
	HostStage	stage;
	HostStep	step;
	bool		is_configured;	/* there is a database, with a node's settings */
	bool		has_new_password;
	bool		is_resumed;		/* an interrupted run has chosen the secret */
	PGconn	   *connection;		/* a superuser's, to the local server; or NULL */
	int			udp_socket;		/* holds the UDP port, unless the server does */
	CtlWait		listening;		/* for a cluster that sends to that socket */
} Init;

/* Reads the host, and fails if "rule" refuses its data directory.  Takes the node's ID and secrets from its files. */
extern Init ctl_init_begin(CtlSetup *setup, HostStep (*rule) (HostStage));

extern void ctl_init_report_dry_run(const char *action);

/* Passes the point of no return, and waits until a node that has to be the primary is. */
extern void ctl_init_await_cluster(Init *init, bool is_new);

/*
 * These plan for a server that is no node yet, in this order.  The first begins to listen at the UDP port.  The second
 * returns the configuration for the caller to complete.  The third takes "control" for ctl_setup_verify().
 */
extern void ctl_init_choose_addresses(Init *init);
extern CtlEditor *ctl_init_edit(const Init *init);
extern void ctl_init_verify(const Init *init, const char *control);

/* Starts a node that is down, connects to it, and chooses its address.  Returns its row of the query "own_standing". */
extern const PGresult *ctl_init_examine_node(Init *init);

/* Applies the options to that node, and renews its secrets.  With "creates", then makes a new cluster from it. */
extern void ctl_init_change_node(Init *init, const PGresult *self, bool creates);

#endif							/* CTL_INIT_H */
