/*-------------------------------------------------------------------------
 *
 * vote_oracle.c
 *		What is really true, which no node may know: votes, promises and
 *		elections over all lives of all nodes.  And what of it was seen.
 *
 * Where the claims end.  Each of the following goes beyond what the rules
 * promise; a seed in which one strikes keeps the checks that do not rest on
 * election safety (invariants.c says which), and no others:
 *
 *	1.	A rolled-back record that nothing shows: only found out when a peer
 *		tells.  If the node, before it is told, votes in a term that it had
 *		known, acknowledges below such a term, or votes inside a promise that
 *		it made; or if its report of such a term decides a recovery whose node
 *		has not heard either, by then, that the reporter's state is lost.
 *	2.	An operator has a state forgotten and the jump of 1000 terms from what
 *		the node has heard of does not lead above all terms that exist.
 *	3.	A node runs twice, and what was believed of the two contradicts each
 *		other: see twin_oracle.c.
 *	4.	A rolled-back record has an older membership, or is of a former incarnation,
 *		and its node votes by it.
 *
 * Never made: all N nodes lost and declared new (faults.c keeps a node that
 * unmasks the others), and copies of a machine's memory, a lease included.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <stdlib.h>
#include <string.h>

#define PPM UINT64_C(1000000)

void
oracle_end_claims(World *world, const char *why)
{
	if (world->claims_over)
		return;
	world->claims_over = true;
	world->claims_over_why = why;
	trace_event(world, NULL, "claims end: %s", why);
}

/* ----------
 * Elections
 * ----------
 */

static size_t
place_of(const World *world, uint64_t term, uint64_t session)
{
	uint64_t	key = (term * UINT64_C(0x9e3779b97f4a7c15)) ^
	(session * UINT64_C(0xbf58476d1ce4e5b9));
	size_t		place = (size_t) (key >> 32) & (world->election_room - 1);

	while (world->elections[place].term != 0 &&
		   (world->elections[place].term != term ||
			world->elections[place].session != session))
		place = (place + 1) & (world->election_room - 1);
	return place;
}

Election *
oracle_find_election(const World *world, uint64_t term, uint64_t session)
{
	Election   *election = &world->elections[place_of(world, term, session)];

	return election->term == 0 ? NULL : election;
}

static void
grow_elections(World *world)
{
	Election   *former = world->elections;
	size_t		former_room = world->election_room;
	size_t		i;

	world->election_room *= 2;
	world->elections = calloc(world->election_room, sizeof(Election));
	if (world->elections == NULL)
		abort();
	for (i = 0; i < former_room; i++)
	{
		if (former[i].term != 0)
			world->elections[place_of(world, former[i].term, former[i].session)] = former[i];
	}
	free(former);
}

/* Valid until the next call.  Terms begin at 1. */
Election *
oracle_election(World *world, uint64_t term, uint64_t session)
{
	Election   *election;

	if (world->election_count * 2 >= world->election_room)
		grow_elections(world);
	election = &world->elections[place_of(world, term, session)];
	if (election->term == 0)
	{
		world->election_count++;
		election->term = term;
		election->session = session;
		election->winner = RAFT_NO_NODE;
	}
	return election;
}

bool
oracle_is_released(const World *world, int32_t leader, uint64_t term)
{
	const Election *election = oracle_find_election(world, term, 0);

	return election != NULL && election->winner == leader && election->released;
}

/* Given up, or left behind by its leader, who enters a later term only then. */
bool
oracle_is_over(const World *world, int32_t leader, uint64_t term)
{
	const Election *election = oracle_find_election(world, term, 0);
	const Host *host;

	if (oracle_is_released(world, leader, term))
		return true;
	host = election != NULL && election->winner == leader ?
		twins_host(world, election->winner_body) : &world->hosts[leader];
	return host == NULL || host->oracle.max_term > term;
}

void
oracle_leader_elected(World *world, Host *host)
{
	Oracle	   *oracle = &host->oracle;
	Election   *election = oracle_election(world, host->view.term, 0);

	if (election->winner == RAFT_NO_NODE)
	{
		election->winner = host->id;
		election->winner_session = host->config.session;
		election->winner_body = host->twin;
	}
	oracle->former_lead_term = oracle->lead_term;
	oracle->lead_term = host->view.term;
	oracle->lead_session = host->config.session;
	memset(oracle->promised_ns, 0, (size_t) world->count * sizeof(uint64_t));
	twins_observe_elected(world, host);
	trace_event(world, host, "is elected in term %llu",
				(unsigned long long) host->view.term);
}

