/*-------------------------------------------------------------------------
 *
 * test_join.c
 *		Unit tests of what "pg_leaderctl setup" keeps, replaces and refuses.
 *
 * If this broke, the command would set aside a database that is in use, let a server with other commits into the
 * cluster, or take the vote from a member that still runs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/join/lost_node.h"
#include "bin/node/new_data.h"
#include "bin/server/pinned_lines.h"
#include "cluster_fixture.h"

#define OWN_DATA		"done: *with its own data"
#define CLONE			"done: *with a clone of the primary"
#define UPDATE			"done: *would reload its configuration"
#define TIMELINE		"Latest checkpoint's TimeLineID="
#define CHECKPOINT		"Latest checkpoint location="
#define UNUSED			"remove data/standby.signal", STATE "shut down", "Latest checkpoint's NextOID=16384"
#define ANALYZED		"Latest checkpoint's NextOID=16388", "Database system identifier=43"
#define FRESH			"create data/pg_leader.copy/complete/"
#define AUTO_FILE		"data/postgresql.auto.conf"
#define HELD			"create data/pg_wal/" HELD_DIRECTORY_NAME "/"
#define TABLESPACE \
	"answer outer_tablespaces with oid=9,path=$HOST/far9", "answer tablespace_path with path=$HOST/far9"

static const char *const standby[] = {A_STANDBY, NULL};
static const char *const node[] = {A_NODE, NULL};
static const char *const member[] = {A_NODE, NODE(1, IS_DOWN), NULL};
static const char *const dry_run[] = {"--dry-run", NULL};
static const char *const replacing[] = {"--replace-data", NULL};

static void
test_contents_of_the_directory(void **state)
{
	static const Case cases[] = {
		CASE("a node whose whole volume is missing is not cloned into the mount point",
			 "refused: *data is missing*Mount the volume", "remove data", "configuration directory=etc",
			 "create etc/postgresql.conf with text pg_leader.node_id = 1\n"),
		CASE("with --replace-data, it is",
			 CLONE, "--replace-data", "remove data", "configuration directory=etc",
			 "create etc/postgresql.conf with text pg_leader.node_id = 1\n"),
		CASE("a node that has lost only its data is cloned, and told so",
			 "done: *data is missing*with a clone", "remove data", "create node/state/members.0"),
		CASE("a missing data directory gets a clone",
			 CLONE, "remove data"),
		CASE("lost+found and a signal file count as empty",
			 CLONE, "remove data", "create data/lost+found/", "create data/standby.signal"),
		CASE("a foreign file is refused, and named",
			 "refused: *neither empty nor a data directory*\"notes\"", "remove data", "create data/notes"),
		CASE("--replace-data does not replace files that are no database",
			 "refused: *neither empty nor a data directory", "remove data/PG_VERSION", "--replace-data"),
		CASE("another database is refused",
			 "refused: *holds another database", "write control file of database 43"),
		CASE("another database is replaced with --replace-data",
			 CLONE, "write control file of database 43", "--replace-data"),
		CASE("--replace-data does not need a readable control file",
			 CLONE, "--replace-data", "damaged control file"),
		CASE("a server with data does not become a witness",
			 "refused: *which a witness does not have", "--role=witness"),
		CASE("a witness keeps its own database",
			 OWN_DATA, "write control file of database 43", "--role=witness", "configure pg_leader.witness = on",
			 "create data/" OWNER_FILE " with text 5"),
		CASE("the finished clone of an interrupted run is not made again",
			 OWN_DATA, FRESH, "--replace-data"),
		CASE("a finished clone of another database is refused",
			 "refused: *holds another database", FRESH, "write control file of database 43"),
		CASE("a finished clone does not become a witness",
			 "refused: *which a witness does not have", FRESH, "--role=witness"),
		CASE("a clone that is only half in place is refused in a dry run",
			 "refused: *half replaced", "create data/pg_leader.copy/complete/PG_VERSION"),
		CASE("a backup that awaits its recovery is refused",
			 "refused: *restored for an archive recovery", "create data/recovery.signal"),
		CASE("a backup that awaits its recovery is replaced with --replace-data",
			 CLONE, "create data/recovery.signal", "--replace-data"),
		CASE("an interrupted major upgrade is refused",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global"),
		CASE("an interrupted major upgrade is refused despite --replace-data",
			 "refused: *major upgrade*upgrade --undo", UPGRADING, "remove data/global", "--replace-data"),
		CASE("the record of an upgrade is no obstacle while the data is whole",
			 CLONE, UPGRADING, "--replace-data"),
		CASE("damaged data is not taken for an interrupted upgrade",
			 CLONE, "remove data/global", "--replace-data"),
		CASE("a Debian cluster of the primary's version is accepted",
			 OWN_DATA, "Debian"),
		CASE("only a Debian cluster is refused for its major version",
			 OWN_DATA, "older version"),
		CASE("a Debian cluster of another major version is refused",
			 "refused: *of another major version", "Debian", "older version"),
		CASE("the mark of a finished clone without its data is refused",
			 "refused: *neither empty nor a data directory", "remove data", FRESH),
		CASE("files in the place for tablespaces do not count as empty",
			 "refused: *neither empty nor a data directory", "remove data",
			 "create data/" TABLESPACE_STAND_INS "/9/own"),
		CASE("a truncated control file from the primary is refused",
			 "refused: *could not read the control file", "remove data", "short control file")
	};

	RUN_CASES(ctl_commands_join, standby, dry_run, cases);
}

static void
test_only_unused_data_is_replaced_unasked(void **state)
{
	static const char *const other[] = {"--dry-run", "write control file of database 43", UNUSED, NULL};
	static const Case cases[] = {
		CASE("a database in which nothing was created is replaced",
			 CLONE),
		CASE("an unused database is replaced even if it has the primary's identifier",
			 CLONE, "write control file of database 42"),
		CASE("a single assigned OID makes a stopped database count as used",
			 "refused: *another database*start its server", "Latest checkpoint's NextOID=16385"),
		CASE("a database that an interrupted run has found unused is replaced",
			 CLONE, ANALYZED, "create node/" JOINING_FILE " with text 43 0/2800\n"),
		CASE("a record that the database was unused does not hold after another checkpoint",
			 "refused: *another database", ANALYZED, "create node/" JOINING_FILE " with text 43 0/2000\n"),
		CASE("a record that the database was unused does not hold for another database",
			 "refused: *another database", ANALYZED, "create node/" JOINING_FILE " with text 44 0/2800\n"),
		CASE("a record that the database was unused does not hold after a crash",
			 "refused: *another database", ANALYZED, "create node/" JOINING_FILE " with text 43 0/2800\n",
			 STATE "in production"),
		CASE("an empty record of a join does not show that the database was unused",
			 "refused: *another database", ANALYZED, "create node/" JOINING_FILE),
		CASE("a crashed database does not count as unused",
			 "refused: *another database", STATE "in production"),
		CASE("a database that was shut down in recovery does not count as unused",
			 "refused: *another database", STATE "shut down in recovery"),
		CASE("a standby does not count as unused",
			 "refused: *another database", "create data/standby.signal"),
		CASE("a running server without objects is replaced",
			 CLONE, RUNNING, STATE "in production"),
		CASE("a further database counts as use",
			 "refused: *another database", RUNNING, "answer user_objects on own postgres with a row"),
		CASE("an object in template1 counts as use",
			 "refused: *another database", RUNNING, "answer user_objects on own template1 with a row"),
		CASE("a server whose query fails does not count as unused",
			 "refused: *another database", RUNNING, "answer user_objects with an error"),
		CASE("a server that refuses the login does not count as unused",
			 "refused: *another database", RUNNING, "login fails")
	};

	RUN_CASES(ctl_commands_join, standby, other, cases);
}

/* The primary has left timeline 1 at 0/1000, and timeline 2 at 0/2000. */
static void
test_standby_has_to_be_able_to_follow(void **state)
{
	static const Case cases[] = {
		CASE("a standby on the primary's timeline keeps its data",
			 OWN_DATA),
		CASE("data without a signal file is no standby",
			 "refused: *not a standby", "remove data/standby.signal"),
		CASE("a signal file does not make a stopped primary a standby",
			 "refused: *not a standby", STATE "shut down"),
		CASE("a base backup with a signal file is a standby",
			 OWN_DATA, STATE "in production", "create data/backup_label"),
		CASE("a base backup without a signal file is no standby",
			 "refused: *not a standby", "remove data/standby.signal", "create data/backup_label"),
		CASE("a checkpoint just before the fork can follow",
			 OWN_DATA, TIMELINE "1", CHECKPOINT "0/FFF"),
		CASE("a checkpoint at the fork has diverged",
			 "refused: *diverged", TIMELINE "1", CHECKPOINT "0/1000"),
		CASE("replay up to the fork can follow",
			 OWN_DATA, TIMELINE "1", CHECKPOINT "0/800", "Minimum recovery ending location=0/1000"),
		CASE("replay one byte beyond the fork has diverged",
			 "refused: *diverged", TIMELINE "1", CHECKPOINT "0/800", "Minimum recovery ending location=0/1001"),
		CASE("a standby that changes its timeline while it is examined has not diverged",
			 OWN_DATA, TIMELINE "1", CHECKPOINT "0/800", "at control file: Minimum recovery ending location=0/2800",
			 "at control file: Min recovery ending loc's timeline=3"),
		CASE("a control file with a wrong checksum is not believed",
			 "refused: *checksum is incorrect", "damaged control file"),
		CASE("a control file that was just being written is read again",
			 OWN_DATA, "damaged control file", "at control file: no damaged control file"),
		CASE("a timeline that is no number is not taken for 0",
			 "refused: *is not a number", TIMELINE "???"),
		CASE("a position that is none is not taken for 0",
			 "refused: *is not a WAL location", CHECKPOINT "???"),
		CASE("a checkpoint on a later timeline than the primary's has diverged",
			 "refused: *diverged", TIMELINE "4"),
		CASE("replay on a later timeline than the primary's has diverged",
			 "refused: *diverged", "Min recovery ending loc's timeline=4"),
		CASE("the timeline of the replay counts, and not that of an older checkpoint",
			 OWN_DATA, TIMELINE "1", "Min recovery ending loc's timeline=3"),
		CASE("a timeline with the same ID and another beginning has diverged",
			 "refused: *diverged", "create data/pg_wal/00000003.history with text 1\t0/1000\n2\t0/2008\n"),
		CASE("a difference in an earlier fork is a divergence too",
			 "refused: *diverged", "create data/pg_wal/00000003.history with text 1\t0/FF8\n2\t0/2000\n"),
		CASE("a damaged history counts as diverged",
			 "refused: *diverged", "create data/pg_wal/00000003.history with text damaged\n"),
		CASE("WAL of another timeline has diverged before the control file shows it",
			 "refused: *diverged", "create data/pg_wal/000000040000000000000000"),
		CASE("a segment that ends before the fork can follow",
			 OWN_DATA, TIMELINE "1", CHECKPOINT "0/800", "Bytes per WAL segment=1048576",
			 "create data/pg_wal/000000010000000000000000"),
		CASE("a segment that cannot be read is no end of WAL",
			 "refused: *could not read", TIMELINE "1", CHECKPOINT "0/800", "Bytes per WAL segment=1048576",
			 "create data/pg_wal/000000010000000000000000/"),
		CASE("nor is it if the fork is in its last page",
			 "refused: *could not read", TIMELINE "1", CHECKPOINT "0/800",
			 "Bytes per WAL segment=" CppAsString2(XLOG_BLCKSZ), "create data/pg_wal/000000010000000000000000/"),
		CASE("a delayed standby is refused",
			 "refused: *is delayed", "configure recovery_min_apply_delay = 5"),
		CASE("a standby whose slot is in synchronized_standby_slots is refused",
			 "refused: *names replication slot", "configure primary_slot_name = 'own'",
			 "answer is_synchronized_slot(own) with a row")
	};

	RUN_CASES(ctl_commands_join, standby, dry_run, cases);
}

