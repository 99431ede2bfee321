/*-------------------------------------------------------------------------
 *
 * test_settings.c
 *		Unit tests of which node a configuration describes, and of how the commands replace its files.
 *
 * If this broke, a server could pose as another node, or a host would lose its own settings and rules.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/join/inherit.h"
#include "bin/lib/hex.h"
#include "bin/node/http_address.h"
#include "bin/node/own_settings.h"
#include "bin/run/run.h"
#include "bin/server/node_secrets.h"
#include "bin/server/plan.h"
#include "common/shared_config.h"
#include "host_fixture.h"

static CtlExit
identify(Ctl *ctl)
{
	const CtlLocal *local = ctl_local_find(ctl->local);

	printf("node %d, port %d.", ctl_identity_node_id(local), ctl_identity_udp_port(local));
	return CTL_YES;
}

static void
test_identity(void **state)
{
	static const char *const node[] = {
		"configure shared_preload_libraries = 'a, pg_leader'", "configure pg_leader.node_id = 1", NULL
	};
	static const Case cases[] = {
		CASE("a node has its ID, and no port unless one is set",
			 "done: node 1, port 0."),
		CASE("pg_leader.port is the node's port",
			 "done: node 1, port 7.", "configure pg_leader.port = 7"),
		CASE("a server that does not load pg_leader is no node",
			 "done: node -1, port 0.", "configure pg_leader.port = 7", "configure shared_preload_libraries = 'a'"),
		CASE("a copied configuration makes no node",
			 "done: node -1, port 0.", "configure pg_leader.port = 7", "copied configuration"),
		CASE("a server without an ID is no node",
			 "done: node -1, port 0.", "create data/postgresql.conf",
			 "configure shared_preload_libraries = 'pg_leader'"),
		CASE("the port is taken from the node's entry in a fixed list",
			 "done: node 1, port 5.", "configure pg_leader.cluster = 'a:4, [::1]:5, c:6'"),
		CASE("pg_leader.port outweighs the fixed list",
			 "done: node 1, port 7.", "configure pg_leader.cluster = 'a:4, b:5'", "configure pg_leader.port = 7"),
		CASE("a fixed list without the node's entry gives no port",
			 "done: node 1, port 0.", "configure pg_leader.cluster = 'a:4'"),
		CASE("a copied fixed list gives no port",
			 "done: node -1, port 0.", "configure pg_leader.cluster = 'a:4, b:5'", "copied configuration")
	};

	RUN_CASES(identify, node, NULL, cases);
}

static const char *
file_row(const char *kind, const char *path, const char *text)
{
	return psprintf("|kind=%s,name=%s,value=%s", kind, path,
					holds("garbled") ? "xx" : ctl_hex_encode(text, strlen(text)));
}

/* The primary has its files in /p.  Its one setting is in postgresql.conf, and it has a further file of settings. */
static CtlExit
inherit(Ctl *ctl)
{
	const char *name = fact("name", "work_mem");
	const char *further = fact("further file", "/p/more.conf");
	CtlSetup	setup = {.ctl = ctl,.options = ctl->local,.local = ctl_local_find(ctl->local)};
	CtlPrimary	primary = {.connection = TO_PRIMARY};
	CtlEditor  *editor;

	primary.configuration =
		make_rows(psprintf("kind=path,name=data_directory,value=/p|kind=path,name=config_file,value=/p/postgresql.conf"
						   "|kind=path,name=hba_file,value=/p/pg_hba.conf|kind=source,name=%s,value=/p/postgresql.conf"
						   "|kind=setting,name=%s,value=shared|kind=own,name=%s,value=theirs%s%s%s", name, name, name,
						   file_row("settings", "/p/postgresql.conf", psprintf("%s = theirs\n", name)),
						   file_row("settings", further, "geqo = off\n"),
						   file_row("hba_file", "/p/pg_hba.conf", "theirs")));
	editor = ctl_inherit_configuration(&setup, &primary);
	ctl_inherit_cluster_settings(&setup, &primary, editor);
	ctl_editor_save(editor);
	ctl_plan_apply(NULL);
	ctl_steps_keep();
	printf("<%s>", ctl_editor_get(ctl_local_editor(setup.local), name, "unset"));
	return CTL_YES;
}

