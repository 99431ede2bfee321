/*-------------------------------------------------------------------------
 *
 * start_guard.c
 *		Checks what the configuration files would do to the server at its next start,
 *		and keeps them from losing pg_leader.
 *
 * The checks run in the postmaster, the launcher, the failover worker and its children, and
 * backends; the guard, in the postmaster, the launcher, and the backend of ALTER SYSTEM.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "common/server_files.h"
#include "common/shared_config.h"
#include "common/string.h"
#include "failover/guard/start_guard.h"
#include "internals/auth_files.h"
#include "internals/session_hook.h"
#include "internals/setting_info.h"
#include "internals/shmem_hook.h"
#include "internals/signal_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/program.h"
#include "process/worker.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "storage/shmem.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

#define CHECK_TIMEOUT_S		60

/* Names the essentials that were in order at the last start; outlasts a restart in place. */
#define ESSENTIALS_VARIABLE	"PG_LEADER_ESSENTIALS"

/* ----------
 * Errors in the files
 * ----------
 */

static void
ignore_line(Program *program, const char *line)
{
}

/* Only a new process can tell: a reload skips a file with errors, and some settings. */
static bool
postgres_accepts_configuration(void)
{
	Program		postgres;

	program_begin(&postgres, "postgres");
	program_add(&postgres, "-C");
	program_add(&postgres, "port");
	program_add(&postgres, "-D");
	program_add(&postgres, DataDir);
	program_add(&postgres, psprintf("--config_file=%s", ConfigFileName));
	postgres.timeout_s = CHECK_TIMEOUT_S;
	postgres.take_line = ignore_line;
	return program_run(&postgres);
}

static bool
is_overridden(const ConfigVariable *item)
{
	for (const ConfigVariable *later = item->next; later != NULL; later = later->next)
	{
		if (pg_strcasecmp(later->name, item->name) == 0)
			return true;
	}
	return false;
}

/* "automatic", unless it is NULL, gets the part of the list that ALTER SYSTEM has written. */
static bool
read_files(ConfigVariable **first, ConfigVariable **automatic)
{
	ConfigVariable *last = NULL;
	ConfigVariable *last_by_hand;
	bool		is_valid;

	*first = NULL;
	is_valid = ParseConfigFile(ConfigFileName, true, NULL, 0, 0, DEBUG1, first, &last);
	last_by_hand = last;
	is_valid &= ParseConfigFile(PG_AUTOCONF_FILENAME, false, NULL, 0, 0, DEBUG1, first, &last);
	if (automatic != NULL)
		*automatic = last_by_hand != NULL ? last_by_hand->next : *first;
	return is_valid;
}

/* "postgres -C" loads no libraries, so it accepts any value for their settings. */
static bool
own_settings_are_valid(void)
{
	static const char prefix[] = "pg_leader.";
	ConfigVariable *first;

	if (!read_files(&first, NULL))
		return false;
	for (const ConfigVariable *item = first; item != NULL; item = item->next)
	{
		/* An unknown name only causes a warning. */
		if (pg_strncasecmp(item->name, prefix, strlen(prefix)) != 0 ||
			GetConfigOption(item->name, true, false) == NULL || is_overridden(item))
			continue;
		if (set_config_option(item->name, item->value, PGC_POSTMASTER, PGC_S_FILE, GUC_ACTION_SET,
							  false, DEBUG1, false) == 0)
			return false;
	}
	return true;
}

bool
start_guard_is_valid(void)
{
	/* The postmaster may ask every second, for days. */
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader configuration check",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext previous = MemoryContextSwitchTo(context);
	bool		is_valid = postgres_accepts_configuration() && own_settings_are_valid();

	MemoryContextSwitchTo(previous);
	MemoryContextDelete(context);
	return is_valid;
}

/* As by the command line, or by pg_leader itself. */
static bool
outranks_files(const char *name)
{
	SettingInfo setting = setting_info_find(name);

	return setting.source > PGC_S_FILE;
}

bool
start_guard_is_shared(const ConfigVariable *item)
{
	return item->filename != NULL && pg_str_endswith(item->filename, "/" SHARED_CONFIG_FILE);
}

