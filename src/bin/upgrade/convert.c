/*-------------------------------------------------------------------------
 *
 * convert.c
 *		Runs initdb and pg_upgrade on the shadow, and completes their result.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/installation.h"
#include "bin/server/trial.h"
#include "bin/upgrade/upgrade.h"
#include "common/controldata_utils.h"
#include "common/own_files.h"
#include "common/string.h"
#include "pqexpbuffer.h"

#define OUTPUT_FILE			WORK_SCRATCH "/pg_upgrade.log"
#define REPORT_INTERVAL_US	INT64CONST(5000000)
#define EXCERPT_BYTES		1000
#define JOBS_MAX			8

/* The first version whose initdb turns data checksums on by default, and has an option against that. */
#define CHECKSUMS_VERSION	18

/* pg_dump locks all tables of a database at once.  The servers have room for 100 times this many locks. */
#define LOCKS_MIN			256
#define RELATIONS_PER_LOCK	25

#define TIMELINE_LENGTH		8

static void
run_program_or_fail(const char *const *arguments, int flags)
{
	char	   *output;

	if (!ctl_program_run(arguments, flags, &output))
		ctl_fail(psprintf("program \"%s\" has failed", arguments[0]), output, NULL);
}

/* The locale does not matter, because pg_upgrade gives each database its former one. */
void
ctl_upgrade_convert_begin(const Upgrade *upgrade)
{
	const CtlLocal *converted = ctl_upgrade_private_server(upgrade, WORK_CONVERTED);
	const CtlControl control = ctl_upgrade_control(upgrade->local);
	int64		segment = control.segment_bytes;
	bool		has_checksums = control.checksum_version != 0;
	const char *const arguments[] = {
		ctl_installation_program(converted, "initdb"), "--no-sync", "--no-locale", "--auth=trust",
		"-D", converted->data_directory, "-U", upgrade->owner, "-E", upgrade->encoding,
		psprintf("--wal-segsize=" INT64_FORMAT, segment / (1024 * 1024)),
		has_checksums ? "--data-checksums" : converted->version >= CHECKSUMS_VERSION ? "--no-data-checksums" : NULL,
		NULL
	};

	if (!ctl_upgrade_private_discard(upgrade))
		ctl_fail("cannot upgrade while temporary files of an earlier run are left", NULL, NULL);
	ctl_upgrade_tree_make(ctl_upgrade_path(upgrade, WORK_SCRATCH));
	run_program_or_fail(arguments, PROGRAM_HAS_CHILDREN);
	ctl_upgrade_private_configure(upgrade, converted);
}

/* ----------
 * pg_upgrade
 * ----------
 */

/* Prints the step at which pg_upgrade is, from the last line of its output.  Called while pg_upgrade runs. */
static bool
report_step(void *path)
{
	char	   *text = ctl_file_read(path, NULL);
	int			length = text ? (int) strlen(text) : 0;

	while (length > 0 && isspace((unsigned char) text[length - 1]))
		text[--length] = '\0';
	if (length > 0)
	{
		const char *line = strrchr(text, '\n') ? strrchr(text, '\n') + 1 : text;
		const char *padding = strstr(line, "  ");

		ctl_say("pg_upgrade: %.*s", (int) (padding ? padding - line : strlen(line)), line);
	}
	pg_free(text);
	return true;
}

/*
 * Appends to "excerpts" what the files below a directory of pg_upgrade's output say about its failure: the
 * lists of objects, and the errors in the logs.  The files themselves are about to be removed.
 */
static void
collect_errors(const char *directory, PQExpBuffer excerpts)
{
	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		const char *path = ctl_path(directory, *name);
		bool		is_list = pg_str_endswith(*name, ".txt");
		bool		is_log = pg_str_endswith(*name, ".log");
		bool		is_further_server_log = excerpts->len > 0 && strstr(*name, "_server");
		const char *filter[] = {"grep", "-m", "1", "-A", "8", "-E", "error:|ERROR:|FATAL:", path, NULL};
		const char *head[] = {"head", "-n", "20", path, NULL};
		char	   *text;

		if (ctl_file_exists(psprintf("%s/.", path)))
			collect_errors(path, excerpts);
		else if (is_list || (is_log && !is_further_server_log))
		{
			if (ctl_program_run(is_list ? head : filter, 0, &text))
				appendPQExpBuffer(excerpts, "\nFrom %s:\n%.*s", *name, EXCERPT_BYTES, text);
		}
	}
}

static void
report_failure(const Upgrade *upgrade, const CtlLocal *converted)
{
	const char *output = ctl_file_read(ctl_upgrade_path(upgrade, OUTPUT_FILE), NULL);
	PQExpBuffer excerpts = createPQExpBuffer();

	/* Leave out the steps that have succeeded. */
	while (output && strstr(output, " ok\n"))
		output = strstr(output, " ok\n") + strlen(" ok\n");
	collect_errors(ctl_local_data_file(converted, "pg_upgrade_output.d"), excerpts);
	ctl_fail("pg_upgrade has failed on a copy of the catalogs", psprintf("%s%s", output ? output : "", excerpts->data),
			 ctl_hint(HINT_CORRECT_IN_OLD_VERSION));
}

/* Passes on the warnings of a pg_upgrade that has succeeded, such as that of indexes which depend on Unicode. */
static void
report_warnings(const Upgrade *upgrade, const CtlLocal *converted)
{
	const char *sentinel = " warning\n";
	const char *output = ctl_file_read(ctl_upgrade_path(upgrade, OUTPUT_FILE), NULL);
	PQExpBuffer excerpts = createPQExpBuffer();

	if (!output || !strstr(output, sentinel))
		return;
	for (output = strstr(output, sentinel); output; output = strstr(output, sentinel))
	{
		output += strlen(sentinel);
		output += strspn(output, "\n");
		pg_log_warning("pg_upgrade says: %.*s", (int) strcspn(output, "\n"), output);
	}
	collect_errors(ctl_local_data_file(converted, "pg_upgrade_output.d"), excerpts);
	if (excerpts->len > 0)
		pg_log_warning_detail("%s", excerpts->data + strlen("\n"));
}

