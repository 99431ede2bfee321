/*-------------------------------------------------------------------------
 *
 * fuzz_wire.c
 *		Datagrams of any bytes, signed rightly, wrongly or not, and the sessions
 *		from which they say they come.
 *
 * Whatever comes: what is not signed rightly is not read, what is read is in its range,
 * and no session's number is believed twice.
 *
 *-------------------------------------------------------------------------
 */
#include "fuzz.h"
#include "wire/session.h"
#include "wire/wire.h"

#define SELF			0
#define NODES			4
#define OWN_SESSION		UINT64_C(7000)
#define DATAGRAMS_MAX	256

/* Places in a datagram that nothing is read from (wire.h). */
#define REPORT_BITS		64
#define FILLER			150
#define FREE_BYTES		169
#define FREE_IN_VERSION_2	238

typedef struct Accepted
{
	int32_t		from;
	uint64_t	session;
	uint64_t	sequence;
} Accepted;

static SessionTable table;
static Accepted accepted[DATAGRAMS_MAX];
static int	accepted_count;
static uint8_t sent[DATAGRAMS_MAX][WIRE_MAX_SIZE];
static size_t sent_lengths[DATAGRAMS_MAX];
static int	sent_count;
static uint64_t sequence;
static uint64_t draw;

/* As good as a signature for whoever does not know how it is made. */
static bool
sign(void *context, const uint8_t *data, size_t length, uint8_t *tag)
{
	uint64_t	hash = UINT64_C(0xcbf29ce484222325);

	for (size_t i = 0; i < length; i++)
		hash = (hash ^ data[i]) * UINT64_C(0x00000100000001b3);
	for (int i = 0; i < WIRE_TAG_SIZE; i++)
		tag[i] = (uint8_t) (hash >> (8 * (i % 8))) ^ (uint8_t) i;
	return context == NULL;
}

static bool
verify(void *context, const uint8_t *data, size_t length, const uint8_t *tag)
{
	uint8_t		expected[WIRE_TAG_SIZE];

	return sign(context, data, length, expected) &&
		memcmp(expected, tag, WIRE_TAG_SIZE) == 0;
}

/*
 * Returns the bits at REPORT_BITS that are not read.  A heartbeat has one to spare, and version 2
 * has the whole misfit elsewhere.
 */
static uint8_t
unread_report_bits(const RaftMessage *message)
{
	bool		is_version_2 = message->stamp.version != 0;

	if (message->type == RAFT_MESSAGE_HEARTBEAT && message->of_leader.question != RAFT_QUESTION_FAULTS)
		return is_version_2 ? 0xf0 : 0x80;
	return message->type == RAFT_MESSAGE_HEARTBEAT_ACK && is_version_2 ? 0xe0 : 0;
}

/* The same message is the same datagram, but for the bytes that are kept free. */
static void
check_round_trip(const WireConfig *config, const uint8_t *datagram,
				 const WireHeader *header, const RaftMessage *message)
{
	WireConfig	sender = *config;
	uint8_t		again[WIRE_MAX_SIZE];
	size_t		signed_size = wire_length(datagram) - WIRE_TAG_SIZE;

	sender.node_id = message->from;
	FUZZ_CHECK(header->sequence == 0 ||
			   wire_encode(&sender, message, header->sequence, again));
	if (header->sequence == 0)
		return;
	again[REPORT_BITS] ^= (again[REPORT_BITS] ^ datagram[REPORT_BITS]) & unread_report_bits(message);
	memcpy(again + FILLER, datagram + FILLER, 2);
	memcpy(again + FREE_BYTES, datagram + FREE_BYTES, 7);
	if (message->stamp.version != 0)
		memcpy(again + FREE_IN_VERSION_2, datagram + FREE_IN_VERSION_2, signed_size - FREE_IN_VERSION_2);
	FUZZ_CHECK(memcmp(again, datagram, signed_size) == 0);
}

static void
check_session(const RaftMessage *message, uint64_t number)
{
	SessionResult result = session_check(&table, message, 0, number, ++draw);

	if (result == SESSION_STRANGER)
	{
		FUZZ_CHECK(message->type == RAFT_MESSAGE_PROBE);
		(void) session_admit_stranger(&table, message, draw * UINT64_C(1000000));
	}
	if (result != SESSION_ACCEPTED)
		return;
	FUZZ_CHECK(message->to_session == OWN_SESSION && number != 0);
	for (int i = 0; i < accepted_count; i++)
		FUZZ_CHECK(accepted[i].from != message->from ||
				   accepted[i].session != message->from_session ||
				   accepted[i].sequence != number);
	accepted[accepted_count++] = (Accepted)
	{
		message->from, message->from_session, number
	};
}

