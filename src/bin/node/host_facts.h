/*-------------------------------------------------------------------------
 *
 * host_facts.h
 *		Reads what a host shows of a database or a cluster, for the rules of host_rules.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_HOST_FACTS_H
#define CTL_HOST_FACTS_H

#include "bin/node/rules.h"
#include "bin/node/setup.h"

/* Some facts are costly, or matter to only one command.  They are false unless they are asked for. */
typedef enum HostLook
{
	HOST_LOOK_AT_FILES,
	HOST_LOOK_INTO_DATABASE,	/* also is_plain and is_unused */
	HOST_LOOK_AROUND			/* also for a database elsewhere in a
								 * container's volume */
} HostLook;

/*
 * Returns the facts.  The configuration counts with any changes that are planned for it.  Fails if a file of the server
 * or the node cannot be examined.
 */
extern HostFacts ctl_host_facts_read(const CtlLocal *local, HostLook look);

/* Returns how far the recovery of the data has come. */
extern CtlRecoveryStage ctl_host_facts_recovery(const CtlLocal *local);

/* Fails if new data would take the place of a member's data that may only be out of sight. */
extern void ctl_host_facts_check_loss(const CtlSetup *setup, const HostFacts *facts);

/* Fails if another server of this host runs at the port that the node is to have.  "host" is the node's address. */
extern void ctl_host_facts_check_port(const CtlSetup *setup, const char *host, int port);

#endif							/* CTL_HOST_FACTS_H */
