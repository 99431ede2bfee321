/*-------------------------------------------------------------------------
 *
 * wire.h
 *		The layout of a datagram, and the conversion between a RaftMessage and its bytes.
 *
 * These functions are pure: they use no PostgreSQL, I/O, allocation, clock or state, and take no locks.
 * The caller's callbacks compute the tag that authenticates a datagram.  In the extension, the sender
 * encodes and the receiver decodes.
 *
 * Each version has one fixed size.  A node writes version 2 if its membership is stored, and otherwise
 * version 1, which older libraries read.  Numbers are unsigned and little-endian; those marked "signed"
 * are two's complement.  Eight-byte fields lie at multiples of eight.  Structs are never copied as they
 * are.
 *
 *	OFFSET	SIZE	MEANING
 *	0		4		magic, the characters "PGLD"
 *	4		1		version of the layout, 1 or 2
 *	5		1		type, RaftMessageType
 *	6		1		flags, RAFT_FLAG_...
 *	7		1		standing, RaftStanding
 *	8		1		role, RaftRole
 *	9		1		refusal, RaftRefusal
 *	10		2		from, the sender's id
 *	12		2		to, the addressee's id
 *	14		2		rank, signed; -1: none
 *	16		8		wire_fingerprint(): in version 1 of the setting, which is
 *					the cluster ID; in version 2 of the name and no nodes
 *	24		8		sequence number within the sender's session, from 1
 *	32		8		from_session, the sender's session, not 0
 *	40		8		to_session, echo of the addressee's session; 0: not known
 *	48		8		term
 *	56		8		subject_term
 *	64		8		nonce; HEARTBEAT, RESIGN, TIMEOUT_NOW and ACK: see below
 *	72		8		round
 *	80		8		promise_ns
 *	88		8		rank_delay_ns; ACK: archived_count in bits 0-19, and
 *					archived_first above them
 *	96		8		token_term
 *	104		8		known_leader_term
 *	112		8		generation
 *	120		8		generation_seen
 *	128		8		storage_ns
 *	136		4		rank_epoch; ACK: replay_state in bits 0-2, and replay_rate
 *					in kilobytes above them
 *	140		2		token_leader, signed; -1: none
 *	142		2		successor, signed; -1: none
 *	144		2		known_leader, signed; -1: none
 *	146		2		priority, signed; 0 ... 1000
 *	148		2		advertised_port, the sender's PostgreSQL port
 *	150		1		TERM_REPORT: conflict; all others: conditions
 *	151		1		TERM_REPORT: conflict_node; all others: refused_by
 *	152		8		position: timeline
 *	160		8		position: LSN
 *	168		1		data state, RaftDataState; versions without failover write
 *					zero, and ignore it
 *	169		1		proves streams: PROOFS_... of failover/peer/member_name.h; versions
 *					that know only one kind take any but zero for it
 *	170		1		TERM_REPORT: wal_origin; HEARTBEAT: login_target; ACK:
 *					login_answer in bits 0-5, lacks_slot_copy in 6,
 *					lacks_slot_wal in 7
 *	171		1		HEARTBEAT, ACK: login_round
 *	172		4		TERM_REPORT: wal_digest; HEARTBEAT: commit_distance;
 *					ACK: replay_backlog
 *	176		8		database, PostgreSQL's system identifier; as data state
 *	184		8		former_generation_seen
 *	192		32		tag over the bytes 0 ... 191; all zero: not signed
 *	224				end
 *
 * Version 2 has more fields before the tag:
 *
 *	192		8		cluster ID
 *	200		8		incarnation
 *	208		8		to_incarnation
 *	216		8		stamp: term
 *	224		8		stamp: changed_term
 *	232		4		stamp: version, from 1
 *	236		2		stamp: author
 *	238		1		is_witness: not zero
 *	239		1		restart: holder
 *	240		1		restart: request
 *	241		1		restart: answer
 *	242		1		restart: is_for_stop: not zero
 *	243		1		restart: others_heard
 *	244		1		restart: misses_peer: not zero
 *	245		2		HEARTBEAT, ACK: the whole misfit; see raft_misfit_to_external()
 *	247		1		is_restored: not zero
 *	248		8		HEARTBEAT: settings_digest; all others: reads_reports in
 *					the first byte, not zero
 *	256		32		tag over the bytes 0 ... 255; all zero: not signed
 *	288				end
 *
 * Both layouts are final.  What nodes have to tell each other besides goes into the report of value_report.h.
 *
 * Bytes that the table assigns to certain types of message are zero in all other types, and in the
 * datagrams of releases that do not know them.
 *
 * In place of a nonce, HEARTBEAT, RESIGN and TIMEOUT_NOW have a RaftLeaderReport:
 *
 *	BITS	MEANING
 *	0		hurries_replay
 *	1		the question is RAFT_QUESTION_FAULTS.  If so, the other bits are:
 *	2-31	failing_role
 *	32-63	failing_database
 *			If not, they are:
 *	2		cancels_queries
 *	3		the question is RAFT_QUESTION_TIMES
 *	4-7		trouble; HEARTBEAT: the misfit's worst kind in bits 4-6
 *	8-15	end_cause
 *	16-63	1 + refused_ms; 0: not told
 *
 * An ACK has most of a RaftFollowerReport there:
 *
 *	0		can_store
 *	1		says_new
 *	2-4		room
 *	5-7		the misfit's worst kind
 *	8-19	sync_ms
 *	20-31	link_ms
 *	32-63	0: RAFT_ANSWER_NEVER; all set: RAFT_ANSWER_PENDING; else 1 + severity
 *
 * A number that is too large for its bits is sent as the largest one that fits.
 *
 * Magic and version keep their place in every version, so that a datagram of an unsupported version can
 * be told from noise.
 *
 * The receiver checks in this order, and drops a datagram at the first check
 * that fails: length, magic, version, fingerprint, addressee, sender
 * (wire_decode_header); source address (the caller); tag, ranges of the
 * fields (wire_decode_body); session, sequence number (session.h).  Nothing
 * but the few fields of the header is looked at before the tag is verified.
 *
 *-------------------------------------------------------------------------
 */