static void
test_former_node_has_to_be_of_this_cluster(void **state)
{
	static const char *const stopped_primary[] = {"--dry-run", STATE "shut down", NULL};
	static const Case cases[] = {
		CASE("a former primary of this cluster keeps its data",
			 OWN_DATA),
		CASE("a node of the cluster that this one has replaced keeps its data",
			 OWN_DATA, "create data/" OWNER_FILE " with text 6 1 1"),
		CASE("a node that has recorded no cluster ID keeps its data",
			 OWN_DATA, "remove data/" OWNER_FILE),
		CASE("a node of a cluster that was forced out of this one is refused",
			 "refused: *another forced cluster", "create data/" OWNER_FILE " with text 5 1 1 7"),
		CASE("the second number in the primary's owner file is no cluster ID",
			 "refused: *another forced cluster", "create data/" OWNER_FILE " with text 8 1 1"),
		CASE("the third number in the primary's owner file is no cluster ID",
			 "refused: *another forced cluster", "create data/" OWNER_FILE " with text 9 1 1"),
		CASE("a node on a later timeline than the primary's is refused",
			 "refused: *gone on in a former cluster", "create data/" TIMELINE_FILE " with text 4"),
		CASE("a node on the primary's timeline with another history is refused",
			 "refused: *gone on in a former cluster", "create data/pg_wal/00000003.history with text 1\t0/800\n"),
		CASE("a node on an earlier timeline with another history is refused",
			 "refused: *gone on in a former cluster", "create data/" TIMELINE_FILE " with text 2",
			 "create data/pg_wal/00000002.history with text 1\t0/8"),
		CASE("a node on an earlier timeline of the primary's history keeps its data",
			 OWN_DATA, "create data/" TIMELINE_FILE " with text 2",
			 "create data/pg_wal/00000002.history with text 1\t0/1000"),
		CASE("a node with another secret is refused",
			 "refused: *from another cluster", "create node/secret with text hash"),
		CASE("a node with only the beginning of the secret is refused",
			 "refused: *from another cluster", "create node/secret with text hus"),
		CASE("a member is accepted although its secret differs",
			 OWN_DATA, "create node/secret with text hash", NODE(1, IS_DOWN), "create node/" JOINING_FILE),
		CASE("a former primary without a secret is refused",
			 "refused: *not a standby", "remove node/secret"),
		CASE("a former standby without a secret keeps its data",
			 OWN_DATA, "remove node/secret", STATE "in archive recovery"),
		CASE("a former primary without a secret may replace a member",
			 OWN_DATA, "remove node/secret", "--replace=0", NODE(0, IS_DOWN)),

		/* These are no nodes, but copies of one. */
		CASE("data without a timeline file has to be a standby's",
			 "refused: *not a standby", "remove data/" TIMELINE_FILE),
		CASE("data with a copied configuration has to be a standby's",
			 "refused: *not a standby", "copied configuration"),
		CASE("a base backup of a node has to be a standby",
			 "refused: *not a standby", "create data/backup_label", "remove data/standby.signal")
	};

	RUN_CASES(ctl_commands_join, node, stopped_primary, cases);
}

/* Member 1 is running.  A server that is not that member cannot take its place. */
static void
test_server_is_recognized_as_a_member(void **state)
{
	static const char *const running[] = {"--dry-run", "--replace=1", NODE(1, IS_UP), NULL};
	static const Case cases[] = {
		CASE("a server with the member's ID, address and state is that member",
			 UPDATE),
		CASE("a server with another UDP port is not the member",
			 "refused: *still running", "configure pg_leader.port = 5434"),
		CASE("a directory without a database is not the member",
			 "refused: *still running", "remove data/PG_VERSION"),
		CASE("a server without the secret is not the member",
			 "refused: *still running", "remove node/secret"),
		CASE("a server with another cluster's state is not the member",
			 "refused: *still running", "write state of cluster 6, node 1, roles voter voter voter"),
		CASE("a server with another node's state is not the member",
			 "refused: *still running", "write state of cluster 7, node 2, roles voter voter voter"),
		CASE("a server that has lost its state is still the member",
			 UPDATE, "remove node/state"),
		CASE("a server with another database is not the member",
			 "refused: *still running", "write control file of database 43"),
		CASE("a witness is the member although its database is another",
			 UPDATE, "write control file of database 43", "configure pg_leader.witness = on"),
		CASE("with --replace-data, the member's database may be another",
			 CLONE, "write control file of database 43", "--replace-data"),
		CASE("a server is not the member whose address is another host's",
			 "refused: *still running", "configure pg_leader.node_id = 2",
			 "write state of cluster 7, node 2, roles voter voter voter", "--replace=2", NODE(2, IS_UP)),
		CASE("a server that listens on all addresses may be a member with a foreign address",
			 OWN_DATA, "configure pg_leader.node_id = 2", "write state of cluster 7, node 2, roles voter voter voter",
			 "--replace=2", NODE(2, IS_UP), "configure pg_leader.listen_addresses = '*'"),

		/* A plain backup of the member has no node directory. */
		CASE("a backup label alone does not make the member a copy",
			 UPDATE, "create data/backup_label"),
		CASE("another node directory alone does not make the member a copy",
			 UPDATE, "node directory=other"),
		CASE("a stopped backup is not the member that is running",
			 "refused: *still running", "create data/backup_label", "node directory=other"),
		CASE("a backup that is running may be the running member",
			 UPDATE, "create data/backup_label", "node directory=other", RUNNING),
		CASE("a backup may be the member that is down",
			 UPDATE, "create data/backup_label", "node directory=other", NODE(1, IS_DOWN))
	};

	RUN_CASES(ctl_commands_join, node, running, cases);
}

