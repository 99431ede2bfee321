/*-------------------------------------------------------------------------
 *
 * member_name.c
 *		The application_name of a member's walreceiver, and how it proves to be that member's.
 *
 * The walreceiver makes a name, and the walsender checks it.  A process that tests a login
 * (peer/peer_probe.h) makes one too.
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
#define INCARNATION_SENTINEL	':'
#define INCARNATION_DIGITS	16
#define HEX_DIGITS			"0123456789abcdef"

/*
 * A single-use proof is a serial number followed by an authentication tag.  application_name has no room to
 * spare, so the tag is shortened by the digits of the number.
 */
#define SERIAL_DIGITS		8
#define SHORT_TAG_LENGTH	(AUTH_PROOF_LENGTH - SERIAL_DIGITS)

StaticAssertDecl(sizeof(MEMBER_NAME_PREFIX "999: ") + INCARNATION_DIGITS + AUTH_PROOF_LENGTH <= NAMEDATALEN,
				 "application_name must hold the longest name");

/*
 * The term for which a probe's proof is made.  No node leads in term 0, so that proof cannot be used for a
 * stream.
 */
#define PROBE_TERM		0
#define PROBE_PREFIX	"probe_pg_leader_"

/*
 * Returns the sentence that a standby signs with the cluster's secret, as proof that it is a member.  An
 * incarnation (the node's random identity) of 0 is left out, so that the sentence matches that of the released
 * versions, which know no other incarnation.
 */
static char *
make_statement(int32 follower, uint64 incarnation, int32 leader, uint64 term)
{
	char	   *statement = psprintf("pg_leader: node %d follows node %d in term " UINT64_FORMAT
									 " of cluster " UINT64_FORMAT,
									 follower, leader, term, members_current()->membership.cluster_id);

	return incarnation == 0 ? statement : psprintf("%s as incarnation " UINT64_FORMAT, statement, incarnation);
}

/*
 * Returns the statement that a standby signs, extended by the random number of its current start ("session") and
 * a serial number, which make the signature valid only once.
 */
static char *
for_one_use(const char *statement, uint64 session, uint32 serial)
{
	return psprintf("%s by proof %u of session " UINT64_FORMAT, statement, serial, session);
}

/* Returns the serial number for this node's next single-use proof of membership. */
static uint32
next_serial(void)
{
	uint32		serial;

	LWLockAcquire(shared_state->lock, LW_EXCLUSIVE);
	serial = ++shared_state->failover.proofs_made;
	LWLockRelease(shared_state->lock);
	return serial;
}

/*
 * Uses up the serial number of a node's single-use proof of membership.  Returns false if that or a greater
 * number was already accepted in the same session, or if "session", the random number of one start of the node,
 * is not the node's current one.  The session is checked again under the lock, because the caller's copy may be
 * stale, and must not displace the record of a later session.
 */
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

/*
 * Reads the cluster's secret from its file, and returns whether there is one.  The file has to be read here:
 * the workers reload it when it changes, but this process is not their child, and may have inherited an old
 * secret.
 */
static bool
has_secret(void)
{
	auth_reload(guc_secret_file, DEBUG1);
	return auth_enabled();
}

/*
 * Returns this node's application_name for a connection to "leader" in "term": the prefix, the node ID, the
 * incarnation (the node's random identity) unless it is 0, and the best kind of proof of membership, a signature
 * with the cluster's secret, that the other node can check.  The proof is left out if there is no secret.
 */
static char *
make_name(const char *prefix, uint64 incarnation, const PublishedState *published, int32 leader, uint64 term)
{
	char		proof[AUTH_PROOF_LENGTH + 1];
	char	   *name = psprintf("%s%d", prefix, guc_node_id);
	char	   *statement = make_statement(guc_node_id, incarnation, leader, term);
	uint8		kind = published->peers[leader].proves_streams;
	uint32		serial;

	if (incarnation != 0)
		name = psprintf("%s%c%0*llx", name, INCARNATION_SENTINEL, INCARNATION_DIGITS, (unsigned long long) incarnation);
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

/*
 * Makes the application_name of a probe, a connection that only tests the login.  It has no incarnation (the
 * node's random identity): the longer prefix leaves no room for one, and none is needed, as a probe does not
 * count towards commits.
 */
char *
member_name_make_probe(const PublishedState *published, int32 target)
{
	return make_name(PROBE_PREFIX, 0, published, target, PROBE_TERM);
}

/*
 * Returns the bound below which node IDs are reserved for members' application names.  With a stored membership,
 * as opposed to a fixed list in pg_leader.cluster, that covers all IDs, because any of them may come into use.
 */
static int32
id_limit(void)
{
	const RaftMembership *membership = &members_current()->membership;

	return membership_is_stored(membership) ? RAFT_MAX_NODES : membership->count;
}

/*
 * Returns the node ID in an application_name that consists of "prefix", an ID, and optionally the node's random
 * identity (incarnation) and a proof of membership.  Returns RAFT_NO_NODE for any other name.
 */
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
	if (*end == INCARNATION_SENTINEL && strspn(end + 1, HEX_DIGITS) == INCARNATION_DIGITS)
		end += 1 + INCARNATION_DIGITS;
	if (!isdigit((unsigned char) digits[0]) || (*end != '\0' && *end != SEPARATOR) || node_id < 0 ||
		node_id >= id_limit())
		return RAFT_NO_NODE;
	return (int32) node_id;
}

/*
 * Returns the length of a member's application_name without the node's random identity and the proof of
 * membership, that is, of a part such as "pg_leader_2".
 */
static size_t
short_length(const char *name)
{
	static const char ends[] = {INCARNATION_SENTINEL, SEPARATOR, '\0'};

	return strcspn(name, ends);
}

uint64
member_name_incarnation(const char *name)
{
	const char *end = name + short_length(name);

	return *end == INCARNATION_SENTINEL ? strtou64(end + 1, NULL, 16) : 0;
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
 * Checks a single-use signature ("proof") of the statement, and uses up its serial number.  Returns whether it
 * is valid and new.
 */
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
 * Returns whether an application_name really comes from the member that it names, by checking the signature in
 * it ("proof").  The kind of proof is the one that the member has announced.  A member that has never been heard
 * from (its priority is negative) may be down, so that an impostor could take its name.  It therefore has to
 * give the strongest kind.  If it really runs an earlier version, it is heard from soon, and its next attempt
 * succeeds.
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
