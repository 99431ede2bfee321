/*-------------------------------------------------------------------------
 *
 * sql_access.c
 *		pg_leader_get_access(): what decides whether a client can log in here.
 *
 * "pg_leaderctl check" compares the rows between the nodes.  A row has a kind, a place and a
 * value.  The kinds are:
 *
 *	hba, ident	a rule, in the order of the files, as a digest
 *	error		a line of these files that is not valid
 *	changed		one of these files that is newer than the last reload
 *	unloaded	files, named by the place, that differ from what the server has loaded; the value
 *				is "rules", "authorities" or "certificate"
 *	certificate	the one that the server presents, if ssl is on; see judge_certificate()
 *	trust		the authorities, or the revocation lists, that verify clients, as a digest
 *
 * Members of pg_monitor may call the function, but may not read the rules, which can hold
 * passwords.  So the rules' digests are keyed.
 *
 * Runs in any backend, with the rights of the function's owner.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <time.h>

#include "executor/spi.h"
#include "failover/compare/certificates.h"
#include "failover/compare/compare.h"
#include "failover/compare/setting_list.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "shared/members.h"
#include "sql/sql_functions.h"
#include "sql/sql_row.h"
#include "storage/fd.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

/*
 * Lists the rules of pg_hba.conf and pg_ident.conf, and those of their files that have changed
 * since the last reload.  Rules for the nodes' own role are left out, because they may differ
 * between nodes, and the check tries those logins instead.  The mappings of pg_ident.conf are
 * sorted, because their order has no meaning.
 */
#define RULES_QUERY \
	"WITH r (kind, position, file, line, is_valid, rule) AS (" \
	" SELECT 'hba', row_number() OVER (), " COMPAT_RULE_FILE("hba_file") ", line_number, type IS NOT NULL," \
	"  ROW(type, database, user_name, address, netmask, auth_method, options)::text" \
	"  FROM pg_hba_file_rules WHERE user_name IS DISTINCT FROM '{pgleader}' UNION ALL" \
	" SELECT 'ident', row_number() OVER (ORDER BY map_name, sys_name, pg_username)," \
	"  " COMPAT_RULE_FILE("ident_file") ", line_number, error IS NULL, ROW(map_name, sys_name, pg_username)::text" \
	"  FROM pg_ident_file_mappings WHERE pg_username IS DISTINCT FROM 'pgleader')" \
	" (SELECT CASE WHEN is_valid THEN kind ELSE 'error' END, format('line %s of \"%s\"', line, file)," \
	"  rule FROM r ORDER BY kind, position) UNION ALL" \
	" SELECT 'changed', file, NULL FROM (SELECT file FROM r UNION" \
	"  VALUES (current_setting('hba_file')), (current_setting('ident_file'))) AS f" \
	" WHERE (pg_stat_file(file, true)).modification BETWEEN pg_conf_load_time() AND now()"

/* Returns a row if any rule demands a client certificate. */
#define CLIENT_CERTIFICATES_QUERY \
	"SELECT FROM pg_hba_file_rules WHERE auth_method = 'cert' OR" \
	" EXISTS (SELECT FROM unnest(options) AS option WHERE option LIKE 'clientcert=%')"

#define HANDSHAKE_TIMEOUT_MS	5000

PG_FUNCTION_INFO_V1(pg_leader_get_access);

static const char *
setting(const char *name)
{
	return GetConfigOption(name, false, false);
}

static void
put_row(SqlRow *row, const char *kind, const char *place, const char *value)
{
	sql_row_add_text(row, kind);
	sql_row_add_foreign_text(row, place);
	sql_row_add_text(row, value);
	sql_row_put(row);
}

/*
 * Adds the rows about pg_hba.conf and pg_ident.conf.  Each rule is shown only as a keyed digest,
 * since it may hold a password.  The digests are computed here and not in the query, because any
 * user can have a query's plan shown, which would reveal the key.
 */
