/*-------------------------------------------------------------------------
 *
 * auth.c
 *		Loads the cluster's shared secrets, and signs and verifies with them (HMAC-SHA256, RFC 2104).
 *
 * The postmaster loads the secrets, and its children inherit them.  No locks are taken.  The secrets
 * stay in this file's variables: no function returns them, and no message quotes them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "auth/auth.h"
#include "auth/signer.h"
#include "common/node_password.h"
#include "common/server_files.h"

typedef struct Secret
{
	size_t		length;			/* in bytes */
	uint8_t		bytes[AUTH_SECRET_MAX_BYTES + 1];	/* with room for a NUL */
} Secret;

typedef struct Secrets
{
	int			count;			/* 0: none loaded */
	Secret		list[AUTH_SECRETS_MAX];
} Secrets;

static Secrets secrets;

/* The signer of datagrams for each secret.  Each creates its context when it is first used. */
static Signer signers[AUTH_SECRETS_MAX];

/*
 * Checks the type, owner and permissions of the secret file, but not its contents.  Returns false after
 * reporting a problem at "elevel".
 *
 * The rules are those that PostgreSQL has for its private keys (check_ssl_key_file_permissions()): root
 * may own the file, and let a group of the server's user read it.  Secrets that are mounted into a
 * container look like that.
 */
static bool
check_file(const char *path, const struct stat *file, int elevel)
{
	bool		is_own = (file->st_uid == geteuid());
	mode_t		forbidden = is_own ? (S_IRWXG | S_IRWXO) :
	(S_IWGRP | S_IXGRP | S_IRWXO);

	if (!S_ISREG(file->st_mode))
		ereport(elevel,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("secret file \"%s\" is not a regular file", path),
				 errhint("Set pg_leader.secret_file to a file with at least %d bytes, the same on all nodes.",
						 AUTH_SECRET_MIN_BYTES)));
	else if (!is_own && file->st_uid != 0)
		ereport(elevel,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("secret file \"%s\" belongs to another user", path),
				 errdetail("It must belong to the user that runs the server, or to root.")));
	else if (file->st_mode & forbidden)
		ereport(elevel,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("secret file \"%s\" is accessible by group or others",
						path),
				 errdetail("Its permissions are 0%03o, and may be 0600 or less, or 0640 or less if it belongs to root.",
						   (unsigned int) (file->st_mode & 07777))));
	else
		return true;
	return false;
}

/* Reads until the buffer is full or the file ends.  Returns the number of bytes, or -1 with errno set. */
static ssize_t
read_all(int fd, uint8_t *buffer, size_t size)
{
	size_t		length = 0;

	while (length < size)
	{
		ssize_t		bytes = read(fd, buffer + length, size - length);

		if (bytes < 0 && errno == EINTR)
			continue;
		if (bytes < 0)
			return -1;
		if (bytes == 0)
			break;
		length += bytes;
	}
	return length;
}

/*
 * Opens and checks the secret file, and reads up to "size" bytes of it.  Returns the number of bytes,
 * or -1 after reporting a problem at "elevel".
 */
static ssize_t
read_file(const char *path, int elevel, uint8_t *buffer, size_t size)
{
	struct stat file;
	ssize_t		length = -1;

	/* O_NONBLOCK keeps open() from hanging if the path is a FIFO. */
	int			fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC | PG_BINARY);

	if (fd < 0)
	{
		bool		is_forbidden = (errno == EACCES || errno == EPERM);

		ereport(elevel,
				(errcode_for_file_access(),
				 errmsg("could not open secret file \"%s\": %m", path),
				 is_forbidden ?
				 errhint("The user that runs the server must be able to read the file, "
						 "and to enter the directories above it.") :
				 errhint("Set pg_leader.secret_file to a file with at least %d bytes, the same on all nodes.",
						 AUTH_SECRET_MIN_BYTES)));
		return -1;
	}

	/*
	 * Check the open file, and not the path, which may lead to another file
	 * by now.
	 */
	if (fstat(fd, &file) < 0)
		ereport(elevel,
				(errcode_for_file_access(),
				 errmsg("could not stat secret file \"%s\": %m", path)));
	else if (check_file(path, &file, elevel))
	{
		length = read_all(fd, buffer, size);
		if (length < 0)
			ereport(elevel,
					(errcode_for_file_access(),
					 errmsg("could not read secret file \"%s\": %m", path)));
	}
	close(fd);
	return length;
}

/*
 * Takes each non-empty line of the text as one secret.  Returns true if there are several lines, each
 * is a valid secret, and they do not look like one wrapped text.  Otherwise the contents of *found are
 * of no use.
 */
