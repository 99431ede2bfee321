/*-------------------------------------------------------------------------
 *
 * login_failure.c
 *		Finds out why a connection to a server has failed, whatever the language of its messages.
 *
 * With PQERRORS_VERBOSE, each error of a server has these lines in libpq's message:
 *
 *		connection to server ... failed: SEVERITY:  SQLSTATE: text
 *		(DETAIL and HINT, if any)
 *		LOCATION:  function, file.c:123
 *
 * All words may be translated.  Where one SQLSTATE has several causes, they are told apart by
 * the name of a function or a file, which no translation changes.
 *
 *-------------------------------------------------------------------------
 */
#ifdef FRONTEND
#include "postgres_fe.h"
#else
#include "postgres.h"
#endif

#include "common/login_failure.h"

#define AFTER_LABEL		":  "
#define SQLSTATE_LENGTH	5
#define AFTER_SQLSTATE	": "
#define DIGITS			"0123456789"

/* Maps the errors of a server to failures.  The first entry that matches counts. */
static const struct
{
	const char *sqlstate;		/* an SQLSTATE, or a prefix of one */
	const char *name;			/* a text that the error has to contain */
	LoginFailure failure;
}			causes[] = {

	{"28P01", "", LOGIN_FAILURE_PASSWORD},
	{"28", "InitializeSessionUserId, ", LOGIN_FAILURE_ROLE},
	{"28", "auth_failed, ", LOGIN_FAILURE_IDENTITY},
	{"28", "pg_hba.conf", LOGIN_FAILURE_NO_RULE},
	{"28", "ClientAuthentication, ", LOGIN_FAILURE_CERTIFICATE},
	{"3D000", "", LOGIN_FAILURE_NO_DATABASE},

	/*
	 * A witness refuses with the code of a server that is starting, so that
	 * libpq tries the next host (failover/commit/witness.c).  One of version
	 * 0.8 does not give the original code of a failed authentication.
	 */
	{"57P03", "check_database, witness.c", LOGIN_FAILURE_NO_DATABASE},
	{"57P03", "check_login, witness.c", LOGIN_FAILURE_ROLE},
	{"57P03", "auth_failed, ", LOGIN_FAILURE_IDENTITY},
	{"57P03", "pg_hba.conf", LOGIN_FAILURE_NO_RULE},
	{"57P03", "ClientAuthentication, ", LOGIN_FAILURE_CERTIFICATE},

	{"53300", "", LOGIN_FAILURE_FULL},
	{"53200", "", LOGIN_FAILURE_EXHAUSTED},
	{"25P04", "", LOGIN_FAILURE_TRANSACTION_TIMEOUT},

	/*
	 * Poolers use one SQLSTATE for all errors, but do not translate their
	 * messages, so English words can be matched.
	 */
	{"08P01", "authentication failed", LOGIN_FAILURE_PASSWORD},
	{"08", "startup parameter", LOGIN_FAILURE_OPTIONS},
	{"0", "options", LOGIN_FAILURE_OPTIONS},

	{"08", "", LOGIN_FAILURE_NOT_READY},
	{"40", "", LOGIN_FAILURE_NOT_READY},
	{"53", "", LOGIN_FAILURE_NOT_READY},
	{"55P03", "", LOGIN_FAILURE_NOT_READY},
	{"57", "", LOGIN_FAILURE_NOT_READY},
};

