/*-------------------------------------------------------------------------
 *
 * join_checks.c
 *		Collects the facts by which a join decides, and refuses what join_rules.c does not allow.
 *
 * Nothing here changes a file or the cluster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/verdict.h"
#include "bin/join/commands.h"
#include "bin/join/join.h"
#include "bin/join/lost_node.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/held_wal.h"
#include "bin/node/patroni.h"
#include "bin/output/hint.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"

#define LISTEN_INTERVAL_US	100000

static PGresult *
find_node(const Join *join, int node_id)
{
	return ctl_sql(join->primary->connection, CTL_SQL(member_by_id), psprintf("%d", node_id), NULL);
}

/*
 * Returns whether the node in a row of "member_by_id" is running now.  A node counts as reachable for some seconds
 * after its last message, so this waits until the primary either gets a further message from it, or no longer
 * counts it as reachable.
 */
static bool
is_running(const Join *join, const PGresult *node)
{
	const PGresult *peer = node;
	const char *first = NULL;
	CtlWait		wait = ctl_wait_begin_fixed(CTL_WAIT_FOREVER);

	wait.interval_us = LISTEN_INTERVAL_US;
	while (ctl_sql_is(peer, "reachable") && (first == NULL || ctl_wait_for(&wait, NULL)))
	{
		peer = ctl_sql(join->primary->connection, CTL_SQL(messages_of_member), ctl_sql_text(node, "node_id"), NULL);
		if (first == NULL)
			first = ctl_sql_text(peer, "messages_received");
		if (ctl_sql_is(peer, "is_self") || strcmp(first, ctl_sql_text(peer, "messages_received")) != 0)
			return true;
	}
	return false;
}

/* Returns whether the member with that ID is the leader or is running.  This is a callback of type CtlNodeRuns. */
static bool
node_runs(int node_id, const void *join)
{
	const PGresult *node = find_node(join, node_id);

	return ctl_sql_is(node, "is_leader") || is_running(join, node);
}

const char *
ctl_join_state_directory(const CtlLocal *local)
{
	return ctl_editor_get(ctl_local_editor(local), "pg_leader.state_directory", "pg_leader");
}

bool
ctl_join_was_witness(const CtlLocal *local)
{
	return ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.witness", false);
}

PGresult *
ctl_join_find_self(const Join *join)
{
	const CtlLocal *local = join->setup->local;
	const CtlEditor *editor = ctl_local_editor(local);
	PGresult   *node = find_node(join, ctl_identity_node_id(local));
	int			port;
	const char *host = ctl_address_split(ctl_sql_text(node, "address"), &port);
	JoinSelfFacts facts = {0};

	if (PQntuples(node) == 0)
		return NULL;
	facts.has_same_port = port == ctl_identity_udp_port(local);
	facts.has_same_host = ctl_editor_get(editor, "pg_leader.listen_addresses", NULL) || ctl_address_is_local(host);
	facts.has_version = ctl_file_exists(ctl_local_data_file(local, "PG_VERSION"));
	facts.has_secret = ctl_file_exists(ctl_local_data_file(local, ctl_editor_get(editor, "pg_leader.secret_file", "")));
	facts.has_other_state = ctl_found_state(ctl_local_data_file(local, ctl_join_state_directory(local)),
											join->primary, ctl_identity_node_id(local)) == FOUND_OTHER_STATE;
	facts.is_same_database = ctl_found_same_database(local, join->primary);
	facts.was_witness = ctl_join_was_witness(local);
	facts.replaces_data = join->setup->options->replace_data;
	facts.is_plain_backup = !ctl_postmaster_is_running(local) &&
		ctl_file_exists(ctl_local_data_file(local, "backup_label")) &&
		!ctl_file_exists(ctl_local_node_file(local, NODE_SECRET_FILE));
	facts.member_runs = facts.is_plain_backup && is_running(join, node);
	return ctl_join_rules_is_self(&facts) ? node : NULL;
}

/*
 * Returns the row of the member at this node's address, if any.  With a list, another spelling of the address counts
 * too, since that need not be written as the members were added, and since no person is there to confirm the choice.
 * But an IP address that changes may have been any member's.
 */
