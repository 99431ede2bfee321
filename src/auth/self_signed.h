/*-------------------------------------------------------------------------
 *
 * self_signed.h
 *		Makes a new key for TLS, and a certificate that is signed with that key.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SELF_SIGNED_H
#define PG_LEADER_SELF_SIGNED_H

/*
 * Returns the certificate and the private key as one palloc'd text in the PEM format.  Returns NULL, and sets
 * *problem to the reason, if that fails or if PostgreSQL was built without OpenSSL.
 */
extern char *self_signed_make(const char **problem);

#endif							/* PG_LEADER_SELF_SIGNED_H */
