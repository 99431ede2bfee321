/*-------------------------------------------------------------------------
 *
 * lost_majority.c
 *		Recognizes that "pg_leaderctl setup" would wait in vain for a cluster whose hosts were rebuilt.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/address.h"
#include "bin/output/hint.h"
#include "bin/setup/lost_majority.h"

/* Returns the listed host with this UDP address if it has answered that it is no node, and otherwise NULL. */
static const RunNode *
find_rebuilt(const Run *run, const char *address)
{
	int			port;
	const char *host = ctl_address_split(address, &port);

	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node->answer >= ANSWER_HAS_DATA && node->port + 1 == port && ctl_address_is_same(node->host, host))
			return node;
	}
	return NULL;
}

const DeadEnd *
ctl_lost_majority_find(const Run *run, const Leaderless *node)
{
	static DeadEnd end = {"the cluster has lost its majority, and cannot elect a primary"};
	const char *rebuilt = NULL;
	int			left = 0;

	for (char *rest = pg_strdup(node->voters); rest;)
	{
		const RunNode *host = find_rebuilt(run, strsep(&rest, " "));

		if (host)
			rebuilt = psprintf("%s%s%s%s", rebuilt ? rebuilt : "", rebuilt ? ", " : "", host->name,
							   host->answer == ANSWER_HAS_DATA ? " (whose files may have newer data)" : "");
		else
			left++;
	}
	if (!rebuilt || left >= node->quorum)
		return NULL;
	end.detail = psprintf("The node at %s needs %d votes, but there is no longer a node at %s.", node->name,
						  node->quorum, rebuilt);
	end.hint = ctl_hint(HINT_MOUNT_OR_RECOVER);
	return &end;
}
