/*-------------------------------------------------------------------------
 *
 * hba_rules.h
 *		Parses the lines of a pg_hba.conf, compares them, and hides the passwords in them.
 *
 * These functions are pure, and accept any text.  Only the server judges whether a rule is valid.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HBA_RULES_H
#define PG_LEADER_HBA_RULES_H

#define HBA_ADDRESS_SIZE	16

/* One line of the file, together with its continuation lines.  It may be a rule, a comment or empty. */
typedef struct HbaRule
{
	int			number;			/* the number of its first line in the file */
	const char *source;			/* as in the file, with the line ends */
	const char *text;			/* joined into one line, without a line end */
	const char *comment;		/* points into "text"; empty if there is none */
	const char *key;			/* a normalized form, equal for equal rules;
								 * NULL if the line has no rule */

	/* The remaining fields are private to hba_rules.c. */
	const char *type;
	const char *databases;		/* a list; each item ends with a newline */
	const char *users;			/* a list of the same form */
	const char *method;			/* with its options; NULL for a directive, or
								 * a malformed rule */
	int			family;			/* 0 unless the address is numeric */
	uint8		address[HBA_ADDRESS_SIZE];
	uint8		mask[HBA_ADDRESS_SIZE];
	int			users_begin;	/* where the list of users lies in "text" */
	int			users_end;
	int			public_end;		/* up to this offset, "text" has no password */
} HbaRule;

/* The lines of a file, or of a part of one. */
typedef struct HbaRules
{
	const HbaRule *lines;
	int			count;
} HbaRules;

extern HbaRules hba_rules_parse(const char *text);

/*
 * hba_rules_find() returns the index of the first line that has a rule equal to "rule", or -1.
 * hba_rules_count() returns the number of such lines.  Spacing and comments are ignored.
 */
extern int	hba_rules_find(HbaRules rules, const HbaRule *rule);
extern int	hba_rules_count(HbaRules rules, const HbaRule *rule);

/* Returns whether the rule's method is "reject". */
extern bool hba_rules_is_rejection(const HbaRule *rule);

/* Returns whether the given role is the only user that the rule names. */
extern bool hba_rules_is_only_for(const HbaRule *rule, const char *role);

/*
 * Returns the rule's text with the role as its only user, or NULL unless the rule certainly applies to that
 * role.
 */
extern char *hba_rules_narrow(const HbaRule *rule, const char *role);

/*
 * Returns whether one login could match both rules.  If that depends on a host name, a group or another file,
 * the answer is true.
 */
extern bool hba_rules_overlap(const HbaRule *one, const HbaRule *other);

/* Returns whether the order of two rules could decide what happens to a login: they overlap, with other methods. */
extern bool hba_rules_conflict(const HbaRule *one, const HbaRule *other);

/*
 * Returns whether the rules may ask the role for its password in clear, when it logs in over TCP for replication
 * or in the database "postgres".  If that depends on another file, the answer is true.  NULL stands for any role.
 */
extern bool hba_rules_may_ask_in_clear(HbaRules rules, const char *role);

/* Returns the rule's text for a message, without its options and its comment, which may contain a password. */
extern char *hba_rules_show(const HbaRule *rule);

/*
 * hba_rules_find_password() returns the offset of the first option in the text that has a password, or -1.  An
 * option in a comment counts too, since comments are stored with the shared rules.
 */
extern int	hba_rules_find_password(const char *text);
extern bool hba_rules_has_password(const char *text);

/*
 * Returns a copy of PostgreSQL's message about the pg_hba.conf in "text", with that file's passwords masked.  A
 * message about a malformed rule may quote them.
 */
extern char *hba_rules_redact(const char *message, const char *text);

#endif							/* PG_LEADER_HBA_RULES_H */
