/*-------------------------------------------------------------------------
 *
 * value_report.h
 *		A signed datagram of keyed values, in which a node tells another what has no place in a message.
 *
 * The layout of a message (wire.h) is full, and cannot change without breaking a rolling upgrade.  A report can
 * grow, because a receiver skips the values whose keys it does not know.  A report may be lost, and earlier
 * versions get none, so nothing in it may matter to safety, and zero has to mean "not reported".
 *
 * A node sends reports only to a session that has shown that it reads them, since any other would count them as
 * dropped.  A session shows that by RaftMessage.reads_reports, or by sending a report.  A heartbeat has no room for
 * that flag, so a follower learns it from the report with which the leader answers its acknowledgement.
 * Version 1 of the layout has no room for it either, so there are no reports until the membership is stored.
 *
 * A report follows a message, and takes the next sequence number of the same session.  So it is protected against
 * replay as messages are; see session_check_report().  Each report has all values, and replaces the one before.
 *
 * These functions are pure, as those of wire.h are.  Numbers are unsigned and little-endian.
 *
 *	OFFSET	SIZE	MEANING
 *	0		4		magic, the characters "PGLR"
 *	4		4		version of the layout, VALUE_REPORT_VERSION, in the first byte; the rest is ignored
 *	8		4		from, the sender's ID
 *	12		4		to, the addressee's ID
 *	16		8		WireConfig.name_fingerprint
 *	24		8		sequence number within the sender's session
 *	32		8		from_session
 *	40		8		to_session
 *	48				values, each with a key of 2 bytes, a length of 1 byte, and that many bytes
 *	last	32		tag over all bytes before it; all zero: not signed
 *
 * The value of each key that this version knows is a number of up to 8 bytes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef VALUE_REPORT_H
#define VALUE_REPORT_H

#include "wire/wire.h"

#define VALUE_REPORT_VERSION		1
#define VALUE_REPORT_HEADER_SIZE	48

/* A report is small enough that no IPv6 network has to fragment it. */
#define VALUE_REPORT_MAX_SIZE		1200

/* New values are sent with this many messages in a row, and from then on once in each interval. */
#define VALUE_REPORT_COPIES			3
#define VALUE_REPORT_INTERVAL_NS	UINT64_C(5000000000)

/* A leader that has sent this many heartbeats, and no report, is taken to be of an earlier version. */
#define VALUE_REPORT_HEARTBEATS		20

/* The keys are part of the wire format.  A released one is never used for anything else. */
typedef enum ValueKey
{
	VALUE_CLEAR_PASSWORD = 1,	/* a ClearPassword */
	VALUE_STALE_RESULT = 2,		/* not zero: a periodic check has no current
								 * result */
	VALUE_HAS_ENDPOINT = 3,		/* not zero: it has data, and listens for HTTP */
	VALUE_PUBLISHED = 4			/* the number of a recovery that it knows to
								 * be published */
} ValueKey;

#define VALUE_KEYS		(VALUE_PUBLISHED + 1)

/* Whether a node's pg_hba.conf may ask the other nodes for their password in clear. */
typedef enum ClearPassword
{
	CLEAR_PASSWORD_UNTOLD = 0,	/* by a version before 0.6, or without a
								 * secret */
	CLEAR_PASSWORD_PENDING,		/* not known yet */
	CLEAR_PASSWORD_NEVER,
	CLEAR_PASSWORD_POSSIBLE
} ClearPassword;

typedef struct ValueReport
{
	int32_t		from;
	int32_t		to;
	uint64_t	sequence;
	uint64_t	from_session;
	uint64_t	to_session;
	uint64_t	values[VALUE_KEYS]; /* by key; the first is unused */
} ValueReport;

/* What the sender remembers of its reports to one peer.  It begins as zero. */
typedef struct ValuesSent
{
	ValueReport last;
	int			copies;
	uint64_t	at_ns;
} ValuesSent;

/* What the receiver knows of one peer's present session.  It begins as zero. */
typedef struct ValuesHeard
{
	uint64_t	session;
	bool		reads_reports;
	int			heartbeats;		/* while reads_reports is not known */
	uint64_t	sequence;		/* of its newest report */
} ValuesHeard;

/*
 * Writes the report as a datagram of up to VALUE_REPORT_MAX_SIZE bytes, and returns its length.  Returns 0 if sender
 * or addressee is invalid, or the tag could not be computed.
 */
extern size_t value_report_encode(const WireConfig *config, const ValueReport *report, uint8_t *datagram);

/* Returns true if the datagram has the magic and a possible length of a report.  Nothing else is verified. */
extern bool value_report_recognize(const uint8_t *datagram, size_t length);

/*
 * Verifies and decodes a report.  Returns WIRE_OK and fills in *report, or returns the reason to drop the datagram.
 * In either case *header is filled in as by wire_decode_header().
 */
extern WireDrop value_report_decode(const WireConfig *config, const uint8_t *datagram, size_t length,
									WireHeader *header, ValueReport *report);

/*
 * Returns whether this report is to be sent now, and if so records that it is.  "reader" is the addressee's last
 * session that is known to read reports, or 0.
 */
extern bool value_report_is_due(ValuesSent *sent, const ValueReport *report, uint64_t reader, uint64_t now_ns);

/*
 * Notes what a believed message shows of its sender.  Returns true if no report is to be expected of that sender, so
 * that all of its values are zero.
 */
extern bool value_report_observe(ValuesHeard *heard, const RaftMessage *message);

/* Notes a believed report.  Returns false if it has been overtaken by a newer one, so that its values do not count. */
extern bool value_report_take(ValuesHeard *heard, const ValueReport *report);

#endif							/* VALUE_REPORT_H */