static bool
take_lines(const uint8_t *text, size_t length, Secrets *found)
{
	const uint8_t *end = text + length;
	char	   *lines[AUTH_SECRETS_MAX];

	while (text < end)
	{
		const uint8_t *newline = memchr(text, '\n', end - text);
		size_t		size = (newline != NULL ? newline : end) - text;
		const uint8_t *line = text;

		text += size + 1;
		if (size > 0 && line[size - 1] == '\r')
			size--;
		if (size == 0)
			continue;
		if (!secret_is_line((const char *) line, size) || found->count == AUTH_SECRETS_MAX)
			return false;
		memcpy(found->list[found->count].bytes, line, size);
		found->list[found->count].bytes[size] = '\0';
		found->list[found->count].length = size;
		lines[found->count] = (char *) found->list[found->count].bytes;
		found->count++;
	}
	return found->count > 1 && !secret_is_wrapped(lines, found->count);
}

/*
 * Takes the whole text as a single secret.  Returns false after reporting at "elevel" that it is too
 * short or too long.
 */
static bool
take_whole(const char *path, int elevel, const uint8_t *text, size_t length,
		   Secrets *found)
{
	if (length < AUTH_SECRET_MIN_BYTES)
		ereport(elevel,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("secret file \"%s\" is too short", path),
				 errdetail("It has %d bytes, not counting trailing newlines, and needs at least %d.",
						   (int) length, AUTH_SECRET_MIN_BYTES),
				 errhint("Generate one with \"openssl rand -hex 32\".")));
	else if (length > AUTH_SECRET_MAX_BYTES)
		ereport(elevel,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("secret file \"%s\" is too long", path),
				 errdetail("It may have at most %d bytes.",
						   AUTH_SECRET_MAX_BYTES)));
	else
	{
		memset(found, 0, sizeof(*found));
		memcpy(found->list[0].bytes, text, length);
		found->list[0].length = length;
		found->count = 1;
		return true;
	}
	return false;
}

/*
 * Reads the secret file into *found, as one secret for each line if possible, or else as a single
 * secret.  Returns false after reporting a problem at "elevel".
 */
static bool
read_secrets(const char *path, int elevel, Secrets *found)
{
	uint8_t		text[SECRET_FILE_MAX_BYTES + 1];
	ssize_t		length = read_file(path, elevel, text, sizeof(text));
	bool		is_taken = false;

	memset(found, 0, sizeof(*found));
	if (length >= 0)
	{
		while (length > 0 && length < sizeof(text) &&
			   (text[length - 1] == '\n' || text[length - 1] == '\r'))
			length--;
		is_taken = take_lines(text, length, found) ||
			take_whole(path, elevel, text, length, found);
	}
	explicit_bzero(text, sizeof(text));
	return is_taken;
}

/* Frees all HMAC contexts, which hold the previous secrets as their keys. */
static void
forget_signers(void)
{
	for (int i = 0; i < AUTH_SECRETS_MAX; i++)
		signer_end(&signers[i]);
}

/*
 * Removes group access from the node directory that holds the secret file, and from pg_leader's files
 * in it.
 *
 * Kubernetes gives a group access to all files of a volume whenever it mounts the volume with fsGroup.
 * The server would refuse such a secret and state directory, and libpq such a password file.  Only a
 * node directory is changed, since its files are pg_leader's own; an operator's secret file elsewhere
 * is left alone.
 */
static void
restore_privacy(const char *secret_file)
{
	static const char *const names[] = {".", NODE_SECRET_FILE, NODE_PASSWORD_FILE, NODE_JOIN_FILE, NODE_STATE};
	char		directory[MAXPGPATH];
	char		path[MAXPGPATH];

	strlcpy(directory, secret_file, sizeof(directory));
	get_parent_directory(directory);
	join_path_components(path, directory, NODE_OWNER_FILE);
	if (access(path, F_OK) != 0)
		return;
	for (int i = 0; i < lengthof(names); i++)
	{
		struct stat file;

		join_path_components(path, directory, names[i]);
		if (lstat(path, &file) == 0 && (file.st_mode & (S_IWGRP | S_IRWXO)) == S_IWGRP &&
			chmod(path, file.st_mode & S_IRWXU) == 0)
			ereport(LOG,
					(errmsg("removed group access from \"%s\"", path)));
	}
}

void
auth_load(const char *path)
{
	StaticAssertStmt(WIRE_TAG_SIZE == SIGNER_TAG_SIZE,
					 "a tag is a whole HMAC-SHA256");

	restore_privacy(path);
	(void) read_secrets(path, FATAL, &secrets);
	forget_signers();
}

/*
 * Decides whether a reload adopts the secrets that it has read, and reports the decision at "elevel".
 * Returns false for a single secret that spans several lines: the operator has probably added a line
 * that is not a valid secret.
 */
