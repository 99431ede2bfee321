/*-------------------------------------------------------------------------
 *
 * state_preload.c
 *		Puts the stored membership into shared memory when that is created.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "config.h"
#include "shared/members.h"
#include "state/state_file.h"
#include "state/state_preload.h"
#include "storage/ipc.h"

static shmem_startup_hook_type previous_shmem_startup_hook = NULL;

/* If anything is wrong with the files, the ticker reports it. */
const MemberList *
state_preload_read(void)
{
	static MemberList list;

	if (!state_file_peek(config_state_directory, config_node_id, &list))
		member_list_from_setting(&list, &config_peers, config_fingerprint);
	return &list;
}

static void
preload_at_startup(void)
{
	if (previous_shmem_startup_hook != NULL)
		previous_shmem_startup_hook();
	members_publish(state_preload_read());
}

void
state_preload_install_hook(void)
{
	previous_shmem_startup_hook = shmem_startup_hook;
	shmem_startup_hook = preload_at_startup;
}
