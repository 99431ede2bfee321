/*-------------------------------------------------------------------------
 *
 * signer.c
 *		HMAC-SHA256 of many messages by one key.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "auth/signer.h"
#include "utils/memutils.h"

static bool
compute(pg_hmac_ctx *hmac, const uint8 *key, size_t key_length,
		const uint8 *data, size_t length, uint8 tag[SIGNER_TAG_SIZE])
{
	return pg_hmac_init(hmac, key, key_length) >= 0 &&
		pg_hmac_update(hmac, data, length) >= 0 &&
		pg_hmac_final(hmac, tag, SIGNER_TAG_SIZE) >= 0;
}

/*
 * Does the context, which has just made this tag, make it again without being given
 * the key?  OpenSSL's does (HMAC_Init_ex(3)).  But PostgreSQL does not promise to
 * pass that on, and a tag by an empty key could be made by anybody: so it is tried.
 */
static bool
is_key_kept(pg_hmac_ctx *hmac, const uint8 *data, size_t length,
			const uint8 tag[SIGNER_TAG_SIZE])
{
#ifdef USE_OPENSSL
	uint8		again[SIGNER_TAG_SIZE];

	return compute(hmac, NULL, 0, data, length, again) &&
		memcmp(again, tag, SIGNER_TAG_SIZE) == 0;
#else
	return false;
#endif
}

static bool
sign_first(Signer *signer, const uint8 *key, size_t key_length,
		   const uint8 *data, size_t length, uint8 tag[SIGNER_TAG_SIZE])
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);

	signer->hmac = pg_hmac_create(PG_SHA256);
	MemoryContextSwitchTo(caller);
	if (signer->hmac == NULL || !compute(signer->hmac, key, key_length, data, length, tag))
		return false;
	signer->keeps_key = is_key_kept(signer->hmac, data, length, tag);
	return true;
}

bool
signer_sign(Signer *signer, const uint8 *key, size_t key_length,
			const uint8 *data, size_t length, uint8 tag[SIGNER_TAG_SIZE])
{
	bool		is_signed;

	if (signer->hmac == NULL)
		is_signed = sign_first(signer, key, key_length, data, length, tag);
	else if (signer->keeps_key)
		is_signed = compute(signer->hmac, NULL, 0, data, length, tag);
	else
		is_signed = compute(signer->hmac, key, key_length, data, length, tag);

	/* Nobody knows what a context holds after a failure. */
	if (!is_signed)
		signer_end(signer);
	return is_signed;
}

void
signer_end(Signer *signer)
{
	if (signer->hmac != NULL)
		pg_hmac_free(signer->hmac);
	memset(signer, 0, sizeof(*signer));
}
