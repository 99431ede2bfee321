/*-------------------------------------------------------------------------
 *
 * new_password.c
 *		Lets a node take up the password that a rotation of the secret has given the nodes' role.
 *
 * The postmaster calls this during a rejoin, so a problem with a file raises no error.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlogrecovery.h"
#include "auth/auth.h"
#include "common/atomic_file.h"
#include "common/connstr.h"
#include "common/node_password.h"
#include "failover/peer/new_password.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/client.h"
#include "utils/resowner.h"

#define LOGIN_LIMIT_NS	(5 * CLOCK_NS_PER_S)

/* Computes the password of the newest secret.  Returns false unless the secret is being rotated. */
static bool
make_password(char password[AUTH_PASSWORD_LENGTH + 1])
{
	static ResourceOwner spare = NULL;
	ResourceOwner owner = CurrentResourceOwner;
	bool		is_made;

	auth_reload(guc_secret_file, DEBUG1);
	if (owner == NULL && spare == NULL)
		spare = ResourceOwnerCreate(NULL, "pg_leader password");
	CurrentResourceOwner = owner != NULL ? owner : spare;
	is_made = auth_make_new_password(password);
	CurrentResourceOwner = owner;
	return is_made;
}

/* Returns the password file of primary_conninfo if it has only a line of pg_leaderctl, with another password. */
static const char *
find_outdated_file(const char *password)
{
	const char *path = connstr_value(PrimaryConnInfo, "passfile");
	int			fd = path != NULL ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC | PG_BINARY) : -1;
	char		text[MAXPGPATH] = {0};
	const char *end;

	if (fd < 0)
		return NULL;
	end = read(fd, text, sizeof(text) - 1) > 0 ? strchr(text, '\n') : NULL;
	close(fd);
	return end != NULL && end[1] == '\0' && strncmp(text, PASSWORD_LINE_START, strlen(PASSWORD_LINE_START)) == 0 &&
		strstr(text, password) == NULL ? path : NULL;
}

bool
new_password_is_pending(void)
{
	char		password[AUTH_PASSWORD_LENGTH + 1];

	return make_password(password) && find_outdated_file(password) != NULL;
}

static bool
is_accepted(const char *conninfo, const char *password)
{
	const char *keywords[] = {"dbname", "replication", "dbname", "target_session_attrs", "password", NULL};
	const char *values[] = {conninfo, "true", "replication", "any", password, NULL};
	Client		client = {
		.connection = PQconnectStartParams(keywords, values, true),
		.deadline_ns = clock_now_ns() + LOGIN_LIMIT_NS,
		.timeout_error = "the server did not answer in time"
	};
	volatile bool works = false;

	PG_TRY();
	{
		works = client_log_in(&client);
	}
	PG_FINALLY();
	{
		(void) client_close(&client);
	}
	PG_END_TRY();
	return works;
}

bool
new_password_adopt(const char *conninfo)
{
	char		password[AUTH_PASSWORD_LENGTH + 1];
	const char *path = make_password(password) ? find_outdated_file(password) : NULL;
	const char *line;
	const char *failed;

	if (path == NULL || !is_accepted(conninfo, password))
		return false;
	line = psprintf(PASSWORD_LINE_START "%s\n", password);
	failed = atomic_file_write(path, line, strlen(line), ATOMIC_FILE_CONCURRENT | ATOMIC_FILE_KEEP_MODE);
	if (failed != NULL)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not %s file \"%s\": %m", failed, path)));
	else
		ereport(LOG,
				(errmsg("node %d now logs in with the password of the new secret", guc_node_id)));
	return failed == NULL;
}
