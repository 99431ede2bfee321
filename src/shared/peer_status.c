/*-------------------------------------------------------------------------
 *
 * peer_status.c
 *		The status that the nodes report to each other about their servers.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "shared/peer_status.h"

/*
 * The layout of a LoginCheck.  A term is a timeline ID, and so has at most 32 bits, which lets a
 * check and its answer fit in one word.
 */
#define MAKE_CHECK(term, round, target)	((uint64) (term) << 24 | (uint64) (round) << 16 | (uint64) (target) << 8)
#define CHECK_TERM(check)				((check) >> 24)
#define CHECK_ROUND(check)				((uint8) ((check) >> 16))
#define CHECK_TARGET(check)				((uint8) ((check) >> 8))
#define ANSWER_MASK						UINT64CONST(0xff)

/*
 * A range of archived segments is packed into one word.  The first segment's number has at most 44
 * bits, and the low bits hold the count.
 */
#define ARCHIVED_SHIFT					20
#define ARCHIVED_MAX					((UINT64CONST(1) << ARCHIVED_SHIFT) - 1)

/*
 * This bit is set in every stored status.  It distinguishes a node of an older version, which
 * reports all zeros, from one that was never heard.
 */
#define STATUS_HEARD					0x10000

/* The value of primary_endpoint until there is a primary. */
#define NO_PRIMARY_SEEN					2

void
peer_status_init(PeerStatusTable *status_table)
{
	for (int i = 0; i < RAFT_MAX_NODES; i++)
	{
		pg_atomic_init_u32(&status_table->statuses[i], 0);
		pg_atomic_init_u64(&status_table->answers[i], 0);
		pg_atomic_init_u32(&status_table->lacks[i], 0);
		pg_atomic_init_u64(&status_table->archived[i], 0);
		pg_atomic_init_u32(&status_table->rooms[i], RAFT_ROOM_UNTOLD);
		pg_atomic_init_u32(&status_table->misfits[i], RAFT_MISFIT_UNTOLD);
		pg_atomic_init_u32(&status_table->clear_passwords[i], CLEAR_PASSWORD_PENDING);
		pg_atomic_init_u32(&status_table->stale_results[i], false);
		pg_atomic_init_u64(&status_table->readers[i], 0);
		pg_atomic_init_u32(&status_table->slow_sessions[i], false);
		pg_atomic_init_u32(&status_table->endpoints[i], false);
		pg_atomic_init_u64(&status_table->publications[i], 0);
	}
	pg_atomic_init_u32(&status_table->primary_endpoint, NO_PRIMARY_SEEN);
	pg_atomic_init_u64(&status_table->own_settings, 0);
	pg_atomic_init_u64(&status_table->leader_settings, 0);
	pg_atomic_init_u32(&status_table->rounds, 0);
	pg_atomic_init_u64(&status_table->asked, 0);
	pg_atomic_init_u64(&status_table->received, 0);
	pg_atomic_init_u32(&status_table->leader_misfit, RAFT_MISFIT_UNTOLD);
	pg_atomic_init_u64(&status_table->refused_term, 0);
	pg_atomic_init_u64(&status_table->first_refused_ns, 0);
	pg_atomic_init_u64(&status_table->last_refused_ns, 0);
	pg_atomic_init_u64(&status_table->connected_term, 0);
}

/* Packs a status into the word that is stored in the table. */
static uint32
pack(PeerStatus status)
{
	return STATUS_HEARD | (uint32) status.refused_by << 8 | status.conditions;
}

PeerStatus
peer_status_read(PeerStatusTable *status_table, int32 node_id)
{
	uint32		word = pg_atomic_read_u32(&status_table->statuses[node_id]);
	PeerStatus	status = {.conditions = (uint8) word,.refused_by = (uint8) (word >> 8)};

	return status;
}

void
peer_status_write(PeerStatusTable *status_table, int32 node_id, PeerStatus status)
{
	status.conditions |= CONDITION_REPORTED;
	pg_atomic_write_u32(&status_table->statuses[node_id], pack(status));
}

ClearPassword
peer_status_clear_password(PeerStatusTable *status_table, int32 node_id)
{
	return (ClearPassword) pg_atomic_read_u32(&status_table->clear_passwords[node_id]);
}

void
peer_status_set_clear_password(PeerStatusTable *status_table, int32 node_id, ClearPassword report)
{
	pg_atomic_write_u32(&status_table->clear_passwords[node_id], report);
}

