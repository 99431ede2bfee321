/*-------------------------------------------------------------------------
 *
 * test_auth.c
 *		Tests of whose secret file is taken, and of which tags are.
 *
 * An ordinary user cannot make a file of another one: fstat() is replaced, and
 * says of a real file what a test wants it to say.  HMAC-SHA256 is PostgreSQL's
 * and stands aside here; that tags are made by it is t/122_datagrams.pl's
 * concern.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "auth/auth.h"
#include "error_fixture.h"
#include "signer_fixture.h"

#define ROOT			0
#define OTHER_USER		(geteuid() + 1)

static char path[] = "/tmp/pg_leader_auth_XXXXXX";

/* What fstat() says. */
static uid_t file_owner;
static mode_t file_mode;

/* ----- stand-ins ----- */

int
fstat(int fd, struct stat *found)
{
	memset(found, 0, sizeof(*found));
	found->st_uid = file_owner;
	found->st_mode = file_mode;
	return 0;
}

/* ----- tests ----- */

/* From 32 bytes on. */
#define SECRET			"a secret for tests, known to everyone"
#define OTHER_SECRET	"Another one, for the next few months."
#define HEX				"0123456789abcdef"
#define HEX_SECRET		HEX HEX HEX HEX
#define BASE64			"Zm9vYmFyYmF6cXV4"
#define PEM_LINE		BASE64 BASE64 BASE64 BASE64
#define MIME_LINE		PEM_LINE "Zm9vYmFyYmF6"

static const uint8 message[] = "a datagram";

static void
write_file(const char *text, size_t length)
{
	FILE	   *file = fopen(path, "w");

	assert_non_null(file);
	assert_int_equal(fwrite(text, 1, length, file), length);
	assert_int_equal(fclose(file), 0);
}

static int
make_secret(void **state)
{
	int			fd = mkstemp(path);

	if (fd < 0 || close(fd) != 0)
		return -1;
	write_file(SECRET "\n", strlen(SECRET "\n"));
	return 0;
}

static int
remove_secret(void **state)
{
	return unlink(path);
}

/* Is a file of this owner, with these permissions, taken? */
static bool
is_taken(uid_t owner, mode_t permissions)
{
	file_owner = owner;
	file_mode = S_IFREG | permissions;
	error.expected = true;
	if (setjmp(error.point) != 0)
		return false;
	auth_load(path);
	error.expected = false;
	return true;
}

/* By PostgreSQL's rule for private keys. */
static void
test_owners_and_permissions(void **state)
{
	for (mode_t mode = 0; mode <= 0777; mode++)
	{
		assert_int_equal(is_taken(geteuid(), mode), (mode & 0077) == 0);
		if (geteuid() != ROOT)
			assert_int_equal(is_taken(ROOT, mode), (mode & 0037) == 0);
		assert_false(is_taken(OTHER_USER, mode));
	}
}

static void
test_refusal_says_the_rule(void **state)
{
	assert_false(is_taken(OTHER_USER, 0600));
	assert_non_null(strstr(error.message, "belongs to another user"));
	assert_non_null(strstr(error.detail, "or to root"));
	assert_false(is_taken(ROOT, 0644));
	assert_non_null(strstr(error.message, "is accessible by group or others"));
	assert_non_null(strstr(error.detail, "0644"));
}

/* One bit that differs, wherever it is, is another tag. */
static void
test_only_the_same_tag_is_taken(void **state)
{
	WireConfig	wire = {0};
	uint8		tag[WIRE_TAG_SIZE];

	assert_true(is_taken(geteuid(), 0600));
	auth_set_up_wire(&wire);
	assert_true(wire.tag(NULL, message, sizeof(message), tag));
	assert_true(wire.verify(NULL, message, sizeof(message), tag));
	for (int bit = 0; bit < WIRE_TAG_SIZE * 8; bit++)
	{
		tag[bit / 8] ^= 1 << (bit % 8);
		assert_false(wire.verify(NULL, message, sizeof(message), tag));
		tag[bit / 8] ^= 1 << (bit % 8);
	}
}

/* ----- several secrets ----- */

/* By a node that has this secret alone. */
static void
sign(const char *secret, size_t length, uint8 tag[WIRE_TAG_SIZE])
{
	Signer		signer = {0};

	(void) signer_sign(&signer, (const uint8 *) secret, length, message, sizeof(message), tag);
	signer_end(&signer);
}

static bool
is_accepted(const char *secret)
{
	WireConfig	wire = {0};
	uint8		tag[WIRE_TAG_SIZE];

	sign(secret, strlen(secret), tag);
	auth_set_up_wire(&wire);
	return wire.verify(NULL, message, sizeof(message), tag);
}

static bool
signs_by(const char *secret, size_t length)
{
	WireConfig	wire = {0};
	uint8		expected[WIRE_TAG_SIZE];
	uint8		tag[WIRE_TAG_SIZE];

	sign(secret, length, expected);
	auth_set_up_wire(&wire);
	assert_true(wire.tag(NULL, message, sizeof(message), tag));
	return memcmp(tag, expected, sizeof(tag)) == 0;
}

