/*-------------------------------------------------------------------------
 *
 * user.c
 *		Lets the commands work under any user ID, as a container may have.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <grp.h>
#include <unistd.h>

#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/user.h"
#include "common/string.h"

#define USUAL_NAME		"postgres"
#define NO_GROUP		65534

/* Made of preload/user_name.c. */
#define NAME_LIBRARY	"pg_leader_user_name.so"

static const char *chosen_role = NULL;
static const char *name_library = NULL;
static struct passwd nameless = {.pw_name = USUAL_NAME,.pw_gid = NO_GROUP,.pw_dir = "/"};

static bool
has_name(void)
{
	return getpwuid(geteuid()) != NULL;
}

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

static const char *
name_of_superuser(void)
{
	const char *path = variable("POSTGRES_USER_FILE");
	char	   *text = path && access(path, R_OK) == 0 ? ctl_file_read_input(path) : NULL;

	if (variable("POSTGRES_USER"))
		return pg_strdup(variable("POSTGRES_USER"));
	return text && pg_strip_crlf(text) > 0 ? text : USUAL_NAME;
}

/* The image sets PGUSER to the usual name for the sake of psql, so that value is not the user's choice. */
void
ctl_user_choose_role(void)
{
	const char *given = variable("PGUSER");

	if (!ctl_user_is_in_container() && has_name())
		return;

	/* libpq refuses TLS if it may not look for a certificate in the home. */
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

void
ctl_user_lend_name(const char *postgres)
{
	const char *resolved = realpath(postgres, NULL);
	char		directory[MAXPGPATH];

	if (has_name())
		return;
	get_pkglib_path(resolved ? resolved : postgres, directory);
	name_library = ctl_path(directory, NAME_LIBRARY);
}

void
ctl_user_preload_name(void)
{
	const char *others = variable("LD_PRELOAD");

	if (name_library && !(others && strstr(others, name_library)))
		setenv("LD_PRELOAD", others ? psprintf("%s:%s", others, name_library) : name_library, 1);
}
