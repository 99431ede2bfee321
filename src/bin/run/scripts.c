/*-------------------------------------------------------------------------
 *
 * scripts.c
 *		Runs the user's initialization scripts on the server of the first
 *		database.
 *
 * Any error in a script ends the creation.  But a dump expects the server that
 * it has come from: with --clean it drops objects that a new server lacks, and
 * a dump of pg_dumpall creates roles that every server has.  psql cannot be
 * told to ignore only these errors, and after any other error it could take
 * data for commands.  So these statements are taken out of the dump's
 * prologue, which is the part before the first object, and are run separately,
 * ignoring errors.  If one of them fails although it was needed, a later
 * statement of the dump fails too.
 *
 * No dump contains the members, the shared configuration or the secret of its
 * cluster.  A dump of pg_dumpall does contain passwords, so the superuser's
 * password is set again here, and that of the nodes' role is set later.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/output/say.h"
#include "bin/run/run.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "pqexpbuffer.h"

#define SCRIPT_DIRECTORY	"/docker-entrypoint-initdb.d"

/*
 * The beginning of each bash command below, which has the script's path in $0.
 * It defines docker_process_sql, because scripts that were written for the
 * official image may call that.
 */
#define PREAMBLE \
"set -e -o pipefail\n" \
"export PGUSER=$POSTGRES_USER\n" \
"docker_process_sql() { psql -X -w -v ON_ERROR_STOP=1 --dbname=\"$POSTGRES_DB\" \"$@\"; }\n" \
"unpack() { case $0 in *.sql.gz) gzip -dc ;; *.sql.xz) xz -dc ;; *.sql.zst) zstd -dc ;;\n" \
"*.sql | *.sh) cat ;; esac <\"$0\"; }\n"

#define SCRIPT_COMMAND PREAMBLE \
"case $0 in\n" \
"*.sh) if [ -x \"$0\" ]; then \"$0\"; else . \"$0\"; fi ;;\n" \
"*.sql) docker_process_sql -f \"$0\" ;;\n" \
"*.sql.gz | *.sql.xz | *.sql.zst) unpack | docker_process_sql ;;\n" \
"*) echo 'it is ignored, as its name is not that of a script' ;;\n" \
"esac"

/*
 * The bash command that restores a dump, starting in database $3.  The file $1
 * replaces the part of the dump before byte $2.
 */
#define DUMP_COMMAND PREAMBLE \
"{ cat \"$1\"; unpack | tail -c \"+$2\"; } | POSTGRES_DB=$3 docker_process_sql -f -"

#define CREATES_ROLE_COMMAND PREAMBLE \
"set +o pipefail; unpack | grep -qiE '(create +(role|user)|createuser.*) +\"?" NODE_ROLE "\\>'"

#define DUMP_HEADING		"-- PostgreSQL database dump\n"
#define CLUSTER_HEADING		"-- PostgreSQL database cluster dump\n"
#define HEADING_LINES		2

/* The analysis of the prologue of a dump, which is the part before its first object. */
typedef struct Dump
{
	bool		is_of_cluster;
	const char *created;		/* with --create: the text after CREATE
								 * DATABASE; otherwise NULL */
	size_t		length;			/* length of the original prologue in bytes */
	PQExpBuffer kept;			/* the prologue for psql, in which the
								 * optional statements are blank lines */
	SimpleStringList optional;	/* the statements that may fail, and the SET
								 * commands that they need */
} Dump;

/* ----------
 * Reading a dump
 * ----------
 */

static bool
begins_with(const char *text, const char *beginning)
{
	return strncmp(text, beginning, strlen(beginning)) == 0;
}

/*
 * Returns the next item of the prologue of a dump, the part of pg_dump's
 * output before the first object: a comment, a psql command, an empty line or
 * a whole statement.  Returns NULL at the end of the file.  Quotes are
 * tracked, because a name or a string may contain lines that look like any of
 * these.  That is simple, as a prologue has no dollar quotes, and escapes a
 * quote by doubling it.
 */
