/*-------------------------------------------------------------------------
 *
 * sql_findings.c
 *		The view pg_leader_findings: gathers the facts, and lists what report/ derives from
 *		them and what other processes have posted.  See common/finding.h.
 *
 * Runs in any backend, and in the HTTP worker.  It waits for nothing but SharedState.lock, so that
 * it returns whatever is wrong with the node.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "common/connstr.h"
#include "common/remedy.h"
#include "common/server_files.h"
#include "failover/compare/compare.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/fit/assessment.h"
#include "failover/lifecycle/change_store.h"
#include "failover/peer/binding.h"
#include "failover/peer/rejoin_logins.h"
#include "failover/server/dismissal.h"
#include "funcapi.h"
#include "guc_values.h"
#include "internals/server_slot.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/periodic.h"
#include "process/publication.h"
#include "report/diagnosis.h"
#include "report/library.h"
#include "report/member_notes.h"
#include "report/node_names.h"
#include "report/shortage.h"
#include "shared/shared_state.h"
#include "sql/sql_findings.h"
#include "sql/sql_functions.h"
#include "sql/sql_row.h"
#include "utils/guc.h"

/* How long a dropped datagram of a peer is reported. */
#define DROP_RECENT_NS			(3 * CLOCK_NS_PER_S)

PG_FUNCTION_INFO_V1(pg_leader_get_findings);
PG_FUNCTION_INFO_V1(pg_leader_get_evidence);

/* ----------
 * Facts
 * ----------
 */

bool
sql_findings_estimate(const PublishedState *state, uint64 now_ns, FailoverEstimate *estimate)
{
	RaftMembership membership = members_current()->membership;
	AvailabilityFacts facts;
	ReadinessLack lack;

	if (!shared_state_is_live(state) || !replay_lag_estimate(state, estimate))
		return false;
	facts = availability_facts_gather(state, &membership, now_ns);
	facts.admits_slow_streams = true;
	lack = availability_readiness(&facts).lack;
	return lack == READINESS_COMPLETE || lack == READINESS_LACKS_PRIORITY;
}

MemberFacts
sql_findings_member_facts(const PublishedState *state, const RaftMembership *membership, uint64 now_ns)
{
	MemberFacts facts = {
		.now_ns = now_ns,
		.node_id = guc_node_id,
		.has_database = guc_failover || guc_witness,
		.commit_quorum = guc_commit_quorum,
		.membership = membership,
		.view = &state->raft,
		.peers = state->peers
	};

	return facts;
}

/*
 * What it means if a peer's datagrams are dropped for each reason.  Drops of duplicates, for a full queue, or of an
 * earlier run of the peer's workers are normal, and the remaining reasons cannot be attributed to a peer.
 */
static const struct
{
	const char *phrase;
	LoginFailure seen;
	FindingAction action;
}			drops[WIRE_DROP_REASONS] = {

	[WIRE_DROP_VERSION] = {"another version of pg_leader", LOGIN_FAILURE_NONE, ACTION_SHARE_VERSION},
	[WIRE_DROP_FINGERPRINT] = {
		"another cluster name or number of nodes", LOGIN_FAILURE_OTHER_CLUSTER, ACTION_SHARE_CLUSTER_NAME
	},
	[WIRE_DROP_ADDRESSEE] = {"addressed to another node", LOGIN_FAILURE_NONE, ACTION_READ_LOG},
	[WIRE_DROP_ADDRESS] = {"not from its address", LOGIN_FAILURE_NONE, ACTION_READ_LOG},
	[WIRE_DROP_TAG] = {"not signed with this node's secret", LOGIN_FAILURE_OTHER_SECRET, ACTION_SHARE_SECRET},
	[WIRE_DROP_MALFORMED] = {"malformed", LOGIN_FAILURE_NONE, ACTION_READ_LOG},
	[WIRE_DROP_CLONE] = {"two servers use its node ID", LOGIN_FAILURE_NONE, ACTION_OF(FINDING_NODE_ID_SHARED)}
};

