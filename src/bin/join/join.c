/*-------------------------------------------------------------------------
 *
 * join.c
 *		Makes a server a node of an existing cluster.
 *
 * commands.h describes the steps.  plan_join() changes nothing, and the first change is in
 * apply_join().
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <poll.h>
#include <unistd.h>

#include "bin/init/recovery.h"
#include "bin/join/clone_plan.h"
#include "bin/join/commands.h"
#include "bin/join/inherit.h"
#include "bin/join/join.h"
#include "bin/lib/address.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/host_facts.h"
#include "bin/node/http_address.h"
#include "bin/node/name.h"
#include "bin/node/own_settings.h"
#include "bin/node/patroni.h"
#include "bin/node/secret_move.h"
#include "bin/node/setup.h"
#include "bin/node/udp_check.h"
#include "bin/node/unpublished.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/access.h"
#include "bin/server/changes.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/primary.h"
#include "bin/server/tls.h"
#include "common/file_perm.h"

#define TURN_LIMIT_US	(20 * US_PER_S)

/* ----------
 * What all steps share
 * ----------
 */

static bool
needs_new_data(const Join *join)
{
	return join->data == DATA_NONE || join->data == DATA_UNUSED || join->data == DATA_REPLACED;
}

/*
 * Returns whether the node's data is a clone of the primary, to be made by this run or made by an interrupted
 * one.
 */
static bool
is_clone(const Join *join)
{
	return !join->setup->is_witness && (needs_new_data(join) || join->data == DATA_FRESH);
}

/* ----------
 * The plan
 * ----------
 */

/* Plans to set any old data aside, and to clone the primary or run initdb.  Returns the future pg_control. */
static const char *
plan_new_data(Join *join)
{
	const CtlSetup *setup = join->setup;
	const CtlLocal *local = setup->local;
	CtlNewData *data = &join->new_data;

	/*
	 * Give a clone group access if the primary has it, unless it replaces
	 * data that was in use, whose modes are kept.
	 */
	if (is_clone(join) && join->data != DATA_REPLACED &&
		strtol(ctl_primary_show(join->primary, "data_directory_mode"), NULL, 8) == PG_DIR_MODE_GROUP)
		SetDataDirectoryCreatePerm(PG_DIR_MODE_GROUP);
	data->local = local;
	if (join->data != DATA_NONE)
	{
		data->former = ctl_former_data_plan(local, join->keeps_state ?
											ctl_local_data_file(local, setup->state_directory) : NULL);
		ctl_say_detail("rename \"%s\" to \"%s\"", local->data_directory, ctl_former_data_path(data->former));
		if (!data->keeps_files && ctl_path_within(local->data_directory, local->log_file))
			setup->local->log_file = ctl_local_node_file(local, NODE_LOG_FILE);
		ctl_new_data_plan_host_files(data, ctl_setup_tls(setup));
	}
	if (setup->is_witness)
		return ctl_new_data_plan_initdb(data);
	data->of_source = ctl_inherit_files_of_source(local, join->primary);
	data->must_check_room = ctl_clone_checks_room(setup, join->primary);
	return ctl_new_data_plan_clone(data, setup->options, join->primary);
}

/*
 * Returns whether the user has put a backup of another node into the local data directory.  Such data comes
 * with that node's own settings.
 */
static bool
is_copy_of_other(const Join *join)
{
	const CtlLocal *local = join->setup->local;

	return ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)) &&
		(join->data == DATA_STANDBY || (join->data == DATA_NODE && !local->configured_node_directory)) &&
		(PQntuples(join->node) == 0 || ctl_identity_node_id(local) != join->setup->node_id);
}

/*
 * Plans the node's configuration.  With "inherits_all", it gets all of the primary's, and otherwise only the
 * settings of pg_leader.
 */
