/*-------------------------------------------------------------------------
 *
 * documents.c
 *		Writes the JSON documents of /patroni and /cluster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/server/walsenders.h"
#include "guc_values.h"
#include "http/documents.h"
#include "mb/pg_wchar.h"
#include "postmaster/postmaster.h"
#include "report/availability.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "sql/sql_address.h"
#include "sql/sql_findings.h"
#include "sql/sql_readiness.h"
#include "utils/guc.h"
#include "utils/json.h"
#include "utils/timestamp.h"

/* ----------
 * Writing JSON
 *
 * In these functions, "key" is NULL for the outermost value, and for the elements of an array.
 * ----------
 */

/*
 * Appends what precedes a JSON value: a comma unless it is the first of its object or array, and its
 * key.
 */
static void
begin_value(StringInfo out, const char *key)
{
	if (out->len > 0 && strchr("{[", out->data[out->len - 1]) == NULL)
		appendStringInfoString(out, ", ");
	if (key != NULL)
		appendStringInfo(out, "\"%s\": ", key);
}

/* Begins a JSON object or array.  "bracket" is '{' or '['; the caller appends the closing bracket. */
static void
json_open(StringInfo out, const char *key, char bracket)
{
	begin_value(out, key);
	appendStringInfoChar(out, bracket);
}

/*
 * Appends a JSON string, with a question mark for each byte that is not valid UTF-8.  The text may
 * be a node's summary of its problems, which can quote paths in any encoding, and may have been cut
 * off within a character.
 */
static void
json_add_text(StringInfo out, const char *key, const char *text)
{
	char	   *valid = pstrdup(text);
	int			length = strlen(valid);

	for (int i = 0; (i += pg_encoding_verifymbstr(PG_UTF8, valid + i, length - i)) < length;)
		valid[i] = '?';
	begin_value(out, key);
	escape_json(out, valid);
}

static void
json_add_number(StringInfo out, const char *key, uint64 number)
{
	begin_value(out, key);
	appendStringInfo(out, UINT64_FORMAT, number);
}

static void
json_add_bool(StringInfo out, const char *key, bool value)
{
	begin_value(out, key);
	appendStringInfoString(out, value ? "true" : "false");
}

static void
json_add_null(StringInfo out, const char *key)
{
	begin_value(out, key);
	appendStringInfoString(out, "null");
}

/* Appends a timestamp in UTC, in the form in which Python prints it.  A time of 0 becomes null. */
static void
json_add_time(StringInfo out, const char *key, TimestampTz time)
{
	struct pg_tm parts;
	fsec_t		microseconds;

	if (time == 0 || timestamp2tm(time, NULL, &parts, &microseconds, NULL, NULL) != 0)
		json_add_null(out, key);
	else
		json_add_text(out, key, psprintf("%04d-%02d-%02d %02d:%02d:%02d.%06d+00:00",
										 parts.tm_year, parts.tm_mon, parts.tm_mday,
										 parts.tm_hour, parts.tm_min, parts.tm_sec, microseconds));
}

/* ----------
 * /patroni
 * ----------
 */

static const char *
own_state(const NodeStatus *status)
{
	if (status->published == NULL)
		return lifecycle_states[status->state].name;
	return status->is_stopping ? "stopping" : status->is_running ? "running" : "starting";
}

/*
 * Returns this node's "role" in /patroni.  Only a node that accepts writes is called "primary", so
 * that there is at most one at a time.  Another node that is out of recovery is "promoted" or
 * "demoted".
 */
static const char *
own_role(const NodeStatus *status)
{
	if (guc_witness)
		return "witness";
	if (!guc_failover)
		return status->is_leader ? "leader" : "follower";
	if (status->published == NULL || status->in_recovery)
		return "replica";
	if (status->is_primary)
		return "primary";
	return status->state == SERVER_PROMOTING || status->state == SERVER_AWAITING_QUORUM ? "promoted" : "demoted";
}

static void
add_xlog(StringInfo out, const NodeStatus *status)
{
	json_open(out, "xlog", '{');
	if (status->in_recovery)
	{
		json_add_number(out, "received_location", status->lsn);
		json_add_number(out, "replayed_location", status->replayed_lsn);
		json_add_time(out, "replayed_timestamp", status->replayed_at);
		json_add_bool(out, "paused", status->is_replay_paused);
	}
	else
		json_add_number(out, "location", status->lsn);
	appendStringInfoChar(out, '}');
}

