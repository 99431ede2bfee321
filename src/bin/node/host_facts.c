/*-------------------------------------------------------------------------
 *
 * host_facts.c
 *		Reads what a host shows of a database or a cluster, for the rules of host_rules.h.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <linux/magic.h>
#include <pwd.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "bin/cluster/roster.h"
#include "bin/lib/address.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/word_list.h"
#include "bin/node/found_data.h"
#include "bin/node/host_facts.h"
#include "bin/node/new_data.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/identity.h"
#include "bin/server/lock_files.h"
#include "bin/server/postmaster.h"
#include "common/mount_point.h"

/* How many levels below a mount point we look for a database.  Two cover paths such as 15/main and data/pgdata. */
#define VOLUME_DEPTH	2

/* The user IDs that packages get.  Any of them may have been that of postgres on another system. */
#define FIRST_PACKAGE_USER	100
#define LAST_PACKAGE_USER	999

#define LOOPBACK		"127.0.0.1"
#define PING_LIMIT_US	(2 * US_PER_S)

/* ----------
 * Data in other places
 * ----------
 */

/* Btrfs counts no subdirectories, but the size of a directory is twice the length of the names in it. */
static int64
measure_names(const char *directory, const struct stat *found)
{
	struct statfs volume;

	return statfs(directory, &volume) == 0 && (uint32) volume.f_type == BTRFS_SUPER_MAGIC ? found->st_size / 2 : -1;
}

static bool
is_unrelated(uid_t user)
{
	const struct passwd *account = getpwuid(user);

	return user != 0 && (user < FIRST_PACKAGE_USER || user > LAST_PACKAGE_USER) &&
		account && strcmp(account->pw_name, "postgres") != 0;
}

/* Returns whether a directory that could not be examined, as errno tells, may hold a database.  Warns if so. */
static bool
may_hide_database(const char *directory, int depth)
{
	static const char *const of_all_users[] = {"/tmp", "/var/tmp", "/dev/shm", NULL};
	static const char *const of_file_system[] = {"lost+found", ".snapshot", ".snapshots", NULL};
	int			error = errno;
	struct stat found;

	if (error == ELOOP || (error == EACCES && ctl_word_list_contains(strrchr(directory, '/') + 1, of_file_system)))
		return false;
	if (error == EACCES && stat(directory, &found) == 0 && found.st_uid != geteuid())
	{
		const ClosedDirectoryFacts facts = {
			.is_temporary = ctl_word_list_contains(ctl_path_parent(directory), of_all_users),
			.subdirectories = Max((int) found.st_nlink - 2, -1),
			.name_bytes = measure_names(directory, &found),
			.is_unrelated = is_unrelated(found.st_uid),
			.is_searched_below = depth > 0
		};

		if (!ctl_host_rules_may_hide_database(&facts))
			return false;
	}
	pg_log_warning("could not look for a database in \"%s\": %s", directory, strerror(error));
	pg_log_warning_hint("%s", ctl_hint(HINT_OPEN_OR_MOVE_DIRECTORY));
	return true;
}

/*
 * May there be a database in this directory, or up to "depth" levels below it?  Warns of one that is not a base
 * backup that this program has made.
 */
static bool
holds_database(const CtlLocal *local, const char *directory, int depth)
{
	CtlPresence version = ctl_file_look(ctl_path(directory, "PG_VERSION"));
	char	  **names;

	if (version == CTL_UNSEEN)
		return may_hide_database(directory, depth);
	if (version == CTL_PRESENT)
	{
		if (!ctl_new_data_is_clone(local, directory))
			pg_log_warning("there is a database in \"%s\", which is not PGDATA", directory);
		return true;
	}
	if (depth == 0)
		return false;
	if ((names = ctl_directory_try_list(directory)) == NULL)
		return may_hide_database(directory, depth);
	for (; *names; names++)
	{
		if (holds_database(local, ctl_path(directory, *names), depth - 1))
			return true;
	}
	return false;
}

/*
 * Does the path of the data directory have a link that leads nowhere, as into a volume that is not mounted?  With
 * "searches", a database in or near a directory above also counts: if PGDATA or the mount point was changed on all
 * nodes at once, the volumes only look empty.  Any mount point above PGDATA may be the volume, so each is searched.
 */
static bool
has_data_elsewhere(const CtlLocal *local, bool searches)
{
	for (const char *place = local->data_directory; strcmp(place, "/") != 0; place = ctl_path_parent(place))
	{
		if (ctl_file_read_link(place) && !ctl_file_exists(place))
		{
			pg_log_warning("the target of symbolic link \"%s\" is missing", place);
			return true;
		}
		if (searches && holds_database(local, place, mount_point_is(place) ? VOLUME_DEPTH : 0))
			return true;
	}
	return false;
}

/* ----------
 * The facts
 * ----------
 */

static bool
has_member_list(const char *directory)
{
	return ctl_file_exists(ctl_path(directory, STATE_MEMBERS_PREFIX "0")) ||
		ctl_file_exists(ctl_path(directory, STATE_MEMBERS_PREFIX "1"));
}

CtlRecoveryStage
ctl_host_facts_recovery(const CtlLocal *local)
{
	return ctl_rules_recovery_stage(ctl_file_read(ctl_local_data_file(local, RECOVERY_FILE), NULL),
									ctl_file_exists(ctl_local_data_file(local, "recovery.signal")),
									ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)));
}

