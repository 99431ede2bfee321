/*-------------------------------------------------------------------------
 *
 * host_files.c
 *		Checks that this host has the programs, files and libraries that the server's settings name.
 *
 * A standby does not archive, and few clients log in there, so without this check a lack would show
 * only after its promotion.  The calling process descends from the postmaster, and so has the user,
 * the environment and the working directory with which the server runs its commands.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failover/fit/fit_list.h"
#include "failover/fit/host_files.h"
#include "failover/fit/shell_needs.h"
#include "failover/slots/slot_plugins.h"
#include "internals/setting_info.h"
#include "utils/guc.h"
#include "utils/varlena.h"

/* Linux reads this many bytes of a script's "#!" line. */
#define FIRST_LINE_SIZE		256

/* What kind of thing the value of a setting names. */
typedef enum Naming
{
	NAMES_COMMAND,
	NAMES_HOOK,					/* a command that does not run in the server's
								 * environment */
	NAMES_FILE,
	NAMES_DIRECTORY,
	NAMES_LIBRARIES,
	NAMES_PLUGINS				/* libraries in $libdir/plugins */
} Naming;

/*
 * The settings that are checked. ssl_cert_file is not among them, because failover/compare examines
 * the certificate's contents.
 */
static const struct
{
	const char *name;
	Naming		naming;
	const char *unless_off;		/* a setting whose value "off" disables this
								 * one; or NULL */
}			settings[] = {

	{"archive_command", NAMES_COMMAND, "archive_mode"},
	{"archive_library", NAMES_LIBRARIES, "archive_mode"},
	{"restore_command", NAMES_COMMAND},
	{"archive_cleanup_command", NAMES_COMMAND},
	{"recovery_end_command", NAMES_COMMAND},
	{"pg_leader.on_leader_change", NAMES_HOOK},
	{"ssl_passphrase_command", NAMES_COMMAND, "ssl"},
	{"ssl_key_file", NAMES_FILE, "ssl"},
	{"ssl_ca_file", NAMES_FILE, "ssl"},
	{"ssl_crl_file", NAMES_FILE, "ssl"},
	{"ssl_crl_dir", NAMES_DIRECTORY, "ssl"},
	{"ssl_dh_params_file", NAMES_FILE, "ssl"},
	{"krb_server_keyfile", NAMES_FILE},
	{"hba_file", NAMES_FILE},
	{"pg_leader.secret_file", NAMES_FILE},
	{"log_directory", NAMES_DIRECTORY, "logging_collector"},
	{"shared_preload_libraries", NAMES_LIBRARIES},
	{"session_preload_libraries", NAMES_LIBRARIES},
	{"local_preload_libraries", NAMES_PLUGINS},
	{"oauth_validator_libraries", NAMES_LIBRARIES}
};

/*
 * The next four functions return NULL if something can be used, and otherwise a phrase that says why
 * not, and that can follow the word "which" in a message.
 */

/*
 * Checks that "path" exists, is a directory or not as required, and can be accessed in "mode".
 * Returns the problem as a phrase, or NULL if there is none.  With "as_other_user", a lack of
 * permission is no problem, because the user who will run the command may well have it.
 */
static const char *
judge_path(const char *path, bool is_directory, int mode, bool as_other_user)
{
	struct stat found;

	if (stat(path, &found) != 0)
	{
		if (errno == ENOENT || errno == ENOTDIR)
			return "does not exist";
		return as_other_user ? NULL : psprintf("cannot be used: %m");
	}
	if (S_ISDIR(found.st_mode) != is_directory)
		return is_directory ? "is not a directory" : "is a directory";
	return as_other_user || access(path, mode) == 0 ? NULL : psprintf("cannot be used: %m");
}

/*
 * Searches the PATH in need->search_path for the program need->name, and sets *path to the file that a
 * shell would run.  Returns NULL if there is one, and otherwise the problem as a phrase.  An empty
 * entry of PATH means the working directory.
 */
static const char *
search_program(const ShellNeed *need, const char **path)
{
	char	   *rest = pstrdup(need->search_path);
	const char *directory;

	while ((directory = strsep(&rest, ":")) != NULL)
	{
		*path = psprintf("%s/%s", directory[0] != '\0' ? directory : ".", need->name);
		if (judge_path(*path, false, X_OK, need->as_other_user) == NULL)
			return NULL;
	}
	return "is not in the server's PATH";
}

static const char *judge_program(const ShellNeed *need, bool with_interpreter);

/*
 * If the program at "path" is a script, checks that the interpreter in its "#!" line can be run.
 * Returns the problem as a phrase, or NULL.  A script is often copied to a new host without its
 * interpreter.
 */