static void
receive(const WireConfig *config, const uint8_t *bytes, size_t length)
{
	/* Of its own size, so that a byte too far is noticed. */
	uint8_t    *datagram = malloc(length > 0 ? length : 1);
	uint8_t		tag[WIRE_TAG_SIZE] = {0};
	WireHeader	header;
	RaftMessage message;

	memcpy(datagram, bytes, length);
	if (wire_decode_header(config, datagram, length, &header) == WIRE_OK &&
		wire_decode_body(config, datagram, &header, &message) == WIRE_OK)
	{
		FUZZ_CHECK(message.from > SELF && message.to == SELF);
		FUZZ_CHECK(message.from < (message.stamp.version != 0 ? RAFT_MAX_NODES : NODES));
		if (config->verify != NULL)
			(void) sign(NULL, datagram, length - WIRE_TAG_SIZE, tag);
		FUZZ_CHECK(memcmp(tag, datagram + length - WIRE_TAG_SIZE, WIRE_TAG_SIZE) == 0);
		check_round_trip(config, datagram, &header, &message);
		check_session(&message, header.sequence);
	}
	free(datagram);
}

/* A peer's message, which somebody may change on its way, before or after it is signed. */
static void
receive_message(FuzzInput *input, const WireConfig *config)
{
	uint8_t    *datagram = sent[sent_count];
	size_t		length;
	int			what = fuzz_byte(input);
	WireConfig	sender = *config;
	RaftMessage message = {
		.type = (RaftMessageType) (1 + fuzz_below(input, RAFT_MESSAGE_TYPE_LAST)),
		.from = 1 + fuzz_below(input, NODES - 1),
		.to = SELF,
		.from_session = 1 + (uint64_t) fuzz_below(input, 12),
		.to_session = (what & 1) != 0 ? 0 : OWN_SESSION,
		.rank = RAFT_NO_RANK,
		.token_leader = RAFT_NO_NODE,
		.successor = RAFT_NO_NODE,
		.known_leader = RAFT_NO_NODE
	};

	if ((what & 2) == 0)
		message.nonce = session_challenge(&table, message.from);
	sender.node_id = message.from;
	message.stamp.version = (what & 128) != 0;
	length = sent_lengths[sent_count++] = wire_encode(&sender, &message, ++sequence, datagram);
	FUZZ_CHECK(length != 0);
	for (int left = (what >> 4) & 7; left > 0; left--)
	{
		int			place = fuzz_below(input, (int) length - WIRE_TAG_SIZE);

		/* One byte cannot name every place of version 2. */
		datagram[left == 7 ? place + WIRE_TAG_SIZE : place] = fuzz_byte(input);
	}
	if (config->tag != NULL && (what & 12) != 0)
		(void) sign(NULL, datagram, length - WIRE_TAG_SIZE, datagram + length - WIRE_TAG_SIZE);
	receive(config, datagram, length);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	WireConfig	config = {
		.fingerprint = wire_fingerprint(NODES, "fuzz"),
		.node_id = SELF,
		.node_count = NODES
	};

	if (fuzz_below(&input, 2) == 1)
	{
		config.tag = sign;
		config.verify = verify;
	}
	accepted_count = sent_count = 0;
	sequence = draw = 0;
	FUZZ_CHECK(session_table_init(&table, OWN_SESSION, NODES, ++draw));
	for (int i = 0; i < DATAGRAMS_MAX && input.size > 0; i++)
	{
		switch (fuzz_below(&input, 8))
		{
			case 0:				/* noise */
				receive(&config, input.data, input.size);
				input.size = 0;
				break;
			case 1:				/* once more */
				if (sent_count > 0)
				{
					int			which = fuzz_below(&input, sent_count);

					receive(&config, sent[which], sent_lengths[which]);
				}
				break;
			case 2:
				(void) session_renew_challenge(&table, fuzz_below(&input, NODES + 1), ++draw);
				break;
			default:
				receive_message(&input, &config);
				break;
		}
	}
	return 0;
}
