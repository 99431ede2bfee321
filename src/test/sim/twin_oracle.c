/*-------------------------------------------------------------------------
 *
 * twin_oracle.c
 *		What is really true of a node that runs twice: what each of the two, its
 *		twins, has done, and what of it was believed.
 *
 * What the design promises of clones.  A peer that has heard both, each after
 * the other, believes neither, until one of them has answered for several
 * seconds while nothing was heard of the other (session.h).  That is checked
 * of every peer and always: invariant 14.  It bounds the harm, and does not
 * exclude it: who hears one only believes it, and so does who hears both for
 * the first seconds.  So:
 *
 *		all that is claimed holds as long as that which was believed of the
 *		twins is what one node could have done.
 *
 * The claims end, then, when a core believes a deed that contradicts another
 * one, of another twin, which a core has believed, too.  These are the deeds,
 * of which the proofs in docs/internals/correctness.md need that a node keeps to them:
 *
 *	1.	Two votes of one term for two candidacies.  A twin that is elected has
 *		voted for itself; so has one that campaigns, and that is believed by
 *		those who take its former leadership for given up.
 *	2.	A vote of some term, and a promise to the leader of a lower one, which
 *		is in force at the vote or is made after it, while that leader has not
 *		given up its term.  A leader has promised itself what its lease says.
 *	3.	A report of its term to a node that has lost its state, which recovers
 *		below a term that the other twin has known (vote_oracle.c, observe_recovery()).
 *
 * What a twin knows of the other it has to keep to, or an invariant is broken:
 * a copy knows what the original had done until it was made, as its disk says
 * so, and its silence outlasts the original's promises (not always a leader's
 * lease: that rests on promises of others, which may be longer); and who has recovered by asking
 * knows what was believed of the other twin before its present life began.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <stdlib.h>
#include <string.h>

/*
 * So long at least nothing is heard of the one before the other is believed
 * again: the first two challenges may follow at once.
 */
#define CONTEST_NS	((SESSION_CONTEST_ANSWERS - 2) * SIM_CONTEST_INTERVAL_NS)

void
twins_build(World *world)
{
	world->twins = calloc(SIM_TWINS, sizeof(Twin));
	if (world->twins == NULL)
		abort();
	world->twins[0].exists = true;
}

void
twins_clear(World *world)
{
	int			i;

	for (i = 0; world->twins != NULL && i < SIM_TWINS; i++)
	{
		free(world->twins[i].casts);
		free(world->twins[i].pledges);
		free(world->twins[i].sessions);
	}
	free(world->twins);
}

/* NULL: nobody cares. */
static Twin *
twin_of(const World *world, const Host *host)
{
	if (host->id != world->clone_of)
		return NULL;
	return &world->twins[host->twin < world->count ? 0 :
						 host->twin - world->count + 1];
}

/* Where it runs; NULL: it was a clone, and is gone. */
Host *
twins_host(const World *world, int32_t twin)
{
	Host	   *clone;

	if (twin < world->count)
		return &world->hosts[twin];
	clone = &world->hosts[world->count];
	return world->present > world->count && clone->twin == twin ? clone : NULL;
}

static Twin *
twin_of_session(const World *world, uint64_t session)
{
	int			i;
	size_t		s;

	for (i = 0; i < SIM_TWINS && world->twins[i].exists; i++)
	{
		for (s = world->twins[i].session_count; s > 0; s--)
		{
			if (world->twins[i].sessions[s - 1] == session)
				return &world->twins[i];
		}
	}
	return NULL;
}

/* Whose session that is; NULL: a clone's that is gone. */
Host *
twins_host_of_session(const World *world, int32_t id, uint64_t session)
{
	const Twin *twin;

	if (id != world->clone_of || world->clone_number == 0)
		return &world->hosts[id];
	twin = twin_of_session(world, session);
	if (twin == NULL || twin == world->twins)
		return &world->hosts[id];
	return twins_host(world, world->count + (int32_t) (twin - world->twins) - 1);
}

static void *
grow(void *array, size_t count, size_t *room, size_t size)
{
	if (count < *room)
		return array;
	*room = *room * 2 + 16;
	array = realloc(array, *room * size);
	if (array == NULL)
		abort();
	return array;
}

/* ----------
 * What contradicts what
 * ----------
 */

/* Of two deeds, must the later one's twin keep to the earlier one? */
static bool
is_known(const World *world, const Twin *later, const Twin *earlier,
		 uint64_t number)
{
	return number <= later->asked ||
		(earlier == world->twins && number <= later->copied);
}