static void
test_host_keeps_its_own_files_and_settings(void **state)
{
	static const char *const empty[] = {"create data/", NULL};
	static const Case cases[] = {
		CASE("an empty host gets the primary's settings and rules",
			 "done: <theirs>", "expect file data/more.conf with text geqo = off\n",
			 "expect file data/pg_hba.conf with text theirs", "expect no file data/*.orig"),
		CASE("a garbled file from the primary is refused",
			 "refused: *has sent an invalid file", "garbled"),
		CASE("an ordinary setting takes the primary's value",
			 "done: <theirs>", "configure work_mem = own"),
		CASE("an existing file of settings is not overwritten",
			 "done: ", "create data/more.conf with text # own\n", "expect file data/more.conf with text # own\n"),
		CASE("the primary's pg_leader.conf is not copied",
			 "done: ", "further file=/p/" OWN_CONFIG_FILE, "expect no file data/" OWN_CONFIG_FILE),
		CASE("a file outside the primary's directory is not copied",
			 "done: ", "further file=/p/../more.conf", "expect no file more.conf", "expect no file data/more.conf"),
		CASE("the host's rules are saved before they are replaced",
			 "done: ", "create data/pg_hba.conf with text own", "expect file data/pg_hba.conf with text theirs",
			 "expect file data/pg_hba.conf.orig with text own"),
		CASE("rules that were saved earlier are not overwritten",
			 "done: ", "create data/pg_hba.conf with text later", "create data/pg_hba.conf.orig with text own",
			 "expect file data/pg_hba.conf.orig with text own"),
		CASE("a host with its own configuration gets the cluster's settings of pg_leader",
			 "done: <theirs>", "name=pg_leader.failover_slots", "configure geqo = on"),

		/* These would make the server another node, or outlast a repair. */
		CASE("the primary's node ID is not inherited",
			 "done: <unset>", "name=pg_leader.node_id"),
		CASE("the host keeps its own state directory",
			 "done: <own>", "name=pg_leader.state_directory", "configure pg_leader.state_directory = own"),
		CASE("pg_leader.allow_discard is reported, and not inherited",
			 "done: *may be temporary*<unset>", "name=pg_leader.allow_discard"),
		CASE("pg_leader.commit_quorum is reported, and not inherited",
			 "done: *may be temporary*<unset>", "name=pg_leader.commit_quorum", "configure geqo = on"),
		CASE("zero_damaged_pages is reported, and not inherited",
			 "done: *may be temporary*<unset>", "name=zero_damaged_pages")
	};

	RUN_CASES(inherit, empty, NULL, cases);
}

static CtlExit
change_file(Ctl *ctl)
{
	if (holds("directory"))
		ctl_plan_directory(on_host("data/new"));
	if (holds("link"))
		ctl_plan_link(on_host("data/link"), on_host("other"));
	if (holds("unlink"))
		ctl_plan_unlink(on_host("data/file"));
	ctl_plan_write(on_host("data/file"), "new");
	event("planned");
	ctl_plan_apply(NULL);
	if (holds("fails"))
		pg_fatal("a later step has failed");
	ctl_steps_keep();
	return CTL_YES;
}

static void
test_planned_change_loses_nothing(void **state)
{
	static const char *const file[] = {"create data/file with text old", NULL};
	static const Case cases[] = {
		CASE("a planned file is written",
			 "done: ", "expect file data/file with text new"),
		CASE("a file is synced, renamed into place, and its directory synced",
			 "done: *<sync data/file.new><rename data/file.new to data/file>*<sync data>", "trace"),
		CASE("a file that somebody has changed since the plan is not overwritten",
			 "failed: *somebody else", "at planned: create data/file with text odd",
			 "expect file data/file with text odd"),
		CASE("a file that somebody has created since the plan is not overwritten",
			 "failed: *somebody else", "remove data/file", "at planned: create data/file",
			 "expect empty file data/file"),
		CASE("a failure restores the former contents",
			 "refused: *undone", "fails"),
		CASE("a failure removes a new file",
			 "refused: *undone", "fails", "remove data/file"),
		CASE("a link is written through",
			 "done: ", "remove data/file", "create other with text old", "link data/file to other",
			 "expect file other with text new"),
		CASE("a link that is to be replaced leaves its target alone",
			 "done: ", "remove data/file", "create other with text old", "link data/file to other", "unlink",
			 "expect file other with text old", "expect file data/file with text new"),
		CASE("a failure restores a replaced link",
			 "refused: *undone", "remove data/file", "create other with text old", "link data/file to other", "unlink",
			 "fails"),
		CASE("a planned directory is made",
			 "done: ", "directory", "expect file data/new"),
		CASE("a planned directory may have appeared meanwhile",
			 "done: ", "directory", "at planned: create data/new/", "expect file data/new"),
		CASE("a failure removes a new directory",
			 "refused: *undone", "directory", "fails"),
		CASE("a failure keeps a directory with somebody else's file",
			 "failed: *undone", "directory", "fails", "at planned: create data/new/own", "expect file data/new/own"),
		CASE("a failure restores a file that a link has replaced",
			 "refused: *undone", "link", "create other with text other", "create data/link with text own", "fails"),
		CASE("a file is never missing while it is restored",
			 "refused: *undone", "fails", "trace", "expect no output <remove data/file>")
	};

	RUN_CASES(change_file, file, NULL, cases);
}

/* ----------
 * The options of "run"
 * ----------
 */

#define FORMER(line)	"create node/" RUN_OPTIONS_FILE " with text \n--http-address \n--tls \n" line "\n"

CtlJoinFile *
ctl_node_secrets_read(const CtlLocal *local)
{
	static CtlJoinFile file = {.cluster_name = "test"};

	file.secret = holds("secret is lost") ? NULL : "hush";
	file.password = holds("password is lost") ? NULL : "word";
	return &file;
}

