/*-------------------------------------------------------------------------
 *
 * plan.c
 *		Collects the changes that a command intends to make to small files: settings, rules and
 *		secrets.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/server/pinned_lines.h"
#include "bin/server/plan.h"
#include "common/file_perm.h"

typedef struct FileContents
{
	char	   *bytes;			/* NULL if the file does not exist */
	size_t		length;
	mode_t		mode;
	bool		is_pinned;		/* the file also has PINNED_LINES */
} FileContents;

typedef struct FileChange
{
	struct FileChange *next;
	const char *path;
	int			stage;
	bool		is_directory;
	const char *link;			/* target of the link to be made, or NULL */
	const char *former_link;	/* target of a link that is to become a file,
								 * or NULL */
	FileContents wanted;
	FileContents former;
} FileChange;

/* The planned changes that have not been made yet, in order. */
static FileChange *changes = NULL;
static int	stage = 0;
static const char *emptied = NULL;

/* ----------
 * Reading
 * ----------
 */

/* Returns the last planned change of a path, or NULL if there is none. */
static FileChange *
find_change(const char *path)
{
	FileChange *last = NULL;

	for (FileChange *change = changes; change; change = change->next)
	{
		if (strcmp(change->path, path) == 0)
			last = change;
	}
	return last;
}

/*
 * Returns whether the path lies in the directory that ctl_plan_empty() has declared as about to be replaced,
 * so that its present files count as gone.
 */
static bool
is_emptied(const char *path)
{
	return emptied && ctl_path_below(emptied, path);
}

/*
 * Returns the contents of a file without the planned changes.  A file in a directory that the command is going
 * to replace counts as missing.
 */
static FileContents
read_present(const char *path)
{
	FileContents contents = {.mode = pg_file_create_mode};
	struct stat found;

	if (!is_emptied(path) && (contents.bytes = ctl_file_read(path, &contents.length)) != NULL &&
		ctl_file_stat(path, &found))
		contents.mode = found.st_mode & ACCESSPERMS;
	contents.is_pinned = ctl_pinned_lines_cut(contents.bytes, &contents.length);
	return contents;
}

/* Returns the contents that a file will have after the planned changes. */
static FileContents
read_planned(const char *path)
{
	const FileChange *change = find_change(path);

	return !change ? read_present(path) : change->link ? read_planned(change->link) : change->wanted;
}

static char *
copy_bytes(const char *bytes, size_t length)
{
	return bytes ? memcpy(pg_malloc0(length + 1), bytes, length) : NULL;
}

char *
ctl_plan_read(const char *path, size_t *length)
{
	FileContents contents = read_planned(path);

	if (length)
		*length = contents.length;
	return copy_bytes(contents.bytes, contents.length);
}

bool
ctl_plan_exists(const char *path)
{
	for (const FileChange *change = changes; change; change = change->next)
	{
		if (path_is_prefix_of_path(path, change->path))
			return true;
	}
	return !is_emptied(path) && ctl_file_exists(path);
}

/*
 * Returns the names of the files that a directory will have after the command's planned changes, sorted as the
 * server sorts those of include_dir.
 */
char	  **
ctl_plan_list(const char *directory)
{
	char	  **names = ctl_directory_list(directory);
	int			count = 0;

	for (char **name = names; *name; name++)
	{
		const char *path = ctl_path(directory, *name);

		if (!is_emptied(path) && !find_change(path) && !ctl_directory_exists(path))
			names[count++] = *name;
	}
	for (const FileChange *change = changes; change; change = change->next)
	{
		const char *name = ctl_path_below(directory, change->path);

		if (!name || strchr(name, '/') || change->is_directory || find_change(change->path) != change)
			continue;
		names = pg_realloc(names, (count + 2) * sizeof(char *));
		names[count++] = pg_strdup(name);
	}
	names[count] = NULL;
	qsort(names, count, sizeof(char *), pg_qsort_strcmp);
	return names;
}

mode_t
ctl_plan_mode(const char *path)
{
	return read_planned(path).mode;
}

