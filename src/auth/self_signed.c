/*-------------------------------------------------------------------------
 *
 * self_signed.c
 *		Makes a new key for TLS, and a certificate that is signed with that key.
 *
 * The key is one of the curve P-256, which every client supports, and which is fast.  Channel binding needs
 * a signature with a hash function, and so rules out Ed25519.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "auth/self_signed.h"

#ifdef USE_OPENSSL

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509.h>

#define SUBJECT			"pg_leader node"

/* The certificate is valid whatever a clock says.  The end is the one that RFC 5280 has for "never". */
#define FIRST_TIME		"700101000000Z"
#define LAST_TIME		"99991231235959Z"

static EVP_PKEY *
make_key(void)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_id(EVP_PKEY_EC, NULL);
	EVP_PKEY   *key = NULL;

	if (context != NULL && EVP_PKEY_keygen_init(context) > 0 &&
		EVP_PKEY_CTX_set_ec_paramgen_curve_nid(context, NID_X9_62_prime256v1) > 0)
		(void) EVP_PKEY_keygen(context, &key);
	EVP_PKEY_CTX_free(context);
	return key;
}

/* The serial number is random, because some clients refuse a second certificate with the same issuer and number. */
static bool
fill_in(X509 *certificate, EVP_PKEY *key)
{
	uint64		serial;
	X509_NAME  *name = X509_get_subject_name(certificate);

	return RAND_bytes((unsigned char *) &serial, sizeof(serial)) == 1 &&
		X509_set_version(certificate, 2) &&
		ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial | 1) &&
		ASN1_TIME_set_string(X509_getm_notBefore(certificate), FIRST_TIME) &&
		ASN1_TIME_set_string(X509_getm_notAfter(certificate), LAST_TIME) &&
		X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *) SUBJECT, -1, -1, 0) &&
		X509_set_issuer_name(certificate, name) &&
		X509_set_pubkey(certificate, key) &&
		X509_sign(certificate, key, EVP_sha256()) > 0;
}

char *
self_signed_make(const char **problem)
{
	EVP_PKEY   *key = make_key();
	X509	   *certificate = X509_new();
	BIO		   *buffer = BIO_new(BIO_s_mem());
	char	   *text = NULL;

	if (key != NULL && certificate != NULL && buffer != NULL && fill_in(certificate, key) &&
		PEM_write_bio_X509(buffer, certificate) && PEM_write_bio_PrivateKey(buffer, key, NULL, NULL, 0, NULL, NULL))
	{
		char	   *bytes;
		long		length = BIO_get_mem_data(buffer, &bytes);

		text = pnstrdup(bytes, length);
	}
	else
		*problem = pstrdup(ERR_error_string(ERR_get_error(), NULL));
	ERR_clear_error();
	BIO_free(buffer);
	X509_free(certificate);
	EVP_PKEY_free(key);
	return text;
}

#else							/* !USE_OPENSSL */

char *
self_signed_make(const char **problem)
{
	*problem = "SSL is not supported by this build";
	return NULL;
}

#endif							/* USE_OPENSSL */