static void
test_member_that_is_set_up(void **state)
{
	static const Case cases[] = {
		CASE("a repeated join only updates the configuration",
			 UPDATE),
		CASE("a running member that knows its leader is no node of another cluster",
			 UPDATE, RUNNING, NODE(1, IS_UP), "answer known_leader on own postgres with leader_id=0,node_count=3"),
		CASE("a member that was restored does not take the tags of the backup",
			 "done: *settings of the backup*pg_leader.tags", "create data/backup_label",
			 "create " AUTO_FILE " with text pg_leader.tags = a"),
		CASE("--replace-data clones a member again",
			 CLONE, "--replace-data"),
		CASE("a member that runs on the clone of an interrupted run is not cloned again",
			 UPDATE, "--replace-data", FRESH, RUNNING, NODE(1, IS_UP)),
		CASE("another UDP port makes the member join anew",
			 OWN_DATA, "--udp-port=6000"),
		CASE("a join that was interrupted after the clone goes on",
			 OWN_DATA, FRESH),
		CASE("a join that was interrupted before the first start goes on",
			 OWN_DATA, "create data/" JOIN_VERIFIED_FILE),
		CASE("an interrupted join goes on if the server runs, but is not heard",
			 OWN_DATA, "create node/" JOINING_FILE, RUNNING),
		CASE("an interrupted join goes on if the member is heard, but the server is stopped",
			 OWN_DATA, "create node/" JOINING_FILE, NODE(1, IS_UP)),
		CASE("an interrupted join is complete if the server runs as the member",
			 UPDATE, "create node/" JOINING_FILE, RUNNING, NODE(1, IS_UP)),
		CASE("a repeated join does not change the role",
			 "refused: *pg_leaderctl alter", "--role=replica"),
		CASE("a member cannot replace another one",
			 "refused: *is node 1 of the cluster already", "--replace=2", NODE(2, IS_DOWN)),
		CASE("the primary's data is not replaced",
			 "refused: *is the primary", "--replace-data", NODE(1, "is_leader=t,reachable=t")),
		CASE("the data of a member that the majority needs is not replaced",
			 "refused: *needs this node", "--replace-data", "needed=for a majority"),
		CASE("the data of a member that only commits need is replaced",
			 CLONE, "--replace-data", "needed=for commits"),
		CASE("the data of a container's server is not replaced",
			 "refused: *server of a container", "--replace-data", "in a container"),
		CASE("a repeated join may name the present role",
			 UPDATE, "--role=voter")
	};

	RUN_CASES(ctl_commands_join, member, dry_run, cases);
}

#define STREAMS(options)	"configure primary_conninfo = 'host=h0 " options "'"

/* The primary has no configuration but what these facts give it. */
const char *
ctl_primary_get(const CtlPrimary *primary, const char *kind, const char *name)
{
	return fact(strcmp(name, "pg_wal") == 0 ? "primary's WAL" : psprintf("primary's %s", name), NULL);
}

static void
test_weaker_verification_is_refused(void **state)
{
	static const Case cases[] = {
		CASE("a standby that verifies names the command for a primary that does not",
			 "refused: *demand less*setup --sslmode=verify-full --sslrootcert=/ca",
			 STREAMS("sslmode=verify-full sslrootcert=/ca")),
		CASE("it joins if the primary verifies too",
			 OWN_DATA, STREAMS("sslmode=verify-full"), "primary's primary_conninfo=sslmode=verify-full",
			 "expect no output warning"),
		CASE("the primary has to verify names as well",
			 "refused: *demand less", STREAMS("sslmode=verify-full"), "primary's primary_conninfo=sslmode=verify-ca"),
		CASE("an authority makes mode \"require\" verify",
			 "refused: *demand less*--sslmode=verify-ca", STREAMS("sslmode=require sslrootcert=/dev/null"),
			 "primary's primary_conninfo=sslmode=require"),
		CASE("it does so on the primary too",
			 OWN_DATA, STREAMS("sslmode=verify-ca"), "primary's primary_conninfo=sslmode=require sslrootcert=/ca"),
		CASE("an option that repeats the mode changes nothing",
			 "refused: *demand less", STREAMS("sslmode=verify-full"), "--tls=sslmode=verify-full"),
		CASE("an option may give the verification up",
			 OWN_DATA, STREAMS("sslmode=verify-full"), "--tls=sslmode=require"),
		CASE("a mode that only an option gives is no surprise",
			 OWN_DATA, "--tls=sslmode=verify-full", "expect no output warning"),
		CASE("a standby that demands nothing is silent",
			 OWN_DATA, STREAMS("sslmode=prefer"), "expect no output warning"),
		CASE("a connection service that cannot be found may verify",
			 "refused: *could not find connection service*--sslmode", STREAMS("service=absent")),
		CASE("an option stands in for it",
			 OWN_DATA, STREAMS("service=absent"), "--tls=sslmode=prefer")
	};

	RUN_CASES(ctl_commands_join, standby, dry_run, cases);
}

/* Answers the query "members" with one member. */
#define LOST(name, host) \
	"answer members with a=0,b=0,c=off,d=test,id=2,host=" host ",udp_port=5433,port=5432,cluster=7,name=" name, \
	"answer member_address with address=" host ":5433"

static void
test_member_that_is_replaced(void **state)
{
	static const Case cases[] = {
		CASE("an unknown node cannot be replaced",
			 "refused: *has no node 2", "--replace=2"),
		CASE("--replace=0 is checked like any other ID",
			 "refused: *has no node 0", "--replace=0"),
		CASE("a node that is down can be replaced, even if the majority needs it",
			 OWN_DATA, "--replace=2", NODE(2, IS_DOWN), "needed=for a majority"),
		CASE("a running node cannot be replaced",
			 "refused: *still running", "--replace=2", NODE(2, IS_UP)),
		CASE("the primary cannot be replaced",
			 "refused: *is the primary", "--replace=0", NODE(0, "is_leader=t,reachable=f")),
		CASE("the address of a running member cannot be taken",
			 "refused: *still running", "answer member_at_address(h1:5433) with " NODE_ROW(1) IS_UP),
		CASE("a lost member on this host keeps a new node from joining",
			 "refused: *node 2*is down, and has the address", LOST("lost", "h1"), NODE(2, IS_DOWN)),
		CASE("a running member on this host is no obstacle",
			 OWN_DATA, LOST("lost", "h1"), NODE(2, IS_UP)),
		CASE("a lost member on this host can be replaced",
			 OWN_DATA, LOST("lost", "h1"), NODE(2, IS_DOWN), "--replace=2"),
		CASE("a lost member with this host's name keeps a new node from joining",
			 "refused: *node 2*is down, and has the name", LOST("h1", "far"), NODE(2, IS_DOWN)),
		CASE("a lost member elsewhere is no obstacle",
			 OWN_DATA, LOST("lost", "far"), NODE(2, IS_DOWN)),
		CASE("a node of another cluster that has a leader is refused",
			 "refused: *node of another cluster", RUNNING,
			 "answer known_leader on own postgres with leader_id=0,node_count=3"),
		CASE("a server that fails to tell whether it has a leader is refused",
			 "refused: *could not find out whether", RUNNING, "answer known_leader with an error"),
		CASE("a stopped server is not expected to tell that",
			 OWN_DATA, "answer known_leader with an error"),
		CASE("a server without the extension is no node of another cluster",
			 OWN_DATA, RUNNING, "answer known_leader with an error", NO_SUCH_VIEW),
		CASE("a server that does not load the library is no node of another cluster",
			 OWN_DATA, RUNNING, "answer known_leader with an error", "sqlstate=55000"),
		CASE("a node of a cluster without a leader may join",
			 OWN_DATA, RUNNING, "answer known_leader on own postgres with leader_id=,node_count=3"),
		CASE("a server that Patroni manages is refused",
			 "refused: *Patroni still manages", RUNNING, "answer patroni_sessions with a row"),
		CASE("a lost connection to the primary is reported",
			 "refused: *lost the connection", "primary is lost"),
		CASE("a server that seems stopped, but has its state locked, is refused",
			 "refused: *in use by a server", "lock data/pg_leader/" STATE_LOCK_NAME),
		CASE("no second command works on the same node",
			 "refused: *another pg_leaderctl", "lock node/"),
		CASE("the node directory of another server is refused",
			 "refused: *belongs to the server in", "create node/" NODE_OWNER_FILE " with text /"),
		CASE("the member to replace can be given by name",
			 OWN_DATA, LOST("lost", "far"), NODE(2, IS_DOWN), "--replace-name=lost"),
		CASE("an unknown name cannot be replaced",
			 "refused: *has no node \"other\"", LOST("lost", "far"), NODE(2, IS_DOWN), "--replace-name=other")
	};

	RUN_CASES(ctl_commands_join, standby, dry_run, cases);
}