static void
plan_settings(const Join *join, bool inherits_all)
{
	CtlSetup   *setup = join->setup;
	bool		is_restored = false;
	CtlEditor  *editor;
	const char *workers = ctl_primary_get(join->primary, "setting", "max_worker_processes");
	const char *unshared = ctl_primary_get(join->primary, "own", "max_worker_processes");
	long		of_primary = workers ? strtol(workers, NULL, 10) : -1;
	int			before;

	if (!needs_new_data(join))
		is_restored = ctl_own_settings_plan(setup->local, is_copy_of_other(join));
	editor = inherits_all ? ctl_inherit_configuration(setup, join->primary) : ctl_local_editor(setup->local);

	/* The server of an abandoned recovery has that command's options. */
	if (join->data != DATA_UNUSED && !inherits_all &&
		!ctl_file_exists(ctl_local_data_file(setup->local, RECOVERY_FILE)))
		ctl_setup_keep_command_line(setup->local, editor, join->superuser);
	ctl_inherit_cluster_settings(setup, join->primary, editor);
	if (is_restored && !setup->options->http_address && !ctl_setup_given(setup, HTTP_SETTING))
		setup->http_address = ctl_editor_get(editor, HTTP_SETTING, "");
	ctl_patroni_configure(setup->local, editor);
	before = ctl_editor_get_integer(editor, "max_worker_processes", 0);
	ctl_setup_configure(setup, editor);

	/*
	 * Use the primary's max_worker_processes if this node had the same number
	 * before pg_leader's workers were added above, since the primary's
	 * includes them already.  Also use it if this node would end up with
	 * less.
	 */
	if (workers && !setup->is_witness && !ctl_setup_given(setup, "max_worker_processes") &&
		(before == of_primary || ctl_editor_get_integer(editor, "max_worker_processes", 0) < of_primary))
		ctl_editor_set_in(editor, ctl_path(setup->local->config_directory, OWN_CONFIG_FILE), "max_worker_processes",
						  unshared ? unshared : workers, 0);
	ctl_editor_save(editor);
}

/*
 * Plans to record the primary_slot_name of an existing standby that joins with its own data, so that this
 * replication slot is dropped at the end of the command.
 */
static void
plan_adoption(const Join *join)
{
	const CtlLocal *local = join->setup->local;
	const char *slot = ctl_editor_get(ctl_local_editor(local), "primary_slot_name", "");

	ctl_join_check_former_slot(join, slot);
	if (!ctl_file_exists(ctl_local_node_file(local, FORMER_SLOT_FILE)))
		ctl_plan_write(ctl_local_node_file(local, FORMER_SLOT_FILE), slot);
}

/* Chooses the member that the server becomes, and judges its data.  "self" is as for plan_join(). */
static void
examine_host(Join *join, const PGresult *self)
{
	ctl_join_choose_node(join, self);
	ctl_http_choose_address(join->setup, join->primary);
	ctl_join_check_data(join, self != NULL);
	join->host.is_unused = join->data == DATA_UNUSED;
}

/* Tells if the command takes back a removal or a change of the member, as a repeated one may. */
static void
say_reversal(const Join *join, const PGresult *self)
{
	const CtlSetup *setup = join->setup;

	if (self && !ctl_join_is_entered(join))
		ctl_setup_say_change(setup, psprintf("node %d, which is a %s at %s", setup->node_id,
											 ctl_sql_text(self, "wanted_role"), ctl_sql_text(self, "address")));
	if (setup->options_if_removed && PQntuples(join->node) == 0)
		ctl_say("this server is not a member of that primary's cluster, so it joins as a new node");
}

/*
 * Plans and verifies all changes for a server that joins.  "self" is its row in the list of nodes if it is a
 * member already, or NULL.
 */
