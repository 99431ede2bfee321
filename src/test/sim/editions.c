/*-------------------------------------------------------------------------
 *
 * editions.c
 *		All rosters that were made, which from which, and what must hold of them.
 *
 *	18	a stamp has one roster.  What an operator wants of the cluster changes only
 *		by a pending request: so one that has failed never takes effect.  One that is
 *		done is in the roster of every later leader
 *	19	a leader changes a roster, and counts commits by it alone, only if a majority
 *		of it has stored it in the leader's term.  Majorities of old and new meet, and
 *		the new one has all commits
 *	20	a commit is on min_copies voters, and on a majority less the wanted witnesses.
 *		The leader leaves no voter behind that this needs, and takes nobody's vote away
 *	21	after a pause was reported done, only its leader is elected, a node that was
 *		named in a transfer, or one that was asked to resume.  After a forced birth
 *		nobody is elected in the former cluster, and no member goes back to it
 *
 * Terms of a forced birth lie above all others, so invariants 1 and 2 hold across it.
 *
 *-------------------------------------------------------------------------
 */
#include "sim.h"

#include <stdlib.h>
#include <string.h>

#define NO_EDITION			UINT32_MAX

static void
fail(World *world, int number, const Host *host, const char *detail)
{
	if (!world->claims_over)
		invariants_fail(world, number, host, detail);
}

static uint32_t
add_edition(Membership *membership, const RaftRoster *roster, uint32_t parent)
{
	Edition    *edition;

	if (membership->edition_count % 16 == 0)
	{
		membership->editions = realloc(membership->editions, (membership->edition_count + 16) * sizeof(Edition));
		if (membership->editions == NULL)
			abort();
	}
	edition = &membership->editions[membership->edition_count];
	edition->roster = *roster;
	edition->is_unborn = parent == NO_EDITION;
	edition->parent = parent == NO_EDITION ? membership->edition_count : parent;
	return membership->edition_count++;
}

void
editions_begin(World *world)
{
	RaftRoster	setting = {0};

	for (int32_t i = 0; i < world->founders; i++)
		setting.members[i].address = (uint64_t) i + 1;
	roster_from_setting(&setting, world->founders);
	if (world->founders > 0)
		setting.cluster_id = wire_fingerprint(world->founders, "sim");
	world->membership.cluster_id = setting.cluster_id;
	(void) add_edition(&world->membership, &setting, 0);
}

static uint32_t
find_edition(const World *world, const RaftRoster *roster)
{
	for (uint32_t i = world->membership.edition_count; i-- > 0;)
	{
		const RaftRoster *made = &world->membership.editions[i].roster;

		if (made->cluster_id == roster->cluster_id && roster_same_contents(&made->stamp, &roster->stamp))
			return i;
	}
	return NO_EDITION;
}

static uint32_t
edition_of(const World *world, const Host *host)
{
	return find_edition(world, rosters_of(world, host));
}

static bool
descends(const World *world, uint32_t edition, uint32_t ancestor)
{
	const Edition *editions = world->membership.editions;

	while (edition > ancestor && editions[edition].parent != edition)
		edition = editions[edition].parent;
	return edition == ancestor;
}

/* ----------
 * Counting, without the core's help
 * ----------
 */

static int32_t
majority_of(const RaftRoster *roster)
{
	return (roster_count_role(roster, RAFT_NODE_VOTER) + roster_count_role(roster, RAFT_NODE_WITNESS)) / 2 + 1;
}

int32_t
editions_least_copies(const RaftRoster *roster)
{
	int32_t		least = majority_of(roster);

	for (int32_t i = 0; i < roster->count; i++)
		least -= roster->members[i].role == RAFT_NODE_WITNESS && roster->members[i].wanted == RAFT_NODE_WITNESS;
	return Max(least, roster->min_copies);
}

/* Has every majority with a voter one that has told this primary of that LSN? */
static bool
is_safe(const Host *host, const RaftRoster *roster, uint64_t lsn)
{
	int32_t		copies = 0;

	for (int32_t i = 0; i < roster->count; i++)
		copies += roster->members[i].role == RAFT_NODE_VOTER && (i == host->id || host->database.had[i] >= lsn);
	return copies >= majority_of(roster) || copies == roster_count_role(roster, RAFT_NODE_VOTER);
}

