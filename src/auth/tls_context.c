/*-------------------------------------------------------------------------
 *
 * tls_context.c
 *		The server's certificate and other settings for TLS, loaded into GnuTLS for the HTTP endpoint.
 *
 * This is the only file that uses that library.  Each function that loads something returns NULL, or a phrase that
 * says why it has failed.  None raises an error for a bad file.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "auth/tls_context.h"
#include "common/server_files.h"
#include "common/string.h"
#include "utils/guc.h"

/*
 * Returns the file that the administrator has named in a setting, or else PostgreSQL's default.  The certificate that
 * a node makes for itself does not count, as no proxy could verify it.
 */
static const char *
provided_file(const char *name, const char *by_default)
{
	const char *path = GetConfigOption(name, false, false);
	char		own[MAXPGPATH];

	snprintf(own, sizeof(own), "%s/" STATE_CERTIFICATE_NAME,
			 GetConfigOption("pg_leader.state_directory", false, false));
	return strcmp(path, own) == 0 ? by_default : path;
}

TlsSettings
tls_context_settings(bool verifies_clients)
{
	TlsSettings settings = {.verifies_clients = verifies_clients};

	settings.cert_file = provided_file("ssl_cert_file", "server.crt");
	settings.key_file = provided_file("ssl_key_file", "server.key");
	settings.min_protocol_version = GetConfigOption("ssl_min_protocol_version", false, false);
	settings.max_protocol_version = GetConfigOption("ssl_max_protocol_version", false, false);
	settings.ca_file = GetConfigOption("ssl_ca_file", false, false);
	settings.crl_file = GetConfigOption("ssl_crl_file", false, false);
	settings.crl_dir = GetConfigOption("ssl_crl_dir", false, false);
	return settings;
}

#ifndef WITHOUT_GNUTLS

#include <glob.h>
#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "utils/memutils.h"

/* The names of the revocation lists in ssl_crl_dir, as "openssl rehash" makes them. */
#define CRL_PATTERN		"*.r[0-9]*"

/* A handshake takes three turns of each side, and more only if a chain exceeds the buffer of a socket. */
#define TRIAL_TURNS		100

struct TlsContext
{
	int			references;
	bool		verifies_clients;
	time_t		ends_at;		/* of the server's own certificate */
	gnutls_certificate_credentials_t credentials;
	gnutls_priority_t priority;
	gnutls_x509_crt_t *authorities; /* those of ssl_ca_file */
	unsigned int authority_count;
};

/* ----------
 * Files
 * ----------
 */

static const char *
describe(const char *subject, const char *path, const char *reason)
{
	/* The messages of GnuTLS are sentences. */
	size_t		length = strlen(reason) - (pg_str_endswith(reason, ".") ? 1 : 0);

	return psprintf("could not load %s \"%s\": %.*s", subject, path, (int) length, reason);
}

/* Returns whether a private key has the owner and the permissions that PostgreSQL demands. */
static bool
is_private(const struct stat *file)
{
	if (file->st_uid == geteuid())
		return (file->st_mode & (S_IRWXG | S_IRWXO)) == 0;
	return file->st_uid == 0 && (file->st_mode & (S_IWGRP | S_IXGRP | S_IRWXO)) == 0;
}

/* Reads a whole file into *text, which the caller frees with forget().  A FIFO is refused, as it could block. */
static const char *
read_file(const char *setting, const char *path, bool is_key, gnutls_datum_t *text)
{
	struct stat file;

	if (path[0] == '\0')
		return psprintf("%s is not set", setting);
	if (stat(path, &file) != 0)
		return describe(setting, path, psprintf("%m"));
	if (!S_ISREG(file.st_mode))
		return describe(setting, path, "it is not a regular file");
	if (is_key && !is_private(&file))
		return describe(setting, path,
						"it must belong to the server's user with mode 0600 or less, or to root with 0640 or less");
	if (gnutls_load_file(path, text) < 0)
		return describe(setting, path, psprintf("%m"));
	return NULL;
}

static void
forget(gnutls_datum_t *text)
{
	if (text->data != NULL)
		gnutls_memset(text->data, 0, text->size);
	gnutls_free(text->data);
}

/* ----------
 * The parts of a context
 * ----------
 */

