/*-------------------------------------------------------------------------
 *
 * test_host.c
 *		Unit tests of when a host counts as new.
 *
 * If this broke, an empty database could take the place of one that is only out of sight.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <linux/magic.h>
#include <pwd.h>
#include <sys/vfs.h>

#include "bin/node/host_facts.h"
#include "bin/roll_call/rules.h"
#include "host_fixture.h"

#define EMPTY			"done: "
#define UNSEEN			"refused: *could not look for a database*the host has data"
#define CONFIGURED \
	"configuration directory=etc", "create etc/postgresql.conf with text pg_leader.node_id = 1\n"

/* The fact "closed" names a directory of another user, which cannot be entered.  Further facts describe it. */
int
stat(const char *path, struct stat *found)
{
	const char *rest = holds("closed") ? after(path, on_host(fact("closed", NULL))) : NULL;
	int			result = fstatat(AT_FDCWD, path, found, 0);

	if (rest && rest[0] == '/')
	{
		errno = holds("disk fails") ? EIO : EACCES;
		return -1;
	}
	if (rest)
	{
		found->st_uid = holds("of root") ? 0 : holds("of this user") ? geteuid() :
			holds("of a package") ? 999 : geteuid() + 1000;
		found->st_nlink = holds("uncounted") ? 1 : 2 + strtol(fact("subdirectories", "0"), NULL, 10);
		found->st_size = 2 * strtol(fact("bytes of names", "0"), NULL, 10);
	}
	return result;
}

int
statfs(const char *path, struct statfs *found)
{
	found->f_type = holds("bytes of names") ? BTRFS_SUPER_MAGIC : NFS_SUPER_MAGIC;
	return 0;
}

struct passwd *
getpwuid(uid_t user)
{
	static struct passwd account;

	account.pw_name = pg_strdup(fact("owner", ""));
	return holds("owner") ? &account : NULL;
}

/* The search for a database elsewhere must not leave the host. */
char *
ctl_path_parent(const char *path)
{
	char	   *parent = pg_strdup(strcmp(path, host) == 0 ? "/" : path);

	get_parent_directory(parent);
	return parent;
}

/* Succeeds only if the host counts as empty. */
static CtlExit
tell_answer(Ctl *ctl)
{
	const HostFacts facts = ctl_host_facts_read(ctl_local_find(ctl->local), HOST_LOOK_AROUND);
	RunAnswer	volume = ctl_roll_call_rules_volume(&facts);

	if (volume != ANSWER_EMPTY)
		pg_fatal("the host %s", volume == ANSWER_BOUND ? "is bound" : "has data");
	return CTL_YES;
}

static void
test_signs_of_a_missing_volume(void **state)
{
	static const char *const bare[] = {NULL};
	static const Case cases[] = {
		CASE("the configuration of a node binds its host",
			 "refused: *the host is bound", CONFIGURED),
		CASE("that of a plain server does not",
			 EMPTY, CONFIGURED, "create etc/postgresql.conf with text port = 5432\n"),
		CASE("nor does one that was copied from another server of the host",
			 EMPTY, CONFIGURED, "copied configuration"),
		CASE("nor does one that an unfinished init has written",
			 EMPTY, CONFIGURED, "create node/" CREATING_FILE),
		CASE("a link that leads nowhere is not an empty directory",
			 "refused: *symbolic link*the host has data", "link data to volume"),
		CASE("a link to an empty directory is one",
			 EMPTY, "create volume/", "link data to volume")
	};

	RUN_CASES(tell_answer, bare, NULL, cases);
}

static void
test_closed_directories(void **state)
{
	static const char *const volume[] = {"mount .", "create data/", "create old/main/", "create lost+found/", NULL};
	static const Case cases[] = {
		CASE("a closed directory with the shape of a database may be one",
			 UNSEEN, "closed=old/main", "subdirectories=16"),
		CASE("one with fewer subdirectories is none",
			 EMPTY, "closed=old/main", "subdirectories=15"),
		CASE("at the top of the volume, any subdirectory may be a database",
			 UNSEEN, "closed=old", "subdirectories=1"),
		CASE("a directory with only files holds none",
			 EMPTY, "closed=old"),
		CASE("without a count of subdirectories, there may be one",
			 UNSEEN, "closed=old/main", "uncounted"),
		CASE("there is none of ours if the directory belongs to an unrelated account",
			 EMPTY, "closed=old", "uncounted", "owner=backup"),
		CASE("the account postgres is not unrelated",
			 UNSEEN, "closed=old", "uncounted", "owner=postgres"),
		CASE("nor is an account whose ID postgres may have had elsewhere",
			 UNSEEN, "closed=old", "uncounted", "owner=backup", "of a package"),
		CASE("nor is root",
			 UNSEEN, "closed=old", "uncounted", "owner=root", "of root"),
		CASE("on Btrfs, a directory with room for the names of a database may be one",
			 UNSEEN, "closed=old/main", "uncounted", "bytes of names=168", "owner=backup"),
		CASE("one with less room is none",
			 EMPTY, "closed=old/main", "uncounted", "bytes of names=167"),
		CASE("at the top of a Btrfs, any entry may be a database",
			 UNSEEN, "closed=old", "uncounted", "bytes of names=4"),
		CASE("that of an unrelated account is none of ours",
			 EMPTY, "closed=old", "uncounted", "bytes of names=4", "owner=backup"),
		CASE("an empty directory of a Btrfs holds none",
			 EMPTY, "closed=old", "uncounted", "bytes of names=0"),
		CASE("the snapshots of the file system are passed over",
			 EMPTY, "create .snapshots/", "closed=.snapshots", "uncounted", "of root"),
		CASE("root may have put a database aside",
			 UNSEEN, "closed=old", "subdirectories=1", "of root"),
		CASE("lost+found is passed over, whoever owns it",
			 EMPTY, "closed=lost+found", "uncounted"),
		CASE("a closed directory of the server's user is not passed over",
			 UNSEEN, "closed=old", "of this user"),
		CASE("an error of the disk is no answer",
			 UNSEEN, "closed=old", "disk fails",
			 "no further faults"),
		CASE("a loop of links holds nothing",
			 EMPTY, "link loop to loop")
	};

	RUN_CASES(tell_answer, volume, NULL, cases);
}

