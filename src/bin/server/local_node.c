/*-------------------------------------------------------------------------
 *
 * local_node.c
 *		Lets a command that is given no server use the node of this host.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "bin/cluster/members.h"
#include "bin/lib/address.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/output/hint.h"
#include "bin/output/json_error.h"
#include "bin/process/child.h"
#include "bin/server/identity.h"
#include "bin/server/join_file.h"
#include "bin/server/local_node.h"
#include "bin/server/node_secrets.h"
#include "bin/server/postmaster.h"
#include "bin/server/stored_state.h"
#include "bin/server/tls.h"
#include "common/logging.h"
#include "common/remedy.h"
#include "common/start_lock.h"
#include "fe_utils/string_utils.h"
#include "utils/pidfile.h"

/* The least time to wait for the child process that reads a node's files. */
#define PATIENCE_MS		3000

/* The description of a local node, which the child process that has read its files sends to the parent. */
typedef struct HostNode
{
	uid_t		owner;
	int			node_id;		/* -1 if the server runs without pg_leader */
	int			port;
	bool		is_running;
	bool		is_plain;		/* it runs, and is not set up as a node */
	bool		is_upgrading;
	bool		is_recovering;
	CtlLocalState state;
	char		kept_data[MAXPGPATH];
	char		start_command[4 * MAXPGPATH];
	char		data_directory[MAXPGPATH];
	char		secret_file[MAXPGPATH];
	char		host[MAXPGPATH];	/* where to connect; usually a socket
									 * directory */
	char		address[MAXPGPATH]; /* the host at which other nodes reach it */
	char		login[8 * MAXPGPATH];
	char		servers[8 * MAXPGPATH]; /* HOST:PORT of other servers, each
										 * followed by a space */
} HostNode;

/* ----------
 * The child process that reads a node's files
 * ----------
 */

/* Adds HOST:PORT to the node's list of other servers, if there is room for it. */
static void
observe_server(HostNode *node, const char *server)
{
	if (strlen(node->servers) + strlen(server) + 1 < sizeof(node->servers))
		strlcat(node->servers, psprintf("%s ", server), sizeof(node->servers));
}

/*
 * Adds the other members to node->servers, from the stored member list numbered "file", which is 0 or 1.  A
 * node stores its membership in two such files.  The list may be outdated, but it only
 * suggests which servers to ask.
 */
static void
observe_members(HostNode *node, const CtlLocal *local, int file)
{
	const MemberList *list = ctl_stored_state_any_members(ctl_identity_state_directory(local), file);
	int			own_udp_port = ctl_identity_udp_port(local);

	for (int id = 0; list && id < list->membership.count; id++)
	{
		int			port = ctl_members_infer_port(list->addresses[id].port, own_udp_port, node->port);

		if (list->membership.members[id].role != RAFT_NODE_NONE && id != node->node_id && port > 0)
			observe_server(node, ctl_address_join(list->addresses[id].host, port));
	}
}

/* Adds the members whose ports the node has recorded.  Each line of that file has a host, a UDP and a TCP port. */
static void
observe_recorded(HostNode *node, const CtlLocal *local)
{
	for (char *rest = ctl_file_read(ctl_local_data_file(local, SERVER_LIST_FILE), NULL); rest;)
	{
		char	   *line = strsep(&rest, "\n");
		const char *host = strsep(&line, " ");
		int			udp_port = line ? (int) strtol(line, &line, 10) : 0;
		int			port = line ? (int) strtol(line, NULL, 10) : 0;

		if (port > 0 && (udp_port != ctl_identity_udp_port(local) || strcmp(host, node->address) != 0))
			observe_server(node, ctl_address_join(host, port));
	}
}

/*
 * Returns the shell command by which the caller can start the server.  It depends neither on PGDATA nor on PATH.
 * postmaster.opts begins with the path of the program that has last run.
 */