/* Loads the texts of the server's certificate, which its chain may follow, and of its key. */
static const char *
set_identity(TlsContext *context, const TlsSettings *settings, const gnutls_datum_t *chain, const gnutls_datum_t *key)
{
	gnutls_x509_crt_t certificate;
	int			result = gnutls_x509_crt_init(&certificate);

	if (result >= 0)
	{
		if ((result = gnutls_x509_crt_import(certificate, chain, GNUTLS_X509_FMT_PEM)) >= 0)
			context->ends_at = gnutls_x509_crt_get_expiration_time(certificate);
		gnutls_x509_crt_deinit(certificate);
	}
	if (result < 0)
		return describe("ssl_cert_file", settings->cert_file, gnutls_strerror(result));

	/* Both formats of an encrypted key have this word in their first lines. */
	if (memmem(key->data, key->size, " ENCRYPTED", strlen(" ENCRYPTED")) != NULL ||
		memmem(key->data, key->size, ",ENCRYPTED", strlen(",ENCRYPTED")) != NULL)
		return describe("ssl_key_file", settings->key_file, "a key with a passphrase is not supported");
	result = gnutls_certificate_set_x509_key_mem(context->credentials, chain, key, GNUTLS_X509_FMT_PEM);
	if (result < 0)
		return describe(psprintf("ssl_cert_file \"%s\" with ssl_key_file", settings->cert_file), settings->key_file,
						gnutls_strerror(result));
	return NULL;
}

static const char *
load_identity(TlsContext *context, const TlsSettings *settings)
{
	gnutls_datum_t chain = {0};
	gnutls_datum_t key = {0};
	const char *problem = read_file("ssl_cert_file", settings->cert_file, false, &chain);

	if (problem == NULL)
		problem = read_file("ssl_key_file", settings->key_file, true, &key);
	if (problem == NULL)
		problem = set_identity(context, settings, &chain, &key);
	forget(&chain);
	forget(&key);
	return problem;
}

/* Loads the authorities of ssl_ca_file.  It must have at least one. */
static const char *
load_trust(TlsContext *context, const char *path)
{
	gnutls_datum_t text = {0};
	const char *problem = read_file("ssl_ca_file", path, false, &text);
	gnutls_x509_crt_t *authorities;
	unsigned int count;
	int			result;

	if (problem != NULL)
		return problem;
	result = gnutls_x509_crt_list_import2(&authorities, &count, &text, GNUTLS_X509_FMT_PEM, 0);
	forget(&text);
	if (result >= 0)
	{
		context->authorities = authorities;
		context->authority_count = count;
		result = gnutls_certificate_set_x509_trust(context->credentials, authorities, (int) count);
	}
	return result < 0 ? describe("ssl_ca_file", path, gnutls_strerror(result)) : NULL;
}

/*
 * Loads a file of revocation lists, and ends the trust in each authority that they revoke.  GnuTLS would go on trusting
 * an intermediate one, as it looks up only the certificates that a client sends.
 */
static const char *
load_revocations(TlsContext *context, const char *setting, const char *path)
{
	gnutls_datum_t text = {0};
	const char *problem = read_file(setting, path, false, &text);
	gnutls_x509_trust_list_t trust;
	gnutls_x509_crl_t *lists;
	unsigned int count;
	int			result;

	if (problem != NULL)
		return problem;
	result = gnutls_x509_crl_list_import2(&lists, &count, &text, GNUTLS_X509_FMT_PEM, 0);
	forget(&text);
	if (result < 0)
		return describe(setting, path, gnutls_strerror(result));
	gnutls_certificate_get_trust_list(context->credentials, &trust);
	for (unsigned int i = 0; i < context->authority_count; i++)
	{
		if (gnutls_x509_crt_check_revocation(context->authorities[i], lists, count) > 0)
			(void) gnutls_x509_trust_list_remove_cas(trust, &context->authorities[i], 1);
	}

	/* It takes the lists over, and without flags keeps all of one issuer. */
	result = gnutls_x509_trust_list_add_crls(trust, lists, count, 0, 0);
	gnutls_free(lists);
	return result <= 0 || result != (int) count ? describe(setting, path, "its lists could not be used") : NULL;
}

/* Loads all revocation lists of a directory.  Without any, PostgreSQL would refuse every client. */
static const char *
load_revocation_directory(TlsContext *context, const char *path)
{
	const char *problem = NULL;
	glob_t		found = {0};

	if (glob(psprintf("%s/" CRL_PATTERN, path), GLOB_NOESCAPE, NULL, &found) != 0)
		problem = describe("ssl_crl_dir", path, "no revocation list was found in it");
	for (size_t i = 0; problem == NULL && i < found.gl_pathc; i++)
		problem = load_revocations(context, "ssl_crl_dir", found.gl_pathv[i]);
	globfree(&found);
	return problem;
}

