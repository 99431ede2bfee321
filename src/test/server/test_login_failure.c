/*-------------------------------------------------------------------------
 *
 * test_login_failure.c
 *		The cause of a failed connection is recognized in any language.
 *
 *-------------------------------------------------------------------------
 */
#define FRONTEND
#include "common/login_failure.c"
#include "common/finding.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* As a server has them whose libpq speaks German, too. */
#define AT		"Verbindung zum Server auf 10.0.0.1, Port 5432 fehlgeschlagen: "
#define ERROR_OF(sqlstate, text, function) AT "FATAL:  " sqlstate ": " text "\nORT:  " function ", file.c:335\n"

#define PASSWORD	ERROR_OF("28P01", "Passwort-Authentifizierung fehlgeschlagen", "auth_failed")
#define NO_RULE		ERROR_OF("28000", "kein pg_hba.conf-Eintrag", "ClientAuthentication")
#define REFUSED		AT "Connection refused\n\tIs the server running?\n"

static void
test_causes(void **state)
{
	static const struct
	{
		const char *message;
		LoginFailure failure;
	}			cases[] = {
		{PASSWORD, LOGIN_FAILURE_PASSWORD},
		{NO_RULE, LOGIN_FAILURE_NO_RULE},
		{ERROR_OF("28000", "Rolle pg_hba.conf existiert nicht", "InitializeSessionUserId"), LOGIN_FAILURE_ROLE},
		{AT "FATAL:  28000: role\nEMPLACEMENT : InitializeSessionUserId, miscinit.c : 802\n", LOGIN_FAILURE_ROLE},
		{AT "FATAL:  28000: peer\nLOCATION:  auth_failed, auth.c: 335\n", LOGIN_FAILURE_IDENTITY},
		{ERROR_OF("28000", "Peer-Authentifizierung fehlgeschlagen", "auth_failed"), LOGIN_FAILURE_IDENTITY},
		{ERROR_OF("28000", "Verbindung erfordert ein Zertifikat", "ClientAuthentication"), LOGIN_FAILURE_CERTIFICATE},
		{ERROR_OF("53300", "Anzahl ueberschreitet max_wal_senders", "InitProcess"), LOGIN_FAILURE_FULL},
		{ERROR_OF("53300", "schon zu viele Verbindungen", "InitProcess"), LOGIN_FAILURE_FULL},
		{ERROR_OF("57P03", "das Datenbanksystem startet", "ProcessStartupPacket"), LOGIN_FAILURE_NOT_READY},

		/* The refusals of a witness. */
		{ERROR_OF("57P03", "kein pg_hba.conf-Eintrag", "ClientAuthentication"), LOGIN_FAILURE_NO_RULE},
		{ERROR_OF("57P03", "Peer-Authentifizierung fehlgeschlagen", "auth_failed"), LOGIN_FAILURE_IDENTITY},
		{ERROR_OF("57P03", "Verbindung erfordert ein Zertifikat", "ClientAuthentication"), LOGIN_FAILURE_CERTIFICATE},
		{AT "FATAL:  57P03: Rolle\nDETAIL:  A witness.\nORT:  check_login, witness.c:1\n", LOGIN_FAILURE_ROLE},
		{AT "FATAL:  57P03: Datenbank\nORT:  check_database, witness.c:1\n", LOGIN_FAILURE_NO_DATABASE},
		{AT "FATAL:  57P03: voll\nDETAIL:  " LOGIN_ORIGINAL_CODE "53300.\nORT:  InitProcess, proc.c:1\n",
		LOGIN_FAILURE_FULL},
		{AT "FATAL:  57P03: Datenbank\nDETAIL:  " LOGIN_ORIGINAL_CODE "3D000.\nORT:  InitPostgres, postinit.c:1\n",
		LOGIN_FAILURE_NO_DATABASE},

		{ERROR_OF("25P04", "Zeit ueberschritten", "ProcessInterrupts"), LOGIN_FAILURE_TRANSACTION_TIMEOUT},
		{ERROR_OF("3D000", "database \"password options\" does not exist", "InitPostgres"),
		LOGIN_FAILURE_NO_DATABASE},
		{AT "FATAL:  08P01: unsupported startup parameter in options: search_path\n", LOGIN_FAILURE_OPTIONS},
		{AT "FATAL:  08P01: SASL authentication failed\n", LOGIN_FAILURE_PASSWORD},
		{AT "FATAL:  08P01: no more connections allowed\n", LOGIN_FAILURE_NOT_READY},
		{REFUSED, LOGIN_FAILURE_NOT_LISTENING},
		{AT "Connection timed out\n\tIs the server running?\n", LOGIN_FAILURE_UNREACHED},
		{AT "SSL SYSCALL error: Connection timed out\n", LOGIN_FAILURE_NETWORK},
		{AT "No route to host\n\tIs the server running?\n", LOGIN_FAILURE_UNREACHED},
		{"connection to server on socket \"/tmp/.s.PGSQL.1\" failed: No such file or directory\n",
		LOGIN_FAILURE_NOT_LISTENING},
		{"connection to server at \"db\" failed: SSL error: certificate verify failed\n", LOGIN_FAILURE_TLS},
		{"connection to server at \"db\" failed: channel binding required, but SSL not in use\n", LOGIN_FAILURE_TLS},
		{"connection to server at \"db\" failed: could not find digest for NID UNDEF\n", LOGIN_FAILURE_TLS},
		{"connection to server at \"certificates\" failed: timeout expired\n", LOGIN_FAILURE_NETWORK},
		{"", LOGIN_FAILURE_NETWORK},

		/* Several attempts. */
		{PASSWORD NO_RULE, LOGIN_FAILURE_PASSWORD},
		{NO_RULE PASSWORD, LOGIN_FAILURE_PASSWORD},
		{REFUSED NO_RULE, LOGIN_FAILURE_NO_RULE},
		{NO_RULE REFUSED, LOGIN_FAILURE_NO_RULE},
	};

	for (size_t i = 0; i < lengthof(cases); i++)
	{
		if (login_failure_in(cases[i].message, false) != cases[i].failure)
			fail_msg("%d for: %s", login_failure_in(cases[i].message, false), cases[i].message);
	}
	assert_int_equal(login_failure_in(ERROR_OF("28000", "LDAP", "auth_failed"), true), LOGIN_FAILURE_PASSWORD);
	assert_int_equal(login_failure_in(ERROR_OF("57P03", "Passwort", "auth_failed"), true), LOGIN_FAILURE_PASSWORD);
}

