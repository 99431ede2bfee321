/*-------------------------------------------------------------------------
 *
 * tls.c
 *		Handles the options with which the nodes use TLS between each other.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/sql.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/path.h"
#include "bin/lib/presence.h"
#include "bin/server/identity.h"
#include "bin/server/postmaster.h"
#include "bin/server/tls.h"
#include "common/logging.h"

#define MIN_VERSION		"ssl_min_protocol_version"

const char *const ctl_tls_settings[] = {
	"ssl_cert_file", "ssl_key_file", "ssl_ca_file", "ssl_crl_file", "ssl_crl_dir", "ssl_dh_params_file", NULL
};

const char *const ctl_tls_parameters[] = {"sslrootcert", "sslcert", "sslkey", "sslcrl", "sslcrldir", NULL};

const char *const ctl_tls_keywords[] = {"ssl*", "channel_binding", NULL};

int
ctl_tls_strictness(const char *sslmode)
{
	static const char *const modes[] = {"disable", "allow", "prefer", "require", "verify-ca", "verify-full"};

	for (int i = 0; i < lengthof(modes); i++)
	{
		if (strcmp(sslmode[0] != '\0' ? sslmode : "prefer", modes[i]) == 0)
			return i;
	}
	return -1;
}

bool
ctl_tls_demands(const char *tls, const char *sslmode)
{
	return ctl_tls_strictness(ctl_conninfo_get(tls, "sslmode")) >= ctl_tls_strictness(sslmode);
}

/*
 * Returns the TLS parameters of both strings, of which the second wins.  Each string is first converted on its
 * own, since either may be a URI, and URIs cannot be concatenated.
 */
char *
ctl_tls_override(const char *first, const char *second)
{
	return ctl_conninfo_select(psprintf("%s %s", ctl_conninfo_select(first, ctl_tls_keywords, true),
										ctl_conninfo_select(second, ctl_tls_keywords, true)),
							   ctl_tls_keywords, true);
}

char *
ctl_tls_merge(const char *first, const char *second)
{
	const char *sslmode = ctl_conninfo_get(first, "sslmode");
	const char *version = ctl_conninfo_get(first, MIN_VERSION);
	char	   *merged = ctl_tls_override(first, second);

	/* The names of the versions sort as their numbers do. */
	if (pg_strcasecmp(version, ctl_conninfo_get(merged, MIN_VERSION)) > 0)
		merged = ctl_tls_override(merged, connstr_add("", MIN_VERSION, version));
	if (sslmode[0] == '\0' || ctl_tls_demands(merged, sslmode))
		return merged;
	return ctl_tls_override(merged, connstr_add("", "sslmode", sslmode));
}

char *
ctl_tls_resolve(const char *tls, const char *data_directory, const char *moved)
{
	char	   *resolved = pg_strdup(tls);

	for (const char *const *keyword = ctl_tls_parameters; *keyword; keyword++)
	{
		const char *value = ctl_conninfo_get(tls, *keyword);
		const char *path = ctl_path(data_directory, value);
		const char *below = ctl_path_within(data_directory, path);

		/*
		 * Two kinds of values are no paths: "system" stands for the system's
		 * certificate authorities, and a value with a colon for the key of an
		 * OpenSSL engine.
		 */
		if (value[0] != '\0' && strcmp(value, "system") != 0 && !strchr(value, ':'))
			resolved = connstr_add(resolved, *keyword, below ? ctl_path(moved, below) : path);
	}
	return resolved;
}

const char *
ctl_tls_keep_binding(const CtlLocal *local, const char *conninfo)
{
	return connstr_is_bound(conninfo, ctl_identity_state_directory(local)) ? connstr_bind(conninfo) : conninfo;
}

const char *
ctl_tls_login(const CtlLocal *local, const char *tls)
{
	const char *directory = ctl_identity_state_directory(local);
	const char *conninfo = ctl_tls_resolve(tls, local->data_directory, local->data_directory);

	/*
	 * Only a running server keeps track of how the other nodes ask for the
	 * password.
	 */
	return connstr_is_bound(conninfo, directory) || ctl_postmaster_is_running(local) ?
		connstr_of_node(conninfo, directory) : conninfo;
}

const char *
ctl_tls_login_like(const CtlLocal *local, const char *conninfo)
{
	static const char *const keywords[] = {"ssl*", "channel_binding", "require_auth", NULL};

	return ctl_tls_login(local, ctl_conninfo_select(conninfo, keywords, true));
}