static void
release(World *world, int32_t leader, uint64_t term)
{
	Election   *election = oracle_find_election(world, term, 0);

	if (election != NULL && election->winner == leader)
		election->released = true;
}

void
oracle_observe_exit_resignation(World *world, Host *host)
{
	int32_t		i;

	const ExitResignation *words = host->exit_resignation;
	uint64_t	revoked = host->cell.lease_term;

	for (i = 0; i < world->count; i++)
	{
		uint64_t	term;

		if (words->current[i] < 0)
			continue;
		term = words->copies[i][words->current[i]].term;
		release(world, host->id, term);
		if (revoked < term)
			revoked = term;
	}
	if (host->oracle.lead_term != 0 && host->oracle.lead_term <= revoked)
		release(world, host->id, host->oracle.lead_term);
}

/* ----------
 * Records
 * ----------
 */

void
oracle_state_lost(World *world, Host *host)
{
	Oracle	   *oracle = &host->oracle;

	if (oracle->lost_voted_term < oracle->voted_term)
		oracle->lost_voted_term = oracle->voted_term;
	if (oracle->lost_term < oracle->max_term)
		oracle->lost_term = oracle->max_term;
	oracle->rolled_back = false;
	oracle->has_lost = true;
	if (host->disk.content == DISK_RECORD &&
		host->disk.confirmed.standing < RAFT_MEMBER)
		world_cover(world, COVER_LOST_IN_BIRTH);
}

/* That record of a new incarnation is durable: the former's deeds do not bind it. */
void
oracle_observe_incarnation(World *world, Host *host, const RaftDurable *record)
{
	Oracle	   *oracle = &host->oracle;

	oracle->voted_term = oracle->lost_voted_term = oracle->lost_term = 0;
	oracle->rolled_back = oracle->is_revived = false;
	memset(&oracle->lost_stamp, 0, sizeof(oracle->lost_stamp));

	/* A forced birth keeps its promise. */
	if (record->membership.members[host->id].incarnation == record->incarnation)
		return;
	world_cover(world, COVER_MEMBERSHIP_REINCARNATED);
	oracle->promised_to = RAFT_NO_NODE;
	oracle->promise_until_ns = 0;
}

/* The disk is about to be set back to that record. */
void
oracle_observe_rollback(World *world, Host *host, const RaftDurable *former)
{
	Oracle	   *oracle = &host->oracle;
	const RaftDurable *lost = &host->disk.confirmed;

	if (membership_compare_stamps(&oracle->lost_stamp, &lost->membership.stamp) < 0)
		oracle->lost_stamp = lost->membership.stamp;
	if (former->incarnation == lost->incarnation)
		return;
	world_cover(world, COVER_MEMBERSHIP_REVIVED);
	oracle->is_revived = true;
	oracle->lost_voted_term = oracle->lost_term = world->max_term;
}

/*
 * A node recovers, or is born, in that term: is it misled by the report of a
 * node whose record was an old one, which neither of them knows?
 */
static bool
is_misled(const World *world, const Host *host, uint64_t term)
{
	int32_t		i;

	for (i = 0; i < world->count; i++)
	{
		if (host->oracle.counted[i].session != 0 &&
			term < host->oracle.counted[i].known_term)
			return true;
	}
	return false;
}

WayBack
oracle_way_back(const World *world, const Host *host, const RaftDurable *record)
{
	WayBack		way = {0};

	if (host->view.standing == RAFT_MEMBER || record->standing != RAFT_MEMBER ||
		membership_is_stored(&record->membership))
		return way;
	way.is_forgetting = host->view.standing == RAFT_AMNESIAC &&
		host->view.forget_at_ns != 0 &&
		record->term >= host->view.term + (host->config.failover ?
										   RAFT_FORGET_TIMELINE_JUMP : RAFT_FORGET_TERM_JUMP);
	way.lacks_data = way.is_forgetting && database_lacks(world, host);
	way.is_asking = !way.is_forgetting && host->view.standing == RAFT_AMNESIAC;
	way.is_misled = !way.is_forgetting && is_misled(world, host, record->term);
	return way;
}

