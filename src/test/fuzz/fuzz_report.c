/*-------------------------------------------------------------------------
 *
 * fuzz_report.c
 *		Reports of keyed values, made up as a whole or behind a valid header.
 *
 * Whatever comes: nothing is read or written beyond its place, and a report that is accepted says the same when it
 * is encoded and decoded again.
 *
 *-------------------------------------------------------------------------
 */
#include "fuzz.h"
#include "wire/value_report.h"

static const WireConfig sender = {.node_id = 1};
static const WireConfig receiver = {.node_id = 0};

static void
receive(const uint8_t *datagram, size_t size)
{
	WireConfig	origin = sender;
	uint8_t		bytes[VALUE_REPORT_MAX_SIZE];
	WireHeader	header;
	ValueReport report;
	ValueReport again;

	if (value_report_decode(&receiver, datagram, size, &header, &report) != WIRE_OK)
		return;
	FUZZ_CHECK(report.from > 0 && report.from < RAFT_MAX_NODES && report.to == 0);
	origin.node_id = report.from;
	size = value_report_encode(&origin, &report, bytes);
	FUZZ_CHECK(value_report_decode(&receiver, bytes, size, &header, &again) == WIRE_OK);
	FUZZ_CHECK(memcmp(&report, &again, sizeof(report)) == 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const ValueReport empty = {.from = 1};
	size_t		length = VALUE_REPORT_HEADER_SIZE + size + WIRE_TAG_SIZE;
	uint8_t		header[VALUE_REPORT_MAX_SIZE];

	/* Of its own size, so that a byte too far is noticed. */
	uint8_t    *datagram = calloc(1, length);

	FUZZ_CHECK(datagram != NULL && value_report_encode(&sender, &empty, header) != 0);
	memcpy(datagram, header, VALUE_REPORT_HEADER_SIZE);
	memcpy(datagram + VALUE_REPORT_HEADER_SIZE, data, size);
	receive(datagram, length);
	receive(data, size);
	free(datagram);
	return 0;
}