/* Runs pg_upgrade in WORK_SCRATCH, where it leaves some scripts. */
static void
run_pg_upgrade(const Upgrade *upgrade, const CtlLocal *shadow, const CtlLocal *converted)
{
	const char *options = psprintf("-c max_locks_per_transaction=%zu",
								   Max(LOCKS_MIN, upgrade->relations.count / RELATIONS_PER_LOCK));
	long		processors = sysconf(_SC_NPROCESSORS_ONLN);
	char	   *output_file = ctl_upgrade_path(upgrade, OUTPUT_FILE);
	const char *const arguments[] = {
		"/bin/sh", "-c", "cd \"${0%/*}\" && exec \"$@\" >\"$0\" 2>&1", output_file,
		ctl_installation_program(converted, "pg_upgrade"), "--link", "--no-sync", "--retain",
		psprintf("--jobs=%ld", Max(1, Min(processors, JOBS_MAX))), "-U", upgrade->owner, "-s", ctl_trial_directory(),
		"-b", shadow->bin_directory, "-d", shadow->data_directory, "-o", options,
		"-B", converted->bin_directory, "-D", converted->data_directory, "-O", options, NULL
	};

	/* pg_upgrade refuses a PGHOST that names another host. */
	ctl_program_set_variable("PGHOST", "");

	/* Its output is searched for English words. */
	ctl_program_set_variable("LC_ALL", "C");
	if (!ctl_program_watch(arguments, REPORT_INTERVAL_US, report_step, output_file))
		report_failure(upgrade, converted);
	report_warnings(upgrade, converted);
}

/* ----------
 * Its result
 * ----------
 */

/*
 * Puts the new database on the old timeline, with the old history.  pg_upgrade begins timeline 1 again, but
 * pg_leader_commit_outcome() reads the fate of earlier transactions from that history.
 */
static void
keep_timeline(const CtlLocal *shadow, const CtlLocal *converted)
{
	const char *old_segment = ctl_control_read(shadow).redo_segment;
	const char *new_segment = ctl_control_read(converted).redo_segment;
	const char *const arguments[] = {
		ctl_installation_program(converted, "pg_resetwal"),
		"-l", psprintf("%.*s%s", TIMELINE_LENGTH, old_segment, new_segment + TIMELINE_LENGTH),
		"-D", converted->data_directory, NULL
	};

	run_program_or_fail(arguments, 0);
	for (char **name = ctl_directory_list(ctl_local_data_file(shadow, "pg_wal")); *name; name++)
	{
		const char *path = ctl_path("pg_wal", *name);

		if (pg_str_endswith(*name, ".history"))
			ctl_upgrade_tree_copy(ctl_local_data_file(shadow, path), ctl_local_data_file(converted, path));
	}
}

/*
 * Passes on two values of the control file that pg_upgrade begins anew.  The pages of unlogged GiST indexes have their
 * positions from a counter, and a search in such an index might never end if that went back.  The nonce is the key of
 * the shared configuration (sql/sql_config_store.c).
 */
static void
keep_control_values(const CtlLocal *shadow, const CtlLocal *converted)
{
	uint64		counter = ctl_control_read_unlogged_counter(shadow);
	const char *nonce = ctl_control_read_nonce(shadow);
	ControlFileData *control;
	bool		is_sound;

	if (counter <= ctl_control_read_unlogged_counter(converted) &&
		memcmp(nonce, ctl_control_read_nonce(converted), MOCK_AUTH_NONCE_LEN) == 0)
		return;
	control = get_controlfile(converted->data_directory, &is_sound);
	if (!is_sound)
		pg_fatal("the control file in \"%s\" has an incorrect checksum", converted->data_directory);
	control->unloggedLSN = Max(control->unloggedLSN, counter);
	memcpy(control->mock_authentication_nonce, nonce, MOCK_AUTH_NONCE_LEN);
	update_controlfile(converted->data_directory, control, false);
}

void
ctl_upgrade_convert(const Upgrade *upgrade, const PGresult *slots)
{
	const CtlLocal *shadow = ctl_upgrade_private_server(upgrade, WORK_SHADOW);
	const CtlLocal *converted = ctl_upgrade_private_server(upgrade, WORK_CONVERTED);
	const char *control = ctl_local_data_file(shadow, CTL_CONTROL_FILE);
	const PGresult *extension = ctl_upgrade_early_extension_take(upgrade);
	pid_t		postmaster;

	run_pg_upgrade(upgrade, shadow, converted);

	/* pg_upgrade has renamed the control file, to disable the shadow. */
	ctl_file_rename(psprintf("%s.old", control), control);
	keep_timeline(shadow, converted);
	keep_control_values(shadow, converted);
	for (const OwnFile *file = own_files; file->path; file++)
	{
		if ((file->fates & UPGRADE_COPIES) != 0)
			ctl_upgrade_tree_copy(ctl_local_data_file(shadow, file->path), ctl_local_data_file(converted, file->path));
	}

	/*
	 * The server has to run even if there are no slots.  pg_resetwal leaves
	 * wal_level = minimal in the control file, with which no standby starts.
	 */
	postmaster = ctl_upgrade_private_start(upgrade, converted);
	ctl_upgrade_early_extension_create(upgrade, extension);
	ctl_upgrade_slots_create(upgrade, slots);
	ctl_upgrade_private_stop(upgrade, postmaster);
}
