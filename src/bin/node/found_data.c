/*-------------------------------------------------------------------------
 *
 * found_data.c
 *		Judges the data and the state that "setup" or "leave" finds on its host.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "access/transam.h"
#include "bin/lib/address.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/node/forked_wal.h"
#include "bin/node/found_data.h"
#include "bin/node/held_replay.h"
#include "bin/node/new_data.h"
#include "bin/output/hint.h"
#include "bin/server/control_file.h"
#include "bin/server/identity.h"
#include "bin/server/postmaster.h"
#include "bin/server/stored_state.h"
#include "bin/server/superuser.h"
#include "bin/server/trial.h"

/* ----------
 * Whether the data has been used, and whether it can follow the primary
 * ----------
 */

/* Returns whether a query certainly has no rows in that database of the running server. */
static bool
has_no_rows(const CtlLocal *local, const char *database, const char *query)
{
	char	   *error;
	PGconn	   *connection = ctl_superuser_try_connect(local, database, &error);
	const PGresult *rows = connection ? ctl_sql_try(connection, query, NULL) : NULL;

	PQfinish(connection);
	return rows && PQntuples(rows) == 0;
}

/* Each start writes a checkpoint, and each database has its own system identifier. */
static char *
describe_control(const CtlControl *control)
{
	return psprintf("%s %s\n", control->system_identifier, ctl_control_checkpoint_text(control));
}

char *
ctl_found_describe_stopped(const CtlLocal *local)
{
	const CtlControl control = ctl_control_read(local);

	return describe_control(&control);
}

/*
 * Returns whether the data is as initdb has left it, judging by OIDs, since anything that a user creates takes
 * one.  A server in recovery never counts as unused, as it may have yet to replay such objects.
 *
 * ANALYZE takes OIDs too, for the long values in pg_statistic, and only a running server can tell these from a user's.
 * So an interrupted "setup" goes by what it had found before it stopped the server.
 */
bool
ctl_found_is_unused(const CtlLocal *local)
{
	const char *judged = ctl_file_read(ctl_local_node_file(local, JOINING_FILE), NULL);
	CtlControl	control;

	if (ctl_file_exists(ctl_local_data_file(local, "standby.signal")) ||
		ctl_file_exists(ctl_local_data_file(local, "recovery.signal")))
		return false;
	if (ctl_postmaster_is_running(local))
		return has_no_rows(local, "postgres", CTL_SQL(user_objects)) &&
			has_no_rows(local, "template1", CTL_SQL(user_objects));
	control = ctl_control_read(local);
	if (strcmp(control.state, "shut down") != 0)
		return false;
	if (judged && strcmp(judged, describe_control(&control)) == 0)
		return true;
	return control.next_oid <= FirstNormalObjectId;
}

const char *
ctl_found_source(const CtlLocal *local, int *port)
{
	char	   *error;
	PGconn	   *connection = ctl_postmaster_is_running(local) ?
	ctl_superuser_try_connect(local, "postgres", &error) : NULL;
	const PGresult *source = connection ? ctl_sql_try(connection, CTL_SQL(streaming_source), NULL) : NULL;

	PQfinish(connection);
	if (PQntuples(source) == 0)
		return NULL;
	*port = ctl_sql_integer(source, "port");
	return ctl_sql_text(source, "host");
}

bool
ctl_found_may_have_standbys(const CtlLocal *local)
{
	return ctl_postmaster_is_running(local) && !has_no_rows(local, "postgres", CTL_SQL(replaying_standbys));
}

/* Returns whether there is a database that has never been a node's, and that awaits no archive recovery. */
static bool
is_plain_database(const CtlLocal *local)
{
	return ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")) && ctl_identity_node_id(local) < 0 &&
		!ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)) &&
		!ctl_file_exists(ctl_local_data_file(local, "recovery.signal"));
}

bool
ctl_found_is_plain_primary(const CtlLocal *local)
{
	return is_plain_database(local) && !ctl_file_exists(ctl_local_data_file(local, "standby.signal"));
}

bool
ctl_found_is_plain_standby(const CtlLocal *local)
{
	return is_plain_database(local) && ctl_file_exists(ctl_local_data_file(local, "standby.signal"));
}

static JoinHistory
read_history(const CtlLocal *local, uint32 timeline)
{
	const char *text = ctl_file_read(ctl_local_data_file(local, psprintf("pg_wal/%08X.history", timeline)), NULL);
	JoinHistory history = {.timeline = timeline,.text = text ? text : ""};

	return history;
}

/*
 * Returns what pg_wal has that the primary's history lacks, on the given timeline and on later ones, which the
 * control file need not show yet.
 */
