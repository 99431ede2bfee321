/*-------------------------------------------------------------------------
 *
 * test_creation_gate.c
 *		Unit tests of the commits of background workers while a server becomes a cluster.
 *
 * If this broke, "setup" would let a subscription of a synchronous primary commit a single copy.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#include "access/xact.h"
#include "error_fixture.h"
#include "failover/commit/creation_gate.h"
#include "failover/commit/session_wait.h"
#include "failover/server/shutdown.h"
#include "internals/client_port.h"
#include "internals/session_hook.h"
#include "miscadmin.h"

BackendType MyBackendType;

static XactCallback callback;
static TransactionId top_xid;
static bool has_file = true;
static bool is_stopping = false;

/* The flag that changes while the process waits, or NULL if it must not wait. */
static bool *awaited;

int
access(const char *path, int mode)
{
	errno = ENOENT;
	return has_file ? 0 : -1;
}

void
RegisterXactCallback(XactCallback new_callback, void *argument)
{
	callback = new_callback;
}

TransactionId
GetTopTransactionIdIfAny(void)
{
	return top_xid;
}

void
session_hook_after_login(LoginCallback login_callback)
{
}

const char *
client_port_application_name(void)
{
	return NULL;
}

const char *
client_port_user(void)
{
	return "";
}

bool
shutdown_has_begun(void)
{
	return is_stopping;
}

void
session_wait_until(bool (*condition) (void))
{
	if (condition())
		return;
	assert_non_null(awaited);
	*awaited = !*awaited;
	assert_true(condition());
}

static void
commit(BackendType type, TransactionId xid)
{
	MyBackendType = type;
	top_xid = xid;
	callback(XACT_EVENT_PRE_COMMIT, NULL);
}

/* The gate never closes again, so the steps have this order. */
static void
test_only_workers_that_write_are_held(void **state)
{
	creation_gate_install();
	commit(B_BACKEND, 1000);
	commit(B_BG_WORKER, InvalidTransactionId);

	awaited = &is_stopping;
	ASSERT_ERROR(commit(B_BG_WORKER, 1000), "the server stops before it has become a cluster");

	is_stopping = false;
	awaited = &has_file;
	commit(B_BG_WORKER, 1000);
	assert_false(has_file);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_workers_that_write_are_held),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
