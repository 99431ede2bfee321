/*-------------------------------------------------------------------------
 *
 * compare.c
 *		Keeps what the server has loaded in shared memory, and derives findings from it.
 *
 * compare_watch() runs in the failover worker, and examine() in its child.  compare.h explains
 * the design.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <pwd.h>
#include <time.h>
#include <unistd.h>

#include "access/htup_details.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_authid.h"
#include "common/connstr.h"
#include "common/hashfn.h"
#include "failover/compare/certificates.h"
#include "failover/compare/compare.h"
#include "failover/compare/setting_list.h"
#include "failover/peer/own_certificate.h"
#include "guc_values.h"
#include "internals/auth_files.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/periodic.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#define LOADED				(&shared_state->failover.loaded)

#define WARNING_SECONDS		(14 * SECS_PER_DAY)
#define HANDSHAKE_TIMEOUT_MS	5000
#define FIRST_RETRY_NS		CLOCK_NS_PER_S

/*
 * How often the certificate files that primary_conninfo names are examined. libpq reads them for each
 * connection, so a change takes effect without a reload.
 */
#define FILES_INTERVAL_NS	(60 * CLOCK_NS_PER_S)

/* What the child is to examine, besides the certificate files of primary_conninfo, which it always reads. */
typedef struct Request
{
	/*
	 * Examine the files of authentication rules and of authorities, which the
	 * server has just loaded.
	 */
	bool		wants_files;
	bool		wants_handshake;
	const char *address;
	const char *host;
} Request;

/*
 * What the child has found: the digests of the rules and of the authorities, and the times of expiry.
 * "has_handshake" is false if a handshake with the server was tried and has failed.
 */
typedef struct Report
{
	uint64		rules;
	uint64		authorities;
	bool		has_handshake;
	pg_time_t	ends_at[EXPIRY_KINDS];
} Report;

static const char *
setting(const char *name)
{
	return GetConfigOption(name, false, false);
}

/* ----------
 * Digests of files
 * ----------
 */

/* Returns a digest of the authentication rules that are now in pg_hba.conf and pg_ident.conf. */
static uint64
digest_rules(void)
{
	return auth_files_digest(IdentFileName, auth_files_digest(HbaFileName, 0));
}

/*
 * Puts the digest and the expiry times of ssl_ca_file and ssl_crl_file into the report.  Of several
 * authorities, the one that expires last counts, because an old one often stays in the file.
 */
static void
read_authorities(Report *report)
{
	CertificateFile authorities;
	CertificateFile revocations;

	if (!certificates_are_on() || setting("ssl_ca_file")[0] == '\0')
		return;
	authorities = certificates_read(setting("ssl_ca_file"));
	revocations = certificates_read_revocations(setting("ssl_crl_file"));
	report->authorities = authorities.digest + revocations.digest;
	report->ends_at[EXPIRY_OF_AUTHORITY] = authorities.last_end;
	report->ends_at[EXPIRY_OF_REVOCATIONS] = revocations.first_end;
}

/*
 * Returns whether the digests of the authentication files, which are kept in shared memory, are at least as
 * recent as this process's last reload.
 */
static bool
is_reload_examined(void)
{
	return (TimestampTz) pg_atomic_read_u64(&LOADED->reloaded_at) >= PgReloadTime;
}

bool
compare_rules_are_unloaded(void)
{
	return is_reload_examined() && digest_rules() != pg_atomic_read_u64(&LOADED->rules);
}

bool
compare_authorities_are_unloaded(void)
{
	Report		report = {0};

	read_authorities(&report);
	return is_reload_examined() && report.authorities != pg_atomic_read_u64(&LOADED->authorities);
}

/* ----------
 * The examination after a reload
 * ----------
 */

static Request request;

/*
 * A primary of version 0.6 or earlier counts the values that extensions have computed, so its digest is compared with
 * this one too.
 */
static uint64 digest_with_computed;

/* The main function of the child: examines what "request" asks for, and sends a Report to the worker. */
static void
examine(int socket, const void *argument)
{
	Report		report = {.has_handshake = true};
	const char *certificate = connstr_value(PrimaryConnInfo, "sslcert");
	const char *authority = connstr_value(PrimaryConnInfo, "sslrootcert");

	if (request.wants_files)
	{
		report.rules = digest_rules();
		read_authorities(&report);
	}
	report.ends_at[EXPIRY_OF_LOGIN_CERTIFICATE] = certificates_read(certificate).first_end;
	report.ends_at[EXPIRY_OF_LOGIN_AUTHORITY] = certificates_read(authority).last_end;
	if (request.wants_handshake && certificates_are_on() && !certificates_is_default())
	{
		ServedCertificate served = certificates_ask_server(request.address, request.host, HANDSHAKE_TIMEOUT_MS);

		report.has_handshake = served.state != SERVED_UNKNOWN;
		report.ends_at[EXPIRY_OF_SERVED] = served.ends_at;
	}
	(void) child_process_send(socket, &report, sizeof(report));
}

