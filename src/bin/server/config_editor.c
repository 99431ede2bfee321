/*-------------------------------------------------------------------------
 *
 * config_editor.c
 *		Reads and edits a server's configuration files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include <sys/stat.h>

#include "bin/lib/path.h"
#include "bin/lib/presence.h"
#include "bin/lib/word_list.h"
#include "bin/output/say.h"
#include "bin/server/config_editor.h"
#include "bin/server/inherited_list.h"
#include "bin/server/plan.h"
#include "common/file_modes.h"
#include "common/logging.h"
#include "common/server_files.h"
#include "common/shared_config.h"
#include "common/string.h"
#include "pqexpbuffer.h"

/* The deepest nesting of included files that PostgreSQL allows. */
#define INCLUDE_DEPTH_MAX	10

#define BLANKS				" \t\r"

#define DISABLED			"# disabled by pg_leaderctl: "
#define REPEATED			"\t# postgresql.auto.conf repeats this; use ALTER SYSTEM"

#define OWN_FILE_HEADING \
"# Written by pg_leaderctl.  You may edit it.  It overrides postgresql.conf."

typedef struct Line
{
	struct Line *next;
	char	   *text;			/* NULL if the line has been removed */
	char	   *name;			/* the setting or directive; NULL if none */
	char	   *value;
	struct File *included;		/* the first file that this line includes */
	const char *change;			/* describes an edit, for --verbose; or NULL */
} Line;

typedef struct File
{
	struct File *next;			/* next file, in the order of reading */
	struct File *sibling;		/* next file that the same line includes */
	char	   *path;
	Line	   *lines;
	bool		is_changed;
} File;

struct CtlEditor
{
	File	   *files;
	File	   *main;
	File	   *automatic;
	File	   *own;			/* pg_leader.conf; NULL if it is not included */
	char	   *own_path;
	File	   *shared;			/* the shared settings, which only the server
								 * edits; NULL if they are not included */
	char	   *shared_path;
	File	   *inherited;		/* INHERITED_FILE; NULL if it is not included */
	bool		is_outside_data;	/* the files are outside the data
									 * directory, as on Debian, so backups
									 * lack them */
};

/* The settings that must not be lower on a server in recovery than they were on the primary. */
static const char *const limits[] = {
	"max_connections", "max_worker_processes", "max_wal_senders", "max_prepared_transactions",
	"max_locks_per_transaction", NULL
};

static const char *const directives[] = {"include", "include_if_exists", "include_dir", NULL};

/* ----------
 * Reading
 * ----------
 */

char *
ctl_editor_parse_value(const char *text)
{
	static const char letters[] = "bfnrt";
	char	   *value = pg_malloc0(strlen(text) + 1);
	char	   *end = value;

	if (*text != '\'')
		return memcpy(value, text, strcspn(text, BLANKS "#"));
	for (text++; *text != '\0' && (*text != '\'' || text[1] == '\''); text++)
	{
		const char *letter = NULL;

		if (*text == '\\' && text[1] >= '0' && text[1] <= '7')
		{
			for (int digits = 0; digits < 3 && text[1] >= '0' && text[1] <= '7'; digits++)
				*end = (char) (*end * 8 + (*++text - '0'));
			end++;
			continue;
		}
		if ((*text == '\'' || *text == '\\') && text[1] != '\0')
			letter = strchr(letters, *++text);
		*end++ = letter ? "\b\f\n\r\t"[letter - letters] : *text;
	}
	return value;
}

/* Sets the name and value of a line from its text, unless the line is empty or a comment. */
static void
parse_line(Line *line)
{
	const char *text = line->text + strspn(line->text, BLANKS);
	size_t		length = strcspn(text, BLANKS "=#'");

	if (length == 0)
		return;
	line->name = pnstrdup(text, length);
	text += length;
	line->value = ctl_editor_parse_value(text + strspn(text, BLANKS "="));
}

static File *read_file(CtlEditor *editor, const char *path, int depth);

