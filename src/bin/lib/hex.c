/*-------------------------------------------------------------------------
 *
 * hex.c
 *		Makes and reads hexadecimal text: of given bytes, of random ones, and of a signature.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/hex.h"
#include "common/hmac.h"
#include "common/logging.h"
#include "common/sha2.h"

#define HEX_DIGITS	"0123456789abcdef"
#define RANDOM_BYTES	32

char *
ctl_hex_encode(const char *bytes, size_t length)
{
	char	   *text = pg_malloc0(2 * length + 1);

	for (size_t i = 0; i < length; i++)
		snprintf(text + 2 * i, 3, "%02x", (unsigned char) bytes[i]);
	return text;
}

char *
ctl_hex_random(void)
{
	char		bytes[RANDOM_BYTES];

	if (getentropy(bytes, sizeof(bytes)) != 0)
		pg_fatal("could not generate a random secret: %m");
	return ctl_hex_encode(bytes, sizeof(bytes));
}

void
ctl_hex_make_tag(const char *key, size_t key_length, const char *bytes, size_t length, char *tag)
{
	pg_hmac_ctx *context = pg_hmac_create(PG_SHA256);

	if (pg_hmac_init(context, (const uint8 *) key, key_length) != 0 ||
		pg_hmac_update(context, (const uint8 *) bytes, length) != 0 ||
		pg_hmac_final(context, (uint8 *) tag, PG_SHA256_DIGEST_LENGTH) != 0)
		pg_fatal("could not compute a signature: %s", pg_hmac_error(context));
	pg_hmac_free(context);
}

char *
ctl_hex_sign(const char *key, size_t key_length, const char *text)
{
	char		tag[CTL_HEX_TAG_BYTES] = {0};

	ctl_hex_make_tag(key, key_length, text, strlen(text), tag);
	return ctl_hex_encode(tag, sizeof(tag));
}

char *
ctl_hex_decode(const char *text, size_t *length)
{
	char	   *bytes;

	*length = strlen(text) / 2;
	if (text[2 * *length] != '\0' || text[strspn(text, HEX_DIGITS)] != '\0')
		return NULL;
	bytes = pg_malloc0(*length + 1);
	for (size_t i = 0; i < *length; i++)
	{
		const char	pair[] = {text[2 * i], text[2 * i + 1], '\0'};

		bytes[i] = (char) strtol(pair, NULL, 16);
	}
	return bytes;
}
