/*-------------------------------------------------------------------------
 *
 * kit.c
 *		Packs, fetches and unpacks the kit, which is pg_upgrade's result without the users' relations.
 *
 * The kit is a sequence of entries, each of which begins with a line.  Paths are relative to the data directory.
 *
 *	D PATH		a directory
 *	L PATH		a relation, to whose files each node makes its own links
 *	F PATH		a file, which the following entries of the next two kinds make up
 *	B COUNT		that many bytes, which follow the line
 *	Z COUNT		that many zeros, as most of a WAL segment has
 *
 * The manifest has the size and the CRC-32C of the kit.  It is written last.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/upgrade/upgrade.h"
#include "common/database_names.h"
#include "common/file_perm.h"
#include "port/pg_crc32c.h"

#define BLOCK_BYTES		(64 * 1024)
#define FETCH_BYTES		(8 * 1024 * 1024)

static const char zeros[BLOCK_BYTES];
static char block[BLOCK_BYTES];

/* The kit while it is written. */
typedef struct KitFile
{
	const char *path;
	int			fd;
	int64		bytes;
	pg_crc32c	checksum;
	UpgradeRelations unlogged;	/* those that it leaves out */
} KitFile;

/* Creates the kit's file, in place of any former kit and its manifest. */
static KitFile
begin_kit(const Upgrade *upgrade)
{
	KitFile		kit = {.path = ctl_upgrade_path(upgrade, WORK_KIT)};

	ctl_file_remove(ctl_upgrade_path(upgrade, WORK_MANIFEST));
	ctl_file_remove(kit.path);
	kit.fd = ctl_upgrade_tree_create(kit.path, pg_file_create_mode);
	INIT_CRC32C(kit.checksum);
	return kit;
}

static void
append_bytes(KitFile *kit, const char *bytes, size_t length)
{
	ctl_upgrade_tree_write(kit->fd, kit->path, bytes, length);
	COMP_CRC32C(kit->checksum, bytes, length);
	kit->bytes += (int64) length;
}

/* ----------
 * Packing
 * ----------
 */

static void
append_entry_line(KitFile *kit, char kind, const char *text)
{
	char	   *line = psprintf("%c %s\n", kind, text);

	append_bytes(kit, line, strlen(line));
	pg_free(line);
}

