/*-------------------------------------------------------------------------
 *
 * test_listening.c
 *		Unit tests of the addresses that "setup" adds to listen_addresses.
 *
 * If this broke, a server would answer in a network that nobody has asked for, or its peers could not reach it.
 *
 * The host has 10.0.0.1 in the cluster's network, 192.168.0.1 in that of the applications, and the public address
 * 203.0.113.1, which has the default route.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <arpa/inet.h>
#include <netdb.h>

#include "bin/lib/address.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/node/listening.h"
#include "titled_rows.h"

#define REFUSED		"refused"

typedef struct Row
{
	const char *title;
	const char *expected;
	const char *host;
	const char *present;		/* listen_addresses in the host's files */
	const char *peer;			/* another host of the list */
	const char *server;			/* one of the join file */
	const char *of_primary;		/* listen_addresses of the primary, "db1" */
	const char *of_elections;	/* pg_leader.listen_addresses */
	const char *allowed;
	bool		has_one_address;
	bool		is_witness;
	bool		is_container;
} Row;

static const char *const names[][3] = {
	{"localhost", "127.0.0.1"}, {"db0", "10.0.0.1"}, {"db1", "10.0.0.2"}, {"debian", "127.0.1.1"},
	{"alias", "127.0.0.1"}, {"both", "203.0.113.1", "10.0.0.1"}, {"router", "198.51.100.1"}
};

static const char *const networks[] = {"203.0.113.1/24", "10.0.0.1/24", "192.168.0.1/24"};

static const Row *row;
static const char *result;
static jmp_buf refusal;

static struct addrinfo *
make_address(const char *number)
{
	struct addrinfo *address = calloc(1, sizeof(struct addrinfo));
	struct sockaddr_in *socket = calloc(1, sizeof(struct sockaddr_in));

	address->ai_family = socket->sin_family = AF_INET;
	address->ai_addr = (struct sockaddr *) socket;
	return number && inet_pton(AF_INET, number, &socket->sin_addr) == 1 ? address : NULL;
}

int
getaddrinfo(const char *host, const char *port, const struct addrinfo *hints, struct addrinfo **found)
{
	*found = make_address(host);
	for (int i = 0; i < lengthof(names) && (hints->ai_flags & AI_NUMERICHOST) == 0; i++)
	{
		if (strcmp(host, names[i][0]) != 0)
			continue;
		*found = make_address(names[i][1]);
		(*found)->ai_next = make_address(names[i][2]);
	}
	return *found && hints->ai_family != AF_INET6 ? 0 : EAI_NONAME;
}

SimpleStringList
ctl_address_list_own(void)
{
	SimpleStringList own = {0};

	for (int i = 0; i < lengthof(networks); i++)
	{
		if (!row->has_one_address || i == 1)
			simple_string_list_append(&own, networks[i]);
	}
	return own;
}

bool
ctl_address_is_local(const char *host)
{
	static const char *const own[] = {"127.0.0.1", "127.0.1.1", "203.0.113.1", "10.0.0.1", "192.168.0.1"};

	for (int i = 0; i < lengthof(own); i++)
	{
		if (ctl_address_is_same(host, own[i]))
			return true;
	}
	return false;
}

char *
ctl_address_toward(const char *host)
{
	return !ctl_address_is_known(host) ? NULL : ctl_address_may_be_in("10.0.0.0/24", host) ? "10.0.0.1" : "203.0.113.1";
}

bool
ctl_user_is_in_container(void)
{
	return row->is_container;
}

const char *
ctl_editor_get(const CtlEditor *editor, const char *name, const char *otherwise)
{
	const char *value = strcmp(name, "listen_addresses") == 0 ? row->present : row->of_elections;

	return value ? value : otherwise;
}

void
ctl_editor_set(CtlEditor *editor, const char *name, const char *value)
{
	result = value;
}

void
pg_log_generic(enum pg_log_level level, enum pg_log_part part, const char *format,...)
{
}

void
ctl_steps_fail(const char *detail, const char *hint)
{
	result = REFUSED;
	longjmp(refusal, 1);
}

