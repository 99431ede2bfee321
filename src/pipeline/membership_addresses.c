/*-------------------------------------------------------------------------
 *
 * membership_addresses.c
 *		Keeps the addresses that the core's memberships name by their digests.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "pipeline/membership_addresses.h"
#include "process/worker.h"
#include "shared/members.h"

static MemberList durable;
static MemberList offered;
static PeerName proposed;

void
membership_addresses_begin(const MemberList *list)
{
	durable = *list;
	members_publish(&durable);
	worker_wake(WORKER_LAUNCHER);
}

uint64
membership_addresses_propose(const PeerName *address)
{
	proposed = *address;
	return member_list_digest(address);
}

RaftResult
membership_addresses_offer(Drive *drive, const MemberList *list)
{
	RaftInput	input = {RAFT_INPUT_MEMBERSHIP};

	offered = *list;
	input.of.membership = &offered.membership;
	return drive_feed(drive, &input);
}

const MemberList *
membership_addresses_complete(const RaftMembership *membership)
{
	static MemberList list;

	memset(&list, 0, sizeof(list));
	list.membership = *membership;
	for (int i = 0; i < membership->count; i++)
	{
		uint64		digest = membership->members[i].address;

		if (digest == 0)
			continue;
		if (digest == durable.membership.members[i].address)
			list.addresses[i] = durable.addresses[i];
		else if (digest == offered.membership.members[i].address)
			list.addresses[i] = offered.addresses[i];
		else if (digest == member_list_digest(&proposed))
			list.addresses[i] = proposed;
		else
			elog(ERROR, "address of node %d is not known", i);
	}
	return &list;
}

const MemberList *
membership_addresses_publish(const RaftNode *node)
{
	static MemberList former;
	const RaftMembership *membership = raft_membership(node);

	if (membership->cluster_id == durable.membership.cluster_id &&
		membership_compare_stamps(&membership->stamp, &durable.membership.stamp) == 0)
		return NULL;
	former = durable;
	membership_addresses_begin(membership_addresses_complete(membership));
	return &former;
}
