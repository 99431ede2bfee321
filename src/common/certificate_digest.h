/*-------------------------------------------------------------------------
 *
 * certificate_digest.h
 *		Tells whether a server's certificate can serve for channel binding.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CERTIFICATE_DIGEST_H
#define PG_LEADER_CERTIFICATE_DIGEST_H

#define CERTIFICATE_DIGEST_DETAIL	"Its authority has to sign with RSA or ECDSA, and not with Ed25519 or Ed448."

/*
 * Returns whether the first certificate in a PEM file is signed without a hash function, as with Ed25519.  Channel
 * binding cannot use such a one.  The result is false if the file cannot be read.
 */
extern bool certificate_lacks_digest(const char *path);

#endif							/* PG_LEADER_CERTIFICATE_DIGEST_H */
