/*-------------------------------------------------------------------------
 *
 * sql_findings.c
 *		The column "note" of pg_leader_status: gathers the facts, and joins what
 *		report/ and the processes of failover say.
 *
 * Runs in any backend, and in the HTTP worker.  It waits for nothing but
 * SharedState.lock, so that it is answered whatever the trouble is.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "config.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/commit/walsenders.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "sql/sql_findings.h"

/* A sentence loses its full stop; an empty one adds nothing. */
static void
append_sentence(StringInfo note, const char *sentence)
{
	if (sentence[0] == '\0')
		return;
	diagnosis_append(note, sentence);
	note->data[note->len - strlen(sentence)] = pg_tolower((unsigned char) sentence[0]);
	if (note->data[note->len - 1] == '.')
		note->data[--note->len] = '\0';
}

static void
append_missing_workers(StringInfo note)
{
	if (config_failover && shared_state_worker_pid(WORKER_FAILOVER) == 0)
		diagnosis_append(note, "the failover worker is not running, so this server is neither promoted nor demoted");
	if (config_on_leader_change[0] != '\0' && shared_state_worker_pid(WORKER_HOOK_RUNNER) == 0)
		diagnosis_append(note, "the hook runner is not running, so pg_leader.on_leader_change is not run; check max_worker_processes");
	if (config_http_name.port != 0 && shared_state_worker_pid(WORKER_HTTP) == 0)
		diagnosis_append(note, "the HTTP worker is not running");
}

AvailabilityFacts
sql_findings_availability_facts(const PublishedState *state, const RaftMembership *membership, uint64 now_ns)
{
	AvailabilityFacts facts = {
		.now_ns = now_ns,
		.node_id = config_node_id,
		.membership = membership,
		.view = &state->raft,
		.peers = state->peers,
		.life = lifecycle_read(),
		.has_failover_worker = shared_state_worker_pid(WORKER_FAILOVER) != 0,
		.has_lease = lease_cell_valid_term(&shared_state->lease, NULL) != 0,
		.commit_quorum = config_commit_quorum,
		.abandoned_commits = pg_atomic_read_u32(&shared_state->failover.abandoned)
	};

	for (int id = 0; id < membership->count; id++)
	{
		facts.statuses[id] = peer_status_read(&shared_state->failover.status_table, id);
		if (walsenders_flushed_by(id) != InvalidXLogRecPtr)
			facts.followers[id] = walsenders_is_catching_up(id) ? FOLLOWER_CATCHING_UP : FOLLOWER_STREAMING;
	}
	return facts;
}

MemberFacts
sql_findings_member_facts(const PublishedState *state, const RaftMembership *membership, uint64 now_ns)
{
	MemberFacts facts = {
		.now_ns = now_ns,
		.node_id = config_node_id,
		.has_database = config_failover || config_witness,
		.commit_quorum = config_commit_quorum,
		.membership = membership,
		.view = &state->raft,
		.peers = state->peers
	};

	return facts;
}

/*
 * The sentences of these topics may quote an error after a colon, and an error about a
 * connection string may quote a password.
 */
static void
drop_quotation(NoteTopic topic, char *sentence)
{
	char	   *colon = strstr(sentence, ": ");

	if (colon != NULL && (topic == NOTE_STANDBY || topic == NOTE_LOGIN || topic == NOTE_SLOT_WAL))
		*colon = '\0';
}

static char *
describe(const PublishedState *state, bool live, uint64 now_ns, bool is_public)
{
	StringInfoData note;
	KnownAddresses addresses;
	RaftMembership membership = members_current()->membership;
	MemberFacts facts = sql_findings_member_facts(state, &membership, now_ns);
	uint64		changes = 0;

	initStringInfo(&note);
	if (shared_state_read_addresses(&changes, &addresses) &&
		addresses.note[0] != '\0')
		diagnosis_append(&note, addresses.note);
	if (!live)
	{
		uint32		ticker_pid = shared_state_worker_pid(WORKER_TICKER);

		if (ticker_pid == 0)
			diagnosis_append(&note, "the ticker process is not running");
		else if (!state->valid || (uint32) state->ticker_pid != ticker_pid)
			diagnosis_append(&note, "the ticker process has not read the state file yet; the server log says whether another process holds the state directory");
		else
			diagnosis_append(&note, psprintf("the ticker process has not responded for %s",
											 diagnosis_duration(state->published_ns, now_ns)));
		return note.data;
	}

	(void) diagnosis_self(&note, &state->raft, state->peers, config_node_id, &membership, now_ns);
	member_notes_cluster(&note, &facts);
	if (state->room_errno != 0)
		diagnosis_append(&note, psprintf("the cluster might not survive the loss of a node because this one could not reserve room in its state directory: %s",
										 strerror(state->room_errno)));
	append_sentence(&note, state->conflict_note);

	for (NoteTopic topic = 0; topic < NOTE_TOPICS; topic++)
	{
		char		sentence[SHARED_NOTE_SIZE];

		/* What kept a standby from following is over with its promotion. */
		if (topic == NOTE_STANDBY && state->raft.data.state == RAFT_DATA_PRIMARY)
			continue;
		failover_note_get(topic, sentence);
		if (is_public)
			drop_quotation(topic, sentence);
		append_sentence(&note, sentence);
	}
	if (config_failover && consumer_gate_is_holding())
		append_sentence(&note, "Replication clients wait for WAL that is not known to be on a majority of the nodes.");
	append_missing_workers(&note);
	if (config_failover)
	{
		AvailabilityFacts availability = sql_findings_availability_facts(state, &membership, now_ns);

		availability_describe(&note, &availability);
	}
	if (state->raft.standing != RAFT_MEMBER || membership_is_stored(&membership))
		append_sentence(&note, state->state_note);
	if (state->raft.standing == RAFT_MEMBER && state->raft.leader_id == RAFT_NO_NODE)
		diagnosis_votes(&note, &state->raft, state->peers, config_node_id,
						&membership, now_ns);
	if (!state->settings_in_force)
	{
		diagnosis_append(&note, "conflicting settings; older values are in effect");
		append_sentence(&note, state->settings_detail);
	}
	return note.data;
}

char *
sql_findings_describe(const PublishedState *state, bool live, uint64 now_ns)
{
	return describe(state, live, now_ns, false);
}

char *
sql_findings_describe_public(const PublishedState *state, bool live, uint64 now_ns)
{
	return describe(state, live, now_ns, true);
}