const char *
ctl_setup_socket_directory(void)
{
	return fact("socket directory", DEFAULT_PGSOCKET_DIR);
}

void
ctl_http_choose_address(CtlSetup *setup, const CtlPrimary *primary)
{
}

void
ctl_setup_update(CtlSetup *setup)
{
}

void
ctl_setup_fill_gaps(const CtlSetup *setup, bool lacks_workers)
{
}

void
ctl_tls_change_plan(Run *run, CtlSetup *setup, const CtlLocalOptions *all, const CtlEditor *before, bool has_changed)
{
	event("trial");
}

static CtlExit
apply_options(Ctl *ctl)
{
	RunNode		self = {"h1", 5432, "h1:5432"};
	Run			run = {.ctl = ctl,.options = *ctl->local,.local = ctl_local_find(ctl->local),.self = &self};

	ctl_run_options_apply(&run);
	printf("<%s>", ctl_editor_get(ctl_local_editor(run.local), fact("name", "work_mem"), "unset"));
	return CTL_YES;
}

static void
test_only_the_effect_of_an_option_is_taken_back(void **state)
{
	static const char *const node[] = {
		"configure shared_preload_libraries = 'pg_leader'", "configure pg_leader.node_id = 1", "configure work_mem = 1",
		FORMER("work_mem=1"), NULL
	};
	static const Case cases[] = {
		CASE("a setting goes when its option is dropped",
			 "done: <trial>*<unset>"),
		CASE("unchanged options cause no trial",
			 "done: <1>", "--set=work_mem=1"),
		CASE("a setting that the user has changed since stays",
			 "done: <trial>*<1>", FORMER("work_mem=2")),
		CASE("a setting that an interrupted start may have made goes too",
			 "done: *<unset>", FORMER("-? work_mem=1")),
		CASE("the node's ID stays when its option is dropped",
			 "done: *<1>", FORMER("pg_leader.node_id=1"), "name=pg_leader.node_id"),
		CASE("the secret file stays when its option is dropped",
			 "done: *<own>", FORMER("pg_leader.secret_file=own"), "configure pg_leader.secret_file = own",
			 "name=pg_leader.secret_file"),
		CASE("pg_leader stays loaded when the option for libraries is dropped",
			 "done: *<pg_leader>", FORMER("shared_preload_libraries=pg_leader"), "name=shared_preload_libraries"),
		CASE("a volume without its secret is refused",
			 "refused: *lacks the secret", "secret is lost"),
		CASE("the options wait while a rejoin has left no control file",
			 "done: *has to finish a rejoin*<1>", "create data/" REJOIN_PLAN_FILE),
		CASE("the options are recorded both before and after the change",
			 "done: *to node/" RUN_OPTIONS_FILE ">*to data/postgresql.conf>*to node/" RUN_OPTIONS_FILE ">", "trace"),
		CASE("a volume without its password is refused",
			 "refused: *lacks the secret or the password", "password is lost"),
		CASE("the options apply during a rejoin if the control file is there",
			 "done: <trial>*<unset>", "create data/" REJOIN_PLAN_FILE, "write control file of database 42"),
		CASE("a new option leaves other settings alone",
			 "done: <trial>*<1>", "--set=geqo=off",
			 "create node/" RUN_OPTIONS_FILE " with text \n--http-address \n--tls \n"),
		CASE("an unusual socket directory counts as a change",
			 "done: <trial>*<1>", "--set=work_mem=1", "socket directory=/tmp"),
		CASE("an unusual socket directory does not count if the user has set one",
			 "done: <1>", "--set=work_mem=1", "socket directory=/tmp", "configure unix_socket_directories = own"),
		CASE("primary_conninfo loses only what the option has added",
			 "done: *<user=*", FORMER("primary_conninfo=port=5"), "configure primary_conninfo = 'user=a port=5'",
			 "name=primary_conninfo", "expect no output port")
	};

	RUN_CASES(apply_options, node, NULL, cases);
}

/* ----------
 * The settings that "setup" writes
 * ----------
 */

static void
show_setting(const CtlLocal *local)
{
	printf("<%s>", ctl_editor_get(ctl_local_editor(local), fact("name", "work_mem"), "unset"));
}

bool
ctl_address_is_covered(const char *list, const char *host)
{
	return true;
}

const char *
ctl_primary_show(const CtlPrimary *primary, const char *name)
{
	return fact(psprintf("primary's %s", name), "0");
}

static CtlExit
configure(Ctl *ctl)
{
	CtlJoinFile file = {.tls = ""};
	CtlPrimary	primary = {0};
	CtlSetup	setup = {
		.options = ctl->local,.local = ctl_local_find(ctl->local),.file = &file,.host = "h1",.http_address = "",
		.node_id = 2,.pg_port = 5432,.state_directory = "own",.is_witness = holds("witness"),
		.has_foreign_shared = holds("forced")
	};
	CtlEditor  *editor = ctl_local_editor(setup.local);

	ctl_setup_configure(&setup, editor);
	(void) ctl_setup_raise_limits(setup.local, &primary, editor, on_host("data/" OWN_CONFIG_FILE));
	ctl_editor_save(editor);
	show_setting(setup.local);
	return CTL_YES;
}

