/*-------------------------------------------------------------------------
 *
 * fuzz_state.c
 *		A state file in which any bytes were changed, with the right checksums or with
 *		wrong ones.  It may name a member list, and the setting may be empty.
 *
 * Whatever it holds, the node gets a state with which its core starts, and which can be
 * written.
 *
 *-------------------------------------------------------------------------
 */
#include "test/server/state_file_fixture.h"
#include "fuzz.h"
#include "port/pg_crc32c.h"

/* Of a record: where its checksum is (state_record.h). */
#define CHECKSUM		1148

static void
change_record(FuzzInput *input, uint8 *record)
{
	int			what = fuzz_byte(input);
	pg_crc32c	crc;

	for (int left = what >> 2; left > 0; left--)
	{
		int			place = (fuzz_byte(input) | fuzz_byte(input) << 8) % STATE_RECORD_SIZE;

		record[place] = fuzz_byte(input);
	}
	if ((what & 3) == 0)
		return;
	INIT_CRC32C(crc);
	COMP_CRC32C(crc, record, CHECKSUM);
	FIN_CRC32C(crc);
	for (int i = 0; i < 4; i++)
		record[CHECKSUM + i] = (uint8) (crc >> (8 * i));
}

/* Does a core start with what was found? */
static void
start_core(int node_count, bool is_confirmed)
{
	const RaftConfig config = {
		.node_id = NODE_ID,
		.node_count = node_count,
		.session = 1,
		.timings = {
			.heartbeat_interval_ns = UINT64CONST(100000000),
			.election_timeout_min_ns = UINT64CONST(1000000000),
			.election_timeout_max_ns = UINT64CONST(1500000000),
			.priority = 100
		}
	};
	RaftNode   *node = calloc(1, raft_node_size());

	FUZZ_CHECK(raft_init(node, &config, &found, is_confirmed, 1, 1) == RAFT_OK);
	FUZZ_CHECK(raft_check(node) == NULL);
	free(node);
}

static void
clean_up(void)
{
	(void) end_group(NULL);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8 sound[STATE_FILE_SIZE];
	static MemberList peeked;
	bool		is_stored;
	uint8		image[STATE_FILE_SIZE];
	FuzzInput	input = {data, size};
	StateFile  *file;
	StateFileStatus status;
	int			cut = fuzz_byte(&input);
	int			node_count = (cut & 8) != 0 ? 0 : NODE_COUNT;
	int			home = open(".", O_RDONLY | O_DIRECTORY);

	setenv("CMOCKA_TEST_ABORT", "1", 1);
	if (scratch[0] == '\0')
	{
		if (access(FUZZ_FAST_FOLDER, W_OK) == 0)
			setenv("TMPDIR", FUZZ_FAST_FOLDER, 1);
		FUZZ_CHECK(begin_group(NULL) == 0);
		atexit(clean_up);
	}
	FUZZ_CHECK(begin_test(NULL) == 0);
	file = make_member();
	if ((cut & 4) != 0)
	{
		static MemberList list;
		RaftDurable durable = make_stored_state(11, 7, FINGERPRINT, 1, &list);

		FUZZ_CHECK(state_file_write(file, &durable, list.addresses));
	}
	if ((cut & 16) == 0)
		state_file_mirror(file);
	read_file(STATE_PATH, sound);

	memcpy(image, sound, sizeof(image));
	change_record(&input, image);
	change_record(&input, image + STATE_SLOT_SPACING);
	patch_file(image, sizeof(image), 0);
	if (cut >= 128)
		FUZZ_CHECK(truncate(STATE_PATH, (cut - 128) * 64) == 0);

	crash();
	is_stored = state_file_peek(DIRECTORY, NODE_ID, &peeked);
	file = open_file();
	status = load_as(file, NODE_ID, node_count, FINGERPRINT + (cut & 1), (cut & 2) != 0);
	FUZZ_CHECK(cut < 128 || status == STATE_DAMAGED);

	/* A copy's list is kept only to find the others, and is not preloaded. */
	FUZZ_CHECK(is_stored == (status != STATE_COPIED && membership_is_stored(&found.membership)));
	FUZZ_CHECK(status != STATE_COPIED || found.standing == RAFT_AMNESIAC);
	start_core(node_count, status == STATE_VALID);
	FUZZ_CHECK(status == STATE_VALID || state_file_write(file, &found, NULL));
	FUZZ_CHECK(fchdir(home) == 0);
	close(home);
	return 0;
}
