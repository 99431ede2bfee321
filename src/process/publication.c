/*-------------------------------------------------------------------------
 *
 * publication.c
 *		Keeps a recovered cluster from acting outside its own hosts until it is published.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <limits.h>
#include <signal.h>
#include <unistd.h>

#include "common/server_files.h"
#include "guc_values.h"
#include "internals/setting_hook.h"
#include "internals/upstream.h"
#include "miscadmin.h"
#include "process/publication.h"
#include "shared/shared_state.h"
#include "storage/fd.h"

#define LOOK_INTERVAL_MS	250

/* The postmaster sets this, and all other processes inherit it. */
static bool started_with_mark = false;

/* A mark that cannot be looked at counts as present. */
static bool
has_mark(void)
{
	return access(UNPUBLISHED_FILE, F_OK) == 0 || errno != ENOENT;
}

bool
publication_is_withheld(void)
{
	return started_with_mark && has_mark();
}

bool
publication_follows_recovery(void)
{
	return publication_is_withheld() || access(PUBLISHED_FILE, F_OK) == 0;
}

static const char *
find_bar(void)
{
	return publication_is_withheld() ? "this cluster is not published, and so runs no subscriptions" : NULL;
}

void
publication_install(void)
{
	started_with_mark = has_mark();
	if (!started_with_mark)
		return;
	setting_hook_withhold_archiving(publication_is_withheld);
	upstream_bar_subscriptions(find_bar);
	ereport(LOG,
			(errmsg("this cluster is not published"),
			 errdetail("It archives nothing, and runs neither its hook nor its subscriptions."),
			 errhint("If it is to replace the former cluster, run \"pg_leaderctl publish\" on the primary.")));
}

/* Returns the number of the recovery in a mark, or 0 if that cannot be read. */
static uint64
read_number(const char *path)
{
	FILE	   *file = AllocateFile(path, PG_BINARY_R);
	char		line[32];
	uint64		number;

	if (file == NULL)
		return 0;
	number = fgets(line, sizeof(line), file) != NULL ? strtou64(line, NULL, 10) : 0;
	FreeFile(file);
	return number;
}

static bool
is_reported(uint64 number)
{
	for (int id = 0; id < RAFT_MAX_NODES && number != 0; id++)
	{
		if (pg_atomic_read_u64(&shared_state->failover.status_table.publications[id]) == number)
			return true;
	}
	return false;
}

long
publication_watch(void)
{
	static bool is_told = false;

	/* A "setup" that has raced with the publication may bring the mark back. */
	if (publication_is_withheld())
	{
		is_told = false;
		if (!is_reported(read_number(UNPUBLISHED_FILE)) || durable_rename(UNPUBLISHED_FILE, PUBLISHED_FILE, LOG) != 0)
			return LOOK_INTERVAL_MS;
	}
	if (!is_told)
	{
		is_told = true;
		pg_atomic_write_u64(&shared_state->failover.status_table.publications[guc_node_id],
							read_number(PUBLISHED_FILE));
		if (started_with_mark)
		{
			ereport(LOG, (errmsg("this cluster is published")));
			(void) kill(PostmasterPid, SIGHUP);
		}
	}
	return INT_MAX;
}