/* UINT64_MAX as a number: nobody need know of that one. */
static void
contradict(World *world, const Host *host, const Twin *one,
		   uint64_t one_number, const Twin *other, uint64_t other_number,
		   const char *detail)
{
	bool		is_known_to_later = one_number > other_number || other_number == UINT64_MAX ?
	is_known(world, one, other, other_number) :
	is_known(world, other, one, one_number);

	if (world->claims_over)
		return;
	if (is_known_to_later)
	{
		invariants_fail(world, 14, host, detail);
		return;
	}
	world_cover(world, COVER_CLONE_CONTRADICTED);
	oracle_end_claims(world, "two servers with one id did what one node could not, and were believed");
}

static void
compare(World *world, const Host *host, const Twin *voter, const Cast *cast,
		const Twin *promiser, const Pledge *pledge)
{
	if (cast->session == 0 || pledge->number == 0 ||
		cast->term <= pledge->term || pledge->until_ns <= cast->cast_ns ||
		oracle_is_over(world, pledge->leader, pledge->term))
		return;
	contradict(world, host, voter, cast->number, promiser,
			   cast->number > pledge->number && cast->cast_ns >= pledge->kept_until_ns ?
			   UINT64_MAX : pledge->number,
			   "it breaks a promise of the server that it is a copy of");
}

/* That vote is counted now. */
static void
check_cast(World *world, const Host *host, const Twin *twin, const Cast *cast)
{
	const Twin *other;
	size_t		i;

	for (other = world->twins; other < world->twins + SIM_TWINS; other++)
	{
		if (other == twin)
			continue;
		for (i = 0; i < other->cast_count; i++)
		{
			if (other->casts[i].session != 0 &&
				other->casts[i].term == cast->term &&
				other->casts[i].session != cast->session)
				contradict(world, host, twin, cast->number, other,
						   other->casts[i].number,
						   "it votes where the server had voted that it is a copy of");
		}
		for (i = 0; i < other->pledge_count; i++)
			compare(world, host, twin, cast, other, &other->pledges[i]);
	}
}

/* That promise is counted now. */
static void
check_pledge(World *world, const Host *host, const Twin *twin,
			 const Pledge *pledge)
{
	const Twin *other;
	size_t		i;

	for (other = world->twins; other < world->twins + SIM_TWINS; other++)
	{
		for (i = 0; other != twin && i < other->cast_count; i++)
			compare(world, host, other, &other->casts[i], twin, pledge);
	}
}

/* ----------
 * What a twin does
 * ----------
 */

/* Its vote of that term; created if there is none. */
static Cast *
find_cast(World *world, Twin *twin, uint64_t term, int32_t candidate)
{
	Cast	   *cast;
	size_t		i;

	for (i = twin->cast_count; i > 0; i--)
	{
		cast = &twin->casts[i - 1];
		if (cast->term == term && cast->candidate == candidate)
			return cast;
	}
	twin->casts = grow(twin->casts, twin->cast_count, &twin->cast_room, sizeof(Cast));
	cast = &twin->casts[twin->cast_count++];
	cast->number = ++world->deeds;
	cast->term = term;
	cast->cast_ns = world->now_ns;
	cast->session = 0;
	cast->candidate = candidate;
	return cast;
}

static Pledge *
find_pledge(Twin *twin, uint64_t term, uint64_t session, int32_t leader)
{
	Pledge	   *pledge;
	size_t		i;

	for (i = twin->pledge_count; i > 0; i--)
	{
		if (twin->pledges[i - 1].term == term && twin->pledges[i - 1].session == session)
			return &twin->pledges[i - 1];
	}
	twin->pledges = grow(twin->pledges, twin->pledge_count, &twin->pledge_room,
						 sizeof(Pledge));
	pledge = &twin->pledges[twin->pledge_count++];
	memset(pledge, 0, sizeof(Pledge));
	pledge->term = term;
	pledge->session = session;
	pledge->leader = leader;
	return pledge;
}

/* "known" is how many of the original's deeds its disk tells of. */
void
twins_copied(World *world, Host *clone, uint64_t known)
{
	Twin	   *twin = twin_of(world, clone);

	twin->exists = true;
	twin->copied = known;
	twin->asked = known < world->twins[0].asked ? known : world->twins[0].asked;
	twin->max_term = clone->disk.confirmed.term;
	twin->max_term_number = known;
}

