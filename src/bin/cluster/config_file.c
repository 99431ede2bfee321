/*-------------------------------------------------------------------------
 *
 * config_file.c
 *		Reads the scripts' configuration file, config/pg_leader.config.
 *
 * The rules are those of script/lib/config.sh, and so are the words: the file
 * is data, never run, and what is not understood is an error, lest it mean one
 * thing there and another here.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/config_file.h"
#include "mb/pg_wchar.h"
#include "pqexpbuffer.h"

static const struct
{
	const char *name;
	const char *value;			/* the default */
}			settings[CTL_SETTING_COUNT] =

{
	[CTL_SETTING_N_NODES] = {"N_NODES", "5"},
	[CTL_SETTING_CLUSTER] = {"IPv4_CLUSTER", ""},
	[CTL_SETTING_NETWORK] = {"NETWORK", "192.168.10"},
	[CTL_SETTING_PORT_START] = {"PGLD_PORT_START", "5440"},
	[CTL_SETTING_PATHNAME_PREFIX] = {"PGLD_DB_PATHNAME_PREFIX",
	"/var/tmp/pg_leader/node"},
	[CTL_SETTING_SECRET_FILE] = {"PGLD_SECRET_FILE", ""},
	[CTL_SETTING_USER] = {"PGLD_USER", ""},
	[CTL_SETTING_FAILOVER] = {"FAILOVER", "off"},
	[CTL_SETTING_ENABLE_LOG] = {"ENABLE_LOG", "off"},
	[CTL_SETTING_HEARTBEAT_INTERVAL] = {"PGLD_HEARTBEAT_INTERVAL", "100"},
	[CTL_SETTING_ELECTION_TIMEOUT_MIN] = {"PGLD_ELECTION_TIMEOUT_MIN", "1000"},
	[CTL_SETTING_ELECTION_TIMEOUT_MAX] = {"PGLD_ELECTION_TIMEOUT_MAX", "1500"},
	[CTL_SETTING_ON_LEADER_CHANGE] = {"PGLD_ON_LEADER_CHANGE", ""},
	[CTL_SETTING_BRIDGE] = {"PGLD_BRIDGE", "pgldbr"},
	[CTL_SETTING_INTERFACE_PREFIX] = {"PGLD_INTERFACE_PREFIX", "pgld"},
};

const char *
ctl_config_file_name(CtlSetting setting)
{
	return settings[setting].name;
}

const char *
ctl_config_file_value(const CtlConfigFile *file, CtlSetting setting)
{
	return file->values[setting] ? file->values[setting] :
		settings[setting].value;
}

/* --- errors --------------------------------------------------------------- */

/* Line 0 is the file as a whole. */
static void
fail(CtlConfigFile *file, int line, const char *reason)
{
	char		where[32] = "";

	if (file->error)
		return;
	if (line > 0)
		snprintf(where, sizeof(where), ", line %d", line);
	file->error = psprintf("configuration file \"%s\"%s: %s", file->path, where,
						   reason);
}

void
ctl_config_file_fail(CtlConfigFile *file, CtlSetting setting,
					 const char *format,...)
{
	char		reason[1024];
	va_list		arguments;

	va_start(arguments, format);
	vsnprintf(reason, sizeof(reason), format, arguments);
	va_end(arguments);
	fail(file, file->lines[setting], reason);
}

/* --- text ----------------------------------------------------------------- */

/* UTF-16 as UTF-8; false: it is none. */
static bool
decode_utf16(PQExpBuffer text, bool big_endian)
{
	PQExpBuffer decoded = createPQExpBuffer();
	const unsigned char *bytes = (const unsigned char *) text->data;
	pg_wchar	first = 0;		/* of a surrogate pair */
	bool		valid = text->len % 2 == 0;
	size_t		i;

	for (i = 0; valid && i < text->len; i += 2)
	{
		pg_wchar	unit = bytes[i + !big_endian] << 8 | bytes[i + big_endian];
		unsigned char utf8[MAX_MULTIBYTE_CHAR_LEN];

		if (is_utf16_surrogate_second(unit) != (first != 0))
			valid = false;
		else if (is_utf16_surrogate_first(unit))
			first = unit;
		else
		{
			unicode_to_utf8(first ? surrogate_pair_to_codepoint(first, unit) : unit,
							utf8);
			appendBinaryPQExpBuffer(decoded, (const char *) utf8,
									pg_utf_mblen(utf8));
			first = 0;
		}
	}
	valid = valid && first == 0;

	resetPQExpBuffer(text);
	appendBinaryPQExpBuffer(text, decoded->data, decoded->len);
	destroyPQExpBuffer(decoded);
	return valid;
}

