/*-------------------------------------------------------------------------
 *
 * run.h
 *		"pg_leaderctl run": the one command of a container, for every node and every start.
 *
 * A node that is set up starts postgres without contacting another node.  Any other node goes
 * through a loop (run.c).  If a server runs on a listed node, it tries "join".  If none does, it
 * takes part in a roll call (roll_call.c), in which the nodes report what their volumes hold.
 *
 * Only the first node of the list creates the cluster (draft.c), in these steps:
 *
 * 1. Every other node answers, within one roll call, that it is empty.  A node that does not
 *    answer does not count as empty.
 * 2. The first node makes a *draft* of the database: initdb, the user's scripts, and "init".  The
 *    server has no TCP socket meanwhile, so no client can rely on the draft, and after an
 *    interruption it is thrown away.
 * 3. Every other node makes a *pledge*: it durably records that it agrees to this creation, which
 *    has a random ID.
 * 4. The first node removes the file that marks the database as a draft.  Now the cluster exists.
 *
 * A node that has made a pledge, or has once logged in at the cluster, is not empty for any
 * other creation.  So from step 4 on every listed volume knows of the cluster, and a second
 * cluster can only be created if all volumes are lost.  This holds even if no node has cloned the
 * creator's volume yet, because that volume may only seem to be lost.  With three voters,
 * min_copies is 2 from the beginning, and no commit is ever on that volume alone.
 *
 * "run" stays as the parent of the server (process.c), and has the volume to itself (volume.c).
 * It leaves all long work to children, so that it can always reap orphans and handle a request to
 * stop.  That also lets it outlive a "join" that fails.
 *
 * "pg_leaderctl setup" (setup/setup_command.c) holds the same roll call among hosts.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RUN_H
#define CTL_RUN_H

#include "bin/node/setup.h"
#include "bin/run/rules.h"
#include "common/server_files.h"

/*
 * Files in the node directory.  The pledge file names the creation that this
 * node has agreed to, as "CREATOR/RANDOM", or contains PLEDGE_MEMBER once the
 * node belongs to a cluster.
 */
#define RUN_OPTIONS_FILE	"run.options"
#define RUN_PLEDGE_FILE		"run.pledge"
#define PLEDGE_MEMBER		"member"

/* How long a roll call waits for its answers. */
#define ROLL_CALL_US		1000000L

/* One entry of the list of nodes. */
typedef struct RunNode
{
	const char *host;
	int			port;			/* PostgreSQL's port; the UDP port is one
								 * higher */
	const char *name;			/* "host:port" */
	RunAnswer	answer;			/* its answer in the current roll call */
	uint64		standby_of;		/* with that answer: its system identifier if
								 * it is a plain standby, or else 0 */
	bool		is_node;		/* its server runs pg_leader, and would
								 * complain of a question */
	char	   *role;
	char	   *token;			/* a random text that the node renews at each
								 * start */
} RunNode;

typedef struct Run
{
	Ctl		   *ctl;
	CtlLocalOptions options;
	CtlLocal   *local;
	CtlJoinFile *file;
	RunNode    *nodes;
	int			count;
	RunNode    *self;
	int			lock;			/* descriptor that holds the volume's lock */
	int			signals;		/* a signalfd */
	int			socket;			/* the UDP socket; -1 outside a roll call */
	const char *key;			/* signs datagrams; derived from the secret
								 * and the list of nodes */
	char	   *round;			/* random ID of the current roll call */
	const char *creation;		/* on the first node: the ID of its creation;
								 * otherwise NULL */
	RunAnswer	volume;			/* this node's answer, disregarding its pledge */
	uint64		database;		/* the system identifier of a plain primary or
								 * standby; otherwise 0 */
	bool		is_stray_standby;	/* a plain one that streams from no listed
									 * host */
	const char *pledge;			/* the contents of the pledge file, or NULL */
	bool		has_draft;		/* this node has a complete first database,
								 * not yet published; "setup" needs none, and
								 * sets this to ask for pledges */
	bool		is_on_host;		/* the command is "setup" */
	bool		is_dry;			/* it makes no pledge */
	bool		is_addressed;	/* a node of some cluster has sent to the
								 * socket */
	const char *failed_creator; /* a host that has reported that it could not
								 * create the cluster, or NULL */
} Run;

/* run/run.c */

/*
 * Takes over the options of "ctl", and reads the list of nodes and the file with the secret.  "address" says which
 * entry is this node, and may be NULL.  Exits after wrong usage.
 */
extern void ctl_run_read_arguments(Run *run, Ctl *ctl, const char *nodes, const char *secret_file, const char *address);

/* Returns whether the server is a node whose setup is complete. */
extern bool ctl_run_is_set_up(const CtlLocal *local);

/* Returns the ID under which this node would create the cluster. */
extern const char *ctl_run_choose_creation(const Run *run);

/* Returns whether "own", the secrets of a node, are not those of the file that was given. */
extern bool ctl_run_has_other_secret(const Run *run, const CtlJoinFile *own);

/* run/options.c */