static ForkedWal
find_forked_wal(const CtlLocal *local, const CtlPrimary *primary, int64 segment_bytes, uint32 first_timeline)
{
	const JoinHistory of_primary = {.timeline = primary->timeline,.text = primary->history};
	ForkedWal	wal = {0};

	for (uint32 timeline = ctl_forked_wal_next_timeline(local, first_timeline - 1); timeline != 0;
		 timeline = ctl_forked_wal_next_timeline(local, timeline))
	{
		const JoinHistory own = read_history(local, timeline);
		uint64		fork = ctl_join_rules_fork(&own, &of_primary);

		if (fork == 0)
			wal.exists = true;
		else if (fork != JOIN_NO_FORK)
			wal = ctl_forked_wal_read(local, segment_bytes, timeline, fork);
		if (wal.exists)
			break;
	}
	return wal;
}

/* Fails unless the local data is a standby that can follow the primary, and that replays without a delay. */
static void
check_standby(const CtlLocal *local, const CtlPrimary *primary)
{
	const CtlControl control = ctl_control_read(local);
	uint32		timeline = Max(control.checkpoint_timeline, control.min_recovery_timeline);
	const ForkedWal forked = find_forked_wal(local, primary, control.segment_bytes, timeline);
	const JoinStandbyFacts facts = {
		.has_signal = ctl_file_exists(ctl_local_data_file(local, "standby.signal")),
		.has_backup_label = ctl_file_exists(ctl_local_data_file(local, "backup_label")),
		.state = control.state,
		.checkpoint = control.checkpoint,
		.min_recovery_point = control.min_recovery_point,
		.own = read_history(local, timeline),
		.of_primary = {.timeline = primary->timeline,.text = primary->history},
		.has_forked_wal = forked.exists
	};
	JoinRefusal refusal = ctl_join_rules_standby(&facts);

	if (refusal == JOIN_NO_STANDBY)
		ctl_fail(psprintf("\"%s\" holds a copy of this database that is not a standby", local->data_directory),
				 "It may have commits that the cluster lacks.", ctl_hint(HINT_REPLACE_DATA));
	if (refusal == JOIN_DIVERGED)
		ctl_fail(psprintf("the standby in \"%s\" has diverged from the cluster", local->data_directory),
				 forked.commits == 0 ? "It has WAL that is not in the primary's history." :
				 psprintf("It has at least " UINT64_FORMAT " commit%s that the primary lacks.",
						  forked.commits, forked.commits == 1 ? "" : "s"), ctl_hint(HINT_REPLACE_DATA));
}

/* ----------
 * Which cluster the data and the state belong to
 * ----------
 */

/*
 * Returns whether the local data has the primary's system identifier.  The local one is read directly from the
 * first bytes of pg_control, where it is in every version of PostgreSQL, so that this also works if the rest
 * of the file is damaged.
 */
bool
ctl_found_same_database(const CtlLocal *local, const CtlPrimary *primary)
{
	uint64		wanted = strtou64(primary->system_identifier, NULL, 10);
	size_t		length = 0;
	const char *control = ctl_file_read(ctl_local_data_file(local, CTL_CONTROL_FILE), &length);

	return length >= sizeof(wanted) && memcmp(control, &wanted, sizeof(wanted)) == 0;
}

FoundState
ctl_found_state(const char *directory, const CtlPrimary *primary, int node_id)
{
	const CtlStoredState *state = ctl_stored_state_read(directory);

	if (!state)
		return FOUND_NO_STATE;
	return state->record.fingerprint == strtou64(primary->owner, NULL, 10) && state->record.node_id == node_id ?
		FOUND_OWN_STATE : FOUND_OTHER_STATE;
}

FoundMembers
ctl_found_members(const char *directory)
{
	const CtlStoredState *state = ctl_stored_state_read(directory);
	const MemberList *list = state ? ctl_stored_state_members(state) : NULL;
	FoundMembers members = {0};

	if (!list)
		return members;
	members.cluster_id = state->record.fingerprint;
	members.own_id = state->record.node_id;
	for (int id = 0; id < list->membership.count; id++)
	{
		const PeerName *name = &list->addresses[id];
		const char *address = name->port != 0 ? ctl_address_join(name->host, name->port) : NULL;

		/* A node that was removed keeps its address in the list. */
		if (list->membership.members[id].role != RAFT_NODE_NONE)
			simple_string_list_append(&members.addresses, address);
		if (id == members.own_id)
			members.own_address = address;
	}
	return members;
}

bool
ctl_found_only_replicas(const char *directory)
{
	const CtlStoredState *state = ctl_stored_state_read(directory);
	const MemberList *list;

	if (!state || state->may_be_outdated)
		return false;
	if (!membership_is_stored(&state->record.durable.membership))
		return state->record.node_count == 1;
	list = ctl_stored_state_members(state);
	if (!list)
		return false;
	for (int id = 0; id < list->membership.count; id++)
	{
		if (list->membership.members[id].wanted > RAFT_NODE_REPLICA && id != state->record.node_id)
			return false;
	}
	return true;
}

