/*-------------------------------------------------------------------------
 *
 * test_compare.c
 *		Unit test of how an expired certificate counts in the misfit.
 *
 * If this broke, a check that hangs would make a node with an expired certificate the preferred successor.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "failover/compare/certificates.h"
#include "failover/compare/compare.h"
#include "failover/peer/own_certificate.h"
#include "internals/auth_files.h"
#include "process/periodic.h"
#include "shared_fixture.h"

char	   *HbaFileName;
char	   *IdentFileName;
char	   *PrimaryConnInfo;
TimestampTz PgReloadTime;

/* No test calls these, but the description of the child needs them. */
const char *
GetConfigOption(const char *name, bool missing_ok, bool restrict_privileged)
{
	abort();
}

bool
certificates_are_on(void)
{
	abort();
}

void
own_certificate_choose(void)
{
}

bool
certificates_is_default(void)
{
	abort();
}

const char *
certificates_own_address(void)
{
	abort();
}

ServedCertificate
certificates_ask_server(const char *address, const char *host, int timeout_ms)
{
	abort();
}

CertificateFile
certificates_read(const char *path)
{
	abort();
}

CertificateFile
certificates_read_revocations(const char *path)
{
	abort();
}

uint64
auth_files_digest(const char *path, uint64 digest)
{
	abort();
}

static void
test_a_stale_expiry_still_counts(void **state)
{
	shared_fixture_begin();
	pg_atomic_write_u32(&shared_state->stale_checks, 1U << PERIODIC_CERTIFICATES);
	assert_int_equal(compare_misfit(), RAFT_MISFIT_NONE);
	pg_atomic_write_u64(&shared_state->failover.loaded.ends_at[EXPIRY_OF_SERVED], 1);
	assert_int_equal(compare_misfit(), RAFT_MISFIT_CERTIFICATE);
	shared_fixture_end();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_stale_expiry_still_counts)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
