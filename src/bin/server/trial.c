/*-------------------------------------------------------------------------
 *
 * trial.c
 *		Verifies that the server would start with the planned files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/lib/address.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/lib/word_list.h"
#include "bin/output/hint.h"
#include "bin/output/message.h"
#include "bin/server/installation.h"
#include "bin/server/plan.h"
#include "bin/server/start_options.h"
#include "bin/server/tls.h"
#include "bin/server/trial.h"
#include "common/connstr.h"
#include "common/file_perm.h"
#include "common/hba_files.h"
#include "common/needed_settings.h"
#include "common/server_files.h"
#include "common/shared_config.h"
#include "common/string.h"
#include "fe_utils/string_utils.h"

#define START_LIMIT_US	INT64CONST(60000000)

#define UNSUPPORTED_COMMAND_LINE	"the server's command line names its configuration files, which is not supported"

static char *scratch = NULL;

/* ----------
 * The temporary directory
 * ----------
 */

void
ctl_trial_end(void)
{
	if (scratch)
		(void) rmtree(scratch, true);
	scratch = NULL;
}

/*
 * Returns the path of a file in the temporary directory, which is created at the first call.  Several places
 * are tried, because TMPDIR may be writable only by root, and in a container only /dev/shm may be writable.
 */
static char *
scratch_file(const char *name)
{
	const char *const places[] = {getenv("TMPDIR"), "/tmp", "/dev/shm"};

	for (size_t i = 0; i < lengthof(places) && !scratch; i++)
	{
		if (places[i] && is_absolute_path(places[i]) &&
			(scratch = mkdtemp(ctl_path(places[i], "pg_leaderctl.XXXXXX"))) != NULL)
			atexit(ctl_trial_end);
	}
	if (!scratch)
		ctl_fail(psprintf("could not create a temporary directory: %m"), NULL, ctl_hint(HINT_SET_TMPDIR));
	return psprintf("%s/%s", scratch, name);
}

const char *
ctl_trial_directory(void)
{
	(void) scratch_file("");
	return scratch;
}

/* Returns the path that the copy of a file has in the temporary directory. */
static char *
mirror_of(const char *path)
{
	return psprintf("%s%s", scratch_file("files"), path);
}

/*
 * Writes the bytes to the temporary copy of "path", and returns the copy's path.  If "bytes" is NULL, only the
 * copy's parent directory is created.
 */
static char *
mirror(const char *path, const char *bytes, size_t length)
{
	char	   *copy = mirror_of(path);
	int			fd;

	if (pg_mkdir_p(pnstrdup(copy, strrchr(copy, '/') - copy), S_IRWXU) != 0)
		ctl_fail_at_file("could not create a directory for \"%s\": %m", copy);
	if (!bytes)
		return copy;
	fd = open(copy, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, S_IRUSR | S_IWUSR);
	if (fd < 0 || write(fd, bytes, length) != (ssize_t) length || close(fd) != 0)
		ctl_fail_at_file("could not write file \"%s\": %m", copy);
	return copy;
}

/*
 * Copies a file, with the contents that the command is going to give it, to the temporary directory, and
 * returns the copy's path.  A path that ends with a slash gives an empty directory.
 */
static char *
mirror_planned(const char *path)
{
	size_t		length = 0;
	const char *bytes = path[strlen(path) - 1] == '/' ? NULL : ctl_plan_read(path, &length);

	return mirror(path, bytes, length);
}

/*
 * Returns the path at which the test of the new configuration is to read a file: a temporary copy if the
 * command is going to change the file or it is missing, or else the file itself, so that its permissions are
 * checked too.
 */
static const char *
usable_path(const char *path)
{
	/* Only the server knows whether it needs a file that is out of its reach. */
	if (ctl_file_is_denied(path, F_OK))
		return path;
	return ctl_plan_changes(path) || !ctl_plan_exists(path) ? mirror_planned(path) : path;
}

/* Removes the temporary directory from all paths in a program's output, in place, and returns the output. */
static char *
with_real_paths(char *text)
{
	const char *prefix = mirror_of("");

	for (char *place = strstr(text, prefix); place; place = strstr(place, prefix))
		memmove(place, place + strlen(prefix), strlen(place + strlen(prefix)) + 1);
	return text;
}

