/*-------------------------------------------------------------------------
 *
 * measurer.c
 *		A module that computes its own settings, with another result on each server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "fmgr.h"
#include "postmaster/postmaster.h"
#include "utils/guc.h"

PG_MODULE_MAGIC;

extern PGDLLEXPORT void _PG_init(void);

static bool
measure(int *value, void **extra, GucSource source)
{
	if (*value == -1)
		*value = PostPortNumber;
	return true;
}

static void
define(const char *name, int *variable, int boot_value)
{
	DefineCustomIntVariable(name, "", NULL, variable, boot_value, -1, PG_INT32_MAX, PGC_USERSET, 0,
							measure, NULL, NULL);
}

void
_PG_init(void)
{
	static int	values[4];

	define("measurer.by_hook", &values[0], -1);
	define("measurer.on_request", &values[1], -1);
	define("measurer.as_default", &values[2], PostPortNumber);
	define("measurer.by_itself", &values[3], 0);
	SetConfigOption("measurer.by_itself", "-1", PGC_POSTMASTER, PGC_S_OVERRIDE);
}