void
start_guard_check_trial(void)
{
	char	   *names = getenv(TRIAL_VARIABLE);

	if (names == NULL)
		return;
	for (names = pstrdup(names); names != NULL;)
	{
		const char *name = strsep(&names, " ");

		if (name[0] != '\0' && GetConfigOption(name, true, false) == NULL)
			ereport(FATAL,
					(errcode(ERRCODE_UNDEFINED_OBJECT),
					 errmsg("unrecognized configuration parameter \"%s\"", name)));
	}

	/* Without these, the server would start, but no session. */
	process_session_preload_libraries();

	/* "postgres -C" has silenced the messages that name the line. */
	SetConfigOption("log_min_messages", "log", PGC_POSTMASTER, PGC_S_OVERRIDE);
	if (!auth_files_load_hba())
		ereport(FATAL,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("could not load \"%s\"", HbaFileName)));
	SetConfigOption("log_min_messages", "fatal", PGC_POSTMASTER, PGC_S_OVERRIDE);
}

/* Such a change has been tried, and a start that fails does without it. */
static bool
is_or_was_shared(const ConfigVariable *item)
{
	SettingInfo setting = setting_info_find(item->name);

	return start_guard_is_shared(item) ||
		(setting.source_file != NULL && pg_str_endswith(setting.source_file, "/" SHARED_CONFIG_FILE) &&
		 !pg_str_endswith(item->filename, "/" PG_AUTOCONF_FILENAME));
}

const char *
start_guard_find_risk(void)
{
	ConfigVariable *first;

	if (!read_files(&first, NULL))
		return "its configuration contains errors";
	if (start_guard_find_loss() != NULL)
		return "its configuration would disable pg_leader";

	/* A running server ignores an invalid pg_hba.conf, but a start fails. */
	if (!auth_files_hba_is_valid())
		return "its pg_hba.conf contains errors";
	for (const ConfigVariable *item = first; item != NULL; item = item->next)
	{
		if (!is_overridden(item) && !is_or_was_shared(item) && !outranks_files(item->name) &&
			set_config_option(item->name, item->value, PGC_SIGHUP, PGC_S_FILE, GUC_ACTION_SET,
							  false, DEBUG1, false) == 0)
			return psprintf("parameter \"%s\" is invalid, or would change", item->name);
	}
	return NULL;
}

/* ----------
 * What has become of a shared setting
 * ----------
 */

bool
start_guard_includes_shared(void)
{
	ConfigVariable *item;

	(void) read_files(&item, NULL);
	while (item != NULL && !start_guard_is_shared(item))
		item = item->next;
	return item != NULL;
}

static const ConfigVariable *
find_last_line(const char *name, bool may_be_shared)
{
	ConfigVariable *item;
	const ConfigVariable *last = NULL;

	for ((void) read_files(&item, NULL); item != NULL; item = item->next)
	{
		if (item->name != NULL && pg_strcasecmp(item->name, name) == 0 && (may_be_shared || !start_guard_is_shared(item)))
			last = item;
	}
	return last;
}

const char *
start_guard_own_value(const char *name)
{
	const ConfigVariable *last = find_last_line(name, false);

	return last != NULL ? last->value : NULL;
}

/* PostgreSQL's parser drops comments.  So does ALTER SYSTEM, when it next rewrites the file. */
static bool
is_from_option(const ConfigVariable *item)
{
	FILE	   *file = AllocateFile(item->filename, "r");
	char	   *line = NULL;
	size_t		size = 0;
	int			number = 0;
	bool		is_marked;

	if (file == NULL)
		return false;
	while (number < item->sourceline && getline(&line, &size, file) >= 0)
		number++;
	is_marked = number == item->sourceline && line != NULL && strstr(line, SET_OPTION_MARK) != NULL;
	free(line);
	FreeFile(file);
	return is_marked;
}

