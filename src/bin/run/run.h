/*-------------------------------------------------------------------------
 *
 * run.h
 *		"pg_leaderctl run": the one command of a container, for every node and every start.
 *
 * A node that is set up starts postgres, and asks nobody.  Any other goes round a loop (run.c).
 * If a server runs on a listed node, it tries "join".  If none does, it takes part in a roll
 * call (roll_call.c), in which the nodes tell each other what their volumes hold.
 *
 * Only the first node of the list creates the cluster (draft.c), in these steps:
 *
 * 1. Every other node answers, within one roll call, that it is empty.  Silence is no answer.
 * 2. It makes a draft: initdb, the user's scripts, and "init".  The server has no TCP socket
 *    meanwhile, so nobody can depend on the draft, and after an interruption it is thrown away.
 * 3. Every other node durably pledges itself to this creation, which has a random ID.
 * 4. It removes the mark of the draft.  Now the cluster exists.
 *
 * A node that has pledged itself, or has once logged in at the cluster, is not empty for any
 * other creation.  So from step 4 on every listed volume knows of the cluster, and a second one
 * takes the loss of them all.  The creator's volume may only seem to be lost, so that holds
 * even if nobody has cloned it yet.  With three voters, min_copies is 2 from the beginning, and
 * no commit is ever on that volume alone.
 *
 * "run" stays as the parent of the server (process.c), and has the volume to itself (volume.c).
 * It leaves all long work to children, so that it can always reap orphans and take a request to
 * stop.  That also lets it outlive a "join" that fails.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RUN_H
#define CTL_RUN_H

#include "bin/setup/setup.h"
#include "common/server_files.h"

/* In the node directory.  A pledge is "CREATOR/RANDOM", or else PLEDGE_MEMBER. */
#define RUN_OPTIONS_FILE	"run.options"
#define RUN_PLEDGE_FILE		"run.pledge"
#define PLEDGE_MEMBER		"member"

typedef enum RunAnswer
{
	ANSWER_NONE,
	ANSWER_FOREIGN,				/* signed for another secret or list */
	ANSWER_HAS_DATA,
	ANSWER_BOUND,				/* to a cluster, or to another creation */
	ANSWER_EMPTY,
	ANSWER_PLEDGED				/* to the creation that was asked about */
} RunAnswer;

typedef struct RunNode
{
	const char *host;
	int			port;			/* PostgreSQL's; the next is for UDP */
	const char *name;			/* both */
	RunAnswer	answer;			/* in the present roll call */
	char	   *role;
	char	   *token;			/* random, and new at each of its starts */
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
	int			lock;			/* of the volume */
	int			signals;		/* a signalfd */
	int			socket;			/* -1 outside a roll call */
	const char *key;			/* from the secret and the list */
	char	   *round;			/* random, and new in each roll call */
	const char *creation;		/* its ID, on the creator; or NULL */
	RunAnswer	volume;			/* its answer, apart from a pledge */
	const char *pledge;			/* as in its file; or NULL */
	bool		has_draft;		/* a complete one */
} Run;

/* run/options.c */

/* Before any file is changed for the options: records that they may be in effect. */
extern void ctl_run_options_announce(const Run *run);

/* ctl_setup_begin() for a node that is set up. */
extern CtlSetup *ctl_run_options_begin(const Run *run);

/* It changes run->options, so a child does that. */
extern void ctl_run_options_apply(Run *run);

/* run/tls_change.c */

/*
 * Completes the plan for changed options, and verifies it.  "all" has the unchanged options too, and "before" is
 * the former configuration.  "has_changed" is about the options for TLS.
 */
extern void ctl_tls_change_plan(Run *run, CtlSetup *setup, const CtlLocalOptions *all, const CtlEditor *before,
								bool has_changed);

/* Does --sslmode wait for other nodes?  Then a child calls the second, which returns when it is in effect. */
extern bool ctl_tls_change_is_awaited(const Run *run);
extern void ctl_tls_change_await(Run *run);

/* run/scripts.c */

/* Also creates POSTGRES_DB.  It may write the file that is named. */
extern void ctl_scripts_run(const CtlLocal *local, const char *scratch_file);

/* run/volume_owner.c */

/* Before ctl_local_find(), which refuses the directory of another user. */
extern void ctl_volume_owner_prepare(const Run *run);

/* run/process.c */

/* From here on signals wait until one of the next two functions takes them. */
extern void ctl_run_process_begin(Run *run);

/*
 * Does the work in a child, and returns its exit status.  Any work can be killed, so a request
 * to stop waits for none, and ends the program.
 */
extern int	ctl_run_process_work(Run *run, void (*work) (Run *run));

/* The same, but it does not wait.  The child ends with the program. */
extern void ctl_run_process_accompany(Run *run, void (*work) (Run *run));

/* Runs the server, and ends the program as that has ended. */
extern void ctl_run_process_serve(Run *run);

/* run/volume.c */

/* Locks the volume, corrects its modes, and removes stale lock files. */
extern void ctl_run_volume_take(Run *run);

/* The last of these for the data directory again, as a join may have made a node of its database. */
extern void ctl_run_volume_clear_data(const Run *run);

/* The last of these for the sockets again, as a join or an option may have named other directories. */
extern void ctl_run_volume_clear_sockets(const Run *run);

/* run/roll_call.c */

/* Looks at the volume, and opens the socket. */
extern void ctl_roll_call_open(Run *run);

/* A new round: forgets all answers. */
extern void ctl_roll_call_begin(Run *run);

/* Sends the questions.  It waits for the resolver, so a child does that. */
extern void ctl_roll_call_ask(const Run *run);

/* Takes one datagram: answers a question, or notes an answer. */
extern void ctl_roll_call_receive(Run *run);

/* The nodes that keep the creation from its next step, and why; empty if none does. */
extern char *ctl_roll_call_obstacles(const Run *run);

/* run/draft.c */

/* While the files of root can still be read.  A mistake counts only in ctl_draft_make(). */
extern void ctl_draft_read_variables(void);

extern void ctl_draft_make(Run *run);
extern void ctl_draft_publish(const Run *run);

/* Stops the server of a draft, and removes it, if there is one. */
extern void ctl_draft_discard(Run *run);

#endif							/* CTL_RUN_H */
