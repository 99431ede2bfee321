/*-------------------------------------------------------------------------
 *
 * fuzz_nodes.c
 *		Any bytes as a member list, with and without the right checksum.
 *
 * What is accepted is written again as the same bytes, and its hosts are safe in
 * a command.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "fuzz.h"
#include "members/member_list.h"
#include "port/pg_crc32c.h"

static void
decode(const uint8 *bytes, size_t length)
{
	static MemberList list;
	static uint8 again[MEMBER_LIST_MAX_SIZE];

	if (!member_list_decode(bytes, length, &list))
		return;
	FUZZ_CHECK(member_list_encode(&list, again) == length && memcmp(again, bytes, length) == 0);
	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		FUZZ_CHECK(strpbrk(list.addresses[i].host, " \t\n'\"\\$`;&|<>*=,/") == NULL);
		FUZZ_CHECK(membership_role(&list.membership, i) == RAFT_NODE_NONE || list.addresses[i].port != 0);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8	   *sealed = malloc(size + sizeof(pg_crc32c));
	pg_crc32c	crc;

	decode(data, size);

	INIT_CRC32C(crc);
	COMP_CRC32C(crc, data, size);
	FIN_CRC32C(crc);
	if (size > 0)
		memcpy(sealed, data, size);
	for (size_t i = 0; i < sizeof(crc); i++)
		sealed[size + i] = (uint8) (crc >> (8 * i));
	decode(sealed, size + sizeof(crc));
	free(sealed);
	return 0;
}
