/*-------------------------------------------------------------------------
 *
 * shmem_hook.c
 *		Calls pg_leader when the server sizes and creates its shared memory.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/callback_list.h"
#include "internals/shmem_hook.h"
#include "miscadmin.h"
#include "storage/ipc.h"

static CALLBACK_LIST(ShmemCallback) requests;
static CALLBACK_LIST(ShmemCallback) early_steps;
static CALLBACK_LIST(ShmemCallback) startup_steps;

static shmem_request_hook_type previous_request = NULL;
static shmem_startup_hook_type previous_startup = NULL;

static void
request_memory(void)
{
	if (previous_request != NULL)
		previous_request();
	for (int i = 0; i < requests.count; i++)
		requests.items[i] ();
}

static void
start_up(void)
{
	for (int i = early_steps.count - 1; i >= 0; i--)
		early_steps.items[i] ();
	if (previous_startup != NULL)
		previous_startup();
	for (int i = 0; i < startup_steps.count; i++)
		startup_steps.items[i] ();
}

static void
install_once(void)
{
	static bool is_installed = false;

	if (is_installed)
		return;
	is_installed = true;
	previous_request = shmem_request_hook;
	shmem_request_hook = request_memory;
	previous_startup = shmem_startup_hook;
	shmem_startup_hook = start_up;
}

void
shmem_hook_on_request(ShmemCallback request)
{
	callback_list_add(requests, request);
	install_once();
}

void
shmem_hook_before_startup(ShmemCallback early)
{
	callback_list_add(early_steps, early);
	install_once();
}

void
shmem_hook_on_startup(ShmemCallback startup)
{
	callback_list_add(startup_steps, startup);
	install_once();
}