/*
 * Appends the array "replication", which lists the members that stream from this primary, unless there
 * are none.
 */
static void
add_replication(StringInfo out)
{
	int			count = 0;

	for (int id = 0; id < members_count(); id++)
	{
		if (walsenders_sent_to(id) == InvalidXLogRecPtr)
			continue;
		if (count++ == 0)
			json_open(out, "replication", '[');
		json_open(out, NULL, '{');
		json_add_text(out, "application_name", node_status_name(id));
		json_add_text(out, "client_addr", members_address(id)->host);
		json_add_text(out, "state", walsenders_is_catching_up(id) ? "catchup" : "streaming");
		json_add_text(out, "sync_state", node_status_is_sync(id) ? "sync" :
					  node_status_is_quorum(id) ? "quorum" : "async");
		json_add_number(out, "sync_priority", node_status_is_quorum(id));
		appendStringInfoChar(out, '}');
	}
	if (count > 0)
		appendStringInfoChar(out, ']');
}

/* Appends a boolean key only if it is true, as Patroni does. */
static void
add_flag(StringInfo out, const char *key, bool value)
{
	if (value)
		json_add_bool(out, key, true);
}

/*
 * Appends the object "tags", unless there are no tags.  The values "true" and "false" become JSON
 * booleans, because Patroni reads its tags from YAML, in which these words are booleans.
 */
static void
add_tags(StringInfo out, const Tags *tags)
{
	if (tags->count == 0)
		return;
	json_open(out, "tags", '{');
	for (int i = 0; i < tags->count; i++)
	{
		if (strcmp(tags->values[i], "true") == 0 || strcmp(tags->values[i], "false") == 0)
			json_add_bool(out, tags->names[i], tags->values[i][0] == 't');
		else
			json_add_text(out, tags->names[i], tags->values[i]);
	}
	appendStringInfoChar(out, '}');
}

static void
add_server(StringInfo out, const NodeStatus *status)
{
	json_add_time(out, "postmaster_start_time", PgStartTime);
	json_add_number(out, "server_version", strtol(GetConfigOption("server_version_num", false, false), NULL, 10));
	json_add_text(out, "database_system_identifier", psprintf(UINT64_FORMAT, GetSystemIdentifier()));
	if (status->timeline != 0)
		json_add_number(out, "timeline", status->timeline);
	add_xlog(out, status);
	if (guc_failover && !status->in_recovery)
		add_replication(out);
	if (status->is_streaming)
		json_add_text(out, "replication_state", "streaming");
	add_flag(out, "sync_standby", status->is_sync);
	add_flag(out, "quorum_standby", status->is_quorum && !status->is_sync);
	add_flag(out, "pending_restart", status->pending_restart);
	add_flag(out, "pause", status->is_paused);
	add_flag(out, "cluster_unlocked", status->leader_id == RAFT_NO_NODE);
	json_add_number(out, "dcs_last_seen",
					status->leader_seen_at == 0 ? 0 : timestamptz_to_time_t(status->leader_seen_at));
}

static void
add_takeover(StringInfo out, Verdict verdict)
{
	json_add_text(out, "can_take_over", takeover_names[verdict.takeover]);
	if (verdict.takeover_reason != NULL)
		json_add_text(out, "take_over_reason", verdict.takeover_reason);
}

/* Appends the object "pg_leader", which has the keys that Patroni does not know. */
static void
add_own_keys(StringInfo out, const NodeStatus *status)
{
	json_open(out, "pg_leader", '{');
	json_add_text(out, "version", status->version);
	json_add_number(out, "node_id", guc_node_id);
	if (guc_failover)
		json_add_text(out, "server_state", lifecycle_states[status->state].name);
	if (status->leader_id != RAFT_NO_NODE)
		json_add_number(out, "leader_id", status->leader_id);
	if (status->published != NULL)
	{
		Findings	findings = sql_findings_gather(status->published, status->is_live, status->now_ns);

		json_add_number(out, "term", status->published->raft.term);
		json_add_text(out, "note", findings_public_note(&findings));
	}
	if (guc_failover && status->is_live)
		add_takeover(out, sql_readiness_own(status->published));
	appendStringInfoChar(out, '}');
}

