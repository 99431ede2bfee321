/*-------------------------------------------------------------------------
 *
 * run.h
 *		"pg_leaderctl run": the one command of a container, for every node and every start.
 *
 * A node that is set up starts postgres without contacting another node.  Any other node goes
 * through a loop (run.c).  If a server runs on a listed node, it tries to join.  If none does, it
 * takes part in a roll call (roll_call/roll_call.h), in which the nodes report what their volumes hold.
 *
 * Only the first node of the list creates the cluster (draft.c), in these steps:
 *
 * 1. Every other node answers, within one roll call, that it is empty.  A node that does not
 *    answer does not count as empty.
 * 2. The first node makes a *draft* of the database: initdb, the user's scripts, and its setup.  The
 *    server has no TCP socket meanwhile, so no client can rely on the draft, and after an
 *    interruption it is thrown away.
 * 3. Every other node makes a pledge to this creation.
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
 * stop.  That also lets it outlive a join that fails.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RUN_H
#define CTL_RUN_H

#include "bin/roll_call/roll_call.h"

/* A file in the node directory; see options.c. */
#define RUN_OPTIONS_FILE	"run.options"

/* run/options.c */

/*
 * Records that the given options may be in effect.  This must precede any
 * change of a file for them.
 */
extern void ctl_run_options_announce(const Run *run);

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

/* Returns the state of ctl_setup_begin(), completed for the node of the volume, which is set up already. */
extern CtlSetup *ctl_run_volume_begin_update(const Run *run);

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