static char *
read_item(FILE *stream)
{
	PQExpBuffer item = createPQExpBuffer();
	int			quote = 0;
	int			last = 0;

	for (int c; (c = getc(stream)) != EOF; last = c == '\r' ? last : c)
	{
		appendPQExpBufferChar(item, (char) c);
		if (c == '\n' && (strchr("-\\\r\n", item->data[0]) || (quote == 0 && last == ';')))
			break;
		if (c == quote)
			quote = 0;
		else if (quote == 0 && (c == '\'' || c == '"'))
			quote = c;
	}
	if (PQExpBufferBroken(item))
		pg_fatal("out of memory");
	return item->len > 0 ? item->data : NULL;
}

static bool
is_setting(const char *item)
{
	return begins_with(item, "SET ") || begins_with(item, "SELECT pg_catalog.set_config(");
}

/*
 * Is this a statement at the beginning of a dump that may fail on a new
 * server without harm?  These are the statements that --clean writes before
 * the first object, including the replacement of a view that is part of a
 * dependency cycle, and the CREATE ROLE of pg_dumpall.
 */
static bool
is_optional(const Dump *dump, const char *item)
{
	if (dump->is_of_cluster)
		return begins_with(item, "DROP ") || begins_with(item, "CREATE ROLE ");
	return begins_with(item, "DROP ") || (begins_with(item, "ALTER ") && strstr(item, " DROP ")) ||
		begins_with(item, "CREATE OR REPLACE VIEW ") || begins_with(item, "SELECT pg_catalog.lo_unlink(") ||
		begins_with(item, "UPDATE pg_catalog.pg_database ");
}

/*
 * Reads the dump's prologue, and divides it: the statements that may fail
 * without harm go to dump->optional, with the SET commands that they need,
 * and dump->kept gets the text without those statements.  The prologue ends
 * at the first statement of pg_dump that creates an object, or at the first
 * database of pg_dumpall.
 */
static void
read_prologue(FILE *stream, Dump *dump)
{
	bool		has_objects = false;

	for (const char *item; (item = read_item(stream)) != NULL;)
	{
		bool		is_taken = !has_objects && is_optional(dump, item);
		bool		is_statement = !strchr("-\\\r\n", item[0]);

		if (begins_with(item, "\\connect ") || strcmp(item, DUMP_HEADING) == 0)
			return;
		has_objects |= begins_with(item, "-- Name: ") || begins_with(item, "-- Data for Name: ");
		if (is_statement && !is_taken && !is_setting(item) && !dump->is_of_cluster)
		{
			if (begins_with(item, "CREATE DATABASE "))
				dump->created = item + strlen("CREATE DATABASE ");
			return;
		}
		if (is_taken || is_setting(item))
			simple_string_list_append(&dump->optional, item);
		for (const char *place = item; *place != '\0'; place++)
		{
			if (!is_taken || *place == '\n')
				appendPQExpBufferChar(dump->kept, *place);
		}
		dump->length += strlen(item);
	}
}

/*
 * Analyzes the script if it is the output of pg_dump or pg_dumpall, and
 * otherwise returns NULL.  Errors in unpacking are ignored here, since a
 * damaged file is noticed when it is run.
 */
