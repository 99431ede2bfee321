/*-------------------------------------------------------------------------
 *
 * new_data.c
 *		Fills an empty data directory, by initdb or by a base backup.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "bin/node/files.h"
#include "bin/node/held_wal.h"
#include "bin/node/local.h"
#include "bin/node/new_data.h"
#include "bin/node/steps.h"
#include "pqexpbuffer.h"

#define WORK			"pg_leader.copy"
#define UNFINISHED		WORK "/unfinished"
#define COMPLETE		WORK "/complete"
#define TABLESPACES		WORK "/tablespaces"
#define STATEMENTS		WORK "/statements"

/* The arguments of pg_basebackup other than mappings, and the NULL after them. */
#define FIXED_ARGUMENTS	13

static const char *const configuration[] = {"postgresql.conf", "pg_hba.conf", "pg_ident.conf", NULL};

bool
ctl_new_data_has_room(const CtlLocal *local)
{
	static const char *const harmless[] = {WORK, INNER_NODE_DIRECTORY, "lost+found", NULL};
	bool		has_cloned = ctl_file_exists(ctl_local_data_file(local, TABLESPACES));

	for (char **name = ctl_directory_list(local->data_directory); *name; name++)
	{
		if (!ctl_is_listed(*name, harmless) && !(has_cloned && strcmp(*name, TABLESPACE_STAND_INS) == 0))
			return false;
	}
	return true;
}

void
ctl_new_data_set_aside(const CtlLocal *local, bool dry_run)
{
	const char *parent = ctl_path_parent(local->data_directory);
	time_t		now = time(NULL);
	struct stat of_data;
	struct stat of_parent;
	struct tm	parts;
	char		stamp[32];
	char	   *aside;

	ctl_held_wal_check(local);
	if (stat(local->data_directory, &of_data) != 0 || stat(parent, &of_parent) != 0 ||
		of_data.st_dev != of_parent.st_dev || access(parent, W_OK) != 0 ||
		path_is_prefix_of_path(local->data_directory, local->node_directory))
		ctl_fail("It is a mount point, or holds the node directory, or its parent is not writable.",
				 "Stop the server, move the directory's contents away, and run the command again.",
				 "cannot rename data directory \"%s\"", local->data_directory);
	if (dry_run)
	{
		ctl_held_wal_warn_of_queue(local);
		return;
	}
	strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &parts));
	aside = psprintf("%s.old.%s", local->data_directory, stamp);
	ctl_file_rename(local->data_directory, aside);
	ctl_say("renamed the former data directory to \"%s\"; delete it when you no longer need it", aside);
}

/* ----------
 * Interrupted runs
 * ----------
 */

/* The directories that were empty when an unfinished base backup began to fill them. */
static SimpleStringList
read_own_tablespaces(const CtlLocal *local)
{
	SimpleStringList list = {0};
	char	   *rest = ctl_new_data_is_fresh(local) ? NULL : ctl_file_read(ctl_local_data_file(local, TABLESPACES), NULL);

	while (rest && *rest != '\0')
		simple_string_list_append(&list, strsep(&rest, "\n"));
	return list;
}

void
ctl_new_data_check_tablespace(const CtlLocal *local, const char *directory)
{
	SimpleStringList own = read_own_tablespaces(local);

	if (ctl_directory_list(directory)[0] && !simple_string_list_member(&own, directory))
		ctl_fail(NULL, "Move its contents away, or choose another directory with --tablespace-mapping.",
				 "tablespace directory \"%s\" is not empty", directory);
}

/* Removes what an interrupted run has left, unless that is complete. */
static void
clean(const CtlLocal *local)
{
	SimpleStringList own = read_own_tablespaces(local);

	if (ctl_new_data_is_fresh(local))
		return;
	for (const SimpleStringListCell *cell = own.head; cell; cell = cell->next)
	{
		for (char **name = ctl_directory_list(cell->val); *name; name++)
		{
			if (strncmp(*name, "PG_", strlen("PG_")) == 0)
				ctl_file_remove(ctl_path(cell->val, *name));
		}
	}
	if (own.head)
		ctl_file_remove(ctl_local_data_file(local, TABLESPACE_STAND_INS));
	ctl_new_data_end(local);
}

bool
ctl_new_data_is_fresh(const CtlLocal *local)
{
	return ctl_file_exists(ctl_local_data_file(local, COMPLETE));
}

/* PG_VERSION comes last, as a server needs it. */
void
ctl_new_data_resume(const CtlLocal *local)
{
	const char *complete = ctl_local_data_file(local, COMPLETE);

	for (char **name = ctl_directory_list(complete); *name; name++)
	{
		if (strcmp(*name, "PG_VERSION") != 0)
			ctl_file_rename(ctl_path(complete, *name), ctl_local_data_file(local, *name));
	}
	if (ctl_file_exists(ctl_path(complete, "PG_VERSION")))
		ctl_file_rename(ctl_path(complete, "PG_VERSION"), ctl_local_data_file(local, "PG_VERSION"));
}