/* Returns why a datagram of the peer was dropped recently, or WIRE_OK. */
static WireDrop
recent_drop(int peer_id, uint64 now_ns)
{
	ReceiverCounters *receiver = &shared_state->receiver;
	uint64		dropped_ns = pg_atomic_read_u64(&receiver->peer_drop_ns[peer_id]);
	WireDrop	drop = pg_atomic_read_u32(&receiver->peer_drop[peer_id]);

	return dropped_ns == 0 || clock_elapsed_ns(dropped_ns, now_ns) > DROP_RECENT_NS ? WIRE_OK : drop;
}

const char *
sql_findings_drop_reason(int peer_id, uint64 now_ns)
{
	return drops[recent_drop(peer_id, now_ns)].phrase;
}

/* ----------
 * Findings
 * ----------
 */

/*
 * Returns a copy of a sentence as a phrase, with a lower-case first letter and no full stop.  Other
 * processes post whole sentences, because they also write them to the server log.
 */
static char *
as_phrase(const char *sentence)
{
	char	   *phrase = pstrdup(sentence);
	size_t		length = strlen(phrase);

	phrase[0] = pg_tolower((unsigned char) phrase[0]);
	if (length > 0 && phrase[length - 1] == '.')
		phrase[length - 1] = '\0';
	return phrase;
}

/* Adds a finding whose text is made from a sentence, unless the sentence is empty. */
static void
add_sentence(Findings *findings, FindingCode code, int node_id, const char *sentence)
{
	if (sentence[0] != '\0')
		findings_add(findings, code, node_id, as_phrase(sentence));
}

/*
 * Adds the finding that another process has left in shared memory under the given topic, if there
 * is one.
 */
static void
add_posted(Findings *findings, NoteTopic topic)
{
	StoredNote	note = failover_note_read(topic);
	char	   *phrase;
	Finding		finding;

	if (note.sentence[0] == '\0')
		return;
	phrase = as_phrase(note.sentence);
	finding = finding_make(note.code, guc_node_id, pnstrdup(phrase, note.text_length));
	if (strlen(phrase) >= note.text_length + strlen(NOTE_SEPARATOR))
		finding.detail = phrase + note.text_length + strlen(NOTE_SEPARATOR);
	finding.other_id = note.other_id;
	finding.seen = note.seen;
	if (note.seen != LOGIN_FAILURE_NONE)
		finding.action = remedy_for_replication(note.seen);
	else if (note.action > ACTION_NONE)
		finding.action = note.action;
	findings_append(findings, finding);
}

/* Adds the finding that nothing commits, unless one in the list already says so, and knows more of the cause. */
static void
add_standstill(Findings *findings)
{
	for (int i = 0; i < findings->count; i++)
	{
		FindingCode code = findings->items[i].code;

		if (code == FINDING_COMMITS_WAITING || code == FINDING_TOO_FEW_VOTERS || code == FINDING_NO_LEASE ||
			code == FINDING_NO_PRIMARY_YET)
			return;
	}
	add_posted(findings, NOTE_STANDSTILL);
}

/*
 * Returns a phrase for why the Raft state in shared memory, which the ticker process publishes
 * there, is not current.
 */
static const char *
describe_ticker(const PublishedState *state, uint64 now_ns)
{
	uint32		ticker_pid = shared_state_worker_pid(WORKER_TICKER);

	if (ticker_pid == 0)
		return "the ticker process is not running";
	if (!state->valid || (uint32) state->ticker_pid != ticker_pid)
		return "the ticker process has not read the state file yet; the server log says whether another process "
			"holds the state directory";
	return psprintf("the ticker process has not responded for %s", diagnosis_duration(state->published_ns, now_ns));
}

/* Adds a finding for each worker that the settings call for, but that is not running. */
static void
add_missing_workers(Findings *findings)
{
	if (guc_failover && shared_state_worker_pid(WORKER_FAILOVER) == 0)
		findings_add(findings, FINDING_WORKER_DOWN, guc_node_id,
					 "the failover worker is not running, so this server is neither promoted nor demoted");
	if (guc_on_leader_change[0] != '\0' && shared_state_worker_pid(WORKER_HOOK_RUNNER) == 0)
		findings_add(findings, FINDING_WORKER_DOWN, guc_node_id,
					 "the hook runner is not running, so pg_leader.on_leader_change is not run; "
					 "check max_worker_processes");
	if (guc_http_name.port != 0 && shared_state_worker_pid(WORKER_HTTP) == 0)
		findings_add(findings, FINDING_WORKER_DOWN, guc_node_id, "the HTTP worker is not running");
}