void
oracle_observe_way_back(World *world, WayBack way, uint64_t term)
{
	if (way.is_forgetting)
	{
		world_cover(world, COVER_STATE_FORGOTTEN);
		if (term <= world->max_term)
		{
			world_cover(world, COVER_FORGOT_TOO_LOW);
			oracle_end_claims(world, "a state was forgotten, and the jump led to a term that exists");
		}
	}
	if (way.lacks_data)
	{
		world_cover(world, COVER_DATA_FORGOTTEN);
		oracle_end_claims(world, "data was lost, and an operator wanted it forgotten");
	}
	if (way.is_asking)
		world_cover(world, COVER_RECOVERED_BY_ASKING);
	if (way.is_misled)
	{
		world_cover(world, COVER_ROLLBACK_USED);
		oracle_end_claims(world, "a recovery rests on the report of an old state that came up");
	}
}

/*
 * Renewals may hide a rollback only from a node that has heard a majority since,
 * without being told: these could have elected a leader with it anyway.
 */
void
oracle_observe_renewal(const World *world, Host *host)
{
	Quorum		majority = membership_majority(memberships_of(world, host));
	int32_t		count = 0;
	int32_t		i;

	for (i = 0; i < world->count; i++)
		count += (i == host->id || host->oracle.has_heard[i]) && quorum_set_has(&majority.members, i);
	if (count >= majority.needed)
		host->oracle.excused = host->renewal.generation;
}

void
oracle_record_durable(World *world, Host *host)
{
	Oracle	   *oracle = &host->oracle;
	const RaftDurable *record = &host->record;

	oracle_observe_way_back(world, oracle_way_back(world, host, record), record->term);

	if (host->view.standing == RAFT_READY && record->standing == RAFT_MEMBER)
	{
		int32_t		i;

		for (i = 0; i < world->count; i++)
		{
			const RaftDurable *other = &world->hosts[i].disk.confirmed;

			if (i != host->id && other->standing == RAFT_MEMBER)
			{
				world_cover(world, COVER_BORN_AFTER_OTHERS);
				break;
			}
		}
	}

	if (oracle->max_term < record->term)
		oracle->max_term = record->term;
	if (world->max_term < record->term)
		world->max_term = record->term;
	if (record->vote >= 0 && record->vote != host->id &&
		oracle->voted_term < record->term)
		oracle->voted_term = record->term;
	twins_observe_record(world, host);
	if (record->standing == RAFT_AMNESIAC && oracle->rolled_back &&
		record->term == oracle->lost_term && database_lacks(world, host))
		world_cover(world, COVER_ROLLBACK_IN_TERM_TOLD);
	if (record->standing == RAFT_AMNESIAC)
		oracle->rolled_back = false;
	if (record->standing == RAFT_READY || record->standing == RAFT_MEMBER)
		world->born = true;
}

/*
 * A copy knows what the original has done, or what it had done by the time of
 * a snapshot; that is less than the rest of its oracle says.
 */
void
oracle_clone(World *world, const Host *original, Host *clone, bool is_snapshot)
{
	Oracle	   *oracle = &clone->oracle;
	uint64_t   *promised_ns = oracle->promised_ns;
	LowReport  *counted = oracle->counted;
	const RaftDurable *record = &clone->disk.confirmed;

	if (is_snapshot)
	{
		memset(oracle, 0, sizeof(Oracle));
		oracle->promised_to = RAFT_NO_NODE;
		oracle->max_term = record->term;
	}
	else
		*oracle = original->oracle;
	oracle->promised_ns = promised_ns;
	oracle->counted = counted;
	memset(promised_ns, 0, (size_t) world->count * sizeof(uint64_t));
	oracle->promise_boot = 0;
	oracle->lead_term = oracle->former_lead_term = 0;
	oracle->low_report_count = 0;
	memset(oracle->low_reports, 0, sizeof(oracle->low_reports));
	oracle->was_draining = false;

	/* Each may be told of what the other has written. */
	oracle->has_lost = true;
	world->hosts[original->place].oracle.has_lost = true;
}