static void
publish_expiry(const Report *report, ExpiryKind kind)
{
	pg_atomic_write_u64(&LOADED->ends_at[kind], (uint64) report->ends_at[kind]);
}

/* Copies the results of the child into shared memory, and removes from "request" what has been answered. */
static void
publish(const Report *report)
{
	publish_expiry(report, EXPIRY_OF_LOGIN_CERTIFICATE);
	publish_expiry(report, EXPIRY_OF_LOGIN_AUTHORITY);
	if (request.wants_handshake && report->has_handshake)
	{
		publish_expiry(report, EXPIRY_OF_SERVED);
		request.wants_handshake = false;
	}
	if (request.wants_files)
	{
		publish_expiry(report, EXPIRY_OF_AUTHORITY);
		publish_expiry(report, EXPIRY_OF_REVOCATIONS);
		pg_atomic_write_u64(&LOADED->rules, report->rules);
		pg_atomic_write_u64(&LOADED->authorities, report->authorities);
		pg_write_barrier();
		pg_atomic_write_u64(&LOADED->reloaded_at, (uint64) PgReloadTime);
		request.wants_files = false;
	}
}

static bool
prepare_request(const void *context)
{
	request.address = certificates_own_address();
	request.host = members_address(guc_node_id)->host;
	return true;
}

/*
 * Publishes the child's report.  The next examination follows soon if something is still unanswered, periodically if
 * primary_conninfo names certificate files, and otherwise not before the next reload.
 */
static uint64
take_report(const void *report, const void *context)
{
	publish(report);
	if (request.wants_files || request.wants_handshake)
		return PERIODIC_RETRY;
	if (connstr_value(PrimaryConnInfo, "sslcert") != NULL || connstr_value(PrimaryConnInfo, "sslrootcert") != NULL)
		return FILES_INTERVAL_NS;
	return SCHEDULE_NEVER;
}

long
compare_watch(void)
{
	static TimestampTz known_reload = 0;
	static Periodic examination = {
		.plan = {.title = "reload check",.end = CHILD_ENDS_AT_ONCE,.run = examine},
		.report_size = sizeof(Report),
		.check = PERIODIC_CERTIFICATES,
		.first_pause_ns = FIRST_RETRY_NS,
		.longest_pause_ns = FILES_INTERVAL_NS,
		.prepare = prepare_request,
		.take = take_report
	};

	if (known_reload != PgReloadTime)
	{
		/*
		 * A restarted worker does not read the files again if its predecessor
		 * has examined the last reload.  They may have changed since, and
		 * would be taken for the loaded ones.
		 */
		request.wants_files = known_reload != 0 || !is_reload_examined();
		request.wants_handshake = true;
		known_reload = PgReloadTime;
		own_certificate_choose();
		pg_atomic_write_u64(&shared_state->failover.status_table.own_settings, setting_list_digest(false));
		digest_with_computed = setting_list_digest(true);
		periodic_restart(&examination);
	}
	return periodic_advance(&examination, NULL);
}

/* ----------
 * The password with which the nodes log in at each other
 *
 * No worker of pg_leader reads catalogs.  So the password's expiry time is looked up by each session that
 * lists the findings, and at each login probe of another node.
 * ----------
 */

/*
 * Returns the role with which the nodes log in at each other.  That is the user in primary_conninfo, or else
 * libpq's default: PGUSER, or the name of the operating system's user.
 */
static const char *
nodes_role(void)
{
	const char *role = connstr_value(PrimaryConnInfo, "user");
	const struct passwd *user;

	/* cppcheck-suppress getpwuidCalled; there is one thread */
	if (role == NULL && (role = getenv("PGUSER")) == NULL && (user = getpwuid(geteuid())) != NULL)
		role = pstrdup(user->pw_name);
	return role != NULL ? role : "";
}

void
compare_observe_password(void)
{
	pg_time_t	ends_at = 0;
	HeapTuple	tuple;

	/*
	 * Give up if pg_authid is locked.  Listing a node's problems, which calls
	 * this, must work whatever is wrong with the server, so it waits for no
	 * lock.
	 */
	if (!IsTransactionState() || !ConditionalLockRelationOid(AuthIdRelationId, AccessShareLock))
		return;
	tuple = SearchSysCache1(AUTHNAME, CStringGetDatum(nodes_role()));
	if (HeapTupleIsValid(tuple))
	{
		bool		is_null;
		Datum		datum = SysCacheGetAttr(AUTHNAME, tuple, Anum_pg_authid_rolvaliduntil, &is_null);
		TimestampTz until = is_null ? DT_NOEND : DatumGetTimestampTz(datum);

		if (!TIMESTAMP_IS_NOEND(until) && !heap_attisnull(tuple, Anum_pg_authid_rolpassword, NULL))
			ends_at = Max(timestamptz_to_time_t(until), 1);
		ReleaseSysCache(tuple);
	}
	UnlockRelationOid(AuthIdRelationId, AccessShareLock);
	pg_atomic_write_u64(&LOADED->ends_at[EXPIRY_OF_PASSWORD], (uint64) ends_at);
}

