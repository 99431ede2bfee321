/*-------------------------------------------------------------------------
 *
 * fuzz_secret.c
 *		The secret file, of one secret or several, as a server reads it at its start
 *		and at a reload, and as "pg_leaderctl secret" changes it.
 *
 * The file is the input, as often as its first byte says.  Each step of a rotation is
 * refused and changes nothing, or leaves a file by which a node understands those that
 * are a step behind, and they it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "test/server/error_fixture.h"
#include "test/server/signer_fixture.h"
#include "auth/auth.h"
#include "bin/secret/secret.h"
#include "common/logging.h"
#include "fuzz.h"

typedef struct Tag
{
	uint8		bytes[WIRE_TAG_SIZE];
} Tag;

static const uint8 message[] = "a datagram";
static char path[MAXPGPATH];
static char former_path[MAXPGPATH];
static WireConfig wire;

/* False: a server would not start with that file. */
static bool
start_server(void)
{
	if (setjmp(error.point) != 0)
		return false;
	error.expected = true;
	auth_load(path);
	error.expected = false;
	auth_set_up_wire(&wire);
	return true;
}

static Tag
sign(void)
{
	Tag			tag;

	FUZZ_CHECK(wire.tag(NULL, message, sizeof(message), tag.bytes));
	return tag;
}

static bool
accepts(Tag tag)
{
	return wire.verify(NULL, message, sizeof(message), tag.bytes);
}

static char *
make_secret(void)
{
	static char secret[65];

	FUZZ_CHECK(getentropy(secret, sizeof(secret) - 1) == 0);
	for (size_t i = 0; i < sizeof(secret) - 1; i++)
		secret[i] = "0123456789abcdef"[secret[i] & 15];
	return secret;
}

/* False: refused. */
static bool
change(const char *step)
{
	SecretFile	file = {0};

	if (!ctl_secret_read(&file, path) || (step[0] == 'a' && !ctl_secret_add(&file, make_secret())) ||
		(step[0] == 'u' && !ctl_secret_use(&file)))
		return false;
	if (step[0] == 'd')
		ctl_secret_drop(&file);
	return ctl_secret_write(&file);
}

/* False: refused. */
static bool
take_step(const char *step)
{
	Tag			before = sign();
	Tag			after;
	bool		is_taken;

	FUZZ_CHECK(link(path, former_path) == 0);
	is_taken = change(step);
	auth_reload(path, LOG);
	FUZZ_CHECK(accepts(before));
	after = sign();
	auth_load(former_path);
	FUZZ_CHECK(accepts(after));
	FUZZ_CHECK(unlink(former_path) == 0);

	/* A node that restarts reads the same as one that reloads. */
	FUZZ_CHECK(start_server() && accepts(before) && accepts(after));
	return is_taken;
}

static void
rotate(void)
{
	Tag			first = sign();

	if (take_step("add"))
	{
		FUZZ_CHECK(take_step("use") && take_step("use") && take_step("drop"));
		FUZZ_CHECK(!accepts(first));
	}
}

static void
write_file(FuzzInput input)
{
	int			repeat = 1 + fuzz_byte(&input);
	int			file;

	snprintf(path, sizeof(path), "%s/secret_XXXXXX",
			 access(FUZZ_FAST_FOLDER, W_OK) == 0 ? FUZZ_FAST_FOLDER : P_tmpdir);
	file = mkstemp(path);
	FUZZ_CHECK(file >= 0);
	for (int i = 0; i < repeat && input.size > 0; i++)
		FUZZ_CHECK(write(file, input.data, input.size) == (ssize_t) input.size);
	close(file);
	snprintf(former_path, sizeof(former_path), "%s.former", path);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const steps[] = {"add", "use", "drop"};
	FuzzInput	input = {data, size};

	setenv("CMOCKA_TEST_ABORT", "1", 1);
	pg_logging_set_level(PG_LOG_OFF);

	/* An operator may begin with any step. */
	for (int i = 0; i < lengthof(steps); i++)
	{
		write_file(input);
		if (!start_server())
			(void) change(steps[i]);
		else if (i == 0)
			rotate();
		else
			(void) take_step(steps[i]);
		FUZZ_CHECK(unlink(path) == 0);
	}
	return 0;
}