#ifndef WIRE_H
#define WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "raft/raft.h"

/* The versions of the layout. */
#define WIRE_VERSION			1
#define WIRE_VERSION_STORED		2

/* The size of a datagram of version 1, and of version 2. */
#define WIRE_DATAGRAM_SIZE		224
#define WIRE_MAX_SIZE			288

/* The size of the tag at the end of a datagram, which is an HMAC-SHA256. */
#define WIRE_TAG_SIZE			32

/* The number of bytes that the tag covers in version 1. */
#define WIRE_SIGNED_SIZE		(WIRE_DATAGRAM_SIZE - WIRE_TAG_SIZE)

/* The greatest priority that a node can have. */
#define WIRE_MAX_PRIORITY		1000

/*
 * The result of checking a datagram: WIRE_OK, or the reason why it was dropped.  The values index the
 * receiver's counters.
 */
typedef enum WireDrop
{
	WIRE_OK = 0,
	WIRE_DROP_LENGTH,			/* not the size of its version */
	WIRE_DROP_MAGIC,			/* not a datagram of pg_leader */
	WIRE_DROP_VERSION,			/* an unsupported version of the layout */
	WIRE_DROP_FINGERPRINT,		/* of another cluster */
	WIRE_DROP_ADDRESSEE,		/* meant for another node */
	WIRE_DROP_SENDER,			/* claims to come from this node, or from one
								 * that is not in the cluster */
	WIRE_DROP_ADDRESS,			/* source address is not the sender's */
	WIRE_DROP_TAG,				/* not signed, signed wrongly, or signed while
								 * this node has no secret */
	WIRE_DROP_MALFORMED,		/* a field is out of its range */
	WIRE_DROP_SESSION,			/* of a session that is not accepted */
	WIRE_DROP_REPLAY,			/* sequence number used already or too old */
	WIRE_DROP_CLONE,			/* two nodes with the sender's id are alive */
	WIRE_DROP_QUEUE_FULL		/* no room in the queue to the ticker */
} WireDrop;

/* The number of values of WireDrop, including WIRE_OK. */
#define WIRE_DROP_REASONS		(WIRE_DROP_QUEUE_FULL + 1)

/* Computes the tag over "length" bytes of data.  Returns false on failure, and "tag" is undefined then. */
typedef bool (*WireTagFunction) (void *context, const uint8_t *data,
								 size_t length, uint8_t *tag);

/*
 * Returns true if "tag" is the right tag for the data.  The comparison must take the same time wherever
 * the tags differ, or an attacker could find the right tag byte by byte.
 */