/* If the line is an include directive, reads the files that it names, and attaches them to the line. */
static void
read_included(CtlEditor *editor, const File *file, Line *line, int depth)
{
	File	  **place = &line->included;
	char	   *path;

	if (!line->name || !ctl_word_list_contains(line->name, directives))
		return;
	if (depth == INCLUDE_DEPTH_MAX)
		pg_fatal("configuration file \"%s\" is nested too deeply", file->path);
	path = ctl_path(ctl_path_parent(file->path), line->value);

	/*
	 * Recognize the file of the cluster-wide settings by its name alone.  The
	 * directive may spell the data directory differently, through a link or
	 * because it has been moved.
	 */
	if (pg_str_endswith(path, "/" SHARED_CONFIG_FILE))
		path = editor->shared_path;
	if (pg_str_endswith(path, "/" OWN_CONFIG_FILE) && ctl_path_leads_to(path, editor->own_path))
		path = editor->own_path;

	/*
	 * The server skips an optional file that it may not read.  Ours are not
	 * optional.  Root is never the server's user, and may be denied a file
	 * that the server reads, as on NFS.
	 */
	if (pg_strcasecmp(line->name, "include_if_exists") == 0 && path != editor->shared_path &&
		path != editor->own_path && geteuid() != 0 && ctl_file_is_denied(path, R_OK))
		return;
	if (pg_strcasecmp(line->name, "include_dir") != 0)
	{
		*place = read_file(editor, path, depth + 1);
		return;
	}
	for (char **name = ctl_plan_list(path); *name; name++)
	{
		const char *suffix = strrchr(*name, '.');

		if (**name == '.' || !suffix || strcmp(suffix, ".conf") != 0)
			continue;
		*place = read_file(editor, ctl_path(path, *name), depth + 1);
		place = &(*place)->sibling;
	}
}

/* Appends an empty file to the editor's list, and returns it. */
static File *
add_file(CtlEditor *editor, const char *path)
{
	File	   *file = pg_malloc0(sizeof(File));
	File	  **place = &editor->files;

	while (*place)
		place = &(*place)->next;
	*place = file;
	file->path = pg_strdup(path);
	if (strcmp(path, editor->own_path) == 0)
		editor->own = file;
	if (strcmp(path, editor->shared_path) == 0)
		editor->shared = file;
	if (pg_str_endswith(path, "/" INHERITED_FILE))
		editor->inherited = file;
	return file;
}

/* Adds a file with the given text, which may be NULL, to the editor, and reads the files that it includes. */
static File *
parse_file(CtlEditor *editor, const char *path, char *text, int depth)
{
	File	   *file = add_file(editor, path);
	Line	  **place = &file->lines;

	while (text && *text != '\0')
	{
		Line	   *line = pg_malloc0(sizeof(Line));

		line->text = strsep(&text, "\n");
		parse_line(line);
		read_included(editor, file, line, depth);
		*place = line;
		place = &line->next;
	}
	return file;
}

static File *
read_file(CtlEditor *editor, const char *path, int depth)
{
	return parse_file(editor, path, ctl_plan_read(path, NULL), depth);
}

CtlEditor *
ctl_editor_open(const char *config_directory, const char *data_directory)
{
	CtlEditor  *editor = pg_malloc0(sizeof(CtlEditor));

	editor->own_path = ctl_path(config_directory, OWN_CONFIG_FILE);
	editor->shared_path = ctl_path(data_directory, SHARED_CONFIG_FILE);
	editor->main = read_file(editor, ctl_path(config_directory, "postgresql.conf"), 0);
	editor->automatic = read_file(editor, ctl_path(data_directory, "postgresql.auto.conf"), 0);
	editor->is_outside_data = strcmp(config_directory, data_directory) != 0;
	return editor;
}

SimpleStringList
ctl_editor_paths(const CtlEditor *editor)
{
	SimpleStringList paths = {0};

	for (const File *file = editor->files; file; file = file->next)
	{
		if (ctl_plan_exists(file->path))
			simple_string_list_append(&paths, file->path);
		for (const Line *line = file->lines; line; line = line->next)
		{
			const char *path = line->name && pg_strcasecmp(line->name, "include_dir") == 0 ?
			ctl_path(ctl_path_parent(file->path), line->value) : NULL;

			if (path && ctl_plan_exists(path))
				simple_string_list_append(&paths, psprintf("%s/", path));
		}
	}
	return paths;
}

bool
ctl_editor_is_directive(const char *name)
{
	return ctl_word_list_contains(name, directives);
}