static void
test_state_and_files_of_the_host(void **state)
{
	static const char *const with_notes[] = {"--replace-data", "create data/notes with text own", NULL};
	static const Case cases[] = {
		CASE("the server is stopped before the clone, and its old data is set aside",
			 "done: *<hold>*<clone", RUNNING, "expect file data/base/1/1259 with text new",
			 "expect file data.old.*/base/1/1259 with text old", "expect no file data.replacing"),
		CASE("a member keeps its state and its own files, and no work files remain",
			 "done: ", "expect file node/state/state", "expect file data/notes with text own",
			 "expect no file data/pg_leader.copy", "expect no file node/" JOINING_FILE),
		CASE("a member that keeps its state gets none of the primary's other files",
			 "done: ", "remove data/notes", "expect no file data/notes"),
		CASE("a member without state gets the primary's other files",
			 "done: ", "remove data/notes", "remove node/state", "expect file data/notes with text the primary's"),
		CASE("a state directory within the data directory moves to the new data",
			 "done: ", "configure pg_leader.state_directory = 'state'", "link data/state to node/state",
			 "expect file data/state/state", "expect no file data.old.*/state"),
		CASE("a new role discards the member list, but not the other files beside it",
			 "done: ", "--role=replica", "create node/state/progress", "expect file node/state/progress",
			 "expect no file node/state/members.0"),
		CASE("a new role discards the vote, but keeps the host's files",
			 "done: ", "--role=replica", "expect no file node/state/state", "expect no file node/state/forgotten",
			 "expect file data/notes with text own"),
		CASE("a new address discards the vote",
			 "done: ", "--udp-port=6000", "expect no file node/state/state"),
		CASE("the vote of another cluster is discarded",
			 "done: ", "write state of cluster 6, node 1, roles voter voter voter", "expect no file node/state/state"),
		CASE("a torn record of the state file does not count, although it seems the newer one",
			 "done: ", "damage node/state/state at byte 49", "expect file node/state/state"),
		CASE("a state file without a sound record is neither believed nor removed",
			 "refused: *state/state\" is damaged", "damage node/state/state at byte 60",
			 "damage node/state/state at byte 4156"),
		CASE("an empty state file is not taken for a missing one",
			 "refused: *state/state\" is damaged", "create node/state/state"),
		CASE("without state, the files beside another database go with the old data",
			 "done: ", "remove node/state", "write control file of database 43",
			 "expect file data/notes with text the primary's", "expect file data.old.*/notes with text own"),
		CASE("without state and secret, the host's files are not kept",
			 "done: ", "remove node/state", "remove node/secret", "expect file data/notes with text the primary's"),
		CASE("with the member's state, the host's files stay even beside another database",
			 "done: ", "write control file of database 43", "expect file data/notes with text own"),
		CASE("a witness that gets data takes the primary's files",
			 "done: ", "configure pg_leader.witness = on", "expect file data/notes with text the primary's"),
		CASE("a failed clone puts all back, and starts the server again",
			 "refused: *could not clone", "clone fails", RUNNING, "expect file data/postmaster.pid"),
		CASE("a failed clone gives the member its former role back",
			 "refused: *could not clone*<sent alter_node(1, h1:5433, voter)", "clone fails", "--role=replica")
	};

	RUN_CASES(ctl_commands_join, member, with_notes, cases);
}

static void
test_undoing(void **state)
{
	static const Case cases[] = {
		CASE("a join removes the record of an interrupted init",
			 "done: ", "at start: remove data/" JOIN_VERIFIED_FILE, "create node/" CREATING_FILE,
			 "expect no file node/" CREATING_FILE),
		CASE("a running standby is configured first, and then restarted with its data",
			 "done: *<stop after changes>*<start", RUNNING, "expect file data/" JOIN_VERIFIED_FILE,
			 "expect file data/base/1/1259 with text old"),
		CASE("a failed start of a clone leaves no work directory",
			 "failed: *could not start", "--replace-data", "start fails", "expect no file data/pg_leader.copy"),
		CASE("a failed start removes the slots that the server has copied",
			 "failed: *could not start", "start fails",
			 "at start: create data/pg_replslot/a/" SLOT_LABEL_FILE " with text " SLOT_COPY_LABEL,
			 "expect no file data/pg_replslot/a"),
		CASE("if the server would not start, it is neither stopped nor added",
			 "refused: *would not start", "trial fails", "--replace-data", RUNNING, "expect no output <hold",
			 "expect no output <sent "),
		CASE("nothing is undone if the server begins a rejoin just as it is stopped",
			 "failed: *has begun to replace", "start fails", "at start: at stop: create data/" REJOIN_PLAN_FILE),
		CASE("a file that somebody else writes meanwhile is not overwritten",
			 "failed: *somebody else has changed", "at trial: create node/" JOINING_FILE " with text other"),
		CASE("undoing keeps a foreign file and the standby's signal file",
			 "failed: *could not start", "start fails", "at start: create data/notes", "expect file data/notes",
			 "expect file data/standby.signal"),
		CASE("a failed clone removes the new member again",
			 "refused: *could not clone*<sent remove_node(5)", "--replace-data", "clone fails"),
		CASE("undoing removes the state and the timeline file of the failed start",
			 "refused: *could not start", "start fails", "at start: create data/" TIMELINE_FILE,
			 "at start: write state of cluster 7, node 5, roles voter voter voter"),
		CASE("nothing is undone once the server has begun a rejoin",
			 "failed: *has begun to replace its data", "start fails", "at start: create data/" REJOIN_PLAN_FILE,
			 "at start: write state of cluster 7, node 5, roles voter voter voter", "expect file node/state/state"),
		CASE("a finished clone stays after a failed start",
			 "failed: *could not start", "--replace-data", "start fails", "expect file data/base/1/1259 with text new"),
		CASE("a standby that was stopped gets its own limits back",
			 "refused: *could not start", "start fails", "limits are too low", "expect no file " AUTO_FILE),
		CASE("a running standby whose limits suffice gets no new setting",
			 "refused: *could not start", RUNNING, "start fails", "expect no file " AUTO_FILE),
		CASE("a running standby keeps the primary's limits, so that it can start again",
			 "failed: *keeps the primary's limits*<start", RUNNING, "start fails", "limits are too low",
			 "expect file " AUTO_FILE),
		CASE("a failed clone leaves the limits of the old data alone",
			 "refused: *could not clone", RUNNING, "--replace-data", "clone fails", "limits are too low"),
		CASE("a standby that could not be added is neither stopped nor changed",
			 "refused: *has failed", RUNNING, "answer add_node with an error", "limits are too low",
			 "expect no output <stop")
	};
	static const Case of_node[] = {
		CASE("a former node does not get its old vote back after a start",
			 "failed: *<hold>*could not start", RUNNING, "start fails", "expect no file node/state/state")
	};

	/*
	 * What the server has had before this start stays, and so does what it
	 * has added to that.
	 */
	static const Case of_member[] = {
		CASE("a member keeps a member list that it has stored during the failed start",
			 "failed: *could not start", "create node/" JOINING_FILE, RUNNING, "start fails",
			 "at start: create node/state/members.1", "expect file node/state/members.1"),
		CASE("a member keeps its record of the changes of primary",
			 "refused: *could not start", "create node/" JOINING_FILE, RUNNING, "start fails",
			 "create data/" PRIMARY_CHANGES_FILE)
	};

	RUN_CASES(ctl_commands_join, standby, NULL, cases);
	RUN_CASES(ctl_commands_join, node, NULL, of_node);
	RUN_CASES(ctl_commands_join, member, NULL, of_member);
}

static void
test_old_data_has_to_be_movable(void **state)
{
	static const Case cases[] = {
		CASE("an ordinary data directory is replaced",
			 "done: "),
		CASE("a data directory that is a mount point is refused",
			 "refused: *cannot rename data directory", "mount data"),
		CASE("a data directory with a volume mounted at pg_wal is refused",
			 "refused: *cannot rename data directory", "mount data/pg_wal"),
		CASE("a data directory that contains the node directory is refused",
			 "refused: *cannot rename data directory", "node directory=data/inner"),
		CASE("a foreign file in pg_wal is refused",
			 "refused: *pg_wal/notes\" is not part of the database", "create data/pg_wal/notes"),
		CASE("a linked WAL directory gets the new WAL",
			 "done: ", "remove data/pg_wal", "create wal/", "link data/pg_wal to wal",
			 "expect file wal/000000030000000000000009"),
		CASE("a WAL volume gets the new WAL in a subdirectory",
			 "done: ", "remove data/pg_wal", "mount wal", "link data/pg_wal to wal",
			 "expect file wal/pg_wal/000000030000000000000009"),
		CASE("a foreign file in the place of the new WAL is refused",
			 "refused: *is not empty", "remove data/pg_wal", "create wal/pg_wal/notes", "link data/pg_wal to wal"),
		CASE("a link to a missing WAL directory is refused",
			 "refused: *cannot use*Mount its volume", "remove data/pg_wal", "link data/pg_wal to wal"),
		CASE("a tablespace that another major version shares is refused",
			 "refused: *several versions", TABLESPACE, "create space/PG_15_1/", "create space/PG_16_1/",
			 "link data/pg_tblspc/9 to space"),
		CASE("an old tablespace is set aside",
			 "done: ", TABLESPACE, "create space/PG_15_1/5/7 with text old", "link data/pg_tblspc/9 to space",
			 "expect file space.old.*/PG_15_1/5/7"),
		CASE("a failed clone puts the tablespace back",
			 "refused: *could not clone", TABLESPACE, "create space/PG_15_1/5/7", "link data/pg_tblspc/9 to space",
			 "clone fails"),
		CASE("the data is not moved if somebody has started the server again",
			 "refused: *was started while", "at hold: " RUNNING),
		CASE("a data directory that is a link is refused",
			 "refused: *cannot rename data", "remove data", "create real/PG_VERSION", "create real/postgresql.conf",
			 "link data to real"),
		CASE("WAL that is linked within the data directory goes with the old data",
			 "done: ", "remove data/pg_wal", "create data/own/", "link data/pg_wal to data/own",
			 "expect file data.old.*/own", "expect no file data/own*"),
		CASE("removing a failed clone spares a foreign file beside its WAL",
			 "failed: *could not clone", "remove data/pg_wal", "create wal/", "link data/pg_wal to wal", "clone fails",
			 "at end of clone: create wal/notes", "expect file wal/notes"),

		/* The archive needs no segment that the primary's history has left. */
		CASE("held WAL of the primary's timeline prevents the replacement",
			 "refused: *archive may lack", HELD "000000030000000000000002"),
		CASE("held WAL in the data directory prevents the replacement",
			 "refused: *archive may lack", "create data/" HELD_IN_DATA "/000000020000000000000001"),
		CASE("held WAL from before a fork prevents the replacement",
			 "refused: *archive may lack", HELD "000000010000000000000000"),
		CASE("a needed segment is found behind one that is not needed",
			 "refused: *archive may lack", HELD "000000020000000000000002", HELD "000000030000000000000002"),
		CASE("held WAL beyond the first fork is no obstacle",
			 "done: ", HELD "000000010000000000000001"),
		CASE("WAL that only awaits the archiver causes a warning",
			 "done: *not archived its WAL", "create data/pg_wal/archive_status/000000030000000000000002.ready"),
		CASE("archived WAL causes no warning",
			 "done: ", "create data/pg_wal/archive_status/000000030000000000000002.done",
			 "expect no output not archived"),
		CASE("held WAL beyond the second fork is no obstacle",
			 "done: ", HELD "000000020000000000000002"),
		CASE("held WAL of a timeline that the primary does not know is no obstacle",
			 "done: ", HELD "000000040000000000000002"),
		CASE("any held WAL of another database prevents the replacement",
			 "refused: *archive may lack", HELD "000000040000000000000002", "write control file of database 43"),
		CASE("WAL that is held only as the server stops prevents the replacement",
			 "failed: *archive may lack", "at hold: " HELD "000000030000000000000002",
			 "expect file data/base/1/1259 with text old"),
		CASE("an occupied place for WAL is refused before the server is stopped",
			 "refused: *directory*is not empty", "remove data/pg_wal", "create wal/pg_wal/notes",
			 "link data/pg_wal to wal", "expect no output <hold"),
		CASE("a tablespace within pg_tblspc goes with the old data",
			 "done: ", TABLESPACE, "create data/pg_tblspc/9/PG_15_1/5/7 with text old",
			 "expect file data.old.*/pg_tblspc/9/PG_15_1/5/7")
	};

	RUN_CASES(ctl_commands_join, standby, replacing, cases);
}