static char *
make_start_command(const CtlLocal *local, bool is_root)
{
	const char *last = ctl_file_read(ctl_local_data_file(local, "postmaster.opts"), NULL);
	const char *pg_ctl = last ? ctl_path(ctl_path_parent(pnstrdup(last, strcspn(last, "\"\n"))), "pg_ctl") : "";
	PQExpBuffer command = createPQExpBuffer();

	if (ctl_local_debian_unit(local))
		return psprintf("sudo systemctl start %s", ctl_local_debian_unit(local));
	if (local->cluster)
		return psprintf("pg_ctlcluster %s start", local->cluster);
	if (is_root)
		appendPQExpBuffer(command, "sudo -u %s ", ctl_user_find(geteuid())->pw_name);
	(void) appendShellStringNoError(command, access(pg_ctl, X_OK) == 0 ? pg_ctl : "pg_ctl");
	appendPQExpBufferStr(command, " start -D ");
	(void) appendShellStringNoError(command, local->config_directory);
	appendPQExpBufferStr(command, " -l ");
	(void) appendShellStringNoError(command, local->log_file);
	return command->data;
}

/*
 * Returns whether the node directory is a member's, but the data directory holds no database.  "setup" writes the join
 * file before it makes the database, and "upgrade" moves the database's files.
 */
static bool
lacks_data(const CtlLocal *local, const CtlJoinFile *file)
{
	const char *version = ctl_local_data_file(local, "PG_VERSION");

	return file->servers.head && !ctl_file_exists(version) &&
		!ctl_file_exists(ctl_local_node_file(local, CREATING_FILE)) &&
		!ctl_file_exists(ctl_local_data_file(local, UPGRADE_RECORD_FILE));
}

/* Fails for a node that has lost its configuration along with its data. */
static void
refuse_without_data(const CtlLocal *local)
{
	Finding		finding = finding_make(FINDING_NOT_CHECKED, FINDING_NO_NODE, "");
	RemedyPlace place = {.is_container = ctl_user_is_in_container()};

	finding.action = ACTION_RESTORE_DATA;
	ctl_fail(psprintf("data directory \"%s\" holds no database", local->data_directory),
			 psprintf("Node directory \"%s\" belongs to a member of a cluster.", local->node_directory),
			 remedy_text(&finding, &place));
}

char *
ctl_local_node_kept_data(const CtlLocal *local)
{
	char	   *plan = ctl_file_read(ctl_local_data_file(local, REJOIN_PLAN_FILE), NULL);
	char	   *rest = plan ? strstr(plan, KEPT_DATA_SENTINEL) : NULL;

	return rest ? strsep(&rest, "\n") + strlen(KEPT_DATA_SENTINEL) : NULL;
}

/* Has "recover" begun with this data, and has no new cluster accepted it yet?  init/recovery.h explains the files. */
static bool
is_recovering(const CtlLocal *local)
{
	const char *record = ctl_file_read(ctl_local_data_file(local, RECOVERY_FILE), NULL);

	return record && (record[0] == '\0' || !ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)));
}

static CtlLocalState
find_state(const CtlLocal *local, const CtlJoinFile *file, bool is_running)
{
	if (!is_running && lacks_data(local, file))
		return CTL_LOCAL_WITHOUT_DATA;
	if (!is_running)
		return start_lock_is_taken(local->data_directory) ? CTL_LOCAL_KEPT_STOPPED : CTL_LOCAL_STOPPED;
	return ctl_file_exists(ctl_local_data_file(local, REJOIN_PLAN_FILE)) ||
		ctl_file_exists(ctl_local_data_file(local, REINIT_REQUEST_FILE)) ? CTL_LOCAL_REJOINING : CTL_LOCAL_RUNNING;
}

/*
 * Fills in *node from the files of the server that "options" selects.  This runs in the child process, which
 * becomes the server's owner, and exits with an error if "setup" has not set up the server.  If the
 * user has not named the server, and it does not load pg_leader or "recover" has yet to make it a node, its node ID is
 * -1, and only its port, its data directory, its state, is_recovering, is_plain and, if that is true, its host are set.
 */