void
ctl_new_data_end(const CtlLocal *local)
{
	/* First, as without COMPLETE it would stand for an unfinished backup. */
	ctl_file_remove(ctl_local_data_file(local, TABLESPACES));
	ctl_file_remove(ctl_local_data_file(local, WORK));
}

/* ----------
 * Making the files
 * ----------
 */

static char *
begin(const CtlLocal *local)
{
	clean(local);
	ctl_directory_make(ctl_local_data_file(local, WORK));
	if (chmod(local->data_directory, S_IRWXU) != 0)
		pg_fatal("could not change permissions of directory \"%s\": %m", local->data_directory);
	return ctl_local_data_file(local, UNFINISHED);
}

static void
finish(const CtlLocal *local)
{
	ctl_file_rename(ctl_local_data_file(local, UNFINISHED), ctl_local_data_file(local, COMPLETE));
	ctl_new_data_resume(local);
}

static void
run_statements(const CtlLocal *local, const char *directory, const char *const *statements)
{
	const char *const arguments[] = {
		ctl_local_program(local, "postgres"), "--single", "-D", directory, "-c", "exit_on_error=on", "postgres", NULL
	};
	const char *path = ctl_local_data_file(local, STATEMENTS);
	PQExpBuffer text = createPQExpBuffer();
	char	   *output;

	for (; *statements; statements++)
		appendPQExpBuffer(text, "%s\n", *statements);
	ctl_file_write(path, text->data);
	if (!ctl_program_feed(arguments, path, &output))
		ctl_fail(output, NULL, "could not prepare the new database");
}

void
ctl_new_data_initdb(const CtlLocal *local, const char *const *statements)
{
	const char *directory = begin(local);
	const char *const arguments[] = {
		ctl_local_program(local, "initdb"), "--data-checksums", "--auth-local=peer", "--auth-host=scram-sha-256",
		"-D", directory, NULL
	};
	char	   *output;

	ctl_say("creating a database in \"%s\"", local->data_directory);
	if (!ctl_program_run(arguments, 0, &output))
		ctl_fail(output, NULL, "initdb failed");
	if (statements)
		run_statements(local, directory, statements);
	if (strcmp(local->config_directory, local->data_directory) != 0)
		ctl_directory_remove_listed(directory, configuration);
	finish(local);
}

void
ctl_new_data_clone(const CtlLocal *local, const char *conninfo, const SimpleStringList *mappings,
				   const SimpleStringList *tablespaces)
{
	/* What describes the source as a node, or as a server of Patroni's. */
	static const char *const of_source[] = {
		OWN_CONFIG_FILE, INNER_NODE_DIRECTORY, WORK, "pg_leader", TABLESPACE_STAND_INS, "postgresql.auto.conf",
		"postgresql.base.conf*", "patroni.dynamic.json", "lost+found", NULL
	};
	const char *directory = begin(local);
	PQExpBuffer list = createPQExpBuffer();
	const char **arguments;
	int			count = 0;

	for (const SimpleStringListCell *cell = tablespaces->head; cell; cell = cell->next)
	{
		ctl_new_data_check_tablespace(local, cell->val);
		appendPQExpBuffer(list, "%s\n", cell->val);
	}
	ctl_file_write(ctl_local_data_file(local, TABLESPACES), list->data);

	for (const SimpleStringListCell *cell = mappings->head; cell; cell = cell->next)
		count++;
	arguments = pg_malloc0((FIXED_ARGUMENTS + count) * sizeof(char *));
	count = 0;
	arguments[count++] = ctl_local_program(local, "pg_basebackup");
	arguments[count++] = psprintf("--pgdata=%s", directory);
	arguments[count++] = psprintf("--dbname=%s", conninfo);
	arguments[count++] = "--wal-method=stream";
	arguments[count++] = "--checkpoint=fast";
	arguments[count++] = "--label=" ARCHIVE_CLONE_LABEL;
	arguments[count++] = "--no-manifest";
	arguments[count++] = "--no-password";
	if (!ctl_steps_are_quiet())
		arguments[count++] = "--progress";
	for (const SimpleStringListCell *cell = mappings->head; cell; cell = cell->next)
		arguments[count++] = psprintf("--tablespace-mapping=%s", cell->val);
	if (!ctl_program_run(arguments, 0, NULL))
		ctl_fail(NULL, NULL, "could not clone the primary");

	/*
	 * pg_basebackup syncs what is in the directories that it makes, but not
	 * their own names.
	 */
	for (const SimpleStringListCell *cell = tablespaces->head; cell; cell = cell->next)
	{
		if (ctl_file_exists(cell->val))
			ctl_directory_make(cell->val);
	}
	ctl_directory_remove_listed(directory, of_source);
	ctl_directory_remove_listed(directory, configuration);
	ctl_file_write(ctl_path(directory, "postgresql.auto.conf"), "");
	ctl_file_write(ctl_path(directory, "standby.signal"), "");
	finish(local);
}
