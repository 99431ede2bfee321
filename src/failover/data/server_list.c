/*-------------------------------------------------------------------------
 *
 * server_list.c
 *		Records in the data directory where the servers of the cluster listen.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/atomic_file.h"
#include "common/server_files.h"
#include "failover/data/server_list.h"
#include "guc_values.h"
#include "lib/stringinfo.h"
#include "postmaster/postmaster.h"
#include "shared/members.h"

#define FILE_SIZE_MAX	(RAFT_MAX_NODES * (PEER_HOST_MAX + sizeof(" 65535 65535\n")))

/* Returns the text of the file, or an empty string if it cannot be read. */
static char *
read_list(void)
{
	char	   *text = palloc0(FILE_SIZE_MAX + 1);
	FILE	   *file = fopen(SERVER_LIST_FILE, "r");

	if (file != NULL)
	{
		text[fread(text, 1, FILE_SIZE_MAX, file)] = '\0';
		fclose(file);
	}
	return text;
}

/*
 * Returns the file's text for the present members, whose TCP ports are in "ports".  A member whose port is 0
 * there, as it has not been heard since this server's start, keeps the port that it has in the text "former".
 */
static char *
format_list(const int *ports, const char *former)
{
	const MemberList *list = members_current();
	const char *former_lines = psprintf("\n%s", former);
	StringInfoData text;

	initStringInfo(&text);
	for (int id = 0; id < list->membership.count; id++)
	{
		const char *start = psprintf("\n%s %d ", list->addresses[id].host, list->addresses[id].port);
		const char *known = strstr(former_lines, start);

		if (list->membership.members[id].role != RAFT_NODE_NONE)
			appendStringInfo(&text, "%s%ld\n", start + 1,
							 ports[id] == 0 && known != NULL ? strtol(known + strlen(start), NULL, 10) : ports[id]);
	}
	return text.data;
}

void
server_list_record(const PublishedState *published)
{
	static uint64 addresses[RAFT_MAX_NODES];
	static int	ports[RAFT_MAX_NODES];
	const RaftMembership *membership = &members_current()->membership;
	bool		has_changed = false;
	const char *former;
	const char *text;
	const char *failed;

	/* Data that the cluster has not accepted keeps the list of its own. */
	if (!lifecycle_has(GATE_POSITION))
		return;
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		uint64		address = membership_role(membership, id) != RAFT_NODE_NONE ? membership->members[id].address : 0;
		int			port = id == guc_node_id ? PostPortNumber : published->peers[id].advertised_port;

		has_changed |= address != addresses[id] || port != ports[id];
		addresses[id] = address;
		ports[id] = port;
	}
	if (!has_changed)
		return;
	former = read_list();
	text = format_list(ports, former);

	/*
	 * Do not sync the file, so that a slow disk does not hold up a failover.
	 * If a power failure empties the file, the next start writes it again.
	 */
	if (strcmp(text, former) != 0 &&
		(failed = atomic_file_write(SERVER_LIST_FILE, text, strlen(text), ATOMIC_FILE_NO_SYNC)) != NULL)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not %s file \"%s\": %m", failed, SERVER_LIST_FILE)));
}
