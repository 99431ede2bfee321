/*-------------------------------------------------------------------------
 *
 * listening.c
 *		Chooses the addresses at which a node listens, so that it opens no more than the cluster needs.
 *
 * Usually that is the node's address as the cluster knows it.  A name is written as such, so that the server follows it
 * at each start.  But a name may resolve to a loopback address on its own host, as on Debian, or to all of the host's
 * addresses; and behind a router that translates addresses, the node's is not the host's at all.  Then the routes to
 * the other nodes tell which of the host's addresses they use.
 *
 * A container gets a new address at each start, and its runtime decides what reaches it, so it listens everywhere.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/address.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/node/listening.h"
#include "bin/output/hint.h"

#define SETTING		"listen_addresses"
#define ANY_HOST	"*"

/* PostgreSQL's default. */
#define BY_DEFAULT	"localhost"

static void
add_once(SimpleStringList *list, const char *item)
{
	if (!simple_string_list_member(list, item))
		simple_string_list_append(list, item);
}

static SimpleStringList
entries_of(const char *listening)
{
	SimpleStringList entries = {0};

	for (char *rest = pg_strdup(listening); rest;)
	{
		const char *entry = strsep(&rest, ", \t\"");

		if (entry[0] != '\0')
			add_once(&entries, entry);
	}
	return entries;
}

static bool
is_wildcard(const char *entry)
{
	return strcmp(entry, ANY_HOST) == 0 || strcmp(entry, "0.0.0.0") == 0 || strcmp(entry, "::") == 0;
}

/* Returns whether other hosts reach a server that listens at this entry of a list, which is no wildcard. */
static bool
is_outward(const char *entry)
{
	return !is_wildcard(entry) && !ctl_address_is_loopback(entry) && ctl_address_is_reached(entry);
}

static char *
number_in(const char *network)
{
	return pnstrdup(network, strcspn(network, "/"));
}

/* Adds this host's addresses in the subnets of the entries of "listening", which is another host's list. */
static void
add_counterparts(SimpleStringList *found, const char *listening)
{
	for (const SimpleStringListCell *entry = entries_of(listening).head; entry; entry = entry->next)
	{
		if (is_wildcard(entry->val) || ctl_address_is_local(entry->val))
			continue;
		for (const SimpleStringListCell *own = ctl_address_list_own().head; own; own = own->next)
		{
			if (ctl_address_may_be_in(own->val, entry->val))
				add_once(found, number_in(own->val));
		}
	}
}

/*
 * Adds the address from which this host reaches "other", given as HOST or HOST:PORT.  If the node's name leads to this
 * host, only an address of that name will do.
 */
static void
add_route(SimpleStringList *found, const CtlSetup *setup, const char *other)
{
	int			port;
	const char *host = ctl_address_split(other, &port);
	const char *number = ctl_address_is_local(host) ? NULL : ctl_address_toward(host);

	if (number && (!ctl_address_is_reached(setup->host) || ctl_address_is_same(setup->host, number)))
		add_once(found, number);
}

/* Returns this host's addresses in the networks of --allow, or else its only one, or else none. */
static SimpleStringList
find_by_interfaces(const CtlSetup *setup)
{
	SimpleStringList own = ctl_address_list_own();
	SimpleStringList found = {0};

	for (const SimpleStringListCell *cell = own.head; cell; cell = cell->next)
	{
		for (const SimpleStringListCell *network = setup->options->networks.head; network; network = network->next)
		{
			if (strchr(network->val, '/') && ctl_address_may_be_in(network->val, number_in(cell->val)))
				add_once(&found, number_in(cell->val));
		}
	}

	/* Those of IPv4 come first, and the nodes prefer them. */
	if (!found.head && own.head &&
		(!own.head->next || (!strchr(own.head->val, ':') && strchr(own.head->next->val, ':'))))
		add_once(&found, number_in(own.head->val));
	return found;
}

/*
 * Returns the names or addresses at which the other nodes reach this host, or none if that cannot be told.  "listening"
 * is the present value of listen_addresses, which may have been restored from another node.
 */