/* Returns the temporary data directory of that name, which initdb makes with these flags at the first call. */
static const char *
scratch_database(const CtlLocal *local, const char *name, int flags)
{
	const char *directory = scratch_file(name);
	const char *const arguments[] = {
		ctl_installation_program(local, "initdb"), CTL_INITDB_OPTIONS, "--no-sync", "-D", directory, NULL
	};
	char	   *output;

	if (!ctl_file_exists(directory) && !ctl_program_run(arguments, flags | PROGRAM_HAS_CHILDREN, &output))
		ctl_fail("initdb failed in a temporary directory", output, NULL);
	return directory;
}

const char *
ctl_trial_database(const CtlLocal *local)
{
	return scratch_database(local, "database", 0);
}

/* ----------
 * The configuration
 * ----------
 */

/*
 * A callback for each file or directory that pg_hba.conf or pg_ident.conf consists of.  Appends the path to
 * the list in "context", and returns the file's text or the directory's entries as they will be after the
 * command's planned changes.  Returns NULL if the path will not exist.
 */
static const char *
collect_path(const char *path, bool is_directory, void *context)
{
	PQExpBuffer names = createPQExpBuffer();

	if (!ctl_plan_exists(path))
		return NULL;
	simple_string_list_append(context, psprintf(is_directory ? "%s/" : "%s", path));
	if (!is_directory)
		return ctl_plan_read(path, NULL);
	for (char **name = ctl_plan_list(path); *name; name++)
		appendPQExpBuffer(names, "%s\n", *name);
	return names->data;
}

SimpleStringList
ctl_trial_hba_paths(const char *path)
{
	SimpleStringList paths = {0};

	hba_files_walk(path, collect_path, &paths);
	return paths;
}

SimpleStringList
ctl_trial_hosts_paths(const CtlLocal *local)
{
	return ctl_trial_hba_paths(ctl_local_config_file(local, "hosts_file", "pg_hosts.conf"));
}

SimpleStringList
ctl_trial_hosts_certificates(const CtlLocal *local)
{
	SimpleStringList paths = {0};

	for (const SimpleStringListCell *cell = ctl_trial_hosts_paths(local).head; cell; cell = cell->next)
	{
		const char *text = pg_str_endswith(cell->val, "/") ? NULL : ctl_plan_read(cell->val, NULL);

		for (char **name = hba_files_list_certificates(text ? text : "", true); *name; name++)
		{
			if (!ctl_directory_exists(ctl_local_data_file(local, *name)))
				simple_string_list_append(&paths, ctl_local_data_file(local, *name));
		}
	}
	return paths;
}

/*
 * Returns an ssl_passphrase_command that first changes to the real data directory, where the real server would
 * run it.  An empty command stays empty.
 */
static const char *
redirect_command(const CtlLocal *local, const char *command)
{
	PQExpBuffer quoted = createPQExpBuffer();
	PQExpBuffer text = createPQExpBuffer();

	(void) appendShellStringNoError(quoted, local->data_directory);
	for (const char *place = quoted->data; *place != '\0'; place++)
		appendPQExpBuffer(text, *place == '%' ? "%%%c" : "%c", *place);
	return command[0] != '\0' ? psprintf("cd %s 2>/dev/null; %s", text->data, command) : command;
}

/*
 * A callback that returns the value for each line in the temporary copies of the configuration files, on which
 * a new configuration is tested.  It points absolute include directives at the copies, and has
 * ssl_passphrase_command run in the real data directory.
 */
static const char *
redirect(const char *name, const char *value, void *local)
{
	if (pg_strcasecmp(name, "ssl_passphrase_command") == 0)
		return redirect_command(local, value);
	if (ctl_editor_is_directive(name) && pg_str_endswith(value, "/" SHARED_CONFIG_FILE))
		value = ctl_local_data_file(local, SHARED_CONFIG_FILE);
	return ctl_editor_is_directive(name) && is_absolute_path(value) ? mirror_of(value) : value;
}

/*
 * Returns the contents of pg_control.  The file is read until two reads agree, as a running server may be
 * writing it.
 */
static char *
read_control(const CtlLocal *local)
{
	const char *path = ctl_local_data_file(local, CTL_CONTROL_FILE);
	const char *former = NULL;

	for (;;)
	{
		size_t		length = 0;
		char	   *bytes = ctl_file_read(path, &length);

		if (length < CTL_CONTROL_SIZE)
			pg_fatal("file \"%s\" is missing or too short", path);
		if (former && memcmp(former, bytes, CTL_CONTROL_SIZE) == 0)
			return bytes;
		former = bytes;
	}
}