static const PGresult *
find_node_at_address(const Join *join)
{
	const CtlSetup *setup = join->setup;
	const PGresult *node = ctl_sql(join->primary->connection, CTL_SQL(member_at_address),
								   ctl_address_join(setup->host, setup->udp_port), NULL);

	if (PQntuples(node) > 0 || !setup->options->nodes || setup->has_transient_host)
		return node;
	return find_node(join, ctl_lost_node_find(setup, join->primary->connection, node_runs, join));
}

void
ctl_join_choose_node(Join *join, const PGresult *self)
{
	CtlSetup   *setup = join->setup;
	int			replaced_id = join->replaced_id;
	const PGresult *node = replaced_id >= 0 ? find_node(join, replaced_id) : self ? self : find_node_at_address(join);
	bool		is_self = self && ctl_sql_integer(self, "node_id") == ctl_sql_integer(node, "node_id");
	const JoinMemberFacts facts = {
		.is_named = replaced_id >= 0,
		.is_listed = PQntuples(node) > 0,
		.is_leader = ctl_sql_is(node, "is_leader"),
		.is_other_member = self && !is_self,
		.runs_elsewhere = !is_self && is_running(join, node),
		.is_needed = is_self &&
		ctl_verdict_ask(join->primary->connection, ctl_sql_integer(node, "node_id")).lack == READINESS_LACKS_MAJORITY
	};
	JoinRefusal refusal = ctl_join_rules_member(&facts);

	join->node = node;
	setup->node_id = facts.is_listed ? ctl_sql_integer(node, "node_id") : -1;
	if (refusal == JOIN_UNKNOWN_NODE)
		ctl_fail(psprintf("the cluster has no node %d", replaced_id), NULL, ctl_hint(HINT_OMIT_REPLACE));
	if (refusal == JOIN_OTHER_NODE)
		pg_fatal("this server is node %d of the cluster already", ctl_sql_integer(self, "node_id"));
	if (refusal == JOIN_OF_PRIMARY)
		ctl_fail(psprintf("node %d at %s is the primary", setup->node_id, ctl_sql_text(node, "address")), NULL,
				 ctl_hint(HINT_SWITCH_OVER_FIRST));
	if (refusal == JOIN_STILL_RUNNING)
		ctl_fail(psprintf("node %d at %s is still running", setup->node_id, ctl_sql_text(node, "address")), NULL,
				 ctl_hint(HINT_STOP_REPLACED_NODE));
	if (refusal == JOIN_NEEDED)
		ctl_fail("the primary needs this node",
				 "Too few other nodes run, so the cluster would have no leader meanwhile.",
				 ctl_hint(HINT_REPAIR_NODES_FIRST));
	if (!is_self)
		ctl_lost_node_check(setup, join->primary->connection, node_runs, join);
	join->role = setup->options->role ? setup->options->role : PQntuples(node) > 0 ? ctl_sql_text(node, "wanted_role") :
		ctl_join_was_witness(setup->local) ? "witness" : "voter";

	/*
	 * A command that is repeated on all hosts must not take back a change of
	 * the role.
	 */
	if (setup->options->nodes && PQntuples(node) > 0)
		join->role = ctl_sql_text(node, "wanted_role");
	setup->is_witness = strcmp(join->role, "witness") == 0;
}

void
ctl_join_check_local_server(Join *join, bool is_member)
{
	const CtlLocal *local = join->setup->local;
	const PGresult *status;
	char	   *error;

	if (ctl_postmaster_is_running(local))
		join->superuser = ctl_superuser_try_connect(local, "postgres", &error);
	ctl_patroni_check_gone(local, join->superuser);
	if (!join->superuser || is_member)
		return;
	status = ctl_sql_try(join->superuser, CTL_SQL(known_leader), NULL);
	if (!status && !ctl_sql_lacks_extension())
		ctl_fail("could not find out whether this server is a node of another cluster",
				 ctl_answer_error(join->superuser), ctl_hint(HINT_RETRY_OR_STOP_OWN_SERVER));
	if (ctl_sql_text(status, "leader_id")[0] != '\0')
		ctl_fail("this server is a node of another cluster",
				 psprintf("Node %s leads it.", ctl_sql_text(status, "leader_id")),
				 ctl_hint(ctl_sql_integer(status, "node_count") == 1 ? HINT_DISCARD_OWN_CLUSTER :
						  HINT_LEAVE_OWN_CLUSTER));
}

