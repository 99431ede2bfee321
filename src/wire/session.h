/*-------------------------------------------------------------------------
 *
 * session.h
 *		Decides which sessions of the peers are believed, and detects datagrams that have been seen before.
 *
 * These functions are pure: they use no PostgreSQL, I/O, allocation or clock, and get random numbers
 * and the time as arguments.  In the extension, the receiver owns the only table, and checks each
 * datagram that has passed wire.h.  No locks are taken.
 *
 * A session lasts from one start of a node's workers to their exit.  Its number is random and goes
 * with each datagram, together with an echo of the addressee's session as far
 * as the sender knows it.  A datagram is believed only if its sender's session
 * is the accepted one, it comes from the socket from which that session was
 * accepted, it echoes our own session, and its sequence number is new.
 *
 * How a session is accepted:
 *
 *	1.	If no session of that peer is accepted yet, any datagram that echoes ours opens
 *		its session.  Our number is drawn at our start, so the datagram was
 *		made since.  This holds only for the first seconds of our session (see
 *		rule 6); after that, rule 2 applies.
 *	2.	If another session is accepted, the echo is not enough, because captured datagrams
 *		of the peer's previous sessions echo ours, too.  Only a PROBE_REPLY that
 *		carries the peer's present challenge as its nonce replaces it.  A
 *		challenge is a random number that goes out in a PROBE, and a new one
 *		is drawn whenever a session of that peer is accepted.
 *
 * One round trip proves that a session is alive.  Let A be the accepted session, and t the moment of
 * its acceptance, when the challenge was drawn.  A session that sends the challenge back was alive
 * after t, and A sent the datagram that made it accepted before t.  A peer's sessions follow one
 * another, so a session other than A that was alive after t is later than A.  Accepted sessions
 * therefore only go forward.  Whatever is captured and sent again, a previous session is never accepted
 * again, and each pair of session and sequence number is believed at most once.
 *
 * Two running servers with one node ID, called clones, break the premise: each would replace
 * the other, by a round trip of its own, over and over again.  So:
 *
 *	3.	If a session that was accepted and replaced before sends back the
 *		present challenge, the peer is contested: nothing is believed of any
 *		of its sessions, and none is accepted.  Its PROBEs go on being
 *		answered as a stranger's, with challenges that are renewed as they
 *		are answered.
 *	4.	A contest ends when one session has answered
 *		SESSION_CONTEST_ANSWERS challenges in a row and nothing has shown
 *		another one to live: neither an answer, nor, from a session that is
 *		remembered, a sequence number above all that came of it before.  That
 *		session is accepted.  Numbers up to that of its last answer count as
 *		used: what was believed of it before the contest was sent before the
 *		challenge was drawn.
 *
 * A node that restarts, however often, is never taken for two.  Let S be a
 * former session, and A the accepted one.  What made S accepted was sent
 * before S was accepted; A sent back a challenge that was drawn when S or a
 * later one was accepted, so A was alive after that.  If one followed the
 * other, S had ended when A began.  The present challenge was drawn when A was
 * accepted: S cannot know it, nor can a datagram of S that is late or
 * replayed hold it.
 *
 * Two running clones whose datagrams arrive are detected.  While one of them is accepted, the other is
 * a stranger, and is asked for a proof whenever it probes.  If the stranger was accepted before, its
 * proof begins the contest.  If not, it replaces the accepted session as after a restart, and the next
 * proof of the replaced session begins the contest.  A clone probes when it hears nothing that it
 * believes.  Delayed datagrams that this node sent while it believed that clone postpone those probes.
 *
 * When one clone has stopped, the other is believed after SESSION_CONTEST_ANSWERS answers, or a few
 * more if datagrams of the stopped clone arrive late.  Each such datagram counts once, so an attacker
 * cannot prolong a contest with captured datagrams.  A new session in a contest is treated as any
 * other, and has to outlast the rest.  A new session after a contest replaces the accepted one, since
 * it may be a restart.  If it belongs to a clone, the next proof of the replaced session, which is
 * remembered, begins another contest.  Until then the new session is believed, because one datagram
 * does not tell a restart from a clone.  If so many sessions were accepted meanwhile that a live one is
 * no longer remembered, it passes for a new one, and the contest begins a round trip later.
 *
 * A "stranger" is a PROBE of a session that is not accepted, or that does not echo ours.  The core
 * answers it with a PROBE_REPLY to the session that asked, which lets the other side accept us, and
 * then sends a PROBE that carries the challenge.  Rule 2 waits for the answer to that PROBE.  Any of
 * these messages may be lost: both sides go on probing a peer from which they hear nothing that they
 * believe, and each probe restarts the exchange.
 *
 * A stranger's PROBE may be a captured one that an attacker replays at any rate, and each would be
 * answered.  So session_admit_stranger() limits them for each peer.  It admits SESSION_STRANGER_BURST
 * at once, and not just one: an attacker who sees a peer probe could make a captured PROBE arrive just
 * before each new one, and so keep a restarted node out indefinitely.  PROBEs that echo our session
 * have a limit of their own, so that captures from before our start do not count against them.
 *
 * In a contest, the other side may believe us while we do not believe it, and then has no reason to
 * probe.  So while session_awaits_proof() is true, the caller treats any other message of that peer as
 * a stranger's PROBE.
 *
 * A virtual machine that is copied with its memory is one session twice.  The
 * copy knows our session, and goes on counting the sequence numbers, so it can
 * overtake its original.  If it runs behind the host of its original, it even
 * has the right source address.  It differs in its source port, and in that it
 * does not receive what we send to the peer's address.  So:
 *
 *	5.	When the accepted session speaks from another socket, it is believed
 *		there only after it has sent back the present challenge from there.  A
 *		peer whose socket has really changed loses one round trip.  The one
 *		exception is a RESIGN, because a server that has shut down sends it
 *		from a new socket, and can answer no challenge.  That RESIGN is
 *		believed unless another socket has spoken for the session before.
 *	6.	An echo of our session proves that the sender has received from us only
 *		while the session is too young to have been copied.  Later, the sender
 *		may have it from a copy of this node.
 *
 *-------------------------------------------------------------------------
 */
