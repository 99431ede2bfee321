/*-------------------------------------------------------------------------
 *
 * clone_plan.c
 *		Decides which server a joining node clones, how fast, and whether it checks for room.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/members.h"
#include "bin/cluster/roster.h"
#include "bin/join/clone_plan.h"
#include "bin/lib/address.h"
#include "bin/lib/wait.h"
#include "common/clone_standby.h"

/* Returns the value that --set or this host's configuration files give a setting, or "" if they give none. */
static const char *
own_value(const CtlSetup *setup, const char *name)
{
	const char *given = ctl_setup_given(setup, name);

	return given ? given : ctl_editor_get(ctl_local_editor(setup->local), name, "");
}

bool
ctl_clone_checks_room(const CtlSetup *setup, const CtlPrimary *primary)
{
	const char *name = "pg_leader.clone_check_room";
	const PGresult *row = ctl_sql_try(primary->connection, CTL_SQL(room_check_is_off), name, own_value(setup, name),
									  NULL);

	return !row || !ctl_sql_is(row, "is_off");
}

int
ctl_clone_max_rate_kb(const CtlSetup *setup, const CtlPrimary *primary)
{
	const char *name = "pg_leader.clone_max_rate";

	return ctl_sql_integer(ctl_sql(primary->connection, CTL_SQL(clone_rate), name, own_value(setup, name),
								   NULL), "rate");
}

/* Returns the primary's answer to CLONE_VOUCH_QUERY: 't', 'f', or '\0' if the node does not stream from it. */
static char
ask_vouch(const CtlPrimary *primary, const char *position, int node_id)
{
	PGresult   *row = ctl_sql_try(primary->connection, psprintf(CLONE_VOUCH_QUERY, position, node_id), NULL);
	char		answer = PQntuples(row) == 1 ? PQgetvalue(row, 0, 0)[0] : '\0';

	PQclear(row);
	return answer;
}

/* Returns whether a standby is in the zone that "tags" name, and reaches the primary's "position" during the wait. */
static bool
is_near(const CtlPrimary *standby, int node_id, const char *tags, const CtlPrimary *primary, const char *position,
		CtlWait *wait)
{
	const PGresult *row = ctl_sql_try(standby->connection, psprintf(CLONE_TAGS_QUERY, node_id), NULL);

	if (PQntuples(row) != 1 || !clone_standby_is_near(tags, PQgetvalue(row, 0, 0)))
		return false;
	while (ask_vouch(primary, position, node_id) != 't')
	{
		if (!ctl_wait_for(wait, NULL))
			return false;
	}
	return true;
}

CtlPrimary *
ctl_clone_find_standby(const CtlSetup *setup, const CtlPrimary *primary)
{
	const char *tags = own_value(setup, "pg_leader.tags");
	Ctl			cluster = {0};
	SimpleStringList servers = {0};
	const LoginFailure *ping;
	const char *position;
	CtlWait		wait;

	if (!clone_standby_is_near(tags, tags))
		return NULL;
	position = ctl_sql_text(ctl_sql(primary->connection, "SELECT pg_current_wal_flush_lsn() AS lsn", NULL), "lsn");
	ctl_members_take(&cluster, ctl_sql_try(primary->connection, CTL_SQL(members), NULL));
	for (CtlMember *member = cluster.members; member < cluster.members + cluster.member_count; member++)
	{
		if (member->node_id == setup->node_id || member->port == 0 ||
			ask_vouch(primary, position, member->node_id) == '\0')
			member->port = 0;
		else
			simple_string_list_append(&servers, ctl_address_join(member->host, member->port));
	}
	ping = ctl_roster_ping(&servers, ctl_wait_shortened_us(ctl_roster_default_limit_us()));

	/* The standbys replay at the same time, so they share one wait. */
	wait = ctl_wait_begin_optional(CLONE_STANDBY_WAIT_MS * INT64CONST(1000));
	wait.interval_us = CLONE_STANDBY_LOOK_MS * INT64CONST(1000);
	for (const CtlMember *member = cluster.members; member < cluster.members + cluster.member_count; member++)
	{
		LoginFailure outcome = member->port != 0 ? *ping++ : LOGIN_FAILURE_NOT_LISTENING;
		CtlPrimary *standby;

		if (!CTL_ROSTER_RUNS(outcome) ||
			!(standby = ctl_primary_open_standby(member->host, member->port, setup->file, ctl_setup_tls(setup))))
			continue;
		if (is_near(standby, member->node_id, tags, primary, position, &wait))
			return standby;
		PQfinish(standby->connection);
	}
	return NULL;
}
