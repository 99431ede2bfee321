/*-------------------------------------------------------------------------
 *
 * test_shell_needs.c
 *		What is taken to be needed by the commands that people write for an archive.
 *
 * If this broke, a host without its archiving program would count as ready, or a good host would
 * have a warning and be elected last.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/fit/shell_needs.h"

#define SERVER_PATH		"/srv/bin:/bin"

/* A command, and its needs: a program, "<" and a file, or ">" and a directory. */
typedef struct Example
{
	const char *command;
	const char *needs;
} Example;

static char *const environment[] = {
	"PATH=" SERVER_PATH, "HOME=/srv/pg", "TOOLS=/opt/tools", "PUSH=wal-g wal-push", NULL
};

/* The server frees what is allocated, with the memory's context. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

static const char *
list_needs(const ShellNeed *need)
{
	static const char *const signs[] = {
		[SHELL_NEEDS_PROGRAM] = "",
		[SHELL_NEEDS_FILE] = "<",
		[SHELL_NEEDS_DIRECTORY] = ">"
	};

	if (need == NULL)
		return "";
	return psprintf("%s%s%s%s", signs[need->kind], need->name, need->next != NULL ? ", " : "", list_needs(need->next));
}

static void
expect(const Example *examples)
{
	for (; examples->command != NULL; examples++)
	{
		const char *needs = list_needs(shell_needs_find(examples->command, environment));

		assert_string_equal(psprintf("%s: %s", examples->command, needs),
							psprintf("%s: %s", examples->command, examples->needs));
	}
}

static void
test_usual_commands(void **state)
{
	static const Example examples[] = {
		{"pgbackrest --stanza=main archive-push %p", "pgbackrest"},
		{"test ! -f /mnt/wal/%f && cp %p /mnt/wal/%f", "cp, >/mnt/wal"},
		{"[ ! -f /mnt/wal/%f ] && gzip <%p >/mnt/wal/%f.gz", "gzip, >/mnt/wal"},
		{"test ! -f /run/backup || (test ! -f /a/%f && cp %p /a/%f)", "cp, >/a"},
		{"cat %p | zstd -q | aws s3 cp - s3://bucket/%f 2>>/var/log/pg/wal.log", "cat, zstd, aws, >/var/log/pg"},
		{"if [ -e /a/%f ]; then cmp %p /a/%f; else push %p; fi", "cmp, >/a, push"},
		{"if [[ -e /a/%f && -s /a/%f ]]; then exit 0; fi; push %p", "push"},
		{"rsync -a %p barman@host:/incoming/%f", "rsync"},
		{"ssh host test ! -f /a/%f && scp %p host:/a/%f", "ssh, scp"},
		{"push %p >/dev/null 2>&1 || { echo failed >&2; exit 1; }", "push"},
		{"cp %p /a/$(date +%%F)/%f", "cp, >/a"},
		{NULL}
	};

	expect(examples);
}

static void
test_quotes_and_variables(void **state)
{
	static const Example examples[] = {
		{"\"/opt/my tools/push\" '%p'", "/opt/my tools/push"},
		{"/opt/my\\ tools/push 'a && b' \"c; d\" # e; f", "/opt/my tools/push"},
		{"KEY='a b' REGION=eu push %p", "push"},
		{"$TOOLS/push %p; \"${TOOLS}\"/pull; '$TOOLS'/x", "/opt/tools/push, /opt/tools/pull, $TOOLS/x"},
		{"$PUSH %p", "wal-g"},
		{"$UNSET push %p; $UNSET/push; ${UNSET:-/usr/bin}/pull", "push, /push, /usr/bin/pull"},
		{"~/bin/push %p; ~barman/push", "/srv/pg/bin/push"},
		{"B=/b; export C=$B/c; $C/push %p", "/b/c/push"},
		{"/opt/100%%/push", "/opt/100%/push"},
		{NULL}
	};

	expect(examples);
}

static void
test_wrappers(void **state)
{
	static const Example examples[] = {
		{"/usr/bin/env -u X A=b wal-g wal-push %p", "/usr/bin/env, wal-g"},
		{"envdir /etc/wal-g.d/env wal-g wal-push %p", "envdir, >/etc/wal-g.d/env, wal-g"},
		{"sudo -n -u barman /opt/push %p", "sudo, /opt/push"},
		{"timeout -k 5 60 nice -n 19 ionice -c3 push %p", "timeout, nice, ionice, push"},
		{"flock -w 5 /run/lock -c 'push %p'", "flock, push"},
		{"exec push %p", "push"},
		{"bash -eo pipefail -c 'lz4 %p | push \"$1\"' x", "bash, lz4, push"},
		{"sh /opt/push.sh %p && python3 /opt/tell.py", "sh, </opt/push.sh, python3, </opt/tell.py"},
		{"sudo --user barman push %p", "sudo"},
		{NULL}
	};

	expect(examples);
}

static void
test_no_need_if_unsure(void **state)
{
	static const Example examples[] = {
		{"", ""}, {"true", ""}, {":", ""}, {"cd .", ""}, {"exit 0; push %p", ""}, {"true || push %p", ""},
		{"$(which wal-g) wal-push %p; `which a` b; /opt/pg*/push", ""},
		{". /etc/wal-g.env && wal-g wal-push %p && $BIN/x && /opt/tell", "</etc/wal-g.env, /opt/tell"},
		{"bash -lc 'push %p'", "bash"},
		{"env -i push %p", "env"},
		{"cd /opt && ./push %p && tell", "tell"},
		{"mkdir -p /a && cp %p /a/%f", "mkdir, cp"},
		{"command -v push >/dev/null && push %p || true", ""},
		{"if [ -x /a/push ]; then /a/push %p; else /b/push %p; fi", ""},
		{"[ -f /a/push ] && /a/push %p || true", ""},
		{"test -x /a/push && /a/push %p", "/a/push"},
		{"/a/push %p || /b/push %p", ""},
		{"D=/a; [ -e /flag ] && D=/b; $D/push", ""},
		{"case $(hostname) in a) push;; esac", ""},
		{"push() { cp $1 /a; }; push %p", ""},
		{"sh <<END\nfoo\nEND", ""},
		{NULL}
	};

	expect(examples);
}