void
documents_node(StringInfo out, const NodeStatus *status)
{
	json_open(out, NULL, '{');
	json_add_text(out, "state", own_state(status));
	json_add_text(out, "role", own_role(status));
	if (status->published != NULL)
		add_server(out, status);
	add_tags(out, &status->tags);
	json_open(out, "patroni", '{');
	json_add_text(out, "version", PATRONI_VERSION);
	json_add_text(out, "scope", status->scope);
	json_add_text(out, "name", status->name);
	appendStringInfoChar(out, '}');
	add_own_keys(out, status);
	appendStringInfoString(out, "}\n");
}

/* ----------
 * /cluster
 * ----------
 */

/* What this node knows of a member of the cluster.  A zero field is unknown. */
typedef struct MemberStatus
{
	const char *state;
	int			port;			/* the port of the member's PostgreSQL server */
	RaftPosition received;
	XLogRecPtr	replayed;
	bool		has_lag;
	uint64		receive_lag;
} MemberStatus;

static MemberStatus
describe_self(const NodeStatus *status)
{
	MemberStatus member = {
		.state = status->is_streaming ? "streaming" : own_state(status),
		.port = PostPortNumber,
		.received = {.timeline = status->timeline,.lsn = status->lsn},
		.replayed = status->replayed_lsn,
		.has_lag = status->standby.has_lag
	};

	member.receive_lag = status->standby.lag - Min(status->standby.lag, status->replay_backlog);
	return member;
}

/*
 * Returns whether another node streams from the leader.  Only the leader can see that in its
 * walsenders; on any other node, this goes by what that node reports.
 */
static bool
is_peer_streaming(const NodeStatus *status, int id)
{
	const RaftPeerView *peer = &status->published->peers[id];

	if (status->leader_id == RAFT_NO_NODE || status->leader_id == id || peer->data_state != RAFT_DATA_STANDBY ||
		peer->known_leader != status->leader_id || peer->position.timeline != status->published->raft.leader_term)
		return false;
	if (status->is_leader)
		return walsenders_flushed_by(id) != InvalidXLogRecPtr;
	return (peer_status_read(&shared_state->failover.status_table, id).conditions & CONDITION_NO_STREAM) == 0;
}

static MemberStatus
describe_peer(const NodeStatus *status, int id)
{
	const PublishedState *published = status->published;
	const RaftPeerView *peer = &published->peers[id];
	uint8		conditions = peer_status_read(&shared_state->failover.status_table, id).conditions;
	MemberStatus member = {.state = "unreachable",.port = peer->advertised_port};

	if (!status->is_live || !diagnosis_reachable(&published->raft, peer, status->now_ns))
		return member;
	if ((conditions & CONDITION_STOPPING) != 0)
		member.state = "stopping";
	else if ((conditions & (CONDITION_REPORTED | CONDITION_ACCEPTING)) == CONDITION_REPORTED)
		member.state = "starting";
	else
		member.state = is_peer_streaming(status, id) ? "streaming" : "running";
	if (peer->is_witness || peer->data_state == RAFT_DATA_UNKNOWN)
		return member;
	member.received = peer->position;
	member.has_lag = peer->data_state == RAFT_DATA_STANDBY &&
		availability_lag(&published->raft, published->peers, guc_node_id, status->now_ns,
						 peer->position, false, &member.receive_lag);

	/*
	 * Only the leader knows how far a peer has replayed, because the amount
	 * of WAL that awaits replay comes in acknowledgements of heartbeats,
	 * which only the leader gets.
	 */
	if (status->is_leader)
		member.replayed = peer->position.lsn - Min(peer->replay_backlog, peer->position.lsn);
	return member;
}

static const char *
member_role(const NodeStatus *status, int id)
{
	if (id == status->leader_id)
		return "leader";
	if (members_current()->membership.members[id].wanted == RAFT_NODE_WITNESS)
		return "witness";
	if (!guc_failover && !guc_witness)
		return "follower";
	return node_status_is_sync(id) ? "sync_standby" : node_status_is_quorum(id) ? "quorum_standby" : "replica";
}

/*
 * Appends the "api_url" of a member, the URL of its HTTP endpoint, if that is known.  Nodes do not
 * send each other their HTTP ports.  A peer is assumed to use this node's HTTP port only if it also
 * uses the same ports for PostgreSQL and for pg_leader.
 */
