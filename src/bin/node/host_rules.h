/*-------------------------------------------------------------------------
 *
 * host_rules.h
 *		Decides how far a host is a node, and how it can become the first node of a cluster.
 *
 * An empty data directory proves little, since its volume may not be mounted, or another directory may be meant.  So a
 * host is new only if nothing on it says otherwise.  The functions are pure; host_facts.h collects the facts.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_HOST_RULES_H
#define CTL_HOST_RULES_H

typedef struct HostFacts
{
	/* The data directory. */
	bool		has_files;
	bool		has_database;
	bool		is_fresh;		/* an unfinished command has made it */
	bool		is_standby;
	bool		is_unstarted;	/* accepted by a join, but by no node yet */
	bool		is_recovered;	/* a recovery has made a cluster from it */
	bool		is_half_replaced;
	bool		is_plain;		/* the files are a database that is no
								 * standby, and has not been a node's */
	bool		is_unused;		/* it is as initdb has left it */
	bool		is_plain_standby;	/* they are a standby that has not been a
									 * node */
	bool		has_data_elsewhere; /* or may have */

	/* The configuration, which may lie on another volume than all the rest. */
	bool		is_configured;	/* as a node */
	bool		has_failover;	/* with data, and without pg_leader.cluster */

	/* The node directory and the state directory. */
	bool		has_secret;
	bool		has_join_file;
	bool		has_state;
	bool		has_member_list;
	bool		is_creating;	/* a creation or a recovery is unfinished */
	bool		is_joining;		/* a join is unfinished */
} HostFacts;

typedef enum HostStage
{
	/* There is no database that is configured as a node. */
	HOST_EMPTY,
	HOST_LOST,					/* empty, but it has been part of a cluster */
	HOST_FOREIGN,				/* files that are no database */
	HOST_PLAIN,					/* a user's database */
	HOST_FORMER,				/* plain, but it has been part of a cluster */
	HOST_INITIALIZED,			/* the new database of an interrupted creation */

	/* The node is incomplete. */
	HOST_CONFIGURED,			/* no secret in the node directory */
	HOST_CLONED,				/* a join has not started its new data */
	HOST_JOINING,				/* a join is unfinished in another way */
	HOST_PREPARING,				/* creating, and joining or without secret */

	/* It can be started. */
	HOST_CREATING,				/* its cluster may not exist yet */
	HOST_RECOVERED,				/* an unfinished "recover" has made it */
	HOST_MEMBER,
	HOST_STAGE_COUNT
} HostStage;

/* A node whose join was interrupted may have been started since, and even elected.  These rely on the order above. */
#define HOST_MAY_RUN_AS_NODE(stage)	((stage) > HOST_CONFIGURED)
#define HOST_CAN_START(stage)		((stage) >= HOST_CREATING)

extern HostStage ctl_host_rules_stage(const HostFacts *facts);

/* How the making of a first node begins.  The step makes further checks, and may still refuse. */
typedef enum HostStep
{
	DO_INITDB,					/* make a database, and a cluster from it */
	DO_CONVERT,					/* make a cluster from a user's database */
	DO_RESUME,					/* go on with an interrupted creation */
	DO_FORCE,					/* make a new cluster from a node */
	DO_UPDATE,					/* apply the options, and renew the secrets */

	REFUSE_FILES,
	REFUSE_NO_DATA,
	REFUSE_CLONE,
	REFUSE_MEMBER
} HostStep;

/* A creation keeps any cluster that the host has, whereas a recovery gives that up. */
extern HostStep ctl_host_rules_creation(HostStage stage);
extern HostStep ctl_host_rules_recovery(HostStage stage);

/* What a member's host lacks. */
typedef enum HostLoss
{
	HOST_LACKS_NOTHING,			/* or it is no member's */
	HOST_LACKS_DATA,
	HOST_LACKS_VOLUME			/* only its configuration is left */
} HostLoss;

extern HostLoss ctl_host_rules_loss(const HostFacts *facts);

/* What can be seen from outside of a directory that another user keeps closed. */
typedef struct ClosedDirectoryFacts
{
	bool		is_temporary;	/* it lies in a place such as /tmp */
	int			subdirectories; /* -1 if the file system does not count them */
	int64		name_bytes;		/* the length of all its entries' names, or -1 */
	bool		is_unrelated;	/* its owner has an account, and is not root,
								 * postgres or that of a package */
	bool		is_searched_below;	/* a database in a subdirectory counts too */
} ClosedDirectoryFacts;

extern bool ctl_host_rules_may_hide_database(const ClosedDirectoryFacts *facts);

#endif							/* CTL_HOST_RULES_H */
