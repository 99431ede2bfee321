/*-------------------------------------------------------------------------
 *
 * signer.h
 *		Computes the HMAC-SHA256 (RFC 2104) of many messages with one key.
 *
 * PostgreSQL's library computes the HMAC.  Creating a context and setting its key takes longer than
 * signing a datagram, so a signer keeps its context.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SIGNER_H
#define PG_LEADER_SIGNER_H

#include "common/hmac.h"
#include "common/sha2.h"

#define SIGNER_TAG_SIZE		PG_SHA256_DIGEST_LENGTH

/* An HMAC context that one process reuses.  The struct is all zeros at first, and after signer_end(). */
typedef struct Signer
{
	pg_hmac_ctx *hmac;
	bool		keeps_key;		/* the context keeps its key between messages */
} Signer;

/*
 * Computes the tag of the data.  Returns false if out of memory.  The key must stay the same until
 * signer_end(), and the resource owner of the first call must last until then.
 */
extern bool signer_sign(Signer *signer, const uint8 *key, size_t key_length,
						const uint8 *data, size_t length, uint8 tag[SIGNER_TAG_SIZE]);

/* Frees the signer's context, if it has one. */
extern void signer_end(Signer *signer);

#endif							/* PG_LEADER_SIGNER_H */
