/*-------------------------------------------------------------------------
 *
 * config_check.c
 *		Verifies a shared configuration without touching the running server.
 *
 * Wherever possible, PostgreSQL itself does the checking: first its own checks of each value, and then
 * a *trial start* with all of a node's files (bin/server/trial.h).  A value that fails in a trial,
 * after a reload or at a start needs no rule here; see config_sync.c.  The rules here are only for
 * harm that cannot be undone, or that shows too late for that, and each rule says which.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <ctype.h>
#include <fnmatch.h>
#include <sys/mman.h>
#include <unistd.h>

#include "access/xlogrecovery.h"
#include "auth/tls_context.h"
#include "common/connstr.h"
#include "common/hba_rules.h"
#include "common/server_files.h"
#include "common/shared_config_http.h"
#include "executor/spi.h"
#include "failover/archive/archive_command.h"
#include "failover/commit/server_needs.h"
#include "failover/guard/config_lines.h"
#include "failover/guard/essentials.h"
#include "failover/peer/own_certificate.h"
#include "failover/shared_config/config_check.h"
#include "failover/shared_config/config_rules.h"
#include "failover/shared_config/config_store.h"
#include "internals/compat.h"
#include "internals/setting_info.h"
#include "miscadmin.h"
#include "process/program.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "utils/builtins.h"
#include "utils/varlena.h"

#define TRIAL_TIMEOUT_S			30

/*
 * max_connections has to leave this many unreserved connections.  With fewer, a start could succeed,
 * and clients could then take the connections that the nodes and pg_leaderctl need.
 */
#define LEAST_OPEN_CONNECTIONS	5

/*
 * Shared memory may take at most this percentage of the usable memory.  The rest is for the processes
 * and the kernel.
 */
#define MOST_MEMORY_PERCENT		90
#define BYTES_PER_MB			(INT64CONST(1024) * 1024)

/*
 * This is appended to the value of SHARED_TRIAL_VARIABLE if the running server already has hostssl
 * rules while ssl is off.  The trial start then does not refuse that combination.
 */
#define HAS_DEAD_RULES			" hostssl without ssl"

/* Likewise before a restart, if the running server already has too few connections that are not reserved. */
#define HAS_FEW_CONNECTIONS		" few connections"

/* How PostgreSQL reports a missing file of include_if_exists. */
#define SKIPPED_FILE_SENTINEL	"skipping missing configuration file "

/* What follows the number of the line in the message about a syntax error. */
#define NEAR_TOKEN_SENTINEL		", near token "

#define NAME_CHARACTERS			"abcdefghijklmnopqrstuvwxyz_0123456789"

/*
 * Patterns for the settings that cannot be shared, because they describe one node or pg_leader manages
 * them.
 */
static const char *const per_node[] = {
	PER_NODE_SETTINGS, "primary_conninfo", "promote_trigger_file", "unix_socket_*", "pg_leader.allow_discard",
	"pg_leader.allow_unauthenticated", "pg_leader.cluster_name", INHERITED_SETTING, NULL
};

/*
 * Settings that cannot be shared, because their harm could not be undone. allow_alter_system forbids
 * the very change that would revert it.  With client_encoding, as with the developer options, wrong
 * data may be stored. recovery_end_command first runs at a promotion, and can make every promotion
 * fail.
 */
static const char *const irrevocable[] = {"allow_alter_system", "client_encoding", "recovery_end_command", NULL};

/*
 * The least values that may be shared for some settings, in each setting's own unit. 0, which turns a
 * limit off, is allowed too.  With lower values, elections, streams or sessions fail only now and
 * then.  So such a change would pass each trial, and later break the commit that is to undo it.
 */
static const struct
{
	const char *name;
	int			least;
	const char *shown;
}			floors[] = {
	{"idle_session_timeout", 1000, "1s"},
	{"pg_leader.election_timeout_min", 200, "200ms"},
	{"shared_buffers", 1024 * 1024 / BLCKSZ, "1MB"},
	{"tcp_user_timeout", 1000, "1s"},
	{"wal_receiver_timeout", 1000, "1s"},
	{"wal_sender_timeout", 1000, "1s"}
};

/* ----------
 * A single setting
 * ----------
 */