static bool
is_settled(const World *world, const Host *leader)
{
	const RaftRoster *roster = rosters_of(world, leader);
	int32_t		count = 0;

	if (!roster_is_stored(roster))
		return true;
	for (int32_t i = 0; i < roster->count; i++)
		count += roster->members[i].role >= RAFT_NODE_WITNESS && quorum_set_has(&leader->ghost.stored_by, i);
	return roster->stamp.term == leader->disk.confirmed.term &&
		roster_compare_stamps(&roster->stamp, &leader->ghost.stamp) == 0 && count >= majority_of(roster);
}

/* ----------
 * New rosters
 * ----------
 */

static void
trace_roster(World *world, const Host *host, const RaftRoster *roster)
{
	char		text[4 * RAFT_MAX_NODES + 1] = "";
	char	   *end = text;

	for (int32_t i = 0; world->tracing && i < roster->count; i++)
		end += sprintf(end, " %c>%c", "-rwV"[roster->members[i].role], "-rwV"[roster->members[i].wanted]);
	trace_event(world, host, "makes roster %llu/%u of cluster %04x:%s, min_copies %d%s",
				(unsigned long long) roster->stamp.term, roster->stamp.version, (uint16_t) roster->cluster_id,
				text, roster->min_copies, roster->is_paused ? ", paused" : "");
}

static bool
is_asked(const Host *host, RaftRequestKind kind)
{
	return host->asked.is_pending && host->asked.request.kind == kind;
}

static bool
is_asked_of_node(const Host *host, int32_t id)
{
	return (is_asked(host, RAFT_REQUEST_ADD) || is_asked(host, RAFT_REQUEST_ALTER)) &&
		host->asked.request.node_id == id;
}

static bool
fulfills(const RaftRoster *roster, const RaftRequest *request)
{
	const RaftMember *member = &roster->members[request->node_id];

	switch (request->kind)
	{
		case RAFT_REQUEST_ADD:
		case RAFT_REQUEST_ALTER:
			return member->wanted == request->role && member->role <= request->role &&
				(request->address == 0 || member->address == request->address);
		case RAFT_REQUEST_MIN_COPIES:
			return roster->min_copies == request->min_copies;
		case RAFT_REQUEST_PAUSE:
		case RAFT_REQUEST_RESUME:
			return roster->is_paused == (request->kind == RAFT_REQUEST_PAUSE);
		default:
			return roster_is_stored(roster);
	}
}

/* I18 */
static void
check_wishes(World *world, Host *host, const RaftRoster *old, const RaftRoster *new)
{
	bool		is_unasked = !roster_is_stored(old) && !is_asked(host, RAFT_REQUEST_STORE);

	is_unasked |= old->min_copies != new->min_copies && !is_asked(host, RAFT_REQUEST_MIN_COPIES);
	is_unasked |= !old->is_paused && new->is_paused && !is_asked(host, RAFT_REQUEST_PAUSE);
	if (old->is_paused && !new->is_paused && !is_asked(host, RAFT_REQUEST_RESUME))
	{
		world_cover(world, COVER_ROSTER_RESUMED_ALONE);
		is_unasked |= !host->asked.is_to_resume;
	}
	for (int32_t i = 0; i < new->count; i++)
		is_unasked |= (old->members[i].wanted != new->members[i].wanted ||
					   old->members[i].address != new->members[i].address) && !is_asked_of_node(host, i);
	if (is_unasked)
		fail(world, 18, host, "it makes a change that no pending request asks for");
	host->asked.is_written = true;
}

static void
cover_member(World *world, const RaftMember *old, const RaftMember *new)
{
	if (old->incarnation != new->incarnation)
		world_cover(world, COVER_ROSTER_ENTERED);
	else if (old->role == RAFT_NODE_NONE && new->role != RAFT_NODE_NONE)
		world_cover(world, COVER_ROSTER_ADDED);
	else if (old->address != new->address)
		world_cover(world, COVER_ROSTER_MOVED);
	else if (new->role < old->role && new->wanted < old->wanted)
		world_cover(world, new->role == RAFT_NODE_NONE ? COVER_ROSTER_REMOVED : COVER_ROSTER_LOWERED);
	else if (new->role > old->role)
		world_cover(world, old->role == RAFT_NODE_WITNESS ? COVER_ROSTER_VOTER_AGAIN : COVER_ROSTER_RAISED);
}