typedef bool (*WireVerifyFunction) (void *context, const uint8_t *data,
									size_t length, const uint8_t *tag);

/*
 * The identity of the node that encodes or decodes, and its callbacks for tags.  With a secret both
 * callbacks are set, and without one both are NULL.  If only one is set, the other direction fails, so
 * that no oversight lets a datagram be sent unsigned or accepted unverified.
 */
typedef struct WireConfig
{
	uint64_t	fingerprint;	/* wire_fingerprint() of pg_leader.cluster */
	int32_t		node_id;		/* this node */
	int32_t		node_count;		/* nodes in pg_leader.cluster, 0 ...
								 * RAFT_MAX_NODES */
	WireTagFunction tag;		/* signs what is sent */
	WireVerifyFunction verify;	/* verifies what was received */
	void	   *tag_context;	/* passed to both callbacks */
	uint64_t	name_fingerprint;	/* wire_fingerprint() with no nodes */
	uint64_t	cluster_id;		/* of the stored membership, or 0; also
								 * accepted as the fingerprint in version 1 */
	uint16_t	piece_token;	/* the token in the pieces that this node
								 * sends (offers.h) */
} WireConfig;

/*
 * What a datagram's header claims, before it is authenticated.  The header is filled in even if the
 * datagram is dropped, as far as it could be read, so that drops can be counted for a peer.  Fields
 * that were not read are 0 or RAFT_NO_NODE.
 */
typedef struct WireHeader
{
	uint8_t		version;		/* read if the magic is right; the other
								 * fields are read only if the version is
								 * supported */
	int32_t		from;			/* claimed sender, safe as an index: another
								 * node of this cluster, or RAFT_NO_NODE */
	int32_t		to;				/* addressee, 0 ... 65535 */
	uint64_t	fingerprint;	/* of the sender's cluster */
	uint64_t	sequence;		/* sequence number */
} WireHeader;

/*
 * Returns the fingerprint of a cluster: the 64-bit FNV-1a hash of the number of nodes, as four
 * little-endian bytes, and of the name without its terminating zero.  The fingerprint reveals mistakes
 * in the configuration.  It is no secret, and proves nothing.
 */
extern uint64_t wire_fingerprint(int32_t node_count, const char *cluster_name);

/*
 * Encodes the message as a datagram of up to WIRE_MAX_SIZE bytes, and returns its length.  The message
 * must be from config->node_id.  Returns 0 if the sequence number is 0, a field is out of the range
 * that a receiver would check, or the tag could not be computed; the datagram must not be sent then.
 */
extern size_t wire_encode(const WireConfig *config, const RaftMessage *message,
						  uint64_t sequence, uint8_t *datagram);

/* Returns the length of a datagram that wire_encode() has written.  Async-signal-safe. */
extern size_t wire_length(const uint8_t *datagram);

/*
 * Decodes a datagram's header, and makes the checks that come before that of the source address.
 * Returns WIRE_OK, or the reason to drop the datagram.  "length" is the number of bytes received.  A
 * caller whose buffer is not longer than WIRE_MAX_SIZE must find out by other means whether the
 * datagram was truncated.
 */
extern WireDrop wire_decode_header(const WireConfig *config,
								   const uint8_t *data, size_t length,
								   WireHeader *header);

/*
 * Verifies a datagram's tag and the ranges of its fields, and decodes it into *message.  To be called
 * only if wire_decode_header() has returned WIRE_OK for the same datagram and config.  Unless the
 * result is WIRE_OK, *message is unchanged.  The caller has to check the message's cluster ID.
 */
extern WireDrop wire_decode_body(const WireConfig *config,
								 const uint8_t *datagram,
								 const WireHeader *header,
								 RaftMessage *message);

/*
 * Writes the tag into the last bytes of a datagram of that length.  Returns false if the datagram could
 * not be signed.
 */
extern bool wire_put_tag(const WireConfig *config, uint8_t *datagram, size_t length);

/* Returns true if the last bytes of the datagram are its tag, or are zero while this node has no secret. */
extern bool wire_check_tag(const WireConfig *config, const uint8_t *datagram, size_t length);

/*
 * Returns the name of a reason for a drop, for logs and views, as a constant string such as "length" or
 * "queue full".  Returns "none" for WIRE_OK, and NULL for an invalid value.
 */
extern const char *wire_drop_name(WireDrop drop);

#endif							/* WIRE_H */
