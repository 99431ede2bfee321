/*-------------------------------------------------------------------------
 *
 * member_name.c
 *		What a member's walreceiver is called, and how it proves to be that member's.
 *
 * The walreceiver makes a name, and the walsender checks it.  Whoever tests a login
 * (peer/peer_probe.h) makes one, too.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "auth/auth.h"
#include "failover/peer/member_name.h"
#include "guc_values.h"
#include "shared/members.h"
#include "shared/shared_state.h"

#define SEPARATOR			' '
#define INCARNATION_MARK	':'
#define INCARNATION_DIGITS	16
#define HEX_DIGITS			"0123456789abcdef"

/* The name has no room to spare, so the serial number displaces the end of the tag. */
#define SERIAL_DIGITS		8
#define SHORT_TAG_LENGTH	(AUTH_PROOF_LENGTH - SERIAL_DIGITS)

StaticAssertDecl(sizeof(MEMBER_NAME_PREFIX "999: ") + INCARNATION_DIGITS + AUTH_PROOF_LENGTH <= NAMEDATALEN,
				 "application_name must hold the longest name");

/* Nobody leads in this term, so a probe's proof admits no stream. */
#define PROBE_TERM		0
#define PROBE_PREFIX	"probe_pg_leader_"

/* What is proved.  Released versions know only incarnation 0. */
static char *
make_statement(int32 follower, uint64 incarnation, int32 leader, uint64 term)
{
	char	   *statement = psprintf("pg_leader: node %d follows node %d in term " UINT64_FORMAT
									 " of cluster " UINT64_FORMAT,
									 follower, leader, term, members_current()->membership.cluster_id);

	return incarnation == 0 ? statement : psprintf("%s as incarnation " UINT64_FORMAT, statement, incarnation);
}

static char *
for_one_use(const char *statement, uint64 session, uint32 serial)
{
	return psprintf("%s by proof %u of session " UINT64_FORMAT, statement, serial, session);
}

static uint32
next_serial(void)
{
	uint32		serial;

	LWLockAcquire(shared_state->lock, LW_EXCLUSIVE);
	serial = ++shared_state->failover.proofs_made;
	LWLockRelease(shared_state->lock);
	return serial;
}

/* The caller's copy of the session may be old, and must not displace a later one. */
static bool
take_serial(int32 node_id, uint64 session, uint32 serial)
{
	TakenProof *last = &shared_state->failover.proofs_taken[node_id];
	bool		is_new;

	LWLockAcquire(shared_state->lock, LW_EXCLUSIVE);
	is_new = session == shared_state->published.peers[node_id].session &&
		(session != last->session || serial > last->serial);
	if (is_new)
		*last = (TakenProof)
	{
		session, serial
	};
	LWLockRelease(shared_state->lock);
	return is_new;
}

/* The workers have read the secrets again, but this process is no child of theirs. */
static bool
has_secret(void)
{
	auth_reload(guc_secret_file, DEBUG1);
	return auth_enabled();
}

static char *
make_name(const char *prefix, uint64 incarnation, const PublishedState *published, int32 leader, uint64 term)
{
	char		proof[AUTH_PROOF_LENGTH + 1];
	char	   *name = psprintf("%s%d", prefix, guc_node_id);
	char	   *statement = make_statement(guc_node_id, incarnation, leader, term);
	uint8		kind = published->peers[leader].proves_streams;
	uint32		serial;

	if (incarnation != 0)
		name = psprintf("%s%c%0*llx", name, INCARNATION_MARK, INCARNATION_DIGITS, (unsigned long long) incarnation);
	if (kind == PROOFS_NONE || !has_secret())
		return name;
	if (kind == PROOFS_FOR_TERM || term == PROBE_TERM)
		return auth_prove(statement, proof) ? psprintf("%s%c%s", name, SEPARATOR, proof) : name;
	serial = next_serial();
	if (!auth_prove(for_one_use(statement, published->peers[guc_node_id].session, serial), proof))
		return name;
	return psprintf("%s%c%0*x%.*s", name, SEPARATOR, SERIAL_DIGITS, serial, SHORT_TAG_LENGTH, proof);
}

char *
member_name_make(const PublishedState *published)
{
	return make_name(MEMBER_NAME_PREFIX, published->raft.incarnation, published,
					 published->raft.leader_id, published->raft.leader_term);
}

/* A probe counts for nothing, and its name has no room for an incarnation. */
char *
member_name_make_probe(const PublishedState *published, int32 target)
{
	return make_name(PROBE_PREFIX, 0, published, target, PROBE_TERM);
}

/* A stored membership may come to use any ID. */
static int32
id_limit(void)
{
	const RaftMembership *membership = &members_current()->membership;

	return membership_is_stored(membership) ? RAFT_MAX_NODES : membership->count;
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
	if (*end == INCARNATION_MARK && strspn(end + 1, HEX_DIGITS) == INCARNATION_DIGITS)
		end += 1 + INCARNATION_DIGITS;
	if (!isdigit((unsigned char) digits[0]) || (*end != '\0' && *end != SEPARATOR) || node_id < 0 ||
		node_id >= id_limit())
		return RAFT_NO_NODE;
	return (int32) node_id;
}

/* The length of "pg_leader_2". */
static size_t
short_length(const char *name)
{
	static const char ends[] = {INCARNATION_MARK, SEPARATOR, '\0'};

	return strcspn(name, ends);
}

uint64
member_name_incarnation(const char *name)
{
	const char *end = name + short_length(name);

	return *end == INCARNATION_MARK ? strtou64(end + 1, NULL, 16) : 0;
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

static bool
take_proof(int32 node_id, uint64 session, const char *statement, const char *proof)
{
	uint32		serial;

	if (strspn(proof, HEX_DIGITS) != AUTH_PROOF_LENGTH)
		return false;
	serial = (uint32) strtoul(psprintf("%.*s", SERIAL_DIGITS, proof), NULL, 16);
	return auth_is_proof(for_one_use(statement, session, serial), proof + SERIAL_DIGITS, SHORT_TAG_LENGTH) &&
		take_serial(node_id, session, serial);
}

/*
 * A member that was never heard may be down, and its name free to take: so it counts
 * as one of this version.  One of an earlier version is heard soon, and tries again.
 */
bool
member_name_is_genuine(const PublishedState *published, const char *name)
{
	bool		is_probe = member_name_node(name) == RAFT_NO_NODE;
	int32		node_id = is_probe ? member_name_probing_node(name) : member_name_node(name);
	const RaftPeerView *peer = &published->peers[node_id];
	const char *separator = strchr(name, SEPARATOR);
	uint8		kind = peer->priority >= 0 ? peer->proves_streams : PROOFS_FOR_ONE_USE;
	const char *statement;

	if (!has_secret() || kind == PROOFS_NONE)
		return true;
	if (separator == NULL)
		return false;
	statement = make_statement(node_id, member_name_incarnation(name), guc_node_id,
							   is_probe ? PROBE_TERM : published->raft.leader_term);
	if (is_probe || kind == PROOFS_FOR_TERM)
		return auth_is_proof(statement, separator + 1, AUTH_PROOF_LENGTH);
	return take_proof(node_id, peer->session, statement, separator + 1);
}

void
member_name_cut(char *name)
{
	name[short_length(name)] = '\0';
}
