/*-------------------------------------------------------------------------
 *
 * collations.c
 *		Tells whether this host may sort text differently from the last primary.
 *
 * Indexes are in the order of the host that has written them.  A host with another order misses rows, and as the
 * primary it accepts duplicate keys.  The versions in the catalogs cannot tell whether that is the case: they may be
 * stale on all hosts alike, and the owner of an object can set them to anything.
 *
 * So each new primary writes the versions of its libraries into the WAL before it accepts writes.  Any node that has
 * one of its commits therefore knows them, and keeps them in a file that belongs to the data.  A node's collations
 * *differ* if one of these versions is not its own, and a database uses that library.  The assessment finds out which
 * libraries are used, and until then all count.  Where the hosts are equal, nothing waits for the assessment.
 *
 * Such a node fails the health checks for reads, and has RAFT_MISFIT_ORDER.  It votes, confirms commits, and can be
 * elected, since it may be the only one with the last commit.  But its promotion is withheld.  The other nodes stream
 * from it meanwhile, and it hands over to one that does not differ (pipeline/promotion_watch.c).
 *
 * It is promoted only if an operator has *named* it.  A primary says so in the WAL during a switchover, and without a
 * primary the elected node is told by pg_leader_transfer().  "recover" needs neither, because it creates a cluster,
 * and the versions of another cluster's primary do not count.  From its promotion on, the named node is the last
 * primary, and the others differ.
 *
 * All of these need a session.  After a crash, hot standby may be unable to begin before a promotion, because the last
 * list of running transactions has overflowed.  The operator then has to remove the file.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_collation.h"
#include "common/server_files.h"
#include "failover/fit/collations.h"
#include "failover/wal/wal_message.h"
#include "guc_values.h"
#include "internals/redo_hook.h"
#include "process/whole_file.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/shmem.h"
#include "utils/pg_locale.h"

/* The prefix of a CollationRecord in the WAL.  If a layout is ever changed, this and the file need new names. */
#define RECORD_PREFIX	"pg_leader collations"

#define VERSION_SIZE	32

/* The contents of COLLATIONS_FILE.  The version of a source that the host lacks is empty. */
typedef struct HostCollations
{
	uint64		cluster_id;
	char		versions[COLLATION_SOURCES][VERSION_SIZE];
} HostCollations;

typedef struct CollationRecord
{
	HostCollations primary;
	int64		named_id;		/* the successor, or RAFT_NO_NODE */
} CollationRecord;

typedef struct SharedCollations
{
	/*
	 * What the file has.  Only the startup process uses this, and after all
	 * WAL is replayed, only the failover worker.
	 */
	HostCollations stored;

	pg_atomic_uint64 cluster_id;	/* of "stored"; 0: it may be any */
	pg_atomic_uint32 other_sources; /* those whose version there is not ours */
	pg_atomic_uint32 used_sources;
	pg_atomic_uint32 is_named_in_wal;
	pg_atomic_uint64 named_term;
	pg_atomic_uint64 withheld_term;
} SharedCollations;

/* For each source, a collation that has its version.  ICU tailors the order for Swedish. */
static const struct
{
	char		provider;
	const char *locale;
}			samples[COLLATION_SOURCES] =

{
	[SOURCE_LIBC] = {COLLPROVIDER_LIBC, "en_US.UTF-8"},
	[SOURCE_ICU_ROOT] = {COLLPROVIDER_ICU, "und"},
	[SOURCE_ICU_TAILORINGS] = {COLLPROVIDER_ICU, "sv"}
};

static SharedCollations *shared = NULL;

/* The versions of the libraries that the postmaster has loaded, and so all of its children. */
static HostCollations own;

/* ----------
 * The comparison
 * ----------
 */

uint32
collations_sources_of_provider(char provider)
{
	if (provider == COLLPROVIDER_ICU)
		return 1U << SOURCE_ICU_ROOT | 1U << SOURCE_ICU_TAILORINGS;
	return provider == COLLPROVIDER_LIBC ? 1U << SOURCE_LIBC : 0;
}

uint32
collations_sources_of(char provider, const char *recorded, const char *actual)
{
	const char *root = own.versions[SOURCE_ICU_ROOT];

	if (recorded == NULL && actual == NULL)
		return 0;
	if (provider == COLLPROVIDER_ICU && actual != NULL && strcmp(actual, root) == 0 &&
		(recorded == NULL || strcmp(recorded, root) == 0))
		return 1U << SOURCE_ICU_ROOT;
	return collations_sources_of_provider(provider);
}

/* Returns the set of sources whose versions are not those of this cluster's last primary. */
static uint32
other_sources(void)
{
	uint32		sources = shared != NULL ? pg_atomic_read_u32(&shared->other_sources) : 0;
	uint64		cluster_id = sources != 0 ? pg_atomic_read_u64(&shared->cluster_id) : 0;

	return cluster_id == 0 || cluster_id == members_current()->membership.cluster_id ? sources : 0;
}

bool
collations_have_other_source(void)
{
	return other_sources() != 0;
}

bool
collations_differ(void)
{
	uint32		sources = other_sources();

	return sources != 0 && (sources & collations_used()) != 0;
}