/* Returns whether the line sets the parameter "name", which may end with a wildcard "*". */
static bool
sets(const Line *line, const char *name)
{
	const char *const names[] = {name, NULL};

	return line->name && ctl_word_list_contains(line->name, names);
}

/*
 * Finds the last line that sets a parameter in "file", its siblings and the files that they include, except
 * "skipped".  Sets *found to the line and *found_file to its file, and leaves both unchanged if there is none.
 */
static void
find_in(File *file, const File *skipped, const char *name, File **found_file, Line **found)
{
	for (; file && file != skipped; file = file->sibling)
	{
		for (Line *line = file->lines; line; line = line->next)
		{
			if (sets(line, name))
			{
				*found_file = file;
				*found = line;
			}
			find_in(line->included, skipped, name, found_file, found);
		}
	}
}

/*
 * Returns the line that decides a parameter's value if the file "skipped" is ignored, or NULL.  Sets *file to
 * its file.
 */
static Line *
find_without(const CtlEditor *editor, const File *skipped, const char *name, File **file)
{
	Line	   *line = NULL;

	find_in(editor->main, skipped, name, file, &line);
	find_in(editor->automatic, skipped, name, file, &line);
	return line;
}

/*
 * Returns the line that decides a parameter's value if the file of cluster-wide settings is ignored, or NULL.
 * Sets *file to the file that has the line.
 */
static Line *
find(const CtlEditor *editor, const char *name, File **file)
{
	return find_without(editor, editor->shared, name, file);
}

/* Returns the last line that sets a parameter in one file and those that it includes, except "skipped"; or NULL. */
static Line *
find_only_in(File *file, const File *skipped, const char *name)
{
	Line	   *line = NULL;

	find_in(file, skipped, name, &file, &line);
	return line;
}

const char *
ctl_editor_get(const CtlEditor *editor, const char *name, const char *otherwise)
{
	File	   *file;
	const Line *line = find_without(editor, NULL, name, &file);

	return line ? line->value : otherwise;
}

const char *
ctl_editor_get_own(const CtlEditor *editor, const char *name)
{
	File	   *file;
	const Line *line = find(editor, name, &file);

	return line ? line->value : NULL;
}

const char *
ctl_editor_get_shared(const CtlEditor *editor, const char *name)
{
	const Line *line = find_only_in(editor->shared, NULL, name);

	return line ? line->value : NULL;
}

int
ctl_editor_get_integer(const CtlEditor *editor, const char *name, int otherwise)
{
	const char *value = ctl_editor_get(editor, name, NULL);

	return value ? (int) strtol(value, NULL, 0) : otherwise;
}

bool
ctl_editor_get_boolean(const CtlEditor *editor, const char *name, bool otherwise)
{
	static const char *const true_values[] = {"on", "t*", "y*", "1", NULL};
	const char *value = ctl_editor_get(editor, name, NULL);

	return value ? ctl_word_list_contains(value, true_values) : otherwise;
}

bool
ctl_editor_has_own_file(const CtlEditor *editor)
{
	return editor->own && editor->own->lines;
}

/* Returns an entry of a list of libraries without its directory, quotes and blanks. */
static char *
library_name(const char *entry)
{
	const char *slash = strrchr(entry, '/');
	const char *name = slash ? slash + 1 : entry + strspn(entry, BLANKS "\"");

	return pnstrdup(name, strcspn(name, BLANKS "\""));
}

/*
 * Appends to "others" the entries of shared_preload_libraries other than pg_leader, as they are spelled.  Only
 * the node's own value counts, not a cluster-wide one.  Returns whether pg_leader is in that setting.
 */
static bool
list_other_libraries(const CtlEditor *editor, PQExpBuffer others)
{
	static const char *const spellings[] = {"pg_leader", "pg_leader.so", NULL};
	File	   *file;
	const Line *line = find(editor, "shared_preload_libraries", &file);
	char	   *rest = pg_strdup(line ? line->value : "");
	bool		is_found = false;

	while (rest)
	{
		char	   *library = strsep(&rest, ",");
		char	   *name = library_name(library);

		if (ctl_word_list_contains(name, spellings))
			is_found = true;
		else if (name[0] != '\0')
			appendPQExpBuffer(others, "%s%s", others->len > 0 ? "," : "", library);
		free(name);
	}
	return is_found;
}