#ifndef SESSION_H
#define SESSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "raft/raft.h"
#include "wire/value_report.h"

/*
 * The width of the window of sequence numbers.  A number that is this much or more below the greatest
 * one seen is too old to be told from a used one, and is refused.
 */
#define SESSION_WINDOW			1024

/*
 * The number of words in the window's bitmap.  There is one more than the window fills, so that a word
 * can be cleared as a whole when the window moves into it (the ring of RFC 6479).
 */
#define SESSION_WINDOW_WORDS	(SESSION_WINDOW / 64 + 1)

/* The number of previous sessions that are remembered for each peer. */
#define SESSION_FORMER_COUNT	8

/* A contest between clones ends when a single session has answered this many challenges in a row. */
#define SESSION_CONTEST_ANSWERS 5

/*
 * The rate limit for each peer's PROBEs from sessions that are not accepted: one in each interval on
 * average, and at most a burst at once.
 */
#define SESSION_STRANGER_INTERVAL_NS	UINT64_C(10000000)
#define SESSION_STRANGER_BURST			16

/* For so long after the start of this node's session, an echo is enough to accept a peer's first session. */
#define SESSION_OPENING_NS		UINT64_C(3000000000)

typedef enum SessionResult
{
	SESSION_ACCEPTED = 0,		/* the message is believed; pass it to the
								 * core */
	SESSION_STRANGER,			/* a PROBE that may be answered, and of which
								 * nothing else is believed: feed it to the
								 * core with "stranger" set and "challenge"
								 * from session_challenge() */
	SESSION_UNPROVEN,			/* not believed until a challenge is answered
								 * (rules 5 and 6): drop it, and feed
								 * session_make_probe() to the core */
	SESSION_DROP_SESSION,		/* session not accepted, or wrong echo */
	SESSION_DROP_REPLAY,		/* sequence number 0, used or too old */
	SESSION_DROP_CLONE			/* two nodes with that id are alive: neither
								 * is believed */
} SessionResult;

/* A peer's previous session: one that was accepted earlier, or has proved to be alive in a contest. */
typedef struct SessionFormer
{
	uint64_t	session;		/* 0 if the entry is unused */
	uint64_t	highest;		/* its greatest sequence number seen */
} SessionFormer;