HostFacts
ctl_host_facts_read(const CtlLocal *local, HostLook look)
{
	const CtlEditor *editor = ctl_local_editor(local);
	const char *usual_state = ctl_local_node_file(local, NODE_STATE);
	const char *state = ctl_editor_get(editor, "pg_leader.state_directory", "");
	HostFacts	facts = {
		.has_files = !ctl_new_data_has_room(local),
		.has_database = ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")),
		.is_fresh = ctl_new_data_is_fresh(local),
		.is_standby = ctl_local_is_standby(local),
		.is_unstarted = ctl_file_exists(ctl_local_data_file(local, JOIN_VERIFIED_FILE)),
		.is_recovered = ctl_host_facts_recovery(local) == RECOVERY_ACCEPTED,
		.is_half_replaced = ctl_new_data_is_interrupted(local),
		.is_configured = ctl_identity_node_id(local) >= 0,
		.has_failover = ctl_editor_get_boolean(editor, "pg_leader.failover", false) &&
		ctl_editor_get(editor, "pg_leader.cluster", "")[0] == '\0',
		.has_secret = ctl_file_exists(ctl_local_node_file(local, NODE_SECRET_FILE)),
		.has_join_file = ctl_file_exists(ctl_local_node_file(local, NODE_JOIN_FILE)),
		.has_state = ctl_file_exists(usual_state),
		.has_member_list = has_member_list(usual_state) || (is_absolute_path(state) && has_member_list(state)),
		.is_creating = ctl_file_exists(ctl_local_node_file(local, CREATING_FILE)),
		.is_joining = ctl_file_exists(ctl_local_node_file(local, JOINING_FILE))
	};

	if (!facts.has_files && !facts.is_half_replaced)
	{
		/* The line that preloads pg_leader may be missing with the data. */
		facts.is_configured = !local->has_copied_configuration && ctl_editor_get(editor, "pg_leader.node_id", NULL);
		facts.has_data_elsewhere = has_data_elsewhere(local, look == HOST_LOOK_AROUND);
	}
	facts.is_plain = look == HOST_LOOK_INTO_DATABASE && ctl_found_is_plain_primary(local);
	facts.is_unused = facts.is_plain && ctl_found_is_unused(local) && !ctl_found_may_have_standbys(local);
	facts.is_plain_standby = look == HOST_LOOK_INTO_DATABASE && ctl_found_is_plain_standby(local);
	return facts;
}

/* ----------
 * The refusals
 * ----------
 */

/*
 * To empty the data directory and name a join file is a usual repair.  The other forms of "setup" are repeated without
 * anybody looking.
 */
void
ctl_host_facts_check_loss(const CtlSetup *setup, const HostFacts *facts)
{
	const CtlLocalOptions *options = setup->options;
	const CtlLocal *local = setup->local;
	HostLoss	loss = ctl_host_rules_loss(facts);
	bool		is_known_lost = options->replace_data || options->replaced_id >= 0 || options->replaced_name;
	bool		is_routine = options->nodes || !options->secret_file;

	if (loss == HOST_LACKS_NOTHING || is_known_lost)
		return;
	if (loss == HOST_LACKS_VOLUME || is_routine)
		ctl_fail(psprintf("this host has been part of a cluster, but its data is missing from \"%s\"",
						  local->data_directory),
				 loss == HOST_LACKS_VOLUME ?
				 psprintf("The configuration in \"%s\" is that of a node.", local->config_directory) :
				 psprintf("Node directory \"%s\" belongs to a member.", local->node_directory),
				 ctl_hint(HINT_MOUNT_REPLACE_OR_START_OVER));
	ctl_say("this host has been part of a cluster, but its data is missing from \"%s\"", local->data_directory);
}

/*
 * A plain server often listens only at the loopback address, or at a Unix socket.  So all places are tried at which
 * the node would listen.  Servers that keep to their own addresses and sockets can share a port.
 */
void
ctl_host_facts_check_port(const CtlSetup *setup, const char *host, int port)
{
	const CtlLocal *local = setup->local;
	const CtlEditor *editor = ctl_local_editor(local);
	const char *addresses = ctl_setup_given(setup, "listen_addresses");
	const char *sockets = ctl_setup_given(setup, "unix_socket_directories");
	SimpleStringList places = {0};
	const LoginFailure *ping;

	if (!addresses)
		addresses = ctl_editor_get(editor, "listen_addresses", NULL);
	if (!sockets)
		sockets = ctl_editor_get(editor, "unix_socket_directories", ctl_setup_socket_directory());
	if (ctl_postmaster_is_running(local) && ctl_postmaster_port(local) == port)
		return;
	if (ctl_address_is_local(host))
		simple_string_list_append(&places, ctl_address_join(host, port));
	if (addresses ? ctl_address_is_covered(addresses, LOOPBACK) : !ctl_address_is_loopback(host))
		simple_string_list_append(&places, ctl_address_join(LOOPBACK, port));
	for (const SimpleStringListCell *cell = ctl_lock_files_sockets(local, sockets, port).head; cell; cell = cell->next)
	{
		if (ctl_file_is_in_reach(cell->val))
			simple_string_list_append(&places, ctl_address_join(ctl_path_parent(cell->val), port));
	}
	ping = ctl_roster_ping(&places, PING_LIMIT_US);
	for (const SimpleStringListCell *cell = places.head; cell; cell = cell->next, ping++)
	{
		if (CTL_ROSTER_RUNS(*ping))
			ctl_fail(psprintf("another server of this host runs at %s", cell->val),
					 psprintf("Its data directory is not \"%s\".", local->data_directory),
					 ctl_hint(HINT_NAME_SERVER_AT_PORT));
	}
}
