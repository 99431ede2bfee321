/*-------------------------------------------------------------------------
 *
 * member_book.c
 *		Keeps the addresses that the core's rosters name by their digests.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "pipeline/member_book.h"
#include "process/worker.h"
#include "shared/members.h"

static MemberList durable;
static MemberList offered;
static PeerName proposed;

void
member_book_begin(const MemberList *list)
{
	durable = *list;
	members_publish(&durable);
	worker_wake(WORKER_LAUNCHER);
}

uint64
member_book_propose(const PeerName *address)
{
	proposed = *address;
	return member_list_digest(address);
}

RaftResult
member_book_offer(Drive *drive, const MemberList *list)
{
	RaftInput	input = {RAFT_INPUT_ROSTER};

	offered = *list;
	input.of.roster = &offered.roster;
	return drive_feed(drive, &input);
}

const MemberList *
member_book_complete(const RaftRoster *roster)
{
	static MemberList list;

	memset(&list, 0, sizeof(list));
	list.roster = *roster;
	for (int i = 0; i < roster->count; i++)
	{
		uint64		digest = roster->members[i].address;

		if (digest == 0)
			continue;
		if (digest == durable.roster.members[i].address)
			list.addresses[i] = durable.addresses[i];
		else if (digest == offered.roster.members[i].address)
			list.addresses[i] = offered.addresses[i];
		else if (digest == member_list_digest(&proposed))
			list.addresses[i] = proposed;
		else
			elog(ERROR, "address of node %d is not known", i);
	}
	return &list;
}

const MemberList *
member_book_publish(const RaftNode *node)
{
	static MemberList former;
	const RaftRoster *roster = raft_roster(node);

	if (roster->cluster_id == durable.roster.cluster_id &&
		roster_compare_stamps(&roster->stamp, &durable.roster.stamp) == 0)
		return NULL;
	former = durable;
	member_book_begin(member_book_complete(roster));
	return &former;
}
