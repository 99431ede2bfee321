/*-------------------------------------------------------------------------
 *
 * test_member_list.c
 *		Unit tests of a member list's layout as bytes.
 *
 * If this broke, a node could lose its stored membership in an upgrade, or take a
 * host name that is not safe in a command or a connection string.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "members/member_list.h"
#include "port/pg_crc32c.h"

static MemberList list;
static MemberList decoded;
static uint8 bytes[MEMBER_LIST_MAX_SIZE + 1];

static void
add(int id, const char *host, RaftNodeRole role, RaftNodeRole wanted)
{
	strlcpy(list.addresses[id].host, host, sizeof(list.addresses[id].host));
	list.addresses[id].port = 0x1500 + id;
	list.membership.members[id].address = member_list_digest(&list.addresses[id]);
	list.membership.members[id].incarnation = 0x70 + id;
	list.membership.members[id].role = role;
	list.membership.members[id].wanted = wanted;
	list.membership.count = id + 1;
}

/* Node 1 is unused. */
static int
set_up(void **state)
{
	memset(&list, 0, sizeof(list));
	list.membership.cluster_id = 0xc1;
	list.membership.stamp.term = 9;
	list.membership.stamp.changed_term = 8;
	list.membership.stamp.version = 7;
	list.membership.stamp.author = 2;
	list.membership.min_copies = 1;
	list.membership.is_paused = true;
	add(0, "a", RAFT_NODE_REPLICA, RAFT_NODE_WITNESS);
	add(2, "::1", RAFT_NODE_VOTER, RAFT_NODE_VOTER);
	return 0;
}

/* Decode the bytes with a checksum that fits them. */
static bool
decode_sealed(size_t length)
{
	pg_crc32c	crc;

	INIT_CRC32C(crc);
	COMP_CRC32C(crc, bytes, length - 4);
	FIN_CRC32C(crc);
	for (int i = 0; i < 4; i++)
		bytes[length - 4 + i] = (uint8) (crc >> (8 * i));
	return member_list_decode(bytes, length, &decoded);
}

static void
test_layout(void **state)
{
	static const uint8 golden[] = {
		'P', 'G', 'L', 'N', 'O', 'D', 'E', 'S', 1, 3, 1, 1, 7, 0, 0, 0,
		9, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0, 0, 0, 0, 0, 0xc1, 0, 0, 0, 0, 0, 0, 0, 2,
		0x70, 0, 0, 0, 0, 0, 0, 0, 1, 2, 0x00, 0x15, 1, 'a',
		0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
		0x72, 0, 0, 0, 0, 0, 0, 0, 3, 3, 0x02, 0x15, 3, ':', ':', '1'
	};
	size_t		length = member_list_encode(&list, bytes);

	assert_int_equal(length, sizeof(golden) + 4);
	assert_memory_equal(bytes, golden, sizeof(golden));
	assert_true(member_list_decode(bytes, length, &decoded));
	assert_memory_equal(&decoded, &list, sizeof(list));
	assert_true(decode_sealed(length));
}

static void
test_longest_list(void **state)
{
	char		host[PEER_HOST_MAX + 1] = "";

	memset(host, 'h', PEER_HOST_MAX);
	for (int id = 0; id < RAFT_MAX_NODES; id++)
		add(id, host, RAFT_NODE_VOTER, RAFT_NODE_VOTER);
	assert_int_equal(member_list_encode(&list, bytes), MEMBER_LIST_MAX_SIZE);
	assert_true(member_list_decode(bytes, MEMBER_LIST_MAX_SIZE, &decoded));
	assert_memory_equal(&decoded, &list, sizeof(list));
}

static void
test_damage(void **state)
{
	size_t		length = member_list_encode(&list, bytes);

	for (size_t i = 0; i < length; i++)
	{
		assert_false(member_list_decode(bytes, i, &decoded));
		bytes[i] ^= 1;
		assert_false(member_list_decode(bytes, length, &decoded));
		bytes[i] ^= 1;
	}
	assert_false(decode_sealed(length + 1));
	assert_false(decode_sealed(length - 1));
}

static void
test_invalid_contents(void **state)
{
	static const struct
	{
		int			offset;
		uint8		value;
	}			faults[] = {
		{8, 2},					/* a later layout */
		{9, RAFT_MAX_NODES + 1},
		{10, 0},				/* min_copies */
		{11, 2},				/* paused */
		{12, 0},				/* not stored */
		{40, 0},				/* the author is no voter */
		{49, RAFT_NODE_VOTER + 1},
		{50, RAFT_NODE_NONE},	/* wanted below the role */
		{52, 0},				/* a host without a port */
		{53, 254},				/* length of the host */
		{54, '\''}, {54, ' '}, {54, '$'}, {54, '\0'}
	};

	for (int i = 0; i < (int) lengthof(faults); i++)
	{
		size_t		length = member_list_encode(&list, bytes);

		bytes[faults[i].offset] = faults[i].value;
		assert_false(decode_sealed(length));
	}
}

static void
test_digest(void **state)
{
	PeerName	lower = {"host", 1};
	PeerName	upper = {"HOST", 1};

	assert_int_equal(member_list_digest(&lower), member_list_digest(&upper));
	upper.port = 2;
	assert_int_not_equal(member_list_digest(&lower), member_list_digest(&upper));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_layout, set_up),
		cmocka_unit_test_setup(test_longest_list, set_up),
		cmocka_unit_test_setup(test_damage, set_up),
		cmocka_unit_test_setup(test_invalid_contents, set_up),
		cmocka_unit_test(test_digest),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
