/*-------------------------------------------------------------------------
 *
 * signer.h
 *		HMAC-SHA256 (RFC 2104) of many messages by one key.
 *
 * PostgreSQL computes it.  To make a context and give it a key takes longer than
 * to sign a datagram, so a signer keeps its context.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SIGNER_H
#define PG_LEADER_SIGNER_H

#include "common/hmac.h"
#include "common/sha2.h"

#define SIGNER_TAG_SIZE		PG_SHA256_DIGEST_LENGTH

/* Private to one process.  All zeros at first, and after signer_end(). */
typedef struct Signer
{
	pg_hmac_ctx *hmac;
	bool		keeps_key;		/* from one message to the next */
} Signer;

/*
 * False: out of memory.  The key must be the same until signer_end(), and the
 * resource owner of the first call must last until then.
 */
extern bool signer_sign(Signer *signer, const uint8 *key, size_t key_length,
						const uint8 *data, size_t length, uint8 tag[SIGNER_TAG_SIZE]);

/* Free the context, if there is one. */
extern void signer_end(Signer *signer);

#endif							/* PG_LEADER_SIGNER_H */
