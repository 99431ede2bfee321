/*-------------------------------------------------------------------------
 *
 * fuzz_member.c
 *		The application_name of a client that replicates.
 *
 * Each name that PostgreSQL would count for a commit is known as that member's, and
 * only the proof that the member makes is taken for it.  An "@" at the end of the input
 * stands for the proof of node FOLLOWER.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

#include "test/server/error_fixture.h"
#include "test/server/shared_fixture.h"
#include "test/server/signer_fixture.h"
#include "failover/peer/member_name.h"
#include "fuzz.h"

#define LEADER		0
#define FOLLOWER	1

static PublishedState published;
static char genuine[NAMEDATALEN];

static void
set_up(void)
{
	static const char secret[] = "a secret for tests, known to everyone";
	static char path[MAXPGPATH];
	int			file = fileno(tmpfile());

	FUZZ_CHECK(write(file, secret, strlen(secret)) > 0);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", file);
	guc_secret_file = path;
	auth_load(path);

	published.raft.leader_id = LEADER;
	published.raft.leader_term = 7;
	for (int i = 0; i < guc_peers.count; i++)
		published.peers[i].proves_streams = PROOFS_FOR_ONE_USE;
	guc_node_id = FOLLOWER;
	strlcpy(genuine, member_name_make(&published), sizeof(genuine));
}

/* As SyncRepGetStandbyPriority() compares. */
static int32
counted_as(const char *name)
{
	for (int i = 0; i < guc_peers.count; i++)
	{
		if (pg_strcasecmp(name, psprintf(MEMBER_NAME_PREFIX "%d", i)) == 0)
			return i;
	}
	return RAFT_NO_NODE;
}

static void
check_name(char *name, const char *proof)
{
	int32		node_id = member_name_node(name);

	if (node_id != RAFT_NO_NODE)
	{
		const char *blank = strchr(name, ' ');

		FUZZ_CHECK(node_id >= 0 && node_id < guc_peers.count);
		FUZZ_CHECK(member_name_is_genuine(&published, name) ==
				   (node_id == FOLLOWER && blank != NULL && strcmp(blank + 1, proof) == 0));
		member_name_cut(name);
	}
	FUZZ_CHECK(counted_as(name) == RAFT_NO_NODE || counted_as(name) == node_id);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	char	   *name = fuzz_text(&input);
	int			length = (int) strlen(name);
	const char *proof;

	shared_fixture_begin();
	if (genuine[0] == '\0')
		set_up();
	guc_node_id = LEADER;
	memset(shared_state->failover.proofs_taken, 0, sizeof(shared_state->failover.proofs_taken));
	proof = strchr(genuine, ' ') + 1;
	if (length > 0 && name[length - 1] == '@')
		check_name(psprintf("%.*s%s", length - 1, name, proof), proof);
	else
		check_name(name, proof);
	shared_fixture_end();
	free(name);
	return 0;
}
