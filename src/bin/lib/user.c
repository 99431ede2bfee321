/*-------------------------------------------------------------------------
 *
 * user.c
 *		Lets the commands work under any user ID, as a container may have.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <dlfcn.h>
#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/output/hint.h"
#include "common/string.h"
#include "pqexpbuffer.h"

#define USUAL_NAME		"postgres"
#define NO_GROUP		65534

/* With this in LD_PRELOAD, a program looks users up in the file that NSS_WRAPPER_PASSWD names. */
#define NAME_LIBRARY	"libnss_wrapper.so"

static const char *chosen_role = NULL;
static const char *passwd_file = NULL;	/* file for nss_wrapper, or NULL */
static struct passwd nameless = {.pw_name = USUAL_NAME,.pw_gid = NO_GROUP,.pw_dir = "/"};

static bool
has_name(void)
{
	return getpwuid(geteuid()) != NULL;
}

/* Returns the value of an environment variable, or NULL if it is unset or empty. */
static const char *
variable(const char *name)
{
	const char *value = getenv(name);

	return value && value[0] != '\0' ? value : NULL;
}

bool
ctl_user_is_in_container(void)
{
	return variable("PG_LEADER_NODES") != NULL;
}

/* Returns the name of the database superuser, from the variables of the official PostgreSQL image. */
static const char *
name_of_superuser(void)
{
	const char *path = variable("POSTGRES_USER_FILE");
	char	   *text = path && access(path, R_OK) == 0 ? ctl_file_read_input(path) : NULL;

	if (variable("POSTGRES_USER"))
		return pg_strdup(variable("POSTGRES_USER"));
	return text && pg_strip_crlf(text) > 0 ? text : USUAL_NAME;
}

/*
 * Sets PGUSER to the superuser's name in a container, or for a user ID without a name, unless the user has
 * chosen a role.  In a container, PGUSER=postgres does not count as a choice, since the image sets that for the
 * sake of psql.
 */
void
ctl_user_choose_role(void)
{
	const char *given = variable("PGUSER");

	if (!ctl_user_is_in_container() && has_name())
		return;

	/*
	 * Replace a home directory that this user cannot enter.  libpq refuses
	 * TLS if it is not allowed to look for a certificate there.
	 */
	if (variable("HOME") && access(variable("HOME"), X_OK) != 0 && errno == EACCES)
		setenv("HOME", "/", 1);
	if (variable("PGSERVICE") || (given && (!ctl_user_is_in_container() || strcmp(given, USUAL_NAME) != 0)))
		return;
	chosen_role = name_of_superuser();
	setenv("PGUSER", chosen_role, 1);
}

const char *
ctl_user_chosen_role(void)
{
	return chosen_role;
}

const struct passwd *
ctl_user_find(uid_t user)
{
	const struct passwd *entry = getpwuid(user);

	nameless.pw_uid = user;
	return entry ? entry : &nameless;
}

bool
ctl_user_take_groups(const struct passwd *entry)
{
	return (entry == &nameless ? setgroups(0, NULL) : initgroups(entry->pw_name, entry->pw_gid)) == 0;
}

/*
 * Returns a directory that only this user can change, for the substitute of /etc/passwd that gives this user
 * ID a name, and creates it if need be.  The file has to outlast this command, as a server goes on using it.
 * A container's root may be read-only, and /tmp with it, but every container has a /dev/shm of its own.
 */
static char *
make_private_directory(void)
{
	const char *const places[] = {variable("TMPDIR"), "/dev/shm", "/tmp"};

	for (size_t i = 0; i < lengthof(places); i++)
	{
		char	   *path;
		struct stat found;

		if (!places[i] || !is_absolute_path(places[i]))
			continue;
		path = psprintf("%s/pg_leader.user.%lu", places[i], (unsigned long) geteuid());
		(void) mkdir(path, S_IRWXU);
		if (lstat(path, &found) == 0 && S_ISDIR(found.st_mode) && found.st_uid == geteuid() &&
			(found.st_mode & (S_IWGRP | S_IWOTH)) == 0 && access(path, W_OK | X_OK) == 0)
			return path;
	}
	ctl_fail(psprintf("could not create a file that gives user ID %lu a name", (unsigned long) geteuid()), NULL,
			 ctl_hint(HINT_SET_TMPDIR));
}

/* Appends a user's line in the format of /etc/passwd. */
static void
append_user(PQExpBuffer text, const char *name, uid_t user, gid_t group, const char *home, const char *shell)
{
	appendPQExpBuffer(text, "%s:x:%lu:%lu::%s:%s\n", name, (unsigned long) user, (unsigned long) group,
					  home && !strpbrk(home, ":\n") ? home : "/", shell);
}

/*
 * Writes the file in which nss_wrapper looks up all users, and returns its path.  The file has the users of
 * /etc/passwd, and then this process's ID with the name "postgres".  Commands that run at the same time write
 * the same text, each by way of a file of its own.
 */
static char *
write_passwd_file(void)
{
	char	   *path = ctl_path(make_private_directory(), "passwd");
	char	   *new_path = psprintf("%s.%d", path, (int) getpid());
	PQExpBuffer text = createPQExpBuffer();
	FILE	   *system_file = fopen("/etc/passwd", "r");
	const struct passwd *entry;

	while (system_file && (entry = fgetpwent(system_file)) != NULL)
		append_user(text, entry->pw_name, entry->pw_uid, entry->pw_gid, entry->pw_dir,
					entry->pw_shell ? entry->pw_shell : "");
	if (system_file)
		fclose(system_file);
	append_user(text, USUAL_NAME, geteuid(), getegid(), variable("HOME"), "/bin/sh");
	ctl_file_write_bytes(new_path, text->data, text->len, S_IRUSR | S_IWUSR);
	ctl_file_rename(new_path, path);
	return path;
}

void
ctl_user_lend_name(void)
{
	void	   *library;

	if (has_name() || passwd_file)
		return;

	/* The dynamic linker would only warn of a missing library, and go on. */
	library = dlopen(NAME_LIBRARY, RTLD_LAZY | RTLD_LOCAL);
	if (!library)
		ctl_fail(psprintf("user ID %lu has no name", (unsigned long) geteuid()),
				 psprintf("PostgreSQL needs a name, and the library that would provide one cannot be loaded: %s.",
						  dlerror()), ctl_hint(HINT_INSTALL_NSS_WRAPPER));
	(void) dlclose(library);
	passwd_file = write_passwd_file();
}

void
ctl_user_preload_name(void)
{
	const char *others = variable("LD_PRELOAD");

	if (!passwd_file)
		return;
	setenv("NSS_WRAPPER_PASSWD", passwd_file, 1);

	/* nss_wrapper does nothing unless it has a file of groups too. */
	setenv("NSS_WRAPPER_GROUP", ctl_file_exists("/etc/group") ? "/etc/group" : DEVNULL, 1);
	if (!others || !strstr(others, NAME_LIBRARY))
		setenv("LD_PRELOAD", others ? psprintf("%s:" NAME_LIBRARY, others) : NAME_LIBRARY, 1);
}
