/*-------------------------------------------------------------------------
 *
 * certificates.c
 *		Examines the certificate that this server presents to clients, and the other files of TLS.
 *
 * A server keeps its certificate until a reload succeeds, whatever becomes of the file.  So the
 * certificate is taken from a handshake, as a client would see it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>
#include <unistd.h>

#ifdef USE_OPENSSL
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#endif

#include "common/connstr.h"
#include "common/ip.h"
#include "common/sha2.h"
#include "common/string.h"
#include "failover/compare/certificates.h"
#include "failover/peer/own_certificate.h"
#include "guc_values.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "process/client.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "utils/guc.h"

#define DEBIAN_CERTIFICATE	"ssl-cert-snakeoil.pem"

bool
certificates_are_on(void)
{
	return strcmp(GetConfigOption("ssl", false, false), "on") == 0;
}

bool
certificates_is_default(void)
{
	return own_certificate_is_used() ||
		pg_str_endswith(GetConfigOption("ssl_cert_file", false, false), DEBIAN_CERTIFICATE);
}

/*
 * Returns the loopback address if the server listens on all addresses, and otherwise the address by which the
 * other nodes know this one, or "" if that is not known.  Loopback is preferred because the latter may be the
 * address of a router.
 */
const char *
certificates_own_address(void)
{
	KnownAddresses *addresses = palloc0(sizeof(KnownAddresses));
	const PeerAddress *own = &addresses->nodes[guc_node_id];
	char	   *text = palloc0(NI_MAXHOST);
	uint64		changes = 0;

	if (strchr(ListenAddresses, '*') != NULL || strcmp(ListenAddresses, "0.0.0.0") == 0)
		return "127.0.0.1";
	(void) shared_state_read_addresses(&changes, addresses);
	if (own->length == 0 ||
		pg_getnameinfo_all(&own->address, own->length, text, NI_MAXHOST, NULL, 0, NI_NUMERICHOST) != 0)
		return "";
	return text;
}

#ifdef USE_OPENSSL

/* Converts an ASN1_TIME to seconds since 1970, but at least 1.  Returns 0 if the time is missing or invalid. */
static pg_time_t
seconds_of(const ASN1_TIME *time)
{
	struct tm	fields = {0};

	return time != NULL && ASN1_TIME_to_tm(time, &fields) == 1 ? Max(timegm(&fields), 1) : 0;
}

/* Returns the earlier of two times, of which 0 stands for none and is ignored. */
static pg_time_t
earlier_of(pg_time_t one, pg_time_t other)
{
	return one == 0 || (other != 0 && other < one) ? other : one;
}

/* ----------
 * Files
 * ----------
 */

/* Opens a PEM file, or returns NULL.  The path may be empty or NULL. */
static FILE *
open_file(const char *path)
{
	return path != NULL && path[0] != '\0' ? AllocateFile(path, "r") : NULL;
}

static void
close_file(FILE *file)
{
	if (file != NULL)
		FreeFile(file);
	ERR_clear_error();
}

/* Returns the first certificate of a PEM file, which the caller has to free, or NULL. */
static X509 *
read_first(const char *path)
{
	FILE	   *file = open_file(path);
	X509	   *certificate = file != NULL ? PEM_read_X509(file, NULL, NULL, "") : NULL;

	close_file(file);
	return certificate;
}

static void
add_item(CertificateFile *summary, const uint8 *digest, const ASN1_TIME *until)
{
	pg_time_t	end = seconds_of(until);
	uint64		part;

	memcpy(&part, digest, sizeof(part));
	summary->digest += part;
	summary->first_end = earlier_of(summary->first_end, end);
	summary->last_end = Max(summary->last_end, end);
}

CertificateFile
certificates_read(const char *path)
{
	CertificateFile summary = {0};
	FILE	   *file = open_file(path);
	X509	   *certificate;

	while (file != NULL && (certificate = PEM_read_X509(file, NULL, NULL, "")) != NULL)
	{
		uint8		digest[PG_SHA256_DIGEST_LENGTH] = {0};

		(void) X509_digest(certificate, EVP_sha256(), digest, NULL);
		add_item(&summary, digest, X509_get0_notAfter(certificate));
		X509_free(certificate);
	}
	close_file(file);
	return summary;
}