static bool
is_adopted(const char *path, int elevel, const Secrets *found)
{
	const Secret *first = &found->list[0];

	if (found->count > 1 || memchr(first->bytes, '\n', first->length) == NULL)
	{
		ereport(elevel,
				(errmsg("pg_leader has read its secret file again"),
				 errdetail("Number of secrets that it accepts: %d. The first one signs.",
						   found->count)));
		return true;
	}
	ereport(elevel,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("secret file \"%s\" contains a line that is not a valid secret", path),
			 errhint("Give the file at most %d lines, of %d to %d printable characters each.",
					 AUTH_SECRETS_MAX, AUTH_SECRET_MIN_BYTES, AUTH_SECRET_MAX_BYTES)));
	return false;
}

void
auth_reload(const char *path, int elevel)
{
	Secrets		found;
	bool		is_read;

	if (!auth_enabled())
		return;
	is_read = read_secrets(path, elevel, &found);
	if (!is_read || memcmp(&found, &secrets, sizeof(found)) != 0)
	{
		if (is_read && is_adopted(path, elevel, &found))
		{
			secrets = found;
			forget_signers();
		}
		else
			ereport(elevel,
					(errmsg("pg_leader keeps its previous secrets")));
	}
	explicit_bzero(&found, sizeof(found));
}

bool
auth_enabled(void)
{
	return secrets.count > 0;
}

/* Computes the tag (HMAC) of the data with the secret that has this index.  Returns false if out of memory. */
static bool
sign_by(int index, const uint8_t *data, size_t length, uint8_t tag[WIRE_TAG_SIZE])
{
	const Secret *secret = &secrets.list[index];

	return signer_sign(&signers[index], secret->bytes, secret->length, data, length, tag);
}

/* Signs a datagram with the first secret; this is a WireTagFunction. */
static bool
sign(void *context, const uint8_t *data, size_t length,
	 uint8_t tag[WIRE_TAG_SIZE])
{
	return sign_by(0, data, length, tag);
}

/*
 * Returns true if the two byte strings are equal.  The comparison takes the same time wherever they
 * differ, or an attacker could guess a tag byte by byte.  The server's timingsafe_bcmp() is missing
 * before 15.18, 16.14 and 17.10.
 */
static bool
is_same(const uint8_t *one, const uint8_t *other, size_t length)
{
	volatile uint8_t difference = 0;	/* volatile prevents an early exit
										 * from the loop */

	for (size_t i = 0; i < length; i++)
		difference |= one[i] ^ other[i];
	return difference == 0;
}

/* Returns true if any of the secrets gives this tag (HMAC) for the datagram; this is a WireVerifyFunction. */
static bool
verify(void *context, const uint8_t *data, size_t length, const uint8_t *tag)
{
	uint8_t		expected[WIRE_TAG_SIZE];

	for (int i = 0; i < secrets.count; i++)
	{
		if (sign_by(i, data, length, expected) &&
			is_same(expected, tag, WIRE_TAG_SIZE))
			return true;
	}
	return false;
}

/* ----------
 * Proofs
 * ----------
 */

/*
 * Computes the proof of a statement, which is its HMAC with that secret, as "length" hexadecimal digits.
 * Returns false if out of memory.  No statement begins as a datagram does, so the tag of a captured
 * datagram can never serve as a proof.
 */
static bool
prove_by(const Secret *secret, const char *statement, char *proof, int length)
{
	uint8_t		tag[WIRE_TAG_SIZE];
	Signer		signer = {0};	/* not kept, as the caller's resource owner
								 * may end soon */
	bool		is_signed;

	is_signed = signer_sign(&signer, secret->bytes, secret->length,
							(const uint8_t *) statement, strlen(statement), tag);
	signer_end(&signer);
	if (!is_signed)
		return false;
	for (int i = 0; i < length / 2; i++)
		snprintf(proof + 2 * i, 3, "%02x", tag[i]);
	return true;
}

bool
auth_prove(const char *statement, char proof[AUTH_PROOF_LENGTH + 1])
{
	return prove_by(&secrets.list[0], statement, proof, AUTH_PROOF_LENGTH);
}

bool
auth_make_new_password(char password[AUTH_PASSWORD_LENGTH + 1])
{
	return secrets.count > 1 &&
		prove_by(&secrets.list[secrets.count - 1], PASSWORD_STATEMENT, password, AUTH_PASSWORD_LENGTH);
}

bool
auth_is_proof(const char *statement, const char *proof, size_t length)
{
	char		expected[AUTH_PROOF_LENGTH + 1];

	if (strlen(proof) != length || length > AUTH_PROOF_LENGTH)
		return false;
	for (int i = 0; i < secrets.count; i++)
	{
		if (prove_by(&secrets.list[i], statement, expected, AUTH_PROOF_LENGTH) &&
			is_same((const uint8_t *) expected, (const uint8_t *) proof, length))
			return true;
	}
	return false;
}

void
auth_set_up_wire(WireConfig *wire)
{
	wire->tag = auth_enabled() ? sign : NULL;
	wire->verify = auth_enabled() ? verify : NULL;
}
