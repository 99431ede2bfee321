/*-------------------------------------------------------------------------
 *
 * server_needs.c
 *		Applies the table of needed settings to a server with failover, or a witness.
 *
 * Runs in the postmaster, the launcher, the failover worker and backends.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog.h"
#include "common/needed_settings.h"
#include "common/server_files.h"
#include "common/shared_config.h"
#include "common/string.h"
#include "failover/commit/server_needs.h"
#include "failover/commit/server_settings.h"
#include "failover/guard/config_lines.h"
#include "failover/guard/ignored_libraries.h"
#include "failover/guard/preload_keeper.h"
#include "failover/guard/setting_status.h"
#include "failover/server/restart.h"
#include "failover/slots/slot_label.h"
#include "failover/slots/slot_store.h"
#include "failover/slots/slot_table.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/server_slot.h"
#include "internals/session_hook.h"
#include "internals/setting_info.h"
#include "internals/shmem_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/worker.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#define WORKERS_SETTING		"max_worker_processes"

/* The environment variable that passes the number of all libraries' workers through exec(). */
#define WORKERS_VARIABLE	"PG_LEADER_WORKERS"

#define LOOK_INTERVAL_NS	(3 * CLOCK_NS_PER_S)

/* The postmaster sets these, and all other processes inherit them. */
static NeedFacts start_facts;
static bool is_restart;
static bool demands_all_workers = false;

/* For each row of the table, the value that the command line has given, or NULL. */
static List *arguments = NIL;

/* ----------
 * Facts and values
 * ----------
 */

static int
count_nodes_with_data(const RaftMembership *membership)
{
	return membership_count_wanted(membership, RAFT_NODE_VOTER) +
		membership_count_wanted(membership, RAFT_NODE_REPLICA);
}

static bool
may_lack_hook_runner(void)
{
	return guc_on_leader_change[0] == '\0' && !demands_all_workers;
}

/* Adds the replication slots that recovery is going to load to the NeedFacts.  pg_leader's own are temporary. */
static void
count_stored_slots(void *argument)
{
	NeedFacts  *facts = argument;
	List	   *names = slot_label_list_slots();
	SlotList	listed;
	ListCell   *cell;

	slot_store_load(&listed);
	foreach(cell, names)
	{
		const char *name = lfirst(cell);

		facts->slots += strcmp(name, WAL_SLOT_NAME) != 0 && strcmp(name, SLOT_HOLD_NAME) != 0;
		for (int i = 0; i < listed.count; i++)
		{
			if (strcmp(NameStr(listed.slots[i].entry.name), name) == 0)
				facts->has_logical_slot |= COMPAT_SLOTS_NEED_LOGICAL_LEVEL && slot_is_logical(&listed.slots[i].entry);
		}
	}
}

/* Returns the facts that a start would find now.  Not for the postmaster. */
static NeedFacts
present_facts(void)
{
	ServerSlots slots = server_slot_read_all();
	NeedFacts	facts = start_facts;

	facts.senders = count_nodes_with_data(&members_current()->membership);
	facts.may_lack_worker = may_lack_hook_runner();
	facts.slots = 0;
	facts.has_logical_slot = false;
	for (int i = 0; i < slots.count; i++)
	{
		facts.slots += slots.items[i].is_persistent;
		facts.has_logical_slot |= COMPAT_SLOTS_NEED_LOGICAL_LEVEL &&
			slots.items[i].is_persistent && OidIsValid(slots.items[i].database);
	}
	return facts;
}

/* Returns the value that a setting gets from the command line, or else from the lines before "end"; or its default. */
static const char *
configured_value(const NeededSetting *setting, const ConfigVariable *first, const ConfigVariable *end)
{
	int			row = (int) (setting - needed_settings);
	const char *value = row < list_length(arguments) ? list_nth(arguments, row) : NULL;

	if (value == NULL)
		value = config_lines_find_value(first, end, setting->name);
	return value != NULL ? value : setting->by_default;
}

