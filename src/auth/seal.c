/*-------------------------------------------------------------------------
 *
 * seal.c
 *		Encrypts and authenticates bytes with a key.
 *
 * PostgreSQL offers no cipher, but has HMAC-SHA256 in every build.  So this is the SIV construction (Rogaway and
 * Shrimpton, 2006) with that as its pseudorandom function, which needs no random numbers:
 *
 *	tag		= HMAC(key, "T" || bytes)
 *	pad		= HMAC(key, "P" || tag || 0) || HMAC(key, "P" || tag || 1) || ...
 *	sealed	= tag || (bytes XOR pad)
 *
 * The counter has four bytes, with the most significant first.  The result is stored, so none of this may change.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "auth/seal.h"
#include "common/hmac.h"
#include "common/sha2.h"
#include "port/pg_bswap.h"
#include "utils/builtins.h"

#define TAG_SIZE	PG_SHA256_DIGEST_LENGTH

static void
compute(const uint8 *key, uint8 purpose, const uint8 *bytes, size_t length, uint8 result[TAG_SIZE])
{
	pg_hmac_ctx *hmac = pg_hmac_create(PG_SHA256);

	if (hmac == NULL || pg_hmac_init(hmac, key, SEAL_KEY_SIZE) < 0 || pg_hmac_update(hmac, &purpose, 1) < 0 ||
		pg_hmac_update(hmac, bytes, length) < 0 || pg_hmac_final(hmac, result, TAG_SIZE) < 0)
		elog(ERROR, "could not compute an HMAC: %s", pg_hmac_error(hmac));
	pg_hmac_free(hmac);
}

/* Encrypts or decrypts the bytes in place. */
static void
apply_pad(const uint8 *key, const uint8 tag[TAG_SIZE], uint8 *bytes, size_t length)
{
	uint8		input[TAG_SIZE + sizeof(uint32)];
	uint8		pad[TAG_SIZE];

	memcpy(input, tag, TAG_SIZE);
	for (size_t start = 0; start < length; start += TAG_SIZE)
	{
		uint32		counter = pg_hton32(start / TAG_SIZE);

		memcpy(input + TAG_SIZE, &counter, sizeof(counter));
		compute(key, 'P', input, sizeof(input), pad);
		for (size_t i = 0; i < TAG_SIZE && start + i < length; i++)
			bytes[start + i] ^= pad[i];
	}
}

char *
seal_close(const uint8 key[SEAL_KEY_SIZE], const char *bytes, size_t length)
{
	uint8	   *raw = palloc(TAG_SIZE + length);
	char	   *sealed = palloc(2 * (TAG_SIZE + length) + 1);

	memcpy(raw + TAG_SIZE, bytes, length);
	compute(key, 'T', raw + TAG_SIZE, length, raw);
	apply_pad(key, raw, raw + TAG_SIZE, length);
	sealed[hex_encode((const char *) raw, TAG_SIZE + length, sealed)] = '\0';
	pfree(raw);
	return sealed;
}

char *
seal_open(const uint8 key[SEAL_KEY_SIZE], const char *sealed, size_t *length)
{
	size_t		digits = strlen(sealed);
	uint8		tag[TAG_SIZE];
	uint8		expected[TAG_SIZE];
	char	   *bytes;

	if (digits < 2 * TAG_SIZE || digits % 2 != 0 || strspn(sealed, "0123456789abcdef") != digits)
		return NULL;
	*length = digits / 2 - TAG_SIZE;
	bytes = palloc0(*length + 1);
	(void) hex_decode(sealed, 2 * TAG_SIZE, (char *) tag);
	(void) hex_decode(sealed + 2 * TAG_SIZE, 2 * *length, bytes);
	apply_pad(key, tag, (uint8 *) bytes, *length);
	compute(key, 'T', (const uint8 *) bytes, *length, expected);

	/* Only a superuser can store a text, so timing tells nobody anything. */
	return memcmp(tag, expected, TAG_SIZE) == 0 ? bytes : NULL;
}