/* ----------
 * Messages that leave a core
 * ----------
 */

/* For so long in real time a promise lasts, at least, on any allowed clock. */
uint64_t
oracle_surely_lasts_ns(const World *world, uint64_t promise_ns)
{
	return (uint64_t) ((unsigned __int128) promise_ns * PPM /
					   (PPM + (uint64_t) world->options.drift_ppm));
}

static void
observe_promise(World *world, Host *host, const RaftMessage *ack)
{
	Oracle	   *oracle = &host->oracle;
	Host	   *leader = twins_host_of_session(world, ack->to, ack->to_session);
	uint64_t	until_ns = host->entry_ns + oracle_surely_lasts_ns(world, ack->promise_ns);
	uint64_t	local_ns = host->entry_local_ns + ack->promise_ns;

	if (leader != NULL && leader->oracle.lead_term == ack->subject_term &&
		leader->oracle.lead_session == ack->to_session &&
		leader->oracle.promised_ns[host->id] < until_ns)
		leader->oracle.promised_ns[host->id] = until_ns;

	if (oracle->promised_to != ack->to ||
		oracle->promised_term != ack->subject_term ||
		oracle->promise_boot != host->boot)
	{
		if (oracle->promised_to != ack->to ||
			oracle->promised_term != ack->subject_term ||
			oracle->promise_until_ns < until_ns)
			oracle->promise_until_ns = until_ns;
		oracle->promised_to = ack->to;
		oracle->promised_term = ack->subject_term;
		oracle->promise_boot = host->boot;
		oracle->promise_local_ns = local_ns;
		return;
	}
	if (oracle->promise_until_ns < until_ns)
		oracle->promise_until_ns = until_ns;
	if (oracle->promise_local_ns < local_ns)
		oracle->promise_local_ns = local_ns;
}

/*
 * This host reports its term in good faith, though it should know of another
 * one: its record is an old one, or it runs twice.
 */
static void
observe_low_report(Host *host, uint64_t known_term)
{
	Oracle	   *oracle = &host->oracle;
	LowReport  *report = &oracle->low_reports[(oracle->low_report_count - 1) % SIM_HISTORY];

	if (oracle->low_report_count == 0 || report->session != host->config.session)
		report = &oracle->low_reports[oracle->low_report_count++ % SIM_HISTORY];
	report->session = host->config.session;
	report->known_term = known_term;
}

/* The term that the sender of that report should have known; 0: no other. */
static uint64_t
term_withheld(const World *world, const RaftMessage *message)
{
	const Host *host = twins_host_of_session(world, message->from,
											 message->from_session);
	const LowReport *reports = host == NULL ? NULL : host->oracle.low_reports;
	int			i;

	for (i = 0; reports != NULL && i < SIM_HISTORY; i++)
	{
		if (reports[i].session == message->from_session &&
			reports[i].known_term > message->term)
			return reports[i].known_term;
	}
	return 0;
}

void
oracle_observe_start(World *world, Host *host)
{
	host->oracle.ended_term = 0;
	memset(host->oracle.counted, 0, (size_t) world->count * sizeof(LowReport));
}

/*
 * The core has taken that message, and nothing has come of it yet.  A report
 * counts until its sender says that its state is lost, or restarts.
 */
void
oracle_observe_received(World *world, Host *host, const RaftMessage *message)
{
	LowReport  *counted;

	if (!host->up || host->misconfigured || message->stranger ||
		message->from < 0 || message->from >= world->count)
		return;
	twins_observe_believed(world, host, message);
	host->oracle.has_heard[message->from] = true;
	counted = &host->oracle.counted[message->from];
	if (counted->session != 0 &&
		(message->standing == RAFT_AMNESIAC ||
		 message->from_session != counted->session))
	{
		world_cover(world, COVER_ROLLBACK_TAKEN_BACK);
		counted->session = 0;
	}
	if (message->type == RAFT_MESSAGE_TERM_REPORT &&
		message->standing != RAFT_AMNESIAC &&
		message->nonce == host->config.session &&
		host->view.standing != RAFT_MEMBER)
	{
		counted->known_term = term_withheld(world, message);
		counted->session = counted->known_term == 0 ? 0 : message->from_session;
		if (counted->known_term != 0)
			world_cover(world, COVER_ROLLBACK_REPORTED);
	}
}

