/*-------------------------------------------------------------------------
 *
 * decoding_hook.h
 *		Calls pg_leader before logical decoding looks at a WAL record.
 *
 * PostgreSQL has no hook there, but all decoding goes through rm_decode in RmgrTable, whichever plugin or SQL
 * function asks for it.  The callback runs in walsenders and in backends that decode.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DECODING_HOOK_H
#define PG_LEADER_DECODING_HOOK_H

#include "access/xlogdefs.h"

struct LogicalDecodingContext;

/*
 * A "gate" is called before the record that ends at "end" is decoded, and may
 * wait.  It returns false to skip that record.
 */
typedef bool (*DecodingGate) (struct LogicalDecodingContext *context, XLogRecPtr end);

/*
 * Installs the gate.  To be called once, in the postmaster, when all libraries
 * have registered their resource managers.
 */
extern void decoding_hook_install(DecodingGate gate);

/* Is this a walsender that streams what it decodes, so that its client has to be served during a wait? */
extern bool decoding_hook_has_client(const struct LogicalDecodingContext *context);

/*
 * For a gate that waits, if decoding_hook_has_client(): lets the walsender flush its output, send keepalives and apply
 * wal_sender_timeout.  With "has_reply", the walsender also reads what the client has sent.
 */
extern void decoding_hook_serve_client(struct LogicalDecodingContext *context, bool has_reply);

#endif							/* PG_LEADER_DECODING_HOOK_H */