/* The data directory is a copy, and has the links of its source.  The command plays the server of that one. */
static void
test_volumes_of_another_server_stay(void **state)
{
	static const char *const copy[] = {
		"--replace-data", "remove data/pg_wal", "create wal/000000010000000000000001", "link data/pg_wal to wal",
		"create source/", "link source/pg_wal to wal", "working directory=source", NULL
	};
	static const Case cases[] = {
		CASE("WAL that another running server uses stays in place",
			 "done: ", "create source/postmaster.pid", "expect file wal/000000010000000000000001",
			 "expect no file wal.*"),
		CASE("linked WAL is set aside if no other server runs",
			 "done: ", "expect no file wal/000000010000000000000001", "expect file wal.old.*/000000010000000000000001"),
		CASE("linked WAL is set aside if the running server does not use it",
			 "done: ", "create source/postmaster.pid", "remove source/pg_wal",
			 "expect file wal.old.*/000000010000000000000001"),
		CASE("this server is not taken for another user of its WAL",
			 "done: ", RUNNING, "working directory=data", "expect file wal.old.*/000000010000000000000001")
	};
	static const char *const with_tablespace[] = {
		"--replace-data", TABLESPACE, "create space/PG_15_1/5/7", "link data/pg_tblspc/9 to space",
		"create source/pg_tblspc/", "link source/pg_tblspc/9 to space", "working directory=source",
		"--tablespace-mapping=space", NULL
	};
	static const Case of_tablespace[] = {
		CASE("a tablespace that another running server uses is refused",
			 "refused: *tablespace directory*is not empty", "create source/postmaster.pid"),
		CASE("a tablespace is set aside if no other server runs",
			 "done: ", "expect no file space/PG_15_1/5/7", "expect file space.old.*/PG_15_1/5/7")
	};

	RUN_CASES(ctl_commands_join, standby, copy, cases);
	RUN_CASES(ctl_commands_join, standby, with_tablespace, of_tablespace);
}

static void
observe_login(void *argument)
{
}

static CtlExit
join_for_run(Ctl *ctl)
{
	static CtlLocalOptions options;

	options = *ctl->local;
	options.nodes = "h0,h1";
	ctl->local = &options;
	ctl_commands_join_without_start(ctl, ctl_join_file_read(NULL), observe_login, NULL);
	read_faults_paused++;
	return start_lock_is_taken(on_host("data")) ? CTL_NO : CTL_YES;
}

static void
test_join_of_run(void **state)
{
	static const Case cases[] = {
		CASE("a member keeps its data and state, whatever role is given",
			 "done: ", "--role=witness", "expect file node/state/state", "expect file data/base/1/1259 with text old",
			 "expect no file node/" JOINING_FILE),
		CASE("an interrupted major upgrade is refused",
			 "refused: *major upgrade", UPGRADING, "remove data/global"),
		CASE("another database is refused",
			 "refused: *another database", "write control file of database 43")
	};

	RUN_CASES(join_for_run, member, NULL, cases);
}

/* A run was killed after it had renamed the data directory. */
static void
test_interrupted_replacement(void **state)
{
	static const char *const interrupted[] = {
		"remove data", "create data.replacing with text .old\nstate\n", "create data.old/PG_VERSION",
		"create data.old/state/state with text own", NULL
	};
	static const Case cases[] = {
		CASE("without a finished clone, the old data is put back",
			 "failed: *putting the former data back*another database", "expect file data/state/state with text own",
			 "expect no file data.*"),
		CASE("the old data is not put back over new files",
			 "failed: *neither empty nor", "create data/notes", "expect file data/notes",
			 "expect file data.old/PG_VERSION", "expect no file data.replacing"),
		CASE("if the old data is gone, the clone is made",
			 "done: ", "remove data.old", "expect file data/base/1/1259 with text new"),
		CASE("with a finished clone, the state moves over and the old data stays aside",
			 "failed: *renamed the former data", "create data/pg_leader.copy/complete/PG_VERSION",
			 "expect file data/state/state with text own", "expect file data.old/PG_VERSION",
			 "expect no file data.replacing"),
		CASE("nothing is resumed while another command runs",
			 "refused: *another pg_leaderctl", "lock node/"),
		CASE("nothing is put back if one of several volumes is missing",
			 "refused: *is missing", "create data.replacing with text .old\n\na\nb\nb\npg_wal\nc\nc\n", "create b.old/",
			 "working directory=."),
		CASE("a record without the suffix of the old data is damaged",
			 "refused: *is damaged", "create data.replacing with text \n\n"),
		CASE("a record with an incomplete volume is damaged",
			 "refused: *is damaged", "create data.replacing with text .old\n\npg_wal\n"),
		CASE("a recorded volume that is missing has to be mounted",
			 "refused: *is missing*Mount its volume",
			 "create data.replacing with text .old\n\npg_wal\n/nonexistent/a\n/nonexistent/a\n"),
		CASE("a record whose last line is cut off is damaged",
			 "refused: *is damaged", "create data.replacing with text .old\nstate"),
		CASE("a recorded volume that was not moved yet stays",
			 "done: ", "remove data.old", "create data.replacing with text .old\n\npg_wal\n$HOST/wal\n$HOST/wal\n",
			 "create wal/", "expect file wal"),
		CASE("a volume is not put back if the data directory cannot be",
			 "failed: *neither empty nor", "create data/notes",
			 "create data.replacing with text .old\n\npg_wal\n$HOST/wal\n$HOST/wal\n", "create wal.old/",
			 "expect file wal.old"),
		CASE("state that has moved over already stays",
			 "failed: *renamed the former data", FRESH "PG_VERSION", "remove data.old/state",
			 "create data/state/state with text own", "expect file data/state/state")
	};

	RUN_CASES(ctl_commands_join, standby, interrupted, cases);
}

#define MEMBER(id, name, host) \
	"a=0,b=0,c=off,d=test,id=" #id ",host=" host ",udp_port=5433,port=5432,cluster=7,name=" name
#define MEMBERS			"answer members with "
#define OTHER_PORT		"answer member_address with address=any:6433"
#define LOST_BY(what)	"refused: *node 2*is down, and has the " what

int
gethostname(char *name, size_t length)
{
	strlcpy(name, "db.example", length);
	return 0;
}

bool
ctl_address_is_reached(const char *host)
{
	return holds("others reach it");
}

static bool
is_running(int node_id, const void *about)
{
	return holds(psprintf("node %d runs", node_id));
}

static CtlExit
look_for_lost_node(Ctl *ctl)
{
	CtlSetup	setup = {.options = ctl->local,.udp_port = 5433,.node_id = ctl->local->replaced_id};

	setup.host = fact("own host", "h1");
	ctl_lost_node_check(&setup, TO_PRIMARY, is_running, NULL);
	return CTL_YES;
}