static void
pack_file(KitFile *kit, const char *file, const char *path)
{
	int			fd = open(file, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		ctl_fail_at_file("could not read file \"%s\": %m", file);
	append_entry_line(kit, 'F', path);
	for (;;)
	{
		ssize_t		count = read(fd, block, sizeof(block));
		bool		is_zero;
		char		number[16];

		if (count < 0)
			ctl_fail_at_file("could not read file \"%s\": %m", file);
		if (count == 0)
			break;
		is_zero = memcmp(block, zeros, count) == 0;
		snprintf(number, sizeof(number), "%d", (int) count);
		append_entry_line(kit, is_zero ? 'Z' : 'B', number);
		append_bytes(kit, block, is_zero ? 0 : count);
	}
	close(fd);
}

/* Returns whether a file is any fork of a relation whose first file is a placeholder, which has no permissions. */
static bool
is_of_placeholder(const char *file)
{
	const char *name = strrchr(file, '/') + 1;
	char	   *main_fork = pnstrdup(file, name - file + strspn(name, "0123456789"));
	struct stat found;
	bool		is_so = ctl_file_stat(main_fork, &found) && (found.st_mode & (S_IFMT | ACCESSPERMS)) == S_IFREG;

	pg_free(main_fork);
	return is_so;
}

/* Packs a file of pg_upgrade's result, or what stands for it. */
static void
pack_file_or_link(const Upgrade *upgrade, KitFile *kit, const char *file, const char *path)
{
	const char *name = strrchr(file, '/') + 1;
	char	   *empty_form = psprintf("%s_init", file);
	UpgradePacking packing = ctl_upgrade_rules_packing(name + strspn(name, "0123456789"), is_of_placeholder(file),
													   ctl_file_exists(empty_form), upgrade->is_witness);

	if (packing == PACK_LINK)
		append_entry_line(kit, 'L', path);
	else if (packing == PACK_OWN_LINK)
		ctl_upgrade_add_relation(&kit->unlogged, pg_strdup(path));
	else if (packing != PACK_NOTHING)
		pack_file(kit, packing == PACK_EMPTY_FORM ? empty_form : file, path);
	pg_free(empty_form);
}

/* Packs a file or a directory of pg_upgrade's result, unless it does not exist. */
static void
pack_entry(const Upgrade *upgrade, KitFile *kit, const char *path)
{
	char	   *file = psprintf("%s/" UPGRADE_DIRECTORY "/" WORK_CONVERTED "/%s", upgrade->local->data_directory, path);
	struct stat found;

	if (stat(file, &found) != 0)
	{
		if (errno != ENOENT)
			ctl_fail_at_file("could not stat file \"%s\": %m", file);
	}
	else if (S_ISDIR(found.st_mode))
	{
		append_entry_line(kit, 'D', path);
		for (char **entry = ctl_directory_list(file); *entry; entry++)
		{
			if (strcmp(*entry, upgrade->record.old_space) != 0 && strcmp(*entry, "pg_internal.init") != 0)
				pack_entry(upgrade, kit, ctl_path(path, *entry));
		}
	}
	else
		pack_file_or_link(upgrade, kit, file, path);
	pg_free(file);
}

UpgradeRelations
ctl_upgrade_kit_pack(Upgrade *upgrade)
{
	KitFile		kit = begin_kit(upgrade);

	for (const char *const *entry = database_names_of_version(); *entry; entry++)
	{
		if (strcmp(*entry, "postmaster.opts") != 0)
			pack_entry(upgrade, &kit, *entry);
	}
	pack_entry(upgrade, &kit, "pg_wal");
	ctl_upgrade_tree_close(kit.fd, kit.path);
	upgrade->record.kit_bytes = kit.bytes;
	upgrade->record.kit_checksum = kit.checksum;
	ctl_file_write(ctl_upgrade_path(upgrade, WORK_MANIFEST), ctl_upgrade_record_format(&upgrade->record));
	if (kit.unlogged.count > 0)
		qsort(kit.unlogged.paths, kit.unlogged.count, sizeof(char *), pg_qsort_strcmp);
	return kit.unlogged;
}

/* ----------
 * Fetching
 * ----------
 */

/* Returns a piece of a file in another node's work directory, as a binary value; or NULL after an error. */
static PGresult *
read_piece(const UpgradeMember *source, const char *name, int64 offset)
{
	const char *const values[] = {psprintf(UPGRADE_DIRECTORY "/%s", name), psprintf(INT64_FORMAT, offset)};
	PGresult   *row = NULL;

	if (PQsendQueryParams(source->connection,
						  psprintf("SELECT pg_read_binary_file($1, $2, %d, true)", FETCH_BYTES),
						  lengthof(values), NULL, values, NULL, NULL, 1))
		row = ctl_answer_take(source->connection);
	if (PQresultStatus(row) == PGRES_TUPLES_OK)
		return row;
	if (PQstatus(source->connection) == CONNECTION_OK && row &&
		strncmp(PQresultErrorField(row, PG_DIAG_SQLSTATE), "57", 2) != 0)
		ctl_fail(psprintf("could not read the result of pg_upgrade from node %d", source->id),
				 PQresultErrorMessage(row), NULL);
	PQclear(row);
	return NULL;
}

bool
ctl_upgrade_kit_ask(const UpgradeMember *source, UpgradeRecord *manifest)
{
	PGresult   *row = read_piece(source, WORK_MANIFEST, 0);

	*manifest = ctl_upgrade_record_parse(row ? pg_strdup(PQgetvalue(row, 0, 0)) : NULL);
	if (!row)
		return false;
	PQclear(row);
	return true;
}

bool
ctl_upgrade_kit_fetch(const Upgrade *upgrade, const UpgradeMember *source, const UpgradeRecord *manifest)
{
	KitFile		kit = begin_kit(upgrade);

	for (int length = FETCH_BYTES; length == FETCH_BYTES;)
	{
		PGresult   *row = read_piece(source, WORK_KIT, kit.bytes);

		length = row ? PQgetlength(row, 0, 0) : 0;
		if (length > 0)
			append_bytes(&kit, PQgetvalue(row, 0, 0), length);
		PQclear(row);
	}
	ctl_upgrade_tree_close(kit.fd, kit.path);
	if (kit.bytes != manifest->kit_bytes)
		return false;
	if (kit.checksum != manifest->kit_checksum)
		ctl_fail(psprintf("the result of pg_upgrade that node %d has sent is damaged", source->id), NULL, NULL);
	ctl_file_write(ctl_upgrade_path(upgrade, WORK_MANIFEST), ctl_upgrade_record_format(manifest));
	return true;
}

/* ----------
 * Unpacking
 * ----------
 */

static void
refuse_entry(const char *line)
{
	pg_fatal("the result of pg_upgrade has invalid entry \"%s\"", line);
}

/*
 * Returns where the file or directory of an entry is created.  A tablespace gets a link to the same location as
 * in the old database, and nothing may be written there outside the new version's directory.
 */
static char *
prepare_place_of_entry(const Upgrade *upgrade, const char *line)
{
	const char *path = line + strlen("F ");
	const char *tablespace = ctl_path_below("pg_tblspc", path);
	char	   *place = ctl_upgrade_new_file(upgrade, path);

	if (!ctl_upgrade_rules_may_unpack(path, upgrade->record.new_space))
		refuse_entry(line);
	if (tablespace && !strchr(tablespace, '/'))
	{
		const char *location = ctl_file_read_link(ctl_local_data_file(upgrade->local, path));

		if (!location)
			pg_fatal("this node lacks tablespace \"%s\"", path);
		ctl_upgrade_tree_symlink(location, place);

		/*
		 * Sync the link and its parents before anything is written in the
		 * tablespace.  After a power failure, only the link leads to what has
		 * to be removed there.
		 */
		ctl_directory_make(place);
	}
	return place;
}

UpgradeRelations
ctl_upgrade_kit_unpack(const Upgrade *upgrade)
{
	const char *path = ctl_upgrade_path(upgrade, WORK_KIT);
	FILE	   *kit = fopen(path, "re");
	char		line[MAXPGPATH];
	UpgradeRelations relations = {0};
	char	   *file = NULL;
	int			fd = -1;

	if (!kit)
		ctl_fail_at_file("could not read file \"%s\": %m", path);
	while (fgets(line, sizeof(line), kit))
	{
		size_t		length;

		if (strlen(line) <= strlen("F \n") || line[strlen(line) - 1] != '\n')
			refuse_entry(line);
		line[strlen(line) - 1] = '\0';
		if (line[0] == 'B' || line[0] == 'Z')
		{
			length = strtoul(line + 1, NULL, 10);
			if (fd < 0 || length > BLOCK_BYTES)
				refuse_entry(line);
			if (line[0] == 'B')
			{
				if (fread(block, 1, length, kit) != length)
					refuse_entry(line);
			}
			ctl_upgrade_tree_write(fd, file, line[0] == 'B' ? block : zeros, length);
			continue;
		}
		if (fd >= 0)
			ctl_upgrade_tree_close(fd, file);
		fd = -1;
		pg_free(file);
		file = prepare_place_of_entry(upgrade, line);
		if (line[0] == 'D')
			ctl_upgrade_tree_make(file);
		else if (line[0] == 'F')
			fd = ctl_upgrade_tree_create(file, pg_file_create_mode);
		else if (line[0] == 'L')
			ctl_upgrade_add_relation(&relations, pg_strdup(line + strlen("L ")));
		else
			refuse_entry(line);
	}
	if (ferror(kit))
		ctl_fail_at_file("could not read file \"%s\": %m", path);
	if (fd >= 0)
		ctl_upgrade_tree_close(fd, file);
	(void) fclose(kit);
	qsort(relations.paths, relations.count, sizeof(char *), pg_qsort_strcmp);
	ctl_upgrade_slots_select(upgrade);
	return relations;
}