static void
test_closed_temporary_directories(void **state)
{
	const ClosedDirectoryFacts scratch = {.is_temporary = true,.subdirectories = 1,.is_searched_below = true};
	const ClosedDirectoryFacts database = {.is_temporary = true,.subdirectories = 17};

	assert_false(ctl_host_rules_may_hide_database(&scratch));
	assert_true(ctl_host_rules_may_hide_database(&database));
}

static void
test_unused_database_beneath_a_mount_point(void **state)
{
	const HostFacts beneath = {.has_files = true,.is_unused = true,.is_configured = true};
	const HostFacts restored = {.has_files = true,.is_configured = true};
	const HostFacts made_anew = {.has_files = true,.is_unused = true,.has_member_list = true};

	assert_int_equal(ctl_host_rules_loss(&beneath), HOST_LACKS_VOLUME);
	assert_int_equal(ctl_host_rules_loss(&restored), HOST_LACKS_NOTHING);
	assert_int_equal(ctl_host_rules_loss(&made_anew), HOST_LACKS_NOTHING);
}

static void
test_signs_of_a_member(void **state)
{
	static const struct
	{
		const char *title;
		HostFacts	facts;
		bool		was_member;
		HostLoss	loss;
	}			rows[] = {
		{"a new host lacks nothing", {0}, false, HOST_LACKS_NOTHING},
		{"a member list shows that data is missing", {.has_member_list = true}, true, HOST_LACKS_DATA},
		{"a join file shows only the membership", {.has_join_file = true}, true, HOST_LACKS_NOTHING},
		{"a configuration alone shows a missing volume", {.is_configured = true}, true, HOST_LACKS_VOLUME},
		{"an unfinished init has lost none", {.is_configured = true,.is_creating = true}, false, HOST_LACKS_NOTHING},
		{"nor has an unfinished join", {.is_configured = true,.is_joining = true}, true, HOST_LACKS_NOTHING}
	};

	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		assert_int_equal(ctl_host_rules_stage(&rows[i].facts) == HOST_LOST, rows[i].was_member);
		assert_int_equal(ctl_host_rules_loss(&rows[i].facts), rows[i].loss);
	}
}

/* The command is "setup" without a list of nodes, unless a fact says otherwise. */
static CtlExit
check_loss(Ctl *ctl)
{
	CtlLocalOptions options = *ctl->local;
	const CtlSetup setup = {.options = &options,.local = ctl_local_find(ctl->local)};
	const HostFacts facts = ctl_host_facts_read(setup.local, HOST_LOOK_AT_FILES);

	options.secret_file = fact("join file", NULL);
	options.nodes = fact("listed", NULL);
	ctl_host_facts_check_loss(&setup, &facts);
	return CTL_YES;
}

static void
test_missing_data_is_replaced_only_on_request(void **state)
{
	static const char *const emptied[] = {"create data/", "create node/state/members.0", NULL};
	static const Case cases[] = {
		CASE("setup refuses a member whose data is missing",
			 "refused: *data is missing*belongs to a member"),
		CASE("with a join file, it only says that the data is missing",
			 "done: *data is missing", "join file=given"),
		CASE("with a list of nodes, it refuses despite that file",
			 "refused: *data is missing", "join file=given", "listed")
	};

	RUN_CASES(check_loss, emptied, NULL, cases);
}

/* The node is to listen at port 5432 of "h1". */
static CtlExit
check_port(Ctl *ctl)
{
	const CtlSetup setup = {.options = ctl->local,.local = ctl_local_find(ctl->local)};

	ctl_host_facts_check_port(&setup, "h1", 5432);
	return CTL_YES;
}

static void
test_only_the_own_server_may_have_the_port(void **state)
{
	static const char *const answering[] = {"configure unix_socket_directories = ''", "h1=running", NULL};
	static const Case cases[] = {
		CASE("the server that answers at the port may be this one",
			 "done: ", "configure port = 5432", RUNNING),
		CASE("it is another if this one is stopped",
			 "refused: *another server of this host runs at h1:5432", "configure port = 5432"),
		CASE("it is another if this one runs at another port",
			 "refused: *another server of this host runs at h1:5432", "configure port = 6432", RUNNING),
		CASE("this one may move to the port if nothing answers there",
			 "done: ", "configure port = 6432", RUNNING, "h1=down")
	};

	RUN_CASES(check_port, answering, NULL, cases);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_signs_of_a_missing_volume),
		TEST(test_signs_of_a_member),
		TEST(test_closed_directories),
		TEST(test_closed_temporary_directories),
		TEST(test_unused_database_beneath_a_mount_point),
		TEST(test_missing_data_is_replaced_only_on_request),
		TEST(test_only_the_own_server_may_have_the_port),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