#define ARCHIVES_SINCE \
	"name=archive_mode", "--set=archive_mode=off", "configure include '" OWN_CONFIG_FILE "'", \
	"create data/" OWN_CONFIG_FILE " with text archive_mode = off\ninclude_if_exists '" SHARED_CONFIG_FILE "'", \
	"create data/" SHARED_CONFIG_FILE " with text archive_mode = on"
#define BECOMES(name, former, value) \
	CASE("on a node, " name " = '" former "' becomes " value, \
		 "done: *<" value ">", "name=" name, "configure " name " = '" former "'")

/* With the former values, a node would lose commits, fail to start, or pose as another. */
static void
test_settings_of_a_node(void **state)
{
	static const char *const plain[] = {"create data/postgresql.conf", NULL};
	static const Case cases[] = {
		BECOMES("fsync", "off", "on"),
		BECOMES("full_page_writes", "off", "on"),
		BECOMES("hot_standby", "off", "on"),
		BECOMES("wal_log_hints", "off", "on"),
		BECOMES("wal_level", "minimal", "replica"),
		BECOMES("wal_level", "logical", "logical"),
		BECOMES("max_wal_senders", "0", "10"),
		BECOMES("max_replication_slots", "0", "10"),
		BECOMES("max_replication_slots", "20", "20"),
		BECOMES("max_worker_processes", "20", "26"),
		BECOMES("primary_slot_name", "a", "unset"),
		BECOMES("recovery_target_time", "now", "unset"),
		BECOMES("recovery_min_apply_delay", "5", "unset"),
		BECOMES("sync_replication_slots", "on", "unset"),
		BECOMES("synchronous_standby_names", "a", "unset"),
		BECOMES("synchronized_standby_slots", "a", "unset"),
		BECOMES("shared_preload_libraries", "a", "a,pg_leader"),
		BECOMES("pg_leader.cluster", "a:1", "unset"),
		BECOMES("pg_leader.initial_state", "new", "unset"),
		BECOMES("pg_leader.witness", "on", "unset"),
		BECOMES("pg_leader.failover", "off", "on"),
		BECOMES("pg_leader.node_id", "1", "2"),
		BECOMES("pg_leader.state_directory", "theirs", "own"),
		BECOMES("pg_leader.secret_file", "theirs", "*/node/secret"),
		CASE("the setup says that it turns fsync on",
			 "done: *fsync changes from*", "name=fsync", "configure fsync = off"),
		CASE("the setup is silent about a suitable value",
			 "done: <on>", "name=fsync", "configure fsync = on"),
		CASE("a witness runs without failover",
			 "done: <unset>", "witness", "name=pg_leader.failover", "configure pg_leader.failover = on"),
		CASE("primary_conninfo loses the former host",
			 "done: <user=*", "name=primary_conninfo", "configure primary_conninfo = 'host=former'",
			 "expect no output former"),
		CASE("--set cannot turn fsync off",
			 "refused: *cannot change fsync", "--set=fsync=off"),
		CASE("--set cannot choose the node's ID",
			 "refused: *cannot change pg_leader.node_id", "--set=pg_leader.node_id=1"),
		CASE("--set cannot move the data directory",
			 "refused: *cannot change data_directory", "--set=data_directory=/"),
		CASE("--set cannot name the primary",
			 "refused: *a server or a login", "--set=primary_conninfo=host=h0"),

		/*
		 * Recovery stops at a limit that is lower than the primary's is or
		 * was.
		 */
		CASE("a repeated option does not take back a shared value",
			 "done: *stays in force*<on>", ARCHIVES_SINCE),
		CASE("the option of a drill does, even if the backup's own file has it",
			 "done: *overrides the shared*<off>", ARCHIVES_SINCE, "forced"),
		CASE("so does a forced copy's own archive_command",
			 "done: *overrides the shared*<own>", "name=archive_command", "--set=archive_command=own", "forced",
			 "configure include '" OWN_CONFIG_FILE "'",
			 "create data/" OWN_CONFIG_FILE " with text archive_command = own\ninclude '" SHARED_CONFIG_FILE "'",
			 "create data/" SHARED_CONFIG_FILE " with text archive_command = theirs"),
		CASE("max_connections rises to the primary's",
			 "done: <200>", "name=max_connections", "primary's max_connections=200", "max_connections setting=150"),
		CASE("max_connections rises to that of the control file",
			 "done: <200>", "name=max_connections", "primary's max_connections=150", "max_connections setting=200"),
		CASE("a higher max_connections stays",
			 "done: <300>", "name=max_connections", "primary's max_connections=200", "configure max_connections = 300"),
		CASE("max_worker_processes rises to that of the control file",
			 "done: <30>", "name=max_worker_processes", "max_worker_processes setting=30"),
		CASE("max_wal_senders rises to that of the control file",
			 "done: <30>", "name=max_wal_senders", "max_wal_senders setting=30"),
		CASE("max_prepared_transactions rises to that of the control file",
			 "done: <1>", "name=max_prepared_transactions", "max_prepared_xacts setting=1"),
		CASE("max_locks_per_transaction rises to that of the control file",
			 "done: <65>", "name=max_locks_per_transaction", "max_locks_per_xact setting=65"),
		BECOMES("shared_preload_libraries", "a,", "a,pg_leader")
	};

	RUN_CASES(configure, plain, NULL, cases);
}

