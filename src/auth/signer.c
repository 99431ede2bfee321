/*-------------------------------------------------------------------------
 *
 * signer.c
 *		Computes the HMAC-SHA256 of many messages with one key.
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
 * Returns true if the context, which has just computed this tag, computes the same tag again without
 * being given the key.  OpenSSL's context keeps its key (HMAC_Init_ex(3)).  But PostgreSQL does not
 * promise to preserve that behavior, and any attacker could make a tag with an empty key, so the
 * behavior is tested.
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

/*
 * Creates the signer's HMAC context, computes the first tag (the HMAC of the data), and tests
 * whether the context keeps its key.  Returns false on failure.
 */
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

	/*
	 * The state of a context is undefined after a failure, so the next call
	 * creates a new one.
	 */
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