static void
add_api_url(StringInfo out, int id, const MemberStatus *member)
{
	const char *listening = guc_http_name.host;
	PeerName	own = *members_address(guc_node_id);
	PeerName	name = *members_address(id);
	bool		is_at_own_host = strcmp(listening, PEER_HOST_ANY) == 0 || strcmp(listening, "0.0.0.0") == 0 ||
	strcmp(listening, "::") == 0 || listening[0] == '\0' || pg_strcasecmp(listening, own.host) == 0;

	if (id != guc_node_id && (!is_at_own_host || member->port != PostPortNumber || name.port != own.port))
		return;
	if (!is_at_own_host)
		name = guc_http_name;
	name.port = guc_http_name.port;
	json_add_text(out, "api_url", psprintf("%s://%s/patroni", guc_http_ssl != HTTP_SSL_OFF ? "https" : "http",
										   peers_format_name(&name)));
}

/* Appends the keys PREFIXlsn and PREFIXlag, each with the value "unknown" if it is not known. */
static void
add_progress(StringInfo out, const char *prefix, XLogRecPtr lsn, bool has_lag, uint64 lag)
{
	json_add_text(out, psprintf("%slsn", prefix), lsn == 0 ? "unknown" : psprintf("%X/%X", LSN_FORMAT_ARGS(lsn)));
	if (lsn != 0 && has_lag)
		json_add_number(out, psprintf("%slag", prefix), lag);
	else
		json_add_text(out, psprintf("%slag", prefix), "unknown");
}

static void
add_verdict(StringInfo out, Verdict verdict)
{
	json_open(out, "pg_leader", '{');
	add_takeover(out, verdict);
	json_add_bool(out, "dispensable", verdict.is_dispensable);
	if (verdict.needed_reason != NULL)
		json_add_text(out, "needed_reason", verdict.needed_reason);
	appendStringInfoChar(out, '}');
}

/*
 * Appends the object for one member in /cluster.  "verdicts" says for each node whether it can take
 * over; it is NULL unless this node is the leader.
 */
static void
add_member(StringInfo out, const NodeStatus *status, const Verdict *verdicts, int id)
{
	MemberStatus member = id == guc_node_id ? describe_self(status) : describe_peer(status, id);
	bool		has_data = (guc_failover || guc_witness) &&
	members_current()->membership.members[id].wanted != RAFT_NODE_WITNESS;

	json_open(out, NULL, '{');
	json_add_text(out, "name", node_status_name(id));
	json_add_text(out, "role", member_role(status, id));
	json_add_text(out, "state", member.state);
	add_api_url(out, id, &member);
	json_add_text(out, "host", members_address(id)->host);
	if (member.port != 0)
		json_add_number(out, "port", member.port);
	if (has_data && member.received.timeline != 0)
		json_add_number(out, "timeline", member.received.timeline);
	add_flag(out, "pending_restart", id == guc_node_id && status->pending_restart);
	if (id == guc_node_id)
		add_tags(out, &status->tags);
	if (has_data && id != status->leader_id)
	{
		add_progress(out, "", member.received.lsn, member.has_lag, member.receive_lag);
		add_progress(out, "receive_", member.received.lsn, member.has_lag, member.receive_lag);
		add_progress(out, "replay_", member.replayed, member.has_lag,
					 member.receive_lag + member.received.lsn - member.replayed);
	}
	if (verdicts != NULL)
		add_verdict(out, verdicts[id]);
	appendStringInfoChar(out, '}');
}

void
documents_cluster(StringInfo out, const NodeStatus *status)
{
	Verdict		verdicts[RAFT_MAX_NODES];
	bool		has_verdicts = status->is_leader && availability_facts_verdicts(status->published, verdicts);

	json_open(out, NULL, '{');
	json_open(out, "members", '[');
	for (int id = 0; status->published != NULL && id < members_count(); id++)
	{
		if (members_role(id) != RAFT_NODE_NONE)
			add_member(out, status, has_verdicts ? verdicts : NULL, id);
	}
	appendStringInfoChar(out, ']');
	json_add_text(out, "scope", status->scope);
	add_flag(out, "pause", status->is_paused);
	appendStringInfoString(out, "}\n");
}