/*
 * Adds a finding if a requested sslmode for the connections between the nodes is not in effect yet, or if the channel
 * binding is not.
 */
static void
add_awaited_tls(Findings *findings)
{
	const char *sslmode = GetConfigOption(AWAITED_SSLMODE_SETTING, true, false);

	if (sslmode != NULL && sslmode[0] != '\0')
		findings_add(findings, FINDING_SSLMODE_PENDING, guc_node_id,
					 psprintf("sslmode \"%s\" is not in effect until all running nodes accept it", sslmode));
	if ((guc_failover || guc_witness) && binding_is_missing())
		findings_add(findings, FINDING_LOGIN_UNBOUND, guc_node_id,
					 connstr_declines_binding(PrimaryConnInfo) ?
					 "its logins at other nodes have no channel binding, as primary_conninfo declines that" :
					 "its logins at other nodes have no channel binding until all members accept that");
}

/*
 * Adds a finding for each peer whose datagrams are being dropped.  These are only notices, because
 * anybody can send a datagram in a peer's name.
 */
static void
add_drops(Findings *findings, const RaftMembership *membership, uint64 now_ns)
{
	for (int id = 0; id < membership->count; id++)
	{
		ReceiverCounters *receiver = &shared_state->receiver;
		WireDrop	drop = recent_drop(id, now_ns);
		char		source[DROP_SOURCE_SIZE];
		Finding		finding;

		if (drops[drop].phrase == NULL || id == guc_node_id || membership_role(membership, id) == RAFT_NODE_NONE)
			continue;
		finding = finding_make(FINDING_DATAGRAMS_DROPPED, id, psprintf("datagrams from node %d are dropped", id));
		finding.detail = drops[drop].phrase;
		finding.other_id = id;
		finding.seen = drops[drop].seen;
		finding.action = drops[drop].action;
		if (drop == WIRE_DROP_ADDRESS &&
			change_try_copy(&receiver->source_changes, source, receiver->peer_source[id], sizeof(source)) &&
			source[0] != '\0')
		{
			finding.detail = psprintf("%s, but from %s", finding.detail, source);
			finding.seen = LOGIN_FAILURE_OTHER_ADDRESS;
			finding.action = ACTION_CORRECT_HOST_NAME;
			finding.argument = pstrdup(source);
		}
		findings_append(findings, finding);
	}
}

/*
 * Adds a finding if a cluster that has another secret is sending to this node.  It is a notice for the same reason,
 * unless a recovery has made this cluster.  The sender is then most likely a node of the former one.
 */
static void
add_other_cluster(Findings *findings, uint64 now_ns)
{
	ReceiverCounters *receiver = &shared_state->receiver;
	Stranger	stranger;
	Finding    *finding;

	if (!change_try_copy(&receiver->source_changes, &stranger, &receiver->stranger, sizeof(stranger)) ||
		stranger.at_ns == 0 || clock_elapsed_ns(stranger.at_ns, now_ns) > DROP_RECENT_NS)
		return;
	if (publication_follows_recovery())
		finding = findings_add(findings, FINDING_FORMER_CLUSTER_SENDS, guc_node_id,
							   "datagrams of the former cluster arrive, so there may be a second primary");
	else
	{
		finding = findings_add(findings, FINDING_OTHER_CLUSTER_SENDS, guc_node_id,
							   "datagrams of another cluster arrive, so this host may be a member of that one");
		finding->seen = LOGIN_FAILURE_OTHER_CLUSTER;
	}
	finding->detail = psprintf("they come from %s", stranger.host);
	finding->argument = pstrdup(stranger.host);
}

/* Adds a finding for each peer that has logged in for a rewind or clone since it was last heard. */
static void
add_rejoins(Findings *findings, const PublishedState *state, const RaftMembership *membership, uint64 now_ns)
{
	for (int id = 0; id < membership->count; id++)
	{
		if (id != guc_node_id && membership_role(membership, id) != RAFT_NODE_NONE)
			rejoin_logins_describe(findings, id, state->peers[id].last_heard_ns, now_ns);
	}
}

/*
 * Adds a finding if no replication slot is free for a clone, that is, a base backup for another
 * node.  A session's temporary slot counts as free, because it most likely belongs to a clone.  The
 * slots are read without their lock, which is good enough for a warning.
 */
