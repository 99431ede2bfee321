/*-------------------------------------------------------------------------
 *
 * follow.c
 *		The steps of a standby: it takes the kit if its data is exactly what the kit was made from.
 *
 * A standby with any other data would seem to work with the kit, but would have other rows than the primary.  So
 * its position is compared twice: by SQL, to choose the way, and in the control file after the stop.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/upgrade/upgrade.h"

/*
 * Compares this standby with the timeline $1 and the checkpoint $2.  A checkpoint of a shutdown is the last
 * record of its timeline, so a standby that has replayed beyond its beginning has replayed exactly that.
 */
#define POSITION_QUERY \
"SELECT timeline > $1::bigint AS is_ahead, lsn IS NULL AS is_unknown," \
" timeline = $1::bigint AND lsn > $2::pg_lsn AS has_received," \
" timeline = $1::bigint AND pg_last_wal_replay_lsn() > $2::pg_lsn AS has_replayed FROM pg_leader_status"

/*
 * Disconnects the sessions that replay is waiting for: those that hold its lock, or else those with the oldest
 * snapshot.  A transaction is spared for its first two seconds, since most end by then.  pg_blocking_pids() does not
 * know the startup process.
 */
#define CLEAR_WAY_QUERY \
"SELECT pg_terminate_backend(s.pid) FROM pg_stat_activity AS replay, pg_stat_activity AS s" \
" WHERE replay.backend_type = 'startup' AND s.backend_type = 'client backend' AND s.pid <> pg_backend_pid()" \
" AND s.xact_start < now() - interval '2 s' AND CASE" \
"  WHEN replay.wait_event_type = 'Lock' THEN s.pid IN (SELECT held.pid FROM pg_locks AS held" \
"   JOIN pg_locks AS wanted USING (database, relation) WHERE held.granted AND NOT wanted.granted" \
"   AND wanted.pid = replay.pid)" \
"  WHEN replay.wait_event ~ '^(BufferPin|BufferCleanup|RecoveryConflict)' THEN age(s.backend_xmin) =" \
"   (SELECT max(age(backend_xmin)) FROM pg_stat_activity WHERE backend_type = 'client backend'" \
"    AND pid <> pg_backend_pid()) END"

/* Fails unless the stopped server is at the checkpoint that the kit was made from. */
static void
verify_position(const Upgrade *upgrade)
{
	const CtlLocal *local = upgrade->local;
	const UpgradeRecord *record = &upgrade->record;
	const CtlControl control = ctl_upgrade_control(local);
	const UpgradePosition position = {
		.state = control.state,
		.checkpoint = ctl_control_checkpoint_text(&control),
		.timeline = control.checkpoint_timeline,
		.checksums = control.checksum_version,
		.has_later_timeline = ctl_upgrade_has_later_timeline(upgrade)
	};
	UpgradeMatch match = ctl_upgrade_rules_match(record, &position);

	Assert(ctl_upgrade_is_sealed(upgrade->local));
	if (match == UPGRADE_NOT_STOPPED_CLEANLY)
		ctl_fail("the server has not stopped cleanly", NULL, ctl_hint(HINT_READ_LOG_AND_RETRY));
	if (match == UPGRADE_OTHER_CHECKSUMS)
		ctl_fail("data checksums were turned on or off during the upgrade", NULL, ctl_hint(HINT_RETRY));
	if (match != UPGRADE_MATCHES)
		ctl_fail("this node does not have the data on which pg_upgrade has run",
				 psprintf("That ends with the checkpoint at %s on timeline " INT64_FORMAT ".  This node has one "
						  "at %s on timeline " INT64_FORMAT ", or WAL of a later timeline.",
						  record->checkpoint, record->timeline, position.checkpoint, position.timeline), NULL);
}

