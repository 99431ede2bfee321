/*-------------------------------------------------------------------------
 *
 * value_report.c
 *		Encodes and decodes the reports of keyed values, and decides who gets them; see value_report.h.
 *
 *-------------------------------------------------------------------------
 */
#include <string.h>

#include "wire/value_report.h"

#include "wire/wire_bytes.h"

#define OFFSET_VERSION		4
#define OFFSET_FROM			8
#define OFFSET_TO			12
#define OFFSET_FINGERPRINT	16
#define OFFSET_SEQUENCE		24
#define OFFSET_FROM_SESSION	32
#define OFFSET_TO_SESSION	40

/* The key and the length that precede a value, and the greatest length of a number. */
#define KEY_SIZE			2
#define PREFIX_SIZE			(KEY_SIZE + 1)
#define NUMBER_SIZE			8

#define OVERHEAD			(VALUE_REPORT_HEADER_SIZE + WIRE_TAG_SIZE)

_Static_assert(OVERHEAD + VALUE_KEYS * (PREFIX_SIZE + NUMBER_SIZE) <= VALUE_REPORT_MAX_SIZE,
			   "all values must fit into one report");

static const uint8_t magic[OFFSET_VERSION] = {'P', 'G', 'L', 'R'};

size_t
value_report_encode(const WireConfig *config, const ValueReport *report, uint8_t *datagram)
{
	size_t		length = VALUE_REPORT_HEADER_SIZE;

	if (report->from != config->node_id || report->to < 0 || report->to >= RAFT_MAX_NODES || report->to == report->from)
		return 0;

	memset(datagram, 0, length);
	memcpy(datagram, magic, sizeof(magic));
	datagram[OFFSET_VERSION] = VALUE_REPORT_VERSION;
	put_number(datagram + OFFSET_FROM, 4, (uint32_t) report->from);
	put_number(datagram + OFFSET_TO, 4, (uint32_t) report->to);
	put_number(datagram + OFFSET_FINGERPRINT, 8, config->name_fingerprint);
	put_number(datagram + OFFSET_SEQUENCE, 8, report->sequence);
	put_number(datagram + OFFSET_FROM_SESSION, 8, report->from_session);
	put_number(datagram + OFFSET_TO_SESSION, 8, report->to_session);
	for (int key = 1; key < VALUE_KEYS; key++)
	{
		int			size = 0;

		for (uint64_t rest = report->values[key]; rest != 0; rest >>= 8)
			size++;
		if (size == 0)
			continue;
		put_number(datagram + length, KEY_SIZE, (uint32_t) key);
		datagram[length + KEY_SIZE] = (uint8_t) size;
		put_number(datagram + length + PREFIX_SIZE, size, report->values[key]);
		length += PREFIX_SIZE + (size_t) size;
	}
	length += WIRE_TAG_SIZE;
	return wire_put_tag(config, datagram, length) ? length : 0;
}

bool
value_report_recognize(const uint8_t *datagram, size_t length)
{
	return length >= OVERHEAD && length <= VALUE_REPORT_MAX_SIZE && memcmp(datagram, magic, sizeof(magic)) == 0;
}

/* Reads the values of known keys, and skips all others.  Returns false if the last value is cut off. */
static bool
get_values(const uint8_t *bytes, size_t left, uint64_t *values)
{
	while (left > 0)
	{
		uint64_t	key;
		size_t		size;

		if (left < PREFIX_SIZE || bytes[KEY_SIZE] > left - PREFIX_SIZE)
			return false;
		key = get_number(bytes, KEY_SIZE);
		size = bytes[KEY_SIZE];
		if (key != 0 && key < VALUE_KEYS && size <= NUMBER_SIZE)
			values[key] = get_number(bytes + PREFIX_SIZE, (int) size);
		bytes += PREFIX_SIZE + size;
		left -= PREFIX_SIZE + size;
	}
	return true;
}

/* Reads a node ID.  Returns RAFT_NO_NODE for one that no cluster can have. */
static int32_t
get_node(const uint8_t *field)
{
	uint64_t	id = get_number(field, 4);

	return id < RAFT_MAX_NODES ? (int32_t) id : RAFT_NO_NODE;
}

WireDrop
value_report_decode(const WireConfig *config, const uint8_t *datagram, size_t length,
					WireHeader *header, ValueReport *report)
{
	memset(header, 0, sizeof(*header));
	header->from = header->to = RAFT_NO_NODE;
	if (!value_report_recognize(datagram, length))
		return WIRE_DROP_MAGIC;
	header->version = datagram[OFFSET_VERSION];
	if (header->version != VALUE_REPORT_VERSION)
		return WIRE_DROP_VERSION;

	if (get_node(datagram + OFFSET_FROM) != config->node_id)
		header->from = get_node(datagram + OFFSET_FROM);
	header->to = get_node(datagram + OFFSET_TO);
	header->fingerprint = get_number(datagram + OFFSET_FINGERPRINT, 8);
	header->sequence = get_number(datagram + OFFSET_SEQUENCE, 8);
	if (header->fingerprint != config->name_fingerprint)
		return WIRE_DROP_FINGERPRINT;
	if (header->to != config->node_id)
		return WIRE_DROP_ADDRESSEE;
	if (header->from == RAFT_NO_NODE)
		return WIRE_DROP_SENDER;
	if (!wire_check_tag(config, datagram, length))
		return WIRE_DROP_TAG;

	memset(report, 0, sizeof(*report));
	report->from = header->from;
	report->to = header->to;
	report->sequence = header->sequence;
	report->from_session = get_number(datagram + OFFSET_FROM_SESSION, 8);
	report->to_session = get_number(datagram + OFFSET_TO_SESSION, 8);
	return get_values(datagram + VALUE_REPORT_HEADER_SIZE, length - OVERHEAD, report->values) ?
		WIRE_OK : WIRE_DROP_MALFORMED;
}

bool
value_report_is_due(ValuesSent *sent, const ValueReport *report, uint64_t reader, uint64_t now_ns)
{
	if (reader == 0 || report->to_session != reader)
		return false;
	if (report->to_session != sent->last.to_session ||
		memcmp(report->values, sent->last.values, sizeof(report->values)) != 0)
		sent->copies = 0;
	if (sent->copies < VALUE_REPORT_COPIES)
		sent->copies++;
	else if (now_ns - sent->at_ns < VALUE_REPORT_INTERVAL_NS)
		return false;
	sent->last = *report;
	sent->at_ns = now_ns;
	return true;
}

/* Forgets what was known of a peer's previous session, since the new one may be of another version. */
static void
follow_session(ValuesHeard *heard, uint64_t session)
{
	if (heard->session == session)
		return;
	memset(heard, 0, sizeof(*heard));
	heard->session = session;
}

bool
value_report_observe(ValuesHeard *heard, const RaftMessage *message)
{
	follow_session(heard, message->from_session);
	if (message->reads_reports)
		heard->reads_reports = true;
	if (heard->reads_reports)
		return false;
	if (message->type != RAFT_MESSAGE_HEARTBEAT || heard->heartbeats == VALUE_REPORT_HEARTBEATS)
		return true;
	heard->heartbeats++;
	return false;
}

bool
value_report_take(ValuesHeard *heard, const ValueReport *report)
{
	follow_session(heard, report->from_session);
	heard->reads_reports = true;
	if (report->sequence < heard->sequence)
		return false;
	heard->sequence = report->sequence;
	return true;
}
