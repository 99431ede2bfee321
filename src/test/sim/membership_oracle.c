/*-------------------------------------------------------------------------
 *
 * membership_oracle.c
 *		All memberships that were made, which from which, and what must hold of them.
 *
 *	18	a stamp has one membership.  What an operator wants of the cluster changes only
 *		by a pending request: so one that has failed never takes effect.  One that is
 *		done is in the membership of every later leader
 *	19	a leader changes a membership, and counts commits by it alone, only if a majority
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

#define NO_REVISION			UINT32_MAX

static void
fail(World *world, int number, const Host *host, const char *detail)
{
	if (!world->claims_over)
		invariants_fail(world, number, host, detail);
}

static uint32_t
add_revision(MembershipOracle *oracle, const RaftMembership *membership, uint32_t parent)
{
	Revision   *revision;

	if (oracle->revision_count % 16 == 0)
	{
		oracle->revisions = realloc(oracle->revisions, (oracle->revision_count + 16) * sizeof(Revision));
		if (oracle->revisions == NULL)
			abort();
	}
	revision = &oracle->revisions[oracle->revision_count];
	revision->membership = *membership;
	revision->is_unborn = parent == NO_REVISION;
	revision->is_stored = false;
	revision->parent = parent == NO_REVISION ? oracle->revision_count : parent;
	return oracle->revision_count++;
}

void
membership_oracle_begin(World *world)
{
	RaftMembership setting = {0};

	for (int32_t i = 0; i < world->listed_nodes; i++)
		setting.members[i].address = (uint64_t) i + 1;
	membership_from_setting(&setting, world->listed_nodes);
	if (world->listed_nodes > 0)
		setting.cluster_id = wire_fingerprint(world->listed_nodes, "sim");
	world->membership_oracle.cluster_id = setting.cluster_id;
	(void) add_revision(&world->membership_oracle, &setting, 0);
}

static uint32_t
find_revision(const World *world, const RaftMembership *membership)
{
	for (uint32_t i = world->membership_oracle.revision_count; i-- > 0;)
	{
		const RaftMembership *made = &world->membership_oracle.revisions[i].membership;

		if (made->cluster_id == membership->cluster_id && membership_same_contents(&made->stamp, &membership->stamp))
			return i;
	}
	return NO_REVISION;
}

static uint32_t
revision_of(const World *world, const Host *host)
{
	return find_revision(world, memberships_of(world, host));
}

static bool
descends(const World *world, uint32_t revision, uint32_t ancestor)
{
	const Revision *revisions = world->membership_oracle.revisions;

	while (revision > ancestor && revisions[revision].parent != revision)
		revision = revisions[revision].parent;
	return revision == ancestor;
}

/* ----------
 * Counting, without the core's help
 * ----------
 */

static int32_t
majority_of(const RaftMembership *membership)
{
	return (membership_count_role(membership, RAFT_NODE_VOTER) +
			membership_count_role(membership, RAFT_NODE_WITNESS)) / 2 + 1;
}

int32_t
membership_oracle_least_copies(const RaftMembership *membership)
{
	int32_t		least = majority_of(membership);

	for (int32_t i = 0; i < membership->count; i++)
		least -= membership->members[i].role == RAFT_NODE_WITNESS && membership->members[i].wanted == RAFT_NODE_WITNESS;
	return Max(least, membership->min_copies);
}

/* Has every majority with a voter one that has told this primary of that LSN? */
static bool
is_safe(const Host *host, const RaftMembership *membership, uint64_t lsn)
{
	int32_t		copies = 0;

	for (int32_t i = 0; i < membership->count; i++)
		copies += membership->members[i].role == RAFT_NODE_VOTER && (i == host->id || host->database.had[i] >= lsn);
	return copies >= majority_of(membership) || copies == membership_count_role(membership, RAFT_NODE_VOTER);
}

static bool
is_settled(const World *world, const Host *leader)
{
	const RaftMembership *membership = memberships_of(world, leader);
	int32_t		count = 0;

	if (!membership_is_stored(membership))
		return true;
	for (int32_t i = 0; i < membership->count; i++)
		count += membership->members[i].role >= RAFT_NODE_WITNESS && quorum_set_has(&leader->oracle.stored_by, i);
	return membership->stamp.term == leader->disk.confirmed.term &&
		membership_compare_stamps(&membership->stamp, &leader->oracle.stamp) == 0 && count >= majority_of(membership);
}

/* ----------
 * New memberships
 * ----------
 */