static const char *
judge_interpreter(const ShellNeed *script, const char *path)
{
	char		line[FIRST_LINE_SIZE] = "";
	int			fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	char	   *rest = line + strlen("#!");
	ShellNeed	need = {.as_other_user = script->as_other_user};
	const char *problem;
	bool		is_script = fd >= 0 && read(fd, line, sizeof(line) - 1) > 0 && strncmp(line, "#!", strlen("#!")) == 0;

	if (fd >= 0)
		close(fd);
	if (!is_script)
		return NULL;
	line[strcspn(line, "\n")] = '\0';
	rest += strspn(rest, " \t");
	need.name = strsep(&rest, " \t");
	if (need.name[0] != '/')
		return NULL;
	if (strcmp(need.name, "/usr/bin/env") == 0 && rest != NULL && rest[0] != '\0' && strpbrk(rest, " \t/-=") == NULL)
	{
		need.name = rest;
		if ((need.search_path = script->search_path) == NULL)
			return NULL;
	}
	problem = judge_program(&need, false);
	return problem != NULL ? psprintf("is a script for \"%s\", which %s", need.name, problem) : NULL;
}

/*
 * Checks that a program can be run, and with "with_interpreter" its interpreter too.  Returns the
 * problem as a phrase, or NULL.
 */
static const char *
judge_program(const ShellNeed *need, bool with_interpreter)
{
	const char *path = need->name;
	const char *problem = strchr(path, '/') == NULL ? search_program(need, &path) :
	judge_path(path, false, X_OK, need->as_other_user);

	return problem == NULL && with_interpreter ? judge_interpreter(need, path) : problem;
}

/* Adds a finding to "found" if the program, file or directory that a setting needs cannot be used. */
static void
check_need(FitList *found, const char *setting, const ShellNeed *need)
{
	bool		is_program = need->kind == SHELL_NEEDS_PROGRAM;
	bool		is_directory = need->kind == SHELL_NEEDS_DIRECTORY;
	const char *problem = is_program ? judge_program(need, true) :
	judge_path(need->name, is_directory, is_directory ? X_OK : R_OK, need->as_other_user);

	if (problem != NULL)
		fit_list_add(found, is_program ? FINDING_PROGRAM_MISSING : FINDING_FILE_MISSING, FIT_RANKED, need->name,
					 psprintf("%s needs %s \"%s\", which %s", setting,
							  is_program ? "program" : is_directory ? "directory" : "file", need->name, problem));
}

/*
 * Adds a finding to "found" for each library in a setting's comma-separated value that is not
 * installed.  "directory" is put before names without a slash.  A value with a syntax error is
 * skipped, since the server itself refuses it.
 */
static void
check_libraries(FitList *found, const char *setting, const char *value, const char *directory)
{
	List	   *names;
	ListCell   *cell;

	if (!SplitDirectoriesString(pstrdup(value), ',', &names))
		return;
	foreach(cell, names)
	{
		const char *name = lfirst(cell);

		if (!slot_plugins_is_installed(strchr(name, '/') != NULL ? name : psprintf("%s%s", directory, name)))
			fit_list_add(found, FINDING_LIBRARY_MISSING, FIT_RANKED, name,
						 psprintf("%s needs library \"%s\", which is not installed", setting, name));
	}
}

/* Returns the value of a setting, or "" if this version of PostgreSQL has no such setting. */
static const char *
value_of(const char *name)
{
	const char *value = GetConfigOption(name, true, false);

	return value != NULL ? pstrdup(value) : "";
}

/*
 * Returns the file that a value of krb_server_keyfile names, or "" if there is none to check.  The
 * default value is not checked, because most hosts lack that file.  Nor is a keytab whose prefix names
 * another type than "FILE:".
 */
static const char *
keytab_path(const char *value)
{
	if (value[0] == '\0' || setting_info_find("krb_server_keyfile").source == PGC_S_DEFAULT)
		return "";
	if (strncmp(value, "FILE:", strlen("FILE:")) == 0)
		return value + strlen("FILE:");
	return strchr(value, ':') == NULL ? value : "";
}

/*
 * Returns the value of a setting, or "" if the server does not use it, for example because the setting
 * "unless_off" is off.
 */
static const char *
value_in_use(const char *name, const char *unless_off)
{
	if (unless_off != NULL && strcmp(value_of(unless_off), "off") == 0)
		return "";
	if (strcmp(name, "archive_command") == 0 && value_of("archive_library")[0] != '\0')
		return "";
	return strcmp(name, "krb_server_keyfile") == 0 ? keytab_path(value_of(name)) : value_of(name);
}

void
host_files_check(FitList *found)
{
	for (size_t i = 0; i < lengthof(settings); i++)
	{
		const char *name = settings[i].name;
		const char *value = value_in_use(name, settings[i].unless_off);
		Naming		naming = settings[i].naming;
		ShellNeed	path = {naming == NAMES_FILE ? SHELL_NEEDS_FILE : SHELL_NEEDS_DIRECTORY, value};
		const ShellNeed *need = &path;

		if (value[0] == '\0')
			continue;
		if (naming == NAMES_LIBRARIES || naming == NAMES_PLUGINS)
		{
			check_libraries(found, name, value, naming == NAMES_PLUGINS ? "$libdir/plugins/" : "");
			continue;
		}
		if (naming == NAMES_COMMAND || naming == NAMES_HOOK)
			need = shell_needs_find(value, naming == NAMES_COMMAND ? environ : NULL);
		for (; need != NULL; need = need->next)
			check_need(found, name, need);
	}
}
