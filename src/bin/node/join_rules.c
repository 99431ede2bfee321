/*-------------------------------------------------------------------------
 *
 * join_rules.c
 *		The decisions of a join: which data it keeps, replaces or refuses, and which member a server becomes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/node/join_rules.h"
#include "common/timeline_history.h"

/* ----------
 * The data
 * ----------
 */

FoundData
ctl_join_rules_data(const JoinDataFacts *facts)
{
	if (facts->is_empty && !facts->is_fresh)
		return DATA_NONE;
	if (!facts->has_version)
		return DATA_NO_DATABASE;
	if (facts->is_fresh && facts->is_same_database != facts->is_witness)
		return DATA_FRESH;
	if (facts->replaces_data)
		return DATA_REPLACED;

	/*
	 * Data in which no user has created anything can be replaced whatever its
	 * system identifier is.  Hosts made from one image even have the same
	 * one.
	 */
	if (facts->is_unused)
		return DATA_UNUSED;
	if (facts->is_witness)
		return facts->was_witness ? DATA_NODE : DATA_UNFIT;
	if (!facts->is_same_database)
		return DATA_UNFIT;

	/*
	 * Check whether this data has run as a node.  The configuration alone
	 * does not show that, since an ordinary base backup of a node has it too.
	 */
	return facts->has_node_id && !facts->has_backup_label && facts->has_timeline_file ? DATA_NODE : DATA_STANDBY;
}

/* Returns the position at which a timeline ends according to a history file, or 0 if the file does not list it. */
static uint64
switch_point(const char *history, uint32 timeline)
{
	HistoryLine line;

	while (history_next_line(&history, &line))
	{
		if (line.is_valid && line.timeline == timeline)
			return line.end;
	}
	return 0;
}

/*
 * Returns whether each ancestor of the local timeline ends at the same position in the primary's history.
 * Equal timeline IDs do not prove that, as the same ID may have been given to another timeline that began
 * elsewhere.
 */
static bool
has_same_ancestors(const JoinHistory *own, const JoinHistory *of_primary)
{
	const char *history = own->text;
	HistoryLine line;

	while (history_next_line(&history, &line))
	{
		if (!line.is_valid || line.end != switch_point(of_primary->text, line.timeline))
			return false;
	}
	return true;
}

/*
 * Returns whether the primary's history has a timeline that ends before it begins, and that the local history lacks.
 * PostgreSQL writes such a line after a recovery that has not reached the timeline at which it aimed.  The earlier
 * lines then claim WAL that the primary does not have, and pg_rewind would believe them.
 */
static bool
is_fork_concealed(const JoinHistory *own, const JoinHistory *of_primary)
{
	const char *history = of_primary->text;
	HistoryLine line;

	for (uint64 begin = 0; history_next_line(&history, &line); begin = line.end)
	{
		/* A backup without its WAL has no history file. */
		bool		is_descendant = own->text[0] == '\0' ? own->timeline > line.timeline :
		switch_point(own->text, line.timeline) == line.end;

		if (line.is_valid && line.end < begin && !is_descendant)
			return true;
	}
	return false;
}

uint64
ctl_join_rules_fork(const JoinHistory *own, const JoinHistory *of_primary)
{
	if (!has_same_ancestors(own, of_primary) || is_fork_concealed(own, of_primary))
		return 0;
	return own->timeline == of_primary->timeline ? JOIN_NO_FORK : switch_point(of_primary->text, own->timeline);
}

/*
 * All of the standby's WAL has to be part of the primary's history.  The control file lags behind pg_wal, but also
 * tells of WAL that has been removed.  Commits that arrive after this check are kept by the server itself.
 */
JoinRefusal
ctl_join_rules_standby(const JoinStandbyFacts *facts)
{
	uint64		end = Max(facts->min_recovery_point, facts->checkpoint + 1);

	if (!facts->has_signal || (!facts->has_backup_label && !strstr(facts->state, "recovery")))
		return JOIN_NO_STANDBY;
	if (facts->has_forked_wal || end > ctl_join_rules_fork(&facts->own, &facts->of_primary))
		return JOIN_DIVERGED;
	return JOIN_ALLOWED;
}