/* Returns whether these lines set wal_level to minimal, and also turn on something that needs a higher level. */
static bool
has_conflict_with_minimal(const ConfigVariable *first)
{
	static const char *const users[] = {"archive_mode", "summarize_wal"};

	if (pg_strcasecmp(configured_value(needed_settings_find("wal_level"), first, NULL), "minimal") != 0)
		return false;
	for (int i = 0; i < lengthof(users); i++)
	{
		const char *value = config_lines_find_value(first, NULL, users[i]);
		bool		is_on;

		if (config_lines_are_outranked(users[i]))
			value = GetConfigOption(users[i], false, false);
		if (value != NULL && (!parse_bool(value, &is_on) || is_on))
			return true;
	}
	return strtol(configured_value(needed_settings_find("max_wal_senders"), first, NULL), NULL, 0) > 0;
}

/* Reads the files into a new memory context, and switches to that.  Returns false if they contain errors. */
static bool
begin_reading(ConfigVariable **first)
{
	MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext, "pg_leader needed settings",
												ALLOCSET_DEFAULT_SIZES));
	return config_lines_read(first, NULL);
}

bool
server_needs_prevent_start(void)
{
	MemoryContext previous = CurrentMemoryContext;
	ConfigVariable *first;
	bool		is_refused = begin_reading(&first) && has_conflict_with_minimal(first);

	MemoryContextDelete(MemoryContextSwitchTo(previous));
	return is_refused;
}

/* ----------
 * A running server
 * ----------
 */

/* Returns a clause if these lines have a wal_level that is too low for the slots, and no start would correct it. */
static const char *
find_slot_obstacle(const ConfigVariable *first, const NeedFacts *facts)
{
	const NeededSetting *level = needed_settings_find("wal_level");
	const char *problem = needed_settings_judge(level, configured_value(level, first, NULL), facts).problem;
	NeedFacts	stored = {0};

	if (problem == NULL || !facts->has_logical_slot)
		return NULL;

	/* A start knows a slot to be logical only if that slot fails over. */
	return server_slot_attempt(count_stored_slots, &stored) != NULL || !stored.has_logical_slot ? problem : NULL;
}

const char *
server_needs_find_slot_obstacle(void)
{
	NeedFacts	facts = present_facts();
	ConfigVariable *first;

	return facts.has_logical_slot && config_lines_read(&first, NULL) ? find_slot_obstacle(first, &facts) : NULL;
}

/* Returns the finding about the unsuitable values among these lines.  Its text is empty if there are none. */
static PostedNote
describe_lines(const ConfigVariable *first)
{
	NeedFacts	facts = present_facts();
	PostedNote	note = {.code = FINDING_SETTING_CORRECTED,.text = ""};
	const char *fatal = find_slot_obstacle(first, &facts);
	const char *names = NULL;
	const char *ignored;

	if (fatal != NULL)
	{
		note.code = FINDING_START_PREVENTED;
		note.text = psprintf("This node would not survive a restart, as in its configuration %s.", fatal);
		return note;
	}

	/* A node that would not start overrides nothing. */
	if (failover_note_read(NOTE_START).sentence[0] != '\0' || has_conflict_with_minimal(first))
		return note;
	for (const NeededSetting *setting = needed_settings; setting->name != NULL; setting++)
	{
		const char *problem = needed_settings_judge(setting, configured_value(setting, first, NULL), &facts).problem;

		if (problem == NULL)
			continue;
		names = names == NULL ? setting->name : psprintf("%s, %s", names, setting->name);

		/* A note has no room for the problems of several settings. */
		note.text = note.text[0] == '\0' ? psprintf("This node overrides its configuration, in which %s.", problem) :
			psprintf("This node overrides its configuration of %s.", names);
	}

	/* A witness has no use for other libraries. */
	if (names == NULL && !guc_witness && (ignored = ignored_libraries_describe(first)) != NULL)
	{
		note.code = FINDING_LIBRARY_IGNORED;
		note.text = ignored;
	}
	return note;
}

/* Posts that finding.  Whoever misses a library after a restart looks into the log, so it is named there too. */
static void
report_lines(const ConfigVariable *first)
{
	PostedNote	note = describe_lines(first);

	if (note.code == FINDING_LIBRARY_IGNORED && failover_note_read(NOTE_NEEDED_SETTINGS).code != note.code)
		ereport(WARNING,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("a library in shared_preload_libraries is ignored"),
				 errdetail_internal("%s", note.text),
				 errhint("Give the whole list to \"pg_leaderctl config set\".")));
	failover_note_post(NOTE_NEEDED_SETTINGS, note);
}