static void
trace_membership(World *world, const Host *host, const RaftMembership *membership)
{
	char		text[4 * RAFT_MAX_NODES + 1] = "";
	char	   *end = text;

	for (int32_t i = 0; world->tracing && i < membership->count; i++)
		end += sprintf(end, " %c>%c", "-rwV"[membership->members[i].role], "-rwV"[membership->members[i].wanted]);
	trace_event(world, host, "makes membership %llu/%u of cluster %04x:%s, min_copies %d%s",
				(unsigned long long) membership->stamp.term, membership->stamp.version,
				(uint16_t) membership->cluster_id,
				text, membership->min_copies, membership->is_paused ? ", paused" : "");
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
fulfills(const RaftMembership *membership, const RaftRequest *request)
{
	const RaftMember *member = &membership->members[request->node_id];

	switch (request->kind)
	{
		case RAFT_REQUEST_ADD:
		case RAFT_REQUEST_ALTER:
			return member->wanted == request->role && member->role <= request->role &&
				(request->address == 0 || member->address == request->address);
		case RAFT_REQUEST_MIN_COPIES:
			return membership->min_copies == request->min_copies;
		case RAFT_REQUEST_PAUSE:
		case RAFT_REQUEST_RESUME:
			return membership->is_paused == (request->kind == RAFT_REQUEST_PAUSE);
		default:
			return membership_is_stored(membership);
	}
}

/* I18 */
static void
check_wishes(World *world, Host *host, const RaftMembership *old, const RaftMembership *new)
{
	bool		is_unasked = !membership_is_stored(old) && !is_asked(host, RAFT_REQUEST_STORE);

	is_unasked |= old->min_copies != new->min_copies && !is_asked(host, RAFT_REQUEST_MIN_COPIES);
	is_unasked |= !old->is_paused && new->is_paused && !is_asked(host, RAFT_REQUEST_PAUSE);
	if (old->is_paused && !new->is_paused && !is_asked(host, RAFT_REQUEST_RESUME))
	{
		world_cover(world, COVER_MEMBERSHIP_RESUMED_ALONE);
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
		world_cover(world, COVER_MEMBERSHIP_ENTERED);
	else if (old->role == RAFT_NODE_NONE && new->role != RAFT_NODE_NONE)
		world_cover(world, COVER_MEMBERSHIP_ADDED);
	else if (old->address != new->address)
		world_cover(world, COVER_MEMBERSHIP_MOVED);
	else if (new->role < old->role && new->wanted < old->wanted)
		world_cover(world, new->role == RAFT_NODE_NONE ? COVER_MEMBERSHIP_REMOVED : COVER_MEMBERSHIP_LOWERED);
	else if (new->role > old->role)
		world_cover(world, old->role == RAFT_NODE_WITNESS ? COVER_MEMBERSHIP_VOTER_AGAIN : COVER_MEMBERSHIP_RAISED);
}

/* I19, I20 */
static void
check_roles(World *world, Host *host, const RaftMembership *old, const RaftMembership *new)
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
		world_cover(world, left_behind == 1 ? COVER_MEMBERSHIP_LEFT_BEHIND : COVER_MEMBERSHIP_LEFT_BEHIND_SEVERAL);

		/* On the way to more voters, commits may wait for the next ones. */
		if (membership_count_role(new, RAFT_NODE_VOTER) < membership_oracle_least_copies(new) &&
			voter_changes == left_behind)
			fail(world, 20, host, "it leaves too many voters behind");
	}
	if (majority_changes > 1)
		fail(world, 19, host, "majorities of the old and the new membership need not meet");
	if (world->options.failover && majority_changes + voter_changes > 0 && world->committed != 0 &&
		!is_safe(host, new, world->records[world->committed].lsn) &&
		wal_has(world, host->database.flushed, world->committed))
		fail(world, 19, host, "the new membership could elect a voter that lacks a commit");
}

static bool
differ(const RaftMembership *one, const RaftMembership *other)
{
	return one->count != other->count || one->min_copies != other->min_copies ||
		one->is_paused != other->is_paused || memcmp(one->members, other->members, sizeof(one->members)) != 0;
}

/* This record is about to be written. */
void
membership_oracle_check_record(World *world, Host *host, const RaftDurable *record)
{
	MembershipOracle *oracle = &world->membership_oracle;
	const RaftMembership *new = &record->membership;
	const RaftMembership *old = memberships_of(world, host);
	uint32_t	revision;

	if (!membership_is_stored(new))
		return;
	revision = find_revision(world, new);

	/*
	 * A force whose write was lost in a crash has told nobody, so its node
	 * may use the stamp again.
	 */
	if (revision != NO_REVISION && !oracle->revisions[revision].is_stored && membership_is_given_up(new) &&
		oracle->revisions[revision].membership.stamp.author == host->id && host->entry_type == RAFT_INPUT_REQUEST)
		revision = NO_REVISION;
	if (revision != NO_REVISION)
	{
		if (differ(new, &oracle->revisions[revision].membership))
			fail(world, 18, host, "two memberships have one stamp");
		if (host->view.node_role != RAFT_NODE_NONE && host->view.standing == RAFT_MEMBER &&
			host->view.cluster_id != new->cluster_id)
			fail(world, 21, host, "a member goes over to another cluster");
		return;
	}

	trace_membership(world, host, new);
	if ((host->entry_type == RAFT_INPUT_REQUEST && host->asked.request.kind <= RAFT_REQUEST_FORCE) ||
		membership_is_forced_by(old, host->id, host->disk.confirmed.incarnation))
	{
		(void) add_revision(oracle, new, membership_is_given_up(new) ? revision_of(world, host) : NO_REVISION);
		return;
	}
	if (!is_settled(world, host))
		fail(world, 19, host, "it changes a membership that is not settled");
	check_wishes(world, host, old, new);
	check_roles(world, host, old, new);
	if (!membership_is_stored(old))
		world_cover(world, COVER_MEMBERSHIP_STORED);
	if (!new->is_paused)
		oracle->paused_term = 0;
	(void) add_revision(oracle, new, revision_of(world, host));
}

