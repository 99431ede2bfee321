/*-------------------------------------------------------------------------
 *
 * sql_access.c
 *		pg_leader_get_access(): what decides whether a client can log in here.
 *
 * "pg_leaderctl check" compares it between the nodes.  A row has a kind, a place and a value:
 *
 * hba, ident: a rule, in the order of the files, as a digest.
 * error: a line of these files that is not valid.
 * changed: one of these files that is newer than the last reload.
 * certificate: the server's, if ssl is on; see judge_certificate().
 *
 * Members of pg_monitor may not read the rules, which can hold passwords, and must not be
 * able to test guesses either.  So the digests are keyed by the nonce in pg_control, which is
 * secret, and the same in all copies of a database.
 *
 * Runs in any backend, with the rights of the function's owner.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dlfcn.h>
#include <unistd.h>

#include "access/xlog.h"
#include "catalog/pg_control.h"
#include "common/hmac.h"
#include "common/sha2.h"
#include "common/string.h"
#include "config.h"
#include "executor/spi.h"
#include "shared/members.h"
#include "sql/sql_functions.h"
#include "sql/sql_row.h"
#include "storage/fd.h"
#include "utils/builtins.h"
#include "utils/guc.h"

/* Before version 16, these files can include only lists of names, which the views expand. */
#if PG_VERSION_NUM >= 160000
#define FILE_NAME(setting)	"file_name"
#else
#define FILE_NAME(setting)	"current_setting('" setting "')"
#endif

/*
 * The lines of the nodes' own role may differ, and its logins are tried.  The order of
 * mappings has no meaning.
 */
#define RULES_QUERY \
	"WITH r (kind, position, file, line, is_valid, rule) AS (" \
	" SELECT 'hba', row_number() OVER (), " FILE_NAME("hba_file") ", line_number, type IS NOT NULL," \
	"  ROW(type, database, user_name, address, netmask, auth_method, options)::text" \
	"  FROM pg_hba_file_rules WHERE user_name IS DISTINCT FROM '{pgleader}' UNION ALL" \
	" SELECT 'ident', row_number() OVER (ORDER BY map_name, sys_name, pg_username)," \
	"  " FILE_NAME("ident_file") ", line_number, error IS NULL, ROW(map_name, sys_name, pg_username)::text" \
	"  FROM pg_ident_file_mappings WHERE pg_username IS DISTINCT FROM 'pgleader')" \
	" (SELECT CASE WHEN is_valid THEN kind ELSE 'error' END, format('line %s of \"%s\"', line, file)," \
	"  rule FROM r ORDER BY kind, position) UNION ALL" \
	" SELECT 'changed', file, NULL FROM (SELECT file FROM r UNION" \
	"  VALUES (current_setting('hba_file')), (current_setting('ident_file'))) AS f" \
	" WHERE (pg_stat_file(file, true)).modification BETWEEN pg_conf_load_time() AND now()"

#define DEBIAN_CERTIFICATE	"ssl-cert-snakeoil.pem"

/*
 * A server with ssl on has loaded OpenSSL.  Its functions are looked up there, so that this
 * library is built without OpenSSL, and cannot bring a second version into the process.
 */
static struct
{
	void	   *(*PEM_read_X509) (FILE *file, void *into, void *callback, void *argument);
	int			(*X509_check_host) (void *certificate, const char *name, size_t length, unsigned flags, char **match);
	int			(*X509_check_ip_asc) (void *certificate, const char *address, unsigned flags);
	int			(*X509_print_fp) (FILE *file, void *certificate);
	const void *(*X509_get0_notAfter) (const void *certificate);
	int			(*X509_cmp_current_time) (const void *time);
	void		(*X509_free) (void *certificate);
	void		(*ERR_clear_error) (void);
}			openssl;

#define LOOK_UP(name)	((openssl.name = dlsym(RTLD_DEFAULT, #name)) != NULL)

PG_FUNCTION_INFO_V1(pg_leader_get_access);

