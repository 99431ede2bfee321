/*-------------------------------------------------------------------------
 *
 * sync_commits.c
 *		Carries a plain primary's synchronous commits over into the cluster that "setup" creates from it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/sync_commits.h"
#include "bin/init/sync_rules.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/plan.h"
#include "pqexpbuffer.h"

/* Returns whether a client's address is that of a listed voter.  It is empty for a client on a Unix-domain socket. */
static bool
is_of_voter(const CtlSetup *setup, const char *client)
{
	for (const CtlListedNode *node = setup->others; node < setup->others + setup->other_count; node++)
	{
		if (strcmp(node->role, "voter") == 0 &&
			(client[0] == '\0' || ctl_address_is_loopback(client) ? ctl_address_is_local(node->host) :
			 ctl_address_is_same(node->host, client)))
			return true;
	}
	return false;
}

/* Sets *outsider to the name of a stream that counts in "to_others", if there is any. */
static SyncFacts
read_facts(const CtlSetup *setup, PGconn *connection, const char **outsider)
{
	const CtlEditor *editor = ctl_local_editor(setup->local);
	SyncFacts	facts = {
		.names = ctl_editor_get(editor, "synchronous_standby_names", ""),
		.awaits_replay = pg_strcasecmp(ctl_editor_get(editor, "synchronous_commit", ""), "remote_apply") == 0
	};
	const PGresult *rows;

	for (int i = 0; i < setup->other_count; i++)
		facts.other_voters += strcmp(setup->others[i].role, "voter") == 0;
	if (!connection)
		return facts;

	/* The files may be ahead of the server, or lack its command line. */
	rows = ctl_sql(connection, CTL_SQL(synchronous_commits), NULL);
	if (ctl_sync_rules_count(ctl_sql_text(rows, "names")) >= ctl_sync_rules_count(facts.names))
		facts.names = ctl_sql_text(rows, "names");
	facts.awaits_replay |= ctl_sql_is(rows, "awaits_replay");
	rows = ctl_sql(connection, CTL_SQL(synchronous_standbys), NULL);
	for (int row = 0; row < PQntuples(rows); row++)
	{
		const char *client = ctl_sql_value(rows, row, "client");

		if (is_of_voter(setup, client))
			facts.to_voters++;
		else
		{
			facts.to_others++;
			*outsider = psprintf("\"%s\" at %s", ctl_sql_value(rows, row, "name"),
								 client[0] != '\0' ? client : "this host");
		}
	}
	return facts;
}

/* Fails as ctl_sync_commits_check() does, and otherwise returns for how many standbys the commits are to wait. */
static int
count_awaited(const CtlSetup *setup, PGconn *connection)
{
	const char *outsider = "";
	const SyncFacts facts = read_facts(setup, connection, &outsider);
	SyncRefusal refusal = ctl_sync_rules_judge(&facts);
	int			count = ctl_sync_rules_count(facts.names);

	if (refusal == SYNC_LACKS_VOTERS)
		ctl_fail("commits of this server wait for more standbys than the cluster would have",
				 psprintf("synchronous_standby_names asks for %d, but the number of other listed voters is %d.", count,
						  facts.other_voters), ctl_hint(HINT_LIST_SYNCHRONOUS_STANDBYS));
	if (refusal == SYNC_NEEDS_OUTSIDER)
		ctl_fail("commits of this server wait for a standby that is not listed as a voter",
				 psprintf("synchronous_standby_names includes %s, and a cluster waits only for its voters.", outsider),
				 ctl_hint(HINT_LIST_SYNCHRONOUS_STANDBYS));
	if (refusal == SYNC_NEEDS_READERS)
		ctl_fail("reads on the synchronous standbys could miss commits that use remote_apply",
				 psprintf("With synchronous_standby_names = '%s', certain standbys show each such commit.  "
						  "The cluster would wait for any %d of its %d other voters.", facts.names, count,
						  facts.other_voters), ctl_hint(HINT_AWAIT_ALL_OR_ANY));
	return count;
}

void
ctl_sync_commits_check(const CtlSetup *setup, PGconn *connection)
{
	(void) count_awaited(setup, connection);
}

void
ctl_sync_commits_plan(const CtlSetup *setup, PGconn *connection)
{
	int			count = count_awaited(setup, connection);
	PQExpBuffer text;

	if (count == 0)
		return;
	text = createPQExpBuffer();
	appendPQExpBuffer(text, "%d\n", count + 1);
	for (const CtlListedNode *node = setup->others; node < setup->others + setup->other_count; node++)
		appendPQExpBuffer(text, "%s %s\n", node->role, ctl_address_join(node->host, node->udp_port));
	ctl_plan_write(ctl_local_data_file(setup->local, COPIES_FILE), text->data);
	ctl_say("min-copies %d takes the place of synchronous_standby_names, so commits wait while fewer voters run",
			count + 1);
}

void
ctl_sync_commits_resume(const CtlSetup *setup, PGconn *connection)
{
	const char *path = ctl_local_data_file(setup->local, COPIES_FILE);

	if (!ctl_file_exists(path))
		return;
	ctl_result_mark_changed();
	if (ctl_sql_integer(ctl_sql(connection, CTL_SQL(member_roles), NULL), "min_copies") > 1)
		ctl_file_remove(path);
}

void
ctl_sync_commits_forget(const CtlSetup *setup)
{
	const char *path = ctl_local_data_file(setup->local, COPIES_FILE);

	if (!ctl_file_exists(path))
		return;
	ctl_result_mark_changed();
	ctl_file_remove(path);
}

void
ctl_sync_commits_finish(const CtlSetup *setup, PGconn *connection)
{
	const char *path = ctl_local_data_file(setup->local, COPIES_FILE);
	char	   *rest = ctl_file_read(path, NULL);
	const char *copies = strsep(&rest, "\n");

	if (!copies)
		return;
	ctl_steps_set_unfinished("The server admits no clients until \"pg_leaderctl setup\" has been run again.\n");

	/* Each gets the lowest free ID, so the IDs follow the list. */
	while (rest && rest[0] != '\0')
	{
		const char *role = strsep(&rest, " ");
		const char *address = strsep(&rest, "\n");

		if (!address)
			pg_fatal("file \"%s\" is damaged", path);
		if (PQntuples(ctl_sql(connection, CTL_SQL(member_at_address), address, NULL)) == 0)
			ctl_sql(connection, CTL_SQL(add_node), address, role, NULL);
	}
	ctl_sql(connection, CTL_SQL(restore_min_copies), copies, NULL);
	ctl_file_remove(path);
	ctl_steps_set_unfinished(NULL);
}