static void
cover_refusal(World *world, const RaftMessage *reply)
{
	static const Coverage items[] = {
		[RAFT_REFUSAL_NONE] = COVER_VOTE_GRANTED,
		[RAFT_REFUSAL_TERM] = COVER_REFUSED_TERM,
		[RAFT_REFUSAL_VOTED] = COVER_REFUSED_VOTED,
		[RAFT_REFUSAL_SPOILED] = COVER_REFUSED_SPOILED,
		[RAFT_REFUSAL_PROMISED] = COVER_REFUSED_PROMISED,
		[RAFT_REFUSAL_LEADER] = COVER_REFUSED_LEADER,
		[RAFT_REFUSAL_SILENT] = COVER_REFUSED_ABSTAINS,
		[RAFT_REFUSAL_STORAGE] = COVER_REFUSED_STORAGE,
		[RAFT_REFUSAL_POSITION] = COVER_REFUSED_POSITION,
		[RAFT_REFUSAL_DATA] = COVER_DATA_REFUSED_UNKNOWN,
		[RAFT_REFUSAL_PRIMARY] = COVER_DATA_REFUSED_PRIMARY,
		[RAFT_REFUSAL_MEMBERSHIP] = COVER_MEMBERSHIP_VOTE_REFUSED,
	};

	if (reply->refusal == RAFT_REFUSAL_DATA && reply->data_state == RAFT_DATA_STANDBY)
		world_cover(world, COVER_DATA_REFUSED_FLUSHING);
	else
		world_cover(world, items[reply->refusal]);
}

/* A vote counts if both have one membership, and this names the voter's incarnation. */
static bool
counts_for(const World *world, const Host *voter, const Host *candidate)
{
	const RaftMembership *membership = memberships_of(world, candidate);

	return membership->members[voter->id].incarnation == voter->disk.confirmed.incarnation &&
		membership_compare_stamps(&membership->stamp, &memberships_of(world, voter)->stamp) == 0;
}

void
oracle_observe_message(World *world, Host *host, const RaftMessage *message)
{
	Oracle	   *oracle = &host->oracle;
	Election   *election;
	uint64_t	until_ns;

	if (host->misconfigured)
		return;
	twins_observe_sent(world, host, message);
	switch (message->type)
	{
		case RAFT_MESSAGE_HEARTBEAT:
			until_ns = host->entry_ns + oracle_surely_lasts_ns(world, message->promise_ns);
			if (oracle->promised_ns[host->id] < until_ns)
				oracle->promised_ns[host->id] = until_ns;
			break;
		case RAFT_MESSAGE_HEARTBEAT_ACK:
			observe_promise(world, host, message);
			break;
		case RAFT_MESSAGE_PRE_VOTE_REPLY:
			if ((message->flags & RAFT_FLAG_GRANTED) != 0)
				world_cover(world, COVER_PRE_VOTE_GRANTED);
			else
				cover_refusal(world, message);
			break;
		case RAFT_MESSAGE_VOTE_REPLY:
			cover_refusal(world, message);
			if ((message->flags & RAFT_FLAG_GRANTED) == 0)
				break;

			if (!counts_for(world, host, &world->hosts[message->to]))
				break;
			election = oracle_election(world, message->subject_term, message->to_session);
			if ((election->granted_by[host->id / 64] >> (host->id % 64) & 1) != 0)
				world_cover(world, COVER_VOTE_GRANTED_AGAIN);
			election->granted_by[host->id / 64] |= UINT64_C(1) << (host->id % 64);
			break;
		case RAFT_MESSAGE_TIMEOUT_NOW:
		case RAFT_MESSAGE_RESIGN:
			release(world, host->id, message->subject_term);
			oracle->was_draining = true;
			break;
		case RAFT_MESSAGE_HEARTBEAT_REJECT:
			world_cover(world, COVER_REJECTED);
			break;
		case RAFT_MESSAGE_TERM_REPORT:
			if (message->standing == RAFT_AMNESIAC)
				world_cover(world, COVER_AMNESIAC_REPORTED);
			else if (oracle->rolled_back && message->term < oracle->lost_term)
				observe_low_report(host, oracle->lost_term);
			else if (message->term < twins_foreign_term(world, host))
			{
				world_cover(world, COVER_CLONE_REPORTED);
				observe_low_report(host, twins_foreign_term(world, host));
			}
			break;
		case RAFT_MESSAGE_PRE_VOTE:
		case RAFT_MESSAGE_VOTE:
			if (message->nonce == oracle->request_nonce &&
				world->now_ns > oracle->request_ns)
				world_cover(world, COVER_REQUEST_REPEATED);
			if (oracle->was_draining)
			{
				world_cover(world, COVER_EX_LEADER_CAMPAIGNED);
				oracle->was_draining = false;
			}
			oracle->request_nonce = message->nonce;
			oracle->request_ns = world->now_ns;
			break;
		default:
			break;
	}
}

