/*-------------------------------------------------------------------------
 *
 * event_fields.c
 *		The events of the algorithm log: tables of their fields.
 *
 * This is mostly constant data, which any process may use.  The fields of a structure of the Raft core
 * are listed in the order of its declaration.  The tables for the events of LOG_LEVEL_REPLAY list all
 * fields of their structure.
 *
 *-------------------------------------------------------------------------
 */
#include "log/event_fields.h"

#include <string.h>

#define LENGTH_OF(array)	(sizeof(array) / sizeof((array)[0]))
#define SIZE_OF(type, field) sizeof(((type *) 0)->field)

#define FIELD(type, field, kind, word) \
	{#field, offsetof(type, field), SIZE_OF(type, field), kind, word}
#define NAMED(key, type, field, kind, word) \
	{key, offsetof(type, field), SIZE_OF(type, field), kind, word}

/*-------------------------------------------------------------------------
 * Functions that return the name of an enum or bool value
 *-------------------------------------------------------------------------
 */

static const char *
look_up(const char *const *words, size_t count, int value)
{
	return value >= 0 && (size_t) value < count ? words[value] : "invalid";
}

static const char *
role_word(int value)
{
	return raft_role_name((RaftRole) value);
}

static const char *
standing_word(int value)
{
	return raft_standing_name((RaftStanding) value);
}

static const char *
message_type_word(int value)
{
	return raft_message_type_name((RaftMessageType) value);
}

static const char *
refusal_word(int value)
{
	return raft_refusal_name((RaftRefusal) value);
}

static const char *
reason_word(int value)
{
	return raft_reason_name((RaftReason) value);
}

static const char *
amnesia_word(int value)
{
	return raft_amnesia_name((RaftAmnesia) value);
}

static const char *
begun_word(int value)
{
	static const char *const words[] = {"ended", "begun"};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
failed_word(int value)
{
	static const char *const words[] = {"back", "failed"};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
lost_word(int value)
{
	static const char *const words[] = {"back", "lost"};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
level_word(int value)
{
	static const char *const words[] = {"off", "on", "replay"};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
request_word(int value)
{
	static const char *const words[] = {
		"step_down", "transfer", "forget_state"
	};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
position_mode_word(int value)
{
	static const char *const words[] = {"off", "require"};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
data_word(int value)
{
	static const char *const words[] = {
		"none", "unknown", "standby", "promoting", "primary"
	};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
node_role_word(int value)
{
	return membership_role_name((RaftNodeRole) value);
}

static const char *
request_kind_word(int value)
{
	static const char *const words[] = {
		[RAFT_REQUEST_FOUND] = "found",
		[RAFT_REQUEST_FORCE] = "force",
		[RAFT_REQUEST_STORE] = "store",
		[RAFT_REQUEST_ADD] = "add",
		[RAFT_REQUEST_ALTER] = "alter",
		[RAFT_REQUEST_MIN_COPIES] = "min_copies",
		[RAFT_REQUEST_PAUSE] = "pause",
		[RAFT_REQUEST_RESUME] = "resume",
	};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
change_word(int value)
{
	static const char *const words[] = {"none", "reads wal", "catches up", "settles"};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
outcome_word(int value)
{
	static const char *const words[] = {"none", "pending", "done", "failed", "unknown"};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
result_word(int value)
{
	static const char *const words[] = {
		[RAFT_OK] = "ok",
		[RAFT_DROPPED] = "dropped",
		[RAFT_NOT_DRAINED] = "not drained",
		[RAFT_INVALID] = "invalid arguments",
		[RAFT_NOT_LEADER] = "not the leader",
		[RAFT_NOT_AMNESIAC] = "state is not lost",
		[RAFT_NOT_ELIGIBLE] = "that node cannot lead now",
		[RAFT_BUSY] = "busy",
		[RAFT_REFUSED] = "refused",
	};

	return look_up(words, LENGTH_OF(words), value);
}

static const char *
event_type_word(int value)
{
	static const char *const words[] = {
		"invalid",
		[RAFT_EVENT_ROLE] = "role",
		[RAFT_EVENT_LEADER] = "leader",
		[RAFT_EVENT_LEASE_BEGUN] = "lease begun",
		[RAFT_EVENT_STANDING] = "standing",
		[RAFT_EVENT_SILENCE_ENDED] = "silence ended",
		[RAFT_EVENT_VOTE] = "vote",
		[RAFT_EVENT_INVARIANT] = "invariant",
		[RAFT_EVENT_STORAGE_FAILED] = "storage failed",
		[RAFT_EVENT_STORAGE_BACK] = "storage back",
		[RAFT_EVENT_LEASE_LAPSED] = "lease lapsed",
	};

	return look_up(words, LENGTH_OF(words), value);
}

/*-------------------------------------------------------------------------
 * The fields of each structure
 *-------------------------------------------------------------------------
 */

static const EventField start_fields[] = {
	NAMED("nodes", LogStart, node_count, FIELD_INT32, NULL),
	FIELD(LogStart, session, FIELD_SESSION, NULL),
	FIELD(LogStart, standing, FIELD_WORD, standing_word),
	FIELD(LogStart, vote, FIELD_INT32, NULL),
	FIELD(LogStart, generation, FIELD_UINT64, NULL),
	NAMED("cluster", LogStart, cluster_name, FIELD_TEXT, NULL)
};

static const EventField stop_fields[] = {
	NAMED("reason", LogEvent, of.reason, FIELD_TEXT, NULL)
};

static const EventField timings_fields[] = {
	NAMED("heartbeat_interval", RaftTimings, heartbeat_interval_ns, FIELD_UINT64, NULL),
	NAMED("election_timeout_min", RaftTimings, election_timeout_min_ns, FIELD_UINT64, NULL),
	NAMED("election_timeout_max", RaftTimings, election_timeout_max_ns, FIELD_UINT64, NULL),
	NAMED("max_clock_drift", RaftTimings, max_clock_drift_ppm, FIELD_UINT32, NULL),
	FIELD(RaftTimings, priority, FIELD_INT32, NULL)
};

static const EventField level_fields[] = {
	NAMED("enable_log", LogSettings, level, FIELD_WORD, level_word)
};

static const EventField role_fields[] = {
	FIELD(RaftEvent, old_role, FIELD_WORD, role_word),
	FIELD(RaftEvent, reason, FIELD_PHRASE, reason_word)
};

static const EventField leader_fields[] = {
	FIELD(RaftEvent, old_leader, FIELD_INT32, NULL),
	FIELD(RaftEvent, reason, FIELD_PHRASE, reason_word)
};

static const EventField standing_fields[] = {
	FIELD(RaftEvent, standing, FIELD_WORD, standing_word),
	NAMED("reason", RaftEvent, amnesia, FIELD_PHRASE, amnesia_word)
};

static const EventField vote_fields[] = {
	NAMED("candidate", RaftEvent, other, FIELD_INT32, NULL)
};

static const EventField invariant_fields[] = {
	FIELD(RaftEvent, other, FIELD_INT32, NULL)
};

static const EventField period_fields[] = {
	NAMED("state", LogState, begun, FIELD_WORD, begun_word),
	NAMED("until", LogState, until_ns, FIELD_UINT64, NULL)
};

static const EventField storage_fields[] = {
	NAMED("state", LogState, begun, FIELD_WORD, failed_word)
};

static const EventField peer_fields[] = {
	FIELD(LogState, peer, FIELD_INT32, NULL),
	NAMED("state", LogState, begun, FIELD_WORD, lost_word),
	NAMED("silent", LogState, silent_ns, FIELD_UINT64, NULL)
};

static const EventField persist_fields[] = {
	NAMED("took", LogPersist, took_ns, FIELD_UINT64, NULL),
	FIELD(LogPersist, vote, FIELD_INT32, NULL),
	FIELD(LogPersist, generation, FIELD_UINT64, NULL)
};

static const EventField send_fields[] = {
	FIELD(RaftMessage, type, FIELD_WORD, message_type_word),
	NAMED("peer", RaftMessage, to, FIELD_INT32, NULL),
	NAMED("message_term", RaftMessage, subject_term, FIELD_UINT64, NULL),
	NAMED("granted", RaftMessage, flags, FIELD_GRANTED, NULL),
	FIELD(RaftMessage, refusal, FIELD_PHRASE, refusal_word),
	FIELD(RaftMessage, successor, FIELD_INT32, NULL)
};

static const EventField receive_fields[] = {
	FIELD(RaftMessage, type, FIELD_WORD, message_type_word),
	NAMED("peer", RaftMessage, from, FIELD_INT32, NULL),
	NAMED("message_term", RaftMessage, subject_term, FIELD_UINT64, NULL),
	NAMED("granted", RaftMessage, flags, FIELD_GRANTED, NULL),
	FIELD(RaftMessage, refusal, FIELD_PHRASE, refusal_word),
	FIELD(RaftMessage, successor, FIELD_INT32, NULL)
};

static const EventField control_fields[] = {
	FIELD(LogControl, request, FIELD_WORD, request_word),
	FIELD(LogControl, argument, FIELD_INT32, NULL),
	FIELD(LogControl, result, FIELD_PHRASE, result_word),
	FIELD(LogControl, requested_by, FIELD_TEXT, NULL)
};

static const EventField lost_fields[] = {
	NAMED("count", LogEvent, of.lost_count, FIELD_UINT64, NULL)
};

static const EventField init_fields[] = {
	NAMED("now", LogInit, now_ns, FIELD_UINT64, NULL),
	FIELD(LogInit, draw, FIELD_UINT64, NULL),
	FIELD(LogInit, confirmed, FIELD_BOOL, NULL)
};

/*
 * The time and the random number that every input of the Raft core has.  The input's own data follows
 * them in the line.
 */
static const EventField input_fields[] = {
	NAMED("now", RaftInput, now_ns, FIELD_UINT64, NULL),
	FIELD(RaftInput, draw, FIELD_UINT64, NULL)
};

static const EventField config_fields[] = {
	FIELD(RaftConfig, node_id, FIELD_INT32, NULL),
	FIELD(RaftConfig, node_count, FIELD_INT32, NULL),
	FIELD(RaftConfig, session, FIELD_SESSION, NULL),
	FIELD(RaftConfig, advertised_port, FIELD_UINT16, NULL),
	NAMED("heartbeat_interval", RaftConfig, timings.heartbeat_interval_ns, FIELD_UINT64, NULL),
	NAMED("election_timeout_min", RaftConfig, timings.election_timeout_min_ns, FIELD_UINT64, NULL),
	NAMED("election_timeout_max", RaftConfig, timings.election_timeout_max_ns, FIELD_UINT64, NULL),
	NAMED("max_clock_drift", RaftConfig, timings.max_clock_drift_ppm, FIELD_UINT32, NULL),
	NAMED("priority", RaftConfig, timings.priority, FIELD_INT32, NULL),
	NAMED("position_mode", RaftConfig, failover, FIELD_WORD, position_mode_word)
};

/*
 * The arguments of raft_init() that only servers with pg_leader.failover have.  They are zero
 * elsewhere, and so are omitted.
 */
static const EventField promotion_fields[] = {
	NAMED("promotion_timeout", LogInit, config.promotion_timeout_ns, FIELD_UINT64, NULL),
	NAMED("database", LogInit, config.database, FIELD_UINT64, NULL),
	NAMED("proves_streams", LogInit, config.proves_streams, FIELD_UINT8, NULL),
	NAMED("data_marked", LogInit, durable.data_mark.is_set, FIELD_BOOL, NULL),
	NAMED("data_bound", LogInit, durable.data_mark.bound, FIELD_POSITION, NULL),
	NAMED("waits_for_standbys", LogInit, config.waits_for_standbys, FIELD_BOOL, NULL),
	NAMED("limits_promotions", LogInit, config.limits_promotions, FIELD_BOOL, NULL),
	NAMED("cold_start_wait", LogInit, config.cold_start_wait_ns, FIELD_UINT64, NULL),
	NAMED("yields_until", LogInit, config.yields_until_ns, FIELD_UINT64, NULL)
};

static const EventField mark_fields[] = {
	NAMED("data_marked", RaftDurable, data_mark.is_set, FIELD_BOOL, NULL),
	NAMED("data_bound", RaftDurable, data_mark.bound, FIELD_POSITION, NULL)
};

static const EventField durable_fields[] = {
	NAMED("durable_term", RaftDurable, term, FIELD_UINT64, NULL),
	FIELD(RaftDurable, vote, FIELD_INT32, NULL),
	NAMED("max_promise", RaftDurable, max_promise_ns, FIELD_UINT64, NULL),
	FIELD(RaftDurable, generation, FIELD_UINT64, NULL),
	FIELD(RaftDurable, standing, FIELD_WORD, standing_word),
	NAMED("peer_generations", RaftDurable, peer_generation, FIELD_GENERATIONS, NULL)
};

static const EventField message_fields[] = {
	FIELD(RaftMessage, type, FIELD_WORD, message_type_word),
	FIELD(RaftMessage, from, FIELD_INT32, NULL),
	FIELD(RaftMessage, to, FIELD_INT32, NULL),
	FIELD(RaftMessage, from_session, FIELD_SESSION, NULL),
	FIELD(RaftMessage, to_session, FIELD_SESSION, NULL),
	FIELD(RaftMessage, stranger, FIELD_BOOL, NULL),
	FIELD(RaftMessage, challenge, FIELD_UINT64, NULL),
	NAMED("durable_term", RaftMessage, term, FIELD_UINT64, NULL),
	NAMED("message_term", RaftMessage, subject_term, FIELD_UINT64, NULL),
	FIELD(RaftMessage, nonce, FIELD_UINT64, NULL),
	FIELD(RaftMessage, round, FIELD_UINT64, NULL),
	NAMED("promise", RaftMessage, promise_ns, FIELD_UINT64, NULL),
	FIELD(RaftMessage, rank, FIELD_INT32, NULL),
	FIELD(RaftMessage, rank_epoch, FIELD_UINT32, NULL),
	NAMED("rank_delay", RaftMessage, rank_delay_ns, FIELD_UINT64, NULL),
	FIELD(RaftMessage, token_leader, FIELD_INT32, NULL),
	FIELD(RaftMessage, token_term, FIELD_UINT64, NULL),
	FIELD(RaftMessage, successor, FIELD_INT32, NULL),
	FIELD(RaftMessage, known_leader, FIELD_INT32, NULL),
	FIELD(RaftMessage, known_leader_term, FIELD_UINT64, NULL),
	FIELD(RaftMessage, generation, FIELD_UINT64, NULL),
	FIELD(RaftMessage, generation_seen, FIELD_UINT64, NULL),
	FIELD(RaftMessage, former_generation_seen, FIELD_UINT64, NULL),
	FIELD(RaftMessage, standing, FIELD_WORD, standing_word),
	NAMED("sender_role", RaftMessage, role, FIELD_WORD, role_word),
	FIELD(RaftMessage, flags, FIELD_UINT8, NULL),
	FIELD(RaftMessage, refusal, FIELD_PHRASE, refusal_word),
	NAMED("storage", RaftMessage, storage_ns, FIELD_UINT64, NULL),
	FIELD(RaftMessage, priority, FIELD_INT32, NULL),
	NAMED("data", RaftMessage, data_state, FIELD_WORD, data_word),
	FIELD(RaftMessage, position, FIELD_POSITION, NULL),
	FIELD(RaftMessage, advertised_port, FIELD_UINT16, NULL),
	FIELD(RaftMessage, proves_streams, FIELD_UINT8, NULL),
	FIELD(RaftMessage, database, FIELD_UINT64, NULL),
	FIELD(RaftMessage, replay_backlog, FIELD_UINT32, NULL),
	FIELD(RaftMessage, commit_distance, FIELD_UINT32, NULL),
	FIELD(RaftMessage, wal_digest, FIELD_UINT32, NULL),
	FIELD(RaftMessage, wal_origin, FIELD_UINT8, NULL),
	FIELD(RaftMessage, conflict, FIELD_UINT8, NULL),
	FIELD(RaftMessage, conflict_node, FIELD_UINT8, NULL),
	FIELD(RaftMessage, conditions, FIELD_UINT8, NULL),
	FIELD(RaftMessage, refused_by, FIELD_UINT8, NULL),
	FIELD(RaftMessage, login_round, FIELD_UINT8, NULL),
	NAMED("login_detail", RaftMessage, of_leader.login_target, FIELD_UINT8, NULL)
};

/*
 * Further fields of a message.  They are in a table of their own because new keys have to go at the
 * end of a line.
 */
static const EventField later_message_fields[] = {
	FIELD(RaftMessage, cluster_id, FIELD_SESSION, NULL),
	FIELD(RaftMessage, stamp, FIELD_STAMP, NULL),
	FIELD(RaftMessage, incarnation, FIELD_SESSION, NULL),
	FIELD(RaftMessage, to_incarnation, FIELD_SESSION, NULL),
	NAMED("witness", RaftMessage, is_witness, FIELD_BOOL, NULL),
	FIELD(RaftMessage, offers_membership, FIELD_BOOL, NULL),
	FIELD(RaftMessage, confirmed_lsn, FIELD_UINT64, NULL),
	NAMED("hurries_replay", RaftMessage, of_leader.hurries_replay, FIELD_BOOL, NULL),
	NAMED("question", RaftMessage, of_leader.question, FIELD_UINT8, NULL),
	NAMED("failing_database", RaftMessage, of_leader.failing_database, FIELD_UINT32, NULL),
	NAMED("failing_role", RaftMessage, of_leader.failing_role, FIELD_UINT32, NULL),
	NAMED("cancels_queries", RaftMessage, of_leader.cancels_queries, FIELD_BOOL, NULL),
	NAMED("trouble", RaftMessage, of_leader.trouble, FIELD_UINT8, NULL),
	NAMED("end_cause", RaftMessage, of_leader.end_cause, FIELD_UINT8, NULL),
	NAMED("tells_refusal", RaftMessage, of_leader.tells_refusal, FIELD_BOOL, NULL),
	NAMED("refused_ms", RaftMessage, of_leader.refused_ms, FIELD_UINT64, NULL),
	NAMED("can_store", RaftMessage, of_follower.can_store, FIELD_BOOL, NULL),
	NAMED("says_new", RaftMessage, of_follower.says_new, FIELD_BOOL, NULL),
	NAMED("login_answer", RaftMessage, of_follower.login_answer, FIELD_UINT8, NULL),
	NAMED("lacks_slot_copy", RaftMessage, of_follower.lacks_slot_copy, FIELD_BOOL, NULL),
	NAMED("lacks_slot_wal", RaftMessage, of_follower.lacks_slot_wal, FIELD_BOOL, NULL),
	NAMED("room", RaftMessage, of_follower.room, FIELD_UINT8, NULL),
	NAMED("replay_state", RaftMessage, of_follower.replay_state, FIELD_UINT8, NULL),
	NAMED("replay_rate", RaftMessage, of_follower.replay_rate, FIELD_UINT64, NULL),
	NAMED("archived_first", RaftMessage, of_follower.archived_first, FIELD_UINT64, NULL),
	NAMED("archived_count", RaftMessage, of_follower.archived_count, FIELD_UINT32, NULL),
	NAMED("answer", RaftMessage, of_follower.answer, FIELD_UINT8, NULL),
	NAMED("sync_ms", RaftMessage, of_follower.sync_ms, FIELD_UINT16, NULL),
	NAMED("link_ms", RaftMessage, of_follower.link_ms, FIELD_UINT16, NULL),
	NAMED("severity", RaftMessage, of_follower.severity, FIELD_UINT32, NULL),
	NAMED("misfit", RaftMessage, of_follower.misfit, FIELD_MISFIT, NULL),
	NAMED("leader_misfit", RaftMessage, of_leader.misfit, FIELD_MISFIT, NULL),
	NAMED("restart_holder", RaftMessage, restart.holder, FIELD_UINT8, NULL),
	NAMED("restart_request", RaftMessage, restart.request, FIELD_UINT8, NULL),
	NAMED("restart_answer", RaftMessage, restart.answer, FIELD_UINT8, NULL),
	NAMED("is_for_stop", RaftMessage, restart.is_for_stop, FIELD_BOOL, NULL),
	NAMED("others_heard", RaftMessage, restart.others_heard, FIELD_UINT8, NULL),
	NAMED("misses_peer", RaftMessage, restart.misses_peer, FIELD_BOOL, NULL),
	NAMED("settings_digest", RaftMessage, of_leader.settings_digest, FIELD_SESSION, NULL),
	NAMED("restored", RaftMessage, is_restored, FIELD_BOOL, NULL),
	FIELD(RaftMessage, reads_reports, FIELD_BOOL, NULL)
};

static const EventField member_init_fields[] = {
	NAMED("witness", LogInit, config.is_witness, FIELD_BOOL, NULL),
	NAMED("incarnation", LogInit, durable.incarnation, FIELD_SESSION, NULL),
	NAMED("tolerates_delays", LogInit, config.tolerates_delays, FIELD_BOOL, NULL),
	NAMED("accepts_late_answers", LogInit, config.accepts_late_answers, FIELD_BOOL, NULL)
};

static const EventField incarnation_fields[] = {
	FIELD(RaftDurable, incarnation, FIELD_SESSION, NULL)
};

static const EventField membership_fields[] = {
	FIELD(RaftMembership, cluster_id, FIELD_SESSION, NULL),
	FIELD(RaftMembership, stamp, FIELD_STAMP, NULL),
	NAMED("ids", RaftMembership, count, FIELD_UINT32, NULL),
	FIELD(RaftMembership, min_copies, FIELD_UINT32, NULL),
	NAMED("paused", RaftMembership, is_paused, FIELD_BOOL, NULL),
	FIELD(RaftMembership, members, FIELD_MEMBERS, NULL)
};

static const EventField request_fields[] = {
	NAMED("request", RaftRequest, kind, FIELD_WORD, request_kind_word),
	NAMED("member", RaftRequest, node_id, FIELD_INT32, NULL),
	FIELD(RaftRequest, address, FIELD_SESSION, NULL),
	NAMED("member_role", RaftRequest, role, FIELD_WORD, node_role_word),
	FIELD(RaftRequest, min_copies, FIELD_INT32, NULL)
};

static const EventField persisted_fields[] = {
	NAMED("took", RaftInput, of.storage_ns, FIELD_UINT64, NULL)
};

static const EventField step_down_fields[] = {
	NAMED("reason", RaftInput, of.reason, FIELD_PHRASE, reason_word)
};

static const EventField transfer_fields[] = {
	NAMED("successor", RaftInput, of.successor, FIELD_INT32, NULL)
};

static const EventField departure_fields[] = {
	NAMED("member", RaftInput, of.departed, FIELD_INT32, NULL)
};

static const EventField switchover_fields[] = {
	NAMED("successor", RaftInput, of.switchover.successor, FIELD_INT32, NULL),
	NAMED("reason", RaftInput, of.switchover.reason, FIELD_PHRASE, reason_word)
};

static const EventField position_fields[] = {
	NAMED("data", RaftInput, of.data.state, FIELD_WORD, data_word),
	NAMED("position", RaftInput, of.data.position, FIELD_POSITION, NULL)
};

static const EventField standby_fields[] = {
	NAMED("provisional", RaftInput, of.data.is_provisional, FIELD_BOOL, NULL),
	NAMED("flushing", RaftInput, of.data.flushing_lsn, FIELD_UINT64, NULL)
};

static const EventField result_fields[] = {
	NAMED("result", LogEvent, of.result, FIELD_PHRASE, result_word)
};

static const EventField view_fields[] = {
	NAMED("view_role", RaftView, role, FIELD_WORD, role_word),
	NAMED("reason", RaftView, role_reason, FIELD_PHRASE, reason_word),
	NAMED("since", RaftView, since_ns, FIELD_UINT64, NULL),
	NAMED("durable_term", RaftView, term, FIELD_UINT64, NULL),
	FIELD(RaftView, vote, FIELD_INT32, NULL),
	FIELD(RaftView, generation, FIELD_UINT64, NULL),
	NAMED("max_promise", RaftView, max_promise_ns, FIELD_UINT64, NULL),
	FIELD(RaftView, standing, FIELD_WORD, standing_word),
	FIELD(RaftView, amnesia, FIELD_PHRASE, amnesia_word),
	FIELD(RaftView, leader_id, FIELD_INT32, NULL),
	FIELD(RaftView, leader_term, FIELD_UINT64, NULL),
	FIELD(RaftView, acting_leader, FIELD_UNTOLD, NULL),
	NAMED("rumoured_leader_id", RaftView, reported_leader_id, FIELD_INT32, NULL),
	NAMED("rumoured_leader_term", RaftView, reported_leader_term, FIELD_UINT64, NULL),
	FIELD(RaftView, lease_term, FIELD_UINT64, NULL),
	NAMED("lease_end", RaftView, lease_end_ns, FIELD_UINT64, NULL),
	NAMED("silent", RaftView, abstains, FIELD_BOOL, NULL),
	NAMED("silent_until", RaftView, abstains_until_ns, FIELD_UINT64, NULL),
	NAMED("draining", RaftView, awaits_successor, FIELD_BOOL, NULL),
	FIELD(RaftView, storage_failed, FIELD_BOOL, NULL),
	NAMED("forget_at", RaftView, forget_at_ns, FIELD_UINT64, NULL),
	FIELD(RaftView, quorum, FIELD_INT32, NULL),
	FIELD(RaftView, granted_count, FIELD_INT32, NULL),
	NAMED("recover_at", RaftView, recover_at_ns, FIELD_UINT64, NULL),
	FIELD(RaftView, rank, FIELD_INT32, NULL),
	NAMED("rank_delay", RaftView, rank_delay_ns, FIELD_UINT64, NULL),
	FIELD(RaftView, successor, FIELD_INT32, NULL),
	FIELD(RaftView, vote_wait_ns, FIELD_UNTOLD, NULL),
	FIELD(RaftView, slow_write_ns, FIELD_UNTOLD, NULL),
	NAMED("heartbeat_interval", RaftView, timings.heartbeat_interval_ns, FIELD_UINT64, NULL),
	NAMED("election_timeout_min", RaftView, timings.election_timeout_min_ns, FIELD_UINT64, NULL),
	NAMED("election_timeout_max", RaftView, timings.election_timeout_max_ns, FIELD_UINT64, NULL),
	NAMED("max_clock_drift", RaftView, timings.max_clock_drift_ppm, FIELD_UINT32, NULL),
	NAMED("priority", RaftView, timings.priority, FIELD_INT32, NULL),
	NAMED("promise", RaftView, promise_ns, FIELD_UINT64, NULL),
	NAMED("promised_until", RaftView, promised_until_ns, FIELD_UINT64, NULL),
	FIELD(RaftView, promised_to, FIELD_INT32, NULL)
};

/*
 * The fields of the core's view that only servers with pg_leader.failover have.  They are omitted
 * elsewhere.
 */
static const EventField data_view_fields[] = {
	NAMED("data", RaftView, data.state, FIELD_WORD, data_word),
	NAMED("position", RaftView, data.position, FIELD_POSITION, NULL),
	NAMED("provisional", RaftView, data.is_provisional, FIELD_BOOL, NULL),
	NAMED("flushing", RaftView, data.flushing_lsn, FIELD_UINT64, NULL),
	NAMED("data_marked", RaftView, data_mark.is_set, FIELD_BOOL, NULL),
	NAMED("data_bound", RaftView, data_mark.bound, FIELD_POSITION, NULL),
	FIELD(RaftView, is_restored, FIELD_UNTOLD, NULL),
	FIELD(RaftView, newest_node, FIELD_UNTOLD, NULL),
	NAMED("confirms_term", RaftView, confirms.term, FIELD_UINT64, NULL),
	NAMED("confirms_leader", RaftView, confirms.leader, FIELD_INT32, NULL),
	FIELD(RaftView, promote_to, FIELD_UINT64, NULL),
	FIELD(RaftView, must_stop, FIELD_BOOL, NULL),
	FIELD(RaftView, hand_over_to, FIELD_INT32, NULL),
	FIELD(RaftView, defers_to, FIELD_INT32, NULL),
	NAMED("defers_until", RaftView, defers_until_ns, FIELD_UINT64, NULL)
};

/* The fields of the core's view that are logged only by nodes with a stored membership. */
static const EventField member_view_fields[] = {
	FIELD(RaftView, cluster_id, FIELD_SESSION, NULL),
	FIELD(RaftView, stamp, FIELD_STAMP, NULL),
	NAMED("ids", RaftView, node_count, FIELD_UINT32, NULL),
	NAMED("paused", RaftView, is_paused, FIELD_BOOL, NULL),
	FIELD(RaftView, incarnation, FIELD_SESSION, NULL),
	FIELD(RaftView, node_role, FIELD_WORD, node_role_word),
	FIELD(RaftView, change, FIELD_WORD, change_word),
	FIELD(RaftView, outcome, FIELD_WORD, outcome_word),
	FIELD(RaftView, commit_epoch, FIELD_UINT32, NULL)
};

static const EventField event_fields[] = {
	FIELD(RaftEvent, type, FIELD_WORD, event_type_word),
	NAMED("at", RaftEvent, at_ns, FIELD_UINT64, NULL),
	NAMED("event_term", RaftEvent, term, FIELD_UINT64, NULL),
	FIELD(RaftEvent, old_role, FIELD_WORD, role_word),
	NAMED("new_role", RaftEvent, role, FIELD_WORD, role_word),
	FIELD(RaftEvent, old_leader, FIELD_INT32, NULL),
	NAMED("new_leader", RaftEvent, leader, FIELD_INT32, NULL),
	FIELD(RaftEvent, acting_leader, FIELD_UNTOLD, NULL),
	FIELD(RaftEvent, other, FIELD_INT32, NULL),
	FIELD(RaftEvent, standing, FIELD_WORD, standing_word),
	FIELD(RaftEvent, reason, FIELD_PHRASE, reason_word),
	FIELD(RaftEvent, amnesia, FIELD_PHRASE, amnesia_word)
};

/*-------------------------------------------------------------------------
 * The parts of each event
 *-------------------------------------------------------------------------
 */

#define PART(fields, place)	{fields, LENGTH_OF(fields), place, PART_WHOLE, 0}
#define SPARSE(fields, place) {fields, LENGTH_OF(fields), place, PART_SPARSE, 0}
#define SHOWN(fields, place) {fields, LENGTH_OF(fields), place, PART_SHOWN, 0}
#define STORED(fields, place, stamp) {fields, LENGTH_OF(fields), place, PART_STORED, stamp}
#define AT(field)			offsetof(LogEvent, field)
#define END_OF(field)		(AT(field) + SIZE_OF(LogEvent, field))
#define INPUT				PART(input_fields, AT(of.input))

const EventShape event_shapes[LOG_EVENT_TYPES] = {
	[LOG_EVENT_START] = {"start", {PART(start_fields, AT(of.start))}, END_OF(of.start)},
	[LOG_EVENT_STOP] = {"stop", {PART(stop_fields, 0)}, END_OF(of.reason)},
	[LOG_EVENT_SETTINGS] = {"settings",
		{PART(timings_fields, AT(of.settings.timings)), PART(level_fields, AT(of.settings))},
	END_OF(of.settings)},
	[LOG_EVENT_ROLE] = {"role", {PART(role_fields, AT(of.event))}, END_OF(of.event)},
	[LOG_EVENT_LEADER] = {"leader", {PART(leader_fields, AT(of.event))}, END_OF(of.event)},
	[LOG_EVENT_LEASE] = {"lease", {PART(period_fields, AT(of.state))}, END_OF(of.state)},
	[LOG_EVENT_STANDING] = {"standing", {PART(standing_fields, AT(of.event))}, END_OF(of.event)},
	[LOG_EVENT_SILENCE] = {"silence", {PART(period_fields, AT(of.state))}, END_OF(of.state)},
	[LOG_EVENT_VOTE] = {"vote", {PART(vote_fields, AT(of.event))}, END_OF(of.event)},
	[LOG_EVENT_INVARIANT] = {"invariant", {PART(invariant_fields, AT(of.event))}, END_OF(of.event)},
	[LOG_EVENT_STORAGE] = {"storage", {PART(storage_fields, AT(of.state))}, END_OF(of.state)},
	[LOG_EVENT_PERSIST] = {"persist", {PART(persist_fields, AT(of.persist))}, END_OF(of.persist)},
	[LOG_EVENT_SEND] = {"send", {PART(send_fields, AT(of.message))}, END_OF(of.message)},
	[LOG_EVENT_RECEIVE] = {"receive", {PART(receive_fields, AT(of.message))}, END_OF(of.message)},
	[LOG_EVENT_PEER] = {"peer", {PART(peer_fields, AT(of.state))}, END_OF(of.state)},
	[LOG_EVENT_CONTROL] = {"control", {PART(control_fields, AT(of.control))}, END_OF(of.control)},
	[LOG_EVENT_LOST] = {"lost", {PART(lost_fields, 0)}, END_OF(of.lost_count)},
	[LOG_EVENT_MEMBERSHIP] = {"membership", {PART(membership_fields, AT(of.membership))}, END_OF(of.membership)},

	[LOG_EVENT_IN_INIT] = {"in_init",
		{PART(init_fields, AT(of.init)), PART(config_fields, AT(of.init.config)),
			PART(durable_fields, AT(of.init.durable)), SPARSE(promotion_fields, AT(of.init)),
		SPARSE(member_init_fields, AT(of.init)), SPARSE(membership_fields, AT(of.init.durable.membership))},
	END_OF(of.init)},
	[LOG_EVENT_IN_RECEIVE] = {"in_receive",
		{INPUT, SPARSE(message_fields, AT(of.input.of.message)),
		SPARSE(later_message_fields, AT(of.input.of.message))},
	END_OF(of.input.of.message)},
	[LOG_EVENT_IN_TICK] = {"in_tick", {INPUT}, END_OF(of.input.draw)},
	[LOG_EVENT_IN_PERSISTED] = {"in_persisted",
		{INPUT, PART(persisted_fields, AT(of.input))},
	END_OF(of.input.of.storage_ns)},
	[LOG_EVENT_IN_PERSIST_FAILED] = {"in_persist_failed", {INPUT}, END_OF(of.input.draw)},
	[LOG_EVENT_IN_STEP_DOWN] = {"in_step_down",
		{INPUT, PART(step_down_fields, AT(of.input))},
	END_OF(of.input.of.reason)},
	[LOG_EVENT_IN_TRANSFER] = {"in_transfer",
		{INPUT, PART(transfer_fields, AT(of.input))},
	END_OF(of.input.of.successor)},
	[LOG_EVENT_IN_FORGET_STATE] = {"in_forget_state", {INPUT}, END_OF(of.input.draw)},
	[LOG_EVENT_IN_RECONFIGURE] = {"in_reconfigure",
		{INPUT, PART(timings_fields, AT(of.input.of.timings))},
	END_OF(of.input.of.timings)},
	[LOG_EVENT_IN_POSITION] = {"in_position",
		{INPUT, PART(position_fields, AT(of.input)), SPARSE(standby_fields, AT(of.input))},
	END_OF(of.input.of.data)},
	[LOG_EVENT_IN_PROMOTE] = {"in_promote",
		{INPUT, PART(position_fields, AT(of.input)), SPARSE(standby_fields, AT(of.input))},
	END_OF(of.input.of.data)},
	[LOG_EVENT_IN_MARK_DATA] = {"in_mark_data", {INPUT}, END_OF(of.input.draw)},
	[LOG_EVENT_IN_RENEW] = {"in_renew", {INPUT}, END_OF(of.input.draw)},
	[LOG_EVENT_IN_RENEWED] = {"in_renewed", {INPUT}, END_OF(of.input.draw)},
	[LOG_EVENT_IN_PROGRESS] = {"in_progress", {INPUT}, END_OF(of.input.draw)},
	[LOG_EVENT_IN_SWITCHOVER] = {"in_switchover",
		{INPUT, PART(switchover_fields, AT(of.input))},
	END_OF(of.input.of.switchover)},
	[LOG_EVENT_IN_MEMBERSHIP] = {"in_roster",
		{INPUT, PART(membership_fields, AT(of.offer.membership))},
	END_OF(of.offer)},
	[LOG_EVENT_IN_REQUEST] = {"in_request",
		{INPUT, PART(request_fields, AT(of.input.of.request))},
	END_OF(of.input.of.request)},
	[LOG_EVENT_IN_DEPARTURE] = {"in_departure",
		{INPUT, PART(departure_fields, AT(of.input))},
	END_OF(of.input.of.departed)},
	[LOG_EVENT_IN_KEEP_ALIVE] = {"in_keep_alive",
		{INPUT, SPARSE(position_fields, AT(of.input)), SPARSE(standby_fields, AT(of.input))},
	END_OF(of.input.of.data)},

	[LOG_EVENT_OUT_RESULT] = {"out_result", {PART(result_fields, 0)}, END_OF(of.result)},
	[LOG_EVENT_OUT_VIEW] = {"out_view",
		{SHOWN(view_fields, AT(of.view.view)), SPARSE(data_view_fields, AT(of.view.view)),
		STORED(member_view_fields, AT(of.view.view), AT(of.view.view.stamp))},
	END_OF(of.view)},
	[LOG_EVENT_OUT_READY] = {"out_ready",
		{PART(durable_fields, AT(of.durable)), SPARSE(mark_fields, AT(of.durable)),
			SPARSE(incarnation_fields, AT(of.durable)),
		STORED(membership_fields, AT(of.durable.membership), AT(of.durable.membership.stamp))},
	END_OF(of.durable)},
	[LOG_EVENT_OUT_EVENT] = {"out_event", {PART(event_fields, AT(of.event))}, END_OF(of.event)},
	[LOG_EVENT_OUT_MESSAGE] = {"out_message",
		{SPARSE(message_fields, AT(of.message)), SPARSE(later_message_fields, AT(of.message))},
	END_OF(of.message)}
};

bool
event_field_is_none(const EventField *field, const void *value)
{
	if (field->kind == FIELD_INT32)
		return *(const int32_t *) value == -1;
	for (size_t i = 0; i < field->size; i++)
	{
		if (((const char *) value)[i] != 0)
			return false;
	}
	return true;
}

/*
 * A bit in LogView.shown that stands for no field.  It only makes the mask nonzero when a field of the
 * sparse parts has changed; those fields are written whenever they have a value.
 */
#define SPARSE_HAS_CHANGED	(UINT64_C(1) << 63)

/*
 * Returns whether any logged field in "fields" differs between the two snapshots of the Raft node's
 * state.
 */
static bool
any_differs(const EventField *fields, size_t count, const RaftView *old, const RaftView *new_view)
{
	for (size_t i = 0; i < count; i++)
	{
		if (fields[i].kind != FIELD_UNTOLD &&
			memcmp((const char *) old + fields[i].offset,
				   (const char *) new_view + fields[i].offset, fields[i].size) != 0)
			return true;
	}
	return false;
}

uint64_t
event_fields_changed(const RaftView *old, const RaftView *new_view)
{
	uint64_t	changed = 0;
	size_t		i;

	for (i = 0; i < LENGTH_OF(view_fields); i++)
	{
		const EventField *field = &view_fields[i];

		if (field->kind == FIELD_UNTOLD)
			continue;
		if (old == NULL ||
			memcmp((const char *) old + field->offset,
				   (const char *) new_view + field->offset, field->size) != 0)
			changed |= UINT64_C(1) << i;
	}
	if (old != NULL &&
		(any_differs(data_view_fields, LENGTH_OF(data_view_fields), old, new_view) ||
		 (new_view->stamp.version != 0 &&
		  any_differs(member_view_fields, LENGTH_OF(member_view_fields), old, new_view))))
		changed |= SPARSE_HAS_CHANGED;
	return changed;
}