/* A host need not know its domain, and a name server might not answer.  So any domain will do. */
static bool
is_for_host(void *certificate, const char *host)
{
	const char *in_domain = psprintf("DNS:%s.", host);
	char	   *text;
	size_t		size;
	FILE	   *stream;
	bool		is_named;

	if (openssl.X509_check_host(certificate, host, 0, 0, NULL) == 1 ||
		openssl.X509_check_ip_asc(certificate, host, 0) == 1)
		return true;
	if ((stream = open_memstream(&text, &size)) == NULL)
		return false;
	(void) openssl.X509_print_fp(stream, certificate);
	is_named = fclose(stream) == 0 && strcasestr(text, in_domain) != NULL;
	free(text);
	return is_named;
}

/* "own" if it is for the node's address or for the host's name; NULL if that cannot be told. */
static const char *
judge_certificate(const char *path)
{
	char		host[256] = "";
	const char *verdict = "other";
	void	   *certificate;
	FILE	   *file;

	if (pg_str_endswith(path, DEBIAN_CERTIFICATE))
		return "default";
	if (!(LOOK_UP(PEM_read_X509) && LOOK_UP(X509_check_host) && LOOK_UP(X509_check_ip_asc) &&
		  LOOK_UP(X509_print_fp) && LOOK_UP(X509_get0_notAfter) && LOOK_UP(X509_cmp_current_time) &&
		  LOOK_UP(X509_free) && LOOK_UP(ERR_clear_error)))
		return NULL;
	if ((file = AllocateFile(path, "r")) == NULL)
		return "unreadable";
	certificate = openssl.PEM_read_X509(file, NULL, NULL, "");
	FreeFile(file);

	if (certificate == NULL)
		verdict = "unreadable";
	else if (openssl.X509_cmp_current_time(openssl.X509_get0_notAfter(certificate)) < 0)
		verdict = "expired";
	else if (is_for_host(certificate, members_address(config_node_id)->host) ||
			 (gethostname(host, sizeof(host) - 1) == 0 && is_for_host(certificate, host)))
		verdict = "own";
	openssl.X509_free(certificate);
	openssl.ERR_clear_error();
	return verdict;
}

/* This is not done in the query, as any user may ask to be shown its plan, and so the key. */
static char *
digest_of(const char *rule)
{
	pg_hmac_ctx *hmac = pg_hmac_create(PG_SHA256);
	uint8		digest[PG_SHA256_DIGEST_LENGTH];
	char	   *text = palloc0(2 * sizeof(digest) + 1);

	if (hmac == NULL ||
		pg_hmac_init(hmac, (const uint8 *) GetMockAuthenticationNonce(), MOCK_AUTH_NONCE_LEN) < 0 ||
		pg_hmac_update(hmac, (const uint8 *) rule, strlen(rule)) < 0 ||
		pg_hmac_final(hmac, digest, sizeof(digest)) < 0)
		elog(ERROR, "could not compute a digest: %s", pg_hmac_error(hmac));
	pg_hmac_free(hmac);
	(void) hex_encode((const char *) digest, sizeof(digest), text);
	return text;
}

static void
put_row(SqlRow *row, const char *kind, const char *place, const char *value)
{
	sql_row_add_text(row, kind);
	sql_row_add_foreign_text(row, place);
	sql_row_add_text(row, value);
	sql_row_put(row);
}

static void
put_rules(SqlRow *row)
{
	SPI_connect();
	if (SPI_execute(RULES_QUERY, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read the rules of client authentication");
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		HeapTuple	tuple = SPI_tuptable->vals[i];
		TupleDesc	columns = SPI_tuptable->tupdesc;
		const char *rule = SPI_getvalue(tuple, columns, 3);

		put_row(row, SPI_getvalue(tuple, columns, 1), SPI_getvalue(tuple, columns, 2),
				rule != NULL ? digest_of(rule) : NULL);
	}
	SPI_finish();
}

Datum
pg_leader_get_access(PG_FUNCTION_ARGS)
{
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin_set(fcinfo, &row);
	put_rules(&row);
	if (strcmp(GetConfigOption("ssl", false, false), "on") == 0)
	{
		const char *path = GetConfigOption("ssl_cert_file", false, false);

		put_row(&row, "certificate", path, judge_certificate(path));
	}
	return (Datum) 0;
}
