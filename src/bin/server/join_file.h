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

#include "common/login_failure.h"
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

/* Reports why a login of NODE_ROLE has failed with that message of libpq's. */
extern void ctl_join_file_fail_login(const char *server, LoginFailure failure, const char *error);

extern char *ctl_hex_encode(const char *bytes, size_t length);
extern char *ctl_hex_random(void);

/* HMAC-SHA256, in hexadecimal. */
extern char *ctl_hex_sign(const char *key, size_t key_length, const char *text);

/* With a zero byte after it; NULL if the text is not hexadecimal. */
extern char *ctl_hex_decode(const char *text, size_t *length);

#endif							/* CTL_JOIN_FILE_H */