static const char *const classes[LOGIN_FAILURES] = {
	[LOGIN_FAILURE_NETWORK] = "silent",
	[LOGIN_FAILURE_UNREACHED] = "silent",
	[LOGIN_FAILURE_NOT_LISTENING] = "refused",
	[LOGIN_FAILURE_TIMEOUT] = "silent",
	[LOGIN_FAILURE_SLOW] = "silent",
	[LOGIN_FAILURE_NOT_READY] = "not_ready",
	[LOGIN_FAILURE_EXHAUSTED] = "full",
	[LOGIN_FAILURE_FULL] = "full",
	[LOGIN_FAILURE_NO_WAL_SENDER] = "full",
	[LOGIN_FAILURE_TRANSACTION_TIMEOUT] = "rejected",
	[LOGIN_FAILURE_OPTIONS] = "rejected",
	[LOGIN_FAILURE_REFUSED] = "rejected",
	[LOGIN_FAILURE_NO_DATABASE] = "rejected",
	[LOGIN_FAILURE_NO_RULE] = "rejected",
	[LOGIN_FAILURE_IDENTITY] = "rejected",
	[LOGIN_FAILURE_ROLE] = "rejected",
	[LOGIN_FAILURE_PASSWORD] = "wrong_password",
	[LOGIN_FAILURE_CERTIFICATE] = "rejected",
	[LOGIN_FAILURE_TLS] = "rejected",
	[LOGIN_FAILURE_OTHER_CLUSTER] = "other_cluster",
	[LOGIN_FAILURE_OTHER_ADDRESS] = "other_address",
	[LOGIN_FAILURE_OTHER_SECRET] = "other_secret"
};

const char *
login_failure_class(LoginFailure failure)
{
	return classes[failure];
}

LoginFailure
login_failure_of_class(const char *word)
{
	for (LoginFailure failure = LOGIN_FAILURE_NETWORK; failure < LOGIN_FAILURES; failure++)
	{
		if (strcmp(classes[failure], word) == 0)
			return failure;
	}
	return LOGIN_FAILURE_NONE;
}

PGconn *
login_begin(PGconn *connection)
{
	(void) PQsetErrorVerbosity(connection, PQERRORS_VERBOSE);
	return connection;
}

void
login_end(PGconn *connection)
{
	(void) PQsetErrorVerbosity(connection, PQERRORS_DEFAULT);
}

/*
 * Restarts the connection with PQreset(), and waits for it.  A loop around PQconnectPoll() would ignore
 * connect_timeout, after which libpq tries a host's next address; PQreset() observes it.  The attempt that
 * PQreset() abandons has sent nothing yet.
 */
PGconn *
login_connect(PGconn *connection)
{
	if (PQstatus(connection) != CONNECTION_BAD)
		PQreset(login_begin(connection));
	login_end(connection);
	return connection;
}

static const char *
next_line(const char *line)
{
	line += strcspn(line, "\n");
	return line + (*line == '\n');
}