static void
describe(const CtlLocalOptions *options, bool is_named, HostNode *node)
{
	bool		is_root = geteuid() == 0;
	const CtlLocal *local = ctl_local_find_to_read(options);
	const CtlEditor *editor = ctl_local_editor(local);
	const CtlJoinFile *file = ctl_node_secrets_read(local);
	const char *tls = ctl_editor_get_boolean(editor, "pg_leader.witness", false) ?
	file->tls : ctl_editor_get(editor, "primary_conninfo", NULL);
	const char *kept_data;
	int			port;

	node->node_id = ctl_identity_node_id(local);
	node->port = ctl_postmaster_port(local);
	strlcpy(node->data_directory, local->data_directory, sizeof(node->data_directory));
	node->is_recovering = is_recovering(local);
	if (node->is_recovering && !is_named && (node->node_id < 0 || !file->password || !file->servers.head))
	{
		node->node_id = -1;
		return;
	}
	if (node->node_id < 0 && ctl_editor_get(editor, LEAVING_SETTING, NULL))
		node->state = CTL_LOCAL_LEAVING;
	if (is_named && node->state == CTL_LOCAL_LEAVING)
		ctl_fail(psprintf("the server in \"%s\" has begun to leave its cluster", local->data_directory), NULL,
				 ctl_hint(HINT_FINISH_LEAVE));
	if (node->node_id < 0 && lacks_data(local, file))
	{
		if (is_named)
			refuse_without_data(local);
		node->state = CTL_LOCAL_WITHOUT_DATA;
		(void) ctl_address_split(file->servers.head->val, &node->port);
		return;
	}
	if (!is_named && !ctl_editor_is_preloaded(editor) &&
		ctl_file_exists(ctl_path(local->config_directory, "postgresql.conf")))
	{
		/* With a join file, it is a node that has lost its configuration. */
		node->is_plain = !file->servers.head && ctl_postmaster_is_running(local);
		if (node->is_plain)
			strlcpy(node->host, ctl_postmaster_host(local), sizeof(node->host));
		return;
	}
	if (node->node_id < 0 || !file->password || !file->servers.head)
		pg_fatal("the server in \"%s\" has not been set up as a node, or has left its cluster",
				 local->data_directory);
	tls = ctl_tls_login_like(local, tls ? tls : "");

	/*
	 * An sslkey with a colon names an OpenSSL engine.  That is a library,
	 * which root must not load on another user's word.
	 */
	if (is_root && strchr(ctl_conninfo_get(tls, "sslkey"), ':'))
		pg_fatal("only the server's owner can use the OpenSSL engine of its sslkey");
	node->owner = geteuid();
	node->is_running = ctl_postmaster_is_running(local);
	node->state = find_state(local, file, node->is_running);
	if (node->state == CTL_LOCAL_REJOINING && (kept_data = ctl_local_node_kept_data(local)) != NULL)
		strlcpy(node->kept_data, kept_data, sizeof(node->kept_data));
	strlcpy(node->start_command, make_start_command(local, is_root), sizeof(node->start_command));
	node->is_upgrading = ctl_file_exists(ctl_local_data_file(local, UPGRADE_RECORD_FILE));
	strlcpy(node->secret_file, ctl_local_data_file(local, ctl_editor_get(editor, "pg_leader.secret_file", "")),
			sizeof(node->secret_file));
	strlcpy(node->host, ctl_postmaster_host(local), sizeof(node->host));
	strlcpy(node->address, ctl_address_split(file->servers.head->val, &port), sizeof(node->address));
	if (strlcpy(node->login,
				connstr_add(psprintf("%s user=" NODE_ROLE " dbname=postgres", tls), "password", file->password),
				sizeof(node->login)) >= sizeof(node->login))
		pg_fatal("primary_conninfo is too long");
	if (!node->is_running)
	{
		char	   *directories = pg_strdup(ctl_editor_get(editor, "unix_socket_directories", DEFAULT_PGSOCKET_DIR));

		strlcpy(node->host, directories[0] == '/' ? strsep(&directories, ",") : node->address, sizeof(node->host));
	}
	for (const SimpleStringListCell *cell = file->servers.head->next; cell; cell = cell->next)
		observe_server(node, cell->val);
	observe_recorded(node, local);
	observe_members(node, local, 0);
	observe_members(node, local, 1);
}

