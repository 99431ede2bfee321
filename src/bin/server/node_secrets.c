/*-------------------------------------------------------------------------
 *
 * node_secrets.c
 *		Reads the secret and the password that a node of this host uses.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>

#include "bin/lib/files.h"
#include "bin/server/local.h"
#include "bin/server/node_secrets.h"
#include "pqexpbuffer.h"

/*
 * Returns the password of the database role with which the nodes log in at each other, from the node's
 * password file, or NULL if it has none.
 */
static char *
read_password(const CtlLocal *local)
{
	const char *text = ctl_file_read(ctl_local_node_file(local, NODE_PASSWORD_FILE), NULL);
	const char *place = text ? strstr(text, PASSWORD_LINE_START) : NULL;
	PQExpBuffer password = createPQExpBuffer();

	if (!place)
		return NULL;
	for (place += strlen(PASSWORD_LINE_START); !strchr(":\r\n", *place); place++)
	{
		if (*place == '\\' && place[1] != '\0')
			place++;
		appendPQExpBufferChar(password, *place);
	}
	return password->data;
}

CtlJoinFile *
ctl_node_secrets_read(const CtlLocal *local)
{
	const CtlEditor *editor = ctl_local_editor(local);
	const char *path = ctl_local_node_file(local, NODE_JOIN_FILE);
	const char *secret_file = ctl_editor_get(editor, "pg_leader.secret_file", "");
	CtlJoinFile *file = ctl_file_exists(path) ? ctl_join_file_read(path) : pg_malloc0(sizeof(CtlJoinFile));

	file->cluster_name = ctl_editor_get(editor, "pg_leader.cluster_name", "pg_leader");
	file->password = read_password(local);
	file->secret = secret_file[0] != '\0' ?
		ctl_file_read(ctl_local_data_file(local, secret_file), &file->secret_length) : NULL;
	return file;
}