/* What the former cluster has committed, or has been told, is given up. */
static void
begin_cluster(World *world, uint32_t revision)
{
	MembershipOracle *oracle = &world->membership_oracle;
	const RaftMembership *membership = &oracle->revisions[revision].membership;

	world_cover(world, oracle->cluster_id == 0 ? COVER_MEMBERSHIP_CREATED : COVER_MEMBERSHIP_FORCED);
	if (membership->cluster_id == oracle->cluster_id)
		fail(world, 21, NULL, "a birth keeps the cluster ID");
	oracle->revisions[revision].is_unborn = false;
	oracle->cluster_id = membership->cluster_id;
	oracle->first_writer = world->writer_count;
	oracle->done = revision;
	oracle->done_term = oracle->paused_term = 0;
	oracle->alive_ns = world->now_ns;
	world->committed = 0;
}

/* That record is on the disk from now on; Disk.confirmed is the one before. */
void
membership_oracle_observe_durable(World *world, Host *host, const RaftDurable *record)
{
	const RaftMembership *membership = &record->membership;
	const RaftMembership *old = memberships_of(world, host);
	Oracle	   *author = &world->hosts[membership->stamp.author].oracle;
	uint32_t	revision;

	if (!membership_is_stored(membership))
		return;
	revision = find_revision(world, membership);
	world->membership_oracle.revisions[revision].is_stored = true;
	if (world->membership_oracle.revisions[revision].is_unborn)
	{
		rival_forces_observe_birth(world, host);
		begin_cluster(world, revision);
	}
	if (record->incarnation != host->disk.confirmed.incarnation)
		oracle_observe_incarnation(world, host, record);
	if (old->cluster_id == membership->cluster_id && !descends(world, revision, find_revision(world, old)))
		world_cover(world, COVER_MEMBERSHIP_SUPERSEDED);
	if (membership_role(old, host->id) != RAFT_NODE_NONE && membership_role(membership, host->id) == RAFT_NODE_NONE)
		world_cover(world, COVER_MEMBERSHIP_TOLD_OF_REMOVAL);

	if (author == &host->oracle && host->view.role == RAFT_LEADER &&
		membership_compare_stamps(&membership->stamp, &author->stamp) != 0)
	{
		if (membership->stamp.changed_term != membership->stamp.term)
			world_cover(world, COVER_MEMBERSHIP_STAMPED);
		author->stamp = membership->stamp;
		quorum_set_clear(&author->stored_by);
	}
	if (membership_compare_stamps(&membership->stamp, &author->stamp) != 0 || record->term != membership->stamp.term ||
		record->incarnation != membership->members[host->id].incarnation)
		return;
	quorum_set_add(&author->stored_by, host->id);
}

/* ----------
 * Requests and leaders
 * ----------
 */

/* The core has answered that input, and nothing has come of it yet. */
void
membership_oracle_observe_answer(World *world, Host *host, const RaftInput *input, RaftResult result)
{
	QuorumSet  *may_lead = &world->membership_oracle.may_lead;
	const RaftRequest *request = &input->of.request;

	if (input->type == RAFT_INPUT_TRANSFER && result == RAFT_OK)
		quorum_set_add(may_lead, input->of.successor);
	if (input->type == RAFT_INPUT_SWITCHOVER && result == RAFT_OK)
		quorum_set_add(may_lead, input->of.switchover.successor);
	if (input->type != RAFT_INPUT_REQUEST)
		return;
	if (result == RAFT_REFUSED)
		world_cover(world,
					request->kind == RAFT_REQUEST_FORCE ? COVER_MEMBERSHIP_FORCE_REFUSED : COVER_MEMBERSHIP_REFUSED);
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
	const MembershipOracle *oracle = &world->membership_oracle;

	if (leader->view.term > oracle->done_term && !descends(world, revision_of(world, leader), oracle->done))
		fail(world, 18, leader, "it leads without a change that was reported done");
}

