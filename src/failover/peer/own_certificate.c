/*-------------------------------------------------------------------------
 *
 * own_certificate.c
 *		Gives each node TLS, with a certificate of its own if the administrator has provided none.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlogrecovery.h"
#include "auth/self_signed.h"
#include "common/atomic_file.h"
#include "common/certificate_digest.h"
#include "common/connstr.h"
#include "common/server_files.h"
#include "failover/peer/own_certificate.h"
#include "guc_values.h"
#include "internals/server_tls.h"
#include "storage/fd.h"
#include "utils/guc.h"

/* PostgreSQL's defaults of ssl_cert_file and ssl_key_file. */
#define USUAL_CERTIFICATE	"server.crt"
#define USUAL_KEY			"server.key"

/* The file with the node's own certificate and key, or "" if this start has had no need of it. */
static char own_path[MAXPGPATH];

static bool
has_value(const char *name, const char *value)
{
	return strcmp(GetConfigOption(name, false, false), value) == 0;
}

bool
own_certificate_is_used(void)
{
	return own_path[0] != '\0' && has_value("ssl_cert_file", own_path);
}

void
own_certificate_choose(void)
{
	bool		names_certificate = !has_value("ssl_cert_file", USUAL_CERTIFICATE) && !own_certificate_is_used();
	bool		names_key = !has_value("ssl_key_file", USUAL_KEY) && !has_value("ssl_key_file", own_path);
	bool		is_provided = names_certificate || names_key || access(USUAL_CERTIFICATE, F_OK) == 0;

	if (own_path[0] == '\0')
		return;

	/* These are only defaults, so any value in the files comes first. */
	SetConfigOption("ssl_cert_file", is_provided ? USUAL_CERTIFICATE : own_path, PGC_POSTMASTER,
					PGC_S_DYNAMIC_DEFAULT);
	SetConfigOption("ssl_key_file", is_provided ? USUAL_KEY : own_path, PGC_POSTMASTER, PGC_S_DYNAMIC_DEFAULT);
}

/* Returns whether the configured certificate would keep the other nodes from logging in. */
static bool
prevents_binding(void)
{
	return certificate_lacks_digest(GetConfigOption("ssl_cert_file", false, false)) &&
		connstr_is_bound(PrimaryConnInfo, guc_state_directory);
}

/* Chooses the certificate that the postmaster is about to load, and returns whether it may be used. */
static bool
prepare_loading(void)
{
	own_certificate_choose();
	if (!prevents_binding())
		return true;
	ereport(LOG,
			(errmsg("certificate \"%s\" cannot serve for channel binding",
					GetConfigOption("ssl_cert_file", false, false)),
			 errdetail(CERTIFICATE_DIGEST_DETAIL)));
	return false;
}

/* Writes a new certificate.  If that fails, as on a full disk, the one of the last start still serves. */
static void
renew_file(void)
{
	const char *problem = NULL;
	char	   *text = self_signed_make(&problem);

	if (text == NULL)
	{
		ereport(LOG, (errmsg("could not make a certificate: %s", problem)));
		return;
	}
	(void) MakePGDirectory(guc_state_directory);

	/* The flag makes the file private, which PostgreSQL demands of a key. */
	problem = atomic_file_write(own_path, text, strlen(text), ATOMIC_FILE_CONCURRENT | ATOMIC_FILE_NO_SYNC);
	if (problem != NULL)
		ereport(LOG, (errcode_for_file_access(), errmsg("could not %s file \"%s\": %m", problem, own_path)));
	explicit_bzero(text, strlen(text));
}

/*
 * Sets up TLS for a server whose "ssl" is off, or whose certificate prevents the binding, and returns whether it works.
 * If "ssl" is off, the other settings may name files that cannot be used.  That would end the start once it is on.
 */
static bool
provide_files(void)
{
	snprintf(own_path, sizeof(own_path), "%s/" STATE_CERTIFICATE_NAME, guc_state_directory);
	renew_file();
	own_certificate_choose();
	if (server_tls_try())
		return true;
	if (!server_tls_start_with(own_path))
		return false;
	ereport(LOG,
			(errmsg("node %d uses a certificate of its own in place of the configured files", guc_node_id),
			 errhint("To use those, correct them, and reload the configuration.")));
	return true;
}

bool
own_certificate_forces_tls(void)
{
	if (!(guc_failover || guc_witness) || connstr_has(PrimaryConnInfo, "sslmode", "disable"))
		return false;

	/*
	 * A host that joins demands TLS, whichever login this node uses.  So do
	 * the others, even if this node's login is wrong.
	 */
	return guc_witness || guc_cluster[0] == '\0' || connstr_has(PrimaryConnInfo, "user", NODE_ROLE) ||
		access(psprintf("%s/" STATE_CERTIFICATE_NAME, guc_state_directory), F_OK) == 0;
}

void
own_certificate_install(void)
{
	const char *sni = GetConfigOption("ssl_sni", true, false);

	/* A trial start must not replace the file of the server that runs. */
	if (!own_certificate_forces_tls() || getenv(TRIAL_VARIABLE) != NULL)
		return;

	/* With ssl_sni, PostgreSQL 19 warns of a hook, and does not call it. */
	if (!has_value("ssl", "on") || sni == NULL || strcmp(sni, "on") != 0)
		server_tls_before_loading(prepare_loading);
	if ((has_value("ssl", "on") && !prevents_binding()) || provide_files())
		SetConfigOption("ssl", "on", PGC_POSTMASTER, PGC_S_OVERRIDE);
	else
		ereport(WARNING,
				(errmsg("node %d starts without TLS", guc_node_id),
				 errdetail("Other nodes cannot log in at it if they demand channel binding.")));
}