/*
 * Returns the description of a local server, or NULL if the caller cannot use that server.  A child process
 * reads the files, with a time limit, so that a hanging disk does not hold up the command.  The child's errors
 * are shown only if the user has named the server.
 */
static HostNode *
examine(const Ctl *ctl, const CtlLocalOptions *options, bool is_named)
{
	HostNode   *node = pg_malloc0(sizeof(HostNode));
	struct pollfd answer = {.events = POLLIN};
	size_t		length = 0;
	ssize_t		more = 1;
	int			ends[2];
	pid_t		child;

	if (pipe(ends) != 0 || (child = ctl_child_fork(SIGKILL)) < 0)
		pg_fatal("could not start a process: %m");
	if (child == 0)
	{
		if (!is_named)
		{
			(void) dup2(open("/dev/null", O_WRONLY), STDERR_FILENO);
			ctl_json_error_disable();
		}
		describe(options, is_named, node);
		_exit(write(ends[1], node, sizeof(*node)) == sizeof(*node) ? 0 : 1);
	}
	close(ends[1]);
	answer.fd = ends[0];
	while (more > 0 && poll(&answer, 1, (int) Max(ctl->limit_us / 1000, PATIENCE_MS)) > 0)
	{
		more = read(ends[0], (char *) node + length, sizeof(*node) - length);
		length += Max(more, 0);
	}
	close(ends[0]);
	ctl_child_give_up(child);
	if (length == sizeof(*node))
		return node;
	pg_free(node);
	return NULL;
}

/* ----------
 * Choosing the node
 * ----------
 */

/*
 * Returns the description of the node that has this data or configuration directory, which may be NULL.
 * Returns NULL if there is no usable node, or if the user has chosen a port or socket directory other than the
 * node's.  A server that runs without pg_leader is noted in ctl->plain_data, unless the user's choice rules it
 * out.  Of several, the one at libpq's port is preferred.
 */
static HostNode *
try_directory(Ctl *ctl, const char *directory)
{
	const CtlServers *servers = ctl->servers;
	CtlLocalOptions options = {.directory = directory};
	HostNode   *node = directory && directory[0] != '\0' ? examine(ctl, &options, false) : NULL;
	bool		is_at_port = node && node->port == strtol(servers->list->port, NULL, 10);

	if (!node || (servers->has_port && !is_at_port))
		return NULL;

	/* Without its configuration, the socket directory is not known. */
	if (node->state == CTL_LOCAL_WITHOUT_DATA && node->node_id < 0)
		ctl->local_state = node->state;
	if (servers->has_host && strcmp(node->host, servers->list->host) != 0)
		return NULL;
	if (node->state == CTL_LOCAL_LEAVING)
		ctl->local_state = node->state;
	if (node->is_recovering && is_at_port)
		ctl->is_recovering = true;
	if (node->is_plain && (is_at_port || !ctl->plain_data))
	{
		ctl->plain_data = node->data_directory;
		ctl->plain_port = node->port;
	}
	return node->node_id >= 0 && (is_at_port || !servers->has_host) ? node : NULL;
}

/* Returns the data directory that the lock file of a socket names, or NULL if the file cannot be read. */
static char *
read_socket_lock(const char *path)
{
	char	   *rest = pg_malloc0(2 * MAXPGPATH + 1);
	char	   *line = NULL;
	int			fd = open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW);

	if (fd < 0)
		return NULL;
	if (read(fd, rest, 2 * MAXPGPATH) > 0)
	{
		for (int number = 0; number < LOCK_FILE_LINE_DATA_DIR; number++)
			line = strsep(&rest, "\n");
	}
	close(fd);
	return line;
}

/*
 * Returns the directories of Debian's clusters, and of the servers that have a socket in the directory
 * "sockets".
 */
static SimpleStringList
list_directories(const char *sockets)
{
	SimpleStringList directories = ctl_local_list_debian();

	for (char **name = ctl_directory_try_list(sockets); name && *name; name++)
	{
		const char *directory = fnmatch(".s.PGSQL.*.lock", *name, 0) == 0 ?
		read_socket_lock(ctl_path(sockets, *name)) : NULL;

		if (directory)
			simple_string_list_append(&directories, directory);
	}
	return directories;
}