static void
observe_done(World *world, Host *host)
{
	MembershipOracle *oracle = &world->membership_oracle;

	world_cover(world, COVER_MEMBERSHIP_DONE);
	if (!fulfills(memberships_of(world, host), &host->asked.request))
		fail(world, 18, host, "it reports a change done that it has not stored");
	if (host->view.term < oracle->done_term)
		return;
	oracle->done = revision_of(world, host);
	oracle->done_term = host->view.term;
	if (host->asked.request.kind == RAFT_REQUEST_PAUSE)
	{
		oracle->paused_term = host->view.term;
		quorum_set_clear(&oracle->may_lead);
	}
	for (int32_t i = 0; i < world->count; i++)
	{
		const Host *other = &world->hosts[i];

		if (other->up && other->view.role == RAFT_LEADER)
			check_keeps_done(world, other);
		if (other == host || other->asked.is_to_resume)
			quorum_set_add(&oracle->may_lead, i);
	}
}

/* I18: a request was pending. */
void
membership_oracle_check_outcome(World *world, Host *host)
{
	if (host->view.outcome == RAFT_OUTCOME_PENDING)
		return;
	host->asked.is_pending = false;
	trace_event(world, host, "reports outcome %d", (int) host->view.outcome);
	if (host->view.outcome == RAFT_OUTCOME_DONE)
		observe_done(world, host);
	else if (host->view.outcome == RAFT_OUTCOME_UNKNOWN)
		world_cover(world, COVER_MEMBERSHIP_UNKNOWN);
	else if (host->asked.is_written)
		fail(world, 18, host, "it reports a change failed that may be on its disk");
	else
		world_cover(world, COVER_MEMBERSHIP_FAILED);
}

/* I18, I21 */
void
membership_oracle_check_elected(World *world, Host *host)
{
	const MembershipOracle *oracle = &world->membership_oracle;
	const RaftMembership *membership = memberships_of(world, host);

	if (membership->cluster_id != oracle->cluster_id)
		fail(world, 21, host, "it is elected in a cluster that was given up");
	check_keeps_done(world, host);
	if (membership->is_paused)
		world_cover(world, COVER_MEMBERSHIP_PAUSED_ELECTED);
	if (oracle->paused_term != 0 && host->view.term > oracle->paused_term &&
		!quorum_set_has(&oracle->may_lead, host->id))
		fail(world, 21, host, "it is elected during a pause");
}

/* ----------
 * Commits
 * ----------
 */

/* I19: the rule is published. */
void
membership_oracle_observe_rule(World *world, Host *host, const RaftCommitRule *rule)
{
	Rule	   *published = &host->database.rule;

	if (is_settled(world, host))
		host->oracle.settled_term = host->disk.confirmed.term;
	else if (rule->quorum_count == 1 ||
			 (rule->quorum_count == 2 && host->oracle.settled_term != host->disk.confirmed.term))
		fail(world, 19, host, "its commits count by a membership that is not settled");
	published->rule = *rule;
	published->revision = revision_of(world, host);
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
membership_oracle_check_commit(World *world, Host *host, uint64_t lsn)
{
	const Rule *rule = &host->database.backend.rule;
	const RaftMembership *membership = &world->membership_oracle.revisions[rule->revision].membership;
	const RaftMembership *present = memberships_of(world, host);
	int32_t		voters = membership_count_role(membership, RAFT_NODE_VOTER);
	int32_t		witnesses = membership_count_role(membership, RAFT_NODE_WITNESS);
	int32_t		copies = 0;

	if (!world->options.membership)
		return;
	for (int32_t i = 0; i < membership->count; i++)
		copies += membership->members[i].role == RAFT_NODE_VOTER &&
			has_reported(host, i, membership->members[i].incarnation, lsn);
	if (copies < membership_oracle_least_copies(membership))
		fail(world, 20, host, "a commit is on too few voters");
	if (present->stamp.term == host->database.timeline && !is_safe(host, present, lsn))
		fail(world, 19, host, "its membership could elect a voter that lacks this commit");

	if (rule->rule.quorum_count == 2)
		world_cover(world, COVER_MEMBERSHIP_COMMIT_JOINT);
	if (rule->number != host->database.rule.number)
		world_cover(world, COVER_MEMBERSHIP_COMMIT_OLD_RULE);
	if (voters == 1 && witnesses > 0)
		world_cover(world, COVER_MEMBERSHIP_COMMIT_ALONE);
	if (voters == 4 && witnesses == 1)
		world_cover(world, COVER_MEMBERSHIP_COMMIT_TWO_SITES);
	if (membership->min_copies > 1)
		world_cover(world, COVER_MEMBERSHIP_COMMIT_MIN_COPIES);
}