static void
plan_join(Join *join, const PGresult *self)
{
	CtlSetup   *setup = join->setup;
	const CtlLocal *local = setup->local;
	bool		holds_port = ctl_postmaster_is_running(local) && ctl_identity_udp_port(local) == setup->udp_port;
	const char *control = NULL;

	say_reversal(join, self);
	ctl_join_check_state(join);
	join->udp_socket = holds_port ? -1 : ctl_address_bind(setup->host, setup->udp_port, true);
	if (!holds_port)
		ctl_udp_check_sending(join->primary, setup, join->udp_socket);

	/*
	 * Guess the ID of a new node for the test of its configuration.  The
	 * leader assigns the real one later.
	 */
	if (setup->node_id < 0)
		setup->node_id = ctl_sql_integer(ctl_sql(join->primary->connection, CTL_SQL(next_node_id), NULL), "id");

	/*
	 * A member that keeps its state file and its own configuration gets none
	 * of the primary's configuration files, as when a member clones the
	 * primary for any other reason.
	 */
	join->new_data.keeps_files = ctl_join_has_own_configuration(join);
	join->new_data.takes_files = !(self && join->new_data.keeps_files && join->keeps_state);
	ctl_plan_write(ctl_local_node_file(local, JOINING_FILE), "");
	simple_string_list_append(&setup->file->servers, join->primary->name);
	ctl_setup_plan_secrets(setup);
	if (!needs_new_data(join) || setup->is_witness)
		ctl_new_data_check_places(local, setup->options);
	if (needs_new_data(join))
		control = plan_new_data(join);

	/* The mark has to precede the settings that make the server a node. */
	join->is_unpublished = ctl_unpublished_plan_copy(local, join->primary);
	if (join->data == DATA_STANDBY)
		plan_adoption(join);
	if (join->data == DATA_STANDBY || (join->data == DATA_FRESH && is_clone(join)))
		ctl_plan_write(ctl_local_data_file(local, JOIN_VERIFIED_FILE), "");
	plan_settings(join, is_clone(join) && join->new_data.takes_files);

	/*
	 * Fail if the connection was lost, since the primary's settings have then
	 * been read as empty.
	 */
	if (PQstatus(join->primary->connection) != CONNECTION_OK)
		ctl_fail(psprintf("lost the connection to the primary, %s", join->primary->name),
				 ctl_answer_error(join->primary->connection), ctl_hint(HINT_RETRY));
	ctl_patroni_start_at_boot(local);
	ctl_setup_verify(setup, control);
}

/* ----------
 * The changes
 * ----------
 */

/*
 * Returns the lines that tell the user of a node which a failed or interrupted command leaves in the membership.  Its
 * removal is mentioned only if it has just been added, since any other node is one that the cluster is meant to have.
 */
static char *
describe_membership(const Join *join)
{
	int			node_id = join->setup->node_id;

	return psprintf("Node %d stays in the membership, and the primary keeps WAL for it.\n"
					"Run the same command again to finish.\n%s", node_id,
					PQntuples(join->node) > 0 || join->setup->options->nodes ? "" :
					psprintf("Only if this host is not to join after all, run \"pg_leaderctl remove %d\" on the "
							 "primary.\n", node_id));
}

static PGresult *
alter_node(const Join *join, const char *address, const char *role, bool may_fail)
{
	return (may_fail ? ctl_sql_try : ctl_sql) (join->primary->connection,
											   CTL_SQL(alter_node),
											   psprintf("%d", join->setup->node_id), address, role, NULL);
}

/*
 * Undoes enter_membership(): removes a new node, or restores a member's address and role.  A failure is only
 * reported, because the primary may be gone, and that must not keep the local server from being restored.
 */
static void
leave_membership(void *argument)
{
	const Join *join = argument;
	const PGresult *undone;

	if (PQntuples(join->node) > 0)
		undone = alter_node(join, ctl_sql_text(join->node, "address"), ctl_sql_text(join->node, "wanted_role"), true);
	else
		undone = ctl_sql_try(join->primary->connection, CTL_SQL(remove_node), psprintf("%d", join->setup->node_id),
							 NULL);
	if (!undone)
		fputs(describe_membership(join), stderr);
	ctl_steps_set_unfinished(psprintf("Run \"pg_leaderctl %s\" again to finish.\n", join->setup->ctl->command));
}

/*
 * Lets the hosts that "setup" lists before this one be added first, as the leader gives out the lowest free ID.  One of
 * them may have failed, so this is only a matter of seconds.
 */