/* I19, I20 */
static void
check_roles(World *world, Host *host, const RaftRoster *old, const RaftRoster *new)
{
	int32_t		majority_changes = 0;
	int32_t		voter_changes = 0;
	int32_t		left_behind = 0;

	for (int32_t i = 0; i < new->count; i++)
	{
		const RaftMember *before = &old->members[i];
		const RaftMember *after = &new->members[i];
		bool		is_same = before->incarnation == after->incarnation;
		bool		counted = before->role >= RAFT_NODE_WITNESS;
		bool		counts = after->role >= RAFT_NODE_WITNESS;

		cover_member(world, before, after);
		majority_changes += is_same ? counted != counts : counted + counts;
		voter_changes += (before->role == RAFT_NODE_VOTER) != (after->role == RAFT_NODE_VOTER);
		if (!is_same || after->role >= before->role || is_asked_of_node(host, i))
			continue;

		/* A voter that has lost its state has no copy to give up. */
		left_behind += world->hosts[i].view.incarnation == before->incarnation;
		if (!counts)
			fail(world, 20, host, "it takes a node's vote away unasked");
	}
	if (left_behind > 0)
	{
		world_cover(world, left_behind == 1 ? COVER_ROSTER_LEFT_BEHIND : COVER_ROSTER_LEFT_BEHIND_SEVERAL);

		/* On the way to more voters, commits may wait for the next ones. */
		if (roster_count_role(new, RAFT_NODE_VOTER) < editions_least_copies(new) && voter_changes == left_behind)
			fail(world, 20, host, "it leaves too many voters behind");
	}
	if (majority_changes > 1)
		fail(world, 19, host, "majorities of the old and the new roster need not meet");
	if (world->options.failover && majority_changes + voter_changes > 0 && world->committed != 0 &&
		!is_safe(host, new, world->records[world->committed].lsn) &&
		wal_has(world, host->database.flushed, world->committed))
		fail(world, 19, host, "the new roster could elect a voter that lacks a commit");
}

static bool
differ(const RaftRoster *one, const RaftRoster *other)
{
	return one->count != other->count || one->min_copies != other->min_copies ||
		one->is_paused != other->is_paused || memcmp(one->members, other->members, sizeof(one->members)) != 0;
}

/* This record is about to be written. */
void
editions_check_record(World *world, Host *host, const RaftDurable *record)
{
	Membership *membership = &world->membership;
	const RaftRoster *new = &record->roster;
	const RaftRoster *old = rosters_of(world, host);
	uint32_t	edition;

	if (!roster_is_stored(new))
		return;
	edition = find_edition(world, new);
	if (edition != NO_EDITION)
	{
		if (differ(new, &membership->editions[edition].roster))
			fail(world, 18, host, "two rosters have one stamp");
		if (host->view.node_role != RAFT_NODE_NONE && host->view.standing == RAFT_MEMBER &&
			host->view.cluster_id != new->cluster_id)
			fail(world, 21, host, "a member goes over to another cluster");
		return;
	}

	trace_roster(world, host, new);
	if ((host->entry_type == RAFT_INPUT_REQUEST && host->asked.request.kind <= RAFT_REQUEST_FORCE) ||
		roster_is_forced_by(old, host->id, host->disk.confirmed.incarnation))
	{
		(void) add_edition(membership, new, roster_is_given_up(new) ? edition_of(world, host) : NO_EDITION);
		return;
	}
	if (!is_settled(world, host))
		fail(world, 19, host, "it changes a roster that is not settled");
	check_wishes(world, host, old, new);
	check_roles(world, host, old, new);
	if (!roster_is_stored(old))
		world_cover(world, COVER_ROSTER_STORED);
	if (!new->is_paused)
		membership->paused_term = 0;
	(void) add_edition(membership, new, edition_of(world, host));
}

/* What the former cluster has committed, or has been told, is given up. */
static void
begin_cluster(World *world, uint32_t edition)
{
	Membership *membership = &world->membership;
	const RaftRoster *roster = &membership->editions[edition].roster;

	world_cover(world, membership->cluster_id == 0 ? COVER_ROSTER_FOUNDED : COVER_ROSTER_FORCED);
	if (roster->cluster_id == membership->cluster_id)
		fail(world, 21, NULL, "a birth keeps the cluster ID");
	membership->editions[edition].is_unborn = false;
	membership->cluster_id = roster->cluster_id;
	membership->first_writer = world->writer_count;
	membership->done = edition;
	membership->done_term = membership->paused_term = 0;
	membership->alive_ns = world->now_ns;
	world->committed = 0;
}