bool
ctl_plan_changes(const char *path)
{
	return find_change(path) != NULL;
}

/* ----------
 * Planning
 * ----------
 */

static bool
has_same_bytes(FileContents one, FileContents other)
{
	if (!one.bytes || !other.bytes)
		return one.bytes == other.bytes;
	return one.length == other.length && memcmp(one.bytes, other.bytes, one.length) == 0;
}

SimpleStringList
ctl_plan_list_changed(void)
{
	SimpleStringList paths = {0};

	for (const FileChange *change = changes; change; change = change->next)
	{
		FileContents present = read_present(change->path);
		FileContents planned = read_planned(change->path);

		if (simple_string_list_member(&paths, change->path))
			continue;
		if (change->is_directory || change->link || change->former_link || !has_same_bytes(present, planned) ||
			present.mode != planned.mode)
			simple_string_list_append(&paths, change->path);
	}
	return paths;
}

bool
ctl_plan_is_idle(void)
{
	return ctl_plan_list_changed().head == NULL;
}

/*
 * Returns the entry for a path in the list of planned file changes.  Its last entry is reused if it is no link
 * and belongs to the current stage, the group of changes in which a later one replaces an earlier one.
 * Otherwise a new entry is appended.
 */
static FileChange *
add_change(const char *path)
{
	FileChange *change = find_change(path);
	FileChange **place = &changes;

	if (change && change->stage == stage && !change->link)
		return change;
	change = pg_malloc0(sizeof(FileChange));
	change->path = path;
	change->stage = stage;
	change->former = read_planned(path);
	while (*place)
		place = &(*place)->next;
	return *place = change;
}

void
ctl_plan_write_bytes(const char *path, const char *bytes, size_t length, mode_t mode)
{
	FileContents present = read_planned(path);
	FileContents wanted = {copy_bytes(bytes, length), length, mode != 0 ? mode : present.mode};

	if (!has_same_bytes(present, wanted) || present.mode != wanted.mode)
		add_change(path)->wanted = wanted;
}

void
ctl_plan_write(const char *path, const char *text)
{
	ctl_plan_write_bytes(path, text, strlen(text), 0);
}

void
ctl_plan_link(const char *path, const char *target)
{
	const char *present = is_emptied(path) ? NULL : ctl_file_read_link(path);

	if (!present || strcmp(present, target) != 0)
		add_change(path)->link = target;
}

void
ctl_plan_unlink(const char *path)
{
	FileChange *change = add_change(path);

	change->former_link = ctl_file_read_link(path);
	change->wanted = change->former;
	change->wanted.mode = S_IRUSR | S_IWUSR;
}

void
ctl_plan_directory(const char *path)
{
	if (!ctl_plan_exists(path))
		add_change(path)->is_directory = true;
}

void
ctl_plan_next_stage(void)
{
	stage++;
}

void
ctl_plan_discard(void)
{
	changes = NULL;
}

void
ctl_plan_empty(const char *directory)
{
	emptied = directory;
}

/*
 * Fails unless both the file and its directory are writable.  The file is replaced by a rename, which its own
 * mode would not prevent, but a read-only mode shows that the administrator wants it left alone.
 */
void
ctl_plan_check_writable(const char *path)
{
	const char *resolved = ctl_path_resolve(path);
	bool		exists = ctl_file_look(path) != CTL_ABSENT;

	if (!ctl_directory_is_writable(ctl_path_parent(exists ? resolved : path)) ||
		(exists && access(resolved, W_OK) != 0))
		ctl_fail(psprintf("cannot change file \"%s\": %m", exists ? resolved : path), NULL,
				 ctl_hint(HINT_PERMIT_WRITING));
}

/*
 * Returns whether symbolic links lead "path" out of "directory".  A new data directory keeps such links, since
 * they point to files and directories that are managed elsewhere.
 */
static bool
leads_out(const char *directory, const char *path)
{
	return ctl_file_exists(path) && !ctl_path_below(directory, ctl_path_resolve(path));
}

