/*-------------------------------------------------------------------------
 *
 * calls_fixture.h
 *		Records the order of calls, for the unit tests of the hooks in src/internals.
 *
 * Callbacks cannot be removed, so each of these programs has one test.  For one source file of a program only,
 * behind cmocka.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CALLS_FIXTURE_H
#define CALLS_FIXTURE_H

/* The message with which a hook refuses a server. */
#define MISMATCH	"this server does not work as pg_leader expects"

/* A letter for each call since the last check: a capital for the server or another library. */
static char calls[32];

static void
note(char letter)
{
	calls[strlen(calls)] = letter;
}

static void
assert_calls(const char *expected)
{
	assert_string_equal(calls, expected);
	memset(calls, 0, sizeof(calls));
}

/* Defines a function with those parameters that only notes its letter. */
#define NOTING(name, letter, ...) \
	static void name(__VA_ARGS__) { note(letter); } \
	extern int no_such_variable

#endif							/* CALLS_FIXTURE_H */
