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

#include <dlfcn.h>
#include <time.h>
#include <unistd.h>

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

/*
 * The functions of OpenSSL that this file uses.  A server that can use TLS has loaded OpenSSL, so they are
 * looked up in the running process.  Thus this library is built without OpenSSL, and cannot bring a second
 * version of it into the process.
 */
static struct
{
	void	   *(*PEM_read_X509) (FILE *file, void *into, void *callback, void *argument);
	void	   *(*PEM_read_X509_CRL) (FILE *file, void *into, void *callback, void *argument);
	void	   *(*SSL_get_peer_cert_chain) (const void *connection);
	int			(*OPENSSL_sk_num) (const void *stack);
	void	   *(*OPENSSL_sk_value) (const void *stack, int index);
	int			(*X509_check_host) (void *certificate, const char *name, size_t length, unsigned flags, char **match);
	int			(*X509_check_ip_asc) (void *certificate, const char *address, unsigned flags);
	int			(*X509_print_fp) (FILE *file, void *certificate);
	int			(*X509_cmp) (const void *one, const void *other);
	const void *(*X509_get0_notBefore) (const void *certificate);
	const void *(*X509_get0_notAfter) (const void *certificate);
	const void *(*X509_CRL_get0_nextUpdate) (const void *list);
	int			(*X509_digest) (const void *certificate, const void *method, uint8 *digest, unsigned *length);
	int			(*X509_CRL_digest) (const void *list, const void *method, uint8 *digest, unsigned *length);
	const void *(*EVP_sha256) (void);
	int			(*ASN1_TIME_to_tm) (const void *time, struct tm *fields);
	void		(*X509_free) (void *certificate);
	void		(*X509_CRL_free) (void *list);
	void		(*ERR_clear_error) (void);
}			openssl;

#define LOOK_UP(name)	((openssl.name = dlsym(RTLD_DEFAULT, #name)) != NULL)

/* Looks up the functions of OpenSSL in this process, and returns whether all of them were found. */
static bool
has_openssl(void)
{
	return LOOK_UP(PEM_read_X509) && LOOK_UP(PEM_read_X509_CRL) && LOOK_UP(SSL_get_peer_cert_chain) &&
		LOOK_UP(OPENSSL_sk_num) && LOOK_UP(OPENSSL_sk_value) && LOOK_UP(X509_check_host) &&
		LOOK_UP(X509_check_ip_asc) && LOOK_UP(X509_print_fp) && LOOK_UP(X509_cmp) && LOOK_UP(X509_get0_notBefore) &&
		LOOK_UP(X509_get0_notAfter) && LOOK_UP(X509_CRL_get0_nextUpdate) && LOOK_UP(X509_digest) &&
		LOOK_UP(X509_CRL_digest) && LOOK_UP(EVP_sha256) && LOOK_UP(ASN1_TIME_to_tm) && LOOK_UP(X509_free) &&
		LOOK_UP(X509_CRL_free) && LOOK_UP(ERR_clear_error);
}

/* Converts an ASN1_TIME to seconds since 1970, but at least 1.  Returns 0 if the time is missing or invalid. */
static pg_time_t
seconds_of(const void *time)
{
	struct tm	fields = {0};

	return time != NULL && openssl.ASN1_TIME_to_tm(time, &fields) == 1 ? Max(timegm(&fields), 1) : 0;
}

/* Returns the earlier of two times, of which 0 stands for none and is ignored. */
static pg_time_t
earlier_of(pg_time_t one, pg_time_t other)
{
	return one == 0 || (other != 0 && other < one) ? other : one;
}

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

/* ----------
 * Files
 * ----------
 */