bool
ctl_editor_is_preloaded(const CtlEditor *editor)
{
	return list_other_libraries(editor, createPQExpBuffer());
}

char *
ctl_editor_libraries(const CtlEditor *editor, bool with_pg_leader)
{
	PQExpBuffer list = createPQExpBuffer();

	(void) list_other_libraries(editor, list);
	if (with_pg_leader)
		appendPQExpBufferStr(list, list->len > 0 ? ",pg_leader" : "pg_leader");
	return list->data;
}

/* ----------
 * Editing
 * ----------
 */

/*
 * Adds an empty line to a file, and returns it.  The line goes at the end, but before any line that includes
 * pg_leader.conf or the file of cluster-wide settings, since those have to come last.
 */
static Line *
add_line(const CtlEditor *editor, File *file)
{
	Line	   *line = pg_malloc0(sizeof(Line));
	Line	  **place = &file->lines;

	while (*place &&
		   !((*place)->included && ((*place)->included == editor->own || (*place)->included == editor->shared)))
		place = &(*place)->next;
	line->next = *place;
	*place = line;
	file->is_changed = true;
	return line;
}

/*
 * Returns whether a setting's value may contain a secret.  That is assumed of a connection string with a
 * password or in URI form, of any shell command, and of all settings of other extensions, about which nothing
 * is known.
 */
static bool
may_be_secret(const char *name, const char *value)
{
	static const char *const own[] = {"pg_leader.*", "pg_leaderctl.*", NULL};

	if (strcasestr(name, "conninfo"))
	{
		for (const char *place = strstr(value, "password"); place; place = strstr(place + 1, "password"))
		{
			if (strncmp(place, "password=''", strlen("password=''")) != 0)
				return true;
		}
		return strstr(value, "://") != NULL;
	}
	return strcasestr(name, "_command") || pg_strcasecmp(name, "pg_leader.on_leader_change") == 0 ||
		(strchr(name, '.') && !ctl_word_list_contains(name, own));
}

/* Makes a line set "name" to "value", quoted for a configuration file, and marks its file as changed. */
static void
fill_line(File *file, Line *line, const char *name, const char *value)
{
	PQExpBuffer text = createPQExpBuffer();

	appendPQExpBuffer(text, "%s = '", name);
	for (const char *place = value; *place != '\0'; place++)
	{
		if (*place == '\'' || *place == '\\')
			appendPQExpBufferChar(text, *place);
		if (*place == '\n')
			appendPQExpBufferStr(text, "\\n");
		else
			appendPQExpBufferChar(text, *place);
	}
	appendPQExpBufferChar(text, '\'');
	line->text = text->data;
	line->name = pg_strdup(name);
	line->value = pg_strdup(value);
	line->change = psprintf("set %s", may_be_secret(name, value) ? name : line->text);
	file->is_changed = true;
}

/* Removes a line if it is in pg_leader.conf, and comments it out if it is in any other file. */
static void
disable_line(const CtlEditor *editor, File *file, Line *line)
{
	line->change = psprintf(file == editor->own ? "remove %s" : "comment out %s", line->name);
	line->text = file == editor->own ? NULL : psprintf(DISABLED "%s", line->text);
	line->name = NULL;
	file->is_changed = true;
}

/*
 * Makes postgresql.conf include pg_leader.conf, unless it is included already.  An existing pg_leader.conf that
 * is not included is left over from an interrupted run, and is replaced.
 *
 * Outside the data directory, include_if_exists is used.  Barman saves such a postgresql.conf, but not the
 * files that it includes, and a restored server has to start without them.
 */
static void
include_own_file(CtlEditor *editor)
{
	if (!editor->own)
	{
		Line	   *line = add_line(editor, editor->main);

		fill_line(editor->main, line, editor->is_outside_data ? "include_if_exists" : "include", OWN_CONFIG_FILE);
		line->change = "include " OWN_CONFIG_FILE;
		line->included = add_file(editor, editor->own_path);
	}
	if (editor->own && !editor->own->lines)
		add_line(editor, editor->own)->text = OWN_FILE_HEADING;
}

/*
 * Returns the mode with which a file is to be written.  An existing file keeps its mode.  A new pg_leader.conf
 * gets that of postgresql.conf, because Debian's tools read the configuration as any user.
 */
