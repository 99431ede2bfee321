/*-------------------------------------------------------------------------
 *
 * host_steps.h
 *		The scratch directory of a test, and the steps, facts and events that host_fixture.h describes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef HOST_STEPS_H
#define HOST_STEPS_H

#include <ctype.h>
#include <fcntl.h>
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "bin/client/statement.h"
#include "bin/init/commands.h"
#include "bin/join/commands.h"
#include "bin/leave/commands.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/reinit/commands.h"
#include "bin/server/installation.h"
#include "bin/server/stored_state.h"
#include "bin/server/trial.h"
#include "read_faults.h"

#define RUNNING			"create data/postmaster.pid"
#define STOPPED			"remove data/postmaster.pid"
#define STATE			"Database cluster state="

/* The permission that marks a file as another user's. */
#define FOREIGN_MODE	S_ISUID

static char host[MAXPGPATH] = "/tmp/pg_leader_host_XXXXXX";
static const char *steps[200];
static int	step_count;
static ino_t mounts[8];
static int	mount_count;
static uint64 first_data_digest;
static int64 now_us;
static bool is_tracing;

static char *
on_host(const char *path)
{
	return ctl_path(host, path);
}

/* Replaces each "$HOST" in a text by the path of the host. */
static char *
expand(const char *text)
{
	const char *found = strstr(text, "$HOST");

	return found ? psprintf("%.*s%s%s", (int) (found - text), text, host, expand(found + strlen("$HOST"))) :
		pg_strdup(text);
}

/* Returns what follows "prefix" in the text, or NULL if that begins otherwise. */
static const char *
after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/* Returns the part of a text that precedes those words, or all of it if it lacks them. */
static const char *
up_to(const char *text, const char *words)
{
	return strstr(text, words) ? pnstrdup(text, strstr(text, words) - text) : text;
}

/* Returns the part of a text that follows those words, which is empty if it lacks them. */
static const char *
behind(const char *text, const char *words)
{
	return strstr(text, words) ? strstr(text, words) + strlen(words) : "";
}

static const char *
fact(const char *name, const char *otherwise)
{
	for (int i = step_count - 1; i >= 0; i--)
	{
		const char *rest = after(steps[i], name);

		if (after(steps[i], "no ") && strcmp(steps[i] + strlen("no "), name) == 0)
			break;
		if (rest && (rest[0] == '=' || rest[0] == '\0'))
			return rest + (rest[0] == '=');
	}
	return otherwise;
}

static bool
holds(const char *name)
{
	return fact(name, NULL) != NULL;
}

static void
write_bytes(const char *path, const void *bytes, size_t length, int flags)
{
	int			fd;

	(void) pg_mkdir_p(ctl_path_parent(on_host(path)), S_IRWXU);
	fd = open(on_host(path), O_WRONLY | O_CREAT | flags, S_IRUSR | S_IWUSR);
	assert_int_equal(write(fd, bytes, length), length);
	close(fd);
}

/* Returns the first role in a list of words, and advances the list. */
static RaftNodeRole
take_role(const char **list)
{
	static const char *const names[] = {"removed", "replica", "witness", "voter"};
	int			role = 0;

	while (!after(*list, names[role]))
		assert_true(++role < lengthof(names));
	*list += strlen(names[role]);
	*list += strspn(*list, " ");
	return (RaftNodeRole) role;
}

/* Writes a member list with these wanted roles, and lets the record name it. */
static void
write_members(StateRecord *record, const char *roles)
{
	const char *present = fact("present roles", NULL);
	MemberList	list = {.membership = {.cluster_id = record->fingerprint,.min_copies = 1,.stamp.version = 1}};
	uint8		bytes[MEMBER_LIST_MAX_SIZE];
	size_t		length;

	while (*roles != '\0')
	{
		int			id = list.membership.count++;
		RaftMember *member = &list.membership.members[id];

		member->wanted = take_role(&roles);
		member->role = present ? take_role(&present) : member->wanted;
		if (member->role == RAFT_NODE_VOTER)
			list.membership.stamp.author = id;
		list.addresses[id].port = 5433;
		sprintf(list.addresses[id].host, "h%d", id);
	}
	length = member_list_encode(&list, bytes);
	record->node_count = list.membership.count;
	record->durable.membership = list.membership;
	record->list.number = (int) strtol(fact("list number", "0"), NULL, 10);
	record->list.checksum = member_list_checksum(bytes, length);
	write_bytes(psprintf("node/state/" STATE_MEMBERS_PREFIX "%d", record->list.number), bytes, length, O_TRUNC);
}

/*
 * The first record of the file is an older one.  With a member list, it is of another cluster, unless the fact
 * "mirrored state" holds.  That fact, "fixed list", "present roles" and "list number" apply if they precede the step.
 */
static void
write_state(const char *text)
{
	uint8		file[STATE_FILE_SIZE] = {0};
	StateRecord record = {
		.fingerprint = strtou64(text, NULL, 10),
		.node_id = (int) strtol(behind(text, ", node "), NULL, 10),
		.node_count = (int) strtol(fact("fixed list", "0"), NULL, 10),
		.durable = {.generation = 2,.vote = RAFT_VOTE_NONE,.standing = RAFT_MEMBER}
	};

	if (!holds("fixed list"))
		write_members(&record, behind(text, ", roles "));
	assert_true(state_record_is_valid(&record));
	state_record_encode(&record, file + STATE_SLOT_SPACING);
	record.durable.generation = 1;
	if (!holds("fixed list") && !holds("mirrored state"))
		record.fingerprint = 99;
	state_record_encode(&record, file);
	write_bytes("node/state/" STATE_FILE_NAME, file, sizeof(file), O_TRUNC);
}

