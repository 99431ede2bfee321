/*-------------------------------------------------------------------------
 *
 * search.h
 *		The search for the primary, whose result is a primary, none, or a conflict.
 *
 * What a command can ask depends on its login: a standby's may allow only replication, at a server without the
 * extension.  So the command asks the servers itself (roster.h), and adds a claim for each answer that shows a
 * primary or a leader.  Only this module decides what several claims mean.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SEARCH_H
#define CTL_SEARCH_H

/* What an answer shows.  Whatever it does not show is zero. */
typedef struct CtlClaim
{
	void	   *primary;		/* in any form that suits the caller; NULL if
								 * only a leader is known */
	const char *name;			/* of a server, for the message on a conflict */
	const char *cluster_id;
	const char *instance;		/* differs between two servers, but not
								 * between two names of one */
	uint32		timeline;
	bool		can_be_deposed; /* pg_leader makes it a standby if its cluster
								 * has a later timeline */
	bool		may_be_foreign; /* it was asked for its cluster, and has not
								 * named that of this host's node */
} CtlClaim;

typedef enum CtlSearchResult
{
	CTL_FOUND_NONE,
	CTL_FOUND_PRIMARY,
	CTL_FOUND_CONFLICT			/* further claims change nothing */
} CtlSearchResult;

/* A search begins with all fields zero. */
typedef struct CtlSearch
{
	CtlSearchResult result;
	CtlClaim	best;			/* the first primary on the latest timeline */
	CtlClaim	identified;		/* the first claim with a cluster's ID */
	CtlClaim	earlier;		/* this and the next are those in conflict */
	CtlClaim	later;
} CtlSearch;

extern void ctl_search_add(CtlSearch *search, const CtlClaim *claim);

/* Do these IDs show that two servers are of different clusters?  One that is NULL or empty shows nothing. */
extern bool ctl_search_clusters_differ(const char *one_id, const char *other_id);

#endif							/* CTL_SEARCH_H */