static mode_t
mode_of(const CtlEditor *editor, const File *file)
{
	if (file == editor->inherited)
		return S_IRUSR | S_IWUSR;
	return ctl_plan_mode(file == editor->own && !ctl_plan_exists(file->path) ?
						 editor->main->path : file->path) & DEFFILEMODE;
}

/* Returns the bits S_IRGRP and S_IROTH for those who can actually read the file, given the directories above it. */
static mode_t
readers_of(const CtlEditor *editor, const File *file)
{
	return file_modes_effective(file->path, mode_of(editor, file)) & (S_IRGRP | S_IROTH);
}

/*
 * Returns whether writing a value to "file" would show a possible secret to more users than can read either the
 * file that it comes from, whose mode is "source", or postgresql.auto.conf.
 */
static bool
would_disclose(const CtlEditor *editor, const File *file, const char *name, const char *value, mode_t source)
{
	return may_be_secret(name, value) &&
		(readers_of(editor, file) & ~source & ~readers_of(editor, editor->automatic)) != 0;
}

/* Sets a parameter in one file, by changing its last line for that parameter or adding one.  Returns the line. */
static Line *
put_line(const CtlEditor *editor, File *file, const char *name, const char *value)
{
	Line	   *found = NULL;

	for (Line *line = file->lines; line; line = line->next)
	{
		if (sets(line, name))
			found = line;
	}
	if (!found)
		found = add_line(editor, file);
	if (!found->value || strcmp(found->value, value) != 0)
		fill_line(file, found, name, value);
	return found;
}

/*
 * Repeats a line of pg_leader.conf in postgresql.auto.conf, marks the original with a comment, and returns the
 * copy.  This is for limits such as max_connections: a backup cannot be recovered with lower values than the
 * server had, and postgresql.auto.conf is the only configuration file that is certain to be in the backup.
 */
static Line *
repeat_for_backups(const CtlEditor *editor, Line *line)
{
	if (!strstr(line->text, REPEATED))
	{
		line->text = psprintf("%s%s", line->text, REPEATED);
		editor->own->is_changed = true;
	}
	return put_line(editor, editor->automatic, line->name, line->value);
}

void
ctl_editor_set_in(CtlEditor *editor, const char *path, const char *name, const char *value, mode_t source)
{
	File	   *file = editor->main;
	Line	   *line;
	Line	   *last;

	if (strcmp(path, editor->own_path) == 0)
		include_own_file(editor);
	for (File *each = editor->files; each; each = each->next)
	{
		if (strcmp(each->path, path) == 0)
			file = each;
	}
	if (would_disclose(editor, file, name, value, source))
		file = editor->automatic;
	line = put_line(editor, file, name, value);
	if (file == editor->own && editor->is_outside_data && ctl_word_list_contains(name, limits) &&
		!find_only_in(editor->shared, NULL, name))
		line = repeat_for_backups(editor, line);
	while ((last = find(editor, name, &file)) != line)
		disable_line(editor, file, last);
}

/*
 * Sets a parameter in pg_leader.conf or, if the value has to override a different cluster-wide (shared) value,
 * in postgresql.auto.conf, with the comment SET_OPTION_SENTINEL at the end of the line.  shared_preload_libraries
 * always goes to pg_leader.conf, where it does not override: the node needs its own list only for when the
 * shared one is reset.
 */
void
ctl_editor_set(CtlEditor *editor, const char *name, const char *value)
{
	const Line *shared = find_only_in(editor->shared, NULL, name);
	bool		overrides = shared && strcmp(shared->value, value) != 0 && !sets(shared, "shared_preload_libraries");
	Line	   *line;

	ctl_editor_set_in(editor, overrides ? editor->automatic->path : editor->own_path, name, value, 0);
	line = overrides ? find_only_in(editor->automatic, NULL, name) : NULL;
	if (line && line->change && !strstr(line->text, SET_OPTION_SENTINEL))
		line->text = psprintf("%s%s", line->text, SET_OPTION_SENTINEL);
}