static void
await_turn(const Join *join)
{
	const char *id = psprintf("%d", join->setup->listed_id);
	CtlWait		wait = ctl_wait_begin_optional(TURN_LIMIT_US);

	wait.detail = "One of them has not joined yet, and the IDs are to follow the order of the list.";
	while (join->setup->listed_id > 0 &&
		   !ctl_sql_is(ctl_sql(join->primary->connection, CTL_SQL(lower_ids_are_taken), id, NULL), "are_taken") &&
		   ctl_wait_for(&wait, "the hosts that are listed earlier to get their IDs"))
		;
}

/* Adds the node to the membership and records its new ID, or updates the address and role of an existing member. */
static void
enter_membership(Join *join)
{
	CtlSetup   *setup = join->setup;
	const char *address = ctl_address_join(setup->host, setup->udp_port);
	CtlEditor  *editor = ctl_local_editor(setup->local);

	if (PQntuples(join->node) == 0)
	{
		await_turn(join);
		ctl_steps_set_unfinished("If \"pg_leaderctl nodes\" shows this node, the primary keeps WAL for it until it "
								 "joins or is removed.\n");
		setup->node_id = ctl_sql_integer(ctl_sql(join->primary->connection, CTL_SQL(add_node), address, join->role,
												 NULL), "node_id");
		ctl_editor_set(editor, "pg_leader.node_id", psprintf("%d", setup->node_id));
		ctl_editor_save(editor);
	}
	else if (!ctl_join_is_entered(join))
		(void) alter_node(join, address, join->role, false);
	if (!ctl_join_is_entered(join))
		ctl_steps_on_failure(leave_membership, join);
	ctl_steps_set_unfinished(describe_membership(join));
	if (PQntuples(join->node) == 0 && !setup->has_transient_host)
		ctl_name_replace_stale(setup, join->primary->connection);
	ctl_say("this server is node %d, at %s", setup->node_id, address);
}

/*
 * Clones a standby of this node's zone, or else the primary.  A member that keeps its vote always clones the
 * primary, since only that clone lets it vote before it has heard from a leader (raft_mark_of_replaced()).
 */
static void
make_clone(Join *join)
{
	const CtlSetup *setup = join->setup;
	const CtlPrimary *standby = join->keeps_state ? NULL : ctl_clone_find_standby(setup, join->primary);

	if (standby)
	{
		SimpleStringList files = ctl_inherit_files_of_source(setup->local, standby);

		for (const SimpleStringListCell *cell = files.head; cell; cell = cell->next)
			simple_string_list_append(&join->new_data.of_source, cell->val);
	}
	join->new_data.node_id = setup->node_id;
	join->new_data.max_rate_kb = ctl_clone_max_rate_kb(setup, join->primary);
	ctl_new_data_clone(&join->new_data, join->primary, standby, ctl_setup_tls(setup));
	if (standby)
		PQfinish(standby->connection);
}

/* Creates the node's data: a clone or, for a witness, an empty database. */
static void
make_data(Join *join)
{
	const CtlSetup *setup = join->setup;
	SimpleStringList statements = {0};

	Assert(needs_new_data(join) && ctl_postmaster_is_kept_stopped());
	if (!setup->is_witness)
	{
		make_clone(join);
		return;
	}

	/*
	 * Create the extension and the nodes' login role along with the database,
	 * since a witness, a node that only votes, refuses writes once it runs.
	 */
	simple_string_list_append(&statements, "CREATE EXTENSION pg_leader");
	for (const char **statement = ctl_access_role_statements(join->primary->connection, setup->file->password);
		 *statement; statement++)
		simple_string_list_append(&statements, *statement);
	ctl_new_data_initdb(&join->new_data, ctl_program_arguments(&statements));
}

static void
release_port(void *argument)
{
	Join	   *join = argument;

	if (join->udp_socket >= 0)
		close(join->udp_socket);
	join->udp_socket = -1;
}

/*
 * Called when a join fails and undoes its changes.  If the standby has been stopped, raises its limits, such
 * as max_connections, to the primary's values in its control file, so that it can start again.  "setup" has
 * raised max_worker_processes on the primary.  With a lower value, a running standby only pauses its replay,
 * but a stopped one does not start.
 */