const char *
start_guard_find_override(const char *name, const char *value)
{
	SettingInfo setting = setting_info_find(name);
	const ConfigVariable *last = find_last_line(name, true);

	if (setting.reset_source == PGC_S_ARGV)
		return "by the server's command line";

	/*
	 * A size that was chosen at the start, as for wal_buffers, has that
	 * source too.
	 */
	if (setting.reset_source == PGC_S_OVERRIDE &&
		!(setting.is_integer && start_guard_awaits_restart(name)) &&
		strcmp(GetConfigOption(name, false, false), value) != 0)
		return "by pg_leader";
	if (last == NULL)
		return "as no file includes " SHARED_CONFIG_FILE;
	if (strcmp(last->value, value) == 0)
		return NULL;
	if (pg_str_endswith(last->filename, "/" PG_AUTOCONF_FILENAME))
		return is_from_option(last) ? "by option --set of pg_leaderctl" : "by ALTER SYSTEM";
	return psprintf("by line %d of %s", last->sourceline, last->filename);
}

/* PostgreSQL leaves its flag set if a line is added and then removed, and sets it although the command line wins. */
bool
start_guard_awaits_restart(const char *name)
{
	SettingInfo setting = setting_info_find(name);

	/* Its library may be among those that the restart will load. */
	if (setting.is_placeholder)
		return start_guard_awaits_restart(START_GUARD_LIBRARIES);

	/*
	 * Of what each start overrides (server_settings.c), only this needs a
	 * restart.
	 */
	if (setting.reset_source == PGC_S_OVERRIDE && strcmp(setting.name, "recovery_target_timeline") == 0)
		return false;
	return setting.is_restart_pending && setting.reset_source != PGC_S_ARGV &&
		(setting.reset_source == PGC_S_FILE || find_last_line(name, true) != NULL);
}

List *
start_guard_list_pending(void)
{
	int			count;
	SettingInfo *settings = setting_info_list(&count);
	List	   *names = NIL;

	for (int i = 0; i < count; i++)
	{
		if (settings[i].is_restart_pending && start_guard_awaits_restart(settings[i].name))
			names = lappend(names, pstrdup(settings[i].name));
	}
	pfree(settings);
	return names;
}

/* ----------
 * Settings without which the server is no member
 * ----------
 */

/* A library may be named with a directory, and with its suffix. */
bool
start_guard_has_library(const char *value)
{
	List	   *paths;
	ListCell   *cell;

	if (!SplitDirectoriesString(pstrdup(value), ',', &paths))
		return false;
	foreach(cell, paths)
	{
		const char *slash = last_dir_separator(lfirst(cell));
		const char *name = slash != NULL ? slash + 1 : lfirst(cell);

		if (strcmp(name, "pg_leader") == 0 || strcmp(name, "pg_leader" DLSUFFIX) == 0)
			return true;
	}
	return false;
}

/* A value that cannot be parsed is an error of another kind, which stops a start. */
static bool
is_node_id(const char *value)
{
	int			id;

	return !parse_int(value, &id, 0, NULL) || id >= 0;
}

static bool
is_not_off(const char *value)
{
	bool		is_on;

	return !parse_bool(value, &is_on) || is_on;
}

static bool
is_not_empty(const char *value)
{
	return value[0] != '\0';
}

/* In the default one, the node would look for its vote in vain. */
static bool
is_own_directory(const char *value)
{
	return strcmp(value, "pg_leader") != 0;
}

/* Each is needed if it is in order in the running server.  Its default is not. */
static const struct
{
	const char *name;
	bool		(*is_in_order) (const char *value);
}			essentials[] = {
	{START_GUARD_LIBRARIES, start_guard_has_library},
	{"pg_leader.node_id", is_node_id},
	{"pg_leader.failover", is_not_off},
	{"pg_leader.witness", is_not_off},
	{"pg_leader.secret_file", is_not_empty},
	{"pg_leader.state_directory", is_own_directory}
};

/* The last one before "end"; NULL: there is none. */
static const char *
find_value(const ConfigVariable *first, const ConfigVariable *end, const char *name)
{
	const char *value = NULL;

	for (const ConfigVariable *item = first; item != end; item = item->next)
	{
		if (item->name != NULL && pg_strcasecmp(item->name, name) == 0)
			value = item->value;
	}
	return value;
}

static bool
is_in_force(int essential)
{
	return essentials[essential].is_in_order(GetConfigOption(essentials[essential].name, false, false));
}

static void
remember_essentials(void)
{
	const char *names = "";

	for (int i = 0; i < lengthof(essentials); i++)
	{
		if (is_in_force(i))
			names = psprintf("%s %s", names, essentials[i].name);
	}
	(void) setenv(ESSENTIALS_VARIABLE, names, 1);
}