/* Fails if the data of a former node may contain WAL of another cluster. */
static void
check_former_node(const CtlSetup *setup, const CtlPrimary *primary, bool is_member)
{
	const CtlLocal *local = setup->local;
	const CtlJoinFile *file = setup->file;
	const char *record = ctl_file_read(ctl_local_data_file(local, TIMELINE_FILE), NULL);
	const char *path = ctl_editor_get(ctl_local_editor(local), "pg_leader.secret_file", "");
	size_t		length = 0;
	const char *secret = is_member || path[0] == '\0' ? NULL :
	ctl_file_read(ctl_local_data_file(local, path), &length);
	const JoinNodeFacts facts = {
		.owner = ctl_file_read(ctl_local_data_file(local, OWNER_FILE), NULL),
		.primarys_owner = primary->owner,
		.own = read_history(local, (uint32) strtoul(record ? record : "", NULL, 10)),
		.of_primary = {.timeline = primary->timeline,.text = primary->history},
		.is_member = is_member,
		.replaces_member = setup->node_id >= 0,
		.has_secret = secret != NULL,
		.has_same_secret = secret && length == file->secret_length && memcmp(secret, file->secret, length) == 0
	};
	JoinRefusal refusal = ctl_join_rules_former_node(&facts);

	if (refusal == JOIN_OTHER_FORCE)
		ctl_fail(psprintf("the data in \"%s\" may be from another forced cluster", local->data_directory),
				 "Its cluster is neither the primary's, nor one that the primary has recorded as replaced.",
				 ctl_hint(HINT_REPLACE_DATA));
	if (refusal == JOIN_FORMER_CLUSTER)
		ctl_fail(psprintf("the data in \"%s\" has gone on in a former cluster", local->data_directory),
				 psprintf("It has reached timeline %u, whose WAL is not the primary's.", facts.own.timeline),
				 ctl_hint(HINT_REPLACE_DATA));
	if (refusal == JOIN_OTHER_SECRET)
		ctl_fail(psprintf("the data in \"%s\" may be from another cluster", local->data_directory),
				 "Its secret is not that of the join file, and it may have commits that this cluster lacks.",
				 ctl_hint(HINT_REPLACE_DATA));
	if (refusal == JOIN_ONLY_AS_STANDBY)
		check_standby(local, primary);
}

static void
refuse_unfit_data(const CtlLocal *local, bool is_same_database)
{
	const char *detail = NULL;

	if (is_same_database)
		ctl_fail(psprintf("\"%s\" holds the cluster's data, which a witness does not have", local->data_directory),
				 NULL, ctl_hint(HINT_REPLACE_DATA));
	if (!ctl_postmaster_is_running(local) && ctl_found_is_plain_primary(local))
		detail = "If it has never been used, start its server, which can tell that, and run the command again.";
	ctl_fail(psprintf("\"%s\" holds another database", local->data_directory), detail, ctl_hint(HINT_REPLACE_DATA));
}

FoundData
ctl_found_data(const CtlSetup *setup, const CtlPrimary *primary, bool is_member)
{
	const CtlLocal *local = setup->local;
	JoinDataFacts facts = {
		.is_empty = ctl_new_data_has_room(local),
		.is_fresh = ctl_new_data_is_fresh(local),
		.has_version = ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")),
		.is_same_database = ctl_found_same_database(local, primary),
		.replaces_data = setup->options->replace_data,
		.is_witness = setup->is_witness,
		.was_witness = ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.witness", false),
		.has_node_id = ctl_identity_node_id(local) >= 0,
		.has_backup_label = ctl_file_exists(ctl_local_data_file(local, "backup_label")),
		.has_timeline_file = ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE))
	};
	FoundData	data;

	/* This look fails on damaged data, so take it only if it matters. */
	facts.is_unused = ctl_join_rules_data(&facts) > DATA_UNUSED && ctl_found_is_unused(local);
	data = ctl_join_rules_data(&facts);
	if (data == DATA_NO_DATABASE)
		ctl_fail(psprintf("directory \"%s\" is neither empty nor a data directory", local->data_directory),
				 psprintf("It has no PG_VERSION, but holds \"%s\".", ctl_directory_list(local->data_directory)[0]),
				 ctl_hint(HINT_EMPTY_OR_NAME_DIRECTORY));
	if (data == DATA_UNFIT)
		refuse_unfit_data(local, facts.is_same_database);
	if (data == DATA_NODE && !setup->is_witness)
		check_former_node(setup, primary, is_member);
	if (data == DATA_STANDBY)
		check_standby(local, primary);

	/* A member already replays all its WAL. */
	if (data == DATA_STANDBY || (data == DATA_NODE && !(is_member && facts.has_node_id)))
		ctl_held_replay_check_join(local);
	return data;
}