static void
keep_standby_startable(void *argument)
{
	CtlLocal   *local = argument;
	CtlEditor  *editor;
	bool		is_raised;

	ctl_plan_discard();
	editor = ctl_local_editor(local);
	if (ctl_postmaster_is_running(local))
		return;
	is_raised = ctl_setup_raise_limits(local, NULL, editor, ctl_local_data_file(local, "postgresql.auto.conf"));
	if (!is_raised)
		return;
	pg_log_warning("postgresql.auto.conf keeps the primary's limits, without which this standby would not start");
	ctl_editor_save(editor);
	ctl_plan_apply(NULL);
}

/*
 * Makes all planned changes, up to the restart as a node.  A standby that joins with its own data is left
 * running until that restart, unless it holds the node's UDP port.
 */
static void
apply_join(Join *join)
{
	CtlSetup   *setup = join->setup;
	CtlLocal   *local = setup->local;

	Assert(!setup->ctl->dry_run && !setup->is_update);
	ctl_changes_begin(local, setup->ctl->command);
	ctl_postmaster_restore_on_failure(local);
	if (join->data == DATA_STANDBY && ctl_postmaster_is_running(local))
		ctl_steps_on_failure(keep_standby_startable, local);
	ctl_steps_on_failure(release_port, join);
	if (join->udp_socket < 0 || join->data != DATA_STANDBY)
		ctl_postmaster_keep_stopped(local);
	if (join->udp_socket < 0)
	{
		join->udp_socket = ctl_address_bind(setup->host, setup->udp_port, true);
		if (!join->keeps_state)
			ctl_udp_check_sending(join->primary, setup, join->udp_socket);
	}
	if (join->data == DATA_UNUSED)
		ctl_plan_write(ctl_local_node_file(local, JOINING_FILE), ctl_found_describe_stopped(local));
	ctl_plan_apply(local->node_directory);
	ctl_file_remove(ctl_local_node_file(local, CREATING_FILE));
	ctl_file_remove(ctl_local_data_file(local, COPIES_FILE));
	if (!join->keeps_state)
		ctl_setup_forget_cluster(setup);
	enter_membership(join);
	if (!join->keeps_state)
		ctl_udp_check_receiving(join->primary, setup, join->udp_socket);
	release_port(join);
	if (needs_new_data(join))
	{
		make_data(join);
		ctl_postmaster_keep_stopped(local);
	}
	ctl_plan_apply(NULL);

	/*
	 * If the data has run as a node before, a failure is no longer undone
	 * from here on.  Once the node may have run with its new state file, it
	 * must never get its old term and vote back.
	 */
	if (join->data == DATA_NODE)
		ctl_steps_keep();
}

/* ----------
 * Waiting for the role
 * ----------
 */

/*
 * Returns whether, by its row of pg_leader_status, the joining node follows the leader and has the role that
 * it is to have, such as voter.  The third node of a cluster also waits until the second has its role, so that
 * the cluster can fail over when the command ends.  The second node stays a replica, without a vote, until
 * there is a third; that counts as success, and sets join->awaits_third.
 */
static bool
has_role(const PGresult *status, void *about)
{
	Join	   *join = about;
	const char *role = ctl_sql_text(status, "node_role");
	const char *state = ctl_sql_text(status, "server_state");
	const PGresult *others;

	if (ctl_sql_text(status, "leader_id")[0] == '\0' ||
		(!join->setup->is_witness && strcmp(state, "streaming") != 0 && strcmp(state, "primary") != 0))
		return false;
	others = ctl_sql_try(join->primary->connection, CTL_SQL(rising_nodes), psprintf("%d", join->setup->node_id), NULL);
	if (strcmp(role, join->role) == 0)
		return !others || ctl_sql_integer(others, "counting") != 2 || ctl_sql_integer(others, "rising") == 0;
	join->awaits_third = strcmp(role, "replica") == 0 && ctl_sql_integer(status, "min_copies") == 1 && others &&
		ctl_sql_integer(others, "counting") == 1 && ctl_sql_integer(others, "rising") == 0;
	return join->awaits_third;
}

