/*-------------------------------------------------------------------------
 *
 * setup.h
 *		Sets a server up as a node, for "init" and "join", and waits until it runs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SETUP_H
#define CTL_SETUP_H

#include "bin/client/sql.h"
#include "bin/ctl.h"
#include "bin/server/join_file.h"
#include "bin/server/local.h"
#include "bin/server/primary.h"

/*
 * In the node directory, from when "init" configures the server until the cluster exists.
 * Without it, a node that knows no cluster has lost its state, and must not create a second one.
 */
#define CREATING_FILE	"founding"

/* In the node directory, from the first change of "join" until the server runs as a node. */
#define JOINING_FILE		"joining"

#define HTTP_SETTING	"pg_leader.http_address"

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
	const char *state_directory;	/* as in the setting */
	const char *admission;		/* of ctl_access_plan() */

	/* Of a node that is set up already. */
	bool		is_update;
	SimpleStringList changed;	/* settings */
} CtlSetup;

/* setup/setup.c */

/*
 * Finds the server, and checks that the caller can change it.  If an interrupted run has left
 * the data directory half replaced, that is settled first.
 */
extern CtlSetup *ctl_setup_begin(const Ctl *ctl);

/* The value that --set gives it, or NULL. */
extern const char *ctl_setup_given(const CtlSetup *setup, const char *name);

/*
 * Fails if --set gives pg_leader.cluster_name a value that the server would refuse, or
 * another than "settled", the name of the node's cluster.  NULL: there is none yet.
 */
extern void ctl_setup_check_cluster_name(const CtlSetup *setup, const char *settled);

/* Chooses host and ports by the options.  The TCP port is checked, the UDP port is not. */
extern void ctl_setup_choose_address(CtlSetup *setup, const char *default_host);

/* Sets file->tls, from that connection string, the server's own, and the options. */
extern void ctl_setup_choose_tls(CtlSetup *setup, const char *of_cluster);

/* That, for the connections of this program. */
extern char *ctl_setup_tls(const CtlSetup *setup);

/* Keeps what a running server was given on its command line, which a restart would lose.  "connection" may be NULL. */
extern void ctl_setup_keep_command_line(const CtlLocal *local, CtlEditor *editor, PGconn *connection);

/* Where a server of this user can have its socket. */
extern const char *ctl_setup_socket_directory(void);

/* Edits the configuration so that the server can run as this node. */
extern void ctl_setup_configure(const CtlSetup *setup, CtlEditor *editor);

/* In its place for a node that is set up already: plans what the options change, and the secrets. */
extern void ctl_setup_update(CtlSetup *setup);

/* After that, if settings have been removed: plans the values that the node needs in their place. */
extern void ctl_setup_fill_gaps(const CtlSetup *setup, bool lacks_workers);

/* Fails if --allow would lock out a node that this server knows. */
extern void ctl_setup_check_networks(const CtlSetup *setup, PGconn *connection);

/* Plans the secret file, the password file, and the node's copy of the join file. */
extern void ctl_setup_plan_secrets(const CtlSetup *setup);

/* Completes the plan by pg_hba.conf and the unit, and verifies it.  "control": see ctl_trial_run(). */
extern void ctl_setup_verify(CtlSetup *setup, const char *control);

/*
 * pg_leader lets a standby have lower limits than its WAL says, or than the primary has (which may
 * be NULL); PostgreSQL does not.  Raises them in that file, and returns whether any was lower.
 */
extern bool ctl_setup_raise_limits(CtlLocal *local, const CtlPrimary *primary, CtlEditor *editor, const char *path);

/* setup/setup_start.c */

/* Both apply the plan.  The first reloads, and the second starts the server as a node. */
extern void ctl_setup_apply_update(const CtlSetup *setup);
extern void ctl_setup_restart(const CtlSetup *setup);

/* The command has succeeded: tells what it has opened, and what waits for a restart. */
extern void ctl_setup_end(const CtlSetup *setup, PGconn *connection);

/* For a stopped server that is to run without pg_leader. */
extern void ctl_setup_remove_slot_copies(const CtlLocal *local, bool is_standby);

/* Lets a stopped server forget its cluster.  It still knows which commits it must not discard. */
extern void ctl_setup_forget_cluster(const CtlSetup *setup);

/* For a step that undoes: fails once the server has begun a rewind or a clone, which it must finish. */
extern void ctl_setup_refuse_undo_in_rejoin(const CtlLocal *local);

/* setup/setup_await.c */

/* "status" is the row of pg_leader_status. */
typedef bool (*CtlReached) (const PGresult *status, void *about);
extern bool ctl_setup_is_primary(const PGresult *status, void *about);

/*
 * Asks as the role of the nodes, or else as a superuser; also across restarts.  Fails if
 * the server ends, or makes no progress for --timeout.  "goal" completes "the node does not".
 * Returns the connection.
 */
extern PGconn *ctl_setup_await(const CtlSetup *setup, bool as_node, const char *goal, CtlReached reached, void *about);

/* The same, until the workers of pg_leader run. */
extern PGconn *ctl_setup_await_node(const CtlSetup *setup);

/* For a node that has its role: waits a little until the others that run know it to be ready. */
extern void ctl_setup_await_peers(PGconn *connection);

#endif							/* CTL_SETUP_H */