/* That record is on the disk from now on; Disk.confirmed is the one before. */
void
editions_note_durable(World *world, Host *host, const RaftDurable *record)
{
	const RaftRoster *roster = &record->roster;
	const RaftRoster *old = rosters_of(world, host);
	Ghost	   *author = &world->hosts[roster->stamp.author].ghost;
	uint32_t	edition;

	if (!roster_is_stored(roster))
		return;
	edition = find_edition(world, roster);
	if (world->membership.editions[edition].is_unborn)
		begin_cluster(world, edition);
	if (record->incarnation != host->disk.confirmed.incarnation)
		ghost_note_incarnation(world, host, record);
	if (old->cluster_id == roster->cluster_id && !descends(world, edition, find_edition(world, old)))
		world_cover(world, COVER_ROSTER_SUPERSEDED);
	if (roster_role(old, host->id) != RAFT_NODE_NONE && roster_role(roster, host->id) == RAFT_NODE_NONE)
		world_cover(world, COVER_ROSTER_TOLD_OF_REMOVAL);

	if (author == &host->ghost && host->view.role == RAFT_LEADER &&
		roster_compare_stamps(&roster->stamp, &author->stamp) != 0)
	{
		if (roster->stamp.changed_term != roster->stamp.term)
			world_cover(world, COVER_ROSTER_STAMPED);
		author->stamp = roster->stamp;
		quorum_set_clear(&author->stored_by);
	}
	if (roster_compare_stamps(&roster->stamp, &author->stamp) != 0 || record->term != roster->stamp.term ||
		record->incarnation != roster->members[host->id].incarnation)
		return;
	quorum_set_add(&author->stored_by, host->id);
}

/* ----------
 * Requests and leaders
 * ----------
 */

/* The core has answered that input, and nothing has come of it yet. */
void
editions_note_answer(World *world, Host *host, const RaftInput *input, RaftResult result)
{
	QuorumSet  *may_lead = &world->membership.may_lead;
	const RaftRequest *request = &input->of.request;

	if (input->type == RAFT_INPUT_TRANSFER && result == RAFT_OK)
		quorum_set_add(may_lead, input->of.successor);
	if (input->type == RAFT_INPUT_SWITCHOVER && result == RAFT_OK)
		quorum_set_add(may_lead, input->of.switchover.successor);
	if (input->type != RAFT_INPUT_REQUEST)
		return;
	if (result == RAFT_REFUSED)
		world_cover(world, request->kind == RAFT_REQUEST_FORCE ? COVER_ROSTER_FORCE_REFUSED : COVER_ROSTER_REFUSED);
	if (result == RAFT_BUSY && request->kind == RAFT_REQUEST_RESUME && host->view.role != RAFT_LEADER)
	{
		host->asked.is_to_resume = true;
		quorum_set_add(may_lead, host->id);
	}
	if (result != RAFT_OK)
		return;
	host->asked.request = *request;
	host->asked.is_pending = request->kind > RAFT_REQUEST_FORCE;
	host->asked.is_written = false;
}

static void
check_keeps_done(World *world, const Host *leader)
{
	const Membership *membership = &world->membership;

	if (leader->view.term > membership->done_term && !descends(world, edition_of(world, leader), membership->done))
		fail(world, 18, leader, "it leads without a change that was reported done");
}

static void
note_done(World *world, Host *host)
{
	Membership *membership = &world->membership;

	world_cover(world, COVER_ROSTER_DONE);
	if (!fulfills(rosters_of(world, host), &host->asked.request))
		fail(world, 18, host, "it reports a change done that it has not stored");
	if (host->view.term < membership->done_term)
		return;
	membership->done = edition_of(world, host);
	membership->done_term = host->view.term;
	if (host->asked.request.kind == RAFT_REQUEST_PAUSE)
	{
		membership->paused_term = host->view.term;
		quorum_set_clear(&membership->may_lead);
	}
	for (int32_t i = 0; i < world->count; i++)
	{
		const Host *other = &world->hosts[i];

		if (other->up && other->view.role == RAFT_LEADER)
			check_keeps_done(world, other);
		if (other == host || other->asked.is_to_resume)
			quorum_set_add(&membership->may_lead, i);
	}
}

