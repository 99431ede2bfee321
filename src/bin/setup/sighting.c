/*-------------------------------------------------------------------------
 *
 * sighting.c
 *		Looks for the cluster that the list of "pg_leaderctl setup" names.
 *
 * The files and the server of this host may lead to another cluster, as after a removal or on a copy of a disk, and
 * that cluster may have the same secret.  So only the listed hosts can show where the primary is.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/roster.h"
#include "bin/lib/address.h"
#include "bin/lib/steps.h"
#include "bin/node/found_data.h"
#include "bin/output/hint.h"
#include "bin/server/identity.h"
#include "bin/server/login_error.h"
#include "bin/setup/sighting.h"
#include "common/connstr.h"

static char *
name_of(const CtlNode *server)
{
	return ctl_address_join(server->server->host, (int) strtol(server->server->port, NULL, 10));
}

/* Returns the leader that a member's answer names, unless that is a listed host; otherwise NULL. */
static const char *
find_unlisted_leader(const Run *run, const CtlNode *server)
{
	int			port = server->state == CTL_ANSWERED ? ctl_sql_integer(server->result, "leader_port") : 0;

	if (port == 0 || ctl_sql_is(server->result, "is_promoted") ||
		ctl_sql_equals(server->result, "node_role", "removed"))
		return NULL;
	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node->port == port && ctl_address_is_same(node->host, ctl_sql_text(server->result, "leader_host")))
			return NULL;
	}
	return ctl_address_join(ctl_sql_text(server->result, "leader_host"), port);
}

/*
 * Returns the primary that an answer shows, or NULL.  One without its lease may have lost its majority.  The word of
 * another member counts only for a leader that is not listed, and so was not asked.  It may still name this very host,
 * as it was before it was rebuilt.
 */
static const char *
find_shown_primary(const Run *run, const CtlNode *server)
{
	int			port = server->state == CTL_ANSWERED ? ctl_sql_integer(server->result, "leader_port") : 0;

	if (port == 0)
		return NULL;
	if (ctl_sql_is(server->result, "is_promoted"))
		return ctl_sql_is(server->result, "is_leader") ? name_of(server) : NULL;
	return strcmp(name_of(server), run->self->name) == 0 ? NULL : find_unlisted_leader(run, server);
}

/* A CtlSettled: has a server answered that it is the primary, and are most of the servers of its cluster? */
static bool
is_primary_found(const CtlNode *servers, int count, const void *about)
{
	for (const CtlNode *primary = servers; primary < servers + count; primary++)
	{
		int			members = 0;

		if (primary->state != CTL_ANSWERED || !ctl_sql_is(primary->result, "is_promoted"))
			continue;
		for (const CtlNode *server = servers; server < servers + count; server++)
			members += server->state == CTL_ANSWERED &&
				ctl_sql_equals(server->result, "cluster_id", ctl_sql_text(primary->result, "cluster_id"));
		return members > count / 2;
	}
	return false;
}

/* Records a primary, or fails if one of another cluster has been seen. */
static void
observe_primary(Sighting *seen, const char *primary, const char *cluster_id)
{
	if (seen->primary && seen->cluster_id[0] != '\0' && cluster_id[0] != '\0' &&
		strcmp(seen->cluster_id, cluster_id) != 0)
		ctl_fail("the hosts of option --nodes belong to different clusters",
				 psprintf("Their primaries are %s and %s.", seen->primary, primary), ctl_hint(HINT_LIST_ONE_CLUSTER));
	seen->primary = primary;
	seen->cluster_id = cluster_id;
}

