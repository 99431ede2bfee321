/*-------------------------------------------------------------------------
 *
 * change_store.c
 *		Keeps the lists of the persistent history in shared memory, in the WAL and in files.
 *
 * Each list is in shared memory, into which the startup process merges the lists that it replays.  A child of
 * the failover worker copies it to a file, which the postmaster loads.  So neither replay nor a promotion
 * waits for that file, or fails with it.  The file belongs to the data: rewinds, clones and base backups take
 * it along.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog.h"
#include "common/atomic_file.h"
#include "common/server_files.h"
#include "failover/lifecycle/change_store.h"
#include "failover/wal/wal_message.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/periodic.h"
#include "shared/shared_state.h"
#include "utils/timestamp.h"

/* So many failures of the primary within so many minutes are a crash loop.  One incident can cause two or three. */
#define LOOP_FAILURES		5
#define LOOP_MINUTES		30

/* The first and the longest pause between attempts to write the file. */
#define FIRST_PAUSE_NS		CLOCK_NS_PER_S
#define LONGEST_PAUSE_NS	(60 * CLOCK_NS_PER_S)

/*
 * Where each list is kept: the prefix of its logical messages in the WAL, and its file.  If a layout is ever changed,
 * it needs new names.
 */
static const struct
{
	const char *prefix;
	const char *path;
}			stores[] =

{
	[LIST_OF_CHANGES] = {"pg_leader primary changes", PRIMARY_CHANGES_FILE},
	[LIST_OF_PAUSES] = {"pg_leader write pauses", WRITE_PAUSES_FILE}
};

static ChangeStore *history_store = NULL;

PrimaryNode
change_store_own_node(void)
{
	PrimaryNode node = {.id = guc_node_id,.address = members_current()->membership.members[guc_node_id].address};

	(void) gethostname(node.host, sizeof(node.host) - 1);
	node.host[strcspn(node.host, ".")] = '\0';
	return node;
}

void
change_store_add(PrimaryListKind kind, const PrimaryChange *line)
{
	change_begin(&history_store->list_changes[kind]);
	change_list_put(&history_store->lists[kind], line);
	change_end(&history_store->list_changes[kind]);
}

static bool
try_copy_list(PrimaryListKind kind, PrimaryChanges *copy)
{
	return change_try_copy(&history_store->list_changes[kind], copy, &history_store->lists[kind], sizeof(*copy));
}

PrimaryChanges *
change_store_read(PrimaryListKind kind)
{
	PrimaryChanges *list = palloc0(sizeof(*list));

	if (history_store != NULL &&
		!change_copy(&history_store->list_changes[kind], list, &history_store->lists[kind], sizeof(*list)))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_IN_USE),
				 errmsg("could not read the changes of primary while they are being updated")));
	return list;
}

void
change_store_describe(Findings *findings)
{
	PrimaryChanges *list = palloc(sizeof(*list));
	int			failures = 0;

	if (history_store != NULL &&
		change_try_copy(&history_store->list_changes[LIST_OF_CHANGES], list, &history_store->lists[LIST_OF_CHANGES],
						sizeof(*list)))
		failures = change_list_count_failures(list, GetCurrentTimestamp(), LOOP_MINUTES * USECS_PER_MINUTE);
	pfree(list);
	if (failures >= LOOP_FAILURES)
		findings_add(findings, FINDING_CRASH_LOOP, FINDING_NO_NODE,
					 psprintf("the primary has crashed or failed %s%d times within %d minutes",
							  failures == PRIMARY_CHANGES_MAX ? "at least " : "", failures, LOOP_MINUTES));
}

/* ----------
 * WAL
 * ----------
 */

static void
log_list(PrimaryListKind kind, const PrimaryChanges *list)
{
	StringInfo	bytes = change_list_encode(list);

	XLogSetAsyncXactLSN(wal_message_insert(stores[kind].prefix, bytes->data, bytes->len));
}

void
change_store_log_pauses(bool is_shutdown)
{
	static uint64 logged = 0;
	uint64		count = pg_atomic_read_u64(&history_store->list_changes[LIST_OF_PAUSES].value);
	PrimaryChanges *pauses;

	if (count == logged || (!is_shutdown && lifecycle_write_status() != WRITES_TAKEN))
		return;
	pauses = palloc(sizeof(*pauses));
	if (try_copy_list(LIST_OF_PAUSES, pauses) && (is_shutdown || change_list_unended_pause(pauses) == NULL))
	{
		log_list(LIST_OF_PAUSES, pauses);
		logged = count;
	}
	pfree(pauses);
}

