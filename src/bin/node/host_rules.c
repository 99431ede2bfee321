/*-------------------------------------------------------------------------
 *
 * host_rules.c
 *		Decides whether a host is new, for "setup", "run", "init" and "join".
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/node/host_rules.h"

/* initdb makes 17 subdirectories, of which pg_wal may be a link. */
#define DATABASE_SUBDIRECTORIES	16

/* Their names and that of PG_VERSION have this length together. */
#define DATABASE_NAME_BYTES		168

/* An unfinished "init" has written a join file and settings, but has made no cluster. */
bool
ctl_host_rules_was_member(const HostFacts *facts)
{
	return facts->has_member_list || ((facts->has_join_file || facts->is_configured) && !facts->is_creating);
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