/* Loads what is needed to verify the certificates of clients. */
static const char *
load_authorities(TlsContext *context, const TlsSettings *settings)
{
	const char *problem = load_trust(context, settings->ca_file);

	if (problem == NULL && settings->crl_file[0] != '\0')
		problem = load_revocations(context, "ssl_crl_file", settings->crl_file);
	if (problem == NULL && settings->crl_dir[0] != '\0')
		problem = load_revocation_directory(context, settings->crl_dir);
	return problem;
}

/*
 * Takes the system's default choice of protocols and ciphers, less the versions that the settings exclude.
 * PostgreSQL's names of the versions sort in their order, and an empty one sets no limit.
 */
static const char *
choose_protocols(TlsContext *context, const TlsSettings *settings)
{
	static const char *const versions[][2] = {
		{"TLSv1", "TLS1.0"}, {"TLSv1.1", "TLS1.1"}, {"TLSv1.2", "TLS1.2"}, {"TLSv1.3", "TLS1.3"}
	};
	const char *least = settings->min_protocol_version;
	const char *most = settings->max_protocol_version;
	const char *choice = "%SERVER_PRECEDENCE";
	int			result;

	if (most[0] != '\0' && pg_strcasecmp(least, most) > 0)
		return "ssl_min_protocol_version is higher than ssl_max_protocol_version";
	for (int i = 0; i < lengthof(versions); i++)
	{
		if (pg_strcasecmp(versions[i][0], least) < 0 || (most[0] != '\0' && pg_strcasecmp(versions[i][0], most) > 0))
			choice = psprintf("%s:-VERS-%s", choice, versions[i][1]);
	}
	result = gnutls_priority_init2(&context->priority, choice, NULL, GNUTLS_PRIORITY_INIT_DEF_APPEND);
	if (result < 0)
	{
		context->priority = NULL;
		return psprintf("could not choose the versions of TLS: %s", gnutls_strerror_name(result));
	}
	return NULL;
}

/* ----------
 * The trial
 * ----------
 */

/* Lets two sessions take turns in a handshake.  Returns 0, or the first error. */
static int
shake_hands(gnutls_session_t client, gnutls_session_t server)
{
	gnutls_session_t sessions[] = {client, server};
	int			results[] = {GNUTLS_E_AGAIN, GNUTLS_E_AGAIN};

	for (int turn = 0; turn < 2 * TRIAL_TURNS; turn++)
	{
		int		   *result = &results[turn % 2];

		if (*result < 0 && (*result = gnutls_handshake(sessions[turn % 2])) < 0 && gnutls_error_is_fatal(*result))
			return *result;
	}
	return Min(results[0], results[1]);
}

/*
 * Makes a handshake with a complete context over a pair of sockets.  Returns 0, or an error of GnuTLS.  The client
 * verifies nothing, but refuses a key exchange by RSA, as current clients do.
 */
static int
try_handshake(TlsContext *context, const int sockets[2])
{
	gnutls_certificate_credentials_t credentials = NULL;
	gnutls_session_t client = NULL;
	gnutls_session_t server = NULL;
	int			result = GNUTLS_E_MEMORY_ERROR;

	if (gnutls_certificate_allocate_credentials(&credentials) < 0)
		return result;
	if (gnutls_init(&client, GNUTLS_CLIENT | GNUTLS_NONBLOCK) >= 0)
	{
		if (gnutls_init(&server, GNUTLS_SERVER | GNUTLS_NONBLOCK) >= 0)
		{
			gnutls_transport_set_int(client, sockets[0]);
			gnutls_transport_set_int(server, sockets[1]);
			if (gnutls_set_default_priority_append(client, "-RSA", NULL, 0) >= 0 &&
				gnutls_credentials_set(client, GNUTLS_CRD_CERTIFICATE, credentials) >= 0 &&
				tls_context_attach(context, server))
			{
				result = shake_hands(client, server);
				tls_context_release(context);
			}
			gnutls_deinit(server);
		}
		gnutls_deinit(client);
	}
	gnutls_certificate_free_credentials(credentials);
	return result;
}