/*
 * Its disk is put back to a record, or holds none any more: of others' deeds and
 * of its own, those up to that number are all that it knows, until it asks.
 */
void
twins_forgets(World *world, Host *host, uint64_t known)
{
	Twin	   *twin = twin_of(world, host);

	host->disk.known = known;
	if (twin == NULL)
		return;
	if (twin->copied > known)
		twin->copied = known;
	if (twin->asked > known)
		twin->asked = known;
}

void
twins_observe_start(World *world, Host *host)
{
	Twin	   *twin = twin_of(world, host);

	if (twin == NULL)
		return;
	twin->life_began = world->deeds;
	twin->sessions = grow(twin->sessions, twin->session_count, &twin->session_room,
						  sizeof(uint64_t));
	twin->sessions[twin->session_count++] = host->config.session;
}

/*
 * It votes for the node that runs twice.  If it has promised itself to that
 * node's former leadership, it takes that for given up, and may vote for
 * anybody later.  A candidacy is a vote for oneself, and believed by that.
 */
static void
observe_vote_for_clone(World *world, Host *host)
{
	Oracle	   *oracle = &host->oracle;
	const RaftDurable *record = &host->record;
	Twin	   *twin;
	Cast	   *cast;

	if (record->vote != world->clone_of || oracle->promised_to != record->vote ||
		oracle->promised_term >= record->term ||
		oracle->candidacy_term != record->term)
		return;
	twin = twin_of_session(world, oracle->candidacy_session);
	if (twin == NULL)
		return;
	cast = find_cast(world, twin, record->term, record->vote);
	cast->session = oracle->candidacy_session;
	check_cast(world, host, twin, cast);
	oracle->promised_to = RAFT_NO_NODE;
}

/* Its record is on disk, and its view is still of the former one. */
void
twins_observe_record(World *world, Host *host)
{
	Twin	   *twin = twin_of(world, host);
	const RaftDurable *record = &host->record;

	if (world->clone_number > 0 && record->vote >= 0 && host->id != record->vote)
		observe_vote_for_clone(world, host);
	if (twin == NULL)
		return;
	if (record->standing == RAFT_MEMBER && host->view.standing == RAFT_AMNESIAC &&
		host->view.forget_at_ns == 0)
	{
		twin->asked = twin->life_began;
		host->disk.known = UINT64_MAX;
	}
	if (twin->max_term < record->term)
	{
		twin->max_term = record->term;
		twin->max_term_number = ++world->deeds;
	}
	if (record->vote >= 0)
		(void) find_cast(world, twin, record->term, record->vote);
}

void
twins_observe_sent(World *world, Host *host, const RaftMessage *message)
{
	Twin	   *twin = twin_of(world, host);
	Pledge	   *pledge;

	if (twin == NULL)
		return;
	if (message->type == RAFT_MESSAGE_VOTE_REPLY &&
		(message->flags & RAFT_FLAG_GRANTED) != 0)
		(void) find_cast(world, twin, message->subject_term, message->to);
	if (message->type != RAFT_MESSAGE_HEARTBEAT_ACK)
		return;
	pledge = find_pledge(twin, message->subject_term, message->to_session, message->to);
	pledge->sent_number[message->round % RAFT_ROUND_HISTORY] = ++world->deeds;
	pledge->sent_until_ns[message->round % RAFT_ROUND_HISTORY] =
		host->entry_ns + oracle_surely_lasts_ns(world, message->promise_ns);
}

/* The host's core has taken that message of the node that runs twice. */
void
twins_observe_believed(World *world, Host *host, const RaftMessage *message)
{
	Twin	   *twin;

	if (message->from != world->clone_of)
		return;
	twin = twin_of_session(world, message->from_session);
	if (twin == NULL)
		return;
	if (message->type == RAFT_MESSAGE_VOTE)
	{
		host->oracle.candidacy_term = message->subject_term;
		host->oracle.candidacy_session = message->from_session;
	}
	if (message->type == RAFT_MESSAGE_VOTE_REPLY &&
		(message->flags & RAFT_FLAG_GRANTED) != 0)
	{
		Cast	   *cast = find_cast(world, twin, message->subject_term, host->id);

		cast->session = message->to_session;
		check_cast(world, host, twin, cast);
	}
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK)
	{
		Pledge	   *pledge = find_pledge(twin, message->subject_term,
										 message->to_session, host->id);
		uint64_t	slot = message->round % RAFT_ROUND_HISTORY;

		if (pledge->until_ns >= pledge->sent_until_ns[slot])
			return;
		pledge->until_ns = pledge->kept_until_ns = pledge->sent_until_ns[slot];
		pledge->number = pledge->sent_number[slot];
		check_pledge(world, host, twin, pledge);
	}
}

