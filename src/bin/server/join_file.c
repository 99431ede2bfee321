/*-------------------------------------------------------------------------
 *
 * join_file.c
 *		The file that is carried from one node to a host that is to join.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/server/join_file.h"
#include "common/connstr.h"
#include "common/hashfn.h"
#include "common/secret_format.h"
#include "pqexpbuffer.h"

#define BYTE_ORDER_MARK	"\xEF\xBB\xBF"

char *
ctl_join_file_checksum(const CtlJoinFile *file)
{
	size_t		length = file->secret_length;
	const char *text;

	while (length > 0 && (file->secret[length - 1] == '\n' || file->secret[length - 1] == '\r'))
		length--;
	text = ctl_hex_encode(file->secret, length);
	return psprintf("%d", (int32) hash_bytes((const unsigned char *) text, (int) strlen(text)));
}

/*
 * Stores the value of one KEY=VALUE line of a join file in *file, and returns whether the value is valid.  An
 * unknown key is ignored.
 */
static bool
take_value(CtlJoinFile *file, const char *key, const char *value)
{
	int			port;

	if (strcmp(key, "cluster_name") == 0)
		file->cluster_name = value;
	else if (strcmp(key, "password") == 0)
		file->password = value;
	else if (strcmp(key, "tls") == 0)
	{
		file->tls = value;
		return connstr_is_valid(value);
	}
	else if (strcmp(key, "secret") == 0)
	{
		pg_free(unconstify(char *, file->secret));
		file->secret = ctl_hex_decode(value, &file->secret_length);
	}
	else if (strcmp(key, "allow") == 0)
	{
		simple_string_list_append(&file->networks, value);
		return ctl_address_is_network(value);
	}
	else if (strcmp(key, "server") == 0)
	{
		char	   *host = ctl_address_split(value, &port);
		bool		has_host = host[0] != '\0';

		pfree(host);
		simple_string_list_append(&file->servers, value);
		return has_host && port != 0;
	}
	return true;
}

/*
 * Removes white space from both ends of a text, in place.  Editors, mail programs and terminals may have added
 * it.
 */
static char *
trim(char *text)
{
	size_t		length = strlen(text);

	while (length > 0 && strchr(" \t\r", text[length - 1]))
		text[--length] = '\0';
	return text + strspn(text, " \t");
}

bool
ctl_join_file_parse(char *text, CtlJoinFile *file)
{
	char	   *rest = strncmp(text, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0 ?
	text + strlen(BYTE_ORDER_MARK) : text;
	bool		has_format = false;
	bool		is_valid = true;

	while (rest)
	{
		char	   *value = strsep(&rest, "\n");
		const char *key = trim(strsep(&value, "="));

		if (value)
			value = trim(value);
		has_format |= value && strcmp(key, "format") == 0 && strcmp(value, "1") == 0;
		is_valid &= !value || take_value(file, key, value);
	}
	return has_format && is_valid && file->cluster_name && file->password && file->servers.head &&
		file->secret && file->secret_length >= AUTH_SECRET_MIN_BYTES;
}

CtlJoinFile *
ctl_join_file_read(const char *path)
{
	CtlJoinFile *file = pg_malloc0(sizeof(CtlJoinFile));
	char	   *text = ctl_file_read_input(path);

	if (!text)
		pg_fatal("join file \"%s\" does not exist", path);
	if (!ctl_join_file_parse(text, file))
		ctl_fail(psprintf("\"%s\" is not a join file, or is damaged", path), NULL, ctl_hint(HINT_COPY_JOIN_FILE));
	return file;
}

char *
ctl_join_file_format(const CtlJoinFile *file)
{
	PQExpBuffer text = createPQExpBuffer();

	appendPQExpBuffer(text,
					  "# For \"pg_leaderctl setup\".  Anyone who has this file can read the whole database.\n"
					  "format=1\ncluster_name=%s\nsecret=%s\npassword=%s\n",
					  file->cluster_name, ctl_hex_encode(file->secret, file->secret_length), file->password);
	for (const SimpleStringListCell *cell = file->networks.head; cell; cell = cell->next)
		appendPQExpBuffer(text, "allow=%s\n", cell->val);
	for (const SimpleStringListCell *cell = file->servers.head; cell; cell = cell->next)
		appendPQExpBuffer(text, "server=%s\n", cell->val);
	if (file->tls && file->tls[0] != '\0')
		appendPQExpBuffer(text, "tls=%s\n", file->tls);
	return text->data;
}
