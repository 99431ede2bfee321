/*-------------------------------------------------------------------------
 *
 * certificates.h
 *		The certificate that this server presents to clients, and the other files of TLS.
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
	SERVED_UNKNOWN,				/* the server did not answer, or its OpenSSL
								 * cannot be used */
	SERVED_NONE,				/* it offers no TLS */
	SERVED_CERTIFICATE
} ServedState;

typedef struct ServedCertificate
{
	ServedState state;

	/*
	 * The rest is only for SERVED_CERTIFICATE.  The times cover the whole
	 * chain.
	 */
	pg_time_t	begins_at;
	pg_time_t	ends_at;
	bool		is_for_host;	/* the node's address, or the host's name */
	bool		is_as_in_file;	/* ssl_cert_file still has it */
} ServedCertificate;

/* What a PEM file holds.  All zero: nothing. */
typedef struct CertificateFile
{
	uint64		digest;			/* whatever the order */
	pg_time_t	first_end;
	pg_time_t	last_end;
} CertificateFile;

/* Is ssl on?  Is ssl_cert_file the self-signed default of Debian, which no client can verify? */
extern bool certificates_are_on(void);
extern bool certificates_is_default(void);

/* The numeric address at which this server reaches itself.  Needs shared memory. */
extern const char *certificates_own_address(void);

/* Makes a handshake with this server, and leaves before the login.  "host" is the node's. */
extern ServedCertificate certificates_ask_server(const char *address, const char *host, int timeout_ms);

/* The certificates in a file, or its revocation lists.  The path may be empty or NULL. */
extern CertificateFile certificates_read(const char *path);
extern CertificateFile certificates_read_revocations(const char *path);

#endif							/* PG_LEADER_CERTIFICATES_H */
