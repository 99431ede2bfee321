/*-------------------------------------------------------------------------
 *
 * test_signer.c
 *		Unit tests of a signer that keeps its context.
 *
 * If this broke, datagrams could be signed by an empty key, which everybody has.
 *
 * Here a tag is the first byte of the key.  That real ones are HMAC-SHA256 is
 * t/122_datagrams.pl's concern.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "auth/signer.h"
#include "utils/memutils.h"

#define MESSAGES	5

struct pg_hmac_ctx
{
	uint8		key;
};

static const uint8 secret[] = "secret";
static Signer signer;
static bool library_keeps_key;
static bool is_out_of_memory;
static int	contexts_made;
static int	keys_given;

MemoryContext CurrentMemoryContext;
MemoryContext TopMemoryContext;

pg_hmac_ctx *
pg_hmac_create(pg_cryptohash_type type)
{
	contexts_made++;
	return is_out_of_memory ? NULL : calloc(1, sizeof(pg_hmac_ctx));
}

int
pg_hmac_init(pg_hmac_ctx *ctx, const uint8 *key, size_t len)
{
	if (key != NULL)
	{
		ctx->key = key[0];
		keys_given++;
	}
	else if (!library_keeps_key || is_out_of_memory)
		ctx->key = 0;
	return is_out_of_memory ? -1 : 0;
}

int
pg_hmac_update(pg_hmac_ctx *ctx, const uint8 *data, size_t len)
{
	return 0;
}

int
pg_hmac_final(pg_hmac_ctx *ctx, uint8 *dest, size_t len)
{
	memset(dest, ctx->key, len);
	return 0;
}

void
pg_hmac_free(pg_hmac_ctx *ctx)
{
	free(ctx);
}

/* If there is a tag, it is by the secret. */
static bool
signs(void)
{
	uint8		tag[SIGNER_TAG_SIZE];

	if (!signer_sign(&signer, secret, sizeof(secret), (const uint8 *) "a", 1, tag))
		return false;
	assert_int_equal(tag[0], secret[0]);
	return true;
}

static int
set_up(void **state)
{
	signer_end(&signer);
	library_keeps_key = true;
	is_out_of_memory = false;
	contexts_made = keys_given = 0;
	return 0;
}

static void
test_context_is_made_once(void **state)
{
	for (int i = 0; i < MESSAGES; i++)
		assert_true(signs());
	assert_int_equal(contexts_made, 1);
#ifdef USE_OPENSSL
	assert_int_equal(keys_given, 1);
#endif
}

static void
test_library_that_forgets_the_key(void **state)
{
	library_keeps_key = false;
	for (int i = 0; i < MESSAGES; i++)
		assert_true(signs());
	assert_int_equal(keys_given, MESSAGES);
}

static void
test_failure_passes(void **state)
{
	assert_true(signs());
	is_out_of_memory = true;
	assert_false(signs());
	assert_false(signs());
	is_out_of_memory = false;
	assert_true(signs());
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_context_is_made_once, set_up),
		cmocka_unit_test_setup(test_library_that_forgets_the_key, set_up),
		cmocka_unit_test_setup(test_failure_passes, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
