/*-------------------------------------------------------------------------
 *
 * fuzz_peers.c
 *		The settings pg_leader.cluster and pg_leader.listen_addresses, and what the hook's
 *		command becomes with a host that was taken from them.
 *
 * A line for the list, one for the address, and the command.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "fuzz.h"
#include "hook/hook_command.h"
#include "miscadmin.h"
#include "members/peers.h"
#include "postmaster/postmaster.h"
#include "shared/shared_state.h"

/* What the hook's environment is made of. */
char	   *DataDir = NULL;
char	   *Unix_socket_directories = NULL;
char		my_exec_path[MAXPGPATH];
int			PostPortNumber = 5432;
SharedState *shared_state = NULL;

/* Nothing of these means anything to a shell, or ends a line of a log. */
static const char safe[] =
"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:%-";

bool
errstart(int elevel, const char *domain)
{
	FUZZ_CHECK(elevel < ERROR);
	return false;
}

/* An instrumented build refers to both functions, whatever the level. */
bool
errstart_cold(int elevel, const char *domain)
{
	return errstart(elevel, domain);
}

void
errfinish(const char *filename, int lineno, const char *funcname)
{
}

int
errmsg_internal(const char *fmt,...)
{
	return 0;
}

const MemberList *
members_current(void)
{
	static MemberList list;

	member_list_from_setting(&list, &guc_peers, 0);
	return &list;
}

static void
check_host(const char *host)
{
	FUZZ_CHECK(host[0] != '\0' && strlen(host) <= PEER_HOST_MAX);
	FUZZ_CHECK(strspn(host, safe) == strlen(host));
}

/* What is written as "host:port" is read as the same again. */
static void
check_peer(const PeerName *peer)
{
	bool		is_bracketed = strchr(peer->host, ':') != NULL;
	char	   *item = psprintf(is_bracketed ? "[%s]:%d" : "%s:%d", peer->host, peer->port);
	char	   *detail = NULL;
	PeerList	again;

	check_host(peer->host);
	FUZZ_CHECK(peer->port > 0);
	FUZZ_CHECK(peers_parse(item, &again, &detail) && again.count == 1);
	FUZZ_CHECK(strcmp(again.peers[0].host, peer->host) == 0 &&
			   again.peers[0].port == peer->port);
	(void) peers_literal_family(peer);
	(void) peers_is_loopback(peer);
	pfree(item);
}

static void
parse_list(const char *text)
{
	char	   *detail = NULL;

	if (!peers_parse(text, &guc_peers, &detail))
	{
		FUZZ_CHECK(detail != NULL && detail[0] != '\0');
		pfree(detail);
		guc_peers.count = 0;
		return;
	}
	FUZZ_CHECK(guc_peers.count >= 0 && guc_peers.count <= RAFT_MAX_NODES);
	for (int i = 0; i < guc_peers.count; i++)
		check_peer(&guc_peers.peers[i]);
}

static void
parse_address(const char *text)
{
	char		host[PEER_HOST_MAX + 1];
	char	   *detail = NULL;

	if (!peers_parse_host(text, host, &detail))
	{
		FUZZ_CHECK(detail != NULL && detail[0] != '\0');
		pfree(detail);
	}
	else if (strcmp(host, PEER_HOST_ANY) != 0)
		check_host(host);
}

/* Only what stands in the command itself can be more than words and numbers. */
static void
expand(const char *command)
{
	LeaderChange change = {.leader_id = guc_peers.count - 1,.role = "follower"};
	char	   *expanded;
	const char *rest;

	if (hook_command_fault(command) != NULL)
		return;
	expanded = hook_command_expand(command, &change);
	rest = expanded;
	for (const char *c = command; *c != '\0'; c++)
	{
		if (strchr(safe, *c) != NULL)
			continue;
		rest += strspn(rest, safe);
		FUZZ_CHECK(*rest == *c);
		rest++;
	}
	FUZZ_CHECK(rest[strspn(rest, safe)] == '\0');
	pfree(expanded);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	FuzzInput	input = {data, size};
	char	   *list = fuzz_line(&input);
	char	   *address = fuzz_line(&input);
	char	   *command = fuzz_text(&input);

	parse_list(list);
	parse_address(address);
	expand(command);
	free(list);
	free(address);
	free(command);
	return 0;
}
