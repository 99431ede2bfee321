/*-------------------------------------------------------------------------
 *
 * host_list.h
 *		Reads the list of hosts and the secret that "setup" and "run" are given.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_HOST_LIST_H
#define CTL_HOST_LIST_H

#include "bin/node/setup.h"
#include "bin/roll_call/rules.h"

#define HOST_MAX_BYTES		253

/* Whether a host could clone the database that is in use; see setup/fitness.h. */
typedef enum RunFitness
{
	FITNESS_UNKNOWN,
	FITNESS_SHOWN,
	FITNESS_LACKING
} RunFitness;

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
	RunFitness	fitness;		/* what it has told with that token */
	const char *tls;			/* told along with it: how its plain standby
								 * verifies the primary; or NULL */
} RunNode;

/* What a clone of the database in use needs, as that host sends it, or as far as another has received it. */
typedef struct RunNeeds
{
	const char *id;				/* random; NULL if there are none yet */
	const char *text;

	/* These are used only by the receiver. */
	const RunNode *sender;
	bool		is_asked;		/* the text is complete, and an answer is due */
	bool		is_met;
} RunNeeds;

/* One run of either command. */
typedef struct Run
{
	Ctl		   *ctl;
	const char *list_name;		/* what messages call the list of nodes */
	const char *secret_name;	/* and the file with the secret */
	bool		takes_databases;	/* a plain database may become the
									 * cluster's */
	bool		has_fixed_address;	/* its IP address may show which entry of
									 * the list this host is */
	HostStage	stage;			/* at the beginning of the command */
	bool		is_member;		/* for "setup": the node can be started */
	CtlLocalOptions options;
	CtlLocal   *local;
	CtlSetup   *setup;			/* for "setup" */
	CtlJoinFile *file;
	RunNode    *nodes;
	int			count;
	RunNode    *self;
	int			lock;			/* for "run": holds the volume's lock */
	int			signals;		/* for "run": a signalfd */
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
	bool		needs_source;	/* it is to replace a node or its own data,
								 * and so has to clone another host */
	bool		has_source;		/* another host has a database for that */
	const char *pledge;			/* the contents of the pledge file, or NULL */
	bool		has_draft;		/* this node has a complete first database,
								 * not yet published; "setup" needs none, and
								 * sets this to ask for pledges */
	bool		is_dry;			/* it makes no pledge */
	bool		is_addressed;	/* a node of some cluster has sent to the
								 * socket */
	const char *failed_creator; /* a host that has reported that it could not
								 * create the cluster, or NULL */
	RunNeeds	needs;			/* those of this host's database */
	RunNeeds	heard;			/* those of another's */
} Run;

/*
 * Takes over the options of "ctl", and reads the list of nodes and the file with the secret.  "address" says which
 * entry is this node, and may be NULL.  Exits after wrong usage.
 */
extern void ctl_host_list_read(Run *run, Ctl *ctl, const char *nodes, const char *secret_file, const char *address);

/*
 * Returns whether option --nodes lists just one host, which thus has nobody to ask.  A secret that is given shows that
 * there are other hosts, so the list is then taken for an incomplete one.
 */
extern bool ctl_host_list_is_lone(const CtlLocalOptions *options);

/* Returns whether "own", the secrets of a node, are not those of the file that was given. */
extern bool ctl_host_list_has_other_secret(const Run *run, const CtlJoinFile *own);

#endif							/* CTL_HOST_LIST_H */
