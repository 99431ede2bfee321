/*-------------------------------------------------------------------------
 *
 * auth.h
 *		The shared secrets, and the tag (HMAC-SHA256) that the first of them puts
 *		on each datagram.
 *
 * The secrets are read by the postmaster when the server starts and inherited by
 * the workers, which read them again at their own start and at each reload.  They
 * are never in shared memory, in a setting, or in a log.
 *
 * A file holds one secret, or several, a line each.  Versions before 0.2 knew
 * files with one secret only, of any bytes.  So lines are several secrets only if
 * each of them could be one, is printable, and all do not look like one long text
 * that a program has wrapped.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_AUTH_H
#define PG_LEADER_AUTH_H

#include "common/secret_format.h"
#include "wire/wire.h"

/*
 * Read the secrets.  ereport(FATAL)s, naming file and rule, if the file cannot be
 * read, belongs to another user than the server's or root, is accessible by
 * others than these, is no plain file, or holds something too short or too long.
 * Trailing newlines do not count.  Postmaster only.
 */
extern void auth_load(const char *path);

/*
 * Read them again, if there were any.  What auth_load() refuses changes nothing
 * and is reported at this level, as are new secrets; so are lines of which not
 * each is a secret, as nobody who adds one means that.
 */
extern void auth_reload(const char *path, int elevel);

/* Has any secret been loaded? */
extern bool auth_enabled(void);

/* Characters of a proof, a part of an HMAC-SHA256 in hexadecimal digits. */
#define AUTH_PROOF_LENGTH		32

/*
 * That whoever says this knows a secret: the first one makes the proof, and any
 * accepts it.  Both need a resource owner.  False: out of memory; or no proof, or
 * that of another statement.  "proof" has to be its first "length" characters.
 */
extern bool auth_prove(const char *statement, char proof[AUTH_PROOF_LENGTH + 1]);
extern bool auth_is_proof(const char *statement, const char *proof, size_t length);

/*
 * Fill in the functions that sign by the first secret and verify by any, or none
 * if none has been loaded.  They need a resource owner that lasts as long as the
 * process.
 */
extern void auth_set_up_wire(WireConfig *wire);

#endif							/* PG_LEADER_AUTH_H */
