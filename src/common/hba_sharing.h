/*-------------------------------------------------------------------------
 *
 * hba_sharing.h
 *		Merges the cluster's shared rules into a node's pg_hba.conf, and finds out what that
 *		changes.
 *
 * The file that a node writes has three parts: its own rules that come first, among them those for the
 * role as which the nodes log in at each other; the shared rules, between two comment lines that are
 * called the sentinels; and its own rules that come last.
 *
 * Configuration tools may move or drop comments.  So the node remembers the last file that it has
 * written, and recognizes the rules themselves.  The sentinels count only while they still enclose the
 * shared rules.
 *
 * These functions are pure.  The server writes what they return, and pg_leaderctl uses them to predict
 * that.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HBA_SHARING_H
#define PG_LEADER_HBA_SHARING_H

#include "common/hba_rules.h"
#include "common/shared_config.h"

/*
 * When a node reverts an edit of the shared rules, it saves the edited pg_hba.conf in its state directory,
 * under this name followed by a number.
 */
#define STATE_EDITED_PREFIX		STATE_CONFIG_PREFIX "edited."

/*
 * The warning that follows the BEGIN sentinel in pg_hba.conf.  It is separate from the sentinel, whose words cannot
 * change because version 0.4 looks for them.
 */
#define SHARED_HBA_NOTICE \
"# Do not edit the lines from here to END: pg_leader reverts any edit, and logs that.\n" \
"# It keeps the edited file as " STATE_EDITED_PREFIX "N in pg_leader.state_directory.\n"

/* What has to be known of a node to compute its pg_hba.conf. */
typedef struct HbaNode
{
	const char *present;		/* the present text of its pg_hba.conf */
	const char *last;			/* the last text that it has written with
								 * shared rules; empty if none */
	const char *role;			/* the role as which the nodes log in */
	bool		is_of_0_4;		/* predict what version 0.4 would write when
								 * rules are first shared */
} HbaNode;

/* Returns the text that the node's pg_hba.conf is to have with the given shared rules. */
extern char *hba_sharing_compose(const HbaNode *node, const char *shared);

/*
 * Returns the text that the node's pg_hba.conf is to have when rules are no longer shared.  "saved" is the
 * node's file from before the sharing began, or empty.
 */
extern char *hba_sharing_end(const HbaNode *node, const char *saved);

/*
 * Returns the lines of a file that are for the nodes' logins at each other or, if "of_nodes" is false, all
 * other lines, which are the ones that can be shared.  The sentinels are left out.
 */
extern char *hba_sharing_select(const char *text, const char *role, bool of_nodes);

/* Returns whether the text contains a BEGIN or END sentinel of the shared rules, or a line of SHARED_HBA_NOTICE. */
extern bool hba_sharing_has_sentinel(const char *text);

/* Returns the text without the sentinels, so that the shared rules become the node's own. */
extern char *hba_sharing_strip(const char *text);

/* Returns the lines between the BEGIN and END sentinels, or NULL if the text has no such pair. */
extern char *hba_sharing_enclosed(const char *text);

/*
 * A file, split at the sentinels around the shared rules.  Unless the file has exactly one pair of sentinels, in the
 * right order, all of its lines are in "before".
 */
typedef struct HbaParts
{
	HbaRules	all;
	HbaRules	before;
	HbaRules	shared;
	HbaRules	after;
	bool		has_pair;
} HbaParts;

extern HbaParts hba_sharing_split(const char *text);

/* Returns whether, since the node last wrote its file, the sentinels have been lost or a rule has moved across one. */
extern bool hba_sharing_is_rearranged(const HbaNode *node);

typedef enum HbaChangeKind
{
	HBA_LOST,
	HBA_GAINED,
	HBA_OVERTAKEN				/* a later rule that can match the same login
								 * moves before it */
} HbaChangeKind;

/* One effect that a new pg_hba.conf has on a rule, as an entry of a list. */
typedef struct HbaChange
{
	HbaChangeKind kind;
	const HbaRule *rule;		/* in the present file, unless it is gained */
	const HbaRule *other;		/* the rule that overtakes it, or NULL */
	struct HbaChange *next;
} HbaChange;

/*
 * Returns a list of the rules that the node would lose, gain or reorder if its present file became "future".
 * Changes that the author of the shared rules has made on purpose are left out; to tell these, "former" has the
 * rules from which the author started.
 */
extern HbaChange *hba_sharing_compare(const HbaNode *node, const char *future, const char *former);

/*
 * Describes a change in a phrase that follows the node's name, such as "loses line 3, ...".  It shows no
 * password.
 */
extern char *hba_sharing_describe(const HbaChange *change);

#endif							/* PG_LEADER_HBA_SHARING_H */