/*
 * A restart in place that has failed has the values for which it has failed.  Whoever
 * takes one of these back corrects the configuration.
 */
static bool
is_needed(int essential)
{
	const char *former = PgStartTime == 0 ? getenv(ESSENTIALS_VARIABLE) : NULL;

	return is_in_force(essential) && (former == NULL || strstr(former, essentials[essential].name) != NULL);
}

static bool
is_lost(int essential, const char *value)
{
	return is_needed(essential) && !outranks_files(essentials[essential].name) &&
		(value == NULL || !essentials[essential].is_in_order(value));
}

/* The parser goes on after a file that it cannot open, but stops at a syntax error. */
static bool
is_read_to_end(const ConfigVariable *first)
{
	static const char missing[] = "could not open ";

	for (const ConfigVariable *item = first; item != NULL; item = item->next)
	{
		if (item->errmsg != NULL && strncmp(item->errmsg, missing, strlen(missing)) != 0)
			return false;
	}
	return true;
}

const char *
start_guard_find_loss(void)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader configuration check",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext previous = MemoryContextSwitchTo(context);
	ConfigVariable *first;
	const char *lost = NULL;
	bool		is_read = read_files(&first, NULL) || is_read_to_end(first);

	for (int i = 0; is_read && lost == NULL && i < lengthof(essentials); i++)
	{
		if (is_lost(i, find_value(first, NULL, essentials[i].name)))
			lost = essentials[i].name;
	}
	MemoryContextSwitchTo(previous);
	MemoryContextDelete(context);
	return lost;
}

/*
 * Like start_guard_find_loss(), for what ALTER SYSTEM would change.  No value: RESET;
 * no name: RESET ALL.
 */
static const char *
find_loss_by(const char *name, const char *value)
{
	ConfigVariable *first;
	ConfigVariable *automatic;

	(void) read_files(&first, &automatic);
	for (int i = 0; i < lengthof(essentials); i++)
	{
		const char *essential = essentials[i].name;

		if ((name != NULL && pg_strcasecmp(name, essential) != 0) ||
			(value == NULL && find_value(automatic, NULL, essential) == NULL))
			continue;
		if (is_lost(i, value != NULL ? value : find_value(first, automatic, essential)))
			return essential;
	}
	return NULL;
}

/* ----------
 * Keeping the configuration from losing pg_leader
 *
 * ALTER SYSTEM refuses such a change.  One that is made in the files, as when a tool
 * overwrites postgresql.conf, shows in "note".  A reload would then reset the login for
 * replication and all of pg_leader's settings, so the server ignores reloads until the
 * files are corrected.
 *
 * PostgreSQL has no hook for that, but only the postmaster passes SIGHUP on.  Its signal
 * handler cannot read files, so it asks the launcher, and waits for the answer: a client
 * that connects after a reload expects the new configuration.
 * ----------
 */

/* Between two readings of the files that no reload asks for. */
#define LOOK_INTERVAL_NS	(3 * CLOCK_NS_PER_S)

/* The postmaster accepts no connections while it waits. */
#define ANSWER_WAIT_MS		2000

#define LEAVE_HINT			"To take the server out of its cluster, run \"pg_leaderctl leave\"."

/* Reloads are numbered.  The launcher writes "refused" before "answered". */
typedef struct ReloadCheck
{
	pg_atomic_uint32 asked;
	pg_atomic_uint32 answered;
	pg_atomic_uint32 refused;
} ReloadCheck;

/* NULL while the postmaster has no shared memory. */
static ReloadCheck *volatile reload_check = NULL;

/* ----------
 * ALTER SYSTEM
 * ----------
 */

static void
check_alter_system(VariableSetStmt *change)
{
	const char *lost;

	/*
	 * PostgreSQL refuses these itself, and they must learn nothing of the
	 * files.
	 */
	if (!superuser() &&
		(change->name == NULL || pg_parameter_aclcheck(change->name, GetUserId(), ACL_ALTER_SYSTEM) != ACLCHECK_OK))
		return;
	lost = find_loss_by(change->name, change->kind == VAR_SET_VALUE ? ExtractSetVariableArgs(change) : NULL);
	if (lost == NULL)
		return;
	if (strcmp(lost, START_GUARD_LIBRARIES) == 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot remove pg_leader from %s", lost),
				 errdetail("This server is a member of a cluster with failover."),
				 errhint("Keep it in the list, as in \"SET %s = 'pg_stat_statements', 'pg_leader'\".  " LEAVE_HINT, lost)));
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot turn off or remove parameter \"%s\"", lost),
			 errdetail("This server is a member of a cluster with failover."),
			 errhint(LEAVE_HINT)));
}