/*
 * Returns the only usable node of this host.  Returns NULL if there is none, or with a warning if there are
 * several.
 */
static HostNode *
find_only_node(Ctl *ctl)
{
	SimpleStringList directories = list_directories(ctl->servers->list->host);
	HostNode   *found = NULL;

	for (const SimpleStringListCell *cell = directories.head; cell; cell = cell->next)
	{
		HostNode   *node = try_directory(ctl, cell->val);

		if (node && found && !ctl_path_leads_to(node->data_directory, found->data_directory))
		{
			pg_log_warning("this host has several nodes");
			pg_log_warning_hint("%s", ctl_hint(HINT_CHOOSE_LOCAL_SERVER));
			ctl->plain_data = NULL;
			return NULL;
		}
		found = node ? node : found;
	}
	return found;
}

/*
 * Describes the server that has this data directory, or returns NULL.  Unless it is a Debian cluster, only PGDATA can
 * lead to a configuration that is kept elsewhere.
 */
static HostNode *
examine_running(Ctl *ctl, const char *data_directory)
{
	CtlLocalOptions options = {.directory = data_directory};
	HostNode   *node = examine(ctl, &options, false);

	options.directory = getenv("PGDATA");
	if (node || !options.directory || options.directory[0] == '\0')
		return node;
	node = examine(ctl, &options, false);
	return node && ctl_path_leads_to(node->data_directory, data_directory) ? node : NULL;
}

/*
 * Returns whether no process listens at the server's socket, so that its lock file was left by a server that
 * was killed.  A server that merely hangs does not count, as it is still the one that the user means.
 */
static bool
is_left_over(const CtlServer *server)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int			fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	bool		is_refused;

	if (fd < 0)
		return false;
	snprintf(address.sun_path, sizeof(address.sun_path), "%s/.s.PGSQL.%s", server->host, server->port);
	is_refused = connect(fd, (struct sockaddr *) &address, sizeof(address)) != 0 &&
		(errno == ECONNREFUSED || errno == ENOENT);
	close(fd);
	return is_refused;
}

/* Returns the local node that the command is to use, or NULL if it is to connect as any client does. */
static HostNode *
find_node(Ctl *ctl)
{
	const CtlServer *server = ctl->servers->list;
	const char *lock;
	HostNode   *node;

	if (ctl->local->directory || ctl->local->cluster)
	{
		if (!(node = examine(ctl, ctl->local, true)))
			exit(CTL_USAGE);
		return node;
	}
	if (ctl->count > 1 || server->hostaddr || server->host[0] != '/')
		return NULL;
	lock = psprintf("%s/.s.PGSQL.%s.lock", server->host, server->port);

	/*
	 * Prefer the server at libpq's socket, if it is a node.  If it runs
	 * without pg_leader, look further: Debian creates a server at the default
	 * port, which may have been left running beside the node.
	 */
	if (access(lock, F_OK) == 0)
	{
		const char *data_directory = read_socket_lock(lock);

		node = data_directory ? examine_running(ctl, data_directory) : NULL;
		if (!node || node->port != strtol(server->port, NULL, 10))
		{
			if (!is_left_over(server))
				return NULL;
		}
		else if (node->node_id >= 0)
		{
			strlcpy(node->host, server->host, sizeof(node->host));
			return node;
		}
	}
	node = try_directory(ctl, getenv("PGDATA"));
	return node ? node : find_only_node(ctl);
}

/*
 * Returns one way to connect to the node: at "host", with the connection parameters in "login", and as the
 * operating system's user "user", where 0 means the present one.  If that way fails, "next" is tried.
 */
static CtlServer *
make_route(const char *host, const HostNode *node, const char *login, uid_t user, const CtlServer *next)
{
	CtlServer  *route = ctl_servers_make(host, psprintf("%d", node->port));

	route->node_id = node->node_id;
	route->login = login;
	route->user = user;
	route->route = next;
	return route;
}