/* I18: a request was pending. */
void
editions_check_outcome(World *world, Host *host)
{
	if (host->view.outcome == RAFT_OUTCOME_PENDING)
		return;
	host->asked.is_pending = false;
	trace_event(world, host, "reports outcome %d", (int) host->view.outcome);
	if (host->view.outcome == RAFT_OUTCOME_DONE)
		note_done(world, host);
	else if (host->view.outcome == RAFT_OUTCOME_UNKNOWN)
		world_cover(world, COVER_ROSTER_UNKNOWN);
	else if (host->asked.is_written)
		fail(world, 18, host, "it reports a change failed that may be on its disk");
	else
		world_cover(world, COVER_ROSTER_FAILED);
}

/* I18, I21 */
void
editions_check_elected(World *world, Host *host)
{
	const Membership *membership = &world->membership;
	const RaftRoster *roster = rosters_of(world, host);

	if (roster->cluster_id != membership->cluster_id)
		fail(world, 21, host, "it is elected in a cluster that was given up");
	check_keeps_done(world, host);
	if (roster->is_paused)
		world_cover(world, COVER_ROSTER_PAUSED_ELECTED);
	if (membership->paused_term != 0 && host->view.term > membership->paused_term &&
		!quorum_set_has(&membership->may_lead, host->id))
		fail(world, 21, host, "it is elected during a pause");
}

/* ----------
 * Commits
 * ----------
 */

/* I19: the rule is published. */
void
editions_note_rule(World *world, Host *host, const RaftCommitRule *rule)
{
	Rule	   *published = &host->database.rule;

	if (is_settled(world, host))
		host->ghost.settled_term = host->disk.confirmed.term;
	else if (rule->quorum_count == 1 ||
			 (rule->quorum_count == 2 && host->ghost.settled_term != host->disk.confirmed.term))
		fail(world, 19, host, "its commits count by a roster that is not settled");
	published->rule = *rule;
	published->edition = edition_of(world, host);
	published->number++;
}

static bool
has_reported(const Host *host, int32_t id, uint64_t incarnation, uint64_t lsn)
{
	for (int32_t i = 0; i < host->database.report_count; i++)
	{
		const RaftReport *report = &host->database.reports[i];

		if (report->node_id == id && report->incarnation == incarnation && report->lsn >= lsn)
			return true;
	}
	return id == host->id;
}

/* I19, I20: a client is told of that LSN. */
void
editions_check_commit(World *world, Host *host, uint64_t lsn)
{
	const Rule *rule = &host->database.backend.rule;
	const RaftRoster *roster = &world->membership.editions[rule->edition].roster;
	const RaftRoster *present = rosters_of(world, host);
	int32_t		voters = roster_count_role(roster, RAFT_NODE_VOTER);
	int32_t		witnesses = roster_count_role(roster, RAFT_NODE_WITNESS);
	int32_t		copies = 0;

	if (!world->options.membership)
		return;
	for (int32_t i = 0; i < roster->count; i++)
		copies += roster->members[i].role == RAFT_NODE_VOTER &&
			has_reported(host, i, roster->members[i].incarnation, lsn);
	if (copies < editions_least_copies(roster))
		fail(world, 20, host, "a commit is on too few voters");
	if (present->stamp.term == host->database.timeline && !is_safe(host, present, lsn))
		fail(world, 19, host, "its roster could elect a voter that lacks this commit");

	if (rule->rule.quorum_count == 2)
		world_cover(world, COVER_ROSTER_COMMIT_JOINT);
	if (rule->number != host->database.rule.number)
		world_cover(world, COVER_ROSTER_COMMIT_OLD_RULE);
	if (voters == 1 && witnesses > 0)
		world_cover(world, COVER_ROSTER_COMMIT_ALONE);
	if (voters == 4 && witnesses == 1)
		world_cover(world, COVER_ROSTER_COMMIT_TWO_SITES);
	if (roster->min_copies > 1)
		world_cover(world, COVER_ROSTER_COMMIT_MIN_COPIES);
}
