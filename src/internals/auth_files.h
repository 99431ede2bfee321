/*-------------------------------------------------------------------------
 *
 * auth_files.h
 *		pg_hba.conf and pg_ident.conf, as the server's own parser reads them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_AUTH_FILES_H
#define PG_LEADER_AUTH_FILES_H

/* Would a start of the server accept pg_hba.conf as it is now?  The faults are logged at level DEBUG1. */
extern bool auth_files_hba_is_valid(void);

/*
 * Returns a hash of the tokens of either kind of file, which continues the hash "digest".  The files that it includes
 * count, but comments and layout do not.  If the file cannot be opened, the result is "digest".
 */
extern uint64 auth_files_digest(const char *path, uint64 digest);

/* For the postmaster only.  Loads pg_hba.conf as a start does; logs the faults and returns false if it has any. */
extern bool auth_files_load_hba(void);

#endif							/* PG_LEADER_AUTH_FILES_H */
