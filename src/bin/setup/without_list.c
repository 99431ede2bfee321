/*-------------------------------------------------------------------------
 *
 * without_list.c
 *		"pg_leaderctl setup" without a list of other hosts, which acts on this host alone.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/members.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/node/host_facts.h"
#include "bin/node/own_settings.h"
#include "bin/output/hint.h"
#include "bin/roll_call/roll_call.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/node_secrets.h"
#include "bin/server/postmaster.h"
#include "bin/server/stored_state.h"
#include "bin/server/superuser.h"
#include "bin/setup/successor.h"
#include "bin/setup/without_list.h"

#define NO_NODE	"this host has no node, or lacks its secrets, so the command needs option --secret-file"

static void
refuse(const char *message, FindingAction hint)
{
	pg_log_error("%s", message);
	pg_log_error_hint("%s", ctl_hint(hint));
	exit(CTL_USAGE);
}

static CtlJoinFile *
read_given_file(const char *path)
{
	CtlJoinFile *file = pg_malloc0(sizeof(CtlJoinFile));
	char	   *text = ctl_file_read_input(path);

	if (!text)
		refuse(psprintf("file \"%s\" of option --secret-file does not exist", path), HINT_COPY_JOIN_FILE);
	if (text[0] == '\0')
		refuse("the input of option --secret-file is empty", HINT_COPY_JOIN_FILE);
	if (!ctl_join_file_parse(text, file))
		refuse(psprintf("file \"%s\" is not a join file, so option --nodes must list at least two nodes", path),
			   HINT_LIST_NODES_OR_COPY_JOIN_FILE);
	return file;
}

/* Adds the servers of the members that the node has stored, as the first node's join file names no other. */
static void
add_members(CtlJoinFile *file, const CtlLocal *local, int number)
{
	const MemberList *list = ctl_stored_state_any_members(ctl_identity_state_directory(local), number);

	for (int id = 0; list && id < list->membership.count; id++)
	{
		const PeerName *address = &list->addresses[id];
		int			port = ctl_members_infer_port(address->port, ctl_identity_udp_port(local),
												  ctl_postmaster_port(local));
		const char *server = ctl_address_join(address->host, port > 0 ? port : address->port - 1);

		if (list->membership.members[id].role != RAFT_NODE_NONE && !simple_string_list_member(&file->servers, server))
			simple_string_list_append(&file->servers, server);
	}
}

/* The secrets that a node uses are newer than those of its join file if they have been changed since. */
static CtlJoinFile *
read_own_file(const CtlLocal *local)
{
	CtlJoinFile *file = ctl_join_file_read(ctl_local_node_file(local, NODE_JOIN_FILE));
	const CtlJoinFile *used = ctl_node_secrets_read(local);

	if (used->secret)
	{
		file->secret = used->secret;
		file->secret_length = used->secret_length;
		file->has_own_secret = true;
	}
	if (used->password)
		file->password = used->password;
	add_members(file, local, 0);
	add_members(file, local, 1);
	return file;
}

/* Makes the port of --address that of PostgreSQL, as it is in a list.  Otherwise it would be the UDP port. */
static void
take_port(CtlLocalOptions *options)
{
	int			port = 0;
	const char *host = options->address ? ctl_address_split(options->address, &port) : NULL;

	if (port == 0)
		return;
	if (options->pg_port != 0 && options->pg_port != port)
		refuse("the options name different ports for PostgreSQL", HINT_NAME_POSTGRES_PORT);
	options->address = host;
	options->pg_port = port;
}

/* Makes the only entry of --nodes the node's address. */
static void
take_lone_entry(CtlLocalOptions *options)
{
	int			port;
	const char *host = ctl_address_split(options->nodes, &port);

	if (port == 0 && strchr(strstr(options->nodes, host) + strlen(host), ':'))
		refuse(psprintf("entry \"%s\" of option --nodes has an invalid port", options->nodes), HINT_NAME_POSTGRES_PORT);
	if (options->address && pg_strcasecmp(options->address, host) != 0)
		refuse(psprintf("option --nodes has no entry for \"%s\"", options->address), HINT_LIST_OWN_ENTRY);
	options->address = options->nodes;
	options->nodes = NULL;
	take_port(options);
}

/*
 * Gives a node that has lost its configuration along with its data its former address, unless the options name one.
 * The first server of its join file is the node itself.
 */
static void
recall_address(const CtlSetup *setup, CtlLocalOptions *options)
{
	const CtlLocal *local = setup->local;
	const char *path = ctl_local_node_file(local, NODE_JOIN_FILE);
	char	   *text = ctl_identity_node_id(local) < 0 ? ctl_file_read(path, NULL) : NULL;
	CtlJoinFile own = {0};
	const char *host;
	int			port;

	if (!text || !ctl_join_file_parse(text, &own) || options->pg_port != 0 || ctl_setup_given(setup, "port") ||
		ctl_postmaster_is_running(local))
		return;
	host = ctl_address_split(own.servers.head->val, &port);
	if (!ctl_address_is_local(host))
		return;
	options->pg_port = port;
	if (!options->address)
		options->address = host;
}