/* Copies to the temporary directory all that "postgres -C" reads: the configuration, PG_VERSION and pg_control. */
static void
mirror_files(const CtlLocal *local, const CtlEditor *editor, const char *hba_file, const char *control)
{
	const char *version = psprintf("%d\n", local->version);

	(void) mirror(ctl_local_data_file(local, "PG_VERSION"), version, strlen(version));
	(void) mirror(ctl_local_data_file(local, CTL_CONTROL_FILE), control, CTL_CONTROL_SIZE);
	for (const SimpleStringListCell *cell = ctl_trial_hba_paths(hba_file).head; cell; cell = cell->next)
		(void) mirror_planned(cell->val);
	for (const SimpleStringListCell *cell = ctl_editor_paths(editor).head; cell; cell = cell->next)
	{
		const char *text = cell->val[strlen(cell->val) - 1] == '/' ? NULL :
		ctl_editor_rewrite(ctl_plan_read(cell->val, NULL), redirect, unconstify(CtlLocal *, local));

		(void) mirror(cell->val, text, text ? strlen(text) : 0);
	}
}

static void
add_setting(SimpleStringList *arguments, const char *name, const char *value)
{
	simple_string_list_append(arguments, psprintf("--%s=%s", name, value));
}

/* Returns the value that the server's options or its files give to a setting, or else "fallback". */
static const char *
value_at_start(const CtlLocal *local, const CtlEditor *editor, const char *name, const char *fallback)
{
	const char *prefix = psprintf("--%s=", name);
	const char *value = ctl_editor_get(editor, name, fallback);

	for (const SimpleStringListCell *cell = local->start_options.head; cell; cell = cell->next)
	{
		if (strncmp(cell->val, prefix, strlen(prefix)) == 0)
			value = cell->val + strlen(prefix);
	}
	return value;
}

/*
 * Adds an option with the absolute path of each of the server's files for TLS, or of a temporary copy if the
 * command is yet to write that file.
 */
static void
add_tls_files(SimpleStringList *arguments, const CtlLocal *local, const CtlEditor *editor)
{
	for (const char *const *name = ctl_tls_settings; *name; name++)
	{
		const char *path = ctl_tls_path(*name, value_at_start(local, editor, *name, NULL), local->data_directory);

		if (path)
			add_setting(arguments, *name, usable_path(path));
	}
}

/*
 * Checks the directories that a real start needs, but that "postgres -C" does not get to: the data directory's
 * permissions, the log directory and the socket directories.  Fails if one is unusable.
 */
static void
check_directories(const CtlLocal *local, const CtlEditor *editor, bool keeps_data)
{
	const char *logs = ctl_local_data_file(local, value_at_start(local, editor, "log_directory", "log"));
	const char *sockets = value_at_start(local, editor, "unix_socket_directories", "");
	struct stat found;

	if (keeps_data && ctl_file_stat(local->data_directory, &found) && (found.st_mode & PG_MODE_MASK_GROUP) != 0)
		ctl_fail(psprintf("data directory \"%s\" has invalid permissions", local->data_directory),
				 "They must be 0700 or 0750.", NULL);
	if (ctl_editor_get_boolean(editor, "logging_collector", false) && !ctl_directory_is_writable(logs))
		pg_fatal("cannot use log_directory \"%s\": %m", logs);

	/*
	 * Check the socket directories, unless there is a systemd unit, which may
	 * create them at the start.
	 */
	for (char *rest = pg_strdup(sockets); rest && !local->unit;)
	{
		char	   *path = strsep(&rest, ",");

		path += strspn(path, " \t");
		if (is_absolute_path(path) && !ctl_path_within(local->data_directory, path) &&
			access(path, W_OK) != 0 && access(pnstrdup(path, strcspn(path, " \t")), W_OK) != 0)
			pg_fatal("cannot use \"%s\" of unix_socket_directories: %m", path);
	}
}

static const char *const own_settings[] = {"pg_leader.*", NULL};

/*
 * Returns the names of pg_leader's own parameters among the settings of --set, each followed by a space.  The
 * test of the new configuration checks that these exist, since PostgreSQL takes a mistyped name with a dot for
 * a setting of some other extension.  The settings that a node needs are listed too, so that an unsuitable value
 * is refused, and not corrected.
 */
static char *
list_own_names(const SimpleStringList *settings)
{
	PQExpBuffer names = createPQExpBuffer();

	for (const SimpleStringListCell *cell = settings->head; cell; cell = cell->next)
	{
		const char *name = pnstrdup(cell->val, strcspn(cell->val, "="));

		if (ctl_word_list_contains(name, own_settings) || needed_settings_find(name))
			appendPQExpBuffer(names, "%s ", name);
	}
	return names->data;
}

