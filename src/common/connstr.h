/*-------------------------------------------------------------------------
 *
 * connstr.h
 *		Reads and edits the connection strings of libpq, for the server and for pg_leaderctl.
 *
 * libpq parses the strings, so each input but that of connstr_add() may also be a URI.
 * Each result is a palloc'd string of
 * keywords and values.  libpq's message about an invalid string is never passed on, because it
 * may quote a password.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONNSTR_H
#define PG_LEADER_CONNSTR_H

#include "lib/stringinfo.h"
#include "libpq-fe.h"

/* Which values are put in quotes.  libpq reads both forms alike. */
typedef enum ConnstrQuoting
{
	CONNSTR_QUOTE_AS_BASEBACKUP,	/* all but those that consist of letters,
									 * digits, "_" and ".", as pg_basebackup
									 * writes primary_conninfo */
	CONNSTR_QUOTE_IF_NEEDED		/* only those that libpq would otherwise
								 * misread; for a string that users see */
} ConnstrQuoting;

/* A change of one parameter.  A list of changes ends with a NULL keyword. */
typedef struct ConnstrItem
{
	const char *keyword;
	const char *value;			/* NULL removes the parameter */
	bool		is_default;		/* apply only if the string lacks the
								 * parameter */
} ConnstrItem;

/* Returns whether libpq can parse the string. */
extern bool connstr_is_valid(const char *connstr);

/* Returns the value of a parameter in a parsed string, or NULL if it is missing or empty. */
extern const char *connstr_option(const PQconninfoOption *options, const char *keyword);

/* Returns a copy of a parameter's value, or NULL if it is missing or empty, or if the string is invalid. */
extern char *connstr_value(const char *connstr, const char *keyword);

/* Appends one parameter to a string of keywords and values, which may be empty. */
extern void connstr_append(StringInfo string, const char *keyword, const char *value, ConnstrQuoting quoting);

/*
 * Returns a string of keywords and values with one more parameter at its end.  libpq uses the last
 * value of a parameter, so this also overrides an earlier one.
 */
extern char *connstr_add(const char *connstr, const char *keyword, const char *value);

/*
 * Appends the parameters of a parsed string that are among "keywords" or, without "are_listed", all
 * the others.  "keywords" ends with NULL, and "*" in a keyword is a wildcard.
 */
extern void connstr_append_selected(StringInfo string, const PQconninfoOption *options,
									const char *const *keywords, bool are_listed, ConnstrQuoting quoting);

/* Returns the parameters of a string that connstr_append_selected() selects, or NULL if the string is invalid. */
extern char *connstr_select(const char *connstr, const char *const *keywords, bool are_listed);

/*
 * Returns the string with the changes that "items" lists.  If "password" is not NULL, the result
 * has no password, and *password is set to the one that the string has, or to NULL.  If the string
 * is invalid, the result has nothing of it, and any attempt to connect with the result fails.
 */
extern char *connstr_change(const char *connstr, const ConnstrItem *items, char **password);

/* Returns whether the libpq of this process has the parameter require_auth, which is so from version 16 on. */
extern bool connstr_knows_require_auth(void);

/*
 * Returns the value of require_auth for a login of the node that has this state directory, or NULL for none.  The
 * user's own value comes first.  Otherwise it forbids a password in clear, if failover/peer/clear_password.h has
 * found that no node asks for that.  A service may have a value too, so nothing is added to a string with one.
 */
extern const char *connstr_require_auth(const char *connstr, const char *state_directory);

#endif							/* PG_LEADER_CONNSTR_H */
