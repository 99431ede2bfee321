/*-------------------------------------------------------------------------
 *
 * shortage.c
 *		Describes which volumes of this node are short of space, and which IDs are running out.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "report/diagnosis.h"
#include "report/shortage.h"

/*
 * A wraparound is reported as near when this many IDs are left before PostgreSQL refuses writes.
 * PostgreSQL's own warnings begin at the same point.
 */
#define FEW_IDS		37000000

/* The characters of a path that a shell takes as mere text. */
#define PLAIN		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+@:,="

static const char *const session_files_in_words[SESSION_FILE_KINDS] = {
	[SESSION_TEMPORARY_FILES] = "temporary files",
	[SESSION_TEMPORARY_TABLES] = "temporary tables",
	[SESSION_UNLOGGED_TABLES] = "unlogged tables",
	[SESSION_SERVER_LOG] = "files of the server log",
	[SESSION_OTHER_FILES] = "notifications and other files of sessions"
};

const char *
shortage_volume_label(const Volume *volume)
{
	if (volume->uses & VOLUME_DATA)
		return "data";
	if (volume->uses & VOLUME_WAL)
		return "wal";
	return (volume->uses & VOLUME_TABLESPACE) ? psprintf("tablespace_%u", volume->tablespace) : "state";
}

/* Returns the words that name a volume in a finding, after its most important use. */
static const char *
volume_in_words(const Volume *volume)
{
	if (volume->uses & VOLUME_DATA)
		return "the data directory";
	if (volume->uses & VOLUME_WAL)
		return "the WAL";
	return (volume->uses & VOLUME_TABLESPACE) ? psprintf("tablespace %u", volume->tablespace) : "the state directory";
}

/* Formats a number of inodes, or a number of bytes with a suitable unit. */
static const char *
amount_in_words(uint64 amount, bool is_inodes)
{
	static const char *const units[] = {"bytes", "kB", "MB", "GB", "TB"};
	size_t		unit = 0;

	for (; !is_inodes && amount >= 10 * 1024 && unit < lengthof(units) - 1; unit++)
		amount /= 1024;
	return psprintf(UINT64_FORMAT " %s", amount, is_inodes ? "inodes" : units[unit]);
}

/*
 * Returns which kind of the files that database sessions create, such as temporary files or
 * unlogged tables, uses the most of a volume's bytes or inodes.
 */
static SessionFileKind
largest_kind(const Supply *supply)
{
	SessionFileKind largest = 0;

	for (SessionFileKind kind = 0; kind < SESSION_FILE_KINDS; kind++)
	{
		if (supply->taken[kind] > supply->taken[largest])
			largest = kind;
	}
	return largest;
}

/*
 * Makes the volume's directory the argument of the finding's remedy.  It is
 * left out if the path is relative or may be truncated, or if a shell would interpret it.
 * A remedy is shown only to those who may see the detail, so this discloses nothing.
 */
static void
name_directory(Finding *finding, const Volume *volume)
{
	const char *path = volume->directory;
	size_t		length = strspn(path, PLAIN);

	if (path[0] == '/' && path[length] == '\0' && length < sizeof(volume->directory) - 1)
		finding->argument = pstrdup(path);
}

/* Adds a finding if a volume is short of bytes or of inodes, for whichever is scarcer. */
static void
describe_volume(Findings *findings, const Volume *volume, int node_id)
{
	bool		is_inodes = volume->inodes.level > volume->bytes.level;
	const Supply *supply = is_inodes ? &volume->inodes : &volume->bytes;
	FindingCode code = FINDING_DISK_SPACE_LOW;
	const char *text;
	Finding    *finding;

	if (supply->level < RAFT_ROOM_LOW)
		return;

	/*
	 * A full volume that holds only the directory of Raft's state file is not
	 * critical as long as the space that pg_leader has reserved there for
	 * that file exists.  A missing reserve has a finding of its own.
	 */
	if (supply->level > RAFT_ROOM_LOW && volume->uses != VOLUME_STATE)
		code = FINDING_DISK_FULL;
	text = psprintf("the disk of %s %s, with %s free", volume_in_words(volume),
					supply->level == RAFT_ROOM_LOW ? "is short of space" : "is full",
					amount_in_words(supply->free, is_inodes));
	if (supply->level == RAFT_ROOM_TAKEN && !supply->is_unsure)
	{
		SessionFileKind kind = largest_kind(supply);

		code = FINDING_DISK_FILLED_BY_SESSIONS;
		text = psprintf("%s, because %s take %s", text, session_files_in_words[kind],
						amount_in_words(supply->taken[kind], is_inodes));
	}
	finding = findings_add(findings, code, node_id, text);
	finding->detail = psprintf("\"%s\"", volume->directory);
	if (code != FINDING_DISK_SPACE_LOW && (volume->uses & ~VOLUME_STATE) == VOLUME_TABLESPACE)
		finding->next_action = ACTION_USE_OTHER_TABLESPACE;
	name_directory(finding, volume);
}

void
shortage_describe_volumes(Findings *findings, const VolumeList *volumes, int node_id)
{
	for (const Volume *volume = volumes->items; volume < volumes->items + volumes->count; volume++)
	{
		describe_volume(findings, volume, node_id);
		for (int i = 0; i < findings->count; i++)
		{
			if (findings->items[i].code == FINDING_STATE_DISK_FULL && (volume->uses & VOLUME_STATE))
				name_directory(&findings->items[i], volume);
		}
	}
}

/*
 * Adds a finding if few or no transaction or multixact IDs, as "kind" says, are left before a
 * wraparound.  "writes" names the operations that need them.
 */
static void
describe_ids(Findings *findings, uint32 left, const char *kind, const char *writes, int node_id)
{
	if (left == 0)
		findings_add(findings, FINDING_WRAPAROUND_STOP, node_id,
					 psprintf("PostgreSQL refuses %s to prevent a wraparound of %s IDs", writes, kind));
	else if (left <= FEW_IDS)
		findings_add(findings, FINDING_WRAPAROUND_NEAR, node_id,
					 psprintf("PostgreSQL will refuse %s after %u more %s IDs, to prevent a wraparound",
							  writes, left, kind));
}

void
shortage_describe(Findings *findings, const RoomReport *room, int node_id, uint64 now_ns)
{
	shortage_describe_volumes(findings, &room->volumes, node_id);
	if (room->unanswered_ns != 0)
		findings_add(findings, FINDING_DISK_SPACE_UNKNOWN, node_id,
					 psprintf("the free disk space could not be measured for %s",
							  diagnosis_duration(room->unanswered_ns, now_ns)));
	if (!room->ids.is_known)
		return;
	describe_ids(findings, room->ids.transactions, "transaction", "writes", node_id);
	describe_ids(findings, room->ids.multixacts, "multixact", "writes that share a row lock", node_id);
}