/* Prepares the new database from another node's kit.  Returns false if that node has ceased to offer it. */
static bool
take_kit(Upgrade *upgrade, const UpgradeMember *source, const UpgradeRecord *manifest)
{
	UpgradeRecord *record = &upgrade->record;
	UpgradeRelations relations;

	ctl_upgrade_room_verify_data(upgrade);
	ctl_say("fetching the result of pg_upgrade from node %d, " INT64_FORMAT " MB", source->id,
			manifest->kit_bytes / (1024 * 1024));
	if (!ctl_upgrade_kit_fetch(upgrade, source, manifest))
		return false;
	record->checkpoint = manifest->checkpoint;
	record->timeline = manifest->timeline;
	record->maker = manifest->maker;

	/* A node that comes after the election leaves any pause alone. */
	record->resumes |= manifest->resumes && !ctl_upgrade_primary(upgrade, NEW_VERSION);
	relations = ctl_upgrade_kit_unpack(upgrade);
	ctl_upgrade_stop_server(upgrade);
	verify_position(upgrade);
	ctl_say("linking %zu tables and indexes", relations.count);
	ctl_upgrade_link_relations(upgrade, &relations);
	ctl_upgrade_exchange_begin(upgrade);
	return true;
}

void
ctl_upgrade_clear_way(const Upgrade *upgrade)
{
	PGresult   *ended = ctl_sql_try(upgrade->self->connection, CLEAR_WAY_QUERY, NULL);

	if (PQntuples(ended) > 0)
		ctl_say("disconnecting sessions that hold up replay: %d", PQntuples(ended));
	PQclear(ended);
}

/* Asks the running standby how it compares with the checkpoint of a manifest, unless that is empty. */
static UpgradeStanding
find_standing(const Upgrade *upgrade, const UpgradeRecord *manifest)
{
	PGresult   *row = manifest->checkpoint[0] == '\0' ? NULL :
	ctl_sql_try(upgrade->self->connection, POSITION_QUERY, psprintf(INT64_FORMAT, manifest->timeline),
				manifest->checkpoint, NULL);
	const UpgradeStanding standing = {
		.has_answered = row != NULL,
		.is_unknown = ctl_sql_is(row, "is_unknown"),
		.is_ahead = ctl_sql_is(row, "is_ahead"),
		.has_received = ctl_sql_is(row, "has_received"),
		.has_replayed = ctl_sql_is(row, "has_replayed")
	};

	PQclear(row);
	return standing;
}

/* Fails if the way is a refusal. */
static void
verify_way(UpgradeWay way, const UpgradeMember *source)
{
	if (way == WAY_OTHER_DATABASE)
		ctl_fail("this node has another database than that on which pg_upgrade has run", NULL,
				 ctl_hint(HINT_RESTORE_OR_CLONE));
	if (way == WAY_LATER_DATA)
		ctl_fail("this node has later data than that on which pg_upgrade has run",
				 "The old version has had another primary since.", ctl_hint(HINT_SAVE_AND_CLONE));
	if (way == WAY_OTHER_BUILD)
		ctl_fail(psprintf("node %d has another build of PostgreSQL %d", source->id, NEW_VERSION),
				 "The catalog versions differ.", NULL);
}

const char *
ctl_upgrade_follow(Upgrade *upgrade)
{
	const UpgradeMember *primary = ctl_upgrade_primary(upgrade, NEW_VERSION);
	const char *awaited = "the result of pg_upgrade from the primary";
	bool		may_clone = primary != NULL;

	Assert(!upgrade->is_witness && !upgrade->self->is_primary);
	for (const UpgradeMember *source = upgrade->members; source; source = source->next)
	{
		UpgradeRecord manifest;
		UpgradeStanding standing;
		UpgradeWay	way;

		if (source->version != NEW_VERSION || source->is_witness)
			continue;
		may_clone &= ctl_upgrade_kit_ask(source, &manifest);
		standing = find_standing(upgrade, &manifest);
		way = ctl_upgrade_rules_way(&upgrade->record, &manifest, &standing, primary != NULL);
		verify_way(way, source);
		if (way == WAY_KIT)
		{
			if (take_kit(upgrade, source, &manifest))
				return NULL;
		}
		if (way == WAY_KIT || way == WAY_REPLAY)
		{
			may_clone = false;
			awaited = "this node to replay its WAL";
			ctl_upgrade_clear_way(upgrade);
		}
		else if (way == WAY_CLONE_FOR_CHECKSUMS)
			awaited = "the new version to elect a primary, since this node differs in data checksums";
		else if (way == WAY_CLONE_AS_BEHIND)
			awaited = "the new version to elect a primary, since this node is behind and has to be cloned";
	}
	if (!may_clone)
		return awaited;
	ctl_upgrade_clone(upgrade, primary);
	return NULL;
}