static void
test_conflict_with_recovery(void **state)
{
	assert_true(login_failure_is_conflict(ERROR_OF("40001", "storniere Anfrage", "ProcessInterrupts")));
	assert_true(login_failure_is_conflict(REFUSED ERROR_OF("40001", "storniere Anfrage", "ProcessInterrupts")));
	assert_false(login_failure_is_conflict(ERROR_OF("57P03", "das Datenbanksystem startet", "ProcessStartupPacket")));
	assert_false(login_failure_is_conflict(ERROR_OF("3D000", "Datenbank 40001 existiert nicht", "InitPostgres")));
	assert_false(login_failure_is_conflict(""));
}

static void
test_text_has_no_codes(void **state)
{
	char	   *text = login_failure_text(REFUSED AT "FATAL:  57P03: startet\nDETAIL:  Noch nicht.\n"
										  "ORT:  f, file.c:1\n" NO_RULE);

	assert_string_equal(text,
						REFUSED AT "FATAL:  startet\nDETAIL:  Noch nicht.\n" AT "FATAL:  kein pg_hba.conf-Eintrag");
	pfree(text);
}

static bool
lacks_full_stop(const char *text)
{
	return finding_lacks_full_stop(text, strchr(text, '\n'));
}

static void
test_only_a_hint_is_set_off_by_a_full_stop(void **state)
{
	assert_true(lacks_full_stop(REFUSED));
	assert_false(lacks_full_stop("the server terminated abnormally\n\tbefore or while processing the request."));
	assert_false(lacks_full_stop("It has failed.\n\tIs the server running?"));
	assert_false(lacks_full_stop("\n\tIs the server running?"));
	assert_false(lacks_full_stop("Connection refused\n"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_causes),
		cmocka_unit_test(test_conflict_with_recovery),
		cmocka_unit_test(test_text_has_no_codes),
		cmocka_unit_test(test_only_a_hint_is_set_off_by_a_full_stop),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests_name("login_failure", tests, NULL, NULL);
}
