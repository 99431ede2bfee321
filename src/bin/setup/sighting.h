/*-------------------------------------------------------------------------
 *
 * sighting.h
 *		Looks for the cluster that the list of "pg_leaderctl setup" names.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SIGHTING_H
#define CTL_SIGHTING_H

#include "bin/lib/wait.h"
#include "bin/roll_call/host_list.h"

/* A node that has admitted this host, and does not hold the lease. */
typedef struct Leaderless
{
	const char *name;			/* as HOST:PORT; NULL if there is no such node */
	const char *note;
	const char *voters;			/* the UDP addresses of its voters and
								 * witnesses, with blanks between them */
	int			quorum;
} Leaderless;

/* What the logins at the listed servers have shown. */
typedef struct Sighting
{
	const char *primary;		/* as HOST:PORT, or NULL */
	const char *cluster_id;		/* of the primary; empty if it is not known */
	bool		has_cluster;	/* a node has admitted this host */
	SimpleStringList nodes;		/* those that have, as HOST:PORT */
	bool		has_busy_server;	/* a login may succeed later */
	const char *refusal;		/* a sentence on one that will not, or NULL */
	bool		refuses_self;	/* this host's own node refuses the role or
								 * its password */
	const Ctl  *roster;			/* the outcome of each login */
	const char *followed;		/* the leader of a node that has nothing to
								 * report, as HOST:PORT; or NULL */
	const char *unlisted;		/* the leader of this host's own node, if the
								 * list lacks it; or NULL */
	const char *removed;		/* a node that is no member, or NULL */
	Leaderless	leaderless;
	bool		has_leader;		/* some node holds the lease */
} Sighting;

/*
 * Looks once for the primary of the listed hosts.  Fails if they have those of several clusters, or one that refuses
 * this host.  If setup->file has a node's own secrets, but only the given ones fit that primary, they take its place.
 */
extern Sighting ctl_sighting_look(const Run *run, CtlSetup *setup, const CtlWait *wait);

/* Returns sentences on what the servers have answered, if none is the primary. */
extern const char *ctl_sighting_describe(const Sighting *seen);

#endif							/* CTL_SIGHTING_H */