static void
write_edits(CtlEditor *editor)
{
	ctl_editor_save(editor);
	ctl_plan_apply(NULL);
	ctl_steps_keep();
}

static CtlExit
edit(Ctl *ctl)
{
	const CtlLocal *local = ctl_local_find(ctl->local);
	CtlEditor  *editor = ctl_local_editor(local);

	if (holds("adopt"))
	{
		ctl_editor_mark_inherited(editor, &ctl->local->settings);
		write_edits(editor);
		take_steps_at("adoption");
		editor = ctl_local_editor(local);
	}
	if (holds("share"))
	{
		const char *text = psprintf("%s = shared\n", fact("name", "work_mem"));

		ctl_editor_share(editor, text);
		write_edits(editor);
		take_steps_at("sharing");
		ctl_plan_write(on_host("data/" SHARED_CONFIG_FILE), text);
		editor = ctl_local_editor(local);
		ctl_editor_share(editor, text);
	}
	if (holds("set"))
		ctl_editor_set(editor, fact("name", "work_mem"), fact("set", NULL));
	if (holds("unset"))
		ctl_editor_unset(editor, "work_*");
	if (holds("unshare"))
		ctl_editor_unshare(editor);
	if (holds("dissolve"))
		ctl_editor_dissolve(editor, "geqo");
	write_edits(editor);
	take_steps_at("end");
	show_setting(local);
	return CTL_YES;
}

#define AUTO_FILE	"data/postgresql.auto.conf"
#define OWN_FILE	"data/" OWN_CONFIG_FILE
#define INCLUDED	"configure include '" OWN_CONFIG_FILE "'"
#define SHARED \
	INCLUDED, "create " OWN_FILE " with text include_if_exists '" SHARED_CONFIG_FILE "'", \
	"create data/" SHARED_CONFIG_FILE " with text work_mem = shared"

/* The editor reads what the server would read, and no change loses a value. */
static void
test_editor(void **state)
{
	static const char *const plain[] = {"configure work_mem = main", NULL};
	static const Case cases[] = {
		CASE("the last line counts, in any letter case, and a comment does not",
			 "done: <later>", "configure WORK_MEM later # comment", "configure #work_mem = comment"),
		CASE("postgresql.auto.conf outweighs postgresql.conf",
			 "done: <auto>", "create " AUTO_FILE " with text work_mem = auto"),
		CASE("an included file is read",
			 "done: <more>", "configure include_if_exists 'more'", "create data/more with text work_mem = more"),
		CASE("an included directory is read in the order of names",
			 "done: <b>", "configure include_dir 'd'", "create data/d/b.conf with text work_mem = b",
			 "create data/d/a.conf with text work_mem = a"),
		CASE("hidden files and other suffixes in an included directory are passed over",
			 "done: <main>", "configure include_dir 'd'", "create data/d/.a.conf with text work_mem = a",
			 "create data/d/b.conf.old with text work_mem = b"),
		CASE("a quote and a backslash survive being written",
			 "done: <it's\\\\>", "set=it's\\"),
		CASE("a new value outweighs all lines of postgresql.auto.conf",
			 "done: <new>", "set=new", "create " AUTO_FILE " with text work_mem = auto\nwork_mem = again"),
		CASE("the former value returns when pg_leader's file is removed",
			 "done: <main>", "set=new", "at end: remove " OWN_FILE),
		CASE("a new value is written and included before the old one is disabled",
			 "done: *to " OWN_FILE ">*to data/postgresql.conf>*to " AUTO_FILE, "set=new",
			 "create " AUTO_FILE " with text work_mem 1", "trace"),
		CASE("a new value outweighs a shared one, whose file stays as it is",
			 "done: <new>", "set=new", SHARED, "expect file data/" SHARED_CONFIG_FILE " with text work_mem = shared"),
		CASE("a setting is removed from all of the host's files",
			 "done: <unset>", "unset", "create " AUTO_FILE " with text work_mem = auto"),
		CASE("a shared setting is not removed",
			 "done: <shared>", "unset", SHARED),
		CASE("a shared value outlasts the end of sharing",
			 "done: <shared>", "unshare", SHARED, "at end: remove data/" SHARED_CONFIG_FILE),
		CASE("the end of sharing does not override the host's own value",
			 "done: <auto>", "unshare", SHARED, "create " AUTO_FILE " with text work_mem = auto"),
		CASE("a value outlasts the dissolving of pg_leader's file",
			 "done: <own>", "dissolve", INCLUDED, "create " OWN_FILE " with text work_mem = own",
			 "at end: remove " OWN_FILE),
		CASE("a setting that is left out of the dissolving goes",
			 "done: <unset>", "dissolve", INCLUDED, "create " OWN_FILE " with text geqo = off", "name=geqo"),

		/*
		 * A backup lacks the files outside the data directory, but needs
		 * these limits.
		 */
		CASE("a limit is also stored within the data directory",
			 "done: <200>", "configuration directory=etc", "name=max_connections", "set=200", "at end: remove etc"),
		CASE("a file that includes itself is refused",
			 "refused: *nested too deeply", "configure include 'postgresql.conf'")
	};

	RUN_CASES(edit, plain, NULL, cases);
}

