/*-------------------------------------------------------------------------
 *
 * fitness.h
 *		Lets each listed host show that it could clone a database in use, before "setup" restarts that.
 *
 * The hosts have no login at the plain server.  So the creator sends them its *needs* in the roll call: the version,
 * the directories and the sizes of its database.  Each makes the checks of a join with these.  It then answers that
 * it is fit, or fails as the join would, and tells the creator as it exits.  The creator asks for no pledge until all
 * are fit.
 *
 * A plain standby that verifies the certificate of its primary says how in its answer.  The creator demands the same,
 * since it will be a standby one day, and since the nodes that join take their options for TLS from it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FITNESS_H
#define CTL_FITNESS_H

#include "bin/roll_call/roll_call.h"

/* Returns the needs of this host's database.  The sizes of a stopped server are not known. */
extern const char *ctl_fitness_describe_needs(const Run *run);

/* If needs have just arrived, fails unless this host meets them, and tells their sender either way. */
extern void ctl_fitness_answer(Run *run);

/*
 * When all hosts are fit, sets setup->tls_of_standbys.  Fails if this host lacks a file that those options name.  If
 * there are any, the fitness of the hosts is unknown again, until they have shown that they have such files too.
 */
extern void ctl_fitness_adopt_tls(Run *run, CtlSetup *setup);

/* Returns the other hosts of which that is known, with commas between them, or NULL if there are none. */
extern const char *ctl_fitness_list(const Run *run, RunFitness fitness);

#endif							/* CTL_FITNESS_H */