/* ----------
 * What was seen
 * ----------
 */

/* Has the host ignored that heartbeat, as its sender answers no probe? */
static bool
was_unanswered(const Host *host, const RaftMessage *heartbeat, const RaftView *before)
{
	RaftPeerView peer;

	return before->standing == RAFT_MEMBER &&
		heartbeat->subject_term == before->term &&
		host->view.promised_until_ns == before->promised_until_ns &&
		raft_peer_view(host->raft, heartbeat->from, &peer) && peer.measured_ns != 0 &&
		host->entry_local_ns - peer.measured_ns > 15 * SIM_S;
}

/* After the entry of a message: which rule applied? */
void
oracle_cover_entry(World *world, Host *host, const RaftMessage *message,
				   const RaftView *before)
{
	uint64_t	term = host->writing ? host->record.term : host->view.term;
	int32_t		vote = host->writing ? host->record.vote : host->view.vote;
	bool		granted = (message->flags & RAFT_FLAG_GRANTED) != 0;
	bool		higher = message->subject_term > before->term;
	const Oracle *oracle = &host->oracle;
	bool		promised = oracle->promised_to != RAFT_NO_NODE &&
	oracle->promise_until_ns > world->now_ns;

	if (!host->up || host->misconfigured || message->stranger)
		return;
	if (message->term > before->term + RAFT_TERM_JUMP_LIMIT)
	{
		world_cover(world, COVER_FAR_TERM_DROPPED);
		return;
	}
	switch (message->type)
	{
		case RAFT_MESSAGE_HEARTBEAT:
			if (before->standing == RAFT_AMNESIAC)
				world_cover(world, COVER_AMNESIAC_HEARD_LEADER);
			else if (higher && term == message->subject_term)
				world_cover(world, COVER_HEARTBEAT_ADOPTED);
			else if (message->subject_term < before->term)
				world_cover(world, COVER_LOWER_TERM_ANSWERED);
			else if (was_unanswered(host, message, before))
				world_cover(world, COVER_LEADER_ANSWERS_NOTHING);
			break;
		case RAFT_MESSAGE_HEARTBEAT_ACK:
			if (before->role != RAFT_LEADER)
				break;
			if (message->subject_term < before->term)
				world_cover(world, COVER_ACK_OF_FORMER_TERM);
			else if (host->view.lease_end_ns > before->lease_end_ns &&
					 before->lease_end_ns != 0)
				world_cover(world, COVER_LEASE_EXTENDED);
			else if (raft_counters(host->raft)->heartbeats_sent >
					 (message->round + RAFT_ROUND_HISTORY) * (uint64_t) world->count)
				world_cover(world, COVER_ACK_OF_OLD_ROUND);
			break;
		case RAFT_MESSAGE_HEARTBEAT_REJECT:
			if (message->term > before->term && term >= message->term)
				world_cover(world, before->role == RAFT_LEADER ?
							COVER_SELF_TRANSFER : COVER_REJECT_ADOPTED);
			break;
		case RAFT_MESSAGE_PRE_VOTE:
			if (higher && term == before->term)
				world_cover(world, COVER_PRE_VOTE_NOT_ADOPTED);
			break;
		case RAFT_MESSAGE_PRE_VOTE_REPLY:
			if (granted && higher && term == before->term)
				world_cover(world, COVER_PRE_GRANT_NOT_ADOPTED);
			else if (!granted && message->term > before->term && term >= message->term)
				world_cover(world, COVER_REFUSAL_ADOPTED);
			break;
		case RAFT_MESSAGE_VOTE_REPLY:
			if (!granted && message->term > before->term && term >= message->term)
				world_cover(world, COVER_REFUSAL_ADOPTED);
			if (granted && (before->role != RAFT_CANDIDATE ||
							message->subject_term != before->term))
				world_cover(world, COVER_GRANT_CAME_LATE);
			break;
		case RAFT_MESSAGE_VOTE:
			if (higher && term == before->term &&
				before->standing == RAFT_MEMBER)
			{
				if (before->lease_term != 0)
					world_cover(world, COVER_VOTE_IGNORED_LEASE);
				else if (before->abstains)
					world_cover(world, COVER_VOTE_IGNORED_ABSTAINS);
				else if (promised)
					world_cover(world, COVER_VOTE_IGNORED_PROMISE);
			}
			if (higher && term == message->subject_term)
			{
				world_cover(world, COVER_VOTE_ADOPTED);
				if (vote == message->from && host->view.node_role == RAFT_NODE_WITNESS)
					world_cover(world, COVER_MEMBERSHIP_WITNESS_VOTED);
				if (vote == message->from && promised)
					world_cover(world, oracle->promised_to == message->from ?
								COVER_VOTE_GRANTED_TO_OWN_LEADER :
								COVER_VOTE_GRANTED_BY_TOKEN);
			}
			break;
		case RAFT_MESSAGE_TIMEOUT_NOW:
		case RAFT_MESSAGE_RESIGN:
			if (higher && term == message->subject_term)
				world_cover(world, COVER_RELEASE_ADOPTED);
			if (message->type == RAFT_MESSAGE_TIMEOUT_NOW)
				world_cover(world, term > message->subject_term && vote == host->id ?
							COVER_TIMEOUT_NOW_FOLLOWED : COVER_TIMEOUT_NOW_IGNORED);
			else
				world_cover(world, before->leader_id == message->from &&
							before->leader_term == message->subject_term ?
							COVER_RELEASED : COVER_RELEASE_IGNORED);
			break;
		default:
			break;
	}
}

