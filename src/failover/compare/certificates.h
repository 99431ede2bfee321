/*-------------------------------------------------------------------------
 *
 * certificates.h
 *		Examines the certificate that this server presents to clients, and the other files of TLS.
 *
 * For backends, and for children of workers.  Times are in seconds since 1970, and 0 means that
 * there is no such certificate, or that it cannot be read.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CERTIFICATES_H
#define PG_LEADER_CERTIFICATES_H

#include "pgtime.h"

typedef enum ServedState
{
	/* The server did not answer, or its OpenSSL cannot be used. */
	SERVED_UNKNOWN,
	SERVED_NONE,				/* the server offers no TLS */
	SERVED_CERTIFICATE
} ServedState;

/* What a handshake with this server shows about its certificate. */
typedef struct ServedCertificate
{
	ServedState state;

	/*
	 * The remaining fields are valid only for SERVED_CERTIFICATE.  The two
	 * times bound the period in which all certificates of the chain are
	 * valid.
	 */
	pg_time_t	begins_at;
	pg_time_t	ends_at;

	/* The certificate names the node's address, or the name of this host. */
	bool		is_for_host;

	/* ssl_cert_file still contains the same certificate. */
	bool		is_as_in_file;
} ServedCertificate;

/* A summary of the certificates or revocation lists in a PEM file.  All fields are zero if there are none. */
typedef struct CertificateFile
{
	/* A digest of all items, which does not depend on their order. */
	uint64		digest;

	/* The earliest and the latest time at which one of the items expires. */
	pg_time_t	first_end;
	pg_time_t	last_end;
} CertificateFile;

/* Returns whether the setting "ssl" is on. */
extern bool certificates_are_on(void);

/* Returns whether ssl_cert_file is Debian's self-signed default certificate, which no client can verify. */
extern bool certificates_is_default(void);

/*
 * Returns the numeric address at which this server can connect to itself, or "" if none is known.  Needs
 * shared memory.
 */
extern const char *certificates_own_address(void);

/*
 * Makes a TLS handshake with this server at "address", disconnects before the login, and describes the
 * certificate that was presented.  "host" is the node's address in the membership, which the certificate
 * should name.
 */
extern ServedCertificate certificates_ask_server(const char *address, const char *host, int timeout_ms);

/*
 * These return a summary of the certificates, or of the revocation lists, in a PEM file.  The path may be
 * empty or NULL.
 */
extern CertificateFile certificates_read(const char *path);
extern CertificateFile certificates_read_revocations(const char *path);

#endif							/* PG_LEADER_CERTIFICATES_H */