/* ----------
 * Results
 * ----------
 */

/*
 * Returns whether the certificate, revocation list or password of the given kind has expired, or will within
 * that many seconds, by what was last found.
 */
static bool
ends_within(ExpiryKind kind, int seconds)
{
	pg_time_t	ends_at = (pg_time_t) pg_atomic_read_u64(&LOADED->ends_at[kind]);

	return ends_at != 0 && ends_at <= time(NULL) + seconds;
}

RaftMisfit
compare_misfit(void)
{
	PeerStatusTable *table = &shared_state->failover.status_table;
	uint64		of_leader = pg_atomic_read_u64(&table->leader_settings);
	bool		differs = setting_list_digests_differ(pg_atomic_read_u64(&table->own_settings), of_leader) &&
	of_leader != digest_with_computed;
	RaftMisfit	misfit = differs ? RAFT_MISFIT_SETTINGS : RAFT_MISFIT_NONE;

	if (ends_within(EXPIRY_OF_SERVED, 0))
		misfit = raft_misfit_sum(misfit, RAFT_MISFIT_CERTIFICATE);
	if (peer_status_lacks_endpoint(table, guc_node_id))
		misfit = raft_misfit_sum(misfit, RAFT_MISFIT_ENDPOINT);
	return misfit;
}

/* Returns a phrase that says when "subject", the item of the given kind, expires or has expired. */
static const char *
describe_end(const char *subject, ExpiryKind kind)
{
	time_t		ends_at = (time_t) pg_atomic_read_u64(&LOADED->ends_at[kind]);
	struct tm	fields;
	char		text[32] = "";

	if (gmtime_r(&ends_at, &fields) != NULL)
		(void) strftime(text, sizeof(text), "%Y-%m-%d %H:%M UTC", &fields);
	return psprintf("%s %s on %s", subject, ends_within(kind, 0) ? "expired" : "expires", text);
}

void
compare_describe(Findings *findings)
{
	/*
	 * For each kind of item: how long before its expiry to warn, and the
	 * words.  A revocation list gets no advance warning, because it is often
	 * valid for less than two weeks in all.
	 */
	static const struct
	{
		int			warning_seconds;
		const char *subject;
		FindingAction action;
	}			kinds[EXPIRY_OF_PASSWORD] = {
		[EXPIRY_OF_SERVED] = {WARNING_SECONDS, "the certificate that it serves", ACTION_NONE},
		[EXPIRY_OF_AUTHORITY] = {WARNING_SECONDS, "the authority in its ssl_ca_file", ACTION_NONE},
		[EXPIRY_OF_REVOCATIONS] = {0, "the revocation list in its ssl_crl_file", ACTION_RENEW_REVOCATION_LIST},
		[EXPIRY_OF_LOGIN_CERTIFICATE] = {WARNING_SECONDS, "the certificate with which it logs in at other nodes",
		ACTION_RENEW_LOGIN_CERTIFICATE},
		[EXPIRY_OF_LOGIN_AUTHORITY] = {WARNING_SECONDS, "the authority by which it verifies other nodes",
		ACTION_RENEW_LOGIN_AUTHORITY}
	};

	/* A stale result is not shown, although it stays in the misfit. */
	for (ExpiryKind kind = 0; kind < EXPIRY_OF_PASSWORD && !periodic_is_stale(PERIODIC_CERTIFICATES); kind++)
	{
		bool		is_invalid = kind == EXPIRY_OF_SERVED && ends_within(kind, 0);
		Finding    *finding;

		if (!ends_within(kind, kinds[kind].warning_seconds))
			continue;
		finding = findings_add(findings, is_invalid ? FINDING_CERTIFICATE_INVALID : FINDING_CERTIFICATE_EXPIRY,
							   guc_node_id, describe_end(kinds[kind].subject, kind));
		if (kinds[kind].action != ACTION_NONE)
			finding->action = kinds[kind].action;
	}

	/* If there is an address, the HTTP worker reports what is wrong with it. */
	if (guc_http_name.port == 0 && members_current()->membership.members[guc_node_id].wanted == RAFT_NODE_VOTER &&
		peer_status_lacks_endpoint(&shared_state->failover.status_table, guc_node_id))
		findings_add(findings, FINDING_HTTP_NOT_LISTENING, guc_node_id,
					 "it does not listen for HTTP, unlike the primary, as it started without pg_leader.http_address");
	compare_observe_password();
	if (ends_within(EXPIRY_OF_PASSWORD, WARNING_SECONDS))
	{
		const char *text = describe_end("the password with which the nodes log in at each other", EXPIRY_OF_PASSWORD);

		findings_add(findings, FINDING_PASSWORD_EXPIRY, FINDING_NO_NODE, text)->argument =
			pstrdup(quote_identifier(nodes_role()));
	}
}