static void
test_search_path(void **state)
{
	const ShellNeed *need = shell_needs_find("a; PATH=/x:$PATH b; c; export PATH=~/y; d; sudo e", environment);

	assert_string_equal(need->search_path, SERVER_PATH);
	assert_string_equal((need = need->next)->search_path, "/x:" SERVER_PATH);
	assert_string_equal((need = need->next)->search_path, SERVER_PATH);
	assert_string_equal((need = need->next)->search_path, "/srv/pg/y");
	assert_false((need = need->next)->as_other_user);
	assert_true((need = need->next)->as_other_user);
	assert_non_null(strstr(need->search_path, ":/usr/bin:"));

	assert_string_equal(list_needs(shell_needs_find("a; /b; $HOME/c", NULL)), "/b");
}

/* The sanitizers see a read beyond the end. */
static void
test_every_prefix_is_read_safely(void **state)
{
	const char *command = "A=${B:-c} env -u X sudo -u y timeout 5 flock z -c "
	"\"sh -o e -c 'x \\$(a \\\"(\\\") `b` 2>&1' ~/%\" $(c ')' \\)) \\";

	for (size_t length = 0; length <= strlen(command); length++)
		(void) shell_needs_find(pnstrdup(command, length), environment);
	assert_null(shell_needs_find("push 'unfinished", environment));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_usual_commands),
		cmocka_unit_test(test_quotes_and_variables),
		cmocka_unit_test(test_wrappers),
		cmocka_unit_test(test_no_need_if_unsure),
		cmocka_unit_test(test_search_path),
		cmocka_unit_test(test_every_prefix_is_read_safely)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