static void
refuse(const char *name, const char *value, const char *reason)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("invalid value for parameter \"%s\": \"%s\"", name, value),
			 errdetail_internal("%s", reason)));
}

static bool
matches_any(const char *name, const char *const *patterns)
{
	while (*patterns != NULL && fnmatch(*patterns, name, 0) != 0)
		patterns++;
	return *patterns != NULL;
}

/*
 * Returns whether "name" has the form of another extension's setting, "prefix.name".  Such a name is
 * accepted even if it is unknown, because a library that is not loaded yet may define it.  Only one
 * dot is accepted, as in a configuration file.
 */
static bool
is_of_other_extension(const char *name)
{
	const char *dot = name + strspn(name, NAME_CHARACTERS);

	return fnmatch("[a-z_]*.[a-z_]*", name, 0) == 0 && fnmatch("pg_leader*", name, 0) != 0 &&
		*dot == '.' && dot[1 + strspn(dot + 1, NAME_CHARACTERS)] == '\0';
}

/*
 * For use within ereport(): adds a hint on where a setting that cannot be shared among all nodes can
 * be set instead.
 */
static int
hint_at_other_places(const SettingInfo *setting)
{
	bool		suits_role = setting->context >= PGC_SUSET;

	if ((setting->flags & GUC_DISALLOW_IN_FILE) != 0)
		return suits_role ? errhint("Set it in the sessions that need it.") : 0;
	return suits_role ? errhint("Set it for a role or a database, or on one node at a time.") :
		errhint("Set it on one node at a time.");
}

/*
 * Raises an error if a setting of that name cannot be part of the configuration that all nodes share.
 * Only warns if it may belong to a library that is not loaded.
 */
static void
check_name(const char *name, const SettingInfo *setting)
{
	bool		is_defined = setting->exists && !setting->is_placeholder;

	if (matches_any(name, per_node))
		ereport(ERROR,
				(errcode(ERRCODE_CANT_CHANGE_RUNTIME_PARAM),
				 errmsg("parameter \"%s\" cannot be shared", name),
				 errdetail("It describes a single node, or pg_leader manages it.")));
	if (!is_defined && !is_of_other_extension(name))
		ereport(ERROR,
				(errcode(ERRCODE_UNDEFINED_OBJECT),
				 errmsg("unrecognized configuration parameter \"%s\"", name)));
	if (!is_defined)
		ereport(WARNING,
				(errmsg("no library that is loaded now defines parameter \"%s\"", name)));
	else if (matches_any(name, irrevocable) || setting->is_developer_option ||
			 (setting->flags & GUC_DISALLOW_IN_FILE) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_CANT_CHANGE_RUNTIME_PARAM),
				 errmsg("parameter \"%s\" cannot be shared", name),
				 errdetail("It could make the whole cluster unusable."),
				 hint_at_other_places(setting)));
}

static int
count_rows(const char *query)
{
	(void) SPI_execute(query, true, 0);
	return (int) SPI_processed;
}

static void
check_floor(const char *name, const char *value, int number)
{
	for (int i = 0; i < lengthof(floors); i++)
	{
		if (strcmp(name, floors[i].name) == 0 && number > 0 && number < floors[i].least)
			refuse(name, value, psprintf("A value below %s could stop the cluster.  Is a unit missing?",
										 floors[i].shown));
	}
}

/*
 * Checks a value of wal_level, or of the limit on replication origins, against the slots and origins
 * that exist now.  Returns a sentence that says why the value is too low, or NULL.
 *
 * A trial start with the value would not find this, since a standby starts well with such a value.  It
 * would make the logical slots useless only after its promotion, and its replay would fail only at the
 * next commit of a replication origin.
 */
static const char *
find_shortage(const char *name, const char *value)
{
	int			needed = 0;
	int			number;

	if (COMPAT_SLOTS_NEED_LOGICAL_LEVEL && strcmp(name, "wal_level") == 0 && pg_strcasecmp(value, "logical") != 0 &&
		count_rows("SELECT FROM pg_get_replication_slots() WHERE slot_type = 'logical'") > 0)
		return "The server has logical replication slots.";

	if (strcmp(name, COMPAT_ORIGIN_LIMIT) == 0)
		needed = count_rows("SELECT FROM pg_replication_origin");
	return needed > 0 && parse_int(value, &number, 0, NULL) && number < needed ?
		psprintf("This cluster needs at least %d.", needed) : NULL;
}

