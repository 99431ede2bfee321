/*-------------------------------------------------------------------------
 *
 * slot_list.c
 *		The list of the primary's replication slots, in the form in which it is written to WAL and to
 *		a file.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/pg_lzcompress.h"
#include "failover/slots/slot_list.h"
#include "port/checksum.h"

#define LIST_VERSION		1

/* No byte that pglz writes stands for more than so many. */
#define MOST_EXPANSION		128

#define NAME_CHARACTERS		"abcdefghijklmnopqrstuvwxyz0123456789_"

typedef struct ListHeader
{
	uint32		version;
	uint32		kind;
	XLogRecPtr	lsn;
	TimeLineID	timeline;
	uint32		count;
	uint64		cluster_id;
} ListHeader;

void
slot_list_encode(const SlotList *list, StringInfo bytes)
{
	ListHeader	header = {LIST_VERSION, list->kind, list->lsn, list->timeline, list->count, list->cluster_id};
	int			start = bytes->len;
	pg_crc32c	crc;

	appendBinaryStringInfo(bytes, (const char *) &header, sizeof(header));
	for (int i = 0; i < list->count; i++)
	{
		const ListedSlot *slot = &list->slots[i];

		appendBinaryStringInfo(bytes, (const char *) &slot->entry, sizeof(slot->entry));
		if (slot->entry.snapshot_size > 0)
			appendBinaryStringInfo(bytes, slot->snapshot, (int) slot->entry.snapshot_size);
	}
	crc = checksum_of(bytes->data + start, bytes->len - start);
	appendBinaryStringInfo(bytes, (const char *) &crc, sizeof(crc));
}

/*
 * Returns whether an entry's names are terminated, and the slot's name has only the characters that
 * PostgreSQL allows.  The check matters because the name becomes part of a path.
 */
static bool
has_valid_names(const SlotEntry *entry)
{
	const char *name = NameStr(entry->name);

	return memchr(name, '\0', NAMEDATALEN) != NULL &&
		memchr(NameStr(entry->plugin), '\0', NAMEDATALEN) != NULL &&
		name[0] != '\0' && name[strspn(name, NAME_CHARACTERS)] == '\0';
}

/*
 * Decodes "count" entries with their snapshots into "slots".  Returns whether they are valid and fill
 * the bytes exactly.
 */
static bool
decode_slots(const char *bytes, size_t size, ListedSlot *slots, uint32 count)
{
	for (uint32 i = 0; i < count; i++)
	{
		SlotEntry  *entry = &slots[i].entry;

		if (size < sizeof(*entry))
			return false;
		memcpy(entry, bytes, sizeof(*entry));
		size -= sizeof(*entry);
		if (size < entry->snapshot_size || !has_valid_names(entry))
			return false;
		slots[i].snapshot = bytes + sizeof(*entry);
		bytes = slots[i].snapshot + entry->snapshot_size;
		size -= entry->snapshot_size;
	}
	return size == 0;
}

const char *
slot_list_decode(const char *bytes, size_t size, SlotList *list)
{
	ListHeader	header;
	pg_crc32c	crc;

	memset(list, 0, sizeof(*list));
	if (size < sizeof(header) + sizeof(crc))
		return "it is too short";
	memcpy(&header, bytes, sizeof(header));
	if (header.version != LIST_VERSION)
		return "its version is not supported";
	size -= sizeof(crc);
	memcpy(&crc, bytes + size, sizeof(crc));
	if (!EQ_CRC32C(crc, checksum_of(bytes, size)))
		return "its checksum is incorrect";
	size -= sizeof(header);
	if ((header.kind != SLOT_LIST_COMPLETE && header.kind != SLOT_LIST_POSITIONS) ||
		header.count > size / sizeof(SlotEntry))
		return "its header is invalid";
	list->slots = palloc(sizeof(ListedSlot) * header.count);
	if (!decode_slots(bytes + sizeof(header), size, list->slots, header.count))
		return "it has an invalid entry";
	list->kind = header.kind;
	list->lsn = header.lsn;
	list->timeline = header.timeline;
	list->cluster_id = header.cluster_id;
	list->count = (int) header.count;
	return NULL;
}

bool
slot_list_pack(StringInfo bytes)
{
	int32		length = bytes->len;
	char	   *packed = palloc(PGLZ_MAX_OUTPUT(length));
	int32		packed_length = pglz_compress(bytes->data, length, packed, PGLZ_strategy_default);

	if (packed_length < 0)
		return false;
	resetStringInfo(bytes);
	appendBinaryStringInfo(bytes, (const char *) &length, sizeof(length));
	appendBinaryStringInfo(bytes, packed, packed_length);
	return true;
}

const char *
slot_list_unpack(const char *bytes, size_t *size)
{
	size_t		packed_length = *size - Min(*size, sizeof(int32));
	int32		length = 0;
	char	   *list;

	*size = 0;
	if (packed_length > 0)
		memcpy(&length, bytes, sizeof(length));
	if (length <= 0 || (size_t) length / MOST_EXPANSION > packed_length)
		return bytes;
	list = palloc(length);
	if (pglz_decompress(bytes + sizeof(length), (int32) packed_length, list, length, true) == length)
		*size = length;
	return list;
}

ListedSlot *
slot_list_find(const SlotList *list, const char *name)
{
	for (int i = 0; i < list->count; i++)
	{
		if (strcmp(NameStr(list->slots[i].entry.name), name) == 0)
			return &list->slots[i];
	}
	return NULL;
}
