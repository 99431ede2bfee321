/*-------------------------------------------------------------------------
 *
 * cluster_fixture.h
 *		Stand-ins for the cluster of a host, and for the parts of "setup", "reinit" and "leave" that only configure.
 *
 * The primary is node 0 on host "h0".  It is on timeline 3 of cluster 7, which has replaced cluster 6.  Its
 * tablespace with OID 9 is in "$HOST/far9", and so on.
 *
 * For one source file of a program only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CLUSTER_FIXTURE_H
#define CLUSTER_FIXTURE_H

#include "bin/join/clone_plan.h"
#include "bin/join/inherit.h"
#include "bin/node/base_backup.h"
#include "bin/node/http_address.h"
#include "bin/node/name.h"
#include "bin/node/setup.h"
#include "bin/node/udp_check.h"
#include "catalog/catversion.h"
#include "common/relpath.h"
#include "host_fixture.h"

#define NODE(id, rest)	"answer member_by_id(" #id ") with " NODE_ROW(id) rest
#define NODE_ROW(id)	"node_id=" #id ",address=h" #id ":5433,wanted_role=voter,"
#define IS_DOWN			"is_leader=f,reachable=f"
#define IS_UP			"is_leader=f,reachable=t"

/* The files of an upgrade that has been interrupted. */
#define UPGRADING		"create data/" UPGRADE_RECORD_FILE

/* The steps that make a plain standby, and those that make it node 1. */
#define A_STANDBY \
	"create data/PG_VERSION", "create data/postgresql.conf", "create data/standby.signal", \
	"create data/base/1/1259 with text old", "create data/pg_tblspc/", \
	"create data/pg_wal/00000003.history with text 1\t0/1000\n2\t0/2000\n", "write control file of database 42", \
	STATE "shut down in recovery", "Latest checkpoint's TimeLineID=3", "Latest checkpoint location=0/2800", \
	"Latest checkpoint's NextOID=20000", "answer messages_of_member with reachable=t,is_self=t,messages_received=1", \
	"answer add_node with node_id=5", "answer wal_segment_size with setting=4096"
#define A_NODE \
	A_STANDBY, "configure shared_preload_libraries = 'pg_leader'", "configure pg_leader.node_id = 1", \
	"configure pg_leader.port = 5433", "configure pg_leader.failover = on", \
	"configure pg_leader.secret_file = '../node/secret'", "configure pg_leader.state_directory = '../node/state'", \
	"create node/secret with text hush", "write state of cluster 7, node 1, roles voter voter voter", \
	"create data/" TIMELINE_FILE " with text 3", "create data/" OWNER_FILE " with text 7 1 1"

static CtlPrimary *
make_primary(void)
{
	CtlPrimary *primary = pg_malloc0(sizeof(CtlPrimary));

	primary->host = "h0";
	primary->port = 5432;
	primary->name = "h0:5432";
	primary->system_identifier = "42";
	primary->node_id = holds("plain primary") ? -1 : 0;
	primary->timeline = (uint32) strtoul(fact("timeline of the primary", "3"), NULL, 10);
	primary->history = "1\t0/1000\n2\t0/2000\n";
	primary->owner = "7 8 9 6";
	primary->connection = TO_PRIMARY;
	if (holds("primary's WAL"))
		primary->configuration = make_rows(psprintf("kind=path,name=pg_wal,value=%s", fact("primary's WAL", NULL)));
	return primary;
}

CtlPrimary *
ctl_primary_find_for_join(const Ctl *ctl, const CtlJoinFile *file, const char *tls)
{
	return make_primary();
}

CtlPrimary *
ctl_primary_find_for_standby(const Ctl *ctl, const CtlLocal *local, PGconn *own, const CtlWait *wait,
							 char **problems)
{
	*problems = pg_strdup("");
	event("search");
	return holds("no primary") ? NULL : make_primary();
}

PGconn *
ctl_primary_connect(const CtlLocal *local, const CtlPrimary *primary)
{
	return holds("primary is down") ? NULL : TO_PRIMARY;
}

const char *
ctl_primary_show(const CtlPrimary *primary, const char *name)
{
	return fact(psprintf("%s of the primary", name), "");
}

PGconn *
ctl_primary_connect_as_receiver(const CtlLocal *local)
{
	return ctl_primary_connect(local, NULL);
}

char *
ctl_primary_read(const CtlPrimary *primary, const char *name, size_t *length)
{
	if (strcmp(name, UNPUBLISHED_FILE) == 0)
		return holds("unpublished primary") ? pg_strdup("77\nh9:5432\n") : NULL;
	if (length)
		*length = CTL_CONTROL_SIZE - holds("short control file");
	return pg_malloc0(CTL_CONTROL_SIZE);
}

int
PQsocket(const PGconn *conn)
{
	return -1;
}