static void
cover_role(World *world, const Host *host, const RaftEvent *event)
{
	bool		led = event->old_role == RAFT_LEADER;

	switch (event->reason)
	{
		case RAFT_REASON_ELECTED:
			world_cover(world, world->count == 1 ?
						COVER_ELECTED_ALONE : COVER_ELECTED);
			break;
		case RAFT_REASON_ELECTION_TIMEOUT:
			world_cover(world, event->role == RAFT_PRE_CANDIDATE ?
						COVER_PRE_CANDIDATE : COVER_CANDIDATE);
			break;
		case RAFT_REASON_ROUND_FAILED:
			world_cover(world, COVER_ROUND_FAILED);
			break;
		case RAFT_REASON_HEARTBEAT:
			world_cover(world, COVER_CANDIDATE_HEARD_LEADER);
			break;
		case RAFT_REASON_QUORUM_LOST:
			world_cover(world, COVER_LEASE_LAPSED);
			break;
		case RAFT_REASON_NO_LEASE:
			world_cover(world, COVER_NO_LEASE);
			break;
		case RAFT_REASON_STEP_DOWN:
			world_cover(world, host->view.timings.priority == 0 ?
						COVER_RESIGNED_FOR_PRIORITY : COVER_STEPPED_DOWN);
			break;
		case RAFT_REASON_TRANSFER:
			world_cover(world, COVER_TRANSFERRED);
			break;
		case RAFT_REASON_HIGHER_TERM:
			if (led)
				world_cover(world, COVER_SELF_TRANSFER);
			break;
		case RAFT_REASON_STORAGE:
			if (led)
				world_cover(world, COVER_RESIGNED_FOR_STORAGE);
			break;
		case RAFT_REASON_NOT_WRITABLE:
			world_cover(world, COVER_DATA_NOT_WRITABLE);
			break;
		default:
			break;
	}
}