/*
 * Returns a value of shared_preload_libraries with pg_leader moved to the front.  Raises an error if
 * the list is invalid or lacks pg_leader.
 *
 * If a library before pg_leader failed to load, pg_leader would not run, and so could not return to
 * the previous list.  Only Citus stays in front, because it insists on the first place.
 */
static const char *
order_libraries(const char *value)
{
	const char *before = "";
	const char *own = NULL;
	const char *after = "";
	List	   *paths = NIL;
	ListCell   *cell;

	if (!SplitDirectoriesString(pstrdup(value), ',', &paths))
		refuse(ESSENTIALS_LIBRARIES, value, "List syntax is invalid.");
	foreach(cell, paths)
	{
		const char *path = psprintf(strchr(lfirst(cell), ',') != NULL ? "\"%s\"" : "%s", (const char *) lfirst(cell));

		if (essentials_has_library(path))
			own = path;
		else if (strcmp(path, "citus") == 0)
			before = "citus,";
		else
			after = psprintf("%s,%s", after, path);
	}
	if (own == NULL)
		refuse(ESSENTIALS_LIBRARIES, value, "The list must include pg_leader.");
	return psprintf("%s%s%s", before, own, after);
}

/*
 * Raises an error if a valid HTTP address is that of one host.  A trial start would not find this, since a node that
 * cannot listen there runs without the endpoint.
 */
static void
check_http_host(const char *value)
{
	if (!shared_config_http_suits_all(value))
		ereport(ERROR,
				(errcode(ERRCODE_CANT_CHANGE_RUNTIME_PARAM),
				 errmsg("parameter \"%s\" cannot be shared with the address of one host", SHARED_HTTP_SETTING),
				 errhint("Give only a port, such as 8008.  For an address of one node, run \"pg_leaderctl setup\" "
						 "with --http-address on its host.")));
}

const char *
config_check_setting(const char *name, const char *value)
{
	SettingInfo setting = setting_info_find(name);
	bool		is_http = strcmp(name, SHARED_HTTP_SETTING) == 0;
	const char *shortage;
	int			number;

	check_name(name, &setting);
	if (strpbrk(value, "\r\n") != NULL)
		refuse(name, value, "It must not contain a newline.");
	if (!setting.exists || setting.is_placeholder)
		return value;

	if (is_http)
		value = shared_config_http_spell(value);
	(void) set_config_option(name, value, PGC_POSTMASTER, PGC_S_FILE, GUC_ACTION_SET, false, ERROR, false);
	if (is_http)
		check_http_host(value);
	if (setting.is_integer && parse_int(value, &number, setting.flags, NULL))
		check_floor(name, value, number);
	if ((shortage = find_shortage(name, value)) != NULL)
		refuse(name, value, shortage);
	return strcmp(name, ESSENTIALS_LIBRARIES) == 0 ? order_libraries(value) : value;
}

void
config_check_reset(const char *name)
{
	SettingInfo setting = setting_info_find(name);
	const char *value = config_lines_own_value(name);
	const char *shortage;

	if (value == NULL)
		value = setting.is_integer ? psprintf("%d", setting.boot_integer) : "";
	if ((shortage = find_shortage(name, value)) != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot reset parameter \"%s\", as the node's own value is too low", name),
				 errdetail_internal("%s", shortage)));
}

/* ----------
 * Settings that go together
 * ----------
 */

/*
 * Returns the value that a setting gets from "settings", the text of a shared configuration, or else from this
 * node's own configuration.  Returns "" if neither sets it.
 */
static const char *
value_with(const char *settings, const char *name)
{
	const char *value = config_files_get(settings, name);

	if (value == NULL)
		value = config_lines_own_value(name);
	return value != NULL ? value : "";
}