/*
 * After a standby has joined with its own data, drops Patroni's replication slots on it, and its old slot on
 * the primary.
 */
static void
drop_former_slots(const Join *join, PGconn *connection)
{
	const CtlLocal *local = join->setup->local;
	const char *path = ctl_local_node_file(local, FORMER_SLOT_FILE);
	const char *name = ctl_file_read(path, NULL);
	const PGresult *dropped;

	if (!name)
		return;
	ctl_patroni_drop_slots(connection, ctl_patroni_find_slots(local, connection));
	dropped = ctl_sql_try(join->primary->connection, CTL_SQL(drop_former_slot), name, NULL);
	if (dropped && PQntuples(dropped) > 0)
		ctl_say("dropped replication slot \"%s\" on the primary", name);
	else if (name[0] != '\0')
		pg_log_warning("replication slot \"%s\" was not dropped, and retains WAL on the server that has it", name);
	ctl_file_remove(path);
}

/* ----------
 * The command
 * ----------
 */

/* Finds the primary by asking "server", or with NULL, all servers of the join file. */
static CtlPrimary *
ask_for_primary(const CtlSetup *setup, const char *server)
{
	CtlJoinFile file = *setup->file;

	if (server)
	{
		file.servers.head = file.servers.tail = NULL;
		simple_string_list_append(&file.servers, server);
	}
	return ctl_primary_find_for_join(setup->ctl, &file, ctl_setup_tls(setup));
}

/*
 * Fails if this plain server verifies certificates, but the primary would do so less as a standby.  Only a roll call
 * can tell a plain primary of that demand (setup/fitness.h), since it has no primary_conninfo that would show it.
 */
static void
check_verification(const CtlSetup *setup, const char *of_primary)
{
	const char *own = ctl_setup_verification(setup);
	const char *sslmode = ctl_conninfo_get(own, "sslmode");
	const char *authority = ctl_conninfo_get(own, "sslrootcert");

	if (own[0] == '\0' || ctl_tls_demands(of_primary, sslmode) ||
		(strcmp(sslmode, "verify-ca") == 0 && ctl_tls_verifies(of_primary)))
		return;
	ctl_fail(psprintf("this server uses sslmode \"%s\", but the primary would demand less as a standby", sslmode), NULL,
			 ctl_hint_with(HINT_DEMAND_TLS_EVERYWHERE,
						   psprintf("--sslmode=%s%s%s", sslmode, authority[0] != '\0' ? " --sslrootcert=" : "",
									authority)));
}

/*
 * Finds the primary, and chooses the options for TLS.  If the primary uses other options than the file from
 * which this node joins, as when TLS was turned on since the file was written, it connects again with those,
 * and discards all that it had learned without them.
 */
static void
find_primary(Join *join)
{
	CtlSetup   *setup = join->setup;
	const char *of_primary;
	const char *tried;

	ctl_setup_choose_tls(setup, setup->file->tls);
	ctl_setup_check_service(setup);
	tried = setup->file->tls;
	join->primary = ask_for_primary(setup, setup->listed_primary);
	of_primary = ctl_primary_get(join->primary, "setting", "primary_conninfo");
	ctl_setup_choose_tls(setup, ctl_tls_merge(of_primary ? of_primary : "", tried));
	if (strcmp(tried, setup->file->tls) != 0)
	{
		PQfinish(join->primary->connection);
		join->primary = ask_for_primary(setup, join->primary->name);
	}
	ctl_say("the primary is %s", join->primary->name);
	setup->primary_host = join->primary->host;
	check_verification(setup, of_primary ? of_primary : "");
}

/*
 * Makes a member keep the servers of its own join file.  Those of the given file depend on which node it is from, so
 * they would count as a change after a failover.  The hosts of a list are added.
 */