/* Has a force given up the cluster that this host belongs to, whether or not the host knows it? */
static bool
is_cluster_given_up(const World *world, const Host *host)
{
	const MembershipOracle *oracle = &world->membership_oracle;

	for (uint32_t i = 0; i < oracle->revision_count; i++)
	{
		const RaftMembership *membership = &oracle->revisions[i].membership;

		if (membership->cluster_id == host->view.cluster_id && membership_is_given_up(membership))
			return true;
	}
	return false;
}

static void
cover_standing(World *world, Host *host, const RaftEvent *event)
{
	static const Coverage steps[] = {
		[RAFT_MET] = COVER_BORN_MET,
		[RAFT_READY] = COVER_BORN_READY,
		[RAFT_MEMBER] = COVER_BORN_MEMBER,
	};
	int32_t		amnesiacs = 0;
	int32_t		i;

	if (event->standing == RAFT_AMNESIAC)
	{
		/*
		 * A birth that an operator cuts short, or stores, leaves others
		 * behind.
		 */
		if (event->amnesia == RAFT_AMNESIA_LEFT_BEHIND &&
			(host->view.stamp.version != 0 || is_cluster_given_up(world, host)))
			host->oracle.has_lost = true;
		if (!host->oracle.has_lost &&
			(event->amnesia != RAFT_AMNESIA_LEFT_BEHIND ||
			 world->coverage[COVER_STATE_FORGOTTEN] == 0))
			invariants_fail(world, 8, host, "it takes its state for lost, and it is not");
		if (event->amnesia == RAFT_AMNESIA_ROLLED_BACK)
		{
			world_cover(world, COVER_AMNESIAC_ROLLED_BACK);
			if (host->id == world->clone_of && world->clone_number > 0)
				world_cover(world, COVER_CLONE_TOLD);
		}
		if (event->amnesia == RAFT_AMNESIA_LEFT_BEHIND)
			world_cover(world, COVER_AMNESIAC_LEFT_BEHIND);
		for (i = 0; i < world->present; i++)
			amnesiacs += world->hosts[i].up &&
				world->hosts[i].view.standing == RAFT_AMNESIAC;
		if (amnesiacs > 1)
			world_cover(world, COVER_SEVERAL_AMNESIACS);
	}
	else if (event->standing >= RAFT_MET)
		world_cover(world, steps[event->standing]);
}

void
oracle_cover_event(World *world, Host *host, const RaftEvent *event)
{
	trace_event(world, host, "event %d: %s, term %llu, leader %d, %s, %s%s%s",
				(int) event->type, raft_role_name(event->role),
				(unsigned long long) event->term, event->leader,
				raft_standing_name(event->standing),
				raft_reason_name(event->reason),
				event->type == RAFT_EVENT_STANDING ? ", " : "",
				event->type == RAFT_EVENT_STANDING ?
				raft_amnesia_name(event->amnesia) : "");
	switch (event->type)
	{
		case RAFT_EVENT_ROLE:
			cover_role(world, host, event);
			if (event->role == RAFT_LEADER)
				host->oracle.was_draining = false;

			/* It may have nobody to tell now, and voters later. */
			if (event->old_role == RAFT_LEADER && world->options.membership &&
				event->reason != RAFT_REASON_QUORUM_LOST && event->reason != RAFT_REASON_NO_LEASE)
				release(world, host->id, event->term);
			break;
		case RAFT_EVENT_LEADER:
			if (event->reason == RAFT_REASON_ELECTION_TIMEOUT &&
				event->role == RAFT_FOLLOWER &&
				host->view.timings.priority == 0)
				world_cover(world, COVER_WITNESS_STAYED);
			break;
		case RAFT_EVENT_LEASE_BEGUN:
			world_cover(world, raft_is_primary(&host->view.data) ?
						COVER_DATA_LEASE_AGAIN : COVER_LEASE_BEGUN);
			break;
		case RAFT_EVENT_LEASE_LAPSED:
			world_cover(world, COVER_DATA_LAPSED);
			break;
		case RAFT_EVENT_STANDING:
			cover_standing(world, host, event);
			break;
		case RAFT_EVENT_SILENCE_ENDED:
			world_cover(world, COVER_ABSTENTION_ENDED);
			break;
		case RAFT_EVENT_INVARIANT:
			if (!world->claims_over)
				invariants_fail(world, 1, host, "a core has met another leader of its own term");
			break;
		default:
			break;
	}
}