bool
peer_status_has_stale_result(PeerStatusTable *status_table, int32 node_id)
{
	return pg_atomic_read_u32(&status_table->stale_results[node_id]) != 0;
}

static bool
has_endpoint(PeerStatusTable *status_table, int32 node_id)
{
	return pg_atomic_read_u32(&status_table->endpoints[node_id]) != 0;
}

void
peer_status_set_endpoint(PeerStatusTable *status_table, int32 node_id, bool listens)
{
	pg_atomic_write_u32(&status_table->endpoints[node_id], listens);
}

bool
peer_status_lacks_endpoint(PeerStatusTable *status_table, int32 node_id)
{
	uint32		of_primary = pg_atomic_read_u32(&status_table->primary_endpoint);
	bool		is_needed = of_primary != NO_PRIMARY_SEEN && of_primary != 0;

	for (int32 id = 0; id < RAFT_MAX_NODES && of_primary == NO_PRIMARY_SEEN; id++)
		is_needed |= has_endpoint(status_table, id);
	return is_needed && !has_endpoint(status_table, node_id);
}

void
peer_status_tell_values(PeerStatusTable *status_table, ValueReport *report, bool is_signed, bool has_stale_result)
{
	report->values[VALUE_STALE_RESULT] = has_stale_result;
	report->values[VALUE_HAS_ENDPOINT] = has_endpoint(status_table, report->from);
	if (is_signed)
		report->values[VALUE_CLEAR_PASSWORD] = peer_status_clear_password(status_table, report->from);
	report->values[VALUE_PUBLISHED] = pg_atomic_read_u64(&status_table->publications[report->from]);
}

void
peer_status_learn_values(PeerStatusTable *status_table, const ValueReport *report)
{
	uint64		clear_password = Min(report->values[VALUE_CLEAR_PASSWORD], CLEAR_PASSWORD_POSSIBLE);

	if (clear_password != CLEAR_PASSWORD_PENDING)
		peer_status_set_clear_password(status_table, report->from, (ClearPassword) clear_password);
	pg_atomic_write_u32(&status_table->stale_results[report->from], report->values[VALUE_STALE_RESULT] != 0);
	peer_status_set_endpoint(status_table, report->from, report->values[VALUE_HAS_ENDPOINT] != 0);
	pg_atomic_write_u64(&status_table->publications[report->from], report->values[VALUE_PUBLISHED]);
}

uint8
peer_status_lacks(PeerStatusTable *status_table, int32 node_id)
{
	return (uint8) pg_atomic_read_u32(&status_table->lacks[node_id]);
}

void
peer_status_set_lack(PeerStatusTable *status_table, int32 node_id, uint8 lack, bool is_lacking)
{
	if (is_lacking)
		(void) pg_atomic_fetch_or_u32(&status_table->lacks[node_id], lack);
	else
		(void) pg_atomic_fetch_and_u32(&status_table->lacks[node_id], ~(uint32) lack);
}

uint64
peer_status_archived(PeerStatusTable *status_table, int32 node_id, uint64 *count)
{
	uint64		word = pg_atomic_read_u64(&status_table->archived[node_id]);

	*count = word & ARCHIVED_MAX;
	return word >> ARCHIVED_SHIFT;
}

void
peer_status_set_archived(PeerStatusTable *status_table, int32 node_id, uint64 first, uint64 count)
{
	pg_atomic_write_u64(&status_table->archived[node_id],
						count == 0 ? 0 : first << ARCHIVED_SHIFT | Min(count, ARCHIVED_MAX));
}

RaftRoom
peer_status_room(PeerStatusTable *status_table, int32 node_id)
{
	return (RaftRoom) pg_atomic_read_u32(&status_table->rooms[node_id]);
}

void
peer_status_set_room(PeerStatusTable *status_table, int32 node_id, RaftRoom room)
{
	pg_atomic_write_u32(&status_table->rooms[node_id], room <= RAFT_ROOM_NONE ? room : RAFT_ROOM_UNTOLD);
}

RaftMisfit
peer_status_misfit(PeerStatusTable *status_table, int32 node_id)
{
	RaftMisfit	misfit = (RaftMisfit) pg_atomic_read_u32(&status_table->misfits[node_id]);

	return pg_atomic_read_u32(&status_table->slow_sessions[node_id]) ?
		raft_misfit_sum(misfit, RAFT_MISFIT_SESSIONS) : misfit;
}

