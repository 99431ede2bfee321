/*-------------------------------------------------------------------------
 *
 * session.c
 *		Acceptance of the peers' sessions, and the window of sequence numbers;
 *		session.h has the rules and why they hold.
 *
 * This code runs in the receiver and in tests, and takes no locks.
 *
 * What must stay true, for each peer:
 *	1. the bits of "seen" stand for the numbers highest - SESSION_WINDOW + 1 ...
 *	   highest of the accepted session; the words of numbers above "highest"
 *	   are cleared before "highest" reaches them;
 *	2. "challenge" is redrawn whenever "accepted" or "source" changes, and else
 *	   only in a contest when it has been answered, so that an answer under way
 *	   is not made worthless;
 *	3. no session is accepted in a contest;
 *	4. a session that was accepted and is no longer is the first of "former",
 *	   unless others have come after it.
 *
 *-------------------------------------------------------------------------
 */
#include "wire/session.h"

#include <string.h>

#include "wire/wire_bytes.h"

_Static_assert(SESSION_WINDOW % 64 == 0, "the window must fill its words");

/* 2^64 divided by the golden ratio, made odd: the step of SplitMix64. */
#define GOLDEN_STEP				UINT64_C(0x9e3779b97f4a7c15)

/*
 * Scrambles the bits of a number by the finalizer of SplitMix64 (Steele, Lea, Flood, "Fast Splittable
 * Pseudorandom Number Generators", 2014).  The function is a bijection: different inputs give different
 * outputs.
 */