long
server_needs_watch(void)
{
	static uint64 look_at_ns = 0;
	static TimestampTz known_reload = 0;
	uint64		now_ns = clock_now_ns();

	if (now_ns >= look_at_ns || known_reload != PgReloadTime)
	{
		MemoryContext previous = CurrentMemoryContext;
		ConfigVariable *first;

		look_at_ns = now_ns + LOOK_INTERVAL_NS;
		known_reload = PgReloadTime;

		/* Files that have lost pg_leader have a finding of their own. */
		if (begin_reading(&first) && failover_note_read(NOTE_CONFIGURATION).sentence[0] == '\0')
			report_lines(first);
		MemoryContextDelete(MemoryContextSwitchTo(previous));
	}
	return worker_timeout_ms(now_ns, look_at_ns);
}

/* Raises an error if ALTER SYSTEM sets an unsuitable value, or by RESET replaces a suitable one with such a value. */
static void
check_alter_system(VariableSetStmt *change)
{
	NeedFacts	facts = present_facts();
	ConfigVariable *first;
	ConfigVariable *automatic;
	bool		is_read = config_lines_read(&first, &automatic);

	/* A start can do without a free replication slot, but a clone cannot. */
	facts.slots++;
	for (const NeededSetting *setting = needed_settings; setting->name != NULL; setting++)
	{
		NeedVerdict verdict = {NULL};

		if (change->name != NULL && pg_strcasecmp(change->name, setting->name) != 0)
			continue;
		if (change->kind == VAR_SET_VALUE)
			verdict = needed_settings_judge(setting, ExtractSetVariableArgs(change), &facts);
		else if (is_read &&
				 needed_settings_judge(setting, configured_value(setting, first, NULL), &facts).problem == NULL)
			verdict = needed_settings_judge(setting, configured_value(setting, first, automatic), &facts);
		if (verdict.problem != NULL)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("cannot change the configuration of a node so that %s", verdict.problem),
					 errdetail("%s", setting->reason),
					 setting->is_removed ? 0 : errhint("%s", verdict.hint)));
	}
}

static void
process_utility(Node *statement, const UtilityCall *call)
{
	VariableSetStmt *change = preload_keeper_permitted_change(statement);

	if (change != NULL)
		check_alter_system(change);
	session_hook_run_utility(call);
}

/* ----------
 * The start
 * ----------
 */

/* Returns whether an environment variable lists a name.  A space follows each name there. */
static bool
is_listed(const char *variable, const char *name)
{
	const char *names = getenv(variable);

	return names != NULL && strcasestr(psprintf(" %s", names), psprintf(" %s ", name)) != NULL;
}

/* Returns whether a trial start has a value from option --set or the shared configuration, which it is to test. */
static bool
is_on_trial(const char *name)
{
	const char *file = setting_info_find(name).source_file;

	return is_listed(TRIAL_VARIABLE, name) || is_listed(SHARED_WINNERS_VARIABLE, name) ||
		(getenv(SHARED_TRIAL_VARIABLE) != NULL && file != NULL && pg_str_endswith(file, "/" SHARED_CONFIG_FILE));
}

/*
 * Returns whether a recovery target is known to be a leftover, because the node has run, and so renewed its state file,
 * since the target was written.  Whoever gives one to a stopped or restored server does not want replay to pass it.
 */
static bool
is_leftover_target(const char *name)
{
	const char *file = setting_info_find(name).source_file;
	struct stat written;
	struct stat state;

	return access(BACKUP_LABEL_FILE, F_OK) != 0 && errno == ENOENT && file != NULL && stat(file, &written) == 0 &&
		stat(psprintf("%s/" STATE_FILE_NAME, guc_state_directory), &state) == 0 && written.st_mtime < state.st_mtime;
}

/*
 * Returns whether a start may correct a setting.  A lack of workers or of replication slots is harmless, so no real
 * start is refused for that.
 */