void
collations_describe(Findings *findings)
{
	if (collations_differ())
		findings_add(findings, FINDING_COLLATIONS_DIFFER, guc_node_id,
					 psprintf("this host has another version of %s than the last primary, so it is unfit for reads, "
							  "and is promoted only if a switchover names it",
							  (other_sources() & collations_used() & 1U << SOURCE_LIBC) != 0 ? "the C library" :
							  "ICU"));
}

uint32
collations_used(void)
{
	return pg_atomic_read_u32(&shared->used_sources);
}

void
collations_set_used(uint32 sources)
{
	pg_atomic_write_u32(&shared->used_sources, sources);
}

/* ----------
 * The versions of the last primary
 * ----------
 */

static void
compare_with(const HostCollations *primary)
{
	uint32		sources = 0;

	for (int source = 0; source < COLLATION_SOURCES; source++)
	{
		if (strncmp(primary->versions[source], own.versions[source], VERSION_SIZE) != 0)
			sources |= 1U << source;
	}
	shared->stored = *primary;
	pg_atomic_write_u64(&shared->cluster_id, primary->cluster_id);
	pg_atomic_write_u32(&shared->other_sources, sources);
}

/*
 * Takes the versions of a new primary.  The file is written at once, because a restart may not replay their record
 * again.  A failover between equal hosts writes nothing.
 */
static void
store(const HostCollations *primary)
{
	if (memcmp(primary, &shared->stored, sizeof(*primary)) == 0)
		return;
	whole_file_write(COLLATIONS_FILE, (const char *) primary, sizeof(*primary));
	compare_with(primary);
	shared_state_announce_change();
}

void
collations_adopt(uint64 cluster_id)
{
	own.cluster_id = cluster_id;
	store(&own);
}

void
collations_log(uint64 cluster_id, int32 named_id)
{
	CollationRecord record = {own, named_id};

	record.primary.cluster_id = cluster_id;
	XLogSetAsyncXactLSN(wal_message_insert(RECORD_PREFIX, &record, sizeof(record)));
}

static void
redo_message(XLogReaderState *reader)
{
	size_t		size;
	const char *bytes = wal_message_payload(reader, RECORD_PREFIX, &size);
	CollationRecord record;

	if (bytes == NULL || size != sizeof(record))
		return;
	memcpy(&record, bytes, size);
	store(&record.primary);
	pg_atomic_write_u32(&shared->is_named_in_wal, record.named_id == guc_node_id);
}

/* Without the file, the data has had no primary that tells its versions.  If it is damaged, any may differ. */
static void
read_stored(void)
{
	size_t		size;
	char	   *bytes = whole_file_read(COLLATIONS_FILE, &size);

	if (bytes == NULL)
		return;
	if (size == sizeof(HostCollations))
		compare_with((const HostCollations *) bytes);
	else
	{
		ereport(LOG,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("the collations of the last primary are unknown because file \"%s\" is damaged",
						COLLATIONS_FILE)));
		pg_atomic_write_u32(&shared->other_sources, ALL_COLLATION_SOURCES);
	}
	pfree(bytes);
}

Size
collations_size(void)
{
	return sizeof(SharedCollations);
}

void
collations_prepare(void)
{
	bool		found;

	for (int source = 0; source < COLLATION_SOURCES; source++)
	{
		const char *version = get_collation_actual_version(samples[source].provider, samples[source].locale);

		strlcpy(own.versions[source], version != NULL ? version : "", VERSION_SIZE);
	}
	shared = ShmemInitStruct("pg_leader collations", sizeof(*shared), &found);
	memset(shared, 0, sizeof(*shared));
	pg_atomic_init_u64(&shared->cluster_id, 0);
	pg_atomic_init_u32(&shared->other_sources, 0);
	pg_atomic_init_u32(&shared->used_sources, ALL_COLLATION_SOURCES);
	pg_atomic_init_u32(&shared->is_named_in_wal, false);
	pg_atomic_init_u64(&shared->named_term, 0);
	pg_atomic_init_u64(&shared->withheld_term, 0);
	read_stored();
	redo_hook_after(REDO_LOGICAL_MESSAGE, redo_message);
}

/* ----------
 * The promotion of a node whose collations differ
 * ----------
 */

void
collations_name_self(uint64 term)
{
	if (pg_atomic_exchange_u64(&shared->named_term, term) != term)
		ereport(LOG,
				(errmsg("node %d is named as the primary although its collations differ", guc_node_id)));
	shared_state_announce_change();
}

bool
collations_is_named(uint64 term)
{
	return pg_atomic_read_u32(&shared->is_named_in_wal) || pg_atomic_read_u64(&shared->named_term) == term;
}

uint64
collations_withheld_term(void)
{
	return pg_atomic_read_u64(&shared->withheld_term);
}

void
collations_set_withheld_term(uint64 term)
{
	if (pg_atomic_exchange_u64(&shared->withheld_term, term) == term || term == 0)
		return;
	ereport(LOG,
			(errmsg("node %d is not promoted because its collations differ from those of the last primary",
					guc_node_id),
			 errdetail("It hands over to any node whose collations do not."),
			 !HotStandbyActive() ?
			 errhint("To promote it nevertheless, stop it, remove its file \"%s\", start it, "
					 "and then rebuild the indexes.", COLLATIONS_FILE) :
			 errhint("To promote it nevertheless, run \"pg_leaderctl switchover %d\", and then rebuild the indexes.",
					 guc_node_id)));
	shared_state_wake_ticker();
}
