/*-------------------------------------------------------------------------
 *
 * remedy.h
 *		Chooses the action for a failed contact, and puts the actions of a finding into words.
 *
 * The words are in finding_list.h, action_list.h and hint_list.h, as whole sentences with this notation:
 *
 *	[A|B]		A on a host, and B in a container, where neither pg_ctl nor "setup" nor "reinit" works
 *	[--x:A|B]	A if the user's command takes option --x, and otherwise B
 *	{=A}		the finding's argument, or A if it has none
 *	{A}			a command, a node or an address, as fill_in() lists them; or A itself if that is not known
 *
 * No other code reads these words.
 *
 * Used by the server and by pg_leaderctl.  Allocates with palloc().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REMEDY_H
#define PG_LEADER_REMEDY_H

#include "common/finding.h"

/* What is known of a node that a remedy names.  A zeroed structure stands for a node of which nothing is known. */
typedef struct RemedyNode
{
	const char *mention;		/* as in "node 2" */
	const char *name;			/* as in a command */
	const char *host;
	int			port;			/* PostgreSQL's TCP port */
	int			udp_port;
	const char *start_command;	/* only a node's own host knows this */
} RemedyNode;

/* Where a remedy is to be followed.  A server knows little of this. */
typedef struct RemedyPlace
{
	bool		is_container;
	bool		(*takes_option) (const char *name); /* NULL stands for a
													 * command that takes all */
	const char *unit;			/* the systemd unit of a server, or NULL */
	const char *start_command;	/* set if this host's server is stopped */
	RemedyNode	own;			/* where the finding was made */
	RemedyNode	other;			/* the node that it concerns */
} RemedyPlace;

/* Returns the remedy of a finding, as palloc'd sentences.  "place" may be NULL. */
extern char *remedy_text(const Finding *finding, const RemedyPlace *place);

/* Returns the same for a single action, of whose circumstances nothing is known. */
extern char *remedy_of_action(FindingAction action);

/* These convert between an action and its name.  A hint has none; ACTION_NONE stands for any unknown name. */
extern const char *remedy_action_name(FindingAction action);
extern FindingAction remedy_action_named(const char *name);

/* Returns whether the action changes how the cluster was planned, rather than repairs a fault. */
extern bool remedy_changes_plan(FindingAction action);

/*
 * These return the action that follows from a failure: of a node's login for replication at another node, of its
 * login for pg_rewind there, and of a client's login.
 */
extern FindingAction remedy_for_replication(LoginFailure failure);
extern FindingAction remedy_for_rewind(LoginFailure failure);
extern FindingAction remedy_for_client(LoginFailure failure);

#endif							/* PG_LEADER_REMEDY_H */