CertificateFile
certificates_read_revocations(const char *path)
{
	CertificateFile summary = {0};
	FILE	   *file = open_file(path);
	X509_CRL   *list;

	while (file != NULL && (list = PEM_read_X509_CRL(file, NULL, NULL, "")) != NULL)
	{
		uint8		digest[PG_SHA256_DIGEST_LENGTH] = {0};

		(void) X509_CRL_digest(list, EVP_sha256(), digest, NULL);
		add_item(&summary, digest, X509_CRL_get0_nextUpdate(list));
		X509_CRL_free(list);
	}
	close_file(file);
	return summary;
}

/* ----------
 * The handshake
 * ----------
 */

/*
 * Returns whether a certificate is valid for a host name or an IP address.  The host name followed by any
 * domain counts too, because a host need not know its own domain, and a name server might not answer.
 */
static bool
is_for_host(X509 *certificate, const char *host)
{
	const char *in_domain = psprintf("DNS:%s.", host);
	char	   *text;
	size_t		size;
	FILE	   *stream;
	bool		is_named;

	if (X509_check_host(certificate, host, 0, 0, NULL) == 1 ||
		X509_check_ip_asc(certificate, host, 0) == 1)
		return true;
	if ((stream = open_memstream(&text, &size)) == NULL)
		return false;
	(void) X509_print_fp(stream, certificate);
	is_named = fclose(stream) == 0 && strcasestr(text, in_domain) != NULL;
	free(text);
	return is_named;
}

/* Returns whether the certificate equals the first one that is in ssl_cert_file now. */
static bool
is_as_in_file(X509 *certificate)
{
	X509	   *stored = read_first(GetConfigOption("ssl_cert_file", false, false));
	bool		is_same = stored != NULL && X509_cmp(stored, certificate) == 0;

	X509_free(stored);
	return is_same;
}

/* Fills in *served from the chain of certificates that the server has presented, of which the first is its own. */
static void
examine_chain(const STACK_OF(X509) * chain, const char *node_host, ServedCertificate *served)
{
	X509	   *own = sk_X509_value(chain, 0);
	char		host[256] = "";

	if (own == NULL)
		return;
	served->state = SERVED_CERTIFICATE;
	for (int i = 0; i < sk_X509_num(chain); i++)
	{
		X509	   *certificate = sk_X509_value(chain, i);
		pg_time_t	begin = seconds_of(X509_get0_notBefore(certificate));

		served->begins_at = Max(served->begins_at, begin);
		served->ends_at = earlier_of(served->ends_at, seconds_of(X509_get0_notAfter(certificate)));
	}
	served->is_for_host = is_for_host(own, node_host) ||
		(gethostname(host, sizeof(host) - 1) == 0 && is_for_host(own, host));
	served->is_as_in_file = is_as_in_file(own);
	ERR_clear_error();
}

/*
 * Negotiates TLS on a connection that has been started, and fills in *served, which stays unchanged if that
 * fails.
 */
static void
shake_hands(Client *client, const char *host, ServedCertificate *served)
{
	if (!client_negotiate_tls(client))
		return;
	if (!PQsslInUse(client->connection))
		served->state = SERVED_NONE;
	else if (PQsslStruct(client->connection, "OpenSSL") != NULL)
		examine_chain(SSL_get_peer_cert_chain(PQsslStruct(client->connection, "OpenSSL")), host, served);
}

ServedCertificate
certificates_ask_server(const char *address, const char *host, int timeout_ms)
{
	const char *keywords[] = {"hostaddr", "port", "user", "sslmode", "gssencmode", "sslrootcert", "sslcert", NULL};
	const char *port = psprintf("%d", PostPortNumber);
	const char *values[] = {address, port, "pgleader", "prefer", "disable", CONNSTR_NO_FILE, CONNSTR_NO_FILE, NULL};
	ServedCertificate served = {.state = SERVED_UNKNOWN};
	Client		client = {.deadline_ns = clock_now_ns() + timeout_ms * CLOCK_NS_PER_MS,.timeout_error = "timeout"};

	if (address[0] == '\0')
		return served;
	client.connection = PQconnectStartParams(keywords, values, false);
	PG_TRY();
	{
		shake_hands(&client, host, &served);
	}
	PG_FINALLY();
	{
		(void) client_close(&client);
	}
	PG_END_TRY();
	return served;
}

#else							/* !USE_OPENSSL */

CertificateFile
certificates_read(const char *path)
{
	const CertificateFile nothing = {0};

	return nothing;
}

CertificateFile
certificates_read_revocations(const char *path)
{
	return certificates_read(path);
}

ServedCertificate
certificates_ask_server(const char *address, const char *host, int timeout_ms)
{
	const ServedCertificate unknown = {.state = SERVED_UNKNOWN};

	return unknown;
}

#endif							/* USE_OPENSSL */