void
sql_findings_add_clone_slot(Findings *findings)
{
	if (server_slot_any_is_available())
		return;
	findings_add(findings, FINDING_NO_SLOT_FOR_CLONE, guc_node_id,
				 psprintf("no node could be cloned from this one, as none of its %d replication slots is free",
						  server_slot_capacity()));
}

/* Returns the value of an integer setting, or 0 if this version of PostgreSQL lacks it. */
static int
get_integer(const char *name)
{
	const char *value = GetConfigOption(name, true, false);

	return value != NULL ? (int) strtol(value, NULL, 10) : 0;
}

/*
 * Adds a finding if only reserved connections are left, or none.  The session that asks does not count, so that
 * it does not cause the finding.
 */
static void
add_exhausted_connections(Findings *findings)
{
	int			reserved = get_integer("superuser_reserved_connections") + get_integer("reserved_connections");
	int			used = dismissal_count_other_clients();

	if (used >= MaxConnections - reserved)
		findings_add(findings, FINDING_CONNECTIONS_EXHAUSTED, guc_node_id,
					 psprintf("its connections are exhausted: %d are in use, max_connections is %d, and %d of those "
							  "are reserved", used, MaxConnections, reserved));
}

/*
 * Collects all findings of this node, which are the problems that it knows of itself and its
 * cluster, with nodes named only by their IDs.
 */
static Findings
gather(const PublishedState *state, bool live, uint64 now_ns)
{
	Findings	findings = {0};
	KnownAddresses addresses;
	RaftMembership membership = members_current()->membership;
	MemberFacts facts = sql_findings_member_facts(state, &membership, now_ns);
	uint64		changes = 0;

	if (shared_state_read_addresses(&changes, &addresses) && addresses.note[0] != '\0')
		findings_add(&findings, FINDING_ADDRESS_UNUSABLE, guc_node_id, pstrdup(addresses.note));
	if (!live)
	{
		findings_add(&findings, FINDING_TICKER_DOWN, guc_node_id, describe_ticker(state, now_ns));
		return findings;
	}

	diagnosis_self(&findings, &state->raft, state->peers, guc_node_id, &membership, now_ns);
	member_notes_cluster(&findings, &facts);
	if (state->room_errno != 0)
		findings_add(&findings, FINDING_STATE_DISK_FULL, guc_node_id,
					 psprintf("the cluster might not survive the loss of a node because this one could not reserve "
							  "room in its state directory: %s",
							  strerror(state->room_errno)));
	shortage_describe(&findings, &state->room, guc_node_id, now_ns);
	if (state->slow_sync_ns != 0)
		findings_add(&findings, FINDING_STATE_DISK_SLOW, guc_node_id,
					 psprintf("a failover would be slow because a sync in state directory \"%s\" takes %s",
							  guc_state_directory, diagnosis_duration(0, state->slow_sync_ns)));
	add_sentence(&findings, FINDING_BOOTSTRAP_CONFLICT, FINDING_NO_NODE, state->conflict_note);

	for (NoteTopic topic = 0; topic < NOTE_TOPICS; topic++)
	{
		/*
		 * Skip the finding about why this server, as a standby, did not
		 * follow the leader, once it is the primary.
		 */
		if (topic == NOTE_STANDBY && state->raft.data.state == RAFT_DATA_PRIMARY)
			continue;
		if (topic != NOTE_STANDSTILL)
			add_posted(&findings, topic);
	}
	if (guc_failover && consumer_gate_is_holding())
		findings_add(&findings, FINDING_CONSUMERS_WAITING, guc_node_id,
					 "replication clients wait for WAL that is not known to be on a majority of the nodes");
	add_missing_workers(&findings);
	periodic_describe(&findings);
	add_awaited_tls(&findings);
	if (guc_failover)
	{
		AvailabilityFacts availability = availability_facts_gather(state, &membership, now_ns);

		availability_describe(&findings, &availability);
		add_standstill(&findings);
		change_store_describe(&findings);
		replay_lag_describe(&findings, state, now_ns);
		compare_describe(&findings);
		assessment_describe(&findings);
		add_exhausted_connections(&findings);
		add_rejoins(&findings, state, &membership, now_ns);
		if (state->raft.data.state == RAFT_DATA_PRIMARY)
			sql_findings_add_clone_slot(&findings);
		if (state->raft.data.state == RAFT_DATA_PRIMARY && publication_is_withheld())
			findings_add(&findings, FINDING_UNPUBLISHED, guc_node_id,
						 "this recovered cluster is not published, so it archives nothing, and runs neither its hook "
						 "nor its subscriptions");
	}
	if (state->raft.standing != RAFT_MEMBER || membership_is_stored(&membership))
		add_sentence(&findings, FINDING_STATE_PROBLEM, guc_node_id, state->state_note);
	if (state->raft.standing == RAFT_MEMBER && state->raft.leader_id == RAFT_NO_NODE)
		diagnosis_votes(&findings, &state->raft, state->peers, guc_node_id, &membership, now_ns);
	if (!state->settings_in_force)
		findings_add(&findings, FINDING_SETTINGS_CONFLICT, guc_node_id,
					 psprintf("conflicting settings; older values are in effect%s%s",
							  state->settings_detail[0] != '\0' ? "; " : "", as_phrase(state->settings_detail)));
	add_drops(&findings, &membership, now_ns);
	add_other_cluster(&findings, now_ns);
	return findings;
}