/* Copies the files to the temporary directory, and returns the command line of "postgres -C" for them. */
static SimpleStringList
prepare_trial(const CtlLocal *local, const CtlEditor *editor, const char *control)
{
	const char *hba_file = ctl_local_config_file(local, "hba_file", "pg_hba.conf");
	const char *secret_file = value_at_start(local, editor, "pg_leader.secret_file", "");
	SimpleStringList arguments = {0};

	mirror_files(local, editor, hba_file, control ? control : read_control(local));

	simple_string_list_append(&arguments, ctl_installation_program(local, "postgres"));
	simple_string_list_append(&arguments, "-Cshared_memory_size");
	simple_string_list_append(&arguments, psprintf("-D%s", mirror_of(local->config_directory)));
	for (const SimpleStringListCell *cell = local->start_options.head; cell; cell = cell->next)
		simple_string_list_append(&arguments, cell->val);
	add_tls_files(&arguments, local, editor);
	if (secret_file[0] != '\0')
		add_setting(&arguments, "pg_leader.secret_file", usable_path(ctl_local_data_file(local, secret_file)));
	add_setting(&arguments, "data_directory", mirror_of(local->data_directory));
	add_setting(&arguments, "hba_file", mirror_of(hba_file));
	add_setting(&arguments, "log_line_prefix", "");
	add_setting(&arguments, "log_destination", "stderr");

	/*
	 * If the server does not load pg_leader, load it for this test run
	 * anyway, inactive, only to have pg_hba.conf checked.
	 */
	if (!ctl_editor_is_preloaded(editor) && getenv(RESTART_TRIAL_VARIABLE) == NULL)
	{
		add_setting(&arguments, "shared_preload_libraries", ctl_editor_libraries(editor, true));
		add_setting(&arguments, "pg_leader.node_id", "-1");
	}
	return arguments;
}

/* Runs the command line of prepare_trial(), and fails if that does.  "settings" has the values of option --set. */
static void
run_trial(const SimpleStringList *arguments, const SimpleStringList *settings)
{
	char	   *output;

	ctl_program_set_variable(TRIAL_VARIABLE, list_own_names(settings));
	if (!ctl_program_run(ctl_program_arguments(arguments), 0, &output))
		ctl_fail("the server would not start, as its configuration contains errors", with_real_paths(output),
				 ctl_hint(HINT_CORRECT_CONFIGURATION));
}

void
ctl_trial_run(const CtlLocal *local, const char *control, const SimpleStringList *settings)
{
	const CtlEditor *editor = ctl_local_editor(local);
	SimpleStringList arguments;

	ctl_plan_verify();
	check_directories(local, editor, control == NULL);
	arguments = prepare_trial(local, editor, control);
	run_trial(&arguments, settings);
}

/*
 * Has "postgres -C" check the settings of PostgreSQL, or with "is_own" those of pg_leader.  For a plain value such as
 * "port", it ends as soon as it has read them.  It loads the library only for a computed one, which takes a database.
 * That has the C locale, since this host may lack the user's.
 */
static void
try_settings(const CtlLocal *local, const SimpleStringList *settings, bool is_own)
{
	const char *directory = is_own ? scratch_database(local, "settings", PROGRAM_C_LOCALE) :
	ctl_path_parent(mirror("/postgresql.conf", "", 0));
	SimpleStringList arguments = {0};
	char	   *output;

	simple_string_list_append(&arguments, ctl_installation_program(local, "postgres"));
	simple_string_list_append(&arguments, is_own ? "-Cshared_memory_size" : "-Cport");
	simple_string_list_append(&arguments, psprintf("-D%s", directory));
	add_setting(&arguments, "log_line_prefix", "");
	for (const SimpleStringListCell *cell = settings->head; cell; cell = cell->next)
	{
		if (ctl_word_list_contains(cell->val, own_settings) == is_own)
			simple_string_list_append(&arguments, psprintf("--%s", cell->val));
	}
	if (is_own)
	{
		add_setting(&arguments, "shared_preload_libraries", "pg_leader");
		add_setting(&arguments, "pg_leader.node_id", "-1");
		ctl_program_set_variable(TRIAL_VARIABLE, list_own_names(settings));
	}
	if (!ctl_program_run(ctl_program_arguments(&arguments), 0, &output))
		ctl_fail("the server would not accept option --set", output, ctl_hint(HINT_CORRECT_AND_RETRY));
}