void
config_check_archive(const ConfigFiles *files, List *names)
{
	static const char *const of_archive[] = {
		"archive_mode", "archive_command", "archive_library", "restore_command", NULL
	};
	bool		is_concerned = false;
	bool		is_on = false;
	const char *mode;
	DuplicateOutcome outcome;
	ListCell   *cell;

	foreach(cell, names)
		is_concerned |= matches_any(lfirst(cell), of_archive);
	if (!is_concerned)
		return;
	mode = value_with(files->settings, "archive_mode");
	if (!parse_bool(mode, &is_on))
		is_on = pg_strcasecmp(mode, "always") == 0;
	if (!is_on || value_with(files->settings, "archive_library")[0] != '\0' ||
		value_with(files->settings, "restore_command")[0] != '\0')
		return;
	outcome = archive_command_judge(value_with(files->settings, "archive_command"));
	if (outcome != DUPLICATE_SETTLED)
		ereport(WARNING,
				(errmsg_internal("%s", archive_command_advice(outcome))));
}

/* Returns the shared value of a setting if it is among the changed ones, "names", and otherwise "present". */
static const char *
changed_value(const ConfigFiles *files, List *names, const char *name, const char *present)
{
	ListCell   *cell;

	foreach(cell, names)
	{
		if (strcmp(lfirst(cell), name) == 0)
			return value_with(files->settings, name);
	}
	return present;
}

const char *
config_check_http_ssl(const ConfigFiles *files, List *names)
{
	static const char *const of_endpoint[] = {
		SHARED_HTTP_SSL_SETTING, "ssl_cert_file", "ssl_key_file", "ssl_ca_file", "ssl_crl_file", "ssl_crl_dir", NULL
	};
	const char *mode = changed_value(files, names, SHARED_HTTP_SSL_SETTING,
									 GetConfigOption(SHARED_HTTP_SSL_SETTING, false, false));
	TlsSettings settings = tls_context_settings(pg_strcasecmp(mode, "verify-ca") == 0);
	bool		is_on = false;
	bool		is_concerned = false;
	TlsContext *context;
	const char *problem;
	ListCell   *cell;

	foreach(cell, names)
		is_concerned |= matches_any(lfirst(cell), of_endpoint);
	if (!is_concerned || (!settings.verifies_clients && !(parse_bool(mode, &is_on) && is_on)))
		return NULL;
	settings.cert_file = changed_value(files, names, "ssl_cert_file", settings.cert_file);
	settings.key_file = changed_value(files, names, "ssl_key_file", settings.key_file);
	settings.ca_file = changed_value(files, names, "ssl_ca_file", settings.ca_file);
	settings.crl_file = changed_value(files, names, "ssl_crl_file", settings.crl_file);
	settings.crl_dir = changed_value(files, names, "ssl_crl_dir", settings.crl_dir);

	/* A setting that is removed gets PostgreSQL's default. */
	if (settings.cert_file[0] == '\0')
		settings.cert_file = "server.crt";
	if (settings.key_file[0] == '\0')
		settings.key_file = "server.key";
	context = tls_context_load(&settings, &problem);
	if (context != NULL && tls_context_has_expired(context))
		problem = psprintf("the certificate in ssl_cert_file \"%s\" has expired", settings.cert_file);
	tls_context_release(context);
	return problem;
}

/* ----------
 * The trial start, as the running server makes it
 * ----------
 */

/* What take_line() works with. */
typedef struct TrialOutput
{
	const char *hba;			/* the text of the pg_hba.conf that is tried */
	StringInfo	reason;
	bool		names_rule;		/* the reason names a rule of that file */
	bool		is_judging;		/* see TRY_CONFIG_RESTART */
} TrialOutput;

/*
 * Returns where a line of the server's output has the path of pg_hba.conf, or NULL.  The path of an
 * included file, such as pg_hba.conf.d/app.conf, may begin with the same characters.
 */
static const char *
find_hba_path(const char *line)
{
	const char *path = strstr(line, HbaFileName);
	unsigned char next = path ? (unsigned char) path[strlen(HbaFileName)] : '\0';

	return next != '\0' && !IS_HIGHBIT_SET(next) && (isalnum(next) || strchr("._-", next)) ? NULL : path;
}

/*
 * Returns the rule of the tried pg_hba.conf whose place a line of the server's output gives, or NULL.
 * In any language, such a line has the file's path and one number.
 */