static void
keep_servers(const CtlSetup *setup)
{
	char	   *text = ctl_file_read(ctl_local_node_file(setup->local, NODE_JOIN_FILE), NULL);
	CtlJoinFile own = {0};

	if (!text || !ctl_join_file_parse(text, &own))
		return;
	if (setup->options->nodes)
	{
		for (const SimpleStringListCell *cell = setup->file->servers.head; cell; cell = cell->next)
		{
			int			port;

			if (simple_string_list_member(&own.servers, cell->val))
				continue;
			if (ctl_address_is_known(ctl_address_split(cell->val, &port)))
				simple_string_list_append(&own.servers, cell->val);
			else
				pg_log_warning("could not resolve entry \"%s\" of option --nodes, so it is ignored", cell->val);
		}
	}
	setup->file->servers = own.servers;
}

/* Plans and verifies the changes for a server that is a member already: its options, and its secrets. */
static void
plan_update(Join *join, const PGresult *self)
{
	CtlSetup   *setup = join->setup;
	CtlLocal   *local = setup->local;

	setup->node_id = ctl_sql_integer(self, "node_id");
	setup->is_witness = ctl_join_was_witness(local);
	setup->state_directory = ctl_join_state_directory(local);
	join->role = ctl_sql_text(self, "wanted_role");
	if (setup->options->role && strcmp(setup->options->role, join->role) != 0)
		ctl_fail(psprintf("this server is node %d already, as a %s", setup->node_id, join->role), NULL,
				 ctl_hint(HINT_ALTER_ROLE));
	ctl_say("this server is node %d already", setup->node_id);
	ctl_installation_find(local, local->version);
	ctl_new_data_check_places(local, setup->options);
	join->is_unpublished = ctl_unpublished_plan_copy(local, join->primary);
	(void) ctl_own_settings_plan(local, false);
	ctl_http_choose_address(setup, NULL);
	keep_servers(setup);
	ctl_setup_update(setup);
	if (ctl_join_is_unfinished(join))
	{
		plan_settings(join, false);
		ctl_patroni_start_at_boot(local);
	}
	ctl_setup_verify(setup, NULL);
}