#define UNSHARED	"at end: remove data/" SHARED_CONFIG_FILE

/* What ALTER SYSTEM has set before there was a cluster gives way to a shared value.  What it sets later does not. */
static void
test_inherited_values(void **state)
{
	static const char *const adopted[] = {
		"configure work_mem = main", "create " AUTO_FILE " with text Work_Mem = auto\ngeqo = off\n", "adopt", NULL
	};
	static const Case cases[] = {
		CASE("an inherited value stays where it is until it is shared",
			 "done: <main>", "at end: remove " AUTO_FILE),
		CASE("a shared value replaces it",
			 "done: <shared>", "share"),
		CASE("it returns without the shared value",
			 "done: <auto>", "share", UNSHARED),
		CASE("it is in its new place before it leaves the old one",
			 "done: *to " OWN_FILE ">*to data/postgresql.conf>*to " AUTO_FILE, "share", "trace"),
		CASE("a value that has been changed since overrides",
			 "done: <later>", "share",
			 "at adoption: create " AUTO_FILE " with text work_mem = later\n" INHERITED_SETTING " = 'work_mem:0'"),
		CASE("so does a value that was not there",
			 "done: <later>", "share", "name=jit", "at adoption: create " AUTO_FILE " with text jit = later"),
		CASE("the value of an option is not inherited",
			 "done: <auto>", "share", "--set=work_mem=auto"),
		CASE("a value that the shared one could not replace is not given up for another",
			 "done: <auto>", "share", INCLUDED, "configure work_mem = behind"),
		CASE("the end of sharing removes the list",
			 "done: <unset>", "unshare", "name=" INHERITED_SETTING)
	};

	RUN_CASES(edit, adopted, NULL, cases);
}

static CtlExit
look_into_plan(Ctl *ctl)
{
	ctl_plan_empty(on_host("data"));
	ctl_plan_write(on_host("data/planned"), "");
	puts(ctl_plan_exists(on_host(fact("path", NULL))) ? "exists" : "is missing");
	return CTL_YES;
}

static void
test_replaced_directory_has_only_the_planned_files(void **state)
{
	static const char *const files[] = {"create data/file", "create other", NULL};
	static const Case cases[] = {
		CASE("a planned file exists",
			 "done: exists", "path=data/planned"),
		CASE("a former file of the replaced directory is missing",
			 "done: is missing", "path=data/file"),
		CASE("a file outside the replaced directory exists",
			 "done: exists", "path=other")
	};

	RUN_CASES(look_into_plan, files, NULL, cases);
}

static CtlExit
look_for_own_file(Ctl *ctl)
{
	puts(ctl_editor_has_own_file(ctl_local_editor(ctl_local_find(ctl->local))) ? "yes" : "no");
	return CTL_YES;
}

static void
test_own_file_has_to_be_included_and_to_exist(void **state)
{
	static const char *const plain[] = {"create data/postgresql.conf", NULL};
	static const Case cases[] = {
		CASE("a file that exists and is included counts",
			 "done: yes", INCLUDED, "create " OWN_FILE " with text geqo = off"),
		CASE("a file that is not included does not count",
			 "done: no", "create " OWN_FILE " with text geqo = off"),
		CASE("an included file that is missing does not count",
			 "done: no", "configure include_if_exists '" OWN_CONFIG_FILE "'")
	};

	RUN_CASES(look_for_own_file, plain, NULL, cases);
}

/* Writes the secret "new" where the old one could be read by its group.  Tells what the usual file is then. */
static CtlExit
write_secret(Ctl *ctl)
{
	CtlJoinFile file = {.cluster_name = "test",.secret = "new",.secret_length = 3,.password = "word",.tls = ""};
	CtlSetup	setup = {.local = ctl_local_find(ctl->local),.file = &file,.host = "h1",.is_update = holds("update")};
	struct stat found;

	(void) chmod(on_host("node/secret"), 0640);
	ctl_setup_plan_secrets(&setup);
	ctl_plan_apply(NULL);
	ctl_steps_keep();
	assert_int_equal(fstatat(AT_FDCWD, on_host("node/secret"), &found, AT_SYMLINK_NOFOLLOW), 0);
	printf("<%s>", S_ISLNK(found.st_mode) ? "link" : psprintf("%o", found.st_mode & 0777));
	return CTL_YES;
}