static const HbaRule *
find_named_rule(const char *line, const char *hba)
{
	const char *path = find_hba_path(line);
	HbaRules	rules;
	const char *rest;
	long		number;

	if (path == NULL)
		return NULL;
	rest = psprintf("%.*s%s", (int) (path - line), line, path + strlen(HbaFileName));
	number = strtol(rest + strcspn(rest, "0123456789"), NULL, 10);
	rules = hba_rules_parse(hba);
	for (int i = 0; i < rules.count; i++)
	{
		if (rules.lines[i].number == number)
			return &rules.lines[i];
	}
	return NULL;
}

/*
 * Adds a line of pg_leaderctl's output to the reason for a failed trial start.  If postgres itself has
 * failed, the lines are its own, and lose its labels and hints.
 *
 * A rule of pg_hba.conf is quoted in place of its line number, as the tried file is never written, and
 * its numbers are not those of the user's input.
 */
static void
take_line(Program *program, const char *line)
{
	static const char *const labels[] = {"FATAL:  ", "LOG:  ", "DETAIL:  ", "CONTEXT:  "};
	TrialOutput *output = program->context;
	StringInfo	reason = output->reason;
	const char *token = strstr(line, NEAR_TOKEN_SENTINEL);
	const HbaRule *rule;

	/*
	 * A misplaced quotation mark makes a password the token of a syntax
	 * error.
	 */
	if (token != NULL)
		line = pnstrdup(line, token - line);
	if (strcmp(line, TRY_CONFIG_JUDGES) == 0 || strcmp(line, TRY_CONFIG_PREPARES) == 0)
	{
		output->is_judging = strcmp(line, TRY_CONFIG_JUDGES) == 0;
		return;
	}
	for (int i = 0; i < lengthof(labels); i++)
	{
		if (strncmp(line, labels[i], strlen(labels[i])) == 0)
			line += strlen(labels[i]);
	}

	/* This is harmless, and comes before the setting that would translate it. */
	if (strncmp(line, SKIPPED_FILE_SENTINEL, strlen(SKIPPED_FILE_SENTINEL)) == 0)
		return;
	if ((rule = find_named_rule(line, output->hba)) != NULL)
	{
		const char *shown = hba_rules_show(rule);

		/* Nothing is shown of a line whose type is unknown. */
		line = shown[0] == '.' ? "in pg_hba.conf" : psprintf("in rule \"%s\" of pg_hba.conf", shown);
		output->names_rule = true;
	}
	else if (output->names_rule && find_hba_path(line) != NULL)
		return;					/* it only says that the file was not loaded */
	if (strncmp(line, "HINT:  ", strlen("HINT:  ")) != 0 && line[strspn(line, "0123456789")] != '\0')
		appendStringInfo(reason, "%s%s", reason->len > 0 ? "; " : "", line);
}

/*
 * Passes a text to the program as a file, and adds that file's path to its arguments.  The text may
 * hold passwords, so the file is an anonymous one in memory.  Returns its descriptor, which the caller
 * closes, or -1 on failure.
 */
static int
pass_text(Program *program, const char *text)
{
	int			fd = memfd_create("configuration", 0);

	if (fd >= 0 && write(fd, text, strlen(text)) != (ssize_t) strlen(text))
	{
		close(fd);
		return -1;
	}
	program_add(program, psprintf("/proc/self/fd/%d", fd));
	return fd;
}

static int64
number_of(const char *name)
{
	const char *value = GetConfigOption(name, true, false);

	return value != NULL ? strtoll(value, NULL, 10) : 0;
}

/* Returns the text of pg_hba.conf, or "" if it cannot be read, which the trial start then reports. */
static const char *
read_hba(void)
{
	return access(HbaFileName, R_OK) == 0 ? config_store_read(HbaFileName) : "";
}

static bool
has_few_connections(void)
{
	return MaxConnections - number_of("superuser_reserved_connections") - number_of("reserved_connections") <
		LEAST_OPEN_CONNECTIONS;
}

/*
 * Returns whether pg_hba.conf has hostssl rules while ssl is off.  PostgreSQL only logs that such
 * rules cannot match, and then refuses their clients.  A node's own certificate prevents that, unless
 * the nodes verify their certificates.
 */
static bool
has_dead_rules(void)
{
	if (own_certificate_forces_tls() && connstr_value(PrimaryConnInfo, "sslrootcert") == NULL)
		return false;
	return strcmp(GetConfigOption("ssl", false, false), "off") == 0 && config_rules_has_type(read_hba(), "hostssl");
}

