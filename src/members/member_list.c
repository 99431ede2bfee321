/*-------------------------------------------------------------------------
 *
 * member_list.c
 *		A membership with the addresses of its nodes, and its encoding as bytes.
 *
 *-------------------------------------------------------------------------
 */
#include "c.h"

#include "members/member_list.h"
#include "port/checksum.h"

#define MAGIC			"PGLNODES"
#define MAGIC_SIZE		8
#define CRC_SIZE		4

/* The sizes of what precedes the entries, and of an entry without its host. */
#define MEMBER_LIST_HEADER_SIZE	41
#define MEMBER_FIXED_SIZE		13

/* The constants of the 64-bit FNV-1a hash. */
#define DIGEST_BASIS	UINT64CONST(0xcbf29ce484222325)
#define DIGEST_PRIME	UINT64CONST(0x100000001b3)

uint64
member_list_digest(const PeerName *address)
{
	uint64		digest = (DIGEST_BASIS ^ address->port) * DIGEST_PRIME;

	for (const char *c = address->host; *c != '\0'; c++)
		digest = (digest ^ pg_ascii_tolower((unsigned char) *c)) * DIGEST_PRIME;
	return digest != 0 ? digest : 1;
}

void
member_list_from_setting(MemberList *list, const PeerList *peers, uint64 fingerprint)
{
	memset(list, 0, sizeof(*list));
	membership_from_setting(&list->membership, peers->count);
	list->membership.cluster_id = fingerprint;
	for (int i = 0; i < peers->count; i++)
	{
		list->addresses[i] = peers->peers[i];
		list->membership.members[i].address = member_list_digest(&peers->peers[i]);
	}
}

/* Writes a little-endian number of "size" bytes at *at, and advances *at. */
static void
put(uint8 **at, uint64 value, int size)
{
	for (int i = 0; i < size; i++)
		*(*at)++ = (uint8) (value >> (8 * i));
}

/* Reads a little-endian number of "size" bytes at *at, and advances *at. */
static uint64
get(const uint8 **at, int size)
{
	uint64		value = 0;

	for (int i = 0; i < size; i++)
		value |= (uint64) *(*at)++ << (8 * i);
	return value;
}

size_t
member_list_encode(const MemberList *list, uint8 *bytes)
{
	const RaftMembership *membership = &list->membership;
	uint8	   *at = bytes;

	for (int i = 0; i < MAGIC_SIZE; i++)
		put(&at, MAGIC[i], 1);
	put(&at, MEMBER_LIST_VERSION, 1);
	put(&at, membership->count, 1);
	put(&at, membership->min_copies, 1);
	put(&at, membership->is_paused, 1);
	put(&at, membership->stamp.version, 4);
	put(&at, membership->stamp.term, 8);
	put(&at, membership->stamp.changed_term, 8);
	put(&at, membership->cluster_id, 8);
	put(&at, membership->stamp.author, 1);
	for (int i = 0; i < membership->count; i++)
	{
		const PeerName *address = &list->addresses[i];

		put(&at, membership->members[i].incarnation, 8);
		put(&at, membership->members[i].role, 1);
		put(&at, membership->members[i].wanted, 1);
		put(&at, address->port, 2);
		put(&at, strlen(address->host), 1);
		for (const char *c = address->host; *c != '\0'; c++)
			put(&at, *c, 1);
	}
	put(&at, checksum_of(bytes, at - bytes), CRC_SIZE);
	return at - bytes;
}

/*
 * Returns true if a host may contain this character.  The set is small because hosts go into connection
 * strings, shell commands and messages.
 */
static bool
is_host_character(uint8 c)
{
	return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
		(c != '\0' && strchr("._-:%", c) != NULL);
}

/*
 * Decodes one node's entry at *at, and advances *at.  Returns false if the entry goes beyond "end", or
 * its address is invalid.  *address must be all zeros before.
 */
static bool
decode_member(const uint8 **at, const uint8 *end, RaftMember *member, PeerName *address)
{
	int			length;

	if (end - *at < MEMBER_FIXED_SIZE)
		return false;
	member->incarnation = get(at, 8);
	member->role = (RaftNodeRole) get(at, 1);
	member->wanted = (RaftNodeRole) get(at, 1);
	address->port = (uint16) get(at, 2);
	length = (int) get(at, 1);
	if (length > PEER_HOST_MAX || end - *at < length || (length == 0) != (address->port == 0))
		return false;
	for (int i = 0; i < length; i++)
	{
		if (!is_host_character(**at))
			return false;
		address->host[i] = (char) get(at, 1);
	}
	member->address = length == 0 ? 0 : member_list_digest(address);
	return true;
}

uint32
member_list_checksum(const uint8 *bytes, size_t length)
{
	const uint8 *at = bytes + length - CRC_SIZE;

	return (uint32) get(&at, CRC_SIZE);
}

bool
member_list_decode(const uint8 *bytes, size_t length, MemberList *list)
{
	RaftMembership *membership = &list->membership;
	const uint8 *at;
	const uint8 *end;
	uint64		paused;

	if (length < MEMBER_LIST_HEADER_SIZE + CRC_SIZE || memcmp(bytes, MAGIC, MAGIC_SIZE) != 0)
		return false;
	at = end = bytes + length - CRC_SIZE;
	if (get(&at, CRC_SIZE) != checksum_of(bytes, length - CRC_SIZE))
		return false;
	at = bytes + MAGIC_SIZE;
	if (get(&at, 1) != MEMBER_LIST_VERSION)
		return false;

	memset(list, 0, sizeof(*list));
	membership->count = (int32) get(&at, 1);
	membership->min_copies = (int32) get(&at, 1);
	paused = get(&at, 1);
	membership->is_paused = paused != 0;
	membership->stamp.version = (uint32) get(&at, 4);
	membership->stamp.term = get(&at, 8);
	membership->stamp.changed_term = get(&at, 8);
	membership->cluster_id = get(&at, 8);
	membership->stamp.author = (int32) get(&at, 1);
	if (membership->count > RAFT_MAX_NODES || paused > 1)
		return false;
	for (int i = 0; i < membership->count; i++)
	{
		if (!decode_member(&at, end, &membership->members[i], &list->addresses[i]))
			return false;
	}
	return at == end && membership_is_valid(membership);
}
