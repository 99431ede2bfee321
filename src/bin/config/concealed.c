/*-------------------------------------------------------------------------
 *
 * concealed.c
 *		Passes a text to a server so that no log and no view of statements shows it.
 *
 * A server may log each statement with its parameters, and the role of the nodes has no right to turn that off.  COPY
 * would need a table, which a standby cannot have.  But no server logs a result.  So the session first makes a random
 * pad, keeps it in a setting until its transaction ends, and returns it.  The statement then has the text XORed with
 * that pad.  This needs nothing of the extension, so it works with all its versions, and through a pooler.
 *
 * It does not protect the connection, as the pad travels the same way.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/view.h"
#include "bin/config/concealed.h"
#include "bin/lib/clock.h"
#include "bin/lib/hex.h"
#include "common/logging.h"

#define PAD_SETTING		"pg_leaderctl.pad"

/*
 * The size of a SHA-256 digest.  The pad consists of digests of random UUIDs,
 * since not all bits of a UUID are random.
 */
#define BLOCK_SIZE		32

/*
 * The query that makes, stores and returns the pad.  Its final BEGIN keeps the
 * transaction open for the next message.
 */
#define PAD_QUERY \
"SELECT set_config('" PAD_SETTING "'," \
" left(string_agg(encode(sha256(uuid_send(gen_random_uuid())), 'hex'), ''), %zu), true) AS pad" \
" FROM generate_series(0, %zu); BEGIN"

/*
 * The SQL expression that XORs the encoded text with the pad.  substr() skips
 * the four bytes of length with which the binary form of a bit string begins.
 */
#define TEXT_EXPRESSION \
"convert_from(substr(bit_send(X'%s' # ('x' || current_setting('" PAD_SETTING "'))::varbit), 5), 'UTF8')"

/*
 * Returns an SQL expression that yields the text without showing it in the
 * server's log.  The expression has the text XORed with a one-time pad, which
 * the server has returned in "answer", and keeps in a setting for decoding.
 */
static char *
express(const char *text, const CtlNode *answer)
{
	size_t		length = 0;
	char	   *bytes = ctl_hex_decode(ctl_view_text(answer, "pad"), &length);

	if (!bytes || length != strlen(text))
		pg_fatal("server %s has answered in an unexpected way", answer->server->name);
	for (size_t i = 0; i < length; i++)
		bytes[i] ^= text[i];
	return psprintf(TEXT_EXPRESSION, ctl_hex_encode(bytes, length));
}

CtlNode *
ctl_concealed_call(const Ctl *ctl, const CtlNode *node, const char *statement, const char *text, int64 end_us)
{
	CtlNode    *call = pg_malloc0(sizeof(CtlNode));
	const char *place = strstr(statement, CTL_CONCEALED);

	call->server = node->server;
	end_us = Max(end_us, ctl_clock_now_us() + ctl->limit_us);
	ctl_query_act(ctl->servers, call, psprintf(PAD_QUERY, 2 * strlen(text), strlen(text) / BLOCK_SIZE), end_us);
	if (call->state == CTL_ANSWERED)
		ctl_query_act(ctl->servers, call,
					  psprintf("%.*s%s%s; COMMIT", (int) (place - statement), statement, express(text, call),
							   place + strlen(CTL_CONCEALED)), end_us);
	ctl_connection_end(call);
	return call;
}