static bool
is_signing(const char *secret)
{
	return signs_by(secret, strlen(secret));
}

/* A server starts with this file. */
static void
start_with(const char *text, size_t length)
{
	write_file(text, length);
	assert_true(is_taken(geteuid(), 0600));
}

#define START_WITH(text) start_with(text, sizeof(text) - 1)

static void
test_first_signs_and_all_verify(void **state)
{
	START_WITH("\n" SECRET "\r\n\n" OTHER_SECRET "\n" HEX_SECRET);
	assert_true(is_signing(SECRET));
	assert_true(is_accepted(SECRET) && is_accepted(OTHER_SECRET) && is_accepted(HEX_SECRET));
	assert_false(is_accepted("some other text that is no secret"));

	/* Each may be as long as a full line of base64. */
	START_WITH(PEM_LINE "\n" HEX_SECRET "\n");
	assert_true(is_signing(PEM_LINE) && is_accepted(HEX_SECRET));
}

/* What was one secret in the version before is the same one. */
static void
test_one_secret_of_several_lines(void **state)
{
	static const struct
	{
		const char *text;
		size_t		length;
	}			files[] = {
#define ONE(text)	{text, sizeof(text) - 1}
		ONE("\n" SECRET),
		ONE(SECRET "\nof two lines, one of them short"),
		ONE(SECRET "\nwith a byte that is no letter: \0, here"),
		ONE(SECRET "\n\x80\x81, as a random number generator gives"),
		ONE(PEM_LINE "\n" PEM_LINE),
		ONE(PEM_LINE "\n" PEM_LINE "\n" BASE64 BASE64),
		ONE(MIME_LINE "\n" BASE64 BASE64 BASE64),
	};

	for (int i = 0; i < lengthof(files); i++)
	{
		start_with(files[i].text, files[i].length);
		assert_true(signs_by(files[i].text, files[i].length));
	}
}

static void
reload_with(const char *text)
{
	write_file(text, strlen(text));
	error.message[0] = '\0';
	auth_reload(path, LOG);
}

static void
test_rotation(void **state)
{
	START_WITH(SECRET "\n");
	reload_with(SECRET "\n");
	assert_string_equal(error.message, "");

	reload_with(SECRET "\n" OTHER_SECRET "\n");
	assert_non_null(strstr(error.detail, "accepts: 2."));
	assert_true(is_signing(SECRET) && is_accepted(OTHER_SECRET));
	reload_with(OTHER_SECRET "\n" SECRET "\n");
	assert_true(is_signing(OTHER_SECRET) && is_accepted(SECRET));
	reload_with(OTHER_SECRET "\n");
	assert_true(is_signing(OTHER_SECRET));
	assert_false(is_accepted(SECRET));
}

static void
test_bad_file_changes_nothing(void **state)
{
	START_WITH(SECRET "\n");
	reload_with(SECRET "\ntoo short");
	assert_non_null(strstr(error.message, "keeps its previous secrets"));
	reload_with("");
	assert_non_null(strstr(error.message, "keeps its previous secrets"));
	file_mode = S_IFREG | 0644;
	reload_with(OTHER_SECRET);
	assert_non_null(strstr(error.message, "keeps its previous secrets"));
	assert_true(is_signing(SECRET));
	assert_false(is_accepted(OTHER_SECRET));
}

static void
test_proof_must_have_the_expected_length(void **state)
{
	char		proof[AUTH_PROOF_LENGTH + 2] = "";

	START_WITH(SECRET "\n");
	assert_true(auth_prove("a statement", proof));
	assert_true(auth_is_proof("a statement", proof, AUTH_PROOF_LENGTH));
	assert_false(auth_is_proof("another statement", proof, AUTH_PROOF_LENGTH));
	proof[AUTH_PROOF_LENGTH] = '0';
	assert_false(auth_is_proof("a statement", proof, AUTH_PROOF_LENGTH));
	assert_false(auth_is_proof("a statement", proof, AUTH_PROOF_LENGTH + 1));
	proof[8] = '\0';
	assert_false(auth_is_proof("a statement", proof, AUTH_PROOF_LENGTH));
	assert_true(auth_is_proof("a statement", proof, 8));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_owners_and_permissions),
		cmocka_unit_test(test_refusal_says_the_rule),
		cmocka_unit_test(test_only_the_same_tag_is_taken),
		cmocka_unit_test(test_first_signs_and_all_verify),
		cmocka_unit_test(test_one_secret_of_several_lines),
		cmocka_unit_test(test_rotation),
		cmocka_unit_test(test_bad_file_changes_nothing),
		cmocka_unit_test(test_proof_must_have_the_expected_length),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests_name("secret", tests, make_secret,
									   remove_secret);
}