CtlJoinFile *
ctl_join_file_read(const char *path)
{
	static CtlJoinFile file = {.cluster_name = "test",.secret = "hush",.secret_length = 4,.password = "word"};

	return &file;
}

/* The part of "setup --secret-file" that follows its reading of the options. */
static inline CtlExit
ctl_commands_join(Ctl *ctl)
{
	CtlLocalOptions options = *ctl->local;

	options.secret_file = "given";
	ctl->local = &options;
	ctl_commands_join_with(ctl_setup_begin(ctl), ctl_join_file_read(NULL));
	return CTL_YES;
}

char *
ctl_address_of_socket(int fd)
{
	return pg_strdup("h1");
}

void
ctl_setup_choose_address(CtlSetup *setup, const char *default_host)
{
	setup->host = fact("own host", "h1");
	setup->pg_port = 5432;
	setup->udp_port = (int) strtol(fact("--udp-port", "5433"), NULL, 10);
}

void
ctl_http_choose_address(CtlSetup *setup, const CtlPrimary *primary)
{
	setup->http_address = "";
}

void
ctl_udp_check_sending(const CtlPrimary *primary, const CtlSetup *setup, int fd)
{
}

void
ctl_udp_check_receiving(const CtlPrimary *primary, const CtlSetup *setup, int fd)
{
}

void
ctl_inherit_cluster_settings(const CtlSetup *setup, const CtlPrimary *primary, CtlEditor *editor)
{
}

CtlEditor *
ctl_inherit_configuration(const CtlSetup *setup, const CtlPrimary *primary)
{
	return ctl_local_editor(setup->local);
}

SimpleStringList
ctl_inherit_files_of_source(const CtlLocal *local, const CtlPrimary *primary)
{
	SimpleStringList none = {0};

	return none;
}

CtlPrimary *
ctl_clone_find_standby(const CtlSetup *setup, const CtlPrimary *primary)
{
	CtlPrimary *standby = make_primary();

	standby->name = "h2:5432";
	return holds("standby nearby") ? standby : NULL;
}

void
ctl_setup_configure(const CtlSetup *setup, CtlEditor *editor)
{
}

void
ctl_setup_update(CtlSetup *setup)
{
	setup->is_update = true;
}

void
ctl_setup_plan_secrets(const CtlSetup *setup)
{
}

void
ctl_setup_verify(CtlSetup *setup, const char *control)
{
	ctl_trial_run(setup->local, control, &setup->options->settings);
}

bool
ctl_setup_raise_limits(CtlLocal *local, const CtlPrimary *primary, CtlEditor *editor, const char *path)
{
	if (primary || !holds("limits are too low"))
		return false;
	ctl_editor_set_in(editor, path, "max_connections", "200", 0);
	return true;
}

PGconn *
ctl_setup_await(const CtlSetup *setup, bool as_node, const char *goal, CtlReached reached, void *about)
{
	return TO_OWN;
}

void
ctl_setup_await_peers(PGconn *connection)
{
}

void
ctl_name_check(const CtlSetup *setup, PGconn *connection, bool keeps_members)
{
}

void
ctl_name_replace_stale(const CtlSetup *setup, PGconn *primary)
{
}

void
ctl_name_store(const CtlSetup *setup, PGconn *connection, PGconn *other, bool has_moved)
{
}

/* Plays pg_basebackup, which refuses a directory that is not empty. */
static void
fill(const char *directory, const char *file)
{
	if (pg_check_dir(directory) > 1)
		pg_fatal("directory \"%s\" exists but is not empty", directory);
	take_step(psprintf("create %s/%s with text new", directory, file));
}

bool
ctl_base_backup_run(const char *program, const CloneCommand *command, PGconn *source, const char **stall)
{
	const char *copy = NULL;
	const char *value;

	*stall = NULL;
	event("clone");
	for (const char *const *argument = command->arguments; *argument; argument++)
	{
		if ((value = after(*argument, "--pgdata=")) != NULL)
		{
			fill(copy = value, "base/1/1259");
			take_step(psprintf("create %s/pg_tblspc/", copy));
		}
		if ((value = after(*argument, "--waldir=")) != NULL)
		{
			fill(value, "000000030000000000000009");
			take_step(psprintf("link %s/pg_wal to %s", copy, value));
		}
		if ((value = after(*argument, expand("--tablespace-mapping=$HOST/far"))) != NULL)
		{
			fill(strchr(value, '=') + 1, TABLESPACE_VERSION_DIRECTORY "/5/2619");
			take_step(psprintf("link %s/pg_tblspc/%s to %s", copy, up_to(value, "="), behind(value, "=")));
		}
	}
	take_step(psprintf("create %s/PG_VERSION", copy));
	take_step(psprintf("create %s/global/1262 with text new", copy));
	take_step(psprintf("create %s/notes with text the primary's", copy));
	event("end of clone");
	return !holds("clone fails");
}

#endif							/* CLUSTER_FIXTURE_H */