static Dump *
read_dump(const char *path)
{
	const char *const arguments[] = {"/bin/bash", "-c", PREAMBLE "unpack 2>/dev/null", path, NULL};
	Dump	   *dump = pg_malloc0(sizeof(Dump));
	char		line[sizeof(CLUSTER_HEADING)] = "";
	int			ends[2];
	FILE	   *stream;
	pid_t		child;

	if (pipe2(ends, O_CLOEXEC) != 0 || (stream = fdopen(ends[0], "r")) == NULL)
		pg_fatal("could not create pipe: %m");
	child = ctl_program_begin(arguments, ends[1]);
	close(ends[1]);
	dump->kept = createPQExpBuffer();
	for (int i = 0; i < HEADING_LINES && fgets(line, sizeof(line), stream); i++)
		appendPQExpBufferStr(dump->kept, line);
	dump->length = dump->kept->len;
	dump->is_of_cluster = strcmp(dump->kept->data, "--\n" CLUSTER_HEADING) == 0;
	if (dump->is_of_cluster || strcmp(dump->kept->data, "--\n" DUMP_HEADING) == 0)
		read_prologue(stream, dump);
	else
		dump = NULL;
	fclose(stream);
	(void) waitpid(child, NULL, 0);
	return dump;
}

/* ----------
 * Preparing the server
 * ----------
 */

static PGconn *
connect_to(const CtlLocal *local, const char *database)
{
	char	   *error;
	PGconn	   *connection = ctl_superuser_try_connect(local, database, &error);

	if (!connection)
		ctl_fail(psprintf("could not connect to database \"%s\"", database), error, NULL);
	return connection;
}

/*
 * Creates the database POSTGRES_DB unless it exists.  This is called as late
 * as possible, because a dump may create that database, with its own encoding
 * and locale.
 */
static void
create_database(const CtlLocal *local)
{
	const char *database = getenv("POSTGRES_DB");
	PGconn	   *connection = ctl_superuser_connect(local);

	if (PQntuples(ctl_sql(connection, "SELECT FROM pg_database WHERE datname = $1", database, NULL)) == 0)
		ctl_sql(connection, psprintf("CREATE DATABASE %s",
									 PQescapeIdentifier(connection, database, strlen(database))), NULL);
	PQfinish(connection);
}

/*
 * Makes sure that the database role with which the nodes log in at each other
 * exists before one of the user's initialization scripts runs, because a dump
 * of the database "postgres" grants privileges to it, however that dump is
 * restored.  If the script creates the role itself, the role is dropped
 * instead.
 */
static void
prepare_role(const CtlLocal *local, const char *path, bool is_dump)
{
	const char *const arguments[] = {"/bin/bash", "-c", CREATES_ROLE_COMMAND, path, NULL};
	char	   *output;
	bool		creates_role = !is_dump && ctl_program_run(arguments, PROGRAM_HAS_CHILDREN, &output);
	PGconn	   *connection = ctl_superuser_connect(local);

	if (creates_role)
		(void) ctl_sql_try(connection, "DROP ROLE IF EXISTS " NODE_ROLE, NULL);
	else if (PQntuples(ctl_sql(connection, "SELECT FROM pg_roles WHERE rolname = '" NODE_ROLE "'", NULL)) == 0)
		ctl_sql(connection, "CREATE ROLE " NODE_ROLE, NULL);
	PQfinish(connection);
}

/*
 * Drops the database "postgres" that initdb has made, so that a dump can
 * create it.  The database is kept if an earlier script has put objects into
 * it, which must not be lost.
 */
static void
make_room_for_postgres(const CtlLocal *local)
{
	PGconn	   *connection = ctl_superuser_connect(local);
	bool		is_empty = PQntuples(ctl_sql(connection, "SELECT FROM pg_depend WHERE objid >= 16384 LIMIT 1",
											 NULL)) == 0;

	PQfinish(connection);
	if (!is_empty)
		return;
	connection = connect_to(local, "template1");
	ctl_sql(connection, "DROP DATABASE postgres", NULL);
	PQfinish(connection);
}

/*
 * Sets the superuser's password to POSTGRES_PASSWORD again, after a dump of
 * pg_dumpall may have changed it.
 */