/* What this node knows about the sessions of one peer.  Private to session.c. */
typedef struct SessionPeer
{
	uint64_t	accepted;		/* the accepted session; 0 if none */
	uint64_t	source;			/* the socket to which that session is bound */
	bool		has_other_source;	/* another socket has sent in that session
									 * since it was bound */
	uint64_t	challenge;		/* what a new session or socket must send
								 * back; never 0 */
	uint64_t	challenge_count;	/* challenges made since the start */
	uint64_t	highest;		/* the accepted session's greatest sequence
								 * number seen */
	uint64_t	seen[SESSION_WINDOW_WORDS]; /* bit for each number in the
											 * window */
	SessionFormer former[SESSION_FORMER_COUNT]; /* the latest first */
	uint64_t	strangers_ns[2];	/* the time up to which admitted strangers
									 * have used their rate limit: [0] without
									 * an echo of our session, [1] with one */

	/*
	 * "contested" says that two servers use this node ID.  The fields after
	 * it are valid only then.
	 */
	bool		contested;
	uint64_t	candidate;		/* the session that answered last; 0: none */
	int			answers;		/* challenges that the candidate has answered
								 * since another session was last known to be
								 * alive */
	bool		answered;		/* the present challenge was answered */
} SessionPeer;

/*
 * The sessions of all peers.  The fields are private to session.c, and are here only so that callers
 * know the size.
 */
typedef struct SessionTable
{
	uint64_t	own_session;
	int32_t		node_count;
	bool		requires_proofs;	/* rule 1 has ended */
	SessionPeer peers[RAFT_MAX_NODES];	/* by node id */
} SessionTable;

/*
 * Sets up a table in which no session is accepted.  "own_session" is this node's session, which is
 * random and not 0.  "node_count" is 1 ... RAFT_MAX_NODES.  "draw" is an unpredictable random number.
 * If an argument is out of range, returns false, and the table accepts nothing.
 */
extern bool session_table_init(SessionTable *table, uint64_t own_session,
							   int32_t node_count, uint64_t draw);

/*
 * Makes every session answer a challenge from now on, where an echo of this node's session was enough
 * before (rule 1).  To be called once this node's own session is SESSION_OPENING_NS old.
 */
extern void session_require_proofs(SessionTable *table);

/* Returns a digest of a datagram's source address and port, which tells the senders' sockets apart. */
extern uint64_t session_digest_source(const void *socket_address, size_t length);

/*
 * Decides whether a decoded and verified message is believed, and records its session and sequence
 * number.  "source" is from session_digest_source().  "draw" is a fresh, unpredictable random number,
 * from which the next challenge is made if this message opens a session, moves it to another socket, or
 * begins a contest.
 */
extern SessionResult session_check(SessionTable *table, const RaftMessage *message, uint64_t source,
								   uint64_t sequence, uint64_t draw);

/*
 * Decides whether a verified report is believed, and records its sequence number.  A report is believed only where a
 * message would be without any proof.  It opens no session, and moves none to another socket.
 */
extern SessionResult session_check_report(SessionTable *table, const ValueReport *report, uint64_t source);

/*
 * Returns a stranger's PROBE, which makes the core send that challenge to the known address of the
 * node that "message" claims to come from.  The PROBE has nothing else of what the message says.
 */
extern RaftMessage session_make_probe(const RaftMessage *message, uint64_t challenge);

/*
 * Returns true if the rate limit allows the core to answer this PROBE of a session that is not
 * accepted, and counts the PROBE if so.  now_ns must not decrease from call to call.
 */
extern bool session_admit_stranger(SessionTable *table,
								   const RaftMessage *message,
								   uint64_t now_ns);

/*
 * Returns the peer's present challenge, which a PROBE to an unproven session carries as its nonce.  The
 * result is 0 only if there is no such peer.
 */
extern uint64_t session_challenge(const SessionTable *table, int32_t peer_id);

/* Returns true if two running servers use that node ID.  Returns false if there is no such peer. */
extern bool session_is_contested(const SessionTable *table, int32_t peer_id);

/* Returns true if two servers use that node ID, and neither has answered the present challenge yet. */
extern bool session_awaits_proof(const SessionTable *table, int32_t peer_id);

/*
 * Draws the next challenge for a contested peer.  Returns false, and changes nothing, if the peer is
 * not contested or the present challenge is still unanswered.  The caller sets the pace, which must be
 * slow enough that every running clone probes a few times while SESSION_CONTEST_ANSWERS challenges
 * pass, and so is noticed.
 */
extern bool session_renew_challenge(SessionTable *table, int32_t peer_id,
									uint64_t draw);

/*
 * Forgets the peer's previous sessions, unless the peer is contested.  To be called when the node ID
 * has moved to another address: a server that had the ID before may still run, and must not count as a
 * clone if it gets the ID back.  Its session then needs a proof, as any new session does.
 */
extern void session_forget_former(SessionTable *table, int32_t peer_id);

#endif							/* SESSION_H */