bool
ctl_join_is_entered(const Join *join)
{
	return pg_strcasecmp(ctl_sql_text(join->node, "address"),
						 ctl_address_join(join->setup->host, join->setup->udp_port)) == 0 &&
		strcmp(ctl_sql_text(join->node, "wanted_role"), join->role) == 0;
}

void
ctl_join_check_state(Join *join)
{
	CtlSetup   *setup = join->setup;
	const CtlLocal *local = setup->local;
	const char *directory = ctl_identity_node_id(local) >= 0 ?
	ctl_join_state_directory(local) : setup->state_directory;

	join->keeps_state = ctl_join_is_entered(join) &&
		ctl_found_state(ctl_local_data_file(local, directory), join->primary, setup->node_id) == FOUND_OWN_STATE;
	if (join->keeps_state || join->data == DATA_NODE)
		setup->state_directory = directory;
}

void
ctl_join_check_former_slot(const Join *join, const char *name)
{
	if (PQntuples(ctl_sql(join->primary->connection, CTL_SQL(is_synchronized_slot), name, NULL)) > 0)
		ctl_fail(psprintf("synchronized_standby_slots of the primary names replication slot \"%s\" of this standby",
						  name), "A node uses no slot.  Logical decoding waits for a majority of the nodes instead.",
				 ctl_hint(HINT_RELEASE_SLOT));
}

void
ctl_join_check_version(const CtlLocal *local, int version)
{
	if (local->cluster && local->version != version)
		ctl_fail(psprintf("cluster %s is of another major version than the primary, which runs PostgreSQL %d",
						  local->cluster, version), NULL,
				 ctl_hint_with(HINT_INSTALL_PRIMARY_VERSION, psprintf("%d", version)));
}

void
ctl_join_check_data(Join *join, bool is_member)
{
	CtlLocal   *local = join->setup->local;
	int			version = PQserverVersion(join->primary->connection) / 10000;

	ctl_join_check_version(local, version);
	if (ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")))
		ctl_installation_find(local, local->version);
	join->data = ctl_found_data(join->setup, join->primary, is_member);
	if (join->data == DATA_REPLACED && ctl_found_same_database(local, join->primary))
		ctl_held_wal_follow(join->primary);
	if (join->data != DATA_NODE)
		ctl_installation_find(local, version);
}

bool
ctl_join_has_own_configuration(const Join *join)
{
	const CtlLocal *local = join->setup->local;
	const JoinFilesFacts facts = {
		.data = join->data,
		.is_witness = join->setup->is_witness,
		.was_witness = ctl_join_was_witness(local),
		.keeps_state = join->keeps_state,
		.has_node_directory = local->configured_node_directory != NULL,
		.is_same_database = ctl_found_same_database(local, join->primary)
	};

	return ctl_join_rules_keeps_files(&facts);
}

bool
ctl_join_is_unfinished(const Join *join)
{
	HostStage	stage = ctl_host_rules_stage(&join->host);

	/* Only a server with a node's settings can be a member. */
	Assert(stage >= HOST_CONFIGURED);
	return (HOST_MAY_RUN_AS_NODE(stage) && !HOST_CAN_START(stage)) || join->host.is_fresh || join->host.is_unstarted;
}

bool
ctl_join_only_updates(const Join *join, const PGresult *self)
{
	const CtlSetup *setup = join->setup;
	JoinProgressFacts facts = {
		.replaces_data = setup->options->replace_data,
		.is_fresh = join->host.is_fresh,
		.has_same_address = ctl_sql_equals(self, "address", ctl_address_join(setup->host, setup->udp_port)),
		.replaces_other = join->replaced_id >= 0 && join->replaced_id != ctl_sql_integer(self, "node_id"),
		.is_unfinished = ctl_join_is_unfinished(join)
	};

	facts.runs_as_member = facts.is_unfinished && ctl_postmaster_is_running(setup->local) && is_running(join, self);
	return ctl_join_rules_only_updates(&facts);
}
