/*-------------------------------------------------------------------------
 *
 * member_name.c
 *		What a member's walreceiver is called, and how it proves to be that member's.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "auth.h"
#include "config.h"
#include "failover/member_name.h"

#define SEPARATOR	' '

/* Nobody leads in this term, so a probe's proof admits no stream. */
#define PROBE_TERM		0
#define PROBE_PREFIX	"probe_pg_leader_"

/* What is proved. */
static char *
make_statement(int32 follower, int32 leader, uint64 term)
{
	return psprintf("pg_leader: node %d follows node %d in term " UINT64_FORMAT
					" of cluster " UINT64_FORMAT,
					follower, leader, term, config_fingerprint);
}

/* The workers have read the secrets again, but this process is no child of theirs. */
static bool
has_secret(void)
{
	auth_reload(config_secret_file, DEBUG1);
	return auth_enabled();
}

static char *
make_name(const char *prefix, const PublishedState *published, int32 leader, uint64 term)
{
	char		proof[AUTH_PROOF_LENGTH + 1];

	if (!published->peers[leader].proves_streams || !has_secret() ||
		!auth_prove(make_statement(config_node_id, leader, term), proof))
		return psprintf("%s%d", prefix, config_node_id);
	return psprintf("%s%d%c%s", prefix, config_node_id, SEPARATOR, proof);
}

char *
member_name_make(const PublishedState *published)
{
	return make_name(MEMBER_NAME_PREFIX, published, published->raft.leader_id, published->raft.leader_term);
}

char *
member_name_make_probe(const PublishedState *published, int32 target)
{
	return make_name(PROBE_PREFIX, published, target, PROBE_TERM);
}

static int32
parse_name(const char *prefix, const char *name)
{
	const char *digits;
	char	   *end;
	long		node_id;

	if (name == NULL || pg_strncasecmp(name, prefix, strlen(prefix)) != 0)
		return RAFT_NO_NODE;
	digits = name + strlen(prefix);
	node_id = strtol(digits, &end, 10);
	if (!isdigit((unsigned char) digits[0]) || (*end != '\0' && *end != SEPARATOR) || node_id < 0 ||
		node_id >= config_peers.count)
		return RAFT_NO_NODE;
	return (int32) node_id;
}

int32
member_name_node(const char *name)
{
	return parse_name(MEMBER_NAME_PREFIX, name);
}

int32
member_name_probing_node(const char *name)
{
	return parse_name(PROBE_PREFIX, name);
}

/*
 * A member that was never heard may be down, and its name free to take: so it has
 * to prove itself.  One of an earlier version is heard soon, and tries again.
 */
bool
member_name_is_genuine(const PublishedState *published, const char *name)
{
	bool		is_probe = member_name_node(name) == RAFT_NO_NODE;
	int32		node_id = is_probe ? member_name_probing_node(name) : member_name_node(name);
	const RaftPeerView *peer = &published->peers[node_id];
	const char *separator = strchr(name, SEPARATOR);

	if (!has_secret() || (peer->priority >= 0 && !peer->proves_streams))
		return true;
	return separator != NULL &&
		auth_is_proof(make_statement(node_id, config_node_id, is_probe ? PROBE_TERM : published->raft.leader_term),
					  separator + 1);
}

void
member_name_cut(char *name)
{
	char	   *separator = strchr(name, SEPARATOR);

	if (separator != NULL)
		*separator = '\0';
}
