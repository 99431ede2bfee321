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

/* A path that cannot exist.  As sslcert or sslrootcert, it keeps libpq from using the file in the home directory. */
#define CONNSTR_NO_FILE		"/dev/null/none"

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

/* Returns whether the string gives the parameter exactly this value. */
extern bool connstr_has(const char *connstr, const char *keyword, const char *value);

/*
 * The following concern the logins of the nodes at each other; see failover/peer/binding.h.  "connstr" is a node's
 * primary_conninfo, or has its parameters for TLS.
 */

/* Returns whether the user has ruled channel binding out.  The value "prefer" does not, as pg_basebackup writes it. */
extern bool connstr_declines_binding(const char *connstr);

/* Returns the string with all that a bound login needs, unless it declines that.  A stricter sslmode stays. */
extern char *connstr_bind(const char *connstr);

/* Returns whether the node with this state directory binds its logins. */
extern bool connstr_is_bound(const char *connstr, const char *state_directory);

/* Returns whether the libpq of this process has the parameter require_auth, which is so from version 16 on. */
extern bool connstr_knows_require_auth(void);

/*
 * Returns the string with which that node logs in.  Each connection to another node has to pass through this.  For a
 * login that is not bound, see failover/peer/clear_password.h.
 */
extern const char *connstr_of_node(const char *connstr, const char *state_directory);

#endif							/* PG_LEADER_CONNSTR_H */