/* Records whether a node that has answered holds the lease. */
static void
observe_node(const Run *run, Sighting *seen, const CtlNode *server)
{
	const PGresult *status = server->result;

	seen->has_cluster = true;
	if (ctl_sql_integer(status, "leader_port") != 0 && ctl_sql_text(status, "note")[0] == '\0')
		seen->followed = ctl_address_join(ctl_sql_text(status, "leader_host"), ctl_sql_integer(status, "leader_port"));
	if (ctl_sql_is(status, "is_leader"))
		seen->has_leader = true;
	else if (strcmp(name_of(server), run->self->name) == 0 && find_unlisted_leader(run, server))
		seen->unlisted = find_unlisted_leader(run, server);
	else if (ctl_sql_equals(status, "node_role", "removed"))
		seen->removed = name_of(server);
	else if (ctl_sql_text(status, "voters")[0] != '\0')
	{
		seen->leaderless.name = name_of(server);
		seen->leaderless.note = ctl_sql_text(status, "note");
		seen->leaderless.voters = ctl_sql_text(status, "voters");
		seen->leaderless.quorum = ctl_sql_integer(status, "quorum");
	}
}

/*
 * Tries the login of "file" at the listed servers.  A host that has answered the last roll call is left out, since it
 * has no node, and its plain server would log each attempt.
 */
static Sighting
try_login(const Run *run, const CtlSetup *setup, const CtlJoinFile *file, const CtlWait *wait)
{
	CtlJoinFile copy = *file;
	CtlSetup	trial = *setup;
	Sighting	seen = {0};
	Ctl		   *roster;

	trial.file = &copy;
	ctl_setup_choose_tls(&trial, file->tls);
	roster = ctl_roster_make(connstr_add(psprintf("%s user=" NODE_ROLE " dbname=postgres", ctl_setup_tls(&trial)),
										 "password", file->password), ctl_roster_default_limit_us());
	for (const RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (node == run->self ? HOST_MAY_RUN_AS_NODE(run->stage) : node->answer == ANSWER_NONE)
			(void) ctl_roster_node(roster, node->host, node->port);
	}
	if (roster->count > 0)
		ctl_roster_ask(roster, CTL_SQL(status_for_setup), wait, is_primary_found);
	ctl_roster_end(roster);
	seen.roster = roster;
	for (const CtlNode *server = roster->nodes; server < roster->nodes + roster->count; server++)
	{
		LoginFailure failure = ctl_roster_failure(server);
		const char *primary = find_shown_primary(run, server);

		if (primary)
			observe_primary(&seen, primary, ctl_sql_text(server->result, "cluster_id"));
		if (server->state == CTL_ANSWERED)
		{
			observe_node(run, &seen, server);
			simple_string_list_append(&seen.nodes, name_of(server));
		}
		seen.refuses_self |= (failure == LOGIN_FAILURE_PASSWORD || failure == LOGIN_FAILURE_ROLE) &&
			strcmp(name_of(server), run->self->name) == 0;
		if (failure >= LOGIN_FAILURE_REFUSED)
			seen.refusal = psprintf("The server at %s, which may be a plain one, refuses the nodes' login%s%s",
									name_of(server), server->message ? ": " : ".",
									server->message ? server->message : "");
		else if (!LOGIN_FAILURE_IS_ABSENCE(failure))
			seen.has_busy_server = true;
	}
	return seen;
}

/*
 * Returns whether the primary has the given secret, and leads another cluster than this node's.  Within one cluster,
 * the secrets differ while they are rotated, which must not be taken back.
 */
static bool
needs_given_secret(const Run *run, const CtlSetup *setup, const char *server)
{
	int			port;
	const char *host = ctl_address_split(server, &port);
	CtlPrimary *primary = ctl_primary_open_standby(host, port, setup->file, ctl_setup_tls(setup));

	if (!primary)
		return false;
	primary->owner = ctl_primary_read(primary, OWNER_FILE, NULL);
	PQfinish(primary->connection);
	return primary->owner && ctl_primary_has_secret(primary, run->file) &&
		ctl_found_state(ctl_identity_state_directory(run->local), primary,
						ctl_identity_node_id(run->local)) != FOUND_OWN_STATE;
}

/* Returns the server of that name, which may be NULL, if it has refused the login; otherwise NULL. */
static const CtlNode *
find_refusing(const Sighting *seen, const char *name)
{
	for (const CtlNode *server = seen->roster->nodes; server < seen->roster->nodes + seen->roster->count; server++)
	{
		if (name && pg_strcasecmp(name_of(server), name) == 0 && ctl_roster_failure(server) >= LOGIN_FAILURE_REFUSED)
			return server;
	}
	return NULL;
}