void
change_store_log_all(void)
{
	log_list(LIST_OF_CHANGES, &history_store->lists[LIST_OF_CHANGES]);
	if (history_store->lists[LIST_OF_PAUSES].count > 0)
		log_list(LIST_OF_PAUSES, &history_store->lists[LIST_OF_PAUSES]);
}

void
change_store_redo(XLogReaderState *record)
{
	const char *bytes;
	size_t		size;

	for (int kind = 0; kind < lengthof(stores); kind++)
	{
		if ((bytes = wal_message_payload(record, stores[kind].prefix, &size)) == NULL)
			continue;
		change_begin(&history_store->list_changes[kind]);
		(void) change_list_merge(&history_store->lists[kind], bytes, size);
		change_end(&history_store->list_changes[kind]);
		shared_state_announce_change();
	}
}

/* ----------
 * The files
 * ----------
 */

/*
 * Loads a list from its file, if that exists.  Errors are only logged, because nothing here may keep the server
 * from starting.  That is why whole_file_read() is not used.
 */
static void
load_list(PrimaryListKind kind)
{
	const char *path = stores[kind].path;
	int			fd = open(path, O_RDONLY | O_CLOEXEC);
	char	   *bytes = palloc(sizeof(PrimaryChanges));
	ssize_t		size = fd < 0 ? -1 : read(fd, bytes, sizeof(PrimaryChanges));

	if (size < 0 && errno != ENOENT)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	if (size >= 0 && !change_list_merge(&history_store->lists[kind], bytes, size))
		ereport(LOG,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("ignoring file \"%s\" because it is damaged", path)));
	if (fd >= 0)
		close(fd);
	pfree(bytes);
}

void
change_store_prepare(ChangeStore *memory)
{
	history_store = memory;
	for (int kind = 0; kind < lengthof(stores); kind++)
	{
		change_init(&history_store->list_changes[kind]);
		load_list(kind);
	}
}

/* The list that the child writes, its kind and its count of changes, and the counts of the lists in the files. */
static PrimaryChanges list_to_write;
static PrimaryListKind kind_to_write;
static uint64 attempted = 0;
static uint64 written[lengthof(stores)];

/* The main function of the child: writes a list to its file, and sends the worker an errno, or 0 for success. */
static void
write_file(int socket, const void *list)
{
	StringInfo	bytes = change_list_encode(list);
	int			error = atomic_file_write(stores[kind_to_write].path, bytes->data, bytes->len, 0) != NULL ? errno : 0;

	(void) child_process_send(socket, &error, sizeof(error));
}

/* Starts no child if the files are current, nor during a promotion, which should have the disk to itself. */
static bool
prepare_list(const void *context)
{
	for (int kind = 0; kind < lengthof(stores); kind++)
	{
		attempted = pg_atomic_read_u64(&history_store->list_changes[kind].value);
		kind_to_write = kind;
		if (attempted != written[kind])
			return !lifecycle_has(GATE_OPENING) && try_copy_list(kind, &list_to_write);
	}
	return false;
}

/* Takes the errno of the child.  Only the first of several failures in a row is logged. */
static uint64
take_error(const void *report, const void *context)
{
	static bool has_failed = false;
	int			error = *(const int *) report;

	if (error != 0 && !has_failed)
		ereport(LOG,
				(errmsg("could not write file \"%s\": %s", stores[kind_to_write].path, strerror(error)),
				 errdetail("The server keeps trying.")));
	has_failed = error != 0;
	if (has_failed)
		return PERIODIC_RETRY;
	written[kind_to_write] = attempted;
	return 0;
}

static void
forget_file(void)
{
	memset(written, 0, sizeof(written));
}

long
change_store_watch(void)
{
	static Periodic writer = {
		.plan = {.title = "history writer",.end = CHILD_ENDS_AT_ONCE,.run = write_file,.argument = &list_to_write},
		.report_size = sizeof(int),
		.check = PERIODIC_HISTORY,
		.first_pause_ns = FIRST_PAUSE_NS,
		.longest_pause_ns = LONGEST_PAUSE_NS,
		.prepare = prepare_list,
		.take = take_error,
		.forget = forget_file
	};

	change_store_log_pauses(false);
	return periodic_advance(&writer, NULL);
}