static void
restore_password(const CtlLocal *local)
{
	const char *password = getenv("POSTGRES_PASSWORD");
	PGconn	   *connection;
	const char *verifier;

	if (password[0] == '\0')
		return;
	connection = ctl_superuser_connect(local);
	if ((verifier = PQencryptPasswordConn(connection, password, local->superuser, NULL)) == NULL)
		pg_fatal("could not encrypt the password: %s", PQerrorMessage(connection));
	ctl_sql(connection, "SET log_statement = none", NULL);
	ctl_sql(connection, psprintf("ALTER ROLE CURRENT_USER PASSWORD '%s'", verifier), NULL);
	PQfinish(connection);
}

/* ----------
 * Running
 * ----------
 */

/*
 * Runs a bash command with the environment that leads psql to the new server.
 * Ends the program if it fails.
 */
static void
run_bash(const CtlLocal *local, const char *const *arguments, const char *path)
{
	ctl_program_set_variable("PATH", psprintf("%s:%s", local->bin_directory,
											  getenv("PATH") ? getenv("PATH") : "/usr/bin:/bin"));
	ctl_program_set_variable("PGPASSWORD", getenv("POSTGRES_PASSWORD"));
	ctl_program_set_variable("PGDATA", local->data_directory);
	ctl_program_set_variable("PGHOST", ctl_postmaster_host(local));
	ctl_program_set_variable("PGPORT", psprintf("%d", ctl_postmaster_port(local)));
	if (!ctl_program_run(arguments, PROGRAM_HAS_CHILDREN, NULL))
		pg_fatal("initialization script \"%s\" failed", path);
}

/*
 * Restores a dump: first runs those of its leading statements that may fail
 * on a new server, such as DROP, ignoring errors, and then the rest through
 * psql.
 */
static void
run_dump(const CtlLocal *local, const char *path, const Dump *dump, const char *prologue_file)
{
	bool		creates_postgres = dump->created &&
	(begins_with(dump->created, "postgres ") || begins_with(dump->created, "\"postgres\" "));
	const char *database = creates_postgres ? "template1" :
	dump->created || dump->is_of_cluster ? "postgres" : getenv("POSTGRES_DB");
	const char *const arguments[] = {
		"/bin/bash", "-c", DUMP_COMMAND, path, prologue_file, psprintf("%zu", dump->length + 1), database, NULL
	};
	PGconn	   *connection;

	if (creates_postgres)
		make_room_for_postgres(local);
	connection = connect_to(local, database);
	for (const SimpleStringListCell *cell = dump->optional.head; cell; cell = cell->next)
		PQclear(ctl_sql_command(connection, cell->val));
	PQfinish(connection);
	ctl_file_write(prologue_file, dump->kept->data);
	run_bash(local, arguments, path);
	ctl_file_remove(prologue_file);
	if (dump->is_of_cluster)
		restore_password(local);
}

static void
run_script(const CtlLocal *local, const char *path, const char *scratch_file)
{
	const char *const arguments[] = {"/bin/bash", "-c", SCRIPT_COMMAND, path, NULL};
	const Dump *dump = read_dump(path);

	ctl_say("running \"%s\"", path);
	if (!dump || (!dump->is_of_cluster && !dump->created))
		create_database(local);
	prepare_role(local, path, dump != NULL);
	if (dump)
		run_dump(local, path, dump, scratch_file);
	else
		run_bash(local, arguments, path);
}

void
ctl_scripts_run(const CtlLocal *local, const char *scratch_file)
{
	const char *given = getenv("PG_LEADER_INITDB_DIRECTORY");
	const char *directory = given && given[0] != '\0' ? given : SCRIPT_DIRECTORY;

	if (access(psprintf("%s/.", directory), R_OK) != 0 && (errno != ENOENT || strcmp(directory, SCRIPT_DIRECTORY) != 0))
		pg_fatal("could not read directory \"%s\": %m", directory);

	/*
	 * Skip names that begin with a dot, which Kubernetes puts into each
	 * volume of a ConfigMap.
	 */
	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		if ((*name)[0] != '.')
			run_script(local, ctl_path(directory, *name), scratch_file);
	}
	create_database(local);
}
