/*-------------------------------------------------------------------------
 *
 * tls.h
 *		How the nodes use TLS between each other.
 *
 * That is a connection string with only the parameters of libpq that concern TLS.  They become
 * part of primary_conninfo, and of the join file, and the commands connect with them too.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TLS_H
#define PG_LEADER_TLS_H

/* The settings of a server that name its files for TLS, and then NULL. */
extern const char *const ctl_tls_settings[];

/* The same for the parameters of a client. */
extern const char *const ctl_tls_parameters[];

/* All parameters that concern TLS, as a list for ctl_word_list_contains(). */
extern const char *const ctl_tls_keywords[];

/* From 0 for "disable" up; -1 if it is no value of sslmode. */
extern int	ctl_tls_strictness(const char *sslmode);

/* Is its sslmode at least that one? */
extern bool ctl_tls_demands(const char *tls, const char *sslmode);

/* Those of two connection strings.  The second has the last word, but does not lower sslmode. */
extern char *ctl_tls_merge(const char *first, const char *second);

/* The same without that exception, for what the user has given. */
extern char *ctl_tls_override(const char *first, const char *second);

/* A server takes paths as relative to its data directory.  That directory may now be at "moved". */
extern char *ctl_tls_resolve(const char *tls, const char *data_directory, const char *moved);

/* The file that such a setting names, or its default; NULL if there is none. */
extern char *ctl_tls_path(const char *setting, const char *value, const char *data_directory);

#endif							/* PG_LEADER_TLS_H */