/*
 * What editors make of a file, Windows' Notepad for one: UTF-16, told by its
 * mark or by the zeros of its first letter.  All that matters is ASCII, so any
 * other encoding will do as it is.  The text without a mark; NULL: it is none.
 */
static const char *
decode(PQExpBuffer text)
{
	const char *start = text->data;
	bool		valid = true;

	if (text->len >= 2 &&
		(memcmp(start, "\xFF\xFE", 2) == 0 || (start[0] != '\0' && start[1] == '\0')))
		valid = decode_utf16(text, false);
	else if (text->len >= 2 &&
			 (memcmp(start, "\xFE\xFF", 2) == 0 || (start[0] == '\0' && start[1] != '\0')))
		valid = decode_utf16(text, true);

	start = text->data;
	if (!valid || strlen(start) != text->len)
		return NULL;
	return strncmp(start, "\xEF\xBB\xBF", 3) == 0 ? start + 3 : start;
}

/* The whole file; NULL with an error if that cannot be read. */
static char *
read_text(CtlConfigFile *file)
{
	FILE	   *stream = fopen(file->path, "r");
	PQExpBuffer text;
	char		piece[4096];
	size_t		length;
	const char *decoded;
	char	   *result = NULL;

	if (!stream)
	{
		file->error = psprintf("could not open configuration file \"%s\": %m",
							   file->path);
		return NULL;
	}

	text = createPQExpBuffer();
	while ((length = fread(piece, 1, sizeof(piece), stream)) > 0)
		appendBinaryPQExpBuffer(text, piece, length);
	if (ferror(stream))
		file->error = psprintf("could not read configuration file \"%s\": %m",
							   file->path);
	else if ((decoded = decode(text)) == NULL)
		fail(file, 0, "not a text file");
	else
		result = pg_strdup(decoded);
	fclose(stream);
	destroyPQExpBuffer(text);
	return result;
}

/* --- lines ---------------------------------------------------------------- */

static bool
is_blank(char c)
{
	return c == ' ' || c == '\t';
}

static bool
is_word(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
		(c >= '0' && c <= '9') || c == '_';
}

static void
keep(CtlConfigFile *file, int line, const char *name, const char *value)
{
	char	   *reason;
	int			i;

	for (i = 0; i < CTL_SETTING_COUNT; i++)
	{
		if (strcmp(name, settings[i].name) == 0)
		{
			pg_free(file->values[i]);
			file->values[i] = pg_strdup(value);
			file->lines[i] = line;
			return;
		}
	}
	reason = psprintf("unrecognized setting \"%s\"", name);
	fail(file, line, reason);
	pg_free(reason);
}

/* Finds name and value in a line; false: there are none, or not only these. */
static bool
take_apart(const char *line, char **name, char **value, char *quote)
{
	const char *end = line;

	if (*end >= '0' && *end <= '9')
		return false;
	while (is_word(*end))
		end++;
	if (end == line || *end != '=')
		return false;
	*name = pnstrdup(line, end - line);

	line = end + 1;
	*quote = *line == '"' || *line == '\'' ? *line : '\0';
	if (*quote)
	{
		end = strchr(++line, *quote);
		*value = end ? pnstrdup(line, end - line) : NULL;
		if (!end)
			return false;
		end++;
	}
	else
	{
		end = line + strcspn(line, " \t#\"'");
		*value = pnstrdup(line, end - line);
	}

	while (is_blank(*end))
		end++;
	return *end == '\0' || *end == '#';
}

static void
read_line(CtlConfigFile *file, int number, const char *line)
{
	char	   *name = NULL;
	char	   *value = NULL;
	char		quote;

	while (is_blank(*line))
		line++;
	if (*line == '\0' || *line == '#')
		return;

	if (!take_apart(line, &name, &value, &quote))
		fail(file, number, "not of the form NAME=value, NAME=\"value\" or NAME='value'");
	else if (quote != '\'' && value[strcspn(value, "$`\\")] != '\0')
		fail(file, number, "\"$\", \"`\" and \"\\\" are allowed only within single quotes");
	else
		keep(file, number, name, value);
	pg_free(name);
	pg_free(value);
}

bool
ctl_config_file_read(CtlConfigFile *file)
{
	char	   *text = read_text(file);
	char	   *line = text;
	int			number = 0;

	while (line && *line && !file->error)
	{
		char	   *end = line + strcspn(line, "\r\n");
		char	   *next = end + (end[0] == '\r' && end[1] == '\n') + (*end != '\0');

		*end = '\0';
		read_line(file, ++number, line);
		line = next;
	}
	pg_free(text);
	return file->error == NULL;
}

void
ctl_config_file_free(CtlConfigFile *file)
{
	int			i;

	for (i = 0; i < CTL_SETTING_COUNT; i++)
		pg_free(file->values[i]);
}