static SimpleStringList
find_needed(const CtlSetup *setup, const CtlEditor *editor, const char *listening)
{
	const char *of_elections = ctl_setup_given(setup, "pg_leader." SETTING);
	bool		is_reached = ctl_address_is_reached(setup->host);
	SimpleStringList found = {0};
	int			port;

	if (!ctl_address_is_loopback(setup->host) && (setup->has_transient_host || ctl_user_is_in_container()))
		add_once(&found, ANY_HOST);
	else if (ctl_address_is_loopback(setup->host) || (is_reached && !ctl_address_is_ambiguous(setup->host)))
		add_once(&found, setup->host);
	if (found.head)
		return found;

	for (int i = 0; i < setup->other_count; i++)
		add_route(&found, setup, setup->others[i].host);
	for (const SimpleStringListCell *cell = setup->file ? setup->file->servers.head : NULL; cell; cell = cell->next)
		add_route(&found, setup, cell->val);
	if (setup->primary_host)
		add_route(&found, setup, setup->primary_host);
	if (!found.head && is_reached)
		add_once(&found, setup->host);
	if (found.head)
		return found;

	/* No other node is known, so go by what the user has said of this host. */
	of_elections = ctl_address_split(of_elections ? of_elections : ctl_editor_get(editor, "pg_leader." SETTING, ""),
									 &port);
	if (of_elections[0] != '\0' && is_outward(of_elections))
		add_once(&found, of_elections);
	for (const SimpleStringListCell *cell = entries_of(listening).head; cell && !found.head; cell = cell->next)
	{
		if (is_outward(cell->val))
			add_once(&found, cell->val);
	}
	if (!found.head)
		add_counterparts(&found, listening);
	return found.head ? found : find_by_interfaces(setup);
}

const char *
ctl_listening_host(const CtlSetup *setup)
{
	const CtlEditor *editor = ctl_local_editor(setup->local);
	const char *given = ctl_setup_given(setup, SETTING);
	SimpleStringList needed = find_needed(setup, editor, given ? given : ctl_editor_get(editor, SETTING, ""));

	return needed.head ? needed.head->val : NULL;
}

/* Returns the value of listen_addresses with a further entry, unless it covers that already. */
static const char *
with_entry(const char *listening, const char *entry)
{
	if (strcmp(entry, ANY_HOST) == 0)
		return entry;
	if (ctl_address_is_covered(listening, entry))
		return listening;
	for (const SimpleStringListCell *cell = entries_of(listening).head; cell; cell = cell->next)
	{
		if (ctl_address_is_same(cell->val, entry))
			return listening;
	}
	return listening[0] == '\0' ? entry : psprintf("%s,%s", listening, entry);
}

/*
 * Returns the value with which a server begins that has none of its own.  The clients of a joining node's primary have
 * to reach it after a failover, so it listens in the same networks.
 */
static const char *
choose_first_value(const CtlSetup *setup)
{
	const char *listening = BY_DEFAULT;
	SimpleStringList like_primary = {0};

	if (ctl_address_is_loopback(setup->host))
		return "";
	if (!setup->primary_listening || setup->is_witness)
		return listening;
	for (const SimpleStringListCell *cell = entries_of(setup->primary_listening).head; cell; cell = cell->next)
	{
		if (strcmp(cell->val, ANY_HOST) == 0)
			return ANY_HOST;
		if (is_wildcard(cell->val))
			listening = strcmp(listening, BY_DEFAULT) == 0 ? cell->val : ANY_HOST;
	}
	add_counterparts(&like_primary, setup->primary_listening);

	/* The node's own address is added later, by its name. */
	for (const SimpleStringListCell *cell = like_primary.head; cell; cell = cell->next)
	{
		if (!ctl_address_is_same(setup->host, cell->val))
			listening = with_entry(listening, cell->val);
	}
	return listening;
}

void
ctl_listening_configure(const CtlSetup *setup, CtlEditor *editor)
{
	const char *present = ctl_editor_get(editor, SETTING, NULL);
	const char *listening = present ? present : choose_first_value(setup);
	SimpleStringList needed;

	if (ctl_address_is_covered(listening, setup->host))
	{
		if (!present)
			ctl_editor_set(editor, SETTING, listening);
		return;
	}
	if (ctl_setup_given(setup, SETTING) && !ctl_address_is_loopback(setup->host))
	{
		if (ctl_address_is_reached(setup->host))
			pg_fatal("listen_addresses does not include \"%s\", the address of this node", setup->host);
		return;
	}

	needed = find_needed(setup, editor, listening);
	if (!needed.head)
		ctl_fail("cannot tell at which address the other nodes reach this host",
				 psprintf("Here, \"%s\" is no address of a network interface.", setup->host),
				 ctl_hint(HINT_LIST_LISTEN_ADDRESSES));

	/* A node also logs in at its own server by its name. */
	if (!ctl_address_is_reached(setup->host) && ctl_address_is_local(setup->host))
		listening = with_entry(listening, setup->host);
	for (const SimpleStringListCell *cell = needed.head; cell; cell = cell->next)
		listening = with_entry(listening, cell->val);
	if (!present || strcmp(present, listening) != 0)
		ctl_editor_set(editor, SETTING, listening);
}
