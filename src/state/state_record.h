/*-------------------------------------------------------------------------
 *
 * state_record.h
 *		The format of the state file: encodes and decodes a record, and chooses between the file's two.
 *
 * These functions are pure: they do no I/O, allocate nothing, and raise no errors.  The ticker uses
 * them, and so does pg_leaderctl.
 *
 * The file has STATE_FILE_SIZE bytes: two slots, STATE_SLOT_SPACING bytes
 * apart, so that no disk's sector and no page of memory holds parts of both.
 * Each begins with one record; the rest is zero.  Numbers are unsigned and
 * little-endian, those marked "signed" are two's complement.
 *
 *	OFFSET	SIZE	MEANING
 *	0		8		magic, the characters "PGLSTATE"
 *	8		4		version of the layout, 1 or 2
 *	12		4		node id
 *	16		4		node count, 1 ... RAFT_MAX_NODES
 *	20		4		vote, signed: a node id, -1: none, -2: spoiled
 *	24		8		fingerprint of the cluster: hash of its name and node count
 *	32		8		inode number of the file that the record was written to
 *	40		8		birth time of that file in ns since 1970; 0: not known
 *	48		8		generation, from 1
 *	56		8		term, below RAFT_TERM_LIMIT
 *	64		8		longest promise that may be in force, in ns
 *	72		4		standing, RaftStanding
 *	76		4		1: the data is not whole; else 0
 *	80		1024	by node id, 8 bytes each: the greatest generation that was
 *					seen of that node's records; 0: none, and for the node
 *					itself and ids from the node count on
 *	1104	8		if the data is not whole: the timeline of RaftDataMark.bound; 0: not known
 *	1112	8		the LSN of that bound
 *	1120	28		kept free, zero
 *	1148	4		CRC-32C over the bytes 0 ... 1147
 *	1152			end
 *
 * Version 2 is written exactly when the node has a stored membership.  It differs in:
 *
 *	16		4		number of node IDs in the membership
 *	24		8		cluster ID
 *	1120	8		the node's incarnation
 *	1128	8		stamp: term
 *	1136	4		stamp: version, from 1
 *	1140	4		the CRC with which the member list ends (member_list.h)
 *	1144	1		stamp: author
 *	1145	1		which file holds that list, 0 or 1 (member_file.h)
 *	1146	2		kept free, zero
 *
 * The term and author in the member file may be older than those here, because a new leader changes
 * only the record.
 *
 * Releases without failover take a record that says "the data is not whole" for a damaged one.  The
 * node has then lost its state, and does not vote, which is safe.
 *
 * Magic, version, CRC and the record's size keep their place in every
 * version, so that a record of a later version is told apart from a damaged
 * one.
 *
 * A record is longer than a disk's sector may be, and a crash may leave any
 * part of it written.  The CRC finds that out, and the other slot holds the
 * confirmed state.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_RECORD_H
#define PG_LEADER_STATE_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "common/server_files.h"
#include "raft/raft.h"

/* Versions of the layout: without a stored membership, and with one. */
#define STATE_RECORD_VERSION_SETTING	1
#define STATE_RECORD_VERSION	2

/* The size of a record, which is the same in every version. */
#define STATE_RECORD_SIZE		1152

#define STATE_SLOT_SPACING		4096
#define STATE_SLOT_COUNT		2
#define STATE_FILE_SIZE			(STATE_SLOT_COUNT * STATE_SLOT_SPACING)

/* Identifies the member file (member_file.h) that belongs to a record. */
typedef struct StateListPlace
{
	int32_t		number;			/* of the file, 0 or 1 */
	uint32_t	checksum;
} StateListPlace;

/*
 * A decoded state record.  Of durable.membership, the file holds only the stamp's term, version and
 * author; the rest is in the member file.
 */
typedef struct StateRecord
{
	int32_t		node_id;		/* below node_count, unless the membership is
								 * stored */
	int32_t		node_count;		/* 1 ... RAFT_MAX_NODES */
	uint64_t	fingerprint;	/* of pg_leader.cluster, or the ID of a stored
								 * membership */
	uint64_t	inode;			/* of the state file */
	uint64_t	birth_ns;		/* of the state file; 0 if not known */
	StateListPlace list;		/* all zero unless the membership is stored */
	RaftDurable durable;
} StateRecord;

/* The result of decoding one of the file's two slots. */
typedef enum StateRecordStatus
{
	STATE_RECORD_OK = 0,
	STATE_RECORD_SHORT,			/* the file ends before the record does */
	STATE_RECORD_EMPTY,			/* nothing but zeros */
	STATE_RECORD_MAGIC,			/* not a record of pg_leader */
	STATE_RECORD_CHECKSUM,		/* damaged, or torn by a crash */
	STATE_RECORD_NEWER,			/* sound, but of a later version of pg_leader */
	STATE_RECORD_RANGE			/* sound, but no version of pg_leader writes
								 * such values */
} StateRecordStatus;

typedef struct StateSlot
{
	StateRecordStatus status;
	StateRecord record;			/* all zero unless status is STATE_RECORD_OK */
} StateSlot;

/* Which of the two slots holds the record to use.  The first two values are the slot's index. */
typedef enum StateChoice
{
	STATE_CHOICE_FIRST = 0,
	STATE_CHOICE_SECOND = 1,
	STATE_CHOICE_UNREADABLE,	/* neither can be read */
	STATE_CHOICE_CONTRADICTION, /* both can be read, but they contradict each
								 * other */
	STATE_CHOICE_NEWER			/* one is of a later version, and may hold a
								 * later vote than the other */
} StateChoice;

/* Returns true if every field of the record is in its range.  Only such a record may be encoded. */
extern bool state_record_is_valid(const StateRecord *record);

/* Encodes a record as STATE_RECORD_SIZE bytes. */
extern void state_record_encode(const StateRecord *record, uint8_t *bytes);

/*
 * Decodes the record at the beginning of "length" bytes into *slot.  Whatever the bytes are, *slot is
 * filled in completely, and a record with the status STATE_RECORD_OK is valid.
 */
extern void state_record_decode(const uint8_t *bytes, size_t length,
								StateSlot *slot);

/* Returns which of the file's two slots holds the newest record, or why neither can be used. */
extern StateChoice state_record_choose(const StateSlot *first,
									   const StateSlot *second);

/*
 * Returns true if a membership, which was decoded from a member list with that CRC, is the one that the record names.
 * It then has the term and author of the record, which may be newer.
 */
extern bool state_record_adopt_list(const StateRecord *record, uint32_t checksum, RaftMembership *membership);

/* Returns a constant string that describes the status of a slot, for messages. */
extern const char *state_record_status_name(StateRecordStatus status);

#endif							/* PG_LEADER_STATE_RECORD_H */