/* The host is called "db.example", and joins at "h1". */
static void
test_rebuilt_host_does_not_join_twice(void **state)
{
	static const char *const cluster[] = {"answer member_address with address=any:5433", NULL};
	static const Case cases[] = {
		CASE("a lost member with another name and address is no obstacle",
			 "done: ", MEMBERS MEMBER(2, "far", "far")),
		CASE("--name does not excuse a lost member at this address",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "h1"), "--name=b"),
		CASE("replacing another node does not excuse a lost member at this address",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "h1"), "--replace=3"),
		CASE("a lost member is recognized at another interface of this host",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "h1"), "--name=b", "own host=h3"),
		CASE("a lost member is recognized at the given address, even if no interface has it",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "h3"), "--name=b", "own host=h3"),
		CASE("a lost member is recognized by this host's name if that leads to loopback",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "db"), "--name=b", "loopback=db"),
		CASE("this host's name does not count as a loopback name if others reach it",
			 "done: ", MEMBERS MEMBER(2, "a", "db"), "--name=b", "loopback=db", "others reach it"),
		CASE("joining by a loopback name does not make a distant member this host's",
			 "done: ", MEMBERS MEMBER(2, "far", "far"), "own host=db", "loopback=db"),
		CASE("with --name, a similar host name that leads elsewhere does not count",
			 "done: ", MEMBERS MEMBER(2, "a", "db"), "--name=b"),
		CASE("a member at localhost is not this host's",
			 "done: ", MEMBERS MEMBER(2, "a", "localhost"), "loopback=localhost"),
		CASE("the lost member itself can be replaced",
			 "done: ", MEMBERS MEMBER(2, "a", "h1"), "--replace=2"),
		CASE("a running member is not lost",
			 "done: ", MEMBERS MEMBER(2, "a", "h1"), "node 2 runs"),

		/* The member may be another server. */
		CASE("a lost member at another port is refused, with a hint at --name",
			 LOST_BY("address") "*--name", MEMBERS MEMBER(2, "a", "h1"), OTHER_PORT),
		CASE("a lost member at another port of localhost counts for a node that joins there",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "localhost"), OTHER_PORT, "own host=localhost"),
		CASE("--name excuses a lost member at another port",
			 "done: ", MEMBERS MEMBER(2, "a", "h1"), OTHER_PORT, "--name=b"),
		CASE("a lost member with this host's name counts, in any letter case",
			 LOST_BY("name"), MEMBERS MEMBER(2, "DB", "far")),
		CASE("a lost member that is named after the joining address counts",
			 LOST_BY("name"), MEMBERS MEMBER(2, "h1", "far")),
		CASE("a lost member with this host's name in another domain counts",
			 LOST_BY("name"), MEMBERS MEMBER(2, "a", "db.elsewhere")),
		CASE("a mere name does not count if another node is replaced",
			 "done: ", MEMBERS MEMBER(2, "db", "far"), "--replace=3"),
		CASE("a lost member with the name of --name counts",
			 LOST_BY("name"), MEMBERS MEMBER(2, "a", "far"), "--name=A"),
		CASE("a running member with the name of --name is not lost",
			 "done: ", MEMBERS MEMBER(2, "a", "far"), "--name=a", "node 2 runs"),
		CASE("a running member with this host's name shows that the name is shared",
			 "done: ", MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a", "db.elsewhere"), "node 3 runs"),
		CASE("a running member with this name and its own ID shows that the host is shared",
			 "done: ", MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "db-3", "near"), "node 3 runs"),
		CASE("a name with another number than the member's ID does not show that the host is shared",
			 LOST_BY("name"), MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "db-4", "near"), "node 3 runs"),
		CASE("another name with the member's ID does not show that the host is shared",
			 LOST_BY("name"), MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a-3", "near"), "node 3 runs"),
		CASE("a numbered member that is down does not show that the host is shared",
			 LOST_BY("name"), MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "db-3", "near")),
		CASE("a running member at this address shows that the host is shared",
			 "done: ", MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a", "h1"), "node 3 runs"),
		CASE("a running member at a foreign numeric address does not show that the host is shared",
			 LOST_BY("name"), MEMBERS MEMBER(2, "db", "far") "|" MEMBER(3, "a", "10.0.0.1"), "node 3 runs")
	};

	RUN_CASES(look_for_lost_node, cluster, NULL, cases);
}

static CtlExit
join_for_setup(Ctl *ctl)
{
	CtlLocalOptions options = *ctl->local;
	CtlSetup   *setup = ctl_setup_begin(ctl);
	CtlJoinFile *file = ctl_join_file_read(NULL);

	options.nodes = holds("no list") ? NULL : "h0,h1";
	options.secret_file = "given";
	setup->options = &options;
	if (holds("listed"))
		simple_string_list_append(&file->servers, fact("listed", NULL));
	ctl_commands_join_with(setup, file);
	printf("<node %d>", setup->node_id);
	return CTL_YES;
}