void
ctl_editor_record_replaced_libraries(CtlEditor *editor)
{
	const Line *of_user = find_only_in(editor->main, editor->own, "shared_preload_libraries");
	SimpleStringList loaded = {0};
	bool		lacks_any = false;

	for (char *rest = ctl_editor_libraries(editor, true); rest;)
		simple_string_list_append(&loaded, library_name(strsep(&rest, ",")));
	for (char *rest = of_user ? pg_strdup(of_user->value) : NULL; rest;)
	{
		const char *name = library_name(strsep(&rest, ","));

		lacks_any |= name[0] != '\0' && !simple_string_list_member(&loaded, name);
	}
	if (lacks_any)
		ctl_editor_set(editor, REPLACED_LIBRARIES_SETTING, of_user->value);
}

void
ctl_editor_adopt_shared(CtlEditor *editor, const char *name)
{
	const char *shared = ctl_editor_get_shared(editor, name);
	const char *own = ctl_editor_get_own(editor, name);

	if (shared && editor->own && (!own || strcmp(own, shared) != 0) &&
		strcmp(ctl_editor_get(editor, name, ""), shared) == 0 && !would_disclose(editor, editor->own, name, shared, 0))
		(void) put_line(editor, editor->own, name, shared);
}

void
ctl_editor_prepare_backups(CtlEditor *editor)
{
	File	   *file;

	if (!editor->is_outside_data || !editor->own)
		return;
	for (Line *line = editor->main->lines; line; line = line->next)
	{
		if (line->included == editor->own && sets(line, "include"))
			fill_line(editor->main, line, "include_if_exists", line->value);
	}
	for (const char *const *name = limits; *name; name++)
	{
		Line	   *line = find(editor, *name, &file);

		if (line && file == editor->own && !find_only_in(editor->shared, NULL, *name))
			(void) repeat_for_backups(editor, line);
	}
}

void
ctl_editor_include(CtlEditor *editor, const char *directive, const char *path)
{
	Line	   *line = add_line(editor, editor->main);

	fill_line(editor->main, line, directive, path);
	read_included(editor, editor->main, line, 0);
}

char *
ctl_editor_rewrite(const char *text, CtlRewriter rewrite, void *context)
{
	PQExpBuffer result = createPQExpBuffer();
	File		file = {0};

	for (char *rest = pg_strdup(text); rest && *rest != '\0';)
	{
		Line		line = {.text = strsep(&rest, "\n")};
		const char *value;

		parse_line(&line);
		value = line.name ? rewrite(line.name, line.value, context) : NULL;
		if (value && value != line.value)
			fill_line(&file, &line, line.name, value);
		appendPQExpBuffer(result, "%s%s\n", line.name && !value ? DISABLED : "", line.text);
	}
	return result->data;
}

void
ctl_editor_unset(CtlEditor *editor, const char *name)
{
	File	   *file;
	Line	   *line;

	while ((line = find(editor, name, &file)) != NULL)
		disable_line(editor, file, line);
}

/* ----------
 * Inherited values
 * ----------
 */

static const char *
read_inherited(const CtlEditor *editor)
{
	const Line *line = find_only_in(editor->automatic, NULL, INHERITED_SETTING);

	return line ? line->value : "";
}

static void
write_inherited(CtlEditor *editor, const char *list)
{
	Line	   *line;

	if (list[0] != '\0')
		(void) put_line(editor, editor->automatic, INHERITED_SETTING, list);
	while (list[0] == '\0' && (line = find_only_in(editor->automatic, NULL, INHERITED_SETTING)) != NULL)
	{
		disable_line(editor, editor->automatic, line);
		line->text = NULL;
	}
}

void
ctl_editor_mark_inherited(CtlEditor *editor, const SimpleStringList *given)
{
	static const char *const never_shared[] = {
		PER_NODE_SETTINGS, "primary_conninfo", "include*", INHERITED_SETTING, NULL
	};
	const char *list = "";

	for (const Line *line = editor->automatic->lines; line; line = line->next)
	{
		const Line *own = line->name ? find_only_in(editor->own, editor->shared, line->name) : NULL;

		/* A copy for backups ends by end_repetition(). */
		if (line->name && !ctl_word_list_contains(line->name, never_shared) && !(own && strstr(own->text, REPEATED)))
			list = ctl_inherited_list_put(list, line->name, line->value);
	}
	for (const SimpleStringListCell *cell = given->head; cell; cell = cell->next)
		list = ctl_inherited_list_put(list, pnstrdup(cell->val, strcspn(cell->val, "=")), NULL);
	write_inherited(editor, list);
}

