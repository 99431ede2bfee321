/*-------------------------------------------------------------------------
 *
 * setup.h
 *		Sets a server up as a node, and waits until it runs.
 *
 * The commands "setup", "recover", "reinit" and "leave" work on a server of this host.  They run as the
 * server's owner, and use its files, its programs, and blocking connections.  The commands.h of each
 * lists its steps.
 *
 * A node has a data directory, a configuration that includes pg_leader.conf, and a "node
 * directory" with its secrets and its state.  The join file carries the secrets to a new host.
 *
 * Each command goes through the same four stages, and --dry-run ends after the second.
 *
 * Plan		It looks at host and cluster, and collects all changes of files in memory (server/plan.h).
 * Verify	PostgreSQL tries the planned configuration in a temporary directory (server/trial.h).
 * Apply	The first change is ctl_changes_begin().  Each step is durable, and says how
 *			it is undone.  If the command is killed, the next run sees from the files how far
 *			it had come.
 * Undo		An error takes the steps back (lib/steps.h), up to the command's point of no return,
 *			which is ctl_steps_keep().  After that point, the way out is to repeat the command.
 *
 * Two things can precede the plan.  If an interrupted run has left the data directory half replaced,
 * the replacement is finished or undone.  And setup, recover and leave start a member that is down, to ask it
 * for its role.
 *
 * The commands are built on setup.c and setup_settings.c (what is written), setup_start.c and
 * setup_await.c (how they start the node, and wait for it), and the modules of server/, which handle the server's
 * files and process.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SETUP_H
#define CTL_SETUP_H

#include "bin/client/sql.h"
#include "bin/ctl.h"
#include "bin/node/host_rules.h"
#include "bin/server/join_file.h"
#include "bin/server/local.h"
#include "bin/server/primary.h"

#define HTTP_SETTING	"pg_leader.http_address"

/* Another host of the list of "setup", as it has answered the roll call. */
typedef struct CtlListedNode
{
	const char *host;
	int			udp_port;
	const char *role;
} CtlListedNode;

/* What a command has found out and chosen about the node that it sets up. */
typedef struct CtlSetup
{
	const Ctl  *ctl;
	const CtlLocalOptions *options;
	CtlLocal   *local;
	CtlJoinFile *file;
	const char *host;
	int			pg_port;
	int			udp_port;
	const char *http_address;	/* empty if there is no HTTP endpoint */
	int			node_id;
	bool		is_witness;
	bool		has_transient_host; /* the host's name and IP address may
									 * change at each start */
	bool		has_foreign_shared; /* the shared settings in the data may be
									 * those of a cluster that still runs */
	const char *role;			/* the role that a join has found or chosen */
	const char *state_directory;	/* the value of pg_leader.state_directory */
	const char *admission;		/* the sentence from ctl_access_plan(), or
								 * NULL */
	const char *safe_directory; /* where exposed secrets are to be moved, or
								 * NULL */
	const CtlLocalOptions *options_if_removed;	/* replaces "options" if the
												 * node is no longer a member;
												 * or NULL */
	int			listed_id;		/* the ID that "setup" wishes for a new node;
								 * 0 asks for the lowest free one */
	const char *listed_primary; /* the server that it has found, or NULL */
	const CtlListedNode *others;	/* on the host that creates the cluster */
	int			other_count;
	const char *tls_of_standbys;	/* how its plain standbys verify it, or
									 * NULL */
	const char *primary_host;	/* of the server that a join has found, or
								 * NULL */
	const char *primary_listening;	/* its listen_addresses, or NULL */

	/* These are set for a node that is set up already. */
	bool		is_update;
	SimpleStringList changed;	/* names of the settings that this run changes */
} CtlSetup;

/* node/setup.c */

/*
 * Finds the server, checks that the caller can change it, and returns a new CtlSetup.  If an interrupted run
 * has left the data directory half replaced, the replacement is first finished or undone.
 */
extern CtlSetup *ctl_setup_begin(const Ctl *ctl);

/* Returns the value that option --set gives to a setting, or NULL. */
extern const char *ctl_setup_given(const CtlSetup *setup, const char *name);

/*
 * Fails if --set gives pg_leader.cluster_name a value that the server would refuse, or one other than
 * "settled".  That is the name of the node's cluster, or NULL if it has no cluster yet.
 */
extern void ctl_setup_check_cluster_name(const CtlSetup *setup, const char *settled);

/*
 * Chooses the node's host and ports, from the options or their defaults.  If setup->pg_port is set, it is the
 * default for the TCP port.  Fails if the TCP port cannot be used; the UDP port is not checked.
 */
extern void ctl_setup_choose_address(CtlSetup *setup, const char *default_host);

/*
 * Sets setup->file->tls by merging the cluster's options for TLS, which may be NULL, with those of the server's
 * own primary_conninfo and of the command line.
 */
extern void ctl_setup_choose_tls(CtlSetup *setup, const char *of_cluster);

/* Returns the parameters for TLS that the options of the command give. */
extern const char *ctl_setup_given_tls(const CtlSetup *setup);

/*
 * Returns how this plain server verifies its primary (ctl_tls_verification()), as far as the command's options leave
 * that.  Every node has to do likewise.  The result is empty for a server that is a node already.
 */
extern const char *ctl_setup_verification(const CtlSetup *setup);