/* Like try_login(), but without the command's options for TLS. */
static Sighting
try_login_as_before(const Run *run, const CtlSetup *setup, CtlJoinFile file, const CtlWait *wait)
{
	CtlLocalOptions options = *setup->options;
	CtlSetup	before = *setup;

	options.tls = file.tls = "";
	options.settings.head = options.settings.tail = NULL;
	before.options = &options;
	return try_login(run, &before, &file, wait);
}

/*
 * Returns what a node sees without the command's options for TLS.  A failure of TLS hides that its own password is
 * wrong too, so the given one may have to show the primary.
 */
static Sighting
look_as_before(const Run *run, const CtlSetup *setup, const CtlWait *wait)
{
	Sighting	seen = try_login_as_before(run, setup, *setup->file, wait);

	if (!seen.primary && seen.refusal && strcmp(setup->file->password, run->file->password) != 0)
		seen.primary = try_login_as_before(run, setup, *run->file, wait).primary;
	return seen;
}

/*
 * Fails if a server that has refused the login is known to be the primary.  Any other may be a plain one, whose host
 * has yet to run the command.  Records if the options for TLS only hide that no node accepts the password.
 */
static void
check_refusals(const Run *run, const CtlSetup *setup, const CtlWait *wait, Sighting *seen)
{
	const CtlNode *primary = find_refusing(seen, seen->followed);

	if (ctl_setup_has_given_tls(setup) && run->is_member)
	{
		const Sighting before = look_as_before(run, setup, wait);
		const CtlNode *found = find_refusing(seen, before.primary);

		if (found && ctl_roster_failure(found) == LOGIN_FAILURE_TLS)
			ctl_fail(psprintf("the primary, %s, does not meet the new options for TLS", name_of(found)),
					 ctl_roster_error(found), ctl_hint(HINT_PRESENT_CERTIFICATES_FIRST));
		if (before.refuses_self && !before.has_cluster && !before.has_busy_server && !before.primary)
		{
			seen->refuses_self = true;
			seen->refusal = before.refusal;
		}
	}
	if (primary)
		ctl_login_error_report(name_of(primary), ctl_roster_failure(primary), ctl_roster_error(primary));
}

Sighting
ctl_sighting_look(const Run *run, CtlSetup *setup, const CtlWait *wait)
{
	Sighting	seen = try_login(run, setup, setup->file, wait);

	if (strcmp(setup->file->password, run->file->password) == 0)
	{
		if (seen.primary && ctl_host_list_has_other_secret(run, setup->file) &&
			needs_given_secret(run, setup, seen.primary))
			setup->file = run->file;
	}
	else if (seen.refusal)
	{
		const Sighting with_given = try_login(run, setup, run->file, wait);

		if (with_given.primary && !seen.primary)
			setup->file = run->file;
		if (with_given.primary)
			observe_primary(&seen, with_given.primary, with_given.cluster_id);
	}
	if (!seen.primary && seen.refusal)
		check_refusals(run, setup, wait, &seen);
	return seen;
}

const char *
ctl_sighting_describe(const Sighting *seen)
{
	const Leaderless *node = &seen->leaderless;

	/* The nodes that it misses may be running, in a newer cluster. */
	const char *refusal = seen->refusal ? psprintf("  %s", seen->refusal) : "";

	if (node->name && node->note[0] != '\0')
		return psprintf("The node at %s reports: %s.%s", node->name, node->note, refusal);
	if (node->name && !seen->has_leader)
		return psprintf("The node at %s is not the primary.%s", node->name, refusal);
	if (seen->has_leader)
		return "A leader has been elected, and is not promoted yet.";
	if (seen->unlisted)
		return psprintf("This node follows %s, which is not in option --nodes.", seen->unlisted);
	if (seen->removed)
		return psprintf("The node at %s has been removed from its cluster, and no member answers.%s", seen->removed,
						refusal);
	return seen->refusal ? seen->refusal : seen->has_busy_server ? "A listed server is not ready for a login." :
		"No listed host has a node that answers.";
}
