/*-------------------------------------------------------------------------
 *
 * setup.h
 *		Sets a server up as a node, for "init" and "join", and waits until it runs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SETUP_H
#define CTL_SETUP_H

#include "bin/ctl.h"
#include "bin/node/join_file.h"
#include "bin/node/local.h"
#include "bin/node/primary.h"
#include "bin/node/sql.h"

/*
 * In the node directory, from when "init" configures the server until the cluster exists.
 * Without it, a node that knows no cluster has lost its state, and must not create a second one.
 */
#define CREATING_FILE	"founding"

typedef struct CtlSetup
{
	const Ctl  *ctl;
	const CtlLocalOptions *options;
	CtlLocal   *local;
	CtlJoinFile *file;
	const char *host;
	int			pg_port;
	int			udp_port;
	const char *http_address;	/* empty: none */
	int			node_id;
	bool		is_witness;
	bool		keeps_state_directory;	/* the configured one is its own */
} CtlSetup;

/* Finds the server, and checks that the caller can change it. */
extern CtlSetup *ctl_setup_begin(const Ctl *ctl);

/* The ID that the server is configured with; -1 if it does not run pg_leader. */
extern int	ctl_setup_configured_id(const CtlLocal *local);

/* Its UDP port by the configuration; 0: none. */
extern int	ctl_setup_configured_port(const CtlLocal *local);

/*
 * Fails if --set gives pg_leader.cluster_name a value that the server would refuse, or
 * another than "settled", the name of the node's cluster.  NULL: there is none yet.
 */
extern void ctl_setup_check_cluster_name(const CtlSetup *setup, const char *settled);

/* Chooses host and ports by the options.  The TCP port is checked, the UDP port is not. */
extern void ctl_setup_choose_address(CtlSetup *setup, const char *default_host);

/* Keeps what a running server was given on its command line, which a restart would lose. */
extern void ctl_setup_keep_command_line(CtlEditor *editor, PGconn *connection);

/* Edits the configuration so that the server can run as this node. */
extern void ctl_setup_configure(const CtlSetup *setup, CtlEditor *editor);

/* For a node that is set up already: writes what --set and --http-address change, and reloads. */
extern void ctl_setup_update_settings(const CtlSetup *setup);

/* Writes the secret file, the password file, and the node's copy of the join file. */
extern void ctl_setup_write_secrets(const CtlSetup *setup);

/* The join file for what the node uses now.  Secret and password are NULL if it has none. */
extern CtlJoinFile *ctl_setup_read_secrets(const CtlLocal *local);

/* Lets a stopped server forget its cluster.  It still knows which commits it must not discard. */
extern void ctl_setup_forget_cluster(const CtlSetup *setup);

/* Can it be the value of --http-address? */
extern bool ctl_setup_is_http_address(const char *text);

/*
 * Sets setup->http_address, once host and ports are chosen.  Fails if the server could not
 * listen there.  "primary" is NULL unless the node is to follow the primary's example.
 */
extern void ctl_setup_choose_http(CtlSetup *setup, const CtlPrimary *primary);

/*
 * Statements of one line each, with NULL after the last, that create the role if it is
 * missing, and grant it what it needs.  "password" may be NULL, to leave it as it is.
 */
extern const char **ctl_setup_role_statements(PGconn *connection, const char *password);

/* Adds the lines, unless the file has one for the role.  Returns whether it does. */
extern bool ctl_setup_admit_role(const CtlLocal *local, const CtlJoinFile *file, bool dry_run);

/* "status" is the row of pg_leader_status. */
typedef bool (*CtlReached) (const PGresult *status, void *about);

/*
 * Asks as the role of the nodes, or else as a superuser; also across restarts.  Fails if
 * the server ends, or makes no progress for --timeout.  "goal" completes "the node does not".
 * Returns the connection.
 */
extern PGconn *ctl_setup_await(const CtlSetup *setup, bool as_node, const char *goal, CtlReached reached, void *about);

#endif							/* CTL_SETUP_H */