static void
test_only_an_update_writes_to_a_secret_elsewhere(void **state)
{
	static const char *const by_hand[] = {
		"configure pg_leader.secret_file = '$HOST/other'", "create other with text old", NULL
	};
	static const Case cases[] = {
		CASE("a new node gets a private secret, and leaves the configured one alone",
			 "done: <600>", "expect file node/secret with text new", "expect file other with text old"),
		CASE("an existing secret keeps its permissions",
			 "done: <640>", "create node/secret with text old", "expect file node/secret with text new"),
		CASE("a new node replaces a link, and leaves its target alone",
			 "done: <600>", "link node/secret to other", "expect file node/secret with text new",
			 "expect file other with text old"),
		CASE("an update writes to the configured secret, and links to it",
			 "done: <link>", "update", "expect file other with text new"),
		CASE("an update keeps an existing link",
			 "done: <link>", "update", "link node/secret to other", "expect file other with text new")
	};

	RUN_CASES(write_secret, by_hand, NULL, cases);
}

/* ----------
 * A restored node, and a repeated option
 * ----------
 */

static CtlExit
restore(Ctl *ctl)
{
	CtlLocal   *local = ctl_local_find(ctl->local);

	if (holds("recovery"))
		ctl_own_settings_plan_tags(local, false);
	else
		(void) ctl_own_settings_plan(local, holds("of another node"));
	show_setting(local);
	return CTL_YES;
}

#define RECORD(main, automatic) \
	"create node/state/" STATE_OWN_SETTINGS_NAME " with text " main OWN_SETTINGS_DIVIDER automatic
#define BACKUP(text)	"create " AUTO_FILE " with text " text
#define TAGS			"name=pg_leader.tags"
#define REPLAYED		"recovery", "remove data/backup_label", "create data/backup_label.old with text LABEL: daily"
#define BEGUN			"create data/" RECOVERY_FILE

static void
test_restored_node_keeps_its_own_settings(void **state)
{
	static const char *const restored[] = {
		"create data/backup_label with text LABEL: daily", "create data/" TIMELINE_FILE,
		"configure pg_leader.node_id = 1", BACKUP("pg_leader.tags = theirs\nwork_mem = theirs\n"), NULL
	};
	static const Case cases[] = {
		CASE("recorded tags replace those of the backup",
			 "done: *keeps its own*pg_leader.tags*<it's own>", TAGS, RECORD("", "pg_leader.tags = 'it\\047s own'\n")),
		CASE("a setting that the node has not had is removed",
			 "done: *keeps its own*work_mem*<unset>", RECORD("", "")),
		CASE("so the value of the host's own files applies again",
			 "done: *<own>", "configure work_mem = own", RECORD("work_mem = 'earlier'\n", "")),
		CASE("a setting that the backup lacks comes back",
			 "done: *<7>", "name=pg_leader.priority", RECORD("", "pg_leader.priority = '7'\n")),
		CASE("an override of a shared value comes back",
			 "done: *<own>", SHARED, RECORD("", "work_mem = 'own'\n")),
		CASE("that of the backup does not stay",
			 "done: *<shared>", SHARED, RECORD("work_mem = 'theirs'\n", "")),
		CASE("equal settings are not mentioned",
			 "done: <theirs>", RECORD("", "pg_leader.tags = 'theirs'\nwork_mem = 'theirs'\n")),
		CASE("the other files of another node get the recorded values too",
			 "done: *<own>", "of another node", "configure work_mem = theirs", RECORD("work_mem = 'own'\n", "")),
		CASE("and lose the others",
			 "done: *<unset>", "of another node", "configure work_mem = theirs", RECORD("", "")),
		CASE("the backup keeps the command that fetches its WAL",
			 "done: <theirs>", "name=restore_command", BACKUP("restore_command = theirs"),
			 RECORD("", "restore_command = 'own'\n")),
		CASE("a limit stays as high as the backup needs it",
			 "done: *<200>", "name=max_connections", "max_connections setting=200",
			 BACKUP("max_connections = 200"), RECORD("", "max_connections = '150'\n")),
		CASE("a recorded file that is gone is not named",
			 "done: <theirs>", "name=ssl_key_file", BACKUP("ssl_key_file = theirs"),
			 RECORD("", "ssl_key_file = 'own'\n")),
		CASE("one that exists is",
			 "done: *<own>", "name=ssl_key_file", "create data/own", RECORD("", "ssl_key_file = 'own'\n")),
		CASE("a recovery takes the recorded tags",
			 "done: *<own>", TAGS, "recovery", RECORD("", "pg_leader.tags = 'own'\n")),
		CASE("but no other recorded value",
			 "done: *<theirs>", "recovery", RECORD("", "work_mem = 'own'\n")),
		CASE("on a rebuilt host, it removes the tags from all files of the backup",
			 "done: *has no record*<unset>", TAGS, "recovery", "configure pg_leader.tags = main"),
		CASE("a member knows that those files are its own",
			 "done: *<main>", TAGS, "recovery", "configure pg_leader.tags = main", "create node/state/state"),
		CASE("a repeated recovery removes them too, although its server has renamed the label, and still runs",
			 "done: *has no record*<unset>", TAGS, REPLAYED, BEGUN, RUNNING, "configure pg_leader.tags = main"),
		CASE("it also does so when the replay has ended",
			 "done: *<unset>", TAGS, REPLAYED, BEGUN, "remove data/" TIMELINE_FILE, "create data/" OWNER_FILE),
		CASE("on a member's host, it takes the recorded tags",
			 "done: *<own>", TAGS, REPLAYED, BEGUN, RUNNING, RECORD("", "pg_leader.tags = 'own'\n")),
		CASE("an old label means nothing before a recovery has begun",
			 "done: <theirs>", TAGS, REPLAYED),
		CASE("a recovery removes no other setting",
			 "done: *<theirs>", "recovery", RECORD("", "")),

		CASE("without a record, the tags are removed",
			 "done: *has no record*pg_leader.tags*<unset>", TAGS),
		CASE("so is the priority in any file of another node",
			 "done: *<unset>", "name=pg_leader.priority", "of another node", "configure pg_leader.priority = 200"),
		CASE("but not the tags in the files of a new host",
			 "done: *<own>", TAGS, "of another node", "create data/postgresql.conf with text pg_leader.tags = own"),
		CASE("what a clone would inherit stays",
			 "done: *<theirs>", "expect no output work_mem"),
		CASE("a record that a power failure has emptied is none",
			 "done: *<theirs>", "create node/state/" STATE_OWN_SETTINGS_NAME),
		CASE("so is one that has come with another node's backup",
			 "done: *has no record*<unset>", TAGS, "of another node", "node directory=data/inner",
			 "create data/inner/state/" STATE_OWN_SETTINGS_NAME " with text " OWN_SETTINGS_DIVIDER
			 "pg_leader.tags = 'theirs'\n"),
		CASE("a standby that runs does not get an old record",
			 "done: *<theirs>", "of another node", RUNNING, RECORD("", "work_mem = 'own'\n")),

		CASE("data that is no backup is left alone",
			 "done: <theirs>", TAGS, "remove data/backup_label", RECORD("", "")),
		CASE("so is the node's own clone",
			 "done: <theirs>", TAGS, "create data/backup_label with text LABEL: " ARCHIVE_CLONE_LABEL),
		CASE("and rewound data",
			 "done: <theirs>", TAGS, "create data/backup_label with text BACKUP METHOD: pg_rewind"),
		CASE("and the backup of a plain server",
			 "done: <theirs>", TAGS, "remove data/" TIMELINE_FILE)
	};

	RUN_CASES(restore, restored, NULL, cases);
}

