/*-------------------------------------------------------------------------
 *
 * http_address.c
 *		Chooses where a node listens for HTTP.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/address.h"
#include "bin/lib/steps.h"
#include "bin/node/http_address.h"
#include "bin/node/listening.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/identity.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "common/shared_config.h"

#define ANY_HOST		"*"

/* How many ports above the primary's HTTP port are tried for another node on the same host. */
#define NEARBY_PORTS	100

#ifdef WITHOUT_HTTP
#define HAS_HTTP		false
#else
#define HAS_HTTP		true
#endif

/* Splits "HOST:PORT" or "PORT".  Returns the host, or NULL if there is none.  Sets *port, to 0 if it is invalid. */
static const char *
split_http_address(const char *text, int *port)
{
	const char *host;

	text += strspn(text, " \t");
	if (text[strspn(text, "0123456789")] == '\0')
	{
		(void) ctl_address_split(psprintf(":%s", text), port);
		return NULL;
	}
	host = ctl_address_split(text, port);
	return host[0] != '\0' ? host : ANY_HOST;
}

bool
ctl_http_is_address(const char *text)
{
	int			port;

	(void) split_http_address(text, &port);
	return port != 0 || strcmp(text, "off") == 0;
}

static bool
is_wildcard(const char *host)
{
	return strcmp(host, ANY_HOST) == 0 || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

/*
 * Returns whether the node could listen for HTTP at that host and port; if not, sets errno.  The port that the
 * running local server uses for HTTP already counts as usable.
 */
static bool
is_http_port_usable(const CtlSetup *setup, const char *host, int port)
{
	int			own_port;

	(void) split_http_address(ctl_editor_get(ctl_local_editor(setup->local), HTTP_SETTING, ""), &own_port);
	if (port == own_port && ctl_identity_node_id(setup->local) >= 0 && ctl_postmaster_is_running(setup->local))
		return true;
	errno = EADDRINUSE;
	return port != setup->pg_port && ctl_address_can_listen(host, port);
}

/* Returns the host that a port alone stands for, which is the one at which the other nodes reach this one. */
static const char *
own_http_host(const CtlSetup *setup)
{
	const char *host = ctl_listening_host(setup);

	if (!host)
		ctl_fail("cannot tell at which address to listen for HTTP",
				 psprintf("Here, \"%s\" is no address of a network interface.", setup->host),
				 ctl_hint(HINT_NAME_HTTP_HOST));
	return host;
}

/*
 * Returns the host at which this node is to listen for HTTP, given the primary's.  A wildcard or loopback
 * address is kept.  Any other is the primary's own address, and is replaced by this node's.
 */
static const char *
inherit_http_host(const CtlSetup *setup, const char *host)
{
	if (is_wildcard(host) || (ctl_address_is_loopback(host) && !ctl_address_is_loopback(setup->host)))
		return host;
	return own_http_host(setup);
}

/*
 * Returns this node's HTTP port, given the primary's.  That is the same port, unless it is taken and the
 * primary is on this host.  Then the next free one is chosen, beginning at the distance between the two nodes'
 * PostgreSQL ports if that is small.
 */
static int
inherit_http_port(const CtlSetup *setup, const CtlPrimary *primary, const char *host, int port)
{
	int			distance = setup->pg_port - primary->port;

	if (is_http_port_usable(setup, host, port) || !ctl_address_is_local(primary->host))
		return port;
	for (int step = distance > 0 && distance < NEARBY_PORTS ? distance : 1; step <= NEARBY_PORTS; step++)
	{
		if (port + step <= PG_UINT16_MAX && is_http_port_usable(setup, host, port + step))
			return port + step;
	}
	return port;
}

static const char *
note_address(const char *name, const char *value, void *address)
{
	if (pg_strcasecmp(name, HTTP_SETTING) == 0)
		*(const char **) address = pg_strdup(value);
	return value;
}

/* Returns the HTTP address in the text of a configuration file, or NULL.  "text" may be NULL. */
static const char *
find_address(const char *text)
{
	const char *address = NULL;

	if (text)
		(void) ctl_editor_rewrite(text, note_address, &address);
	return address;
}

/*
 * Returns the address that the node has already, or NULL.  "shared" is the address that it is about to get with the
 * shared configuration, or NULL.  Only postgresql.auto.conf overrides that.
 */
static const char *
find_own_address(const CtlLocal *local, const char *shared)
{
	if (shared)
		return find_address(ctl_plan_read(ctl_local_data_file(local, "postgresql.auto.conf"), NULL));
	return ctl_editor_get(ctl_local_editor(local), HTTP_SETTING, NULL);
}

/* Returns whether "address" is the node's own, and another one is in force, which can only be the shared one. */
static bool
is_replaced(const CtlLocal *local, const char *address)
{
	const CtlEditor *editor = ctl_local_editor(local);
	const char *own = ctl_editor_get_own(editor, HTTP_SETTING);

	return own && strcmp(own, address) == 0 && strcmp(ctl_editor_get(editor, HTTP_SETTING, ""), address) != 0;
}

/* Warns of what it costs to do without the endpoint, if the node has one. */
static void
warn_of_end(const CtlSetup *setup)
{
	if (ctl_identity_node_id(setup->local) < 0 ||
		ctl_editor_get(ctl_local_editor(setup->local), HTTP_SETTING, "")[0] == '\0')
		return;
	pg_log_warning("the change %s this node's HTTP endpoint", setup->ctl->dry_run ? "would turn off" : "turns off");
	if (setup->is_witness)
		pg_log_warning_detail("Once the witness has restarted, its health checks fail, and its metrics end.");
	else
		pg_log_warning_detail("Once the node has restarted, proxies that check the endpoint lose the primary "
							  "whenever this node has that role, and its metrics end.");
}

void
ctl_http_move_to_host(CtlSetup *setup)
{
	int			port;
	const char *host = split_http_address(setup->http_address, &port);

	if (host && !is_wildcard(host) && !ctl_address_is_local(host))
		setup->http_address = ctl_address_join(inherit_http_host(setup, host), port);
}

void
ctl_http_choose_address(CtlSetup *setup, const CtlPrimary *primary)
{
	const char *given = setup->options->http_address ?
	setup->options->http_address : ctl_setup_given(setup, HTTP_SETTING);
	const char *value = given;
	const char *shared = primary ? find_address(ctl_primary_read(primary, SHARED_CONFIG_FILE, NULL)) : NULL;
	bool		is_inherited;
	const char *host;
	int			port;

	if (given && ctl_setup_given(setup, HTTP_SETTING) && strcmp(given, ctl_setup_given(setup, HTTP_SETTING)) != 0)
		pg_fatal("options --http-address and --set=%s differ", HTTP_SETTING);

	/*
	 * If no option gives an address, use the configured one, unless a joining
	 * server is not a node of its own yet.  Its files may then be a copy of
	 * the primary's, with the primary's address.  Failing that, a shared
	 * address comes before the primary's, which may be an exception, or be
	 * about to change at its next restart.
	 */
	if (!value && (!primary || ctl_identity_node_id(setup->local) >= 0))
		value = find_own_address(setup->local, setup->is_witness ? NULL : shared);
	is_inherited = !value && primary;
	if (is_inherited)
		value = shared ? shared : ctl_primary_get(primary, "setting", HTTP_SETTING);
	setup->http_address = value && strcmp(value, "off") != 0 ? value : "";
	if (given && setup->http_address[0] == '\0')
		warn_of_end(setup);
	if (setup->http_address[0] == '\0' || (!given && !is_inherited))
		return;

	if (!HAS_HTTP)
		ctl_fail("this build of pg_leader has no HTTP endpoint", "It was made without libmicrohttpd.",
				 ctl_hint(HINT_BUILD_WITH_HTTP));
	host = split_http_address(value, &port);
	if (port == 0)
		ctl_fail(psprintf("invalid value \"%s\" for setting %s", value, HTTP_SETTING), NULL,
				 ctl_hint(HINT_WRITE_HOST_AND_PORT));
	if (!host)
		host = own_http_host(setup);
	else if (is_inherited && !shared)
		host = inherit_http_host(setup, host);
	if (is_inherited)
	{
		int			wanted = port;

		port = inherit_http_port(setup, primary, host, port);
		if (shared && port != wanted)
			ctl_say("the shared HTTP port %d is in use on this host, so this node gets port %d", wanted, port);
		else if (shared && is_http_port_usable(setup, host, port))
			return;				/* another spelling would override it */
	}
	if (!is_wildcard(host) && !ctl_address_is_local(host))
		ctl_fail(psprintf("\"%s\" is not an address of this host", host), NULL, ctl_hint(HINT_NAME_HTTP_HOST));
	setup->http_address = ctl_address_join(host, port);

	/* A repeated option leaves the shared address in force. */
	if (!primary && is_replaced(setup->local, setup->http_address))
		return;
	if (!is_http_port_usable(setup, host, port))
		ctl_fail(psprintf("cannot use TCP port %d of %s for HTTP: %m", port, host), NULL,
				 ctl_hint(HINT_CHOOSE_HTTP_PORT));
}
