/*-------------------------------------------------------------------------
 *
 * auth.h
 *		Loads the cluster's shared secrets, and signs and verifies with them (HMAC-SHA256).
 *
 * The secrets are read by the postmaster when the server starts and inherited by
 * the workers, which read them again at their own start and at each reload.  They
 * are never in shared memory, in a setting, or in a log.
 *
 * A file holds one secret, or several with one on each line.  Versions before 0.2 knew only files with
 * one secret, which could consist of any bytes.  So the lines count as several secrets only if each of
 * them is a valid, printable secret, and together they do not look like one long text that a program
 * has wrapped.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_AUTH_H
#define PG_LEADER_AUTH_H

#include "common/secret_format.h"
#include "wire/wire.h"

/*
 * Loads the secrets from the file; trailing newlines are ignored.  Only the postmaster calls this.
 * Raises a FATAL error that names the file and the rule if the file cannot be read, belongs neither to
 * the server's user nor to root, is accessible by others, is not a regular file, or holds a secret that
 * is too short or too long.
 */
extern void auth_load(const char *path);

/*
 * Reads the secrets again, unless none were loaded.  A file that auth_load() would refuse changes
 * nothing.  Neither does a file with several lines of which one is not a valid secret, because that is
 * a mistake in adding a secret.  Such problems, and a change of the secrets, are reported at "elevel".
 */
extern void auth_reload(const char *path, int elevel);

/* Returns true if a secret has been loaded. */
extern bool auth_enabled(void);

/* The length of a proof, which is the first part of an HMAC-SHA256 in hexadecimal digits. */
#define AUTH_PROOF_LENGTH		32

/*
 * Signs a statement with the first secret, to prove that its author knows the secret.  Returns false if
 * out of memory.  Needs a resource owner.
 */
extern bool auth_prove(const char *statement, char proof[AUTH_PROOF_LENGTH + 1]);

/*
 * Returns true if "proof" is exactly the first "length" characters of the statement's proof by any of
 * the secrets.  Returns false otherwise, or if out of memory.  Needs a resource owner.
 */
extern bool auth_is_proof(const char *statement, const char *proof, size_t length);

#define AUTH_PASSWORD_LENGTH	64

/*
 * Computes the password that follows from the last secret (common/node_password.h).  Returns false if there is only one
 * secret, or if out of memory.  Needs a resource owner.
 */
extern bool auth_make_new_password(char password[AUTH_PASSWORD_LENGTH + 1]);

/*
 * Sets the callbacks that sign datagrams with the first secret and verify them with any, or clears them
 * if no secret is loaded.  The callbacks need a resource owner that lasts as long as the process.
 */
extern void auth_set_up_wire(WireConfig *wire);

#endif							/* PG_LEADER_AUTH_H */