void
ctl_trial_settings(const CtlLocal *local, const SimpleStringList *settings)
{
	try_settings(local, settings, false);
	if (list_own_names(settings)[0] != '\0')
		try_settings(local, settings, true);
	ctl_trial_end();
}

/* Plans to make pg_leader.conf include the file of the cluster-wide settings, whose text is to be "settings". */
static void
plan_inclusion(const CtlLocal *local, const char *settings)
{
	CtlEditor  *editor = ctl_local_editor(local);

	ctl_editor_share(editor, settings);
	ctl_editor_save(editor);
}

/*
 * For a test of the configuration, plans to append to postgresql.auto.conf those lines of the cluster-wide
 * "settings" whose names are in "winners".  That file is read last, so the test then uses the cluster-wide
 * values even where the node overrides them.
 */
static void
plan_winners(const CtlLocal *local, const char *settings, const char *winners)
{
	const char *path = ctl_local_data_file(local, "postgresql.auto.conf");
	const char *text = ctl_plan_exists(path) ? ctl_plan_read(path, NULL) : "";

	for (char *rest = pg_strdup(settings); rest;)
	{
		const char *line = strsep(&rest, "\n");

		if (strstr(psprintf(" %s", winners), psprintf(" %.*s ", (int) strcspn(line, " "), line)))
			text = psprintf("%s\n%s\n", text, line);
	}
	ctl_plan_write(path, text);
}

/* Tells the server that runs this program what a failure means from now on; see TRY_CONFIG_RESTART. */
static void
announce(const char *step)
{
	puts(step);
	fflush(stdout);
}

/* Fails if listen_addresses has entries, but none that this host has.  "postgres -C" does not get that far. */
static void
check_addresses(const char *addresses)
{
	bool		has_entry = false;

	for (char *rest = pg_strdup(addresses); rest;)
	{
		const char *entry = strsep(&rest, ", \t\"");

		if (entry[0] == '\0')
			continue;
		if (strcmp(entry, "*") == 0 || ctl_address_is_local(entry))
			return;
		has_entry = true;
	}
	if (has_entry)
		pg_fatal("cannot listen at any address of listen_addresses \"%s\"", addresses);
}

/* Fails if the running server would not start again with its present files and its command line. */
static void
try_restart(CtlLocal *local, const char *config_file, const char *hba_file)
{
	SimpleStringList none = {0};
	SimpleStringList arguments;
	const CtlEditor *editor;

	if (!pg_str_endswith(config_file, "/postgresql.conf"))
		pg_fatal(UNSUPPORTED_COMMAND_LINE);

	/* What this program cannot read, the server cannot read either. */
	announce(TRY_CONFIG_JUDGES);
	editor = ctl_local_editor(local);
	(void) ctl_trial_hba_paths(hba_file);

	announce(TRY_CONFIG_PREPARES);
	ctl_start_options_read(local);
	local->start_options = local->last_options;
	arguments = prepare_trial(local, editor, NULL);

	announce(TRY_CONFIG_JUDGES);
	check_directories(local, editor, true);
	check_addresses(value_at_start(local, editor, "listen_addresses", ""));
	run_trial(&arguments, &none);
}

/*
 * Tests the cluster-wide (shared) settings and the pg_hba.conf that a running server is about to adopt, and
 * fails if it would not start with them.  With TRY_CONFIG_AND_INCLUDE, it also makes pg_leader.conf include
 * the shared settings.  The two files themselves are left for the server to write, as it may have to revert
 * them.
 */
static void
try_shared(const CtlLocal *local, char **arguments)
{
	const char *settings = ctl_file_read(arguments[4], NULL);
	const char *hba = ctl_file_read(arguments[5], NULL);
	const char *hba_file = ctl_local_config_file(local, "hba_file", "pg_hba.conf");
	const char *present_hba = ctl_file_read(hba_file, NULL);
	const char *used_hba = ctl_file_read(arguments[3], NULL);
	const char *winners = getenv(SHARED_WINNERS_VARIABLE);
	SimpleStringList none = {0};

	if (!settings || !hba || !used_hba || !GetDataDirectoryCreatePerm(local->data_directory))
		pg_fatal("could not read the files of the server");
	if (!pg_str_endswith(arguments[2], "/postgresql.conf") || !present_hba || strcmp(present_hba, used_hba) != 0)
		pg_fatal(UNSUPPORTED_COMMAND_LINE);
	if (settings[0] != '\0')
	{
		plan_inclusion(local, settings);
		ctl_plan_write(ctl_local_data_file(local, SHARED_CONFIG_FILE), settings);
	}
	if (winners)
		plan_winners(local, settings, winners);
	ctl_plan_write(hba_file, hba);
	ctl_trial_run(local, NULL, &none);
	if (strcmp(arguments[0], TRY_CONFIG_AND_INCLUDE) == 0)
	{
		ctl_plan_discard();
		plan_inclusion(local, settings);
		ctl_plan_apply(NULL);
		ctl_steps_keep();
	}
}