/* Do the options concern the node's data, its role or its primary, with which only a join deals? */
static bool
has_options_of_join(const CtlLocalOptions *options)
{
	return options->replace_data || options->replaced_id >= 0 || options->replaced_name || options->role ||
		options->wal_directory || options->tablespace_mappings.head || options->hosts || options->ports;
}

/*
 * Is the node one that cannot be updated alone?  That takes no witness, and would make up a password that is missing,
 * which is right only for a node that was set up by hand.
 */
static bool
needs_primary(const CtlLocal *local, const HostFacts *facts)
{
	const CtlJoinFile *used = ctl_node_secrets_read(local);

	return ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.witness", false) || !used->secret ||
		(!used->password && facts->has_join_file);
}

/* Returns the step that the host's own files call for.  Exits if they do not suffice. */
static SetupStep
choose_step(const CtlSetup *setup, const HostFacts *facts, bool may_create)
{
	bool		has_pledge = ctl_file_exists(ctl_local_node_file(setup->local, RUN_PLEDGE_FILE));
	HostStage	stage = ctl_host_rules_stage(facts);

	ctl_host_facts_check_loss(setup, facts);
	if (has_pledge && (facts->is_creating || !facts->has_join_file))
		refuse("the hosts have not finished creating their cluster, so the command needs option --nodes with all "
			   "of them", HINT_RUN_ON_ALL_HOSTS);
	if (may_create && !(facts->has_database && facts->is_configured))
		return SETUP_CREATE;

	/* What was begun may have been the recovery of data that is gone. */
	if (facts->is_creating && !facts->has_files)
		refuse(NO_NODE, HINT_CREATE_OR_JOIN);

	/* A creation may be interrupted before it has changed the stage. */
	if (facts->is_creating)
		return SETUP_CREATE;
	if ((stage == HOST_MEMBER || stage == HOST_CONFIGURED) && !needs_primary(setup->local, facts))
		return SETUP_UPDATE;
	return SETUP_JOIN;
}

static void
refuse_given_up(void)
{
	ctl_fail("the cluster of this node has been given up for a new one", NULL, ctl_hint(HINT_JOIN_NEW_CLUSTER));
}

/*
 * Starts a node whose setup is complete, since the election of a primary may need its vote.  Fails if its cluster has
 * been given up, as its own files do not lead to the new one.
 */
static void
resume_node(const CtlSetup *setup)
{
	CtlLocal   *local = setup->local;
	char	   *error;
	PGconn	   *connection;

	ctl_installation_find(local, local->version);
	if (!ctl_postmaster_is_running(local))
	{
		CtlJoinFile *own = ctl_node_secrets_read(local);

		add_members(own, local, 0);
		add_members(own, local, 1);
		if (ctl_successor_answers(setup, own, NULL))
			refuse_given_up();
	}
	if (!setup->ctl->dry_run)
		ctl_own_settings_start_member(local, false);
	connection = ctl_postmaster_is_running(local) ? ctl_superuser_try_connect(local, "postgres", &error) : NULL;
	if (connection && PQntuples(ctl_sql_try(connection, CTL_SQL(cluster_given_up), NULL)) > 0)
		refuse_given_up();
	PQfinish(connection);
}

void
ctl_without_list_check_password(const CtlSetup *setup)
{
	char	   *error;
	PGconn	   *connection = ctl_sql_connect(setup->host, setup->pg_port, NULL, NODE_ROLE, setup->file->password,
											 ctl_setup_tls(setup), &error);

	if (!connection && ctl_sql_login_failure() == LOGIN_FAILURE_PASSWORD)
		ctl_fail("the password of this node is not that of role \"" NODE_ROLE "\"", error,
				 ctl_hint(ACTION_REPAIR_LOGIN));
	PQfinish(connection);
}

CtlJoinFile *
ctl_without_list_read(CtlLocalOptions *options)
{
	take_port(options);
	if (options->nodes)
		take_lone_entry(options);
	return options->secret_file ? read_given_file(options->secret_file) : NULL;
}

SetupStep
ctl_without_list_decide(CtlSetup *setup, CtlLocalOptions *options, bool may_create)
{
	if (!setup->file)
	{
		const HostFacts facts = ctl_host_facts_read(setup->local, HOST_LOOK_AT_FILES);
		SetupStep	step = choose_step(setup, &facts, may_create);
		bool		joins = step == SETUP_JOIN || has_options_of_join(options);

		if (joins && !facts.has_join_file)
			refuse(NO_NODE, HINT_CREATE_OR_JOIN);
		if (ctl_host_rules_stage(&facts) == HOST_MEMBER && !options->replace_data)
			resume_node(setup);
		if (!joins)
			return step;
		setup->file = read_own_file(setup->local);
	}
	recall_address(setup, options);
	return SETUP_JOIN;
}
