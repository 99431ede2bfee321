/*-------------------------------------------------------------------------
 *
 * installation.c
 *		Finds the PostgreSQL programs that belong to a server of this host.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/output/hint.h"
#include "bin/server/installation.h"
#include "bin/server/local.h"

#define DEBIAN_PROGRAMS		"/usr/lib/postgresql/%d/bin"

/* Returns the major version of the program "postgres" in a directory, or 0 if it has no such program that works. */
static int
version_of_programs(const char *directory)
{
	const char *const arguments[] = {ctl_path(directory, "postgres"), "-V", NULL};
	char	   *output;

	if (!is_absolute_path(directory) || access(arguments[0], X_OK) != 0 ||
		!ctl_program_run(arguments, PROGRAM_C_LOCALE, &output))
		return 0;
	return (int) strtol(output + strcspn(output, "0123456789"), NULL, 10);
}

void
ctl_installation_find(CtlLocal *local, int version)
{
	const char *self = realpath("/proc/self/exe", NULL);
	char	   *places = psprintf(DEBIAN_PROGRAMS, version);

	if (!local->cluster)
		places = psprintf("%s:%s:%s", self ? ctl_path_parent(self) : "", getenv("PATH") ? getenv("PATH") : "", places);
	do
	{
		if (!places)
			ctl_fail(psprintf("could not find the programs of PostgreSQL%s", version ? psprintf(" %d", version) : ""),
					 NULL, ctl_hint(HINT_INSTALL_PROGRAMS));
		local->bin_directory = strsep(&places, ":");
		local->version = version_of_programs(local->bin_directory);
	} while (local->version == 0 || (version != 0 && local->version != version));

	/*
	 * pg_leaderctl is installed together with pg_leader's shared library, so
	 * its presence among these programs shows that the library is there too.
	 */
	if (!ctl_file_exists(ctl_installation_program(local, "pg_leaderctl")))
		ctl_fail(psprintf("pg_leader is not installed for the PostgreSQL in \"%s\"", local->bin_directory), NULL,
				 ctl_hint_with(HINT_INSTALL_EXTENSION, psprintf("%d", local->version)));
	ctl_user_lend_name();
}

void
ctl_installation_find_last_used(CtlLocal *local)
{
	const char *command = ctl_file_read(ctl_local_data_file(local, "postmaster.opts"), NULL);
	const char *arguments = command ? strstr(command, " \"") : NULL;
	char	   *directory = !command ? NULL :
	ctl_path_parent(pnstrdup(command, arguments ? (size_t) (arguments - command) : strcspn(command, "\n")));

	if (directory && version_of_programs(directory) == local->version)
		local->bin_directory = directory;
	else
		ctl_installation_find(local, local->version);
}

char *
ctl_installation_program(const CtlLocal *local, const char *name)
{
	return ctl_path(local->bin_directory, name);
}

bool
ctl_installation_run_controldata(const CtlLocal *local, char **output)
{
	const char *const arguments[] = {
		ctl_installation_program(local, "pg_controldata"), "-D", local->data_directory, NULL
	};

	ctl_program_set_variable("TZ", "UTC0");
	return ctl_program_run(arguments, PROGRAM_C_LOCALE, output);
}