static bool
is_set(const char *name)
{
	const char *value = GetConfigOption(name, true, false);

	return value != NULL && value[0] != '\0';
}

Findings
sql_findings_gather(const PublishedState *state, bool live, uint64 now_ns)
{
	Findings	findings = gather(state, live, now_ns);

	/*
	 * Add no node names to the texts for pg_leaderctl 0.4, which is
	 * recognized by not setting its version.  It adds the name to each node
	 * ID itself, and so would show the name twice.
	 */
	if (is_set(INVOKER_SETTING) && !is_set(CLIENT_VERSION_SETTING))
		return findings;
	for (int i = 0; i < findings.count; i++)
	{
		Finding    *finding = &findings.items[i];

		finding->text = node_names_add(finding->text);
		finding->detail = node_names_add(finding->detail);
	}
	return findings;
}

Datum
pg_leader_get_findings(PG_FUNCTION_ARGS)
{
	bool		live;
	PublishedState *state = sql_functions_read_state(&live);
	Findings	findings = sql_findings_gather(state, live, clock_now_ns());
	SqlRow		row;

	library_describe(&findings);
	sql_row_begin_set(fcinfo, &row);
	for (int i = 0; i < findings.count; i++)
	{
		const Finding *finding = &findings.items[i];

		sql_row_add_text(&row, finding_kinds[finding->code].name);
		sql_row_add_text(&row, severity_names[finding->severity]);
		sql_row_add_id(&row, finding->node_id);
		sql_row_add_foreign_text(&row, finding->text);
		sql_row_add_foreign_text(&row, finding->detail);
		sql_row_add_text(&row, remedy_text(finding, NULL));
		sql_row_put(&row);
	}
	return (Datum) 0;
}

void
sql_findings_put_evidence(SqlRow *row, const Finding *finding, const char *remedy)
{
	sql_row_add_text(row, finding_kinds[finding->code].name);
	sql_row_add_text(row, finding->check);
	sql_row_add_text(row, severity_names[finding->severity]);
	sql_row_add_id(row, finding->node_id);
	sql_row_add_id(row, finding->other_id);
	sql_row_add_text(row, login_failure_class(finding->seen));
	sql_row_add_text(row, remedy_action_name(finding->action));
	sql_row_add_text(row, remedy_action_name(finding->next_action));
	sql_row_add_foreign_text(row, finding->argument);
	sql_row_add_foreign_text(row, finding->text);
	sql_row_add_foreign_text(row, finding->detail);
	sql_row_add_foreign_text(row, remedy);
	sql_row_put(row);
}

Datum
pg_leader_get_evidence(PG_FUNCTION_ARGS)
{
	bool		live;
	PublishedState *state = sql_functions_read_state(&live);
	Findings	findings = sql_findings_gather(state, live, clock_now_ns());
	SqlRow		row;

	library_describe(&findings);
	sql_row_begin_set(fcinfo, &row);
	for (int i = 0; i < findings.count; i++)
		sql_findings_put_evidence(&row, &findings.items[i], remedy_text(&findings.items[i], NULL));
	return (Datum) 0;
}