void
ctl_editor_mark_value(CtlEditor *editor, const char *name, const char *value)
{
	const Line *line = find_only_in(editor->automatic, NULL, name);
	const char *list = read_inherited(editor);

	if (line && strcmp(line->value, value) == 0 && !ctl_inherited_list_has(list, name, value))
		write_inherited(editor, ctl_inherited_list_put(list, name, value));
}

void
ctl_editor_set_yielding(CtlEditor *editor, const char *node_directory, const char *name, const char *value)
{
	bool		is_private;

	include_own_file(editor);
	is_private = would_disclose(editor, editor->own, name, value, 0);
	if (is_private && !editor->inherited && node_directory)
	{
		Line	   *line = add_line(editor, editor->own);

		fill_line(editor->own, line, "include_if_exists", ctl_path(node_directory, INHERITED_FILE));
		line->included = add_file(editor, line->value);
	}
	ctl_editor_set_in(editor, is_private && editor->inherited ? editor->inherited->path : editor->own_path,
					  name, value, 0);
}

/* Returns the node directory that the configuration names, or NULL if it names none of this server. */
static const char *
find_node_directory(const CtlEditor *editor)
{
	const char *secret_file = ctl_editor_get(editor, "pg_leader.secret_file", "");
	const char *directory = ctl_path_parent(secret_file);
	const char *owner = is_absolute_path(secret_file) ?
	ctl_plan_read(ctl_path(directory, NODE_OWNER_FILE), NULL) : NULL;

	return owner && ctl_path_is_same(owner, ctl_path_parent(editor->automatic->path)) ? directory : NULL;
}

/*
 * Moves the inherited value of a setting from postgresql.auto.conf to a file that the line "shared" overrides.  The
 * value thus stays in force until the server has installed the shared one, and returns if that is undone or reset.
 * Whatever postgresql.auto.conf has from now on is a choice for this node, even if it is the former value.
 */
static void
end_inheritance(CtlEditor *editor, const Line *shared)
{
	const char *list = read_inherited(editor);
	const Line *line = find_only_in(editor->automatic, NULL, shared->name);

	/* A line behind the shared one would take the place of the moved value. */
	if (line && ctl_inherited_list_has(list, line->name, line->value) &&
		find_only_in(editor->main, NULL, shared->name) == shared)
		ctl_editor_set_yielding(editor, find_node_directory(editor), line->name, line->value);
	write_inherited(editor, ctl_inherited_list_put(list, shared->name, NULL));
}

/* ----------
 * The shared settings
 * ----------
 */

/* Disables the lines that include *file, which may be NULL, and drops that file from the editor. */
static void
exclude_file(CtlEditor *editor, File **file)
{
	for (File **place = &editor->files; *place && *file;)
	{
		for (Line *line = (*place)->lines; line; line = line->next)
		{
			if (line->included != *file)
				continue;
			disable_line(editor, *place, line);
			line->included = NULL;
		}
		if (*place == *file)
			*place = (*place)->next;
		else
			place = &(*place)->next;
	}
	*file = NULL;
}

/*
 * Removes from postgresql.auto.conf the copy of a setting that repeat_for_backups() has made of its line in
 * pg_leader.conf, since the copy would override the cluster-wide value.  If the copy has been changed or
 * removed since, only the comment that marks the original line as repeated is dropped.
 */
static void
end_repetition(CtlEditor *editor, const char *name)
{
	Line	   *own = find_only_in(editor->own, editor->shared, name);
	Line	   *copy = find_only_in(editor->automatic, NULL, name);

	if (!own || !strstr(own->text, REPEATED))
		return;
	if (copy && strcmp(copy->value, own->value) == 0)
		disable_line(editor, editor->automatic, copy);
	else
		fill_line(editor->own, own, own->name, own->value);
}

/*
 * Includes the file of cluster-wide settings, whose contents are "text", at the end of pg_leader.conf.  If
 * pg_leader.conf is in the data directory, the path is relative, so that it is also right in a copy of the
 * data directory.
 */
