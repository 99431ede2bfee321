/*-------------------------------------------------------------------------
 *
 * loaded_state.h
 *		What the server has loaded at its last reload, and when its credentials expire.
 *
 * failover/compare/compare.h explains the design.  Sessions write the expiry of the password, and
 * the failover worker writes all other fields.  Any process may read them.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LOADED_STATE_H
#define PG_LEADER_LOADED_STATE_H

#include "port/atomics.h"

/* The credentials whose expiry is watched. */
typedef enum ExpiryKind
{
	EXPIRY_OF_SERVED,			/* the certificate chain that the server
								 * presents */
	EXPIRY_OF_AUTHORITY,		/* ssl_ca_file */
	EXPIRY_OF_REVOCATIONS,		/* ssl_crl_file */
	EXPIRY_OF_LOGIN_CERTIFICATE,	/* sslcert in primary_conninfo */
	EXPIRY_OF_LOGIN_AUTHORITY,	/* sslrootcert in primary_conninfo */
	EXPIRY_OF_PASSWORD			/* password of the role in primary_conninfo */
} ExpiryKind;

#define EXPIRY_KINDS	(EXPIRY_OF_PASSWORD + 1)

typedef struct LoadedState
{
	pg_atomic_uint64 reloaded_at;	/* TimestampTz of the reload that the next
									 * two digests belong to; 0: none yet */
	pg_atomic_uint64 rules;		/* digest of pg_hba.conf and pg_ident.conf */
	pg_atomic_uint64 authorities;	/* digest of ssl_ca_file and ssl_crl_file */
	pg_atomic_uint64 ends_at[EXPIRY_KINDS]; /* expiry, in seconds since 1970;
											 * 0: never */
} LoadedState;

static inline void
loaded_state_init(LoadedState *state)
{
	pg_atomic_init_u64(&state->reloaded_at, 0);
	pg_atomic_init_u64(&state->rules, 0);
	pg_atomic_init_u64(&state->authorities, 0);
	for (int kind = 0; kind < EXPIRY_KINDS; kind++)
		pg_atomic_init_u64(&state->ends_at[kind], 0);
}

#endif							/* PG_LEADER_LOADED_STATE_H */
