/*-------------------------------------------------------------------------
 *
 * clone_command.c
 *		Decides whether a clone may begin, and how pg_basebackup is run for it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include <ctype.h>

#include "common/clone_command.h"
#include "common/connstr.h"
#include "common/server_files.h"

#define SERVICE_NAME		"clone"

/* libpq refuses a longer value in a service file. */
#define SERVICE_VALUE_MAX	1000

/* The most arguments that a command has besides those for tablespaces. */
#define MOST_OPTIONS		11

void
clone_command_add_tablespace(CloneRequest *request, Oid oid, const char *source_path, const char *directory,
							 const char *target)
{
	const ClonePart part = {.target = target,.place.directory = directory,.oid = oid,.source_path = source_path};
	size_t		size = (request->tablespace_count + 1) * sizeof(ClonePart);

	request->tablespaces = request->tablespaces == NULL ? palloc(size) : repalloc(request->tablespaces, size);
	request->tablespaces[request->tablespace_count++] = part;
}

bool
clone_command_lacks_room(const CloneRequest *request, CloneShortage *shortage)
{
	ClonePlace *places;
	int			count = 0;

	if (!request->checks_room)
		return false;
	places = palloc((request->tablespace_count + 2) * sizeof(ClonePlace));
	places[count++] = request->data.place;
	for (int i = 0; i < request->tablespace_count; i++)
		places[count++] = request->tablespaces[i].place;
	places[count++] = request->wal.place;
	return clone_rules_lacks_room(places, count, shortage);
}

/* Returns whether libpq would read a value, which is not empty, unchanged from a line of a service file. */
static bool
fits_service_file(const char *value)
{
	size_t		length = strlen(value);

	return length <= SERVICE_VALUE_MAX && strchr(value, '\n') == NULL && !isspace((unsigned char) value[length - 1]);
}

/*
 * The password goes into the environment.  No variable takes the password of a client key, so that goes into a
 * service file.  But libpq reads only one service, so it stays where it is if the user has chosen one.
 */
CloneLogin
clone_command_login(const CloneSource *source)
{
	const char *key_password = connstr_value(source->conninfo, "sslpassword");
	bool		has_service = source->has_default_service || connstr_value(source->conninfo, "service") != NULL;
	bool		needs_file = key_password != NULL && !has_service && fits_service_file(key_password);
	const ConnstrItem by_file[] = {{"sslpassword", NULL}, {"service", SERVICE_NAME}, {NULL}};
	const ConnstrItem unchanged[] = {{NULL}};
	CloneLogin	login = {.service_file = source->service_file};
	char	   *password;
	int			count = 0;

	login.conninfo = connstr_change(source->conninfo, needs_file ? by_file : unchanged, &password);
	if (password != NULL)
		login.environment[count++] = psprintf("PGPASSWORD=%s", password);
	if (needs_file)
	{
		login.service = psprintf("[" SERVICE_NAME "]\nsslpassword=%s\n", key_password);
		login.environment[count] = psprintf("PGSERVICEFILE=%s", source->service_file);
	}
	return login;
}

/*
 * Returns a path with a backslash before each equals sign.  In the argument of --tablespace-mapping, an
 * unescaped equals sign separates the two paths.
 */
static char *
escape_path(const char *path)
{
	char	   *escaped = palloc0(2 * strlen(path) + 1);

	for (char *end = escaped; *path != '\0'; path++)
	{
		if (*path == '=')
			*end++ = '\\';
		*end++ = *path;
	}
	return escaped;
}

bool
clone_command_make(const CloneRequest *request, CloneCommand *command, CloneShortage *shortage)
{
	const char **next;

	if (clone_command_lacks_room(request, shortage))
		return false;
	command->login = clone_command_login(&request->source);
	command->arguments = next = palloc((MOST_OPTIONS + request->tablespace_count + 1) * sizeof(char *));
	*next++ = psprintf("--dbname=%s", command->login.conninfo);
	*next++ = "--no-password";
	*next++ = "--checkpoint=fast";
	*next++ = "--wal-method=stream";
	*next++ = "--no-manifest";
	*next++ = "--label=" ARCHIVE_CLONE_LABEL;
	*next++ = psprintf("--pgdata=%s", request->data.target);
	if (request->wal.target != NULL)
		*next++ = psprintf("--waldir=%s", request->wal.target);
	if (request->max_rate_kb > 0)
		*next++ = psprintf("--max-rate=%dk", request->max_rate_kb);
	if (!request->is_quiet)
		*next++ = "--progress";
	if (request->is_synced_later)
		*next++ = "--no-sync";
	for (int i = 0; i < request->tablespace_count; i++)
		*next++ = psprintf("--tablespace-mapping=%s=%s", escape_path(request->tablespaces[i].source_path),
						   escape_path(request->tablespaces[i].target));
	*next = NULL;
	return true;
}
