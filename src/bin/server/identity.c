/*-------------------------------------------------------------------------
 *
 * identity.c
 *		Reads from a server's configuration which node it is.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>

#include "bin/server/identity.h"
#include "bin/server/local.h"

int
ctl_identity_node_id(const CtlLocal *local)
{
	const CtlEditor *editor = ctl_local_editor(local);

	return ctl_editor_is_preloaded(editor) && !local->has_copied_configuration ?
		ctl_editor_get_integer(editor, "pg_leader.node_id", -1) : -1;
}

int
ctl_identity_udp_port(const CtlLocal *local)
{
	const CtlEditor *editor = ctl_local_editor(local);
	char	   *rest = pg_strdup(ctl_editor_get(editor, "pg_leader.cluster", ""));
	int			port = ctl_identity_node_id(local) < 0 ? 0 : ctl_editor_get_integer(editor, "pg_leader.port", 0);

	for (int id = ctl_identity_node_id(local); port == 0 && rest; id--)
	{
		const char *colon = strrchr(strsep(&rest, ","), ':');

		if (id == 0 && colon)
			port = (int) strtol(colon + 1, NULL, 10);
	}
	return port;
}

const char *
ctl_identity_state_directory(const CtlLocal *local)
{
	const CtlEditor *editor = ctl_local_editor(local);

	return ctl_local_data_file(local, ctl_editor_get(editor, "pg_leader.state_directory", "pg_leader"));
}