void
ctl_commands_join_with(CtlSetup *setup, CtlJoinFile *file)
{
	const Ctl  *ctl = setup->ctl;
	CtlLocal   *local = setup->local;
	Join		join = {.setup = setup,.replaced_id = ctl->local->replaced_id};
	const PGresult *self;
	PGconn	   *connection;
	bool		takes_place;
	bool		is_unfinished;

	ctl_changes_refuse_upgrade(local);
	if (!setup->options->replace_data)
		ctl_recovery_refuse(local);
	setup->file = file;
	if (setup->options->networks.head)
		file->networks = setup->options->networks;
	ctl_setup_check_cluster_name(setup, file->cluster_name);
	find_primary(&join);
	setup->primary_listening = ctl_primary_get(join.primary, "setting", "listen_addresses");
	if (ctl->local->replaced_name)
		join.replaced_id = ctl_name_lookup(join.primary->connection, ctl->local->replaced_name);
	if (ctl->local->replaced_name && join.replaced_id < 0)
		ctl_fail(psprintf("the cluster has no node \"%s\"", ctl->local->replaced_name), NULL,
				 ctl_hint(HINT_OMIT_REPLACE));
	join.host = ctl_host_facts_read(local, HOST_LOOK_AT_FILES);
	self = ctl_join_find_self(&join);
	if (!self && setup->options_if_removed)
		setup->options = setup->options_if_removed;
	ctl_setup_choose_address(setup, self ? ctl_sql_text(self, "address") :
							 ctl_address_of_socket(PQsocket(join.primary->connection)));
	ctl_join_check_local_server(&join, self != NULL);
	if (self && ctl_join_only_updates(&join, self))
		plan_update(&join, self);
	else
	{
		ctl_postmaster_check_stop(local);
		examine_host(&join, self);
		ctl_host_facts_check_loss(setup, &join.host);
		plan_join(&join, self);
	}
	ctl_setup_check_networks(setup, join.primary->connection);
	ctl_name_check(setup, join.primary->connection, true);
	PQfinish(join.superuser);
	is_unfinished = join.host.is_joining || ctl_file_exists(ctl_local_node_file(local, FORMER_SLOT_FILE));
	if (is_unfinished)
		ctl_result_mark_changed();
	setup->role = join.role;
	takes_place = !self && PQntuples(join.node) > 0;
	ctl_result_set_node_id("replaces", takes_place ? setup->node_id : -1);
	if (ctl->dry_run)
	{
		ctl_result_set_node_id("node_id", self ? setup->node_id : -1);
		ctl_say("nothing was changed%s; without --dry-run, the server would %s%s",
				ctl_result_has_changed() ? "" : ", and nothing needs to be",
				setup->is_update ? "reload its configuration" :
				psprintf("join at %s as a %s, with %s", ctl_address_join(setup->host, setup->udp_port), join.role,
						 !needs_new_data(&join) ? "its own data" : setup->is_witness ?
						 "an empty database" : "a clone of the primary"),
				takes_place ? psprintf(", and would take the place of node %d", setup->node_id) : "");
		return;
	}

	if (setup->is_update)
	{
		ctl_changes_begin(local, setup->ctl->command);
		ctl_setup_apply_update(setup);
		ctl_postmaster_start(local);
	}
	else
	{
		apply_join(&join);
		ctl_setup_restart(setup);
	}

	/*
	 * From here on a failure is no longer undone, as the node may now vote
	 * and confirm commits at any moment.
	 */
	ctl_steps_keep();
	if (!join.is_unpublished)
		ctl_unpublished_forget(local);
	ctl_new_data_end(local);
	ctl_file_remove(ctl_local_node_file(local, JOINING_FILE));

	connection = ctl_setup_await(setup, true, psprintf("become a %s", join.role), has_role, &join);
	drop_former_slots(&join, connection);
	if (!join.awaits_third)
		ctl_setup_await_peers(connection);
	ctl_setup_end(setup, connection);
	if (setup->admission)
		ctl_say("%s", setup->admission);
	ctl_name_store(setup, connection, join.primary->connection,
				   !setup->is_update && !self && !ctl_join_is_entered(&join));
	ctl_secret_move(setup->local, setup->safe_directory, connection);
	ctl_result_set_node_id("node_id", setup->node_id);
	if (!ctl_result_has_changed())
		ctl_say("nothing was changed; node %d %s a %s%s", setup->node_id, join.awaits_third ? "becomes" : "is",
				join.role, join.awaits_third ? " when a third node has joined" : "");
	else if (join.awaits_third)
		ctl_say("node %d has joined, and becomes a %s when a third node has joined; until then there is no failover",
				setup->node_id, join.role);
	else if (setup->is_update && !is_unfinished)
		ctl_say("node %d is a %s, and its setup has been updated", setup->node_id, join.role);
	else
		ctl_say("node %d has joined as a %s", setup->node_id, join.role);
}

/*
 * Joins the cluster on behalf of "pg_leaderctl run", without starting the server.  The server is started only
 * after JOINING_FILE, the sign of an unfinished join, is gone.  So a node that still needs a primary to finish
 * joining has never voted, and the cluster cannot need it to elect one.
 */
void
ctl_commands_join_without_start(const Ctl *ctl, CtlJoinFile *file, void (*found) (void *), void *argument)
{
	CtlSetup   *setup = ctl_setup_begin(ctl);
	Join		join = {.setup = setup,.replaced_id = -1,.new_data.is_unattended = true};
	const PGresult *self;

	setup->has_transient_host = true;
	ctl_changes_refuse_upgrade(setup->local);
	setup->file = file;
	ctl_setup_check_cluster_name(setup, file->cluster_name);
	find_primary(&join);
	found(argument);
	ctl_setup_choose_address(setup, ctl->local->address);
	join.host = ctl_host_facts_read(setup->local, HOST_LOOK_AT_FILES);
	self = ctl_join_find_self(&join);
	examine_host(&join, self);
	plan_join(&join, self);
	apply_join(&join);
	if (!join.is_unpublished)
		ctl_unpublished_forget(setup->local);
	ctl_setup_end(setup, NULL);
	ctl_new_data_end(setup->local);
	ctl_file_remove(ctl_local_node_file(setup->local, JOINING_FILE));
	ctl_postmaster_allow_start();
}