SimpleStringList
ctl_local_node_find(Ctl *ctl)
{
	CtlServers *servers = ctl->servers;
	HostNode   *node = find_node(ctl);
	const char *database = servers->has_database ? NULL : "dbname=postgres";
	CtlServer  *routes = NULL;
	SimpleStringList others = {0};

	if (!node)
		return others;
	ctl->plain_data = NULL;
	ctl->is_recovering = node->is_recovering;
	ctl->is_upgrading = node->is_upgrading;
	ctl->local_state = node->state;
	ctl->kept_data = node->kept_data[0] != '\0' ? node->kept_data : NULL;
	ctl->start_command = node->start_command;
	ctl->node_login = node->login;
	ctl->node_user = geteuid() == 0 ? node->owner : 0;

	/*
	 * Build the list of ways to connect, from the last one to be tried to the
	 * first.  The last resort is a login over TCP with the database role that
	 * the nodes use among themselves, since a superuser may need a password
	 * that is not stored anywhere.
	 */
	if (!servers->has_user && !servers->has_database)
	{
		routes = make_route(node->address, node, node->login, ctl->node_user, NULL);
		routes->identity = psprintf("pg_leader_node_id() = %d", node->node_id);
	}

	/*
	 * Also try the role with the name of the server's owner.  That is the
	 * superuser of data that was created elsewhere, and of a witness, a node
	 * without data, that pg_leader 0.4 has made.
	 */
	if (!servers->has_user && ctl_user_chosen_role())
		routes = make_route(node->host, node,
							connstr_add(database ? database : "", "user", ctl_user_find(node->owner)->pw_name),
							ctl->node_user, routes);
	if (ctl->node_user != 0)
		routes = make_route(node->host, node, database, servers->has_user ? ctl->node_user : 0, routes);
	routes = make_route(node->host, node, database, servers->has_user ? 0 : ctl->node_user, routes);
	servers->list = make_route(node->host, node, NULL, 0, routes);
	servers->count = ctl->count = 1;
	ctl->nodes->server = servers->list;
	ctl->local_node = ctl->nodes;

	for (char *rest = node->servers; rest && *rest != '\0';)
	{
		const char *server = strsep(&rest, " ");

		if (!simple_string_list_member(&others, server))
			simple_string_list_append(&others, server);
	}
	return others;
}

void
ctl_local_node_find_members(Ctl *ctl, SimpleStringList others)
{
	if (ctl_members_find(ctl) || !others.head || ctl->nodes->state == CTL_ANSWERED)
		return;
	for (const SimpleStringListCell *cell = others.head; cell; cell = cell->next)
	{
		int			port;
		const char *host = ctl_address_split(cell->val, &port);

		(void) ctl_members_add_server(ctl, host, port);
	}
	(void) ctl_members_find(ctl);
}

static bool
is_same_file(const char *one, const char *other)
{
	struct stat of_one;
	struct stat of_other;

	return stat(one, &of_one) == 0 && stat(other, &of_other) == 0 &&
		of_one.st_dev == of_other.st_dev && of_one.st_ino == of_other.st_ino;
}

const char *
ctl_local_node_find_user_of(const Ctl *ctl, const char *secret_file)
{
	const char *sockets = ctl->servers->list->host;
	SimpleStringList directories = list_directories(sockets && sockets[0] == '/' ? sockets : DEFAULT_PGSOCKET_DIR);
	char	   *beside = make_absolute_path(secret_file);

	/*
	 * Also try the data directory that the secret file's path suggests.  By
	 * default, the directory of the secret file has the name of its data
	 * directory plus a suffix.
	 */
	if (beside)
		get_parent_directory(beside);
	if (beside && strrchr(beside, '.'))
		simple_string_list_append(&directories, pnstrdup(beside, strrchr(beside, '.') - beside));
	if (getenv("PGDATA"))
		simple_string_list_append(&directories, getenv("PGDATA"));
	for (const SimpleStringListCell *cell = directories.head; cell; cell = cell->next)
	{
		CtlLocalOptions options = {.directory = cell->val};
		const HostNode *node = cell->val[0] != '\0' ? examine(ctl, &options, false) : NULL;

		if (node && is_same_file(node->secret_file, secret_file))
			return cell->val;
	}
	return NULL;
}