#define SHARES(name, value)	"name=" name, "create data/" SHARED_CONFIG_FILE " with text " name " = " value

static void
test_option_and_shared_value(void **state)
{
	static const char *const shared[] = {SHARED, NULL};
	static const Case cases[] = {
		CASE("a repeated option leaves the shared value that has replaced it",
			 "done: *warning: the shared value of work_mem stays*<shared>", "--set=work_mem=own",
			 "create " OWN_FILE " with text work_mem = own\ninclude_if_exists '" SHARED_CONFIG_FILE "'"),
		CASE("a new one overrides that, with a warning",
			 "done: *warning: an option overrides the shared value of work_mem*<own>", "--set=work_mem=own"),
		CASE("an option with the shared value needs no warning",
			 "done: <shared>", "--set=work_mem=shared"),
		CASE("a default does not override a shared number of slots",
			 "done: <6>", SHARES("max_replication_slots", "6")),
		CASE("nor of WAL senders",
			 "done: <8>", SHARES("max_wal_senders", "8")),
		CASE("nor a shared wal_log_hints",
			 "done: <off>", SHARES("wal_log_hints", "off")),
		CASE("an option does",
			 "done: *overrides*<on>", SHARES("wal_log_hints", "off"), "--set=wal_log_hints=on"),
		CASE("and an existing override stays",
			 "done: <on>", SHARES("wal_log_hints", "off"), BACKUP("wal_log_hints = on"))
	};

	RUN_CASES(configure, shared, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_identity),
		TEST(test_host_keeps_its_own_files_and_settings),
		TEST(test_planned_change_loses_nothing),
		TEST(test_only_the_effect_of_an_option_is_taken_back),
		TEST(test_settings_of_a_node),
		TEST(test_editor),
		TEST(test_inherited_values),
		TEST(test_replaced_directory_has_only_the_planned_files),
		TEST(test_own_file_has_to_be_included_and_to_exist),
		TEST(test_only_an_update_writes_to_a_secret_elsewhere),
		TEST(test_restored_node_keeps_its_own_settings),
		TEST(test_option_and_shared_value),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
