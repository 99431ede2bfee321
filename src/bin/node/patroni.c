/*-------------------------------------------------------------------------
 *
 * patroni.c
 *		Takes a server over from Patroni.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/word_list.h"
#include "bin/node/patroni.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/plan.h"
#include "common/string.h"

/* Patroni's copy of the cluster's configuration, in the data directory. */
#define DYNAMIC_FILE	"patroni.dynamic.json"

/* What surrounds a value in its configuration file. */
#define SEPARATORS		" \t\r\n\"'"

void
ctl_patroni_configure(const CtlLocal *local, CtlEditor *editor)
{
	if (ctl_file_exists(ctl_local_data_file(local, DYNAMIC_FILE)) &&
		strcmp(ctl_editor_get(editor, "wal_keep_size", ""), "128MB") == 0)
		ctl_editor_unset(editor, "wal_keep_size");
}

/*
 * Plans to write "auto" into the start.conf of a Debian cluster, so that it starts at boot, if it is "manual"
 * because Debian's Patroni has made it so.  In a cluster that Patroni has not managed, "manual" is the
 * operator's choice, and only gets a warning.
 */
void
ctl_patroni_start_at_boot(const CtlLocal *local)
{
	const char *path = ctl_path(local->config_directory, "start.conf");
	const char *start = local->cluster ? ctl_file_read(path, NULL) : NULL;
	bool		is_manual = start && strncmp(start, "auto", strlen("auto")) != 0 && !strstr(start, "\nauto");
	bool		was_managed = ctl_file_exists(ctl_local_data_file(local, DYNAMIC_FILE));

	if (is_manual && was_managed)
	{
		ctl_say_detail("write \"auto\" into \"%s\", so that the server starts at boot", path);
		ctl_plan_write(path, "auto\n");
	}
	else if (is_manual)
	{
		pg_log_warning("cluster %s does not start when the host boots", local->cluster);
		pg_log_warning_hint("%s", ctl_hint_with(HINT_START_AT_BOOT, path));
	}
	else if (was_managed && !local->cluster && !local->unit)
	{
		pg_log_warning("Patroni no longer starts this server when the host boots");
		pg_log_warning_hint("%s", ctl_hint(HINT_START_BY_SERVICE));
	}
}

/*
 * Returns the first 64 kB of a file, followed by two zero bytes.  A file that cannot be read counts as empty, since
 * it belongs to a process that may have exited, or may be another user's.  With "is_strict", only those reasons count.
 */
static char *
read_start_of(const char *path, bool is_strict)
{
	const size_t limit = 65536;
	char	   *text = pg_malloc0(limit + 2);
	FILE	   *stream = fopen(path, "r");

	if (stream)
		text[fread(text, 1, limit, stream)] = '\0';
	if (is_strict && (!stream || ferror(stream)) &&
		errno != EISDIR && errno != ESRCH && !ctl_file_error_is_absence() && !ctl_file_error_is_privacy(path))
		ctl_fail_at_file("could not read file \"%s\" of Patroni: %m", path);
	if (stream)
		fclose(stream);
	return text;
}

/*
 * Returns whether the text contains the directory's path, and not just as the beginning of a longer one, or has
 * another path to it as its data_dir.
 */
static bool
names_directory(const char *text, const char *directory)
{
	const char *key = "data_dir:";

	for (const char *place = strstr(text, directory); place; place = strstr(place + 1, directory))
	{
		const char *after = place + strlen(directory);

		if (strchr(SEPARATORS, after[*after == '/']))
			return true;
	}
	for (const char *place = strstr(text, key); place; place = strstr(place + 1, key))
	{
		const char *value = place + strlen(key) + strspn(place + strlen(key), SEPARATORS);

		if (is_absolute_path(value) && ctl_path_leads_to(pnstrdup(value, strcspn(value, SEPARATORS)), directory))
			return true;
	}
	return false;
}

/* Does the same for Patroni's configuration, which is a file, or a directory of such. */
static bool
configures(const char *path, const char *directory)
{
	bool		is_found = names_directory(read_start_of(path, true), directory);

	for (char **name = ctl_directory_list_in_reach(path); *name; name++)
	{
		if (pg_str_endswith(*name, ".yml") || pg_str_endswith(*name, ".yaml"))
			is_found |= names_directory(read_start_of(ctl_path(path, *name), true), directory);
	}
	return is_found;
}

/*
 * Returns whether the process with that ID is a Patroni for this server: its command line is "[python] patroni
 * FILE", and FILE names the server's data directory.
 */
static bool
is_patroni_of(const CtlLocal *local, const char *process)
{
	static const char *const names[] = {"patroni", "patroni.py", NULL};
	char	   *words = read_start_of(psprintf("/proc/%s/cmdline", process), false);
	bool		is_patroni = false;
	bool		is_found = false;

	for (const char *word = words; *word != '\0' && !is_found; word += strlen(word) + 1)
	{
		if (is_patroni)
			is_found = configures(ctl_path(psprintf("/proc/%s/cwd", process), word), local->data_directory);
		is_patroni |= ctl_word_list_contains(strrchr(word, '/') ? strrchr(word, '/') + 1 : word, names);
	}
	free(words);
	return is_found;
}

/*
 * Fails if Patroni has a session at the server, or a process for it on this host.  Pausing Patroni is not
 * enough, since it rewrites the configuration even then.
 */
void
ctl_patroni_check_gone(const CtlLocal *local, PGconn *connection)
{
	bool		runs = connection &&
	PQntuples(ctl_sql(connection, CTL_SQL(patroni_sessions), NULL)) > 0;

	for (char **process = ctl_directory_list("/proc"); *process && !runs; process++)
		runs = isdigit((unsigned char) **process) && is_patroni_of(local, *process);
	if (runs)
		ctl_fail("Patroni still manages this server", NULL, ctl_hint(HINT_STOP_PATRONI));
}

/*
 * On a server that Patroni has managed, returns the inactive physical slots that are to be dropped, separated
 * by commas, or NULL.  That leaves out those that Patroni's configuration names, which an operator has asked
 * for.
 */
char *
ctl_patroni_find_slots(const CtlLocal *local, PGconn *connection)
{
	const char *dynamic = ctl_file_read(ctl_local_data_file(local, DYNAMIC_FILE), NULL);
	PGresult   *rows;
	char	   *names = NULL;

	if (!dynamic)
		return NULL;
	rows = ctl_sql(connection, CTL_SQL(inactive_slots), NULL);
	for (int row = 0; row < PQntuples(rows); row++)
	{
		const char *name = PQgetvalue(rows, row, 0);

		if (strstr(dynamic, psprintf("\"%s\"", name)))
			continue;
		ctl_say_detail("drop Patroni's replication slot \"%s\"", name);
		names = names ? psprintf("%s,%s", names, name) : pg_strdup(name);
	}
	return names;
}

void
ctl_patroni_drop_slots(PGconn *connection, const char *names)
{
	if (!names)
		return;
	ctl_say("dropping Patroni's unused replication slots: %s", names);
	if (!ctl_sql_try(connection, CTL_SQL(drop_inactive_slots), names, NULL))
		pg_log_warning("%s", ctl_answer_error(connection));
}
