/*-------------------------------------------------------------------------
 *
 * user_name.c
 *		Gives the name "postgres" to a user ID that has none.
 *
 * A container may run under any ID, but initdb and "postgres --single" refuse to work without a
 * name, and peer authentication needs one too.  For such an ID, pg_leaderctl names this library in
 * the LD_PRELOAD of the programs that it starts (bin/lib/user.h).  Unlike nss_wrapper, it is in
 * every image that has pg_leader, and needs no writable file.
 *
 *-------------------------------------------------------------------------
 */
#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <unistd.h>

#define ENTRY_BYTES		16384

struct passwd *
getpwuid(uid_t user)
{
	static struct passwd entry;
	static char strings[ENTRY_BYTES];
	struct passwd *found = NULL;
	int			error = getpwuid_r(user, &entry, strings, sizeof(strings), &found);

	if (found != NULL || user != geteuid())
	{
		errno = error;
		return found;
	}
	entry.pw_name = entry.pw_gecos = "postgres";
	entry.pw_passwd = "*";
	entry.pw_uid = user;
	entry.pw_gid = getegid();
	entry.pw_dir = getenv("HOME") != NULL ? getenv("HOME") : "/";
	entry.pw_shell = "/bin/sh";
	return &entry;
}