/*
 * Runs "pg_leaderctl --try-config" in that mode.  Returns NULL if it succeeds, and otherwise the reason.  *is_certain
 * is then set if the files are known to be at fault.
 */
static const char *
run_trial(const ConfigFiles *files, const char *mode, bool *is_certain)
{
	bool		is_restart = strcmp(mode, TRY_CONFIG_RESTART) == 0;
	const char *restart_environment[] = {
		psprintf(RESTART_TRIAL_VARIABLE "=%s", GetConfigOption("session_preload_libraries", false, false)), NULL
	};
	StringInfo	reason = makeStringInfo();
	TrialOutput output = {files->hba, reason};
	const char *present = psprintf("%s %d%s%s", GetConfigOption("shared_memory_size", false, false),
								   max_worker_processes, has_dead_rules() ? HAS_DEAD_RULES : "",
								   is_restart && has_few_connections() ? HAS_FEW_CONNECTIONS : "");
	Program		program;
	int			fds[2];
	bool		works = false;

	*is_certain = true;
	if (essentials_find_loss() != NULL)
		return "its configuration files have lost pg_leader";
	program_begin(&program, "pg_leaderctl");
	program_add(&program, TRY_CONFIG_OPTION);
	program_add(&program, mode);
	program_add(&program, DataDir);
	program_add(&program, ConfigFileName);
	program_add(&program, HbaFileName);
	fds[0] = pass_text(&program, files->settings);
	fds[1] = pass_text(&program, files->hba);
	program.environment = is_restart ? restart_environment : NULL;
	program.timeout_s = TRIAL_TIMEOUT_S;
	program.take_line = take_line;
	program.context = &output;

	if (fds[0] < 0 || fds[1] < 0 || setenv(SHARED_TRIAL_VARIABLE, present, 1) != 0)
		appendStringInfo(reason, "could not prepare a trial start: %m");
	else
		works = program_run(&program);
	(void) unsetenv(SHARED_TRIAL_VARIABLE);
	for (int i = 0; i < lengthof(fds); i++)
	{
		if (fds[i] >= 0)
			close(fds[i]);
	}
	if (works)
		return NULL;
	*is_certain = output.is_judging && reason->len > 0 && !program.has_timed_out;
	return reason->len > 0 ? hba_rules_redact(reason->data, files->hba) : "a trial start was killed, or did not end";
}

const char *
config_check_files(const ConfigFiles *files, bool includes)
{
	bool		is_certain;

	return run_trial(files, includes ? TRY_CONFIG_AND_INCLUDE : TRY_CONFIG_ONLY, &is_certain);
}

const char *
config_check_restart(bool *is_certain)
{
	const ConfigFiles files = {.settings = "",.hba = read_hba()};

	return run_trial(&files, TRY_CONFIG_RESTART, is_certain);
}

const char *
config_check_overridden(const ConfigFiles *files, List *names)
{
	const char *winners = "";
	const char *volatile reason = NULL;
	ListCell   *cell;

	foreach(cell, names)
	{
		const char *name = lfirst(cell);

		if (config_files_get(files->settings, name) != NULL && config_lines_own_value(name) != NULL)
			winners = psprintf("%s%s ", winners, name);
	}
	if (winners[0] == '\0')
		return NULL;
	if (setenv(SHARED_WINNERS_VARIABLE, winners, 1) != 0)
		return psprintf("could not prepare a trial start: %m");
	PG_TRY();
	{
		reason = config_check_files(files, false);
	}
	PG_FINALLY();
	{
		(void) unsetenv(SHARED_WINNERS_VARIABLE);
	}
	PG_END_TRY();
	return reason;
}

/* ----------
 * Within the process of the trial start
 * ----------
 */

/*
 * Returns the rest of the first line of a file that begins with "label", or "" if there is no such
 * line or file.
 */
static char *
read_labeled(const char *path, const char *label)
{
	FILE	   *file = AllocateFile(path, "r");
	char		line[MAXPGPATH];
	char	   *found = NULL;

	while (found == NULL && file != NULL && fgets(line, sizeof(line), file) != NULL)
	{
		if (strncmp(line, label, strlen(label)) == 0)
			found = pchomp(line + strlen(label));
	}
	if (file != NULL)
		(void) FreeFile(file);
	return found != NULL ? found : pstrdup("");
}