/* Returns a summary of the certificates in a PEM file, or of its revocation lists if "wants_lists". */
static CertificateFile
read_file(const char *path, bool wants_lists)
{
	CertificateFile result = {0};
	FILE	   *file;
	void	   *item;

	if (path == NULL || path[0] == '\0' || !has_openssl() || (file = AllocateFile(path, "r")) == NULL)
		return result;
	while ((item = (wants_lists ? openssl.PEM_read_X509_CRL : openssl.PEM_read_X509) (file, NULL, NULL, "")) != NULL)
	{
		const void *until = (wants_lists ? openssl.X509_CRL_get0_nextUpdate : openssl.X509_get0_notAfter) (item);
		pg_time_t	end = seconds_of(until);
		uint8		digest[PG_SHA256_DIGEST_LENGTH] = {0};
		uint64		part;

		(void) (wants_lists ? openssl.X509_CRL_digest : openssl.X509_digest) (item, openssl.EVP_sha256(), digest, NULL);
		memcpy(&part, digest, sizeof(part));
		result.digest += part;
		result.first_end = earlier_of(result.first_end, end);
		result.last_end = Max(result.last_end, end);
		(wants_lists ? openssl.X509_CRL_free : openssl.X509_free) (item);
	}
	FreeFile(file);
	openssl.ERR_clear_error();
	return result;
}

CertificateFile
certificates_read(const char *path)
{
	return read_file(path, false);
}

CertificateFile
certificates_read_revocations(const char *path)
{
	return read_file(path, true);
}

/* ----------
 * The handshake
 * ----------
 */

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

/*
 * Returns whether a certificate is valid for a host name or an IP address.  The host name followed by any
 * domain counts too, because a host need not know its own domain, and a name server might not answer.
 */
static bool
is_for_host(void *certificate, const char *host)
{
	const char *in_domain = psprintf("DNS:%s.", host);
	char	   *text;
	size_t		size;
	FILE	   *stream;
	bool		is_named;

	if (openssl.X509_check_host(certificate, host, 0, 0, NULL) == 1 ||
		openssl.X509_check_ip_asc(certificate, host, 0) == 1)
		return true;
	if ((stream = open_memstream(&text, &size)) == NULL)
		return false;
	(void) openssl.X509_print_fp(stream, certificate);
	is_named = fclose(stream) == 0 && strcasestr(text, in_domain) != NULL;
	free(text);
	return is_named;
}

/* Returns whether the certificate equals the first one that is in ssl_cert_file now. */
static bool
is_as_in_file(void *certificate)
{
	FILE	   *file = AllocateFile(GetConfigOption("ssl_cert_file", false, false), "r");
	void	   *stored;
	bool		is_same;

	if (file == NULL)
		return false;
	stored = openssl.PEM_read_X509(file, NULL, NULL, "");
	FreeFile(file);
	is_same = stored != NULL && openssl.X509_cmp(stored, certificate) == 0;
	openssl.X509_free(stored);
	return is_same;
}

/* Fills in *served from the chain of certificates that the server has presented, of which the first is its own. */
static void
examine_chain(const void *chain, const char *node_host, ServedCertificate *served)
{
	void	   *own = openssl.OPENSSL_sk_value(chain, 0);
	char		host[256] = "";

	if (own == NULL)
		return;
	served->state = SERVED_CERTIFICATE;
	for (int i = 0; i < openssl.OPENSSL_sk_num(chain); i++)
	{
		void	   *certificate = openssl.OPENSSL_sk_value(chain, i);
		pg_time_t	begin = seconds_of(openssl.X509_get0_notBefore(certificate));

		served->begins_at = Max(served->begins_at, begin);
		served->ends_at = earlier_of(served->ends_at, seconds_of(openssl.X509_get0_notAfter(certificate)));
	}
	served->is_for_host = is_for_host(own, node_host) ||
		(gethostname(host, sizeof(host) - 1) == 0 && is_for_host(own, host));
	served->is_as_in_file = is_as_in_file(own);
	openssl.ERR_clear_error();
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
		examine_chain(openssl.SSL_get_peer_cert_chain(PQsslStruct(client->connection, "OpenSSL")), host, served);
}

ServedCertificate
certificates_ask_server(const char *address, const char *host, int timeout_ms)
{
	const char *keywords[] = {"hostaddr", "port", "user", "sslmode", "gssencmode", "sslrootcert", "sslcert", NULL};
	const char *port = psprintf("%d", PostPortNumber);
	const char *values[] = {address, port, "pgleader", "prefer", "disable", CONNSTR_NO_FILE, CONNSTR_NO_FILE, NULL};
	ServedCertificate served = {.state = SERVED_UNKNOWN};
	Client		client = {.deadline_ns = clock_now_ns() + timeout_ms * CLOCK_NS_PER_MS,.timeout_error = "timeout"};

	if (address[0] == '\0' || !has_openssl())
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