static uint64_t
mix_bits(uint64_t value)
{
	value = (value ^ (value >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	value = (value ^ (value >> 27)) * UINT64_C(0x94d049bb133111eb);
	return value ^ (value >> 31);
}

/*
 * Gives the peer a new challenge, the number that it has to echo in order to prove that it is
 * alive.  The challenge is neither 0 nor the previous one.  Each pair of peer and count has an
 * offset of its own, so that one random number gives different challenges to different peers and at
 * different times.  A challenge is no secret, and is sent in the clear.  What matters is that no
 * process of the peer can have received the challenge before it was made.
 */
static void
renew_challenge(SessionPeer *peer, int32_t peer_id, uint64_t draw)
{
	uint64_t	former = peer->challenge;

	do
	{
		uint64_t	offset = (peer->challenge_count * RAFT_MAX_NODES +
							  (uint64_t) peer_id + 1);

		peer->challenge = mix_bits(draw + offset * GOLDEN_STEP);
		peer->challenge_count++;
	} while (peer->challenge == 0 || peer->challenge == former);
}

/*
 * Returns the word of the bitmap of recently seen sequence numbers that holds the bit of this
 * sequence number.
 */
static uint64_t *
find_word(SessionPeer *peer, uint64_t sequence)
{
	return &peer->seen[(sequence / 64) % SESSION_WINDOW_WORDS];
}

/*
 * Returns true if the sequence number has not been seen, and is recent enough for the sliding
 * window of seen numbers to show that.
 */
static bool
is_new_sequence(SessionPeer *peer, uint64_t sequence)
{
	uint64_t	bit = UINT64_C(1) << (sequence % 64);

	return sequence > peer->highest ||
		(sequence != 0 && peer->highest - sequence < SESSION_WINDOW && (*find_word(peer, sequence) & bit) == 0);
}

/*
 * Marks a sequence number as seen, and moves the sliding window of seen numbers if needed.  Returns
 * false if the number is used or too old.
 */
static bool
take_sequence(SessionPeer *peer, uint64_t sequence)
{
	if (!is_new_sequence(peer, sequence))
		return false;
	if (sequence > peer->highest)
	{
		uint64_t	steps = sequence / 64 - peer->highest / 64;

		/*
		 * Clear the words into which the window moves, but no more than the
		 * whole ring.
		 */
		if (steps > SESSION_WINDOW_WORDS)
			steps = SESSION_WINDOW_WORDS;
		for (; steps > 0; steps--)
			*find_word(peer, sequence - (steps - 1) * 64) = 0;
		peer->highest = sequence;
	}
	*find_word(peer, sequence) |= UINT64_C(1) << (sequence % 64);
	return true;
}

/*
 * Resets the sliding window of seen numbers so that all sequence numbers up to and including this
 * one count as used.
 */
static void
begin_window_above(SessionPeer *peer, uint64_t sequence)
{
	peer->highest = sequence;
	memset(peer->seen, 0xff, sizeof(peer->seen));
	*find_word(peer, sequence) = (UINT64_C(2) << (sequence % 64)) - 1;
}

/*
 * Returns the entry of that session among the peer's previous sessions, or NULL if the session is
 * not remembered.  A session is the random number that identifies one start of a node.
 */
static SessionFormer *
find_former(SessionPeer *peer, uint64_t session)
{
	int			i;

	for (i = 0; i < SESSION_FORMER_COUNT; i++)
	{
		if (peer->former[i].session == session)
			return &peer->former[i];
	}
	return NULL;
}

/*
 * Puts a session, the random number of one start of the peer, first in the list of its previous
 * sessions.  If the list is full, the oldest entry is dropped.
 */
static void
remember_former(SessionPeer *peer, uint64_t session, uint64_t highest)
{
	SessionFormer *place = find_former(peer, session);

	if (place == NULL)
		place = &peer->former[SESSION_FORMER_COUNT - 1];
	else if (highest < place->highest)
		highest = place->highest;
	memmove(&peer->former[1], &peer->former[0],
			(size_t) (place - peer->former) * sizeof(SessionFormer));
	peer->former[0].session = session;
	peer->former[0].highest = highest;
}

/*
 * Records the socket from which the peer's messages are accepted from now on, and draws the next
 * challenge, which another socket or a restarted peer would have to echo.
 */
static void
accept_source(SessionPeer *peer, int32_t peer_id, uint64_t source, uint64_t draw)
{
	peer->source = source;
	peer->has_other_source = false;
	renew_challenge(peer, peer_id, draw);
}

/*
 * Accepts the peer's messages from now on under this message's session, the random number of the
 * peer's start.  No other sequence number counts as seen, and the session that is replaced is
 * remembered.
 */
static void
accept_session(SessionPeer *peer, const RaftMessage *message, uint64_t source,
			   uint64_t sequence, uint64_t draw)
{
	if (peer->accepted != 0)
		remember_former(peer, peer->accepted, peer->highest);
	peer->accepted = message->from_session;
	peer->highest = 0;
	memset(peer->seen, 0, sizeof(peer->seen));
	(void) take_sequence(peer, sequence);
	accept_source(peer, message->from, source, draw);
}

/*
 * Marks the peer as contested, which means that two servers use its node ID: a session (one start
 * of the node) that was replaced by another has just proved to be alive.  Both sessions are
 * remembered, and neither is accepted any more.
 */
static void
begin_contest(SessionPeer *peer, const RaftMessage *message,
			  uint64_t sequence, uint64_t draw)
{
	remember_former(peer, peer->accepted, peer->highest);
	remember_former(peer, message->from_session, sequence);
	peer->accepted = 0;
	peer->contested = true;
	peer->candidate = 0;
	peer->answers = 0;
	peer->answered = false;
	renew_challenge(peer, message->from, draw);
}

/*
 * Ends a contest, in which two servers used one node ID, by accepting the sender of this message,
 * which is the only one left.  Sequence numbers up to that of this message count as used.
 */
static void
end_contest(SessionPeer *peer, const RaftMessage *message, uint64_t source,
			uint64_t sequence, uint64_t draw)
{
	peer->contested = false;
	peer->accepted = message->from_session;
	begin_window_above(peer, sequence);
	accept_source(peer, message->from, source, draw);
}

/*
 * While two servers contest one node ID, counts that the one with this session number has sent back
 * the present challenge.  Each challenge counts once.  If the previous answer came from another
 * session, both servers are alive, so the count starts again.
 */
static void
take_answer(SessionPeer *peer, uint64_t session)
{
	if (session != peer->candidate)
	{
		peer->candidate = session;
		peer->answers = 0;
	}
	if (!peer->answered)
	{
		peer->answered = true;
		peer->answers++;
	}
}

/*
 * While two servers contest one node ID, the candidate among them is accepted after it has answered
 * several challenges in a row.  This restarts that count if another known session (server) shows
 * that it is alive.  Only a sequence number above all previous ones shows that, because it cannot
 * be a replay.
 */
static void
observe_sign_of_life(SessionPeer *peer, uint64_t session, uint64_t sequence)
{
	SessionFormer *former = find_former(peer, session);

	if (former == NULL || sequence <= former->highest)
		return;
	former->highest = sequence;
	if (session != peer->candidate)
		peer->answers = 0;
}

/*
 * Judges a message with a node ID that two servers have been using.  The message is accepted only
 * if it is the last of the answers that show that only one is left.  Otherwise a PROBE counts as a
 * stranger's, which is answered but not believed, and any other message is dropped.  "is_proof"
 * says that the message sends back the present challenge.
 */
static SessionResult
check_contested(SessionPeer *peer, const RaftMessage *message, uint64_t source,
				uint64_t sequence, bool is_proof, uint64_t draw)
{
	observe_sign_of_life(peer, message->from_session, sequence);
	if (is_proof)
	{
		remember_former(peer, message->from_session, sequence);
		take_answer(peer, message->from_session);
		if (peer->answers == SESSION_CONTEST_ANSWERS)
		{
			end_contest(peer, message, source, sequence, draw);
			return SESSION_ACCEPTED;
		}
	}
	return message->type == RAFT_MESSAGE_PROBE ?
		SESSION_STRANGER : SESSION_DROP_CLONE;
}

/*
 * Judges a message that has the session number by which the peer is known, but comes from another
 * socket than before, by rule 5 of session.h.  An answer to the present challenge ("is_proof")
 * moves the session to that socket.  A resignation, which a leader sends as it exits, is believed
 * without that if it is the first message from another socket.  A message that is not believed does
 * not use up its sequence number, because a copy of a machine uses the same numbers as its
 * original.
 */
static SessionResult
check_other_source(SessionPeer *peer, const RaftMessage *message, uint64_t source,
				   uint64_t sequence, bool is_proof, uint64_t draw)
{
	bool		is_exit_resignation = message->type == RAFT_MESSAGE_RESIGN && !peer->has_other_source;

	peer->has_other_source = true;
	if (!is_new_sequence(peer, sequence))
		return SESSION_DROP_REPLAY;
	if (!is_proof && !is_exit_resignation)
		return message->type == RAFT_MESSAGE_PROBE ? SESSION_STRANGER : SESSION_UNPROVEN;
	if (is_proof)
		accept_source(peer, message->from, source, draw);
	(void) take_sequence(peer, sequence);
	return SESSION_ACCEPTED;
}

bool
session_table_init(SessionTable *table, uint64_t own_session,
				   int32_t node_count, uint64_t draw)
{
	int32_t		i;

	memset(table, 0, sizeof(*table));
	if (own_session == 0 || node_count < 1 || node_count > RAFT_MAX_NODES)
		return false;

	table->own_session = own_session;
	table->node_count = node_count;
	for (i = 0; i < node_count; i++)
		renew_challenge(&table->peers[i], i, draw);
	return true;
}

void
session_require_proofs(SessionTable *table)
{
	table->requires_proofs = true;
}

uint64_t
session_digest_source(const void *socket_address, size_t length)
{
	return add_to_hash(HASH_BASIS, socket_address, length);
}

SessionResult
session_check(SessionTable *table, const RaftMessage *message, uint64_t source,
			  uint64_t sequence, uint64_t draw)
{
	SessionPeer *peer;
	bool		is_probe = message->type == RAFT_MESSAGE_PROBE;
	bool		echoes_us = message->to_session == table->own_session;
	bool		is_proof;

	if (message->from < 0 || message->from >= table->node_count ||
		message->from_session == 0)
		return SESSION_DROP_SESSION;
	peer = &table->peers[message->from];
	is_proof = (echoes_us && message->type == RAFT_MESSAGE_PROBE_REPLY &&
				message->nonce == peer->challenge);

	if (message->from_session == peer->accepted)
	{
		/*
		 * Only a PROBE may lack the echo of our session, the random number of
		 * this node's start: its sender may not have heard this node yet, and
		 * answering it does no harm.
		 */
		if (!echoes_us && !is_probe)
			return SESSION_DROP_SESSION;
		if (source != peer->source)
			return check_other_source(peer, message, source, sequence, is_proof, draw);
		if (!take_sequence(peer, sequence))
			return SESSION_DROP_REPLAY;
		return echoes_us ? SESSION_ACCEPTED : SESSION_STRANGER;
	}

	/* Sequence numbers begin at 1, so no sender has used 0. */
	if (sequence == 0)
		return SESSION_DROP_REPLAY;

	if (peer->contested)
		return check_contested(peer, message, source, sequence, is_proof, draw);

	if (is_proof && find_former(peer, message->from_session) != NULL)
	{
		begin_contest(peer, message, sequence, draw);
		return SESSION_DROP_CLONE;
	}

	if (is_proof || (echoes_us && peer->accepted == 0 && !table->requires_proofs))
	{
		accept_session(peer, message, source, sequence, draw);
		return SESSION_ACCEPTED;
	}

	if (is_probe)
		return SESSION_STRANGER;
	return echoes_us && peer->accepted == 0 ? SESSION_UNPROVEN : SESSION_DROP_SESSION;
}

SessionResult
session_check_report(SessionTable *table, const ValueReport *report, uint64_t source)
{
	SessionPeer *peer;

	if (report->from < 0 || report->from >= table->node_count)
		return SESSION_DROP_SESSION;
	peer = &table->peers[report->from];
	if (peer->accepted == 0 || report->from_session != peer->accepted || report->to_session != table->own_session ||
		peer->source != source)
		return SESSION_DROP_SESSION;
	return take_sequence(peer, report->sequence) ? SESSION_ACCEPTED : SESSION_DROP_REPLAY;
}

RaftMessage
session_make_probe(const RaftMessage *message, uint64_t challenge)
{
	RaftMessage probe = {.type = RAFT_MESSAGE_PROBE,.stranger = true,.challenge = challenge};

	probe.from = message->from;
	probe.to = message->to;
	probe.from_session = message->from_session;
	probe.to_session = message->to_session;
	probe.cluster_id = message->cluster_id;
	probe.rank = RAFT_NO_RANK;
	probe.token_leader = probe.successor = probe.known_leader = RAFT_NO_NODE;
	return probe;
}

bool
session_admit_stranger(SessionTable *table, const RaftMessage *message,
					   uint64_t now_ns)
{
	bool		echoes_us = message->to_session == table->own_session;
	uint64_t   *used_ns;

	if (message->from < 0 || message->from >= table->node_count)
		return false;
	used_ns = &table->peers[message->from].strangers_ns[echoes_us];
	if (*used_ns < now_ns)
		*used_ns = now_ns;
	if (*used_ns - now_ns > (SESSION_STRANGER_BURST - 1) * SESSION_STRANGER_INTERVAL_NS)
		return false;
	*used_ns += SESSION_STRANGER_INTERVAL_NS;
	return true;
}

uint64_t
session_challenge(const SessionTable *table, int32_t peer_id)
{
	if (peer_id < 0 || peer_id >= table->node_count)
		return 0;
	return table->peers[peer_id].challenge;
}

bool
session_is_contested(const SessionTable *table, int32_t peer_id)
{
	return peer_id >= 0 && peer_id < table->node_count &&
		table->peers[peer_id].contested;
}

bool
session_awaits_proof(const SessionTable *table, int32_t peer_id)
{
	return session_is_contested(table, peer_id) &&
		!table->peers[peer_id].answered;
}

bool
session_renew_challenge(SessionTable *table, int32_t peer_id, uint64_t draw)
{
	SessionPeer *peer;

	if (!session_is_contested(table, peer_id) ||
		session_awaits_proof(table, peer_id))
		return false;
	peer = &table->peers[peer_id];
	renew_challenge(peer, peer_id, draw);
	peer->answered = false;
	return true;
}

void
session_forget_former(SessionTable *table, int32_t peer_id)
{
	if (peer_id >= 0 && peer_id < table->node_count && !table->peers[peer_id].contested)
		memset(table->peers[peer_id].former, 0, sizeof(table->peers[peer_id].former));
}
