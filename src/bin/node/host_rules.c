/*-------------------------------------------------------------------------
 *
 * host_rules.c
 *		Decides how far a host is a node, and how it can become the first node of a cluster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/node/host_rules.h"

/* initdb makes 17 subdirectories, of which pg_wal may be a link. */
#define DATABASE_SUBDIRECTORIES	16

/* Their names and that of PG_VERSION have this length together. */
#define DATABASE_NAME_BYTES		168

static const struct
{
	HostStep	creation;
	HostStep	recovery;
}			steps[HOST_STAGE_COUNT] = {

	[HOST_EMPTY] = {DO_INITDB, REFUSE_NO_DATA},
	[HOST_LOST] = {REFUSE_MEMBER, REFUSE_NO_DATA},
	[HOST_FOREIGN] = {REFUSE_FILES, REFUSE_FILES},
	[HOST_PLAIN] = {DO_CONVERT, DO_CONVERT},
	[HOST_FORMER] = {REFUSE_MEMBER, DO_CONVERT},
	[HOST_INITIALIZED] = {DO_RESUME, DO_RESUME},
	[HOST_CONFIGURED] = {DO_UPDATE, DO_FORCE},
	[HOST_CLONED] = {REFUSE_CLONE, REFUSE_CLONE},
	[HOST_JOINING] = {DO_UPDATE, DO_FORCE},
	[HOST_PREPARING] = {DO_RESUME, DO_RESUME},
	[HOST_CREATING] = {DO_RESUME, DO_RESUME},
	[HOST_RECOVERED] = {DO_UPDATE, DO_FORCE},
	[HOST_MEMBER] = {DO_UPDATE, DO_FORCE}
};

HostStep
ctl_host_rules_creation(HostStage stage)
{
	return steps[stage].creation;
}

HostStep
ctl_host_rules_recovery(HostStage stage)
{
	return steps[stage].recovery;
}

/* An unfinished creation has written a join file and settings, but has made no cluster. */
HostStage
ctl_host_rules_stage(const HostFacts *facts)
{
	bool		has_node_files = facts->has_join_file || facts->is_configured;
	bool		shows_cluster = facts->has_member_list || (has_node_files && !facts->is_creating);
	bool		lacks_cluster = facts->is_creating && !facts->is_recovered;

	if (!facts->has_database && facts->has_files)
		return HOST_FOREIGN;
	if (!facts->has_database)
		return shows_cluster ? HOST_LOST : HOST_EMPTY;
	if (facts->is_fresh && !lacks_cluster && (facts->is_configured || facts->is_standby))
		return HOST_CLONED;
	if (!facts->is_configured && facts->is_fresh)
		return shows_cluster ? HOST_LOST : HOST_INITIALIZED;
	if (!facts->is_configured)
		return shows_cluster ? HOST_FORMER : HOST_PLAIN;
	if (lacks_cluster)
		return facts->has_secret && !facts->is_joining ? HOST_CREATING : HOST_PREPARING;
	if (facts->is_joining)
		return HOST_JOINING;
	if (!facts->has_secret)
		return HOST_CONFIGURED;
	return facts->is_creating ? HOST_RECOVERED : HOST_MEMBER;
}

/*
 * A node's database is never unused.  If the configuration leads to such a one, that is the package's, which lies
 * beneath the mount point.
 */
HostLoss
ctl_host_rules_loss(const HostFacts *facts)
{
	if (facts->is_creating || facts->is_joining || (facts->has_files && !(facts->is_unused && facts->is_configured)))
		return HOST_LACKS_NOTHING;
	if (facts->has_member_list)
		return HOST_LACKS_DATA;
	return facts->is_configured ? HOST_LACKS_VOLUME : HOST_LACKS_NOTHING;
}

/*
 * All users keep closed directories in /tmp, so one of these counts only if it has the shape of a database.  Where the
 * file system does not show the shape, the owner decides.  A user ID without an account may be a former container's.
 */
bool
ctl_host_rules_may_hide_database(const ClosedDirectoryFacts *facts)
{
	if (facts->subdirectories >= DATABASE_SUBDIRECTORIES)
		return true;
	if (facts->is_temporary)
		return false;
	if (facts->subdirectories >= 0)
		return facts->subdirectories > 0 && facts->is_searched_below;
	if (facts->name_bytes >= DATABASE_NAME_BYTES)
		return true;
	return !facts->is_unrelated && (facts->name_bytes < 0 || (facts->name_bytes > 0 && facts->is_searched_below));
}
