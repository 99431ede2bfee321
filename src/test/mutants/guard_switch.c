/*-------------------------------------------------------------------------
 *
 * guard_switch.c
 *		Turns on one of the mutants that script/dev/test/guards.pl has compiled into a unit test.
 *
 * GUARD_TEST names the test function to run, and GUARD_MUTANT has the number of the mutant.  If that is -1, the
 * program prints at its end which mutants would have changed a value, in any of its processes.
 *
 *-------------------------------------------------------------------------
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#define MUTANTS_MAX		65536

extern int	guard_switch(int expression, int value);

static int	chosen;
static pid_t first_process;
static char *is_affected;

__attribute__((constructor))
static void
begin(void)
{
	chosen = atoi(getenv("GUARD_MUTANT"));
	first_process = getpid();
	is_affected = mmap(NULL, MUTANTS_MAX, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	cmocka_set_test_filter(getenv("GUARD_TEST"));
}

__attribute__((destructor))
static void
end(void)
{
	if (chosen >= 0 || getpid() != first_process)
		return;
	for (int mutant = 0; mutant < MUTANTS_MAX; mutant++)
	{
		if (is_affected[mutant])
			printf("# affected by %d\n", mutant);
	}
}

/* Returns the value of the expression with that number, or the value that the chosen mutant gives it. */
int
guard_switch(int expression, int value)
{
	int			mutant = 2 * expression + !value;

	is_affected[mutant] = 1;
	return mutant == chosen ? !value : value;
}
