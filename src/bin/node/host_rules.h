/*-------------------------------------------------------------------------
 *
 * host_rules.h
 *		Decides whether a host is new, for "setup", "run", "init" and "join".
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
	bool		is_half_replaced;
	bool		is_plain;		/* the files are a database that is no
								 * standby, and has not been a node's */
	bool		is_unused;		/* it is as initdb has left it */
	bool		is_plain_standby;	/* they are a standby that has not been a
									 * node */
	bool		has_data_elsewhere; /* or may have */

	/* The configuration, which may lie on another volume than all the rest. */
	bool		is_configured;	/* as a node */

	/* The node directory and the state directory. */
	bool		has_join_file;
	bool		has_state;
	bool		has_member_list;
	bool		is_creating;	/* an "init" is unfinished */
	bool		is_joining;		/* a "join" is unfinished */
} HostFacts;

/* Returns whether the host shows that it has been part of a cluster, whatever its data directory holds. */
extern bool ctl_host_rules_was_member(const HostFacts *facts);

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
