/*-------------------------------------------------------------------------
 *
 * config_editor.c
 *		Reads and edits a server's configuration files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>
#include <unistd.h>

#include "bin/node/config_editor.h"
#include "bin/node/files.h"
#include "bin/node/steps.h"
#include "pqexpbuffer.h"

/* As in the server. */
#define INCLUDE_DEPTH_MAX	10

#define BLANKS				" \t\r"

#define OWN_FILE_HEADING \
"# Written by pg_leaderctl.  You may edit it.  It overrides postgresql.conf."

typedef struct Line
{
	struct Line *next;
	char	   *text;			/* NULL: removed */
	char	   *name;			/* NULL: it sets nothing */
	char	   *value;
	struct File *included;		/* the first file that it includes */
	const char *change;			/* for ctl_editor_show(); NULL: none */
} Line;

typedef struct File
{
	struct File *next;			/* in the order of reading */
	struct File *sibling;		/* included by the same line */
	char	   *path;
	Line	   *lines;
	bool		is_changed;
} File;

struct CtlEditor
{
	File	   *files;
	File	   *main;
	File	   *automatic;
	File	   *own;			/* NULL: not included */
	char	   *own_path;
};

/* ----------
 * Reading
 * ----------
 */

static char *
parse_value(const char *text)
{
	char	   *value = pg_malloc0(strlen(text) + 1);
	char	   *end = value;

	if (*text != '\'')
		return memcpy(value, text, strcspn(text, BLANKS "#"));
	for (text++; *text != '\0' && (*text != '\'' || text[1] == '\''); text++)
	{
		if ((*text == '\'' || *text == '\\') && text[1] != '\0')
			text++;
		*end++ = *text;
	}
	return value;
}

static void
parse_line(Line *line)
{
	const char *text = line->text + strspn(line->text, BLANKS);
	size_t		length = strcspn(text, BLANKS "=#'");

	if (length == 0)
		return;
	line->name = pnstrdup(text, length);
	text += length;
	line->value = parse_value(text + strspn(text, BLANKS "="));
}

static File *read_file(CtlEditor *editor, const char *path, int depth);

static void
read_included(CtlEditor *editor, const File *file, Line *line, int depth)
{
	static const char *const directives[] = {"include", "include_if_exists", "include_dir", NULL};
	File	  **place = &line->included;
	char	   *path;

	if (!line->name || !ctl_is_listed(line->name, directives))
		return;
	if (depth == INCLUDE_DEPTH_MAX)
		pg_fatal("configuration file \"%s\" is nested too deeply", file->path);
	path = ctl_path(ctl_path_parent(file->path), line->value);
	canonicalize_path(path);
	if (pg_strcasecmp(line->name, "include_dir") != 0)
	{
		*place = read_file(editor, path, depth + 1);
		return;
	}
	for (char **name = ctl_directory_list(path); *name; name++)
	{
		const char *suffix = strrchr(*name, '.');

		if (**name == '.' || !suffix || strcmp(suffix, ".conf") != 0)
			continue;
		*place = read_file(editor, ctl_path(path, *name), depth + 1);
		place = &(*place)->sibling;
	}
}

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
	return file;
}