static void
damage_byte(const char *path, size_t offset)
{
	size_t		length = 0;
	char	   *bytes = ctl_file_read(on_host(path), &length);

	assert_true(offset < length);
	bytes[offset] ^= 2;
	write_bytes(path, bytes, length, O_TRUNC);
}

static void
write_control_file(uint64 identifier)
{
	write_bytes("data/" CTL_CONTROL_FILE, &identifier, sizeof(identifier), O_TRUNC);
}

static void
create_on_host(const char *path, const char *text)
{
	if (path[strlen(path) - 1] == '/')
		assert_int_equal(pg_mkdir_p(on_host(path), S_IRWXU), 0);
	else
		write_bytes(path, text, strlen(text), O_TRUNC);
}

static void
check_statement_name(const char *name)
{
	for (int i = 0; i < CTL_STATEMENT_COUNT; i++)
	{
		if (strcmp(ctl_statements[i].name, name) == 0)
			return;
	}
	fail_msg("statement_list.h has no statement \"%s\"", name);
}

/* Records a step, and carries it out if it changes the host. */
static void
take_step(const char *given)
{
	const char *step = expand(given);
	const char *rest;
	struct stat found;

	assert_true(step_count < lengthof(steps));
	steps[step_count++] = step;
	read_faults_paused++;
	if ((rest = after(step, "create ")) != NULL)
		create_on_host(up_to(rest, " with text "), behind(rest, " with text "));
	else if ((rest = after(step, "lock ")) != NULL)
		create_on_host(rest, "");
	else if ((rest = after(step, "make socket ")) != NULL)
		assert_int_equal(mknod(on_host(rest), S_IFSOCK | S_IRUSR, 0), 0);
	else if ((rest = after(step, "remove ")) != NULL)
		assert_true(ctl_file_try_remove(on_host(rest)));
	else if ((rest = after(step, "link ")) != NULL)
		assert_int_equal(symlink(on_host(behind(rest, " to ")), on_host(up_to(rest, " to "))), 0);
	else if ((rest = after(step, "mount ")) != NULL)
	{
		assert_true(pg_mkdir_p(on_host(rest), S_IRWXU) == 0 && stat(on_host(rest), &found) == 0);
		mounts[mount_count++] = found.st_ino;
	}
	else if ((rest = after(step, "let another user own ")) != NULL)
		assert_true(stat(on_host(rest), &found) == 0 && chmod(on_host(rest), found.st_mode | FOREIGN_MODE) == 0);
	else if ((rest = after(step, "configure ")) != NULL)
		write_bytes("data/postgresql.conf", psprintf("%s\n", rest), strlen(rest) + 1, O_APPEND);
	else if ((rest = after(step, "write control file of database ")) != NULL)
		write_control_file(strtou64(rest, NULL, 10));
	else if ((rest = after(step, "write state of cluster ")) != NULL)
		write_state(rest);
	else if ((rest = after(step, "damage ")) != NULL)
		damage_byte(up_to(rest, " at byte "), strtoul(behind(rest, " at byte "), NULL, 10));
	else if ((rest = after(step, "wait ")) != NULL)
		now_us += strtol(rest, NULL, 10) * INT64CONST(1000000);
	else if ((rest = after(step, "answer ")) != NULL || (rest = after(step, "report ")) != NULL)
		check_statement_name(pnstrdup(rest, strcspn(rest, "( ")));
	else if (!isalnum((unsigned char) step[0]) && !after(step, "--"))
		fail_msg("step \"%s\" begins with neither a word nor an option", step);
	read_faults_paused--;
}

static uint64 digest;

static int
add_to_digest(const char *path, const struct stat *found, int type, struct FTW *place)
{
	/*
	 * "found" holds garbage for an entry of a directory that cannot be
	 * searched.
	 */
	mode_t		mode = type == FTW_NS ? 0 : found->st_mode;
	size_t		length = 0;
	const char *bytes = S_ISREG(mode) ? ctl_file_read(path, &length) :
	type == FTW_SL ? ctl_file_read_link(path) : "";
	uint64		sum = 0;

	if (strcmp(path + place->base, "postmaster.pid") == 0)
		return 0;
	for (const char *letter = path; *letter != '\0'; letter++)
		sum = sum * 1000003 + *letter;
	for (size_t i = 0; i < (type == FTW_SL ? strlen(bytes) : length); i++)
		sum = sum * 1000003 + bytes[i] + 1;
	digest += sum + (holds("faulty reads") && (mode & FOREIGN_MODE));
	return 0;
}

/* Returns a number that depends on the names and contents of all files in that directory of the host. */
static uint64
digest_of(const char *directory)
{
	digest = 0;
	read_faults_paused++;
	(void) nftw(on_host(directory), add_to_digest, 16, FTW_PHYS);
	read_faults_paused--;
	return digest;
}

static void
take_steps_at(const char *name)
{
	for (int i = 0, count = step_count; i < count; i++)
	{
		const char *step = after(steps[i], psprintf("at %s: ", name));

		if (step)
		{
			steps[i] = "taken";
			take_step(step);
		}
	}
}

/* Reports what a stand-in was asked to do, and whether the data directory has changed by then. */
static inline void
event(const char *name)
{
	printf("<%s%s>\n", name, digest_of("data") != first_data_digest ? " after changes" : "");
	take_steps_at(name);
}

#endif							/* HOST_STEPS_H */