/*
 * A node uses no connection service.  Fails if a plain server has one that cannot be found, so that its demands are
 * not known, and no sslmode was chosen in its place.  Also fails if the node would lose one of its protections.
 */
extern void ctl_setup_check_service(const CtlSetup *setup);

/* Returns setup->file->tls with absolute paths, for the connections that this program makes. */
extern const char *ctl_setup_tls(const CtlSetup *setup);

/* Plans the secret file, the password file, and the node's copy of the join file. */
extern void ctl_setup_plan_secrets(const CtlSetup *setup);

/*
 * Adds pg_hba.conf and the systemd unit to the plan, and verifies the whole plan.  "control" is as for
 * ctl_trial_run().
 */
extern void ctl_setup_verify(CtlSetup *setup, const char *control);

/* node/setup_settings.c */

/* Returns whether an option sets the TLS parameters of the nodes' connections. */
extern bool ctl_setup_has_given_tls(const CtlSetup *setup);

/* Fails if an option for TLS names a file that cannot be read. */
extern void ctl_setup_check_tls_files(const CtlSetup *setup);

/*
 * Writes to the configuration the settings that the running server has from its command line, which a restart
 * would lose.  "connection" is a superuser's, or NULL.
 */
extern void ctl_setup_keep_command_line(const CtlLocal *local, CtlEditor *editor, PGconn *connection);

/* Returns whether the configuration turns archive_mode on. */
extern bool ctl_setup_archives(const CtlEditor *editor);

/* Returns a directory in which a server of this user can create its socket. */
extern const char *ctl_setup_socket_directory(void);

/* Edits the configuration so that the server can run as this node. */
extern void ctl_setup_configure(const CtlSetup *setup, CtlEditor *editor);

/*
 * Fails if --set is wrong in any cluster.  This is for a command that has to wait before it knows the configuration.
 * "host" and "is_witness" are what the options say of the node.
 */
extern void ctl_setup_check_settings(const CtlSetup *setup, const char *host, bool is_witness);

/*
 * Takes the place of ctl_setup_configure() for a node that is set up already.  Plans only the changes that the
 * options ask for, and renews the secrets.
 */
extern void ctl_setup_update(CtlSetup *setup);

/*
 * Plans the values that the node needs in place of settings that have been removed.  Call this after
 * ctl_setup_update().  With "lacks_workers", max_worker_processes is raised too if it is too low.
 */
extern void ctl_setup_fill_gaps(const CtlSetup *setup, bool lacks_workers);

/* Fails if --allow would lock out any node with data that the connection's server knows. */
extern void ctl_setup_check_networks(const CtlSetup *setup, PGconn *connection);

/*
 * Raises limits such as max_connections, in the file at "path", to the values in the standby's control file and
 * on "primary", which may be NULL.  Returns whether any was lower.  pg_leader lets a standby start with lower
 * limits, but plain PostgreSQL does not.
 */
extern bool ctl_setup_raise_limits(CtlLocal *local, const CtlPrimary *primary, CtlEditor *editor, const char *path);

/* node/setup_start.c */

/*
 * A repeated command may take back what was done by other means, so it names whatever it changes, or would change.
 * The second function does that for the planned files and settings.
 */
extern void ctl_setup_say_change(const CtlSetup *setup, const char *what);
extern void ctl_setup_say_update(const CtlSetup *setup);

/* Both apply the plan.  The first then reloads the server, and the second restarts it as a node. */
extern void ctl_setup_apply_update(const CtlSetup *setup);
extern void ctl_setup_restart(const CtlSetup *setup);

/* Ends a command that has succeeded.  Warns of the settings that need a restart. */
extern void ctl_setup_end(const CtlSetup *setup, PGconn *connection);

/*
 * Prepares the replication slots of a stopped server for running without pg_leader: removes pg_leader's labels
 * and, on a standby, its copies of the primary's slots.
 */
extern void ctl_setup_remove_slot_copies(const CtlLocal *local, bool is_standby);

/*
 * Makes a stopped server forget its cluster, by setting its state file and member lists aside.  The node still
 * knows which commits it must not discard.
 */
extern void ctl_setup_forget_cluster(const CtlSetup *setup);

/*
 * Fails if the server has begun a rewind or a clone, which it has to finish.  Undo steps call this to stop the
 * undoing.
 */
extern void ctl_setup_refuse_undo_in_rejoin(const CtlLocal *local);

/* node/setup_await.c */

/* A callback that returns whether the node has reached a goal.  "status" is the node's row of pg_leader_status. */
typedef bool (*CtlReached) (const PGresult *status, void *about);
extern bool ctl_setup_is_primary(const PGresult *status, void *about);

/*
 * Polls the local node, also across restarts, until "reached" returns true, and returns the connection.  It
 * logs in as the nodes' role if "as_node" is set, and otherwise as a superuser.  Fails if the server exits, or
 * makes no progress for --timeout.  "goal" completes the message "the node does not ...".
 */
extern PGconn *ctl_setup_await(const CtlSetup *setup, bool as_node, const char *goal, CtlReached reached, void *about);

/*
 * Waits as ctl_setup_await() does until the workers of pg_leader are running, and returns a superuser's
 * connection.
 */
extern PGconn *ctl_setup_await_node(const CtlSetup *setup);

/* Waits a few seconds at most until the other running nodes know that this node, which has its role, is ready. */
extern void ctl_setup_await_peers(PGconn *connection);

#endif							/* CTL_SETUP_H */