/*
 * Records that the given options may be in effect.  This must precede any
 * change of a file for them.
 */
extern void ctl_run_options_announce(const Run *run);

/* Returns the state of ctl_setup_begin(), completed for a node that is set up already. */
extern CtlSetup *ctl_run_options_begin(const Run *run);

/*
 * Applies the options that have changed since the last start.  This modifies
 * run->options, so call it in a child.
 */
extern void ctl_run_options_apply(Run *run);

/* run/tls_change.c */

/*
 * Adds the TLS parameters to the plan for changed options, and verifies the
 * plan.  "all" includes the unchanged options, and "before" is the previous
 * configuration.  has_changed says whether an option for TLS has changed.
 */
extern void ctl_tls_change_plan(Run *run, CtlSetup *setup, const CtlLocalOptions *all, const CtlEditor *before,
								bool has_changed);

/*
 * The first function returns whether a new --sslmode is still waiting for
 * other nodes to accept it.  If so, a child calls the second, which returns
 * when the new mode is in effect.
 */
extern bool ctl_tls_change_is_awaited(const Run *run);
extern void ctl_tls_change_await(Run *run);

/* run/scripts.c */

/*
 * Runs the initialization scripts on the new server, and creates the database
 * POSTGRES_DB.  scratch_file may be overwritten.
 */
extern void ctl_scripts_run(const CtlLocal *local, const char *scratch_file);

/* run/volume_owner.c */

/*
 * Makes the volume usable by the current user.  This must precede
 * ctl_local_find(), which refuses the directory of another user.
 */
extern void ctl_volume_owner_prepare(const Run *run);

/* run/process.c */

/*
 * Blocks signals, and makes this process the reaper of orphans.  From here on,
 * signals stay pending until ctl_run_process_work() or ctl_run_process_serve()
 * handles them.
 */
extern void ctl_run_process_begin(Run *run);

/*
 * Calls work() in a child process, and returns the child's exit status.  A
 * request to stop kills the child and ends the program, which is safe because
 * every such work can be interrupted at any point.
 */
extern int	ctl_run_process_work(Run *run, void (*work) (Run *run));

/*
 * Calls work() in a child process, without waiting for it.  The child ends
 * when the program does.
 */
extern void ctl_run_process_accompany(Run *run, void (*work) (Run *run));

/*
 * Runs the server as a child, passes signals on to it, and ends the program
 * with the server's status or signal.  During an upgrade, a server that ends is
 * started again instead (server/container.h).
 */
extern void ctl_run_process_serve(Run *run);

/* Returns whether the volume has an unfinished upgrade to another major version. */
extern bool ctl_run_process_is_upgrading(const Run *run);

/* run/volume.c */

/* Locks the volume, corrects its modes, and removes stale lock files. */
extern void ctl_run_volume_take(Run *run);

/*
 * Removes a stale postmaster.pid.  ctl_run_volume_take() does that too, but it
 * is repeated after a join, which may have turned an existing database into a
 * node.
 */
extern void ctl_run_volume_clear_data(const Run *run);

/*
 * Removes stale lock files of Unix sockets.  ctl_run_volume_take() does that
 * too, but it is repeated before the start, since a join or an option may have
 * named other socket directories.
 */
extern void ctl_run_volume_clear_sockets(const Run *run);

/* run/roll_call.c */

/* Determines what this node's volume holds, and opens the socket for roll calls. */
extern void ctl_roll_call_open(Run *run);

/* Begins a new roll call, and forgets the answers to the previous one. */
extern void ctl_roll_call_begin(Run *run);

/*
 * Sends the question to all other hosts that are not known to be nodes.  This may block on name resolution,
 * so call it in a child.
 */
extern void ctl_roll_call_ask(const Run *run);

/* Tells the nodes that have answered that this one has failed to create the cluster.  Their pledges stay. */
extern void ctl_roll_call_report_failure(const Run *run);

/* Processes one datagram: answers a question, or records an answer.  Returns false if none has arrived. */
extern bool ctl_roll_call_receive(Run *run);

/* Durably records that this node agrees to a creation. */
extern void ctl_roll_call_pledge(Run *run, const char *creation);

/*
 * Returns an allocated text on the nodes that keep the creation of the cluster
 * from its next step, and why.  The text is empty if there are none.
 */
extern char *ctl_roll_call_obstacles(const Run *run);

/* run/draft.c */

/*
 * Reads the POSTGRES_* variables, and the files that their _FILE variants
 * name.  Call this while root's files can still be read.  An error is only
 * reported later, by ctl_draft_make().
 */
extern void ctl_draft_read_variables(void);

/* Creates the draft, which is the cluster's first database while no other node can reach it yet. */
extern void ctl_draft_make(Run *run);

/* Removes the file that marks the database as a draft.  From then on, the cluster exists. */
extern void ctl_draft_publish(const Run *run);

/* If the volume holds a draft (an unpublished first database), stops its server and removes it. */
extern void ctl_draft_discard(Run *run);

#endif							/* CTL_RUN_H */
