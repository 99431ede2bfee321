/*-------------------------------------------------------------------------
 *
 * hba_rules.h
 *		The lines of a pg_hba.conf: which are equal, whose order matters, and what may be shown of them.
 *
 * These functions are pure, and accept any text.  Only the server judges whether a rule is valid.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HBA_RULES_H
#define PG_LEADER_HBA_RULES_H

#define HBA_ADDRESS_SIZE	16

/* A line, with the lines that continue it. */
typedef struct HbaRule
{
	int			number;			/* of its first line */
	const char *source;			/* as in the file, with the line ends */
	const char *text;			/* as one line, without its end */
	const char *comment;		/* within "text"; may be empty */
	const char *key;			/* equal for equal rules; NULL: no rule */

	/* The rest is for hba_rules.c alone. */
	const char *type;
	const char *databases;		/* each item ends with a newline */
	const char *users;			/* likewise */
	const char *method;			/* with the options; NULL for a directive, or
								 * a malformed rule */
	int			family;			/* 0 unless the address is numeric */
	uint8		address[HBA_ADDRESS_SIZE];
	uint8		mask[HBA_ADDRESS_SIZE];
	int			users_begin;	/* offsets in "text" */
	int			users_end;
	int			public_end;		/* no password comes before it */
} HbaRule;

/* A file, or a part of one. */
typedef struct HbaRules
{
	const HbaRule *lines;
	int			count;
} HbaRules;

extern HbaRules hba_rules_parse(const char *text);

/* The index of the first equal rule, or -1; and the number of equal rules.  Spacing and comments do not count. */
extern int	hba_rules_find(HbaRules rules, const HbaRule *rule);
extern int	hba_rules_count(HbaRules rules, const HbaRule *rule);

extern bool hba_rules_is_rejection(const HbaRule *rule);

/* Is that role the rule's only user? */
extern bool hba_rules_is_only_for(const HbaRule *rule, const char *role);

/* The rule for that role alone; NULL unless it is certain that the rule covers the role. */
extern char *hba_rules_narrow(const HbaRule *rule, const char *role);

/* Could one login match both rules?  True if that depends on a name, a group or another file. */
extern bool hba_rules_overlap(const HbaRule *one, const HbaRule *other);

/* Could their order decide what happens to a login? */
extern bool hba_rules_conflict(const HbaRule *one, const HbaRule *other);

/* The rule without its options and comment, which may hold a password. */
extern char *hba_rules_show(const HbaRule *rule);

/* The offset of the first option with a password, or -1.  A comment counts too, as it is stored with the rules. */
extern int	hba_rules_find_password(const char *text);
extern bool hba_rules_has_password(const char *text);

/* A message of PostgreSQL's about that file, without the passwords that it may quote from a malformed rule. */
extern char *hba_rules_redact(const char *message, const char *text);

#endif							/* PG_LEADER_HBA_RULES_H */