/*
 * Returns whether the file at "path" has the planned contents already.  A planned link or directory always
 * counts.
 */
static bool
is_there(const FileChange *change, const char *path)
{
	FileContents present = {0};

	return change->is_directory || change->link ||
		((present.bytes = ctl_file_read(path, &present.length)) != NULL && has_same_bytes(present, change->wanted));
}

void
ctl_plan_verify(void)
{
	for (const FileChange *change = changes; change; change = change->next)
	{
		if (change->link || change->former_link)
			continue;
		if (!is_emptied(change->path) || (leads_out(emptied, change->path) && !is_there(change, change->path)))
			ctl_plan_check_writable(change->path);
	}
}

/* ----------
 * Applying
 * ----------
 */

static void
write_contents(const char *path, FileContents contents, bool is_pinned)
{
	if (is_pinned)
	{
		contents.bytes = psprintf("%s" PINNED_LINES, contents.bytes);
		contents.length = strlen(contents.bytes);
	}
	ctl_file_write_bytes(path, contents.bytes, contents.length, contents.mode);
}

/* Carries out one change at "path", and creates its parent directory if that is missing. */
static void
make_change(const FileChange *change, const char *path)
{
	const char *directory = change->is_directory ? path : ctl_path_parent(path);
	struct stat of_parent;

	/*
	 * Give a new directory the mode of its parent, without write access for
	 * others, so that users who can read the files beside it can enter it
	 * too.
	 */
	if (!ctl_file_exists(directory))
	{
		ctl_directory_make(directory);
		if (ctl_file_stat(ctl_path_parent(directory), &of_parent))
			(void) chmod(directory, of_parent.st_mode & ALLPERMS & ~(S_IWGRP | S_IWOTH));
	}
	if (change->former_link)
		ctl_file_remove(path);
	if (change->link)
		ctl_file_write_link(path, change->link);
	else if (!change->is_directory)
		write_contents(path, change->wanted, change->former.is_pinned);
}

/*
 * Restores a path to its state before a change.  The file is rewritten only if it differs, because the change
 * may have failed for lack of disk space, and then undoing it must not need any.
 */
static void
undo_change(void *argument)
{
	const FileChange *change = argument;
	FileContents present;

	if (change->is_directory)
	{
		(void) rmdir(change->path);
		return;
	}
	if (change->former_link)
	{
		ctl_file_write_link(change->path, change->former_link);
		return;
	}
	if (change->link || !change->former.bytes)
		ctl_file_remove(change->path);
	present = read_present(change->path);
	if (change->former.bytes && (!has_same_bytes(present, change->former) || present.mode != change->former.mode))
		write_contents(change->path, change->former, present.is_pinned);
}

/*
 * Removes from the list of planned file changes, and returns, the first one below "directory", or anywhere if
 * that is NULL.
 */
static FileChange *
take_change(const char *directory)
{
	for (FileChange **place = &changes; *place; place = &(*place)->next)
	{
		FileChange *change = *place;

		if (directory && !ctl_path_below(directory, change->path))
			continue;
		*place = change->next;
		return change;
	}
	return NULL;
}

void
ctl_plan_apply(const char *directory)
{
	FileChange *change;

	while ((change = take_change(directory)) != NULL)
	{
		FileContents present = change->is_directory ? change->former : read_present(change->path);

		if (!has_same_bytes(present, change->former))
			ctl_fail(psprintf("somebody else has changed file \"%s\" meanwhile", change->path), NULL,
					 ctl_hint(HINT_RETRY));
		change->former.is_pinned = present.is_pinned;
		ctl_steps_on_failure(undo_change, change);
		make_change(change, change->path);
	}
}

void
ctl_plan_apply_to_copy(const char *directory, const char *copy)
{
	const FileChange *change;

	while ((change = take_change(directory)) != NULL)
	{
		const char *path = ctl_path(copy, ctl_path_below(directory, change->path));

		if (!leads_out(copy, path) || !is_there(change, path))
			make_change(change, path);
	}
	emptied = NULL;
}