bool
peer_status_set_slow_sessions(PeerStatusTable *status_table, int32 node_id, bool are_slow)
{
	return pg_atomic_exchange_u32(&status_table->slow_sessions[node_id], are_slow) != are_slow;
}

void
peer_status_set_misfit(PeerStatusTable *status_table, int32 node_id, RaftMisfit misfit)
{
	pg_atomic_write_u32(&status_table->misfits[node_id], misfit);
}

RaftMisfit
peer_status_leader_misfit(PeerStatusTable *status_table)
{
	return (RaftMisfit) pg_atomic_read_u32(&status_table->leader_misfit);
}

/*
 * Returns a node's answer to the given check, in which the leader asks whether a login at a certain
 * node works.  Returns ANSWER_NONE if its last answer was to another check.
 */
static LoginAnswer
answer_to(PeerStatusTable *status_table, int32 node_id, LoginCheck check)
{
	uint64		word = pg_atomic_read_u64(&status_table->answers[node_id]);

	return (word & ~ANSWER_MASK) == check ? (LoginAnswer) (word & ANSWER_MASK) : ANSWER_NONE;
}

void
peer_status_tell(PeerStatusTable *status_table, RaftMessage *message)
{
	PeerStatus	own = peer_status_read(status_table, message->from);
	bool		asks = message->type == RAFT_MESSAGE_HEARTBEAT;
	LoginCheck	check = pg_atomic_read_u64(asks ? &status_table->asked : &status_table->received);

	message->conditions = own.conditions | CONDITION_REPORTED;
	message->refused_by = own.refused_by;
	if (message->known_leader_term != 0 &&
		message->known_leader_term == pg_atomic_read_u64(&status_table->refused_term))
		message->conditions |= CONDITION_NO_STREAM;
	if (asks)
	{
		message->of_leader.misfit = (uint16) peer_status_misfit(status_table, message->from);
		message->of_leader.settings_digest = pg_atomic_read_u64(&status_table->own_settings);
		if (message->data_state == RAFT_DATA_PRIMARY)
		{
			pg_atomic_write_u64(&status_table->leader_settings, 0);
			pg_atomic_write_u32(&status_table->primary_endpoint, false);
		}
	}
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
	{
		RaftFollowerReport *report = &message->of_follower;
		uint8		lacks = peer_status_lacks(status_table, message->from);
		uint64		archived_count;

		report->lacks_slot_copy = (lacks & LACKS_SLOT_COPY) != 0;
		report->lacks_slot_wal = (lacks & LACKS_SLOT_WAL) != 0;
		report->archived_first = peer_status_archived(status_table, message->from, &archived_count);
		report->archived_count = (uint32) archived_count;
		report->room = (uint8) peer_status_room(status_table, message->from);
		report->misfit = (uint16) Max(peer_status_misfit(status_table, message->from), RAFT_MISFIT_UNASSESSED);
	}

	if ((!asks && message->type != RAFT_MESSAGE_HEARTBEAT_ACK) || CHECK_TERM(check) != message->subject_term)
		return;
	message->login_round = CHECK_ROUND(check);
	if (asks)
		message->of_leader.login_target = CHECK_TARGET(check);
	else
		message->of_follower.login_answer = (uint8) answer_to(status_table, message->from, check);
}

/*
 * Stores what a leader's heartbeat carries: the digest of its settings, its misfit (the faults of
 * its host, such as missing libraries), and its login check (a request to try a login at a certain
 * node).  Returns whether the login check has changed.
 */
static bool
learn_heartbeat(PeerStatusTable *status_table, const RaftMessage *heartbeat)
{
	LoginCheck	check = 0;

	/*
	 * Take the digest of the settings only from a primary.  A node that is
	 * merely elected may yet hand over because its settings differ.
	 */
	if (heartbeat->data_state == RAFT_DATA_PRIMARY)
	{
		pg_atomic_write_u64(&status_table->leader_settings, heartbeat->of_leader.settings_digest);
		pg_atomic_write_u32(&status_table->primary_endpoint, has_endpoint(status_table, heartbeat->from));
	}

	/*
	 * A heartbeat with RAFT_QUESTION_FAULTS does not report the faults of the
	 * leader's host, because that question to the followers takes their place
	 * in the datagram.
	 */
	if (heartbeat->of_leader.question != RAFT_QUESTION_FAULTS)
		pg_atomic_write_u32(&status_table->leader_misfit, heartbeat->of_leader.misfit);
	if (heartbeat->login_round != 0)
		check = MAKE_CHECK(heartbeat->subject_term, heartbeat->login_round, heartbeat->of_leader.login_target);
	return pg_atomic_exchange_u64(&status_table->received, check) != check;
}

