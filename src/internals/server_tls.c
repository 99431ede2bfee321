/*-------------------------------------------------------------------------
 *
 * server_tls.c
 *		Lets the postmaster try its settings for TLS, and change them before it loads them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* No field of struct Port is used here, so the headers of GSSAPI are not needed. */
#undef ENABLE_GSS

#include "internals/server_tls.h"
#include "libpq/libpq.h"

#ifdef USE_OPENSSL

static openssl_tls_init_hook_typ next_init_hook;
static void (*prepare_settings) (void);

static void
init_hook(SSL_CTX *context, bool is_server_start)
{
	prepare_settings();
	next_init_hook(context, is_server_start);
}

bool
server_tls_try(void)
{
	return secure_initialize(false) == 0;
}

void
server_tls_before_loading(void (*prepare) (void))
{
	prepare_settings = prepare;
	next_init_hook = openssl_tls_init_hook;
	openssl_tls_init_hook = init_hook;
}

#else							/* !USE_OPENSSL */

bool
server_tls_try(void)
{
	return false;
}

void
server_tls_before_loading(void (*prepare) (void))
{
}

#endif							/* USE_OPENSSL */