static File *
read_file(CtlEditor *editor, const char *path, int depth)
{
	File	   *file = add_file(editor, path);
	Line	  **place = &file->lines;
	char	   *text = ctl_file_read(path, NULL);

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

CtlEditor *
ctl_editor_open(const char *config_directory, const char *data_directory)
{
	CtlEditor  *editor = pg_malloc0(sizeof(CtlEditor));

	editor->own_path = ctl_path(config_directory, OWN_CONFIG_FILE);
	editor->main = read_file(editor, ctl_path(config_directory, "postgresql.conf"), 0);
	editor->automatic = read_file(editor, ctl_path(data_directory, "postgresql.auto.conf"), 0);
	return editor;
}

static bool
sets(const Line *line, const char *name)
{
	const char *const names[] = {name, NULL};

	return line->name && ctl_is_listed(line->name, names);
}

/* The last line that sets it, and its file; both stay as they are if there is none. */
static void
find_in(File *file, const char *name, File **found_file, Line **found)
{
	for (; file; file = file->sibling)
	{
		for (Line *line = file->lines; line; line = line->next)
		{
			if (sets(line, name))
			{
				*found_file = file;
				*found = line;
			}
			find_in(line->included, name, found_file, found);
		}
	}
}

static Line *
find(const CtlEditor *editor, const char *name, File **file)
{
	Line	   *line = NULL;

	find_in(editor->main, name, file, &line);
	find_in(editor->automatic, name, file, &line);
	return line;
}

const char *
ctl_editor_get(const CtlEditor *editor, const char *name, const char *otherwise)
{
	File	   *file;
	const Line *line = find(editor, name, &file);

	return line ? line->value : otherwise;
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

	return value ? ctl_is_listed(value, true_values) : otherwise;
}

bool
ctl_editor_has_own_file(const CtlEditor *editor)
{
	return editor->own && editor->own->lines;
}

/* The other libraries as they are written.  Returns whether pg_leader is in the list. */
static bool
list_other_libraries(const CtlEditor *editor, PQExpBuffer others)
{
	static const char *const spellings[] = {"pg_leader", "pg_leader.so", NULL};
	char	   *rest = pg_strdup(ctl_editor_get(editor, "shared_preload_libraries", ""));
	bool		is_found = false;

	while (rest)
	{
		char	   *library = strsep(&rest, ",");
		const char *slash = strrchr(library, '/');
		char	   *name = pg_strdup(slash ? slash + 1 : library + strspn(library, BLANKS "\""));

		name[strcspn(name, BLANKS "\"")] = '\0';
		if (ctl_is_listed(name, spellings))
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

/* At the end of the file, but before a line that includes pg_leader.conf. */
static Line *
add_line(const CtlEditor *editor, File *file)
{
	Line	   *line = pg_malloc0(sizeof(Line));
	Line	  **place = &file->lines;

	while (*place && !(editor->own && (*place)->included == editor->own))
		place = &(*place)->next;
	line->next = *place;
	*place = line;
	file->is_changed = true;
	return line;
}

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

	/* Other values may contain a password. */
	line->change = strstr(name, "command") || strstr(value, "password") ? psprintf("set %s", name) :
		psprintf("set %s", line->text);
	file->is_changed = true;
}

static void
disable_line(const CtlEditor *editor, File *file, Line *line)
{
	line->change = psprintf(file == editor->own ? "remove %s" : "comment out %s", line->name);
	line->text = file == editor->own ? NULL : psprintf("# disabled by pg_leaderctl: %s", line->text);
	line->name = NULL;
	file->is_changed = true;
}

/* A file that is not included is left over from an interrupted run, and is replaced. */
static void
include_own_file(CtlEditor *editor)
{
	if (!editor->own)
	{
		Line	   *line = add_line(editor, editor->main);

		fill_line(editor->main, line, "include", OWN_CONFIG_FILE);
		line->change = "include " OWN_CONFIG_FILE;
		line->included = add_file(editor, editor->own_path);
	}
	if (editor->own && !editor->own->lines)
		add_line(editor, editor->own)->text = OWN_FILE_HEADING;
}

void
ctl_editor_set(CtlEditor *editor, const char *name, const char *value)
{
	File	   *file;
	Line	   *own = NULL;
	Line	   *last;

	include_own_file(editor);
	find_in(editor->own, name, &file, &own);
	if (!own)
		own = add_line(editor, editor->own);
	if (!own->value || strcmp(own->value, value) != 0)
		fill_line(editor->own, own, name, value);
	while ((last = find(editor, name, &file)) != own)
		disable_line(editor, file, last);
}

void
ctl_editor_set_main(CtlEditor *editor, const char *name, const char *value)
{
	fill_line(editor->main, add_line(editor, editor->main), name, value);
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
 * Writing
 * ----------
 */

void
ctl_editor_show(const CtlEditor *editor)
{
	for (const File *file = editor->files; file; file = file->next)
	{
		char	   *directory = ctl_path_parent(file->path);

		if (!file->is_changed)
			continue;
		if (access(directory, W_OK) != 0 && errno != ENOENT)
			pg_fatal("cannot change file \"%s\": %m", file->path);
		ctl_say("changes in \"%s\":", file->path);
		for (const Line *line = file->lines; line; line = line->next)
		{
			if (line->change)
				ctl_say("    %s", line->change);
		}
	}
}

static bool
save_file(File *file)
{
	PQExpBuffer text;

	if (!file || !file->is_changed)
		return false;
	text = createPQExpBuffer();
	for (Line *line = file->lines; line; line = line->next)
	{
		if (line->text)
			appendPQExpBuffer(text, "%s\n", line->text);
		line->change = NULL;
	}
	ctl_file_write(file->path, text->data);
	destroyPQExpBuffer(text);
	file->is_changed = false;
	return true;
}

/* A value is in pg_leader.conf, and that is included, before its former line is disabled. */
bool
ctl_editor_save(CtlEditor *editor)
{
	bool		is_changed = save_file(editor->own);
	struct stat of_main;

	/* Debian's tools read the configuration as any user. */
	if (is_changed && stat(editor->main->path, &of_main) == 0)
		(void) chmod(editor->own_path, of_main.st_mode & 0666);

	for (File *file = editor->files; file; file = file->next)
		is_changed |= save_file(file);
	return is_changed;
}

void
ctl_editor_dissolve(CtlEditor *editor, const char *dropped)
{
	PQExpBuffer text = createPQExpBuffer();

	if (!editor->own)
		return;
	appendPQExpBufferStr(text, "# Kept by \"pg_leaderctl leave\".");
	for (const Line *line = editor->own->lines; line; line = line->next)
	{
		if (line->text && !sets(line, dropped) && strcmp(line->text, OWN_FILE_HEADING) != 0)
			appendPQExpBuffer(text, "\n%s", line->text);
	}
	for (File *file = editor->files; file; file = file->next)
	{
		for (Line *line = file->lines; line; line = line->next)
		{
			if (line->included != editor->own)
				continue;
			line->text = text->data;
			file->is_changed = true;
		}
		(void) save_file(file);
	}
	ctl_file_remove(editor->own_path);
}