bool
ctl_tls_is_bound(const char *tls)
{
	return connstr_has(tls, "channel_binding", "require") && !connstr_declines_binding(tls);
}

bool
ctl_tls_verifies(const char *tls)
{
	bool		demands_tls = ctl_tls_demands(tls, "require") || ctl_tls_is_bound(tls);

	return ctl_tls_demands(tls, "verify-ca") || (demands_tls && connstr_value(tls, "sslrootcert") != NULL);
}

bool
ctl_tls_names_lax_mode(const char *tls)
{
	return connstr_value(tls, "sslmode") != NULL && !ctl_tls_demands(tls, "verify-ca");
}

static void
set_service(const char *service)
{
	if (service)
		setenv("PGSERVICE", service, 1);
	else
		unsetenv("PGSERVICE");
}

/* Returns libpq's defaults as they are with a service, which may be NULL.  Only the environment can name that. */
static char *
defaults_with(const char *service)
{
	static const char *const name[] = {"service", NULL};
	const char *former = getenv("PGSERVICE") ? pg_strdup(getenv("PGSERVICE")) : NULL;
	PQconninfoOption *options;
	StringInfoData string;

	set_service(service);
	options = PQconndefaults();
	set_service(former);
	if (!options)
		pg_fatal("out of memory");
	initStringInfo(&string);
	connstr_append_selected(&string, options, name, false, CONNSTR_QUOTE_AS_BASEBACKUP);
	PQconninfoFree(options);
	return string.data;
}

const char *
ctl_tls_of_service(const char *service)
{
	const char *defaults = defaults_with(service);

	return strcmp(defaults, defaults_with(NULL)) != 0 ? defaults : NULL;
}

const char *
ctl_tls_only_in_service(const char *conninfo)
{
	static const char *const keywords[] = {"sslcert", "require_auth", "gssencmode", NULL};
	const char *service = connstr_value(conninfo, "service");
	const char *of_service = service ? ctl_tls_of_service(service) : NULL;

	for (const char *const *keyword = keywords; *keyword && of_service; keyword++)
	{
		const char *value = ctl_conninfo_get(of_service, *keyword);

		if (!connstr_value(conninfo, *keyword) && strcmp(value, ctl_conninfo_get(defaults_with(NULL), *keyword)) != 0 &&
			strcmp(value, "disable") != 0)
			return *keyword;
	}
	return NULL;
}

/* Returns whether libpq would find the file of an authority, with which it verifies in mode "require" too. */
static bool
has_authority(const char *tls, const char *data_directory)
{
	const char *named = connstr_value(tls, "sslrootcert");
	char		home[MAXPGPATH];

	if (named)
		return ctl_file_is_readable(ctl_path(data_directory, named));
	return get_home_path(home) && ctl_file_is_readable(ctl_path(home, ".postgresql/root.crt"));
}

const char *
ctl_tls_verification(const char *conninfo, const char *data_directory)
{
	static const char *const keywords[] = {"sslmode", "sslrootcert", "sslcrl", "sslcrldir", MIN_VERSION, NULL};
	const char *service = connstr_value(conninfo, "service");
	const char *of_service = service ? ctl_tls_of_service(service) : NULL;
	const char *tls = ctl_conninfo_select(ctl_tls_override(of_service ? of_service : "", conninfo), keywords, true);

	if (connstr_has(tls, "sslrootcert", "system"))
		return ctl_tls_override(tls, "sslmode=verify-full");
	if (connstr_has(tls, "sslmode", "require") && has_authority(tls, data_directory))
		return ctl_tls_override(tls, "sslmode=verify-ca");
	return ctl_tls_demands(tls, "verify-ca") ? tls : "";
}

bool
ctl_tls_is_supported(void)
{
#ifdef USE_SSL
	return true;
#else
	return false;
#endif
}

const char *
ctl_tls_settle_binding(const char *tls, bool is_wanted)
{
	static const char *const binding[] = {"channel_binding", NULL};

	if (!connstr_declines_binding(tls))
		return is_wanted ? ctl_tls_override(tls, "channel_binding=require") : tls;
	return connstr_has(tls, "channel_binding", "require") ? ctl_conninfo_select(tls, binding, false) : tls;
}

char *
ctl_tls_path(const char *setting, const char *value, const char *data_directory)
{
	if (!value)
		value = strcmp(setting, "ssl_cert_file") == 0 ? "server.crt" : strcmp(setting, "ssl_key_file") == 0 ?
			"server.key" : "";
	return value[0] != '\0' ? ctl_path(data_directory, value) : NULL;
}