/*
 * Stores what a follower reports about its server in its acknowledgement of a heartbeat.  Returns
 * whether that includes a new answer to this leader's current login check, which asks whether a
 * login at a certain node works.
 */
static bool
learn_answer(PeerStatusTable *status_table, const RaftMessage *ack)
{
	LoginCheck	check = pg_atomic_read_u64(&status_table->asked);
	const RaftFollowerReport *report = &ack->of_follower;
	uint8		answer = report->login_answer;
	uint64		word = check | answer;

	pg_atomic_write_u32(&status_table->lacks[ack->from],
						(report->lacks_slot_copy ? LACKS_SLOT_COPY : 0) |
						(report->lacks_slot_wal ? LACKS_SLOT_WAL : 0));
	peer_status_set_archived(status_table, ack->from, report->archived_first, report->archived_count);
	peer_status_set_room(status_table, ack->from, (RaftRoom) report->room);
	peer_status_set_misfit(status_table, ack->from, (RaftMisfit) report->misfit);
	if (CHECK_TERM(check) != ack->subject_term || CHECK_ROUND(check) != ack->login_round ||
		(answer != ANSWER_WORKS && answer != ANSWER_FAILS))
		return false;
	return pg_atomic_exchange_u64(&status_table->answers[ack->from], word) != word;
}

bool
peer_status_learn(PeerStatusTable *status_table, const RaftMessage *message)
{
	PeerStatus	status = {.conditions = message->conditions,.refused_by = message->refused_by};
	bool		has_news;

	/*
	 * Ignore a message from a run of the sender's workers that this node has
	 * not verified as the current one, because it may be a replay of an old
	 * message.
	 */
	if (message->stranger || message->type == RAFT_MESSAGE_TERM_REPORT)
		return false;
	has_news = pg_atomic_exchange_u32(&status_table->statuses[message->from], pack(status)) != pack(status);
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		return learn_heartbeat(status_table, message) || has_news;
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
		return learn_answer(status_table, message) || has_news;
	return has_news;
}

void
peer_status_ask(PeerStatusTable *status_table, uint64 term, int32 target)
{
	uint32		round;

	pg_atomic_write_u64(&status_table->asked, 0);
	if (target == RAFT_NO_NODE)
		return;
	round = pg_atomic_fetch_add_u32(&status_table->rounds, 1) % PG_UINT8_MAX + 1;
	for (int i = 0; i < RAFT_MAX_NODES; i++)
		pg_atomic_write_u64(&status_table->answers[i], 0);
	(void) pg_atomic_exchange_u64(&status_table->asked, MAKE_CHECK(term, round, target));
}

LoginAnswer
peer_status_answer_of(PeerStatusTable *status_table, int32 node_id)
{
	LoginCheck	check = pg_atomic_read_u64(&status_table->asked);

	if (check == 0)
		return ANSWER_NONE;

	/*
	 * In a login check, the other nodes try to log in at the target node,
	 * which itself tries to start a session at its own server.  An older
	 * version of pg_leader, which is recognized by not reporting the faults
	 * of its host, does not do that, so assume that it works.
	 */
	if (node_id == CHECK_TARGET(check) && peer_status_misfit(status_table, node_id) == RAFT_MISFIT_UNTOLD)
		return ANSWER_WORKS;
	if ((pg_atomic_read_u32(&status_table->statuses[node_id]) & (STATUS_HEARD | CONDITION_REPORTED)) == STATUS_HEARD)
		return ANSWER_NEVER;
	return answer_to(status_table, node_id, check);
}

/*
 * Returns the current login check, which is a leader's request to try a login at a certain node.
 * That is the newer of the check that this node has asked for and the one that it has received.
 * Both may be set, since they are kept when leadership changes.  The term is in the high bits, so
 * the greater word is the newer check.
 */
LoginCheck
peer_status_check(PeerStatusTable *status_table)
{
	LoginCheck	asked = pg_atomic_read_u64(&status_table->asked);
	LoginCheck	received = pg_atomic_read_u64(&status_table->received);

	return Max(asked, received);
}

int32
peer_status_target(LoginCheck check)
{
	return CHECK_TARGET(check);
}

void
peer_status_answer(PeerStatusTable *status_table, int32 node_id, LoginCheck check, LoginAnswer answer)
{
	pg_atomic_write_u64(&status_table->answers[node_id], check | answer);
}
