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

#include "fe_utils/simple_list.h"

/* As which the nodes log in at each other.  Names that begin with "pg_" are reserved. */
#define NODE_ROLE	"pgleader"

typedef struct CtlJoinFile
{
	const char *cluster_name;
	const char *secret;
	size_t		secret_length;
	const char *password;
	const char *tls;			/* may be NULL */
	SimpleStringList networks;	/* for pg_hba.conf; none: all */
	SimpleStringList servers;
} CtlJoinFile;

/* Fills in a zeroed structure, which then points into the text.  False: it is not valid. */
extern bool ctl_join_file_parse(char *text, CtlJoinFile *file);

/* "-" is the standard input. */
extern CtlJoinFile *ctl_join_file_read(const char *path);
extern char *ctl_join_file_format(const CtlJoinFile *file);

/* Of the secret, as pg_leader_get_configuration() computes it. */
extern char *ctl_join_file_checksum(const CtlJoinFile *file);

#endif							/* CTL_JOIN_FILE_H */