static void
put_rules(SqlRow *row)
{
	if (SPI_execute(RULES_QUERY, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read the rules of client authentication");
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		HeapTuple	tuple = SPI_tuptable->vals[i];
		TupleDesc	columns = SPI_tuptable->tupdesc;
		const char *rule = SPI_getvalue(tuple, columns, 3);

		put_row(row, SPI_getvalue(tuple, columns, 1), SPI_getvalue(tuple, columns, 2),
				rule != NULL ? setting_list_keyed_digest(rule) : NULL);
	}
	if (compare_rules_are_unloaded())
		put_row(row, "unloaded", "pg_hba.conf, pg_ident.conf or a file that they include", "rules");
}

/* Returns whether a file was last changed before the server's last reload. */
static bool
is_older_than_reload(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 &&
		time_t_to_timestamptz(status.st_ctim.tv_sec) + status.st_ctim.tv_nsec / 1000 < PgReloadTime;
}

/*
 * Returns a verdict on the certificate that the server presents.  It is "own" if the certificate is
 * valid and names the node's address or host, "other" if it is valid for another name, NULL if that
 * cannot be determined, and otherwise a phrase for the problem.  pg_leaderctl shows a phrase that
 * it does not know as the reason for a warning.
 */
static const char *
judge_certificate(const ServedCertificate *served, const char *path)
{
	if (served->state == SERVED_UNKNOWN)
		return NULL;
	if (served->state == SERVED_CERTIFICATE && served->ends_at <= time(NULL))
		return served->is_as_in_file ? "expired" : "not loaded, and the one that it serves has expired";
	if (certificates_read(path).digest == 0)
		return "unreadable";
	if (served->state == SERVED_NONE)
		return "not served, although ssl is on";

	/*
	 * The last reload has seen the certificate's file but not loaded it, as
	 * when the key does not match.  A start of the server would then fail.
	 */
	if (!served->is_as_in_file && is_older_than_reload(path))
		return "not served, as the last reload has failed to load it";
	if (served->begins_at > time(NULL))
		return "not valid yet";
	return served->is_for_host ? "own" : "other";
}

/*
 * Adds the rows about the server's certificate, which is fetched by a TLS handshake with this
 * server unless it is the default certificate.
 */
static void
put_certificate(SqlRow *row)
{
	const char *path = setting("ssl_cert_file");
	ServedCertificate served;

	if (certificates_is_default())
	{
		put_row(row, "certificate", path, "default");
		return;
	}
	served = certificates_ask_server(certificates_own_address(), members_address(guc_node_id)->host,
									 HANDSHAKE_TIMEOUT_MS);
	put_row(row, "certificate", path, judge_certificate(&served, path));
	if (served.state == SERVED_CERTIFICATE && !served.is_as_in_file)
		put_row(row, "unloaded", path, "certificate");
}

/*
 * Returns a digest of all certificate revocation lists, those of ssl_crl_file and of ssl_crl_dir.
 * OpenSSL reads the directory's files when it needs them, so their current contents count.
 */
static uint64
digest_revocations(void)
{
	const char *path = setting("ssl_crl_dir");
	uint64		digest = certificates_read_revocations(setting("ssl_crl_file")).digest;
	DIR		   *directory = path[0] != '\0' ? AllocateDir(path) : NULL;
	const struct dirent *entry;

	while (directory != NULL && (entry = ReadDirExtended(directory, path, DEBUG1)) != NULL)
	{
		/* OpenSSL uses only files with names such as "5d30f3c5.r0". */
		if (strspn(entry->d_name, "0123456789abcdef") == 8 && strncmp(entry->d_name + 8, ".r", 2) == 0)
			digest += certificates_read_revocations(psprintf("%s/%s", path, entry->d_name)).digest;
	}
	(void) FreeDir(directory);
	return digest;
}

/*
 * Adds the rows about the trusted authorities and the revocation lists.  They affect who can log in
 * only if a rule demands a client certificate, so there are no rows otherwise.
 */
static void
put_trust(SqlRow *row)
{
	if (SPI_execute(CLIENT_CERTIFICATES_QUERY, true, 1) != SPI_OK_SELECT)
		elog(ERROR, "could not read the rules of client authentication");
	if (SPI_processed == 0)
		return;
	put_row(row, "trust", "authorities", psprintf(UINT64_FORMAT, certificates_read(setting("ssl_ca_file")).digest));
	put_row(row, "trust", "revocation lists", psprintf(UINT64_FORMAT, digest_revocations()));
	if (compare_authorities_are_unloaded())
		put_row(row, "unloaded", "its ssl_ca_file or ssl_crl_file", "authorities");
}

Datum
pg_leader_get_access(PG_FUNCTION_ARGS)
{
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin_set(fcinfo, &row);
	SPI_connect();
	put_rules(&row);
	if (certificates_are_on())
	{
		put_certificate(&row);
		put_trust(&row);
	}
	SPI_finish();
	return (Datum) 0;
}