/*
 * Returns whether the local data belongs to the primary's cluster, or to one that this cluster has replaced
 * when it was formed by "recover".  OWNER_FILE has the ID of the cluster, two numbers that identify the
 * file, and the IDs of the replaced clusters.  A node of a cluster with a fixed pg_leader.cluster has no such
 * file, and is accepted.
 */
static bool
is_of_cluster(const char *own, const char *of_primary)
{
	const char *word = of_primary;

	for (int place = 0; own && word; place++)
	{
		if (strtou64(word, NULL, 10) == strtou64(own, NULL, 10) && place != 1 && place != 2)
			return true;
		if ((word = strchr(word, ' ')) != NULL)
			word++;
	}
	return !own;
}

/*
 * The data of a former node must not contain WAL of another cluster.  If "recover" has formed a new
 * cluster from each of two surviving nodes, they can get the same timeline from the same position on, and then
 * neither the server nor pg_rewind could tell their WAL apart.  Also, a cluster that was replaced in that way
 * may have gone on running.
 */
JoinRefusal
ctl_join_rules_former_node(const JoinNodeFacts *facts)
{
	bool		is_in_history = facts->own.timeline == facts->of_primary.timeline ||
	switch_point(facts->of_primary.text, facts->own.timeline) != 0;

	if (!is_of_cluster(facts->owner, facts->primarys_owner))
		return JOIN_OTHER_FORCE;
	if (facts->own.timeline > facts->of_primary.timeline ||
		(is_in_history && !has_same_ancestors(&facts->own, &facts->of_primary)))
		return JOIN_FORMER_CLUSTER;
	if (is_fork_concealed(&facts->own, &facts->of_primary))
		return JOIN_FORMER_CLUSTER;
	if (facts->is_member)
		return JOIN_ALLOWED;

	/*
	 * For any other node the cluster IDs do not suffice: a cluster that was
	 * made from a backup also records its source as replaced, but has another
	 * secret.  If the secret is lost, the data must be a standby's, or the
	 * node must take an existing member's place.
	 */
	if (facts->has_secret)
		return facts->has_same_secret ? JOIN_ALLOWED : JOIN_OTHER_SECRET;
	return facts->replaces_member ? JOIN_ALLOWED : JOIN_ONLY_AS_STANDBY;
}

/*
 * The configuration is not the server's own if the data came from elsewhere, or if the node changes between
 * witness, which has no data, and a role with data.
 */
bool
ctl_join_rules_keeps_files(const JoinFilesFacts *facts)
{
	if (facts->was_witness != facts->is_witness)
		return false;
	return facts->data == DATA_UNUSED || facts->keeps_state ||
		(facts->has_node_directory && (facts->is_witness || facts->is_same_database));
}

/* ----------
 * The member
 * ----------
 */

bool
ctl_join_rules_is_self(const JoinSelfFacts *facts)
{
	if (!facts->has_same_port || !facts->has_same_host || !facts->has_version || !facts->has_secret)
		return false;

	/* Another cluster may list the same ID and address. */
	if (facts->has_other_state || (!facts->was_witness && !facts->replaces_data && !facts->is_same_database))
		return false;

	/*
	 * An ordinary base backup of a node on the same host passes all the
	 * checks above.  It is not that node if the node is running while this
	 * server is not.
	 */
	return !facts->is_plain_backup || !facts->member_runs;
}

/*
 * A member is down during the command, and if it loses its stored term and vote, only a leader can give it a vote
 * again.  So the other nodes have to be a majority without it.
 */
JoinRefusal
ctl_join_rules_member(const JoinMemberFacts *facts)
{
	if (facts->is_named && !facts->is_listed)
		return JOIN_UNKNOWN_NODE;
	if (facts->is_other_member)
		return JOIN_OTHER_NODE;
	if (facts->is_leader)
		return JOIN_OF_PRIMARY;
	if (facts->runs_elsewhere)
		return JOIN_STILL_RUNNING;
	return facts->is_needed ? JOIN_NEEDED : JOIN_ALLOWED;
}

/*
 * After an interrupted run, an update suffices only if the server is running as the member: it may have been started
 * since, and other nodes may count on it.
 */
bool
ctl_join_rules_only_updates(const JoinProgressFacts *facts)
{
	return (!facts->replaces_data || facts->is_fresh) && facts->has_same_address && !facts->replaces_other &&
		(!facts->is_unfinished || facts->runs_as_member);
}
