/*-------------------------------------------------------------------------
 *
 * secret.h
 *		Changes the file of pg_leader.secret_file, for "pg_leaderctl secret".
 *
 * A node signs with the first secret of its file, and accepts any.  So the nodes stay in contact if each step is taken
 * on all of them before the next one.  From the old secret A to the new one B, the file has these lines:
 *
 *	add		A B
 *	use		B A B
 *	drop	B
 *
 * The newest secret is always the last, so the file shows how far the rotation has come, and a step that is repeated
 * changes nothing.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SECRET_H
#define CTL_SECRET_H

#include <limits.h>

#include "common/secret_format.h"

typedef struct SecretFile
{
	char		path[PATH_MAX]; /* with symbolic links resolved */
	bool		is_new;			/* it does not exist */
	char		text[SECRET_FILE_MAX_BYTES + 2];	/* as it was read, in
													 * pieces */
	char	   *lines[AUTH_SECRETS_MAX];
	int			count;
} SecretFile;

/* Each function that returns a boolean, except the last, reports an error before it returns false. */

/* Reads the secrets into *file, which must be zeroed.  A missing file is no error. */
extern bool ctl_secret_read(SecretFile *file, const char *path);

/* These take a step in memory.  "secret" has to be a valid line, and to last as long as *file. */
extern bool ctl_secret_add(SecretFile *file, char *secret);
extern bool ctl_secret_use(SecretFile *file);
extern void ctl_secret_drop(SecretFile *file);

/* Stores the text of the file in "text", which has room for SECRET_FILE_MAX_BYTES + 1, and returns its length. */
extern size_t ctl_secret_format(const SecretFile *file, char *text);

/* Replaces the file atomically.  It keeps its owner and permissions. */
extern bool ctl_secret_write(const SecretFile *file);

/* Has the step "use" been taken, and "drop" not yet? */
extern bool ctl_secret_is_used(const SecretFile *file);

#endif							/* CTL_SECRET_H */
