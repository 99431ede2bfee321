/*-------------------------------------------------------------------------
 *
 * hba_sharing.h
 *		What a node's pg_hba.conf becomes with the shared rules, and what that changes.
 *
 * The file that a node writes has three parts: its own rules that come first, among them those for the role of the
 * nodes; the shared rules, between two marks; and its own rules that come last.
 *
 * The marks are comments, which tools move or drop.  So the node remembers the last file that it has written, and
 * recognizes the rules themselves.  The marks count only while they still enclose the shared rules.
 *
 * These functions are pure.  The server writes what they return, and pg_leaderctl uses them to foresee that.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HBA_SHARING_H
#define PG_LEADER_HBA_SHARING_H

#include "common/hba_rules.h"
#include "common/shared_config.h"

/* With a number, in the state directory: the copies of pg_hba.conf in which a node has reverted an edit. */
#define STATE_EDITED_PREFIX		STATE_CONFIG_PREFIX "edited."

/* It follows the first mark, whose own words cannot change, as version 0.4 looks for them. */
#define SHARED_HBA_NOTICE \
"# Do not edit the lines from here to END: pg_leader reverts any edit, and logs that.\n" \
"# It keeps the edited file as " STATE_EDITED_PREFIX "N in pg_leader.state_directory.\n"
#define SHARED_HBA_NOTICE_LINES	2

#define SHARED_HBA_PASSWORD_WARNING \
"the rules contain a password, which members of pg_read_all_data can read once the rules are shared"

typedef struct HbaNode
{
	const char *present;		/* its pg_hba.conf */
	const char *last;			/* the last one that it has written with
								 * shared rules; empty: none */
	const char *role;			/* of the nodes */
	bool		is_of_0_4;		/* foresee the first sharing by that version */
} HbaNode;

/* The node's file with those shared rules. */
extern char *hba_sharing_compose(const HbaNode *node, const char *shared);

/* The node's file at the end of the sharing.  "saved" is its file from before, or empty. */
extern char *hba_sharing_end(const HbaNode *node, const char *saved);

/* The lines for the nodes' own logins, or else those that can be shared.  Neither has the marks. */
extern char *hba_sharing_select(const char *text, const char *role, bool of_nodes);

/* Is a mark anywhere in it? */
extern bool hba_sharing_is_marked(const char *text);

/* The text without the marks, so that the shared rules become the node's own. */
extern char *hba_sharing_unmark(const char *text);

/* The lines between the marks; NULL if there is no such pair. */
extern char *hba_sharing_enclosed(const char *text);

/* The parts of a file.  Without one pair of marks in the right order, all of it is "before". */
typedef struct HbaParts
{
	HbaRules	all;
	HbaRules	before;
	HbaRules	shared;
	HbaRules	after;
	bool		has_pair;
} HbaParts;

extern HbaParts hba_sharing_split(const char *text);

/* Have the rules lost their marks, or moved out from between them? */
extern bool hba_sharing_is_rearranged(const HbaNode *node);

typedef enum HbaChangeKind
{
	HBA_LOST,
	HBA_GAINED,
	HBA_OVERTAKEN				/* by a rule that can match the same login */
} HbaChangeKind;

typedef struct HbaChange
{
	HbaChangeKind kind;
	const HbaRule *rule;		/* of the present file, unless it is gained */
	const HbaRule *other;		/* that overtakes it */
	struct HbaChange *next;
} HbaChange;

/*
 * What a step from the present file to the future one changes, apart from what the author of the shared rules has asked
 * for.  "former" has the rules from which the author has started.
 */
extern HbaChange *hba_sharing_compare(const HbaNode *node, const char *future, const char *former);

/* A phrase without a password, whose subject is the node: "loses line 3: ...". */
extern char *hba_sharing_describe(const HbaChange *change);

#endif							/* PG_LEADER_HBA_SHARING_H */