/*
 * Checks that the certificate can be served.  GnuTLS loads some that it will not use, such as one whose key usage
 * forbids signatures, and OpenSSL may well serve these for PostgreSQL.
 */
static const char *
try_serving(TlsContext *context, const TlsSettings *settings)
{
	int			sockets[2];
	int			result;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, sockets) != 0)
		return psprintf("could not create sockets for a trial handshake: %m");
	result = try_handshake(context, sockets);
	close(sockets[0]);
	close(sockets[1]);
	if (result >= 0)
		return NULL;
	return psprintf("could not serve ssl_cert_file \"%s\", which needs a usual type of key and the key usage "
					"digitalSignature: %s",
					settings->cert_file, gnutls_strerror_name(result));
}

/* ----------
 * Contexts
 * ----------
 */

TlsContext *
tls_context_load(const TlsSettings *settings, const char **problem)
{
	TlsContext *context = MemoryContextAllocZero(TopMemoryContext, sizeof(*context));

	context->references = 1;
	context->verifies_clients = settings->verifies_clients;
	if (gnutls_certificate_allocate_credentials(&context->credentials) < 0)
	{
		context->credentials = NULL;
		*problem = "out of memory";
	}
	else
		*problem = load_identity(context, settings);
	if (*problem == NULL && settings->verifies_clients)
		*problem = load_authorities(context, settings);
	if (*problem == NULL)
		*problem = choose_protocols(context, settings);
	if (*problem == NULL)
		*problem = try_serving(context, settings);
	if (*problem == NULL)
		return context;
	tls_context_release(context);
	return NULL;
}

void
tls_context_release(TlsContext *context)
{
	if (context == NULL || --context->references > 0)
		return;
	if (context->priority != NULL)
		gnutls_priority_deinit(context->priority);
	if (context->credentials != NULL)
		gnutls_certificate_free_credentials(context->credentials);
	for (unsigned int i = 0; i < context->authority_count; i++)
		gnutls_x509_crt_deinit(context->authorities[i]);
	gnutls_free(context->authorities);
	pfree(context);
}

bool
tls_context_has_expired(const TlsContext *context)
{
	return context->ends_at < time(NULL);
}

bool
tls_context_verifies_clients(const TlsContext *context)
{
	return context->verifies_clients;
}

/* ----------
 * Sessions
 * ----------
 */

bool
tls_context_attach(TlsContext *context, void *session)
{
	if (gnutls_priority_set(session, context->priority) < 0 ||
		gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, context->credentials) < 0)
		return false;

	/* The handshake succeeds without a certificate, as some paths need none. */
	if (context->verifies_clients)
		gnutls_certificate_server_set_request(session, GNUTLS_CERT_REQUEST);
	context->references++;
	return true;
}

static int
refuse(gnutls_session_t session, const gnutls_datum_t *authorities, int authority_count,
	   const gnutls_pk_algorithm_t *algorithms, int algorithm_count, gnutls_pcert_st **chain,
	   unsigned int *chain_length, gnutls_privkey_t *key)
{
	return -1;
}

pg_funcptr_t
tls_context_refusal(void)
{
	return (pg_funcptr_t) refuse;
}

bool
tls_context_client_is_verified(void *session)
{
	gnutls_typed_vdata_st purpose = {GNUTLS_DT_KEY_PURPOSE_OID, (unsigned char *) GNUTLS_KP_TLS_WWW_CLIENT, 0};
	unsigned int faults;

	return gnutls_certificate_verify_peers(session, &purpose, 1, &faults) == 0 && faults == 0;
}

void
tls_context_send(void *session, const char *text)
{
	(void) gnutls_record_send(session, text, strlen(text));
}

#else							/* WITHOUT_GNUTLS */

TlsContext *
tls_context_load(const TlsSettings *settings, const char **problem)
{
	*problem = "this build of pg_leader was made without GnuTLS";
	return NULL;
}

void
tls_context_release(TlsContext *context)
{
}

bool
tls_context_has_expired(const TlsContext *context)
{
	return true;
}

bool
tls_context_verifies_clients(const TlsContext *context)
{
	return false;
}

bool
tls_context_attach(TlsContext *context, void *session)
{
	return false;
}

pg_funcptr_t
tls_context_refusal(void)
{
	return NULL;
}

bool
tls_context_client_is_verified(void *session)
{
	return false;
}

void
tls_context_send(void *session, const char *text)
{
}

#endif							/* WITHOUT_GNUTLS */