static void
test_setup_takes_another_spelling_of_its_address(void **state)
{
	static const char *const rebuilt[] = {
		"--dry-run", "remove data", "answer member_address with address=any:5433", NODE(2, IS_DOWN), NULL
	};
	static const Case cases[] = {
		CASE("setup replaces a lost member that is listed by this host's numeric address",
			 CLONE "*<node 2>", MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1"),
		CASE("setup replaces a lost member whose host name leads to loopback here",
			 CLONE "*<node 2>", MEMBERS MEMBER(2, "a", "db"), "loopback=db"),
		CASE("setup under a name that leads to loopback replaces the member at its interface",
			 CLONE "*<node 2>", MEMBERS MEMBER(2, "a", "h1"), "own host=db", "loopback=db"),
		CASE("without a list, it does not replace a lost member at its numeric address unasked",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1", "no list"),
		CASE("setup does not replace a member at another interface",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "h1"), "own host=h3"),
		CASE("setup does not replace a member at another port",
			 LOST_BY("address"), MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1", OTHER_PORT),
		CASE("setup does not replace a running member",
			 CLONE, MEMBERS MEMBER(2, "a", "10.0.0.1"), "10.0.0.1 is h1", NODE(2, IS_UP), "expect no output <node 2>"),
		CASE("setup does not replace a member at a foreign address",
			 CLONE, MEMBERS MEMBER(2, "a", "10.0.0.1"), "expect no output <node 2>")
	};

	RUN_CASES(join_for_setup, standby, rebuilt, cases);
}

static void
test_member_ignores_a_mistyped_host(void **state)
{
	static const char *const listed[] = {
		"--dry-run", "listed=bd4:5432",
		"create node/" NODE_JOIN_FILE " with text format=1\ncluster_name=c\npassword=p\nserver=h1:5432\nsecret="
		"3031323334353637383961626364656630313233343536373839616263646566", NULL
	};
	static const Case cases[] = {
		CASE("a listed name that does not resolve is reported",
			 "done: *could not resolve entry \"bd4:5432\"", "bd4 is unknown"),
		CASE("any other may be that of a future node",
			 "done: ", "expect no output could not resolve")
	};

	RUN_CASES(join_for_setup, member, listed, cases);
}

static void
test_dry_run_names_the_replaced_node(void **state)
{
	static const Case cases[] = {
		CASE("a rebuilt host is told whose place it would take",
			 "done: *would join*would take the place of node 1", "remove data",
			 "answer member_at_address with " NODE_ROW(1) IS_DOWN),
		CASE("a new host takes nobody's place",
			 CLONE, "remove data", "expect no output take the place")
	};
	static const Case of_member[] = {
		CASE("a member is not said to take its own place",
			 CLONE, "--replace-data", "expect no output take the place")
	};

	RUN_CASES(join_for_setup, standby, dry_run, cases);
	RUN_CASES(join_for_setup, member, dry_run, of_member);
}

/* A failed start of a clone is not undone, and so ends as an interruption does. */
static void
test_removal_is_suggested_only_for_a_new_node(void **state)
{
	static const char *const failing[] = {"remove data", "start fails", NULL};
	static const Case cases[] = {
		CASE("without a list, setup suggests removing the node that it has added",
			 "failed: *same command again*pg_leaderctl remove 5", "no list"),
		CASE("with a list, it does not",
			 "failed: *same command again", "expect no output pg_leaderctl remove"),
		CASE("nor for a member that it replaces",
			 "failed: *same command again", "no list", "answer member_at_address with " NODE_ROW(1) IS_DOWN,
			 "expect no output pg_leaderctl remove")
	};

	RUN_CASES(join_for_setup, standby, failing, cases);
}

#define WORK			"data/pg_leader.copy"
#define OWN_WAL			"remove data/pg_wal", "create wal/000000010000000000000001", "link data/pg_wal to wal"

/* After a crash between any two steps, the next run has to find out what has been done. */
static void
test_order_of_a_replacement(void **state)
{
	static const char *const traced[] = {"--replace-data", "trace", NULL};
	static const Case cases[] = {
		CASE("the record is durable before the data is renamed, and that before the clone",
			 "done: *to data.replacing>*<sync .><rename data to data.old.*><sync .>*<clone"),
		CASE("linked WAL is set aside durably after the data, and before the clone",
			 "done: *<rename data to *<rename wal/0* to wal.old*><sync wal><rename data.old*/pg_wal>*<clone", OWN_WAL),
		CASE("the places of the clone are recorded durably before it begins",
			 "done: *to " WORK "/tablespaces>*<sync " WORK ">cloning*<clone", OWN_WAL),
		CASE("the clone is synced before it is marked as complete",
			 "done: *<end of clone*<sync .>*/unfinished to " WORK "/complete><sync " WORK ">", OWN_WAL),
		CASE("the clone has its signal file and its mark before it is complete",
			 "done: *unfinished/standby.signal>*unfinished/" JOIN_VERIFIED_FILE ">*/unfinished to " WORK "/complete>"),
		CASE("PG_VERSION is the last file to be put in place",
			 "done: *<remove data.replacing>*to data/PG_VERSION><sync data>",
			 "expect no output to data/PG_VERSION>*/complete/"),
		CASE("the list of places does not outlast the mark of a complete clone",
			 "done: *<start", OWN_WAL, "expect no output <remove " WORK "/complete>*<remove " WORK "/tablespaces>"),
		CASE("the list of places is removed durably before the work directory",
			 "done: *<remove " WORK "/tablespaces><sync " WORK ">*<remove " WORK ">", OWN_WAL),
		CASE("a server that was started on the new data is stopped before the real start",
			 "done: *to data/PG_VERSION>*<hold*<start"),
		CASE("the record of the join lasts from before the first change until after the start",
			 "done: *to node/" JOINING_FILE ">*<sent add_node*<rename data to *<start*<remove node/" JOINING_FILE ">"),
		CASE("undoing puts back the WAL, then the data, and removes the record last",
			 "refused: *<rename wal.old*/0* to wal/0*<rename data.old* to data>*<remove data.replacing>", OWN_WAL,
			 "clone fails")
	};
	static const Case of_member[] = {
		CASE("the host's own files are copied and synced before the clone is complete",
			 "done: *<sync " WORK "/unfinished/own><sync " WORK "/unfinished>*/unfinished to " WORK "/complete>",
			 "create data/own/notes", "expect file data/own/notes", "expect file data.old.*/own/notes")
	};

	RUN_CASES(ctl_commands_join, standby, traced, cases);
	RUN_CASES(ctl_commands_join, member, traced, of_member);
}

/* A failed clone is removed from its directories, so these have to be empty before it. */
static void
test_places_of_a_clone(void **state)
{
	static const Case cases[] = {
		CASE("--waldir gets the WAL",
			 "done: ", "--waldir=wal", "expect file wal/000000030000000000000009"),
		CASE("the WAL goes where the primary has it",
			 "done: ", "primary's WAL=$HOST/wal", "expect file wal/000000030000000000000009"),
		CASE("the WAL stays in the data directory if the host lacks the primary's place",
			 "done: *pg_wal will be in the data directory", "primary's WAL=$HOST/absent/wal", "expect no file absent"),
		CASE("a WAL directory with other WAL is refused",
			 "refused: *WAL directory*is not empty", "--waldir=wal", "create wal/000000010000000000000001"),
		CASE("a WAL directory within the data directory is refused",
			 "refused: *is within the data directory", "--waldir=data/wal"),
		CASE("a link does not hide that the WAL directory is within the data directory",
			 "refused: *is within the data directory", "link alias to data", "--waldir=alias/wal"),
		CASE("neither does a link to a subdirectory",
			 "refused: *is within the data directory", "create data/wal/", "link alias to data/wal", "--waldir=alias"),
		CASE("a link does not hide that a directory would be used twice",
			 "refused: *would be used twice", TABLESPACE, "create space/", "link alias to space",
			 "--tablespace-mapping=space", "--waldir=alias"),
		CASE("--waldir may name the present place of the WAL by a link",
			 "done: ", OWN_WAL, "link alias to wal", "--waldir=alias", "no --replace-data"),
		CASE("a certificate that is named by the data's former path is carried over",
			 "done: ", "link alias to data", "create data/pg_leader.crt with text own",
			 "configure ssl_cert_file = '../alias/pg_leader.crt'", "expect file data/pg_leader.crt with text own"),
		CASE("WAL that appears after the check prevents the clone, and stays",
			 "failed: *is not empty", "--waldir=wal", "at hold: create wal/000000010000000000000001",
			 "expect file wal/000000010000000000000001", "expect no output <clone"),
		CASE("a failed clone leaves an existing WAL directory empty",
			 "refused: *could not clone", "--waldir=wal", "create wal/", "clone fails"),
		CASE("--waldir is refused without a clone",
			 "refused: *cannot take effect without a clone", "--waldir=wal", "no --replace-data"),
		CASE("a tablespace goes where it is mapped",
			 "done: ", TABLESPACE, "--tablespace-mapping=space", "expect file space/PG_*/5/2619 with text new"),
		CASE("a tablespace is not mapped onto other data",
			 "refused: *is not empty", TABLESPACE, "--tablespace-mapping=space", "create space/PG_15_1/5/7"),
		CASE("a tablespace is not mapped into the data directory",
			 "refused: *is within the data directory", TABLESPACE, "--tablespace-mapping=data/space"),
		CASE("a tablespace and the WAL cannot share a directory",
			 "refused: *would be used twice", TABLESPACE, "--tablespace-mapping=space", "--waldir=space"),
		CASE("a mapping for an unknown tablespace is refused",
			 "refused: *has no tablespace in", "--tablespace-mapping=space"),
		CASE("a mapping is refused without a clone",
			 "refused: *cannot take effect without a clone", "--tablespace-mapping=space", "no --replace-data"),
		CASE("files that appear in a tablespace's place after the check stay",
			 "failed: *is not empty", TABLESPACE, "--tablespace-mapping=space", "--waldir=wal",
			 "at hold: create space/PG_15_1/7", "expect file space/PG_15_1/7"),

		/* These files of the source would make the clone pose as that server. */
		CASE("the source's state is not taken over",
			 "done: ", "at end of clone: create " WORK "/unfinished/pg_leader/state",
			 "expect no file data/pg_leader/state"),
		CASE("the source's node directory is not taken over",
			 "done: ", "at end of clone: create " WORK "/unfinished/" INNER_NODE_DIRECTORY "/",
			 "expect no file data/" INNER_NODE_DIRECTORY),
		CASE("the source's postgresql.auto.conf is emptied",
			 "done: ", "at end of clone: create " WORK "/unfinished/postgresql.auto.conf with text a=1",
			 "expect empty file data/postgresql.auto.conf"),
		CASE("a clone is a standby",
			 "done: ", "expect file data/standby.signal"),
		CASE("--waldir needs no clone if the WAL is there already",
			 "done: ", OWN_WAL, "--waldir=wal", "no --replace-data"),
		CASE("--waldir does not move linked WAL without a clone",
			 "refused: *cannot take effect without a clone", OWN_WAL, "--waldir=other", "no --replace-data"),
		CASE("a mapping needs no clone if the tablespace is there already",
			 "done: ", "create space/", "link data/pg_tblspc/9 to space", "--tablespace-mapping=space",
			 "no --replace-data")
	};

	RUN_CASES(ctl_commands_join, standby, replacing, cases);
}

static CtlExit
resume(Ctl *ctl)
{
	const CtlLocal *local = ctl_local_find(ctl->local);

	write_bytes(WORK "/tablespaces", on_host("wal"), holds("without places") ? 0 : strlen(on_host("wal")), O_TRUNC);
	ctl_new_data_resume(local);
	if (holds("end"))
		ctl_new_data_end(local);
	return CTL_YES;
}

/* An interrupted run has recorded that its clone fills the directory "wal". */
static void
test_only_an_unfinished_clone_is_removed(void **state)
{
	static const char *const interrupted[] = {
		"create " WORK "/unfinished/PG_VERSION", "create wal/000000010000000000000001", NULL
	};
	static const Case cases[] = {
		CASE("an unfinished clone is removed with its WAL, but not a foreign file",
			 "done: ", "create wal/notes", "create data/standby.signal", "expect no file wal/0*",
			 "expect file wal/notes", "expect no file data/*"),
		CASE("a clone beside a database is the server's own, and stays",
			 "done: ", "create data/PG_VERSION", "create data/standby.signal", "expect file wal/0*",
			 "expect file data/standby.signal", "expect file " WORK),
		CASE("a complete clone keeps its WAL",
			 "done: ", FRESH, "expect file wal/0*", "expect file " WORK),
		CASE("a complete clone is put in place",
			 "done: ", FRESH "PG_VERSION", FRESH "base/1", "expect file wal/0*", "expect file data/PG_VERSION",
			 "expect file data/base/1"),
		CASE("a tablespace directory stays if the clone has recorded no places",
			 "done: ", "without places", "create data/" TABLESPACE_STAND_INS "/9/own",
			 "expect file data/" TABLESPACE_STAND_INS "/9/own"),
		CASE("the end of the command removes the work directory, but not the WAL",
			 "done: ", FRESH, "end", "expect file wal/0*", "expect no file " WORK),
		CASE("the end of the command keeps the server's own unfinished clone",
			 "done: ", "create data/PG_VERSION", "end", "expect file " WORK "/unfinished"),
		CASE("an unfinished clone's tablespaces within the data directory are removed",
			 "done: ", "create data/" TABLESPACE_STAND_INS "/9/PG_15_1/5/7", "expect no file data/*")
	};

	RUN_CASES(resume, interrupted, NULL, cases);
}

#define MARK			"data/" UNPUBLISHED_FILE
#define GETS_MARK		"unpublished primary", "expect file " MARK " with text 77\nh9:5432\n"
#define ABANDONED		"create " MARK " with text 5\n", "create " AUTO_FILE " with text a = 1\n" PINNED_LINES
#define REPLAYS \
	RUNNING, "--replace-data", "answer command_line_settings with name=work_mem,setting=1MB", \
	"report command_line_settings as command line"

static void
test_node_is_published_only_with_its_cluster(void **state)
{
	static const Case cases[] = {
		CASE("a standby that joins with its data gets the primary's mark", "done: ", GETS_MARK),
		CASE("so does a clone", "done: ", "--replace-data", GETS_MARK),
		CASE("an abandoned recovery leaves nothing on a standby that joins",
			 "done: ", ABANDONED, "expect no file " MARK, "expect file " AUTO_FILE " with text a = 1\n")
	};
	static const Case of_member[] = {
		CASE("a restored member gets the mark", "done: ", GETS_MARK),
		CASE("a member whose data is replaced keeps its command line", "done: *<command line", REPLAYS),
		CASE("not if that is the one of an abandoned recovery",
			 "done: ", REPLAYS, ABANDONED, "create data/" RECOVERY_FILE, "expect no output <command line",
			 "expect no file " MARK, "expect file " AUTO_FILE " with text a = 1\n")
	};

	RUN_CASES(ctl_commands_join, standby, NULL, cases);
	RUN_CASES(ctl_commands_join, member, NULL, of_member);
}

static void
test_only_the_former_slot_is_dropped(void **state)
{
	static const char *const with_slot[] = {
		"configure primary_slot_name = 'own'",
		"report drop_former_slot(own) on primary as drop", NULL
	};
	static const Case cases[] = {
		CASE("the standby's former slot is dropped after the start",
			 "done: *<start*<drop", "expect no file node/former_slot"),
		CASE("the slot stays if the start fails",
			 "refused: *could not start", "start fails", "expect no output <drop"),
		CASE("the slot stays if the data is replaced",
			 "done: ", "--replace-data", "expect no output <drop")
	};

	RUN_CASES(ctl_commands_join, standby, with_slot, cases);
}

/* The WAL and two tablespaces are on volumes of their own. */
static void
test_each_volume_counts(void **state)
{
	static const char *const volumes[] = {
		"--replace-data", OWN_WAL, "answer outer_tablespaces with oid=8,path=$HOST/far8|oid=9,path=$HOST/far9",
		"answer tablespace_path(8) with path=$HOST/far8", "answer tablespace_path(9) with path=$HOST/far9",
		"create a/PG_15_1/5/7 with text a", "create b/PG_15_1/5/7 with text b", "link data/pg_tblspc/8 to a",
		"link data/pg_tblspc/9 to b", NULL
	};
	static const Case cases[] = {
		CASE("the old data still leads to both of its tablespaces",
			 "done: ", "expect file data.old.*/pg_tblspc/8/PG_15_1/5/7 with text a",
			 "expect file data.old.*/pg_tblspc/9/PG_15_1/5/7 with text b"),
		CASE("the old data still leads to its WAL, and the new data to new tablespaces",
			 "done: ", "expect file data.old.*/pg_wal/000000010000000000000001",
			 "expect file data/pg_tblspc/9/PG_*/5/2619 with text new"),
		CASE("a foreign file beside a tablespace stays in place",
			 "done: ", "create b/notes", "expect file b/notes",
			 "expect file data.old.*/pg_tblspc/9/PG_15_1/5/7 with text b",
			 "expect no file data.old.*/pg_tblspc/9/notes"),
		CASE("an old tablespace stays in place if the new one is mapped elsewhere",
			 "done: ", "--tablespace-mapping=c", "expect file b/PG_15_1/5/7 with text b",
			 "expect file c/PG_*/5/2619 with text new"),
		CASE("a failed clone puts all volumes back",
			 "refused: *could not clone", "clone fails"),
		CASE("a failed clone puts back a tablespace beside a foreign file",
			 "refused: *could not clone", "clone fails", "create b/notes"),
		CASE("another major version is found in the second tablespace too",
			 "refused: *several versions", "create b/PG_16_1/"),
		CASE("a missing second tablespace is refused",
			 "refused: *Mount its volume", "remove b")
	};

	RUN_CASES(ctl_commands_join, standby, volumes, cases);
}

/* Only a clone of the primary lets a member keep its vote. */
static void
test_source_of_a_clone(void **state)
{
	static const char *const nearby[] = {"--replace-data", "standby nearby", NULL};
	static const Case cases[] = {
		CASE("a new node clones a standby nearby",
			 "done: *cloning server h2", "expect no output cloning server h0"),
		CASE("the primary is cloned if the standby's clone fails",
			 "done: *cloning server h2*cloning server h0", "--waldir=wal", "clone fails",
			 "at clone: at clone: no clone fails"),
		CASE("the command fails if both clones fail",
			 "refused: *cloning server h2*cloning server h0*could not clone the primary", "clone fails")
	};
	static const Case of_member[] = {
		CASE("a member with its state clones the primary",
			 "done: *cloning server h0", "expect no output cloning server h2"),
		CASE("a member without state clones a standby nearby",
			 "done: *cloning server h2", "remove node/state")
	};

	RUN_CASES(ctl_commands_join, standby, nearby, cases);
	RUN_CASES(ctl_commands_join, member, nearby, of_member);
}

/* A member may have voted in that start.  The list of slots of a former node is older than the command. */
static void
test_failed_start_leaves_a_former_node_its_files(void **state)
{
	static const char *const failing[] = {"start fails", NULL};
	static const Case of_member[] = {
		CASE("a member without a timeline file keeps what it has stored in that start",
			 "failed: *start*undoing", "remove data/" TIMELINE_FILE, "create node/" JOINING_FILE,
			 "at start: create node/state/members.1", "expect file node/state/members.1")
	};
	static const Case of_standby[] = {
		CASE("a list of slots that the failed start has made is removed",
			 "refused: *start*undoing", "at start: create data/" SLOT_LIST_FILE, "create data/pg_logical/"),
		CASE("a former node's list of slots stays",
			 "refused: *start*undoing", "create data/" TIMELINE_FILE " with text 3", "create data/" SLOT_LIST_FILE)
	};

	RUN_CASES(ctl_commands_join, member, failing, of_member);
	RUN_CASES(ctl_commands_join, standby, failing, of_standby);
}

static void
tell_clock(void)
{
	printf("<%d s>", (int) (now_us / 1000000));
}

/* Makes "attempts" attempts, each in a process of its own, as "run" does, and returns the status of the last. */
static CtlExit
join_repeatedly(Ctl *ctl)
{
	int			status = 0;

	ctl_new_data_share_failures();
	for (int left = (int) strtol(fact("attempts", "1"), NULL, 10); left > 0; left--)
	{
		fflush(NULL);
		if (fork() == 0)
		{
			if (left == 1)
				atexit(tell_clock);
			exit(holds("attended") ? ctl_commands_join(ctl) : join_for_run(ctl));
		}
		(void) wait(&status);
	}
	return WEXITSTATUS(status);
}

/* Clones that fail at once count as 1, 2, 3, 4, 6, 8 and then 11 wasted seconds. */
static void
test_failed_clones_of_run_become_rare(void **state)
{
	static const char *const failing[] = {"remove data", "clone fails", NULL};
	static const Case cases[] = {
		CASE("six quick failures cause no pause",
			 "refused: *could not clone*<0 s>", "attempts=6", "expect no output to spare"),
		CASE("the seventh quick failure causes a pause",
			 "refused: *waiting for 22 s to spare*could not clone*<22 s>", "attempts=7",
			 "expect no output to spare*to spare"),
		CASE("a clone that fails after nine seconds causes no pause",
			 "refused: *could not clone*<9 s>", "at clone: wait 9 s", "expect no output to spare"),
		CASE("a clone that fails after ten seconds causes a pause of twice that time",
			 "refused: *waiting for 20 s to spare*<30 s>", "at clone: wait 10 s"),
		CASE("a join that a user has started does not pause",
			 "refused: *could not clone*<10 s>", "at clone: wait 10 s", "attended"),
		CASE("there is no pause if the primary has gone",
			 "refused: *could not clone*<10 s>", "at clone: wait 10 s",
			 "at clone: answer ping on primary with an error")
	};

	RUN_CASES(join_repeatedly, standby, failing, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_contents_of_the_directory),
		TEST(test_only_unused_data_is_replaced_unasked),
		TEST(test_standby_has_to_be_able_to_follow),
		TEST(test_former_node_has_to_be_of_this_cluster),
		TEST(test_server_is_recognized_as_a_member),
		TEST(test_member_that_is_set_up),
		TEST(test_weaker_verification_is_refused),
		TEST(test_member_that_is_replaced),
		TEST(test_state_and_files_of_the_host),
		TEST(test_undoing),
		TEST(test_old_data_has_to_be_movable),
		TEST(test_volumes_of_another_server_stay),
		TEST(test_join_of_run),
		TEST(test_interrupted_replacement),
		TEST(test_rebuilt_host_does_not_join_twice),
		TEST(test_setup_takes_another_spelling_of_its_address),
		TEST(test_member_ignores_a_mistyped_host),
		TEST(test_dry_run_names_the_replaced_node),
		TEST(test_removal_is_suggested_only_for_a_new_node),
		TEST(test_order_of_a_replacement),
		TEST(test_places_of_a_clone),
		TEST(test_only_an_unfinished_clone_is_removed),
		TEST(test_node_is_published_only_with_its_cluster),
		TEST(test_only_the_former_slot_is_dropped),
		TEST(test_each_volume_counts),
		TEST(test_source_of_a_clone),
		TEST(test_failed_start_leaves_a_former_node_its_files),
		TEST(test_failed_clones_of_run_become_rare),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