static void
configure(void)
{
	CtlLocalOptions options = {0};
	CtlJoinFile file = {0};
	CtlListedNode other = {.host = row->peer};
	CtlSetup	setup = {
		.options = &options,.file = &file,.host = row->host,.is_witness = row->is_witness,
		.others = &other,.other_count = row->peer != NULL,
		.primary_host = row->of_primary ? "db1" : NULL,.primary_listening = row->of_primary
	};

	if (row->allowed)
		simple_string_list_append(&options.networks, row->allowed);
	if (row->server)
		simple_string_list_append(&file.servers, row->server);
	result = row->present;
	if (setjmp(refusal) == 0)
		ctl_listening_configure(&setup, NULL);
}

static void
test_only_what_is_needed_is_added(void **state)
{
	static const Row rows[] = {
		{"the node's name is added to the default", "localhost,db0", "db0",.peer = "db1"},
		{"so is its number", "localhost,10.0.0.1", "10.0.0.1"},
		{"the user's entries stay", "192.168.0.1,db0", "db0", "192.168.0.1"},
		{"a server without TCP gets only the node's address", "db0", "db0", ""},
		{"a list that has it stays", "10.0.0.1", "db0", "10.0.0.1"},
		{"so does a star", "*", "debian", "*"},
		{"a node on loopback listens only there", "127.0.0.1", "127.0.0.1"},
		{"a container listens everywhere", "*", "db0",.is_container = true},
		{"unless its node is on loopback", "127.0.0.1", "127.0.0.1",.is_container = true},

		{"a name for loopback gets the route to a listed host", "localhost,debian,10.0.0.1", "debian",.peer = "db1"},
		{"or to a server of the join file", "localhost,debian,10.0.0.1", "debian",.server = "db1:5432"},
		{"or to the primary", "localhost,debian,10.0.0.1", "debian",.of_primary = "localhost"},
		{"no address is listed twice", "localhost,10.0.0.1", "alias",.peer = "db1"},
		{"a second run adds nothing", "debian,10.0.0.1", "debian", "debian,10.0.0.1",.peer = "db1"},
		{"a router's address is not listed", "localhost,10.0.0.1", "router",.peer = "db1"},
		{"of a name's addresses, the one toward the others counts", "localhost,10.0.0.1", "both",.peer = "db1"},
		{"without other hosts, all of them do", "localhost,both", "both"},

		{"in doubt, nothing is opened", REFUSED, "debian"},
		{"this host in a join file tells nothing", REFUSED, "debian",.server = "debian:5432"},
		{"nor does an unknown one", REFUSED, "router",.peer = "unknown",.of_elections = "*"},
		{"nor a keyword of --allow", REFUSED, "debian",.allowed = "samenet"},
		{"a network of it does", "localhost,debian,10.0.0.1", "debian",.allowed = "10.0.0.0/8"},
		{"so does the address for elections", "localhost,10.0.0.1", "router",.of_elections = "10.0.0.1"},
		{"or an address in the user's list", "192.168.0.1,debian", "debian", "192.168.0.1"},
		{"or one in a list that was restored from another node", "db1,debian,10.0.0.1", "debian", "db1"},
		{"or the only one of the host", "localhost,debian,10.0.0.1", "debian",.has_one_address = true},

		{"a standby gets no address of the primary", "localhost,db0", "db0",.of_primary = "localhost,db1"},
		{"it listens in the primary's networks", "localhost,192.168.0.1,db0", "db0",.of_primary = "192.168.0.2, db1"},
		{"or everywhere, if the primary does", "*", "db0",.of_primary = "*"},
		{"or everywhere in IPv4", "0.0.0.0", "db0",.of_primary = "0.0.0.0"},
		{"not if it has a list of its own", "localhost,db0", "db0", "localhost",.of_primary = "*"},
		{"nor as a witness", "localhost,db0", "db0",.of_primary = "*",.is_witness = true}
	};

	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		row = &rows[i];
		configure();
		assert_string_equal(result, row->expected);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_only_what_is_needed_is_added)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
