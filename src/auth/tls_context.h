/*-------------------------------------------------------------------------
 *
 * tls_context.h
 *		The server's certificate and other settings for TLS, loaded into GnuTLS for the HTTP endpoint.
 *
 * PostgreSQL has these in OpenSSL, but libmicrohttpd works only with GnuTLS.  A context never changes.  Each
 * connection keeps the one with which it began, so a reload disturbs none.  A "session" is a gnutls_session_t.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TLS_CONTEXT_H
#define PG_LEADER_TLS_CONTEXT_H

typedef struct TlsContext TlsContext;

/* The values of PostgreSQL's settings ssl_cert_file and so on.  None is NULL. */
typedef struct TlsSettings
{
	const char *cert_file;
	const char *key_file;
	const char *min_protocol_version;
	const char *max_protocol_version;

	/* The remaining files are read only if verifies_clients is set. */
	bool		verifies_clients;
	const char *ca_file;
	const char *crl_file;
	const char *crl_dir;
} TlsSettings;

/* Returns the values that are in force in this process.  They last until its next reload. */
extern TlsSettings tls_context_settings(bool verifies_clients);

/*
 * Reads the files, tries a handshake, and returns a context that the caller has to release.  On failure, returns NULL
 * and sets *problem to a phrase.  It always fails if pg_leader was built without GnuTLS.
 */
extern TlsContext *tls_context_load(const TlsSettings *settings, const char **problem);

/* Gives up one reference, and frees the context if that was the last.  Accepts NULL. */
extern void tls_context_release(TlsContext *context);

/* Returns whether the context's own certificate has expired. */
extern bool tls_context_has_expired(const TlsContext *context);

/* Returns whether it was loaded with what is needed to verify clients. */
extern bool tls_context_verifies_clients(const TlsContext *context);

/*
 * Makes a session use the context; to be called before its handshake.  On success, the caller has one more reference,
 * which it keeps for as long as the session is in use.
 */
extern bool tls_context_attach(TlsContext *context, void *session);

/* Returns a callback of GnuTLS for choosing a certificate, which fails the handshake of a session without a context. */
extern pg_funcptr_t tls_context_refusal(void);

/* Returns whether the client has presented a certificate that is valid now, by the authorities of its context. */
extern bool tls_context_client_is_verified(void *session);

/* Sends a short text to the client if that is possible without waiting. */
extern void tls_context_send(void *session, const char *text);

#endif							/* PG_LEADER_TLS_CONTEXT_H */
