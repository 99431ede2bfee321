/*-------------------------------------------------------------------------
 *
 * host_list.c
 *		Reads the list of hosts and the secret that "setup" and "run" are given.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <netdb.h>
#include <unistd.h>

#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/output/hint.h"
#include "bin/roll_call/host_list.h"
#include "common/logging.h"
#include "common/node_password.h"
#include "common/secret_format.h"
#include "common/string.h"

#define SEPARATORS			", \t\n"
#define HOST_CHARACTERS		"abcdefghijklmnopqrstuvwxyz0123456789_.:-"

#define refuse(hint, ...) \
	do { \
		pg_log_error(__VA_ARGS__); \
		pg_log_error_hint("%s", hint); \
		exit(CTL_USAGE); \
	} while (0)

/*
 * Parses the list of nodes into run->nodes, and mixes the list into run->key,
 * the key that signs the datagrams between starting nodes.  Exits if the list
 * is invalid.
 */
static void
read_nodes(Run *run, const char *list)
{
	const char *hint = ctl_hint(HINT_LIST_ALL_NODES);
	char	   *rest = pg_strdup(list ? list : "");

	run->nodes = pg_malloc0((strlen(rest) + 1) * sizeof(RunNode));
	for (char *place = rest; *place != '\0'; place++)
		*place = (char) pg_ascii_tolower(*place);
	while (rest)
	{
		const char *entry = strsep(&rest, SEPARATORS);
		RunNode    *node = &run->nodes[run->count];

		if (entry[0] == '\0')
			continue;
		node->host = ctl_address_split(entry, &node->port);
		if (node->port == 0 && strcmp(entry, node->host) == 0)
			(void) ctl_address_split(psprintf(":%s", getenv("PGPORT") ? getenv("PGPORT") : DEF_PGPORT_STR),
									 &node->port);
		node->name = ctl_address_join(node->host, node->port);
		if (node->port == 0 || node->port == PG_UINT16_MAX || node->host[0] == '\0' ||
			strlen(node->host) > HOST_MAX_BYTES ||
			node->host[strspn(node->host, HOST_CHARACTERS)] != '\0' ||
			simple_string_list_member(&run->file->servers, node->name))
			refuse(hint, "entry \"%s\" of %s is invalid or repeated", entry, run->list_name);
		simple_string_list_append(&run->file->servers, node->name);
		run->key = ctl_hex_sign(run->key, strlen(run->key), node->name);
		run->count++;
	}

	/*
	 * A single node has no other to ask, so it could not distinguish its
	 * first start from the loss of its data volume.
	 */
	if (run->count < 2)
		refuse(hint, "%s must list at least two nodes", run->list_name);
}

/* Sets run->self to an entry that leads to this host, and returns the number of such entries. */
static int
find_self_by_address(Run *run)
{
	int			matches = 0;

	for (RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (ctl_address_is_local(node->host))
		{
			run->self = node;
			matches++;
		}
	}
	return matches;
}

/*
 * Finds this node's entry in the list, by "address" or the host name, and exits
 * unless exactly one matches.  A host may also be listed by one of its
 * addresses.  A node that the list lacks would not be asked whether it has data
 * before a cluster is created, so a second cluster could be created beside its
 * data.
 */
static void
find_self(Run *run, const char *address)
{
	char		name[NI_MAXHOST] = "";
	int			matches = 0;

	if (address)
		strlcpy(name, address, sizeof(name));
	if (name[0] == '\0')
		(void) gethostname(name, sizeof(name) - 1);
	for (RunNode *node = run->nodes; node < run->nodes + run->count; node++)
	{
		if (pg_strcasecmp(name, node->name) == 0 ||
			(pg_strncasecmp(name, node->host, strlen(name)) == 0 && strchr(".", node->host[strlen(name)])))
		{
			run->self = node;
			matches++;
		}
	}
	if (matches == 0 && run->has_fixed_address && !address)
		matches = find_self_by_address(run);
	if (matches != 1)
		refuse(ctl_hint(HINT_LIST_OWN_ENTRY),
			   "%s has %s entry for \"%s\"", run->list_name, matches == 0 ? "no" : "more than one", name);
	run->self->token = ctl_hex_random();
	run->self->role = pg_strdup(run->options.role ? run->options.role : "voter");
	if (run->self == run->nodes && strcmp(run->self->role, "voter") != 0)
		refuse(ctl_hint(HINT_LIST_VOTER_FIRST), "the first node of %s must be a voter", run->list_name);
	run->options.address = run->self->host;
	run->options.pg_port = run->self->port;
}

static void
check_settings(const Run *run)
{
	const CtlSetup setup = {.options = &run->options};

	if (ctl_setup_given(&setup, "port") || ctl_setup_given(&setup, "pg_leader.port"))
		refuse(ctl_hint(HINT_LIST_PORT), "option --set cannot choose a port");
	for (const SimpleStringListCell *cell = run->options.settings.head; cell; cell = cell->next)
	{
		if (strchr(cell->val, '\n'))
			refuse(ctl_hint(HINT_WRITE_ONE_LINE), "a value of option --set has a line break");
	}
}

/*
 * Reads the file at "path", which is a one-line secret or a join file (the
 * secret and the password that "setup" writes for new nodes), into run->file.
 * Derives run->key, which signs the datagrams between starting nodes.
 */
static void
read_secret(Run *run, const char *path)
{
	const char *hint = ctl_hint(HINT_GIVE_SECRET);
	const CtlSetup setup = {.options = &run->options};
	const char *name = ctl_setup_given(&setup, "pg_leader.cluster_name");
	char	   *text = path ? ctl_file_read_input(path) : NULL;
	CtlJoinFile *file = run->file = pg_malloc0(sizeof(CtlJoinFile));

	if (!path)
		refuse(hint, "%s must name a file that exists", run->secret_name);
	if (!text)
		refuse(hint, "file \"%s\" of %s does not exist", path, run->secret_name);
	if (secret_is_line(text, pg_strip_crlf(text)))
	{
		file->cluster_name = name ? name : "pg_leader";
		file->secret = psprintf("%s\n", text);
		file->secret_length = strlen(file->secret);
		file->password = ctl_hex_sign(text, strlen(text), PASSWORD_STATEMENT);
	}
	else if (!ctl_join_file_parse(text, file))
		refuse(hint, "file \"%s\" is neither one line of %d to %d characters, nor a join file", path,
			   AUTH_SECRET_MIN_BYTES, AUTH_SECRET_MAX_BYTES);
	file->servers.head = file->servers.tail = NULL;
	run->key = ctl_hex_sign(file->secret, file->secret_length, "roll call");
}

void
ctl_host_list_read(Run *run, Ctl *ctl, const char *nodes, const char *secret_file, const char *address)
{
	run->ctl = ctl;
	run->options = *ctl->local;
	run->options.nodes = nodes;
	ctl->local = &run->options;
	check_settings(run);
	read_secret(run, secret_file);
	read_nodes(run, nodes);
	find_self(run, address);
}

bool
ctl_host_list_is_lone(const CtlLocalOptions *options)
{
	return options->nodes && !options->secret_file && !strpbrk(options->nodes, SEPARATORS);
}

bool
ctl_host_list_has_other_secret(const Run *run, const CtlJoinFile *own)
{
	return own->secret && strcmp(ctl_join_file_checksum(own), ctl_join_file_checksum(run->file)) != 0;
}