/*
 * Returns the memory in megabytes that the server can use: that of the host, unless a control group,
 * such as a container's, allows less.
 */
static int64
usable_memory_mb(void)
{
	int64		bytes = (int64) sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE);
	char	   *group = psprintf("%s/", read_labeled("/proc/self/cgroup", "0::"));

	for (char *slash = strrchr(group, '/'); slash != NULL; slash = strrchr(group, '/'))
	{
		int64		limit;

		*slash = '\0';
		limit = strtoll(read_labeled(psprintf("/sys/fs/cgroup%s/memory.max", group), ""), NULL, 10);
		if (limit > 0)
			bytes = Min(bytes, limit);
	}
	return bytes / BYTES_PER_MB;
}

/*
 * An exit callback of the trial start, the process that tests a new configuration: fails if the shared
 * memory would not fit into this host's memory or huge pages.  Without huge pages, a size that the
 * running server has already (present_mb) is always accepted.
 *
 * The size is known only at the exit.  It is compared, and not allocated, because the running server
 * holds the huge pages, and the kernel might kill that server to make room.
 */
static void
check_memory(int code, Datum present_mb)
{
	int64		needed_mb = number_of("shared_memory_size");
	int64		huge_mb = strtoll(read_labeled("/proc/meminfo", "Hugetlb:"), NULL, 10) / 1024;
	bool		is_huge = strcmp(GetConfigOption("huge_pages", false, false), "on") == 0;
	int64		limit_mb = is_huge ? huge_mb : usable_memory_mb() * MOST_MEMORY_PERCENT / 100;

	if (code == 0 && needed_mb > limit_mb && (is_huge || needed_mb > DatumGetInt32(present_mb)))
		ereport(FATAL,
				(errcode(ERRCODE_OUT_OF_MEMORY),
				 errmsg("the server would need %lld MB of %s, but can have only %lld MB",
						(long long) needed_mb, is_huge ? "huge pages" : "shared memory", (long long) limit_mb)));
}

/*
 * An exit callback of the trial start, the process that tests a new configuration: fails if another
 * extension rejects the value that the cluster's shared configuration gives to one of its settings.
 * All libraries are loaded by the time of the exit.  A real start would only warn of such a value.
 */
static void
check_settings_of_libraries(int code, Datum argument)
{
	ListCell   *cell;

	foreach(cell, code == 0 ? config_files_parse(config_files_read().settings) : NIL)
	{
		const SharedSetting *setting = lfirst(cell);

		if (is_of_other_extension(setting->name))
			(void) set_config_option(setting->name, setting->value, PGC_POSTMASTER, PGC_S_FILE,
									 GUC_ACTION_SET, false, FATAL, false);
	}
}

void
config_check_trial(void)
{
	const char *present = getenv(SHARED_TRIAL_VARIABLE);
	const char *archive_library = GetConfigOption("archive_library", false, false);
	char	   *rest;

	if (present == NULL)
		return;
	if (has_few_connections() && strstr(present, HAS_FEW_CONNECTIONS) == NULL)
		ereport(FATAL,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("max_connections must exceed the reserved connections by at least %d",
						LEAST_OPEN_CONNECTIONS)));
	if (has_dead_rules() && strstr(present, HAS_DEAD_RULES) == NULL)
		ereport(FATAL,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("the clients of the hostssl rules would be locked out, as ssl would be off")));
	on_proc_exit(check_memory, Int32GetDatum((int32) strtol(present, &rest, 10)));

	/*
	 * The rest would neither keep a server from starting, nor lock anybody
	 * out.
	 */
	if (getenv(RESTART_TRIAL_VARIABLE) != NULL)
		return;
	if (archive_library[0] != '\0')
		load_file(archive_library, false);
	on_proc_exit(check_settings_of_libraries, (Datum) 0);

	/*
	 * A server that now runs without the worker for
	 * pg_leader.on_leader_change may continue to do so, but no lower value
	 * may take that worker away.
	 */
	if (max_worker_processes < strtol(rest, NULL, 10))
		server_needs_demand_all_workers();
}
