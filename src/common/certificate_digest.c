/*-------------------------------------------------------------------------
 *
 * certificate_digest.c
 *		Tells whether a server's certificate can serve for channel binding.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#ifdef USE_OPENSSL
#include <openssl/err.h>
#include <openssl/pem.h>
#endif

#include "common/certificate_digest.h"

bool
certificate_lacks_digest(const char *path)
{
	bool		is_lacking = false;
#ifdef USE_OPENSSL
	BIO		   *file = BIO_new_file(path, "r");
	X509	   *certificate = file != NULL ? PEM_read_bio_X509(file, NULL, NULL, "") : NULL;
	int			digest;

	is_lacking = certificate != NULL && X509_get_signature_info(certificate, &digest, NULL, NULL, NULL) &&
		digest == NID_undef;
	X509_free(certificate);
	BIO_free(file);
	ERR_clear_error();
#endif
	return is_lacking;
}