/* If a server's error begins in this line of a message, returns a pointer to its SQLSTATE; otherwise NULL. */
static const char *
find_sqlstate(const char *line)
{
	const char *code = strstr(line, AFTER_LABEL);

	if (code == NULL || code >= next_line(line))
		return NULL;
	code += strlen(AFTER_LABEL);
	return strspn(code, DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == SQLSTATE_LENGTH &&
		strncmp(code + SQLSTATE_LENGTH, AFTER_SQLSTATE, strlen(AFTER_SQLSTATE)) == 0 ? code : NULL;
}

/*
 * Returns whether the line is the LOCATION of a server's error, by testing that it ends like "auth.c:335".  In
 * French and Greek, libpq puts spaces beside the colon.
 */
static bool
is_location(const char *line)
{
	const char *end = line + strcspn(line, "\n");
	const char *number = end;
	const char *file_end;

	while (number > line && strchr(DIGITS, number[-1]) != NULL)
		number--;
	file_end = number;
	while (file_end > line && strchr(": ", file_end[-1]) != NULL)
		file_end--;
	return number < end && file_end < number && file_end - line > (ptrdiff_t) strlen(".c") &&
		strncmp(file_end - strlen(".c"), ".c", strlen(".c")) == 0 && find_sqlstate(line) == NULL;
}

/*
 * Returns the end of the server's error that begins at the line "first", which is just after its LOCATION line.
 * A pooler sends no location, and then the error is taken to be that one line.
 */
static const char *
end_of_error(const char *first)
{
	for (const char *line = next_line(first); *line != '\0' && find_sqlstate(line) == NULL; line = next_line(line))
	{
		if (is_location(line))
			return next_line(line);
	}
	return next_line(first);
}

/* Returns the kind of login failure that a server's error stands for.  "error" begins with the SQLSTATE. */
static LoginFailure
judge_server(const char *error, bool has_sent_password)
{
	const char *original = strstr(error, LOGIN_ORIGINAL_CODE);
	const char *sqlstate = original != NULL ? original + strlen(LOGIN_ORIGINAL_CODE) : error;

	for (int i = 0; i < lengthof(causes); i++)
	{
		if (strncmp(sqlstate, causes[i].sqlstate, strlen(causes[i].sqlstate)) != 0 ||
			strstr(error, causes[i].name) == NULL)
			continue;

		/*
		 * If a password was sent, the method that failed is one that checks
		 * passwords externally, such as LDAP, PAM or RADIUS.
		 */
		if (causes[i].failure == LOGIN_FAILURE_IDENTITY && has_sent_password)
			return LOGIN_FAILURE_PASSWORD;
		return causes[i].failure;
	}
	return LOGIN_FAILURE_REFUSED;
}

/*
 * Returns the kind of login failure that a line of an error message, written by libpq itself, stands for.
 * Such a line has no SQLSTATE, so its words are matched.  System errors are recognized in any language,
 * because strerror() gives libpq the same text in this process.  TLS errors are recognized in English only.
 * That suffices, as only pg_leaderctl needs them, and it never has libpq's messages translated.
 *
 * "has_hint" says that an indented line follows.  A timeout has one only if no connection was made.
 */
static LoginFailure
judge_libpq(const char *line, bool has_hint)
{
	const char *cause = strstr(line, "failed: ") ? strstr(line, "failed: ") : line;

	if (strstr(line, strerror(ECONNREFUSED)) || (strstr(line, ".s.PGSQL.") && strstr(line, strerror(ENOENT))))
		return LOGIN_FAILURE_NOT_LISTENING;
	if (has_hint && (strstr(line, strerror(ETIMEDOUT)) || strstr(line, strerror(EHOSTUNREACH))))
		return LOGIN_FAILURE_UNREACHED;
	if (strstr(cause, "certificate") || strstr(cause, "SSL error") || strstr(cause, "SSL was required") ||
		strstr(cause, "SSL support") || strstr(cause, "channel binding") ||
		strstr(cause, "could not find digest"))
		return LOGIN_FAILURE_TLS;
	return LOGIN_FAILURE_NETWORK;
}

LoginFailure
login_failure_in(const char *message, bool has_sent_password)
{
	LoginFailure worst = LOGIN_FAILURE_NETWORK;
	const char *end;

	for (const char *line = message; *line != '\0'; line = end)
	{
		const char *code = find_sqlstate(line);
		const char *begin = code != NULL ? code : line;
		char	   *part;
		LoginFailure failure;

		end = code != NULL ? end_of_error(line) : next_line(line);
		part = pnstrdup(begin, end - begin);
		failure = code != NULL ? judge_server(part, has_sent_password) : judge_libpq(part, *end == '\t');
		worst = Max(worst, failure);
		pfree(part);
	}
	return worst;
}

bool
login_failure_is_conflict(const char *message)
{
	for (const char *line = message; *line != '\0'; line = next_line(line))
	{
		const char *code = find_sqlstate(line);

		if (code != NULL && strncmp(code, "40001", SQLSTATE_LENGTH) == 0)
			return true;
	}
	return false;
}

LoginFailure
login_failure_of(const PGconn *connection)
{
	if (PQstatus(connection) == CONNECTION_OK)
		return LOGIN_FAILURE_NONE;
	if (PQconnectionNeedsPassword(connection))
		return LOGIN_FAILURE_PASSWORD;
	return login_failure_in(PQerrorMessage(connection), PQconnectionUsedPassword(connection));
}

char *
login_failure_text(const char *message)
{
	char	   *text = pstrdup(message);
	size_t		length = 0;

	for (const char *line = message; *line != '\0'; line = next_line(line))
	{
		const char *code = find_sqlstate(line);
		const char *rest = code != NULL ? code + SQLSTATE_LENGTH + strlen(AFTER_SQLSTATE) : line;

		if (is_location(line))
			continue;
		if (code != NULL)
		{
			memcpy(text + length, line, code - line);
			length += code - line;
		}
		memcpy(text + length, rest, next_line(line) - rest);
		length += next_line(line) - rest;
	}
	while (length > 0 && text[length - 1] == '\n')
		length--;
	text[length] = '\0';
	return text;
}