/* It has counted its own vote. */
void
twins_observe_elected(World *world, Host *host)
{
	Twin	   *twin = twin_of(world, host);
	Cast	   *cast;

	if (twin == NULL)
		return;
	cast = find_cast(world, twin, host->view.term, host->id);
	cast->session = host->config.session;
	check_cast(world, host, twin, cast);
}

/*
 * It holds the lease up to that real time at the latest.  Others may have
 * promised more than itself, and whoever has promised to it is free to vote for
 * a copy of it.
 */
void
twins_observe_lease(World *world, Host *host, uint64_t end_ns)
{
	Twin	   *twin = twin_of(world, host);
	uint64_t	promised_ns = host->oracle.promised_ns[host->id];
	Pledge	   *pledge;

	if (twin == NULL)
		return;
	pledge = find_pledge(twin, host->cell.lease_term, host->config.session, host->id);
	if (pledge->until_ns >= end_ns)
		return;
	pledge->until_ns = end_ns;
	pledge->kept_until_ns = promised_ns < end_ns ? promised_ns : end_ns;
	pledge->number = ++world->deeds;
	check_pledge(world, host, twin, pledge);
}

/* The greatest term that other twins have known and this one need not; 0. */
uint64_t
twins_foreign_term(const World *world, const Host *host)
{
	const Twin *twin = twin_of(world, host);
	const Twin *other;
	uint64_t	term = 0;

	if (twin == NULL || world->clone_number == 0)
		return 0;
	for (other = world->twins; other < world->twins + SIM_TWINS; other++)
	{
		if (other != twin && other->max_term > term &&
			!is_known(world, twin, other, other->max_term_number))
			term = other->max_term;
	}
	return term;
}

/* ----------
 * Who is believed
 * ----------
 */

/* NULL: there have been too many to remember, for the host as well. */
static Heard *
find_heard(Host *host, uint64_t session)
{
	int			i;

	for (i = 0; i < SESSION_FORMER_COUNT; i++)
	{
		if (host->heard[i].session == session)
			return &host->heard[i];
		if (host->heard[i].session == 0)
		{
			host->heard_count++;
			host->heard[i].session = session;
			return &host->heard[i];
		}
	}
	host->heard_count++;
	return NULL;
}

/*
 * A session that was believed, and after it another one, is believed again
 * only after a while in which nothing was heard of any other.
 */
static void
check_return(World *world, Host *host, const Heard *again)
{
	int			i;

	for (i = 0; i < SESSION_FORMER_COUNT; i++)
	{
		const Heard *other = &host->heard[i];

		if (other != again && other->was_believed &&
			other->fresh_ns + CONTEST_NS > world->now_ns)
			invariants_fail(world, 14, host,
							"it believes one of two servers with one id, while it hears the other");
	}
}

/* The gates of the host have passed a datagram of the node that is cloned. */
void
twins_observe_result(World *world, Host *host, const RaftMessage *message,
					 uint64_t sequence, SessionResult result, bool was_contested)
{
	Heard	   *heard = find_heard(host, message->from_session);

	if (result == SESSION_ACCEPTED && message->from_session != host->believed_session)
	{
		if (was_contested)
		{
			world_cover(world, COVER_CLONE_CONTEST_ENDED);
			if (twin_of_session(world, message->from_session) != world->twins)
				world_cover(world, COVER_CLONE_BELIEVED_ALONE);
			trace_event(world, host, "believes node %d again", message->from);
		}
		else if (host->believed_session != 0 &&
				 twin_of_session(world, host->believed_session) !=
				 twin_of_session(world, message->from_session))
			world_cover(world, COVER_CLONE_REPLACED);
		if (heard != NULL && heard->was_believed &&
			host->heard_count <= SESSION_FORMER_COUNT)
			check_return(world, host, heard);
		host->believed_session = message->from_session;
		if (heard != NULL)
			heard->was_believed = true;
	}
	else if (result == SESSION_DROP_CLONE && !was_contested)
		trace_event(world, host, "has heard two servers that run as node %d",
					message->from);
	if (heard != NULL && heard->highest < sequence)
	{
		heard->highest = sequence;
		heard->fresh_ns = world->now_ns;
	}
}
