/*-------------------------------------------------------------------------
 *
 * clear_password.c
 *		Decides whether this node may refuse to send the nodes' password in clear.
 *
 * Runs in the launcher, which a witness has too.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlogrecovery.h"
#include "common/connstr.h"
#include "common/file_perm.h"
#include "common/hba_rules.h"
#include "common/server_files.h"
#include "failover/peer/clear_password.h"
#include "guc_values.h"
#include "internals/auth_files.h"
#include "process/whole_file.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#define STATUS_TABLE	(&shared_state->failover.status_table)

/* Reads this node's pg_hba.conf.  If that has errors, the server keeps former rules, which are not known. */
static ClearPassword
judge_own_rules(void)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader rules", ALLOCSET_DEFAULT_SIZES);
	MemoryContext former = MemoryContextSwitchTo(context);
	size_t		size = 0;
	const char *bytes = access(HbaFileName, R_OK) == 0 ? whole_file_read(HbaFileName, &size) : NULL;
	bool		may_ask = bytes == NULL || !auth_files_hba_is_valid() ||
	hba_rules_may_ask_in_clear(hba_rules_parse(pnstrdup(bytes, size)), connstr_value(PrimaryConnInfo, "user"));

	MemoryContextSwitchTo(former);
	MemoryContextDelete(context);
	return may_ask ? CLEAR_PASSWORD_POSSIBLE : CLEAR_PASSWORD_NEVER;
}

/*
 * Returns whether the file is to exist.  A member that has not been heard changes nothing: it may be down, which
 * is when its port is free for others.  But it takes the report of a second node to create the file, since all
 * others may differ from a node that has only just started.
 */
static bool
is_wanted(bool exists)
{
	int			agreeing = 0;

	for (int32 id = 0; id < members_count(); id++)
	{
		ClearPassword report = peer_status_clear_password(STATUS_TABLE, id);

		if (members_role(id) == RAFT_NODE_NONE || report == CLEAR_PASSWORD_PENDING)
			continue;
		if (report != CLEAR_PASSWORD_NEVER)
			return false;
		agreeing++;
	}
	return exists || agreeing > 1;
}

void
clear_password_watch(void)
{
	static TimestampTz reload_time = 0;
	char		path[MAXPGPATH];
	bool		exists;
	int			fd;

	if (reload_time != PgReloadTime)
		peer_status_set_clear_password(STATUS_TABLE, guc_node_id, judge_own_rules());
	reload_time = PgReloadTime;
	if (!connstr_knows_require_auth())
		return;

	snprintf(path, sizeof(path), "%s/" STATE_REQUIRE_AUTH_NAME, guc_state_directory);
	exists = access(path, F_OK) == 0;
	if (is_wanted(exists) == exists)
		return;
	if (exists && unlink(path) == 0)
		ereport(LOG,
				(errmsg("node %d now sends its password in clear if a server asks for that", guc_node_id),
				 errdetail("The pg_hba.conf of a node may need it, or a node has an earlier version of pg_leader.")));
	else if (!exists && (fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, pg_file_create_mode)) >= 0)
		close(fd);
}