static void
process_utility(Node *statement, const UtilityCall *call)
{
	if (IsA(statement, AlterSystemStmt))
		check_alter_system(((AlterSystemStmt *) statement)->setstmt);
	session_hook_run_utility(call);
}

/* ----------
 * Reloads
 * ----------
 */

/* Async-signal-safe.  Reloads must remain possible without a launcher. */
static bool
is_reload_refused(void)
{
	const struct timespec millisecond = {.tv_nsec = CLOCK_NS_PER_MS};
	ReloadCheck *check = reload_check;
	uint32		number;

	if (check == NULL || getpid() != PostmasterPid)
		return false;
	number = pg_atomic_add_fetch_u32(&check->asked, 1);
	worker_wake(WORKER_LAUNCHER);
	for (int waited = 0; waited < ANSWER_WAIT_MS && shared_state_worker_pid(WORKER_LAUNCHER) != 0 &&
		 pg_atomic_read_u32(&check->answered) != number; waited++)
		(void) nanosleep(&millisecond, NULL);
	pg_read_barrier();

	/* Without an answer, the launcher's last finding counts. */
	return pg_atomic_read_u32(&check->refused) != 0;
}

/* On SIGHUP: returns whether PostgreSQL's handler may see the signal. */
static bool
allows_reload(int signal_number)
{
	return !is_reload_refused();
}

long
start_guard_watch(void)
{
	static uint64 look_at_ns = 0;
	uint64		now_ns = clock_now_ns();
	uint32		number = pg_atomic_read_u32(&reload_check->asked);
	bool		is_asked = number != pg_atomic_read_u32(&reload_check->answered);
	const char *lost;
	char		note[SHARED_NOTE_SIZE] = "";

	if (!is_asked && now_ns < look_at_ns)
		return worker_timeout_ms(now_ns, look_at_ns);
	look_at_ns = now_ns + LOOK_INTERVAL_NS;
	lost = start_guard_find_loss();
	pg_atomic_write_u32(&reload_check->refused, lost != NULL);
	pg_write_barrier();
	pg_atomic_write_u32(&reload_check->answered, number);

	if (lost != NULL)
		snprintf(note, sizeof(note),
				 "This node would not survive a restart, and ignores reloads, as its configuration files have lost %s%s.",
				 strcmp(lost, START_GUARD_LIBRARIES) == 0 ? "pg_leader from " : "", lost);
	failover_note_set(NOTE_CONFIGURATION, note);
	if (lost != NULL && is_asked)
		ereport(WARNING,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("configuration files would disable pg_leader; no changes were applied"),
				 errdetail("Parameter \"%s\" is missing, or has a value with which this server cannot be a member.", lost),
				 errhint("Restore it, or the line that includes \"pg_leader.conf\", and reload again.  " LEAVE_HINT)));
	return worker_timeout_ms(now_ns, look_at_ns);
}

static void
request_memory(void)
{
	RequestAddinShmemSpace(sizeof(ReloadCheck));
}

static void
forget_memory(int code, Datum argument)
{
	reload_check = NULL;
}

static void
prepare_memory(void)
{
	ReloadCheck *check;
	bool		is_found;

	check = ShmemInitStruct("pg_leader reload check", sizeof(ReloadCheck), &is_found);
	pg_atomic_init_u32(&check->asked, 0);
	pg_atomic_init_u32(&check->answered, 0);
	pg_atomic_init_u32(&check->refused, 0);
	on_shmem_exit(forget_memory, (Datum) 0);
	reload_check = check;
	remember_essentials();
}

void
start_guard_install(void)
{
	session_hook_around_utility(process_utility);
	shmem_hook_on_request(request_memory);
	shmem_hook_on_startup(prepare_memory);
	signal_hook_filter(SIGHUP, allows_reload);
}
