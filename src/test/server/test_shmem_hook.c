/*-------------------------------------------------------------------------
 *
 * test_shmem_hook.c
 *		Unit tests of the order of the steps when shared memory is created.
 *
 * If this broke, a restart could come after other libraries have started.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "calls_fixture.h"
#include "error_fixture.h"
#include "internals/shmem_hook.h"
#include "miscadmin.h"
#include "storage/ipc.h"

/* What the module needs of the server. */
shmem_request_hook_type shmem_request_hook;
shmem_startup_hook_type shmem_startup_hook;

NOTING(library_startup, 'L', void);
NOTING(step_a, 'a', void);
NOTING(step_b, 'b', void);
NOTING(step_c, 'c', void);
NOTING(step_d, 'd', void);

static void
test_steps_of_a_start(void **state)
{
	shmem_startup_hook = library_startup;
	shmem_hook_on_startup(step_a);
	shmem_hook_before_startup(step_b);
	shmem_hook_on_startup(step_c);
	shmem_hook_before_startup(step_d);
	shmem_startup_hook();
	assert_calls("dbLac");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_steps_of_a_start),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