CtlExit
ctl_trial_for_server(const char *program, char **arguments)
{
	CtlLocal	local = {
		.data_directory = arguments[1],
		.config_directory = ctl_path_parent(arguments[2]),
		.bin_directory = ctl_path_parent(program),
		.version = PG_MAJORVERSION_NUM
	};

	ctl_message_keep_to_reason();
	if (strcmp(arguments[0], TRY_CONFIG_RESTART) == 0)
		try_restart(&local, arguments[2], arguments[3]);
	else
		try_shared(&local, arguments);
	return CTL_YES;
}

/* ----------
 * The certificate
 * ----------
 */

/* Returns a TCP port of the loopback address that is unused at the moment. */
static int
free_port(void)
{
	int			fd = ctl_address_bind("127.0.0.1", 0, false);
	struct sockaddr_in address = {0};
	socklen_t	length = sizeof(address);

	(void) getsockname(fd, (struct sockaddr *) &address, &length);
	close(fd);
	return ntohs(address.sin_port);
}

/*
 * Starts a temporary server with an empty database and the local server's certificate, and returns its process
 * ID.  No user can log in to it, as it has no Unix socket and no role with a password.
 */
static pid_t
start_empty_server(const CtlLocal *local, int port, const char *log_file)
{
	const CtlEditor *editor = ctl_local_editor(local);
	const char *command =
	escape_single_quotes_ascii(redirect_command(local, ctl_editor_get(editor, "ssl_passphrase_command", "")));
	SimpleStringList arguments = {0};

	/*
	 * Pass the passphrase command in a file, since all users could read it on
	 * the command line.
	 */
	ctl_file_write(ctl_path(ctl_trial_database(local), "postgresql.auto.conf"),
				   psprintf("ssl_passphrase_command = '%s'\n", command));
	simple_string_list_append(&arguments, ctl_installation_program(local, "postgres"));
	simple_string_list_append(&arguments, psprintf("-D%s", ctl_trial_database(local)));
	add_tls_files(&arguments, local, editor);
	add_setting(&arguments, "ssl", "on");
	add_setting(&arguments, "listen_addresses", "127.0.0.1");
	add_setting(&arguments, "port", psprintf("%d", port));
	add_setting(&arguments, "unix_socket_directories", "");
	add_setting(&arguments, "shared_buffers", "1MB");
	return ctl_program_begin(ctl_program_arguments(&arguments),
							 open(log_file, O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
}

/*
 * Starts a temporary server with this server's certificate, and connects to it under the name "host".  libpq
 * then verifies the certificate exactly as it will on the other nodes.
 */
void
ctl_trial_tls(const CtlLocal *local, const char *host, const char *tls)
{
	const char *log_file = scratch_file("log");
	int			port = free_port();
	const char *target = psprintf("hostaddr=127.0.0.1 port=%d connect_timeout=30 gssencmode=disable", port);
	const char *conninfo = connstr_add(psprintf("%s %s", tls, target), "host", host);
	pid_t		server = start_empty_server(local, port, log_file);
	CtlWait		wait = ctl_wait_begin_fixed(START_LIMIT_US);
	const char *error = NULL;

	while (PQping(psprintf("%s sslmode=disable", target)) != PQPING_OK)
	{
		if (waitpid(server, NULL, WNOHANG) != 0 || !ctl_wait_for(&wait, NULL))
			ctl_fail("could not start a temporary server to check the certificate", ctl_file_read(log_file, NULL),
					 NULL);
	}
	if (PQping(conninfo) != PQPING_OK)
		error = PQerrorMessage(PQconnectdb(conninfo));
	(void) kill(server, SIGQUIT);
	(void) waitpid(server, NULL, 0);
	if (error)
		ctl_fail(psprintf("other nodes would not accept the certificate of this server at \"%s\"", host),
				 strstr(error, "failed: ") ? strstr(error, "failed: ") + strlen("failed: ") : error,
				 ctl_hint(HINT_MATCH_CERTIFICATE));
}
