/*-------------------------------------------------------------------------
 *
 * hook_command.c
 *		Expands the placeholders of pg_leader.on_leader_change, and builds the command's
 *		environment.
 *
 * hook_command_fault() runs in any process that reads the configuration, and the other functions
 * run in the hook runner.  They take no locks.
 *
 * The values of placeholders are read by a shell.  Numbers and the four words for a role contain no
 * special characters.  Neither does a host name, because peers.c and member_list.c reject such
 * names, but it is filtered here once more.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <pwd.h>
#include <unistd.h>

#include "guc_values.h"
#include "hook/hook_command.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "postmaster/postmaster.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "utils/timestamp.h"

/* The size of the command's environment array, including the final NULL. */
#define VARIABLES_MAX	32

/* The value of %h when no leader is known.  The shell would drop an empty argument. */
#define NO_HOST			"-"

static const char safe_characters[] =
"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:%-";

const char *
hook_command_fault(const char *command)
{
	for (const char *c = command; *c != '\0'; c++)
	{
		if (*c != '%')
			continue;
		if (c[1] == '\0' || strchr("%nlotrhp", c[1]) == NULL)
			return c;
		c++;
	}
	return NULL;
}

/* Returns the host of the leader that the change names, or "" if it names none. */
static const char *
leader_host(const LeaderChange *change)
{
	return change->leader_id == RAFT_NO_NODE ? "" :
		members_address(change->leader_id)->host;
}

/* Appends a value, leaving out every character that could be special to a shell. */
static void
append_safe(StringInfo out, const char *value)
{
	for (const char *c = value; *c != '\0'; c++)
	{
		if (strchr(safe_characters, *c) != NULL)
			appendStringInfoChar(out, *c);
	}
}

/* Appends the value of a placeholder, which is given as the character after "%". */
static void
append_placeholder(StringInfo out, char placeholder, const LeaderChange *change)
{
	switch (placeholder)
	{
		case 'n':
			appendStringInfo(out, "%d", guc_node_id);
			break;
		case 'l':
			appendStringInfo(out, "%d", change->leader_id);
			break;
		case 'o':
			appendStringInfo(out, "%d", change->old_leader);
			break;
		case 't':
			appendStringInfo(out, UINT64_FORMAT, change->term);
			break;
		case 'r':
			append_safe(out, change->role);
			break;
		case 'h':
			append_safe(out, change->leader_id == RAFT_NO_NODE ? NO_HOST :
						leader_host(change));
			break;
		case 'p':
			appendStringInfo(out, "%d", change->leader_port);
			break;
		case '%':
			appendStringInfoChar(out, '%');
			break;
		default:
			elog(ERROR, "unknown placeholder \"%%%c\"", placeholder);
	}
}

char *
hook_command_expand(const char *command, const LeaderChange *change)
{
	StringInfoData out;

	initStringInfo(&out);
	for (const char *c = command; *c != '\0'; c++)
	{
		if (*c != '%')
			appendStringInfoChar(&out, *c);
		else
			append_placeholder(&out, *++c, change);
	}
	return out.data;
}

/*
 * Returns the PGHOST by which the user's hook command reaches this server: the first of
 * unix_socket_directories, or "localhost" if there is none.
 */
static char *
own_host(void)
{
	char	   *host = pstrdup(Unix_socket_directories == NULL ? "" :
							   Unix_socket_directories);
	char	   *first = host + strspn(host, " \"");

	first[strcspn(first, ",\"")] = '\0';
	for (size_t length = strlen(first);
		 length > 0 && first[length - 1] == ' '; length--)
		first[length - 1] = '\0';
	return first[0] == '\0' ? pstrdup("localhost") : first;
}

/* Returns the directory of the server's own programs, such as pg_ctl and psql. */
static char *
program_directory(void)
{
	char	   *directory = pstrdup(my_exec_path);
	char	   *slash = strrchr(directory, '/');

	if (slash != NULL)
		*slash = '\0';
	return directory;
}

/* Converts a timestamp to microseconds since 1970. */
static int64
unix_microseconds(TimestampTz time)
{
	return time + (POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * USECS_PER_DAY;
}

char	  **
hook_command_environment(const LeaderChange *change, int attempt)
{
	char	  **variables = palloc0(VARIABLES_MAX * sizeof(char *));

	/* cppcheck-suppress getpwuidCalled; there is one thread */
	struct passwd *user = getpwuid(geteuid());
	bool		is_leader = (change->leader_id == guc_node_id);
	int			count = 0;

	variables[count++] =
		psprintf("PATH=%s:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
				 program_directory());
	variables[count++] = pstrdup("SHELL=/bin/sh");
	variables[count++] = pstrdup("LANG=C");
	if (user != NULL)
	{
		variables[count++] = psprintf("HOME=%s", user->pw_dir);
		variables[count++] = psprintf("USER=%s", user->pw_name);
		variables[count++] = psprintf("LOGNAME=%s", user->pw_name);
	}
	variables[count++] = psprintf("PGDATA=%s", DataDir);
	variables[count++] = psprintf("PGHOST=%s", own_host());
	variables[count++] = psprintf("PGPORT=%d", PostPortNumber);

	variables[count++] = psprintf("PG_LEADER_NODE_ID=%d", guc_node_id);
	variables[count++] = psprintf("PG_LEADER_CLUSTER_NAME=%s",
								  guc_cluster_name);
	variables[count++] = psprintf("PG_LEADER_LEADER_ID=%d", change->leader_id);
	variables[count++] = psprintf("PG_LEADER_OLD_LEADER_ID=%d",
								  change->old_leader);
	variables[count++] = psprintf("PG_LEADER_TERM=" UINT64_FORMAT, change->term);
	variables[count++] = psprintf("PG_LEADER_ROLE=%s", change->role);
	variables[count++] = psprintf("PG_LEADER_IS_LEADER=%s",
								  is_leader ? "true" : "false");
	variables[count++] = psprintf("PG_LEADER_LEADER_HOST=%s",
								  leader_host(change));
	variables[count++] = psprintf("PG_LEADER_LEADER_PORT=%d",
								  change->leader_port);
	variables[count++] = psprintf("PG_LEADER_REASON=%s", change->reason);
	variables[count++] = psprintf("PG_LEADER_SEQUENCE=" UINT64_FORMAT,
								  change->sequence);
	variables[count++] = psprintf("PG_LEADER_START=" INT64_FORMAT,
								  unix_microseconds(shared_state->hook.start));
	variables[count++] = psprintf("PG_LEADER_ATTEMPT=%d", attempt);
	variables[count++] = psprintf("PG_LEADER_SKIPPED=" UINT64_FORMAT,
								  change->skipped);
	Assert(count < VARIABLES_MAX);
	return variables;
}
