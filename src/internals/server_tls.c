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
#include "internals/shmem_hook.h"
#include "libpq/libpq.h"

#ifdef USE_OPENSSL

static openssl_tls_init_hook_typ next_init_hook;
static bool (*prepare_settings) (void);

/* The variables of the settings that name files, and the values that take their place during the start. */
static char **const variables[] = {
	&ssl_cert_file, &ssl_key_file, &ssl_ca_file, &ssl_crl_file, &ssl_crl_dir, &ssl_dh_params_file
};
static char *stand_ins[lengthof(variables)];
static bool are_swapped = false;

static void
swap_values(void)
{
	for (int i = 0; i < lengthof(variables); i++)
	{
		char	   *value = *variables[i];

		*variables[i] = stand_ins[i];
		stand_ins[i] = value;
	}
	are_swapped = !are_swapped;
}

/* The postmaster asks for shared memory right after it has loaded TLS, and changes no setting in between. */
static void
restore_values(void)
{
	if (are_swapped)
		swap_values();
}

/* A security callback of OpenSSL, with which the context takes no certificate. */
static int
refuse_certificates(const SSL *connection, const SSL_CTX *context, int operation, int bits, int id, void *object,
					void *argument)
{
	return 0;
}

static void
init_hook(SSL_CTX *context, bool is_server_start)
{
	if (!are_swapped && !prepare_settings() && !is_server_start)
		SSL_CTX_set_security_callback(context, refuse_certificates);
	if (is_server_start && stand_ins[0] != NULL)
		swap_values();
	next_init_hook(context, is_server_start);
}

bool
server_tls_try(void)
{
	return secure_initialize(false) == 0;
}

bool
server_tls_start_with(const char *path)
{
	bool		works;

	for (int i = 0; i < lengthof(variables); i++)
		stand_ins[i] = pstrdup(variables[i] == &ssl_cert_file || variables[i] == &ssl_key_file ? path : "");
	swap_values();
	works = server_tls_try();
	swap_values();
	shmem_hook_on_request(restore_values);
	return works;
}

void
server_tls_before_loading(bool (*prepare) (void))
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

bool
server_tls_start_with(const char *path)
{
	return false;
}

void
server_tls_before_loading(bool (*prepare) (void))
{
}

#endif							/* USE_OPENSSL */
