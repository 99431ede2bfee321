/*-------------------------------------------------------------------------
 *
 * state_preload.c
 *		Reads the stored membership in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "common/server_files.h"
#include "guc_values.h"
#include "internals/shmem_hook.h"
#include "shared/members.h"
#include "state/state_file.h"
#include "state/state_preload.h"

/*
 * Returns the stored membership, or that of pg_leader.cluster if none can be read.  Problems with
 * the files are not reported here, because the election worker (ticker) reports them later.
 */
const MemberList *
state_preload_read(void)
{
	static MemberList list;

	if (!state_file_peek(guc_state_directory, guc_node_id, &list))
		member_list_from_setting(&list, &guc_peers, guc_fingerprint);
	return &list;
}

bool
state_preload_is_member(void)
{
	return access(psprintf("%s/" STATE_FILE_NAME, guc_state_directory), F_OK) == 0 || errno != ENOENT;
}

static void
preload_at_startup(void)
{
	members_publish(state_preload_read());
}

void
state_preload_install_hook(void)
{
	shmem_hook_on_startup(preload_at_startup);
}
