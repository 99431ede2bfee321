/*-------------------------------------------------------------------------
 *
 * join_file.h
 *		The file that is carried from one node to a host that is to join.
 *
 * It has a line "key=value" for each of: format (1), cluster_name, secret (the contents
 * of the secret file, in hexadecimal), password, and any number of allow and server
 * (HOST:PORT).  It may have tls, a connection string (tls.h).  Other keys are ignored.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_JOIN_FILE_H
#define CTL_JOIN_FILE_H

#include "common/server_files.h"
#include "fe_utils/simple_list.h"

typedef struct CtlJoinFile
{
	const char *cluster_name;
	const char *secret;
	size_t		secret_length;
	bool		has_own_secret; /* it is the one that this node uses */
	const char *password;
	const char *tls;			/* may be NULL */
	SimpleStringList networks;	/* for pg_hba.conf; empty means all */
	SimpleStringList servers;
} CtlJoinFile;

/*
 * Parses the text of a join file into *file, which must be zeroed, and will point into the modified text.
 * Returns false if the text is not a valid join file.
 */
extern bool ctl_join_file_parse(char *text, CtlJoinFile *file);

/* Reads a join file, or the standard input if "path" is "-".  Fails if the file is missing or invalid. */
extern CtlJoinFile *ctl_join_file_read(const char *path);

/* Returns the text of a join file with the given contents. */
extern char *ctl_join_file_format(const CtlJoinFile *file);

/* Returns the checksum of the file's secret, as pg_leader_get_configuration() computes it for a server's secret. */
extern char *ctl_join_file_checksum(const CtlJoinFile *file);

#endif							/* CTL_JOIN_FILE_H */