static bool
may_correct(const NeededSetting *setting, bool is_member)
{
	if (getenv(RESTART_TRIAL_VARIABLE) != NULL)
		return true;
	if (getenv(TRIAL_VARIABLE) != NULL && is_on_trial(setting->name))
		return false;
	return is_restart || setting->rule == NEED_WORKERS || setting->rule == NEED_SLOTS ||
		(is_member && (setting->rule != NEED_NO_TARGET || is_leftover_target(setting->name)));
}

static NeedVerdict
judge_at_start(const NeededSetting *setting)
{
	return needed_settings_judge(setting, GetConfigOption(setting->name, true, false), &start_facts);
}

/* Corrects or refuses the present value of a setting, if it is unsuitable. */
static void
correct(const NeededSetting *setting, bool is_member)
{
	NeedVerdict verdict = judge_at_start(setting);
	const char *role = guc_witness ? "pg_leader.witness" : "pg_leader.failover";

	if (verdict.problem == NULL)
		return;
	if (!may_correct(setting, is_member))
		ereport(FATAL,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("%s is on, but %s", role, verdict.problem),
				 errdetail("%s", setting->reason),
				 errhint("%s", verdict.hint)));
	ereport(WARNING,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("ignoring setting \"%s\" because %s is on", setting->name, role),
			 errdetail("%s  The server uses \"%s\" instead.", setting->reason, verdict.correction),
			 errhint("%s", verdict.hint)));
	SetConfigOption(setting->name, verdict.correction, PGC_POSTMASTER, PGC_S_OVERRIDE);
}

/*
 * Judges max_worker_processes again when all libraries have registered their workers.  It is too late to raise it
 * then, so the start is repeated with what is now known.
 */
static void
recount_workers(void)
{
	const NeededSetting *setting = needed_settings_find(WORKERS_SETTING);

	start_facts.workers = Max(start_facts.workers, worker_count_needed_slots());
	setting_status_remember_needs(&start_facts);
	if (judge_at_start(setting).problem == NULL)
		return;
	if (!may_correct(setting, true))
		correct(setting, true);
	if (getenv(TRIAL_VARIABLE) != NULL ||
		setenv(WORKERS_VARIABLE, psprintf("%d", start_facts.workers), 1) != 0)
		return;
	if (!is_restart)
		server_settings_forget_start();
	restart_server();
}

static void
gather_start_facts(const RaftMembership *membership)
{
	const char *counted = getenv(WORKERS_VARIABLE);
	const ErrorData *error = server_slot_attempt(count_stored_slots, &start_facts);

	if (error != NULL)
		ereport(WARNING,
				(errmsg("could not count the replication slots: %s", error->message)));
	start_facts.is_witness = guc_witness;
	start_facts.has_checksums = DataChecksumsEnabled();
	start_facts.senders = count_nodes_with_data(membership);
	start_facts.may_lack_worker = may_lack_hook_runner();

	/*
	 * A trial start waits for recount_workers(), in order to name the exact
	 * number.
	 */
	if (getenv(TRIAL_VARIABLE) == NULL)
		start_facts.workers = counted != NULL ? (int) strtol(counted, NULL, 10) : worker_count_least_slots();
	(void) unsetenv(WORKERS_VARIABLE);
}

void
server_needs_demand_all_workers(void)
{
	demands_all_workers = true;
}

void
server_needs_install(const RaftMembership *membership, bool is_member)
{
	is_restart = server_settings_is_restart();
	gather_start_facts(membership);
	for (const NeededSetting *setting = needed_settings; setting->name != NULL; setting++)
	{
		SettingInfo info = setting_info_find(setting->name);
		MemoryContext previous = MemoryContextSwitchTo(TopMemoryContext);

		arguments = lappend(arguments,
							info.source == PGC_S_ARGV ? pstrdup(GetConfigOption(setting->name, false, false)) : NULL);
		MemoryContextSwitchTo(previous);
		correct(setting, is_member);

		/*
		 * Of a setting that a reload can change, only the default is
		 * suitable.
		 */
		if (guc_failover && info.exists &&
			(setting->rule == NEED_DEFAULT || (setting->rule != NEED_ANY && info.context == PGC_SIGHUP)))
			SetConfigOption(setting->name, setting->by_default, PGC_POSTMASTER, PGC_S_OVERRIDE);
	}
	shmem_hook_on_request(recount_workers);
	session_hook_around_utility(process_utility);
}
