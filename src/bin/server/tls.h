/*-------------------------------------------------------------------------
 *
 * tls.h
 *		Handles the options with which the nodes use TLS between each other.
 *
 * The options are kept as a connection string that has only the parameters of libpq that concern TLS.
 * They become part of primary_conninfo and of the join file, and the commands connect with them too.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TLS_H
#define PG_LEADER_TLS_H

#include "bin/server/local.h"

/* The server settings that name files for TLS, followed by NULL. */
extern const char *const ctl_tls_settings[];

/* The parameters of libpq that name files for TLS, followed by NULL. */
extern const char *const ctl_tls_parameters[];

/* All parameters of libpq that concern TLS, as a list for ctl_word_list_contains(). */
extern const char *const ctl_tls_keywords[];

/*
 * Returns the rank of a value of sslmode, from 0 for "disable" up, or -1 if it is invalid.  Empty means
 * "prefer".
 */
extern int	ctl_tls_strictness(const char *sslmode);

/* Returns whether the sslmode in the connection string "tls" is at least as strict as "sslmode". */
extern bool ctl_tls_demands(const char *tls, const char *sslmode);

/*
 * Returns the TLS parameters of two connection strings.  The second overrides the first, but cannot lower its
 * sslmode or its least version of the protocol.
 */
extern char *ctl_tls_merge(const char *first, const char *second);

/*
 * Like ctl_tls_merge(), but the second string may also lower sslmode.  This is for options that the user has
 * given.
 */
extern char *ctl_tls_override(const char *first, const char *second);

/*
 * Returns the connection string with absolute paths for its TLS files, which a server takes as relative to its
 * data directory.  Paths within the data directory are redirected to "moved", where that directory may now be.
 */
extern char *ctl_tls_resolve(const char *tls, const char *data_directory, const char *moved);

/*
 * Returns the connection string with the binding, if the local node demands that.  The result may be stored, since it
 * lacks the demands of connstr_of_node() that the node may withdraw.
 */
extern const char *ctl_tls_keep_binding(const CtlLocal *local, const char *conninfo);

/* Returns the connection string with which this program logs in at another node, in the name of the local one. */
extern const char *ctl_tls_login(const CtlLocal *local, const char *tls);

/* Does the same with those parameters of a primary_conninfo that protect a login. */
extern const char *ctl_tls_login_like(const CtlLocal *local, const char *conninfo);

/* Returns whether the options themselves demand channel binding; see failover/peer/binding.h. */
extern bool ctl_tls_is_bound(const char *tls);

/* Returns whether the options demand a certificate from an authority, which that of a node itself is not. */
extern bool ctl_tls_verifies(const char *tls);

/* Returns whether the options name an sslmode that does not itself ask for a verified certificate. */
extern bool ctl_tls_names_lax_mode(const char *tls);

/* Returns the parameters that a connection service gives, along with libpq's defaults, or NULL if it is not found. */
extern const char *ctl_tls_of_service(const char *service);

/*
 * Returns a parameter that protects a login, and that the string has only from its connection service, or NULL.  Those
 * that ctl_tls_verification() takes from there do not count.
 */
extern const char *ctl_tls_only_in_service(const char *conninfo);

/*
 * Returns the parameters by which a plain server with this primary_conninfo verifies the certificate of its primary,
 * including those of a service.  The result is empty if it does not, and otherwise has an sslmode of "verify-*".
 */
extern const char *ctl_tls_verification(const char *conninfo, const char *data_directory);

/* Returns whether PostgreSQL was built with TLS. */
extern bool ctl_tls_is_supported(void);

/* Returns the options without the demand for binding if they decline it, and otherwise with it if "is_wanted". */
extern const char *ctl_tls_settle_binding(const char *tls, bool is_wanted);

/*
 * Returns the path of the file that one of ctl_tls_settings names with "value", or by default if "value" is
 * NULL.  Returns NULL if the setting names no file.
 */
extern char *ctl_tls_path(const char *setting, const char *value, const char *data_directory);

#endif							/* PG_LEADER_TLS_H */
