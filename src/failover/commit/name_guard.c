/*-------------------------------------------------------------------------
 *
 * name_guard.c
 *		Keeps a walsender from taking a member's name after it was admitted.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/commit/name_guard.h"
#include "failover/commit/member_name.h"
#include "failover/settings/setting_table.h"

static GucStringCheckHook previous_check;
static int32 own_node;

static bool
check_name(char **name, void **extra, GucSource source)
{
	int32		node_id;

	if (previous_check != NULL && !previous_check(name, extra, source))
		return false;
	node_id = member_name_node(*name);
	if (node_id == RAFT_NO_NODE || node_id == own_node)
		return true;
	GUC_check_errmsg(MEMBER_NAME_REFUSAL, node_id);
	GUC_check_errhint(MEMBER_NAME_HINT, node_id);
	return false;
}

void
name_guard_begin(int32 proved_node)
{
	struct config_string *setting = (struct config_string *) setting_table_find("application_name");

	own_node = proved_node;
	previous_check = setting->check_hook;
	setting->check_hook = check_name;
}