void
ctl_editor_share(CtlEditor *editor, const char *text)
{
	Line	   *line;

	exclude_file(editor, &editor->shared);
	include_own_file(editor);
	line = add_line(editor, editor->own);
	fill_line(editor->own, line, "include_if_exists",
			  editor->is_outside_data ? editor->shared_path : SHARED_CONFIG_FILE);
	line->change = "include " SHARED_CONFIG_FILE;
	line->included = parse_file(editor, editor->shared_path, pg_strdup(text), 0);
	for (const char *const *name = limits; *name; name++)
	{
		if (find_only_in(editor->shared, NULL, *name))
			end_repetition(editor, *name);
	}
	for (const Line *shared = line->included->lines; shared; shared = shared->next)
	{
		if (shared->name)
			end_inheritance(editor, shared);
	}
}

void
ctl_editor_unshare(CtlEditor *editor)
{
	for (const Line *line = editor->shared ? editor->shared->lines : NULL; line; line = line->next)
	{
		File	   *file;

		if (line->name && find_without(editor, NULL, line->name, &file) == line)
			ctl_editor_set(editor, line->name, line->value);
	}
	for (const Line *line = editor->inherited ? editor->inherited->lines : NULL; line; line = line->next)
	{
		File	   *file;

		if (line->name && find(editor, line->name, &file) == line)
			(void) put_line(editor, editor->automatic, line->name, line->value);
	}
	write_inherited(editor, "");
	ctl_editor_save(editor);
	ctl_plan_next_stage();
	exclude_file(editor, &editor->shared);
	exclude_file(editor, &editor->inherited);
}

/* ----------
 * Writing
 * ----------
 */

/* Plans to write a file if it has been changed, and lists the changes for --verbose.  "file" may be NULL. */
static void
save_file(const CtlEditor *editor, File *file)
{
	PQExpBuffer text;

	if (!file || !file->is_changed)
		return;
	ctl_say_detail("changes in \"%s\":", file->path);
	text = createPQExpBuffer();
	for (Line *line = file->lines; line; line = line->next)
	{
		if (line->text)
			appendPQExpBuffer(text, "%s\n", line->text);
		if (line->change)
			ctl_say_detail("    %s", line->change);
		line->change = NULL;
	}
	ctl_plan_write_bytes(file->path, text->data, text->len, mode_of(editor, file));
	destroyPQExpBuffer(text);
	file->is_changed = false;
}

/*
 * Plans to write all changed files.  INHERITED_FILE and pg_leader.conf come first, and postgresql.conf next, so that
 * a value is in one of the former, and included, before its old line in another file is disabled.
 */
void
ctl_editor_save(CtlEditor *editor)
{
	save_file(editor, editor->inherited);
	save_file(editor, editor->own);
	for (File *file = editor->files; file; file = file->next)
		save_file(editor, file);
}

/*
 * Returns the lines of pg_leader.conf that are to move into the file "target" when the server leaves its
 * cluster, without any for the setting "dropped".  A value that "target" would disclose to more users is set
 * in postgresql.auto.conf instead, and in such a target the comments are left out.
 */
static char *
lines_to_keep(CtlEditor *editor, const File *target, const char *dropped)
{
	PQExpBuffer text = createPQExpBuffer();
	mode_t		readers = readers_of(editor, editor->own);
	bool		keeps_comments = (readers_of(editor, target) & ~readers) == 0;
	File	   *file;

	appendPQExpBufferStr(text, "# Kept by \"pg_leaderctl leave\".");
	for (const Line *line = editor->own->lines; line; line = line->next)
	{
		if (!line->text || sets(line, dropped) || strcmp(line->text, OWN_FILE_HEADING) == 0)
			continue;
		if (line->name ? !would_disclose(editor, target, line->name, line->value, readers) : keeps_comments)
			appendPQExpBuffer(text, "\n%s", line->text);
		else if (line->name && find(editor, line->name, &file) == line)
			(void) put_line(editor, editor->automatic, line->name, line->value);
	}
	return text->data;
}

void
ctl_editor_dissolve(CtlEditor *editor, const char *dropped)
{
	for (File *file = editor->own ? editor->files : NULL; file; file = file->next)
	{
		for (Line *line = file->lines; line; line = line->next)
		{
			if (line->included != editor->own)
				continue;
			line->text = lines_to_keep(editor, file, dropped);
			line->change = "take over the other lines of " OWN_CONFIG_FILE;
			file->is_changed = true;
		}
	}
	save_file(editor, editor->automatic);
	ctl_editor_save(editor);
}
